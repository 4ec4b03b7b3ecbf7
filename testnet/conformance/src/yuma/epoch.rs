//! Whole epochs in sequence with their intermediate results, and epochs over several mechanisms.

use crate::{
    Case, Cases, Outcome,
    record::{Fields, Recorded, Results, object, read, results},
};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use taonet_subnets::{
    fixed::{I32F32, I64F64},
    yuma::{
        Ballot, Neuron, Output, Params, Row, Rows, Step, Subnet, Trace, epoch_traced,
        mechanisms::{epochs, storage_index},
    },
};

/// Runs the steps of an epoch file, one case each; bonds, permits and the step block carry over.
pub(super) fn check(cases: &mut Cases<'_>, root: &Value) -> Outcome {
    let object =
        |name: &str| root[name].as_object().cloned().ok_or_else(|| format!("{name} is not an object"));
    let mut network = Network { params: object("params")?, state: object("state")? };
    let steps = root["epochs"].as_array().filter(|steps| !steps.is_empty());
    for (position, step) in steps.ok_or("it has no list of epochs")?.iter().enumerate() {
        cases.case(&format!("epoch {position}"), |case| network.step(case, step));
    }
    Ok(())
}

/// The state between two epochs, as files write it.
struct Network {
    params: Map<String, Value>,
    state: Map<String, Value>,
}

impl Network {
    fn step(&mut self, case: &mut Case, step: &Value) -> Outcome {
        self.set(&step["set"])?;
        let recorded = Fields::new(step, &[], false)?;
        let (params, state) = (Value::Object(self.params.clone()), Value::Object(self.state.clone()));
        let state = Fields::new(&state, &[], false)?;
        let (subnet, ballots) = (subnet(&Fields::new(&params, &[], false)?, &state)?, ballots(&state)?);

        let block = recorded.get("block")?;
        let mut recorder = Recorder::default();
        let output = epoch_traced(&subnet, &ballots, block, recorded.get("emission")?, &mut recorder);
        let bonds = flat(&output.bonds);
        self.state.insert("bonds".into(), bonds.clone());
        self.state.insert("validator_permit".into(), bits(&output.validator_permit).write());
        self.state.insert("last_step_block".into(), json!(block));

        let expect = step["expect"].as_object().ok_or("a step does not say what to expect")?;
        if !expect.contains_key("bonds_digest") {
            return Err("a step has no digest of the bonds".into());
        }
        let mut results = outputs(&output);
        results.extend([("bonds", bonds), ("bonds_digest", json!(digest(&output.bonds)))]);
        for (field, expected) in expect.iter().filter(|(field, _)| *field != "trace") {
            case.equal(field, expected, find(&results, field)?);
        }
        match expect.get("trace") {
            Some(trace) => recorder.compare(case, trace.as_object().ok_or("a trace is not an object")?),
            None => Ok(()),
        }
    }

    /// Applies a step's changes: new parameters, and single elements of the state by UID.
    fn set(&mut self, changes: &Value) -> Outcome {
        for (field, change) in changes.as_object().ok_or("the changes of a step are not an object")? {
            if field == "params" {
                for (name, value) in change.as_object().ok_or("changed parameters are not an object")? {
                    *self.params.get_mut(name).ok_or("a changed parameter is not known")? = value.clone();
                }
                continue;
            }
            let current =
                self.state.get_mut(field).ok_or_else(|| format!("the changed {field} is not known"))?;
            match (current, change) {
                (Value::Array(elements), Value::Object(by_uid)) => {
                    for (uid, value) in by_uid {
                        let element = elements.get_mut(uid.parse::<usize>()?);
                        *element.ok_or("a change names a uid that does not exist")? = value.clone();
                    }
                }
                (current, value) => *current = value.clone(),
            }
        }
        Ok(())
    }
}

