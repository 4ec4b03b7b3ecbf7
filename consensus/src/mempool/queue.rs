//! The waiting transactions of one account, and their rank in a full mempool.
//!
//! The pool uses two orders. `Rank` says which account loses a transaction when the pool is full, and `Next` says which
//! transaction enters a block first. Both derive `Ord`, so the order of their fields is the policy.
//!
//! `Mempool::change` computes a queue's rank anew after every change. An `Entry` is incomplete until `classify` has
//! run, which the pool puts off until the cheapest checks have passed.

use std::{cmp::Reverse, collections::BTreeMap};
use taonet_chain::{
    AccountId, Hash, Transaction,
    calls::payer,
    fees,
    hooks::{self, Tag},
    ledger::{neurons, params::settings},
    state::StateRead,
};
use taonet_subnets::amount::Tao;

/// The maximum cost of a protected call (rule 8 of the mempool). This is enough to set weights for all neurons of a
/// full subnet.
pub(super) const MAX_PROTECTED_COST: u64 = 1_000;

/// The maximum size of a protected call in memory. The limit prevents a few hundred such calls from filling the pool.
pub(super) const MAX_PROTECTED_BYTES: usize = 8 * 1024;

/// A transaction *expires soon* (rule 10 of the mempool) if it has fewer than `MIN_LIFETIME` blocks left. The value is
/// large enough that several proposers get a chance to include the transaction.
const MIN_LIFETIME: u64 = 6;

/// A waiting transaction.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) transaction: Transaction,
    pub(super) id: Hash,
    /// The bytes that the transaction takes in memory.
    pub(super) size: usize,
    /// The tip in RAO, or 0 if it buys nothing (rule 14 of the mempool).
    pub(super) bid: u64,
    /// The bid per 1,024 bytes. Always 0 for free calls (calls without a fee). Validators set weights with free
    /// calls and have no TAO for tips. If tips counted, others could outbid them.
    pub(super) tip_per_kib: u64,
    /// Whether this is a neuron's small free call, which is protected from eviction.
    pub(super) is_protected: bool,
    /// Whether the transaction is likely to enter a block and really pay its tip.
    pub(super) will_pay: bool,
    /// Who pays for it, and the TAO that this takes. Both are kept, because each new transaction adds up its queue.
    pub(super) payer: AccountId,
    pub(super) fee: Tao,
    /// The height at which it arrived.
    pub(super) arrived: u64,
    /// What it uses up, such as a hotkey's next commit of weights. Two waiting transactions may not have the same tag.
    pub(super) tags: Vec<Tag>,
}

impl Entry {
    pub(super) fn new(transaction: Transaction) -> Entry {
        let id = transaction.id();
        let size = transaction.size() + transaction.body.call.extra_memory();
        let tip = if transaction.body.call.is_free() { 0 } else { transaction.body.tip.units() };
        let tip_per_kib = tip.saturating_mul(1_024).checked_div(size as u64).unwrap_or(0);

        Entry {
            payer: transaction.body.signer,
            fee: Tao::ZERO,
            bid: transaction.body.tip.units(),
            transaction,
            id,
            size,
            tip_per_kib,
            is_protected: false,
            will_pay: false,
            arrived: 0,
            tags: Vec::new(),
        }
    }

    /// Fills in the payer and the fee, and ignores a tip that buys nothing.
    pub(super) fn price(&mut self, state: &dyn StateRead) {
        let body = &self.transaction.body;
        let settings = settings(state);

        self.payer = *payer(state, body);
        self.fee = fees::fee_in_tao(&settings, body).min(fees::due(state, &settings, body));

        if !hooks::tip_counts(state, &self.transaction) {
            self.bid = 0;
            self.tip_per_kib = 0;
        }
    }

    /// Fills in what else depends on the state, for an arrival at `height`.
    pub(super) fn classify(&mut self, state: &dyn StateRead, height: u64) {
        let body = &self.transaction.body;
        let settings = settings(state);

        self.is_protected = body.call.is_free()
            && body.cost() <= MAX_PROTECTED_COST
            && self.size <= MAX_PROTECTED_BYTES
            && !neurons::registrations(state, &body.signer).is_empty();
        self.will_pay = self.lasts(height)
            && body.cost() <= settings.limits.block_cost / 3
            && !hooks::is_heavy(&settings, &self.transaction);
        self.arrived = height;
        self.tags = hooks::tags(state, &self.transaction);
    }

    /// Whether it has at least [`MIN_LIFETIME`] blocks left at `height`.
    pub(super) fn lasts(&self, height: u64) -> bool {
        self.transaction.body.valid_until >= height.saturating_add(MIN_LIFETIME)
    }

    pub(super) fn account(&self) -> AccountId {
        self.transaction.body.signer
    }

