//! The task `tour`: find a short round trip through a set of points (the travelling salesman problem).
//!
//! Rules:
//! 1. A challenge has [`POINTS`] points with integer coordinates from 0 to 65,535, derived from a seed
//!    ([`Challenge::draw`]).
//! 2. An answer is an order of the points. It is valid if it contains every point exactly once; the trip returns to its
//!    first point. A *leg* connects two consecutive points. Its length is their Euclidean distance, rounded down
//!    (`Point::distance`).
//! 3. The score compares an answer with the shortest known tour. The known tours are the round's valid answers, plus
//!    one tour that the validator computes itself. The score is `(best / length)^8` ([`Judge`]). A tour that is more
//!    than three times as long as the best one scores 0, as a random order of the points does.
//! 4. Each miner uses a [`Method`]. The methods range from a simple heuristic to a local search.
//!
//! The task is a good example for three reasons: finding the shortest tour is hard, checking an answer takes
//! microseconds, and better methods give clearly better results. Integer arithmetic makes all validators agree exactly.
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

#[cfg(test)]
mod tests;

use super::task::{Miner, Score, SplitMix64, Task, Validator, Verdict};
use crate::Error;
use serde_json::json;
use std::cmp::Ordering;

/// The number of points of a validator's challenge. With 60 points, a single round clearly shows which method is
/// better, and the best method answers within a few milliseconds.
pub const POINTS: usize = 60;

/// The minimum number of points of a challenge. With three points, every order has the same length.
const MIN_POINTS: usize = 4;

/// The maximum number of points of a challenge. The methods take up to cubic time; at this size the slowest one takes
/// less than a second.
const MAX_POINTS: usize = 256;

/// The points in the order in which a tour visits them. Each point is given by its index in the challenge.
pub type Answer = Vec<u16>;

/// The task `tour`.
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

    fn read_challenge(json: &str) -> Result<Challenge, Error> {
        let pairs: Vec<[u16; 2]> =
            serde_json::from_str(json).map_err(|_| Error::expected("a JSON array of [x,y] pairs"))?;
        Challenge::new(pairs.into_iter().map(|[x, y]| Point { x, y }).collect())
    }

    /// Writes `[3,0,2,...]`.
    fn write_answer(answer: &Answer) -> String {
        json!(answer).to_string()
    }

    fn read_answer(json: &str) -> Result<Answer, Error> {
        let answer = serde_json::from_str(json).ok().filter(|answer: &Answer| answer.len() <= MAX_POINTS);
        answer.ok_or_else(|| Error::expected("a JSON array of at most 256 integers from 0 to 65535"))
    }
}

/// Each method can serve as a miner.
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
    pub(crate) fn distance(self, other: Point) -> u64 {
        let dx = u64::from(self.x.abs_diff(other.x));
        let dy = u64::from(self.y.abs_diff(other.y));
        (dx * dx + dy * dy).isqrt()
    }
}

/// The points to visit. There are between 4 and 256 of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Challenge {
    points: Vec<Point>,
}

impl Challenge {
    /// A challenge with these points. Fails if there are too few or too many.
    pub fn new(points: Vec<Point>) -> Result<Challenge, Error> {
        if !(MIN_POINTS..=MAX_POINTS).contains(&points.len()) {
            return Err(Error::expected("between 4 and 256 points"));
        }
        Ok(Challenge { points })
    }

    /// Derives a challenge with `count` points from `seed`. The count is clamped to the valid range.
    ///
    /// Each point comes from one output of SplitMix64: `x` is the lowest 16 bits, and `y` is the next 16 bits.
    pub fn draw(seed: u64, count: usize) -> Challenge {
        let mut numbers = SplitMix64(seed);
        let mut point = || {
            let number = numbers.next();
            Point { x: number as u16, y: (number >> 16) as u16 }
        };
        Challenge { points: (0..count.clamp(MIN_POINTS, MAX_POINTS)).map(|_| point()).collect() }
    }

    /// The length of a valid tour. Check the tour with [`Challenge::fault`] first.
    pub fn length(&self, order: &[u16]) -> u64 {
        let mut visited = order.iter().filter_map(|&at| self.points.get(usize::from(at)));
        let Some(&first) = visited.next() else { return 0 };

        let mut length = 0;
        let mut last = first;
        for &next in visited {
            length += last.distance(next);
            last = next;
        }
        length + last.distance(first)
    }

