//! Where the TAO and the alpha of a block went, subnet by subnet (emission.md sections 4 to 6).
//!
//! Rules:
//! 1. Minted TAO is split into four parts, which add up to the minted amount. One part becomes pool liquidity, and one
//!    part buys alpha. The third part stays on a subnet's account if the pool refuses that purchase. The rest is
//!    destroyed.
//! 2. A subnet's new alpha is set aside for its owner, its miners, its validators and the stakers on root. In some
//!    blocks, root's part is recycled instead. The rounding remainder counts as issued, but nobody gets it.
//!    What a split burns and recycles is in [`NewerRules`], and counts towards the sum.
//! 3. Each block also claims root dividends for some randomly drawn coldkeys. These dividends were set aside in earlier
//!    blocks, so they are not part of this block's emission. They are listed here because the *block step* pays both
//!    them and the emission. The block step is the chain's `on_initialize`.
//!
//! Start at `emission`. Its input is a `BlockTrace`, which has the `StepEvent`s that the chain reported while
//! `trace.rs` executed the block again. `add` copies their numbers, and `check` verifies the sums of rules 1 and 2.

pub mod change;
mod effects;
mod halvings;

pub use effects::{GateEffect, Gated, NewerRules, SplitEffect, Tax, Waiting};
pub(crate) use halvings::alpha_per_block;
pub use halvings::{AlphaHalving, alpha_halvings, halved_note};

use super::{BlockTrace, ExplainError, Names, long_decimal, ratio, short, trace::adds_up, wide_decimal};
use serde::Serialize;
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, BlockContext, Hash,
    ledger::{
        claims::pay::Claimed,
        epochs, identities,
        issuance::{self, issuance},
        maturity, subnets,
    },
    params::rules::{Removal, Share},
    query,
    state::{Overlay, StateRead},
    step::{StepEvent, step_observed},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        Candidate, InjectionRule, ShareRule, maturity::Discounting, price_shares, root_sells, shares,
    },
    fixed::{I96F32, U64F64},
};

/// The emission of a block. Amounts are in rao.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Emission {
    /// The height of the block.
    pub block: u64,
    /// The TAO that was minted.
    pub minted: u64,
    /// TAO that became liquidity.
    pub tao_in: u64,
    /// TAO that bought alpha.
    pub spent: u64,
    /// TAO that stayed on the accounts of subnets, because their pools refused the purchase of alpha.
    pub refused: u64,
    /// TAO that was destroyed.
    pub destroyed: u64,
    /// Whether that TAO was burned, and so still counts as issued. Otherwise it was recycled.
    pub is_burned: bool,
    /// A description of the rule that divides the TAO among the subnets.
    pub share_rule: &'static str,
    /// A description of the rule that limits how much alpha is added to a pool along with the TAO.
    pub injection_rule: &'static str,
    /// The sum of all moving prices. Stakers on root get dividends only if this sum is above 1.
    pub price_sum: f64,
    /// Whether root dividends were kept for stakers on root; otherwise they were recycled.
    pub root_sells: bool,
    /// The subnets that emit, by netuid.
    pub subnets: Vec<SubnetEmission>,
    /// Root dividends that the block step claimed for randomly drawn coldkeys, in order.
    pub claims: Vec<AutomaticClaim>,
    /// The number of state entries that were verified against the chain's state.
    pub entries_checked: usize,
}

/// The injection rule under which the chain recycles the alpha that it buys.
pub(super) const BY_BLOCK_EMISSION: &str =
    "one α for each τ that the block mints, if the price is low (before November 2025)";

const fn describe(rule: Share) -> &'static str {
    match rule {
        Share::PriceAndMiners => "moving price, reduced by the fraction of incentive withheld from the owner",
        Share::Price => "moving price",
        Share::Flow => "net flow of TAO (winter 2025/26)",
    }
}

impl Emission {
    /// The rule that `share_rule` describes.
    pub(super) fn share(&self) -> Option<Share> {
        Share::ALL.iter().copied().find(|rule| describe(*rule) == self.share_rule)
    }

    /// What became of the destroyed TAO, in a word.
    pub(super) const fn removal(&self) -> &'static str {
        if self.is_burned { "burned" } else { "recycled" }
    }

    /// Replaces shortened addresses by names.
    pub fn named(mut self, names: &Names) -> Emission {
        for claim in &mut self.claims {
            claim.name = names.of(&claim.coldkey.parse().unwrap_or_default());
        }
        self
    }
}

/// Root dividends that the block step claimed for a coldkey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct AutomaticClaim {
    /// The address of the coldkey.
    pub coldkey: String,
    /// The name of the coldkey.
    pub name: String,
    /// The proceeds from selling the claimed alpha, in rao. They were added to the coldkey's root stake.
    pub sold_for: u64,
    /// The dividends; empty if none was large enough to claim.
    pub paid: Vec<ClaimedDividend>,
}

