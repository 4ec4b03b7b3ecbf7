//! How newly emitted TAO and alpha are distributed.
//!
//! A block's emission takes these steps; each is a section of emission.md:
//! 1. [`shares`] and [`emissions_by`]: how much of the block's TAO each subnet gets. Its share follows its moving
//!    price, which [`maturity`] can discount, and then passes the [`gate`] (section 4);
//! 2. [`terms`]: how much of a subnet's TAO becomes liquidity in its pool, and how much buys alpha (section 5);
//! 3. [`split`]: how the subnet's new alpha is divided among owner, miners, validators and root, and saved until the
//!    epoch (section 6);
//! 4. [`dividends`]: how the epoch pays validators, their parent hotkeys and their nominators (section 8).
//!
//! Root dividends are not paid directly. They go into a validator's basket, from which its stakers claim them
//! (baskets.md).
//!
//! In steps 1 and 2, amounts are rounded down when they are converted from fixed point to integers. Steps 3 and 4
//! divide whole amounts, and lose no unit.
//!
//! These are pure functions. `chain/src/step/coinbase.rs` calls steps 1 to 3 in every block, and `payout.rs` beside it
//! calls step 4. Their results enter the state, so even the order of two multiplications is part of consensus.
//! Fixed-point `mul` rounds down, `sub` of an unsigned type stops at 0, and `div` by 0 gives 0; the code relies on the
//! last two instead of checking.

pub mod dividends;
pub mod gate;
pub mod maturity;
pub mod split;

use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Serialize};

use crate::{
    amount::{Alpha, Tao},
    fixed::{I64F64, I96F32, U64F64, U96F32},
    pool::{Mechanism, fractional_power},
};

/// The weight of one staked TAO against one alpha: `stored / (2^64 - 1)`, floored to 2^-32 (emission.md section 5.1).
pub fn tao_weight(stored: u64) -> U96F32 {
    U96F32::from_ratio(stored, u64::MAX)
}

/// Root's proportion of a subnet: `weighted TAO / (weighted TAO + alpha)` (emission.md section 5.1); 0 if both are 0.
///
/// `root_tao` is all TAO staked to root, `tao_weight` comes from [`tao_weight`], and `alpha_issuance` is the subnet's
/// total alpha, inside and outside the pool.
pub fn root_proportion(root_tao: Tao, tao_weight: U96F32, alpha_issuance: Alpha) -> U96F32 {
    let root = U96F32::from_int(root_tao.units()).mul(tao_weight);
    root.div(root.add(U96F32::from_int(alpha_issuance.units())))
}

/// `parts / 65535` as a fixed-point number.
fn fraction_of_u16(parts: u16) -> U96F32 {
    U96F32::from_ratio(parts, u16::MAX)
}

/// How the TAO of a block is shared among subnets. The default is Bittensor's rule, and the others are rules that it
/// had earlier.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ShareRule {
    /// In proportion to the moving price, after its [`Candidate::discount`].
    #[default]
    Price,
    /// In proportion to the net flow of TAO into the subnet. In force from November 2025 to June 2026.
    Flow(FlowRule),
    /// In proportion to `moving_price * (1 - miner_burned)`; see [`Candidate`]. In force under runtimes 425 and 495.
    PriceAndMiners,
}

/// The properties of a subnet that determine its share.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Candidate {
    /// How the subnet's price is set. A subnet without a market has the price 1.
    pub mechanism: Mechanism,
    /// The moving price of its alpha.
    pub moving_price: I96F32,
    /// The fraction of the moving price that does not count for the share; see [`maturity`].
    pub discount: U64F64,
    /// The fraction of the last tempo's miner incentive that the subnet owner's keys earned. The chain withholds that
    /// incentive. Only [`ShareRule::PriceAndMiners`] reads this.
    pub miner_burned: U96F32,
    /// Whether governance allows the subnet to get TAO.
    pub emission_enabled: bool,
    /// Averages of the TAO flows; only [`ShareRule::Flow`] reads them.
    pub flow: FlowAverages,
}

impl Candidate {
    fn price(&self) -> U64F64 {
        match self.mechanism {
            Mechanism::Stable => U64F64::ONE,
            Mechanism::Dynamic => self.moving_price.convert(),
        }
    }
}

/// Whether root's stakers get root dividends in this block (emission.md section 6). They do if the moving prices sum to
/// more than 1. Otherwise the root dividends are recycled.
pub fn root_sells(candidates: &[Candidate]) -> bool {
    sum(candidates.iter().map(Candidate::price)) > U64F64::ONE
}

