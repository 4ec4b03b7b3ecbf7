//! The calls inside a transaction, each with its result.
//!
//! A batch or a proxy succeeds even if a call inside it fails, and reports that only in events. A call emits its event
//! after those of the calls inside it, so the events are read like a stack, from the last one back. Each call finds its
//! own event on top. For a proxy that makes a batch of A, B and C, of which B fails:
//!
//! | event, the last one first | who takes it | what follows |
//! |---|---|---|
//! | `ProxyExecuted` | the proxy | the batch has succeeded |
//! | `BatchInterrupted`, at index 1 | the batch | C was not tried, and B has failed |
//! | `ItemCompleted` | the batch | A has succeeded |
//!
//! A call that has failed, or was not tried, has left no events. The calls inside it share its result.

use crate::rpc::convert;
use serde_json::Value;
use std::borrow::Cow;
use taonet_chain::{
    AccountId, BatchMode, Body, Call, CallError, Event, Inner,
    call::{ActFor, InnerCalls},
};

/// The result of a call; `None` if it was not tried.
type CallResult = Option<Result<(), CallError>>;

/// A call that makes no other calls.
pub(crate) struct Leaf<'a> {
    /// The account in whose name it is made.
    pub(crate) account: AccountId,
    pub(crate) call: Cow<'a, Call>,
    /// The names of the calls around it, outermost first.
    pub(crate) within: Vec<&'static str>,
    pub(crate) result: CallResult,
}

/// Whether `account` has signed a transaction, or a call in it is made in its name.
pub(crate) fn concerns(body: &Body, account: &AccountId) -> bool {
    accounts(body).contains(account)
}

/// The signer of a transaction, and the accounts for which it acts.
pub(crate) fn accounts(body: &Body) -> Vec<AccountId> {
    let mut all = vec![body.signer];
    let mut calls = vec![&body.call];

    while let Some(call) = calls.pop() {
        let Some(inner) = inner_calls_of(call) else { continue };
        if let ActFor::Account(account) = inner.act_for {
            all.push(*account);
        }
        calls.extend(inner.calls.iter().map(Inner::call));
    }

    all
}

/// The calls of a transaction in their order. `result` and `events` are those of its receipt, if it has one.
pub(crate) fn leaves<'a>(body: &'a Body, result: CallResult, events: &[Event]) -> Vec<Leaf<'a>> {
    let mut walk = Walk {
        result_events: events.iter().filter(|event| reports_result(event)).collect(),
        within: Vec::new(),
        leaves: Vec::new(),
    };

    walk.visit(body.signer, &body.call, result);
    walk.leaves.reverse();
    walk.leaves
}

/// Finds the call in a transaction that the API lists with this name and these arguments.
pub fn find_call(body: &Body, name: &str, arguments: &Value) -> Option<Call> {
    let mut calls = leaves(body, None, &[]).into_iter().map(|leaf| leaf.call);

    calls.find(|call| call.name() == name && convert::arguments(call) == *arguments).map(Cow::into_owned)
}

/// The calls that `call` makes right away; `None` if it makes none, or only later.
fn inner_calls_of(call: &Call) -> Option<InnerCalls<'_>> {
    call.inner_calls().filter(|inner| inner.run_now && !inner.calls.is_empty())
}

/// Whether an event reports the result of a batch, a batch item, a proxy or a sudo call.
const fn reports_result(event: &Event) -> bool {
    use Event::*;
    matches!(
        event,
        BatchInterrupted { .. }
            | ItemFailed { .. }
            | ItemCompleted
            | BatchCompleted
            | BatchCompletedWithErrors
            | Sudid { .. }
            | ProxyExecuted { .. }
            | BatchWeightItemFailed { .. }
            | BatchWeightsCompleted { .. }
    )
}

/// Whether `event` is the one with which a batch like `call` ends, if it has not been interrupted.
const fn completes(event: &Event, call: &Call) -> bool {
    match call {
        Call::Batch { .. } => matches!(event, Event::BatchCompleted | Event::BatchCompletedWithErrors),
        Call::BatchSetWeights { .. } | Call::BatchCommitWeights { .. } => {
            matches!(event, Event::BatchWeightsCompleted { .. })
        }
        _ => false,
    }
}

/// The calls for single subnets that a batch of weights makes, each with its netuid. Other calls have none.
fn subnet_calls(call: &Call) -> Vec<(u16, Call)> {
    match call {
        Call::BatchSetWeights { netuids, weights, version_keys } => {
            let all = netuids.iter().zip(weights).zip(version_keys);
            Vec::from_iter(all.map(|((&netuid, row), &version_key)| {
                let (uids, values) = row.iter().copied().unzip();
                (netuid, Call::SetWeights { netuid, uids, values, version_key })
            }))
        }
        Call::BatchCommitWeights { netuids, commit_hashes } => {
            let all = netuids.iter().zip(commit_hashes);
            all.map(|(&netuid, &hash)| (netuid, Call::CommitWeights { netuid, mechanism: 0, hash })).collect()
        }
        _ => Vec::new(),
    }
}

