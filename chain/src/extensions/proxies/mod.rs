//! Proxies: making calls in the name of another account (proxies.md).
//!
//! The *real* account gives a *grant* to a *delegate*. The grant's type is a filter on the calls that the delegate can
//! make. A *pure* account has no key, and acts only through its delegates.
//!
//! Start at `act`. Native calls reach it through `dispatch`, and extrinsics (transactions in Substrate's format)
//! through `substrate/origins.rs`. `act` only adds the grant's type to the origin's `Filter`. The inner call is checked
//! against it later, when `restrictions::check_call` calls `check_filter`. `Filter::OPEN` means that the call has come
//! through no proxy, or only through proxies of the type `Any`. `call/filters.rs` says what each type allows, and
//! `tables.rs`, here called `proxies::`, stores grants and announcements.
//!
//! Rules:
//! 1. A call through a proxy uses the first grant of the real account to the delegate, or the first of the type that
//!    the call names. If that grant has a delay, the call must have been announced.
//! 2. The inner call is made by the real account, so that account's guard and announced swap restrict it. It must also
//!    pass the filter of this proxy, and of every proxy around it.
//! 3. The outer call succeeds even if the inner call fails. The event `ProxyExecuted` has the inner call's result.
//! 4. Only a proxy of the type `Any` gets the rights that the real account has as governance.
//! 5. The delegate pays the fee, unless the real account has agreed to pay it. The real account never pays a tip, nor
//!    for a call that the grant refuses, and pays nothing while it is frozen or has announced a swap. Only a proxy of
//!    the type `Any` can agree for it.
//! 6. A call without a fee has none through a proxy either. It counts as failed if the inner call fails.

pub mod tables;
#[cfg(test)]
mod tests;

use crate::{
    call::{Filter, ProxyType},
    calls::{dispatch::dispatch_as, prelude::*},
    ledger::{
        proxies::{self, AnnouncedCall, Deposit, Grant, MAX_PENDING, MAX_PROXIES, Pure},
        swaps,
    },
    transaction::Body,
};

/// Executes a native `Proxy` or `ProxyAnnounced`.
pub(crate) fn dispatch(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    caller: Origin<'_>,
    outer: &Call,
    inner: &Call,
) -> CallResult {
    act(state, block.number, caller, outer, &|| proxies::call_hash(inner), |state, real| {
        dispatch_as(state, block, Origin { may_govern: real.filter == Filter::OPEN, ..real }, inner)
    })
}

/// Checks the grant and the announcement of the call `outer`. Then lets `make` make the inner call, whose hash is
/// `call_hash`, with the real account as its origin. `make` must undo its own writes if it fails, because the outer
/// call succeeds anyway.
pub(super) fn act(
    state: &mut Overlay<'_>,
    now: u64,
    caller: Origin<'_>,
    outer: &Call,
    call_hash: &dyn Fn() -> Hash,
    make: impl FnOnce(&mut Overlay<'_>, Origin<'_>) -> CallResult,
) -> CallResult {
    let (real, grant) = match outer {
        Call::Proxy { real, force_proxy_type, .. } => {
            let grant = find(state, real, caller.account, *force_proxy_type)?;
            ensure(grant.delay == 0, CallError::Unannounced)?;
            (real, grant)
        }
        Call::ProxyAnnounced { delegate, real, force_proxy_type, .. } => {
            let grant = find(state, real, delegate, *force_proxy_type)?;
            // The call must have been announced at least `delay` blocks ago.
            let latest = now.checked_sub(grant.delay.into()).ok_or(CallError::Unannounced)?;
            take_announcements(state, delegate, real, call_hash(), latest)
                .map_err(|_| CallError::Unannounced)?;
            (real, grant)
        }
        _ => return Err(CallError::BadOrigin),
    };

    let filter = caller.filter.and(grant.proxy_type);
    let result = make(state, Origin { account: real, may_govern: false, filter, ..caller });

    // The outer call succeeds in any case. Its last event has the inner call's error.
    let error = result.as_ref().err().copied();
    let mut events = result.unwrap_or_default();
    events.push(Event::ProxyExecuted { real: *real, error });
    Ok(events)
}

/// Checks that all proxies through which a call has come allow it.
pub(super) fn check_filter(state: &dyn StateRead, filter: Filter, call: &Call) -> Result<(), CallError> {
    let is_allowed = filter.all(|proxy_type| proxies::allows(state, proxy_type, call));

    // Only a proxy of the type `Any` can make the real account pay fees.
    let needs_any = matches!(call, Call::SetRealPaysFee { pays_fee: true, .. }) && is_strict(state);
    ensure(is_allowed && (!needs_any || filter == Filter::OPEN), CallError::ProxyFiltered)
}

