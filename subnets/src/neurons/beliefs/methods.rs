//! The miners of the built-in subnets: classic methods of machine learning in integers, and miners that buy answers.
//!
//! A method gives an empty belief for an input that it cannot read.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use super::{Belief, Beliefs, Example, GAP, Model, Question, WHOLE};
use crate::neurons::task::{Miner, Order, Task};

/// The largest value of a measurement.
const MAX_LEVEL: i32 = 15;

/// The measurements of an input; `None` unless it consists of `width` hex digits.
pub(super) fn measurements(input: &str, width: usize) -> Option<Vec<i32>> {
    let digits = (input.len() == width).then(|| input.chars())?;
    digits.map(|digit| digit.to_digit(16).map(u32::cast_signed)).collect()
}

/// Labelled measurements, all of the same width.
#[derive(Clone)]
pub(super) struct TrainingSet {
    labels: Vec<String>,
    /// The position of the label, and the measurements.
    samples: Vec<(usize, Vec<i32>)>,
    width: usize,
}

impl TrainingSet {
    pub(super) fn new(examples: &[Example]) -> TrainingSet {
        let shape =
            examples.first().map(|first| (first.question.options.clone(), first.question.input.len()));
        let (labels, width) = shape.unwrap_or_default();
        let mut set = TrainingSet { labels, samples: Vec::new(), width };
        for example in examples {
            set.add(&example.question, &example.truth);
        }
        set
    }

    fn add(&mut self, question: &Question, label: &str) {
        let label = self.labels.iter().position(|known| known == label);
        self.samples.extend(label.zip(measurements(&question.input, self.width)));
    }

    /// A model from a function that gives each label a weight.
    fn model(&self, weights: impl Fn(Vec<i32>) -> Vec<u64> + Send + Sync + 'static) -> Model {
        let (labels, width) = (self.labels.clone(), self.width);
        Model::new(move |question| {
            let weights = measurements(&question.input, width).map(&weights).unwrap_or_default();
            Belief::new(labels.iter().map(String::as_str).zip(weights))
        })
    }

    /// Nearest centroid: compares the input with the mean of each label's samples.
    pub(super) fn centroid(&self) -> Model {
        // Means have four fraction bits.
        const SCALE: i32 = 16;
        let mut means = vec![vec![0; self.width]; self.labels.len()];
        for (label, mean) in means.iter_mut().enumerate() {
            let own: Vec<_> = self.samples.iter().filter(|sample| sample.0 == label).collect();
            for (at, value) in mean.iter_mut().enumerate() {
                *value = SCALE * own.iter().map(|sample| sample.1[at]).sum::<i32>() / own.len().max(1) as i32;
            }
        }
        self.model(move |input| {
            let scaled: Vec<i32> = input.iter().map(|value| value * SCALE).collect();
            let distances: Vec<u64> = means.iter().map(|mean| distance(mean, &scaled)).collect();
            let least = distances.iter().copied().min().unwrap_or(1);
            distances.iter().map(|distance| power(least, *distance, 8)).collect()
        })
    }

    /// The averaged perceptron: corrects its weights after each mistake, and answers with their sum over all steps.
    pub(super) fn perceptron(&self) -> Model {
        const PASSES: usize = 10;
        /// The measurements, and a constant for the bias.
        fn features(input: &[i32]) -> impl Iterator<Item = i64> {
            input.iter().chain(&[MAX_LEVEL]).map(|value| i64::from(*value))
        }
        let activation =
            |row: &[i64], input: &[i32]| features(input).zip(row).map(|(x, w)| x * w).sum::<i64>();
        let mut current = vec![vec![0; self.width + 1]; self.labels.len()];
        let mut sums = current.clone();
        let steps_left = (1..=(PASSES * self.samples.len()) as i64).rev();
        for (steps_left, (truth, input)) in steps_left.zip(self.samples.iter().cycle()) {
            let guess = (0..current.len()).min_by_key(|label| Reverse(activation(&current[*label], input)));
            let Some(guess) = guess.filter(|guess| guess != truth) else { continue };
            for (label, sign) in [(*truth, 1), (guess, -1)] {
                for (at, value) in features(input).enumerate() {
                    current[label][at] += sign * value;
                    sums[label][at] += sign * value * steps_left;
                }
            }
        }
        self.model(move |input| {
            let all: Vec<i64> = sums.iter().map(|row| activation(row, &input)).collect();
            let (low, high) = (*all.iter().min().unwrap_or(&0), *all.iter().max().unwrap_or(&0));
            all.iter().map(|one| power(one.abs_diff(low), high.abs_diff(low), 16)).collect()
        })
    }

