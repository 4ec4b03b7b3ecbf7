//! The cost of registering a neuron or a subnet, and the choice of the neuron or subnet to replace (registration.md).
//!
//! Rules:
//! 1. A neuron slot has a burn price. The price halves every `half_life` blocks and is multiplied by 1.26 with every
//!    registration, so that demand determines the price ([`BurnRule`]).
//! 2. A new neuron in a full subnet replaces the one with the lowest emission ([`neuron_to_prune`]).
//! 3. Creating a subnet locks TAO. Right after a subnet is created, the lock cost is twice the amount that was just
//!    locked. The cost then falls linearly. It equals the locked amount after one interval, and keeps falling until it
//!    reaches a minimum ([`LockPrice`]).
//! 4. The pool of a new subnet starts at the median price of all subnets ([`median_price`]).
//! 5. If there are too many subnets, the one with the lowest moving price is dissolved ([`subnet_to_prune`]). Its TAO
//!    is divided among the holders of its alpha ([`divide_pot`]).
//!
//! [`historic`] has the earlier rules: prices that are adjusted once per interval, and proof of work.
//! [`work`] has today's proof of work.

pub mod historic;
pub mod work;

use std::cmp::Reverse;

use crate::amount::{RAO_PER_TAO, Tao};
use crate::fixed::{I96F32, U64F64};

/// 1 in 32-bit fixed point.
const ONE_Q32: u64 = 1 << 32;

/// How the burn price of a subnet changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BurnRule {
    /// Blocks after which the price is halved; 0 if it does not fall.
    pub half_life: u16,
    /// The factor by which each registration multiplies the price. A factor below 1 counts as 1.
    pub increase: U64F64,
    /// The lowest price.
    pub min: Tao,
    /// The highest price.
    pub max: Tao,
}

impl Default for BurnRule {
    /// The price halves every 360 blocks, rises by 26 % per registration, and stays between 0.0005 and 100 TAO.
    fn default() -> Self {
        Self {
            half_life: 360,
            // 1.26
            increase: U64F64::from_bits(23_242_897_532_874_035_200),
            min: Tao::new(500_000),
            max: Tao::whole(100),
        }
    }
}

impl BurnRule {
    /// The price at the start of `block`, given the price `burn` at the end of the previous block. The price does not
    /// fall in block 1.
    pub fn decayed(&self, burn: Tao, block: u64) -> Tao {
        let factor = if block <= 1 { ONE_Q32 } else { decay_factor(self.half_life) };
        self.decayed_by(burn, factor)
    }

    /// The price multiplied by the [`decay_factor`] of the half-life. The factor is a parameter so that the caller can
    /// cache it. Computing the factor takes a microsecond, which adds up when every block updates a thousand subnets.
    pub fn decayed_by(&self, burn: Tao, factor: u64) -> Tao {
        let price = (u128::from(burn.units()) * u128::from(factor)) >> 32;
        self.clamped(Tao::new(u64::try_from(price).unwrap_or(u64::MAX)))
    }

    /// The price after one more registration.
    pub fn bumped(&self, burn: Tao) -> Tao {
        let raised = U64F64::from_int(burn.units()).mul(self.increase.max(U64F64::ONE));
        self.clamped(Tao::new(raised.to_u64()))
    }

    /// Clamps the price to its bounds. If the minimum is above the maximum, the maximum applies.
    fn clamped(&self, burn: Tao) -> Tao {
        burn.max(self.min).min(self.max)
    }
}

/// The factor by which the burn price falls in each block, in units of 2^-32. It is the largest factor whose
/// `half_life`-th power is at most one half. A half-life of 0 gives 2^32, which means no decay.
///
/// The factor is found by binary search in integer arithmetic, so that every machine gets the same result.
pub fn decay_factor(half_life: u16) -> u64 {
    if half_life == 0 {
        return ONE_Q32;
    }

    let mut low = 0;
    let mut high = ONE_Q32;
    while low + 1 < high {
        let middle = low + (high - low) / 2;
        if power_q32(middle, half_life) > ONE_Q32 / 2 {
            high = middle;
        } else {
            low = middle;
        }
    }
    low
}

/// Computes `base^exponent` by repeated squaring, and floors each product to 32 fraction bits. `base` must be below 1,
/// so that no product reaches 2^64.
fn power_q32(mut base: u64, mut exponent: u16) -> u64 {
    let mut result = ONE_Q32;
    while exponent > 0 {
        if exponent % 2 == 1 {
            result = (result * base) >> 32;
        }
        exponent >>= 1;
        base = (base * base) >> 32;
    }
    result
}

