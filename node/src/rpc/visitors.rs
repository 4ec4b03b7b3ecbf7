//! The API of a shared network (see [`crate::team`]): where its nodes listen, and what only its owner may ask.

use super::{context::Context, convert, guard::Protocol};
use crate::operations::team::Team;
use axum::{extract::Request, http::StatusCode, middleware::Next, response::Response};
use std::net::Ipv4Addr;
use taonet_api::{
    api_error::{ApiError, ErrorName},
    connections::CLIENT,
    proto,
};
use taonet_chain::Code;
use taonet_support::locked;

/// The services and methods of the package `taonet.v1` that every client may use. All others are for the owner only.
const FOR_ALL: [&str; 6] = [
    "Chain/",
    "History/",
    "Calls/ListCalls",
    "Development/GetControl",
    "Development/ListCheckpoints",
    "Links/GetLinks",
];

/// The middleware that refuses the owner's methods.
pub(super) async fn check(request: Request, next: Next) -> Response {
    let method = request.uri().path().strip_prefix("/taonet.v1.");
    if method.is_none_or(|method| FOR_ALL.iter().any(|allowed| method.starts_with(allowed))) {
        return next.run(request).await;
    }

    let sentence = "only the owner of a shared network can use time controls or inject faults";
    let remedy = "Ask the owner to run the command on the computer that ran `taonet up`.";
    let error = ApiError::named(Code::NotAuthorized, ErrorName::OwnerOnly, sentence, remedy);
    Protocol::of(request.headers()).reject(error, StatusCode::FORBIDDEN)
}

/// Answers `GetTeam`. The file is read each time, because nodes are added while this one runs.
pub(super) fn team(context: &Context, request: &proto::GetTeamRequest) -> Result<proto::Team, ApiError> {
    let team = Team::load(&context.team.dir)?.ok_or_else(|| {
        let remedy = "Ask the owner to share it with: taonet up --listen ADDRESS --insecure";
        ApiError::named(Code::PolicyViolation, ErrorName::NotShared, "this network is not shared", remedy)
    })?;

    // Forget the guests that have disconnected.
    let mut guests = locked(&context.team.guests);
    let peers = context.peers();
    guests.retain(|account, _| peers.contains(account));

    // A guest that asks also says where it listens. Only a connected peer is recorded.
    if let Ok(port @ 1..) = u16::try_from(request.p2p_port) {
        let host = CLIENT.try_with(|ip| *ip).ok().flatten().unwrap_or(Ipv4Addr::LOCALHOST.into()).to_string();
        let account = convert::account(&request.account)?;
        let place = (host, port);
        if peers.contains(&account) && guests.insert(account, place.clone()) != Some(place) {
            context.team.note(&guests);
        }
    }

    let mut members = Vec::new();
    for member in team.members {
        members.push(proto::Member {
            account: member.account,
            host: member.host,
            p2p_port: member.p2p_port.into(),
            api_port: member.api_port.into(),
        });
    }
    for (account, (host, port)) in &*guests {
        members.push(proto::Member {
            account: account.to_string(),
            host: host.clone(),
            p2p_port: (*port).into(),
            api_port: 0,
        });
    }

    Ok(proto::Team { genesis: context.genesis_hash.to_string(), instance: team.instance, members })
}
