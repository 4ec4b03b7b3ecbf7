//! Tests of which votes are forwarded.

use super::*;

/// A vote of node `n` that is different for each `height`.
fn vote_of(n: u8, height: u64) -> Message {
    Message::Vote(Vote::sign(&config(n).key, &NETWORK, (height, 0, VoteKind::Prevote), None))
}

/// Lets the first node vote until the second node would forward the vote, or until it would not. Returns that vote.
async fn vote_until(nodes: &mut [Node], heights: std::ops::RangeFrom<u64>, is_forwarded: bool) -> Message {
    let mut pace = tokio::time::interval(Duration::from_millis(20));
    for height in heights {
        pace.tick().await;
        nodes[0].broadcast(&vote_of(1, height)).await;
        let (from, message, id) = nodes[1].message().await;
        let is_reached = id.is_some() == is_forwarded;
        nodes[1].give_verdict(from, id, Acceptance::Accept).await;
        if is_reached {
            return message;
        }
    }
    unreachable!("the heights never end")
}

#[tokio::test]
async fn votes_are_forwarded_only_while_their_author_lacks_a_link() {
    for status in [LinkStatus::Cut, LinkStatus::Mute] {
        let mut nodes = full_mesh(3).await;
        within(vote_until(&mut nodes, 0.., false)).await;
        link(&nodes[0], &nodes[2], Link { status, ..Link::default() });
        let forwarded = within(vote_until(&mut nodes, 10_000.., true)).await;
        while nodes[2].message().await.1 != forwarded {}
        heal(&nodes[0]);
        within(vote_until(&mut nodes, 20_000.., false)).await;
    }
}

#[tokio::test]
async fn votes_are_forwarded_to_a_node_that_their_author_does_not_know() {
    let mut nodes = line(2).await;
    within(vote_until(&mut nodes, 0.., false)).await;
    let mut observer = start(Config { peers: vec![nodes[1].address()], ..config(3) }).await;
    let forwarded = within(vote_until(&mut nodes, 10_000.., true)).await;
    while observer.message().await.1 != forwarded {}
}

#[test]
fn a_node_announces_nothing_before_its_first_vote() {
    let mut reach = crate::reach::Reach::default();
    reach.add_listener(libp2p::PeerId::random());
    assert_eq!(reach.due, None);

    reach.voted();
    assert!(reach.due.take().is_some());
    reach.voted();
    assert_eq!(reach.due, None, "only a change is announced");
}
