//! Tests with hostile peers, which use the right protocols but send invalid messages.

use super::*;
use crate::{
    Event as NodeEvent, FaultControl,
    address::{keypair, peer_id},
    codec::{Announcement, Frames, Names, Request, Response, inline},
    config::{
        CONTROL_FRAMES, FETCHES, FETCHES_PER_PEER, GOSSIP_BYTES, GOSSIP_FRAME_BYTES, HANDSHAKES, IDLE_TIME,
        TURN_BYTES, VIOLATIONS,
    },
    gossip::{self, Gossip, GossipEvent},
    swarm_loop::{Behaviour, BehaviourEvent, direct},
    transport::{self, Throttle},
};
use futures::StreamExt;
use libp2p::{
    Swarm,
    gossipsub::Event::Subscribed,
    identify,
    request_response::{self, Event, ResponseChannel},
    swarm::{self, SwarmEvent},
};
use taonet_consensus::{MAX_MESSAGE_BYTES, Misbehavior};
use tokio::{io::AsyncReadExt, net::TcpStream};

/// The hostile node's size limit for gossip frames. It is far above what honest nodes accept.
const HOSTILE_FRAME: usize = 16 << 20;

/// A malicious node, which sends arbitrary bytes and ignores the size limits.
struct Hostile {
    swarm: Swarm<Behaviour>,
    names: Names,
}

impl Hostile {
    /// Connects to `victim` and waits until the victim has subscribed to both gossip topics.
    async fn against(victim: &Node) -> Hostile {
        Hostile::number(66, victim).await
    }

    /// Like [`Hostile::against`], for tests with several hostile nodes. Each `n` gives a different key.
    async fn number(n: u8, victim: &Node) -> Hostile {
        Hostile::changed(n, victim, |_| {}).await
    }

    async fn changed(n: u8, victim: &Node, change: impl FnOnce(&mut Behaviour)) -> Hostile {
        let key = keypair(&Keypair::from_seed([n; 32])).unwrap();
        let names = Names::of(&NETWORK).unwrap();
        let mut behaviour = Behaviour::new(
            &key,
            &names,
            &Limits::default(),
            &crate::Discovery::default(),
            crate::Version::OWN,
        )
        .unwrap();
        behaviour.gossip =
            Gossip::new(&names, gossip::config(&names).max_transmit_size(HOSTILE_FRAME)).unwrap();
        behaviour.direct = direct(&names, Frames::unlimited());
        change(&mut behaviour);
        let links = FaultControl::new(NodeFaults::default()).unwrap();
        let transport = transport::build(
            crate::tcp::Tcp::default(),
            &key,
            crate::identity::Identity::new(None),
            &links,
            Throttle::new(&Limits::default()),
            Duration::MAX,
        )
        .unwrap();
        let settings = swarm::Config::with_tokio_executor().with_idle_connection_timeout(IDLE_TIME);
        let mut swarm = Swarm::new(transport, behaviour, key.public().to_peer_id(), settings);
        swarm.dial(victim.network.listening[0].multiaddr()).unwrap();
        let mut hostile = Hostile { swarm, names };
        for _ in 0..2 {
            hostile
                .until(|event| {
                    matches!(
                        event,
                        SwarmEvent::Behaviour(BehaviourEvent::Gossip(GossipEvent::Library(
                            Subscribed { .. }
                        )))
                    )
                })
                .await;
        }
        hostile
    }

    async fn until(&mut self, found: impl Fn(&SwarmEvent<BehaviourEvent>) -> bool) {
        within(async { while !found(&self.swarm.select_next_some().await) {} }).await;
    }

    /// Runs until the victim ends the connection.
    async fn until_banned(mut self) {
        self.until(|event| matches!(event, SwarmEvent::ConnectionClosed { num_established: 0, .. })).await;
    }

    /// Waits for a request, and returns it with the channel for its response.
    async fn next_request(&mut self) -> (Request, ResponseChannel<Response>) {
        loop {
            if let SwarmEvent::Behaviour(BehaviourEvent::Direct(Event::Message {
                message: request_response::Message::Request { request, channel, .. },
                ..
            })) = self.swarm.select_next_some().await
            {
                return (request.expect("the victim's requests are well-formed"), channel);
            }
        }
    }

