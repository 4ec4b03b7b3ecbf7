//! Explains the stake of a coldkey: what the coldkey paid, what a sale would yield, and the causes of the gain or loss.
//!
//! Rules:
//! 1. The chain does not store what a coldkey paid, so the explanation adds up the events that the node keeps. Stake
//!    that existed at genesis counts as bought at the genesis price.
//! 2. The value of a stake is found by simulating the sale of the whole stake on a copy of the pool, in several
//!    orders if it is too large for one.
//! 3. The gain is `sale + received - paid`. It is split by cause into the fields of [`Position`] that begin with
//!    `from_`. On root, the fees of claims count too. Other transaction fees do not.
//!
//! `stake` needs the events in the order in which the chain emitted them, because it reads some of them together with
//! their neighbours. `EVENTS` tells the caller which kinds to fetch. To handle another event here, add it there too.

mod daily;
mod depth;

pub use daily::{BLOCKS_PER_DAY, DailyRewards};
pub use depth::Depth;

use super::{Names, worth::sell_all};
use serde::Serialize;
use std::{cmp::Reverse, collections::BTreeSet};
use taonet_chain::{
    AccountId, Event,
    event::EventKind,
    ledger::{identities, params, pools, stakes, subnets},
    query::{self, Price, StakeInfo},
    state::StateRead,
};
use taonet_subnets::{amount::Alpha, pool::Pool};

/// The variant indices of the events that [`stake`] reads.
pub const EVENTS: [u8; 13] = [
    EventKind::StakeAdded.number(),
    EventKind::StakeRemoved.number(),
    EventKind::StakeMoved.number(),
    EventKind::StakeTransferred.number(),
    EventKind::AlphaRecycled.number(),
    EventKind::AlphaBurned.number(),
    EventKind::NetworkRemoved.number(),
    EventKind::ColdkeySwapped.number(),
    EventKind::PaymentCollected.number(),
    EventKind::StakeAndHotkeyTransferred.number(),
    EventKind::BasketStakedIn.number(),
    EventKind::BasketClaimed.number(),
    EventKind::EpochRan.number(),
];

/// How many of the largest trades of other coldkeys are listed.
const NAMED_TRADES: usize = 3;

/// What is known of the chain's past.
#[derive(Clone, Copy)]
pub struct History<'a> {
    /// The genesis, if `events` reach back to it.
    pub genesis: Option<Start<'a>>,
    /// The [`EVENTS`] with their blocks, oldest first.
    pub events: &'a [(u64, Event)],
    /// The rao that the coldkey has paid in fees to claim root dividends.
    pub claim_fees: u64,
}

/// The genesis of a chain.
#[derive(Clone, Copy)]
pub struct Start<'a> {
    /// Its height, which is above 0 in a fork.
    pub height: u64,
    /// Its state.
    pub state: &'a dyn StateRead,
}

/// The stake of a coldkey. Amounts are in base units.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Stake {
    /// The name of the coldkey.
    pub name: String,
    /// Whether the node still has all trades of the coldkey. If old events were pruned, the alpha from the pruned
    /// trades counts as a reward.
    pub complete: bool,
    /// The subnets on which the coldkey has or had stake.
    pub subnets: Vec<Position>,
    /// The dissolved subnets on which the coldkey had traded: the netuid, the block of the dissolution, and the TAO
    /// that the coldkey had paid there.
    pub dissolved: Vec<(u16, u64, u64)>,
}

