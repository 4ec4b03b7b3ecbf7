//! Clients that keep connections without using them, are too slow, or ask for too much, over connections in memory.
//! Deadlines are short, and each test waits for an event: the end of a connection, or an answer.

use super::*;
use axum::routing::{get, post};
use std::net::IpAddr;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex},
    sync::oneshot,
    task::JoinHandle,
};

/// Longer than any test.
const LONG: Duration = Duration::from_secs(3600);
/// Short, but not zero.
const SHORT: Duration = Duration::from_millis(20);
/// Each test shortens one of these.
const PATIENT: Timeouts = Timeouts { handshake: LONG, idle: LONG, unread: LONG, request: LONG, answer: LONG };

const GET: &str = "GET /quick HTTP/1.1\r\nhost: node\r\n\r\n";
const GET_AND_GO: &str = "GET /quick HTTP/1.1\r\nhost: node\r\nconnection: close\r\n\r\n";

fn server(timeouts: Timeouts) -> (Server, watch::Sender<()>) {
    let router = Router::new()
        .route("/quick", get(async || "quick"))
        .route("/never", get(std::future::pending::<()>))
        .route("/echo", post(async |body: String| body));
    let (stop, stopping) = watch::channel(());
    (Server { tls: None, router, timeouts, stopping }, stop)
}

fn connection(address: [u8; 4]) -> Arc<Connection> {
    ConnectionLimiter::new(CONNECTION_LIMITS).admit(IpAddr::from(address)).expect("the first")
}

/// A client's end of a connection to the server.
fn connected(server: &Server, connection: &Arc<Connection>) -> (DuplexStream, JoinHandle<()>) {
    let (ours, theirs) = duplex(1 << 16);
    let (server, connection) = (server.clone(), Arc::clone(connection));
    let served =
        tokio::spawn(async move { server.serve_http(server.router.clone(), theirs, &connection).await });
    (ours, served)
}

/// Sends a request and reads until the connection ends.
async fn exchange(server: &Server, request: &str) -> String {
    let (mut stream, served) = connected(server, &connection([192, 0, 2, 1]));
    stream.write_all(request.as_bytes()).await.expect("sent");
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await.expect("an end");
    served.await.expect("no panic");
    String::from_utf8_lossy(&answer).into_owned()
}

#[tokio::test]
async fn connections_without_requests_are_closed() {
    let (server, _stop) = server(Timeouts { handshake: SHORT, idle: SHORT, ..PATIENT });
    for words in ["", "P", "PRI * HTT", "GET /quick HTT", GET] {
        let answer = exchange(&server, words).await;
        assert_eq!(answer.contains("quick"), words == GET, "{words:?}: {answer}");
    }
}

#[tokio::test]
async fn pings_without_a_request_do_not_keep_a_connection() {
    let (server, _stop) = server(Timeouts { handshake: SHORT, ..PATIENT });
    let (mut stream, served) = connected(&server, &connection([192, 0, 2, 1]));
    let settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    let ping = [0, 0, 8, 6, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8];
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.expect("sent");
    stream.write_all(&settings).await.expect("sent");
    // Answer everything with a ping until the connection ends.
    let mut heard = [0; 1024];
    while matches!(stream.read(&mut heard).await, Ok(1..)) {
        let _ = stream.write_all(&ping).await;
    }
    served.await.expect("no panic");
}

#[tokio::test]
async fn headers_that_never_end_close_the_connection() {
    let (server, _stop) = server(Timeouts { handshake: SHORT, ..PATIENT });
    exchange(&server, "GET /quick HTTP/1.1\r\nhost: node\r\n").await;
}

#[tokio::test]
async fn a_request_in_progress_keeps_its_connection() {
    let (mut server, _stop) = server(Timeouts { handshake: SHORT, idle: SHORT, ..PATIENT });
    let (begun, beginning) = oneshot::channel();
    let (finish, finished) = oneshot::channel::<()>();
    let once = Arc::new(std::sync::Mutex::new(Some((begun, finished))));
    let held = move || async move {
        let (begun, finished) = once.lock().expect("whole").take().expect("asked once");
        let _ = begun.send(());
        let _ = finished.await;
        "at last"
    };
    server.router = server.router.route("/held", get(held));
    let (mut stream, served) = connected(&server, &connection([192, 0, 2, 1]));
    let request = GET_AND_GO.replace("quick", "held");
    stream.write_all(request.as_bytes()).await.expect("sent");
    beginning.await.expect("it is in progress");
    // Another connection is idle for the whole idle time meanwhile.
    exchange(&server, "").await;
    finish.send(()).expect("still there");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("an answer");
    assert!(answer.ends_with("at last"), "{answer}");
    served.await.expect("no panic");
}

