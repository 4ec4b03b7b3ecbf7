//! A customer buys answers from miners. `taonet ask` and the gateway are customers. Validators also use this module to
//! pay for answers, and miners use it to buy from other miners.
//!
//! Rules:
//! 1. The customer asks the miners with the highest incentive. If a miner does not answer, the customer asks the next
//!    miner. It tries at most [`SPARE_MINERS`] extra miners.
//! 2. The customer pays through a payment channel. If the channel has too little TAO, the customer makes a deposit and
//!    waits until the deposit is in a block.
//! 3. A payment is a *voucher*: the signed total that the miner may collect from the channel. For each question, the
//!    customer gives a miner only one voucher. If the miner refuses it, the customer does not sign another. So a
//!    missing answer costs at most the price of one question.
//! 4. The customer accepts an answer only if the miner has signed it.
//!
//! `Market` buys for a user and `Customer::supply` for a miner; both go through `Customer::buy`, which chooses the
//! miners. A validator chooses its miners itself, and calls `Customer::buy_from`. Read `Customer::trade` first: it is
//! one purchase, from the price offer to the receipt. `ChannelView` (in the crate `chain`) signs the voucher and
//! computes the deposit. The customer stores no totals: the miner's offer contains the last voucher.

use super::{
    chain::{self, Chain, GrpcChain, Neuron},
    json_text::JsonText,
    protocol::{
        MAX_BODY_BYTES, Offer, PAYMENT, Payment, Question, RECEIPT, Receipt, Reply, encode_header,
        may_connect, post, read_header,
    },
};
use futures::future::{join_all, try_join_all};
use serde::Serialize;
use serde_json::Value;
use std::{collections::BTreeMap, time::Duration};
use taonet_api::{
    ApiError, Client, ErrorName,
    api_error::{escaped, quoted},
};
use taonet_chain::{
    AccountId, Code, Keypair, Signature,
    call::Voucher,
    ledger::channels::Channel,
    roles::payments::{DEFAULT_MAX_PRICE, SPARE_MINERS, customer_key},
};
use taonet_subnets::{
    amount::Tao,
    neurons::{
        Uid,
        beliefs::{self, Belief, Beliefs, subnets::BuiltIn},
        task::{Order, Task},
    },
};
use tokio::{sync::Mutex, time::timeout};

/// One attempt to buy an answer from one miner.
#[derive(Clone, Debug, Default, Serialize)]
#[allow(missing_docs)]
pub struct Purchase {
    pub netuid: u16,
    pub uid: Uid,
    pub hotkey: AccountId,
    /// The miner's incentive, where `u16::MAX` means 100%.
    pub incentive: u16,
    /// The TAO that the customer deposited into the channel before this purchase.
    pub deposit: Tao,
    /// What the customer paid; zero if it sent no voucher.
    pub price: Tao,
    pub voucher: Option<Voucher>,
    /// The name of the method that the miner claims to have used.
    pub method: String,
    /// The answer. If there is no answer, `error` has the reason.
    pub answer: Option<Value>,
    pub error: Option<String>,
    /// The miner's signature over the voucher and the reply.
    pub signature: Option<Signature>,
}

impl Purchase {
    /// Parses the answer as beliefs, which are weighted guesses. The list is empty if the answer is missing or invalid.
    pub fn beliefs(&self) -> Vec<Belief> {
        self.answer.as_ref().and_then(|json| Beliefs::read_answer(&json.to_string()).ok()).unwrap_or_default()
    }
}

/// A purchase, and its answer as the miner wrote it. [`Purchase::answer`] cannot hold every number.
pub(super) struct Bought {
    pub(super) purchase: Purchase,
    pub(super) answer: Option<JsonText>,
}

/// An account that pays for answers.
pub(super) struct Customer<'c, C> {
    pub(super) chain: &'c C,
    key: Keypair,
    max_price: Tao,
    /// Held during `supply`. Purchases from the same miner must not overlap, because each voucher adds to the total of
    /// the previous voucher. `buy` and `buy_from` do not take this lock, so their callers must ensure that.
    buying: Mutex<Suppliers>,
}

impl<'c, C: Chain> Customer<'c, C> {
    /// Creates the customer that buys answers for a neuron. The customer's key is derived from the neuron's hotkey.
    pub(super) fn of_neuron(chain: &'c C, hotkey: &Keypair) -> Self {
        Customer { chain, key: customer_key(hotkey), max_price: DEFAULT_MAX_PRICE, buying: Mutex::default() }
    }