/// The stake of a coldkey on one subnet.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Position {
    /// The subnet.
    pub netuid: u16,
    /// The name of the subnet.
    pub name: String,
    /// Whether the coldkey owns the subnet, so that its rewards include the owner's cut.
    pub is_owner: bool,
    /// The name of each hotkey, and the alpha that is staked with it.
    pub hotkeys: Vec<(String, u64)>,
    /// The trades of the coldkey, oldest first. Stake that existed at genesis appears as [`Kind::Received`].
    pub trades: Vec<StakeChange>,
    /// The TAO that the coldkey spent on all purchases, plus `was_given`.
    pub paid: u64,
    /// The TAO that the coldkey received from all sales, plus `gave_away`.
    pub received: u64,
    /// The value of the stake that it got from other coldkeys or at genesis, at that time.
    pub was_given: u64,
    /// The value of the stake that it transferred to other coldkeys, at that time.
    pub gave_away: u64,
    /// The current price, in rao for one alpha.
    pub price: u64,
    /// The TAO that selling the whole stake would yield now.
    pub sale: u64,
    /// Whether the chain would refuse this sale, because trading is off on the subnet.
    #[serde(skip)]
    pub is_trading_off: bool,
    /// The number of orders that this sale needs; 0 if the pool would pay nothing.
    pub orders: u32,
    /// The TAO that selling the whole stake would yield if all other stakers sold first.
    pub sale_as_last: u64,
    /// `sale + received - paid`, less the fees of claims.
    pub gain: i64,
    /// Alpha that the coldkey did not buy: emission, and payments from customers.
    pub rewards_alpha: i64,
    /// The value of `rewards_alpha` at the current price. This and the next three parts are `None` if the price is so
    /// high that they do not fit into 64 bits.
    pub from_rewards: Option<i64>,
    /// The gain or loss from price changes since the coldkey's trades.
    pub from_price: Option<i64>,
    /// The loss from alpha that the coldkey burned or recycled.
    pub from_destroyed: Option<i64>,
    /// The loss from the price impact and the fee of the sale.
    pub from_selling: Option<i64>,
    /// The gain because the pool has become deeper, so that the sale moves the price less. `None` until
    /// [`Position::add_depth`] has taken it out of `from_selling`.
    pub from_depth: Option<i64>,
    /// How the depth has changed.
    pub depth: Option<Depth>,
    /// On root, the loss from the fees of claims.
    pub from_claim_fees: i64,
    /// The rewards of a day. `None` if nothing is staked, no epoch has paid it yet, or the rewards are unknown.
    pub per_day: Option<DailyRewards>,
    /// The TAO that other coldkeys have spent on alpha since this coldkey's first trade.
    pub others_bought: u64,
    /// The TAO that other coldkeys have received for alpha since this coldkey's first trade.
    pub others_sold: u64,
    /// The largest trades of other coldkeys in that period.
    pub largest: Vec<StakeChange>,
}

/// A change of a stake.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct StakeChange {
    /// The change's block.
    pub block: u64,
    /// The subnet.
    pub netuid: u16,
    /// The coldkey.
    pub coldkey: AccountId,
    /// The name of the coldkey.
    pub name: String,
    /// The change's kind.
    pub kind: Kind,
    /// The alpha, fee included.
    pub alpha: u64,
    /// The TAO, fee included. If the alpha was transferred instead of traded, this is the alpha's value at that time.
    pub tao: u64,
    /// Whether a pool has traded. A gift of stake on another subnet is traded too, by a sale and a purchase.
    #[serde(skip)]
    is_traded: bool,
}

impl StakeChange {
    /// The change as the pool saw it, if it was a trade.
    fn as_trade(&self) -> Option<StakeChange> {
        let kind = if matches!(self.kind, Kind::Bought | Kind::Received) { Kind::Bought } else { Kind::Sold };
        self.is_traded.then(|| StakeChange { kind, ..self.clone() })
    }
}

/// The kind of a change. A transfer of stake counts as `Gave` and `Received`, and stake in the genesis counts as
/// `Received`.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    Bought,
    Sold,
    Received,
    Gave,
    Destroyed,
}