/// A root dividend that was claimed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ClaimedDividend {
    /// The subnet that paid the dividend.
    pub netuid: u16,
    /// The address of the hotkey that earned the dividend.
    pub hotkey: String,
    /// The amount of alpha.
    pub alpha: u64,
    /// The rao that the alpha was sold for; `None` if the alpha was kept as stake.
    pub sold_for: Option<u64>,
}

/// The emission of a subnet.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct SubnetEmission {
    /// The subnet's netuid.
    pub netuid: u16,
    /// The subnet's name.
    pub name: String,
    /// The subnet's moving price, in TAO for one alpha. The subnet's share depends on this price.
    pub moving_price: f64,
    /// The price in the subnet's pool, in TAO for one alpha.
    pub price: f64,
    /// The subnet's moving price, divided by the sum of all moving prices.
    pub price_share: f64,
    /// The fraction of the miners' incentive that the last epoch withheld from the owner's own miners.
    pub miner_burned: f64,
    /// How much of the moving price counts for the share.
    #[serde(flatten)]
    pub pool: PoolFactors,
    /// The subnet's share of the TAO, after the pool's factors, any reduction for withheld incentive, and the gate.
    pub share: f64,
    /// Whether governance allows the subnet to get TAO.
    pub enabled: bool,
    /// The TAO that the subnet was offered, in rao, not rounded to a whole number.
    pub offered: f64,
    /// The root proportion: the fraction of the subnet's stake weight that comes from TAO staked on root.
    pub root_proportion: f64,
    /// The offered TAO, converted to alpha at the current price.
    pub wanted_alpha: f64,
    /// The alpha that the injection rule allows the chain to add to the pool.
    pub alpha_allowed: f64,
    /// TAO that became liquidity.
    pub tao_in: u64,
    /// Alpha that became liquidity.
    pub alpha_in: u64,
    /// TAO that bought alpha.
    pub spent: u64,
    /// The alpha that was bought with `spent`.
    pub bought: u64,
    /// TAO that stayed on the subnet's account because the pool refused the trade.
    pub refused: u64,
    /// The alpha that this block emitted for the subnet's participants.
    pub alpha_out: u64,
    /// How `alpha_out` is divided among its recipients.
    pub set_aside: SetAside,
}

/// The two factors with which a subnet's moving price counts for its share. Each is `None` if it is switched off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct PoolFactors {
    /// `T / (T + K)`, where `T` is the pool's TAO, and `K` the parameter `flow_price_liquidity_k`.
    pub depth: Option<f64>,
    /// The fraction of `T` that counts although some of it is new.
    pub mature: Option<f64>,
}

impl PoolFactors {
    /// Divides the discount of a candidate into its factors. `state` is the state before the block.
    fn of(state: &dyn StateRead, netuid: u16, candidate: &Candidate) -> PoolFactors {
        let settings = maturity::discounting(state);
        let tao = subnets::state_of(state, netuid).unwrap_or_default().pool.tao;
        let depth = (!settings.half_depth.is_zero())
            .then(|| ratio(tao.units(), tao.saturating_add(settings.half_depth).units()));

        // The depth of an empty pool is 0, which leaves nothing to divide.
        let counted = 1.0 - long_decimal(candidate.discount);
        let mature = if depth == Some(0.0) { 0.0 } else { counted / depth.unwrap_or(1.0) };
        PoolFactors { depth, mature: (settings.lambda != U64F64::ZERO).then_some(mature) }
    }
}

/// Whether one of the [`PoolFactors`] is switched on.
pub fn discounts_pools(state: &dyn StateRead) -> bool {
    maturity::discounting(state) != Discounting::default()
}

impl SubnetEmission {
    /// The part of `alpha_out` that the owner's split burns or recycles.
    pub(super) const fn removed_by_split(&self) -> u64 {
        let SetAside { owner, miners, validators, root, recycled, dust } = self.set_aside;
        self.alpha_out.saturating_sub(owner + miners + validators + root + recycled + dust)
    }
}

/// The recipients of a subnet's alpha.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SetAside {
    /// The owner.
    pub owner: u64,
    /// Miners.
    pub miners: u64,
    /// Validators and their stakers.
    pub validators: u64,
    /// Stakers on root.
    pub root: u64,
    /// Root's part in a block that pays no root dividends. This alpha is recycled, so it can be emitted again.
    pub recycled: u64,
    /// The remainder of rounding.
    pub dust: u64,
}

