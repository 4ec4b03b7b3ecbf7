//! A storm is a simulation with random faults. Each period of faults is followed by a period without faults, in which
//! the network must make progress immediately. This file describes a storm, and `run.rs` runs it.
//!
//! Rules:
//! 1. The seed and the number of nodes determine everything: the nodes (`Plan`), the faults, and the
//!    transactions of clients. A failed storm can therefore be repeated with one command (`taonet sim replay`).
//! 2. Faulty nodes always hold less than a third of the voting power in total. These are Byzantine nodes, authorities
//!    with a duplicate-key node, and nodes that lost their disk. If a storm has none of the first two kinds, any nodes
//!    may lose their disks at any time. All other nodes are honest, but may crash, be cut off or be slow.
//! 3. After each period of faults all honest nodes are up and connected, and must decide within a few rounds.
//! 4. After the last period of faults, only a random quorum recovers. All other honest nodes stay down or cut off. The
//!    quorum must still decide blocks.
//! 5. In authority mode, governance appoints the authorities and sometimes replaces them. In stake mode, the
//!    authorities are elected by stake once per era. Eras are short and stakes change constantly, so the authorities
//!    keep changing. A Byzantine node can be jailed and lose stake, and can later be released and elected again. A
//!    storm in stake mode may begin with an extra test: one authority starts late, and some other nodes crash at that
//!    moment.
//! 6. If the authorities are all honest, there are *accidents* too, which may overlap: the network is reverted, blocks
//!    are mined, and most nodes lose their disks at once. Some nodes may then be guests. In the calm period, an
//!    operator does what `taonet status` would say.
//! 7. Some storms are *sparse* from block 0 on (`topology.rs`). Their nodes get all direct links only for a recovery
//!    from lost disks, and for mining.
//!
//! `run.rs` calls `Plan::draw` once, builds a `World` from the plan, and calls `Load::submit_any` for the clients'
//! traffic. Both draw from the storm's random generator. So adding, removing or reordering a draw changes the storm
//! that each seed gives, and a seed that is known to reproduce a failure may stop doing so.

mod emission;
mod miners;
mod proxies;
mod run;
mod timelocks;
mod topology;

use super::{byzantine, checks::Violation, collusion, random::Random, trace, world::World};
use serde::{Deserialize, Serialize};
use taonet_chain::{
    Authority, Body, Call, ConsensusMode, Keypair, Transaction,
    genesis::{DEV_NETUID, DEV_VALIDATORS, Timing},
    keys::DEV_ACCOUNTS,
    ledger::accounts,
};
use taonet_consensus::{Replica, Store, Time, store::HISTORY};
use taonet_subnets::amount::{Alpha, Tao};

/// An hour in milliseconds.
pub const HOUR_MS: Time = 3_600_000;

/// The parameters of a storm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Storm {
    /// The seed of all random choices.
    pub seed: u64,
    /// The number of nodes, not counting duplicate-key nodes.
    pub nodes: u16,
    /// The length in virtual time, in milliseconds.
    pub duration_ms: Time,
    /// The timing of the network.
    pub timing: Timing,
    /// How authorities are chosen at the start of the storm.
    pub consensus: ConsensusMode,
    /// The number of trace lines that are kept.
    pub trace: usize,
}

impl Storm {
    /// A storm of several hours with the block times of mainnet.
    pub fn hours(seed: u64, nodes: u16, hours: u64) -> Storm {
        let duration_ms = hours.saturating_mul(HOUR_MS);
        let timing = Timing::MAINNET;
        let consensus = ConsensusMode::Authority;
        Storm { seed, nodes, duration_ms, timing, consensus, trace: trace::LINES }
    }

    /// The command that repeats the storm.
    fn command(&self) -> String {
        let Storm { seed, nodes, duration_ms, consensus, .. } = self;
        let hours = duration_ms / HOUR_MS;
        let length = if hours == 0 { " --short".to_owned() } else { format!(" --hours {hours}") };
        let mode = if *consensus == ConsensusMode::Stake { " --consensus stake" } else { "" };
        format!("taonet sim replay --seed {seed} --nodes {nodes}{length}{mode}")
    }

    /// Returns this storm with authorities that are elected by stake.
    pub fn by_stake(self) -> Storm {
        Storm { consensus: ConsensusMode::Stake, ..self }
    }

