//! Former registration rules of mainnet, kept to replay old blocks. Prices were adjusted once per interval
//! (registration.md section 3.1), and a neuron could register with a proof of work instead of a burn (section 5).

use std::ops::{Range, RangeInclusive};

use ruint::aliases::U256;
use sha2::{Digest, Sha256};
use sha3::Keccak256;

/// The number of fraction bits in the fixed-point arithmetic of [`IntervalRule`].
const FRACTION_BITS: u32 = 18;

/// Adjusts the prices of a neuron slot by comparing the number of registrations in an interval with a target.
///
/// There are two ways to register, and each has a price: the amount to burn, or the difficulty of the proof of work.
/// With too many registrations, the price of the more popular way to register rises. With too few, the price of the
/// less popular way falls. If both ways were used equally often, both prices are adjusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IntervalRule {
    /// The intended number of registrations per interval.
    pub target: u16,
    /// The weight of the old price in the adjusted price. At 2^64 - 1, the price does not change.
    pub alpha: u64,
    /// Bounds of the burn price, in RAO.
    pub burn: RangeInclusive<u64>,
    /// Bounds of the difficulty.
    pub difficulty: RangeInclusive<u64>,
}

/// The two prices of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Prices {
    /// The burn, in RAO.
    pub burn: u64,
    /// The difficulty of the proof of work.
    pub difficulty: u64,
}

impl IntervalRule {
    /// The prices after an interval with `burns` registrations by burn and `works` registrations by proof of work.
    pub fn adjusted(&self, prices: Prices, burns: u16, works: u16) -> Prices {
        let registrations = u32::from(burns) + u32::from(works);
        let too_many = registrations > u32::from(self.target);

        // With too many registrations the more popular way gets dearer, and with too few the less popular way gets
        // cheaper. In a tie, both prices change.
        let adjusts_burn = if too_many { burns >= works } else { burns <= works };
        let adjusts_difficulty = if too_many { works >= burns } else { works <= burns };

        let mut next = prices;
        if adjusts_burn {
            next.burn = self.adjust(prices.burn, registrations, &self.burn);
        }
        if adjusts_difficulty {
            next.difficulty = self.adjust(prices.difficulty, registrations, &self.difficulty);
        }
        next
    }

    /// `alpha * value + (1 - alpha) * value * (registrations + target) / (2 * target)`,
    /// clamped to `bounds`. If the target is 0, `value` is only clamped. All products are floored.
    fn adjust(&self, value: u64, registrations: u32, bounds: &RangeInclusive<u64>) -> u64 {
        let value = u128::from(value);
        let target = u128::from(self.target);

        // No overflow: the result is at most 2^64 * 2^18 * 2^18.
        let scaled = (value * (u128::from(registrations) + target)) << FRACTION_BITS;
        let moved = scaled.checked_div(2 * target).unwrap_or(value << FRACTION_BITS);

        let alpha = (u128::from(self.alpha) << FRACTION_BITS) / u128::from(u64::MAX);
        // No overflow: each product is at most 2^100 * 2^18.
        let smoothed = alpha * value + ((((1 << FRACTION_BITS) - alpha) * moved) >> FRACTION_BITS);

        let whole = u64::try_from(smoothed >> FRACTION_BITS).unwrap_or(u64::MAX);
        whole.max(*bounds.start()).min(*bounds.end())
    }
}

/// The fixed input of a proof of work: `keccak256(block hash, hotkey)`, computed once for all nonces.
///
/// A solver looks for a nonce with `seal * difficulty < 2^256`, where the [seal](Work::seal) is a hash read as a
/// little-endian integer. The seal depends on a recent block, so the work cannot be done in advance. It also depends on
/// the hotkey, so the work cannot be stolen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Work([u8; 32]);

impl Work {
    /// The work for a hotkey on top of a block.
    pub fn new(block_hash: &[u8; 32], hotkey: &[u8; 32]) -> Self {
        Self(Keccak256::new().chain_update(block_hash).chain_update(hotkey).finalize().into())
    }

    /// The seal of a nonce: `keccak256(sha256(nonce in little-endian, work))`.
    pub fn seal(&self, nonce: u64) -> [u8; 32] {
        let inner = Sha256::new().chain_update(nonce.to_le_bytes()).chain_update(self.0).finalize();
        Keccak256::digest(inner).into()
    }

    /// The first of these nonces whose seal [`meets`] the difficulty, with its seal.
    pub fn solve(&self, difficulty: u64, mut nonces: Range<u64>) -> Option<(u64, [u8; 32])> {
        nonces.find_map(|nonce| {
            let seal = self.seal(nonce);
            meets(&seal, difficulty).then_some((nonce, seal))
        })
    }
}

