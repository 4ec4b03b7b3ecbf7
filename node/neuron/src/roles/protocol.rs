//! The HTTP protocol of miners: `POST /forward` with one JSON object as the request and one as the response.
//!
//! ```text
//! ▶ {"task":"tour","netuid":1,"round":12,"timeout_ms":750,"challenge":[[3,7],[40,2],...]}
//! ◀ {"method":"two-opt","answer":[3,0,2,...]}
//! ◀ 4xx/5xx {"error":"no_permit","message":"..."}
//! ```
//!
//! The task defines the JSON of the challenge and of the answer. The field `method` names the miner's algorithm for
//! human readers, and does not affect scores.
//!
//! A validator signs its request ([`crate::btauth`]). A customer pays instead of signing. The miner answers the
//! customer's first request with an `Offer` and status 402. The customer then repeats the request with a `Payment`.
//! The headers and the fields of the offer are named as in the x402 payment protocol.

use super::{chain::Neuron, json_text::JsonText};
use crate::btauth::ErrorReply;
use axum::{
    Json,
    body::{Body, Bytes, to_bytes},
    http::{HeaderMap, Request, StatusCode, request},
    response::{IntoResponse, Response},
};
use base64::{Engine, prelude::BASE64_STANDARD};
use futures::StreamExt;
use hyper::{body::Incoming, client, server, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{
    error::Error,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    sync::Arc,
    time::Duration,
};
use taonet_api::connections::{
    Connection, ConnectionLimiter, Limits, RequestPermit, accept, connect, ipv6_listener,
};
use taonet_chain::{
    AccountId, Domain, Keypair, Signature, call::Voucher, encoding::expect_serialized,
    roles::payments::ChannelView,
};
use taonet_subnets::amount::Tao;
use tokio::{
    net::TcpListener,
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::timeout,
};
use tokio_stream::wrappers::ReceiverStream;

/// The maximum length of a built-in miner's request or answer: twice the largest challenge of its tasks.
pub(super) const MAX_BODY_BYTES: usize = 32 * 1024;
/// The name of a method is cut to this many characters.
const MAX_LABEL: usize = 24;

/// The maximum number of open connections: four for each of the 64 validators that a subnet can have by default. At
/// this limit, a new connection replaces the connection that has been idle longest.
pub(super) const MAX_CONNECTIONS: usize = 256;
/// The maximum number of connections from one address. The limit leaves room for several validators behind one address.
/// An attacker needs eight addresses to occupy all connections.
const MAX_CONNECTIONS_PER_ADDRESS: usize = 32;
/// The maximum length of the headers of a request.
const MAX_HEADER_BYTES: usize = 16 * 1024;
/// The time limit for receiving the headers of a request. Validators send their headers immediately.
const HEADER_TIME: Duration = Duration::from_secs(2);
/// How long a connection may stay open, even if it is in use. Validators open a new connection for every round.
pub(super) const CONNECTION_TIME: Duration = Duration::from_secs(15);
/// The longest time that a built-in miner may work on one answer.
pub(super) const MAX_WORK_TIME: Duration = Duration::from_secs(10);

/// The same for an author's miner, if the validator waits that long.
pub(super) const MAX_OWN_WORK_TIME: Duration = Duration::from_secs(600);
/// The room for the other fields around a challenge or an answer.
pub(super) const ENVELOPE_BYTES: usize = 1024;

/// The path for questions.
pub(super) const FORWARD: &str = "/forward";
/// The header with a [`Payment`].
pub(super) const PAYMENT: &str = "payment-signature";
/// The header with a [`Receipt`].
pub(super) const RECEIPT: &str = "payment-response";

/// A request with its whole body.
pub type HttpRequest = Request<Bytes>;

/// The body of a request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Question {
    /// The name of the task, so that a miner that works on another task can refuse the question.
    pub(super) task: String,
    pub(super) netuid: u16,
    /// The validator's round; 0 for a customer.
    #[serde(default)]
    pub(super) round: u64,
    /// How long the sender waits. A slow miner can use this value to send a partial answer in time.
    pub(super) timeout_ms: Option<u64>,
    /// The account of a customer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) payer: Option<AccountId>,
    #[serde(default)]
    pub(super) challenge: JsonText,
}

impl Question {
    pub(super) fn new(task: &str, netuid: u16, challenge: &str, time: Duration) -> Question {
        let challenge = challenge.parse().unwrap_or_default();
        let timeout_ms = time.as_millis().try_into().ok();
        Question { task: task.to_owned(), netuid, round: 0, timeout_ms, payer: None, challenge }
    }