    /// A short storm with only a few periods of faults. It uses the block times of a development network.
    pub fn short(seed: u64, nodes: u16) -> Storm {
        Storm { duration_ms: 16_000, timing: Timing::DEV, ..Storm::hours(seed, nodes, 0) }
    }
}

/// Checks that replaying a node's log gives the node's current state. Returns whether the log had any entries.
///
/// # Errors
/// [`Violation::Replay`] if the state differs.
pub fn check_replay(world: &World, node: usize) -> Result<bool, Violation> {
    let Some(replica) = world.replica(node) else { return Ok(false) };
    let store = replica.store().clone().into_memory();
    let has_log = !store.read_wal().is_empty();

    let reopened = Replica::open(world.config(node), store, world.now(), &mut Vec::new());
    let is_same = reopened.is_ok_and(|reopened| reopened.agreement() == replica.agreement());
    if is_same { Ok(has_log) } else { Err(Violation::Replay { node }) }
}

/// Counts what happened in one storm, or in several storms together.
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
    /// Crashes that were scheduled to happen during a write to the store.
    pub crashes_at_calls: u64,
    /// Lost disks.
    pub wiped: u64,
    /// The number of times that the network was split in two.
    pub partitions: u64,
    /// The number of times that links were cut in one direction only.
    pub one_way: u64,
    /// Authorities that ran a second node with the same key.
    pub twins: u64,
    /// Byzantine authorities.
    pub byzantine: u64,
    /// Submitted calls that can change the set of authorities.
    pub set_changes: u64,
    /// Eras that ended.
    pub eras: u64,
    /// Snapshots that nodes restored.
    pub snapshots: u64,
    /// The number of times that a block included a piece of evidence against a Byzantine authority.
    pub punished: u64,
    /// The number of recoveries in which only a quorum of nodes was connected.
    pub quorum_recoveries: u64,
    /// The largest number of rounds that it took to decide a block after a period of faults.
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
            (&mut self.byzantine, other.byzantine),
            (&mut self.set_changes, other.set_changes),
            (&mut self.eras, other.eras),
            (&mut self.snapshots, other.snapshots),
            (&mut self.punished, other.punished),
            (&mut self.quorum_recoveries, other.quorum_recoveries),
        ];
        for (sum, more) in sums {
            *sum = sum.saturating_add(more);
        }

        self.rounds = self.rounds.max(other.rounds);
        self.recovery_ms = self.recovery_ms.max(other.recovery_ms);
        self.digest ^= other.digest;
    }
}

/// A node's clock is off by at most `max_drift_ms / SKEW_PART`.
const SKEW_PART: Time = 10;

/// The shortest and the longest era in stake mode, in blocks.
const ERAS: (u64, u64) = (3, 12);

/// Some storms keep only this many blocks, so that a node that was down for a while needs a snapshot.
const SHORT_HISTORY: u64 = 4;

/// The randomly chosen configuration of a storm's nodes. A node is identified by its number in the [`World`].
#[derive(Clone, Debug, Default)]
struct Plan {
    /// The number of authorities at genesis.
    authorities: u16,
    /// The number of other nodes, which may become authorities.
    observers: u16,
    /// The powers of the authorities.
    powers: Vec<u64>,
    /// The authorities that run a second node with the same key.
    duplicated: Vec<usize>,
    /// The Byzantine authorities, each with the number that selects its behavior in [`byzantine::by_number`].
    byzantine: Vec<(usize, u64)>,
    /// Whether the Byzantine authorities collude, instead of each having its own behavior.
    colludes: bool,
    /// How far the clock of each node is ahead.
    skews_ms: Vec<i64>,
    /// Whether governance replaces the authorities.
    replaces_authorities: bool,
    /// Whether nodes lose their disks.
    wipes: bool,
    /// Whether the storm has reverts, mining, and quorums that lose their disks.
    has_accidents: bool,
    /// The nodes that do not belong to the network's owner. Node 0 always does.
    guests: Vec<usize>,
    /// Whether nodes forward messages.
    gossip: bool,
    /// Whether most pairs of nodes have no direct link.
    is_sparse: bool,
    /// Whether authorities are elected by stake.
    by_stake: bool,
    /// In stake mode: the length of an era, in blocks.
    era_length: u64,
    /// In stake mode: an authority that may withdraw its candidacy. It is chosen so that Byzantine nodes still have
    /// less than a third of the power after it leaves.
    may_leave: Option<usize>,
    /// In stake mode: an authority that starts late. It is chosen so that the other honest authorities form a quorum.
    late: Option<usize>,
    /// The number of blocks that each node keeps.
    history: u64,
}

