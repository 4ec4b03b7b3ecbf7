//! A block while it is being executed.
//!
//! Limits:
//! 1. A block has a limit on bytes and a limit on *cost*, a measure of work. The *base cost* of a transaction is
//!    `max(cost of its call, cost of its bytes)`. Some calls also pay an *entry cost* for the state entries that they
//!    touch ([`crate::fees::cost_of_entries`]).
//! 2. Calls without a fee can use at most half of a block, so that transactions with a fee always have the other half.
//! 3. Only the base cost decides whether a transaction fits into the block. Computing the entry cost takes time, and
//!    nobody would pay for that time if the transaction were then left out. As a result, the entry cost of the last
//!    transaction can take the block over its cost limit. The total always stays below twice the limit.
//! 4. Some transactions pay their fee out of a stake. One trade can lower the alpha price so far that thousands of
//!    these transactions can no longer pay. Checking and rejecting them takes time and earns no fee. So each check is
//!    assigned a cost ([`calls::cost_of_fee_check`]), and the total is capped at `block_cost`. Once the cap is reached,
//!    the proposer skips every transaction whose fee might have to come from a stake.
//! 5. An extension that runs transactions itself can have a further limit, its [`Budget`].
//! 6. Only a few calls without a fee may fail in a block ([`FreeFailures`]).

use super::{MAX_EVIDENCE, Outcome, Replay, Waiting};
use crate::{
    Error,
    admit::{self, InvalidTransaction},
    block::{BlockContext, Receipt},
    calls,
    crypto::Hash,
    error::CallError,
    event::Event,
    extensions::{
        hooks::{self, Budget, FreeFailures},
        restrictions,
    },
    fees,
    ledger::{
        accounts, authorities,
        epochs::EpochFunction,
        params::{self, Limits, Settings},
    },
    state::{Overlay, StateRead, movements::Movement, tree::Tree},
    step::{self, StepObserver},
    transaction::{Body, MAX_TRANSACTION_BYTES, Transaction},
    vote::{Evidence, Network},
};
use std::cell::Cell;
use taonet_subnets::amount::Tao;

pub(super) struct Run<'a> {
    network: &'a Network,
    state: Overlay<'a>,
    pub(super) settings: Settings,
    block: BlockContext,
    timestamp_ms: u64,
    events: Vec<Event>,
    receipts: Vec<Receipt>,
    room: BlockSpace,
    /// What the proposer has spent so far on checking whether stakes can pay fees (limit 4).
    fee_checks: Cell<u64>,
    failures: FreeFailures,
}

