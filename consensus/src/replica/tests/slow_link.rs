//! Synchronization over a link that needs longer for a full response than the transport allows.

use super::*;
use std::collections::VecDeque;

const BLOCKS: u64 = 1_000;
/// About 160 kbit/s.
const BYTES_PER_MS: u64 = 20;
const TRANSPORT_TIMEOUT_MS: Time = 10_000;

#[test]
fn a_slow_link_is_not_filled_with_repeated_responses() {
    let mut chain = Chain::new(4, BLOCKS);
    chain.extend(BLOCKS);
    let blocks = chain.store.blocks_from(1).collect();
    let mut server = TestReplica::with(4, 0, chain.store, None);
    server.now = server.now.max(server.replica.head().timestamp_ms);

    let needed_ms = Message::Blocks(blocks).encode().len() as u64 / BYTES_PER_MS;
    let deadline = server.now + 2 * needed_ms;

    let mut client = TestReplica::new(4, 4);
    client.now = server.now;
    server.step(Incoming::Connected(client.id(4)));
    client.step(Incoming::Connected(server.id(0)));
    client.report(0, BLOCKS + 1);

    let mut in_transit = VecDeque::new();
    let mut busy_until = 0;
    while client.replica.head().height < BLOCKS {
        assert!(client.now < deadline, "only {} blocks have arrived", client.replica.head().height);

        // Responses share the link, one after the other. One that takes too long uses the link, and is lost.
        for (_, request) in client.sent().into_iter().filter(|(_, sent)| matches!(sent, Message::Fetch(_))) {
            server.now = client.now;
            server.receive(4, request);
            for (_, response) in server.sent() {
                busy_until = busy_until.max(client.now) + response.encode().len() as u64 / BYTES_PER_MS;
                if busy_until <= client.now + TRANSPORT_TIMEOUT_MS {
                    in_transit.push_back((busy_until, response));
                }
            }
        }

        if client.replica.received.is_some() {
            client.step(Incoming::Wake(Timer::Work));
        } else if let Some((_, response)) = in_transit.pop_front_if(|(at, _)| *at <= client.now) {
            client.receive(0, response);
        } else {
            client.now += 20;
            client.step(Incoming::Wake(Timer::Heartbeat));
        }
    }
}
