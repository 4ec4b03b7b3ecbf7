//! Jail: the punishment of authorities that signed conflicting messages or missed their slots.
//!
//! Rules for double signing:
//! 1. Evidence is valid if it is inside the evidence window, proves misbehavior, and is about an account that was an
//!    authority at its height. A punishment settles all misbehavior up to its block.
//! 2. The authority leaves the set at once. It can ask to be freed after `jail_blocks`, and can be chosen again from
//!    then on. The only authority stays, because a network without authorities could never be repaired.
//! 3. It loses `jail_burn` of its free balance, and in stake mode `jail_burn_share` of the root stake that the owner of
//!    the hotkey has with it. Both are 0 by default. Nominators lose nothing: they do not run the node.
//! 4. Stake that could be burned cannot be moved ([`is_slashable`]): from the election until the authority's
//!    misbehavior can no longer be punished.
//!
//! Rules for missed slots:
//! 5. The slot of a height belongs to the proposer of round 0. It is missed if another authority built the block.
//! 6. Only slots missed in a row count. After `max_missed_slots` the authority is jailed, if more than two thirds of
//!    the era's initial power remain. A missed slot does not prove that the authority was absent: a third of the power
//!    can reject a proposer's blocks. With this bound such a minority cannot become a quorum by jailing the others,
//!    unless it had four ninths of the power and could stop the network anyway.
//! 7. While `max_missed_slots` is 0, nothing is counted.

use super::{JAIL, MISSED_SLOTS, OFFENSES, authorities, era, install, served, served_since};
use crate::{
    authority::{AuthorityId, AuthoritySet, ConsensusMode},
    block::BlockContext,
    crypto::{AccountId, Hash},
    error::CallError,
    event::{AuthorityJailed, Event},
    ledger::{accounts, issuance, params, params::Limits, pools, pools::Position, stakes, subnets::ROOT},
    state::{Overlay, StateRead},
    vote::{Evidence, Network},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use taonet_subnets::amount::{Alpha, Tao};

pub use crate::event::JailCause;

/// Why an account is jailed, and until when.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct JailTerm {
    /// The offense.
    pub cause: JailCause,
    /// The block of the punishment.
    pub since: u64,
    /// The first block in which the account can be freed.
    pub until: u64,
}

/// The jail term of an account; `None` if it is free.
pub fn jail_term(state: &dyn StateRead, authority: &AuthorityId) -> Option<JailTerm> {
    JAIL.get(state, authority)
}

/// All jailed accounts, ascending.
pub fn jail_terms(state: &dyn StateRead) -> Vec<(AuthorityId, JailTerm)> {
    JAIL.iter(state).collect()
}

/// The number of slots that an authority has missed in a row.
pub fn missed_slots(state: &dyn StateRead, authority: &AuthorityId) -> u32 {
    MISSED_SLOTS.read(state, authority)
}

/// Frees an account, if it is jailed.
pub(crate) fn free(state: &mut Overlay<'_>, authority: &AuthorityId) {
    JAIL.remove(state, authority);
}

/// Gives the jail term of a swapped hotkey to the new one as well.
pub(super) fn copy_jail_term(state: &mut Overlay<'_>, old: &AuthorityId, new: &AuthorityId) {
    if let Some(jail_term) = jail_term(state, old) {
        JAIL.put(state, new, &jail_term);
    }
}

/// Whether `evidence` is valid in block `number`: it proves misbehavior of an authority, is recent, and is not settled.
pub(crate) fn is_punishable(
    state: &dyn StateRead,
    network: &Network,
    window: u64,
    number: u64,
    evidence: &Evidence,
) -> bool {
    let (accused, height) = evidence.accused();
    let is_recent = height < number && number - height <= window;
    let is_new = OFFENSES.get(state, &accused).is_none_or(|settled| height > settled);
    is_recent && is_new && served(state, &accused, height) && evidence.verify(network)
}

/// Whether the root stake of a coldkey with a hotkey must stay in block `now`, because it may be burned for messages
/// that the hotkey signed as an authority.
pub(crate) fn is_slashable(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId, now: u64) -> bool {
    params::network(state).jail_burn_share > 0
        && era(state).mode == ConsensusMode::Stake
        && stakes::owner(state, hotkey) == Some(*coldkey)
        && served_since(state, hotkey, now.saturating_sub(params::settings(state).limits.evidence_window))
}

