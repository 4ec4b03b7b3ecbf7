//! The two ways to serve a client's request: a handler either asks the driver ([`Context`]) or reads a snapshot of the
//! database ([`StateReader`]).
//!
//! Some reads can be slow: running a contract, dry-running an expensive call, previewing a proposal, and searching
//! logs. Rules for these *slow reads*:
//! 1. The API runs at most two reads at a time. Only one of them may be slow, so that other requests still get through.
//! 2. Each IP address has at most one slow read in the queue. So a read waits behind at most one read per address.
//! 3. If a read takes at least [`LONG_READ`], the next slow read from the same address is delayed by the duration of
//!    that read. This gives other clients their turn.
//! 4. Loopback addresses are exempt from the limits per address, as in [`taonet_api::connections`].
//!
//! The *driver* is the loop that runs consensus. All kinds of reads share one path: `read_slow` waits for its turn and
//! calls `read`, which refuses if the node is overloaded and calls `read_for_stream`, which waits for a permit of
//! `running`. Only `read_small` takes that permit itself. Every access to the database must hold such a permit: the
//! node calls `pause` while it moves to another branch, so that no answer mixes two branches.

use super::server;
use crate::{
    driver,
    operations::{
        calls::index::Index,
        neuron_links::NeuronLinks,
        refusals::Refusals,
        team::Roster,
        telemetry::{Metrics, Progress, contained},
    },
    store::{Checkpoints, Reader, Revert, RocksStore, View},
};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Mutex},
    time::Duration,
};
use taonet_api::{
    api_error::{ApiError, ErrorName},
    connections::{CLIENT, ConnectionLimiter},
    network_id::NetworkId,
};
use taonet_chain::{
    AccountId, Call, Code, Genesis, Hash, Network, Transaction, calls::can_have_many_entries,
};
use taonet_consensus::{NodeId, Replica};
use taonet_p2p::FaultControl;
use taonet_support::locked;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit, mpsc, oneshot, watch},
    time::Instant,
};

/// The maximum number of reads that wait or run. This bounds memory, because each read holds a request of up to
/// `MAX_REQUEST_BYTES`.
const MAX_READS: usize = 256;
/// The maximum number of reads that run concurrently. It is small, to leave CPU cores for consensus.
const CONCURRENT_READS: usize = 2;
/// The maximum number of open streams. A stream reads its next answer only when the client has received the previous
/// answer.
const MAX_STREAMS: usize = 256;

/// The maximum number of waiting slow reads. A full queue is processed within the request timeout, even if each read
/// uses the gas of a full block.
const MAX_SLOW: usize = 48;

/// A read that takes at least this time counts as long. Calls of ordinary contracts take less.
const LONG_READ: Duration = Duration::from_millis(10);

/// The parts of the node that the API uses.
pub(crate) struct Context {
    pub(crate) name: String,
    pub(crate) node: AccountId,
    pub(crate) genesis: Genesis,
    pub(crate) genesis_hash: Hash,
    pub(crate) network_id: Option<NetworkId>,
    pub(crate) branch: watch::Sender<Branch>,
    pub(crate) metrics: Metrics,
    /// The connected peers.
    pub(crate) peers: watch::Receiver<Vec<NodeId>>,
    /// The link faults of this node.
    pub(crate) links: FaultControl,
    pub(crate) neuron_links: NeuronLinks,
    /// Requests to the driver. The channel closes when the driver ends.
    pub(crate) requests: mpsc::Sender<driver::Request>,
    pub(crate) refusals: Arc<Refusals>,
    /// The index of the stored blocks by account, for the service `Calls`.
    pub(crate) calls: Mutex<Index>,
    pub(crate) checkpoints: Checkpoints,
    pub(crate) team: Roster,
    /// Requests to move to a new branch.
    pub(crate) branch_requests: mpsc::Sender<BranchRequest>,
    /// The progress that the driver publishes. The channel closes when the driver ends.
    pub(crate) progress: watch::Receiver<Progress>,
}

/// A client's request for a new branch.
pub(crate) enum BranchRequest {
    Revert {
        revert: Box<Revert>,
        reply: oneshot::Sender<Result<(), ApiError>>,
    },
    /// The reply is the latest branch that the node knew before.
    Resume {
        request: Resume,
        reply: oneshot::Sender<Result<u32, ApiError>>,
    },
}

/// Tells a node to resume after its last block, which must be `block`.
pub(crate) struct Resume {
    pub(crate) block: Hash,
    pub(crate) height: u64,
    /// The number of the new branch. Without it, the node only checks that it could resume.
    pub(crate) branch: Option<u32>,
}

