//! The owner's split: who gets the alpha that a subnet emits (emission.md section 6).
//!
//! Rules:
//! 1. A *split* has five parts, which add up to [`WHOLE`]: alpha that is burned, alpha that is recycled, and the alpha
//!    of the owner, the validators and the miners.
//! 2. Root's stakers are paid out of the validators' part. They get what they would get under the default split, but
//!    no more than that whole part. So an owner cannot change what root earns.
//! 3. [`Split::check`] has the limits within which an owner chooses.
//!
//! In each block, `chain/src/step/coinbase.rs` calls `Split::recycled` to find the subnet's issuance after recycling,
//! computes the `root_baseline` from that, and calls `Split::divide`. So `recycled` must round exactly as `divide`
//! does. The resulting `Accrual` is set aside until the epoch; its field `server` is the miners' alpha. `root_sells` is
//! true while the moving prices of the subnets add up to more than 1.

use ruint::aliases::U256;
use std::cmp::Reverse;

use super::Accrual;
use crate::{amount::Alpha, fixed::U96F32};

/// The sum of the parts of a split.
pub const WHOLE: u64 = u64::MAX;

/// `numerator / denominator` of [`WHOLE`], rounded down. The fraction must be at most 1.
pub const fn part_of_whole(numerator: u64, denominator: u64) -> u64 {
    (WHOLE as u128 * numerator as u128 / denominator as u128) as u64
}

/// The parts of a subnet's alpha, in units of `1 / WHOLE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Split {
    /// Nobody gets it, but it counts as issued.
    pub burn: u64,
    /// Nobody gets it, and it can be emitted again.
    pub recycle: u64,
    /// For the owner.
    pub owner: u64,
    /// For validators, their nominators, and root's stakers.
    pub validator: u64,
    /// For miners.
    pub miner: u64,
    /// How much of `burn` a fork's source gives to Gamma instead. Subtensor rounds that as a sixth part.
    pub gamma: u64,
}

/// The limit that a split breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SplitError {
    /// The owner gets more than 33 %.
    TooMuchForOwner,
    /// Validators get more than 50 %.
    TooMuchForValidators,
    /// The parts do not add up to [`WHOLE`].
    NotWhole,
    /// Root's stakers would get all of the validators' part.
    TooLittleForValidators,
}

/// The alpha of one block, divided by a split.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Divided {
    /// The alpha that the split burns.
    pub burned: Alpha,
    /// The alpha that the split recycles.
    pub recycled: Alpha,
    /// The rest.
    pub accrual: Accrual,
}

impl Split {
    /// The split of a new subnet: 18 % for the owner, and 41 % each for validators and miners.
    pub const DEFAULT: Split = Split::with_owner_cut(11_796);

    /// The split that replaces an owner's cut in 65,535ths: validators and miners share the rest equally.
    pub const fn with_owner_cut(cut: u16) -> Split {
        let owner = part_of_whole(cut as u64, u16::MAX as u64);
        let validator = (WHOLE - owner) / 2;
        Split::from_parts([0, 0, owner, validator, WHOLE - owner - validator])
    }

    /// The split with these parts, in the order of [`Split::parts`].
    pub const fn from_parts([burn, recycle, owner, validator, miner]: [u64; 5]) -> Split {
        Split { burn, recycle, owner, validator, miner, gamma: 0 }
    }

    /// The parts in subtensor's order: burn, recycle, owner, validator, miner.
    pub const fn parts(&self) -> [u64; 5] {
        [self.burn, self.recycle, self.owner, self.validator, self.miner]
    }

    /// Checks the limits, in subtensor's order. `root_baseline` comes from [`root_baseline`].
    ///
    /// # Errors
    /// The first limit that the split breaks.
    pub fn check(&self, root_baseline: U96F32) -> Result<(), SplitError> {
        let limits = [
            (self.owner <= part_of_whole(33, 100), SplitError::TooMuchForOwner),
            (self.validator <= part_of_whole(50, 100), SplitError::TooMuchForValidators),
            (self.parts().map(u128::from).iter().sum::<u128>() == WHOLE.into(), SplitError::NotWhole),
            (self.validator > as_part(root_baseline), SplitError::TooLittleForValidators),
        ];

        for (holds, error) in limits {
            if !holds {
                return Err(error);
            }
        }
        Ok(())
    }

