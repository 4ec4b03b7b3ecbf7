//! A task for studies of the mechanism, in which the work does not matter.

use taonet_subnets::neurons::{
    registry::TaskRegistry,
    task::{Miner, Score, SerdeTask, Validator, Verdict},
};

/// A task without work, for studies of the mechanism: a miner answers with the quality of its method, in 65,535ths, and
/// the judge accepts it.
#[derive(Clone)]
pub struct Quality;

impl SerdeTask for Quality {
    type Challenge = u64;
    type Answer = u16;
    const NAME: &'static str = "quality";
}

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
