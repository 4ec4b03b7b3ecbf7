//! Agreement on one height: starts, proposals, votes, evidence, and crashes in between.

use super::*;
use std::assert_matches;
use taonet_chain::{Proof, Signature};

#[test]
fn a_single_authority_decides_in_one_step() {
    let mut node = TestReplica::new(1, 0);
    for height in 1..=5 {
        node.now += 250;
        node.step(Incoming::Wake(Timer::Start { height }));
        assert_eq!(node.committed(), Some(height));
        assert_eq!(node.replica.chain.store.at_risk(), 0, "a reported commit is durable");
    }
}

#[test]
fn nothing_starts_before_its_slot() {
    let mut node = TestReplica::new(1, 0);
    node.step(Incoming::Wake(Timer::Start { height: 1 }));
    node.now += 249;
    let out = node.step(Incoming::Wake(Timer::Start { height: 2 }));
    assert_matches!(out, [Outgoing::WakeAt { at, timer: Timer::Start { height: 2 } }] if *at == NOW + 250,
        "the timer must be requested again: {out:?}");
}

#[test]
fn height_1_waits_until_a_quorum_is_there() {
    let mut node = TestReplica::new(4, 1);
    assert!(node.step(Incoming::Wake(Timer::Start { height: 1 })).is_empty());
    for other in [0, 2, 3] {
        node.step(Incoming::Connected(node.id(other)));
    }
    node.report(0, 1);
    assert_eq!(node.replica.current.agreement.step(), Step::Waiting, "two of four are not a quorum");
    node.report(2, 1);
    // This node is authority 1, the proposer in round 0 of height 1. A quorum is online now, so it proposes and
    // prevotes.
    assert_eq!(node.own_votes().len(), 1, "{:?}", node.out);
}

#[test]
fn a_block_passes_from_proposal_to_commit() {
    let mut node = TestReplica::started(4, 0);
    let block = node.block(1, NOW);
    let value = Some(block.id());
    let proposed = node.proposed(1, 0, block);
    assert_eq!(node.receive(1, proposed), Acceptance::Accept);
    assert_eq!(node.own_votes(), [(VoteKind::Prevote, value)]);
    for voter in [1, 2] {
        let vote = node.vote(voter, VoteKind::Prevote, 0, value);
        assert_eq!(node.receive(voter, Message::Vote(vote)), Acceptance::Accept);
    }
    assert_eq!(node.own_votes(), [(VoteKind::Precommit, value)]);
    for voter in [1, 2] {
        let vote = node.vote(voter, VoteKind::Precommit, 0, value);
        node.receive(voter, Message::Vote(vote));
    }
    assert_eq!(node.committed(), Some(1));
    let kept = node.replica.chain.store.block(1).expect("it is kept");
    kept.certificate.verify(&node.network, &node.genesis_set()).expect("its certificate is valid");
}

#[test]
fn a_double_vote_is_in_our_next_block() {
    let mut node = TestReplica::started(4, 0);
    for value in [None, Some(Hash([1; 32]))] {
        let vote = node.vote(3, VoteKind::Prevote, 0, value);
        assert_eq!(node.receive(3, Message::Vote(vote)), Acceptance::Accept);
    }
    assert_eq!(node.replica.evidence.len(), 1);
    // Blocks 1 and 2 come from authorities that have not seen the double vote. We propose block 3, in round 1.
    for height in 1..=4u64 {
        node.now += 300;
        node.step(Incoming::Wake(Timer::Start { height }));
        let proposer = (height % 4) as usize;
        let round = u32::from(proposer == 3);
        if round == 1 {
            // The double voter is the proposer of round 0 and stays silent. We are the proposer of round 1.
            for step in [Step::Propose, Step::Prevote, Step::Precommit] {
                node.step(Incoming::Wake(Timer::Timeout { height, round: 0, step }));
            }
        } else if proposer != 0 {
            let block = node.block(proposer, node.now);
            let proposed = node.proposed(proposer, 0, block);
            node.receive(1, proposed);
        }
        let value = node.replica.current.agreement.proposal(round).map(|proposal| proposal.value);
        for kind in [VoteKind::Prevote, VoteKind::Precommit] {
            for voter in [1, 2] {
                let vote = node.vote(voter, kind, round, value);
                node.receive(voter, Message::Vote(vote));
            }
        }
        assert_eq!(node.replica.chain.head.height, height);
        if height == 3 {
            break;
        }
    }
    let block = node.replica.chain.store.block(3).expect("it is kept");
    let accused: Vec<_> = block.block.evidence.iter().map(Evidence::accused).collect();
    assert_eq!(accused, [(node.id(3), 1)]);
    assert!(node.replica.evidence.is_empty());
    assert_eq!(node.replica.chain.head.authorities.len(), 3, "the accused is no longer an authority");
}

