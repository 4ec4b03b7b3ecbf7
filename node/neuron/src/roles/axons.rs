//! The addresses of a test's miners.
//!
//! A port belongs to the test, so a miner keeps it across a restart. On a simulated chain, a validator hands its
//! questions directly to the miner's server, because a full subnet would run out of files for connections, and spend
//! most of its time on signatures.

use super::protocol::{
    self, CONNECTION_TIME, ENVELOPE_BYTES, FORWARD, Job, MAX_CONNECTIONS, MAX_OWN_WORK_TIME, NoResponse,
};
use axum::{
    body::{Bytes, to_bytes},
    http::{Request, Response},
};
use std::{
    collections::BTreeMap,
    io,
    net::{Ipv4Addr, SocketAddr},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
};
use taonet_chain::AccountId;
use taonet_support::locked;
use tokio::{
    net::TcpListener,
    runtime::Handle,
    sync::{mpsc, oneshot},
};

/// Leads from each address to the server of its miner.
pub struct Axons {
    is_direct: bool,
    /// The channel of a stopped miner is closed.
    servers: Mutex<BTreeMap<SocketAddr, mpsc::Sender<Job>>>,
    direct_questions: AtomicU64,
}

/// Replaces the signature of a direct question. It is an extension of the request, so no connection can send it.
#[derive(Clone, Copy)]
pub(super) struct Direct {
    pub(super) sender: AccountId,
    pub(super) receiver: AccountId,
}

impl Axons {
    /// With `is_direct`, the test's validators ask its miners without a connection.
    pub fn new(is_direct: bool) -> Arc<Axons> {
        Arc::new(Axons { is_direct, servers: Mutex::default(), direct_questions: AtomicU64::new(0) })
    }

    /// Listens on a free port until `runtime` ends, for questions of up to `max_bytes`.
    pub(super) fn open(self: Arc<Axons>, max_bytes: usize, runtime: &Handle) -> io::Result<SocketAddr> {
        let _entered = runtime.enter();
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let listener = TcpListener::from_std(listener)?;
        let address = listener.local_addr()?;

        let (jobs, mut received) = mpsc::channel(1);
        let time = CONNECTION_TIME + MAX_OWN_WORK_TIME;
        let max_bytes = max_bytes.saturating_add(ENVELOPE_BYTES);
        runtime.spawn(async move { protocol::receive(&listener, None, time, max_bytes, jobs).await });
        runtime.spawn(async move {
            while let Some(job) = received.recv().await {
                self.deliver(address, job).await;
            }
        });
        Ok(address)
    }

    /// The requests for this address from now on.
    pub(super) fn requests(&self, address: SocketAddr) -> mpsc::Receiver<Job> {
        let (server, requests) = mpsc::channel(MAX_CONNECTIONS);
        locked(&self.servers).insert(address, server);
        requests
    }

    /// Drops the job if the miner has stopped, so that its sender fails at once.
    async fn deliver(&self, address: SocketAddr, job: Job) {
        let server = locked(&self.servers).get(&address).cloned();
        if let Some(server) = server {
            let _ = server.send(job).await;
        }
    }

    pub(super) fn is_direct(&self, address: SocketAddr) -> bool {
        self.is_direct && locked(&self.servers).contains_key(&address)
    }

    /// Like [`protocol::post`], without a connection. The miner's server enforces the timeout.
    pub(super) async fn post(
        &self,
        address: SocketAddr,
        direct: Direct,
        body: String,
        longest: usize,
    ) -> Result<Response<Bytes>, NoResponse> {
        let request = Request::post(FORWARD).extension(direct).body(Bytes::from(body));
        let request = request.map_err(|error| NoResponse::Other(error.to_string()))?;

        let (reply, response) = oneshot::channel();
        self.deliver(address, (request, reply)).await;
        let response = response.await;
        self.direct_questions.fetch_add(1, Ordering::Relaxed);

        let refused = |_| NoResponse::Other(rustix::io::Errno::CONNREFUSED.to_string());
        let (head, body) = response.map_err(refused)?.into_parts();
        let body = to_bytes(body, longest).await.map_err(|_| NoResponse::TooLarge(longest))?;
        Ok(Response::from_parts(head, body))
    }

    /// How many direct questions have ended so far.
    pub fn direct_questions(&self) -> u64 {
        self.direct_questions.load(Ordering::Relaxed)
    }
}
