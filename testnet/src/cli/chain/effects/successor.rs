//! Checks the new coldkey before a swap is announced. The announcement stops all other calls of the old coldkey, and
//! the chain cannot check it, because the call has only a hash.
//!
//! Rules:
//! 1. The whole swap is tried on a copy of the state, so the checks are those of the network's runtime and revision.
//! 2. If the swap works only after the new coldkey has agreed, a warning names the commands for that.
//! 3. If it fails even then, the announcement is refused. So it is if the new coldkey has no TAO for the fee of its
//!    consent, because the old one could not send any afterwards.

use crate::cli::{
    input::names::Names,
    output::{Output, wrap},
};
use clap::ArgMatches;
use taonet_chain::{
    AccountId, BlockContext, Call, CallError, Hash, dispatch,
    ledger::{accounts, params, swaps},
    state::{Overlay, StateRead},
};
use taonet_node::ApiError;

/// A swap that is about to be announced.
#[derive(Clone, Copy)]
pub(crate) struct Swap {
    old: AccountId,
    new: AccountId,
}

/// What would come of a swap.
pub(crate) enum Outlook {
    /// It works, or already its announcement fails, which the chain reports.
    Clear,
    /// It fails with this error, unless the new coldkey signs these commands.
    NeedsConsent(CallError, Vec<String>),
    /// The same, but the new coldkey cannot pay for them.
    NeedsFee(CallError),
    /// It fails even with consent, and would work with an unused coldkey.
    Hopeless(CallError),
    /// It would fail with an unused coldkey too, so the cause is the old one.
    Impossible(CallError),
}

impl Swap {
    /// The swap that a command with these arguments announces, if its call is an announcement.
    pub(crate) fn of(call: &Call, arguments: &ArgMatches, old: AccountId, names: &Names) -> Option<Swap> {
        let Call::AnnounceColdkeySwap { .. } = call else { return None };
        let new = names.account(arguments.try_get_one::<String>("new_coldkey").ok()??).ok()?;
        Some(Swap { old, new })
    }

    /// Tries the swap after the block at `height`, with as little consent as it needs.
    pub(crate) fn outlook(self, state: &dyn StateRead, height: u64) -> Outlook {
        let Some(error) = self.failure(state, height, &[]) else { return Outlook::Clear };
        let accept = (
            Call::AcceptColdkeySwap { old_coldkey: self.old },
            format!("taonet wallet swap-coldkey accept {}", self.old),
        );
        let take_locks = (Call::SetRejectLockedAlpha { enabled: false }, "taonet lock reject off".to_owned());
        let has_fees = !params::settings(state).limits.fee_per_cost.is_zero();
        let cannot_pay = has_fees && accounts::spendable(state, &self.new).is_zero();
        let mut last = error;
        for consent in [vec![accept.clone()], vec![take_locks.clone()], vec![accept, take_locks]] {
            let (calls, commands): (Vec<Call>, _) = consent.into_iter().unzip();
            match self.failure(state, height, &calls) {
                Some(remaining) => last = remaining,
                None if cannot_pay => return Outlook::NeedsFee(error),
                None => return Outlook::NeedsConsent(error, commands),
            }
        }
        let unused = Swap { new: AccountId(swaps::coldkey_hash(&self.new).0), ..self };
        unused.failure(state, height, &[]).map_or(Outlook::Hopeless(last), Outlook::Impossible)
    }

    /// Why the swap fails, if the new coldkey makes the calls of `consent` after the announcement.
    fn failure(self, state: &dyn StateRead, height: u64, consent: &[Call]) -> Option<CallError> {
        let (Swap { old, new }, mut state) = (self, Overlay::new(state));
        let block = |number| BlockContext { number, author: None, parent_hash: Hash::ZERO };
        let announce = Call::AnnounceColdkeySwap { new_coldkey_hash: swaps::coldkey_hash(&new) };
        dispatch(&mut state, &block(height + 1), &old, &announce).ok()?;
        for call in consent {
            // A consent that the chain refuses is not given. The swap's own error says why it was needed.
            drop(dispatch(&mut state, &block(height + 1), &new, call));
        }
        let due = swaps::announcement(&state, &old)?.executable_at;
        dispatch(&mut state, &block(due), &old, &Call::SwapColdkeyAnnounced { new_coldkey: new }).err()
    }

    /// Applies rules 2 and 3.
    pub(crate) fn check(self, outlook: Outlook, names: &Names) -> Result<(), ApiError> {
        let old = names.show(&self.old);
        let new = names.show(&self.new);
        match outlook {
            Outlook::Clear => Ok(()),
            Outlook::NeedsConsent(error, commands) => {
                let text = format!(
                    "as things are, the swap to {new} will fail, while the announcement stops all other calls of \
                     {old}. {} The swap works only if {new} signs this after the announcement: {}",
                    error.sentence(),
                    commands.join("; ")
                );
                Output::from(names.global()).warn(wrap("warning: ", 9, &text).trim_end());
                Ok(())
            }
            Outlook::NeedsFee(error) => Err(ApiError {
                sentence: format!(
                    "{new} cannot take over from {old}, so nothing was announced. {} So it must agree, but it has \
                     no TAO for the fee of that call.",
                    error.sentence()
                ),
                remedy: format!("Announce an unused coldkey, or first transfer a little TAO to {new}."),
                ..error.into()
            }),
            Outlook::Impossible(error) => Err(ApiError {
                sentence: format!("{old} cannot be swapped, so nothing was announced. {}", error.sentence()),
                ..error.into()
            }),
            Outlook::Hopeless(error) => Err(ApiError {
                sentence: format!(
                    "{new} cannot take over from {old}, even if it agrees, so nothing was announced. The swap would \
                     fail with: {}",
                    error.sentence()
                ),
                remedy: "Announce an unused coldkey. `taonet wallet create NAME` makes one.".to_owned(),
                ..error.into()
            }),
        }
    }
}