    /// Divides the alpha of a block, to the last unit.
    ///
    /// `root_baseline` must be computed after this emission was added to the issuance, and after what the split
    /// recycles was taken off it. `root_sells` comes from [`super::root_sells`].
    pub fn divide(&self, emission: Alpha, root_baseline: U96F32, root_sells: bool) -> Divided {
        let [burned, recycled, owner, validators, server] = self.amounts(emission);

        // Root's stakers are paid out of the validators' part.
        let root = if self.validator <= as_part(root_baseline) {
            validators
        } else {
            Alpha::new(U96F32::from_int(emission.units()).mul(root_baseline).to_u64()).min(validators)
        };

        // While root does not sell, its alpha is recycled instead.
        let accrual = Accrual {
            owner,
            server,
            validator: validators.saturating_sub(root),
            root: if root_sells { root } else { Alpha::ZERO },
            recycled: if root_sells { Alpha::ZERO } else { root },
        };
        Divided { burned, recycled, accrual }
    }

    /// The alpha that the split recycles of `emission`.
    pub fn recycled(&self, emission: Alpha) -> Alpha {
        let [_, recycled, ..] = self.amounts(emission);
        recycled
    }

    /// The alpha of each part, in the order of [`Split::parts`].
    fn amounts(&self, emission: Alpha) -> [Alpha; 5] {
        let gamma = self.gamma.min(self.burn);
        let shares = [self.burn - gamma, self.recycle, self.owner, self.validator, self.miner, gamma];
        let mut amounts = largest_remainder(emission.units(), &shares.map(u128::from));

        // Gamma's alpha is burned too.
        amounts[0] += amounts[5];
        std::array::from_fn(|part| Alpha::new(amounts[part]))
    }

    /// [`Split::divide`] under runtime 495: each amount is rounded down, so a few base units go to nobody.
    pub fn divide_rounding_down(&self, emission: Alpha, root_baseline: U96F32, root_sells: bool) -> Divided {
        let all = U96F32::from_int(emission.units());
        let [burned, recycled, owner, validators, server] = self.parts().map(|part| all.mul(fraction(part)));

        // Root's stakers are paid out of the validators' part.
        let root = all.mul(root_baseline).min(validators);
        let validator = validators.sub(root);

        // While root does not sell, its alpha is recycled instead.
        let round_down = |part: U96F32| Alpha::new(part.to_u64());
        let accrual = Accrual {
            owner: round_down(owner),
            server: round_down(server),
            validator: round_down(validator),
            root: if root_sells { round_down(root) } else { Alpha::ZERO },
            recycled: if root_sells { Alpha::ZERO } else { round_down(root) },
        };
        Divided { burned: round_down(burned), recycled: round_down(recycled), accrual }
    }

    /// [`Split::recycled`] under runtime 495.
    pub fn recycled_rounding_down(&self, emission: Alpha) -> Alpha {
        Alpha::new(U96F32::from_int(emission.units()).mul(fraction(self.recycle)).to_u64())
    }
}

/// The fraction of a subnet's alpha that root's stakers get under the default split, whatever the owner chooses.
pub fn root_baseline(root_proportion: U96F32) -> U96F32 {
    root_proportion.mul(fraction(Split::DEFAULT.validator))
}

/// A fraction from 0 to 1 in units of `1 / WHOLE`.
pub fn as_part(fraction: U96F32) -> u64 {
    fraction.mul(U96F32::from_int(WHOLE)).to_u64()
}

fn fraction(part: u64) -> U96F32 {
    U96F32::from_ratio(part, WHOLE)
}

