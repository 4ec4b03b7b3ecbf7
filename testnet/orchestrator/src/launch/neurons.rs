//! Plans, starts, pauses, kills and restarts the miners and validators of a network.
//!
//! A neuron's record comes from `of_setup` (a description) or `neurons` (the development preset). `write` then creates
//! its folder, and `start` runs the `command` that is built from the record. Other commands learn what has happened to
//! a neuron from marker files beside its log (`base/layout.rs`).
//!
//! Rules:
//! 1. A network description ([`NetworkSpec`]) gives each neuron its name, keys, subnet and policy.
//! 2. A neuron may be a user's own *custom program*, which may use the official SDK (`super::programs::sdk`). Only a
//!    scenario can run trading accounts, or miners that join later. Outside a scenario, a description with either is
//!    refused.
//! 3. Each neuron has a folder with its key (mode 0600) and its log. If neurons on two subnets have the same name, the
//!    netuid is appended to each name.
//! 4. A custom program runs under a wrapper process (`wrapper.rs`). An idle neuron has no process.
//! 5. A miner keeps its port, because the chain limits how often it may publish another one.
//!
//! Rules for the development preset:
//! 1. The subnet `tour` has the validators `val-a` to `val-c`, and the miners `m1` to `m5`.
//! 2. Every other subnet has two validators, named `val-` plus the next unused letter. Such a subnet also has one miner
//!    for each of its first three mining methods. The miners are named after the subnet, for example `see-1` to
//!    `see-3`. In every eighth round, the validators pay for their queries as customers do.
//! 3. The hotkey of the neuron `NAME` has the URI `//NAME`. Its coldkey is a development account.

use super::{
    environment::{Environment, Owner, Site},
    neuron_ports,
    processes::taonet,
    programs, variables, wrapper,
};
use crate::{
    base::{
        NeuronDir, Ports, Process, failure, fingerprint, key, not_running, process::stop_all,
        request_failure, stuck, system_failure, unwritable,
    },
    disk::{
        Behavior, Inherited, KeyType, NetworkRecord, NeuronRecord, OwnLink, Program, Work, isolation,
        logging_folder, sdk, syncs, wallet,
    },
    observe::{
        connect_to, leading_node,
        on_chain::{self, next_nonce},
        version_key,
    },
};
use std::{collections::BTreeMap, fs, io, path::Path, process::Command};
use taonet_api::{ApiError, Client};
use taonet_chain::{
    Genesis, Keypair,
    genesis::{
        DEV_MINERS, DEV_VALIDATORS, GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisStake,
        GenesisSubnet,
    },
    roles::payments::customer_key,
};
use taonet_explain::roles::NeuronRole;
use taonet_simulator::network_file::{
    MinerSpec, NetworkSpec,
    keys::{self, KeyName},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    neurons::{MinerPolicy, registry::AnyTask},
};

/// Creates the record of a neuron that has no folder yet. `keys` are the URIs of its hotkey and its coldkey.
pub(crate) fn neuron(
    name: &str,
    keys: (String, String),
    netuid: u16,
    role: NeuronRole,
) -> Result<NeuronRecord, String> {
    let (uri, coldkey_uri) = keys;
    let hotkey = key::account(&uri).map_err(|error| error.to_string())?.to_string();
    let name = name.to_owned();
    let role = role.name().to_owned();
    Ok(NeuronRecord { name, role, netuid, hotkey, uri, coldkey_uri, ..NeuronRecord::default() })
}