/// Each subnet's discounted moving price divided by the sum of them all; 0 when the sum is 0.
pub fn price_shares(candidates: &[Candidate]) -> Vec<U64F64> {
    let discounted = |subnet: &Candidate| subnet.price().mul(U64F64::ONE.sub(subnet.discount));
    in_proportion(candidates.iter().map(discounted).collect())
}

/// Each subnet's share under `rule`. This function ignores `emission_enabled`, so disabled subnets get a share too.
pub fn shares(rule: ShareRule, candidates: &[Candidate]) -> Vec<U64F64> {
    match rule {
        ShareRule::Price => price_shares(candidates),
        ShareRule::Flow(rule) => {
            flow_shares(rule, &candidates.iter().map(|candidate| candidate.flow).collect::<Vec<_>>())
        }
        ShareRule::PriceAndMiners => mining_shares(candidates),
    }
}

/// Each subnet's part of `emission`, in RAO with 32 fraction bits (emission.md section 4).
///
/// By default, the share of a subnet is proportional to its discounted moving price. No [`gate`] applies here.
///
/// `candidates` has one entry per eligible subnet, by ascending netuid. The caller decides which subnets are eligible.
pub fn emissions(rule: ShareRule, emission: Tao, candidates: &[Candidate]) -> Vec<U96F32> {
    emissions_by(shares(rule, candidates), emission, candidates)
}

/// Like [`emissions`], but with given shares, such as those behind the [`gate`].
pub fn emissions_by(shares: Vec<U64F64>, emission: Tao, candidates: &[Candidate]) -> Vec<U96F32> {
    let shares = without_disabled(shares, candidates);
    let emission = U64F64::from_int(emission.units());
    shares.into_iter().map(|share| emission.mul(share).convert()).collect()
}

fn mining_shares(candidates: &[Candidate]) -> Vec<U64F64> {
    let prices = price_shares(candidates);

    // A subnet whose owner keeps the miners' emissions gets a smaller share, in proportion to what was kept.
    let kept = |subnet: &Candidate| U64F64::ONE.sub(subnet.miner_burned.min(U96F32::ONE).convert());
    let weights: Vec<U64F64> =
        prices.iter().zip(candidates).map(|(price, subnet)| price.mul(kept(subnet))).collect();

    // If every owner keeps everything, only the prices count.
    if sum(weights.iter().copied()) == U64F64::ZERO { prices } else { in_proportion(weights) }
}

/// Sets the shares of disabled subnets to 0, and scales the other shares so that they sum to 1.
fn without_disabled(shares: Vec<U64F64>, candidates: &[Candidate]) -> Vec<U64F64> {
    if candidates.iter().all(|candidate| candidate.emission_enabled) {
        return shares;
    }

    let enabled = shares.into_iter().zip(candidates);
    in_proportion(
        enabled.map(|(share, subnet)| if subnet.emission_enabled { share } else { U64F64::ZERO }).collect(),
    )
}

/// Each part divided by the sum of all parts; 0 when the sum is 0.
fn in_proportion(parts: Vec<U64F64>) -> Vec<U64F64> {
    let total = sum(parts.iter().copied());
    parts.into_iter().map(|part| part.div(total)).collect()
}

fn sum(parts: impl Iterator<Item = U64F64>) -> U64F64 {
    parts.fold(U64F64::ZERO, U64F64::add)
}

/// Each block adds TAO and alpha to a subnet's pool. This rule caps the added alpha. The default is Bittensor's rule,
/// and the others are rules that it had earlier.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum InjectionRule {
    /// If `price < emission / block_emission`, the cap is `block_emission`, taken as an amount of alpha. Otherwise
    /// there is no cap. The variables in these formulas are fields of [`TermsInput`]. In force from February to autumn
    /// 2025.
    BlockEmission,
    /// The cap is `min(alpha_emission, block_emission)`. In force from November 2025 to June 2026.
    AlphaEmission,
    /// The cap is `root_proportion * alpha_emission`. In force since 22 June 2026.
    #[default]
    RootProportion,
}

impl InjectionRule {
    /// The protocol buys alpha with the excess TAO (see [`terms`]). Returns whether the protocol keeps that alpha.
    /// Under `BlockEmission`, the alpha is taken out of circulation instead.
    pub fn keeps_bought_alpha(self) -> bool {
        self != Self::BlockEmission
    }
}

