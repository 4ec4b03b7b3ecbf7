//! Checks recordings of random scripts. The browser tests in `testnet/tests/page/blocks.js` cover the stories.

use super::{Recording, Script, narration, record, recording::FrameKind};
use crate::{Random, START_MS, trace::Event};
use std::collections::BTreeSet;

fn run(seed: u64, actions: &[String]) -> Recording {
    let text = actions.join("_");
    let script = Script::parse(seed, nodes(seed) as u16, &text).expect("a valid script");
    record(&script).unwrap_or_else(|violation| panic!("seed {seed}, {text}: {violation}"))
}

fn nodes(seed: u64) -> u64 {
    4 + seed % 4
}

fn random_actions(seed: u64) -> Vec<String> {
    let mut random = Random::new(seed);
    let mut actions = Vec::new();
    let mut time = 0;

    for _ in 0..4 {
        let node = random.below(nodes(seed));
        let link = format!("n{node}-n{}", (node + 1) % nodes(seed));
        let fault_and_fix = match random.below(3) {
            0 => [format!("crash-n{node}"), format!("restart-n{node}")],
            1 => [format!("cut-{link}"), format!("heal-{link}")],
            _ => [format!("double-n{node}"), format!("honest-n{node}")],
        };

        for action in fault_and_fix {
            time += random.below(400);
            actions.push(format!("{time}-{action}"));
        }
    }
    actions
}

#[test]
fn each_arrival_and_each_decision_in_the_trace_has_a_frame() {
    for seed in 0..12 {
        let Recording { frames, messages, trace, .. } = run(seed, &random_actions(seed));

        let delivered = messages.iter().filter(|message| !message.is_lost);
        let mut arrivals: Vec<usize> = delivered.filter_map(|message| message.last_frame).collect();
        arrivals.sort_unstable();
        let decisions = (0..frames.len()).filter(|step| frames[*step].kind == FrameKind::Final).collect();

        let shown = |steps: Vec<usize>| {
            Vec::from_iter(steps.iter().map(|step| (frames[*step].at, frames[*step].node)))
        };
        let traced = |is_wanted: fn(&Event) -> bool| {
            let lines = trace.iter().filter(|line| is_wanted(&line.event));
            Vec::from_iter(lines.map(|line| (line.at - START_MS, Some(line.node))))
        };
        assert_eq!(shown(arrivals), traced(|event| matches!(event, Event::Received { .. })), "seed {seed}");
        assert_eq!(shown(decisions), traced(|event| matches!(event, Event::Decided { .. })), "seed {seed}");
    }
}

#[test]
fn an_action_changes_nothing_before_it() {
    for seed in 0..4 {
        let actions = random_actions(seed);
        let with = run(seed, &actions).frames;
        let without = run(seed, &actions[..actions.len() - 1]).frames;

        let step = with.iter().rposition(|frame| frame.kind == FrameKind::Action).expect("an action");
        let shared = step.min(without.len() - 1);
        assert_eq!(with[..shared], without[..shared], "seed {seed}");
    }
}

#[test]
fn the_chain_stops_when_a_third_of_the_nodes_are_down() {
    for (seed, tolerated) in [(0, 1), (1, 1), (2, 1), (3, 2)] {
        let crashes = Vec::from_iter((0..=tolerated).map(|node| format!("0-crash-n{node}")));

        let running = run(seed, &crashes[..tolerated]);
        assert_eq!((running.is_stalled, running.blocks), (false, 3));

        let stopped = run(seed, &crashes);
        assert_eq!((stopped.is_stalled, stopped.blocks), (true, 0));
    }
}

#[test]
fn an_indirect_quorum_starts_the_chain_and_continues_it() {
    for time in [0, 300] {
        let actions = [format!("{time}-cut-n1-n3"), format!("{time}-crash-n2"), "6000-wait".to_owned()];
        let recording = run(0, &actions);

        assert!(!recording.is_stalled && recording.blocks > 1, "from {time} ms on");
    }
}

#[test]
fn an_invalid_script_says_what_to_do() {
    let too_many = ["0-wait"; 41].join("_");
    for (text, hint) in [
        ("crash-n1", "Specify the time"),
        ("0-explode-n1", "Specify the time"),
        ("0-wait_", "Specify the time"),
        ("0-crash-n4", "from n0 to n3"),
        ("0-cut-n0-", "from n0 to n3"),
        ("0-cut-n0.n1-n1", "different nodes"),
        ("10001-wait", "from 0 to 10000"),
        ("5-wait_4-wait", "in chronological order"),
        ("0-restart-n1", "Crash n1 before"),
        ("0-crash-n1_5-crash-n1", "Restart n1 before"),
        (too_many.as_str(), "at most 40"),
    ] {
        let error = Script::parse(1, 4, text).expect_err(text);
        assert!(error.hint.contains(hint), "{text}: {error:?}");
    }

    assert_eq!(Script::parse(1, 8, "none").expect_err("too many nodes").hint, "Use 4 to 7 nodes.");
}

#[test]
fn colluders_fork_the_chain_only_with_more_than_a_third_of_the_votes() {
    // These seeds have four nodes and seven.
    for (seed, cheats, forks) in
        [(0, "n1", false), (0, "n1.n2", true), (3, "n1.n2", false), (3, "n0.n1.n2.n3.n4", true)]
    {
        let recording = run(seed, &[format!("0-collude-{cheats}"), "2000-wait".to_owned()]);
        assert_eq!(recording.fork.is_some(), forks, "seed {seed}, {cheats}");
    }
}

#[test]
fn the_phases_tell_everything_but_arrivals_and_waits() {
    for seed in 0..4 {
        let Recording { frames, phases, .. } = run(seed, &random_actions(seed));
        assert!(phases.len() * 3 < frames.len());

        for (index, frame) in frames.iter().enumerate().filter(|(_, frame)| frame.kind != FrameKind::Minor) {
            if frame.sentence.contains("waits for a proposal") {
                continue;
            }
            let summary = &phases.iter().find(|phase| phase.last_frame >= index).expect("a phase").summary;
            let is_in_plural = frame.node.zip(frame.deed.as_ref()).is_some_and(|(node, deed)| {
                let plural = narration::sentence(&BTreeSet::from([0, 1]), &deed.predicate);
                summary.contains(&format!("n{node}"))
                    && summary.contains(plural.trim_start_matches("n0 and n1"))
            });
            assert!(summary.contains(&frame.sentence) || is_in_plural, "{frame:?}: {summary}");
        }
    }
}

/// The phases of a run with the seed of the playground's lock and fork stories, one in each line.
fn story(actions: &str) -> String {
    let script = Script::parse(5, 4, actions).expect("a valid script");
    let phases = record(&script).expect("no violation").phases;
    Vec::from_iter(phases.into_iter().map(|phase| phase.summary)).join("\n")
}

#[test]
fn the_phases_of_a_fork_say_who_gets_which_block() {
    let text = story("0-collude-n1.n2");

    for expected in [
        "n1 starts height 1 and cheats: it proposes block 1a to n2 and n3, but block 1b to n0",
        "n2 cheats too: it sends conflicting prevotes and precommits: block 1a to n1 and n3, but block 1b to n0.",
    ] {
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn the_phases_of_a_lock_use_the_plural_and_leave_out_the_node_that_is_ahead() {
    let text = story("101-cut-n1-n2_188-cut-n1.n2-n0.n3_702-heal-n2-n0.n3");

    assert!(
        text.contains("refuse n2’s block because they are locked on block 1a, and prevote nil."),
        "{text}"
    );
    assert!(!text.contains("n1 got no proposal from n2"), "{text}");
}
