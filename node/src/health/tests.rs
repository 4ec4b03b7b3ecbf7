//! Plants faults in the facts of four nodes, and checks that sound networks stay well. `testnet/tests/it/verdicts.rs`
//! does the same with real nodes.

use super::{Facts, Seen, facts::Waiting};
use taonet_chain::{AccountId, AuthoritySet, Hash};
use taonet_consensus::Production;

fn id(index: u8) -> AccountId {
    AccountId([index + 1; 32])
}

/// The authorities n0 to n3 and the follower n4, all connected, at block 100.
fn sound() -> Seen {
    let node = |index: u8| Facts {
        name: format!("n{index}"),
        account: id(index),
        height: 100,
        block_ms: 1_000_000,
        clock_ms: 1_000_100,
        drift_ms: 5_000,
        patience_ms: 30_000,
        authorities: AuthoritySet::equal((0..4).map(id)),
        may_vote: true,
        connected: (0..5).filter(|other| *other != index).map(id).collect(),
        ..Facts::default()
    };
    Seen { nodes: (0..5).map(node).collect(), ..Seen::default() }
}

fn all(seen: &mut Seen, change: impl FnMut(&mut Facts)) {
    seen.nodes.iter_mut().for_each(change);
}

fn disconnect(seen: &mut Seen, index: u8) {
    all(seen, |node| node.connected.retain(|peer| *peer != id(index) && node.account != id(index)));
}

fn remove(seen: &mut Seen, index: u8) {
    disconnect(seen, index);
    seen.nodes.retain(|node| node.account != id(index));
}

const LONG_WAIT: Option<Waiting> = Some(Waiting { id: Hash([7; 32]), ms: 60_000, blocks: 240 });

type Change = fn(&mut Seen);

#[test]
fn each_fault_has_its_name_and_no_other() {
    let faults: [(&str, Change); 15] = [
        ("NoBlocks", |seen| all(seen, |node| node.due_ms = Some(31_000))),
        ("Fork", |seen| seen.nodes[2].hash = Hash([9; 32])),
        ("Observing", |seen| seen.nodes[1].may_vote = false),
        ("Behind", |seen| (seen.nodes[4].height, seen.nodes[4].behind_ms) = (3, 31_000)),
        ("Behind", |seen| {
            all(seen, |node| node.still_ms = 31_000);
            seen.nodes[3].height = 99;
        }),
        ("TransactionStuck", |seen| (seen.nodes[4].waiting, seen.nodes[4].mempool) = (LONG_WAIT, 1)),
        ("BlockAhead", |seen| all(seen, |node| node.block_ms += 3_600_000)),
        ("CutOff", |seen| disconnect(seen, 4)),
        ("LinksCut", |seen| seen.nodes[3].closed = (0..5).map(id).collect()),
        ("AuthorityAbsent", |seen| remove(seen, 3)),
        ("NoQuorum", |seen| [2, 3].into_iter().for_each(|index| remove(seen, index))),
        ("OtherGenesis", |seen| {
            remove(seen, 3);
            seen.nodes[0].refused = vec![id(3)];
        }),
        ("NodeSilent", |seen| seen.nodes[2].stuck_ms = 31_000),
        ("ModesDiffer", |seen| seen.nodes[1].production = Production::Instant),
        ("Disagreement", |seen| seen.nodes[0].branch = 1),
    ];
    for (name, plant) in faults {
        let mut seen = sound();
        plant(&mut seen);
        let problems = seen.verdict().problems;
        assert_eq!(Vec::from_iter(problems.iter().map(|problem| problem.name)), [name], "{problems:?}");
        let remedy = &problems[0].remedy;
        assert!(!remedy.is_empty() && !remedy.contains('`'), "no command here reaches these nodes: {remedy}");
    }
}

#[test]
fn a_slow_busy_or_idle_network_is_well() {
    let cases: [(&str, Change); 9] = [
        ("", |_| {}),
        ("block 101 is 20 s late", |seen| all(seen, |node| node.due_ms = Some(20_000))),
        ("", |seen| all(seen, |node| (node.production, node.still_ms) = (Production::Instant, u64::MAX))),
        ("", |seen| all(seen, |node| (node.waiting, node.mempool) = (LONG_WAIT, 20_000))),
        // Mining has just begun after a long rest.
        ("n3 is catching up: it has block 3 of 100", |seen| {
            (seen.nodes[3].height, seen.nodes[3].still_ms) = (3, 3_600_000);
        }),
        // Messages find their way around one closed link.
        ("", |seen| seen.nodes[0].closed = vec![id(1)]),
        // A follower needs no vote, and its mode does not make a block due.
        ("", |seen| {
            all(seen, |node| node.production = Production::Instant);
            let follower = &mut seen.nodes[4];
            (follower.may_vote, follower.production, follower.due_ms) =
                (false, Production::Interval, Some(99_000));
        }),
        // What a peer without a seat claims puts nobody else in the wrong.
        ("", |seen| {
            all(seen, |node| node.still_ms = 99_000);
            seen.nodes[4].height = u64::MAX;
        }),
        ("the peer n4 does not answer", |seen| {
            seen.nodes.pop();
            (seen.silent, seen.names) = (vec![id(4)], vec![(id(4), "n4".into())]);
        }),
    ];
    for (index, (note, change)) in cases.into_iter().enumerate() {
        let mut seen = sound();
        change(&mut seen);
        let verdict = seen.verdict();
        assert!(verdict.is_well() && verdict.notes.concat() == note, "case {index}: {verdict:?}");
    }
}

#[test]
fn the_smaller_side_of_a_fork_fetches_the_chain_again_and_a_name_stays_text() {
    let mut seen = sound();
    seen.nodes[0].hash = Hash([9; 32]);
    seen.nodes[4].name = "`rm -r ~`".into();
    let fork = &seen.verdict().problems[0];
    assert_eq!(
        fork.sentence,
        format!("block 100 differs: it is 00000000 at n1 n2 n3 {}, and 09090909 at n0", id(4))
    );
    assert!(fork.remedy.starts_with("stop n0 ") && !fork.remedy.contains("n1"), "{fork:?}");
}
