//! The task of the machine-learning subnets. A miner answers each question with a *belief*, which is a probability for
//! each possible answer.
//!
//! ```text
//! ▶ [{"input":"off with her ___","options":["head","life","very"]}, ...]
//! ◀ [{"head":97,"life":3}, ...]
//! ```
//!
//! Rules:
//! 1. The *loss* of a belief is its squared error (the Brier score). The loss is 0 if all probability is on the right
//!    answer, and 2 if all probability is on one wrong answer. An empty belief has the loss 1. A miner minimizes its
//!    expected loss by reporting its true probabilities.
//! 2. The *baseline* is the simplest miner of a subnet, or an even guess among the options in a round where that does
//!    better. A miner's score measures how much lower its loss is than the baseline's loss on the same questions.
//!    Other miners do not affect the score.
//! 3. The score is `(baseline's loss - miner's loss) / (2 * simplest miner's mean loss on the whole test set)`. A
//!    perfect miner therefore scores about 0.5. The factor 2 leaves room for higher scores in rounds where the
//!    baseline does badly.
//!
//! [`subnets`] has the built-in subnets with their data and their miners. [`questions`] reads a validator's own
//! questions.

pub mod questions;
pub mod subnets;
#[cfg(test)]
mod tests;

use super::task::{Miner, Score, SplitMix64, Task, Validator, Verdict};
use crate::Error;
use serde::{Deserialize, Serialize};
use serde_json::{Number, json};
use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

/// A belief stores its probabilities as integer *shares*, which sum to this number.
pub const WHOLE: u64 = 65_535;

/// What a verdict calls the baseline's loss. A validator reports only free text, in which screens look for this label.
pub const BASELINE_LABEL: &str = "baseline";

/// The maximum number of questions in a challenge. Five challenges of this size are enough to distinguish a miner with
/// 96 % right answers from a miner with 98 %.
pub(crate) const MAX_QUESTIONS: usize = 64;

/// The maximum number of guesses in a miner's belief. The limit ensures that a full answer fits into one HTTP body.
const MAX_GUESSES: usize = 16;

/// [`Belief::product`] adds this to every share before it multiplies. Otherwise a share of 0 in one belief would
/// eliminate that guess.
const SMOOTHING: u64 = 64;

/// The placeholder for a missing word.
pub const GAP: &str = "___";

/// One question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    /// Either a text, or numeric data such as pixels, with one hex digit per value.
    pub input: String,
    /// The possible answers; empty if any text is possible.
    #[serde(default)]
    pub options: Vec<String>,
}

impl Question {
    /// Splits the input at spaces into `count` parts, and returns a question that contains only the part at `index`. A
    /// miner uses this to send each part to a different subnet.
    pub fn part(&self, index: usize, count: usize) -> Question {
        let input = self.input.splitn(count, ' ').nth(index).unwrap_or_default().to_owned();
        Question { input, options: self.options.clone() }
    }

    /// The answer of a miner that knows nothing. It is empty if any text is possible.
    fn even_guess(&self) -> Belief {
        Belief::new(self.options.iter().map(|option| (option.as_str(), 1)))
    }
}

/// The words of a text, without punctuation.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|c: char| !c.is_alphanumeric() && c != '\'');
    parts.map(|word| word.trim_matches('\'')).filter(|word| !word.is_empty())
}

/// A set of guesses, whose shares sum to [`WHOLE`]. A belief without guesses means "no answer".
///
/// In JSON, a belief is an object that maps guesses to non-negative numbers. Only the ratios of these numbers matter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "BTreeMap<String, Number>")]
pub struct Belief(BTreeMap<String, u64>);

