//! Copies of a simulated network from its past, so that a report replays little more than the epochs that it shows.

use std::{collections::VecDeque, rc::Rc};
use taonet_chain::{ledger::subnets, query};
use taonet_simulator::{harness::Sim, scenario::record::MAX_EPOCHS};

/// Between two copies, the slowest subnet runs this many epochs.
const EPOCHS_APART: u64 = 100;

/// With this many copies, the oldest one comes before all epochs of a report.
const MAX_COPIES: usize = MAX_EPOCHS / EPOCHS_APART as usize + 1;

/// The copies, oldest first. There is always one. Checkpoints share them.
#[derive(Clone)]
pub(super) struct ReplayStarts(VecDeque<Rc<Sim>>);

impl ReplayStarts {
    pub(super) fn new(first: &Sim) -> ReplayStarts {
        ReplayStarts([Rc::new(first.clone())].into())
    }

    pub(super) fn oldest(&self) -> &Sim {
        &self.0[0]
    }

    /// Makes a copy if one is due. Nothing may have been sent since the block.
    pub(super) fn after_block(&mut self, sim: &Sim) {
        let since_copy = sim.height() - self.0.back().map_or(0, |copy| copy.height());
        // The first check spares most blocks the second.
        if !since_copy.is_multiple_of(EPOCHS_APART) || since_copy < EPOCHS_APART * longest_epoch(sim) {
            return;
        }

        if self.0.len() == MAX_COPIES {
            self.0.pop_front();
        }
        self.0.push_back(Rc::new(sim.clone()));
    }
}

/// The number of blocks in an epoch of the slowest subnet. Root has no epochs in a report.
fn longest_epoch(sim: &Sim) -> u64 {
    let netuids = subnets::netuids(sim.state()).into_iter().filter(|netuid| *netuid != 0);
    let clocks = netuids.filter_map(|netuid| query::epoch_info(sim.state(), netuid));
    clocks.map(|clock| u64::from(clock.tempo)).max().unwrap_or(1)
}
