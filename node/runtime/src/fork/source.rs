//! What is known about the network from which a subnet is forked: its runtime, and the values that have been fetched.
//!
//! Reading a value never waits for the network. If the value has not been fetched yet, the read returns nothing and
//! records the key in [`Source::missing`]. The caller then fetches those keys and runs again. Problems are recorded in
//! the same way, and [`Source::check`] reports them together.
//!
//! Rules:
//! 1. The fork follows the newest of taonet's runtimes that is not newer than the source's. A source that has the
//!    emission gate gets at least the first runtime with the gate, because that is nearer to it.
//! 2. An item must have the keys and the type that [`crate::storage`] declares for it. Otherwise the fork fails.
//! 3. An absent value is the default that the source's metadata gives.
//! 4. A source that is older than the fork's runtime may lack the items of newer rules ([`Source::has_newer`]).
//! 5. A value that cannot be read fails the fork, unless it is another subnet's ([`Source::about`]).
//! 6. If the source is older than taonet's newest runtime and an item is missing or different, the fork fails at once,
//!    because only a later block can help.
//!
//! The callers are `convert` in `fork.rs` and `read` in `check.rs`. After each run they call `check_age` and `check`,
//! and take `missing`. That is why the reading methods take `&self` and still write to cells.
//!
//! The reading methods build on each other. `stored` gives the raw bytes, `bytes` adds the item's default, `find`
//! decodes, and `get` replaces `None` by the default of the type. A `None` from `find` can mean that the value is
//! absent, not fetched yet or unreadable, or that the item differs. Only the first can occur in the run that
//! succeeds, apart from the unreadable values of other subnets.

use super::{effect::Effect, harmless::is_harmless, schema::Schema};
use crate::{ApiError, metadata::cached, storage};
use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
    ops::RangeInclusive,
};
use taonet_api::ErrorName;
use taonet_chain::{
    Code, Genesis, Timing,
    extrinsic::{
        Edition,
        codec::{Decode, DecodeAll, Encode},
    },
    params::{ROOT, runtimes::Runtime},
};

/// Mainnet's first runtime with the emission gate.
const FIRST_WITH_GATE: u32 = 440;

/// The item in which a node of taonet names its runtime. Its `spec_version` counts the versions of its metadata
/// instead.
const OWN_RUNTIME: &str = "Taonet.Runtime";

/// The pallets whose items can change what a subnet pays.
const ECONOMY: [&str; 4] = ["SubtensorModule", "Swap", "AlphaAssets", "Commitments"];

/// A fork lists at most this many pallets and items that taonet does not know.
const MAX_UNKNOWN: usize = 1_000;

/// A note on what the fork has changed or left out. Notes are sorted by subnet, then by text.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Note {
    /// The subnet that it is about. Notes about the whole network are filed under root.
    pub(super) netuid: u16,
    pub(super) sentence: String,
    /// Which results can differ because of the change.
    pub(super) effect: Effect,
}

/// The network that is forked. An item is named `Pallet.Item`, or only `Item` in the pallet `SubtensorModule`.
pub(super) struct Source {
    spec_version: u32,
    schema: Schema,
    /// The schemas of this program: that of the first runtime, and that of the newest.
    own: [Schema; 2],
    /// The values that have been fetched, by their raw keys.
    pub(super) values: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The keys that were requested but are not fetched yet.
    pub(super) missing: RefCell<BTreeSet<Vec<u8>>>,
    /// The items that were requested, each with how it differs from this program's.
    used: RefCell<BTreeMap<String, Option<&'static str>>>,
    /// The items that have a value which cannot be read.
    unreadable: RefCell<BTreeSet<String>>,
    /// What the fork has changed or left out so far.
    pub(super) notes: RefCell<BTreeSet<Note>>,
    /// The subnet that is forked.
    pub(super) forked: Cell<u16>,
    /// The subnet whose values are being read, if it is not the forked one.
    other: Cell<Option<u16>>,
    /// The incomplete genesis of a conversion that has failed.
    pub(super) draft: Cell<Option<Genesis>>,
}

/// The name of an item with its pallet, which is `SubtensorModule` by default.
fn full_name(name: &str) -> String {
    if name.contains('.') { name.to_owned() } else { format!("SubtensorModule.{name}") }
}

