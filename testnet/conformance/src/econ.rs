//! Vectors of the economy: pools, emission, shares, prices, selections, payouts, locks.
//!
//! A file is an object with one list of cases per rule. The name of a list determines its rule. If two lists have the
//! same name, the runner tells them apart by a field that only one of them has. The name of the file does not matter.
//! One step of a sequence counts as one case. Strings next to the lists are comments.
//!
//! A file of whole blocks (`steps`) is executed through the chain itself: see [`run`].

mod payouts;
mod pool;
mod run;
mod state;

use super::{
    Cases, Outcome, Report,
    record::{Fields, Results, object, read, results},
};
use pool::{pool, share_pool_sequence};
use serde_json::Value;
use std::{io, path::Path};
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims,
    emission::{
        self, Candidate, FlowAverages, FlowRule, InjectionRule, ShareRule, TermsInput,
        flow_shares as shares_by_flow, root_proportion, tao_weight, terms,
    },
    fixed::{I96F32, U64F64},
    halving,
    locks::{Lock, LockTerms, decay},
    pool::{Averaging, Mechanism, moving_price as next_moving_price},
    registration::{
        self, BurnRule, LockPrice, NeuronSlot, PruneRule, SubnetSlot,
        historic::{self, Work},
    },
};

/// Runs a directory of economic vectors.
///
/// # Errors
/// If the directory cannot be read or has no JSON file. Errors inside a file are in the report.
pub fn econ(dir: &Path) -> io::Result<Report> {
    super::run(dir, true, check_file)
}

