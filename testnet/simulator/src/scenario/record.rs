//! The numbers of a run, for the plots and tables of its report.
//!
//! All numbers come from the state after a block; an epoch is recorded in the block in which it ran. Memory is bounded:
//! a full series drops every second point and from then on keeps every second new one.

use serde::Serialize;
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId,
    ledger::epochs::{self, Mechanism},
    query::{self, NeuronInfo, SubnetInfo},
    state::StateRead,
};

/// The largest number of points of a series; plots are some hundred pixels wide.
pub const MAX_POINTS: usize = 2_000;

/// The largest number of recorded epochs of a subnet; the oldest are dropped.
pub const MAX_EPOCHS: usize = 500;

/// The numbers of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Recording {
    /// The subnets by netuid.
    pub subnets: BTreeMap<u16, SubnetRecord>,
    /// The nodes by name.
    pub nodes: BTreeMap<String, NodeSeries>,
}

/// A node over the seconds of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct NodeSeries {
    /// Its last block.
    pub height: Series,
    /// How many blocks it is behind the highest node.
    pub behind: Series,
}

/// A subnet.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SubnetRecord {
    /// Its name.
    pub name: String,
    /// The price of its alpha by block: TAO.
    pub price: Series,
    /// Its epochs, oldest first.
    pub epochs: Vec<EpochRecord>,
}

/// A sparse matrix with one row per UID. Each entry holds a target UID and its share of the row's sum.
pub type Rows = Vec<Vec<(u16, f64)>>;

/// An epoch.
#[derive(Clone, Debug, Serialize)]
pub struct EpochRecord {
    /// The block in which it ran.
    pub block: u64,
    /// The results of each neuron, by UID.
    pub neurons: Vec<NeuronRecord>,
    /// The weights of the first mechanism, with one row per UID.
    pub weights: Rows,
    /// The bonds of the first mechanism, likewise.
    pub bonds: Rows,
}

/// The results of an epoch for a neuron. Amounts are in alpha, all other numbers from 0 to 1.
#[allow(missing_docs)]
#[derive(Clone, Debug, Serialize)]
pub struct NeuronRecord {
    pub uid: u16,
    pub name: String,
    pub stake: f64,
    pub permit: bool,
    pub consensus: f64,
    pub validator_trust: f64,
    pub incentive: f64,
    pub dividends: f64,
    pub emission: f64,
}

/// Points in ascending order.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Series {
    /// Horizontal position and value of each point.
    pub points: Vec<(f64, f64)>,
    /// One of this many new points is kept; 0 counts as 1.
    #[serde(skip)]
    every: usize,
    /// New points since the last one that was kept.
    #[serde(skip)]
    since: usize,
}

impl Series {
    /// Adds a point.
    pub fn push(&mut self, at: f64, value: f64) {
        self.since += 1;
        if self.since < self.every {
            return;
        }
        self.since = 0;
        self.points.push((at, value));
        if self.points.len() == MAX_POINTS {
            let mut is_kept = false;
            self.points.retain(|_| {
                is_kept = !is_kept;
                is_kept
            });
            self.every = self.every.max(1) * 2;
        }
    }
}

impl Recording {
    /// Records the state after a block.
    pub fn block(&mut self, height: u64, state: &dyn StateRead, name_of: &dyn Fn(&AccountId) -> String) {
        for subnet in query::subnets(state).iter().filter(|subnet| subnet.netuid != 0) {
            let record = self.subnets.entry(subnet.netuid).or_default();
            record.name.clone_from(&subnet.name);
            record.price.push(height as f64, subnet.pool.price.rao as f64 / RAO);
            if subnet.epochs.last_block == height {
                record.epochs.push(epoch(height, state, subnet, name_of));
                let surplus = record.epochs.len().saturating_sub(MAX_EPOCHS);
                record.epochs.drain(..surplus);
            }
        }
    }

    /// Records the height of a node after this many seconds, and how many blocks it is behind the highest node.
    pub fn node(&mut self, name: &str, seconds: f64, height: u64, behind: u64) {
        let node = self.nodes.entry(name.to_owned()).or_default();
        node.height.push(seconds, height as f64);
        node.behind.push(seconds, behind as f64);
    }
}

/// Base units of one TAO or alpha.
const RAO: f64 = 1e9;

fn epoch(
    block: u64,
    state: &dyn StateRead,
    subnet: &SubnetInfo,
    name_of: &dyn Fn(&AccountId) -> String,
) -> EpochRecord {
    let netuid = subnet.netuid;
    let neurons = query::metagraph(state, netuid).unwrap_or_default();
    let index = Mechanism { netuid, number: 0 }.index();
    let rows = |read: &dyn Fn(u16, u16) -> Vec<(u16, u16)>| {
        neurons
            .iter()
            .map(|neuron| index.map_or(Vec::new(), |index| parts(&read(index, neuron.uid))))
            .collect()
    };
    EpochRecord {
        block,
        weights: rows(&|index, uid| epochs::weights(state, index, uid)),
        bonds: rows(&|index, uid| epochs::bonds(state, index, uid)),
        neurons: neurons.iter().map(|neuron| record_of(neuron, name_of)).collect(),
    }
}

fn record_of(neuron: &NeuronInfo, name_of: &dyn Fn(&AccountId) -> String) -> NeuronRecord {
    let part = |value: u16| f64::from(value) / f64::from(u16::MAX);
    NeuronRecord {
        uid: neuron.uid,
        name: name_of(&neuron.hotkey),
        stake: neuron.stake_weight as f64 / RAO,
        permit: neuron.validator_permit,
        consensus: part(neuron.consensus),
        validator_trust: part(neuron.validator_trust),
        incentive: part(neuron.incentive),
        dividends: part(neuron.dividends),
        emission: neuron.emission.units() as f64 / RAO,
    }
}

/// The values of a row divided by their sum.
fn parts(row: &[(u16, u16)]) -> Vec<(u16, f64)> {
    let sum: f64 = row.iter().map(|(_, value)| f64::from(*value)).sum();
    row.iter().filter(|_| sum > 0.0).map(|(uid, value)| (*uid, f64::from(*value) / sum)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::{DevOptions, Genesis, memory::MemoryChain};

    #[test]
    fn a_full_series_keeps_its_ends_and_every_second_point() {
        let mut series = Series::default();
        (0..10 * MAX_POINTS).for_each(|at| series.push(at as f64, 0.0));
        assert!(series.points.len() < MAX_POINTS, "{}", series.points.len());
        assert_eq!(series.points[0].0, 0.0);
        assert!(series.points.last().is_some_and(|last| last.0 > 9.9 * MAX_POINTS as f64));
        assert!(series.points.is_sorted_by(|a, b| a.0 < b.0));
    }

    #[test]
    fn a_run_of_a_development_network_is_recorded_block_by_block_and_epoch_by_epoch() {
        let mut chain = MemoryChain::new(&Genesis::dev(DevOptions::default())).expect("the preset builds");
        let mut recording = Recording::default();
        for height in 1..=45 {
            chain.produce(Vec::new());
            recording.block(height, &chain.state, &|account| account.to_string());
        }
        let subnet = &recording.subnets[&1];
        assert_eq!((subnet.name.as_str(), subnet.price.points.len()), ("tour", 45));
        let epochs: Vec<u64> = subnet.epochs.iter().map(|epoch| epoch.block).collect();
        assert_eq!(epochs.len(), 2, "{epochs:?}");
        assert_eq!(subnet.epochs[0].neurons.len(), 8);
    }
}
