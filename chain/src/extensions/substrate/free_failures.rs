//! Extrinsics without a fee that fail in their block, as they do on mainnet.
//!
//! An *extrinsic* is a transaction in Substrate's format. A call without a fee normally enters a block only if it
//! succeeds, and this file makes the exception. Start at `may_fail`. The mempool (the *pool*) asks it through
//! `admit::predict_failure`, after `check_pool`. Block execution asks it through `FreeFailures::take`, for the proposer
//! and for every voter. So `may_fail`, `check_call` and the limits decide which blocks are valid, and not only what a
//! mempool keeps.
//!
//! Rules:
//! 1. The mempool makes the same checks as subtensor's ([`check_pool`]). An extrinsic that passes them enters a block
//!    even if its call fails, and uses its nonce. A native transaction does not: its sender is told the cause at once.
//! 2. Nobody pays for such a failure. So a block has at most [`MAX_PER_BLOCK`] of them, and [`MAX_PER_SIGNER`] of one
//!    signer. Together they use at most an eighth of the block's bytes and cost. The others wait for a later block.
//!    These limits apply within one block, so they need no state.
//! 3. Outside development networks, and with `restrict_dev`, only a registered hotkey may fail for free.
//! 4. A proxy whose inner call fails, and a batch of weights in which every item fails, succeed with events that name
//!    the errors. They count as failures too.
//! 5. A hotkey can have only one waiting call of each kind of [`Action`] for a subnet or mechanism ([`Tag`]). For
//!    native transactions, this holds only for commits, of which the second must fail.

use super::extrinsic::Extrinsic;
use crate::{
    NetworkKind,
    calls::{keys, prelude::*},
    extensions::{for_contracts, proxies, restrictions::is_free, weight_prechecks},
    ledger::{params::Limits, swaps},
    transaction::{Body, Transaction},
};
use std::collections::BTreeSet;

/// The maximum number of free failures in a block (rule 2).
pub(crate) const MAX_PER_BLOCK: usize = 64;

/// The maximum number of free failures of one signer in a block (rule 2).
pub(crate) const MAX_PER_SIGNER: usize = 4;

/// Free failures use at most one of this many parts of a block.
const PARTS_OF_BLOCK: u64 = 8;

/// The errors with which no call enters a block. Mainnet cannot decode a call with one of the first three, and it has
/// no reason for the last.
const ALWAYS_REFUSED: [CallError; 4] = [
    CallError::CommitTooLong,
    CallError::TimelockedFieldTooLong,
    CallError::TooManyFieldsInCommitmentInfo,
    CallError::TimelockNeedsShim,
];

/// The free failures of a block so far.
#[derive(Debug, Default)]
pub(crate) struct FreeFailures {
    signers: Vec<AccountId>,
    bytes: u64,
    cost: u64,
}

impl FreeFailures {
    /// Whether the transaction's call has failed and may enter block `now` all the same. If so, it is counted.
    pub(crate) fn take(
        &mut self,
        state: &dyn StateRead,
        now: u64,
        transaction: &Transaction,
        result: &CallResult,
    ) -> bool {
        let body = &transaction.body;
        let error = match result {
            Err(error) => Some(*error),
            Ok(events) if is_free(state, &body.call) => hidden_error(events),
            Ok(_) => None,
        };

        let is_taken = error.is_some_and(|error| may_fail(state, now, transaction, error))
            && self.has_room(&params::settings(state).limits, transaction);
        if is_taken {
            self.signers.push(body.signer);
            self.bytes = self.bytes.saturating_add(transaction.size() as u64);
            self.cost = self.cost.saturating_add(body.cost());
        }
        is_taken
    }

    fn has_room(&self, limits: &Limits, transaction: &Transaction) -> bool {
        let body = &transaction.body;
        self.signers.len() < MAX_PER_BLOCK
            && self.signers.iter().filter(|signer| **signer == body.signer).count() < MAX_PER_SIGNER
            && self.bytes.saturating_add(transaction.size() as u64) <= limits.block_bytes / PARTS_OF_BLOCK
            && self.cost.saturating_add(body.cost()) <= limits.block_cost / PARTS_OF_BLOCK
    }
}

/// The error of a free call that has succeeded without an effect: a proxy whose inner call has failed, or a batch of
/// weights in which every item has.
pub(crate) fn hidden_error(events: &[Event]) -> Option<CallError> {
    match *events.first()? {
        // The events of the items that succeed come first.
        Event::BatchWeightItemFailed { error, .. } => Some(error),
        Event::BatchWeightsCompleted { .. } => Some(CallError::InvalidBatchLength),
        _ => proxies::inner_error(events),
    }
}

