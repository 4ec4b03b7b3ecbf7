//! Stake: who owns each hotkey, and how much each coldkey has staked with each hotkey (staking.md sections 1, 2, 7 and
//! 9).
//!
//! Rules:
//! 1. A hotkey exists once a coldkey owns it. A hotkey can reject its owner, but only while the owner has not used the
//!    hotkey (for example, for stake or for a neuron).
//! 2. Each hotkey has a *share pool* on each subnet, and a stake is a share in that pool. Dividends raise the value of
//!    the pool, while the shares stay the same.
//! 3. A share of 0 is not stored, and neither is an empty pool.
//! 4. A withdrawal does nothing if it exceeds the value of the stake, so callers must check the amount first.
//! 5. A hotkey's owner keeps a part of the hotkey's dividends, called the *take*. If no take is stored, the default
//!    take applies, even if `max_delegate_take` is lower than the default.
//! 6. Each coldkey has a *list of hotkeys*: the hotkeys that it owns or has staked to. Unstaking, claims and swaps read
//!    the whole list, so the list is limited to [`MAX_HOTKEYS`] entries. Only a coldkey swap can exceed the limit.
//!
//! `increase`, `decrease`, `leave` and `distribute` change only the share pools and their indices. They move no TAO and
//! check no locks. The caller keeps the subnet's `alpha_out` and, on root, the watermarks of `claims.rs` right.
//! `pools.rs` does all that for a trade. The functions from `follow_swap` on serve the key swaps in `extensions/swaps`.
//!
//! Two pairs of tables must agree: `OWNED` is the reverse of `OWNERS`, and `SHARE_ORDER` has the keys of
//! `STAKE_SHARES`.

use super::{
    baskets, params,
    subnets::{self, ROOT, SubnetState},
};
use crate::{
    crypto::AccountId,
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    share_pool::{SafeFloat, SharePool},
};

tables! {
    OWNERS: Table<AccountId, AccountId> = 70, "The coldkey that owns a hotkey.";
    OWNED: Table<(AccountId, AccountId), ()> = 71, "The hotkeys of each coldkey.";
    STAKING: Table<(AccountId, AccountId), u32> = 72, "Each coldkey's list of hotkeys, with sequence numbers.";
    TAKES: Table<AccountId, u16> = 73, "The part of dividends that the owner of a hotkey keeps.";
    STAKE_POOLS: Table<(u16, AccountId), SharePool> = 74, "The share pool of each hotkey.", counted;
    STAKE_SHARES: Table<ShareKey, SafeFloat> = 75, "The share of each staker in a pool.", counted;
    AUTO_STAKE: Table<(AccountId, u16), AccountId> = 76, "The auto-stake hotkey of a coldkey on a subnet.";
    TAKE_SET_AT: Table<AccountId, u64> = 77, "When the take of a hotkey last changed.";
    SHARE_ORDER: Table<SharePlace, ()> = 78, "An index of all shares, by hotkey, coldkey and subnet.";
    ASSOCIATIONS: Table<(), u32> = 79, "The sequence number of the next entry of STAKING.";
    AUTO_STAKERS: Table<(AccountId, u16, AccountId), ()> = 47, "An index of AUTO_STAKE by hotkey, since runtime 608.";
}

/// The key of a share: subnet, hotkey, coldkey.
pub(crate) type ShareKey = (u16, AccountId, AccountId);

/// A [`ShareKey`] in a different order: hotkey, coldkey, subnet. Subtensor iterates over shares in this order.
pub(crate) type SharePlace = (AccountId, AccountId, u16);

/// The default take: 18 %, in 65,535ths.
pub const DEFAULT_TAKE: u16 = 11_796;

/// The maximum length of a coldkey's list of hotkeys. The limit is large enough for the miners of two full subnets, and
/// small enough that a call can read the whole list.
pub const MAX_HOTKEYS: usize = 512;

/// The coldkey that owns a hotkey.
pub fn owner(state: &dyn StateRead, hotkey: &AccountId) -> Option<AccountId> {
    OWNERS.get(state, hotkey)
}

/// The hotkeys of a coldkey, ascending.
pub fn owned_hotkeys(state: &dyn StateRead, coldkey: &AccountId) -> Vec<AccountId> {
    OWNED.iter_from(state, coldkey).map(|((_, hotkey), ())| hotkey).collect()
}

