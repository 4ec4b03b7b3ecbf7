//! Queries about subnets: their pools, epochs, neurons, locks, and open commits.

use super::keys::{LockInfo, lock};
use crate::{
    call::{AxonInfo, SubnetIdentity},
    crypto::{AccountId, Hash},
    extensions::hooks,
    ledger::{
        added_params, children,
        commits::{self, HashCommit, Timelocked},
        epochs::{self, Mechanism},
        identities, locks, neurons, params, stakes,
        subnets::{self, Pending, ROOT},
    },
    state::StateRead,
};
use serde::{Serialize, Serializer};
use std::cmp::Reverse;
use taonet_subnets::{
    amount::{Alpha, RAO_PER_TAO, Tao},
    fixed::U64F64,
    yuma::{
        mechanisms::{WHOLE, split_emission},
        schedule::Counters,
        stake,
    },
};

/// The maximum number of locks in a list. A full list takes about 200 kB. The list needs a limit because anybody with
/// stake can add a lock.
pub(crate) const MAX_LISTED_LOCKS: usize = 1_000;

/// A price of alpha.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Price {
    /// RAO per whole alpha, rounded down.
    pub rao: u64,
    /// The price as the raw integer of a fixed-point number with 64 fraction bits.
    #[serde(serialize_with = "as_text")]
    pub bits: u128,
}

impl From<U64F64> for Price {
    fn from(price: U64F64) -> Price {
        let rao = price.mul(U64F64::from_int(RAO_PER_TAO)).to_u64();
        Price { rao, bits: price.to_bits() }
    }
}

/// Serializes a number as a decimal string, because it can be too wide for a JSON number.
fn as_text<S: Serializer>(number: &u128, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(number)
}

/// A subnet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs)]
pub struct SubnetInfo {
    pub netuid: u16,
    pub name: String,
    /// The symbol of its token.
    pub symbol: String,
    /// The coldkey of the owner. Only root can be without an owner.
    pub owner: Option<AccountId>,
    /// The hotkey of the owner.
    pub owner_hotkey: Option<AccountId>,
    /// The block of its creation.
    pub registered_at: u64,
    /// Whether its token can be traded.
    pub started: bool,
    /// Whether it emits alpha.
    pub emits: bool,
    /// Whether it gets a share of the TAO emission.
    pub emission_enabled: bool,
    /// The number of its neurons.
    pub neurons: u16,
    /// The number of its slots.
    pub max_neurons: u16,
    /// The price of a registration.
    pub burn: Tao,
    /// Each mechanism's part of the subnet's emission; empty for root.
    pub mechanism_split: Vec<u16>,
    pub identity: Option<SubnetIdentity>,
    pub pool: PoolInfo,
    pub epochs: EpochInfo,
    /// Its emission in the last block.
    pub last_block: EmissionInfo,
    /// The alpha that the next epoch will pay out.
    pub pending: Pending,
    /// The TAO that the protocol added to the pool since the genesis.
    pub tao_injected: Tao,
    /// The TAO that the protocol has spent on buying alpha since the genesis.
    pub tao_bought: Tao,
    /// The fraction of the last epoch's incentive that the subnet owner's own miners earned. This incentive is not paid
    /// out. The value is a fixed-point number with 32 fraction bits.
    #[serde(serialize_with = "as_text")]
    pub miner_burned_bits: u128,
}

/// The pool of a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct PoolInfo {
    /// The TAO reserve.
    pub tao: Tao,
    /// The alpha reserve.
    pub alpha: Alpha,
    /// The alpha outside the pool.
    pub alpha_out: Alpha,
    /// The part of `alpha_out` that the protocol bought.
    pub protocol_alpha: Alpha,
    /// The weight of the TAO reserve in the weighted pool, in units of 10^-18.
    pub quote_weight: u64,
    /// The current price.
    pub price: Price,
    /// The moving average of the price.
    pub moving_price: Price,
    /// The volume of all trades, in RAO.
    #[serde(serialize_with = "as_text")]
    pub volume: u128,
}

/// The epochs of a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct EpochInfo {
    /// The number of blocks between two epochs; 0 disables epochs.
    pub tempo: u16,
    /// The index of the last epoch.
    pub index: u64,
    /// The number of epochs that ran.
    pub ran: u64,
    /// The block of the last epoch that ran; 0 for none.
    pub last_block: u64,
    /// The block for which the next epoch is scheduled, as subtensor tells its clients. After a change of the tempo,
    /// the epoch can come earlier, so use [`EpochInfo::next_epoch`] to wait for it.
    pub next_block: Option<u64>,
    #[serde(skip)]
    counters: Counters,
}