/// Divides `budget` in proportion to `shares`, so that nothing is left over. All get 0 if all shares are 0.
///
/// Each amount is the difference between two rounded running sums. So it is less than one unit from the exact amount.
///
/// ```
/// assert_eq!(taonet_subnets::emission::split::apportion(10, &[1, 0, 1, 1]), [3, 0, 3, 4]);
/// ```
pub fn apportion(budget: u64, shares: &[u128]) -> Vec<u64> {
    let total: U256 = shares.iter().map(|share| U256::from(*share)).sum();
    let mut running = U256::ZERO;
    let mut given = 0;

    let mut amounts = Vec::with_capacity(shares.len());
    for &share in shares {
        // Skipping zero shares also avoids a division by a `total` of zero.
        if share == 0 {
            amounts.push(0);
            continue;
        }

        running += U256::from(share);
        let due: u64 = (U256::from(budget) * running / total).saturating_to();
        amounts.push(due - given);
        given = due;
    }
    amounts
}

/// Divides `budget` in proportion to `shares`, so that nothing is left over. All get 0 if all shares are 0.
///
/// Each amount is rounded down. The spare units go to the largest remainders; in a tie, to the larger share, and then
/// to the earlier one.
///
/// ```
/// assert_eq!(taonet_subnets::emission::split::largest_remainder(10, &[1, 0, 1, 1]), [4, 0, 3, 3]);
/// ```
pub fn largest_remainder(budget: u64, shares: &[u128]) -> Vec<u64> {
    let total: U256 = shares.iter().map(|share| U256::from(*share)).sum();
    let mut amounts = vec![0; shares.len()];
    let mut spare = budget;
    let mut remainders = Vec::new();

    // Skipping zero shares also avoids a division by a `total` of zero.
    for (index, &share) in shares.iter().enumerate().filter(|(_, share)| **share > 0) {
        let (amount, remainder) = (U256::from(budget) * U256::from(share)).div_rem(total);
        amounts[index] = amount.saturating_to();
        spare -= amounts[index];
        remainders.push((Reverse(remainder), Reverse(share), index));
    }

    remainders.sort_unstable();
    for (_, (.., index)) in (0..spare).zip(remainders) {
        amounts[index] += 1;
    }
    amounts
}