/// The hotkeys that a coldkey owns or has staked to, in the order in which they were added.
pub fn staking_hotkeys(state: &dyn StateRead, coldkey: &AccountId) -> Vec<AccountId> {
    let mut hotkeys: Vec<_> =
        STAKING.iter_from(state, coldkey).map(|((_, hotkey), number)| (number, hotkey)).collect();
    hotkeys.sort_unstable();
    hotkeys.into_iter().map(|(_, hotkey)| hotkey).collect()
}

/// The hotkeys of a coldkey's list that it still owns, stakes to, holds basket shares of, or has chosen for auto-stake.
pub fn hotkeys_in_use(state: &dyn StateRead, coldkey: &AccountId) -> Vec<AccountId> {
    let chosen = auto_stake_hotkeys(state, coldkey);

    let mut hotkeys = staking_hotkeys(state, coldkey);
    hotkeys.retain(|hotkey| {
        owner(state, hotkey) == Some(*coldkey)
            || netuids_of_stake(state, hotkey, coldkey).next().is_some()
            || baskets::watermark(state, hotkey, coldkey) != 0
            || chosen.contains(hotkey)
    });
    hotkeys
}

/// The hotkeys that a coldkey has chosen for auto-stake, one for each such subnet.
pub(crate) fn auto_stake_hotkeys(state: &dyn StateRead, coldkey: &AccountId) -> Vec<AccountId> {
    let choices = AUTO_STAKE.iter_from(state, coldkey).map(|(_, hotkey)| hotkey);
    choices.filter(|hotkey| owner(state, hotkey).is_some()).collect()
}

/// Whether a coldkey has stake with a hotkey on this subnet, or has chosen it for auto-stake there.
pub(crate) fn stakes_on(state: &dyn StateRead, coldkey: &AccountId, hotkey: &AccountId, netuid: u16) -> bool {
    !share(state, netuid, hotkey, coldkey).is_zero() || auto_stake(state, coldkey, netuid) == Some(*hotkey)
}

/// Like [`stakes_on`], for any subnet but this one. The shares of a hotkey's basket belong to root.
pub(crate) fn stakes_beside(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
    netuid: u16,
) -> bool {
    let mut choices = AUTO_STAKE.iter_from(state, coldkey);

    netuids_of_stake(state, hotkey, coldkey).any(|other| other != netuid)
        || (netuid != ROOT && baskets::watermark(state, hotkey, coldkey) != 0)
        || choices.any(|((_, other), chosen)| other != netuid && chosen == *hotkey)
}

/// The part of dividends that a hotkey's owner keeps, if it was ever set.
pub fn take(state: &dyn StateRead, hotkey: &AccountId) -> Option<u16> {
    TAKES.get(state, hotkey)
}

/// All delegates (hotkeys with a stored take) and their takes, sorted by hotkey.
pub fn takes(state: &dyn StateRead) -> Vec<(AccountId, u16)> {
    TAKES.iter(state).collect()
}

/// The block in which the take of a hotkey last changed; 0 for never.
pub fn take_set_at(state: &dyn StateRead, hotkey: &AccountId) -> u64 {
    TAKE_SET_AT.read(state, hotkey)
}

/// A coldkey's auto-stake hotkey on a subnet. The incentive of the coldkey's miners is staked with this hotkey. `None`
/// means that each miner's incentive is staked with the miner's own hotkey. An auto-stake hotkey without an owner is
/// ignored, because nobody could unstake from it.
pub fn auto_stake(state: &dyn StateRead, coldkey: &AccountId, netuid: u16) -> Option<AccountId> {
    AUTO_STAKE.get(state, &(*coldkey, netuid)).filter(|hotkey| owner(state, hotkey).is_some())
}

