//! How an epoch pays validators, their parent hotkeys and their nominators (emission.md section 8).
//!
//! Rules:
//! 1. A hotkey earns its dividend with `own stake - stake lent to children + stake lent by parents`. Each parent gets a
//!    share of the dividend in proportion to the stake that it lent, and the hotkey keeps the rest. If a parent has a
//!    different owner, two amounts are deducted from the parent's share: the hotkey's childkey take, and an optional
//!    part that the chain recycles.
//! 2. Each of these amounts has an alpha *portion* and a root portion, in proportion to the alpha stake and the
//!    weighted root stake that have earned it. There is a root portion only if the holder of that stake has a UID on
//!    root.
//! 3. The portions only serve as weights. The alpha that the subnet has set aside for validators is divided among the
//!    alpha portions, and the alpha for root among the root portions. No unit is lost.
//! 4. A childkey take is paid like a dividend on the child's alpha stake, even if it comes from root's alpha.
//! 5. A validator keeps its take of both payments; the rest goes to everyone who staked to it.
//!
//! `chain/src/step/payout.rs` calls [`share`] for each validator, [`divide`] for all hotkeys together, and then
//! [`take_of`] for each payment.
//!
//! Fixed-point `mul` rounds down, `sub` stops at 0, and `div` by 0 gives 0. The order of operations is part of
//! consensus.

pub mod old;

use super::{fraction_of_u16, split::largest_remainder};
use crate::amount::{Alpha, Tao};
use crate::fixed::U96F32;

/// The stake of a hotkey.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HotkeyStake {
    /// Alpha of the subnet.
    pub alpha: Alpha,
    /// TAO on root.
    pub root: Tao,
}

/// A hotkey whose stake earns a dividend.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holder {
    /// Its whole stake, including what it has lent.
    pub stake: HotkeyStake,
    /// Whether it has a UID on root.
    pub is_on_root: bool,
}

impl Holder {
    /// The stake weight of a proportion of this stake.
    fn weight(&self, proportion: U96F32, tao_weight: U96F32) -> U96F32 {
        let alpha = U96F32::from_int(self.stake.alpha.units());
        let root = U96F32::from_int(self.stake.root.units()).mul(tao_weight);
        alpha.mul(proportion).add(root.mul(proportion))
    }

    /// Divides an amount that this stake has earned (rule 2).
    fn portions(&self, whole: U96F32, tao_weight: U96F32) -> Portions {
        let alpha_stake = U96F32::from_int(self.stake.alpha.units());
        let alpha = whole.mul(alpha_stake.div(self.weight(U96F32::ONE, tao_weight)));
        let root = if self.is_on_root { whole.sub(alpha) } else { U96F32::ZERO };
        Portions { whole, alpha, root }
    }
}

/// A parent: a hotkey that lends stake to another hotkey, its child.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lender {
    /// The parent's stake.
    pub holder: Holder,
    /// The proportion of that stake which it lends to the child; `u64::MAX` means 100 %.
    pub proportion: u64,
    /// Whether parent and child belong to the same coldkey, in which case nothing is deducted from the parent's share.
    pub same_owner: bool,
}

/// The deductions from a parent's share, if parent and child have different owners.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ChildTerms {
    /// The child's take, in 65,535ths.
    pub take: u16,
    /// The proportion that is recycled; `u64::MAX` means 100 %.
    pub burn: u64,
    /// The weight of root stake, from [`tao_weight`](super::tao_weight).
    pub tao_weight: U96F32,
}

/// A part of a dividend, and its two portions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Portions {
    /// The part itself. It exceeds the sum of the portions if root stake without a UID has earned some of it.
    pub whole: U96F32,
    /// What alpha stake has earned.
    pub alpha: U96F32,
    /// What stake on root has earned.
    pub root: U96F32,
}

impl Portions {
    /// Adds another part.
    pub fn add(&mut self, other: Portions) {
        self.whole = self.whole.add(other.whole);
        self.alpha = self.alpha.add(other.alpha);
        self.root = self.root.add(other.root);
    }
}

