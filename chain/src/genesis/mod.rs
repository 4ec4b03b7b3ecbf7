//! The genesis: a hand-written file that defines block 0.
//!
//! Rules:
//! 1. A genesis is plain data in TOML. Its hash identifies the network.
//! 2. The state of block 0 depends only on the genesis: the same genesis gives the same root everywhere.
//! 3. The issuance at block 0 is the sum of all balances, including those of subnet accounts.
//! 4. The error for an invalid genesis names the field, the reason, and what to do.
//! 5. There are three presets. [`Genesis::dev`] has a subnet that works from block 1. [`Genesis::mainnet`] has no
//!    subnets. [`Genesis::localnet`] equals the container image `subtensor-localnet`.
//! 6. A network can continue from the state of another network. The genesis then contains the old network's last height
//!    and the [`history`] of each subnet. These fields affect the genesis hash only if they are present.
//! 7. A *revision* is a version of the chain's rules. The presets have the newest revision and runtime. A genesis
//!    that names neither has the first of each, as stored chains do. The code that starts a new network calls
//!    [`Genesis::for_new_network`].
//!
//! This file has the format. `Genesis::from_toml` parses a file, and `Genesis::build` (`build.rs`) checks the values
//! and makes the state of block 0.
//!
//! The genesis hash is computed in `substrate_header` from the Borsh encoding of `Genesis`, so the order and the types
//! of all fields below are fixed. Fields with `borsh(skip)` are not exempt: `Genesis::history` adds some to the hash,
//! and the others enter the file and the hash as entries of the maps of parameters (`entries.rs`).

mod build;
pub mod dumps;
mod entries;
pub mod fork;
pub mod history;
mod localnet;
mod neurons;
pub(crate) mod param_text;
mod presets;
pub mod runtime;
pub mod spellings;

use crate::{
    GenesisError, NetworkKind,
    authority::{Authority, ConsensusMode},
    crypto::{AccountId, Domain, Hash},
    encoding::expect_serialized,
    extensions::substrate::extrinsic::header::{self, SubstrateHeader},
    ledger::params::{Limits, decimal},
    params::{revisions::Revision, runtimes::Runtime},
};
use borsh::BorshSerialize;
use fork::ForkRecord;
use serde::{Deserialize, Serialize, Serializer};
use std::{io, ops::Range};
use taonet_subnets::{
    amount::{Alpha, Tao},
    values,
};

pub use entries::{REVISION, RUNTIME, Spelled};
pub use history::{Continued, NeuronHistory, SubnetHistory};
pub use localnet::{LOCALNET_CHAIN_ID, LOCALNET_KEYS};
pub use param_text::{ParamText, ParamTexts};
#[cfg(test)]
pub(crate) use presets::DEV_NOMINATOR;
pub use presets::{DEV_MINERS, DEV_NETUID, DEV_VALIDATORS, DevOptions, MainnetOptions};

