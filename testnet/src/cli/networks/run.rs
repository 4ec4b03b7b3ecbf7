//! `taonet run`: starts a program of the user in the environment of a running network.
//!
//! The environment makes a program that uses the official SDK talk to this network. `launch/environment.rs` says
//! which variables it has. A neuron is *idle* if it has a wallet and no program, so that the user can run one for it
//! with `--neuron`.

use crate::cli::{
    input::lookup,
    output::{CliError, CommandResult, Output, block_on, system},
};
use clap::Args;
use serde_json::json;
use std::{
    collections::BTreeMap,
    ffi::OsString,
    os::unix::process::CommandExt,
    process::{Command, ExitCode},
};
use taonet_node::cli::Global;
use taonet_orchestrator::{
    disk::{
        Inherited, NetworkRecord, NeuronRecord,
        isolation::{self, common_home, settings},
        proxy, user_home,
    },
    launch::{
        self,
        environment::{Environment, Owner, SDK_URL, Site},
        neuron_ports,
        variables::look_up_uids,
    },
    lifecycle::accept_loopback,
};
use taonet_simulator::network_file::Preset;
use taonet_support::text::quoted;

/// A loopback address that mainnet's rules accept for an axon.
const OTHER_LOOPBACK: &str = "127.0.0.2";

const EXTERNAL_IP: &str = "BT_AXON_EXTERNAL_IP";

#[derive(Debug, Args)]
pub(crate) struct Run {
    /// Run as this neuron: set the SDK's environment variables to its wallet, subnet and axon port, and let
    /// the program find the network's wallets by name
    #[arg(long, value_name = "NAME")]
    neuron: Option<String>,
    /// The program and its arguments [default: print the variables instead]
    #[arg(value_name = "COMMAND", trailing_var_arg = true)]
    command: Vec<OsString>,
}

impl Run {
    /// Replaces this process with the program, which thereby gets the terminal and the signals, and chooses the exit
    /// code. Without a program, prints the variables.
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        let mut network = match lookup::record(global) {
            Some(network) => network,
            None if global.rpc.is_empty() => lookup::find(global.network.as_deref())?,
            None => {
                let hint = "Select a network from `taonet ls` with --network. For a network on another computer, give \
                            the program its SDK address, such as ws://HOST:9944, and run: \
                            PYTHONPATH=$(taonet shim) COMMAND";
                return Err(CliError::usage("--rpc does not match any network on this computer", hint));
            }
        };

        // A neuron without a program of its own gets its own address at the nodes now, for the program that follows.
        let neuron = network.neurons.iter().find(|neuron| Some(&neuron.name) == self.neuron.as_ref());
        if let Some(neuron) = neuron
            && neuron.is_idle()
            && !self.command.is_empty()
            && network.is_running()
        {
            block_on(async { Ok(neuron_ports::open(&network, &[neuron]).await?) })?;
        }

        let mut variables = variables(&network, self.neuron.as_deref())?;

        // Mainnet's rules refuse axons at 127.0.0.1. Either the localnet is changed to accept them, or the program
        // is given another loopback address.
        if network.is_localnet_command() && !self.command.is_empty() {
            if block_on(async { Ok(accept_loopback(&mut network).await?) })? {
                Output::from(global).note("the localnet now accepts axons at 127.0.0.1; mainnet does not");
            }
        } else if network.is_localnet_command() || network.preset == Preset::Mainnet.name() {
            let address =
                std::env::var_os(EXTERNAL_IP).unwrap_or_else(|| other_loopback(Output::from(global)));
            variables.entry(EXTERNAL_IP.to_owned()).or_insert(address);
        }

        block_on(async { Ok(look_up_uids(&mut network).await?) })?;
        let neuron = network.neurons.iter().find(|neuron| Some(&neuron.name) == self.neuron.as_ref());
        let of_file = variables_of_file(&network, neuron, &variables)?;
        variables.extend(of_file.clone());

        let Some((program, arguments)) = self.command.split_first() else {
            let all: BTreeMap<_, _> =
                variables.iter().map(|(name, value)| (name, value.to_string_lossy())).collect();
            let lines = all.iter().map(|(name, value)| format!("export {name}={}", quoted(value)));
            Output::from(global)
                .verbatim(&json!({ "environment": all }), || lines.collect::<Vec<_>>().join("\n"));
            return Ok(ExitCode::SUCCESS);
        };

