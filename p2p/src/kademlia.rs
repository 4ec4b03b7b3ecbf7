//! libp2p's Kademlia, restricted to finding nodes.
//!
//! The library would dial every address that a peer names, without a limit. So this wrapper fails its dials, and
//! reports the addresses to the swarm loop instead. When the dialer has connected to them, they enter the routing
//! table, and the next lookup asks them too. No records are stored.

use crate::{codec::Names, config::LOOKUP_INTERVAL};
use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    kad::{self, BucketInserts, K_VALUE, KadPeer, Mode, StoreInserts, store::MemoryStore},
    swarm::{
        ConnectionDenied, ConnectionId, DialError, DialFailure, FromSwarm, NetworkBehaviour, THandler,
        THandlerInEvent, THandlerOutEvent, ToSwarm,
    },
};
use std::{
    collections::VecDeque,
    task::{Context, Poll, ready},
};

type Library = kad::Behaviour<MemoryStore>;

/// The event type of Kademlia's connection handler. The library does not export it by name.
type HandlerEvent = THandlerOutEvent<Library>;

#[derive(Debug)]
pub(crate) enum KademliaEvent {
    /// A peer has sent a request.
    Asked(PeerId),
    /// A peer has answered with these nodes.
    Found { source: PeerId, nodes: Vec<KadPeer> },
}

pub(crate) struct Kademlia {
    pub(crate) inner: Library,
    /// The swarm drains this queue before it delivers the next frame.
    events: VecDeque<KademliaEvent>,
}

impl Kademlia {
    pub(crate) fn new(me: PeerId, names: &Names, discovers: bool) -> Kademlia {
        let mut config = kad::Config::new(names.kademlia.clone());
        config
            .set_kbucket_inserts(BucketInserts::Manual)
            .set_periodic_bootstrap_interval(discovers.then_some(LOOKUP_INTERVAL))
            .set_record_filtering(StoreInserts::FilterBoth)
            .set_replication_interval(None)
            .set_publication_interval(None)
            .set_provider_publication_interval(None);

        // Every node answers, so that any node can be a bootnode.
        let mut inner = Library::with_config(me, MemoryStore::new(me), config);
        inner.set_mode(Some(Mode::Server));
        Kademlia { inner, events: VecDeque::new() }
    }
}

impl NetworkBehaviour for Kademlia {
    type ConnectionHandler = THandler<Library>;
    type ToSwarm = KademliaEvent;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_inbound_connection(connection, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        address: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_outbound_connection(connection, peer, address, role, port)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.inner.on_swarm_event(event);
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        mut event: HandlerEvent,
    ) {
        match &mut event {
            HandlerEvent::FindNodeRes { closer_peers, .. } => {
                closer_peers.truncate(K_VALUE.get());
                self.events.push_back(KademliaEvent::Found { source: peer, nodes: closer_peers.clone() });
            }
            HandlerEvent::FindNodeReq { .. }
            | HandlerEvent::GetProvidersReq { .. }
            | HandlerEvent::AddProvider { .. }
            | HandlerEvent::GetRecord { .. }
            | HandlerEvent::PutRecord { .. } => self.events.push_back(KademliaEvent::Asked(peer)),
            _ => {}
        }
        self.inner.on_connection_handler_event(peer, connection, event);
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ToSwarm<KademliaEvent, THandlerInEvent<Self>>> {
        if let Some(event) = self.events.pop_front() {
            return Poll::Ready(ToSwarm::GenerateEvent(event));
        }

        loop {
            match ready!(self.inner.poll(cx)) {
                ToSwarm::NotifyHandler { peer_id, handler, event } => {
                    return Poll::Ready(ToSwarm::NotifyHandler { peer_id, handler, event });
                }
                ToSwarm::Dial { opts } => self.inner.on_swarm_event(FromSwarm::DialFailure(DialFailure {
                    peer_id: opts.get_peer_id(),
                    error: &DialError::Aborted,
                    connection_id: opts.connection_id(),
                })),
                _ => {}
            }
        }
    }
}
