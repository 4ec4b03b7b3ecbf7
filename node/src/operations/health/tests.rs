//! Plants faults in the facts of four nodes, and checks that sound networks stay well.
//! `testnet/tests/it/faults/diagnosis.rs` does the same with real nodes.

use super::{Facts, HealthSnapshot, Member, Problem, Process, facts::Waiting};
use taonet_api::ErrorName;
use taonet_chain::{AccountId, AuthoritySet, Hash};
use taonet_consensus::Production;
use taonet_p2p::DialFailure;

fn id(index: u8) -> AccountId {
    AccountId([index + 1; 32])
}

/// The authorities n0 to n3 and the follower n4, all connected, at block 100. Both n0 and n4 were asked.
fn sound() -> HealthSnapshot {
    let node = |index: u8| Facts {
        name: format!("n{index}"),
        account: id(index),
        height: 100,
        hash: Hash([1; 32]),
        block_ms: 1_000_000,
        clock_ms: 1_000_100,
        drift_ms: 5_000,
        patience_ms: 30_000,
        authorities: AuthoritySet::equal((0..4).map(id)),
        may_vote: true,
        connected: (0..5).filter(|other| *other != index).map(id).collect(),
        ..Facts::default()
    };
    HealthSnapshot { nodes: (0..5).map(node).collect(), asked: vec![id(4)], ..HealthSnapshot::default() }
}

fn all(snapshot: &mut HealthSnapshot, change: impl FnMut(&mut Facts)) {
    snapshot.nodes.iter_mut().for_each(change);
}

fn disconnect(snapshot: &mut HealthSnapshot, index: u8) {
    all(snapshot, |node| node.connected.retain(|peer| *peer != id(index) && node.account != id(index)));
}

fn remove(snapshot: &mut HealthSnapshot, index: u8) {
    disconnect(snapshot, index);
    snapshot.nodes.retain(|node| node.account != id(index));
}

const LONG_WAIT: Option<Waiting> = Some(Waiting { id: Hash([7; 32]), ms: 60_000, blocks: 240 });

type Change = fn(&mut HealthSnapshot);

/// Each fault, with the name that users see.
fn faults() -> Vec<(&'static str, Change)> {
    vec![
        ("NoBlocks", |snapshot| all(snapshot, |node| node.due_ms = Some(31_000))),
        ("Fork", |snapshot| snapshot.nodes[2].hash = Hash([9; 32])),
        ("Fork", |snapshot| (snapshot.nodes[4].height, snapshot.nodes[4].still_ms) = (500, 31_000)),
        // A mute authority hears a quorum, and the others do not.
        ("NoQuorum", |snapshot| {
            snapshot.nodes[..2].iter_mut().for_each(|node| node.closed = (0..5).map(id).collect());
        }),
        // The follower passes votes on, and no blocks.
        ("LinksCut", |snapshot| {
            (snapshot.nodes[3].height, snapshot.nodes[3].behind_ms) = (3, 31_000);
            snapshot.nodes[3].closed = (0..3).map(id).collect();
        }),
        ("Observing", |snapshot| snapshot.nodes[1].may_vote = false),
        ("Behind", |snapshot| (snapshot.nodes[4].height, snapshot.nodes[4].behind_ms) = (3, 31_000)),
        ("Behind", |snapshot| {
            all(snapshot, |node| node.still_ms = 31_000);
            snapshot.nodes[3].height = 99;
        }),
        ("TransactionStuck", |snapshot| {
            (snapshot.nodes[4].waiting, snapshot.nodes[4].mempool) = (LONG_WAIT, 1);
        }),
        ("BlockAhead", |snapshot| all(snapshot, |node| node.block_ms += 3_600_000)),
        ("CutOff", |snapshot| disconnect(snapshot, 4)),
        ("LinksCut", |snapshot| snapshot.nodes[3].closed = (0..5).map(id).collect()),
        ("AuthorityAbsent", |snapshot| remove(snapshot, 3)),
        ("NoQuorum", |snapshot| [2, 3].into_iter().for_each(|index| remove(snapshot, index))),
        ("OtherGenesis", |snapshot| {
            remove(snapshot, 3);
            snapshot.nodes[0].refused = vec![id(3)];
        }),
        ("NodeSilent", |snapshot| snapshot.nodes[2].stuck_ms = 31_000),
        ("ModesDiffer", |snapshot| snapshot.nodes[1].production = Production::Instant),
        ("Disagreement", |snapshot| snapshot.nodes[0].branch = 1),
    ]
}

/// The node with this index, as one that runs on this computer.
fn member(index: u8) -> Member {
    Member {
        name: format!("n{index}"),
        account: id(index),
        process: Process::Running,
        dir: "folder".into(),
        aside: Some("db-old-1".into()),
        kept_blocks: None,
    }
}