/// The common part of all mechanisms.
fn subnet(params: &Fields<'_>, state: &Fields<'_>) -> Outcome<Subnet> {
    let (alpha_stake, tao_stake): (Vec<u64>, Vec<u64>) = (state.get("alpha_stake")?, state.get("tao_stake")?);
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

/// The ballots of one mechanism; commits may be left out.
fn ballots(mechanism: &Fields<'_>) -> Outcome<Vec<Ballot>> {
    let last_update: Vec<u64> = mechanism.get("last_update")?;
    let n = last_update.len();
    let commits = mechanism.get::<Option<Vec<Option<u64>>>>("commit_block")?.unwrap_or_else(|| vec![None; n]);
    let (weights, bonds): (Vec<Vec<u16>>, Vec<Vec<u16>>) =
        (mechanism.get("weights")?, mechanism.get("bonds")?);
    same_length(n, &[commits.len(), weights.len(), bonds.len()])?;
    let ballot = |uid: usize| {
        let (weights, bonds) = (row(&weights[uid])?, row(&bonds[uid])?);
        Ok(Ballot { last_update: last_update[uid], oldest_commit: commits[uid], weights, bonds })
    };
    (0..n).map(ballot).collect()
}

fn same_length(n: usize, lengths: &[usize]) -> Outcome {
    let same = lengths.iter().all(|&length| length == n);
    if same { Ok(()) } else { Err("arrays by uid differ in length".into()) }
}

/// Reads a row as files write it: uid, value, uid, value, …
fn row(flat: &[u16]) -> Outcome<Row> {
    let (pairs, rest) = flat.as_chunks::<2>();
    if !rest.is_empty() {
        return Err("a row ends in the middle of a pair".into());
    }
    Ok(pairs.iter().map(|&[uid, value]| (uid, value)).collect())
}

fn flat(rows: &[Row]) -> Value {
    rows.iter().map(|row| row.iter().flat_map(|&(uid, value)| [uid, value]).collect::<Value>()).collect()
}

/// Flags as files write them.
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

fn find<'r>(results: &'r Results, field: &str) -> Outcome<&'r Value> {
    let found = results.iter().find(|(name, _)| *name == field);
    Ok(&found.ok_or_else(|| format!("the expected field {field:?} is not known"))?.1)
}

/// Number of pairs, sum of the bonds, and their sum weighted by position, modulo 2^64.
fn digest(bonds: &[Row]) -> [u64; 3] {
    let mut digest = [0u64; 3];
    for (i, row) in (1..).zip(bonds) {
        for &(uid, bond) in row {
            let bond = u64::from(bond);
            let position = (u64::from(uid) + 1).wrapping_mul(i);
            digest = [digest[0] + 1, digest[1] + bond, digest[2].wrapping_add(position.wrapping_mul(bond))];
        }
    }
    digest
}

/// Records every intermediate result of an epoch, named and written as in files.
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
    fn compare(&self, case: &mut Case, trace: &Map<String, Value>) -> Outcome {
        for (name, expected) in trace {
            let got =
                self.results.get(name.as_str()).ok_or_else(|| format!("the trace {name:?} is not known"))?;
            let field = format!("trace.{name}");
            if name == Step::Alphas.name() {
                case.equal(&field, &pick(expected, got)?, got);
            } else {
                case.equal(&field, expected, got);
            }
        }
        Ok(())
    }
}

/// The elements of the dense matrix `expected` at the positions of the sparse rows `got`: files list the rate of every
/// pair, the epoch computes only those of existing weights.
fn pick(expected: &Value, got: &Value) -> Outcome<Value> {
    let (dense, sparse): (Vec<Vec<i64>>, Vec<Vec<i64>>) = (Recorded::read(expected)?, Recorded::read(got)?);
    same_length(sparse.len(), &[dense.len()])?;
    let picked = |(dense, sparse): (&Vec<i64>, &Vec<i64>)| {
        let value = |uid: i64| usize::try_from(uid).ok().and_then(|uid| dense.get(uid)).copied();
        let pair = |&uid| value(uid).map(|value| [uid, value]).ok_or("a matrix is smaller than the subnet");
        sparse.iter().step_by(2).map(pair).collect::<Result<Vec<_>, _>>().map(|pairs| pairs.concat())
    };
    Ok(dense.iter().zip(&sparse).map(picked).collect::<Result<Vec<_>, _>>()?.write())
}

/// One subnet epoch over several mechanisms.
pub(super) fn mechanisms(item: &Fields<'_>) -> Outcome<Results> {
    let subnet = item.object("params", |params| item.object("state", |state| subnet(params, state)))?;
    let mechanisms = item.list("mechanisms", ballots)?;
    let split: Option<Vec<u16>> = item.get("split")?;
    let combined = epochs(&subnet, &mechanisms, split.as_deref(), item.get("block")?, item.get("emission")?);
    let netuid = item.get("netuid")?;
    let stored = (0..).zip(combined.incentive.iter().zip(&combined.bonds)).map(|(m, (incentive, bonds))| {
        json!({ "storage_index": storage_index(m, netuid), "incentive": incentive, "bonds": flat(bonds) })
    });
    let mut results = outputs(&combined.total);
    results.extend([("parts", combined.parts.write()), ("per_mechanism", stored.collect())]);
    // Files record some of the fields.
    let expect = item.value("expect").as_object().ok_or("it does not say what to expect")?;
    for field in expect.keys() {
        find(&results, field)?;
    }
    results.retain(|(name, _)| expect.contains_key(*name));
    Ok(vec![("expect", object(results))])
}
