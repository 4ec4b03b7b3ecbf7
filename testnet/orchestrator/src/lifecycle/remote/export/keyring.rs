//! Replaces the keys of a network file, which anybody can derive from their names, with secret ones.
//!
//! Rules:
//! 1. The sudo account and everybody whom the file names get new keys, which are saved in [`FOLDER`].
//! 2. Placeholders, such as the neurons that fill gaps between UIDs, get keys that nobody keeps.
//! 3. The development accounts that the file does not name get nothing.

use crate::launch::plan::{invalid, key};
use serde::Serialize;
use std::{
    collections::{BTreeMap, btree_map::Entry},
    fs, io,
    path::{Path, PathBuf},
};
use taonet_api::secrets::save_key;
use taonet_chain::{AccountId, Genesis, Keypair, genesis::GenesisAccount, roles::payments::customer_key};
use taonet_simulator::network_file::{
    NetworkSpec,
    keys::{self, KeyName},
};
use taonet_subnets::amount::Tao;

/// The folder of the keys, within that of the network.
pub(super) const FOLDER: &str = "keys";

/// The balance of a node's account, from which it pays fees.
const NODE_BALANCE: Tao = Tao::whole(1_000);

#[derive(Serialize)]
pub(crate) struct ExportedKey {
    name: String,
    account: AccountId,
    file: PathBuf,
}

/// A key that takes the place of a public one.
pub(super) struct NewKey {
    pub(super) key: Keypair,
    /// The name of its file, if it is saved.
    pub(super) name: Option<String>,
}

/// The new keys, by the accounts that they replace.
pub(super) struct Keyring(BTreeMap<AccountId, NewKey>);

pub(super) fn new_key() -> io::Result<Keypair> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(|error| {
        io::Error::other(format!("failed to get random numbers from the system: {error}"))
    })?;
    Ok(Keypair::from_seed(seed))
}

impl Keyring {
    /// Makes the keys of everybody whom the description names.
    pub(super) fn new(setup: &NetworkSpec) -> io::Result<Keyring> {
        let mut keyring = Keyring(BTreeMap::new());
        for account in setup.named_accounts() {
            keyring.add(&account.name, KeyName::Cold)?;
        }

        for subnet in &setup.subnets {
            let validators = subnet.validators.iter().map(|validator| (&validator.name, &validator.coldkey));
            let miners = subnet.miners.iter().map(|miner| (&miner.name, &miner.coldkey));

            // An owner that is one of the neurons has that neuron's coldkey.
            let mut coldkeys = BTreeMap::from_iter(validators.chain(miners));
            coldkeys.entry(&subnet.owner).or_insert(&None);

            for (name, coldkey) in coldkeys {
                keyring.add(name, KeyName::Hot)?;
                keyring.add(coldkey.as_ref().unwrap_or(name), KeyName::Cold)?;
            }
        }
        Ok(keyring)
    }

    fn add(&mut self, name: &str, which: KeyName) -> io::Result<()> {
        let uri = keys::uri(name, which).ok_or_else(|| invalid(format!("invalid name `{name}`")))?;
        let old = key(&uri)?;

        let new = self.replacement(old.account())?;
        new.name = Some(match which {
            KeyName::Cold => format!("{name}.cold"),
            KeyName::Hot => format!("{name}.hot"),
        });

        // A neuron pays for answers from an account that it derives from its hotkey.
        if which == KeyName::Hot {
            let customer = NewKey { key: customer_key(&new.key), name: None };
            self.0.insert(customer_key(&old).account(), customer);
        }
        Ok(())
    }

    /// The key that replaces `old`. It is made at the first call.
    fn replacement(&mut self, old: AccountId) -> io::Result<&mut NewKey> {
        Ok(match self.0.entry(old) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(free) => free.insert(NewKey { key: new_key()?, name: None }),
        })
    }

    /// The key that replaces the one with this URI.
    pub(super) fn get(&self, uri: &str) -> Option<&NewKey> {
        self.0.get(&key(uri).ok()?.account())
    }

    /// Replaces every account of the description's genesis. `nodes` are the accounts of the new authorities.
    pub(super) fn replace_accounts(&mut self, genesis: &mut Genesis, nodes: &[AccountId]) -> io::Result<()> {
        self.replacement(genesis.sudo)?.name = Some("sudo".to_owned());

        // The nodes are kept apart, because `//Bob` is the key of n0, and may be a participant's coldkey too.
        let mut new_authorities = BTreeMap::new();
        for (authority, node) in genesis.authorities.iter_mut().zip(nodes) {
            new_authorities.insert(authority.account, *node);
            authority.account = *node;
        }

        let mut accounts = vec![&mut genesis.sudo];
        for stake in &mut genesis.root.stakes {
            if let Some(node) = new_authorities.get(&stake.hotkey) {
                stake.hotkey = *node;
                stake.coldkey = *node;
            } else {
                accounts.extend([&mut stake.hotkey, &mut stake.coldkey]);
            }
        }
        for subnet in &mut genesis.subnets {
            accounts.extend([&mut subnet.owner, &mut subnet.owner_hotkey]);
            accounts.extend(
                subnet.neurons.iter_mut().flat_map(|neuron| [&mut neuron.hotkey, &mut neuron.coldkey]),
            );
            accounts
                .extend(subnet.stakes.iter_mut().flat_map(|stake| [&mut stake.hotkey, &mut stake.coldkey]));
        }
        for account in accounts {
            *account = self.replacement(*account)?.key.account();
        }

        // An account that has no replacement by now plays no part in the network.
        let kept = genesis.accounts.iter().filter_map(|old| {
            let account = self.0.get(&old.account)?.key.account();
            Some(GenesisAccount { account, balance: old.balance })
        });
        let of_nodes = nodes.iter().map(|&account| GenesisAccount { account, balance: NODE_BALANCE });
        genesis.accounts = kept.chain(of_nodes).collect();
        Ok(())
    }

    /// Saves the keys that have a name.
    pub(super) fn write(&self, network: &Path) -> io::Result<Vec<ExportedKey>> {
        let folder = network.join(FOLDER);
        fs::create_dir(&folder)?;

        let by_name =
            BTreeMap::from_iter(self.0.values().filter_map(|new| Some((new.name.clone()?, &new.key))));
        let mut saved = Vec::new();
        for (name, key) in by_name {
            let file = folder.join(&name);
            save_key(&file, key)?;
            saved.push(ExportedKey { name, account: key.account(), file });
        }
        Ok(saved)
    }
}
