//! `taonet export nodes`: checks what the user asks for, lets `lifecycle::export` write a new network or one more
//! node for an existing one, and prints the commands that start it.

use crate::cli::{
    input::lookup::Source,
    output::{CliError, CommandResult, EXIT_USAGE, Output, system},
};
use clap::Args;
use std::{
    fs, io,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
    path::{Path, PathBuf},
    process::ExitCode,
};
use taonet_chain::ConsensusMode;
use taonet_node::config::load_genesis;
use taonet_orchestrator::{
    launch::{MAX_NODES, Options},
    lifecycle::{
        P2P_PORT,
        export::{self, Exported, loopback, newcomer},
    },
};
use taonet_p2p::Address;
use taonet_simulator::network_file::{NetworkSpec, Preset};
use taonet_subnets::values;
use taonet_support::{files, text::quoted};

/// The network file of a user who names none.
const DEFAULT_NETWORK: &str = r#"
[[subnet]]
name = "tour"
validators = [{ name = "judge", stake = "5000" }]
miners = [{ name = "smart", policy = "two-opt" }, { name = "simple", policy = "sweep" }]
"#;

/// The longest block time: an hour.
const MAX_SLOT_MS: u64 = 3_600_000;

/// How many neurons' commands are printed.
const SHOWN_NEURONS: usize = 8;

/// The flags that describe a new network.
const NETWORK_FLAGS: [&str; 5] = ["nodes", "hosts", "setup", "consensus", "blocks"];

#[derive(Debug, Args)]
pub(crate) struct ExportNodes {
    /// The output folder; it must be new or empty
    folder: PathBuf,
    /// The number of nodes on this computer, up to 64 [default: from the network file, or 4]
    #[arg(long, conflicts_with = "hosts", value_parser = clap::value_parser!(u16).range(1..))]
    nodes: Option<u16>,
    /// The host names or IPv4 addresses of the computers that will run n0, n1, … [default: this computer]
    #[arg(long, value_delimiter = ',', value_parser = peer_host)]
    hosts: Vec<String>,
    /// Take the subnets, neurons, accounts and parameters from this network file [default: the subnet `tour`, with a
    /// validator and two miners]
    #[arg(long, value_name = "FILE")]
    setup: Option<PathBuf>,
    /// How authorities are chosen: `authority` (appointed by governance) or `stake` (elected at the end of every era)
    /// [default: from the network file, or authority]
    #[arg(long, value_name = "MODE")]
    consensus: Option<ConsensusMode>,
    /// The block time, such as 250ms [default: `slot_ms` in the network file, or 12s]
    #[arg(long, value_name = "TIME", value_parser = block_time)]
    blocks: Option<u64>,
    /// Export a single node that joins an existing network, using its genesis file
    #[arg(long, value_name = "FILE", requires = "bootnode", conflicts_with_all = NETWORK_FLAGS)]
    genesis: Option<PathBuf>,
    /// A peer in the network to join, as HOST:PORT or a multiaddress; up to 64, separated by commas
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', value_parser = bootnode)]
    #[arg(requires = "genesis", conflicts_with_all = NETWORK_FLAGS)]
    bootnode: Vec<Address>,
}

/// Parses a host name or an IPv4 address.
pub(super) fn host(text: &str) -> Result<String, &'static str> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte));
    if is_plain && !text.is_empty() {
        Ok(text.to_owned())
    } else {
        Err("use a hostname or an IPv4 address, without a port")
    }
}

/// Like [`host`], with one spelling for each host, because the nodes of one host need different ports.
fn peer_host(text: &str) -> Result<String, &'static str> {
    if text.trim_matches(['[', ']']).parse::<Ipv6Addr>().is_ok() {
        return Err(
            "exported nodes listen only on IPv4; use an IPv4 address, or a hostname that resolves to one",
        );
    }

    let host = host(text)?.to_ascii_lowercase();
    let is_numeric = host.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    if is_numeric && host.parse::<Ipv4Addr>().ok().is_none_or(|ip| ip.is_unspecified()) {
        return Err("use an address at which the other nodes can reach this one, such as 10.0.0.1");
    }
    Ok(if host == "localhost" { Ipv4Addr::LOCALHOST.to_string() } else { host })
}