/// Explains the stake of a coldkey in `state`.
pub fn stake(state: &dyn StateRead, history: &History<'_>, coldkey: &AccountId, names: &Names) -> Stake {
    let History { genesis, events, .. } = *history;
    let original = key_in_block(events, coldkey, 0);
    let start = genesis.map_or(0, |genesis| genesis.height);
    let first = genesis.map_or_default(|genesis| query::account(genesis.state, &original).stakes);
    let received = |stake: &StakeInfo| {
        trade(start, stake.netuid, original, Kind::Received, stake.alpha, stake.worth.units())
    };
    let mut trades: Vec<StakeChange> = first.iter().map(received).collect();

    // Replay the events. The list has the trades of all coldkeys, because they all move the price.
    let mut dissolved = Vec::new();
    let mut remaining = events.iter();
    while let Some((block, event)) = remaining.next() {
        if matches!(event, Event::PaymentCollected { alpha, .. } if !alpha.is_zero()) {
            // A miner has collected a customer's payment, and the next event converts that payment to alpha. Skip that
            // event, so that the alpha counts as a reward instead of a purchase.
            remaining.next();
        }
        if let Event::NetworkRemoved { netuid } = event {
            let keys = [*coldkey, key_in_block(events, coldkey, *block)];
            let own =
                || trades.iter().filter(|trade| trade.netuid == *netuid && keys.contains(&trade.coldkey));
            if own().next().is_some() {
                dissolved.push((*netuid, *block, sum(own(), &[Kind::Bought]).tao));
            }
        }
        record(&mut trades, *block, event);
    }

    // One position for each subnet on which the coldkey has stake or has traded.
    let mut held = query::account(state, coldkey).stakes;
    held.retain(|stake| !stake.alpha.is_zero());
    let traded = trades.iter().filter(|trade| trade.coldkey == *coldkey).map(|trade| trade.netuid);
    let netuids: BTreeSet<u16> = held.iter().map(|stake| stake.netuid).chain(traded).collect();
    let position = |netuid| {
        let held = held.iter().filter(|stake| stake.netuid == netuid);
        let hotkeys = held.map(|stake| (names.of(&stake.hotkey), stake.alpha.units())).collect();
        let name = identities::subnet_name(state, netuid);
        let is_owner = subnets::subnet(state, netuid).is_some_and(|subnet| subnet.owner == Some(*coldkey));
        let mut position = Position { netuid, name, is_owner, hotkeys, ..Position::default() };
        position.add_trades(&trades, coldkey, names);
        position.add_values(state);
        if netuid == subnets::ROOT {
            position.from_claim_fees = difference(0, history.claim_fees);
            position.gain = position.gain.saturating_add(position.from_claim_fees);
        }
        position.per_day = daily::daily_rewards(&position, state, history, coldkey);
        position
    };

    let subnets = netuids.into_iter().map(position).collect();
    Stake { name: names.of(coldkey), complete: genesis.is_some(), subnets, dissolved }
}

/// Follows coldkey swaps backwards, to the key that held the stake of `coldkey` at the start of a block.
pub fn key_in_block(events: &[(u64, Event)], coldkey: &AccountId, block: u64) -> AccountId {
    let mut key = *coldkey;
    for (_, event) in events.iter().rev().take_while(|(height, _)| *height >= block) {
        if let Event::ColdkeySwapped { old_coldkey, new_coldkey } = event
            && *new_coldkey == key
        {
            key = *old_coldkey;
        }
    }
    key
}

fn trade(block: u64, netuid: u16, coldkey: AccountId, kind: Kind, alpha: Alpha, tao: u64) -> StakeChange {
    let is_traded = matches!(kind, Kind::Bought | Kind::Sold);
    StakeChange { block, netuid, coldkey, name: String::new(), kind, alpha: alpha.units(), tao, is_traded }
}

