//! How simulated validators and miners get answers: by a validator permit, or by paying for them.
//!
//! Payments use real channels and vouchers ([`taonet_chain::roles::payments`]). One thing differs from real processes:
//! a question takes no time here, so a customer cannot wait for its deposit. A validator therefore fills its channels
//! before its paid rounds, and a miner answers without the purchase once.

use super::{Actor, BlockView, Miner, Neurons, Request};
use taonet_chain::{
    AccountId, Call, Keypair,
    call::Voucher,
    ledger::channels::Channel,
    roles::{
        Neuron, Subnet,
        payments::{ChannelView, DEFAULT_MAX_PRICE, SPARE_MINERS, customer_key, order_budget},
    },
};
use taonet_subnets::{
    amount::Tao,
    neurons::{Uid, registry::AnyMiner, task::Order},
};

/// All miners after one block.
pub(super) struct Market<'a> {
    pub(super) subnets: &'a mut [Neurons],
    pub(super) view: BlockView<'a>,
    /// The deposits of customers are added here.
    pub(super) requests: &'a mut Vec<Request>,
    /// The miners that wait for a purchase. They sell nothing meanwhile, so purchases cannot form a cycle.
    pub(super) buying: Vec<AccountId>,
}

/// A round of one validator.
pub(super) struct Round<'a> {
    pub(super) netuid: u16,
    pub(super) subnet: &'a Subnet,
    pub(super) validator: AccountId,
    /// The key with which the validator pays, if it ever does.
    pub(super) payer: Option<Keypair>,
    pub(super) is_paid: bool,
    pub(super) challenge: &'a str,
}

impl Market<'_> {
    /// The answer of a miner to a validator, if it comes in time.
    pub(super) fn ask(&mut self, round: &Round<'_>, uid: Uid) -> Option<String> {
        let Round { netuid, subnet, validator, challenge, .. } = *round;
        let Neuron { hotkey, incentive, .. } = *subnet.neurons.get(usize::from(uid))?;
        let payment = round.payer.as_ref().and_then(|payer| self.pay(payer, netuid, hotkey, challenge));
        if let Some(payment) = payment.filter(|_| round.is_paid && incentive > 0)
            && let Some(answer) = self.sell(payment, challenge)
        {
            return Some(answer);
        }
        let (miner, timeout_ms) = self.miner(netuid, hotkey)?;
        miner.role.admit(subnet.asker(&validator)).ok()?;
        let questions = miner.questions.entry(validator).or_default();
        *questions += 1;
        if !miner.policy.answers(*questions, timeout_ms) {
            return None;
        }
        let (name, mut method) = miner.methods.remove_entry(miner.policy.method_at(subnet.height))?;
        let key = miner.key.clone();
        let answer = self.answer(&key, &mut *method, challenge, None);
        self.miner(netuid, hotkey)?.0.methods.insert(name, method);
        answer
    }

    /// A miner that is online, and how long others wait for it.
    fn miner(&mut self, netuid: u16, hotkey: AccountId) -> Option<(&mut Miner, u64)> {
        let neurons = &mut self.subnets[usize::from(netuid) - 1];
        let miner = &mut neurons.miners[*neurons.positions.get(&hotkey)?];
        (!miner.policy.is_offline(self.view.height)).then_some((miner, neurons.timeout_ms))
    }

    fn answer(
        &mut self,
        hotkey: &Keypair,
        method: &mut dyn AnyMiner,
        challenge: &str,
        paid: Option<Tao>,
    ) -> Option<String> {
        let orders = method.orders(challenge).ok()?;
        self.buying.push(hotkey.account());
        let bought: Vec<_> =
            orders.iter().map(|order| self.buy(hotkey, order, order_budget(paid, orders.len()))).collect();
        self.buying.pop();
        if paid.is_some() && bought.contains(&None) {
            return None;
        }
        method.answer(challenge, &bought).ok()
    }

    /// Buys one answer for a miner.
    fn buy(&mut self, buyer: &Keypair, order: &Order, mut budget: Tao) -> Option<String> {
        let netuid = self.subnets.iter().find(|neurons| neurons.name == order.subnet)?.netuid;
        let (subnet, payer) = (Subnet::read(self.view.state, self.view.height, netuid)?, customer_key(buyer));
        subnet.sellers(Some(buyer.account())).iter().take(1 + SPARE_MINERS).find_map(|seller| {
            let payment = self.pay(&payer, netuid, seller.hotkey, &order.challenge)?;
            budget = budget.checked_sub(payment.2)?;
            self.sell(payment, &order.challenge)
        })
    }

    /// The voucher for one question; `None` if the price is too high, or if the channel needs a deposit first.
    fn pay(&mut self, payer: &Keypair, netuid: u16, payee: AccountId, challenge: &str) -> Option<Payment> {
        let channel = Channel { payer: payer.account(), payee, netuid };
        let view = ChannelView::read(self.view.state, self.view.height, 0, channel);
        let (price, last) = self.miner(netuid, payee)?.0.seller.offer(&view);
        if price > DEFAULT_MAX_PRICE || self.buying.contains(&payee) {
            return None;
        }
        let voucher = view.pay(payer, last.as_ref(), price, challenge.as_bytes());
        let Some(amount) = view.deposit_for(voucher.total) else { return Some((view, voucher, price)) };
        let call = Call::Transfer { to: channel.account(), amount };
        self.requests.push(Request { actor: Actor::Customer, key: payer.clone(), call });
        None
    }

    /// The answer of a miner to a customer, from a copy of its method.
    fn sell(&mut self, (view, voucher, price): Payment, challenge: &str) -> Option<String> {
        let (miner, timeout_ms) = self.miner(view.channel.netuid, view.channel.payee)?;
        miner.seller.accept(&view, voucher, challenge.as_bytes()).ok()?;
        let mut method = miner.methods.get(miner.policy.customers_at(view.height))?.clone();
        let (key, is_in_time) = (miner.key.clone(), miner.policy.slow_ms <= timeout_ms);
        self.answer(&key, &mut *method, challenge, Some(price)).filter(|_| is_in_time)
    }
}

/// A voucher with its channel, and the price that it pays.
type Payment = (ChannelView, Voucher, Tao);
