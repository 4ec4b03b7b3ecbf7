//! What the clients of runtimes 425 and 495 read differently. Those runtimes keep their answers, even the wrong ones.

use crate::BlockState;
use taonet_chain::{extrinsic::Edition, state::StateRead};

/// Whether the network has one of those runtimes.
pub(crate) fn apply(state: &dyn StateRead) -> bool {
    Edition::of(state) < Edition::Runtime608
}

/// The block for which locks, costs and immunities are computed: the queried one, or under those runtimes the next.
pub(crate) fn height_of_answers(at: &BlockState<'_>) -> u64 {
    if apply(at.state) { at.next_height() } else { at.height }
}