    pub(super) fn body(&self) -> String {
        expect_serialized(serde_json::to_string(self))
    }

    pub(super) fn timeout(&self) -> Duration {
        self.timeout_ms.map_or(MAX_WORK_TIME, Duration::from_millis).min(MAX_WORK_TIME)
    }
}

/// A miner's answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Reply {
    /// The name of the miner's algorithm, for human readers.
    #[serde(default)]
    pub(super) method: String,
    pub(super) answer: JsonText,
}

impl Reply {
    /// Parses the answer from a response. The error says why the response contains no answer.
    pub(super) fn read(response: &Response<Bytes>) -> Result<Reply, String> {
        if !response.status().is_success() {
            return Err(refusal(response));
        }
        serde_json::from_slice(response.body()).map_err(|error| format!("invalid answer: {error}"))
    }

    /// The method, shortened and without characters that a terminal could interpret.
    pub(super) fn label(&self) -> String {
        let harmless = |c: &char| c.is_ascii_alphanumeric() || "-_. ".contains(*c);
        self.method.chars().filter(harmless).take(MAX_LABEL).collect()
    }
}

/// Describes an error response, with the miner's message if it has one.
fn refusal(response: &Response<Bytes>) -> String {
    let message = serde_json::from_slice(response.body()).map(|error: ErrorReply| error.message);
    let message = message.unwrap_or_else(|_| "no reason given".into());
    format!("refused with status {}: {message}", response.status().as_u16())
}

/// The price of an answer, and the last voucher that the miner received from this payer. A voucher is the signed total
/// of all payments through a payment channel.
pub(super) struct Offer {
    pub(super) price: Tao,
    pub(super) last: Option<Voucher>,
}

impl Offer {
    /// The response with status 402 that asks for payment. Its arguments are the fields of an offer.
    pub(super) fn response(view: &ChannelView, (price, last): (Tao, Option<Voucher>), why: &str) -> Response {
        let terms = json!({
            "scheme": "batch-settlement",
            "network": format!("taonet:{}", view.genesis.short()),
            "asset": "RAO",
            "amount": price.units().to_string(),
            "payTo": view.channel.payee,
            "extra": { "voucher": last },
        });

        let body = json!({ "error": "payment_required", "message": why, "accepts": [terms] });
        (StatusCode::PAYMENT_REQUIRED, Json(body)).into_response()
    }

    pub(super) fn read(response: &Response<Bytes>) -> Result<Offer, String> {
        let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let terms = &body["accepts"][0];
        let price =
            terms["amount"].as_str().and_then(|rao| rao.parse().ok()).ok_or_else(|| refusal(response))?;
        Ok(Offer { price: Tao::new(price), last: Voucher::deserialize(&terms["extra"]["voucher"]).ok() })
    }
}

/// The payment for one request.
#[derive(Serialize, Deserialize)]
pub(super) struct Payment {
    pub(super) voucher: Voucher,
    /// A block height at which the payment channel holds enough TAO to cover the voucher.
    pub(super) height: u64,
}

/// A miner's signature that covers both a voucher and the reply that the voucher paid for.
#[derive(Serialize, Deserialize)]
pub(super) struct Receipt {
    pub(super) signature: Signature,
}

impl Receipt {
    pub(super) fn sign(miner: &Keypair, voucher: &Voucher, body: &[u8]) -> Receipt {
        Receipt { signature: miner.sign(Domain::ANSWER, &[&voucher.signature.0, body].concat()) }
    }

    pub(super) fn verifies(&self, miner: &AccountId, voucher: &Voucher, body: &[u8]) -> bool {
        miner.verify(Domain::ANSWER, &[&voucher.signature.0, body].concat(), &self.signature)
    }
}

/// The value of a payment header: JSON in base64.
pub(super) fn encode_header(value: &impl Serialize) -> String {
    BASE64_STANDARD.encode(json!(value).to_string())
}

pub(super) fn read_header<T: DeserializeOwned>(headers: &HeaderMap, name: &str) -> Option<T> {
    serde_json::from_slice(&BASE64_STANDARD.decode(headers.get(name)?).ok()?).ok()
}

/// A request, and where its response goes.
pub(super) type Job = (HttpRequest, oneshot::Sender<Response>);

/// Serves HTTP forever. Each connection carries one request, and is closed after `time` at the latest. `handle` runs in
/// the task of the caller, and is cancelled when the client disconnects.
pub async fn serve(listener: &TcpListener, time: Duration, handle: impl AsyncFn(HttpRequest) -> Response) {
    serve_up_to(MAX_BODY_BYTES, listener, time, handle).await;
}

