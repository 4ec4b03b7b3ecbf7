//! Finds weights that do not count, so that a test does not pass on older ones.
//!
//! The same rules run on a node and on a simulated network. Python asks after each call that makes blocks or epochs.
//!
//! Rules:
//! 1. Weights that the chain has dropped or refused are lost, which fails the test. Dropped commits are read from the
//!    events. A warp never fails, because validators cannot act during it.
//! 2. A validator that commits on its own is excused if a change has overtaken its commits ([`dropped_commits`]).
//! 3. At the end of a test, a validator that lets its hash commits expire has lost its weights too (`unrevealed.rs`).
//! 4. So are the test's own weights if a built-in validator replaces them before an epoch (`replaced_weights.rs`).
//! 5. Everything else is a warning, and is judged by the latest state.

use super::{answers::neuron_name, unrevealed::Unrevealed, weight_facts::Facts};
use crate::cli::input::names::Names;
use serde::{Deserialize, Serialize};
use taonet_api::ApiError;
use taonet_chain::{
    AccountId, CallError, Event,
    event::EventKind,
    ledger::{epochs, neurons},
    query,
    roles::Rules,
    state::StateRead,
};
use taonet_simulator::harness::{
    dropped_commits::{self, Cause},
    unscored,
};

/// The next epoch may give a validator what it lacks with these errors, or reveal the commits that it has made.
pub(super) const TEMPORARY_ERRORS: [CallError; 3] = [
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
    /// What the last check has returned, if there was one.
    memory: Option<Memory>,
}

/// What one check leaves to the next. Python keeps it, because this process may be replaced between them.
#[derive(Clone, Default, Deserialize, Serialize)]
struct Memory {
    excuses: Vec<Excuse>,
    unrevealed: Unrevealed,
}

/// A validator that has lost a commit in `block` through no fault of its own, and has set no weights since.
#[derive(Clone, Deserialize, Serialize)]
struct Excuse {
    netuid: u16,
    mechanism: u8,
    hotkey: AccountId,
    cause: Cause,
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

#[derive(Serialize)]
pub(super) struct Findings {
    /// The last block that was checked.
    height: u64,
    findings: Vec<Finding>,
    memory: Memory,
}

#[derive(Serialize)]
struct Finding {
    /// Findings with the same key have the same cause.
    key: String,
    text: String,
    severity: Severity,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Severity {
    Warning,
    /// The test fails, unless it has allowed this validator to lose weights.
    Lost {
        name: String,
        hotkey: AccountId,
    },
}

/// A validator on one subnet.
struct Voter {
    name: String,
    hotkey: AccountId,
    netuid: u16,
}

impl Voter {
    fn new(hotkey: &AccountId, netuid: u16, names: &Names) -> Voter {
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
        self.loss(&error.name, &sentence)
    }

    fn replaced(&self) -> Finding {
        let sentence = format!(
            "the built-in validator {} has replaced the test's weights before an epoch could use them. To set its \
             weights yourself, give it `command = false`.",
            self.name
        );
        self.loss("replaced", &sentence)
    }

    fn loss(&self, cause: &str, sentence: &str) -> Finding {
        let severity = Severity::Lost { name: self.name.clone(), hotkey: self.hotkey };
        Finding { severity, ..self.warning(cause, sentence) }
    }
}

impl Check {
    /// The events that a check reads. A long warp has too many weights to read them all.
    pub(super) fn event_kinds(&self) -> Vec<EventKind> {
        let mut kinds = vec![
            EventKind::TimelockedWeightsDropped,
            EventKind::ParamSet,
            EventKind::WeightsCommitted,
            EventKind::WeightsRevealed,
            EventKind::WeightsBatchRevealed,
        ];
        if self.occasion != Occasion::Warp {
            kinds.push(EventKind::WeightsSet);
        }
        kinds
    }

