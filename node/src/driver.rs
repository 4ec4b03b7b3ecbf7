//! The loop that drives the replica, which is the deterministic core of a node. The driver passes timers, messages and
//! client requests to the replica, and carries out the actions that the replica returns. Whether the node may sign, and
//! which chain it follows, is for the replica to decide.
//!
//! Rules:
//! 1. The driver has its own thread, so that the node's network tasks keep running while the replica waits for the
//!    disk.
//! 2. Each pass of the loop first handles one due timer or mines one block. Then it handles the most urgent network
//!    event, and then the next client request. Both queues are bounded: the crate `p2p` limits the events, and
//!    [`MAX_WAITING_REQUESTS`] limits the requests.
//! 3. After each step, all actions of the replica have been carried out, and the metrics are up to date. As an
//!    exception, three kinds of work are batched until the driver is idle: broadcasts of new transactions, verdicts on
//!    transactions and on messages that gossip does not forward, and writes of blocks that need no `fsync`.
//! 4. After a store error or a violated consensus invariant, the thread unwinds to [`spawn`], and the replica is not
//!    used again. The driver also stops if it cannot execute a decided block.
//! 5. If `check_invariants` is set, the invariants of the economy are checked on the committed state when the node
//!    starts and after every block. At the first violation the driver stops before it announces the block.
//!
//! `node.rs` calls `spawn`. The free function `run` opens the replica, and `Driver::run` is the loop. Inputs go
//! through `Driver::step`, and the replica's actions through `Driver::carry_out`. The servers reach the driver only
//! through `Request`, and learn of new blocks from the `Progress` that it publishes.
//!
//! Three submodules add methods to `Driver`. `mining` makes blocks on a developer's command. `revert` moves to
//! another branch: its `prepare_` methods set `reverting`, and the move happens once the loop has returned. `rejoin`
//! handles a lost database and peers on other branches. Work in `contained` only reports, so a panic there is logged
//! and does not stop the node.

mod clock;
pub(crate) mod last_signed;
mod mining;
mod rejoin;
mod revert;
mod seat;

pub(crate) use mining::ControlStatus;
pub(crate) use rejoin::Rejoin;

use crate::{
    error::Error,
    operations::{
        health::observer::Observer,
        refusals::Refusals,
        telemetry::{Metrics, Progress, contained},
    },
    store::{Revert, RocksStore},
};
use clock::{Clock, Timers};
use mining::Mining;
use revert::Reverting;
use seat::SeatLog;
use std::{
    any::Any,
    mem,
    panic::{self, AssertUnwindSafe},
    sync::Arc,
    thread,
    time::{Duration, Instant},
};
use taonet_api::{
    api_error::ApiError,
    proto::{self, mine_request::Until},
};
use taonet_chain::{
    AccountId, AuthoritySet, BlockId, Genesis, Head, Transaction, state::StateRead, violations,
};
use taonet_consensus::{
    Acceptance, Committed, Config, Incoming, Lane, Message, NodeId, Outgoing, Production, Replica,
    Surroundings, VerifiedTransaction,
};
use taonet_p2p::{Command, Event, GossipId, Network};
use tokio::{
    runtime,
    sync::{mpsc, oneshot, watch},
};

/// The maximum number of client requests in the driver's queue; further clients wait until there is room.
pub(crate) const MAX_WAITING_REQUESTS: usize = 256;

/// The maximum number of transactions and verdicts in one batch for the network. Checking this many transactions takes
/// about 20 ms. Most entries are verdicts, so a smaller batch would not fill a gossip message with new transactions.
const MAX_BATCH: usize = 384;

