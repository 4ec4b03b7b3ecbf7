//! A registry of the implementations of a task, used by both the simulator and real processes. A *judge* is a
//! [`Validator`] implementation: it creates challenges and scores answers. A *method* is a named [`Miner`]
//! implementation.
//!
//! Rules:
//! 1. A [`TaskRegistry`] belongs to one [`Task`]. Every validator gets its own copy of the judge, and every miner gets
//!    its own copy of its method. A copy keeps its own state between questions.
//! 2. Challenges and answers are always passed as JSON, even in the simulator, so that simulated tests also exercise
//!    the encoding. An answer that cannot be read counts as missing.
//! 3. Judges and methods must be `Clone`, because a checkpoint of the simulator copies them. If they make random
//!    choices, they must keep their own seeded generator.
//! 4. The name of a subnet determines which built-in task it runs ([`AnyTask::of_subnet`]).

use super::{
    task::{Miner, Order, Score, Task, Validator, Verdict},
    tour::{Judge, Method, Tour},
};
use crate::Error;
use std::{collections::BTreeMap, marker::PhantomData};

/// The longest question or answer of an author's subnet, as JSON, unless the author sets another limit.
pub const DEFAULT_MAX_BYTES: usize = 1 << 20;

/// A type-erased task, with challenges and answers as JSON strings.
#[derive(Clone, Copy, Debug)]
pub struct Json;

impl Task for Json {
    type Challenge = String;
    type Answer = String;
    const NAME: &'static str = "json";

    fn write_challenge(challenge: &String) -> String {
        challenge.clone()
    }

    fn read_challenge(json: &str) -> Result<String, Error> {
        Ok(json.to_owned())
    }

    fn write_answer(answer: &String) -> String {
        answer.clone()
    }

    fn read_answer(json: &str) -> Result<String, Error> {
        Ok(json.to_owned())
    }
}

/// A type-erased judge.
pub trait AnyJudge: Validator<Json> + Send {
    /// A copy with the same state.
    fn copy(&self) -> Box<dyn AnyJudge>;
}

/// A type-erased miner.
pub trait AnyMiner: Send {
    /// [`Miner::orders`] for a challenge in JSON.
    fn orders(&self, challenge: &str) -> Result<Vec<Order>, Error>;
    /// [`Miner::forward_with`] for a challenge in JSON.
    fn answer(&mut self, challenge: &str, bought: &[Option<String>]) -> Result<String, Error>;
    /// A copy with the same state.
    fn copy(&self) -> Box<dyn AnyMiner>;
}

/// Wraps a judge or a miner `W` of the task `T`, and converts its challenges and answers to and from JSON.
struct Typed<T, W>(W, PhantomData<fn() -> T>);

impl<T: Task, V: Validator<T>> Validator<Json> for Typed<T, V> {
    fn forward(&mut self, seed: u64) -> String {
        T::write_challenge(&self.0.forward(seed))
    }

    fn score(&mut self, challenge: &String, answers: &[Option<String>]) -> Vec<Verdict> {
        let challenge = match T::read_challenge(challenge) {
            Ok(challenge) => challenge,
            Err(error) => {
                let why = format!("the validator's own challenge is invalid: {error}");
                return vec![Verdict::new(Score::ZERO, why); answers.len()];
            }
        };

        // The judge sees an unreadable answer as a missing one.
        let read = |answer: &Option<String>| match answer.as_deref().map(T::read_answer).transpose() {
            Ok(answer) => (answer, None),
            Err(error) => (None, Some(error)),
        };
        let (answers, errors): (Vec<_>, Vec<_>) = answers.iter().map(read).unzip();

        // The verdict on an unreadable answer then gets the parse error as its reason.
        let explained = |(verdict, error): (Verdict, Option<Error>)| match error {
            Some(error) => Verdict::new(verdict.score, format!("invalid answer: {error}")),
            None => verdict,
        };
        self.0.score(&challenge, &answers).into_iter().zip(errors).map(explained).collect()
    }
}

