//! Transactions that wait for a block.
//!
//! Rules:
//! 1. Every waiting transaction has passed [`taonet_chain::admit_verified`] and has a valid signature.
//! 2. A block gets only the transactions that follow an account's next nonce without a gap, highest tip per byte first.
//!    Among equal tips, accounts take turns: the first transaction of every account goes before the second transaction
//!    of any, and the account that has waited longest goes first.
//! 3. The number of transactions, their bytes, and the number per account are limited. If the pool is full, the account
//!    with the lowest [`Rank`] loses its last transaction, unless the account of the new transaction would then rank
//!    lowest. So higher tips win, and one account with many transactions cannot keep out another account's first
//!    transaction.
//! 4. An account must have the TAO for all fees and tips of its waiting transactions together.
//! 5. A transaction replaces the waiting transaction with the same nonce if its tip is at least a tenth higher.
//! 6. A *free call* (a call without a fee) can be checked only when all earlier nonces of its account are used. So the
//!    pool accepts a free call after a nonce gap only if its signer is a neuron.
//! 7. A node that never proposes would not notice that a waiting transaction has become invalid, or that it never
//!    reached any proposer. So a nearly full pool checks some accounts again after each block ([`Mempool::recheck`]).
//! 8. Neurons cannot add a tip to their free calls, such as weights. So a full pool keeps one small free call of each
//!    neuron, however high the tips of others are. After such a call has missed two blocks, it goes before all
//!    transactions with tips; the call that has waited longest goes first.
//! 9. A *freeze* is a transaction that freezes its signer. It replaces all waiting transactions of that account, so a
//!    thief cannot block it by filling the account's queue. Only another freeze can replace it. The new freeze must not
//!    expire earlier, and needs a higher tip (rule 5). The same tip is enough if the new freeze never expires and the
//!    old one does.
//! 10. A tip costs nothing if no block takes its transaction. So an account ranks below the other accounts, whatever it
//!     tips, if a block is unlikely to take one of its transactions. That is the case if the transaction needs more
//!     than a third of a block's cost limit or execution gas, or expires soon after it arrives. A transaction that
//!     expires so soon cannot replace another transaction.
//! 11. The cost of some calls depends on how many state entries they touch ([`can_have_entries`]). The pool drops such
//!     a call if a block has room for it but refuses it. Otherwise an earlier transaction could make the call invalid
//!     in every block, and the call would stay in the pool without paying.

mod queue;

use crate::Error;
use queue::{Entry, Next, Queue, Rank};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, BinaryHeap},
};
use taonet_chain::{
    AccountId, Hash, InvalidTransaction, MAX_TRANSACTION_BYTES, Transaction, admit_verified,
    calls::can_have_entries,
    check_body, check_execution,
    execute::Waiting,
    fees,
    ledger::{accounts, neurons, params::settings, swaps},
    state::StateRead,
};
use taonet_subnets::amount::Tao;

/// The maximum number of waiting transactions: enough to fill the blocks of a few seconds.
pub const MAX_TRANSACTIONS: usize = 20_000;

/// The maximum number of bytes of waiting transactions: sixteen full blocks.
pub const MAX_BYTES: usize = 16 * 1024 * 1024;

/// The maximum number of waiting transactions of one account: enough for a burst.
pub const MAX_PER_ACCOUNT: usize = 64;

/// The maximum number of accounts that a nearly full mempool checks again after a block. This is more than the number
/// of accounts that fill the mempool if each has [`MAX_PER_ACCOUNT`] transactions.
const MAX_RECHECKED: usize = 320;

/// A full mempool keeps a neuron's free call (rule 8) only up to this cost, which is enough for the weights of a full
/// subnet.
const MAX_PROTECTED_COST: u64 = 1_000;

/// The maximum memory of a protected call, so that a few hundred of them cannot fill the mempool.
const MAX_PROTECTED_BYTES: usize = 8 * 1024;

