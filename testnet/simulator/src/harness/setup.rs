//! The description of a network under test: plain data, the same for every way to run it.
//!
//! Rules:
//! 1. A description is complete: with its seed it gives the same genesis, keys and blocks everywhere.
//! 2. Participants have names, and the keys follow from the names ([`super::keys`]).
//! 3. Omitted fields have the values of a development network that is active from its first block.
//!
//! [`crate::scenario::read_setup`] reads one from a network file. Policies are strings;
//! [`taonet_subnets::neurons::policy`] lists them.

use serde::Deserialize;
use std::{fmt, str::FromStr};
use taonet_chain::genesis::{ParamText, ParamTexts};
use taonet_subnets::{
    ParseError,
    amount::{Alpha, Tao},
    neurons::{MinerPolicy, Policy, TraderPolicy, registry::AnyTask},
};

/// The parameters and the timing that a network starts from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Preset {
    /// A development network: four blocks a second, weights set openly and at any time, short tempos.
    #[default]
    Dev,
    /// The public network: twelve seconds a block, rate limits, commit-reveal weights, tempo 360. It is still marked as
    /// a development network, so that miners may listen on loopback.
    Mainnet,
    /// A development network at the pace of programs that use the official SDK ([`SDK_SLOT_MS`], [`SDK_TEMPO`]).
    Sdk,
}

/// Milliseconds between two blocks that suit programs of the official SDK: they look for a new block only every few
/// seconds.
pub const SDK_SLOT_MS: u64 = 1_000;

/// The blocks between two epochs that suit them: they set weights every hundred blocks.
pub const SDK_TEMPO: u16 = 100;

/// A network under test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setup {
    /// The default parameters and timing.
    pub preset: Preset,
    /// The seed. Networks that differ only in it have different challenges.
    pub seed: u64,
    /// The number of authorities, 1 to 128.
    pub authorities: u16,
    /// The least time between two blocks, in milliseconds.
    pub slot_ms: Option<u64>,
    /// Parameters of the network, by name.
    pub params: ParamTexts,
    /// Parameters with which all subnets start, by name.
    pub new_subnet: ParamTexts,
    /// Accounts with money, besides those of neurons and of development networks.
    pub accounts: Vec<AccountSetup>,
    /// The subnets; the first has netuid 1, the next 2, and so on.
    pub subnets: Vec<SubnetSetup>,
}

/// An account with money.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AccountSetup {
    /// Its name.
    pub name: String,
    /// Its free balance.
    #[serde(default = "default_balance", with = "as_text")]
    pub balance: Tao,
    /// The trades that it makes.
    #[serde(default)]
    pub trades: Vec<TradeSetup>,
}

/// Trades of an account on a subnet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TradeSetup {
    /// The name of the subnet.
    pub subnet: String,
    /// The neuron with which the alpha is staked; by default the first validator of the subnet.
    pub with: Option<String>,
    /// When it buys and sells, and how much.
    #[serde(with = "as_text")]
    pub policy: TraderPolicy,
}

/// A subnet.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SubnetSetup {
    /// Its name, which chooses its built-in task: `text`, `hear`, `see`, `health`, `see-hear`, or else `tour`.
    pub name: String,
    /// The questions of its validators, one in each line, instead of the built-in test set.
    pub questions: Option<String>,
    /// The number of blocks between two epochs.
    pub tempo: Option<u16>,
    /// Its owner. If this is one of its neurons, the hotkey of that neuron is the owner's hotkey.
    #[serde(default = "default_owner")]
    pub owner: String,
    /// The TAO in its pool.
    #[serde(default = "default_tao", with = "as_text")]
    pub tao: Tao,
    /// The alpha in its pool. The price is TAO divided by alpha.
    #[serde(default = "default_alpha", with = "as_text")]
    pub alpha: Alpha,
    /// The shares of one unit of its validators' stake, as if rounding had inflated them.
    pub shares_per_unit: Option<u64>,
    /// Whether it trades and emits from block 1 on.
    #[serde(default = "default_started")]
    pub started: bool,
    /// Its parameters, by name.
    #[serde(default)]
    pub params: ParamTexts,
    /// How long its validators wait for an answer, in milliseconds.
    #[serde(default = "default_timeout")]
    pub timeout_ms: u64,
    /// Its validators, which have the first uids.
    #[serde(default)]
    pub validators: Vec<ValidatorSetup>,
    /// Its miners, which have the next uids.
    #[serde(default)]
    pub miners: Vec<MinerSetup>,
}

