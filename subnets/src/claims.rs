//! Root dividends under runtime 425: how much alpha a coldkey can claim for its stake on root (docs/old-releases.md).
//! Today they go into baskets (`chain/src/extensions/baskets`), which use [`owed`] for their shares.
//!
//! Rules of runtime 425:
//! 1. For each subnet, a hotkey has a cumulative *rate*: the alpha earned so far per unit of root stake. Paying a
//!    dividend only raises this rate, so the entries of the individual stakers need no update.
//! 2. A coldkey is owed `rate * stake - claimed`, but never less than 0. The amount `claimed` is called the
//!    *watermark*.
//! 3. When the root stake of a coldkey changes, its watermark is adjusted so that the owed amount stays the same.
//! 4. Each block automatically claims the dividends of a few coldkeys, which are selected by the hash of the parent
//!    block.

use std::collections::BTreeSet;

use crate::amount::{Alpha, Tao};
use crate::fixed::I96F32;

/// The default for the smallest amount of alpha that can be claimed, in base units.
pub const DEFAULT_CLAIM_THRESHOLD: u64 = 500_000;

/// Returns a hotkey's new rate after a dividend of `amount` alpha. `root_stake` is the total stake of the hotkey's root
/// stakers.
///
/// Returns `None` if the amount exceeds the stake, because a tiny stake would make the rate far too high. The amount is
/// then staked to the hotkey's owner instead.
pub fn credit(rate: I96F32, amount: Alpha, root_stake: Tao) -> Option<I96F32> {
    if amount.units() > root_stake.units() {
        return None;
    }
    Some(rate.add(I96F32::from_ratio(amount.units(), root_stake.units())))
}

/// The alpha that a coldkey is owed for its root stake with the hotkey: `rate * root_stake - claimed`, and at least 0.
/// `claimed` is the coldkey's watermark.
pub fn owed(rate: I96F32, root_stake: Tao, claimed: i128) -> I96F32 {
    earned(rate, root_stake).sub(I96F32::from_int(claimed)).max(I96F32::ZERO)
}

/// The alpha that can be claimed: the [`owed`] amount, rounded down to base units. `None` if the owed amount is below
/// the subnet's `threshold` or below one base unit.
pub fn claimable(owed: I96F32, threshold: I96F32) -> Option<Alpha> {
    let whole = Alpha::new(owed.to_u64());
    (owed >= threshold && !whole.is_zero()).then_some(whole)
}

/// The watermark after root stake has grown by `added`.
pub fn watermark_after_stake(claimed: i128, rate: I96F32, added: Tao) -> i128 {
    claimed.saturating_add(earned(rate, added).floor())
}

/// The watermark after root stake has shrunk by `removed`. On mainnet the watermark stops at 0, so the coldkey can lose
/// some of its unclaimed dividends. This function does the same if `below_zero` is false. If it is true, the watermark
/// can become negative and nothing is lost.
pub fn watermark_after_unstake(claimed: i128, rate: I96F32, removed: Tao, below_zero: bool) -> i128 {
    let claimed = claimed.saturating_sub(earned(rate, removed).floor());
    if below_zero { claimed } else { claimed.max(0) }
}

fn earned(rate: I96F32, root_stake: Tao) -> I96F32 {
    rate.mul(I96F32::from_int(root_stake.units()))
}

/// Selects the coldkeys whose dividends are claimed automatically in a block. Returns at most `k` indices below `n`,
/// derived from the hash of the parent block. `k` is the chain parameter `NumRootClaims`.
///
/// The hash is split into four `u64` words, which are used cyclically. Each index is `(previous + word) % n`. At the
/// start, `previous` is the first word.
///
/// As in subtensor, the addition saturates. The first addition adds the first word to itself, so it saturates for half
/// of all hashes. Whenever it saturates, the same first index is selected. [`fair_claim_indices`] selects every index
/// with the same probability.
pub fn auto_claim_indices(parent_hash: &[u8; 32], k: u64, n: u64) -> BTreeSet<u64> {
    let first = parent_hash.first_chunk().map_or(0, |word| u64::from_be_bytes(*word));
    select(parent_hash, k, n, first)
}

/// Like [`auto_claim_indices`], but `previous` starts at 0, so the first addition cannot saturate.
pub fn fair_claim_indices(parent_hash: &[u8; 32], k: u64, n: u64) -> BTreeSet<u64> {
    select(parent_hash, k, n, 0)
}

