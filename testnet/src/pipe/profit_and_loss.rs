//! What each coldkey has paid and earned on a subnet since the genesis. Amounts are in base units.
//!
//! The caller calls `add_genesis` first. Then it calls `add_epoch` for each epoch, and `add_transactions` for each
//! block. `sim.rs` does so as it makes blocks, and `past.rs` goes through the whole chain for each request.
//! `worth::if_sold` is the TAO that a sale of some alpha would yield in the given state.
//!
//! Rules:
//! 1. Purchases, sales and prices come from the events of transactions, and the rewards of epochs from their
//!    [`Payout`].
//! 2. Stake of the genesis, and stake that moves without touching a balance, counts at its worth at that time.
//! 3. A fee belongs to no subnet, so a coldkey's row on each subnet has all its fees.

use serde_json::{Value, json};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Event,
    ledger::{collateral, neurons, stakes},
    state::StateRead,
};
use taonet_explain::{
    Record,
    payout::{Payout, all_stakes},
    whole, worth,
};

/// The totals of one coldkey on one subnet.
#[derive(Clone, Copy, Default)]
struct Sums {
    /// The TAO paid to register neurons or the subnet.
    paid: u64,
    /// The TAO spent on stake.
    staked: u64,
    /// The TAO value of the stake that came from the genesis or by a move, minus that of the stake moved away.
    brought: i128,
    /// The alpha from emissions and from customers' payments.
    earned: u64,
    /// The TAO received for sold stake.
    sold: u64,
}

#[derive(Clone, Default)]
pub(super) struct Results {
    /// By netuid and coldkey.
    sums: BTreeMap<(u16, AccountId), Sums>,
    /// The fees that each account has paid, and the prices that belong to no subnet.
    fees: BTreeMap<AccountId, u64>,
}

/// The alpha of each coldkey on a subnet. A coldkey that owns a neuron but has no stake is included with 0.
fn holdings(state: &dyn StateRead, netuid: u16) -> BTreeMap<AccountId, u64> {
    let owners =
        neurons::neurons(state, netuid).into_iter().filter_map(|neuron| stakes::owner(state, &neuron.hotkey));
    let mut all: BTreeMap<AccountId, u64> = owners.map(|coldkey| (coldkey, 0)).collect();
    for ((_, coldkey), alpha) in all_stakes(state, netuid) {
        *all.entry(coldkey).or_default() += alpha;
    }
    all
}

/// The account that paid a transaction's fee in TAO. Returns `None` if the fee was paid with alpha.
fn fee_payer(signer: AccountId, events: &[Event]) -> Option<AccountId> {
    let mut payer = signer;
    for event in events {
        match event {
            Event::FeePaidBy { who } => payer = *who,
            Event::TransactionFeePaidWithAlpha { .. } => return None,
            _ => {}
        }
    }
    Some(payer)
}

impl Results {
    fn of(&mut self, netuid: u16, coldkey: AccountId) -> &mut Sums {
        self.sums.entry((netuid, coldkey)).or_default()
    }

    pub(super) fn add_genesis(&mut self, state: &dyn StateRead, netuid: u16) {
        for (coldkey, alpha) in holdings(state, netuid) {
            self.of(netuid, coldkey).brought = worth::if_sold(state, netuid, alpha).into();
        }
    }

    pub(super) fn add_epoch(&mut self, netuid: u16, payout: &Payout) {
        for ((_, coldkey), alpha) in &payout.stakes {
            self.of(netuid, *coldkey).earned += alpha;
        }
    }

    /// Counts the fees and the trades of a block's transactions.
    pub(super) fn add_transactions(&mut self, record: &Record) {
        for (transaction, receipt) in record.block.transactions.iter().zip(&record.receipts) {
            let mut events = receipt.events(&record.events);
            if let Some(payer) = fee_payer(transaction.body.signer, events) {
                *self.fees.entry(payer).or_default() += receipt.fee.units();
            }

            while !events.is_empty() {
                let consumed = self.add_first(events);
                events = &events[consumed..];
            }
        }
    }

