//! The emission gate: subnets with a small share of the TAO lose a part of it (emission.md section 4.2).
//!
//! Rules:
//! 1. The *bar* is the share of one subnet, which [`Gate::bar`] chooses. It is chosen anew every [`BAR_INTERVAL`]
//!    blocks, and whenever there is none.
//! 2. A subnet with the share `s` keeps the fraction `1 / (1 + (bar / s)^exponent)` of it. That is a half at the bar,
//!    nearly all far above it, and nearly nothing far below it.
//! 3. What the subnets keep is scaled so that it adds up to 1 again. So the gate moves TAO between subnets, and
//!    destroys none.
//! 4. The power is computed with 32 fraction bits, and counts as 2^31 - 1 if a step overflows. That also happens for a
//!    very small power. So with the exponent 3, a subnet whose share is more than about 1,060 times the bar keeps
//!    nearly nothing (matches subtensor).
//!
//! In each block, `pass_gate` in `chain/src/step/coinbase.rs` calls `Gate::bar` with the stored bar, stores the result,
//! and calls `Gate::pass`. With few subnets, it first raises the bar with `bar_without_overflow`. The results enter the
//! state, so `ln` and `exp` must keep their rounding and their overflows, although more exact versions exist.
//! Fixed-point `div` by 0 gives 0, so a share of 0 needs no special case.

use super::{in_proportion, sum};
use crate::fixed::{I32F32, U64F64};

/// The bar is chosen anew in each block whose number is a multiple of this one.
pub const BAR_INTERVAL: u64 = 360;

/// The settings of the gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gate {
    /// The bar is the share with this rank, counted from the largest. If `rank` is 0, `quantile` decides.
    pub rank: u16,
    /// The subnets at and above the bar together have at least this much of all shares.
    pub quantile: U64F64,
    /// How sharply the gate separates the subnets above the bar from those below it, from 1 to 8.
    pub exponent: U64F64,
}

impl Gate {
    /// The bar in `block`, from the bar of the block before and from the shares of all subnets. 0 means no bar.
    pub fn bar(&self, before: U64F64, block: u64, shares: &[U64F64]) -> U64F64 {
        if before > U64F64::ZERO && !block.is_multiple_of(BAR_INTERVAL) {
            return before;
        }

        let mut descending = shares.to_vec();
        descending.sort_unstable_by(|a, b| b.cmp(a));
        let chosen = match self.rank {
            0 => self.share_at_quantile(&descending),
            // If fewer subnets than `rank` have a share, the smallest share that is not zero counts.
            rank => descending.iter().take(rank.into()).rfind(|share| **share > U64F64::ZERO),
        };

        chosen.copied().filter(|bar| *bar > U64F64::ZERO).unwrap_or(before)
    }

    /// The share at which the running sum reaches `quantile`, or the last share if it never does.
    fn share_at_quantile<'a>(&self, descending: &'a [U64F64]) -> Option<&'a U64F64> {
        let mut total = U64F64::ZERO;
        for share in descending {
            total = total.add(*share);
            if total >= self.quantile {
                return Some(share);
            }
        }
        descending.last()
    }

    /// `bar`, or the lowest share above it at which no subnet's power overflows. Subtensor lacks this step.
    pub fn bar_without_overflow(&self, mut bar: U64F64, shares: &[U64F64]) -> U64F64 {
        // Even the highest exponent needs 13 times the bar to overflow, so nearer shares need no power.
        let overflows = |bar: U64F64, share: U64F64| {
            share > bar.mul(U64F64::from_int(8)) && power(bar.div(share), self.exponent) > U64F64::ONE
        };

        while shares.iter().any(|share| overflows(bar, *share))
            && let Some(next) = shares.iter().copied().filter(|share| *share > bar).min()
        {
            bar = next;
        }
        bar
    }

    /// The fraction of `share` that a subnet keeps: `1 / (1 + (bar / share)^exponent)`.
    pub fn kept(&self, bar: U64F64, share: U64F64) -> U64F64 {
        U64F64::ONE.div(U64F64::ONE.add(power(bar.div(share), self.exponent)))
    }

    /// The shares behind the gate. They stay as they are if there is no bar, or if no subnet would keep anything.
    pub fn pass(&self, bar: U64F64, shares: &[U64F64]) -> Vec<U64F64> {
        let kept: Vec<U64F64> = shares.iter().map(|share| share.mul(self.kept(bar, *share))).collect();
        if bar == U64F64::ZERO || sum(kept.iter().copied()) == U64F64::ZERO {
            return shares.to_vec();
        }

        in_proportion(kept)
    }
}

