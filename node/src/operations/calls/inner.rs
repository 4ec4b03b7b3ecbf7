//! The calls inside a transaction, each with its result.
//!
//! A batch or a proxy succeeds even if a call inside it fails, and says so only in events. Those events end the call
//! that they are about, so they are read from the last one back.

use std::borrow::Cow;
use taonet_chain::{
    AccountId, BatchMode, Body, Call, CallError, Event, Inner,
    call::{ActFor, InnerCalls},
};

/// A call that makes no other calls.
pub(crate) struct Leaf<'a> {
    /// In whose name it is made.
    pub(crate) account: AccountId,
    pub(crate) call: Cow<'a, Call>,
    /// The names of the calls around it, outermost first.
    pub(crate) within: Vec<&'static str>,
    /// `None` if it was not tried.
    pub(crate) result: Option<Result<(), CallError>>,
}

/// Whether `account` has signed a transaction, or a call in it is made in its name.
pub(crate) fn concerns(body: &Body, account: &AccountId) -> bool {
    accounts(body).contains(account)
}

/// The signer of a transaction, and the accounts for which it acts.
pub(crate) fn accounts(body: &Body) -> Vec<AccountId> {
    let (mut all, mut calls) = (vec![body.signer], vec![&body.call]);
    while let Some(call) = calls.pop() {
        let Some(inner) = made_by(call) else { continue };
        if let ActFor::Account(account) = inner.act_for {
            all.push(*account);
        }
        calls.extend(inner.calls.iter().map(Inner::call));
    }
    all
}

/// The calls of a transaction in their order. `result` and `events` are those of its receipt, if it has one.
pub(crate) fn leaves<'a>(
    body: &'a Body,
    result: Option<Result<(), CallError>>,
    events: &[Event],
) -> Vec<Leaf<'a>> {
    let mut walk = Walk {
        ends: events.iter().filter(|event| is_end(event)).collect(),
        within: Vec::new(),
        leaves: Vec::new(),
    };
    walk.visit(body.signer, &body.call, result);
    walk.leaves.reverse();
    walk.leaves
}

fn made_by(call: &Call) -> Option<InnerCalls<'_>> {
    call.inner_calls().filter(|inner| inner.run_now && !inner.calls.is_empty())
}

const fn is_end(event: &Event) -> bool {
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

/// The calls for single subnets that a batch of weights makes, each with its netuid. Other calls have none.
fn of_subnets(call: &Call) -> Vec<(u16, Call)> {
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
    /// The events that end a call, and have not been read.
    ends: Vec<&'e Event>,
    within: Vec<&'static str>,
    leaves: Vec<Leaf<'a>>,
}

impl<'a> Walk<'a, '_> {
    /// Reads the last event if the call at hand has succeeded so far, and if `pick` wants the event.
    fn take<T>(
        &mut self,
        so_far: Option<Result<(), CallError>>,
        pick: impl Fn(&Event) -> Option<T>,
    ) -> Option<T> {
        so_far?.ok()?;
        let picked = pick(self.ends.last()?)?;
        self.ends.pop();
        Some(picked)
    }

    fn visit(&mut self, account: AccountId, call: &'a Call, mut result: Option<Result<(), CallError>>) {
        let of_sudo = |event: &Event| if let Event::Sudid { error } = *event { Some(error) } else { None };
        while let Some(error) = self.take(result, of_sudo) {
            result = Some(error.map_or(Ok(()), Err));
        }
        let (inner, single) = (made_by(call), of_subnets(call));
        if let Call::Batch { .. } | Call::BatchSetWeights { .. } | Call::BatchCommitWeights { .. } = call {
            use Event::{BatchCompleted, BatchCompletedWithErrors, BatchWeightsCompleted};
            let is_last = |event: &Event| match event {
                BatchCompleted | BatchCompletedWithErrors => matches!(call, Call::Batch { .. }),
                _ => matches!(event, BatchWeightsCompleted { .. }) && !matches!(call, Call::Batch { .. }),
            };
            self.take(result, |event| is_last(event).then_some(()));
        }
        if inner.is_none() && single.is_empty() {
            return self.push(account, Cow::Borrowed(call), result);
        }
        self.within.push(call.name());
        match (call, inner) {
            (Call::Batch { calls, mode }, _) => self.visit_batch(account, calls, *mode, result),
            (_, Some(InnerCalls { calls: [one], act_for: ActFor::Account(real), .. })) => {
                let error = self.take(result, |event| match *event {
                    Event::ProxyExecuted { error, .. } if !call.is_development() => Some(error),
                    _ => None,
                });
                self.visit(*real, one.call(), error.flatten().map(Err).or(result));
            }
            _ => {
                for (own, call) in single.into_iter().rev() {
                    let error = self.take(result, |event| match *event {
                        Event::BatchWeightItemFailed { netuid, error } if netuid == own => Some(error),
                        _ => None,
                    });
                    self.push(account, Cow::Owned(call), error.map(Err).or(result));
                }
            }
        }
        self.within.pop();
    }

    fn visit_batch(
        &mut self,
        account: AccountId,
        calls: &'a [Inner],
        mode: BatchMode,
        result: Option<Result<(), CallError>>,
    ) {
        let stop = self.take(result, |event| match *event {
            Event::BatchInterrupted { index, error } if mode == BatchMode::Stop => {
                Some((index as usize, error))
            }
            _ => None,
        });
        for (own, call) in calls.iter().enumerate().rev() {
            let result = match stop {
                Some((last, _)) if own > last => None,
                Some((last, error)) if own == last => Some(Err(error)),
                _ => {
                    let ended = self.take(result, |event| match *event {
                        Event::ItemFailed { index, error }
                            if mode == BatchMode::Force && index as usize == own =>
                        {
                            Some(Err(error))
                        }
                        Event::ItemCompleted => Some(Ok(())),
                        _ => None,
                    });
                    ended.or(result)
                }
            };
            self.visit(account, call.call(), result);
        }
    }

    fn push(&mut self, account: AccountId, call: Cow<'a, Call>, result: Option<Result<(), CallError>>) {
        self.leaves.push(Leaf { account, call, within: self.within.clone(), result });
    }
}