    /// Waits until the victim asks for a body. The victim also announces its reach, on a timer, so the next request
    /// need not be a fetch.
    async fn next_fetch(&mut self) -> ResponseChannel<Response> {
        loop {
            let (request, channel) = self.next_request().await;
            if matches!(request, Request::Body(_)) {
                return channel;
            }

            // This fails only if the victim has stopped waiting.
            let _ = self.swarm.behaviour_mut().direct.send_response(channel, Response::Received);
        }
    }

    /// Waits for a fetch and answers it.
    async fn respond(&mut self, response: Response) {
        let channel = self.next_fetch().await;
        self.swarm.behaviour_mut().direct.send_response(channel, response).unwrap();
    }

    /// Waits for a number of fetches and answers none of them.
    async fn hold_fetches(&mut self, count: usize) -> Vec<ResponseChannel<Response>> {
        let mut held = Vec::new();
        while held.len() < count {
            held.push(within(self.next_fetch()).await);
        }
        held
    }

    fn publish(&mut self, payload: Vec<u8>) {
        let topic = self.names.agreement.hash();
        self.swarm.behaviour_mut().gossip.inner.publish(topic, payload).unwrap();
    }

    fn request(&mut self, victim: &NodeId, request: Request) {
        let victim = peer_id(victim).unwrap();
        self.swarm.behaviour_mut().direct.send_request(&victim, Ok(request));
    }
}

/// Starts a victim with two peers, one honest and one hostile.
async fn three_nodes() -> (Node, Node, Hostile) {
    scene_with(Limits::default()).await
}

async fn scene_with(limits: Limits) -> (Node, Node, Hostile) {
    let mut victim = start(Config { limits, ..config(1) }).await;
    let mut honest = start(Config { peers: vec![victim.address()], ..config(2) }).await;
    honest.await_peers(1).await;
    let hostile = Hostile::against(&victim).await;
    victim.await_peers(2).await;
    (victim, honest, hostile)
}

/// Asserts that the next message that the victim receives is a new vote from the honest peer.
async fn still_hears(victim: &mut Node, honest: &Node) {
    honest.broadcast(&vote(42)).await;
    assert_eq!(victim.expect(&vote(42), Acceptance::Accept).await, honest.id);
}

async fn banned_for(misbehavior: &str, attack: impl Fn(&mut Hostile, &NodeId, u32)) {
    let (mut victim, honest, mut hostile) = three_nodes().await;
    for n in 0..VIOLATIONS {
        attack(&mut hostile, &victim.id, n);
    }
    hostile.until_banned().await;
    victim.await_peers(1).await;
    still_hears(&mut victim, &honest).await;
    let counted = victim.count(&format!("taonet_p2p_offences_total{{reason=\"{misbehavior}\"}}"));
    assert_eq!(counted, u64::from(VIOLATIONS));
    assert_eq!(victim.count("taonet_p2p_refused_total{reason=\"Banned\"}"), 1);
}

#[tokio::test]
async fn silent_connections_do_not_block_new_peers() {
    let mut victim = start(config(1)).await;
    let address = victim.network.listening[0].socket();
    let mut silent = Vec::new();
    for _ in 0..2 * HANDSHAKES {
        silent.push(within(TcpStream::connect(address)).await.unwrap());
    }
    let _honest = start(Config { peers: vec![victim.address()], ..config(2) }).await;
    victim.await_peers(1).await;
    // The oldest silent connection is closed to make room. The newest is closed when its handshake times out.
    for at in [0, 2 * HANDSHAKES - 1] {
        within(async { while silent[at].read(&mut [0; 64]).await.is_ok_and(|bytes| bytes > 0) {} }).await;
    }
}

#[tokio::test]
async fn an_authority_gets_in_when_strangers_hold_all_places() {
    let limits = Limits { connections: 2, ..Limits::default() };
    let mut victim = start(Config { limits, ..config(1) }).await;
    let peers = vec![victim.address()];
    let _strangers = [
        start(Config { peers: peers.clone(), ..config(2) }).await,
        start(Config { peers: peers.clone(), ..config(3) }).await,
    ];
    victim.await_peers(2).await;
    let authority = config(4);
    victim.tell(Command::Authorities(vec![authority.key.account()])).await;
    let _authority = start(Config { peers, ..authority }).await;
    victim.await_peers(3).await;
}

