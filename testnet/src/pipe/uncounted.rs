//! Finds weights that do not count, so that a test does not pass on older ones.
//!
//! The same rules run on a node and on a simulated network. Python asks after each call that makes blocks or epochs.
//!
//! Rules:
//! 1. Weights that the chain has dropped or refused are lost, which fails the test. Dropped commits are read from the
//!    events. A warp never fails, because validators cannot act during it.
//! 2. A validator that commits on its own is excused if a change has overtaken its commits. The excuse is renewed when
//!    its weights count again.
//! 3. Everything else is a warning, and is judged by the latest state. So a validator whose first scores are all 0 gets
//!    none if it has done better since.

use super::{answers::neuron_name, function_neurons::scaled};
use crate::cli::input::names::Names;
use serde::{Deserialize, Serialize};
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, CallError, Event, Reveal,
    calls::check_revealed,
    event::EventKind,
    ledger::{
        epochs::{self, Mechanism},
        neurons, params,
    },
    query,
    roles::Rules,
    state::StateRead,
};
use taonet_simulator::harness::{dropped_commits, unscored};
use taonet_subnets::neurons::Uid;

/// The next epoch may give a validator what it lacks with these errors, or reveal the commits that it has made.
const TEMPORARY_ERRORS: [CallError; 3] = [
    CallError::NeuronNoValidatorPermit,
    CallError::NotEnoughStakeToSetWeights,
    CallError::TooManyUnrevealedCommits,
];

/// A request to check the blocks after `after`.
#[derive(Deserialize)]
pub(super) struct Check {
    pub(super) after: u64,
    pub(super) occasion: Occasion,
    /// The subnets that the test uses.
    netuids: Vec<u16>,
    /// Those of the last check.
    excuses: Vec<Excuse>,
}

/// A validator that has lost a commit in `block` through no fault of its own, and has set no weights since.
#[derive(Clone, Deserialize, Serialize)]
struct Excuse {
    netuid: u16,
    mechanism: u8,
    hotkey: AccountId,
    block: u64,
}

/// What the test has just done.
#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Occasion {
    /// It has made blocks in which validators could act.
    Blocks,
    /// It has made blocks without them.
    Warp,
    /// It has ended.
    End,
}

/// What a check needs to know of a node or a simulated network.
pub(super) struct Facts<'a> {
    pub(super) state: &'a dyn StateRead,
    pub(super) height: u64,
    /// At least the events of the checked blocks that [`Check::event_kinds`] names.
    pub(super) events: Vec<(u64, Event)>,
    /// The netuid and the hotkey of each running validator.
    pub(super) working: Vec<(u16, AccountId)>,
    /// The same for each validator that has a program or a function, or is built in, even if it is stopped.
    pub(super) automatic: Vec<(u16, AccountId)>,
    /// The programs whose latest weights were refused when sent. The refusal of a function's weights is raised instead.
    pub(super) refusals: Vec<(Voter, ApiError)>,
}

#[derive(Serialize)]
pub(super) struct Findings {
    /// The last block that was checked.
    height: u64,
    findings: Vec<Finding>,
    excuses: Vec<Excuse>,
}

#[derive(Serialize)]
pub(super) struct Finding {
    /// Findings with the same key have the same cause.
    key: String,
    text: String,
    severity: Severity,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Severity {
    /// The chain has accepted the weights, so this does not fail a test even under `-W error`.
    Advice,
    Warning,
    /// The test fails, unless it has allowed this validator to lose weights.
    Lost {
        name: String,
        hotkey: AccountId,
    },
}

/// A validator on one subnet.
pub(super) struct Voter {
    name: String,
    hotkey: AccountId,
    netuid: u16,
}

impl Voter {
    pub(super) fn new(hotkey: &AccountId, netuid: u16, names: &Names) -> Voter {
        Voter { name: neuron_name(&names.show(hotkey)), hotkey: *hotkey, netuid }
    }

    fn warning(&self, cause: &str, sentence: &str) -> Finding {
        let Voter { name, netuid, .. } = self;
        Finding {
            key: format!("{netuid} {name} {cause}"),
            text: format!("on subnet {netuid}, {sentence}"),
            severity: Severity::Warning,
        }
    }

    /// `fate` says what the chain does with the weights.
    fn lost(&self, fate: &str, error: &ApiError) -> Finding {
        let reason = error.sentence.trim_end_matches('.');
        let sentence =
            format!("the weights of {} {fate}: {}: {reason}. {}", self.name, error.name, error.remedy);
        let severity = Severity::Lost { name: self.name.clone(), hotkey: self.hotkey };
        Finding { severity, ..self.warning(&error.name, &sentence) }
    }

