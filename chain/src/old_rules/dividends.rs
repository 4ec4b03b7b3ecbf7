//! How the runtimes 425 and 495 divide and pay the dividends of an epoch. [`old`] has their arithmetic.
//!
//! They differ from `step/payout.rs` in these points:
//! 1. Sharing with parents only changes the proportions in which the validators' alpha is divided; the full amount is
//!    always paid. However, the parameter `ck_burn` counts some of the paid alpha as recycled, which lowers
//!    `alpha_out`. Stakers can therefore own more alpha than `alpha_out`.
//! 2. Alpha that no validator earns stays in `alpha_out`. Only root's part is recycled, and only under runtime 495.
//! 3. The payment code also runs for neurons without a dividend, with an amount of 0. As a side effect, a root dividend
//!    rate (claimable alpha per TAO of root stake) is stored for every hotkey, even if the rate is 0.
//! 4. Under runtime 425, the dividend of a validator without stakers goes to whoever stakes with it next, unless
//!    `payout_rule` is `fair`.
//! 5. Under runtime 495, the part of a payment that comes from the childkey take goes to the validator's owner alone,
//!    and last.
//!
//! [`old`]: taonet_subnets::emission::dividends::old

use super::{Change, predates};
use crate::{
    crypto::AccountId,
    extensions::hooks,
    ledger::{
        added_params::runtime,
        children::{self, Link},
        claims, collateral,
        epochs::Earnings,
        neurons, params,
        stakes::{self, root_stake},
        subnets::{self, Pending, ROOT},
    },
    state::{Overlay, StateRead},
    step::observer::{Payment, StepEvent, StepObserver},
};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        dividends::{
            ChildTerms, Dividends, Earned, HotkeyStake,
            old::{
                Parent, childkey_take, self_contribution, share_with_parents, split_among_members,
                split_by_stake, split_childkey_take, split_take, validator_alpha,
            },
        },
        tao_weight,
    },
    fixed::U96F32,
};

flags! {
    /// The cut of a subnet without an owner stays in `alpha_out`.
    keeps_cut_without_owner before DividendsBySource;
    /// The event with the miners' incentives comes after those of the payments.
    reports_incentives_last before ExactIncentives;
    /// Under Null consensus too, the reward of a hotkey's only staker buys new shares.
    always_buys_shares before ExactShares;
}

/// What each validator and each parent is paid.
pub(crate) fn divide(
    state: &mut Overlay<'_>,
    netuid: u16,
    pending: &Pending,
    earnings: &[Earnings],
    observer: &mut dyn StepObserver,
) -> Option<BTreeMap<AccountId, Dividends>> {
    if !predates(state, Change::DividendsBySource) {
        return None;
    }

    // A validator that has borrowed stake weight shares its dividend with the lenders. Most have borrowed none.
    let shared = share(state, netuid, earnings, observer);
    recycle_shared(state, netuid, shared.recycled, observer);

    // A validator has stakers on this subnet and on root, so its dividend is split between the two groups.
    let mut dividends = dividends(state, netuid, pending, earnings, &shared.by_hotkey, observer);
    if runtime(state).baskets && dividends.values().all(|dividend| dividend.root.to_u64() == 0) {
        recycle_root_part(state, netuid, pending.root, observer);
    }

    for (hotkey, dividend) in &mut dividends {
        dividend.for_owner = shared.childkey_fraction(hotkey);
    }
    Some(dividends)
}

/// Dividends after they were shared with parents, the hotkeys that lend stake weight to a validator.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    /// The dividends of the subnet's hotkeys and of their parents.
    pub(crate) by_hotkey: BTreeMap<AccountId, u64>,
    /// The commissions that validators have taken from their parents, if these go to the validator's owner alone.
    pub(crate) taken: BTreeMap<AccountId, Alpha>,
    /// The recycled alpha.
    pub(crate) recycled: Alpha,
}

impl Shared {
    fn pay(&mut self, hotkey: AccountId, amount: u64) {
        let sum = self.by_hotkey.entry(hotkey).or_default();
        *sum = sum.saturating_add(amount);
    }

    /// The part of a hotkey's dividend that is a commission from its parents.
    fn childkey_fraction(&self, hotkey: &AccountId) -> U96F32 {
        match self.taken.get(hotkey).zip(self.by_hotkey.get(hotkey)) {
            Some((taken, dividend)) => U96F32::from_ratio(taken.units(), *dividend),
            None => U96F32::ZERO,
        }
    }
}

