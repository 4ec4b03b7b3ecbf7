//! Storms: periods of random faults, each followed by a calm period in which the network must make progress
//! immediately.
//!
//! Rules:
//! 1. The seed and the number of nodes determine everything: powers, clocks, Byzantine nodes and twins ([`plan`]), the
//!    faults, the load. So one command line repeats a failure.
//! 2. Byzantine nodes, twins and nodes that lost their disk always have less than a third of the power together. All
//!    others are honest, but may crash, be cut off and be slow at any time.
//! 3. After each period of faults all honest nodes are up and connected, and must decide within a few rounds.
//! 4. At the end only a random quorum stays connected, all other honest nodes stay broken, and the quorum must decide.
//! 5. In authority mode, governance sometimes replaces the authorities. In stake mode short eras elect the owners of
//!    the largest stakes, which change all the time; Byzantine nodes are jailed, burned, freed and elected again. Such
//!    a storm may begin with a new authority that starts late, while others fail.

mod faults;

use super::{Options, Random, START_MS, Violation, World, byzantine, load::Load, trace};
use faults::Faults;
use serde::{Deserialize, Serialize};
use std::fmt;
use taonet_chain::{ConsensusMode, genesis::Timing, ledger::authorities::era};
use taonet_consensus::{Replica, Store, Time, store::HISTORY};

/// The length of a period of faults, in slots.
const FAULTY_SLOTS: Time = 16;

/// An hour in milliseconds.
pub const HOUR_MS: Time = 3_600_000;

/// The parameters of a storm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Storm {
    /// The seed of all random choices.
    pub seed: u64,
    /// The number of nodes without twins.
    pub nodes: u16,
    /// The length in virtual time, in milliseconds.
    pub duration_ms: Time,
    /// The timing of the network.
    pub timing: Timing,
    /// How authorities are chosen at first.
    pub consensus: ConsensusMode,
    /// The number of trace lines that are kept.
    pub trace: usize,
}

impl Storm {
    /// A storm of several hours with the slots of the public network.
    pub fn hours(seed: u64, nodes: u16, hours: u64) -> Storm {
        let duration_ms = hours.saturating_mul(HOUR_MS);
        let (timing, consensus) = (Timing::MAINNET, ConsensusMode::Authority);
        Storm { seed, nodes, duration_ms, timing, consensus, trace: trace::LINES }
    }

    /// The same storm, with authorities that are elected by stake.
    pub fn by_stake(self) -> Storm {
        Storm { consensus: ConsensusMode::Stake, ..self }
    }

    /// A few periods of faults with the slots of a development network.
    pub fn short(seed: u64, nodes: u16) -> Storm {
        Storm { duration_ms: 16_000, timing: Timing::DEV, ..Storm::hours(seed, nodes, 0) }
    }

    /// Runs the storm.
    ///
    /// # Errors
    /// A violation, with the last events before it.
    pub fn run(&self) -> Result<Report, Box<Failed>> {
        self.run_with_trace().map(|(report, _)| report)
    }

    /// Runs the storm, and returns the last events as well, one line each.
    ///
    /// # Errors
    /// A violation, with the last events before it.
    pub fn run_with_trace(&self) -> Result<(Report, Vec<String>), Box<Failed>> {
        let failed = |failure, trace| Box::new(Failed { storm: self.clone(), failure, trace });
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
        if plan.by_stake {
            faults::elect_by_stake(&mut options.genesis, &plan);
        }
        let mut world = World::new(options, storm.seed)?;
        plan.apply(&mut world);
        let (end, timing) = (world.now() + storm.duration_ms, storm.timing);
        let (twins, liars) = (plan.twins.len() as u64, plan.byzantine.len() as u64);
        let report = Report { runs: 1, twins, liars, ..Report::default() };
        let faults = Faults::new(&plan);
        Ok(Run { plan, world, random, load: Load::default(), faults, timing, end, report })
    }

    fn run(&mut self) -> Result<(), Violation> {
        faults::with_late_authority(self)?;
        while self.world.now() < self.end {
            self.cause_faults(true)?;
            faults::of_everyone(self)?;
        }
        self.cause_faults(false)?;
        faults::of_quorum(self)?;
        self.finish_report();
        Ok(())
    }

