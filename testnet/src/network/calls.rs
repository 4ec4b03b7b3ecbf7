//! The calls of some accounts, from all nodes of a network.
//!
//! Rules:
//! 1. The calls in blocks come from the node with the longest chain. Only the node that was asked knows a refusal, so
//!    all nodes are asked for the rest.
//! 2. Every node drops a transaction by itself, or still has it. The transaction is listed once: in its block, or else
//!    with the first cause for which it was dropped, or else as waiting.

use super::{record::NetworkRecord, stored::accounts::stored_name};
use serde::{Serialize, Serializer};
use serde_json::Value;
use std::{collections::BTreeMap, fmt, path::Path};
use taonet_chain::AccountId;
use taonet_node::{
    ApiError, Client,
    proto::{AccountCall, AccountCalls, ErrorDetail, ListCallsRequest},
    refusals,
};

pub(crate) use taonet_node::proto::CallOutcome;

/// The most calls that one request lists.
pub(crate) const MAX_CALLS: usize = 1_000;

/// A list of calls, and where it begins. `calls.proto` describes the fields.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Calls {
    pub(crate) height: u64,
    pub(crate) first_block: u64,
    pub(crate) refusals_from: u64,
    pub(crate) is_cut: bool,
    /// The nodes whose refusals are missing.
    pub(crate) unreachable: Vec<String>,
    pub(crate) calls: Vec<Row>,
}

/// One call.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Row {
    pub(crate) block: u64,
    pub(crate) last_block: u64,
    pub(crate) count: u32,
    pub(crate) account: String,
    pub(crate) signer: String,
    pub(crate) transaction: String,
    pub(crate) call: String,
    pub(crate) arguments: Value,
    pub(crate) within: Vec<String>,
    #[serde(serialize_with = "as_word")]
    pub(crate) result: CallOutcome,
    pub(crate) error: Option<ErrorDetail>,
    pub(crate) reveal_block: Option<u64>,
    pub(crate) counted_in: Option<u64>,
}

/// Which calls are wanted: the newest `last` of the blocks from `since` to `until`.
#[derive(Clone)]
pub(crate) struct Wanted {
    pub(crate) accounts: Vec<AccountId>,
    pub(crate) since: u64,
    pub(crate) until: Option<u64>,
    pub(crate) last: usize,
}

/// Lets the node in the folder `dir` log its refusals with the names of the network around that folder.
pub(crate) fn name_signers(dir: &Path) {
    let network = dir.with_file_name("");
    refusals::name_signers(move |account| {
        let neurons = NetworkRecord::read(&network).ok()?.neurons;
        let address = account.to_string();
        let neuron = neurons.into_iter().find(|neuron| neuron.hotkey == address);
        neuron.map(|neuron| neuron.name).or_else(|| stored_name(&network, account))
    });
}

impl Wanted {
    /// Asks all nodes of a network (rule 1).
    pub(crate) async fn in_network(&self, record: &NetworkRecord) -> Result<Calls, ApiError> {
        let wanted = self.clone();
        let outside_blocks = |client| async move { wanted.ask(&client, true).await.map(|all| (client, all)) };
        let answers = record.ask_all(outside_blocks).await;
        let mut nodes = Vec::new();
        let mut unreachable = Vec::new();
        let mut error = ApiError::stopping();
        for (node, answer) in record.nodes.iter().zip(answers) {
            match answer {
                Ok(answer) => nodes.push(answer),
                Err(cause) => {
                    unreachable.push(node.name.clone());
                    error = cause;
                }
            }
        }
        let height = |(_, answers): &&mut (Client, Vec<AccountCalls>)| answers.first().map(|one| one.height);
        let (client, answers) = nodes.iter_mut().rev().max_by_key(height).ok_or(error)?;
        *answers = self.ask(client, false).await?;
        let merged = self.merge(nodes.into_iter().flat_map(|(_, answers)| answers));
        Ok(Calls { unreachable, ..merged })
    }

    /// Asks one node.
    pub(crate) async fn at_node(&self, client: &Client) -> Result<Calls, ApiError> {
        Ok(self.merge(self.ask(client, false).await?))
    }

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

