//! Admission: the checks that a transaction must pass to enter the mempool or a block (peripherals.md section 5).
//!
//! The checks come in two groups, so that a node can verify the signature between them. The mempool of the crate
//! `consensus` first calls `check_body`, which is cheap, and later `predict_failure`, which may dry-run the call.
//! `admit` runs all checks at once. Block execution (`execute/run.rs`) calls `check` again for each transaction. So a
//! change to `check` changes which blocks are valid, including the stored ones.
//!
//! An *extrinsic* is a transaction in Substrate's format, as Bittensor's SDK and `btcli` send them.
//!
//! Rules:
//! 1. Only this module checks a transaction's size, network, range of valid heights, nonce, signature and fee. The
//!    extensions add their checks in [`hooks`] and in `extensions/restrictions.rs`.
//! 2. The mempool accepts a nonce that is up to `MAX_NONCE_AHEAD` above the signer's next nonce. A block executes
//!    only the transaction with the next nonce.
//! 3. A call without a fee is admitted only if it would succeed. Otherwise anybody could fill blocks with failing calls
//!    for free. The same check applies to every call of a signer for whom an extension demands it. But Bittensor's
//!    tools must see their calls fail, so a few of those may fail in each block (`predict_failure`).
//! 4. A transaction that would not even fit into an empty block is rejected. Otherwise it would occupy the mempool
//!    without ever paying a fee.

use crate::{
    block::BlockContext,
    calls,
    error::{CallError, Code, errors},
    extensions::{hooks, restrictions},
    fees::{cost_of_entries, due, fee_in_tao, stake_that_can_pay, with_entries},
    ledger::{accounts, params},
    state::StateRead,
    transaction::{Body, MAX_TRANSACTION_BYTES, Transaction},
};
use taonet_subnets::amount::Tao;

/// How far the nonce of a transaction in the mempool may be above its signer's next nonce.
pub(crate) const MAX_NONCE_AHEAD: u64 = 1_024;

errors! {
    /// Why a transaction is rejected.
    #[derive(Copy)]
    InvalidTransaction {
        TooLarge "the transaction is longer than {MAX_TRANSACTION_BYTES} bytes";
        WrongNetwork "the transaction is signed for another network";
        NotYetValid(from: u64) "the transaction is not valid until height {from}";
        Expired(until: u64) "the transaction expired after height {until}";
        BadSignature "the signature does not match the signer's key";
        UnknownBlock "the transaction is signed for a block that is not in this chain";
        NonceUsed(next: u64) "the nonce was already used; the next nonce is {next}";
        NonceAhead(next: u64) "the nonce is too high; the signer's next nonce is {next}";
        CannotPayFee { needed: Tao, balance: Tao } "the fee is {needed} TAO, but the signer has only {balance} TAO";
        Call(error: CallError) "{}: {}", error.name(), error.sentence();
        DevelopmentRestricted "only governance may make development calls on this network, because restrict_dev is set";
        UnknownCall "the runtime of this network does not have this call, or this type of proxy";
    }
}