/// The branch of the chain that the node is on. Each revert or recovery begins a new one.
pub(crate) struct Branch {
    pub(crate) number: u32,
    /// The height of the last block when the node began on this branch.
    pub(crate) first_height: u64,
}

impl Context {
    /// The genesis hash and the current branch, which every signature of an authority covers.
    pub(crate) fn network(&self) -> Network {
        Network { genesis: self.genesis_hash, branch: self.branch.borrow().number }
    }

    /// The connected peers.
    pub(crate) fn peers(&self) -> Vec<NodeId> {
        self.peers.borrow().clone()
    }

    /// The height of the next block.
    pub(crate) fn next_height(&self) -> u64 {
        self.progress.borrow().height.saturating_add(1)
    }

    /// Notes that a client's transaction was refused. A duplicate of one in the mempool does not count.
    pub(crate) fn refuse(&self, transaction: &Transaction, error: &ApiError) {
        if *error != taonet_consensus::Error::Known.into() {
            contained("record a refusal", || self.refusals.refuse(self.next_height(), transaction, error));
        }
    }

    /// Sends a request to the driver and waits for the answer.
    pub(crate) async fn ask<T>(
        &self,
        request: impl FnOnce(oneshot::Sender<T>) -> driver::Request,
    ) -> Result<T, ApiError> {
        let (reply, answer) = oneshot::channel();
        self.requests.send(request(reply)).await.map_err(|_| ApiError::stopping())?;
        answer.await.map_err(|_| ApiError::stopping())
    }

    /// Lets the driver run `read` between two steps. Consensus waits meanwhile, so it must be quick.
    pub(crate) async fn read_replica<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Replica<RocksStore>) -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        // The client may have disconnected.
        self.ask(|reply| driver::Request::Read(Box::new(|replica| drop(reply.send(read(replica)))))).await
    }

    /// The nonce of an account's next transaction, after those in the mempool.
    pub(crate) async fn next_nonce(&self, account: AccountId) -> Result<u64, ApiError> {
        self.read_replica(move |replica| replica.mempool().next_nonce(replica.store(), &account)).await
    }

    /// The first `limit` transactions in the mempool.
    pub(crate) async fn waiting(&self, limit: usize) -> Result<Vec<Transaction>, ApiError> {
        self.read_replica(move |replica| replica.mempool().transactions().take(limit).cloned().collect())
            .await
    }

    /// Resolves when the driver has ended.
    pub(crate) fn stopped(&self) -> impl Future<Output = ()> + use<> {
        // `progress` closes too, but waiting for that would wake all servers at every block.
        let requests = self.requests.clone();
        async move { requests.closed().await }
    }
}

/// What all servers use.
#[derive(Clone)]
pub(crate) struct Shared {
    pub(crate) context: Arc<Context>,
    pub(crate) reader: Arc<StateReader>,
}

/// Implements all gRPC services.
#[derive(Clone)]
pub(super) struct Service {
    pub(super) context: Arc<Context>,
    pub(super) reader: Arc<StateReader>,
    /// Limits how many transactions from `submit_transactions` may wait in the driver's queue.
    pub(super) batch_room: Arc<Semaphore>,
}