/// What a subnet gets in a block, in base units with 32 fraction bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Terms {
    /// TAO for the pool.
    pub tao_in: U96F32,
    /// Alpha for the pool.
    pub alpha_in: U96F32,
    /// Alpha for participants.
    pub alpha_out: U96F32,
    /// TAO that buys alpha.
    pub excess: U96F32,
}

impl Terms {
    /// The TAO and the alpha for the pool, rounded down to base units.
    pub fn liquidity(&self) -> (Tao, Alpha) {
        (Tao::new(self.tao_in.to_u64()), Alpha::new(self.alpha_in.to_u64()))
    }

    /// The TAO that buys alpha, rounded down to base units.
    pub fn excess_tao(&self) -> Tao {
        Tao::new(self.excess.to_u64())
    }
}

/// The input of [`terms`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TermsInput {
    /// The TAO that the subnet gets in this block, from [`emissions_by`].
    pub emission: U96F32,
    /// The TAO of the whole block; only the historic rules read it.
    pub block_emission: Tao,
    /// The alpha that the subnet emits in this block, from [`alpha_emission`](crate::halving::alpha_emission).
    pub alpha_emission: Alpha,
    /// The price in the pool.
    pub price: U64F64,
    /// Root's proportion, from [`root_proportion`].
    pub root_proportion: U96F32,
}

/// Splits a subnet's TAO emission for one block into two parts: liquidity for the pool, and TAO for buying alpha
/// (emission.md section 5).
///
/// TAO and alpha enter the pool together, at the current price. `rule` caps the alpha. If the cap is reached, the
/// remaining TAO (the *excess*) buys alpha instead. The default cap is `root_proportion * alpha_emission`, and
/// `root_proportion` shrinks as the subnet issues more alpha. So liquidity grows fast in a young subnet and slowly in
/// an old subnet.
///
/// The terms of all subnets are computed before any is applied. To apply them, the chain buys alpha with the excess,
/// and then adds the liquidity with [`Reservoir::inject`](crate::pool::Reservoir::inject).
pub fn terms(rule: InjectionRule, input: &TermsInput) -> Terms {
    let price: U96F32 = input.price.convert();
    let alpha_out = U96F32::from_int(input.alpha_emission.units());
    let block = U96F32::from_int(input.block_emission.units());

    // To leave the price unchanged, the TAO must be matched by this much new alpha.
    let wanted = input.emission.div(price);
    let cap = match rule {
        InjectionRule::BlockEmission if price < input.emission.div(block) => block,
        InjectionRule::BlockEmission => wanted,
        InjectionRule::AlphaEmission => alpha_out.min(block),
        InjectionRule::RootProportion => input.root_proportion.mul(alpha_out),
    };

    // Beyond the cap, TAO finds no alpha to match it. That excess buys alpha from the pool, which raises the price.
    let alpha_in = wanted.min(cap);
    let tao_in = if wanted > cap { cap.mul(price) } else { input.emission };

    Terms { tao_in, alpha_in, alpha_out, excess: input.emission.sub(tao_in) }
}

/// The alpha that one block sets aside, to be paid out at the subnet's next epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Accrual {
    /// For the owner.
    pub owner: Alpha,
    /// For miners.
    pub server: Alpha,
    /// For validators and their nominators.
    pub validator: Alpha,
    /// For root's stakers.
    pub root: Alpha,
    /// If [`root_sells`] is false, root's part goes here instead. This alpha is taken out of circulation.
    pub recycled: Alpha,
}

/// The alpha that a subnet's next epoch will pay out. It is part of the state and of the genesis file.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize,
)]
#[serde(deny_unknown_fields, default)]
pub struct Pending {
    /// For miners.
    pub server: Alpha,
    /// For validators and their nominators.
    pub validator: Alpha,
    /// For root's stakers.
    pub root: Alpha,
    /// For the owner.
    pub owner: Alpha,
}

impl Pending {
    /// Adds what one block has set aside.
    pub fn add(&mut self, accrual: &Accrual) {
        self.owner = self.owner.saturating_add(accrual.owner);
        self.server = self.server.saturating_add(accrual.server);
        self.validator = self.validator.saturating_add(accrual.validator);
        self.root = self.root.saturating_add(accrual.root);
    }

    /// The alpha that the epoch distributes. This is all pending alpha except the owner's cut.
    pub fn for_epoch(&self) -> Alpha {
        self.server.saturating_add(self.validator).saturating_add(self.root)
    }

    /// The alpha that validators share after the miners have earned `mined`. They also get what no miner has earned.
    pub fn for_validators(&self, mined: Alpha) -> Alpha {
        self.server.saturating_add(self.validator).saturating_sub(mined)
    }
}

