//! Reports weights that a validator has sent and the chain has refused. Many programs hide that error, so a wait for
//! their weights would otherwise look like a wait for a slow program.
//!
//! This only reports. The wait goes on, because the validator's next weights may be valid. `weight_rules.rs` handles
//! the other case, in which the chain would refuse any weights of the validator.

use super::{version_key, weight_rules};
use crate::{
    base::Screen,
    disk::{NetworkRecord, NeuronRecord},
    observe::nodes::calls::{Row, Wanted},
};
use std::{collections::BTreeSet, time::Duration};
use taonet_api::{ApiError, ErrorName, proto::CallOutcome};
use taonet_chain::CallError;
use tokio::time::{sleep, timeout};

/// How often a wait asks the nodes for refusals.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long the nodes get to answer.
const ANSWER_TIME: Duration = Duration::from_secs(3);

/// How many of a validator's latest calls are searched.
const LAST_CALLS: usize = 32;

/// Why the chain has refused the validator's latest weights, if it has. Only the program's current run counts.
///
/// Also returns `None` if the nodes do not answer, which the wait itself reports.
pub(crate) async fn latest(record: &NetworkRecord, validator: &NeuronRecord) -> Option<ApiError> {
    unresolved(&weight_calls(record, validator).await?).map(|(_, error)| error)
}

/// Like [`latest`], but `None` for a commit that was accepted, and dropped at its reveal.
pub async fn when_sent(record: &NetworkRecord, validator: &NeuronRecord) -> Option<ApiError> {
    let calls = weight_calls(record, validator).await?;
    let (call, error) = unresolved(&calls)?;
    (call.result != CallOutcome::FailedAtReveal).then_some(error)
}

/// The latest calls about weights in the current run of a validator's program.
async fn weight_calls(record: &NetworkRecord, validator: &NeuronRecord) -> Option<Vec<Row>> {
    if !validator.is_validator() || !validator.runs_program() {
        return None;
    }

    let accounts = vec![validator.account().ok()?];
    let since = version_key::start_height(validator) + 1;
    let wanted = Wanted { accounts, since, until: None, last: LAST_CALLS };
    let mut calls = timeout(ANSWER_TIME, wanted.in_network(record)).await.ok()?.ok()?.calls;

    calls.retain(Row::is_about_weights);
    Some(calls)
}

/// The newest refused call with its error, unless the validator has done better since.
fn unresolved(calls: &[Row]) -> Option<(&Row, ApiError)> {
    // Sound validators run into the rate limit all the time.
    let errors = calls.iter().filter_map(|call| Some((call, ApiError::from(call.error.clone()?))));
    let errors = errors.filter(|(_, error)| !weight_rules::is_rate_limit(error));
    let (refused, error) = errors.max_by_key(|(call, _)| call.last_block)?;

    // A commit hides its weights, so a new one says nothing about an error that shows only at the reveal.
    let is_better = |call: &Row| {
        call.counted_in.is_some()
            || (call.result == CallOutcome::Committed && refused.result != CallOutcome::FailedAtReveal)
    };
    let is_resolved = calls.iter().any(|call| call.block >= refused.last_block && is_better(call));
    (!is_resolved).then_some((refused, error))
}

/// What a user is told about a refusal.
pub(crate) fn sentence(validator: &NeuronRecord, error: &ApiError) -> String {
    let reason = error.sentence.trim_end_matches('.');
    format!("the chain refused the weights of {}: {}: {reason}", validator.name, error.name)
}

/// What the validator's author can do about a refusal.
pub(crate) fn hint(validator: &NeuronRecord, error: &ApiError) -> String {
    if error.is(ErrorName::Call(CallError::CommitRevealEnabled)) {
        return format!(
            "{} sets its weights openly, which the chain rejected with {}. If your subnet does not use commit-reveal, \
             add `params = {{ commit_reveal_enabled = false }}` under [[subnet]]. Otherwise commit the weights",
            validator.name, error.name
        );
    }

    let remedy = error.remedy.trim_end_matches('.');
    format!("fix the weights of {}, which the chain rejected with {}. {remedy}", validator.name, error.name)
}

/// A sentence for each validator whose latest weights were refused.
pub async fn sentences(record: &NetworkRecord) -> Vec<String> {
    let mut sentences = Vec::new();
    for neuron in &record.neurons {
        sentences.extend(latest(record, neuron).await.map(|error| sentence(neuron, &error)));
    }
    sentences
}

/// Runs `work`, and meanwhile prints one warning for each validator and kind of refusal.
pub async fn warn_during<T>(record: &NetworkRecord, work: impl Future<Output = T>) -> T {
    let warn = async {
        let mut shown = BTreeSet::new();
        loop {
            sleep(POLL_INTERVAL).await;
            for neuron in &record.neurons {
                if let Some(error) = latest(record, neuron).await
                    && shown.insert((&neuron.name, error.name.clone()))
                {
                    // An empty status erases the status line that `work` may be showing.
                    let mut screen = Screen::new(false);
                    screen.status("");
                    screen.line(format!("warning: {}", sentence(neuron, &error)));
                }
            }
        }
    };

    tokio::select! {
        done = Box::pin(work) => done,
        never = Box::pin(warn) => never,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use CallOutcome::{Committed, Executed, Failed, FailedAtReveal, Refused, Revealed};
    use taonet_api::proto::AccountCall;

    fn call(block: u64, result: CallOutcome) -> Row {
        let has_error = matches!(result, Refused | Failed | FailedAtReveal);
        let error = has_error.then(|| ApiError::from(CallError::UidVecContainInvalidOne).to_detail());
        let counted_in = matches!(result, Executed | Revealed).then_some(block);
        Row { block, last_block: block, result, error, counted_in, ..Row::from(AccountCall::default()) }
    }

    #[test]
    fn the_hint_for_open_weights_has_the_line_that_turns_commit_reveal_off() {
        let hint_for = |error: CallError| hint(&NeuronRecord::default(), &error.into());
        let line = "`params = { commit_reveal_enabled = false }`";
        assert!(hint_for(CallError::CommitRevealEnabled).contains(line));
        assert!(!hint_for(CallError::UidVecContainInvalidOne).contains(line));
    }

    #[test]
    fn a_refusal_is_reported_until_later_weights_get_further() {
        for (first, second, is_reported) in [
            (Executed, Refused, true),
            (Executed, Failed, true),
            (Refused, Executed, false),
            (Refused, Committed, false),
            (FailedAtReveal, Committed, true),
            (FailedAtReveal, Revealed, false),
        ] {
            let calls = [call(1, first), call(2, second)];
            assert_eq!(unresolved(&calls).is_some(), is_reported, "{first:?}, {second:?}");
        }
    }
}