/// Applies an event to the trades of all accounts.
fn record(trades: &mut Vec<StakeChange>, block: u64, event: &Event) {
    match *event {
        Event::StakeAdded { coldkey, tao_in, alpha_out, netuid, .. } => {
            trades.push(trade(block, netuid, coldkey, Kind::Bought, alpha_out, tao_in.units()));
        }
        Event::StakeRemoved { coldkey, tao_out, alpha_in, netuid, fee, .. } => {
            let alpha = alpha_in.saturating_add(fee);
            trades.push(trade(block, netuid, coldkey, Kind::Sold, alpha, tao_out.units()));
        }
        Event::AlphaBurned { coldkey, amount, netuid, .. }
        | Event::AlphaRecycled { coldkey, amount, netuid, .. } => {
            trades.push(trade(block, netuid, coldkey, Kind::Destroyed, amount, 0));
        }
        Event::StakeMoved { coldkey, origin_netuid, destination_netuid, .. } => {
            relabel_move(trades, coldkey, coldkey, origin_netuid == destination_netuid);
        }
        Event::StakeTransferred {
            origin_coldkey,
            destination_coldkey,
            origin_netuid,
            destination_netuid,
            ..
        }
        | Event::StakeAndHotkeyTransferred {
            origin_coldkey,
            destination_coldkey,
            origin_netuid,
            destination_netuid,
            ..
        } => {
            relabel_move(trades, origin_coldkey, destination_coldkey, origin_netuid == destination_netuid);
        }
        Event::NetworkRemoved { netuid } => trades.retain(|trade| trade.netuid != netuid),
        Event::ColdkeySwapped { old_coldkey, new_coldkey } => {
            for trade in trades.iter_mut().filter(|trade| trade.coldkey == old_coldkey) {
                trade.coldkey = new_coldkey;
            }
        }
        _ => {}
    }
}

/// Corrects the last trades after a move of stake, which the chain has reported as a sale and a purchase. Within one
/// subnet, nothing was traded. Between two coldkeys, the move is a gift.
fn relabel_move(trades: &mut Vec<StakeChange>, from: AccountId, to: AccountId, is_within_subnet: bool) {
    // There is no purchase if the sale has brought too little to stake.
    let has_purchase = trades.last().is_some_and(|trade| trade.kind == Kind::Bought);
    let sale = trades.len().saturating_sub(1 + usize::from(has_purchase));

    if from != to {
        for (trade, kind) in trades[sale..].iter_mut().zip([Kind::Gave, Kind::Received]) {
            trade.kind = kind;
            trade.is_traded = !is_within_subnet;
        }
    } else if is_within_subnet {
        trades.truncate(sale);
    }
}

/// The sum of several trades.
#[derive(Default)]
struct Volume {
    alpha: u64,
    tao: u64,
}

/// Adds up the trades that have one of these kinds.
fn sum<'t>(trades: impl IntoIterator<Item = &'t StakeChange>, kinds: &[Kind]) -> Volume {
    let mut total = Volume::default();
    for trade in trades.into_iter().filter(|trade| kinds.contains(&trade.kind)) {
        total.alpha = total.alpha.saturating_add(trade.alpha);
        total.tao = total.tao.saturating_add(trade.tao);
    }
    total
}

/// `more - less`, limited to the range of `i64`.
fn difference(more: u64, less: u64) -> i64 {
    (i128::from(more) - i128::from(less)).clamp(i64::MIN.into(), i64::MAX.into()) as i64
}

impl Position {
    /// Fills in the coldkey's own trades, and what others have traded since the first of them.
    fn add_trades(&mut self, all: &[StakeChange], coldkey: &AccountId, names: &Names) {
        let here = all.iter().filter(|trade| trade.netuid == self.netuid);
        let since_first = here.skip_while(|trade| trade.coldkey != *coldkey);
        let (own, others): (Vec<_>, Vec<_>) = since_first.partition(|trade| trade.coldkey == *coldkey);
        let mut others = Vec::from_iter(others.into_iter().filter_map(StakeChange::as_trade));
        others.sort_by_key(|trade| Reverse(trade.tao));

        self.others_bought = sum(&others, &[Kind::Bought]).tao;
        self.others_sold = sum(&others, &[Kind::Sold]).tao;
        let named = |trade: &StakeChange| StakeChange { name: names.of(&trade.coldkey), ..trade.clone() };
        self.largest = others.iter().take(NAMED_TRADES).map(named).collect();
        self.trades = own.into_iter().map(named).collect();
    }

