//! What `taonet status` says about nodes and neurons beyond their processes: seats, subnets, and why they have ended.

use crate::{
    cli::output::wrap,
    network::record::{NetworkRecord, NeuronRecord, NodeRecord},
};
use taonet_node::{
    health::Verdict,
    proto::{Status, Subnet},
};

/// What the node with the highest block knows.
pub(super) struct Members {
    /// The accounts of the authorities; `None` if no node answers.
    authorities: Option<Vec<String>>,
    subnets: Vec<Subnet>,
}

impl Members {
    pub(super) async fn of(record: &NetworkRecord, statuses: &[Option<Status>]) -> Members {
        let answered =
            record.nodes.iter().zip(statuses).filter_map(|(node, one)| Some((node, one.as_ref()?)));
        let Some((node, status)) = answered.max_by_key(|(_, status)| status.height) else {
            return Members { authorities: None, subnets: Vec::new() };
        };
        let subnets = node.ask(|client| async move { client.subnets().await }).await;
        Members {
            authorities: Some(status.authorities.iter().map(|one| one.account.clone()).collect()),
            subnets: subnets.unwrap_or_default().subnets,
        }
    }

    pub(super) fn is_authority(&self, node: &NodeRecord) -> Option<bool> {
        self.authorities.as_ref().map(|all| all.contains(&node.authority))
    }

    /// The number of a neuron's subnet, and its name.
    pub(super) fn subnet(&self, neuron: &NeuronRecord) -> String {
        let known = self.subnets.iter().find(|subnet| subnet.netuid == u32::from(neuron.netuid));
        known.map_or_else(|| neuron.netuid.to_string(), |subnet| format!("{} {}", subnet.netuid, subnet.name))
    }

    /// The lines below the tables. They end with `about_blocks`, unless the network only needs to be resumed.
    pub(super) fn notes(&self, record: &NetworkRecord, verdict: &Verdict, about_blocks: String) -> String {
        let is_stopped = verdict.problems.iter().any(|problem| problem.name == "NetworkDown");
        let nodes = record.nodes.iter().map(|one| (&one.name, one.why_ended()));
        let neurons = record.neurons.iter().map(|one| (&one.name, one.why_ended()));
        let mut notes: Vec<(String, Vec<&str>)> = Vec::new();
        let followers = record.nodes.iter().filter(|node| self.is_authority(node) == Some(false));
        let followers =
            followers.map(|one| (&one.name, Some("following the chain, without a seat as authority".into())));
        for (name, note) in
            followers.chain(nodes).chain(neurons).filter_map(|(name, note)| Some((name, note?)))
        {
            match notes.iter_mut().find(|(old, _)| *old == note) {
                Some((_, names)) => names.push(name),
                None => notes.push((note, vec![name])),
            }
        }
        let lines = notes.iter().map(|(note, names)| wrap("", 2, &format!("{}: {note}", names.join(" "))));
        let last =
            if is_stopped { format!("No node runs. {}\n", record.how_to_resume()) } else { about_blocks };
        lines.chain([last]).collect()
    }
}
