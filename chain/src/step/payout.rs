//! The epoch of a subnet and its payments (emission.md section 8).
//!
//! A participant has two keys: a *hotkey* does the work, and a *coldkey* owns it and gets its rewards. A miner's reward
//! is its *incentive*, and a validator's is its *dividend*. Both arrive as *stake*: alpha that a coldkey holds with a
//! hotkey.
//!
//! Rules, in the order of the payments:
//! 1. The owner gets the owner's cut, as stake with the owner's hotkey.
//! 2. A miner's coldkey gets the incentive as stake with the miner's hotkey, or with another hotkey that the coldkey
//!    chose. The subnet owner's own hotkeys get no incentive: their incentive is recycled or burned.
//! 3. Validators get their take (commission) as stake. The validator's stakers share the rest of the dividend: their
//!    stakes grow. If the validator has no stakers, its owner gets the rest too.
//! 4. Validators also get their take of the root dividends. The rest goes into the validator's basket, for those who
//!    stake with it on the root subnet.
//!
//! Rules for dividends (emission.md sections 8.2 and 8.3):
//! 5. The dividend of a hotkey is first shared with its *parents*, the hotkeys that lend it stake weight.
//! 6. Validators share all alpha of miners and validators that no miner has earned.
//! 7. Alpha that nobody earns is recycled.

use super::{Payment, StepEvent, StepObserver};
use crate::{
    crypto::AccountId,
    event::Event,
    extensions::{hooks, lifecycle},
    ledger::{
        children::{self, Link},
        claims, collateral,
        epochs::{Earnings, EpochFunction},
        locks, neurons, params,
        stakes::{self, root_stake},
        subnets::{self, Pending, ROOT},
    },
    old_rules,
    state::{Overlay, StateRead},
};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::Alpha,
    emission::{
        dividends::{
            self, ChildTerms, Claim, Dividends, Earned, Holder, HotkeyStake, Lender, Portions, miner_burned,
            take_of,
        },
        tao_weight,
    },
};

/// Runs the epoch of a subnet, and pays out the pending alpha.
pub(super) fn run(
    state: &mut Overlay<'_>,
    netuid: u16,
    pending: Pending,
    block: u64,
    epoch: &EpochFunction<'_>,
    observer: &mut dyn StepObserver,
) -> Vec<Event> {
    // Yuma consensus turns the validators' weights into each neuron's earnings.
    observer.note(StepEvent::Took { netuid, pending });
    let earnings = epoch(state, netuid, block, pending.for_epoch());
    let mut events = Vec::from_iter(hooks::end_epoch(state, netuid, block));

    // Dividends depend on the stakes, so they are divided before any payment changes those.
    let dividends = old_rules::dividends::divide(state, netuid, &pending, &earnings, observer)
        .unwrap_or_else(|| divide(state, netuid, &pending, &earnings, observer));

    // Everybody is paid in stake.
    events.extend(pay_owner(state, netuid, pending.owner, block, observer));
    events.extend(pay_miners(state, netuid, &earnings, observer));
    if !old_rules::dividends::pay(state, netuid, &dividends, observer) {
        pay_validators(state, netuid, &dividends, observer);
    }

    let index = count_epoch(state, netuid, block);
    let amounts = earnings.iter().map(|earned| earned.incentive).collect();
    let place = if old_rules::dividends::reports_incentives_last(state) { events.len() } else { 0 };
    events.insert(place, Event::IncentiveAlphaEmittedToMiners { netuid, amounts });
    events.push(Event::EpochRan { netuid, index, block });
    events
}

/// Notes that an epoch has run, and returns its number.
fn count_epoch(state: &mut Overlay<'_>, netuid: u16, block: u64) -> u64 {
    let mut index = 0;
    subnets::update(state, netuid, |subnet| {
        subnet.clock.last_step_block = block;
        subnet.totals.epochs = subnet.totals.epochs.saturating_add(1);
        index = subnet.clock.epoch_index;
    });
    index
}

