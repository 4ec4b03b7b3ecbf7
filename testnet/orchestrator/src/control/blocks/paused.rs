//! Pauses a development network, lets the caller mine, and restores the production mode.
//!
//! Only a [`Paused`] can mine, and only [`TimeControl::paused`] hands one out.
//!
//! Rules:
//! 1. *Holding* pauses the network. First, each node is told not to start a new height. Then all nodes finish the
//!    highest height that any node has started. Afterwards all nodes have the same last block, and no vote is in
//!    transit.
//! 2. *Mining* makes blocks on request. The first node builds the blocks, and the other nodes fetch them. A node that
//!    is down catches up later, unless that could fork the chain (`fork_guard.rs`). So does a node that is cut off:
//!    after `on_quorum_side`, it is neither held nor waited for, and keeps its mode.
//! 3. Mining and the end of a hold wait for their *turn*, which is the network's lock (`turn.rs`), unless the command
//!    has it already.
//! 4. A pause restores the previous production mode when it ends, even after an error. It refuses to start if the nodes
//!    have different modes, because there would be no single mode to restore. If its command is killed, or its future
//!    is dropped, the next command restores the mode (`block_hold.rs`).

use super::time::TimeControl;
use crate::{
    base::{NetworkDir, unwritable},
    disk::{Held, NetworkRecord, chosen_mode, mode_name},
    observe::{Node, in_time},
};
use std::future::pending;
use taonet_api::{
    ApiError, Client, ErrorName,
    proto::{Mined, Production, mine_request::Until},
};
use taonet_chain::{Code, ConsensusMode};
use taonet_support::files;

/// How the nodes make blocks after a pause.
#[derive(Clone, Copy)]
pub enum Then {
    /// As they did before it.
    Restore,
    Set(Production),
    /// Only on request. This is for a network that ends with its command, so nothing is noted for a later one.
    StayPaused,
}

/// A network whose nodes have all stopped at the same block.
pub struct Paused<'c> {
    pub(super) control: &'c TimeControl,
    /// The height at which they have stopped.
    pub(crate) height: u64,
}

