//! [`View`]: reads the state of a network after a block, with names in place of keys and netuids. The numbers come from
//! [`taonet_chain::query`]; the view also gives them as floating-point numbers, which are easier to compare in tests.
//!
//! The harness keeps the last [`KEPT`] blocks. It keeps no past states. To get the state after an earlier block, it
//! starts from the current state and undoes the changes of all later blocks.
//!
//! This file also has two types that `Sim` and `Cluster` share. `History` holds those last blocks, and executes one
//! again to explain an epoch. `Directory` holds the description and its genesis, and resolves names. It uses `keys.rs`
//! to derive a key from a name, and `Roster` to look up a subnet's netuid and a neuron's owner and hotkey.

use super::HarnessError;
use crate::network_file::{
    NetworkSpec, Roster, SubnetSpec,
    keys::{KeyName, account, address, check_not_address, key, node, sign, signs},
};
use std::{
    collections::BTreeMap,
    fmt::{self, Write},
    ops::Index,
    sync::Arc,
};
use taonet_chain::{
    AccountId, Call, Event, Genesis, Hash, Keypair, Network, Receipt,
    ledger::{accounts, identities, params::settings, stakes, subnets},
    query::{self, NeuronInfo, PoolInfo},
    state::{Changes, Overlay, StateRead},
    violations,
};
use taonet_consensus::Mempool;
use taonet_explain::{
    self as explain, BlockTrace, Names, Record,
    epoch::{Epoch, epoch, inherited, pay::Pay},
    screen, share_of_u16, whole,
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

    /// The number of a subnet, by its name in the description, or else by the name that it has on the chain.
    ///
    /// # Errors
    /// The subnet does not exist, or several have this name.
    pub fn netuid(&self, subnet: &str) -> Result<u16, HarnessError> {
        self.directory.netuid(subnet).or_else(|unknown| match query::subnets_named(self.state, subnet)[..] {
            [netuid] => Ok(netuid),
            [] => Err(unknown),
            _ => Err(HarnessError::backend(format!("several subnets are named `{subnet}`; rename one"))),
        })
    }

    /// The coldkey of a participant, or the hotkey for names like `alice.hot`.
    ///
    /// # Errors
    /// The name is invalid.
    pub fn account(&self, who: &str) -> Result<AccountId, HarnessError> {
        self.directory.account(who)
    }

    /// The name of the participant with this key. An unknown key is shown as a shortened address.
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
            consensus: share_of_u16(info.consensus),
            incentive: share_of_u16(info.incentive),
            dividends: share_of_u16(info.dividends),
            trust: share_of_u16(info.validator_trust),
            emission: whole(info.emission.units()),
            info,
        };

        let subnet = subnet.to_owned();
        let neurons = neurons.into_iter().map(view).collect();
        Ok(Metagraph { subnet, height: self.height, neurons })
    }

    /// The pool of a subnet.
    ///
    /// # Errors
    /// The subnet does not exist.
    pub fn pool(&self, subnet: &str) -> Result<Pool, HarnessError> {
        let info = query::subnet(self.state, self.netuid(subnet)?).map(|subnet| subnet.pool);
        let info = info.ok_or_else(|| HarnessError::Dissolved(subnet.to_owned()))?;
        let tao = whole(info.tao.units());
        let alpha = whole(info.alpha.units());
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
        let netuid = self.netuid(subnet)?;

        // A neuron that has registered later is not in the description.
        let hotkey = self.directory.neuron(subnet, neuron).or_else(|unknown| {
            self.metagraph(subnet)?.get(neuron).map(|later| later.info.hotkey).ok_or(unknown)
        })?;
        Ok(stakes::stake(self.state, netuid, &hotkey, &self.account(who)?))
    }

    /// The key with which a participant signs a call.
    pub fn signer(&self, who: &str, call: &Call) -> Result<Keypair, HarnessError> {
        self.directory.signer(who, call)
    }

    /// Fails if a mempool would refuse this call as the next one of `key`.
    pub fn admit(&self, key: &Keypair, call: Call) -> Result<(), taonet_consensus::Error> {
        let nonce = accounts::nonce(self.state, &key.account());
        let transaction = sign(settings(self.state).genesis, self.height, key, call, nonce, Tao::ZERO);
        Mempool::default().insert(self.state, self.height + 1, transaction, &|_| false).map(drop)
    }

    /// Checks the invariants of the ledger (economics.md section 5).
    ///
    /// # Errors
    /// The first invariant that does not hold.
    pub fn check_invariants(&self) -> Result<(), HarnessError> {
        let broken = violations(self.state);
        broken.into_iter().next().map_or(Ok(()), |broken| Err(HarnessError::Broken(self.height, broken)))
    }
}

