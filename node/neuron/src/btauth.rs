//! `btauth/1`: authentication of HTTP requests by signature (keys-and-axons.md section 2). The signature covers the
//! sender, the receiver, the body and the time.
//!
//! Rules:
//! 1. The signed text has eight lines, joined by `\n`: `btauth/1`, the scheme, the HTTP method in upper case, the
//!    request target as sent, SHA-256 of the raw body in lower-case hex, the nonce, the sender, and the receiver or
//!    `-`.
//! 2. The nonce is the time in nanoseconds since the Unix epoch. Every request needs a new nonce, even if it is a
//!    retry.
//! 3. The proof travels in six `X-Bittensor-…` headers ([`header`]). If the headers name no scheme, the scheme is
//!    `sr25519`, which the official SDK uses. taonet signs with `ed25519`, always names that scheme, and accepts both
//!    schemes.
//! 4. The receiver makes its checks in a fixed order, and each failure has its own [`ErrorReply`]; see
//!    [`Verifier::verify`].
//!
//! ```
//! use taonet_chain::Keypair;
//! use taonet_neuron::btauth::{Request, Verifier};
//!
//! let (alice, bob) = (Keypair::from_seed([1; 32]), Keypair::from_seed([2; 32]));
//! let request = Request { method: "POST", target: "/forward", body: b"{}" };
//! let now = 1_790_345_409_716_418_794;
//! let headers = request.sign(&alice, Some(bob.account()), now);
//!
//! let mut verifier = Verifier::new(bob.account());
//! let header = |name: &str| headers.iter().find(|(n, _)| *n == name).map(|(_, value)| value.as_str());
//! assert_eq!(verifier.verify(&request, header, now), Ok(alice.account()));
//! assert!(verifier.verify(&request, header, now).is_err(), "the same request again is a replay");
//! ```

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse, Response},
};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::SystemTime,
};
use taonet_chain::{AccountId, Keypair, Signature};

/// The names of the headers.
pub mod header {
    /// The version of this protocol: `1`.
    pub const VERSION: &str = "X-Bittensor-Version";
    /// The sender's hotkey, SS58.
    pub const HOTKEY: &str = "X-Bittensor-Hotkey";
    /// The nonce, decimal.
    pub const NONCE: &str = "X-Bittensor-Nonce";
    /// `0x` and 128 hex digits.
    pub const SIGNATURE: &str = "X-Bittensor-Signature";
    /// The signature scheme; absent means `sr25519`.
    pub const CRYPTO: &str = "X-Bittensor-Crypto";
    /// The receiver's hotkey, SS58; absent if the request may go to any receiver.
    pub const RECEIVER: &str = "X-Bittensor-Receiver";
}

/// The value of the header [`header::VERSION`].
const VERSION: &str = "1";

/// The scheme with which taonet signs.
const ED25519: &str = "ed25519";

/// The scheme of the official SDK.
const SR25519: &str = "sr25519";

/// The signed part of an HTTP request, besides sender, receiver and nonce.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// The method; it is signed in upper case.
    pub method: &'a str,
    /// The request target as sent: path and `?query`.
    pub target: &'a str,
    /// The raw body.
    pub body: &'a [u8],
}

impl Request<'_> {
    /// The headers that authenticate this request. `nonce` is the time in nanoseconds since the Unix epoch.
    pub fn sign(
        &self,
        key: &Keypair,
        receiver: Option<AccountId>,
        nonce: u64,
    ) -> Vec<(&'static str, String)> {
        let sender = key.account();
        let signature = key.sign_raw(self.payload(ED25519, sender, receiver, nonce).as_bytes());

        let mut headers = vec![
            (header::VERSION, VERSION.to_owned()),
            (header::HOTKEY, sender.to_string()),
            (header::NONCE, nonce.to_string()),
            (header::SIGNATURE, format!("0x{}", hex::encode(signature.0))),
            (header::CRYPTO, ED25519.to_owned()),
        ];
        headers.extend(receiver.map(|receiver| (header::RECEIVER, receiver.to_string())));
        headers
    }

    /// The signed text.
    pub fn payload(
        &self,
        scheme: &str,
        sender: AccountId,
        receiver: Option<AccountId>,
        nonce: u64,
    ) -> String {
        let method = self.method.to_ascii_uppercase();
        let body = hex::encode(Sha256::digest(self.body));
        let receiver = receiver.map_or_else(|| "-".to_owned(), |receiver| receiver.to_string());
        format!("btauth/1\n{scheme}\n{method}\n{}\n{body}\n{nonce}\n{sender}\n{receiver}", self.target)
    }
}

