//! Networks with names, and resuming a network that was kept.
//!
//! Read `Running::resume` first. With the network's lock (its *turn*), it updates the programs and ports
//! (`prepare`), takes charge of a stopped network (`own`), and starts the nodes. It then releases the lock, and starts
//! the neurons. `state.rs` uses the last three steps too. `neurons::is_trusted` is false for a custom program whose
//! folder was copied, and `Ports::reserve` keeps a port if it is still free.
//!
//! Rules:
//! 1. A name is the network's id and the name of its folder. A network with a name is kept when it stops.
//! 2. A resumed network keeps its ports, unless other programs have taken them.
//! 3. A stored command is never run from a copy of the folder. The options can name the programs again.
//! 4. If the network runs already, only its nodes and neurons that have ended are started, and no program changes.

use super::{
    folders::unwritable,
    layout::NetworkDir,
    record::{Home, NetworkRecord},
    syncs,
    turn::Turn,
};
use crate::{
    network::{
        Options, Running,
        blocks::{block_hold::Held, time::TimeControl},
        faults::{links::Faults, lost_database::has_lost_quorum, neuron_links, recovery::resume_if_safe},
        health::Health,
        neurons,
        node::{self, Node, NodeState},
        plan,
        ports::Ports,
        process::{OwnerLock, Process},
        programs::{
            assignment::{self, Programs},
            isolation,
        },
        waits::{readiness, start_order},
    },
    screen::Screen,
};
use std::{io, path::Path, sync::Arc};
use taonet_api::{ApiError, proto::Block};
use taonet_node::store::Syncs;
use taonet_support::{files, layout::pastable};

/// The name of a new network, and what it is created from.
#[derive(Clone, Copy)]
pub struct Named<'a> {
    pub name: &'a str,
    /// The text of [`NetworkDir::creation_options`].
    pub origin: &'a str,
}

impl Named<'_> {
    /// Writes [`NetworkDir::creation_options`] if the network has a name. Do this before writing the record, so that
    /// the same command can resume a start that was killed.
    pub(crate) fn write_origin(named: Option<Named<'_>>, dir: &Path) -> io::Result<()> {
        named.map_or(Ok(()), |named| {
            files::replace(&NetworkDir::at(dir).creation_options(), named.origin.as_bytes())
        })
    }
}

/// The two words of a random id, or the whole of another id.
pub fn short_name(id: &str) -> &str {
    let is_random =
        |(_, end): &(&str, &str)| end.len() == 6 && end.bytes().all(|byte| byte.is_ascii_hexdigit());
    id.rsplit_once('-').filter(is_random).map_or(id, |(name, _)| name)
}

impl Home {
    /// The network with this id, or with this name in front of its random digits.
    ///
    /// # Errors
    /// Fails if the name is invalid, or several networks have it.
    pub fn named(&self, name: &str) -> Result<Option<NetworkRecord>, ApiError> {
        let mut all = self.records();
        if let Some(exact) = all.iter().position(|record| record.id == name) {
            return Ok(Some(all.swap_remove(exact)));
        }

        all.retain(|record| short_name(&record.id) == name);
        if all.len() > 1 {
            let ids: Vec<String> = all.into_iter().map(|record| record.id).collect();
            let sentence = format!("several networks are named {name}: {}", ids.join(", "));
            return Err(ApiError::invalid(sentence, "Use the full id."));
        }

        if all.is_empty() { self.check_free(name).map(|()| None) } else { Ok(all.pop()) }
    }

    /// Checks that a new network can have this name.
    pub(crate) fn check_free(&self, name: &str) -> Result<(), ApiError> {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);

        let refuse = |sentence: String| {
            Err(ApiError::invalid(sentence, "Choose another name; `taonet ls` lists the networks."))
        };

        if !(1..=40).contains(&name.len()) || !name.bytes().all(is_plain) || name.starts_with('-') {
            return refuse(format!(
                "invalid name `{}`: use up to 40 letters, digits, - and _",
                name.escape_debug()
            ));
        }
        if self.folder().is_reserved(name) {
            return refuse(format!(
                "the name `{name}` is used by another folder in {}",
                self.path().display()
            ));
        }

        if !self.has_room_for(name) {
            return refuse(format!("{} already exists", self.path().join(name).display()));
        }
        Ok(())
    }
}