    /// A period of faults and load, and of changes of the authorities if they are allowed.
    fn cause_faults(&mut self, authorities_may_change: bool) -> Result<(), Violation> {
        let slot = self.timing.slot_ms;
        let end = self.world.now() + FAULTY_SLOTS * slot;
        self.world.set_links(faults::bad_link(self.timing, &mut self.random));
        while self.world.now() < end {
            self.world.run_for(self.random.between(slot / 20, slot))?;
            if self.random.chance(50) {
                self.load.submit_any(&mut self.world, &mut self.random)?;
            }
            faults::inject(self)?;
            if authorities_may_change {
                faults::change_authorities(self)?;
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

/// Checks that a node opened from its log is in the same state. Returns whether the log had any entries.
///
/// # Errors
/// [`Violation::Replay`] if the state differs.
pub fn check_replay(world: &World, node: usize) -> Result<bool, Violation> {
    let Some(replica) = world.replica(node) else { return Ok(false) };
    let store = replica.store().clone().into_memory();
    let has_log = !store.log().is_empty();
    let reopened = Replica::open(world.config(node), store, world.now(), &mut Vec::new());
    let is_same = reopened.is_ok_and(|reopened| reopened.agreement() == replica.agreement());
    if is_same { Ok(has_log) } else { Err(Violation::Replay { node }) }
}

/// The events of one storm, or the sums of many.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The number of storms.
    pub runs: u64,
    /// The virtual time, in milliseconds.
    pub simulated_ms: Time,
    /// Decided blocks.
    pub blocks: u64,
    /// Transactions in these blocks.
    pub transactions: u64,
    /// Crashes between two steps of a node.
    pub crashes: u64,
    /// Crashes that were set for a store call.
    pub crashes_at_calls: u64,
    /// Lost disks.
    pub wiped: u64,
    /// Partitions of the network in two.
    pub partitions: u64,
    /// Times that single directions between nodes were cut.
    pub one_way: u64,
    /// Authorities that ran twice.
    pub twins: u64,
    /// Byzantine authorities.
    pub liars: u64,
    /// Calls that ask for other authorities.
    pub set_changes: u64,
    /// Eras that ended.
    pub eras: u64,
    /// Snapshots that nodes restored.
    pub snapshots: u64,
    /// Pieces of evidence in blocks, all against Byzantine authorities.
    pub punished: u64,
    /// Times that only a quorum stayed connected.
    pub cores: u64,
    /// The largest number of rounds that a recovery took.
    pub rounds: u32,
    /// The longest recovery, in milliseconds.
    pub recovery_ms: Time,
    /// A hash of everything that happened.
    pub digest: u64,
}

impl Report {
    /// Adds the report of another storm. The order of additions does not matter.
    pub fn add(&mut self, other: &Report) {
        let sums = [
            (&mut self.runs, other.runs),
            (&mut self.simulated_ms, other.simulated_ms),
            (&mut self.blocks, other.blocks),
            (&mut self.transactions, other.transactions),
            (&mut self.crashes, other.crashes),
            (&mut self.crashes_at_calls, other.crashes_at_calls),
            (&mut self.wiped, other.wiped),
            (&mut self.partitions, other.partitions),
            (&mut self.one_way, other.one_way),
            (&mut self.twins, other.twins),
            (&mut self.liars, other.liars),
            (&mut self.set_changes, other.set_changes),
            (&mut self.eras, other.eras),
            (&mut self.snapshots, other.snapshots),
            (&mut self.punished, other.punished),
            (&mut self.cores, other.cores),
        ];
        sums.into_iter().for_each(|(sum, more)| *sum = sum.saturating_add(more));
        self.rounds = self.rounds.max(other.rounds);
        self.recovery_ms = self.recovery_ms.max(other.recovery_ms);
        self.digest ^= other.digest;
    }
}

/// A storm that failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failed {
    /// The storm.
    pub storm: Storm,
    /// The reason.
    pub failure: Violation,
    /// The last events, one line each.
    pub trace: Vec<String>,
}

impl Failed {
    /// The command that repeats the storm.
    pub fn command(&self) -> String {
        let Storm { seed, nodes, duration_ms, consensus, .. } = &self.storm;
        let hours = duration_ms / HOUR_MS;
        let length = if hours == 0 { " --short".to_owned() } else { format!(" --hours {hours}") };
        let mode = if *consensus == ConsensusMode::Stake { " --consensus stake" } else { "" };
        format!("taonet sim replay --seed {seed} --nodes {nodes}{length}{mode}")
    }
}

impl fmt::Display for Failed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Storm { seed, nodes, .. } = &self.storm;
        writeln!(f, "seed {seed}, {nodes} nodes: {}", self.failure)?;
        writeln!(f, "{}", trace::COLUMNS)?;
        self.trace.iter().try_for_each(|line| writeln!(f, "{line}"))?;
        write!(f, "repeat it with: {}", self.command())
    }
}

impl std::error::Error for Failed {}

/// Clocks are wrong by at most the tolerated drift divided by this.
const SKEW_PART: Time = 10;

/// The shortest and the longest era in stake mode, in blocks.
const ERAS: (u64, u64) = (3, 12);

/// With so few blocks kept, a node that was down for a while needs a snapshot.
const SHORT_HISTORY: u64 = 4;

