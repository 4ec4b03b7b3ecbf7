//! Identities of coldkeys and subnets, and public commitments of hotkeys (registration.md section 10, peripherals.md
//! section 2).
//!
//! Rules:
//! 1. An identity is human-readable text. Storing an identity costs only a transaction fee, so every field has a size
//!    limit to prevent state bloat.
//! 2. A registered hotkey can publish a *commitment* on its subnet: a few fields of data. A new commitment replaces the
//!    previous one.
//! 3. A hotkey can publish only a limited number of bytes in each epoch. Even an empty commitment counts against that
//!    limit.
//! 4. A field can be timelocked. Every change of a commitment keeps the queue of such fields up to date
//!    ([`timelocks`]).

use super::{subnets, timelocks};
use crate::{
    crypto::AccountId,
    old_rules,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;

tables! {
    SUBNET_IDENTITIES: Table<u16, SubnetIdentity> = 35, "The identities of subnets.";
    IDENTITIES: Table<AccountId, Identity> = 36, "The identities of coldkeys.";
    COMMITMENTS: Table<(u16, AccountId), Commitment> = 110, "The public commitments of hotkeys.", counted;
    COMMITMENT_SPACE: Table<(u16, AccountId), Space> = 111, "The bytes that hotkeys published in an epoch.", counted;
    BONDS_RESETS: Table<(u16, AccountId), u64> = 234, "When a hotkey last asked for a reset of its bonds.", counted;
}

pub use crate::call::{Field, Identity, SubnetIdentity};

/// The maximum number of bytes of a name or an address in an identity.
pub(crate) const MAX_SHORT_TEXT: usize = 256;

/// The maximum number of bytes of a description or a link in an identity.
pub(crate) const MAX_LONG_TEXT: usize = 1_024;

/// A subnet's name is cut to this many characters for display.
const MAX_SHOWN_NAME: usize = 32;

/// The maximum number of fields of a commitment.
pub const MAX_FIELDS: usize = 3;

/// The maximum number of bytes of a field.
pub const MAX_FIELD_BYTES: usize = 512;

/// For the limit on bytes per epoch (rule 3), every commitment counts as at least this many bytes.
pub(crate) const MIN_COUNTED_BYTES: u64 = 100;

impl Identity {
    /// Whether every field is within its bound.
    pub fn is_valid(&self) -> bool {
        are_within(MAX_SHORT_TEXT, &[&self.name, &self.url, &self.github_repo, &self.discord])
            && are_within(MAX_LONG_TEXT, &[&self.image, &self.description, &self.additional])
    }
}

impl SubnetIdentity {
    /// Whether every field is within its bound.
    pub fn is_valid(&self) -> bool {
        are_within(MAX_SHORT_TEXT, &[&self.subnet_name, &self.discord])
            && are_within(MAX_LONG_TEXT, &[&self.github_repo, &self.subnet_contact, &self.subnet_url])
            && are_within(MAX_LONG_TEXT, &[&self.description, &self.logo_url, &self.additional])
    }
}

fn are_within(bytes: usize, texts: &[&String]) -> bool {
    texts.iter().all(|text| text.len() <= bytes)
}

impl Field {
    /// The number of bytes that this field publishes.
    pub(crate) fn size(&self) -> usize {
        match self {
            Field::Raw(bytes) | Field::BigRaw(bytes) => bytes.len(),
            Field::Timelocked { encrypted, .. } | Field::NotRevealed { encrypted, .. } => encrypted.len(),
            Field::Hash(hash) | Field::Sha256(hash) | Field::Keccak256(hash) | Field::Sha3(hash) => {
                hash.0.len()
            }
            Field::ResetBonds | Field::Empty => 0,
        }
    }
}

/// The public commitment of a hotkey.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Commitment {
    /// The block in which it was published.
    pub block: u64,
    /// Its fields.
    pub fields: Vec<Field>,
}

/// The bytes that a hotkey published in an epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Space {
    /// The number of the epoch.
    pub epoch: u64,
    /// The bytes.
    pub used: u64,
}

/// The identity of a coldkey.
pub fn identity(state: &dyn StateRead, coldkey: &AccountId) -> Option<Identity> {
    IDENTITIES.get(state, coldkey)
}

/// The identity of a subnet.
pub fn subnet_identity(state: &dyn StateRead, netuid: u16) -> Option<SubnetIdentity> {
    SUBNET_IDENTITIES.get(state, &netuid)
}

/// The name of a subnet, as a single line. This is the name in the subnet's identity if there is one, and otherwise the
/// name given at creation. Returns an empty string if the subnet does not exist.
pub fn subnet_name(state: &dyn StateRead, netuid: u16) -> String {
    let name = subnet_identity(state, netuid).unwrap_or_default().subnet_name;
    let shown: String = name.trim().chars().filter(|c| !c.is_control()).take(MAX_SHOWN_NAME).collect();
    if shown.is_empty() { subnets::subnet(state, netuid).unwrap_or_default().name } else { shown }
}

