//! The task `tour`: a short round trip through all points.
//!
//! Rules:
//! 1. A challenge has [`POINTS`] points with integer coordinates from 0 to 65,535, derived from a seed
//!    ([`Challenge::draw`]).
//! 2. An answer is an order of the points. It is valid if it contains every point exactly once; the trip ends at the
//!    first point. The length of a leg is the Euclidean distance, rounded down ([`Point::distance`]).
//! 3. The score compares an answer with the best known one: the best valid answer of the round, or the validator's own
//!    if it is shorter. With r = best / length, the score is r^8 ([`Judge`]).
//! 4. Miners differ by their [`Method`], from a simple heuristic to a local search.
//!
//! The task is a good example because the work is real (finding the shortest tour is hard), everyone can check an
//! answer in microseconds, and better methods have clearly better results. Integer arithmetic makes all validators
//! agree exactly.
//!
//! ```
//! use taonet_subnets::neurons::task::{Miner, Validator};
//! use taonet_subnets::neurons::tour::{Judge, Method};
//!
//! let challenge = Judge.forward(7);
//! let answers: Vec<_> = Method::ALL.map(|mut method| Some(method.forward(&challenge))).into();
//! let verdicts = Judge.score(&challenge, &answers);
//! assert!(verdicts[0].score < verdicts[4].score, "{verdicts:?}");
//! ```

mod methods;
#[cfg(test)]
mod tests;

pub use methods::Method;

use serde_json::json;

use super::task::{Malformed, Miner, Score, SplitMix64, Task, Validator, Verdict};

/// The number of points of a validator's challenge. With 60 points one round shows clearly which method is better, and
/// the best method answers within a few milliseconds.
pub const POINTS: usize = 60;

/// The fewest points of a challenge. With three points, every order has the same length.
const MIN_POINTS: usize = 4;

/// The maximum number of points of a challenge. The methods take up to cubic time; at this size the slowest one takes
/// less than a second.
const MAX_POINTS: usize = 256;

/// The points in the order of a tour, by their position in the challenge.
pub type Answer = Vec<u16>;

/// This task.
#[derive(Clone, Copy, Debug)]
pub struct Tour;

impl Task for Tour {
    type Challenge = Challenge;
    type Answer = Answer;
    const NAME: &'static str = "tour";

    /// Writes `[[x,y],[x,y],...]`.
    fn write_challenge(challenge: &Challenge) -> String {
        let pairs: Vec<[u16; 2]> = challenge.points.iter().map(|point| [point.x, point.y]).collect();
        json!(pairs).to_string()
    }

    fn read_challenge(json: &str) -> Result<Challenge, Malformed> {
        let pairs: Vec<[u16; 2]> =
            serde_json::from_str(json).map_err(|_| Malformed("a JSON array of pairs [x,y]"))?;
        Challenge::new(pairs.into_iter().map(|[x, y]| Point { x, y }).collect())
    }

    /// Writes `[3,0,2,...]`.
    fn write_answer(answer: &Answer) -> String {
        json!(answer).to_string()
    }

    fn read_answer(json: &str) -> Result<Answer, Malformed> {
        let answer = serde_json::from_str(json).ok().filter(|answer: &Answer| answer.len() <= MAX_POINTS);
        answer.ok_or(Malformed("a JSON array of at most 256 integers from 0 to 65535"))
    }
}

/// A method is a miner that answers with its tour.
impl Miner<Tour> for Method {
    fn forward(&mut self, challenge: &Challenge) -> Answer {
        self.tour(challenge)
    }
}

/// A point of the map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub struct Point {
    pub x: u16,
    pub y: u16,
}

impl Point {
    /// The Euclidean distance to `other`, rounded down.
    pub fn distance(self, other: Point) -> u64 {
        let dx = u64::from(self.x.abs_diff(other.x));
        let dy = u64::from(self.y.abs_diff(other.y));
        (dx * dx + dy * dy).isqrt()
    }
}

/// The points to visit, from 4 to 256.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Challenge {
    points: Vec<Point>,
}

impl Challenge {
    /// A challenge with these points. Fails if there are too few or too many.
    pub fn new(points: Vec<Point>) -> Result<Challenge, Malformed> {
        let is_valid = (MIN_POINTS..=MAX_POINTS).contains(&points.len());
        is_valid.then_some(Challenge { points }).ok_or(Malformed("between 4 and 256 points"))
    }

