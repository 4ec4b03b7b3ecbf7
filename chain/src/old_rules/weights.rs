//! The checks of weights under revision 1.

use super::{Correction, lacks};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    ledger::{
        children,
        epochs::{self, Mechanism},
        neurons,
        null::is_null,
        params,
        subnets::{self, ROOT},
    },
    state::StateRead,
};
use std::collections::BTreeSet;
use taonet_subnets::null::max_weights;

/// No checks come before a call about weights.
pub(crate) fn skips_prechecks(state: &dyn StateRead) -> bool {
    lacks(state, Correction::WeightPrechecks)
}

/// The checks of a row of weights, in which the permit of Null consensus comes late.
pub(crate) fn check(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    mechanism: Mechanism,
    (uids, values): (&[u16], &[u16]),
    version_key: u64,
) -> Option<Result<(u16, u16), CallError>> {
    skips_prechecks(state).then(|| {
        let netuid = mechanism.netuid;
        ensure(netuid != ROOT, CallError::CanNotSetRootNetworkWeights)?;
        ensure(uids.len() == values.len(), CallError::WeightVecNotEqualSize)?;
        let index = epochs::existing(state, mechanism).ok_or(CallError::MechanismDoesNotExist)?;
        let rules = params::subnet(state, netuid);
        let is_null = is_null(state, netuid);
        let n = neurons::count(state, netuid);
        ensure(uids.len() <= n, CallError::UidsLengthExceedUidsInSubNet)?;
        let most = if is_null { max_weights(rules.mechanism_count) } else { usize::MAX };
        ensure(uids.len() <= most, CallError::TooManyWeightsForNullMechanism)?;
        let uid = neurons::uid(state, netuid, hotkey).ok_or(CallError::HotKeyNotRegisteredInSubNet)?;
        let is_owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey) == Some(*hotkey);
        let has_stake =
            || children::stake_weight(state, netuid, hotkey) >= params::network(state).stake_threshold;
        ensure(is_owner || has_stake(), CallError::NotEnoughStakeToSetWeights)?;
        ensure(version_key >= rules.weights_version_key, CallError::IncorrectWeightVersionKey)?;
        let last = || epochs::last_update(state, index).get(usize::from(uid)).copied().unwrap_or(0);
        let has_waited =
            rules.commit_reveal_enabled || params::has_waited(last(), now, rules.weights_set_rate_limit);
        ensure(has_waited, CallError::SettingWeightsTooFast)?;
        let is_self_weight = uids == [uid];
        let is_exempt = !is_null && (is_self_weight || is_owner);
        ensure(is_exempt || epochs::has_permit(state, netuid, uid), CallError::NeuronNoValidatorPermit)?;
        let distinct: BTreeSet<u16> = uids.iter().copied().collect();
        ensure(distinct.len() == uids.len(), CallError::DuplicateUids)?;
        let exist = distinct.last().is_none_or(|&largest| usize::from(largest) < n);
        ensure(exist, CallError::UidVecContainInvalidOne)?;
        let least = n.min(most).min(usize::from(rules.min_allowed_weights));
        ensure(is_self_weight || uids.len() >= least, CallError::WeightVecLengthIsLow)?;
        Ok((index, uid))
    })
}