/// The properties of a neuron that determine whether it is replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NeuronSlot {
    /// The neuron's UID.
    pub uid: u16,
    /// The neuron's total emission in the last epoch, as miner and as validator.
    pub emission: u64,
    /// The block of its registration.
    pub registered: u64,
}

/// The parameters of pruning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PruneRule {
    /// The number of blocks for which a newly registered neuron is immune.
    pub immunity_period: u64,
    /// If the number of non-immune neurons is at most this value, an immune neuron is replaced instead.
    pub min_non_immune: usize,
}

impl Default for PruneRule {
    fn default() -> Self {
        Self { immunity_period: 4_096, min_non_immune: 10 }
    }
}

/// The UIDs that are never pruned. `owned` holds the neurons of the subnet owner's coldkey, and the function picks the
/// `limit` oldest of them. If the neuron of the owner's hotkey is not among the picked neurons, it is inserted at the
/// front. The list is then truncated to `limit` again.
pub fn immortal_uids(owned: &[NeuronSlot], owner_hotkey: Option<u16>, limit: usize) -> Vec<u16> {
    let mut ordered: Vec<(u64, u16)> = owned.iter().map(|slot| (slot.registered, slot.uid)).collect();
    ordered.sort_unstable();
    let mut uids: Vec<u16> = ordered.into_iter().map(|(_, uid)| uid).take(limit).collect();

    if let Some(uid) = owner_hotkey.filter(|uid| !uids.contains(uid)) {
        uids.insert(0, uid);
        uids.truncate(limit);
    }
    uids
}

/// The neuron that is replaced in block `now`; `None` if there is no candidate. The UIDs in `immortal` are never
/// candidates.
///
/// If more than `rule.min_non_immune` neurons are non-immune, those neurons are the candidates. Otherwise the immune
/// neurons are the candidates. The candidate with the lowest emission is replaced. Ties go to the oldest, then to the
/// lowest UID.
pub fn neuron_to_prune(slots: &[NeuronSlot], immortal: &[u16], now: u64, rule: PruneRule) -> Option<u16> {
    let is_immune = |slot: &NeuronSlot| now.saturating_sub(slot.registered) < rule.immunity_period;
    let mortal = slots.iter().filter(|slot| !immortal.contains(&slot.uid));
    let (immune, not_immune): (Vec<&NeuronSlot>, Vec<&NeuronSlot>) = mortal.partition(|slot| is_immune(slot));

    let weakest = |slots: &[&NeuronSlot]| {
        slots.iter().min_by_key(|slot| (slot.emission, slot.registered, slot.uid)).map(|slot| slot.uid)
    };
    if not_immune.len() > rule.min_non_immune { weakest(&not_immune) } else { weakest(&immune) }
}

/// The number of blocks (14 days) that the lock cost takes to fall back to the amount of the last lock. This value
/// applies while the block emission is one TAO.
pub const LOCK_REDUCTION_INTERVAL: u64 = 100_800;

/// The default minimum of the lock cost. Until the first subnet is created, this value is also used as
/// [`LockPrice::last`].
pub const MIN_LOCK: Tao = Tao::whole(1_000);

/// The values from which the lock cost of a new subnet is computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LockPrice {
    /// The minimum.
    pub min: Tao,
    /// The amount of the last lock.
    pub last: Tao,
    /// The block in which the last subnet was created; 0 if there was none.
    pub last_block: u64,
    /// The interval from [`reduction_interval`].
    pub interval: u64,
}

impl LockPrice {
    /// The lock cost in block `now`.
    pub fn at(&self, now: u64) -> Tao {
        let start = if self.last_block == 0 { self.last } else { self.last.saturating_mul(2) };

        // The interval is 0 once no TAO is emitted any more. The cost then does not fall.
        let per_block = self.last.units().checked_div(self.interval).unwrap_or(0);
        let fallen = per_block.saturating_mul(now.saturating_sub(self.last_block));
        start.saturating_sub(Tao::new(fallen)).max(self.min)
    }
}

/// The number of blocks that the lock cost takes to fall back to the amount of the last lock. The interval shrinks in
/// proportion to the block emission.
pub fn reduction_interval(interval: u64, block_emission: Tao) -> u64 {
    let whole = U64F64::from_ratio(block_emission.units(), RAO_PER_TAO);
    U64F64::from_int(interval).mul(whole).to_u64()
}