/// Whether the transaction may enter block `now`, or a later one, although its call fails with `error`.
pub(crate) fn may_fail(state: &dyn StateRead, now: u64, transaction: &Transaction, error: CallError) -> bool {
    let body = &transaction.body;
    let settings = params::settings(state);
    transaction.extrinsic().is_some()
        && is_free(state, &body.call)
        && !old_rules::extrinsics::refuses_free_failures(state)
        && !ALWAYS_REFUSED.contains(&error)
        // If subtensor's pool makes all checks of a call, then a failing one never reaches a block there.
        && !is_checked_whole(state, &body.call)
        && (NetworkKind::of(state).is_open() || !neurons::registrations(state, &body.signer).is_empty())
        // A transaction that exceeds the limits by itself could never enter a block.
        && FreeFailures::default().has_room(&settings.limits, transaction)
        && check_call(state, now, &body.signer, &body.call).is_ok()
}

/// Makes the checks of subtensor's pool that are not those of the whole call. They hold whatever the nonce is.
pub(crate) fn check_pool(
    state: &dyn StateRead,
    now: u64,
    transaction: &Transaction,
) -> Result<(), CallError> {
    if transaction.extrinsic().is_none() || old_rules::extrinsics::refuses_free_failures(state) {
        return Ok(());
    }

    let Body { signer, call, .. } = &transaction.body;
    let is_wrapper = call.inner_calls().is_some() && !transaction.extrinsic().is_some_and(Extrinsic::is_sudo);
    if is_wrapper && is_free_on_mainnet(call) && !old_rules::keys::has_first_proxies(state) {
        return check_wrapped(state, now, signer, call, &mut BTreeSet::new());
    }
    check_call(state, now, signer, call)
}

/// Whether mainnet takes no fee for a call. Unlike here, that includes a batch of free calls.
fn is_free_on_mainnet(call: &Call) -> bool {
    match call {
        Call::Batch { calls, .. } => {
            !calls.is_empty() && calls.iter().all(|one| is_free_on_mainnet(one.call()))
        }
        Call::Proxy { call, .. } => is_free_on_mainnet(call.call()),
        _ => call.is_free(),
    }
}

/// Checks each call inside batches and proxies as if it came alone. `used` has the tags of the earlier ones.
fn check_wrapped(
    state: &dyn StateRead,
    now: u64,
    signer: &AccountId,
    call: &Call,
    used: &mut BTreeSet<Tag>,
) -> Result<(), CallError> {
    match call {
        Call::Batch { calls, .. } => calls.iter().try_for_each(|one| {
            ensure(!matches!(one.call(), Call::Batch { .. }), CallError::CallFiltered)?;
            check_wrapped(state, now, signer, one.call(), used)
        }),
        Call::Proxy { real, force_proxy_type, call: inner } => {
            proxies::check_grant_throughout(state, real, signer, *force_proxy_type, inner.call())?;
            swaps::check_not_announced(state, real, inner.call())?;
            check_wrapped(state, now, real, inner.call(), used)
        }
        _ => {
            check_call(state, now, signer, call)?;
            let calls = weight_prechecks::single_calls(call).unwrap_or_default();
            let tags = BTreeSet::from_iter(calls.iter().filter_map(|call| tag(state, signer, call)));
            ensure(tags.into_iter().all(|tag| used.insert(tag)), CallError::TxRateLimitExceeded)
        }
    }
}

/// Whether subtensor's pool makes all checks of a call.
fn is_checked_whole(state: &dyn StateRead, call: &Call) -> bool {
    match call {
        Call::ServeAxon { .. }
        | Call::ServeAxonTls { .. }
        | Call::ServePrometheus { .. }
        | Call::PowRegister { .. } => true,
        Call::SetCommitment { .. } | Call::AssociateEvmKey { .. } => {
            !old_rules::subnets_495::has_fewer_prechecks(state)
        }
        Call::Proxy { call, .. } => is_revised(state) && is_checked_whole(state, call.call()),
        _ => false,
    }
}

/// The checks that subtensor's pool makes for a call of `signer`.
fn check_call(state: &dyn StateRead, now: u64, signer: &AccountId, call: &Call) -> Result<(), CallError> {
    match *call {
        Call::IncreaseTake { hotkey, take } | Call::DecreaseTake { hotkey, take } => {
            keys::check_range_and_owner(state, signer, &hotkey, take)
        }
        Call::AssociateEvmKey { netuid, .. } => {
            let may_go_on =
                subnets::exists(state, netuid) || old_rules::subnets_495::has_fewer_prechecks(state);
            ensure(may_go_on, CallError::SubnetNotExists)?;
            for_contracts::check_association(state, now, netuid, signer)
        }
        Call::SetCommitment { .. } => check_commitment(state, signer, call),
        Call::Proxy { real, force_proxy_type, call: ref inner }
            if is_revised(state) && is_free(state, call) =>
        {
            proxies::check_grant(state, &real, signer, force_proxy_type, inner.call())?;
            swaps::check_not_announced(state, &real, inner.call())?;
            check_call(state, now, &real, inner.call())
        }
        _ => weight_prechecks::check_for_pool(state, now, signer, call),
    }
}

