//! The signatures and limits of received votes, proposals and transactions.

use super::*;
use taonet_chain::{MAX_TRANSACTION_BYTES, Proof, Signature};

const BAD_SIGNATURE: Acceptance = Acceptance::Reject(Misbehavior::Signature);

fn prevote(node: &TestReplica, voter: usize, height: u64, round: u32) -> Vote {
    Vote::sign(&node.keys[voter], &node.network, (height, round, VoteKind::Prevote), None)
}

fn forged(mut vote: Vote) -> Vote {
    vote.signature.0[0] ^= 1;
    vote
}

/// A proposal whose block claims to be at `height`. If there is a polka, it is of round 0.
fn proposal(node: &TestReplica, author: usize, height: u64, round: u32, polka: &[usize]) -> ProposedBlock {
    let mut block = node.block(1, NOW);
    block.header.height = height;

    let place = (height, 0, VoteKind::Prevote);
    let sign = |voter: &usize| Vote::sign(&node.keys[*voter], &node.network, place, Some(block.id()));
    let justified = (!polka.is_empty()).then(|| (0, polka.iter().map(sign).collect()));
    let proposal = Proposal::sign(&node.keys[author], &node.network, (height, round), block.id(), justified);
    ProposedBlock { proposal, block }
}

fn propose(node: &mut TestReplica, proposed: ProposedBlock) -> Acceptance {
    node.receive(1, Message::Proposal(Box::new(proposed)))
}

#[test]
fn a_forged_vote_is_rejected_and_not_kept_whatever_its_round_or_height() {
    let mut node = TestReplica::started(4, 0);
    let log = node.replica.store().read_wal();

    for (height, round) in [(1, 0), (1, 8), (1, 9), (1, u32::MAX), (2, 0), (2, 1)] {
        let vote = forged(prevote(&node, 1, height, round));
        for message in [Message::Vote(vote.clone()), Message::Votes(vec![vote])] {
            assert_eq!(node.receive(1, message), BAD_SIGNATURE, "height {height}, round {round}");
        }
    }
    assert_eq!(node.replica.store().read_wal(), log);
    assert!(node.replica.current.future_votes.is_empty());
    assert_eq!(node.replica.early_messages(), 0);
}

#[test]
fn a_vote_that_would_change_nothing_is_ignored_without_a_check() {
    let mut node = TestReplica::started(4, 0);
    let counted = prevote(&node, 1, 1, 0);
    node.receive(1, Message::Vote(counted.clone()));
    assert_eq!(node.receive(1, Message::Vote(forged(counted))), Acceptance::Ignore);

    for (byte, verdict) in [(1, Acceptance::Accept), (2, Acceptance::Ignore)] {
        let another = node.vote(1, VoteKind::Prevote, 0, Some(Hash([byte; 32])));
        assert_eq!(node.receive(1, Message::Vote(another)), verdict, "one double vote is enough");
    }
}

#[test]
fn a_vote_is_forwarded_up_to_eight_rounds_ahead() {
    let mut node = TestReplica::started(4, 0);

    for (round, verdict) in [(8, Acceptance::Accept), (9, Acceptance::Ignore)] {
        assert_eq!(node.receive(1, Message::Vote(prevote(&node, 1, 1, round))), verdict, "round {round}");
    }
}

#[test]
fn a_vote_far_ahead_is_checked_once_per_heartbeat_and_only_for_a_later_round() {
    let mut node = TestReplica::started(4, 0);
    let heartbeat = timing::heartbeat(&node.genesis.timing());
    node.receive(1, Message::Vote(prevote(&node, 1, 1, 100)));

    for (waited, round, verdict) in [
        (heartbeat - 1, 101, Acceptance::Ignore),
        (heartbeat, 100, Acceptance::Ignore),
        (heartbeat, 101, BAD_SIGNATURE),
    ] {
        node.now = NOW + waited;
        let vote = forged(prevote(&node, 1, 1, round));
        assert_eq!(node.receive(1, Message::Vote(vote)), verdict, "round {round} after {waited} ms");
    }
}

#[test]
fn votes_far_ahead_in_different_rounds_are_not_logged() {
    let mut node = TestReplica::started(4, 0);
    let log = node.replica.store().read_wal();

    for (voter, round) in [(1, 101), (2, 100), (3, 102)] {
        node.receive(voter, Message::Vote(prevote(&node, voter, 1, round)));
    }
    assert_eq!(node.replica.store().read_wal(), log);
}

#[test]
fn early_messages_are_kept_only_from_authorities_and_for_two_rounds_of_the_next_height() {
    for (author, height, round, kept) in [(1, 2, 1, 1), (1, 2, 2, 0), (FOLLOWER, 2, 0, 0), (1, 3, 0, 0)] {
        let mut node = TestReplica::started(4, 0);
        let vote = prevote(&node, author, height, round);
        let proposed = proposal(&node, author, height, round, &[]);

        assert_eq!(node.receive(1, Message::Vote(vote)), Acceptance::Ignore);
        assert_eq!(propose(&mut node, proposed), Acceptance::Ignore);
        assert_eq!(node.replica.next.votes.len(), kept, "{author} at height {height}, round {round}");
        assert_eq!(node.replica.next.proposals.len(), kept, "{author} at height {height}, round {round}");
    }
}

