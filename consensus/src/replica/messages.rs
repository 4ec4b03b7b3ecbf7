//! Checks the transactions, votes and proposals that arrive from clients and peers.
//!
//! Rules:
//! 1. Cheap checks come first and signatures last. Nothing is kept or logged before its signature is verified.
//! 2. Messages for the next height are kept, but only for rounds 0 and 1. That is enough to handle peers that are
//!    slightly ahead. These messages are not forwarded, because the authorities of that height are not known yet.
//! 3. For the next height, the replica keeps at most one prevote, one precommit and one proposal per authority and
//!    round. Until the authorities of the next height are known, the replica assumes that they are the same as the
//!    current authorities. A proposal is dropped if its author turns out not to be the proposer.
//!
//! `Replica::step` passes every message to `receive`, whose result tells gossip what to do: `Accept` forwards the
//! message, `Ignore` drops it, and `Reject` also penalizes the sender. So reject only what no honest node could have
//! sent. A vote or proposal that passes goes to `append_to_wal_and_handle`, which logs it and feeds it to the
//! agreement. The agreement checks no signatures.

use super::Replica;
use crate::{
    Error,
    interface::{Acceptance, Misbehavior, Outgoing},
    message::{Message, NodeId, ProposedBlock},
    store::{Store, WalEntry},
    timing::{self, Time},
    verified::VerifiedTransaction,
};
use std::collections::{BTreeMap, BTreeSet};
use taonet_chain::{AuthorityId, InvalidTransaction, Transaction, Vote, VoteKind, hooks};
use taonet_tendermint::has_consistent_polka;

/// Messages for the next height are kept only up to this round.
const MAX_EARLY_ROUND: u32 = 1;

/// Whether the signature of a transaction was checked before it reached the replica.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SignatureCheck {
    Needed,
    /// Only for the content of a [`VerifiedTransaction`].
    Done,
}

/// Messages for the next height.
#[derive(Debug, Default)]
pub(super) struct NextHeight {
    pub(super) votes: BTreeMap<(u32, VoteKind, AuthorityId), Vote>,
    pub(super) proposals: BTreeMap<(u32, AuthorityId), ProposedBlock>,
}

impl NextHeight {
    /// Drops the messages that an authority has signed.
    pub(super) fn forget(&mut self, authority: &AuthorityId) {
        self.votes.retain(|(.., voter), _| voter != authority);
        self.proposals.retain(|(_, proposer), _| proposer != authority);
    }
}

impl<S: Store> Replica<S> {
    pub(super) fn receive(&mut self, from: NodeId, message: Message) -> Acceptance {
        match message {
            Message::Transaction(transaction) => self.on_transaction(transaction),
            Message::Proposal(proposed) => self.on_proposal(*proposed),
            Message::Vote(vote) => self.on_vote(vote),
            Message::Votes(votes) => {
                self.review_shown_vote(from, &votes);
                self.on_votes(votes)
            }
            Message::Status(status) => self.on_status(from, status),
            Message::Fetch(_) | Message::FetchAuthoritySetChanges(_) | Message::FetchChunks { .. } => {
                self.on_request(from, message)
            }
            Message::Blocks(_)
            | Message::Snapshot(_)
            | Message::AuthoritySetChanges(_)
            | Message::Chunks { .. } => self.on_response(from, message),
            Message::Recall { asked } => self.on_recall(from, asked),
            Message::Recollection(answer) => self.on_recollection(from, answer),
            Message::Abstain { height, below } => self.on_abstain(from, height, below),
            Message::Settings(settings) => self.on_settings(from, settings),
            Message::Waiting(transactions) => self.on_waiting(transactions),
        }
    }

    /// Broadcasts a client's transaction, or rejects it.
    pub(super) fn submit(&mut self, transaction: Transaction) {
        let added = self.add_to_mempool(transaction.clone(), SignatureCheck::Needed);
        self.broadcast_or_refuse(transaction, added);
    }

    /// Like [`Replica::submit`], with every check except that of the signature.
    pub(super) fn submit_verified(&mut self, verified: VerifiedTransaction) {
        let transaction = verified.into_transaction();
        let added = self.add_to_mempool(transaction.clone(), SignatureCheck::Done);
        self.broadcast_or_refuse(transaction, added);
    }

    fn broadcast_or_refuse(&mut self, transaction: Transaction, added: Result<(), Error>) {
        self.outgoing.push(match added {
            Ok(()) => Outgoing::Broadcast(Message::Transaction(transaction)),
            Err(reason) => Outgoing::Refused { transaction: transaction.id(), reason },
        });
    }