    /// Why `order` is not a valid tour; `None` if it visits every point exactly once.
    pub fn fault(&self, order: &[u16]) -> Option<String> {
        if order.len() != self.points.len() {
            return Some(format!("the tour has {} points instead of {}", order.len(), self.points.len()));
        }

        let mut seen = vec![false; self.points.len()];
        for &at in order {
            match seen.get_mut(usize::from(at)) {
                None => return Some(format!("point {at} does not exist")),
                Some(true) => return Some(format!("point {at} is visited twice")),
                Some(unseen) => *unseen = true,
            }
        }
        None
    }
}

/// The honest validator of this task.
///
/// The score is `(best / length)^8`. The tours of sensible methods differ in length by only a few percent, so the plain
/// ratio would give miners little incentive to improve. With the eighth power, a tour that is 5 % longer than the best
/// earns two thirds of the full score. A tour that is 10 % longer earns less than half, and one that is 25 % longer
/// earns a sixth.
///
/// The shortest possible tour is unknown, so `best` is the length of the shortest tour found in the round. A miner that
/// beats all built-in methods therefore lowers the scores of the others.
#[derive(Clone, Copy, Debug, Default)]
pub struct Judge;

impl Validator<Tour> for Judge {
    fn forward(&mut self, seed: u64) -> Challenge {
        Challenge::draw(seed, POINTS)
    }

    /// The validator also computes a tour itself, with the best built-in method. Otherwise a miner without competitors
    /// would get the full score for any valid answer.
    fn score(&mut self, challenge: &Challenge, answers: &[Option<Answer>]) -> Vec<Verdict> {
        judge(challenge, challenge.length(&Method::OrOpt.tour(challenge)), answers)
    }
}

