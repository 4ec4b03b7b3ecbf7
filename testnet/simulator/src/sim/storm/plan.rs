//! The plan of a storm, which follows from its seed: the nodes, and which of them are Byzantine.

use super::{
    super::{Random, World, byzantine},
    Storm,
};
use taonet_chain::ConsensusMode;
use taonet_consensus::{Time, store::HISTORY};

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
    pub(super) fn apply(&self, world: &mut World) {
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
