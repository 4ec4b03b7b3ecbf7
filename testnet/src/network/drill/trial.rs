//! The network of one row, and the waits for its validator.
//!
//! Rules:
//! 1. Blocks go on during every wait, at a pace that the validator can follow.
//! 2. A wait fails at once if the program has ended. Otherwise it fails only when both its time and its blocks have run
//!    out. Both grow with what the validator has needed between two weights before the fault.
//! 3. While more programs want to run than the computer has cores, the time runs out more slowly.

use super::folder::Folder;
use crate::{
    network::{
        NewNetwork, Running,
        blocks::{
            follow::{Follower, overloaded},
            time::TimeControl,
        },
        calls::{MAX_CALLS, Outcome, Row as Sent, Wanted},
        neuron_links::{self, NeuronChange, Traffic},
        node::{system_failure, tail},
        plan::Options,
        programs::{
            failure::IF_IT_STILL_RUNS,
            on_chain::parameter,
            serving::IF_IT_SLEEPS,
            trouble::{self, Kind},
            user_home,
        },
        stored::record::{Home, NeuronRecord, Record},
    },
    screen::Screen,
};
use std::{fs, num::NonZero, thread, time::Duration};
use taonet_chain::{Call, SigningKey};
use taonet_node::{
    ApiError, Client,
    proto::{Production, mine_request::Until},
    store::Syncs,
};
use tokio::time::{Instant, sleep_until};

/// How often a wait looks at the validator.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A validator gets so many of its usual intervals between two weights, and so many epochs.
const SPARE: u32 = 3;

/// Many validators set weights every so many blocks.
const COMMON_INTERVAL: u64 = 100;

/// The most by which a busy computer stretches a time limit (rule 3).
const MAX_STRETCH: f64 = 5.0;

/// The validator that is drilled, and its network.
pub(crate) struct Subject {
    pub(crate) options: Options,
    pub(crate) name: String,
    pub(crate) netuid: u16,
    /// The time that each wait has beyond the validator's usual intervals.
    pub(crate) timeout: Duration,
}

/// Why a row ends without passing.
pub(super) enum Stop {
    Failed(String),
    NotTried(ApiError),
}

impl From<ApiError> for Stop {
    fn from(error: ApiError) -> Stop {
        Stop::NotTried(error)
    }
}

/// What lies between two weights of the validator while nothing is wrong.
#[derive(Clone, Copy, Default)]
pub(super) struct Habits {
    pub(super) blocks: u64,
    pub(super) time: Duration,
    pub(super) requests: u64,
}

pub(super) struct Trial {
    pub(super) network: Running,
    pub(super) folder: Folder,
    pub(super) index: usize,
    pub(super) height: u64,
    pub(super) habits: Habits,
    /// The last weights that have counted before the fault.
    pub(super) usual_weights: Option<Sent>,
    /// The limits of a wait (rule 2).
    pub(super) time_limit: Duration,
    pub(super) block_limit: u64,
    /// The shortest time of a block.
    pub(super) gap: Duration,
    /// The height at which the fault began.
    pub(super) fault_began: Option<u64>,
    pub(super) blocks_to_recover: Option<u64>,
    follower: Follower,
}

pub(super) fn cores() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}

/// Rule 3. Only Linux tells how many threads want to run.
fn stretch() -> f64 {
    let load = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let ready = load.split([' ', '/']).nth(3).and_then(|ready| ready.parse::<f64>().ok());
    (ready.unwrap_or(0.0) / cores() as f64).clamp(1.0, MAX_STRETCH)
}

/// The error of a start, without the remedies that need a running network. A drill makes blocks without waiting, and
/// has shortened the sleeps.
fn for_a_drill(error: ApiError) -> ApiError {
    let if_it_is_slow = "if the validator looks at a clock, counts many rounds or is not in Python, shorten its \
                         interval between weights in its command";
    let remedy = error.remedy.replace(IF_IT_SLEEPS, if_it_is_slow);
    let remedy = match remedy.split_once(IF_IT_STILL_RUNS) {
        Some((first, _)) => format!("{first}`taonet up --setup FILE` tries the start alone"),
        None => remedy,
    };
    ApiError { remedy, ..error }
}

impl Drop for Trial {
    fn drop(&mut self) {
        self.network.record.stop();
        // What is left would be saved for the user.
        self.record().homes().for_each(|home| drop(fs::remove_dir_all(home)));
    }
}

