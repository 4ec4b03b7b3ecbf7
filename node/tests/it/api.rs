//! Tests of the API: answers, errors, streams, and the requests that only development networks accept. They also cover
//! access control (the token, TLS and web pages) and many concurrent requests.

use crate::{Fixture, key, status, transfer};
use std::{
    fs,
    io::{Read, Write},
    net::{SocketAddr, TcpStream},
    os::unix::fs::PermissionsExt,
    time::Duration,
};
use taonet_api::{
    ApiError, Client,
    client::Access,
    proto::{
        Account, Epochs, GetAccountRequest, GetBlockRequest, LinkCondition, LinkConditions,
        MakeCheckpointRequest, Production, ReadStateRequest, RevertRequest, SetProductionRequest,
        SubmitTransactionRequest, WatchEventsRequest, chain_client::ChainClient,
        development_client::DevelopmentClient, get_block_request, links_client::LinksClient,
        mine_request::Until,
    },
};
use taonet_chain::{AccountId, Call, Code, Genesis, Inner, params::Param};
use taonet_node::{Error, Handle, NodeConfig, config::TlsSettings, spawn};
use taonet_subnets::amount::Tao;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tonic::transport::Endpoint;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};
use tonic_reflection::pb::v1::{
    ServerReflectionRequest, server_reflection_client::ServerReflectionClient,
    server_reflection_request::MessageRequest, server_reflection_response::MessageResponse,
};

