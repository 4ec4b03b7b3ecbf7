//! How customers pay for answers and how miners accept payments. The simulator and real processes share this code.
//!
//! Rules:
//! 1. For each question, a customer signs a *voucher* that states the total owed to the miner so far. The new total is
//!    the previous total plus the price. The customer keeps no records: the miner shows the last voucher, and the
//!    customer verifies its own signature on that voucher. A miner that takes a voucher and does not answer gains only
//!    the price of one question.
//! 2. A miner accepts a voucher only if the *channel* (the customer's deposit for this miner) covers it and is not
//!    closing. So the miner can collect every voucher that it accepts.
//! 3. A miner collects (redeems) its vouchers shortly before each epoch. It never waits longer than one tempo after
//!    selling an answer.
//! 4. A development network starts a new *branch* each time it is reverted. Customers and miners ignore vouchers from
//!    other branches.
//! 5. A miner may buy answers from other miners to serve a customer. It then spends at most what the customer paid.
//!
//! A sale has three steps: the miner quotes with `Seller::offer`, the customer signs with `ChannelView::pay`, and the
//! miner checks the voucher with `Seller::accept`. After each block, the miner calls `Seller::due`, and then
//! `Seller::collect` for each payer that it returns. Nothing here changes the state: `collect` only returns the call,
//! which `extensions/channels` executes.

use super::Subnet;
use crate::{
    call::{Call, Voucher},
    crypto::{AccountId, Domain, Hash, Keypair},
    extensions::channels::collection_fee,
    ledger::{accounts, channels::Channel, params},
    params::SubnetParams,
    state::StateRead,
};
use std::collections::BTreeMap;
use taonet_subnets::amount::Tao;

/// The price of an answer, unless the miner's policy sets a price: 0.001 TAO.
pub const DEFAULT_PRICE: Tao = Tao::new(1_000_000);

/// The most that a customer pays for an answer, unless it sets another limit: 0.01 TAO.
pub const DEFAULT_MAX_PRICE: Tao = Tao::new(10_000_000);

/// The minimum amount that a customer deposits when it tops up a channel: 0.1 TAO.
const DEPOSIT: Tao = Tao::new(100_000_000);

/// How many more miners a customer tries when the best ones do not answer.
pub const SPARE_MINERS: usize = 2;

/// The maximum number of payers whose last voucher a miner keeps. That many vouchers take about a megabyte. Only a
/// valid payment creates an entry.
const MAX_PAYERS: usize = 4_096;

/// How many blocks before an epoch a miner collects its vouchers.
const LEAD: u64 = 3;

/// The key with which a neuron pays for answers. The key is derived from the hotkey's secret, so others cannot tell
/// which hotkey it belongs to.
pub fn customer_key(hotkey: &Keypair) -> Keypair {
    Keypair::from_seed(Hash::of_value(Domain::SEED, &("customer", hotkey.seed())).0)
}

/// The maximum price that a miner pays for each answer that it buys from other miners. `orders` is the number of
/// answers that it buys for one question. `paid` is what the customer paid for that question, or `None` if a validator
/// asked the question.
pub fn order_budget(paid: Option<Tao>, orders: usize) -> Tao {
    paid.map_or(Tao::MAX, |paid| Tao::new(paid.units() / orders.max(1) as u64))
}

/// The state of a channel after a given block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct ChannelView {
    pub channel: Channel,
    pub genesis: Hash,
    pub branch: u32,
    pub height: u64,
    pub balance: Tao,
    pub collected: Tao,
    /// The first block in which the payer can withdraw the balance, if the channel is closing.
    pub closes_at: Option<u64>,
    /// The transaction fee for collecting a voucher.
    pub fee: Tao,
}

impl ChannelView {
    /// Reads a channel from the state after `height`.
    pub fn read(state: &dyn StateRead, height: u64, branch: u32, channel: Channel) -> ChannelView {
        let (collected, closes_at) = channel.read(state);
        let genesis = params::settings(state).genesis;
        let fee = collection_fee(state);
        let balance = accounts::balance(state, &channel.account());
        ChannelView { channel, genesis, branch, height, balance, collected, closes_at, fee }
    }

    /// Signs the voucher that pays `price` for the request `question`. `last` is the voucher that the miner showed.
    pub fn pay(&self, payer: &Keypair, last: Option<&Voucher>, price: Tao, question: &[u8]) -> Voucher {
        // The miner supplies `last`, so it counts only if it has the payer's own signature.
        let total = self.total(last.filter(|last| self.is_valid(last))).saturating_add(price);
        let branch = self.branch;
        let question = Hash::of(Domain::QUESTION, question);
        let bytes = self.channel.signed_bytes(self.genesis, branch, total, question);
        Voucher { branch, total, question, signature: payer.sign(Domain::VOUCHER, &bytes) }
    }

    /// The amount that the payer should deposit before signing a voucher for `total`; `None` if the channel already
    /// holds enough.
    pub fn deposit_for(&self, total: Tao) -> Option<Tao> {
        let missing = total.saturating_sub(self.collected).saturating_sub(self.balance);
        (!missing.is_zero()).then_some(missing.max(DEPOSIT))
    }

    /// The total that the payer has promised so far, given its last voucher. It is at least what has been collected.
    fn total(&self, last: Option<&Voucher>) -> Tao {
        last.map_or(self.collected, |last| last.total.max(self.collected))
    }

    /// Whether the payer has signed this voucher for this channel, network and branch.
    fn is_valid(&self, voucher: &Voucher) -> bool {
        voucher.branch == self.branch && self.channel.verifies(self.genesis, voucher)
    }

    /// The smallest amount that can be collected.
    fn minimum(&self) -> Tao {
        self.fee.saturating_add(accounts::EXISTENTIAL_DEPOSIT)
    }
}

