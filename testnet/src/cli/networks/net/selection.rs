//! Resolves the names that a command gets to nodes, services and neurons.

use crate::cli::output::CliError;
use std::{collections::BTreeSet, path::Path};
use taonet_orchestrator::{
    base::{NodeState, Process},
    disk::NetworkRecord,
};

/// A node, a service or a neuron, by its index in the record. They sort in the order of their start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Member {
    Node(usize),
    Service(usize),
    Neuron(usize),
}

impl Member {
    pub(super) fn node(self) -> Option<usize> {
        match self {
            Member::Node(index) => Some(index),
            _ => None,
        }
    }

    pub(super) fn service(self) -> Option<usize> {
        match self {
            Member::Service(index) => Some(index),
            _ => None,
        }
    }

    pub(super) fn name(self, record: &NetworkRecord) -> &str {
        match self {
            Member::Node(index) => &record.nodes[index].name,
            Member::Service(index) => &record.services[index].name,
            Member::Neuron(index) => &record.neurons[index].name,
        }
    }

    pub(super) fn log(self, record: &NetworkRecord) -> &Path {
        match self {
            Member::Node(index) => &record.nodes[index].log,
            Member::Service(index) => &record.services[index].log,
            Member::Neuron(index) => &record.neurons[index].log,
        }
    }

    pub(super) fn process(self, record: &NetworkRecord) -> Option<Process> {
        match self {
            Member::Node(index) => record.nodes[index].process,
            Member::Service(index) => record.services[index].process,
            Member::Neuron(index) => record.neurons[index].process,
        }
    }

    pub(super) fn state(self, record: &NetworkRecord) -> NodeState {
        NodeState::of(self.process(record))
    }
}

/// A part of a network's members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    Nodes,
    /// With the services.
    NodesAndNeurons,
}

impl Scope {
    fn members(self, record: &NetworkRecord) -> Vec<Member> {
        let mut members = Vec::from_iter((0..record.nodes.len()).map(Member::Node));
        if self == Scope::NodesAndNeurons {
            members.extend((0..record.services.len()).map(Member::Service));
            members.extend((0..record.neurons.len()).map(Member::Neuron));
        }
        members
    }
}

/// Splits arguments such as `n0,n1` into single names.
pub(super) fn split(names: &[String]) -> impl Iterator<Item = &str> {
    names.iter().flat_map(|names| names.split(',')).filter(|name| !name.is_empty())
}

/// Resolves a list of node names, which may contain `all`, to indices.
pub(super) fn select_nodes(record: &NetworkRecord, names: &[String]) -> Result<Vec<usize>, CliError> {
    let selected = select(record, names, Scope::Nodes, Scope::Nodes)?;
    Ok(selected.into_iter().filter_map(Member::node).collect())
}

/// Resolves names to sorted members. Those of `known` can be named, and the name `all` selects those of `all`.
pub(super) fn select(
    record: &NetworkRecord,
    names: &[String],
    known: Scope,
    all: Scope,
) -> Result<Vec<Member>, CliError> {
    let known = known.members(record);
    let kind = if known.iter().all(|member| member.node().is_some()) { "node" } else { "node or neuron" };

    let mut selected = BTreeSet::new();
    for name in split(names) {
        if name == "all" {
            selected.extend(all.members(record));
        } else if let Some(member) = known.iter().find(|member| member.name(record) == name) {
            selected.insert(*member);
        } else {
            let hint = format!("Use `all`, or one of: {}", named(record, known));
            return Err(CliError::new(format!("the network {} has no {kind} {name}", record.id), &hint));
        }
    }
    Ok(selected.into_iter().collect())
}

/// Joins the names of these members.
pub(super) fn named(record: &NetworkRecord, members: impl IntoIterator<Item = Member>) -> String {
    Vec::from_iter(members.into_iter().map(|member| member.name(record))).join(" ")
}