/// The commitment of a hotkey on a subnet.
pub fn commitment(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Commitment> {
    COMMITMENTS.get(state, &(netuid, *hotkey))
}

/// The commitments of all hotkeys on a subnet, sorted by hotkey.
pub fn commitments(state: &dyn StateRead, netuid: u16) -> Vec<(AccountId, Commitment)> {
    COMMITMENTS.iter_from(state, &netuid).map(|((_, hotkey), commitment)| (hotkey, commitment)).collect()
}

/// The raw key that [`commitment`] reads.
pub fn commitment_key(netuid: u16, hotkey: AccountId) -> Vec<u8> {
    COMMITMENTS.raw_key(&(netuid, hotkey))
}

/// The raw keys that [`commitments`] reads.
pub fn commitment_keys(netuid: u16) -> std::ops::Range<Vec<u8>> {
    let [first, mut end] = [0, u8::MAX].map(|byte| commitment_key(netuid, AccountId([byte; 32])));
    end.push(0);
    first..end
}

/// The last block in which a commitment of a hotkey asked for a reset of its bonds. Only clients read this.
pub fn bonds_reset(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<u64> {
    BONDS_RESETS.get(state, &(netuid, *hotkey))
}

/// The bytes that a hotkey published on a subnet, in the last epoch in which it did.
pub fn space(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Option<Space> {
    COMMITMENT_SPACE.get(state, &(netuid, *hotkey))
}

/// The bytes that a hotkey published on a subnet in an epoch.
pub fn used(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, epoch: u64) -> u64 {
    let space = COMMITMENT_SPACE.read(state, &(netuid, *hotkey));
    if space.epoch == epoch { space.used } else { 0 }
}

pub(crate) fn set_identity(state: &mut Overlay<'_>, coldkey: &AccountId, identity: &Identity) {
    IDENTITIES.put(state, coldkey, identity);
}

pub(crate) fn set_subnet_identity(state: &mut Overlay<'_>, netuid: u16, identity: &SubnetIdentity) {
    SUBNET_IDENTITIES.put(state, &netuid, identity);
}

/// Moves the identity of a swapped coldkey to the new one, unless the new coldkey already has an identity.
pub(crate) fn move_identity(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    match identity(state, new) {
        None => IDENTITIES.rename(state, old, new),
        Some(_) => IDENTITIES.remove(state, old),
    }
}

/// Publishes a commitment and stores the bytes used in its epoch.
pub(crate) fn publish(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    commitment: &Commitment,
    space: Space,
) {
    replace_commitment(state, netuid, hotkey, Some(commitment));
    COMMITMENT_SPACE.put(state, &(netuid, *hotkey), &space);
    if commitment.fields.contains(&Field::ResetBonds) && !old_rules::block_step::keeps_no_records(state) {
        BONDS_RESETS.put(state, &(netuid, *hotkey), &commitment.block);
    }
}

/// Replaces or removes the commitment of a hotkey, and updates the queue of timelocked fields.
pub(crate) fn replace_commitment(
    state: &mut Overlay<'_>,
    netuid: u16,
    hotkey: &AccountId,
    new: Option<&Commitment>,
) {
    let owner = (netuid, *hotkey);
    if let Some(old) = COMMITMENTS.get(state, &owner) {
        timelocks::set_queued(state, owner, old.block, &old.fields, false);
        COMMITMENTS.remove(state, &owner);
    }
    if let Some(new) = new {
        timelocks::set_queued(state, owner, new.block, &new.fields, true);
        COMMITMENTS.put(state, &owner, new);
    }
}

/// Removes everything that a hotkey has committed and revealed on a subnet.
pub(crate) fn forget_commitment(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    replace_commitment(state, netuid, hotkey, None);
    timelocks::move_revealed(state, netuid, hotkey, None);
    COMMITMENT_SPACE.remove(state, &(netuid, *hotkey));
}

/// Removes the record of a hotkey's last request to reset its bonds.
pub(crate) fn forget_bonds_reset(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId) {
    BONDS_RESETS.remove(state, &(netuid, *hotkey));
}

/// Moves the commitment of a swapped hotkey to the new one.
pub(crate) fn rename(state: &mut Overlay<'_>, netuid: u16, old: &AccountId, new: &AccountId) {
    if let Some(moved) = commitment(state, netuid, old) {
        replace_commitment(state, netuid, old, None);
        replace_commitment(state, netuid, new, Some(&moved));
    }
    timelocks::move_revealed(state, netuid, old, Some(new));
    COMMITMENT_SPACE.rename(state, &(netuid, *old), &(netuid, *new));
}

/// Removes the first `most` commitments of a subnet that is being dissolved. Returns whether more may be left.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    let hotkeys: Vec<AccountId> =
        COMMITMENTS.iter_from(state, &netuid).take(most).map(|((_, hotkey), _)| hotkey).collect();
    for hotkey in &hotkeys {
        replace_commitment(state, netuid, hotkey, None);
    }

    let mut has_more = hotkeys.len() == most;
    has_more |= COMMITMENT_SPACE.clear_some(state, &netuid, most);
    has_more |= BONDS_RESETS.clear_some(state, &netuid, most);
    has_more |= timelocks::forget_revealed(state, netuid, most);
    has_more
}

/// Removes the identity and all commitments of a dissolved subnet. Returns whether the subnet had an identity.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) -> bool {
    forget_some(state, netuid, usize::MAX);
    let had_identity = SUBNET_IDENTITIES.contains(state, &netuid);
    SUBNET_IDENTITIES.remove(state, &netuid);
    had_identity
}
