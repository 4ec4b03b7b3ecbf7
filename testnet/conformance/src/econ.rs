//! Checks the golden vectors of the economic rules: pools, emission, shares, prices, deregistration, payouts, locks.
//!
//! Most functions here are *rules*. A rule reads the inputs of one case from its JSON object, runs taonet's code on
//! them, and returns the results under the names of the fields with which they must be compared.
//!
//! A file is an object with one list of cases per rule. The name of a list determines its rule. If two lists have the
//! same name, the rule is chosen by a field that occurs in only one of the two lists. The name of the file does not
//! matter. Some lists hold sequences of operations; each step of a sequence counts as one case. Top-level fields with a
//! string value are comments.
//!
//! If a file has a top-level list named `steps`, the file is a recording of whole blocks. These blocks are replayed on
//! the chain's own code; see `run`.
//!
//! Start at `LISTS`, which maps each list to its rule. Rules use three helpers from `record.rs`. `item.get("name")`
//! reads a field as whatever type the code around it needs; a field whose name ends in `_bits` holds the raw bits of a
//! fixed-point number. `read!(item, Type { a, b: "name"; c = value })` builds a struct: `a` comes from the field `a`,
//! `b` from the field `name`, and `c` is given. `results! { name: value }` lists the results. A case fails if one of
//! its fields is neither read nor named as a result.

mod ops;
mod pool;
mod run;
mod take_guard;