/// Counts a part of the shared dividends as recycled. As in subtensor, that alpha is paid all the same.
fn recycle_shared(state: &mut Overlay<'_>, netuid: u16, amount: Alpha, observer: &mut dyn StepObserver) {
    subnets::update(state, netuid, |subnet| {
        subnet.recycle(amount);
        subnet.totals.recycled_and_paid = subnet.totals.recycled_and_paid.saturating_add(amount);
    });

    if !amount.is_zero() {
        observer.note(StepEvent::Recycled { netuid, amount });
    }
}

/// Shares the dividends of an epoch with parents.
pub(crate) fn share(
    state: &dyn StateRead,
    netuid: u16,
    earnings: &[Earnings],
    observer: &mut dyn StepObserver,
) -> Shared {
    let mut shared = Shared::default();

    for earned in earnings {
        let parents = children::counted_parents(state, netuid, &earned.hotkey);
        if earned.dividend > 0 && !parents.is_empty() {
            observer.note(share_one(state, netuid, earned, &parents, &mut shared));
            continue;
        }

        // There is no dividend or no parent, so nothing is shared and the stakes need not be read.
        for (_, parent) in &parents {
            shared.pay(*parent, 0);
        }
        shared.pay(earned.hotkey, earned.dividend);
    }
    shared
}

/// Shares the dividend of one validator with its parents, in proportion to the stake that each has lent it.
fn share_one(
    state: &dyn StateRead,
    netuid: u16,
    earned: &Earnings,
    links: &[Link],
    shared: &mut Shared,
) -> StepEvent {
    let Earnings { hotkey, dividend, .. } = earned;
    let network = params::network(state);
    let tao_weight = tao_weight(network.tao_weight);
    let owner = stakes::owner(state, hotkey);

    let stake = |hotkey: &AccountId| HotkeyStake {
        alpha: stakes::hotkey_total(state, netuid, hotkey),
        root: root_stake(state, hotkey),
    };
    let parent = |(proportion, parent): &Link| Parent {
        stake: stake(parent),
        proportion: *proportion,
        same_owner: stakes::owner(state, parent) == owner,
    };
    let parents: Vec<Parent> = links.iter().map(parent).collect();

    // The validator's own part is its stake, without what it has lent on to children of its own.
    let lent: Vec<u64> =
        children::counted_children(state, netuid, hotkey).iter().map(|link| link.0).collect();
    let own = self_contribution(stake(hotkey), &lent, tao_weight);

    // It also takes a commission from its parents' parts.
    let take = children::take(state, netuid, hotkey);
    let terms = ChildTerms { take, burn: network.ck_burn, tao_weight };
    let payout = share_with_parents(*dividend, own, &parents, &terms);
    if take > 0 && runtime(state).childkey_take_to_owner {
        shared.taken.insert(*hotkey, childkey_take(*dividend, own, &parents, &terms));
    }

    let parents: Vec<_> = links.iter().map(|(_, parent)| *parent).zip(payout.parents).collect();
    for (parent, paid) in &parents {
        shared.pay(*parent, paid.units());
    }
    shared.pay(*hotkey, payout.own.units());
    shared.recycled = shared.recycled.saturating_add(payout.recycled);

    StepEvent::Shared { netuid, child: *hotkey, parents, kept: payout.own, recycled: payout.recycled }
}

/// Converts each hotkey's dividend into two payments: one for its alpha stake and one for its root stake.
fn dividends(
    state: &dyn StateRead,
    netuid: u16,
    pending: &Pending,
    earnings: &[Earnings],
    by_hotkey: &BTreeMap<AccountId, u64>,
    observer: &mut dyn StepObserver,
) -> BTreeMap<AccountId, Dividends> {
    let earned = |(hotkey, &dividend): (&AccountId, &u64)| {
        // The stake does not matter for a dividend of 0.
        let stake = match dividend {
            0 => HotkeyStake { alpha: Alpha::ZERO, root: Tao::ZERO },
            _ => HotkeyStake {
                alpha: stakes::hotkey_total(state, netuid, hotkey),
                root: root_stake(state, hotkey),
            },
        };
        Earned { dividend, stake }
    };
    let hotkeys: Vec<Earned> = by_hotkey.iter().map(earned).collect();

    // If no miner has earned anything, the validators get the miners' alpha too.
    let incentives = earnings.iter().map(|earned| earned.incentive.units());
    let validators = validator_alpha(pending.server, pending.validator, incentives);
    let weight = tao_weight(params::network(state).tao_weight);

    // From runtime 495 on, only validators with a UID on root share in root's alpha.
    let split = if runtime(state).baskets {
        let with_membership = |(earned, hotkey): (&Earned, &AccountId)| {
            (*earned, earned.dividend > 0 && neurons::uid(state, ROOT, hotkey).is_some())
        };
        let hotkeys = Vec::from_iter(hotkeys.iter().zip(by_hotkey.keys()).map(with_membership));
        split_among_members(validators, pending.root, weight, &hotkeys)
    } else {
        split_by_stake(validators, pending.root, weight, &hotkeys)
    };

    let all = by_hotkey.keys().zip(hotkeys).zip(&split);
    for ((hotkey, earned), dividends) in all.filter(|((_, earned), _)| earned.dividend > 0) {
        observer.note(StepEvent::Earned { netuid, hotkey: *hotkey, earned, dividends: *dividends });
    }
    by_hotkey.keys().copied().zip(split).collect()
}

