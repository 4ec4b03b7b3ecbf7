//! The precompile for the metagraph, which is the table of a subnet's neurons. Rank and trust are 0, as on mainnet.

use super::Metered;
use crate::{
    AccountId, AxonInfo, CallError,
    ledger::{epochs, neurons, stakes},
    query::at,
};

functions! { state, value, caller;
    0x802 {
        read "getUidCount(uint16)" (netuid) => neurons::count(state, netuid) as u64;
        read "getStake(uint16,uint16)" (netuid, uid) => stakes::hotkey_worth(state, &hotkey(state, netuid, uid)?);
        read "getRank(uint16,uint16)" () => 0u16;
        read "getTrust(uint16,uint16)" () => 0u16;
        read "getConsensus(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).consensus, uid);
        read "getDividends(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).dividends, uid);
        read "getVtrust(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).validator_trust, uid);
        read "getIsActive(uint16,uint16)" (netuid, uid) => at(&epochs::vectors(state, netuid).active, uid);
        read "getIncentive(uint16,uint16)" (netuid, uid) => at(&epochs::incentive(state, netuid), uid);
        read "getEmission(uint16,uint16)" (netuid, uid) => at(&epochs::emission(state, netuid), uid);
        read "getLastUpdate(uint16,uint16)" (netuid, uid) => at(&epochs::last_update(state, netuid), uid);
        read "getValidatorStatus(uint16,uint16)" (netuid, uid) => epochs::has_permit(state, netuid, uid);
        read "getAxon(uint16,uint16)" (netuid, uid) => axon(state, netuid, &hotkey(state, netuid, uid)?);
        read "getHotkey(uint16,uint16)" (netuid, uid) => hotkey(state, netuid, uid)?;
        read "getColdkey(uint16,uint16)" (netuid, uid)
            => stakes::owner(state, &hotkey(state, netuid, uid)?).unwrap_or_default();
    }
}

fn hotkey(state: &Metered<'_>, netuid: u16, uid: u16) -> Result<AccountId, CallError> {
    let hotkey = neurons::neurons(state, netuid).get(usize::from(uid)).map(|neuron| neuron.hotkey);
    hotkey.ok_or(CallError::HotKeyNotRegisteredInSubNet)
}

fn axon(state: &Metered<'_>, netuid: u16, hotkey: &AccountId) -> [u128; 6] {
    let Some(neurons::Axon { info, block }) = neurons::axon(state, netuid, hotkey) else { return [0; 6] };
    let AxonInfo { version, ip, port, ip_type, protocol } = info;
    [block.into(), version.into(), ip, port.into(), ip_type.into(), protocol.into()]
}
