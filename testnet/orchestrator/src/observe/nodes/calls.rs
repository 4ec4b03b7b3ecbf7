//! Lists the calls (transactions) of some accounts, and what became of each, by asking all nodes of a network.
//!
//! Build a `Wanted`, and call `in_network`, or `at_node` to ask only one node. `Calls` and `Row` are also printed as
//! JSON, so the names of their fields are public. Calls are listed oldest first.
//!
//! Rules:
//! 1. The calls in blocks come from the node with the longest chain and history. A refused call is known only to the
//!    node that refused it, so all nodes are asked for the calls outside blocks.
//! 2. Each node has its own mempool, so one may have dropped a transaction that another still has. The transaction is
//!    listed once: in its block, or else with the first cause for which it was dropped, or else as waiting.

use super::{
    longest_history::node_for_history,
    node_requests::{ask_nodes, connect_to},
};
use crate::disk::{NetworkRecord, NodeRecord, accounts::stored_name};
use serde::{Serialize, Serializer};
use serde_json::Value;
use std::{collections::BTreeMap, fmt, path::Path};
use taonet_api::{
    ApiError, Client,
    proto::{AccountCall, AccountCalls, CallOutcome, ErrorDetail, ListCallsRequest},
};
use taonet_chain::{AccountId, Call, CallError};
use taonet_node::refusals;

/// The most calls that one request lists.
pub const MAX_CALLS: usize = 1_000;

/// A list of calls, and where it begins. `calls.proto` describes the fields.
#[derive(Debug, Default, Serialize)]
pub struct Calls {
    pub height: u64,
    pub first_block: u64,
    pub(crate) refusals_from: u64,
    pub is_cut: bool,
    /// The nodes whose refusals are missing.
    pub(crate) unreachable: Vec<String>,
    pub calls: Vec<Row>,
}

/// One call. A transaction with a batch or a proxy has a row for each call inside it.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    /// Its block. For a call in no block, the block that was next at the time.
    pub block: u64,
    /// If the same call was refused several times in a row, the block of the last time; otherwise `block`.
    pub(crate) last_block: u64,
    /// How often it was refused in a row; otherwise 1.
    pub(crate) count: u32,
    /// The account in whose name it was made, which need not be the signer.
    pub account: String,
    pub signer: String,
    pub transaction: String,
    pub call: String,
    pub arguments: Value,
    /// The names of the calls around it, outermost first.
    pub within: Vec<String>,
    #[serde(serialize_with = "as_word")]
    pub result: CallOutcome,
    pub error: Option<ErrorDetail>,
    /// For a timelocked commit, the block that opened or dropped it.
    pub(crate) reveal_block: Option<u64>,
    /// For weights, the block in which they replaced the validator's earlier ones.
    pub counted_in: Option<u64>,
}

/// Which calls are wanted: the newest `last` of the blocks from `since` to `until`.
#[derive(Clone)]
pub struct Wanted {
    pub accounts: Vec<AccountId>,
    pub since: u64,
    pub until: Option<u64>,
    pub last: usize,
}

/// Lets the node in the folder `dir` log its refusals with the names of the network around that folder.
pub fn name_signers(dir: &Path) {
    let network = dir.with_file_name("");
    refusals::name_signers(move |account| {
        let neurons = NetworkRecord::read(&network).ok()?.neurons;
        let address = account.to_string();
        let neuron = neurons.into_iter().find(|neuron| neuron.hotkey == address);
        neuron.map(|neuron| neuron.name).or_else(|| stored_name(&network, account))
    });
}

/// What one node has answered, for each account.
struct NodeAnswers<'a> {
    node: &'a NodeRecord,
    client: Client,
    answers: Vec<AccountCalls>,
}