impl TimeControl {
    /// Pauses the network, runs `work`, and does what `then` says, even after an error. If that fails too, the error
    /// reports both failures.
    pub async fn paused<T>(
        &self,
        then: Then,
        work: impl AsyncFnOnce(&Paused<'_>) -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        self.paused_unless(then, pending(), async |paused, _| work(paused).await).await
    }

    /// Like [`TimeControl::paused`], but fails with the error of `stop` if that comes before the nodes have stopped.
    /// Afterwards `work` gets `stop`, since only the caller knows what may be cut short.
    pub async fn paused_unless<T, Stop: Future<Output = ApiError> + Unpin>(
        &self,
        then: Then,
        mut stop: Stop,
        work: impl AsyncFnOnce(&Paused<'_>, Stop) -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        let hold_and_work = async move || {
            let height = tokio::select! {
                height = self.hold() => height?,
                error = &mut stop => return Err(error),
            };
            work(&Paused { control: self, height }, stop).await
        };
        // The box keeps the futures of the callers small.
        Box::pin(self.ending_with(then, hold_and_work)).await
    }

    /// Runs `work`, which may switch the nodes to manual blocks, and does what `then` says.
    pub(super) async fn ending_with<T>(
        &self,
        then: Then,
        work: impl AsyncFnOnce() -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        let mode = match then {
            Then::Restore => match Held::read(self.dir()) {
                Some(held) => held.mode,
                None => self.production().await?,
            },
            Then::Set(mode) => mode,
            Then::StayPaused => return work().await,
        };
        let _holding = Held::write(self.dir(), mode)?;

        let done = work().await;
        // The note is gone if `taonet dev blocks` has chosen another mode meanwhile.
        let is_overruled = || matches!(then, Then::Restore) && Held::read(self.dir()).is_none();
        let latest = || chosen_mode(self.dir()).filter(|_| is_overruled()).unwrap_or(mode);
        match (done, self.release_with(latest).await) {
            (done, Ok(())) => done,
            (Ok(_), Err(still_paused)) => Err(still_paused),
            (Err(failed), Err(still_paused)) => {
                Err(ApiError { sentence: format!("{failed}; {still_paused}"), ..still_paused })
            }
        }
    }

    /// Stops all nodes at the same block, and then sets their mode. Returns the height of that block.
    pub async fn switch_to(&self, mode: Production) -> Result<u64, ApiError> {
        self.paused(Then::Set(mode), async |paused| Ok(paused.height)).await
    }

    /// Sets the mode of all nodes that can be reached, without stopping them at the same block. That needs no quorum.
    pub async fn switch_at_once(&self, mode: Production) -> Result<(), ApiError> {
        self.release(mode).await
    }

    /// Restores the mode if a pause of this network was cut short.
    pub async fn end_abandoned_pause(record: &NetworkRecord) -> Result<(), ApiError> {
        let Some(held) = Held::read(&record.dir).filter(Held::is_abandoned) else { return Ok(()) };
        TimeControl::of(record).await?.on_quorum_side(record).await?.release(held.mode).await
    }

    /// Mines up to `height`, unless the network has come so far. Then sets the mode, and returns the height
    /// at which it did so. If nothing can be mined, blocks come in their slots instead, and the result is `None`.
    pub(crate) async fn skip_to(&self, height: u64, mode: Production) -> Result<Option<u64>, ApiError> {
        let skip = async |paused: &Paused<'_>| paused.skip_to(height, &self.validators).await;
        let reached = self.paused(Then::Set(mode), skip).await?;
        if reached.is_none() && mode != Production::Interval {
            self.release(Production::Interval).await?;
        }
        Ok(reached)
    }

    /// Notes that no program is expected to have seen the blocks up to `height` (`missed_blocks.rs`).
    pub(super) fn note_skipped(&self, height: u64) -> Result<(), ApiError> {
        let file = NetworkDir::at(self.dir()).skipped_until();
        files::replace(&file, height.to_string().as_bytes()).map_err(unwritable)
    }

    /// Holds the network: stops all nodes at the same block, and returns its height.
    async fn hold(&self) -> Result<u64, ApiError> {
        // Tell every node to start no new height.
        let mut held = self.produce(Production::Manual, 0).await?;
        self.need_one_branch(&held).await?;

        // A node that lacks mined blocks must fetch them, and must not vote on their heights.
        if held.iter().any(|control| control.height != held[0].height) && self.has_mined() {
            self.fetch_highest().await?;
            held = self.produce(Production::Manual, 0).await?;
        }

        // Let all nodes finish the highest height that any of them has started.
        let height = held.iter().map(|control| control.started.max(control.height)).max().unwrap_or(0);
        if held.iter().all(|control| control.height == height && control.hash == held[0].hash) {
            return Ok(height);
        }

        self.produce(Production::Manual, height).await?;

        // A node that has been away may be thousands of blocks behind.
        let lowest = held.iter().map(|control| control.height).min().unwrap_or(height);
        self.wait_for_all(height, TimeControl::time_limit(height - lowest), |_| {}).await?;
        self.produce(Production::Manual, 0).await?;
        Ok(height)
    }

    /// Ends a hold: restores a production mode on all nodes that can be reached. If another command holds the network,
    /// that command does it at its end. A restricted network has no mode to restore, because it ends a hold itself.
    async fn release(&self, before: Production) -> Result<(), ApiError> {
        self.release_with(|| before).await
    }

    /// Like [`TimeControl::release`], but decides on the mode only when it has the turn.
    async fn release_with(&self, mode: impl FnOnce() -> Production) -> Result<(), ApiError> {
        if Held::by_another(self.dir()) {
            return Ok(());
        }

        let _turn = self.turn("changing the block production mode").await?;
        let before = mode();
        self.prepare_mode(before).await?;

        // Try every node, and collect the reasons of those that fail.
        let failure_of = |node: Node| async move {
            let answer = in_time(&node.record.name, node.client.produce(before, 0)).await;
            let error = answer.err().filter(|error| !error.is(ErrorName::DevelopmentRestricted));
            Ok(error.map(|error| (node.record.name, error)))
        };
        let failures = self.ask_all(failure_of).await?;
        let (still_held, errors): (Vec<_>, Vec<_>) = failures.into_iter().flatten().unzip();

        let Some(reason) = errors.first() else { return Held::finish(self.dir(), before) };
        let sentence =
            format!("failed to restore the block production mode of {}: {reason}", still_held.join(", "));
        let remedy = format!("Once all nodes are back up, run `taonet dev blocks {}`.", mode_name(before));
        Err(ApiError::named(Code::Internal, ErrorName::StillHeld, sentence, &remedy))
    }
}

impl Paused<'_> {
    /// The connection to the node that mines.
    pub fn client(&self) -> &Client {
        self.control.client()
    }

