//! The options that all commands share, and `taonet node`, which runs one node until it is told to stop.

use crate::{
    config::NodeConfig,
    endpoints::substrate::{Options, Runtime},
    error::{Error, exit_code},
    node,
    store::Syncs,
};
use clap::Args;
use std::{net::SocketAddr, path::PathBuf, process::ExitCode};
use taonet_api::{client::Access, trusted_block::TrustedBlock};
use taonet_support::{logging, signals::stop_signal};

/// The number of tokio worker threads, which serve clients. The driver and the network each have their own thread.
const WORKERS: usize = 2;

/// The number of threads for blocking work, such as database reads.
///
/// The allocator may keep a separate arena for each thread. With tokio's default of 512 threads, a burst of requests
/// could therefore allocate much memory that is never returned to the system.
const BLOCKING_THREADS: usize = 4;

const EXAMPLE: &str = "\
The directory holds node.toml. Every field has a default:

  name = \"node\"
  genesis = \"genesis.toml\"       # paths are relative to the directory
  key = \"key\"                    # 64 hex digits, mode 0600
  log = \"info,libp2p=error\"   # TAONET_LOG overrides it
  trust_empty = false            # vote despite an empty database; only if the key has never signed
  trust = \"7200:9f2c...\"         # height and hash of a decided block, to join from a snapshot
  check_invariants = false       # check the whole state after every block; stop if it is inconsistent

  [p2p]
  listen = [\"/ip4/127.0.0.1/tcp/30333\"]
  peers = []                     # addresses of other nodes, in the same form, or /dns4/NAME/tcp/30333
  bootnodes = []                 # nodes to ask for more peers

  [rpc]
  address = \"127.0.0.1:9850\"     # serves gRPC and /metrics
  token = \"token\"                # a file with the token that clients must send, mode 0600
  insecure = false               # allow remote clients without TLS
  tls = { certificate = \"tls.pem\", key = \"tls.key\" }   # serve TLS only; PEM files, key mode 0600
  substrate = \"127.0.0.1:9944\"   # serve the official SDK and btcli; off by default

  [storage]
  history = 1000                 # the number of past blocks whose state can be read
  archive = false                # keep everything instead
  chunk_mib = 128                # the initial size limit for a chunk in snapshot sync
  free_mib = 64                  # stop when less than this is free on the disk

Exit codes: 0 stopped, 74 database or broken invariant, 75 port or directory in use,
78 invalid settings, genesis or directory.";

/// The options that every command accepts.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "Global options")]
pub struct Global {
    /// Print JSON instead of text
    #[arg(long, alias = "json-output", global = true)]
    pub json: bool,
    /// Print results and errors only
    #[arg(long, short, global = true)]
    pub quiet: bool,
    /// Sign without asking for confirmation
    #[arg(long, short, alias = "no-prompt", global = true)]
    pub yes: bool,
    /// The network to use: a name from `taonet ls`, or a node's address [default: the one that is running]
    #[arg(long, short, global = true, value_name = "NAME", env = "TAONET_NETWORK", hide_env_values = true)]
    pub network: Option<String>,
    /// The node to use; with several comma-separated addresses, the first reachable node is used
    #[arg(long, global = true, value_name = "URL", value_delimiter = ',')]
    #[arg(env = "TAONET_RPC", hide_env_values = true)]
    pub rpc: Vec<String>,
    /// API credentials.
    #[command(flatten)]
    pub access: Access,
}

/// Run one node from its directory until it is stopped
#[derive(Debug, Args)]
#[command(after_help = EXAMPLE)]
pub struct NodeCommand {
    /// The node's directory
    #[arg(long, short, value_name = "DIR")]
    dir: PathBuf,
    /// Check the economic invariants after every block; stop with exit code 74 if one is violated
    #[arg(long)]
    check_invariants: bool,
    /// Allow unencrypted connections from other computers
    #[arg(long)]
    insecure: bool,
    /// Do not flush writes to disk. After a power failure, the node may lose blocks or double-sign
    #[arg(long)]
    no_sync: bool,
    /// Trusted block (checkpoint) for snapshot sync
    #[arg(long, value_name = "HEIGHT:HASH")]
    trust: Option<TrustedBlock>,
    /// Serve the Substrate endpoint on this address too; may be repeated
    #[arg(long, value_name = "ADDRESS")]
    substrate: Vec<SocketAddr>,
    /// Allow any website to connect to the Substrate endpoint, using any host name
    #[arg(long, value_name = "ORIGINS", value_parser = ["all"])]
    rpc_cors: Option<String>,
    /// Maximum connections to the Substrate endpoint per remote IP address [default: 32]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    connections_per_address: Option<u16>,
}

impl NodeCommand {
    /// Runs the node until SIGTERM, SIGINT or a failure. `substrate` answers at the Substrate endpoint.
    pub fn run(self, substrate: &'static dyn Runtime) -> ExitCode {
        exit_code(self.run_node(substrate))
    }

    /// The node's directory.
    pub fn dir(&self) -> &std::path::Path {
        &self.dir
    }

    fn run_node(self, substrate: &'static dyn Runtime) -> Result<(), Error> {
        // Flags on the command line override node.toml.
        let mut config = NodeConfig::load(&self.dir)?;
        config.settings.check_invariants |= self.check_invariants;
        config.settings.rpc.insecure |= self.insecure;
        config.settings.trust = self.trust.or(config.settings.trust);

        logging::init_logging(&config.settings.log, logging::LogFormat::Full);
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(WORKERS)
            .max_blocking_threads(BLOCKING_THREADS)
            .enable_all()
            .build();
        let runtime = runtime.map_err(|source| Error::system("start the runtime", source))?;

        let mut options = Options::new(substrate);
        options.addresses = self.substrate;
        options.allows_all_origins = self.rpc_cors.is_some();
        if let Some(count) = self.connections_per_address {
            options.connections_per_address = count.into();
        }

        let syncs = if self.no_sync { Syncs::Off } else { Syncs::On };
        runtime.block_on(async {
            let stop = stop_signal().map_err(|source| Error::system("watch for signals", source))?;
            node::run(config, &options, syncs, stop).await
        })
    }
}
