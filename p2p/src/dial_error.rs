//! The ways in which a dial or a handshake can fail, and what the operator can do about each.

use libp2p::{PeerId, TransportError, swarm::DialError};
use std::{
    error::Error,
    io::{self, ErrorKind},
    iter,
};

/// Why there is no connection to a peer, in the order of the steps of a dial.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs)]
pub enum Cause {
    #[error("its host name is still being resolved")]
    SlowLookup,
    #[error("its host name could not be resolved")]
    UnknownHost,
    #[error("this computer cannot open a connection: {0}")]
    System(String),
    #[error("there is no route to that host")]
    NoRoute,
    #[error("that host is not responding")]
    NoAnswer,
    #[error("nothing is listening on that port")]
    PortClosed,
    /// The port is open, but the handshake or the greeting after it has timed out.
    #[error("it did not respond in time")]
    Silent,
    #[error("the program on that port is not a taonet peer")]
    OtherProtocol,
    #[error("it belongs to another network, or to another copy of this network")]
    OtherCopy,
    #[error("the link is cut or muted by an injected fault")]
    LinkClosed,
    #[error("the node at that address has a different key, with peer id {0}")]
    OtherKey(PeerId),
    #[error("the address points to this node itself, or to another node with the same key")]
    OwnKey,
    #[error("its key is not an ed25519 key")]
    OtherKeyType,
    #[error("it is banned for a minute, because it sent invalid messages")]
    Banned,
    #[error("it closed the connection after the handshake")]
    TurnedAway,
    #[error("its genesis is {theirs}, but this node's genesis is {ours}")]
    OtherGenesis { theirs: String, ours: String },
    #[error("it speaks protocol {0}")]
    OtherVersion(String),
}

/// Carries a cause through the layers of libp2p. They hide the errors that they wrap, but not the sources of those.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Wrapped(#[source] Cause);

impl From<Cause> for io::Error {
    fn from(cause: Cause) -> io::Error {
        io::Error::other(Wrapped(cause))
    }
}

impl Cause {
    /// `None` if the dial was given up or was not needed, which says nothing about the address.
    pub(crate) fn of_dial(error: &DialError) -> Option<Cause> {
        match error {
            DialError::LocalPeerId { .. } => Some(Cause::OwnKey),
            DialError::WrongPeerId { obtained, .. } => Some(Cause::OtherKey(*obtained)),
            // Only the list of bans denies outgoing connections.
            DialError::Denied { .. } => Some(Cause::Banned),
            DialError::Transport(errors) => errors.first().map(|(_, error)| Cause::of_transport(error)),
            DialError::NoAddresses | DialError::DialPeerConditionFalse(_) | DialError::Aborted => None,
        }
    }

    /// This crate's layers name their causes. Any other error comes from libp2p's handshake.
    pub(crate) fn of_transport(error: &TransportError<io::Error>) -> Cause {
        let mut sources = iter::successors(error.source(), |&error| error.source());
        sources.find_map(|error| error.downcast_ref::<Cause>()).cloned().unwrap_or(Cause::OtherProtocol)
    }

    /// Why a TCP connection could not be opened.
    pub fn of_socket(error: &io::Error) -> Cause {
        match error.kind() {
            ErrorKind::ConnectionRefused => Cause::PortClosed,
            ErrorKind::ConnectionReset => Cause::OtherProtocol,
            ErrorKind::TimedOut | ErrorKind::HostUnreachable => Cause::NoAnswer,
            ErrorKind::NetworkUnreachable | ErrorKind::NetworkDown => Cause::NoRoute,
            _ => Cause::System(error.to_string()),
        }
    }

    /// How two names of networks differ. A name is `/taonet/VERSION/GENESIS/BRANCH`.
    pub(crate) fn of_network(theirs: &str, ours: &str) -> Cause {
        let genesis = |name: &str| Some(format!("{:.8}", name.strip_prefix("/taonet/")?.split('/').nth(1)?));

        match (genesis(theirs), genesis(ours)) {
            (Some(theirs), Some(ours)) if theirs != ours => Cause::OtherGenesis { theirs, ours },
            _ => Cause::OtherVersion(theirs.to_owned()),
        }
    }

    /// Whether one failure proves a mistake. The other causes also occur while a peer starts or is busy.
    pub(crate) fn is_certain(&self) -> bool {
        matches!(
            self,
            Cause::OtherCopy
                | Cause::OtherKey(_)
                | Cause::OwnKey
                | Cause::OtherKeyType
                | Cause::OtherGenesis { .. }
                | Cause::OtherVersion(_)
        )
    }

    /// What to do. A node cannot know which side is wrong, so no hint asks anybody to give up data.
    pub(crate) fn hint(&self) -> &'static str {
        match self {
            Cause::SlowLookup | Cause::UnknownHost => "check the host name and this computer's DNS settings",
            Cause::System(_) => "check this computer's network, firewall and open file limit",
            Cause::NoRoute => "check the address, and this computer's network",
            Cause::NoAnswer => "check that the address is correct, the host is up and the port is open",
            Cause::PortClosed => "start that node, or check the address against p2p.listen in its node.toml",
            Cause::Silent => {
                "check that the port is correct, that the node is not paused or overloaded, and that no \
                 other node is using your key"
            }
            Cause::OtherProtocol | Cause::OtherKeyType => {
                "use the p2p.listen port from that node's node.toml, not its API port"
            }
            Cause::OtherCopy => "check the address and which network that node belongs to",
            Cause::LinkClosed => "restore the link with `taonet net heal`",
            Cause::OtherKey(_) => "check the address, and if that is the right node, fix the id after /p2p/",
            Cause::OwnKey => "to join a network, a node needs its own key and the address of another node",
            Cause::Banned | Cause::OtherVersion(_) => {
                "check that both nodes run compatible versions of taonet"
            }
            Cause::TurnedAway => {
                "check that node's log: it may have too many peers, or may have banned this node or cut the link"
            }
            Cause::OtherGenesis { .. } => {
                "to join its network, use its genesis file; run `taonet query genesis` on that node to get it"
            }
        }
    }
}
