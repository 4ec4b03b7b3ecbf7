//! Queries about accounts, coldkeys and hotkeys. A coldkey holds funds and stake; a hotkey mines or validates.

use crate::{
    call::{Identity, RootClaimType},
    crypto::AccountId,
    ledger::{
        accounts,
        children::{self, Link, Pending},
        claims,
        guards::{self, Guard},
        identities::{self, Commitment},
        locks, neurons, pools, stakes, subnets,
        swaps::{self, Announcement},
    },
    state::StateRead,
};
use serde::Serialize;
use taonet_subnets::{
    amount::{Alpha, Tao},
    pool::DEFAULT_SELL_LIMIT,
};

/// An account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AccountInfo {
    /// The account.
    pub account: AccountId,
    /// Its free balance.
    pub balance: Tao,
    /// The nonce of its next transaction.
    pub nonce: u64,
    /// The coldkey that owns it, if it is a hotkey.
    pub owner: Option<AccountId>,
    /// The hotkeys that it owns, ascending.
    pub hotkeys: Vec<AccountId>,
    /// Its stakes, by hotkey and subnet.
    pub stakes: Vec<StakeInfo>,
    /// Whether its root dividends are sold for TAO or kept as alpha.
    pub root_claim_type: RootClaimType,
    /// The netuids and UIDs of its neurons, if it is a hotkey.
    pub registrations: Vec<(u16, u16)>,
}

/// A stake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs)]
pub struct StakeInfo {
    pub netuid: u16,
    /// The hotkey that it is staked with.
    pub hotkey: AccountId,
    pub alpha: Alpha,
    /// Its value at the current price.
    pub worth: Tao,
    /// The TAO that selling the whole stake would yield now, after the price impact and the pool's fee.
    pub proceeds: Tao,
    /// The account's unclaimed root dividends, in this subnet's alpha. The account earned them by staking with this
    /// hotkey on root.
    pub claimable: Alpha,
}

/// An account with its stakes.
pub fn account(state: &dyn StateRead, account: &AccountId) -> AccountInfo {
    let netuids = subnets::netuids(state);
    let mut stakes = Vec::new();
    for hotkey in stakes::staking_hotkeys(state, account) {
        stakes.extend(netuids.iter().filter_map(|&netuid| stake(state, netuid, &hotkey, account)));
    }

    AccountInfo {
        account: *account,
        balance: accounts::balance(state, account),
        nonce: accounts::nonce(state, account),
        owner: stakes::owner(state, account),
        hotkeys: stakes::owned_hotkeys(state, account),
        stakes,
        root_claim_type: claims::claim_type(state, account),
        registrations: neurons::registrations(state, account),
    }
}

/// One stake of a coldkey; `None` if it has neither alpha nor unclaimed root dividends there.
fn stake(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, coldkey: &AccountId) -> Option<StakeInfo> {
    let alpha = stakes::stake(state, netuid, hotkey, coldkey);
    let claimable = claims::owed(state, netuid, hotkey, coldkey);
    if alpha.is_zero() && claimable.is_zero() {
        return None;
    }

    let pool = subnets::state_of(state, netuid)?.pool;
    let worth = pool.worth(alpha);
    let sale = pool.quote_sell(alpha, DEFAULT_SELL_LIMIT, pools::pricing(state, netuid));
    let proceeds = sale.map_or(Tao::ZERO, |sale| sale.paid_out);
    Some(StakeInfo { netuid, hotkey: *hotkey, alpha, worth, proceeds, claimable })
}

/// The settings of a coldkey.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs)]
pub struct ColdkeyInfo {
    pub coldkey: AccountId,
    /// Whether its root dividends are sold for TAO or kept as alpha.
    pub root_claim_type: RootClaimType,
    /// Its auto-stake hotkey on each subnet. The earnings of the coldkey's miners are staked with that hotkey.
    pub auto_stakes: Vec<(u16, AccountId)>,
    /// Its locks, by subnet.
    pub locks: Vec<LockInfo>,
    /// Whether it accepts locked stake from others.
    pub accepts_locked_alpha: bool,
    /// The announced swap.
    pub swap: Option<Announcement>,
    pub guard: Option<Guard>,
    pub identity: Option<Identity>,
}

/// A lock as it will be in the next block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct LockInfo {
    /// The subnet.
    pub netuid: u16,
    /// The owner of the locked stake.
    pub coldkey: AccountId,
    /// The hotkey that gains conviction.
    pub hotkey: AccountId,
    /// The locked amount.
    pub mass: Alpha,
    /// The conviction that this lock gives the hotkey, in base units of alpha, rounded down.
    pub conviction: u64,
    /// Whether the lock is perpetual. A perpetual lock does not decay.
    pub perpetual: bool,
    /// The coldkey's unlocked stake on the subnet.
    pub available: Alpha,
}

