//! The swap that a coldkey makes by itself, at once.
//!
//! `swap` checks the *successor*, the new coldkey, and decides which settings it inherits. `coldkey::swap` then moves
//! everything. Safe mode and guards refuse the call before it gets here (`restrictions::check_call`).
//!
//! Rules:
//! 1. The swap costs `key_swap_cost`. The successor must be no hotkey and no account of the system, and have no lock.
//! 2. A successor that is in use must have agreed: with `allow`, which holds for one swap, or by making the old coldkey
//!    its proxy of the type `Any` without a delay.
//! 3. A successor with settings or hotkeys of its own keeps its settings. One that only has TAO inherits whether locked
//!    alpha is accepted, and the modes of the existing locks. An unused one inherits all settings.
//! 4. The lineage records the swap only if it is a change of name, and not a merger with somebody else's account.

use super::{coldkey, hotkey::pay};
use crate::{
    call::ProxyType,
    calls::prelude::*,
    ledger::{
        proxies,
        records::{self, Lineage},
        swaps,
    },
};

/// Lets `source` swap itself into the account `origin`, or with `None` withdraws that consent.
pub(crate) fn allow(state: &mut Overlay<'_>, origin: &AccountId, source: Option<AccountId>) -> CallResult {
    ensure(source != Some(*origin), CallError::NewColdKeyIsSameWithOld)?;

    swaps::set_allowed_source(state, origin, source);
    Ok(vec![Event::ColdkeySwapAllowedFromSet { destination_coldkey: *origin, source_coldkey: source }])
}

/// Replaces the coldkey `old` by `new`.
pub(crate) fn swap(state: &mut Overlay<'_>, now: u64, old: &AccountId, new: &AccountId) -> CallResult {
    ensure(old != new, CallError::NewColdKeyIsSameWithOld)?;
    let cost = Tao::new(params::network(state).key_swap_cost);
    let mut events = vec![pay(state, old, cost, CallError::NotEnoughBalanceToPaySwapColdKey)?];
    ensure(!accounts::is_system_account(new), CallError::CannotUseSystemAccount)?;

    // The limit on the size of a swap counts only the hotkeys in use.
    stakes::forget_unused(state, old);
    stakes::forget_unused(state, new);
    coldkey::check_merge(state, now, old, new)?;
    let has_lock = subnets::netuids(state).into_iter().any(|netuid| has_lock(state, now, netuid, new));
    ensure(!has_lock, CallError::ActiveLockExists)?;

    let successor = Successor::read(state, old, new);
    ensure(successor.has_agreed(state, old, new), CallError::ColdkeySwapDestinationNotAllowed)?;

    pass_settings(state, now, old, new, &successor)?;
    let is_renamed = !successor.keeps_settings() || successor.is_of_same_line;
    if is_renamed && records::coldkey_lineage(state, old).successor.is_none() {
        records::swap_coldkey(state, old, new);
    }

    events.extend(coldkey::swap(state, now, old, new)?);
    Ok(events)
}

/// Whether a coldkey has locked alpha or conviction on a subnet.
fn has_lock(state: &dyn StateRead, now: u64, netuid: u16, coldkey: &AccountId) -> bool {
    let lock = locks::lock_at(state, netuid, coldkey, now);
    lock.is_some_and(|(_, lock)| !lock.mass.is_zero() || lock.conviction != U64F64::ZERO)
}

/// What the successor has before the swap.
struct Successor {
    has_funds: bool,
    /// It has hotkeys, stakes or an identity.
    takes_part: bool,
    has_proxies: bool,
    accepts_locked_alpha: bool,
    /// It has an auto-stake hotkey or perpetual locks on some subnet.
    has_choices: bool,
    /// It has replaced another coldkey, or has been replaced.
    has_lineage: bool,
    /// It descends from the same first coldkey as the old one.
    is_of_same_line: bool,
    /// The swap goes from the latest coldkey of a line back to an earlier one.
    is_return: bool,
}

