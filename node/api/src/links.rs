//! The faults of a node's links, as its API and its file `links.toml` describe them.

use crate::{
    api_error::{ApiError, quoted},
    proto,
};
use serde::{Deserialize, Serialize};
use taonet_chain::AccountId;
use taonet_consensus::{Link, LinkStatus, NodeFaults};

/// The statuses, indexed by their numbers in `LinkStatus` of `links.proto`.
const STATUSES: [LinkStatus; 3] = [LinkStatus::Open, LinkStatus::Mute, LinkStatus::Cut];

/// One link, as the file and the API describe it.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkEntry {
    peer: String,
    /// The first release wrote this key as `passage`.
    #[serde(default, with = "StatusText", alias = "passage")]
    status: LinkStatus,
    #[serde(default)]
    latency_ms: u32,
    #[serde(default)]
    jitter_ms: u32,
    #[serde(default)]
    loss_ppm: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "LinkStatus", rename_all = "lowercase")]
enum StatusText {
    Open,
    Mute,
    Cut,
}

pub fn entries(link_faults: &NodeFaults) -> impl Iterator<Item = LinkEntry> + '_ {
    // The conversion cannot overflow, because the transport allows delays of at most a second.
    let milliseconds = |time: u64| u32::try_from(time).unwrap_or(u32::MAX);
    link_faults.links.iter().map(move |(peer, link)| LinkEntry {
        peer: peer.to_string(),
        status: link.status,
        latency_ms: milliseconds(link.latency_ms),
        jitter_ms: milliseconds(link.jitter_ms),
        loss_ppm: link.loss_ppm,
    })
}

pub fn link_faults(seed: u64, entries: Vec<LinkEntry>) -> Result<NodeFaults, ApiError> {
    let link = |entry: LinkEntry| {
        let peer: AccountId = entry.peer.parse().map_err(|error| {
            let sentence = format!("invalid node `{}`: {error}", quoted(&entry.peer));
            ApiError::invalid(sentence, "Use the SS58 address of the node's account.")
        })?;
        let delay = Link::delay(entry.latency_ms.into(), entry.jitter_ms.into());
        Ok((peer, Link { status: entry.status, loss_ppm: entry.loss_ppm, ..delay }))
    };

    Ok(NodeFaults { seed, links: entries.into_iter().map(link).collect::<Result<_, ApiError>>()? })
}

/// Converts link faults to their protobuf message.
pub fn to_proto(link_faults: &NodeFaults) -> proto::LinkConditions {
    let link = |entry: LinkEntry| {
        let LinkEntry { peer, status, latency_ms, jitter_ms, loss_ppm } = entry;
        let status = STATUSES.iter().position(|known| *known == status).unwrap_or_default() as i32;
        proto::LinkCondition { peer, status, latency_ms, jitter_ms, loss_ppm }
    };

    proto::LinkConditions { seed: link_faults.seed, links: entries(link_faults).map(link).collect() }
}

/// Parses link faults from their protobuf message.
pub fn from_proto(message: &proto::LinkConditions) -> Result<NodeFaults, ApiError> {
    let entry = |link: &proto::LinkCondition| {
        let status = usize::try_from(link.status).ok().and_then(|number| STATUSES.get(number).copied());
        let status = status.ok_or_else(|| {
            ApiError::invalid(
                format!("invalid status {}", link.status),
                "Set the link status to OPEN, MUTE or CUT.",
            )
        })?;
        let proto::LinkCondition { peer, latency_ms, jitter_ms, loss_ppm, .. } = link.clone();
        Ok(LinkEntry { peer, status, latency_ms, jitter_ms, loss_ppm })
    };

    link_faults(message.seed, message.links.iter().map(entry).collect::<Result<_, ApiError>>()?)
}
