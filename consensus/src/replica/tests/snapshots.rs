//! Snapshots: from honest peers, and from Byzantine ones.

mod limits;
mod stores;

use super::*;
use crate::{
    peers::MAX_RESPONSE_MS,
    snapshot::{Chunk, Position, SnapshotManifest},
};
use std::assert_matches;
use taonet_chain::{AuthoritySetChange, state::chunks::chunk_of};

/// How many blocks each node keeps: enough to take a snapshot at height 100 when the head is at height 130.
const HISTORY: u64 = 60;

/// A chain of 130 blocks whose authorities change at heights 40 and 90. The blocks up to height 70 are pruned.
fn long_chain() -> Chain {
    let mut chain = Chain::new(4, HISTORY);
    chain.extend(39);
    chain.replace_authorities(&[3, 4, 5, 6]);
    chain.extend(49);
    chain.replace_authorities(&[7]);
    chain.extend(40);
    chain
}

fn restored(out: &[Outgoing]) -> Option<Head> {
    out.iter().find_map(|outgoing| match outgoing {
        Outgoing::Restored(head) => Some(head.clone()),
        _ => None,
    })
}

#[test]
fn a_node_behind_all_blocks_gets_a_snapshot_and_then_the_later_blocks() {
    let chain = long_chain();
    let head = chain.store.head();
    let mut net =
        Exchange::of([chain.store.clone(), chain.store.clone(), chain.empty_store(HISTORY)], &chain);
    net.run_until(|nodes| nodes[2].head() == &head);
    let newcomer = net.nodes[2].store();
    assert_eq!(Tree::of(newcomer).root(), head.state_root);
    assert!(newcomer.block(100).is_none(), "the chain begins after block 100");
    assert!((101..=130).all(|height| newcomer.block(height) == chain.store.block(height)));
    assert_eq!(
        newcomer.authority_set_changes(0, 9).iter().map(AuthoritySetChange::height).collect::<Vec<_>>(),
        [1, 40, 90, 100]
    );
    // Now it can serve a snapshot to the next node.
    let mut next = Exchange::of([newcomer.clone(), chain.empty_store(HISTORY)], &chain);
    next.run_until(|nodes| nodes[1].head() == &head);
}

#[test]
fn a_network_that_continues_another_one_gives_snapshots_too() {
    const HEIGHT: u64 = 8_000_000;
    let mut chain = Chain::of(Genesis { height: HEIGHT, ..Genesis::dev(DevOptions::default()) }, HISTORY);
    chain.extend(39);
    chain.replace_authorities(&[3, 4, 5, 6]);
    chain.extend(90);
    let head = chain.store.head();
    let mut net = Exchange::of([chain.store.clone(), chain.empty_store(HISTORY)], &chain);
    net.run_until(|nodes| nodes[1].head() == &head);
    let changes = net.nodes[1].store().authority_set_changes(0, 9);
    let heights: Vec<u64> = changes.iter().map(|change| change.height() - HEIGHT).collect();
    assert_eq!(heights, [1, 40, 100]);
}

#[test]
fn a_peer_with_the_blocks_is_preferred() {
    let chain = long_chain();
    let mut archive = Chain::new(4, 1_000);
    archive.extend(39);
    archive.replace_authorities(&[3, 4, 5, 6]);
    archive.extend(49);
    archive.replace_authorities(&[7]);
    archive.extend(40);
    let head = chain.store.head();
    assert_eq!(archive.store.head(), head);
    let stores = [chain.store.clone(), chain.store.clone(), archive.store.clone(), chain.empty_store(1_000)];
    let mut net = Exchange::of(stores, &chain);
    net.run_until(|nodes| nodes[3].head() == &head);
    assert!(net.nodes[3].store().block(1).is_some(), "the node synced block by block");
}

/// A node at block 0, together with the parts of the snapshot at height 100. Peers 1 and 2 report height 131.
struct Joining {
    node: TestReplica,
    chain: Chain,
    manifest: SnapshotManifest,
    set_changes: Vec<AuthoritySetChange>,
    chunks: Vec<Chunk>,
}

