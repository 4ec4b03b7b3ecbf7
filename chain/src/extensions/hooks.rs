//! What the extensions add to admission, to the mempool, to the execution of a block, and to the block step.
//!
//! The core of the chain calls these functions, so that it need not know each extension:
//! - Only the mempool asks `check_admission`, `check_for_pool`, `check_pool`, `contradicts`, `preempts`, `tag`
//!   and `tip_counts`.
//! - `check_body` runs both in the mempool and in a block.
//! - For each transaction of a block, `execute/run.rs` calls `check_transaction`, then `run`, and then `dispatch` if
//!   `run` has returned `None`. A change to these changes which blocks are valid, or their results.
//! - The functions from `end_epoch` on serve the block step, except that `fees.rs` asks `free_stake`.
//!
//! An *extrinsic* is a transaction in Substrate's format. Its *form* says whether it has the signed extension
//! `CheckMetadataHash`, which networks of revision 1 lack.
//!
//! The order of the checks is fixed, and no extension can be compiled out, because every node must compute the same
//! state. What the extensions forbid a signer is in `extensions/restrictions.rs`.

use crate::{
    admit::InvalidTransaction,
    block::{BlockContext, Head, Header},
    call::Call,
    calls,
    crypto::Hash,
    error::CallError,
    event::Event,
    extensions::{
        evm::contracts::{self, Environment},
        substrate::{
            extrinsic::{Edition, Extrinsic, header::marked},
            free_failures, origins,
        },
    },
    ledger::{
        accounts,
        added_params::{has_rule, runtime},
        baskets, blocks, burned, collateral,
        params::Settings,
        pools::Position,
        records, stakes,
        subnets::SubnetState,
        swaps, voting_power, work,
    },
    old_rules,
    params::{SubnetParams, runtimes::RuntimeRule},
    state::{Overlay, StateRead},
    transaction::{Body, Transaction},
};
pub use free_failures::{Action, Tag};
pub(crate) use free_failures::{FreeFailures, check_pool, may_fail};
pub(crate) use origins::dispatch_transaction as dispatch;
pub(crate) use records::{set_dividends as record_dividends, update_flows as record_flow_update};
use taonet_subnets::amount::{Alpha, Tao};

