//! Replays a recorded change of a delegate's take that is outside its range.
//!
//! The public network checks both ends of the range in a guard before the call, and this chain does too. The recording
//! tool made its calls without the guards.
//!
//! Rules:
//! 1. If such a call failed in the recording, it must fail here with the guard's error.
//! 2. If it succeeded, later amounts depend on it. So the range is widened for this one call.

use crate::Outcome;
use serde_json::Value;
use taonet_chain::{
    Call, CallError,
    conformance::{Write, write},
    ledger::params,
    params::ParamId,
    state::Overlay,
};

/// Makes any call with `make`. Returns the name of the result to expect, and what `make` has returned.
pub(super) fn replay<T>(
    state: &mut Overlay<'_>,
    call: &Call,
    recorded: &Value,
    make: impl FnOnce(&mut Overlay<'_>) -> T,
) -> Outcome<(Value, T)> {
    let network = params::network(state);
    let min = network.min_delegate_take;
    let max = network.max_delegate_take;
    let (take, param, bound, error) = match *call {
        Call::IncreaseTake { take, .. } | Call::DecreaseTake { take, .. } if take < min => {
            (take, ParamId::min_delegate_take, min, CallError::DelegateTakeTooLow)
        }
        Call::IncreaseTake { take, .. } | Call::DecreaseTake { take, .. } if take > max => {
            (take, ParamId::max_delegate_take, max, CallError::DelegateTakeTooHigh)
        }
        _ => return Ok((recorded.clone(), make(state))),
    };
    if recorded != "Ok" {
        return Ok((error.name().into(), make(state)));
    }
    write(state, Write::Param { netuid: None, param, value: take.into() })?;
    let made = make(state);
    write(state, Write::Param { netuid: None, param, value: bound.into() })?;
    Ok((recorded.clone(), made))
}
