//! Provides keys and funded accounts for `btcli` and for programs that use the official SDK (`bittensor`).
//!
//! The type of a neuron's keys is settled in steps. `stated` reads it from the description. `choose_keys` looks at the
//! programs' files for the rest, and changes the hotkeys in the records. `add_to` makes the same change in the genesis,
//! which was built with ed25519 keys. `key::account(uri)` is the ed25519 account, and `key::of_uri(uri, true)` the
//! sr25519 key.
//!
//! Rules:
//! 1. A neuron may run a user's own *custom program*. Such a neuron has a wallet ([`super::wallet`]).
//! 2. A neuron normally has ed25519 keys. A program that uses the SDK gets sr25519 keys instead, derived from the same
//!    URIs. The reason is that `Axon` and `Dendrite` accept only sr25519, and older SDK releases support no other key
//!    type. In both cases, the genesis registers the keys that the neuron actually uses.
//! 3. The description can declare `sdk = true` or `false`. Otherwise a neuron has the SDK's keys if its files import
//!    `bittensor` (`imports.rs`), or if the start does not wait for it. Any other program is *undecided*: it gets them
//!    if it opens its wallet.
//! 4. The SDK derives an sr25519 key from `//Alice`, whereas `taonet` derives an ed25519 key. These keys have different
//!    accounts, and the genesis gives both accounts the same balance. The other development URIs are treated in the
//!    same way.
//! 5. In a scenario, only the hotkey is sr25519. The coldkey stays ed25519, because the scenario runner signs with it.
//!    A scenario also omits the extra accounts of rule 4, so that real nodes and the simulator start with the same
//!    issuance.

use super::{imports, shim, wallet};
use crate::{
    base::key::{self, account},
    disk::records::{record::NeuronRecord, work::KeyType},
};
use std::{collections::BTreeMap, path::Path};
use taonet_chain::{AccountId, CallError, Genesis, genesis::GenesisAccount, keys::DEV_ACCOUNTS};
use taonet_simulator::network_file::NetworkSpec;

/// The port at which the SDK looks for a local network.
pub(crate) const PORT: u16 = 9944;

/// Returns `Some(true)` if a command is known to use the SDK, and `None` if that is undecided.
fn detect_sdk(command: &str, folder: &Path) -> Option<bool> {
    let uses_sdk = wallet::is_opened_by(command, folder)
        || imports::directly(command, folder)
        || imports::indirectly(command, folder);
    uses_sdk.then_some(true)
}

/// Whether a description gives a neuron the SDK's keys. `None` if the description alone does not decide that.
pub(crate) fn stated(sdk: Option<bool>, command: Option<&str>, is_awaited: bool) -> Option<bool> {
    if sdk.is_some() {
        return sdk;
    }

    // The start cannot watch a program that it does not run or does not wait for, so such a neuron gets the SDK's keys.
    let command = command?;
    (command.is_empty() || !is_awaited).then_some(true)
}

/// Sets `sdk` for every custom program in a description, where that can be decided. The programs start in `folder`.
pub(crate) fn declared(mut setup: NetworkSpec, folder: &Path) -> NetworkSpec {
    let declare = |sdk: &mut Option<bool>, command: Option<&str>, is_awaited| {
        *sdk = stated(*sdk, command, is_awaited).or_else(|| detect_sdk(command?, folder));
    };

    for subnet in &mut setup.subnets {
        for validator in &mut subnet.validators {
            declare(&mut validator.sdk, validator.command.as_deref(), true);
        }

        for miner in &mut subnet.miners {
            let is_awaited = miner.is_awaited();
            declare(&mut miner.sdk, miner.command.as_deref(), is_awaited);
        }
    }
    setup
}

/// Gives sr25519 keys to the neurons whose programs use the SDK. In a scenario their coldkeys stay ed25519, because the
/// scenario runner signs with them.
pub(crate) fn choose_keys(all: &mut [NeuronRecord], in_scenario: bool) -> Result<(), String> {
    let mut replaced = BTreeMap::new();
    for neuron in all.iter_mut() {
        let Some(program) = neuron.work.command() else {
            if std::mem::take(&mut neuron.key_type) == KeyType::Sr25519 {
                return Err(format!("{} has `sdk = true` but no custom program", neuron.name));
            }
            continue;
        };

        if neuron.key_type == KeyType::Unstated {
            neuron.key_type = detect_sdk(program, &neuron.workdir).into();
        }
        let of_sdk = neuron.has_sdk_key();
        neuron.sdk_coldkey = of_sdk && !in_scenario;

        let new = key::of_uri(&neuron.uri, of_sdk).map_err(|error| error.to_string())?.account.to_string();
        let old = std::mem::replace(&mut neuron.hotkey, new.clone());
        if old != new {
            replaced.insert(old, new);
        }
    }

    // A validator's policy can name other neurons by their hotkeys, so replace the old hotkeys in all policies.
    for policy in all.iter_mut().filter_map(|neuron| neuron.work.behavior_mut()?.policy.as_mut()) {
        let words = policy.split(|character: char| !character.is_ascii_alphanumeric());
        let named: Vec<_> = words.filter_map(|word| replaced.get_key_value(word)).collect();
        for (old, new) in named {
            *policy = policy.replace(old, new);
        }
    }

    // Neurons with the same URI are meant to share a hotkey, so they need the same type of key.
    let without_sdk = all.iter().rev().filter(|neuron| !neuron.has_sdk_key());
    let without_sdk = BTreeMap::from_iter(without_sdk.map(|neuron| (&neuron.uri, neuron)));
    for neuron in all.iter().filter(|neuron| neuron.has_sdk_key()) {
        if let Some(other) = without_sdk.get(&neuron.uri) {
            return Err(format!(
                "{} uses the official SDK and {} does not, so they cannot share a hotkey",
                neuron.name, other.name
            ));
        }
    }
    Ok(())
}

