//! Weights, bonds, and the results of epochs (yuma.md sections 3, 8 and 11).
//!
//! Validators score miners with *weights*. At regular intervals, an *epoch* turns these into rewards. *Bonds* are the
//! validators' running shares in the miners that they have backed, and decide the validators' dividends.
//!
//! Rules:
//! 1. The function [`yuma::mechanisms::epochs`] computes an epoch for all mechanisms of a subnet, and updates the
//!    bonds in its input. This file reads the input from the state, and stores the bonds and the output.
//! 2. Each row of weights or bonds, and each vector of results, is stored as one value. Some data exists once per
//!    subnet, and is keyed by netuid. Other data exists once per mechanism, and is keyed by the mechanism's *index*.
//!    For a subnet's first mechanism, the index equals the netuid.
//! 3. A new neuron starts without weights, bonds or scores. If the neuron reuses a UID, the validators' existing
//!    weights for that UID are set to zero.
//! 4. When a subnet is trimmed to fewer neurons, everything that is stored by UID moves to the neuron's new UID.
//!
//! Start reading at `run`, which the block step calls (`step/payout.rs`). It stores the results and returns the
//! earnings, but pays nobody. Two extensions take part: `null` computes the epoch of a subnet with Null consensus, and
//! `liquid` keeps each mechanism's consensus for liquid alpha.
//!
//! Every result vector must have one entry per neuron. `registration.rs` keeps it so with `reset_slot`, `forget_slot`
//! and `renumber`. A new table by UID must be handled there too, and in `forget_mechanism` or `forget_subnet`.

use super::{
    children, commits, liquid, neurons, null, params,
    subnets::{self, Pending},
};
use crate::{
    crypto::AccountId,
    params::rules::EpochConsensus,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::Alpha,
    yuma::{
        self, Ballot, Row, mechanisms,
        oracle::{self, ConsensusStep},
        submission,
    },
};

// An index identifies a mechanism of a subnet (`Mechanism::index`). Vectors have one entry for each UID.
tables! {
    WEIGHTS: Table<(u16, u16), Row> = 50, "The weights that validators set, by index and UID.";
    BONDS: Table<(u16, u16), Row> = 51, "The bonds of validators after the last epoch, by index and UID.";
    LAST_UPDATE: Table<u16, Vec<u64>> = 52, "When weights were last set, by index.";
    INCENTIVE: Table<u16, Vec<u16>> = 53, "The share of each miner in the last epoch, by index.";
    ACTIVE: Table<u16, Vec<bool>> = 54, "Which neurons set weights recently enough to count.";
    PERMITS: Table<u16, Vec<bool>> = 55, "Which neurons have a validator permit.";
    STAKE_WEIGHT: Table<u16, Vec<u16>> = 56, "Each neuron's share of the total stake weight.";
    CONSENSUS: Table<u16, Vec<u16>> = 57, "The consensus weight of each neuron.";
    DIVIDENDS: Table<u16, Vec<u16>> = 58, "The share of each validator in the last epoch.";
    VALIDATOR_TRUST: Table<u16, Vec<u16>> = 59, "How closely each validator's weights agree with the consensus.";
    EMISSION: Table<u16, Vec<u64>> = 60, "Each neuron's emission in the last epoch. Used as the pruning score.";
    MECHANISM_SPLITS: Table<u16, Vec<u16>> = 61, "Each mechanism's share of the emission. Absent if shares are equal.";
    BUDGETS: Table<u16, Pending> = 188, "What the running epoch of a subnet pays to whom. No block leaves an entry.";
}

/// An incentive mechanism of a subnet. Each mechanism has its own weights and bonds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mechanism {
    /// The subnet.
    pub netuid: u16,
    /// Its number in the subnet, from 0.
    pub number: u8,
}

impl Mechanism {
    /// The storage key of this mechanism's weights, bonds, incentive, last updates and commits; `None` if `netuid` or
    /// `number` is out of range.
    pub fn index(self) -> Option<u16> {
        mechanisms::storage_index(self.number, self.netuid)
    }
}

