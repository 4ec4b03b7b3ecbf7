//! The description of a network under test: plain data from which the genesis is derived. Simulations and real
//! processes use the same description.
//!
//! Rules:
//! 1. A description includes its seed, so it gives the same genesis, keys and blocks everywhere.
//! 2. Participants have names, and their keys are derived from the names ([`super::keys`]).
//! 3. Omitted fields get the defaults of a development network. By default, trading and emission start in the first
//!    block on every subnet.
//!
//! [`crate::scenario::read_setup`] reads a description from a network file. Policies are strings;
//! [`taonet_subnets::neurons::policy`] lists them.
//!
//! The first part of this file has the data types and their builders. `NetworkSpec::unchecked_genesis` then derives the
//! genesis. The submodules add more methods to the same types: `choices` assigns netuids and UIDs (`numbered`,
//! `by_uid`), `market` adds competing subnets, and `limits` checks sizes. A `Refusal` is an error together with the key
//! of the file that caused it.
//!
//! A file is parsed into the types of `file` and `tables`. The structs here are their released views, and `entries`
//! carries the settings that they have no field for. Transactions are signed for the hash of the genesis, so any change
//! to the derived genesis also changes the blocks of existing descriptions.

mod choices;
pub(crate) mod entries;
pub(crate) mod file;
pub(crate) mod limits;
mod market;
mod presets;
mod refusal;
mod roster;
pub(crate) mod tables;

pub(crate) use market::WrongKey;
#[doc(hidden)]
pub use presets::PresetName;
pub(crate) use refusal::Refusal;
pub(crate) use roster::Roster;

use super::{
    HarnessError,
    keys::{KeyName, cold, hot, key, param_text, uri},
};
use crate::sim::{Link, START_MS};
use serde::Deserialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    str::FromStr,
};
use taonet_chain::{
    AccountId, ConsensusMode, DevOptions, Genesis, MainnetOptions, Timing,
    genesis::{
        GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisStake, GenesisSubnet, ParamTexts,
        SubnetHistory,
    },
    keys::DEV_ACCOUNTS,
    params::names,
    roles::payments::customer_key,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    neurons::{MinerPolicy, Policy, TraderPolicy, beliefs::subnets::BuiltIn, registry::AnyTask},
};

/// The parameters and the timing that a network starts from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Preset {
    /// A development network: four blocks a second, short tempos, and weights without commit-reveal or rate limits.
    #[default]
    Dev,
    /// Mainnet's settings: twelve seconds a block, rate limits, commit-reveal weights, tempo 360. The
    /// genesis still has the `dev` flag, so that miners may publish loopback addresses.
    #[serde(alias = "realistic")]
    Mainnet,
    /// A development network that is slow enough for programs that use the official SDK ([`SDK_SLOT_MS`],
    /// [`SDK_TEMPO`]).
    Sdk,
    /// The accounts and parameters of [`Genesis::localnet`]. Its subnet 1 stays unless the description has subnets.
    Localnet,
}

/// The block time of [`Preset::Sdk`], in milliseconds. Programs that use the official Bittensor SDK poll for a new
/// block only every few seconds.
pub const SDK_SLOT_MS: u64 = 1_000;

/// The tempo of [`Preset::Sdk`]. Programs that use the official SDK set weights every hundred blocks.
pub const SDK_TEMPO: u16 = 100;

/// The description of a network under test. Its fields correspond to the top-level entries of a network file (TOML).
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "file::NetworkFile")]
pub struct NetworkSpec {
    /// The seed of all random choices in a simulation, such as the validators' questions; by default 0.
    pub seed: u64,
    /// The nodes, their links, and the parameters of the chain.
    pub network: NetworkSettings,
    /// Additional funded accounts. Neurons and the development accounts such as Alice are funded without being listed
    /// here.
    pub accounts: Vec<AccountSpec>,
    /// The subnets. Unless they choose a netuid, the first has netuid 1, the next 2, and so on.
    pub subnets: Vec<SubnetSpec>,
}

/// The table `[network]` of a network file or a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(from = "file::NetworkTable")]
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
    pub new_subnet: ParamTexts,
    /// The faults of every link between nodes: `latency_ms`, `jitter_ms` and `loss_percent`. Only a scenario or a
    /// simulated cluster can have them.
    pub link: Link,
}

