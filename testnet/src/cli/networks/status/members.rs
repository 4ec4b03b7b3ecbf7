//! What `taonet status` says about nodes and neurons beyond their processes: seats, UIDs, and why they have ended.

use crate::cli::output::wrap;
use std::collections::{BTreeMap, BTreeSet};
use taonet_api::{
    ErrorName,
    proto::{Status, Subnet},
};
use taonet_chain::CallError;
use taonet_node::health::Verdict;
use taonet_orchestrator::{
    disk::{NetworkRecord, NeuronRecord, NodeRecord},
    observe::{ask_node, exit_reason},
};
use taonet_support::layout::pastable;

/// The authorities and the subnets, according to the node with the highest block.
pub(super) struct Members {
    /// The accounts of the authorities; `None` if no node answers.
    authorities: Option<Vec<String>>,
    subnets: Vec<Subnet>,
    /// The registered hotkeys by netuid. A subnet is missing if the node did not answer.
    registered: BTreeMap<u16, BTreeSet<String>>,
}

impl Members {
    pub(super) async fn of(record: &NetworkRecord, statuses: &[Option<Status>]) -> Members {
        let answered =
            record.nodes.iter().zip(statuses).filter_map(|(node, status)| Some((node, status.as_ref()?)));
        let Some((node, status)) = answered.max_by_key(|(_, status)| status.height) else {
            return Members { authorities: None, subnets: Vec::new(), registered: BTreeMap::new() };
        };

        let mut registered = BTreeMap::new();
        for netuid in record.netuids() {
            let neurons = match ask_node(node, |client| async move { client.metagraph(netuid).await }).await {
                Ok(metagraph) => metagraph.neurons,
                Err(error) if error.name == CallError::SubnetNotExists.name() => Vec::new(),
                // The health check reports a node that does not answer.
                Err(_) => break,
            };
            registered.insert(netuid, neurons.into_iter().map(|neuron| neuron.hotkey).collect());
        }

        let subnets = ask_node(node, |client| async move { client.subnets().await }).await;
        Members {
            authorities: Some(status.authorities.iter().map(|seat| seat.account.clone()).collect()),
            subnets: subnets.unwrap_or_default().subnets,
            registered,
        }
    }

    /// A note for each subnet on which some of the network's neurons have no UID. Their programs may still be running.
    pub(super) fn deregistration_notes(&self, record: &NetworkRecord) -> Vec<String> {
        let mut notes = Vec::new();
        for (netuid, hotkeys) in &self.registered {
            let of_subnet = record.neurons.iter().filter(|neuron| neuron.netuid == *netuid);
            let without_uid = of_subnet.filter(|neuron| !hotkeys.contains(&neuron.hotkey));
            let names = Vec::from_iter(without_uid.map(|neuron| neuron.name.as_str()));

            let subject = match names[..] {
                [] => continue,
                [name] => format!("{name} has"),
                _ => format!("{} have", names.join(", ")),
            };
            notes.push(pastable(format!(
                "{subject} no UID on subnet {netuid}; see: taonet explain deregistration -u {netuid}"
            )));
        }
        notes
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
        let mut notes: Vec<(&str, String)> = Vec::new();
        for node in &record.nodes {
            if self.is_authority(node) == Some(false) {
                notes.push((&node.name, "following the chain, but not an authority".into()));
            }
        }
        for node in &record.nodes {
            notes.extend(exit_reason::of_node(node).map(|why| (node.name.as_str(), why)));
        }
        for service in &record.services {
            notes.extend(exit_reason::of_service(service).map(|why| (service.name.as_str(), why)));
        }
        for neuron in &record.neurons {
            notes.extend(exit_reason::of_neuron(neuron).map(|why| (neuron.name.as_str(), why)));
        }

        // Members with the same note share a line.
        let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
        for (name, note) in notes {
            match groups.iter_mut().find(|(known, _)| *known == note) {
                Some((_, names)) => names.push(name),
                None => groups.push((note, vec![name])),
            }
        }

        let mut text = String::new();
        for (note, names) in groups {
            text += &wrap("", 2, &format!("{}: {note}", names.join(" ")));
        }

        let is_stopped = verdict.problems.iter().any(|problem| problem.name == ErrorName::NetworkDown);
        if is_stopped {
            text + &format!("No node is running. {}\n", record.how_to_resume())
        } else {
            text + &about_blocks
        }
    }
}
