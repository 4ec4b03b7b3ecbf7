//! The description of a network under test: plain data from which the genesis is derived. Simulations and real
//! processes use the same description.
//!
//! Rules:
//! 1. A description includes its seed, so it gives the same genesis, keys and blocks everywhere.
//! 2. Participants have names, and their keys are derived from the names ([`keys`]).
//! 3. Omitted fields get the defaults of a development network. By default, trading and emission start in the first
//!    block on every subnet.
//!
//! [`crate::scenario::read_setup`] reads a description from a network file. Policies are strings;
//! [`taonet_subnets::neurons::policy`] lists them.
//!
//! The first part of this file has the data types and their builders. `NetworkSpec::unchecked_genesis` then derives the
//! genesis. The submodules add more methods to the same types: `choices` assigns netuids and UIDs (`numbered`,
//! `by_uid`), `market` adds competing subnets, `mainnet` has what that preset adds to a subnet, `addresses` tells
//! addresses from names, `programs` has the services, and `limits` checks sizes. A `Refusal` is an error together with
//! the key of the file that caused it.
//!
//! Each table of a network file is one struct here, and the book shows the doc comments of its fields. `forms` says how
//! their values are written. Transactions are signed for the hash of the genesis, and a stored network is recognized by
//! it, so a description must still be able to give the genesis that it gave in earlier releases (`defaults`).

mod addresses;
mod choices;
mod defaults;
pub mod env;
mod forms;
pub mod keys;
pub(crate) mod limits;
mod mainnet;
mod market;
mod presets;
mod programs;
mod refusal;
mod roster;
mod runtime;
pub mod sellers;
pub mod top_level;

pub use defaults::Defaults;
pub(crate) use forms::as_text;
pub use forms::{Count, is_like_path};
pub use market::{Market, MarketSpec, Share};
pub use presets::{Preset, SDK_SLOT_MS, SDK_TEMPO};
pub use programs::{ProgramSpec, Role, ServiceSpec, Wait};
pub(crate) use refusal::Refusal;
pub(crate) use roster::Roster;

use super::HarnessError;
use crate::sim::{Link, START_MS};
use env::Env;
use forms::{is_default, optional_text};
use keys::{KeyName, cold, hot, key, param_text, uri};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::Duration,
};
use taonet_chain::{
    AccountId, ConsensusMode, DevOptions, Genesis, MainnetOptions, Timing,
    genesis::{
        CopiedEmission, GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisStake, GenesisSubnet,
        ParamTexts, SubnetHistory,
    },
    keys::DEV_ACCOUNTS,
    params::names,
    roles::payments::customer_key,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    neurons::{MinerPolicy, Policy, TraderPolicy, beliefs::subnets::BuiltIn, registry::AnyTask},
};

/// The description of a network under test: the top level of a network file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetworkSpec {
    /// The seed of all random choices in a simulation, such as the validators' questions; by default 0.
    pub seed: u64,
    /// Whether your programs get an empty home and a copy of your project; by default `true`.
    pub isolate: Option<bool>,
    /// The real files and folders that isolated programs may read and change, such as `["data", "~/.netrc"]`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub share: Vec<String>,
    /// Variables for all your programs, such as `{ API = "http://localhost:${api.port}" }`.
    #[serde(skip_serializing_if = "Env::is_empty")]
    pub env: Env,
    /// How long a program may take to get ready, such as `"5min"`; by default a minute. `TAONET_NEURON_TIMEOUT` wins.
    #[serde(deserialize_with = "forms::start_timeout", serialize_with = "forms::write_duration")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start_timeout: Option<Duration>,
    /// The nodes, their links, and the parameters of the chain.
    pub network: NetworkSettings,
    /// Additional funded accounts. Neurons and the development accounts such as Alice are funded without being listed
    /// here.
    #[serde(rename = "account")]
    pub accounts: Vec<AccountSpec>,
    /// Your programs that are no neurons. They start in this order, before the neurons.
    #[serde(rename = "service", skip_serializing_if = "Vec::is_empty")]
    pub services: Vec<ServiceSpec>,
    /// The subnets. Unless they choose a netuid, the first has netuid 1, the next 2, and so on.
    #[serde(rename = "subnet")]
    pub subnets: Vec<SubnetSpec>,
}

