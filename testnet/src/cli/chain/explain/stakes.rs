//! `taonet explain stake`: what a coldkey's stakes cost and are worth, with its basket shares and its collateral.

use super::{Node, disagreement};
use crate::cli::{input::keys, output::CliError};
use serde_json::json;
use std::collections::BTreeSet;
use taonet_api::Client;
use taonet_chain::{AccountId, Event, Genesis, ledger::subnets, memory::MemoryChain, query};
use taonet_explain::{
    self as explain, Record, baskets,
    claim::{self, Claim},
    collateral,
    epoch::pay,
    screen,
    stake::{self, History, Position, Start},
};

impl Node {
    pub(super) fn stake(&self, account: Option<String>) -> Result<(), CliError> {
        let account = self.names.coldkey(account.or_else(keys::of_neuron).as_deref().unwrap_or("//Alice"))?;

        // An account without stakes may be a hotkey. In that case, explain the stakes of its owner.
        let info = self.read(|state| query::account(state, &account))?;
        let coldkey = if info.stakes.is_empty() { info.owner.unwrap_or(account) } else { account };

        let (first, events) = self.past_events(&stake::EVENTS)?;

        // If the events reach back to the first block, the genesis state completes the history.
        let file = Genesis::from_toml(&self.client.ask(Client::genesis)?.toml).map_err(disagreement)?;
        let is_complete = first <= file.height.saturating_add(1);
        let genesis = is_complete.then(|| MemoryChain::new(&file)).transpose().map_err(disagreement)?;
        let genesis = genesis.as_ref().map(|chain| Start { height: file.height, state: &chain.state });

        let claim_fees = self.claim_fees(&events, &coldkey)?;
        let history = History { genesis, events: &events, claim_fees };
        let names = self.names.all();
        let mut explained = self.read(|state| stake::stake(state, &history, &coldkey, &names))?;
        for position in &mut explained.subnets {
            self.add_depth(position, genesis, &events)?;
        }

        let state = self.client.state_after(self.height);
        let locked = collateral::collateral(&state, &coldkey, &names);
        let shares = baskets::shares(&state, &coldkey);
        let claim = (!shares.is_empty()).then(|| Claim::of_baskets(&state, &coldkey, &shares));
        let earning = pay::of_coldkey(&state, coldkey);
        let note = explained.subnets.iter().find_map(|subnet| explain::worth::note(&state, subnet.netuid));
        state.finish()?;

        let dissolutions = self.dissolutions(&events, &coldkey, &explained);
        let missing = self.shortfalls(&earning);

        let mut json = json!(explained);
        json["shortfalls"] = json!(missing.shortfalls);
        json["dissolutions"] = json!(dissolutions);
        json["baskets"] = json!(shares);
        json["claim"] = json!(claim);
        json["collateral"] = json!(locked);
        json["note"] = note.into();

        if let Some(note) = note {
            self.output.note(note);
        }
        self.output.result(&json, || {
            let stake = screen::stake(&explained, &dissolutions, (first, self.height));
            let mut text = screen::with_causes(&stake, &missing.sentences);
            if let Some(claim) = claim {
                let command = self.names.claim_command(&coldkey);
                text += "\n";
                text += &screen::shares(&shares, claim, &command, &|hotkey| names.of(hotkey));
            }
            text + &screen::collateral(&locked)
        });
        Ok(())
    }

    /// The fees that `coldkey` has paid for the claims among `events`.
    fn claim_fees(&self, events: &[(u64, Event)], coldkey: &AccountId) -> Result<u64, CliError> {
        let key_in = |block| stake::key_in_block(events, coldkey, block);
        let claims = events.iter().filter(|(_, event)| matches!(event, Event::BasketClaimed { .. }));
        let own = claims.filter(|(block, event)| claim::is_claim_of(event, &key_in(*block)));

        let mut fees = 0;
        for block in BTreeSet::from_iter(own.map(|(block, _)| *block)) {
            let raw = self.client.raw_block(block)?;
            let record = Record { block: raw.committed.block, receipts: raw.receipts, events: raw.events };
            fees += claim::fees_paid(&record, &key_in(block));
        }
        Ok(fees)
    }

    /// Compares the depth of a position's pool with its depth at the largest purchase. If the node no longer has the
    /// state of that block, the nearest epoch stands in for it. Without either, the position stays as it is.
    fn add_depth(
        &self,
        position: &mut Position,
        genesis: Option<Start<'_>>,
        events: &[(u64, Event)],
    ) -> Result<(), CliError> {
        let Some(purchase) = position.largest_purchase() else { return Ok(()) };
        if let Some(genesis) = genesis.filter(|genesis| genesis.height == purchase) {
            return self.read(|state| position.add_depth(state, genesis.state, purchase));
        }

        let since = if self.has_state(purchase)? {
            Some(purchase)
        } else {
            self.nearest_kept_epoch(position.netuid, purchase, events)?
        };
        let Some(since) = since else { return Ok(()) };

        let earlier = self.client.state_after(since);
        self.read(|state| position.add_depth(state, &earlier, since))?;
        Ok(earlier.finish()?)
    }

    /// The block of the subnet's epoch that is nearest to `block`, if the node has its state.
    fn nearest_kept_epoch(
        &self,
        netuid: u16,
        block: u64,
        events: &[(u64, Event)],
    ) -> Result<Option<u64>, CliError> {
        let created = self.read(|state| subnets::subnet(state, netuid).unwrap_or_default().registered_at)?;
        let epochs = events.iter().filter_map(|(epoch, event)| match event {
            Event::EpochRan { netuid: ran, .. } if *ran == netuid && *epoch > created => Some(*epoch),
            _ => None,
        });

        let Some(nearest) = epochs.min_by_key(|epoch| epoch.abs_diff(block)) else { return Ok(None) };
        Ok(self.has_state(nearest)?.then_some(nearest))
    }
}