impl EpochInfo {
    /// The block in which the next epoch runs, unless that block has no room for another epoch. `state` is the state
    /// after block `height`, from which `self` was read.
    pub fn next_epoch(&self, state: &dyn StateRead, height: u64) -> Option<u64> {
        let overdue = self.counters.blocks_until_overdue(added_params::runtime(state).overdue_after_tempo);
        Some(self.next_block?.clamp(height.saturating_add(1), height.saturating_add(overdue)))
    }
}

/// The emission that a subnet received in one block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct EmissionInfo {
    /// The TAO that was added to the pool.
    pub tao_in: Tao,
    /// The alpha that was added to the pool.
    pub alpha_in: Alpha,
    /// The alpha for participants.
    pub alpha_out: Alpha,
    /// The TAO that the protocol spent on buying alpha.
    pub bought: Tao,
}

/// All subnets, ascending, root first.
pub fn subnets(state: &dyn StateRead) -> Vec<SubnetInfo> {
    subnets::netuids(state).into_iter().filter_map(|netuid| subnet(state, netuid)).collect()
}

/// A subnet.
pub fn subnet(state: &dyn StateRead, netuid: u16) -> Option<SubnetInfo> {
    let subnet = subnets::subnet(state, netuid)?;
    let current = subnets::state_of(state, netuid)?;
    let values = params::subnet(state, netuid);
    let can_emit = values.subtoken_enabled && hooks::can_be_joined(state, netuid, &values);

    Some(SubnetInfo {
        netuid,
        name: identities::subnet_name(state, netuid),
        symbol: subnet.symbol,
        owner: subnet.owner,
        owner_hotkey: subnet.owner_hotkey,
        registered_at: subnet.registered_at,
        started: values.subtoken_enabled,
        emits: netuid != ROOT && current.first_emission_block.is_some() && can_emit,
        emission_enabled: values.emission_enabled,
        neurons: u16::try_from(neurons::count(state, netuid)).unwrap_or(u16::MAX),
        max_neurons: values.max_allowed_uids,
        burn: current.burn,
        mechanism_split: mechanism_split(state, netuid, values.mechanism_count),
        identity: identities::subnet_identity(state, netuid),
        pool: PoolInfo {
            tao: current.pool.tao,
            alpha: current.pool.alpha,
            alpha_out: current.alpha_out,
            protocol_alpha: current.protocol_alpha,
            quote_weight: current.pool.quote_weight.quote(),
            price: current.pool.price().into(),
            moving_price: current.moving_price.convert::<U64F64>().into(),
            volume: current.volume,
        },
        epochs: epochs_of(netuid, &current, values.tempo),
        last_block: EmissionInfo {
            tao_in: current.last.tao_in,
            alpha_in: current.last.alpha_in,
            alpha_out: current.last.alpha_out,
            bought: current.last.excess,
        },
        pending: current.pending,
        tao_injected: current.totals.tao_injected,
        tao_bought: current.totals.tao_bought,
        miner_burned_bits: current.miner_burned.to_bits(),
    })
}

/// The subnets that have this name. An owner can choose any name, so there may be several.
pub fn subnets_named(state: &dyn StateRead, name: &str) -> Vec<u16> {
    let has_name = |netuid: &u16| identities::subnet_name(state, *netuid) == name;
    subnets::netuids(state).into_iter().filter(has_name).collect()
}

/// Each mechanism's part of a subnet's emission, in 65,535ths.
fn mechanism_split(state: &dyn StateRead, netuid: u16, count: u8) -> Vec<u16> {
    if netuid == ROOT {
        return Vec::new();
    }

    // Splitting an emission of 65,535 gives the parts in 65,535ths.
    let parts = split_emission(WHOLE.into(), count, epochs::split(state, netuid).as_deref());
    parts.into_iter().map(|part| u16::try_from(part).unwrap_or(WHOLE)).collect()
}

/// The epochs of a subnet.
pub fn epoch_info(state: &dyn StateRead, netuid: u16) -> Option<EpochInfo> {
    let current = subnets::state_of(state, netuid)?;
    Some(epochs_of(netuid, &current, params::subnet(state, netuid).tempo))
}