impl InvalidTransaction {
    /// The stable name, the code and the remedy of the error.
    const fn details(&self) -> (&'static str, Code, &'static str) {
        const ASK_NONCE: &str = "Ask the node for the account's nonce and sign again.";
        match self {
            Self::TooLarge => ("TooLarge", Code::LimitExceeded, "Send a smaller transaction."),
            Self::WrongNetwork => {
                let remedy = "Ask the node for its genesis hash and sign again.";
                ("WrongNetwork", Code::InvalidArgument, remedy)
            }
            Self::NotYetValid(_) => {
                ("NotYetValid", Code::TooEarly, "Send it again when the chain has reached that height.")
            }
            Self::Expired(_) => ("Expired", Code::Expired, "Sign it again with a later expiry height."),
            Self::BadSignature => {
                let remedy = "Sign with the key of the sending account.";
                ("BadSignature", Code::InvalidArgument, remedy)
            }
            Self::UnknownBlock => {
                let remedy = "Sign it again. If the network was reverted to a checkpoint, reconnect first.";
                ("UnknownBlock", Code::InvalidArgument, remedy)
            }
            Self::NonceUsed(_) => ("NonceUsed", Code::InvalidArgument, ASK_NONCE),
            Self::NonceAhead(_) => ("NonceAhead", Code::InvalidArgument, ASK_NONCE),
            Self::CannotPayFee { .. } => ("CannotPayFee", Code::InsufficientBalance, "Fund the signer."),
            Self::Call(error) => (error.name(), error.code(), error.remedy()),
            Self::UnknownCall => (
                CallError::NeedsNewerRuntime.name(),
                Code::Disabled,
                "Start a new network with --runtime 608.",
            ),
            Self::DevelopmentRestricted => {
                let remedy =
                    "Sign with the sudo key, or ask its holder to make the change or to send you TAO.";
                ("DevelopmentRestricted", Code::NotAuthorized, remedy)
            }
        }
    }

    /// The kind of error.
    pub const fn code(&self) -> Code {
        self.details().1
    }

    /// A short stable name.
    pub const fn name(&self) -> &'static str {
        self.details().0
    }

    /// What to do about it.
    pub const fn remedy(&self) -> &'static str {
        self.details().2
    }
}

