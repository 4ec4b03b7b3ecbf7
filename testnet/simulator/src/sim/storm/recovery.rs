//! Progress after faults.
//!
//! Rule: honest nodes that are connected, have not lost their disk, and hold more than two thirds of the power decide
//! the height in progress by the time each of them has been the proposer once, not counting the first [`SLACK`] rounds.
//! All nodes accept a proposal from the node with the latest lock, but possibly no other one; so the bound counts
//! proposers instead of rounds. The order of proposers is known.

use super::{
    super::{Link, Random, Violation, World},
    Run, faults,
};
use std::collections::BTreeSet;
use taonet_chain::{AccountId, AuthoritySet};
use taonet_consensus::{Agreement, Replica, Store, Time};

/// In the first rounds some nodes may still be catching up or be in another round.
const SLACK: u32 = 2;

/// The number of heights that must be decided: the one in progress and another one.
const HEIGHTS: u64 = 2;

/// A recovery takes at most this many times the longest timeout.
const MAX_TIMEOUTS: Time = 60;

/// Lets a new authority start late. At that moment all others fail, except a quorum with the new one.
pub(super) fn with_late_authority(run: &mut Run) -> Result<(), Violation> {
    let Some(late) = run.plan.late else { return Ok(()) };
    let (height, at_most_ms) = (run.random.between(1, 4), MAX_TIMEOUTS * run.timing.max_timeout_ms);
    if !run.world.run_until(at_most_ms, |world| world.highest() >= height)? {
        return Err(Violation::Stuck { height: run.world.highest() + 1, round: 0 });
    }
    run.world.start(late)?;
    let quorum = draw_quorum(&run.world, vec![late], &BTreeSet::new(), &mut run.random);
    let others = (0..run.world.len()).filter(|node| !quorum.contains(node));
    others.for_each(|node| run.world.crash(node));
    decide(run, &quorum)
}

/// Ends all faults. All honest nodes must decide.
pub(super) fn of_everyone(run: &mut Run) -> Result<(), Violation> {
    run.faults.clear(&mut run.world)?;
    let world = &mut run.world;
    world.set_links(Link::CALM);
    for node in 0..world.len() {
        world.crash_at_call(node, 0, 0);
        start(world, node)?;
    }
    let wiped = run.faults.wiped(world);
    let voting = (0..world.len()).filter(|node| world.is_honest(*node) && !wiped.contains(node));
    let voting: Vec<usize> = voting.collect();
    decide(run, &voting)
}

/// Ends all faults of a random quorum of honest authorities, which must decide. All other honest nodes stay broken.
pub(super) fn of_quorum(run: &mut Run) -> Result<(), Violation> {
    let wiped = run.faults.wiped(&run.world);
    let quorum = draw_quorum(&run.world, Vec::new(), wiped, &mut run.random);
    run.faults.clear(&mut run.world)?;
    for node in 0..run.world.len() {
        run.world.crash_at_call(node, 0, 0);
        if quorum.contains(&node) {
            start(&mut run.world, node)?;
        } else {
            isolate(&mut run.world, node, &quorum, &mut run.random)?;
        }
    }
    run.world.set_links(Link::CALM);
    run.report.cores += 1;
    decide(run, &quorum)
}

fn start(world: &mut World, node: usize) -> Result<(), Violation> {
    if world.is_up(node) { Ok(()) } else { world.start(node) }
}

