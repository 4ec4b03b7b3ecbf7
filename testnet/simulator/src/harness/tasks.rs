//! The tasks of subnets under test: how validators judge answers, and the methods by which miners work.
//!
//! Rules:
//! 1. A [`TaskRegistry`] belongs to one [`Task`]. It has a judge, which every validator copies, and methods by name,
//!    which every miner that uses them copies. A copy keeps its own state between questions.
//! 2. Challenges and answers travel as the JSON that real processes exchange, so that a test covers their encoding. An
//!    answer that cannot be read counts as missing.
//! 3. Everything can be copied, because a checkpoint includes the participants. Random choices need a seed of the
//!    author.

use super::HarnessError;
use std::{collections::BTreeMap, marker::PhantomData};
use taonet_subnets::neurons::{
    task::{Malformed, Miner, Score, Task, Validator, Verdict},
    tour::{Judge, Method, Tour},
};

/// Implements a task whose challenges and answers have the same text in JSON as in Rust.
macro_rules! plain_task {
    ($task:ty, $name:literal, $challenge:ty, $answer:ty) => {
        impl Task for $task {
            type Challenge = $challenge;
            type Answer = $answer;
            const NAME: &'static str = $name;

            fn write_challenge(challenge: &$challenge) -> String {
                challenge.to_string()
            }

            fn read_challenge(json: &str) -> Result<$challenge, Malformed> {
                json.parse().map_err(|_| Malformed($name))
            }

            fn write_answer(answer: &$answer) -> String {
                answer.to_string()
            }

            fn read_answer(json: &str) -> Result<$answer, Malformed> {
                json.parse().map_err(|_| Malformed($name))
            }
        }
    };
}

/// Any task, in the form in which challenges and answers travel.
#[derive(Clone, Copy, Debug)]
pub(super) struct Text;

plain_task!(Text, "text", String, String);

/// A judge of any task.
pub(super) trait AnyJudge: Validator<Text> + Send {
    fn copy(&self) -> Box<dyn AnyJudge>;
}

/// A miner of any task.
pub(super) trait AnyMiner: Send {
    /// The answer to a challenge; `None` if the challenge cannot be read.
    fn answer(&mut self, challenge: &str) -> Option<String>;
    fn copy(&self) -> Box<dyn AnyMiner>;
}

/// A judge or a miner of the task `T`, which reads and writes the JSON of that task.
struct Typed<T, W>(W, PhantomData<fn() -> T>);

impl<T: Task, V: Validator<T>> Validator<Text> for Typed<T, V> {
    fn forward(&mut self, seed: u64) -> String {
        T::write_challenge(&self.0.forward(seed))
    }

    fn score(&mut self, challenge: &String, answers: &[Option<String>]) -> Vec<Verdict> {
        // A task can read what it has written.
        let Ok(challenge) = T::read_challenge(challenge) else { return Vec::new() };
        let read = |answer: &Option<String>| T::read_answer(answer.as_ref()?).ok();
        self.0.score(&challenge, &answers.iter().map(read).collect::<Vec<_>>())
    }
}

impl<T: Task + 'static, V: Validator<T> + Clone + Send + 'static> AnyJudge for Typed<T, V> {
    fn copy(&self) -> Box<dyn AnyJudge> {
        Box::new(Typed::<T, V>(self.0.clone(), PhantomData))
    }
}

impl<T: Task + 'static, M: Miner<T> + Clone + Send + 'static> AnyMiner for Typed<T, M> {
    fn answer(&mut self, challenge: &str) -> Option<String> {
        let challenge = T::read_challenge(challenge).ok()?;
        Some(T::write_answer(&self.0.forward(&challenge)))
    }

    fn copy(&self) -> Box<dyn AnyMiner> {
        Box::new(Typed::<T, M>(self.0.clone(), PhantomData))
    }
}

