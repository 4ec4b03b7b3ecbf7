//! Calls that a proxy makes, as with the option `--proxy-for` of every transaction.
//!
//! Rules:
//! 1. The chain uses a delegate's first grant unless the call names a type. These commands name a type that allows the
//!    call, so the user need not.
//! 2. A transaction through a proxy succeeds even if its inner call fails. The command then fails with that error.

use super::{
    screens,
    session::{Plan, PlannedCall, Session},
};
use taonet_api::{ApiError, proto};
use taonet_chain::{
    AccountId, Call, CallError, Inner, ProxyType,
    event::EventKind,
    ledger::proxies::{self, Grant},
};

/// Turns a call of `real` into a call of its proxy `delegate`.
pub(crate) async fn through(
    session: &Session,
    real: AccountId,
    delegate: AccountId,
    plan: PlannedCall,
) -> Plan {
    let (force_proxy_type, call) = with_type(session, real, delegate, plan.call).await?;
    Ok(PlannedCall { call: Call::Proxy { real, force_proxy_type, call }, ..plan })
}

/// Prepares a call for a proxy. Returns the proxy type to use and the nested call. Among the delegate's grants that
/// allow the call, the one with the shortest delay is chosen.
pub(crate) async fn with_type(
    session: &Session,
    real: AccountId,
    delegate: AccountId,
    call: Call,
) -> Result<(Option<ProxyType>, Inner), ApiError> {
    let wanted = call.clone();
    let choose = move |state: &dyn taonet_chain::state::StateRead, _| {
        let fits =
            |grant: &Grant| grant.delegate == delegate && proxies::allows(state, grant.proxy_type, &wanted);
        proxies::grants(state, &real).into_iter().filter(fits).min_by_key(|grant| grant.delay)
    };
    let best = session.read(choose).await?.map(|grant| grant.proxy_type);

    let refused =
        || ApiError::invalid("a proxy cannot make a development call", "Run it without --proxy-for.");
    Ok((best, Inner::nested(call).ok_or_else(refused)?))
}

/// The proxy rights that `real` has granted to `delegate`.
pub(crate) async fn grants(
    session: &Session,
    real: AccountId,
    delegate: AccountId,
) -> Result<Vec<Grant>, ApiError> {
    let all = session.read(move |state, _| proxies::grants(state, &real)).await?;
    Ok(all.into_iter().filter(|grant| grant.delegate == delegate).collect())
}

/// The call behind all proxies, and the account that makes it.
pub(crate) fn innermost(signer: AccountId, call: &Call) -> (AccountId, &Call) {
    match call {
        Call::Proxy { real, call, .. } | Call::ProxyAnnounced { real, call, .. } => {
            innermost(*real, call.call())
        }
        _ => (signer, call),
    }
}

/// Finds the error of a proxied call in the transaction's events. The transaction itself succeeds even if that call
/// fails.
pub(crate) fn inner_error(events: &[proto::Event]) -> Option<ApiError> {
    events.iter().filter(|event| event.name == EventKind::ProxyExecuted.name()).find_map(|event| {
        let name = screens::fields(event).remove("error")?;
        CallError::ALL.iter().find(|error| name == error.name()).map(|error| ApiError::from(*error))
    })
}
