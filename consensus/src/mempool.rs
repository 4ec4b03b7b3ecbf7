//! Transactions that wait for a block.
//!
//! Rules (a first reader needs 1 to 5; the others defend against attacks):
//! 1. Every waiting transaction has passed [`taonet_chain::admit_verified`] and has a valid signature.
//! 2. A block gets each account's transactions in nonce order, up to the first gap. Transactions with a higher tip per
//!    byte go first. If tips are equal, accounts take turns: the block takes one transaction from each account, then a
//!    second from each, and so on. Within a turn, the account that has waited longest goes first.
//! 3. The pool limits the number of transactions, their total size, and the number per account. If the pool is full, it
//!    finds the account with the lowest `Rank` and evicts that account's last transaction. A new transaction is
//!    rejected if its own account would rank lowest. As a result, higher tips win, and an account with many
//!    transactions cannot crowd out the first transaction of another account.
//! 4. An account's balance must cover the fees and tips of all its waiting transactions.
//! 5. A new transaction replaces a waiting transaction with the same nonce if the new tip is at least 10 % higher.
//! 6. A *free call* (a call without a fee) cannot be validated until all earlier nonces of its account are used. To
//!    limit spam, only neurons may submit a free call after a nonce gap.
//! 7. A waiting transaction may become invalid, or may never reach any proposer. A node that never proposes would not
//!    notice either case. After each block, a nearly full pool therefore rechecks some accounts (`Mempool::recheck`).
//!    Invalid transactions are dropped, and valid ones are broadcast again. Any other pool only drops free calls that
//!    have missed some blocks and are invalid, so that a neuron can replace them.
//! 8. Tips are ignored on free calls, such as a neuron's call to set weights. A full pool therefore *protects* one
//!    small free call per neuron from eviction, however high the other tips are. Once a protected call has missed two
//!    blocks, it goes ahead of all transactions with tips. Among such calls, the oldest goes first.
//! 9. An extension can let a transaction *preempt* the others of its signer ([`hooks::preempts`]). It replaces all
//!    waiting transactions of that account. Only another preempting transaction can replace it. The new one must be
//!    valid for at least as long, and needs a higher tip (rule 5). An equal tip is enough if the old one has an expiry
//!    height and the new one has none.
//! 10. A tip is paid only if the transaction enters a block, so an attacker could offer high tips that are never paid.
//!     To prevent this, an account ranks below the others, regardless of tips, if one of its transactions is unlikely
//!     to enter a block. Two kinds of transactions count as unlikely. The first kind needs more than a third of a
//!     block's cost limit, or of its budget for extensions. The second kind expires soon after it arrives; this kind
//!     also cannot replace a waiting transaction.
//! 11. The cost of some calls depends on how many state entries they touch ([`can_have_entries`]). The pool drops such
//!     a call if the block builder has room for the call but refuses it. Without this rule, an attacker could make the
//!     builder refuse the call in every block, by placing another transaction before it. The call would then stay in
//!     the pool without ever paying a fee.
//! 12. A few free calls may fail in each block, and the others wait. So the pool has at most `MAX_FAILING` transactions
//!     that will fail for free, or that wait behind such a one. It drops any other free extrinsic that the block
//!     builder refuses, for the reason of rule 11.
//! 13. Some transactions have a [`Tag`] for something that they use up, such as a validator's turn to commit weights.
//!     The pool refuses a second transaction with the same tag, unless one of the two waits behind a nonce gap.
//! 14. Since runtime 495, as on mainnet, all these rules count the tip of an extrinsic as 0, except that its signer
//!     must be able to pay it ([`hooks::tip_counts`]).
//!
//! The replica calls `insert` for each transaction that arrives; start reading there. To build a block, it hands
//! the `Selection` from `offer` to the block builder, and then passes what has turned out invalid to `discard`. That
//! removes nothing else: a block's transactions stay until it is committed, when `settle` and `recheck` run.
//!
//! The transactions are in `accounts`, one `Queue` each (`queue.rs`). `known`, `bytes`, `tags` and `ranks` are derived
//! from them. So a queue is changed only through `change`, and an entry that leaves it must pass through `uncount`.