fn bootnode(text: &str) -> Result<Address, String> {
    const HINT: &str = "use a node's host and P2P port, such as 10.0.0.1:30333";

    let address = if text.starts_with('/') || text.parse::<SocketAddr>().is_ok() {
        text.parse::<Address>().map_err(|error| error.to_string())?
    } else {
        let (host, port) = text.split_once(':').ok_or(HINT)?;
        Address::of_host(&peer_host(host).or(Err(HINT))?, port.parse().or(Err(HINT))?)
    };

    // A node's log shows where it listens, but nobody can dial 0.0.0.0.
    let socket = address.socket();
    let has_ip = address.to_string().starts_with(&Address::tcp(socket).to_string());
    if socket.port() == 0 || (has_ip && socket.ip().is_unspecified()) {
        return Err(HINT.to_owned());
    }
    Ok(address)
}

fn block_time(text: &str) -> Result<u64, String> {
    match values::millis(text, None).map_err(|error| error.to_string())? {
        slot_ms @ 1..=MAX_SLOT_MS => Ok(slot_ms),
        _ => Err(format!("use a duration from 1ms to {}s", MAX_SLOT_MS / 1_000)),
    }
}

impl ExportNodes {
    pub(crate) fn run(self, output: Output) -> CommandResult {
        self.check_folder()?;
        let exported = match &self.genesis {
            Some(genesis) => self.write_newcomer(genesis)?,
            None => self.write_network()?,
        };

        if exported.is_open && exported.nodes.iter().any(|node| loopback(&node.host).is_none()) {
            output.warn(
                "warning: the genesis lacks `restrict_dev = true`. Until governance sets that parameter, any \
                 participant can create TAO, change parameters and act as any other account.",
            );
        }
        output.verbatim(&exported, || match self.genesis {
            Some(_) => newcomer_instructions(&exported),
            None => instructions(&self.folder, &exported),
        });
        Ok(ExitCode::SUCCESS)
    }

    fn write_newcomer(&self, file: &Path) -> Result<Exported, CliError> {
        const HINT: &str =
            "Get genesis.toml from somebody who runs a node; `taonet query genesis` prints it.";
        if self.bootnode.len() > MAX_NODES {
            return Err(CliError::usage(
                format!("at most {MAX_NODES} bootnodes are allowed"),
                "Pass fewer bootnodes; one is enough.",
            ));
        }
        if !file.exists() {
            return Err(CliError::usage(format!("no such file: {}", file.display()), HINT));
        }

        // An edited genesis would be that of another network, so the usual hint to correct the file does not apply.
        let genesis = load_genesis(file).map_err(|error| {
            let mut error = CliError { error: error.into(), exit_code: EXIT_USAGE };
            error.error.remedy = format!("{HINT} If that is how you got this file, update taonet.");
            error
        })?;

        newcomer::write(&self.folder, &genesis, &self.bootnode).map_err(|error| match error.kind() {
            io::ErrorKind::InvalidInput => CliError::usage(format!("{}: {error}", file.display()), HINT),
            _ => system(format!("failed to write the node to {}", self.folder.display()), &error).into(),
        })
    }

    fn write_network(&self) -> Result<Exported, CliError> {
        let source = match &self.setup {
            Some(file) => Source::read(file)?,
            None => Source::new("the default network", DEFAULT_NETWORK),
        };
        let invalid = |what: String| CliError::usage(format!("{}: {what}", source.name), "");

        let setup = self.apply_flags(source.setup()?);
        source.check_bare_names()?;
        if setup.network.preset == Preset::Localnet {
            return Err(invalid(
                "the localnet preset relies on publicly known keys; choose another preset".to_owned(),
            ));
        }
        let hosts = self.hosts(usize::from(setup.network.authorities))?;

        let options = Options { folder: source.folder.clone(), ..Options::of(setup.clone()) };
        let neurons = options.check_processes().and_then(|()| options.neurons()).map_err(invalid)?;

        export::write(&self.folder, &setup, &neurons, &hosts).map_err(|error| match error.kind() {
            io::ErrorKind::InvalidInput => invalid(error.to_string()),
            _ => system(format!("failed to finish writing the network to {}", self.folder.display()), &error)
                .into(),
        })
    }