impl<T: Task + 'static, V: Validator<T> + Clone + Send + 'static> AnyJudge for Typed<T, V> {
    fn copy(&self) -> Box<dyn AnyJudge> {
        Box::new(Typed::<T, V>(self.0.clone(), PhantomData))
    }
}

impl<T: Task + 'static, M: Miner<T> + Clone + Send + 'static> AnyMiner for Typed<T, M> {
    fn orders(&self, challenge: &str) -> Result<Vec<Order>, Error> {
        Ok(self.0.orders(&T::read_challenge(challenge)?))
    }

    fn answer(&mut self, challenge: &str, bought: &[Option<String>]) -> Result<String, Error> {
        Ok(T::write_answer(&self.0.forward_with(&T::read_challenge(challenge)?, bought)))
    }

    fn copy(&self) -> Box<dyn AnyMiner> {
        Box::new(Typed::<T, M>(self.0.clone(), PhantomData))
    }
}

impl Validator<Json> for Box<dyn AnyJudge> {
    fn forward(&mut self, seed: u64) -> String {
        (**self).forward(seed)
    }

    fn score(&mut self, challenge: &String, answers: &[Option<String>]) -> Vec<Verdict> {
        (**self).score(challenge, answers)
    }
}

impl Clone for Box<dyn AnyJudge> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

impl Clone for Box<dyn AnyMiner> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

/// The judge of a task, and the methods that miners can use for the task.
///
/// ```
/// use taonet_subnets::neurons::registry::TaskRegistry;
/// use taonet_subnets::neurons::tour::{Judge, Method, Tour};
///
/// let tour = TaskRegistry::<Tour>::new(Judge).method("quick", Method::Greedy).method("good", Method::OrOpt);
/// ```
pub struct TaskRegistry<T>(AnyTask, PhantomData<fn() -> T>);

/// A type-erased [`TaskRegistry`].
#[derive(Clone)]
pub struct AnyTask {
    name: &'static str,
    /// The judge of all validators that have none of their own.
    judge: Box<dyn AnyJudge>,
    /// The judges of single validators, by the validator's name.
    judges: BTreeMap<String, Box<dyn AnyJudge>>,
    methods: BTreeMap<String, Box<dyn AnyMiner>>,
    default_method: String,
    max_bytes: Option<usize>,
}

impl<T: Task + 'static> TaskRegistry<T> {
    /// A task with this judge.
    pub fn new<V: Validator<T> + Clone + Send + 'static>(judge: V) -> TaskRegistry<T> {
        let task = AnyTask {
            name: T::NAME,
            judge: Box::new(Typed::<T, V>(judge, PhantomData)),
            judges: BTreeMap::new(),
            methods: BTreeMap::new(),
            default_method: String::new(),
            max_bytes: None,
        };
        TaskRegistry(task, PhantomData)
    }

    /// Adds a method for miners. The first method added is the default.
    pub fn method<M: Miner<T> + Clone + Send + 'static>(mut self, name: &str, miner: M) -> TaskRegistry<T> {
        if self.0.methods.is_empty() {
            name.clone_into(&mut self.0.default_method);
        }
        self.0.methods.insert(name.to_owned(), Box::new(Typed::<T, M>(miner, PhantomData)));
        self
    }

    /// Limits the JSON of each challenge and answer, in a simulation and in processes. A longer answer counts as
    /// missing. Without this, processes allow 1 MiB, and a simulation only warns of more.
    ///
    /// ```
    /// use taonet_subnets::neurons::{registry::TaskRegistry, tour::{Judge, Tour}};
    ///
    /// let tour = TaskRegistry::<Tour>::new(Judge).max_bytes(4 << 20);
    /// ```
    pub fn max_bytes(mut self, bytes: usize) -> TaskRegistry<T> {
        self.0.max_bytes = Some(bytes);
        self
    }

    /// Gives the validator with this name its own judge. A process is that validator if it has the name's hotkey.
    pub fn judge_of<V: Validator<T> + Clone + Send + 'static>(
        mut self,
        name: &str,
        judge: V,
    ) -> TaskRegistry<T> {
        self.0.judges.insert(name.to_owned(), Box::new(Typed::<T, V>(judge, PhantomData)));
        self
    }
}

