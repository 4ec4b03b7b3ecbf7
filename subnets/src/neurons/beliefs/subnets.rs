//! The built-in subnets that ask for beliefs. `subnets/data/README.md` describes their data.
//!
//! | subnet | methods: share of right answers / skill |
//! |---|---|
//! | `text` | `frequency` .15 / 0, `left` .36 / .22, `sides` .53 / .41 |
//! | `hear` | `centroid` .79 / 0, `perceptron` .93 / .68, `nearest` .98 / .87 |
//! | `see` | `centroid` .89 / 0, `perceptron` .96 / .60, `nearest` .98 / .84 |
//! | `health` | `centroid` .94 / 0, `perceptron` .98 / .53, `nearest` .97 / .42 |
//!
//! The skill of a method is the part of the baseline's loss that it avoids. A test checks the table.

use super::{
    Belief, Beliefs, Example, GAP, Judge, MAX_QUESTIONS, Model, Question,
    methods::{Bigrams, Reseller, Student, TrainingSet, leaked, measurements, words},
};
use crate::{
    ParseError,
    neurons::{
        registry::{AnyTask, TaskRegistry},
        task::SplitMix64,
        tour::Method,
    },
};
use std::{collections::BTreeSet, sync::Arc};

const TEXT: &str = include_str!("../../../data/text.txt");
const HEAR: &str = include_str!("../../../data/hear.txt");
const SEE: &str = include_str!("../../../data/see.txt");
const HEALTH: &str = include_str!("../../../data/health.txt");

/// The questions of a round about texts: few, so that language models can keep up.
const TEXT_QUESTIONS: usize = 16;

/// The most bytes of a line in a validator's own questions, so that a round fits into one HTTP body.
const MAX_LINE_BYTES: usize = 900;

/// A built-in subnet.
#[derive(Debug)]
pub struct BuiltIn {
    /// A subnet with this name works on this task.
    pub name: &'static str,
    /// Its question, for people and for language models.
    pub question: &'static str,
    /// The methods of its miners. The first is the baseline, and the third is the default.
    pub methods: &'static [&'static str],
    data: Data,
}

#[derive(Clone, Copy, Debug)]
enum Data {
    Sentences,
    /// The lines of a file with labelled measurements.
    Samples(&'static str),
    /// A sample of `see` and a sample of `hear` with the same label.
    Pairs,
}

const CLASSIFIERS: &[&str] = &["centroid", "perceptron", "nearest", "student", "relay", "leaked"];

/// All of them.
pub const BUILT_IN: &[BuiltIn] = &[
    BuiltIn {
        name: "text",
        question: "Which word is missing?",
        methods: &["frequency", "left", "sides", "relay", "leaked"],
        data: Data::Sentences,
    },
    BuiltIn {
        name: "hear",
        question: "Which digit is spoken?",
        methods: CLASSIFIERS,
        data: Data::Samples(HEAR),
    },
    BuiltIn {
        name: "see",
        question: "Which digit is written?",
        methods: CLASSIFIERS,
        data: Data::Samples(SEE),
    },
    BuiltIn {
        name: "health",
        question: "Benign or malignant? (Not for patients.)",
        methods: CLASSIFIERS,
        data: Data::Samples(HEALTH),
    },
    BuiltIn {
        name: "see-hear",
        question: "Which digit is written and spoken?",
        methods: &["centroid", "nearest", "mixture", "relay", "leaked"],
        data: Data::Pairs,
    },
];

impl AnyTask {
    /// The task of the subnet with this name: a [`BuiltIn`] one, or else `tour`. `questions` replaces the test set of a
    /// built-in subnet, and makes any other subnet ask for [beliefs](super) about these questions.
    ///
    /// # Errors
    /// The questions are invalid.
    pub fn of_subnet(name: &str, questions: Option<&str>) -> Result<AnyTask, ParseError> {
        match BuiltIn::named(name) {
            Some(subnet) => subnet.task(questions),
            None => questions.map_or_else(|| Ok(AnyTask::tour()), custom),
        }
    }

