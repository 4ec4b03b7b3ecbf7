//! Handing governance over, and governing by proposals. Mainnet has neither: a sudo key governs it.
//!
//! The *holders* are the coldkeys that have locked stake on root. Their voting power is called *voice*. The *guardian*
//! is a key that can veto their proposals. The *block step* is the code that runs in every block before the
//! transactions.
//!
//! `dispatch` runs the calls of this file, and the block step runs `end_phases`. A proposal goes from `propose` through
//! `end_phase`, twice if it passes, to `enact`. Every proposal leaves through `end`. `tables.rs`, here called
//! `proposals::`, stores proposals and adds up their votes. A *delegate* is a hotkey that votes with the stake that is
//! locked for it. A proposal passes if its ayes exceed its nays, and reach the quorum of at least a fifth of all voice.
//!
//! Rules for a handover:
//! 1. The current governing account names a successor, but keeps governing until the successor accepts. If the
//!    successor is a key, it accepts by calling `accept_governance`. If the offer goes to the holders, they take over
//!    automatically once their total voice is high enough. The total is checked at the time of the offer, and then
//!    every `era_length` blocks.
//! 2. When the holders take over, the guardian's term of office restarts. If there is no guardian, the key that
//!    governed before becomes the guardian.
//!
//! Rules for proposals:
//! 3. The votes on a proposal are counted twice: after `voting_period`, and again `enactment_period` later. The
//!    proposal must pass both times. Holders can vote until the second count.
//! 4. After the second count, the block step executes the proposal's calls with the origin [`HOLDERS`]. If one call
//!    fails, all are reverted. A block counts the votes of at most one proposal. The total cost of a proposal's calls
//!    must fit into one block. This total includes the extra cost of the state entries that the calls touch.
//! 5. A coldkey can have one open proposal. If the list of open proposals is full, a new proposal can replace one that
//!    would currently not pass. Among such proposals, the chain picks the one from the proposer with the least voice.
//!    The new proposer must have more voice than that proposer. This rule prevents an attacker from keeping the list
//!    full just by paying deposits.
//! 6. A proposer pays a deposit. The deposit is returned if the turnout is at least 10% of the total voice, or if the
//!    proposal ends during safe mode. Otherwise the deposit is destroyed.
//! 7. A veto ends a proposal. There is one exception: if the proposal only replaces the guardian, a veto merely raises
//!    its quorum.

pub mod tables;
#[cfg(test)]
mod tests;

use crate::{
    call::Inner,
    calls::{dispatch, entries::count_entries, prelude::*},
    event::ProposalStatus,
    ledger::{
        governance::{DEPOSITS, Governance, HOLDERS, governance, put_governance, safe_mode},
        proposals::{self, MAX_OPEN_PROPOSALS, Proposal},
        swaps,
    },
};

/// The maximum number of calls in a proposal. In a longer list, voters could overlook a harmful call.
const MAX_PROPOSED_CALLS: usize = 16;

/// Offers governance to another account. If `to` is `origin` itself, the pending offer is withdrawn.
pub(crate) fn hand_over(state: &mut Overlay<'_>, now: u64, origin: Origin<'_>, to: &AccountId) -> CallResult {
    ensure_sudo(state, origin)?;

    let successor = Some(*to).filter(|to| to != origin.account);
    put_governance(state, &Governance { successor, ..governance(state) });

    let mut events = vec![Event::GovernanceOffered { to: successor }];
    match successor {
        Some(HOLDERS) => events.extend(count_voice(state, now)),
        _ => proposals::set_next_count(state, None),
    }
    Ok(events)
}

/// Makes `origin` the governing account, if it is the named successor.
pub(crate) fn accept_governance(state: &mut Overlay<'_>, origin: &AccountId) -> CallResult {
    ensure(governance(state).successor == Some(*origin), CallError::GovernanceNotOffered)?;
    Ok(vec![install(state, origin)])
}

/// Makes `to` the governing account, which ends any pending offer.
fn install(state: &mut Overlay<'_>, to: &AccountId) -> Event {
    let before = governance(state);
    put_governance(state, &Governance { account: *to, successor: None, ..before });
    proposals::set_next_count(state, None);
    Event::GovernanceChanged { from: before.account, to: *to }
}