/// A client request that only the driver can handle. The answer goes to `reply`.
pub(crate) enum Request {
    /// Adds a transaction to the mempool.
    Submit { transaction: Box<Transaction>, reply: oneshot::Sender<Result<(), taonet_consensus::Error>> },
    /// The same for a transaction whose nonce was read on `nonce_branch`. On another branch, it cannot wait for earlier
    /// nonces.
    SubmitExtrinsic {
        transaction: Box<Transaction>,
        nonce_branch: u32,
        reply: oneshot::Sender<Result<(), taonet_consensus::Error>>,
    },
    /// The same for a transaction whose signature is checked already.
    SubmitVerified {
        transaction: Box<VerifiedTransaction>,
        reply: oneshot::Sender<Result<(), taonet_consensus::Error>>,
    },
    /// Looks at the replica, such as its mempool. The function sends its own reply.
    Read(Read),
    /// Applies `change`, if there is one, and returns the state of block production.
    Control { change: Option<Production>, reply: oneshot::Sender<ControlStatus> },
    /// Mines until the goal is reached or the client disconnects.
    Mine {
        until: Until,
        validators: Vec<AccountId>,
        progress: mpsc::Sender<proto::Mined>,
        reply: oneshot::Sender<Result<(), ApiError>>,
    },
    /// Reverts to a checkpoint. After an error nothing has changed.
    Revert { revert: Box<Revert>, reply: oneshot::Sender<Result<(), Error>> },
    /// Drops the chain, and begins at block 0 of another branch. After an error nothing has changed.
    Follow { genesis: Box<Genesis>, branch: u32, reply: oneshot::Sender<Result<(), Error>> },
    /// Checks that the chain could be resumed after `block`, and returns the latest branch that the node knows.
    CheckResume { block: BlockId, reply: oneshot::Sender<Result<u32, ApiError>> },
    /// Resumes the chain after `block`, on a new branch. After an error nothing has changed.
    Resume { block: BlockId, branch: u32, reply: oneshot::Sender<Result<(), ApiError>> },
    /// Stops the node with this error.
    Fail(Error),
}

type Read = Box<dyn FnOnce(&Replica<RocksStore>) + Send>;

/// Yields the result of a driver, when the driver and its network have stopped.
pub(crate) type Ended = oneshot::Receiver<Result<(), Error>>;

/// What a driver needs.
pub(crate) struct Parts {
    pub(crate) replica: Config,
    pub(crate) rejoin: Rejoin,
    pub(crate) store: RocksStore,
    pub(crate) network: Network,
    /// The servers end when this and `progress` are dropped.
    pub(crate) requests: mpsc::Receiver<Request>,
    pub(crate) progress: watch::Sender<Progress>,
    pub(crate) metrics: Metrics,
    pub(crate) observer: Observer,
    pub(crate) refusals: Arc<Refusals>,
    /// Whether the invariants of the economy are checked after every block.
    pub(crate) check_invariants: bool,
    /// Signals that the replica is open.
    pub(crate) ready: oneshot::Sender<()>,
    /// Resolves when the driver must stop.
    pub(crate) stop: oneshot::Receiver<()>,
}

/// Starts the driver's thread.
pub(crate) fn spawn(parts: Parts) -> Result<Ended, Error> {
    let (ending, ended) = oneshot::channel();
    let body = move || {
        let run = AssertUnwindSafe(|| run_in_own_runtime(parts));
        let result = panic::catch_unwind(run).unwrap_or_else(|reason| Err(panic_error(reason)));
        if let Err(error) = &result {
            tracing::error!("{error}; what to try: {}", error.remedy());
        }
        // The receiver may be gone.
        let _ = ending.send(result);
    };

    let thread = thread::Builder::new().name("driver".into()).spawn(body);
    thread.map_err(|source| Error::system("start the driver's thread", source))?;
    Ok(ended)
}

/// The thread can outlive the runtime of the program that has started the node, and the timers of a runtime that is
/// shutting down panic.
fn run_in_own_runtime(parts: Parts) -> Result<(), Error> {
    let runtime = runtime::Builder::new_current_thread()
        .enable_time()
        .build()
        .map_err(|source| Error::system("start the driver's runtime", source))?;

    runtime.block_on(run(parts))
}

/// Converts the payload of a panic into an error. The payload is a store error or a message.
pub(crate) fn panic_error(reason: Box<dyn Any + Send>) -> Error {
    let reason = match reason.downcast::<Error>() {
        Ok(error) => return *error,
        Err(reason) => reason,
    };

    let text = reason.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| reason.downcast_ref::<&str>().copied());
    Error::Driver(text.unwrap_or("panicked without a message").to_owned())
}