/// Lists the neurons of a description. Unless `in_scenario` is set, refuses trading accounts and miners that join
/// later, because only a scenario can send their transactions.
pub(crate) fn of_setup(setup: &NetworkSpec, in_scenario: bool) -> Result<Vec<NeuronRecord>, String> {
    let trader = setup.accounts.iter().find(|account| !account.trades.is_empty());
    if !in_scenario && let Some(account) = trader {
        return Err(format!(
            "the account {} has `trades`, which is only supported in a scenario",
            account.name
        ));
    }

    let mut miners = setup.subnets.iter().flat_map(|subnet| &subnet.miners);
    if !in_scenario && let Some(miner) = miners.find(|miner| miner.joins.is_some()) {
        return Err(format!("{} has `joins`, which is only supported in a scenario", miner.name));
    }

    let uri = |name: &str, which| keys::uri(name, which).ok_or_else(|| format!("invalid name `{name}`"));
    let uris = |name: &str, coldkey: &Option<String>| {
        let coldkey = uri(coldkey.as_deref().unwrap_or(name), KeyName::Cold)?;
        Ok::<_, String>((uri(name, KeyName::Hot)?, coldkey))
    };
    let address = |name: String| {
        let account = keys::account(&name, KeyName::Hot);
        account.map(|account| account.to_string()).ok_or_else(|| format!("invalid name `{name}`"))
    };

    let mut all = Vec::new();
    for (netuid, subnet) in setup.numbered() {
        for validator in &subnet.validators {
            let policy = Some(validator.policy.clone().try_map(address)?.to_string());
            let behavior = Behavior { method: None, policy, timeout_ms: Some(subnet.timeout_ms) };
            all.push(NeuronRecord {
                work: validator.command.as_deref().map_or(Work::BuiltIn(behavior), Work::of_command),
                questions: subnet.questions.clone(),
                key_type: sdk::stated(validator.sdk, validator.command.as_deref(), true).into(),
                ..neuron(
                    &validator.name,
                    uris(&validator.name, &validator.coldkey)?,
                    netuid,
                    NeuronRole::Validator,
                )?
            });
        }

        for miner in &subnet.miners {
            let work = work_of(miner, &subnet.name)?;
            let plain = neuron(&miner.name, uris(&miner.name, &miner.coldkey)?, netuid, NeuronRole::Miner)?;
            let key_type = sdk::stated(miner.sdk, miner.command.as_deref(), miner.is_awaited()).into();
            let may_earn_nothing = miner.earns == Some(false);
            all.push(NeuronRecord { work, key_type, may_earn_nothing, ..plain });
        }
    }

    // The name is also that of the neuron's folder, so a name that is used on several subnets gets the netuid appended.
    let mut uses = BTreeMap::<String, usize>::new();
    for neuron in &all {
        *uses.entry(neuron.name.clone()).or_default() += 1;
    }
    for neuron in &mut all {
        if uses[&neuron.name] > 1 {
            neuron.name = format!("{}-{}", neuron.name, neuron.netuid);
        }
    }

    Ok(all)
}

/// What a miner runs. A built-in one gets no policy if that would only name its method.
fn work_of(miner: &MinerSpec, subnet: &str) -> Result<Work, String> {
    if let Some(command) = &miner.command {
        return Ok(Work::of_command(command));
    }

    let mut policy = miner.policy.clone();
    let (default, methods) = AnyTask::methods_of(subnet);
    if policy.method.is_empty() {
        default.clone_into(&mut policy.method);
    }

    if let Some(method) = policy.methods().find(|method| !methods.contains(method)) {
        let name = &miner.name;
        return Err(format!("the built-in miner has no method {method}; use your own program for {name}"));
    }

    let method = policy.method.clone();
    let is_plain = policy == MinerPolicy::by(method.as_str());
    let policy = (!is_plain).then(|| policy.to_string());
    Ok(Work::BuiltIn(Behavior { method: Some(method), policy, timeout_ms: None }))
}

/// Writes a neuron's keys into its folder, which is new or has been cleared, and reserves its ports. Returns the
/// completed record.
pub(crate) fn write(neuron: NeuronRecord, network: &Path, ports: &mut Ports) -> io::Result<NeuronRecord> {
    let dir = network.join(&neuron.name);
    let folder = NeuronDir::at(&dir);
    fs::create_dir_all(&dir)?;
    if !neuron.has_sdk_key() {
        let key = Keypair::from_uri(&neuron.uri);
        let key = key.map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
        syncs::save_key(network, &folder.key(), &key)?;
    }

    if let Some(questions) = &neuron.questions {
        fs::write(folder.questions(), questions)?;
    }

    let has_axon = !neuron.is_built_in() || neuron.is_miner();
    let axon_port = if has_axon { Some(ports.reserve(neuron.axon_port.unwrap_or(0))?) } else { None };
    let neuron = NeuronRecord { log: folder.log(), axon_port, ..neuron };

    if !neuron.is_built_in() {
        wallet::write(&dir, &neuron)?;
        fs::write(&neuron.log, "")?;
        logging_folder::create(&dir)?;
        // The record says ed25519 from now on, so only this marker tells the wrapper to watch the wallet.
        if neuron.key_type == KeyType::Unstated {
            folder.undecided().set()?;
        }

        let key_type = if neuron.has_sdk_key() { KeyType::Sr25519 } else { KeyType::Ed25519 };
        return Ok(NeuronRecord { key_type, origin: origin(&neuron)?, ..neuron });
    }

    // A built-in validator serves its scores over HTTP.
    let port = if neuron.is_validator() { Some(ports.reserve(0)?) } else { None };
    Ok(NeuronRecord { scores: port.map(|port| format!("http://127.0.0.1:{port}/scores")), ..neuron })
}

