//! Keeps the connections to nodes between the commands of one process, for `taonet pipe --commands`.
//!
//! A connection belongs to the async runtime that has opened it, so `block_on` keeps that runtime too. Outside
//! `keeping`, each call of `block_on` has its own runtime, and nothing is kept.
//!
//! Rules:
//! 1. A connection is used again only for the same endpoint, and while the same process runs there and is not paused.
//!    So a restarted node gets a new one. A connection holds nothing of the chain, so a revert does not outdate it.
//! 2. It is handed out for [`LIFETIME`], so a request never meets a node that is closing it for being idle.
//! 3. Work that fails leaves nothing behind: its runtime ends, and all connections with it.
//! 4. The caller must wait for its next command inside `block_on`. Otherwise a node that stops would wait for the idle
//!    connection to answer.

use super::{
    endpoint::Endpoint,
    process::{NodeState, Process},
};
use std::{
    cell::RefCell,
    io,
    pin::Pin,
    time::{Duration, Instant},
};
use taonet_api::{ApiError, Client};
use tokio::runtime::{self, Builder, Handle, Runtime};

/// For how long a connection is handed out. A node closes none in its first ten seconds.
const LIFETIME: Duration = Duration::from_secs(5);

thread_local! {
    /// `None` outside [`keeping`].
    static POOL: RefCell<Option<Pool>> = const { RefCell::new(None) };
}

#[derive(Default)]
struct Pool {
    connections: Vec<Connection>,
    /// The runtime, while no work runs on it.
    runtime: Option<Runtime>,
}

struct Connection {
    client: Client,
    endpoint: Endpoint,
    process: Process,
    runtime: runtime::Id,
    opened_at: Instant,
}

/// Runs `commands`, and meanwhile keeps the connections that they open on this thread.
pub fn keeping<T>(commands: impl FnOnce() -> T) -> T {
    POOL.set(Some(Pool::default()));
    let outcome = commands();
    drop(POOL.take());
    outcome
}

/// Runs async work on a single-threaded runtime, and returns its outcome. The box lets the runtime be compiled for each
/// type of result, and not for each command.
///
/// # Errors
/// Fails if the runtime cannot be started.
pub fn block_on<T, E>(work: Pin<Box<dyn Future<Output = Result<T, E>> + '_>>) -> io::Result<Result<T, E>> {
    let runtime = match POOL.with_borrow_mut(|pool| pool.as_mut()?.runtime.take()) {
        Some(runtime) => runtime,
        None => Builder::new_current_thread().enable_all().build()?,
    };

    let outcome = runtime.block_on(work);
    POOL.with_borrow_mut(|pool| match pool {
        Some(pool) if outcome.is_ok() => pool.runtime = Some(runtime),
        Some(pool) => pool.connections.clear(),
        None => {}
    });
    Ok(outcome)
}

/// Whether a connection to this process is kept, which shows that it has begun to listen.
pub fn is_open_to(process: Option<Process>) -> bool {
    find(|connection| Some(connection.process) == process).is_some()
}

fn find(is_wanted: impl Fn(&Connection) -> bool) -> Option<Client> {
    POOL.with_borrow_mut(|pool| {
        let connections = &mut pool.as_mut()?.connections;
        connections.retain(|connection| connection.opened_at.elapsed() < LIFETIME);
        connections
            .iter()
            .find(|connection| is_wanted(connection))
            .map(|connection| connection.client.clone())
    })
}

impl Endpoint {
    /// Like [`Endpoint::connect`], but may use a kept connection if the node's process is known.
    pub async fn connect_to(&self, process: Option<Process>) -> Result<Client, ApiError> {
        let Some(process) = process else { return self.connect().await };

        let runtime = Handle::current().id();
        let fits =
            |kept: &Connection| kept.process == process && kept.runtime == runtime && kept.endpoint == *self;
        if let Some(client) = find(fits)
            && NodeState::of(Some(process)) == NodeState::Running
        {
            return Ok(client);
        }

        let opened_at = Instant::now();
        let client = self.connect().await?;
        POOL.with_borrow_mut(|pool| {
            let Some(pool) = pool else { return };
            let endpoint = self.clone();
            pool.connections.push(Connection {
                client: client.clone(),
                endpoint,
                process,
                runtime,
                opened_at,
            });
        });
        Ok(client)
    }
}