    /// Joins the answers about several accounts from several nodes (rule 2).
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
        let key = |row: &Row| (row.transaction.clone(), row.account.clone());
        let rank =
            |list, row: &Row| (!row.is_in_block(), row.result == CallOutcome::Waiting, row.block, list);
        let mut best = BTreeMap::new();
        for (list, row) in rows().filter(|(_, row)| row.result != CallOutcome::Refused) {
            let known = best.entry(key(row)).or_insert_with(|| rank(list, row));
            *known = rank(list, row).min(*known);
        }
        let is_listed = |(list, row): &(usize, &Row)| match row.result {
            // A proxy's call is in the lists of its signer and of the account for which it is made.
            CallOutcome::Refused => {
                let is_asked =
                    |address: &str| self.accounts.iter().position(|one| one.to_string() == address);
                row.account == row.signer
                    || is_asked(&row.signer).is_none_or(|at| at == list % self.accounts.len())
            }
            _ => best.get(&key(row)) == Some(&rank(*list, row)),
        };
        all.calls = rows().filter(is_listed).map(|(_, row)| row.clone()).collect();
        all.calls.sort_by_key(|row| (row.block, row.is_in_block()));
        all.is_cut |= all.calls.len() > self.last;
        all.calls.drain(..all.calls.len().saturating_sub(self.last));
        all
    }
}

impl Calls {
    /// The first call with an error: it was refused or dropped, or it failed in its block or at its reveal.
    pub(crate) fn first_refusal(&self) -> Option<&Row> {
        self.calls.iter().find(|row| row.error.is_some())
    }

    /// The sentences that say which refused and dropped calls the list may lack.
    pub(crate) fn gaps(&self) -> String {
        let mut text = String::new();
        if self.refusals_from > self.first_block {
            text += &format!(" Refused and dropped calls are known from block {} on.", self.refusals_from);
        }
        if !self.unreachable.is_empty() {
            text += &format!("\nWhat {} refused is unknown: no answer came.", self.unreachable.join(", "));
        }
        text
    }
}

impl Row {
    /// Whether it sets, commits or reveals weights.
    pub(crate) fn is_about_weights(&self) -> bool {
        self.call.ends_with("_weights") && !self.call.contains("emission")
    }

    pub(crate) fn is_in_block(&self) -> bool {
        ![CallOutcome::Refused, CallOutcome::Dropped, CallOutcome::Waiting].contains(&self.result)
    }

    /// What became of it, in a few words.
    pub(crate) fn fate(&self) -> String {
        let revealed = self.reveal_block.unwrap_or_default();
        match self.result {
            CallOutcome::Refused if self.count > 1 => {
                format!("refused {} times, up to block {}", self.count, self.last_block)
            }
            CallOutcome::Revealed => format!("revealed in block {revealed}"),
            CallOutcome::FailedAtReveal => format!("failed at its reveal in block {revealed}"),
            CallOutcome::Committed => "committed, not yet revealed".into(),
            CallOutcome::Unknown => "committed, and gone for an unknown reason".into(),
            other => word(other),
        }
    }
}

impl From<AccountCall> for Row {
    fn from(one: AccountCall) -> Row {
        Row {
            result: one.result(),
            arguments: serde_json::from_str(&one.arguments_json).unwrap_or_default(),
            block: one.block,
            last_block: one.last_block,
            count: one.count,
            account: one.account,
            signer: one.signer,
            transaction: one.transaction,
            call: one.call,
            within: one.within,
            error: one.error,
            reveal_block: one.reveal_block,
            counted_in: one.counted_in,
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
        self.error
            .iter()
            .try_for_each(|error| write!(f, ": {}: {}", error.name, error.sentence.trim_end_matches('.')))
    }
}

fn word(outcome: CallOutcome) -> String {
    outcome.as_str_name().trim_start_matches("CALL_OUTCOME_").to_lowercase()
}

fn as_word<S: Serializer>(outcome: &CallOutcome, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&word(*outcome))
}
