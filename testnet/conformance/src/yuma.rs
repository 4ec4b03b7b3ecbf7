//! Checks the vectors of Yuma consensus. Some files test a single rule, and others test whole epochs with their
//! intermediate results.
//!
//! A *rule* reads the inputs of one case from its JSON object, runs taonet's code on them, and returns the results
//! under the names of the fields with which they must be compared.
//!
//! Start at `run_with`: a file's `kind` chooses `check_epochs`, or a rule from `KINDS`. A `Version` (in `versions.rs`)
//! is a table of functions, either those that nodes run or those of the slow reference. The reference does not accept
//! every input, and the cases that it refuses are skipped.
//!
//! Rules use three helpers from `record.rs`. `item.get("name")` decodes a field as the type that the code around it
//! needs, and reads a fixed-point number from its raw bits. `read!(item, Type { a, b: "name" })` fills `a` from the
//! field `a`, and `b` from the field `name`. `results!` names the results. Fields that a rule does not read are
//! ignored.

mod comparison;
mod versions;

pub use comparison::Comparison;

use super::{
    Case, Cases, Fallible, Report, Skipped,
    record::{Fields, Recorded, Results, object, read, results},
};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, io, path::Path};
use taonet_subnets::{
    fixed::{I32F32, I64F64},
    yuma::{
        Ballot, Neuron, Output, Params, Row, Rows, Step, Subnet, Trace,
        mechanisms::{self, epochs_with, storage_index},
        schedule::{Counters, EpochDecision},
        stake as stakes,
        submission::{self, Commitment},
    },
};
use versions::{FAST, Version};

/// Runs a directory of Yuma vectors with the version that nodes run.
///
/// # Errors
/// If the directory cannot be read or has no JSON file. Errors inside a file are in the report.
pub fn yuma(dir: &Path) -> io::Result<Report> {
    run_with(&FAST, dir)
}

fn run_with(version: &Version, dir: &Path) -> io::Result<Report> {
    super::run(dir, false, |cases, root| {
        if root["schema"] != 1 {
            return Err("unsupported schema; this version supports only schema 1".into());
        }
        match root["kind"].as_str().ok_or("missing `kind` field")? {
            "epoch" => check_epochs(version, cases, root),
            kind => check_items(version, cases, kind, root),
        }
    })
}

