//! The functions that read the [`records`]. They revert on a network that keeps none.

use super::Metered;
use crate::{
    AccountId, CallError,
    error::ensure,
    ledger::{epochs, neurons, records, subnets},
};

functions! { state, value, caller;
    0x805 {
        read "getHotkeySuccessor(bytes32,uint16)" (hotkey, netuid)
            => records::hotkey_lineage(kept(state)?, netuid, &hotkey).successor;
        read "getHotkeyRoot(bytes32,uint16)" (hotkey, netuid)
            => records::hotkey_lineage(kept(state)?, netuid, &hotkey).root;
        read "getColdkeySuccessor(bytes32)" (coldkey) => records::coldkey_lineage(kept(state)?, &coldkey).successor;
        read "getColdkeyRoot(bytes32)" (coldkey) => records::coldkey_lineage(kept(state)?, &coldkey).root;
    }
    0x808 {
        read "getEmissionAccounting(uint16,bytes32)" (netuid, hotkey) => {
            let paid = records::staker_dividends(kept(state)?, netuid, &hotkey);
            let subnet = subnets::state_of(state, netuid).unwrap_or_default();
            (
                (paid.alpha, paid.root, last_emission(state, netuid, &hotkey)),
                [subnet.pending.server, subnet.pending.validator, subnet.pending.root, subnet.pending.owner],
                (subnet.miner_burned.to_bits(), subnet.totals.registrations_paid),
            )
        };
    }
}

/// The state, if it has the records. This check costs no gas, so the revert equals that of an unknown function.
fn kept<'s, 'a>(state: &'s Metered<'a>) -> Result<&'s Metered<'a>, CallError> {
    ensure(records::are_kept(state), CallError::InvalidPrecompileCall)?;
    Ok(state)
}

/// The emission of a hotkey in its subnet's last epoch; 0 if it has no UID.
fn last_emission(state: &Metered<'_>, netuid: u16, hotkey: &AccountId) -> u64 {
    let of_uid = |uid: u16| epochs::emission(state, netuid).get(usize::from(uid)).copied();
    neurons::uid(state, netuid, hotkey).and_then(of_uid).unwrap_or(0)
}
