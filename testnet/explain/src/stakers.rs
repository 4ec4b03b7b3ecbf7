//! Lists who stakes with a hotkey.

use super::{Names, ratio};
use serde::Serialize;
use std::cmp::Reverse;
use taonet_chain::{AccountId, ledger::stakes, state::StateRead};

/// The stake of one coldkey with a hotkey on one subnet.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Staker {
    /// The subnet.
    pub netuid: u16,
    /// The address of the coldkey.
    pub coldkey: String,
    /// The name of the coldkey.
    pub name: String,
    /// The stake in base units: alpha, or TAO on root.
    pub stake: u64,
    /// Its part of the hotkey's stake on this subnet.
    pub share: f64,
    /// Whether the coldkey owns the hotkey.
    pub is_owner: bool,
}

/// All stakes with a hotkey: by subnet, the largest first.
pub fn stakers(state: &dyn StateRead, hotkey: &AccountId, names: &Names) -> Vec<Staker> {
    let owner = stakes::owner(state, hotkey);
    let staker = |(coldkey, netuid): (AccountId, u16)| {
        let stake = stakes::stake(state, netuid, hotkey, &coldkey).units();
        Staker {
            netuid,
            coldkey: coldkey.to_string(),
            name: names.of(&coldkey),
            stake,
            share: ratio(stake, stakes::hotkey_total(state, netuid, hotkey).units()),
            is_owner: owner == Some(coldkey),
        }
    };

    let mut all: Vec<Staker> =
        stakes::nominations(state, hotkey).map(staker).filter(|staker| staker.stake > 0).collect();
    all.sort_by_key(|staker| (staker.netuid, Reverse(staker.stake)));
    all
}
