//! TCP on this machine only. Every server of the minimal network gets its socket here.
//!
//! libp2p has a TCP transport of its own. But that lets two processes listen on one port without an error, and it
//! needs ten more packages to watch the network interfaces. The one below does only what [`crate::gossip`] needs.

use anyhow::Context as _;
use libp2p::core::transport::{DialOpts, ListenerId, Transport, TransportError, TransportEvent};
use libp2p::futures::{FutureExt, future::BoxFuture};
use libp2p::multiaddr::{Multiaddr, Protocol};
use std::{io, net::Ipv4Addr, pin::Pin, task::Context, task::Poll};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt};

/// Listens at `port` of the loopback address, which no other machine can reach.
pub async fn listen(port: u16) -> anyhow::Result<TcpListener> {
    let hint = format!("cannot listen on port {port}; stop what uses it, or choose another --first-port");
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await.context(hint)
}

/// That address, as libp2p writes it: `/ip4/127.0.0.1/tcp/PORT`.
pub fn address(port: u16) -> Multiaddr {
    Multiaddr::from(Ipv4Addr::LOCALHOST).with(Protocol::Tcp(port))
}

/// A libp2p transport around a socket that is already listening.
pub(crate) struct Tcp(pub(crate) TcpListener);

type Connecting = BoxFuture<'static, io::Result<Compat<TcpStream>>>;

impl Transport for Tcp {
    type Output = Compat<TcpStream>;
    type Error = io::Error;
    type ListenerUpgrade = Connecting;
    type Dial = Connecting;

    fn listen_on(&mut self, _: ListenerId, address: Multiaddr) -> Result<(), TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(address))
    }

    fn remove_listener(&mut self, _: ListenerId) -> bool {
        false
    }

    fn dial(&mut self, address: Multiaddr, _: DialOpts) -> Result<Connecting, TransportError<io::Error>> {
        let Some(Protocol::Tcp(port)) = address.iter().nth(1) else {
            return Err(TransportError::MultiaddrNotSupported(address));
        };
        Ok(async move { prepare(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?) }.boxed())
    }

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<TransportEvent<Connecting, io::Error>> {
        // libp2p uses the id and the addresses only in events that `Gossip` ignores.
        self.0.poll_accept(context).map(|accepted| TransportEvent::Incoming {
            upgrade: async move { prepare(accepted?.0) }.boxed(),
            listener_id: ListenerId::next(),
            local_addr: Multiaddr::empty(),
            send_back_addr: Multiaddr::empty(),
        })
    }
}

fn prepare(stream: TcpStream) -> io::Result<Compat<TcpStream>> {
    // Votes are small and urgent, so TCP must not wait for more bytes to send with them.
    stream.set_nodelay(true)?;
    Ok(stream.compat())
}