/// The table `[network]` of a network file or a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetworkSettings {
    /// The base set of parameters and block timing; by default `dev`.
    pub preset: Preset,
    /// The number of nodes, `n0`, `n1`, …; by default 4. Up to 64 run as processes, and up to 128 in a simulation.
    pub authorities: u16,
    /// The minimum time between two blocks, in milliseconds; by default the preset's. More than 32 processes on two
    /// cores need 1000.
    pub slot_ms: Option<u64>,
    /// Parameters of the network, by name: `{ era_length = 40 }`.
    pub params: ParamTexts,
    /// Initial parameters for all subnets, by name.
    #[serde(deserialize_with = "forms::params")]
    pub new_subnet: ParamTexts,
    /// The faults of every link between nodes: `latency_ms`, `jitter_ms` and `loss_percent`. Only a scenario or a
    /// simulated cluster can have them.
    #[serde(serialize_with = "forms::write_link", skip_serializing_if = "is_default")]
    pub link: Link,
    /// How authorities are chosen: `authority` (appointed by governance; the default) or `stake` (elected at the end of
    /// every era). With `stake`, `n0` starts with 10,000 TAO on root, and each further node with 1,000 more.
    pub consensus: Option<ConsensusMode>,
    /// What the omitted keys mean. No file can set this.
    #[serde(skip)]
    pub defaults: Defaults,
}

/// An account with money.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct AccountSpec {
    /// The account's name, or an SS58 or Ethereum address. An address cannot trade, because its key is unknown.
    #[serde(alias = "address")]
    pub name: String,
    /// The account's free balance; by default 1,000 TAO.
    #[serde(default = "default_balance", with = "as_text")]
    pub balance: Tao,
    /// The trades that the account makes. A network of processes makes them only in a scenario.
    #[serde(default)]
    pub trades: Vec<TradeSpec>,
}

/// Trades of an account on a subnet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct TradeSpec {
    /// The name of the subnet.
    pub subnet: String,
    /// The neuron to whose hotkey the account stakes; by default the first validator of the subnet.
    pub with: Option<String>,
    /// When the account buys and sells, and how much: `whale:2000@100..200`.
    #[serde(with = "as_text")]
    pub policy: TraderPolicy,
}

/// A subnet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SubnetSpec {
    /// Its name. The names `text`, `hear`, `see`, `health` and `see-hear` also select that task for built-in neurons.
    /// Any other name selects the task `tour`.
    pub name: String,
    /// Its number, up to 4095; by default the lowest free one. Many programs have their subnet's number built in.
    pub netuid: Option<u16>,
    /// The test set of built-in validators: the path of a file of questions, relative to this file, or the questions
    /// themselves. A single question that looks like a path must end with `\n`.
    pub questions: Option<String>,
    /// The number of blocks between two epochs; by default the preset's.
    pub tempo: Option<u16>,
    /// The name of its owner, which may be one of its neurons; by default `owner`.
    #[serde(default = "default_owner")]
    pub owner: String,
    /// The TAO in its pool; by default 5,000.
    #[serde(default, with = "optional_text")]
    pub tao: Option<Tao>,
    /// The alpha in its pool; by default 4,000.
    #[serde(default, with = "optional_text")]
    pub alpha: Option<Alpha>,
    /// `true` or a table places it among other subnets, so that it gets only a small share of the new TAO. By default,
    /// only the preset `mainnet` does that.
    #[serde(default, skip_serializing_if = "is_default")]
    pub market: Market,
    /// The number of shares for each base unit of a validator's stake; by default 1. A higher value simulates share
    /// inflation caused by rounding. The moving price and the price of a registration then start at their minimum.
    pub shares_per_unit: Option<u64>,
    /// Whether it trades and emits from block 1; by default `true`.
    #[serde(default = "default_started")]
    pub started: bool,
    /// Its parameters, by name: `{ kappa = 0.6 }`.
    #[serde(default, deserialize_with = "forms::params")]
    pub params: ParamTexts,
    /// How long built-in validators wait for an answer, in milliseconds; by default 750.
    #[serde(default = "default_timeout_ms", alias = "patience_ms")]
    pub timeout_ms: u64,
    /// The longest that your Python programs may sleep, such as `"1s"`. Longer sleeps are shortened.
    #[serde(default, deserialize_with = "forms::max_sleep", serialize_with = "forms::write_duration")]
    pub max_sleep: Option<Duration>,
    /// Variables for the programs of its neurons.
    #[serde(default, skip_serializing_if = "Env::is_empty")]
    pub env: Env,
    /// Its validators.
    #[serde(default, deserialize_with = "forms::validators")]
    pub validators: Vec<ValidatorSpec>,
    /// Its miners.
    #[serde(default, deserialize_with = "forms::miners")]
    pub miners: Vec<MinerSpec>,
}

