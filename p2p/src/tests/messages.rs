//! Starting and connecting nodes, broadcasts and direct messages.

use super::*;
use crate::{Error, config::GOSSIP_BYTES};
use std::net::TcpListener;
use taonet_chain::Network;
use taonet_consensus::{MAX_MESSAGE_BYTES, Misbehavior};

async fn start_error(listen: Address) -> Error {
    let config = Config { listen: vec![listen], ..config(9) };
    match spawn(config, &mut Registry::default()).await {
        Ok(_) => panic!("the port is taken"),
        Err(error) => error,
    }
}

fn assert_taken(error: &Error, port: u16) {
    assert!(matches!(error, Error::PortTaken { .. }), "{error}");
    assert!(error.to_string().contains(&format!("/{port}")), "{error}");
}

#[tokio::test]
async fn a_taken_port_is_named() {
    let listener = TcpListener::bind(any_port()).unwrap();
    let address = listener.local_addr().unwrap();
    assert_taken(&start_error(Address::tcp(address)).await, address.port());
}

#[tokio::test]
async fn a_port_taken_by_another_node_is_named() {
    let listen = vec![Address::tcp(any_port()), Address::tcp(any_port())];
    let node = start(Config { listen, ..config(1) }).await;
    assert_eq!(node.network.listening.len(), 2);
    for address in node.network.listening.clone() {
        let port = address.socket().port();
        let error = start_error(address).await;
        assert!(matches!(error, Error::PortTaken { .. }), "{error}");
        assert!(error.to_string().contains(&port.to_string()), "{error}");
    }
}

#[tokio::test]
async fn an_address_of_another_machine_cannot_be_listened_on() {
    let error = start_error("192.0.2.1:4000".parse().unwrap()).await;
    assert!(matches!(error, Error::Listen { .. }), "{error}");
}

#[tokio::test]
async fn a_node_is_found_at_each_of_its_addresses() {
    let listen = vec![Address::tcp(any_port()), Address::tcp(any_port())];
    let mut centre = start(Config { listen, ..config(1) }).await;
    let mut nodes = Vec::new();
    for (n, address) in (2..).zip(centre.network.listening.clone()) {
        nodes.push(start(Config { peers: vec![address], ..config(n) }).await);
    }
    centre.await_peers(2).await;
    for node in &mut nodes {
        node.await_peers(1).await;
    }
}

#[tokio::test]
async fn both_may_dial_at_once() {
    let (mut one, mut two) = (start(config(1)).await, start(config(2)).await);
    let (a, b) = (one.network.listening[0].clone(), two.network.listening[0].clone());
    // A list of all nodes names the node itself as well.
    for address in [a, b] {
        tokio::join!(one.tell(Command::Dial(address.clone())), two.tell(Command::Dial(address)));
    }
    one.await_peers(1).await;
    two.await_peers(1).await;
}