/// Punishes the accused: burns what it loses, and jails it unless it is the only authority.
pub(crate) fn punish(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    limits: &Limits,
    evidence: &Evidence,
) -> Event {
    let (authority, height) = evidence.accused();
    OFFENSES.put(state, &authority, &block.number);
    let burned = burn_balance(state, &authority, limits.jail_burn)
        .saturating_add(burn_stake(state, block, &authority).unwrap_or_default());
    if without(state, &authority).is_empty() {
        return Event::LastAuthoritySpared { authority, height, burned };
    }
    let JailTerm { cause, until, .. } = jail(state, block.number, &authority, JailCause::DoubleSign);
    Event::AuthorityJailed(AuthorityJailed { authority, cause, height, until, burned })
}

/// Counts the missed slot of a block, if it was missed.
pub(crate) fn note_proposer(state: &mut Overlay<'_>, genesis: &Hash, block: &BlockContext) -> Option<Event> {
    let limit = params::network(state).max_missed_slots;
    let author = block.author.filter(|_| limit > 0)?;
    MISSED_SLOTS.remove(state, &author);
    let due = authorities(state).proposer(genesis, block.number, 0);
    let authority = due.filter(|due| *due != author)?;
    let missed = missed_slots(state, &authority).saturating_add(1);
    MISSED_SLOTS.put(state, &authority, &missed);
    let keeps_quorum = without(state, &authority).total() * 3 > era(state).power * 2;
    if missed < limit || !keeps_quorum {
        return None;
    }
    MISSED_SLOTS.remove(state, &authority);
    let JailTerm { cause, until, .. } = jail(state, block.number, &authority, JailCause::MissedSlots);
    let height = block.number;
    Some(Event::AuthorityJailed(AuthorityJailed { authority, cause, height, until, burned: Tao::ZERO }))
}

/// Jails an account in block `number`. If it is an authority, the next block is decided without it.
fn jail(state: &mut Overlay<'_>, number: u64, authority: &AuthorityId, cause: JailCause) -> JailTerm {
    let until = number.saturating_add(params::network(state).jail_blocks);
    let jail_term = JailTerm { cause, since: number, until };
    JAIL.put(state, authority, &jail_term);
    install(state, number, &without(state, authority));
    jail_term
}

/// The set without one of its members.
fn without(state: &dyn StateRead, authority: &AuthorityId) -> AuthoritySet {
    AuthoritySet::new(authorities(state).iter().filter(|other| other.id != *authority).copied())
}

/// Destroys up to `amount` of a free balance; returns the destroyed amount.
fn burn_balance(state: &mut Overlay<'_>, account: &AuthorityId, amount: Tao) -> Tao {
    let burned = amount.min(accounts::balance(state, account));
    if accounts::withdraw(state, account, burned).is_err() {
        return Tao::ZERO;
    }
    issuance::destroy(state, burned);
    burned
}

/// In stake mode, sells a share of the owner's root stake and destroys the TAO; returns the destroyed amount.
fn burn_stake(state: &mut Overlay<'_>, block: &BlockContext, hotkey: &AuthorityId) -> Result<Tao, CallError> {
    let share = params::network(state).jail_burn_share;
    let Some(coldkey) = stakes::owner(state, hotkey).filter(|_| era(state).mode == ConsensusMode::Stake)
    else {
        return Ok(Tao::ZERO);
    };
    let stake = stakes::stake(state, ROOT, hotkey, &coldkey).units();
    let part = u128::from(stake) * u128::from(share) / u128::from(u16::MAX);
    let amount = Alpha::new(u64::try_from(part).unwrap_or(stake));
    if amount.is_zero() {
        return Ok(Tao::ZERO);
    }
    let position = Position { coldkey, hotkey: *hotkey, netuid: ROOT };
    state.attempt(|state| {
        let sold = pools::sell_stake_for(state, block, position, amount, coldkey)?;
        accounts::withdraw(state, &coldkey, sold)?;
        issuance::destroy(state, sold);
        Ok(sold)
    })
}

/// Forgets the offenses that were settled below `height`.
pub(super) fn forget_offenses(state: &mut Overlay<'_>, height: u64) {
    let old: Vec<_> =
        OFFENSES.iter(state).filter(|(_, settled)| *settled < height).map(|(key, _)| key).collect();
    old.iter().for_each(|key| OFFENSES.remove(state, key));
}

/// Forgets the missed slots of all accounts that are not in `set`.
pub(super) fn forget_missed_slots_of_others(state: &mut Overlay<'_>, set: &AuthoritySet) {
    let gone: Vec<_> = MISSED_SLOTS.iter(state).map(|(id, _)| id).filter(|id| set.power(id) == 0).collect();
    gone.iter().for_each(|id| MISSED_SLOTS.remove(state, id));
}