#[tokio::test]
async fn strangers_beyond_their_rate_delay_neither_authorities_nor_configured_peers() {
    let (limits, mut configured) =
        (Limits { bytes_per_second: 1, ..Limits::default() }, start(config(2)).await);
    let mut victim = start(Config { limits, peers: vec![configured.address()], ..config(1) }).await;
    victim.tell(Command::Authorities(vec![config(3).key.account()])).await;
    let mut authority = start(Config { peers: vec![victim.address()], ..config(3) }).await;
    let mut stranger = start(Config { peers: vec![victim.address()], ..config(4) }).await;
    let (to, long) = (victim.id, blocks(MAX_MESSAGE_BYTES / 2));
    stranger.await_peers(1).await;
    stranger.tell(Command::Send { to, message: blocks(2 * TURN_BYTES) }).await;
    for sender in [&mut configured, &mut authority] {
        sender.await_peers(1).await;
        sender.tell(Command::Send { to, message: long.clone() }).await;
        assert_eq!(victim.message().await.0, sender.id);
    }
}

#[tokio::test]
async fn a_peer_that_does_not_read_gossip_is_disconnected() {
    let deaf =
        start(Config { limits: Limits { bytes_per_second: 1, ..Limits::default() }, ..config(2) }).await;
    let limits = Limits { unread_time: Duration::from_millis(200), ..Limits::default() };
    let mut victim = start(Config { limits, peers: vec![deaf.address()], ..config(1) }).await;
    victim.await_peers(1).await;
    for n in 0..4 {
        victim.broadcast(&proposal(GOSSIP_BYTES / 2 + 1_000 * n)).await;
    }
    while !matches!(victim.event().await, NodeEvent::Disconnected(_)) {}
}

#[tokio::test]
async fn the_longest_gossip_messages_can_follow_each_other() {
    let mut nodes = line(2).await;
    let messages = Vec::from_iter((0..8).map(|n| proposal(GOSSIP_BYTES - 800 - 200 * n)));
    for message in &messages {
        assert!(message.encode().len() <= GOSSIP_BYTES);
        nodes[0].broadcast(message).await;
    }
    for message in &messages {
        nodes[1].expect(message, Acceptance::Accept).await;
    }
}

/// Strangers (peers that are not authorities) occupy all fetch slots by announcing messages and never sending them. An
/// authority's proposal must still arrive.
#[tokio::test]
async fn silent_strangers_do_not_keep_an_authoritys_proposal_away() {
    let (mut victim, honest, _) = three_nodes().await;
    victim.tell(Command::Authorities(vec![honest.id])).await;
    let mut held = Vec::new();
    for n in 0..(FETCHES / FETCHES_PER_PEER) as u8 {
        let mut hostile = Hostile::number(70 + n, &victim).await;
        for m in 0..FETCHES_PER_PEER as u8 {
            let announcement = Announcement {
                hash: Hash([n, m].repeat(16).try_into().unwrap()),
                bytes: GOSSIP_BYTES as u32 + 1,
            };
            hostile.publish(announcement.payload());
        }
        held.push(hostile.hold_fetches(FETCHES_PER_PEER).await);
        tokio::spawn(async move { while hostile.swarm.next().await.is_some() {} });
    }
    let long = proposal(2 * GOSSIP_BYTES);
    honest.broadcast(&long).await;
    assert_eq!(victim.expect(&long, Acceptance::Accept).await, honest.id);
}