/// A validator. The empty command stands for `command = false`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ValidatorSpec {
    /// Its name in all commands and screens.
    pub name: String,
    /// Makes up to 4096 such neurons, called `NAME-1`, `NAME-2`, …. Their UIDs count up from `uid`.
    #[serde(default, skip_serializing)]
    pub count: Count,
    /// Its UID, below `max_allowed_uids`; by default the lowest free one, validators first. Neurons without stake or
    /// program fill the gaps.
    pub uid: Option<u16>,
    /// The alpha that its coldkey has staked to it. This key is required.
    #[serde(with = "as_text")]
    pub stake: Alpha,
    /// The TAO that its coldkey has staked to it on root; by default 0.
    #[serde(default, with = "as_text")]
    pub root: Tao,
    /// The name of its owner; by default it has a coldkey of its own.
    pub coldkey: Option<String>,
    /// How a built-in validator behaves, such as `late:1`; by default `honest`.
    #[serde(default, with = "as_text", skip_serializing_if = "is_default")]
    pub policy: Policy<String>,
    /// A shell command that runs your own program in place of the built-in one. With `false`, the neuron is registered
    /// and has a wallet, but nothing runs.
    #[serde(default, deserialize_with = "forms::command")]
    pub command: Option<String>,
    /// Whether that program uses the official SDK, which needs sr25519 keys; by default this is detected.
    pub sdk: Option<bool>,
    /// Variables for that program.
    #[serde(default, skip_serializing_if = "Env::is_empty")]
    pub env: Env,
}

/// A miner.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct MinerSpec {
    /// As for a validator.
    pub name: String,
    /// As for a validator.
    #[serde(default, skip_serializing)]
    pub count: Count,
    /// As for a validator.
    pub uid: Option<u16>,
    /// The alpha that its coldkey has staked to it; by default 0.
    #[serde(default, with = "as_text")]
    pub stake: Alpha,
    /// As for a validator.
    pub coldkey: Option<String>,
    /// The method of a built-in miner, and how it behaves: `sweep+slow:900`.
    #[serde(default, with = "as_text", skip_serializing_if = "is_default")]
    pub policy: MinerPolicy,
    /// In a scenario, the block after which it registers; by default it is registered from the start.
    pub joins: Option<u64>,
    /// As for a validator.
    #[serde(default, deserialize_with = "forms::command")]
    pub command: Option<String>,
    /// As for a validator.
    pub sdk: Option<bool>,
    /// As for a validator.
    #[serde(default, skip_serializing_if = "Env::is_empty")]
    pub env: Env,
    /// Whether the start waits for this miner's first transaction; by default `true`. With `"commitment"`, it waits
    /// until its program has published a commitment.
    pub wait: Option<Wait>,
    /// Whether `up --until-epoch` fails if its program earns nothing; by default `true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earns: Option<bool>,
}