/// Checks that `delegate` may make `call` for `real` without an announcement.
pub(super) fn check_grant(
    state: &dyn StateRead,
    real: &AccountId,
    delegate: &AccountId,
    forced: Option<ProxyType>,
    call: &Call,
) -> Result<(), CallError> {
    let grant = find(state, real, delegate, forced)?;
    ensure(grant.delay == 0, CallError::Unannounced)?;
    check_filter(state, Filter::OPEN.and(grant.proxy_type), call)
}

/// Like [`check_grant`], but also for all calls inside `call`.
pub(super) fn check_grant_throughout(
    state: &dyn StateRead,
    real: &AccountId,
    delegate: &AccountId,
    forced: Option<ProxyType>,
    call: &Call,
) -> Result<(), CallError> {
    check_grant(state, real, delegate, forced, call)?;
    let mut inner = call.inner_calls().into_iter().flat_map(|inner| inner.calls);
    inner.try_for_each(|one| check_grant_throughout(state, real, delegate, forced, one.call()))
}

/// Whether proxies have today's checks. This is false only under runtime 425 and under revision 1.
pub(super) fn is_strict(state: &dyn StateRead) -> bool {
    has_rule(state, RuntimeRule::StrictProxies)
}

/// The grant that a call uses: the first one to the delegate, or the first one of the `forced` type.
fn find(
    state: &dyn StateRead,
    real: &AccountId,
    delegate: &AccountId,
    forced: Option<ProxyType>,
) -> Result<Grant, CallError> {
    let fits =
        |grant: &Grant| grant.delegate == *delegate && forced.is_none_or(|forced| forced == grant.proxy_type);
    proxies::grants(state, real).into_iter().find(fits).ok_or(CallError::NotProxy)
}

/// Adds a grant. The network's own accounts cannot have proxies, because only their rules may move what they hold.
pub(crate) fn add(state: &mut Overlay<'_>, real: &AccountId, grant: Grant) -> CallResult {
    ensure(!accounts::is_keyless(real), CallError::CannotUseSystemAccount)?;
    ensure(grant.delegate != *real, CallError::NoSelfProxy)?;

    let mut grants = proxies::grants(state, real);
    let place = grants.binary_search(&grant).err().ok_or(CallError::Duplicate)?;
    ensure(grants.len() < MAX_PROXIES, CallError::TooMany)?;

    adjust_deposit(state, real, Deposit::GRANTS, grants.len(), grants.len() + 1)?;
    grants.insert(place, grant);
    proxies::put_grants(state, real, &grants);

    let Grant { delegate: delegatee, proxy_type, delay } = grant;
    Ok(vec![Event::ProxyAdded { delegator: *real, delegatee, proxy_type, delay }])
}

/// Removes a grant. The real account then pays no more fees of this delegate.
pub(crate) fn remove(state: &mut Overlay<'_>, real: &AccountId, grant: Grant) -> CallResult {
    let mut grants = proxies::grants(state, real);
    let place = grants.binary_search(&grant).map_err(|_| CallError::NotFound)?;
    grants.remove(place);
    adjust_deposit(state, real, Deposit::GRANTS, grants.len() + 1, grants.len())?;
    proxies::put_grants(state, real, &grants);
    proxies::set_real_pays_fee(state, real, &grant.delegate, false);

    let Grant { delegate: delegatee, proxy_type, delay } = grant;
    Ok(vec![Event::ProxyRemoved { delegator: *real, delegatee, proxy_type, delay }])
}

/// Removes all grants.
pub(crate) fn remove_all(state: &mut Overlay<'_>, real: &AccountId) -> CallResult {
    let removed = proxies::forget(state, real);
    adjust_deposit(state, real, Deposit::GRANTS, removed, 0)?;
    Ok(Vec::new())
}

/// Creates a pure account with one grant to the caller, who pays the deposit.
pub(crate) fn create_pure(
    state: &mut Overlay<'_>,
    now: u64,
    caller: Origin<'_>,
    proxy_type: ProxyType,
    delay: u32,
    index: u16,
) -> CallResult {
    let who = *caller.account;
    let height = u32::try_from(now).unwrap_or(u32::MAX);
    let ext_index = caller.position;
    let pure = Pure { spawner: who, height, ext_index, proxy_type, index }.account();
    ensure(proxies::grants(state, &pure).is_empty(), CallError::Duplicate)?;

    adjust_deposit(state, &who, Deposit::GRANTS, 0, 1)?;
    proxies::put_grants(state, &pure, &vec![Grant { delegate: who, proxy_type, delay }]);

    let created =
        Event::PureCreated { pure, who, proxy_type, disambiguation_index: index, height, ext_index };
    Ok(vec![created])
}

