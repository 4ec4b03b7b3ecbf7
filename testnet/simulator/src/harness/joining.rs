//! How a miner that joins late registers: by burn, or by proof of work if its subnet accepts nothing else.

use taonet_chain::{
    AccountId, Call, Hash,
    ledger::{blocks, params, work},
    state::StateRead,
};
use taonet_subnets::registration::work::Challenge;

/// The nonces that a miner tries before it gives up. They take about a second, in which the simulation stands still.
const ATTEMPTS: u64 = 1 << 20;

/// The call that registers a hotkey after the block at `height`. If no proof is found, it is a burn, which fails.
pub fn call(state: &dyn StateRead, height: u64, netuid: u16, hotkey: AccountId, coldkey: AccountId) -> Call {
    let values = params::subnet(state, netuid);

    let by_work = || {
        let work_block = height.checked_sub(1)?;
        let challenge =
            Challenge::new(netuid, &blocks::recent(state, work_block, height)?.0, &hotkey.0, &coldkey.0);
        // Other miners may raise the difficulty before this proof arrives.
        let difficulty = work::rule(&values).effective(values.difficulty).saturating_mul(4);
        let (nonce, seal) = challenge.solve(difficulty, 0..ATTEMPTS)?;
        Some(Call::PowRegister { netuid, work_block, nonce, work: Hash(seal), hotkey })
    };

    let needs_work = !values.registration_allowed && work::is_accepted(state, netuid);
    if needs_work && let Some(call) = by_work() {
        return call;
    }
    Call::BurnedRegister { netuid, hotkey }
}