fn incompatible(sentence: String) -> ApiError {
    let remedy = format!(
        "The source network's runtime is too old or too new. The newest runtime that taonet knows is {}.",
        Runtime::LATEST.number
    );
    ApiError::named(Code::Unknown, ErrorName::OtherForm, sentence, &remedy)
}

impl Source {
    /// A source of which no value is known yet.
    pub(super) fn new(spec_version: u32, encoded_metadata: &[u8]) -> Result<Source, ApiError> {
        let read = |bytes: &[u8]| {
            Schema::read(bytes).map_err(|error| {
                incompatible(format!("failed to read the source network's metadata: {error}"))
            })
        };

        let schema = read(encoded_metadata)?;
        let own_of = |edition| read(&cached(14, Timing::DEV.slot_ms, edition).unwrap_or_default());
        let own = [own_of(Edition::Short)?, own_of(Edition::Runtime608)?];

        Ok(Source {
            spec_version,
            schema,
            own,
            values: BTreeMap::new(),
            missing: RefCell::default(),
            used: RefCell::default(),
            unreadable: RefCell::default(),
            notes: RefCell::default(),
            forked: Cell::default(),
            other: Cell::default(),
            draft: Cell::default(),
        })
    }

    /// Whether the source is a network of taonet.
    pub(super) fn is_taonet(&self) -> bool {
        // taonet's versions are below all of subtensor's that can be forked, or are a runtime's number times 1,000.
        let is_of_subtensor = (Runtime::FIRST.number.into()..608_000).contains(&self.spec_version);
        !is_of_subtensor && self.schema.has("Taonet.Governance")
    }

    /// Subtensor's number for the source's runtime; `None` if it is not known yet.
    pub(super) fn version(&self) -> Option<u32> {
        if !self.is_taonet() {
            Some(self.spec_version)
        } else if self.schema.has(OWN_RUNTIME) {
            self.find::<u16>(OWN_RUNTIME, &()).map(u32::from)
        } else {
            Some(Runtime::FIRST.number.into())
        }
    }