#[test]
fn evidence_is_limited_per_authority_and_removed_after_the_punishment() {
    let mut node = TestReplica::started(4, 0);
    let twice = |node: &TestReplica, voter: usize, height: u64| {
        let place = (height, 0, VoteKind::Prevote);
        let vote = |value| Vote::sign(&node.keys[voter], &node.network, place, value);
        Evidence::Votes(vote(None), vote(Some(Hash([1; 32]))))
    };
    for height in 1..=200 {
        let evidence = twice(&node, 3, height);
        node.replica.add_evidence(evidence);
    }
    let (other, old) = (twice(&node, 2, 200), twice(&node, 3, 7));
    node.replica.add_evidence(other);
    let accused =
        |node: &TestReplica| node.replica.evidence.iter().map(Evidence::accused).collect::<Vec<_>>();
    assert_eq!(accused(&node), [(node.id(3), 200), (node.id(2), 200)]);
    // Another proposer's block punishes authority 3, using evidence from a different height.
    node.replica.drop_evidence(&[old], 201);
    assert_eq!(accused(&node), [(node.id(2), 200)]);
}

#[test]
fn submitted_transactions_are_sent_on_or_refused() {
    let mut node = TestReplica::started(4, 0);
    let alice = Keypair::from_uri("//Alice").expect("a constant");
    let mut body = Body {
        signer: alice.account(),
        nonce: 0,
        genesis: node.network.genesis,
        valid_from: 0,
        valid_until: 100,
        tip: Tao::ZERO,
        call: Call::Transfer { to: node.id(1), amount: Tao::whole(1) },
    };
    let good = Transaction::sign(&alice, body.clone());
    let out = node.step(Incoming::Submitted(good.clone()));
    assert_matches!(out, [Outgoing::Broadcast(Message::Transaction(sent))] if *sent == good);
    let out = node.step(Incoming::Submitted(good.clone()));
    assert_matches!(out, [Outgoing::Refused { transaction, .. }] if *transaction == good.id());
    assert_eq!(node.receive(1, Message::Transaction(good)), Acceptance::Ignore);
    body.nonce = 1;
    let mut forged = Transaction::sign(&alice, body.clone());
    forged.proof = Proof::Signature(Signature([1; 64]));
    assert_eq!(node.receive(1, Message::Transaction(forged)), Acceptance::Reject(Misbehavior::Transaction));
    body.nonce = 2_000;
    assert_eq!(node.receive(1, Message::Transaction(Transaction::sign(&alice, body))), Acceptance::Ignore);
}

