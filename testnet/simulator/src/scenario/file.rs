//! The format of scenario files: TOML in which subnets, participants and nodes have names.
//!
//! ```toml
//! schema = 1
//! name = "two-honest"
//! about = "Two validators agree, and the better miner earns more."
//! seed = 7
//!
//! [time]
//! until = { epochs = 3 }
//!
//! [[subnet]]
//! name = "tour"
//! tempo = 20
//! validators = [{ name = "val-a", stake = "6000" }, { name = "val-b", stake = "4000" }]
//! miners = [{ name = "good", policy = "two-opt" }, { name = "poor", policy = "sweep" }]
//!
//! [[assert]]
//! expr = "incentive('good') > incentive('poor')"
//! ```
//!
//! Rules:
//! 1. Omitted values get the defaults of a development network. By default, trading and emission are enabled in every
//!    subnet from the first block.
//! 2. An unknown key or name is an error, also inside an assertion. The error gives the position and the most similar
//!    known name ([`mod@super::read`]).
//! 3. Nodes are called `n0`, `n1`, …; the authorities come first.
//! 4. The optional table `fails_if` describes one edit to the scenario file. With that edit, the scenario must fail.
//!    This proves that the assertions are not trivially true.
//! 5. A *network file* is a TOML file with only the keys that describe the network. With `setup = "FILE"`, a scenario
//!    takes its network from such a file.

use super::{document::Document, expr::Expr};
use crate::{
    HarnessError,
    network_file::{NetworkSpec, as_text},
    sim::Link,
};
use serde::{Deserialize, Deserializer, Serialize, de};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};
use taonet_chain::{
    genesis::ParamTexts,
    text::{places, shortened},
};
use taonet_subnets::amount::{Alpha, Tao};
use toml::Spanned;

/// The version of the format that this program reads.
pub(crate) const SCHEMA: u32 = 1;

/// A scenario.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// The version of the format: 1.
    pub schema: u32,
    /// The name of the scenario. The result files are named after the scenario.
    pub name: Spanned<String>,
    /// A short description.
    #[serde(default)]
    pub about: String,
    /// The network under test. The file has its keys beside the scenario's own.
    #[serde(skip)]
    pub setup: NetworkSpec,
    /// The backend, unless the command line chooses another one. If a neuron is a custom program, the default is
    /// `processes`.
    #[serde(default)]
    pub on: BackendKind,
    /// The duration.
    pub time: Duration,
    /// The actions and their times.
    #[serde(default, rename = "at")]
    pub actions: Vec<ScheduledAction>,
    /// The conditions that must hold.
    #[serde(default, rename = "assert")]
    pub assertions: Vec<Assertion>,
    /// The contents of the report.
    #[serde(default)]
    pub report: ReportSettings,
    /// An edit to this file. With that edit, the scenario must fail.
    pub fails_if: Option<Change>,
}

/// The backend of a scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BackendKind {
    /// One chain in this process. This backend is the fastest, but has no links or nodes that could fail.
    #[default]
    Sim,
    /// Several consensus nodes in this process, connected by a simulated network.
    Cluster,
    /// Real node processes.
    Processes,
}

/// The duration of a scenario.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Duration {
    /// The end of the scenario.
    pub until: Until,
}

/// When a scenario ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Until {
    /// After this block.
    Blocks(u64),
    /// After this many epochs of the first subnet.
    Epochs(u64),
}

/// An action and its time.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ScheduledAction {
    /// The action happens after this block.
    pub block: u64,
    /// The action.
    #[serde(rename = "do")]
    pub action: Action,
}

/// Something that can happen to a network.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Action {
    /// Only nodes of the same group stay connected. A node in no group is isolated.
    Partition(Vec<Vec<String>>),
    /// Ends any partition, and restores the initial settings of all links.
    Heal,
    /// A node stops as if by power loss.
    Crash(String),
    /// A crashed node starts again.
    Start(String),
    /// The link between two nodes gets new settings, in both directions.
    #[allow(missing_docs)]
    Link { from: String, to: String, link: Link },
    /// The sudo account sets a parameter of a subnet or of the network.
    SetParam {
        /// The name of the subnet; none for the network.
        #[serde(default)]
        subnet: Option<String>,
        /// The parameter's name.
        name: String,
        /// The parameter's value, written as on the command line.
        value: String,
    },
    /// The sudo account dissolves a subnet.
    Dissolve(String),
    /// Each of these nodes stakes the given TAO to its own key on the root subnet. The node then becomes a candidate in
    /// the election of authorities.
    #[serde(deserialize_with = "amounts", alias = "stand")]
    JoinAuthorities(BTreeMap<String, Tao>),
    /// The sudo account changes the consensus mode. From the next era on, authorities are elected by stake.
    StakeMode,
    /// These participants claim their root dividends from the first subnet.
    Claim(Vec<String>),
    /// A validator removes its own stake from root.
    LeaveRoot(String),
    /// A neuron of the first subnet makes another neuron its child key, and lends all its stake weight to that child.
    #[allow(missing_docs)]
    SetChild { parent: String, child: String },
    /// A neuron lowers its delegate take to 0.
    WaiveTake(String),
    /// A participant locks alpha for a neuron.
    Lock(AlphaAction),
    /// A neuron transfers alpha from its own stake to another participant.
    TransferStake(AlphaAction),
    /// Participants send calls. If the mempool refuses a call, the run ends with an error.
    Send(Requests),
    /// Like `Send`, but the run continues if the mempool refuses a call. For example, a scenario uses `Try` for calls
    /// that are signed with a stolen key.
    Try(Requests),
}

