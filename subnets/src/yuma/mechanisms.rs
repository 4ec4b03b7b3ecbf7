//! Several mechanisms in one subnet (yuma.md section 9). The mechanisms share the subnet's neurons. Each mechanism runs
//! its own epoch, and the results are added up into one payment.
//!
//! For a subnet with Yuma consensus, the chain's `ledger/epochs.rs` calls `funded_epochs`. That function builds
//! on `epochs_with`, which splits the emission, runs each mechanism and adds up the outputs.
//!
//! In an `Output`, `server_emission` is what each neuron earns as a miner, and `validator_emission` is what it earns as
//! a validator.

use super::{Ballot, Output, Subnet, epoch};
use crate::{emission::split::apportion, fixed::U64F64};

/// The maximum number of mechanisms for which a [`storage_index`] fits into a `u16`. A network may set a lower limit.
const MAX_MECHANISMS: u8 = 16;
/// A *split* lists each mechanism's part of the emission. The parts must add up to this value.
pub const WHOLE: u16 = u16::MAX;
/// Distance between the storage indices of two mechanisms of a subnet.
const STORAGE_STRIDE: u16 = 4_096;

/// The storage index of a mechanism's weights, bonds, incentive, last updates and commits; `None` if the mechanism or
/// the subnet is out of range.
pub fn storage_index(mechanism: u8, netuid: u16) -> Option<u16> {
    (mechanism < MAX_MECHANISMS && netuid < STORAGE_STRIDE)
        .then(|| u16::from(mechanism) * STORAGE_STRIDE + netuid)
}

/// The subnet of a storage index.
pub fn netuid_of(index: u16) -> u16 {
    index % STORAGE_STRIDE
}

/// Whether `split` may be stored for a subnet with `count` mechanisms. A valid split has between 1 and `count` parts,
/// which add up to [`WHOLE`].
pub fn is_valid_split(split: &[u16], count: u8) -> bool {
    let sum: u64 = split.iter().copied().map(u64::from).sum();
    !split.is_empty() && split.len() <= usize::from(count) && sum == u64::from(WHOLE)
}

/// Splits `emission` RAO among `count` mechanisms. Without a `split`, the parts are equal. Otherwise `split` gives each
/// part in 65,535ths, and a missing entry counts as 0. The rounding remainder goes to the first mechanism.
pub fn split_emission(emission: u64, count: u8, split: Option<&[u16]>) -> Vec<u64> {
    let part = |mechanism: u8| match split {
        None => emission / u64::from(count),
        Some(split) => {
            let share = split.get(usize::from(mechanism)).copied().unwrap_or(0);
            // The cast is lossless, because the result is at most `emission`.
            (u128::from(emission) * u128::from(share) / u128::from(WHOLE)) as u64
        }
    };

    let mut parts: Vec<u64> = (0..count).map(part).collect();

    // The first mechanism gets what rounding has left over.
    let given = parts.iter().fold(0, |sum: u64, &part| sum.saturating_add(part));
    if let Some(first) = parts.first_mut() {
        *first = first.saturating_add(emission.saturating_sub(given));
    }
    parts
}

/// The combined result of the epochs of all mechanisms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Combined {
    /// Each mechanism's part of the emission, in RAO.
    pub parts: Vec<u64>,
    /// The incentive of each mechanism, by UID.
    pub incentive: Vec<Vec<u16>>,
    /// The totals over all mechanisms; `incentive` and `exact_incentive` are empty here.
    pub total: Output,
}

/// Runs the epochs of all mechanisms of a subnet, with one set of ballots each, and adds up their results. Each epoch
/// replaces the bonds in its ballots. Mechanisms after the 16th are ignored.
///
/// If there is only one mechanism, the totals equal its outputs. All mechanisms use the same permits and the same
/// `last_step_block`.
pub fn epochs(
    subnet: &Subnet,
    mechanisms: &mut [Vec<Ballot>],
    split: Option<&[u16]>,
    block: u64,
    emission: u64,
) -> Combined {
    epochs_with(mechanisms.len(), split, emission, |mechanism, part| {
        epoch(subnet, &mut mechanisms[mechanism], block, part)
    })
}

