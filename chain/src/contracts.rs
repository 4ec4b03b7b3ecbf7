//! Contracts: the Ethereum Virtual Machine with the rules of Cancun, on the ledger's own balances and nonces.
//!
//! Rules:
//! 1. An [`Address`] has an ordinary account. A RAO is 10^9 wei; only whole RAO move, and a contract sees the amount
//!    that really moved.
//! 2. Contracts move TAO and stake only through [`dispatch`](crate::dispatch). So the limits of guards and frozen
//!    coldkeys also apply to contracts. In safe mode no Ethereum transaction enters a block.
//! 3. Gas converts to the units of cost that other calls use. So, like the cost of those calls, gas has a constant base
//!    price and takes room in the block. The gas limit must fit into the block, and the sender pays for it in advance.
//!    Unused gas is refunded to the sender and frees its room in the block.
//! 4. A failed transaction only pays its fee, raises the nonce, and emits the event that says why it failed.
//! 5. The Ethereum hash of a transaction does not cover the sender. So blocks and mempools use [`Transaction::id`].
//! 6. All contracts in a block share the block's [execution gas](params::Settings::execution_gas), so that they finish
//!    within the slot. The part of a gas limit above the execution gas is the *reservoir*. The reservoir pays only for
//!    deployed code and new words of storage, which cost much gas but little time.

mod abi;
mod backend;
mod machine;
mod precompiles;
#[cfg(test)]
mod tests;

pub use crate::ethereum::{Address, Message, TransactionType, sign};
pub use backend::{Rules, code};
pub use machine::run_with_rules;

use crate::{
    Body, CallError, Error, Event, Hash, InvalidTransaction, Proof, Transaction,
    block::BlockContext,
    error::ensure,
    ethereum::{self, GAS_PER_COST, WEI_PER_RAO, keccak},
    ledger::{
        accounts,
        contracts::chain_id,
        guards,
        params::{self, Limits},
    },
    state::{Overlay, StateRead},
};
use backend::rao;
use taonet_subnets::amount::Tao;

/// The gas that every transaction uses.
const TRANSACTION_GAS: u64 = 21_000;

/// How many lower gas limits [`estimate_gas`] tries before it returns the highest possible limit.
const ESTIMATES: usize = 3;

/// The block in which a message runs.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs)]
pub struct Environment {
    pub block: BlockContext,
    pub timestamp_ms: u64,
}

/// The result of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Execution {
    /// Whether it succeeded.
    pub result: Result<(), CallError>,
    /// The receiver, or the address of the new contract.
    pub to: Address,
    /// What the contract returned, or the data of its revert.
    pub output: Vec<u8>,
    /// The gas that the sender pays for.
    pub gas_used: u64,
    /// The part of `gas_used` that did not come from the reservoir.
    pub execution_gas: u64,
    /// Logs and changes of the ledger, in their order; none after a failure.
    pub events: Vec<Event>,
}

impl Execution {
    /// The text with which the contract reverted: short, printable, and empty if there is none.
    pub fn reason(&self) -> String {
        self.result.err().and_then(|_| abi::reason(&self.output)).unwrap_or_default()
    }
}

impl Message {
    /// The price that the message pays per unit of gas: the base price plus its priority fee, in whole RAO.
    pub fn gas_price(&self, limits: &Limits) -> Tao {
        let priority = if self.kind == TransactionType::DynamicFee {
            rao(self.max_priority_fee.into())
        } else {
            Tao::MAX
        };
        limits.gas_price().saturating_add(priority).min(rao(self.max_fee.into())).max(limits.gas_price())
    }

    /// The priority fee for the minimum gas of a transaction. The message always pays this much, and mempools rank it
    /// by this amount.
    pub(crate) fn tip(&self, limits: &Limits) -> Tao {
        self.gas_price(limits).saturating_sub(limits.gas_price()).saturating_mul(TRANSACTION_GAS)
    }
}

/// The transaction that a wallet sent to the network with this genesis hash and these limits.
///
/// # Errors
/// Why the bytes are not a transaction.
pub fn decode(genesis: Hash, limits: &Limits, bytes: &[u8]) -> Result<Transaction, Error> {
    let (nonce, message, signature) = ethereum::decode(bytes)?;
    let body = Body::ethereum(genesis, nonce, message.tip(limits), message);
    Ok(Transaction { body, proof: Proof::Signature(signature) })
}

