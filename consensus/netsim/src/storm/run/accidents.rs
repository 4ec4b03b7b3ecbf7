//! The rare events of a storm that concern most nodes at once: a revert, mining, and the loss of most disks. Each may
//! happen while the network is still recovering from another.

use super::{MAX_TIMEOUTS, Run, check_progress, draw_quorum, lose_disk};
use crate::{checks::Violation, world::World};
use std::collections::BTreeSet;
use taonet_consensus::Step;

/// A revert goes back by at most this many blocks.
const MAX_REVERTED: u64 = 12;

/// At most this many blocks are mined at once.
const MAX_MINED: u64 = 4;

/// How long a command waits for the nodes to be at the same block, in slots.
const HOLD_SLOTS: u64 = 8;

fn happens(run: &mut Run, percent: u64) -> bool {
    run.plan.has_accidents && run.random.chance(percent)
}

/// Sometimes causes an accident in the middle of other faults.
pub(super) fn inject(run: &mut Run) -> Result<(), Violation> {
    if happens(run, 3) {
        lose_most_disks(run);
    }
    if happens(run, 1) {
        revert(run)?;
    }
    if happens(run, 3) {
        mine(run)?;
    }
    Ok(())
}

/// The node that is left may be behind, have no seat, or be without blocks itself.
fn lose_most_disks(run: &mut Run) {
    let survivor = run.random.below(run.world.len() as u64) as usize;

    for node in 0..run.world.len() {
        if node != survivor && run.random.chance(90) {
            run.world.crash(node);
            lose_disk(run, node);
        }
    }
}

fn revert(run: &mut Run) -> Result<(), Violation> {
    let Run { world, random, faults, .. } = run;
    world.revert(random.between(1, MAX_REVERTED))?;

    faults.wiped.extend((0..world.len()).filter(|node| !world.is_on_branch(*node)));
    Ok(())
}

/// Sometimes stops nodes that no quorum needs, and reverts the calm network. The running nodes must go on without them.
pub(super) fn revert_without_some(run: &mut Run) -> Result<(), Violation> {
    // If the authorities change, a quorum of today need not be one at the checkpoint.
    if run.plan.by_stake || run.plan.replaces_authorities || !happens(run, 30) {
        return Ok(());
    }

    let Run { world, random, timing, .. } = run;
    world.run_for(random.below(timing.slot_ms))?;
    let quorum = draw_quorum(world, vec![0], &BTreeSet::new(), random);
    let (running, absent): (Vec<_>, Vec<_>) =
        (0..world.len()).partition(|node| quorum.contains(node) || random.chance(30));
    for node in absent {
        world.crash(node);
    }
    run.draw_topology(&running)?;
    revert(run)?;

    let have_followed = |world: &World| running.iter().all(|node| world.is_on_branch(*node));
    if !run.world.run_until(MAX_TIMEOUTS * run.timing.max_timeout_ms, have_followed)? {
        return Err(Violation::Stuck { height: run.world.highest() + 1, round: 0 });
    }
    check_progress(run, &running)
}

/// Does what `taonet dev mine` does. That command needs the owner's nodes to run and to hear each other, but it does
/// not know whether they have lost their disks, or what a guest has. The node that is asked must refuse by itself.
fn mine(run: &mut Run) -> Result<(), Violation> {
    run.faults.topology = None;
    run.faults.clear(&mut run.world)?;
    let Run { world, random, timing, .. } = run;

    let own: Vec<usize> = (0..world.len()).filter(|node| !world.is_guest(*node)).collect();
    for node in &own {
        world.crash_at_call(*node, 0, 0);
        super::start(world, *node)?;
    }

    let are_level = |world: &World| {
        let place = |node: usize| (world.branch(node), world.height(node));
        own.iter().all(|node| place(*node) == place(own[0]))
    };
    let are_idle = |world: &World| {
        let mut replicas = own.iter().filter_map(|node| world.replica(*node));
        replicas.all(|replica| replica.agreement().step() == Step::Waiting)
    };

    world.hold()?;
    if world.run_until(HOLD_SLOTS * timing.slot_ms, |world| are_level(world) && are_idle(world))? {
        let miner = own[random.below(own.len() as u64) as usize];

        // No node may vote again before it has the mined blocks.
        if world.mine(miner, random.between(1, MAX_MINED))?
            && !world.run_until(MAX_TIMEOUTS * timing.max_timeout_ms, are_level)?
        {
            return Err(Violation::Stuck { height: world.height(miner), round: 0 });
        }
    }
    world.release()
}