mod dropped;
mod queue;

pub use dropped::{Cause, MAX_DROPPED};

use crate::Error;
use dropped::Dropped;
use queue::{Entry, Next, Queue, Rank};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, BinaryHeap},
    ops::Bound,
};
use taonet_chain::{
    AccountId, Hash, InvalidTransaction, MAX_TRANSACTION_BYTES, Transaction, Verifier,
    admit::predict_failure,
    admit_verified,
    calls::{can_have_entries, is_free},
    check_body,
    execute::Waiting,
    hooks::{self, Tag},
    ledger::{accounts, neurons},
    state::StateRead,
};

/// The maximum number of waiting transactions: enough to fill blocks for a few seconds.
pub(crate) const MAX_TRANSACTIONS: usize = 20_000;

/// The maximum number of bytes of waiting transactions: sixteen full blocks.
pub(crate) const MAX_BYTES: usize = 16 * 1024 * 1024;

/// The maximum number of waiting transactions of one account: enough for several calls on every subnet.
pub const MAX_QUEUE_LENGTH: usize = 1_024;

/// The number of transactions that one account can send in a single request. More can wait in the mempool.
pub const MAX_PER_ACCOUNT: usize = 64;

/// The maximum number of accounts that a nearly full mempool checks again after a block. That is the whole
/// pool if each account has 64 transactions or more.
const MAX_RECHECKED: usize = 320;

/// How many blocks a free call waits before any pool checks it again (rule 7).
const RECHECK_AFTER: u64 = 3;

/// The maximum number of waiting transactions that will fail for free (rule 12). Four blocks take them all.
const MAX_FAILING: usize = 256;

/// Transactions that wait for a block.
#[derive(Clone, Debug)]
pub struct Mempool {
    max_count: usize,
    max_bytes: usize,
    accounts: BTreeMap<AccountId, Queue>,
    known: BTreeSet<Hash>,
    /// One rank per account. The account with the lowest rank loses a transaction first.
    ranks: BTreeSet<Rank>,
    bytes: usize,
    /// No waiting transaction expires before this height.
    first_expiry: u64,
    verifier: Verifier,
    /// The transactions that rule 12 counts. Some may have left the pool.
    failing: BTreeSet<Hash>,
    /// The tag, account and nonce of each waiting transaction that has a tag.
    tags: BTreeSet<(Tag, AccountId, u64)>,
    dropped: Dropped,
}

impl Default for Mempool {
    fn default() -> Mempool {
        Mempool {
            max_count: MAX_TRANSACTIONS,
            max_bytes: MAX_BYTES,
            accounts: BTreeMap::new(),
            known: BTreeSet::new(),
            ranks: BTreeSet::new(),
            bytes: 0,
            first_expiry: u64::MAX,
            verifier: Verifier::default(),
            failing: BTreeSet::new(),
            tags: BTreeSet::new(),
            dropped: Dropped::default(),
        }
    }
}

impl Mempool {
    /// The number of waiting transactions.
    pub fn len(&self) -> usize {
        self.known.len()
    }

    /// Whether the pool is empty.
    pub fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// All waiting transactions, by account and nonce.
    pub fn transactions(&self) -> impl Iterator<Item = &Transaction> {
        self.accounts.values().flat_map(|queue| queue.entries.values()).map(|entry| &entry.transaction)
    }

    /// Like [`Mempool::transactions`], but begins with the accounts after `account`, and ends with the others.
    pub(crate) fn transactions_after(
        &self,
        account: Option<AccountId>,
    ) -> impl Iterator<Item = &Transaction> {
        let start = account.map_or(Bound::Unbounded, Bound::Excluded);
        let later = self.accounts.range((start, Bound::Unbounded));
        let earlier = account.into_iter().flat_map(|account| self.accounts.range(..=account));

        later.chain(earlier).flat_map(|(_, queue)| queue.entries.values()).map(|entry| &entry.transaction)
    }