/// Something that only one waiting transaction can use. Subtensor says that the transaction *provides* this tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Tag {
    /// A hotkey's next call of one kind.
    Turn {
        /// The kind of call.
        action: Action,
        /// The neuron.
        hotkey: AccountId,
        /// The subnet.
        netuid: u16,
        /// The number of the mechanism; 0 for calls that are not about weights.
        mechanism: u8,
    },
    /// A hotkey's proof of work on a block.
    Work {
        /// The hotkey that registers.
        hotkey: AccountId,
        /// The block that the work is for.
        work_block: u64,
    },
}

/// The kinds of call of which only one can wait for each hotkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Action {
    /// Open weights.
    Set,
    /// A commit of weights, on a subnet with a rate limit.
    Commit,
    /// A reveal of weights.
    Reveal,
    /// An axon.
    Axon,
    /// The address of Prometheus metrics.
    Prometheus,
    /// An Ethereum key.
    EvmKey,
    /// A commitment.
    Commitment,
}

/// The tags of a transaction (rule 5).
pub(crate) fn tags(state: &dyn StateRead, transaction: &Transaction) -> BTreeSet<Tag> {
    let mut signer = &transaction.body.signer;
    let mut call = &transaction.body.call;
    while let Call::Proxy { real, call: inner, .. } = call {
        signer = real;
        call = inner.call();
    }
    if !call.is_free() || !is_revised(state) {
        return BTreeSet::new();
    }

    if transaction.extrinsic().is_none() || old_rules::subnets_495::has_fewer_prechecks(state) {
        let must_fail =
            |tag: &Tag| matches!(tag, Tag::Turn { action: Action::Commit, .. } | Tag::Work { .. });
        return tag(state, signer, call).into_iter().filter(must_fail).collect();
    }

    // A batch whose lists are unequal is refused anyway.
    let calls = weight_prechecks::single_calls(call).unwrap_or_default();
    calls.iter().filter_map(|call| tag(state, signer, call)).collect()
}

/// The tag of a single call of `signer`, if it has one.
fn tag(state: &dyn StateRead, signer: &AccountId, call: &Call) -> Option<Tag> {
    let (action, netuid) = match *call {
        Call::PowRegister { hotkey, work_block, .. } => return Some(Tag::Work { hotkey, work_block }),
        Call::SetWeights { netuid, .. } | Call::SetMechanismWeights { netuid, .. } => (Action::Set, netuid),
        Call::CommitWeights { netuid, .. } | Call::CommitTimelockedWeights { netuid, .. }
            if params::subnet(state, netuid).weights_set_rate_limit > 0 =>
        {
            (Action::Commit, netuid)
        }
        Call::RevealWeights { netuid, .. } => (Action::Reveal, netuid),
        Call::ServeAxon { netuid, .. } | Call::ServeAxonTls { netuid, .. } => (Action::Axon, netuid),
        Call::ServePrometheus { netuid, .. } => (Action::Prometheus, netuid),
        Call::AssociateEvmKey { netuid, .. } => (Action::EvmKey, netuid),
        Call::SetCommitment { netuid, .. } => (Action::Commitment, netuid),
        _ => return None,
    };

    let mechanism = weight_prechecks::mechanism_of(call).map_or(0, |mechanism| mechanism.number);
    Some(Tag::Turn { action, hotkey: *signer, netuid, mechanism })
}

/// Checks that the signer of a commitment is a neuron. Other calls pass.
pub(crate) fn check_commitment(
    state: &dyn StateRead,
    signer: &AccountId,
    call: &Call,
) -> Result<(), CallError> {
    match *call {
        Call::SetCommitment { netuid, .. } if is_revised(state) => {
            ensure(subnets::exists(state, netuid), CallError::SubnetNotExists)?;
            ensure(neurons::uid(state, netuid, signer).is_some(), CallError::HotKeyNotRegisteredInSubNet)
        }
        _ => Ok(()),
    }
}

/// Whether the pool checks commitments, and looks into proxies. This is false only under runtime 425 and under revision
/// 1.
fn is_revised(state: &dyn StateRead) -> bool {
    has_rule(state, RuntimeRule::RevisedPoolChecks)
}
