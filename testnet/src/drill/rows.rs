//! The list of the drill's faults, the steps that all of them share, and the hint for a validator that fails each.
//!
//! `drill.rs` calls `check`, `prepare` and `try_on` in this order, and `reach` and `remedy` only after a failure. A new
//! row needs a function in `connection.rs`, `chain.rs` or `miners.rs`, and an arm in `fault`, `reach` and `remedy`.
//!
//! The order of the variants matters. The findings are sorted by it, and `try_on` takes `ReusedUid` and all later rows
//! for the rows about miners.

use super::{
    chain, connection, miners, scoring,
    trial::{Stop, Subject, Trial},
};
use crate::network::plan::Options;
use clap::ValueEnum;
use std::fmt;
use taonet_node::ApiError;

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

/// Whether the fault has reached the program.
pub(super) enum Reach {
    No,
    /// The program can have seen it, but was refused nothing.
    Maybe,
    /// With the fact that shows it.
    Yes(String),
}

impl Row {
    /// Fails if the row is known to be of no use before its network starts.
    pub(super) fn check(self, subject: &Subject) -> Result<(), ApiError> {
        let needs_two_axons = matches!(self, Row::SilentMiner | Row::GarbageAnswers);
        match subject.axons.get() {
            Some(&axons) if needs_two_axons => miners::need_two_axons(axons),
            _ => Ok(()),
        }
    }

    /// Changes the network before it starts.
    pub(super) fn prepare(self, options: &mut Options, subject: &Subject) {
        match self {
            Row::RequestLimit => options.slot_ms = Some(connection::MAINNET_SLOT_MS),
            Row::Restart => miners::add_control(options, subject.netuid),
            _ => {}
        }
    }

    /// Injects the fault, and checks that the validator works as before. Returns the sentence of a passed row.
    pub(super) async fn try_on(self, trial: &mut Trial<'_>) -> Result<String, Stop> {
        let axons = scoring::Subnet::of(trial).await?.answering().len();
        trial.subject.axons.get_or_init(|| axons);
        self.check(trial.subject)?;

        trial.measure_baseline().await?;
        let sentence = self.fault(trial).await?;

        // The rows about miners have judged the weights themselves.
        if self < Row::ReusedUid && self != Row::RequestLimit {
            scoring::sound_weights(trial, trial.height.saturating_sub(trial.baseline.blocks), None).await?;
        }
        if ![Row::RequestLimit, Row::Restart].contains(&self) {
            scoring::still_asks(trial).await?;
        }
        Ok(sentence)
    }

    /// Looks for evidence that the fault has reached the program, in the counters of its node.
    pub(super) async fn reach(self, trial: &Trial<'_>) -> Result<Reach, ApiError> {
        let hits = trial.traffic().await?.hits;
        let refused = chain::refusals(&trial.weight_calls(trial.fault_began.unwrap_or(0)).await?, None);

        // For each row: the counter that proves that the fault has reached the program, its description, and
        // whether the program may have seen the fault even if that counter is 0. Rows without a counter can set
        // `trial.fault_evidence`.
        let (count, what, may_have_seen) = match self {
            Row::DroppedRpc => (hits.cut, "closed or refused connections", false),
            Row::HalfDeadRpc => (hits.muted, "messages without an answer", false),
            Row::SlowRpc => (0, "", hits.delayed > 0),
            Row::RefusedWeights => (hits.failed, "refused calls", false),
            Row::RateLimit | Row::WeightsVersion => (refused.into(), "refused weights", true),
            Row::PrunedState => (hits.discarded, "refused reads of old states", false),
            Row::RuntimeUpgrade => (hits.outdated, "calls signed for the old version", hits.announced > 0),
            Row::ReusedUid | Row::Restart => (0, "", true),
            Row::RequestLimit | Row::SilentMiner | Row::GarbageAnswers => (0, "", false),
        };

        Ok(if let Some(evidence) = &trial.fault_evidence {
            Reach::Yes(evidence.clone())
        } else if count > 0 {
            Reach::Yes(format!("its node counts {what}: {count}"))
        } else if may_have_seen {
            Reach::Maybe
        } else {
            Reach::No
        })
    }

    async fn fault(self, trial: &mut Trial<'_>) -> Result<String, Stop> {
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

    /// What the author of a validator that has failed this row should change.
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
                "Read the metagraph again and again. Keep scores by hotkey; or else add one for each new UID, and \
                 reset that of a UID whose hotkey has changed."
            }
            Row::SilentMiner => {
                "Give each request to a miner a time limit, and score a missing answer as 0. Expect a round in \
                 which all scores are 0."
            }
            Row::GarbageAnswers => {
                "Read and score each answer inside its own error handling, check its types and its range, and score a \
                 bad one as 0."
            }
            Row::Restart => {
                "Save the scores after each round, by renaming a new file. At the start, load them before anything \
                 saves."
            }
        }
    }
}
