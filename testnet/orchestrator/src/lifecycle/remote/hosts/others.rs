//! Asks the hosts of `taonet start --hosts` about their nodes.
//!
//! Rules:
//! 1. Host names are looked up by the [`Resolver`] of the peer-to-peer network, which keeps an answer however late it
//!    comes. A lookup is never part of [`ATTEMPT_TIME`].
//! 2. Each reason why a host does not answer is shown once.

use crate::{
    base::Screen,
    lifecycle::remote::{P2P_PORT, RPC_PORT},
};
use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    time::Duration,
};
use taonet_api::{ApiError, ErrorName, client::Access};
use taonet_chain::Code;
use taonet_node::health::{AskFacts, Facts};
use taonet_p2p::{Address, Cause, LOOKUP_TIME, Resolver, connect};
use tokio::{
    io::AsyncReadExt,
    net::TcpStream,
    task::JoinSet,
    time::{sleep, timeout},
};

/// What a node without a data folder sends on its peer-to-peer port while it waits for the other nodes.
pub(super) const NO_BLOCKS: [u8; 10] = *b"no blocks\n";

/// How long a host may take to answer. This is also the pause before all hosts are asked again.
pub(super) const ATTEMPT_TIME: Duration = Duration::from_secs(1);

/// Why a host has told nothing about its chain.
pub(super) enum Silence {
    Unreachable(Cause),
    Failed(ApiError),
}

/// What a host says about its chain.
pub(super) struct HostChain {
    /// The hash of its genesis.
    pub(super) genesis: String,
    pub(super) is_new: bool,
}

/// The hosts of a network.
pub(super) struct Hosts<'a> {
    pub(super) names: &'a [String],
    pub(super) screen: &'a mut Screen,
    resolver: Resolver,
    shown: BTreeSet<String>,
}

impl<'a> Hosts<'a> {
    pub(super) fn new(names: &'a [String], screen: &'a mut Screen) -> Hosts<'a> {
        Hosts { names, screen, resolver: Resolver::default(), shown: BTreeSet::new() }
    }

    pub(super) fn show_once(&mut self, line: String) {
        if self.shown.insert(line.clone()) {
            self.screen.line(line);
        }
    }

    pub(super) fn show_silence(&mut self, name: &str, silence: &Silence) {
        self.show_once(match silence {
            Silence::Failed(error) if error.code == Code::NotAuthorized => {
                format!("ignoring {name}: {}. {}", error.sentence, error.remedy)
            }
            Silence::Failed(error) => format!("no answer from {name}:{RPC_PORT}: {}", error.sentence),
            Silence::Unreachable(cause) => format!("no answer from {name}:{RPC_PORT}: {cause}"),
        });
    }

    /// What the running nodes say about themselves. Each host is asked only once, so its lookup gets [`LOOKUP_TIME`].
    pub(super) async fn running(&mut self, access: &Access) -> Vec<Facts> {
        let ask = |name: String, resolver: Resolver, access: Access| async move {
            let sockets = timeout(LOOKUP_TIME, resolver.first_answer(&api_of(&name))).await.ok()?;
            timeout(ATTEMPT_TIME, Host { name: &name, sockets }.facts(&access)).await.ok()?.ok()
        };
        let all = self.names.iter().map(|name| ask(name.clone(), self.resolver.clone(), access.clone()));
        let asking = JoinSet::from_iter(all);

        for name in self.names {
            if let Err(cause) = self.resolver.resolve(&api_of(name)).await {
                self.show_silence(name, &Silence::Unreachable(cause));
            }
        }

        asking.join_all().await.into_iter().flatten().collect()
    }

    pub(super) async fn chain_of(&self, name: &str, access: &Access) -> Result<HostChain, Silence> {
        let host = self.find(name).await.map_err(Silence::Unreachable)?;
        timeout(ATTEMPT_TIME, host.chain(access)).await.unwrap_or(Err(Silence::Unreachable(Cause::NoAnswer)))
    }

    /// Waits until a node accepts a connection, and returns the local IP address of that connection.
    pub(super) async fn own_address(&mut self) -> IpAddr {
        loop {
            for name in self.names {
                match self.own_address_towards(name).await {
                    Ok(address) => return address.ip(),
                    Err(cause) => self.show_silence(name, &Silence::Unreachable(cause)),
                }
            }
            sleep(ATTEMPT_TIME).await;
        }
    }

    async fn own_address_towards(&self, name: &str) -> Result<SocketAddr, Cause> {
        let host = self.find(name).await?;
        let stream = timeout(ATTEMPT_TIME, host.connect(RPC_PORT)).await.unwrap_or(Err(Cause::NoAnswer))?;
        stream.local_addr().map_err(|error| Cause::of_socket(&error))
    }

    async fn find<'n>(&self, name: &'n str) -> Result<Host<'n>, Cause> {
        Ok(Host { name, sockets: self.resolver.resolve(&api_of(name)).await? })
    }
}

fn api_of(name: &str) -> Address {
    Address::of_host(name, RPC_PORT)
}

/// A host whose name has been looked up.
struct Host<'a> {
    name: &'a str,
    sockets: Vec<SocketAddr>,
}

impl Host<'_> {
    async fn connect(&self, port: u16) -> Result<TcpStream, Cause> {
        connect(self.sockets.iter().map(|socket| SocketAddr::new(socket.ip(), port)).collect()).await
    }

    /// Asks the host about itself, with TLS if it insists and a certificate is known.
    async fn facts(&self, access: &Access) -> Result<Facts, Silence> {
        // Find out which of the host's addresses answers.
        let socket = self.connect(RPC_PORT).await.map_err(Silence::Unreachable)?.peer_addr();
        let socket = socket.map_err(|error| Silence::Unreachable(Cause::of_socket(&error)))?;

        let ask = async |scheme| {
            let client = access.connect_at(&format!("{scheme}://{}:{RPC_PORT}", self.name), socket).await?;
            Ok::<_, ApiError>(client.facts(false).await?.nodes.pop().unwrap_or_default())
        };

        let answer = match ask("http").await {
            Err(error) if error.is(ErrorName::TlsNeeded) && access.ca.is_some() => {
                ask("https").await.map_err(|failed| ApiError { sentence: failed.sentence, ..error })
            }
            answer => answer,
        };
        answer.map_err(Silence::Failed)
    }

    async fn chain(&self, access: &Access) -> Result<HostChain, Silence> {
        match self.facts(access).await {
            Ok(facts) => {
                // A node that has lost its database has no blocks either, but it does not vote.
                let is_new = !facts.has_blocks() && facts.may_vote;
                Ok(HostChain { genesis: facts.genesis.to_string(), is_new })
            }
            Err(Silence::Failed(error)) if error.code == Code::NotAuthorized => Err(Silence::Failed(error)),
            Err(silence) => self.waiting_chain().await.ok_or(silence),
        }
    }

    /// A node that is still waiting has no API yet, but answers on its peer-to-peer port.
    async fn waiting_chain(&self) -> Option<HostChain> {
        // The hash has 64 hex digits.
        let mut sent = [0; NO_BLOCKS.len() + 64];
        self.connect(P2P_PORT).await.ok()?.read_exact(&mut sent).await.ok()?;

        let genesis = String::from_utf8_lossy(sent.strip_prefix(&NO_BLOCKS)?).into_owned();
        Some(HostChain { genesis, is_new: true })
    }
}
