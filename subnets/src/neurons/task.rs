//! What a subnet asks of its miners, and how its validators score the answers.
//!
//! 1. A [`Task`] defines challenges and answers, and the JSON form of both. A [`SerdeTask`] gets the JSON form from
//!    serde.
//! 2. A [`Miner`] answers: `forward` turns a challenge into an answer.
//! 3. A [`Validator`] asks and scores: `forward` creates the challenge of a round, and `score` gives each answer a
//!    [`Verdict`]. [`crate::neurons::validator`] turns verdicts into weights, in the same way for every task.
//!
//! The same traits are used in a single-process simulation and in real processes that communicate over HTTP.
//! A simulation needs deterministic implementations, but real processes do not.
//!
//! These traits suit a task whose answers are scored at once. For I/O, errors, delayed scores, commitments or saved
//! state, write async functions with the crate `taonet-neuron` instead.
//!
//! This example is a whole subnet whose task is to find square roots:
//!
//! ```
//! use taonet_subnets::neurons::task::{Miner, Score, SerdeTask, Validator, Verdict};
//!
//! struct Root;
//! impl SerdeTask for Root {
//!     type Challenge = u64;
//!     type Answer = u64;
//!     const NAME: &'static str = "root";
//! }
//!
//! struct Newton;
//! impl Miner<Root> for Newton {
//!     fn forward(&mut self, challenge: &u64) -> u64 { challenge.isqrt() }
//! }
//!
//! struct Checker;
//! impl Validator<Root> for Checker {
//!     fn forward(&mut self, seed: u64) -> u64 { seed % 1_000 }
//!     fn score(&mut self, challenge: &u64, answers: &[Option<u64>]) -> Vec<Verdict> {
//!         let judge = |answer: &Option<u64>| match answer {
//!             Some(root) if *root == challenge.isqrt() => Verdict::new(Score::MAX, "exact"),
//!             Some(_) => Verdict::new(Score::ZERO, "wrong"),
//!             None => Verdict::missing(),
//!         };
//!         answers.iter().map(judge).collect()
//!     }
//! }
//!
//! let challenge = Checker.forward(12_081);
//! let answers = [Some(Newton.forward(&challenge)), Some(3), None];
//! let scores: Vec<u16> = Checker.score(&challenge, &answers).iter().map(|verdict| verdict.score.0).collect();
//! assert_eq!(scores, [65_535, 0, 0]);
//! ```

use crate::Error;
use serde::{Serialize, de::DeserializeOwned};
use std::fmt;

/// The score of an answer. It has the same scale as a weight: from 0 for a worthless answer to 65,535 for the best
/// possible answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Score(pub u16);

impl Score {
    /// The lowest score, given for a missing or wrong answer.
    pub const ZERO: Score = Score(0);
    /// The highest score.
    pub const MAX: Score = Score(u16::MAX);
}

/// Writes three decimals, rounded down: `0.731`.
impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let thousandths = u32::from(self.0) * 1_000 / u32::from(u16::MAX);
        write!(f, "{}.{:03}", thousandths / 1_000, thousandths % 1_000)
    }
}

/// The score of one answer, with its reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The score.
    pub score: Score,
    /// The reason, as a short human-readable text.
    pub why: String,
}

impl Verdict {
    /// A verdict with this score and reason.
    pub fn new(score: Score, why: impl Into<String>) -> Verdict {
        Verdict { score, why: why.into() }
    }

    /// The verdict on a miner that sent no valid answer in time.
    pub fn missing() -> Verdict {
        Verdict::new(Score::ZERO, "no answer")
    }
}

/// The challenges and answers of a subnet.
///
/// Each challenge and each answer is sent as one JSON value, so that miners can be written in any language. The JSON
/// comes from untrusted peers, so the `read_*` functions must limit the size of their input and must never panic. A
/// value that is written and then read back must equal the original.
pub trait Task {
    /// The question of a validator.
    type Challenge;
    /// The answer of a miner.
    type Answer;
    /// The name of the task: lower-case letters, digits and dashes.
    const NAME: &'static str;

    /// The challenge as one JSON value.
    fn write_challenge(challenge: &Self::Challenge) -> String;
    /// Reads a challenge.
    fn read_challenge(json: &str) -> Result<Self::Challenge, Error>;
    /// The answer as one JSON value.
    fn write_answer(answer: &Self::Answer) -> String;
    /// Reads an answer. Whether it is correct is decided by [`Validator::score`].
    fn read_answer(json: &str) -> Result<Self::Answer, Error>;
}

/// A [`Task`] whose challenges and answers are converted to and from JSON by serde.
pub trait SerdeTask {
    /// The question of a validator.
    type Challenge: Serialize + DeserializeOwned;
    /// The answer of a miner.
    type Answer: Serialize + DeserializeOwned;
    /// The name of the task: lower-case letters, digits and dashes.
    const NAME: &'static str;

    /// Whether a miner may work on this challenge. Challenges are untrusted, so this should reject any challenge that
    /// would take too much work.
    fn is_valid(_challenge: &Self::Challenge) -> bool {
        true
    }
}

impl<T: SerdeTask> Task for T {
    type Challenge = T::Challenge;
    type Answer = T::Answer;
    const NAME: &'static str = T::NAME;

