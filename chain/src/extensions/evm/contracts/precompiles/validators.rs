//! Precompiles for the Ethereum addresses of neurons, and for the voting power of validators.

use super::Metered;
use crate::{
    AccountId, Call, Hash,
    extensions::evm::ethereum::Address,
    ledger::{
        added_params, evm_keys,
        voting_power::{self, VotingPower},
    },
};

functions! { state, value, caller;
    0x804 {
        write "associateEvmKey(uint16,address,uint64,bytes)" (netuid, evm_key, block_number, signature)
            => Call::AssociateEvmKey { netuid, evm_key, block_number, signature };
    }
    0x806 {
        read "uidLookup(uint16,address,uint16)" (netuid, address, limit: u16)
            => Vec::from_iter(evm_keys::uids(state, netuid, address).into_iter().take(limit.into()));
        read "getAssociatedEvmAddress(uint16,uint16)" (netuid, uid)
            => evm_keys::of_uid(state, netuid, uid).map(|(address, block)| (word(address), block));
    }
    0x80d {
        write "enableVotingPowerTracking(uint16)" (netuid) => Call::EnableVotingPowerTracking { netuid };
        write "disableVotingPowerTracking(uint16)" (netuid) => Call::DisableVotingPowerTracking { netuid };
        read "isVotingPowerTrackingEnabled(uint16)" (netuid) => voting_power::of_subnet(state, netuid).is_some();
        read "getVotingPower(uint16,bytes32)" (netuid, hotkey: AccountId)
            => power(state, netuid).of_hotkeys.get(&hotkey).copied().unwrap_or(0);
        read "getTotalVotingPower(uint16)" (netuid) => power(state, netuid).total();
        read "getVotingPowerDisableAtBlock(uint16)" (netuid) => power(state, netuid).disable_at.unwrap_or(0);
        read "getVotingPowerEmaAlpha(uint16)" (netuid) => added_params::subnet(state, netuid).voting_power_ema_alpha;
    }
}

fn power(state: &Metered<'_>, netuid: u16) -> VotingPower {
    voting_power::of_subnet(state, netuid).unwrap_or_default()
}

/// An address as a word of 32 bytes, with leading zeros.
fn word(address: Address) -> Hash {
    let mut word = Hash::ZERO;
    word.0[12..].copy_from_slice(&address.0);
    word
}