/// The time in nanoseconds since the Unix epoch: the nonce of signed requests.
pub(crate) fn now_ns() -> u64 {
    let since_epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since_epoch.as_nanos()).unwrap_or(u64::MAX)
}

/// How old a request may be: ten seconds.
pub const MAX_AGE_NS: u64 = 10_000_000_000;

/// How far ahead the sender's clock may be: two seconds.
pub const MAX_AHEAD_NS: u64 = 2_000_000_000;

/// Why a miner does not answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorReply {
    /// The HTTP status: 401 if the sender is not authenticated, 403 if it may not ask, other 4xx for a bad question.
    #[serde(skip)]
    pub status: StatusCode,
    /// A stable name for programs.
    #[serde(rename = "error")]
    pub name: String,
    /// What is wrong, and what to do about it.
    pub message: String,
}

impl ErrorReply {
    pub(crate) fn new(status: StatusCode, name: &str, message: impl ToString) -> ErrorReply {
        ErrorReply { status, name: name.into(), message: message.to_string() }
    }
}

impl IntoResponse for ErrorReply {
    fn into_response(self) -> Response {
        (self.status, Json(self)).into_response()
    }
}

/// Authenticates requests for one receiver. To detect replays, it remembers each request until the nonce is too old.
#[derive(Debug)]
pub struct Verifier {
    own_hotkey: AccountId,
    accepts_unbound: bool,
    seen: ReplayMemory,
}

impl Verifier {
    /// A verifier for requests to `own_hotkey`.
    pub fn new(own_hotkey: AccountId) -> Verifier {
        Verifier { own_hotkey, accepts_unbound: false, seen: ReplayMemory::default() }
    }

    /// Also accepts requests without a receiver. Whoever receives such a request can replay it to other servers.
    pub fn accept_unbound(self) -> Verifier {
        Verifier { accepts_unbound: true, ..self }
    }

    /// Refuses requests that were signed before `now`, in nanoseconds since the Unix epoch. Use this after a restart,
    /// when the receiver no longer knows which requests it has accepted.
    pub fn starting_at(mut self, now: u64) -> Verifier {
        self.seen.known_from = now;
        self
    }

    /// Returns the sender of a request. `header` looks up a header by its name. `now` is the time in nanoseconds since
    /// the Unix epoch.
    ///
    /// The checks follow the order of keys-and-axons.md section 2. First, the headers must be present and well formed.
    /// Then the receiver, the age of the nonce and the signature are checked. Last, the request must not be a replay.
    ///
    /// A request is remembered only if it passes all checks, so that unauthenticated requests cannot fill the memory.
    pub fn verify<'h>(
        &mut self,
        request: &Request<'_>,
        header: impl Fn(&'static str) -> Option<&'h str>,
        now: u64,
    ) -> Result<AccountId, ErrorReply> {
        self.verify_of(request, header, now, |_| true)
    }

    /// Like [`Verifier::verify`], but remembers a request only if `known` returns `true` for its sender. This keeps an
    /// attacker from filling the memory with requests from newly generated keys. The caller must refuse unknown senders
    /// itself.
    pub fn verify_of<'h>(
        &mut self,
        request: &Request<'_>,
        header: impl Fn(&'static str) -> Option<&'h str>,
        now: u64,
        known: impl FnOnce(&AccountId) -> bool,
    ) -> Result<AccountId, ErrorReply> {
        let proof = Proof::read(header)?;
        self.check_receiver(proof.receiver)?;
        check_age(proof.nonce, now)?;
        proof.check_signature(request)?;

        if known(&proof.sender) {
            self.seen.remember(proof.nonce, proof.sender, now.saturating_sub(MAX_AGE_NS))?;
        }
        Ok(proof.sender)
    }