/// Converts the dividends into two payments for each validator and each parent: one for its alpha stake, and one for
/// its root stake. Recycles the rest of the alpha.
fn divide(
    state: &mut Overlay<'_>,
    netuid: u16,
    pending: &Pending,
    earnings: &[Earnings],
    observer: &mut dyn StepObserver,
) -> BTreeMap<AccountId, Dividends> {
    let (claims, recycled) = share(state, netuid, earnings, observer);

    // Validators also get what no miner has earned.
    let mined = earnings.iter().map(|earned| earned.incentive).fold(Alpha::ZERO, Alpha::saturating_add);
    let validators = pending.for_validators(mined);
    let paid =
        dividends::divide(validators, pending.root, &Vec::from_iter(claims.values().copied()), recycled);

    let mut unearned = validators.saturating_add(pending.root);
    for ((&hotkey, claim), &dividends) in claims.iter().zip(&paid) {
        unearned = unearned.saturating_sub(Alpha::new(dividends.alpha.add(dividends.root).to_u64()));
        let earned = Earned { dividend: claim.whole(), stake: holder(state, netuid, &hotkey).stake };
        observer.note(StepEvent::Earned { netuid, hotkey, earned, dividends });
    }

    // Root's alpha is paid whole or not at all, unless `ck_burn` takes a part. Explanations tell these cases apart.
    if claims.values().all(|claim| claim.earned.root.add(claim.taken.root).to_bits() == 0) {
        recycle(state, netuid, Payment::RootRecycled, pending.root, observer);
        unearned = unearned.saturating_sub(pending.root);
    }
    recycle(state, netuid, Payment::Recycled, unearned, observer);

    claims.into_keys().zip(paid).collect()
}

/// Shares each validator's dividend with its parents, in proportion to the stake that each has lent it. Returns each
/// hotkey's parts, and those that `ck_burn` recycles.
fn share(
    state: &dyn StateRead,
    netuid: u16,
    earnings: &[Earnings],
    observer: &mut dyn StepObserver,
) -> (BTreeMap<AccountId, Claim>, Portions) {
    let network = params::network(state);
    let tao_weight = tao_weight(network.tao_weight);
    let mut claims: BTreeMap<AccountId, Claim> = BTreeMap::new();
    let mut recycled = Portions::default();

    for Earnings { hotkey, dividend, .. } in earnings.iter().filter(|earned| earned.dividend > 0) {
        let links = children::counted_parents(state, netuid, hotkey);
        let lender = |(proportion, parent): &Link| Lender {
            holder: holder(state, netuid, parent),
            proportion: *proportion,
            same_owner: stakes::owner(state, parent) == stakes::owner(state, hotkey),
        };
        let lenders = Vec::from_iter(links.iter().map(lender));

        // The validator's own stake counts without what it has lent on to children of its own.
        let lent =
            Vec::from_iter(children::counted_children(state, netuid, hotkey).iter().map(|link| link.0));
        let terms =
            ChildTerms { take: children::take(state, netuid, hotkey), burn: network.ck_burn, tao_weight };
        let shared = dividends::share(*dividend, &holder(state, netuid, hotkey), &lent, &lenders, &terms);

        let mut parents = Vec::new();
        for ((_, parent), part) in links.into_iter().zip(shared.parents) {
            claims.entry(parent).or_default().earned.add(part);
            parents.push((parent, Alpha::new(part.whole.to_u64())));
        }
        let own = claims.entry(*hotkey).or_default();
        own.earned.add(shared.own.earned);
        own.taken.add(shared.own.taken);
        recycled.add(shared.recycled);

        if !parents.is_empty() {
            let kept = Alpha::new(shared.own.whole());
            let recycled = Alpha::new(shared.recycled.whole.to_u64());
            observer.note(StepEvent::Shared { netuid, child: *hotkey, parents, kept, recycled });
        }
    }
    (claims, recycled)
}

