//! Notes for the calls that taonet refuses although subtensor accepts them.
//!
//! Such a refusal has one of subtensor's errors, so without a note it would look like a rule of mainnet. Each note
//! names its case, because the SDK shows the same text for every call that fails with the error. The reasons for the
//! differences are in `docs/spec/compared.md`.

use crate::{Call, CallError, params::ParamId};

/// Says in which case only taonet returns this error; `None` if there is no such case.
pub const fn note(error: CallError) -> Option<&'static str> {
    use CallError::*;

    Some(match error {
        NonAssociatedColdKey => {
            "Only taonet requires that a subnet's owner hotkey is new or belongs to the owner; subtensor would accept \
             any hotkey."
        }
        CannotAffordLockCost => {
            "If only the existential deposit of 500 rao is missing, subtensor would accept the call."
        }
        InsufficientBalance => "If the lock cost of a new subnet is 0, subtensor would accept its creation.",
        LockCostHasRisen => {
            "Only taonet refuses this; subtensor would accept the call and charge the higher cost."
        }
        SubnetNotExists => {
            "Under runtime 425, subtensor would accept a lock or a childkey take without checking the subnet."
        }
        SubnetDoesNotExist => {
            "From the sudo key, subtensor would accept some settings even for such a subnet."
        }
        ValueNotInBounds => {
            "From the sudo key, subtensor would accept moving averages above 1, a limit above 4,095 subnets, a lock \
             cost above the supply, and a subnet without UIDs."
        }
        CannotUseSystemAccount | SupplyExhausted => "In force_set_balance, subtensor would accept this.",
        TooMuchForABlock => "This limit is taonet's own; subtensor would accept a larger batch.",
        _ => return None,
    })
}

/// The [`note`] for an error, if it is about this kind of call.
pub fn note_for_call(call: &Call, error: CallError) -> Option<&'static str> {
    use CallError::*;

    let is_relevant = match call {
        Call::SetOwnerHotkey { .. } => error == NonAssociatedColdKey,
        Call::RegisterNetwork { .. } | Call::RegisterNetworkWithIdentity { .. } => {
            [NonAssociatedColdKey, CannotAffordLockCost, InsufficientBalance, LockCostHasRisen]
                .contains(&error)
        }
        Call::LockStake { .. }
        | Call::MoveLock { .. }
        | Call::SetPerpetualLock { .. }
        | Call::SetChildkeyTake { .. } => error == SubnetNotExists,
        Call::SetParam { param, value, .. } if error == ValueNotInBounds => {
            has_narrower_range(*param, *value)
        }
        Call::SetParam { .. } => error == SubnetDoesNotExist,
        Call::ForceSetBalance { .. } => [CannotUseSystemAccount, SupplyExhausted].contains(&error),
        Call::Batch { .. } => error == TooMuchForABlock,
        _ => false,
    };

    if is_relevant { note(error) } else { None }
}

/// Whether taonet's range of a parameter is narrower than subtensor's, on the side of this refused value.
const fn has_narrower_range(param: ParamId, value: i128) -> bool {
    match param {
        ParamId::bonds_moving_average
        | ParamId::subnet_moving_alpha
        | ParamId::subnet_limit
        | ParamId::network_min_lock => value > 0,
        ParamId::max_allowed_uids => value == 0,
        _ => false,
    }
}
