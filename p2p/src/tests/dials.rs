//! Dials that fail, and connections that a restarted peer has left behind.

use super::{NETWORK, Node, any_port, config, start, vote, within};
use crate::{Address, Command, Config, Event, Extras, Limits, spawn_with};
use prometheus_client::registry::Registry;
use taonet_chain::Hash;
use taonet_consensus::Acceptance;
use tokio::{
    io::{AsyncWriteExt, copy_bidirectional},
    net::{TcpListener, TcpSocket, TcpStream},
};

async fn listener() -> (TcpListener, Address) {
    let listener = TcpListener::bind(any_port()).await.expect("a free port");
    let address = Address::tcp(listener.local_addr().expect("bound"));
    (listener, address)
}

async fn start_with_id(config: Config, network_id: u8) -> Node {
    let mut registry = Registry::default();
    let id = config.key.account();
    let extras = Extras { network_id: Some(Hash([network_id; 32])), ..Extras::default() };
    let network = spawn_with(config, extras, &mut registry).await.expect("the node starts");
    Node { id, network, registry }
}

#[tokio::test]
async fn each_failure_is_reported_with_its_address_and_cause() {
    let closed = TcpSocket::new_v4().expect("a socket");
    closed.bind(any_port()).expect("a free port");
    let (_silent, silent_address) = listener().await;
    let (web, web_address) = listener().await;
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = web.accept().await {
            let _ = stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await;
        }
    });

    let same_key = start(config(1)).await;
    let other_key = start(config(2)).await;
    let copy = start_with_id(config(3), 2).await;
    let full = start(Config { limits: Limits { connections: 0, ..Limits::default() }, ..config(4) }).await;
    let network = taonet_chain::Network { genesis: Hash([0xab; 32]), ..NETWORK };
    let foreign = start(Config { network, ..config(5) }).await;

    let cases = [
        // On macOS, a port that is only bound does not answer at all.
        #[cfg(target_os = "linux")]
        (Address::tcp(closed.local_addr().expect("bound")), "nothing is listening on that port"),
        (silent_address, "did not respond in time"),
        (web_address, "is not a taonet peer"),
        (same_key.address(), "another node with the same key"),
        (other_key.address().of_node(config(6).key.account()), "has a different key"),
        (copy.address(), "another copy of this network"),
        (full.address(), "closed the connection after the handshake"),
        (foreign.address(), "its genesis is abababab, but this node's genesis is 05050505"),
    ];
    let peers = cases.iter().map(|(address, _)| address.clone()).collect();
    let mut node = start_with_id(Config { peers, ..config(1) }, 1).await;

    for (address, cause) in cases {
        let address = address.multiaddr().to_string();
        println!("waiting for `{cause}` at {address} in {:?}", *node.network.failures.borrow());

        let reported = node.network.failures.wait_for(|failures| {
            failures.iter().any(|failure| failure.address == address && failure.cause.contains(cause))
        });
        within(reported).await.expect("the network runs");
    }
}

#[tokio::test]
async fn a_learned_address_is_reported_although_it_is_dropped_within_a_second() {
    let (listener, address) = listener().await;
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });

    // Without a bootnode, the address is never learned a second time.
    let authority = config(2).key.account();
    let mut node = start(config(1)).await;
    node.tell(Command::Authorities(vec![authority])).await;
    node.tell(Command::Learn(address.of_node(authority))).await;

    let failures = within(node.network.failures.wait_for(|failures| !failures.is_empty())).await;
    assert_eq!(failures.expect("the network runs")[0].node, Some(authority));
}

#[tokio::test]
async fn a_peer_that_restarts_before_its_old_connection_ends_can_broadcast_again() {
    let mut staying = start(config(1)).await;
    let (proxy, address) = listener().await;
    let leaving = start(Config { peers: vec![address], ..config(2) }).await;

    // The proxy stops forwarding, so `staying` does not learn that the peer has ended.
    let (mut near, _) = within(proxy.accept()).await.expect("a connection");
    let mut far = TcpStream::connect(staying.address().socket()).await.expect("a connection");
    tokio::select! {
        _ = copy_bidirectional(&mut near, &mut far) => panic!("the connection has ended"),
        () = staying.await_peers(1) => {}
    }
    leaving.network.stop().await;

    // A direct message over the new connection admits `staying`, although gossip has not greeted the new process.
    let mut back = start(Config { peers: vec![staying.address()], ..config(2) }).await;
    let mut ticks = tokio::time::interval(crate::config::FIRST_HEARTBEAT);
    within(async {
        while back.network.peers.borrow().is_empty() {
            staying.tell(Command::Send { to: back.id, message: vote(1) }).await;
            ticks.tick().await;
        }
    })
    .await;
    drop(far);

    while !matches!(back.event().await, Event::Disconnected(_)) {}
    back.await_peers(1).await;
    back.broadcast(&vote(2)).await;
    staying.expect(&vote(2), Acceptance::Accept).await;
}