/// For how many more blocks a transaction must be valid (rule 10), so that several proposers can take it.
const MIN_LIFETIME: u64 = 6;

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
        }
    }
}

impl Mempool {
    /// The number of waiting transactions.
    pub fn len(&self) -> usize {
        self.known.len()
    }

    /// Whether no transaction waits.
    pub fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// All waiting transactions, by account and nonce.
    pub fn transactions(&self) -> impl Iterator<Item = &Transaction> {
        self.accounts.values().flat_map(|queue| queue.entries.values()).map(|entry| &entry.transaction)
    }

    /// Whether the transaction with this hash waits.
    pub fn contains(&self, transaction: &Hash) -> bool {
        self.known.contains(transaction)
    }

    fn get(&self, account: &AccountId, nonce: u64) -> Option<&Entry> {
        self.accounts.get(account)?.entries.get(&nonce)
    }

    /// The nonce that a client should use next: the first nonce that neither a block nor a waiting transaction has
    /// used.
    pub fn next_nonce(&self, state: &dyn StateRead, account: &AccountId) -> u64 {
        let mut nonce = accounts::nonce(state, account);
        while self.get(account, nonce).is_some() {
            nonce += 1;
        }
        nonce
    }

    /// Whether the block at `height` could include any of the transactions.
    pub fn has_ready(&self, state: &dyn StateRead, height: u64) -> bool {
        let is_valid = |entry: &Entry| admit_verified(state, height, &entry.transaction).is_ok();
        self.accounts
            .iter()
            .any(|(account, queue)| queue.entries.get(&accounts::nonce(state, account)).is_some_and(is_valid))
    }

    /// Adds a transaction for the block at `height` or a later block. `state` is the state before `height`. The
    /// signature is checked after all cheaper checks.
    pub fn insert(
        &mut self,
        state: &dyn StateRead,
        height: u64,
        transaction: Transaction,
    ) -> Result<Hash, Error> {
        self.insert_with(state, height, transaction, &|_| false)
    }

    /// [`Mempool::insert`], which skips the signature if `is_checked` knows the id of the transaction.
    pub(crate) fn insert_with(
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
        check_body(state, height, &entry.transaction).map_err(Error::Invalid)?;
        self.check_gap(state, &entry)?;
        let (body, replaced) = (&entry.transaction.body, self.get(&entry.account(), entry.nonce()));
        let lasts = body.valid_until >= height.saturating_add(MIN_LIFETIME);
        if !lasts && replaced.is_some() {
            return Err(Error::AccountFull);
        }
        let is_freezing = lasts && freezes(state, &entry);
        self.check_account(state, &entry, is_freezing)?;
        let (settings, gas) =
            (settings(state), entry.transaction.ethereum().map_or(0, |(one, _)| one.gas_limit));
        entry.will_pay =
            lasts && body.cost() <= settings.limits.block_cost / 3 && gas <= settings.execution_gas() / 3;
        entry.is_protected = body.call.is_free()
            && body.cost() <= MAX_PROTECTED_COST
            && entry.size <= MAX_PROTECTED_BYTES
            && !neurons::registrations(state, &body.signer).is_empty();
        entry.arrived = height;
        let others = self.accounts.get(&entry.account()).filter(|_| is_freezing);
        let others: Vec<u64> = others.into_iter().flat_map(|queue| queue.entries.keys().copied()).collect();
        if others.is_empty() {
            self.check_room(state, &entry)?;
        }
        if !is_checked(&entry.id) && !entry.transaction.verify() {
            return Err(Error::Invalid(InvalidTransaction::BadSignature));
        }
        check_execution(state, height, &entry.transaction.body).map_err(Error::Invalid)?;
        let id = entry.id;
        let mut removed: Vec<_> =
            others.into_iter().filter_map(|nonce| self.remove(&entry.account(), nonce)).collect();
        removed.extend(self.put(state, entry));
        while self.len() > self.max_count || self.bytes > self.max_bytes {
            let Some(lowest) = self.ranks.first() else { break };
            let (account, nonce) = (lowest.account, lowest.last_nonce);
            removed.extend(self.remove(&account, nonce));
        }
        if self.known.contains(&id) {
            return Ok(id);
        }
        // Removing everything that ranks lower did not make enough room, so the removed transactions are put back.
        for entry in removed.into_iter().filter(|entry| entry.id != id) {
            self.put(state, entry);
        }
        Err(Error::MempoolFull)
    }