/// Like [`epochs`], for `count` mechanisms. `run` gets a mechanism's number and its part of the emission, and runs its
/// epoch.
pub fn epochs_with(
    count: usize,
    split: Option<&[u16]>,
    emission: u64,
    mut run: impl FnMut(usize, u64) -> Output,
) -> Combined {
    let parts = split_emission(emission, capped_count(count), split);
    let mut combined = Combined::default();

    for (mechanism, &part) in parts.iter().enumerate() {
        // A mechanism counts with its part of the emission. Without any emission, only the first counts.
        let weight = match (emission, mechanism) {
            (0, 0) => U64F64::ONE,
            _ => U64F64::from_ratio(part, emission),
        };

        let mut output = run(mechanism, part);
        combined.incentive.push(std::mem::take(&mut output.incentive));
        accumulate(&mut combined.total, &output, weight);
    }

    combined.parts = parts;
    combined
}

/// How an epoch with a budget for miners rounds its amounts (emission.md section 8.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rounding {
    /// The miners' amounts add up to their budget. Dividends and `emission` are those of an epoch without budgets: they
    /// only serve as proportions and for pruning.
    MinersExact,
    /// Only for runtime 495: all amounts add up to the budgets.
    Exact,
    /// Only for runtime 495: each amount is rounded down, as in an epoch without budgets. The miners' budget must be
    /// half of the emission.
    Down,
}

/// Like [`epochs_with`], but miners get `miners` of the emission. Without that budget they get half.
/// The miners of a mechanism in which nobody has an incentive get nothing.
pub fn funded_epochs(
    count: usize,
    split: Option<&[u16]>,
    emission: u64,
    (miners, rounding): (Option<u64>, Rounding),
    mut run: impl FnMut(usize, u64) -> Output,
) -> Combined {
    let Some(miners) = miners else { return epochs_with(count, split, emission, run) };

    let budgets = split_emission(miners, capped_count(count), split);
    if rounding != Rounding::MinersExact {
        return funded_epochs_of_495(&budgets, split, emission, rounding, run);
    }

    let mut emitted = Vec::new();
    let mut combined = epochs_with(count, split, emission, |mechanism, part| {
        let mut output = run(mechanism, part);
        merge(&mut emitted, &output.emission, u64::saturating_add);

        output.server_emission = output.miner_payments(budgets[mechanism]);
        output
    });

    // Each mechanism has already emitted only its own part, so these amounts are added without weighting.
    combined.total.emission = emitted;
    combined
}

/// [`funded_epochs`] under runtime 495. `budgets` has the miners' budget in each mechanism.
fn funded_epochs_of_495(
    budgets: &[u64],
    split: Option<&[u16]>,
    emission: u64,
    rounding: Rounding,
    mut run: impl FnMut(usize, u64) -> Output,
) -> Combined {
    epochs_with(budgets.len(), split, emission, |mechanism, part| {
        // Run the epoch with an emission of 2^32. Its amounts are then the shares, with all of their fraction bits.
        let mut output = run(mechanism, 1 << 32);

        // Rounding down scales each share by itself. That needs a dividend: without any, the shares would give miners
        // the validators' half too.
        if rounding == Rounding::Down && output.validator_emission.iter().any(|share| *share > 0) {
            let all = [&mut output.server_emission, &mut output.validator_emission, &mut output.emission];
            for share in all.into_iter().flatten() {
                // The cast is lossless, because a share is at most 1.
                *share = ((u128::from(*share) * u128::from(part)) >> 32) as u64;
            }
            return output;
        }

        // Divide the miners' budget exactly. The validators share whatever the miners have not got.
        let divide = |budget, shares: &[u64]| {
            apportion(budget, &Vec::from_iter(shares.iter().map(|&share| share.into())))
        };
        output.server_emission = divide(budgets[mechanism], &output.server_emission);
        let mined: u64 = output.server_emission.iter().sum();
        output.validator_emission = divide(part.saturating_sub(mined), &output.validator_emission);

        output.emission.clone_from(&output.server_emission);
        merge(&mut output.emission, &output.validator_emission, u64::saturating_add);
        output
    })
}

