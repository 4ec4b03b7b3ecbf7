//! Prevents double signing by a node that lost its data but not its key.
//!
//! Such a node may have voted at the height in progress, and no longer knows how. It must not sign in the same round
//! again, and must respect the lock that it may have had. A node that still has its data knows both from its
//! write-ahead log (`replica/wal.rs`).
//!
//! Rules:
//! 1. A node at block 0 with an empty log *observes*: it follows the chain, signs nothing, and starts no height by
//!    itself. It logs [`WalEntry::Observing`](crate::store::WalEntry), so that it still observes after a restart.
//! 2. If a node's key has never signed anything, the operator can set [`Config::trust_empty`](crate::Config). The node
//!    then votes at once. The nodes of a new network also start with this option.
//!
//! If the others decide without the node, it waits until they have passed all that it may have signed:
//!
//! 3. The node waits for height reports from *other* authorities that hold more than two thirds of the power. It then
//!    catches up with all of them. Let `h` be the highest reported height. At least one of these authorities is honest
//!    and took part in the last decision before the data was lost. So the node cannot have voted above `h + 1`, and it
//!    may vote again from `h + 2` on.
//! 4. A report counts only if its sender is an authority at the node's own height. While the node is behind, its
//!    authority set may be outdated, so reports from these authorities prove nothing. This is why the node must catch
//!    up first.
//!
//! If no heights pass, because the network is idle or needs this node, it passes rounds instead (`replica/rejoin.rs`):
//!
//! 5. The node asks *all* other authorities about the height in progress. Those that have their logs are *witnesses*.
//!    Every quorum contains an honest witness, unless the other authorities are a quorum (rule 9). The node does not
//!    ask for its own votes: some may still be on their way, so no answer could be complete.
//! 6. *Rounds.* A round begins only after a quorum has precommitted or abstained in the round before. So the witnesses
//!    know a round that nobody has reached. The node *abstains* from all earlier rounds, and tells the others. For
//!    their timeouts an abstention counts like a vote, so these rounds end without the node. It counts for no block.
//! 7. *Locks.* If no witness has started the height, no block had a quorum of prevotes, and the node had no lock.
//!    Otherwise the node waits until all witnesses have left the rounds in which it abstains. If a quorum precommitted
//!    a block in one of these, a witness is now locked in that round or a later one. The node takes the latest such
//!    round as its own lock, and prevotes only a block that comes with a quorum of prevotes from then or later.
//! 8. *The next height.* If a witness is locked, the node may have decided this height and voted at the next one. It
//!    then observes there, and these rules apply again.
//! 9. If the authorities without a log are a quorum, they may have decided blocks that no witness knows of. The node
//!    then also asks all its configured peers, and continues the longest chain that any peer has. What only the lost
//!    stores held is gone. If nobody has a block and there is no witness, it keeps observing until rule 2 applies.
//! 10. An authority that is a quorum by itself begins a chain without rule 2 only if it is not known to have had
//!     blocks, and none of its configured peers has one.
//!
//! So a node never signs twice, unless the authorities that are Byzantine or without a log are a quorum. A Byzantine
//! authority can delay a node that lost its data, by its silence or by naming a late round.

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
            if authorities.is_quorum(power) && height >= highest {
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
}
