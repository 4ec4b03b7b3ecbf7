//! Caches the account behind each name of a network, because deriving thousands of keys takes seconds.
//!
//! The cache file has a line for each [`Named`]: 64 hex digits of the public key, the name, a tab, and the URI. Its
//! last line is a hash of the names from which it was made. If those have changed, the file is made again.

use super::names;
use crate::{
    base::{NetworkDir, key},
    disk::records::record::{NetworkRecord, NeuronRecord, NodeRecord},
};
use std::{
    collections::{HashMap, HashSet},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    path::Path,
};
use taonet_api::secrets;
use taonet_chain::{AccountId, DevOptions};
use taonet_support::files;

/// An account with a name.
#[derive(Clone, Copy, PartialEq)]
pub struct Named<'a> {
    /// The public key in hexadecimal.
    pub key: &'a str,
    pub name: &'a str,
    /// The URI of the account's key; `None` if the key is in a file.
    pub uri: Option<&'a str>,
}

impl Named<'_> {
    pub fn line(account: AccountId, name: &str, uri: &str) -> String {
        format!("{}{name}\t{uri}\n", hex::encode(account.0))
    }

    pub fn parse(line: &str) -> Option<Named<'_>> {
        let (key, rest) = line.split_at_checked(64)?;
        let (name, uri) = rest.split_once('\t')?;
        Some(Named { key, name, uri: (!uri.is_empty()).then_some(uri) })
    }

    pub fn account(self) -> Option<AccountId> {
        secrets::hex_bytes(self.key).map(AccountId)
    }
}

/// Formats the cache lines for pairs of a name and a URI. Keys in the old lines `earlier` are reused.
pub fn lines(names: &[(String, String)], earlier: &str) -> String {
    let cached: HashMap<_, _> =
        earlier.lines().filter_map(Named::parse).map(|named| (named.uri, named)).collect();
    let mut taken = HashSet::new();
    let mut text = String::new();

    for (name, uri) in names {
        // If a name occurs twice, the first one counts.
        if !taken.insert(name) {
            continue;
        }

        if let Some(named) = cached.get(&Some(uri.as_str())) {
            text += &format!("{}{name}\t{uri}\n", named.key);
        } else if let Some(account) = account(uri) {
            text += &Named::line(account, name, uri);
        }
    }
    text
}

/// The lines for the hotkeys of these neurons.
pub fn hotkey_lines(neurons: &[NeuronRecord]) -> String {
    let mut text = String::new();
    for neuron in neurons {
        let line = |name| Some(Named::line(neuron.hotkey.parse().ok()?, name, &names::hotkey_uri(neuron)));
        text.extend(names::of_neuron(neuron, neurons).into_iter().filter_map(line));
    }
    text
}

pub fn account(uri: &str) -> Option<AccountId> {
    if !names::is_development(uri) {
        return Some(secrets::parse_secret(uri).ok()?.account());
    }

    // A prefix on the URI selects the SDK's sr25519 key.
    let path = uri.trim_start_matches(secrets::OF_SDK);
    Some(key::of_uri(path.trim_end(), path != uri).ok()?.account)
}

/// The name that the file in a network's folder has for an account. No key is derived, so this is always quick.
pub(crate) fn stored_name(dir: &Path, account: &AccountId) -> Option<String> {
    let text = files::read_own(&NetworkDir::at(dir).account_cache()).ok()?;
    let key = hex::encode(account.0);
    text.lines().filter_map(Named::parse).find(|named| named.key == key).map(|named| named.name.to_owned())
}

/// The lines for the nodes `n0`, `n1`, … of a description.
pub fn numbered_node_lines(count: u16) -> String {
    lines(
        &Vec::from_iter((0..count).map(|index| (format!("n{index}"), DevOptions::authority_uri(index)))),
        "",
    )
}

impl NetworkRecord {
    /// The lines for the accounts of the network's nodes.
    pub fn node_lines(&self) -> String {
        let line = |node: &NodeRecord| Some(Named::line(node.authority.parse().ok()?, &node.name, &node.uri));
        self.nodes.iter().filter_map(line).collect()
    }

    /// The cache lines for the network's names. Updates the cache file if it is out of date.
    pub fn named_accounts(&self) -> String {
        let read = |file: &Path| files::read_own(file).unwrap_or_default();
        let source = (read(&self.folder().names()), names::with_neurons(Vec::new(), &self.neurons));
        let hash = format!("{:016x}\n", BuildHasherDefault::<DefaultHasher>::new().hash_one(source));

        let earlier = read(&self.folder().account_cache());
        if earlier.ends_with(&hash) {
            return earlier;
        }

        let text = lines(&names::with_neurons(self.exact_names(), &self.neurons), &earlier) + &hash;
        // Without the file, the next command only takes longer.
        let _ = files::replace(&self.folder().account_cache(), text.as_bytes());
        text
    }
}
