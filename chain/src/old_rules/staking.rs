//! How takes, lending of stake weight, claims and slots on root differed under old revisions. Each comment describes
//! the old behavior. Under today's rules, the functions here return `None` or `false`.

use super::{Correction, lacks};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    ledger::{
        params, stakes,
        subnets::{self, ROOT},
    },
    state::StateRead,
};
use std::cmp::Ordering;

flags! {
    /// A hotkey that buys a slot on a full root replaces a member, however little stake it has itself.
    root_needs_no_stake until StakeForRoot;
    /// The small dividends of a replaced member of root keep waiting, until the block step recycles them.
    keeps_small_dividends until ReplacedMembersDust;
}

/// The old checks of a new take. The range is checked last, and only at the end towards which the take moves.
pub(crate) fn check_take(
    state: &dyn StateRead,
    coldkey: &AccountId,
    hotkey: &AccountId,
    take: u16,
    direction: Ordering,
) -> Option<Result<(), CallError>> {
    lacks(state, Correction::TakeRange).then(|| {
        let owner = stakes::owner(state, hotkey).ok_or(CallError::HotKeyAccountNotExists)?;
        ensure(owner == *coldkey, CallError::NonAssociatedColdKey)?;

        let has_direction = stakes::take(state, hotkey).is_none_or(|current| take.cmp(&current) == direction);
        ensure(has_direction, CallError::DelegateTakeTooLow)?;

        let network = params::network(state);
        match direction {
            Ordering::Greater => ensure(take <= network.max_delegate_take, CallError::DelegateTakeTooHigh),
            _ => ensure(take >= network.min_delegate_take, CallError::DelegateTakeTooLow),
        }
    })
}

/// Whether a deregistered member of root keeps lending all its stake weight to `child`. It did, unless that is the
/// subnet's owner hotkey.
pub(crate) fn keeps_lending(state: &dyn StateRead, netuid: u16, child: &AccountId) -> bool {
    if !lacks(state, Correction::RootLending) {
        return false;
    }
    let subnet = subnets::subnet(state, netuid);
    let is_owner_hotkey = netuid != ROOT && subnet.is_some_and(|subnet| subnet.owner_hotkey == Some(*child));
    !is_owner_hotkey
}

/// The error for setting a subnet's `root_claim_threshold` on a network with baskets.
pub(crate) fn threshold_of_subnet(state: &dyn StateRead) -> Option<CallError> {
    lacks(state, Correction::StakeChecks).then_some(CallError::ReplacedByBaskets)
}
