//! Prevents `taonet dev mine` and similar commands from forking the chain.
//!
//! To *mine* a block, one node of a development network signs it with the keys of all authorities, without a vote. So
//! consensus cannot stop the other nodes from finalizing different blocks at the same heights. These checks do:
//! 1. Nothing is mined while a running node does not answer. If closed links divide the nodes, only the side with a
//!    quorum mines. The others cannot decide a block without it.
//! 2. Nothing is mined while a stopped, paused or cut-off node has a block that the others lack, or after a quorum of
//!    authorities has lost its databases.
//! 3. Nothing is mined while the stopped and paused nodes are a quorum, unless they make blocks only on request.
//! 4. After mining, automatic blocks resume only when all running nodes that are not cut off have the mined blocks. A
//!    marker file in the network's folder remembers this, even if the mining command or the mining node is killed.
//!
//! In [`TimeControl`], `nodes` are the nodes that take part, and the first of them mines. `absent` are the others.
//! A network is *held* while a command has switched it to manual blocks.
//!
//! `paused.rs` calls `prepare_mining` before it mines (checks 1 to 3), and `prepare_mode` before it sets a production
//! mode (check 4). `hold` calls `fetch_highest` if the marker exists and the nodes' heights differ.
//! `QuorumForecast::of` gives the network as it will be once all running nodes are connected, or `None` if no node
//! answers.

use super::time::{Absence, Absent, TimeControl, list, remedies};
use crate::{
    base::{NetworkDir, NodeState, unwritable},
    disk::{Held, NetworkRecord, NodeRecord, Quorum, mode_name},
    observe::{Health, Partition, QuorumForecast, longest_chain::furthest},
};
use taonet_api::{ApiError, ErrorName, proto::Production};
use taonet_chain::{AccountId, Code};

impl TimeControl {
    /// Checks that mining on this held network cannot fork it, and writes the marker file.
    pub(super) async fn prepare_mining(&self) -> Result<(), ApiError> {
        // A single node cannot disagree with anybody.
        if self.nodes.len() + self.absent.len() == 1 {
            return Ok(());
        }

        // What matters is the mode that the nodes had before they were held.
        let mode = Held::read(self.dir()).map_or(Production::Manual, |held| held.mode);
        let checked = self.check_one_chain(mode).await;
        checked.map_err(|error| ApiError {
            sentence: format!("nothing was mined: {}", error.sentence),
            ..error
        })?;

        NetworkDir::at(self.dir()).mined().set().map_err(unwritable)
    }

    /// Whether some nodes may lack mined blocks. They must not vote on those heights.
    pub(super) fn has_mined(&self) -> bool {
        NetworkDir::at(self.dir()).mined().is_set()
    }

    /// Call this before switching to `mode`. If that resumes automatic blocks after mining, waits until all running
    /// nodes have the mined blocks, and removes the marker file.
    pub(super) async fn prepare_mode(&self, mode: Production) -> Result<(), ApiError> {
        if mode == Production::Manual || !self.has_mined() {
            return Ok(());
        }

        // A restricted network cannot be held, and has resumed its blocks already.
        if let Err(error) = self.spread_mined_blocks(mode).await
            && !error.is(ErrorName::DevelopmentRestricted)
        {
            let sentence = format!(
                "block production stays manual until the nodes have synced the mined blocks: {}",
                error.sentence
            );
            let remedy = format!("{} Then run `taonet dev blocks {}`.", error.remedy, mode_name(mode));
            return Err(ApiError::named(Code::PolicyViolation, ErrorName::StillHeld, sentence, &remedy));
        }

        NetworkDir::at(self.dir()).mined().clear().map_err(unwritable)
    }

    /// Waits until all running nodes that are not cut off have the same last block.
    async fn spread_mined_blocks(&self, mode: Production) -> Result<(), ApiError> {
        if self.absent.is_empty() && self.all_have_same_head().await {
            return Ok(());
        }

        // Connect again, because nodes may have ended or come back since this command began.
        let record = self.record()?;
        let control = TimeControl::of(&record).await?.on_quorum_side(&record).await?;
        control.check_one_chain(mode).await?;

        // Repeat, because a node may still be mining for a client that has gone.
        loop {
            control.fetch_highest().await?;
            if control.all_have_same_head().await {
                return Ok(());
            }
        }
    }

    /// Waits until all connected nodes have the highest block that one of them has.
    pub(super) async fn fetch_highest(&self) -> Result<(), ApiError> {
        // Asking for no blocks returns the current position of each node.
        let positions = self.produce(Production::Manual, 0).await?;
        self.need_one_branch(&positions).await?;

        let heights = || positions.iter().map(|control| control.height);
        let lowest = heights().min().unwrap_or(0);
        let highest = heights().max().unwrap_or(0);
        if lowest < highest {
            // A node that is cut off would never catch up.
            self.check_links().await?;
        }

        self.wait_for_all(highest, TimeControl::time_limit(highest - lowest), |_| {}).await
    }

