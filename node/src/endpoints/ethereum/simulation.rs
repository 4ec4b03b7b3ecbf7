//! `eth_call` and `eth_estimateGas`: runs a message without a fee, and discards its changes.
//!
//! Rules:
//! 1. The message runs as the first transaction after the given block, without the work at the start of a block.
//! 2. Every known field has an effect, or is refused. With a price of gas, the sender must be able to pay.
//! 3. `gas` is an upper limit, and so is the gas of a block.
//! 4. Errors begin with go-ethereum's words, which wallets and libraries match on.

use super::{
    arguments::{
        Block, address, bytes, fields, has_other_fields, hash, list, number, optional, require, slot, take,
    },
    blocks::{Chain, quantity},
};
use crate::{
    endpoints::json_rpc::{Answer, RpcError, hex_text},
    rpc::state_at,
};
use serde_json::Value;
use taonet_chain::{
    BlockContext, CallError, Hash,
    contracts::{self, Address, Environment, Execution, Message, Overridden, Override, TransactionType, wei},
    ethereum::WEI_PER_RAO,
    ledger::{
        accounts,
        contracts::chain_id,
        params::{Settings, settings},
    },
    state::StateRead,
};
use taonet_subnets::amount::Tao;

pub(super) const NO_FUNDS: &str = "insufficient funds for gas * price + value";
pub(super) const LOW_PRICE: &str = "max fee per gas less than block base fee";
pub(super) const HIGH_TIP: &str = "max priority fee per gas higher than max fee per gas";
pub(super) const LOW_GAS: &str = "intrinsic gas too low";

/// The answer to `eth_call`, or to `eth_estimateGas`.
pub(super) fn answer(chain: &Chain<'_>, params: &Value, is_estimate: bool) -> Answer {
    let [call, block, overrides, block_overrides] = take(params)?;
    require(
        block_overrides.is_null(),
        "too many arguments, want at most 3: block overrides are not supported",
    )?;
    let (mut message, nonce) = message(call, chain_id(chain.view).unwrap_or(0))?;
    let overrides = read_overrides(overrides)?;

    let height = chain.height(Block::any(block)?)?;
    let stored = state_at(chain.view, height)?;
    let mut state = Overridden::new(&stored);

    // A nonce in the request is applied as one more override, for the sender.
    let sender_override = (message.from, Override { nonce, ..Override::default() });
    for (address, change) in overrides.into_iter().chain([sender_override]) {
        require(state.set(address, change), "the code and storage of a precompile cannot be overridden")?;
    }

    let keeps_gas_limit = !is_estimate && !call["gas"].is_null();
    limit_to_affordable_gas(&state, &mut message, chain.gas_price(), keeps_gas_limit)?;

    let (parent_hash, timestamp_ms) = chain.hash_and_time(height)?;
    let environment = Environment {
        block: BlockContext { number: height.saturating_add(1), author: None, parent_hash },
        timestamp_ms: timestamp_ms.saturating_add(chain.context.genesis.timing.slot_ms),
    };
    let failed = |execution: &Execution| failure(execution, &message, &settings(&state));

    if is_estimate {
        return contracts::estimate_gas(&state, environment, &message)
            .map(quantity)
            .map_err(|execution| failed(&execution));
    }

    let execution = contracts::simulate(&state, environment, &message);
    execution.result.map_err(|_| failed(&execution))?;
    Ok(hex_text(&execution.output).into())
}

/// Checks the price and the sender's balance. Lowers the gas limit to what the sender can pay, or fails instead if
/// `keeps_gas_limit` is set.
fn limit_to_affordable_gas(
    state: &dyn StateRead,
    message: &mut Message,
    base: u128,
    keeps_gas_limit: bool,
) -> Answer<()> {
    let refuse = |text: String| Err(RpcError::new(-32000, text));
    let least_gas = contracts::least_gas(message);
    let balance = wei(accounts::balance(state, &message.from.account()));

    if message.gas_limit < least_gas {
        return refuse(format!("{LOW_GAS}: have {}, want {least_gas}", message.gas_limit));
    }
    // A price of 0 means that the call is free.
    if (1..base).contains(&message.max_fee) {
        return refuse(format!("{LOW_PRICE}, which is {base} wei"));
    }

    // The gas that the sender can pay for, after sending the value. At a price of 0 there is no limit.
    let left = balance.checked_sub(whole_rao(message.value));
    let affordable = left.map_or(0, |left| left.checked_div(message.max_fee).unwrap_or(u128::MAX));
    if affordable < u128::from(if keeps_gas_limit { message.gas_limit } else { least_gas }) {
        return refuse(format!("{NO_FUNDS}: address {} has {balance} wei", message.from));
    }
    message.gas_limit = message.gas_limit.min(affordable.try_into().unwrap_or(u64::MAX));
    Ok(())
}

/// Rounds an amount of wei down to whole RAO, because only those can be transferred.
pub(super) fn whole_rao(value: u128) -> u128 {
    value - value % u128::from(WEI_PER_RAO)
}