async fn run(parts: Parts) -> Result<(), Error> {
    let Parts { mut requests, progress, ready, mut stop, mut store, .. } = parts;
    // Blocks that need no `fsync` are written in groups, when the driver is idle.
    store.group_commits();
    let mut clock = Clock::new();
    let (replica, out) = open_replica(parts.rejoin.surroundings(), &parts.replica, store, &mut clock)?;

    let mut driver = Driver {
        replica,
        config: parts.replica,
        rejoin: parts.rejoin,
        clock,
        network: parts.network,
        progress,
        metrics: parts.metrics,
        observer: parts.observer,
        refusals: parts.refusals,
        timers: Timers::default(),
        check_invariants: parts.check_invariants,
        authorities: AuthoritySet::default(),
        last_block_ms: None,
        seat_log: SeatLog::default(),
        mining: None,
        reverting: None,
        transactions: Vec::new(),
        verdicts: Vec::new(),
    };

    driver.check_invariants()?;
    driver.check_lost_chain()?;

    // The network layer starts on branch 0.
    if driver.config.network.branch == 0 {
        driver.carry_out(out, Origin::Driver).await?;
    } else {
        driver.join_branch(out).await?;
    }

    // A client may ask for the node's state as soon as it is ready.
    driver.observe();
    // The receiver may be gone.
    let _ = ready.send(());

    // A revert replaces the replica, so the loop is left for it and then entered again.
    let mut ended = driver.run(&mut requests, &mut stop).await;
    while let Some(reverting) = driver.reverting.take() {
        driver = driver.revert(reverting).await?;
        ended = driver.run(&mut requests, &mut stop).await;
    }

    driver.replica.store().flush();
    driver.network.stop().await;
    ended
}

/// Opens a replica, and returns it with its first actions.
fn open_replica(
    surroundings: Surroundings,
    config: &Config,
    store: RocksStore,
    clock: &mut Clock,
) -> Result<(Replica<RocksStore>, Vec<Outgoing>), Error> {
    let dir = store.dir().to_owned();
    let mut out = Vec::new();
    match Replica::open_in(surroundings, config.clone(), store, clock.now(), &mut out) {
        Ok(replica) => Ok((replica, out)),
        Err(error) => Err(Error::Corrupt { dir, detail: error.to_string() }),
    }
}

/// Returns the first violated invariant of a committed state as an error.
fn check_invariants(state: &dyn StateRead, height: u64) -> Result<(), Error> {
    match violations(state).into_iter().next() {
        Some(violation) => Err(Error::Invariant { height, violation }),
        None => Ok(()),
    }
}

/// Where the input of a step came from; the driver sends the verdict back there.
enum Origin {
    Driver,
    /// The network, which forwards a gossip message only after the verdict.
    Network(Lane, Option<GossipId>),
    Client(oneshot::Sender<Result<(), taonet_consensus::Error>>),
}

struct Driver {
    clock: Clock,
    replica: Replica<RocksStore>,
    network: Network,
    /// The configuration of the replica, with the branch that it is on.
    config: Config,
    rejoin: Rejoin,
    progress: watch::Sender<Progress>,
    metrics: Metrics,
    observer: Observer,
    refusals: Arc<Refusals>,
    timers: Timers,
    check_invariants: bool,
    /// The authorities that were last sent to the network layer.
    authorities: AuthoritySet,
    last_block_ms: Option<u64>,
    seat_log: SeatLog,
    mining: Option<Mining>,
    /// A revert that must be carried out before the next step.
    reverting: Option<Reverting>,
    /// The contents of the next [`Command::Batch`].
    transactions: Vec<Transaction>,
    verdicts: Vec<(NodeId, Option<GossipId>, Acceptance)>,
}