/// Implements a gRPC service. There are three kinds of methods.
///
/// `read name(Request) -> Reply = f;` calls `f(view, request)` with a [`View`] of the database.
///
/// `past name(Request) -> Reply = f;` calls `f(state, request)` with the state after the requested block. With
/// `= f, field`, `f` gets `network.field` (see [`Network`]) as a third argument. With `= f | read_slow`, the method
/// runs as a slow read.
///
/// An `async fn` gets the service and the request, and returns the reply or an [`ApiError`].
macro_rules! grpc_service {
    // This internal rule calls the reader's method `$how`, which is `read` unless the caller named another.
    (@$how:ident $($default:ident)?: $reader:expr, $read:expr) => { $reader.$how($read) };
    (
        impl $trait:ident for $type:ty;
        $(type $stream:ident = $item:ty;)*
        $(read $read:ident($ReadRequest:ident) -> $ReadReply:ident = $answer:path;)*
        $(past $past:ident($PastRequest:ident) -> $PastReply:ident
            = $of_state:path $(, $field:ident)? $(| $how:ident)?;)*
        $(async fn $method:ident($service:ident, $request:tt: $Request:ident) -> $Reply:ty { $($body:tt)* })*
    ) => {
        #[tonic::async_trait]
        impl $trait for $type {
            $(type $stream = $item;)*

            $(async fn $read(
                &self,
                request: tonic::Request<proto::$ReadRequest>,
            ) -> Result<tonic::Response<proto::$ReadReply>, tonic::Status> {
                let request = request.into_inner();
                Ok(tonic::Response::new(self.reader.read(move |view| $answer(view, &request)).await?))
            })*

            $(async fn $past(
                &self,
                request: tonic::Request<proto::$PastRequest>,
            ) -> Result<tonic::Response<proto::$PastReply>, tonic::Status> {
                let height = convert::height(request.metadata())?;
                let request = request.into_inner();
                $(let $field = self.context.network().$field;)?
                let answer = grpc_service!(@$($how)? read: self.reader, move |view| {
                    let state = $crate::rpc::state_at(view, height.unwrap_or(view.head()?.height))?;
                    $of_state(&state, &request $(, $field)?)
                });
                Ok(tonic::Response::new(answer.await?))
            })*

            $(async fn $method(
                &self,
                request: tonic::Request<proto::$Request>,
            ) -> Result<tonic::Response<$Reply>, tonic::Status> {
                let $service = self;
                let $request = request.into_inner();
                let answer: Result<$Reply, ApiError> = async move { $($body)* }.await;
                Ok(tonic::Response::new(answer?))
            })*
        }
    };
}
pub(super) use grpc_service;

/// Reads the state for clients. Only a few reads run at a time, so that clients never delay consensus. No read starts
/// while too many bytes of earlier answers are still waiting to be sent.
pub(crate) struct StateReader {
    /// Set to `None` when the node stops, so that lingering connections do not keep the database open.
    reader: Mutex<Option<Reader>>,
    /// Limits the reads that wait or run.
    waiting: Semaphore,
    /// Limits the reads that run.
    running: Arc<Semaphore>,
    streams: Arc<Semaphore>,
    slow: SlowQueue,
    pub(super) limiter: Arc<ConnectionLimiter>,
}

impl StateReader {
    pub(crate) fn new(reader: Reader) -> StateReader {
        StateReader {
            reader: Mutex::new(Some(reader)),
            waiting: Semaphore::new(MAX_READS),
            running: Arc::new(Semaphore::new(CONCURRENT_READS)),
            streams: Arc::new(Semaphore::new(MAX_STREAMS)),
            slow: SlowQueue::new(),
            limiter: ConnectionLimiter::new(server::CONNECTION_LIMITS),
        }
    }

    /// Runs `read` on a snapshot. Fails if too many reads are waiting, or if too many bytes of earlier answers have not
    /// been sent yet.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let _permit = self.waiting.try_acquire().map_err(|_| ApiError::busy("requests"))?;
        self.check_unread()?;
        self.read_for_stream(read).await
    }

    /// Fails if too many bytes of earlier answers have not been sent yet.
    pub(crate) fn check_unread(&self) -> Result<(), ApiError> {
        if self.limiter.is_full() {
            return Err(ApiError::busy("requests (too many earlier responses are unread)"));
        }
        Ok(())
    }

    /// Reads a few small values on this thread, which takes less time than waking another.
    pub(crate) async fn read_small<T>(&self, read: impl FnOnce(&View<'_>) -> T) -> Result<T, ApiError> {
        let _waiting = self.waiting.try_acquire().map_err(|_| ApiError::busy("requests"))?;
        let _running = self.running.acquire().await.map_err(|_| ApiError::stopping())?;
        let reader = locked(&self.reader).clone().ok_or_else(ApiError::stopping)?;
        reader.read(|view| Ok(read(view)))
    }

    /// Waits for the client's turn, and then runs a slow read, which can take as long as the execution of a block.
    pub(crate) async fn read_slow<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let permit = self.slow.enter().await?;
        // Move the permit into the closure, because the read keeps running even if the client disconnects.
        self.read(move |view| {
            let start = Instant::now();
            let answer = read(view);
            permit.release(start.elapsed());
            answer
        })
        .await
    }

    /// Waits until fewer than [`CONCURRENT_READS`] reads are running, and then runs `read` on a snapshot, on a blocking
    /// thread. Streams call this method directly and bypass [`MAX_READS`], because [`MAX_STREAMS`] already limits the
    /// number of streams.
    pub(crate) async fn read_for_stream<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let (reply, answer) = oneshot::channel();
        self.run(Box::new(move |reader| drop(reply.send(reader.read(read))))).await?;
        answer.await.map_err(|_| ApiError::stopping())?
    }

    /// The part of a read that is not generic, so that it is compiled only once.
    async fn run(&self, read: Box<dyn FnOnce(&Reader) + Send>) -> Result<(), ApiError> {
        // Wait for a turn. While too many answers are unread, give it back and wait for room.
        let permit = loop {
            let permit = Arc::clone(&self.running).acquire_owned().await.map_err(|_| ApiError::stopping())?;
            if !self.limiter.is_full() {
                break permit;
            }
            drop(permit);
            self.limiter.wait_for_room().await;
        };

        let reader = locked(&self.reader).clone().ok_or_else(ApiError::stopping)?;
        let done = tokio::task::spawn_blocking(move || {
            read(&reader);
            // Drop the reader before the permit: `close` assumes that no reader is left once all permits are free.
            drop(reader);
            drop(permit);
        });

        done.await.map_err(|error| {
            let remedy = "This is a bug: report it with the node's log. The request had no effect.";
            ApiError::named(
                Code::Internal,
                ErrorName::Broken,
                format!("failed to read the state: {error}"),
                remedy,
            )
        })
    }

    /// Waits for the running reads. Later reads wait until the returned permit is dropped.
    pub(crate) async fn pause(&self) -> Option<SemaphorePermit<'_>> {
        self.running.acquire_many(CONCURRENT_READS as u32).await.ok()
    }

    /// Waits for the running reads, and lets go of the database. Later reads fail.
    pub(crate) async fn close(&self) {
        let _reads = self.pause().await;
        locked(&self.reader).take();
    }

    /// Counts a stream until the permit is dropped.
    pub(super) fn open_stream(&self) -> Result<OwnedSemaphorePermit, ApiError> {
        Arc::clone(&self.streams).try_acquire_owned().map_err(|_| ApiError::busy("streams"))
    }
}

