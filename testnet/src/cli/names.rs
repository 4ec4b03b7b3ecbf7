//! The names of accounts, neurons and subnets, the same on every screen and in every argument.
//!
//! Rules:
//! 1. Names come from the user's keys, the network's neurons, the development accounts, and the plain URIs (`//zoe`)
//!    that transactions on this network have used. The first name of an account is shown, and all are accepted.
//! 2. A name stands for one account. An account whose name is taken is shown by its address.
//! 3. Wherever a netuid or a UID is accepted, so is the name of the subnet or the neuron.
//! 4. A command talks to one network, so its names are read when the first one is needed. A command that keeps running
//!    reads them again when it meets an account without a name, at most once a second.
//! 5. Any owner can give a subnet any name, and anybody can sign for a development key. So a command that uses such a
//!    name signs only on a development network.
//! 6. A network that has no record on this computer gets its names from the network file in `TAONET_SETUP`.

use super::{keys, networks, scenario::files, ui::CliError};
use crate::network::{
    plan,
    record::{Home, Record},
};
use clap::{Arg, Command};
use std::{
    any::TypeId,
    env,
    sync::{
        Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Instant,
};
use taonet_chain::{
    AccountId, CallError, Keypair,
    genesis::{DEV_MINERS, DEV_VALIDATORS},
    ledger::governance::{DEPOSITS, HOLDERS},
};
use taonet_node::{
    ApiError, Client,
    cli::Global,
    client::BlockingClient,
    proto::Status,
    roles::{self, RoleArgs},
};
use taonet_simulator::explain::Names;

/// The options that choose the network.
static GLOBAL: OnceLock<Global> = OnceLock::new();
/// The names, and when they were last read.
static KNOWN: Mutex<(Vec<&Named>, Option<Instant>)> = Mutex::new((Vec::new(), None));
/// Whether a subnet was named before the network was known.
static UNRESOLVED: AtomicBool = AtomicBool::new(false);
/// The error for the first name of this command that rule 5 is about.
static UNTRUSTED: OnceLock<ApiError> = OnceLock::new();

/// An account with a name.
pub(super) struct Named {
    name: String,
    pub(super) account: AccountId,
    /// The URI of its key, unless the key is in a file or belongs to the official SDK.
    pub(super) uri: Option<String>,
}

/// Chooses the network. Returns whether the command line must be parsed again, because it names a subnet.
pub(super) fn use_network(global: &Global) -> bool {
    GLOBAL.get_or_init(|| global.clone());
    roles::use_names(of_account);
    UNRESOLVED.load(Ordering::Relaxed)
}

/// Notes that the command uses a name that is for development networks only.
pub(super) fn distrust(reason: &str, remedy: &str) {
    UNTRUSTED.get_or_init(|| ApiError::invalid(format!("not a development network, and {reason}"), remedy));
}

/// Checks that the command may sign with the names that it has used so far.
pub(super) fn require_trusted(status: &Status) -> Result<(), ApiError> {
    UNTRUSTED.get().filter(|_| !status.dev).cloned().map_or(Ok(()), Err)
}

/// The network of a command, if it runs on this computer.
pub(super) fn record(global: &Global) -> Option<Record> {
    let address = global.rpc.first().or(global.network.as_ref().filter(|name| name.contains(':')));
    let Some(address) = address else { return networks::find(global.network.as_deref()).ok() };
    let socket = |url: &str| url.trim_end_matches('/').rsplit('/').next().map(str::to_owned);
    let has_node = |record: &Record| record.nodes.iter().any(|node| socket(&node.rpc) == socket(address));
    Home::find().records().into_iter().filter(has_node).max_by_key(Record::is_running)
}

fn known(global: &Global) -> Vec<Named> {
    let of_file = || {
        let options = files::described(global.into())?;
        Some((plan::names(&options), options.neurons().ok()?))
    };
    let (uris, neurons) =
        record(global).map(|record| (record.names(), record.neurons)).or_else(of_file).unwrap_or_default();
    let plain = |name: &str, address: &str| {
        Some(Named { name: name.into(), account: address.parse().ok()?, uri: None })
    };
    let of_uri = |(name, uri): (String, String)| {
        Some(Named { name, account: Keypair::from_uri(&uri).ok()?.account(), uri: Some(uri) })
    };
    let own = keys::list().unwrap_or_default();
    let own = own.iter().filter_map(|key| plain(&key.name, &key.account));
    let all = || neurons.iter();
    let neurons = all().flat_map(|neuron| {
        // The processes of a hotkey that works on several subnets have the netuid behind its name.
        let is_shared = all().any(|other| other.hotkey == neuron.hotkey && other.netuid != neuron.netuid);
        let common = neuron.name.strip_suffix(&format!("-{}", neuron.netuid)).filter(|_| is_shared);
        common.into_iter().chain([neuron.name.as_str()]).filter_map(move |name| {
            let uri = (neuron.sdk != Some(true)).then(|| neuron.uri.clone());
            Some(Named { uri, ..plain(name, &neuron.hotkey)? })
        })
    });
    let dev = DEV_VALIDATORS.iter().map(|one| one.0).chain(DEV_MINERS.iter().map(|one| one.0));
    let dev = dev.map(|uri| (uri.trim_start_matches('/').to_owned(), uri.to_owned()));
    let others = uris.into_iter().chain(dev).chain(typed_uris()).filter_map(of_uri);
    let keyless = [("holders", HOLDERS), ("deposits", DEPOSITS)].map(|(name, account)| Named {
        name: name.into(),
        account,
        uri: None,
    });
    let mut all: Vec<Named> = Vec::new();
    for one in own.chain(neurons).chain(others).chain(keyless) {
        if all.iter().all(|other| other.name != one.name) {
            all.push(one);
        }
    }
    all
}

/// The plain URIs on the command line, each as its own name. Those with a seed or a password are not among them.
fn typed_uris() -> Vec<(String, String)> {
    let arguments: Vec<String> = env::args_os().filter_map(|word| word.into_string().ok()).collect();
    let words = arguments.iter().flat_map(|word| word.split([',', '=']));
    let uris = words.filter(|word| word.strip_prefix("//").is_some_and(keys::is_name));
    uris.map(|uri| (uri.to_owned(), uri.to_owned())).collect()
}

/// Stores the plain URIs of this command line with the network, so that later screens show them.
pub(super) fn remember() {
    let mut typed = typed_uris();
    typed.retain(|(name, _)| {
        find(name).is_some_and(|one| one.uri.is_some() && of(&one.account.to_string()) == *name)
    });
    if let Some(record) = GLOBAL.get().filter(|_| !typed.is_empty()).and_then(record) {
        // Without the name, screens show the address.
        let _ = record.add_names(typed);
    }
}

/// The names of a network for explanations.
pub(super) fn all(global: &Global) -> Names {
    let mut names = Names::default();
    known(global).iter().rev().for_each(|one| names.add(Some(one.account), &one.name));
    names
}

/// The first name that passes a test (rule 4).
fn search(is_wanted: impl Fn(&&Named) -> bool) -> Option<&'static Named> {
    let (all, read_at) = &mut *KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if !all.iter().any(&is_wanted) && read_at.is_none_or(|at| at.elapsed().as_secs() > 0) {
        for one in known(GLOBAL.get()?) {
            if all.iter().all(|old| old.name != one.name) {
                all.push(Box::leak(Box::new(one)));
            }
        }
        *read_at = Some(Instant::now());
    }
    all.iter().copied().find(is_wanted)
}

