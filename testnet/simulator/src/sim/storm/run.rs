//! Runs a storm, which is a simulation with random faults. A storm injects crashes, lost disks, partitions, one-way
//! cuts, bad links, and calls that change the authorities. It then checks that the network makes progress.
//!
//! Safety requires that Byzantine nodes have less than a third of the power in every authority set. This must hold no
//! matter which of the submitted calls are executed. When authorities are elected by stake (*stake mode*), the storm
//! follows three rules:
//! 1. The stake of a Byzantine node never grows.
//! 2. The stake of an honest node never falls below its genesis amount.
//! 3. At most one genesis authority withdraws its candidacy.
//!
//! The storm may compute a call from an outdated ledger, but such a call cannot break these rules. If the sender has
//! changed its stake in the meantime, the call's nonce is outdated too, and the chain rejects the call.
//!
//! A group of honest nodes must make progress if its members are connected, have not lost their disks, and together
//! hold more than two thirds of the power. These nodes first get [`GRACE_ROUNDS`] rounds to catch up. Then each of them
//! gets one turn as proposer, and the current height must be decided within those turns. A fixed number of rounds would
//! not work. Nodes that are locked on a block may reject all proposals until the node with the most recent lock becomes
//! the proposer.

use super::{Load, Plan, Report, Storm, replace_authorities, submit};
use crate::sim::{
    Link, START_MS,
    checks::Violation,
    node::{Options, observer_key},
    random::Random,
    world::World,
};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Authority, AuthoritySet, Call, ConsensusMode, Genesis, Keypair,
    genesis::{GenesisAccount, GenesisRootStake, ParamText, Timing},
    ledger::{
        authorities::{appointed, candidates, era, jail_term, ranked},
        stakes,
        subnets::ROOT,
    },
    params::revisions::Revision,
    params::runtimes::Runtime,
    state::StateRead,
};
use taonet_consensus::{Agreement, DoubleSignGuard, Replica, Store, Time};
use taonet_subnets::amount::{Alpha, Tao};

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
        (options.trace, options.late) = (storm.trace, plan.late.into_iter().collect());
        options.twins.clone_from(&plan.twins);
        options.genesis = options.genesis.with_runtime(storm.runtime()).with_revision(Revision::LATEST);
        if plan.by_stake {
            elect_by_stake(&mut options.genesis, &plan);
        }
        let mut world = World::new(options, storm.seed)?;
        plan.apply(&mut world);
        let (end, timing) = (world.now() + storm.duration_ms, storm.timing);
        let (twins, byzantine) = (plan.twins.len() as u64, plan.byzantine.len() as u64);
        let report = Report { runs: 1, twins, byzantine, ..Report::default() };
        let faults = Faults {
            twins: (plan.nodes_without_twins()..).zip(plan.twins.iter().copied()).collect(),
            ..Faults::default()
        };
        Ok(Run { plan, world, random, load: Load::new(), faults, timing, end, report })
    }

    fn run(&mut self) -> Result<(), Violation> {
        start_late_authority(self)?;
        while self.world.now() < self.end {
            self.cause_faults(true)?;
            recover_everyone(self)?;
        }
        self.cause_faults(false)?;
        recover_quorum(self)?;
        self.finish_report();
        Ok(())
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
    /// The nodes on one side of a partition.
    side: BTreeSet<usize>,
    /// Links that are cut in one direction, as `(from, to)`, in addition to the partition.
    one_way: BTreeSet<(usize, usize)>,
    /// Pairs of nodes that are disconnected from each other. The first node of each pair has a twin, which is another
    /// node with the same key.
    hidden_twins: BTreeSet<(usize, usize)>,
    /// Nodes that lost their disk and do not vote yet.
    wiped: BTreeSet<usize>,
    /// Pairs `(twin, original)` of nodes that share a key.
    twins: Vec<(usize, usize)>,
}

impl Faults {
    /// Removes all cuts except those in `hidden_twins`.
    fn clear(&mut self, world: &mut World) -> Result<(), Violation> {
        self.side.clear();
        self.one_way.clear();
        self.cut(world)
    }

    /// Nodes that lost their disk and do not vote yet.
    fn wiped(&mut self, world: &World) -> &BTreeSet<usize> {
        self.wiped.retain(|node| world.replica(*node).map(Replica::guard) != Some(DoubleSignGuard::MayVote));
        &self.wiped
    }

