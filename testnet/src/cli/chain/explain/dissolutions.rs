//! Finds out what dissolved subnets paid to a coldkey, by executing the blocks of each dissolution again.

use super::{Node, disagreement};
use crate::cli::output::CliError;
use taonet_chain::{
    AccountId, Event, Network,
    execute::movements,
    ledger::{accounts, subnets},
};
use taonet_explain::{
    dissolution::{Dissolution, Proceeds},
    stake::{Stake, key_in_block},
};

impl Node {
    /// The dissolutions among `events` that paid `coldkey`, or that ended a subnet on which it had traded.
    pub(super) fn dissolutions(
        &self,
        events: &[(u64, Event)],
        coldkey: &AccountId,
        stake: &Stake,
    ) -> Vec<Dissolution> {
        let mut all = Vec::new();
        for &(block, ref event) in events {
            let Event::NetworkRemoved { netuid } = *event else { continue };
            let keys = [*coldkey, key_in_block(events, coldkey, block)];
            let has_traded = stake.dissolved.iter().any(|traded| (traded.0, traded.1) == (netuid, block));

            // The node keeps events for longer than states. The text says so if the amounts are unknown.
            let changes = self.balance_changes(netuid, block, &keys).ok();
            let changes = changes.filter(|blocks| has_traded || !blocks.is_empty());
            let proceeds = changes.and_then(|blocks| self.proceeds(netuid, block, &blocks, &keys).ok());

            if has_traded || proceeds.is_some_and(|proceeds| proceeds.received > 0) {
                all.push(Dissolution { netuid, block, proceeds });
            }
        }
        all
    }

    /// The blocks of a dissolution in which a balance of `keys` changed. Only these can have paid them. A subnet with
    /// very many stakers takes several blocks, of which `last` is the last.
    fn balance_changes(&self, netuid: u16, last: u64, keys: &[AccountId]) -> Result<Vec<u64>, CliError> {
        let mut blocks = Vec::new();
        for block in (1..=last).rev() {
            let before = self.client.state_after(block - 1);
            let after = self.client.state_after(block);
            let had_begun = subnets::is_dissolving(&before, netuid);
            let has_changed = |key| accounts::balance(&before, key) != accounts::balance(&after, key);

            // The block that begins a long dissolution pays nobody.
            if (had_begun || block == last) && keys.iter().any(has_changed) {
                blocks.push(block);
            }
            before.finish()?;
            after.finish()?;

            if !had_begun {
                break;
            }
        }
        Ok(blocks)
    }

    /// What the dissolution that ended in the block `last` paid to `keys` in `blocks`.
    fn proceeds(
        &self,
        netuid: u16,
        last: u64,
        blocks: &[u64],
        keys: &[AccountId],
    ) -> Result<Proceeds, CliError> {
        let mut proceeds = self.proceeds_in_block(netuid, last, keys)?;
        for &block in blocks.iter().filter(|block| **block != last) {
            proceeds.received += self.proceeds_in_block(netuid, block, keys)?.received;
        }
        Ok(proceeds)
    }

    fn proceeds_in_block(&self, netuid: u16, height: u64, keys: &[AccountId]) -> Result<Proceeds, CliError> {
        let block = self.client.raw_block(height)?.committed.block;
        let network = Network { genesis: block.header.genesis, branch: 0 };
        let before = self.client.state_after(height - 1);

        let moved = movements(&network, &before, &block);
        let proceeds = moved.map(|moved| Proceeds::in_block(&before, &moved, netuid, keys));
        before.finish()?;
        proceeds.map_err(disagreement)
    }
}