/// The nodes of a storm, with the numbers that they have in the [`World`].
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// The number of authorities at genesis.
    pub authorities: u16,
    /// The number of other nodes, which may become authorities.
    pub observers: u16,
    /// The powers of the authorities.
    pub powers: Vec<u64>,
    /// The authorities with a twin.
    pub twins: Vec<usize>,
    /// The Byzantine authorities with the numbers of their behaviors.
    pub byzantine: Vec<(usize, u64)>,
    /// How far the clock of each node is ahead.
    pub skews_ms: Vec<i64>,
    /// Whether governance replaces the authorities. Then no node loses its disk.
    pub replaces_authorities: bool,
    /// Whether nodes lose their disks.
    pub wipes: bool,
    /// Whether nodes forward messages.
    pub gossip: bool,
    /// Whether authorities are elected by stake.
    pub by_stake: bool,
    /// In stake mode: the length of an era, in blocks.
    pub era_length: u64,
    /// In stake mode: an authority that the others do not need, and that may withdraw its candidacy.
    pub may_leave: Option<usize>,
    /// In stake mode: an authority that the others do not need, and that starts late.
    pub late: Option<usize>,
    /// The number of blocks that each node keeps.
    pub history: u64,
}

impl Plan {
    /// Draws the plan of a storm.
    pub fn draw(storm: &Storm, random: &mut Random) -> Plan {
        let Storm { nodes, timing, consensus, .. } = *storm;
        let observers = u16::from(nodes > 4 && random.chance(40));
        let authorities = nodes - observers;
        let by_stake = consensus == ConsensusMode::Stake;
        let mut plan = Plan { authorities, observers, by_stake, history: HISTORY, ..Plan::default() };
        let unequal = random.chance(40);
        plan.powers = (0..authorities).map(|_| if unequal { random.between(1, 5) } else { 1 }).collect();
        plan.draw_byzantine(random);
        let skew = timing.max_drift_ms / SKEW_PART;
        let clocks = nodes + plan.twins.len() as u16;
        plan.skews_ms = (0..clocks).map(|_| random.between(0, 2 * skew) as i64 - skew as i64).collect();
        plan.replaces_authorities = random.chance(50);
        plan.wipes = !plan.replaces_authorities;
        plan.gossip = random.chance(50);
        if by_stake {
            plan.draw_for_stake_mode(random);
        }
        plan
    }

    /// Elections take the place of other changes.
    fn draw_for_stake_mode(&mut self, random: &mut Random) {
        (self.replaces_authorities, self.wipes) = (false, false);
        self.era_length = random.between(ERAS.0, ERAS.1);
        self.history = if random.chance(30) { SHORT_HISTORY } else { HISTORY };
        let total: u64 = self.powers.iter().sum();
        let byzantine = self.byzantine_power();
        let honest: Vec<usize> = (0..self.powers.len()).filter(|node| !self.is_byzantine(*node)).collect();
        let pick = |random: &mut Random, is_spare: &dyn Fn(u64) -> bool| {
            let spare: Vec<usize> =
                honest.iter().copied().filter(|node| is_spare(self.powers[*node])).collect();
            random.pick(&spare).copied()
        };
        let may_leave = pick(random, &|power| byzantine * 3 < total - power);
        let late = pick(random, &|power| (byzantine + power) * 3 < total);
        (self.may_leave, self.late) = (may_leave, late);
    }

    /// Makes authorities with less than a third of the power Byzantine, or lets them run twice.
    fn draw_byzantine(&mut self, random: &mut Random) {
        let total: u64 = self.powers.iter().sum();
        for _ in 0..random.below(u64::from(self.authorities)) / 2 {
            let node = random.below(u64::from(self.authorities)) as usize;
            if self.is_byzantine(node) || (self.byzantine_power() + self.powers[node]) * 3 >= total {
                continue;
            }
            match random.below(byzantine::WAYS + 2) {
                way if way < byzantine::WAYS => self.byzantine.push((node, way)),
                _ => self.twins.push(node),
            }
        }
    }

    fn byzantine_power(&self) -> u64 {
        (0..self.powers.len()).filter(|node| self.is_byzantine(*node)).map(|node| self.powers[node]).sum()
    }

    /// Whether a node is Byzantine or has a twin.
    pub fn is_byzantine(&self, node: usize) -> bool {
        self.twins.contains(&node) || self.byzantine.iter().any(|(byzantine, _)| *byzantine == node)
    }

    /// The number of nodes without twins.
    pub fn singles(&self) -> usize {
        usize::from(self.authorities + self.observers)
    }

    /// Sets the clocks and the Byzantine behaviors.
    fn apply(&self, world: &mut World) {
        for (node, skew) in self.skews_ms.iter().enumerate() {
            world.set_skew(node, *skew);
        }
        for &(node, way) in &self.byzantine {
            if let Some(filter) = byzantine::by_number(way) {
                world.corrupt(node, filter);
            }
        }
    }
}