/// The fingerprint of a custom program's folder. A copy of the folder has another.
fn origin(neuron: &NeuronRecord) -> io::Result<String> {
    fingerprint(&neuron.folder().public_coldkey())
}

/// Whether the neuron is built in, or its command was stored in this very folder. A command in a copied folder may come
/// from somebody else, and must not be run.
pub(crate) fn is_trusted(neuron: &NeuronRecord) -> bool {
    neuron.is_built_in() || origin(neuron).is_ok_and(|origin| origin == neuron.origin)
}

/// Starts a miner or a validator, unless it has no program.
pub(crate) fn start(network: &NetworkRecord, index: usize) -> io::Result<Option<Process>> {
    if network.neurons[index].is_idle() {
        return Ok(None);
    }

    // Remove the marker files of the previous run.
    let folder = network.neurons[index].folder();
    folder.finished().clear()?;
    folder.opened_wallet().clear()?;

    let neuron = &network.neurons[index];
    let inherited = Inherited::of(&network.folder())?;
    let mut command = command(network, index, Site::WithNetwork, &inherited)?;
    variables::give(&mut command, network, Owner::Neuron(neuron), &inherited)?;
    Process::start(&mut command, &neuron.log).map(Some)
}

/// Builds the command that runs a neuron, without the variables of [`variables::give`].
pub(crate) fn command(
    network: &NetworkRecord,
    index: usize,
    site: Site,
    inherited: &Inherited,
) -> io::Result<Command> {
    let neuron = network.neurons.get(index).ok_or(io::ErrorKind::NotFound)?;

    // `taonet start` also runs the empty command of an idle neuron.
    let mut command = if let Some(command) = neuron.work.command() {
        let NeuronRecord { name, workdir, process, log, .. } = neuron;
        programs::command(network, Program { name, command, workdir, process: *process, log }, inherited)?
    } else {
        let mut command = taonet(network)?;
        command.arg(neuron.role().unwrap_or(NeuronRole::Miner).name());
        command
    };

    Environment::new(network, Owner::Neuron(neuron), site, inherited).set(&mut command)?;
    Ok(command)
}

fn running_process(neuron: &NeuronRecord) -> Result<Process, ApiError> {
    neuron.process.filter(Process::is_running).ok_or_else(|| not_running(&neuron.name, &neuron.log))
}

/// Marks a neuron as restarting for as long as the returned file is open. The mark is a lock on that file, so it
/// disappears even if the command is interrupted.
fn lock_for_restart(neuron: &NeuronRecord) -> Result<fs::File, ApiError> {
    let marker = neuron.folder().restarting();
    marker.set().map_err(unwritable)?;
    fs::File::open(marker.path())
        .and_then(|file| file.lock().map(|()| file))
        .map_err(|error| system_failure("failed to lock the neuron's folder", &error))
}

/// Ends a neuron immediately, and marks it as killed.
///
/// # Errors
/// Fails if the neuron is not running, or does not end.
pub fn kill(neuron: &NeuronRecord) -> Result<(), ApiError> {
    if let Some(program) = neuron.as_program() {
        return programs::kill(program);
    }

    // Mark it first, so that a command which waits for the neuron does not take its end for a crash.
    neuron.folder().killed().set().map_err(unwritable)?;
    if running_process(neuron)?.kill() { Ok(()) } else { Err(stuck(&neuron.name, &neuron.log)) }
}

/// Pauses a neuron; its connections stay open.
///
/// # Errors
/// Fails if the neuron is not running.
pub fn pause(neuron: &NeuronRecord) -> Result<(), ApiError> {
    if let Some(program) = neuron.as_program() {
        return programs::pause(program);
    }
    if running_process(neuron)?.pause() { Ok(()) } else { Err(not_running(&neuron.name, &neuron.log)) }
}

