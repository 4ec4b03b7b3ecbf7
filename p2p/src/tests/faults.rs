//! Links that are cut, muted, slow or lossy, over real sockets.

use super::*;
use crate::{LinkFaults, LinkStatus};
use tokio::time::Instant;

const CUT: LinkFaults =
    LinkFaults { status: LinkStatus::Cut, latency: Duration::ZERO, jitter: Duration::ZERO, loss_ppm: 0 };

/// Two connected nodes; the second dials the first.
async fn pair() -> [Node; 2] {
    let mut first = start(Config { listen: vec![Address::tcp(any_port())], ..config(1) }).await;
    let peers = vec![first.address()];
    let mut second = start(Config { listen: vec![Address::tcp(any_port())], peers, ..config(2) }).await;
    first.await_peers(1).await;
    second.await_peers(1).await;
    [first, second]
}

/// Sets the faults of the link from `node` to `peer`.
fn link(node: &Node, peer: &Node, link: LinkFaults) {
    let links = [(peer.id, link)].into();
    node.network.links.set(NodeFaults { seed: 7, links }).expect("within bounds");
}

fn heal(node: &Node) {
    node.network.links.set(NodeFaults::default()).expect("within bounds");
}

async fn say(from: &Node, to: &Node, message: &Message) {
    from.tell(Command::Send { to: to.id, message: message.clone() }).await;
}

/// Cuts the link at both ends, sends from both, heals it, and checks what arrived.
#[tokio::test]
async fn nothing_crosses_a_cut() {
    let mut nodes = pair().await;
    for end in [0, 1] {
        link(&nodes[end], &nodes[1 - end], CUT);
    }
    for (from, to) in [(0, 1), (1, 0)] {
        nodes[from].broadcast(&vote(1)).await;
        say(&nodes[from], &nodes[to], &vote(2)).await;
    }
    nodes[0].await_peers(0).await;
    nodes[1].await_peers(0).await;
    for end in [0, 1] {
        heal(&nodes[end]);
    }
    nodes[0].await_peers(1).await;
    nodes[1].await_peers(1).await;
    for (from, to) in [(0, 1), (1, 0)] {
        say(&nodes[from], &nodes[to], &vote(3)).await;
        nodes[to].expect(&vote(3), Acceptance::Accept).await;
    }
}

#[tokio::test]
async fn one_end_is_enough_to_cut() {
    for end in [0, 1] {
        let mut nodes = pair().await;
        link(&nodes[end], &nodes[1 - end], CUT);
        nodes[0].await_peers(0).await;
        nodes[1].await_peers(0).await;
        heal(&nodes[end]);
        nodes[0].await_peers(1).await;
        nodes[1].await_peers(1).await;
    }
}

#[tokio::test]
async fn a_cut_from_the_start_refuses_whoever_dials() {
    let listen = vec![Address::tcp(any_port())];
    let second_id = config(2).key.account();
    let link_faults = NodeFaults { seed: 1, links: [(second_id, CUT)].into() };
    let mut first = start(Config { listen, link_faults, ..config(1) }).await;
    let peers = vec![first.address()];
    let second = start(Config { peers, ..config(2) }).await;
    let dialled_often = async {
        while second.count("taonet_p2p_dials_total") < 4 {
            tokio::task::yield_now().await;
        }
    };
    within(dialled_often).await;
    assert!(first.network.peers.borrow().is_empty() && second.network.peers.borrow().is_empty());
    assert!(first.network.events.try_recv().is_none());
    let mut second = second;
    heal(&first);
    second.await_peers(1).await;
    assert!(matches!(first.event().await, Event::Connected(id) if id == second_id));
}

#[tokio::test]
async fn a_cut_does_not_affect_other_links() {
    let mut nodes = pair().await;
    let peers = vec![nodes[0].address()];
    let mut third = start(Config { peers, ..config(3) }).await;
    third.await_peers(1).await;
    nodes[0].await_peers(2).await;
    link(&nodes[0], &nodes[1], CUT);
    nodes[1].await_peers(0).await;
    say(&third, &nodes[0], &vote(1)).await;
    nodes[0].expect(&vote(1), Acceptance::Accept).await;
}

#[tokio::test]
async fn a_mute_node_receives_and_its_messages_arrive_later() {
    let [mut mute, mut other] = pair().await;
    link(&mute, &other, LinkFaults { status: LinkStatus::Mute, ..LinkFaults::default() });
    mute.broadcast(&vote(1)).await;
    other.broadcast(&vote(2)).await;
    mute.expect(&vote(2), Acceptance::Accept).await;
    other.broadcast(&vote(3)).await;
    mute.expect(&vote(3), Acceptance::Accept).await;
    while let Some(event) = other.network.events.try_recv() {
        assert!(matches!(event, Event::Connected(_)), "{event:?}");
    }
    heal(&mute);
    other.expect(&vote(1), Acceptance::Accept).await;
}

#[tokio::test]
async fn latency_applies_only_in_the_given_direction() {
    let [mut slow, mut other] = pair().await;
    let latency = Duration::from_millis(150);
    link(&slow, &other, LinkFaults { latency, ..LinkFaults::default() });
    let started = Instant::now();
    slow.broadcast(&vote(1)).await;
    other.expect(&vote(1), Acceptance::Accept).await;
    assert!(started.elapsed() >= latency, "{:?}", started.elapsed());
    other.broadcast(&vote(2)).await;
    slow.expect(&vote(2), Acceptance::Accept).await;
    // A body that is much larger than the stream's buffer arrives complete.
    let long = proposal(1_000_000);
    say(&slow, &other, &long).await;
    other.expect(&long, Acceptance::Accept).await;
}

#[tokio::test]
async fn a_lossy_link_delays_messages_but_loses_none() {
    let [lossy, mut other] = pair().await;
    let jitter = Duration::from_millis(5);
    link(&lossy, &other, LinkFaults { latency: jitter, jitter, loss_ppm: 200_000, status: LinkStatus::Open });
    for n in 0..20 {
        lossy.broadcast(&vote(n)).await;
    }
    for n in 0..20 {
        other.expect(&vote(n), Acceptance::Accept).await;
    }
}