/// Hands governance to the holders if they have enough voice, and otherwise schedules the next check.
fn count_voice(state: &mut Overlay<'_>, now: u64) -> Vec<Event> {
    if proposals::total(&proposals::delegates(state, now)) < proposals::needed_voice(state) {
        let next = now.saturating_add(params::network(state).era_length);
        proposals::set_next_count(state, Some(next));
        return Vec::new();
    }

    // Without a guardian, the key that has governed so far becomes the guardian.
    let before = governance(state);
    let guardian = before.guardian_at(now).unwrap_or(before.account);
    vec![install(state, &HOLDERS), appoint(state, now, Some(guardian))]
}

/// Replaces or removes the guardian.
pub(crate) fn set_guardian(
    state: &mut Overlay<'_>,
    now: u64,
    origin: Origin<'_>,
    guardian: Option<AccountId>,
) -> CallResult {
    ensure_sudo(state, origin)?;
    Ok(vec![appoint(state, now, guardian)])
}

/// Sets the guardian for a new term of office.
fn appoint(state: &mut Overlay<'_>, now: u64, guardian: Option<AccountId>) -> Event {
    let until = guardian.map(|_| now.saturating_add(params::network(state).guardian_term));
    put_governance(state, &Governance { guardian: guardian.zip(until), ..governance(state) });
    Event::GuardianSet { guardian, until }
}

/// Opens a proposal to execute `calls`.
pub(crate) fn propose(state: &mut Overlay<'_>, now: u64, origin: &AccountId, calls: &[Inner]) -> CallResult {
    ensure(governance(state).account == HOLDERS, CallError::HoldersDoNotGovern)?;
    ensure((1..=MAX_PROPOSED_CALLS).contains(&calls.len()), CallError::InvalidProposal)?;
    // Voters must see every call in the list itself.
    ensure(calls.iter().all(|call| call.call().inner_calls().is_none()), CallError::InvalidProposal)?;

    let mut events = Vec::from_iter(make_room(state, now, origin)?);
    let network = params::network(state);
    let proposal = Proposal {
        proposer: *origin,
        deposit: Tao::new(network.proposal_deposit),
        opened_at: now,
        ends_at: now.saturating_add(network.voting_period),
        status: ProposalStatus::Voting,
        vetoed: false,
        failure: None,
        // The sums of the holders' own votes: nays, ayes and withdrawn votes.
        direct: [Tao::ZERO; 3],
        needed: proposals::needed_voice(state),
        delegates: proposals::delegates(state, now),
    };
    // Refuse a proposal that could not pass even if all delegates voted for it.
    ensure(proposal.voice() >= proposal.quorum(), CallError::TooLittleVoice)?;

    accounts::transfer(state, origin, &DEPOSITS, proposal.deposit)?;
    let Proposal { proposer, deposit, ends_at, .. } = proposal;
    let number = proposals::add(state, &proposal, calls);
    events.push(Event::Proposed { proposal: number, proposer, deposit, ends_at });
    Ok(events)
}

/// Checks that `origin` can open a proposal, and ends a weaker proposal if the list is full (rule 5). The comparison
/// uses each proposer's current voice, not its voice at the time of proposing. Otherwise an attacker could fill the
/// list with a single lock, by moving the lock to a fresh coldkey after each proposal.
fn make_room(state: &mut Overlay<'_>, now: u64, origin: &AccountId) -> Result<Option<Event>, CallError> {
    let voice = proposals::voice_of(state, origin, now);
    let open = proposals::open(state);
    ensure(!voice.is_zero(), CallError::NoVoice)?;
    ensure(open.iter().all(|(_, other)| other.proposer != *origin), CallError::AlreadyProposing)?;

    if open.len() < MAX_OPEN_PROPOSALS {
        return Ok(None);
    }

    // The list is full. Of the proposals that would not pass, replace the one whose proposer has the least voice.
    let failing = open.into_iter().filter(|(_, other)| !other.is_passing());
    let weakest = failing
        .map(|(number, other)| (proposals::voice_of(state, &other.proposer, now), number, other))
        .min_by_key(|(voice, ..)| *voice);
    let (_, number, other) =
        weakest.filter(|(least, ..)| *least < voice).ok_or(CallError::TooManyProposals)?;
    Ok(Some(end(state, now, number, other, ProposalStatus::Replaced)))
}

