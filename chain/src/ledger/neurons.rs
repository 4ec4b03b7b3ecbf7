//! The neurons of a subnet: the hotkeys that hold its slots, and their addresses (registration.md sections 1 and 4,
//! peripherals.md section 1).
//!
//! Rules:
//! 1. The UIDs of a subnet are 0 to n-1, without gaps. A hotkey holds at most one slot of a subnet.
//! 2. A new neuron inherits nothing from the neuron that it replaces. The replaced hotkey keeps its stake.
//! 3. When a hotkey is deregistered, its published addresses are removed. In a hotkey swap, the addresses move to the
//!    new hotkey.
//!
//! Weights, bonds and epoch results are stored by UID in `epochs.rs`, and this file does not update them. So `append`,
//! `replace` and `keep` are called through the functions of the same names in `registration.rs`, which do both. The
//! calls of `lifecycle` let the extensions move or remove their own data about a neuron.

use crate::{
    call::{AxonInfo, MAX_CERTIFICATE_BYTES, PrometheusInfo},
    crypto::AccountId,
    ledger::lifecycle,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeSet;

tables! {
    NEURONS: Table<u16, Vec<Neuron>> = 40, "The neurons of each subnet, by UID.", counted;
    UIDS: Table<(AccountId, u16), u16> = 41, "The UID of a hotkey on a subnet.";
    AXONS: Table<(u16, AccountId), Axon> = 42, "The addresses of axons.", counted;
    PROMETHEUS: Table<(u16, AccountId), Prometheus> = 43, "The addresses of Prometheus metrics.", counted;
    CERTIFICATES: Table<(u16, AccountId), Certificate> = 44, "The certificates of axons.", counted;
}

/// The holder of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Neuron {
    /// Its hotkey.
    pub hotkey: AccountId,
    /// The block in which it got the slot.
    pub registered_at: u64,
}

/// The published axon of a hotkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Axon {
    /// Its address.
    pub info: AxonInfo,
    /// The block in which it was published.
    pub block: u64,
}

/// The Prometheus endpoint that a hotkey has published.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Prometheus {
    /// Its address.
    pub info: PrometheusInfo,
    /// The block in which it was published.
    pub block: u64,
}

/// The certificate of an axon.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Certificate {
    /// The number of the key's algorithm. The chain does not interpret this number; the miners' software does.
    pub algorithm: u8,
    /// The public key, at most 64 bytes.
    pub public_key: Vec<u8>,
}

impl Certificate {
    /// Decodes a certificate: the first byte names the algorithm, and the rest is the key. Returns `None` if `bytes` is
    /// empty or too long.
    pub fn read(bytes: &[u8]) -> Option<Certificate> {
        if bytes.len() > MAX_CERTIFICATE_BYTES {
            return None;
        }
        let (algorithm, key) = bytes.split_first()?;
        Some(Certificate { algorithm: *algorithm, public_key: key.to_vec() })
    }
}

/// All neurons of a subnet, by UID.
pub fn neurons(state: &dyn StateRead, netuid: u16) -> Vec<Neuron> {
    NEURONS.read(state, &netuid)
}

/// The number of neurons of a subnet.
pub fn count(state: &dyn StateRead, netuid: u16) -> usize {
    neurons(state, netuid).len()
}