/// Scores all answers of a round. `reference` is the length of the validator's own tour.
fn judge(challenge: &Challenge, reference: u64, answers: &[Option<Answer>]) -> Vec<Verdict> {
    // The length of a valid tour, or the verdict on an answer that is missing or invalid.
    let measure = |answer: &Option<Answer>| {
        let order = answer.as_ref().ok_or_else(Verdict::missing)?;
        match challenge.fault(order) {
            Some(fault) => Err(Verdict::new(Score::ZERO, fault)),
            None => Ok(challenge.length(order)),
        }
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

/// Computes `(best / length)^8`, scaled so that 65,535 means 1. Each of the three squarings rounds down.
fn score(best: u64, length: u64) -> Score {
    // Weights are relative, so even the tiny score of a lucky guess could earn a reward.
    if length > 3 * best {
        return Score::ZERO;
    }

    let one = u64::from(u16::MAX);
    // If all points are equal, all tours have the length 0 and are equally good.
    let ratio = (best.min(length) * one).checked_div(length).unwrap_or(one);
    let square = |r: u64| r * r / one;
    Score(u16::try_from(square(square(square(ratio)))).unwrap_or(u16::MAX))
}

/// The number of nearest-neighbor tours that `or-opt` tries to improve, in addition to the greedy tour. A higher
/// number barely improves the result.
const STARTS: usize = 8;

/// The maximum number of points that `or-opt` moves together.
const PIECE: usize = 3;

/// A way to find a tour. There are five, from the simplest to the best:
///
/// | method | idea | longer than the best | mean score |
/// |---|---|---|---|
/// | `sweep` | visit the points by their angle around the center | 61 % | 0.028 |
/// | `nearest` | always go to the nearest point not yet visited | 22 % | 0.230 |
/// | `greedy` | always add the shortest leg that still fits into a tour | 17 % | 0.311 |
/// | `two-opt` | start with `nearest`, then reverse parts of the tour while that makes it shorter | 5 % | 0.659 |
/// | `or-opt` | improve several initial tours by reversing parts and moving short pieces | 0 % | 1.000 |
///
/// The ranking holds on average, not for every single challenge. All methods are deterministic: if two choices are
/// equally good, a method takes the point with the lower index. Tests check the numbers above.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)]
pub enum Method {
    Sweep,
    Nearest,
    Greedy,
    TwoOpt,
    OrOpt,
}

impl Method {
    /// All methods, the simplest first.
    pub const ALL: [Method; 5] =
        [Method::Sweep, Method::Nearest, Method::Greedy, Method::TwoOpt, Method::OrOpt];

    /// The method's name in policies and scenario files.
    pub fn name(self) -> &'static str {
        match self {
            Method::Sweep => "sweep",
            Method::Nearest => "nearest",
            Method::Greedy => "greedy",
            Method::TwoOpt => "two-opt",
            Method::OrOpt => "or-opt",
        }
    }

    /// A tour through all points of the challenge.
    pub fn tour(self, challenge: &Challenge) -> Answer {
        let points = &challenge.points;
        let distances = Distances::between(points);

        let order = match self {
            Method::Sweep => sweep(points),
            Method::Nearest => nearest(&distances, 0),
            Method::Greedy => greedy(&distances),
            Method::TwoOpt => two_opt(&distances, nearest(&distances, 0)),
            Method::OrOpt => best_of_several(&distances),
        };
        order.into_iter().map(|at| at as u16).collect()
    }
}

/// The distances between all points of a challenge.
struct Distances {
    points: usize,
    /// A row for each point. A distance has at most 17 bits.
    table: Vec<u32>,
}

impl Distances {
    fn between(points: &[Point]) -> Distances {
        let row = |from: Point| points.iter().map(move |&to| from.distance(to) as u32);
        Distances { points: points.len(), table: points.iter().flat_map(|&from| row(from)).collect() }
    }

    fn get(&self, from: usize, to: usize) -> u64 {
        self.table[from * self.points + to].into()
    }

    /// The distances between one point and all others. The inner loops of the search read these.
    fn row(&self, point: usize) -> impl Fn(usize) -> i64 {
        let row = &self.table[point * self.points..][..self.points];
        |other| row[other].into()
    }

    fn length(&self, tour: &[usize]) -> u64 {
        let next = tour.iter().cycle().skip(1);
        tour.iter().zip(next).map(|(&from, &to)| self.get(from, to)).sum()
    }
}

/// Sorts the points by their angle around the center of gravity. At the same angle, the nearer point comes first.
///
/// Angles are compared by the sign of a cross product, without trigonometry and rounding.
fn sweep(points: &[Point]) -> Vec<usize> {
    let count = points.len() as i64;
    let sum_x: i64 = points.iter().map(|point| i64::from(point.x)).sum();
    let sum_y: i64 = points.iter().map(|point| i64::from(point.y)).sum();

    // All coordinates are multiplied by the number of points, so that the center has integer coordinates.
    let from_center =
        |at: usize| (i64::from(points[at].x) * count - sum_x, i64::from(points[at].y) * count - sum_y);

    let mut order: Vec<usize> = (0..points.len()).collect();
    order.sort_by(|&a, &b| by_angle(from_center(a), from_center(b)).then(a.cmp(&b)));
    order
}

/// Orders two vectors by their angle to the x axis, counterclockwise, and then by their length.
fn by_angle(a: (i64, i64), b: (i64, i64)) -> Ordering {
    let lower_half = |(x, y): (i64, i64)| y < 0 || (y == 0 && x < 0);
    let cross = a.0 * b.1 - a.1 * b.0;
    let square = |(x, y): (i64, i64)| x * x + y * y;
    lower_half(a).cmp(&lower_half(b)).then(0.cmp(&cross)).then(square(a).cmp(&square(b)))
}

/// Starts at `start`, and always goes to the nearest point that it has not yet visited.
fn nearest(distances: &Distances, start: usize) -> Vec<usize> {
    let mut open: Vec<usize> = (0..distances.points).filter(|&at| at != start).collect();
    let mut tour = vec![start];
    let mut here = start;
    while let Some(next) = (0..open.len()).min_by_key(|&i| (distances.get(here, open[i]), open[i])) {
        here = open.swap_remove(next);
        tour.push(here);
    }
    tour
}

/// Adds the shortest legs first. Skips a leg that would give a point a third leg, or that would close a cycle before
/// all points are connected.
fn greedy(distances: &Distances) -> Vec<usize> {
    let count = distances.points;
    let mut legs: Vec<(usize, usize)> =
        (0..count).flat_map(|to| (0..to).map(move |from| (from, to))).collect();
    legs.sort_by_key(|&(from, to)| (distances.get(from, to), from, to));

    let mut neighbors: Vec<Vec<usize>> = vec![Vec::with_capacity(2); count];
    // A union-find forest of connected points.
    let mut parents: Vec<usize> = (0..count).collect();
    for (from, to) in legs {
        if neighbors[from].len() < 2 && neighbors[to].len() < 2 {
            let roots = (root(&mut parents, from), root(&mut parents, to));
            if roots.0 != roots.1 {
                parents[roots.0] = roots.1;
                neighbors[from].push(to);
                neighbors[to].push(from);
            }
        }
    }

    // The legs form one path through all points. Follow it from one end.
    let mut here = neighbors.iter().position(|near| near.len() < 2).unwrap_or(0);
    let mut tour = vec![here];
    let mut visited = vec![false; count];
    visited[here] = true;
    while let Some(&next) = neighbors[here].iter().find(|&&near| !visited[near]) {
        visited[next] = true;
        tour.push(next);
        here = next;
    }
    tour
}

/// The root of a point in a union-find forest, with path halving.
fn root(parents: &mut [usize], mut at: usize) -> usize {
    while parents[at] != at {
        parents[at] = parents[parents[at]];
        at = parents[at];
    }
    at
}

/// Improves several starting tours with `or_opt`, and returns the shortest result.
fn best_of_several(distances: &Distances) -> Vec<usize> {
    let starts = (0..STARTS).map(|start| nearest(distances, start * distances.points / STARTS));
    let tours = starts.chain([greedy(distances)]).map(|tour| or_opt(distances, tour));
    tours.min_by_key(|tour| distances.length(tour)).unwrap_or_default()
}

/// Reverses parts of the tour until no reversal makes it shorter.
fn two_opt(distances: &Distances, mut tour: Vec<usize>) -> Vec<usize> {
    while two_opt_pass(distances, &mut tour) {}
    tour
}

/// Reverses parts and moves pieces until neither makes the tour shorter.
fn or_opt(distances: &Distances, mut tour: Vec<usize>) -> Vec<usize> {
    loop {
        tour = two_opt(distances, tour);
        if !or_opt_pass(distances, &mut tour) {
            return tour;
        }
    }
}

/// Replaces two legs a→b and c→d by a→c and b→d wherever that shortens the tour, and reverses the points from b to c.
/// If the two legs cross, the replacement always shortens the tour. Returns whether the tour changed.
fn two_opt_pass(distances: &Distances, tour: &mut [usize]) -> bool {
    let mut changed = false;
    let count = tour.len();
    for first in 0..count.saturating_sub(2) {
        let to_a = distances.row(tour[first]);
        let mut to_b = distances.row(tour[first + 1]);
        let mut first_leg = to_a(tour[first + 1]);
        for second in first + 2..count {
            let c = tour[second];
            let d = *tour.get(second + 1).unwrap_or(&tour[0]);
            if to_a(c) + to_b(d) < first_leg + distances.get(c, d).cast_signed() {
                tour[first + 1..=second].reverse();
                to_b = distances.row(c);
                first_leg = to_a(c);
                changed = true;
            }
        }
    }
    changed
}

/// Moves each *piece* (up to [`PIECE`] consecutive points) to its best position in the tour. Returns whether the tour
/// changed.
fn or_opt_pass(distances: &Distances, tour: &mut Vec<usize>) -> bool {
    let mut changed = false;
    for length in 1..=PIECE.min(tour.len().saturating_sub(2)) {
        for _ in 0..tour.len() {
            tour.rotate_left(1);
            changed |= move_first_piece(distances, tour, length);
        }
    }
    changed
}

/// Moves the first `length` points of the tour to their best position, forward or reversed, if that shortens the tour.
fn move_first_piece(distances: &Distances, tour: &mut Vec<usize>, length: usize) -> bool {
    let (piece, rest) = tour.split_at(length);
    let (&[head, ..], &[.., tail]) = (piece, piece) else { return false };
    let (&[after, ..], &[.., before]) = (rest, rest) else { return false };

    let to_head = distances.row(head);
    let to_tail = distances.row(tail);

    // A new position must cost less than the piece costs where it is. Of equal positions, the first wins.
    let mut lowest = to_head(before) + to_tail(after) - distances.get(before, after).cast_signed();
    let mut best = None;

    // Try the piece in each leg `from`→`to` of the remaining tour.
    let mut from = after;
    let mut from_head = to_head(after);
    let mut from_tail = to_tail(after);
    for (at, &to) in rest[1..].iter().enumerate() {
        let forward = from_head + to_tail(to);
        let backward = from_tail + to_head(to);
        let cost = forward.min(backward) - distances.get(from, to).cast_signed();
        if cost < lowest {
            lowest = cost;
            best = Some((at, backward < forward));
        }
        from = to;
        from_head = to_head(to);
        from_tail = to_tail(to);
    }

    let Some((at, reversed)) = best else { return false };

    let mut piece = piece.to_vec();
    if reversed {
        piece.reverse();
    }
    tour.drain(..length);
    tour.splice(at + 1..at + 1, piece);
    true
}