#[test]
fn rewording_a_hint_does_not_change_which_problems_are_reported() {
    let address_gone = Problem::lasting(ErrorName::AddressGone, String::new(), String::new());
    let processes = [Process::Running, Process::Paused, Process::Ended, Process::NeedsSync];

    for (fault, plant) in faults() {
        for (members, process) in [1, 5].into_iter().flat_map(|count| processes.map(|one| (count, one))) {
            let mut snapshot = sound();
            snapshot.recorded.members = (0..members).map(member).collect();
            snapshot.recorded.members[0].process = process;
            plant(&mut snapshot);
            let verdict = snapshot.verdict();

            let fixable = verdict.problems.iter().filter(|problem| !problem.remedy.contains("net restart"));
            let mut expected = vec![ErrorName::AddressGone];
            expected.extend(fixable.map(|problem| problem.name));

            for hint in ["start it again", "`taonet net restart` does not help"] {
                let mut reworded = verdict.clone();
                for problem in &mut reworded.problems {
                    problem.remedy = hint.into();
                }
                reworded.rule_out_restarts(address_gone.clone());

                let reported = Vec::from_iter(reworded.problems.iter().map(|problem| problem.name));
                assert_eq!(reported, expected, "{fault}: {verdict:?}");
            }
        }
    }
}

#[test]
fn each_fault_has_its_name_and_no_other() {
    for (name, plant) in faults() {
        let mut snapshot = sound();
        plant(&mut snapshot);
        let problems = snapshot.verdict().problems;
        assert_eq!(
            Vec::from_iter(problems.iter().map(|problem| problem.name.as_str())),
            [name],
            "{problems:?}"
        );
        let remedy = &problems[0].remedy;
        assert!(!remedy.is_empty() && !remedy.contains('`'), "no command here reaches these nodes: {remedy}");
    }
}

#[test]
fn a_slow_busy_or_idle_network_is_well() {
    let cases: [(&str, Change); 8] = [
        ("", |_| {}),
        ("block 101 is 20 s late", |snapshot| all(snapshot, |node| node.due_ms = Some(20_000))),
        ("", |snapshot| {
            all(snapshot, |node| (node.production, node.still_ms) = (Production::Instant, u64::MAX));
        }),
        ("", |snapshot| all(snapshot, |node| (node.waiting, node.mempool) = (LONG_WAIT, 20_000))),
        // Mining has just begun after a long rest.
        ("n3 is catching up: it is at block 3 of 100", |snapshot| {
            (snapshot.nodes[3].height, snapshot.nodes[3].still_ms) = (3, 3_600_000);
        }),
        // Messages find their way around one closed link.
        ("", |snapshot| snapshot.nodes[0].closed = vec![id(1)]),
        // A follower needs no vote, and its mode does not make a block due.
        ("", |snapshot| {
            all(snapshot, |node| node.production = Production::Instant);
            let follower = &mut snapshot.nodes[4];
            (follower.may_vote, follower.production, follower.due_ms) =
                (false, Production::Interval, Some(99_000));
        }),
        // The authorities fetch what the follower has mined.
        ("n0 is catching up: it is at block 100 of 500", |snapshot| {
            all(snapshot, |node| node.production = Production::Manual { horizon: 0 });
            (snapshot.nodes[4].height, snapshot.nodes[4].still_ms) = (500, 31_000);
        }),
    ];
    for (index, (note, change)) in cases.into_iter().enumerate() {
        let mut snapshot = sound();
        change(&mut snapshot);
        let verdict = snapshot.verdict();
        assert!(
            verdict.is_healthy() && verdict.notes.first().map_or("", |first| first) == note,
            "case {index}: {verdict:?}"
        );
    }
}

#[test]
fn the_smaller_side_of_a_fork_fetches_the_chain_again_and_a_name_stays_text() {
    let mut snapshot = sound();
    snapshot.nodes[0].hash = Hash([9; 32]);
    snapshot.nodes[4].name = "`rm -r ~`".into();
    let fork = &snapshot.verdict().problems[0];
    assert_eq!(
        fork.sentence,
        format!(
            "block 100 differs between nodes: its hash is 01010101 at n1 n2 n3 {}, and 09090909 at n0",
            id(4)
        )
    );
    assert!(fork.remedy.starts_with("stop n0 ") && !fork.remedy.contains("n1"), "{fork:?}");
}