/// The median of the positive prices, or 1 if no price is positive. For an even number of prices, the median is the
/// mean of the middle two.
pub fn median_price(prices: impl IntoIterator<Item = U64F64>) -> U64F64 {
    let mut prices: Vec<U64F64> = prices.into_iter().filter(|&price| price > U64F64::ZERO).collect();
    prices.sort_unstable();

    let upper = prices.len() / 2;
    let lower = prices.len().saturating_sub(1) / 2;
    match (prices.get(lower), prices.get(upper)) {
        (Some(&lower), Some(&upper)) if lower != upper => lower.add(upper).div(U64F64::from_int(2)),
        (Some(&middle), _) => middle,
        _ => U64F64::ONE,
    }
}

/// The properties of a subnet that determine whether it is dissolved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SubnetSlot {
    /// The subnet's netuid. This is never the root subnet.
    pub netuid: u16,
    /// Its moving price.
    pub moving_price: I96F32,
    /// The block of its registration.
    pub registered: u64,
}

/// The subnet that is dissolved in block `now`. The candidates are the subnets that are at least `immunity` blocks old.
/// The candidate with the lowest moving price is chosen. Ties go to the oldest, then to the lowest netuid.
pub fn subnet_to_prune(subnets: &[SubnetSlot], now: u64, immunity: u64) -> Option<u16> {
    subnets
        .iter()
        .filter(|subnet| now >= subnet.registered.saturating_add(immunity))
        .min_by_key(|subnet| (subnet.moving_price, subnet.registered, subnet.netuid))
        .map(|subnet| subnet.netuid)
}

/// Divides the `pot` of a dissolved subnet in proportion to `claims`; nobody gets anything if all claims are zero.
///
/// Parts are rounded down. The leftover units then go to the claims with the largest remainders, one unit per claim, so
/// the parts sum to the pot exactly. If two remainders are equal, the earlier claim wins.
pub fn divide_pot(pot: Tao, claims: &[u64]) -> Vec<Tao> {
    divide_part_of_pot(pot, claims, 0)
}