fn holder(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Holder {
    let stake =
        HotkeyStake { alpha: stakes::hotkey_total(state, netuid, hotkey), root: root_stake(state, hotkey) };
    Holder { stake, is_on_root: neurons::uid(state, ROOT, hotkey).is_some() }
}

/// Takes alpha that nobody has earned out of circulation, so that it can be emitted again.
fn recycle(
    state: &mut Overlay<'_>,
    netuid: u16,
    payment: Payment,
    amount: Alpha,
    observer: &mut dyn StepObserver,
) {
    if !amount.is_zero() {
        subnets::update(state, netuid, |subnet| subnet.recycle(amount));
        observer.note(StepEvent::Paid { netuid, payment, hotkey: None, amount });
    }
}

/// Pays the owner's cut. If `owner_cut_auto_lock` is on, also adds the cut to the owner's lock. If the owner has no
/// lock yet, a new one is created for the owner hotkey.
fn pay_owner(
    state: &mut Overlay<'_>,
    netuid: u16,
    amount: Alpha,
    block: u64,
    observer: &mut dyn StepObserver,
) -> Option<Event> {
    let subnet = subnets::subnet(state, netuid).unwrap_or_default();
    let Some((coldkey, hotkey)) = subnet.owner.zip(subnet.owner_hotkey) else {
        if !old_rules::dividends::keeps_cut_without_owner(state) {
            recycle(state, netuid, Payment::Recycled, amount, observer);
        }
        return None;
    };

    stakes::increase(state, netuid, &hotkey, &coldkey, amount);
    observer.note(StepEvent::Paid { netuid, payment: Payment::OwnerCut, hotkey: Some(hotkey), amount });

    if amount.is_zero() || !params::subnet(state, netuid).owner_cut_auto_lock {
        return None;
    }
    let hotkey = locks::lock(state, netuid, &coldkey).map_or(hotkey, |(locked_for, _)| locked_for);
    locks::add(state, netuid, &coldkey, &hotkey, amount, block).ok()?;
    Some(Event::StakeLocked { coldkey, hotkey, netuid, amount })
}

/// Pays the miners in the order of their hotkeys, except for the subnet owner's own hotkeys. Returns an event for each
/// incentive that was staked with an auto-stake hotkey.
fn pay_miners(
    state: &mut Overlay<'_>,
    netuid: u16,
    earnings: &[Earnings],
    observer: &mut dyn StepObserver,
) -> Vec<Event> {
    let subnet = subnets::subnet(state, netuid).unwrap_or_default();
    let by_hotkey: BTreeMap<AccountId, Alpha> =
        earnings.iter().map(|earned| (earned.hotkey, earned.incentive)).collect();
    let mut withheld = Alpha::ZERO;
    let mut total = Alpha::ZERO;
    let mut events = Vec::new();
    let recycled = params::subnet(state, netuid).recycle_withheld;

    for (hotkey, incentive) in by_hotkey {
        total = total.saturating_add(incentive);

        // An owner cannot profit by sending the emissions to miners of its own. Their incentive is withheld.
        let coldkey = stakes::owner(state, &hotkey);
        let is_owners = Some(hotkey) == subnet.owner_hotkey || coldkey.is_some() && coldkey == subnet.owner;
        let payment = match coldkey {
            Some(coldkey) if !is_owners => {
                events.extend(pay_miner(state, netuid, hotkey, coldkey, incentive));
                Payment::Incentive
            }
            _ => {
                withheld = withheld.saturating_add(incentive);
                Payment::Withheld { recycled }
            }
        };

        observer.note(StepEvent::Paid { netuid, payment, hotkey: Some(hotkey), amount: incentive });
    }

    // The owner chooses whether the withheld alpha is recycled, so that it can be emitted again, or burned for good.
    subnets::update(state, netuid, |subnet| {
        subnet.miner_burned = miner_burned(withheld.units(), total.units());
        if recycled {
            subnet.recycle(withheld);
        }
    });
    if !recycled {
        hooks::count_burned(state, netuid, withheld);
    }
    events
}

/// Stakes a miner's incentive for the coldkey that owns it.
fn pay_miner(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: AccountId,
    owner: AccountId,
    incentive: Alpha,
) -> Option<Event> {
    // On a subnet that demands collateral, a part of the incentive may have to stay with the miner's hotkey.
    let incentive = without_collateral(state, netuid, &hotkey, incentive, incentive);
    if incentive.is_zero() {
        return None;
    }

    // The owner may have chosen another hotkey for its rewards, usually a validator's, where they earn dividends.
    let chosen = stakes::auto_stake(state, &owner, netuid);
    stake_reward(state, netuid, &chosen.unwrap_or(hotkey), &owner, incentive);
    chosen.map(|destination| Event::AutoStakeAdded { netuid, destination, hotkey, owner, incentive })
}

/// Pays the dividends of all validators, then their root dividends.
fn pay_validators(
    state: &mut Overlay<'_>,
    netuid: u16,
    dividends: &BTreeMap<AccountId, Dividends>,
    observer: &mut dyn StepObserver,
) {
    let mut paid = |payment, hotkey: &AccountId, amount: Alpha| {
        if !amount.is_zero() {
            observer.note(StepEvent::Paid { netuid, payment, hotkey: Some(*hotkey), amount });
        }
    };

    let mut for_stakers = Vec::new();
    let mut for_root = Vec::new();

    // The validator's owner keeps a commission, the *take*. It is staked first, so it shares in the rest.
    for (hotkey, dividend) in dividends {
        let payment = Alpha::new(dividend.alpha.to_u64());
        let take = take_of(payment, stakes::take(state, hotkey).unwrap_or(stakes::DEFAULT_TAKE));
        let rest = payment.saturating_sub(take);

        let owner = stakes::owner(state, hotkey).unwrap_or_default();
        let free = without_collateral(state, netuid, hotkey, payment, take);
        stake_reward(state, netuid, hotkey, &owner, free);

        // Without stakers, the rest would go to whoever stakes next.
        if stakes::share_pool(state, netuid, hotkey).denominator.is_zero() {
            stakes::increase(state, netuid, hotkey, &owner, rest);
        } else {
            stakes::distribute(state, netuid, hotkey, rest);
        }

        paid(Payment::Take, hotkey, take);
        paid(Payment::Stakers, hotkey, rest);
        for_stakers.push((*hotkey, rest));
    }

    // Root's stakers hold TAO, so their alpha cannot be added to their stake. It waits for the validator's basket.
    for (hotkey, dividend) in dividends {
        let payment = Alpha::new(dividend.root.to_u64());
        let take = take_of(payment, stakes::take(state, hotkey).unwrap_or(stakes::DEFAULT_TAKE));
        let rest = payment.saturating_sub(take);

        let free = without_collateral(state, netuid, hotkey, payment, take);
        pay_hotkey_owner(state, netuid, hotkey, free);
        claims::credit(state, netuid, hotkey, rest);

        paid(Payment::RootTake, hotkey, take);
        paid(Payment::RootStakers, hotkey, rest);
        for_root.push(rest);
    }

    hooks::record_dividends(state, netuid, for_stakers.into_iter().zip(for_root));
}

/// Counts a `payment` for a hotkey's collateral, which may hold back some of `own`, the owner's part. Stakes what it
/// holds back, and returns the rest of `own`.
fn without_collateral(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    payment: Alpha,
    own: Alpha,
) -> Alpha {
    let held = collateral::settle(state, netuid, hotkey, payment, own);
    if let Some(owner) = stakes::owner(state, hotkey).filter(|_| !held.is_zero()) {
        stake_reward(state, netuid, hotkey, &owner, held);
    }
    own.saturating_sub(held)
}

/// Pays a hotkey's owner, as stake with that hotkey.
fn pay_hotkey_owner(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, amount: Alpha) {
    if let Some(coldkey) = stakes::owner(state, hotkey).filter(|_| !amount.is_zero()) {
        stakes::increase(state, netuid, hotkey, &coldkey, amount);
    }
}

/// Adds a reward to a coldkey's stake. Null consensus pays thousands of miners, so there a hotkey's only staker needs
/// no new shares.
fn stake_reward(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    coldkey: &AccountId,
    amount: Alpha,
) {
    let is_only_staker = || {
        let pool = stakes::share_pool(state, netuid, hotkey);
        !pool.is_spent() && stakes::share(state, netuid, hotkey, coldkey) == pool.denominator
    };

    if !old_rules::dividends::always_buys_shares(state)
        && lifecycle::has_null_consensus(state, netuid)
        && is_only_staker()
    {
        stakes::distribute(state, netuid, hotkey, amount);
    } else {
        stakes::increase(state, netuid, hotkey, coldkey, amount);
    }
}