/// `exp(exponent * ln(base))`; 0 if the base is too small for a logarithm, and 2^31 - 1 if a step overflows.
fn power(base: U64F64, exponent: U64F64) -> U64F64 {
    let Some(logarithm) = ln(base.convert()) else { return U64F64::ZERO };
    let power = exp(exponent.convert::<I32F32>().mul(logarithm));
    power.unwrap_or_else(|| I32F32::from_int(i32::MAX)).convert()
}

/// The natural logarithm, as the binary logarithm divided by that of `e`, which has only 23 fraction bits.
fn ln(x: I32F32) -> Option<I32F32> {
    const LOG2_E: I32F32 = I32F32::from_bits(12_102_203 << 9);
    let binary = if x < I32F32::ONE { -log2(I32F32::ONE.checked_div(x)?) } else { log2(x) };
    I32F32::from_bits(binary).checked_div(LOG2_E)
}

/// The raw binary logarithm of a number from 1 on. Each squaring of a number between 1 and 2 yields one more bit.
fn log2(mut x: I32F32) -> i64 {
    let halved = |x: I32F32| I32F32::from_bits(x.to_bits() - x.to_bits() / 2);
    let two = I32F32::from_int(2);

    // The integer part is how often the number can be halved.
    let mut logarithm = 0;
    while x >= two {
        x = halved(x);
        logarithm += 1;
    }

    // Squaring doubles the logarithm, which shifts its next fraction bit into the integer part.
    for _ in 0..I32F32::FRACTION_BITS {
        x = x.mul(x);
        logarithm *= 2;
        if x >= two {
            x = halved(x);
            logarithm += 1;
        }
    }
    logarithm
}

/// The series of [`crate::yuma::exp::exp`] without its limit on `x`; `None` if a step overflows.
fn exp(x: I32F32) -> Option<I32F32> {
    if x == I32F32::ONE {
        return Some(crate::yuma::exp::exp(x));
    }

    // Sum the Taylor series for `|x|`. For a negative `x`, the result is the reciprocal.
    let size = x.to_bits().checked_abs()?;
    let mut term = size;
    let mut total = size.checked_add(I32F32::ONE.to_bits())?;
    for divisor in 2..i64::from(I32F32::FRACTION_BITS) {
        let product = (i128::from(term) * i128::from(size)) >> I32F32::FRACTION_BITS;
        term = i64::try_from(product).ok()? / divisor;
        total = total.checked_add(term)?;
    }

    let total = I32F32::from_bits(total);
    if x < I32F32::ZERO { I32F32::ONE.checked_div(total) } else { Some(total) }
}

