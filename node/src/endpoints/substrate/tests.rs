//! The port of a running node, over real connections. The runtime is a stand-in; `make test-sdk` uses the real one.

use super::{
    BlockState, Endpoint, Options, Runtime, params,
    server::{LIMITS, handle},
    session::Session,
    state::changes,
};
use crate::{
    Handle, NodeConfig, Settings,
    endpoints::ethereum,
    node::start,
    rpc::{Guard, MAX_ANSWER_BYTES, without_driver},
};
use axum::{body::to_bytes, extract::Request};
use futures::{SinkExt, StreamExt};
use fuzzing::{Random, damaged, damaged_text, fuzz};
use serde_json::{Value, json};
use std::{fs, net::SocketAddr, os::unix::fs::PermissionsExt, sync::Arc};
use taonet_api::ApiError;
use taonet_chain::{
    DevOptions, Genesis, Keypair, extrinsic::codec::Encode, memory::MemoryChain, params::runtimes,
};
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_tungstenite::{WebSocketStream, client_async, tungstenite::Message};

/// A runtime in which every key has a value of 1,000 bytes, and every API but one returns its arguments.
struct Filled;

impl Runtime for Filled {
    fn metadata(&self, _: u32, _: u64) -> Option<Vec<u8>> {
        Some(vec![7; 100_000])
    }

    fn call(&self, _: &BlockState<'_>, method: &str, arguments: &[u8]) -> Result<Vec<u8>, ApiError> {
        let version = ("a", "b", [1u32; 3], vec![([7u8; 8], 2u32)], 1u32, 1u8);
        Ok(if method == "Core_version" { version.encode() } else { arguments.to_vec() })
    }

    fn value(&self, _: &BlockState<'_>, _: &[u8]) -> Option<Vec<u8>> {
        Some(vec![7; 1_000])
    }

    fn keys(&self, _: &BlockState<'_>, _: &[u8], _: Option<&[u8]>, _: usize) -> Vec<Vec<u8>> {
        Vec::new()
    }
}

const TOKEN: &str = "0123456789abcdef";
const JSON: &str = "host: 127.0.0.1\r\ncontent-type: application/json\r\n";
const NAME: &str = r#"{"jsonrpc":"2.0","id":1,"method":"system_name"}"#;

/// Starts a node whose endpoint has two ports.
async fn node(has_token: bool, allows_all_origins: bool) -> (TempDir, Handle, [SocketAddr; 2]) {
    node_of(dev_genesis(), has_token, allows_all_origins).await
}

fn dev_genesis() -> Genesis {
    Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() })
}

async fn node_of(
    genesis: Genesis,
    has_token: bool,
    allows_all_origins: bool,
) -> (TempDir, Handle, [SocketAddr; 2]) {
    let (folder, any) = (tempfile::tempdir().expect("a folder"), SocketAddr::from(([127, 0, 0, 1], 0)));
    let mut settings = Settings::default();
    settings.p2p.listen = vec![any.to_string()];
    (settings.rpc.address, settings.rpc.substrate) = (any, Some(any));
    settings.rpc.token = has_token.then(|| "token".into());
    let file = folder.path().join("token");
    fs::write(&file, TOKEN)
        .and_then(|()| fs::set_permissions(file, PermissionsExt::from_mode(0o600)))
        .expect("a file");
    let config = NodeConfig {
        dir: folder.path().into(),
        settings,
        genesis,
        key: Keypair::from_uri("//Bob").expect("a key"),
    };
    let options = Options { addresses: vec![any], allows_all_origins, ..Options::new(&Filled) };
    let node = start(config, Some(&options), crate::store::Syncs::On).await.expect("a node");
    let ports = node.substrate[..].try_into().expect("two ports");
    (folder, node, ports)
}

/// Sends bytes, and reads until the node closes the connection.
async fn exchange(port: SocketAddr, request: &[u8], is_whole: bool) -> String {
    let (mut stream, mut answer) = (TcpStream::connect(port).await.expect("connected"), Vec::new());
    // The node may refuse a request before it has read all of it.
    let _ = stream.write_all(request).await;
    if !is_whole {
        let _ = stream.shutdown().await;
    }
    let _ = stream.read_to_end(&mut answer).await;
    String::from_utf8_lossy_owned(answer)
}

