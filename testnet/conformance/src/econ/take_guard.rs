//! Replays a recorded change of a delegate's take that is outside its range.
//!
//! Subtensor checks both ends of the range in a guard before the call, and this chain does too. The recording tool made
//! its calls without the guards.
//!
//! Rules:
//! 1. If such a call failed in the recording, it must fail here with the guard's error.
//! 2. If it succeeded, later amounts depend on it. So the range is widened for this one call.

use crate::Fallible;
use serde_json::Value;
use taonet_chain::{
    Call, CallError,
    conformance::{Write, write},
    ledger::params,
    params::ParamId,
    state::Overlay,
};

/// Runs `execute`, which makes `call`; this works for any call. Returns the name of the result to expect, and what
/// `execute` has returned.
pub(super) fn replay<T>(
    state: &mut Overlay<'_>,
    call: &Call,
    recorded: &Value,
    execute: impl FnOnce(&mut Overlay<'_>) -> T,
) -> Fallible<(Value, T)> {
    let network = params::network(state);
    let min = network.min_delegate_take;
    let max = network.max_delegate_take;

    let (Call::IncreaseTake { take, .. } | Call::DecreaseTake { take, .. }) = *call else {
        return Ok((recorded.clone(), execute(state)));
    };
    let (param, bound, error) = if take < min {
        (ParamId::min_delegate_take, min, CallError::DelegateTakeTooLow)
    } else if take > max {
        (ParamId::max_delegate_take, max, CallError::DelegateTakeTooHigh)
    } else {
        return Ok((recorded.clone(), execute(state)));
    };

    // The call failed in the recording, for whatever reason. Here the guard refuses it first.
    if recorded != "Ok" {
        return Ok((error.name().into(), execute(state)));
    }

    // The call succeeded in the recording. Move the bound out of its way, and put it back afterwards.
    write(state, Write::Param { netuid: None, param, value: take.into() })?;
    let result = execute(state);
    write(state, Write::Param { netuid: None, param, value: bound.into() })?;
    Ok((recorded.clone(), result))
}
