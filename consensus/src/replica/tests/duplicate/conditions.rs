//! Each condition under which a vote counts as foreign, and a key as silent.

use super::*;
use crate::replica::signing::SigningState;

fn with_secret_key(setup: Setup) -> TestReplica {
    let surroundings = Surroundings { has_secret_key: true, ..setup.surroundings.clone() };
    Setup { surroundings, ..setup }.open()
}

fn signed(node: &TestReplica, signer: usize, height: u64, kind: VoteKind, value: Option<Hash>) -> Vote {
    Vote::sign(&node.keys[signer], &node.network, (height, 0, kind), value)
}

fn precommit(node: &TestReplica, signer: usize, height: u64) -> Vote {
    signed(node, signer, height, VoteKind::Precommit, Some(Hash([7; 32])))
}

#[test]
fn only_one_later_vote_of_its_own_key_from_a_trusted_peer_makes_a_node_outdated() {
    let signer = TestReplica::new(4, 0);
    let later = precommit(&signer, 0, 2);
    let forged = Vote { voter: later.voter, ..precommit(&signer, 1, 2) };
    let cases = [
        ("a later vote", 1, vec![later.clone()], true),
        ("from a stranger", FOLLOWER, vec![later.clone()], false),
        ("among other votes", 1, vec![later.clone(), later], false),
        ("of this height", 1, vec![precommit(&signer, 0, 1)], false),
        ("of another key", 1, vec![precommit(&signer, 1, 2)], false),
        ("forged", 1, vec![forged], false),
    ];
    for (name, from, votes, expected) in cases {
        let mut node = with_secret_key(Setup::voting());
        node.receive(from, Message::Votes(votes));

        assert_eq!(node.replica.is_outdated(), expected, "{name}");
        assert!(!expected || node.replica.store().at_risk() == 0, "the change is durable");
    }
}

#[test]
fn a_later_vote_makes_neither_a_lost_node_nor_one_with_a_development_key_outdated() {
    for mut node in [with_secret_key(Setup::lost()), Setup::voting().open()] {
        node.show_own_vote(2);
        assert!(!node.replica.is_outdated());
    }
}

#[test]
fn only_the_precommit_of_a_block_that_a_witness_shows_raises_a_suspicion() {
    let block = Some(Hash([7; 32]));
    let cases = [
        (1, VoteKind::Precommit, block, true),
        (1, VoteKind::Precommit, None, false),
        (1, VoteKind::Prevote, block, false),
        (2, VoteKind::Precommit, block, false),
    ];
    for (from, kind, value, expected) in cases {
        let mut node = with_secret_key(Setup::lost());
        node.hear_witnesses(&[1], 5);

        node.receive(from, Message::Votes(vec![signed(&node, 0, 7, kind, value)]));
        assert_eq!(node.replica.suspects_duplicate_key(), expected, "{kind:?} for {value:?} from {from}");
    }
}

#[test]
fn a_precommit_is_proof_only_above_the_last_signature_and_the_height_after_it() {
    for (signed_at, is_proof) in [(5, true), (6, false)] {
        let mut node = with_secret_key(Setup::lost().last_signed(0, signed_at));
        node.hear_witnesses(&[1, 2, 3], 5);
        node.show_own_vote(7);

        assert_eq!(node.replica.duplicate_key(), is_proof.then_some(7), "signed at {signed_at}");
        assert_eq!(node.replica.suspects_duplicate_key(), !is_proof, "signed at {signed_at}");
    }
}

#[test]
fn a_node_that_waits_for_its_branch_does_not_watch_its_key() {
    let log = SigningState::NewToBranch.initial_log(Chain::key(0).account());
    let mut node = with_secret_key(Setup { log, ..Setup::lost() });
    node.hear_witnesses(&[1, 2, 3], 5);
    node.show_own_vote(7);

    assert_eq!(node.replica.duplicate_key(), None);
}

#[test]
fn a_vote_that_the_node_has_signed_itself_is_not_foreign() {
    let mut node = restarted();
    node.time_out(0, Step::Propose);
    node.time_out(0, Step::Prevote);
    let own = node.vote(0, VoteKind::Precommit, 0, None);

    node.replica.note_received_vote(&own);
    node.commit_next();
    assert!(node.may_sign());
}

