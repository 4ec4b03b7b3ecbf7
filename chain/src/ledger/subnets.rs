//! Subnets. Each is stored as two records: [`Subnet`] rarely changes, and [`SubnetState`] changes in every block.
//!
//! Rules:
//! 1. Netuid 0 is root: it has no market (one alpha is one TAO) and no epochs.
//! 2. The netuid of a dissolved subnet is used again. The next subnet with that netuid inherits a few values
//!    (`Remains`).
//! 3. [`SubnetState`] is one value, so that an empty block writes only two keys per subnet: this value and the balance
//!    of the subnet's account.
//!
//! The structs here are stored with Borsh. Another field, or another order, changes the state root and makes stored
//! states unreadable, so new data needs a new table. `Pending` and `Clock` are also part of the genesis file.
//!
//! The block step works on copies of all `SubnetState`s, and writes them back. It overwrites what `update` has written
//! in the meantime, except in the payout of that subnet's epoch.

use crate::{
    crypto::AccountId,
    params::SubnetParams,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Serialize};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::FlowAverages,
    fixed::{I96F32, U96F32},
    pool::Pool,
    yuma::schedule::Counters,
};

pub use taonet_subnets::emission::Pending;

tables! {
    DISSOLUTIONS: Table<u16, Dissolution> = 25, "The subnets that are currently being dissolved.";
    SUBNETS: Table<u16, Subnet> = 30, "The rarely changing part of each subnet.";
    SUBNET_STATES: Table<u16, SubnetState> = 31, "The part of each subnet that changes in every block.";
    CREATION: Table<(), Creation> = 32, "When and at what cost a subnet was last created.";
    CREATIONS: Table<u16, u64> = 33, "How many subnets have used each netuid.";
    REMAINS: Table<u16, Remains> = 34, "The values of a dissolved subnet that its successor inherits.";
}

pub use crate::params::ROOT;

/// The part of a subnet that rarely changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Subnet {
    /// The name that it was created with.
    pub name: String,
    /// The symbol of its token.
    pub symbol: String,
    /// The owner's coldkey. Only root can be without an owner.
    pub owner: Option<AccountId>,
    /// The owner's hotkey.
    pub owner_hotkey: Option<AccountId>,
    /// The block of its creation.
    pub registered_at: u64,
    /// The cost of its creation.
    pub locked: Tao,
}

/// The part of a subnet that changes in every block.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SubnetState {
    /// The reserves and weights of its market.
    pub pool: Pool,
    /// The alpha outside the pool: staked, pending, or burned.
    pub alpha_out: Alpha,
    /// The part of `alpha_out` that the protocol bought.
    pub protocol_alpha: Alpha,
    /// The moving average of the alpha price over the last weeks.
    pub moving_price: I96F32,
    /// The fraction of the last epoch's incentive that the subnet owner's own miners earned. This incentive is not paid
    /// out.
    pub miner_burned: U96F32,
    /// Root's share of the subnet's stake weight, as of the last block with emission. Stored only for display.
    pub root_proportion: U96F32,
    /// The first block with emission, which is the block after the owner's start call. `None` if the subnet has not
    /// been started.
    pub first_emission_block: Option<u64>,
    /// The alpha that the next epoch will pay out.
    pub pending: Pending,
    /// The emission of the last block.
    pub last: LastBlock,
    /// The total volume of trades, in RAO.
    pub volume: u128,
    /// TAO that users put in, minus what they took out.
    pub user_flow: i64,
    /// TAO that the protocol put in, minus what it took out.
    pub protocol_flow: i64,
    /// The moving averages of `user_flow` and `protocol_flow`. They are updated only while `share_rule` is `flow`.
    pub flow_averages: FlowAverages,
    /// The counters of its epochs.
    pub clock: Clock,
    /// The price of a registration.
    pub burn: Tao,
    /// The numbers of registrations in this block and in the current adjustment interval. Limits on these numbers apply
    /// only to root, and to subnets whose `registration_rule` is `interval`.
    pub registrations: Registrations,
    /// Totals since the genesis.
    pub totals: Totals,
}

/// The emission that a subnet received in one block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct LastBlock {
    /// TAO that was added to the pool.
    pub tao_in: Tao,
    /// Alpha that was added to the pool.
    pub alpha_in: Alpha,
    /// Alpha for the participants.
    pub alpha_out: Alpha,
    /// TAO that the protocol spent on buying alpha, instead of adding it to the pool as liquidity.
    pub excess: Tao,
    /// TAO that root's stakers have received from the sale of their alpha dividends. The emission of each block resets
    /// this amount to 0.
    pub root_sold: Tao,
}

