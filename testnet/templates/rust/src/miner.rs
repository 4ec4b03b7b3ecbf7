//! Two ways to mine: [`greedy`] is fast, and [`thorough`] always finds the best answer.

use crate::task::{Answer, Challenge};
use std::sync::atomic::{AtomicU64, Ordering};
use taonet_neuron::{Hotkey, Request, Result};

/// What one miner keeps between questions. It answers several at once, so whatever changes must be an
/// atomic or in a `Mutex`.
pub struct State {
    hotkey: Hotkey,
    questions: AtomicU64,
}

/// Runs whenever a miner starts. Load your model or open your database here.
pub async fn start(hotkey: Hotkey) -> Result<State> {
    let questions = AtomicU64::new(0);
    Ok(State { hotkey, questions })
}

/// Repeatedly takes the largest coin that fits. For example, with coins of 1, 10 and 25, it pays 30 as
/// `25 1 1 1 1 1`.
pub async fn greedy(request: Request<Challenge>) -> Result<Answer> {
    let challenge = request.question.checked()?;

    let mut coins = challenge.coins.clone();
    coins.sort_unstable();

    let mut answer = Answer::new();
    let mut left = challenge.amount;
    for coin in coins.into_iter().rev() {
        answer.extend(std::iter::repeat_n(coin, left / coin));
        left %= coin;
    }
    Ok(answer)
}

/// Finds the fewest coins for every amount from 1 up to the requested amount. For example, with coins of
/// 1, 10 and 25, it pays 30 as `10 10 10`.
pub async fn thorough(request: Request<Challenge>, state: &State) -> Result<Answer> {
    let challenge = request.question.checked()?;

    let questions = state.questions.fetch_add(1, Ordering::Relaxed) + 1;
    if questions.is_multiple_of(100) {
        println!("{} has had {questions} questions", state.hotkey);
    }

    // `fewest[amount]` describes the best way to pay `amount`, as a pair: the number of coins, and
    // the value of the last coin.
    let mut fewest = vec![(0, 0)];
    for amount in 1..=challenge.amount {
        let fitting = challenge.coins.iter().filter(|coin| **coin <= amount);
        let best = fitting
            .map(|coin| (fewest[amount - coin].0 + 1, *coin))
            .min();
        fewest.push(best.expect("the coin of 1 always fits"));
    }

    let mut answer = Answer::new();
    let mut left = challenge.amount;
    while left > 0 {
        let (_, coin) = fewest[left];
        answer.push(coin);
        left -= coin;
    }
    Ok(answer)
}
