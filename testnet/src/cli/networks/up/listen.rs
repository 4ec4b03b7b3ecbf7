//! `taonet up --listen` shares a network with other computers. This module checks that the user accepts the risk and
//! that the ports are free, and prints the addresses for others.
//!
//! `Up::run` calls `check_consent` first. A new or restored network then goes through `check_ports` and `opening`, and
//! a resumed one through `share_again`. An `Opening` says how a network is shared. `disk::sharing` stores
//! it in the network's folder, and it takes effect when the nodes next start. The clients on other computers are called
//! *visitors* there.

use super::Up;
use crate::cli::{networks::status::substrate, output::CliError};
use std::net::{Ipv4Addr, SocketAddrV4};
use taonet_orchestrator::{
    base::Screen,
    disk::{
        NetworkRecord,
        sharing::{self, HIGHEST_PORT, Opening},
    },
    lifecycle::RPC_PORT,
};

/// Parses `IP` or `IP:PORT`.
pub(super) fn address(text: &str) -> Result<SocketAddrV4, String> {
    let address = text.parse().or_else(|_| text.parse().map(|ip| SocketAddrV4::new(ip, RPC_PORT))).ok();
    address.filter(|address| (1..=HIGHEST_PORT).contains(&address.port())).ok_or_else(|| {
        format!(
            "use an IPv4 address of this computer or 0.0.0.0, optionally with a port up to {HIGHEST_PORT}"
        )
    })
}

impl Up {
    /// Requires `--insecure` if the network will be reachable from other computers.
    pub(super) fn check_consent(&self) -> Result<(), CliError> {
        if self.insecure || self.listen.is_none_or(|address| address.ip().is_loopback()) {
            return Ok(());
        }

        Err(CliError::usage(
            "anyone who can reach this address can sign as any account, including sudo and the authorities, because \
             the network's keys are public",
            "Share it only on a private network, and pass --insecure to accept the risk.",
        ))
    }

    pub(super) fn opening(&self) -> Opening {
        Opening { listen: self.listen, allows_all_origins: self.rpc_cors.is_some() }
    }

    /// Checks that the ports for a new network with this many nodes are free.
    pub(super) fn check_ports(&self, nodes: u16) -> Result<(), CliError> {
        let Some(address) = self.listen else { return Ok(()) };
        check_free(address, Vec::from_iter(0..nodes), self.sdk_port)
    }

    /// Shares a network that is resumed. Without `--listen`, it is shared as before.
    pub(super) fn share_again(&self, record: &NetworkRecord) -> Result<(), CliError> {
        let opening = Opening { listen: self.listen.or(record.sharing().listen()), ..self.opening() };

        if !record.is_running() {
            if let Some(address) = opening.listen {
                // The network keeps its earlier port for the SDK, unless the user names another.
                let stored = substrate(record).and_then(|url| url.rsplit(':').next()?.parse().ok());
                let sdk_port =
                    if self.has("sdk_port") { self.sdk_port } else { stored.unwrap_or(self.sdk_port) };
                check_free(address, record.sharing().node_numbers().collect(), sdk_port)?;
            }
            return Ok(sharing::share(&record.dir, opening)?);
        }

        // A running network cannot change how it is shared, so the options must agree with it.
        let differs = match opening.listen {
            Some(address) if record.sharing().listen() != opening.listen => {
                format!("does not listen on {address}")
            }
            _ if opening.allows_all_origins && !record.folder().all_origins().is_set() => {
                "was started without --rpc-cors".into()
            }
            _ => return Ok(()),
        };

        let id = &record.id;
        let remedy = format!("Stop it first: taonet down --keep {}", record.id);
        Err(CliError::usage(format!("{id} is running, and {differs}"), &remedy))
    }
}

/// Checks that the nodes with these numbers can listen beside the SDK's endpoint, which is shared too.
fn check_free(first: SocketAddrV4, numbers: Vec<u16>, sdk_port: u16) -> Result<(), CliError> {
    // Each node takes two ports, so half of the offset from the first port is a node's number.
    if sdk_port.checked_sub(first.port()).is_some_and(|offset| numbers.contains(&(offset / 2))) {
        let message = format!("the node ports set by --listen include {sdk_port}, which is the SDK's port");
        let remedy = format!("Omit the port: --listen {}. This also shares the SDK's port.", first.ip());
        return Err(CliError::usage(message, &remedy));
    }
    Ok(sharing::check_free(first, numbers)?)
}

/// A shared address, as others must write it.
pub(crate) fn for_others(address: SocketAddrV4) -> String {
    format!("{}:{}", host_for_others(*address.ip()), address.port())
}

fn host_for_others(ip: Ipv4Addr) -> String {
    if ip.is_unspecified() { "THIS-COMPUTER".to_owned() } else { ip.to_string() }
}

/// Says how others use a shared network, and what they can do.
pub(super) fn introduce(record: &NetworkRecord, screen: &mut Screen) {
    if let Some(note) = record.sharing().note_if_moved() {
        screen.line(format!(" {note}\n"));
    }

    let all = record.sharing().visitors_addresses();
    let ports = || all.iter().map(SocketAddrV4::port);
    let (Some(first), Some(lowest), Some(highest)) = (all.first(), ports().min(), ports().max()) else {
        return;
    };

    let host = host_for_others(*first.ip());
    let port = first.port();
    let genesis = record.genesis.get(..8).unwrap_or_default();
    screen.line(format!(" Shared   on ports {lowest} to {} of {host}; genesis {genesis}", highest + 1));
    screen.line(format!("          RPC   http://{host}:{port}"));
    if let Some((_, port)) = substrate(record).and_then(|url| url.rsplit_once(':')) {
        screen.line(format!("          SDK   ws://{host}:{port}"));
    }
    screen.line(format!("          Watch taonet page --rpc {host}:{port}"));
    screen.line(format!("          Join  taonet start --join {host}:{port}"));

    let warning = " The keys are public: a remote client can spend any account's TAO, and sign as sudo or as an \
                   authority. Mining, reverts, the block mode and link faults are available only on this computer.\n";
    screen.line(taonet_support::layout::fit(
        warning,
        taonet_orchestrator::base::screen::wrapping::progress_width(),
    ));
}