    pub(super) fn nonce(&self) -> u64 {
        self.transaction.body.nonce
    }

    /// Whether `self` may replace `old`, given that both are preempting transactions (see [`crate::mempool`]).
    pub(super) fn outranks(&self, old: &Entry) -> bool {
        let new = &self.transaction.body;
        let waiting = &old.transaction.body;

        // A transaction that never expires may replace one that does, without a higher tip.
        if new.valid_until == u64::MAX && waiting.valid_until < u64::MAX {
            return self.bid >= old.bid;
        }
        new.valid_until >= waiting.valid_until && self.outbids(old)
    }

    /// Whether this entry's bid exceeds that of `old` by at least 10 %, and by at least one RAO.
    pub(super) fn outbids(&self, old: &Entry) -> bool {
        self.bid > old.bid && self.bid - old.bid >= old.bid / 10
    }
}

/// The priority of an account in a full pool. The pool evicts the last transaction of the lowest-ranked account. Ranks
/// are compared field by field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// Whether the account's waiting nonces are consecutive, starting at its next nonce. Transactions after a gap
    /// cannot enter a block, so their tips would never be paid.
    is_gapless: bool,
    /// Whether the account's only transaction is a small free call of a neuron.
    is_protected: bool,
    /// Whether [`Entry::will_pay`] holds for all of the account's transactions.
    will_pay: bool,
    /// The lowest tip among the account's transactions. A high tip on a later transaction does not count, because the
    /// earlier ones must enter a block first.
    tip_per_kib: u64,
    /// If everything else is equal, the account with the most transactions ranks lowest.
    count: Reverse<usize>,
    pub(super) account: AccountId,
    pub(super) last_nonce: u64,
}

impl Rank {
    /// The rank of an account with these waiting transactions and this next nonce; `None` if `waiting` is empty.
    pub(super) fn of<'a>(next: u64, waiting: impl Iterator<Item = &'a Entry> + Clone) -> Option<Rank> {
        let mut last = waiting.clone().next()?;
        let mut tip_per_kib = u64::MAX;
        let mut will_pay = true;
        let mut count = 0;
        for entry in waiting {
            if entry.nonce() > last.nonce() {
                last = entry;
            }
            tip_per_kib = tip_per_kib.min(entry.tip_per_kib);
            will_pay &= entry.will_pay;
            count += 1;
        }

        let account = last.account();
        let last_nonce = last.nonce();

        // All nonces in the queue are at least `next`. So there is no gap if the queue has `last_nonce - next + 1`
        // entries.
        let is_gapless =
            last_nonce.checked_sub(next).is_some_and(|gap| gap.saturating_add(1) == count as u64);
        let is_protected = count == 1 && last.is_protected;

        Some(Rank {
            is_gapless,
            is_protected,
            will_pay,
            tip_per_kib,
            count: Reverse(count),
            account,
            last_nonce,
        })
    }

    /// Whether this account's last transaction should be evicted for a new transaction. `other` is the rank that the
    /// new transaction's account would have. If the tips and flags are equal, the transaction is evicted only if this
    /// account has more transactions than the other account would have.
    pub(super) fn gives_way_to(&self, other: &Rank) -> bool {
        let value =
            |rank: &Rank| (rank.is_gapless, rank.is_protected, rank.will_pay, rank.tip_per_kib, rank.count);
        self.account != other.account && value(self) < value(other)
    }
}

/// A candidate for the next transaction of a block. The candidate that compares greatest is taken first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Next {
    /// The number of blocks by which a protected call is overdue; 0 for all other transactions.
    pub(super) overdue: u64,
    pub(super) tip_per_kib: u64,
    /// The number of earlier transactions of the same account in this block.
    pub(super) position: Reverse<u64>,
    /// The height at which the transaction began to wait: `max(Entry::arrived, Queue::settled)`.
    pub(super) waits_since: Reverse<u64>,
    pub(super) account: AccountId,
    pub(super) nonce: u64,
}

/// The waiting transactions of one account.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    /// The transactions, by nonce.
    pub(super) entries: BTreeMap<u64, Entry>,
    /// The account's next nonce, as far as the pool knows.
    pub(super) next: u64,
    /// The height at which the pool last rechecked the first transaction; 0 if it never did.
    pub(super) checked: u64,
    /// The height of the last block that included one of the account's transactions, plus one; 0 if unknown.
    pub(super) settled: u64,
    /// The account's rank after the last change; `None` if the queue is empty.
    pub(super) rank: Option<Rank>,
}

impl Queue {
    /// Adds a transaction of an account whose next nonce is `next`.
    pub(super) fn insert(&mut self, entry: Entry, next: u64) {
        self.next = self.next.max(next);
        self.entries.insert(entry.nonce(), entry);
    }
}