    /// Checks the receiver and the rate of a request that needs no signature, because it comes from this process.
    pub(crate) fn admit_unsigned(
        &mut self,
        sender: AccountId,
        receiver: AccountId,
    ) -> Result<AccountId, ErrorReply> {
        self.check_receiver(Some(receiver))?;

        // The clock may show the same time twice, which is no replay.
        let unused = self.seen.seen.last().map_or(0, |(nonce, _)| nonce.saturating_add(1));
        let now = now_ns();
        self.seen.remember(now.max(unused), sender, now.saturating_sub(MAX_AGE_NS))?;
        Ok(sender)
    }

    fn check_receiver(&self, receiver: Option<AccountId>) -> Result<(), ErrorReply> {
        match receiver {
            Some(receiver) if receiver == self.own_hotkey => Ok(()),
            Some(receiver) => {
                let message = format!(
                    "the request is for {receiver}, not for this server; look up the server's hotkey in the metagraph"
                );
                Err(unauthorized("other_receiver", message))
            }
            None if self.accepts_unbound => Ok(()),
            None => {
                let message = "the request is not bound to a receiver; set X-Bittensor-Receiver to this \
                    server's hotkey and sign the request again";
                Err(unauthorized("unbound_request", message))
            }
        }
    }
}

fn unauthorized(name: &str, message: impl ToString) -> ErrorReply {
    ErrorReply::new(StatusCode::UNAUTHORIZED, name, message)
}

fn missing(header: &str) -> ErrorReply {
    unauthorized("missing_header", format!("the header {header} is missing; sign the request with btauth/1"))
}

fn malformed(header: &str, form: &str) -> ErrorReply {
    unauthorized("malformed_header", format!("the header {header} is malformed; it must be {form}"))
}

fn check_age(nonce: u64, now: u64) -> Result<(), ErrorReply> {
    let age = now.saturating_sub(nonce);
    let ahead = nonce.saturating_sub(now);
    if age > MAX_AGE_NS {
        let ms = age / 1_000_000;
        let message = format!(
            "the nonce is {ms} ms old, but the limit is 10 s; sign each request with a new nonce and check the clock"
        );
        Err(unauthorized("stale_nonce", message))
    } else if ahead > MAX_AHEAD_NS {
        let ms = ahead / 1_000_000;
        Err(unauthorized(
            "early_nonce",
            format!("the nonce is {ms} ms in the future, but the limit is 2 s; check the clock"),
        ))
    } else {
        Ok(())
    }
}

/// The parsed headers of a request.
struct Proof {
    sender: AccountId,
    receiver: Option<AccountId>,
    nonce: u64,
    scheme: &'static str,
    signature: Signature,
}

impl Proof {
    fn read<'h>(header: impl Fn(&'static str) -> Option<&'h str>) -> Result<Proof, ErrorReply> {
        let present = |name| header(name).ok_or_else(|| missing(name));
        if present(header::VERSION)? != VERSION {
            return Err(malformed(header::VERSION, "1"));
        }

        Ok(Proof {
            sender: account(header::HOTKEY, present(header::HOTKEY)?)?,
            nonce: nonce(present(header::NONCE)?)?,
            signature: signature(present(header::SIGNATURE)?)?,
            scheme: match header(header::CRYPTO) {
                Some(ED25519) => ED25519,
                Some(SR25519) | None => SR25519,
                Some(_) => return Err(malformed(header::CRYPTO, "ed25519 or sr25519")),
            },
            receiver: header(header::RECEIVER).map(|text| account(header::RECEIVER, text)).transpose()?,
        })
    }

    fn check_signature(&self, request: &Request<'_>) -> Result<(), ErrorReply> {
        let payload = request.payload(self.scheme, self.sender, self.receiver, self.nonce);
        let verify = if self.scheme == ED25519 { AccountId::verify_raw } else { AccountId::verify_sr25519 };
        let message = "the signature does not match; sign exactly the method, target and body that are sent";

        if verify(&self.sender, payload.as_bytes(), &self.signature) {
            Ok(())
        } else {
            Err(unauthorized("bad_signature", message))
        }
    }
}

