//! Refuses a request that is meant for another network, whose node had this port before.
//!
//! Each request names its network, so the check also covers a client that reconnects by itself.

use super::guard::Protocol;
use axum::{
    extract::{Request, State},
    http::StatusCode,
    middleware::Next,
    response::Response,
};
use taonet_api::{ApiError, ErrorName, network_id::NetworkId};
use taonet_chain::Code;

pub(super) async fn check(State(own): State<Option<NetworkId>>, request: Request, next: Next) -> Response {
    let wanted = request.headers().get(NetworkId::HEADER);
    if wanted.is_none_or(|wanted| own.is_some_and(|own| *wanted == own.to_string())) {
        return next.run(request).await;
    }

    // For the client, this is the same as if nothing listened here.
    let sentence = "the node is not running, and a node from another network is using its port";
    let error =
        ApiError::named(Code::Unknown, ErrorName::Unreachable, sentence, "`taonet ls` lists the networks.");
    Protocol::of(request.headers()).reject(error, StatusCode::MISDIRECTED_REQUEST)
}
