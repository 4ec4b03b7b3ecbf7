//! Provides funded accounts, a wallet and environment variables for `btcli` and for programs that use the official SDK
//! (`bittensor`).
//!
//! Rules:
//! 1. A neuron may run a user's own *custom program*. The folder of such a neuron doubles as a wallet in the SDK's
//!    format. The folder has the unencrypted files `coldkey`, `coldkeypub.txt` and `hotkeys/default`, with mode 0600.
//!    The SDK's wallet path is the folder of the network.
//! 2. A neuron normally has ed25519 keys. A program that uses the SDK gets sr25519 keys instead, derived from the same
//!    URIs. The reason is that `Axon` and `Dendrite` accept only sr25519, and older SDK releases support no other key
//!    type. In both cases, the genesis registers the keys that the neuron actually uses.
//! 3. The network description can declare `sdk = true` for a program. Without this setting, a program is assumed to
//!    use the SDK if its command names a Python file that imports `bittensor`.
//! 4. The SDK derives an sr25519 key from `//Alice`, whereas `taonet` derives an ed25519 key. These keys have different
//!    accounts, and the genesis gives both accounts the same balance. The other development URIs are treated in the
//!    same way.
//! 5. In a scenario, only the hotkey is sr25519. The coldkey stays ed25519, because the scenario runner signs with it.
//!    A scenario also omits the extra accounts of rule 4, so that real nodes and the simulator start with the same
//!    issuance.

use super::record::{NeuronRecord, Record};
use serde_json::json;
use std::{
    ffi::OsString,
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::Path,
};
use taonet_chain::{
    AccountId, Genesis, Keypair, Sr25519Keypair, genesis::GenesisAccount, keys::DEV_ACCOUNTS,
};
use taonet_simulator::harness::NetworkSpec;

/// The port at which the SDK looks for a local network.
pub(super) const PORT: u16 = 9944;

/// The address on which the programs listen.
const LOCALHOST: &str = "127.0.0.1";

/// The account of a URI, and its secret key as wallets store it.
fn key(uri: &str, of_sdk: bool) -> Result<(AccountId, Vec<u8>), taonet_chain::Error> {
    if of_sdk {
        return Sr25519Keypair::from_uri(uri).map(|key| (key.account(), key.secret().to_vec()));
    }
    Keypair::from_uri(uri).map(|key| (key.account(), key.seed().to_vec()))
}

/// The ed25519 account of a URI, which is the account that `taonet` uses.
pub(super) fn account(uri: &str) -> Result<AccountId, taonet_chain::Error> {
    Ok(key(uri, false)?.0)
}

/// Whether a command names a Python file that imports the SDK, as in `python miner.py` or `python -m neurons.miner`.
fn imports_sdk(command: &str, folder: &Path) -> bool {
    let imports = |line: &str| {
        let line = line.trim_start();
        line.starts_with("import bittensor") || line.starts_with("from bittensor")
    };
    let files = command.split_whitespace().flat_map(|word| [word.to_owned(), word.replace('.', "/") + ".py"]);
    let texts = files
        .filter(|file| file.ends_with(".py"))
        .filter_map(|file| taonet_node::files::read(&folder.join(file)).ok());
    texts.into_iter().any(|text| text.lines().any(imports))
}

/// Sets `sdk` for every custom program in a description (rule 3). The programs start in `folder`.
pub(super) fn declared(mut setup: NetworkSpec, folder: &Path) -> NetworkSpec {
    for subnet in &mut setup.subnets {
        let validators = subnet.validators.iter_mut().map(|one| (&one.command, &mut one.sdk));
        for (command, sdk) in
            validators.chain(subnet.miners.iter_mut().map(|one| (&one.command, &mut one.sdk)))
        {
            *sdk = sdk.or_else(|| Some(imports_sdk(command.as_ref()?, folder)));
        }
    }
    setup
}