impl<'a> Run<'a> {
    pub(super) fn start(
        network: &'a Network,
        state: &'a dyn StateRead,
        block: BlockContext,
        timestamp_ms: u64,
    ) -> Run<'a> {
        let mut state = Overlay::new(state);
        // Check for a missed slot before processing evidence. The check needs the authority set of this height, and
        // evidence can remove an authority from the stored set.
        let missed = authorities::note_proposer(&mut state, &network.genesis, &block);
        let settings = params::settings(&state);
        let room = BlockSpace {
            limits: settings.limits,
            all: Used::default(),
            free: Used::default(),
            budget: Budget::new(&settings),
        };
        Run {
            network,
            state,
            settings,
            block,
            timestamp_ms,
            events: missed.into_iter().collect(),
            receipts: Vec::new(),
            room,
            fee_checks: Cell::new(0),
            failures: FreeFailures::default(),
        }
    }

    /// Records the movements of TAO from now on.
    pub(super) fn recording(self) -> Run<'a> {
        Run { state: self.state.recording(true), ..self }
    }

    pub(super) fn into_movements(mut self) -> Vec<Movement> {
        self.state.take_movements()
    }

    pub(super) fn step(&mut self) {
        self.step_observed(&crate::ledger::epochs::run, &mut ());
    }

    pub(super) fn step_observed(&mut self, epoch: &EpochFunction<'_>, observer: &mut dyn StepObserver) {
        let window = self.settings.limits.evidence_window;
        self.events.extend(authorities::end_era(&mut self.state, self.block.number, window));
        self.events.extend(step::step_observed(&mut self.state, &self.block, epoch, observer));
        self.events.extend(step::open_commitments(&mut self.state, self.block.number, self.timestamp_ms));
        self.state.record([Movement::EndOfPart]);
    }

    pub(super) fn into_replay(self) -> Replay {
        Replay { changes: self.state.into_changes(), receipts: self.receipts, events: self.events }
    }

    pub(super) fn finish(self, tree: &Tree) -> Outcome {
        let authorities = authorities::authorities(&self.state);
        let changes = self.state.into_changes();
        let delta = tree.preview(&changes);
        let root = tree.root_with(&delta);
        Outcome { root, changes, delta, receipts: self.receipts, events: self.events, authorities }
    }

    pub(super) fn keep_evidence(&mut self, all: Vec<Evidence>) -> Vec<Evidence> {
        all.into_iter().filter(|evidence| self.evidence(evidence)).take(MAX_EVIDENCE).collect()
    }

    pub(super) fn all_evidence(&mut self, all: &[Evidence]) -> Result<(), Error> {
        if all.len() > MAX_EVIDENCE {
            return Err(Error::BlockTooLarge);
        }
        match all.iter().position(|evidence| !self.evidence(evidence)) {
            Some(index) => Err(Error::Evidence(index)),
            None => Ok(()),
        }
    }

    /// Punishes the accused if the evidence is valid; otherwise changes nothing.
    fn evidence(&mut self, evidence: &Evidence) -> bool {
        let limits = self.settings.limits;
        let (window, number) = (limits.evidence_window, self.block.number);
        let is_valid = authorities::is_punishable(&self.state, self.network, window, number, evidence);
        if is_valid {
            self.events.push(authorities::punish(&mut self.state, &self.block, &limits, evidence));
        }
        is_valid
    }

    /// Executes the transactions in `first`, and then those from `waiting` until the block is nearly full. Returns the
    /// transactions that enter the block. Invalid transactions are left out and take no room.
    pub(super) fn keep_transactions(
        &mut self,
        first: Vec<Transaction>,
        waiting: &mut dyn Waiting,
    ) -> Vec<Transaction> {
        let mut kept: Vec<Transaction> = Vec::new();
        kept.extend(first.into_iter().filter(|transaction| self.try_transaction(transaction)));
        let mut was_taken = true;
        // Once the block is nearly full, the loop stops at the first transaction that cannot be included.
        while let Some(transaction) = waiting.next(was_taken, &|next| {
            (self.room.is_nearly_full() || self.room.after(&self.state, next).is_some())
                && self.may_check_fee(&next.body)
        }) {
            was_taken = self.try_transaction(&transaction);
            if was_taken {
                kept.push(transaction);
            } else if self.room.is_nearly_full() {
                break;
            }
        }
        kept
    }

    /// Whether the proposer can afford to check the fee of a waiting transaction (limit 4). Always true if the fee is
    /// certain to be paid in TAO.
    fn may_check_fee(&self, body: &Body) -> bool {
        if fees::surely_pays_in_tao(&self.state, &self.settings, body) {
            return true;
        }
        let has_time = || self.fee_checks.get() <= self.settings.limits.block_cost;
        if has_time() {
            self.fee_checks.update(|sum| sum.saturating_add(calls::cost_of_fee_check(&self.state, body)));
        }
        has_time()
    }

    /// Executes a transaction if it is valid and fits into the block. Returns whether the transaction was executed.
    fn try_transaction(&mut self, transaction: &Transaction) -> bool {
        self.room
            .after(&self.state, transaction)
            .is_some_and(|room| self.transaction(transaction, transaction.id(), room).is_ok())
    }

    /// Executes all transactions, given with their ids. `is_checked` returns whether the signature of a transaction is
    /// known to be valid.
    pub(super) fn all_transactions(
        &mut self,
        all: &[Transaction],
        ids: &[Hash],
        is_checked: &dyn Fn(&Hash) -> bool,
    ) -> Result<(), Error> {
        for (index, (transaction, id)) in all.iter().zip(ids).enumerate() {
            if !is_checked(id) && !transaction.verify() {
                return Err(Error::Transaction(index, InvalidTransaction::BadSignature));
            }
            let room = self.room.after(&self.state, transaction).ok_or(Error::BlockTooLarge)?;
            self.transaction(transaction, *id, room).map_err(|error| Error::Transaction(index, error))?;
        }
        Ok(())
    }

    /// Executes a transaction that fits and whose signature is valid. An invalid transaction changes nothing. If the
    /// call fails, the transaction only pays its fee and uses up its nonce. `room` is the block's space after adding
    /// the transaction's size and base cost.
    fn transaction(
        &mut self,
        transaction: &Transaction,
        id: Hash,
        room: BlockSpace,
    ) -> Result<(), InvalidTransaction> {
        let body = &transaction.body;
        hooks::check_transaction(&self.state, self.block.number, transaction)?;
        let fee = admit::check(&self.state, self.block.number, body, 0)?;
        let now = (self.block, self.timestamp_ms);
        if let Some(ran) = hooks::run(&mut self.state, now, &mut self.room.budget, transaction, fee)? {
            self.room.all = self.room.all.with(transaction.size() as u64, ran.cost);
            self.record(id, ran.result, ran.fee, ran.events);
            return Ok(());
        }
        let entries = fees::cost_of_entries(&self.state, &self.block, body);
        let needed = fees::with_entries(&self.state, body, fee, entries);
        let (block, must_succeed) = (self.block, admit::must_succeed(&self.state, body));
        let (fee, of_fee, result) = self.state.attempt(|state| {
            accounts::count_transaction(state, &body.signer);
            let (paid, of_fee) = fees::pay(state, &block, body, needed)
                .map_err(|balance| InvalidTransaction::CannotPayFee { needed, balance })?;
            state.record([Movement::EndOfFee]);
            let result = match entries.error {
                Some(error) => Err(error),
                None => calls::check_price_signed(state, body)
                    .and_then(|()| hooks::dispatch(state, &block, transaction, self.receipts.len())),
            };
            if must_succeed && self.failures.take(state, block.number, transaction, &result) {
                return Ok((paid, of_fee, result));
            }
            let result = result
                .and_then(|events| restrictions::check_outcome(state, &body.call, &events).map(|()| events));
            match result {
                Err(error) if must_succeed && entries.units == 0 => {
                    return Err(InvalidTransaction::Call(error));
                }
                // Normally a failed `must_succeed` call is left out of the block. But here the node has already counted
                // the call's state entries, so the call is included and the signer pays for that work.
                Err(_) if must_succeed => restrictions::count_failure(state, block.number, &body.signer),
                _ => {}
            }
            Ok((paid, of_fee, result))
        })?;
        let (result, events) = match result {
            Ok(events) => (Ok(()), events),
            Err(error) => (Err(error), Vec::new()),
        };
        self.room = BlockSpace { all: room.all.with(0, entries.units), ..room };
        self.record(id, result, fee, of_fee.into_iter().chain(events));
        Ok(())
    }

    fn record(
        &mut self,
        transaction: Hash,
        result: Result<(), CallError>,
        fee: Tao,
        events: impl IntoIterator<Item = Event>,
    ) {
        let first_event = u32::try_from(self.events.len()).unwrap_or(u32::MAX);
        self.events.extend(events);
        let end = u32::try_from(self.events.len()).unwrap_or(u32::MAX);
        let event_count = end.saturating_sub(first_event);
        self.receipts.push(Receipt { transaction, result, fee, first_event, event_count });
        self.state.record([Movement::EndOfPart]);
    }
}

