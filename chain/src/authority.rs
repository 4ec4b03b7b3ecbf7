//! Authorities: the accounts that make blocks, with their voting power.
//!
//! Rules:
//! 1. An authority set is a list of accounts, each with a voting power. The set's hash depends on the list's order.
//! 2. What a quorum is, and who proposes, are rules of Tendermint ([`Authorities`]).
//! 3. A set is chosen in one of two modes ([`ConsensusMode`]). The consensus algorithm uses only the resulting set, and
//!    does not depend on the mode.

use crate::crypto::{AccountId, Domain, Hash};
use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};
use taonet_tendermint::Authorities;

/// The account of an authority; the same key is its identity on the peer-to-peer network.
pub type AuthorityId = AccountId;

/// The maximum number of authorities. The limit exists because nodes keep every vote of a round in memory, and
/// certificates list all votes.
pub const MAX_AUTHORITIES: usize = 128;

/// How a network chooses its authorities.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize, Deserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum ConsensusMode {
    /// Governance appoints the authorities.
    #[default]
    Authority,
    /// At the end of every era, the candidates with the most TAO staked on root are elected.
    Stake,
}

impl ConsensusMode {
    /// The name of the mode in files and commands.
    pub const fn name(self) -> &'static str {
        match self {
            ConsensusMode::Authority => "authority",
            ConsensusMode::Stake => "stake",
        }
    }
}

impl fmt::Display for ConsensusMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for ConsensusMode {
    type Err = String;

    fn from_str(text: &str) -> Result<ConsensusMode, String> {
        let known = [ConsensusMode::Authority, ConsensusMode::Stake];
        let found = known.into_iter().find(|mode| mode.name().eq_ignore_ascii_case(text.trim()));
        found.ok_or_else(|| format!("invalid mode {text:?}: use authority or stake"))
    }
}

/// One authority and its voting power.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Authority {
    /// Its account.
    pub id: AuthorityId,
    /// Its power, which is above zero. In stake mode, the power is the authority's root stake in RAO.
    pub power: u64,
}

/// The authorities of one height.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AuthoritySet {
    list: Vec<Authority>,
}

impl AuthoritySet {
    /// Builds a set from a list. Skips entries with zero power and repeated accounts, and keeps at most
    /// [`MAX_AUTHORITIES`] entries.
    pub fn new(list: impl IntoIterator<Item = Authority>) -> AuthoritySet {
        let mut set = AuthoritySet::default();
        for authority in list {
            let fits = set.list.len() < MAX_AUTHORITIES;
            if fits && authority.power > 0 && set.power(&authority.id) == 0 {
                set.list.push(authority);
            }
        }

        set
    }

    /// A set in which every account has the same power.
    pub fn equal(ids: impl IntoIterator<Item = AuthorityId>) -> AuthoritySet {
        AuthoritySet::new(ids.into_iter().map(|id| Authority { id, power: 1 }))
    }

    /// The authorities in order.
    pub fn iter(&self) -> impl Iterator<Item = &Authority> {
        self.list.iter()
    }

    /// How many authorities there are.
    pub fn len(&self) -> usize {
        self.list.len()
    }

    /// Whether there are no authorities; an empty set can never reach a quorum.
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// The power of an account; 0 if it is not an authority.
    pub fn power(&self, id: &AuthorityId) -> u64 {
        Authorities::power(self, id)
    }

    /// The position of an account in the list.
    pub fn position(&self, id: &AuthorityId) -> Option<usize> {
        self.list.iter().position(|authority| authority.id == *id)
    }

    /// The sum of all powers.
    pub fn total(&self) -> u128 {
        Authorities::total(self)
    }

    /// Whether `power` is more than two thirds of the total.
    pub fn is_quorum(&self, power: u128) -> bool {
        Authorities::is_quorum(self, power)
    }

    /// Whether `power` is more than one third of the total. A group with that much power is assumed to include an
    /// honest authority.
    pub fn is_blocking(&self, power: u128) -> bool {
        Authorities::is_blocking(self, power)
    }

    /// The proposer of `round` at `height` on the network with this genesis hash; `None` only for the empty set.
    pub fn proposer(&self, genesis: &Hash, height: u64, round: u32) -> Option<AuthorityId> {
        Authorities::proposer(self, genesis, height, round)
    }

    /// The hash of the set. Headers contain this hash so that light clients can verify the set.
    pub fn hash(&self) -> Hash {
        Hash::of_value(Domain::AUTHORITIES, self)
    }
}

impl Authorities for AuthoritySet {
    type Id = AuthorityId;
    type Hash = Hash;

    fn powers(&self) -> impl Iterator<Item = (AuthorityId, u64)> {
        self.list.iter().map(|authority| (authority.id, authority.power))
    }

