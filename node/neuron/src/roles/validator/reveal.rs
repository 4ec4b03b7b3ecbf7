//! When the weights of an author's validator are revealed.

use crate::roles::chain::{Rules, Subnet};

/// The official SDK lets its weights be revealed this many blocks after an epoch, so they first count in the next one.
const BLOCKS_AFTER_EPOCH: u64 = 3;

/// The round to which the official SDK would encrypt weights now; `None` without commit-reveal.
pub(super) fn round_of_sdk(subnet: &Subnet, rules: &Rules) -> Option<u64> {
    let mut epoch = subnet.sealed_to(rules)?;

    // An epoch runs before the transactions of its block, so a commit in that block belongs to the next one.
    if subnet.height.saturating_add(1) >= subnet.next_epoch {
        epoch = epoch.saturating_add(subnet.tempo);
    }

    // A commit expires if another epoch comes before its round.
    let delay = BLOCKS_AFTER_EPOCH.min(subnet.tempo.saturating_sub(1));
    Some(epoch.saturating_add(delay))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_round_follows_the_epoch_of_the_reveal() {
        let round = |height, reveal_period| {
            let subnet = Subnet { height, tempo: 20, next_epoch: 40, ..Subnet::default() };
            round_of_sdk(&subnet, &Rules { reveal_period, ..Rules::default() })
        };

        assert_eq!(round(20, None), None);
        assert_eq!(round(38, Some(1)), Some(43));
        assert_eq!(round(39, Some(1)), Some(63));
        assert_eq!(round(20, Some(3)), Some(83));
    }
}
