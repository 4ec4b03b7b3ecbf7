//! Runs a storm, which is a simulation with random faults. A storm injects crashes, lost disks, partitions, one-way
//! cuts, bad links, and calls that change the authorities. It then checks that the network makes progress.
//!
//! A group of honest nodes must make progress if its members are connected, have not lost their disks, and together
//! hold more than two thirds of the power. These nodes first get [`GRACE_ROUNDS`] rounds to catch up. Then each of them
//! gets one turn as proposer, and the current height must be decided within those turns. A fixed number of rounds would
//! not work. Nodes that are locked on a block may reject all proposals until the node with the most recent lock becomes
//! the proposer.
//!
//! Start reading at `Run::run`. The `Plan` (drawn in the parent module) fixes what holds for the whole storm, such as
//! the powers and the Byzantine nodes. The `World` runs the nodes and checks safety after every step, so any `?` on it
//! can end the storm. This file adds the checks of progress. `accidents` injects reverts, mining and the loss of most
//! disks, `operator` repairs what nodes cannot repair themselves, and `authorities` changes the authority set.
//!
//! A storm is reproduced from its seed alone. Adding, removing or reordering a random draw therefore changes the run
//! of every seed from that draw on.

mod accidents;
mod authorities;
mod operator;

use super::{Load, Plan, Report, Storm, topology::Topology};
use crate::{Link, START_MS, checks::Violation, node::Options, random::Random, world::World};
use authorities::{change_authorities, elect_by_stake, next_set};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, AuthoritySet,
    genesis::Timing,
    ledger::authorities::era,
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_consensus::{Agreement, Replica, Store, Time};

/// The length of a period of faults, in slots.
const FAULTY_SLOTS: Time = 16;

/// The maximum number of store writes before a planned crash happens. A node makes this many writes within a few
/// heights.
const MAX_CALL: u64 = 24;

/// Fewer than this many unsynced operations survive a planned crash.
const MAX_SURVIVING: u64 = 4;

impl Storm {
    /// The runtime of the storm's network. Consecutive seeds take turns with the runtimes.
    pub fn runtime(&self) -> &'static Runtime {
        &Runtime::ALL[(self.seed % Runtime::ALL.len() as u64) as usize]
    }

    /// Runs the storm.
    ///
    /// # Errors
    /// The first violation, with the trace of the events that led to it.
    pub fn run(&self) -> Result<Report, Violation> {
        self.run_with_trace().map(|(report, _)| report)
    }

    /// Runs the storm, and returns the last events as well, one line each.
    ///
    /// # Errors
    /// The first violation, with the trace of the events that led to it.
    pub fn run_with_trace(&self) -> Result<(Report, Vec<String>), Violation> {
        let failed = |failure, trace| Violation::Storm {
            seed: self.seed,
            nodes: self.nodes,
            failure: Box::new(failure),
            trace,
            command: self.command(),
        };

        let mut run = Run::new(self).map_err(|failure| failed(failure, Vec::new()))?;
        let result = run.run();
        let trace = run.world.trace().map(ToString::to_string).collect();

        match result {
            Ok(()) => Ok((run.report, trace)),
            Err(failure) => Err(failed(failure, trace)),
        }
    }
}

/// A storm in progress.
#[derive(Debug)]
struct Run {
    plan: Plan,
    world: World,
    random: Random,
    load: Load,
    faults: Faults,
    timing: Timing,
    end: Time,
    report: Report,
}

impl Run {
    fn new(storm: &Storm) -> Result<Run, Violation> {
        let mut random = Random::new(storm.seed ^ 0x5707_14A1);
        let plan = Plan::draw(storm, &mut random);

        let mut options = Options::calm(plan.authorities).observers(plan.observers).powers(&plan.powers);
        options = options.timing(storm.timing).gossip(plan.gossip).history(plan.history);
        options.trace = storm.trace;
        options.late = plan.late.into_iter().collect();
        options.twins.clone_from(&plan.duplicated);
        options.genesis = options.genesis.with_runtime(storm.runtime()).with_revision(Revision::LATEST);
        if plan.by_stake {
            elect_by_stake(&mut options.genesis, &plan);
        }

        let mut world = World::shared(options, storm.seed, &plan.guests)?;
        plan.apply(&mut world);
        if storm.seed % 3 == 2 {
            world.treat_keys_as_secret();
        }

        let end = world.now() + storm.duration_ms;
        let timing = storm.timing;
        let twins = plan.duplicated.len() as u64;
        let byzantine = plan.byzantine.len() as u64;
        let report = Report { runs: 1, twins, byzantine, ..Report::default() };
        let faults = Faults {
            // The duplicate-key nodes come after all nodes with distinct keys, in the order of `plan.duplicated`.
            duplicates: (plan.distinct_keys()..).zip(plan.duplicated.iter().copied()).collect(),
            ..Faults::default()
        };
        Ok(Run { plan, world, random, load: Load::new(), faults, timing, end, report })
    }

