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

mod authorities;
mod faults;
pub mod plan;
mod recovery;

use super::{Options, Random, Violation, World, load::Load, trace, world::EPOCH_MS};
use faults::Faults;
use plan::Plan;
use std::fmt;
use taonet_chain::{ConsensusMode, genesis::Timing, ledger::authorities::era};
use taonet_consensus::{Replica, Store, Time};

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
            authorities::elect_by_stake(&mut options.genesis, &plan);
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
        recovery::with_late_authority(self)?;
        while self.world.now() < self.end {
            self.cause_faults(true)?;
            recovery::of_everyone(self)?;
        }
        self.cause_faults(false)?;
        recovery::of_quorum(self)?;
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
                authorities::change(self)?;
            }
        }
        Ok(())
    }

    fn finish_report(&mut self) {
        let Run { world, report, .. } = self;
        report.simulated_ms = world.now() - EPOCH_MS;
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
pub fn replays_alike(world: &World, node: usize) -> Result<bool, Violation> {
    let Some(replica) = world.replica(node) else { return Ok(false) };
    let store = replica.store().clone().into_memory();
    let has_log = !store.log().is_empty();
    let reopened = Replica::open(world.config(node), store, world.now(), &mut Vec::new());
    let is_same = reopened.is_ok_and(|reopened| reopened.agreement() == replica.agreement());
    if is_same { Ok(has_log) } else { Err(Violation::Replay { node }) }
}

/// The events of one storm, or the sums of many.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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
        sums.into_iter().for_each(|(sum, more)| *sum += more);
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