/// Stops a neuron if it runs, and starts it again. Returns a client for a running node, and the nonce that the neuron's
/// next transaction will have.
///
/// # Errors
/// Fails if the neuron cannot be stopped or started, or if no node is running. Also fails for a custom program whose
/// folder was copied from elsewhere.
pub async fn restart(network: &mut NetworkRecord, index: usize) -> Result<(Client, u64), ApiError> {
    let neuron = &network.neurons[index];

    // Run a stored command only if it is known to come from this computer.
    if let Some(program) = neuron.work.command()
        && neuron.origin.is_empty()
    {
        let check = "an earlier version of taonet stored the neuron's command without recording its origin, so \
            it is not trusted";
        let rpc = network.nodes.first().map_or("", |node| &node.rpc);
        let key = neuron.folder().key();
        let key = taonet_support::text::quoted(&key.to_string_lossy());
        let variables = format!("TAONET_RPC={rpc} TAONET_KEY_FILE={key} TAONET_NETUID={}", neuron.netuid);
        let remedy = format!("run it yourself: {variables} {}", taonet_support::text::printable(program));
        return Err(ApiError { remedy, ..failure(&neuron.name, check) });
    }

    if !is_trusted(neuron) {
        let check = "the network's folder is a copy, so the neuron's stored command is not trusted";
        let remedy = format!(
            "after `taonet down --keep`, specify the programs again: taonet up --name {} --setup FILE",
            network.id
        );
        return Err(ApiError { remedy, ..failure(&neuron.name, check) });
    }

    let node = leading_node(network).await;
    let none = || request_failure(ApiError::not_found("no node is running", &network.how_to_resume()));
    let client = connect_to(node.ok_or_else(none)?).await.map_err(request_failure)?;

    // If the copy is too large, or a variable has no value, the old process keeps running.
    variables::look_up_uids(network).await?;
    let neuron = &network.neurons[index];
    isolation::check(network, neuron.as_program())?;
    variables::check(network, Owner::Neuron(neuron))?;

    // A custom program always has ports of its own. A built-in neuron has them only after a fault.
    if neuron.runs_program() || OwnLink::of(neuron).is_some() {
        neuron_ports::open(network, &[neuron]).await?;
    }

    let _lock = lock_for_restart(neuron)?;
    let nonce = replace_process(network, index, &client).await;
    let folder = network.neurons[index].folder();
    folder.killed().clear().and(folder.restarting().clear()).map_err(unwritable)?;
    Ok((client, nonce?))
}

/// Stops the old process and starts a new one. Returns the nonce of the new process's first transaction.
async fn replace_process(
    network: &mut NetworkRecord,
    index: usize,
    client: &Client,
) -> Result<u64, ApiError> {
    let neuron = &network.neurons[index];
    if !stop_all(neuron.process.as_slice()).is_empty() {
        return Err(stuck(&neuron.name, &neuron.log));
    }
    neuron.as_program().into_iter().for_each(wrapper::warn_if_timed_out);

    // This follows the stop, because a program that saves a file as it ends would overwrite the user's edit.
    if neuron.runs_program() {
        isolation::prepare(network)?;
    }

    let nonce = next_nonce(neuron, client).await.map_err(request_failure)?;
    let system = |error| system_failure("failed to start a neuron", &error);

    if neuron.is_validator() && !neuron.is_built_in() {
        let height = client.status().await.map_err(request_failure)?.height;
        version_key::note_start(neuron, height).await?;
    }

    // A miner must keep the port that it has published, because the chain limits how often it may publish another.
    if neuron.is_miner() && neuron.is_built_in() {
        // A state file has no ports, and neither has the record of version 0.4.0.
        let published = on_chain::published_port(client, neuron.netuid, &neuron.hotkey).await;
        if let Some(port) = published.map_err(request_failure)?.filter(|port| Some(*port) != neuron.axon_port)
        {
            network.neurons[index].axon_port = Some(Ports::default().reserve(port).map_err(system)?);
        }
    }

    network.neurons[index].process = start(network, index).map_err(system)?;
    network.write().map_err(system)?;
    Ok(nonce)
}

/// The name of the built-in subnet whose miners solve travelling salesman problems.
pub const TOUR: &str = "tour";

/// How long validators wait for answers, in milliseconds. The value is long (most of a tempo), because language models
/// are slow.
const TIMEOUT_MS: u64 = 4_000;