/// The initial configuration and state of a network. An amount in quotes, such as `"1.5"`, is in TAO or alpha. An
/// integer without quotes is in base units, such as RAO.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
// With `remote`, serde derives methods instead of its traits. These know nothing of `entries.rs`.
#[serde(deny_unknown_fields, remote = "Self")]
pub struct Genesis {
    /// The name of the network.
    pub id: String,
    /// Whether this is a development network, which allows development calls and axons with loopback addresses.
    #[serde(default)]
    pub dev: bool,
    /// The runtime, if the genesis names one. Without it, the network follows the first.
    #[serde(skip)]
    #[borsh(skip)]
    pub runtime: Option<&'static Runtime>,
    /// The revision, if the genesis names one. Without it, the network follows the first.
    #[serde(skip)]
    #[borsh(skip)]
    pub revision: Option<Revision>,
    /// The timestamp of block 0 in milliseconds since the Unix epoch. If it is 0, block 1 sets the starting time.
    #[serde(default)]
    pub timestamp_ms: u64,
    /// The height of the genesis; the first block is one higher. A height above 0 means that the network continues
    /// another network.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[borsh(skip)]
    pub height: u64,
    /// The sudo account, which governs the network.
    pub sudo: AccountId,
    /// How authorities are chosen.
    #[serde(default)]
    pub consensus: ConsensusMode,
    /// The slot time and the timeouts of consensus.
    pub timing: Timing,
    /// The block limits and the fee rate.
    #[serde(default)]
    pub limits: Limits,
    /// The authorities in the order in which they propose. In stake mode (see `consensus`), these accounts are the
    /// candidates in the first election, and need stake on root. A candidate that no coldkey owns becomes its own
    /// owner.
    pub authorities: Vec<GenesisAuthority>,
    /// Parameters of the network that differ from the defaults, and settings such as `substrate_hashes`.
    #[serde(default)]
    pub params: ParamTexts,
    /// Parameters of new subnets that differ from the defaults.
    #[serde(default)]
    pub new_subnet: ParamTexts,
    /// The root network.
    #[serde(default)]
    pub root: GenesisRoot,
    /// Accounts with a balance.
    #[serde(default)]
    pub accounts: Vec<GenesisAccount>,
    /// Subnets.
    #[serde(default)]
    pub subnets: Vec<GenesisSubnet>,
    /// The owner of root. By default, root has no owner. The genesis hash covers this field only if it is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[borsh(serialize_with = "if_set")]
    pub root_owner: Option<GenesisOwner>,
    /// The chain id of Ethereum transactions; 0 switches contracts off. By default only development networks have a
    /// chain id. The genesis hash covers this field only if it is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[borsh(serialize_with = "if_set")]
    pub chain_id: Option<u64>,
    /// What a fork knows about its source, besides `fork`.
    #[serde(skip)]
    #[borsh(skip)]
    pub source: ForkSource,
    /// The table `[fork]`; `None` if this is no fork, or a fork of version 0.1.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[borsh(skip)]
    pub fork: Option<ForkRecord>,
}

impl Serialize for Genesis {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Genesis::serialize(&self.with_entries(), serializer)
    }
}

/// A genesis that was just parsed, and whose parameters still have the entries.
#[derive(Deserialize)]
#[serde(transparent)]
struct Parsed(#[serde(with = "Genesis")] Genesis);

/// Facts about the network from which a fork was made.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ForkSource {
    /// The hash of the block after which the fork was made. [`Genesis::height`] is its number.
    pub block_hash: Option<String>,
    /// The forked subnet, if `--netuid` has chosen another one than the table `[fork]` names; otherwise 0.
    pub netuid: Spelled<u16>,
    /// The bar of the emission gate, with 64 fraction bits.
    pub gate_bar: Spelled<u128>,
    /// The RAO that had been burned, and still count as issued.
    pub burned_tao: Spelled<u64>,
}

/// What the emission had stored for a subnet on the network from which it was copied, in base units.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CopiedEmission {
    /// The TAO that waits to enter the pool.
    pub tao_reservoir: Spelled<u64>,
    /// The alpha that waits to enter the pool.
    pub alpha_reservoir: Spelled<u64>,
    /// All alpha that the subnet has set aside for its owner.
    pub owner_cut: Spelled<u64>,
    /// The alpha that the chain has bought. It is a part of the history's `other_alpha`.
    pub protocol_alpha: Spelled<u64>,
    /// The immature TAO from the subnet's creation, with 64 fraction bits.
    pub immature_funding: Spelled<u128>,
    /// The immature TAO from purchases, with 64 fraction bits.
    pub immature_purchases: Spelled<u128>,
    /// How much of `split_burn` that network gave to Gamma instead.
    pub split_gamma: Spelled<u64>,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// Encodes the value without Borsh's tag for options, and nothing for `None`. So a field that is not set leaves the
/// genesis hash as it was before the field existed.
fn if_set<W: io::Write>(field: &Option<impl BorshSerialize>, writer: &mut W) -> io::Result<()> {
    match field {
        Some(value) => BorshSerialize::serialize(value, writer),
        None => Ok(()),
    }
}

/// The owner of a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(missing_docs)]
pub struct GenesisOwner {
    pub coldkey: AccountId,
    pub hotkey: AccountId,
}