impl NetworkRecord {
    /// Prepares a kept network for its start: applies the programs in `options`, and replaces ports that are taken.
    fn prepare(
        &mut self,
        options: &Options,
        sdk_port: Option<u16>,
        ports: &mut Ports,
        screen: &mut Screen,
    ) -> Result<(), ApiError> {
        let programs = Programs::of(options, &self.neurons);
        let programs = programs.map_err(|why| {
            ApiError::invalid(why, "Check that --setup and --run match this network's neurons.")
        })?;
        if let Some(note) = programs.note() {
            screen.line(note);
        }

        // Rewrite the folder of each neuron that gets another program, or whose folder is a copy.
        let mut changed = programs.described;
        changed.retain(|index, new| {
            !assignment::is_same(&self.neurons[*index], new) || !neurons::is_trusted(&self.neurons[*index])
        });

        // A copied folder may come from somebody else, so its commands run only if the user has named them again.
        let mut untrusted = Vec::new();
        for (index, neuron) in self.neurons.iter().enumerate() {
            if !changed.contains_key(&index) && !neuron.is_idle() && !neurons::is_trusted(neuron) {
                untrusted.push(neuron.name.as_str());
            }
        }
        if let Some(first) = untrusted.first() {
            let names = untrusted.join(" ");
            let sentence =
                format!("the network's folder is a copy, so the stored commands are not trusted: {names}");
            let remedy = format!("Specify them again with --setup FILE or --run {first}=COMMAND.");
            return Err(ApiError::invalid(sentence, &remedy));
        }

        // The programs and ports of a running network cannot change.
        if self.is_running() {
            let Some(neuron) = changed.values().next() else { return Ok(()) };
            let sentence =
                format!("{} is already running with a different program for {}", self.id, neuron.name);
            return Err(ApiError::invalid(
                sentence,
                &format!("Stop it first: taonet down --keep {}", self.id),
            ));
        }

        self.rebuild_deleted_nodes().map_err(unwritable)?;
        plan::nodes::move_to_free_ports(&mut self.nodes, sdk_port, ports).map_err(unwritable)?;
        for (index, neuron) in self.neurons.iter_mut().enumerate() {
            if let Some(new) = changed.remove(&index) {
                let is_awaited = !neuron.folder().not_awaited().is_set() && options.waits_for(&new);
                *neuron =
                    assignment::replace(neuron, new, is_awaited, &self.dir, ports).map_err(unwritable)?;
                continue;
            }

            neuron.axon_port =
                neuron.axon_port.map(|port| ports.reserve(port)).transpose().map_err(unwritable)?;

            let port = |url: &String| url.strip_suffix("/scores")?.rsplit(':').next()?.parse().ok();
            if let Some(port) = neuron.scores.as_ref().and_then(port) {
                neuron.scores =
                    Some(format!("http://127.0.0.1:{}/scores", ports.reserve(port).map_err(unwritable)?));
            }
        }
        Ok(())
    }
}

impl Running {
    /// Starts a kept network again. Of the options, only the programs apply (`setup`, `folder`, `programs`,
    /// `share`), with `detached` and `binary`. If the network was running already, it outlives the returned value.
    ///
    /// # Errors
    /// Fails if a node or neuron does not start.
    pub async fn resume(
        mut record: NetworkRecord,
        options: &Options,
        sdk_port: Option<u16>,
        syncs: Syncs,
        screen: &mut Screen,
    ) -> Result<Running, ApiError> {
        record.binary.clone_from(&options.binary);
        let turn = record.take_turn("starting the network").await?;

        isolation::resume(&record, options.files())?;
        let mut ports = Ports::default();
        record.prepare(options, sdk_port, &mut ports, screen)?;
        if !record.is_running() && !record.folder().kept().is_set() {
            // It may have crashed without ever having a name.
            record.folder().kept().set().map_err(unwritable)?;
        }

        let was_running = record.is_running();
        if !was_running {
            syncs::set(&record.dir, syncs).map_err(unwritable)?;
        } else if syncs::of(&record.dir) != syncs {
            let with = if syncs == Syncs::On { "with" } else { "without" };
            screen.line(format!(
                " it is running {with} --no-sync; to change that, stop it first: taonet down --keep {}",
                record.id
            ));
        }

        let mut network = if was_running {
            // Another process owns the network, so this value takes no lock.
            Running {
                record,
                nodes: Vec::new(),
                agreement: Block::default(),
                lock: None,
                keep_folder: true,
                mode_set_at: None,
            }
        } else {
            Running::own(record, options, true)?
        };

        network.start_ended_nodes(&turn, screen).await?;
        crate::network::programs::sleeps::store(&network.record, options.setup.as_ref())?;
        crate::network::blocks::sales::start(&network.record, options.setup.as_ref())?;

        // Release the lock before waiting for the user's programs, which may run commands that need it.
        drop(turn);
        network.start_ended_neurons(!was_running, screen).await?;
        Ok(network)
    }

    /// Whether the network ends with this value.
    pub fn is_owned(&self) -> bool {
        self.lock.is_some()
    }

