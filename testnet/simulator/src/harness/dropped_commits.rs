//! The dropped commits that a test excuses, in Python as in Rust.

use taonet_chain::CallError;

/// Whether a sound validator can lose a commit with this error, because the version key, its permit or the tempo has
/// changed before the reveal. It then commits again, so only a repeated loss is a fault.
pub const fn is_excused_once(error: CallError) -> bool {
    use CallError::{IncorrectWeightVersionKey, NeuronNoValidatorPermit, TimelockExpired};

    matches!(error, IncorrectWeightVersionKey | NeuronNoValidatorPermit | TimelockExpired)
}

/// Whether the change behind a loss in `first_loss` also explains that of a commit from the block `committed`. It
/// overtakes every commit that is waiting for its reveal, and those can belong to several epochs.
pub const fn have_one_cause(first_loss: u64, committed: u64) -> bool {
    committed <= first_loss
}