    /// A challenge with `count` points, limited to the valid range, from a `seed`.
    ///
    /// Each point takes one number of splitmix64: x is its lowest 16 bits, y the next 16 bits.
    pub fn draw(seed: u64, count: usize) -> Challenge {
        let mut numbers = SplitMix64(seed);
        let mut point = || {
            let number = numbers.next();
            Point { x: number as u16, y: (number >> 16) as u16 }
        };
        Challenge { points: (0..count.clamp(MIN_POINTS, MAX_POINTS)).map(|_| point()).collect() }
    }

    /// The length of a valid tour. Check it with [`Challenge::fault`] first.
    pub fn length(&self, order: &[u16]) -> u64 {
        let mut visited = order.iter().filter_map(|&at| self.points.get(usize::from(at)));
        let Some(&first) = visited.next() else { return 0 };
        let (last, open) = visited.fold((first, 0), |(from, sum), &to| (to, sum + from.distance(to)));
        open + last.distance(first)
    }

    /// Why `order` is not a valid tour; `None` if it visits every point exactly once.
    pub fn fault(&self, order: &[u16]) -> Option<String> {
        if order.len() != self.points.len() {
            return Some(format!("{} stops instead of {}", order.len(), self.points.len()));
        }
        let mut seen = vec![false; self.points.len()];
        for &at in order {
            match seen.get_mut(usize::from(at)) {
                None => return Some(format!("no point {at}")),
                Some(true) => return Some(format!("point {at} twice")),
                Some(unseen) => *unseen = true,
            }
        }
        None
    }
}

/// The honest validator of this task.
///
/// Why the eighth power of best / length: the lengths of sensible methods differ by a few percent, and a reward that
/// differs by a few percent is no incentive to improve. With r^8 a tour that is 5 % longer than the best earns two
/// thirds, one that is 10 % longer less than half, and one that is 25 % longer a sixth.
///
/// Why the best answer of the round: the shortest possible tour is unknown, and a miner that is better than all
/// built-in methods sets a new standard for the others.
#[derive(Clone, Copy, Debug, Default)]
pub struct Judge;

impl Validator<Tour> for Judge {
    fn forward(&mut self, seed: u64) -> Challenge {
        Challenge::draw(seed, POINTS)
    }

    /// The validator's own tour uses the best built-in method, so that a miner without competitors needs a good answer
    /// too.
    fn score(&mut self, challenge: &Challenge, answers: &[Option<Answer>]) -> Vec<Verdict> {
        judge(challenge, challenge.length(&Method::OrOpt.tour(challenge)), answers)
    }
}

/// Scores all answers of a round. `reference` is the length of the validator's own tour.
fn judge(challenge: &Challenge, reference: u64, answers: &[Option<Answer>]) -> Vec<Verdict> {
    let measure = |answer: &Option<Answer>| {
        let order = answer.as_ref().ok_or_else(Verdict::missing)?;
        let fault = challenge.fault(order).map(|fault| Verdict::new(Score::ZERO, fault));
        fault.map_or_else(|| Ok(challenge.length(order)), Err)
    };
    let lengths: Vec<Result<u64, Verdict>> = answers.iter().map(measure).collect();
    let best = lengths.iter().flatten().copied().fold(reference, u64::min);
    let verdict = |length: u64| {
        let ratio = length * 1_000 / best.max(1);
        let why = format!("length {length}, {}.{:03} x best", ratio / 1_000, ratio % 1_000);
        Verdict::new(score(best, length), why)
    };
    lengths.into_iter().map(|length| length.map_or_else(|rejected| rejected, verdict)).collect()
}

/// (best / length)^8, in 65,535ths, by three squarings, each rounded down.
fn score(best: u64, length: u64) -> Score {
    let one = u64::from(u16::MAX);
    // If all points are equal, all tours have the length 0 and are equally good.
    let ratio = (best.min(length) * one).checked_div(length).unwrap_or(one);
    let square = |r: u64| r * r / one;
    Score(u16::try_from(square(square(square(ratio)))).unwrap_or(u16::MAX))
}