fn joining(trust: Option<(u64, Hash)>) -> Joining {
    let chain = long_chain();
    let mut server = TestReplica::with(4, 4, chain.store.clone(), None);
    let mut ask = |message: Message| {
        server.step(Incoming::Connected(server.id(1)));
        server.receive(1, message);
        server.sent().pop().expect("an answer").1
    };
    let Message::Snapshot(manifest) = ask(Message::Fetch(1)) else { panic!("expected a manifest") };
    let Message::AuthoritySetChanges(set_changes) = ask(Message::FetchAuthoritySetChanges(1)) else {
        panic!("no changes")
    };
    let first = *manifest.wanted().first().expect("not empty");
    let Message::Chunks { chunks, .. } =
        ask(Message::FetchChunks { height: 100, first, from: Position::default() })
    else {
        panic!("expected chunks")
    };
    assert_eq!(chunks.len(), manifest.wanted().len(), "a small state fits into one answer");
    let mut node = TestReplica::with(4, 4, chain.empty_store(HISTORY), trust);
    for peer in [1, 2] {
        node.step(Incoming::Connected(node.id(peer)));
    }
    node.now += 10_000;
    node.report(1, 131);
    assert_eq!(node.sent(), [(node.id(1), Message::Fetch(1))]);
    Joining { node, chain, manifest: *manifest, set_changes, chunks }
}

impl Joining {
    fn offered(&mut self, from: usize) {
        let manifest = Box::new(self.manifest.clone());
        assert_eq!(self.node.receive(from, Message::Snapshot(manifest)), Acceptance::Accept);
    }

    fn turned(&mut self, from: usize) {
        assert_eq!(
            self.node.receive(from, Message::AuthoritySetChanges(self.set_changes.clone())),
            Acceptance::Accept
        );
    }

    fn chunks(&self, spoil: impl FnOnce(&mut Vec<Chunk>)) -> Message {
        let mut chunks = self.chunks.clone();
        spoil(&mut chunks);
        Message::Chunks { height: 100, from: Position::default(), chunks, unfinished: false }
    }

    /// Asserts that the response was rejected, and that the node then asks peer 2 for the blocks.
    fn refused(&mut self, name: &str, verdict: Acceptance) {
        assert_eq!(verdict, Acceptance::Reject(Misbehavior::Snapshot), "{name}");
        assert_eq!(self.node.replica.head().height, 0, "{name}");
        self.node.report(2, 131);
        assert_eq!(self.node.sent(), [(self.node.id(2), Message::Fetch(1))], "{name}");
    }

    /// Lets peer 2 serve the snapshot honestly, and asserts that the node installs it.
    fn rescued(&mut self, name: &str) {
        self.offered(2);
        self.turned(2);
        let [(_, Message::FetchChunks { first, .. })] = self.node.sent()[..] else { panic!("{name}") };
        let rest = self.chunks(|chunks| chunks.retain(|chunk| chunk.index >= first));
        assert_eq!(self.node.receive(2, rest), Acceptance::Accept, "{name}");
        assert_eq!(restored(&self.node.out), Some(self.manifest.head()), "{name}");
        assert_eq!(self.node.replica.head(), &self.manifest.head(), "{name}");
    }
}

#[test]
fn a_forged_manifest_makes_a_node_read_no_changes_of_authorities() {
    let mut joining = joining(None);
    joining.manifest.change.certified.certificate.signatures.clear();
    joining.node.replica.store().set_change_reads.set(0);
    joining.offered(1);
    assert_eq!(joining.node.replica.store().set_change_reads.get(), 0);
}