/// The neurons of a subnet after a block.
///
/// `Display` prints a table that is the same on every machine, so snapshot tests can use it.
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
    /// The neuron's name. A neuron that is not in the network's description is shown as a shortened address.
    pub name: String,
    /// The neuron's UID.
    pub uid: u16,
    /// The neuron's stake weight, in whole alpha.
    pub stake: f64,
    /// This neuron's consensus weight: the highest weight that enough stake supports.
    pub consensus: f64,
    /// The neuron's share of the miners' emission.
    pub incentive: f64,
    /// The neuron's share of the validators' emission.
    pub dividends: f64,
    /// The validator trust: the sum of the neuron's weights after they are clipped to the consensus.
    pub trust: f64,
    /// The alpha that the last epoch recorded for the neuron, as if miners and validators got equal parts.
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
            panic!("`{}` has no neuron `{name}`; available: {}", self.subnet, names.join(", "))
        })
    }
}

impl fmt::Display for Metagraph {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.iter().map(|neuron| neuron.name.chars().count()).max().unwrap_or(0).max(4);

        writeln!(f, "{} after block {}", self.subnet, self.height)?;
        let mut head = format!("{:>3}  {:<width$}", "uid", "name");
        for title in ["stake", "vtrust", "consensus", "incentive", "dividends", "emission", "permit"] {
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
    /// The TAO in the pool.
    pub tao: f64,
    /// The alpha in the pool.
    pub alpha: f64,
    /// The exact numbers.
    pub info: PoolInfo,
}

/// The number of blocks that are kept. This matches a node's default.
const KEPT: usize = 1_000;

/// A call that was executed and succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// The height of the block that executed the call.
    pub height: u64,
    /// The call's receipt.
    pub receipt: Receipt,
    /// The call's events.
    pub events: Vec<Event>,
}

impl Done {
    /// The result of a transaction of `who`, if this block has it.
    pub fn find(record: &Record, who: &str, id: &Hash) -> Option<Result<Done, HarnessError>> {
        let height = record.block.header.height;
        let receipt = *record.receipts.iter().find(|receipt| receipt.transaction == *id)?;

        Some(match receipt.result {
            Ok(()) => Ok(Done { height, receipt, events: receipt.events(&record.events).to_vec() }),
            Err(error) => Err(HarnessError::Failed { who: who.to_owned(), height, error, receipt }),
        })
    }
}

/// A block, and the previous value of each state entry that the block changed.
#[derive(Debug)]
struct PastBlock {
    record: Record,
    undo: Changes,
}

/// The block of an epoch, with the states before and after it.
struct EpochBlock<'s> {
    record: &'s Record,
    before: Overlay<'s>,
    after: Overlay<'s>,
}

