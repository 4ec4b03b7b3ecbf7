//! Owns a network: its processes end, and its folder goes, when the owner is dropped.

use crate::{
    base::{Process, process::OwnerLock, screen::wrapping::print_even_if_quiet, system_failure, unwritable},
    disk::{Inherited, NetworkRecord, syncs, trash},
    launch::{Options, processes},
    observe::Node,
};
use taonet_api::{ApiError, proto::Block};
use taonet_node::store::Syncs;

/// A running network. Dropping this value stops the network and removes its folder.
pub struct Running {
    /// The record of the network.
    pub record: NetworkRecord,
    /// The network's processes end when this lock is released. `None` if they outlive this value.
    lock: Option<OwnerLock>,
    keep_folder: bool,
}

/// A network after its start.
pub struct Started {
    pub running: Running,
    /// The nodes and the connections to them.
    pub nodes: Vec<Node>,
    /// The block on which all nodes agreed at the start.
    pub agreement: Block,
    /// The height at which the start has set the mode that a new network was to have, if it has.
    pub mode_set_at: Option<u64>,
}

impl Running {
    pub(crate) fn new(record: NetworkRecord, lock: Option<OwnerLock>, keep_folder: bool) -> Running {
        Running { record, lock, keep_folder }
    }

    /// Takes charge of a network whose processes do not run.
    pub(crate) fn own(
        mut record: NetworkRecord,
        options: &Options,
        keep_folder: bool,
    ) -> Result<Running, ApiError> {
        // The stored variables are tied to the lock of the last start, so they are read first.
        let inherited = Inherited::on_resume(&record.folder());
        let inherited =
            inherited.map_err(|error| system_failure("failed to read the programs' variables", &error))?;
        let lock = Some(OwnerLock::take_again(&record.dir).map_err(unwritable)?);
        record.supervisor = (!options.detached).then(Process::this);

        let network = Running { record, lock, keep_folder };
        inherited.store(&network.record.folder()).map_err(unwritable)?;
        network.record.write().map_err(unwritable).map(|()| network)
    }

    /// Whether the network ends with this value.
    pub fn is_owned(&self) -> bool {
        self.lock.is_some()
    }

    /// Keeps the folder when the network stops.
    pub fn keep_folder(&mut self) {
        self.keep_folder = true;
    }

    /// Lets the network continue after this value is dropped; `taonet down` stops and removes it.
    pub fn detach(mut self) -> NetworkRecord {
        self.lock = None;
        self.record.clone()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.lock.is_none() {
            return;
        }

        // Keep the folder if a process could not be stopped.
        if !processes::stop(&mut self.record).is_empty() {
            return;
        }

        if !self.keep_folder && !self.record.folder().kept().is_set() {
            match trash::discard_or_remove(&self.record.folder()) {
                Ok(None) => {}
                Ok(Some(trashed)) => {
                    print_even_if_quiet(&format!("{} was removed.\n{}", self.record.id, trashed.advice()));
                }
                Err(error) => {
                    let remedy = trash::remedy(&self.record.folder());
                    print_even_if_quiet(&format!(
                        "warning: failed to remove {}: {error}. {remedy}",
                        self.record.dir.display()
                    ));
                }
            }
        } else if let Err(error) = syncs::set(&self.record.dir, Syncs::On) {
            print_even_if_quiet(&format!(
                "warning: failed to sync {} to the disk: {error}",
                self.record.dir.display()
            ));
        }
    }
}