impl Default for NetworkSettings {
    fn default() -> NetworkSettings {
        NetworkSettings {
            preset: Preset::Dev,
            authorities: 4,
            slot_ms: None,
            params: ParamTexts::new(),
            new_subnet: ParamTexts::new(),
            link: Link::default(),
            consensus: None,
            defaults: Defaults::Current,
        }
    }
}

impl NetworkSpec {
    /// The neurons of all subnets.
    pub(crate) fn members(&self) -> impl Iterator<Item = Member<'_>> {
        self.subnets.iter().flat_map(SubnetSpec::members)
    }

    /// Whether programs get an empty home and a copy of their working folder.
    pub fn is_isolated(&self) -> bool {
        self.isolate.unwrap_or(true)
    }

    /// Whether any neuron is a custom program. Only a network of processes can run programs.
    pub fn has_programs(&self) -> bool {
        self.members().any(|member| member.has_command)
    }

    /// The index of the subnet with this name in `subnets`.
    pub fn subnet(&self, name: &str) -> Option<usize> {
        self.subnets.iter().position(|subnet| subnet.name == name)
    }
}

impl AccountSpec {
    /// An account with the default balance.
    pub fn named(name: impl Into<String>) -> AccountSpec {
        AccountSpec { name: name.into(), balance: default_balance(), trades: Vec::new() }
    }

    /// An account with a balance in whole TAO.
    pub fn new(name: impl Into<String>, tao: u64) -> AccountSpec {
        AccountSpec { name: name.into(), balance: Tao::whole(tao), trades: Vec::new() }
    }

    /// Adds trades on a subnet. The account stakes with the subnet's first validator.
    pub fn trades(mut self, subnet: impl Into<String>, policy: TraderPolicy) -> AccountSpec {
        self.trades.push(TradeSpec { subnet: subnet.into(), with: None, policy });
        self
    }
}

/// The common part of validators and miners.
#[derive(Clone, Copy)]
pub(crate) struct Member<'a> {
    pub(crate) name: &'a str,
    pub(crate) coldkey: Option<&'a str>,
    pub(crate) stake: Alpha,
    /// The UID that the neuron has chosen.
    uid: Option<u16>,
    /// Whether the neuron registers after the genesis.
    pub(crate) joins: bool,
    /// Whether the neuron runs a command of its own instead of the built-in program.
    pub(crate) has_command: bool,
    /// Whether the neuron has no program, because its command is empty.
    pub(crate) is_idle: bool,
    /// Whether its command uses the official SDK, and so needs an sr25519 hotkey.
    uses_sdk: bool,
}

impl<'a> Member<'a> {
    /// A neuron that is registered in the genesis.
    fn new(
        name: &'a str,
        coldkey: Option<&'a str>,
        stake: Alpha,
        command: Option<&str>,
        sdk: Option<bool>,
    ) -> Member<'a> {
        let is_idle = command == Some("");
        Member {
            name,
            coldkey,
            stake,
            uid: None,
            joins: false,
            has_command: command.is_some() && !is_idle,
            is_idle,
            uses_sdk: command.is_some() && sdk == Some(true),
        }
    }

    /// The hotkey and the coldkey in the genesis.
    fn keys(self) -> Result<(AccountId, AccountId), HarnessError> {
        Ok((hot(self.name)?, cold(self.coldkey.unwrap_or(self.name))?))
    }
}

impl SubnetSpec {
    /// A started subnet without neurons, with the pool of a development network.
    pub fn named(name: impl Into<String>) -> SubnetSpec {
        SubnetSpec {
            name: name.into(),
            netuid: None,
            questions: None,
            tempo: None,
            owner: default_owner(),
            tao: None,
            alpha: None,
            market: Market::Unset,
            shares_per_unit: None,
            started: default_started(),
            params: ParamTexts::new(),
            timeout_ms: default_timeout_ms(),
            max_sleep: None,
            env: Env::default(),
            validators: Vec::new(),
            miners: Vec::new(),
        }
    }

