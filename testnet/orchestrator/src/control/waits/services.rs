//! Waits until a service is ready: its port accepts connections, or it has exited with code 0.

use super::{Goal, stretched, time_limit};
use crate::{
    base::Screen,
    disk::{NetworkRecord, ServiceRecord},
    observe::{
        excuses::may_crash,
        failure::of_service,
        services::{ServiceState, has_crashed},
    },
};
use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    time::Duration,
};
use taonet_api::ApiError;
use tokio::{
    net::TcpStream,
    time::{Instant, sleep, timeout},
};

/// The pauses between two looks. Most services are quick, so the first pauses are short.
const SHORTEST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(20);

/// How long one attempt to connect may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Waits for a service that has just been started. Nothing waits for one that the user pauses or kills meanwhile.
pub(crate) async fn until_ready(
    record: &NetworkRecord,
    service: &ServiceRecord,
    screen: &mut Screen,
) -> Result<(), ApiError> {
    if !service.is_awaited {
        return Ok(());
    }

    let limit = time_limit(record, Goal::Start)?;
    let what = format!("the service {} to listen on port {}", service.name, service.port);
    screen.waiting_for(&what, poll(service, limit)).await
}

async fn poll(service: &ServiceRecord, limit: Duration) -> Result<(), ApiError> {
    let began = Instant::now();
    loop {
        match ServiceState::of(service) {
            ServiceState::Crashed if !may_crash(&service.name) => return Err(has_crashed(service)),
            ServiceState::Running if !is_listening(service.port).await => {}
            _ => return Ok(()),
        }

        // On a busy computer, the time in which it had to wait for a processor does not count.
        let starved = || service.process.map(|process| process.time_without_processor()).unwrap_or_default();
        let used = began.elapsed();
        if used > limit && used > stretched(limit, starved()) {
            return Err(too_late(service, limit));
        }
        sleep((used / 16).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
    }
}

/// A server that listens on `localhost` may have chosen either address.
async fn is_listening(port: u16) -> bool {
    for address in [IpAddr::from(Ipv4Addr::LOCALHOST), Ipv6Addr::LOCALHOST.into()] {
        if let Ok(Ok(_)) = timeout(CONNECT_TIMEOUT, TcpStream::connect((address, port))).await {
            return true;
        }
    }
    false
}

fn too_late(service: &ServiceRecord, limit: Duration) -> ApiError {
    let check = format!("its port {} accepts no connections after {limit:?}", service.port);
    let remedy = "let it listen on $PORT, or set `wait = false` if it uses no port. If it just needs more time, raise \
        `start_timeout` at the top of the network file";
    ApiError { remedy: remedy.into(), ..of_service(service, check) }
}