/// Two participants and an amount of the first subnet's alpha.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(missing_docs)]
pub struct AlphaAction {
    pub from: String,
    pub to: String,
    #[serde(with = "as_text")]
    pub alpha: Alpha,
}

/// A condition that must hold.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Assertion {
    /// The condition, in the language of [`super::expr`].
    pub expr: String,
    /// When the assertion is checked.
    #[serde(default)]
    pub when: When,
    /// An explanation for the report.
    #[serde(default)]
    pub about: String,
}

/// When an assertion is checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub enum When {
    /// After the last block.
    #[default]
    End,
    /// After every block.
    EveryBlock,
    /// After every epoch of any subnet.
    EveryEpoch,
    /// After this block.
    Block(u64),
}

/// The contents of a report.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ReportSettings {
    /// The names of the plots to show. If the list is empty, all plots are shown.
    pub plots: Vec<Spanned<String>>,
}

/// A change to a scenario file.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    /// The path of the value to change. A path joins keys and indices (from 0) with dots, such as
    /// `subnet.0.validators.1.policy`.
    pub path: String,
    /// The new value; if omitted, the old value is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<toml::Value>,
    /// Why the scenario must fail with this change.
    pub about: String,
}

/// Deserializes a table that maps names to TAO amounts. Each amount is written as a whole number or a string.
fn amounts<'de, D: Deserializer<'de>>(from: D) -> Result<BTreeMap<String, Tao>, D::Error> {
    let read = |(name, text): (String, taonet_chain::genesis::ParamText)| {
        Ok((name, text.0.parse().map_err(de::Error::custom)?))
    };
    ParamTexts::deserialize(from)?.into_iter().map(read).collect()
}

impl Scenario {
    /// Whether the scenario needs links or several nodes.
    pub fn needs_network(&self) -> bool {
        let has_faults = self.actions.iter().any(|scheduled| scheduled.action.is_fault());
        has_faults || self.setup.network.link != Link::default()
    }
}

impl Action {
    /// Whether the action changes nodes or links rather than the state of the chain.
    pub(crate) fn is_fault(&self) -> bool {
        use Action::{Crash, Heal, Link, Partition, Start};
        matches!(self, Partition(_) | Heal | Crash(_) | Start(_) | Link { .. })
    }
}

impl TryFrom<String> for When {
    type Error = String;

    fn try_from(text: String) -> Result<When, String> {
        let lower = text.trim().to_ascii_lowercase();
        match (lower.as_str(), lower.strip_prefix("block ").map(taonet_subnets::values::count)) {
            ("end", _) => Ok(When::End),
            ("every block", _) => Ok(When::EveryBlock),
            ("every epoch", _) => Ok(When::EveryEpoch),
            (_, Some(Ok(block))) => Ok(When::Block(block)),
            _ => Err(format!("invalid time `{text}`; use `end`, `every block`, `every epoch` or `block 60`")),
        }
    }
}

impl fmt::Display for When {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            When::End => f.write_str("end"),
            When::EveryBlock => f.write_str("every block"),
            When::EveryEpoch => f.write_str("every epoch"),
            When::Block(block) => write!(f, "block {block}"),
        }
    }
}

impl fmt::Display for BackendKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            BackendKind::Sim => "sim",
            BackendKind::Cluster => "cluster",
            BackendKind::Processes => "processes",
        })
    }
}

/// Maps the name of each sender to its requests, in sending order.
pub(crate) type Requests = BTreeMap<String, Vec<Request>>;

/// A call that a participant sends, in the notation of scenario files. Section 6 of `docs/spec/networks.md` describes
/// each request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[allow(missing_docs)]
pub enum Request {
    Transfer { to: String, tao: Amount },
    TransferAll(String),
    Tip(Amount),
    StakeOnRoot { hotkey: String, tao: Amount },
    LockOnRoot { hotkey: String, tao: Amount },
    GiveRootStake { to: String, hotkey: String, tao: Amount },
    UnstakeAll(String),
    MoveLock(String),
    AcceptLocks,
    Guard { daily: Option<Amount>, rescuer: Option<String> },
    Freeze(String),
    SwapColdkeyNow(String),
    AnnounceSwap(String),
    SwapColdkey { from: String, to: String },
    EnterSafeMode,
    LeaveSafeMode,
    HandOver(String),
    AcceptGovernance,
    SetGuardian(String),
    Propose(Vec<Request>),
    Aye(u32),
    Nay(u32),
    HotkeyAye(u32),
    HotkeyNay(u32),
    Withdraw(u32),
    Veto(u32),
    SetParam { subnet: Option<String>, name: String, value: String },
    SetAuthorities(Vec<String>),
    Dissolve(String),
    Remark(String),
    JoinRoot,
    Commit(String),
}