        // `HOME` is not among the printed variables, because a shell that evaluates them would lose its own.
        let mut command = Command::new(program);
        command.args(arguments).envs(variables);
        // Any other command is the user's own, and needs the user's home.
        if neuron.is_some() || settings::is_in_test() {
            set_home(&mut command, &network, neuron)?;
            command.envs(of_file);
        }
        taonet_orchestrator::base::process::open_files::restore()
            .map_err(|error| system("failed to set the open file limit", &error))?;

        // `exec` returns only if it fails.
        let error = command.exec();
        let hint = "Specify a program on your PATH, as in `taonet run -- python3 validator.py`.";
        Err(CliError::usage(format!("failed to run {}: {error}", program.display()), hint))
    }
}

/// The address that miners publish where the rules refuse 127.0.0.1.
fn other_loopback(output: Output) -> OsString {
    if std::net::UdpSocket::bind((OTHER_LOOPBACK, 0)).is_err() {
        output.warn(format!(
            "warning: miners will publish {OTHER_LOOPBACK}, which is unreachable on this computer. On macOS, run \
             `sudo ifconfig lo0 alias {OTHER_LOOPBACK}`, or set {EXTERNAL_IP} to your address"
        ));
    }
    OTHER_LOOPBACK.into()
}

/// Gives the command that will replace this process the home of the network's programs, or that of one neuron.
fn set_home(
    command: &mut Command,
    network: &NetworkRecord,
    neuron: Option<&NeuronRecord>,
) -> Result<(), CliError> {
    let copies = network.folder().isolation();
    isolation::prepare(network)?;
    command.envs(common_home::environment(&copies, &Inherited::of_caller()));
    // `~/.taonet` may no longer lead to the network.
    command.envs(network.dir.parent().map(|home| ("TAONET_HOME", home)));

    if let Some(neuron) = neuron {
        let home = user_home::prepare(network, &neuron.name);
        command.env(
            "HOME",
            home.map_err(|error| system("failed to write to the neuron's home folder", &error))?,
        );
    }
    Ok(())
}

/// The environment that connects a program to the network. With `neuron`, it also names that neuron's wallet.
fn variables(network: &NetworkRecord, neuron: Option<&str>) -> Result<BTreeMap<String, OsString>, CliError> {
    let inherited = Inherited::of_caller();
    let failed = |error| system("failed to write the shim", &error);
    let environment = |owner| Environment::new(network, owner, Site::UsersShell, &inherited);

    // Without an endpoint, the SDK would connect to mainnet.
    if environment(Owner::Network).get(SDK_URL).map_err(failed)?.is_none() || !network.is_running() {
        let message = format!("{} is not running, or has no SDK endpoint", network.id);
        let other_way = "If the program starts its own chain, run: PYTHONPATH=$(taonet shim) COMMAND";
        return Err(CliError::new(message, &format!("{} {other_way}", network.how_to_resume())));
    }

    let with_wallet = |name: &str| {
        let neuron = network.neurons.iter().find(|neuron| neuron.name == name && !neuron.is_built_in());
        neuron.map(Owner::Neuron).ok_or_else(|| {
            let message = format!("{} has no neuron `{name}` with a wallet", network.id);
            CliError::usage(
                message,
                "To give a neuron a wallet, set `command = false` for it in the network file.",
            )
        })
    };
    let own = environment(neuron.map_or(Ok(Owner::Network), with_wallet)?).all().map_err(failed)?;

    let all = own.into_iter().chain(proxy::environment(network, &inherited));
    Ok(all.map(|(name, value)| (name.to_owned(), value)).collect())
}

/// What the network file's `env` sets, for a neuron or for all programs. `own` are the command's other variables.
fn variables_of_file(
    network: &NetworkRecord,
    neuron: Option<&NeuronRecord>,
    own: &BTreeMap<String, OsString>,
) -> Result<Vec<(String, OsString)>, CliError> {
    launch::variables::check_not_lost(network)?;
    let of_up = Inherited::of(&network.folder());
    let of_up = of_up.map_err(|error| system("failed to read the network's folder", &error))?;

    let owner = neuron.map_or(Owner::Network, Owner::Neuron);
    let of_caller = Inherited::of_caller();
    let of_taonet = Environment::new(network, owner, Site::UsersShell, &of_caller);

    // A value may name any variable that the neuron's program would get, also one that only `up` had.
    let gets = |name: &str| {
        let inherited = of_caller.get(name).or_else(|| of_up.get(name)).map(OsString::from);
        Ok(own.get(name).cloned().or(of_taonet.get(name)?).or(inherited))
    };
    let set = launch::variables::of(network, owner, &of_up, gets);
    set.map_err(|error| {
        CliError::new(error, "Correct `env` in the network file, and restart a program to apply it.")
    })
}