/// A subnet's epoch counters. This is [`Counters`] without the tempo. See [`Counters`] for the meaning of each field.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize,
)]
#[serde(deny_unknown_fields, default)]
#[allow(missing_docs)]
pub struct Clock {
    pub last_epoch_block: u64,
    pub pending_epoch_at: u64,
    pub blocks_since_last_step: u64,
    pub epoch_index: u64,
    pub last_step_block: u64,
}

impl Clock {
    /// Combines these counters with the subnet's tempo.
    pub(crate) fn counters(self, tempo: u16) -> Counters {
        let Clock {
            last_epoch_block,
            pending_epoch_at,
            blocks_since_last_step,
            epoch_index,
            last_step_block,
        } = self;
        Counters {
            tempo,
            last_epoch_block,
            pending_epoch_at,
            blocks_since_last_step,
            epoch_index,
            last_step_block,
        }
    }
}

impl From<Counters> for Clock {
    fn from(counters: Counters) -> Clock {
        Clock {
            last_epoch_block: counters.last_epoch_block,
            pending_epoch_at: counters.pending_epoch_at,
            blocks_since_last_step: counters.blocks_since_last_step,
            epoch_index: counters.epoch_index,
            last_step_block: counters.last_step_block,
        }
    }
}

/// The numbers of recent registrations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Registrations {
    /// In this block.
    pub this_block: u16,
    /// In this interval.
    pub this_interval: u16,
    /// The registrations in this interval that were paid with a proof of work.
    pub works: u16,
}

impl Registrations {
    /// Counts a registration.
    pub(crate) fn count(&mut self) {
        self.this_block = self.this_block.saturating_add(1);
        self.this_interval = self.this_interval.saturating_add(1);
    }
}

/// Totals of a subnet since the genesis.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Totals {
    /// TAO that the protocol added to the pool.
    pub tao_injected: Tao,
    /// TAO with which the protocol bought alpha.
    pub tao_bought: Tao,
    /// The total price of all registrations.
    pub registrations_paid: Tao,
    /// The number of epochs that ran.
    pub epochs: u64,
    /// Alpha that stakers received although it was also counted as recycled. Only under runtimes 425 and 495 does the
    /// parameter `ck_burn` cause this double counting (matches subtensor).
    pub recycled_and_paid: Alpha,
}

impl SubnetState {
    /// All alpha of the subnet, inside and outside the pool.
    pub(crate) fn alpha_issuance(&self) -> Alpha {
        self.pool.alpha.saturating_add(self.alpha_out)
    }

    /// Lowers `alpha_out`, so that the alpha can be emitted again.
    pub(crate) fn recycle(&mut self, amount: Alpha) {
        self.alpha_out = self.alpha_out.saturating_sub(amount);
    }
}

/// The last creation of a subnet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Creation {
    /// The block in which a user last created a subnet; 0 if that has never happened.
    pub last_block: u64,
    /// The cost of that creation. Before the first creation, this is the minimum lock cost.
    pub last_lock: Tao,
}

/// A dissolution that takes several blocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Dissolution {
    /// The TAO that is paid out to the holders of the subnet's alpha.
    pub pot: Tao,
    /// The total alpha among which `pot` is divided.
    pub claims: u128,
    /// A cursor for computing `claims` over several blocks: the last hotkey that has been counted. `None` once all
    /// hotkeys have been counted.
    pub summed_to: Option<AccountId>,
}

/// The values that outlive a dissolved subnet. The next subnet with the same netuid inherits them, as in subtensor
/// (registration.md section 9).
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Remains {
    /// The parameters of the dissolved subnet. The next subnet inherits only some of them.
    pub params: SubnetParams,
    /// The last value of [`SubnetState::root_proportion`].
    pub root_proportion: U96F32,
}

/// Whether a subnet exists.
pub fn exists(state: &dyn StateRead, netuid: u16) -> bool {
    SUBNETS.contains(state, &netuid)
}

/// The part of a subnet that rarely changes.
pub fn subnet(state: &dyn StateRead, netuid: u16) -> Option<Subnet> {
    SUBNETS.get(state, &netuid)
}

/// The part of a subnet that changes in every block.
pub fn state_of(state: &dyn StateRead, netuid: u16) -> Option<SubnetState> {
    SUBNET_STATES.get(state, &netuid)
}

/// The netuids of all subnets, ascending, root first.
pub fn netuids(state: &dyn StateRead) -> Vec<u16> {
    SUBNETS.iter(state).map(|(netuid, _)| netuid).collect()
}

