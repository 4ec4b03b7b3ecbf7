//! The halvings of each subnet's alpha. They follow the rule of TAO, but each subnet counts its own alpha.

use crate::amount;
use serde::Serialize;
use taonet_chain::{
    BlockContext, Hash,
    ledger::{
        emission::alpha_issuance,
        epochs, identities,
        subnets::{self, ROOT},
    },
    state::{Overlay, StateRead},
    step::{Payment, StepEvent, step_observed},
};
use taonet_subnets::{
    amount::MAX_SUPPLY,
    halving::{alpha_emission, halvings},
};
use taonet_support::layout::pastable;

/// The next halving of a subnet's alpha. Amounts are in base units.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct AlphaHalving {
    /// The subnet.
    pub netuid: u16,
    /// Its name.
    pub name: String,
    /// All its alpha, inside and outside the pool.
    pub issuance: u64,
    /// The alpha that a block emits for its participants.
    pub emission: u64,
    /// The issuance at which the next halving happens.
    pub threshold: u64,
    /// The number of blocks until then, at the present growth; `None` if there is none.
    pub blocks: Option<u64>,
    /// How much the next block adds to `issuance`, apart from what an epoch in it recycles.
    #[serde(skip)]
    pub(crate) growth: u64,
}

/// The issuance at which halving number `number` happens.
fn threshold(number: u32) -> u64 {
    MAX_SUPPLY - (MAX_SUPPLY >> number)
}

/// The alpha that a subnet emits in the next block, if it emits at all.
pub(crate) fn alpha_per_block(state: &dyn StateRead, netuid: u16) -> u64 {
    alpha_emission(alpha_issuance(state, netuid)).units()
}

/// The alpha that a subnet's epoch has recycled. It was set aside over many blocks, so it says nothing about one.
fn recycled_by_epoch(events: &[StepEvent], subnet: u16) -> u64 {
    let recycled = |event: &StepEvent| match event {
        StepEvent::Recycled { netuid, amount }
        | StepEvent::Paid {
            netuid,
            amount,
            payment: Payment::RootRecycled | Payment::Recycled | Payment::Withheld { recycled: true },
            ..
        } if *netuid == subnet => amount.units(),
        _ => 0,
    };
    events.iter().map(recycled).fold(0, u64::saturating_add)
}

/// The next halving of each subnet, after block `height`.
pub fn alpha_halvings(state: &dyn StateRead, height: u64) -> Vec<AlphaHalving> {
    // Run the next block on a copy of the state, to see how fast each subnet's issuance grows.
    let block = BlockContext { number: height.saturating_add(1), author: None, parent_hash: Hash::ZERO };
    let mut next = Overlay::new(state);
    let mut events: Vec<StepEvent> = Vec::new();
    step_observed(&mut next, &block, &epochs::run, &mut events);

    let of_subnet = |netuid| {
        let issuance = alpha_issuance(state, netuid).units();
        let threshold = threshold(halvings(issuance) + 1);
        let grown = alpha_issuance(&next, netuid).units().saturating_add(recycled_by_epoch(&events, netuid));
        let growth = grown.saturating_sub(issuance);
        let blocks = (growth > 0).then(|| threshold.saturating_sub(issuance).div_ceil(growth));
        let name = identities::subnet_name(state, netuid);
        let emission = alpha_per_block(state, netuid);
        AlphaHalving { netuid, name, issuance, emission, threshold, blocks, growth }
    };

    subnets::netuids(state).into_iter().filter(|netuid| *netuid != ROOT).map(of_subnet).collect()
}

/// Says so if a subnet emits less than one alpha in a block.
pub fn halved_note(state: &dyn StateRead, netuid: u16) -> Option<String> {
    let count = halvings(alpha_issuance(state, netuid).units());
    (count > 0 && netuid != ROOT).then(|| {
        pastable(format!(
            "note: subnet {netuid} emits {} α per block instead of 1 α, because its emission halved at an issuance \
             of {} α (see `taonet explain halving`)",
            amount(alpha_per_block(state, netuid)),
            amount(threshold(count))
        ))
    })
}