#[tokio::test]
async fn an_unread_answer_closes_the_connection() {
    const LENGTH: usize = 1 << 20;
    let (mut server, _stop) = server(Timeouts { unread: SHORT, ..PATIENT });
    server.router = server.router.route("/long", get(async || vec![7; LENGTH]));
    let limiter = ConnectionLimiter::new(Limits { unread_bytes: LENGTH, ..CONNECTION_LIMITS });
    let connection = limiter.admit(IpAddr::from([127, 0, 0, 1])).expect("the first");
    let (mut stream, served) = connected(&server, &connection);
    stream.write_all(GET.replace("quick", "long").as_bytes()).await.expect("sent");
    served.await.expect("no panic");
    assert!(!limiter.is_full(), "its bytes no longer count");
    let mut read = Vec::new();
    let _ = stream.read_to_end(&mut read).await;
    assert!(read.starts_with(b"HTTP/1.1 200 ") && read.len() < LENGTH, "{}", read.len());
}

#[tokio::test]
async fn an_answer_without_a_window_closes_the_connection() {
    const LENGTH: usize = 1 << 20;
    let (mut server, _stop) = server(Timeouts { unread: SHORT, ..PATIENT });
    server.router = server.router.route("/long", get(async || vec![7; LENGTH]));
    let limiter = ConnectionLimiter::new(Limits { unread_bytes: LENGTH, ..CONNECTION_LIMITS });
    let connection = limiter.admit(IpAddr::from([127, 0, 0, 1])).expect("the first");
    let (mut stream, served) = connected(&server, &connection);
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.expect("sent");
    // Settings: a flow-control window of zero. Then GET http://localhost/long on stream 1.
    stream.write_all(&[0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0]).await.expect("sent");
    let headers = [&[0x82, 0x86, 0x04, 5][..], b"/long", &[0x01, 9], b"localhost"].concat();
    stream.write_all(&[0, 0, headers.len() as u8, 1, 5, 0, 0, 0, 1]).await.expect("sent");
    stream.write_all(&headers).await.expect("sent");
    served.await.expect("no panic");
    // Its stream ends on its own.
    limiter.wait_for_room().await;
}

#[tokio::test]
async fn a_new_client_replaces_silent_connections() {
    let (server, _stop) = server(PATIENT);
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let limiter = ConnectionLimiter::new(Limits { connections: 4, ..CONNECTION_LIMITS });
    let (stop, stopped) = oneshot::channel::<()>();
    let serving = serve(listener, None, server.router, limiter, async { drop(stopped.await) });
    let asking = async {
        let connect = async || TcpStream::connect(address).await.expect("connected");
        let mut silent = Vec::new();
        for _ in 0..20 {
            silent.push(connect().await);
        }
        let mut client = connect().await;
        client.write_all(GET_AND_GO.as_bytes()).await.expect("sent");
        let mut answer = String::new();
        client.read_to_string(&mut answer).await.expect("an answer");
        assert!(answer.ends_with("quick"), "{answer}");
        assert_eq!(silent[0].read(&mut [0]).await.ok(), Some(0), "the first was replaced");
        drop(stop);
    };
    tokio::join!(serving, asking);
}

#[tokio::test]
async fn a_request_must_come_in_time_and_so_must_its_answer() {
    let (slow_client, _stop) = server(Timeouts { request: SHORT, ..PATIENT });
    let half = "POST /echo HTTP/1.1\r\nhost: node\r\ncontent-length: 10\r\nconnection: close\r\n\r\nhalf";
    let answer = exchange(&slow_client, half).await;
    assert!(answer.starts_with("HTTP/1.1 400 ") && answer.contains("did not arrive within"), "{answer}");

    let (slow_node, _stop) = server(Timeouts { answer: SHORT, ..PATIENT });
    let answer = exchange(&slow_node, &GET_AND_GO.replace("quick", "never")).await;
    assert!(answer.starts_with("HTTP/1.1 503 ") && answer.contains("no answer within 20ms"), "{answer}");
}