    /// Buys one answer on behalf of the miner with the hotkey `buyer`. This takes at most `time`, and costs at most
    /// `budget`.
    pub(super) async fn supply(
        &self,
        buyer: AccountId,
        order: &Order,
        budget: Tao,
        time: Duration,
    ) -> Option<String> {
        let buying = async {
            let mut suppliers = self.buying.lock().await;
            let subnet = suppliers.choose(&self.chain.names().await?, &order.subnet);
            self.buy(&Order { subnet, ..order.clone() }, 1, Some(buyer), budget, time).await
        };

        let purchases = timeout(time, buying).await.ok()?;
        let purchases =
            purchases.inspect_err(|error| tracing::warn!("failed to buy an answer: {error}")).ok()?;
        purchases.into_iter().find_map(|bought| Some(bought.answer?.as_str().to_owned()))
    }

    /// Buys up to `count` answers. Fails if no miner answers. The result lists failed attempts too. `buyer` is the
    /// hotkey of the miner that buys, or `None` for a user; a miner buys neither from itself nor from miners without
    /// incentive. `time` applies to each HTTP request. The budget holds only for a `count` of 1, because miners that
    /// are asked at once each get the whole rest of it.
    async fn buy(
        &self,
        order: &Order,
        count: usize,
        buyer: Option<AccountId>,
        budget: Tao,
        time: Duration,
    ) -> Result<Vec<Bought>, ApiError> {
        let (netuid, name) = find(&self.chain.names().await?, &order.subnet)?;
        let subnet = self.chain.subnet(netuid).await?;
        let is_dev = self.chain.is_dev().await?;
        let question = Question::new(order.task, netuid, &order.challenge, time);

        // Ask as many miners at once as answers are missing, the best first, until no miner is left.
        let miners = subnet.sellers(buyer).into_iter().filter(|miner| may_connect(miner, is_dev));
        let mut miners = miners.take(count + SPARE_MINERS);
        let mut purchases = Vec::new();
        let mut answers = 0;
        let mut paid = Tao::ZERO;
        loop {
            let limit = self.max_price.min(budget.saturating_sub(paid));
            let next = miners.by_ref().take(count - answers);
            let more = join_all(next.map(|miner| self.buy_from(miner, &question, limit))).await;
            if more.is_empty() {
                break;
            }

            answers += more.iter().filter(|bought| bought.answer.is_some()).count();
            paid = more.iter().fold(paid, |sum, bought| sum.saturating_add(bought.purchase.price));
            purchases.extend(more);
        }

        if answers > 0 {
            return Ok(purchases);
        }

        // Nobody has answered. The error of the best miner is the most useful one.
        let reason = purchases
            .first()
            .map(|best| &best.purchase)
            .and_then(|best| Some(format!("{}: {}", chain::name(&best.hotkey), best.error.as_ref()?)));
        let Some(reason) = reason else {
            let sentence = format!("no miner is running on `{}`, or none is ready yet", quoted(&name));
            let remedy =
                "Check the miners with `taonet status`. A network started with --bare has no miners.";
            return Err(ApiError::named(Code::NotFound, ErrorName::NoAnswer, sentence, remedy));
        };

        let sentence =
            format!("no miner on `{}` returned an answer ({paid} τ paid); {reason}", quoted(&name));
        let remedy = format!(
            "Check that the miners are running, then check the payer's balance, --max-price, and \
             `taonet subnets show {netuid}`."
        );
        Err(ApiError::named(Code::NotFound, ErrorName::NoAnswer, sentence, &remedy))
    }

    /// Buys the answer of one miner, if its price is at most `limit`.
    pub(super) async fn buy_from(&self, miner: &Neuron, question: &Question, limit: Tao) -> Bought {
        let Neuron { uid, hotkey, incentive, .. } = *miner;
        let mut purchase =
            Purchase { netuid: question.netuid, uid, hotkey, incentive, ..Purchase::default() };
        let question = Question { round: 0, payer: Some(self.key.account()), ..question.clone() };

        let answer = self.trade(miner, &question, limit, &mut purchase).await;
        purchase.error = answer.as_ref().err().map(|why| escaped(why, 200));
        Bought { purchase, answer: answer.ok() }
    }

