//! Makes blocks as fast as programs of the official SDK can follow.
//!
//! Such a program sleeps for seconds, looks at the height, and sets weights about once in a tempo. The blocks between
//! two of its weights are of no use to it, but it cannot sign a transaction while they rush by.
//!
//! Rules:
//! 1. A block comes after a slot, or earlier if no running neuron needs the time. A neuron that has a transaction
//!    waiting needs none.
//! 2. A miner needs the time until its first transaction is in a block.
//! 3. A validator that does not use the SDK needs the time of every block.
//! 4. A validator that uses the SDK needs the time while it computes ([`QUIET`]), and while its weights are *due*: a
//!    tempo and the rate limit have passed since its last weights.
//! 5. If an epoch will wait for weights, they are also due in the last [`LAST_BLOCKS`] blocks before it, because a
//!    program may need new blocks to notice the epoch.
//! 6. For a caller that waits for no weights (`follow.rs`), rule 4 applies to every custom validator, and a commit that
//!    it has yet to reveal is due too. A block comes after [`LONGEST_PAUSE`] at the latest. It takes that long while a
//!    validator computes whose weights are due, so that a transaction does not expire while it is being signed.

use super::{
    forbidden::RATE_LIMIT,
    time::TimeControl,
    waiting::{before_block, has_submitted},
};
use crate::{
    network::{
        neurons::VALIDATOR,
        node::{NodeState, request_failure},
        programs::{
            on_chain::{metagraph, parameter},
            serving::warning,
        },
        stored::record::{NeuronRecord, Record},
    },
    screen::Screen,
};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};
use taonet_node::{
    ApiError, Client,
    proto::{Mined, Neuron, Production, Subnet, mine_request::Until},
};
use tokio::time::{Instant, sleep, sleep_until};

/// See rule 5.
pub(crate) const LAST_BLOCKS: u64 = 20;

/// A program does not compute if it has used at most one tick of processor time, 10 ms, for this long.
const QUIET: Duration = Duration::from_millis(250);

/// The most blocks that are mined at once. A validator may wake meanwhile, and SDK 9 signs weights that last only
/// eight blocks.
const BATCH: u64 = 4;

/// See rule 6.
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// The shortest time for a block, and how often the neurons are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Whether a network runs a program of the official SDK.
pub(crate) fn has_sdk_programs(record: &Record) -> bool {
    record.neurons.iter().any(|neuron| neuron.sdk == Some(true) && !neuron.is_idle())
}

/// Decides when the next block comes.
#[derive(Default)]
pub(crate) struct Pace {
    /// Whether rule 5 applies.
    epochs_wait: bool,
    /// Whether rule 6 applies.
    follows: bool,
    /// The rate limit for weights, by netuid.
    rate_limits: BTreeMap<u16, u64>,
    /// The processor time of each validator at recent moments, by name.
    ticks: BTreeMap<String, VecDeque<(Instant, u64)>>,
}

impl Pace {
    /// The pace for a caller that makes each epoch wait for weights.
    pub(crate) fn before_waiting_epochs() -> Pace {
        Pace { epochs_wait: true, ..Pace::default() }
    }

    /// The pace for a caller that waits for no weights.
    pub(crate) fn following() -> Pace {
        Pace { follows: true, ..Pace::default() }
    }

