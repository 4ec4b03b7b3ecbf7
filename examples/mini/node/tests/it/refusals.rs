//! A replica refuses what is forged or invalid. Each test then shows that it takes the genuine message.

use crate::forger::{authorities, block, ledger, proposal, proposer, signed_proposal, transaction, vote};
use std::time::Duration;
use taonet_mini::message::{Message, SignedProposal};
use taonet_mini::replica::Replica;
use taonet_mini_ledger::{Block, Hash, Key, hash};
use taonet_tendermint::{Proposal, VoteKind};
use tempfile::TempDir;

/// The replica of one authority, before the first block.
struct Listener {
    replica: Replica,
    _folder: TempDir,
}

impl Listener {
    fn new(name: &str) -> Listener {
        let folder = TempDir::new().unwrap();
        let replica = Replica::open(Key::named(name), folder.path(), Duration::from_secs(12)).unwrap();
        Listener { replica, _folder: folder }
    }

    /// The last authority, which has started the vote and waits for a proposal.
    fn waiting() -> Listener {
        let mut listener = Listener::new(authorities()[3]);
        listener.replica.time_out().unwrap();
        listener
    }

    /// Delivers `message`, and returns the votes that the replica casts because of it.
    fn hears(&mut self, message: Message) -> Vec<(VoteKind, Option<Hash>)> {
        self.replica.receive(message).unwrap();
        let votes = self.replica.outbox.drain(..).filter_map(|sent| match sent {
            Message::Vote(signed) => Some((signed.vote.kind, signed.vote.value)),
            _ => None,
        });
        votes.collect()
    }

    fn height(&self) -> u64 {
        self.replica.ledger.state.height
    }
}

#[test]
fn a_transaction_with_a_bad_signature_does_not_take_the_place_of_the_real_one() {
    let mut proposer = Listener::new(authorities()[0]);
    let mut forged = transaction();
    forged.signature[0] ^= 1;

    proposer.hears(Message::Transaction(forged));
    proposer.hears(Message::Transaction(transaction()));
    proposer.replica.time_out().unwrap();

    assert_eq!(proposer.replica.outbox[0], proposal(&block()));
}

#[test]
fn a_proposal_with_a_bad_signature_or_other_transactions_is_ignored() {
    let mut listener = Listener::waiting();
    let block = block();

    let mut forged = signed_proposal(&block);
    forged.signature[0] ^= 1;
    assert_eq!(listener.hears(Message::Proposal(forged, block.clone())), []);

    let emptied = Block { transactions: Vec::new(), ..block.clone() };
    assert_eq!(listener.hears(proposal(&emptied)), []);

    assert_eq!(listener.hears(proposal(&block)), [(VoteKind::Prevote, Some(hash(&block.header)))]);
}

#[test]
fn a_proposal_with_a_false_polka_is_ignored() {
    let block = block();
    let value = hash(&block.header);
    let [first, second, third, _] = authorities();

    // The listener gives up on round 0, in which the block had a polka that it did not see.
    let mut listener = Listener::waiting();
    for voter in [first, second, third] {
        listener.hears(Message::Vote(vote(voter, VoteKind::Precommit, [0; 32])));
    }
    listener.replica.time_out().unwrap();
    listener.replica.time_out().unwrap();
    listener.replica.outbox.clear();

    let proposer = proposer(1);
    let again = |polka| {
        let proposal = Proposal { height: 1, round: 1, value, valid_round: Some(0), proposer };
        let signed =
            SignedProposal::new(&Key::named(&proposer.to_string()), ledger().genesis, proposal, polka);
        Message::Proposal(signed, block.clone())
    };
    let polka = [first, second, third].map(|voter| vote(voter, VoteKind::Prevote, value)).to_vec();
    let mut forged = polka.clone();
    forged[2].signature[0] ^= 1;

    assert_eq!(listener.hears(again(polka[..2].to_vec())), []);
    assert_eq!(listener.hears(again(forged)), []);
    assert_eq!(listener.hears(again(polka)), [(VoteKind::Prevote, Some(value))]);
}

#[test]
fn a_vote_with_a_bad_signature_does_not_count() {
    let mut listener = Listener::waiting();
    let value = hash(&block().header);
    listener.hears(proposal(&block()));
    listener.hears(Message::Vote(vote(authorities()[0], VoteKind::Prevote, value)));

    let genuine = vote(authorities()[1], VoteKind::Prevote, value);
    let mut forged = genuine.clone();
    forged.signature[0] ^= 1;

    assert_eq!(listener.hears(Message::Vote(forged)), []);
    assert_eq!(listener.hears(Message::Vote(genuine)), [(VoteKind::Precommit, Some(value))]);
}

#[test]
fn an_invalid_block_gets_no_vote_and_is_not_stored_whatever_the_others_say() {
    let mut listener = Listener::waiting();
    let mut invalid = block();
    invalid.header.state_root[0] ^= 1;
    assert_eq!(listener.hears(proposal(&invalid)), [(VoteKind::Prevote, None)]);

    let precommits = authorities().map(|voter| vote(voter, VoteKind::Precommit, hash(&invalid.header)));
    for precommit in &precommits[..3] {
        listener.hears(Message::Vote(precommit.clone()));
    }
    let error = listener.replica.receive(Message::Decided(invalid, precommits.to_vec())).unwrap_err();

    assert_eq!(error.to_string(), "cannot follow the other nodes");
    assert_eq!(listener.height(), 0);
}

#[test]
fn a_decided_block_needs_the_signatures_of_a_quorum() {
    let mut listener = Listener::waiting();
    let block = block();
    let certificate =
        authorities().map(|voter| vote(voter, VoteKind::Precommit, hash(&block.header))).to_vec();
    let mut forged = certificate.clone();
    forged[0].signature[0] ^= 1;

    listener.hears(Message::Decided(block.clone(), forged));
    listener.hears(Message::Decided(block.clone(), certificate[..2].to_vec()));
    listener
        .hears(Message::Decided(Block { transactions: Vec::new(), ..block.clone() }, certificate.clone()));
    assert_eq!(listener.height(), 0);

    listener.hears(Message::Decided(block, certificate));
    assert_eq!(listener.height(), 1);
}