    /// Chooses the netuid, such as the one that the subnet has on mainnet.
    pub fn netuid(mut self, netuid: u16) -> SubnetSpec {
        self.netuid = Some(netuid);
        self
    }

    /// Sets the number of blocks between two epochs.
    pub fn tempo(mut self, blocks: u16) -> SubnetSpec {
        self.tempo = Some(blocks);
        self
    }

    /// Sets the pool's reserves of TAO and alpha, in whole tokens.
    pub fn pool(mut self, tao: u64, alpha: u64) -> SubnetSpec {
        self.tao = Some(Tao::whole(tao));
        self.alpha = Some(Alpha::whole(alpha));
        self
    }

    /// The TAO and the alpha with which the pool starts.
    pub fn reserves(&self) -> (Tao, Alpha) {
        match self.market.spec() {
            Some(market) => market.reserves(self),
            None => (self.tao.unwrap_or(Tao::whole(5_000)), self.alpha.unwrap_or(Alpha::whole(4_000))),
        }
    }

    /// Sets a parameter.
    pub fn param(mut self, name: impl Into<String>, value: impl fmt::Display) -> SubnetSpec {
        let name = name.into();
        let text = param_text(&name, value);
        self.params.insert(name, text);
        self
    }

    /// Adds a validator.
    pub fn validator(mut self, validator: ValidatorSpec) -> SubnetSpec {
        self.validators.push(validator);
        self
    }

    /// Adds a miner.
    pub fn miner(mut self, miner: MinerSpec) -> SubnetSpec {
        self.miners.push(miner);
        self
    }

    /// Adds `count` miners, called `name-1`, `name-2` and so on. They share one policy and the coldkey of `name`.
    pub fn sybils(mut self, name: &str, count: u16, policy: &MinerPolicy) -> SubnetSpec {
        self.miners.extend((1..=count).map(|number| MinerSpec {
            coldkey: Some(name.to_owned()),
            policy: policy.clone(),
            ..MinerSpec::new(format!("{name}-{number}"), "")
        }));
        self
    }

    /// The subnet's built-in task.
    pub(crate) fn task(&self) -> Result<AnyTask, HarnessError> {
        if let Some(path) = self.questions.as_ref().filter(|questions| is_like_path(questions)) {
            let sentence = format!(
                "`{path}` looks like a path; pass the file's contents instead. If it really is a question, \
                 end it with \\n"
            );
            return Err(HarnessError::Questions(taonet_subnets::Error::Parse(sentence)));
        }
        AnyTask::of_subnet(&self.name, self.questions.as_deref()).map_err(HarnessError::Questions)
    }

    /// The first built-in miner, with its index, if the subnet has questions that no built-in method can answer.
    pub(crate) fn miner_without_method(&self) -> Option<(usize, &MinerSpec)> {
        let is_custom = self.questions.is_some() && BuiltIn::named(&self.name).is_none();
        self.miners.iter().enumerate().find(|(_, miner)| is_custom && miner.command.is_none())
    }

    /// The subnet's validators, followed by its miners.
    pub(crate) fn members(&self) -> impl Iterator<Item = Member<'_>> {
        let validators = self.validators.iter().map(ValidatorSpec::member);
        validators.chain(self.miners.iter().map(MinerSpec::member))
    }

    /// The names of all neurons: first those in the genesis, then those that register later.
    pub fn neurons(&self) -> impl Iterator<Item = &str> {
        let first = self.members().filter(|member| !member.joins);
        first.chain(self.members().filter(|member| member.joins)).map(|member| member.name)
    }
}

impl ValidatorSpec {
    /// An honest validator with a stake in whole alpha.
    pub fn new(name: impl Into<String>, alpha: u64) -> ValidatorSpec {
        ValidatorSpec {
            name: name.into(),
            count: Count::default(),
            uid: None,
            stake: Alpha::whole(alpha),
            root: Tao::ZERO,
            coldkey: None,
            policy: Policy::honest(),
            command: None,
            sdk: None,
            env: Env::default(),
        }
    }

