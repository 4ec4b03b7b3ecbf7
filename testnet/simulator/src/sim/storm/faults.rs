//! The faults of a storm: crashes, lost disks, partitions, one-way cuts and bad links.

use super::{
    super::{Link, Random, Violation, World},
    Plan, Run,
};
use std::collections::BTreeSet;
use taonet_chain::genesis::Timing;
use taonet_consensus::{DoubleSignGuard, Replica};

/// A planned crash happens within this number of store calls: those of a few heights.
const MAX_CALL: u64 = 24;

/// Fewer unsynced operations than this survive a planned crash.
const MAX_SURVIVING: u64 = 4;

/// The current cuts and lost disks.
#[derive(Clone, Debug)]
pub(super) struct Faults {
    /// The nodes on one side of a partition.
    side: BTreeSet<usize>,
    /// Other directions that are cut.
    one_way: BTreeSet<(usize, usize)>,
    /// One of two nodes with the same key, and a node that is not connected to it.
    hidden_twins: BTreeSet<(usize, usize)>,
    /// Nodes that lost their disk and do not vote yet.
    wiped: BTreeSet<usize>,
    /// Each twin with the node that has the same key.
    twins: Vec<(usize, usize)>,
}

impl Faults {
    pub(super) fn new(plan: &Plan) -> Faults {
        let twins = (plan.singles()..).zip(plan.twins.iter().copied()).collect();
        let (side, one_way) = (BTreeSet::new(), BTreeSet::new());
        Faults { side, one_way, hidden_twins: BTreeSet::new(), wiped: BTreeSet::new(), twins }
    }

    /// Removes all cuts, except those around twins.
    pub(super) fn clear(&mut self, world: &mut World) -> Result<(), Violation> {
        self.side.clear();
        self.one_way.clear();
        self.cut(world)
    }

    /// Nodes that lost their disk and do not vote yet.
    pub(super) fn wiped(&mut self, world: &World) -> &BTreeSet<usize> {
        self.wiped.retain(|node| world.replica(*node).map(Replica::guard) != Some(DoubleSignGuard::MayVote));
        &self.wiped
    }

    fn cut(&self, world: &mut World) -> Result<(), Violation> {
        world.rewire_all(|a, b| {
            let is_hidden = self.hidden_twins.contains(&(a, b)) || self.hidden_twins.contains(&(b, a));
            is_hidden || self.side.contains(&a) != self.side.contains(&b) || self.one_way.contains(&(a, b))
        })
    }

    /// Connects every node to one of two nodes with the same key, or to both.
    fn hide_twins(&mut self, world: &mut World, random: &mut Random) -> Result<(), Violation> {
        self.hidden_twins.clear();
        for &(twin, original) in &self.twins {
            for node in 0..world.len() {
                match random.below(5) {
                    0 | 1 => drop(self.hidden_twins.insert((twin, node))),
                    2 | 3 => drop(self.hidden_twins.insert((original, node))),
                    _ => {}
                }
            }
        }
        self.cut(world)
    }
}

/// A link that is slow and loses, duplicates and reorders messages.
pub(super) fn bad_link(timing: Timing, random: &mut Random) -> Link {
    Link {
        latency_ms: random.between(1, timing.vote_ms / 20),
        jitter_ms: random.between(1, timing.vote_ms / 2),
        loss_percent: random.below(15),
        duplicate_percent: random.below(10),
        reorder_percent: random.below(10),
    }
}

/// Causes a fault, or ends one.
pub(super) fn inject(run: &mut Run) -> Result<(), Violation> {
    let Run { world, random, faults, report, timing, .. } = run;
    let count = world.len() as u64;
    let any_node = |random: &mut Random| random.below(count) as usize;
    let node = any_node(random);
    if !world.is_up(node) {
        return restart(run, node);
    }
    match random.below(16) {
        0 => {
            world.crash(node);
            report.crashes += 1;
        }
        1 | 2 => {
            world.crash_at_call(node, random.between(1, MAX_CALL), random.below(MAX_SURVIVING));
            report.crashes_at_calls += 1;
        }
        3 => {
            faults.side = (0..world.len()).filter(|_| random.chance(50)).collect();
            report.partitions += 1;
            faults.cut(world)?;
        }
        4 => {
            faults.one_way = (0..world.len()).map(|_| (any_node(random), any_node(random))).collect();
            report.one_way += 1;
            faults.cut(world)?;
        }
        5..=7 => faults.clear(world)?,
        8 => {
            let other = any_node(random);
            world.set_link(node, other, bad_link(*timing, random));
        }
        9 if !faults.twins.is_empty() => faults.hide_twins(world, random)?,
        _ => {}
    }
    Ok(())
}

/// Starts a node that is down, or leaves it down; it may lose its disk.
fn restart(run: &mut Run, node: usize) -> Result<(), Violation> {
    if run.plan.wipes && run.random.chance(5) && may_wipe(run, node) {
        run.world.wipe(node);
        run.faults.wiped.insert(node);
        run.report.wiped += 1;
    }
    if run.random.chance(60) { run.world.start(node) } else { Ok(()) }
}

/// Whether `node` may lose its disk. Byzantine and non-voting nodes together must stay below a third of the power.
fn may_wipe(run: &mut Run, node: usize) -> bool {
    let Run { world, plan, faults, .. } = run;
    let wiped = faults.wiped(world);
    let authorities = world.checks().agreement.authorities();
    let suspects = (0..plan.singles())
        .filter(|other| *other == node || plan.is_byzantine(*other) || wiped.contains(other));
    let power: u128 = suspects.map(|other| u128::from(authorities.power(&world.id(other)))).sum();
    world.height(node) > 0 && world.is_honest(node) && power * 3 < authorities.total()
}
