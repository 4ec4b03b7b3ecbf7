//! Gives each neuron its own ports on the nodes, so that they can tell its connections from those of other neurons.
//!
//! A neuron has one port at each node for the API, and one for the SDK's endpoint.
//!
//! `open_all` runs when a new network starts, and `open` when a neuron is restarted. Both come before the process
//! starts, because it gets its addresses from `OwnLink` through its environment. Every change has the same steps: take
//! `lock`, write the neuron's file, and call `send`, which gives each node the complete list.
//!
//! Rules:
//! 1. A program gets its ports when it starts, and a built-in neuron with its first fault.
//! 2. A file in the neuron's folder has its ports and its faults. What the nodes are told follows from these files.
//! 3. A neuron keeps its ports until the network stops. One that another program has taken is replaced at a restart.

use crate::{
    base::{NodeState, failure, request_failure},
    disk::{
        NetworkRecord, NeuronRecord, OwnLink,
        own_link::{HOST, sdk_node, unwritable},
    },
    observe::{connect_to, first_running, node::TIMEOUT},
};
use std::{
    fs::{self, File},
    time::Duration,
};
use taonet_api::{
    ApiError,
    proto::{NeuronLink, NeuronLinkList},
};
use taonet_node::neuron_links;
use taonet_support::files;
use tokio::time::{sleep, timeout};

/// The maximum number of programs that get ports of their own when a network starts. Each takes open files.
const MAX_PROGRAMS_WITH_PORTS: usize = 128;

/// How often new ports are tried if other programs take them first.
const ATTEMPTS: usize = 4;

/// The pause between two attempts to get the lock.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Takes the lock for changing the link files. It is held until the returned file is dropped.
pub(crate) async fn lock(record: &NetworkRecord) -> Result<File, ApiError> {
    let file = files::append(&record.folder().neuron_links_lock()).map_err(unwritable)?;

    let locking = async {
        while matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)) {
            sleep(POLL_INTERVAL).await;
        }
    };

    let late =
        |_| failure(&record.id, format!("another command has been changing a neuron's link for {TIMEOUT:?}"));
    timeout(TIMEOUT, locking).await.map_err(late).map(|()| file)
}

/// Whether the nodes can give ports to neurons.
pub async fn are_possible(record: &NetworkRecord) -> Result<bool, ApiError> {
    if !record.nodes.iter().all(|node| node.api_access().0.starts_with(&format!("http://{HOST}:"))) {
        return Ok(false);
    }

    let client = first_running(record).await?;
    Ok(client.network_kind().await.map_err(request_failure)?.is_open())
}

/// Forgets the ports and faults of an earlier run, and gives the programs new ports.
pub(crate) async fn open_all(record: &NetworkRecord) -> Result<(), ApiError> {
    let with_ports: Vec<&NeuronRecord> =
        record.neurons.iter().filter(|neuron| OwnLink::of(neuron).is_some()).collect();
    for neuron in &with_ports {
        fs::remove_file(neuron.folder().link()).map_err(unwritable)?;
    }
    if !with_ports.is_empty() && are_possible(record).await? {
        send(record, |_, _| None).await?;
    }

    let mut programs: Vec<&NeuronRecord> =
        record.neurons.iter().filter(|neuron| neuron.runs_program()).collect();
    // If there are too many programs, validators come first, because faults are mostly tried on them.
    programs.sort_by_key(|neuron| !neuron.is_validator());
    programs.truncate(MAX_PROGRAMS_WITH_PORTS);
    open(record, &programs).await
}

/// Makes sure that every node listens for these neurons, if the network allows that.
pub async fn open(record: &NetworkRecord, neurons: &[&NeuronRecord]) -> Result<(), ApiError> {
    if neurons.is_empty() || !are_possible(record).await? {
        return Ok(());
    }

    let _lock = lock(record).await?;
    let mut all: Vec<OwnLink> =
        neurons.iter().map(|neuron| OwnLink::of(neuron).unwrap_or_default()).collect();

    for _ in 0..ATTEMPTS {
        for (neuron, own) in neurons.iter().zip(&mut all) {
            own.complete(record, !neuron.is_built_in()).map_err(unwritable)?;
            own.write(neuron)?;
        }

        // A node reports port 0 if it could not open a port. Forget that port, so that the next attempt picks another.
        let mut is_complete = true;
        for (node, link) in send(record, |_, _| None).await? {
            let Some(index) = neurons.iter().position(|neuron| neuron.name == link.name) else { continue };
            let own = &mut all[index];

            if link.api_port == 0 && own.api_ports.remove(node).is_some() {
                is_complete = false;
            }

            let has_sdk = sdk_node(record).is_some_and(|(name, _)| name == node);
            if has_sdk && link.sdk_port == 0 && own.sdk_port.take().is_some() {
                is_complete = false;
            }
        }

        if is_complete {
            return Ok(());
        }
    }

    Err(failure(&record.id, "the nodes failed to open ports for the neurons; see the node logs"))
}

/// Tells the nodes the ports and faults again, after a node has missed a change or the network has lost a member.
pub async fn refresh(record: &NetworkRecord) -> Result<(), ApiError> {
    if record.neurons.iter().any(|neuron| OwnLink::of(neuron).is_some()) {
        let _lock = lock(record).await?;
        send(record, |_, _| None).await?;
    }
    Ok(())
}

/// Stores the links of all neurons in the folder of every node, and sends them to the nodes that run. Returns the
/// answers, each with the name of its node.
///
/// `fail_next` gets the names of a node and a neuron, and may return a new number of calls for that node to fail.
pub(crate) async fn send(
    record: &NetworkRecord,
    fail_next: impl Fn(&str, &str) -> Option<u32>,
) -> Result<Vec<(&str, NeuronLink)>, ApiError> {
    // Read the folders instead of the record, to include a neuron that another command is still adding.
    let folders = fs::read_dir(&record.dir).map_err(unwritable)?.flatten();
    let all: Vec<(String, OwnLink)> = folders
        .filter_map(|entry| Some((entry.file_name().into_string().ok()?, OwnLink::in_folder(&entry.path())?)))
        .collect();

    let mut answers = Vec::new();
    for node in &record.nodes {
        let has_sdk = sdk_node(record).is_some_and(|(name, _)| name == node.name);
        let link = |(name, own): &(String, OwnLink)| NeuronLink {
            name: name.clone(),
            api_port: own.api_ports.get(&node.name).map_or(0, |port| u32::from(*port)),
            sdk_port: if has_sdk { own.sdk_port.map_or(0, u32::from) } else { 0 },
            faults: Some(own.faults.clone()),
            ..NeuronLink::default()
        };
        let mut list = NeuronLinkList { links: all.iter().map(link).collect() };
        neuron_links::save(&node.dir, &list).map_err(unwritable)?;

        if NodeState::of(node.process) != NodeState::Running {
            continue;
        }

        // The number of calls to fail is only sent, not stored. A neuron without faults gets it reset.
        for (link, (_, own)) in list.links.iter_mut().zip(&all) {
            let default = if own.has_faults() { None } else { Some(0) };
            link.fail_next = fail_next(&node.name, &link.name).or(default);
        }

        let answer = timeout(TIMEOUT, async { connect_to(node).await?.set_neuron_links(list).await }).await;
        let answer = answer.map_err(|_| node.failure(format!("no response within {TIMEOUT:?}")))?;
        let answer = answer.map_err(|error| {
            node.failure(format!("failed to update the faults on its links to neurons: {error}"))
        })?;
        answers.extend(answer.links.into_iter().map(|link| (node.name.as_str(), link)));
    }
    Ok(answers)
}