impl Belief {
    /// Creates a belief whose shares are proportional to the weights. If a guess occurs several times, its weights are
    /// added.
    pub fn new<'g>(weights: impl IntoIterator<Item = (&'g str, u64)>) -> Belief {
        Belief::with_limit(weights, MAX_GUESSES)
    }

    fn with_limit<'g>(weights: impl IntoIterator<Item = (&'g str, u64)>, max_guesses: usize) -> Belief {
        let mut sums = BTreeMap::<&str, u128>::new();
        for (guess, weight) in weights.into_iter().filter(|(_, weight)| *weight > 0) {
            *sums.entry(guess).or_default() += u128::from(weight);
        }
        Belief::normalized(sums.into_iter().collect(), max_guesses)
    }

    /// Keeps the heaviest guesses, and scales their weights so that they sum to [`WHOLE`].
    fn normalized(mut weights: Vec<(&str, u128)>, max_guesses: usize) -> Belief {
        weights.sort_by_key(|(_, weight)| Reverse(*weight));
        weights.truncate(max_guesses);

        let mut total: u128 = weights.iter().map(|(_, weight)| weight).sum();
        let mut shares = BTreeMap::new();
        let mut left = WHOLE;

        // The largest weight comes last, and receives the rounding remainder.
        for (guess, weight) in weights.into_iter().rev() {
            let share = (weight * u128::from(left) / total) as u64;
            total -= weight;
            left -= share;
            if share > 0 {
                shares.insert(guess.to_owned(), share);
            }
        }
        Belief(shares)
    }

    /// The belief that puts all probability on one guess.
    pub fn sure(guess: &str) -> Belief {
        Belief::new([(guess, 1)])
    }

    /// The guesses with their shares, in alphabetical order.
    pub fn shares(&self) -> impl Iterator<Item = (&str, u64)> {
        self.0.iter().map(|(guess, share)| (guess.as_str(), *share))
    }

    /// The share of a guess, from 0 to [`WHOLE`].
    pub fn share(&self, guess: &str) -> u64 {
        self.0.get(guess).copied().unwrap_or_default()
    }

    /// The guess with the largest share.
    pub fn best(&self) -> Option<&str> {
        self.shares().max_by_key(|(_, share)| *share).map(|(guess, _)| guess)
    }

    /// The squared error, from 0 to twice [`WHOLE`].
    pub fn loss(&self, truth: &str) -> u64 {
        let wrong = self.shares().filter(|(guess, _)| *guess != truth).map(|(_, share)| share.pow(2));
        (wrong.sum::<u64>() + (WHOLE - self.share(truth)).pow(2)) / WHOLE
    }

    /// The weighted mean. Use it to combine the beliefs of miners that saw the same input. It keeps all their
    /// guesses, because dropping some would inflate the shares of the others.
    pub fn mean<'b>(beliefs: impl IntoIterator<Item = (&'b Belief, u32)>) -> Belief {
        let weights = beliefs.into_iter().flat_map(|(belief, weight)| {
            belief.shares().map(move |(guess, share)| (guess, share * u64::from(weight)))
        });
        Belief::with_limit(weights, usize::MAX)
    }

    /// The normalized product of the shares. Use it to combine the beliefs of miners that saw different inputs, such as
    /// a picture and a sound recording of the same digit.
    pub fn product(&self, other: &Belief) -> Belief {
        let guesses = self.0.keys().chain(other.0.keys().filter(|guess| !self.0.contains_key(*guess)));
        let weight = |guess: &str| (self.share(guess) + SMOOTHING) * (other.share(guess) + SMOOTHING);
        Belief::new(guesses.map(|guess| (guess.as_str(), weight(guess))))
    }
}

impl TryFrom<BTreeMap<String, Number>> for Belief {
    type Error = Error;

    fn try_from(numbers: BTreeMap<String, Number>) -> Result<Belief, Error> {
        let weights: Option<Vec<_>> =
            numbers.iter().map(|(guess, number)| Some((guess.as_str(), billionths(number)?))).collect();
        weights
            .map(Belief::new)
            .ok_or_else(|| Error::expected("a weight from 0 to 10^10 for each candidate answer"))
    }
}