    /// Takes charge of a network whose processes do not run.
    pub(crate) fn own(
        mut record: NetworkRecord,
        options: &Options,
        keep_folder: bool,
    ) -> Result<Running, ApiError> {
        let lock = Some(OwnerLock::take_again(&record.dir).map_err(unwritable)?);
        record.supervisor = (!options.detached).then(Process::this);

        let network = Running {
            record,
            nodes: Vec::new(),
            agreement: Block::default(),
            lock,
            keep_folder,
            mode_set_at: None,
        };
        network.record.write().map_err(unwritable).map(|()| network)
    }

    /// Starts the nodes that do not run, and waits until all have the same block, unless a fault prevents that.
    pub(crate) async fn start_ended_nodes(
        &mut self,
        turn: &Arc<Turn>,
        screen: &mut Screen,
    ) -> Result<(), ApiError> {
        let mut started = Vec::new();
        // One at a time, because a node that migrates its database reads those of its neighbours.
        for index in 0..self.record.nodes.len() {
            let node = self.record.nodes[index].clone();
            match NodeState::of(node.process) {
                NodeState::Paused => {}
                NodeState::Running => self.nodes.push(node::connect(&node).await?),
                NodeState::Ended => {
                    let what = format!("{} to start", node.name);
                    self.nodes.push(screen.waiting_for(&what, node::restart(&mut self.record, index)).await?);
                    started.push(node.name);
                }
            }
        }

        if !started.is_empty() {
            screen.done("nodes", format!("{} started", started.join(" ")));
        }

        if has_lost_quorum(&self.record).await
            && let Some(not_resumed) = Box::pin(resume_if_safe(&self.record, turn, screen)).await?
        {
            not_resumed.warn(screen);
            return Ok(());
        }

        // All nodes must reach the highest block that one of them has.
        for Node { client, .. } in &self.nodes {
            let status = client.status().await?;
            if status.height >= self.agreement.height {
                let height = status.height;
                let hash = status.hash;
                let state_root = status.state_root;
                self.agreement = Block { height, hash, state_root, ..Block::default() };
            }
        }

        let has_faults =
            Faults::read(&self.record).is_ok_and(|faults| faults.faulty_links().next().is_some());
        let all = self.record.nodes.len();
        let height = self.agreement.height;
        let is_split = Health::of(&self.record).await.missed_revert.is_some();

        // If a killed command has left the blocks manual, restore the mode that it would have set.
        if let Some(held) = Held::read(&self.record.dir).filter(Held::is_abandoned)
            && !is_split
            && self.nodes.len() == all
        {
            TimeControl::in_turn(&self.record, turn).await?.release(held.mode).await?;
        }

        for line in Health::of(&self.record).await.warnings() {
            screen.line(format!(" {line}"));
        }

        if has_faults || self.nodes.len() < all {
            screen.line(pastable(" the network still has faults: see `taonet net show`"));
        } else if height > 0 && !is_split {
            screen.status(&format!(" waiting for block {height} on every node"));
            screen.waiting_for("the nodes to connect", node::connected(&self.nodes)).await?;
            let agreement = node::agree(&self.nodes, height, node::TIMEOUT);
            screen.waiting_for("the nodes to catch up", agreement).await?;
            screen.done("consensus", format!("{all}/{all} nodes agree on block {height}"));
        }
        Ok(())
    }

    /// Starts the neurons that do not run, and waits until they work. Programs that have exited with code 0 are started
    /// only with `finished_too`.
    pub(crate) async fn start_ended_neurons(
        &mut self,
        finished_too: bool,
        screen: &mut Screen,
    ) -> Result<(), ApiError> {
        let held_back =
            start_order::hold_back(self.record.neurons.iter().filter(|neuron| !neuron.is_running()))?;

        let mut started = Vec::new();
        for index in 0..self.record.neurons.len() {
            let neuron = &self.record.neurons[index];
            if !neuron.is_running() && !neuron.is_idle() && (finished_too || !neuron.is_finished()) {
                started.push((index, neurons::restart(&mut self.record, index).await?.1));
            }
        }

        for note in neuron_links::notes(&self.record) {
            screen.line(format!(" {note}"));
        }

        let Some(first) = self.nodes.first() else { return Ok(()) };
        // Without blocks a neuron may never work, and a network that fails to start could not be repaired.
        if started.is_empty() || Health::of(&self.record).await.problem().is_some() {
            return Ok(());
        }

        screen.status(" waiting until all miners and validators are ready");
        // While hundreds of programs start, this thread answers no ping, so the old connection may have closed.
        let client = first.record.connect().await?;
        let works = readiness::again(&client, &self.record, &started, held_back);
        let works = crate::network::waits::wait_report::saying(&self.record, screen, works).await;
        works.map_err(|failure| failure.error)?;
        screen.done("neurons", format!("{} started", started.len()));
        Ok(())
    }
}
