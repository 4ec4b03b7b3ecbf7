//! The replicas of the four authorities in one process. The test decides who hears whom, and who crashes.

use crate::forger;
use std::{collections::BTreeMap, mem, time::Duration};
use taonet_mini::{message::Message, replica::Replica};
use taonet_mini_ledger::{Hash, Key, genesis::AUTHORITIES};
use tempfile::TempDir;

/// How often a group's timers expire before it gives up.
const MAX_TIMEOUTS: usize = 20;

pub(crate) struct Lab {
    nodes: BTreeMap<&'static str, (Replica, TempDir)>,
}

impl Lab {
    /// Alice, Bob, Charlie and Dave, before the first block. They have 30, 27.5, 22.5 and 20 % of the power.
    pub(crate) fn new() -> Lab {
        let mut lab = Lab { nodes: BTreeMap::new() };
        for name in AUTHORITIES {
            lab.replace_disk(name);
        }
        lab
    }

    /// Lets the nodes of `group` talk to each other, and to nobody else, until all have a first block or give up.
    pub(crate) fn connect(&mut self, group: &[&str]) {
        for _ in 0..MAX_TIMEOUTS {
            for name in group {
                self.replica(name).tick().unwrap();
            }
            self.deliver(group);

            let undecided = group.iter().filter(|name| self.first_block(name).is_none());
            for name in undecided.collect::<Vec<_>>() {
                self.replica(name).time_out().unwrap();
            }
        }
    }

    /// Gives a transaction to the nodes of `group`. A block that one of them builds from now on contains it.
    pub(crate) fn submit_transaction(&mut self, group: &[&str]) {
        for name in group {
            self.replica(name).receive(Message::Transaction(forger::transaction())).unwrap();
        }
    }

    /// The node crashes, and starts again with what is on its disk.
    pub(crate) fn restart(&mut self, name: &'static str) {
        let (replica, disk) = self.nodes.remove(name).expect("an authority");
        drop(replica);
        self.start(name, disk);
    }

    /// The node crashes, and starts again with the same key and an empty disk.
    pub(crate) fn replace_disk(&mut self, name: &'static str) {
        self.start(name, TempDir::new().unwrap());
    }

    /// The hash of the block that this node has at height 1.
    pub(crate) fn first_block(&self, name: &str) -> Option<Hash> {
        let ledger = &self.nodes[name].0.ledger;
        (ledger.state.height == 1).then_some(ledger.head)
    }

    fn start(&mut self, name: &'static str, disk: TempDir) {
        let replica = Replica::open(Key::named(name), disk.path(), Duration::from_secs(12)).unwrap();
        self.nodes.insert(name, (replica, disk));
    }

    /// Passes messages around until nobody has anything left to say.
    fn deliver(&mut self, group: &[&str]) {
        while let Some(sender) = group.iter().find(|name| !self.nodes[**name].0.outbox.is_empty()) {
            for message in mem::take(&mut self.replica(sender).outbox) {
                for receiver in group {
                    self.replica(receiver).receive(message.clone()).unwrap();
                }
            }
        }
    }

    fn replica(&mut self, name: &str) -> &mut Replica {
        &mut self.nodes.get_mut(name).expect("an authority").0
    }
}
