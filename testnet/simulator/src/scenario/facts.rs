//! The *facts* that the assertions of a scenario can use. A fact is a function, such as `incentive('good')`, that reads
//! a value from the network.
//!
//! Rules:
//! 1. A fact about a neuron takes the neuron's name. An optional first argument names the subnet; the default is the
//!    first subnet.
//! 2. A numeric fact is 0 if its neuron is not registered or its subnet does not exist. The facts `registered` and
//!    `exists` detect these cases.
//! 3. Amounts are in TAO or alpha; shares and scores are from 0 to 1.
//!
//! To add a fact, add a row to `FACTS`. Its `Read` variant decides the arguments. `read.rs` checks each call against
//! `Fact::arguments` before a run, and `Current::read` evaluates it during the run. A new variant of `Read` must be
//! handled in both `all_arguments` and `Current::read`. `whole` converts base units to TAO or alpha, and `share_of_u16`
//! converts 65,535ths to a fraction.

use super::{
    backend::Backend,
    expr::{Facts, Value},
};
use crate::{harness::View, network_file::keys};
use std::fmt;
use taonet_chain::{
    AccountId, DevOptions, Keypair,
    ledger::{
        accounts, authorities, baskets, channels, claims, collateral,
        governance::{self, HOLDERS},
        identities, issuance, locks, neurons,
        proposals::{self, Proposal},
        stakes, subnets,
    },
    query::{self, NeuronInfo, SubnetInfo},
    state::StateRead,
    violations,
};
use taonet_explain::{share_of_u16, whole};
use taonet_subnets::{amount::Tao, halving::block_emission};

/// The kind of an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Subnet,
    Participant,
    Node,
    Number,
}

/// A function that assertions can call.
pub(super) struct Fact {
    name: &'static str,
    /// What its value is, for the documentation.
    meaning: &'static str,
    read: Read,
}

/// A row of [`FACTS`].
const fn fact(name: &'static str, meaning: &'static str, read: Read) -> Fact {
    Fact { name, meaning, read }
}

