//! The dropped commits that a test excuses, in Python as in Rust.
//!
//! A change of the subnet can overtake the commits of a sound validator, which then commits again. So the first loss
//! for each [`Cause`] is excused, and again after each new change, and after the validator's weights have counted.

use serde::{Deserialize, Serialize};
use taonet_chain::{CallError, Event, params::ParamId};

/// What can change between a commit and its reveal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub enum Cause {
    /// The subnet's `weights_version_key`.
    VersionKey,
    /// The block in which the commit is due.
    Schedule,
    /// The validator's permit. Stakes change it without an event, so getting it back counts as a change too.
    Permit,
}

impl Cause {
    /// The change that would explain a commit that was dropped with this error.
    pub const fn of_error(error: CallError) -> Option<Cause> {
        match error {
            CallError::IncorrectWeightVersionKey => Some(Cause::VersionKey),
            CallError::TimelockExpired => Some(Cause::Schedule),
            CallError::NeuronNoValidatorPermit => Some(Cause::Permit),
            _ => None,
        }
    }

    /// The change that an event makes, with the netuid of its subnet.
    pub fn in_event(event: &Event) -> Option<(u16, Cause)> {
        let Event::ParamSet { netuid: Some(netuid), setting } = event else { return None };
        let cause = match setting.param {
            ParamId::weights_version_key => Cause::VersionKey,
            ParamId::tempo | ParamId::reveal_period => Cause::Schedule,
            ParamId::max_allowed_validators => Cause::Permit,
            _ => return None,
        };
        Some((*netuid, cause))
    }
}

/// Whether the change behind a loss in `first_loss` also explains that of a commit from the block `committed`. It
/// overtakes every commit that is waiting for its reveal, and those can belong to several epochs.
pub const fn have_one_cause(first_loss: u64, committed: u64) -> bool {
    committed <= first_loss
}