    fn member(&self) -> Member<'_> {
        let member =
            Member::new(&self.name, self.coldkey.as_deref(), self.stake, self.command.as_deref(), self.sdk);
        Member { uid: self.uid, ..member }
    }
}

impl MinerSpec {
    /// A miner that answers with the named method of its subnet's task.
    pub fn new(name: impl Into<String>, method: impl Into<String>) -> MinerSpec {
        MinerSpec {
            name: name.into(),
            count: Count::default(),
            uid: None,
            stake: Alpha::ZERO,
            coldkey: None,
            policy: MinerPolicy::by(method),
            joins: None,
            command: None,
            sdk: None,
            env: Env::default(),
            wait: None,
            earns: None,
        }
    }

    /// Whether a network of processes waits for this miner's program.
    pub fn is_awaited(&self) -> bool {
        self.wait != Some(Wait::Nothing)
    }

    /// Sets the policy.
    ///
    /// # Errors
    /// The text is not a policy.
    pub fn policy(mut self, policy: &str) -> Result<MinerSpec, taonet_subnets::Error> {
        self.policy = policy.parse()?;
        Ok(self)
    }

    fn member(&self) -> Member<'_> {
        let member =
            Member::new(&self.name, self.coldkey.as_deref(), self.stake, self.command.as_deref(), self.sdk);
        Member { uid: self.uid, joins: self.joins.is_some(), ..member }
    }
}

impl NetworkSpec {
    /// The genesis of this network.
    ///
    /// 1. Neurons that choose no UID get theirs in order: first validators, with permits, then miners. A validator's
    ///    coldkey starts with [`ValidatorSpec::stake`] on the subnet, and [`ValidatorSpec::root`] on root.
    /// 2. Every participant has some TAO. A participant that is also listed as an account has the balance given there.
    /// 3. The seed is part of the network's name, and block 0 has a fixed time.
    /// 4. Every neuron also gets a funded account for buying answers, but only if purchases can occur. That is the case
    ///    if a subnet has a built-in task other than `tour`, or if a validator pays for answers.
    ///
    /// # Errors
    /// The description is invalid.
    pub fn genesis(&self) -> Result<Genesis, HarnessError> {
        self.with_additions().genesis_without_additions()
    }

    /// The genesis without the market and the owner's neuron that the preset `mainnet` adds. Forks and exports use it.
    ///
    /// # Errors
    /// The description is invalid.
    pub fn genesis_without_additions(&self) -> Result<Genesis, HarnessError> {
        let genesis = self.unchecked_genesis().map_err(|refusal| *refusal.error)?;
        genesis.build()?;
        Ok(genesis)
    }

