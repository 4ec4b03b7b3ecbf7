//! How the runtimes 425 and 495 pay validators and their parents (docs/old-releases.md).
//!
//! They differ from today's rules in these points:
//! 1. A dividend is shared with the parents first, and rounded down. Each hotkey's sum is then split into an alpha part
//!    and a root part by that hotkey's own stakes, so a childkey take forgets which stake has earned it.
//! 2. Payments are rounded down, so a few base units go to nobody.
//! 3. Validators get the miners' alpha only if no miner has earned anything.
//! 4. Under runtime 425, a hotkey needs no UID on root to be paid for its root part.
//! 5. Under runtime 495, the childkey take is not shared with those who staked to the child.
//!
//! `chain/src/old_rules/dividends.rs` calls these functions in this order: `self_contribution` and `share_with_parents`
//! for each validator; `validator_alpha` and `split_by_stake` for all hotkeys together; then `split_childkey_take` and
//! `split_take` for each payment. Runtime 495 uses `split_among_members` in place of `split_by_stake`. The first
//! computes the alpha part first and the second the root part, so they round differently.

use super::{ChildTerms, Dividends, Earned, HotkeyStake};
use crate::{amount::Alpha, emission::fraction_of_u16, fixed::U96F32};

/// The alpha that validators share. It includes the miners' alpha (`server`) if no miner has earned any incentive.
pub fn validator_alpha(server: Alpha, validator: Alpha, incentives: impl IntoIterator<Item = u64>) -> Alpha {
    let no_miner_earned = incentives.into_iter().all(|incentive| incentive == 0);
    if no_miner_earned { validator.saturating_add(server) } else { validator }
}

/// Divides two amounts among `hotkeys`: `validator` is paid for alpha stake, and `root` for root stake.
pub fn split_by_stake(
    validator: Alpha,
    root: Alpha,
    tao_weight: U96F32,
    hotkeys: &[Earned],
) -> Vec<Dividends> {
    let parts: Vec<Dividends> =
        hotkeys.iter().map(|hotkey| split_by_kind_of_stake(hotkey, tao_weight)).collect();
    by_parts(validator, root, &parts)
}

/// Like [`split_by_stake`], but each hotkey comes with whether it is a member of root. The root part of any other
/// hotkey is dropped, and does not add to its alpha part.
pub fn split_among_members(
    validator: Alpha,
    root: Alpha,
    tao_weight: U96F32,
    hotkeys: &[(Earned, bool)],
) -> Vec<Dividends> {
    let part = |(Earned { dividend, stake }, is_member): &(Earned, bool)| {
        let dividend = U96F32::from_int(*dividend);
        let alpha = U96F32::from_int(stake.alpha.units());
        let all = alpha.add(U96F32::from_int(stake.root.units()).mul(tao_weight));

        let alpha = if all == U96F32::ZERO { dividend } else { dividend.mul(alpha.div(all)) };
        let root = if *is_member { dividend.sub(alpha) } else { U96F32::ZERO };
        Dividends { alpha, root, ..Dividends::default() }
    };

    by_parts(validator, root, &Vec::from_iter(hotkeys.iter().map(part)))
}

/// Divides `validator` in proportion to the alpha parts, and `root` in proportion to the root parts.
fn by_parts(validator: Alpha, root: Alpha, parts: &[Dividends]) -> Vec<Dividends> {
    let total = |part: fn(&Dividends) -> U96F32| parts.iter().map(part).fold(U96F32::ZERO, U96F32::add);
    let all_alpha = total(|part| part.alpha);
    let all_root = total(|part| part.root);

    let validator = U96F32::from_int(validator.units());
    let root = U96F32::from_int(root.units());
    parts
        .iter()
        .map(|part| Dividends {
            alpha: validator.mul(part.alpha.div(all_alpha)),
            root: root.mul(part.root.div(all_root)),
            ..Dividends::default()
        })
        .collect()
}

/// A hotkey's dividend, split in proportion to its alpha and its weighted root stake.
fn split_by_kind_of_stake(hotkey: &Earned, tao_weight: U96F32) -> Dividends {
    let root_stake = U96F32::from_int(hotkey.stake.root.units()).mul(tao_weight);
    let all_stake = U96F32::from_int(hotkey.stake.alpha.units()).add(root_stake);
    let dividend = U96F32::from_int(hotkey.dividend);
    let root = dividend.mul(root_stake.div(all_stake));
    Dividends { alpha: dividend.sub(root), root, ..Dividends::default() }
}

/// Splits a dividend into the validator's take and the rest, which goes to the nominators. `take` is in 65,535ths.
pub fn split_take(dividend: U96F32, take: u16) -> (Alpha, Alpha) {
    let kept = fraction_of_u16(take).mul(dividend);
    (Alpha::new(kept.to_u64()), Alpha::new(dividend.sub(kept).to_u64()))
}