    /// Mines blocks on the first node, and calls `progress` with each progress report of the node.
    pub async fn mine(&self, until: Until, progress: impl FnMut(&Mined)) -> Result<Mined, ApiError> {
        let mined = self.mine_for(&self.control.validators, until, progress).await?;
        if mined.blocks > 1 {
            self.control.note_skipped(mined.height)?;
        }
        Ok(mined)
    }

    /// Mines blocks, and waits until all nodes have them.
    pub async fn mine_everywhere(&self, blocks: u64) -> Result<Mined, ApiError> {
        self.spread(self.mine(Until::Blocks(blocks), |_| {}).await?).await
    }

    /// Mines a few blocks, and waits until all nodes have them, because neurons connect to different nodes. No weights
    /// are repeated, since those would look like the validators' own.
    pub(super) async fn mine_step(&self, blocks: u64) -> Result<Mined, ApiError> {
        self.spread(self.mine_for(&[], Until::Blocks(blocks), |_| {}).await?).await
    }

    /// Mines up to `height`, unless the network has come so far. Returns its height, or `None` if nothing can be mined.
    /// Keeps `validators` active.
    pub(crate) async fn skip_to(&self, height: u64, validators: &[String]) -> Result<Option<u64>, ApiError> {
        if height > self.height {
            // Authorities without development keys cannot mine.
            let Ok(mined) = self.mine_for(validators, Until::Blocks(height - self.height), |_| {}).await
            else {
                return Ok(None);
            };
            self.spread(mined).await?;
        }
        Ok(Some(self.height.max(height)))
    }

    /// Waits until all nodes have the mined blocks.
    async fn spread(&self, mined: Mined) -> Result<Mined, ApiError> {
        self.control.wait_for_all(mined.height, TimeControl::time_limit(mined.blocks), |_| {}).await?;
        Ok(mined)
    }

    /// Like [`Paused::mine`], but keeps only these validators active.
    async fn mine_for(
        &self,
        validators: &[String],
        until: Until,
        mut progress: impl FnMut(&Mined),
    ) -> Result<Mined, ApiError> {
        let _turn = self.control.turn("mining").await?;
        self.control.prepare_mining().await?;

        // A node that has lost its database may not sign yet, but another one may.
        let mut miner = self.client();
        let mut started = miner.mine(until, validators).await;
        for node in &self.control.nodes[1..] {
            if started.as_ref().is_err_and(|error| error.is(ErrorName::Observing)) {
                miner = &node.client;
                started = miner.mine(until, validators).await;
            }
        }

        let mut stream = match started {
            Ok(stream) => stream,
            Err(refusal) => return Err(with_advice_on_elections(miner, refusal).await),
        };
        while let Some(mined) = stream.message().await? {
            if mined.done {
                return Ok(mined);
            }
            progress(&mined);
        }

        // The reports also end if a block cannot be mined, as after an election. The node says why when asked again.
        match miner.mine(Until::Blocks(1), validators).await.map(drop) {
            Err(refusal) if refusal.is(ErrorName::CannotMine) => {
                let refusal = with_advice_on_elections(miner, refusal).await;
                Err(ApiError { sentence: format!("mining stopped early: {}", refusal.sentence), ..refusal })
            }
            _ => Err(ApiError::stopping()),
        }
    }
}

/// Corrects the hint for a lack of voting power, if that power comes from stake and cannot be appointed.
async fn with_advice_on_elections(client: &Client, refusal: ApiError) -> ApiError {
    if refusal.sentence != taonet_consensus::Error::NoQuorum.to_string() {
        return refusal;
    }
    if !client.authorities().await.is_ok_and(|now| now.next_mode == ConsensusMode::Stake.name()) {
        return refusal;
    }

    let remedy = "They need more than two thirds of it. Stake more with them on root, or ask a guest to run \
                  `taonet authorities leave` with its key. Either counts from the next election.";
    ApiError { remedy: remedy.into(), ..refusal }
}