    /// The waiting transaction of an account with this nonce.
    pub(crate) fn waiting(&self, account: &AccountId, nonce: u64) -> Option<&Transaction> {
        self.get(account, nonce).map(|entry| &entry.transaction)
    }

    /// Whether the transaction with this hash is in the pool.
    pub fn contains(&self, transaction: &Hash) -> bool {
        self.known.contains(transaction)
    }

    fn get(&self, account: &AccountId, nonce: u64) -> Option<&Entry> {
        self.accounts.get(account)?.entries.get(&nonce)
    }

    /// The nonce that a client should use next. This is the first nonce not yet used by a block or a waiting
    /// transaction.
    pub fn next_nonce(&self, state: &dyn StateRead, account: &AccountId) -> u64 {
        let mut nonce = accounts::nonce(state, account);
        while self.get(account, nonce).is_some() {
            nonce += 1;
        }
        nonce
    }

    /// Whether the block at `height` could include any of the transactions.
    pub(crate) fn has_ready(&self, state: &dyn StateRead, height: u64) -> bool {
        let is_valid = |entry: &Entry| admit_verified(state, height, &entry.transaction).is_ok();
        self.accounts
            .iter()
            .any(|(account, queue)| queue.entries.get(&accounts::nonce(state, account)).is_some_and(is_valid))
    }

    /// Adds a transaction for the block at `height` or a later block. `state` is the state before `height`. The
    /// signature is checked after all cheaper checks, unless `is_checked` returns true for the transaction's id.
    pub fn insert(
        &mut self,
        state: &dyn StateRead,
        height: u64,
        transaction: Transaction,
        is_checked: &dyn Fn(&Hash) -> bool,
    ) -> Result<Hash, Error> {
        if transaction.size() > MAX_TRANSACTION_BYTES {
            return Err(Error::Invalid(InvalidTransaction::TooLarge));
        }
        let mut entry = Entry::new(transaction);
        if self.known.contains(&entry.id) {
            return Err(Error::Known);
        }

        // The cheap checks come first, so that spam costs this node little.
        check_body(state, height, &entry.transaction).map_err(Error::Invalid)?;
        self.check_gap(state, &entry)?;
        entry.price(state);
        let is_preempting = entry.lasts(height) && preempts(state, &entry);
        self.check_account(state, height, &entry, is_preempting)?;
        entry.classify(state, height);
        self.check_tag(state, &entry)?;

        // A preempting transaction takes the place of all others of its account, so it needs no room of its own.
        let preempted: Vec<u64> = match self.accounts.get(&entry.account()) {
            Some(queue) if is_preempting => queue.entries.keys().copied().collect(),
            _ => Vec::new(),
        };
        if preempted.is_empty() {
            self.check_room(state, &entry)?;
        }

        // The expensive checks: the signature, and whether a free call would fail.
        if !is_checked(&entry.id) && !entry.transaction.verify_with(&mut self.verifier) {
            return Err(Error::Invalid(InvalidTransaction::BadSignature));
        }
        if self.count_failure(state, height, &entry)? {
            entry.is_protected = false;
        }

        self.put_and_evict(state, entry, preempted)
    }

    /// Adds an entry in the place of its account's `preempted` nonces, and makes room for it (rule 3). If the entry
    /// itself must give way, the pool stays as it was.
    fn put_and_evict(
        &mut self,
        state: &dyn StateRead,
        entry: Entry,
        preempted: Vec<u64>,
    ) -> Result<Hash, Error> {
        let id = entry.id;
        let account = entry.account();

        let mut replaced = Vec::new();
        for nonce in preempted {
            replaced.extend(self.remove(&account, nonce));
        }
        replaced.extend(self.put(state, entry));

        // Evict from the account with the lowest rank until the pool is within its limits.
        let mut evicted = Vec::new();
        while self.len() > self.max_count || self.bytes > self.max_bytes {
            let Some(&Rank { account, last_nonce, .. }) = self.ranks.first() else { break };
            evicted.extend(self.remove(&account, last_nonce));
        }

        // If that has evicted the new entry, put all others back.
        if !self.known.contains(&id) {
            for other in replaced.into_iter().chain(evicted).filter(|other| other.id != id) {
                self.put(state, other);
            }
            return Err(Error::MempoolFull);
        }

        for other in replaced {
            self.dropped.add(other.transaction, Cause::Replaced);
        }
        for other in evicted {
            self.dropped.add(other.transaction, Cause::Evicted);
        }
        Ok(id)
    }