    fn cut(&self, world: &mut World) -> Result<(), Violation> {
        world.rewire_all(|a, b| {
            let is_hidden = self.hidden_twins.contains(&(a, b)) || self.hidden_twins.contains(&(b, a));
            is_hidden || self.side.contains(&a) != self.side.contains(&b) || self.one_way.contains(&(a, b))
        })
    }

    /// Randomly hides twins from their peers. Each peer stays connected to the twin, to the original, or to both.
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

/// Handles a node that is down. Two random draws decide whether it loses its disk, and whether it starts.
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
    let suspects = (0..plan.nodes_without_twins())
        .filter(|other| *other == node || plan.is_byzantine(*other) || wiped.contains(other));
    let power: u128 = suspects.map(|other| u128::from(authorities.power(&world.id(other)))).sum();
    world.height(node) > 0 && world.is_honest(node) && power * 3 < authorities.total()
}

/// The number of heights for which a call that changes the authorities is valid. The number is small, so that these
/// calls expire instead of being executed after the faults have ended.
const VALIDITY: u64 = 2;

/// The smallest number of authorities that tolerates one Byzantine authority.
const MIN_AUTHORITIES: usize = 4;

/// The stake for each unit of power at genesis, in whole TAO. This is ten times the minimum stake of a candidate.
const STAKE_PER_POWER: u64 = 10_000;

/// The free balance of every node, in whole TAO.
const BALANCE: u64 = 100_000;

/// The fraction of a double signer's stake that is burned: 8,192 / 65,535, or about an eighth.
const BURN_SHARE: u64 = 8_192;

/// Sometimes submits a call that changes the authorities.
fn change_authorities(run: &mut Run) -> Result<(), Violation> {
    if run.plan.by_stake && run.random.chance(40) {
        change_stakes(run)
    } else if run.plan.replaces_authorities && run.random.chance(8) {
        replace(run)
    } else {
        Ok(())
    }
}

/// Submits a governance call that replaces the authorities with a random set. The new set leaves out one particular
/// authority: the first proposer of the earliest height at which the change can take effect. Does nothing if the set
/// would be too small, or if Byzantine nodes would have a third of its power.
fn replace(run: &mut Run) -> Result<(), Violation> {
    let Run { world, plan, random, report, .. } = run;
    let node = random.below(world.len() as u64) as usize;
    if !world.is_up(node) {
        return Ok(());
    }
    // The call is executed in the next block at the earliest, and takes effect one block later.
    let next = world.highest() + 2;
    let removed = world.checks().agreement.authorities().proposer(&world.network().genesis, next, 0);
    let equal = random.chance(50);
    let (mut byzantine, mut authorities) = (0, Vec::new());
    for node in 0..plan.nodes_without_twins() {
        let id = world.id(node);
        if removed != Some(id) && random.chance(85) {
            let power = if equal { 1 } else { random.between(1, 5) };
            byzantine += if plan.is_byzantine(node) { power } else { 0 };
            authorities.push(Authority { id, power });
        }
    }
    let total: u64 = authorities.iter().map(|authority| authority.power).sum();
    if authorities.len() < MIN_AUTHORITIES || byzantine * 3 >= total {
        return Ok(());
    }
    report.set_changes += 1;
    replace_authorities(world, node, authorities, VALIDITY)
}

/// Changes a genesis to stake mode. Each authority gets a stake in proportion to its power.
fn elect_by_stake(genesis: &mut Genesis, plan: &Plan) {
    genesis.consensus = ConsensusMode::Stake;
    let stakes = genesis.authorities.iter().map(|authority| GenesisRootStake {
        hotkey: authority.account,
        coldkey: authority.account,
        tao: Tao::whole(STAKE_PER_POWER * authority.power),
    });
    genesis.root.stakes.extend(stakes);
    let authorities = genesis.authorities.iter().map(|authority| authority.account);
    let observers = usize::from(plan.authorities)..plan.nodes_without_twins();
    let nodes: Vec<AccountId> =
        authorities.chain(observers.map(|index| observer_key(index).account())).collect();
    for account in nodes {
        if genesis.accounts.iter().all(|known| known.account != account) {
            genesis.accounts.push(GenesisAccount { account, balance: Tao::whole(BALANCE) });
        }
    }
    let params = [
        ("era_length", plan.era_length),
        ("jail_blocks", plan.era_length / 2),
        ("jail_burn_share", BURN_SHARE),
    ];
    genesis.params.extend(params.map(|(name, value)| (name.to_owned(), ParamText::from(value))));
}