impl Driver {
    /// Runs until the driver must stop or revert.
    async fn run(
        &mut self,
        requests: &mut mpsc::Receiver<Request>,
        stop: &mut oneshot::Receiver<()>,
    ) -> Result<(), Error> {
        while self.reverting.is_none() {
            if self.has_fast_clock() {
                self.prepare_to_reset_clock();
                break;
            }
            self.observe();

            // First a timer that is due. If there is none, mine a block if a client has asked for that.
            let timer = self.timers.due(self.clock.now());
            let mut is_busy = timer.is_some() || self.may_mine();
            match timer {
                Some(timer) => self.step(Incoming::Wake(timer), Origin::Driver).await?,
                None if is_busy => self.mine().await?,
                None => {}
            }

            // Then at most one network event and one client request, so that neither can starve the other.
            if let Some(event) = self.network.events.try_recv() {
                is_busy = true;
                self.handle_event(event).await?;
            }
            if let Ok(request) = requests.try_recv() {
                is_busy = true;
                self.handle_request(request).await?;
            }

            // While there is work, go round again without waiting.
            if is_busy {
                match stop.try_recv() {
                    Err(oneshot::error::TryRecvError::Empty) => continue,
                    _ => {
                        self.reverting = None;
                        return Ok(());
                    }
                }
            }

            // There is nothing to do: finish the batched work, and sleep until something happens.
            self.send_batch().await;
            self.flush();
            let pause = self.timers.pause(self.clock.now());
            tokio::select! {
                _ = &mut *stop => return Ok(()),
                event = self.network.events.recv() => match event {
                    Some(event) => self.handle_event(event).await?,
                    None => return Ok(()),
                },
                Some(request) = requests.recv() => self.handle_request(request).await?,
                () = tokio::time::sleep(pause) => {}
            }
        }
        Ok(())
    }

    /// Updates the data that the health check uses.
    fn observe(&mut self) {
        let now = self.clock.now();

        contained("record the node's state", || self.observer.observe(&self.replica, &self.config, now));
    }

    fn check_invariants(&self) -> Result<(), Error> {
        if self.check_invariants {
            check_invariants(self.replica.store(), self.replica.head().height)?;
        }
        Ok(())
    }

    async fn handle_event(&mut self, event: Event) -> Result<(), Error> {
        self.update_configured_peers().await?;

        match event {
            Event::Connected(node) => self.step(Incoming::Connected(node), Origin::Driver).await,
            Event::Disconnected(node) => self.step(Incoming::Disconnected(node), Origin::Driver).await,
            Event::Received { from, message, id } => {
                self.observer.heard(from);
                let origin = Origin::Network(message.lane(), id);
                self.step(Incoming::Received { from, message }, origin).await
            }
            Event::Refused { node, .. } => {
                self.observer.refused(node);
                Ok(())
            }
            Event::Branch => Ok(()),
            Event::OtherBranch { node, branch } => self.on_other_branch(node, branch).await,
        }
    }

    /// Handles a client request. Errors from sending the reply are ignored, because they only mean that the client has
    /// disconnected.
    async fn handle_request(&mut self, request: Request) -> Result<(), Error> {
        // Write all committed blocks first, because the client may read the database right after the reply.
        self.flush();
        match request {
            Request::Submit { transaction, reply } => {
                self.step(Incoming::Submitted(*transaction), Origin::Client(reply)).await?;
            }
            Request::SubmitExtrinsic { transaction, nonce_branch, reply } => {
                match self.check_nonce(&transaction, nonce_branch) {
                    Ok(()) => self.step(Incoming::Submitted(*transaction), Origin::Client(reply)).await?,
                    Err(error) => drop(reply.send(Err(error))),
                }
            }
            Request::SubmitVerified { transaction, reply } => {
                self.step(Incoming::Verified(*transaction), Origin::Client(reply)).await?;
            }
            Request::Revert { revert, reply } => self.prepare_revert(*revert, reply),
            Request::Follow { genesis, branch, reply } => self.prepare_to_follow(&genesis, branch, reply),
            Request::CheckResume { block, reply } => drop(reply.send(self.check_resume(block))),
            Request::Resume { block, branch, reply } => self.prepare_to_resume(block, branch, reply),
            Request::Fail(error) => return Err(error),
            Request::Read(read) => read(&self.replica),
            Request::Control { change, reply } => {
                if let Some(production) = change {
                    self.step(Incoming::Produce(production), Origin::Driver).await?;
                }
                let _ = reply.send(self.control_status());
            }
            Request::Mine { until, validators, progress, reply } => {
                let _ = reply.send(self.start_mining(until, validators, progress));
            }
        }
        Ok(())
    }

