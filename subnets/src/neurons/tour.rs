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

pub use methods::Method;

use super::task::{Miner, Score, SplitMix64, Task, Validator, Verdict};
use crate::ParseError;
use serde_json::json;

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

    fn read_challenge(json: &str) -> Result<Challenge, ParseError> {
        let pairs: Vec<[u16; 2]> =
            serde_json::from_str(json).map_err(|_| ParseError::expected("a JSON array of pairs [x,y]"))?;
        Challenge::new(pairs.into_iter().map(|[x, y]| Point { x, y }).collect())
    }

    /// Writes `[3,0,2,...]`.
    fn write_answer(answer: &Answer) -> String {
        json!(answer).to_string()
    }

    fn read_answer(json: &str) -> Result<Answer, ParseError> {
        let answer = serde_json::from_str(json).ok().filter(|answer: &Answer| answer.len() <= MAX_POINTS);
        answer.ok_or_else(|| ParseError::expected("a JSON array of at most 256 integers from 0 to 65535"))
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
    pub fn new(points: Vec<Point>) -> Result<Challenge, ParseError> {
        let is_valid = (MIN_POINTS..=MAX_POINTS).contains(&points.len());
        is_valid
            .then_some(Challenge { points })
            .ok_or_else(|| ParseError::expected("between 4 and 256 points"))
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn mean_lengths(seeds: std::ops::Range<u64>) -> [u64; 5] {
        let count = seeds.end - seeds.start;
        let challenges: Vec<Challenge> = seeds.map(|seed| Challenge::draw(seed, POINTS)).collect();
        Method::ALL.map(|method| {
            let lengths = challenges.iter().map(|challenge| challenge.length(&method.tour(challenge)));
            lengths.sum::<u64>() / count
        })
    }

    /// The lengths in the table of `methods`, in percent of those of the best method.
    #[test]
    fn the_methods_rank_as_documented() {
        let means = mean_lengths(0..300);
        let best = means[4];
        let percent = means.map(|mean| mean * 100 / best);
        assert!(means.is_sorted_by(|worse, better| worse > better), "{means:?}");
        assert_eq!(percent, [161, 122, 117, 105, 100], "mean lengths {means:?}");
    }

    /// The mean scores in the table of `methods`.
    #[test]
    fn mean_scores_are_as_documented() {
        let rounds = 100;
        let mut sums = [0u32; 5];
        for seed in 0..rounds {
            let challenge = Judge.forward(seed);
            let answers: Vec<_> = Method::ALL.map(|method| Some(method.tour(&challenge))).into();
            for (sum, verdict) in sums.iter_mut().zip(Judge.score(&challenge, &answers)) {
                *sum += u32::from(verdict.score.0);
            }
        }
        let means = sums.map(|sum| Score((sum / rounds as u32) as u16).to_string());
        assert_eq!(means, ["0.028", "0.230", "0.311", "0.659", "1.000"]);
    }

    #[test]
    fn wrong_answers_get_no_score_and_a_reason() {
        let challenge = Challenge::draw(1, 5);
        let table: [(Option<Answer>, &str); 5] = [
            (None, "no answer"),
            (Some(vec![]), "0 stops instead of 5"),
            (Some(vec![0, 1, 2, 3, 4, 0]), "6 stops instead of 5"),
            (Some(vec![0, 1, 2, 3, 3]), "point 3 twice"),
            (Some(vec![0, 1, 2, 3, 5]), "no point 5"),
        ];
        let answers: Vec<_> = table.iter().map(|(answer, _)| answer.clone()).collect();
        for (verdict, (answer, why)) in Judge.score(&challenge, &answers).iter().zip(&table) {
            assert_eq!((verdict.score, verdict.why.as_str()), (Score::ZERO, *why), "{answer:?}");
        }
    }

    #[test]
    fn a_miner_that_beats_the_reference_sets_the_standard() {
        let challenge = Challenge::draw(1, POINTS);
        let tour = Method::OrOpt.tour(&challenge);
        let length = challenge.length(&tour);
        let verdicts = judge(&challenge, length * 2, &[Some(tour)]);
        assert_eq!(verdicts[0].score, Score::MAX);
        let alone = judge(&challenge, length, &[Some(Method::Sweep.tour(&challenge))]);
        assert!(alone[0].score < Score::MAX, "without competitors, the reference counts");
    }

    #[test]
    fn the_number_of_points_is_limited() {
        let place = Point { x: 1, y: 1 };
        assert!(Challenge::new(vec![place; MIN_POINTS - 1]).is_err());
        assert!(Challenge::new(vec![place; MAX_POINTS + 1]).is_err());
        assert_eq!(Challenge::draw(1, 0).points.len(), MIN_POINTS);
        assert_eq!(Challenge::draw(1, 9_999).points.len(), MAX_POINTS);
    }

    #[test]
    fn names_and_methods_match() {
        for method in Method::ALL {
            assert_eq!(method.name().parse(), Ok(method));
        }
        assert!("random".parse::<Method>().is_err());
    }

    #[test]
    fn only_arrays_of_integers_are_valid_json() {
        assert_eq!(Tour::read_answer(" [ 1 ,2,\n65535 ] "), Ok(vec![1, 2, 65_535]));
        assert_eq!(Tour::read_answer("[]"), Ok(vec![]));
        let points =
            Tour::read_challenge("[[1, 2],[3,4],[5,6],[7,8]]").map(|challenge| challenge.points.len());
        assert_eq!(points, Ok(4));
        let wrong =
            ["", "[", "]", "[1,]", "[,1]", "[1 2]", "[1]]", "[65536]", "[-1]", "[1.5]", "[01]", "[[1]]", "1"];
        for text in wrong {
            assert!(Tour::read_answer(text).is_err(), "{text}");
        }
        let valid = "[1,2],[3,4],[5,6]";
        for text in ["[1]", "[1,2,3]", "[1,2", "[1,2],", "[1,2]]x", "[1,2]]\0", "{\"x\":1,\"y\":2}"] {
            assert!(Tour::read_challenge(&format!("[{valid},{text}]")).is_err(), "{text}");
        }
    }

    #[test]
    fn long_answers_are_rejected() {
        assert!(Tour::read_answer(&Tour::write_answer(&vec![7; MAX_POINTS])).is_ok());
        assert!(Tour::read_answer(&Tour::write_answer(&vec![7; MAX_POINTS + 1])).is_err());
    }

    #[test]
    fn longer_tours_earn_clearly_less() {
        let table = [
            (1_000, 65_535), // the best one
            (1_010, 60_516), // 1 % longer
            (1_050, 44_352), // 5 % longer: two thirds
            (1_100, 30_569), // 10 % longer: less than half
            (1_250, 10_994), // 25 % longer: a sixth
            (2_000, 255),    // twice as long: next to nothing
            (0, 65_535),     // shorter than the best: cannot be, and stays in range
        ];
        for (length, expected) in table {
            assert_eq!(score(1_000, length), Score(expected), "length {length}");
        }
    }

    #[test]
    fn no_length_overflows() {
        // The longest tour there can be: the longest leg, as often as there are points.
        let longest = 92_680 * MAX_POINTS as u64;
        assert_eq!(score(longest, longest), Score::MAX);
        assert_eq!(score(0, longest), Score::ZERO);
    }

    /// The first numbers of seed 1234567, as published with the generator.
    #[test]
    fn the_generator_is_splitmix64() {
        let mut numbers = SplitMix64(1_234_567);
        let first: Vec<u64> = (0..3).map(|_| numbers.next()).collect();
        assert_eq!(first, [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]);
    }

    fn any_challenge() -> impl Strategy<Value = Challenge> {
        // A small range of coordinates makes equal points, equal distances and straight lines likely.
        let coordinate = prop_oneof![0u16..4, any::<u16>()];
        let point = (coordinate.clone(), coordinate).prop_map(|(x, y)| Point { x, y });
        prop::collection::vec(point, MIN_POINTS..40)
            .prop_map(|points| Challenge::new(points).expect("in range"))
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(128))]

        #[test]
        fn every_method_visits_every_point_once(challenge in any_challenge()) {
            for method in Method::ALL {
                prop_assert_eq!(challenge.fault(&method.tour(&challenge)), None, "{}", method);
            }
        }

        #[test]
        fn improving_never_makes_longer(challenge in any_challenge()) {
            let length = |method: Method| challenge.length(&method.tour(&challenge));
            prop_assert!(length(Method::TwoOpt) <= length(Method::Nearest));
            prop_assert!(length(Method::OrOpt) <= length(Method::Nearest));
            prop_assert!(length(Method::OrOpt) <= length(Method::Greedy));
        }

        #[test]
        fn no_two_legs_cross_after_two_opt(challenge in any_challenge()) {
            let tour = Method::TwoOpt.tour(&challenge);
            let count = tour.len();
            for first in 0..count {
                for second in first + 2..count {
                    let mut turned = tour.clone();
                    turned[first + 1..=second].reverse();
                    prop_assert!(challenge.length(&turned) >= challenge.length(&tour));
                }
            }
        }

        #[test]
        fn lengths_do_not_depend_on_start_or_direction(challenge in any_challenge(), by in 0usize..40) {
            let mut tour = Method::Sweep.tour(&challenge);
            let length = challenge.length(&tour);
            let count = tour.len();
            tour.rotate_left(by % count);
            tour.reverse();
            prop_assert_eq!(challenge.length(&tour), length);
        }

        #[test]
        fn challenges_and_answers_round_trip(challenge in any_challenge()) {
            let answer = Method::Nearest.tour(&challenge);
            prop_assert_eq!(Tour::read_challenge(&Tour::write_challenge(&challenge)), Ok(challenge));
            prop_assert_eq!(Tour::read_answer(&Tour::write_answer(&answer)), Ok(answer));
        }

        #[test]
        fn all_lists_of_integers_round_trip(answer in prop::collection::vec(any::<u16>(), 0..MAX_POINTS)) {
            prop_assert_eq!(Tour::read_answer(&Tour::write_answer(&answer)), Ok(answer));
        }

        #[test]
        fn any_text_can_be_read(text in "[\\[\\], 0-9a\\n]{0,40}") {
            let _ = (Tour::read_answer(&text), Tour::read_challenge(&text));
        }
    }
}