impl<T> From<TaskRegistry<T>> for AnyTask {
    fn from(registry: TaskRegistry<T>) -> AnyTask {
        registry.0
    }
}

impl AnyTask {
    /// The task `tour`, with its judge and its five methods.
    pub fn tour() -> AnyTask {
        // `two-opt` is added first, which makes it the default.
        let mut tour = TaskRegistry::<Tour>::new(Judge).method(Method::TwoOpt.name(), Method::TwoOpt);
        for method in Method::ALL {
            tour = tour.method(method.name(), method);
        }
        tour.into()
    }

    /// Returns a copy of the named validator's judge. A validator without its own judge gets the task's judge.
    pub fn judge(&self, validator: &str) -> Box<dyn AnyJudge> {
        self.judges.get(validator).unwrap_or(&self.judge).clone()
    }

    /// The names of the validators that have a judge of their own.
    pub fn judges(&self) -> impl Iterator<Item = &str> {
        self.judges.keys().map(String::as_str)
    }

    /// See [`TaskRegistry::max_bytes`].
    pub fn max_bytes(&self) -> Option<usize> {
        self.max_bytes
    }

    /// A new miner that uses the method with this name. An empty name selects the default method.
    pub fn miner(&self, method: &str) -> Option<Box<dyn AnyMiner>> {
        self.methods.get(if method.is_empty() { self.default_method() } else { method }).cloned()
    }

    /// The [`Task::NAME`].
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The names of the methods, in alphabetical order.
    pub fn methods(&self) -> impl Iterator<Item = &str> {
        self.methods.keys().map(String::as_str)
    }

    /// The method that a miner uses if its policy names no method.
    pub fn default_method(&self) -> &str {
        &self.default_method
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_challenge_is_not_blamed_on_the_miners() {
        let verdicts = AnyTask::tour().judge("val").as_mut().score(&String::new(), &[None, None]);
        let named =
            verdicts.iter().filter(|one| one.why.starts_with("the validator's own challenge is invalid"));
        assert_eq!(named.count(), 2, "{verdicts:?}");
    }

    /// The corners of a square. `two-opt` starts at point 0, and `sweep` at point 2.
    const SQUARE: &str = "[[0,0],[9,0],[9,9],[0,9]]";

    #[test]
    fn an_empty_name_selects_the_first_method_and_an_unknown_name_none() {
        let task = AnyTask::tour();
        let answer = |method| task.miner(method).map(|mut miner| miner.answer(SQUARE, &[]));
        assert_eq!(task.default_method(), "two-opt");
        assert_eq!(answer(""), Some(Ok("[0,1,2,3]".into())));
        assert_eq!(answer("sweep"), Some(Ok("[2,3,0,1]".into())));
        assert_eq!(answer("unknown"), None);
    }

    #[test]
    fn a_miner_refuses_an_invalid_challenge() {
        let mut miner = AnyTask::tour().miner("").expect("the default method");
        assert!(miner.orders("[]").is_err());
        assert!(miner.answer("[]", &[]).is_err());
    }

    #[test]
    fn an_unreadable_answer_scores_zero_and_gets_the_parse_error_as_its_reason() {
        let verdicts = AnyTask::tour().judge("val").as_mut().score(&SQUARE.into(), &[Some("{".into())]);
        assert_eq!(verdicts[0].score, Score::ZERO);
        assert!(verdicts[0].why.starts_with("invalid answer: expected a JSON array"), "{verdicts:?}");
    }
}