/// Checks whether the mempool may accept `transaction`. `height` is the height of the next block, and `state` is the
/// state before that block.
///
/// # Errors
/// The first check that fails.
pub fn admit(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<(), InvalidTransaction> {
    if transaction.size() > MAX_TRANSACTION_BYTES {
        return Err(InvalidTransaction::TooLarge);
    }
    if !transaction.verify() {
        return Err(InvalidTransaction::BadSignature);
    }

    admit_verified(state, height, transaction)
}

/// Like [`admit`], but assumes that the size and the signature have already been checked.
///
/// # Errors
/// The first check that fails.
pub fn admit_verified(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<(), InvalidTransaction> {
    check_body(state, height, transaction)?;
    predict_failure(state, height, transaction).map(drop)
}

/// Runs the expensive checks of [`admit_verified`]. Returns the call's error, if the call has no fee and is admitted
/// although it would fail. Each block takes a few such calls of Bittensor's tools.
///
/// # Errors
/// The first check that fails.
pub fn predict_failure(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<Option<CallError>, InvalidTransaction> {
    // For an extrinsic, these are the checks that subtensor's own mempool makes. Other transactions pass.
    hooks::check_pool(state, height, transaction).map_err(InvalidTransaction::Call)?;

    // `may_fail` is true only of an extrinsic without a fee, and outside development networks only if its signer is
    // a registered hotkey.
    match check_execution(state, height, &transaction.body) {
        Err(InvalidTransaction::Call(error)) if hooks::may_fail(state, height, transaction, error) => {
            Ok(Some(error))
        }
        checked => checked.map(|()| None),
    }
}

/// Runs only the cheap checks of [`admit_verified`]. Callers can run them before they verify the signature.
///
/// # Errors
/// The first check that fails.
pub fn check_body(
    state: &dyn StateRead,
    height: u64,
    transaction: &Transaction,
) -> Result<(), InvalidTransaction> {
    hooks::check_admission(state, height, transaction)?;
    let fee = check(state, height, &transaction.body, MAX_NONCE_AHEAD)?;
    hooks::check_for_pool(state, transaction, fee)
}

/// Runs the cheap checks on a transaction's body, and returns the fee. The nonce may be up to `max_ahead` above the
/// signer's next nonce.
pub(crate) fn check(
    state: &dyn StateRead,
    height: u64,
    body: &Body,
    max_ahead: u64,
) -> Result<Tao, InvalidTransaction> {
    let settings = params::settings(state);

    // The signature covers the genesis hash, so a transaction cannot be replayed on another network.
    if body.genesis != settings.genesis {
        return Err(InvalidTransaction::WrongNetwork);
    }
    hooks::check_body(state, &settings, body)?;

    // A transaction that fits into no block would wait for ever. Free calls may use only half of a block.
    let shares = if calls::is_free(state, &body.call) { 2 } else { 1 };
    if body.cost() > settings.limits.block_cost / shares {
        return Err(InvalidTransaction::Call(CallError::TooMuchForABlock));
    }

    // A transaction is valid only for a range of heights, so its signer knows when it can no longer be executed.
    if height < body.valid_from {
        return Err(InvalidTransaction::NotYetValid(body.valid_from));
    }
    if height > body.valid_until {
        return Err(InvalidTransaction::Expired(body.valid_until));
    }

    // The nonce counts the signer's transactions, so none of them can be executed twice.
    let next = accounts::nonce(state, &body.signer);
    match body.nonce.checked_sub(next) {
        None => return Err(InvalidTransaction::NonceUsed(next)),
        Some(ahead) if ahead > max_ahead => return Err(InvalidTransaction::NonceAhead(next)),
        Some(_) => {}
    }

    // This comes before the fee, so that nobody fetches TAO for a call that would be refused anyway.
    if calls::is_reserved_for_governance(state, &body.signer, &body.call) {
        return Err(InvalidTransaction::DevelopmentRestricted);
    }

    // The signer must be able to pay. For a call that may pay out of a stake, `check_execution` decides that.
    let needed = due(state, &settings, body);
    let balance = accounts::balance(state, restrictions::payer(state, body));
    if balance < fee_in_tao(&settings, body).min(needed) {
        return Err(InvalidTransaction::CannotPayFee { needed, balance });
    }

    // Last come the calls that only development networks have, and restrictions such as safe mode.
    calls::check_development(state, &body.call)
        .and_then(|()| restrictions::check_transaction(state, height, body, needed))
        .map_err(InvalidTransaction::Call)?;

    Ok(needed)
}

/// Runs the expensive checks of [`admit_verified`] for a native transaction. Callers should verify the signature first.
///
/// Some calls, such as unstaking, can pay their fee out of the signer's stake. If the signer's balance is too low, this
/// function checks that the stake can pay instead.
///
/// A call without a fee must succeed to be admitted, so this function also dry-runs it. The dry run is skipped unless
/// the transaction has the signer's next nonce.
///
/// # Errors
/// The first check that fails.
pub fn check_execution(state: &dyn StateRead, height: u64, body: &Body) -> Result<(), InvalidTransaction> {
    let block = BlockContext { number: height, author: None, parent_hash: Default::default() };

    // A call that takes stake costs more if it must go through many entries of the state.
    let mut needed = due(state, &params::settings(state), body);
    if body.call.stake_taken().is_some() {
        needed = with_entries(state, body, needed, cost_of_entries(state, &block, body));
    }

    let balance = accounts::balance(state, restrictions::payer(state, body));
    if balance < needed && stake_that_can_pay(state, height, body, needed.saturating_sub(body.tip)).is_none()
    {
        return Err(InvalidTransaction::CannotPayFee { needed, balance });
    }

    // With a later nonce, the result would depend on transactions that have not been executed yet.
    if must_succeed(state, body) && body.nonce == accounts::nonce(state, &body.signer) {
        calls::try_call(state, &block, &body.signer, &body.call).map_err(InvalidTransaction::Call)?;
    }

    Ok(())
}

/// Whether the call must succeed to enter a block.
pub(crate) fn must_succeed(state: &dyn StateRead, body: &Body) -> bool {
    // The second case is a coldkey that has announced a swap. It may be stolen, and the fees of failing calls could
    // drain it.
    calls::is_free(state, &body.call) || restrictions::must_succeed(state, &body.signer)
}
