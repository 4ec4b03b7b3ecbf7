//! Precompiles for signatures, addresses, balances and the time.

use super::Metered;
use crate::{
    AccountId, Call, CallError, Hash, Signature,
    extensions::evm::{contracts::abi::Exact, ethereum::Address},
    ledger::{accounts, issuance::issuance},
};
use taonet_subnets::amount::Tao;

/// The gas of checking a signature.
const VERIFY_GAS: u64 = 5_000;

functions! { state, value, caller;
    // Signatures: ed25519 and sr25519.
    0x402 {
        read "verify(bytes32,bytes32,bytes32,bytes32)" (message: Hash, key: AccountId, r, s)
            => key.verify_raw(&message.0, &signature(state, [r, s])?);
    }
    0x403 {
        read "verify(bytes32,bytes32,bytes32,bytes32)" (message: Hash, key: AccountId, r, s)
            => key.verify_sr25519(&message.0, &signature(state, [r, s])?);
    }
    // Transfers to accounts that have no Ethereum address.
    0x800 {
        write "transfer(bytes32)" (to) => Call::Transfer { to, amount: value };
        write "transferKeepAlive(bytes32,uint256)" (to, amount: Exact<Tao>)
            => Call::TransferKeepAlive { to, amount: amount.0 };
        write "transferAll(bytes32,bool)" (to, keep_alive) => Call::TransferAll { to, keep_alive };
    }
    // The account of an address.
    0x80c {
        read "addressMapping(address)" (address: Address) => address.account();
    }
    // Balances, in RAO.
    0x80e {
        read "getFreeBalance(bytes32)" (account) => accounts::balance(state, &account);
        read "getTotalIssuance()" () => issuance(state).total;
    }
    // The time of the block, in milliseconds. It is set before the first transaction runs.
    0x811 {
        read "getTimestamp()" () => state.environment.timestamp_ms;
        read "wasUpdatedThisBlock()" () => true;
    }
}

/// Charges the gas of verifying a signature, and joins the signature's halves.
fn signature(state: &Metered<'_>, halves: [Hash; 2]) -> Result<Signature, CallError> {
    state.pay(VERIFY_GAS)?;
    halves.map(|half| half.0).concat().try_into().map(Signature).map_err(|_| CallError::InvalidPrecompileCall)
}
