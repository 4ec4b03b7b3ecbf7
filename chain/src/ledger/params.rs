//! The genesis settings, the values of all parameters, and when the owners of subnets last changed them.
//!
//! The parameters are declared in `params/table.rs`. The structs that this file stores have only the original ones;
//! those that were added later are in `added_params.rs`. The `put_` functions check neither ranges nor rights.
//!
//! `Settings` and `Limits` are stored with Borsh, and `Limits` is also part of the genesis hash, so their fields are
//! fixed.

use crate::{
    crypto::Hash,
    extensions::evm::ethereum::GAS_PER_COST,
    params::{
        NetworkParams, ParamId, SubnetParams,
        revisions::{Correction, Revision},
    },
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Serialize, Serializer};
use std::fmt;
use taonet_subnets::amount::Tao;

tables! {
    SETTINGS: Table<(), Settings> = 1, "The fixed settings from the genesis.";
    REVISION: Table<(), Revision> = 4, "The revision of the rules, unless it is the first.";
    NETWORK_PARAMS: Table<(), NetworkParams> = 20, "The parameters of the network.";
    SUBNET_PARAMS: Table<u16, SubnetParams> = 21, "The parameters of each subnet.";
    OWNER_CLOCKS: Table<(u16, u16), u64> = 22, "When the owner of a subnet last changed a parameter.", counted;
    NEW_SUBNET: Table<(), SubnetParams> = 23, "The parameters of new subnets.";
}

/// The key in `OWNER_CLOCKS` for changes of the owner hotkey. This constant and the next three identify actions, not
/// parameters. They have a `ParamId` because they are rate-limited in the same way as parameters.
pub const OWNER_HOTKEY: ParamId = ParamId(900);

/// The key in `OWNER_CLOCKS` for trimming a subnet to fewer neurons.
pub(crate) const TRIM: ParamId = ParamId(901);

/// The key in `OWNER_CLOCKS` for epochs that the owner triggers.
pub const TRIGGER: ParamId = ParamId(902);

/// The key in `OWNER_CLOCKS` for changes of the emission split among mechanisms.
pub(crate) const SPLIT: ParamId = ParamId(903);

/// The key in `OWNER_CLOCKS` for the block in which governance dissolved the last subnet with a netuid.
pub(crate) const DISSOLVED: ParamId = ParamId(904);

/// The keys in `OWNER_CLOCKS` that end with their subnet. The next subnet with its netuid inherits the others (matches
/// subtensor).
const CLOCKS_OF_ONE_SUBNET: [ParamId; 7] = [
    OWNER_HOTKEY,
    SPLIT,
    TRIM,
    ParamId::mechanism_count,
    ParamId::split_owner,
    ParamId::tempo,
    ParamId::weights_version_key,
];

/// The settings that come from the genesis and never change.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Settings {
    /// The genesis hash.
    pub genesis: Hash,
    /// Whether this is a development network, which allows development calls and lets axons use loopback addresses.
    pub dev: bool,
    /// The minimum time between two blocks, in milliseconds.
    pub slot_ms: u64,
    /// The block limits and the fee rate.
    pub limits: Limits,
}

impl Settings {
    /// The total gas that contracts can spend on execution in one block. Using all of this gas takes about a quarter of
    /// a slot. The margin is needed because the proposer executes a block first, and the other nodes execute it
    /// afterwards. Several nodes may also share a core. A slot below 250 ms counts as 250 ms, so that ordinary
    /// contracts run on every network.
    pub fn execution_gas(&self) -> u64 {
        let micros = self.slot_ms.max(250).saturating_mul(1_000) / 4;
        micros.min(self.limits.block_cost).saturating_mul(GAS_PER_COST)
    }
}

/// The block limits and the fee rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// The maximum number of bytes of transactions in a block.
    pub block_bytes: u64,
    /// The maximum total cost of the calls in a block ([`crate::call`]). Some calls have an extra cost for each state
    /// entry that they move (see `calls/entries.rs`). A block may exceed this limit by the extra cost of its last call.
    pub block_cost: u64,
    /// The fee for one unit of cost.
    #[serde(serialize_with = "decimal")]
    pub fee_per_cost: Tao,
    /// The number of blocks during which an authority can still be punished for a misbehavior.
    pub evidence_window: u64,
    /// The TAO that is burned from the balance of a punished authority.
    #[serde(serialize_with = "decimal")]
    pub jail_burn: Tao,
}

impl Limits {
    /// The gas that Ethereum transactions can use in a block that contains no other transactions.
    pub const fn block_gas(&self) -> u64 {
        self.block_cost.saturating_mul(GAS_PER_COST)
    }

