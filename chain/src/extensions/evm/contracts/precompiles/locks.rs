//! The functions of the staking precompile for locked stake. A lock has a mass, which is the locked alpha, and a
//! conviction, which has 64 fraction bits. Both change with time, and are shown as they are in the current block.

use super::{Metered, QUOTE_GAS, distinct};
use crate::{
    AccountId, Call, CallError,
    extensions::evm::contracts::abi::Exact,
    ledger::{locks, params},
};
use taonet_subnets::{amount::Alpha, locks::LockTerms};

functions! { state, value, caller;
    0x805 {
        write "lockStake(bytes32,uint256,uint256)" (hotkey, amount: Exact<Alpha>, netuid)
            => Call::LockStake { hotkey, netuid, amount: amount.0 };
        write "moveLock(bytes32,uint256)" (destination_hotkey, netuid) => Call::MoveLock { destination_hotkey, netuid };
        write "setPerpetualLock(uint256,bool)" (netuid, enabled) => Call::SetPerpetualLock { netuid, enabled };
        write "setRejectLockedAlpha(bool)" (enabled) => Call::SetRejectLockedAlpha { enabled };
        read "getRejectLockedAlpha(bytes32)" (coldkey) => !locks::accepts_locked_alpha(state, &coldkey);
        read "getLockRates()" () => [params::network(state).unlock_rate, params::network(state).maturity_rate];
        read "getColdkeyLock(bytes32,uint256)" (coldkey, netuid) => {
            state.pay(QUOTE_GAS)?;
            let perpetual = locks::is_perpetual(state, netuid, &coldkey);
            let (hotkey, lock) = locks::lock(state, netuid, &coldkey).unwrap_or_default();
            let lock = lock.rolled(state.environment.block.number, &locks::terms(state, netuid, &hotkey, perpetual));
            let mass = lock.mass;
            let conviction = lock.conviction.to_bits();
            (!mass.is_zero() || conviction > 0, hotkey, mass, conviction, perpetual)
        };
        read "getHotkeyLock(bytes32,uint256)" (hotkey, netuid) => {
            let (mass, conviction) = sum(state, netuid, &hotkey)?;
            (!mass.is_zero() || conviction > 0, mass, conviction)
        };
        read "getHotkeyConvictions(uint256,bytes32[])" (netuid, hotkeys) => {
            let conviction = |hotkey| sum(state, netuid, hotkey).map(|(_, conviction)| conviction);
            distinct(hotkeys)?.iter().map(conviction).collect::<Result<Vec<u128>, _>>()?
        };
    }
}

/// The mass and the conviction of all locks for a hotkey. Locks for the owner's hotkey have sums of their own.
fn sum(state: &Metered<'_>, netuid: u16, hotkey: &AccountId) -> Result<(Alpha, u128), CallError> {
    let mut mass = Alpha::ZERO;
    let mut conviction = 0u128;
    let terms = locks::terms(state, netuid, hotkey, false);

    // The ledger keeps one sum for each kind of lock. The owner's sums count only if this is the owner's hotkey.
    for (owner, perpetual) in [(false, false), (false, true), (true, false), (true, true)] {
        let lock = locks::lock_sum(state, netuid, (!owner).then_some(hotkey), perpetual);
        let Some(lock) = lock.filter(|_| terms.owner || !owner) else { continue };

        state.pay(QUOTE_GAS)?;
        let lock = lock.rolled(state.environment.block.number, &LockTerms { owner, perpetual, ..terms });
        mass = mass.saturating_add(lock.mass);
        conviction = conviction.saturating_add(lock.conviction.to_bits());
    }
    Ok((mass, conviction))
}