    pub(super) fn run(&self, facts: &Facts<'_>, names: &Names) -> Findings {
        let Memory { mut excuses, mut unrevealed } = self.memory.clone().unwrap_or_default();

        // A revert may have undone the block of an excuse.
        excuses.retain(|excuse| excuse.block <= self.after);
        let mut findings = self.dropped(facts, &mut excuses, names);
        excuses.retain(|excuse| !excuse.has_permit_again(facts.state));

        unrevealed.update(facts, self.after, self.occasion == Occasion::Warp);
        if self.occasion == Occasion::End {
            findings.extend(never_revealed(&unrevealed, facts.state, names));
        }

        for (key @ (netuid, hotkey), error) in &facts.refusals {
            let is_temporary = TEMPORARY_ERRORS.iter().any(|temporary| temporary.name() == error.name);
            let has_uid = neurons::uid(facts.state, *netuid, hotkey).is_some();
            if facts.working.contains(key) && has_uid && !is_temporary {
                findings.push(Voter::new(hotkey, *netuid, names).lost("were refused", error));
            }
        }

        findings
            .extend(facts.replaced.iter().map(|row| Voter::new(&row.hotkey, row.netuid, names).replaced()));

        // Weights matter only in an epoch. At the end, the last one may have run before the test's weights.
        if self.occasion != Occasion::End {
            for &netuid in &self.netuids {
                if query::epoch_info(facts.state, netuid).is_some_and(|clock| clock.last_block > self.after) {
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
        Findings { height: facts.height, findings, memory: Memory { excuses, unrevealed } }
    }

    /// The commits that the chain has dropped without an excuse.
    fn dropped(&self, facts: &Facts<'_>, excuses: &mut Vec<Excuse>, names: &Names) -> Vec<Finding> {
        let mut findings = Vec::new();

        for (block, event) in &facts.events {
            if let Some(change) = Cause::in_event(event) {
                excuses.retain(|excuse| (excuse.netuid, excuse.cause) != change);
            }

            match *event {
                Event::WeightsSet { netuid, mechanism, uid } => excuses.retain(|excuse| {
                    (excuse.netuid, excuse.mechanism) != (netuid, mechanism)
                        || neurons::uid(facts.state, netuid, &excuse.hotkey) != Some(uid)
                }),
                Event::TimelockedWeightsDropped { netuid, mechanism, hotkey, committed, error } => {
                    let Some(voter) = known_voter(&hotkey, netuid, names) else { continue };

                    if let Some(cause) = Cause::of_error(error)
                        && facts.automatic.contains(&(netuid, hotkey))
                        && (Excuse { netuid, mechanism, hotkey, cause, block: *block })
                            .grant(committed, excuses)
                    {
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
    /// Whether this is the first loss of its kind, or is due to the same change. A first loss is added to `excuses`.
    fn grant(self, committed: u64, excuses: &mut Vec<Excuse>) -> bool {
        let key = |excuse: &Excuse| (excuse.netuid, excuse.mechanism, excuse.hotkey, excuse.cause);
        if let Some(first) = excuses.iter().find(|earlier| key(earlier) == key(&self)) {
            return dropped_commits::have_one_cause(first.block, committed);
        }

        excuses.push(self);
        true
    }

    /// Whether the validator has got back the permit that it had lost. To lose it again is then a new change.
    fn has_permit_again(&self, state: &dyn StateRead) -> bool {
        let uid = neurons::uid(state, self.netuid, &self.hotkey);
        self.cause == Cause::Permit && uid.is_some_and(|uid| epochs::has_permit(state, self.netuid, uid))
    }
}

/// Leaves out the validators that a fork has copied, which have no names.
fn known_voter(hotkey: &AccountId, netuid: u16, names: &Names) -> Option<Voter> {
    names.of_account(hotkey).map(|name| Voter { name: neuron_name(&name), hotkey: *hotkey, netuid })
}

/// The registered validators whose last hash commits have expired.
fn never_revealed(unrevealed: &Unrevealed, state: &dyn StateRead, names: &Names) -> Vec<Finding> {
    let mut findings = Vec::new();
    for committer in unrevealed.lost() {
        let Some(voter) = known_voter(&committer.hotkey, committer.netuid, names) else { continue };
        if neurons::uid(state, voter.netuid, &voter.hotkey).is_none() {
            continue;
        }

        let which = match committer.mechanism {
            0 => String::new(),
            number => format!(" for mechanism {number}"),
        };
        let sentence = format!(
            "the last two commits of {}{which} have expired without a reveal, so its older weights stay in \
             effect. Reveal each commit `reveal_period` epochs later, or use timelocked commits.",
            voter.name
        );
        findings.push(voter.loss(&format!("unrevealed{which}"), &sentence));
    }
    findings
}

fn unscored(netuid: u16, mechanism: u8) -> Finding {
    let text = format!(
        "on subnet {netuid}, no validator scores mechanism {mechanism}, so no miner gets that mechanism's \
         share of the emission. Call set_weights with mechanism={mechanism}, let a Sim's scoring function \
         return a list with one dict for each mechanism, or lower mechanism_count."
    );
    Finding { key: text.clone(), text, severity: Severity::Warning }
}
