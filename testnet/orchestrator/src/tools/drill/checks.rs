//! The list of the drill's faults, the steps that all of them share, and the hint for a validator that fails each.
//!
//! `drill.rs` calls `applies_to`, `prepare` and `try_on`. After a failure, `verdict.rs` calls `reach` and `remedy`.
//! A new check needs a function in `connection.rs`, `chain.rs`, `miners.rs` or its own file, and an arm in each
//! `match` here.
//!
//! The order of the variants matters. The findings are sorted by it, and `try_on` takes `ReusedUid` and all later
//! checks for the checks about miners.

use super::{
    chain, connection, miners, request_limit, scoring, slow_rpc,
    trial::{Stop, Subject, Trial},
};
use crate::launch::Options;
use clap::ValueEnum;
use std::fmt;
use taonet_api::ApiError;

/// A fault of the drill.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Check {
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

impl fmt::Display for Check {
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

impl Check {
    /// Whether the check usually takes little time. The others start first, so that the whole drill ends sooner.
    pub(super) fn is_quick(self) -> bool {
        matches!(
            self,
            Check::RefusedWeights
                | Check::RateLimit
                | Check::WeightsVersion
                | Check::PrunedState
                | Check::RuntimeUpgrade
                | Check::ReusedUid
        )
    }

    /// For about how many of the validator's intervals between weights the check has to wait.
    fn intervals(self) -> u32 {
        match self {
            Check::RequestLimit => 2,
            Check::SilentMiner | Check::GarbageAnswers | Check::Restart => 20,
            _ => 8,
        }
    }

    /// Fails if the check is known to be of no use before its network starts.
    pub(super) fn applies_to(self, subject: &Subject) -> Result<(), ApiError> {
        let needs_two_axons = matches!(self, Check::SilentMiner | Check::GarbageAnswers);
        match subject.axons.get() {
            Some(&axons) if needs_two_axons => miners::need_two_axons(axons),
            _ => Ok(()),
        }
    }

    /// Changes the network before it starts.
    pub(super) fn prepare(self, options: &mut Options, subject: &Subject) {
        match self {
            Check::RequestLimit => options.slot_ms = Some(request_limit::MAINNET_SLOT_MS),
            Check::Restart => miners::add_control(options, subject.netuid),
            _ => {}
        }
    }

    /// Injects the fault, and checks that the validator works as before. Returns the sentence of a passed check.
    pub(super) async fn try_on(self, trial: &mut Trial<'_>) -> Result<String, Stop> {
        let axons = scoring::Subnet::of(trial).await?.answering().len();
        trial.subject.axons.get_or_init(|| axons);
        self.applies_to(trial.subject)?;

        trial.measure_baseline(self.intervals()).await?;
        let sentence = self.fault(trial).await?;

        // The checks about miners have judged the weights themselves.
        if self < Check::ReusedUid && self != Check::RequestLimit {
            scoring::sound_weights(trial, trial.height.saturating_sub(trial.baseline.blocks), None).await?;
        }
        if ![Check::RequestLimit, Check::Restart].contains(&self) {
            scoring::still_asks(trial).await?;
        }
        Ok(sentence)
    }

    /// Looks for evidence that the fault has reached the program, in the counters of its node.
    pub(super) async fn reach(self, trial: &Trial<'_>) -> Result<Reach, ApiError> {
        let hits = trial.traffic().await?.hits;
        let refused = chain::refusals(&trial.weight_calls(trial.fault_began.unwrap_or(0)).await?, None);

        // For each check: the counter that proves that the fault has reached the program, its description, and
        // whether the program may have seen the fault even if that counter is 0. Checks without a counter can set
        // `trial.fault_evidence`.
        let (count, what, may_have_seen) = match self {
            Check::DroppedRpc => (hits.cut, "connections that the drill closed or refused", false),
            Check::HalfDeadRpc => (hits.muted, "messages that the drill left unanswered", false),
            Check::SlowRpc => (0, "", hits.delayed > 0),
            Check::RefusedWeights => (hits.failed, "calls that the drill refused", false),
            Check::RateLimit | Check::WeightsVersion => {
                (refused.into(), "weights that the chain refused", true)
            }
            Check::PrunedState => (hits.discarded, "reads of pruned state", false),
            Check::RuntimeUpgrade => (hits.outdated, "calls signed for the old version", hits.announced > 0),
            Check::ReusedUid | Check::Restart => (0, "", true),
            Check::RequestLimit | Check::SilentMiner | Check::GarbageAnswers => (0, "", false),
        };

        Ok(if let Some(evidence) = &trial.fault_evidence {
            Reach::Yes(evidence.clone())
        } else if count > 0 {
            Reach::Yes(format!("{what}: {count}"))
        } else if may_have_seen {
            Reach::Maybe
        } else {
            Reach::No
        })
    }

    async fn fault(self, trial: &mut Trial<'_>) -> Result<String, Stop> {
        match self {
            Check::DroppedRpc => connection::dropped(trial).await,
            Check::HalfDeadRpc => connection::half_dead(trial).await,
            Check::SlowRpc => slow_rpc::run(trial).await,
            Check::RequestLimit => request_limit::run(trial).await,
            Check::RefusedWeights => chain::refused_weights(trial).await,
            Check::RateLimit => chain::rate_limit(trial).await,
            Check::WeightsVersion => chain::weights_version(trial).await,
            Check::PrunedState => chain::pruned_state(trial).await,
            Check::RuntimeUpgrade => chain::runtime_upgrade(trial).await,
            Check::ReusedUid => miners::reused_uid(trial).await,
            Check::SilentMiner => miners::silent(trial).await,
            Check::GarbageAnswers => miners::garbage(trial).await,
            Check::Restart => miners::restart(trial).await,
        }
    }

    /// What the author of a validator that has failed this check should change.
    pub(super) fn remedy(self) -> &'static str {
        match self {
            Check::DroppedRpc => {
                "Catch errors inside the main loop, not around it. After an error, wait, reconnect and continue."
            }
            Check::HalfDeadRpc => {
                "Give every request and subscription a timeout. When it expires, reconnect and continue."
            }
            Check::SlowRpc => "Allow each request several seconds, and retry it after a timeout.",
            Check::RequestLimit => {
                "Poll the block height at most once per block, read the metagraph about once a minute, and keep the \
                 connection open."
            }
            Check::RefusedWeights => {
                "Check the result of setting weights. After a refusal, wait and send them again."
            }
            Check::RateLimit => {
                "Send weights only when `weights_rate_limit` blocks have passed since `last_update`, or try again \
                 after a refusal."
            }
            Check::WeightsVersion => {
                "Compare your version key with the subnet's `weights_version` before you send weights. If it is \
                 lower, log both numbers, and check again later."
            }
            Check::PrunedState => {
                "Read the latest block and store what you will need later, or use an archive node."
            }
            Check::RuntimeUpgrade => {
                "After a refused transaction, reload the runtime's version and metadata. Reconnecting does that."
            }
            Check::ReusedUid => {
                "Identify miners by hotkey, and look up their UIDs in a fresh metagraph before you set weights. If \
                 you keep scores by UID, add a score for each new UID, and reset it when the UID's \
                 hotkey changes."
            }
            Check::SilentMiner => {
                "Give each request to a miner a timeout, and score a missing answer as 0. Handle rounds in \
                 which all scores are 0."
            }
            Check::GarbageAnswers => {
                "Catch errors separately for each answer, validate its types and range, and score invalid answers as 0."
            }
            Check::Restart => {
                "Save the scores after each round: write a temporary file, and rename it. Load them at startup, \
                 before anything can overwrite them."
            }
        }
    }
}