/// The states of all subnets, ascending, root first.
pub fn states(state: &dyn StateRead) -> Vec<(u16, SubnetState)> {
    SUBNET_STATES.iter(state).collect()
}

/// The dissolutions in progress, ascending.
pub(crate) fn dissolutions(state: &dyn StateRead) -> Vec<(u16, Dissolution)> {
    DISSOLUTIONS.iter(state).collect()
}

/// The last creation of a subnet.
pub fn creation(state: &dyn StateRead) -> Creation {
    CREATION.read(state, &())
}

/// The number of subnets that have used this netuid so far.
pub fn creations(state: &dyn StateRead, netuid: u16) -> u64 {
    CREATIONS.read(state, &netuid)
}

/// The values that a new subnet with this netuid inherits.
pub(crate) fn remains(state: &dyn StateRead, netuid: u16) -> Option<Remains> {
    REMAINS.get(state, &netuid)
}

/// The root proportion that a dissolved subnet has left to the next one with its netuid.
pub fn last_root_proportion(state: &dyn StateRead, netuid: u16) -> Option<U96F32> {
    remains(state, netuid).map(|remains| remains.root_proportion)
}

/// Stores a new subnet.
pub(crate) fn insert(state: &mut Overlay<'_>, netuid: u16, subnet: &Subnet, start: &SubnetState) {
    let count = creations(state, netuid).saturating_add(1);
    CREATIONS.put(state, &netuid, &count);
    REMAINS.remove(state, &netuid);

    put_subnet(state, netuid, subnet);
    put_state(state, netuid, start);
}

/// Removes a subnet and stores the values that the next subnet inherits.
pub(crate) fn remove(state: &mut Overlay<'_>, netuid: u16, remains: &Remains) {
    REMAINS.put(state, &netuid, remains);
    DISSOLUTIONS.remove(state, &netuid);
    SUBNETS.remove(state, &netuid);
    SUBNET_STATES.remove(state, &netuid);
}

/// The dissolution of a subnet, if it is in progress.
pub(crate) fn dissolution(state: &dyn StateRead, netuid: u16) -> Option<Dissolution> {
    DISSOLUTIONS.get(state, &netuid)
}

/// Whether a subnet is currently being dissolved.
pub fn is_dissolving(state: &dyn StateRead, netuid: u16) -> bool {
    DISSOLUTIONS.contains(state, &netuid)
}

/// Stores a dissolution that takes several blocks.
pub(crate) fn put_dissolution(state: &mut Overlay<'_>, netuid: u16, dissolution: &Dissolution) {
    DISSOLUTIONS.put(state, &netuid, dissolution);
}

/// Stores the part of a subnet that rarely changes.
pub(crate) fn put_subnet(state: &mut Overlay<'_>, netuid: u16, subnet: &Subnet) {
    SUBNETS.put(state, &netuid, subnet);
}

/// Stores the part of a subnet that changes in every block.
pub(crate) fn put_state(state: &mut Overlay<'_>, netuid: u16, subnet: &SubnetState) {
    SUBNET_STATES.put(state, &netuid, subnet);
}

/// Changes the state of a subnet, if it exists.
pub(crate) fn update(state: &mut Overlay<'_>, netuid: u16, change: impl FnOnce(&mut SubnetState)) {
    if let Some(mut subnet) = state_of(state, netuid) {
        change(&mut subnet);
        put_state(state, netuid, &subnet);
    }
}

/// Counts blocks towards a subnet's next epoch without running them. This is for forecasts on a copy of the state.
pub fn skip_blocks(state: &mut Overlay<'_>, netuid: u16, blocks: u64) {
    update(state, netuid, |subnet| {
        subnet.clock.blocks_since_last_step = subnet.clock.blocks_since_last_step.saturating_add(blocks);
    });
}

/// Counts TAO that a user put into a subnet.
pub(crate) fn add_user_flow(state: &mut Overlay<'_>, netuid: u16, tao: Tao) {
    update(state, netuid, |subnet| subnet.user_flow = subnet.user_flow.saturating_add(signed(tao)));
}

/// Counts TAO that a user took out of a subnet.
pub(crate) fn subtract_user_flow(state: &mut Overlay<'_>, netuid: u16, tao: Tao) {
    update(state, netuid, |subnet| subnet.user_flow = subnet.user_flow.saturating_sub(signed(tao)));
}

/// Converts an amount to `i64`, the type of the flow counters.
pub(crate) fn signed(tao: Tao) -> i64 {
    i64::try_from(tao.units()).unwrap_or(i64::MAX)
}

pub(crate) fn set_creation(state: &mut Overlay<'_>, creation: &Creation) {
    CREATION.put(state, &(), creation);
}
