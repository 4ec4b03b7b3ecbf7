//! Who receives the alpha of an epoch.
//!
//! An epoch runs before the transactions of its block. So the block step alone, on a copy of the state before that
//! block, shows what the epoch pays, and no trade is mistaken for pay.

use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, BlockContext, Hash,
    ledger::{baskets::ESCROW, epochs, params, stakes, subnets},
    state::{Overlay, StateRead},
    step::{Payment, StepEvent, step_observed},
};

/// The payments of one epoch. Amounts are in base units.
#[derive(Clone, Debug, Default)]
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
        Payment::Withheld { .. } | Payment::RootStakers | Payment::RootRecycled => false,
    }
}

/// Whether a payment is an incentive that the chain burns or recycles.
pub fn is_withheld(payment: Payment) -> bool {
    matches!(payment, Payment::Withheld { .. })
}

impl Payout {
    /// What a subnet pays in the block after `height`; `None` if it runs no epoch there.
    pub fn of_next_block(state: &dyn StateRead, height: u64, netuid: u16) -> Option<Payout> {
        let (number, tempo) = (height + 1, params::subnet(state, netuid).tempo);
        let mut clock = subnets::state_of(state, netuid)?.clock.counters(tempo);
        clock.limit_wait(number);
        if netuid == subnets::ROOT || !clock.due(number) {
            return None;
        }
        let (mut after, mut steps) = (Overlay::new(state), Vec::<StepEvent>::new());
        let block = BlockContext { number, author: None, parent_hash: Hash::ZERO };
        step_observed(&mut after, &block, &epochs::run, &mut steps);
        if subnets::state_of(&after, netuid)?.clock.last_step_block != number {
            return None;
        }
        let mut payout = Payout { payments: BTreeMap::new(), stakes: all_stakes(&after, netuid) };
        let mut unearned = all_stakes(state, netuid);
        for step in steps {
            match step {
                StepEvent::Paid { netuid: of, payment, hotkey, amount }
                    if of == netuid && !amount.is_zero() =>
                {
                    payout.payments.entry(hotkey).or_default().push((payment, amount.units()));
                }
                StepEvent::Claimed { coldkey, paid } => {
                    for kept in paid.iter().filter(|one| one.netuid == netuid && one.sold_for.is_none()) {
                        *unearned.entry((kept.hotkey, coldkey)).or_default() += kept.amount.units();
                    }
                }
                _ => {}
            }
        }
        payout.stakes.retain(|keys, alpha| {
            *alpha = alpha.saturating_sub(unearned.get(keys).copied().unwrap_or(0));
            *alpha > 0
        });
        Some(payout)
    }

    /// The sum of some kinds of payments for a hotkey.
    pub fn sum(&self, hotkey: AccountId, counts: impl Fn(Payment) -> bool) -> u64 {
        let own = self.payments.get(&Some(hotkey)).into_iter().flatten();
        own.filter(|(payment, _)| counts(*payment)).map(|(_, alpha)| alpha).sum()
    }
}

/// The stakes of a subnet by hotkey and coldkey, without those of baskets.
pub fn all_stakes(state: &dyn StateRead, netuid: u16) -> BTreeMap<(AccountId, AccountId), u64> {
    let mut all = BTreeMap::new();
    for (hotkey, _) in stakes::share_pools(state, netuid) {
        let stakers =
            stakes::stakers(state, netuid, &hotkey).into_iter().filter(|(coldkey, _)| *coldkey != ESCROW);
        all.extend(stakers.map(|(coldkey, alpha)| ((hotkey, coldkey), alpha.units())));
    }
    all
}