/// Chooses ed25519 or sr25519 keys for each neuron (rules 2, 3 and 5).
pub(super) fn choose_keys(all: &mut [NeuronRecord], in_scenario: bool) -> Result<(), String> {
    for index in 0..all.len() {
        let neuron = &mut all[index];
        let Some(program) = &neuron.program else {
            if neuron.sdk.take() == Some(true) {
                return Err(format!("{} has `sdk = true` but no custom program", neuron.name));
            }
            continue;
        };
        let of_sdk = neuron.sdk.unwrap_or_else(|| imports_sdk(program, &neuron.workdir));
        (neuron.sdk, neuron.sdk_coldkey) = (Some(of_sdk), of_sdk && !in_scenario);
        let new = key(&neuron.uri, of_sdk).map_err(|error| error.to_string())?.0.to_string();
        let old = std::mem::replace(&mut neuron.hotkey, new.clone());
        // A validator's policy can name other neurons by their hotkeys, so replace the old hotkey in all policies.
        for policy in all.iter_mut().filter_map(|other| other.policy.as_mut()) {
            *policy = policy.replace(&old, &new);
        }
    }
    for one in all.iter().filter(|one| one.sdk == Some(true)) {
        if let Some(other) = all.iter().find(|other| other.uri == one.uri && other.sdk != one.sdk) {
            let (one, other) = (&one.name, &other.name);
            return Err(format!(
                "{one} uses the official SDK and {other} does not, so they cannot share a hotkey"
            ));
        }
    }
    Ok(())
}

/// Adds the sr25519 accounts of rule 4 to the genesis, and registers the sr25519 keys of the neurons that use the SDK.
pub(super) fn add_to(
    genesis: &mut Genesis,
    neurons: &[NeuronRecord],
    in_scenario: bool,
) -> Result<(), taonet_chain::Error> {
    for uri in DEV_ACCOUNTS.into_iter().filter(|_| !in_scenario) {
        copy_balance(genesis, account(uri)?, key(uri, true)?.0);
    }
    for neuron in neurons.iter().filter(|neuron| neuron.sdk == Some(true)) {
        let hotkeys = (account(&neuron.uri)?, key(&neuron.uri, true)?.0);
        let coldkeys = (account(&neuron.coldkey_uri)?, key(&neuron.coldkey_uri, neuron.sdk_coldkey)?.0);
        change_keys(genesis, hotkeys, coldkeys);
        copy_balance(genesis, coldkeys.0, coldkeys.1);
    }
    Ok(())
}

/// Replaces a hotkey everywhere in the genesis. Wherever the hotkey is paired with `old_coldkey`, also replaces the
/// coldkey. Nominators keep their coldkeys.
pub(super) fn change_keys(
    genesis: &mut Genesis,
    (old_hotkey, new_hotkey): (AccountId, AccountId),
    (old_coldkey, new_coldkey): (AccountId, AccountId),
) {
    let change = |hotkey: &mut AccountId, coldkey: &mut AccountId| {
        if *hotkey == old_hotkey {
            *hotkey = new_hotkey;
            *coldkey = if *coldkey == old_coldkey { new_coldkey } else { *coldkey };
        }
    };
    genesis.root.stakes.iter_mut().for_each(|stake| change(&mut stake.hotkey, &mut stake.coldkey));
    for subnet in &mut genesis.subnets {
        change(&mut subnet.owner_hotkey, &mut subnet.owner);
        subnet.neurons.iter_mut().for_each(|neuron| change(&mut neuron.hotkey, &mut neuron.coldkey));
        subnet.stakes.iter_mut().for_each(|stake| change(&mut stake.hotkey, &mut stake.coldkey));
        for link in subnet.history.iter_mut().flat_map(|history| &mut history.children) {
            change(&mut link.parent, &mut link.coldkey);
            link.child = if link.child == old_hotkey { new_hotkey } else { link.child };
        }
    }
}