    /// The default method and all methods of the subnet with this name. Unlike [`AnyTask::of_subnet`], this trains no
    /// model.
    pub fn methods_of(name: &str) -> (&'static str, Vec<&'static str>) {
        match BuiltIn::named(name) {
            Some(subnet) => (subnet.methods[2], subnet.methods.into()),
            None => (Method::TwoOpt.name(), Method::ALL.map(Method::name).into()),
        }
    }
}

impl BuiltIn {
    /// The built-in subnet with a name.
    pub fn named(name: &str) -> Option<&'static BuiltIn> {
        BUILT_IN.iter().find(|subnet| subnet.name == name)
    }

    /// The examples that validators ask about. No honest method learns from them.
    pub fn test_set(&self) -> Vec<Example> {
        match self.data {
            Data::Sentences => gaps(TEXT.lines().step_by(5), &bigrams(), 0),
            Data::Samples(file) => halves(file).1,
            Data::Pairs => pairs(),
        }
    }

    /// Checks that the built-in methods can read an input.
    pub fn check(&self, input: &str) -> Result<(), ParseError> {
        let fits = |input, file: &str| measurements(input, file.split([' ', '\n']).nth(1)?.len());
        let read = match self.data {
            Data::Sentences => return Ok(()),
            Data::Samples(file) => fits(input, file),
            Data::Pairs => input.split_once(' ').and_then(|(see, hear)| fits(see, SEE).and(fits(hear, HEAR))),
        };
        read.map(drop).ok_or_else(|| {
            ParseError::expected(
                "one hex digit for each measurement: 64 for see, 104 for hear, 30 for health",
            )
        })
    }

    /// The task with all its methods. `questions` replaces the test set, and has the format of the subnet's data file.
    fn task(&self, questions: Option<&str>) -> Result<AnyTask, ParseError> {
        let (models, public) = (self.models(), self.test_set());
        let leaked = leaked(&public, models[0].clone());
        let test_set = questions.map_or(Ok(public), |questions| self.read(questions))?;
        let count = if matches!(self.data, Data::Sentences) { TEXT_QUESTIONS } else { MAX_QUESTIONS };
        let mut task = TaskRegistry::<Beliefs>::new(Judge::new(test_set, &models[0], count)?);
        // The first method of a registry is its default.
        if let Data::Pairs = self.data {
            task = task.method("mixture", Reseller(vec!["see", "hear"]));
        }
        task =
            self.methods.iter().zip(models).rev().fold(task, |task, (name, model)| task.method(name, model));
        if let Data::Samples(file) = self.data {
            task = task.method("student", Student::new(self.name, &halves(file).0));
        }
        Ok(task.method("relay", Reseller(vec![self.name])).method("leaked", leaked).into())
    }

    /// The models that learn from the training set, in the order of [`BuiltIn::methods`].
    pub(super) fn models(&self) -> Vec<Model> {
        match self.data {
            Data::Sentences => {
                let counts = bigrams();
                let sides = counts.model(|alone, left, right| left * right / (alone + 1));
                vec![counts.model(|alone, _, _| alone), counts.model(|_, left, _| left), sides]
            }
            Data::Samples(file) => {
                let set = TrainingSet::new(&halves(file).0);
                vec![set.centroid(), set.perceptron(), set.nearest()]
            }
            Data::Pairs => {
                let set = TrainingSet::new(&halves(SEE).0);
                let picture_only = |model: Model| Model::new(move |both| model.answer(&both.part(0, 2)));
                [set.centroid(), set.nearest()].map(picture_only).into()
            }
        }
    }

    fn read(&self, questions: &str) -> Result<Vec<Example>, ParseError> {
        if let Data::Sentences = self.data {
            // With a known seed, miners could recognize the wrong options.
            let seed = questions.bytes().fold(0, |seed, byte| SplitMix64(seed ^ u64::from(byte)).next());
            return Ok(gaps(lines(&questions.to_lowercase())?, &bigrams(), seed));
        }
        let options = labels(if let Data::Samples(file) = self.data { file } else { SEE });
        let examples = examples(questions, &options)?;
        examples.iter().try_for_each(|example| self.check(&example.question.input))?;
        let are_known = examples.iter().all(|example| options.contains(&example.truth));
        are_known
            .then_some(examples)
            .ok_or_else(|| ParseError::expected("only labels that the subnet's data file has"))
    }
}

