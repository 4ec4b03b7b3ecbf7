//! The service `taonet.v1.Calls`: what an account has sent, and what became of it.
//!
//! Rules:
//! 1. Calls in blocks come from the stored blocks and events ([`crate::operations::calls::index`]). The others come
//!    from the mempool, and from what this node has refused and dropped ([`crate::refusals`]).
//! 2. A transaction that is in a block is listed only there, even if this node has dropped it.
//! 3. An answer has the newest calls, within [`MAX_CALLS`] and [`MAX_BYTES`].
//!
//! `list_calls` collects from the mempool and the refusals (`outside_blocks`), then from blocks (`add_blocks`), and
//! cuts the result (`keep_newest`). A transaction can give several rows: `inner::leaves` unpacks batches and proxies
//! into *leaves*, the calls that make no further calls, each with its own result. The index is in memory and is built
//! on demand: `Index::cover` extends it backwards until it has enough of the account's transactions, or reaches a
//! limit.

use super::{
    blocks::StoredBlock,
    context::{Context, Service, grpc_service},
    convert::{self, arguments},
};
use crate::{
    operations::{
        calls::{
            index::{Commit, CommitStatus},
            inner::{self, Leaf, concerns},
        },
        refusals::Refusal,
    },
    store::View,
};
use serde_json::json;
use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc};
use taonet_api::{
    api_error::ApiError,
    proto::{self, AccountCall, CallOutcome, calls_server::Calls},
};
use taonet_chain::{
    AccountId, Call, Hash, Transaction,
    beacon::{LocalBeacon, Opened},
    ledger::epochs::Mechanism,
};
use taonet_consensus::mempool::MAX_QUEUE_LENGTH;
use taonet_subnets::yuma::submission::WeightsPayload;
use taonet_support::locked;

/// The maximum number of calls in an answer.
const MAX_CALLS: usize = 1_000;

/// An answer has no further calls once their arguments have this many bytes.
const MAX_BYTES: usize = 4 << 20;

grpc_service! {
    impl Calls for Service;

    async fn list_calls(service, request: ListCallsRequest) -> proto::AccountCalls {
        let account = convert::account(&request.account)?;
        let limit = request.limit as usize;
        if !(1..=MAX_CALLS).contains(&limit) {
            let remedy = "Request fewer calls, and use `until` to page through older ones.";
            return Err(ApiError::invalid(format!("the limit must be from 1 to {MAX_CALLS}"), remedy));
        }

        // The mempool is read first, so that no transaction is missed on its way into a block.
        let waiting = service.context.read_replica(move |replica| {
            let own = replica.mempool().transactions().filter(|waiting| concerns(&waiting.body, &account));
            Vec::from_iter(own.take(MAX_QUEUE_LENGTH).cloned())
        });
        let waiting = waiting.await?;
        let (refusals_from, refusals) = service.context.refusals.list(|body| concerns(body, &account));

        let query = Query { account, blocks: request.since..=request.until.unwrap_or(u64::MAX), limit };
        let context = Arc::clone(&service.context);
        let read = move |view: &View<'_>| {
            let height = view.head()?.height;
            let mut answer = proto::AccountCalls { height, refusals_from, ..Default::default() };
            answer.calls = query.outside_blocks(view, refusals, &waiting)?;
            if !request.outside_blocks {
                query.add_blocks(view, &context, &mut answer)?;
            }
            query.keep_newest(&mut answer);
            Ok(answer)
        };

        service.reader.read_slow(read).await
    }
}

/// Which calls a client asks for. The search collects one call more than `limit`, to find out whether there are more.
struct Query {
    account: AccountId,
    blocks: RangeInclusive<u64>,
    limit: usize,
}