/// The last blocks by height. Clones of the history share the blocks.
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

    /// The result of a transaction; `None` if the transaction is not in any stored block up to `height`.
    pub(super) fn outcome(&self, who: &str, id: &Hash, height: u64) -> Result<Option<Done>, HarnessError> {
        self.0.range(..=height).rev().find_map(|(_, past)| Done::find(&past.record, who, id)).transpose()
    }

    /// Explains a subnet's most recent epoch, as of the block of `view`.
    pub(super) fn last_epoch(&self, view: &View<'_>, subnet: &str) -> Result<Epoch, HarnessError> {
        let netuid = view.netuid(subnet)?;
        let EpochBlock { record, before, after } = self.epoch_block(view, netuid, subnet)?;
        let then = View { state: &after, height: record.block.header.height, ..*view };

        let (mut epoch, trace) = then.traced(netuid, 0, record, &before, self.events())?;
        inherited::add(&mut epoch, &trace, self.events(), &view.directory.names);
        Ok(epoch)
    }

    /// The text of `taonet explain epoch`, as of the block of `view`.
    pub(super) fn explain_epoch(&self, view: &View<'_>, subnet: &str) -> Result<String, HarnessError> {
        self.explain(view, view.netuid(subnet)?, subnet, 0)
    }

    /// The same with `--mechanism`.
    pub(super) fn explain_mechanism(
        &self,
        view: &View<'_>,
        netuid: u16,
        mechanism: u8,
    ) -> Result<String, HarnessError> {
        self.explain(view, netuid, &identities::subnet_name(view.state, netuid), mechanism)
    }

    fn explain(
        &self,
        view: &View<'_>,
        netuid: u16,
        name: &str,
        mechanism: u8,
    ) -> Result<String, HarnessError> {
        let EpochBlock { record, before, after } = self.epoch_block(view, netuid, name)?;
        view.explain_mechanism(netuid, mechanism, record, &before, &after, self.events())
    }

    /// The block of a subnet's most recent epoch. Errors call the subnet `name`.
    fn epoch_block<'s>(
        &'s self,
        view: &View<'s>,
        netuid: u16,
        name: &str,
    ) -> Result<EpochBlock<'s>, HarnessError> {
        let height = view.epoch_height(netuid, name)?;
        let forgotten = || HarnessError::Forgotten(height, KEPT);

        Ok(EpochBlock {
            record: self.get(height).ok_or_else(forgotten)?,
            before: self.state_after(view, height - 1).ok_or_else(forgotten)?,
            after: self.state_after(view, height).ok_or_else(forgotten)?,
        })
    }

    /// The state after the block at `height`; `None` if a later block is no longer kept.
    fn state_after<'s>(&self, view: &View<'s>, height: u64) -> Option<Overlay<'s>> {
        // Undo the later blocks, the newest first.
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
    /// Explains the epoch that a subnet ran in the block of this view. `block` must be that block, and `before` its
    /// parent state.
    ///
    /// # Errors
    /// The subnet does not exist, or it had no epoch in this block.
    pub fn epoch(&self, subnet: &str, block: &Record, before: &dyn StateRead) -> Result<Epoch, HarnessError> {
        self.traced(self.netuid(subnet)?, 0, block, before, std::iter::empty()).map(|(epoch, _)| epoch)
    }

    /// The height of a subnet's most recent epoch.
    pub fn last_epoch_height(&self, subnet: &str) -> Result<u64, HarnessError> {
        self.epoch_height(self.netuid(subnet)?, subnet)
    }

    fn epoch_height(&self, netuid: u16, name: &str) -> Result<u64, HarnessError> {
        let dissolved = || HarnessError::Dissolved(name.to_owned());
        match subnets::state_of(self.state, netuid).ok_or_else(dissolved)?.clock.last_step_block {
            0 => Err(HarnessError::NoEpochYet(name.to_owned())),
            height => Ok(height),
        }
    }

    /// The text of `taonet explain epoch`, from the block of that epoch and the states around it. `events` are
    /// those that [`inherited::first_block`] asks for, with the heights of their blocks.
    pub fn explain_epoch(
        &self,
        subnet: &str,
        record: &Record,
        before: &dyn StateRead,
        after: &dyn StateRead,
        events: &[(u64, Event)],
    ) -> Result<String, HarnessError> {
        let events = events.iter().map(|(height, event)| (*height, event));
        self.explain_mechanism(self.netuid(subnet)?, 0, record, before, after, events)
    }

    fn explain_mechanism<'e>(
        &self,
        netuid: u16,
        mechanism: u8,
        record: &Record,
        before: &dyn StateRead,
        after: &dyn StateRead,
        events: impl Iterator<Item = (u64, &'e Event)>,
    ) -> Result<String, HarnessError> {
        let then = View { state: after, height: record.block.header.height, ..*self };
        let events = Vec::from_iter(events);
        let (mut epoch, trace) = then.traced(netuid, mechanism, record, before, events.iter().copied())?;
        inherited::add(&mut epoch, &trace, events.into_iter(), &self.directory.names);

        let last = Some((&epoch, &trace, before));
        let pay = Pay::new(epoch.netuid, last, (self.state, self.height), &self.directory.names);
        Ok(screen::with_causes(&screen::epoch(&epoch, false), &screen::told_of_epoch(&pay)))
    }

    /// Like [`View::epoch`], and also returns the trace of the block.
    fn traced<'e>(
        &self,
        netuid: u16,
        mechanism: u8,
        block: &Record,
        before: &dyn StateRead,
        past: impl Iterator<Item = (u64, &'e Event)>,
    ) -> Result<(Epoch, BlockTrace), HarnessError> {
        let ran_now = |netuid: &u16| {
            subnets::state_of(self.state, *netuid)
                .is_some_and(|subnet| subnet.clock.last_step_block == self.height)
        };
        if self.directory.with_own_consensus.iter().any(ran_now) {
            return Err(HarnessError::backend(format!(
                "taonet cannot explain block {}, because its epoch used your own consensus function; print \
                 the metagraph instead",
                self.height
            )));
        }

        let network = Network { genesis: settings(self.state).genesis, branch: 0 };
        let trace = explain::trace(&network, before, self.state, block)?.with_past(past);
        Ok((epoch(&trace, before, netuid, mechanism.into(), &self.directory.names)?, trace))
    }
}

