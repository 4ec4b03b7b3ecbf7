//! Keeps mining from forking the chain.
//!
//! The mining node signs with everybody's keys, so the consensus cannot keep other nodes from deciding other blocks at
//! the same heights. These rules do:
//! 1. Nothing is mined while a running node does not answer, or is cut off from the mining node.
//! 2. Nothing is mined while a stopped or paused node has a block that the others lack, or after a lost quorum.
//! 3. Nothing is mined while the stopped and paused nodes are a quorum, unless they make blocks only on request.
//! 4. After mining, blocks come by themselves again only when all running nodes have the mined blocks. A file in the
//!    network's folder remembers that, also if the mining command or the mining node is killed.

use super::{
    held::{Held, mode_name},
    time::{Absent, TimeControl, list, remedies},
};
use crate::network::{
    faults::links::{Faults, Quorum},
    health::{Health, closed_links, forecast::QuorumForecast},
    node::NodeState,
    stored::{
        folders::unwritable,
        furthest::furthest,
        record::{NetworkRecord, NodeRecord},
    },
};
use std::{fs, io::ErrorKind};
use taonet_chain::{AccountId, Code};
use taonet_node::{ApiError, links::LINKS_FILE, proto::Production};

/// The file of rule 4.
const MINED: &str = ".mined";

impl TimeControl {
    /// Checks rules 1 to 3 on a held network, and notes that blocks will be mined.
    pub(super) async fn prepare_mining(&self) -> Result<(), ApiError> {
        if self.nodes.len() + self.absent.len() == 1 {
            return Ok(());
        }
        let mode = Held::read(self.dir()).map_or(Production::Manual, |held| held.mode);
        let checked = self.check_one_chain(mode).await;
        checked.map_err(|error| ApiError {
            sentence: format!("nothing was mined: {}", error.sentence),
            ..error
        })?;
        fs::write(self.dir().join(MINED), "").map_err(unwritable)
    }

    /// Whether some nodes may lack mined blocks. They must not vote on those heights.
    pub(super) fn has_mined(&self) -> bool {
        self.dir().join(MINED).exists()
    }