fn account(name: &'static str, text: &str) -> Result<AccountId, ErrorReply> {
    text.parse().map_err(|_| malformed(name, "an SS58 address with prefix 42"))
}

/// Parses a nonce, which must have the form that is signed: digits without leading zeros.
fn nonce(text: &str) -> Result<u64, ErrorReply> {
    let form = || malformed(header::NONCE, "a Unix timestamp in nanoseconds, as a decimal integer");
    text.parse().ok().filter(|nonce: &u64| nonce.to_string() == text).ok_or_else(form)
}

fn signature(text: &str) -> Result<Signature, ErrorReply> {
    let form = || malformed(header::SIGNATURE, "0x and 128 hex digits");
    let mut bytes = [0; 64];
    let digits = text.strip_prefix("0x").ok_or_else(form)?;
    hex::decode_to_slice(digits, &mut bytes).map_err(|_| form())?;
    Ok(Signature(bytes))
}

/// The maximum number of remembered requests; a full memory takes 3 MB. A nonce is accepted for up to twelve seconds,
/// so the limit allows about five thousand requests per second. At this limit new requests are refused, because
/// forgetting old requests would allow replays.
pub const MAX_REMEMBERED: usize = 1 << 16;

/// The maximum number of remembered requests of one sender: 1/64 of the total, because a subnet has at most 64
/// validators by default. This is plenty, because a validator sends a miner only a few requests per block.
const MAX_PER_SENDER: usize = MAX_REMEMBERED / 64;

/// The longest time for which the verifier refuses all requests after the clock was set back. The refusals happen
/// because new nonces are then below [`ReplayMemory::known_from`]. If the refusals would last longer, the verifier
/// accepts requests again at once. Answering a request twice is better than answering none for hours.
const MAX_REFUSAL_NS: u64 = 60_000_000_000;

/// The accepted requests whose nonces are not yet too old, the oldest first.
#[derive(Debug, Default)]
struct ReplayMemory {
    seen: BTreeSet<(u64, AccountId)>,
    /// The number of requests by sender.
    counts: BTreeMap<AccountId, usize>,
    /// Nonces below this value are refused, because the verifier no longer knows whether it has seen them. This matters
    /// after a restart, or if the clock was set back.
    known_from: u64,
}

impl ReplayMemory {
    /// Remembers a request. Forgets the requests older than `oldest`, because `check_age` refuses them anyway.
    fn remember(&mut self, nonce: u64, sender: AccountId, oldest: u64) -> Result<(), ErrorReply> {
        self.forget(oldest);

        // If the clock was set back so far that all requests would be refused for a long time, accept them again
        // now.
        let now = oldest.saturating_add(MAX_AGE_NS);
        if self.known_from > now.saturating_add(MAX_REFUSAL_NS) {
            self.known_from = now;
        }

        if nonce < self.known_from || self.seen.contains(&(nonce, sender)) {
            let message = "this request may have been received before; sign each retry with a fresh nonce";
            return Err(unauthorized("replayed_request", message));
        }

        let of_sender = self.counts.get(&sender).copied().unwrap_or(0);
        if self.seen.len() >= MAX_REMEMBERED || of_sender >= MAX_PER_SENDER {
            let message = "too many requests in the last few seconds; try again shortly";
            return Err(ErrorReply::new(StatusCode::SERVICE_UNAVAILABLE, "overloaded", message));
        }

        self.seen.insert((nonce, sender));
        self.counts.insert(sender, of_sender + 1);
        Ok(())
    }

    /// Forgets the requests whose nonces are below `oldest`.
    fn forget(&mut self, oldest: u64) {
        while let Some(&(nonce, sender)) = self.seen.first().filter(|(nonce, _)| *nonce < oldest) {
            self.known_from = self.known_from.max(nonce.saturating_add(1));
            self.seen.remove(&(nonce, sender));
            match self.counts.get_mut(&sender) {
                Some(count) if *count > 1 => *count -= 1,
                _ => {
                    self.counts.remove(&sender);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