/// How the value of a fact is read. This also decides which arguments the fact takes.
enum Read {
    /// A number about the whole network.
    Network(fn(&Current<'_>) -> Option<f64>),
    /// A boolean or a string that is read from the chain's state.
    State(fn(&View<'_>) -> Value),
    /// A fact about a proposal. The function gets `None` if the proposal does not exist.
    Proposal(fn(Option<Proposal>) -> Value),
    /// The voting power of a coldkey on proposals.
    Voice,
    /// Whether the chain has reached a block.
    AtBlock,
    /// A number about the node with this name.
    Node(fn(&Current<'_>, &str) -> Option<f64>),
    /// A number about a subnet.
    Subnet(fn(&SubnetInfo) -> f64),
    SubnetExists,
    Owner,
    /// A numeric fact about a coldkey.
    Account(fn(&dyn StateRead, &AccountId) -> f64),
    /// A numeric fact about a neuron. The function also gets all neurons of the subnet.
    Neuron(fn(&NeuronInfo, &[NeuronInfo]) -> f64),
    /// A boolean about a neuron. It is false if the neuron is not registered.
    NeuronIs(fn(&NeuronInfo) -> bool),
    /// An amount that a hotkey has on a subnet, in base units.
    Hotkey(fn(&View<'_>, u16, &AccountId) -> u64),
    /// The block of something that a hotkey did on a subnet.
    Block(fn(&View<'_>, u16, &AccountId) -> u64),
}

const FACTS: &[Fact] = &[
    fact(
        "incentive",
        "the neuron's share of what miners earned in the last epoch",
        Read::Neuron(|neuron, _| share_of_u16(neuron.incentive)),
    ),
    fact(
        "dividends",
        "its share of what validators earned",
        Read::Neuron(|neuron, _| share_of_u16(neuron.dividends)),
    ),
    fact(
        "consensus",
        "its consensus: the highest weight backed by enough stake",
        Read::Neuron(|neuron, _| share_of_u16(neuron.consensus)),
    ),
    fact(
        "validator_trust",
        "the share of its weights left after clipping",
        Read::Neuron(|neuron, _| share_of_u16(neuron.validator_trust)),
    ),
    fact(
        "emission",
        "its alpha from the last epoch, as in the metagraph, which ignores the owner's split",
        Read::Neuron(|neuron, _| whole(neuron.emission.units())),
    ),
    fact(
        "stake",
        "the alpha staked to the neuron",
        Read::Neuron(|neuron, _| whole(neuron.alpha_stake.units())),
    ),
    fact("stake_share", "its share of the alpha staked to all neurons", Read::Neuron(stake_share)),
    fact(
        "revenue",
        "the TAO that a miner has collected from customers",
        Read::Hotkey(|view, netuid, hotkey| channels::revenue(view.state(), hotkey, netuid).units()),
    ),
    fact("unclaimed", "the root dividends that a hotkey's owner can claim", Read::Hotkey(unclaimed)),
    fact("conviction", "the total conviction of the locks on the hotkey", Read::Hotkey(conviction)),
    fact("collateral", "the alpha that a miner has locked as collateral", Read::Hotkey(collateral)),
    fact("commitment", "the block of the hotkey's last commitment, or 0 if none", Read::Block(commitment)),
    fact("registered", "whether the neuron has a UID", Read::NeuronIs(|_| true)),
    fact("permit", "whether it has a validator permit", Read::NeuronIs(|neuron| neuron.validator_permit)),
    fact("balance", "a coldkey's free balance, in TAO", Read::Account(balance)),
    fact(
        "wealth",
        "its balance, plus its stake at the current prices",
        Read::Account(|state, coldkey| balance(state, coldkey) + stake_value(state, coldkey)),
    ),
    fact(
        "root_stake",
        "the TAO that a coldkey has staked on root",
        Read::Account(|state, coldkey| with_all_hotkeys(state, coldkey, stakes::root_stake_of)),
    ),
    fact(
        "basket",
        "the value of its basket shares, in TAO",
        Read::Account(|state, coldkey| with_all_hotkeys(state, coldkey, baskets::worth)),
    ),
    fact("price", "the alpha price, in TAO", Read::Subnet(|subnet| whole(subnet.pool.price.rao))),
    fact("pool_tao", "the TAO in the pool", Read::Subnet(|subnet| whole(subnet.pool.tao.units()))),
    fact("pool_alpha", "the alpha in the pool", Read::Subnet(|subnet| whole(subnet.pool.alpha.units()))),
    fact("neurons", "the number of neurons", Read::Subnet(|subnet| f64::from(subnet.neurons))),
    fact("epochs", "the number of epochs so far", Read::Subnet(|subnet| subnet.epochs.ran as f64)),
    fact("exists", "whether the subnet exists", Read::SubnetExists),
    fact("owner", "the name of the subnet's owner, or `'none'`", Read::Owner),
    fact(
        "issuance",
        "the TAO that has been issued, including burned TAO",
        Read::Network(|current| Some(whole(issuance::issuance(current.view.state()).total.units()))),
    ),
    fact(
        "block_emission",
        "the TAO that the next block mints",
        Read::Network(|current| {
            Some(whole(block_emission(issuance::issuance(current.view.state()).total).units()))
        }),
    ),
    fact(
        "supply_conserved",
        "whether all invariants of the ledger hold exactly",
        Read::State(|view| Value::Truth(violations(view.state()).is_empty())),
    ),
    fact(
        "height",
        "the number of the last block",
        Read::Network(|current| Some(current.view.height() as f64)),
    ),
    fact("at_block", "whether this block has been reached", Read::AtBlock),
    fact(
        "finalized",
        "a node's latest finalized block",
        Read::Node(|current, name| {
            current
                .backend
                .nodes()
                .into_iter()
                .find(|(known, _)| known == name)
                .map(|(_, height)| height as f64)
        }),
    ),
    fact(
        "finalized_spread",
        "how many blocks the slowest node is behind the fastest",
        Read::Network(|current| {
            let heights: Vec<u64> = current.backend.nodes().into_iter().map(|(_, height)| height).collect();
            Some((heights.iter().max()? - heights.iter().min()?) as f64)
        }),
    ),
    fact(
        "authorities",
        "the number of authorities",
        Read::Network(|current| Some(authorities::authorities(current.view.state()).len() as f64)),
    ),
    fact("power", "a node's share of the voting power", Read::Node(power)),
    fact("governance", "who governs: `'sudo'`, `'holders'` or a name", Read::State(who_governs)),
    fact(
        "safe_mode",
        "whether safe mode is on",
        Read::State(|view| Value::Truth(governance::safe_mode(view.state()).is_on(view.height()))),
    ),
    fact("voice", "a holder's voting power on proposals, in TAO", Read::Voice),
    fact(
        "proposal",
        "the status of a proposal, or `'none'`",
        Read::Proposal(|proposal| {
            Value::Text(proposal.map_or("none".into(), |proposal| proposal.status.name()))
        }),
    ),
    fact("ayes", "the votes for it, in TAO", Read::Proposal(|proposal| votes(proposal, true))),
    fact("nays", "the votes against it", Read::Proposal(|proposal| votes(proposal, false))),
];

/// How each fact is called in an assertion, and what its value is.
pub fn facts() -> impl Iterator<Item = (String, &'static str)> {
    FACTS.iter().map(|fact| (fact.to_string(), fact.meaning))
}

impl Fact {
    pub(super) fn names() -> impl Iterator<Item = &'static str> {
        FACTS.iter().map(|fact| fact.name)
    }

    pub(super) fn by_name(name: &str) -> Option<&'static Fact> {
        FACTS.iter().find(|fact| fact.name == name)
    }

    fn all_arguments(&self) -> &'static [Kind] {
        match self.read {
            Read::Network(_) | Read::State(_) => &[],
            Read::AtBlock | Read::Proposal(_) => &[Kind::Number],
            Read::Node(_) => &[Kind::Node],
            Read::Subnet(_) | Read::SubnetExists | Read::Owner => &[Kind::Subnet],
            Read::Account(_) | Read::Voice => &[Kind::Participant],
            Read::Neuron(_) | Read::NeuronIs(_) | Read::Hotkey(_) | Read::Block(_) => {
                &[Kind::Subnet, Kind::Participant]
            }
        }
    }

    /// The kind of each argument in a call with `given` arguments. Returns `None` if the fact does not take that many
    /// arguments. If the first argument is a subnet, a call may omit it.
    pub(super) fn arguments(&self, given: usize) -> Option<&'static [Kind]> {
        let all = self.all_arguments();
        match all.len().checked_sub(given)? {
            0 => Some(all),
            1 if all.first() == Some(&Kind::Subnet) => all.get(1..),
            _ => None,
        }
    }
}

/// Prints how the fact is called, such as `incentive(['subnet'], 'name')`.
impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |kind: &Kind| match kind {
            Kind::Subnet => "['subnet']",
            Kind::Participant => "'name'",
            Kind::Node => "'n0'",
            Kind::Number => "1",
        };
        write!(f, "{}({})", self.name, self.all_arguments().iter().map(word).collect::<Vec<_>>().join(", "))
    }
}

/// A network after its last block.
pub(super) struct Current<'a> {
    pub(super) backend: &'a dyn Backend,
    pub(super) view: View<'a>,
}

impl Facts for Current<'_> {
    fn fact(&self, name: &str, arguments: &[Value]) -> Result<Value, String> {
        let value = Fact::by_name(name).and_then(|fact| self.read(&fact.read, arguments));
        value.ok_or_else(|| {
            let arguments: Vec<String> = arguments.iter().map(Value::to_string).collect();
            format!("`{name}({})` has no value at this block", arguments.join(", "))
        })
    }
}

impl Current<'_> {
    /// The value of a fact; `None` if the arguments do not fit, or if the backend does not have the value.
    fn read(&self, read: &Read, arguments: &[Value]) -> Option<Value> {
        let state = self.view.state();
        let netuid = |name: &String| self.view.netuid(name).ok();
        let first = || self.backend.setup().first_netuid();

        Some(match (read, arguments) {
            (Read::Network(read), []) => Value::Number(read(self)?),
            (Read::State(read), []) => read(&self.view),
            (Read::Proposal(read), [Value::Number(number)]) => {
                read(proposals::proposal(state, *number as u32))
            }
            (Read::Voice, [Value::Text(who)]) => {
                let voice = proposals::voice_of(state, &self.view.account(who).ok()?, self.view.height());
                Value::Number(whole(voice.units()))
            }
            (Read::AtBlock, [Value::Number(block)]) => Value::Truth(self.view.height() as f64 >= *block),
            (Read::Node(read), [Value::Text(node)]) => Value::Number(read(self, node)?),
            (Read::Account(read), [Value::Text(who)]) => {
                Value::Number(read(state, &self.view.account(who).ok()?))
            }
            // The remaining facts are about a subnet, which is the first one unless an argument names it.
            (Read::Subnet(_) | Read::SubnetExists | Read::Owner, []) => self.of_subnet(read, first())?,
            (Read::Subnet(_) | Read::SubnetExists | Read::Owner, [Value::Text(subnet)]) => {
                self.of_subnet(read, netuid(subnet)?)?
            }
            (_, [Value::Text(who)]) => self.of_neuron(read, first(), who)?,
            (_, [Value::Text(subnet), Value::Text(who)]) => self.of_neuron(read, netuid(subnet)?, who)?,
            _ => return None,
        })
    }

    fn of_subnet(&self, read: &Read, netuid: u16) -> Option<Value> {
        let subnet = query::subnet(self.view.state(), netuid);
        match read {
            Read::Subnet(read) => Some(Value::Number(subnet.as_ref().map_or(0.0, read))),
            Read::SubnetExists => Some(Value::Truth(subnet.is_some())),
            Read::Owner => {
                let owner = subnets::subnet(self.view.state(), netuid).and_then(|subnet| subnet.owner);
                Some(Value::Text(owner.map_or("none".into(), |owner| self.view.name_of(&owner))))
            }
            _ => None,
        }
    }

    fn of_neuron(&self, read: &Read, netuid: u16, who: &str) -> Option<Value> {
        let state = self.view.state();
        let hotkey = self.view.account(&format!("{who}.hot")).ok()?;
        let all = query::metagraph(state, netuid).unwrap_or_default();
        let neuron = neurons::uid(state, netuid, &hotkey).and_then(|uid| all.get(usize::from(uid)));

        match read {
            Read::Neuron(read) => Some(Value::Number(neuron.map_or(0.0, |neuron| read(neuron, &all)))),
            Read::Hotkey(read) => Some(Value::Number(whole(read(&self.view, netuid, &hotkey)))),
            Read::Block(read) => Some(Value::Number(read(&self.view, netuid, &hotkey) as f64)),
            Read::NeuronIs(is) => Some(Value::Truth(neuron.is_some_and(is))),
            _ => None,
        }
    }
}

fn who_governs(view: &View<'_>) -> Value {
    Value::Text(match governance::governance(view.state()).account {
        HOLDERS => "holders".into(),
        account if keys::cold(keys::SUDO) == Ok(account) => "sudo".into(),
        account => view.name_of(&account),
    })
}

fn votes(proposal: Option<Proposal>, aye: bool) -> Value {
    Value::Number(proposal.map_or(0.0, |proposal| whole(proposal.votes(aye).units())))
}

fn stake_share(neuron: &NeuronInfo, all: &[NeuronInfo]) -> f64 {
    let stake = |neuron: &NeuronInfo| whole(neuron.alpha_stake.units());
    let sum: f64 = all.iter().map(stake).sum();
    if sum > 0.0 { stake(neuron) / sum } else { 0.0 }
}

/// The unclaimed root dividends that a hotkey's owner has earned through that hotkey.
fn unclaimed(view: &View<'_>, netuid: u16, hotkey: &AccountId) -> u64 {
    let owner = stakes::owner(view.state(), hotkey);
    owner.map_or(0, |owner| claims::owed(view.state(), netuid, hotkey, &owner).units())
}

/// Adds up the TAO that `read` finds for each hotkey of a coldkey.
fn with_all_hotkeys(
    state: &dyn StateRead,
    coldkey: &AccountId,
    read: fn(&dyn StateRead, &AccountId, &AccountId) -> Tao,
) -> f64 {
    let hotkeys = stakes::staking_hotkeys(state, coldkey);
    whole(hotkeys.iter().map(|hotkey| read(state, hotkey, coldkey).units()).sum())
}

fn collateral(view: &View<'_>, netuid: u16, hotkey: &AccountId) -> u64 {
    collateral::of_hotkey(view.state(), netuid, hotkey).map_or(0, |entry| entry.locked.units())
}

fn commitment(view: &View<'_>, netuid: u16, hotkey: &AccountId) -> u64 {
    identities::commitment(view.state(), netuid, hotkey).map_or(0, |commitment| commitment.block)
}

fn conviction(view: &View<'_>, netuid: u16, hotkey: &AccountId) -> u64 {
    locks::convictions(view.state(), netuid, view.height()).get(hotkey).map_or(0, |sum| sum.to_u64())
}

fn balance(state: &dyn StateRead, coldkey: &AccountId) -> f64 {
    whole(accounts::balance(state, coldkey).units())
}

/// The value of all stake of a coldkey, in TAO at the current prices.
fn stake_value(state: &dyn StateRead, coldkey: &AccountId) -> f64 {
    let price = |netuid| match query::subnet(state, netuid) {
        Some(subnet) if netuid != subnets::ROOT => whole(subnet.pool.price.rao),
        Some(_) => 1.0,
        None => 0.0,
    };
    let of_hotkey = |hotkey: &AccountId| -> f64 {
        let stake = |netuid| whole(stakes::stake(state, netuid, hotkey, coldkey).units()) * price(netuid);
        subnets::netuids(state).into_iter().map(stake).sum()
    };
    stakes::staking_hotkeys(state, coldkey).iter().map(of_hotkey).sum()
}

fn power(current: &Current<'_>, node: &str) -> Option<f64> {
    let set = authorities::authorities(current.view.state());
    let uri = DevOptions::authority_uri(node.strip_prefix('n')?.parse().ok()?);
    let account = Keypair::from_uri(&uri).ok()?.account();
    Some(set.power(&account) as f64 / set.total().max(1) as f64)
}