#[tokio::test]
async fn a_reconnection_clears_no_violation() {
    let (mut victim, _honest, mut hostile) = three_nodes().await;
    let acknowledged = |event: &SwarmEvent<BehaviourEvent>| {
        use request_response::Message::Response as Reply;
        matches!(
            event,
            SwarmEvent::Behaviour(BehaviourEvent::Direct(Event::Message { message: Reply { .. }, .. }))
        )
    };
    for _ in 1..VIOLATIONS {
        hostile.request(&victim.id, Request::Message(vec![0xff]));
        hostile.until(acknowledged).await;
    }
    let peer = peer_id(&victim.id).unwrap();
    hostile.swarm.disconnect_peer_id(peer).unwrap();
    victim.await_peers(1).await;
    hostile.swarm.dial(victim.network.listening[0].multiaddr()).unwrap();
    hostile.until(|event| matches!(event, SwarmEvent::ConnectionEstablished { .. })).await;
    hostile.request(&victim.id, Request::Message(vec![0xff]));
    hostile.until_banned().await;
    assert_eq!(victim.count("taonet_p2p_refused_total{reason=\"Banned\"}"), 1);
}

#[tokio::test]
async fn malformed_gossip_gets_its_sender_banned() {
    banned_for("BadBytes", |hostile, _, n| hostile.publish(vec![n as u8; 1000])).await;
}

#[tokio::test]
async fn announcements_that_cannot_be_right_get_their_sender_banned() {
    banned_for("BadBytes", |hostile, _, n| {
        let announcement = Announcement { hash: Hash([n as u8; 32]), bytes: u32::MAX };
        hostile.publish(announcement.payload());
    })
    .await;
}

#[tokio::test]
async fn transactions_on_the_topic_of_votes_get_their_sender_banned() {
    banned_for("WrongTopic", |hostile, _, n| hostile.publish(inline(&transaction(n.into()).encode()))).await;
}

#[tokio::test]
async fn transactions_must_not_be_sent_directly() {
    banned_for("WrongTopic", |hostile, victim, n| {
        hostile.request(victim, Request::Message(transaction(n.into()).encode()));
    })
    .await;
}

#[tokio::test]
async fn an_authority_is_not_charged_for_transactions_that_it_forwards() {
    let (mut victim, honest, _) = scene_with(Limits { useless: 1, ..Limits::default() }).await;
    victim.tell(Command::Authorities(vec![honest.id])).await;
    for n in 0..4 * u64::from(VIOLATIONS) {
        honest.broadcast(&transaction(n)).await;
        victim.expect(&transaction(n), Acceptance::Ignore).await;
    }
    still_hears(&mut victim, &honest).await;
    assert_eq!(victim.count("taonet_p2p_offences_total{reason=\"Useless\"}"), 0);
}

#[tokio::test]
async fn malformed_direct_messages_get_their_sender_banned() {
    banned_for("BadBytes", |hostile, victim, n| {
        hostile.request(victim, Request::Message(vec![0xff; n as usize]));
    })
    .await;
}

#[tokio::test]
async fn direct_messages_must_not_be_broadcast() {
    banned_for("WrongTopic", |hostile, _, n| hostile.publish(inline(&Message::Fetch(n.into()).encode())))
        .await;
}

#[tokio::test]
async fn over_long_direct_frames_get_their_sender_banned() {
    banned_for("BadBytes", |hostile, victim, _| {
        hostile.request(victim, Request::Message(vec![0; 2 * MAX_MESSAGE_BYTES]));
    })
    .await;
}

/// An announced proposal can still be fetched after a stranger has sent several long, invalid messages.
#[tokio::test]
async fn bodies_of_a_stranger_displace_no_proposal() {
    let (mut victim, _honest, mut hostile) = three_nodes().await;
    let long = proposal(2 * GOSSIP_BYTES);
    victim.broadcast(&long).await;
    for n in 0..5 {
        let junk = proposal(MAX_MESSAGE_BYTES - (10 + n) * 1_000);
        hostile.publish(Announcement::of(&junk.encode()).payload());
        within(hostile.respond(Response::Body(junk.encode()))).await;
        let judged = victim.expect(&junk, Acceptance::Reject(Misbehavior::Unauthorized));
        tokio::select! {
            from = judged => assert_eq!(peer_id(&from), Some(*hostile.swarm.local_peer_id())),
            () = async { while hostile.swarm.next().await.is_some() {} } => {}
        }
    }
    hostile.request(&victim.id, Request::Body(Announcement::of(&long.encode()).hash));
    hostile
        .until(|event| {
            use request_response::Message::Response as Reply;
            let SwarmEvent::Behaviour(BehaviourEvent::Direct(Event::Message {
                message: Reply { response, .. },
                ..
            })) = event
            else {
                return false;
            };
            assert_eq!(*response, Response::Body(long.encode()));
            true
        })
        .await;
}

