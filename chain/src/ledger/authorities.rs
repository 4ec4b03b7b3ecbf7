//! Authorities: how they are chosen, when each one served, and how they are jailed.
//!
//! Rules for choosing:
//! 1. There are two modes. In *authority mode*, governance appoints the authorities. In *stake mode*, the candidates
//!    with the most TAO staked on root are elected. An elected authority's voting power is its root stake in RAO. The
//!    genesis chooses the mode, and governance can change it.
//! 2. An era has `era_length` blocks. Its last block chooses the next authority set. This happens after the block's
//!    evidence is processed, and before the block's emission and transactions. The new set decides blocks from the next
//!    height on. Only two changes take effect sooner: jailing an authority, and appointing a new list in authority
//!    mode.
//! 3. An election chooses the `max_authorities` candidates with the most root stake, and skips jailed candidates.
//!    Candidates with equal stake are ordered by account. A candidate must have joined by the middle of the era. The
//!    election counts each candidate's lowest stake during the era, so that nobody is elected with stake borrowed for
//!    one block. This stake must reach `authority_min_stake`.
//! 4. The set and the mode stay the same if fewer than `min_authorities` candidates qualify, or if all appointed
//!    authorities are jailed.
//! 5. A hotkey can become a candidate in either mode. When the list of candidates is full, a newcomer with more root
//!    stake replaces the candidate with the least root stake.
//! 6. A *term* is a range of heights in which an account is an authority. The state keeps a term for as long as
//!    misbehavior from that term can be punished.
//!
//! Rules for double signing:
//! 7. Evidence is valid if it proves misbehavior and is at most `evidence_window` blocks old. The accused must have
//!    been an authority at the height of the misbehavior. After a punishment, the authority cannot be punished again
//!    for any earlier misbehavior.
//! 8. A punished authority is jailed, and leaves the set immediately. After `jail_blocks` blocks, the authority can ask
//!    to be freed, and can then be chosen again. The last remaining authority is never jailed, because a network
//!    without authorities could never be repaired.
//! 9. Up to `jail_burn` TAO of the authority's free balance is burned. In stake mode, the coldkey that owns the
//!    authority is slashed too. This owner loses the fraction `jail_burn_share` of the TAO that it has staked with the
//!    authority on root. Both parameters are 0 by default. Nominators lose nothing, because they do not run the node.
//! 10. The owner cannot move this stake while it could be slashed (`is_slashable`). That period starts at the
//!     election, and ends `evidence_window` blocks after the authority's term.
//!
//! Rules for missed slots:
//! 11. Each height is the *slot* of its round-0 proposer. That proposer misses its slot if another authority builds the
//!     block.
//! 12. An authority is jailed after it misses `max_missed_slots` of its slots in a row. There is one condition: the
//!     remaining authorities must keep more than two thirds of the era's initial voting power.
//!     The condition is needed because a missed slot does not prove that the proposer was offline. Attackers with a
//!     third of the power can reject honest blocks, and so get the honest proposers jailed. But at least 2/3 of the
//!     power always remains, and a quorum is 2/3 of what remains. To become a quorum, attackers therefore need
//!     `2/3 * 2/3 = 4/9` of the initial power. With that much power they could halt the network anyway.
//! 13. If `max_missed_slots` is 0, missed slots are not counted.
//!
//! Deviation: mainnet has only an appointed list of authorities. It has no elections, eras or jail.
//!
//! For each block, `execute/run.rs` calls `note_proposer`, then `is_punishable` and `punish` for each piece of
//! evidence, and then `end_era`. `note_proposer` must come first, because it needs the set that decided this block.
//! From the first change on, `authorities` returns the set of the next block. Only `install` writes that set, so that
//! the terms always match it.