/// The account with a name. A URI that is known may be written without its slashes.
pub(super) fn find(name: &str) -> Option<&'static Named> {
    search(|one| one.name == name).or_else(|| search(|one| one.name.strip_prefix("//") == Some(name)))
}

fn of_account(account: &AccountId) -> Option<&'static str> {
    search(|one| one.account == *account).map(|one| one.name.as_str())
}

/// The name of an address, if it has one.
pub(super) fn get(address: &str) -> Option<&'static str> {
    of_account(&address.parse().ok()?)
}

/// The name of an address; any other text stays as it is.
pub(super) fn of(address: &str) -> &str {
    get(address).unwrap_or(address)
}

/// An address behind its name.
pub(super) fn with_address(address: &str) -> String {
    get(address).map_or_else(|| address.to_owned(), |name| format!("{name} ({address})"))
}

/// The UID that a number or the name of a neuron means.
pub(super) async fn uid(client: &Client, netuid: u16, text: &str) -> Result<u16, ApiError> {
    if let Ok(uid) = text.parse() {
        return Ok(uid);
    }
    let hotkey = keys::account(text)?;
    let subnets = client.hotkey(&hotkey, Some(netuid)).await?.subnets;
    subnets
        .first()
        .and_then(|one| u16::try_from(one.uid?).ok())
        .ok_or_else(|| no_uid(of(&hotkey.to_string()), netuid))
}

