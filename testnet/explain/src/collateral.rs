//! Explains the collateral of a coldkey: what is locked, and what releases it (miners.md section 2).

use super::Names;
use serde::Serialize;
use taonet_chain::{
    AccountId, Call,
    call::stake_flow::Kind,
    ledger::{collateral, neurons, stakes, subnets},
    state::StateRead,
};
use taonet_subnets::values::show_amount;

/// The collateral with one hotkey. Amounts are in units of alpha.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Locked {
    /// The subnet.
    pub netuid: u16,
    /// The hotkey.
    pub hotkey: AccountId,
    /// The name of the hotkey.
    pub name: String,
    /// Whether the hotkey has a UID. Without one it earns nothing, so nothing is released.
    pub registered: bool,
    /// The coldkey's whole stake with the hotkey.
    pub stake: u64,
    /// The part of the stake that cannot leave.
    pub locked: u64,
    /// The floor below which nothing is released.
    pub min_locked: u64,
    /// The alpha that is released for each alpha earned.
    pub drain_ratio: f64,
    /// What the hotkey has earned while it had collateral.
    pub earned: u64,
    /// What the hotkey must still earn to release all that is above the floor.
    pub to_earn: u64,
}

/// All collateral of a coldkey.
pub fn collateral(state: &dyn StateRead, coldkey: &AccountId, names: &Names) -> Vec<Locked> {
    let of_subnet = |netuid| {
        collateral::of_coldkey(state, netuid, coldkey).into_iter().map(move |(hotkey, entry)| Locked {
            netuid,
            hotkey,
            name: names.of(&hotkey),
            registered: neurons::uid(state, netuid, &hotkey).is_some(),
            stake: stakes::stake(state, netuid, &hotkey, coldkey).units(),
            locked: entry.locked.units(),
            min_locked: entry.min_locked.units(),
            drain_ratio: entry.drain_ratio.to_bits() as f64 / 2f64.powi(64),
            earned: entry.earned.units(),
            to_earn: to_earn(&entry),
        })
    };
    subnets::netuids(state).into_iter().flat_map(of_subnet).collect()
}

/// What a hotkey must still earn to release all collateral above its floor.
pub fn to_earn(entry: &collateral::Collateral) -> u64 {
    let above = u128::from(entry.locked.saturating_sub(entry.min_locked).units());
    // The drain ratio is a fixed-point number with 64 fractional bits. Divide by it, rounding up.
    (above << 64).div_ceil(entry.drain_ratio.to_bits().max(1)).try_into().unwrap_or(u64::MAX)
}

/// Says how much of the stake that `call` takes is collateral, if any is.
pub(super) fn advice(state: &dyn StateRead, coldkey: &AccountId, call: &Call) -> Option<String> {
    // A sale on all subnets names no single stake.
    let flow = call.stake_flow().filter(|flow| flow.kind != Kind::SellAll)?;
    let (&hotkey, netuid) = flow.from?;

    let mut all = collateral(state, coldkey, &Names::default()).into_iter();
    let held = all.find(|held| (held.netuid, held.hotkey) == (netuid, hotkey) && held.locked > 0)?;

    let [locked, stake, to_earn, floor] =
        [held.locked, held.stake, held.to_earn, held.min_locked].map(show_amount);
    let rest = if held.min_locked > 0 { format!(" down to its floor of {floor} α") } else { String::new() };
    Some(format!(
        "{locked} of these {stake} α are collateral. The hotkey must earn {to_earn} α more to unlock it{rest}."
    ))
}
