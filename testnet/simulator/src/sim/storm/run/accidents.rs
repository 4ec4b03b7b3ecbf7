//! The rare events of a storm that concern most nodes at once: a revert, and the loss of nearly all disks. Each happens
//! only while every node knows what it has signed.

use super::{Run, await_branch, check_progress, draw_quorum};
use crate::sim::checks::Violation;
use std::collections::BTreeSet;

/// A revert goes back by at most this many blocks.
const MAX_REVERTED: u64 = 12;

fn happens(run: &mut Run, percent: u64) -> bool {
    run.plan.has_accidents && run.faults.wiped(&run.world).is_empty() && run.random.chance(percent)
}

/// Sometimes stops nodes that no quorum needs, and reverts the calm network. The running nodes must go on without them.
pub(super) fn revert(run: &mut Run) -> Result<(), Violation> {
    if !happens(run, 30) {
        return Ok(());
    }
    let Run { world, random, faults, timing, .. } = run;
    world.run_for(random.below(timing.slot_ms))?;
    let quorum = draw_quorum(world, vec![0], &BTreeSet::new(), random);
    let (running, absent): (Vec<_>, Vec<_>) =
        (0..world.len()).partition(|node| quorum.contains(node) || random.chance(30));
    absent.into_iter().for_each(|node| world.crash(node));
    world.revert(random.between(1, MAX_REVERTED))?;
    faults.wiped.extend((0..world.len()).filter(|node| !world.is_on_branch(*node)));
    await_branch(run, &running)?;
    check_progress(run, &running)
}

/// Sometimes wipes most nodes. One that has blocks is always left, but it may be behind, or have no seat.
pub(super) fn lose_most_disks(run: &mut Run) {
    if !happens(run, 3) {
        return;
    }
    let Run { world, random, faults, report, .. } = run;
    let survivor = random.below(world.len() as u64) as usize;
    for node in (0..world.len()).filter(|node| *node != survivor && random.chance(90)) {
        world.crash(node);
        if world.height(survivor) > 0 && world.height(node) > 0 {
            world.wipe(node);
            faults.wiped.insert(node);
            report.wiped += 1;
        }
    }
}