/// The task of an author's subnet. Each line of `questions` is the right answer, a space, and the input. The baseline
/// knows only how frequent each answer is. The task has no methods.
fn custom(questions: &str) -> Result<AnyTask, ParseError> {
    let test_set = examples(questions, &[])?;
    let prior = Belief::new(test_set.iter().map(|example| (example.truth.as_str(), 1)));
    let judge = Judge::new(test_set, &Model::new(move |_| prior.clone()), TEXT_QUESTIONS)?;
    Ok(TaskRegistry::<Beliefs>::new(judge).into())
}

/// The lines that are not empty.
fn lines(text: &str) -> Result<impl Iterator<Item = &str>, ParseError> {
    let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).filter(|line| !line.is_empty());
    let are_short = lines.clone().all(|line| line.len() <= MAX_LINE_BYTES);
    are_short.then_some(lines).ok_or_else(|| ParseError::expected("lines of at most 900 bytes"))
}

fn examples(text: &str, options: &[String]) -> Result<Vec<Example>, ParseError> {
    let example = |line: &str| {
        let (truth, input) = line.split_once([' ', '\t'])?;
        let question = Question { input: input.trim().to_owned(), options: options.to_vec() };
        Some(Example { question, truth: truth.to_owned() })
    };
    let examples: Option<_> = lines(text)?.map(example).collect();
    examples.ok_or_else(|| ParseError::expected("the right answer, a space and the input in each line"))
}

fn labels(file: &str) -> Vec<String> {
    let labels: BTreeSet<&str> = file.lines().filter_map(|line| line.split(' ').next()).collect();
    labels.into_iter().map(str::to_owned).collect()
}

/// The training set and the test set of a built-in file.
fn halves(file: &str) -> (Vec<Example>, Vec<Example>) {
    let mut training = examples(file, &labels(file)).unwrap_or_default();
    let test = training.split_off(training.len() / 2);
    (training, test)
}

/// Gives each picture of the test set a random sound of the same digit.
fn pairs() -> Vec<Example> {
    let (mut pictures, sounds, mut numbers) = (halves(SEE).1, halves(HEAR).1, SplitMix64(0));
    for Example { question, truth } in &mut pictures {
        let same: Vec<&Example> = sounds.iter().filter(|sound| sound.truth == *truth).collect();
        question.input = format!("{} {}", question.input, same[numbers.below(same.len())].question.input);
    }
    pictures
}

fn bigrams() -> Arc<Bigrams> {
    Bigrams::new(TEXT.lines().enumerate().filter(|(number, _)| number % 5 != 0).map(|(_, line)| line))
}

/// One question for each common word inside the sentences. The wrong options come from random places of the book, so
/// that the frequency of a word says little.
fn gaps<'s>(sentences: impl Iterator<Item = &'s str>, counts: &Bigrams, seed: u64) -> Vec<Example> {
    const OPTIONS: usize = 8;
    let is_common = |word: &str| counts.count(word) >= 3;
    let book: Vec<&str> = TEXT.split_whitespace().filter(|word| is_common(word)).collect();
    let (mut examples, mut numbers) = (Vec::new(), SplitMix64(seed));
    for sentence in sentences {
        let words: Vec<&str> = words(sentence).collect();
        for at in (1..words.len().saturating_sub(1)).filter(|at| is_common(words[*at])) {
            let mut options = BTreeSet::from([words[at]]);
            while options.len() < OPTIONS {
                options.insert(book[numbers.below(book.len())]);
            }
            let input = [&words[..at], &[GAP], &words[at + 1..]].concat().join(" ");
            let question = Question { input, options: options.into_iter().map(str::to_owned).collect() };
            examples.push(Example { question, truth: words[at].to_owned() });
        }
    }
    examples
}