/// The parts of dividends that belong to one hotkey.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Claim {
    /// What its own stake has earned, with itself or with its children.
    pub earned: Portions,
    /// Its childkey take of what its parents have earned.
    pub taken: Portions,
}

impl Claim {
    /// The sum of both parts, rounded down.
    pub fn whole(&self) -> u64 {
        self.earned.whole.add(self.taken.whole).to_u64()
    }
}

/// One validator's dividend after its parents got their shares.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shared {
    /// For each parent, in the order given.
    pub parents: Vec<Portions>,
    /// For the validator itself.
    pub own: Claim,
    /// For nobody.
    pub recycled: Portions,
}

/// Shares a validator's `dividend` with its parents. `lent` has the proportion of the validator's own stake that it
/// lends to each of its children, where `u64::MAX` means everything.
pub fn share(
    dividend: u64,
    validator: &Holder,
    lent: &[u64],
    parents: &[Lender],
    terms: &ChildTerms,
) -> Shared {
    let ChildTerms { take, burn, tao_weight } = *terms;
    let fraction = |proportion: u64| U96F32::from_ratio(proportion, u64::MAX);

    // The dividend is divided by the stake weight that the validator and each parent have contributed.
    let kept = lent.iter().fold(U96F32::ONE, |kept, &proportion| kept.sub(fraction(proportion)));
    let own_weight = validator.weight(kept, tao_weight);
    let weight_of = |parent: &Lender| parent.holder.weight(fraction(parent.proportion), tao_weight);
    let total = parents.iter().map(weight_of).fold(own_weight, U96F32::add);

    let dividend = U96F32::from_int(dividend);
    let mut left = dividend;
    let mut shared = Shared::default();
    for parent in parents {
        let portions = |amount| parent.holder.portions(amount, tao_weight);
        let mut earned = dividend.mul(weight_of(parent).div(total));
        left = left.sub(earned);

        if !parent.same_owner {
            let recycled = fraction(burn).mul(earned);
            let taken = fraction_of_u16(take).mul(earned);
            earned = earned.sub(recycled).sub(taken);
            shared.recycled.add(portions(recycled));
            shared.own.taken.add(portions(taken));
        }
        shared.parents.push(portions(earned));
    }

    // The validator gets the rest. If only its parents have contributed, that rest is rounding, and is dropped.
    if total == U96F32::ZERO && validator.weight(U96F32::ONE, tao_weight) == U96F32::ZERO {
        shared.own.earned = Portions { whole: left, alpha: left, root: U96F32::ZERO };
    } else if total == U96F32::ZERO || own_weight > U96F32::ZERO {
        shared.own.earned = validator.portions(left, tao_weight);
    }
    shared
}

/// A hotkey's dividend and the stake that earned it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Earned {
    /// The hotkey's dividend, after its parents have received their shares.
    pub dividend: u64,
    /// The hotkey's current stake.
    pub stake: HotkeyStake,
}

/// What a hotkey is paid, in alpha with 32 fraction bits. Only older runtimes have fractions of a unit here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Dividends {
    /// The payment for the hotkey's alpha stake.
    pub alpha: U96F32,
    /// The payment for the hotkey's root stake.
    pub root: U96F32,
    /// The fraction of both that goes to the hotkey's owner alone. Only runtime 495 pays its childkey take so.
    pub for_owner: U96F32,
}

/// Divides the alpha for `validators` and for `root` among the `claims` (rules 3 and 4). The portions of `recycled`
/// take part too, but nobody gets their alpha.
pub fn divide(validators: Alpha, root: Alpha, claims: &[Claim], recycled: Portions) -> Vec<Dividends> {
    let of_alpha =
        claims.iter().map(|claim| claim.earned.alpha.add(claim.taken.alpha)).chain([recycled.alpha]);
    let for_alpha = largest_remainder(validators.units(), &Vec::from_iter(of_alpha.map(U96F32::to_bits)));

    let of_root =
        claims.iter().flat_map(|claim| [claim.earned.root, claim.taken.root]).chain([recycled.root]);
    let for_root = largest_remainder(root.units(), &Vec::from_iter(of_root.map(U96F32::to_bits)));

    let (for_root, _recycled) = for_root.as_chunks();
    let dividends = |(&alpha, &[root, taken]): (&u64, &[u64; 2])| Dividends {
        alpha: U96F32::from_int(alpha.saturating_add(taken)),
        root: U96F32::from_int(root),
        ..Dividends::default()
    };
    for_alpha.iter().zip(for_root).map(dividends).collect()
}