    /// Waits until the next block may come. Returns how many blocks may come early; 0 after a slot.
    pub(crate) async fn wait(&mut self, client: &Client, record: &Record) -> Result<u64, ApiError> {
        // Each neuron that may need time, and how many blocks may pass while it sleeps.
        let (started, mut needs) = (Instant::now(), Vec::new());
        let running = record.neurons.iter().filter(|one| NodeState::of(one.process) == NodeState::Running);
        for neuron in running {
            if neuron.role == VALIDATOR {
                let may_sleep = neuron.sdk == Some(true) || self.follows && neuron.program.is_some();
                needs.push((neuron, if may_sleep { self.until_due(client, neuron).await? } else { 0 }));
            } else if neuron.is_awaited() && client.account(&neuron.account()?).await?.nonce == 0 {
                needs.push((neuron, 0));
            }
        }
        let slot = Duration::from_millis(record.slot_ms);
        let slot = if self.follows { slot.min(LONGEST_PAUSE) } else { slot };
        'poll: loop {
            let is_signing =
                self.follows && self.due_one_computes(&needs) && started.elapsed() < LONGEST_PAUSE;
            if started.elapsed() >= slot && !is_signing {
                return Ok(0);
            }
            sleep(POLL_INTERVAL).await;
            let mut blocks = BATCH;
            for (neuron, spare) in &needs {
                if *spare > 0 && !self.computes(neuron) {
                    blocks = blocks.min(*spare);
                } else if has_submitted(client, neuron).await? {
                    blocks = 1;
                } else {
                    continue 'poll;
                }
            }
            return Ok(blocks);
        }
    }

    fn due_one_computes(&mut self, needs: &[(&NeuronRecord, u64)]) -> bool {
        let due =
            needs.iter().filter(|(one, spare)| *spare == 0 && one.role == VALIDATOR && one.program.is_some());
        // Other systems do not tell who computes. Each validator must be looked at, to keep its history.
        cfg!(target_os = "linux") && due.filter(|(one, _)| self.computes(one)).count() > 0
    }

    async fn until_due(&mut self, client: &Client, validator: &NeuronRecord) -> Result<u64, ApiError> {
        let netuid = validator.netuid;
        let Some(metagraph) = metagraph(client, netuid).await? else { return Ok(BATCH) };
        let on_chain = metagraph.neurons.iter().find(|one| one.hotkey == validator.hotkey);
        let Some((subnet, on_chain)) = metagraph.subnet.as_ref().zip(on_chain) else { return Ok(BATCH) };
        if self.follows && !client.commits(netuid, 0, Some(&validator.account()?)).await?.by_hash.is_empty() {
            return Ok(0);
        }
        // The caller of rule 6 may change a parameter between two blocks.
        let rate_limit = match self.rate_limits.get(&netuid).filter(|_| !self.follows) {
            Some(known) => *known,
            None => parameter(client, netuid, RATE_LIMIT).await?,
        };
        self.rate_limits.insert(netuid, rate_limit);
        Ok(until_due(subnet, on_chain, rate_limit, self.epochs_wait))
    }

    fn computes(&mut self, neuron: &NeuronRecord) -> bool {
        let (now, earlier) = (Instant::now(), self.ticks.entry(neuron.name.clone()).or_default());
        let Some(ticks) = neuron.process.and_then(|wrapper| wrapper.ticks_of_sleeping_program()) else {
            earlier.clear();
            return true;
        };
        while earlier.get(1).is_some_and(|(at, _)| now - *at >= QUIET) {
            earlier.pop_front();
        }
        earlier.push_back((now, ticks));
        earlier.front().is_none_or(|(at, then)| now - *at < QUIET || ticks.abs_diff(*then) > 1)
    }
}

/// The number of blocks until the weights of a validator are due (rules 4 and 5).
fn until_due(subnet: &Subnet, validator: &Neuron, rate_limit: u64, epochs_wait: bool) -> u64 {
    let usual = validator.last_update.saturating_add(rate_limit.max(subnet.tempo.into())).saturating_add(1);
    let is_missing = validator.last_update < subnet.last_epoch_block.max(validator.registered_at + 1);
    let epoch = if epochs_wait && is_missing { subnet.next_epoch_block } else { None };
    epoch.map_or(usual, |epoch| usual.min(epoch.saturating_sub(LAST_BLOCKS))).saturating_sub(subnet.height)
}