/// An account with money.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccountSpec {
    /// The account's name.
    pub name: String,
    /// The account's free balance; by default 1,000 TAO.
    #[serde(default = "default_balance", with = "as_text")]
    pub balance: Tao,
    /// The trades that the account makes. A network of processes makes them only in a scenario.
    #[serde(default)]
    pub trades: Vec<TradeSpec>,
}

/// Trades of an account on a subnet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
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
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "tables::SubnetTable")]
pub struct SubnetSpec {
    /// The subnet's name. The names `text`, `hear`, `see`, `health` and `see-hear` select the built-in task of that
    /// name. Any other name selects the task `tour`.
    pub name: String,
    /// The questions that validators ask instead of the built-in test set. Each line is one question.
    pub questions: Option<String>,
    /// The number of blocks between two epochs.
    pub tempo: Option<u16>,
    /// The subnet's owner. If the owner is a neuron of the subnet, that neuron's hotkey is the subnet's owner hotkey.
    pub owner: String,
    /// The TAO in the subnet's pool.
    pub tao: Tao,
    /// The alpha in the subnet's pool. The price is TAO divided by alpha.
    pub alpha: Alpha,
    /// The number of shares that a staker gets for each base unit of stake. A large number imitates pools whose shares
    /// have been inflated by rounding.
    pub shares_per_unit: Option<u64>,
    /// Whether trading and emission on the subnet start in block 1.
    pub started: bool,
    /// The subnet's parameters, by name.
    pub params: ParamTexts,
    /// How long validators wait for an answer, in milliseconds.
    pub timeout_ms: u64,
    /// The subnet's validators. Unless they choose ([`SubnetSpec::uid`]), they get the lowest UIDs.
    pub validators: Vec<ValidatorSpec>,
    /// The subnet's miners. Their UIDs follow the UIDs of the validators.
    pub miners: Vec<MinerSpec>,
}

/// A validator.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ValidatorSpec {
    /// The validator's name.
    pub name: String,
    /// The alpha that the validator's own coldkey has staked to its hotkey.
    #[serde(with = "as_text")]
    pub stake: Alpha,
    /// The TAO that the validator's own coldkey has staked to its hotkey on root.
    #[serde(default, with = "as_text")]
    pub root: Tao,
    /// The participant whose coldkey owns the hotkey; by default the participant with the neuron's name.
    pub coldkey: Option<String>,
    /// How the validator deviates from an honest validator.
    #[serde(default, with = "as_text")]
    pub policy: Policy<String>,
    /// A shell command that replaces the built-in neuron. Only networks of processes can run it. With the empty
    /// command, the neuron is registered and does nothing, in a simulation too.
    pub command: Option<String>,
    /// Whether this command runs a program of the official SDK, which needs an sr25519 hotkey. By default, the
    /// neuron gets one if its program opens the neuron's wallet.
    pub sdk: Option<bool>,
}

/// A miner.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MinerSpec {
    /// The miner's name.
    pub name: String,
    /// The alpha that the miner's own coldkey has staked to its hotkey.
    #[serde(default, with = "as_text")]
    pub stake: Alpha,
    /// The participant whose coldkey owns the hotkey; by default the participant with the neuron's name. To create
    /// sybils, give several miners the same coldkey.
    pub coldkey: Option<String>,
    /// The algorithm with which the miner answers (its *method*), and any deviations from the standard behavior.
    #[serde(default, with = "as_text")]
    pub policy: MinerPolicy,
    /// The block after which the miner pays for its registration. By default the miner is registered in the genesis.
    pub joins: Option<u64>,
    /// A shell command that replaces the built-in neuron. See [`ValidatorSpec::command`].
    pub command: Option<String>,
    /// Whether this command runs a program of the official SDK. See [`ValidatorSpec::sdk`].
    pub sdk: Option<bool>,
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
        }
    }
}

