//! Publishing the addresses and commitments of neurons (peripherals.md sections 1 and 2).
//!
//! An *axon* is the server at which a miner answers requests. A *commitment* is a small piece of data that a neuron
//! publishes on the chain.
//!
//! Rules:
//! 1. Only a hotkey that is registered on the subnet can publish. The hotkey itself signs the call.
//! 2. Broadcast and loopback addresses are rejected. The address 0 is allowed for axons only, and means that the axon
//!    is offline.
//! 3. Axon and Prometheus have separate rate limits. The limits do not apply to the first publication.
//! 4. A certificate that is too long is refused. An empty one is ignored, and the previous certificate stays.
//! 5. A field that is encrypted for the public drand beacon is refused, because it could never be revealed.
//!
//! Deviation: development networks with `loopback_axons` accept loopback addresses, because they run on one machine.

use super::prelude::*;
use crate::{
    call::{AxonInfo, MAX_CERTIFICATE_BYTES, PrometheusInfo},
    extensions::{drand::Ciphertext, lifecycle},
    ledger::{
        identities::{Commitment, Field, MAX_FIELD_BYTES, MAX_FIELDS, MIN_COUNTED_BYTES, Space},
        neurons::{Axon, Certificate, Prometheus},
        timelocks::MAX_TIMELOCKED_FIELD_BYTES,
    },
};
use std::net::{Ipv4Addr, Ipv6Addr};

/// An address to publish.
struct Endpoint {
    /// 4 or 6.
    ip_type: u8,
    ip: u128,
    port: u16,
    /// Whether the address 0, which means "offline", is allowed.
    may_be_zero: bool,
}

/// Publishes the axon of the hotkey `origin`, and a TLS certificate unless that is empty.
pub(super) fn serve_axon(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    info: &AxonInfo,
    certificate: &[u8],
) -> CallResult {
    let fits = certificate.len() <= MAX_CERTIFICATE_BYTES;
    ensure(fits || old_rules::subnets_495::ignores_long_certificates(state), CallError::InvalidValue)?;

    let endpoint = Endpoint { ip_type: info.ip_type, ip: info.ip, port: info.port, may_be_zero: true };
    check_registered(state, netuid, origin)?;
    check_address(state, &endpoint)?;
    let last = neurons::axon(state, netuid, origin).map(|axon| axon.block);
    check_rate_and_port(state, now, netuid, &endpoint, last)?;

    if let Some(certificate) = Certificate::read(certificate) {
        neurons::certify(state, netuid, origin, &certificate);
    }
    neurons::serve_axon(state, netuid, origin, &Axon { info: *info, block: now });
    Ok(vec![Event::AxonServed { netuid, hotkey: *origin }])
}

/// Publishes the address at which the hotkey `origin` serves Prometheus metrics.
pub(super) fn serve_prometheus(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    info: &PrometheusInfo,
) -> CallResult {
    let endpoint = Endpoint { ip_type: info.ip_type, ip: info.ip, port: info.port, may_be_zero: false };
    old_rules::subnet_calls::check_slot_for_prometheus(state, netuid, origin)?;
    // Unlike that of an axon, this address is checked before the registration.
    check_address(state, &endpoint)?;
    check_registered(state, netuid, origin)?;
    let last = neurons::prometheus(state, netuid, origin).map(|prometheus| prometheus.block);
    check_rate_and_port(state, now, netuid, &endpoint, last)?;

    neurons::serve_prometheus(state, netuid, origin, &Prometheus { info: *info, block: now });
    Ok(vec![Event::PrometheusServed { netuid, hotkey: *origin }])
}

fn check_registered(state: &dyn StateRead, netuid: u16, hotkey: &AccountId) -> Result<(), CallError> {
    ensure(neurons::uid(state, netuid, hotkey).is_some(), CallError::HotKeyNotRegisteredInNetwork)
}

/// The last checks of a publication. `last` is the block of the previous one.
fn check_rate_and_port(
    state: &dyn StateRead,
    now: u64,
    netuid: u16,
    endpoint: &Endpoint,
    last: Option<u64>,
) -> Result<(), CallError> {
    let limit = params::subnet(state, netuid).serving_rate_limit;
    let has_waited = last.is_none_or(|last| now.saturating_sub(last) >= limit);
    ensure(has_waited, CallError::ServingRateLimitExceeded)?;
    ensure(endpoint.port != 0, CallError::InvalidPort)
}

