//! The reservoir: liquidity of the protocol that waits until it fits a pool (emission.md section 5.2).
//!
//! Rules:
//! 1. New liquidity joins what waits already. All of it enters the pool if the pool's weights can keep the price.
//! 2. Otherwise only the alpha enters, or else only the TAO, or else nothing. The rest waits for the next block.
//! 3. The weights are computed even if there is no liquidity at all. Their rounding can then move them by one unit.

use borsh::{BorshDeserialize, BorshSerialize};

use super::Pool;
use crate::amount::{Alpha, Tao};

/// TAO and alpha that are issued and meant for a pool, but are not part of its reserves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Reservoir {
    /// The TAO.
    pub tao: Tao,
    /// The alpha.
    pub alpha: Alpha,
}

impl Reservoir {
    /// Adds new liquidity, and moves into `pool` what fits. Returns the amounts that entered the pool.
    pub fn inject(&mut self, pool: &mut Pool, tao: Tao, alpha: Alpha) -> (Tao, Alpha) {
        let tao = self.tao.saturating_add(tao);
        let alpha = self.alpha.saturating_add(alpha);

        // Try everything, then only the alpha, then only the TAO. `reweigh` changes the pool's weights only if the
        // part fits. An empty part is tried only if there is no liquidity at all.
        let nothing = (Tao::ZERO, Alpha::ZERO);
        let is_idle = (tao, alpha) == nothing;
        let mut entered = nothing;
        for part in [(tao, alpha), (Tao::ZERO, alpha), (tao, Alpha::ZERO)] {
            if (is_idle || part != nothing) && pool.reweigh(part.0, part.1) {
                entered = part;
                break;
            }
        }

        let (tao_in, alpha_in) = entered;
        pool.deposit(tao_in, alpha_in);
        *self = Reservoir { tao: tao.saturating_sub(tao_in), alpha: alpha.saturating_sub(alpha_in) };
        (tao_in, alpha_in)
    }
}

/// The numbers are those of subtensor's tests in `adjust_protocol_liquidity.rs`, at commit 71ddeedc.
#[cfg(test)]
mod tests {
    use super::*;
    use crate::pool::{QuoteWeight, WEIGHT_SCALE};

    /// Injects each pair of TAO and alpha. Returns what entered the pool the last time, and what waits then.
    fn after(reserves: u64, waiting: (u64, u64), injections: &[(u64, u64)]) -> [(u64, u64); 2] {
        let mut pool = Pool::new(Tao::new(reserves), Alpha::new(reserves));
        let mut reservoir = Reservoir { tao: Tao::new(waiting.0), alpha: Alpha::new(waiting.1) };
        let mut entered = (Tao::ZERO, Alpha::ZERO);
        for &(tao, alpha) in injections {
            entered = reservoir.inject(&mut pool, Tao::new(tao), Alpha::new(alpha));
        }
        [entered, (reservoir.tao, reservoir.alpha)].map(|(tao, alpha)| (tao.units(), alpha.units()))
    }

    #[test]
    fn what_does_not_fit_waits() {
        assert_eq!(after(1_000, (0, 0), &[(200_000, 1_000)]), [(0, 1_000), (200_000, 0)]);
        assert_eq!(after(1_000, (0, 0), &[(1_000, 200_000)]), [(1_000, 0), (0, 200_000)]);
        assert_eq!(after(1_000, (0, 0), &[(200_000, 0)]), [(0, 0), (200_000, 0)]);
    }

    #[test]
    fn what_waits_enters_with_a_later_injection() {
        assert_eq!(after(1_000, (0, 0), &[(200_000, 1_000), (1_000, 200_000)]), [(201_000, 200_000), (0, 0)]);
        assert_eq!(after(1_000_000, (10_000, 20_000), &[(300, 400)]), [(10_300, 20_400), (0, 0)]);
    }

    #[test]
    fn what_waits_saturates() {
        assert_eq!(after(1_000, (u64::MAX, u64::MAX), &[(1, 1)]), [(u64::MAX, u64::MAX), (0, 0)]);
    }

    #[test]
    fn the_weights_are_computed_without_liquidity_but_not_if_nothing_fits() {
        // With reserves of ten units, computing the weights rounds them to hundredths.
        let third = WEIGHT_SCALE / 3;
        for (tao, expected) in [(0, WEIGHT_SCALE / 100 * 33), (200_000, third)] {
            let quote_weight = QuoteWeight::new(third).expect("weight in range");
            let mut pool = Pool { quote_weight, ..Pool::new(Tao::new(10), Alpha::new(10)) };
            Reservoir::default().inject(&mut pool, Tao::new(tao), Alpha::ZERO);
            assert_eq!(pool.quote_weight.quote(), expected, "{tao} RAO");
        }
    }
}
