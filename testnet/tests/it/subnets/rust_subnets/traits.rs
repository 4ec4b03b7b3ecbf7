//! A task with the traits of `taonet_subnets` earns the same in a simulation and in processes.

use crate::support::home::{Home, number, run};
use std::{
    env, fs,
    process::ExitCode,
    sync::{
        Barrier,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
    time::Duration,
};
use taonet_simulator::harness::{Sim, SubnetSpec, TaskRegistry};
use taonet_subnets::neurons::task::{Miner, Score, SerdeTask, Validator, Verdict};

struct Floats;

impl SerdeTask for Floats {
    type Challenge = ();
    type Answer = (u128, Vec<f64>);
    const NAME: &'static str = "floats";
}

/// Gives this score to any answer, with a runtime of its own.
#[derive(Clone)]
struct Judge(Score);

impl Validator<Floats> for Judge {
    fn forward(&mut self, _: u64) {}

    fn score(&mut self, _: &(), answers: &[Option<(u128, Vec<f64>)>]) -> Vec<Verdict> {
        let score = tokio::runtime::Runtime::new().expect("a runtime").block_on(async { self.0 });
        answers
            .iter()
            .map(|answer| if answer.is_some() { Verdict::new(score, "") } else { Verdict::missing() })
            .collect()
    }
}

/// Answers with 90 kB. In a process, its first two questions must overlap, and take over ten seconds.
#[derive(Clone)]
struct Large {
    is_process: bool,
}

impl Miner<Floats> for Large {
    fn forward(&mut self, _: &()) -> (u128, Vec<f64>) {
        static QUESTIONS: AtomicUsize = AtomicUsize::new(0);
        static BOTH: Barrier = Barrier::new(2);

        if self.is_process && QUESTIONS.fetch_add(1, Ordering::SeqCst) < 2 {
            BOTH.wait();
            thread::sleep(Duration::from_secs(10));
        }
        (u128::MAX, vec![std::f64::consts::PI; 5_000])
    }
}

fn task(is_process: bool) -> TaskRegistry<Floats> {
    TaskRegistry::new(Judge(Score::ZERO))
        .judge_of("ann", Judge(Score::MAX))
        .judge_of("bob", Judge(Score::MAX))
        .method("large", Large { is_process })
}

#[test]
fn a_simulation_applies_the_limit_that_the_author_has_set() {
    for (task, share) in [(task(false), 1.0), (task(false).max_bytes(50_000), 0.0)] {
        let network = Sim::builder().subnet(SubnetSpec::named("floats").tempo(8)).work(task);
        let mut net = network.validator("ann", 1_000, "honest").miner("m", "large").build().expect("valid");

        net.run_blocks(17);
        assert_eq!(net.metagraph("floats").expect("a subnet")["m"].incentive, share);
    }
}

/// Each neuron runs this test again, and the variable makes it act as the neuron.
#[test]
fn processes_allow_what_a_simulation_allows() {
    if let Ok(role) = env::var("NEURON_ROLE") {
        return assert_eq!(taonet_neuron::run_neuron(task(true), ["neuron".into(), role]), ExitCode::SUCCESS);
    }

    let home = Home::new();
    let this = env::current_exe().expect("a program");
    let [judge, miner] = ["validator", "miner"]
        .map(|role| format!("command = \"NEURON_ROLE={role} '{}' processes_allow_what\"", this.display()));
    let text = format!(
        "network.authorities = 1\n[[subnet]]\nname = 'floats'\ntempo = 8\ntimeout_ms = 90000\n\
         validators = [{{ name = 'ann', stake = 1000, {judge} }}, {{ name = 'bob', stake = 1000, {judge} }}]\n\
         miners = [{{ name = 'm', {miner} }}]"
    );
    let file = home.0.path().join("floats.toml");
    fs::write(&file, text).expect("written");

    home.up_in_real_time(&["--setup", &file.display().to_string()]);
    run(&home, "wait epoch");
    assert_eq!(number(&run(&home, "query metagraph 1")["neurons"][2], "incentive"), 65_535);

    let logs = crate::support::home::said(&home.taonet(&["logs", "--lines", "500"]));
    assert!(logs.contains("uses a copy of its state") && !logs.contains("too long"), "{logs}");
}