#[test]
fn a_wrong_header_is_rejected_before_anything_is_stored() {
    type Corrupt = fn(&Chain, &mut SnapshotManifest);
    let wrong: [(&str, Corrupt); 8] = [
        ("another state root", |_, manifest| manifest.change.certified.header.state_root = Hash::ZERO),
        ("another chunk", |_, manifest| manifest.chunks[7] = Hash([7; 32])),
        ("too few chunks", |_, manifest| manifest.chunks.truncate(9)),
        ("another header", |_, manifest| manifest.change.certified.header.timestamp_ms += 1),
        ("a forged signature", |_, manifest| manifest.change.certified.certificate.signatures[0].1.0[0] ^= 1),
        ("no signatures", |_, manifest| manifest.change.certified.certificate.signatures.clear()),
        ("wrong authorities for the next height", |_, manifest| {
            manifest.change.authorities = AuthoritySet::equal([Chain::key(9).account()]);
        }),
        ("a certificate from former authorities", |chain, manifest| {
            let old = AuthoritySet::equal((0..4).map(|index| Chain::key(index).account()));
            let mut block = chain.store.block(100).expect("it is kept").block;
            block.header.authorities = chain.store.block(90).expect("it is kept").block.header.authorities;
            manifest.change.certified.certificate = chain.certify(&block, &old);
            manifest.change.certified.header = block.header;
        }),
    ];
    for (name, spoil) in wrong {
        let mut joining = joining(None);
        let mut manifest = joining.manifest.clone();
        spoil(&joining.chain, &mut manifest);
        let mut verdict = joining.node.receive(1, Message::Snapshot(Box::new(manifest)));
        // The real changes of authorities never lead to the forged header, however often the node asks for more.
        while verdict == Acceptance::Accept {
            let [(_, Message::FetchAuthoritySetChanges(from))] = joining.node.sent()[..] else {
                panic!("{name}")
            };
            let mut set_changes = joining.set_changes.clone();
            set_changes.retain(|set_change| set_change.height() >= from);
            verdict = joining.node.receive(1, Message::AuthoritySetChanges(set_changes));
        }
        joining.refused(name, verdict);
        assert_eq!(joining.node.replica.store().snapshot(), None, "{name}");
        joining.rescued(name);
    }
}

#[test]
fn a_strangers_snapshot_waits_while_an_authority_may_have_the_blocks() {
    for (failures, is_taken) in [(1, false), (3, true)] {
        let (mut joining, stranger) = (joining(None), 5);
        let node = &mut joining.node;
        node.keys.push(Chain::key(9));
        node.step(Incoming::Disconnected(node.id(1)));
        node.step(Incoming::Connected(node.id(stranger)));
        node.report(stranger, 131);
        let authority = node.id(2);
        (0..failures).for_each(|_| node.replica.peers.failed(&authority));
        joining.offered(stranger);
        joining.turned(stranger);
        joining.node.report(2, 131);
        joining.node.receive(stranger, joining.chunks(|_| ()));
        assert_eq!(restored(&joining.node.out).is_some(), is_taken);
    }
}

#[test]
fn a_header_that_changes_no_authorities_is_no_progress() {
    let mut joining = joining(None);
    joining.offered(1);
    joining.set_changes.truncate(2);
    joining.turned(1);
    let certified = (&joining.chain.store.block(80).expect("it is kept")).into();
    let padding = AuthoritySetChange { certified, ..joining.set_changes[1].clone() };
    let verdict = joining.node.receive(1, Message::AuthoritySetChanges(vec![padding]));
    joining.refused("padding", verdict);
}

#[test]
fn wrong_changes_of_authorities_are_rejected() {
    type Corrupt = fn(&mut Vec<AuthoritySetChange>);
    let wrong: [(&str, Corrupt); 4] = [
        ("an empty response", Vec::clear),
        ("one is missing", |set_changes| drop(set_changes.remove(1))),
        ("a forged signature", |set_changes| set_changes[1].certified.certificate.signatures[0].1.0[0] ^= 1),
        ("other authorities", |set_changes| {
            set_changes[1].authorities = AuthoritySet::equal([Chain::key(9).account()]);
        }),
    ];
    for (name, spoil) in wrong {
        let mut joining = joining(None);
        joining.offered(1);
        assert_eq!(joining.node.sent(), [(joining.node.id(1), Message::FetchAuthoritySetChanges(0))]);
        let mut set_changes = joining.set_changes.clone();
        spoil(&mut set_changes);
        let verdict = joining.node.receive(1, Message::AuthoritySetChanges(set_changes));
        joining.refused(name, verdict);
        joining.rescued(name);
    }
}

