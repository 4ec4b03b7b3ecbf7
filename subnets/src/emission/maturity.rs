//! How the depth and the age of a pool's TAO discount a subnet's moving price.
//!
//! TAO that has recently entered a pool is *immature*. It matures exponentially, with a half-life of 14 days. With `T`
//! the pool's TAO and `U` the immature part, a subnet's moving price counts with the factor `(T - λ * U) / (T + K)`.
//! So neither a shallow pool nor a quick purchase attracts much emission.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::{amount::Tao, fixed::U64F64, locks::decay};

/// The time constants of the two decays that together make TAO mature, in blocks.
pub const TIME_CONSTANTS: [u64; 2] = [432_000, 216_000];

/// After more time constants than this, nothing is left of an amount.
const VANISHES: u8 = 44;

/// The fraction bits with which the elapsed time enters the exponential.
const TIME_BITS: u32 = 56;

/// The time at `block`, in each of the two time constants.
pub fn clocks(block: u64) -> [U64F64; 2] {
    TIME_CONSTANTS.map(|constant| U64F64::from_ratio(block, constant))
}

/// TAO that is still maturing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Maturing {
    /// The RAO that were immature at `block`.
    pub amount: U64F64,
    /// The block at which `amount` was last computed.
    pub block: u64,
}

impl Maturing {
    /// The RAO that are still immature at block `now`.
    pub fn left_at(self, now: u64) -> U64F64 {
        let time = |block| clocks(block).into_iter().fold(U64F64::ZERO, U64F64::add);
        left_after(self.amount, time(now).sub(time(self.block)))
    }
}

/// What is still immature of `amount` after the two [`clocks`] together have advanced by `elapsed`.
pub fn left_after(amount: U64F64, elapsed: U64F64) -> U64F64 {
    if amount == U64F64::ZERO || elapsed > U64F64::from_int(VANISHES) {
        return U64F64::ZERO;
    }

    let elapsed = elapsed.mul(U64F64::from_int(1u64 << TIME_BITS)).to_u64();
    amount.mul(decay(elapsed, 1 << TIME_BITS))
}

/// The two settings of the discount. If both are 0, there is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Discounting {
    /// λ: how much of the immature TAO does not count.
    pub lambda: U64F64,
    /// K: the reserve at which a mature pool's price counts half.
    pub half_depth: Tao,
}

impl Discounting {
    /// The fraction of its moving price that does not count for a pool with this TAO, of which `immature` RAO are
    /// immature.
    pub fn discount(self, reserve: Tao, immature: U64F64) -> U64F64 {
        let tao = U64F64::from_int(reserve.units());
        let immature = immature.min(tao);
        if self.half_depth.is_zero() {
            return self.lambda.mul(immature.checked_div(tao).unwrap_or(U64F64::ONE)).min(U64F64::ONE);
        }

        let counted = tao.sub(self.lambda.mul(immature));
        let depth = u128::from(reserve.units()) + u128::from(self.half_depth.units());
        U64F64::ONE.sub(U64F64::from_bits(counted.to_bits() / depth))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tao_matures_with_a_time_constant_of_twenty_days() {
        let paid = Maturing { amount: U64F64::from_int(Tao::whole(100).units()), block: 7 };
        let left = |blocks: u64| paid.left_at(7 + blocks).to_u64();
        assert_eq!([0, 144_000, 45 * 144_000].map(left), [100_000_000_000, 36_787_944_117, 0]);
    }

    #[test]
    fn a_shallow_or_young_pool_is_discounted() {
        let discount = |lambda: u8, half_depth, reserve, immature: u64| {
            let rule = Discounting { lambda: U64F64::from_int(lambda), half_depth: Tao::new(half_depth) };
            rule.discount(Tao::new(reserve), U64F64::from_int(immature))
        };
        let quarters = |count: u8| U64F64::from_ratio(count, 4);
        assert_eq!(discount(0, 0, 0, 50), quarters(0));
        assert_eq!(discount(0, 100, 300, 50), quarters(1));
        assert_eq!(discount(1, 0, 200, 50), quarters(1));
        assert_eq!(discount(1, 100, 300, 200), quarters(3));
        assert_eq!(discount(1, 100, 300, 900), quarters(4));
        assert_eq!(discount(9, 0, 200, 50), quarters(4));
        assert_eq!(discount(1, 0, 0, 0), quarters(4));
    }
}
