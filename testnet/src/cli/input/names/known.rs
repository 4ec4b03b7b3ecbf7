//! Collects the names of accounts: from the user's keys, the network, and the command line.

use crate::{
    cli::input::{
        keys,
        lookup::{self, record},
    },
    network::{
        plan::{self, Preset},
        record::NetworkRecord,
        stored::{
            accounts::{Named, lines},
            names,
        },
    },
};
use std::{collections::HashSet, time::Instant};
use taonet_chain::{
    genesis::{DEV_MINERS, DEV_VALIDATORS},
    keys::DEV_ACCOUNTS,
    ledger::governance::{DEPOSITS, HOLDERS},
};
use taonet_node::{cli::Global, config};
use taonet_simulator::{explain, scenario::file::nearest};

/// A [`Named`] that owns its texts.
#[derive(Clone, PartialEq)]
pub(super) struct Name {
    pub(super) key: String,
    pub(super) name: String,
    pub(super) uri: Option<String>,
}

impl From<Named<'_>> for Name {
    fn from(Named { key, name, uri }: Named<'_>) -> Name {
        Name { key: key.to_owned(), name: name.to_owned(), uri: uri.map(str::to_owned) }
    }
}

/// The names that a command has read or learned. A name can stand several times, and only its first place counts.
#[derive(Default)]
pub(super) struct Known {
    all: Vec<Name>,
    /// The URIs of the keys that the network uses.
    pub(super) in_use: Vec<String>,
    pub(super) read_at: Option<Instant>,
}

impl Known {
    pub(super) fn find(&self, is_wanted: impl Fn(&Name) -> bool) -> Option<Name> {
        let counts = |one: &Name| self.all.iter().find(|first| first.name == one.name) == Some(one);
        self.all.iter().find(|one| is_wanted(one) && counts(one)).cloned()
    }

    /// Another name that `wrong` may be a misspelling of. A known URI needs no slashes.
    pub(super) fn nearest(&self, wrong: &str) -> Option<String> {
        let names = self.all.iter().map(|one| one.name.trim_start_matches('/'));
        nearest(wrong, names.filter(|name| *name != wrong)).map(str::to_owned)
    }

    pub(super) fn add(&mut self, lines: &str) -> &[Name] {
        let old = self.all.len();
        self.all.extend(lines.lines().filter_map(Named::parse).map(Name::from));
        &self.all[old..]
    }

    /// Adds the names that are new since the last call.
    pub(super) fn read(&mut self, global: &Global, words: &[String]) {
        let Lines { first, network, last, is_localnet } = Lines::read(global, words);
        if self.read_at.replace(Instant::now()).is_some() {
            let old: HashSet<&str> = self.all.iter().map(|one| one.name.as_str()).collect();
            let is_new = |line: &&str| Named::parse(line).is_some_and(|one| !old.contains(one.name));
            let new: String = [first, network, last].concat().split_inclusive('\n').filter(is_new).collect();
            self.add(&new);
            return;
        }
        self.add(&first);
        self.in_use = self.add(&network).iter().filter_map(|one| one.uri.clone()).collect();
        self.add(&last);
        if is_localnet {
            self.in_use.extend(DEV_ACCOUNTS.map(|uri| format!("{}{uri}", config::OF_SDK)));
        }
    }
}

/// The lines of all names, in the order in which they count.
struct Lines {
    /// The user's keys, and the hotkeys of the neurons.
    first: String,
    network: String,
    /// The neurons of development networks, typed URIs, and accounts without a key.
    last: String,
    is_localnet: bool,
}

impl Lines {
    fn read(global: &Global, words: &[String]) -> Lines {
        let of_file = || {
            let options = lookup::from_environment(global.quiet)?;
            let neurons = options.neurons().ok()?;
            let uris = names::with_neurons(plan::names_in_genesis(&options), &neurons);
            Some((lines(&uris, ""), options.is_localnet(), neurons))
        };
        let of_record =
            |one: NetworkRecord| (one.named_accounts(), one.preset == Preset::Localnet.name(), one.neurons);
        let (network, is_localnet, neurons) =
            record(global).map(of_record).or_else(of_file).unwrap_or_default();
        let line = |address: &str, name, uri: &str| Some(Named::line(address.parse().ok()?, name, uri));
        let (own, _) = keys::list().unwrap_or_default();
        let mut first: String = own.iter().filter_map(|key| line(&key.account, &key.name, "")).collect();
        for neuron in &neurons {
            let hotkey = |name| line(&neuron.hotkey, name, &names::hotkey_uri(neuron));
            first.extend(names::of_neuron(neuron, &neurons).into_iter().filter_map(hotkey));
        }
        let dev = DEV_VALIDATORS.iter().map(|one| one.0).chain(DEV_MINERS.iter().map(|one| one.0));
        let dev = dev.map(|uri| (uri.trim_start_matches('/').to_owned(), uri.to_owned()));
        let mut last = lines(&Vec::from_iter(dev.chain(typed_uris(words))), "");
        last.extend([Named::line(HOLDERS, "holders", ""), Named::line(DEPOSITS, "deposits", "")]);
        Lines { first, network, last, is_localnet }
    }
}

/// Whether this is a miner of the subnet `tour`, whose name every network knows, on a network of other neurons.
pub(super) fn is_only_of_tour(global: &Global, name: &str) -> bool {
    let is_of_tour = |name: &str| DEV_MINERS.iter().any(|one| one.0.trim_start_matches('/') == name);
    let has_others = |record: NetworkRecord| {
        !record.neurons.is_empty() && !record.neurons.iter().any(|one| is_of_tour(&one.name))
    };
    is_of_tour(name) && record(global).is_some_and(has_others)
}

/// All names, as the table that explanations use.
pub(crate) fn table(global: &Global, words: &[String]) -> explain::Names {
    let Lines { first, network, last, .. } = Lines::read(global, words);
    let text = [first, network, last].concat();
    let mut taken = HashSet::new();
    let mut table = explain::Names::default();
    let all = Vec::from_iter(text.lines().filter_map(Named::parse).filter(|one| taken.insert(one.name)));
    all.iter().rev().for_each(|one| table.add(one.account(), one.name));
    table
}

/// The plain URIs on the command line, such as `//zoe`. Each URI serves as its own name. URIs with a seed or a password
/// are left out.
pub(super) fn typed_uris(words: &[String]) -> Vec<(String, String)> {
    let words = words.iter().flat_map(|word| word.split([',', '='])).map(str::trim);
    let uris = words.filter(|word| word.strip_prefix("//").is_some_and(keys::is_name));
    uris.map(|uri| (uri.to_owned(), uri.to_owned())).collect()
}
