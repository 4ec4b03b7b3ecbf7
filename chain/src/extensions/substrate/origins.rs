//! Batches, proxies and `Sudo.sudo` in extrinsics.
//!
//! In a native transaction, the sudo key has the rights of governance and those of an account at once. In an extrinsic,
//! as on mainnet, rights follow the *origin*, which is either an account or root.
//!
//! Start at `dispatch_transaction`, which block execution calls as `hooks::dispatch`. `run` walks the extrinsic's
//! `Request`, a tree of batches, proxies and `Sudo.sudo` (`extrinsic/request.rs`). Each leaf goes through `run_call` to
//! `dispatch_as`, like a native call. `dispatch_as` undoes the writes of a failed call, and `attempt` those of a failed
//! batch. A `Filter` has the types of the proxies around a call, and is `OPEN` if none of them restricts it.
//!
//! Rules:
//! 1. An extrinsic's origin is the account that signed it. The sudo key is then an account like any other: as the owner
//!    of a subnet, it has the owner's ranges, rate limits and freeze windows.
//! 2. Inside `Sudo.sudo` the origin is root. Root is no account: it cannot pay, stake, register or own.
//! 3. Only the sudo key and root can call `Sudo.sudo`. If anybody else signs it, the extrinsic enters no block. Inside
//!    a batch, it is a call that fails.
//! 4. `Sudo.sudo` succeeds even if its inner call fails. The event `Sudid` has the inner call's result.
//! 5. A batch passes its origin on, and reports each call and its own end. Only root can put a batch directly into a
//!    batch. A `batch_all` cannot reach another through a proxy either.
//! 6. Behind a proxy the origin is the real account. Only a proxy of the type `Any` can call `Sudo.sudo`, and root has
//!    no proxies.

use super::extrinsic::{
    Extrinsic,
    request::{Accepts, Request},
};
use crate::{
    call::{BatchMode, Filter},
    calls::{
        dispatch::{batch_item, dispatch_as, run_batch},
        prelude::*,
    },
    extensions::{proxies, restrictions},
    ledger::{
        accounts,
        governance::{governance, safe_mode},
    },
    params::ParamId,
    state::movements::Movement,
    transaction::{Body, Transaction},
};

/// The parameters whose `InvalidValue` is that of the pallet `SubtensorModule`, and not that of `AdminUtils`.
const CHECKED_BY_SUBTENSOR: [ParamId; 4] = [
    ParamId::epoch_consensus,
    ParamId::immune_owner_uids_limit,
    ParamId::max_mechanism_count,
    ParamId::mechanism_count,
];

/// The circumstances in which a request runs.
#[derive(Clone, Copy)]
struct Context<'a> {
    block: &'a BlockContext,
    /// The account that is the origin; `None` for root.
    signer: Option<&'a AccountId>,
    filter: Filter,
    /// The position of the extrinsic in its block.
    position: u32,
    is_in_batch: bool,
    is_in_batch_all: bool,
}