/// The share pool of a hotkey on a subnet.
pub fn share_pool(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> SharePool {
    STAKE_POOLS.read(state, &(netuid, *hotkey))
}

/// The share pools of all hotkeys on a subnet, ascending.
pub fn share_pools(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, SharePool)> {
    STAKE_POOLS.iter_from(state, &netuid).map(|((_, hotkey), pool)| (hotkey, pool)).collect()
}

/// The values of up to `most` share pools of a subnet. The list starts after the hotkey `after`, or at the first pool
/// if `after` is `None`.
pub(crate) fn totals_after(
    state: &dyn StateRead,
    netuid: u16,
    after: Option<AccountId>,
    most: usize,
) -> Vec<(AccountId, Alpha)> {
    // `iter_after` runs on into the next subnet, so the list ends at the first pool with another netuid.
    let total = |((subnet, hotkey), pool): ((u16, AccountId), SharePool)| {
        (subnet == netuid).then_some((hotkey, pool.value))
    };
    match after {
        Some(after) => STAKE_POOLS.iter_after(state, &(netuid, after)).take(most).map_while(total).collect(),
        None => STAKE_POOLS.iter_from(state, &netuid).take(most).map_while(total).collect(),
    }
}

/// All share pools, sorted by subnet and hotkey.
pub fn all_pools(state: &dyn StateRead) -> Vec<((u16, AccountId), SharePool)> {
    STAKE_POOLS.iter(state).collect()
}

/// All shares, ascending.
pub fn all_shares(state: &dyn StateRead) -> Vec<(ShareKey, SafeFloat)> {
    STAKE_SHARES.iter(state).collect()
}

/// All alpha staked with a hotkey on a subnet.
pub fn hotkey_total(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Alpha {
    share_pool(state, netuid, hotkey).value
}

/// The value in TAO of all stake with a hotkey, at each subnet's current price. The values are added up first, and the
/// total is then rounded down.
pub(crate) fn hotkey_worth(state: &dyn StateRead, hotkey: &AccountId) -> Tao {
    let worth = |(netuid, subnet): (u16, SubnetState)| {
        subnet.pool.price().mul(U64F64::from_int(hotkey_total(state, netuid, hotkey).units()))
    };
    Tao::new(subnets::states(state).into_iter().map(worth).fold(U64F64::ZERO, U64F64::add).to_u64())
}

/// All TAO staked with a hotkey on root, where one alpha is one TAO.
pub fn root_stake(state: &dyn StateRead, hotkey: &AccountId) -> Tao {
    Tao::new(hotkey_total(state, ROOT, hotkey).units())
}

/// The TAO that a coldkey has staked with a hotkey on root.
pub fn root_stake_of(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId) -> Tao {
    Tao::new(stake(state, ROOT, hotkey, coldkey).units())
}

/// The share of a coldkey in a hotkey's pool.
pub fn share(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, coldkey: &AccountId) -> SafeFloat {
    STAKE_SHARES.read(state, &(netuid, *hotkey, *coldkey))
}

/// The alpha that a coldkey has staked with a hotkey on a subnet.
pub fn stake(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, coldkey: &AccountId) -> Alpha {
    match share(state, netuid, hotkey, coldkey) {
        SafeFloat::ZERO => Alpha::ZERO,
        share => share_pool(state, netuid, hotkey).value_of(share),
    }
}

/// All stakers of a hotkey on a subnet with their stakes, ascending.
pub fn stakers(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Vec<(AccountId, Alpha)> {
    let pool = share_pool(state, netuid, hotkey);
    let shares = STAKE_SHARES.iter_from(state, &(netuid, *hotkey));
    shares.map(|((_, _, coldkey), share)| (coldkey, pool.value_of(share))).collect()
}

/// Whether this coldkey only holds the stakes of baskets.
pub(crate) fn is_of_basket(coldkey: &AccountId) -> bool {
    *coldkey == baskets::ESCROW
}

/// All stakes of a subnet by `(hotkey, coldkey)`, ascending.
pub fn of_subnet(state: &dyn StateRead, netuid: u16) -> Vec<((AccountId, AccountId), Alpha)> {
    let pools = share_pools(state, netuid);
    let mut all = Vec::new();
    for ((_, hotkey, coldkey), share) in STAKE_SHARES.iter_from(state, &netuid) {
        if let Ok(index) = pools.binary_search_by_key(&hotkey, |(hotkey, _)| *hotkey) {
            let (_, pool) = &pools[index];
            all.push(((hotkey, coldkey), pool.value_of(share)));
        }
    }
    all
}

/// The coldkeys that have staked with a hotkey on a subnet, ascending.
pub(crate) fn holders(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
) -> impl Iterator<Item = AccountId> {
    STAKE_SHARES.iter_from(state, &(netuid, *hotkey)).map(|((.., coldkey), _)| coldkey)
}

/// The first `most` stakes of a subnet, as `(hotkey, coldkey)` in ascending order.
pub(crate) fn first_stakes(state: &dyn StateRead, netuid: u16, most: usize) -> Vec<(AccountId, AccountId)> {
    let shares = STAKE_SHARES.iter_from(state, &netuid).take(most);
    shares.map(|((_, hotkey, coldkey), _)| (hotkey, coldkey)).collect()
}

/// The subnets on which a coldkey has staked with a hotkey, ascending.
pub fn netuids_of_stake(
    state: &dyn StateRead,
    hotkey: &AccountId,
    coldkey: &AccountId,
) -> impl Iterator<Item = u16> {
    SHARE_ORDER.iter_from(state, &(*hotkey, *coldkey)).map(|((.., netuid), ())| netuid)
}

/// All stakes with a hotkey, as `(coldkey, netuid)` in ascending order.
pub fn nominations(state: &dyn StateRead, hotkey: &AccountId) -> impl Iterator<Item = (AccountId, u16)> {
    SHARE_ORDER.iter_from(state, hotkey).map(|((_, coldkey, netuid), ())| (coldkey, netuid))
}

/// Up to `count` shares, sorted by hotkey, coldkey and subnet. The list starts after `after`, or at the first share if
/// `after` is `None`.
pub(crate) fn shares_after(
    state: &dyn StateRead,
    after: Option<&SharePlace>,
    count: usize,
) -> Vec<SharePlace> {
    let place = |(place, ()): (SharePlace, ())| place;
    match after {
        Some(after) => SHARE_ORDER.iter_after(state, after).take(count).map(place).collect(),
        None => SHARE_ORDER.iter(state).take(count).map(place).collect(),
    }
}

/// Whether `hotkey` has no owner yet or already belongs to `coldkey`.
pub(crate) fn is_new_or_owned(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId) -> bool {
    owner(state, hotkey).is_none_or(|owner| owner == *coldkey)
}

/// Whether a coldkey's list of hotkeys contains `hotkey` already, or has fewer than `most` entries.
pub(crate) fn has_room(state: &dyn StateRead, coldkey: &AccountId, hotkey: &AccountId, most: usize) -> bool {
    STAKING.contains(state, &(*coldkey, *hotkey))
        || STAKING.iter_from(state, coldkey).take(most).count() < most
}

/// Whether a coldkey uses `hotkey` already, or uses fewer than `most` hotkeys. It uses those that it owns, those with
/// which it has stake or shares, and its auto-stake hotkeys.
pub(crate) fn uses_fewer(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
    most: usize,
) -> bool {
    // A short list needs no counting.
    if !has_more_hotkeys(state, coldkey, most.saturating_sub(1)) {
        return true;
    }

    let is_old = old_rules::keys::limits_other_hotkeys(state);
    let chosen = if is_old { Vec::new() } else { auto_stake_hotkeys(state, coldkey) };
    let is_used = |hotkey: &&AccountId| {
        owner(state, hotkey) == Some(*coldkey)
            || netuids_of_stake(state, hotkey, coldkey).next().is_some()
            // A negative watermark means that the coldkey has shares in the hotkey's basket even without root
            // stake.
            || baskets::watermark(state, hotkey, coldkey) < 0
            || chosen.contains(hotkey)
    };

    is_used(&hotkey) || staking_hotkeys(state, coldkey).iter().filter(is_used).take(most).count() < most
}

/// Whether a coldkey owns or has staked to more than `count` hotkeys.
pub(crate) fn has_more_hotkeys(state: &dyn StateRead, coldkey: &AccountId, count: usize) -> bool {
    STAKING.iter_from(state, coldkey).nth(count).is_some()
}

/// Removes the owner of a hotkey.
pub(crate) fn disown(state: &mut Overlay<'_>, hotkey: &AccountId) {
    if let Some(owner) = owner(state, hotkey) {
        OWNERS.remove(state, hotkey);
        OWNED.remove(state, &(owner, *hotkey));
    }
}

/// Makes `coldkey` the owner of a hotkey that has none.
pub(crate) fn own(state: &mut Overlay<'_>, hotkey: &AccountId, coldkey: &AccountId) {
    if owner(state, hotkey).is_none() {
        set_owner(state, hotkey, coldkey);
    }
}

fn set_owner(state: &mut Overlay<'_>, hotkey: &AccountId, coldkey: &AccountId) {
    OWNERS.put(state, hotkey, coldkey);
    OWNED.put(state, &(*coldkey, *hotkey), &());
    note_staking(state, coldkey, hotkey);
}

/// Adds a hotkey to a coldkey's list of hotkeys, unless the hotkey is already listed.
pub(crate) fn note_staking(state: &mut Overlay<'_>, coldkey: &AccountId, hotkey: &AccountId) {
    let key = (*coldkey, *hotkey);
    if !STAKING.contains(state, &key) {
        // All coldkeys share one counter. This avoids searching the coldkey's list for its highest number.
        let number = ASSOCIATIONS.read(state, &());
        ASSOCIATIONS.put(state, &(), &number.saturating_add(1));
        STAKING.put(state, &key, &number);
    }
}

/// Shortens a coldkey's list of hotkeys to [`hotkeys_in_use`].
pub(crate) fn forget_unused(state: &mut Overlay<'_>, coldkey: &AccountId) {
    let in_use = hotkeys_in_use(state, coldkey);
    for hotkey in staking_hotkeys(state, coldkey).into_iter().filter(|hotkey| !in_use.contains(hotkey)) {
        STAKING.remove(state, &(*coldkey, hotkey));
    }
}

/// Makes a hotkey a delegate: stores the default take, unless the hotkey already has a stored take.
pub(crate) fn become_delegate(state: &mut Overlay<'_>, hotkey: &AccountId) {
    if take(state, hotkey).is_none() {
        TAKES.put(state, hotkey, &DEFAULT_TAKE);
    }
}

/// Sets the take of a hotkey, and records the block of the change.
pub(crate) fn set_take(state: &mut Overlay<'_>, hotkey: &AccountId, take: u16, block: u64) {
    TAKES.put(state, hotkey, &take);
    TAKE_SET_AT.put(state, hotkey, &block);
}

/// Sets a coldkey's auto-stake hotkey on a subnet (see [`auto_stake`]).
pub(crate) fn set_auto_stake(state: &mut Overlay<'_>, coldkey: &AccountId, netuid: u16, hotkey: &AccountId) {
    take_auto_stake(state, coldkey, netuid);
    AUTO_STAKE.put(state, &(*coldkey, netuid), hotkey);

    if !old_rules::keys::has_first_hotkey_swaps(state) {
        AUTO_STAKERS.put(state, &(*hotkey, netuid, *coldkey), &());
        note_staking(state, coldkey, hotkey);
    }
}

/// Removes a coldkey's auto-stake hotkey on a subnet, and returns it.
pub(crate) fn take_auto_stake(
    state: &mut Overlay<'_>,
    coldkey: &AccountId,
    netuid: u16,
) -> Option<AccountId> {
    let hotkey = AUTO_STAKE.get(state, &(*coldkey, netuid))?;
    AUTO_STAKE.remove(state, &(*coldkey, netuid));
    AUTO_STAKERS.remove(state, &(hotkey, netuid, *coldkey));
    Some(hotkey)
}

/// The coldkeys that have chosen this auto-stake hotkey on a subnet, ascending.
pub(crate) fn auto_stakers(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
) -> impl Iterator<Item = AccountId> {
    AUTO_STAKERS.iter_from(state, &(*hotkey, netuid)).map(|((.., coldkey), ())| coldkey)
}

/// Stores an empty pool with a preset exchange rate. `shares_per_unit` is the number of shares that the first deposit
/// gets per base unit of alpha. Only a genesis uses this.
pub(crate) fn start_pool(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, shares_per_unit: u64) {
    if shares_per_unit > 1 {
        STAKE_POOLS.put(state, &(netuid, *hotkey), &SharePool::inflated(shares_per_unit));
    }
}

/// Adds alpha to the stake of a coldkey.
pub(crate) fn increase(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    coldkey: &AccountId,
    amount: Alpha,
) {
    let is_old = old_rules::emission::rounds_shares_apart(state);
    add_share(state, &(netuid, *hotkey, *coldkey), amount, is_old);
}

/// [`increase`], for a caller that has read whether the network rounds shares in the old way.
fn add_share(state: &mut Overlay<'_>, key: &ShareKey, amount: Alpha, is_old: bool) {
    let &(netuid, ref hotkey, ref coldkey) = key;
    if amount.is_zero() {
        return;
    }

    let mut pool = share_pool(state, netuid, hotkey);
    let share = if is_old {
        pool.deposit(share(state, netuid, hotkey, coldkey), amount)
    } else {
        // A penalty can leave a pool with shares but without value. They must get no part of the deposit.
        if pool.is_spent() && !pool.denominator.is_zero() {
            close(state, netuid, hotkey, &mut pool);
        }
        pool.credit(share(state, netuid, hotkey, coldkey), amount)
    };
    put(state, (netuid, *hotkey, *coldkey), &pool, share);
    note_staking(state, coldkey, hotkey);
}

/// Takes `amount` out of a coldkey's stake. Does nothing if the stake is smaller than `amount`.
pub(crate) fn decrease(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    coldkey: &AccountId,
    amount: Alpha,
) {
    let mut pool = share_pool(state, netuid, hotkey);
    let before = share(state, netuid, hotkey, coldkey);
    let is_old = old_rules::emission::rounds_shares_apart(state);
    let after = if is_old { pool.withdraw(before, amount) } else { pool.debit(before, amount) };
    let Some(share) = after.filter(|_| !before.is_zero()) else { return };

    if pool.is_spent() && !is_old {
        close(state, netuid, hotkey, &mut pool);
    }
    put(state, (netuid, *hotkey, *coldkey), &pool, share);
}

/// Deletes the shares of a pool in which none is worth anything. The caller stores the pool.
fn close(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, pool: &mut SharePool) {
    for coldkey in Vec::from_iter(holders(state, netuid, hotkey)) {
        put_share(state, &(netuid, *hotkey, coldkey), SafeFloat::ZERO);
    }
    pool.close();
}

/// Removes a coldkey's whole stake with a hotkey, and returns the value of that stake.
pub(crate) fn leave(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, coldkey: &AccountId) -> Alpha {
    let is_old = old_rules::emission::rounds_shares_apart(state);
    remove_share(state, &(netuid, *hotkey, *coldkey), is_old)
}

/// [`leave`], for a caller that has read whether the network rounds shares in the old way.
fn remove_share(state: &mut Overlay<'_>, key: &ShareKey, is_old: bool) -> Alpha {
    let &(netuid, ref hotkey, ref coldkey) = key;
    let mut pool = share_pool(state, netuid, hotkey);
    let share = share(state, netuid, hotkey, coldkey);
    let worth = pool.value_of(share);
    if !worth.is_zero() && !is_old {
        decrease(state, netuid, hotkey, coldkey, worth);
        return worth;
    }

    pool.leave(share);
    put(state, (netuid, *hotkey, *coldkey), &pool, SafeFloat::ZERO);
    worth
}

/// Like [`leave`], but the denominator loses exactly the share ([`SharePool::take_out`]).
fn take_out(state: &mut Overlay<'_>, key: &ShareKey) -> Alpha {
    let &(netuid, ref hotkey, ref coldkey) = key;
    let mut pool = share_pool(state, netuid, hotkey);
    let value = pool.take_out(share(state, netuid, hotkey, coldkey));

    if pool.denominator.is_zero() {
        close(state, netuid, hotkey, &mut pool);
    }
    put(state, *key, &pool, SafeFloat::ZERO);
    value
}

/// Adds `amount` to a hotkey's share pool. Every stake in the pool gains value in proportion to its size.
pub(crate) fn distribute(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, amount: Alpha) {
    if !amount.is_zero() {
        let mut pool = share_pool(state, netuid, hotkey);
        pool.distribute(amount);
        STAKE_POOLS.put(state, &(netuid, *hotkey), &pool);
    }
}

/// What each staker could claim if the subnet were dissolved, as pairs of coldkey and alpha. The pairs are sorted by
/// hotkey, then by coldkey. Two special cases come from subtensor. First, empty pools are skipped. Second, a stake
/// whose value rounds down to 0 counts as one base unit of alpha per share. The second case does not apply if
/// `payout_rule` is `fair`.
pub(crate) fn final_claims(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, Alpha)> {
    let mut claims = Vec::new();
    let payout = params::network(state).payout();

    for (hotkey, pool) in share_pools(state, netuid).into_iter().filter(|(_, pool)| !pool.value.is_zero()) {
        for ((.., coldkey), share) in STAKE_SHARES.iter_from(state, &(netuid, hotkey)) {
            let worth = match pool.value_of(share) {
                Alpha::ZERO if payout.counts_worthless_shares() => Alpha::new(share.to_u64()),
                worth => worth,
            };
            claims.push((coldkey, worth));
        }
    }

    claims.retain(|(_, claim)| !claim.is_zero());
    claims
}

/// Removes all stakes of a dissolved subnet. Empty pools and their shares stay (matches subtensor).
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    for (hotkey, pool) in share_pools(state, netuid) {
        if !pool.value.is_zero() {
            for (coldkey, _) in stakers(state, netuid, &hotkey) {
                put_share(state, &(netuid, hotkey, coldkey), SafeFloat::ZERO);
            }
            STAKE_POOLS.remove(state, &(netuid, hotkey));
        }
    }
}

/// Removes the first `most` share pools of a subnet that has no stakers left. Returns whether more pools may remain.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    STAKE_POOLS.clear_some(state, &netuid, most)
}

/// Stores a share together with its pool.
fn put(state: &mut Overlay<'_>, key: ShareKey, pool: &SharePool, share: SafeFloat) {
    let (netuid, hotkey, _) = key;
    STAKE_POOLS.put_or_remove(state, &(netuid, hotkey), pool);
    put_share(state, &key, share);
}

/// Stores a share, and updates the index `SHARE_ORDER`.
fn put_share(state: &mut Overlay<'_>, key: &ShareKey, share: SafeFloat) {
    let (netuid, hotkey, coldkey) = *key;
    let place = (hotkey, coldkey, netuid);

    if share.is_zero() {
        STAKE_SHARES.remove(state, key);
        SHARE_ORDER.remove(state, &place);
    } else {
        if !STAKE_SHARES.contains(state, key) {
            SHARE_ORDER.put(state, &place, &());
        }
        STAKE_SHARES.put(state, key, &share);
    }
}

/// Updates a staker's list of hotkeys for a hotkey swap on `netuid`, and returns whether the list now contains `new`.
/// For a swap on all subnets, `replaces` is true, and `new` replaces `old` in the list. Otherwise `new` is added if the
/// list has room. If it has none, `new` replaces `old`, unless the staker still needs `old` on another subnet.
pub(crate) fn follow_swap(
    state: &mut Overlay<'_>,
    netuid: u16,
    coldkey: &AccountId,
    old: &AccountId,
    new: &AccountId,
    replaces: bool,
) -> bool {
    if replaces && STAKING.contains(state, &(*coldkey, *old)) {
        STAKING.remove(state, &(*coldkey, *old));
    } else if !has_room_to_follow(state, coldkey, new) {
        let keeps_old = old_rules::keys::limits_other_hotkeys(state)
            || !STAKING.contains(state, &(*coldkey, *old))
            || stakes_beside(state, coldkey, old, netuid);
        if keeps_old {
            return false;
        }
        STAKING.remove(state, &(*coldkey, *old));
    }

    note_staking(state, coldkey, new);
    true
}

/// A swap adds its new hotkey only to the list of a staker that uses fewer hotkeys than this.
pub(crate) const MAX_HOTKEYS_TO_FOLLOW: usize = MAX_HOTKEYS / 4;

/// Whether a swap may add its new hotkey to a staker's list. It has the limits of any call of another account.
fn has_room_to_follow(state: &dyn StateRead, coldkey: &AccountId, new: &AccountId) -> bool {
    // Only the list counts. A staker that stays behind on root gets shares in the basket of `new` during the swap.
    if STAKING.contains(state, &(*coldkey, *new)) {
        return true;
    }

    // A short list needs no search for the hotkeys in use.
    let listed = STAKING.iter_from(state, coldkey).take(MAX_HOTKEYS / 2).count();
    if listed < MAX_HOTKEYS_TO_FOLLOW {
        return true;
    }
    listed < MAX_HOTKEYS / 2
        && (old_rules::keys::limits_other_hotkeys(state)
            || hotkeys_in_use(state, coldkey).len() < MAX_HOTKEYS_TO_FOLLOW)
}

/// Moves the stakes on a subnet from the hotkey `old` to the hotkey `new`. A stake stays with `old` if the staker's
/// list of hotkeys has no room for `new` ([`follow_swap`]). The holding of a basket moves only with its basket.
pub(crate) fn move_stakes(
    state: &mut Overlay<'_>,
    netuid: u16,
    old: &AccountId,
    new: &AccountId,
    replaces: bool,
) {
    let dissolution = subnets::dissolution(state, netuid);
    let mut moved = 0u128;

    // The order decides who gets the units that rounding leaves.
    let mut coldkeys: Vec<AccountId> = holders(state, netuid, old).collect();
    let is_old = old_rules::emission::rounds_shares_apart(state);
    if !is_old {
        coldkeys.sort_by_cached_key(AccountId::storage_order);
    }

    for coldkey in coldkeys {
        if baskets::is_escrow(state, &coldkey) || !follow_swap(state, netuid, &coldkey, old, new, replaces) {
            continue;
        }

        // Each withdrawal slightly changes the value of the remaining shares, so the values cannot be read in advance.
        let key = (netuid, *old, coldkey);
        let value = if is_old { remove_share(state, &key, is_old) } else { take_out(state, &key) };
        add_share(state, &(netuid, *new, coldkey), value, is_old);
        moved = moved.saturating_add(value.units().into());
    }

    // A dissolution adds up the subnet's pools over several blocks, in order of hotkey. The stake may have moved
    // between a counted pool and an uncounted pool. Correct the running sum, so that the moved alpha is counted exactly
    // once.
    if let Some(mut dissolution) = dissolution {
        let is_counted = |hotkey: &AccountId| dissolution.summed_to.is_some_and(|last| *hotkey <= last);
        let left_sum = if is_counted(old) { moved } else { 0 };
        let entered_sum = if is_counted(new) { moved } else { 0 };
        dissolution.claims = dissolution.claims.saturating_add(entered_sum).saturating_sub(left_sum);
        subnets::put_dissolution(state, netuid, &dissolution);
    }
}

/// Gives `new` the take of `old`, unless it has set a lower one.
pub(crate) fn merge_take(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    if let Some(moved) = take(state, old) {
        let lower = take(state, new).map_or(moved, |own| own.min(moved));
        TAKES.put(state, new, &lower);
    }
}

/// Lets the rate limit on the take of `new` count from the later change of either hotkey's take.
pub(crate) fn merge_take_clock(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    let later = take_set_at(state, old).max(take_set_at(state, new));
    TAKE_SET_AT.put_or_remove(state, new, &later);
}

/// Removes the take of a hotkey.
pub(crate) fn forget_take(state: &mut Overlay<'_>, hotkey: &AccountId) {
    TAKES.remove(state, hotkey);
    TAKE_SET_AT.remove(state, hotkey);
}

/// Moves the owner and the take of a swapped hotkey to the new one. If the new hotkey already has a lower take, the
/// lower take stays, because the new hotkey's stakers rely on it.
pub(crate) fn rename(state: &mut Overlay<'_>, owner: &AccountId, old: &AccountId, new: &AccountId) {
    OWNERS.remove(state, old);
    OWNED.remove(state, &(*owner, *old));
    set_owner(state, new, owner);

    if take(state, new).is_some_and(|own| take(state, old).is_some_and(|moved| own < moved)) {
        forget_take(state, old);
    } else {
        TAKES.rename(state, old, new);
        TAKE_SET_AT.rename(state, old, new);
    }
}

/// Moves all stakes and hotkeys from the coldkey `old` to the coldkey `new`, except for the hotkeys in `staying`. The
/// auto-stake settings move as well, but only if the new coldkey owns no hotkeys yet. A coldkey that owns hotkeys may
/// already have its own settings.
pub(crate) fn replace_coldkey(
    state: &mut Overlay<'_>,
    old: &AccountId,
    new: &AccountId,
    staying: &[AccountId],
) {
    let moves = |hotkey: &AccountId| !staying.contains(hotkey);
    let keeps_own_settings = !owned_hotkeys(state, new).is_empty();

    // The stakes. Shares are added up as they are, so the pools do not change.
    for hotkey in staking_hotkeys(state, old).into_iter().filter(moves) {
        let staked: Vec<u16> = netuids_of_stake(state, &hotkey, old).collect();
        for netuid in staked {
            let sum = share(state, netuid, &hotkey, new).plus(share(state, netuid, &hotkey, old));
            put_share(state, &(netuid, hotkey, *old), SafeFloat::ZERO);
            put_share(state, &(netuid, hotkey, *new), sum);
        }
        STAKING.remove(state, &(*old, hotkey));
        note_staking(state, new, &hotkey);
    }

    // The ownership of hotkeys.
    for hotkey in owned_hotkeys(state, old).into_iter().filter(moves) {
        OWNED.remove(state, &(*old, hotkey));
        set_owner(state, &hotkey, new);
    }

    // The auto-stake settings.
    let netuids: Vec<u16> = AUTO_STAKE.iter_from(state, old).map(|((_, netuid), _)| netuid).collect();
    for netuid in netuids {
        if let Some(hotkey) = take_auto_stake(state, old, netuid)
            && !keeps_own_settings
        {
            set_auto_stake(state, new, netuid, &hotkey);
        }
    }
}

/// The key prefix of the table of shares.
pub(crate) const STAKE_SHARES_PREFIX: u8 = STAKE_SHARES.prefix();

#[cfg(test)]
mod tests;