    fn run(&mut self) -> Result<(), Violation> {
        let is_reliable = |node: &usize| self.world.is_up(*node) && self.world.is_honest(*node);
        let reliable = Vec::from_iter((0..self.world.len()).filter(is_reliable));
        self.draw_topology(&reliable)?;
        start_late_authority(self)?;

        while self.world.now() < self.end {
            self.cause_faults(true)?;
            recover_everyone(self)?;
            accidents::revert_without_some(self)?;
        }

        // The last period of faults ends with only a quorum, so the authorities must not change during it.
        self.cause_faults(false)?;
        recover_quorum(self)?;
        self.finish_report();
        Ok(())
    }

    /// In a sparse storm, replaces the links with a few that connect `core`.
    fn draw_topology(&mut self, core: &[usize]) -> Result<(), Violation> {
        if !self.plan.is_sparse {
            return Ok(());
        }

        self.faults.topology = Some(Topology::draw(core, self.world.len(), &mut self.random));
        self.faults.cut(&mut self.world)
    }

    /// Runs one period of random faults and transactions.
    fn cause_faults(&mut self, authorities_may_change: bool) -> Result<(), Violation> {
        let slot = self.timing.slot_ms;
        let end = self.world.now() + FAULTY_SLOTS * slot;
        self.world.set_links(bad_link(self.timing, &mut self.random));

        while self.world.now() < end {
            self.world.run_for(self.random.between(slot / 20, slot))?;
            if self.random.chance(50) {
                self.load.submit_any(&mut self.world, &mut self.random)?;
            }

            inject(self)?;
            accidents::inject(self)?;
            if authorities_may_change {
                change_authorities(self)?;
            }
        }
        Ok(())
    }

    fn finish_report(&mut self) {
        let Run { world, report, .. } = self;
        report.simulated_ms = world.now() - START_MS;
        report.blocks = world.highest();
        report.transactions = world.checks().validity.included.len() as u64;
        report.punished = world.checks().accountability.punished();

        let furthest = (0..world.len()).max_by_key(|node| world.height(*node));
        let ledger = furthest.and_then(|node| world.ledger(node));
        report.eras = ledger.map_or(0, |ledger| era(ledger).number.saturating_sub(1));
        report.snapshots = world.checks().snapshots();

        report.digest = world.digest();
    }
}

/// The current cuts and lost disks.
#[derive(Debug, Default)]
struct Faults {
    /// The links that exist at all; `None` if every pair of nodes has one.
    topology: Option<Topology>,
    /// The nodes on one side of a partition.
    side: BTreeSet<usize>,
    /// Links that are cut in one direction, as `(from, to)`, in addition to the partition.
    one_way: BTreeSet<(usize, usize)>,
    /// Pairs of nodes that are disconnected from each other. The first node of each pair shares its key with another
    /// node.
    hidden_duplicates: BTreeSet<(usize, usize)>,
    /// Nodes that lost their disk or missed a revert, and do not vote yet.
    wiped: BTreeSet<usize>,
    /// Pairs `(duplicate, original)` of nodes that share a key.
    duplicates: Vec<(usize, usize)>,
}

impl Faults {
    /// Removes all cuts except those of `topology` and `hidden_duplicates`.
    fn clear(&mut self, world: &mut World) -> Result<(), Violation> {
        self.side.clear();
        self.one_way.clear();
        self.cut(world)
    }

