//! The rows of the drill, and the remedy for each.

use super::{
    chain, connection, miners,
    trial::{Stop, Subject, Trial},
};
use crate::network::plan::Options;
use clap::ValueEnum;
use std::fmt;

/// A fault of the drill. Those that take longest come first, so that they start first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum Row {
    DroppedRpc,
    HalfDeadRpc,
    SlowRpc,
    RequestLimit,
    RefusedWeights,
    RateLimit,
    WeightsVersion,
    PrunedState,
    RuntimeUpgrade,
    ReusedUid,
    SilentMiner,
    GarbageAnswers,
    Restart,
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_possible_value().iter().try_for_each(|value| f.write_str(value.get_name()))
    }
}

impl Row {
    /// Changes the network before it starts.
    pub(super) fn prepare(self, options: &mut Options, subject: &Subject) {
        match self {
            Row::RequestLimit => options.slot_ms = Some(connection::PUBLIC_SLOT_MS),
            Row::ReusedUid | Row::Restart => miners::add_control(options, subject.netuid),
            _ => {}
        }
    }

    /// Returns the sentence of a row that has passed.
    pub(super) async fn try_on(self, trial: &mut Trial) -> Result<String, Stop> {
        trial.learn_its_habits().await?;
        match self {
            Row::DroppedRpc => connection::dropped(trial).await,
            Row::HalfDeadRpc => connection::half_dead(trial).await,
            Row::SlowRpc => connection::slow(trial).await,
            Row::RequestLimit => connection::request_limit(trial).await,
            Row::RefusedWeights => chain::refused_weights(trial).await,
            Row::RateLimit => chain::rate_limit(trial).await,
            Row::WeightsVersion => chain::weights_version(trial).await,
            Row::PrunedState => chain::pruned_state(trial).await,
            Row::RuntimeUpgrade => chain::runtime_upgrade(trial).await,
            Row::ReusedUid => miners::reused_uid(trial).await,
            Row::SilentMiner => miners::silent(trial).await,
            Row::GarbageAnswers => miners::garbage(trial).await,
            Row::Restart => miners::restart(trial).await,
        }
    }

    pub(super) fn remedy(self) -> &'static str {
        match self {
            Row::DroppedRpc => {
                "Catch errors inside the main loop, not around it. After one, wait, make a new connection, and go on."
            }
            Row::HalfDeadRpc => {
                "Give every request and subscription a time limit. When it runs out, make a new connection, and go on."
            }
            Row::SlowRpc => "Allow each request several seconds, and repeat one that has run out of time.",
            Row::RequestLimit => {
                "Ask for the height at most once a block, read the metagraph about once a minute, and keep the \
                 connection open."
            }
            Row::RefusedWeights => {
                "Check the result of setting weights. After a refusal, wait and send them again."
            }
            Row::RateLimit => {
                "Send weights only when `weights_rate_limit` blocks have passed since `last_update`, or go on after \
                 the refusal."
            }
            Row::WeightsVersion => {
                "Compare your version key with the subnet's `weights_version` before you send weights. If it is \
                 lower, log both numbers, and look again later."
            }
            Row::PrunedState => {
                "Read the newest block, and keep what you need of older ones, or ask an archive node."
            }
            Row::RuntimeUpgrade => {
                "Read the runtime's version and metadata anew after a refused transaction, as a new connection does."
            }
            Row::ReusedUid => {
                "Read the metagraph before each round. Keep scores by hotkey, or reset that of a UID whose hotkey has \
                 changed."
            }
            Row::SilentMiner => "Give each request to a miner a time limit, and score a missing answer as 0.",
            Row::GarbageAnswers => {
                "Read and score each answer inside its own error handling, check its types, and score a bad one as 0."
            }
            Row::Restart => {
                "Save the scores after each round, by renaming a new file. At the start, load them before anything \
                 saves."
            }
        }
    }
}