    /// Counts the first of a transaction's remaining events, together with the following ones that belong to it.
    /// Returns how many events it has consumed.
    fn add_first(&mut self, events: &[Event]) -> usize {
        // The patterns rely on the order in which a call emits its events. The pattern for a move must stay ahead
        // of the one for a plain sale, because both begin with `StakeRemoved`.
        match *events {
            // The chain reports a move of stake as a sale and a purchase, but no balance changes.
            [
                Event::StakeRemoved { coldkey: from, netuid: origin, tao_out, .. },
                Event::StakeAdded { coldkey: to, netuid: destination, tao_in, .. },
                Event::StakeMoved { .. }
                | Event::StakeSwapped { .. }
                | Event::StakeTransferred { .. }
                | Event::StakeAndHotkeyTransferred { .. },
                ..,
            ] => {
                self.of(origin, from).brought -= i128::from(tao_out.units());
                self.of(destination, to).brought += i128::from(tao_in.units());
                return 3;
            }
            // A miner's collected payment is staked at once. It counts as earned, and not as a purchase.
            [Event::PaymentCollected { .. }, Event::StakeAdded { coldkey, netuid, alpha_out, .. }, ..] => {
                self.of(netuid, coldkey).earned += alpha_out.units();
                return 2;
            }
            [Event::StakeAdded { coldkey, netuid, tao_in, .. }, ..] => {
                self.of(netuid, coldkey).staked += tao_in.units();
            }
            [Event::StakeRemoved { coldkey, netuid, tao_out, .. }, ..] => {
                self.of(netuid, coldkey).sold += tao_out.units();
            }
            // The price of a registration belongs to its subnet. Any other price counts as a fee.
            [Event::PricePaid { who, amount }, ..] => {
                let subnet = events.iter().find_map(|event| match event {
                    Event::NeuronRegistered { netuid, .. } | Event::NetworkAdded { netuid, .. } => {
                        Some(*netuid)
                    }
                    _ => None,
                });
                match subnet {
                    Some(netuid) => self.of(netuid, who).paid += amount.units(),
                    None => *self.fees.entry(who).or_default() += amount.units(),
                }
            }
            // The netuid may be used again, and the new subnet starts from zero.
            [Event::NetworkRemoved { netuid }, ..] => self.sums.retain(|(of, _), _| *of != netuid),
            [Event::ColdkeySwapped { old_coldkey, new_coldkey }, ..] => {
                let renamed = |key: AccountId| if key == old_coldkey { new_coldkey } else { key };
                self.sums =
                    self.sums.iter().map(|((netuid, key), sums)| ((*netuid, renamed(*key)), *sums)).collect();
                let fees = self.fees.remove(&old_coldkey).unwrap_or(0);
                *self.fees.entry(new_coldkey).or_default() += fees;
            }
            _ => {}
        }

        1
    }

    /// The rows of a subnet, in TAO and alpha.
    pub(super) fn json(
        &self,
        state: &dyn StateRead,
        netuid: u16,
        name: impl Fn(&AccountId) -> String,
    ) -> Value {
        // Include the coldkeys that had stake or a neuron earlier, but have none now.
        let mut held = holdings(state, netuid);
        for (_, coldkey) in self.sums.keys().filter(|(of, _)| *of == netuid) {
            held.entry(*coldkey).or_default();
        }

        let note = worth::note(state, netuid).unwrap_or_default();
        let row = |(coldkey, alpha): (AccountId, u64)| {
            let Sums { paid, staked, brought, earned, sold } =
                self.sums.get(&(netuid, coldkey)).copied().unwrap_or_default();
            let paid = paid + self.fees.get(&coldkey).copied().unwrap_or(0);
            let [worth, earned_worth] = [alpha, earned].map(|alpha| worth::if_sold(state, netuid, alpha));
            let gain = i128::from(worth + sold) - i128::from(paid + staked) - brought;

            json!({
                "name": name(&coldkey), "coldkey": coldkey, "paid": whole(paid), "staked": whole(staked),
                "brought": brought as f64 / 1e9, "earned": whole(earned), "earned_worth": whole(earned_worth),
                "sold": whole(sold), "alpha": whole(alpha), "worth": whole(worth), "gain": gain as f64 / 1e9,
                "collateral": whole(collateral::total(state, netuid, &coldkey).units()), "note": note,
            })
        };
        held.into_iter().map(row).collect()
    }
}
