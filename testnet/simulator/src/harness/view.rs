//! [`View`]: a network after some block, read by name. The numbers come from [`taonet_chain::query`]; ratios are added
//! for comparisons.
//!
//! Rule: the last [`KEPT`] blocks are kept. An earlier state is computed when it is needed, from the current one and
//! the values that later blocks have replaced.

use super::{HarnessError, keys::Directory};
use crate::explain::{
    self, Record,
    epoch::{Epoch, epoch},
};
use std::{
    collections::BTreeMap,
    fmt::{self, Write},
    ops::Index,
    sync::Arc,
};
use taonet_chain::{
    AccountId, Event, Hash, Network, Receipt,
    ledger::{stakes, subnets},
    query::{self, NeuronInfo, PoolInfo},
    state::{Changes, Overlay, StateRead},
    violations,
};
use taonet_subnets::amount::{Alpha, Tao};

/// A network after some block.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub(super) directory: &'a Directory,
    pub(super) state: &'a dyn StateRead,
    pub(super) height: u64,
}

impl<'a> View<'a> {
    /// The height of the block.
    pub fn height(&self) -> u64 {
        self.height
    }

    /// The state after the block, for [`taonet_chain::query`] and [`taonet_chain::ledger`].
    pub fn state(&self) -> &'a dyn StateRead {
        self.state
    }

    /// The number of a subnet.
    ///
    /// # Errors
    /// The subnet does not exist.
    pub fn netuid(&self, subnet: &str) -> Result<u16, HarnessError> {
        self.directory.netuid(subnet)
    }

    /// The coldkey of a participant, or the hotkey for names like `alice.hot`.
    ///
    /// # Errors
    /// The name is invalid.
    pub fn account(&self, who: &str) -> Result<AccountId, HarnessError> {
        self.directory.account(who)
    }

    /// The name of the participant with this key, or its shortened address.
    pub fn name_of(&self, account: &AccountId) -> String {
        self.directory.names.of(account)
    }

    /// The neurons of a subnet.
    ///
    /// # Errors
    /// The subnet does not exist.
    pub fn metagraph(&self, subnet: &str) -> Result<Metagraph, HarnessError> {
        let neurons = query::metagraph(self.state, self.netuid(subnet)?).unwrap_or_default();
        let view = |info: NeuronInfo| NeuronView {
            name: self.name_of(&info.hotkey),
            uid: info.uid,
            stake: whole(info.stake_weight),
            consensus: ratio(info.consensus),
            incentive: ratio(info.incentive),
            dividends: ratio(info.dividends),
            trust: ratio(info.validator_trust),
            emission: whole(info.emission.units()),
            info,
        };
        let (subnet, neurons) = (subnet.to_owned(), neurons.into_iter().map(view).collect());
        Ok(Metagraph { subnet, height: self.height, neurons })
    }

    /// The pool of a subnet.
    ///
    /// # Errors
    /// The subnet does not exist.
    pub fn pool(&self, subnet: &str) -> Result<Pool, HarnessError> {
        let info = query::subnet(self.state, self.netuid(subnet)?).map(|subnet| subnet.pool);
        let info = info.ok_or_else(|| HarnessError::Dissolved(subnet.to_owned()))?;
        let (tao, alpha) = (whole(info.tao.units()), whole(info.alpha.units()));
        Ok(Pool { price: info.price.bits as f64 / 2f64.powi(64), tao, alpha, info })
    }

    /// The free balance of a participant's coldkey, or of the hotkey for names like `alice.hot`.
    ///
    /// # Errors
    /// The name is invalid.
    pub fn balance(&self, who: &str) -> Result<Tao, HarnessError> {
        Ok(query::account(self.state, &self.account(who)?).balance)
    }

    /// The free balances of all participants, by name.
    pub fn balances(&self) -> Vec<(String, Tao)> {
        let names = self.directory.setup.participants().into_iter();
        names.filter_map(|name| Some((name.to_owned(), self.balance(name).ok()?))).collect()
    }

    /// The alpha that a coldkey has staked to a neuron of a subnet.
    ///
    /// # Errors
    /// The subnet or the neuron does not exist, or the name is invalid.
    pub fn stake(&self, who: &str, subnet: &str, neuron: &str) -> Result<Alpha, HarnessError> {
        let (netuid, hotkey) = (self.netuid(subnet)?, self.directory.neuron(subnet, neuron)?);
        Ok(stakes::stake(self.state, netuid, &hotkey, &self.account(who)?))
    }

    /// Checks the invariants of the ledger (economics.md section 5).
    ///
    /// # Errors
    /// The first invariant that does not hold.
    pub fn check_invariants(&self) -> Result<(), HarnessError> {
        let broken = violations(self.state);
        broken.first().map_or(Ok(()), |broken| Err(HarnessError::Broken(self.height, *broken)))
    }
}

