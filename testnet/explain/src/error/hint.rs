//! Finds the hint for a failed call, from the call, its signer and the chain's state.
//!
//! `fixes.rs` proposes ways to get past an error, and this module tries them on a copy of the state. So no rule of the
//! chain is repeated here, and a hint cannot suggest what has just failed.
//!
//! Rules:
//! 1. If a fix uncovers another error, that one is fixed too.
//! 2. A hint has steps or changes only if the call has succeeded with them. Otherwise it only names the present
//!    obstacle and its cure, and predicts nothing.
//! 3. A trial runs calls, but not whole blocks: it pays no fees and emits nothing. Proposed amounts leave a margin.

use super::{
    failed_call::{self, FailedCall},
    fix::{Attempt, Change, Fix, Step},
    trials,
};
use taonet_chain::{
    AccountId, Call, CallError, Code, NetworkKind,
    ledger::{accounts::balance, epochs, governance::HOLDERS},
    query,
    state::{Overlay, StateRead},
    stricter,
};
use taonet_subnets::amount::Alpha;

/// The most errors that one hint fixes.
const MAX_FIXES: usize = 5;

/// What to do about a failed call.
#[derive(Clone, Debug, Default)]
pub struct Hint {
    /// What is in the way. It is empty if nothing is known beyond the error itself.
    pub text: String,
    /// What to do first, in this order.
    pub steps: Vec<Step>,
    /// What to change in the call.
    pub changes: Vec<Change>,
}

/// Finds the hint. `state` is the state after block `height`, and `name` gives the name of an account.
pub fn find(
    state: &dyn StateRead,
    height: u64,
    attempt: &Attempt,
    name: &dyn Fn(&AccountId) -> String,
) -> Hint {
    let search = Search { state, height, attempt, name };
    let mut hint = search.run();

    // Subtensor also refuses a signer who lacks more than the existential deposit.
    if attempt.error == Some(CallError::CannotAffordLockCost)
        && balance(state, &attempt.origin) < query::lock_cost(state, height.saturating_add(1))
    {
        return hint;
    }

    if let Some(note) = attempt.error.and_then(|error| stricter::note_for_call(&attempt.call, error)) {
        hint.text += &format!(" {note}");
    }
    hint
}

struct Search<'s> {
    state: &'s dyn StateRead,
    height: u64,
    attempt: &'s Attempt,
    name: &'s dyn Fn(&AccountId) -> String,
}