/// The slot time and the timeouts of consensus, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timing {
    /// The minimum time between a block and its parent.
    pub slot_ms: u64,
    /// The maximum time by which a proposal's timestamp may be ahead of the local clock.
    pub max_drift_ms: u64,
    /// The timeout for a proposal in round 0.
    pub propose_ms: u64,
    /// The prevote timeout and the precommit timeout in round 0.
    pub vote_ms: u64,
    /// The time that each further round adds to the timeouts.
    pub round_step_ms: u64,
    /// The longest timeout.
    pub max_timeout_ms: u64,
}

impl Timing {
    /// Four blocks a second.
    pub const DEV: Timing = Timing {
        slot_ms: 250,
        max_drift_ms: 5_000,
        propose_ms: 300,
        vote_ms: 150,
        round_step_ms: 100,
        max_timeout_ms: 5_000,
    };

    /// A block every twelve seconds. An absent proposer delays a block by about five seconds.
    pub const MAINNET: Timing = Timing {
        slot_ms: 12_000,
        max_drift_ms: 10_000,
        propose_ms: 3_000,
        vote_ms: 1_000,
        round_step_ms: 500,
        max_timeout_ms: 60_000,
    };
}

/// An authority of the first block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GenesisAuthority {
    /// Its account.
    pub account: AccountId,
    /// Its voting power. In stake mode, the voting power is the authority's root stake instead.
    #[serde(default = "one")]
    pub power: u64,
}

fn one() -> u64 {
    1
}

impl From<GenesisAuthority> for Authority {
    fn from(authority: GenesisAuthority) -> Authority {
        Authority { id: authority.account, power: authority.power }
    }
}

/// An account with a balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(missing_docs)]
pub struct GenesisAccount {
    pub account: AccountId,
    #[serde(serialize_with = "decimal")]
    pub balance: Tao,
}

/// The root network. TAO that is staked with a validator on root counts on all subnets.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct GenesisRoot {
    /// Its parameters.
    pub params: ParamTexts,
    /// The stakes on root. The hotkey of each stake must belong to a coldkey. This is already the case for neurons, for
    /// the owner hotkeys of subnets, and for authorities in stake mode. If a stake names the same account as hotkey and
    /// coldkey, that account becomes its own owner.
    pub stakes: Vec<GenesisRootStake>,
}

/// TAO staked on root.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(missing_docs)]
pub struct GenesisRootStake {
    pub hotkey: AccountId,
    pub coldkey: AccountId,
    #[serde(serialize_with = "decimal")]
    pub tao: Tao,
}

/// A subnet.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GenesisSubnet {
    /// Its number, above 0.
    pub netuid: u16,
    /// Its name.
    pub name: String,
    /// The coldkey of the owner.
    pub owner: AccountId,
    /// The hotkey of the owner.
    pub owner_hotkey: AccountId,
    /// The TAO in its pool.
    #[serde(serialize_with = "decimal")]
    pub tao: Tao,
    /// The alpha in its pool.
    #[serde(serialize_with = "decimal")]
    pub alpha: Alpha,
    /// Whether the subnet is started. A started subnet allows trading, and has emission from block 1 on.
    #[serde(default)]
    pub started: bool,
    /// Its parameters.
    #[serde(default)]
    pub params: ParamTexts,
    /// Its neurons, by UID.
    #[serde(default)]
    pub neurons: Vec<GenesisNeuron>,
    /// Its stakes.
    #[serde(default)]
    pub stakes: Vec<GenesisStake>,
    /// Its history on another network, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[borsh(skip)]
    pub history: Option<SubnetHistory>,
    /// The state of its emission on that network.
    #[serde(skip)]
    #[borsh(skip)]
    pub emission: CopiedEmission,
}

/// A neuron.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct GenesisNeuron {
    /// Its hotkey.
    pub hotkey: AccountId,
    /// The coldkey that owns the hotkey.
    pub coldkey: AccountId,
    /// Whether it has a validator permit from the start.
    #[serde(default)]
    pub permit: bool,
    /// Its history on another network, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[borsh(skip)]
    pub history: Option<NeuronHistory>,
}

/// Alpha staked on a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(missing_docs)]
pub struct GenesisStake {
    pub hotkey: AccountId,
    pub coldkey: AccountId,
    #[serde(serialize_with = "decimal")]
    pub alpha: Alpha,
}