impl Successor {
    fn read(state: &dyn StateRead, old: &AccountId, new: &AccountId) -> Successor {
        let has_choice = |netuid| {
            locks::is_perpetual(state, netuid, new) || stakes::auto_stake(state, new, netuid).is_some()
        };
        let old_line = records::coldkey_lineage(state, old);
        let new_line = records::coldkey_lineage(state, new);
        let is_of_same_line = old_line.root.unwrap_or(*old) == new_line.root.unwrap_or(*new);

        Successor {
            has_funds: !accounts::balance(state, new).is_zero() || !accounts::reserved(state, new).is_zero(),
            takes_part: stakes::has_more_hotkeys(state, new, 0) || identities::identity(state, new).is_some(),
            has_proxies: !proxies::grants(state, new).is_empty(),
            accepts_locked_alpha: locks::accepts_locked_alpha(state, new),
            has_choices: subnets::netuids(state).into_iter().any(has_choice),
            has_lineage: new_line != Lineage::default(),
            is_of_same_line,
            is_return: is_of_same_line && old_line.successor.is_none(),
        }
    }

    /// Whether it is an account in its own right, whose settings stay (rule 3).
    const fn keeps_settings(&self) -> bool {
        let has_own_history = self.has_lineage && (!self.is_return || self.has_choices);
        self.takes_part || self.has_proxies || self.accepts_locked_alpha || has_own_history
    }

    /// Whether it has agreed to the swap, or need not agree (rule 2).
    fn has_agreed(&self, state: &dyn StateRead, old: &AccountId, new: &AccountId) -> bool {
        let allowed = swaps::allowed_source(state, new);
        let is_blocked = swaps::announcement(state, new).is_some();
        let mut grants = proxies::grants(state, new);
        grants.retain(|grant| grant.proxy_type == ProxyType::Any);

        let is_controlled = grants.iter().any(|grant| grant.delegate == *old && grant.delay == 0);
        if allowed == Some(*old) || (is_controlled && !is_blocked) {
            return true;
        }

        // A pure account that only the old coldkey controls, with a delay, counts as unused despite that proxy.
        let is_own_pure = !grants.is_empty() && grants.iter().all(|grant| grant.delegate == *old);
        let has_settings = if is_own_pure {
            self.takes_part || self.accepts_locked_alpha || self.has_lineage
        } else {
            self.keeps_settings()
        };

        let owns = |netuid| subnets::subnet(state, netuid).is_some_and(|subnet| subnet.owner == Some(*new));
        let is_in_use = has_settings
            || self.has_funds
            || self.has_choices
            || accounts::nonce(state, new) > 0
            || allowed.is_some()
            || is_blocked
            || subnets::netuids(state).into_iter().any(owns);
        !is_in_use
    }
}

/// Removes those settings of `old` that the successor does not inherit (rule 3). `coldkey::swap` moves the others.
fn pass_settings(
    state: &mut Overlay<'_>,
    now: u64,
    old: &AccountId,
    new: &AccountId,
    successor: &Successor,
) -> Result<(), CallError> {
    let inherits_all = !successor.keeps_settings() && !successor.has_funds;
    let inherits_lock_modes = !(successor.takes_part || successor.has_proxies || successor.has_lineage);

    for netuid in subnets::netuids(state) {
        if !inherits_all || stakes::auto_stake(state, new, netuid).is_some() {
            stakes::take_auto_stake(state, old, netuid);
        }

        // Rolling removes a lock that has decayed to dust.
        locks::roll(state, netuid, old, now);
        let is_locked = has_lock(state, now, netuid, old);
        let was_perpetual = locks::is_perpetual(state, netuid, old);

        // A decaying lock must not become perpetual, and a perpetual one begins to decay unless its mode is inherited.
        if locks::is_perpetual(state, netuid, new) {
            ensure(was_perpetual || !is_locked, CallError::AccountRejectsLockedAlpha)?;
        } else if was_perpetual && !inherits_all && !(is_locked && inherits_lock_modes) {
            locks::set_perpetual(state, netuid, old, false, now);
        }
    }

    if !successor.keeps_settings() {
        let accepts = locks::accepts_locked_alpha(state, old);
        locks::set_accepts_locked_alpha(state, new, accepts);
    }
    locks::set_accepts_locked_alpha(state, old, false);
    Ok(())
}