    /// Runs the expensive checks of a new transaction. Returns whether it is a free call that will fail, or that waits
    /// behind such a one. The pool holds only a few of these (rule 12).
    fn count_failure(&mut self, state: &dyn StateRead, height: u64, entry: &Entry) -> Result<bool, Error> {
        let failure = predict_failure(state, height, &entry.transaction).map_err(Error::Invalid)?;
        let earlier = entry.nonce().checked_sub(1).and_then(|nonce| self.get(&entry.account(), nonce));
        let is_behind = earlier.is_some_and(|earlier| self.failing.contains(&earlier.id))
            && is_free(state, &entry.transaction.body.call);
        if failure.is_none() && !is_behind {
            return Ok(false);
        }

        self.failing.retain(|id| self.known.contains(id));
        if self.failing.len() >= MAX_FAILING {
            return Err(
                failure.map_or(Error::MempoolFull, |error| Error::Invalid(InvalidTransaction::Call(error)))
            );
        }

        self.failing.insert(entry.id);
        Ok(true)
    }

    /// The transactions for the block at `height`, best first.
    pub fn offer<'a>(&'a self, state: &'a dyn StateRead, height: u64) -> Selection<'a> {
        let next = |account| self.next(account, accounts::nonce(state, account), 0, height);
        let next = self.accounts.keys().filter_map(next).collect();
        Selection { pool: self, state, height, next, last: None, stale: Vec::new() }
    }

    /// An account's transaction with this nonce, with its priority for the block at `height`. `position` counts the
    /// account's transactions that the block has taken already.
    fn next(&self, account: &AccountId, nonce: u64, position: u64, height: u64) -> Option<Next> {
        let queue = self.accounts.get(account)?;
        let Entry { tip_per_kib, is_protected, arrived, .. } = *queue.entries.get(&nonce)?;

        // A protected call that has missed blocks goes ahead of the transactions with tips (rule 8).
        let since = arrived.max(queue.settled);
        let overdue =
            if is_protected && position == 0 { height.saturating_sub(since).saturating_sub(1) } else { 0 };

        // Treat an arrival at `height` like an arrival at `height - 1`. The difference between the two only reflects
        // how early this node committed the last block.
        let waits_since = Reverse(since.min(height.saturating_sub(1)));

        Some(Next {
            overdue,
            tip_per_kib,
            position: Reverse(position),
            waits_since,
            account: *account,
            nonce,
        })
    }

    /// Removes the transactions that [`Selection::into_stale`] returned.
    pub fn forget(&mut self, stale: Vec<(AccountId, u64)>) {
        for (account, nonce) in stale {
            self.remove(&account, nonce);
        }
    }

    /// Like [`Mempool::forget`], and keeps the causes for [`Mempool::take_dropped`].
    pub(crate) fn discard(&mut self, stale: Vec<(AccountId, u64, Cause)>) {
        for (account, nonce, cause) in stale {
            if let Some(entry) = self.remove(&account, nonce) {
                self.dropped.add(entry.transaction, cause);
            }
        }
    }

    /// Takes the transactions that have left the pool without entering a block, oldest first.
    pub(crate) fn take_dropped(&mut self) -> Vec<(Transaction, Cause)> {
        self.dropped.0.drain(..).collect()
    }

