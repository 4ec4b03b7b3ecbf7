//! A fake miner: a server that listens at a miner's axon, misbehaves, and counts how often it is asked.
//!
//! `scoring::take_place` ends a real miner and starts a fake one at its address. The drill compares `asked` and `ended`
//! over time to see whether the validator still sends requests, and whether it gives up on them.

use serde_json::{Value, json};
use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};
use taonet_api::ApiError;
use taonet_chain::AxonInfo;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, copy, sink},
    net::{TcpListener, TcpStream},
    task::{JoinHandle, JoinSet},
};

/// The kinds of garbage, in the order of [`garbage`].
pub(super) const KINDS: [&str; 9] = [
    "bytes that are not HTTP",
    "status 500",
    "text that is not JSON",
    "the JSON `[null]`",
    "a truncated body",
    "8 MB of text",
    "\"nonsense\" in each empty field",
    "-1e308 in each empty field",
    "`[{}, null]` in each empty field",
];

/// The most bytes of a request that are read, and the size of the largest answer.
const MAX_BYTES: usize = 8 << 20;

/// More open connections are closed at once.
const MAX_CONNECTIONS: usize = 64;

/// What a fake miner does with a connection.
#[derive(Clone, Copy)]
pub(super) enum Behavior {
    /// It closes the connection at once.
    HangsUp,
    /// It keeps the connection open, and never answers.
    IsSilent,
    /// It answers with the garbage that has this index in [`KINDS`].
    SendsGarbage(usize),
}

#[derive(Default)]
struct Counts {
    asked: AtomicUsize,
    ended: AtomicUsize,
}

/// A running fake miner. It serves until it is dropped.
pub(super) struct FakeMiner {
    address: SocketAddr,
    counts: Arc<Counts>,
    task: JoinHandle<()>,
}

impl Drop for FakeMiner {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl FakeMiner {
    pub(super) async fn listen(address: SocketAddr, behavior: Behavior) -> Result<FakeMiner, ApiError> {
        let taken = |error: io::Error| {
            let remedy = "Make the miner listen on BT_AXON_IP and BT_AXON_PORT, and publish that address.";
            ApiError::invalid(format!("failed to start a fake miner at {address}: {error}"), remedy)
        };

        let listener = TcpListener::bind(address).await.map_err(taken)?;
        let address = listener.local_addr().map_err(taken)?;
        let counts = Arc::<Counts>::default();
        Ok(FakeMiner { address, task: tokio::spawn(serve(listener, behavior, counts.clone())), counts })
    }

    /// Starts a server that never answers, on a free port. Also returns the axon to publish for it.
    pub(super) async fn dead_axon() -> Result<(FakeMiner, AxonInfo), ApiError> {
        let server = FakeMiner::listen((Ipv4Addr::LOCALHOST, 0).into(), Behavior::HangsUp).await?;

        let ip = Ipv4Addr::LOCALHOST.to_bits().into();
        let axon = AxonInfo { version: 0, ip, port: server.address.port(), ip_type: 4, protocol: 4 };
        Ok((server, axon))
    }

    /// The connections that were opened.
    pub(super) fn asked(&self) -> usize {
        self.counts.asked.load(Ordering::Relaxed)
    }

    /// The connections that have ended.
    pub(super) fn ended(&self) -> usize {
        self.counts.ended.load(Ordering::Relaxed)
    }

    /// Stops serving, and waits until the port is free.
    pub(super) async fn stop(mut self) {
        self.task.abort();
        let _ = (&mut self.task).await;
    }
}

async fn serve(listener: TcpListener, behavior: Behavior, counts: Arc<Counts>) {
    let mut open = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        counts.asked.fetch_add(1, Ordering::Relaxed);
        let counts = counts.clone();

        // Forget the connections that have ended, so that only open ones count against the limit.
        while open.try_join_next().is_some() {}
        if open.len() < MAX_CONNECTIONS {
            open.spawn(async move {
                // The validator may hang up at any time.
                let _ = answer(stream, behavior).await;
                counts.ended.fetch_add(1, Ordering::Relaxed);
            });
        }
    }
}

async fn answer(mut stream: TcpStream, behavior: Behavior) -> io::Result<()> {
    match behavior {
        Behavior::HangsUp => return Ok(()),
        Behavior::IsSilent => {}
        Behavior::SendsGarbage(kind) => {
            let mut request = Vec::new();
            while body_of(&request).is_none() && request.len() < MAX_BYTES {
                if stream.read_buf(&mut request).await? == 0 {
                    break;
                }
            }

            stream.write_all(&garbage(kind, body_of(&request).unwrap_or_default())).await?;
            stream.shutdown().await?;
        }
    }

    // Keep the connection open until the validator closes it.
    copy(&mut stream, &mut sink()).await.map(drop)
}

/// The body of an HTTP request, once it is complete. A request in another protocol has the empty body.
fn body_of(request: &[u8]) -> Option<&[u8]> {
    if !request.first()?.is_ascii_uppercase() {
        return Some(&[]);
    }

    let (head, body) = request.split_at(request.windows(4).position(|bytes| bytes == b"\r\n\r\n")? + 4);
    let head = String::from_utf8_lossy(head).to_lowercase();
    let length =
        head.lines().find_map(|line| line.strip_prefix("content-length:")?.trim().parse::<usize>().ok());
    body.get(..length.unwrap_or(0))
}

/// The answer of this kind to a request with this body. [`KINDS`] describes each.
fn garbage(kind: usize, question: &[u8]) -> Vec<u8> {
    let http = |status: &str, length: usize, body: &str| {
        let head = "Content-Type: application/json\r\nConnection: close\r\nContent-Length";
        format!("HTTP/1.1 {status}\r\n{head}: {length}\r\n\r\n{body}").into_bytes()
    };
    let ok = |body: &str| http("200 OK", body.len(), body);

    // The SDK's miners return the request with its empty fields filled in.
    let filled = |nonsense: Value| {
        let mut fields: serde_json::Map<_, _> = serde_json::from_slice(question).unwrap_or_default();
        for value in fields.values_mut().filter(|value| value.is_null()) {
            *value = nonsense.clone();
        }
        ok(&Value::from(fields).to_string())
    };

    match kind {
        0 => b"\xff\x00 no HTTP\r\n\r\n".to_vec(),
        1 => http("500 Internal Server Error", 13, "<html></html>"),
        2 => ok("{no JSON"),
        3 => ok("[null]"),
        4 => http("200 OK", 100, "{\"cut\": \"off"),
        5 => ok(&format!("\"{}\"", "x".repeat(MAX_BYTES))),
        6 => filled(json!("nonsense")),
        7 => filled(json!(-1e308)),
        _ => filled(json!([{}, null])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_empty_fields_of_a_whole_request_are_filled() {
        let request = b"POST / HTTP/1.1\r\nContent-Length: 16\r\n\r\n{\"a\":1,\"b\":null}";
        assert!((0..request.len()).all(|length| body_of(&request[..length]).is_none()));
        assert!(garbage(6, body_of(request).expect("a body")).ends_with(br#"{"a":1,"b":"nonsense"}"#));
        assert_eq!(body_of(b"\x16\x03\x01"), Some(&[][..]));
    }
}
