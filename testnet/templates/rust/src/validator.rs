//! The validator of this subnet: an answer with fewer coins gets a higher score.
//!
//! An answer is hard to find but easy to check. The validator checks that the coins add up to the amount.
//! Then it compares the number of coins with the shortest correct answer of the round. The validator
//! never has to solve the task itself.

use crate::task::{Answer, Challenge};
use serde::{Deserialize, Serialize};
use taonet_neuron::{Result, Round, Weights};

/// How far one round moves a miner's average score.
const RATE: f64 = 0.125;

/// What the validator remembers. It is saved after each round, and survives a restart.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    /// The average score by hotkey. A newcomer that takes over a UID starts at 0.
    averages: Weights,
}

/// Asks all miners to pay an amount, and counts the coins in their answers.
pub async fn validate(round: Round, memory: &mut Memory) -> Result<Option<Weights>> {
    let challenge = draw(round.seed());

    let mut counts = Vec::new();
    for (miner, answer) in round.ask_all::<_, Answer>(|_| &challenge).await {
        let coins = answer.ok().filter(|coins| challenge.is_paid_by(coins));
        counts.push((miner.hotkey, coins.map(|coins| coins.len())));
    }
    let Some(fewest) = counts.iter().filter_map(|(_, count)| *count).min() else {
        return Ok(None);
    };

    // The fewest coins get the full score, and each additional coin halves it.
    let mut averages = Weights::new();
    for (hotkey, count) in counts {
        let score = count.map_or(0.0, |count| 0.5_f64.powf((count - fewest) as f64));
        let before = memory.averages.get(&hotkey).unwrap_or(&0.0);
        averages.insert(hotkey, before + RATE * (score - before));
    }

    memory.averages = averages.clone();
    Ok(Some(averages))
}

/// Derives an amount and four coin values from a seed that miners cannot predict.
fn draw(seed: u64) -> Challenge {
    let part = |shift: u32, below: usize| (seed >> shift) as usize % below;
    Challenge {
        amount: 200 + part(0, 800),
        coins: vec![1, 10 + part(16, 10), 30 + part(32, 10), 70 + part(48, 20)],
    }
}