#[test]
fn wrong_chunks_are_rejected_and_correct_ones_are_kept() {
    type Corrupt = fn(&mut Vec<Chunk>);
    let wrong: [(&str, Corrupt, usize); 6] = [
        ("an empty response", Vec::clear, 0),
        ("another value", |chunks| chunks[3].entries[0].1.push(1), 3),
        ("a missing entry", |chunks| drop(chunks[3].entries.pop()), 3),
        ("an extra entry", |chunks| chunks[3].entries.push((vec![0], vec![0])), 3),
        ("a wrong chunk number", |chunks| chunks[3].index = chunks[4].index, 3),
        ("a repeated chunk", |chunks| chunks[3] = chunks[2].clone(), 3),
    ];
    for (name, spoil, kept) in wrong {
        let mut joining = joining(None);
        joining.offered(1);
        joining.turned(1);
        let wrong = joining.chunks(spoil);
        let verdict = joining.node.receive(1, wrong);
        joining.refused(name, verdict);
        let snapshot = joining.node.replica.store().snapshot().expect("a partial snapshot is stored");
        assert_eq!(snapshot.missing.len(), joining.chunks.len() - kept, "{name}");
        joining.rescued(name);
    }
}

#[test]
fn responses_that_were_not_requested_are_ignored() {
    let mut joining = joining(None);
    let (manifest, set_changes, chunks) =
        (joining.manifest.clone(), joining.set_changes.clone(), joining.chunks(|_| ()));
    for message in
        [Message::Snapshot(Box::new(manifest)), Message::AuthoritySetChanges(set_changes), chunks.clone()]
    {
        assert_eq!(joining.node.receive(2, message), Acceptance::Ignore);
    }
    joining.offered(1);
    assert_eq!(joining.node.receive(1, chunks), Acceptance::Ignore, "chunks were not requested yet");
}

#[test]
fn late_responses_are_ignored() {
    let mut joining = joining(None);
    joining.offered(1);
    joining.turned(1);
    let half = joining.chunks(|chunks| chunks.truncate(chunks.len() / 2));
    let (manifest, set_changes) = (joining.manifest.clone(), joining.set_changes.clone());
    let rest = joining.chunks(|chunks| drop(chunks.drain(..chunks.len() / 2)));
    assert_eq!(joining.node.receive(1, rest.clone()), Acceptance::Ignore, "it answers another request");
    assert_eq!(joining.node.receive(1, half.clone()), Acceptance::Accept);
    for late in [Message::Snapshot(Box::new(manifest)), Message::AuthoritySetChanges(set_changes), half] {
        assert_eq!(joining.node.receive(1, late), Acceptance::Ignore);
    }
    assert_eq!(joining.node.receive(1, rest), Acceptance::Accept);
    assert_eq!(restored(&joining.node.out), Some(joining.manifest.head()));
}

#[test]
fn a_silent_server_is_abandoned_and_nothing_is_fetched_twice() {
    let mut joining = joining(None);
    joining.offered(1);
    joining.turned(1);
    let half = joining.chunks(|chunks| chunks.truncate(chunks.len() / 2));
    joining.node.receive(1, half);
    assert_matches!(joining.node.sent()[..], [(_, Message::FetchChunks { .. })]);
    joining.node.report(2, 131);
    joining.node.now += MAX_RESPONSE_MS;
    joining.node.step(Incoming::Wake(Timer::Heartbeat));
    assert!(joining.node.sent().contains(&(joining.node.id(2), Message::Fetch(1))));
    joining.offered(2);
    joining.turned(2);
    let rest = joining.chunks[joining.chunks.len() / 2].index;
    assert_eq!(
        joining.node.sent(),
        [(joining.node.id(2), Message::FetchChunks { height: 100, first: rest, from: Position::default() })]
    );
    // The stored chunks also survive a restart.
    let store = joining.node.replica.store().clone();
    joining.node = TestReplica::with(4, 4, store, None);
    joining.node.step(Incoming::Connected(joining.node.id(2)));
    joining.node.now += 10_000;
    joining.node.report(2, 131);
    joining.rescued("after a restart");
}