    /// Passes one input to the replica, and carries out the actions that it returns.
    async fn step(&mut self, incoming: Incoming, origin: Origin) -> Result<(), Error> {
        let started = Instant::now();
        let mut out = Vec::new();
        self.replica.step(self.clock.now(), incoming, &mut out);

        let committed = out.iter().any(|outgoing| matches!(outgoing, Outgoing::Committed(_)));
        contained("measure a step", || self.metrics.observe_step(started.elapsed(), committed));
        if committed {
            self.check_invariants()?;
        }

        self.carry_out(out, origin).await
    }

    /// Carries out the actions of one step in their order, and answers the client if the input was a transaction of
    /// one. If the replica has halted, the error is returned only after all the rest is done.
    async fn carry_out(&mut self, out: Vec<Outgoing>, mut origin: Origin) -> Result<(), Error> {
        // The note of the last signature is written before the signature leaves the node.
        self.record_last_signed()?;

        let next = self.replica.head().height.saturating_add(1);
        let dropped = self.replica.take_dropped();
        contained("record the dropped transactions", || self.refusals.dropped(next, dropped));

        let mut rejection = None;
        let mut halted = None;
        // Verdicts wait for the next batch, except on gossip other than transactions: a vote or a proposal is not
        // forwarded before its verdict.
        let mut is_urgent = !matches!(
            origin,
            Origin::Client(_) | Origin::Network(Lane::Transactions, _) | Origin::Network(_, None)
        );

        for outgoing in out {
            match outgoing {
                // Without peers, the network would wake up only to drop the message.
                Outgoing::Broadcast(_) if self.network.peers.borrow().is_empty() => {}
                Outgoing::Broadcast(Message::Transaction(new)) if matches!(origin, Origin::Client(_)) => {
                    self.transactions.push(new);
                }
                Outgoing::Broadcast(message) => self.command(Command::Broadcast(message)).await,
                Outgoing::Send { to, message } => self.command(Command::Send { to, message }).await,
                Outgoing::WakeAt { at, timer } => self.timers.add(at, timer),
                Outgoing::Committed(committed) => contained("log a block", || self.record_block(&committed)),
                Outgoing::Restored(Head { height, id, .. }) => {
                    tracing::info!(height, %id, "restored the state from a snapshot of this block");
                }
                Outgoing::Refused { reason, .. } => rejection = Some(reason),
                Outgoing::InvalidProposal { proposer, reason } => {
                    tracing::warn!("voted against the block that {proposer} proposed: {reason}");
                }
                Outgoing::Halted { height, reason } => halted = Some(Error::Halted { height, reason }),
                Outgoing::Acceptance { from, verdict } => {
                    let id = if let Origin::Network(_, id) = &mut origin { id.take() } else { None };
                    if let Acceptance::Reject(misbehavior) = verdict {
                        tracing::warn!("peer {from}: {misbehavior}");
                    }
                    // Do not wake the network for a valid message that it will not forward.
                    if id.is_some() || verdict != Acceptance::Accept {
                        self.verdicts.push((from, id, verdict));
                    }
                    is_urgent |= matches!(verdict, Acceptance::Reject(_));
                }
                Outgoing::Penalty { peer, misbehavior } => {
                    tracing::warn!("peer {peer}: {misbehavior}");
                    self.command(Command::Penalty { peer, misbehavior }).await;
                }
            }
        }

        if is_urgent || self.transactions.len() + self.verdicts.len() >= MAX_BATCH {
            self.send_batch().await;
        }

        if let Origin::Client(reply) = origin {
            // The client may have disconnected.
            let _ = reply.send(rejection.map_or(Ok(()), Err));
            self.metrics.refused.inc_by(u64::from(rejection.is_some()));
        }

        self.update_authorities().await;
        self.record_blocks();
        contained("log the recovery", || self.log_rejoining());
        contained("log the seat", || self.seat_log.update(&self.replica));
        self.publish_progress();

        self.check_duplicate_key()?;
        halted.map_or(Ok(()), Err)
    }

