//! Vectors of the Yuma epoch: whole epochs (`epoch`), and the rules around them one by one.

mod epoch;

use super::{
    Cases, Malformed, Outcome, Report,
    record::{Fields, Results, object, read, results},
};
use serde_json::Value;
use std::{io, path::Path};
use taonet_subnets::{
    fixed::I32F32,
    yuma::{
        Params, Rows,
        consensus::consensus,
        liquid::{self, LiquidAlpha},
        matrix, mechanisms,
        schedule::{Counters, EpochDecision},
        stake as stakes,
        submission::{self, Commitment},
    },
};

/// Runs a directory of Yuma vectors.
///
/// # Errors
/// If the directory cannot be read or has no JSON file. Errors inside a file are in the report.
pub fn yuma(dir: &Path) -> io::Result<Report> {
    super::run(dir, false, |cases, root| {
        if root["schema"] != 1 {
            return Err("its schema is not 1, the only one this version understands".into());
        }
        match root["kind"].as_str().ok_or("it does not say its kind")? {
            "epoch" => epoch::check(cases, root),
            kind => check_items(cases, kind, root),
        }
    })
}

type Rule = fn(&Fields<'_>) -> Outcome<Results>;

/// The kinds of files with a list of `items`: the columns of an item that is an array, and the rule for each item.
const KINDS: &[(&str, &[&str], Rule)] = &[
    ("mechanisms", &[], epoch::mechanisms),
    ("split", &[], split),
    ("upscale", &[], |item| Ok(results! { out: submission::max_upscale(&item.get::<Vec<u16>>("in")?) })),
    ("commit_hash", &[], commit_hash),
    ("schedule", &[], schedule),
    ("inherited", &[], inherited),
    ("num_mul", &["a", "b", "result"], |item| binary(item, I32F32::mul)),
    ("num_div_safe", &["a", "b", "result"], |item| binary(item, I32F32::div)),
    ("num_div_saturating", &["a", "b", "result"], |item| binary(item, I32F32::saturating_div)),
    ("num_exp", &["x", "exp"], |item| Ok(results! { exp: liquid::exp(item.get("x")?) })),
    ("num_proportion_to_u16", &["x", "u16"], |item| {
        Ok(results! { u16: matrix::proportion_to_u16(item.get("x")?) })
    }),
    ("num_weighted_median", &[], weighted_median),
    ("num_liquid_alpha", &[], liquid_alpha),
    ("num_normalize", &[], normalize),
    ("num_stake", &[], stake),
];

fn check_items(cases: &mut Cases<'_>, kind: &str, root: &Value) -> Outcome {
    let known = KINDS.iter().find(|(name, ..)| *name == kind);
    let (_, columns, rule) = known.ok_or_else(|| format!("the kind {kind:?} is not known"))?;
    let items = root["items"].as_array().ok_or("it has no list of items")?;
    for (position, item) in items.iter().enumerate() {
        let name = item["name"].as_str().map_or_else(|| format!("item {position}"), str::to_owned);
        cases.item(&name, item, columns, rule);
    }
    Ok(())
}

fn binary(item: &Fields<'_>, operation: fn(I32F32, I32F32) -> I32F32) -> Outcome<Results> {
    Ok(results! { result: operation(item.get("a")?, item.get("b")?) })
}

fn normalize(item: &Fields<'_>) -> Outcome<Results> {
    let mut values: Vec<I32F32> = item.get("in")?;
    matrix::normalize(&mut values);
    Ok(results! { out: values })
}

fn weighted_median(item: &Fields<'_>) -> Outcome<Results> {
    let mut column = Rows::default();
    for score in item.get::<Vec<I32F32>>("score")? {
        column.push([(0, score)]);
    }
    let median = consensus(&column, &item.get::<Vec<_>>("stake")?, 1, item.get("kappa")?);
    Ok(results! { median: median.first().copied() })
}

fn liquid_alpha(item: &Fields<'_>) -> Outcome<Results> {
    let liquid = LiquidAlpha::new(&Params {
        alpha_low: item.get("alpha_low")?,
        alpha_high: item.get("alpha_high")?,
        alpha_sigmoid_steepness: item.get("steepness")?,
        ..Params::default()
    });
    let distance = LiquidAlpha::distance(item.get("consensus")?, item.get("weight")?, item.get("bond")?);
    Ok(results! { alpha: liquid.rate(distance) })
}

fn stake(item: &Fields<'_>) -> Outcome<Results> {
    let (alpha, tao): (Vec<u64>, Vec<u64>) = (item.get("alpha_stake")?, item.get("tao_stake")?);
    let tao_weight = item.get("tao_weight")?;
    let totals: Vec<_> =
        alpha.iter().zip(&tao).map(|(&alpha, &tao)| stakes::total(alpha, tao, tao_weight)).collect();
    let floors: Vec<u64> = totals.iter().map(|total| total.to_u64()).collect();
    Ok(results! { total_bits: totals, total_floor: floors, normalized: stakes::shares(&totals) })
}

fn inherited(item: &Fields<'_>) -> Outcome<Results> {
    let link = |link: &Fields<'_>| -> Outcome<(usize, usize, u64)> {
        Ok((link.get("parent")?, link.get("child")?, link.get("proportion")?))
    };
    let links = item.list("links", link)?;
    let inherited = |base: Vec<u64>| -> Outcome<Vec<u64>> {
        let stake = |key: usize, own: u64| {
            let children = links.iter().filter(|(parent, ..)| *parent == key).map(|link| link.2);
            let parents =
                links.iter().filter(|(_, child, _)| *child == key).map(|&(parent, _, proportion)| {
                    let stake = base.get(parent).ok_or("a link names a key that does not exist")?;
                    Ok::<_, Malformed>((*stake, proportion))
                });
            let parents = parents.collect::<Outcome<Vec<_>>>()?;
            Ok(stakes::inherited(own, &children.collect::<Vec<_>>(), &parents))
        };
        base.iter().enumerate().map(|(key, &own)| stake(key, own)).collect()
    };
    let (alpha, tao) = (inherited(item.get("alpha")?)?, inherited(item.get("tao")?)?);
    Ok(results! { inherited_alpha: alpha, inherited_tao: tao })
}

