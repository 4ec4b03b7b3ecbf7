//! Who receives the alpha of an epoch.
//!
//! An epoch runs before the transactions of its block. So an observer of the block step sees what it pays, and no
//! trade or claim is mistaken for a reward.

use crate::{
    block::BlockContext,
    crypto::{AccountId, Hash},
    ledger::{epochs, params, stakes, subnets},
    state::{Overlay, StateRead},
    step::{Payment, StepEvent, StepObserver, step_observed},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;

/// The payments of one epoch. Amounts are in base units.
#[derive(Clone, Debug, Default, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
pub struct Payout {
    /// The payments above 0, by the hotkey that earned them.
    pub payments: BTreeMap<Option<AccountId>, Vec<(Payment, u64)>>,
    /// By hotkey and coldkey: how much these payments have added to the stake.
    pub stakes: BTreeMap<(AccountId, AccountId), u64>,
}

/// Whether a payment becomes somebody's stake at once.
pub fn is_received(payment: Payment) -> bool {
    match payment {
        Payment::OwnerCut | Payment::Incentive | Payment::Take | Payment::Stakers | Payment::RootTake => true,
        Payment::Withheld { .. } | Payment::RootStakers | Payment::RootRecycled | Payment::Recycled => false,
    }
}

/// Whether a payment is an incentive that the chain burns or recycles.
pub fn is_withheld(payment: Payment) -> bool {
    matches!(payment, Payment::Withheld { .. })
}

impl Payout {
    /// What a subnet pays in the block after `height`; `None` if it runs no epoch there.
    pub fn of_next_block(state: &dyn StateRead, height: u64, netuid: u16) -> Option<Payout> {
        let number = height.saturating_add(1);
        // Running a block step is expensive, so first ask the subnet's clock whether an epoch is due.
        let tempo = params::subnet(state, netuid).tempo;
        let mut clock = subnets::state_of(state, netuid)?.clock.counters(tempo);
        clock.limit_wait(number);
        if netuid == subnets::ROOT || !clock.due(number) {
            return None;
        }

        // Run the step on a copy of the state.
        let mut observer = PayoutObserver::new(state, Some(netuid));
        let block = BlockContext { number, author: None, parent_hash: Hash::ZERO };
        step_observed(&mut Overlay::new(state), &block, &epochs::run, &mut observer);
        observer.payouts.remove(&netuid)
    }

    /// The sum of some kinds of payments for a hotkey.
    pub fn sum(&self, hotkey: AccountId, counts: impl Fn(Payment) -> bool) -> u64 {
        let own = self.payments.get(&Some(hotkey)).into_iter().flatten();
        own.filter(|(payment, _)| counts(*payment)).map(|(_, alpha)| alpha).sum()
    }
}

/// Collects the payouts of one block step.
pub struct PayoutObserver<'a> {
    before: &'a dyn StateRead,
    /// The subnet to observe; `None` for all.
    only: Option<u16>,
    /// By netuid.
    pub payouts: BTreeMap<u16, Payout>,
}

impl<'a> PayoutObserver<'a> {
    /// `before` is the state before the step.
    pub fn new(before: &'a dyn StateRead, only: Option<u16>) -> PayoutObserver<'a> {
        PayoutObserver { before, only, payouts: BTreeMap::new() }
    }
}

impl StepObserver for PayoutObserver<'_> {
    fn note(&mut self, event: StepEvent) {
        match event {
            StepEvent::Took { netuid, .. } if self.only.is_none_or(|only| only == netuid) => {
                self.payouts.insert(netuid, Payout::default());
            }
            StepEvent::Paid { netuid, payment, hotkey, amount } if !amount.is_zero() => {
                if let Some(payout) = self.payouts.get_mut(&netuid) {
                    payout.payments.entry(hotkey).or_default().push((payment, amount.units()));
                }
            }
            _ => {}
        }
    }

    fn after_epochs(&mut self, state: &dyn StateRead) {
        for (netuid, payout) in &mut self.payouts {
            // Keep only the stakes that have grown, and by how much.
            let before = all_stakes(self.before, *netuid);
            payout.stakes = all_stakes(state, *netuid);
            payout.stakes.retain(|keys, alpha| {
                *alpha = alpha.saturating_sub(before.get(keys).copied().unwrap_or(0));
                *alpha > 0
            });
        }
    }
}

/// The stakes of a subnet by hotkey and coldkey, without those of baskets.
pub fn all_stakes(state: &dyn StateRead, netuid: u16) -> BTreeMap<(AccountId, AccountId), u64> {
    let all = stakes::of_subnet(state, netuid)
        .into_iter()
        .filter(|((_, coldkey), _)| !stakes::is_of_basket(coldkey));
    all.map(|(keys, alpha)| (keys, alpha.units())).collect()
}
