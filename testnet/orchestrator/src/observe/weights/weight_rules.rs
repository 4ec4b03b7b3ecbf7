//! Asks the chain whether it would take a validator's weights, so that nothing waits for weights that it forbids.
//!
//! `why` is the main function. `Hindrance::of` calls it during a wait, and a refusal lets the wait go on without that
//! validator. Its outer `Err` means that the node could not be asked, whereas `Ok(Some(error))` is the chain's refusal.
//!
//! Rules:
//! 1. The node tries the call with which the validator would set or commit weights, and keeps nothing of it.
//! 2. The official SDK sends only when *more* blocks than the rate limit have passed. So the rate limit counts for two
//!    blocks longer here than on the chain.
//! 3. The chain takes a commit without a permit, but would refuse its weights.
//! 4. Only the program knows its version key, so that is judged by what it has sent (`version_key.rs`).

use super::version_key::is_outdated;
use crate::{
    disk::{NetworkRecord, NeuronRecord, names::spelled},
    observe::neurons::on_chain::metagraph,
};
use taonet_api::{ApiError, Client, ErrorName, secrets::parse_secret};
use taonet_chain::{Call, CallError, Code, Hash, calls::COMMIT_REVEAL_VERSION, params::ParamId};

/// Why the chain would refuse the weights of a validator in the next block; `None` if it would take them.
pub(crate) async fn why(client: &Client, validator: &NeuronRecord) -> Result<Option<ApiError>, ApiError> {
    let netuid = validator.netuid;
    let metagraph = metagraph(client, netuid).await?.unwrap_or_default();
    let own = metagraph.neurons.iter().find(|neuron| neuron.hotkey == validator.hotkey);
    let Some((subnet, own)) = metagraph.subnet.as_ref().zip(own) else {
        return Ok(Some(CallError::HotKeyNotRegisteredInSubNet.into()));
    };

    // Dry-run the calls with which the validator would send its weights. Their content is a placeholder.
    let commits: bool = client.parameter(Some(netuid), ParamId::commit_reveal_enabled).await?;
    let calls = if commits {
        let round = subnet.height.saturating_add(subnet.tempo.into());
        let version = COMMIT_REVEAL_VERSION;
        vec![
            Call::CommitWeights { netuid, mechanism: 0, hash: Hash::default() },
            Call::CommitTimelockedWeights { netuid, mechanism: 0, commit: vec![0], round, version },
        ]
    } else {
        let least = client.parameter::<u16>(Some(netuid), ParamId::min_allowed_weights).await?.max(2);
        let uids = Vec::from_iter((0..=u16::MAX).take(metagraph.neurons.len().min(least.into())));
        // The highest version key passes the chain's check. The program's own key is judged below.
        vec![Call::SetWeights { netuid, values: vec![1; uids.len()], uids, version_key: u64::MAX }]
    };
    for call in calls {
        if let Some(refusal) = refusal(client, validator, call).await? {
            return Ok(Some(refusal));
        }
    }

    // The chain accepts a commit without a permit, but would refuse its weights at the reveal.
    if commits && !own.validator_permit && subnet.owner_hotkey != own.hotkey {
        return Ok(Some(CallError::NeuronNoValidatorPermit.into()));
    }
    if is_outdated(client, validator, own).await? {
        return Ok(Some(CallError::IncorrectWeightVersionKey.into()));
    }

    // The official SDK sends only when more blocks than the rate limit have passed, so it waits longer than the
    // chain requires.
    let allowed_after = own
        .last_update
        .saturating_add(client.parameter(Some(netuid), ParamId::weights_set_rate_limit).await?);
    let is_early = (1..allowed_after).contains(&own.last_update) && subnet.height <= allowed_after;
    Ok(is_early.then(|| CallError::SettingWeightsTooFast.into()))
}

/// Whether a refusal may end by itself: with the rate limit, or with an epoch that gives a permit.
pub(crate) fn may_pass(refusal: &ApiError) -> bool {
    is_rate_limit(refusal) || refusal.name == CallError::NeuronNoValidatorPermit.name()
}

pub(super) fn is_rate_limit(refusal: &ApiError) -> bool {
    [CallError::SettingWeightsTooFast, CallError::CommittingWeightsTooFast]
        .iter()
        .any(|error| error.name() == refusal.name)
}

/// Dry-runs a call in the validator's name, and returns the error with which the chain would refuse it.
async fn refusal(
    client: &Client,
    validator: &NeuronRecord,
    call: Call,
) -> Result<Option<ApiError>, ApiError> {
    let key = parse_secret(&spelled(&validator.uri, validator.has_sdk_key()));
    let key = key.map_err(|error| ApiError::invalid(error, "Start a new network."))?;

    match client.dry_run(&client.signer(key).sign(call).await?).await {
        Ok(forecast) => Ok(forecast.error.map(ApiError::from)),
        Err(error) if matches!(error.code, Code::Unknown | Code::Internal) => Err(error),
        // The validator has just sent a transaction of its own.
        Err(error) if error.known_name().is_some_and(ErrorName::is_wrong_nonce) => Ok(None),
        Err(error) => Ok(Some(error)),
    }
}

/// What a user is told about a refusal.
pub(crate) fn sentence(refusal: &ApiError) -> String {
    format!("the chain would refuse its weights: {}: {}", refusal.name, refusal.sentence)
}

/// What a user is told when a wait goes on without the weights of a validator.
pub(crate) fn not_awaited(validator: &NeuronRecord, refusal: &ApiError) -> String {
    format!("not waiting for {}, because {}", validator.name, sentence(refusal))
}

/// A warning if a subnet's rate limit for weights is longer than its tempo.
pub fn rate_limit_warning(netuid: u16, tempo: u64, limit: u64) -> Option<String> {
    (tempo < limit).then(|| {
        format!(
            "subnet {netuid} has a tempo of {tempo}, but validators must wait {limit} blocks between weight updates, \
             so epochs will run without new weights; to change that, set weights_set_rate_limit = 0"
        )
    })
}

/// What a user should know about the custom validators of a network that has just started.
pub(crate) async fn warnings(client: &Client, record: &NetworkRecord) -> Result<Vec<String>, ApiError> {
    let mut all = Vec::new();
    for neuron in record.neurons.iter().filter(|neuron| neuron.is_validator() && neuron.runs_program()) {
        let netuid = neuron.netuid;
        let tempo = client.subnet(netuid).await?.tempo;
        let limit: u64 = client.parameter(Some(netuid), ParamId::weights_set_rate_limit).await?;
        if let Some(too_short) = rate_limit_warning(netuid, tempo.into(), limit)
            && !all.contains(&too_short)
        {
            all.push(too_short);
        }

        let refusal = why(client, neuron).await?.filter(|refusal| !is_rate_limit(refusal));
        all.extend(refusal.map(|refusal| not_awaited(neuron, &refusal)));
    }
    Ok(all)
}