fn split(item: &Fields<'_>) -> Outcome<Results> {
    let split: Option<Vec<u16>> = item.get("split")?;
    let parts = mechanisms::split_emission(item.get("emission")?, item.get("count")?, split.as_deref());
    Ok(results! { parts: parts })
}

fn commit_hash(item: &Fields<'_>) -> Outcome<Results> {
    let (hotkey, uids, values): ([u8; 32], Vec<u16>, Vec<u16>) =
        (item.get("hotkey")?, item.get("uids")?, item.get("values")?);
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

/// Epochs of several subnets over some blocks, with changes of tempo and triggers in between.
fn schedule(item: &Fields<'_>) -> Outcome<Results> {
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
    let actions = item.value("actions").as_array().ok_or("it has no list of actions")?;
    item.list("actions", |action| action.get::<u64>("after_block"))?;
    let mut blocks = Vec::new();
    for block in item.list("blocks", |recorded| recorded.get::<u64>("block"))? {
        let (mut ran, mut deferred, mut epochs_run) = (Vec::new(), Vec::new(), 0);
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

fn apply(action: &Fields<'_>, block: u64, subnets: &mut [(u16, Counters)]) -> Outcome {
    let named: u16 = action.get("netuid")?;
    let subnet = subnets.iter_mut().find(|(netuid, _)| *netuid == named);
    let (_, counters) = subnet.ok_or("an action names a subnet that does not exist")?;
    match action.get::<String>("action")?.as_str() {
        "trigger" => counters.pending_epoch_at = action.get("value")?,
        "tempo" => counters.set_tempo(action.get("value")?, block),
        other => return Err(format!("the action {other:?} is not known").into()),
    }
    Ok(())
}