/// `count`, but at most [`MAX_MECHANISMS`].
fn capped_count(count: usize) -> u8 {
    u8::try_from(count).map_or(MAX_MECHANISMS, |count| count.min(MAX_MECHANISMS))
}

/// Adds the outputs of one mechanism to the totals. The proportions and `emission` are first multiplied by `weight`,
/// the mechanism's share of the emission. `server_emission`, `validator_emission` and `stake` are added without
/// weighting.
pub(crate) fn accumulate(total: &mut Output, part: &Output, weight: U64F64) {
    let weighted = |old: u64, new: u64| U64F64::from_int(old).add(U64F64::from_int(new).mul(weight));

    for (total, part) in [
        (&mut total.stake_weight, &part.stake_weight),
        (&mut total.consensus, &part.consensus),
        (&mut total.dividends, &part.dividends),
        (&mut total.validator_trust, &part.validator_trust),
    ] {
        merge(total, part, |old, new| weighted(u64::from(old), u64::from(new)).to_u16());
    }

    merge(&mut total.emission, &part.emission, |old, new| weighted(old, new).to_u64());
    merge(&mut total.server_emission, &part.server_emission, u64::saturating_add);
    merge(&mut total.validator_emission, &part.validator_emission, u64::saturating_add);
    merge(&mut total.stake, &part.stake, u64::saturating_add);
    merge(&mut total.active, &part.active, |old, new| old | new);
    merge(&mut total.validator_permit, &part.validator_permit, |old, new| old | new);
}