/// Explains the emission of a block. `state` is the state before it.
///
/// # Errors
/// The parts do not add up.
pub fn emission(trace: &BlockTrace, state: &dyn StateRead) -> Result<Emission, ExplainError> {
    let mut emission = Emission { block: trace.block, entries_checked: trace.entries, ..Emission::default() };
    emission.is_burned = issuance::removal(state) == Removal::Burn;
    let mut subnets = BTreeMap::new();
    let newer = NewerRules::of(trace);

    // Collect what the block step has reported. The candidates are the subnets that compete for the minted TAO.
    let mut candidates = Vec::new();
    let mut share_rule = ShareRule::default();
    let mut injection_rule = InjectionRule::default();
    for event in &trace.step_events {
        match event {
            StepEvent::Ruled { shares, injection } => {
                share_rule = *shares;
                injection_rule = *injection;
            }
            StepEvent::Offered { candidate, .. } => candidates.push(*candidate),
            _ => {}
        }
        add(event, &mut emission, &mut subnets, &newer);
    }

    emission.share_rule = describe(match share_rule {
        ShareRule::PriceAndMiners => Share::PriceAndMiners,
        ShareRule::Price => Share::Price,
        ShareRule::Flow(_) => Share::Flow,
    });
    emission.injection_rule = match injection_rule {
        InjectionRule::RootProportion => "at most the root proportion of the alpha emission",
        InjectionRule::AlphaEmission => {
            "at most the alpha emission, and at most one α for each τ minted (winter 2025/26)"
        }
        InjectionRule::BlockEmission => BY_BLOCK_EMISSION,
    };

    // The events do not contain the shares, so compute them again with the chain's functions.
    // The lists are matched by position. That relies on one `Offered` event for each entry of `subnets`, by
    // ascending netuid.
    let plain =
        Vec::from_iter(candidates.iter().map(|subnet| Candidate { discount: U64F64::ZERO, ..*subnet }));
    let all_shares = shares(share_rule, &candidates).into_iter().zip(price_shares(&plain));
    for ((subnet, candidate), (share, price_share)) in subnets.values_mut().zip(&candidates).zip(all_shares) {
        subnet.pool = PoolFactors::of(state, subnet.netuid, candidate);
        subnet.share = long_decimal(share);
        subnet.price_share = long_decimal(price_share);
        subnet.name = identities::subnet_name(state, subnet.netuid);
    }

    // If there is an emission gate, the share that counts is the one after the gate.
    for (subnet, gated) in subnets.values_mut().zip(newer.gate.iter().flat_map(|gate| &gate.subnets)) {
        subnet.share = gated.after;
    }

    (emission.price_sum, emission.root_sells) = moving_prices(trace);
    emission.subnets = subnets.into_values().collect();
    check(&emission, &newer)?;
    Ok(emission)
}

/// The sum of the moving prices in a block, and whether it is enough for root dividends.
pub(super) fn moving_prices(trace: &BlockTrace) -> (f64, bool) {
    let candidates = Vec::from_iter(trace.step_events.iter().filter_map(|event| match event {
        StepEvent::Offered { candidate, .. } => Some(*candidate),
        _ => None,
    }));

    // `sum` would return -0.0 for an empty iterator.
    let price_sum = candidates.iter().fold(0.0, |sum, candidate| sum + price_of(candidate.moving_price));
    (price_sum, root_sells(&candidates))
}

/// The next halving.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Halving {
    /// All TAO that has been issued, in rao.
    pub issuance: u64,
    /// The part of `issuance` that has been burned.
    pub burned: u64,
    /// The issuance at which the halving happens.
    pub threshold: u64,
    /// The number of blocks until the halving, if no TAO is recycled.
    pub blocks: u64,
    /// The emission of the next block.
    pub now: Emission,
    /// The emission of the next block if the halving had already happened.
    pub after: Emission,
}

/// Explains the next halving. Runs the block step of block `height + 1` twice: once on the real state, and once as if
/// the halving had already happened.
///
/// # Errors
/// The parts of an emission do not add up.
pub fn halving(state: &dyn StateRead, height: u64) -> Result<Halving, ExplainError> {
    let block = BlockContext { number: height.saturating_add(1), author: None, parent_hash: Hash::ZERO };

    let step = |mut copy: Overlay<'_>| {
        let issued = issuance(&copy).total.units();
        let mut trace = BlockTrace { block: block.number, ..BlockTrace::default() };
        step_observed(&mut copy, &block, &epochs::run, &mut trace.step_events);
        emission(&trace, state).map(|emission| (issued, emission))
    };

    let (issuance, now) = step(Overlay::new(state))?;
    // `at_next_halving` is a copy of the state whose issuance is at the next halving, so `step` returns the
    // threshold.
    let (threshold, after) = step(query::at_next_halving(state))?;
    let blocks = threshold.saturating_sub(issuance).div_ceil(now.minted.max(1));
    let burned = issuance::removed(state).burned.units();
    Ok(Halving { issuance, burned, threshold, blocks, now, after })
}