/// Whether the dry run of a call must be treated as a slow read. `Call::cost` is in microseconds.
pub(super) fn is_slow(call: &Call) -> bool {
    matches!(call, Call::Ethereum { .. })
        || can_have_many_entries(call)
        || Duration::from_micros(call.cost()) >= LONG_READ
}

/// Limits how many operations each IP address runs at a time.
pub(crate) struct AddressQueues {
    /// The number of operations that one address may run at a time.
    places: usize,
    queues: Mutex<BTreeMap<IpAddr, Arc<Semaphore>>>,
}

impl AddressQueues {
    pub(crate) fn new(places: usize) -> AddressQueues {
        AddressQueues { places, queues: Mutex::default() }
    }

    /// Waits until the current client's address is below its limit; `None` if the address has no limit.
    pub(crate) async fn enter(&self) -> Option<OwnedSemaphorePermit> {
        // The HTTP server sets the task-local `CLIENT` for each request. It is missing in a spawned task, and
        // `None` for loopback.
        let address = CLIENT.try_with(|address| *address).ok()??;
        let queue = {
            let mut queues = locked(&self.queues);
            // Forget the addresses for which nobody waits or holds a permit.
            queues.retain(|_, queue| Arc::strong_count(queue) > 1);
            Arc::clone(queues.entry(address).or_insert_with(|| Arc::new(Semaphore::new(self.places))))
        };
        queue.acquire_owned().await.ok()
    }
}

/// Lets slow reads run one at a time, and takes turns between addresses.
struct SlowQueue {
    addresses: AddressQueues,
    waiting: Semaphore,
    running: Arc<Semaphore>,
}

/// The right to run one slow read.
struct SlowPermit {
    /// The turn of the client's address; `None` for loopback.
    place: Option<OwnedSemaphorePermit>,
    _running: OwnedSemaphorePermit,
}

impl SlowQueue {
    fn new() -> SlowQueue {
        let waiting = Semaphore::new(MAX_SLOW);
        let running = Arc::new(Semaphore::new(1));
        SlowQueue { addresses: AddressQueues::new(1), waiting, running }
    }

    /// Waits until a read of the current client may run.
    async fn enter(&self) -> Result<SlowPermit, ApiError> {
        let place = self.addresses.enter().await;
        let _waiting = self.waiting.try_acquire().map_err(|_| ApiError::busy("slow requests"))?;
        let _running = Arc::clone(&self.running).acquire_owned().await.map_err(|_| ApiError::stopping())?;
        Ok(SlowPermit { place, _running })
    }
}