/// The numbers are those of subtensor's tests in `subnet_emissions.rs`, at commit f9d7c362.
#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::{
        emission::{Candidate, ShareRule, shares},
        fixed::{I96F32, U96F32},
    };

    const NONE: U64F64 = U64F64::ZERO;

    fn gate(rank: u16) -> Gate {
        Gate { rank, quantile: U64F64::from_ratio(61, 100), exponent: U64F64::from_int(3) }
    }

    /// The shares of subnets with these moving prices, and with these percentages of withheld incentive.
    fn of(prices: &[u64], burned: &[u64]) -> Vec<U64F64> {
        let candidate = |(index, price): (usize, &u64)| Candidate {
            moving_price: I96F32::from_int(*price),
            miner_burned: U96F32::from_ratio(burned.get(index).copied().unwrap_or(0), 100),
            ..Candidate::default()
        };
        shares(ShareRule::PriceAndMiners, &Vec::from_iter(prices.iter().enumerate().map(candidate)))
    }

    #[track_caller]
    fn assert_near(found: U64F64, (numerator, denominator): (u64, u64), digits: u32) {
        let error = found.to_bits().abs_diff(U64F64::from_ratio(numerator, denominator).to_bits());
        assert!(error <= (1 << 64) / 10u128.pow(digits), "{found:?} is not {numerator}/{denominator}");
    }

    #[test]
    fn the_bars_of_upstreams_tests() {
        let table: [(&[u64], u16, (u64, u64)); 9] = [
            (&[1], 32, (1, 1)),
            (&[1, 2], 0, (2, 3)),
            (&[5, 4, 3, 2, 1], 3, (3, 15)),
            (&[3, 2, 0, 1], 3, (1, 6)),
            (&[3, 2, 2, 1], 3, (2, 8)),
            (&[5, 3, 2], 32, (2, 10)),
            (&[5, 3, 2], 1, (5, 10)),
            (&[7, 2, 1], 0, (7, 10)),
            (&[], 32, (0, 1)),
        ];
        for (prices, rank, bar) in table {
            assert_near(gate(rank).bar(NONE, 179, &of(prices, &[])), bar, 9);
        }
    }

    #[test]
    fn the_shares_of_upstreams_tests() {
        let passed = |rank, shares: Vec<U64F64>| gate(rank).pass(gate(rank).bar(NONE, 1, &shares), &shares);
        assert_near(gate(32).bar(NONE, 1, &of(&[1, 1], &[25, 75])), (1, 4), 9);
        let table = [
            (passed(32, of(&[1, 1], &[25, 75])), [(81, 95), (14, 95)]),
            (passed(0, of(&[1, 2], &[])), [(1, 10), (9, 10)]),
            (passed(32, of(&[1, 1], &[100, 0])), [(0, 1), (1, 1)]),
            (passed(32, of(&[1, 1], &[100, 100])), [(1, 2), (1, 2)]),
        ];
        for (found, expected) in table {
            found.into_iter().zip(expected).for_each(|(found, expected)| assert_near(found, expected, 6));
        }
        assert_eq!(passed(32, of(&[1], &[])), [U64F64::ONE]);
    }

    #[test]
    fn the_bar_stays_until_its_interval_ends() {
        let first = gate(0).bar(NONE, 0, &of(&[7, 2, 1], &[]));
        let equal = of(&[1, 1, 1], &[]);
        assert_near(gate(0).bar(first, 179, &equal), (7, 10), 9);
        assert_near(gate(0).bar(first, 360, &equal), (1, 3), 9);
        assert_eq!(gate(0).bar(first, 360, &of(&[0, 0], &[])), first, "no share can be the bar");
    }

    #[test]
    fn a_stale_bar_strands_no_tao() {
        let steep = Gate { exponent: U64F64::from_int(8), ..gate(32) };
        for share in steep.pass(U64F64::ONE, &[U64F64::from_ratio(1, 256); 256]) {
            assert_near(share, (1, 256), 9);
        }
        let tiny = [U64F64::from_bits(2); 2];
        assert_eq!(steep.pass(U64F64::ONE, &tiny), tiny, "nothing is left behind the gate");
    }

    #[test]
    fn far_above_the_bar_the_power_overflows() {
        let kept = |times: u64| gate(1).kept(U64F64::from_ratio(1, times), U64F64::ONE);
        assert_eq!(kept(1), U64F64::from_ratio(1, 2));
        assert_near(kept(1_000), (1, 1), 8);
        assert_near(kept(1_100), (0, 1), 9);
        assert_eq!(kept(1 << 33), U64F64::ONE, "the ratio has no logarithm");
    }

    proptest! {
        #[test]
        fn the_series_is_that_of_liquid_alpha(x in -20i64 << 32..=20 << 32) {
            prop_assert_eq!(exp(I32F32::from_bits(x)), Some(crate::yuma::exp::exp(I32F32::from_bits(x))));
        }

        #[test]
        fn the_gate_keeps_the_sum_and_the_order(prices in prop::collection::vec(1u64..500, 1..20), rank in 0u16..25) {
            let before = of(&prices, &[]);
            let after = gate(rank).pass(gate(rank).bar(NONE, 1, &before), &before);
            let total = sum(after.iter().copied());
            prop_assert!(total <= U64F64::ONE && U64F64::ONE.sub(total).to_bits() <= 20);
            let mut pairs = Vec::from_iter(prices.into_iter().zip(after));
            pairs.sort_unstable();
            prop_assert!(pairs.is_sorted_by_key(|(_, share)| *share));
        }
    }

    fn one_in(count: u64) -> U64F64 {
        U64F64::from_ratio(1, count)
    }

    #[test]
    fn the_bar_is_chosen_in_every_360th_block() {
        for (block, is_chosen) in [(180, false), (359, false), (360, true), (361, false), (720, true)] {
            let bar = gate(1).bar(one_in(4), block, &[U64F64::ONE]);
            assert_eq!(bar, if is_chosen { U64F64::ONE } else { one_in(4) }, "block {block}");
        }
    }

    #[test]
    fn a_rank_without_a_share_gives_the_smallest_share_above_zero() {
        assert_eq!(gate(3).bar(NONE, 1, &[one_in(2), one_in(4), U64F64::ZERO]), one_in(4));
    }

    #[test]
    fn the_bar_is_the_first_share_that_reaches_the_quantile_or_else_the_last() {
        let above_half = one_in(2).add(U64F64::from_bits(1));
        for (quantile, bar) in [(one_in(2), one_in(2)), (above_half, one_in(4)), (U64F64::ONE, one_in(8))] {
            let shares = [one_in(2), one_in(4), one_in(8)];
            assert_eq!(Gate { quantile, ..gate(0) }.bar(NONE, 1, &shares), bar, "{quantile:?}");
        }
    }

    #[test]
    fn the_bar_is_raised_only_until_no_power_overflows() {
        // The power overflows from about 1,060 times the bar with the exponent 3, and from 13 times with 8.
        for (exponent, bar, raised) in [(3, 1_000, 1_000), (3, 1_100, 5), (8, 12, 12), (8, 14, 5)] {
            let gate = Gate { exponent: U64F64::from_int(exponent), ..gate(1) };
            let shares = [1, 2, 5, bar, 2 * bar].map(one_in);
            assert_eq!(gate.bar_without_overflow(one_in(bar), &shares), one_in(raised), "1/{bar}");
        }
    }

    #[test]
    fn without_a_bar_the_shares_stay_as_they_are() {
        let shares = [one_in(4), one_in(8)];
        assert_eq!(gate(1).pass(NONE, &shares), shares);
    }

    #[test]
    fn the_binary_logarithms_of_2_and_of_its_root_are_exact() {
        assert_eq!(log2(I32F32::from_int(2)), 1 << 32);
        // The square root of 2, rounded up.
        assert_eq!(log2(I32F32::from_bits((2u128 << 64).isqrt() as i64 + 1)), 1 << 31);
    }

    #[test]
    fn the_exponential_of_1_is_the_constant_of_liquid_alpha() {
        assert_eq!(exp(I32F32::ONE), Some(crate::yuma::exp::exp(I32F32::ONE)));
    }

    #[test]
    fn the_exponential_has_no_result_if_a_step_overflows() {
        for x in [I32F32::MIN, I32F32::MAX, I32F32::from_int(22), I32F32::from_int(-22)] {
            assert_eq!(exp(x), None, "{x:?}");
        }
    }
}