/// The neurons of a subnet after a block.
///
/// Its text is a table for people and for snapshot tests, the same on every machine.
#[derive(Clone, Debug, PartialEq)]
pub struct Metagraph {
    /// The name of the subnet.
    pub subnet: String,
    /// The height of the block.
    pub height: u64,
    /// The neurons by uid.
    pub neurons: Vec<NeuronView>,
}

/// A neuron. Ratios are between 0 and 1; `info` has the exact numbers.
#[derive(Clone, Debug, PartialEq)]
pub struct NeuronView {
    /// Its name, or its shortened address if it is not in the description.
    pub name: String,
    /// Its number.
    pub uid: u16,
    /// Its stake weight, in whole alpha.
    pub stake: f64,
    /// The highest weight for it that enough stake supports.
    pub consensus: f64,
    /// Its share of the miners' emission.
    pub incentive: f64,
    /// Its share of the validators' emission.
    pub dividends: f64,
    /// The part of its weights that the consensus supports.
    pub trust: f64,
    /// The alpha that the last epoch emitted to it.
    pub emission: f64,
    /// The exact numbers.
    pub info: NeuronInfo,
}

impl Metagraph {
    /// The neuron with this name.
    pub fn get(&self, name: &str) -> Option<&NeuronView> {
        self.neurons.iter().find(|neuron| neuron.name == name)
    }

    /// All neurons by uid.
    pub fn iter(&self) -> impl Iterator<Item = &NeuronView> {
        self.neurons.iter()
    }
}

impl Index<&str> for Metagraph {
    type Output = NeuronView;

    /// The neuron with this name.
    ///
    /// # Panics
    /// No neuron has this name.
    fn index(&self, name: &str) -> &NeuronView {
        self.get(name).unwrap_or_else(|| {
            let names: Vec<&str> = self.iter().map(|neuron| neuron.name.as_str()).collect();
            panic!("`{}` has no neuron `{name}`; there are {}", self.subnet, names.join(", "))
        })
    }
}

impl fmt::Display for Metagraph {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.iter().map(|neuron| neuron.name.chars().count()).max().unwrap_or(0).max(4);
        writeln!(f, "{} after block {}", self.subnet, self.height)?;
        let mut head = format!("{:>3}  {:<width$}", "uid", "name");
        for title in ["stake", "trust", "consensus", "incentive", "dividends", "emission", "permit"] {
            write!(head, "  {title:>9}")?;
        }
        writeln!(f, "{}", head.trim_end())?;
        for NeuronView { uid, name, stake, consensus, incentive, dividends, trust, emission, info } in
            self.iter()
        {
            let mut line = format!("{uid:>3}  {name:<width$}  {stake:>9.1}");
            for ratio in [trust, consensus, incentive, dividends, emission] {
                write!(line, "  {ratio:>9.4}")?;
            }
            let permit = if info.validator_permit { "yes" } else { "" };
            writeln!(f, "{}", format!("{line}  {permit:>9}").trim_end())?;
        }
        Ok(())
    }
}

/// The pool of a subnet after a block.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pool {
    /// The price, in TAO for one alpha.
    pub price: f64,
    /// The TAO in it.
    pub tao: f64,
    /// The alpha in it.
    pub alpha: f64,
    /// The exact numbers.
    pub info: PoolInfo,
}

/// Converts units of 10^-9 to whole ones.
fn whole(units: u64) -> f64 {
    units as f64 / 1e9
}