/// The hash by which wallets know a transaction; `None` if it is not one of Ethereum.
pub fn hash(transaction: &Transaction) -> Option<Hash> {
    let (message, signature) = transaction.ethereum()?;
    Some(keccak(&ethereum::encode(transaction.body.nonce, message, Some(signature))))
}

/// An amount in wei.
pub fn wei(amount: Tao) -> u128 {
    u128::from(amount.units()) * u128::from(WEI_PER_RAO)
}

/// Runs a message without a fee and without keeping its changes, with at most the gas of a block.
pub fn simulate(state: &dyn StateRead, environment: Environment, message: &Message) -> Execution {
    let gas_limit = message.gas_limit.min(params::settings(state).limits.block_gas());
    machine::run(&mut Overlay::new(state), environment, message, gas_limit)
}

/// A gas limit with which a message succeeds. The limit includes a margin, because the ledger changes in every block.
///
/// # Errors
/// The execution, if the message fails with its own gas limit.
pub fn estimate_gas(
    state: &dyn StateRead,
    environment: Environment,
    message: &Message,
) -> Result<u64, Execution> {
    let most = message.gas_limit.min(params::settings(state).limits.block_gas());
    let run = |gas| machine::run(&mut Overlay::new(state), environment, message, gas);
    let full = run(most);
    if full.result.is_err() {
        return Err(full);
    }
    let reserve = if full.gas_used == machine::least_gas(message) { 0 } else { full.gas_used / 4 };
    let limits = std::iter::successors(full.gas_used.checked_add(reserve), |gas| gas.checked_mul(2));
    // With less gas an inner call can fail while the message succeeds. So the number of events must match too.
    let is_same = |other: Execution| other.result.is_ok() && other.events.len() == full.events.len();
    Ok(limits.take(ESTIMATES).find(|gas| *gas < most && is_same(run(*gas))).unwrap_or(most))
}

/// The checks of admission that only Ethereum transactions have.
pub(crate) fn check(state: &dyn StateRead, message: &Message) -> Result<(), CallError> {
    let id = chain_id(state).ok_or(CallError::ContractsDisabled)?;
    ensure(message.chain_id == id, CallError::InvalidChainId)?;
    ensure(message.max_fee >= wei(params::settings(state).limits.gas_price()), CallError::GasPriceTooLow)?;
    ensure(message.gas_limit >= machine::least_gas(message), CallError::OutOfGas)
}

/// Executes an admitted transaction. The sender pays `prepaid` in advance, and gets a refund for unused gas. Returns
/// the execution, the final fee, and the used units of cost.
///
/// # Errors
/// The sender has less than `prepaid`.
pub fn transact(
    state: &mut Overlay<'_>,
    environment: Environment,
    (body, message, hash): (&Body, &Message, Hash),
    prepaid: Tao,
) -> Result<(Execution, Tao, u64), InvalidTransaction> {
    let balance = accounts::balance(state, &body.signer);
    accounts::withdraw(state, &body.signer, prepaid)
        .map_err(|_| InvalidTransaction::CannotPayFee { needed: prepaid, balance })?;
    guards::spend(state, &body.signer, prepaid, environment.block.number);
    let mut execution = machine::run(state, environment, message, message.gas_limit);
    // The EVM raises the nonce, unless it refuses to start.
    if accounts::nonce(state, &body.signer) == body.nonce {
        accounts::count_transaction(state, &body.signer);
    }
    let Execution { to, gas_used, .. } = execution;
    let due = message.gas_price(&params::settings(state).limits).saturating_mul(gas_used).min(prepaid);
    // If the refund would leave the sender below the existential deposit, the block's author gets it.
    let fee = accounts::deposit(state, &body.signer, prepaid.saturating_sub(due)).map_or(prepaid, |()| due);
    accounts::pay_fee(state, environment.block.author, fee);
    let reason = execution.reason();
    execution.events.push(Event::EthereumExecuted { hash, from: message.from, to, gas_used, reason });
    Ok((execution, fee, gas_used.div_ceil(GAS_PER_COST)))
}