    fn seed(genesis: &Hash, height: u64, round: u32) -> [u8; 32] {
        Hash::of_value(Domain::PROPOSER, &(genesis, height, round)).0
    }
}

#[cfg(test)]
mod tests {
    use super::{Authority, AuthoritySet, MAX_AUTHORITIES};
    use crate::{AccountId, Hash};
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    fn authority(id: u8, power: u64) -> Authority {
        Authority { id: AccountId([id; 32]), power }
    }

    #[test]
    fn quorums_and_blocking_minorities() {
        // Columns: the number of members, the smallest quorum, the smallest blocking minority.
        for (members, quorum, blocking) in
            [(1, 1, 1), (2, 2, 1), (3, 3, 2), (4, 3, 2), (6, 5, 3), (7, 5, 3), (10, 7, 4)]
        {
            let set = AuthoritySet::equal((0..members).map(|id| AccountId([id; 32])));
            let least = |holds: &dyn Fn(u128) -> bool| (0..=u128::from(members)).find(|&power| holds(power));
            assert_eq!(least(&|power| set.is_quorum(power)), Some(quorum), "{members} authorities");
            assert_eq!(least(&|power| set.is_blocking(power)), Some(blocking), "{members} authorities");
        }
        assert!(!AuthoritySet::default().is_quorum(0) && !AuthoritySet::default().is_blocking(0));
    }

    #[test]
    fn invalid_authorities_are_left_out() {
        let set = AuthoritySet::new([authority(1, 1), authority(1, 9), authority(2, 0), authority(3, 2)]);
        assert_eq!(set.iter().copied().collect::<Vec<_>>(), [authority(1, 1), authority(3, 2)]);
        assert_eq!(
            (set.total(), set.power(&AccountId([2; 32])), set.position(&AccountId([3; 32]))),
            (3, 0, Some(1))
        );
        let many = (0..200).map(|id| authority(id, 1));
        assert_eq!(AuthoritySet::new(many).len(), MAX_AUTHORITIES);
    }

    #[test]
    fn equal_authorities_take_turns() {
        for power in [1, 7] {
            let set = AuthoritySet::new((0..4).map(|id| authority(id, power)));
            for (height, round, expected) in [(0, 0, 0), (1, 0, 1), (1, 1, 2), (4, 0, 0), (u64::MAX, 1, 0)] {
                let proposer = set.proposer(&Hash::ZERO, height, round);
                assert_eq!(proposer, Some(AccountId([expected; 32])), "height {height}, round {round}");
            }
        }
        assert_eq!(AuthoritySet::default().proposer(&Hash::ZERO, 1, 0), None);
    }

    #[test]
    fn unequal_authorities_propose_in_proportion() {
        let set = AuthoritySet::new([authority(1, 1), authority(2, 3)]);
        let mut turns = BTreeMap::new();
        for height in 0..2_000 {
            *turns.entry(set.proposer(&Hash::ZERO, height, 0).expect("not empty")).or_insert(0u32) += 1;
        }
        let small = turns[&AccountId([1; 32])];
        assert!((400..600).contains(&small), "expected about 500 of 2,000 turns, got {small}");
    }

    #[test]
    fn order_and_power_are_part_of_the_identity() {
        let sets = [
            AuthoritySet::new([authority(1, 1), authority(2, 1)]),
            AuthoritySet::new([authority(2, 1), authority(1, 1)]),
            AuthoritySet::new([authority(1, 2), authority(2, 1)]),
        ];
        assert!(sets[0].hash() != sets[1].hash() && sets[0].hash() != sets[2].hash());
    }

    proptest! {
        #[test]
        fn there_is_always_a_proposer(powers in prop::collection::vec(1u64.., 1..20), height: u64, round: u32) {
            let set = AuthoritySet::new((0..).zip(powers).map(|(id, power)| authority(id, power)));
            let proposer = set.proposer(&Hash::ZERO, height, round);
            prop_assert!(proposer.is_some_and(|proposer| set.power(&proposer) > 0));
        }

        #[test]
        fn two_quorums_share_more_than_a_blocking_minority(
            powers in prop::collection::vec(1u64..1_000, 1..12),
        ) {
            let set = AuthoritySet::new((0..).zip(powers).map(|(id, power)| authority(id, power)));
            for power in 0..=set.total() {
                let rest = set.total() - power;
                // Two groups with this power have at least `power - rest` in common.
                prop_assert!(!set.is_quorum(power) || set.is_blocking(power - rest));
                prop_assert_eq!(set.is_quorum(power), !set.is_blocking(rest) && power * 3 != set.total() * 2);
            }
        }
    }
}
