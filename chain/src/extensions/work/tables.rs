//! The difficulty and the age of proofs of work (miners.md section 3).
//!
//! Rules:
//! 1. The parameter `difficulty` is the price of a registration by work. It falls in every block as the burn price
//!    does, even while the subnet accepts no work.
//! 2. A proof must be based on a block of the last minute. On mainnet that is five blocks. Faster networks allow more
//!    blocks, so that a solver has the same time.
//! 3. Each proof of a hotkey must be based on a later block than its last proof, so no proof pays twice.

use crate::{
    crypto::AccountId,
    ledger::{added_params, blocks::KNOWN_BLOCKS, params, registration::burn_rule, subnets::ROOT},
    params::SubnetParams,
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::registration::work::DifficultyRule;

tables! {
    LAST_WORK: Table<AccountId, u64> = 200, "The block on which the last proof of work of each hotkey was based.";
}

/// The greatest age of a proof of work, in milliseconds. It equals five blocks on mainnet. A network with
/// other slots allows at least 5 blocks, and at most the 256 whose hashes it knows.
const MAX_WORK_AGE_MS: u64 = 60_000;

/// How many of the most recent blocks a proof can be based on.
pub(crate) fn window(state: &dyn StateRead) -> u64 {
    MAX_WORK_AGE_MS.div_ceil(params::settings(state).slot_ms.max(1)).clamp(5, KNOWN_BLOCKS)
}

/// Whether a subnet accepts proofs of work in `pow_register`.
pub fn is_accepted(state: &dyn StateRead, netuid: u16) -> bool {
    netuid != ROOT && added_params::subnet(state, netuid).pow_registration_allowed
}

/// The rule by which a subnet's difficulty changes.
pub fn rule(values: &SubnetParams) -> DifficultyRule {
    DifficultyRule::new(burn_rule(values), values.min_difficulty, values.max_difficulty)
}

/// The block on which a hotkey's last proof was based.
pub fn last(state: &dyn StateRead, hotkey: &AccountId) -> Option<u64> {
    LAST_WORK.get(state, hotkey)
}

pub(crate) fn set_last(state: &mut Overlay<'_>, hotkey: &AccountId, block: u64) {
    LAST_WORK.put(state, hotkey, &block);
}

/// Lowers the difficulty at the start of `block`. `values` are the subnet's stored parameters.
pub(crate) fn lower_difficulty(state: &mut Overlay<'_>, netuid: u16, values: &mut SubnetParams, block: u64) {
    let next = rule(values).decayed(values.difficulty, block);
    if next != values.difficulty && netuid != ROOT && added_params::runtime(state).work_registration {
        values.difficulty = next;
        params::put_subnet(state, netuid, values);
    }
}