    fn add_to_mempool(&mut self, transaction: Transaction, check: SignatureCheck) -> Result<(), Error> {
        // Reject a transaction that no block can include. It could evict other transactions by offering a tip that it
        // would never pay.
        if hooks::contradicts(&self.chain.head, &transaction) {
            return Err(Error::Invalid(InvalidTransaction::UnknownBlock));
        }

        let height = self.height();
        let is_checked = |id: &_| check == SignatureCheck::Done || self.current.has_checked(id);
        self.mempool.insert(&self.chain.store, height, transaction, &is_checked).map(drop)
    }

    pub(super) fn on_transaction(&mut self, transaction: Transaction) -> Acceptance {
        match self.add_to_mempool(transaction, SignatureCheck::Needed) {
            Ok(()) => Acceptance::Accept,
            Err(Error::Invalid(
                InvalidTransaction::BadSignature
                | InvalidTransaction::WrongNetwork
                | InvalidTransaction::TooLarge,
            )) => Acceptance::Reject(Misbehavior::Transaction),
            // The transaction may be valid at another height.
            Err(_) => Acceptance::Ignore,
        }
    }

    fn on_vote(&mut self, vote: Vote) -> Acceptance {
        match vote.height.checked_sub(self.height()) {
            Some(0) => self.on_current_vote(vote),
            Some(1) => self.on_early_vote(vote),
            _ => Acceptance::Ignore,
        }
    }

    fn on_current_vote(&mut self, vote: Vote) -> Acceptance {
        let agreement = &self.current.agreement;
        if agreement.authorities().power(&vote.voter) == 0 {
            Acceptance::Reject(Misbehavior::Unauthorized)
        } else if agreement.has_vote(&vote) {
            Acceptance::Accept
        } else if !agreement.wants_vote(&vote) {
            Acceptance::Ignore
        } else if !agreement.is_near(vote.round) {
            self.on_future_vote(vote)
        } else if !vote.verify(&self.config.network) {
            Acceptance::Reject(Misbehavior::Signature)
        } else {
            self.append_to_wal_and_handle(WalEntry::Vote(vote));
            Acceptance::Accept
        }
    }

    /// Keeps a vote for a round far ahead. When authorities with more than a third of the power have voted in that
    /// round, at least one of them is honest. Their votes are then passed to the agreement, which skips to that round
    /// (line 55 of the Tendermint paper).
    fn on_future_vote(&mut self, vote: Vote) -> Acceptance {
        let round = vote.round;
        // An authority could sign votes for any number of rounds. To limit the work, verify at most one such vote from
        // each authority per heartbeat interval.
        let heartbeat = timing::heartbeat(&self.config.timing);
        let makes_it_needless =
            |(known, at): &(Vote, Time)| known.round >= round || self.now < at.saturating_add(heartbeat);
        if self.current.future_votes.get(&vote.voter).is_some_and(makes_it_needless) {
            return Acceptance::Ignore;
        }
        if !vote.verify(&self.config.network) {
            return Acceptance::Reject(Misbehavior::Signature);
        }

        self.current.future_votes.insert(vote.voter, (vote, self.now));
        // Pass on the votes of this round once they have more than a third of the power.
        let future = self.current.future_votes.values().map(|(vote, _)| vote);
        let same_round = future.filter(|vote| vote.round == round);
        let votes: Vec<Vote> = same_round.cloned().collect();
        let power = self.current.agreement.power_of(votes.iter().map(|vote| &vote.voter));
        if self.current.agreement.authorities().is_blocking(power) {
            for vote in votes {
                self.append_to_wal_and_handle(WalEntry::Vote(vote));
            }
        }
        Acceptance::Ignore
    }

    /// Keeps a vote for the next height. It is never forwarded, so the verdict for a valid vote is `Ignore`.
    fn on_early_vote(&mut self, vote: Vote) -> Acceptance {
        let key = (vote.round, vote.kind, vote.voter);
        let is_authority = self.current.agreement.authorities().power(&vote.voter) > 0;
        if !is_authority || vote.round > MAX_EARLY_ROUND || self.next.votes.contains_key(&key) {
            Acceptance::Ignore
        } else if !vote.verify(&self.config.network) {
            Acceptance::Reject(Misbehavior::Signature)
        } else {
            self.next.votes.insert(key, vote);
            Acceptance::Ignore
        }
    }

    /// Handles the votes that a peer sent in response to our status. They belong to our round, or to the peer's round
    /// if the peer is ahead.
    fn on_votes(&mut self, votes: Vec<Vote>) -> Acceptance {
        let rounds: BTreeSet<u32> = votes.iter().map(|vote| vote.round).collect();
        if rounds.len() > 2 {
            // An honest peer sends votes from at most two rounds. Without this limit, one authority could make us
            // verify votes for any number of rounds.
            return Acceptance::Reject(Misbehavior::Votes);
        }

        let mut result = Acceptance::Ignore;
        for vote in votes {
            if self.current.decision.is_some() {
                // The decided block is committed at the end of this step, so further votes are of no use.
                return Acceptance::Ignore;
            }
            match self.on_vote(vote) {
                Acceptance::Ignore => {}
                Acceptance::Accept => result = Acceptance::Accept,
                rejection => return rejection,
            }
        }
        result
    }