/// Only for runtime 425: splits the alpha that a subnet emits in one block. Today's rule is [`split::Split::divide`].
///
/// The owner's cut comes first. Half of the rest goes to miners, and half to validators. The fraction `root_proportion`
/// of the validators' half goes to root's stakers instead. Each part is rounded down, so a few base units per block go
/// to nobody.
///
/// `owner_cut` is in 65,535ths; `None` if the owner gets nothing. The caller must compute `root_proportion` after
/// adding this emission to the alpha in circulation. `root_sells` comes from [`root_sells`].
pub fn accrue(emission: Alpha, owner_cut: Option<u16>, root_proportion: U96F32, root_sells: bool) -> Accrual {
    let half = U96F32::from_bits(1 << (U96F32::FRACTION_BITS - 1));
    let all = U96F32::from_int(emission.units());

    let owner = owner_cut.map_or(U96F32::ZERO, |cut| all.mul(fraction_of_u16(cut)));
    let rest = all.sub(owner);

    // Miners get half of the rest; subtensor calls them servers. Validators share their half with those who have
    // staked TAO on root, the subnet without an alpha of its own.
    let root = root_proportion.mul(rest).mul(half);
    let server = rest.mul(half);
    let validator = rest.sub(server).sub(root);

    // While alpha is worth little, root's part is taken out of circulation instead of being paid.
    let to_alpha = |part: U96F32| Alpha::new(part.to_u64());
    Accrual {
        owner: to_alpha(owner),
        server: to_alpha(server),
        validator: to_alpha(validator),
        root: if root_sells { to_alpha(root) } else { Alpha::ZERO },
        recycled: if root_sells { Alpha::ZERO } else { to_alpha(root) },
    }
}

/// The default smoothing factor for the moving averages of TAO flows, in units of `1 / (2^63 - 1)`. It gives a
/// half-life of 30 days.
pub const FLOW_SMOOTHING: u64 = 29_597_889_189_277;

/// The averages of a subnet's TAO flows, in RAO per block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct FlowAverages {
    /// The flow from users: TAO that is staked or paid for registrations, minus TAO that is unstaked. Fees do not
    /// count.
    pub user: I64F64,
    /// The flow from the protocol: TAO that the protocol adds to the pool or spends on alpha, minus the TAO from
    /// selling root dividends.
    pub protocol: I64F64,
}

impl FlowAverages {
    /// The averages after a block with these flows, in RAO. The new flows get the weight `smoothing / (2^63 - 1)`.
    #[must_use]
    pub fn after(self, smoothing: u64, user_flow: i64, protocol_flow: i64) -> Self {
        let weight = I64F64::from_ratio(smoothing, i64::MAX);
        let kept = I64F64::ONE.sub(weight);
        let fold = |average: I64F64, flow: i64| kept.mul(average).add(weight.mul(I64F64::from_int(flow)));
        Self { user: fold(self.user, user_flow), protocol: fold(self.protocol, protocol_flow) }
    }
}

/// The settings of the flow rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FlowRule {
    /// Whether the protocol's flow is subtracted from the users' flow.
    pub net: bool,
    /// A subnet whose flow is below this value gets nothing.
    pub cutoff: I64F64,
    /// The exponent in `(flow - cutoff)^exponent`, from 1 to 2.
    pub exponent: U64F64,
}

impl Default for FlowRule {
    fn default() -> Self {
        Self { net: true, cutoff: I64F64::ZERO, exponent: U64F64::ONE }
    }
}

/// Each subnet's share by net flow of TAO, the rule from November 2025 to June 2026 (emission.md section 10).
///
/// A subnet's net flow is the users' flow minus the protocol's flow. Each flow is the TAO put in minus the TAO taken
/// out. The positive protocol flows of all subnets are scaled down so that their sum does not exceed the sum of the
/// positive user flows. Each subnet's share is proportional to its *claim*, `(net_flow - floor)^exponent`, where
/// `floor = max(cutoff, min(lowest_net_flow, 0))`. A subnet whose net flow is below `floor` gets nothing.
///
/// Deviation: subtensor computed the power with only 32 fraction bits, so its shares have errors of up to
/// `7 * 10^-4`. Here the error is at most 10^-18 of the largest claim. With the default exponent of 1, both
/// computations give the same result.
pub fn flow_shares(rule: FlowRule, averages: &[FlowAverages]) -> Vec<U64F64> {
    let flows = if rule.net { net_flows(averages) } else { averages.iter().map(|flow| flow.user).collect() };
    let least = flows.iter().copied().min().unwrap_or(I64F64::ZERO).min(I64F64::ZERO);
    let floor = rule.cutoff.max(least);
    let claims: Vec<U64F64> = flows.into_iter().map(|flow| flow.sub(floor).convert()).collect();

    let largest = claims.iter().copied().max().unwrap_or(U64F64::ZERO);
    in_proportion(claims.into_iter().map(|claim| fractional_power(claim, largest, rule.exponent)).collect())
}