fn open_proposal(state: &dyn StateRead, number: u32) -> Result<Proposal, CallError> {
    proposals::proposal(state, number)
        .filter(|found| found.status.is_open())
        .ok_or(CallError::ProposalNotOpen)
}

/// Votes with the root stake that `origin` has locked.
pub(crate) fn vote(state: &mut Overlay<'_>, origin: &AccountId, number: u32, aye: bool) -> CallResult {
    let proposal = open_proposal(state, number)?;
    let voice = proposals::vote(state, number, proposal, origin, aye)?;
    Ok(vec![Event::Voted { proposal: number, voter: *origin, aye, voice }])
}

/// Votes with the root stake that is locked for `hotkey`. The hotkey or its owner signs.
///
/// A hotkey is easier to steal than a coldkey, so the hotkey cannot overrule a vote that its owner has cast. If the
/// owner is frozen because of a suspected theft, the hotkey cannot vote at all. The thief may have replaced the owner's
/// hotkey with their own.
pub(crate) fn vote_as_hotkey(
    state: &mut Overlay<'_>,
    origin: &AccountId,
    hotkey: &AccountId,
    number: u32,
    aye: bool,
) -> CallResult {
    let mut proposal = open_proposal(state, number)?;
    let delegate = proposal.delegates.iter_mut().find(|delegate| delegate.hotkey == *hotkey);
    let delegate = delegate.ok_or(CallError::NotADelegate)?;

    let is_owner = delegate.owner == Some(*origin);
    let is_trusted = !delegate.only_owner
        && stakes::owner(state, hotkey) == delegate.owner
        && !delegate.owner.is_some_and(|owner| swaps::is_frozen(state, &owner));
    ensure(is_owner || (origin == hotkey && is_trusted), CallError::NonAssociatedColdKey)?;

    delegate.aye = Some(aye);
    delegate.only_owner = is_owner;
    let event = Event::Voted { proposal: number, voter: *hotkey, aye, voice: delegate.voice };
    proposals::put(state, number, &proposal);
    Ok(vec![event])
}

/// Ends a proposal of `origin`.
pub(crate) fn withdraw(state: &mut Overlay<'_>, now: u64, origin: &AccountId, number: u32) -> CallResult {
    let proposal = open_proposal(state, number)?;
    ensure(proposal.proposer == *origin, CallError::NotProposer)?;
    Ok(vec![end(state, now, number, proposal, ProposalStatus::Withdrawn)])
}

/// Ends a proposal. If it only replaces the guardian, raises its quorum instead, so that a guardian cannot prevent its
/// own replacement.
pub(crate) fn veto(state: &mut Overlay<'_>, now: u64, origin: &AccountId, number: u32) -> CallResult {
    ensure(governance(state).guardian_at(now) == Some(*origin), CallError::NotGuardian)?;
    let mut proposal = open_proposal(state, number)?;

    let mut calls = proposals::calls(state, number);
    calls.retain(|call| !matches!(call.call(), Call::Remark { .. }));
    let only_sets_guardian = matches!(&calls[..], [only] if matches!(only.call(), Call::SetGuardian { .. }));
    if !only_sets_guardian {
        return Ok(vec![end(state, now, number, proposal, ProposalStatus::Vetoed)]);
    }

    proposal.vetoed = true;
    proposals::put(state, number, &proposal);
    Ok(vec![Event::QuorumRaised { proposal: number, quorum: proposal.quorum() }])
}

/// Runs in the block step. If governance is offered to the holders and a check is due, checks their total voice. Then
/// counts the votes on the proposal that has been due for longest, if any.
pub(crate) fn end_phases(state: &mut Overlay<'_>, block: &BlockContext) -> Vec<Event> {
    let agenda = proposals::agenda(state);
    let now = block.number;
    let mut events = Vec::new();

    if agenda.next_count.is_some_and(|due| due <= now) {
        events = count_voice(state, now);
    }

    let due = agenda.open.into_iter().filter(|(_, due)| *due <= now).min_by_key(|(_, due)| *due);
    if let Some((number, _)) = due
        && let Some(proposal) = proposals::proposal(state, number)
    {
        events.extend(end_phase(state, block, number, proposal));
    }
    events
}