/// Like [`serve`], for requests of up to `max_bytes`.
pub(super) async fn serve_up_to(
    max_bytes: usize,
    listener: &TcpListener,
    time: Duration,
    handle: impl AsyncFn(HttpRequest) -> Response,
) {
    // Each connection runs in a task of its own, and passes its request to this task through the channel.
    let (jobs, received) = mpsc::channel::<Job>(MAX_CONNECTIONS);
    let ipv6 = ipv6_listener(listener).await;
    tokio::join!(respond(received, handle), receive(listener, ipv6, time, max_bytes, jobs));
}

/// Handles jobs concurrently, each for as long as its sender waits.
pub(super) async fn respond(jobs: mpsc::Receiver<Job>, handle: impl AsyncFn(HttpRequest) -> Response) {
    ReceiverStream::new(jobs)
        .for_each_concurrent(MAX_CONNECTIONS, async |(request, mut reply)| {
            tokio::select! {
                response = handle(request) => drop(reply.send(response)),
                () = reply.closed() => (),
            }
        })
        .await;
}

/// Protects the connection of a request. While the returned permit exists, the server does not close this connection to
/// make room for a new one. Anybody can connect to a miner, so call this only for authenticated or paid requests.
pub fn protect(request: &HttpRequest) -> Option<RequestPermit> {
    request.extensions().get::<Arc<Connection>>().and_then(Connection::begin_request)
}

/// Accepts connections forever, and sends their requests to `jobs`.
pub(super) async fn receive(
    listener: &TcpListener,
    ipv6: Option<TcpListener>,
    time: Duration,
    max_bytes: usize,
    jobs: mpsc::Sender<Job>,
) {
    let limiter = ConnectionLimiter::new(Limits {
        connections: MAX_CONNECTIONS,
        connections_per_address: MAX_CONNECTIONS_PER_ADDRESS,
        requests_per_address: MAX_CONNECTIONS_PER_ADDRESS,
        // Answers are short, so unread bytes need no limit.
        unread_bytes: usize::MAX,
        unread_bytes_per_address: usize::MAX,
    });

    // Serve one request on each connection.
    accept((listener, ipv6), &limiter, &mut JoinSet::new(), &|stream, connection| {
        let jobs = jobs.clone();
        let service =
            service_fn(move |request| submit(request, max_bytes, Arc::clone(&connection), jobs.clone()));
        Box::pin(async move {
            let mut http = server::conn::http1::Builder::new();
            http.timer(TokioTimer::new()).header_read_timeout(HEADER_TIME);
            http.max_buf_size(MAX_HEADER_BYTES).keep_alive(false);
            if let Ok(Err(error)) = timeout(time, http.serve_connection(TokioIo::new(stream), service)).await
            {
                tracing::debug!("a connection failed: {error}");
            }
        })
    })
    .await;
}

