//! Each condition under which a node without its log signs again, and the note of where it has last signed.

use super::*;
use crate::{message::Recollection, replica::signing::SigningState};

fn may_sign(node: &TestReplica) -> bool {
    node.replica.signing_key().is_some()
}

fn abstention(node: &TestReplica) -> Option<u32> {
    node.replica.agreement().abstention(&node.replica.id())
}

fn new_to_branch() -> Setup {
    Setup { log: SigningState::NewToBranch.initial_log(Chain::key(0).account()), ..Setup::voting() }
}

/// The only authority of its network, without its log.
fn alone() -> Setup {
    let genesis = Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() });
    Setup { genesis, ..Setup::lost() }
}

#[test]
fn a_sole_authority_begins_a_chain_only_if_nothing_suggests_that_it_had_one() {
    let had_blocks = Surroundings { had_blocks: true, ..Surroundings::default() };
    let cases = [
        ("new", alone(), true),
        ("it has a block", Setup { blocks: 1, ..alone() }, false),
        ("it had blocks", Setup { surroundings: had_blocks, ..alone() }, false),
        ("it has signed at this height", alone().last_signed(0, 1), true),
        ("it has signed at the next height", alone().last_signed(0, 2), false),
        ("it has signed on an earlier branch", Setup { branch: 1, ..alone() }.last_signed(0, 2), true),
    ];
    for (name, setup, expected) in cases {
        assert_eq!(may_sign(&setup.open()), expected, "{name}");
    }
}

#[test]
fn a_sole_authority_begins_a_chain_only_when_its_configured_peers_have_none() {
    let surroundings = Surroundings { peers: vec![Some(Chain::key(1).account())], ..Surroundings::default() };
    let mut node = Setup { surroundings, ..alone() }.open();

    for (height, expected) in [(2, false), (1, true)] {
        node.hear(&[1], Recollection { height, ..node.witness() });
        assert_eq!(may_sign(&node), expected, "the peer is at height {height}");
    }
}

#[test]
fn a_node_that_is_new_to_its_branch_votes_when_it_has_caught_up_with_a_witness() {
    let mut node = new_to_branch().open();

    for (height, expected) in [(2, false), (1, true)] {
        node.hear(&[1], Recollection { height, ..node.witness() });
        assert_eq!(may_sign(&node), expected, "the witness is at height {height}");
    }
}

#[test]
fn the_abstention_of_another_authority_does_not_make_a_node_new_to_its_branch() {
    let entry = WalEntry::Abstained { authority: AccountId([1; 32]), below: 0 };

    assert_eq!(SigningState::begun_by(&entry, AccountId([2; 32])), None);
}

#[test]
fn a_node_abstains_only_as_an_authority_with_all_answers_and_a_witness_in_every_quorum() {
    let cases = [
        ("two witnesses", 0, &[1, 2][..], &[3][..], Some(1)),
        ("one witness", 0, &[1], &[2, 3], None),
        ("an answer is missing", 0, &[1, 2], &[], None),
        ("a follower", FOLLOWER, &[0, 1, 2, 3], &[], None),
    ];
    for (name, me, witnesses, lost, expected) in cases {
        let mut node = Setup { me, ..Setup::lost() }.open();
        node.hear(witnesses, node.witness());
        node.hear(lost, Recollection { remembers: false, ..node.witness() });

        assert_eq!(abstention(&node), expected, "{name}");
        assert_eq!(may_sign(&node), expected.is_some(), "{name}");
    }
}

#[test]
fn a_node_votes_when_every_witness_has_left_the_rounds_that_anybody_may_have_reached() {
    let mut node = Setup::lost().open();
    node.hear(&[1], Recollection { round: Some(1), unreached_round: 2, ..node.witness() });
    node.hear(&[2], node.witness());
    node.hear(&[3], Recollection { remembers: false, unreached_round: 3, ..node.witness() });
    assert_eq!(abstention(&node), Some(3));
    assert_eq!(node.replica.rejoining(), Some(Rejoining::InProgress));

    for (witness, round, expected) in [(1, 3, false), (2, 2, false), (2, 3, true)] {
        node.hear(&[witness], Recollection { round: Some(round), ..node.witness() });
        assert_eq!(may_sign(&node), expected, "witness {witness} in round {round}");
    }
    assert_eq!(node.replica.agreement().round(), 3);
    assert_eq!(node.replica.rejoining(), None);
}

#[test]
fn a_node_takes_the_latest_lock_of_a_witness_and_observes_again_at_the_next_height() {
    let mut node = Setup::lost().open();
    let locked = |round| Recollection { locked_round: Some(round), ..node.witness() };
    let answers = [locked(0), locked(1), Recollection { remembers: false, ..locked(2) }];
    for (peer, answer) in (1..).zip(answers) {
        node.hear(&[peer], Recollection { unreached_round: 3, ..answer });
    }
    assert!(!may_sign(&node), "a witness with a lock has started the height");

    for (peer, answer) in (1..).zip(answers) {
        node.hear(&[peer], Recollection { round: Some(3), ..answer });
    }
    assert!(may_sign(&node) && !node.replica.guard().is_open());
    assert_eq!(node.replica.agreement().locked_round(), Some(1));

    node.commit_next();
    assert!(!may_sign(&node));
}

