//! The rewards of a stake per day.
//!
//! Rewards come in epochs, and an epoch pays for all blocks since the one before it, even to stake that is newer. So
//! the rewards are divided by the blocks of those epochs, and not by the age of the stake.

use super::{History, Kind, Position, key_in_block};
use crate::{baskets, worth::if_sold};
use serde::Serialize;
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Event,
    ledger::{
        neurons, stakes,
        subnets::{self, ROOT},
    },
    query,
    state::StateRead,
};

/// The blocks of a day on mainnet.
pub const BLOCKS_PER_DAY: u64 = 7_200;

/// The rewards of a stake in [`BLOCKS_PER_DAY`] blocks, at their average rate so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct DailyRewards {
    /// The number of blocks for which the rewards were paid.
    pub blocks: u64,
    /// The value of the rewards at the current price, in rao. On root, this includes the unclaimed dividends.
    pub tao: u64,
}

/// Extrapolates the rewards of a position to a day. `None` before its first epoch, and if the rewards are unknown.
pub(super) fn daily_rewards(
    held: &Position,
    state: &dyn StateRead,
    history: &History<'_>,
    coldkey: &AccountId,
) -> Option<DailyRewards> {
    // Stake from pruned blocks cannot be told from rewards.
    let genesis = history.genesis.filter(|_| !held.hotkeys.is_empty())?;
    let mut rewards = u64::try_from(held.from_rewards?).ok()?;
    let mut sources = BTreeSet::from([held.netuid]);

    if held.netuid == ROOT {
        // Nor can shares of a basket that were bought, or that a fork has copied.
        let original = key_in_block(history.events, coldkey, 0);
        if has_bought_shares(history, coldkey) || Unclaimed::of(genesis.state, &original).value > 0 {
            return None;
        }

        let unclaimed = Unclaimed::of(state, coldkey);
        rewards = rewards.saturating_add(unclaimed.value);
        sources = unclaimed.subnets;
    }

    // Root's dividends come from the epochs of several subnets, so their average counts.
    let since = earns_since(held, state, coldkey)?;
    let paid =
        Vec::from_iter(sources.iter().filter_map(|netuid| paid_blocks(state, history, *netuid, since)));
    let blocks = paid.iter().sum::<u64>().checked_div(paid.len() as u64)?;

    let tao = (u128::from(rewards) * u128::from(BLOCKS_PER_DAY)).checked_div(blocks.into())?;
    Some(DailyRewards { blocks, tao: tao.try_into().ok()? })
}

/// The block of the coldkey's first trade, or an earlier one in which it became an owner or registered a neuron.
fn earns_since(held: &Position, state: &dyn StateRead, coldkey: &AccountId) -> Option<u64> {
    let mut blocks = Vec::from_iter(held.trades.first().map(|trade| trade.block));
    if held.netuid != ROOT {
        blocks.extend(
            subnets::subnet(state, held.netuid).filter(|_| held.is_owner).map(|own| own.registered_at),
        );

        // A neuron has earned nothing if it has no stake, and the coldkey has only bought.
        let has_only_bought = held.trades.iter().all(|trade| matches!(trade.kind, Kind::Bought));
        let is_own = |hotkey: &AccountId| {
            stakes::owner(state, hotkey) == Some(*coldkey)
                && !(has_only_bought && stakes::stake(state, held.netuid, hotkey, coldkey).is_zero())
        };
        let own = neurons::neurons(state, held.netuid).into_iter().filter(|neuron| is_own(&neuron.hotkey));
        blocks.extend(own.map(|neuron| neuron.registered_at));
    }
    blocks.into_iter().min()
}

/// The number of blocks for which a subnet's epochs after the block `since` have paid; `None` if it has had none.
fn paid_blocks(state: &dyn StateRead, history: &History<'_>, netuid: u16, since: u64) -> Option<u64> {
    let is_own = |event: &Event| matches!(event, Event::EpochRan { netuid: ran, .. } if *ran == netuid);
    let mut epochs = history.events.iter().rev().filter(|(_, event)| is_own(event)).map(|(block, _)| *block);
    let last = epochs.next().filter(|last| *last > since)?;

    // The first epoch pays from the start of the emission, or in a fork from the last epoch of its source.
    let of_source =
        subnets::state_of(history.genesis?.state, netuid).map(|subnet| subnet.clock.last_step_block);
    let previous = epochs.find(|block| *block <= since).or(of_source).unwrap_or(0);
    let started = subnets::state_of(state, netuid)?.first_emission_block?;
    last.checked_sub(previous.max(started.saturating_sub(1)))
}

fn has_bought_shares(history: &History<'_>, coldkey: &AccountId) -> bool {
    history.events.iter().any(|(block, event)| match event {
        Event::BasketStakedIn { coldkey: buyer, .. } => {
            *buyer == key_in_block(history.events, coldkey, *block)
        }
        _ => false,
    })
}

/// The root dividends that a coldkey has not claimed.
#[derive(Default)]
struct Unclaimed {
    /// The rao that they would sell for.
    value: u64,
    /// The subnets that have paid them.
    subnets: BTreeSet<u16>,
}

impl Unclaimed {
    fn of(state: &dyn StateRead, coldkey: &AccountId) -> Unclaimed {
        let mut all = Unclaimed::default();
        for held in baskets::shares(state, coldkey) {
            // Only `claim` counts the dividends that wait to enter a basket, but it is 0 below the threshold.
            all.value += held.value.max(held.claim);
            all.subnets.extend(held.basket.holdings.iter().map(|holding| holding.netuid));
            all.subnets.extend(held.basket.waiting.iter().map(|(netuid, _)| netuid));
        }

        // Runtime 425 has no baskets.
        for stake in query::account(state, coldkey).stakes.iter().filter(|stake| !stake.claimable.is_zero()) {
            all.value += if_sold(state, stake.netuid, stake.claimable.units());
            all.subnets.insert(stake.netuid);
        }
        all
    }
}
