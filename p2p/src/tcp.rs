//! The lowest layer of the transport: listens, and opens TCP connections.
//!
//! This module replaces libp2p's TCP transport, for two reasons. libp2p's transport watches the network interfaces,
//! which adds ten dependencies. It also turns on port reuse, in order to dial from the listening port. With port reuse,
//! two processes could bind the same port without noticing.

use crate::{
    Address,
    config::{ACCEPT_PAUSE, HANDSHAKE_TIME, KEEPALIVE, NEXT_ADDRESS_DELAY},
    dial_error::Cause,
    resolver::Resolver,
    shaped_stream::lock,
};
use futures::{
    FutureExt, Stream, StreamExt,
    future::BoxFuture,
    stream::{self, BoxStream, FuturesUnordered, SelectAll},
};
use libp2p::{
    Multiaddr, Transport,
    core::transport::{DialOpts, ListenerId, TransportError, TransportEvent},
};
use socket2::{SockRef, TcpKeepalive};
use std::{
    collections::HashMap,
    future::{Ready, ready},
    io,
    net::SocketAddr,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll},
};
use tokio::{
    net::{TcpListener, TcpSocket, TcpStream},
    time::{Instant, sleep, timeout_at},
};
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt};

/// How many incoming connections the operating system queues until they are accepted.
const BACKLOG: u32 = 1024;

/// Where each address with a host name was last reached. Discovery learns no names, so peers cannot fill this map.
#[derive(Clone, Default)]
pub(crate) struct Resolved(Arc<Mutex<HashMap<Multiaddr, SocketAddr>>>);

impl Resolved {
    /// The same address with an IP address instead of its host name, if it has one and was reached.
    pub(crate) fn of(&self, address: &Address) -> Address {
        lock(&self.0).get(&address.multiaddr()).copied().map_or_else(|| address.clone(), Address::tcp)
    }
}

/// TCP as a libp2p transport.
#[derive(Default)]
pub(crate) struct Tcp {
    /// The events of all listening sockets. A listening socket is never removed.
    listeners: SelectAll<BoxStream<'static, TcpEvent>>,
    /// A listener on `::` accepts IPv4 too, except on these ports, which have their own listeners for that.
    ipv4_ports: Vec<u16>,
    resolver: Resolver,
    resolved: Resolved,
}

impl Tcp {
    /// The transport of a node that will listen on these addresses.
    pub(crate) fn new(listen: &[Address], resolver: Resolver, resolved: Resolved) -> Tcp {
        let ipv4 = listen.iter().map(Address::socket).filter(SocketAddr::is_ipv4);
        let ipv4_ports = ipv4.map(|socket| socket.port()).filter(|port| *port != 0).collect();

        Tcp { listeners: SelectAll::new(), ipv4_ports, resolver, resolved }
    }
}

type TcpEvent = TransportEvent<Ready<io::Result<Compat<TcpStream>>>, io::Error>;

impl Transport for Tcp {
    type Output = Compat<TcpStream>;
    type Error = io::Error;
    type ListenerUpgrade = Ready<io::Result<Self::Output>>;
    type Dial = BoxFuture<'static, io::Result<Self::Output>>;

    fn listen_on(&mut self, id: ListenerId, address: Multiaddr) -> Result<(), TransportError<io::Error>> {
        let socket = listen(socket_of(address)?, &self.ipv4_ports).map_err(TransportError::Other)?;
        let address = multiaddr(socket.local_addr().map_err(TransportError::Other)?);
        self.listeners.push(listener_events(id, socket, address).boxed());
        Ok(())
    }

    fn remove_listener(&mut self, _: ListenerId) -> bool {
        false
    }

