//! Checks that a coldkey swap can succeed before it is announced. An announcement blocks all other calls of the old
//! coldkey, and the chain cannot check the new coldkey at that point, because the announcement holds only its hash.
//!
//! The whole swap is simulated on a copy of the state, so the network's own runtime and revision decide.
//!
//! - If the swap works only with the new coldkey's consent, a warning names the commands that give it.
//! - If the swap fails even with consent, the announcement is refused.
//! - It is also refused if the new coldkey cannot pay the fee for its consent, because the old coldkey could no longer
//!   send it any TAO.
//!
//! `ChainCommand::plan` runs three steps before anything is signed: `Swap::of` recognizes the announcement,
//! `Swap::forecast` simulates the swap on the node's latest state, and `Swap::check` turns the result into a warning or
//! an error.

use crate::cli::{
    input::names::Names,
    output::{Output, for_stderr},
};
use clap::ArgMatches;
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, BlockContext, Call, CallError, Hash, dispatch,
    ledger::{accounts, params, swaps},
    state::{Overlay, StateRead},
};

/// A swap that is about to be announced.
#[derive(Clone, Copy)]
pub(crate) struct Swap {
    old: AccountId,
    new: AccountId,
}

/// The result of simulating a swap.
pub(crate) enum SwapForecast {
    /// Nothing needs reporting here: the swap works, or the announcement itself fails, which the chain will report.
    Proceeds,
    /// The swap fails with this error unless the new coldkey signs these commands.
    NeedsConsent(CallError, Vec<String>),
    /// The swap needs the new coldkey's consent, but that key cannot pay the transaction fee.
    NeedsFee(CallError),
    /// The swap fails even with consent, but would work with an unused coldkey.
    NewKeyUnsuitable(CallError),
    /// The swap would fail with an unused coldkey too, so the old coldkey is the cause.
    OldKeyBlocked(CallError),
}

impl Swap {
    /// The swap that `call` announces, if any. The call has only a hash, so the new coldkey is read from `arguments`.
    pub(crate) fn of(call: &Call, arguments: &ArgMatches, old: AccountId, names: &Names) -> Option<Swap> {
        let Call::AnnounceColdkeySwap { .. } = call else { return None };
        // The id is that of the field `NewColdkey::new_coldkey` in `transactions/accounts.rs`. If the two differ,
        // the check is silently skipped.
        let new = names.coldkey(arguments.try_get_one::<String>("new_coldkey").ok()??).ok()?;
        Some(Swap { old, new })
    }

    /// Simulates the swap after the block at `height`, and finds the least consent that it needs.
    pub(crate) fn forecast(self, state: &dyn StateRead, height: u64) -> SwapForecast {
        let Some(error) = self.simulate(state, height, &[]) else { return SwapForecast::Proceeds };

        // The new coldkey can consent to two things: the swap itself, and receiving locked alpha.
        let accept = (
            Call::AcceptColdkeySwap { old_coldkey: self.old },
            format!("wallet swap-coldkey accept {}", self.old),
        );
        let take_locks = (Call::SetRejectLockedAlpha { enabled: false }, "lock reject off".to_owned());

        let has_fees = !params::settings(state).limits.fee_per_cost.is_zero();
        let cannot_pay = has_fees && accounts::spendable(state, &self.new).is_zero();

        // Try each kind of consent alone, and then both.
        let mut last = error;
        for consent in [vec![accept.clone()], vec![take_locks.clone()], vec![accept, take_locks]] {
            let (calls, commands): (Vec<Call>, _) = consent.into_iter().unzip();
            match self.simulate(state, height, &calls) {
                Some(remaining) => last = remaining,
                None if cannot_pay => return SwapForecast::NeedsFee(error),
                None => return SwapForecast::NeedsConsent(error, commands),
            }
        }

        // No consent helps. To tell which key is the cause, try a coldkey that nobody uses, made from a hash.
        let unused = Swap { new: AccountId(swaps::coldkey_hash(&self.new).0), ..self };
        match unused.simulate(state, height, &[]) {
            Some(error) => SwapForecast::OldKeyBlocked(error),
            None => SwapForecast::NewKeyUnsuitable(last),
        }
    }

    /// Announces the swap, lets the new coldkey make the calls in `consent`, and executes the swap, all on an overlay.
    /// Returns the swap's error, or `None` if the swap succeeds or cannot be announced.
    fn simulate(self, state: &dyn StateRead, height: u64, consent: &[Call]) -> Option<CallError> {
        let Swap { old, new } = self;
        let mut state = Overlay::new(state);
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

    /// Refuses the announcement if the swap cannot succeed, and warns if it needs the new coldkey's consent.
    pub(crate) fn check(self, forecast: SwapForecast, names: &Names) -> Result<(), ApiError> {
        let old = names.show(&self.old);
        let new = names.show(&self.new);

        match forecast {
            SwapForecast::Proceeds => Ok(()),
            SwapForecast::NeedsConsent(error, commands) => {
                let commands =
                    Vec::from_iter(commands.iter().map(|words| names.signed_command(words, &self.new)));
                let text = format!(
                    "as things stand, the swap to {new} will fail, and the announcement blocks all other calls from \
                     {old}. {} The swap works only if {new} signs this after the announcement: {}",
                    error.sentence(),
                    commands.join("; ")
                );
                Output::from(names.global()).warn(for_stderr("warning: ", &text).trim_end());
                Ok(())
            }
            SwapForecast::NeedsFee(error) => Err(ApiError {
                sentence: format!(
                    "{new} cannot take over from {old}, so nothing was announced. {} The new coldkey must \
                     agree to the swap first, but it has no TAO for the fee.",
                    error.sentence()
                ),
                remedy: format!("Swap to an unused coldkey, or first transfer a little TAO to {new}."),
                ..error.into()
            }),
            SwapForecast::OldKeyBlocked(error) => Err(ApiError {
                sentence: format!("{old} cannot be swapped, so nothing was announced. {}", error.sentence()),
                ..error.into()
            }),
            SwapForecast::NewKeyUnsuitable(error) => Err(ApiError {
                sentence: format!(
                    "{new} cannot take over from {old}, even if it agrees, so nothing was announced. The swap would \
                     fail with: {}",
                    error.sentence()
                ),
                remedy: "Swap to an unused coldkey. Create one with `taonet wallet create NAME`.".to_owned(),
                ..error.into()
            }),
        }
    }
}