#[test]
fn only_decoding_spares_an_ethereum_transaction_the_signature_check() {
    use crate::VerifiedTransaction;
    use taonet_chain::{InvalidTransaction, contracts, genesis::GenesisAccount};

    let message = contracts::Message {
        chain_id: 1337,
        gas_limit: 100_000,
        max_fee: 20_000_000_000,
        ..Default::default()
    };
    let raw = contracts::sign([1; 32], 0, message).expect("a key");
    let mut genesis = Genesis::dev(DevOptions::default());
    let decode =
        |network, limits: &_| VerifiedTransaction::from_ethereum(network, limits, &raw).expect("valid");
    let for_another_network = decode(Hash::ZERO, &genesis.limits);

    let account = for_another_network.transaction().body.signer;
    genesis.accounts.push(GenesisAccount { account, balance: Tao::whole(1) });
    let verified = decode(genesis.hash(), &genesis.limits);
    let mut forged = verified.transaction().clone();
    forged.proof = Proof::Signature(Signature([1; 64]));

    let (head, changes) = genesis.build().expect("it builds");
    let network = Network { genesis: genesis.hash(), branch: 0 };
    let key = Keypair::from_seed([9; 32]);
    let timing = genesis.timing();
    let chunk_bytes = crate::snapshot::MAX_CHUNK_BYTES;
    let config = Config { network, timing, key, trust_empty: false, trust: None, chunk_bytes };
    let store = MemoryStore::new(head, &changes, 100);
    let mut replica = Replica::open(config, store, NOW, &mut Vec::new()).expect("it opens");

    let mut refusal = |incoming| {
        let mut out = Vec::new();
        replica.step(NOW, incoming, &mut out);
        out.into_iter().find_map(|outgoing| match outgoing {
            Outgoing::Refused { reason, .. } => Some(reason),
            _ => None,
        })
    };
    let invalid = |reason| Some(Error::Invalid(reason));
    assert_eq!(refusal(Incoming::Submitted(forged)), invalid(InvalidTransaction::BadSignature));
    assert_eq!(refusal(Incoming::Verified(for_another_network)), invalid(InvalidTransaction::WrongNetwork));
    assert_eq!(refusal(Incoming::Verified(verified.clone())), None);
    assert_eq!(refusal(Incoming::Verified(verified)), Some(Error::Known));
    assert_eq!(replica.mempool().len(), 1);
}

#[test]
fn only_a_valid_block_spares_the_mempool_a_signature_check() {
    let alice = Keypair::from_uri("//Alice").expect("a constant");
    for is_forged in [false, true] {
        let mut node = TestReplica::started(4, 0);
        let (signer, genesis, tip) = (alice.account(), node.network.genesis, Tao::ZERO);
        let call = Call::Transfer { to: node.id(1), amount: Tao::whole(1) };
        let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: 100, tip, call };
        let mut transaction = Transaction::sign(&alice, body);
        if is_forged {
            transaction.proof = Proof::Signature(Signature([1; 64]));
        }
        // A proposer trusts its own mempool, so it can build a block with a forged transaction.
        let proposed = node.proposed(1, 0, node.block_with(1, NOW, vec![transaction.clone()]));
        node.receive(1, proposed);
        assert_eq!(node.replica.current.has_checked(&transaction.id()), !is_forged);
        let verdict =
            if is_forged { Acceptance::Reject(Misbehavior::Transaction) } else { Acceptance::Accept };
        assert_eq!(node.receive(2, Message::Transaction(transaction)), verdict);
    }
}

#[test]
fn a_block_from_the_future_is_prevoted_nil() {
    let drift = TestReplica::new(4, 0).genesis.timing().max_drift_ms;
    for (late, accepted) in [(drift, true), (drift + 1, false)] {
        let mut node = TestReplica::started(4, 0);
        let block = node.block(1, NOW + late);
        let expected = accepted.then_some(block.id());
        let proposed = node.proposed(1, 0, block);
        assert_eq!(node.receive(1, proposed), Acceptance::Accept);
        assert_eq!(node.own_votes(), [(VoteKind::Prevote, expected)], "{late} ms ahead");
    }
}