    /// The chain accepts zeros, but the official SDK omits them, and refuses to send too few weights.
    fn zeros(&self, state: &dyn StateRead, weights: &[(Uid, u16)]) -> Option<Finding> {
        let name = &self.name;
        let positive = weights.iter().filter(|(_, weight)| *weight > 0).count();
        if positive == weights.len() {
            return None;
        }

        if positive == 0 {
            let sentence = format!(
                "the weights of {name} are all zero and reward no miner. SDK 11 refuses to send such weights, \
                 so any earlier ones would stay in effect. To pay nobody, put all weight on the subnet owner."
            );
            return Some(Finding { severity: Severity::Advice, ..self.warning("all zero", &sentence) });
        }

        let minimum = params::subnet(state, self.netuid).min_allowed_weights;
        if positive >= neurons::count(state, self.netuid).min(minimum.into()) {
            return None;
        }
        let sentence = format!(
            "{name} has fewer non-zero weights than min_allowed_weights = {minimum}, so SDK 11 would refuse to \
             send them. Give more miners a score above zero."
        );
        Some(Finding { severity: Severity::Advice, ..self.warning("too few", &sentence) })
    }
}

/// Scores that a test has sent with `set_weights`.
#[derive(Deserialize)]
pub(super) struct SentScores {
    netuid: u16,
    mechanism: u8,
    hotkey: String,
    scores: Vec<(Uid, f64)>,
}

impl SentScores {
    /// What can be said before the next epoch.
    pub(super) fn finding(
        &self,
        state: &dyn StateRead,
        height: u64,
        names: &Names,
    ) -> Result<Option<Finding>, ApiError> {
        let hotkey = names.account(&self.hotkey)?;
        let voter = Voter::new(&hotkey, self.netuid, names);
        let weights = scaled(&self.scores);

        let rules = Rules::read(state, self.netuid);
        let (uids, values) = weights.iter().copied().unzip();
        let reveal = Reveal { uids, values, salt: Vec::new(), version_key: rules.weights_version };
        let mechanism = Mechanism { netuid: self.netuid, number: self.mechanism };

        if rules.reveal_period.is_some()
            && let Err(error) = check_revealed(state, height + 1, &hotkey, mechanism, &reveal)
            && !TEMPORARY_ERRORS.contains(&error)
        {
            return Ok(Some(voter.lost("will be dropped when revealed", &error.into())));
        }
        Ok(voter.zeros(state, &weights))
    }
}

impl Check {
    /// The events that a check reads. A long warp has too many weights to read them all.
    pub(super) fn event_kinds(&self) -> &'static [EventKind] {
        match self.occasion {
            Occasion::Warp => &[EventKind::TimelockedWeightsDropped],
            Occasion::Blocks | Occasion::End => &[EventKind::TimelockedWeightsDropped, EventKind::WeightsSet],
        }
    }

    pub(super) fn run(&self, facts: &Facts<'_>, names: &Names) -> Findings {
        // A revert may have undone the block of an excuse.
        let mut excuses = self.excuses.clone();
        excuses.retain(|excuse| excuse.block <= self.after);
        let mut findings = self.dropped(facts, &mut excuses, names);

        for (voter, error) in &facts.refusals {
            let key = (voter.netuid, voter.hotkey);
            let is_temporary = TEMPORARY_ERRORS.iter().any(|temporary| temporary.name() == error.name);
            let has_uid = neurons::uid(facts.state, voter.netuid, &voter.hotkey).is_some();
            if facts.working.contains(&key) && has_uid && !is_temporary {
                findings.push(voter.lost("were refused", error));
            }
        }

        // Weights matter only in an epoch. At the end, the last one may have run before the test's weights.
        if self.occasion != Occasion::End {
            for &netuid in &self.netuids {
                if query::epoch_info(facts.state, netuid).is_some_and(|clock| clock.last_block > self.after) {
                    findings.extend(stored_zeros(facts.state, netuid, names));
                    findings.extend(
                        unscored::mechanisms(facts.state, netuid)
                            .iter()
                            .map(|number| unscored(netuid, *number)),
                    );

                    let working = facts.working.iter().filter(|(own, _)| *own == netuid);
                    findings.extend(
                        working.filter_map(|(_, hotkey)| {
                            self.without_weights(facts.state, netuid, hotkey, names)
                        }),
                    );
                }
            }
        }

        // Weights may have counted again during a warp, whose events do not show that.
        if self.occasion == Occasion::Warp {
            excuses.retain(|excuse| excuse.block > self.after);
        }
        Findings { height: facts.height, findings, excuses }
    }

    /// The commits that the chain has dropped without an excuse.
    fn dropped(&self, facts: &Facts<'_>, excuses: &mut Vec<Excuse>, names: &Names) -> Vec<Finding> {
        let mut findings = Vec::new();

        for (block, event) in &facts.events {
            match *event {
                Event::WeightsSet { netuid, mechanism, uid } => excuses.retain(|excuse| {
                    (excuse.netuid, excuse.mechanism) != (netuid, mechanism)
                        || neurons::uid(facts.state, netuid, &excuse.hotkey) != Some(uid)
                }),
                Event::TimelockedWeightsDropped { netuid, mechanism, hotkey, committed, error } => {
                    let Some(voter) = known_voter(&hotkey, netuid, names) else { continue };

                    let may_recover = dropped_commits::is_excused_once(error)
                        && facts.automatic.contains(&(netuid, hotkey));
                    let loss = Excuse { netuid, mechanism, hotkey, block: *block };
                    if may_recover && loss.grant(committed, excuses) {
                        continue;
                    }

                    // A deregistered validator has no older weights that could go on paying.
                    let mut finding = voter.lost("were dropped when revealed", &error.into());
                    let is_deregistered = neurons::uid(facts.state, netuid, &hotkey).is_none();
                    if self.occasion == Occasion::Warp || is_deregistered {
                        finding.severity = Severity::Warning;
                    }
                    findings.push(finding);
                }
                _ => {}
            }
        }
        findings
    }