    /// Rule 4: returns when the nodes may be given this mode.
    pub(super) async fn prepare_mode(&self, mode: Production) -> Result<(), ApiError> {
        if mode == Production::Manual || !self.has_mined() {
            return Ok(());
        }
        self.spread_mined_blocks(mode).await.map_err(|error| {
            let sentence =
                format!("blocks stay manual until the nodes have the mined ones: {}", error.sentence);
            let remedy = format!("{} Then run `taonet dev blocks {}`.", error.remedy, mode_name(mode));
            ApiError::new(Code::PolicyViolation, "StillHeld", sentence, &remedy)
        })?;
        match fs::remove_file(self.dir().join(MINED)) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(unwritable(error)),
            _ => Ok(()),
        }
    }

    async fn spread_mined_blocks(&self, mode: Production) -> Result<(), ApiError> {
        if self.absent.is_empty() && self.is_level().await {
            return Ok(());
        }
        // Nodes may have ended or come back since this command began.
        let now = TimeControl::of(&self.record()?).await?;
        now.check_one_chain(mode).await?;
        // A node whose client has gone may still mine another block.
        loop {
            now.fetch_highest().await?;
            if now.is_level().await {
                return Ok(());
            }
        }
    }

    /// Waits until all connected nodes have the highest block that one of them has.
    pub(super) async fn fetch_highest(&self) -> Result<(), ApiError> {
        let all = self.produce(Production::Manual, 0).await?;
        self.need_one_branch(&all).await?;
        let heights = || all.iter().map(|control| control.height);
        let lowest = heights().min().unwrap_or(0);
        let highest = heights().max().unwrap_or(0);
        if lowest < highest {
            self.check_links().await?;
        }
        self.wait_for_all(highest, TimeControl::time_limit(highest - lowest), |_| {}).await
    }

    async fn is_level(&self) -> bool {
        let all_run = self.nodes.iter().all(|node| NodeState::of(node.record.process) == NodeState::Running);
        all_run && self.controls().await.is_ok_and(|all| all.iter().all(|(_, one)| one.hash == all[0].1.hash))
    }

    fn record(&self) -> Result<NetworkRecord, ApiError> {
        let gone = || ApiError::not_found("the network has been removed", "Start one with `taonet up`.");
        NetworkRecord::with_processes(self.dir()).ok_or_else(gone)
    }

    /// Rules 1 to 3, for a network whose nodes make blocks in this mode when they are not held.
    async fn check_one_chain(&self, mode: Production) -> Result<(), ApiError> {
        self.check_links().await?;
        if self.absent.is_empty() {
            return Ok(());
        }
        let refuse = |absent: &[Absent], why: &str| {
            let remedy = format!("Run `{}` first.", remedies(absent).replace("; ", "` and `"));
            Err(ApiError::new(
                Code::PolicyViolation,
                "MightFork",
                format!("{}, {why}", list(absent)),
                &remedy,
            ))
        };
        if let Some(silent) = self.absent.iter().find(|one| one.state == NodeState::Running) {
            return refuse(std::slice::from_ref(silent), "and may be making blocks");
        }
        let record = self.record()?;
        // The running nodes cannot tell that a stopped one has lost its database.
        if record.nodes.iter().any(NodeRecord::has_lost_database)
            && let Some(error) = Box::pin(Health::of(&record)).await.lost_quorum()
        {
            return Err(error);
        }
        let here = self.controls().await?.iter().map(|(_, control)| (control.branch, control.height)).max();
        let away = Vec::from_iter(
            record.nodes.iter().filter(|node| self.absent.iter().any(|one| one.name == node.name)),
        );
        if let Some((place, node)) = furthest(away).await.filter(|(place, _)| Some(*place) > here) {
            let ahead = Vec::from_iter(self.absent.iter().filter(|one| one.name == node.name).cloned());
            return refuse(&ahead, &format!("and only it has block {}", place.1));
        }
        let forecast = if mode == Production::Manual { None } else { QuorumForecast::of(&record).await };
        let is_away = |id: AccountId| self.nodes.iter().all(|node| node.record.authority != id.to_string());
        let away = |forecast: QuorumForecast<'_>| {
            let authorities = &forecast.authorities;
            let snapshot = &forecast.snapshot;
            let exists = |id: &AccountId| {
                snapshot.was_asked(id) || snapshot.nodes.iter().any(|node| node.connected.contains(id))
            };
            Quorum::count(authorities.iter().map(|seat| (seat.power, exists(&seat.id) && is_away(seat.id))))
        };
        if forecast.map(away).is_some_and(|away| away.suffices()) {
            refuse(&self.absent, "and could make other blocks without the running nodes")
        } else {
            Ok(())
        }
    }

    /// Fails if a connected node and the first one cannot hear each other.
    async fn check_links(&self) -> Result<(), ApiError> {
        if !self.nodes.iter().any(|node| node.record.dir.join(LINKS_FILE).exists()) {
            return Ok(());
        }
        let record = self.record()?;
        if closed_links(&record, &Faults::read(&record).unwrap_or_default()).is_empty() {
            return Ok(());
        }
        let Some(QuorumForecast { snapshot, .. }) = QuorumForecast::of(&record).await else { return Ok(()) };
        let first = &self.nodes[0].record.name;
        let Some(own) = snapshot.nodes.iter().find(|node| snapshot.name(&node.account) == *first) else {
            return Ok(());
        };
        let group = Vec::from_iter(snapshot.group_of(own).iter().map(|account| snapshot.name(account)));
        let names = self.nodes.iter().map(|node| node.record.name.clone());
        let cut_off = Vec::from_iter(names.filter(|name| !group.contains(name)));
        if cut_off.is_empty() {
            return Ok(());
        }
        let sentence = format!("cut or muted links keep {} from {first}", cut_off.join(" "));
        Err(ApiError::new(Code::PolicyViolation, "MightFork", sentence, "Run `taonet net heal` first."))
    }
}