/// A validator.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ValidatorSetup {
    /// Its name.
    pub name: String,
    /// The alpha that its coldkey staked to it.
    #[serde(with = "as_text")]
    pub stake: Alpha,
    /// The TAO that its coldkey staked to it on root.
    #[serde(default, with = "as_text")]
    pub root: Tao,
    /// The participant whose coldkey owns it; by default its own.
    pub coldkey: Option<String>,
    /// How it deviates from an honest validator.
    #[serde(default, with = "as_text")]
    pub policy: Policy<String>,
    /// A shell command that does its work instead; only networks of processes run it.
    pub command: Option<String>,
    /// Whether this command runs a program of the official SDK, which needs other keys. By default, `taonet` looks
    /// for `import bittensor` in the Python file that the command names.
    pub sdk: Option<bool>,
}

/// A miner.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MinerSetup {
    /// Its name.
    pub name: String,
    /// The alpha that its coldkey staked to it.
    #[serde(default, with = "as_text")]
    pub stake: Alpha,
    /// The participant whose coldkey owns it; by default its own. Sybils are miners with the same coldkey.
    pub coldkey: Option<String>,
    /// The method by which it works, and when it does.
    #[serde(default, with = "as_text")]
    pub policy: MinerPolicy,
    /// The block after which it registers and pays for it; by default it is registered from the beginning.
    pub joins: Option<u64>,
    /// A shell command that does its work instead; only networks of processes run it.
    pub command: Option<String>,
    /// Whether this command runs a program of the official SDK, as for validators.
    pub sdk: Option<bool>,
}

impl Default for Setup {
    fn default() -> Setup {
        Setup {
            preset: Preset::Dev,
            seed: 0,
            authorities: 4,
            slot_ms: None,
            params: ParamTexts::new(),
            new_subnet: ParamTexts::new(),
            accounts: Vec::new(),
            subnets: Vec::new(),
        }
    }
}

impl Setup {
    /// Whether a neuron is a custom program, which only processes can run.
    pub fn has_programs(&self) -> bool {
        self.subnets.iter().flat_map(SubnetSetup::members).any(|member| member.has_command)
    }

    /// The participant whose coldkey a name stands for: the owner of a neuron, if it has another name.
    pub(crate) fn owner<'a>(&'a self, name: &'a str) -> &'a str {
        let members = self.subnets.iter().flat_map(SubnetSetup::members);
        members.filter(|one| one.name == name).find_map(|one| one.coldkey).unwrap_or(name)
    }

    /// Whether a neuron is declared as a program of the official SDK.
    pub(super) fn uses_sdk(&self, name: &str) -> bool {
        self.subnets.iter().any(|subnet| {
            let validators = subnet.validators.iter().map(|one| (&one.name, &one.command, one.sdk));
            let mut all =
                validators.chain(subnet.miners.iter().map(|one| (&one.name, &one.command, one.sdk)));
            all.any(|(one, command, sdk)| sdk == Some(true) && command.is_some() && one == name)
        })
    }

    /// The position of a subnet; its netuid is one more.
    pub fn subnet(&self, name: &str) -> Option<usize> {
        self.subnets.iter().position(|subnet| subnet.name == name)
    }
}

impl AccountSetup {
    /// An account with a balance in whole TAO.
    pub fn new(name: impl Into<String>, tao: u64) -> AccountSetup {
        AccountSetup { name: name.into(), balance: Tao::whole(tao), trades: Vec::new() }
    }

    /// Adds trades on a subnet, with the first validator there.
    pub fn trades(mut self, subnet: impl Into<String>, policy: TraderPolicy) -> AccountSetup {
        self.trades.push(TradeSetup { subnet: subnet.into(), with: None, policy });
        self
    }
}

/// The common part of validators and miners.
#[derive(Clone, Copy)]
pub(super) struct Member<'a> {
    pub(super) name: &'a str,
    pub(super) coldkey: Option<&'a str>,
    pub(super) stake: Alpha,
    /// Whether it registers after the beginning.
    pub(super) joins: bool,
    pub(super) has_command: bool,
}

impl SubnetSetup {
    /// A started subnet without neurons, with the pool of a development network.
    pub fn named(name: impl Into<String>) -> SubnetSetup {
        SubnetSetup {
            name: name.into(),
            questions: None,
            tempo: None,
            owner: default_owner(),
            tao: default_tao(),
            shares_per_unit: None,
            alpha: default_alpha(),
            started: default_started(),
            params: ParamTexts::new(),
            timeout_ms: default_timeout(),
            validators: Vec::new(),
            miners: Vec::new(),
        }
    }