impl Search<'_> {
    fn run(&self) -> Hint {
        let start = self.start();
        let error = self.attempt.error.unwrap_or(CallError::InsufficientBalance);
        let present = || Hint { text: self.failure(&start, error).describe(), ..Hint::default() };

        // The state may have changed since the call failed. Then a trial says nothing about that error.
        if self.attempt.error.is_some() && start.error() != Some(error) {
            return present();
        }

        let mut trial = self.start();
        let mut fixes: Vec<Fix> = Vec::new();
        let mut errors = Vec::new();
        while let Some(error) = trial.error() {
            errors.push(error);
            let failed = self.failure(&trial, error);
            let Some((fix, fixed)) = self.best_fix(&failed, &fixes, &errors) else {
                let text = match (error, &trial.call, fixes.first()) {
                    // If the call can never succeed as it is, the other obstacles do not matter.
                    (CallError::CallDisabled, Call::SetParam { .. }, _) => failed.describe(),
                    (CallError::HotKeyAccountNotExists, ..) if failed.has_coldkey_as_hotkey() => {
                        failed.describe()
                    }
                    (CallError::FirstEmissionBlockNumberAlreadySet, _, Some(_)) => {
                        error.sentence().to_owned()
                    }
                    _ if error.code() == Code::SubnetNotExists => return present(),
                    (_, _, Some(first)) if self.attempt.error.is_some() => first.reason.clone(),
                    _ => return present(),
                };
                return Hint { text, ..Hint::default() };
            };
            fixes.push(fix);
            trial = fixed;
        }

        // The signer may still lack the fee.
        if self.attempt.error.is_none() || trial.origin != self.attempt.origin {
            let fix = self.failure(&trial, CallError::InsufficientBalance).fund();
            fixes.extend((!fix.steps.is_empty()).then_some(fix));
        }

        let text = Vec::from_iter(fixes.iter().map(|fix| fix.reason.as_str())).join(" ");
        if self.after(fixes.iter()).is_none() {
            return Hint { text, ..Hint::default() };
        }
        let changes = fixes.iter().filter_map(|fix| fix.change.clone()).collect();
        Hint { text, changes, steps: fixes.into_iter().flat_map(|fix| fix.steps).collect() }
    }

    /// The first fix after which the call succeeds, or else the first that leads to none of the earlier `errors`.
    fn best_fix(
        &self,
        failed: &FailedCall<'_>,
        earlier: &[Fix],
        errors: &[CallError],
    ) -> Option<(Fix, Trial<'_>)> {
        if earlier.len() == MAX_FIXES {
            return None;
        }

        let mut partial = None;
        for fix in failed.fixes() {
            let Some(trial) = self.after(earlier.iter().chain([&fix])) else { continue };
            match trial.error() {
                None => return Some((fix, trial)),
                Some(error) if partial.is_none() && !errors.contains(&error) => partial = Some((fix, trial)),
                Some(_) => {}
            }
        }
        partial
    }

    fn failure<'t>(&'t self, trial: &'t Trial<'_>, error: CallError) -> FailedCall<'t> {
        let Trial { state, next, origin, call } = trial;
        let netuid = failed_call::netuid(call);
        FailedCall { state, next: *next, origin, call, error, netuid, attempt: self.attempt, name: self.name }
    }

    fn start(&self) -> Trial<'_> {
        Trial {
            state: Overlay::new(self.state),
            next: self.height.saturating_add(1),
            origin: self.attempt.origin,
            call: self.attempt.call.clone(),
        }
    }

    /// Applies fixes to a new trial. Returns `None` if one of them is impossible.
    fn after<'f>(&self, fixes: impl Iterator<Item = &'f Fix>) -> Option<Trial<'_>> {
        let can_mine = self.attempt.can_mine && NetworkKind::of(self.state).is_open();

        let mut trial = self.start();
        for fix in fixes {
            for step in &fix.steps {
                trial.take(step, can_mine)?;
            }
            if let Some(change) = &fix.change {
                change.apply(&mut trial.origin, &mut trial.call)?;
            }
        }
        Some(trial)
    }
}

/// The state and the call after some fixes.
struct Trial<'s> {
    state: Overlay<'s>,
    /// The height of the next block.
    next: u64,
    origin: AccountId,
    call: Call,
}

impl Trial<'_> {
    fn take(&mut self, step: &Step, can_mine: bool) -> Option<()> {
        let is_public = !NetworkKind::of(&self.state).is_development();
        match step {
            // The holders have no key.
            Step::Send { signer, call } if *signer == HOLDERS || (is_public && call.is_development()) => {
                return None;
            }
            Step::Send { signer, call } => {
                trials::execute(&mut self.state, self.next, signer, call).ok()?;
                self.next += 1;
            }
            _ if !can_mine => return None,
            Step::Mine { blocks } => {
                trials::as_sudo(&mut self.state, self.next, &trials::NO_FREEZE);
                self.next += blocks;
            }
            Step::RunEpoch { netuid } => {
                let block = query::epoch_info(&self.state, *netuid)?.next_block?.max(self.next);
                epochs::run(&mut self.state, *netuid, block, Alpha::ZERO);
                self.next = block + 1;
            }
        }
        Some(())
    }

    fn error(&self) -> Option<CallError> {
        // The next block resets the count of registrations, but a trial does not.
        trials::error_of(&self.state, self.next, &self.origin, &self.call)
            .filter(|error| *error != CallError::TooManyRegistrationsThisBlock)
    }
}