/// The results of the last epoch, by UID. The fields `last_update` and `incentive` describe only the first mechanism.
/// Shares are in 65,535ths.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Vectors {
    /// The block in which the neuron last set weights. For a new neuron, the block of its registration.
    pub last_update: Vec<u64>,
    /// Each neuron's share of the miners' emission.
    pub incentive: Vec<u16>,
    /// Whether the neuron set weights recently enough to count.
    pub active: Vec<bool>,
    /// Whether the neuron has a validator permit.
    pub permits: Vec<bool>,
    /// Each neuron's share of the total stake weight.
    pub stake_weight: Vec<u16>,
    /// The consensus weight of each neuron.
    pub consensus: Vec<u16>,
    /// Each neuron's share of the validators' emission.
    pub dividends: Vec<u16>,
    /// How closely each validator's weights agree with the consensus.
    pub validator_trust: Vec<u16>,
    /// The alpha emitted to each neuron. In a full subnet, this score decides which neuron is replaced.
    pub emission: Vec<u64>,
}

/// The elements of [`Vectors`] that belong to one neuron.
#[derive(Clone, Copy, Debug, Default)]
#[allow(missing_docs)]
pub(crate) struct Slot {
    pub(crate) last_update: u64,
    pub(crate) incentive: u16,
    pub(crate) active: bool,
    pub(crate) permit: bool,
    pub(crate) stake_weight: u16,
    pub(crate) consensus: u16,
    pub(crate) dividends: u16,
    pub(crate) validator_trust: u16,
    pub(crate) emission: u64,
}

/// The earnings of a neuron in an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Earnings {
    /// The neuron's hotkey.
    pub hotkey: AccountId,
    /// Its incentive as a miner. Exactly this amount is paid.
    pub incentive: Alpha,
    /// Its dividend as a validator. This is only a relative weight: the alpha for validators is divided in proportion
    /// to their dividends.
    pub dividend: u64,
}

/// A function that runs a subnet's epoch, and returns the earnings by UID. Its arguments are the state, the netuid, the
/// block number, and the alpha to distribute. Block execution takes this function as a parameter, so that recorded
/// epochs can be replayed.
pub type EpochFunction<'f> = dyn Fn(&mut Overlay<'_>, u16, u64, Alpha) -> Vec<Earnings> + 'f;

/// The results of the last epoch of a subnet.
pub fn vectors(state: &dyn StateRead, netuid: u16) -> Vectors {
    Vectors {
        last_update: LAST_UPDATE.read(state, &netuid),
        incentive: INCENTIVE.read(state, &netuid),
        active: ACTIVE.read(state, &netuid),
        permits: PERMITS.read(state, &netuid),
        stake_weight: STAKE_WEIGHT.read(state, &netuid),
        consensus: CONSENSUS.read(state, &netuid),
        dividends: DIVIDENDS.read(state, &netuid),
        validator_trust: VALIDATOR_TRUST.read(state, &netuid),
        emission: EMISSION.read(state, &netuid),
    }
}

/// The index of a mechanism; `None` if the mechanism does not exist.
pub fn existing(state: &dyn StateRead, mechanism: Mechanism) -> Option<u16> {
    let Mechanism { netuid, number } = mechanism;
    let exists = subnets::exists(state, netuid) && number < params::subnet(state, netuid).mechanism_count;
    if exists { mechanism.index() } else { None }
}

/// The indices of all mechanisms of a subnet, ascending.
pub fn indices(state: &dyn StateRead, netuid: u16) -> impl Iterator<Item = u16> + use<> {
    let count = params::subnet(state, netuid).mechanism_count;
    (0..count).filter_map(move |number| Mechanism { netuid, number }.index())
}

/// Each mechanism's share of the subnet's emission, in 65,535ths; `None` if the shares are equal.
pub fn split(state: &dyn StateRead, netuid: u16) -> Option<Vec<u16>> {
    MECHANISM_SPLITS.get(state, &netuid)
}

/// The blocks in which weights were last set or committed in a mechanism, by UID.
pub fn last_update(state: &dyn StateRead, index: u16) -> Vec<u64> {
    LAST_UPDATE.read(state, &index)
}

/// The key of the only entry that [`last_update`] reads, for a client that fetches it from a node.
pub fn last_update_key(index: u16) -> Vec<u8> {
    LAST_UPDATE.raw_key(&index)
}