    /// A warning if a running validator has not been allowed to begin, or if a warp has let its weights expire.
    fn without_weights(
        &self,
        state: &dyn StateRead,
        netuid: u16,
        hotkey: &AccountId,
        names: &Names,
    ) -> Option<Finding> {
        let uid = usize::from(neurons::uid(state, netuid, hotkey)?);
        let registered_at = neurons::neurons(state, netuid).get(uid)?.registered_at;
        let updates = epochs::indices(state, netuid)
            .filter_map(|index| epochs::last_update(state, index).get(uid).copied());
        let last_update = updates.max()?;
        let vectors = epochs::vectors(state, netuid);
        let has_permit = *vectors.permits.get(uid)?;

        let voter = Voter::new(hotkey, netuid, names);
        let name = &voter.name;

        // The genesis gives every validator a permit, which the first epoch may take away at once.
        let clock = query::epoch_info(state, netuid)?;
        let has_lost_first_permit = !has_permit && last_update <= u64::from(clock.tempo);

        if last_update > registered_at && !has_lost_first_permit {
            let has_expired = self.occasion == Occasion::Warp && has_permit && !*vectors.active.get(uid)?;
            let sentence = format!(
                "the weights of {name} have expired, and no longer count. Weights can expire when blocks are \
                 skipped. Omit wait=False, so that the validator can set new weights."
            );
            return has_expired.then(|| voter.warning("expired", &sentence));
        }

        // A newcomer needs one epoch to get its permit.
        if self.occasion == Occasion::Warp || clock.last_block < registered_at + u64::from(clock.tempo) {
            return None;
        }

        let allowed_from = last_update.saturating_add(Rules::read(state, netuid).weights_rate_limit);
        let reason = if !has_permit {
            "it has no validator permit. Give it more stake, or check stake_threshold and max_allowed_validators."
        } else if last_update > 0 && allowed_from >= clock.last_block {
            "it is still within the rate limit that started when it registered. Run more epochs, or lower \
             weights_set_rate_limit."
        } else {
            return None;
        };
        Some(voter.warning("never", &format!("{name} is not setting weights because {reason}")))
    }
}

impl Excuse {
    /// Whether this is the validator's first loss, or has the same cause. A first loss is added to `excuses`.
    fn grant(self, committed: u64, excuses: &mut Vec<Excuse>) -> bool {
        let key = |excuse: &Excuse| (excuse.netuid, excuse.mechanism, excuse.hotkey);
        if let Some(first) = excuses.iter().find(|earlier| key(earlier) == key(&self)) {
            return dropped_commits::have_one_cause(first.block, committed);
        }

        excuses.push(self);
        true
    }
}

/// Leaves out the validators that a fork has copied, which have no names.
fn known_voter(hotkey: &AccountId, netuid: u16, names: &Names) -> Option<Voter> {
    names.of_account(hotkey).map(|name| Voter { name: neuron_name(&name), hotkey: *hotkey, netuid })
}

/// The warnings about zeros among the current weights.
fn stored_zeros(state: &dyn StateRead, netuid: u16, names: &Names) -> Vec<Finding> {
    let all = neurons::neurons(state, netuid);
    let mut warnings = Vec::new();

    // A commit updates `last_update` while older weights are still stored.
    let tempo = u64::from(params::subnet(state, netuid).tempo);
    let lag = Rules::read(state, netuid).reveal_period.map_or(0, |period| (period + 1) * tempo);
    let is_full = all.len() >= usize::from(params::subnet(state, netuid).max_allowed_uids);

    for index in epochs::indices(state, netuid) {
        for ((uid, neuron), last_update) in (0..).zip(&all).zip(epochs::last_update(state, index)) {
            if last_update <= neuron.registered_at {
                continue;
            }
            let Some(voter) = known_voter(&neuron.hotkey, netuid, names) else { continue };

            // On a full subnet, the chain itself sets a weight to 0 when a newcomer takes that UID.
            let weights = epochs::weights(state, index, uid);
            let mut scored = weights.iter().filter_map(|(miner, _)| all.get(usize::from(*miner)));
            if !is_full
                || scored.all(|miner| miner.registered_at == 0 || miner.registered_at + lag < last_update)
            {
                warnings.extend(voter.zeros(state, &weights));
            }
        }
    }
    warnings
}

fn unscored(netuid: u16, mechanism: u8) -> Finding {
    let text = format!(
        "on subnet {netuid}, no validator scores mechanism {mechanism}, so no miner gets that mechanism's \
         share of the emission. Call set_weights with mechanism={mechanism}, let a Sim's scoring function \
         return a list with one dict for each mechanism, or lower mechanism_count."
    );
    Finding { key: text.clone(), text, severity: Severity::Warning }
}