/// Checks that an IP address is one at which others can reach a server.
fn check_address(state: &dyn StateRead, endpoint: &Endpoint) -> Result<(), CallError> {
    let (largest, loopback) = match endpoint.ip_type {
        4 => (u128::from(u32::MAX), u128::from(Ipv4Addr::LOCALHOST.to_bits())),
        6 => (u128::MAX, Ipv6Addr::LOCALHOST.to_bits()),
        _ => return Err(CallError::InvalidIpType),
    };

    let is_allowed = endpoint.ip != loopback
        || (params::settings(state).dev && added_params::network(state).loopback_axons);
    let is_set = endpoint.ip != 0 || endpoint.may_be_zero;
    // The largest address is the broadcast address.
    ensure(endpoint.ip < largest && is_allowed && is_set, CallError::InvalidIpAddress)
}

/// Publishes a commitment of the hotkey `origin`. The field `ResetBonds` clears all bonds to the hotkey, if the subnet
/// has `bonds_reset_enabled` and Yuma consensus.
pub(super) fn set_commitment(
    state: &mut Overlay<'_>,
    now: u64,
    origin: &AccountId,
    netuid: u16,
    fields: &[Field],
) -> CallResult {
    let uid = neurons::uid(state, netuid, origin).ok_or(CallError::AccountNotAllowedCommit)?;
    ensure(fields.len() <= MAX_FIELDS, CallError::TooManyFieldsInCommitmentInfo)?;
    // Only the chain itself marks a field as not revealed.
    let is_failed_reveal = |field: &Field| matches!(field, Field::NotRevealed { .. });
    ensure(!fields.iter().any(is_failed_reveal), CallError::TimelockRevealFailedNotAllowed)?;

    // Each hotkey has a budget of bytes per epoch. Timelocked fields have a size limit of their own.
    let epoch = if old_rules::subnets_495::commits_to_due_epoch(state) {
        commits::now_epoch(state, netuid, now)
    } else {
        subnets::state_of(state, netuid).unwrap_or_default().clock.epoch_index
    };
    let bytes = fields.iter().map(|field| field.size() as u64).sum::<u64>().max(MIN_COUNTED_BYTES);
    let used = identities::used(state, netuid, origin, epoch).saturating_add(bytes);
    let space = u64::from(params::network(state).commitment_space);
    let fits = |field: &Field| matches!(field, Field::Timelocked { .. }) || field.size() <= MAX_FIELD_BYTES;
    ensure(fields.iter().all(fits) && used <= space, CallError::SpaceLimitExceeded)?;
    let first_round = check_timelocks(state, fields)?;

    let commitment = Commitment { block: now, fields: fields.to_vec() };
    identities::publish(state, netuid, origin, &commitment, Space { epoch, used });
    if fields.contains(&Field::ResetBonds)
        && params::subnet(state, netuid).bonds_reset_enabled
        && (old_rules::subnets_495::resets_bonds_under_null(state)
            || !lifecycle::has_null_consensus(state, netuid))
    {
        epochs::forget_bonds_to(state, netuid, uid);
    }

    Ok(vec![match first_round {
        Some(reveal_round) => Event::TimelockCommitment { netuid, who: *origin, reveal_round },
        None => Event::Commitment { netuid, who: *origin },
    }])
}

/// Checks the timelocked fields of a commitment, and returns the round of the first.
fn check_timelocks(state: &dyn StateRead, fields: &[Field]) -> Result<Option<u64>, CallError> {
    let mut first_round = None;
    for field in fields {
        let Field::Timelocked { encrypted, round } = field else { continue };
        ensure(encrypted.len() <= MAX_TIMELOCKED_FIELD_BYTES, CallError::TimelockedFieldTooLong)?;
        timelocks::check_beacon(state, Ciphertext::read_field(encrypted))?;
        first_round = first_round.or(Some(*round));
    }

    Ok(first_round)
}