#[test]
fn an_invalid_block_is_prevoted_nil_and_reported() {
    type Corrupt = fn(&mut Block);
    let wrong: [(&str, Corrupt, taonet_chain::BlockError); 4] = [
        ("before its slot", |block| block.header.timestamp_ms = 1, taonet_chain::BlockError::BlockTooEarly),
        (
            "another state",
            |block| block.header.state_root = Hash::ZERO,
            taonet_chain::BlockError::BlockResult,
        ),
        ("another parent", |block| block.header.parent = Hash::ZERO, taonet_chain::BlockError::NotNext),
        (
            "an unknown proposer",
            |block| block.header.proposer = Keypair::from_seed([9; 32]).account(),
            taonet_chain::BlockError::Proposer,
        ),
    ];
    for (name, spoil, expected) in wrong {
        let mut node = TestReplica::started(4, 0);
        let mut block = node.block(1, NOW);
        spoil(&mut block);
        let proposed = node.proposed(1, 0, block);
        assert_eq!(node.receive(1, proposed), Acceptance::Accept, "{name}: the signature is valid");
        assert_eq!(node.own_votes(), [(VoteKind::Prevote, None)], "{name}");
        let opposed = |outgoing: &Outgoing| match outgoing {
            Outgoing::InvalidProposal { reason, .. } => *reason == expected,
            _ => false,
        };
        assert!(node.out.iter().any(opposed), "{name}: the reason must be reported, got {:?}", node.out);
    }
}

#[test]
fn the_verdict_on_every_kind_of_vote() {
    let elsewhere = Network { genesis: Hash([7; 32]), branch: 0 };
    type Make = fn(&TestReplica, &Network) -> Vote;
    let cases: [(&str, Make, Acceptance); 10] = [
        ("a valid vote", |s, _| s.vote(1, VoteKind::Prevote, 0, None), Acceptance::Accept),
        ("the same vote again", |s, _| s.vote(1, VoteKind::Prevote, 0, None), Acceptance::Accept),
        ("far ahead", |s, _| s.vote(1, VoteKind::Prevote, u32::MAX, None), Acceptance::Ignore),
        (
            "far ahead, but one round before the previous vote",
            |s, _| s.vote(1, VoteKind::Prevote, u32::MAX - 1, None),
            Acceptance::Ignore,
        ),
        (
            "from a non-authority",
            |s, _| s.vote(4, VoteKind::Prevote, 0, None),
            Acceptance::Reject(Misbehavior::Unauthorized),
        ),
        (
            "forged",
            |s, _| Vote { value: Some(Hash::ZERO), ..s.vote(2, VoteKind::Prevote, 0, None) },
            Acceptance::Reject(Misbehavior::Signature),
        ),
        (
            "of another network",
            |s, other| Vote::sign(&s.keys[2], other, (1, 0, VoteKind::Prevote), None),
            Acceptance::Reject(Misbehavior::Signature),
        ),
        (
            "for the next height",
            |s, _| Vote::sign(&s.keys[2], &s.network, (2, 0, VoteKind::Prevote), None),
            Acceptance::Ignore,
        ),
        (
            "for a past height",
            |s, _| Vote::sign(&s.keys[2], &s.network, (0, 0, VoteKind::Prevote), None),
            Acceptance::Ignore,
        ),
        (
            "for a later height",
            |s, _| Vote::sign(&s.keys[2], &s.network, (3, 0, VoteKind::Prevote), None),
            Acceptance::Ignore,
        ),
    ];
    let mut node = TestReplica::started(4, 0);
    for (name, make, expected) in cases {
        let vote = make(&node, &elsewhere);
        assert_eq!(node.receive(1, Message::Vote(vote)), expected, "{name}");
    }
}

#[test]
fn an_answer_with_votes_of_many_rounds_is_refused_before_a_signature_is_checked() {
    let mut node = TestReplica::started(4, 0);
    let votes = |rounds: std::ops::Range<u32>| -> Vec<Vote> {
        rounds.map(|round| node.vote(1, VoteKind::Prevote, round, None)).collect()
    };
    let (honest, flood) = (votes(0..2), votes(1_000..1_500));
    assert_eq!(node.receive(1, Message::Votes(honest)), Acceptance::Accept);
    assert_eq!(node.receive(1, Message::Votes(flood)), Acceptance::Reject(Misbehavior::Votes));
    assert_eq!(node.replica.current.future_votes.len(), 0);
}