#[test]
fn a_slow_server_is_abandoned() {
    let mut joining = joining(None);
    joining.offered(1);
    joining.turned(1);
    joining.node.report(2, 131);
    let mut pieces = joining.chunks.clone().into_iter();
    joining.node.out.clear();
    while joining.node.sent().iter().all(|(to, _)| *to == joining.node.id(1)) {
        joining.node.now += MAX_RESPONSE_MS - 1;
        let chunks = vec![pieces.next().expect("there are chunks left")];
        let crumb = Message::Chunks { height: 100, from: Position::default(), chunks, unfinished: false };
        assert_eq!(joining.node.receive(1, crumb), Acceptance::Accept, "the chunk is correct");
    }
    assert_eq!(joining.node.sent(), [(joining.node.id(2), Message::Fetch(1))]);
    joining.rescued("after a slow server");
}

#[test]
fn the_chain_before_a_trusted_block_does_not_matter() {
    let chain = long_chain();
    let id = chain.store.block(95).expect("it is kept").block.id();
    let mut joining = joining(Some((95, id)));
    joining.offered(1);
    assert_eq!(joining.node.sent(), [(joining.node.id(1), Message::FetchAuthoritySetChanges(95))]);
    let mut server = TestReplica::with(4, 4, chain.store.clone(), None);
    server.step(Incoming::Connected(server.id(1)));
    server.receive(1, Message::FetchAuthoritySetChanges(95));
    let [(_, Message::AuthoritySetChanges(set_changes))] = &server.sent()[..] else { panic!("no changes") };
    assert_eq!(set_changes.iter().map(AuthoritySetChange::height).collect::<Vec<_>>(), [95]);
    assert_eq!(
        joining.node.receive(1, Message::AuthoritySetChanges(set_changes.clone())),
        Acceptance::Accept
    );
    let all = joining.chunks(|_| ());
    joining.node.receive(1, all);
    assert_eq!(joining.node.replica.head(), &joining.manifest.head());
    let kept = joining.node.replica.store().authority_set_changes(0, 9);
    assert_eq!(kept.iter().map(AuthoritySetChange::height).collect::<Vec<_>>(), [95, 100]);
    // The node lacks the changes of authorities before the trusted block, so it does not answer this request.
    joining.node.receive(2, Message::FetchAuthoritySetChanges(1));
    assert_eq!(joining.node.sent(), []);
}

#[test]
fn another_chain_than_the_trusted_one_is_refused() {
    let mut joining = joining(Some((95, Hash([9; 32]))));
    joining.offered(1);
    let mut server = TestReplica::with(4, 4, joining.chain.store.clone(), None);
    server.step(Incoming::Connected(server.id(1)));
    server.receive(1, Message::FetchAuthoritySetChanges(95));
    let [(_, Message::AuthoritySetChanges(set_changes))] = &server.sent()[..] else { panic!("no changes") };
    let verdict = joining.node.receive(1, Message::AuthoritySetChanges(set_changes.clone()));
    joining.refused("another chain", verdict);
}

#[test]
fn a_snapshot_before_the_trusted_block_is_of_no_use() {
    let mut joining = joining(Some((120, Hash([9; 32]))));
    joining.offered(1);
    assert_eq!(joining.node.sent(), []);
    assert_eq!(joining.node.replica.store().snapshot(), None);
}

/// Opens a node on the store of `chain` and asks it for block 1. Returns the height of the snapshot that it offers.
fn offered_by(chain: &mut Chain) -> u64 {
    let asker = NodeId::default();
    let store = chain.store.clone();
    let mut out = Vec::new();
    let mut server =
        Replica::open(chain.config(Keypair::from_seed([1; 32])), store, NOW, &mut out).expect("it opens");
    server.step(NOW, Incoming::Connected(asker), &mut out);
    server.step(NOW, Incoming::Received { from: asker, message: Message::Fetch(1) }, &mut out);
    chain.store = server.into_store();
    let offered = |outgoing: &Outgoing| match outgoing {
        Outgoing::Send { message: Message::Snapshot(manifest), .. } => Some(manifest.height()),
        _ => None,
    };
    out.iter().find_map(offered).expect("a manifest")
}

