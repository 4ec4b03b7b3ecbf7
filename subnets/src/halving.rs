//! How much a block emits. The emission halves when the supply reaches a threshold, not after a fixed time (emission.md
//! section 2).
//!
//! A block emits one whole unit until half of the supply cap is issued, then half a unit until three quarters are
//! issued, and so on. Halving number `j` happens when the issuance reaches the threshold
//! `t_j = ceil(cap * (1 - 2^-j))`. After 30 halvings nothing is emitted. The rule applies to TAO, based on the total
//! TAO issuance, and to each subnet's alpha, based on that subnet's alpha issuance.
//!
//! No logarithm is needed: `t_j <= issued` is the same as `cap - issued <= floor(cap / 2^j)`.

use crate::amount::{Alpha, MAX_SUPPLY, RAO_PER_TAO, Tao};

/// After this many halvings the emission is zero, because `10^9 >> 30 == 0`.
const HALVINGS: u32 = 30;

/// The TAO that a block emits when the total issuance is `issued`.
pub fn block_emission(issued: Tao) -> Tao {
    Tao::new(emission(issued.units()))
}

/// The alpha that a subnet emits per block when its total alpha, inside and outside the pool, is `issued`.
pub fn alpha_emission(issued: Alpha) -> Alpha {
    Alpha::new(emission(issued.units()))
}

/// The number of halvings so far, from 0 to 30, when `issued` base units have been issued.
pub fn halvings(issued: u64) -> u32 {
    let remaining = MAX_SUPPLY.saturating_sub(issued);

    // Each halving happens when the supply that is left to issue has halved again.
    (1..=HALVINGS).take_while(|halving| remaining <= MAX_SUPPLY >> halving).count() as u32
}

fn emission(issued: u64) -> u64 {
    RAO_PER_TAO >> halvings(issued)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_of_thresholds() {
        let table = [
            (0, 1_000_000_000),
            (10_499_999_999_999_999, 1_000_000_000),
            (10_500_000_000_000_000, 500_000_000),
            (15_750_000_000_000_000, 250_000_000),
            (20_999_679_565_429_687, 30_517),
            (20_999_679_565_429_688, 15_258),
            (20_999_999_960_884_451, 3),
            (20_999_999_960_884_452, 1),
            (20_999_999_980_442_226, 0),
            (MAX_SUPPLY, 0),
            (u64::MAX, 0),
        ];
        for (issued, emitted) in table {
            assert_eq!(block_emission(Tao::new(issued)), Tao::new(emitted), "issued {issued}");
            assert_eq!(alpha_emission(Alpha::new(issued)), Alpha::new(emitted), "issued {issued}");
        }
    }

    #[test]
    fn every_threshold_follows_the_rule() {
        for j in 1..=HALVINGS {
            let threshold = MAX_SUPPLY - (MAX_SUPPLY >> j);
            assert_eq!(halvings(threshold), j);
            assert_eq!(halvings(threshold - 1), j - 1);
        }
    }

    #[test]
    fn there_are_only_30_halvings() {
        assert_eq!(halvings(MAX_SUPPLY), 30);
    }
}