fn epochs_of(netuid: u16, subnet: &subnets::SubnetState, tempo: u16) -> EpochInfo {
    // An epoch is due one tempo after the last one, or sooner if the owner has triggered one.
    let due = subnet.clock.last_epoch_block.saturating_add(u64::from(tempo));
    let next = match subnet.clock.pending_epoch_at {
        0 => due,
        pending => due.min(pending),
    };

    EpochInfo {
        tempo,
        index: subnet.clock.epoch_index,
        ran: subnet.totals.epochs,
        last_block: subnet.clock.last_step_block,
        next_block: (netuid != ROOT && tempo != 0).then_some(next),
        counters: subnet.clock.counters(tempo),
    }
}

/// A neuron after the last epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NeuronInfo {
    /// Its slot.
    pub uid: u16,
    /// Its hotkey.
    pub hotkey: AccountId,
    /// The coldkey that owns the hotkey.
    pub coldkey: Option<AccountId>,
    /// The block of its registration.
    pub registered_at: u64,
    /// The alpha staked with it.
    pub alpha_stake: Alpha,
    /// The TAO staked with it on root.
    pub tao_stake: Tao,
    /// Its stake weight, in base units of alpha: `alpha + weighted root stake - lent to children + lent by parents`.
    pub stake_weight: u64,
    /// Whether it set weights recently enough to count.
    pub active: bool,
    /// Whether it has a validator permit.
    pub validator_permit: bool,
    /// How closely its weights agree with the consensus.
    pub validator_trust: u16,
    /// Its consensus weight.
    pub consensus: u16,
    /// Its share of the miners' emission.
    pub incentive: u16,
    /// Its share of the validators' emission.
    pub dividends: u16,
    /// Its emission in the last epoch, before any deductions. Any take is deducted later, and the subnet owner's own
    /// miners do not receive their incentive.
    pub emission: Alpha,
    /// The block in which its weights were last set.
    pub last_update: u64,
    /// The address of its axon.
    pub axon: Option<AxonInfo>,
}

/// The neurons of a subnet, by UID.
pub fn metagraph(state: &dyn StateRead, netuid: u16) -> Option<Vec<NeuronInfo>> {
    subnets::subnet(state, netuid)?;

    let vectors = epochs::vectors(state, netuid);
    let all = neurons::neurons(state, netuid);
    let tao_weight = params::network(state).tao_weight;

    let info = |(uid, neuron)| neuron_info(state, netuid, uid, neuron, &vectors, tao_weight);
    Some((0..).zip(&all).map(info).collect())
}

fn neuron_info(
    state: &dyn StateRead,
    netuid: u16,
    uid: u16,
    neuron: &neurons::Neuron,
    vectors: &epochs::Vectors,
    tao_weight: u64,
) -> NeuronInfo {
    let hotkey = neuron.hotkey;
    let (alpha, root) = children::inherited(state, netuid, &hotkey);
    NeuronInfo {
        uid,
        hotkey,
        coldkey: stakes::owner(state, &hotkey),
        registered_at: neuron.registered_at,
        alpha_stake: stakes::hotkey_total(state, netuid, &hotkey),
        tao_stake: stakes::root_stake(state, &hotkey),
        stake_weight: stake::total(alpha.units(), root.units(), tao_weight).to_u64(),
        active: at(&vectors.active, uid),
        validator_permit: at(&vectors.permits, uid),
        validator_trust: at(&vectors.validator_trust, uid),
        consensus: at(&vectors.consensus, uid),
        incentive: at(&vectors.incentive, uid),
        dividends: at(&vectors.dividends, uid),
        emission: Alpha::new(at(&vectors.emission, uid)),
        last_update: at(&vectors.last_update, uid),
        axon: neurons::axon(state, netuid, &hotkey).map(|axon| axon.info),
    }
}

/// A neuron's entry in one of an epoch's result vectors, or the default value if the entry is missing.
pub(crate) fn at<T: Copy + Default>(vector: &[T], uid: u16) -> T {
    vector.get(usize::from(uid)).copied().unwrap_or_default()
}

/// The weights that each neuron has set in the first mechanism of a subnet, by UID.
pub fn weights(state: &dyn StateRead, netuid: u16) -> Option<Vec<Vec<(u16, u16)>>> {
    mechanism_weights(state, Mechanism { netuid, number: 0 })
}