/// The settings of a coldkey after the block at `height`.
pub fn coldkey(state: &dyn StateRead, coldkey: &AccountId, height: u64) -> ColdkeyInfo {
    let netuids = subnets::netuids(state);
    let auto_stake = |&netuid: &u16| Some((netuid, stakes::auto_stake(state, coldkey, netuid)?));
    let next_block = height.saturating_add(1);
    let lock = |&netuid: &u16| lock(state, netuid, coldkey, next_block);

    ColdkeyInfo {
        coldkey: *coldkey,
        root_claim_type: claims::claim_type(state, coldkey),
        auto_stakes: netuids.iter().filter_map(auto_stake).collect(),
        locks: netuids.iter().filter_map(lock).collect(),
        accepts_locked_alpha: locks::accepts_locked_alpha(state, coldkey),
        swap: swaps::announcement(state, coldkey),
        // A guard with the default terms restricts nothing.
        guard: Some(guards::guard(state, coldkey, next_block))
            .filter(|guard| guard.terms != Default::default()),
        identity: identities::identity(state, coldkey),
    }
}

/// The lock of a coldkey on a subnet in block `now`; `None` if less than a base unit is left.
pub(super) fn lock(state: &dyn StateRead, netuid: u16, coldkey: &AccountId, now: u64) -> Option<LockInfo> {
    let (hotkey, lock) = locks::lock_at(state, netuid, coldkey, now)?;
    let info = LockInfo {
        netuid,
        coldkey: *coldkey,
        hotkey,
        mass: lock.mass,
        conviction: lock.conviction.to_u64(),
        perpetual: locks::is_perpetual(state, netuid, coldkey),
        available: locks::available(state, netuid, coldkey, now),
    };
    (!info.mass.is_zero() || info.conviction > 0).then_some(info)
}

/// A hotkey.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct HotkeyInfo {
    /// The hotkey.
    pub hotkey: AccountId,
    /// The coldkey that owns it.
    pub owner: Option<AccountId>,
    /// The part of dividends that the owner keeps; `None` until the hotkey becomes a delegate.
    pub take: Option<u16>,
    /// The block in which the take was last set; 0 for never.
    pub take_set_at: u64,
    /// Whether the hotkey lends its stake weight to the owners of new subnets. Applies only to root validators.
    pub lends_to_new_subnets: bool,
    /// The subnets on which it has a neuron, stake, children, parents or a commitment.
    pub subnets: Vec<HotkeySubnetInfo>,
}

/// A hotkey on a subnet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct HotkeySubnetInfo {
    /// The subnet.
    pub netuid: u16,
    /// The UID of its neuron.
    pub uid: Option<u16>,
    /// The total stake with the hotkey on this subnet.
    pub stake: Alpha,
    /// The hotkey's commission on the dividends that it earns with stake weight lent by its parents.
    pub childkey_take: u16,
    /// The hotkeys to which it lends stake weight, each with the lent proportion (`u64::MAX` means 100 %).
    pub children: Vec<Link>,
    /// The hotkeys that lend stake weight to it.
    pub parents: Vec<Link>,
    /// A requested change of children that has not taken effect yet.
    pub pending: Option<Pending>,
    /// Its public commitment.
    pub commitment: Option<Commitment>,
}

/// Describes a hotkey on one subnet, or on all subnets if `netuid` is `None`.
pub fn hotkey(state: &dyn StateRead, hotkey: &AccountId, netuid: Option<u16>) -> HotkeyInfo {
    let netuids = netuid.map_or_else(|| subnets::netuids(state), |netuid| vec![netuid]);
    HotkeyInfo {
        hotkey: *hotkey,
        owner: stakes::owner(state, hotkey),
        take: stakes::take(state, hotkey),
        take_set_at: stakes::take_set_at(state, hotkey),
        lends_to_new_subnets: children::lends_to_new_subnets(state, hotkey),
        subnets: netuids.into_iter().filter_map(|netuid| on_subnet(state, netuid, hotkey)).collect(),
    }
}

/// A hotkey on one subnet; `None` if it has nothing there.
fn on_subnet(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<HotkeySubnetInfo> {
    let info = HotkeySubnetInfo {
        netuid,
        uid: neurons::uid(state, netuid, hotkey),
        stake: stakes::hotkey_total(state, netuid, hotkey),
        childkey_take: children::take(state, netuid, hotkey),
        children: children::children(state, netuid, hotkey),
        parents: children::parents(state, netuid, hotkey),
        pending: children::pending(state, netuid, hotkey),
        commitment: identities::commitment(state, netuid, hotkey),
    };

    let has_links = !info.children.is_empty() || !info.parents.is_empty() || info.pending.is_some();
    let is_known = has_links || info.uid.is_some() || !info.stake.is_zero() || info.commitment.is_some();
    is_known.then_some(info)
}