use super::{
    accounts, issuance,
    params::{self, Limits},
    pools::{self, Position},
    stakes::{self, root_stake},
    subnets::ROOT,
};
use crate::{
    authority::{Authority, AuthorityId, AuthoritySet, ConsensusMode},
    block::BlockContext,
    crypto::{AccountId, Hash},
    error::CallError,
    event::{AuthorityJailed, Event},
    params::NetworkParams,
    state::{Overlay, StateRead, table::tables},
    vote::{Evidence, Network},
};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::Serialize;
use std::cmp::Reverse;
use taonet_subnets::amount::{Alpha, Tao};

pub use crate::event::JailCause;

tables! {
    AUTHORITIES: Table<(), AuthoritySet> = 2, "The authorities that decide the next height.";
    OFFENSES: Table<AuthorityId, u64> = 3, "The block in which each authority was last punished.";
    APPOINTED: Table<(), AuthoritySet> = 130, "The authorities that governance appointed.";
    ERA: Table<(), Era> = 131, "The era, and the mode in which authorities are chosen.";
    CANDIDATES: Table<AccountId, Candidate> = 132, "The candidates for authority.";
    TERMS: Table<(AuthorityId, u64), u64> = 133, "The terms of authorities: their first and last height.";
    JAIL: Table<AuthorityId, JailTerm> = 134, "Jailed authorities.";
    MISSED_SLOTS: Table<AuthorityId, u32> = 135, "How many slots each authority has missed in a row.";
}

/// The maximum number of candidates. It is four times the maximum number of authorities, and small enough that a block
/// can read all candidates.
pub(crate) const MAX_CANDIDATES: usize = 512;

/// A term that has not ended stores this value as its last height.
const OPEN: u64 = u64::MAX;

/// The era of the next block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Era {
    /// The mode in which its authorities were chosen.
    pub mode: ConsensusMode,
    /// The mode of the next era.
    pub next_mode: ConsensusMode,
    /// Its number, from 1.
    pub number: u64,
    /// Its first block.
    pub first_block: u64,
    /// The total power of its authorities when they were chosen.
    pub power: u128,
}

impl Era {
    /// The era's last block, assuming that `era_length` does not change.
    pub fn last_block(&self, network: &NetworkParams) -> u64 {
        self.first_block.saturating_add(network.era_length.saturating_sub(1))
    }
}

/// A candidate for authority.
#[derive(Clone, Copy, Debug, BorshSerialize, BorshDeserialize)]
pub(super) struct Candidate {
    /// The block in which it joined.
    since: u64,
    /// Its lowest root stake in this era, up to the previous block.
    least_stake: Tao,
}

/// The reason why no set could be chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TooFew {
    /// The number of accounts that could be authorities.
    pub(crate) found: u16,
    /// The minimum number.
    pub(crate) needed: u16,
}

/// The authority set that decides the next block.
pub fn authorities(state: &dyn StateRead) -> AuthoritySet {
    AUTHORITIES.read(state, &())
}

/// The list that governance appointed; it is used in authority mode.
pub fn appointed(state: &dyn StateRead) -> AuthoritySet {
    APPOINTED.read(state, &())
}

/// The era of the next block.
pub fn era(state: &dyn StateRead) -> Era {
    ERA.read(state, &())
}

/// Whether a hotkey is a candidate.
pub(crate) fn is_candidate(state: &dyn StateRead, hotkey: &AccountId) -> bool {
    CANDIDATES.contains(state, hotkey)
}

/// All candidates with the blocks in which they joined, ascending by account.
pub fn candidates(state: &dyn StateRead) -> Vec<(AccountId, u64)> {
    CANDIDATES.iter(state).map(|(hotkey, candidate)| (hotkey, candidate.since)).collect()
}