    /// The steps of a purchase. What has been deposited and paid is written to `purchase`, even if a later step fails.
    async fn trade(
        &self,
        miner: &Neuron,
        question: &Question,
        limit: Tao,
        purchase: &mut Purchase,
    ) -> Result<JsonText, String> {
        // Ask for the price without the challenge. The challenge is sent later, together with the payment.
        let blank = Question { challenge: JsonText::default(), ..question.clone() }.body();
        let offer = Offer::read(&post(miner, Vec::new(), &blank, question.timeout(), MAX_BODY_BYTES).await?)?;
        if offer.price > limit {
            return Err(format!("its price of {} τ is above the limit of {limit} τ", offer.price));
        }

        let channel = Channel { payer: self.key.account(), payee: miner.hotkey, netuid: question.netuid };
        let view = self.chain.channel(channel).await.map_err(|error| error.to_string())?;
        if let Some(block) = view.closes_at {
            let command = chain::pastable("`taonet channel close`");
            return Err(format!("the channel is closing; run {command} again at block {block} or later"));
        }

        // The voucher raises the channel's total by the price. If the channel cannot cover that, deposit first.
        let body = question.body();
        let voucher = view.pay(&self.key, offer.last.as_ref(), offer.price, body.as_bytes());
        let mut height = view.height;
        if let Some(amount) = view.deposit_for(voucher.total) {
            let deposited = self.chain.deposit(channel, amount).await;
            height = deposited
                .map_err(|error| format!("{} failed to deposit into the channel: {error}", channel.payer))?;
            purchase.deposit = amount;
        }

        // From here on the price counts as paid, because the miner may collect it.
        purchase.price = offer.price;
        purchase.voucher = Some(voucher);
        let payment = vec![(PAYMENT, encode_header(&Payment { voucher, height }))];
        let response = post(miner, payment, &body, question.timeout(), MAX_BODY_BYTES).await?;

        // Accept the answer only with the miner's signature.
        let reply = Reply::read(&response)?;
        let receipt = read_header::<Receipt>(response.headers(), RECEIPT);
        let receipt = receipt.filter(|receipt| receipt.verifies(&miner.hotkey, &voucher, response.body()));
        purchase.signature = Some(receipt.ok_or("the miner did not sign its answer")?.signature);
        purchase.method = reply.label();
        purchase.answer = Some(reply.answer.read().map_err(|error| format!("invalid answer: {error}"))?);
        Ok(reply.answer)
    }
}

/// Finds a subnet by its netuid or name. Fails if several subnets have that name. Names need not be unique, because
/// owners choose them freely.
fn find(subnets: &[(u16, String)], wanted: &str) -> Result<(u16, String), ApiError> {
    let fits = |(netuid, name): &&(u16, String)| wanted.parse().map_or(name == wanted, |n: u16| n == *netuid);
    if subnets.iter().filter(fits).count() > 1 {
        let sentence = format!("several subnets have the name `{}`", quoted(wanted));
        return Err(ApiError::invalid(sentence, "Use the netuid shown by `taonet subnets list`."));
    }

    subnets.iter().find(fits).cloned().ok_or_else(|| {
        let names: Vec<String> = subnets.iter().take(16).map(|(_, name)| quoted(name)).collect();
        let remedy = format!(
            "Use one of: {}. For other built-in subnets, use `taonet up --subnets`.",
            names.join(", ")
        );
        ApiError::not_found(format!("the network has no subnet `{}`", quoted(wanted)), &remedy)
    })
}

/// Maps names to the netuids of the subnets from which a miner buys. Two subnets may have the same name, and a miner
/// cannot ask a user which one is meant. So the miner picks the oldest subnet, and keeps that choice even if another
/// subnet takes the name later.
#[derive(Default)]
struct Suppliers(BTreeMap<String, u16>);

impl Suppliers {
    /// Chooses a subnet with this name, and returns its netuid as text. If no subnet has this name, returns the name
    /// unchanged. `subnets` must be sorted by age, the oldest first.
    fn choose(&mut self, subnets: &[(u16, String)], name: &str) -> String {
        // The earlier choice wins if it still has the name. Otherwise the first, which is the oldest.
        let named = subnets.iter().filter(|subnet| subnet.1 == name).map(|subnet| subnet.0);
        let Some(chosen) = named.min_by_key(|netuid| self.0.get(name) != Some(netuid)) else {
            return name.to_owned();
        };

        self.0.insert(name.to_owned(), chosen);
        chosen.to_string()
    }
}

/// How many answers a user buys, and at what maximum price.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct BuyerArgs {
    /// How many miners to buy from in each subnet, starting with the best
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=16))]
    pub miners: u8,
    /// Skip miners that charge more than this for an answer
    #[arg(long, value_name = "TAO", default_value_t = DEFAULT_MAX_PRICE)]
    pub max_price: Tao,
}

/// Buys answers from the subnets of a network for a user.
pub struct Market {
    pub(super) chain: GrpcChain,
    key: Keypair,
    args: BuyerArgs,
}