/// Checks a transaction that is about to be executed in the block at `height`.
pub(crate) fn check_transaction(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<(), InvalidTransaction> {
    check_form(state, transaction)?;
    check_birth(state, height, transaction)?;
    check_sudo_key(state, transaction)
}

/// The part of `check_transaction` that can run before the block at `height` has begun.
pub(crate) fn check_admission(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<(), InvalidTransaction> {
    check_form(state, transaction)?;

    // An extrinsic's signature covers the hash of a recent block, its birth block. The state does not yet contain the
    // hash of the newest block. If that block is the birth block, the check must wait until block execution.
    if transaction.extrinsic().is_some_and(|extrinsic| extrinsic.birth.saturating_add(1) < height) {
        check_birth(state, height, transaction)?;
    }

    // Mainnet's mempool checks this rate limit too, so that a client pays no fee for coming too early.
    if transaction.extrinsic().is_some() && matches!(transaction.body.call, Call::RegisterNetwork { .. }) {
        calls::check_creation_rate(state, height).map_err(InvalidTransaction::Call)?;
    }

    check_sudo_key(state, transaction)
}

/// What mainnet's mempool asks of an extrinsic, beyond the checks of every transaction.
pub(crate) fn check_for_pool(
    state: &dyn StateRead,
    transaction: &Transaction,
    fee: Tao,
) -> Result<(), InvalidTransaction> {
    if transaction.extrinsic().is_none() || old_rules::extrinsics::skips_pool_checks(state) {
        return Ok(());
    }

    let body = &transaction.body;
    if !fee.is_zero() {
        check_accounts(state, body, fee)?;
    }
    free_failures::check_commitment(state, &body.signer, &body.call).map_err(InvalidTransaction::Call)
}

/// Checks that the signer has an account, unless a real account pays for it, and that the fee leaves its payer the
/// existential deposit. A signer with a hotkey or an earlier transaction counts as having an account.
fn check_accounts(state: &dyn StateRead, body: &Body, needed: Tao) -> Result<(), InvalidTransaction> {
    let Body { signer, call, .. } = body;
    let exists = !accounts::balance(state, signer).is_zero()
        || calls::payer(state, body) != signer && !old_rules::keys::has_first_proxies(state)
        || has_rule(state, RuntimeRule::RevisedPoolChecks)
            && (accounts::nonce(state, signer) > 0 || stakes::has_more_hotkeys(state, signer, 0));

    // On mainnet, a batch of free calls is free and needs no account.
    if !exists && call.makes(&|call| call.inner_calls().is_none() && !calls::is_free(state, call)) {
        return Err(InvalidTransaction::CannotPayFee { needed, balance: Tao::ZERO });
    }

    let balance = accounts::spendable(state, calls::payer(state, body));
    // A call that takes stake away can pay its fee from that stake.
    if balance < needed && call.stake_taken().is_none() {
        return Err(InvalidTransaction::CannotPayFee { needed, balance });
    }
    Ok(())
}

/// Checks that an extrinsic has no signed extension that the network lacks, and is signed for the network's calls.
fn check_form(state: &dyn StateRead, transaction: &Transaction) -> Result<(), InvalidTransaction> {
    let Some(signed_for) = transaction.extrinsic().map(Extrinsic::edition) else { return Ok(()) };

    match (signed_for, Edition::of(state)) {
        (Edition::Runtime608, Edition::Runtime608) => Ok(()),
        (Edition::Runtime608, _) | (_, Edition::Runtime608) => Err(InvalidTransaction::BadSignature),
        (_, own) if signed_for.form() > own.form() => Err(InvalidTransaction::BadSignature),
        _ => Ok(()),
    }
}

/// Checks that only the sudo key signs a `Sudo.sudo`.
fn check_sudo_key(state: &dyn StateRead, transaction: &Transaction) -> Result<(), InvalidTransaction> {
    if transaction.extrinsic().is_some_and(Extrinsic::is_sudo) {
        origins::check_sudo_key(state, &transaction.body.signer).map_err(InvalidTransaction::Call)?;
    }
    Ok(())
}

/// Whether no block after `head` can include the transaction, for a reason that the state does not show yet.
pub fn contradicts(head: &Head, transaction: &Transaction) -> bool {
    transaction.extrinsic().is_some_and(|extrinsic| extrinsic.contradicts(head))
        || super::work::contradicts(head, &transaction.body.signer, &transaction.body.call)
}

/// Checks that the birth block of an extrinsic is part of this chain. Extrinsics that never expire are exempt.
fn check_birth(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<(), InvalidTransaction> {
    let Some(extrinsic) = transaction.extrinsic() else { return Ok(()) };

    let is_known = blocks::recent(state, extrinsic.birth, height) == Some(extrinsic.birth_hash);
    let is_expired = height > transaction.body.valid_until;
    // Admission rejects an expired extrinsic with a clearer error.
    if is_known || is_expired || transaction.body.valid_until == u64::MAX {
        Ok(())
    } else {
        Err(InvalidTransaction::UnknownBlock)
    }
}

impl Extrinsic {
    /// Whether the extrinsic's birth block conflicts with `head`: it is newer, or it has the same height but another
    /// hash. A mempool needs this check in addition to [`admit`](crate::admit()), which knows only the hashes of
    /// the blocks before `head`.
    pub(crate) fn contradicts(&self, head: &Head) -> bool {
        self.birth > head.height || self.birth == head.height && self.birth_hash != head.id
    }
}

/// Checks a transaction's body, for the mempool and again for a block.
pub(crate) fn check_body(
    state: &dyn StateRead,
    settings: &Settings,
    body: &Body,
) -> Result<(), InvalidTransaction> {
    // The nodes of earlier releases cannot decode a newer call, so it must not even fail in a block.
    if !body.call.exists_in(runtime(state).number) {
        return Err(InvalidTransaction::UnknownCall);
    }

    if let Call::Ethereum { message } = &body.call {
        // An Ethereum signature does not cover `body.tip`. To prevent tampering, the tip must equal the amount that is
        // computed from the signed gas price.
        if body.tip != message.tip(&settings.limits) {
            return Err(InvalidTransaction::BadSignature);
        }
        contracts::check(state, message).map_err(InvalidTransaction::Call)?;
    }
    Ok(())
}

/// Whether a transaction may replace all waiting transactions of its signer. This is true of a call that freezes its
/// signer, for example after the key was stolen. So a thief cannot block the freeze by filling the account's queue.
pub fn preempts(state: &dyn StateRead, body: &Body) -> bool {
    swaps::freezes_signer(state, &body.signer, &body.call)
}

/// Whether the tip of a transaction buys it priority. On mainnet that of an extrinsic does not. Those of native
/// transactions always do, because guards and safe mode rely on it.
pub fn tip_counts(state: &dyn StateRead, transaction: &Transaction) -> bool {
    transaction.extrinsic().is_none() || !runtime(state).equal_priority
}

/// What a transaction uses up, of the things that only one waiting transaction can have.
pub fn tags(state: &dyn StateRead, transaction: &Transaction) -> Vec<Tag> {
    Vec::from_iter(free_failures::tags(state, transaction))
}

/// Whether a transaction may need more than a third of a block's budget for extensions.
pub fn is_heavy(settings: &Settings, transaction: &Transaction) -> bool {
    gas_limit(transaction) > settings.execution_gas() / 3
}

fn gas_limit(transaction: &Transaction) -> u64 {
    transaction.ethereum().map_or(0, |(message, _)| message.gas_limit)
}

/// What the extensions may spend in one block: the gas for executing contracts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    gas: u64,
    used: u64,
}

impl Budget {
    pub(crate) fn new(settings: &Settings) -> Budget {
        Budget { gas: settings.execution_gas(), used: 0 }
    }

    /// Whether the rest of the budget covers the most that the transaction could use.
    pub(crate) fn covers(&self, transaction: &Transaction) -> bool {
        self.used.saturating_add(gas_limit(transaction).min(self.gas)) <= self.gas
    }
}

/// The result of a transaction that has run.
pub(crate) struct Ran {
    pub(crate) result: Result<(), CallError>,
    pub(crate) events: Vec<Event>,
    /// What the signer has paid.
    pub(crate) fee: Tao,
    /// The units of cost that the transaction has used.
    pub(crate) cost: u64,
}

/// Runs an admitted transaction whole, with its nonce and its fee, if it belongs to an extension. Ethereum transactions
/// do. Returns `None` for all others.
pub(crate) fn run(
    state: &mut Overlay<'_>,
    block: BlockContext,
    timestamp_ms: u64,
    budget: &mut Budget,
    transaction: &Transaction,
    prepaid: Tao,
) -> Result<Option<Ran>, InvalidTransaction> {
    let Some((message, _)) = transaction.ethereum() else { return Ok(None) };
    let Some(hash) = contracts::hash(transaction) else { return Ok(None) };

    let environment = Environment { block, timestamp_ms };
    let (execution, fee, cost) =
        contracts::transact(state, environment, &transaction.body, message, hash, prepaid)?;
    budget.used = budget.used.saturating_add(execution.execution_gas);
    Ok(Some(Ran { result: execution.result, events: execution.events, fee, cost }))
}

/// The root of the evidence as a header stores it. Its mark says whether the block's id is in Substrate's form.
pub(crate) fn mark_header(state: &dyn StateRead, evidence_root: Hash) -> Hash {
    marked(evidence_root, blocks::has_substrate_hashes(state))
}

/// Whether a header has the mark that [`mark_header`] gives it.
pub(crate) fn has_right_mark(state: &dyn StateRead, header: &Header) -> bool {
    header.has_substrate_hash() == blocks::has_substrate_hashes(state)
}

/// Runs after the epoch of a subnet has stored its results, and before it pays. It updates the voting power.
pub(crate) fn end_epoch(state: &mut Overlay<'_>, netuid: u16, now: u64) -> Option<Event> {
    voting_power::update(state, netuid, now)
}

/// Counts alpha that the block step has burned.
pub(crate) fn count_burned(state: &mut Overlay<'_>, netuid: u16, amount: Alpha) {
    burned::count(state, netuid, amount);
}

/// The alpha against which conviction is measured when a subnet may get a new owner.
pub(crate) fn lockable_alpha(state: &dyn StateRead, netuid: u16, subnet: &SubnetState) -> Alpha {
    burned::lockable(state, netuid, subnet)
}

/// Settles the waiting root dividends of one hotkey. Returns `None` under runtime 425, which has no baskets.
pub(crate) fn settle_root_dividends(state: &mut Overlay<'_>) -> Option<Vec<Event>> {
    if runtime(state).baskets { Some(Vec::from_iter(baskets::settle_next(state))) } else { None }
}

/// The part of a stake that may be sold to pay a fee, if no lock forbids it. Collateral may not.
pub(crate) fn free_stake(state: &dyn StateRead, position: &Position) -> Alpha {
    collateral::free(state, position)
}

/// Lowers the prices of a subnet's other ways to register, at the start of `block`. A proof of work is such a way.
pub(crate) fn lower_prices(state: &mut Overlay<'_>, netuid: u16, params: &mut SubnetParams, block: u64) {
    work::lower_difficulty(state, netuid, params, block);
}

/// Whether neurons can join a subnet by a burn. Only such a subnet emits.
pub(crate) fn can_be_joined(state: &dyn StateRead, netuid: u16, params: &SubnetParams) -> bool {
    params.registration_allowed
        || old_rules::pools::emits_with_work_alone(state) && work::is_accepted(state, netuid)
}

/// The end of the block step. If a governance proposal reaches the end of its voting phase or its waiting phase, its
/// votes are counted. If it has enough votes at the end of the waiting phase, its calls are executed.
pub(crate) fn end_step(state: &mut Overlay<'_>, block: &BlockContext) -> Vec<Event> {
    super::proposals::end_phases(state, block)
}