/// TAO, written as a whole number or as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Amount(#[serde(with = "as_text")] pub(super) Tao);

/// A scenario that has passed validation.
#[derive(Clone, Debug)]
pub struct Checked {
    /// The scenario.
    pub scenario: Scenario,
    /// The scenario's assertions as expressions, in order.
    pub expressions: Vec<Expr>,
    /// The scenario's file.
    pub file: Document,
}

impl HarnessError {
    /// An error at the byte offset `at` of the file's text.
    pub(super) fn at(text: &str, at: usize, sentence: impl Into<String>) -> HarnessError {
        let head = text.get(..at).unwrap_or(text);
        let line_start = head.rfind('\n').map_or(0, |newline| newline + 1);
        HarnessError::Scenario {
            line: places::line_at(text, head.len()),
            column: head[line_start..].chars().count() + 1,
            sentence: shortened(sentence.into()),
        }
    }

    /// An error at the value with this path.
    pub(crate) fn at_value(text: &str, path: &str, sentence: impl Into<String>) -> HarnessError {
        HarnessError::at(text, places::of(text, path).value, sentence)
    }
}

/// The names in a scenario. Each method checks one name, and its error suggests the right one.
pub(super) struct Names<'a> {
    subnets: BTreeSet<&'a str>,
    participants: BTreeSet<&'a str>,
    nodes: Vec<String>,
}

impl<'a> Names<'a> {
    pub(super) fn of(setup: &'a NetworkSpec) -> Names<'a> {
        let neurons = setup.subnets.iter().flat_map(|subnet| {
            let validators = subnet.validators.iter().map(|validator| &validator.name);
            validators.chain(subnet.miners.iter().map(|miner| &miner.name)).chain([&subnet.owner])
        });
        let accounts = setup.named_accounts().map(|account| &account.name);

        Names {
            subnets: setup.subnets.iter().map(|subnet| subnet.name.as_str()).collect(),
            participants: neurons.chain(accounts).map(String::as_str).collect(),
            nodes: (0..setup.network.authorities).map(|index| format!("n{index}")).collect(),
        }
    }

    pub(super) fn node(&self, name: &str) -> Result<(), String> {
        known("node", name, self.nodes.iter().map(String::as_str))
    }

    pub(super) fn subnet(&self, name: &str) -> Result<(), String> {
        known_in("subnet", name, &self.subnets)
    }

    pub(super) fn participant(&self, name: &str) -> Result<(), String> {
        known_in("neuron or account", name, &self.participants)
    }
}

/// Like [`known`], for names of which there can be thousands.
pub(super) fn known_in(what: &str, name: &str, names: &BTreeSet<&str>) -> Result<(), String> {
    if names.contains(name) { Ok(()) } else { known(what, name, names.iter().copied()) }
}

/// Checks that `name` is among `names`. The error suggests the most similar name, or lists the names.
pub(super) fn known<'n>(
    what: &str,
    name: &str,
    names: impl IntoIterator<Item = &'n str>,
) -> Result<(), String> {
    let names: Vec<&str> = names.into_iter().collect();
    if names.contains(&name) {
        return Ok(());
    }

    let hint = nearest(name, names.iter().copied()).map(|right| format!("did you mean `{right}`?"));
    let all = || format!("available: {}", crate::listed(names.iter().map(|name| format!("`{name}`"))));
    Err(format!("there is no {what} `{name}`; {}", hint.unwrap_or_else(all)))
}

/// The name that `wrong` is most likely a misspelling of, ignoring case. Of equally good names, the first is chosen.
///
/// From three letters on, `wrong` may be the beginning of a name, or differ by one edit: a letter that is added,
/// dropped, changed or swapped. From eight letters on, it may have one edit for every four letters.
pub fn nearest<'a>(wrong: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let letters = wrong.chars().count();
    let wrong = wrong.to_lowercase();
    let most_edits = if letters < 3 { 0 } else { (letters / 4).max(1) };

    // Each edit counts 2, so that a beginning, which counts 1, ranks between the same spelling and one edit.
    let distance = |name: &str| match strsim::osa_distance(&wrong, name) {
        1.. if most_edits > 0 && name.starts_with(&wrong) => Some(1),
        edits => (edits <= most_edits).then_some(2 * edits),
    };

    let near = names.into_iter().filter_map(|name| Some((distance(&name.to_lowercase())?, name)));
    near.min_by_key(|(distance, _)| *distance).map(|(_, name)| name)
}