#[test]
fn a_forgotten_vote_of_the_height_at_which_the_node_has_joined_is_not_foreign() {
    let mut node = with_secret_key(Setup::voting());
    node.fetch_blocks(1, WITH_MY_KEY);
    assert!(node.may_sign());

    node.fetch_blocks(1, WITH_MY_KEY);
    assert!(node.replica.is_outdated());
}

#[test]
fn a_block_of_its_own_shows_that_a_secret_key_is_in_use() {
    for (mut node, proposer, is_free) in [
        (with_secret_key(Setup::lost()), 0, false),
        (with_secret_key(Setup::lost()), 1, true),
        (Setup::lost().open(), 0, true),
    ] {
        node.commit(node.certified(node.block(proposer, NOW), &WITHOUT_IT));
        assert_eq!(node.replica.is_key_free(), is_free, "a block of authority {proposer}");
    }
}

#[test]
fn a_lost_authority_with_a_secret_key_assumes_that_it_has_signed_the_blocks_in_its_store() {
    let with_block = || Setup { blocks: 1, ..Setup::lost() };

    assert!(!with_secret_key(with_block()).replica.is_key_free());
    assert!(with_secret_key(Setup::lost()).replica.is_key_free());
    assert!(with_secret_key(Setup { me: FOLLOWER, ..with_block() }).replica.is_key_free());
    assert!(with_block().open().replica.is_key_free());
}

#[test]
fn an_outdated_node_assumes_that_its_key_is_in_use_even_at_block_0() {
    let log = SigningState::Outdated.initial_log(Chain::key(0).account());

    assert!(!with_secret_key(Setup { log, ..Setup::lost() }).may_sign());
}

#[test]
fn a_key_is_silent_after_ten_blocks() {
    let node = with_secret_key(Setup { blocks: 1, ..Setup::lost() });

    assert_eq!([10, 11].map(|height| node.replica.is_key_silent_until(height)), [false, true]);
}

#[test]
fn a_chain_has_stalled_ten_seconds_after_its_slot_whatever_a_stranger_reports() {
    let mut node = with_secret_key(Setup { blocks: 1, ..Setup::lost() });
    node.report(FOLLOWER, 9);
    node.report(1, 2);

    for (ms, expected) in [(node.genesis.timing().slot_ms + 9_999, false), (1, true)] {
        node.wait(ms);
        assert_eq!(node.replica.is_key_free(), expected);
    }
}

#[test]
fn at_a_heartbeat_an_outdated_node_votes_again_only_if_it_is_a_quorum_by_itself() {
    for (authorities, expected) in [(1, true), (4, false)] {
        let genesis = Genesis::dev(DevOptions { authorities, ..DevOptions::default() });
        let log = SigningState::Outdated.initial_log(Chain::key(0).account());
        let mut node = with_secret_key(Setup { genesis, log, blocks: 1, ..Setup::lost() });

        node.wait(2 * SETTLING_MS);
        assert_eq!(node.may_sign(), expected, "{authorities} authorities");
    }
}

#[test]
fn a_peer_is_shown_only_its_own_vote_of_a_block_that_this_node_has_decided() {
    for (is_received, peer, height, is_shown) in
        [(false, 1, 1, true), (false, 1, 2, false), (false, FOLLOWER, 1, false), (true, 1, 1, false)]
    {
        let mut node = with_secret_key(Setup { blocks: 3, ..Setup::voting() });
        let last = node.replica.store().block(3).expect("it is kept");
        node.replica.review_signatures(&last, is_received);

        node.report(peer, height);
        let vote = last.certificate.votes().find(|vote| vote.voter == node.id(peer));
        let shown =
            node.sent().into_iter().map(|(_, sent)| sent).find(|sent| matches!(sent, Message::Votes(_)));
        assert_eq!(shown, vote.filter(|_| is_shown).map(|vote| Message::Votes(vec![vote])), "peer {peer}");
    }
}

#[test]
fn a_stall_does_not_let_a_lost_node_vote_without_witnesses() {
    let mut node = with_secret_key(Setup::lost());
    node.fetch_blocks(1, WITHOUT_IT);
    node.stall();

    assert!(!node.may_sign());
}