fn select(parent_hash: &[u8; 32], k: u64, n: u64, mut previous: u64) -> BTreeSet<u64> {
    let (words, _) = parent_hash.as_chunks::<8>();

    let mut indices = BTreeSet::new();
    for (word, _) in words.iter().cycle().zip(0..k) {
        previous = previous.saturating_add(u64::from_be_bytes(*word)).checked_rem(n).unwrap_or(0);
        indices.insert(previous);
    }
    indices
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_credit_larger_than_the_stake_is_rejected() {
        assert_eq!(credit(I96F32::ZERO, Alpha::new(2), Tao::new(1)), None);
        assert_eq!(credit(I96F32::ONE, Alpha::new(1), Tao::new(1)), Some(I96F32::from_int(2)));
        assert_eq!(credit(I96F32::ONE, Alpha::ZERO, Tao::ZERO), Some(I96F32::ONE), "the rate is unchanged");
    }

    #[test]
    fn claims_start_at_the_threshold() {
        let owed = I96F32::from_int(DEFAULT_CLAIM_THRESHOLD);
        assert_eq!(claimable(owed, owed), Some(Alpha::new(DEFAULT_CLAIM_THRESHOLD)));
        assert_eq!(claimable(owed.sub(I96F32::from_bits(1)), owed), None);
        assert_eq!(claimable(I96F32::from_bits(1), I96F32::ZERO), None, "less than one unit is owed");
    }

    #[test]
    fn without_coldkeys_the_index_is_zero() {
        assert_eq!(auto_claim_indices(&[7; 32], 5, 0), BTreeSet::from([0]));
        assert_eq!(auto_claim_indices(&[7; 32], 0, 10), BTreeSet::new());
    }

    #[test]
    fn a_fair_selection_prefers_nobody() {
        let counts = |indices: fn(&[u8; 32], u64, u64) -> BTreeSet<u64>| {
            let mut times = [0u32; 10];
            for seed in 0..5_000u64 {
                // SplitMix64, in place of a hash.
                let mut word = (seed + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
                word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
                word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
                let hash = std::array::from_fn(|at| (word ^ (word >> 31)).to_be_bytes()[at % 8]);
                for index in indices(&hash, 1, 10) {
                    times[index as usize] += 1;
                }
            }
            times
        };
        let exact = counts(auto_claim_indices);
        let fair = counts(fair_claim_indices);
        assert!(exact[(u64::MAX % 10) as usize] > 2_000, "{exact:?}");
        assert!(fair.iter().all(|times| (300..700).contains(times)), "{fair:?}");
    }

    #[test]
    fn a_watermark_below_zero_keeps_unclaimed_alpha() {
        let rate = I96F32::ONE;
        let stake = Tao::new(100);
        let left = |below_zero| watermark_after_unstake(0, rate, stake, below_zero);
        assert_eq!(owed(rate, Tao::ZERO, left(false)), I96F32::ZERO);
        assert_eq!(owed(rate, Tao::ZERO, left(true)), I96F32::from_int(100));
    }

    proptest! {
        #[test]
        fn moving_stake_does_not_change_what_is_owed(
            rate in 0i128..1 << 40, stake in 0u64..1 << 50, added in 0u64..1 << 50, claimed in 0i128..1 << 60,
        ) {
            let rate = I96F32::from_bits(rate);
            let before = owed(rate, Tao::new(stake), claimed);
            let watermark = watermark_after_stake(claimed, rate, Tao::new(added));
            let grown = owed(rate, Tao::new(stake + added), watermark);
            prop_assert!(grown >= before && grown.sub(before) <= I96F32::ONE);
            prop_assert_eq!(watermark_after_unstake(watermark, rate, Tao::new(added), false), claimed);
        }

        #[test]
        fn automatic_claims_stay_in_the_list(hash: [u8; 32], k in 0u64..50, n in 1u64..1_000) {
            let indices = auto_claim_indices(&hash, k, n);
            prop_assert!(indices.len() as u64 <= k && indices.iter().all(|&index| index < n));
        }
    }

    #[test]
    fn the_smallest_claim_is_500_000_units_by_default_and_one_without_a_threshold() {
        let threshold = I96F32::from_int(DEFAULT_CLAIM_THRESHOLD);
        assert_eq!(claimable(I96F32::from_int(500_000), threshold), Some(Alpha::new(500_000)));
        assert_eq!(claimable(I96F32::from_int(499_999), threshold), None);
        assert_eq!(claimable(I96F32::ONE, I96F32::ZERO), Some(Alpha::new(1)));
    }

    #[test]
    fn a_coldkey_is_never_owed_less_than_nothing() {
        for (claimed, expected) in [(99, 1), (100, 0), (101, 0)] {
            assert_eq!(owed(I96F32::ONE, Tao::new(100), claimed), I96F32::from_int(expected), "{claimed}");
        }
    }

    #[test]
    fn a_watermark_saturates() {
        assert_eq!(watermark_after_stake(i128::MAX, I96F32::ONE, Tao::new(1)), i128::MAX);
        assert_eq!(watermark_after_unstake(i128::MIN, I96F32::ONE, Tao::new(1), true), i128::MIN);
    }

    #[test]
    fn each_automatic_claim_adds_the_next_word_of_the_hash() {
        let mut hash = [0; 32];
        for (position, word) in [(7, 1), (15, 2), (23, 3), (31, 4)] {
            hash[position] = word;
        }
        assert_eq!(fair_claim_indices(&hash, 5, 100), BTreeSet::from([1, 3, 6, 10, 11]));
        assert_eq!(auto_claim_indices(&hash, 5, 100), BTreeSet::from([2, 4, 7, 11, 12]));
    }
}