impl NetworkSpec {
    /// The neurons of all subnets.
    pub(super) fn members(&self) -> impl Iterator<Item = Member<'_>> {
        self.subnets.iter().flat_map(SubnetSpec::members)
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
pub(super) struct Member<'a> {
    pub(super) name: &'a str,
    pub(super) coldkey: Option<&'a str>,
    pub(super) stake: Alpha,
    /// Whether the neuron registers after the genesis.
    pub(super) joins: bool,
    /// Whether the neuron runs a command of its own instead of the built-in program.
    pub(super) has_command: bool,
    /// Whether the neuron has no program, because its command is empty.
    pub(super) is_idle: bool,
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
            questions: None,
            tempo: None,
            owner: "owner".to_owned(),
            tao: Tao::whole(5_000),
            shares_per_unit: None,
            alpha: Alpha::whole(4_000),
            started: true,
            params: ParamTexts::new(),
            timeout_ms: 750,
            validators: Vec::new(),
            miners: Vec::new(),
        }
    }

    /// Sets the number of blocks between two epochs.
    pub fn tempo(mut self, blocks: u16) -> SubnetSpec {
        self.tempo = Some(blocks);
        self
    }

    /// Sets the pool's reserves of TAO and alpha, in whole tokens.
    pub fn pool(mut self, tao: u64, alpha: u64) -> SubnetSpec {
        self.tao = Tao::whole(tao);
        self.alpha = Alpha::whole(alpha);
        self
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
        if let Some(path) = self.questions.as_ref().filter(|questions| tables::is_like_path(questions)) {
            let sentence = format!(
                "`{path}` looks like a path; pass the file's contents instead. If it really is a question, \
                 end it with \\n"
            );
            return Err(HarnessError::Questions(taonet_subnets::Error::Parse(sentence)));
        }
        AnyTask::of_subnet(&self.name, self.questions.as_deref()).map_err(HarnessError::Questions)
    }

    /// The subnet's validators, followed by its miners.
    pub(super) fn members(&self) -> impl Iterator<Item = Member<'_>> {
        let validators = self.validators.iter().map(ValidatorSpec::member);
        validators.chain(self.miners.iter().map(MinerSpec::member))
    }

    /// The names of all neurons: first those in the genesis, then those that register later.
    #[doc(hidden)]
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
            stake: Alpha::whole(alpha),
            root: Tao::ZERO,
            coldkey: None,
            policy: Policy::honest(),
            command: None,
            sdk: None,
        }
    }

    fn member(&self) -> Member<'_> {
        Member::new(&self.name, self.coldkey.as_deref(), self.stake, self.command.as_deref(), self.sdk)
    }
}

impl MinerSpec {
    /// A miner that answers with the named method of its subnet's task.
    pub fn new(name: impl Into<String>, method: impl Into<String>) -> MinerSpec {
        let stake = Alpha::ZERO;
        let policy = MinerPolicy::by(method);
        MinerSpec { name: name.into(), stake, coldkey: None, policy, joins: None, command: None, sdk: None }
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
        Member { joins: self.joins.is_some(), ..member }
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
        let genesis = self.unchecked_genesis().map_err(|refusal| *refusal.error)?;
        genesis.build()?;
        Ok(genesis)
    }

    /// The genesis, which the chain may still refuse.
    pub(crate) fn unchecked_genesis(&self) -> Result<Genesis, Refusal> {
        if !(1..=128).contains(&self.network.authorities) {
            return Err(HarnessError::Authorities(self.network.authorities).into());
        }
        self.check_limits()?;
        self.check_entries()?;

        // Start from the preset, and apply the settings of the network.
        let mut genesis = self.preset();
        genesis.timestamp_ms = START_MS;
        genesis.timing.slot_ms = self.network.slot_ms.unwrap_or(genesis.timing.slot_ms);
        genesis.params.extend(self.network.chain_params());
        genesis = self.under_runtime(genesis.with_revision(self.revision()?));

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
        Ok(genesis)
    }

    /// Applies `consensus`. Elected authorities get the same root stakes as in the development preset.
    fn add_election(&self, genesis: &mut Genesis) {
        let consensus = self.network.added().consensus.unwrap_or_default();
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
            Preset::Dev => dev,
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
        names.extend(self.accounts.iter().map(|account| account.name.as_str()));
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
            balances.insert(cold(&account.name)?, account.balance);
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
        let mut params = self.chain_params();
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
        Ok(GenesisSubnet {
            netuid,
            name: self.name.clone(),
            owner: self.coldkey_of(&self.owner)?,
            owner_hotkey: hot(&self.owner)?,
            tao: self.tao,
            alpha: self.alpha,
            started: self.started,
            params,
            neurons,
            stakes,
            history: self.shares_per_unit.map(history),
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

/// Deserializes amounts and policies from their text form. An amount may also be written as a number.
pub(crate) mod as_text {
    use super::{FromStr, fmt};
    use serde::{Deserialize, Deserializer, de};
    use taonet_chain::genesis::ParamText;

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T>(from: D) -> Result<T, D::Error>
    where
        T: FromStr,
        T::Err: fmt::Display,
    {
        ParamText::deserialize(from)?.0.parse().map_err(de::Error::custom)
    }
}