#[tokio::test]
async fn requests_beyond_the_share_of_an_address_are_refused_and_then_served() {
    let (server, _stop) = server(PATIENT);
    for (address, name) in [([192, 0, 2, 1], "429"), ([127, 0, 0, 1], "200")] {
        let connection = connection(address);
        let permits: Vec<RequestPermit> =
            (0..MAX_REQUESTS_PER_ADDRESS).map_while(|_| connection.begin_request()).collect();
        let asked = async || {
            let (mut stream, _served) = connected(&server, &connection);
            stream.write_all(GET_AND_GO.as_bytes()).await.expect("sent");
            let mut answer = String::new();
            stream.read_to_string(&mut answer).await.expect("an answer");
            answer
        };
        let answer = asked().await;
        assert!(answer.starts_with(&format!("HTTP/1.1 {name} ")), "{answer}");
        drop(permits);
        assert!(asked().await.ends_with("quick"), "there is a permit again");
    }
}

#[tokio::test]
async fn an_http_2_client_is_told_its_limits() {
    let (server, _stop) = server(PATIENT);
    let (mut stream, _served) = connected(&server, &connection([192, 0, 2, 1]));
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").await.expect("sent");
    let mut head = [0; 9];
    stream.read_exact(&mut head).await.expect("a frame");
    assert_eq!(head[3], 4, "settings come first");
    let mut settings = vec![0; usize::from(head[2])];
    stream.read_exact(&mut settings).await.expect("settings");
    for (name, value) in [(3, MAX_REQUESTS_PER_CONNECTION), (6, MAX_HEADER_BYTES as u32)] {
        let setting = [&[0, name][..], &value.to_be_bytes()].concat();
        assert!(settings.chunks(6).any(|one| one == setting), "{name}: {settings:?}");
    }
}

#[tokio::test]
async fn idle_connections_are_closed_when_the_node_stops() {
    let (server, stop) = server(PATIENT);
    let (mut stream, served) = connected(&server, &connection([192, 0, 2, 1]));
    stream.write_all(GET.as_bytes()).await.expect("sent");
    drop(stop);
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("an end");
    served.await.expect("no panic");
}

#[tokio::test]
async fn a_tls_handshake_has_a_deadline() {
    let (mut server, _stop) = server(Timeouts { handshake: SHORT, ..PATIENT });
    server.tls = Some(acceptor());
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    // Nothing at all, and the beginning of a handshake.
    for words in [&[][..], &[TLS_HANDSHAKE, 3, 1]] {
        let mut client = TcpStream::connect(address).await.expect("connected");
        client.write_all(words).await.expect("sent");
        let (stream, peer) = listener.accept().await.expect("somebody");
        let connection = ConnectionLimiter::new(CONNECTION_LIMITS).admit(peer.ip()).expect("the first");
        let refused = server.handle(stream, &connection).await.expect_err("too late");
        assert_eq!(refused.kind(), io::ErrorKind::TimedOut);
        assert_eq!(client.read(&mut [0]).await.ok(), Some(0), "the connection has ended");
    }
}

fn acceptor() -> TlsAcceptor {
    use tokio_rustls::rustls::{ServerConfig, pki_types::PrivateKeyDer};
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).expect("a certificate");
    let key = PrivateKeyDer::try_from(made.key_pair.serialize_der()).expect("a key");
    let config = ServerConfig::builder().with_no_client_auth();
    TlsAcceptor::from(Arc::new(
        config.with_single_cert(vec![made.cert.der().clone()], key).expect("they fit"),
    ))
}

#[tokio::test]
async fn a_request_that_never_pauses_ends_at_its_deadline() {
    let endless = futures::stream::repeat_with(|| Ok::<_, Infallible>(Bytes::from_static(b"x")));
    let mut chunks = with_deadline(Body::from_stream(endless), Duration::ZERO).into_data_stream();
    assert!(chunks.next().await.expect("an error").is_err());
}