impl<'a> Context<'a> {
    /// The origin of a call of `account`, without the rights of governance.
    const fn origin(&self, account: &'a AccountId) -> Origin<'a> {
        Origin {
            account,
            may_govern: false,
            filter: self.filter,
            position: self.position,
            is_extrinsic: true,
        }
    }
}

/// Checks that `signer` is the sudo key, which alone can call `Sudo.sudo`.
pub(crate) fn check_sudo_key(state: &dyn StateRead, signer: &AccountId) -> Result<(), CallError> {
    ensure(governance(state).account == *signer, CallError::RequireSudo)
}

/// Executes the call of a transaction that has paid its fee. `earlier` transactions precede it in its block.
pub(crate) fn dispatch_transaction(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    transaction: &Transaction,
    earlier: usize,
) -> CallResult {
    let Body { signer, call, .. } = &transaction.body;
    // Tools see the time of the block as extrinsic 0.
    let position = u32::try_from(earlier.saturating_add(1)).unwrap_or(u32::MAX);
    match transaction.extrinsic().and_then(Extrinsic::request) {
        Some(request) => dispatch(state, block, signer, position, &request),
        None => dispatch_as(state, block, Origin { position, ..Origin::key(signer) }, call),
    }
}

/// Executes the request of an extrinsic. A request that fails changes nothing.
pub(crate) fn dispatch(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    signer: &AccountId,
    position: u32,
    request: &Request,
) -> CallResult {
    let context = Context {
        block,
        signer: Some(signer),
        filter: Filter::OPEN,
        position,
        is_in_batch: false,
        is_in_batch_all: false,
    };
    run(state, context, request)
}

fn run(state: &mut Overlay<'_>, context: Context<'_>, request: &Request) -> CallResult {
    match request {
        Request::Retired(inner, _) if added_params::runtime(state).retired_owner_calls => {
            // The call succeeds and does nothing.
            proxies::check_filter(state, context.filter, inner)?;
            Ok(Vec::new())
        }
        Request::Call(inner, accepts) | Request::Retired(inner, accepts) => {
            run_call(state, context, inner, *accepts)
        }
        Request::Batch(requests, mode) => state.attempt(|state| batch(state, context, requests, *mode)),
        Request::Proxy(outer, hash, inner) => {
            let now = context.block.number;
            let caller = context.origin(context.signer.ok_or(CallError::BadOrigin)?);
            restrictions::check_call(state, now, caller, outer)?;

            proxies::act(state, now, caller, outer, &|| *hash, |state, real| {
                run(state, Context { signer: Some(real.account), filter: real.filter, ..context }, inner)
            })
        }
        Request::Sudo(inner) => {
            ensure(context.filter == Filter::OPEN, CallError::ProxyFiltered)?;
            if let Some(signer) = context.signer {
                check_sudo_key(state, signer)?;
            }

            // The inner call runs as root. `Sudo.sudo` succeeds in any case, and its event has the inner call's error.
            let result = run(state, Context { signer: None, ..context }, inner);
            let error = result.as_ref().err().copied();
            let mut events = result.unwrap_or_default();
            events.push(Event::Sudid { error });
            Ok(events)
        }
    }
}

/// Executes a call that has no inner calls.
fn run_call(state: &mut Overlay<'_>, context: Context<'_>, call: &Call, accepts: Accepts) -> CallResult {
    proxies::check_filter(state, context.filter, call)?;

    // Root acts as the governing account, in the calls that accept root.
    let root = governance(state).account;
    // An owner is told that a tempo is out of bounds, instead of getting `BadOrigin`.
    let is_tempo = matches!(call, Call::SetParam { param: ParamId::tempo, .. });
    let accepts = if is_tempo && has_revised_checks(state) { Accepts::Both } else { accepts };
    let origin = match (context.signer, accepts) {
        (Some(account), Accepts::Account | Accepts::Both) => context.origin(account),
        (None, Accepts::Root | Accepts::Both) => Origin { is_extrinsic: true, ..Origin::key(&root) },
        (Some(_), Accepts::Root) | (None, Accepts::Account) => return Err(CallError::BadOrigin),
    };

    if !old_rules::extrinsics::skips_substrate_checks(state)
        && let Err(error) = check_as_substrate(state, context, call)
    {
        // A restriction on the signer, such as safe mode, is reported before this error.
        return restrictions::check_call(state, context.block.number, origin, call).and(Err(error));
    }

    // `batch_item` also refuses a call whose state entries would cost more than the batch has paid for.
    let make = if context.is_in_batch { batch_item } else { dispatch_as };
    make(state, context.block, origin, call).map_err(|error| as_substrate_error(state, origin, call, error))
}

/// The error that mainnet reports where the native call has failed with `error`.
fn as_substrate_error(state: &dyn StateRead, origin: Origin<'_>, call: &Call, error: CallError) -> CallError {
    match (error, call) {
        // Mainnet has no guardian. There only root enters safe mode.
        (CallError::NotGuardian, _) => CallError::BadOrigin,
        (CallError::InvalidValue, Call::SetParam { param, .. })
            if !CHECKED_BY_SUBTENSOR.contains(param) && !old_rules::setters::has_plain_errors(state) =>
        {
            CallError::InvalidAdminValue
        }
        (
            CallError::InsufficientBalance,
            Call::Transfer { amount, .. } | Call::TransferKeepAlive { amount, .. },
        ) => {
            let is_covered = accounts::balance(state, origin.account) >= *amount;
            if is_covered { CallError::NotExpendable } else { CallError::FundsUnavailable }
        }
        _ => error,
    }
}

/// The checks of Substrate's pallets that native calls lack, or report with another error.
fn check_as_substrate(state: &dyn StateRead, context: Context<'_>, call: &Call) -> Result<(), CallError> {
    let is_paused = || safe_mode(state).is_on(context.block.number);
    // An account with reserved TAO must not fall below the existential deposit.
    let may_have = |who: &AccountId, balance: Tao| {
        balance >= accounts::EXISTENTIAL_DEPOSIT
            || accounts::reserved(state, who).is_zero()
            || accounts::balance(state, who).is_zero()
    };

    match (context.signer, call) {
        (Some(from), Call::Transfer { amount, .. } | Call::TransferKeepAlive { amount, .. }) => {
            let left = accounts::balance(state, from).checked_sub(*amount);
            ensure(left.is_none_or(|left| may_have(from, left)), CallError::Frozen)
        }
        (None, Call::ForceSetBalance { who, amount }) => {
            ensure(may_have(who, *amount), CallError::ConsumerRemaining)
        }
        (None, Call::EnterSafeMode) => ensure(!is_paused(), CallError::SafeModeIsOn),
        (None, Call::LeaveSafeMode) => ensure(is_paused(), CallError::SafeModeIsOff),
        _ => Ok(()),
    }
}

/// Executes the requests of a batch. Each one that succeeds adds the event `ItemCompleted`.
fn batch(state: &mut Overlay<'_>, context: Context<'_>, requests: &[Request], mode: BatchMode) -> CallResult {
    proxies::check_filter(state, context.filter, &Call::Batch { calls: Vec::new(), mode })?;

    // Only root may put a batch into a batch. A `batch_all` cannot reach another through a proxy either.
    let is_nested = requests.iter().any(|request| matches!(request, Request::Batch(..)));
    let is_all = mode == BatchMode::All;
    let is_all_in_all = is_all && context.is_in_batch_all && proxies::is_strict(state);
    ensure(!(is_nested || is_all_in_all) || context.signer.is_none(), CallError::CallFiltered)?;

    // The iterator is lazy, so `run_batch` decides whether the requests after a failure still run.
    let inside = Context { is_in_batch: true, is_in_batch_all: context.is_in_batch_all || is_all, ..context };
    let results = requests.iter().map(|request| {
        let events = run(state, inside, request)?;
        state.record([Movement::EndOfItem]);
        Ok(events.into_iter().chain([Event::ItemCompleted]).collect())
    });

    let (mut events, has_failed) = run_batch(results, mode)?;
    if !has_failed {
        events.push(Event::BatchCompleted);
    } else if mode == BatchMode::Force {
        events.push(Event::BatchCompletedWithErrors);
    }
    Ok(events)
}