#[test]
fn one_snapshot_serves_all_until_it_is_too_old() {
    let mut chain = Chain::bare(120);
    chain.extend(230);
    assert_eq!(offered_by(&mut chain), 200, "the height is a multiple of `INTERVAL`");
    chain.extend(469);
    assert_eq!(offered_by(&mut chain), 200, "the stored snapshot is reused");
    chain.extend(1);
    assert_eq!(offered_by(&mut chain), 700);
}

#[test]
fn a_node_with_few_blocks_serves_the_current_state() {
    let mut chain = Chain::bare(3);
    chain.extend(130);
    assert_eq!(offered_by(&mut chain), 130);
}

/// How many blocks each node keeps in the tests of long chunks. With so few blocks, a new node needs a snapshot.
const SHORT_HISTORY: u64 = 3;

/// Four entries of one chunk, 3.5 MB together: one of them alone is longer than a message.
fn heavy() -> Vec<Entry> {
    let keys = (0u32..).map(|n| [&[0xfe][..], &n.to_be_bytes()].concat());
    let keys = keys.filter(|key| chunk_of(key) == 7);
    let lengths = [400_000, 2_000_000, 10, 1_100_000];
    keys.zip(lengths).map(|(key, length)| (key, (0..length).map(|at| at as u8).collect())).collect()
}

fn heavy_chain() -> Chain {
    let mut chain = Chain::with_entries(heavy(), SHORT_HISTORY);
    chain.extend(10);
    chain
}

#[test]
fn a_chunk_longer_than_a_message_keeps_nobody_from_joining() {
    let chain = heavy_chain();
    let head = chain.store.head();
    let mut net = Exchange::of([chain.store.clone(), chain.empty_store(SHORT_HISTORY)], &chain);
    net.run_until(|nodes| nodes[1].head() == &head);
    assert_eq!(Tree::of(net.nodes[1].store()).root(), head.state_root);
}

#[test]
fn the_operator_chooses_the_longest_chunk() {
    let chain = heavy_chain();
    for (chunk_bytes, verdict) in
        [(1 << 20, Acceptance::Reject(Misbehavior::Snapshot)), (1 << 30, Acceptance::Accept)]
    {
        let mut download = Download::new(&chain);
        download.newcomer.replica.config.chunk_bytes = chunk_bytes;
        assert_eq!(download.serve(1, |_, _| {}), verdict);
    }
}

#[test]
fn the_limit_of_a_chunk_doubles_when_over_a_third_of_the_authorities_exceed_it() {
    let chain = heavy_chain();
    let mut download = Download::new(&chain);
    download.newcomer.replica.config.chunk_bytes = 1 << 20;
    download.newcomer.keys.push(Chain::key(9));
    let stranger = 5;
    download.newcomer.step(Incoming::Disconnected(download.newcomer.id(1)));
    for (peer, mib) in [(1, 1), (1, 1), (stranger, 1), (2, 2), (2, 2), (1, 4), (2, 4)] {
        assert_eq!(download.newcomer.replica.head().height, 0);
        download.newcomer.step(Incoming::Connected(download.newcomer.id(peer)));
        download.newcomer.report(peer, 11);
        download.serve(peer, |_, _| {});
        assert_eq!(download.newcomer.replica.config.chunk_bytes, mib << 20);
    }
    assert_eq!(download.newcomer.replica.head(), &chain.store.head());
}

/// A new node that downloads a snapshot from an honest server. A test may alter the responses in transit.
struct Download {
    newcomer: TestReplica,
    server: TestReplica,
    /// The chunks that the server sent in pieces.
    pieces: Vec<Message>,
}