impl Market {
    /// Creates a market on the network of `client`. The account of `key` pays for the answers.
    pub fn new(client: Client, key: Keypair, args: BuyerArgs) -> Market {
        Market { chain: GrpcChain::with_payer(vec![client], &key, &key), key, args }
    }

    /// Resolves a list of netuids, such as `3+2`, to pairs of netuid and name. On a development network the list may
    /// also contain names, such as `see+hear`.
    pub async fn subnets(&self, list: &str) -> Result<Vec<(u16, String)>, ApiError> {
        let all = self.chain.names().await?;

        let mut found = Vec::new();
        for wanted in list.split('+') {
            let subnet = find(&all, wanted)?;
            if wanted.parse::<u16>().is_err() && !self.chain.is_dev().await? {
                let sentence = format!(
                    "subnet names work only on development networks, because any owner can name a subnet `{}`",
                    quoted(wanted)
                );
                return Err(ApiError::invalid(sentence, "Use the netuid."));
            }
            if found.contains(&subnet) {
                return Err(ApiError::invalid(
                    format!("`{}` is listed twice", quoted(wanted)),
                    "Remove the duplicate.",
                ));
            }

            found.push(subnet);
        }
        Ok(found)
    }

    /// Buys answers from the best miners of a subnet. Fails if none answers.
    pub async fn buy(&self, order: &Order) -> Result<Vec<Purchase>, ApiError> {
        let key = self.key.clone();
        let max_price = self.args.max_price;
        let customer = Customer { chain: &self.chain, key, max_price, buying: Mutex::default() };

        let all = customer
            .buy(order, self.args.miners.into(), None, Tao::MAX, super::protocol::MAX_WORK_TIME)
            .await?;
        Ok(all.into_iter().map(|bought| bought.purchase).collect())
    }

    /// Buys beliefs (weighted guesses) from subnets, and combines them. Within a subnet, the miners' beliefs are
    /// averaged, weighted by incentive. The averages of the subnets are then multiplied.
    ///
    /// If there are several subnets, each input must have one part per subnet, separated by spaces.
    pub async fn beliefs(
        &self,
        subnets: &[(u16, String)],
        questions: &[beliefs::Question],
    ) -> Result<(Vec<Belief>, Vec<Purchase>), ApiError> {
        // Give each subnet its part of every question. A built-in subnet's input is checked before anything is paid.
        let mut orders = Vec::new();
        for (index, (netuid, name)) in subnets.iter().enumerate() {
            let parts: Vec<_> =
                questions.iter().map(|question| question.part(index, subnets.len())).collect();
            let check = |part: &beliefs::Question| match BuiltIn::named(name) {
                Some(subnet) => subnet.check(&part.input),
                None => Ok(()),
            };
            parts.iter().try_for_each(check).map_err(|error| {
                let remedy = format!("Run `taonet ask {name} --json` to see an example of valid input.");
                ApiError::invalid(format!("invalid input for `{name}`: {error}"), &remedy)
            })?;
            orders.push(Order::new::<Beliefs>(&netuid.to_string(), &parts));
        }

        let purchases = try_join_all(orders.iter().map(|order| self.buy(order))).await?;

        let mut combined = vec![Belief::default(); questions.len()];
        for (index, purchases) in purchases.iter().enumerate() {
            // Add 1 to each incentive. Before the first epoch all incentives are 0, and all miners then count equally.
            let answers: Vec<_> = purchases
                .iter()
                .map(|purchase| (purchase.beliefs(), u32::from(purchase.incentive) + 1))
                .collect();
            for (at, belief) in combined.iter_mut().enumerate() {
                let mean =
                    Belief::mean(answers.iter().filter_map(|(all, weight)| Some((all.get(at)?, *weight))));
                *belief = if index == 0 { mean } else { belief.product(&mean) };
            }
        }

        Ok((combined, purchases.concat()))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_subnet_cannot_cut_a_miner_off_from_its_supplier_by_its_name() {
        let mut suppliers = super::Suppliers::default();
        for (names, chosen) in
            [(["a", "see", "see"], "2"), (["see", "see", "see"], "2"), (["a", "b", "see"], "3")]
        {
            let subnets: Vec<_> = (1..).zip(names.map(str::to_owned)).collect();
            assert_eq!(suppliers.choose(&subnets, "see"), chosen, "{names:?}");
        }
    }

    #[test]
    fn a_subnet_cannot_take_the_customers_of_another_by_its_name() {
        let subnets = [(1, "text".to_owned()), (2, "text".to_owned())];
        assert!(super::find(&subnets, "text").is_err());
        assert_eq!(super::find(&subnets, "2").ok().as_ref(), subnets.last());
    }
}