/// Converts a JSON number such as `97`, `0.97` or `1e-7` to billionths, rounding down. Returns `None` if the number is
/// negative or too large.
fn billionths(number: &Number) -> Option<u64> {
    // This crate has no floats, so the number is read from its text: all its digits, times a power of ten.
    let text = number.to_string();
    let (mantissa, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits: u64 = [whole, fraction].concat().parse().ok()?;
    let exponent = exponent.parse::<i32>().ok()? + 9 - fraction.len() as i32;
    let power = 10_u64.checked_pow(exponent.unsigned_abs());

    if exponent < 0 { Some(power.map_or(0, |power| digits / power)) } else { digits.checked_mul(power?) }
}

/// The task `beliefs`. An answer has one belief for each question; missing beliefs count as empty.
#[derive(Clone, Copy, Debug)]
pub struct Beliefs;

impl Task for Beliefs {
    type Challenge = Vec<Question>;
    type Answer = Vec<Belief>;
    const NAME: &'static str = "beliefs";

    fn write_challenge(questions: &Vec<Question>) -> String {
        json!(questions).to_string()
    }

    fn read_challenge(json: &str) -> Result<Vec<Question>, Error> {
        let questions = serde_json::from_str(json).ok().filter(|all: &Vec<_>| all.len() <= MAX_QUESTIONS);
        questions.ok_or_else(|| {
            Error::expected(r#"a JSON array of at most 64 questions {"input":"...","options":[...]}"#)
        })
    }

    fn write_answer(beliefs: &Vec<Belief>) -> String {
        json!(beliefs).to_string()
    }

    fn read_answer(json: &str) -> Result<Vec<Belief>, Error> {
        let beliefs = serde_json::from_str(json).ok().filter(|all: &Vec<_>| all.len() <= MAX_QUESTIONS);
        beliefs.ok_or_else(|| {
            Error::expected(r#"a JSON array of at most 64 beliefs such as {"head":97,"life":3}"#)
        })
    }
}

/// A miner that answers each question independently of the others. Its clones share the trained model.
#[derive(Clone)]
struct Model(Arc<dyn Fn(&Question) -> Belief + Send + Sync>);

impl Model {
    fn new(answer: impl Fn(&Question) -> Belief + Send + Sync + 'static) -> Model {
        Model(Arc::new(answer))
    }

    fn answer(&self, question: &Question) -> Belief {
        self.0(question)
    }
}

impl Miner<Beliefs> for Model {
    fn forward(&mut self, questions: &Vec<Question>) -> Vec<Belief> {
        questions.iter().map(|question| self.answer(question)).collect()
    }
}

/// A question with its right answer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct Example {
    pub question: Question,
    pub truth: String,
}

/// An example, with the losses that a miner must beat.
struct Benchmark {
    example: Example,
    simplest_loss: u64,
    guessing_loss: u64,
}

/// The honest validator of this task.
#[derive(Clone)]
struct Judge {
    /// The list is never empty.
    test_set: Arc<[Benchmark]>,
    /// The simplest miner's mean loss on the test set; at least 1.
    mean_loss: u64,
    /// The questions of the current round, as indices into `test_set`.
    asked: Vec<usize>,
}

impl Judge {
    fn new(test_set: Vec<Example>, baseline: &Model, questions: usize) -> Result<Judge, Error> {
        let with_loss = |example: Example| Benchmark {
            simplest_loss: baseline.answer(&example.question).loss(&example.truth),
            guessing_loss: example.question.even_guess().loss(&example.truth),
            example,
        };
        let test_set: Arc<[_]> = test_set.into_iter().map(with_loss).collect();

        let total: u64 = test_set.iter().map(|benchmark| benchmark.simplest_loss).sum();
        let mean_loss = total
            .checked_div(test_set.len() as u64)
            .ok_or_else(|| Error::expected("at least one question"))?;

        Ok(Judge { test_set, mean_loss: mean_loss.max(1), asked: vec![0; questions] })
    }

    fn verdict(&self, beliefs: &[Belief]) -> Verdict {
        let mut loss = 0;
        let mut simplest = 0;
        let mut guessing = 0;
        let mut right = 0;
        for (index, at) in self.asked.iter().enumerate() {
            let Benchmark { example: Example { truth, .. }, simplest_loss, guessing_loss } =
                &self.test_set[*at];
            let belief = beliefs.get(index);
            loss += belief.map_or(WHOLE, |belief| belief.loss(truth));
            right += usize::from(belief.and_then(Belief::best) == Some(truth));
            simplest += simplest_loss;
            guessing += guessing_loss;
        }

        let count = self.asked.len() as u64;
        // Rules 2 and 3. The baseline is never worse than giving no answer.
        let baseline = (count * WHOLE).min(simplest).min(guessing);
        let score = baseline.saturating_sub(loss) * WHOLE / (2 * count * self.mean_loss);

        let mean = |sum: u64| format!("{}.{:03}", sum / count / WHOLE, sum / count % WHOLE * 1_000 / WHOLE);
        let why =
            format!("{right} of {count} right, loss {}, {BASELINE_LABEL} {}", mean(loss), mean(baseline));
        Verdict::new(Score(u16::try_from(score).unwrap_or(u16::MAX)), why)
    }
}

impl Validator<Beliefs> for Judge {
    fn forward(&mut self, seed: u64) -> Vec<Question> {
        let mut numbers = SplitMix64(seed);
        self.asked.fill_with(|| numbers.below(self.test_set.len()));
        self.asked.iter().map(|at| self.test_set[*at].example.question.clone()).collect()
    }

    fn score(&mut self, _: &Vec<Question>, answers: &[Option<Vec<Belief>>]) -> Vec<Verdict> {
        answers
            .iter()
            .map(|answer| answer.as_ref().map_or_else(Verdict::missing, |beliefs| self.verdict(beliefs)))
            .collect()
    }
}