    /// Nodes that lost their disk or missed a revert, and have not recovered since.
    fn wiped(&mut self, world: &World) -> &BTreeSet<usize> {
        self.wiped.retain(|node| !(world.is_on_branch(*node) && votes(world, *node)));
        &self.wiped
    }

    /// Applies the current cuts to the links of the world.
    fn cut(&self, world: &mut World) -> Result<(), Violation> {
        world.rewire_all(|a, b| {
            let is_hidden =
                self.hidden_duplicates.contains(&(a, b)) || self.hidden_duplicates.contains(&(b, a));
            let is_missing = self.topology.as_ref().is_some_and(|topology| !topology.links(a, b));
            is_hidden
                || is_missing
                || self.side.contains(&a) != self.side.contains(&b)
                || self.one_way.contains(&(a, b))
        })
    }

    /// For each key that two nodes share, randomly connects each peer to the duplicate, to the original, or to both.
    fn hide_duplicates(&mut self, world: &mut World, random: &mut Random) -> Result<(), Violation> {
        self.hidden_duplicates.clear();
        for &(duplicate, original) in &self.duplicates {
            for node in 0..world.len() {
                match random.below(5) {
                    0 | 1 => drop(self.hidden_duplicates.insert((duplicate, node))),
                    2 | 3 => drop(self.hidden_duplicates.insert((original, node))),
                    _ => {}
                }
            }
        }
        self.cut(world)
    }
}

/// Whether a node runs and knows what it has signed, so that its double-sign guard lets it vote.
fn votes(world: &World, node: usize) -> bool {
    world.replica(node).is_some_and(|replica| replica.guard().is_open())
}

/// A link that is slow and loses, duplicates and reorders messages.
fn bad_link(timing: Timing, random: &mut Random) -> Link {
    Link {
        latency_ms: random.between(1, timing.vote_ms / 20),
        jitter_ms: random.between(1, timing.vote_ms / 2),
        loss_ppm: random.below(15) as u32 * Link::PERCENT,
        duplicate_percent: random.below(10),
        reorder_percent: random.below(10),
        ..Link::default()
    }
}

/// Causes a fault, or ends one.
fn inject(run: &mut Run) -> Result<(), Violation> {
    let Run { world, random, faults, report, timing, .. } = run;
    let count = world.len() as u64;
    let any_node = |random: &mut Random| random.below(count) as usize;
    let node = any_node(random);

    if !world.is_up(node) {
        return restart(run, node);
    }

    // The width of each arm is its probability in sixteenths. The remaining numbers inject nothing.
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
        9 if !faults.duplicates.is_empty() => faults.hide_duplicates(world, random)?,
        10 | 11 => world.back_up(node),
        _ => {}
    }
    Ok(())
}

/// Handles a node that is down. Two random draws decide whether it loses its disk, and whether it starts.
fn restart(run: &mut Run, node: usize) -> Result<(), Violation> {
    if run.plan.wipes
        && run.random.chance(if run.plan.authorities < 4 { 30 } else { 5 })
        && may_wipe(run, node)
    {
        lose_disk(run, node);
    }
    if run.random.chance(60) { run.world.start(node) } else { Ok(()) }
}

/// Empties the disk of a node that is down, or puts an older copy back.
fn lose_disk(run: &mut Run, node: usize) {
    let is_restored = run.random.chance(40) && run.world.restore_backup(node);
    if !is_restored {
        run.world.wipe(node);
    }

    run.faults.wiped.insert(node);
    run.report.wiped += 1;
}

/// Whether `node` may lose its disk. A node without its disk may contradict what it signed, so it counts as faulty:
/// together with the Byzantine nodes and the other wiped nodes, it must have less than a third of the power. A storm
/// with accidents has no such limit, because its operator repairs the network.
fn may_wipe(run: &mut Run, node: usize) -> bool {
    let Run { world, plan, faults, .. } = run;
    let wiped = faults.wiped(world);
    let authorities = world.checks().agreement.authorities();

    let suspects = (0..plan.distinct_keys())
        .filter(|other| *other == node || plan.is_byzantine(*other) || wiped.contains(other));
    let power: u128 = suspects.map(|other| u128::from(authorities.power(&world.id(other)))).sum();

    plan.has_accidents || (world.height(node) > 0 && world.is_honest(node) && power * 3 < authorities.total())
}

