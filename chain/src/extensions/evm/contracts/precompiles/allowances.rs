//! The functions of the staking precompile with which an address lets another address transfer its stake.
//!
//! An allowance is a word in the storage of the precompile. It ends with its subnet, because its key includes how often
//! the netuid has been given out.

use super::Caller;
use crate::{
    Call, CallError, Hash,
    extensions::evm::ethereum::{Address, keccak},
    ledger::{contracts, subnets},
    state::StateRead,
};
use evm::uint::{U256, U256Ext};
use taonet_subnets::amount::Alpha;

/// The gas of changing an allowance: that of a new word of storage on Ethereum.
const ALLOWANCE_GAS: u64 = 22_100;

const STAKING: Address = Address([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x08, 0x05]);

functions! { state, value, caller;
    0x805 {
        read "allowance(address,address,uint256)" (owner, spender, netuid)
            => contracts::storage(state, STAKING, key(state, [owner, spender], netuid));
        act "approve(address,uint256,uint256)" (spender, netuid, amount: U256)
            => change(caller, [caller.address, spender], netuid, |_| Some(amount));
        act "increaseAllowance(address,uint256,uint256)" (spender, netuid, amount)
            => change(caller, [caller.address, spender], netuid, |old| Some(old.saturating_add(amount)));
        act "decreaseAllowance(address,uint256,uint256)" (spender, netuid, amount)
            => change(caller, [caller.address, spender], netuid, |old| Some(old.saturating_sub(amount)));
        act "transferStakeFrom(address,address,bytes32,uint256,uint256,uint256)"
            (owner, to: Address, hotkey, origin_netuid, destination_netuid, amount: U256) => {
                change(caller, [owner, caller.address], origin_netuid, |old| old.checked_sub(amount))?;
                let amount = amount.try_into().map_or(Alpha::MAX, Alpha::new);
                caller.dispatch(owner, &Call::TransferStake {
                    destination_coldkey: to.account(), hotkey, origin_netuid, destination_netuid, amount,
                    min_received: Alpha::ZERO,
                })
            };
    }
}

/// The index of an allowance in the precompile's storage.
fn key(state: &dyn StateRead, [owner, spender]: [Address; 2], netuid: u16) -> Hash {
    let creations = subnets::creations(state, netuid);
    keccak(&[&owner.0[..], &spender.0, &netuid.to_be_bytes(), &creations.to_be_bytes()].concat())
}

/// Changes the allowance of an owner for a spender. `new` returns `None` if the old allowance is too low.
fn change(
    caller: &mut Caller<'_, '_, '_>,
    parties: [Address; 2],
    netuid: u16,
    new: impl Fn(U256) -> Option<U256>,
) -> Result<(), CallError> {
    caller.pay(ALLOWANCE_GAS)?;

    let state = &mut *caller.backend.state;
    let key = key(state, parties, netuid);
    let old = U256::from_big_endian(&contracts::storage(state, STAKING, key).0);
    let new = new(old).ok_or(CallError::AllowanceTooLow)?;
    contracts::put_storage(state, STAKING, key, Hash(new.to_h256().0));
    Ok(())
}
