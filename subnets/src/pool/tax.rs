//! The tax on a pool's liquidity, which the chain takes in every block.
//!
//! Both reserves lose the same fraction, so the price stays. The fractions of a year's blocks compound to the yearly
//! rate. A reserve never falls below the minimum that a trade needs.

use super::{Pool, swap::MIN_RESERVE};
use crate::{
    amount::{Alpha, Tao},
    fixed::U64F64,
};

/// The blocks of a year of 365 days.
const BLOCKS_PER_YEAR: u128 = 2_628_000;

/// The basis points in a rate of 100 %.
const BASIS_POINTS: u16 = 10_000;

/// The number of terms after which both series stop.
const SERIES_TERMS: u128 = 24;

/// The fraction that one block takes at a yearly rate in basis points: `1 - (1 - rate)^(1 / blocks per year)`. It is
/// rounded up, so that a year does not fall short of the rate.
pub fn tax_per_block(yearly_bps: u16) -> U64F64 {
    if yearly_bps == 0 {
        return U64F64::ZERO;
    }

    // `-ln(1 - rate)` is the sum of `rate^n / n`.
    let rate = U64F64::from_ratio(yearly_bps, BASIS_POINTS);
    let mut power = rate;
    let mut logarithm = 0;
    for index in 1..=SERIES_TERMS {
        logarithm += power.to_bits() / index;
        power = power.mul(rate);
    }

    // `1 - e^-x` is the alternating sum of `x^n / n!`.
    let exponent = U64F64::from_bits(logarithm.div_ceil(BLOCKS_PER_YEAR));
    let mut term = U64F64::ONE;
    let mut fraction = U64F64::from_bits(1);
    for index in 1..=SERIES_TERMS {
        term = U64F64::from_bits(term.mul(exponent).to_bits() / index);
        fraction = if index % 2 == 1 { fraction.add(term) } else { fraction.sub(term) };
    }
    fraction
}

impl Pool {
    /// What a tax of `fraction` takes from the two reserves, if at most `available` TAO can be paid. Returns `None` if
    /// either amount would be zero.
    pub fn tax(&self, fraction: U64F64, available: Tao) -> Option<(Tao, Alpha)> {
        let tao_reserve = self.tao.units();
        let alpha_reserve = self.alpha.units();
        let part_of = |reserve: u64| {
            U64F64::from_int(reserve).mul(fraction).to_u64().min(reserve.saturating_sub(MIN_RESERVE))
        };
        let mut tao = part_of(tao_reserve);
        let mut alpha = part_of(alpha_reserve);

        // Rounding leaves one side with the smaller fraction. The other is lowered to match it.
        if u128::from(tao) * u128::from(alpha_reserve) <= u128::from(alpha) * u128::from(tao_reserve) {
            alpha = matching(tao, tao_reserve, alpha_reserve)?;
        } else {
            tao = matching(alpha, alpha_reserve, tao_reserve)?;
        }
        if tao > available.units() {
            tao = available.units();
            alpha = matching(tao, tao_reserve, alpha_reserve)?;
        }

        (tao > 0 && alpha > 0).then_some((Tao::new(tao), Alpha::new(alpha)))
    }
}

/// The amount that is the same fraction of `other` as `part` is of `whole`, rounded down.
fn matching(part: u64, whole: u64, other: u64) -> Option<u64> {
    (u128::from(other) * u128::from(part)).checked_div(whole.into())?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fractions_of_a_year_compound_to_the_rate() {
        // 1 - 0.82^(1 / 2,628,000) is 7.551405297... * 10^-8.
        assert_eq!(U64F64::from_int(10u64.pow(15)).mul(tax_per_block(1_800)).to_u64(), 75_514_052);
        assert_eq!(tax_per_block(0), U64F64::ZERO);
    }

    #[test]
    fn both_reserves_lose_the_same_fraction_and_keep_their_minimum() {
        let tax = |tao, alpha, available| {
            let pool = Pool::new(Tao::new(tao), Alpha::new(alpha));
            let taken = pool.tax(U64F64::from_ratio(1, 4), Tao::new(available));
            taken.map(|(tao, alpha)| (tao.units(), alpha.units()))
        };
        assert_eq!(tax(4_000_003, 40_000_030, u64::MAX), Some((1_000_000, 10_000_000)));
        assert_eq!(tax(40_000_030, 4_000_003, u64::MAX), Some((10_000_000, 1_000_000)));
        assert_eq!(tax(1_000_005, 10_000_050, u64::MAX), Some((5, 50)));
        assert_eq!(tax(4_000_000, 40_000_000, 7), Some((7, 70)));
        assert_eq!(tax(1_000_000, 40_000_000, u64::MAX), None);
        assert_eq!(tax(0, 0, u64::MAX), None);
    }
}