impl Plan {
    /// Draws the plan of a storm.
    fn draw(storm: &Storm, random: &mut Random) -> Plan {
        let Storm { nodes, timing, consensus, .. } = *storm;
        let observers = u16::from(nodes > 4 && random.chance(40));
        let authorities = nodes - observers;
        let by_stake = consensus == ConsensusMode::Stake;
        let mut plan = Plan { authorities, observers, by_stake, history: HISTORY, ..Plan::default() };

        let unequal = random.chance(40);
        plan.powers = (0..authorities).map(|_| if unequal { random.between(1, 5) } else { 1 }).collect();
        plan.draw_byzantine(random);

        let skew = timing.max_drift_ms / SKEW_PART;
        let clocks = nodes + plan.duplicated.len() as u16;
        plan.skews_ms = (0..clocks).map(|_| random.between(0, 2 * skew) as i64 - skew as i64).collect();

        plan.replaces_authorities = random.chance(50);
        plan.gossip = random.chance(50);
        if by_stake {
            plan.draw_for_stake_mode(random);
        }

        // Byzantine nodes and lost disks together must stay below a third of the power, which is not sure if the powers
        // change.
        plan.has_accidents = plan.byzantine_power() == 0;
        plan.wipes = plan.has_accidents || (!by_stake && !plan.replaces_authorities);
        if plan.has_accidents && random.chance(60) {
            plan.guests = (1..usize::from(nodes)).filter(|_| random.chance(40)).collect();
        }

        // These draws have their own generator, so a seed that gets neither keeps its storm.
        let mut random = Random::new(random.clone().bits());
        plan.colludes = random.chance(25);
        // Nobody fetches blocks from a guest, so it cannot be a relay.
        plan.is_sparse = plan.guests.is_empty() && random.chance(40);
        plan.gossip |= plan.is_sparse;

        plan
    }

    /// Draws the settings of stake mode. In this mode governance does not replace the authorities.
    fn draw_for_stake_mode(&mut self, random: &mut Random) {
        self.replaces_authorities = false;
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

        self.may_leave = may_leave;
        self.late = late;
    }

    /// Picks some authorities that together have less than a third of the power. Each of them becomes Byzantine or gets
    /// a duplicate-key node.
    fn draw_byzantine(&mut self, random: &mut Random) {
        let total: u64 = self.powers.iter().sum();
        for _ in 0..random.below(u64::from(self.authorities)) / 2 {
            let node = random.below(u64::from(self.authorities)) as usize;
            if self.is_byzantine(node) || (self.byzantine_power() + self.powers[node]) * 3 >= total {
                continue;
            }

            match random.below(byzantine::BEHAVIORS + 2) {
                behavior if behavior < byzantine::BEHAVIORS => self.byzantine.push((node, behavior)),
                _ => self.duplicated.push(node),
            }
        }
    }

    fn byzantine_power(&self) -> u64 {
        (0..self.powers.len()).filter(|node| self.is_byzantine(*node)).map(|node| self.powers[node]).sum()
    }

    /// Whether a node is Byzantine or shares its key with a second node.
    fn is_byzantine(&self, node: usize) -> bool {
        self.duplicated.contains(&node) || self.byzantine.iter().any(|(byzantine, _)| *byzantine == node)
    }

    /// The number of distinct keys, which is the number of nodes without the duplicate-key nodes.
    fn distinct_keys(&self) -> usize {
        usize::from(self.authorities + self.observers)
    }

    /// Sets the clocks and the Byzantine behaviors.
    fn apply(&self, world: &mut World) {
        for (node, skew) in self.skews_ms.iter().enumerate() {
            world.set_skew(node, *skew);
        }

        if self.colludes {
            let nodes = Vec::from_iter(self.byzantine.iter().map(|(node, _)| *node));
            return collusion::collude(world, &nodes);
        }
        for &(node, behavior) in &self.byzantine {
            if let Some(filter) = byzantine::by_number(behavior) {
                world.corrupt(node, filter);
            }
        }
    }
}

/// The number of heights for which a random transaction is valid.
const LOAD_VALIDITY: u64 = 20;