/// Recycles the alpha that was set aside for root, because no validator on root has earned any of it.
fn recycle_root_part(state: &mut Overlay<'_>, netuid: u16, amount: Alpha, observer: &mut dyn StepObserver) {
    if !amount.is_zero() {
        subnets::update(state, netuid, |subnet| subnet.recycle(amount));
        observer.note(StepEvent::Paid { netuid, payment: Payment::RootRecycled, hotkey: None, amount });
    }
}

/// Pays the dividends of all validators, then their root dividends. Returns false if today's rules apply instead.
pub(crate) fn pay(
    state: &mut Overlay<'_>,
    netuid: u16,
    dividends: &BTreeMap<AccountId, Dividends>,
    observer: &mut dyn StepObserver,
) -> bool {
    if !predates(state, Change::DividendsBySource) {
        return false;
    }

    let mut paid = |payment, hotkey: &AccountId, amount: Alpha| {
        if !amount.is_zero() {
            observer.note(StepEvent::Paid { netuid, payment, hotkey: Some(*hotkey), amount });
        }
    };

    let mut for_stakers = Vec::new();
    let mut for_root = Vec::new();

    // The validator's owner keeps a commission, the *take*. The stakers get the rest.
    for (hotkey, dividend) in dividends {
        let (from_parents, shared) = split_childkey_take(dividend.alpha, dividend.for_owner);
        let (mut take, mut rest) = without_take(state, hotkey, shared);

        // Without stakers, the rest would go to whoever stakes next. Newer rules give it to the owner.
        let has_stakers = rest.is_zero() || !stakes::share_pool(state, netuid, hotkey).denominator.is_zero();
        if !has_stakers
            && (runtime(state).owner_without_stakers
                || params::network(state).payout().pays_owner_without_stakers())
        {
            take = take.saturating_add(rest);
            rest = Alpha::ZERO;
        }

        // The order matters: the take is staked first, so it shares in `rest`, and `from_parents` does not.
        pay_take(state, netuid, hotkey, take);
        stakes::distribute(state, netuid, hotkey, rest);
        pay_take(state, netuid, hotkey, from_parents);
        let own = take.saturating_add(from_parents);
        // This may lock a part of `own` as collateral. That part is staked with the hotkey already.
        collateral::settle(state, netuid, hotkey, Alpha::new(dividend.alpha.to_u64()), own);

        paid(Payment::Take, hotkey, own);
        paid(Payment::Stakers, hotkey, rest);
        for_stakers.push((*hotkey, rest));
    }

    // Root's stakers hold TAO, so their alpha cannot be added to their stake. It waits until they claim it.
    for (hotkey, dividend) in dividends {
        let (from_parents, shared) = split_childkey_take(dividend.root, dividend.for_owner);
        let (take, rest) = without_take(state, hotkey, shared);
        let take = take.saturating_add(from_parents);
        pay_take(state, netuid, hotkey, take);
        collateral::settle(state, netuid, hotkey, Alpha::new(dividend.root.to_u64()), take);

        // Credit even an amount of 0, so that every hotkey gets a stored rate, as in subtensor.
        claims::credit(state, netuid, hotkey, rest);

        paid(Payment::RootTake, hotkey, take);
        paid(Payment::RootStakers, hotkey, rest);
        for_root.push(rest);
    }

    hooks::record_dividends(state, netuid, for_stakers.into_iter().zip(for_root));
    true
}

/// Splits a dividend into the hotkey's take and the rest.
fn without_take(state: &dyn StateRead, hotkey: &AccountId, dividend: U96F32) -> (Alpha, Alpha) {
    if dividend == U96F32::ZERO {
        return (Alpha::ZERO, Alpha::ZERO);
    }
    split_take(dividend, stakes::take(state, hotkey).unwrap_or(stakes::DEFAULT_TAKE))
}

/// Pays the take to a hotkey's owner, as stake.
fn pay_take(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, take: Alpha) {
    if let Some(coldkey) = stakes::owner(state, hotkey).filter(|_| !take.is_zero()) {
        stakes::increase(state, netuid, hotkey, &coldkey, take);
    }
}