fn no_uid(name: &str, netuid: u16) -> ApiError {
    let sentence = format!("{name} has no UID on subnet {netuid}");
    let remedy = format!("Register it, or see whether it lost one: taonet explain removal {name}");
    ApiError { sentence, remedy, ..CallError::HotKeyNotRegisteredInSubNet.into() }
}

/// The subnet and the hotkey that a UID or the name of a neuron means. Without a netuid, a UID is one of subnet 1, and
/// a name means the first subnet on which it is registered, if there is one.
pub(super) async fn neuron(
    client: &Client,
    netuid: Option<u16>,
    text: &str,
) -> Result<(Option<u16>, AccountId), ApiError> {
    let Ok(uid) = text.parse::<u16>() else {
        let hotkey = keys::account(text)?;
        let slots = client.account(&hotkey).await?.registrations;
        let first =
            slots.iter().filter_map(|slot| u16::try_from(slot.netuid).ok()).find(|netuid| *netuid > 0);
        return Ok((netuid.or(first), hotkey));
    };
    let netuid = netuid.unwrap_or(1);
    let neurons = client.metagraph(netuid).await?.neurons;
    let neuron = neurons.get(usize::from(uid)).ok_or_else(|| {
        let hint = format!("Use a name, or a UID below {}.", neurons.len());
        ApiError::not_found(format!("subnet {netuid} has no UID {uid}"), &hint)
    })?;
    Ok((Some(netuid), keys::account(&neuron.hotkey)?))
}

/// Gives a miner or a validator the key with the name in its arguments, and by default the running network.
pub(super) fn for_role(role: &mut RoleArgs, global: &Global) -> Result<(), CliError> {
    if role.rpc.is_empty() {
        role.rpc = vec![networks::address(global)?];
    }
    if let Some(name) = role.key_file.to_str().filter(|text| !text.contains('/')) {
        role.key_file = keys::locate(name)?.into();
    }
    // A role that uses no name of rule 5 can start before its nodes.
    if UNTRUSTED.get().is_some() {
        let status = |address: &String| BlockingClient::connect(address, &global.access)?.ask(Client::status);
        let first = status(&role.rpc[0]);
        require_trusted(&role.rpc[1..].iter().fold(first, |found, next| found.or_else(|_| status(next)))?)?;
    }
    Ok(())
}

/// Lets every argument that is a netuid take the name of a subnet too.
pub(super) fn for_subnets(command: Command) -> Command {
    // These two mean a subnet of another network.
    if ["up", "fork"].contains(&command.get_name()) {
        return command;
    }
    let is_netuid = |arg: &Arg| {
        let is_positional = arg.get_value_names().is_some_and(|names| names == ["NETUID"]);
        let is_named = arg.get_long().is_some_and(|long| long.contains("netuid"));
        (is_positional || is_named) && arg.get_value_parser().type_id() == TypeId::of::<u16>()
    };
    let command = command.mut_args(|arg| match arg.get_long() {
        _ if !is_netuid(&arg) => arg,
        None | Some("netuid") => arg.value_parser(subnet).value_name("SUBNET"),
        Some(_) => arg.value_parser(subnet),
    });
    command.mut_subcommands(for_subnets)
}

/// The netuid that a number or the name of a subnet means.
pub(super) fn subnet(text: &str) -> Result<u16, String> {
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse().map_err(|_| "expected a number up to 65535, or a name".into());
    }
    let Some(global) = GLOBAL.get() else {
        UNRESOLVED.store(true, Ordering::Relaxed);
        return Ok(0);
    };
    distrust(&format!("any owner can name a subnet `{text}`"), "Use the netuid.");
    let fetch = || BlockingClient::connect(&networks::address(global)?, &global.access)?.ask(Client::subnets);
    // The caller may be a task, which must not block on another runtime.
    let answer = thread::spawn(fetch).join().unwrap_or_else(|_| Err(ApiError::stopping()));
    let all = answer.map_err(|error| format!("{error}. {}", error.remedy))?.subnets;
    let found: Vec<_> = all.iter().filter(|subnet| subnet.name == text).collect();
    match found.as_slice() {
        [one] => u16::try_from(one.netuid).map_err(|error| error.to_string()),
        [] => Err("no subnet has this name; `taonet subnets list` shows them".into()),
        // Any owner can choose any name.
        _ => Err("several subnets have this name; use the number from `taonet subnets list`".into()),
    }
}