/// The clients of a storm, and the hotkeys that they stake to. The clients submit random transactions: transfers,
/// stakes, and sometimes invalid transactions.
///
/// A client reads its nonce from the node that it submits to. If that node is behind, the client reuses a nonce. If the
/// new transaction has a higher tip, it may replace the earlier one. The simulation's checks must still pass.
#[derive(Debug)]
struct Load {
    clients: Vec<Keypair>,
    hotkeys: Vec<Keypair>,
}

impl Load {
    fn new() -> Load {
        let key = |uri: &str| Keypair::from_uri(uri).ok();
        Load {
            clients: DEV_ACCOUNTS.into_iter().filter_map(key).collect(),
            hotkeys: DEV_VALIDATORS.iter().filter_map(|validator| key(validator.0)).collect(),
        }
    }

    /// Submits a random transaction to a random node.
    fn submit_any(&self, world: &mut World, random: &mut Random) -> Result<(), Violation> {
        let node = random.below(world.len() as u64) as usize;
        let client = random.pick(&self.clients);
        let call = self.call(random);
        let Some((client, call)) = client.zip(call) else { return Ok(()) };
        if !world.is_up(node) {
            return Ok(());
        }

        // The tip also seeds the choice of a special call, so that these calls do not disturb the storm's other draws.
        let tip = random.below(1_000_000);
        match self.special_call(world, node, tip) {
            // Special calls have no tip, because an account pays the fee for its proxy only if there is none.
            Some((signer, call)) => submit(world, node, signer, call, Tao::ZERO, LOAD_VALIDITY),
            None => submit(world, node, client, call, Tao::new(tip), LOAD_VALIDITY),
        }
    }

    /// For some seeds, a call of one of the modules `timelocks`, `emission`, `miners` and `proxies`, with its signer.
    fn special_call(&self, world: &World, node: usize, seed: u64) -> Option<(&Keypair, Call)> {
        let head = world.replica(node)?.head();
        let random = &mut Random::new(seed);

        match seed % 24 {
            // Timelocks are rare, because each takes milliseconds to open.
            1 => timelocks::draw(self, random, head.height),
            2 => emission::draw(self, random),
            4 | 5 | 7 => miners::draw(self, random, head),
            _ if seed.is_multiple_of(3) => proxies::draw(self, random),
            _ => None,
        }
    }

    /// A random transfer or change of stake. Some fail: they name another subnet, or an amount that nobody has.
    fn call(&self, random: &mut Random) -> Option<Call> {
        let hotkey = random.pick(&self.hotkeys)?.account();
        let netuid = if random.chance(90) { DEV_NETUID } else { random.below(3) as u16 };
        let units = 1_000_000 * random.between(1, 2_000);

        Some(match random.below(6) {
            0 | 1 => Call::Transfer { to: random.pick(&self.clients)?.account(), amount: Tao::new(units) },
            2 | 3 => Call::AddStake { hotkey, netuid, amount: Tao::new(units) },
            4 => Call::RemoveStake { hotkey, netuid, amount: Alpha::new(units) },
            _ => Call::Transfer { to: hotkey, amount: Tao::new(u64::MAX / 2) },
        })
    }
}

/// Submits to `node` a governance call that replaces the authorities. The transaction is valid for `validity` heights.
pub fn replace_authorities(
    world: &mut World,
    node: usize,
    authorities: Vec<Authority>,
    validity: u64,
) -> Result<(), Violation> {
    match Keypair::from_uri("//Alice") {
        Ok(sudo) => submit(world, node, &sudo, Call::SetAuthorities { authorities }, Tao::whole(1), validity),
        Err(_) => Ok(()),
    }
}

/// Submits a call to a node. The client's nonce is read from that node's ledger. The transaction is valid for
/// `validity` heights. Does nothing if the node is down.
pub fn submit(
    world: &mut World,
    node: usize,
    client: &Keypair,
    call: Call,
    tip: Tao,
    validity: u64,
) -> Result<(), Violation> {
    let Some(replica) = world.replica(node) else { return Ok(()) };
    let signer = client.account();
    let nonce = accounts::nonce(replica.store(), &signer);
    let height = replica.head().height;
    let genesis = world.network().genesis;

    let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: height + validity, tip, call };
    world.submit(node, Transaction::sign(client, body))
}