    fn dial(&mut self, address: Multiaddr, _: DialOpts) -> Result<Self::Dial, TransportError<io::Error>> {
        let address =
            Address::from_multiaddr(&address).map_err(|_| TransportError::MultiaddrNotSupported(address))?;
        let resolver = self.resolver.clone();
        let resolved = self.resolved.clone();

        // This passes just before the timeout of the whole handshake, so that the error names the step that hangs.
        let deadline = Instant::now() + HANDSHAKE_TIME;
        let dial = async move {
            let sockets = resolver.resolve(&address).await?;
            let stream = timeout_at(deadline, connect(sockets)).await.unwrap_or(Err(Cause::NoAnswer))?;

            if address.host.is_some() {
                lock(&resolved.0).insert(address.multiaddr(), stream.peer_addr()?);
            }
            configure(stream)
        };
        Ok(dial.boxed())
    }

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<TcpEvent> {
        match self.listeners.poll_next_unpin(cx) {
            Poll::Ready(Some(event)) => Poll::Ready(event),
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
}

/// Connects to the first of a host's addresses that answers.
pub async fn connect(sockets: Vec<SocketAddr>) -> Result<TcpStream, Cause> {
    let mut attempts = FuturesUnordered::new();
    for (index, socket) in (0u32..).zip(sockets) {
        attempts.push(async move {
            sleep(NEXT_ADDRESS_DELAY * index).await;
            TcpStream::connect(socket).await
        });
    }

    let mut cause = Cause::UnknownHost;
    while let Some(attempt) = attempts.next().await {
        match attempt {
            Ok(stream) => return Ok(stream),
            // An answer of the host says more than a failure of its other IP family.
            Err(_) if cause == Cause::PortClosed => {}
            Err(error) => cause = Cause::of_socket(&error),
        }
    }
    Err(cause)
}

/// Reports the address of a listening socket, and then accepts connections.
fn listener_events(
    listener_id: ListenerId,
    socket: TcpListener,
    address: Multiaddr,
) -> impl Stream<Item = TcpEvent> {
    let listening = TransportEvent::NewAddress { listener_id, listen_addr: address.clone() };
    let accepted = stream::unfold((socket, address), move |(socket, address)| async move {
        let event = match socket.accept().await {
            Ok((stream, from)) => TransportEvent::Incoming {
                listener_id,
                upgrade: ready(configure(stream)),
                local_addr: address.clone(),
                send_back_addr: multiaddr(from),
            },
            Err(error) => {
                // The usual cause is a lack of file descriptors. Pause, so that some can be freed.
                sleep(ACCEPT_PAUSE).await;
                TransportEvent::ListenerError { listener_id, error }
            }
        };
        Some((event, (socket, address)))
    });
    stream::once(ready(listening)).chain(accepted)
}

fn listen(address: SocketAddr, ipv4_ports: &[u16]) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    if address.is_ipv6() && address.ip().is_unspecified() && ipv4_ports.contains(&address.port()) {
        SockRef::from(&socket).set_only_v6(true)?;
    }

    // Allow a quick restart, while connections of the previous process are still in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

fn configure(stream: TcpStream) -> io::Result<Compat<TcpStream>> {
    // Disable Nagle's algorithm, because votes are small and urgent.
    stream.set_nodelay(true)?;

    // Only another computer can vanish without closing its sockets.
    let remote = stream.peer_addr()?.ip();
    if !remote.to_canonical().is_loopback() && remote != stream.local_addr()?.ip() {
        let socket = SockRef::from(&stream);
        socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE).with_interval(KEEPALIVE))?;
        #[cfg(target_os = "linux")]
        socket.set_tcp_user_timeout(Some(crate::config::UNACKNOWLEDGED_TIME))?;
    }

    Ok(stream.compat())
}

fn socket_of(address: Multiaddr) -> Result<SocketAddr, TransportError<io::Error>> {
    let read = Address::from_multiaddr(&address).ok().filter(|address| address.host.is_none());
    read.map(|address| address.socket()).ok_or(TransportError::MultiaddrNotSupported(address))
}

fn multiaddr(address: SocketAddr) -> Multiaddr {
    Address::tcp(address).multiaddr()
}