    /// Updates the pool after a block was committed. `settled` holds the block's transactions. Removes waiting
    /// transactions whose nonce is now used, and transactions that expire before `height`.
    pub fn settle<'t>(&mut self, settled: impl IntoIterator<Item = &'t Transaction>, height: u64) {
        let settled: BTreeMap<_, _> = settled
            .into_iter()
            .map(|transaction| ((transaction.body.signer, transaction.body.nonce), transaction))
            .collect();

        // An account's nonces ascend. The last insertion into the map is therefore the highest nonce.
        let last: BTreeMap<_, _> = settled.keys().copied().collect();
        for (account, nonce) in last {
            let used: Vec<_> = self.change(account, |queue| {
                queue.next = queue.next.max(nonce.saturating_add(1));
                queue.settled = height;
                queue.entries.extract_if(..=nonce, |_, _| true).collect()
            });

            // If the block has used a nonce for another transaction than ours, ours was replaced.
            for (nonce, entry) in used {
                self.uncount(&entry);
                if settled.get(&(account, nonce)).is_none_or(|executed| **executed != entry.transaction) {
                    self.dropped.add(entry.transaction, Cause::Replaced);
                }
            }
        }

        // Search for expired transactions only if there can be any.
        if self.first_expiry < height {
            let waiting = self.transactions().map(|transaction| &transaction.body);
            let expired = waiting.filter(|body| body.valid_until < height);
            let cause = |until| Cause::Invalid(InvalidTransaction::Expired(until));
            let expired = expired.map(|body| (body.signer, body.nonce, cause(body.valid_until))).collect();
            self.discard(expired);

            let left = self.transactions().map(|transaction| transaction.body.valid_until);
            self.first_expiry = left.min().unwrap_or(u64::MAX);
        }
    }

    /// If the pool is nearly full, rechecks the first transaction of the accounts that were checked least recently.
    /// Invalid transactions are removed. The removal leaves a nonce gap, which gives the account the lowest rank.
    /// Returns the valid transactions, so that the replica can broadcast them again. Any other pool rechecks only
    /// overdue free calls, and returns nothing.
    pub(crate) fn recheck(&mut self, state: &dyn StateRead, height: u64) -> Vec<Transaction> {
        let mut valid = Vec::new();
        // "Nearly full" means seven eighths of either limit.
        let is_nearly_full = self.len() >= self.max_count - self.max_count / 8
            || self.bytes >= self.max_bytes - self.max_bytes / 8;
        let is_due = |first: &Entry| {
            let is_overdue = height.saturating_sub(first.arrived) >= RECHECK_AFTER;
            is_nearly_full || (is_overdue && first.transaction.body.call.is_free())
        };

        let ready =
            self.accounts.iter().filter(|(_, queue)| queue.entries.get(&queue.next).is_some_and(is_due));
        let mut ready: Vec<_> = ready.map(|(account, queue)| (queue.checked, *account, queue.next)).collect();
        ready.sort_unstable();

        for (_, account, nonce) in ready.into_iter().take(MAX_RECHECKED) {
            self.change(account, |queue| queue.checked = height);
            let Some(Entry { transaction: first, .. }) = self.get(&account, nonce) else { continue };
            match admit_verified(state, height, first) {
                Ok(()) if is_nearly_full => valid.push(first.clone()),
                Ok(()) => {}
                Err(error) => self.discard(vec![(account, nonce, Cause::Invalid(error))]),
            }
        }
        valid
    }

    /// Refuses a free call after a nonce gap, unless its signer is a neuron (rule 6).
    fn check_gap(&self, state: &dyn StateRead, entry: &Entry) -> Result<(), Error> {
        if is_free(state, &entry.transaction.body.call) {
            let next = self.next_nonce(state, &entry.account());
            if entry.nonce() > next && neurons::registrations(state, &entry.account()).is_empty() {
                return Err(Error::Invalid(InvalidTransaction::NonceAhead(next)));
            }
        }
        Ok(())
    }

    /// Refuses a transaction whose tag another one has (rule 13).
    fn check_tag(&self, state: &dyn StateRead, entry: &Entry) -> Result<(), Error> {
        let own = (entry.account(), entry.nonce());

        // A transaction is ready if it waits behind no nonce gap.
        let is_ready = |(account, nonce)| nonce <= self.next_nonce(state, &account);
        let holders = entry.tags.iter().flat_map(|&tag| {
            self.tags.range((tag, AccountId([0; 32]), 0)..=(tag, AccountId([u8::MAX; 32]), u64::MAX))
        });
        let mut others = holders.map(|&(_, account, nonce)| (account, nonce)).filter(|other| *other != own);

        if others.any(is_ready) && is_ready(own) { Err(Error::Conflict) } else { Ok(()) }
    }

    /// Checks that the account's queue can take this transaction (rules 3, 5, 9 and 10), and that the account can pay
    /// for all its waiting transactions (rule 4).
    fn check_account(
        &self,
        state: &dyn StateRead,
        height: u64,
        entry: &Entry,
        is_preempting: bool,
    ) -> Result<(), Error> {
        let Some(queue) = self.accounts.get(&entry.account()) else { return Ok(()) };

        let has_place = match queue.entries.get(&entry.nonce()) {
            // A transaction that expires soon replaces no other.
            Some(_) if !entry.lasts(height) => false,
            // A preempting transaction gives way only to a better one of its kind.
            Some(replaced) if preempts(state, replaced) && !(is_preempting && entry.outranks(replaced)) => {
                false
            }
            // The account's other transactions will be dropped, so their fees do not count.
            _ if is_preempting => return Ok(()),
            Some(replaced) => entry.outbids(replaced),
            None => queue.entries.len() < MAX_QUEUE_LENGTH,
        };
        if !has_place {
            return Err(Error::AccountFull);
        }

        // Add up the fees of all of the account's transactions that the same payer pays for.
        let balance = accounts::balance(state, &entry.payer);
        let others = queue
            .entries
            .values()
            .filter(|other| other.nonce() != entry.nonce() && other.payer == entry.payer);
        let needed = others.fold(entry.fee, |sum, other| sum.saturating_add(other.fee));
        if needed > balance {
            return Err(Error::Invalid(InvalidTransaction::CannotPayFee { needed, balance }));
        }
        Ok(())
    }

    /// Checks that the pool has room, or can make room by removing transactions of an account that ranks lower.
    fn check_room(&self, state: &dyn StateRead, entry: &Entry) -> Result<(), Error> {
        let replaced = self.get(&entry.account(), entry.nonce());
        let count = self.len() + usize::from(replaced.is_none());
        let bytes = self.bytes + entry.size - replaced.map_or(0, |replaced| replaced.size);
        if count <= self.max_count && bytes <= self.max_bytes {
            return Ok(());
        }

        // The pool is full. Find the rank that the account would have with this transaction.
        let waiting =
            self.accounts.get(&entry.account()).into_iter().flat_map(|queue| queue.entries.values());
        let others = waiting.filter(|other| other.nonce() != entry.nonce());
        let rank = Rank::of(accounts::nonce(state, &entry.account()), others.chain([entry]));

        let gives_way = |lowest: &Rank| rank.is_some_and(|rank| lowest.gives_way_to(&rank));
        if self.ranks.first().is_some_and(gives_way) { Ok(()) } else { Err(Error::MempoolFull) }
    }

    /// Adds an entry and returns the one that it replaces.
    fn put(&mut self, state: &dyn StateRead, entry: Entry) -> Option<Entry> {
        let account = entry.account();
        let replaced = self.remove(&account, entry.nonce());

        self.known.insert(entry.id);
        self.tags.extend(entry.tags.iter().map(|&tag| (tag, account, entry.nonce())));
        self.bytes += entry.size;
        self.first_expiry = self.first_expiry.min(entry.transaction.body.valid_until);

        self.change(account, |queue| queue.insert(entry, accounts::nonce(state, &account)));
        replaced
    }

    fn remove(&mut self, account: &AccountId, nonce: u64) -> Option<Entry> {
        self.get(account, nonce)?;
        let entry = self.change(*account, |queue| queue.entries.remove(&nonce))?;
        self.uncount(&entry);
        Some(entry)
    }

    /// Updates the indices after an entry has left its queue.
    fn uncount(&mut self, entry: &Entry) {
        self.known.remove(&entry.id);
        self.bytes -= entry.size;
        for &tag in &entry.tags {
            self.tags.remove(&(tag, entry.account(), entry.nonce()));
        }
    }

    /// Changes a queue and updates its rank.
    fn change<T>(&mut self, account: AccountId, change: impl FnOnce(&mut Queue) -> T) -> T {
        let queue = self.accounts.entry(account).or_default();

        if let Some(rank) = queue.rank {
            self.ranks.remove(&rank);
        }

        let result = change(queue);
        queue.rank = Rank::of(queue.next, queue.entries.values());
        match queue.rank {
            Some(rank) => drop(self.ranks.insert(rank)),
            None => drop(self.accounts.remove(&account)),
        }
        result
    }
}