    /// The genesis without additions, which the chain may still refuse.
    pub(crate) fn unchecked_genesis(&self) -> Result<Genesis, Refusal> {
        if !(1..=128).contains(&self.network.authorities) {
            return Err(HarnessError::Authorities(self.network.authorities).into());
        }
        self.check_limits()?;
        self.check_integers()?;
        self.check_addresses()?;

        // Start from the preset, and apply the settings of the network.
        let mut genesis = self.preset();
        genesis.timestamp_ms = START_MS;
        genesis.timing.slot_ms = self.network.slot_ms.unwrap_or(genesis.timing.slot_ms);
        genesis = self.with_rules(genesis)?;

        // The file may have the SDK's name for a parameter that the preset sets too.
        genesis
            .new_subnet
            .retain(|own, _| self.network.new_subnet.keys().all(|name| names::own(name) != own));
        genesis.new_subnet.extend(self.network.new_subnet.clone());

        // The described subnets replace those of the preset. `localnet` keeps its own if none is described.
        genesis.root.stakes.clear();
        if self.network.preset != Preset::Localnet || !self.subnets.is_empty() {
            genesis.subnets.clear();
        }
        unique(self.subnets.iter().map(|subnet| subnet.name.as_str()))?;
        self.check_netuids()?;
        self.subnets.iter().try_for_each(SubnetSpec::check_market)?;
        for (netuid, subnet) in self.numbered() {
            for validator in subnet.validators.iter().filter(|validator| !validator.root.is_zero()) {
                let owner = validator.coldkey.as_ref().unwrap_or(&validator.name);
                let hotkey = hot(&validator.name)?;
                let coldkey = cold(owner)?;
                genesis.root.stakes.push(GenesisRootStake { hotkey, coldkey, tao: validator.root });
            }
            genesis.subnets.push(subnet.genesis(netuid)?);
        }

        self.add_election(&mut genesis);

        // The order of the last steps matters. `balances` reads the preset's accounts before they are replaced.
        // `add_market` comes last, because it adds up the TAO of all accounts, pools and root stakes.
        genesis.params_as_typed();
        genesis.accounts = self.balances(&genesis)?;
        self.enable_emission(&mut genesis)?;
        self.add_market(&mut genesis)?;

        Ok(match self.network.defaults {
            Defaults::Current => genesis.for_new_network(),
            Defaults::Old => genesis,
        })
    }

    /// Applies `consensus`. Elected authorities get the same root stakes as in the development preset.
    fn add_election(&self, genesis: &mut Genesis) {
        let consensus = self.network.consensus.unwrap_or_default();
        if consensus == ConsensusMode::Authority {
            return;
        }

        let authorities = self.network.authorities;
        let mut stakes =
            Genesis::dev(DevOptions { authorities, consensus, ..DevOptions::default() }).root.stakes;
        stakes.retain(|stake| genesis.authorities.iter().any(|authority| authority.account == stake.hotkey));

        genesis.consensus = consensus;
        genesis.root.stakes.extend(stakes);
    }

    /// The preset, with the name and the authorities of this network.
    fn preset(&self) -> Genesis {
        let id = format!("lab-{}", self.seed);
        let mut dev =
            Genesis::dev(DevOptions { id, authorities: self.network.authorities, ..DevOptions::default() });

        match self.network.preset {
            Preset::Demo | Preset::Dev => dev,
            Preset::Sdk => {
                dev.timing.slot_ms = SDK_SLOT_MS;
                dev.new_subnet.insert("tempo".to_owned(), SDK_TEMPO.into());
                dev
            }
            Preset::Localnet => {
                // A block time as long as mainnet's selects the parameters of subtensor's image with slow blocks.
                match self.network.slot_ms.filter(|slot_ms| *slot_ms >= Timing::MAINNET.slot_ms) {
                    Some(slot_ms) => Genesis::localnet_image(dev.id, self.network.authorities, slot_ms),
                    None => Genesis::localnet(dev.id, self.network.authorities),
                }
            }
            Preset::Mainnet => {
                let options = MainnetOptions {
                    id: dev.id,
                    sudo: dev.sudo,
                    authorities: dev.authorities.iter().map(|authority| authority.account).collect(),
                    accounts: dev.accounts.iter().map(|entry| (entry.account, entry.balance)).collect(),
                };
                Genesis { dev: true, timing: Timing::MAINNET, ..Genesis::mainnet(options) }
            }
        }
    }

    /// The names of all participants: accounts, neurons, and the owners of neurons and subnets.
    pub fn participants(&self) -> BTreeSet<&str> {
        let mut names: BTreeSet<&str> = DEV_ACCOUNTS.iter().map(|uri| uri.trim_start_matches('/')).collect();
        names.extend(self.named_accounts().map(|account| account.name.as_str()));
        for subnet in &self.subnets {
            names.insert(&subnet.owner);
            names.extend(subnet.members().flat_map(|member| [Some(member.name), member.coldkey]).flatten());
        }
        names
    }

