//! Voting power: how much of it is enough, and who proposes.
//!
//! Rules:
//! 1. A quorum is *more than two thirds* of all power; a blocking minority is *more than one third*. So any two quorums
//!    overlap in more than a third of the power, which includes an honest authority.
//! 2. With equal powers, the proposer of a round is the authority at index `(height + round) mod n`. With unequal
//!    powers, `hash(genesis, height, round) mod total_power` selects the proposer. An authority's chance of being
//!    selected is then proportional to its power.
//!
//! Deviation: CometBFT selects proposers by priorities, which it must store from round to round. This rule computes the
//! proposer without storing anything.

/// The authorities of one height. A network implements `powers` and `seed`, and the rules follow from these.
pub trait Authorities {
    /// Identifies an authority.
    type Id: Copy + Eq;
    /// The type of the genesis hash.
    type Hash;

    /// Each authority once, with its power, which is above zero. All nodes must list them in the same order.
    fn powers(&self) -> impl Iterator<Item = (Self::Id, u64)>;

    /// A hash of the three arguments.
    fn seed(genesis: &Self::Hash, height: u64, round: u32) -> [u8; 32];

    /// The power of `id`; 0 if it is not an authority.
    fn power(&self, id: &Self::Id) -> u64 {
        self.powers().find(|(authority, _)| authority == id).map_or(0, |(_, power)| power)
    }

    /// The sum of all powers.
    fn total(&self) -> u128 {
        self.powers().map(|(_, power)| u128::from(power)).sum()
    }

    /// Whether `power` is more than two thirds of the total.
    fn is_quorum(&self, power: u128) -> bool {
        power * 3 > self.total() * 2
    }

    /// Whether `power` is more than one third of the total. A group with that much power is assumed to include an
    /// honest authority.
    fn is_blocking(&self, power: u128) -> bool {
        power * 3 > self.total()
    }

    /// The proposer of `round` at `height` on the network with this genesis hash; `None` only without authorities.
    fn proposer(&self, genesis: &Self::Hash, height: u64, round: u32) -> Option<Self::Id> {
        let (_, first_power) = self.powers().next()?;

        // Think of the authorities as adjacent segments of a line, each as long as its power. Pick a position on
        // that line: in turn if all powers are equal, otherwise pseudo-randomly.
        let equal = self.powers().all(|(_, power)| power == first_power);
        let mut position = if equal {
            (u128::from(height) + u128::from(round)) % self.powers().count() as u128 * u128::from(first_power)
        } else {
            let seed = Self::seed(genesis, height, round);
            u128::from_be_bytes(*seed.first_chunk()?) % self.total()
        };

        // The proposer is the authority whose segment contains the position.
        for (id, power) in self.powers() {
            let power = u128::from(power);
            if position < power {
                return Some(id);
            }
            position -= power;
        }

        None
    }
}
