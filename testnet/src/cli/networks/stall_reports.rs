//! Wrappers for slow work. They tell the user what a command is waiting for. If the network is on this computer, they
//! also end the wait for a block that can never come.
//!
//! A wrapper takes the work as a future and passes its result on, so they can be nested. `waiting_for` and the two
//! `naming_` functions only print. `needing_blocks`, `awaiting_blocks` and `unless_lost` can also fail, and then drop
//! the unfinished work. `health::lasting` gives up only after it has found a problem several times without a new block.
//!
//! `keys::of_neuron()` is `Some` if a neuron's program has started this command.

use crate::cli::{
    input::{keys, lookup},
    output::Output,
};
use std::{future::pending, pin::pin, time::Duration};
use taonet_api::{ApiError, Client, ErrorName, client::Submitted, proto::ExecutedTransaction};
use taonet_chain::{Code, Hash};
use taonet_node::cli::Global;
use taonet_orchestrator::{
    base::{NodeState, Screen},
    disk::{NetworkRecord, NodeRecord},
    observe::{Health, health},
};
use taonet_support::layout::pastable;
use tokio::time::{sleep, timeout};

/// How often a command checks whether a node has been paused.
const PAUSE_INTERVAL: Duration = Duration::from_secs(2);

/// A wait for blocks that lasts longer than this prints a warning. This is five slots of mainnet.
const SILENT_WAIT: Duration = Duration::from_secs(60);

/// How often a pending transaction is checked.
const PENDING_INTERVAL: Duration = Duration::from_millis(500);

/// While a command runs, its node is asked this often whether it still answers, and has this long to do so.
const PROBE_TIME: Duration = Duration::from_secs(2);

/// Runs `work`, and says what the command is waiting for if that takes some seconds, even with `--json`.
pub(crate) async fn waiting_for<T>(output: Output, what: &str, work: impl Future<Output = T>) -> T {
    // The log of a neuron belongs to its program.
    let is_quiet = output.quiet || keys::of_neuron().is_some();
    Screen::new(is_quiet).waiting_for(what, work).await
}

/// Runs `work`, which sends requests to this node. Says so once if the node stops answering.
pub(crate) async fn naming_silent_node<T>(
    output: Output,
    client: &Client,
    work: impl Future<Output = T>,
) -> T {
    let watch = async {
        loop {
            sleep(PROBE_TIME).await;
            // A request that fails is reported by `work`.
            if timeout(PROBE_TIME, client.status()).await.is_err() {
                break;
            }
        }

        output.warn(format!("waiting for a response from the node at {}", client.address()));
        pending().await
    };

    tokio::select! {
        biased;
        done = work => done,
        // A neuron's requests are counted and may be limited, so a command run by a neuron sends no probes.
        never = watch, if keys::of_neuron().is_none() => never,
    }
}

/// Runs `work`, which needs new blocks from this node. Fails if the network's health shows that none can come.
pub(crate) async fn needing_blocks<T>(
    global: &Global,
    client: &Client,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    let mut work = pin!(unless_stalled(global, |health| health.why_no_block(client.address()), work));
    if let Ok(done) = timeout(SILENT_WAIT, &mut work).await {
        return done;
    }

    if keys::of_neuron().is_none() {
        Output::from(global).warn(pastable(
            "still waiting for a block; `taonet status` shows whether the network is healthy",
        ));
    }
    work.await
}

/// Like [`needing_blocks`], for a command whose purpose is to wait. It keeps waiting during a partition, which somebody
/// may heal.
pub(crate) async fn awaiting_blocks<T>(
    global: &Global,
    client: &Client,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    unless_stalled(global, |health| health.healed().why_no_block(client.address()), work).await
}

/// Runs `work`, but fails with the error that `cause` finds in the network's health, if that error persists.
async fn unless_stalled<T>(
    global: &Global,
    cause: impl Fn(Health) -> Option<ApiError>,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    tokio::select! {
        biased;
        done = work => done,
        // The program of a neuron must outlast every fault.
        error = health::lasting(|| lookup::record(global), cause), if keys::of_neuron().is_none() => Err(error),
    }
}

/// Runs `work`, which asks the nodes that run now. A node that is paused meanwhile answers only when it is resumed, so
/// the user is told of it.
pub(crate) async fn naming_paused_nodes<T>(
    record: &NetworkRecord,
    output: Output,
    work: impl Future<Output = T>,
) -> T {
    let is_paused = |node: &NodeRecord| NodeState::of(node.process) == NodeState::Paused;
    let mut running = Vec::from_iter(record.nodes.iter().filter(|node| !is_paused(node)));
    let mut work = pin!(work);

    loop {
        if let Ok(done) = timeout(PAUSE_INTERVAL, &mut work).await {
            return done;
        }
        for NodeRecord { name, .. } in running.extract_if(.., |node| is_paused(node)) {
            output.warn(pastable(format!(
                "{name} has been paused, so this command is waiting for `taonet net resume {name}`"
            )));
        }
    }
}

/// Waits for the receipt of a transaction on a development network, but fails if the node loses the transaction.
///
/// A lost transaction gets no receipt. It is lost after a revert, which starts a new branch, or if it is a call without
/// a fee that has become invalid. In the second case the signer's next nonce falls back to that of the transaction.
/// It is also lost if another transaction has used its nonce.
pub(crate) async fn unless_lost(client: &Client, sent: &Submitted) -> Result<ExecutedTransaction, ApiError> {
    let wait = client.wait_for_transaction(&sent.id, sent.wait_until);
    let body = &sent.transaction.body;

    // If the node does not answer, `wait` reports that.
    let loss = async || match client.prepare(&body.signer).await.ok()? {
        now if now.branch != sent.branch => Some(ApiError::reverted()),
        now if now.nonce <= body.nonce => Some(ApiError::named(
            Code::Expired,
            ErrorName::Dropped,
            "the node dropped the transaction",
            "Send it again.",
        )),
        _ => outrun(client, sent).await,
    };

    let lost = async {
        loop {
            sleep(PENDING_INTERVAL).await;
            if let Some(error) = loss().await {
                return error;
            }
        }
    };

    tokio::select! {
        biased;
        done = wait => match done {
            // A revert can also break the connection. Then the revert is the better explanation.
            Err(error) if matches!(error.code, Code::Unknown | Code::Internal) => {
                Err(loss().await.filter(|loss| loss.name == ApiError::reverted().name).unwrap_or(error))
            }
            done => done,
        },
        error = lost => Err(error),
    }
}

/// The error for a transaction whose nonce another one has used, as can happen after a restart of the node.
async fn outrun(client: &Client, sent: &Submitted) -> Option<ApiError> {
    let body = &sent.transaction.body;
    let is_used = client.account(&body.signer).await.ok()?.nonce > body.nonce;
    if !is_used || client.transaction(&sent.id).await.err()?.code != Code::NotFound {
        return None;
    }

    let sentence = "the transaction is not in the node's blocks, and its nonce has been used";
    Some(ApiError::named(
        Code::Expired,
        ErrorName::Dropped,
        sentence,
        "Check the account, and send it again.",
    ))
}

/// Adds to an error what has become of the transaction with this id.
pub(crate) async fn with_fate(mut error: ApiError, client: &Client, id: &Hash) -> ApiError {
    if error.known_name().is_some_and(ErrorName::leaves_transaction_pending) {
        error.sentence += &format!("; the transaction {id} is still pending");
    }
    client.with_unknown_outcome(error, id).await
}
