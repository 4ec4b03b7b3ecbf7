//! Resolves the host names of peers, so that a slow or failing DNS server does not keep nodes apart.
//!
//! Rules:
//! 1. A lookup cannot be cancelled. So each name has at most one at a time, on its own thread, and its answer is kept
//!    however late it comes. Only configured addresses have names, which limits the threads. They belong to no
//!    runtime, so a process that stops does not wait for them.
//! 2. A dial starts a lookup unless one is running, because a host's IP address can change.
//! 3. If the lookup fails, or has taken [`DNS_WAIT`], the dial uses the last addresses that the name had.

use crate::{Address, address::Host, config::DNS_WAIT, dial_error::Cause, shaped_stream::lock};
use std::{
    collections::HashMap,
    io,
    net::{SocketAddr, ToSocketAddrs},
    sync::{Arc, Mutex},
    thread,
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

/// How long to wait for a name that is needed only once. glibc gives a silent server five seconds, and tries twice.
pub const LOOKUP_TIME: Duration = Duration::from_secs(12);

/// A blocking function that returns the addresses of a host name, with any port.
type Lookup = dyn Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync;

/// What is known about one host name.
#[derive(Default)]
struct Entry {
    /// `None` until the first lookup has ended, and empty until one has succeeded.
    sockets: Option<Vec<SocketAddr>>,
    /// When the running lookup began, if there is one.
    running_since: Option<Instant>,
}

impl Entry {
    fn sockets_of(&self, host: &Host, port: u16) -> Option<Vec<SocketAddr>> {
        let mut sockets = self.sockets.clone()?;
        sockets.retain(|socket| host.accepts(socket));
        for socket in &mut sockets {
            socket.set_port(port);
        }
        Some(sockets)
    }
}

/// Clones share their lookups and answers.
#[derive(Clone)]
pub struct Resolver {
    lookup: Arc<Lookup>,
    entries: Arc<Mutex<HashMap<String, watch::Sender<Entry>>>>,
}

impl Default for Resolver {
    /// Asks the operating system.
    fn default() -> Resolver {
        Resolver::new(Arc::new(|name| (name, 0).to_socket_addrs().map(Vec::from_iter)))
    }
}

impl Resolver {
    pub(crate) fn new(lookup: Arc<Lookup>) -> Resolver {
        Resolver { lookup, entries: Arc::default() }
    }

    /// The sockets to dial for an address. There are none if its name is unknown.
    pub async fn resolve(&self, address: &Address) -> Result<Vec<SocketAddr>, Cause> {
        let Some(host) = &address.host else { return Ok(vec![address.socket()]) };

        let mut entry = self.refresh(host.name());
        let running_since = entry.borrow().running_since;
        if let Some(start) = running_since {
            // After a timeout, the entry still has the previous answer.
            let _ = timeout_at(start + DNS_WAIT, entry.wait_for(|entry| entry.running_since.is_none())).await;
        }

        entry.borrow().sockets_of(host, address.socket().port()).ok_or(Cause::SlowLookup)
    }

    /// Like [`Resolver::resolve`], but waits until the first lookup of the name has ended.
    pub async fn first_answer(&self, address: &Address) -> Vec<SocketAddr> {
        let Some(host) = &address.host else { return vec![address.socket()] };

        let mut entry = self.refresh(host.name());
        let answered = entry.wait_for(|entry| entry.sockets.is_some()).await;
        answered.ok().and_then(|entry| entry.sockets_of(host, address.socket().port())).unwrap_or_default()
    }

    /// Starts a lookup of `name`, unless one is running.
    fn refresh(&self, name: &str) -> watch::Receiver<Entry> {
        let mut entries = lock(&self.entries);
        let entry = entries.entry(name.to_owned()).or_default().clone();
        let receiver = entry.subscribe();
        if entry.borrow().running_since.is_some() {
            return receiver;
        }
        entry.send_modify(|entry| entry.running_since = Some(Instant::now()));

        let lookup = Arc::clone(&self.lookup);
        let name = name.to_owned();
        thread::spawn(move || {
            let answer = lookup(&name);
            entry.send_modify(|entry| {
                let previous = entry.sockets.take().unwrap_or_default();
                *entry = Entry { sockets: Some(answer.unwrap_or(previous)), running_since: None };
            });
        });
        receiver
    }
}
