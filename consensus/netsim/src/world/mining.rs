//! Mines blocks, as `taonet dev mine` does: the owner's nodes are held, and one of them signs for all.

use super::{
    super::{checks::Violation, node::State, trace::Event},
    World,
};
use taonet_chain::{DevOptions, keys::DevKey};
use taonet_consensus::{Incoming, Production};

impl World {
    /// Stops block production on all running nodes of the owner.
    pub(crate) fn hold(&mut self) -> Result<(), Violation> {
        self.produce(self.running_nodes_of_owner(), Production::Manual { horizon: 0 })
    }

    /// Lets all running nodes make a block in every slot again.
    pub(crate) fn release(&mut self) -> Result<(), Violation> {
        self.produce((0..self.len()).collect(), Production::Interval)
    }

    /// Gives these nodes the command to change their mode.
    pub fn produce(&mut self, nodes: Vec<usize>, production: Production) -> Result<(), Violation> {
        nodes.into_iter().try_for_each(|node| self.step(node, Incoming::Produce(production)).map(drop))
    }

    /// Tells a node to mine with the keys that the owner has from the genesis. Returns whether it did.
    pub(crate) fn mine(&mut self, node: usize, blocks: u64) -> Result<bool, Violation> {
        let own = (0..self.options.genesis.authorities.len()).filter(|index| !self.is_guest(*index));
        let keys: Vec<DevKey> =
            own.filter_map(|index| DevKey::new(&DevOptions::authority_uri(index as u16))).collect();

        let now = self.nodes[node].clock(self.now);
        let height = self.height(node);
        let State::Up(replica) = &mut self.nodes[node].state else { return Ok(false) };

        let mut out = Vec::new();
        let mined = (0..blocks).take_while(|_| replica.mine(now, &keys, &mut out).is_ok()).count();
        if mined == 0 {
            return Ok(false);
        }
        replica.finish_mining(now, &mut out);

        self.record(node, Event::Mined);
        self.apply(node, height, out).map(|()| true)
    }
}
