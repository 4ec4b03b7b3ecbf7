//! Records a [`Sim`] that runs without a scenario.

use super::{Recording, marks};
use crate::harness::Sim;
use taonet_chain::query;

impl Recording {
    /// Records the last block of a `Sim`, and what its caller did after that block, in a few words for each action.
    pub fn after_block(&mut self, sim: &Sim, actions: Vec<String>) {
        let (view, block) = (sim.view(), sim.height());
        for subnet in query::subnets(sim.state()).iter().filter(|subnet| subnet.netuid != 0) {
            self.subnet(block, subnet);
            if block > 0 && subnet.epochs.last_block == block {
                match sim.epoch(&subnet.name) {
                    Ok(epoch) => self.epoch(&epoch),
                    Err(error) => self.note(block, format!("an epoch is not recorded: {error}")),
                }
            }
        }
        self.add_marks(marks(block, sim.last_events(), &|account| view.name_of(account)));
        self.policies(block, sim.setup());
        actions.into_iter().for_each(|text| self.note(block, text));
    }
}