impl Genesis {
    /// Reads a genesis file and checks it.
    ///
    /// # Errors
    /// The TOML is invalid, or a field has an invalid value. The error names the line or the field.
    pub fn from_toml(text: &str) -> Result<Genesis, GenesisError> {
        fork::check_whole(text)?;
        let Parsed(mut genesis) = runtime::read_toml(text, &["params"])
            .map_err(|(message, span)| syntax_error(text, message, span))?;

        // Building block 0 checks the values. An error names only a field, so the line is added here.
        let checked = genesis.take_entries().and_then(|()| genesis.build());
        checked.map_err(|error| GenesisError { line: line_of_field(text, &error.field), ..error })?;
        Ok(genesis)
    }

    /// Serializes the genesis as TOML, which [`Genesis::from_toml`] can read back.
    pub fn to_toml(&self) -> String {
        let text = expect_serialized(toml::to_string(self));
        if self.fork.is_some() { fork::between_marks(&text) } else { text }
    }

    /// The genesis hash, which identifies the network.
    pub fn hash(&self) -> Hash {
        let header = self.substrate_header();
        if self.has_substrate_hashes() { header.hash() } else { header.state_root }
    }

    /// The revision of the rules that the network follows.
    pub fn revision(&self) -> Revision {
        self.revision.unwrap_or(Revision::FIRST)
    }

    /// The same network under another revision of the rules.
    #[must_use]
    pub fn with_revision(mut self, revision: Revision) -> Genesis {
        // Stored chains of the first revision do not name it, and naming it would change their hash.
        self.revision = (revision != Revision::FIRST).then_some(revision);
        self
    }

    /// The same network under the revision that new networks get.
    #[must_use]
    pub fn with_newest_revision(self) -> Genesis {
        self.with_revision(Revision::LATEST)
    }

    /// Whether the ids of blocks are [in Substrate's form](crate::extrinsic::header).
    pub fn has_substrate_hashes(&self) -> bool {
        self.params.get(header::SETTING).is_some_and(|text| values::boolean(&text.0) == Ok(true))
    }

    /// The header that Substrate's tools read for the genesis. The state contains the genesis hash, so this header
    /// cannot contain the real state root. It has the hash of the genesis data instead.
    pub fn substrate_header(&self) -> SubstrateHeader {
        let hash = Hash::of_value(Domain::GENESIS, &self.as_hashed());
        let state_root =
            self.history().map_or(hash, |history| Hash::of_value(Domain::GENESIS, &(hash, history)));
        SubstrateHeader { parent: Hash::ZERO, number: self.height, state_root, extrinsics_root: Hash::ZERO }
    }

    /// The name of the network.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Whether this is a development network.
    pub fn is_dev(&self) -> bool {
        self.dev
    }

    /// The kind of network that this genesis starts. Governance can open or restrict it later.
    pub fn kind(&self) -> NetworkKind {
        let restrict_dev = self.params.get("restrict_dev").and_then(|text| values::boolean(&text.0).ok());
        NetworkKind::new(self.dev, restrict_dev == Some(true))
    }

    /// The slot time and the timeouts of consensus.
    pub fn timing(&self) -> Timing {
        self.timing
    }
}

/// The error for a file that cannot be parsed. `span` is the place in `text` at which the parser stopped.
fn syntax_error(text: &str, message: String, span: Option<Range<usize>>) -> GenesisError {
    let offset = span.and_then(|span| text.get(..span.start)).map(str::len);
    let line = offset.map(|offset| crate::text::places::line_at(text, offset));
    let sentence = message.trim_end_matches('.').replace('\n', "; ");

    let remedy = "Fix this line; for an example, see the genesis.toml that `taonet up` writes.";
    GenesisError { line, field: String::new(), sentence: crate::text::shortened(sentence), remedy }
}

/// The line of a field such as `subnets[0].tao`. The runtime and the revision may be at the top, or among `params`.
fn line_of_field(text: &str, field: &str) -> Option<usize> {
    let line_of = |path: &str| crate::text::places::line_of(text, path);
    match field.trim_prefix("params.") {
        key if key == RUNTIME || key == REVISION => {
            line_of(key).or_else(|| line_of(&format!("params.{key}")))
        }
        _ => line_of(&field.replace('[', ".").replace(']', "")),
    }
}
