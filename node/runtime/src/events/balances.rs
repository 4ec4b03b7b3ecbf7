//! The events of the pallet `Balances`, and those of new and removed accounts.
//!
//! Rules:
//! 1. On the public network every movement of TAO has an event. Here they are derived from the receipts: fees,
//!    transfers, staking, prices, the value of an Ethereum transaction, and the emission of the block.
//! 2. Whether a movement creates or removes an account follows from the balances before the block.
//!
//! Deviation: receipts do not have the amounts of these movements, so they have no events: the author's part of a sale
//! of alpha, claims of root dividends, the refunds of a dissolved subnet, payments by contracts, and the features that
//! only this network has.

use super::{Records, table::Public};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Event,
    ethereum::WEI_PER_RAO,
    ledger::{
        accounts::{self, EXISTENTIAL_DEPOSIT, subnet_account},
        subnets,
    },
    state::StateRead,
};

/// Follows the balances through a block.
pub(super) struct Balances<'a> {
    before: Option<&'a dyn StateRead>,
    after: &'a dyn StateRead,
    author: Option<AccountId>,
    /// The accounts that the block has touched so far. A balance is `None` if it is not known.
    touched: BTreeMap<AccountId, Option<u64>>,
}

impl<'a> Balances<'a> {
    pub(super) fn new(
        parent: Option<(&'a dyn StateRead, AccountId)>,
        after: &'a dyn StateRead,
    ) -> Balances<'a> {
        let (before, author) = parent.unzip();
        Balances { before, after, author, touched: BTreeMap::new() }
    }

    /// The new TAO of the block, which goes to the accounts of the subnets.
    pub(super) fn emission(&mut self, records: &mut Records) {
        let Some(before) = self.before else { return };
        let mut deposits = Vec::new();
        for (netuid, subnet) in subnets::states(self.after) {
            let Some(old) = subnets::state_of(before, netuid) else { continue };
            let bought = subnet.totals.tao_bought.saturating_sub(old.totals.tao_bought);
            let injected = subnet.totals.tao_injected.saturating_sub(old.totals.tao_injected);
            deposits.extend([bought, injected].map(|amount| (subnet_account(netuid), amount.units())));
        }
        let amount = deposits.iter().fold(0u64, |sum, (_, amount)| sum.saturating_add(*amount));
        if amount > 0 {
            records.add(&Public::Issued { amount });
        }
        for (who, amount) in deposits {
            self.deposit(records, who, amount);
        }
    }

    /// Adds the events of one call, together with the movements that they imply.
    pub(super) fn call(&mut self, records: &mut Records, events: &[Event]) {
        let (mut is_trade, mut heir, mut seller) = (true, None, None);
        for event in events {
            match *event {
                Event::StakeMoved { origin_netuid, destination_netuid, .. }
                | Event::StakeSwapped { origin_netuid, destination_netuid, .. } => {
                    is_trade = origin_netuid != destination_netuid;
                }
                Event::StakeTransferred {
                    origin_netuid, destination_netuid, destination_coldkey, ..
                } => {
                    (is_trade, heir) = (origin_netuid != destination_netuid, Some(destination_coldkey));
                }
                Event::NetworkAdded { netuid, .. } | Event::NeuronRegistered { netuid, .. } => {
                    seller = Some(subnet_account(netuid));
                }
                _ => {}
            }
        }
        // A price is paid before anything else happens. The price of a key swap is destroyed.
        for event in events {
            match (event, seller) {
                (&Event::PricePaid { who, amount }, Some(to)) => self.pay(records, who, to, amount.units()),
                (&Event::PricePaid { who, amount }, None) => self.withdraw(records, who, amount.units()),
                _ => {}
            }
        }
        for event in events {
            match *event {
                Event::Transfer { from, to, amount } => self.shift(records, from, to, amount.units()),
                Event::Funded { account, amount } => self.deposit(records, account, amount.units()),
                Event::StakeAdded { coldkey, netuid, tao_in, fee, .. } if is_trade => {
                    self.pay(records, coldkey, subnet_account(netuid), tao_in.units());
                    self.author
                        .inspect(|author| self.pay(records, subnet_account(netuid), *author, fee.units()));
                }
                Event::StakeRemoved { coldkey, netuid, tao_out, .. } if is_trade => {
                    self.pay(records, subnet_account(netuid), coldkey, tao_out.units());
                    heir.inspect(|heir| self.pay(records, coldkey, *heir, tao_out.units()));
                }
                Event::ColdkeySwapped { old_coldkey, new_coldkey } => {
                    let all = self.balance(old_coldkey).unwrap_or_default();
                    self.pay(records, old_coldkey, new_coldkey, all);
                }
                _ => {}
            }
            records.convert(event);
        }
    }

