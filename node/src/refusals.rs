//! A development node logs the transactions that it refuses or that fail, because many programs hide these errors.
//! `taonet up` shows the lines of a program that does not start.

use crate::{ApiError, rpc::convert::arguments};
use std::fmt::Display;
use taonet_chain::Body;
use taonet_consensus::Committed;

/// The words before the signer's address in a line of the log.
pub const MARK: &str = "refused transaction of ";

/// What stands for the signer of a transaction that cannot be decoded.
pub const UNKNOWN: &str = "an unknown signer";

/// How many characters of a call's arguments are logged.
const SHOWN_ARGUMENTS: usize = 160;

/// How many failed transactions of one block are logged.
const SHOWN_OF_BLOCK: usize = 8;

pub(crate) fn log(body: &Body, error: &ApiError) {
    let arguments = arguments(&body.call);
    // The netuid comes first, because a wrong one is the usual cause, and the other arguments may be cut.
    let subnet = arguments.get("netuid").filter(|netuid| netuid.is_u64());
    let subnet = subnet.map(|netuid| format!(" on subnet {netuid}")).unwrap_or_default();
    let arguments: String = arguments.to_string().chars().take(SHOWN_ARGUMENTS).collect();
    let (signer, call) = (body.signer, body.call.name());
    tracing::info!("{MARK}{signer}: {call}{subnet}: {}: {} | {arguments}", error.name, error.sentence);
}

pub(crate) fn log_undecoded(error: &impl Display) {
    tracing::info!("{MARK}{UNKNOWN}: {error}");
}

pub(crate) fn log_failed(committed: &Committed) {
    let all = committed.block.block.transactions.iter().zip(&committed.receipts);
    let failed = all.filter_map(|(transaction, receipt)| Some((transaction, receipt.result.err()?)));
    failed.take(SHOWN_OF_BLOCK).for_each(|(transaction, error)| log(&transaction.body, &error.into()));
}