/// The number of extra rounds that nodes get to catch up after the faults have ended.
const GRACE_ROUNDS: u32 = 2;

/// The number of further rounds if nodes have lost their disks, because they abstain from some.
const ABSTAINED_ROUNDS: u32 = 4;

/// After this many calm periods, a node that lost its disk votes like any other.
const MAX_RECOVERIES: usize = 8;

/// The number of heights that must be decided: the current height and the next.
const HEIGHTS: u64 = 2;

/// The time limit for a recovery, as a multiple of the longest consensus timeout.
const MAX_TIMEOUTS: Time = 60;

/// Starts the late authority, if the plan has one. Then picks a quorum that includes this authority, crashes all other
/// nodes, and checks that the quorum decides.
fn start_late_authority(run: &mut Run) -> Result<(), Violation> {
    let Some(late) = run.plan.late else { return Ok(()) };
    let height = run.random.between(1, 4);
    let at_most_ms = MAX_TIMEOUTS * run.timing.max_timeout_ms;
    if !run.world.run_until(at_most_ms, |world| world.highest() >= height)? {
        return Err(Violation::Stuck { height: run.world.highest() + 1, round: 0 });
    }

    run.world.start(late)?;
    let quorum = draw_quorum(&run.world, vec![late], &BTreeSet::new(), &mut run.random);
    for node in 0..run.world.len() {
        if !quorum.contains(&node) {
            run.world.crash(node);
        }
    }
    run.draw_topology(&quorum)?;
    check_progress(run, &quorum)
}

/// Ends all faults. All honest nodes must decide.
fn recover_everyone(run: &mut Run) -> Result<(), Violation> {
    // A node that has lost its disk needs direct links, which the operator adds as `taonet status` says.
    let needs_direct_links = !run.faults.wiped(&run.world).is_empty();
    if needs_direct_links {
        run.faults.topology = None;
    } else {
        let honest = Vec::from_iter((0..run.world.len()).filter(|node| run.world.is_honest(*node)));
        run.draw_topology(&honest)?;
    }

    run.faults.clear(&mut run.world)?;
    let world = &mut run.world;
    world.set_links(Link::CALM);
    for node in 0..world.len() {
        // Cancel any planned crash.
        world.crash_at_call(node, 0, 0);
        start(world, node)?;
    }

    if run.plan.has_accidents {
        // Every node may have lost its log, and none is Byzantine. So an operator steps in, and all must come back.
        let all = Vec::from_iter(0..world.len());
        operator::repair(run)?;
        run.draw_topology(&all)?;
        return check_progress(run, &all);
    }

    let wiped = run.faults.wiped(world);
    let voting = (0..world.len()).filter(|node| world.is_honest(*node) && !wiped.contains(node));
    let voting: Vec<usize> = voting.collect();
    check_progress(run, &voting)
}

/// Ends the faults of a random quorum of honest authorities, and checks that the quorum decides. All other honest nodes
/// are stopped or cut off.
fn recover_quorum(run: &mut Run) -> Result<(), Violation> {
    // A node that lost its disk can vote again only with the help of all others, so let those recover first.
    for _ in 0..MAX_RECOVERIES {
        if !run.faults.wiped(&run.world).is_empty() && run.plan.byzantine_power() == 0 {
            recover_everyone(run)?;
        }
    }

    let wiped = run.faults.wiped(&run.world);
    let quorum = draw_quorum(&run.world, Vec::new(), wiped, &mut run.random);
    run.draw_topology(&quorum)?;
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
    if run.plan.has_accidents {
        // A node may have stopped while the network was held.
        run.world.release()?;
    }

    run.report.quorum_recoveries += 1;
    check_progress(run, &quorum)
}

fn start(world: &mut World, node: usize) -> Result<(), Violation> {
    if world.is_up(node) { Ok(()) } else { world.start(node) }
}