    /// Fills in what the stake is worth, and splits the gain by cause. The trades must already be known.
    fn add_values(&mut self, state: &dyn StateRead) {
        let pool = subnets::state_of(state, self.netuid).unwrap_or_default().pool;
        let pricing = pools::pricing(state, self.netuid);
        let held: u64 = self.hotkeys.iter().map(|(_, alpha)| alpha).sum();

        // Sell on two copies of the pool: in one alone, and in the other after everybody else.
        let staked: u64 =
            stakes::share_pools(state, self.netuid).iter().map(|(_, shares)| shares.value.units()).sum();
        let mut alone = pool;
        let mut after_others = pool;
        sell_all(&mut after_others, staked.saturating_sub(held), pricing);
        let sale = sell_all(&mut alone, held, pricing);
        self.sale = sale.tao;
        self.is_trading_off =
            self.netuid != subnets::ROOT && !params::subnet(state, self.netuid).subtoken_enabled;
        self.orders = sale.orders;
        self.sale_as_last = sell_all(&mut after_others, held, pricing).tao;

        let acquired = sum(&self.trades, &[Kind::Bought, Kind::Received]);
        let disposed = sum(&self.trades, &[Kind::Sold, Kind::Gave, Kind::Destroyed]);
        self.paid = acquired.tao;
        self.received = disposed.tao;
        self.was_given = sum(&self.trades, &[Kind::Received]).tao;
        self.gave_away = sum(&self.trades, &[Kind::Gave]).tao;
        self.price = Price::from(pool.price()).rao;
        self.gain = difference(self.sale.saturating_add(disposed.tao), acquired.tao);

        // Alpha that no trade explains is a reward.
        self.rewards_alpha = difference(held.saturating_add(disposed.alpha), acquired.alpha);
        if let Some([rewards, price, destroyed, selling]) = self.split_gain(&pool, held) {
            self.from_rewards = Some(rewards);
            self.from_price = Some(price);
            self.from_destroyed = Some(destroyed);
            self.from_selling = Some(selling);
        }
    }

    /// The parts of the gain, in the order of their fields. `None` if one of them overflows.
    fn split_gain(&self, pool: &Pool, held: u64) -> Option<[i64; 4]> {
        let worth = |alpha| i64::try_from(pool.worth(Alpha::new(alpha)).units()).ok();
        let rewards = worth(self.rewards_alpha.unsigned_abs())? * self.rewards_alpha.signum();
        let destroyed = -worth(sum(&self.trades, &[Kind::Destroyed]).alpha)?;
        let selling = i64::try_from(self.sale).ok()? - worth(held)?;

        // The rest of the gain comes from the price.
        let price = [rewards, destroyed, selling].into_iter().try_fold(self.gain, i64::checked_sub)?;
        Some([rewards, price, destroyed, selling])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::{DevOptions, Genesis, memory::MemoryChain};
    use taonet_subnets::amount::Tao;

    #[test]
    fn only_own_purchases_in_the_current_subnet_count_as_paid() {
        let state = MemoryChain::new(&Genesis::dev(DevOptions::default())).expect("the preset builds").state;
        let me = AccountId([1; 32]);
        let old = AccountId([2; 32]);
        let netuid = 1;
        let tao = Tao::new(5);
        let alpha = Alpha::new(4);
        let fee = Tao::ZERO;
        let buys =
            |coldkey| Event::StakeAdded { coldkey, hotkey: me, tao_in: tao, alpha_out: alpha, netuid, fee };
        let table = [
            (buys(old), buys(me), 5),
            (Event::PaymentCollected { netuid, payer: old, payee: me, amount: tao, fee, alpha }, buys(me), 0),
            (buys(me), Event::NetworkRemoved { netuid }, 0),
            (buys(old), Event::ColdkeySwapped { old_coldkey: old, new_coldkey: me }, 5),
        ];
        for (first, second, paid) in table {
            let events = [(1, first), (1, second)];
            let history = History { genesis: None, events: &events, claim_fees: 0 };
            let explained = stake(&state, &history, &me, &Names::default());
            assert_eq!(explained.subnets.iter().map(|one| one.paid).sum::<u64>(), paid, "{events:?}");
        }
    }
}