impl Validator<Text> for Box<dyn AnyJudge> {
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

/// The judge of a task, and the methods by which miners work on it.
///
/// ```
/// use taonet_simulator::harness::TaskRegistry;
/// use taonet_subnets::neurons::tour::{Judge, Method, Tour};
///
/// let tour = TaskRegistry::<Tour>::new(Judge).method("quick", Method::Greedy).method("good", Method::OrOpt);
/// ```
pub struct TaskRegistry<T>(AnyTask, PhantomData<fn() -> T>);

/// A [`TaskRegistry`] of any task.
#[derive(Clone)]
pub struct AnyTask {
    judge: Box<dyn AnyJudge>,
    judges: BTreeMap<String, Box<dyn AnyJudge>>,
    methods: BTreeMap<String, Box<dyn AnyMiner>>,
    default_method: String,
}

impl<T: Task + 'static> TaskRegistry<T> {
    /// A task with this judge.
    pub fn new<V: Validator<T> + Clone + Send + 'static>(judge: V) -> TaskRegistry<T> {
        let judge = Box::new(Typed::<T, V>(judge, PhantomData));
        let (judges, methods) = (BTreeMap::new(), BTreeMap::new());
        TaskRegistry(AnyTask { judge, judges, methods, default_method: String::new() }, PhantomData)
    }

    /// Adds a method for miners. The first one is the default.
    pub fn method<M: Miner<T> + Clone + Send + 'static>(mut self, name: &str, miner: M) -> TaskRegistry<T> {
        if self.0.methods.is_empty() {
            name.clone_into(&mut self.0.default_method);
        }
        self.0.methods.insert(name.to_owned(), Box::new(Typed::<T, M>(miner, PhantomData)));
        self
    }

    /// Gives the validator with this name its own judge.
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
    /// The built-in task, with its judge and its five methods.
    pub fn tour() -> AnyTask {
        let tour = TaskRegistry::<Tour>::new(Judge).method(Method::TwoOpt.name(), Method::TwoOpt);
        Method::ALL.into_iter().fold(tour, |tour, method| tour.method(method.name(), method)).into()
    }

    /// The judge for a validator.
    pub(super) fn judge(&self, validator: &str) -> Box<dyn AnyJudge> {
        self.judges.get(validator).unwrap_or(&self.judge).clone()
    }

    /// A miner that works by a method; an empty name stands for the default one.
    pub(super) fn miner(&self, method: &str) -> Result<Box<dyn AnyMiner>, HarnessError> {
        let name = if method.is_empty() { &self.default_method } else { method };
        let miner = self.methods.get(name).cloned();
        miner.ok_or_else(|| {
            HarnessError::unknown(name, "the methods", self.methods.keys().map(String::as_str))
        })
    }
}

/// A task without work, for studies of the mechanism: a miner answers with the quality of its method, in 65,535ths, and
/// the judge accepts it.
#[derive(Clone)]
pub struct Quality;

plain_task!(Quality, "quality", u64, u16);

impl Validator<Quality> for Quality {
    fn forward(&mut self, seed: u64) -> u64 {
        seed
    }

    fn score(&mut self, _: &u64, answers: &[Option<u16>]) -> Vec<Verdict> {
        let verdict = |answer: &Option<u16>| {
            answer.map_or_else(Verdict::missing, |quality| Verdict::new(Score(quality), "as it says"))
        };
        answers.iter().map(verdict).collect()
    }
}

/// A miner that always answers this quality.
#[derive(Clone)]
struct Fixed(u16);

impl Miner<Quality> for Fixed {
    fn forward(&mut self, _: &u64) -> u16 {
        self.0
    }
}

/// The task [`Quality`] with three methods: `good`, `fair` and `bad`.
///
/// ```
/// use taonet_simulator::harness::{Sim, SubnetSetup, quality};
///
/// let subnet = SubnetSetup::named("trusting").tempo(10);
/// let net = Sim::builder().subnet(subnet).work(quality()).validator("val", 1_000, "honest").miner("m", "good");
/// assert!(net.build().is_ok());
/// ```
pub fn quality() -> TaskRegistry<Quality> {
    let methods = TaskRegistry::<Quality>::new(Quality).method("good", Fixed(60_000));
    methods.method("fair", Fixed(30_000)).method("bad", Fixed(600))
}