    fn check_folder(&self) -> Result<(), CliError> {
        const HINT: &str = "Specify a new or empty folder.";
        let name = files::utf8_path(&self.folder).map_err(|error| CliError::usage(error, HINT))?;

        match fs::read_dir(&self.folder).map(|mut entries| entries.next()) {
            Ok(None) => Ok(()),
            Ok(Some(_)) => Err(CliError::usage(format!("{name} is not empty and may contain keys"), HINT)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(CliError::usage(format!("cannot use {name}: {error}"), HINT)),
        }
    }

    /// The flags override the network file.
    fn apply_flags(&self, mut setup: NetworkSpec) -> NetworkSpec {
        let network = &mut setup.network;
        network.slot_ms = self.blocks.or(network.slot_ms);
        network.authorities = match self.hosts.len() {
            0 => self.nodes.unwrap_or(network.authorities),
            count => u16::try_from(count).unwrap_or(u16::MAX),
        };
        network.consensus = self.consensus.or(network.consensus);
        setup
    }

    /// The host of each node.
    fn hosts(&self, nodes: usize) -> Result<Vec<String>, CliError> {
        if nodes > MAX_NODES {
            let message = format!("the network has {nodes} nodes, but the limit is {MAX_NODES}");
            return Err(CliError::usage(message, "Lower --nodes, or pass fewer --hosts."));
        }
        if self.hosts.is_empty() {
            return Ok(vec![Ipv4Addr::LOCALHOST.to_string(); nodes]);
        }

        let local = self.hosts.iter().find(|host| loopback(host).is_some());
        let remote = self.hosts.iter().find(|host| loopback(host).is_none());
        if let Some((local, remote)) = local.zip(remote) {
            let hint = "Use an address at which the other hosts can reach this computer.";
            return Err(CliError::usage(format!("{remote} cannot reach a node at {local}"), hint));
        }
        Ok(self.hosts.clone())
    }
}

/// What the user does next.
fn instructions(folder: &Path, exported: &Exported) -> String {
    let word = |path: &Path| quoted(&path.to_string_lossy());
    let is_local = exported.nodes.iter().all(|node| loopback(&node.host).is_some());
    let mut lines = vec![format!("Wrote a network with new secret keys to {}\n", word(folder))];

    if is_local {
        lines.push("Start each node in its own terminal:".to_owned());
    } else {
        lines.push(
            "Move each node's folder to its host, next to a copy of genesis.toml. Never run".to_owned(),
        );
        lines.push("two copies of a folder: the node would double-sign. Then start the nodes:".to_owned());
    }
    for node in &exported.nodes {
        let place = if is_local { String::new() } else { format!("  # on {}", node.host) };
        lines.push(format!("  taonet node --dir {}{place}", word(&node.dir)));
    }

    let place = if is_local { "" } else { " on n0's host" };
    if let Some(first) = exported.nodes.first() {
        lines.push(format!("\nCheck the network{place}:\n  taonet status --rpc {}", first.rpc));
    }

    if !exported.neurons.is_empty() {
        lines.push(format!("\nStart the validators and miners{place}:"));
    }
    for neuron in exported.neurons.iter().take(SHOWN_NEURONS) {
        lines.push(format!("  {}", word(&neuron.script)));
    }
    if exported.neurons.len() > SHOWN_NEURONS {
        lines.push(format!("  # and {} more in that folder", exported.neurons.len() - SHOWN_NEURONS));
    }

    if let Some(first) = exported.nodes.first() {
        let (heading, genesis) = if is_local {
            ("To add a node later:", word(&exported.genesis))
        } else {
            ("To join, others need genesis.toml and this command:", "genesis.toml".to_owned())
        };
        lines.push(format!("\n{heading}\n  taonet export nodes my-node --genesis {genesis} \\"));
        lines.push(format!("    --bootnode {}:{P2P_PORT}", first.host));
    }
    lines.join("\n") + "\n"
}

/// What a newcomer does next.
fn newcomer_instructions(exported: &Exported) -> String {
    let mut lines = Vec::new();
    for node in &exported.nodes {
        let dir = quoted(&node.dir.to_string_lossy());
        lines.push(format!("Wrote a node with a new secret key to {dir}"));
        lines.push(format!("Account: {}", node.account));
        lines.push(format!("\nStart it:\n  taonet node --dir {dir}"));
        lines.push(format!("\nCheck that it has joined:\n  taonet status --rpc {}", node.rpc));
    }
    lines.join("\n") + "\n"
}