/// Adds random honest authorities that vote to `quorum`, until they are a quorum now and after the end of the era.
fn draw_quorum(
    world: &World,
    mut quorum: Vec<usize>,
    wiped: &BTreeSet<usize>,
    random: &mut Random,
) -> Vec<usize> {
    let furthest = (0..world.len()).max_by_key(|node| world.height(*node));
    let next = furthest.and_then(|node| world.ledger(node)).map(faults::next_set);
    let sets = [Some(world.checks().agreement.authorities().clone()), next];
    let is_authority = |node: &usize| sets.iter().flatten().any(|set| set.power(&world.id(*node)) > 0);
    let can_vote = |node: &usize| world.is_honest(*node) && !wiped.contains(node) && is_authority(node);
    let mut left: Vec<usize> =
        (0..world.len()).filter(|node| can_vote(node) && !quorum.contains(node)).collect();
    let is_quorum = |quorum: &[usize], set: &AuthoritySet| {
        set.is_quorum(quorum.iter().map(|node| u128::from(set.power(&world.id(*node)))).sum())
    };
    while !sets.iter().flatten().all(|set| is_quorum(&quorum, set)) && !left.is_empty() {
        quorum.push(left.swap_remove(random.below(left.len() as u64) as usize));
    }
    quorum
}

/// Stops a node for good, or cuts it off from the quorum in one direction or both. A Byzantine node may also stay.
fn isolate(world: &mut World, node: usize, quorum: &[usize], random: &mut Random) -> Result<(), Violation> {
    let (deaf, mute) = match random.below(4) {
        _ if !world.is_honest(node) && random.chance(50) => return start(world, node),
        0 => {
            world.crash(node);
            return Ok(());
        }
        1 => (true, true),
        2 => (true, false),
        _ => (false, true),
    };
    for &other in quorum {
        if deaf {
            world.cut(other, node)?;
        }
        if mute {
            world.cut(node, other)?;
        }
    }
    Ok(())
}

/// Runs until `nodes` have decided [`HEIGHTS`] heights, and checks the round in which they decided the first.
fn decide(run: &mut Run, nodes: &[usize]) -> Result<(), Violation> {
    let world = &mut run.world;
    let began = world.now();
    let height = nodes.iter().map(|node| world.height(*node)).max().unwrap_or(0) + 1;
    let from = highest_round(world, nodes, height);
    let authorities =
        agreements(world, nodes, height).next().map(|agreement| agreement.authorities().clone());
    let goal = height + HEIGHTS - 1;
    let is_done = |world: &World| nodes.iter().all(|node| world.height(*node) >= goal);
    if !world.run_until(MAX_TIMEOUTS * run.timing.max_timeout_ms, is_done)? {
        let height = nodes.iter().map(|node| world.height(*node)).min().unwrap_or(0) + 1;
        return Err(Violation::Stuck { height, round: highest_round(world, nodes, height) });
    }
    let blocks = nodes.iter().filter_map(|node| world.replica(*node)?.store().block(height));
    let to = blocks.map(|block| block.certificate.round).min().unwrap_or(0);
    let latest = latest_round(world, nodes, &authorities.unwrap_or_default(), height, from);
    run.report.rounds = run.report.rounds.max(to.saturating_sub(from));
    run.report.recovery_ms = run.report.recovery_ms.max(world.now() - began);
    if to > latest { Err(Violation::Slow { height, from, to, latest }) } else { Ok(()) }
}

/// The first round after `from` by which each authority among `nodes` has been the proposer.
fn latest_round(world: &World, nodes: &[usize], authorities: &AuthoritySet, height: u64, from: u32) -> u32 {
    let genesis = world.network().genesis;
    let members = nodes.iter().map(|node| world.id(*node)).filter(|id| authorities.power(id) > 0);
    let mut waiting: BTreeSet<AccountId> = members.collect();
    let mut round = from + SLACK;
    while !waiting.is_empty() {
        round += 1;
        if let Some(proposer) = authorities.proposer(&genesis, height, round) {
            waiting.remove(&proposer);
        }
    }
    round
}

fn highest_round(world: &World, nodes: &[usize], height: u64) -> u32 {
    agreements(world, nodes, height).map(Agreement::round).max().unwrap_or(0)
}

/// The state machines of those nodes that are working on `height`.
fn agreements<'w>(world: &'w World, nodes: &[usize], height: u64) -> impl Iterator<Item = &'w Agreement> {
    let replicas = nodes.iter().filter_map(|node| world.replica(*node));
    replicas.map(Replica::agreement).filter(move |agreement| agreement.height() == height)
}