/// Gives a new account the same balance as the account `from`.
fn copy_balance(genesis: &mut Genesis, from: AccountId, account: AccountId) {
    let find = |wanted| genesis.accounts.iter().find(|one| one.account == wanted);
    if let (Some(&GenesisAccount { balance, .. }), None) = (find(from), find(account)) {
        genesis.accounts.push(GenesisAccount { account, balance });
    }
}

/// Writes the wallet of a neuron into its folder.
pub(super) fn write_wallet(dir: &Path, neuron: &NeuronRecord) -> io::Result<()> {
    let write = |name: &str, value: &serde_json::Value| {
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(dir.join(name))?;
        file.write_all(value.to_string().as_bytes())
    };
    fs::create_dir(dir.join("hotkeys"))?;
    let coldkey = ("coldkey", &neuron.coldkey_uri, neuron.sdk_coldkey);
    for (name, uri, of_sdk) in [coldkey, (HOTKEY_FILE, &neuron.uri, neuron.sdk == Some(true))] {
        let (account, secret) =
            key(uri, of_sdk).map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
        let public = format!("0x{}", hex::encode(account.0));
        let mut value =
            json!({ "accountId": public, "publicKey": public, "ss58Address": account.to_string() });
        if !of_sdk {
            // Type 0 is ed25519. Omit the field for sr25519 keys, because older SDK releases refuse a key file with
            // this field.
            value["cryptoType"] = json!(0);
        }
        if name == "coldkey" {
            write("coldkeypub.txt", &value)?;
        }
        value["privateKey"] = json!(format!("0x{}", hex::encode(secret)));
        write(name, &value)?;
    }
    Ok(())
}

/// Returns a remedy if a program's log shows that the SDK could not reach the internet.
pub(super) fn remedy(log: &str) -> Option<&'static str> {
    ["checkip.amazonaws.com", "ExternalIPNotFound"].iter().any(|words| log.contains(words)).then_some(
        "the SDK asks the internet for the address of this computer; to run without internet, add the file \
         offline/sitecustomize.py, as shown in docs/book/bring-your-subnet.md",
    )
}

/// The path of the hotkey's file inside a wallet.
pub(super) const HOTKEY_FILE: &str = "hotkeys/default";

/// The environment variables that configure btcli and the SDK. Some settings have several names, to cover all SDK
/// releases.
pub(super) fn environment(network: &Record, neuron: &NeuronRecord) -> Vec<(&'static str, OsString)> {
    let endpoint = network.nodes.iter().find_map(|node| node.substrate.clone()).unwrap_or_default();
    let endpoints =
        ["BT_NETWORK", "BT_SUBTENSOR_NETWORK", "BT_SUBTENSOR_CHAIN_ENDPOINT", "BT_CHAIN_ENDPOINT"];
    let mut all: Vec<(&str, OsString)> =
        endpoints.into_iter().map(|name| (name, endpoint.clone().into())).collect();
    all.extend([
        ("BT_WALLET_PATH", network.dir.clone().into()),
        ("BT_WALLET", neuron.name.clone().into()),
        ("BT_WALLET_NAME", neuron.name.clone().into()),
        ("BT_WALLET_HOTKEY", "default".into()),
        ("BT_AXON_IP", LOCALHOST.into()),
        ("BT_AXON_EXTERNAL_IP", LOCALHOST.into()),
        ("BT_LOGGING_LOGGING_DIR", network.dir.join(&neuron.name).into()),
        // Without this variable, newer releases ignore a program's command-line arguments and their defaults.
        ("BT_NO_PARSE_CLI_ARGS", "false".into()),
        ("BT_NETUID", neuron.netuid.to_string().into()),
        ("NETUID", neuron.netuid.to_string().into()),
    ]);
    all.extend(neuron.axon_port.map(|port| ("BT_AXON_PORT", port.to_string().into())));
    all
}
