//! Access to the API: the token, TLS, web pages, and many requests at once.

use crate::Fixture;
use std::{fs, os::unix::fs::PermissionsExt};
use taonet_node::{Client, Config, Error, Handle, client::Access, config::TlsSettings, spawn};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

const TOKEN: &str = "0123456789abcdef";

fn with_token(fixture: &Fixture, token: &str, mode: u32) -> Config {
    let file = fixture.folder.path().join("token");
    fs::write(&file, format!("{token}\n")).expect("written");
    fs::set_permissions(&file, fs::Permissions::from_mode(mode)).expect("a mode");
    let mut config = fixture.config();
    config.settings.rpc.token = Some("token".into());
    config
}

/// The answer to a browser.
async fn page(address: &str, path: &str) -> String {
    request(address, &format!("GET {path} HTTP/1.1\r\nhost: localhost")).await
}

/// The answer of the Ethereum endpoint to an empty message.
async fn ethereum(address: &str, host: &str) -> String {
    request(address, &format!("POST / HTTP/1.1\r\nhost: {host}\r\ncontent-type: application/json")).await
}

async fn request(address: &str, lines: &str) -> String {
    let mut socket = TcpStream::connect(address).await.expect("connected");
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
    assert_eq!(wrong.status().await.expect_err("another token").name, "TokenNeeded");
    assert_eq!(wrong.heads(None).await.expect_err("streams too").name, "TokenNeeded");
    assert_eq!(wrong.control().await.expect_err("and control").name, "TokenNeeded");
    assert_eq!(wrong.links().await.expect_err("and links").name, "TokenNeeded");
    let friend = with(TOKEN).await;
    assert_eq!(friend.status().await.expect("let in").name, "n0");
    friend.links().await.expect("here too");
    node.client().expect("a client").status().await.expect("it knows its own token");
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
        (TOKEN, 0o644, "others can read this secret: its mode is 0644"),
        ("short", 0o600, "the token is shorter than 16 characters"),
    ] {
        match spawn(with_token(&fixture, token, mode)).await.err() {
            Some(Error::Config(error)) => assert_eq!(error.sentence, sentence),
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
        Some(Error::Config(error)) => {
            assert!(error.remedy.contains("insecure = true") && error.remedy.contains("tls"), "{error}");
        }
        other => panic!("{other:?}"),
    }
    config.settings.rpc.insecure = true;
    spawn(config).await.expect("as the operator wants").stop().await.expect("stopped");
}

/// Writes a self-signed certificate for 127.0.0.1 into the folder of the node.
fn with_tls(fixture: &Fixture, mode: u32) -> Config {
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).expect("a certificate");
    let file = |name: &str| fixture.folder.path().join(name);
    fs::write(file("tls.pem"), made.cert.pem()).expect("written");
    fs::write(file("tls.key"), made.key_pair.serialize_pem()).expect("written");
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
    friend.wait_for_height(1).await.expect("streams too");
    assert_eq!(friend.status().await.expect("an answer").name, "n0");
    node.client().expect("a client").status().await.expect("it knows its own certificate");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_untrusted_certificate_is_named_as_the_reason() {
    let (fixture, other) = (Fixture::new("untrusted"), Fixture::new("other"));
    let (node, address) = encrypted(&fixture).await;
    with_tls(&other, 0o600);
    let trusts = |ca: &Fixture| Access { ca: Some(ca.folder.path().join("tls.pem")), ..Access::default() };
    let at_once = trusts(&other).connect(&address).await.expect_err("another certificate");
    let later = trusts(&other).lazy(&address).expect("a client").status().await.expect_err("the same");
    for error in [at_once, later] {
        assert_eq!(error.name, "Untrusted", "{error}");
        assert!(error.remedy.contains("--ca") && error.remedy.contains("TAONET_CA"), "{}", error.remedy);
    }
    let elsewhere = address.replace("127.0.0.1", "localhost");
    let error = trusts(&fixture).connect(&elsewhere).await.expect_err("another name");
    assert!(error.name == "Untrusted" && error.sentence.contains("localhost"), "{error}");
    let error = Access::default().connect(&address).await.expect_err("no trusted certificate");
    assert!(error.remedy.contains("--ca"), "{error}: {}", error.remedy);
    let error = trusts(&Fixture::new("empty")).connect(&address).await.expect_err("no such file");
    assert!(error.sentence.starts_with("no certificates can be read from"), "{error}");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn plain_http_and_tls_do_not_mix() {
    let (fixture, open) = (Fixture::new("secret"), Fixture::new("open"));
    let (node, _) = encrypted(&fixture).await;
    let address = node.address().to_string();
    let plain = Client::connect(&address).await.expect("connected");
    for error in [
        plain.status().await.expect_err("a request"),
        plain.heads(None).await.expect_err("a stream"),
        plain.control().await.expect_err("control"),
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
    let refused = async |config: Config, sentence: &str| match spawn(config).await.err() {
        Some(Error::Config(error)) => {
            assert!(error.sentence.contains(sentence) && !error.remedy.is_empty(), "{error}");
        }
        other => panic!("{other:?}"),
    };
    refused(with_tls(&fixture, 0o640), "others can read this secret: its mode is 0640").await;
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
    spawn(beyond).await.expect("encrypted beyond loopback").stop().await.expect("stopped");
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
        answer.await.expect("no panic").expect("it waits, and is not refused");
    }
    node.stop().await.expect("stopped");
}
