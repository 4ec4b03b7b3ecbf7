//! Accepts the connections of clients, with limits for each IP address. The API of a node and the server of a miner
//! both use this module.
//!
//! Rules:
//! 1. Each address has a *share*: it may use only a part of the server's connections, requests and buffered bytes. So
//!    no client can lock the other clients out.
//! 2. Loopback addresses have no share; only the server's total limits apply. All local programs connect from the same
//!    address, and they may include a whole test network. These programs are trusted, because the operator runs them.
//! 3. A stream counts as a request in progress until it ends. A connection without requests in progress is idle.
//! 4. When the server is at its connection limit, a new connection replaces the connection that has been idle longest.
//! 5. The bytes of an answer count as *unread* until all of them have been sent.
//!
//! A server creates one `ConnectionLimiter` and calls `accept`. For each request it calls `Connection::begin_request`,
//! and for each part of an answer `count_bytes`. Each count is undone when its value is dropped: the `Connection`, the
//! `RequestPermit`, or the returned bytes. Those drops lock `counts`, so none may happen while that lock is held. This
//! module closes a connection only to replace it; for timeouts, the server waits on `unused`, `idle_for` and
//! `unread_for`.

use crate::error::Error;
use axum::body::Bytes;
use futures::future::{BoxFuture, OptionFuture};
use hyper::Uri;
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};
use taonet_support::locked;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::{Notify, watch},
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};
use tokio_rustls::{
    TlsConnector,
    rustls::{
        ClientConfig, RootCertStore,
        crypto::{CryptoProvider, ring},
        pki_types::ServerName,
    },
};

/// The pause after the system refused a connection, for example because too many files are open.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

tokio::task_local! {
    /// The current request counts against the share of this address; `None` for loopback.
    pub static CLIENT: Option<IpAddr>;
}

/// Listens on an address. Returns the listener and the address that it is bound to. If port 0 was requested, the
/// returned address has the port that the system chose.
pub async fn listen(address: SocketAddr) -> Result<(TcpListener, SocketAddr), Error> {
    let failed = |source| Error::Listen { address, source };
    taonet_support::ports::check_unanswered(address).map_err(failed)?;
    let listener = TcpListener::bind(address).await.map_err(failed)?;
    let chosen = listener.local_addr().map_err(failed)?;
    Ok((listener, chosen))
}

/// Opens a second listener on `::1`, at the port of a listener that 127.0.0.1 reaches, because `localhost` may mean
/// either address. The server also works without it, for example on a computer without IPv6.
pub async fn ipv6_listener(listener: &TcpListener) -> Option<TcpListener> {
    let address = listener.local_addr().ok()?;
    if !matches!(address.ip(), IpAddr::V4(Ipv4Addr::LOCALHOST | Ipv4Addr::UNSPECIFIED)) {
        return None;
    }

    match listen((Ipv6Addr::LOCALHOST, address.port()).into()).await {
        Ok((ipv6, _)) => return Some(ipv6),
        Err(Error::Listen { address, source }) if source.kind() == io::ErrorKind::AddrInUse => {
            tracing::warn!(
                "{address} is in use, so `localhost` may connect to a different server; use 127.0.0.1"
            );
        }
        Err(error) => tracing::debug!("{error}"),
    }
    None
}

