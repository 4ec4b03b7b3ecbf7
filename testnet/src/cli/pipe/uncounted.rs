//! Finds weights that do not count, so that a test does not pass on older ones without a warning.
//!
//! The same rules run on a node and on a simulated network. Python asks after each call that makes blocks or epochs,
//! and shows each warning once. Dropped commits are read from the events. Everything else is judged by the latest
//! state, so a validator whose first scores are all 0 gets no warning if it has done better since.

use super::{answers::neuron_name, function_neurons::scaled};
use crate::cli::input::names::Names;
use serde::{Deserialize, Serialize};
use taonet_chain::{
    AccountId, CallError, Event, Reveal,
    calls::check_revealed,
    ledger::{
        epochs::{self, Mechanism},
        neurons, params,
    },
    query,
    roles::Rules,
    state::StateRead,
};
use taonet_node::ApiError;
use taonet_simulator::harness::{dropped_commits, unscored};
use taonet_subnets::neurons::Uid;

/// The next epoch may give a validator what it lacks with these errors.
const TEMPORARY_ERRORS: [CallError; 2] =
    [CallError::NeuronNoValidatorPermit, CallError::NotEnoughStakeToSetWeights];

/// A request to check the blocks after `after`.
#[derive(Deserialize)]
pub(super) struct Check {
    pub(super) after: u64,
    pub(super) occasion: Occasion,
    /// The subnets that the test uses.
    netuids: Vec<u16>,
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
    /// At least the dropped commits of the checked blocks.
    pub(super) events: Vec<(u64, Event)>,
    /// The netuid and the hotkey of each running validator.
    pub(super) working: Vec<(u16, AccountId)>,
    /// The programs whose latest weights were refused. The refusal of a function's weights is raised instead.
    pub(super) refusals: Vec<(Voter, ApiError)>,
}

#[derive(Serialize)]
pub(super) struct Findings {
    /// The last block that was checked.
    height: u64,
    warnings: Vec<Warning>,
}

#[derive(Serialize)]
pub(super) struct Warning {
    /// Warnings with the same key have the same cause, and only the first is shown.
    key: String,
    text: String,
    /// The block of a cause that is harmless once. The warning is shown only if it recurs in another block.
    excused_at: Option<u64>,
    /// Whether the chain has accepted the weights. Then the warning does not fail a test under `-W error`.
    is_advice: bool,
}

/// A validator on one subnet.
pub(super) struct Voter {
    name: String,
    netuid: u16,
}

impl Voter {
    pub(super) fn new(hotkey: &AccountId, netuid: u16, names: &Names) -> Voter {
        Voter { name: neuron_name(&names.show(hotkey)), netuid }
    }

    fn warning(&self, cause: &str, sentence: &str) -> Warning {
        let Voter { name, netuid } = self;
        Warning {
            key: format!("{netuid} {name} {cause}"),
            text: format!("on subnet {netuid}, {sentence}"),
            excused_at: None,
            is_advice: false,
        }
    }

    /// `fate` says what the chain does with the weights.
    fn refused(&self, fate: &str, error: &ApiError) -> Warning {
        let reason = error.sentence.trim_end_matches('.');
        let sentence =
            format!("the weights of {} {fate}: {}: {reason}. {}", self.name, error.name, error.remedy);
        self.warning(&error.name, &sentence)
    }

    /// The chain accepts zeros, but the official SDK omits them, and refuses to send too few weights.
    fn zeros(&self, state: &dyn StateRead, weights: &[(Uid, u16)]) -> Option<Warning> {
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
            return Some(Warning { is_advice: true, ..self.warning("all zero", &sentence) });
        }

        let minimum = params::subnet(state, self.netuid).min_allowed_weights;
        if positive >= neurons::count(state, self.netuid).min(minimum.into()) {
            return None;
        }
        let sentence = format!(
            "{name} has fewer non-zero weights than min_allowed_weights = {minimum}, so SDK 11 would refuse to \
             send them. Give more miners a score above zero."
        );
        Some(Warning { is_advice: true, ..self.warning("too few", &sentence) })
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
    pub(super) fn warning(
        &self,
        state: &dyn StateRead,
        height: u64,
        names: &Names,
    ) -> Result<Option<Warning>, ApiError> {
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
            return Ok(Some(voter.refused("will be dropped when revealed", &error.into())));
        }
        Ok(voter.zeros(state, &weights))
    }
}

impl Check {
    pub(super) fn run(&self, facts: &Facts<'_>, names: &Names) -> Findings {
        let mut warnings = Vec::new();

        for (block, event) in &facts.events {
            if let Event::TimelockedWeightsDropped { netuid, hotkey, error, .. } = event
                && let Some(voter) = known_voter(hotkey, *netuid, names)
            {
                let may_recover =
                    dropped_commits::is_excused_once(*error) && facts.working.contains(&(*netuid, *hotkey));
                let warning = voter.refused("were dropped when revealed", &(*error).into());
                warnings.push(Warning { excused_at: may_recover.then_some(*block), ..warning });
            }
        }

        for (voter, error) in &facts.refusals {
            if TEMPORARY_ERRORS.iter().all(|temporary| temporary.name() != error.name) {
                warnings.push(voter.refused("were refused", error));
            }
        }

        // Weights matter only in an epoch. At the end, the last one may have run before the test's weights.
        if self.occasion != Occasion::End {
            for &netuid in &self.netuids {
                if query::epoch_info(facts.state, netuid).is_some_and(|clock| clock.last_block > self.after) {
                    warnings.extend(stored_zeros(facts.state, netuid, names));
                    warnings.extend(
                        unscored::mechanisms(facts.state, netuid)
                            .iter()
                            .map(|number| unscored(netuid, *number)),
                    );

                    let working = facts.working.iter().filter(|(own, _)| *own == netuid);
                    warnings.extend(
                        working.filter_map(|(_, hotkey)| {
                            self.without_weights(facts.state, netuid, hotkey, names)
                        }),
                    );
                }
            }
        }

        Findings { height: facts.height, warnings }
    }

    /// A warning if a running validator has not been allowed to begin, or if a warp has let its weights expire.
    fn without_weights(
        &self,
        state: &dyn StateRead,
        netuid: u16,
        hotkey: &AccountId,
        names: &Names,
    ) -> Option<Warning> {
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

/// Leaves out the validators that a fork has copied, which have no names.
fn known_voter(hotkey: &AccountId, netuid: u16, names: &Names) -> Option<Voter> {
    names.of_account(hotkey).map(|name| Voter { name: neuron_name(&name), netuid })
}

/// The warnings about zeros among the current weights.
fn stored_zeros(state: &dyn StateRead, netuid: u16, names: &Names) -> Vec<Warning> {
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

fn unscored(netuid: u16, mechanism: u8) -> Warning {
    let text = format!(
        "on subnet {netuid}, no validator scores mechanism {mechanism}, so no miner gets that mechanism's \
         share of the emission. Call set_weights with mechanism={mechanism}, let a Sim's scoring function \
         return a list with one dict for each mechanism, or lower mechanism_count."
    );
    Warning { key: text.clone(), text, excused_at: None, is_advice: false }
}