/// Tracks how much of a block's capacity its transactions have used.
#[derive(Clone, Copy, Debug)]
struct BlockSpace {
    limits: Limits,
    all: Used,
    free: Used,
    budget: Budget,
}

#[derive(Clone, Copy, Debug, Default)]
struct Used {
    bytes: u64,
    cost: u64,
}

impl Used {
    fn with(self, bytes: u64, cost: u64) -> Used {
        Used { bytes: self.bytes.saturating_add(bytes), cost: self.cost.saturating_add(cost) }
    }

    /// Whether bytes and cost are within the limits divided by `divisor`.
    fn fits(self, limits: &Limits, divisor: u64) -> bool {
        self.bytes <= limits.block_bytes / divisor && self.cost <= limits.block_cost / divisor
    }
}

impl BlockSpace {
    /// The block's space after adding a transaction, without the transaction's entry cost; `None` if the transaction
    /// does not fit.
    fn after(&self, state: &dyn StateRead, transaction: &Transaction) -> Option<BlockSpace> {
        let (size, cost) = (transaction.size(), transaction.body.cost());
        let all = self.all.with(size as u64, cost);
        let free = match calls::is_free(state, &transaction.body.call) {
            true => self.free.with(size as u64, cost),
            false => self.free,
        };
        let fits = size <= MAX_TRANSACTION_BYTES
            && self.budget.covers(transaction)
            && all.fits(&self.limits, 1)
            && free.fits(&self.limits, 2);
        fits.then_some(BlockSpace { all, free, ..*self })
    }

    /// Whether the block has used more than 98% of its byte limit or of its cost limit. It is then not worth looking
    /// for smaller transactions.
    fn is_nearly_full(&self) -> bool {
        let Limits { block_bytes, block_cost, .. } = self.limits;
        !self.all.with(block_bytes / 50, block_cost / 50).fits(&self.limits, 1)
    }
}