/// Reads the body of a request, queues the request as a job, and waits for the response.
async fn submit(
    request: Request<Incoming>,
    max_bytes: usize,
    connection: Arc<Connection>,
    jobs: mpsc::Sender<Job>,
) -> Result<Response, oneshot::error::RecvError> {
    let (mut head, body) = request.into_parts();
    head.extensions.insert(connection);

    let Ok(body) = to_bytes(Body::new(body), max_bytes).await else {
        let message = format!("the request is too large; send at most {max_bytes} bytes");
        return Ok(ErrorReply::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", message).into_response());
    };

    let (reply, response) = oneshot::channel();
    // If the server has stopped, this drops `reply`, which ends the connection.
    let _ = jobs.send((Request::from_parts(head, body), reply)).await;
    response.await
}

/// Why a request has no usable response.
#[derive(Debug, thiserror::Error)]
pub(super) enum NoResponse {
    #[error("no answer in time")]
    TooSlow,
    #[error("the answer is longer than {0} bytes")]
    TooLarge(usize),
    #[error("the question is longer than {0} bytes")]
    QuestionTooLarge(usize),
    #[error("{0}")]
    Other(String),
}

impl From<NoResponse> for String {
    fn from(error: NoResponse) -> String {
        error.to_string()
    }
}

/// Sends a question to a miner, whose response may have `longest` bytes.
pub(super) async fn post(
    miner: &Neuron,
    headers: Vec<(&'static str, String)>,
    body: &str,
    time: Duration,
    longest: usize,
) -> Result<Response<Bytes>, NoResponse> {
    let axon = miner.axon.ok_or_else(|| NoResponse::Other("the miner has no address".into()))?;
    let mut request = Request::post(format!("http://{axon}{FORWARD}"));
    for (name, value) in headers {
        request = request.header(name, value);
    }
    exchange(request, Body::from(body.to_owned()), time, longest).await
}

/// Sends JSON to the URL of `request` on a new connection. The response may have `longest` bytes.
pub(super) async fn exchange(
    request: request::Builder,
    body: Body,
    time: Duration,
    longest: usize,
) -> Result<Response<Bytes>, NoResponse> {
    let exchange = async {
        let url = request.uri_ref().ok_or("invalid URL or header")?.clone();
        let target = url.path_and_query().ok_or("invalid URL")?.as_str();
        let request = request.uri(target).header("host", url.authority().ok_or("invalid URL")?.as_str());

        let stream = connect(&url, url.scheme_str() == Some("https")).await?;
        let (mut sender, connection) = client::conn::http1::handshake(TokioIo::new(stream)).await?;
        // Dropping the set closes the connection.
        let mut driver = JoinSet::new();
        driver.spawn(connection);

        let request = request.header("content-type", "application/json").body(body)?;
        let (head, body) = sender.send_request(request).await?.into_parts();

        let mut parts = Body::new(body).into_data_stream();
        let mut body = Vec::new();
        while let Some(part) = parts.next().await {
            body.extend_from_slice(&part.map_err(|_| "the answer was cut off")?);
            if body.len() > longest {
                return Ok(Err(NoResponse::TooLarge(longest)));
            }
        }
        Ok(Ok(Response::from_parts(head, body.into())))
    };

    let result = timeout(time, exchange).await.map_err(|_| NoResponse::TooSlow)?;
    result.map_err(|error: Box<dyn Error + Send + Sync>| NoResponse::Other(root_cause(&*error)))?
}

/// The innermost cause of an error, which is usually the most informative.
fn root_cause(error: &dyn Error) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}

/// Whether the address of a miner may be used. Development networks allow any address that is not link-local. Other
/// networks allow only globally reachable addresses.
pub fn may_connect(miner: &Neuron, is_dev: bool) -> bool {
    miner.axon.is_some_and(|axon| if is_dev { !is_link_local(axon.ip()) } else { is_global(axon.ip()) })
}

/// Whether an address is link-local, as the metadata service of a cloud provider is, or embeds one that is.
fn is_link_local(address: IpAddr) -> bool {
    let address = match address {
        IpAddr::V4(address) => return address.is_link_local(),
        IpAddr::V6(address) => address,
    };

    match address.segments() {
        // These forms embed an IPv4 address: compatible and mapped, translated, NAT64, and 6to4.
        [0, 0, 0, 0, 0, 0 | 0xffff, high, low]
        | [0, 0, 0, 0, 0xffff, 0, high, low]
        | [0x64, 0xff9b, .., high, low]
        | [0x2002, high, low, ..] => {
            Ipv4Addr::from_bits(u32::from(high) << 16 | u32::from(low)).is_link_local()
        }
        _ => address.is_unicast_link_local(),
    }
}

/// Whether an address is globally reachable, according to the IANA registries of special-purpose addresses.
///
/// This check prevents server-side request forgery. A neuron can publish any address. A malicious neuron could direct a
/// validator to the validator's own private network, or to the metadata service of a cloud provider.
fn is_global(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => is_global_v4(address),
        IpAddr::V6(address) => is_global_v6(address),
    }
}

fn is_global_v4(address: Ipv4Addr) -> bool {
    let special = address.is_private()
        || address.is_loopback()
        || address.is_link_local()
        || address.is_documentation()
        || address.is_multicast();
    !special
        && match address.octets() {
            // These ranges are reserved for "this network", carrier-grade NAT, protocol assignments, and benchmarks.
            [0, ..] | [100, 64..=127, ..] | [192, 0, 0, _] | [198, 18..=19, ..] => false,
            [first, ..] => first < 240,
        }
}

