//! Foresees whether the network can still make blocks after a command, so that the command can say so first.

use super::{
    links::{Faults, Quorum},
    node::NodeState,
    stored::record::Record,
};
use std::{collections::BTreeSet, time::Duration};
use taonet_chain::AuthoritySet;
use taonet_consensus::LinkStatus;
use tokio::time::timeout;

/// How long a node may take to name the authorities, before the next one is asked.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// The authorities, the nodes that run, and the links between them. A command changes a copy of it.
#[derive(Clone)]
pub(crate) struct Outlook<'a> {
    record: &'a Record,
    /// The account and the power of each authority.
    seats: Vec<(String, u64)>,
    /// The connected nodes, of which some may run on other computers.
    connected: Vec<String>,
    runs: Vec<bool>,
    faults: Faults,
}

impl<'a> Outlook<'a> {
    /// The network as it is. `None` if no node answers.
    pub(crate) async fn of(record: &'a Record) -> Option<Outlook<'a>> {
        let runs =
            Vec::from_iter(record.nodes.iter().map(|one| NodeState::of(one.process) == NodeState::Running));
        for (node, _) in record.nodes.iter().zip(&runs).filter(|(_, runs)| **runs) {
            let ask = async { node.connect().await?.status().await };
            let Ok(Ok(status)) = timeout(ANSWER_TIMEOUT, ask).await else { continue };
            let seats = status.authorities.into_iter().map(|one| (one.account, one.power)).collect();
            // Unreadable settings are reported by `taonet net show`.
            let faults = Faults::read(record).unwrap_or_default();
            return Some(Outlook { record, seats, connected: status.connected, runs, faults });
        }
        None
    }

    /// With these nodes stopped or paused.
    pub(crate) fn without(mut self, names: &[&str]) -> Self {
        for (node, runs) in self.record.nodes.iter().zip(&mut self.runs) {
            *runs &= !names.contains(&node.name.as_str());
        }
        self
    }

    /// With these nodes and their seats removed.
    pub(crate) fn without_seats(mut self, names: &[&str]) -> Self {
        for node in self.record.nodes.iter().filter(|node| names.contains(&node.name.as_str())) {
            self.seats.retain(|(account, _)| *account != node.authority);
        }
        self.without(names)
    }

    pub(crate) fn with_authorities(self, set: &AuthoritySet) -> Self {
        Outlook { seats: set.iter().map(|one| (one.id.to_string(), one.power)).collect(), ..self }
    }

    pub(crate) fn with_faults(self, faults: &Faults) -> Self {
        Outlook { faults: faults.clone(), ..self }
    }

    /// The running nodes to which this one has a way. `direction` turns a step of the way into a sender and a receiver.
    fn reach(&self, node: usize, direction: fn(usize, usize) -> (usize, usize)) -> BTreeSet<usize> {
        let (mut reached, mut next) = (BTreeSet::from([node]), vec![node]);
        while let Some(here) = next.pop() {
            for other in (0..self.runs.len()).filter(|other| self.runs[*other]) {
                let (from, to) = direction(here, other);
                let is_open = self.faults.link(from, to).status == LinkStatus::Open
                    && self.faults.link(to, from).status != LinkStatus::Cut;
                if is_open && reached.insert(other) {
                    next.push(other);
                }
            }
        }
        reached
    }

    /// The share of the authorities that the nodes with these indices have, with the nodes on other computers.
    pub(crate) fn share_of(&self, nodes: &BTreeSet<usize>) -> Quorum {
        let counts =
            |account: &String| match self.record.nodes.iter().position(|one| one.authority == *account) {
                Some(index) => nodes.contains(&index),
                None => self.connected.contains(account),
            };
        Quorum::count(self.seats.iter().map(|(account, power)| (*power, counts(account))))
    }

    /// The nodes that this one hears, and that hear it.
    pub(crate) fn group_of(&self, node: usize) -> BTreeSet<usize> {
        &self.reach(node, |from, to| (from, to)) & &self.reach(node, |from, to| (to, from))
    }

    /// The share of the strongest group.
    fn quorum(&self) -> Quorum {
        let groups = (0..self.runs.len()).filter(|node| self.runs[*node]).map(|node| self.group_of(node));
        let best = groups.map(|group| self.share_of(&group)).max_by_key(|quorum| quorum.power);
        best.unwrap_or_else(|| self.share_of(&BTreeSet::new()))
    }
}

/// The warning for a command that makes this change, if blocks can come before it and none after it.
pub(crate) async fn will_stop(
    record: &Record,
    change: impl for<'a> FnOnce(Outlook<'a>) -> Outlook<'a>,
) -> Option<String> {
    let now = Outlook::of(record).await.filter(|now| now.quorum().suffices())?;
    let after = change(now).quorum();
    (after.all_authorities > 0 && !after.suffices())
        .then(|| format!("warning: this stops the chain, because it leaves {after}"))
}