/// The UID of a hotkey on a subnet.
pub fn uid(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<u16> {
    UIDS.get(state, &(*hotkey, netuid))
}

/// The slots of a hotkey on all subnets, as `(netuid, uid)`, sorted by netuid.
pub fn registrations(state: &dyn StateRead, hotkey: &AccountId) -> Vec<(u16, u16)> {
    UIDS.iter_from(state, hotkey).map(|((_, netuid), uid)| (netuid, uid)).collect()
}

/// The axon of a hotkey on a subnet.
pub fn axon(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Axon> {
    AXONS.get(state, &(netuid, *hotkey))
}

/// The Prometheus endpoint of a hotkey on a subnet.
pub fn prometheus(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Prometheus> {
    PROMETHEUS.get(state, &(netuid, *hotkey))
}

/// The certificate of a hotkey's axon on a subnet.
pub fn certificate(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Certificate> {
    CERTIFICATES.get(state, &(netuid, *hotkey))
}

/// Gives a new slot to a hotkey and returns its UID.
pub(super) fn append(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, block: u64) -> u16 {
    let mut all = neurons(state, netuid);
    // A subnet has far fewer than 65,536 slots, so the UID always fits.
    let uid = u16::try_from(all.len()).unwrap_or(u16::MAX);
    all.push(Neuron { hotkey: *hotkey, registered_at: block });
    put(state, netuid, &all, uid, hotkey);
    lifecycle::register_neuron(state, netuid, hotkey);
    uid
}

/// Gives the slots of an empty subnet to these neurons; only the genesis uses this.
pub(crate) fn fill(state: &mut Overlay<'_>, netuid: u16, all: &Vec<Neuron>) {
    NEURONS.put(state, &netuid, all);
    for (uid, neuron) in (0..).zip(all) {
        UIDS.put(state, &(neuron.hotkey, netuid), &uid);
    }
}

/// Gives an occupied slot to a hotkey.
pub(super) fn replace(state: &mut Overlay<'_>, netuid: u16, uid: u16, hotkey: &AccountId, block: u64) {
    let mut all = neurons(state, netuid);
    if let Some(slot) = all.get_mut(usize::from(uid)) {
        forget(state, netuid, &slot.hotkey);
        *slot = Neuron { hotkey: *hotkey, registered_at: block };
        put(state, netuid, &all, uid, hotkey);
        lifecycle::register_neuron(state, netuid, hotkey);
    }
}

/// Removes all neurons whose UID is not in `kept`, and gives UID `i` to the neuron that had `kept[i]`.
pub(super) fn keep(state: &mut Overlay<'_>, netuid: u16, kept: &[u16]) {
    let before = neurons(state, netuid);
    let stays: BTreeSet<u16> = kept.iter().copied().collect();
    for (uid, neuron) in (0..).zip(&before) {
        if !stays.contains(&uid) {
            forget(state, netuid, &neuron.hotkey);
        }
    }

    // The index is rewritten only for the neurons whose UID changes.
    let after: Vec<Neuron> = kept.iter().filter_map(|uid| before.get(usize::from(*uid)).copied()).collect();
    for (new_uid, (neuron, old_uid)) in (0..).zip(after.iter().zip(kept)) {
        if new_uid != *old_uid {
            UIDS.put(state, &(neuron.hotkey, netuid), &new_uid);
        }
    }
    NEURONS.put(state, &netuid, &after);
}

/// Moves the slot and the addresses of a swapped hotkey to the new one.
pub(crate) fn rename(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    if let Some(uid) = uid(state, netuid, old) {
        let mut all = neurons(state, netuid);
        if let Some(slot) = all.get_mut(usize::from(uid)) {
            slot.hotkey = *new;
        }
        UIDS.remove(state, &(*old, netuid));
        put(state, netuid, &all, uid, new);
    }

    AXONS.rename(state, &(netuid, *old), &(netuid, *new));
    PROMETHEUS.rename(state, &(netuid, *old), &(netuid, *new));
    CERTIFICATES.rename(state, &(netuid, *old), &(netuid, *new));
    lifecycle::rename_neuron(state, netuid, old, new);
}

pub(crate) fn serve_axon(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, axon: &Axon) {
    AXONS.put(state, &(netuid, *hotkey), axon);
}

pub(crate) fn serve_prometheus(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    served: &Prometheus,
) {
    PROMETHEUS.put(state, &(netuid, *hotkey), served);
}

/// Publishes the certificate of a hotkey's axon.
pub(crate) fn certify(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, certificate: &Certificate) {
    CERTIFICATES.put(state, &(netuid, *hotkey), certificate);
}

/// Removes all slots and addresses of a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    for neuron in neurons(state, netuid) {
        forget(state, netuid, &neuron.hotkey);
    }
    NEURONS.remove(state, &netuid);
    lifecycle::forget_slots(state, netuid);
}

/// Removes the UID, the addresses, the certificate and the commitment of a deregistered hotkey.
fn forget(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    if super::added_params::runtime(state).commitments_end_with_uid {
        super::identities::forget_commitment(state, netuid, hotkey);
    }
    if !crate::old_rules::subnets_495::has_fewer_records(state) {
        super::identities::forget_bonds_reset(state, netuid, hotkey);
    }

    UIDS.remove(state, &(*hotkey, netuid));
    AXONS.remove(state, &(netuid, *hotkey));
    PROMETHEUS.remove(state, &(netuid, *hotkey));
    CERTIFICATES.remove(state, &(netuid, *hotkey));
    lifecycle::forget_neuron(state, netuid, hotkey);
}

/// Stores a subnet's list of neurons, and records in the index that `hotkey` has `uid`.
fn put(state: &mut Overlay<'_>, netuid: u16, all: &Vec<Neuron>, uid: u16, hotkey: &AccountId) {
    NEURONS.put(state, &netuid, all);
    UIDS.put(state, &(*hotkey, netuid), &uid);
}