    /// The value of an Ethereum transaction that succeeded, in wei.
    pub(super) fn value_of_message(
        &mut self,
        records: &mut Records,
        from: AccountId,
        wei: u128,
        events: &[Event],
    ) {
        if let Some(Event::EthereumExecuted { to, .. }) = events.last() {
            let amount = u64::try_from(wei / u128::from(WEI_PER_RAO)).unwrap_or(u64::MAX);
            self.pay(records, from, to.account(), amount);
        }
    }

    /// Ends a transaction whose fee was withdrawn. As on the public network, the payer's refund is reported even
    /// though it is 0.
    pub(super) fn fee(&mut self, records: &mut Records, payer: AccountId, amount: u64) {
        if amount > 0 {
            records.add(&Public::Deposit { who: payer, amount: 0 });
            self.author.inspect(|author| self.deposit(records, *author, amount));
        }
    }

    pub(super) fn withdraw(&mut self, records: &mut Records, who: AccountId, amount: u64) {
        if amount > 0 {
            self.debit(records, who, amount);
            records.add(&Public::Withdraw { who, amount });
        }
    }

    fn deposit(&mut self, records: &mut Records, who: AccountId, amount: u64) {
        if amount > 0 && self.credit(records, who, amount) {
            records.add(&Public::Deposit { who, amount });
        }
    }

    fn pay(&mut self, records: &mut Records, from: AccountId, to: AccountId, amount: u64) {
        if amount > 0 && from != to {
            self.shift(records, from, to, amount);
            records.add(&Public::Transfer { from, to, amount });
        }
    }

    fn shift(&mut self, records: &mut Records, from: AccountId, to: AccountId, amount: u64) {
        if amount > 0 && from != to {
            self.debit(records, from, amount);
            self.credit(records, to, amount);
        }
    }

    fn debit(&mut self, records: &mut Records, account: AccountId, amount: u64) {
        let is_gone = accounts::balance(self.after, &account).is_zero();
        let balance = self.balance(account);
        *balance = balance.and_then(|balance| balance.checked_sub(amount));
        if let Some(dust) = balance.filter(|left| *left < EXISTENTIAL_DEPOSIT.units()) {
            // If the account exists after the block, a movement without an event may have kept it alive.
            *balance = is_gone.then_some(0);
            if is_gone {
                records.add(&Public::KilledAccount { account });
            }
            if is_gone && dust > 0 {
                records.add(&Public::DustLost { account, amount: dust });
            }
        }
    }

    /// Returns `false` if the amount is too small to create the account.
    fn credit(&mut self, records: &mut Records, account: AccountId, amount: u64) -> bool {
        let balance = self.balance(account);
        if *balance == Some(0) {
            if amount < EXISTENTIAL_DEPOSIT.units() {
                return false;
            }
            records.add(&Public::NewAccount { account });
            records.add(&Public::Endowed { account, free_balance: amount });
        }
        *balance = balance.map(|balance| balance.saturating_add(amount));
        true
    }

    fn balance(&mut self, account: AccountId) -> &mut Option<u64> {
        let before = self.before;
        self.touched.entry(account).or_insert_with(|| Some(accounts::balance(before?, &account).units()))
    }
}