    /// The runtime that the fork follows.
    pub(super) fn runtime(&self) -> &'static Runtime {
        let version = self.version().unwrap_or_default();
        let older = Runtime::up_to(version);
        let with_gate = Runtime::ALL.iter().find(|runtime| runtime.emission_gate);
        if version >= FIRST_WITH_GATE && !older.emission_gate { with_gate.unwrap_or(older) } else { older }
    }

    /// Whether to read an item that only some runtimes have. `rule` says whether the fork's runtime needs it. If the
    /// source is older than that runtime, the item is read only if it exists.
    pub(super) fn has_newer(&self, rule: impl Fn(&Runtime) -> bool, name: &str) -> bool {
        let runtime = self.runtime();
        rule(runtime) && (self.version() >= Some(runtime.number.into()) || self.has(name))
    }

    /// Whether an item that the fork can do without can be read. Adds a note if the source has it with another type.
    pub(super) fn has_optional(&self, name: &str) -> bool {
        let Some(difference) = self.difference(&full_name(name)) else { return true };
        if self.has(name) {
            self.note(
                ROOT,
                Effect::Nothing,
                format!("{name} {difference} in the source; the fork uses the default."),
            );
        }
        false
    }

    /// How the source's item differs from this program's, as the end of a sentence; `None` if it does not.
    fn difference(&self, name: &str) -> Option<&'static str> {
        let [first, newest] = &self.own;
        let own = if newest.has(name) { newest } else { first };
        own.difference(&self.schema, name)
    }

    /// Whether the source has an item.
    pub(super) fn has(&self, name: &str) -> bool {
        self.schema.has(&full_name(name))
    }

    /// The source's pallets, and the items of its economy, that this program does not know and that may matter.
    pub(super) fn unknown(&self) -> Vec<String> {
        let pallet_of = |name: &str| name.split('.').next().unwrap_or_default().to_owned();
        let pallets: BTreeSet<String> = self.own.iter().flat_map(Schema::names).map(pallet_of).collect();
        // The names come from another node and are shown to the user.
        let is_printable =
            |name: &&str| name.len() <= 128 && name.bytes().all(|byte| byte.is_ascii_graphic());

        let mut unknown = BTreeSet::new();
        for name in self.schema.names().filter(is_printable) {
            if self.own.iter().any(|own| own.has(name)) || is_harmless(name) {
                continue;
            }

            let pallet = pallet_of(name);
            if ECONOMY.contains(&pallet.as_str()) {
                unknown.insert(name.trim_start_matches("SubtensorModule.").to_owned());
            } else if !pallets.contains(&pallet) {
                unknown.insert(format!("{pallet}.*"));
            }
        }

        unknown.into_iter().take(MAX_UNKNOWN).collect()
    }

    /// The items that were requested since the last check and are missing or different, as clauses.
    fn differences(&self) -> Vec<String> {
        self.used.borrow().iter().filter_map(|(name, wrong)| Some(format!("{name} {}", (*wrong)?))).collect()
    }

    /// Fails if the source is an older subtensor whose storage lacks a requested item, or has it with another type.
    pub(super) fn check_age(&self) -> Result<(), ApiError> {
        let version = self.spec_version;
        let wrong = self.differences().join("; ");
        if wrong.is_empty() || self.is_taonet() || version >= Runtime::LATEST.number.into() {
            return Ok(());
        }

        Err(ApiError {
            remedy: "Specify a later block with --block, or use a network with a newer runtime.".to_owned(),
            ..incompatible(format!(
                "that block has runtime {version}, whose storage layout is too old to fork: {wrong}"
            ))
        })
    }

    /// Fails if an item that was requested since the last check is missing, has another type, or has a value that
    /// cannot be read.
    pub(super) fn check(&self) -> Result<(), ApiError> {
        let mut wrong = self.differences();
        self.used.take();
        wrong.extend(
            self.unreadable.take().iter().map(|name| format!("{name} has a value that taonet cannot read")),
        );

        if wrong.is_empty() {
            Ok(())
        } else {
            Err(incompatible(format!(
                "the source network's storage has an unexpected layout: {}",
                wrong.join("; ")
            )))
        }
    }

    /// Calls `read`, which reads values of subnet `netuid`. Unless that is the forked subnet, a value that cannot be
    /// read only causes a note, and does not fail the fork.
    pub(super) fn about<T>(&self, netuid: u16, read: impl FnOnce() -> T) -> T {
        let outer = self.other.replace((netuid != self.forked.get()).then_some(netuid));
        let result = read();
        self.other.set(outer);
        result
    }

    /// Records that a value of an item cannot be used. This fails the fork, except within [`Source::about`] for another
    /// subnet.
    pub(super) fn refuse(&self, name: &str) {
        if let Some(netuid) = self.other.get() {
            self.note_on(netuid, Effect::of_item(name), format!("skipped an unreadable value of {name}"));
        } else {
            self.unreadable.borrow_mut().insert(full_name(name));
        }
    }

    /// Records what the fork changes or leaves out. `netuid` gives the sentence its place in the list.
    pub(super) fn note(&self, netuid: u16, effect: Effect, sentence: String) {
        self.notes.borrow_mut().insert(Note { netuid, sentence, effect });
    }

    /// Like [`Source::note`], and begins the sentence with the subnet; with `None`, with the network.
    pub(super) fn note_on(&self, netuid: impl Into<Option<u16>>, effect: Effect, clause: impl Display) {
        match netuid.into() {
            Some(netuid) => self.note(netuid, effect, format!("Subnet {netuid}: {clause}.")),
            None => self.note(ROOT, effect, format!("The network: {clause}.")),
        }
    }

    /// Notes that the fork has another value than the source.
    pub(super) fn note_change<T: Display>(
        &self,
        netuid: impl Into<Option<u16>>,
        effect: Effect,
        what: &str,
        theirs: T,
        own: T,
    ) {
        self.note_on(netuid, effect, format!("{what} is {theirs} on the source, but {own} in the fork"));
    }

    /// Clamps the source's value to `range`, with a note if that changes it.
    pub(super) fn clamp<T: Copy + Display + Ord>(
        &self,
        netuid: impl Into<Option<u16>>,
        effect: Effect,
        what: &str,
        theirs: T,
        range: RangeInclusive<T>,
    ) -> T {
        let own = theirs.clamp(*range.start(), *range.end());
        if own != theirs {
            self.note_change(netuid, effect, what, theirs, own);
        }
        own
    }

    /// A counter that this program does not declare, and that has the keys of the item `beside`. It is 0 if the source
    /// lacks it.
    pub(super) fn counter(&self, name: &str, beside: &str, key: &impl Encode) -> u64 {
        self.undeclared(name, beside, key).unwrap_or(0)
    }

    /// A single value that this program does not declare; `None` if the source lacks it, or if it is not known yet.
    pub(super) fn setting<V: Decode>(&self, name: &str) -> Option<V> {
        self.undeclared(name, "TotalStake", &())
    }

    /// Like [`Source::find`], for an item that has the keys of the item `beside` of `SubtensorModule`.
    fn undeclared<V: Decode>(&self, name: &str, beside: &str, key: &impl Encode) -> Option<V> {
        let name = full_name(name);
        if !self.schema.have_same_keys(&name, &full_name(beside)) {
            let difference = self.has(&name).then_some("has different keys");
            self.used.borrow_mut().insert(name, difference);
            return None;
        }

        // Only declared items have raw keys. So build the key of `beside`, and replace its prefix.
        let (pallet, item) = name.split_once('.')?;
        let mut raw = storage::raw_key("SubtensorModule", beside, &key.encode());
        let prefix = storage::raw_prefix(pallet, item);
        raw[..prefix.len()].copy_from_slice(&prefix);
        self.decode(&name, self.fetched(raw)?.or_else(|| self.schema.default_of(&name))?)
    }

    fn decode<V: Decode>(&self, name: &str, mut bytes: &[u8]) -> Option<V> {
        V::decode_all(&mut bytes).map_err(|_| self.refuse(name)).ok()
    }

    /// The encoded value of a key; `Some(None)` if it is absent. `None` if it is not fetched yet, or if the source
    /// lacks the item or has it with other types.
    pub(super) fn stored(&self, name: &str, key: &impl Encode) -> Option<Option<&[u8]>> {
        self.stored_at(&full_name(name), &key.encode())
    }

    fn stored_at(&self, name: &str, key: &[u8]) -> Option<Option<&[u8]>> {
        // An item that differs from taonet's declaration is not read. `check` reports it.
        let difference = || self.difference(name);
        if self.used.borrow_mut().entry(name.to_owned()).or_insert_with(difference).is_some() {
            return None;
        }

        let (pallet, item) = name.split_once('.')?;
        self.fetched(storage::raw_key(pallet, item, key))
    }

    /// The value of a raw key, in the form of [`Source::stored`]. Records the key if it has not been fetched.
    fn fetched(&self, raw: Vec<u8>) -> Option<Option<&[u8]>> {
        let value = self.values.get(&raw);
        if value.is_none() {
            self.missing.borrow_mut().insert(raw);
        }
        value.map(Option::as_deref)
    }

    /// An encoded value, or the item's default; `None` if there is neither, or if it is not known yet.
    pub(super) fn bytes(&self, name: &str, key: &impl Encode) -> Option<&[u8]> {
        self.stored(name, key)?.or_else(|| self.schema.default_of(&full_name(name)))
    }

    /// A value, or the item's default; `None` if there is neither, or if it is not known yet.
    pub(super) fn find<V: Decode>(&self, name: &str, key: &impl Encode) -> Option<V> {
        self.decode(name, self.bytes(name, key)?)
    }

    /// A value of an item that has a default. Until the value is fetched, this returns the default of its type.
    pub(super) fn get<V: Decode + Default>(&self, name: &str, key: &impl Encode) -> V {
        self.find(name, key).unwrap_or_default()
    }

    /// Like [`Source::find`], for an item of a rule; `None` if the fork or the source lacks the rule.
    pub(super) fn find_if<V: Decode>(
        &self,
        rule: fn(&Runtime) -> bool,
        name: &str,
        key: &impl Encode,
    ) -> Option<V> {
        if self.has_newer(rule, name) { self.find(name, key) } else { None }
    }
}