/// The part of a payment that a validator keeps. `take` is in 65,535ths.
pub fn take_of(payment: Alpha, take: u16) -> Alpha {
    Alpha::new(fraction_of_u16(take).mul(U96F32::from_int(payment.units())).to_u64())
}

/// The fraction of an epoch's miner incentive that was withheld from the owner's keys; 0 without any incentive.
pub fn miner_burned(withheld: u64, incentives: u64) -> U96F32 {
    U96F32::from_ratio(withheld, incentives)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const HALF: U96F32 = U96F32::from_bits(1 << 31);

    fn holder(alpha: u64, root: u64, is_on_root: bool) -> Holder {
        Holder { stake: HotkeyStake { alpha: Alpha::new(alpha), root: Tao::new(root) }, is_on_root }
    }

    /// What a parent and its child get of 1,000 for validators and 600 for root, each as alpha and root. The child has
    /// 1,000 alpha and takes a fifth, and the parent lends it everything.
    fn paid(parent: Holder, burn: u64) -> [[u64; 2]; 2] {
        let lender = Lender { holder: parent, proportion: u64::MAX, same_owner: false };
        let terms = ChildTerms { take: u16::MAX / 5, burn, tao_weight: HALF };
        let shared = share(4_000_000, &holder(1_000, 0, false), &[], &[lender], &terms);

        let claims = [Claim { earned: shared.parents[0], ..Claim::default() }, shared.own];
        let paid = divide(Alpha::new(1_000), Alpha::new(600), &claims, shared.recycled);
        [0, 1].map(|index| [paid[index].alpha.to_u64(), paid[index].root.to_u64()])
    }

    #[test]
    fn a_childkey_take_comes_from_the_budget_of_the_stake_that_earned_it() {
        assert_eq!(paid(holder(3_000, 0, true), 0), [[600, 0], [400, 0]]);
        assert_eq!(paid(holder(0, 6_000, true), 0), [[0, 480], [1_120, 0]]);
        assert_eq!(paid(holder(0, 6_000, false), 0), [[0, 0], [1_000, 0]]);
    }

    #[test]
    fn what_the_chain_recycles_of_a_parents_share_is_not_paid() {
        assert_eq!(paid(holder(3_000, 0, true), u64::MAX / 5 * 2), [[300, 0], [400, 0]]);
        assert_eq!(paid(holder(0, 6_000, true), u64::MAX / 2), [[0, 180], [1_120, 0]]);
    }

    #[test]
    fn a_validator_without_any_stake_is_paid_as_if_for_alpha() {
        let shared = share(7, &Holder::default(), &[], &[], &ChildTerms::default());
        assert_eq!(divide(Alpha::new(9), Alpha::new(5), &[shared.own], shared.recycled)[0].alpha.to_u64(), 9);
    }

    proptest! {
        #[test]
        fn both_budgets_are_paid_to_the_last_unit(
            validators in 0u64..1 << 50,
            root in 0u64..1 << 50,
            stakes in prop::collection::vec((1u64 << 30..1 << 50, 1u64 << 30..1 << 50), 1..9),
        ) {
            let terms = ChildTerms { tao_weight: HALF, ..ChildTerms::default() };
            let claim = |&(alpha, root): &(u64, u64)| share(1 << 40, &holder(alpha, root, true), &[], &[], &terms).own;
            let claims = Vec::from_iter(stakes.iter().map(claim));
            let paid = divide(Alpha::new(validators), Alpha::new(root), &claims, Portions::default());
            prop_assert_eq!(paid.iter().map(|paid| paid.alpha.to_u64()).sum::<u64>(), validators);
            prop_assert_eq!(paid.iter().map(|paid| paid.root.to_u64()).sum::<u64>(), root);
        }
    }
}
