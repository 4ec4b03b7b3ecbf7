//! Who may act for whom, and the calls that proxies have announced (proxies.md).
//!
//! Rules:
//! 1. A *grant* lets a *delegate* make calls in the name of a *real* account. An account's grants are sorted.
//! 2. A delegate whose grant has a delay *announces* the hash of each call that many blocks in advance.
//! 3. Each list has a deposit, which depends only on its length. The calls reserve it; this file does not.

use crate::{
    call::{Call, ProxyType},
    crypto::{AccountId, Domain, Hash},
    extensions::substrate::extrinsic::blake2_256,
    ledger::added_params::has_rule,
    old_rules,
    params::runtimes::RuntimeRule,
    state::{Overlay, StateRead, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use parity_scale_codec::Encode;
use taonet_subnets::amount::Tao;

tables! {
    GRANTS: Table<AccountId, Vec<Grant>> = 176, "The proxies of each real account.";
    ANNOUNCED_CALLS: Table<AccountId, Vec<AnnouncedCall>> = 177, "The calls that each delegate has announced.";
    PAID_DELEGATES: Table<(AccountId, AccountId), ()> = 178, "The delegates whose fees a real account pays.";
}

/// The maximum number of proxies of one account.
pub const MAX_PROXIES: usize = 20;

/// The maximum number of calls that one delegate has announced and not yet made.
pub const MAX_PENDING: usize = 75;

/// The deposit for a list in the state, in RAO.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deposit {
    /// The part for the list itself.
    pub base: u64,
    /// The part for each entry.
    pub factor: u64,
}

impl Deposit {
    /// What a real account reserves for its grants.
    pub const GRANTS: Deposit = Deposit { base: 60_000_000, factor: 33_000_000 };
    /// What a delegate reserves for its announcements.
    pub const ANNOUNCEMENTS: Deposit = Deposit { base: 36_000_000, factor: 68_000_000 };

    /// The deposit for this many entries. An empty list has none.
    pub const fn of(self, entries: usize) -> Tao {
        let all = self.base.saturating_add(self.factor.saturating_mul(entries as u64));
        Tao::new(if entries == 0 { 0 } else { all })
    }
}

/// The right of a delegate to act for a real account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Grant {
    /// Who may act.
    pub delegate: AccountId,
    /// Which calls it may make.
    pub proxy_type: ProxyType,
    /// How many blocks in advance it must announce a call.
    pub delay: u32,
}

/// A call that a delegate has announced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AnnouncedCall {
    /// For whom the call will be made.
    pub real: AccountId,
    /// The [`call_hash`] of a native call. In an extrinsic it is the BLAKE2b-256 hash of the call's bytes.
    pub call_hash: Hash,
    /// The block of the announcement.
    pub height: u64,
}

/// What determines a *pure* account: an account without a key, for which only proxies act.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pure {
    /// Who created it.
    pub spawner: AccountId,
    /// The block in which it was created.
    pub height: u32,
    /// The position of the creating transaction in that block, counted from 1.
    pub ext_index: u32,
    /// The type of the spawner's grant.
    pub proxy_type: ProxyType,
    /// Tells apart the accounts that one transaction creates.
    pub index: u16,
}

impl Pure {
    /// The account, which is the same as on mainnet.
    pub fn account(&self) -> AccountId {
        let Pure { spawner, height, ext_index, proxy_type, index } = *self;
        let seed = (b"modlpy/proxy____", spawner, height, ext_index, proxy_type, index).encode();
        AccountId(blake2_256(&seed).0)
    }
}

/// The hash by which a native call is announced. It differs from every hash of an extrinsic's call, so an announcement
/// names one call in one format.
pub fn call_hash(call: &Call) -> Hash {
    Hash::of_value(Domain::ANNOUNCED_CALL, call)
}

/// Whether the network's runtime lets a proxy of this type make `call`.
pub fn allows(state: &dyn StateRead, proxy_type: ProxyType, call: &Call) -> bool {
    if let Some(old) = old_rules::keys::proxy_allows(state, proxy_type, call) {
        return old;
    }

    let is_batch_of_weights =
        matches!((proxy_type, call), (ProxyType::Weights | ProxyType::Validate, Call::Batch { .. }));
    proxy_type.allows(call) && !(is_batch_of_weights && has_rule(state, RuntimeRule::UnbatchedWeightProxies))
}

/// The grants of a real account.
pub fn grants(state: &dyn StateRead, real: &AccountId) -> Vec<Grant> {
    GRANTS.read(state, real)
}

/// The announcements of a delegate, oldest first.
pub fn announcements(state: &dyn StateRead, delegate: &AccountId) -> Vec<AnnouncedCall> {
    ANNOUNCED_CALLS.read(state, delegate)
}

/// All grants, each with its real account.
pub fn all_grants(state: &dyn StateRead) -> impl Iterator<Item = (AccountId, Grant)> {
    GRANTS.iter(state).flat_map(|(real, grants)| grants.into_iter().map(move |grant| (real, grant)))
}

/// All announcements, each with its delegate.
pub fn all_announcements(state: &dyn StateRead) -> impl Iterator<Item = (AccountId, AnnouncedCall)> {
    ANNOUNCED_CALLS
        .iter(state)
        .flat_map(|(delegate, calls)| calls.into_iter().map(move |call| (delegate, call)))
}

/// Whether `real` has agreed to pay the fees of `delegate`.
pub fn real_pays_fee(state: &dyn StateRead, real: &AccountId, delegate: &AccountId) -> bool {
    PAID_DELEGATES.contains(state, &(*real, *delegate))
}

pub(crate) fn put_grants(state: &mut Overlay<'_>, real: &AccountId, grants: &Vec<Grant>) {
    GRANTS.put_or_remove(state, real, grants);
}

pub(crate) fn put_announcements(state: &mut Overlay<'_>, delegate: &AccountId, all: &Vec<AnnouncedCall>) {
    ANNOUNCED_CALLS.put_or_remove(state, delegate, all);
}

pub(crate) fn set_real_pays_fee(state: &mut Overlay<'_>, real: &AccountId, delegate: &AccountId, pays: bool) {
    PAID_DELEGATES.set(state, &(*real, *delegate), pays);
}

/// Removes all grants of `real`, and its promises to pay fees. Returns how many grants there were.
pub(crate) fn forget(state: &mut Overlay<'_>, real: &AccountId) -> usize {
    let all = grants(state, real);
    for grant in &all {
        set_real_pays_fee(state, real, &grant.delegate, false);
    }

    GRANTS.remove(state, real);
    all.len()
}
