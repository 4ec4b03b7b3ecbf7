//! A neuron's own ports on the nodes, and the faults of its link to them.

use crate::{
    base::{NeuronDir, Ports, system_failure},
    disk::records::record::{NetworkRecord, NeuronRecord, NodeRecord},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, io, path::Path};
use taonet_api::{
    ApiError,
    proto::{self, NeuronFaults},
};
use taonet_support::{files, layout::pastable};

pub(crate) const HOST: &str = "127.0.0.1";

/// A neuron's own ports and its faults, as stored in its `link.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct OwnLink {
    /// The neuron's port for the API of each node, by the name of the node.
    pub(crate) api_ports: BTreeMap<String, u16>,
    pub(crate) sdk_port: Option<u16>,
    pub(crate) faults: NeuronFaults,
    /// Whether a node has been told to fail calls.
    pub(crate) may_fail: bool,
}

impl OwnLink {
    /// `None` if the neuron has no ports of its own.
    pub fn of(neuron: &NeuronRecord) -> Option<OwnLink> {
        OwnLink::in_folder(neuron.log.parent()?)
    }

    pub(crate) fn in_folder(dir: &Path) -> Option<OwnLink> {
        serde_json::from_str(&files::read_own(&NeuronDir::at(dir).link()).ok()?).ok()
    }

    pub(crate) fn write(&self, neuron: &NeuronRecord) -> Result<(), ApiError> {
        let text = serde_json::to_vec(self).map_err(io::Error::other);
        text.and_then(|text| files::replace(&neuron.folder().link(), &text)).map_err(unwritable)
    }

    pub(crate) fn has_faults(&self) -> bool {
        self.may_fail || self.faults != NeuronFaults::default()
    }

    /// The neuron's address for the API of a node.
    pub fn rpc(&self, node: &NodeRecord) -> Option<String> {
        self.api_ports.get(&node.name).map(|port| format!("http://{HOST}:{port}"))
    }

    /// The neuron's address for the SDK.
    pub(crate) fn sdk_url(&self) -> Option<String> {
        self.sdk_port.map(|port| format!("ws://{HOST}:{port}"))
    }

    /// `COMMON:OWN`: the node's common port for the SDK, and the neuron's own. taonet's Python shim reads this from the
    /// variable `TAONET_SDK_PORTS`.
    pub(crate) fn sdk_ports(&self, record: &NetworkRecord) -> Option<String> {
        Some(format!("{}:{}", sdk_node(record)?.1, self.sdk_port?))
    }

    /// Chooses the ports that are missing.
    pub(crate) fn complete(&mut self, record: &NetworkRecord, has_program: bool) -> io::Result<()> {
        let free = || Ports::default().reserve(0);
        for node in &record.nodes {
            if !self.api_ports.contains_key(&node.name) {
                self.api_ports.insert(node.name.clone(), free()?);
            }
        }

        if has_program && self.sdk_port.is_none() && sdk_node(record).is_some() {
            self.sdk_port = Some(free()?);
        }
        Ok(())
    }
}

pub(crate) fn unwritable(error: io::Error) -> ApiError {
    system_failure("failed to save the neurons' ports and faults", &error)
}

/// The node that programs of the SDK use, and its common port.
pub(crate) fn sdk_node(record: &NetworkRecord) -> Option<(&str, &str)> {
    let (node, url) = record.nodes.iter().find_map(|node| Some((node, node.substrate.as_deref()?)))?;
    Some((&node.name, url.strip_prefix(&format!("ws://{HOST}:"))?))
}

/// A reminder for each neuron whose link has a fault.
pub(crate) fn notes(record: &NetworkRecord) -> impl Iterator<Item = String> {
    let has_fault =
        |neuron: &&NeuronRecord| OwnLink::of(neuron).is_some_and(|own| own.faults != NeuronFaults::default());
    record.neurons.iter().filter(has_fault).map(|NeuronRecord { name, .. }| {
        pastable(format!("{name}'s connection has an injected fault; clear it with `taonet net heal {name}`"))
    })
}

/// Whether the link of a neuron is cut, mute or stalled.
pub fn is_cut_off(neuron: &NeuronRecord) -> bool {
    is_closed(neuron) || OwnLink::of(neuron).is_some_and(|own| own.faults.stalls > 0)
}

/// Whether the link of a neuron is cut or mute. Unlike after a stall, a new connection does not help.
pub(crate) fn is_closed(neuron: &NeuronRecord) -> bool {
    OwnLink::of(neuron).is_some_and(|own| own.faults.status() != proto::LinkStatus::Open)
}

/// Whether the neuron's link has any fault.
pub(crate) fn has_faults(neuron: &NeuronRecord) -> bool {
    OwnLink::of(neuron).is_some_and(|own| own.has_faults())
}