/// Checks an item, and returns its results.
#[derive(Clone, Copy)]
enum Rule {
    /// A rule that has one implementation. It runs with the fast version.
    Single(fn(&Fields<'_>) -> Fallible<Results>),
    /// A rule that each version has.
    Versioned(fn(&Version, &Fields<'_>) -> Fallible<Results>),
}

/// The kinds of files that have a list of `items`. Each entry has the name of the kind, the names of the columns if the
/// items are arrays, and the rule that checks an item.
const KINDS: &[(&str, &[&str], Rule)] = &[
    ("mechanisms", &[], Rule::Versioned(mechanisms)),
    ("split", &[], Rule::Single(split)),
    ("upscale", &[], Rule::Single(upscale)),
    ("commit_hash", &[], Rule::Single(commit_hash)),
    ("schedule", &[], Rule::Single(schedule)),
    ("inherited", &[], Rule::Single(inherited)),
    ("num_mul", &["a", "b", "result"], Rule::Single(|item| binary(item, I32F32::mul))),
    ("num_div_safe", &["a", "b", "result"], Rule::Single(|item| binary(item, I32F32::div))),
    ("num_div_saturating", &["a", "b", "result"], Rule::Single(|item| binary(item, I32F32::saturating_div))),
    ("num_exp", &["x", "exp"], Rule::Versioned(exp)),
    ("num_proportion_to_u16", &["x", "u16"], Rule::Versioned(proportion_to_u16)),
    ("num_weighted_median", &[], Rule::Versioned(weighted_median)),
    ("num_liquid_alpha", &[], Rule::Versioned(liquid_alpha)),
    ("num_normalize", &[], Rule::Versioned(normalize)),
    ("num_stake", &[], Rule::Versioned(stake)),
];

fn check_items(version: &Version, cases: &mut Cases<'_>, kind: &str, root: &Value) -> Fallible {
    let known = KINDS.iter().find(|(name, ..)| *name == kind);
    let (_, columns, rule) = known.ok_or_else(|| format!("unknown kind {kind:?}"))?;
    let items = root["items"].as_array().ok_or("missing `items` list")?;

    if version.is_reference && matches!(rule, Rule::Single(_)) {
        let unit = if items.len() == 1 { "case" } else { "cases" };
        cases.skip(&format!("{} {unit}, because this rule has only one implementation", items.len()));
        return Ok(());
    }

    for (position, item) in items.iter().enumerate() {
        let name = item["name"].as_str().map_or_else(|| format!("item {position}"), str::to_owned);
        cases.item(&name, item, columns, |item| match rule {
            Rule::Single(rule) => rule(item),
            Rule::Versioned(rule) => rule(version, item),
        });
    }
    Ok(())
}

fn binary(item: &Fields<'_>, operation: fn(I32F32, I32F32) -> I32F32) -> Fallible<Results> {
    Ok(results! { result: operation(item.get("a")?, item.get("b")?) })
}

fn upscale(item: &Fields<'_>) -> Fallible<Results> {
    Ok(results! { out: submission::max_upscale(&item.get::<Vec<u16>>("in")?) })
}

fn exp(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    Ok(results! { exp: (version.exp)(item.get("x")?) })
}

fn proportion_to_u16(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    Ok(results! { u16: (version.to_u16)(item.get("x")?) })
}

fn normalize(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    Ok(results! { out: (version.normalized)(item.get("in")?) })
}

fn weighted_median(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    let scores: Vec<I32F32> = item.get("score")?;
    Ok(results! { median: (version.median)(&scores, item.get("stake")?, item.get("kappa")?) })
}

fn liquid_alpha(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    let params = Params {
        alpha_low: item.get("alpha_low")?,
        alpha_high: item.get("alpha_high")?,
        alpha_sigmoid_steepness: item.get("steepness")?,
        ..Params::default()
    };
    let rate = (version.liquid_rate)(&params, item.get("consensus")?, item.get("weight")?, item.get("bond")?);
    Ok(results! { alpha: rate })
}

fn stake(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    let alpha: Vec<u64> = item.get("alpha_stake")?;
    let tao: Vec<u64> = item.get("tao_stake")?;
    let tao_weight = item.get("tao_weight")?;

    let totals: Vec<_> =
        alpha.iter().zip(&tao).map(|(&alpha, &tao)| (version.total_stake)(alpha, tao, tao_weight)).collect();
    let floors: Vec<u64> = totals.iter().map(|total| total.to_u64()).collect();
    Ok(results! { total_bits: totals, total_floor: floors, normalized: (version.stake_shares)(&totals) })
}

/// One hotkey lends a proportion of its stake to another. The hotkeys are indices into the lists of stakes.
struct ChildLink {
    parent: usize,
    child: usize,
    proportion: u64,
}

/// Checks the stake that each hotkey has after lending to its children and inheriting from its parents.
fn inherited(item: &Fields<'_>) -> Fallible<Results> {
    let links = item.list("links", |link| Ok(read!(link, ChildLink { parent, child, proportion })))?;

    let inherited = |own_stakes: Vec<u64>| -> Fallible<Vec<u64>> {
        let mut all = Vec::new();
        for (key, &own) in own_stakes.iter().enumerate() {
            let children: Vec<u64> =
                links.iter().filter(|link| link.parent == key).map(|link| link.proportion).collect();

            let mut parents = Vec::new();
            for link in links.iter().filter(|link| link.child == key) {
                let stake = own_stakes.get(link.parent).ok_or("a link to a key that does not exist")?;
                parents.push((*stake, link.proportion));
            }

            all.push(stakes::inherited(own, &children, &parents));
        }
        Ok(all)
    };

    let alpha = inherited(item.get("alpha")?)?;
    let tao = inherited(item.get("tao")?)?;
    Ok(results! { inherited_alpha: alpha, inherited_tao: tao })
}

fn split(item: &Fields<'_>) -> Fallible<Results> {
    let split: Option<Vec<u16>> = item.get("split")?;
    let parts = mechanisms::split_emission(item.get("emission")?, item.get("count")?, split.as_deref());
    Ok(results! { parts: parts })
}

fn commit_hash(item: &Fields<'_>) -> Fallible<Results> {
    let hotkey: [u8; 32] = item.get("hotkey")?;
    let uids: Vec<u16> = item.get("uids")?;
    let values: Vec<u16> = item.get("values")?;

    let commitment = Commitment {
        hotkey: &hotkey,
        storage_index: item.get("storage_index")?,
        uids: &uids,
        values: &values,
        salt: &item.get::<Vec<u16>>("salt")?,
        version_key: item.get("version_key")?,
    };

    Ok(results! { preimage: hex::encode(commitment.preimage()), hash: commitment.hash() })
}

/// Checks the epoch schedule: which subnets run or defer their epochs in each block. Between blocks, a case may change
/// a tempo or trigger an epoch.
fn schedule(item: &Fields<'_>) -> Fallible<Results> {
    let max_epochs: u8 = item.get("max_epochs_per_block")?;
    let mut subnets = item.list("subnets", |subnet| {
        let counters = read!(
            subnet,
            Counters {
                tempo,
                last_epoch_block,
                pending_epoch_at,
                blocks_since_last_step,
                epoch_index,
                last_step_block
            }
        );
        Ok((subnet.get::<u16>("netuid")?, counters))
    })?;
    subnets.sort_by_key(|(netuid, _)| *netuid);

    let actions = item.value("actions").as_array().ok_or("missing `actions` list")?;
    // This only checks that every action names its block.
    item.list("actions", |action| action.get::<u64>("after_block"))?;

    let mut blocks = Vec::new();
    for block in item.list("blocks", |recorded| recorded.get::<u64>("block"))? {
        let mut ran = Vec::new();
        let mut deferred = Vec::new();
        let mut epochs_run = 0;
        for (netuid, counters) in &mut subnets {
            match counters.enter_block(block, &mut epochs_run, max_epochs, true) {
                EpochDecision::Run => ran.push(*netuid),
                EpochDecision::Deferred => deferred.push(*netuid),
                EpochDecision::Wait | EpochDecision::Skipped => {}
            }
        }

        for (_, counters) in subnets.iter_mut().filter(|(netuid, _)| ran.contains(netuid)) {
            counters.stepped(block);
        }

        blocks.push(object(results! { block: block, ran: ran, deferred: deferred }));
        for action in actions.iter().filter(|action| action["after_block"] == block) {
            apply(&Fields::new(action, &[], false)?, block, &mut subnets)?;
        }
    }

    let counters = subnets.into_iter().map(|(netuid, counters)| {
        object(results! {
            netuid: netuid,
            last_epoch_block: counters.last_epoch_block,
            pending_epoch_at: counters.pending_epoch_at,
            blocks_since_last_step: counters.blocks_since_last_step,
            epoch_index: counters.epoch_index,
            last_step_block: counters.last_step_block,
        })
    });
    Ok(vec![("blocks", blocks.into()), ("final", counters.collect())])
}

/// Applies an action of a schedule, which happens after `block`.
fn apply(action: &Fields<'_>, block: u64, subnets: &mut [(u16, Counters)]) -> Fallible {
    let named: u16 = action.get("netuid")?;
    let subnet = subnets.iter_mut().find(|(netuid, _)| *netuid == named);
    let (_, counters) = subnet.ok_or("an action for a subnet that does not exist")?;

    match action.get::<String>("action")?.as_str() {
        "trigger" => counters.pending_epoch_at = action.get("value")?,
        "tempo" => counters.set_tempo(action.get("value")?, block),
        other => return Err(format!("unknown action {other:?}").into()),
    }
    Ok(())
}

/// Runs the epochs of a file, each as one case. Bonds, permits and `last_step_block` carry over to the next epoch.
fn check_epochs(version: &Version, cases: &mut Cases<'_>, root: &Value) -> Fallible {
    let object = |name: &str| root[name].as_object().cloned().ok_or_else(|| format!("a non-object `{name}`"));
    let mut network = Network { params: object("params")?, state: object("state")?, is_stale: false };

    let steps = root["epochs"].as_array().filter(|steps| !steps.is_empty());
    for (position, step) in steps.ok_or("no epochs")?.iter().enumerate() {
        cases.case(&format!("epoch {position}"), |case| network.step(version, case, step));
    }
    Ok(())
}

/// The state between two epochs, in the JSON format of the vector files.
struct Network {
    params: Map<String, Value>,
    state: Map<String, Value>,
    /// Whether an epoch was left out, so that its bonds and permits are missing from `state`.
    is_stale: bool,
}

impl Network {
    /// Runs one epoch, keeps its results for the next, and compares them with what the step expects.
    fn step(&mut self, version: &Version, case: &mut Case, step: &Value) -> Fallible {
        if self.is_stale {
            return Err(Skipped("it follows an epoch that was skipped".into()).into());
        }

        self.set(&step["set"])?;
        let recorded = Fields::new(step, &[], false)?;
        let params = Value::Object(self.params.clone());
        let state = Value::Object(self.state.clone());
        let state = Fields::new(&state, &[], false)?;
        let subnet = subnet(&Fields::new(&params, &[], false)?, &state)?;
        let mut ballots = ballots(&state)?;
        same_length(subnet.neurons.len(), &[ballots.len()])?;
        if let Err(left_out) = version.accept(&ballots) {
            self.is_stale = true;
            return Err(left_out);
        }

        let block = recorded.get("block")?;
        let mut recorder = Recorder::default();
        let output =
            (version.epoch)(&[], &subnet, &mut ballots, block, recorded.get("emission")?, &mut recorder);

        // The next epoch starts from these results.
        let bonds = flat_bonds(&ballots);
        self.state.insert("bonds".into(), bonds.clone());
        self.state.insert("validator_permit".into(), bits(&output.validator_permit).write());
        self.state.insert("last_step_block".into(), json!(block));

        let expect = step["expect"].as_object().ok_or("a step without an expected result")?;
        if !expect.contains_key("bonds_digest") {
            return Err("a step is missing `bonds_digest`".into());
        }

        let mut results = outputs(&output);
        results.extend([("bonds", bonds), ("bonds_digest", json!(digest(&ballots)))]);
        for (field, expected) in expect.iter().filter(|(field, _)| *field != "trace") {
            case.equal(field, expected, find(&results, field)?);
        }

        match expect.get("trace") {
            Some(trace) => recorder.compare(version, case, trace.as_object().ok_or("a non-object `trace`")?),
            None => Ok(()),
        }
    }

    /// Applies the changes that a file lists before an epoch. Each change overwrites a parameter, a whole state field,
    /// or one UID's entry in a state field.
    fn set(&mut self, changes: &Value) -> Fallible {
        for (field, change) in changes.as_object().ok_or("a `set` field that is not an object")? {
            if field == "params" {
                for (name, value) in change.as_object().ok_or("a non-object `params`")? {
                    *self.params.get_mut(name).ok_or("a change to an unknown parameter")? = value.clone();
                }
                continue;
            }

            let current =
                self.state.get_mut(field).ok_or_else(|| format!("a change to an unknown field: {field}"))?;
            match (current, change) {
                (Value::Array(elements), Value::Object(by_uid)) => {
                    for (uid, value) in by_uid {
                        let element = elements.get_mut(uid.parse::<usize>()?);
                        *element.ok_or("a change to a uid that does not exist")? = value.clone();
                    }
                }
                (current, value) => *current = value.clone(),
            }
        }
        Ok(())
    }
}

/// Reads the inputs of an epoch that all mechanisms share.
fn subnet(params: &Fields<'_>, state: &Fields<'_>) -> Fallible<Subnet> {
    let alpha_stake: Vec<u64> = state.get("alpha_stake")?;
    let tao_stake: Vec<u64> = state.get("tao_stake")?;
    let registered: Vec<u64> = state.get("block_at_registration")?;
    let permits: Vec<u8> = state.get("validator_permit")?;
    let n = alpha_stake.len();
    same_length(n, &[tao_stake.len(), registered.len(), permits.len()])?;

    let neuron = |uid: usize| Neuron {
        alpha_stake: alpha_stake[uid],
        tao_stake: tao_stake[uid],
        registered_at: registered[uid],
        validator_permit: permits[uid] != 0,
    };

    Ok(Subnet {
        params: read!(
            params,
            Params {
                tempo,
                activity_cutoff_factor: "activity_cutoff_factor_milli",
                kappa,
                max_allowed_validators,
                bonds_moving_average,
                bonds_penalty,
                yuma3,
                liquid_alpha,
                alpha_low,
                alpha_high,
                alpha_sigmoid_steepness,
                commit_reveal,
                stake_threshold,
                tao_weight
            }
        ),
        owner_uid: state.get("owner_uid")?,
        last_step_block: state.get("last_step_block")?,
        neurons: (0..n).map(neuron).collect(),
    })
}

/// Reads the weights and bonds of all validators in one mechanism. The field `commit_block` is optional.
fn ballots(mechanism: &Fields<'_>) -> Fallible<Vec<Ballot>> {
    let last_update: Vec<u64> = mechanism.get("last_update")?;
    let n = last_update.len();
    let commits = mechanism.get::<Option<Vec<Option<u64>>>>("commit_block")?.unwrap_or_else(|| vec![None; n]);
    let weights: Vec<Vec<u16>> = mechanism.get("weights")?;
    let bonds: Vec<Vec<u16>> = mechanism.get("bonds")?;
    same_length(n, &[commits.len(), weights.len(), bonds.len()])?;

    let ballot = |uid: usize| {
        let weights = row(&weights[uid])?;
        let bonds = row(&bonds[uid])?;
        Ok(Ballot { last_update: last_update[uid], oldest_commit: commits[uid], weights, bonds })
    };
    (0..n).map(ballot).collect()
}

fn same_length(n: usize, lengths: &[usize]) -> Fallible {
    let same = lengths.iter().all(|&length| length == n);
    if same { Ok(()) } else { Err("per-UID arrays that differ in length".into()) }
}

/// Reads a row in the flat format of the vector files: uid, value, uid, value, …
fn row(flat: &[u16]) -> Fallible<Row> {
    let (pairs, rest) = flat.as_chunks::<2>();
    if !rest.is_empty() {
        return Err("a row of odd length, which cannot be split into (uid, value) pairs".into());
    }
    Ok(pairs.iter().map(|&[uid, value]| (uid, value)).collect())
}

fn flat_bonds(ballots: &[Ballot]) -> Value {
    let flat = |ballot: &Ballot| ballot.bonds.iter().flat_map(|&(uid, bond)| [uid, bond]).collect::<Value>();
    ballots.iter().map(flat).collect()
}

/// Converts flags to 0 and 1, the form that the vector files use.
fn bits(flags: &[bool]) -> Vec<u8> {
    flags.iter().copied().map(u8::from).collect()
}

fn outputs(output: &Output) -> Results {
    results! {
        active: bits(&output.active),
        validator_permit: bits(&output.validator_permit),
        stake: output.stake,
        stake_weight: output.stake_weight,
        consensus: output.consensus,
        incentive: output.incentive,
        dividends: output.dividends,
        validator_trust: output.validator_trust,
        server_emission: output.server_emission,
        validator_emission: output.validator_emission,
        emission: output.emission,
    }
}

fn find<'r>(results: &'r Results, field: &str) -> Fallible<&'r Value> {
    let found = results.iter().find(|(name, _)| *name == field);
    Ok(&found.ok_or_else(|| format!("unknown result field {field:?}"))?.1)
}

/// A checksum of the bonds: their count, their sum, and the sum of `(row + 1) * (uid + 1) * bond` modulo 2^64.
fn digest(ballots: &[Ballot]) -> [u64; 3] {
    let mut digest = [0u64; 3];
    for (i, ballot) in (1..).zip(ballots) {
        for &(uid, bond) in &ballot.bonds {
            let bond = u64::from(bond);
            let position = (u64::from(uid) + 1).wrapping_mul(i);
            digest = [digest[0] + 1, digest[1] + bond, digest[2].wrapping_add(position.wrapping_mul(bond))];
        }
    }
    digest
}

/// Records every intermediate result of an epoch, with the names and the format of the vector files.
#[derive(Default)]
struct Recorder {
    results: BTreeMap<&'static str, Value>,
}

impl Trace for Recorder {
    fn scalar(&mut self, step: Step, value: I32F32) {
        self.results.insert(step.name(), value.write());
    }

    fn vector(&mut self, step: Step, values: &[I32F32]) {
        self.results.insert(step.name(), values.to_vec().write());
    }

    fn rows(&mut self, step: Step, rows: &Rows) {
        let pairs =
            |i| rows.pairs(i).flat_map(|(uid, value)| [uid as i64, value.to_bits()]).collect::<Value>();
        self.results.insert(step.name(), (0..rows.len()).map(pairs).collect());
    }

    fn stake_totals(&mut self, totals: &[I64F64]) {
        self.results.insert("stake_filtered_i64f64", totals.to_vec().write());
    }
}

impl Recorder {
    /// Compares the intermediate results that `trace` lists.
    fn compare(&self, version: &Version, case: &mut Case, trace: &Map<String, Value>) -> Fallible {
        for (name, expected) in trace {
            let got = self.results.get(name.as_str()).ok_or_else(|| format!("unknown trace {name:?}"))?;
            let field = format!("trace.{name}");
            if name == Step::Alphas.name() {
                case.equal(&field, &pick(expected, got)?, got);
            } else if version.is_reference && got[0].is_array() {
                case.equal(&field, &sorted_without_zeros(expected)?, got);
            } else {
                case.equal(&field, expected, got);
            }
        }
        Ok(())
    }
}

/// Sparse rows as the reference reports them. Its matrices have no order, and do not tell a 0 from a missing entry.
fn sorted_without_zeros(rows: &Value) -> Fallible<Value> {
    let sorted = |flat: &Vec<i64>| {
        let mut pairs = Vec::from_iter(flat.chunks(2).filter(|pair| pair.get(1) != Some(&0)));
        pairs.sort();
        pairs.concat()
    };
    Ok(Vec::from_iter(Vec::<Vec<i64>>::read(rows)?.iter().map(sorted)).write())
}

/// Keeps only those entries of the dense matrix `expected` that also exist in the sparse matrix `got`. A file lists the
/// bond rate of every pair of neurons, but the epoch computes a rate only for pairs with a weight.
fn pick(expected: &Value, got: &Value) -> Fallible<Value> {
    let dense: Vec<Vec<i64>> = Recorded::read(expected)?;
    let sparse: Vec<Vec<i64>> = Recorded::read(got)?;
    same_length(sparse.len(), &[dense.len()])?;

    let mut picked: Vec<Vec<i64>> = Vec::new();
    for (dense_row, sparse_row) in dense.iter().zip(&sparse) {
        // A sparse row is flat: uid, value, uid, value, …
        let mut row = Vec::new();
        for &uid in sparse_row.iter().step_by(2) {
            let value = usize::try_from(uid).ok().and_then(|uid| dense_row.get(uid));
            row.extend([uid, *value.ok_or("a uid that is out of bounds for its matrix row")?]);
        }
        picked.push(row);
    }
    Ok(picked.write())
}

/// Checks one epoch of a subnet that has several mechanisms.
fn mechanisms(version: &Version, item: &Fields<'_>) -> Fallible<Results> {
    let subnet = item.object("params", |params| item.object("state", |state| subnet(params, state)))?;
    let mut mechanisms = item.list("mechanisms", ballots)?;
    same_length(subnet.neurons.len(), &Vec::from_iter(mechanisms.iter().map(Vec::len)))?;

    let split: Option<Vec<u16>> = item.get("split")?;
    let block = item.get("block")?;
    let emission = item.get("emission")?;
    for ballots in &mechanisms {
        version.accept(ballots)?;
    }

    let combined = epochs_with(mechanisms.len(), split.as_deref(), emission, |mechanism, part| {
        (version.epoch)(&[], &subnet, &mut mechanisms[mechanism], block, part, &mut ())
    });

    let netuid = item.get("netuid")?;
    let stored =
        (0..).zip(combined.incentive.iter().zip(&mechanisms)).map(|(mechanism, (incentive, ballots))| {
            let index = storage_index(mechanism, netuid);
            json!({ "storage_index": index, "incentive": incentive, "bonds": flat_bonds(ballots) })
        });
    let mut results = outputs(&combined.total);
    results.extend([("parts", combined.parts.write()), ("per_mechanism", stored.collect())]);

    // A file may record only some of the results.
    let expect = item.value("expect").as_object().ok_or("a case without an expected result")?;
    for field in expect.keys() {
        find(&results, field)?;
    }
    results.retain(|(name, _)| expect.contains_key(*name));
    Ok(vec![("expect", object(results))])
}