/// Funds the sr25519 versions of the development accounts, and registers the sr25519 keys of the neurons that use the
/// SDK in place of their ed25519 keys.
pub(crate) fn add_to(
    genesis: &mut Genesis,
    neurons: &[NeuronRecord],
    in_scenario: bool,
) -> Result<(), taonet_chain::KeyError> {
    let mut copies = Vec::new();
    let mut changes = Vec::new();
    if !in_scenario {
        for uri in DEV_ACCOUNTS {
            copies.push((account(uri)?, key::of_uri(uri, true)?.account));
        }
    }

    for neuron in neurons.iter().filter(|neuron| neuron.has_sdk_key()) {
        let old = Keys { hot: account(&neuron.uri)?, cold: account(&neuron.coldkey_uri)? };
        let cold = key::of_uri(&neuron.coldkey_uri, neuron.sdk_coldkey)?.account;
        copies.push((old.cold, cold));
        changes.push((old, Keys { hot: key::of_uri(&neuron.uri, true)?.account, cold }));
    }

    change_keys(genesis, &changes);
    copy_balances(genesis, &copies);
    Ok(())
}

/// The hotkey and the coldkey of a neuron.
pub(crate) struct Keys {
    pub(crate) hot: AccountId,
    pub(crate) cold: AccountId,
}

/// Replaces each old hotkey everywhere in the genesis. Wherever it is paired with its old coldkey, also replaces the
/// coldkey. Nominators keep their coldkeys.
pub(crate) fn change_keys(genesis: &mut Genesis, changes: &[(Keys, Keys)]) {
    // The first change of a hotkey counts.
    let by_hotkey = BTreeMap::from_iter(changes.iter().rev().map(|(old, new)| (old.hot, (old, new))));
    let change = |hotkey: &mut AccountId, coldkey: &mut AccountId| {
        if let Some((old, new)) = by_hotkey.get(hotkey) {
            *hotkey = new.hot;
            *coldkey = if *coldkey == old.cold { new.cold } else { *coldkey };
        }
    };

    if let Some(record) = &mut genesis.fork {
        for (old, new) in changes {
            record.change_hotkey(&old.hot, &new.hot);
        }
    }

    for stake in &mut genesis.root.stakes {
        change(&mut stake.hotkey, &mut stake.coldkey);
    }

    for subnet in &mut genesis.subnets {
        change(&mut subnet.owner_hotkey, &mut subnet.owner);
        for neuron in &mut subnet.neurons {
            change(&mut neuron.hotkey, &mut neuron.coldkey);
        }
        for stake in &mut subnet.stakes {
            change(&mut stake.hotkey, &mut stake.coldkey);
        }
        for link in subnet.history.iter_mut().flat_map(|history| &mut history.children) {
            change(&mut link.parent, &mut link.coldkey);
            link.child = by_hotkey.get(&link.child).map_or(link.child, |(_, new)| new.hot);
        }
    }
}

/// For each pair, gives the second account the same balance as the first, unless it has one.
fn copy_balances(genesis: &mut Genesis, copies: &[(AccountId, AccountId)]) {
    let mut balances =
        BTreeMap::from_iter(genesis.accounts.iter().map(|entry| (entry.account, entry.balance)));
    for &(from, account) in copies {
        if let (Some(&balance), None) = (balances.get(&from), balances.get(&account)) {
            balances.insert(account, balance);
            genesis.accounts.push(GenesisAccount { account, balance });
        }
    }
}

/// Returns a remedy if a program's log shows that the SDK ran without the shim.
pub(crate) fn remedy(log: &str) -> Option<String> {
    // These are the words of the shim's `taonet_versions.py`.
    if log.contains("is too old for mainnet") {
        return Some("upgrade the SDK, or start a new network with `runtime = 425` in its file".to_owned());
    }

    let refusal = CallError::TimelockNeedsShim;
    let signs = ["checkip.amazonaws.com", "ExternalIPNotFound", refusal.name(), refusal.sentence()];
    let lacks_shim = signs.iter().any(|words| log.contains(words));
    lacks_shim.then(|| format!("the program ran without taonet's shim. {}", shim::HOW_TO_LOAD))
}