/// The candidates that could be elected now, highest stake first. An election takes the first `max_authorities` of
/// them.
pub fn ranked(state: &dyn StateRead) -> Vec<Authority> {
    let NetworkParams { authority_min_stake, era_length, .. } = params::network(state);
    let middle = era(state).first_block.saturating_add(era_length / 2);

    let mut ranked = Vec::new();
    for (id, candidate) in CANDIDATES.iter(state).filter(|(_, candidate)| candidate.since <= middle) {
        // Only the lowest stake of the era counts, so that stake cannot be borrowed for the election.
        let power = candidate.least_stake.min(root_stake(state, &id)).units();
        if power >= authority_min_stake && jail_term(state, &id).is_none() {
            ranked.push(Authority { id, power });
        }
    }

    ranked.sort_by_key(|authority| (Reverse(authority.power), authority.id));
    ranked
}

/// Creates the first era in `mode`. In stake mode the candidates must have joined before.
pub(crate) fn init(
    state: &mut Overlay<'_>,
    mode: ConsensusMode,
    list: &AuthoritySet,
) -> Result<AuthoritySet, TooFew> {
    APPOINTED.put(state, &(), list);
    let set = choose(state, mode)?;
    install(state, 0, &set);

    let era = Era { mode, next_mode: mode, number: 1, first_block: 1, power: set.total() };
    ERA.put(state, &(), &era);
    Ok(set)
}

/// Replaces the appointed list in block `number`, and releases the members of the new list from jail. In stake mode,
/// the list has no effect until the network switches back to authority mode.
pub(crate) fn appoint(state: &mut Overlay<'_>, number: u64, list: &AuthoritySet) {
    APPOINTED.put(state, &(), list);
    for authority in list.iter() {
        free(state, &authority.id);
    }

    let era = era(state);
    if era.mode == ConsensusMode::Authority {
        install(state, number, list);
        ERA.put(state, &(), &Era { power: list.total(), ..era });
    }
}

/// Sets the mode from the next era on.
pub(crate) fn set_mode(state: &mut Overlay<'_>, mode: ConsensusMode) {
    let era = Era { next_mode: mode, ..era(state) };
    ERA.put(state, &(), &era);
}

/// Adds a candidate in block `number`. Returns `Some(None)` if the list had room, and `Some(Some(other))` if the new
/// candidate replaces `other`. Returns `None`, and adds nothing, if the list is full and `hotkey` has no more stake
/// than the weakest candidate.
pub(crate) fn add_candidate(
    state: &mut Overlay<'_>,
    number: u64,
    hotkey: &AccountId,
) -> Option<Option<AccountId>> {
    let least_stake = root_stake(state, hotkey);

    // If the list is full, the candidate with the least stake must leave. In a tie, that is the highest account.
    let all = candidates(state);
    let mut replaced = None;
    if all.len() >= MAX_CANDIDATES {
        let ranks = all.into_iter().map(|(account, _)| (root_stake(state, &account), Reverse(account)));
        let (stake, Reverse(weakest)) = ranks.min()?;
        if stake >= least_stake {
            return None;
        }
        remove_candidate(state, &weakest);
        replaced = Some(weakest);
    }

    CANDIDATES.put(state, hotkey, &Candidate { since: number, least_stake });
    Some(replaced)
}

/// Ends a candidacy, if there is one.
pub(crate) fn remove_candidate(state: &mut Overlay<'_>, hotkey: &AccountId) {
    CANDIDATES.remove(state, hotkey);
}

/// Handles a hotkey swap. The candidacy ends instead of moving to the new hotkey, because the candidate's node still
/// signs with the old key. If the old hotkey is jailed, the new hotkey is jailed too. Otherwise the stake could escape
/// the punishment through a swap.
pub(crate) fn swap_hotkey(state: &mut Overlay<'_>, old: &AccountId, new: &AccountId) {
    remove_candidate(state, old);
    if let Some(jail_term) = jail_term(state, old) {
        JAIL.put(state, new, &jail_term);
    }
}