/// Combines `part` into `total`, element by element.
fn merge<T: Copy + Default>(total: &mut Vec<T>, part: &[T], rule: impl Fn(T, T) -> T) {
    total.resize(part.len(), T::default());
    for (total, &part) in total.iter_mut().zip(part) {
        *total = rule(*total, part);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn storage_indices_never_collide() {
        assert_eq!(storage_index(0, 7), Some(7));
        assert_eq!(storage_index(15, 4_095), Some(u16::MAX));
        assert_eq!(storage_index(16, 0), None);
        assert_eq!(storage_index(0, 4_096), None);
        assert_eq!([4_095, 4_096].map(netuid_of), [4_095, 0]);
    }

    #[test]
    fn only_splits_of_the_whole_are_valid() {
        assert!(is_valid_split(&[65_535], 2));
        assert!(is_valid_split(&[65_535, 0], 2));
        assert!(!is_valid_split(&[], 2));
        assert!(!is_valid_split(&[30_000, 30_000], 2));
        assert!(!is_valid_split(&[65_535, 65_535], 2));
        assert!(!is_valid_split(&[1, 65_534, 0], 2));
    }

    proptest! {
        #[test]
        fn parts_sum_to_the_emission(emission: u64, count in 1u8..=16, cut: u16) {
            for split in [None, Some(&[cut, WHOLE - cut][..usize::from(count.min(2))])] {
                let parts = split_emission(emission, count, split);
                prop_assert_eq!(parts.len(), usize::from(count));
                prop_assert_eq!(parts.iter().map(|&part| u128::from(part)).sum::<u128>(), u128::from(emission));
            }
        }
    }

    /// Pays `emission` by the shares of miners and validators, which have 32 fraction bits.
    fn paid(emission: u64, miners: u64, rounding: Rounding, shares: [&[u64]; 2]) -> Vec<u64> {
        let [server_emission, validator_emission] = shares.map(<[u64]>::to_vec);
        let output = Output { server_emission, validator_emission, ..Output::default() };
        funded_epochs(1, None, emission, (Some(miners), rounding), |_, _| output.clone())
            .total
            .server_emission
    }

    /// What subnet 64 of the public network paid its UIDs 8, 194 and 235 in block 9,384,523, as recorded in the
    /// repository `Adwaitbytes/preflight` (MIT). The emission and the shares were fitted to all 32 recorded amounts.
    #[test]
    fn rounding_down_gives_the_amounts_of_the_public_network() {
        let shares: [&[u64]; 2] = [&[160_509_456, 361_419_879, 3_050_653], &[1 << 31]];
        let amounts = paid(295_201_647_183, 147_600_823_680, Rounding::Down, shares);
        assert_eq!(amounts, [11_032_134_247, 24_841_107_336, 209_677_450]);
    }

    #[test]
    fn the_stored_emission_ignores_the_split_and_is_the_sum_of_the_mechanisms() {
        let third = crate::fixed::I32F32::from_ratio(1, 3);
        let run = |_, part: u64| Output {
            exact_incentive: vec![third; 3],
            validator_emission: vec![part / 2, 0, 0],
            emission: vec![part / 2 + part / 6, part / 6, part / 6],
            ..Output::default()
        };
        let total = funded_epochs(2, None, 1_200, (Some(200), Rounding::MinersExact), run).total;
        assert_eq!(total.server_emission, [66, 66, 68]);
        assert_eq!(total.validator_emission, [600, 0, 0]);
        assert_eq!(total.emission, [800, 200, 200]);
    }

    #[test]
    fn miners_keep_to_their_budget_if_no_validator_has_a_dividend() {
        assert_eq!(paid(1_000, 500, Rounding::Down, [&[1 << 32], &[0]]), [500]);
    }

    #[test]
    fn without_mechanisms_nothing_is_split() {
        assert!(split_emission(100, 0, None).is_empty());
        assert_eq!(epochs(&Subnet::default(), &mut [], None, 1, 100), Combined::default());
    }

    #[test]
    fn a_split_may_be_neither_one_unit_short_nor_one_unit_over() {
        assert_eq!([0, 1, 2].map(|last| is_valid_split(&[65_534, last], 2)), [false, true, false]);
    }

    #[test]
    fn a_split_of_more_than_the_whole_leaves_no_remainder() {
        for emission in [100, 1 << 63] {
            assert_eq!(split_emission(emission, 2, Some(&[WHOLE, WHOLE])), [emission; 2]);
        }
    }

    #[test]
    fn mechanisms_after_the_16th_are_ignored() {
        for (count, expected) in [(15, 15), (16, 16), (17, 16), (256, 16)] {
            assert_eq!(epochs_with(count, None, 100, |_, _| Output::default()).parts.len(), expected);
        }
    }

    #[test]
    fn only_exact_rounding_pays_the_whole_budget() {
        let shares: [&[u64]; 2] = [&[1 << 30, 1 << 30], &[1 << 31, 0]];
        assert_eq!(paid(10, 5, Rounding::Exact, shares), [2, 3]);
        assert_eq!(paid(10, 5, Rounding::Down, shares), [2, 2]);
    }

    #[test]
    fn validators_get_what_the_miners_leave() {
        let halves =
            Output { server_emission: vec![1 << 31], validator_emission: vec![1 << 31], ..Output::default() };
        for (miners, left) in [(99, 1), (100, 0), (101, 0)] {
            let combined =
                funded_epochs(1, None, 100, (Some(miners), Rounding::Exact), |_, _| halves.clone());
            assert_eq!(combined.total.validator_emission, [left], "{miners} for miners");
        }
    }

    #[test]
    fn totals_saturate() {
        let full = Output {
            stake: vec![u64::MAX],
            server_emission: vec![u64::MAX],
            validator_emission: vec![u64::MAX],
            ..Output::default()
        };
        assert_eq!(epochs_with(2, None, 100, |_, _| full.clone()).total, full);
    }
}
