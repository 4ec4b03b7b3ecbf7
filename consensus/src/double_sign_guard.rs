//! Prevents double signing by a node that lost its data but not its key.
//!
//! Such a node may already have voted at the current height. It must not vote at that height again, because it no
//! longer knows what it signed.
//!
//! A node that still has its data knows its votes from its write-ahead log (`replica/wal.rs`).
//!
//! Rules:
//! 1. A node at block 0 with an empty log *observes*: it follows the chain and signs nothing.
//! 2. The node waits for height reports from *other* authorities that hold more than two thirds of the power. It then
//!    catches up with all of them. Let `h` be the highest reported height. At least one of these authorities is honest
//!    and took part in the last decision before the data was lost. So the node cannot have voted above `h + 1`, and it
//!    may vote again from `h + 2` on.
//! 3. A report counts only if its sender is an authority at the node's own height. While the node is behind, its
//!    authority set may be outdated, so reports from these authorities prove nothing. This is why the node must catch
//!    up first.
//! 4. If a node's key has never signed anything, the operator can set [`Config::trust_empty`](crate::Config). The node
//!    then votes at once. The nodes of a new network also start with this option.
//! 5. An authority that is a quorum by itself votes at once, because it cannot learn from the others what it signed.
//! 6. An observing node writes [`WalEntry::Observing`](crate::store::WalEntry) to its log, so that it still observes
//!    after a restart.
//!
//! If a third or more of the authorities lose their data at once, the chain stops until an operator confirms that the
//! nodes have not voted ([`Config::trust_empty`](crate::Config)). A Byzantine authority can delay a node that lost its
//! data, but cannot make that node vote too early.

use crate::message::NodeId;
use taonet_chain::AuthoritySet;

/// Whether a node may vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DoubleSignGuard {
    /// The node may vote.
    MayVote,
    /// The node observes, and does not know the heights of the others yet.
    Observing,
    /// The node observes until it reaches this height.
    ObservingBelow(u64),
}

impl DoubleSignGuard {
    /// Whether the node may vote.
    pub fn is_open(self) -> bool {
        self == DoubleSignGuard::MayVote
    }

    /// Returns the updated guard of a node at `height`, given the heights that the node's peers reported.
    pub(crate) fn update(
        mut self,
        height: u64,
        authorities: &AuthoritySet,
        me: &NodeId,
        reported: impl Iterator<Item = (NodeId, u64)>,
    ) -> DoubleSignGuard {
        if self == DoubleSignGuard::Observing {
            let (power, highest) = other_authorities(authorities, me, reported);
            if authorities.is_quorum(authorities.power(me).into()) {
                self = DoubleSignGuard::MayVote;
            } else if authorities.is_quorum(power) && height >= highest {
                self = DoubleSignGuard::ObservingBelow(highest.saturating_add(2));
            }
        }
        match self {
            DoubleSignGuard::ObservingBelow(first) if height >= first => DoubleSignGuard::MayVote,
            guard => guard,
        }
    }
}

/// The power of the other authorities that reported a height, and the highest of these heights.
pub(crate) fn other_authorities(
    authorities: &AuthoritySet,
    me: &NodeId,
    reported: impl Iterator<Item = (NodeId, u64)>,
) -> (u128, u64) {
    let others = reported.filter(|(other, _)| other != me && authorities.power(other) > 0);
    others.fold((0, 0), |(power, highest), (other, height)| {
        (power + u128::from(authorities.power(&other)), highest.max(height))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_chain::AccountId;

    fn node(index: u8) -> NodeId {
        AccountId([index; 32])
    }

    #[test]
    fn a_node_without_a_log_votes_two_heights_after_the_highest_reported_one() {
        let set = AuthoritySet::equal((0..4).map(node));
        struct Case {
            name: &'static str,
            height: u64,
            reported: &'static [(u8, u64)],
            expected: DoubleSignGuard,
        }
        let below = DoubleSignGuard::ObservingBelow;
        let cases = [
            Case { name: "no reports", height: 1, reported: &[], expected: DoubleSignGuard::Observing },
            Case {
                name: "two other authorities are not a quorum; our own power does not count",
                height: 7,
                reported: &[(1, 7), (2, 7)],
                expected: DoubleSignGuard::Observing,
            },
            Case {
                name: "reports from non-authorities do not count",
                height: 1,
                reported: &[(1, 1), (2, 1), (9, 1)],
                expected: DoubleSignGuard::Observing,
            },
            Case {
                name: "the node may have voted at height 1 before",
                height: 1,
                reported: &[(1, 1), (2, 1), (3, 1)],
                expected: below(3),
            },
            Case {
                name: "the node is behind, so its authority set may be outdated",
                height: 7,
                reported: &[(1, 50), (2, 7), (3, 7)],
                expected: DoubleSignGuard::Observing,
            },
            Case {
                name: "the node has caught up",
                height: 50,
                reported: &[(1, 50), (2, 7), (3, 7)],
                expected: below(52),
            },
        ];
        for Case { name, height, reported, expected } in cases {
            let others = reported.iter().map(|(index, height)| (node(*index), *height));
            assert_eq!(DoubleSignGuard::Observing.update(height, &set, &node(0), others), expected, "{name}");
        }
    }

    #[test]
    fn observing_ends_at_its_height_and_not_before() {
        let set = AuthoritySet::equal((0..4).map(node));
        let guard = DoubleSignGuard::ObservingBelow(52);
        assert_eq!(guard.update(51, &set, &node(0), [(node(1), 90)].into_iter()), guard);
        assert_eq!(guard.update(52, &set, &node(0), [].into_iter()), DoubleSignGuard::MayVote);
        assert_eq!(
            DoubleSignGuard::MayVote.update(1, &set, &node(0), [].into_iter()),
            DoubleSignGuard::MayVote
        );
    }

    #[test]
    fn an_authority_that_decides_alone_asks_nobody() {
        let set = AuthoritySet::equal([node(0)]);
        assert_eq!(
            DoubleSignGuard::Observing.update(1, &set, &node(0), [].into_iter()),
            DoubleSignGuard::MayVote
        );
        assert_eq!(
            DoubleSignGuard::Observing.update(1, &set, &node(1), [].into_iter()),
            DoubleSignGuard::Observing
        );
    }
}