    /// The balances at genesis. If the description or the preset lists an account, the account gets the listed balance.
    /// Every other participant has the default balance.
    fn balances(&self, genesis: &Genesis) -> Result<Vec<GenesisAccount>, HarnessError> {
        unique(self.accounts.iter().map(|account| account.name.as_str()))?;
        let mut balances = BTreeMap::new();
        for name in self.participants() {
            balances.insert(cold(name)?, default_balance());
        }

        // Neurons that may buy answers pay from an account of their own.
        let pays = |subnet: &SubnetSpec| subnet.validators.iter().any(|validator| validator.policy.pays > 0);
        if self.subnets.iter().any(|subnet| BuiltIn::named(&subnet.name).is_some() || pays(subnet)) {
            for name in self.subnets.iter().flat_map(SubnetSpec::neurons) {
                balances.insert(customer_key(&key(name, KeyName::Hot)?).account(), default_balance());
            }
        }

        balances.extend(genesis.accounts.iter().map(|entry| (entry.account, entry.balance)));
        for account in &self.accounts {
            balances.insert(self.account_of(account)?, account.balance);
        }

        balances.retain(|_, balance| !balance.is_zero());
        Ok(balances.into_iter().map(|(account, balance)| GenesisAccount { account, balance }).collect())
    }
}

impl SubnetSpec {
    /// The coldkey that owns the neuron `name`. If no neuron has this name, returns the participant's own coldkey.
    fn coldkey_of(&self, name: &str) -> Result<AccountId, HarnessError> {
        let member = self.members().find(|member| member.name == name);
        cold(member.and_then(|member| member.coldkey).unwrap_or(name))
    }

    /// This subnet's part of the genesis.
    fn genesis(&self, netuid: u16) -> Result<GenesisSubnet, Refusal> {
        unique(self.neurons())?;
        let mut params = self.params.clone();
        if let Some(tempo) = self.tempo {
            params.insert("tempo".to_owned(), tempo.into());
        }

        let mut neurons = Vec::new();
        let mut stakes = Vec::new();
        let validators: BTreeSet<&str> =
            self.validators.iter().map(|validator| validator.name.as_str()).collect();
        for (uid, member) in self.by_uid()?.into_iter().enumerate() {
            let (hotkey, coldkey) = match member {
                Some(member) => member.keys()?,
                None => choices::vacant(netuid, uid).map(|key| (key, key))?,
            };
            let permit = member.is_some_and(|member| validators.contains(member.name));
            neurons.push(GenesisNeuron { hotkey, coldkey, permit, history: None });
        }

        for member in self.members().filter(|member| !member.stake.is_zero()) {
            let (hotkey, coldkey) = member.keys()?;
            stakes.push(GenesisStake { hotkey, coldkey, alpha: member.stake });
        }

        // Only a subnet with a history can choose its shares per unit.
        let history = |shares_per_unit| SubnetHistory {
            first_emission_block: 1,
            shares_per_unit,
            ..Default::default()
        };
        let (tao, alpha) = self.reserves();
        Ok(GenesisSubnet {
            netuid,
            name: self.name.clone(),
            owner: self.coldkey_of(&self.owner)?,
            owner_hotkey: hot(&self.owner)?,
            tao,
            alpha,
            started: self.started,
            params,
            neurons,
            stakes,
            history: self.shares_per_unit.map(history),
            emission: CopiedEmission::default(),
        })
    }
}

/// Fails if a name occurs twice.
fn unique<'n>(names: impl IntoIterator<Item = &'n str>) -> Result<(), HarnessError> {
    let mut seen = BTreeSet::new();
    for name in names {
        if !seen.insert(name) {
            return Err(HarnessError::Twice(name.to_owned()));
        }
    }
    Ok(())
}

/// The default free balance of an account.
fn default_balance() -> Tao {
    Tao::whole(1_000)
}

fn default_owner() -> String {
    "owner".to_owned()
}

fn default_started() -> bool {
    true
}

fn default_timeout_ms() -> u64 {
    750
}