#[test]
fn only_the_lock_of_a_witness_explains_a_signature_at_the_next_height() {
    for (signed_at, locked_round, remembers, is_explained) in [
        (1, None, true, true),
        (2, None, true, false),
        (2, Some(0), true, true),
        (2, Some(0), false, false),
        (3, Some(0), true, false),
    ] {
        let mut node = Setup::lost().last_signed(0, signed_at).open();
        node.hear(&[1, 2], node.witness());
        node.hear(&[3], Recollection { locked_round, remembers, ..node.witness() });

        let case = format!("signed at {signed_at}, lock {locked_round:?}, witness: {remembers}");
        assert_eq!(abstention(&node).is_some(), is_explained, "{case}");
        assert_eq!(node.replica.rejoining() == Some(Rejoining::BelowLastSigned), !is_explained, "{case}");
    }
}

#[test]
fn a_follower_is_never_rejoining() {
    assert_eq!(Setup { me: FOLLOWER, ..Setup::lost() }.open().replica.rejoining(), None);
}

#[test]
fn without_its_log_only_a_follower_that_has_not_signed_further_on_may_mine() {
    let follower = || Setup { me: FOLLOWER, ..Setup::lost() };
    let cases = [
        ("a follower", follower(), true),
        ("a follower that has signed further on", follower().last_signed(0, 2), false),
        ("an authority", Setup::lost(), false),
    ];
    for (name, setup, expected) in cases {
        let mut node = setup.open();
        node.hear(&[1, 2, 3], Recollection { round: Some(0), ..node.witness() });
        assert_eq!(node.replica.may_sign_mined_blocks(), expected, "{name}");
    }
}

#[test]
fn a_node_searches_for_the_chain_after_ten_seconds_without_witnesses_unless_it_may_sign() {
    for (setup, searches) in [(Setup::lost(), true), (Setup::voting(), false)] {
        let mut node = setup.open();
        node.wait(9_999);
        assert!(!node.replica.searches_for_chain());

        node.wait(1);
        assert_eq!(node.replica.searches_for_chain(), searches);
    }
}

#[test]
fn a_store_counts_as_whole_only_if_it_is_past_the_last_signature() {
    for (branch, height, expected) in [(1, 1, true), (0, 9, true), (1, 3, false), (2, 1, false)] {
        let node = Setup { branch: 1, blocks: 1, ..Setup::voting() }.last_signed(branch, height).open();
        assert_eq!(may_sign(&node), expected, "signed on branch {branch} at height {height}");
    }
}

#[test]
fn a_log_may_have_grown_since_the_last_signature() {
    let mut node = TestReplica::started(4, 0);
    node.time_out(0, Step::Propose);
    node.receive(1, Message::Vote(node.vote(1, VoteKind::Prevote, 0, None)));

    assert!(node.replica.reaches_last_signed(&node.replica.store().read_wal()));
}

#[test]
fn an_empty_log_is_whole_except_at_block_0() {
    for (blocks, expected) in [(0, false), (1, true)] {
        let node = Setup { blocks, log: Vec::new(), ..Setup::voting() }.open();
        assert_eq!(may_sign(&node), expected, "{blocks} blocks");
    }
}

#[test]
fn nothing_is_signed_for_the_entries_before_a_loss_or_before_the_node_has_joined() {
    let timeout = WalEntry::Timeout { round: 0, step: Step::Propose };
    let logs = [
        vec![WalEntry::Joined, WalEntry::Start, timeout.clone(), WalEntry::Observing],
        vec![WalEntry::Observing, WalEntry::Start, timeout],
    ];
    for log in logs {
        let node = Setup { blocks: 1, log, ..Setup::voting() }.open();
        assert_eq!(node.replica.agreement().votes(0, VoteKind::Prevote).count(), 0);
    }
}

#[test]
fn the_last_signature_advances_with_an_abstention_but_not_while_the_node_only_observes() {
    let mut node = Setup::lost().open();
    node.commit_next();
    assert_eq!(node.replica.last_signed(), None);

    node.hear(&[1, 2, 3], Recollection { round: Some(0), ..node.witness() });
    assert_eq!(node.replica.last_signed().map(|last| last.height), Some(2));
}

#[test]
fn the_last_signature_goes_back_only_on_the_word_of_the_operator() {
    let mut node = Setup::lost().last_signed(0, 2).open();
    node.hear(&[1, 2, 3], Recollection { locked_round: Some(0), ..node.witness() });
    assert_eq!(abstention(&node), Some(1));
    assert_eq!(node.replica.last_signed().map(|last| last.height), Some(2));

    node.replica.config.trust_empty = true;
    node.report(1, 1);
    assert_eq!(node.replica.last_signed().map(|last| last.height), Some(1));
}

#[test]
fn without_a_note_a_node_is_new_only_to_a_later_branch_and_only_if_it_knows_its_past() {
    for (setup, branch, is_new) in [
        (Setup::voting(), 2, true),
        (Setup::voting(), 1, false),
        (new_to_branch(), 2, true),
        (Setup::lost(), 2, false),
    ] {
        let mut node = Setup { branch: 1, ..setup }.open();
        node.replica.surroundings.last_signed = None;
        assert_eq!(node.replica.log_for_branch(branch) != [WalEntry::Observing], is_new, "branch {branch}");
    }
}

#[test]
fn the_last_signature_advances_with_a_vote() {
    let mut node = TestReplica::started(4, 0);
    let before = node.replica.last_signed();
    node.time_out(0, Step::Propose);

    assert_ne!(node.replica.last_signed(), before);
}