#[test]
fn only_the_first_early_message_of_an_authority_and_round_is_checked() {
    let mut node = TestReplica::started(4, 0);
    let vote = prevote(&node, 2, 2, 0);
    let proposed = proposal(&node, 2, 2, 0, &[]);
    node.receive(1, Message::Vote(vote.clone()));
    propose(&mut node, proposed.clone());

    let mut second = proposed;
    second.proposal.signature.0[0] ^= 1;
    assert_eq!(node.receive(1, Message::Vote(forged(vote))), Acceptance::Ignore);
    assert_eq!(propose(&mut node, second), Acceptance::Ignore);
}

#[test]
fn an_early_proposal_needs_its_own_signature_and_those_of_its_polka() {
    let mut node = TestReplica::started(4, 0);
    let honest = proposal(&node, 3, 2, 1, &[1, 2, 3]);

    let mut unsigned = honest.clone();
    unsigned.proposal.signature.0[0] ^= 1;
    assert_eq!(propose(&mut node, unsigned), BAD_SIGNATURE);

    let mut unproven = honest.clone();
    unproven.proposal.polka[2].signature.0[0] ^= 1;
    assert_eq!(propose(&mut node, unproven), BAD_SIGNATURE);
    assert_eq!(node.replica.early_messages(), 0);

    propose(&mut node, honest);
    assert_eq!(node.replica.early_messages(), 1);
}

#[test]
fn an_early_proposal_is_dropped_unless_its_author_turns_out_to_be_the_proposer() {
    for (author, queued) in [(2, 1), (3, 0)] {
        let mut node = TestReplica::started(4, 0);
        let proposed = proposal(&node, author, 2, 0, &[]);
        propose(&mut node, proposed);

        node.commit_next();
        assert_eq!(node.replica.early_messages(), queued, "author {author}");
    }
}

#[test]
fn a_peer_that_has_lost_its_log_loses_its_early_proposal() {
    let mut node = TestReplica::started(4, 0);
    for author in [2, 3] {
        let proposed = proposal(&node, author, 2, 0, &[]);
        propose(&mut node, proposed);
    }

    node.hear_recall(&[2]);
    assert_eq!(Vec::from_iter(node.replica.next.proposals.keys()), [&(0, node.id(3))]);
}

#[test]
fn a_known_proposal_is_neither_checked_nor_logged_again() {
    let mut node = TestReplica::started(4, 0);
    let proposed = proposal(&node, 1, 1, 0, &[]);
    propose(&mut node, proposed.clone());
    let log = node.replica.store().read_wal();

    let mut copy = proposed.clone();
    copy.proposal.signature.0[0] ^= 1;
    assert_eq!(propose(&mut node, copy), Acceptance::Ignore);
    assert_eq!(node.replica.on_verified_proposal(proposed), Acceptance::Ignore);
    assert_eq!(node.replica.store().read_wal(), log);
}

#[test]
fn a_counted_vote_does_not_excuse_a_forged_copy_in_a_polka() {
    let mut node = TestReplica::started(4, 0);
    let mut proposed = proposal(&node, 2, 1, 1, &[1, 2, 3]);
    node.receive(1, Message::Vote(proposed.proposal.polka[0].clone()));

    proposed.proposal.polka[0].signature.0[0] ^= 1;
    assert_eq!(propose(&mut node, proposed), BAD_SIGNATURE);
}

#[test]
fn the_block_of_another_authority_is_prevoted_only_with_a_polka() {
    for (polka, is_prevoted) in [(&[][..], false), (&[1, 2, 3], true)] {
        let mut node = TestReplica::started(4, 0);
        node.time_out(0, Step::Precommit);
        let proposed = proposal(&node, 2, 1, 1, polka);
        let value = is_prevoted.then_some(proposed.block.id());

        propose(&mut node, proposed);
        assert_eq!(node.own_votes(), [(VoteKind::Prevote, value)]);
    }
}

#[test]
fn a_response_has_the_votes_of_at_most_two_rounds() {
    let mut node = TestReplica::started(4, 0);

    for (rounds, verdict) in [(3, Acceptance::Reject(Misbehavior::Votes)), (2, Acceptance::Accept)] {
        let votes = (0..rounds).map(|round| prevote(&node, 1, 1, round)).collect();
        assert_eq!(node.receive(1, Message::Votes(votes)), verdict, "{rounds} rounds");
    }
}

#[test]
fn the_votes_after_the_deciding_one_are_not_checked() {
    let mut node = TestReplica::started(4, 0);
    let proposed = proposal(&node, 1, 1, 0, &[]);
    let mut votes = Vec::from_iter(node.certified(proposed.block.clone(), &[1, 2, 3]).certificate.votes());
    votes.push(forged(prevote(&node, 1, 1, 0)));
    propose(&mut node, proposed);

    assert_eq!(node.receive(1, Message::Votes(votes)), Acceptance::Ignore);
    assert_eq!(node.committed(), Some(1));
}

#[test]
fn a_transaction_that_can_never_be_valid_is_rejected_also_in_a_page() {
    let mut node = TestReplica::started(4, 0);
    let honest = node.remark(0, 0);
    let unsigned = Transaction { proof: Proof::Signature(Signature([1; 64])), ..honest.clone() };
    let too_large = node.remark(0, MAX_TRANSACTION_BYTES);
    let alice = Keypair::from_uri("//Alice").expect("a constant");
    let of_another_network = Transaction::sign(&alice, Body { genesis: Hash::ZERO, ..honest.body });

    for transaction in [unsigned, too_large, of_another_network] {
        for message in [Message::Transaction(transaction.clone()), Message::Waiting(vec![transaction])] {
            assert_eq!(node.receive(1, message), Acceptance::Reject(Misbehavior::Transaction));
        }
    }
}