    /// Nearest neighbors: the five most similar samples vote, and closer ones have more weight.
    pub(super) fn nearest(&self) -> Model {
        const NEIGHBORS: usize = 5;
        let (samples, labels) = (self.samples.clone(), self.labels.len());
        self.model(move |input| {
            let mut neighbors = [(u64::MAX, 0); NEIGHBORS];
            for (label, sample) in &samples {
                let candidate = (distance(sample, &input), *label);
                if candidate < neighbors[NEIGHBORS - 1] {
                    neighbors[NEIGHBORS - 1] = candidate;
                    neighbors.sort_unstable();
                }
            }
            let votes = |label| neighbors.iter().filter(move |neighbor| neighbor.1 == label);
            (0..labels).map(|label| votes(label).map(|vote| power(neighbors[0].0, vote.0, 8)).sum()).collect()
        })
    }
}

/// The squared Euclidean distance, plus 1 so that it can divide.
fn distance(left: &[i32], right: &[i32]) -> u64 {
    // Values are below 2^8 and a sample has fewer than 2^7, so nothing wraps. Overflow checks would prevent SIMD.
    let squares = left.iter().zip(right).map(|(left, right)| left.wrapping_sub(*right).wrapping_pow(2));
    squares.fold(1, i32::wrapping_add).unsigned_abs().into()
}

/// (part / whole)^exponent in 65,535ths, for an exponent that is a power of two.
fn power(part: u64, whole: u64, exponent: u32) -> u64 {
    let ratio = part.saturating_mul(WHOLE) / whole.max(1);
    (0..exponent.ilog2()).fold(ratio, |ratio, _| ratio * ratio / WHOLE)
}

/// How often words occur, alone and in pairs. The empty word stands before and after each sentence.
#[derive(Default)]
pub(super) struct Bigrams {
    words: BTreeMap<&'static str, u64>,
    pairs: BTreeMap<[&'static str; 2], u64>,
}

impl Bigrams {
    pub(super) fn new(sentences: impl Iterator<Item = &'static str>) -> Arc<Bigrams> {
        let (mut counts, mut before) = (Bigrams::default(), "");
        for word in sentences.flat_map(|sentence| sentence.split(' ').chain([""])) {
            *counts.words.entry(word).or_default() += 1;
            *counts.pairs.entry([before, word]).or_default() += 1;
            before = word;
        }
        counts.words.remove("");
        Arc::new(counts)
    }

    pub(super) fn count(&self, word: &str) -> u64 {
        self.words.get(word).copied().unwrap_or_default()
    }

    /// A model that fills the gap. `weight` gets three counts of a word: alone, after the word on the left of the gap,
    /// and before the word on its right.
    pub(super) fn model(self: &Arc<Self>, weight: fn(u64, u64, u64) -> u64) -> Model {
        /// A pair counts this many times as much as a single word, which decides where no pair is known.
        const PAIR: u64 = 256;
        let counts = Arc::clone(self);
        Model::new(move |question| {
            let text = question.input.to_lowercase();
            let Some((left, right)) = text.split_once(GAP) else { return Belief::default() };
            let (left, right) = (words(left).last().unwrap_or(""), words(right).next().unwrap_or(""));
            let candidates: Vec<&str> = match question.options.is_empty() {
                true => counts.words.keys().copied().collect(),
                false => question.options.iter().map(String::as_str).collect(),
            };
            Belief::new(candidates.into_iter().map(|word| {
                let alone = counts.count(word);
                let pair = |pair| alone + PAIR * counts.pairs.get(&pair).copied().unwrap_or_default();
                (word, weight(alone, pair([left, word]), pair([word, right])))
            }))
        })
    }
}

/// The words of a text, without punctuation.
pub fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split(|c: char| !c.is_alphanumeric() && c != '\'');
    parts.map(|word| word.trim_matches('\'')).filter(|word| !word.is_empty())
}