fn is_global_v6(address: Ipv6Addr) -> bool {
    match address.segments() {
        // These ranges are reserved for protocol assignments, documentation, and embedded IPv4 addresses (6to4).
        [0x2001, 0..=0x1ff, ..] | [0x2001, 0xdb8, ..] | [0x2002, ..] | [0x3fff, 0..=0xfff, ..] => false,
        [first, ..] => (0x2000..0x4000).contains(&first),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_short_and_harmless() {
        let label = |method: &str| Reply { method: method.into(), answer: JsonText::default() }.label();
        assert_eq!(label("two-opt"), "two-opt");
        assert_eq!(label("\u{1b}[2J<b>or\n-opt</b>"), "2Jbor-optb");
        assert_eq!(label(&"x".repeat(100)).len(), MAX_LABEL);
    }

    /// Damaged questions and answers are parsed or refused, and labels stay short and harmless.
    #[test]
    fn fuzzed_questions_and_answers_are_read_or_refused() {
        use fuzzing::{damaged_text, fuzz};
        use taonet_subnets::neurons::{beliefs::Beliefs, task::Task, tour::Tour};
        let good = [
            r#"{"task":"tour","netuid":1,"round":12,"challenge":[[3,7],[40,2],[9,9]]}"#.to_owned(),
            r#"{"method":"two-opt","answer":[3,0,2,1]}"#.to_owned(),
            r#"{"method":"sides","answer":[{"head":0.97,"life":3e-2}]}"#.to_owned(),
            r#"{"error":"no_permit","message":"ask another"}"#.to_owned(),
        ];
        let words = ["[", "[[[[[[[[", "]", "{", "1e400", "-0", "null", "\\ud800", "\"", "[1,2]"];
        fuzz(5_000, |random| {
            let text = damaged_text(random, &good, &words);
            if let Ok(question) = serde_json::from_str::<Question>(&text)
                && let Ok(challenge) = Tour::read_challenge(question.challenge.as_str())
            {
                let written = Tour::write_challenge(&challenge);
                assert_eq!(Tour::read_challenge(&written).ok(), Some(challenge), "{text}");
            }
            if let Ok(reply) = serde_json::from_str::<Reply>(&text) {
                assert!(reply.label().len() <= MAX_LABEL && reply.label().is_ascii(), "{text}");
                if let Ok(beliefs) = Beliefs::read_answer(reply.answer.as_str()) {
                    assert_eq!(Beliefs::read_answer(&Beliefs::write_answer(&beliefs)), Ok(beliefs), "{text}");
                }
                if let Ok(answer) = Tour::read_answer(reply.answer.as_str()) {
                    assert_eq!(Tour::read_answer(&Tour::write_answer(&answer)).ok(), Some(answer), "{text}");
                }
            }
            let _ = serde_json::from_str::<ErrorReply>(&text);
        });
    }

    #[test]
    fn no_network_allows_link_local_addresses() {
        let allows = |ip: &str, is_dev| {
            let miner = Neuron {
                uid: 1,
                hotkey: taonet_chain::AccountId([1; 32]),
                permit: false,
                registered_at: 0,
                last_update: 0,
                incentive: 0,
                axon: Some(std::net::SocketAddr::new(ip.parse().expect("an address"), 8091)),
            };
            may_connect(&miner, is_dev)
        };

        for link_local in [
            "169.254.0.1",
            "169.254.255.255",
            "fe80::1",
            "febf::1",
            "::ffff:169.254.0.1",
            "::169.254.0.1",
            "::ffff:0:169.254.0.1",
            "64:ff9b::169.254.0.1",
            "2002:a9fe:1::",
        ] {
            assert!(!allows(link_local, true) && !allows(link_local, false), "{link_local}");
        }
        for private in ["127.0.0.1", "10.0.0.5", "192.168.1.1", "::1", "fd00::1", "::ffff:10.0.0.5"] {
            assert!(allows(private, true) && !allows(private, false), "{private}");
        }
        for public in ["169.253.255.255", "169.255.0.0", "2606:4700::a9fe:1"] {
            assert!(allows(public, true) && allows(public, false), "{public}");
        }
    }

    #[test]
    fn special_addresses_are_not_global() {
        let is_global = |text: &str| is_global(text.parse().expect("an address"));
        for special in [
            "0.0.0.0",
            "10.1.2.3",
            "100.64.0.1",
            "127.0.0.2",
            "169.254.169.254",
            "172.16.0.1",
            "192.0.0.1",
            "192.0.2.1",
            "192.168.1.1",
            "198.18.0.1",
            "224.0.0.1",
            "240.0.0.1",
            "255.255.255.255",
            "::",
            "::1",
            "::ffff:10.0.0.1",
            "64:ff9b::a00:1",
            "fe80::1",
            "fd00::1",
            "ff02::1",
            "2001:db8::1",
            "2002:a00:1::",
        ] {
            assert!(!is_global(special), "{special}");
        }
        for world in
            ["1.1.1.1", "100.128.0.1", "172.32.0.1", "192.0.1.1", "2606:4700::1111", "::ffff:8.8.8.8"]
        {
            assert!(is_global(world), "{world}");
        }
    }
}
