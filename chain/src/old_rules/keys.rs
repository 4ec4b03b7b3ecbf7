//! How keys, child keys and proxies differ under old runtimes and revisions. Each comment describes the old behavior.

use super::{Correction, lacks, predates};
use crate::{
    call::{Call, ProxyType},
    crypto::AccountId,
    event::Event,
    params::changes::Change,
    state::StateRead,
};
use std::collections::BTreeSet;

flags! {
    /// A coldkey announces its swap. The successor must accept locked alpha, and gets the whole free balance.
    announces_coldkey_swaps before ImmediateColdkeySwaps;
    /// A hotkey swap has the checks and the effects in `hotkey_swaps.rs`, and moves stakes in the order of accounts.
    has_first_hotkey_swaps before RevisedHotkeySwaps;
    /// An account that begins with `modl` is an account like any other.
    ignores_pallet_accounts before ProtectedAccounts;
    /// `set_children` has a rate limit, and anybody can request no children. A request waits for the whole cool-down
    /// and one more block, and requests are granted in the order of their accounts.
    has_slow_children before PromptChildren;
    /// Root validators lend to a subnet whose owner hotkey is the burn account.
    lends_to_nobody before PromptChildren;
    /// A call fails inside a batch if it has any entries that cost extra, and a batch pays for none.
    batches_have_no_entries before BatchedEntries;
    /// A real account pays for its delegate even if the proxy refuses the call, and that delegate needs an account.
    /// The mempool does not look into a batch of free calls.
    has_first_proxies before RevisedProxies;
}

flags! {
    /// The limit on the hotkeys that a coldkey uses applies to every call that names a new one, except `move_lock`. It
    /// does not count auto-stake hotkeys. In a swap on one subnet, a stake stays if and only if its coldkey's list has
    /// 256 hotkeys, and a choice for auto-stake always moves.
    limits_other_hotkeys until HotkeyLimit;
    /// A hotkey swap that keeps the stake pays for up to 1,000 locks. Only runtimes 425 and 495 move them.
    counts_staying_locks until StayingLocks;
    /// A hotkey can leave an owner that has registered it on root. Under runtime 425, anybody can do that for free.
    ignores_slot_on_root until PaidRootSlot;
}

/// Whether a proxy may create a pure account or carry the MEV shield: the three broad types may, besides `Any`.
pub(crate) fn proxy_allows(state: &dyn StateRead, proxy_type: ProxyType, call: &Call) -> Option<bool> {
    use ProxyType::{Any, NonCritical, NonFungible, NonTransfer};

    let has_changed = call.is_shield() || matches!(call, Call::CreatePure { .. });
    let is_allowed = matches!(proxy_type, Any | NonCritical | NonTransfer | NonFungible);
    (has_changed && has_first_proxies(state)).then_some(is_allowed)
}

/// The hotkeys that a call with these events can suspend: all that have lost stake, in whatever way.
pub(crate) fn weakened_hotkeys(state: &dyn StateRead, events: &[Event]) -> Option<BTreeSet<AccountId>> {
    let hotkey = |event: &Event| match *event {
        Event::StakeRemoved { hotkey, .. }
        | Event::AlphaBurned { hotkey, .. }
        | Event::AlphaRecycled { hotkey, .. } => Some(hotkey),
        _ => None,
    };
    predates(state, Change::SuspensionByCall).then(|| events.iter().filter_map(hotkey).collect())
}