/// Runs in every block, and updates the lowest stake of each candidate. In the last block of an era, it also chooses
/// the next authorities, and removes the terms and punishments that are more than `evidence_window` blocks old.
pub(crate) fn end_era(state: &mut Overlay<'_>, number: u64, evidence_window: u64) -> Vec<Event> {
    update_least_stakes(state, false);
    let era = era(state);
    if number < era.last_block(&params::network(state)) {
        return Vec::new();
    }

    forget_terms(state, number.saturating_sub(evidence_window));
    forget_offenses(state, number.saturating_sub(evidence_window));

    let mut events = Vec::new();
    // If too few qualify, the old authorities and the old mode stay.
    let (mode, set) = match choose(state, era.next_mode) {
        Ok(set) => (era.next_mode, set),
        Err(TooFew { found, needed }) => {
            events.push(Event::ElectionFailed { mode: era.next_mode, candidates: found, needed });
            (era.mode, authorities(state))
        }
    };

    install(state, number, &set);
    forget_missed_slots_of_others(state, &set);
    update_least_stakes(state, true);

    let next = Era {
        mode,
        next_mode: era.next_mode,
        number: era.number.saturating_add(1),
        first_block: number.saturating_add(1),
        power: set.total(),
    };
    ERA.put(state, &(), &next);

    events.push(Event::EraStarted {
        era: next.number,
        first_block: next.first_block,
        mode,
        authorities: count(&set),
        hash: set.hash(),
    });
    events
}

/// Updates the lowest stake of each candidate in this era. If `era_begins` is true, resets that value to the
/// candidate's current stake.
fn update_least_stakes(state: &mut Overlay<'_>, era_begins: bool) {
    let mut changed = Vec::new();
    for (hotkey, candidate) in CANDIDATES.iter(state) {
        let stake = root_stake(state, &hotkey);
        let least_stake = if era_begins { stake } else { stake.min(candidate.least_stake) };
        if least_stake != candidate.least_stake {
            changed.push((hotkey, Candidate { least_stake, ..candidate }));
        }
    }

    for (hotkey, candidate) in changed {
        CANDIDATES.put(state, &hotkey, &candidate);
    }
}

/// The set that the elections will settle on if no stake, candidate or parameter changes. `None` if too few qualify.
pub fn lasting_choice(state: &dyn StateRead) -> Option<AuthoritySet> {
    // Run the election on a scratch copy of the state, in which every candidate has long had its present stake.
    let mut later = Overlay::new(state);
    for (hotkey, _) in candidates(state) {
        CANDIDATES.put(&mut later, &hotkey, &Candidate { since: 0, least_stake: root_stake(state, &hotkey) });
    }
    choose(&later, era(state).next_mode).ok()
}

/// The set that `mode` would choose now.
fn choose(state: &dyn StateRead, mode: ConsensusMode) -> Result<AuthoritySet, TooFew> {
    let network = params::network(state);
    let (set, needed) = match mode {
        ConsensusMode::Authority => {
            let is_free = |authority: &&Authority| jail_term(state, &authority.id).is_none();
            (AuthoritySet::new(appointed(state).iter().filter(is_free).copied()), 1)
        }
        ConsensusMode::Stake => {
            let elected = ranked(state).into_iter().take(network.max_authorities.into());
            (AuthoritySet::new(elected), network.min_authorities.min(network.max_authorities))
        }
    };

    let found = count(&set);
    if found < needed { Err(TooFew { found, needed }) } else { Ok(set) }
}

fn count(set: &AuthoritySet) -> u16 {
    u16::try_from(set.len()).unwrap_or(u16::MAX)
}

