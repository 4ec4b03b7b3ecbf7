//! The certificates of earlier branches, and when a node moves to the branch of its peers.

use super::*;

/// How long a peer must have been on a branch before a node draws conclusions.
const SETTLED: Time = 10_000;

/// Whether the node finds the branch of a certificate that was signed on `branch`.
fn recognizes(node: &mut TestReplica, branch: u32) -> bool {
    node.network.branch = branch;
    let certificate = node.certified(node.block(1, NOW), &[1]).certificate;

    node.replica.branches(0).of(&certificate) == node.network
}

fn see(node: &mut TestReplica, peers: &[usize], branch: u32) {
    for peer in peers {
        node.step(Incoming::OtherBranch { peer: node.id(*peer), branch });
    }
}

/// Whether the node decides to move, after these peers have been on `branch` for `ms`.
fn follows(node: &mut TestReplica, peers: &[usize], branch: u32, ms: Time) -> bool {
    see(node, peers, branch);
    node.now += ms;
    see(node, peers, branch);

    node.replica.take_branch_to_follow() == Some(branch)
}

#[test]
fn only_a_node_that_began_empty_accepts_the_certificates_of_earlier_branches() {
    let mut lost = Setup { branch: 3, ..Setup::lost() }.open();
    assert_eq!([0, 2, 3, 4].map(|branch| recognizes(&mut lost, branch)), [true, true, true, false]);

    let mut voting = Setup { branch: 3, ..Setup::voting() }.open();
    assert_eq!([0, 2, 3, 4].map(|branch| recognizes(&mut voting, branch)), [false, false, true, false]);

    voting.replica.config.trust_empty = true;
    assert!(recognizes(&mut voting, 2));
}

#[test]
fn the_first_and_the_latest_4096_branches_are_tried() {
    let mut node = Setup { branch: 8_193, ..Setup::lost() }.open();

    assert_eq!([4_095, 4_096, 4_097].map(|branch| recognizes(&mut node, branch)), [true, false, true]);
}

#[test]
fn a_node_with_blocks_and_its_log_follows_only_a_settled_quorum() {
    for (peers, ms, expected) in
        [(&[1, 2, 3][..], SETTLED, true), (&[1, 2, 3], SETTLED - 1, false), (&[1, 2], SETTLED, false)]
    {
        let mut node = Setup { blocks: 1, ..Setup::voting() }.open();
        assert_eq!(follows(&mut node, peers, 1, ms), expected, "{peers:?} for {ms} ms");
    }
}

#[test]
fn the_wait_begins_again_when_a_peer_changes_its_branch_or_reconnects() {
    let mut node = Setup { blocks: 1, ..Setup::lost() }.open();
    see(&mut node, &[1], 1);
    node.now += SETTLED;
    assert!(!follows(&mut node, &[1], 2, SETTLED - 1));
    assert!(follows(&mut node, &[1], 2, 1));

    node.step(Incoming::Disconnected(node.id(1)));
    assert!(!follows(&mut node, &[1], 2, SETTLED), "a peer that is not connected does not count");

    node.step(Incoming::Connected(node.id(1)));
    assert!(follows(&mut node, &[1], 2, SETTLED));
}

#[test]
fn peers_on_different_branches_do_not_add_up() {
    let mut node = Setup { blocks: 1, ..Setup::voting() }.open();
    see(&mut node, &[3], 2);

    assert!(!follows(&mut node, &[1, 2], 1, SETTLED));
}

#[test]
fn a_node_without_blocks_follows_a_trusted_peer_at_once() {
    for (blocks, peer, is_configured, expected) in
        [(0, 1, false, true), (0, FOLLOWER, true, true), (0, FOLLOWER, false, false), (1, 1, false, false)]
    {
        let mut node = Setup { blocks, ..Setup::lost() }.open();
        node.step(Incoming::Configured(vec![is_configured.then(|| node.id(peer))]));
        assert_eq!(follows(&mut node, &[peer], 1, 0), expected, "peer {peer}, {blocks} blocks");
    }
}

#[test]
fn a_node_with_its_log_but_no_blocks_waits_if_it_may_be_told_of_the_revert() {
    for (branch, peer_on_our_branch, expected) in [(0, 2, true), (0, 1, false), (1, 2, false)] {
        let mut node = Setup { branch, ..Setup::voting() }.open();
        node.report(peer_on_our_branch, 1);
        assert_eq!(follows(&mut node, &[1], 2, 0), expected, "branch {branch}, peer {peer_on_our_branch}");
    }
}

#[test]
fn a_stranger_is_followed_only_by_a_node_that_lacks_witnesses() {
    for (witnesses, expected) in [(&[1][..], true), (&[1, 2], false)] {
        let mut node = Setup { blocks: 1, ..Setup::lost() }.open();
        node.hear(witnesses, node.witness());
        assert_eq!(follows(&mut node, &[FOLLOWER], 1, SETTLED), expected, "{witnesses:?}");
    }
}

#[test]
fn on_a_public_network_the_peers_on_the_later_branch_need_as_much_power_as_the_others() {
    for (elsewhere, ms, expected) in [(&[2][..], SETTLED, true), (&[2, 3], SETTLED, false), (&[], 0, false)] {
        let mut node = Setup::lost().public().open();
        for peer in elsewhere {
            node.report(*peer, 1);
        }
        assert_eq!(follows(&mut node, &[1], 1, ms), expected, "{elsewhere:?} are elsewhere");
    }

    let mut node = Setup::lost().public().open();
    assert!(!follows(&mut node, &[FOLLOWER], 1, 0), "nobody has settled, and nobody has power");
}

#[test]
fn only_a_node_without_blocks_or_a_log_goes_back_to_an_earlier_branch() {
    let cases = [
        ("blank", Setup::lost(), SETTLED, true),
        ("too soon", Setup::lost(), SETTLED - 1, false),
        ("with its log", Setup::voting(), SETTLED, false),
        ("with a block", Setup { blocks: 1, ..Setup::lost() }, SETTLED, false),
    ];
    for (name, setup, ms, expected) in cases {
        let mut node = Setup { branch: 2, ..setup }.open();
        assert_eq!(follows(&mut node, &[1], 0, ms), expected, "{name}");
    }
}

#[test]
fn a_node_does_not_go_back_while_a_peer_is_on_a_later_branch_than_that() {
    let mut node = Setup { branch: 2, ..Setup::lost() }.open();
    node.report(2, 1);

    assert!(!follows(&mut node, &[1], 1, SETTLED));
}

#[test]
fn a_resume_needs_a_lost_log_or_a_trusted_peer_that_has_resumed() {
    let mut node = Setup::voting().open();
    see(&mut node, &[FOLLOWER], 1);
    see(&mut node, &[1], 2);
    assert!(!node.replica.has_reason_to_resume(1));
    assert!(node.replica.has_reason_to_resume(2));

    node.hear_recall(&[2]);
    assert!(node.replica.has_reason_to_resume(1));

    let blank = Setup { me: FOLLOWER, ..Setup::lost() }.open();
    assert!(blank.replica.has_reason_to_resume(1));
}

#[test]
fn a_voting_quorum_has_only_authorities_with_their_logs_on_this_branch() {
    let mut node = Setup::voting().open();
    node.report(1, 1);
    see(&mut node, &[2], 1);
    assert!(!node.replica.hears_voting_quorum());

    node.report(3, 1);
    assert!(node.replica.hears_voting_quorum());

    node.hear_recall(&[3]);
    assert!(!node.replica.hears_voting_quorum());
}