#[tokio::test]
async fn announcing_missing_bodies_gets_the_sender_banned() {
    // An honest peer's cache may have dropped the body, so a missing body only raises the peer's count of useless
    // messages. This test limits that count to 1, so each missing body becomes a violation.
    let (mut victim, honest, mut hostile) = scene_with(Limits { useless: 1, ..Limits::default() }).await;
    // The number of fetches per peer is limited, so let each fetch fail before announcing the next message.
    for n in 0..VIOLATIONS {
        let announcement = Announcement { hash: Hash([n as u8; 32]), bytes: GOSSIP_BYTES as u32 + 1 };
        hostile.publish(announcement.payload());
        within(hostile.respond(Response::Missing)).await;
    }
    hostile.until_banned().await;
    victim.await_peers(1).await;
    still_hears(&mut victim, &honest).await;
    let counted = victim.count("taonet_p2p_offences_total{reason=\"Useless\"}");
    assert_eq!(counted, u64::from(VIOLATIONS));
}

#[tokio::test]
async fn messages_the_replica_rejects_get_their_sender_banned() {
    let (mut victim, honest, mut hostile) = three_nodes().await;
    for n in 0..VIOLATIONS {
        hostile.publish(inline(&vote(n.into()).encode()));
    }
    let banned = tokio::spawn(hostile.until_banned());
    for n in 0..VIOLATIONS {
        victim.expect(&vote(n.into()), Acceptance::Reject(Misbehavior::Signature)).await;
    }
    within(banned).await.unwrap();
    victim.await_peers(1).await;
    still_hears(&mut victim, &honest).await;
}

/// A flood of valid but useless messages is tolerated only for a while.
#[tokio::test]
async fn a_flood_of_useless_messages_gets_its_sender_banned() {
    let useless = 16;
    let (mut victim, honest, mut hostile) = scene_with(Limits { useless, ..Limits::default() }).await;
    for n in 0..2 * u64::from(VIOLATIONS * useless) {
        hostile.publish(inline(&vote(1_000 + n).encode()));
    }
    let running = tokio::spawn(async move { hostile.until_banned().await });
    loop {
        match victim.event().await {
            NodeEvent::Received { from, id, .. } => {
                victim.give_verdict(from, id, Acceptance::Ignore).await;
            }
            NodeEvent::Disconnected(_) => break,
            _ => {}
        }
    }
    within(running).await.unwrap();
    victim.await_peers(1).await;
    let counted = victim.count("taonet_p2p_offences_total{reason=\"Useless\"}");
    assert_eq!(counted, u64::from(VIOLATIONS));
    // Messages that arrived before the ban may still be in the event queue, so skip them.
    honest.broadcast(&vote(42)).await;
    while victim.message().await.0 != honest.id {}
}

#[tokio::test]
async fn each_useless_transaction_of_a_page_counts_unless_an_authority_has_sent_it() {
    let page = Message::Waiting((0..4 * u64::from(VIOLATIONS)).map(transfer).collect());
    for (is_authority, violations) in [(false, VIOLATIONS), (true, 0)] {
        let (mut victim, sender, _) = scene_with(Limits { useless: 1, ..Limits::default() }).await;
        victim.tell(Command::Authorities(Vec::from_iter(is_authority.then_some(sender.id)))).await;
        sender.tell(Command::Send { to: victim.id, message: page.clone() }).await;
        for n in 0..4 * u64::from(VIOLATIONS) {
            victim.expect(&transaction(n), Acceptance::Ignore).await;
        }
        // Commands are handled in order, so all verdicts are counted when this one is confirmed.
        victim.tell(Command::Branch(1)).await;
        while !matches!(victim.event().await, NodeEvent::Branch) {}
        assert_eq!(victim.count("taonet_p2p_offences_total{reason=\"Useless\"}"), u64::from(violations));
    }
}