impl Download {
    fn new(chain: &Chain) -> Download {
        let mut server = TestReplica::with(4, 4, chain.store.clone(), None);
        let mut newcomer = TestReplica::with(4, 4, chain.empty_store(SHORT_HISTORY), None);
        server.step(Incoming::Connected(server.id(1)));
        for peer in [1, 2] {
            newcomer.step(Incoming::Connected(newcomer.id(peer)));
        }
        newcomer.now += 10_000;
        newcomer.report(1, 11);
        Download { newcomer, server, pieces: Vec::new() }
    }

    /// Answers the newcomer's requests to `peer`, until the newcomer stops asking or rejects a response.
    fn serve(&mut self, peer: usize, change: impl Fn(&[Message], &mut Message)) -> Acceptance {
        let mut verdict = Acceptance::Accept;
        while let (Acceptance::Accept, Some((to, question))) = (verdict, self.newcomer.sent().pop()) {
            assert_eq!(to, self.newcomer.id(peer));
            self.server.now += 1_000;
            self.server.receive(1, question);
            let mut answer = self.server.sent().pop().expect("an answer").1;
            if let Message::Chunks { unfinished: true, .. } = answer {
                self.pieces.push(answer.clone());
                change(&self.pieces, &mut answer);
            }
            verdict = self.newcomer.receive(peer, answer);
        }
        verdict
    }
}

fn entries(answer: &mut Message) -> &mut Vec<Entry> {
    match answer {
        Message::Chunks { chunks, .. } => &mut chunks[0].entries,
        other => panic!("no chunks: {other:?}"),
    }
}

#[test]
fn wrong_pieces_are_rejected_and_the_next_server_helps() {
    type Change = fn(&[Message], &mut Message);
    let wrong: [(&str, Change); 8] = [
        ("a changed byte", |_, answer| entries(answer)[0].1[0] ^= 1),
        ("an extra entry", |_, answer| entries(answer).insert(0, (vec![0xfe], vec![1]))),
        ("the first piece again", |pieces, answer| {
            *entries(answer) = entries(&mut pieces[0].clone()).clone();
        }),
        ("a piece left out", |pieces, answer| {
            if pieces.len() == 2 {
                entries(answer)[0].1.truncate(600_000);
            }
        }),
        ("a piece is wrongly marked as the last", |_, answer| {
            if let Message::Chunks { unfinished, .. } = answer {
                *unfinished = false;
            }
        }),
        ("an empty piece", |_, answer| entries(answer).clear()),
        ("a piece that is too small", |_, answer| entries(answer)[0].1.truncate(1)),
        ("two chunks at once", |_, answer| {
            if let Message::Chunks { chunks, .. } = answer {
                chunks.push(Chunk { index: 9, entries: Vec::new() });
            }
        }),
    ];
    let chain = heavy_chain();
    for (name, change) in wrong {
        let mut download = Download::new(&chain);
        assert_eq!(download.serve(1, change), Acceptance::Reject(Misbehavior::Snapshot), "{name}");
        assert_eq!(download.newcomer.replica.head().height, 0, "{name}");
        download.newcomer.report(2, 11);
        assert_eq!(download.serve(2, |_, _| ()), Acceptance::Accept, "{name}");
        assert_eq!(download.newcomer.replica.head(), &chain.store.head(), "{name}");
    }
}

#[test]
fn a_repeated_piece_is_ignored() {
    let chain = heavy_chain();
    let mut download = Download::new(&chain);
    let mut late = None;
    while let Some((_, question)) = download.newcomer.sent().pop() {
        download.server.now += 1_000;
        download.server.receive(1, question);
        let answer = download.server.sent().pop().expect("an answer").1;
        assert_eq!(download.newcomer.receive(1, answer.clone()), Acceptance::Accept);
        let asked = download.newcomer.out.clone();
        if let Some(late) = late.replace(answer) {
            assert_eq!(download.newcomer.receive(1, late), Acceptance::Ignore);
        }
        download.newcomer.out = asked;
    }
    assert_eq!(download.newcomer.replica.head(), &chain.store.head());
}