async fn refusal(node: &mut Node) -> String {
    loop {
        match node.event().await {
            Event::Refused { network, .. } => return network,
            Event::Received { .. } => {}
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn a_peer_of_another_network_is_refused_on_both_sides() {
    let others = [Network { genesis: Hash([6; 32]), ..NETWORK }, Network { branch: 1, ..NETWORK }];
    for other in others {
        let mut ours = start(config(1)).await;
        let peers = vec![ours.network.listening[0].clone()];
        let mut theirs = start(Config { network: other, peers, ..config(2) }).await;
        let named = |network: Network| format!("/taonet/1/{}/{}", network.genesis, network.branch);
        assert_eq!(refusal(&mut ours).await, named(other));
        assert_eq!(refusal(&mut theirs).await, named(NETWORK));
        for node in [&ours, &theirs] {
            assert!(node.network.peers.borrow().is_empty());
            assert_eq!(node.count("taonet_p2p_refused_total{reason=\"OtherNetwork\"}"), 1);
        }
    }
}

#[tokio::test]
async fn a_configured_peer_is_dialled_again_after_a_disconnection() {
    let mut nodes = line(2).await;
    let [first, second] = [nodes[0].id, nodes[1].id];
    nodes[0].tell(Command::Disconnect(second)).await;
    for (node, other) in [(0, second), (1, first)] {
        assert!(matches!(nodes[node].event().await, Event::Connected(id) if id == other));
        assert!(matches!(nodes[node].event().await, Event::Disconnected(id) if id == other));
        assert!(matches!(nodes[node].event().await, Event::Connected(id) if id == other));
    }
}

#[tokio::test]
async fn a_node_that_comes_back_on_its_port_is_found_again() {
    let mut nodes = line(2).await;
    let second = nodes.pop().unwrap();
    let mut first = nodes.pop().unwrap();
    let listen = vec![first.network.listening[0].clone()];
    first.network.stop().await;
    let mut second = second;
    second.await_peers(0).await;
    first = start(Config { listen, ..config(1) }).await;
    first.await_peers(1).await;
    second.await_peers(1).await;
}

#[tokio::test]
async fn a_peer_can_be_added_later() {
    let mut one = start(config(1)).await;
    let mut two = start(config(2)).await;
    one.tell(Command::Dial(two.address())).await;
    one.await_peers(1).await;
    two.await_peers(1).await;
}

#[tokio::test]
async fn dropping_the_events_ends_the_network() {
    let node = start(config(1)).await;
    drop(node.network.events);
    within(node.network.task).await.unwrap();
    assert!(node.network.commands.is_closed());
}

/// Nodes that all know each other.
async fn full_mesh(count: u8) -> Vec<Node> {
    let mut nodes: Vec<Node> = Vec::new();
    for n in 1..=count {
        let peers = nodes.iter().map(Node::address).collect();
        nodes.push(start(Config { listen: vec![Address::tcp(any_port())], peers, ..config(n) }).await);
    }
    for node in &mut nodes {
        node.await_peers(usize::from(count) - 1).await;
    }
    nodes
}

async fn everybody_hears_everybody(mut nodes: Vec<Node>) {
    for (n, node) in nodes.iter().enumerate() {
        node.broadcast(&vote(n as u64)).await;
    }
    for (n, node) in nodes.iter_mut().enumerate() {
        let mut heard = Vec::new();
        for _ in 0..3 {
            let (from, message, id) = node.message().await;
            node.tell(Command::Verdict { from, id, verdict: Verdict::Accept }).await;
            heard.push(message.encode());
        }
        heard.sort();
        let others = (0..4).filter(|other| *other != n);
        let mut expected: Vec<_> = others.map(|other| vote(other as u64).encode()).collect();
        expected.sort();
        assert_eq!(heard, expected, "each exactly once");
    }
}

#[tokio::test]
async fn four_nodes_hear_each_other() {
    everybody_hears_everybody(full_mesh(4).await).await;
}

#[tokio::test]
async fn many_nodes_can_share_one_address() {
    let mut nodes = full_mesh(16).await;
    nodes[0].broadcast(&vote(1)).await;
    for node in &mut nodes[1..] {
        node.expect(&vote(1), Verdict::Accept).await;
    }
}

#[tokio::test]
async fn nothing_is_forwarded_before_it_is_accepted() {
    let mut nodes = line(3).await;
    for n in 1..=4 {
        nodes[0].broadcast(&vote(n)).await;
    }
    for (n, verdict) in
        [Verdict::Ignore, Verdict::Reject(Misbehavior::Signature), Verdict::Accept, Verdict::Accept]
            .into_iter()
            .enumerate()
    {
        nodes[1].expect(&vote(n as u64 + 1), verdict).await;
    }
    let relay = nodes[1].id;
    assert_eq!(nodes[2].expect(&vote(3), Verdict::Accept).await, relay);
    assert_eq!(nodes[2].expect(&vote(4), Verdict::Accept).await, relay);
}

#[tokio::test]
async fn a_direct_message_reaches_its_recipient_only() {
    let mut nodes = line(3).await;
    let (sender, other) = (nodes[1].id, nodes[2].id);
    nodes[1].tell(Command::Send { to: nodes[0].id, message: vote(1) }).await;
    nodes[1].tell(Command::Send { to: other, message: vote(2) }).await;
    assert_eq!(nodes[0].expect(&vote(1), Verdict::Accept).await, sender);
    assert_eq!(nodes[2].expect(&vote(2), Verdict::Accept).await, sender);
    nodes[1].broadcast(&vote(3)).await;
    nodes[0].expect(&vote(3), Verdict::Accept).await;
}

#[tokio::test]
async fn a_direct_message_to_nobody_is_counted() {
    let mut nodes = line(2).await;
    let stranger = config(9).key.account();
    nodes[0].tell(Command::Send { to: stranger, message: vote(1) }).await;
    nodes[0].broadcast(&vote(2)).await;
    nodes[1].expect(&vote(2), Verdict::Accept).await;
    assert_eq!(nodes[0].count("taonet_p2p_dropped_total{reason=\"NotConnected\"}"), 1);
}

#[tokio::test]
async fn long_messages_are_announced_and_fetched_along_a_line() {
    let mut nodes = line(3).await;
    for bytes in [GOSSIP_BYTES / 2, GOSSIP_BYTES + 1, MAX_MESSAGE_BYTES * 3 / 4] {
        let message = proposal(bytes);
        nodes[0].broadcast(&message).await;
        nodes[1].expect(&message, Verdict::Accept).await;
        nodes[2].expect(&message, Verdict::Accept).await;
    }
}

#[tokio::test]
async fn long_messages_can_be_sent_directly() {
    let mut nodes = line(2).await;
    let message = blocks(MAX_MESSAGE_BYTES * 3 / 4);
    nodes[0].tell(Command::Send { to: nodes[1].id, message: message.clone() }).await;
    nodes[1].expect(&message, Verdict::Accept).await;
}

#[tokio::test]
async fn an_own_message_that_is_too_long_is_not_sent() {
    let mut nodes = line(2).await;
    nodes[0].broadcast(&proposal(MAX_MESSAGE_BYTES + 1)).await;
    nodes[0].tell(Command::Send { to: nodes[1].id, message: blocks(MAX_MESSAGE_BYTES + 1) }).await;
    nodes[0].broadcast(&vote(1)).await;
    nodes[1].expect(&vote(1), Verdict::Accept).await;
    assert_eq!(nodes[0].count("taonet_p2p_dropped_total{reason=\"TooLong\"}"), 2);
}

#[tokio::test]
async fn the_same_broadcast_twice_arrives_once() {
    let mut nodes = line(2).await;
    for _ in 0..2 {
        nodes[0].broadcast(&vote(1)).await;
    }
    // A node does not send a message back to its sender.
    nodes[1].expect(&vote(1), Verdict::Accept).await;
    nodes[1].broadcast(&vote(1)).await;
    nodes[0].broadcast(&vote(2)).await;
    nodes[1].broadcast(&vote(3)).await;
    nodes[1].expect(&vote(2), Verdict::Accept).await;
    nodes[0].expect(&vote(3), Verdict::Accept).await;
}

#[tokio::test]
async fn transactions_and_votes_travel_side_by_side() {
    let mut nodes = line(2).await;
    let messages: [Message; 2] = [transaction(1), vote(1)];
    for message in &messages {
        nodes[0].broadcast(message).await;
    }
    let mut heard = vec![nodes[1].message().await.1.encode(), nodes[1].message().await.1.encode()];
    let mut expected = messages.map(|message| message.encode());
    heard.sort();
    expected.sort();
    assert_eq!(heard, expected);
}

#[tokio::test]
async fn a_node_without_peers_can_broadcast() {
    let node = start(config(1)).await;
    node.broadcast(&vote(1)).await;
    node.network.stop().await;
}