/// Submits a call that changes a node's stake or candidacy. Occasionally it instead submits a governance call that
/// switches the consensus mode.
fn change_stakes(run: &mut Run) -> Result<(), Violation> {
    let Run { world, plan, random, report, .. } = run;
    let through = random.below(world.len() as u64) as usize;
    let node = random.below(plan.nodes_without_twins() as u64) as usize;
    let Some(ledger) = world.ledger(through).filter(|_| world.is_up(through)) else { return Ok(()) };
    let (signer, call) = if random.chance(4) {
        let mode = match era(ledger).next_mode {
            ConsensusMode::Stake => ConsensusMode::Authority,
            ConsensusMode::Authority => ConsensusMode::Stake,
        };
        (Keypair::from_uri("//Alice").ok(), Some(Call::SetConsensusMode { mode }))
    } else {
        (Some(world.key(node).clone()), candidate_call(ledger, plan, node, world.id(node), random))
    };
    let Some((signer, call)) = signer.zip(call) else { return Ok(()) };
    report.set_changes += 1;
    submit(world, through, &signer, call, Tao::whole(1), VALIDITY)
}

/// The next call by which a node changes its own stake or candidacy. A node uses one key as hotkey and coldkey.
fn candidate_call(
    ledger: &dyn StateRead,
    plan: &Plan,
    node: usize,
    hotkey: AccountId,
    random: &mut Random,
) -> Option<Call> {
    if plan.is_byzantine(node) {
        return jail_term(ledger, &hotkey).map(|_| Call::UnjailAuthority { authority: hotkey });
    }
    let least = Alpha::whole(STAKE_PER_POWER * plan.powers.get(node).copied().unwrap_or(1)).units();
    let stake = stakes::stake(ledger, ROOT, &hotkey, &hotkey).units();
    let is_candidate = candidates(ledger).iter().any(|(candidate, _)| *candidate == hotkey);
    let may_leave = node >= usize::from(plan.authorities) || plan.may_leave == Some(node);
    let add = |units| Some(Call::AddStake { hotkey, netuid: ROOT, amount: Tao::new(units) });
    match random.below(6) {
        _ if stakes::owner(ledger, &hotkey).is_none() => Some(Call::TryAssociateHotkey { hotkey }),
        _ if stake < least => add(least - stake),
        _ if !is_candidate => Some(Call::JoinAuthorities { hotkey }),
        0 if may_leave => Some(Call::LeaveAuthorities { hotkey }),
        0..=3 => add(random.between(1, STAKE_PER_POWER) * Tao::whole(1).units()),
        _ if stake > least => {
            let amount = Alpha::new(random.between(1, stake - least));
            Some(Call::RemoveStake { hotkey, netuid: ROOT, amount })
        }
        _ => None,
    }
}

/// The authorities of the next era if no stake changes and nobody is jailed until then.
fn next_set(ledger: &dyn StateRead) -> AuthoritySet {
    match era(ledger).next_mode {
        ConsensusMode::Stake => AuthoritySet::new(ranked(ledger)),
        ConsensusMode::Authority => appointed(ledger),
    }
}

/// The number of extra rounds that nodes get to catch up after the faults have ended.
const GRACE_ROUNDS: u32 = 2;

/// The number of heights that must be decided: the current height and the next.
const HEIGHTS: u64 = 2;

/// The time limit for a recovery, as a multiple of the longest consensus timeout.
const MAX_TIMEOUTS: Time = 60;

/// Starts the late authority, if the plan has one. Then picks a quorum that includes this authority, crashes all other
/// nodes, and checks that the quorum decides.
fn start_late_authority(run: &mut Run) -> Result<(), Violation> {
    let Some(late) = run.plan.late else { return Ok(()) };
    let (height, at_most_ms) = (run.random.between(1, 4), MAX_TIMEOUTS * run.timing.max_timeout_ms);
    if !run.world.run_until(at_most_ms, |world| world.highest() >= height)? {
        return Err(Violation::Stuck { height: run.world.highest() + 1, round: 0 });
    }
    run.world.start(late)?;
    let quorum = draw_quorum(&run.world, vec![late], &BTreeSet::new(), &mut run.random);
    let others = (0..run.world.len()).filter(|node| !quorum.contains(node));
    others.for_each(|node| run.world.crash(node));
    check_progress(run, &quorum)
}

/// Ends all faults. All honest nodes must decide.
fn recover_everyone(run: &mut Run) -> Result<(), Violation> {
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
    check_progress(run, &voting)
}

/// Ends the faults of a random quorum of honest authorities, and checks that the quorum decides. All other honest nodes
/// are stopped or cut off.
fn recover_quorum(run: &mut Run) -> Result<(), Violation> {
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