#[test]
fn votes_far_ahead_are_logged_only_when_an_honest_authority_must_be_there() {
    let mut node = TestReplica::started(4, 0);
    let logged = node.replica.chain.store.read_wal().len();
    for round in 1_000..=1_200 {
        // Let time pass, because the replica verifies only one far-ahead vote per authority in each heartbeat interval.
        node.now += 1_000;
        for round in [round, round + 5_000] {
            let vote = node.vote(1, VoteKind::Prevote, round, None);
            assert_eq!(node.receive(1, Message::Vote(vote)), Acceptance::Ignore);
        }
    }
    assert_eq!(node.replica.chain.store.read_wal().len(), logged, "the votes must not be logged yet");
    let second = node.vote(2, VoteKind::Precommit, 1_200, None);
    node.receive(2, Message::Vote(second));
    assert_eq!(node.replica.current.agreement.round(), 1_200);
    assert_eq!(node.replica.chain.store.read_wal().len(), logged + 2);
}

#[test]
fn the_verdict_on_every_kind_of_proposal() {
    let mut node = TestReplica::started(4, 0);
    let block = node.block(1, NOW);
    let good = node.proposed(1, 0, block.clone());
    let Message::Proposal(proposed) = good.clone() else { unreachable!() };
    let with = |change: &dyn Fn(&mut ProposedBlock)| {
        let mut proposed = proposed.clone();
        change(&mut proposed);
        Message::Proposal(proposed)
    };
    let justified = |polka: Vec<Vote>, round| {
        let proposer = round as usize % 4 + 1;
        let place = (1, round);
        let proposal =
            Proposal::sign(&node.keys[proposer], &node.network, place, block.id(), Some((0, polka)));
        Message::Proposal(Box::new(ProposedBlock { proposal, block: block.clone() }))
    };
    let prevotes = |count| -> Vec<Vote> {
        (1..=count).map(|voter| node.vote(voter, VoteKind::Prevote, 0, Some(block.id()))).collect()
    };
    let forged = |mut polka: Vec<Vote>| {
        polka[0].signature = polka[1].signature;
        polka
    };
    let cases = [
        ("wrong proposer", node.proposed(2, 0, block.clone()), Acceptance::Reject(Misbehavior::Unauthorized)),
        (
            "another block",
            with(&|p| p.block.header.timestamp_ms += 1),
            Acceptance::Reject(Misbehavior::Proposal),
        ),
        (
            "a body that does not match the header",
            with(&|p| p.block.evidence.push(Evidence::Votes(prevotes(1).remove(0), prevotes(1).remove(0)))),
            Acceptance::Reject(Misbehavior::Proposal),
        ),
        ("forged", with(&|p| p.proposal.signature.0[0] ^= 1), Acceptance::Reject(Misbehavior::Signature)),
        (
            "a polka without a valid round",
            with(&|p| p.proposal.polka = prevotes(3)),
            Acceptance::Reject(Misbehavior::Proposal),
        ),
        ("no polka", justified(prevotes(0), 1), Acceptance::Reject(Misbehavior::Proposal)),
        ("too few prevotes", justified(prevotes(2), 1), Acceptance::Reject(Misbehavior::Proposal)),
        ("a forged polka", justified(forged(prevotes(3)), 1), Acceptance::Reject(Misbehavior::Signature)),
        ("a later height", with(&|p| p.proposal.height = 9), Acceptance::Ignore),
        ("a past height", with(&|p| p.proposal.height = 0), Acceptance::Ignore),
        ("far ahead", justified(prevotes(3), 2), Acceptance::Ignore),
        ("for the next round, with a polka", justified(prevotes(3), 1), Acceptance::Accept),
        ("a valid proposal", good.clone(), Acceptance::Accept),
        ("the same proposal again", good, Acceptance::Ignore),
    ];
    for (name, message, expected) in cases {
        assert_eq!(node.receive(1, message), expected, "{name}");
    }
}

