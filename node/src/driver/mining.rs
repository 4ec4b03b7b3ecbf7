//! Mines blocks as fast as the node can, until a goal is reached (see [`taonet_consensus::control`]).
//!
//! Subnet validators cannot set weights at that pace, so their weights would expire at the activity cutoff. To prevent
//! this, the client sends a list of validators. The node impersonates each of these validators and resubmits its
//! weights, also if it mines a single block. A client whose validators can follow must send an empty list.
//!
//! The node waits for authorities that fall behind, unless they have stopped. If the node did not wait, it would prune
//! blocks that those authorities still need, and they could catch up only by snapshot sync.
//!
//! A client's `Request::Mine` leads to `start_mining`, which only sets `Driver::mining`. The driver's loop then calls
//! `mine` for one block at a time, whenever no timer is due and `may_mine` allows it, and handles network events and
//! requests in between. A revert drops the `Mining` without a last report.
//!
//! Mining bypasses consensus: `Replica::mine` builds a block and certifies it with the authorities' publicly known
//! keys. A series must end with `Replica::finish_mining`, which makes the blocks durable and tells the peers.

use super::{Driver, Origin};
use crate::{
    error::Error,
    store::{BLOCKS_PER_UNDO, DEFAULT_HISTORY},
};
use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};
use taonet_api::{
    api_error::ApiError,
    proto::{self, mine_request::Until},
};
use taonet_chain::{
    AccountId, Body, DevOptions, Event, Head, Transaction,
    genesis::{DEV_MINERS, DEV_VALIDATORS},
    keys::{DEV_ACCOUNTS, DevKey},
    ledger::{issuance::issuance, params::settings},
    roles::renewals,
    state::StateRead,
};
use taonet_consensus::{Committed, Control, Incoming, Message, NodeId, Outgoing, Step, Time};
use taonet_subnets::amount::Tao;
use tokio::sync::mpsc;

/// How often progress is reported to the client.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);

/// How many blocks the mining node may be ahead of another authority: half of the blocks that a node keeps by default.
const LEAD_BLOCKS: u64 = DEFAULT_HISTORY * BLOCKS_PER_UNDO / 2;

/// An authority counts as stopped after this time without progress. Peers report their height in periodic heartbeats.
/// `STALL_TIME` is longer than two heartbeat intervals in every built-in `Timing`.
const STALL_TIME: Duration = Duration::from_secs(5);

/// The number of development keys for authorities. Each key is derived from the index of its authority.
const NUMBERED_AUTHORITIES: u16 = 128;

/// The publicly known keys. Every authority of a development network uses one of these keys. Deriving them takes as
/// long as mining dozens of blocks.
pub(super) static DEVELOPMENT_KEYS: LazyLock<Vec<DevKey>> = LazyLock::new(|| development_keys().collect());

/// Derives the [`DEVELOPMENT_KEYS`] one by one.
pub(super) fn development_keys() -> impl Iterator<Item = DevKey> {
    let numbered = (0..NUMBERED_AUTHORITIES).map(DevOptions::authority_uri);
    let neurons = DEV_VALIDATORS.iter().map(|(uri, ..)| *uri).chain(DEV_MINERS.iter().map(|(uri, _)| *uri));
    let named = DEV_ACCOUNTS.into_iter().chain(neurons).map(str::to_owned);
    numbered.chain(named).filter_map(|uri| DevKey::new(&uri))
}

/// The state of block production on a development network.
#[derive(Clone, Debug)]
pub(crate) struct ControlStatus {
    pub(crate) control: Control,
    /// The time that the node's clock shows.
    pub(crate) clock_ms: Time,
    pub(crate) head: Head,
    /// The height that consensus is working on. If the next height has not started, this is the height of the last
    /// block.
    pub(crate) started: u64,
    /// The greatest height that a peer has reported.
    pub(crate) highest: u64,
    pub(crate) branch: u32,
}

