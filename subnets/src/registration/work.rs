//! Registration by proof of work, which a subnet can accept beside the burn (miners.md section 3).
//!
//! A solver looks for a nonce with `seal * difficulty < 2^256`, where the seal is a hash that is read as a
//! little-endian integer. The seal depends on a recent block, so the work cannot be done in advance. It also depends on
//! the subnet and on both keys, so nobody else can use it.

pub use super::historic::meets;

use super::BurnRule;
use crate::amount::Tao;
use sha2::{Digest, Sha256};
use sha3::Keccak256;
use std::ops::Range;

/// The part of a proof of work that is the same for all nonces.
#[derive(Clone, Debug)]
pub struct Challenge(Sha256);

impl Challenge {
    /// The challenge for a hotkey of a coldkey, on top of a block.
    pub fn new(netuid: u16, block_hash: &[u8; 32], hotkey: &[u8; 32], coldkey: &[u8; 32]) -> Challenge {
        let start =
            Sha256::new().chain_update(b"subtensor-pow-register-v1").chain_update(netuid.to_le_bytes());
        Challenge(start.chain_update(block_hash).chain_update(hotkey).chain_update(coldkey))
    }

    /// The seal of a nonce.
    pub fn seal(&self, nonce: u64) -> [u8; 32] {
        Keccak256::digest(self.0.clone().chain_update(nonce.to_le_bytes()).finalize()).into()
    }

    /// The first of these nonces whose seal [`meets`] the difficulty, with its seal.
    pub fn solve(&self, difficulty: u64, nonces: Range<u64>) -> Option<(u64, [u8; 32])> {
        nonces.map(|nonce| (nonce, self.seal(nonce))).find(|(_, seal)| meets(seal, difficulty))
    }
}

/// How the difficulty changes: like the burn price, but between bounds of its own.
#[derive(Clone, Copy, Debug)]
pub struct DifficultyRule(BurnRule);

impl DifficultyRule {
    /// The rule with the pace of `burn`. The minimum is at least 1, and wins over a lower maximum.
    pub fn new(burn: BurnRule, min: u64, max: u64) -> DifficultyRule {
        let min = min.max(1);
        DifficultyRule(BurnRule { min: Tao::new(min), max: Tao::new(max.max(min)), ..burn })
    }

    /// The difficulty that a proof must meet while `stored` is stored.
    pub fn effective(&self, stored: u64) -> u64 {
        self.0.clamped(Tao::new(stored)).units()
    }

    /// The difficulty at the start of `block`.
    pub fn decayed(&self, stored: u64, block: u64) -> u64 {
        // Most subnets rest at their minimum, and need not compute the factor.
        if stored <= self.0.min.units() {
            return self.0.min.units();
        }
        self.0.decayed(Tao::new(stored), block).units()
    }

    /// The difficulty after one more registration by work.
    pub fn bumped(&self, stored: u64) -> u64 {
        self.0.bumped(Tao::new(self.effective(stored))).units()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seals are those of the public network's SDK.
    #[test]
    fn seals_match_the_public_network() {
        let challenge = Challenge::new(1, &[1; 32], &[2; 32], &[3; 32]);
        let hex = |nonce| challenge.seal(nonce).map(|byte| format!("{byte:02x}")).concat();
        assert_eq!(hex(0), "7cdaced691a70795a7656ad9b76ef2c16b961686a14a790bcb22eed6226ef103");
        assert_eq!(hex(1), "c2291b632879447b6fe0785b0f25b5151c85a7e07df23a7860cf029e8a03f466");
        assert_eq!(hex(u64::MAX), "69f1aef50783893195365b4fb62a4745085c31fee525a0984bc20301ab377aaf");
        // The last bytes are 0xf1 0x03, so the seal of nonce 0 is 1/64.9 of 2^256.
        assert_eq!([64, 65].map(|difficulty| challenge.solve(difficulty, 0..2).is_some()), [true, false]);
    }

    #[test]
    fn the_difficulty_moves_like_the_burn_between_its_own_bounds() {
        let rule = DifficultyRule::new(BurnRule { half_life: 1, ..BurnRule::default() }, 100, 2_000);
        assert_eq!([50, 1_000, 1_900].map(|stored| rule.bumped(stored)), [126, 1_260, 2_000]);
        assert_eq!([50, 150, 1_000, 9_000].map(|stored| rule.decayed(stored, 2)), [100, 100, 500, 2_000]);
    }

    #[test]
    fn the_minimum_wins_over_the_maximum() {
        let effective =
            |stored, min, max| DifficultyRule::new(BurnRule::default(), min, max).effective(stored);
        assert_eq!([effective(2, 7, 3), effective(10, 1, 4), effective(0, 0, 0)], [7, 4, 1]);
    }
}