/// The description of a network, together with its genesis. It translates the names of participants and subnets to keys
/// and netuids.
#[derive(Clone, Debug)]
pub(super) struct Directory {
    pub(super) setup: NetworkSpec,
    pub(super) roster: Roster,
    pub(super) genesis: Genesis,
    /// The hash of the genesis.
    pub(super) id: Hash,
    /// The names of all accounts.
    pub(super) names: Names,
    /// The subnets whose epochs run an author's consensus function.
    pub(super) with_own_consensus: Vec<u16>,
}

impl Directory {
    pub(super) fn new(setup: NetworkSpec) -> Result<Directory, HarnessError> {
        let genesis = setup.genesis()?;
        let mut names = Names::default();
        let roster = Roster::of(&setup);

        // A neuron's own spelling of a name such as `Bob` comes last, and wins.
        for name in setup.participants().into_iter().chain(setup.subnets.iter().flat_map(SubnetSpec::neurons))
        {
            names.add(account(name, KeyName::Cold), name);
            names.add(roster.hotkey(name).ok(), name);
        }

        Ok(Directory { id: genesis.hash(), setup, roster, genesis, names, with_own_consensus: Vec::new() })
    }

    /// Like [`Directory::new`], but fails if a neuron has a shell command, which a simulation cannot run.
    pub(super) fn in_process(mut setup: NetworkSpec) -> Result<Directory, HarnessError> {
        // Only a network of processes has sr25519 keys.
        for subnet in &mut setup.subnets {
            for validator in &mut subnet.validators {
                validator.sdk = None;
            }
            for miner in &mut subnet.miners {
                miner.sdk = None;
            }
        }

        let program = setup.members().find(|member| member.has_command).map(|member| member.name.to_owned());
        match program {
            Some(name) => Err(HarnessError::Program(name)),
            None => Directory::new(setup),
        }
    }

    /// The number of a subnet.
    pub(super) fn netuid(&self, subnet: &str) -> Result<u16, HarnessError> {
        self.find(subnet).map(|(netuid, _)| netuid)
    }

    /// The description of a subnet.
    pub(super) fn subnet(&self, name: &str) -> Result<&SubnetSpec, HarnessError> {
        self.find(name).map(|(_, index)| &self.setup.subnets[index])
    }

    fn find(&self, subnet: &str) -> Result<(u16, usize), HarnessError> {
        let names = || self.setup.subnets.iter().map(|subnet| subnet.name.as_str());
        self.roster.subnet(subnet).ok_or_else(|| HarnessError::unknown(subnet, "the subnets", names()))
    }

    /// The key with which a participant or a node signs a call.
    pub(super) fn signer(&self, who: &str, call: &Call) -> Result<Keypair, HarnessError> {
        self.key(who, signs(call))
    }

    /// An address, or the account of a participant or a node: its coldkey, except for names like `alice.hot`.
    pub(super) fn account(&self, who: &str) -> Result<AccountId, HarnessError> {
        if let Some(account) = address(who) {
            return Ok(account);
        }

        match who.strip_suffix(".hot") {
            Some(name) => check_not_address(name).and_then(|()| self.roster.hotkey(name)),
            None => Ok(self.key(who, KeyName::Cold)?.account()),
        }
    }

    /// The key that a name stands for. A name without `.hot` or `.cold` stands for its `default` key. The coldkey of a
    /// neuron is that of its owner.
    fn key(&self, who: &str, default: KeyName) -> Result<Keypair, HarnessError> {
        check_not_address(who.split('.').next().unwrap_or(who))?;
        if let Some(key) = node(who, self.setup.network.authorities)
            && !self.is_participant(who)
        {
            return Ok(key);
        }

        match who.rsplit_once('.') {
            Some((name, "hot")) => key(name, KeyName::Hot),
            Some((name, "cold")) => key(self.roster.owner(name), KeyName::Cold),
            _ if default == KeyName::Hot => key(who, KeyName::Hot),
            _ => key(self.roster.owner(who), KeyName::Cold),
        }
    }

    /// Whether the description has this name, or a neuron has got it since.
    fn is_participant(&self, name: &str) -> bool {
        self.roster.hotkey(name).is_ok_and(|hotkey| self.names.of(&hotkey) == name)
    }

    /// The hotkey of a neuron of a subnet.
    pub(super) fn neuron(&self, subnet: &str, name: &str) -> Result<AccountId, HarnessError> {
        let setup = self.subnet(subnet)?;
        if setup.neurons().any(|neuron| neuron == name) {
            self.roster.hotkey(name)
        } else {
            Err(HarnessError::unknown(name, "the neurons", setup.neurons()))
        }
    }
}
