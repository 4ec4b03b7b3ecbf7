//! Collects the names of accounts: from the user's keys, the network, and the command line.

use crate::{
    cli::input::{
        keys,
        lookup::{self, record},
    },
    network::{
        plan::{self, Preset},
        record::Record,
        stored::names,
    },
};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId,
    genesis::{DEV_MINERS, DEV_VALIDATORS},
    keys::DEV_ACCOUNTS,
    ledger::governance::{DEPOSITS, HOLDERS},
};
use taonet_node::{cli::Global, config};
use taonet_simulator::explain;

/// An account with a name.
pub(super) struct Named {
    pub(super) name: String,
    pub(super) account: AccountId,
    /// The URI of the account's key; `None` if the key is in a file.
    pub(super) uri: Option<String>,
}

/// Reads the names. Also returns the URIs of the keys that the network uses.
pub(super) fn read(global: &Global, words: &[String]) -> (Vec<Named>, BTreeSet<String>) {
    let of_file = || {
        let options = lookup::from_environment(global.quiet)?;
        Some((plan::names_in_genesis(&options), options.is_localnet(), options.neurons().ok()?))
    };
    let of_record =
        |record: Record| (record.exact_names(), record.preset == Preset::Localnet.name(), record.neurons);
    let (uris, is_localnet, neurons) = record(global).map(of_record).or_else(of_file).unwrap_or_default();
    let mut taken = BTreeSet::new();
    let mut uris = names::with_neurons(uris, &neurons);
    uris.retain(|(name, _)| taken.insert(name.clone()));
    let funded = DEV_ACCOUNTS.iter().filter(|_| is_localnet).map(|uri| format!("{}{uri}", config::OF_SDK));
    let in_use = uris.iter().map(|(_, uri)| uri.clone()).chain(funded).collect();

    let plain = |name: &str, address: &str| {
        Some(Named { name: name.into(), account: address.parse().ok()?, uri: None })
    };
    let of_uri = |(name, uri): (String, String)| {
        Some(Named { name, account: config::parse_secret(&uri).ok()?.account(), uri: Some(uri) })
    };
    let (own, _) = keys::list().unwrap_or_default();
    let own = own.iter().filter_map(|key| plain(&key.name, &key.account));
    let hotkeys = neurons.iter().flat_map(|neuron| {
        let hotkey =
            move |name| Some(Named { uri: Some(names::hotkey_uri(neuron)), ..plain(name, &neuron.hotkey)? });
        names::of_neuron(neuron, &neurons).into_iter().filter_map(hotkey)
    });
    let dev = DEV_VALIDATORS.iter().map(|one| one.0).chain(DEV_MINERS.iter().map(|one| one.0));
    let dev = dev.map(|uri| (uri.trim_start_matches('/').to_owned(), uri.to_owned()));
    let others = uris.into_iter().chain(dev).chain(typed_uris(words)).filter_map(of_uri);
    let keyless = [("holders", HOLDERS), ("deposits", DEPOSITS)];
    let keyless = keyless.map(|(name, account)| Named { name: name.into(), account, uri: None });
    let mut taken = BTreeSet::new();
    (
        own.chain(hotkeys)
            .chain(others)
            .chain(keyless)
            .filter(|one| taken.insert(one.name.clone()))
            .collect(),
        in_use,
    )
}

/// The plain URIs on the command line, such as `//zoe`. Each URI serves as its own name. URIs with a seed or a password
/// are left out.
pub(super) fn typed_uris(words: &[String]) -> Vec<(String, String)> {
    let words = words.iter().flat_map(|word| word.split([',', '='])).map(str::trim);
    let uris = words.filter(|word| word.strip_prefix("//").is_some_and(keys::is_name));
    uris.map(|uri| (uri.to_owned(), uri.to_owned())).collect()
}

/// All names, as the table that explanations use.
pub(crate) fn table(global: &Global, words: &[String]) -> explain::Names {
    let mut names = explain::Names::default();
    read(global, words).0.iter().rev().for_each(|one| names.add(Some(one.account), &one.name));
    names
}