/// Splits a payment into the childkey take and the rest. `fraction` is the part of the hotkey's dividend that came from
/// its [`childkey_take`].
pub fn split_childkey_take(payment: U96F32, fraction: U96F32) -> (Alpha, U96F32) {
    let rest = payment.sub(fraction.min(U96F32::ONE).mul(payment));
    (Alpha::new(payment.to_u64().saturating_sub(rest.to_u64())), rest)
}

impl HotkeyStake {
    /// The stake weight of the given proportion of this stake: `proportion * (alpha + root * tao_weight)`.
    fn contribution(self, proportion: U96F32, tao_weight: U96F32) -> U96F32 {
        let alpha = U96F32::from_int(self.alpha.units()).mul(proportion);
        alpha.add(U96F32::from_int(self.root.units()).mul(proportion).mul(tao_weight))
    }
}

/// A hotkey that lends stake to another hotkey, its child.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Parent {
    /// The parent's whole stake.
    pub stake: HotkeyStake,
    /// The proportion of its stake that the parent lends to the child; `u64::MAX` means 100 %.
    pub proportion: u64,
    /// Whether parent and child belong to the same coldkey, in which case nothing is deducted from the parent's share.
    pub same_owner: bool,
}

/// One hotkey's dividend after its parents got their shares.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SharedDividend {
    /// For each parent, in the order given.
    pub parents: Vec<Alpha>,
    /// For the hotkey itself, including its take of each parent's share.
    pub own: Alpha,
    /// Alpha to recycle.
    pub recycled: Alpha,
}

/// The stake weight that a hotkey keeps for itself after lending to its children, rounded down to base units.
/// `to_children` lists the proportion that is lent to each child, where `u64::MAX` means everything.
pub fn self_contribution(stake: HotkeyStake, to_children: &[u64], tao_weight: U96F32) -> u64 {
    let kept = to_children
        .iter()
        .fold(U96F32::ONE, |kept, &proportion| kept.sub(U96F32::from_ratio(proportion, u64::MAX)));
    stake.contribution(kept, tao_weight).to_u64()
}

/// Shares `dividend` between a hotkey and its parents. `own` is the hotkey's [`self_contribution`].
pub fn share_with_parents(dividend: u64, own: u64, parents: &[Parent], terms: &ChildTerms) -> SharedDividend {
    share_and_take(dividend, own, parents, terms).0
}

/// What the hotkey takes from the shares of its parents in [`share_with_parents`].
pub fn childkey_take(dividend: u64, own: u64, parents: &[Parent], terms: &ChildTerms) -> Alpha {
    share_and_take(dividend, own, parents, terms).1
}

/// Returns the result of [`share_with_parents`], and that of [`childkey_take`].
fn share_and_take(
    dividend: u64,
    own: u64,
    parents: &[Parent],
    terms: &ChildTerms,
) -> (SharedDividend, Alpha) {
    // The dividend is divided by the stake weight that the hotkey and each parent have contributed.
    let contributions: Vec<U96F32> = parents
        .iter()
        .map(|parent| {
            parent.stake.contribution(U96F32::from_ratio(parent.proportion, u64::MAX), terms.tao_weight)
        })
        .collect();
    let total = contributions.iter().fold(U96F32::from_int(own), |sum, &part| sum.add(part));

    let dividend = U96F32::from_int(dividend);
    let mut left = dividend;
    let mut taken = U96F32::ZERO;
    let mut payout = SharedDividend::default();
    for (parent, contribution) in parents.iter().zip(contributions) {
        let share = dividend.mul(contribution.div(total));
        left = left.sub(share);
        let ParentShare { paid, take, recycled } = split_share(share, parent.same_owner, terms);
        taken = taken.add(take);
        payout.recycled = payout.recycled.saturating_add(Alpha::new(recycled.to_u64()));
        payout.parents.push(Alpha::new(paid.to_u64()));
    }

    payout.own = Alpha::new(left.add(taken).to_u64());
    (payout, Alpha::new(taken.to_u64()))
}

/// Where a parent's share of a dividend goes.
struct ParentShare {
    /// What the parent gets.
    paid: U96F32,
    /// What the child takes.
    take: U96F32,
    recycled: U96F32,
}

/// Makes the deductions from a parent's share. There are none if parent and child have the same owner.
fn split_share(share: U96F32, same_owner: bool, terms: &ChildTerms) -> ParentShare {
    if same_owner {
        return ParentShare { paid: share, take: U96F32::ZERO, recycled: U96F32::ZERO };
    }

    let recycled = U96F32::from_ratio(terms.burn, u64::MAX).mul(share);
    let take = fraction_of_u16(terms.take).mul(share);
    ParentShare { paid: share.sub(recycled).sub(take), take, recycled }
}