    /// The transactions for the block at `height`, best first.
    pub fn offer<'a>(&'a self, state: &'a dyn StateRead, height: u64) -> Selection<'a> {
        let next = |account| self.next(account, accounts::nonce(state, account), 0, height);
        let next = self.accounts.keys().filter_map(next).collect();
        Selection { pool: self, state, height, next, last: None, stale: Vec::new() }
    }

    fn next(&self, account: &AccountId, nonce: u64, position: u64, height: u64) -> Option<Next> {
        let queue = self.accounts.get(account)?;
        let Entry { tip_per_kib, is_protected, arrived, .. } = *queue.entries.get(&nonce)?;
        let since = arrived.max(queue.settled);
        let overdue =
            if is_protected && position == 0 { height.saturating_sub(since).saturating_sub(1) } else { 0 };
        // Waiting since this height and since the previous height count as equal. Which of the two a new transaction
        // gets depends only on how early this node committed the last block.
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

    /// Removes the transactions whose nonces a block has used, and those that are not valid at `height` any more.
    pub fn settle<'t>(&mut self, settled: impl IntoIterator<Item = &'t Transaction>, height: u64) {
        // The nonces of an account ascend in a block, so the map keeps the highest nonce.
        let last: BTreeMap<_, _> = settled.into_iter().map(|one| (one.body.signer, one.body.nonce)).collect();
        for (account, nonce) in last {
            let used: Vec<_> = self.change(account, |queue| {
                queue.next = queue.next.max(nonce.saturating_add(1));
                queue.settled = height;
                queue.entries.extract_if(..=nonce, |_, _| true).collect()
            });
            for (_, entry) in used {
                self.known.remove(&entry.id);
                self.bytes -= entry.size;
            }
        }
        if self.first_expiry < height {
            let waiting = self.transactions().map(|transaction| &transaction.body);
            let expired = waiting.filter(|body| body.valid_until < height);
            let expired = expired.map(|body| (body.signer, body.nonce)).collect();
            self.forget(expired);
            let left = self.transactions().map(|transaction| transaction.body.valid_until);
            self.first_expiry = left.min().unwrap_or(u64::MAX);
        }
    }

    /// If the pool is nearly full, takes the least recently checked accounts and checks the first transaction of each.
    /// Removes the invalid transactions. That leaves a nonce gap, so their accounts then rank lowest. Returns the valid
    /// transactions, which the replica broadcasts again.
    pub fn recheck(&mut self, state: &dyn StateRead, height: u64) -> Vec<Transaction> {
        let mut valid = Vec::new();
        if self.len() < self.max_count - self.max_count / 8
            && self.bytes < self.max_bytes - self.max_bytes / 8
        {
            return valid;
        }
        let ready = self.accounts.iter().filter(|(_, queue)| queue.entries.contains_key(&queue.next));
        let mut ready: Vec<_> = ready.map(|(account, queue)| (queue.checked, *account, queue.next)).collect();
        ready.sort_unstable();
        for (_, account, nonce) in ready.into_iter().take(MAX_RECHECKED) {
            self.change(account, |queue| queue.checked = height);
            match self.get(&account, nonce).map(|entry| &entry.transaction) {
                Some(first) if admit_verified(state, height, first).is_ok() => valid.push(first.clone()),
                _ => drop(self.remove(&account, nonce)),
            }
        }
        valid
    }