fn request(line: &str, headers: &str, body: &str) -> Vec<u8> {
    format!("{line} HTTP/1.1\r\n{headers}connection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
        .into()
}

async fn http(port: SocketAddr, line: &str, headers: &str, body: &str) -> String {
    exchange(port, &request(line, headers, body), true).await
}

async fn post(port: SocketAddr, message: &str) -> Value {
    let answer = http(port, "POST /", JSON, message).await;
    serde_json::from_str(answer.split_once("\r\n\r\n").map_or("", |(_, body)| body)).expect(&answer)
}

fn message(method: &str, params: Value) -> String {
    json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string()
}

async fn websocket(port: SocketAddr, path: &str) -> Option<WebSocketStream<TcpStream>> {
    let stream = TcpStream::connect(port).await.expect("connected");
    client_async(format!("ws://{port}{path}"), stream).await.ok().map(|(socket, _)| socket)
}

async fn receive(socket: &mut WebSocketStream<TcpStream>) -> Value {
    let message = socket.next().await.expect("the connection is open").expect("a message");
    serde_json::from_slice(&message.into_data()).expect("JSON")
}

/// Sends a message and returns its answer, without the notifications before it.
async fn ask(socket: &mut WebSocketStream<TcpStream>, message: &str) -> Value {
    socket.send(Message::text(message)).await.expect("sent");
    loop {
        let answer = receive(socket).await;
        if answer.get("method").is_none() {
            return answer;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_port_serves_both_kinds_of_methods_in_both_ways() {
    let (_folder, node, ports) = node(false, false).await;
    let batch = format!("[{NAME},{}]", message("eth_chainId", json!([])));
    for port in ports {
        let mut socket = websocket(port, "/").await.expect("accepted");
        for answers in [post(port, &batch).await, ask(&mut socket, &batch).await] {
            assert_eq!([&answers[0]["result"], &answers[1]["result"]], ["taonet", "0x539"], "{answers}");
        }
        let id = ask(&mut socket, &message("eth_subscribe", json!(["newHeads"]))).await["result"].take();
        let news = receive(&mut socket).await;
        assert_eq!((&news["method"], &news["params"]["subscription"]), (&json!("eth_subscription"), &id));
        for existed in [true, false] {
            assert_eq!(ask(&mut socket, &message("eth_unsubscribe", json!([id]))).await["result"], existed);
        }
        assert_eq!(post(port, &message("chain_subscribeNewHeads", json!([]))).await["error"]["code"], -32603);
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_websocket_message_that_is_too_large_is_refused_with_the_limit() {
    let (_folder, _node, [port, _]) = node(false, false).await;
    let mut socket = websocket(port, "/").await.expect("connected");
    let padded = |bytes: usize| format!("{NAME}{}", " ".repeat(bytes - NAME.len()));
    assert!(ask(&mut socket, &padded(1 << 20)).await["result"].is_string());

    socket.send(Message::text(padded(16 << 20))).await.expect("sent");
    let Some(Ok(Message::Close(Some(frame)))) = socket.next().await else { panic!("no close frame") };
    assert_eq!(u16::from(frame.code), 1009);
    assert!(frame.reason.contains("exceeds 1048576 bytes"), "{frame}");
}

#[tokio::test(flavor = "multi_thread")]
async fn runtime_608_limits_the_keys_of_a_query_and_of_a_subscription() {
    let keys = |count: u16| json!([Vec::from_iter((0..count).map(|key| format!("0x{key:04x}")))]);

    for (number, is_limited) in [(495, false), (608, true)] {
        let runtime = runtimes::Runtime::up_to(number);
        let (_folder, node, [port, _]) = node_of(dev_genesis().with_runtime(runtime), false, false).await;

        for method in ["state_queryStorageAt", "state_subscribeStorage"] {
            for (count, is_refused) in [(1_000, false), (1_001, is_limited)] {
                let mut socket = websocket(port, "/").await.expect("accepted");
                let error = ask(&mut socket, &message(method, keys(count))).await["error"].take();

                if is_refused {
                    assert_eq!(error["code"], 4002, "{method}");
                    assert_eq!(error["message"], "count exceeds maximum value. value: 1001, max: 1000");
                } else {
                    assert_eq!(error, Value::Null, "{method} of {count} keys under {number}");
                }
            }
        }
        node.stop().await.expect("stopped");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_listed_method_exists() {
    let (_folder, node, [port, _]) = node(false, false).await;
    let mut socket = websocket(port, "/").await.expect("accepted");
    let listed = ask(&mut socket, &message("rpc_methods", json!([]))).await;
    let listed = listed["result"]["methods"].as_array().expect("a list");
    assert!(listed.contains(&json!("eth_chainId")) && listed.contains(&json!("swap_currentAlphaPrice")));
    for method in listed.iter().filter_map(Value::as_str) {
        assert_ne!(ask(&mut socket, &message(method, json!([]))).await["error"]["code"], -32601, "{method}");
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn http_needs_the_token_and_refuses_other_sites() {
    let (bearer, page) =
        (format!("{JSON}authorization: Bearer {TOKEN}\r\n"), format!("{JSON}origin: http://a.example\r\n"));
    let (local, foreign) =
        (format!("{JSON}origin: http://localhost:3000\r\n"), JSON.replace("127.0.0.1", "a.example"));
    let with_token = format!("POST /{TOKEN}");
    // The status on an open node, on one with a token, and on one that allows all origins.
    let table = [
        ("POST /", JSON, [200, 401, 200]),
        ("POST /", &bearer, [200, 200, 200]),
        (&with_token, JSON, [200, 200, 200]),
        ("POST /0123456789abcdeF", JSON, [200, 401, 200]),
        (&with_token, &page, [403, 403, 200]),
        (&with_token, &local, [200, 200, 200]),
        (&with_token, &foreign, [403, 200, 200]),
        ("OPTIONS /", &page, [403, 401, 200]),
        ("POST /", "host: localhost\r\ncontent-type: text/plain\r\n", [415, 401, 415]),
        ("GET /", JSON, [405, 401, 405]),
        ("GET /health", JSON, [200, 401, 200]),
    ];
    for (index, (has_token, allows_all)) in
        [(false, false), (true, false), (false, true)].into_iter().enumerate()
    {
        let (_folder, node, [_, port]) = node(has_token, allows_all).await;
        for (line, headers, expected) in table {
            let answer = http(port, line, headers, NAME).await;
            assert!(
                answer.starts_with(&format!("HTTP/1.1 {} ", expected[index])),
                "{line} {headers}: {answer}"
            );
            let may_read = expected[index] == 200 && headers.contains("origin");
            assert_eq!(answer.contains("access-control-allow-origin: http://"), may_read, "{answer}");
        }
        assert_eq!(websocket(port, "/").await.is_none(), has_token);
        assert!(websocket(port, &format!("/{TOKEN}")).await.is_some());
        node.stop().await.expect("stopped");
    }
}

fn endpoint() -> (TempDir, Arc<Endpoint>) {
    let (folder, context, reader) = without_driver();
    let shared = crate::rpc::Shared { context, reader };
    let ethereum = Arc::new(ethereum::Endpoint::new(shared.clone()));
    (folder, Arc::new(Endpoint::new(Options::new(&Filled), shared, ethereum, Vec::new())))
}

#[tokio::test]
async fn the_limits_of_an_address_hold_for_http() {
    let (_folder, endpoint) = endpoint();
    let admit = |host| endpoint.limiter.admit([192, 0, 2, host].into());
    let post = async |connection: &_, version, body: String| {
        let session = Session { endpoint: Arc::clone(&endpoint), connection: Arc::clone(connection) };
        let request = Request::post("/").version(version).header("content-type", "application/json");
        let response =
            handle(session, Guard::new(None, false), request.body(body.into()).expect("a request")).await;
        let status = response.status().as_u16();
        (
            status,
            String::from_utf8_lossy(&to_bytes(response.into_body(), usize::MAX).await.expect("a body"))
                .into_owned(),
        )
    };
    let all: Vec<_> = (0..100).map_while(|_| admit(1)).collect();
    assert_eq!(all.len(), LIMITS.connections_per_address);
    let (long, plain) = (|| message("state_getMetadata", json!([])), axum::http::Version::HTTP_11);
    let unread = all[0].count_bytes(vec![0; 2 * MAX_ANSWER_BYTES].into());
    assert!(post(&all[1], plain, long()).await.1.contains("unread answers"));
    assert!(post(&admit(2).expect("another share"), plain, long()).await.1.contains("0x0707"));
    drop(unread);
    assert!(post(&all[1], plain, long()).await.1.contains("0x0707"));
    assert_eq!(post(&all[1], plain, " ".repeat((1 << 20) + 1)).await.0, 413);
    assert_eq!(post(&all[1], axum::http::Version::HTTP_2, NAME.into()).await.0, 505, "one request at a time");
}

#[tokio::test]
async fn the_metadata_needs_a_reader_like_other_long_answers() {
    let ((_folder, endpoint), request) = (endpoint(), json!({ "method": "state_getMetadata" }));
    let params = params::Params::read(&request).expect("a method");
    assert!(endpoint.answer(&params).await.is_ok());
    endpoint.reader.close().await;
    assert!(endpoint.answer(&params).await.is_err());
}

#[test]
fn reading_ends_when_the_values_are_too_long_for_an_answer() {
    let chain = MemoryChain::new(&Genesis::dev(DevOptions::default())).expect("the preset builds");
    let (state, hash) = (&chain.state, chain.head.id);
    let state = BlockState { state, height: 0, hash, timestamp_ms: 0, slot_ms: 250, executed: &|| None };
    let at = super::blocks::At { state, events: &|_, _| None, earlier: &|_, _, _| None };
    let keys = vec![vec![1]; 15_000];
    assert!(changes(&Filled, &at, &keys[..100]).is_ok() && changes(&Filled, &at, &keys).is_err());
}

/// A request to any method, by position or by name. Its values are right for some parameter, or nonsense.
fn random_message(random: &mut Random, values: &[Value]) -> String {
    // The names of each method, and the names of its parameters.
    let substrate = params::methods().map(|method| {
        let names: Vec<_> = method.parameters.iter().copied().flat_map(params::Parameter::names).collect();
        (Vec::from_iter(method.names()), if names.is_empty() { vec![""] } else { names })
    });
    let ethereum = ethereum::METHODS.iter().map(|name| (vec![*name], vec!["a", "b"]));
    let methods: Vec<_> = substrate.chain(ethereum).collect();
    let mut below = |count: usize| random.below(count as u64) as usize;
    let (aliases, mut names) = methods[below(methods.len())].clone();
    names.push("startKey");
    let given = names[..below(names.len() + 1)].iter();
    let given: Vec<(String, Value)> =
        given.map(|name| (name.to_string(), values[below(values.len())].clone())).collect();
    let params = if below(2) == 0 {
        given.into_iter().collect()
    } else {
        given.into_iter().map(|(_, value)| value).collect()
    };
    message(aliases[below(aliases.len())], params)
}

#[test]
fn fuzzed_messages_and_http_requests_are_answered_or_refused() {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("a runtime");
    let (_folder, node, [port, _]) = runtime.block_on(node(false, false));
    let genesis = runtime.block_on(post(port, &message("chain_getBlockHash", json!([0]))))["result"].take();
    let account = Keypair::from_uri("//Bob").expect("a key").account().to_string();
    let values = json!([
        null,
        0,
        1,
        65_536,
        u64::MAX,
        -1,
        0.5,
        true,
        "",
        "0x",
        "0x00",
        "0x0",
        "\u{202e}",
        "latest",
        "newHeads",
        genesis,
        account,
        [],
        [0, 1],
        ["0x00"],
        vec![7; 32],
        {},
        [[null]],
        "x".repeat(5_000)
    ]);
    let values = values.as_array().expect("a list");
    fuzz(300, |random| {
        let good = random_message(random, values);
        let text = damaged_text(random, std::slice::from_ref(&good), &["null", "[", "{", "\"params\"", ","]);
        let bytes = damaged(
            random,
            &[request("POST /", JSON, &good), request("GET /", "upgrade: websocket\r\n", "")],
        );
        // A panic of the node closes the connection without an answer.
        runtime.block_on(async {
            let mut socket = websocket(port, "/").await.expect("accepted");
            for answer in
                [ask(&mut socket, &good).await, ask(&mut socket, &text).await, post(port, &good).await]
            {
                let error = answer["error"].to_string();
                assert!(error.len() < 1_000 && !error.contains("Broken"), "{good}: {error}");
                assert!(
                    answer.is_array() || answer["error"]["code"].is_i64() || answer.get("result").is_some()
                );
            }
            assert_eq!(ask(&mut socket, NAME).await["result"], "taonet", "{good}");
            exchange(port, &bytes, false).await;
        });
    });
    runtime.block_on(async {
        let client = node.client().expect("a client");
        let height = client.status().await.expect("a status").height;
        client.wait_for_height(height + 1).await.expect("another block");
        node.stop().await.expect("stopped");
    });
}