/// The neurons that the development preset gives these subnets, in the order of their netuids and UIDs.
pub(super) fn neurons(subnets: &[String]) -> Result<Vec<NeuronRecord>, String> {
    // Validators are named by letter, and `tour` has the first three.
    let mut letters = if subnets.iter().any(|name| name == TOUR) { 'd'..='z' } else { 'a'..='z' };
    let mut all = Vec::new();
    for (netuid, subnet) in (1..).zip(subnets) {
        let named = |name: &str, coldkey: &str, role| {
            neuron(name, (format!("//{name}"), coldkey.to_owned()), netuid, role)
        };

        let is_tour = subnet == TOUR;
        let validators: Vec<char> =
            if is_tour { vec!['a', 'b', 'c'] } else { letters.by_ref().take(2).collect() };
        for letter in validators {
            let (_, coldkey, ..) = DEV_VALIDATORS[(letter as usize - 'a' as usize) % DEV_VALIDATORS.len()];
            let policy = if is_tour { None } else { Some("pays:8".to_owned()) };
            let timeout_ms = if is_tour { None } else { Some(TIMEOUT_MS) };
            all.push(NeuronRecord {
                work: Work::BuiltIn(Behavior { method: None, policy, timeout_ms }),
                ..named(&format!("val-{letter}"), coldkey, NeuronRole::Validator)?
            });
        }

        let methods = AnyTask::methods_of(subnet).1.into_iter().take(if is_tour { 5 } else { 3 });
        for ((number, method), (_, coldkey)) in (1..).zip(methods).zip(DEV_MINERS) {
            let name = if is_tour { format!("m{number}") } else { format!("{subnet}-{number}") };
            // A miner with the method `mixture` buys two answers from other miners for each answer that it sells, so it
            // charges more.
            let policy = (method == "mixture").then(|| "mixture+price:0.003".to_owned());
            all.push(NeuronRecord {
                work: Work::BuiltIn(Behavior { method: Some(method.to_owned()), policy, timeout_ms: None }),
                ..named(&name, coldkey, NeuronRole::Miner)?
            });
        }
    }
    Ok(all)
}

/// Replaces the single subnet of [`Genesis::dev`] with the subnets named in `subnets`. Each new subnet starts with a
/// copy of the original subnet's pool.
pub(super) fn with_subnets(mut genesis: Genesis, subnets: &[String]) -> Result<Genesis, String> {
    let tour = genesis.subnets.remove(0);
    let neurons = neurons(subnets)?;
    let key = |uri: &str| Keypair::from_uri(uri).map_err(|error| error.to_string());

    if subnets.iter().all(|name| name != TOUR) {
        genesis.root.stakes.retain(|stake| tour.neurons.iter().all(|neuron| neuron.hotkey != stake.hotkey));
    }

    for (netuid, name) in (1..).zip(subnets) {
        let mut subnet = GenesisSubnet { netuid, name: name.clone(), ..tour.clone() };
        if name != TOUR {
            subnet.neurons = Vec::new();
            subnet.stakes = Vec::new();
            for (uid, neuron) in neurons.iter().filter(|neuron| neuron.netuid == netuid).enumerate() {
                let hot_keypair = key(&neuron.uri)?;
                let coldkey = key(&neuron.coldkey_uri)?.account();
                let hotkey = hot_keypair.account();
                let permit = neuron.is_validator();
                subnet.neurons.push(GenesisNeuron { hotkey, coldkey, permit, history: None });

                if permit {
                    let (.., alpha, tao) = DEV_VALIDATORS[uid];
                    subnet.stakes.push(GenesisStake { hotkey, coldkey, alpha: Alpha::whole(alpha) });
                    genesis.root.stakes.push(GenesisRootStake { hotkey, coldkey, tao: Tao::whole(tao) });
                }

                // The account from which the neuron pays when it buys answers.
                let account = customer_key(&hot_keypair).account();
                genesis.accounts.push(GenesisAccount { account, balance: Tao::whole(1_000) });
            }
        }

        genesis.subnets.push(subnet);
    }
    Ok(genesis)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_of_an_interrupted_restart_does_not_count() {
        let dir = tempfile::tempdir().expect("a folder");
        let neuron = NeuronRecord { log: dir.path().join("log"), ..NeuronRecord::default() };
        neuron.folder().restarting().set().expect("written");
        assert!(!neuron.is_restarting());
        let _lock = lock_for_restart(&neuron).expect("locked");
        assert!(neuron.is_restarting());
    }
    use taonet_chain::{ConsensusMode, DevOptions};

    #[test]
    fn every_validator_and_every_elected_authority_has_root_stake() {
        for (names, validators) in [("see", 2), ("tour", 3), ("text,hear,see,health,see-hear,tour", 13)] {
            let genesis =
                Genesis::dev(DevOptions { consensus: ConsensusMode::Stake, ..DevOptions::default() });
            let subnets: Vec<String> = names.split(',').map(str::to_owned).collect();
            let genesis = with_subnets(genesis, &subnets).expect("built-in subnets");
            assert_eq!(genesis.root.stakes.len(), validators + genesis.authorities.len(), "{names}");
            genesis.build().expect(names);
        }
    }
}