    /// Refuses a free call after a nonce gap, unless its signer is a neuron (rule 6).
    fn check_gap(&self, state: &dyn StateRead, entry: &Entry) -> Result<(), Error> {
        if entry.transaction.body.call.is_free() {
            let next = self.next_nonce(state, &entry.account());
            if entry.nonce() > next && neurons::registrations(state, &entry.account()).is_empty() {
                return Err(Error::Invalid(InvalidTransaction::NonceAhead(next)));
            }
        }
        Ok(())
    }

    /// Whether the account may have this transaction waiting, and has the TAO for the fees of all its waiting
    /// transactions.
    fn check_account(&self, state: &dyn StateRead, entry: &Entry, is_freezing: bool) -> Result<(), Error> {
        let Some(queue) = self.accounts.get(&entry.account()) else { return Ok(()) };
        let has_place = match queue.entries.get(&entry.nonce()) {
            Some(replaced)
                if freezes(state, replaced) && !(is_freezing && entry.is_better_freeze(replaced)) =>
            {
                false
            }
            _ if is_freezing => return Ok(()),
            Some(replaced) => entry.outbids(replaced),
            None => queue.entries.len() < MAX_PER_ACCOUNT,
        };
        if !has_place {
            return Err(Error::AccountFull);
        }
        let (settings, balance) = (settings(state), accounts::balance(state, &entry.account()));
        let others = queue.entries.values().filter(|other| other.nonce() != entry.nonce());
        let needed = others.chain([entry]).fold(Tao::ZERO, |sum, entry| {
            sum.saturating_add(fees::fee_in_tao(&settings, &entry.transaction.body))
        });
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
        self.bytes += entry.size;
        self.first_expiry = self.first_expiry.min(entry.transaction.body.valid_until);
        self.change(account, |queue| queue.insert(entry, accounts::nonce(state, &account)));
        replaced
    }

    fn remove(&mut self, account: &AccountId, nonce: u64) -> Option<Entry> {
        self.get(account, nonce)?;
        let entry = self.change(*account, |queue| queue.entries.remove(&nonce))?;
        self.known.remove(&entry.id);
        self.bytes -= entry.size;
        Some(entry)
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

/// Whether a transaction would freeze its signer in the next block (rule 9).
fn freezes(state: &dyn StateRead, entry: &Entry) -> bool {
    let body = &entry.transaction.body;
    swaps::freezes_signer(state, &body.signer, &body.call)
        && body.nonce == accounts::nonce(state, &body.signer)
}

/// The transactions for one block, best first. The block asks for one transaction after another until it is full, so
/// transactions that turn out to be invalid take no room. If the block refuses a transaction, the selection skips the
/// later ones of that account, because they need its nonce. So an account can waste at most one attempt per block,
/// however many of its transactions wait.
pub struct Selection<'a> {
    pool: &'a Mempool,
    state: &'a dyn StateRead,
    height: u64,
    /// The next transaction of each account.
    next: BinaryHeap<Next>,
    /// The transaction that the block got last.
    last: Option<Next>,
    /// The account and nonce of each transaction that became invalid.
    stale: Vec<(AccountId, u64)>,
}

impl Selection<'_> {
    /// The transactions that became invalid, for [`Mempool::forget`].
    pub fn into_stale(self) -> Vec<(AccountId, u64)> {
        self.stale
    }
}

impl Waiting for Selection<'_> {
    fn next(&mut self, was_taken: bool, may_fit: &dyn Fn(&Transaction) -> bool) -> Option<Transaction> {
        if let Some(Next { account, nonce, position, .. }) = self.last.take() {
            let has_entries = |entry: &Entry| can_have_entries(&entry.transaction.body.call);
            if was_taken {
                let following = |next| self.pool.next(&account, next, position.0 + 1, self.height);
                self.next.extend(nonce.checked_add(1).and_then(following));
            } else if self.pool.get(&account, nonce).is_some_and(has_entries) {
                self.stale.push((account, nonce));
            }
        }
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
                Err(_) => self.stale.push((next.account, next.nonce)),
            }
        }
        None
    }
}

#[cfg(test)]
mod tests;