/// Makes `set` the authority set from block `number + 1` on. Starts a term for each account that enters the set, and
/// ends the term of each account that leaves it.
fn install(state: &mut Overlay<'_>, number: u64, set: &AuthoritySet) {
    let before = authorities(state);

    for leaving in before.iter().filter(|authority| set.power(&authority.id) == 0) {
        let open = TERMS.iter_from(state, &leaving.id).find(|(_, last)| *last == OPEN);
        match open {
            // This account leaves the set before its term has begun, so its term is removed.
            Some((key, _)) if key.1 > number => TERMS.remove(state, &key),
            Some((key, _)) => TERMS.put(state, &key, &number),
            None => {}
        }
    }

    for new in set.iter().filter(|authority| before.power(&authority.id) == 0) {
        TERMS.put(state, &(new.id, number.saturating_add(1)), &OPEN);
    }

    AUTHORITIES.put(state, &(), set);
}

/// Whether an account was, or is, one of the authorities that decide `height`.
pub(crate) fn served(state: &dyn StateRead, authority: &AuthorityId, height: u64) -> bool {
    TERMS.iter_from(state, authority).any(|((_, first), last)| first <= height && height <= last)
}

/// Whether an account has a term that is still open, or that ended at `height` or later.
fn served_since(state: &dyn StateRead, authority: &AuthorityId, height: u64) -> bool {
    TERMS.iter_from(state, authority).any(|(_, last)| last >= height)
}

/// The accounts with a term that has not ended.
pub(super) fn open_terms(state: &dyn StateRead) -> Vec<AuthorityId> {
    TERMS.iter(state).filter(|(_, last)| *last == OPEN).map(|((authority, _), _)| authority).collect()
}

/// Forgets the terms that ended before `height`.
fn forget_terms(state: &mut Overlay<'_>, height: u64) {
    let ended: Vec<_> = TERMS.iter(state).filter(|(_, last)| *last < height).map(|(key, _)| key).collect();
    for key in &ended {
        TERMS.remove(state, key);
    }
}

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
pub(crate) fn jail_terms(state: &dyn StateRead) -> Vec<(AuthorityId, JailTerm)> {
    JAIL.iter(state).collect()
}

/// The number of slots that an authority has missed in a row.
pub(crate) fn missed_slots(state: &dyn StateRead, authority: &AuthorityId) -> u32 {
    MISSED_SLOTS.read(state, authority)
}

/// Frees an account, if it is jailed.
pub(crate) fn free(state: &mut Overlay<'_>, authority: &AuthorityId) {
    JAIL.remove(state, authority);
}

/// Whether `evidence` is valid in block `number`: it proves misbehavior of an authority, is recent, and has not been
/// punished yet.
pub(crate) fn is_punishable(
    state: &dyn StateRead,
    network: &Network,
    window: u64,
    number: u64,
    evidence: &Evidence,
) -> bool {
    let (accused, height) = evidence.accused();
    let is_recent = height < number && number - height <= window;
    // A punishment settles all misbehavior up to its block.
    let is_new = OFFENSES.get(state, &accused).is_none_or(|punished_at| height > punished_at);
    is_recent && is_new && served(state, &accused, height) && evidence.verify(network)
}

/// Whether the root stake of `coldkey` with `hotkey` could still be slashed in block `now`, for misbehavior of `hotkey`
/// as an authority. Such stake must not move.
pub(crate) fn is_slashable(state: &dyn StateRead, hotkey: &AccountId, coldkey: &AccountId, now: u64) -> bool {
    params::network(state).jail_burn_share > 0
        && era(state).mode == ConsensusMode::Stake
        && stakes::owner(state, hotkey) == Some(*coldkey)
        && served_since(state, hotkey, now.saturating_sub(params::settings(state).limits.evidence_window))
}

/// Punishes the accused authority: burns some of its TAO, and jails it unless it is the only authority.
pub(crate) fn punish(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    limits: &Limits,
    evidence: &Evidence,
) -> Event {
    let (authority, height) = evidence.accused();
    OFFENSES.put(state, &authority, &block.number);

    let from_balance = burn_balance(state, &authority, limits.jail_burn);
    let from_stake = burn_stake(state, block, &authority).unwrap_or_default();
    let burned = from_balance.saturating_add(from_stake);

    if without(state, &authority).is_empty() {
        return Event::LastAuthoritySpared { authority, height, burned };
    }
    let JailTerm { cause, until, .. } = jail(state, block.number, &authority, JailCause::DoubleSign);
    Event::AuthorityJailed(AuthorityJailed { authority, cause, height, until, burned })
}