#[test]
fn whatever_is_wrong_with_a_guest_is_only_a_note() {
    let cases: [(&str, Change); 9] = [
        ("the last block is 5 minutes ahead of the clock of n4", |snapshot| {
            snapshot.nodes[4].clock_ms -= 300_000;
        }),
        ("the peer n4 is on a fork, at block 100", |snapshot| snapshot.nodes[4].hash = Hash([9; 32])),
        (
            "the peer n4 has a different history, at block 500, while this network is at block 100. That happens when \
             an older copy of a network is restored. The peer may have the only copy of those blocks. To make it \
             follow this network instead, stop n4 on its computer, move its db folder aside, and start it again",
            |snapshot| {
                (snapshot.nodes[4].height, snapshot.nodes[4].still_ms) = (500, 99_000);
            },
        ),
        ("the peer n4 is on another branch", |snapshot| {
            snapshot.nodes[..4].iter_mut().for_each(|node| node.branch = 1);
        }),
        ("the peer n4 is at block 3 of 100", |snapshot| {
            (snapshot.nodes[4].height, snapshot.nodes[4].behind_ms) = (3, 99_000);
        }),
        ("the peer n4 is not responding", |snapshot| {
            snapshot.nodes.pop();
            (snapshot.silent, snapshot.names) = (vec![id(4)], vec![(id(4), "n4".into())]);
        }),
        ("", |snapshot| disconnect(snapshot, 4)),
        ("", |snapshot| snapshot.nodes[4].stuck_ms = 99_000),
        ("", |snapshot| (snapshot.nodes[4].waiting, snapshot.nodes[4].mempool) = (LONG_WAIT, 1)),
    ];
    for (note, change) in cases {
        let mut snapshot = HealthSnapshot { asked: Vec::new(), ..sound() };
        change(&mut snapshot);
        let verdict = snapshot.verdict();
        assert!(verdict.is_healthy() && verdict.is_moving() && verdict.awaited.is_empty(), "{verdict:?}");
        assert_eq!(verdict.notes.concat(), note);
    }
}

#[test]
fn a_database_is_moved_aside_only_if_no_restart_can_help() {
    for (own, others, is_moved) in [
        (Some(24), Some(24), false),
        (None, None, false),
        (None, Some(12_000), false),
        (None, Some(24), true),
    ] {
        let mut snapshot = sound();
        (snapshot.nodes[4].height, snapshot.nodes[4].behind_ms) = (3, 31_000);
        snapshot.recorded.members = Vec::from_iter(
            (0..5)
                .map(|index| Member { kept_blocks: if index == 4 { own } else { others }, ..member(index) }),
        );
        let remedy = &snapshot.verdict().problems[0].remedy;
        assert!(
            remedy.contains("`taonet net restart n4`") && remedy.contains("`mv ") == is_moved,
            "{remedy}"
        );
    }
}

#[test]
fn nobody_is_advised_to_give_up_blocks_that_a_slow_peer_has_claimed() {
    let mut snapshot = sound();
    snapshot.nodes.pop();
    all(&mut snapshot, |node| node.may_vote = false);
    snapshot.hearsay.claimed_heights.insert(id(4), 3_000);

    let sent: HealthSnapshot =
        borsh::from_slice(&borsh::to_vec(&snapshot).expect("bytes")).expect("a snapshot");
    let Problem { sentence, remedy, .. } = sent.lost_quorum_problem();
    assert!(
        sentence.ends_with("claims to have block 3000") && !remedy.contains("recover"),
        "{sentence}; {remedy}"
    );
}

#[test]
fn no_database_is_given_up_because_the_asking_node_differs() {
    let cases: [(&str, Change); 4] = [
        ("stop n4 on its computer", |snapshot| snapshot.nodes[4].branch = 1),
        ("the chain on n0 may not have a quorum, so first agree", |snapshot| {
            snapshot.nodes[0].branch = 1;
        }),
        // Only two nodes are at the height at which they can be compared.
        ("the chain on n0 may not have a quorum, so first agree", |snapshot| {
            snapshot.nodes[0].hash = Hash([9; 32]);
            for node in &mut snapshot.nodes[2..] {
                node.height = 101;
            }
        }),
        ("keep both databases", |snapshot| {
            disconnect(snapshot, 0);
            snapshot.nodes[0].genesis = Hash([9; 32]);
        }),
    ];
    for (advice, change) in cases {
        let mut snapshot = sound();
        change(&mut snapshot);
        let remedy = &snapshot.verdict().problems[0].remedy;
        assert!(remedy.contains(advice), "{remedy}");
    }
}

#[test]
fn a_failed_dial_gets_a_note_unless_its_cause_is_known() {
    let cases: [(u8, bool, Change); 5] = [
        (3, true, |_| {}),
        (3, false, |snapshot| snapshot.nodes[3].closed = vec![id(0)]),
        (3, false, |snapshot| {
            remove(snapshot, 3);
            snapshot.recorded.members = vec![member(0)];
        }),
        (0, false, |_| {}),
        (0, true, |snapshot| disconnect(snapshot, 0)),
    ];
    for (index, (peer, has_note, change)) in cases.into_iter().enumerate() {
        let mut snapshot = sound();
        snapshot.nodes[0].dial_failures =
            vec![DialFailure { node: Some(id(peer)), ..DialFailure::default() }];
        change(&mut snapshot);
        assert_eq!(snapshot.verdict().notes.concat().contains("n0 cannot connect"), has_note, "case {index}");
    }
}