impl Wanted {
    /// Asks all nodes of a network, and merges their answers.
    pub async fn in_network(&self, record: &NetworkRecord) -> Result<Calls, ApiError> {
        let wanted = self.clone();
        let outside_blocks = |client| async move { wanted.ask(&client, true).await.map(|all| (client, all)) };
        let answers = ask_nodes(record, outside_blocks).await;

        let mut nodes = Vec::new();
        let mut unreachable = Vec::new();
        let mut error = ApiError::stopping();
        for (node, answer) in record.nodes.iter().zip(answers) {
            match answer {
                Ok((client, answers)) => nodes.push(NodeAnswers { node, client, answers }),
                Err(cause) => {
                    unreachable.push(node.name.clone());
                    error = cause;
                }
            }
        }

        // One node is asked again, now including its blocks. `rev` makes the first node win a tie.
        let highest = nodes.iter().rev().max_by_key(|own| own.answers.first().map(|answer| answer.height));
        let chosen = node_for_history(record, highest.ok_or(error)?.node).await;
        let again = match nodes.iter().position(|own| own.node.name == chosen.name) {
            Some(index) => self.ask(&nodes.remove(index).client, false).await?,
            None => self.ask(&connect_to(chosen).await?, false).await?,
        };

        let merged = self.merge(again.into_iter().chain(nodes.into_iter().flat_map(|own| own.answers)));
        Ok(Calls { unreachable, ..merged })
    }

    /// Asks one node.
    pub async fn at_node(&self, client: &Client) -> Result<Calls, ApiError> {
        Ok(self.merge(self.ask(client, false).await?))
    }

    /// Returns one answer for each account, in order. With `outside_blocks`, leaves out the calls in blocks.
    async fn ask(&self, client: &Client, outside_blocks: bool) -> Result<Vec<AccountCalls>, ApiError> {
        let since = self.since;
        let until = self.until;
        let mut answers = Vec::new();
        let limit = self.last.clamp(1, MAX_CALLS) as u32;

        for account in self.accounts.iter().map(AccountId::to_string) {
            answers
                .push(client.calls(ListCallsRequest { account, since, until, limit, outside_blocks }).await?);
        }
        Ok(answers)
    }

    /// Merges the answers about several accounts from several nodes, so that each transaction is listed once.
    /// `answers` has one answer for each account from the first node, then the same from the second node, and so on.
    fn merge(&self, answers: impl IntoIterator<Item = AccountCalls>) -> Calls {
        let mut all = Calls::default();
        let mut lists = Vec::new();
        for AccountCalls { height, first_block, refusals_from, is_cut, calls } in answers {
            all.height = all.height.max(height);
            all.first_block = all.first_block.max(first_block);
            all.refusals_from = all.refusals_from.max(refusals_from);
            all.is_cut |= is_cut;
            lists.push(Vec::from_iter(calls.into_iter().map(Row::from)));
        }

        let rows =
            || lists.iter().enumerate().flat_map(|(list, rows)| rows.iter().map(move |row| (list, row)));

        // Several nodes may report the same transaction. The report with the lowest rank wins: in a block before
        // dropped, dropped before waiting, and then the earliest.
        let key = |row: &Row| (row.transaction.clone(), row.account.clone());
        let rank =
            |list, row: &Row| (!row.is_in_block(), row.result == CallOutcome::Waiting, row.block, list);
        let mut best_ranks = BTreeMap::new();
        for (list, row) in rows().filter(|(_, row)| row.result != CallOutcome::Refused) {
            let best = best_ranks.entry(key(row)).or_insert_with(|| rank(list, row));
            *best = rank(list, row).min(*best);
        }

        for (list, row) in rows() {
            let is_listed = match row.result {
                CallOutcome::Refused => !self.is_duplicate_refusal(list, row),
                _ => best_ranks.get(&key(row)) == Some(&rank(list, row)),
            };
            if is_listed {
                all.calls.push(row.clone());
            }
        }

        // Keep only the newest calls.
        all.calls.sort_by_key(|row| (row.block, row.is_in_block()));
        all.is_cut |= all.calls.len() > self.last;
        all.calls.drain(..all.calls.len().saturating_sub(self.last));
        all
    }

    /// A proxy's call is in the answers about both its signer and the account for which it is made. If both accounts
    /// are wanted, only the signer's copy counts. `list` is the index of the answer that contains `row`.
    fn is_duplicate_refusal(&self, list: usize, row: &Row) -> bool {
        if row.account == row.signer {
            return false;
        }

        let signer_index = self.accounts.iter().position(|account| account.to_string() == row.signer);
        signer_index.is_some_and(|index| index != list % self.accounts.len())
    }
}

impl Calls {
    /// The first call with an error that no later call has corrected. It was refused or dropped, or it failed in its
    /// block or at its reveal. `netuid` is the subnet of interest: a success there also corrects a call that named
    /// another subnet.
    pub fn first_refusal(&self, netuid: u16) -> Option<&Row> {
        let is_open = |(index, row): &(usize, &Row)| {
            row.error.is_some() && !self.calls[index + 1..].iter().any(|later| later.corrects(row, netuid))
        };
        self.calls.iter().enumerate().find(is_open).map(|(_, row)| row)
    }