impl Trial {
    /// Starts a network, and waits until the validator has sent its first weights.
    pub(super) async fn start(
        subject: &Subject,
        prepare: impl FnOnce(&mut Options),
    ) -> Result<Trial, ApiError> {
        let (home, mut options) = (Home::find(), subject.options.clone());
        let unwritable = |error| system_failure("a program's home cannot be written", &error);
        let neurons = options.neurons().map_err(|why| ApiError::invalid(why, "Correct the network file."))?;
        let commands = Vec::from_iter(neurons.into_iter().filter_map(|one| one.program));
        let folder = Folder::copy(&options.folder, &commands, home.path())?;
        options.folder = folder.path();
        prepare(&mut options);
        let new = NewNetwork { syncs: Syncs::Off, ..NewNetwork::new(&home, &options) };
        let network = Running::start_paced(new, &mut Screen::new(true), |_| {}, true).await;
        let network = network.map_err(for_a_drill)?;
        network.record.homes().try_for_each(|home| user_home::keep_private(&home)).map_err(unwritable)?;
        let height = TimeControl::of(&network.record).await?.switch_to(Production::Manual).await?;
        Ok(Trial {
            index: neuron_links::position(&network.record, &subject.name)?,
            network,
            folder,
            height,
            habits: Habits::default(),
            usual_weights: None,
            time_limit: subject.timeout,
            block_limit: 0,
            gap: Duration::ZERO,
            fault_began: None,
            blocks_to_recover: None,
            follower: Follower::default(),
        })
    }

    /// Waits until its next weights have counted, and sets the limits of later waits.
    pub(super) async fn learn_its_habits(&mut self) -> Result<(), Stop> {
        let epochs = u64::from(SPARE) + self.parameter("reveal_period").await?;
        let of_chain =
            epochs * self.parameter("tempo").await? + self.parameter("weights_set_rate_limit").await?;
        self.block_limit = of_chain + COMMON_INTERVAL;
        let (first, began, requests) = (self.height, Instant::now(), self.traffic().await?.requests);
        let blocks = self.sent_after(first).await?.block - first;
        let requests = self.traffic().await?.requests.saturating_sub(requests);
        self.habits = Habits { blocks, time: began.elapsed(), requests };
        self.time_limit += self.habits.time * SPARE;
        self.block_limit = of_chain + blocks * u64::from(SPARE);
        self.usual_weights = Some(self.counted_after(first).await?);
        self.fault_began = Some(self.height);
        Ok(())
    }

    pub(super) fn record(&self) -> &Record {
        &self.network.record
    }

    pub(super) fn validator(&self) -> &NeuronRecord {
        &self.record().neurons[self.index]
    }

    pub(super) fn client(&self) -> &Client {
        &self.network.nodes[0].client
    }

    /// The last lines of the validator's log.
    pub(super) fn log(&self, lines: usize) -> Vec<String> {
        tail(&self.validator().log, lines)
    }

    pub(super) async fn parameter(&self, name: &str) -> Result<u64, ApiError> {
        parameter(self.client(), self.validator().netuid, name).await
    }

    pub(super) async fn traffic(&self) -> Result<Traffic, ApiError> {
        let all = neuron_links::traffic(self.record()).await;
        all.into_iter().find(|one| one.name == self.validator().name).ok_or_else(|| {
            ApiError::not_found("no node has counted the validator's requests", "Run this row again.")
        })
    }

    pub(super) async fn inject(&self, fault: NeuronChange) -> Result<(), ApiError> {
        neuron_links::change(self.record(), &self.validator().name, &fault).await
    }

    pub(super) async fn heal(&self) -> Result<(), ApiError> {
        neuron_links::heal(self.record(), &self.validator().name).await
    }

    /// The validator's calls about the weights of its subnet, after the block at `height`.
    pub(super) async fn weight_calls(&self, height: u64) -> Result<Vec<Sent>, ApiError> {
        let (validator, since) = (self.validator(), height + 1);
        let wanted = Wanted { accounts: vec![validator.account()?], since, until: None, last: MAX_CALLS };
        let mut all = wanted.in_network(self.record()).await?.calls;
        let is_here = |call: &Sent| {
            call.arguments["netuid"].as_u64().is_none_or(|one| one == u64::from(validator.netuid))
        };
        all.retain(|call| call.is_about_weights() && is_here(call) && call.last_block >= since);
        Ok(all)
    }

    /// Mines blocks at once. Afterwards no transaction waits that was sent before.
    pub(super) async fn mine(&mut self, blocks: u64) -> Result<u64, ApiError> {
        let mut control = TimeControl::of(self.record()).await?;
        // Repeated weights would look like the validator's own.
        control.validators.clear();
        self.height = control.mine(Until::Blocks(blocks), |_| {}).await?.height;
        control.wait_for_all(self.height, TimeControl::time_limit(blocks), |_| {}).await?;
        Ok(self.height)
    }