/// Removes all grants of a pure account, and frees their deposit at the spawner. What the account holds is lost.
pub(crate) fn kill_pure(state: &mut Overlay<'_>, origin: &AccountId, pure: Pure) -> CallResult {
    ensure(pure.account() == *origin, CallError::NoPermission)?;
    let Pure { spawner, proxy_type, index, .. } = pure;

    let removed = proxies::forget(state, origin);
    adjust_deposit(state, &spawner, Deposit::GRANTS, removed, 0)?;
    let killed = Event::PureKilled { pure: *origin, spawner, proxy_type, disambiguation_index: index };
    Ok(vec![killed])
}

/// Announces a call that `delegate` will make for `real`.
pub(crate) fn announce(
    state: &mut Overlay<'_>,
    now: u64,
    delegate: &AccountId,
    real: &AccountId,
    call_hash: Hash,
) -> CallResult {
    find(state, real, delegate, None)?;
    let mut pending = proxies::announcements(state, delegate);
    ensure(pending.len() < MAX_PENDING, CallError::TooMany)?;
    adjust_deposit(state, delegate, Deposit::ANNOUNCEMENTS, pending.len(), pending.len() + 1)?;

    pending.push(AnnouncedCall { real: *real, call_hash, height: now });
    proxies::put_announcements(state, delegate, &pending);
    Ok(vec![Event::Announced { real: *real, proxy: *delegate, call_hash }])
}

/// Removes the announcements of a call that `delegate` made up to block `latest`. There must be one.
pub(crate) fn take_announcements(
    state: &mut Overlay<'_>,
    delegate: &AccountId,
    real: &AccountId,
    call_hash: Hash,
    latest: u64,
) -> CallResult {
    let mut pending = proxies::announcements(state, delegate);
    let before = pending.len();
    pending.retain(|call| call.real != *real || call.call_hash != call_hash || call.height > latest);
    ensure(pending.len() < before, CallError::NotFound)?;

    proxies::put_announcements(state, delegate, &pending);
    adjust_deposit(state, delegate, Deposit::ANNOUNCEMENTS, before, pending.len())?;
    Ok(Vec::new())
}

/// Chooses whether `real` pays the fees of `delegate`.
pub(crate) fn set_real_pays_fee(
    state: &mut Overlay<'_>,
    real: &AccountId,
    delegate: &AccountId,
    pays_fee: bool,
) -> CallResult {
    find(state, real, delegate, None)?;
    proxies::set_real_pays_fee(state, real, delegate, pays_fee);
    Ok(vec![Event::RealPaysFeeSet { real: *real, delegate: *delegate, pays_fee }])
}

/// Reserves or frees the difference between the deposits for a list of `before` and of `after` entries.
fn adjust_deposit(
    state: &mut Overlay<'_>,
    who: &AccountId,
    deposit: Deposit,
    before: usize,
    after: usize,
) -> Result<(), CallError> {
    let old = deposit.of(before);
    let new = deposit.of(after);
    match new.checked_sub(old) {
        Some(more) => accounts::reserve(state, who, more),
        None => accounts::unreserve(state, who, old.saturating_sub(new)),
    }
}

/// The account that pays the fee of a transaction: its signer, or a real account that has agreed to pay.
pub(super) fn payer<'a>(state: &dyn StateRead, body: &'a Body) -> &'a AccountId {
    let mut payer = &body.signer;
    let mut call = &body.call;

    // The real account of a proxy's call, if it pays for `delegate`.
    let sponsor = |call: &'a Call, delegate: &AccountId| {
        let Call::Proxy { real, force_proxy_type, call: inner } = call else { return None };
        let is_granted =
            || check_grant_throughout(state, real, delegate, *force_proxy_type, inner.call()).is_ok();
        let pays = body.tip.is_zero()
            && proxies::real_pays_fee(state, real, delegate)
            && swaps::announcement(state, real).is_none()
            && (old_rules::keys::has_first_proxies(state) || is_granted());
        pays.then_some((real, inner.call()))
    };

    // Follow nested proxy calls for as long as each real account pays for its delegate.
    while let Some((real, inner)) = sponsor(call, payer) {
        payer = real;
        call = inner;
    }

    // Behind a proxy, a batch passes the fee on if one real account pays for all its calls.
    if let Call::Batch { calls, .. } = call
        && *payer != body.signer
        && let Some((real, _)) = calls.first().and_then(|first| sponsor(first.call(), payer))
        && calls.iter().all(|inner| sponsor(inner.call(), payer).is_some_and(|(other, _)| other == real))
    {
        return real;
    }
    payer
}

/// The error of the inner call, from the events of a proxy's call. A call without a fee counts as failed if it has one.
pub(super) fn inner_error(events: &[Event]) -> Option<CallError> {
    let failure = |event: &Event| match *event {
        Event::ProxyExecuted { error, .. } | Event::Sudid { error } => error,
        _ => None,
    };
    events.iter().find_map(failure)
}