    async fn send_batch(&mut self) {
        let transactions = mem::take(&mut self.transactions);
        let verdicts = mem::take(&mut self.verdicts);
        if !transactions.is_empty() || !verdicts.is_empty() {
            self.command(Command::Batch { transactions, verdicts }).await;
        }
    }

    /// Writes all committed blocks to the database, so that clients can read them.
    fn flush(&self) {
        self.replica.store().flush();
        self.publish_progress();
    }

    /// Sends the authorities to the network layer if they have changed.
    async fn update_authorities(&mut self) {
        let authorities = &self.replica.head().authorities;
        if *authorities != self.authorities {
            self.authorities = authorities.clone();
            let nodes = authorities.iter().map(|authority| authority.id).collect();
            self.command(Command::Authorities(nodes)).await;
        }
    }

    /// Sends a command to the network. An error is ignored: if the network has stopped, its event stream ends, which
    /// stops the driver's loop.
    async fn command(&self, command: Command) {
        let _ = self.network.commands.send(command).await;
    }

    fn record_block(&mut self, committed: &Committed) {
        let header = &committed.block.block.header;
        if let Some(before) = self.last_block_ms.replace(header.timestamp_ms) {
            let interval = Duration::from_millis(header.timestamp_ms.saturating_sub(before));
            self.metrics.block_interval.observe(interval.as_secs_f64());
        }
        self.metrics.transactions.inc_by(committed.receipts.len() as u64);
        self.refusals.log_block(committed);
        tracing::debug!(
            height = header.height,
            id = %committed.id.short(),
            root = %header.state_root.short(),
            round = committed.block.certificate.round,
            transactions = committed.receipts.len(),
            "block"
        );
    }

    fn publish_progress(&self) {
        let progress = Progress {
            // Only blocks that are written count, because a watcher reads them from the database.
            height: self.replica.store().written_height(),
            round: self.replica.agreement().round(),
            mempool: self.replica.mempool().len(),
            peers: self.network.peers.borrow().len(),
        };
        contained("update the metrics", || self.metrics.set_progress(&progress));
        self.progress.send_if_modified(|published| {
            // Do not notify the watchers if only the mempool size has changed. Otherwise every transaction would wake
            // all streams.
            let changed = Progress { mempool: progress.mempool, ..*published } != progress;
            *published = progress;
            changed
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::assert_matches;
    use taonet_chain::{
        DevOptions, Genesis,
        ledger::accounts,
        state::{Changes, MemoryState},
    };

    #[test]
    fn the_first_violated_invariant_is_the_reason_to_stop() {
        let genesis = Genesis::dev(DevOptions::default());
        let (_, changes) = genesis.build().expect("the preset builds");
        let mut state = MemoryState::default();
        state.apply(&changes);
        assert!(check_invariants(&state, 0).is_ok());
        // A balance disappears, but the issuance stays.
        let balances = state.scan(&[accounts::BALANCES_PREFIX]).map(|(key, _)| key);
        let lost: Changes = balances.take(1).map(|key| (key, None)).collect();
        state.apply(&lost);
        let error = check_invariants(&state, 7).expect_err("violated");
        assert_matches!(
            error,
            Error::Invariant { height: 7, violation: taonet_chain::Violation::Issuance { .. } }
        );
        assert!(error.to_string().starts_with("an invariant was violated after block 7: "), "{error}");
        assert_eq!(error.exit_code(), 74);
    }

    #[test]
    fn the_error_of_a_failed_store_survives_unwinding() {
        let error = || Error::storage("db".as_ref(), "gone");
        let caught = panic::catch_unwind(|| -> () { crate::store::fatal(error()) }).expect_err("unwinds");
        assert_eq!(panic_error(caught).to_string(), error().to_string());

        // Work that only describes the node may read the store too.
        let caught = panic::catch_unwind(|| contained("read", || crate::store::fatal(error())));
        assert_eq!(panic_error(caught.expect_err("unwinds")).to_string(), error().to_string());
    }
}
