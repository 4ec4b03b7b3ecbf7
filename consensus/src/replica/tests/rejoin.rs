//! What a node that has lost its log concludes from answers, what its peers answer, and whom it believes.

use super::*;
use crate::message::Recollection;

/// The peer that is no authority.
const FOLLOWER: usize = 4;

/// The first of four authorities, without its log, and connected to the others and to a follower.
fn wiped(surroundings: Surroundings) -> TestReplica {
    let mut node = TestReplica::new(4, 0);
    let (head, changes) = node.genesis.build().expect("a preset");
    let config = Config { trust_empty: false, ..node.replica.config.clone() };
    let store = MemoryStore::new(head, &changes, 100);
    node.replica =
        Replica::open_in(surroundings, config, store, NOW, &mut node.out).expect("the store is valid");
    for peer in 1..=FOLLOWER {
        node.step(Incoming::Connected(node.id(peer)));
    }
    node
}

/// What a peer says beside its status.
#[derive(Clone, Copy, Debug)]
enum Says {
    Nothing,
    HasLog,
    LostLog,
    IsOld,
}

#[test]
fn a_node_votes_after_the_first_height_that_a_quorum_of_witnesses_had_not_reached() {
    use Says::*;
    let (_, blocks) = decided_chain(6);
    let cases = [
        ([(HasLog, 2), (HasLog, 2), (HasLog, 2), (Nothing, 2)], Some(4)),
        ([(HasLog, 2), (HasLog, 4), (HasLog, 3), (HasLog, 9)], Some(6)),
        ([(IsOld, 2), (IsOld, 3), (HasLog, 2), (Nothing, 2)], Some(5)),
        ([(IsOld, 1), (IsOld, 1), (IsOld, 1), (Nothing, 1)], Some(3)),
        ([(HasLog, 2), (HasLog, 2), (LostLog, 3), (HasLog, 2)], None),
        ([(Nothing, 1), (Nothing, 1), (Nothing, 1), (HasLog, 7)], None),
    ];
    for (peers, expected) in cases {
        let mut node = wiped(Surroundings::default());
        for (peer, (says, height)) in (1..).zip(peers) {
            let old = Recollection::of_old_node(NOW);
            let new =
                |remembers| Recollection { height, remembers, round: Some(0), unreached_round: 1, ..old };
            node.report(peer, height);
            match says {
                Nothing => continue,
                HasLog => node.receive(peer, Message::Recollection(new(true))),
                LostLog => node.receive(peer, Message::Recollection(new(false))),
                IsOld => node.receive(peer, Message::Recollection(old)),
            };
        }
        let first = blocks.iter().find_map(|CommittedBlock { block, certificate }| {
            node.replica.rejoin();
            let first = node.replica.guard.is_open().then(|| node.replica.height());
            assert_eq!(node.replica.execute(block.id(), block.clone()), Ok(()));
            node.replica.current.certificate = Some(certificate.clone());
            node.replica.commit(block.id());
            first
        });
        assert_eq!(first, expected, "{peers:?}");
    }
}

#[test]
fn an_answer_covers_every_message_of_the_asker_that_the_node_keeps() {
    let mut node = TestReplica::started(4, 0);
    node.receive(1, Message::Vote(node.vote(1, VoteKind::Prevote, 3, None)));
    for voter in [1, 2] {
        let early = Vote::sign(&node.keys[voter], &node.network, (2, 0, VoteKind::Prevote), None);
        node.receive(voter, Message::Vote(early));
    }
    node.receive(1, Message::Recall { asked: 7 });
    let sent = node.sent();
    assert!(
        matches!(sent[..], [(_, Message::Recollection(answer))] if answer.unreached_round == 4),
        "{sent:?}"
    );
    assert_eq!(Vec::from_iter(node.replica.next.votes.values().map(|vote| vote.voter)), [node.id(2)]);
}

#[test]
fn a_shared_network_takes_blocks_from_the_owner_and_from_configured_peers_but_not_from_visitors() {
    let follower = TestReplica::new(4, 0).id(FOLLOWER);
    let cases = [
        (None, None, true),
        (Some(Vec::new()), None, false),
        (Some(vec![follower]), None, true),
        (Some(Vec::new()), Some(follower), true),
    ];
    for (owners, configured, fetches) in cases {
        let mut node = wiped(Surroundings { owners, ..Surroundings::default() });
        node.step(Incoming::Configured(vec![configured]));
        node.report(FOLLOWER, 9);
        assert_eq!(node.sent().contains(&(follower, Message::Fetch(1))), fetches, "{configured:?}");
    }
}

#[test]
fn a_lost_quorum_waits_for_a_configured_address_that_it_has_not_reached() {
    let mut node = wiped(Surroundings { peers: vec![None], had_blocks: true, owners: None });
    let lost =
        Recollection { height: 1, remembers: false, unreached_round: 1, ..Recollection::of_old_node(NOW) };
    for peer in 1..FOLLOWER {
        node.report(peer, 1);
        node.receive(peer, Message::Recollection(lost));
    }
    assert_eq!(node.replica.rejoining(), Some(Rejoining::WaitsFor(Vec::new())));
    node.step(Incoming::Configured(vec![Some(node.id(FOLLOWER))]));
    assert_eq!(node.replica.rejoining(), Some(Rejoining::WaitsFor(vec![node.id(FOLLOWER)])));
    node.receive(FOLLOWER, Message::Recollection(lost));
    assert_eq!(node.replica.rejoining(), Some(Rejoining::ChainIsGone));
}

#[test]
fn a_page_of_known_transactions_is_useless() {
    let (mut node, alice) = (TestReplica::started(4, 0), Keypair::from_uri("//Alice").expect("a constant"));
    let (signer, genesis) = (alice.account(), node.network.genesis);
    let call = Call::Transfer { to: node.id(1), amount: Tao::whole(1) };
    let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: 9, tip: Tao::ZERO, call };
    let page = Message::Waiting(vec![Transaction::sign(&alice, body)]);
    assert_eq!(
        [page.clone(), page].map(|page| node.receive(1, page)),
        [Acceptance::Accept, Acceptance::Ignore]
    );
}