/// The payments of one miner.
#[derive(Clone, Debug)]
pub struct Seller {
    price: Tao,
    /// The shortest tempo that the miner has seen. The miner collects at least once every `tempo` blocks, so that it is
    /// paid before a channel closes. Closing takes two tempos. The current tempo would not be a safe interval, because
    /// a payer may have started closing when the tempo was shorter. The initial value is the default tempo, because the
    /// chain uses the default after a subnet is dissolved.
    tempo: u64,
    /// What the miner remembers about each payer.
    vouchers: BTreeMap<AccountId, LastPayment>,
}

/// The last payment of one payer.
#[derive(Clone, Copy, Debug)]
struct LastPayment {
    voucher: Voucher,
    /// The height of the last attempt to collect. Before the first attempt, the height of the payer's first purchase.
    since: u64,
}

impl Seller {
    /// Creates a seller that charges `price`, or [`DEFAULT_PRICE`] if `price` is `None`.
    pub fn new(price: Option<Tao>) -> Seller {
        let tempo = SubnetParams::default().tempo.into();
        Seller { price: price.unwrap_or(DEFAULT_PRICE), tempo, vouchers: BTreeMap::new() }
    }

    /// Returns the price of an answer, together with the payer's last voucher. The price is always high enough to cover
    /// the fee for collecting the payment.
    pub fn offer(&self, view: &ChannelView) -> (Tao, Option<Voucher>) {
        let last = self.vouchers.get(&view.channel.payer).map(|payment| payment.voucher);
        (self.price.max(view.minimum()), last.filter(|last| last.branch == view.branch))
    }

    /// Accepts a voucher for the request `question`.
    ///
    /// # Errors
    /// What is wrong with the payment, and what the payer should do.
    pub fn accept(
        &mut self,
        view: &ChannelView,
        voucher: Voucher,
        question: &[u8],
    ) -> Result<(), &'static str> {
        let (price, last) = self.offer(view);

        if view.closes_at.is_some() {
            return Err("the channel is closing; finish closing it, then fund it again");
        }
        if voucher.total < view.total(last.as_ref()).saturating_add(price) {
            return Err("the voucher's total is too low; it must cover the previous total plus the price");
        }
        if view.deposit_for(voucher.total).is_some() {
            return Err("the channel is underfunded; transfer more TAO to its account");
        }
        if voucher.question != Hash::of(Domain::QUESTION, question) || !view.is_valid(&voucher) {
            return Err("invalid voucher; sign it for this request, channel, network and branch");
        }
        if last.is_none() && self.vouchers.len() >= MAX_PAYERS {
            return Err("this miner has too many customers; try another miner");
        }

        // A further voucher does not postpone the next collection.
        let payment =
            self.vouchers.entry(view.channel.payer).or_insert(LastPayment { voucher, since: view.height });
        payment.voucher = voucher;
        Ok(())
    }

    /// The payers for which the miner should call [`Seller::collect`] after this block.
    pub fn due(&mut self, subnet: &Subnet) -> Vec<AccountId> {
        let now = subnet.height;
        let before_epoch = subnet.next_epoch.saturating_sub(LEAD);
        self.tempo = self.tempo.min(subnet.tempo);

        let mut payers = Vec::new();
        for (payer, LastPayment { since, .. }) in &mut self.vouchers {
            // After a development network was reverted, `since` can be in the future.
            let has_waited_a_tempo = now.abs_diff(*since) >= self.tempo.max(LEAD);
            let is_epoch_near = *since < before_epoch && now >= before_epoch;
            if has_waited_a_tempo || is_epoch_near {
                *since = now;
                payers.push(*payer);
            }
        }
        payers
    }

    /// The call that collects what a payer owes. The call converts the payment into alpha, at a price of at most 5 %
    /// above `alpha_price`. If nothing can be collected, the miner forgets the payer.
    pub fn collect(&mut self, view: &ChannelView, alpha_price: u64) -> Option<Call> {
        let Channel { payer, netuid, .. } = view.channel;
        let (_, last) = self.offer(view);

        // Collecting is worthwhile only if it brings more than its fee.
        let can_pay =
            |last: &Voucher| last.total.saturating_sub(view.collected).min(view.balance) >= view.minimum();
        let Some(voucher) = last.filter(can_pay) else {
            self.vouchers.remove(&payer);
            return None;
        };

        let limit = alpha_price.saturating_add(alpha_price / 20);
        Some(Call::CollectPayment { payer, netuid, voucher: Box::new(voucher), limit })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{account, dev_state, key};

    #[test]
    fn a_miner_has_at_most_4_096_payers() {
        let state = dev_state();
        let pay = |seller: &mut Seller, payer| {
            let channel = Channel { payer: account(payer), payee: account("//m1"), netuid: 1 };
            let view = ChannelView { balance: Tao::whole(1), ..ChannelView::read(&state, 1, 0, channel) };
            let (price, last) = seller.offer(&view);
            seller.accept(&view, view.pay(&key(payer), last.as_ref(), price, b"question"), b"question")
        };

        let mut seller = Seller::new(None);
        assert_eq!(pay(&mut seller, "//Bob"), Ok(()));

        let voucher = seller.vouchers[&account("//Bob")].voucher;
        for number in 1..4_095u16 {
            let mut payer = [0; 32];
            payer[..2].copy_from_slice(&number.to_be_bytes());
            seller.vouchers.insert(AccountId(payer), LastPayment { voucher, since: 1 });
        }

        assert_eq!(pay(&mut seller, "//Charlie"), Ok(()));
        assert_eq!(pay(&mut seller, "//Eve"), Err("this miner has too many customers; try another miner"));
        assert_eq!(pay(&mut seller, "//Bob"), Ok(()));
    }
}