    /// The fee for one unit of gas.
    pub const fn gas_price(&self) -> Tao {
        Tao::new(self.fee_per_cost.units().div_ceil(GAS_PER_COST))
    }
}

impl Default for Limits {
    /// By default, a block holds one MiB of transactions, and about a quarter of a second of work on one core.
    fn default() -> Limits {
        Limits {
            block_bytes: 1024 * 1024,
            block_cost: 250_000,
            fee_per_cost: Tao::new(500),
            evidence_window: 10_000,
            jail_burn: Tao::ZERO,
        }
    }
}

/// Serializes an amount as decimal text in whole tokens, such as `"1.5"`. Genesis files use this readable form.
pub(crate) fn decimal<S: Serializer>(amount: &impl fmt::Display, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(amount.to_string().trim_end_matches('0').trim_end_matches('.'))
}

/// The settings of the network.
pub fn settings(state: &dyn StateRead) -> Settings {
    SETTINGS.read(state, &())
}

/// The revision of the network's rules. A later revision corrects bugs of the earlier ones, which stay available so
/// that old blocks can be executed again.
pub(super) fn revision(state: &dyn StateRead) -> Revision {
    REVISION.read(state, &())
}

/// Whether the network's revision has a correction.
pub fn is_corrected(state: &dyn StateRead, correction: Correction) -> bool {
    revision(state).has(correction)
}

/// Whether `key` is the one that [`revision`] reads. Contracts are not charged for that read. Otherwise, adding a
/// check of the revision would change the gas that old blocks have used.
pub(crate) fn is_revision_key(key: &[u8]) -> bool {
    key == [REVISION.prefix()]
}

/// The parameters of a subnet; the defaults if the subnet does not exist.
pub fn subnet(state: &dyn StateRead, netuid: u16) -> SubnetParams {
    SUBNET_PARAMS.read(state, &netuid)
}

/// The parameters of the network.
pub fn network(state: &dyn StateRead) -> NetworkParams {
    NETWORK_PARAMS.read(state, &())
}

/// The parameters of a new subnet.
pub fn new_subnet(state: &dyn StateRead) -> SubnetParams {
    NEW_SUBNET.get(state, &()).unwrap_or_else(SubnetParams::fresh)
}

/// Whether `interval` blocks have passed since block `last`. Always true if `last` is 0, which means that the action
/// never happened.
pub(crate) const fn has_waited(last: u64, now: u64, interval: u64) -> bool {
    last == 0 || now.saturating_sub(last) >= interval
}

/// The block in which the owner of a subnet last made the change that `clock` stands for; 0 if it never did.
pub fn owner_clock(state: &dyn StateRead, netuid: u16, clock: ParamId) -> u64 {
    OWNER_CLOCKS.read(state, &(netuid, clock.0))
}

/// Stores the settings of the genesis.
pub(crate) fn init_settings(state: &mut Overlay<'_>, settings: &Settings) {
    SETTINGS.put(state, &(), settings);
}

/// Stores the revision. The first one is not stored, so that the states from before revisions keep their roots.
pub(crate) fn init_revision(state: &mut Overlay<'_>, revision: Revision) {
    if revision != Revision::FIRST {
        REVISION.put(state, &(), &revision);
    }
}

pub(crate) fn put_subnet(state: &mut Overlay<'_>, netuid: u16, params: &SubnetParams) {
    SUBNET_PARAMS.put(state, &netuid, params);
}

pub(crate) fn put_network(state: &mut Overlay<'_>, params: &NetworkParams) {
    NETWORK_PARAMS.put(state, &(), params);
}

pub(crate) fn put_new_subnet(state: &mut Overlay<'_>, params: &SubnetParams) {
    NEW_SUBNET.put(state, &(), params);
}

/// Records that the owner changed the parameter `clock` in block `now`.
pub(crate) fn set_owner_clock(state: &mut Overlay<'_>, netuid: u16, clock: ParamId, now: u64) {
    OWNER_CLOCKS.put(state, &(netuid, clock.0), &now);
}

/// Removes the parameters of a dissolved subnet, and some records of its owner's last changes.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    SUBNET_PARAMS.remove(state, &netuid);
    for clock in CLOCKS_OF_ONE_SUBNET {
        OWNER_CLOCKS.remove(state, &(netuid, clock.0));
    }
}

/// Removes all records of the last changes of a subnet's owner.
pub(crate) fn forget_owner_clocks(state: &mut Overlay<'_>, netuid: u16) {
    OWNER_CLOCKS.clear(state, &netuid);
}