fn net_flows(averages: &[FlowAverages]) -> Vec<I64F64> {
    let positive = |flows: fn(&FlowAverages) -> I64F64| {
        averages.iter().map(flows).fold(I64F64::ZERO, |sum, flow| sum.add(flow.max(I64F64::ZERO)))
    };

    let scale = positive(|flow| flow.user).div(positive(|flow| flow.protocol)).min(I64F64::ONE);
    let counted = |protocol: I64F64| if protocol > I64F64::ZERO { scale.mul(protocol) } else { protocol };
    averages.iter().map(|flow| flow.user.sub(counted(flow.protocol))).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{
        dividends::{old::*, *},
        *,
    };
    use crate::{
        halving::alpha_emission,
        pool::{DEFAULT_BUY_LIMIT, Pool},
    };

    /// The default weight of TAO, as stored.
    const TAO_WEIGHT: u64 = 971_718_665_099_567_868;
    /// The default owner cut.
    const OWNER_CUT: u16 = 11_796;

    fn candidate(price: i128) -> Candidate {
        Candidate { moving_price: I96F32::from_bits(price), emission_enabled: true, ..Candidate::default() }
    }

    #[test]
    fn the_worked_example_of_the_specification() {
        let pool = Pool::new(Tao::whole(20_000), Alpha::whole(500_000));
        let mut pool = Pool { initialised: true, ..pool };
        let alpha = Alpha::whole(1_500_000);
        let proportion = root_proportion(Tao::whole(5_900_000), tao_weight(TAO_WEIGHT), alpha);
        let emission = alpha_emission(alpha);
        let input = TermsInput {
            emission: U96F32::from_int(25_000_000u64),
            block_emission: Tao::new(500_000_000),
            alpha_emission: emission,
            price: pool.price(),
            root_proportion: proportion,
        };
        let terms = terms(InjectionRule::RootProportion, &input);
        let amounts = [terms.alpha_in, terms.tao_in, terms.excess].map(U96F32::to_u64);
        assert_eq!(amounts, [171_634_168, 6_865_366, 18_134_633]);

        assert!(pool.reweigh(Tao::new(6_865_366), Alpha::new(171_634_168)));
        assert_eq!(pool.quote_weight.quote(), 499_999_999_999_991_000);
        let bought = pool
            .buy(Tao::new(18_134_633), DEFAULT_BUY_LIMIT, crate::pool::Pricing::new(0))
            .expect("the pool is large");
        assert_eq!(bought.paid_out, Alpha::new(453_365_413));

        let grown = Alpha::new(alpha.units() + 171_634_168 + emission.units());
        let proportion = root_proportion(Tao::whole(5_900_000), tao_weight(TAO_WEIGHT), grown);
        let expected = Accrual {
            owner: Alpha::new(179_995_422),
            server: Alpha::new(410_002_288),
            validator: Alpha::new(339_631_932),
            root: Alpha::new(70_370_356),
            recycled: Alpha::ZERO,
        };
        assert_eq!(accrue(emission, Some(OWNER_CUT), proportion, true), expected);
        let recycling = Accrual { root: Alpha::ZERO, recycled: expected.root, ..expected };
        assert_eq!(accrue(emission, Some(OWNER_CUT), proportion, false), recycling);
    }

    #[test]
    fn shares_follow_prices_and_lose_what_owners_mined() {
        let half_burned = Candidate { miner_burned: U96F32::from_bits(1 << 31), ..candidate(1 << 32) };
        let subnets = [candidate(1 << 32), half_burned, candidate(0)];
        let half = U64F64::ONE.to_bits() / 2;
        let of = |rule| shares(rule, &subnets).into_iter().map(U64F64::to_bits).collect::<Vec<_>>();
        assert_eq!(of(ShareRule::Price), [half, half, 0]);
        let third = U64F64::from_ratio(1, 3).to_bits();
        assert_eq!(of(ShareRule::PriceAndMiners), [2 * third, third, 0]);
        let all_burned = [Candidate { miner_burned: U96F32::MAX, ..candidate(7) }; 2];
        assert_eq!(
            shares(ShareRule::PriceAndMiners, &all_burned)[0].to_bits(),
            half,
            "if all miner incentive is withheld, the shares follow the prices alone"
        );
    }

    #[test]
    fn disabled_subnets_leave_their_share_to_the_others() {
        let off = Candidate { emission_enabled: false, ..candidate(1 << 32) };
        let emitted = emissions(ShareRule::default(), Tao::new(1_000), &[candidate(1 << 32), off]);
        assert_eq!(emitted, [U96F32::from_int(1_000), U96F32::ZERO]);
        assert_eq!(emissions(ShareRule::default(), Tao::new(1_000), &[off, off]), [U96F32::ZERO; 2]);
        assert!(root_sells(&[candidate(1 << 31), candidate((1 << 31) + 1)]));
        assert!(!root_sells(&[candidate(1 << 31), candidate(1 << 31)]), "the sum must be above 1");
        let stable = Candidate { mechanism: Mechanism::Stable, ..off };
        assert!(root_sells(&[stable, candidate(1)]), "a stable subnet has the price 1, even if disabled");
    }

    #[test]
    fn historic_injections_cap_by_other_amounts() {
        let input = TermsInput {
            emission: U96F32::from_int(100),
            block_emission: Tao::new(500),
            alpha_emission: Alpha::new(300),
            price: U64F64::from_ratio(1, 8),
            root_proportion: U96F32::from_bits(1 << 31),
        };
        let of = |rule, input| {
            let terms = terms(rule, input);
            [terms.tao_in, terms.alpha_in, terms.excess].map(U96F32::to_u64)
        };
        assert_eq!(of(InjectionRule::BlockEmission, &input), [62, 500, 37]);
        assert_eq!(of(InjectionRule::AlphaEmission, &input), [37, 300, 62]);
        assert_eq!(of(InjectionRule::RootProportion, &input), [18, 150, 81]);
        let dear = TermsInput { price: U64F64::from_ratio(1, 2), ..input };
        assert_eq!(
            of(InjectionRule::BlockEmission, &dear),
            [100, 200, 0],
            "there is no cap if the price is above the subnet's share of the block emission"
        );
        assert!(
            !InjectionRule::BlockEmission.keeps_bought_alpha()
                && InjectionRule::RootProportion.keeps_bought_alpha()
        );
    }

    #[test]
    fn without_a_paid_miner_validators_get_everything() {
        let server = Alpha::new(7);
        let validator = Alpha::new(5);
        assert_eq!(validator_alpha(server, validator, [0, 0]), Alpha::new(12));
        assert_eq!(validator_alpha(server, validator, []), Alpha::new(12));
        assert_eq!(validator_alpha(server, validator, [0, 1]), validator);
    }

    #[test]
    fn flow_averages_move_by_their_weight() {
        let all = i64::MAX as u64;
        let flow = FlowAverages::default().after(all, 5, -3);
        assert_eq!((flow.user, flow.protocol), (I64F64::from_int(5), I64F64::from_int(-3)));
        assert!(FlowAverages::default().after(FLOW_SMOOTHING, 1 << 40, 0).user > I64F64::ZERO);
        let flow = |user| FlowAverages { user: I64F64::from_int(user), protocol: I64F64::ZERO };
        let squared = FlowRule { exponent: U64F64::from_int(2), ..FlowRule::default() };
        let shares = flow_shares(squared, &[flow(3), flow(1), flow(0)]);
        assert_eq!(
            shares.iter().map(|share| share.mul(U64F64::from_int(1_000)).to_u64()).collect::<Vec<_>>(),
            [900, 99, 0]
        );
    }

    fn any_stake() -> impl Strategy<Value = HotkeyStake> {
        let amount = || prop_oneof![Just(0), 0u64..1 << 54];
        (amount(), amount())
            .prop_map(|(alpha, root)| HotkeyStake { alpha: Alpha::new(alpha), root: Tao::new(root) })
    }

    fn any_parent() -> impl Strategy<Value = Parent> {
        (any_stake(), any::<u64>(), any::<bool>()).prop_map(|(stake, proportion, same_owner)| Parent {
            stake,
            proportion,
            same_owner,
        })
    }

    proptest! {
        #[test]
        fn an_accrual_never_exceeds_the_emission(
            emission in 0u64..=1_000_000_000, cut: u16, has_cut: bool, proportion in 0u128..1 << 32, sells: bool,
        ) {
            let proportion = U96F32::from_bits(proportion);
            let accrual = accrue(Alpha::new(emission), has_cut.then_some(cut), proportion, sells);
            let parts = [accrual.owner, accrual.server, accrual.validator, accrual.root, accrual.recycled];
            let sum: u64 = parts.iter().map(|part| part.units()).sum();
            prop_assert!(sum <= emission && emission - sum < 5, "{accrual:?}");
        }

        #[test]
        fn emissions_never_exceed_the_block(prices in prop::collection::vec(0i128..1 << 34, 0..20), emission: u64) {
            let subnets: Vec<Candidate> = prices.into_iter().map(candidate).collect();
            let emitted = emissions(ShareRule::default(), Tao::new(emission), &subnets);
            let sum: u128 = emitted.iter().map(|part| part.to_bits()).sum();
            prop_assert!(sum <= u128::from(emission) << 32);
        }

        #[test]
        fn parents_and_child_never_get_more_than_the_dividend(
            dividend in 0u64..1 << 50, own in any_stake(), parents in prop::collection::vec(any_parent(), 0..6),
            children in prop::collection::vec(0u64..u64::MAX / 8, 0..5),
            take in 0u16..=11_796, burn in 0u64..u64::MAX / 2,
        ) {
            let terms = ChildTerms { take, burn, tao_weight: tao_weight(TAO_WEIGHT) };
            let own = self_contribution(own, &children, terms.tao_weight);
            let payout = share_with_parents(dividend, own, &parents, &terms);
            let paid: u64 = payout.parents.iter().map(|part| part.units()).sum();
            let sum = paid + payout.own.units() + payout.recycled.units();
            prop_assert!(sum <= dividend && payout.parents.len() == parents.len(), "{payout:?}");
        }

        #[test]
        fn validators_share_what_was_set_aside_for_them(
            validator in 0u64..1 << 54, root in 0u64..1 << 54,
            hotkeys in prop::collection::vec((0u64..1 << 50, any_stake()), 1..10), take: u16,
        ) {
            let hotkeys: Vec<Earned> =
                hotkeys.into_iter().map(|(dividend, stake)| Earned { dividend, stake }).collect();
            let split = split_by_stake(Alpha::new(validator), Alpha::new(root), tao_weight(TAO_WEIGHT), &hotkeys);
            let (alpha, kept_root): (u128, u128) =
                split.iter().fold((0, 0), |(a, r), part| (a + part.alpha.to_bits(), r + part.root.to_bits()));
            prop_assert!(alpha <= u128::from(validator) << 32 && kept_root <= u128::from(root) << 32);
            for part in split {
                let (own, rest) = split_take(part.alpha, take);
                prop_assert!(own.saturating_add(rest).units() <= part.alpha.to_u64());
            }
        }
    }

    #[test]
    fn shares_are_scaled_only_if_a_subnet_is_disabled() {
        let quarters = vec![U64F64::from_ratio(1, 4); 2];
        let emitted = |other| emissions_by(quarters.clone(), Tao::new(1_000), &[candidate(1), other])[0];
        assert_eq!(emitted(candidate(1)), U96F32::from_int(250));
        assert_eq!(emitted(Candidate { emission_enabled: false, ..candidate(1) }), U96F32::from_int(1_000));
    }

    #[test]
    fn the_first_rule_of_injection_caps_only_below_the_subnets_share_of_the_block() {
        // The share is a third, rounded down. At that price, slightly more alpha than the cap matches the TAO.
        let share = U96F32::from_ratio(1, 3);
        let cap = U96F32::from_int(300);
        let at = |price: U96F32| {
            let input = TermsInput {
                emission: U96F32::from_int(100),
                block_emission: Tao::new(300),
                price: price.convert(),
                ..TermsInput::default()
            };
            terms(InjectionRule::BlockEmission, &input)
        };

        assert_eq!(at(share.sub(U96F32::from_bits(1))).alpha_in, cap);
        assert!(at(share).alpha_in > cap);
        assert_eq!(at(share).excess, U96F32::ZERO, "without a cap, rounding leaves no excess");
    }

    #[test]
    fn the_second_rule_of_injection_caps_at_the_smaller_emission() {
        for (alpha_emission, cap) in [(499, 499), (500, 500), (501, 500)] {
            let input = TermsInput {
                emission: U96F32::from_int(1_000),
                block_emission: Tao::new(500),
                alpha_emission: Alpha::new(alpha_emission),
                price: U64F64::ONE,
                ..TermsInput::default()
            };
            assert_eq!(terms(InjectionRule::AlphaEmission, &input).alpha_in, U96F32::from_int(cap));
        }
    }

    /// The shares in percent of three subnets with these flows from users and from the protocol.
    fn flow_percentages(rule: FlowRule, users: [i64; 3], protocol: [i64; 3]) -> Vec<i128> {
        let averages = |(user, protocol)| FlowAverages {
            user: I64F64::from_int(user),
            protocol: I64F64::from_int(protocol),
        };
        let averages = Vec::from_iter(users.into_iter().zip(protocol).map(averages));
        flow_shares(rule, &averages).iter().map(|share| share.mul(U64F64::from_int(100)).round()).collect()
    }

    #[test]
    fn only_the_net_rule_subtracts_the_protocols_flow() {
        for (net, expected) in [(true, [50, 50, 0]), (false, [75, 25, 0])] {
            let rule = FlowRule { net, ..FlowRule::default() };
            assert_eq!(flow_percentages(rule, [3, 1, 0], [2, 0, 0]), expected, "net: {net}");
        }
    }

    #[test]
    fn positive_protocol_flows_are_scaled_down_to_the_positive_user_flows() {
        // Users bring 6 and the protocol 12, so its positive flows count half. The net flows are 3, -4 and 1.
        assert_eq!(flow_percentages(FlowRule::default(), [6, -1, 0], [6, 6, -1]), [75, 0, 25]);
    }

    #[test]
    fn claims_count_from_the_cutoff_or_from_a_higher_lowest_flow_that_is_at_most_zero() {
        let table = [
            (1, [4, 2, 0], [75, 25, 0]),
            (-1, [2, 0, -2], [75, 25, 0]),
            (-9, [1, -1, -2], [75, 25, 0]),
            (-9, [2, 1, 1], [50, 25, 25]),
        ];
        for (cutoff, users, expected) in table {
            let rule = FlowRule { cutoff: I64F64::from_int(cutoff), ..FlowRule::default() };
            assert_eq!(flow_percentages(rule, users, [0; 3]), expected, "{users:?}, cutoff {cutoff}");
        }
    }

    #[test]
    fn only_members_of_root_get_root_dividends_and_a_hotkey_without_stake_gets_alpha() {
        let staked = Earned { dividend: 100, stake: HotkeyStake { alpha: Alpha::new(1), root: Tao::new(1) } };
        let unstaked = Earned { dividend: 100, ..Earned::default() };
        let hotkeys = [(staked, true), (staked, false), (unstaked, true)];

        // The alpha parts are 50, 50 and 100. Only the first hotkey has a root part that counts.
        let paid = split_among_members(Alpha::new(400), Alpha::new(80), U96F32::ONE, &hotkeys);
        let amounts = Vec::from_iter(paid.iter().map(|paid| (paid.alpha.to_u64(), paid.root.to_u64())));
        assert_eq!(amounts, [(100, 80), (100, 0), (200, 0)]);
    }

    #[test]
    fn only_a_parent_with_another_owner_has_deductions() {
        let taking = ChildTerms { take: u16::MAX, ..ChildTerms::default() };
        let recycling = ChildTerms { burn: u64::MAX, ..ChildTerms::default() };
        // Parent and child contribute equally. The amounts are the parent's, the child's, and the recycled alpha.
        let table = [
            (true, taking, [500, 500, 0]),
            (true, recycling, [500, 500, 0]),
            (false, taking, [0, 1_000, 0]),
            (false, recycling, [0, 500, 500]),
        ];
        for (same_owner, terms, expected) in table {
            let stake = HotkeyStake { alpha: Alpha::new(100), root: Tao::ZERO };
            let parent = Parent { stake, proportion: u64::MAX, same_owner };
            let paid = share_with_parents(1_000, 100, &[parent], &terms);
            assert_eq!([paid.parents[0], paid.own, paid.recycled].map(Alpha::units), expected, "{terms:?}");
        }
    }

    #[test]
    fn a_childkey_take_is_at_most_the_whole_payment() {
        for (quarters, take) in [(3, 75), (4, 100), (5, 100)] {
            let parts = split_childkey_take(U96F32::from_int(100), U96F32::from_ratio(quarters, 4));
            assert_eq!(parts, (Alpha::new(take), U96F32::from_int(100 - take)));
        }
    }

    #[test]
    fn the_alpha_of_validators_saturates() {
        assert_eq!(validator_alpha(Alpha::new(1), Alpha::MAX, []), Alpha::MAX);
    }
}
