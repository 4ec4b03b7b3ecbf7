//! Notes the [`Facts`] of this node. The driver writes them and other threads read them, so a question never waits for
//! the replica.

use super::facts::{Facts, Waiting, patience_ms};
use crate::system::connections::locked;
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use taonet_chain::{AccountId, Transaction, VoteKind, admit_verified, ledger::accounts};
use taonet_consensus::{Config, Production, Replica, Step, Store, Time};

/// The facts are renewed after this time, and at once after a block or a change of mode.
const RENEWAL: Duration = Duration::from_millis(100);

/// How long a refusal is remembered. A refused peer is dialed again sooner.
const REFUSAL_MEMORY: Duration = Duration::from_secs(90);

/// The newest facts of a node. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Observer(Arc<Mutex<Option<Observed>>>);

struct Observed {
    /// Without the durations, which follow from the instants below.
    facts: Facts,
    at: Instant,
    /// The chunks that a snapshot still lacks.
    missing: usize,
    moved: Instant,
    /// The time at which the next block is due, if that is known.
    due: Option<Instant>,
    behind: Option<Instant>,
    watched: Option<Watched>,
    refused: BTreeMap<AccountId, Instant>,
    heard: BTreeSet<AccountId>,
}

/// The transaction of [`Facts::waiting`], and when it was first seen.
struct Watched {
    transaction: Transaction,
    id: taonet_chain::Hash,
    since: Instant,
    height: u64,
}

impl Observer {
    /// Looks at the replica. `wall` is the time that the driver gives it.
    pub(crate) fn observe<S: Store>(&self, replica: &Replica<S>, config: &Config, wall: Time) {
        let now = Instant::now();
        let head = replica.head();
        let control = replica.control();
        let mut last = locked(&self.0);
        let observed = last.get_or_insert_with(|| Observed::new(replica.id(), config, now));
        let facts = &observed.facts;
        let has_moved = (facts.hash, facts.branch) != (head.id, config.network.branch);
        let is_same = (facts.production, facts.may_vote) == (control.production, replica.guard().is_open());
        if has_moved || !is_same || now >= observed.at + RENEWAL {
            observed.renew(replica, config, control.clock(wall), now);
        }
    }

    /// Notes that a peer was refused because of its genesis.
    pub(crate) fn refused(&self, peer: AccountId) {
        if let Some(observed) = locked(&self.0).as_mut().filter(|one| one.facts.authorities.power(&peer) > 0)
        {
            observed.refused.insert(peer, Instant::now());
        }
    }

    /// Notes that a peer has sent a message.
    pub(crate) fn heard(&self, peer: AccountId) {
        if let Some(observed) = locked(&self.0).as_mut() {
            observed.heard.insert(peer);
        }
    }

    /// The peers that have sent a message since the last call.
    pub(crate) fn take_heard(&self) -> BTreeSet<AccountId> {
        locked(&self.0).as_mut().map(|observed| mem::take(&mut observed.heard)).unwrap_or_default()
    }

    /// The facts, without the name and the links; `None` until the replica is open.
    pub(crate) fn facts(&self) -> Option<Facts> {
        let last = locked(&self.0);
        let observed = last.as_ref()?;
        let now = Instant::now();
        let since = |then: Instant| u64::try_from((now - then).as_millis()).unwrap_or(u64::MAX);
        let waiting = |one: &Watched| Waiting {
            id: one.id,
            ms: since(one.since),
            blocks: observed.facts.height.saturating_sub(one.height),
        };
        Some(Facts {
            clock_ms: observed.facts.clock_ms.saturating_add(since(observed.at)),
            due_ms: observed.due.filter(|due| *due <= now).map(since),
            still_ms: since(observed.moved),
            behind_ms: observed.behind.map_or(0, since),
            stuck_ms: since(observed.at),
            waiting: observed.watched.as_ref().map(waiting),
            refused: observed.refused.keys().copied().collect(),
            ..observed.facts.clone()
        })
    }
}

impl Observed {
    fn new(account: AccountId, config: &Config, now: Instant) -> Observed {
        let facts = Facts {
            account,
            genesis: config.network.genesis,
            drift_ms: config.timing.max_drift_ms,
            patience_ms: patience_ms(&config.timing),
            ..Facts::default()
        };
        let refused = BTreeMap::new();
        let heard = BTreeSet::new();
        Observed {
            facts,
            at: now,
            missing: 0,
            moved: now,
            due: None,
            behind: None,
            watched: None,
            refused,
            heard,
        }
    }

    fn renew<S: Store>(&mut self, replica: &Replica<S>, config: &Config, clock_ms: Time, now: Instant) {
        let head = replica.head();
        let agreement = replica.agreement();
        let production = replica.control().production;
        let is_behind = replica
            .peer_heights()
            .any(|(peer, height)| height > agreement.height() && head.authorities.power(&peer) > 0);
        let has_block = (self.facts.hash, self.facts.branch) != (head.id, config.network.branch);
        let snapshot = if is_behind && !has_block { replica.store().snapshot() } else { None };
        let missing = snapshot.map_or(0, |snapshot| snapshot.missing.len());
        if has_block || (missing > 0 && missing != self.missing) {
            self.moved = now;
            self.due = None;
            self.behind = None;
            self.missing = missing;
        }
        self.watch(replica, now);
        let slot = head.timestamp_ms.saturating_add(config.timing.slot_ms);
        let due = match production {
            _ if agreement.step() != Step::Waiting => Some(now),
            Production::Instant => self.watched.as_ref().map(|_| now),
            Production::Manual { horizon } if horizon <= head.height => None,
            _ => now.checked_add(Duration::from_millis(slot.saturating_sub(clock_ms))),
        };
        self.due = due.map(|due| self.due.filter(|_| due == now).map_or(due, |earlier| earlier.min(due)));
        self.behind = is_behind.then(|| self.behind.unwrap_or(now));
        self.refused.retain(|_, at| now < *at + REFUSAL_MEMORY);
        self.at = now;
        let facts = &mut self.facts;
        facts.branch = config.network.branch;
        facts.height = head.height;
        facts.hash = head.id;
        facts.block_ms = head.timestamp_ms;
        facts.clock_ms = clock_ms;
        facts.production = production;
        facts.authorities.clone_from(&head.authorities);
        facts.may_vote = replica.guard().is_open();
        facts.round = agreement.round();
        facts.prevotes = agreement.votes(facts.round, VoteKind::Prevote).map(|vote| vote.voter).collect();
        facts.mempool = replica.mempool().len() as u64;
    }

    /// Keeps watching the same transaction while the next block could include it, and otherwise chooses another.
    fn watch<S: Store>(&mut self, replica: &Replica<S>, now: Instant) {
        let state = replica.store();
        let height = replica.head().height;
        let is_ready = |one: &&Transaction| {
            one.body.nonce == accounts::nonce(state, &one.body.signer)
                && admit_verified(state, height.saturating_add(1), one).is_ok()
        };
        self.watched.take_if(|one| !replica.mempool().contains(&one.id) || !is_ready(&&one.transaction));
        if self.watched.is_none() {
            let ready = replica.mempool().transactions().take(MAX_EXAMINED).find(is_ready);
            self.watched =
                ready.map(|one| Watched { transaction: one.clone(), id: one.id(), since: now, height });
        }
    }
}

/// How many transactions of the mempool are examined to find one that could be executed. The limit keeps transactions
/// that cannot from slowing the node down.
const MAX_EXAMINED: usize = 256;
