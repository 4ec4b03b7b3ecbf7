//! The task: pay an amount with as few coins as possible.
//!
//! Challenges and answers are sent as JSON, so that miners can be written in any language. Both arrive
//! over the network and must be checked: a miner checks a challenge, and the validator checks an
//! answer.

use serde::{Deserialize, Serialize};
use taonet_neuron::Result;

/// The maximum value of an amount or a coin. This limit bounds the work of a miner.
pub const MAX_AMOUNT: usize = 10_000;
/// The maximum number of coin values in a challenge. This limit also bounds the work of a miner.
pub const MAX_COINS: usize = 16;

/// A question that a validator sends to the miners, such as `{"amount":30,"coins":[1,10,25]}`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Challenge {
    /// The amount to pay.
    pub amount: usize,
    /// The values of the coins. An answer may use each value any number of times. The list always
    /// contains 1, so that every amount can be paid.
    pub coins: Vec<usize>,
}

/// A miner's answer: the list of coins that it pays with, such as `[10,10,10]`.
pub type Answer = Vec<usize>;

impl Challenge {
    /// Whether `answer` uses only this challenge's coins, and adds up to its amount.
    pub fn is_paid_by(&self, answer: &[usize]) -> bool {
        let exist = answer.iter().all(|coin| self.coins.contains(coin));
        exist && answer.iter().sum::<usize>() == self.amount
    }

    /// Refuses a challenge that cannot be paid, or would take too much work.
    pub fn checked(self) -> Result<Challenge> {
        let fits = |coin: &usize| (1..=MAX_AMOUNT).contains(coin);
        let is_valid = self.amount <= MAX_AMOUNT
            && self.coins.len() <= MAX_COINS
            && self.coins.contains(&1)
            && self.coins.iter().all(fits);

        if is_valid {
            Ok(self)
        } else {
            Err("invalid challenge".into())
        }
    }
}