impl Query {
    /// The calls of a transaction that concern the account, oldest first. Each comes with its row for the answer, which
    /// has no result yet.
    fn rows<'a>(
        &self,
        transaction: &Transaction,
        id: Hash,
        block: u64,
        mut leaves: Vec<Leaf<'a>>,
    ) -> Vec<(Leaf<'a>, AccountCall)> {
        let signer = transaction.body.signer;
        leaves.retain(|leaf| [leaf.account, signer].contains(&self.account));
        let leaves = leaves.split_off(leaves.len().saturating_sub(self.limit + 1));

        let row = |leaf: Leaf<'a>| {
            let row = AccountCall {
                block,
                count: 1,
                last_block: block,
                account: leaf.account.to_string(),
                signer: signer.to_string(),
                transaction: id.to_string(),
                call: leaf.call.name().into(),
                arguments_json: arguments(&leaf.call).to_string(),
                within: leaf.within.iter().map(ToString::to_string).collect(),
                ..AccountCall::default()
            };
            (leaf, row)
        };
        leaves.into_iter().map(row).collect()
    }

    /// The calls that were refused or dropped, and those that wait, oldest first.
    fn outside_blocks(
        &self,
        view: &View<'_>,
        refusals: Vec<Refusal>,
        waiting: &[Transaction],
    ) -> Result<Vec<AccountCall>, ApiError> {
        let next = view.head()?.height.saturating_add(1);
        let waiting = waiting.iter().map(|transaction| (transaction, None));
        let all = refusals.iter().map(|refusal| (&*refusal.transaction, Some(refusal))).chain(waiting);

        let mut calls = Vec::new();
        for (transaction, refusal) in all.rev() {
            let block = refusal.map_or(next, |refusal| refusal.block);
            let last_block = refusal.map_or(next, |refusal| refusal.last_block);
            let count = refusal.map_or(1, |refusal| refusal.count);
            let result = match refusal {
                Some(Refusal { is_dropped: false, .. }) => CallOutcome::Refused,
                Some(_) => CallOutcome::Dropped,
                None => CallOutcome::Waiting,
            };

            let id = transaction.id();
            let is_wanted = last_block >= *self.blocks.start() && block <= *self.blocks.end();
            if !is_wanted || calls.len() > self.limit {
                continue;
            }

            // A waiting or dropped transaction that has reached a block is listed only there.
            if result != CallOutcome::Refused && view.location_of(&id)?.is_some() {
                continue;
            }

            let error = refusal.map(|refusal| refusal.error.to_detail());
            let leaves = inner::leaves(&transaction.body, None, &[]);
            for (_, row) in self.rows(transaction, id, block, leaves).into_iter().rev() {
                calls.push(AccountCall {
                    last_block,
                    count,
                    result: result.into(),
                    error: error.clone(),
                    ..row
                });
            }
        }

        calls.reverse();
        Ok(calls)
    }

    /// Adds the calls in blocks, with one more than the limit if there is one.
    fn add_blocks(
        &self,
        view: &View<'_>,
        context: &Context,
        answer: &mut proto::AccountCalls,
    ) -> Result<(), ApiError> {
        let mut index = locked(&context.calls);
        index.cover(view, &self.account, &self.blocks, self.limit + 1)?;
        answer.first_block = index.first().max(*self.blocks.start());

        let places = Vec::from_iter(index.transactions(&self.account, &self.blocks).take(self.limit + 1));
        let oldest = places.last().map_or(0, |(block, _)| *block);

        // The calls are collected newest first.
        let mut calls = Vec::new();
        let mut bytes = 0;
        let mut stored = None::<StoredBlock>;
        let mut statuses_by_hotkey = BTreeMap::new();
        for (block, position) in places {
            if calls.len() > self.limit || bytes > MAX_BYTES {
                break;
            }

            // Read each block once. If it has been pruned, so have all older ones.
            if stored.as_ref().is_none_or(|stored| stored.committed.block.header.height != block) {
                stored = view
                    .block(block)?
                    .zip(view.results(block)?)
                    .map(|(committed, results)| StoredBlock { committed, results });
            }
            let Some(StoredBlock { committed, results }) = &stored else { break };
            let mut pairs = committed.block.transactions.iter().zip(&results.receipts);
            let Some((transaction, receipt)) = pairs.nth(position as usize) else { continue };

            let leaves =
                inner::leaves(&transaction.body, Some(receipt.result), receipt.events(&results.events));
            for (leaf, mut row) in
                self.rows(transaction, receipt.transaction, block, leaves).into_iter().rev()
            {
                add_result(&mut row, &leaf);

                // The real result of a timelocked commit is decided later, when it is revealed.
                if let (Call::CommitTimelockedWeights { .. }, Some(Ok(()))) = (&*leaf.call, leaf.result) {
                    let statuses = statuses_by_hotkey
                        .entry(leaf.account)
                        .or_insert_with(|| index.statuses(view, &leaf.account, oldest));
                    add_commit_status(&mut row, &leaf.call, statuses, context.genesis_hash);
                }

                bytes += row.arguments_json.len();
                calls.push(row);
            }
        }

        // Blocks may have been deleted since the index read them.
        answer.first_block = answer.first_block.max(view.complete_from()?);
        answer.calls.extend(calls.into_iter().rev());
        Ok(())
    }

    /// Sorts the calls by block, and keeps the newest ones that fit the limits.
    fn keep_newest(&self, answer: &mut proto::AccountCalls) {
        // The sort is stable, so what was refused before a block stays before the calls in that block.
        answer.calls.sort_by_key(|call| call.block);

        let mut kept = 0;
        let mut bytes = 0;
        for call in answer.calls.iter().rev().take(self.limit) {
            if bytes > MAX_BYTES {
                break;
            }
            kept += 1;
            bytes += call.arguments_json.len();
        }

        answer.is_cut = kept < answer.calls.len() || bytes > MAX_BYTES;
        answer.calls.drain(..answer.calls.len() - kept);
    }
}