impl Driver {
    pub(super) fn control_status(&mut self) -> ControlStatus {
        let now = self.clock.now();
        let control = self.replica.control();
        let agreement = self.replica.agreement();
        let head = self.replica.head().clone();
        let started = if agreement.step() == Step::Waiting { head.height } else { agreement.height() };
        let highest = self.replica.peer_heights().map(|(_, height)| height).max().unwrap_or(0);
        let branch = self.config.network.branch;

        ControlStatus { control, clock_ms: control.clock(now), head, started, highest, branch }
    }

    pub(super) fn start_mining(
        &mut self,
        until: Until,
        validators: Vec<AccountId>,
        progress: mpsc::Sender<proto::Mined>,
    ) -> Result<(), ApiError> {
        if self.mining.is_some() {
            return Err(taonet_consensus::Error::InProgress.into());
        }
        self.check_may_mine()?;
        self.replica.check_mining(&DEVELOPMENT_KEYS)?;

        self.mining = Some(Mining::new(until, validators, progress, self.replica.store()));
        Ok(())
    }

    /// Whether [`Driver::mine`] should be called now. Also `true` if the client has disconnected, because
    /// [`Driver::mine`] then ends the mining.
    pub(super) fn may_mine(&mut self) -> bool {
        let Some(mining) = &mut self.mining else { return false };
        let head = self.replica.head();
        let authorities = self.replica.peer_heights().filter(|(peer, _)| head.authorities.power(peer) > 0);
        mining.client.is_closed()
            || !mining.peer_progress.are_behind(authorities, head.height, Instant::now())
    }

    /// Mines the next block, and stops mining when the goal is reached.
    pub(super) async fn mine(&mut self) -> Result<(), Error> {
        // `self.mining` is put back below, unless this block is the last.
        let Some(mut mining) = self.mining.take() else { return Ok(()) };
        self.repeat_weights(&mining.validators).await?;

        let mut out = Vec::new();
        let mined = self.replica.mine(self.clock.now(), &DEVELOPMENT_KEYS, &mut out);
        let committed = out.iter().find_map(|outgoing| match outgoing {
            Outgoing::Committed(committed) => Some(Arc::clone(committed)),
            _ => None,
        });

        self.check_invariants()?;
        self.carry_out(out, Origin::Driver).await?;
        if let Some(committed) = &committed {
            mining.count(committed, self.replica.store());
        }

        if mined.is_ok() && !mining.is_over(self.replica.store()) {
            self.mining = Some(mining);
            return Ok(());
        }

        // The goal is reached, the client is gone, or no block could be mined.
        let mut out = Vec::new();
        self.replica.finish_mining(self.clock.now(), &mut out);
        self.carry_out(out, Origin::Driver).await?;
        mining.finish(committed.as_deref()).await;
        Ok(())
    }

    /// Resubmits the validators' weights if they are due. The transactions are valid only for the next block.
    async fn repeat_weights(&mut self, validators: &[AccountId]) -> Result<(), Error> {
        let height = self.replica.head().height;

        for (key, call) in renewals(self.replica.store(), height, validators) {
            let genesis = settings(self.replica.store()).genesis;
            let signer = key.account();
            let nonce = self.replica.mempool().next_nonce(self.replica.store(), &signer);

            let body = Body {
                signer,
                nonce,
                genesis,
                valid_from: height,
                valid_until: height + 1,
                tip: Tao::ZERO,
                call,
            };

            // Drop the broadcast of the transaction: the peers will receive it as part of the next block.
            let mut out = Vec::new();
            self.replica.step(self.clock.now(), Incoming::Submitted(Transaction::sign(&key, body)), &mut out);
            out.retain(|outgoing| !matches!(outgoing, Outgoing::Broadcast(Message::Transaction(_))));
            self.carry_out(out, Origin::Driver).await?;
        }
        Ok(())
    }
}

/// The height of each peer, and when the peer reached that height.
#[derive(Default)]
struct PeerProgress(BTreeMap<NodeId, (u64, Instant)>);

