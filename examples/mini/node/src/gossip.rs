//! How a message reaches the other nodes: gossip.
//!
//! A node sends a message to its *peers*, the nodes that it is connected to, and they pass it on to theirs. So it gets
//! everywhere, even if most nodes do not know each other. libp2p does that work, in four layers: TCP carries bytes,
//! Noise encrypts them, Yamux lets several streams share a connection, and gossipsub passes messages on.
//!
//! Here a node simply connects to all authorities. And gossipsub forwards a message before the node has checked it, so
//! one hostile peer could flood everybody. That is one reason why this network stays on your machine.

use crate::{message::Message, settings::Settings, tcp};
use anyhow::Result;
use libp2p::gossipsub::{self, IdentTopic, MessageAuthenticity, PublishError};
use libp2p::swarm::{self, DialError, Swarm, SwarmEvent, dial_opts::DialOpts};
use libp2p::{Transport, core::upgrade::Version, futures::StreamExt, identity::Keypair, noise, yamux};
use taonet_mini_ledger::{Account, encode, genesis::AUTHORITIES, hash};

/// The largest message that a node accepts; it stops listening to a peer that sends a larger one. A full block with its
/// votes takes about half of this. The rest is needed too, because gossipsub also counts what it has read ahead.
pub const MAX_MESSAGE_BYTES: usize = 32 * 1024;

/// Gossipsub delivers a message to those who have subscribed to its *topic*. One topic is enough here.
const TOPIC: &str = "mini";

/// One node's connections.
pub struct Gossip {
    swarm: Swarm<gossipsub::Behaviour>,
    me: Account,
    settings: Settings,
}

impl Gossip {
    /// Listens for peers as the node of `me`. Messages of more than `max_bytes` are neither sent nor read.
    pub async fn start(me: Account, settings: &Settings, max_bytes: usize) -> Result<Gossip> {
        let key = peer_key(me)?;
        let transport = tcp::Tcp(tcp::listen(settings.gossip_port(me)).await?)
            .upgrade(Version::V1)
            .authenticate(noise::Config::new(&key)?)
            .multiplex(yamux::Config::default())
            .boxed();

        let id = key.public().to_peer_id();
        let config = gossipsub::ConfigBuilder::default().max_transmit_size(max_bytes).build()?;
        let mut gossipsub = gossipsub::Behaviour::new(MessageAuthenticity::Signed(key), config)
            .map_err(anyhow::Error::msg)?;
        gossipsub.subscribe(&IdentTopic::new(TOPIC))?;

        let swarm = Swarm::new(transport, gossipsub, id, swarm::Config::with_tokio_executor());
        Ok(Gossip { swarm, me, settings: settings.clone() })
    }

    /// Starts to connect to each authority that is not a peer yet, or not any more.
    pub fn connect(&mut self) -> Result<()> {
        // Of two authorities, the later in the list calls the earlier.
        for authority in AUTHORITIES.map(Account::named).into_iter().take_while(|other| *other != self.me) {
            let id = peer_key(authority)?.public().to_peer_id();
            let address = tcp::address(self.settings.gossip_port(authority));
            match self.swarm.dial(DialOpts::peer_id(id).addresses(vec![address]).build()) {
                // This "error" means that the connection exists, or is under way.
                Ok(()) | Err(DialError::DialPeerConditionFalse(_)) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    /// Sends `message` to whoever listens. If nobody does, it is lost, which a replica expects.
    pub fn send(&mut self, message: &Message) -> Result<()> {
        match self.swarm.behaviour_mut().publish(IdentTopic::new(TOPIC), encode(message)) {
            Ok(_) | Err(PublishError::NoPeersSubscribedToTopic | PublishError::AllQueuesFull(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Waits for the next message. libp2p does its other work, such as sending, only during this wait.
    pub async fn receive(&mut self) -> Message {
        loop {
            let event = self.swarm.select_next_some().await;
            if let SwarmEvent::Behaviour(gossipsub::Event::Message { message, .. }) = event {
                match borsh::from_slice(&message.data) {
                    Ok(message) => return message,
                    Err(error) => eprintln!("warning: a peer sent an unreadable message: {error}"),
                }
            }
        }
    }
}

/// The key by which libp2p knows a node. It signs no votes and holds no TAO.
fn peer_key(account: Account) -> Result<Keypair> {
    Ok(Keypair::ed25519_from_bytes(hash(&("peer", account)))?)
}