    /// Sets the number of blocks between two epochs.
    pub fn tempo(mut self, blocks: u16) -> SubnetSetup {
        self.tempo = Some(blocks);
        self
    }

    /// Sets the whole TAO and the whole alpha in the pool.
    pub fn pool(mut self, tao: u64, alpha: u64) -> SubnetSetup {
        (self.tao, self.alpha) = (Tao::whole(tao), Alpha::whole(alpha));
        self
    }

    /// Sets a parameter.
    pub fn param(mut self, name: impl Into<String>, value: impl fmt::Display) -> SubnetSetup {
        self.params.insert(name.into(), ParamText::from(value));
        self
    }

    /// Adds a validator.
    pub fn validator(mut self, validator: ValidatorSetup) -> SubnetSetup {
        self.validators.push(validator);
        self
    }

    /// Adds a miner.
    pub fn miner(mut self, miner: MinerSetup) -> SubnetSetup {
        self.miners.push(miner);
        self
    }

    /// Adds `count` miners with the coldkey of `name` and the same policy: `name-1`, `name-2`, …
    pub fn sybils(mut self, name: &str, count: u16, policy: &MinerPolicy) -> SubnetSetup {
        self.miners.extend((1..=count).map(|number| MinerSetup {
            coldkey: Some(name.to_owned()),
            policy: policy.clone(),
            ..MinerSetup::new(format!("{name}-{number}"), "")
        }));
        self
    }

    /// Its built-in task.
    pub(crate) fn task(&self) -> Result<AnyTask, super::HarnessError> {
        AnyTask::of_subnet(&self.name, self.questions.as_deref()).map_err(super::HarnessError::Questions)
    }

    /// Its validators, then its miners.
    pub(super) fn members(&self) -> impl Iterator<Item = Member<'_>> {
        let validators = self.validators.iter();
        let validators = validators.map(|one| (&one.name, &one.coldkey, one.stake, None, &one.command));
        let miners = self.miners.iter();
        let miners = miners.map(|one| (&one.name, &one.coldkey, one.stake, one.joins, &one.command));
        validators.chain(miners).map(|(name, coldkey, stake, joins, command)| {
            let (joins, has_command) = (joins.is_some(), command.is_some());
            Member { name, coldkey: coldkey.as_deref(), stake, joins, has_command }
        })
    }

    /// The names of its neurons by uid, followed by those that register later.
    pub(super) fn neurons(&self) -> impl Iterator<Item = &str> {
        let first = self.members().filter(|member| !member.joins);
        first.chain(self.members().filter(|member| member.joins)).map(|member| member.name)
    }
}

impl ValidatorSetup {
    /// An honest validator with a stake in whole alpha.
    pub fn new(name: impl Into<String>, alpha: u64) -> ValidatorSetup {
        let (stake, root) = (Alpha::whole(alpha), Tao::ZERO);
        let (coldkey, command, sdk) = (None, None, None);
        ValidatorSetup { name: name.into(), stake, root, coldkey, policy: Policy::honest(), command, sdk }
    }
}

impl MinerSetup {
    /// A miner that works by a method of its task.
    pub fn new(name: impl Into<String>, method: impl Into<String>) -> MinerSetup {
        let (stake, policy) = (Alpha::ZERO, MinerPolicy::by(method));
        MinerSetup { name: name.into(), stake, coldkey: None, policy, joins: None, command: None, sdk: None }
    }

    /// Sets the policy.
    ///
    /// # Errors
    /// The text is not a policy.
    pub fn policy(mut self, policy: &str) -> Result<MinerSetup, ParseError> {
        self.policy = policy.parse()?;
        Ok(self)
    }
}

/// The free balance of accounts and of participants.
pub(super) fn default_balance() -> Tao {
    Tao::whole(1_000)
}

fn default_owner() -> String {
    "owner".to_owned()
}

fn default_tao() -> Tao {
    Tao::whole(5_000)
}

fn default_alpha() -> Alpha {
    Alpha::whole(4_000)
}

fn default_started() -> bool {
    true
}

fn default_timeout() -> u64 {
    750
}

/// Values with a text form: amounts in whole units, which may also be numbers, and policies.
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