/// Extends `quorum` with random authorities until they have enough power in both the current and the next era. Picks
/// only honest authorities that are able to vote.
fn draw_quorum(
    world: &World,
    mut quorum: Vec<usize>,
    wiped: &BTreeSet<usize>,
    random: &mut Random,
) -> Vec<usize> {
    let furthest = (0..world.len()).max_by_key(|node| world.height(*node));
    let next = furthest.and_then(|node| world.ledger(node)).map(next_set);
    let sets = [Some(world.checks().agreement.authorities().clone()), next];
    let is_authority = |node: &usize| sets.iter().flatten().any(|set| set.power(&world.id(*node)) > 0);
    let can_vote = |node: &usize| world.is_honest(*node) && !wiped.contains(node) && is_authority(node);

    let mut candidates: Vec<usize> =
        (0..world.len()).filter(|node| can_vote(node) && !quorum.contains(node)).collect();

    let is_quorum = |quorum: &[usize], set: &AuthoritySet| {
        set.is_quorum(quorum.iter().map(|node| u128::from(set.power(&world.id(*node)))).sum())
    };

    while !sets.iter().flatten().all(|set| is_quorum(&quorum, set)) && !candidates.is_empty() {
        quorum.push(candidates.swap_remove(random.below(candidates.len() as u64) as usize));
    }
    quorum
}

/// Stops a node, or cuts it off from the quorum in one direction or both. A Byzantine node may also stay connected.
fn isolate(world: &mut World, node: usize, quorum: &[usize], random: &mut Random) -> Result<(), Violation> {
    let (cuts_incoming, cuts_outgoing) = match random.below(4) {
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
        if cuts_incoming {
            world.cut(other, node)?;
        }
        if cuts_outgoing {
            world.cut(node, other)?;
        }
    }
    Ok(())
}

/// Runs until `nodes` have decided [`HEIGHTS`] heights, and checks that the first height did not take too many rounds.
fn check_progress(run: &mut Run, nodes: &[usize]) -> Result<(), Violation> {
    let world = &mut run.world;
    let began = world.now();
    let patience = MAX_TIMEOUTS * run.timing.max_timeout_ms;

    let height = nodes.iter().map(|node| world.height(*node)).max().unwrap_or(0) + 1;
    let from = highest_round(world, nodes, height);
    let authorities =
        agreements(world, nodes, height).next().map(|agreement| agreement.authorities().clone());

    // The nodes must reach the goal in time.
    let goal = height + HEIGHTS - 1;
    let is_done = |world: &World| nodes.iter().all(|node| world.height(*node) >= goal);
    if !world.run_until(patience, is_done)? {
        return Err(stuck(world, nodes));
    }

    // They must also have decided the first height within the allowed rounds.
    let blocks = nodes.iter().filter_map(|node| world.replica(*node)?.store().block(height));
    let to = blocks.map(|block| block.certificate.round).min().unwrap_or(0);
    let abstained = if run.faults.wiped.is_empty() { 0 } else { ABSTAINED_ROUNDS };
    let latest = latest_round(world, nodes, &authorities.unwrap_or_default(), height, from + abstained);

    run.report.rounds = run.report.rounds.max(to.saturating_sub(from));
    run.report.recovery_ms = run.report.recovery_ms.max(world.now() - began);
    if to > latest { Err(Violation::Slow { height, from, to, latest }) } else { Ok(()) }
}

fn stuck(world: &World, nodes: &[usize]) -> Violation {
    let height = nodes.iter().map(|node| world.height(*node)).min().unwrap_or(0) + 1;

    Violation::Stuck { height, round: highest_round(world, nodes, height) }
}

/// The last round in which `nodes` may decide `height`, if the faults ended in round `from`. After [`GRACE_ROUNDS`]
/// more rounds, each authority among `nodes` gets one turn as the proposer.
fn latest_round(world: &World, nodes: &[usize], authorities: &AuthoritySet, height: u64, from: u32) -> u32 {
    let genesis = world.network().genesis;
    let members = nodes.iter().map(|node| world.id(*node)).filter(|id| authorities.power(id) > 0);
    let mut waiting: BTreeSet<AccountId> = members.collect();
    let mut round = from + GRACE_ROUNDS;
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

/// The consensus state machines of all `nodes` that are currently working on `height`.
fn agreements<'w>(world: &'w World, nodes: &[usize], height: u64) -> impl Iterator<Item = &'w Agreement> {
    let replicas = nodes.iter().filter_map(|node| world.replica(*node));
    replicas.map(Replica::agreement).filter(move |agreement| agreement.height() == height)
}
