//! Tries calls on a copy of the state.

use taonet_chain::{
    AccountId, BlockContext, Call, CallError, Hash,
    calls::check_revealed,
    dispatch,
    ledger::{epochs::Mechanism, governance::governance},
    params::ParamId,
    state::{Overlay, StateRead},
};

/// Executes a call as if it were in block `number`.
pub(super) fn execute(
    state: &mut Overlay<'_>,
    number: u64,
    origin: &AccountId,
    call: &Call,
) -> Result<(), CallError> {
    let block = BlockContext { number, author: None, parent_hash: Hash::ZERO };
    dispatch(state, &block, origin, call).map(drop)
}

/// Prepares a trial. If the call fails, the state stays as it is.
pub(super) fn as_sudo(state: &mut Overlay<'_>, number: u64, call: &Call) {
    let sudo = governance(state).account;
    let _ = execute(state, number, &sudo, call);
}

/// A trial skips blocks without running their epochs, so a freeze window would never end.
pub(super) const NO_FREEZE: Call =
    Call::SetParam { netuid: None, param: ParamId::admin_freeze_window, value: 0 };

/// Finds the least number from `low` to `high` that is enough, by binary search.
pub(super) fn least(mut low: u64, mut high: u64, is_enough: impl Fn(u64) -> bool) -> u64 {
    while low < high {
        let middle = low.midpoint(high);
        if is_enough(middle) { high = middle } else { low = middle + 1 }
    }
    low
}

/// The error that a call would have in block `number`.
pub(super) fn error_of(
    state: &dyn StateRead,
    number: u64,
    origin: &AccountId,
    call: &Call,
) -> Option<CallError> {
    match call {
        // Before weights are committed, they are checked as a reveal without a salt. No commit exists for it.
        Call::RevealWeights { netuid, mechanism, reveal } if reveal.salt.is_empty() => {
            let mechanism = Mechanism { netuid: *netuid, number: *mechanism };
            check_revealed(state, number, origin, mechanism, reveal).err()
        }
        _ => {
            // Each attempt encrypts its weights again, so their round never passes.
            let mut call = call.clone();
            if let Call::CommitTimelockedWeights { round, .. } = &mut call {
                *round = number;
            }
            execute(&mut Overlay::new(state), number, origin, &call).err()
        }
    }
}