/// Accepts connections forever, on `listener` and on its [`ipv6_listener`] if it has one. Serves each connection until
/// it ends, or until a new one replaces it. The task of each connection is added to `open`. `serve` returns a box, so
/// that this function compiles once for all servers.
pub async fn accept(
    (listener, ipv6): (&TcpListener, Option<TcpListener>),
    limiter: &Arc<ConnectionLimiter>,
    open: &mut JoinSet<()>,
    serve: &(dyn Fn(TcpStream, Arc<Connection>) -> BoxFuture<'static, ()> + Sync),
) {
    loop {
        let accepted = tokio::select! {
            // Remove the tasks of finished connections from the set.
            Some(_) = open.join_next() => continue,
            accepted = listener.accept() => accepted,
            Some(accepted) = OptionFuture::from(ipv6.as_ref().map(TcpListener::accept)) => accepted,
        };

        let checked = accepted.and_then(|(stream, peer)| check_spare_files(&stream).map(|()| (stream, peer)));
        let (stream, peer) = match checked {
            Ok(accepted) => accepted,
            Err(error) => {
                let remedy =
                    taonet_support::report::remedy_for_open_files(&error.to_string()).unwrap_or_default();
                tracing::warn!("failed to accept a connection: {error}. {remedy}");
                sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let Some(connection) = limiter.admit(peer.ip()) else {
            tracing::debug!("{} has too many connections", peer.ip());
            continue;
        };

        // Send small answers without delay. An error is ignored, because the connection still works.
        let _ = stream.set_nodelay(true);

        let served = serve(stream, Arc::clone(&connection));
        open.spawn(async move {
            tokio::select! {
                () = served => {}
                () = connection.replaced() => {}
            }
        });
    }
}

/// Fails if a connection has taken one of the last quarter of the files that this process may open. The database and
/// the peers need those. The system hands out the lowest free descriptor, so all below this one are in use.
fn check_spare_files(stream: &TcpStream) -> io::Result<()> {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current.unwrap_or(u64::MAX);
    let open = u64::from(std::os::fd::AsRawFd::as_raw_fd(stream).unsigned_abs());
    if open < limit - limit / 4 { Ok(()) } else { Err(rustix::io::Errno::MFILE.into()) }
}

/// A plain or an encrypted connection to a server.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// The cryptography of TLS, from ring. It has no post-quantum key exchange. AWS-LC has one, but would add a large C
/// library to the build.
#[expect(deprecated, reason = "rustls recommends AWS-LC")]
pub fn tls_provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

/// Connects to the server of a URL. With TLS, the server needs a certificate from a public certificate authority.
pub async fn connect(url: &Uri, with_tls: bool) -> io::Result<Box<dyn Stream>> {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    let plain = TcpStream::connect((host, url.port_u16().unwrap_or(if with_tls { 443 } else { 80 }))).await?;
    if !with_tls {
        return Ok(Box::new(plain));
    }

    let roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
    let config = ClientConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    Ok(Box::new(TlsConnector::from(Arc::new(config)).connect(name, plain).await?))
}

/// The limits of a server. Loopback addresses are exempt from the limits per address.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub connections: usize,
    pub connections_per_address: usize,
    pub requests_per_address: usize,
    pub unread_bytes: usize,
    pub unread_bytes_per_address: usize,
}

/// Counts the connections of a server, their requests and their unread bytes.
#[derive(Debug)]
pub struct ConnectionLimiter {
    limits: Limits,
    counts: Mutex<Counts>,
    /// The bytes of all answers that have not been sent yet.
    unread: watch::Sender<usize>,
}

/// The current usage. No map here has more entries than there are connections.
#[derive(Debug, Default)]
struct Counts {
    connections: usize,
    shares: BTreeMap<IpAddr, Share>,
    /// For each idle connection, the signal that closes it. The connection that has been idle longest comes first.
    idle: BTreeMap<u64, Arc<Notify>>,
    /// A counter that orders the idle connections and the parts of answers.
    next: u64,
}

/// The current usage of one address.
#[derive(Debug, Default)]
struct Share {
    connections: usize,
    requests: usize,
    unread: usize,
}

impl ConnectionLimiter {
    pub fn new(limits: Limits) -> Arc<ConnectionLimiter> {
        let (unread, _) = watch::channel(0);
        Arc::new(ConnectionLimiter { limits, counts: Mutex::default(), unread })
    }

    /// Counts a connection from `address`; `None` if its share is used up, or all connections are busy.
    pub fn admit(self: &Arc<ConnectionLimiter>, address: IpAddr) -> Option<Arc<Connection>> {
        let address = share_address(address);
        let mut counts = self.lock();
        let share = address.and_then(|address| counts.shares.get(&address));
        if share.is_some_and(|share| share.connections >= self.limits.connections_per_address) {
            return None;
        }

        // At the limit, close the connection that has been idle longest. If none is idle, refuse the new one.
        if counts.connections >= self.limits.connections {
            let (_, end_oldest) = counts.idle.pop_first()?;
            end_oldest.notify_one();
        }

        counts.connections += 1;
        if let Some(address) = address {
            counts.shares.entry(address).or_default().connections += 1;
        }

        let end = Arc::default();
        Some(Arc::new(Connection {
            limiter: Arc::clone(self),
            address,
            requests: watch::channel(Requests::default()).0,
            idle: Mutex::new(counts.add_idle(&end)),
            end,
            unread: Mutex::default(),
        }))
    }

    /// Whether the unread bytes have reached the total limit. If so, the server must not produce more answers.
    pub fn is_full(&self) -> bool {
        *self.unread.borrow() >= self.limits.unread_bytes
    }

    /// Waits until the unread bytes are below the total limit.
    pub async fn wait_for_room(&self) {
        // This cannot fail, because `self` has the sender.
        let _ = self.unread.subscribe().wait_for(|unread| *unread < self.limits.unread_bytes).await;
    }

    fn lock(&self) -> MutexGuard<'_, Counts> {
        locked(&self.counts)
    }
}

impl Counts {
    /// Marks a connection as idle, and returns its key in `idle`.
    fn add_idle(&mut self, end: &Arc<Notify>) -> u64 {
        let key = self.next_number();
        self.idle.insert(key, Arc::clone(end));
        key
    }

    fn next_number(&mut self) -> u64 {
        self.next += 1;
        self.next
    }
}

/// The address whose share a connection uses; `None` for loopback. IPv6 addresses with the same first 64 bits use one
/// share, because a client usually owns all of them.
fn share_address(address: IpAddr) -> Option<IpAddr> {
    match address.to_canonical() {
        address if address.is_loopback() => None,
        IpAddr::V4(address) => Some(address.into()),
        IpAddr::V6(address) => Some(Ipv6Addr::from(u128::from(address) & !u128::from(u64::MAX)).into()),
    }
}

/// A connection. It counts against the limits until this value and the permits of all its requests are dropped.
#[derive(Debug)]
pub struct Connection {
    limiter: Arc<ConnectionLimiter>,
    /// The address whose share this connection counts against; `None` for loopback.
    pub address: Option<IpAddr>,
    requests: watch::Sender<Requests>,
    /// The most recent key of this connection in [`Counts::idle`].
    idle: Mutex<u64>,
    /// Notified when another connection replaces this one.
    end: Arc<Notify>,
    /// One entry for each part of an answer that has not been sent yet: when the part was queued, and a unique number.
    unread: Mutex<BTreeSet<(Instant, u64)>>,
}

/// The requests of one connection.
#[derive(Clone, Copy, Debug, Default)]
struct Requests {
    in_progress: usize,
    last_ended: Option<Instant>,
}

impl Connection {
    /// Counts a request; `None` if the share of the address is used up.
    pub fn begin_request(self: &Arc<Connection>) -> Option<RequestPermit> {
        let mut counts = self.limiter.lock();
        if let Some(address) = self.address {
            let share = counts.shares.entry(address).or_default();
            if share.requests >= self.limiter.limits.requests_per_address {
                return None;
            }
            share.requests += 1;
        }

        // A connection with a request in progress is not idle, so it cannot be replaced.
        counts.idle.remove(&*locked(&self.idle));
        self.requests.send_modify(|requests| requests.in_progress += 1);
        Some(RequestPermit(Arc::clone(self)))
    }

    /// Waits until the connection has been idle for `time`. Returns earlier if the connection's first request does not
    /// begin within the duration `first`.
    pub fn unused(&self, first: Duration, time: Duration) -> impl Future<Output = ()> {
        let mut requests = self.requests.subscribe();
        async move {
            if timeout(first, requests.changed()).await.is_ok() {
                self.idle_for(time).await;
            }
        }
    }

    /// Waits until the connection has been idle for `time`.
    pub async fn idle_for(&self, time: Duration) {
        // Look only when the time may be over. Waiting for changes would wake a second thread twice per request.
        let mut since = Instant::now();
        loop {
            sleep_until(since + time).await;

            let Requests { in_progress, last_ended } = *self.requests.borrow();
            since = match last_ended {
                _ if in_progress > 0 => Instant::now(),
                Some(ended) if ended > since => ended,
                _ => return,
            };
        }
    }

    /// Waits until another connection replaces this one.
    pub async fn replaced(&self) {
        self.end.notified().await;
    }

    /// Counts a part of an answer as unread until it has been sent; `None` if the share of the address is used up.
    pub fn count_bytes(self: &Arc<Connection>, bytes: Bytes) -> Option<Bytes> {
        let mut counts = self.limiter.lock();
        if let Some(address) = self.address {
            let share = counts.shares.entry(address).or_default();
            if share.unread >= self.limiter.limits.unread_bytes_per_address {
                return None;
            }
            share.unread += bytes.len();
        }

        self.limiter.unread.send_modify(|unread| *unread += bytes.len());
        let since = (Instant::now(), counts.next_number());
        locked(&self.unread).insert(since);
        // The returned bytes undo the counting when they are dropped, which happens once they are sent.
        Some(Bytes::from_owner(UnreadBytes { bytes, since, connection: Arc::clone(self) }))
    }

    /// Waits until some part of an answer has been unread for `time`.
    pub async fn unread_for(&self, time: Duration) {
        loop {
            let oldest = locked(&self.unread).first().map_or_else(Instant::now, |(since, _)| *since);
            if oldest + time <= Instant::now() {
                return;
            }
            sleep_until(oldest + time).await;
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let mut counts = self.limiter.lock();
        counts.connections = counts.connections.saturating_sub(1);
        counts.idle.remove(&*locked(&self.idle));

        let Some(address) = self.address else { return };
        if let Some(share) = counts.shares.get_mut(&address) {
            share.connections = share.connections.saturating_sub(1);
            if share.connections == 0 {
                counts.shares.remove(&address);
            }
        }
    }
}

/// A request in progress.
#[derive(Debug)]
pub struct RequestPermit(Arc<Connection>);

impl Drop for RequestPermit {
    fn drop(&mut self) {
        let connection = &self.0;
        let mut counts = connection.limiter.lock();
        connection.requests.send_modify(|requests| {
            requests.in_progress = requests.in_progress.saturating_sub(1);
            requests.last_ended = Some(Instant::now());
        });
        if connection.requests.borrow().in_progress == 0 {
            *locked(&connection.idle) = counts.add_idle(&connection.end);
        }

        if let Some(share) = connection.address.and_then(|address| counts.shares.get_mut(&address)) {
            share.requests = share.requests.saturating_sub(1);
        }
    }
}

/// A part of an answer that has not been sent yet.
#[derive(Debug)]
struct UnreadBytes {
    bytes: Bytes,
    since: (Instant, u64),
    connection: Arc<Connection>,
}

impl AsRef<[u8]> for UnreadBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for UnreadBytes {
    fn drop(&mut self) {
        let UnreadBytes { bytes, since, connection } = self;
        locked(&connection.unread).remove(since);
        connection.limiter.unread.send_modify(|unread| *unread = unread.saturating_sub(bytes.len()));
        let mut counts = connection.limiter.lock();
        if let Some(share) = connection.address.and_then(|address| counts.shares.get_mut(&address)) {
            share.unread = share.unread.saturating_sub(bytes.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;

    const LIMITS: Limits = Limits {
        connections: 200,
        connections_per_address: 32,
        requests_per_address: 64,
        unread_bytes: 100,
        unread_bytes_per_address: 10,
    };

    fn admit(limiter: &Arc<ConnectionLimiter>, address: &str, count: usize) -> Vec<Arc<Connection>> {
        let address = address.parse().expect("an address");
        (0..count).map_while(|_| limiter.admit(address)).collect()
    }

    #[test]
    fn one_address_has_a_share_of_the_connections() {
        let limiter = ConnectionLimiter::new(LIMITS);
        let all = admit(&limiter, "192.0.2.1", 100);
        assert_eq!(all.len(), LIMITS.connections_per_address);
        assert_eq!(admit(&limiter, "::ffff:192.0.2.1", 1).len(), 0, "the same address, written differently");
        assert_eq!(admit(&limiter, "192.0.2.2", 1).len(), 1, "another address has its own share");
        drop(all);
        let counts = limiter.lock();
        assert!(counts.shares.is_empty() && counts.idle.is_empty(), "closed connections are forgotten");
    }

    #[test]
    fn an_ipv6_network_has_one_share_and_loopback_has_none() {
        let limiter = ConnectionLimiter::new(LIMITS);
        let held = admit(&limiter, "2001:db8::1", LIMITS.connections_per_address);
        assert!(limiter.admit("2001:db8::ffff:0:0:1".parse().expect("an address")).is_none());
        assert!(limiter.admit("2001:db8:0:1::1".parse().expect("an address")).is_some());
        for here in ["127.0.0.1", "127.3.2.1", "::1", "::ffff:127.0.0.1"] {
            assert_eq!(admit(&limiter, here, 100).len(), 100, "{here}");
        }
        drop(held);
    }

    #[test]
    fn the_requests_of_all_connections_of_an_address_count() {
        let limiter = ConnectionLimiter::new(LIMITS);
        let one = admit(&limiter, "192.0.2.1", 1);
        let two = admit(&limiter, "192.0.2.1", 1);
        let mut permits: Vec<RequestPermit> = (0..100).map_while(|_| one[0].begin_request()).collect();
        assert_eq!(permits.len(), LIMITS.requests_per_address);
        assert!(two[0].begin_request().is_none());
        permits.pop();
        assert!(two[0].begin_request().is_some());
    }

    #[test]
    fn a_new_connection_replaces_the_longest_idle_one() {
        let limiter = ConnectionLimiter::new(Limits { connections: 3, ..LIMITS });
        let all = admit(&limiter, "127.0.0.1", 3);
        let served = all[0].begin_request().expect("a permit");
        drop(all[1].begin_request());
        let ended = |index: usize| all[index].replaced().now_or_never().is_some();
        let fourth = admit(&limiter, "127.0.0.1", 1);
        assert_eq!(
            [ended(0), ended(1), ended(2)],
            [false, false, true],
            "connection 2 has been idle longest"
        );
        let fifth = admit(&limiter, "127.0.0.1", 1);
        assert_eq!([ended(0), ended(1)], [false, true]);
        let all_served = [fourth[0].begin_request(), fifth[0].begin_request()];
        assert_eq!(admit(&limiter, "127.0.0.1", 1).len(), 0, "all connections are busy");
        drop((served, all_served));
        assert_eq!(admit(&limiter, "127.0.0.1", 1).len(), 1);
    }

    #[tokio::test]
    async fn the_idle_time_begins_when_the_last_request_ends() {
        let time = Duration::from_millis(20);
        let all = admit(&ConnectionLimiter::new(LIMITS), "127.0.0.1", 1);
        let permit = all[0].begin_request();
        let mut idle = std::pin::pin!(all[0].idle_for(time));
        assert!(timeout(time * 5 / 2, &mut idle).await.is_err(), "a request is in progress");

        let ended = Instant::now();
        drop(permit);
        idle.await;
        assert!(ended.elapsed() >= time);
    }

    #[test]
    fn an_answer_counts_until_it_has_been_sent() {
        let limiter = ConnectionLimiter::new(LIMITS);
        let local = admit(&limiter, "::1", 1);
        let remote = admit(&limiter, "192.0.2.1", 1);
        let first = remote[0].count_bytes(Bytes::from_static(&[7; 10])).expect("the share has room");
        assert_eq!(&first[..], [7; 10]);
        assert!(
            remote[0].count_bytes(Bytes::from_static(b"more")).is_none(),
            "the share of the address is used up"
        );
        let whole =
            local[0].count_bytes(Bytes::from_static(&[0; 90])).expect("loopback has no limit per address");
        let rest = whole.slice(80..);
        drop(whole);
        assert!(
            limiter.is_full() && limiter.wait_for_room().now_or_never().is_none(),
            "all 90 bytes count as unread while a slice of them exists"
        );
        drop(rest);
        assert!(!limiter.is_full() && limiter.wait_for_room().now_or_never().is_some());
        drop(first);
        assert_eq!(*limiter.unread.borrow(), 0);
    }
}