/// How the elements of a list are checked.
#[derive(Clone, Copy)]
enum Check {
    /// Each element is one case.
    Each(fn(&Fields<'_>) -> Outcome<Results>),
    /// Each element is an array with these columns, and one case.
    Columns(&'static [&'static str], fn(&Fields<'_>) -> Outcome<Results>),
    /// Each element is a sequence with a case for each of its steps.
    Sequence(fn(&mut Cases<'_>, &str, &Fields<'_>) -> Outcome),
}

/// The known lists: the name, a field that distinguishes lists of the same name, and the check.
const LISTS: &[(&str, Option<&str>, Check)] = &[
    ("boundaries", None, Check::Each(boundary)),
    ("cases", Some("issuance"), Check::Each(block_emission)),
    ("price_shares", None, Check::Each(price_shares)),
    ("subnet_terms", None, Check::Each(subnet_terms)),
    ("moving_price", None, Check::Each(moving_price)),
    ("flow_shares_dormant_variant", None, Check::Each(flow_shares)),
    ("e_factor", None, Check::Each(pool::remaining_factor)),
    ("price", None, Check::Each(|item| Ok(results! { price_bits: pool(item)?.price() }))),
    ("weight_update", None, Check::Each(pool::weight_update)),
    ("delta_to_reach_price", None, Check::Each(pool::amount_to_reach)),
    ("cases", Some("price_limit_rao"), Check::Each(pool::swap)),
    ("limits", None, Check::Each(pool::limits)),
    ("init_with_price", None, Check::Each(pool::init_with_price)),
    ("sequences", Some("quote_weight"), Check::Sequence(pool::sequence)),
    ("safe_float", None, Check::Each(pool::safe_float)),
    ("sequences", None, Check::Sequence(share_pool_sequence)),
    ("decay_factor_q32_by_half_life", None, Check::Columns(&["half_life", "factor"], decay_factor)),
    ("trajectories", None, Check::Each(burn_trajectory)),
    ("cases", Some("lock_cost"), Check::Each(lock_cost)),
    ("cases", Some("seal"), Check::Each(pow_seal)),
    ("neuron_to_prune", None, Check::Each(neuron_to_prune)),
    ("subnet_to_prune", None, Check::Each(subnet_to_prune)),
    ("median_price", None, Check::Each(median_price)),
    ("auto_claim_indices", None, Check::Each(auto_claim_indices)),
    ("validator_split", None, Check::Each(payouts::validator_split)),
    ("parent_child", None, Check::Each(payouts::parent_child)),
    ("distribution", None, Check::Each(payouts::distribution)),
    (
        "exp_decay",
        None,
        Check::Each(|item| Ok(results! { decay_bits: decay(item.get("dt")?, item.get("tau")?) })),
    ),
    ("roll_forward", None, Check::Each(roll_forward)),
];

fn check_file(cases: &mut Cases<'_>, root: &Value) -> Outcome {
    let root = root.as_object().ok_or("it is not an object of lists")?;
    if root.contains_key("steps") {
        return run::run(cases, root);
    }
    let mut has_cases = false;
    for (name, content) in root {
        match content {
            Value::Array(list) => check_list(cases, name, list)?,
            Value::String(_) => continue,
            _ => return Err(format!("{name:?} is neither a list of cases nor a remark").into()),
        }
        has_cases = true;
    }
    if has_cases { Ok(()) } else { Err("it has no list of cases".into()) }
}

fn check_list(cases: &mut Cases<'_>, name: &str, list: &[Value]) -> Outcome {
    let first = list.first().unwrap_or(&Value::Null);
    let fits = |field: &Option<&str>| field.is_none_or(|field| first.get(field).is_some());
    let known = LISTS.iter().find(|(key, field, _)| *key == name && fits(field));
    let (_, _, check) = known.ok_or_else(|| format!("the list {name:?} is not known"))?;
    for (position, item) in list.iter().enumerate() {
        let case = format!("{name}[{position}]");
        match check {
            Check::Each(rule) => cases.item(&case, item, &[], rule),
            Check::Columns(columns, rule) => cases.item(&case, item, columns, rule),
            Check::Sequence(run) => {
                let sequence = Fields::new(item, &[], true)?;
                run(cases, &case, &sequence)?;
                sequence.finish()?;
            }
        }
    }
    Ok(())
}

// Halving, shares of the block's TAO, injection terms and moving prices (emission.md, pools.md section 10).

fn boundary(item: &Fields<'_>) -> Outcome<Results> {
    let threshold: u64 = item.get("first_issuance_with_new_emission")?;
    let [before, after] = [threshold.saturating_sub(1), threshold].map(Tao::new).map(halving::block_emission);
    Ok(results! { emission_before: before, emission_after: after })
}

/// The same function gives the emission of TAO and of alpha.
fn block_emission(item: &Fields<'_>) -> Outcome<Results> {
    let issuance = item.get("issuance")?;
    let (tao, alpha) =
        (halving::block_emission(Tao::new(issuance)), halving::alpha_emission(Alpha::new(issuance)));
    Ok(results! { error: None::<String>, emission: tao, emission: alpha })
}

fn price_shares(item: &Fields<'_>) -> Outcome<Results> {
    let subnets = item.list("subnets", |subnet| {
        subnet.get::<u16>("netuid")?;
        let mechanism: u16 = subnet.get("mechanism")?;
        Ok(Candidate {
            mechanism: if mechanism == 0 { Mechanism::Stable } else { Mechanism::Dynamic },
            moving_price: subnet.get("moving_price_bits")?,
            miner_burned: subnet.get("miner_burned_bits")?,
            emission_enabled: subnet.get("emission_enabled")?,
            flow: FlowAverages::default(),
        })
    })?;
    Ok(results! {
        price_share_bits: emission::price_shares(&subnets),
        share_bits: emission::shares(ShareRule::PriceAndMiners, &subnets),
        emission_bits: emission::emissions(ShareRule::PriceAndMiners, item.get("block_emission")?, &subnets),
        root_sell_flag: emission::root_sells(&subnets),
    })
}

fn subnet_terms(item: &Fields<'_>) -> Outcome<Results> {
    let pool = pool(item)?;
    let issuance = pool.alpha.saturating_add(item.get("alpha_out")?);
    let proportion = root_proportion(item.get("root_tao")?, tao_weight(item.get("tao_weight")?), issuance);
    let input = TermsInput {
        emission: item.get("tao_emission_bits")?,
        block_emission: Tao::ZERO,
        alpha_emission: halving::alpha_emission(issuance),
        price: pool.price(),
        root_proportion: proportion,
    };
    let terms = terms(InjectionRule::RootProportion, &input);
    Ok(results! {
        root_proportion_bits: proportion,
        tao_in_bits: terms.tao_in,
        alpha_in_bits: terms.alpha_in,
        alpha_out_bits: terms.alpha_out,
        excess_tao_bits: terms.excess,
    })
}

fn moving_price(item: &Fields<'_>) -> Outcome<Results> {
    let averaging = read!(item, Averaging { alpha: "moving_alpha_bits", halving_blocks });
    let (spot, first) = (item.get("price_bits")?, item.get("first_emission_block")?);
    let mut price: I96F32 = item.get("moving_price_bits")?;
    let blocks = item.get::<Vec<I96F32>>("after_3_consecutive_blocks_bits")?.len();
    let mut after = Vec::new();
    for block in (item.get::<u64>("block")?..).take(blocks) {
        price = next_moving_price(price, spot, averaging, block, first);
        after.push(price);
    }
    Ok(results! { after_3_consecutive_blocks_bits: after })
}

/// How far flow shares may be from those recorded, which were computed approximately: one thousandth.
const FLOW_TOLERANCE: u128 = (1 << 64) / 1_000;

fn flow_shares(item: &Fields<'_>) -> Outcome<Results> {
    let smoothing = item.get("smoothing")?;
    let averages = item.list("subnets", |subnet| {
        subnet.get::<u16>("netuid")?;
        let before = read!(subnet, FlowAverages { user: "user_ema_bits", protocol: "protocol_ema_bits" });
        Ok(before.after(smoothing, subnet.get("user_flow")?, subnet.get("protocol_flow")?))
    })?;
    let rule =
        read!(item, FlowRule { net: "net_flow_enabled", cutoff: "cutoff_bits", exponent: "exponent_bits" });
    let mut shares = shares_by_flow(rule, &averages);
    // Within the tolerance a share counts as the recorded one.
    for (share, recorded) in shares.iter_mut().zip(item.get::<Vec<U64F64>>("share_bits")?) {
        if share.to_bits().abs_diff(recorded.to_bits()) <= FLOW_TOLERANCE {
            *share = recorded;
        }
    }
    Ok(results! {
        user_ema_after_bits: averages.iter().map(|flow| flow.user).collect::<Vec<_>>(),
        protocol_ema_after_bits: averages.iter().map(|flow| flow.protocol).collect::<Vec<_>>(),
        share_bits: shares,
    })
}

// Prices of slots and subnets, and which of them are replaced (registration.md).

fn decay_factor(item: &Fields<'_>) -> Outcome<Results> {
    Ok(results! { factor: registration::decay_factor(item.get("half_life")?) })
}

fn burn_trajectory(item: &Fields<'_>) -> Outcome<Results> {
    let rule =
        read!(item, BurnRule { half_life, increase: "increase_mult_bits", min: "min_burn", max: "max_burn" });
    let mut burn: Tao = item.get("initial_burn")?;
    let mut steps: Vec<(u64, Tao, Vec<Tao>)> = item.get("steps_block_burn_bumps")?;
    for (block, decayed, registrations) in &mut steps {
        burn = rule.decayed(burn, *block);
        *decayed = burn;
        for price in registrations {
            burn = rule.bumped(burn);
            *price = burn;
        }
    }
    Ok(results! { steps_block_burn_bumps: steps })
}

fn lock_cost(item: &Fields<'_>) -> Outcome<Results> {
    let emission = halving::block_emission(item.get("total_issuance")?);
    let interval = registration::reduction_interval(item.get("reduction_interval")?, emission);
    let price = read!(item, LockPrice {
        min: "min_lock", last: "last_lock", last_block: "last_lock_block"; interval = interval
    });
    Ok(results! { effective_interval: interval, lock_cost: price.at(item.get("block")?) })
}

fn pow_seal(item: &Fields<'_>) -> Outcome<Results> {
    let seal = Work::new(&item.get("block_hash")?, &item.get("hotkey")?).seal(item.get("nonce")?);
    Ok(results! { seal: seal, meets: historic::meets(&seal, item.get("difficulty")?) })
}

fn neuron_to_prune(item: &Fields<'_>) -> Outcome<Results> {
    let neurons: Vec<(u16, u64, u64, bool)> = item.get("neurons_uid_emission_regblock_owned")?;
    let slot =
        |&(uid, emission, registered, _): &(u16, u64, u64, bool)| NeuronSlot { uid, emission, registered };
    let slots: Vec<NeuronSlot> = neurons.iter().map(slot).collect();
    let owned: Vec<NeuronSlot> = neurons.iter().filter(|neuron| neuron.3).map(slot).collect();
    let owner = item.get("subnet_owner_hotkey_uid")?;
    let immortal = registration::immortal_uids(&owned, owner, item.get("immune_owner_uids_limit")?);
    let rule = read!(item, PruneRule { immunity_period, min_non_immune: "min_non_immune_uids" });
    let pruned = registration::neuron_to_prune(&slots, &immortal, item.get("block")?, rule);
    Ok(results! { immortal_uids: immortal, prune_uid: pruned })
}

fn subnet_to_prune(item: &Fields<'_>) -> Outcome<Results> {
    let subnets = item.list("subnets", |subnet| {
        Ok(read!(
            subnet,
            SubnetSlot { netuid, moving_price: "moving_price_bits", registered: "registered_at" }
        ))
    })?;
    Ok(results! { prune: registration::subnet_to_prune(&subnets, item.get("block")?, item.get("immunity")?) })
}

fn median_price(item: &Fields<'_>) -> Outcome<Results> {
    Ok(results! { median_bits: registration::median_price(item.get::<Vec<_>>("prices_bits")?) })
}

// Claims of root dividends, and locks of stake (emission.md section 9, staking.md section 10).

fn auto_claim_indices(item: &Fields<'_>) -> Outcome<Results> {
    let indices = claims::auto_claim_indices(&item.get("block_hash")?, item.get("k")?, item.get("n")?);
    Ok(results! { indices: indices })
}

fn roll_forward(item: &Fields<'_>) -> Outcome<Results> {
    let lock = read!(item, Lock { mass: "locked_mass", conviction: "conviction_bits", last_update });
    let terms = read!(
        item,
        LockTerms { unlock: "unlock_rate", maturity: "maturity_rate", perpetual, owner: "owner_lock" }
    );
    let rolled = lock.rolled(item.get("now")?, &terms);
    let after = results! {
        locked_mass: rolled.mass, conviction_bits: rolled.conviction, last_update: rolled.last_update
    };
    Ok(vec![("after", object(after))])
}
