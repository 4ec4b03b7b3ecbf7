//! The waiting transactions of one account, and their rank in a full mempool.

use std::{cmp::Reverse, collections::BTreeMap};
use taonet_chain::{AccountId, Hash, Transaction};

/// A waiting transaction.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) transaction: Transaction,
    pub(super) id: Hash,
    /// The bytes that the transaction takes in memory.
    pub(super) size: usize,
    /// The tip in RAO per 1,024 bytes. It counts as 0 for free calls: validators have no TAO for tips, so other free
    /// calls must not get ahead of theirs by tipping.
    pub(super) tip_per_kib: u64,
    /// Whether it is a small free call of a neuron, which a full pool keeps (rule 8 of the mempool).
    pub(super) is_protected: bool,
    /// Whether a block with enough room would take the transaction before it expires, so that its tip is really paid.
    pub(super) will_pay: bool,
    /// The height at which it arrived.
    pub(super) arrived: u64,
}

impl Entry {
    pub(super) fn new(transaction: Transaction) -> Entry {
        let (id, size) = (transaction.id(), transaction.size() + transaction.body.call.extra_memory());
        let tip = if transaction.body.call.is_free() { 0 } else { transaction.body.tip.units() };
        let tip_per_kib = tip.saturating_mul(1_024).checked_div(size as u64).unwrap_or(0);
        Entry { transaction, id, size, tip_per_kib, is_protected: false, will_pay: false, arrived: 0 }
    }

    pub(super) fn account(&self) -> AccountId {
        self.transaction.body.signer
    }

    pub(super) fn nonce(&self) -> u64 {
        self.transaction.body.nonce
    }

    /// Whether this freeze replaces the freeze `old` (rule 9 of the mempool).
    pub(super) fn is_better_freeze(&self, old: &Entry) -> bool {
        let (new, waiting) = (&self.transaction.body, &old.transaction.body);
        if new.valid_until == u64::MAX && waiting.valid_until < u64::MAX {
            return new.tip >= waiting.tip;
        }
        new.valid_until >= waiting.valid_until && self.outbids(old)
    }

    /// Whether its tip is at least a tenth and at least one RAO higher than that of `old`.
    pub(super) fn outbids(&self, old: &Entry) -> bool {
        let (tip, old) = (self.transaction.body.tip.units(), old.transaction.body.tip.units());
        tip > old && tip - old >= old / 10
    }
}

/// The value of an account's waiting transactions. In a full pool, the account with the lowest rank loses its last
/// transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// Whether no nonce is missing. Transactions after a gap cannot enter a block, so their tips cost nothing.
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
    /// The rank of an account with these waiting transactions and this next nonce; `None` if nothing waits.
    pub(super) fn of<'a>(next: u64, waiting: impl Iterator<Item = &'a Entry> + Clone) -> Option<Rank> {
        let last = waiting.clone().max_by_key(|entry| entry.nonce())?;
        let tip_per_kib = waiting.clone().map(|entry| entry.tip_per_kib).min()?;
        let will_pay = waiting.clone().all(|entry| entry.will_pay);
        let (count, account, last_nonce) = (waiting.count(), last.account(), last.nonce());
        // The queue has no used nonces, so counting is enough to find a gap.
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

    /// Whether this account's last transaction is removed to make room for a new transaction, whose account would then
    /// have the rank `other`. With equal tips, this happens only if this account keeps at least as many transactions as
    /// the other account.
    pub(super) fn gives_way_to(&self, other: &Rank) -> bool {
        let value =
            |rank: &Rank| (rank.is_gapless, rank.is_protected, rank.will_pay, rank.tip_per_kib, rank.count);
        self.account != other.account && value(self) < value(other)
    }
}

/// A transaction that a block could take next; the greatest is the best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Next {
    /// For a neuron's free call that goes before all tips (rule 8 of the mempool), the number of blocks by which it is
    /// overdue. For all other transactions, 0.
    pub(super) overdue: u64,
    pub(super) tip_per_kib: u64,
    /// How many transactions of its account come before it.
    pub(super) position: Reverse<u64>,
    /// The later of two heights: when the transaction arrived, and the height after its account's last executed
    /// transaction.
    pub(super) waits_since: Reverse<u64>,
    pub(super) account: AccountId,
    pub(super) nonce: u64,
}

/// The waiting transactions of one account.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    /// By nonce.
    pub(super) entries: BTreeMap<u64, Entry>,
    /// The account's next nonce, as far as the pool knows.
    pub(super) next: u64,
    /// The height at which the pool last rechecked the first transaction; 0 if it never did.
    pub(super) checked: u64,
    /// The height after the last block with a transaction of the account; 0 if unknown.
    pub(super) settled: u64,
    /// Its rank after the last change; `None` if nothing waits.
    pub(super) rank: Option<Rank>,
}

impl Queue {
    /// Adds a transaction of an account whose next nonce is `next`.
    pub(super) fn insert(&mut self, entry: Entry, next: u64) {
        self.next = self.next.max(next);
        self.entries.insert(entry.nonce(), entry);
    }
}