impl PeerProgress {
    /// Records the current heights of the peers. Returns whether one of them is far below `height`, but is still making
    /// progress.
    fn are_behind(&mut self, peers: impl Iterator<Item = (NodeId, u64)>, height: u64, now: Instant) -> bool {
        let mut current = BTreeMap::new();
        for (peer, peer_height) in peers {
            let since = match self.0.get(&peer) {
                Some(&(earlier_height, since)) if earlier_height == peer_height => since,
                _ => now,
            };
            current.insert(peer, (peer_height, since));
        }
        self.0 = current;

        self.0.values().any(|&(peer_height, since)| {
            height.saturating_sub(peer_height) > LEAD_BLOCKS && now < since + STALL_TIME
        })
    }
}

/// Mining in progress.
pub(super) struct Mining {
    until: Until,
    validators: Vec<AccountId>,
    /// The block emission at the start of mining. `Until::Halving` is reached when the emission falls below this value.
    emission: Tao,
    blocks: u64,
    epochs: u64,
    client: mpsc::Sender<proto::Mined>,
    reported: Instant,
    peer_progress: PeerProgress,
}

impl Mining {
    fn new(
        until: Until,
        validators: Vec<AccountId>,
        client: mpsc::Sender<proto::Mined>,
        state: &dyn StateRead,
    ) -> Mining {
        let emission = issuance(state).block_emission;
        let reported = Instant::now();
        let peer_progress = PeerProgress::default();
        Mining { until, validators, emission, blocks: 0, epochs: 0, client, reported, peer_progress }
    }

    /// Counts a mined block, and sometimes reports to the client; a slow client misses some reports.
    fn count(&mut self, committed: &Committed, state: &dyn StateRead) {
        self.blocks += 1;
        // If mining began at block 0, the block emission was still zero. Use the emission of the first block instead.
        if self.emission.is_zero() {
            self.emission = issuance(state).block_emission;
        }

        if let Until::Epochs(epochs) = &self.until {
            let subnet = epochs.netuid;
            let ran = |event: &&Event| matches!(event, Event::EpochRan { netuid, .. } if u32::from(*netuid) == subnet);
            self.epochs += committed.events.iter().filter(ran).count() as u64;
        }

        if self.reported.elapsed() >= REPORT_INTERVAL {
            self.reported = Instant::now();
            let _ = self.client.try_send(self.progress(committed, false));
        }
    }

    /// Whether the goal is reached, or the client has disconnected.
    fn is_over(&self, state: &dyn StateRead) -> bool {
        // At least one block is mined.
        let reached = match &self.until {
            Until::Blocks(count) => self.blocks >= *count,
            Until::Epochs(epochs) => self.epochs >= epochs.count.max(1),
            Until::Halving(_) => issuance(state).block_emission < self.emission,
        };
        reached || self.client.is_closed()
    }

    /// Sends the last report.
    async fn finish(self, last: Option<&Committed>) {
        if let Some(committed) = last {
            // The client may have disconnected.
            let _ = self.client.send(self.progress(committed, true)).await;
        }
    }

    fn progress(&self, committed: &Committed, done: bool) -> proto::Mined {
        let header = &committed.block.block.header;
        proto::Mined {
            blocks: self.blocks,
            height: header.height,
            hash: committed.id.to_string(),
            state_root: header.state_root.to_string(),
            timestamp_ms: header.timestamp_ms,
            done,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mining_waits_for_a_peer_that_is_far_behind_while_it_makes_progress() {
        let mut peer_progress = PeerProgress::default();
        let start = Instant::now();
        let head = LEAD_BLOCKS + 10;
        for (stalls, slowest, waits) in
            [(0, 1, true), (1, 2, true), (2, 2, false), (3, 9, true), (3, 10, false)]
        {
            let peers = [(AccountId([1; 32]), head), (AccountId([2; 32]), slowest)];
            assert_eq!(peer_progress.are_behind(peers.into_iter(), head, start + STALL_TIME * stalls), waits);
        }
    }
}