/// A miner that has a copy of the validators' test set, and uses `otherwise` for all other questions.
pub(super) fn leaked(test_set: &[Example], otherwise: Model) -> Model {
    let truths: BTreeMap<String, String> =
        test_set.iter().map(|example| (example.question.input.clone(), example.truth.clone())).collect();
    Model::new(move |question| {
        truths.get(&question.input).map_or_else(|| otherwise.answer(question), |truth| Belief::sure(truth))
    })
}

/// The beliefs in an answer that a miner has bought; none if the answer is missing or invalid.
fn beliefs(answer: Option<&String>) -> Vec<Belief> {
    answer.and_then(|json| Beliefs::read_answer(json).ok()).unwrap_or_default()
}

/// A miner without a model: it buys each [part](Question::part) of a question from its subnet, and multiplies the
/// beliefs.
#[derive(Clone)]
pub(super) struct Reseller(pub(super) Vec<&'static str>);

impl Miner<Beliefs> for Reseller {
    fn orders(&self, questions: &Vec<Question>) -> Vec<Order> {
        let order = |(index, subnet): (usize, &&str)| {
            Order::new::<Beliefs>(
                subnet,
                &questions.iter().map(|one| one.part(index, self.0.len())).collect(),
            )
        };
        self.0.iter().enumerate().map(order).collect()
    }

    fn forward_with(&mut self, questions: &Vec<Question>, bought: &[Option<String>]) -> Vec<Belief> {
        let answers: Vec<_> = bought.iter().map(|answer| beliefs(answer.as_ref())).collect();
        let combined = |at| {
            let beliefs = answers.iter().filter_map(|answer: &Vec<Belief>| answer.get(at)).cloned();
            beliefs.reduce(|left: Belief, right| left.product(&right)).unwrap_or_default()
        };
        (0..questions.len()).map(combined).collect()
    }

    fn forward(&mut self, _: &Vec<Question>) -> Vec<Belief> {
        Vec::new()
    }
}

/// A miner that knows the labels of only 20 samples. With each challenge it buys the labels of 16 more, and learns
/// from them (distillation).
#[derive(Clone)]
pub(super) struct Student {
    subnet: &'static str,
    known: TrainingSet,
    unlabelled: Arc<[Question]>,
    /// How many of the unlabelled samples it has bought labels for.
    bought: usize,
}

impl Student {
    pub(super) fn new(subnet: &'static str, examples: &[Example]) -> Student {
        let (known, rest) = examples.split_at(examples.len().min(20));
        let unlabelled = rest.iter().map(|example| example.question.clone()).collect();
        Student { subnet, known: TrainingSet::new(known), unlabelled, bought: 0 }
    }

    fn next_batch(&self) -> Vec<Question> {
        self.unlabelled.iter().skip(self.bought).take(16).cloned().collect()
    }
}

impl Miner<Beliefs> for Student {
    fn orders(&self, _: &Vec<Question>) -> Vec<Order> {
        let batch = self.next_batch();
        if batch.is_empty() { Vec::new() } else { vec![Order::new::<Beliefs>(self.subnet, &batch)] }
    }

    fn forward_with(&mut self, questions: &Vec<Question>, bought: &[Option<String>]) -> Vec<Belief> {
        for (question, belief) in self.next_batch().iter().zip(beliefs(bought.iter().flatten().next())) {
            self.known.add(question, belief.best().unwrap_or_default());
            self.bought += 1;
        }
        self.forward(questions)
    }

    fn forward(&mut self, questions: &Vec<Question>) -> Vec<Belief> {
        self.known.nearest().forward(questions)
    }
}
