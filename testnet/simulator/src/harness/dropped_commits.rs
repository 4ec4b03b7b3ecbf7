//! The dropped commits that a test excuses, in Python as in Rust.

use taonet_chain::{CallError, ledger::params, roles::Rules, state::StateRead};

/// Whether a sound validator can lose a commit with this error, because the version key, its permit or the tempo has
/// changed before the reveal. It then commits again, so only a repeated loss is a fault.
pub const fn is_excused_once(error: CallError) -> bool {
    use CallError::{IncorrectWeightVersionKey, NeuronNoValidatorPermit, TimelockExpired};

    matches!(error, IncorrectWeightVersionKey | NeuronNoValidatorPermit | TimelockExpired)
}

/// Whether one change explains the losses in these two blocks. It overtakes every commit that waits for its reveal,
/// which is one for each epoch of the reveal period.
pub fn have_one_cause(state: &dyn StateRead, netuid: u16, first_block: u64, block: u64) -> bool {
    let tempo = u64::from(params::subnet(state, netuid).tempo);
    let period = Rules::read(state, netuid).reveal_period.unwrap_or(1);

    block == first_block || block < first_block.saturating_add(period.saturating_mul(tempo))
}