/// Visits the calls of a transaction from the last to the first.
struct Walk<'a, 'e> {
    /// The events that report results and have not been read yet. The next one to read is the last.
    result_events: Vec<&'e Event>,
    /// The names of the calls around the current one, outermost first.
    within: Vec<&'static str>,
    leaves: Vec<Leaf<'a>>,
}

impl<'a> Walk<'a, '_> {
    /// Pops the last event if `pick` accepts it. A call that has failed or was not tried has left no events.
    fn take<T>(&mut self, so_far: CallResult, pick: impl Fn(&Event) -> Option<T>) -> Option<T> {
        if !matches!(so_far, Some(Ok(()))) {
            return None;
        }

        let picked = pick(self.result_events.last()?)?;
        self.result_events.pop();
        Some(picked)
    }

    /// Adds the leaves of a call. `result` is what the enclosing call, or the receipt, says about it.
    fn visit(&mut self, account: AccountId, call: &'a Call, result: CallResult) {
        let result = self.take_sudo(result);

        // Skip the event with which a batch completes. It says nothing about the single calls.
        self.take(result, |event| completes(event, call).then_some(()));

        let inner = inner_calls_of(call);
        let subnet_calls = subnet_calls(call);
        if inner.is_none() && subnet_calls.is_empty() {
            return self.push(account, Cow::Borrowed(call), result);
        }

        self.within.push(call.name());
        match (call, inner) {
            (Call::Batch { calls, mode }, _) => self.visit_batch(account, calls, *mode, result),
            // A proxy, or an impersonation on a development network.
            (_, Some(InnerCalls { calls: [only], act_for: ActFor::Account(real), .. })) => {
                // An impersonation fails with the call inside it, and has no event of its own.
                let result = if call.is_development() { result } else { self.take_proxy(result) };
                self.visit(*real, only.call(), result);
            }
            _ => self.visit_subnets(account, subnet_calls, result),
        }
        self.within.pop();
    }

    /// The result of a call that may be wrapped in `Sudo.sudo`, even several times.
    fn take_sudo(&mut self, mut result: CallResult) -> CallResult {
        let sudo_error = |event: &Event| if let Event::Sudid { error } = *event { Some(error) } else { None };
        while let Some(error) = self.take(result, sudo_error) {
            result = Some(error.map_or(Ok(()), Err));
        }
        result
    }

    /// The result of the call inside a proxy.
    fn take_proxy(&mut self, result: CallResult) -> CallResult {
        let inside = self.take(result, |event| match *event {
            Event::ProxyExecuted { error, .. } => Some(error.map_or(Ok(()), Err)),
            _ => None,
        });
        inside.or(result)
    }

    fn visit_batch(&mut self, account: AccountId, calls: &'a [Inner], mode: BatchMode, result: CallResult) {
        let interruption = self.take(result, |event| match *event {
            Event::BatchInterrupted { index, error } if mode == BatchMode::Stop => {
                Some((index as usize, error))
            }
            _ => None,
        });

        for (position, call) in calls.iter().enumerate().rev() {
            let result = match interruption {
                // The calls after the failed one were not tried.
                Some((failed, _)) if position > failed => None,
                Some((failed, error)) if position == failed => Some(Err(error)),
                _ => self.take_item(position, mode, result),
            };
            self.visit(account, call.call(), result);
        }
    }

    /// The result of the call at `position` in a batch that was not interrupted there.
    fn take_item(&mut self, position: usize, mode: BatchMode, result: CallResult) -> CallResult {
        let item_result = self.take(result, |event| match *event {
            Event::ItemFailed { index, error } if mode == BatchMode::Force && index as usize == position => {
                Some(Err(error))
            }
            Event::ItemCompleted => Some(Ok(())),
            _ => None,
        });
        item_result.or(result)
    }

    /// In a batch of weights, only the subnets that have failed have an event.
    fn visit_subnets(&mut self, account: AccountId, calls: Vec<(u16, Call)>, result: CallResult) {
        for (subnet, call) in calls.into_iter().rev() {
            let failure = self.take(result, |event| match *event {
                Event::BatchWeightItemFailed { netuid, error } if netuid == subnet => Some(Err(error)),
                _ => None,
            });
            self.push(account, Cow::Owned(call), failure.or(result));
        }
    }

    fn push(&mut self, account: AccountId, call: Cow<'a, Call>, result: CallResult) {
        self.leaves.push(Leaf { account, call, within: self.within.clone(), result });
    }
}