/// Whether a transaction preempts the others of its signer, and could be in the next block (rule 9).
fn preempts(state: &dyn StateRead, entry: &Entry) -> bool {
    let body = &entry.transaction.body;
    hooks::preempts(state, body) && body.nonce == accounts::nonce(state, &body.signer)
}

/// The transactions for one block, best first. The block builder requests transactions one by one until the block is
/// full, so invalid transactions take up no room. If the builder refuses a transaction, the later transactions of that
/// account are skipped, because they would follow a nonce gap. Each account can therefore waste at most one attempt per
/// block.
pub struct Selection<'a> {
    pool: &'a Mempool,
    state: &'a dyn StateRead,
    height: u64,
    /// The next transaction of each account.
    next: BinaryHeap<Next>,
    /// The transaction that was last handed to the block builder.
    last: Option<Next>,
    /// The account and nonce of each transaction that became invalid, and the cause.
    stale: Vec<(AccountId, u64, Cause)>,
}

impl Selection<'_> {
    /// The transactions that became invalid, for [`Mempool::forget`].
    pub fn into_stale(self) -> Vec<(AccountId, u64)> {
        self.stale.into_iter().map(|(account, nonce, _)| (account, nonce)).collect()
    }

    /// The transactions that became invalid, for [`Mempool::discard`].
    pub(crate) fn into_causes(self) -> Vec<(AccountId, u64, Cause)> {
        self.stale
    }

    /// Whether a transaction must leave the pool if the block builder refuses it (rules 11 and 12).
    fn has_one_chance(&self, Entry { transaction, id, .. }: &Entry) -> bool {
        let call = &transaction.body.call;
        can_have_entries(call)
            || transaction.extrinsic().is_some()
                && is_free(self.state, call)
                && !self.pool.failing.contains(id)
    }
}