/// The shares of the miners in a mechanism's last epoch, by UID, in 65,535ths.
pub fn incentive(state: &dyn StateRead, index: u16) -> Vec<u16> {
    INCENTIVE.read(state, &index)
}

/// Whether a neuron has a validator permit.
pub fn has_permit(state: &dyn StateRead, netuid: u16, uid: u16) -> bool {
    PERMITS.read(state, &netuid).get(usize::from(uid)).copied().unwrap_or(false)
}

/// The weights of a neuron in a mechanism.
pub fn weights(state: &dyn StateRead, index: u16, uid: u16) -> Row {
    WEIGHTS.read(state, &(index, uid))
}

/// The bonds of a neuron in a mechanism.
pub fn bonds(state: &dyn StateRead, index: u16, uid: u16) -> Row {
    BONDS.read(state, &(index, uid))
}

/// The alpha that the last epoch emitted to each neuron of a subnet, by UID.
pub fn emission(state: &dyn StateRead, netuid: u16) -> Vec<u64> {
    EMISSION.read(state, &netuid)
}

/// Reads the input for an epoch that runs in the next block. Returns the subnet's data, and a list of ballots for each
/// mechanism. A *ballot* holds the weights and bonds of one neuron.
pub fn epoch_input(state: &dyn StateRead, netuid: u16) -> (yuma::Subnet, Vec<Vec<Ballot>>) {
    let permits = PERMITS.read(state, &netuid);
    let members = neurons::neurons(state, netuid);
    let owner_hotkey = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey);

    let neuron = |(uid, neuron): (usize, &neurons::Neuron)| {
        let (alpha, tao) = children::inherited(state, netuid, &neuron.hotkey);
        yuma::Neuron {
            alpha_stake: alpha.units(),
            tao_stake: tao.units(),
            registered_at: neuron.registered_at,
            validator_permit: permits.get(uid).copied().unwrap_or(false),
        }
    };

    let subnet = yuma::Subnet {
        params: yuma_params(state, netuid),
        owner_uid: owner_hotkey.and_then(|hotkey| neurons::uid(state, netuid, &hotkey)),
        // Epochs of Null consensus do not count here.
        last_step_block: null::last_yuma_epoch(state, netuid),
        neurons: members.iter().enumerate().map(neuron).collect(),
    };

    let ballots = indices(state, netuid).map(|index| ballots(state, netuid, index, &members)).collect();
    (subnet, ballots)
}

/// The ballots of a mechanism, by UID. Unrevealed commits are considered only if the subnet uses commit-reveal.
fn ballots(state: &dyn StateRead, netuid: u16, index: u16, members: &[neurons::Neuron]) -> Vec<Ballot> {
    let subnet_params = params::subnet(state, netuid);
    let oldest = if subnet_params.commit_reveal_enabled {
        let epoch = subnets::state_of(state, netuid).unwrap_or_default().clock.epoch_index;
        commits::oldest_open(state, index, members, epoch, subnet_params.reveal_period)
    } else {
        BTreeMap::new()
    };

    let last_update = last_update(state, index);
    let weight_rows = rows(&WEIGHTS, state, index, members.len());
    let bond_rows = rows(&BONDS, state, index, members.len());

    let mut ballots = Vec::with_capacity(members.len());
    for (uid, (weights, bonds)) in weight_rows.into_iter().zip(bond_rows).enumerate() {
        ballots.push(Ballot {
            last_update: last_update.get(uid).copied().unwrap_or(0),
            oldest_commit: oldest.get(&members[uid].hotkey).copied(),
            weights,
            bonds,
        });
    }
    ballots
}

/// The rows of the first `count` neurons in a mechanism, by UID. Their keys are adjacent, so one scan reads them all.
fn rows(table: &Table<(u16, u16), Row>, state: &dyn StateRead, index: u16, count: usize) -> Vec<Row> {
    let mut rows = vec![Row::new(); count];
    for ((_, uid), row) in table.iter_from(state, &index) {
        if let Some(slot) = rows.get_mut(usize::from(uid)) {
            *slot = row;
        }
    }
    rows
}

