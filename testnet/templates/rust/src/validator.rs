//! The validator of this subnet: an answer with fewer coins gets a higher score.
//!
//! An answer is hard to find but easy to check. The validator checks that the coins add up to the amount.
//! Then it compares the number of coins with the shortest correct answer of the round. The validator
//! never has to solve the task itself.

use crate::task::{Answer, Challenge, Change};
use taonet_subnets::neurons::task::{Score, Validator, Verdict};

/// A validator that asks the miners to pay an amount, and counts the coins in their answers.
#[derive(Clone)]
pub struct Cashier;

impl Validator<Change> for Cashier {
    /// Derives an amount and four coin values from the seed. Nobody knows the seed before the round.
    fn forward(&mut self, seed: u64) -> Challenge {
        let draw = |shift: u32, below: usize| (seed >> shift) as usize % below;
        Challenge {
            amount: 200 + draw(0, 800),
            coins: vec![1, 10 + draw(16, 10), 30 + draw(32, 10), 70 + draw(48, 20)],
        }
    }

    /// Gives the full score to the answer with the fewest coins. Each additional coin halves the score.
    fn score(&mut self, challenge: &Challenge, answers: &[Option<Answer>]) -> Vec<Verdict> {
        let is_right = |answer: &&Answer| challenge.is_paid_by(answer);
        let right = answers.iter().flatten().filter(is_right);
        let fewest = right.map(Vec::len).min().unwrap_or_default();
        let judge = |answer: &Option<Answer>| match answer {
            None => Verdict::missing(),
            Some(coins) if !is_right(&coins) => Verdict::new(Score::ZERO, "invalid payment"),
            Some(coins) => {
                let score = Score(u16::MAX >> (coins.len() - fewest).min(15));
                Verdict::new(score, format!("{} coins", coins.len()))
            }
        };
        answers.iter().map(judge).collect()
    }
}