/// Converts 65,535ths to a ratio.
fn ratio(part: u16) -> f64 {
    f64::from(part) / f64::from(u16::MAX)
}

/// The number of blocks that are kept: as many as a node keeps by default.
const KEPT: usize = 1_000;

/// A call that was executed and succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// The height of the block that executed it.
    pub height: u64,
    /// Its receipt.
    pub receipt: Receipt,
    /// Its events.
    pub events: Vec<Event>,
}

/// A block, and the values before it of all entries that it changed.
#[derive(Debug)]
struct PastBlock {
    record: Record,
    undo: Changes,
}

/// The last blocks by height. A copy shares them.
#[derive(Clone, Debug, Default)]
pub(super) struct History(BTreeMap<u64, Arc<PastBlock>>);

impl History {
    pub(super) fn add(&mut self, record: Record, undo: Changes) {
        self.0.insert(record.block.header.height, Arc::new(PastBlock { record, undo }));
        if self.0.len() > KEPT {
            self.0.pop_first();
        }
    }

    /// The block at a height with its receipts and events.
    pub(super) fn get(&self, height: u64) -> Option<&Record> {
        self.0.get(&height).map(|past| &past.record)
    }

    /// All events with the heights of their blocks, oldest first.
    pub(super) fn events(&self) -> impl Iterator<Item = (u64, &Event)> {
        self.0.iter().flat_map(|(height, past)| past.record.events.iter().map(|event| (*height, event)))
    }

    /// The result of a transaction that was executed by the block at `height`.
    pub(super) fn outcome(&self, who: &str, id: &Hash, height: u64) -> Result<Option<Done>, HarnessError> {
        let found = self.0.range(..=height).rev().find_map(|(height, past)| {
            let receipt = past.record.receipts.iter().find(|receipt| receipt.transaction == *id)?;
            Some((*height, *receipt, receipt.events(&past.record.events).to_vec()))
        });
        let Some((height, receipt, events)) = found else { return Ok(None) };
        match receipt.result {
            Ok(()) => Ok(Some(Done { height, receipt, events })),
            Err(error) => Err(HarnessError::Failed { who: who.to_owned(), height, error, receipt }),
        }
    }

    /// Explains the last epoch of a subnet before a view.
    pub(super) fn last_epoch(&self, view: &View<'_>, subnet: &str) -> Result<Epoch, HarnessError> {
        let netuid = view.netuid(subnet)?;
        let height = subnets::state_of(view.state, netuid).unwrap_or_default().clock.last_step_block;
        if height == 0 {
            return Err(HarnessError::NoEpochYet(subnet.to_owned()));
        }
        let forgotten = || HarnessError::Forgotten(height, KEPT);
        let record = self.get(height).ok_or_else(forgotten)?;
        let before = self.state_after(view, height - 1).ok_or_else(forgotten)?;
        let after = self.state_after(view, height).ok_or_else(forgotten)?;
        View { state: &after, height, ..*view }.epoch(subnet, record, &before)
    }

    /// The state after the block at `height`; `None` if a later block is no longer kept.
    fn state_after<'s>(&self, view: &View<'s>, height: u64) -> Option<Overlay<'s>> {
        let mut state = Overlay::new(view.state);
        for later in (height + 1..=view.height).rev() {
            for (key, value) in &self.0.get(&later)?.undo {
                match value {
                    Some(value) => state.put(key.clone(), value.clone()),
                    None => state.remove(key.clone()),
                }
            }
        }
        Some(state)
    }
}

impl View<'_> {
    /// Explains the epoch that a subnet ran in the block of this view, from that block and the state before it.
    ///
    /// # Errors
    /// The subnet does not exist, or it had no epoch in this block.
    pub fn epoch(&self, subnet: &str, block: &Record, before: &dyn StateRead) -> Result<Epoch, HarnessError> {
        let network = Network { genesis: self.directory.id, branch: 0 };
        let trace = explain::trace(&network, before, self.state, block)?;
        Ok(epoch(&trace, before, self.netuid(subnet)?, 0, &self.directory.names)?)
    }
}