#[test]
fn a_replica_repeats_its_messages_after_a_crash_at_any_log_entry() {
    // Run one height and remember the store after each step. A replica that is opened on any of these stores must
    // repeat the messages sent up to that step.
    let mut node = TestReplica::started(4, 1);
    let said = |out: &[Outgoing]| -> Vec<Message> {
        let own = out.iter().filter_map(|outgoing| match outgoing {
            Outgoing::Broadcast(message) => Some(message.clone()),
            _ => None,
        });
        own.collect()
    };
    let mut history = said(&node.out);
    let mut stores = vec![(node.replica.chain.store.clone(), history.clone())];
    let value = node.replica.current.agreement.proposal(0).map(|proposal| proposal.value);
    for kind in [VoteKind::Prevote, VoteKind::Precommit] {
        for voter in [0, 2] {
            let vote = node.vote(voter, kind, 0, value);
            node.receive(voter, Message::Vote(vote));
            history.extend(said(&node.out));
            stores.push((node.replica.chain.store.clone(), history.clone()));
        }
    }
    assert_eq!(node.replica.chain.head.height, 1);
    for (store, history) in &stores[..stores.len() - 1] {
        let mut out = Vec::new();
        let again =
            Replica::open(node.replica.config.clone(), store.clone(), node.now, &mut out).expect("it opens");
        assert_eq!(said(&out), *history);
        assert_eq!(again.store().read_wal(), store.read_wal(), "replaying adds nothing to the log");
    }
}

#[test]
fn a_damaged_state_is_not_opened() {
    let node = TestReplica::new(4, 0);
    let (head, mut changes) = node.genesis.build().expect("a preset");
    changes.pop_last();
    let store = MemoryStore::new(head.clone(), &changes, 10);
    let config = node.replica.config.clone();
    let error = Replica::open(config, store, NOW, &mut Vec::new()).err();
    assert_matches!(error, Some(Error::StateRoot { expected, .. }) if expected == head.state_root);
}

#[test]
fn a_damaged_log_is_not_opened() {
    let mut node = TestReplica::started(4, 1);
    let value = node.replica.current.agreement.proposal(0).map(|proposal| proposal.value);
    let vote = node.vote(0, VoteKind::Prevote, 0, value);
    node.receive(0, Message::Vote(vote.clone()));
    let block = node.block(1, NOW);
    let Message::Proposal(proposed) = node.proposed(1, 0, block.clone()) else { unreachable!() };
    let ProposedBlock { proposal, block: _ } = *proposed;
    let validity = Validity::Valid;
    let mut other = block.clone();
    other.header.height = 7;
    let elsewhere = Proposal::sign(&node.keys[1], &node.network, (9, 0), block.id(), None);
    let damaged = [
        (
            "a signed vote of another height",
            WalEntry::Vote(Vote::sign(&node.keys[0], &node.network, (9, 0, VoteKind::Prevote), None)),
        ),
        (
            "a signed proposal of another height",
            WalEntry::Proposal { proposal: elsewhere, block: block.clone(), validity },
        ),
        ("a vote of another height", WalEntry::Vote(Vote { height: 9, ..vote.clone() })),
        ("a vote whose bytes changed", WalEntry::Vote(Vote { value: None, ..vote })),
        ("a block of another height", WalEntry::Value { round: 0, block: other.clone() }),
        (
            "a proposal with another block",
            WalEntry::Proposal { proposal: proposal.clone(), block: other, validity },
        ),
        (
            "a proposal whose bytes changed",
            WalEntry::Proposal { proposal: Proposal { round: 3, ..proposal }, block, validity },
        ),
    ];
    let length = node.replica.chain.store.read_wal().len();
    for (name, record) in damaged {
        let mut store = node.replica.chain.store.clone();
        store.append_to_wal(&record);
        let mut out = Vec::new();
        let error = Replica::open(node.replica.config.clone(), store, NOW, &mut out).err();
        assert_eq!(error, Some(Error::Log { height: 1, record: length }), "{name}");
        assert!(out.is_empty(), "{name}: the replica must produce no output");
    }
}
