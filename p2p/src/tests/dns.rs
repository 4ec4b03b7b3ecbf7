//! Peers with host names, and a mock resolver that answers only when a test says so.

use super::{Node, config, start, within};
use crate::{
    Address, Command, Config, Event, Extras, config::DIALS, dial_error::Cause, resolver::Resolver, spawn_with,
};
use prometheus_client::registry::Registry;
use std::{io, net::SocketAddr, sync::Arc};
use tokio::sync::{mpsc, oneshot};

/// A lookup that waits for its answer. Dropping it makes it fail.
struct Lookup {
    name: String,
    reply: oneshot::Sender<Vec<SocketAddr>>,
}

impl Lookup {
    fn answer(self, ips: &[&str]) {
        let sockets = ips.iter().map(|ip| Address::of_host(ip, 0).socket());
        self.reply.send(sockets.collect()).expect("the lookup waits");
    }
}

fn mock_resolver() -> (Resolver, mpsc::UnboundedReceiver<Lookup>) {
    let (sender, lookups) = mpsc::unbounded_channel();
    let resolver = Resolver::new(Arc::new(move |name| {
        let (reply, answer) = oneshot::channel();
        drop(sender.send(Lookup { name: name.to_owned(), reply }));
        answer.blocking_recv().map_err(io::Error::other)
    }));
    (resolver, lookups)
}

#[tokio::test]
async fn a_late_answer_connects_and_reconnects_while_other_lookups_hang() {
    let peer = start(config(2)).await;
    let mut peers = Vec::from_iter((0..2 * DIALS).map(|n| Address::of_host(&format!("dead-{n}.test"), 1)));
    peers.push(Address::of_host("slow.test", peer.address().socket().port()));
    let names = peers.len();

    let (resolver, mut lookups) = mock_resolver();
    let mut registry = Registry::default();
    let network =
        spawn_with(Config { peers, ..config(1) }, Extras { resolver, ..Extras::default() }, &mut registry)
            .await;
    let mut node = Node { id: config(1).key.account(), network: network.expect("it starts"), registry };

    // Each name is dialed several times before it is reported, but looked up only once.
    let failures =
        within(node.network.failures.wait_for(|all| all.len() == names)).await.expect("it runs").clone();
    assert!(failures.iter().all(|failure| failure.cause.contains("being resolved")), "{failures:?}");
    let mut running = Vec::new();
    while running.len() < names {
        running.extend(within(lookups.recv()).await);
    }
    assert!(lookups.is_empty());

    let slow = running.iter().position(|lookup| lookup.name == "slow.test").expect("its lookup");
    running.remove(slow).answer(&["127.0.0.1"]);
    node.await_peers(1).await;

    // No further lookup is ever answered.
    node.tell(Command::Disconnect(peer.id)).await;
    while !matches!(node.event().await, Event::Disconnected(_)) {}
    node.await_peers(1).await;
}

#[tokio::test]
async fn a_name_keeps_its_addresses_until_a_lookup_finds_others() {
    let (resolver, mut lookups) = mock_resolver();
    let address: Address = "/dns6/moving.test/tcp/7".parse().expect("an address");
    assert_eq!(resolver.resolve(&address).await, Err(Cause::SlowLookup));

    for (answer, expected) in [
        (None, None),
        (Some(&["192.0.2.1", "2001:db8::1"][..]), Some("2001:db8::1")),
        (None, Some("2001:db8::1")),
        (Some(&["2001:db8::2"]), Some("2001:db8::2")),
    ] {
        let lookup = within(lookups.recv()).await.expect("a lookup");
        match answer {
            Some(ips) => lookup.answer(ips),
            None => drop(lookup),
        }

        // The next lookup can begin only when this one has ended.
        within(async {
            while lookups.is_empty() {
                let _ = resolver.resolve(&address).await;
                tokio::task::yield_now().await;
            }
        })
        .await;

        let expected = Vec::from_iter(expected.map(|ip| Address::of_host(ip, 7).socket()));
        assert_eq!(resolver.resolve(&address).await, Ok(expected));
    }
}