    /// The sentences that say which refused and dropped calls the list may lack.
    pub fn gaps(&self) -> String {
        let mut text = String::new();

        if self.refusals_from > self.first_block {
            text += &format!(
                " Refused and dropped calls are only recorded from block {} on.",
                self.refusals_from
            );
        }
        if !self.unreachable.is_empty() {
            text += &format!(
                "\nNo response from {}, so calls refused there are not listed.",
                self.unreachable.join(", ")
            );
        }

        text
    }
}

impl Row {
    /// Whether it sets, commits or reveals weights.
    pub fn is_about_weights(&self) -> bool {
        Call::is_about_weights(&self.call)
    }

    /// The mechanism of its weights. An opened commit has subtensor's name for it.
    pub(crate) fn mechanism(&self) -> u64 {
        self.arguments["mechanism"].as_u64().or(self.arguments["mecid"].as_u64()).unwrap_or(0)
    }

    /// Whether this call has done what `failed` tried to do, on the same subnet or on `netuid`.
    fn corrects(&self, failed: &Row, netuid: u16) -> bool {
        let successes = [CallOutcome::Executed, CallOutcome::Committed, CallOutcome::Revealed];
        let has_succeeded = successes.contains(&self.result) && self.block >= failed.last_block;
        let subnet = &self.arguments["netuid"];
        if !has_succeeded || *subnet != failed.arguments["netuid"] && *subnet != netuid {
            return false;
        }

        if !failed.is_about_weights() {
            // An axon can be published with or without a certificate.
            return self.call.trim_end_matches("_tls") == failed.call.trim_end_matches("_tls");
        }

        // A commit that is still hidden may fail at its reveal too.
        let failed_at_reveal = failed.result == CallOutcome::FailedAtReveal || failed.call.contains("reveal");
        let had_no_mechanism =
            failed.error.as_ref().is_some_and(|error| error.name == CallError::MechanismDoesNotExist.name());
        self.is_about_weights()
            && (had_no_mechanism || self.mechanism() == failed.mechanism())
            && (self.counted_in.is_some() || !failed_at_reveal)
    }

    pub fn is_in_block(&self) -> bool {
        ![CallOutcome::Refused, CallOutcome::Dropped, CallOutcome::Waiting].contains(&self.result)
    }

    /// What became of it, in a few words.
    pub fn fate(&self) -> String {
        let revealed = self.reveal_block.unwrap_or_default();
        match self.result {
            CallOutcome::Refused if self.count > 1 => {
                format!("refused {} times, up to block {}", self.count, self.last_block)
            }
            CallOutcome::Revealed => format!("revealed in block {revealed}"),
            CallOutcome::FailedAtReveal => format!("failed when revealed in block {revealed}"),
            CallOutcome::Committed => "committed, not yet revealed".into(),
            CallOutcome::Unknown => "committed, then dropped for an unknown reason".into(),
            other => word(other),
        }
    }
}

impl From<AccountCall> for Row {
    fn from(call: AccountCall) -> Row {
        Row {
            result: call.result(),
            arguments: serde_json::from_str(&call.arguments_json).unwrap_or_default(),
            block: call.block,
            last_block: call.last_block,
            count: call.count,
            account: call.account,
            signer: call.signer,
            transaction: call.transaction,
            call: call.call,
            within: call.within,
            error: call.error,
            reveal_block: call.reveal_block,
            counted_in: call.counted_in,
        }
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "block {}: {}", self.block, self.call)?;
        if let Some(netuid) = self.arguments["netuid"].as_u64() {
            write!(f, " on subnet {netuid}")?;
        }

        let verb = match self.result {
            CallOutcome::Failed | CallOutcome::FailedAtReveal => "",
            CallOutcome::Waiting | CallOutcome::Committed => " is",
            _ => " was",
        };
        write!(f, "{verb} {}", self.fate())?;

        if let Some(error) = &self.error {
            write!(f, ": {}: {}", error.name, error.sentence.trim_end_matches('.'))?;
        }
        Ok(())
    }
}

fn word(outcome: CallOutcome) -> String {
    outcome.as_str_name().trim_start_matches("CALL_OUTCOME_").to_lowercase()
}

fn as_word<S: Serializer>(outcome: &CallOutcome, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&word(*outcome))
}