/// Like [`divide_pot`], beside a claim that is not paid. The parts add up to the claims' share of the pot, rounded
/// down.
pub fn divide_part_of_pot(pot: Tao, claims: &[u64], unpaid: u64) -> Vec<Tao> {
    let total: u128 = claims.iter().chain([&unpaid]).map(|&claim| u128::from(claim)).sum();
    if total == 0 {
        return vec![Tao::ZERO; claims.len()];
    }

    // Nothing overflows: the product of two `u64` values fits into a `u128`, and the quotient is at most the pot.
    let product = |claim: u64| u128::from(pot.units()) * u128::from(claim);
    let floor = |claim: u64| u64::try_from(product(claim) / total).unwrap_or(u64::MAX);
    let mut parts: Vec<u64> = claims.iter().map(|&claim| floor(claim)).collect();
    let left = claims.iter().map(|&claim| product(claim) % total).sum::<u128>() / total;

    // The sort is stable, so of equal remainders the earlier claim comes first.
    let mut by_remainder: Vec<(u128, &mut u64)> =
        claims.iter().map(|&claim| product(claim) % total).zip(&mut parts).collect();
    by_remainder.sort_by_key(|(remainder, _)| Reverse(*remainder));
    let favored = usize::try_from(left).unwrap_or(usize::MAX);
    for (_, part) in by_remainder.into_iter().take(favored) {
        *part = part.saturating_add(1);
    }

    parts.into_iter().map(Tao::new).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn burn_prices_follow_the_example_of_the_specification() {
        assert_eq!(decay_factor(360), 4_286_705_684);
        let rule = BurnRule::default();
        let after =
            |blocks: u64| (2..2 + blocks).fold(Tao::whole(1), |burn, block| rule.decayed(burn, block));
        for (blocks, burn) in [(1, 998_076_443), (2, 996_156_586), (60, 890_898_688), (360, 499_999_865)] {
            assert_eq!(after(blocks), Tao::new(burn), "after {blocks} blocks");
        }
        assert_eq!(rule.bumped(Tao::whole(1)), Tao::new(1_260_000_000));
        assert_eq!(rule.bumped(rule.bumped(Tao::whole(1))), Tao::new(1_587_600_000));
    }

    #[test]
    fn burn_prices_do_not_fall_in_the_first_block_or_without_a_half_life() {
        let rule = BurnRule::default();
        assert_eq!(rule.decayed(Tao::whole(1), 1), Tao::whole(1));
        assert_eq!(BurnRule { half_life: 0, ..rule }.decayed(Tao::whole(1), 9), Tao::whole(1));
        assert_eq!(rule.decayed(Tao::ZERO, 1), rule.min, "the minimum also applies in block 1");
    }

    fn slot(uid: u16, emission: u64, registered: u64) -> NeuronSlot {
        NeuronSlot { uid, emission, registered }
    }

    #[test]
    fn the_oldest_neurons_of_the_owner_are_immortal() {
        let owned = [slot(5, 0, 30), slot(2, 0, 20), slot(9, 0, 20)];
        assert_eq!(immortal_uids(&owned, None, 2), [2, 9]);
        assert_eq!(immortal_uids(&owned, Some(9), 2), [2, 9]);
        assert_eq!(immortal_uids(&owned, Some(5), 2), [5, 2]);
        assert_eq!(immortal_uids(&owned, Some(5), 0), [0; 0]);
    }

    #[test]
    fn the_neuron_with_the_lowest_emission_is_replaced_then_the_oldest_then_the_first() {
        let rule = PruneRule { immunity_period: 10, min_non_immune: 0 };
        let table: [(&[NeuronSlot], Option<u16>); 5] = [
            (&[slot(0, 7, 1), slot(1, 3, 9), slot(2, 5, 0)], Some(1)),
            (&[slot(0, 3, 2), slot(1, 3, 1)], Some(1)),
            (&[slot(1, 3, 1), slot(0, 3, 1)], Some(0)),
            (&[slot(0, 3, 1), slot(1, 0, 95)], Some(0)),
            (&[], None),
        ];
        for (slots, expected) in table {
            assert_eq!(neuron_to_prune(slots, &[], 100, rule), expected, "{slots:?}");
        }
    }

    #[test]
    fn exposed_neurons_are_spared_if_they_are_few() {
        let slots = [slot(0, 1, 1), slot(1, 5, 99)];
        let rule = PruneRule { immunity_period: 10, min_non_immune: 1 };
        assert_eq!(neuron_to_prune(&slots, &[], 100, rule), Some(1));
        assert_eq!(neuron_to_prune(&slots, &[1], 100, rule), None, "the non-immune neuron is still spared");
    }

    #[test]
    fn the_lock_cost_falls_in_a_straight_line() {
        let price =
            LockPrice { min: MIN_LOCK, last: MIN_LOCK, last_block: 1_000, interval: LOCK_REDUCTION_INTERVAL };
        let table = [(0, 2_000_000_000_000), (50_400, 1_500_000_046_400), (100_800, 1_000_000_092_800)];
        for (blocks, cost) in table {
            assert_eq!(price.at(1_000 + blocks), Tao::new(cost), "after {blocks} blocks");
        }
        assert_eq!(price.at(u64::MAX), MIN_LOCK);
        assert_eq!(LockPrice { last_block: 0, ..price }.at(0), MIN_LOCK, "the first cost is not doubled");
        assert_eq!(
            LockPrice { interval: 0, ..price }.at(2_000),
            Tao::whole(2_000),
            "the cost stays constant"
        );
    }

    #[test]
    fn the_interval_shrinks_with_the_emission() {
        for (emission, blocks) in [(1_000_000_000, 100_800), (500_000_000, 50_400), (0, 0)] {
            assert_eq!(reduction_interval(LOCK_REDUCTION_INTERVAL, Tao::new(emission)), blocks);
        }
    }

    #[test]
    fn the_median_leaves_out_zero_prices() {
        let prices = |list: &[u64]| list.iter().map(|&price| U64F64::from_int(price)).collect::<Vec<_>>();
        for (list, median) in [(&[0, 9, 1, 5][..], 5), (&[4, 0, 2], 3), (&[0, 0], 1), (&[], 1), (&[7], 7)] {
            assert_eq!(median_price(prices(list)), U64F64::from_int(median), "{list:?}");
        }
    }

    #[test]
    fn the_cheapest_old_subnet_is_dissolved_then_the_oldest_then_the_first() {
        let subnet = |netuid, price, registered| SubnetSlot {
            netuid,
            moving_price: I96F32::from_bits(price),
            registered,
        };
        let all = [subnet(1, 5, 10), subnet(2, 3, 20), subnet(3, 3, 10), subnet(4, 3, 10), subnet(5, 0, 95)];
        assert_eq!(subnet_to_prune(&all, 100, 50), Some(3));
        assert_eq!(subnet_to_prune(&all, 100, 5), Some(5));
        assert_eq!(subnet_to_prune(&all, 100, 100), None);
    }

    #[test]
    fn the_remainder_goes_to_the_largest_fractions() {
        let table: [(u64, &[u64], &[u64]); 6] = [
            (10, &[1, 1], &[5, 5]),
            (10, &[1, 1, 1], &[4, 3, 3]),
            (11, &[1, 1, 1], &[4, 4, 3]),
            (10, &[1, 2, 4], &[1, 3, 6]),
            (5, &[0, 0], &[0, 0]),
            (0, &[3, 4], &[0, 0]),
        ];
        for (pot, claims, expected) in table {
            let expected: Vec<Tao> = expected.iter().map(|&part| Tao::new(part)).collect();
            assert_eq!(divide_pot(Tao::new(pot), claims), expected, "{pot} by {claims:?}");
        }
    }

    proptest! {
        #[test]
        fn burn_prices_stay_within_their_bounds(burn: u64, half_life: u16, increase: u128, block: u64) {
            let rule = BurnRule { half_life, increase: U64F64::from_bits(increase), ..BurnRule::default() };
            for price in [rule.decayed(Tao::new(burn), block), rule.bumped(Tao::new(burn))] {
                prop_assert!(rule.min <= price && price <= rule.max);
            }
        }

        #[test]
        fn parts_sum_to_the_pot_and_are_exact_to_a_unit(
            pot in any::<u64>(),
            claims in prop::collection::vec(1..u64::MAX, 1..20),
        ) {
            let parts = divide_pot(Tao::new(pot), &claims);
            prop_assert_eq!(parts.iter().map(|part| u128::from(part.units())).sum::<u128>(), u128::from(pot));
            let total: u128 = claims.iter().map(|&claim| u128::from(claim)).sum();
            for (part, claim) in parts.iter().zip(&claims) {
                let floor = u128::from(pot) * u128::from(*claim) / total;
                prop_assert!((floor..=floor + 1).contains(&u128::from(part.units())));
            }
        }
    }

    #[test]
    fn by_default_a_burn_price_stays_between_500_000_rao_and_100_tao() {
        let table = [
            (499_999, 500_000),
            (500_001, 500_001),
            (99_999_999_999, 99_999_999_999),
            (100_000_000_001, 100_000_000_000),
        ];
        for (burn, expected) in table {
            assert_eq!(BurnRule::default().decayed(Tao::new(burn), 1), Tao::new(expected));
        }
    }

    #[test]
    fn the_maximum_burn_price_wins_over_the_minimum_and_over_an_overflow() {
        let rule = BurnRule { min: Tao::new(9), max: Tao::new(5), ..BurnRule::default() };
        assert_eq!(rule.bumped(Tao::new(1)), Tao::new(5));
        assert_eq!(BurnRule::default().decayed_by(Tao::new(1 << 63), 2 * ONE_Q32), Tao::whole(100));
    }

    #[test]
    fn a_registration_never_lowers_the_burn_price() {
        let rule = BurnRule { increase: U64F64::from_ratio(1, 2), ..BurnRule::default() };
        assert_eq!(rule.bumped(Tao::whole(1)), Tao::whole(1));
    }

    #[test]
    fn by_default_a_neuron_is_immune_for_4_096_blocks() {
        // Only the immunity of UID 0 decides, because it has the lower emission.
        let slots = [slot(0, 0, 10_000), slot(1, 1, 0)];
        let rule = PruneRule { min_non_immune: 0, ..PruneRule::default() };
        for (now, pruned) in [(9_999, 1), (14_095, 1), (14_096, 0)] {
            assert_eq!(neuron_to_prune(&slots, &[], now, rule), Some(pruned), "block {now}");
        }
    }

    #[test]
    fn by_default_ten_neurons_without_immunity_are_spared() {
        for (count, pruned) in [(10, None), (11, Some(0))] {
            let slots = Vec::from_iter((0..count).map(|uid| slot(uid, 0, 0)));
            assert_eq!(neuron_to_prune(&slots, &[], 10_000, PruneRule::default()), pruned, "{count} neurons");
        }
    }

    #[test]
    fn a_subnet_is_immune_until_it_has_the_age_of_the_immunity() {
        let subnets = [SubnetSlot { netuid: 1, moving_price: I96F32::ONE, registered: 10 }];
        assert_eq!(subnet_to_prune(&subnets, 59, 50), None);
        assert_eq!(subnet_to_prune(&subnets, 60, 50), Some(1));
        assert_eq!(subnet_to_prune(&subnets, 60, u64::MAX), None);
    }

    #[test]
    fn the_lock_cost_saturates() {
        let price = LockPrice { min: Tao::new(1), last: Tao::new(1 << 63), last_block: 10, interval: 1 };
        assert_eq!(price.at(9), Tao::MAX, "the cost does not fall before the last lock");
        assert_eq!(price.at(10), Tao::MAX);
        assert_eq!(price.at(12), price.min, "the cost has fallen by 2^64");
    }

    #[test]
    fn the_median_of_one_price_is_that_price_however_large() {
        assert_eq!(median_price([U64F64::MAX]), U64F64::MAX);
    }
}
