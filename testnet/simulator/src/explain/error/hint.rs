//! Finds the hint for a failed call, from the call, its signer and the chain's state.
//!
//! `fixes.rs` proposes ways to get past an error, and this module tries them on a copy of the state. So no rule of the
//! chain is repeated here, and a hint cannot suggest what has just failed.
//!
//! Rules:
//! 1. If a fix uncovers another error, that one is fixed too.
//! 2. A hint has steps or changes only if the call has succeeded with them. Otherwise it only names the obstacles.
//! 3. A trial runs calls, but not whole blocks: it pays no fees and emits nothing. Proposed amounts leave a margin.

use super::{
    failed_call::{self, FailedCall},
    fix::{Attempt, Change, Fix, Step},
    fixes::{self, Context},
};
use taonet_chain::{
    AccountId, Call, CallError, NetworkKind,
    ledger::{accounts::balance, epochs},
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
    pub steps: Vec<Step>,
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
        let mut trial = self.start();

        // The state may have changed since the call failed. Then a trial says nothing about that error.
        if let Some(error) = self.attempt.error
            && trial.error() != Some(error)
        {
            return Hint { text: trial.failure(error).describe(), ..Hint::default() };
        }

        let mut fixes = Vec::new();
        let mut errors = Vec::new();
        while let Some(error) = trial.error() {
            errors.push(error);
            let Some((fix, fixed)) = self.best_fix(trial.failure(error), &fixes, &errors) else {
                return self.without_solution(&fixes, &trial.failure(error));
            };
            fixes.push(fix);
            trial = fixed;
        }

        if self.attempt.error.is_none() || trial.origin != self.attempt.origin {
            let steps = fixes::funding(&trial.state, trial.next, trial.origin, &trial.call);
            if !steps.is_empty() {
                fixes.push(Fix::first(
                    &format!("{} needs TAO for the fee.", (self.name)(&trial.origin)),
                    steps,
                ));
            }
        }

        Hint {
            text: reasons(&fixes),
            changes: fixes.iter().filter_map(|fix| fix.change.clone()).collect(),
            steps: fixes.into_iter().flat_map(|fix| fix.steps).collect(),
        }
    }

    /// The first fix after which the call succeeds, or else the first that leads to none of the earlier `errors`.
    fn best_fix(
        &self,
        failed: FailedCall<'_>,
        earlier: &[Fix],
        errors: &[CallError],
    ) -> Option<(Fix, Trial<'_>)> {
        if earlier.len() == MAX_FIXES {
            return None;
        }

        let mut partial = None;
        for fix in (Context { failed, attempt: self.attempt, name: self.name }).fixes() {
            let Some(trial) = self.after(earlier.iter().chain([&fix])) else { continue };
            match trial.error() {
                None => return Some((fix, trial)),
                Some(error) if partial.is_none() && !errors.contains(&error) => partial = Some((fix, trial)),
                Some(_) => {}
            }
        }
        partial
    }

    fn without_solution(&self, fixes: &[Fix], last: &FailedCall<'_>) -> Hint {
        // If nobody can set a parameter, the other obstacles do not matter.
        let is_fixed = matches!((last.error, last.call), (CallError::CallDisabled, Call::SetParam { .. }));
        if is_fixed || self.attempt.error == Some(last.error) {
            return Hint { text: last.describe(), ..Hint::default() };
        }

        let known = if fixes.is_empty() { "Fund the signer.".to_owned() } else { reasons(fixes) };
        let text =
            format!("{known} Even then, the call would fail: {} {}", last.error.sentence(), last.describe());
        Hint { text, ..Hint::default() }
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

fn reasons(fixes: &[Fix]) -> String {
    Vec::from_iter(fixes.iter().map(|fix| fix.reason.as_str())).join(" ")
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
        match step {
            Step::Send { signer, call } => {
                failed_call::execute(&mut self.state, self.next, signer, call).ok()?;
                self.next += 1;
            }
            _ if !can_mine => return None,
            Step::Mine { blocks } => self.next += blocks,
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
        failed_call::error_of(&self.state, self.next, &self.origin, &self.call)
            .filter(|error| *error != CallError::TooManyRegistrationsThisBlock)
    }

    fn failure(&self, error: CallError) -> FailedCall<'_> {
        let netuid = failed_call::netuid(&self.call);
        FailedCall {
            state: &self.state,
            next: self.next,
            origin: &self.origin,
            call: &self.call,
            error,
            netuid,
        }
    }
}