    fn on_proposal(&mut self, proposed: ProposedBlock) -> Acceptance {
        match proposed.proposal.height.checked_sub(self.height()) {
            Some(0) => self.on_current_proposal(proposed),
            Some(1) => self.on_early_proposal(proposed),
            _ => Acceptance::Ignore,
        }
    }

    fn on_current_proposal(&mut self, proposed: ProposedBlock) -> Acceptance {
        let agreement = &self.current.agreement;
        let proposal = &proposed.proposal;
        if agreement.proposer(proposal.round) != Some(proposal.proposer) {
            Acceptance::Reject(Misbehavior::Unauthorized)
        } else if !agreement.wants_proposal(proposal) {
            Acceptance::Ignore
        } else if let Err(misbehavior) = self.check_proposal(&proposed) {
            Acceptance::Reject(misbehavior)
        } else {
            self.on_verified_proposal(proposed)
        }
    }

    /// Keeps a proposal for the next height. Like an early vote, it is never forwarded.
    fn on_early_proposal(&mut self, proposed: ProposedBlock) -> Acceptance {
        let round = proposed.proposal.round;
        let proposer = proposed.proposal.proposer;
        let key = (round, proposer);
        let is_authority = self.current.agreement.authorities().power(&proposer) > 0;
        if !is_authority || round > MAX_EARLY_ROUND || self.next.proposals.contains_key(&key) {
            return Acceptance::Ignore;
        }

        match self.check_proposal(&proposed) {
            // The attached prevotes are not a quorum of the current authorities, but the next height may have different
            // authorities. So the sender is not penalized.
            Err(Misbehavior::Proposal) if is_consistent(&proposed) => {}
            Err(misbehavior) => return Acceptance::Reject(misbehavior),
            Ok(()) => drop(self.next.proposals.insert(key, proposed)),
        }

        Acceptance::Ignore
    }

    /// Processes the messages that arrived before the current height began. Their signatures were checked on arrival.
    /// The proposals are only queued, because each needs a block to be executed: `Replica::work` takes one per step.
    pub(super) fn use_early_messages(&mut self) {
        let NextHeight { votes, proposals } = std::mem::take(&mut self.next);

        // Only now is it known who proposes in each round.
        let agreement = &self.current.agreement;
        let proposals =
            proposals.into_iter().filter(|((round, id), _)| agreement.proposer(*round) == Some(*id));
        self.current.early_proposals = proposals.map(|(_, proposed)| proposed).collect();

        for vote in votes.into_values() {
            self.append_to_wal_and_handle(WalEntry::Vote(vote));
        }
    }

    /// Executes the block of a proposal whose signatures were verified, and logs the proposal.
    pub(super) fn on_verified_proposal(&mut self, proposed: ProposedBlock) -> Acceptance {
        let ProposedBlock { proposal, block } = proposed;
        if !self.current.agreement.wants_proposal(&proposal) {
            return Acceptance::Ignore;
        }

        self.backoff.on_proposal(proposal.round);
        let validity = self.check_block(&proposal, block.clone());
        self.append_to_wal_and_handle(WalEntry::Proposal { proposal, block, validity });
        Acceptance::Accept
    }

    /// Checks everything about a proposal except the execution of its block.
    fn check_proposal(&self, proposed: &ProposedBlock) -> Result<(), Misbehavior> {
        let proposal = &proposed.proposal;
        let agreement = &self.current.agreement;
        let is_valid = |vote: &Vote| agreement.has_vote(vote) || vote.verify(&self.config.network);

        if !is_consistent(proposed) {
            Err(Misbehavior::Proposal)
        } else if !proposal.verify(&self.config.network) {
            Err(Misbehavior::Signature)
        } else if !agreement.is_justified(proposal) {
            Err(Misbehavior::Proposal)
        } else if !proposal.polka.iter().all(is_valid) {
            Err(Misbehavior::Signature)
        } else {
            Ok(())
        }
    }
}

/// Whether a proposal matches its block and its polka (the attached prevotes). This does not check who the authorities
/// are.
fn is_consistent(proposed: &ProposedBlock) -> bool {
    let ProposedBlock { proposal, block } = proposed;
    block.id() == proposal.value && block.is_whole() && has_consistent_polka(proposal)
}