/// Counts the votes on a proposal whose phase has ended, and rejects it, lets it wait, or executes it.
fn end_phase(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    number: u32,
    mut proposal: Proposal,
) -> Vec<Event> {
    let now = block.number;

    if !proposal.is_passing() {
        return vec![end(state, now, number, proposal, ProposalStatus::Rejected)];
    }

    // After the first count the proposal waits, and holders can still change their votes.
    if proposal.status == ProposalStatus::Voting {
        let ends_at = now.saturating_add(params::network(state).enactment_period);
        proposals::put(state, number, &Proposal { status: ProposalStatus::Waiting, ends_at, ..proposal });
        return vec![Event::ProposalAccepted { proposal: number, ends_at }];
    }

    // It has passed the second count too.
    let calls = proposals::calls(state, number);
    let (mut events, status) = match enact(state, block, &calls) {
        Ok(events) => {
            // The calls may have swapped the proposer's coldkey, which changes the stored proposal.
            proposal = proposals::proposal(state, number).unwrap_or(proposal);
            (events, ProposalStatus::Executed)
        }
        Err((index, error)) => {
            proposal.failure = Some((index, error));
            (vec![Event::ProposedCallFailed { proposal: number, index, error }], ProposalStatus::Failed)
        }
    };

    events.push(end(state, now, number, proposal, status));
    events
}

/// Executes `calls` with the origin [`HOLDERS`]. If a call fails, reverts all of them and returns the index and the
/// error of that call.
pub(crate) fn enact(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    calls: &[Inner],
) -> Result<Vec<Event>, (u32, CallError)> {
    // All calls together must fit into the cost of one block.
    let mut cost_left = params::settings(state).limits.block_cost;
    let mut make = |state: &mut Overlay<'_>, call: &Call| {
        ensure(governance(state).account == HOLDERS, CallError::HoldersDoNotGovern)?;
        ensure(!needs_a_key(call), CallError::InvalidProposal)?;

        cost_left = cost_left.checked_sub(call.cost()).ok_or(CallError::TooMuchForABlock)?;
        let entries = count_entries(state, block, &HOLDERS, call, cost_left);
        cost_left = cost_left.saturating_sub(entries.map_err(|_| CallError::TooMuchForABlock)?);

        dispatch(state, block, &HOLDERS, call)
    };

    state.attempt(|state| {
        let mut events = Vec::new();
        for (index, call) in (0..).zip(calls) {
            events.extend(make(state, call.call()).map_err(|error| (index, error))?);
        }
        Ok(events)
    })
}

/// Whether a call is forbidden in a proposal. These calls could restrict the [`HOLDERS`] account, or end the proposal
/// while it is being executed.
fn needs_a_key(call: &Call) -> bool {
    matches!(
        call,
        Call::AnnounceColdkeySwap { .. }
            | Call::SwapColdkeyNow { .. }
            | Call::SetGuard { .. }
            | Call::FreezeColdkey { coldkey: HOLDERS }
            | Call::WithdrawProposal { .. }
            | Call::VetoProposal { .. }
    )
}

/// Ends an open proposal, and returns or destroys its deposit.
fn end(state: &mut Overlay<'_>, now: u64, number: u32, proposal: Proposal, status: ProposalStatus) -> Event {
    let ayes = proposal.votes(true);
    let nays = proposal.votes(false);
    // The deposit is returned if the turnout is at least 10 %, or during safe mode.
    let is_returned =
        ayes.saturating_add(nays).saturating_mul(10) >= proposal.voice() || safe_mode(state).is_on(now);

    let mut refund = Tao::ZERO;
    // The withdrawal fails only if governance has emptied the `DEPOSITS` account with a coldkey swap.
    if accounts::withdraw(state, &DEPOSITS, proposal.deposit).is_ok() {
        if is_returned && accounts::deposit(state, &proposal.proposer, proposal.deposit).is_ok() {
            refund = proposal.deposit;
        } else {
            issuance::destroy(state, proposal.deposit);
        }
    }

    proposals::put(state, number, &Proposal { status, ends_at: now, ..proposal });
    Event::ProposalEnded { proposal: number, status, ayes, nays, refund }
}