/// The numbers are those of subtensor's tests in `emission_weights.rs`, at commit 3106b7b5.
#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{SplitError::*, *};
    use crate::{
        amount::Tao,
        emission::{root_proportion, tao_weight},
    };

    const fn percent(number: u64) -> u64 {
        part_of_whole(number, 100)
    }

    const fn split(owner: u64, validator: u64) -> Split {
        Split::from_parts([0, 0, owner, validator, WHOLE - owner - validator])
    }

    /// The baseline for whole TAO on root, whole alpha issued, and a TAO weight in percent.
    fn baseline(root: u64, issued: u64, weight: u64) -> U96F32 {
        root_baseline(root_proportion(Tao::whole(root), tao_weight(percent(weight)), Alpha::whole(issued)))
    }

    #[test]
    fn the_default_is_that_of_the_public_network() {
        let parts = [0, 0, 3_320_329_489_486_196_244, 7_563_207_292_111_677_685, 7_563_207_292_111_677_686];
        assert_eq!(Split::DEFAULT.parts(), parts);
        assert_eq!(Split::with_owner_cut(0).parts(), [0, 0, 0, WHOLE / 2, WHOLE - WHOLE / 2]);
    }

    #[test]
    fn each_limit_includes_its_bound() {
        let destroying =
            |burn, recycle| Split { burn, recycle, miner: WHOLE - burn - recycle - 1, ..split(0, 1) };
        let usual = split(percent(10), percent(45));
        let table = [
            (destroying(WHOLE - 1, 0), Ok(())),
            (destroying(0, WHOLE - 1), Ok(())),
            (Split { burn: WHOLE, recycle: WHOLE, ..usual }, Err(NotWhole)),
            (split(percent(33), percent(34)), Ok(())),
            (split(percent(33) + 1, percent(34)), Err(TooMuchForOwner)),
            (split(0, percent(50)), Ok(())),
            (split(0, percent(50) + 1), Err(TooMuchForValidators)),
            (split(percent(33), percent(50)), Ok(())),
            (Split { miner: usual.miner - 1, ..usual }, Err(NotWhole)),
            (Split { miner: usual.miner + 1, ..usual }, Err(NotWhole)),
            (split(0, 0), Err(TooLittleForValidators)),
            (split(0, 1), Ok(())),
        ];
        for (split, expected) in table {
            assert_eq!(split.check(U96F32::ZERO), expected, "{split:?}");
        }
    }

    #[test]
    fn validators_must_keep_something_beside_root() {
        assert_eq!(baseline(100_000_000, 100_000_000, 18).mul(U96F32::from_int(100_000)).round(), 6_254);
        let large = baseline(5_443_000, 6_457_000, 18);
        assert_eq!(large.mul(U96F32::from_int(1_000)).round(), 54);
        let check = |validator| split(Split::DEFAULT.owner, validator).check(large);
        assert_eq!(check(part_of_whole(55, 1_000)), Ok(()));
        assert_eq!(check(part_of_whole(53, 1_000)), Err(TooLittleForValidators));
        assert_eq!((check(as_part(large)), check(as_part(large) + 1)), (Err(TooLittleForValidators), Ok(())));
        assert_eq!([U96F32::ZERO, U96F32::ONE].map(as_part), [0, WHOLE]);
    }

    #[test]
    fn root_gets_its_baseline_whatever_the_split() {
        let large = baseline(5_443_000, 6_457_000, 18);
        let accrual = |split: Split| split.divide(Alpha::whole(1), large, true).accrual;
        let usual = accrual(Split::DEFAULT).root;
        for validator in [45, 30, 10, 50, 20] {
            let Accrual { owner, server, validator: local, root, .. } =
                accrual(split(percent(10), percent(validator)));
            assert_eq!(root, usual);
            for (found, part) in
                [(owner, 10), (local.saturating_add(root), validator), (server, 90 - validator)]
            {
                assert!(found.units().abs_diff(part * 10_000_000) <= 2, "{found:?} is not {part} %");
            }
        }
        let capped = accrual(split(0, percent(1)));
        assert_eq!((capped.validator, capped.root), (Alpha::ZERO, Alpha::new(10_000_000)));
    }

    #[test]
    fn the_part_of_gamma_is_rounded_on_its_own() {
        let divide = |gamma| {
            let split = Split::from_parts([percent(28), 0, 0, percent(37), percent(35)]);
            let divided = Split { gamma, ..split }.divide(Alpha::new(10), U96F32::ZERO, true);
            [divided.burned, divided.accrual.validator, divided.accrual.server].map(Alpha::units)
        };
        // One remainder of 0.8 gets a spare unit, but two of 0.4 lose to the miners' 0.5.
        assert_eq!([0, percent(14)].map(divide), [[3, 4, 3], [2, 4, 4]]);
    }

    proptest! {
        #[test]
        fn the_parts_add_up_to_the_emission(
            emission in 0u64..=1_000_000_000, mut cuts: [u64; 4], baseline in 0u128..1 << 31, sells: bool,
        ) {
            cuts.sort_unstable();
            let [a, b, c, d] = cuts;
            let (split, emission) = (Split::from_parts([a, b - a, c - b, d - c, WHOLE - d]), Alpha::new(emission));
            let Divided { burned, recycled, accrual } = split.divide(emission, U96F32::from_bits(baseline), sells);
            let Accrual { owner, server, validator, root, recycled: unsold } = accrual;
            let sum: u64 = [burned, recycled, owner, server, validator, root, unsold].map(Alpha::units).iter().sum();
            prop_assert_eq!(sum, emission.units());
            prop_assert_eq!(recycled, split.recycled(emission));
        }

        #[test]
        fn a_budget_is_used_up(
            budget: u64, shares in prop::collection::vec(prop_oneof![Just(0), any::<u128>()], 0..9),
        ) {
            for amounts in [apportion(budget, &shares), largest_remainder(budget, &shares)] {
                let expected = if shares.iter().any(|share| *share > 0) { budget } else { 0 };
                prop_assert_eq!(amounts.iter().sum::<u64>(), expected);
                prop_assert!(shares.iter().zip(amounts).all(|(share, amount)| *share > 0 || amount == 0));
            }
        }
    }

    #[test]
    fn spare_units_go_to_the_largest_remainder_and_then_to_the_larger_share() {
        assert_eq!(largest_remainder(3, &[6, 1, 3]), [2, 0, 1]);
        assert_eq!(largest_remainder(2, &[1, 3]), [0, 2]);
    }
}