/// The error of a failed simulation. If the contract reverted, the error contains the contract's output, from which
/// tools decode the reason.
fn failure(execution: &Execution, message: &Message, settings: &Settings) -> RpcError {
    let most = settings.execution_gas();
    let block_gas = settings.limits.block_gas();

    let text = match execution.result {
        Err(CallError::OutOfGas) if execution.execution_gas == most && most < block_gas => format!(
            "OutOfGas: The transaction needs more than {} gas in total, or more than {most} gas for execution (not \
             counting new code and storage). Split the transaction, or use longer slots: taonet up --blocks 1s.",
            execution.gas_used
        ),
        Err(error @ CallError::OutOfGas) => {
            format!(
                "out of gas: gas required exceeds allowance ({}). {error}",
                message.gas_limit.min(block_gas)
            )
        }
        Err(error @ CallError::InsufficientBalance) => format!("{NO_FUNDS}. {error}"),
        Err(error) if error != CallError::ContractReverted => error.to_string(),
        _ => {
            let text = format!("execution reverted: {}", execution.reason());
            return RpcError::new(3, text.trim_end_matches(": ")).with_data(hex_text(&execution.output));
        }
    };
    RpcError::new(-32000, text)
}

/// Reads the transaction object of a request. Returns its message, and its nonce if it has one.
fn message(call: &Value, chain_id: u64) -> Answer<(Message, Option<u64>)> {
    #[rustfmt::skip]
    let [
        from, to, value, input, data, gas, gas_limit, price, max_fee, tip, access_list, nonce, kind, id,
        blobs, delegations,
    ] = fields(call, "a transaction", [
        "from", "to", "value", "input", "data", "gas", "gasLimit", "gasPrice", "maxFeePerGas", "maxPriorityFeePerGas",
        "accessList", "nonce", "type", "chainId", "blobVersionedHashes", "authorizationList",
    ])?;

    let is_empty = |list: &Value| list.is_null() || list.as_array().is_some_and(Vec::is_empty);
    let is_known = optional(kind, number::<u8>)?.is_none_or(|kind| kind <= 2);
    let unknown = "transaction type not supported: use type 0, 1 or 2, without blobs or delegations";
    require(is_known && is_empty(blobs) && is_empty(delegations), unknown)?;

    let other = format!("chainId does not match this network's chain ID ({chain_id})");
    require(optional(id, number)?.is_none_or(|id: u64| id == chain_id), &other)?;

    let input = optional(input, bytes)?;
    let data = optional(data, bytes)?;
    let differ = "both \"data\" and \"input\" are set and not equal; use \"input\"";
    require(input.is_none() || data.is_none() || input == data, differ)?;

    let is_dynamic = !max_fee.is_null() || !tip.is_null();
    require(
        price.is_null() || !is_dynamic,
        "both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified",
    )?;
    let max_fee = optional(max_fee, number)?;
    let tip = optional(tip, number)?.unwrap_or(0);
    require(max_fee.is_none_or(|most| tip <= most), HIGH_TIP)?;

    let entry = |entry: &Value| {
        let [owner, keys] = fields(entry, "an entry of accessList", ["address", "storageKeys"])?;
        Ok((address(owner)?, list(keys, hash)?))
    };

    let message = Message {
        kind: if is_dynamic { TransactionType::DynamicFee } else { TransactionType::Legacy },
        from: optional(from, address)?.unwrap_or_default(),
        to: optional(to, address)?,
        value: optional(value, number)?.unwrap_or(0),
        input: input.or(data).unwrap_or_default(),
        // Wallets pass on `gasLimit` from web pages that use ethers' name for the field.
        gas_limit: optional(gas, number)?.or(optional(gas_limit, number)?).unwrap_or(u64::MAX),
        max_fee: max_fee.or(optional(price, number)?).unwrap_or(0),
        max_priority_fee: tip,
        access_list: list(access_list, entry)?,
        ..Message::default()
    };
    Ok((message, optional(nonce, number)?))
}

/// Reads the state overrides, which replace the balance, nonce, code or storage of accounts for one simulation.
fn read_overrides(overrides: &Value) -> Answer<Vec<(Address, Override)>> {
    let read = |(owner, change): (&String, &Value)| {
        let names = ["balance", "nonce", "code", "state", "stateDiff"];
        let others = format!("a state override can have only the fields {}", names.join(", "));
        require(!has_other_fields(change, &names), &others)?;
        let [balance, nonce, code, state, state_diff] = fields(change, "a state override", names)?;
        require(
            state.is_null() || state_diff.is_null(),
            "a state override cannot have both state and stateDiff",
        )?;

        let change = Override {
            balance: optional(balance, read_balance)?,
            nonce: optional(nonce, number)?,
            code: optional(code, bytes)?,
            clears_storage: !state.is_null(),
            storage: read_storage(if state.is_null() { state_diff } else { state })?,
        };
        Ok((address(&owner.as_str().into())?, change))
    };

    require(
        overrides.is_null() || overrides.is_object(),
        "state overrides must be an object, keyed by address",
    )?;
    overrides.as_object().into_iter().flatten().map(read).collect()
}

fn read_balance(value: &Value) -> Answer<Tao> {
    let amount = number::<u128>(value).ok().filter(|amount| whole_rao(*amount) == *amount);
    let rao = amount.and_then(|amount| u64::try_from(amount / u128::from(WEI_PER_RAO)).ok());

    let text = "a balance must be a whole number of RAO (1 RAO = 10^9 wei), below 2^64; try 10^24 wei";
    rao.map(Tao::new).ok_or_else(|| RpcError::params(text))
}

fn read_storage(words: &Value) -> Answer<Vec<(Hash, Hash)>> {
    require(
        words.is_null() || words.is_object(),
        "state and stateDiff must be objects, keyed by storage slot",
    )?;
    let read = |(index, word): (&String, &Value)| Ok((slot(&index.as_str().into())?, hash(word)?));
    words.as_object().into_iter().flatten().map(read).collect()
}