use super::{
    Cases, Fallible, Report,
    record::{Fields, Results, object, read, results},
};
use pool::{pool, share_pool_sequence};
use serde_json::Value;
use std::{collections::BTreeMap, io, path::Path};
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims,
    emission::{
        self, Candidate, FlowAverages, FlowRule, InjectionRule, ShareRule, TermsInput,
        dividends::{
            ChildTerms, Earned, HotkeyStake, miner_burned,
            old::{Parent, self_contribution, share_with_parents, split_by_stake, split_take},
        },
        flow_shares as shares_by_flow, root_proportion, tao_weight, terms,
    },
    fixed::{I96F32, U64F64, U96F32},
    halving,
    locks::{Lock, LockTerms, decay},
    pool::{Averaging, Mechanism, moving_price as next_moving_price},
    registration::{
        self, BurnRule, LockPrice, NeuronSlot, PruneRule, SubnetSlot,
        historic::{self, Work},
    },
    share_pool::{SafeFloat, SharePool},
    yuma::stake,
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
    Each(fn(&Fields<'_>) -> Fallible<Results>),
    /// Each element is one case, written as an array with these columns.
    Columns(&'static [&'static str], fn(&Fields<'_>) -> Fallible<Results>),
    /// Each element is a sequence with a case for each of its steps.
    Sequence(fn(&mut Cases<'_>, &str, &Fields<'_>) -> Fallible),
}

/// The known lists. Each entry has the list's name, a field that distinguishes lists of the same name, and the check to
/// run.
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
    // The first entry that fits is used, so this one must come before the "sequences" without a field.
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
    ("validator_split", None, Check::Each(validator_split)),
    ("parent_child", None, Check::Each(parent_child)),
    ("distribution", None, Check::Each(distribution)),
    (
        "exp_decay",
        None,
        Check::Each(|item| Ok(results! { decay_bits: decay(item.get("dt")?, item.get("tau")?) })),
    ),
    ("roll_forward", None, Check::Each(roll_forward)),
];

fn check_file(cases: &mut Cases<'_>, root: &Value) -> Fallible {
    let root = root.as_object().ok_or("expected a JSON object whose values are lists")?;
    if root.contains_key("steps") {
        return run::run(cases, root);
    }

    let mut has_cases = false;
    for (name, content) in root {
        match content {
            Value::Array(list) => check_list(cases, name, list)?,
            Value::String(_) => continue,
            _ => return Err(format!("{name:?}, which is neither a list of cases nor a comment").into()),
        }
        has_cases = true;
    }

    if has_cases { Ok(()) } else { Err("no test cases".into()) }
}

/// Checks all cases of the list with this name.
fn check_list(cases: &mut Cases<'_>, name: &str, list: &[Value]) -> Fallible {
    // If several lists have this name, the fields of the first case tell which one it is.
    let first = list.first().unwrap_or(&Value::Null);
    let fits = |field: &Option<&str>| field.is_none_or(|field| first.get(field).is_some());
    let known = LISTS.iter().find(|(key, field, _)| *key == name && fits(field));
    let (_, _, check) = known.ok_or_else(|| format!("unknown list {name:?}"))?;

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

/// The block emission just below and at an issuance where it halves.
fn boundary(item: &Fields<'_>) -> Fallible<Results> {
    let threshold: u64 = item.get("first_issuance_with_new_emission")?;
    let [before, after] = [threshold.saturating_sub(1), threshold].map(Tao::new).map(halving::block_emission);
    Ok(results! { emission_before: before, emission_after: after })
}

/// TAO and alpha follow the same halving schedule, so both results are compared with the recorded field `emission`.
fn block_emission(item: &Fields<'_>) -> Fallible<Results> {
    let issuance = item.get("issuance")?;
    let tao = halving::block_emission(Tao::new(issuance));
    let alpha = halving::alpha_emission(Alpha::new(issuance));
    Ok(results! { error: None::<String>, emission: tao, emission: alpha })
}

fn price_shares(item: &Fields<'_>) -> Fallible<Results> {
    let subnets = item.list("subnets", |subnet| {
        // Not needed, but a field that is never read counts as unknown.
        subnet.get::<u16>("netuid")?;
        let mechanism: u16 = subnet.get("mechanism")?;
        Ok(Candidate {
            mechanism: if mechanism == 0 { Mechanism::Stable } else { Mechanism::Dynamic },
            moving_price: subnet.get("moving_price_bits")?,
            miner_burned: subnet.get("miner_burned_bits")?,
            emission_enabled: subnet.get("emission_enabled")?,
            ..Candidate::default()
        })
    })?;

    Ok(results! {
        price_share_bits: emission::price_shares(&subnets),
        share_bits: emission::shares(ShareRule::PriceAndMiners, &subnets),
        emission_bits: emission::emissions(ShareRule::PriceAndMiners, item.get("block_emission")?, &subnets),
        root_sell_flag: emission::root_sells(&subnets),
    })
}

/// How one block's emission to a subnet is divided: into the pool, to the participants, and for the chain's buy.
fn subnet_terms(item: &Fields<'_>) -> Fallible<Results> {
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

fn moving_price(item: &Fields<'_>) -> Fallible<Results> {
    let averaging = read!(item, Averaging { alpha: "moving_alpha_bits", halving_blocks });
    let spot = item.get("price_bits")?;
    let first = item.get("first_emission_block")?;
    let mut price: I96F32 = item.get("moving_price_bits")?;
    let blocks = item.get::<Vec<I96F32>>("after_3_consecutive_blocks_bits")?.len();

    let mut after = Vec::new();
    for block in (item.get::<u64>("block")?..).take(blocks) {
        price = next_moving_price(price, spot, averaging, block, first);
        after.push(price);
    }
    Ok(results! { after_3_consecutive_blocks_bits: after })
}

/// The tolerance for emission shares that are computed from TAO flows: one thousandth. The recorded shares are only
/// approximations.
const FLOW_TOLERANCE: u128 = (1 << 64) / 1_000;

fn flow_shares(item: &Fields<'_>) -> Fallible<Results> {
    let smoothing = item.get("smoothing")?;
    let averages = item.list("subnets", |subnet| {
        subnet.get::<u16>("netuid")?;
        let before = read!(subnet, FlowAverages { user: "user_ema_bits", protocol: "protocol_ema_bits" });
        Ok(before.after(smoothing, subnet.get("user_flow")?, subnet.get("protocol_flow")?))
    })?;

    let rule =
        read!(item, FlowRule { net: "net_flow_enabled", cutoff: "cutoff_bits", exponent: "exponent_bits" });
    let mut shares = shares_by_flow(rule, &averages);

    // A share within the tolerance is replaced by the recorded share, so that the comparison passes.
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

// Registration costs, and the pruning of neurons and subnets (registration.md).

fn decay_factor(item: &Fields<'_>) -> Fallible<Results> {
    Ok(results! { factor: registration::decay_factor(item.get("half_life")?) })
}

/// The cost of registration over several blocks. It decays in each block, and rises with each registration.
fn burn_trajectory(item: &Fields<'_>) -> Fallible<Results> {
    let rule =
        read!(item, BurnRule { half_life, increase: "increase_mult_bits", min: "min_burn", max: "max_burn" });
    let mut burn: Tao = item.get("initial_burn")?;
    let mut steps: Vec<(u64, Tao, Vec<Tao>)> = item.get("steps_block_burn_bumps")?;

    // Overwrite the recorded prices with the computed ones, so that the result has the same shape.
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

fn lock_cost(item: &Fields<'_>) -> Fallible<Results> {
    let emission = halving::block_emission(item.get("total_issuance")?);
    let interval = registration::reduction_interval(item.get("reduction_interval")?, emission);
    let price = read!(item, LockPrice {
        min: "min_lock", last: "last_lock", last_block: "last_lock_block"; interval = interval
    });
    Ok(results! { effective_interval: interval, lock_cost: price.at(item.get("block")?) })
}

fn pow_seal(item: &Fields<'_>) -> Fallible<Results> {
    let seal = Work::new(&item.get("block_hash")?, &item.get("hotkey")?).seal(item.get("nonce")?);
    Ok(results! { seal: seal, meets: historic::meets(&seal, item.get("difficulty")?) })
}

fn neuron_to_prune(item: &Fields<'_>) -> Fallible<Results> {
    let neurons: Vec<(u16, u64, u64, bool)> = item.get("neurons_uid_emission_regblock_owned")?;
    let slot =
        |&(uid, emission, registered, _): &(u16, u64, u64, bool)| NeuronSlot { uid, emission, registered };

    let slots: Vec<NeuronSlot> = neurons.iter().map(slot).collect();
    let owned: Vec<NeuronSlot> = neurons.iter().filter(|(.., is_owned)| *is_owned).map(slot).collect();

    let owner = item.get("subnet_owner_hotkey_uid")?;
    let immortal = registration::immortal_uids(&owned, owner, item.get("immune_owner_uids_limit")?);

    let rule = read!(item, PruneRule { immunity_period, min_non_immune: "min_non_immune_uids" });
    let pruned = registration::neuron_to_prune(&slots, &immortal, item.get("block")?, rule);
    Ok(results! { immortal_uids: immortal, prune_uid: pruned })
}

fn subnet_to_prune(item: &Fields<'_>) -> Fallible<Results> {
    let subnets = item.list("subnets", |subnet| {
        Ok(read!(
            subnet,
            SubnetSlot { netuid, moving_price: "moving_price_bits", registered: "registered_at" }
        ))
    })?;
    Ok(results! { prune: registration::subnet_to_prune(&subnets, item.get("block")?, item.get("immunity")?) })
}

fn median_price(item: &Fields<'_>) -> Fallible<Results> {
    Ok(results! { median_bits: registration::median_price(item.get::<Vec<_>>("prices_bits")?) })
}

// Claims of root dividends, and locks of stake (emission.md section 9, staking.md section 10).

fn auto_claim_indices(item: &Fields<'_>) -> Fallible<Results> {
    let indices = claims::auto_claim_indices(&item.get("block_hash")?, item.get("k")?, item.get("n")?);
    Ok(results! { indices: indices })
}

fn roll_forward(item: &Fields<'_>) -> Fallible<Results> {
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

// Payouts of an epoch: parents, kinds of stake, takes, shares and claims (emission.md sections 8 and 9).

/// The value of `tao_weight` that was used when the payouts were recorded.
const TAO_WEIGHT: u64 = 971_718_665_099_567_868;

fn stakes(item: &Fields<'_>) -> Fallible<HotkeyStake> {
    Ok(read!(item, HotkeyStake { alpha: "alpha_stake", root: "root_stake" }))
}

/// How the validators' emission is divided into dividends on alpha stake and dividends on root stake.
fn validator_split(item: &Fields<'_>) -> Fallible<Results> {
    let mut hotkeys = item.list("hotkeys", |hotkey| {
        let earned = Earned { dividend: hotkey.get("dividend")?, stake: stakes(hotkey)? };
        Ok((hotkey.get::<u64>("hotkey")?, earned, hotkey.get::<bool>("in_stake_map")?))
    })?;

    // A hotkey without an entry in the stake map gets nothing and is not listed.
    hotkeys.retain(|(.., has_stake)| *has_stake);
    hotkeys.sort_by_key(|(hotkey, ..)| *hotkey);
    let (hotkeys, earned): (Vec<u64>, Vec<Earned>) =
        hotkeys.into_iter().map(|(hotkey, earned, _)| (hotkey, earned)).unzip();

    let pending_alpha = item.get("pending_validator_alpha")?;
    let pending_root = item.get("pending_root_alpha")?;
    let split = split_by_stake(pending_alpha, pending_root, item.get("tao_weight_bits")?, &earned);

    let paid = || hotkeys.iter().copied().zip(&split);
    Ok(results! {
        alpha_dividends_bits: paid().map(|(hotkey, paid)| (hotkey, paid.alpha)).collect::<Vec<_>>(),
        root_dividends_bits: paid().map(|(hotkey, paid)| (hotkey, paid.root)).collect::<Vec<_>>(),
    })
}

/// The hotkey whose dividend is shared with its parents.
struct Child {
    hotkey: u64,
    coldkey: u64,
    stake: HotkeyStake,
    /// The proportions of its stake that it lends to its own children.
    children: Vec<u64>,
    terms: ChildTerms,
}

/// How a hotkey inherits stake from its parents, and shares its dividend with them.
fn parent_child(item: &Fields<'_>) -> Fallible<Results> {
    let burn = item.get("ck_burn")?;
    let Child { hotkey: child, coldkey, stake: own_stake, children, terms } =
        item.object("child", |child| {
            Ok(Child {
                terms: ChildTerms {
                    take: child.get("childkey_take")?,
                    burn,
                    tao_weight: tao_weight(TAO_WEIGHT),
                },
                children: child.get("children_proportions")?,
                hotkey: child.get("hotkey")?,
                coldkey: child.get("coldkey")?,
                stake: stakes(child)?,
            })
        })?;

    let parents = item.list("parents", |parent| {
        let same_owner = parent.get::<u64>("coldkey")? == coldkey;
        let lender = Parent { stake: stakes(parent)?, proportion: parent.get("proportion")?, same_owner };
        Ok((parent.get::<u64>("hotkey")?, lender))
    })?;

    let (hotkeys, lenders): (Vec<u64>, Vec<Parent>) = parents.into_iter().unzip();

    // The child's stake, including what it inherits, in alpha and on root.
    let lent = |stake: fn(&Parent) -> u64| {
        lenders.iter().map(|lender| (stake(lender), lender.proportion)).collect::<Vec<_>>()
    };
    let alpha =
        stake::inherited(own_stake.alpha.units(), &children, &lent(|lender| lender.stake.alpha.units()));
    let root = stake::inherited(own_stake.root.units(), &children, &lent(|lender| lender.stake.root.units()));

    // The split of its dividend between itself and its parents.
    let own = self_contribution(own_stake, &children, tao_weight(TAO_WEIGHT));
    let payout = share_with_parents(item.get("dividend")?, own, &lenders, &terms);
    let mut paid: Vec<(u64, Alpha)> = hotkeys.into_iter().zip(payout.parents).collect();
    paid.push((child, payout.own));

    Ok(results! {
        self_contribution: own,
        inherited_alpha: alpha,
        inherited_root: root,
        stake_weight_bits: stake::total(alpha, root, TAO_WEIGHT),
        payout: paid,
        recycled_alpha: payout.recycled,
    })
}

/// A hotkey with its stakes before a payout, and the amounts that it is paid. An amount is `None` if the recorded
/// payout has no such entry for the hotkey.
struct Hotkey {
    hotkey: u64,
    coldkey: u64,
    take: u16,
    own_stake: Alpha,
    nominator: u64,
    nominator_stake: Alpha,
    root_stake: Tao,
    incentive: Option<u64>,
    alpha_dividend: Option<U96F32>,
    root_dividend: Option<U96F32>,
    auto_stake_to_77: bool,
}

/// The hotkey that the vector files use as the destination of auto-staking.
const AUTO_STAKE_HOTKEY: u64 = 77;

/// The owner of a subnet.
#[derive(Clone, Copy)]
struct Owner {
    hotkey: u64,
    coldkey: u64,
    cut: Alpha,
}

/// The tables that a payout changes.
#[derive(Default)]
struct Tables {
    /// The share pool of each hotkey.
    pools: BTreeMap<u64, SharePool>,
    /// The shares by hotkey and coldkey.
    shares: BTreeMap<(u64, u64), SafeFloat>,
    /// The claimable dividends per unit of root stake, by hotkey.
    rates: BTreeMap<u64, I96F32>,
}

impl Tables {
    fn stake(&mut self, hotkey: u64, coldkey: u64, amount: Alpha) {
        let share = self.shares.entry((hotkey, coldkey)).or_default();
        *share = self.pools.entry(hotkey).or_default().deposit(*share, amount);
    }

    /// Pays out an epoch in the chain's order: the owner's cut, incentives, alpha dividends, root dividends. Returns
    /// the incentive that was withheld from the owner's miners, and the total incentive.
    fn pay(&mut self, owner: Option<Owner>, hotkeys: &[Hotkey]) -> (u64, u64) {
        if let Some(owner) = owner {
            self.stake(owner.hotkey, owner.coldkey, owner.cut);
        }

        let mut withheld = 0u64;
        let mut total = 0u64;
        for paid in hotkeys {
            let Some(incentive) = paid.incentive else { continue };
            total = total.saturating_add(incentive);
            if owner.is_some_and(|owner| paid.coldkey == owner.coldkey || paid.hotkey == owner.hotkey) {
                withheld = withheld.saturating_add(incentive);
            } else {
                let destination = if paid.auto_stake_to_77 { AUTO_STAKE_HOTKEY } else { paid.hotkey };
                self.stake(destination, paid.coldkey, Alpha::new(incentive));
            }
        }

        // The take goes to the hotkey's owner. The rest raises the value of all shares.
        for paid in hotkeys {
            if let Some(dividend) = paid.alpha_dividend {
                let (take, rest) = split_take(dividend, paid.take);
                self.stake(paid.hotkey, paid.coldkey, take);
                self.pools.entry(paid.hotkey).or_default().distribute(rest);
            }
        }

        // Root stakers claim their dividends later. If the rest cannot be credited to them, the owner gets it.
        for paid in hotkeys {
            if let Some(dividend) = paid.root_dividend {
                let (take, rest) = split_take(dividend, paid.take);
                self.stake(paid.hotkey, paid.coldkey, take);
                let rate = self.rates.get(&paid.hotkey).copied().unwrap_or_default();
                match claims::credit(rate, rest, paid.root_stake) {
                    Some(rate) => drop(self.rates.insert(paid.hotkey, rate)),
                    None => self.stake(paid.hotkey, paid.coldkey, rest),
                }
            }
        }
        (withheld, total)
    }
}

/// The stakes after the payout of an epoch.
fn distribution(item: &Fields<'_>) -> Fallible<Results> {
    let mut hotkeys = item.list("hotkeys", |hotkey| {
        hotkey.get::<u16>("uid")?;
        Ok(read!(
            hotkey,
            Hotkey {
                hotkey,
                coldkey,
                take,
                own_stake,
                nominator,
                nominator_stake,
                root_stake,
                incentive,
                alpha_dividend: "alpha_dividend_bits",
                root_dividend: "root_dividend_bits",
                auto_stake_to_77
            }
        ))
    })?;

    let mut tables = Tables::default();
    for paid in &hotkeys {
        tables.stake(paid.hotkey, paid.coldkey, paid.own_stake);
        tables.stake(paid.hotkey, paid.nominator, paid.nominator_stake);
    }

    hotkeys.sort_by_key(|paid| paid.hotkey);
    let owner = read!(item, Owner { hotkey: "owner_hotkey", coldkey: "owner_coldkey", cut: "owner_cut" });
    let (withheld, total) = tables.pay(item.get::<bool>("has_owner")?.then_some(owner), &hotkeys);

    let recycled = match item.get::<String>("recycle_or_burn")?.as_str() {
        "recycle" => withheld,
        // Burning is the default.
        "burn" | "unset" => 0,
        other => return Err(format!("{other:?} instead of recycle, burn or unset").into()),
    };

    let Tables { pools, shares, rates } = tables;
    let stakes =
        shares.into_iter().filter(|(_, share)| !share.is_zero()).map(|((hotkey, coldkey), share)| {
            let value = pools.get(&hotkey).map_or(Alpha::ZERO, |pool| pool.value_of(share));
            (hotkey, coldkey, value, share)
        });

    let after = results! {
        alpha_out_decrease: recycled,
        miner_burned_bits: miner_burned(withheld, total),
        hotkey_totals: pools.iter().map(|(hotkey, pool)| (*hotkey, pool.value)).collect::<Vec<_>>(),
        root_claimable_bits: rates.into_iter().collect::<Vec<_>>(),
        stakes_hot_cold_value_share: stakes.collect::<Vec<_>>(),
    };
    Ok(vec![("after", object(after))])
}