#[tokio::test]
async fn a_flood_of_control_frames_gets_its_sender_banned() {
    let (mut victim, honest, mut hostile) = three_nodes().await;
    let (gossip, topic) = (&mut hostile.swarm.behaviour_mut().gossip.inner, &hostile.names.agreement);
    for _ in 0..CONTROL_FRAMES + VIOLATIONS {
        assert!(gossip.unsubscribe(topic) && gossip.subscribe(topic).unwrap());
    }
    hostile.until_banned().await;
    victim.await_peers(1).await;
    still_hears(&mut victim, &honest).await;
    assert_eq!(victim.count("taonet_p2p_offences_total{reason=\"Useless\"}"), u64::from(VIOLATIONS));
}

#[tokio::test]
async fn a_flood_of_identify_pushes_gets_its_sender_banned() {
    let (victim, _honest, mut hostile) = three_nodes().await;
    let is_done = |event: &SwarmEvent<BehaviourEvent>| {
        matches!(
            event,
            SwarmEvent::Behaviour(BehaviourEvent::Identify(identify::Event::Pushed { .. }))
                | SwarmEvent::ConnectionClosed { .. }
        )
    };
    let peer = peer_id(&victim.id).unwrap();
    within(async {
        while hostile.swarm.is_connected(&peer) {
            hostile.swarm.behaviour_mut().identify.push([peer]);
            hostile.until(is_done).await;
        }
    })
    .await;
    assert_eq!(victim.count("taonet_p2p_refused_total{reason=\"Banned\"}"), 1);
}

#[tokio::test]
async fn over_long_gossip_is_dropped_and_counts_as_a_violation() {
    let (mut victim, honest, mut hostile) = three_nodes().await;

    // A peer's gossip arrives in order, so the proposal would come before the vote.
    hostile.publish(inline(&proposal(GOSSIP_BYTES + 1).encode()));
    hostile.publish(inline(&vote(1).encode()));
    let running = tokio::spawn(async move { while hostile.swarm.next().await.is_some() {} });

    let (_, first, _) = victim.message().await;
    assert!(first == vote(1), "the over-long proposal has arrived");
    assert_eq!(victim.count("taonet_p2p_offences_total{reason=\"BadBytes\"}"), 1);
    still_hears(&mut victim, &honest).await;
    running.abort();
}

#[tokio::test]
async fn an_over_long_gossip_frame_is_not_read() {
    let (mut victim, honest, mut hostile) = three_nodes().await;

    // The victim closes the gossip stream, so no later gossip can show that the frame has had its chance. A direct
    // message can: it shares the connection with the frame, and is several times as long.
    let direct = proposal(3 * GOSSIP_FRAME_BYTES);
    hostile.publish(inline(&proposal(GOSSIP_FRAME_BYTES).encode()));
    hostile.request(&victim.id, Request::Message(direct.encode()));
    let running = tokio::spawn(async move { while hostile.swarm.next().await.is_some() {} });

    let (_, first, _) = victim.message().await;
    assert!(first == direct, "the over-long proposal has arrived");
    let violations = victim.count("taonet_p2p_offences_total{reason=\"BadBytes\"}");
    assert_eq!(violations, 0, "the frame was read, and only then refused");
    still_hears(&mut victim, &honest).await;
    running.abort();
}

#[tokio::test]
async fn a_banned_peer_cannot_come_back_at_once() {
    let (mut victim, _honest, mut hostile) = three_nodes().await;
    for n in 0..VIOLATIONS {
        hostile.publish(vec![n as u8; 1000]);
    }
    hostile.until(|event| matches!(event, SwarmEvent::ConnectionClosed { num_established: 0, .. })).await;
    hostile.swarm.dial(victim.network.listening[0].multiaddr()).unwrap();
    // The victim closes the connection as soon as it learns the peer's key. The hostile node may briefly see the
    // connection as open.
    hostile
        .until(|event| {
            matches!(event, SwarmEvent::ConnectionClosed { .. } | SwarmEvent::OutgoingConnectionError { .. })
        })
        .await;
    victim.await_peers(1).await;
}
