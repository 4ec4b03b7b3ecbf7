//! How the calls about weights differed under old revisions. Today's rules are in `calls/weights.rs`.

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
use parity_scale_codec::Encode;
use std::collections::BTreeSet;
use taonet_subnets::{null::max_weights, yuma::submission::sealed_hash};

/// The old hash of a timelocked commit, which has the length in front of the bytes. `None` under today's rules.
pub(crate) fn hash_with_length(state: &dyn StateRead, sealed: &[u8]) -> Option<[u8; 32]> {
    lacks(state, Correction::TimelockHash).then(|| sealed_hash(&sealed.encode()))
}

/// Whether the network lacks the checks that today run before any call about weights.
pub(crate) fn skips_prechecks(state: &dyn StateRead) -> bool {
    lacks(state, Correction::WeightPrechecks)
}

/// The old checks of a validator's weights, in which the permit under Null consensus is checked late. Returns the
/// mechanism's index and the validator's UID, or `None` under today's rules.
pub(crate) fn check(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    mechanism: Mechanism,
    uids: &[u16],
    values: &[u16],
    version_key: u64,
) -> Option<Result<(u16, u16), CallError>> {
    skips_prechecks(state).then(|| check_as_before(state, now, hotkey, mechanism, uids, values, version_key))
}

fn check_as_before(
    state: &dyn StateRead,
    now: u64,
    hotkey: &AccountId,
    mechanism: Mechanism,
    uids: &[u16],
    values: &[u16],
    version_key: u64,
) -> Result<(u16, u16), CallError> {
    let netuid = mechanism.netuid;
    ensure(netuid != ROOT, CallError::CanNotSetRootNetworkWeights)?;
    ensure(uids.len() == values.len(), CallError::WeightVecNotEqualSize)?;
    let index = epochs::existing(state, mechanism).ok_or(CallError::MechanismDoesNotExist)?;

    // The list must not be too long.
    let subnet_params = params::subnet(state, netuid);
    let is_null = is_null(state, netuid);
    let neuron_count = neurons::count(state, netuid);
    ensure(uids.len() <= neuron_count, CallError::UidsLengthExceedUidsInSubNet)?;
    let max_length = if is_null { max_weights(subnet_params.mechanism_count) } else { usize::MAX };
    ensure(uids.len() <= max_length, CallError::TooManyWeightsForNullMechanism)?;

    // The signer must be registered and have enough stake. The subnet's owner hotkey needs no stake.
    let uid = neurons::uid(state, netuid, hotkey).ok_or(CallError::HotKeyNotRegisteredInSubNet)?;
    let is_owner = subnets::subnet(state, netuid).and_then(|subnet| subnet.owner_hotkey) == Some(*hotkey);
    let has_stake =
        || children::stake_weight(state, netuid, hotkey) >= params::network(state).stake_threshold;
    ensure(is_owner || has_stake(), CallError::NotEnoughStakeToSetWeights)?;
    ensure(version_key >= subnet_params.weights_version_key, CallError::IncorrectWeightVersionKey)?;

    // With commit-reveal, the rate limit applies to the commit instead.
    if !subnet_params.commit_reveal_enabled {
        let last = epochs::last_update(state, index).get(usize::from(uid)).copied().unwrap_or(0);
        let has_waited = params::has_waited(last, now, subnet_params.weights_set_rate_limit);
        ensure(has_waited, CallError::SettingWeightsTooFast)?;
    }

    // Under Yuma consensus, the owner hotkey needs no validator permit, nor does a neuron that names only itself.
    let is_self_weight = uids == [uid];
    let is_exempt = !is_null && (is_self_weight || is_owner);
    ensure(is_exempt || epochs::has_permit(state, netuid, uid), CallError::NeuronNoValidatorPermit)?;

    // The UIDs must be distinct, must exist, and must be enough.
    let distinct: BTreeSet<u16> = uids.iter().copied().collect();
    ensure(distinct.len() == uids.len(), CallError::DuplicateUids)?;
    let exist = distinct.last().is_none_or(|&largest| usize::from(largest) < neuron_count);
    ensure(exist, CallError::UidVecContainInvalidOne)?;
    let min_length = neuron_count.min(max_length).min(usize::from(subnet_params.min_allowed_weights));
    ensure(is_self_weight || uids.len() >= min_length, CallError::WeightVecLengthIsLow)?;

    Ok((index, uid))
}
