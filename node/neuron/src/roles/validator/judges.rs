//! The judges that a validator's state machine gets for an author's code.

use std::{panic, thread};
use taonet_chain::{AccountId, Keypair, keys::DEV_ACCOUNTS};
use taonet_subnets::neurons::{
    registry::{AnyJudge, AnyTask, Json},
    task::{Validator, Verdict},
};

/// The judge of an author's task for the validator with this hotkey.
pub(super) fn of_task(task: &AnyTask, hotkey: AccountId) -> Box<dyn AnyJudge> {
    let own = task.judges().find(|name| hotkey_of(name) == Some(hotkey));
    if own.is_none() && task.judges().next().is_some() {
        tracing::warn!("no `judge_of` entry matches this hotkey; using the default judge");
    }

    Box::new(OutsideRuntime(task.judge(own.unwrap_or_default())))
}

/// The hotkey that a name has in a network file.
fn hotkey_of(name: &str) -> Option<AccountId> {
    let uri = format!("//{name}");
    let coldkey = DEV_ACCOUNTS.into_iter().find(|known| known.eq_ignore_ascii_case(&uri)).unwrap_or(&uri);
    Some(Keypair::from_uri(&format!("{coldkey}//hot")).ok()?.account())
}

/// Calls a judge on a thread without an async runtime, as a simulation does, so that it can start one of its own.
#[derive(Clone)]
struct OutsideRuntime(Box<dyn AnyJudge>);

fn on_plain_thread<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    // The connections to the node go on meanwhile, because the runtime has worker threads.
    thread::scope(|scope| scope.spawn(work).join()).unwrap_or_else(|reason| panic::resume_unwind(reason))
}

impl Validator<Json> for OutsideRuntime {
    fn forward(&mut self, seed: u64) -> String {
        on_plain_thread(|| self.0.forward(seed))
    }

    fn score(&mut self, challenge: &String, answers: &[Option<String>]) -> Vec<Verdict> {
        on_plain_thread(|| self.0.score(challenge, answers))
    }
}

impl AnyJudge for OutsideRuntime {
    fn copy(&self) -> Box<dyn AnyJudge> {
        Box::new(self.clone())
    }
}

/// Stands in if the author's own round asks and scores. The state machine then only keeps the schedule.
pub(super) struct NoJudge;

impl Validator<Json> for NoJudge {
    fn forward(&mut self, _: u64) -> String {
        String::new()
    }

    fn score(&mut self, _: &String, _: &[Option<String>]) -> Vec<Verdict> {
        Vec::new()
    }
}

impl AnyJudge for NoJudge {
    fn copy(&self) -> Box<dyn AnyJudge> {
        Box::new(NoJudge)
    }
}
