//! Refuses to set `restrict_dev` while an authority is known to be too old for it. Such a node cannot decode the
//! transaction, so it bans the peers that send it, and stops following the chain.

use super::session::Session;
use crate::cli::output::for_stderr;
use taonet_chain::{Call, Code};
use taonet_node::{ApiError, ErrorName, health::AskFacts};
use taonet_orchestrator::network::health::node_requests::in_time;
use taonet_p2p::Version;

/// The first release that can decode [`Call::DevRestrict`].
const RESTRICT_DEV_SINCE: Version = Version([0, 8, 0]);

/// Fails if an authority is too old for `call`. Anybody can connect without a seat, so other nodes only get a warning.
pub(super) async fn check(session: &Session, call: &Call) -> Result<(), ApiError> {
    // A development call cannot be inside another call.
    if !matches!(call, Call::DevRestrict { .. }) {
        return Ok(());
    }

    let snapshot = in_time(session.client.address(), session.client.facts(true)).await?;
    let mut authorities = Vec::new();
    let mut followers = Vec::new();
    for (account, version) in snapshot.versions.iter().filter(|(_, version)| **version < RESTRICT_DEV_SINCE) {
        let node = format!("{} ({version})", snapshot.name(account));
        if snapshot.nodes.first().is_some_and(|own| own.authorities.power(account) > 0) {
            authorities.push(node);
        } else {
            followers.push(node);
        }
    }

    if !authorities.is_empty() {
        let sentence = format!(
            "setting restrict_dev could stop the chain, because these authorities are too old to read the \
             transaction: {}",
            authorities.join(", ")
        );
        let hint = format!(
            "Upgrade them to taonet {RESTRICT_DEV_SINCE} or later, and try again when they have reconnected. If one \
             is gone for good, remove it from the authorities."
        );
        return Err(ApiError::named(Code::PolicyViolation, ErrorName::OtherVersion, sentence, &hint));
    }

    if !followers.is_empty() {
        let text = format!(
            "these nodes will stop following the chain until they are upgraded: {}",
            followers.join(", ")
        );
        session.output.warn(for_stderr("warning: ", &text).trim_end());
    }
    Ok(())
}