/// The parameters of a subnet and of the network that an epoch uses.
pub(crate) fn yuma_params(state: &dyn StateRead, netuid: u16) -> yuma::Params {
    let subnet = params::subnet(state, netuid);
    let network = params::network(state);
    yuma::Params {
        tempo: subnet.tempo,
        activity_cutoff_factor: subnet.activity_cutoff_factor,
        kappa: subnet.kappa,
        max_allowed_validators: subnet.max_allowed_validators,
        bonds_moving_average: subnet.bonds_moving_average,
        bonds_penalty: subnet.bonds_penalty,
        yuma3: subnet.yuma3_enabled,
        liquid_alpha: subnet.liquid_alpha_enabled,
        alpha_low: subnet.alpha_low,
        alpha_high: subnet.alpha_high,
        alpha_sigmoid_steepness: subnet.alpha_sigmoid_steepness,
        commit_reveal: subnet.commit_reveal_enabled,
        stake_threshold: network.stake_threshold,
        tao_weight: network.tao_weight,
    }
}

/// What miners, validators and root get of the emission of a subnet's epoch, while that epoch runs. `None` under
/// runtime 425, whose epochs give miners half.
pub(crate) fn budgets(state: &dyn StateRead, netuid: u16) -> Option<Pending> {
    BUDGETS.get(state, &netuid)
}