/// Whether a seal is sufficient for `difficulty`.
pub fn meets(seal: &[u8; 32], difficulty: u64) -> bool {
    U256::from_le_bytes(*seal).checked_mul(U256::from(difficulty)).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule() -> IntervalRule {
        IntervalRule { target: 2, alpha: 0, burn: 10..=10_000, difficulty: 10..=10_000 }
    }

    #[test]
    fn the_price_that_led_rises_and_the_other_one_falls() {
        let start = Prices { burn: 1_000, difficulty: 1_000 };
        let table = [
            ((3, 1), Prices { burn: 1_500, ..start }),
            ((1, 3), Prices { difficulty: 1_500, ..start }),
            ((2, 2), Prices { burn: 1_500, difficulty: 1_500 }),
            ((1, 0), Prices { difficulty: 750, ..start }),
            ((0, 1), Prices { burn: 750, ..start }),
            ((0, 0), Prices { burn: 500, difficulty: 500 }),
            ((60_000, 0), Prices { burn: 10_000, ..start }),
        ];
        for ((burns, works), expected) in table {
            assert_eq!(
                rule().adjusted(start, burns, works),
                expected,
                "{burns} burns, {works} proofs of work"
            );
        }
    }

    #[test]
    fn smoothing_keeps_part_of_the_old_value() {
        let start = Prices { burn: 1_000, difficulty: 1_000 };
        let half = IntervalRule { alpha: u64::MAX / 2 + 1, ..rule() };
        assert_eq!(half.adjusted(start, 4, 0).burn, 1_250);
        let all = IntervalRule { alpha: u64::MAX, ..rule() };
        assert_eq!(all.adjusted(start, 4, 0).burn, 1_000);
        let none = IntervalRule { target: 0, ..rule() };
        assert_eq!(none.adjusted(start, 4, 0).burn, 1_000, "with a target of 0, the price does not change");
    }

    #[test]
    fn harder_work_is_met_less_often() {
        let work = Work::new(&[1; 32], &[2; 32]);
        let met = |difficulty| (0..256).filter(|&nonce| meets(&work.seal(nonce), difficulty)).count();
        assert_eq!((met(0), met(1)), (256, 256));
        let easy = met(4);
        let hard = met(64);
        assert!(easy > hard && hard < 32, "{easy} and {hard} of 256");
    }

    #[test]
    fn a_solver_finds_the_first_nonce_of_its_range() {
        let work = Work::new(&[1; 32], &[2; 32]);
        let (nonce, seal) = work.solve(64, 0..10_000).expect("about one nonce in 64 meets the difficulty");
        assert!(meets(&seal, 64) && work.seal(nonce) == seal);
        assert_eq!(work.solve(64, 0..nonce), None);
        assert_eq!(work.solve(64, nonce..nonce + 1), Some((nonce, seal)));
    }

    #[test]
    fn the_seal_depends_on_block_hotkey_and_nonce() {
        let seal = Work::new(&[1; 32], &[2; 32]).seal(3);
        assert_ne!(seal, Work::new(&[9; 32], &[2; 32]).seal(3));
        assert_ne!(seal, Work::new(&[1; 32], &[9; 32]).seal(3));
        assert_ne!(seal, Work::new(&[1; 32], &[2; 32]).seal(9));
    }

    #[test]
    fn a_seal_is_a_little_endian_number() {
        let mut seal = [0; 32];
        seal[31] = 0x80;
        assert!(meets(&seal, 1));
        assert!(!meets(&seal, 2), "2^255 * 2 overflows");
        seal.reverse();
        assert!(meets(&seal, u64::MAX));
    }

    #[test]
    fn prices_stop_at_their_lower_bounds() {
        // Without registrations, both prices are halved.
        for (price, expected) in [(22, 11), (20, 10), (18, 10)] {
            let next = rule().adjusted(Prices { burn: price, difficulty: price }, 0, 0);
            assert_eq!(next, Prices { burn: expected, difficulty: expected });
        }
    }

    #[test]
    fn a_price_saturates() {
        let unbounded = IntervalRule { burn: 0..=u64::MAX, ..rule() };
        assert_eq!(unbounded.adjusted(Prices { burn: u64::MAX, difficulty: 10 }, 3, 0).burn, u64::MAX);
    }

    #[test]
    fn exactly_the_target_is_not_too_many_registrations() {
        // At the target, an adjustment only moves a price into its bounds. That shows which price was adjusted.
        let too_low = Prices { burn: 1, difficulty: 1 };
        assert_eq!(rule().adjusted(too_low, 2, 0), Prices { burn: 1, difficulty: 10 });
        assert_eq!(rule().adjusted(too_low, 3, 0), Prices { burn: 10, difficulty: 1 });
    }

    #[test]
    fn a_seal_hashes_the_nonce_with_the_hash_of_block_and_hotkey() {
        let work = Keccak256::digest([[1; 32], [2; 32]].concat());
        let inner = Sha256::digest([&[3, 0, 0, 0, 0, 0, 0, 0], &work[..]].concat());
        assert_eq!(Work::new(&[1; 32], &[2; 32]).seal(3)[..], Keccak256::digest(inner)[..]);
    }

    #[test]
    fn the_largest_sufficient_seal_is_just_below_2_to_the_256_over_the_difficulty() {
        let largest = U256::MAX / U256::from(1_000);
        assert!(meets(&largest.to_le_bytes(), 1_000));
        assert!(!meets(&(largest + U256::ONE).to_le_bytes(), 1_000));
    }
}