/// Runs `work` while blocks come at this pace. Afterwards, and if blocks cannot be mined, they come once in a slot.
pub(crate) async fn during<T>(
    record: &Record,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    let Ok(mut control) = TimeControl::of(record).await else { return work.await };
    // Repeated weights would look like the validators' own.
    control.validators.clear();
    let (holding, is_done) = (control.will_release(Production::Interval), tokio::sync::Notify::new());
    let mine = async || {
        let mut pace = Pace::default();
        holding.as_ref().map_err(ApiError::clone)?;
        control.hold().await?;
        loop {
            let started = Instant::now();
            // Only this wait may be cut short. A request to hold or to mine could arrive after the release.
            let blocks = tokio::select! {
                biased;
                () = is_done.notified() => return Ok(()),
                blocks = pace.wait(control.client(), record) => blocks?.max(1),
            };
            let height = control.mine(Until::Blocks(blocks), |_| {}).await?.height;
            control.wait_for_all(height, TimeControl::time_limit(blocks), |_| {}).await?;
            sleep_until(started + POLL_INTERVAL * blocks as u32).await;
        }
    };
    let blocks = async {
        // A program may have mined a block itself, or stopped a node. If that matters, `work` fails.
        let _: Result<(), ApiError> = mine().await;
        control.release(Production::Interval).await
    };
    let work = async {
        let done = work.await;
        is_done.notify_one();
        done
    };
    let (done, released) = tokio::join!(work, blocks);
    done.and_then(|done| released.map(|()| done))
}

impl TimeControl {
    /// Mines the given number of blocks on a held network, and waits for the neurons before each block.
    /// `progress` receives the blocks mined so far. While a block is delayed, `progress` also receives a message with
    /// the reason. Fails if a neuron has ended or is late.
    pub async fn mine_with_neurons(
        &self,
        record: &Record,
        blocks: u64,
        mut progress: impl FnMut(&Mined, Option<&str>),
    ) -> Result<Mined, ApiError> {
        let (mut mined, mut record) = (Mined::default(), record.clone());
        let mut pace = (blocks > LAST_BLOCKS && has_sdk_programs(&record)).then(Pace::before_waiting_epochs);
        let slot = Duration::from_millis(if pace.is_some() { 0 } else { record.slot_ms });
        let mut said = BTreeSet::new();
        for blocks in 1..=blocks {
            if let Some(pace) = &mut pace {
                record.find_restarted();
                pace.wait(self.client(), &record).await.map_err(request_failure)?;
            }
            let waited =
                before_block(self.client(), &mut record, Some(slot), |text| progress(&mined, Some(text)));
            for text in waited.await?.into_iter().chain(record.neurons.iter().filter_map(warning)) {
                // The numbers in a warning may change from block to block.
                if said.insert(text.replace(|one: char| one.is_ascii_digit(), "")) {
                    Screen::new(false).line(format!("warning: {text}"));
                }
            }
            super::sales::before_block(&record).await?;
            mined = Mined {
                blocks,
                ..self.mine_one_for(&self.without_crashed(&record)).await.map_err(request_failure)?
            };
            progress(&mined, None);
        }
        Ok(mined)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weights_are_due_after_a_tempo_and_before_an_epoch_that_waits() {
        let table = [
            (150, 50, 0, false, 1),
            (151, 50, 0, false, 0),
            (151, 50, 120, false, 20),
            (179, 90, 0, true, 1),
            (180, 90, 0, true, 0),
            (180, 90, 0, false, 11),
            (180, 100, 0, true, 21),
        ];
        for (height, last_update, rate_limit, epochs_wait, left) in table {
            let (last_epoch_block, next_epoch_block) = (100, Some(200));
            let subnet =
                Subnet { height, tempo: 100, last_epoch_block, next_epoch_block, ..Subnet::default() };
            let validator = Neuron { last_update, ..Neuron::default() };
            assert_eq!(
                until_due(&subnet, &validator, rate_limit, epochs_wait),
                left,
                "{height} {last_update}"
            );
        }
    }
}