/// The weights that each neuron set in a mechanism, by UID.
pub fn mechanism_weights(state: &dyn StateRead, mechanism: Mechanism) -> Option<Vec<Vec<(u16, u16)>>> {
    let index = if mechanism.number == 0 {
        // Root has no mechanisms, but its weights can be read under mechanism 0.
        let index = mechanism.index()?;
        if !subnets::exists(state, mechanism.netuid) {
            return None;
        }
        index
    } else {
        epochs::existing(state, mechanism)?
    };

    let count = u16::try_from(neurons::count(state, mechanism.netuid)).unwrap_or(u16::MAX);
    Some((0..count).map(|uid| epochs::weights(state, index, uid)).collect())
}

/// The locks of a subnet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LocksInfo {
    /// The conviction of each hotkey in base units of alpha, highest first.
    pub convictions: Vec<(AccountId, u64)>,
    /// The largest locks, largest first; at most `MAX_LISTED_LOCKS`.
    pub locks: Vec<LockInfo>,
}

/// The locks of a subnet after the block at `height`.
pub fn subnet_locks(state: &dyn StateRead, netuid: u16, height: u64) -> Option<LocksInfo> {
    subnets::subnet(state, netuid)?;

    let now = height.saturating_add(1);

    let mut convictions: Vec<_> = locks::convictions(state, netuid, now)
        .into_iter()
        .map(|(hotkey, conviction)| (hotkey, conviction.to_u64()))
        .filter(|(_, conviction)| *conviction > 0)
        .collect();
    convictions.sort_by_key(|(_, conviction)| Reverse(*conviction));

    let stored = locks::locks(state, netuid);
    let mut locks: Vec<LockInfo> =
        stored.into_iter().filter_map(|(coldkey, ..)| lock(state, netuid, &coldkey, now)).collect();
    locks.sort_by_key(|lock| Reverse(lock.mass));
    locks.truncate(MAX_LISTED_LOCKS);

    Some(LocksInfo { convictions, locks })
}

/// The unrevealed weight commits of a mechanism.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CommitsInfo {
    /// The epoch that a commit or reveal in the next block would belong to.
    pub epoch: u64,
    /// The number of epochs between a commit and its reveal.
    pub reveal_period: u64,
    /// The commits that consist of a hash, which the validator reveals later.
    pub by_hash: Vec<CommitInfo>,
    /// The timelocked commits, which the chain decrypts by itself.
    pub timelocked: Vec<TimelockedInfo>,
}

/// A commit by hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct CommitInfo {
    /// The validator.
    pub hotkey: AccountId,
    /// The hash of the weights and their salt.
    pub hash: Hash,
    /// The epoch in which the commit was made.
    pub epoch: u64,
    /// The block in which the commit was made.
    pub block: u64,
}

/// A timelocked commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct TimelockedInfo {
    /// The validator.
    pub hotkey: AccountId,
    /// The epoch in which the commit was made.
    pub epoch: u64,
    /// The block in which the commit was made.
    pub block: u64,
    /// The first height at which the commit can be decrypted.
    pub round: u64,
}

/// The unrevealed commits of a mechanism after the block at `height`. Lists the commits of the hotkey `only`, or of all
/// neurons if `only` is `None`.
pub fn open_commits(
    state: &dyn StateRead,
    mechanism: Mechanism,
    only: Option<&AccountId>,
    height: u64,
) -> Option<CommitsInfo> {
    let Mechanism { netuid, .. } = mechanism;
    let index = epochs::existing(state, mechanism)?;
    let hotkeys = match only {
        Some(hotkey) => vec![*hotkey],
        None => neurons::neurons(state, netuid).into_iter().map(|neuron| neuron.hotkey).collect(),
    };

    let mut by_hash = Vec::new();
    for hotkey in hotkeys {
        for HashCommit { hash, epoch, block } in commits::by_hash(state, index, &hotkey) {
            by_hash.push(CommitInfo { hotkey, hash, epoch, block });
        }
    }

    let mut timelocked = Vec::new();
    for epoch in commits::epochs_of(&commits::waiting(state), index) {
        for Timelocked { hotkey, block, round, .. } in commits::timelocked(state, index, epoch) {
            if only.is_none_or(|only| *only == hotkey) {
                timelocked.push(TimelockedInfo { hotkey, epoch, block, round });
            }
        }
    }

    Some(CommitsInfo {
        epoch: commits::now_epoch(state, netuid, height.saturating_add(1)),
        reveal_period: params::subnet(state, netuid).reveal_period,
        by_hash,
        timelocked,
    })
}