#[tokio::test(flavor = "multi_thread")]
async fn the_status_describes_the_node() {
    let fixture = Fixture::new("status");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let block = client.wait_for_height(1).await.expect("a block");
    let status = status(&client).await;
    assert_eq!((status.name.as_str(), status.network.as_str(), status.dev), ("n0", "status", true));
    assert_eq!(status.genesis, fixture.config().genesis.hash().to_string());
    assert_eq!(status.node_id, key("//Bob").account().to_string());
    assert_eq!(status.authorities.len(), 1);
    assert!(status.height >= block.height && status.rss_bytes > 1_000_000);
    let genesis = client.genesis().await.expect("the genesis");
    assert_eq!((genesis.hash, genesis.toml), (status.genesis, fixture.config().genesis.to_toml()));
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_things_have_their_error_code() {
    let fixture = Fixture::new("not-there");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    for error in [
        client.subnet(77).await.expect_err("no such subnet"),
        client.metagraph(77).await.expect_err("no such subnet"),
        client.weights(77, 0, None).await.expect_err("no such subnet"),
        client.parameters(Some(77)).await.expect_err("no such subnet"),
    ] {
        assert_eq!((error.code, error.name.as_str()), (Code::SubnetNotExists, "SubnetNotExists"));
    }
    let nobody = client.account(&AccountId([3; 32])).await.expect("an empty account");
    assert_eq!((nobody.balance, nobody.nonce, nobody.stakes.len()), (0, 0, 0));
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_development_subnet_is_active() {
    let fixture = Fixture::new("subnets");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let subnets = client.subnets().await.expect("subnets").subnets;
    let one = subnets.iter().find(|subnet| subnet.netuid == 1).expect("subnet 1");
    assert!(one.started && one.emits && one.pool.as_ref().is_some_and(|pool| pool.price > 0));
    let metagraph = client.metagraph(1).await.expect("a metagraph");
    assert_eq!(metagraph.neurons.len(), one.neurons as usize);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreachable_node_is_an_error_with_a_remedy() {
    let fixture = Fixture::new("gone");
    let node = fixture.start().await;
    let address = node.address().to_string();
    node.stop().await.expect("stopped");
    let error = Client::connect(&address).await.expect_err("gone");
    assert_eq!(error.name, "Unreachable");
    assert!(error.remedy.contains("taonet ls"), "{}", error.remedy);
}

/// The answer to a request in plain HTTP.
fn http(address: SocketAddr, request: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("connected");
    let text = format!("{request} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(text.as_bytes()).expect("sent");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("an answer");
    answer
}

#[tokio::test(flavor = "multi_thread")]
async fn metrics_and_substrate_tools_are_answered_on_the_same_port() {
    let fixture = Fixture::new("http");
    let node = fixture.start().await;
    node.client().expect("a client").wait_for_height(1).await.expect("a block");
    let address = node.address();
    let answers =
        tokio::task::spawn_blocking(move || [http(address, "GET /metrics"), http(address, "POST /")]);
    let [metrics, substrate] = answers.await.expect("answers");
    for name in [
        "taonet_height ",
        "taonet_commit_seconds_count ",
        "taonet_p2p_peers 0",
        "taonet_resident_memory_bytes ",
    ] {
        assert!(metrics.contains(name), "{name} is missing in {metrics}");
    }
    assert!(substrate.contains("For the official SDK and btcli"), "{substrate}");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn undecodable_and_oversized_transactions_are_refused() {
    let fixture = Fixture::new("bytes");
    let node = fixture.start().await;
    let mut api = ChainClient::connect(format!("http://{}", node.address())).await.expect("connected");
    let limit = taonet_chain::MAX_TRANSACTION_BYTES;
    let table = [(0, "Undecodable"), (100, "Undecodable"), (limit + 1, "TooLarge"), (1 << 20, "TooLarge")];
    for (length, name) in table {
        let request = SubmitTransactionRequest { transaction: vec![0xff; length] };
        let error = ApiError::from(api.submit_transaction(request).await.expect_err(name));
        assert_eq!(error.name, name, "{length} bytes: {error}");
        assert!(!error.remedy.is_empty());
    }
    let refused = api.get_account(GetAccountRequest { account: "me".into() }).await.expect_err("no account");
    assert_eq!(ApiError::from(refused).code, Code::InvalidArgument);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_error_does_not_grow_with_the_request() {
    let fixture = Fixture::new("long");
    let node = fixture.start().await;
    let channel = Endpoint::from_shared(format!("http://{}", node.address())).expect("an address");
    let channel = channel.connect().await.expect("connected");
    let (mut time, mut links) = (DevelopmentClient::new(channel.clone()), LinksClient::new(channel.clone()));
    let held = SetProductionRequest { production: Production::Manual.into(), horizon: 0 };
    time.set_production(held).await.expect("production is paused");
    let long = "n".repeat(40_000);
    let link = LinkCondition { peer: long.clone(), ..LinkCondition::default() };
    for status in [
        ChainClient::new(channel).get_account(GetAccountRequest { account: long.clone() }).await.map(drop),
        links.set_links(LinkConditions { links: vec![link], ..LinkConditions::default() }).await.map(drop),
        time.make_checkpoint(MakeCheckpointRequest { name: long.clone(), replace: false }).await.map(drop),
        time.revert(RevertRequest { name: long, ..RevertRequest::default() }).await.map(drop),
    ] {
        let error = ApiError::from(status.expect_err("the long name is refused"));
        assert!(error.sentence.len() < 200, "{}", error.name);
        assert!(error.sentence.contains("nnn…") || error.name == "CannotMine", "{error:?}");
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_undecodable_message_is_refused_with_a_detail() {
    let fixture = Fixture::new("messages");
    let node = fixture.start().await;
    let channel = Endpoint::from_shared(format!("http://{}", node.address())).expect("an address");
    let mut raw = tonic::client::Grpc::new(channel.connect().await.expect("connected"));
    // Send a `GetBlockRequest` to `GetAccount`. The request's first field is a number, but `GetAccount` expects a
    // string.
    let number = GetBlockRequest { block: Some(get_block_request::Block::Height(7)) };
    let long = GetBlockRequest { block: Some(get_block_request::Block::Hash("f".repeat(1 << 17))) };
    let table = [
        (number, tonic::Code::InvalidArgument, "InvalidRequest"),
        (long, tonic::Code::ResourceExhausted, "TooLarge"),
    ];
    for (message, code, name) in table {
        raw.ready().await.expect("a connection");
        let codec = tonic_prost::ProstCodec::<GetBlockRequest, Account>::default();
        let path = "/taonet.v1.Chain/GetAccount".parse().expect("a path");
        let status = raw.unary(tonic::Request::new(message), path, codec).await.expect_err(name);
        assert!(status.code() == code && !status.details().is_empty(), "{status}");
        assert_eq!(ApiError::from(status).name, name);
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn tools_find_the_health_of_the_node_and_the_list_of_its_services() {
    let fixture = Fixture::new("tools");
    let node = fixture.start().await;
    let channel = Endpoint::from_shared(format!("http://{}", node.address())).expect("an address");
    let channel = channel.connect().await.expect("connected");
    let request = HealthCheckRequest { service: "taonet.v1.Chain".into() };
    let health = HealthClient::new(channel.clone()).check(request).await.expect("an answer").into_inner();
    assert_eq!(health.status(), ServingStatus::Serving);

    let question = MessageRequest::ListServices(String::new());
    let request = ServerReflectionRequest { host: String::new(), message_request: Some(question) };
    let requests = tokio_stream::iter([request]);
    let mut tools = ServerReflectionClient::new(channel);
    let answer = tools.server_reflection_info(requests).await.expect("a stream").into_inner().message().await;
    let answer = answer.expect("no error").expect("an answer").message_response;
    let Some(MessageResponse::ListServicesResponse(list)) = answer else { panic!("{answer:?}") };
    assert!(list.service.iter().any(|service| service.name == "taonet.v1.Chain"), "{list:?}");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn blocks_come_from_the_past_and_then_live_without_gaps() {
    let fixture = Fixture::new("blocks");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    client.wait_for_height(3).await.expect("three blocks");
    let mut blocks = client.blocks(Some(0)).await.expect("a stream");
    let mut parent = String::new();
    for height in 1..=6 {
        let block = blocks.message().await.expect("no error").expect("a block");
        assert_eq!(block.height, height);
        assert!(height == 1 || block.parent == parent, "block {height} has the wrong parent");
        assert_eq!(block.signers.len(), 1);
        parent = block.hash;
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn heads_come_like_their_blocks() {
    let fixture = Fixture::new("heads");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    client.wait_for_height(2).await.expect("two blocks");
    let mut heads = client.heads(Some(1)).await.expect("a stream");
    for height in 1..=4 {
        let head = heads.message().await.expect("no error").expect("a head");
        let block = client.block_at(height).await.expect("its block");
        assert_eq!((head.height, head.hash, head.timestamp_ms), (height, block.hash, block.timestamp_ms));
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn events_can_be_asked_for_by_name_and_from_the_past() {
    let fixture = Fixture::new("events");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let names = vec!["Transfer".to_owned()];
    let live = WatchEventsRequest { names: names.clone(), ..WatchEventsRequest::default() };
    let mut live = client.events(live).await.expect("a stream");
    let executed = client.signer(key("//Alice")).execute(transfer(2)).await.expect("executed");
    let past = WatchEventsRequest { names, from_height: Some(1), netuid: None };
    let mut past = client.events(past).await.expect("a stream");
    for stream in [&mut live, &mut past] {
        let found = stream.message().await.expect("no error").expect("events");
        assert_eq!((found.height, found.events.len()), (executed.height, 1));
        let fields: serde_json::Value = serde_json::from_str(&found.events[0].fields_json).expect("JSON");
        assert_eq!(fields["amount"], 2_000_000_000u64);
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_ends_with_a_reason_when_the_node_stops() {
    let fixture = Fixture::new("stopping");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let mut blocks = client.blocks(None).await.expect("a stream");
    blocks.message().await.expect("no error").expect("a block");
    let mut last = client.heads(Some(u64::MAX)).await.expect("a stream can start at a future height");
    let stopped = tokio::time::timeout(Duration::from_secs(120), node.stop()).await;
    stopped.expect("the node stops despite open streams").expect("stopped");
    let reason = loop {
        match blocks.message().await {
            Ok(Some(_)) => {}
            Ok(None) => panic!("the stream ended without a reason"),
            Err(status) => break ApiError::from(status),
        }
    };
    assert_eq!(reason.name, "Stopping", "{reason}");
    assert_eq!(ApiError::from(last.message().await.expect_err("the node stopped")).name, "Stopping");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_block_is_an_error_with_a_reason() {
    let fixture = Fixture::new("missing-blocks");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    for (height, word) in [(0, "genesis"), (1 << 40, "does not exist yet")] {
        let error = client.block_at(height).await.expect_err("no block");
        assert!(error.code == Code::NotFound && error.sentence.contains(word), "{error}");
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_state_after_a_past_block_is_the_one_its_root_commits_to() {
    let fixture = Fixture::new("past");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let genesis = fixture.config().genesis.clone();
    let mut chain = taonet_chain::memory::MemoryChain::new(&genesis).expect("the same network");
    client.wait_for_height(6).await.expect("six blocks");
    for height in 0..=4 {
        let (mut state, mut from) = (taonet_chain::state::MemoryState::default(), Vec::new());
        loop {
            let request = ReadStateRequest { height, from, to: Vec::new(), limit: 7 };
            let page = client.state_page(request).await.expect("a page");
            assert!(page.entries.len() <= 7);
            state.apply(&page.entries.into_iter().map(|entry| (entry.key, Some(entry.value))).collect());
            from = page.next;
            if from.is_empty() {
                break;
            }
        }
        assert_eq!(state, chain.state, "after block {height}");
        let raw = client.raw_block(height + 1).await.expect("a block");
        let outcome = chain.apply(&raw.committed.block).expect("the block is valid");
        assert_eq!((outcome.receipts, outcome.events), (raw.receipts, raw.events));
    }
    let beyond = ReadStateRequest { height: 1_000_000, ..ReadStateRequest::default() };
    assert_eq!(client.state_page(beyond).await.expect_err("a future height").code, Code::NotFound);
    node.stop().await.expect("stopped");
}

/// Starts a node whose genesis has `dev = false`.
async fn real_network() -> (Fixture, Handle) {
    let fixture = Fixture::new("real");
    let file = fixture.folder.path().join("genesis.toml");
    let text = std::fs::read_to_string(&file).expect("the genesis");
    let mut genesis = Genesis::from_toml(&text).expect("a genesis");
    genesis.dev = false;
    std::fs::write(&file, genesis.to_toml()).expect("written");
    let node = fixture.start().await;
    (fixture, node)
}

#[tokio::test(flavor = "multi_thread")]
async fn real_networks_refuse_control_of_time_and_link_faults() {
    let (_rig, node) = real_network().await;
    let client = node.client().expect("a client");
    let refusals = [
        ("get control", client.control().await.map(drop)),
        ("make blocks at once", client.produce(Production::Instant, 0).await.map(drop)),
        ("make blocks on command", client.produce(Production::Manual, 7).await.map(drop)),
        ("mine blocks", client.mine(Until::Blocks(1), &[]).await.map(drop)),
        ("mine an epoch", client.mine(Until::Epochs(Epochs { netuid: 1, count: 1 }), &[]).await.map(drop)),
        ("mine to the halving", client.mine(Until::Halving(true), &[]).await.map(drop)),
        ("make a checkpoint", client.checkpoint("now", false).await.map(drop)),
        ("list checkpoints", client.checkpoints().await.map(drop)),
        ("go back to a checkpoint", client.revert(Default::default()).await),
        ("look at links", client.links().await.map(drop)),
        ("break links", client.set_links(&Default::default()).await),
    ];
    for (what, refusal) in refusals {
        let error = refusal.expect_err(what);
        let name = if what.ends_with("links") { "NotDev" } else { "NotADevelopmentNetwork" };
        assert!(error.name == name && error.remedy.contains("taonet up"), "{what}: {error:?}");
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn real_networks_refuse_development_calls() {
    let (_rig, node) = real_network().await;
    let client = node.client().expect("a client");
    let (signer, bob) = (client.signer(key("//Bob")), key("//Bob").account());
    let tempo = Param::by_name("tempo").expect("a parameter").id;
    let harmless = Inner::new(transfer(1)).expect("an ordinary call");
    let calls = [
        ("fund", Call::DevFund { account: bob, amount: Tao::whole(1) }),
        ("set a parameter of a subnet", Call::DevSetParam { netuid: Some(1), param: tempo, value: 20 }),
        ("set a parameter of the network", Call::DevSetParam { netuid: None, param: tempo, value: 20 }),
        ("impersonate", Call::DevImpersonate { account: key("//Alice").account(), call: harmless }),
    ];
    for (what, call) in calls {
        assert!(call.is_development(), "{what}");
        let dry = signer.sign(call.clone()).await.expect("signed");
        let forecast = client.dry_run(&dry).await.map(|forecast| forecast.error);
        let names = [
            signer.submit(call).await.expect_err(what).name,
            forecast.map_or_else(|error| error.name, |error| error.expect(what).name),
        ];
        assert_eq!(names, ["NotADevelopmentNetwork"; 2], "{what}");
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_is_not_paused_refuses() {
    let fixture = Fixture::new("moving");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    client.wait_for_height(1).await.expect("a block");
    let refused = [
        client.mine(Until::Blocks(1), &[]).await.map(drop).expect_err("the node is not paused"),
        client.checkpoint("now", false).await.map(drop).expect_err("the node is not paused"),
    ];
    assert!(refused.iter().all(|error| error.name == "CannotMine"), "{refused:?}");
    client.produce(Production::Manual, 0).await.expect("production is paused");
    let names = ["", "a/b", "..", &"x".repeat(41)];
    for name in names {
        let error = client.checkpoint(name, false).await.expect_err("the name is invalid");
        assert!(
            error.name == "CannotMine" || error.sentence.contains("invalid checkpoint name"),
            "{error:?}"
        );
    }
    node.stop().await.expect("stopped");
}

const TOKEN: &str = "0123456789abcdef";

fn with_token(fixture: &Fixture, token: &str, mode: u32) -> NodeConfig {
    let file = fixture.folder.path().join("token");
    fs::write(&file, format!("{token}\n")).expect("written");
    fs::set_permissions(&file, fs::Permissions::from_mode(mode)).expect("a mode");
    let mut config = fixture.config();
    config.settings.rpc.token = Some("token".into());
    config
}

/// Sends a `GET` request, as a browser would, and returns the response.
async fn page(address: &str, path: &str) -> String {
    request(address, &format!("GET {path} HTTP/1.1\r\nhost: localhost")).await
}

/// The answer of the Ethereum endpoint to an empty message.
async fn ethereum(address: &str, host: &str) -> String {
    request(address, &format!("POST / HTTP/1.1\r\nhost: {host}\r\ncontent-type: application/json")).await
}

async fn request(address: &str, lines: &str) -> String {
    let mut socket = tokio::net::TcpStream::connect(address).await.expect("connected");
    let request = format!("{lines}\r\nconnection: close\r\n\r\n");
    socket.write_all(request.as_bytes()).await.expect("sent");
    let mut answer = String::new();
    socket.read_to_string(&mut answer).await.expect("an answer");
    answer
}

#[tokio::test(flavor = "multi_thread")]
async fn without_the_token_every_request_is_refused() {
    let fixture = Fixture::new("token");
    let node = spawn(with_token(&fixture, TOKEN, 0o600)).await.expect("a node");
    let address = node.address().to_string();
    let stranger = Client::connect(&address).await.expect("connected");
    let refused = stranger.status().await.expect_err("no token");
    assert_eq!((refused.name.as_str(), refused.code), ("TokenNeeded", taonet_chain::Code::NotAuthorized));
    let with = async |token: &str| {
        let access = Access { token: Some(token.into()), ..Access::default() };
        access.connect(&address).await.expect("a client")
    };
    let wrong = with("0123456789abcdeg").await;
    assert_eq!(wrong.status().await.expect_err("a wrong token").name, "TokenNeeded");
    assert_eq!(wrong.heads(None).await.expect_err("a wrong token").name, "TokenNeeded");
    assert_eq!(wrong.control().await.expect_err("a wrong token").name, "TokenNeeded");
    assert_eq!(wrong.links().await.expect_err("a wrong token").name, "TokenNeeded");
    let friend = with(TOKEN).await;
    assert_eq!(friend.status().await.expect("the token is accepted").name, "n0");
    friend.links().await.expect("the token is accepted");
    node.client().expect("a client").status().await.expect("the node's own client has the token");
    assert!(ethereum(&address, "localhost").await.starts_with("HTTP/1.1 401 "));
    // The metrics need the token, too.
    let answer = page(&address, "/metrics").await;
    assert!(answer.starts_with("HTTP/1.1 401 "), "{answer}");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_web_page_neither_reads_nor_commands() {
    let fixture = Fixture::new("page");
    let node = fixture.start().await;
    let address = node.address().to_string();
    let command = format!(
        "POST /taonet.v1.Development/SetProduction HTTP/1.1\r\nhost: {address}\r\n\
         origin: http://evil.example\r\ncontent-type: text/plain\r\ncontent-length: 0"
    );
    let refused = request(&address, &command).await;
    assert!(refused.starts_with("HTTP/1.1 415 "), "{refused}");
    let refused = request(&address, "GET /metrics HTTP/1.1\r\nhost: evil.example:9850").await;
    assert!(refused.starts_with("HTTP/1.1 403 ") && refused.contains("localhost"), "{refused}");
    assert!(ethereum(&address, "evil.example").await.starts_with("HTTP/1.1 403 "));
    assert!(ethereum(&address, "localhost").await.contains("Parse error"));
    assert!(page(&address, "/metrics").await.starts_with("HTTP/1.1 200 "));
    node.stop().await.expect("stopped");
}

#[tokio::test]
async fn a_token_that_others_can_read_or_guess_is_refused() {
    let fixture = Fixture::new("weak-token");
    for (token, mode, sentence) in [
        (TOKEN, 0o644, "other users can read this secret: its mode is 0644"),
        ("short", 0o600, "the token is shorter than 16 characters"),
    ] {
        match spawn(with_token(&fixture, token, mode)).await.err() {
            Some(Error::Process(taonet_api::Error::Config(taonet_support::files::FileError {
                sentence: found,
                ..
            }))) => assert_eq!(found, sentence),
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn an_unencrypted_address_beyond_loopback_needs_permission() {
    let fixture = Fixture::new("beyond");
    let mut config = fixture.config();
    config.settings.rpc.address = ([0, 0, 0, 0], 0).into();
    match spawn(config.clone()).await.err() {
        Some(Error::Process(taonet_api::Error::Config(taonet_support::files::FileError {
            remedy, ..
        }))) => {
            assert!(remedy.contains("insecure = true") && remedy.contains("tls"), "{remedy}");
        }
        other => panic!("{other:?}"),
    }
    config.settings.rpc.insecure = true;
    spawn(config).await.expect("`insecure` allows this address").stop().await.expect("stopped");
}

/// Writes a self-signed certificate for 127.0.0.1 into the folder of the node.
fn with_tls(fixture: &Fixture, mode: u32) -> NodeConfig {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).expect("a certificate");
    let file = |name: &str| fixture.folder.path().join(name);
    fs::write(file("tls.pem"), made.cert.pem()).expect("written");
    fs::write(file("tls.key"), made.signing_key.serialize_pem()).expect("written");
    fs::set_permissions(file("tls.key"), fs::Permissions::from_mode(mode)).expect("a mode");
    let mut config = fixture.config();
    config.settings.rpc.tls = Some(TlsSettings { certificate: "tls.pem".into(), key: "tls.key".into() });
    config
}

/// A node with TLS, and its https address.
async fn encrypted(fixture: &Fixture) -> (Handle, String) {
    let node = spawn(with_tls(fixture, 0o600)).await.expect("a node");
    let address = format!("https://{}", node.address());
    (node, address)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_trusts_the_certificate_uses_tls() {
    let fixture = Fixture::new("tls");
    let (node, address) = encrypted(&fixture).await;
    let access = Access { ca: Some(fixture.folder.path().join("tls.pem")), ..Access::default() };
    let friend = access.connect(&address).await.expect("trusted");
    friend.wait_for_height(1).await.expect("streams work over TLS");
    assert_eq!(friend.status().await.expect("an answer").name, "n0");
    node.client().expect("a client").status().await.expect("the node's own client trusts the node");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_untrusted_certificate_is_named_as_the_reason() {
    let (fixture, other) = (Fixture::new("untrusted"), Fixture::new("other"));
    let (node, address) = encrypted(&fixture).await;
    with_tls(&other, 0o600);
    let trusts = |ca: &Fixture| Access { ca: Some(ca.folder.path().join("tls.pem")), ..Access::default() };
    let at_once = trusts(&other).connect(&address).await.expect_err("an untrusted certificate");
    let later = trusts(&other).lazy(&address).expect("a client").status().await.expect_err("untrusted");
    for error in [at_once, later] {
        assert_eq!(error.name, "Untrusted", "{error}");
        assert!(error.remedy.contains("--ca") && error.remedy.contains("TAONET_CA"), "{}", error.remedy);
    }
    let elsewhere = address.replace("127.0.0.1", "localhost");
    let error = trusts(&fixture).connect(&elsewhere).await.expect_err("a wrong host name");
    assert!(error.name == "Untrusted" && error.sentence.contains("localhost"), "{error}");
    let error = Access::default().connect(&address).await.expect_err("no trusted certificate");
    assert!(error.remedy.contains("--ca"), "{error}: {}", error.remedy);
    let error = trusts(&Fixture::new("empty")).connect(&address).await.expect_err("no such file");
    assert!(error.sentence.starts_with("failed to read certificates from"), "{error}");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn plain_http_and_tls_do_not_mix() {
    let (fixture, open) = (Fixture::new("secret"), Fixture::new("open"));
    let (node, _) = encrypted(&fixture).await;
    let address = node.address().to_string();
    let plain = Client::connect(&address).await.expect("connected");
    for error in [
        plain.status().await.expect_err("a request needs TLS"),
        plain.heads(None).await.expect_err("a stream needs TLS"),
        plain.control().await.expect_err("a control request needs TLS"),
    ] {
        assert!(error.name == "TlsNeeded" && error.remedy.contains("https://"), "{error}");
    }
    let answer = page(&address, "/metrics").await;
    assert!(answer.starts_with("HTTP/1.1 400 ") && answer.contains("requires TLS"), "{answer}");
    node.stop().await.expect("stopped");

    let node = open.start().await;
    let access = Access { ca: Some(fixture.folder.path().join("tls.pem")), ..Access::default() };
    let error = access.connect(&format!("https://{}", node.address())).await.expect_err("no TLS");
    assert!(error.name == "NoTls" && error.remedy.contains("http://"), "{error}");
    node.stop().await.expect("stopped");
}

#[tokio::test]
async fn a_certificate_needs_its_key_and_then_replaces_the_permission() {
    let fixture = Fixture::new("weak-tls");
    let refused = async |config: NodeConfig, sentence: &str| match spawn(config).await.err() {
        Some(Error::Process(taonet_api::Error::Config(taonet_support::files::FileError {
            sentence: found,
            remedy,
            ..
        }))) => {
            assert!(found.contains(sentence) && !remedy.is_empty(), "{found}");
        }
        other => panic!("{other:?}"),
    };
    refused(with_tls(&fixture, 0o640), "other users can read this secret: its mode is 0640").await;
    let good = with_tls(&fixture, 0o600);
    let mut swapped = good.clone();
    swapped.settings.rpc.tls = Some(TlsSettings { certificate: "tls.key".into(), key: "tls.key".into() });
    refused(swapped, "no certificate").await;
    let key = fs::read(fixture.folder.path().join("tls.key")).expect("a key");
    let mut beyond = with_tls(&fixture, 0o600);
    fs::write(fixture.folder.path().join("tls.key"), key).expect("written");
    refused(beyond.clone(), "").await;
    with_tls(&fixture, 0o600);
    beyond.settings.rpc.address = ([0, 0, 0, 0], 0).into();
    spawn(beyond).await.expect("TLS allows a public address").stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn more_requests_at_once_than_a_connection_carries_are_all_answered() {
    let fixture = Fixture::new("many");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let ask = |_| {
        let client = client.clone();
        tokio::spawn(async move { client.status().await })
    };
    let asked: Vec<_> = (0..500).map(ask).collect();
    for answer in asked {
        answer.await.expect("no panic").expect("every request is answered");
    }
    node.stop().await.expect("stopped");
}