impl Waiting for Selection<'_> {
    fn next(&mut self, was_taken: bool, may_fit: &dyn Fn(&Transaction) -> bool) -> Option<Transaction> {
        // The account's next transaction is offered only if the block has taken the previous one.
        if let Some(Next { account, nonce, position, .. }) = self.last.take() {
            if was_taken {
                let following = |next| self.pool.next(&account, next, position.0 + 1, self.height);
                self.next.extend(nonce.checked_add(1).and_then(following));
            } else if self.pool.get(&account, nonce).is_some_and(|entry| self.has_one_chance(entry)) {
                self.stale.push((account, nonce, Cause::LeftOut));
            }
        }

        // Offer the best transaction that fits and is still valid.
        while let Some(next) = self.next.pop() {
            let Some(entry) = self.pool.get(&next.account, next.nonce) else { continue };
            if !may_fit(&entry.transaction) {
                continue;
            }

            match admit_verified(self.state, self.height, &entry.transaction) {
                Ok(()) | Err(InvalidTransaction::NonceAhead(_) | InvalidTransaction::NotYetValid(_)) => {
                    self.last = Some(next);
                    return Some(entry.transaction.clone());
                }
                Err(error) => self.stale.push((next.account, next.nonce, Cause::Invalid(error))),
            }
        }
        None
    }
}

#[cfg(test)]
mod tests;