/// Records one event of the block step in `emission` and `subnets`.
fn add(
    event: &StepEvent,
    emission: &mut Emission,
    subnets: &mut BTreeMap<u16, SubnetEmission>,
    newer: &NewerRules,
) {
    match event {
        StepEvent::Minted(tao) => emission.minted = tao.units(),
        StepEvent::Destroyed(tao) => emission.destroyed = tao.units(),
        StepEvent::Offered { netuid, candidate, input, terms } => {
            let subnet = entry(subnets, *netuid);
            subnet.moving_price = price_of(candidate.moving_price);
            subnet.price = long_decimal(input.price);
            subnet.miner_burned = wide_decimal(candidate.miner_burned);
            subnet.enabled = candidate.emission_enabled;
            subnet.offered = wide_decimal(input.emission);
            subnet.root_proportion = wide_decimal(input.root_proportion);
            subnet.alpha_allowed = wide_decimal(terms.alpha_in);
            subnet.wanted_alpha = if subnet.price > 0.0 { subnet.offered / subnet.price } else { 0.0 };
        }
        StepEvent::Placed { netuid, tao_in, alpha_in, spent, bought, refused } => {
            let subnet = entry(subnets, *netuid);
            subnet.tao_in = tao_in.units();
            subnet.alpha_in = alpha_in.units();
            subnet.spent = spent.units();
            subnet.bought = bought.units();
            subnet.refused = refused.units();

            emission.tao_in += subnet.tao_in;
            emission.spent += subnet.spent;
            emission.refused += subnet.refused;
        }
        StepEvent::SetAside { netuid, emission, accrual } => {
            let parts = [accrual.owner, accrual.server, accrual.validator, accrual.root, accrual.recycled];
            let [owner, miners, validators, root, recycled] = parts.map(Alpha::units);

            // Four parts are rounded down, or six of a split. Capping the dust makes `check` fail if more is missing.
            let (removed, max_dust) =
                newer.split(*netuid).map_or((0, 3), |split| (split.burned + split.recycled, 6));
            let assigned = owner + miners + validators + root + recycled + removed;
            let dust = emission.units().saturating_sub(assigned).min(max_dust);

            let subnet = entry(subnets, *netuid);
            subnet.alpha_out = emission.units();
            subnet.set_aside = SetAside { owner, miners, validators, root, recycled, dust };
        }
        StepEvent::Claimed { coldkey, paid } => emission.claims.push(claim(coldkey, paid)),
        _ => {}
    }
}

fn entry(subnets: &mut BTreeMap<u16, SubnetEmission>, netuid: u16) -> &mut SubnetEmission {
    subnets.entry(netuid).or_insert_with(|| SubnetEmission { netuid, ..SubnetEmission::default() })
}

fn claim(coldkey: &AccountId, paid: &[Claimed]) -> AutomaticClaim {
    let dividend = |claimed: &Claimed| ClaimedDividend {
        netuid: claimed.netuid,
        hotkey: claimed.hotkey.to_string(),
        alpha: claimed.amount.units(),
        sold_for: claimed.sold_for.map(Tao::units),
    };

    let paid: Vec<ClaimedDividend> = paid.iter().map(dividend).collect();
    let sold_for = paid.iter().filter_map(|dividend| dividend.sold_for).sum();
    AutomaticClaim { coldkey: coldkey.to_string(), name: short(&coldkey.to_string()), sold_for, paid }
}

fn price_of(moving_price: I96F32) -> f64 {
    long_decimal(moving_price.convert::<U64F64>())
}

/// Checks that the parts of the TAO, and of each subnet's alpha, add up to what was emitted.
fn check(emission: &Emission, newer: &NewerRules) -> Result<(), ExplainError> {
    let Emission { block, minted, tao_in, spent, refused, destroyed, .. } = *emission;
    adds_up(format!("the TAO minted in block {block}"), &[tao_in, spent, refused, destroyed], minted)?;

    for subnet in &emission.subnets {
        let SetAside { owner, miners, validators, root, recycled, dust } = subnet.set_aside;
        let removed = newer.split(subnet.netuid).map_or(0, |split| split.burned + split.recycled);
        let parts = [owner, miners, validators, root, recycled, removed, dust];
        adds_up(format!("the alpha emitted by subnet {}", subnet.netuid), &parts, subnet.alpha_out)?;
    }
    Ok(())
}