/// Calls `pay`, which runs a subnet's epoch. Meanwhile [`budgets`] returns `pending`.
pub(crate) fn with_budgets<T>(
    state: &mut Overlay<'_>,
    netuid: u16,
    pending: &Pending,
    pay: impl FnOnce(&mut Overlay<'_>) -> T,
) -> T {
    if !super::added_params::runtime(state).owner_split {
        return pay(state);
    }

    // `EpochFunction` has no argument for the budgets, so they are passed through the state.
    BUDGETS.put(state, &netuid, pending);
    let result = pay(state);
    BUDGETS.remove(state, &netuid);
    result
}

/// Runs the epochs of all mechanisms of a subnet in `block`, distributes `emission`, and stores the results. Returns
/// the earnings of all mechanisms together.
pub fn run(state: &mut Overlay<'_>, netuid: u16, block: u64, emission: Alpha) -> Vec<Earnings> {
    run_with(state, netuid, block, emission, None)
}

/// Like [`run`]. In an experiment, `other_rule` replaces the median of Yuma consensus.
pub fn run_with(
    state: &mut Overlay<'_>,
    netuid: u16,
    block: u64,
    emission: Alpha,
    other_rule: Option<&ConsensusStep<'_>>,
) -> Vec<Earnings> {
    let (subnet, mut ballots) = epoch_input(state, netuid);
    let split = split(state, netuid);

    // The epoch updates the bonds in place. The old ones are kept, so that only changed rows are written.
    let bonds = |ballots: &Vec<Ballot>| ballots.iter().map(|ballot| ballot.bonds.clone()).collect();
    let old_bonds: Vec<Vec<Row>> = ballots.iter().map(bonds).collect();

    // Compute the epoch. Under Null consensus, a single validator decides; otherwise Yuma consensus runs for each
    // mechanism.
    let combined = match null::consensus(state, netuid) {
        EpochConsensus::Null => {
            null::run(state, netuid, &subnet, &ballots, split.as_deref(), block, emission)
        }
        EpochConsensus::Yuma => {
            let count = ballots.len();
            let pending = budgets(state, netuid);
            let rounding = super::emission::rounding(state, netuid, &pending.unwrap_or_default());
            // The miners' budget, or `None` if they simply get half of the emission.
            let miners = (pending.map(|pending| pending.server.units()), rounding);
            let indices = Vec::from_iter(indices(state, netuid));
            // Forget the last Yuma epoch that was saved during Null consensus. `epoch_input` has already read it.
            null::yuma_ran(state, netuid);

            // Liquid alpha can use the consensus of the previous epoch, so each mechanism stores its own.
            let epoch = |number: usize, part| {
                let previous = liquid::previous(state, indices[number]);
                let ballots = &mut ballots[number];
                let output = match other_rule {
                    None => yuma::epoch_after(&previous, &subnet, ballots, block, part, &mut ()),
                    Some(_) => {
                        oracle::epoch_in_steps(&previous, &subnet, ballots, block, part, other_rule, &mut ())
                    }
                };
                liquid::store(state, indices[number], &output.consensus);
                output
            };
            mechanisms::funded_epochs(count, split.as_deref(), emission.units(), miners, epoch)
        }
    };

    // Store the results of each mechanism.
    let bonds_by_mechanism = old_bonds.iter().zip(&ballots);
    let results_by_index = indices(state, netuid).zip(&combined.incentive);
    for ((index, incentive), (old_bonds, ballots)) in results_by_index.zip(bonds_by_mechanism) {
        for (uid, (old, ballot)) in (0..).zip(old_bonds.iter().zip(ballots)) {
            if *old != ballot.bonds {
                BONDS.put_or_remove(state, &(index, uid), &ballot.bonds);
            }
        }
        INCENTIVE.put(state, &index, incentive);
    }

    // Store the results of the subnet as a whole.
    let total = &combined.total;
    ACTIVE.put(state, &netuid, &total.active);
    PERMITS.put(state, &netuid, &total.validator_permit);
    STAKE_WEIGHT.put(state, &netuid, &total.stake_weight);
    CONSENSUS.put(state, &netuid, &total.consensus);
    DIVIDENDS.put(state, &netuid, &total.dividends);
    VALIDATOR_TRUST.put(state, &netuid, &total.validator_trust);
    EMISSION.put(state, &netuid, &total.emission);

    // Subtensor calls a miner a server.
    let paid = total.server_emission.iter().zip(&total.validator_emission);
    let earnings = neurons::neurons(state, netuid).into_iter().zip(paid);
    earnings
        .map(|(neuron, (&incentive, &dividend))| Earnings {
            hotkey: neuron.hotkey,
            incentive: Alpha::new(incentive),
            dividend,
        })
        .collect()
}

pub(crate) fn set_weights(state: &mut Overlay<'_>, index: u16, uid: u16, row: &Row) {
    WEIGHTS.put_or_remove(state, &(index, uid), row);
}

/// Stores the block in which a neuron set weights or committed to them.
pub(crate) fn set_last_update(state: &mut Overlay<'_>, index: u16, uid: u16, block: u64) {
    set_slot(&LAST_UPDATE, state, index, uid, block);
}

/// Stores each mechanism's share of the emission; `None` means equal shares.
pub(crate) fn set_split(state: &mut Overlay<'_>, netuid: u16, split: Option<&[u16]>) {
    match split {
        Some(parts) => MECHANISM_SPLITS.put(state, &netuid, &parts.to_vec()),
        None => MECHANISM_SPLITS.remove(state, &netuid),
    }
}

/// Prepares the state for a new value of the parameter `mechanism_count`. The data of removed mechanisms is deleted,
/// new mechanisms start without weights, and the emission split becomes even. Must be called before the parameter
/// changes.
pub(crate) fn set_mechanism_count(state: &mut Overlay<'_>, netuid: u16, count: u8) {
    let old = params::subnet(state, netuid).mechanism_count;
    for index in (count..old).filter_map(|number| Mechanism { netuid, number }.index()) {
        forget_mechanism(state, index);
    }

    let neuron_count = neurons::count(state, netuid);
    for index in (old..count).filter_map(|number| Mechanism { netuid, number }.index()) {
        LAST_UPDATE.put(state, &index, &vec![0; neuron_count]);
        INCENTIVE.put(state, &index, &vec![0; neuron_count]);
    }

    if count != old {
        set_split(state, netuid, None);
    }
}

/// Grants or revokes a validator permit.
#[cfg(test)]
pub(crate) fn set_permit(state: &mut Overlay<'_>, netuid: u16, uid: u16, permit: bool) {
    set_slot(&PERMITS, state, netuid, uid, permit);
}

/// Replaces all validator permits of a subnet.
pub(crate) fn set_permits(state: &mut Overlay<'_>, netuid: u16, permits: &Vec<bool>) {
    PERMITS.put(state, &netuid, permits);
}

/// Stores the emission to each neuron, by UID; only the conformance tests use this.
pub(crate) fn set_emission(state: &mut Overlay<'_>, netuid: u16, emission: &Vec<u64>) {
    EMISSION.put(state, &netuid, emission);
}

/// Stores the vectors of a mechanism, by UID; only the genesis uses this.
pub(crate) fn restore_mechanism(
    state: &mut Overlay<'_>,
    index: u16,
    last_update: Vec<u64>,
    incentive: Vec<u16>,
) {
    LAST_UPDATE.put(state, &index, &last_update);
    INCENTIVE.put(state, &index, &incentive);
}

/// Stores the bonds of a neuron; only the genesis and tests use this.
pub(crate) fn set_bonds(state: &mut Overlay<'_>, index: u16, uid: u16, row: &Row) {
    BONDS.put_or_remove(state, &(index, uid), row);
}

/// Initializes a slot that was given to a new neuron in `block`.
pub(crate) fn reset_slot(state: &mut Overlay<'_>, netuid: u16, uid: u16, block: u64) {
    put_slots(state, netuid, uid, &[Slot::new(block)]);
}

impl Slot {
    /// The results of a neuron that has registered in `block`.
    pub(crate) fn new(block: u64) -> Slot {
        Slot { last_update: block, active: true, ..Slot::default() }
    }
}

/// Stores the results of the neurons from `uid` on. All mechanisms get the same values.
pub(crate) fn put_slots(state: &mut Overlay<'_>, netuid: u16, uid: u16, slots: &[Slot]) {
    for index in indices(state, netuid) {
        set_slots(&LAST_UPDATE, state, index, uid, slots.iter().map(|slot| slot.last_update));
        set_slots(&INCENTIVE, state, index, uid, slots.iter().map(|slot| slot.incentive));
    }
    set_slots(&ACTIVE, state, netuid, uid, slots.iter().map(|slot| slot.active));
    set_slots(&PERMITS, state, netuid, uid, slots.iter().map(|slot| slot.permit));
    set_slots(&EMISSION, state, netuid, uid, slots.iter().map(|slot| slot.emission));
    set_slots(&STAKE_WEIGHT, state, netuid, uid, slots.iter().map(|slot| slot.stake_weight));
    set_slots(&CONSENSUS, state, netuid, uid, slots.iter().map(|slot| slot.consensus));
    set_slots(&DIVIDENDS, state, netuid, uid, slots.iter().map(|slot| slot.dividends));
    set_slots(&VALIDATOR_TRUST, state, netuid, uid, slots.iter().map(|slot| slot.validator_trust));
}

/// Sets an element of a vector, or appends it.
fn set_slot<T: BorshSerialize + BorshDeserialize>(
    table: &Table<u16, Vec<T>>,
    state: &mut Overlay<'_>,
    key: u16,
    uid: u16,
    value: T,
) {
    set_slots(table, state, key, uid, [value]);
}

/// Sets the elements of a vector from `first` on, or appends them.
fn set_slots<T: BorshSerialize + BorshDeserialize>(
    table: &Table<u16, Vec<T>>,
    state: &mut Overlay<'_>,
    key: u16,
    first: u16,
    values: impl IntoIterator<Item = T>,
) {
    let mut vector = table.read(state, &key);
    for (uid, value) in (usize::from(first)..).zip(values) {
        match vector.get_mut(uid) {
            Some(old) => *old = value,
            None => vector.push(value),
        }
    }
    table.put(state, &key, &vector);
}

/// Removes the weights and bonds of a replaced neuron, and zeroes the validators' weights for its UID. The validators'
/// bonds to this UID are left unchanged, because the next epoch ignores them.
pub(crate) fn forget_slot(state: &mut Overlay<'_>, netuid: u16, uid: u16) {
    for index in indices(state, netuid) {
        WEIGHTS.remove(state, &(index, uid));
        BONDS.remove(state, &(index, uid));
        liquid::forget_slot(state, index, uid);

        let (keys, mut rows): (Vec<_>, Vec<Row>) = WEIGHTS.iter_from(state, &index).unzip();
        submission::forget_weights_to(&mut rows, uid);
        for (key, row) in keys.iter().zip(&rows) {
            WEIGHTS.put(state, key, row);
        }
    }
}

/// Removes the weights of all neurons without a validator permit, in all mechanisms.
pub(crate) fn forget_weights_without_permit(state: &mut Overlay<'_>, netuid: u16) {
    let permits = PERMITS.read(state, &netuid);
    for index in indices(state, netuid) {
        for (key @ (_, uid), _) in Vec::from_iter(WEIGHTS.iter_from(state, &index)) {
            if permits.get(usize::from(uid)) != Some(&true) {
                WEIGHTS.remove(state, &key);
            }
        }
    }
}

/// Forgets all bonds to a neuron, in all mechanisms.
pub(crate) fn forget_bonds_to(state: &mut Overlay<'_>, netuid: u16, uid: u16) {
    for index in indices(state, netuid) {
        let (keys, mut rows): (Vec<_>, Vec<Row>) = BONDS.iter_from(state, &index).unzip();
        submission::remove_bonds_to(&mut rows, uid);
        for (key, row) in keys.iter().zip(&rows) {
            BONDS.put_or_remove(state, key, row);
        }
    }
}

/// Keeps only the data of the UIDs in `kept`, and gives UID `i` to the neuron that had `kept[i]`. Call
/// this before the subnet's parameters change.
pub(crate) fn renumber(state: &mut Overlay<'_>, netuid: u16, kept: &[u16]) {
    for index in indices(state, netuid) {
        renumber_rows(&WEIGHTS, state, index, kept);
        renumber_rows(&BONDS, state, index, kept);
        renumber_vector(&LAST_UPDATE, state, index, kept);
        renumber_vector(&INCENTIVE, state, index, kept);
        liquid::renumber(state, index, kept);
    }

    renumber_vector(&ACTIVE, state, netuid, kept);
    renumber_vector(&PERMITS, state, netuid, kept);
    renumber_vector(&EMISSION, state, netuid, kept);
    for table in [&STAKE_WEIGHT, &CONSENSUS, &DIVIDENDS, &VALIDATOR_TRUST] {
        renumber_vector(table, state, netuid, kept);
    }
}

/// Renumbers a table of weights or bonds: both the UID that owns a row, and the UIDs within the row.
fn renumber_rows(table: &Table<(u16, u16), Row>, state: &mut Overlay<'_>, index: u16, kept: &[u16]) {
    let new_uids: BTreeMap<u16, u16> = kept.iter().copied().zip(0..).collect();
    let new_uid = |old| new_uids.get(&old).copied();

    let rows: Vec<((u16, u16), Row)> = table.iter_from(state, &index).collect();
    table.clear(state, &index);
    for ((_, old), row) in rows {
        let row: Row = row.into_iter().filter_map(|(to, value)| Some((new_uid(to)?, value))).collect();
        if let Some(uid) = new_uid(old) {
            table.put_or_remove(state, &(index, uid), &row);
        }
    }
}

/// Keeps only the elements at the UIDs in `kept` of the vector at `key`.
fn renumber_vector<T: Clone + BorshSerialize + BorshDeserialize>(
    table: &Table<u16, Vec<T>>,
    state: &mut Overlay<'_>,
    key: u16,
    kept: &[u16],
) {
    let before = table.read(state, &key);
    let after = kept.iter().filter_map(|uid| before.get(usize::from(*uid)).cloned()).collect();
    table.put(state, &key, &after);
}

/// Removes all data of a mechanism.
fn forget_mechanism(state: &mut Overlay<'_>, index: u16) {
    WEIGHTS.clear(state, &index);
    BONDS.clear(state, &index);
    LAST_UPDATE.remove(state, &index);
    INCENTIVE.remove(state, &index);
    liquid::forget_mechanism(state, index);
    commits::clear(state, index);
}

/// Forgets everything about the epochs of a dissolved subnet. Call this before its parameters are removed.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    for index in indices(state, netuid) {
        forget_mechanism(state, index);
    }
    ACTIVE.remove(state, &netuid);
    PERMITS.remove(state, &netuid);
    EMISSION.remove(state, &netuid);
    for table in [&STAKE_WEIGHT, &CONSENSUS, &DIVIDENDS, &VALIDATOR_TRUST, &MECHANISM_SPLITS] {
        table.remove(state, &netuid);
    }
}
