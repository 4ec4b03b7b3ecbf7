//! What a claim of root dividends brings, and what it costs. Amounts are in rao.

use crate::{Record, baskets::Shares, worth::if_sold};
use serde::Serialize;
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, BlockContext, Body, Call, Event, Hash, fees, ledger::params, query, state::StateRead,
};
use taonet_subnets::amount::Tao;

/// A claim that a coldkey could make now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Claim {
    /// What the dividends sell for.
    pub proceeds: u64,
    /// The fee of the transaction.
    pub fee: u64,
}

impl Claim {
    /// One claim from all baskets in which `coldkey` has these `shares`.
    pub fn of_baskets(state: &dyn StateRead, coldkey: &AccountId, shares: &[Shares]) -> Claim {
        let proceeds = shares.iter().map(|held| held.claim).sum();
        Claim { proceeds, fee: fee(state, coldkey, BTreeSet::new()) }
    }

    /// A claim from these subnets, under a runtime without baskets.
    pub fn of_subnets(state: &dyn StateRead, coldkey: &AccountId, subnets: BTreeSet<u16>) -> Claim {
        let stakes = query::account(state, coldkey).stakes;
        let chosen = stakes.iter().filter(|stake| subnets.contains(&stake.netuid));
        let proceeds = chosen.map(|stake| if_sold(state, stake.netuid, stake.claimable.units())).sum();
        Claim { proceeds, fee: fee(state, coldkey, subnets) }
    }

    /// Whether the claim brings more than it costs.
    pub const fn is_worthwhile(&self) -> bool {
        self.proceeds > self.fee
    }
}

/// The fee of the call `claim_root`.
fn fee(state: &dyn StateRead, coldkey: &AccountId, subnets: BTreeSet<u16>) -> u64 {
    let body = Body {
        signer: *coldkey,
        nonce: 0,
        genesis: Hash::ZERO,
        valid_from: 0,
        valid_until: u64::MAX,
        tip: Tao::ZERO,
        call: Call::ClaimRoot { subnets },
    };
    let block = BlockContext { number: 0, author: None, parent_hash: Hash::ZERO };
    let settings = params::settings(state);

    let entries = fees::cost_of_entries(state, &block, &body).units;
    let for_entries = settings.limits.fee_per_cost.saturating_mul(entries);
    fees::due(state, &settings, &body).saturating_add(for_entries).units()
}

/// Whether an event reports a claim that has paid `coldkey` from a basket.
pub fn is_claim_of(event: &Event, coldkey: &AccountId) -> bool {
    matches!(event, Event::BasketClaimed { coldkey: claimant, .. } if claimant == coldkey)
}

/// The fees of a block's transactions with which `coldkey` has claimed. A proxy pays its own fee, so that is left out.
pub fn fees_paid(record: &Record, coldkey: &AccountId) -> u64 {
    let all = record.block.transactions.iter().zip(&record.receipts);
    let own = all.filter(|(transaction, _)| transaction.body.signer == *coldkey).map(|(_, receipt)| receipt);
    own.filter(|receipt| receipt.events(&record.events).iter().any(|event| is_claim_of(event, coldkey)))
        .map(|receipt| receipt.fee.units())
        .sum()
}
