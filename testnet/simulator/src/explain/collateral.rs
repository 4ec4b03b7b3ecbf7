//! Explains the collateral of a coldkey: what is locked, and what releases it (miners.md section 2).

use super::Names;
use serde::Serialize;
use taonet_chain::{
    AccountId,
    ledger::{collateral, neurons, stakes, subnets},
    state::StateRead,
};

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
        collateral::of_coldkey(state, netuid, coldkey).into_iter().map(move |(hotkey, entry)| {
            let (above, ratio) = (entry.locked.saturating_sub(entry.min_locked), entry.drain_ratio.to_bits());
            Locked {
                netuid,
                hotkey,
                name: names.of(&hotkey),
                registered: neurons::uid(state, netuid, &hotkey).is_some(),
                stake: stakes::stake(state, netuid, &hotkey, coldkey).units(),
                locked: entry.locked.units(),
                min_locked: entry.min_locked.units(),
                drain_ratio: ratio as f64 / 2f64.powi(64),
                earned: entry.earned.units(),
                to_earn: (u128::from(above.units()) << 64)
                    .div_ceil(ratio.max(1))
                    .try_into()
                    .unwrap_or(u64::MAX),
            }
        })
    };
    subnets::netuids(state).into_iter().flat_map(of_subnet).collect()
}