    /// Executes a call of the drill's own.
    pub(super) async fn send(&mut self, key: SigningKey, call: Call) -> Result<(), ApiError> {
        let sent = self.client().signer(key).submit(call).await?;
        self.mine(1).await?;
        self.client().wait_for_transaction(&sent.id, sent.wait_until).await?.into_result()?;
        Ok(())
    }

    async fn next_block(&mut self) -> Result<(), Stop> {
        if !self.validator().is_running() {
            return Err(Stop::Failed("its program has ended".into()));
        }
        let due = Instant::now() + self.gap;
        self.height = self.follower.next_block(&self.network.record).await.map_err(overloaded)?;
        sleep_until(due).await;
        Ok(())
    }

    /// Lets blocks come for some time.
    pub(super) async fn let_pass(&mut self, time: Duration) -> Result<(), Stop> {
        let (end, gap) = (Instant::now() + time, self.gap);
        self.gap = gap.max(POLL_INTERVAL);
        while Instant::now() < end {
            self.next_block().await?;
        }
        self.gap = gap;
        Ok(())
    }

    /// Fails if the thread that talked to the chain has ended.
    pub(super) fn check_its_loop(&self) -> Result<(), Stop> {
        match trouble::of(self.validator()).filter(|trouble| trouble.kind == Kind::Ended) {
            Some(_) => Err(Stop::Failed("its loop has ended, although its process still runs".into())),
            None => Ok(()),
        }
    }

    /// Waits until `look` finds something. Returns `None` if the limits run out first.
    pub(super) async fn wait<T>(
        &mut self,
        look: impl AsyncFn(&Trial) -> Result<Option<T>, ApiError>,
    ) -> Result<Option<T>, Stop> {
        let (first, mut used) = (self.height, Duration::ZERO);
        loop {
            if let Some(found) = look(self).await? {
                return Ok(Some(found));
            }
            // Another thread may still start the loop again.
            if used > self.time_limit / 4 {
                self.check_its_loop()?;
            }
            if used > self.time_limit && self.height - first > self.block_limit {
                return Ok(None);
            }
            let began = Instant::now();
            while began.elapsed() < POLL_INTERVAL {
                self.next_block().await?;
            }
            used += began.elapsed().div_f64(stretch());
        }
    }

    /// Like [`Trial::wait`], but the row fails if nothing is found. `lack` says what the validator has not done.
    pub(super) async fn expect<T>(
        &mut self,
        lack: &str,
        look: impl AsyncFn(&Trial) -> Result<Option<T>, ApiError>,
    ) -> Result<T, Stop> {
        let (first, began) = (self.height, Instant::now());
        let found = self.wait(look).await?;
        let (blocks, seconds) = (self.height - first, began.elapsed().as_secs());
        found
            .ok_or_else(|| Stop::Failed(format!("{lack} in {blocks} blocks and {seconds} s (see --timeout)")))
    }

    /// Waits until the counters of the validator's connection show something.
    pub(super) async fn expect_traffic(
        &mut self,
        lack: &str,
        is_seen: impl Fn(&Traffic) -> bool,
    ) -> Result<(), Stop> {
        self.expect(lack, async |trial| Ok(is_seen(&trial.traffic().await?).then_some(()))).await
    }

    /// The first weights after `height` that a block has taken, even if they are not revealed yet.
    pub(super) async fn first_sent(&self, height: u64) -> Result<Option<Sent>, ApiError> {
        let is_taken =
            |call: &Sent| [Outcome::Executed, Outcome::Committed, Outcome::Revealed].contains(&call.result);
        Ok(self.weight_calls(height).await?.into_iter().find(is_taken))
    }

    pub(super) async fn sent_after(&mut self, height: u64) -> Result<Sent, Stop> {
        self.expect("it has set no weights", async |trial| trial.first_sent(height).await).await
    }

    /// Waits until the chain has stored weights that were sent after `height`.
    pub(super) async fn counted_after(&mut self, height: u64) -> Result<Sent, Stop> {
        let counted = async |trial: &Trial| {
            Ok(trial.weight_calls(height).await?.into_iter().find(|call| call.counted_in.is_some()))
        };
        self.expect("none of its weights have counted", counted).await
    }

    /// Waits until weights have counted that were sent after `height`, and until it has sent the next ones. The first
    /// may have been on their way when the program stopped working.
    pub(super) async fn recovery(&mut self, height: u64) -> Result<Sent, Stop> {
        let counted = self.counted_after(height).await?;
        self.sent_after(counted.block).await?;
        self.blocks_to_recover = counted.counted_in.map(|block| block - height);
        Ok(counted)
    }
}