/// Counts a missed slot if the proposer of round 0 did not build this block. Returns an event if that proposer is
/// jailed as a result.
pub(crate) fn note_proposer(state: &mut Overlay<'_>, genesis: &Hash, block: &BlockContext) -> Option<Event> {
    let limit = params::network(state).max_missed_slots;
    if limit == 0 {
        return None;
    }

    // Building a block ends the author's own run of missed slots.
    let author = block.author?;
    MISSED_SLOTS.remove(state, &author);

    let authority = authorities(state).proposer(genesis, block.number, 0)?;
    if authority == author {
        return None;
    }
    let missed = missed_slots(state, &authority).saturating_add(1);
    MISSED_SLOTS.put(state, &authority, &missed);

    // The others must keep more than two thirds of the era's power. Otherwise attackers could take over by getting
    // honest proposers jailed.
    let keeps_quorum = without(state, &authority).total() * 3 > era(state).power * 2;
    if missed < limit || !keeps_quorum {
        return None;
    }

    MISSED_SLOTS.remove(state, &authority);
    let JailTerm { cause, until, .. } = jail(state, block.number, &authority, JailCause::MissedSlots);
    let height = block.number;
    Some(Event::AuthorityJailed(AuthorityJailed { authority, cause, height, until, burned: Tao::ZERO }))
}

/// Jails an account in block `number`. If the account is an authority, it leaves the set before the next block.
fn jail(state: &mut Overlay<'_>, number: u64, authority: &AuthorityId, cause: JailCause) -> JailTerm {
    let until = number.saturating_add(params::network(state).jail_blocks);
    let jail_term = JailTerm { cause, since: number, until };
    JAIL.put(state, authority, &jail_term);
    install(state, number, &without(state, authority));
    jail_term
}

/// The current authority set without `authority`.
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
    if era(state).mode != ConsensusMode::Stake {
        return Ok(Tao::ZERO);
    }
    let Some(coldkey) = stakes::owner(state, hotkey) else { return Ok(Tao::ZERO) };

    // The share is in 65,535ths.
    let stake = stakes::stake(state, ROOT, hotkey, &coldkey).units();
    let part = u128::from(stake) * u128::from(share) / u128::from(u16::MAX);
    let amount = Alpha::new(u64::try_from(part).unwrap_or(stake));
    if amount.is_zero() {
        return Ok(Tao::ZERO);
    }

    let position = Position { coldkey, hotkey: *hotkey, netuid: ROOT };
    state.attempt(|state| {
        // The TAO passes through the owner's account. If a step fails, `attempt` undoes the sale.
        let sold = pools::sell_stake_for(state, block, position, amount, coldkey)?;
        accounts::withdraw(state, &coldkey, sold)?;
        issuance::destroy(state, sold);
        Ok(sold)
    })
}

/// Forgets the punishments before `height`.
fn forget_offenses(state: &mut Overlay<'_>, height: u64) {
    let old: Vec<_> =
        OFFENSES.iter(state).filter(|(_, punished_at)| *punished_at < height).map(|(key, _)| key).collect();
    for authority in &old {
        OFFENSES.remove(state, authority);
    }
}

/// Forgets the missed slots of all accounts that are not in `set`.
fn forget_missed_slots_of_others(state: &mut Overlay<'_>, set: &AuthoritySet) {
    let gone: Vec<_> = MISSED_SLOTS.iter(state).map(|(id, _)| id).filter(|id| set.power(id) == 0).collect();
    for authority in &gone {
        MISSED_SLOTS.remove(state, authority);
    }
}

#[cfg(test)]
mod tests;