/// Fills in the result of a call that is in a block.
fn add_result(row: &mut AccountCall, leaf: &Leaf<'_>) {
    row.set_result(match leaf.result {
        Some(Ok(())) => CallOutcome::Executed,
        Some(Err(_)) => CallOutcome::Failed,
        // The call was not tried, for example because an earlier call of its batch failed.
        None => CallOutcome::Skipped,
    });
    row.error = leaf.result.and_then(Result::err).map(|error| ApiError::from(error).to_detail());

    let sets_weights = matches!(
        *leaf.call,
        Call::SetWeights { .. }
            | Call::SetMechanismWeights { .. }
            | Call::RevealWeights { .. }
            | Call::BatchRevealWeights { .. }
    );
    row.counted_in = (sets_weights && leaf.result == Some(Ok(()))).then_some(row.block);
}

/// Fills in what became of an executed timelocked commit, and removes it from `statuses`. Rows must come newest first.
fn add_commit_status(
    row: &mut AccountCall,
    call: &Call,
    statuses: &mut BTreeMap<Commit, CommitStatus>,
    genesis: Hash,
) {
    let &Call::CommitTimelockedWeights { netuid, mechanism, ref commit, round, .. } = call else { return };
    let index = Mechanism { netuid, number: mechanism }.index().unwrap_or_default();

    let newest = statuses.range(Commit::made_in(row.block, index, round)).next_back().map(|(key, _)| *key);
    let (height, result) = match newest.and_then(|key| statuses.remove(&key)) {
        Some(CommitStatus::Ended(height, result)) => (height, result),
        Some(CommitStatus::Waits) => return row.set_result(CallOutcome::Committed),
        Some(CommitStatus::Unknown) | None => return row.set_result(CallOutcome::Unknown),
    };

    row.set_result(if result.is_ok() { CallOutcome::Revealed } else { CallOutcome::FailedAtReveal });
    row.reveal_block = Some(height);
    row.counted_in = result.is_ok().then_some(height);
    row.error = result.err().map(|error| ApiError::from(error).to_detail());

    // Once the commit can be decrypted, show its weights instead of the ciphertext.
    if let Opened::Bytes(bytes) = (LocalBeacon { genesis, height }).open(round, commit)
        && let Some(WeightsPayload { uids, values, version_key, .. }) = WeightsPayload::decode(&bytes)
    {
        let opened = json!({
            "netuid": netuid, "mecid": mechanism, "reveal_round": round, "uids": uids, "values": values,
            "version_key": version_key,
        });
        row.arguments_json = opened.to_string();
    }
}