    /// Whether all connected nodes still run, and have the same last block.
    async fn all_have_same_head(&self) -> bool {
        if self.nodes.iter().any(|node| NodeState::of(node.record.process) != NodeState::Running) {
            return false;
        }

        let Ok(controls) = self.controls().await else { return false };
        let mut hashes = controls.iter().map(|(_, control)| &control.hash);
        let first = hashes.next();
        hashes.all(|hash| Some(hash) == first)
    }

    /// Reads the network's record again.
    fn record(&self) -> Result<NetworkRecord, ApiError> {
        let gone = || ApiError::not_found("the network has been removed", "Start one with `taonet up`.");
        NetworkRecord::with_processes(self.dir()).ok_or_else(gone)
    }

    /// Fails if an absent or cut-off node has made, or could make, blocks that conflict with mined ones. `mode` is how
    /// the nodes make blocks when they are not held.
    async fn check_one_chain(&self, mode: Production) -> Result<(), ApiError> {
        self.check_links().await?;
        if self.absent.is_empty() {
            return Ok(());
        }

        // A node that runs but does not answer could not be held.
        if let Some(silent) = self.absent.iter().find(|absent| absent.cause == Absence::Silent) {
            return Err(might_fork(std::slice::from_ref(silent), "and may be producing blocks"));
        }

        // The running nodes cannot tell that a stopped one has lost its database.
        let record = self.record()?;
        if record.nodes.iter().any(NodeRecord::has_lost_database)
            && let Some(error) = Box::pin(Health::of(&record)).await.lost_quorum()
        {
            return Err(error);
        }

        self.check_no_absent_node_is_ahead(&record).await?;

        // Absent nodes miss the switch to manual blocks. If they are a quorum, they could continue their own chain.
        if mode != Production::Manual
            && let Some(forecast) = QuorumForecast::of(&record).await
            && self.absent_quorum(&forecast).suffices()
        {
            return Err(might_fork(&self.absent, "and could fork the chain without the running nodes"));
        }
        Ok(())
    }

    /// Fails if an absent node has a block that no connected node has.
    async fn check_no_absent_node_is_ahead(&self, record: &NetworkRecord) -> Result<(), ApiError> {
        // Positions are compared by branch first, because a revert starts a new branch at a lower height.
        let controls = self.controls().await?;
        let connected_position = controls.iter().map(|(_, control)| (control.branch, control.height)).max();

        let is_absent = |node: &&NodeRecord| self.absent.iter().any(|absent| absent.name == node.name);
        let absent_nodes = Vec::from_iter(record.nodes.iter().filter(is_absent));
        let Some(((branch, height), node)) = furthest(absent_nodes).await else { return Ok(()) };

        if Some((branch, height)) > connected_position {
            let ahead = Vec::from_iter(self.absent.iter().filter(|absent| absent.name == node.name).cloned());
            return Err(might_fork(&ahead, &format!("and is the only node with block {height}")));
        }
        Ok(())
    }

    /// Counts the authorities that this command does not control. A seat that has no known node cannot vote, and so
    /// does not count.
    fn absent_quorum(&self, forecast: &QuorumForecast<'_>) -> Quorum {
        let snapshot = &forecast.snapshot;
        let has_node = |id: &AccountId| {
            snapshot.was_asked(id) || snapshot.nodes.iter().any(|node| node.connected.contains(id))
        };
        let is_absent =
            |id: &AccountId| self.nodes.iter().all(|node| node.record.authority != id.to_string());

        let seats = forecast.authorities.iter();
        Quorum::count(seats.map(|seat| (seat.power, has_node(&seat.id) && is_absent(&seat.id))))
    }

    /// Fails if cut or muted links divide the network, unless all connected nodes are on a side that has a quorum.
    pub(super) async fn check_links(&self) -> Result<(), ApiError> {
        // Most networks have no link faults, and then the record need not be read.
        if !self.nodes.iter().any(|node| node.record.folder().link_faults().exists())
            && self.absent.iter().all(|absent| absent.cause != Absence::CutOff)
        {
            return Ok(());
        }

        let Some(partition) = Partition::of(&self.record()?).await else { return Ok(()) };
        if let Some(error) = partition.no_quorum {
            return Err(error);
        }

        let names = self.nodes.iter().map(|node| node.record.name.clone());
        let cut_off = Vec::from_iter(names.filter(|name| partition.cut_off.contains(name)));
        if cut_off.is_empty() {
            return Ok(());
        }

        let sentence = format!(
            "{} cannot reach {}, because links are cut or muted",
            cut_off.join(" "),
            partition.leading.join(" ")
        );
        Err(ApiError::named(
            Code::PolicyViolation,
            ErrorName::MightFork,
            sentence,
            "Run `taonet net heal` first.",
        ))
    }
}

/// The error for absent nodes that make mining unsafe. `why` continues the sentence that lists them.
fn might_fork(absent: &[Absent], why: &str) -> ApiError {
    let remedy = format!("Run `{}` first.", remedies(absent).replace("; ", "` and `"));
    ApiError::named(Code::PolicyViolation, ErrorName::MightFork, format!("{}, {why}", list(absent)), &remedy)
}