    fn write_challenge(challenge: &T::Challenge) -> String {
        to_json_or_reason(challenge)
    }

    fn read_challenge(json: &str) -> Result<T::Challenge, Error> {
        check_serialized(json)?;
        serde_json::from_str(json)
            .ok()
            .filter(T::is_valid)
            .ok_or_else(|| Error::expected("a valid challenge for this task"))
    }

    fn write_answer(answer: &T::Answer) -> String {
        to_json_or_reason(answer)
    }

    fn read_answer(json: &str) -> Result<T::Answer, Error> {
        check_serialized(json)?;
        serde_json::from_str(json).map_err(|_| Error::expected("a valid answer for this task"))
    }
}

/// The beginning of the text that is written in place of a value that serde cannot convert. No JSON begins like this.
const NOT_SERIALIZABLE: &str = "failed to serialize the task's type as JSON";

/// A subnet's own type can fail to serialize, for example if it has a map with tuples as keys. The `write_*` functions
/// of [`Task`] cannot return an error, so they return the reason in place of the JSON.
fn to_json_or_reason(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_else(|error| format!("{NOT_SERIALIZABLE}: {error}"))
}

/// Turns the reason from [`to_json_or_reason`] back into an error, which verdicts and logs then show.
fn check_serialized(json: &str) -> Result<(), Error> {
    if json.starts_with(NOT_SERIALIZABLE) {
        return Err(Error::Parse(json.to_owned()));
    }
    Ok(())
}

/// A miner's method of answering challenges.
pub trait Miner<T: Task> {
    /// The miner's answer to `challenge`. In a process, a question that has waited for an earlier one for a tenth of
    /// its timeout goes to a copy of the miner, whose changes are then dropped.
    fn forward(&mut self, challenge: &T::Challenge) -> T::Answer;

    /// The answers that the miner wants to buy from other miners before it answers `challenge`.
    fn orders(&self, _challenge: &T::Challenge) -> Vec<Order> {
        Vec::new()
    }

    /// Answers `challenge` using the answers that were bought with [`Miner::orders`]. `bought` has one entry per order:
    /// the purchased JSON, or `None` if the purchase failed.
    fn forward_with(&mut self, challenge: &T::Challenge, _bought: &[Option<String>]) -> T::Answer {
        self.forward(challenge)
    }
}

/// An order to buy an answer from one of the best miners of a subnet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The name of the subnet.
    pub subnet: String,
    /// The [`Task::NAME`].
    pub task: &'static str,
    /// The challenge as JSON.
    pub challenge: String,
}

impl Order {
    /// Creates an order to `subnet`, which must run the task `T`.
    pub fn new<T: Task>(subnet: &str, challenge: &T::Challenge) -> Order {
        Order { subnet: subnet.to_owned(), task: T::NAME, challenge: T::write_challenge(challenge) }
    }
}

/// Creates challenges and scores answers.
pub trait Validator<T: Task> {
    /// The challenge of a round. All miners get the same one, so that their answers can be compared. `seed` is
    /// different in every round and cannot be predicted.
    fn forward(&mut self, seed: u64) -> T::Challenge;

    /// Scores the answers of a round: one verdict per answer, in the same order. `None` stands for a miner that sent no
    /// valid answer in time. An answer without a verdict counts as missing.
    ///
    /// A position does not identify a miner: it changes when miners come and go. So remember nothing by position.
    fn score(&mut self, challenge: &T::Challenge, answers: &[Option<T::Answer>]) -> Vec<Verdict>;
}

/// A small random number generator. SplitMix64 is available in many languages, so challenges can be reproduced
/// anywhere.
pub(super) struct SplitMix64(pub(super) u64);

impl SplitMix64 {
    /// A number in `0..end`.
    pub(super) fn below(&mut self, end: usize) -> usize {
        (self.next() % end.max(1) as u64) as usize
    }

    pub(super) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A task whose valid challenges are the numbers up to 9.
    struct Digit;

    impl SerdeTask for Digit {
        type Challenge = u8;
        type Answer = u8;
        const NAME: &'static str = "digit";

        fn is_valid(challenge: &u8) -> bool {
            *challenge <= 9
        }
    }

    #[test]
    fn a_challenge_must_have_the_right_type_and_be_valid() {
        assert_eq!(Digit::read_challenge("9"), Ok(9));
        for json in ["10", "[]"] {
            assert_eq!(Digit::read_challenge(json), Err(Error::expected("a valid challenge for this task")));
        }
    }

    #[test]
    fn an_answer_must_have_the_right_type() {
        assert_eq!(Digit::read_answer("10"), Ok(10));
        assert_eq!(Digit::read_answer("[]"), Err(Error::expected("a valid answer for this task")));
    }

    #[test]
    fn reading_a_value_that_failed_to_serialize_gives_the_reason() {
        let reason = to_json_or_reason(&std::collections::BTreeMap::from([((1, 2), 3)]));
        assert!(reason.starts_with("failed to serialize"), "{reason}");
        assert_eq!(Digit::read_challenge(&reason), Err(Error::Parse(reason.clone())));
        assert_eq!(Digit::read_answer(&reason), Err(Error::Parse(reason)));
    }

    #[test]
    fn a_random_number_of_an_empty_range_is_zero() {
        assert_eq!(SplitMix64(7).below(0), 0);
    }
}