impl SlowPermit {
    /// Ends a read that took `time`. After a long read, the client's address stays blocked for the same time.
    fn release(self, time: Duration) {
        if time >= LONG_READ
            && let Some(place) = self.place
        {
            tokio::spawn(async move {
                tokio::time::sleep(time).await;
                drop(place);
            });
        }
    }
}

/// A context and a reader for tests: a database at block 0, without a driver.
#[cfg(test)]
pub(crate) fn without_driver() -> (tempfile::TempDir, Arc<Context>, Arc<StateReader>) {
    use crate::store::{self, RocksStore};
    use taonet_chain::DevOptions;
    let folder = tempfile::tempdir().expect("a folder");
    let genesis = Genesis::dev(DevOptions::default());
    let store =
        RocksStore::open(&folder.path().join("db"), &genesis, store::History::Archive).expect("a store");
    let context = Context {
        network_id: None,
        name: String::new(),
        node: Default::default(),
        genesis_hash: genesis.hash(),
        genesis,
        branch: watch::Sender::new(Branch { number: 0, first_height: 0 }),
        metrics: Metrics::new(Default::default()),
        peers: watch::channel(Vec::new()).1,
        links: FaultControl::new(Default::default()).expect("no faults"),
        neuron_links: NeuronLinks::new(watch::channel(Default::default()).1),
        requests: mpsc::channel(1).0,
        refusals: Arc::new(Refusals::new(1, false)),
        calls: Mutex::default(),
        checkpoints: Checkpoints::of(folder.path()),
        branch_requests: mpsc::channel(1).0,
        team: Roster::default(),
        progress: watch::channel(Default::default()).1,
    };
    let reader = Arc::new(StateReader::new(store.reader()));
    (folder, Arc::new(context), reader)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoints::ethereum::Endpoint;
    use futures::FutureExt;
    use tokio::task::unconstrained;

    #[test]
    fn dry_runs_of_proposals_and_heavy_calls_are_slow_reads() {
        let batch = |count| {
            let call = taonet_chain::Inner::new(Call::AcceptGovernance).expect("an ordinary call");
            Call::Batch { calls: vec![call; count], mode: taonet_chain::BatchMode::Force }
        };
        let heavy =
            [Call::Propose { calls: Vec::new() }, Call::ClaimRoot { subnets: [1].into() }, batch(100)];
        assert!(heavy.iter().all(is_slow) && !is_slow(&batch(2)));
    }

    #[tokio::test]
    async fn slow_reads_of_many_addresses_leave_room_for_transactions() {
        let (_folder, context, reader) = crate::rpc::without_driver();
        let _running = reader.slow.enter().await.expect("nothing else runs");
        let shared = crate::rpc::Shared { context, reader };
        let endpoint = Arc::new(Endpoint::new(shared));
        let post = |host, method| {
            let answer = Arc::clone(&endpoint).serve(format!(r#"{{"id":1,"method":"{method}"}}"#).into());
            Box::pin(unconstrained(CLIENT.scope(Some([192, 0, 2, host].into()), answer)))
        };
        let mut flood = Vec::from_iter((0..100).map(|n| post(n / 4, "eth_call")));
        flood.retain_mut(|call| call.now_or_never().is_none());
        assert_eq!(flood.len(), MAX_SLOW, "calls beyond the limit are refused");
        assert!(post(200, "eth_sendRawTransaction").now_or_never().is_some());
    }

    #[tokio::test]
    async fn a_read_waits_for_one_read_of_an_address_that_sends_many() {
        let queue = SlowQueue::new();
        let read =
            |host| Box::pin(unconstrained(CLIENT.scope(Some([192, 0, 2, host].into()), queue.enter())));
        for (time, must_pause) in [(Duration::ZERO, false), (Duration::from_secs(3_600), true)] {
            let running = read(1).await.expect("nothing else runs");
            let mut flood = Vec::from_iter((0..2 * MAX_SLOW).map(|_| read(1)));
            let mut other = read(2);
            assert!(flood.iter_mut().chain([&mut other]).all(|read| read.now_or_never().is_none()));
            running.release(time);
            assert!(flood.iter_mut().all(|read| read.now_or_never().is_none()));
            assert!(other.now_or_never().is_some_and(|permit| permit.is_ok()));
            assert_eq!(flood.remove(0).now_or_never().is_none(), must_pause);
        }
        assert!(read(3).await.is_ok());
        assert_eq!(locked(&queue.addresses.queues).len(), 2, "the second address is forgotten");
    }
}
