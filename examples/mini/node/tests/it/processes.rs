//! Real processes, sockets and databases.

use crate::forger::{self, authorities, proposal, transaction, transfer, vote};
use crate::machine::{Machine, eventually};
use std::{collections::BTreeSet, fs, net::TcpListener, slice};
use taonet_mini::message::{Message, SignedVote};
use taonet_mini::store::Store;
use taonet_mini::{api::SUBMIT, gossip::MAX_MESSAGE_BYTES, grpc::Connection, miner, validator};
use taonet_mini_ledger::{Account, Hash, Key, Ledger, Neuron, encode, genesis, hash};
use taonet_tendermint::{Vote, VoteKind};

fn neuron<'a>(ledger: &'a Ledger, name: &str) -> Option<&'a Neuron> {
    ledger.state.subnets[&miner::NETUID].neurons.iter().find(|neuron| neuron.account == Account::named(name))
}

#[tokio::test]
async fn up_pays_the_best_miner_most_takes_calls_and_stops_at_ctrl_c() {
    let machine = Machine::new();
    let up = machine.start("up");

    let incentives =
        |ledger: &Ledger| genesis::MINERS.map(|name| neuron(ledger, name).map_or(0, |miner| miner.incentive));
    let ledger = machine.wait_for("alice", |ledger| !incentives(ledger).contains(&0)).await;
    let [best, second, third] = incentives(&ledger);
    assert!(best > second.max(third), "{best} {second} {third}");

    // A second terminal.
    let calls = ["transfer eve 1.5", "register 2 0", "add-stake 2 10", "remove-stake 2 1"];
    for call in calls {
        assert!(machine.run(call).contains("done in block"));
    }
    assert!(machine.run("set-weights 2 0 1 --as owner --via dave").contains("done in block"));
    assert!(machine.fail("set-weights 1 0 1").contains("register first"));
    assert!(machine.run("state").contains("5  student"));

    up.interrupt();
    let (status, output) = up.finish();
    assert!(status.success(), "{output}");
    assert!(output.contains("block 1 ") && output.contains("subnet 1 pays eve"), "{output}");
    assert!(!machine.has_open_ports());
}

#[test]
fn up_stops_everything_if_a_port_is_in_use() {
    let machine = Machine::new();
    let port = machine.settings.gossip_port(Account::named("bob"));
    let taken = TcpListener::bind(("127.0.0.1", port)).unwrap();

    let output = machine.fail("up");
    assert!(output.contains(&format!("cannot listen on port {port}")), "{output}");
    assert!(output.contains("the node of bob has ended"), "{output}");

    drop(taken);
    assert!(machine.fail("state").contains("is the network up?"));
}

#[test]
fn a_node_refuses_the_chain_of_other_rules_and_leaves_it_alone() {
    let machine = Machine::new();
    let folder = machine.settings.data_folder.join("alice");
    let mut block = forger::block();
    block.header.state_root[0] ^= 1;
    Store::open(&folder).unwrap().commit(&block, &Vec::new()).unwrap();

    let output = machine.fail("node alice");
    assert!(output.contains("delete the folder") && output.contains("other rules"), "{output}");
    assert_eq!(Store::open(&folder).unwrap().block(1).unwrap(), Some((block, Vec::new())));
}

/// Kills a node after it has precommitted nil, and then tempts it with a block that has a quorum of prevotes. Returns
/// everything that it has precommitted in that round.
async fn precommits_across_a_kill(loses_its_log: bool) -> BTreeSet<Option<Hash>> {
    let machine = Machine::new();
    let mut peer = machine.peer("student").await;
    let [first, second, third, victim] = authorities();
    let block = forger::block();
    let prevotes = [first, second, third]
        .map(|voter| Message::Vote(vote(voter, VoteKind::Prevote, hash(&block.header))));

    // Nobody else precommits here, so all precommits are the victim's, and the round never ends.
    let precommits = |heard: &[Message]| -> BTreeSet<_> {
        let values = heard.iter().filter_map(|message| match message {
            Message::Vote(signed) if signed.vote.kind == VoteKind::Precommit => Some(signed.vote.value),
            _ => None,
        });
        values.collect()
    };

    // The node sees two prevotes, but no block.
    let node = machine.start(&format!("node {victim}"));
    let before = precommits(&peer.talk(&prevotes[..2], |heard| !precommits(heard).is_empty()).await);
    assert_eq!(before, BTreeSet::from([None]));

    drop(node);
    if loses_its_log {
        fs::remove_dir_all(machine.settings.data_folder.join(victim)).unwrap();
    }

    // A new peer hears nothing from before the kill. A node repeats what it has heard, so once the messages come back,
    // it has acted on them.
    let _node = machine.start(&format!("node {victim}"));
    let temptation = [&[proposal(&block)], &prevotes[..]].concat();
    let has_acted = |heard: &[Message]| {
        temptation.iter().all(|sent| heard.contains(sent)) && !precommits(heard).is_empty()
    };
    let after = precommits(&machine.peer("owner").await.talk(&temptation, has_acted).await);

    &before | &after
}

#[tokio::test]
async fn a_killed_node_does_not_sign_twice() {
    assert_eq!(precommits_across_a_kill(false).await, BTreeSet::from([None]));
}

/// The control: it is the log that makes the test above pass. A node that stalls between two prevotes may run out of
/// time and precommit nil again, so this repeats the story until the node has heard them all in time.
#[tokio::test]
async fn without_its_log_a_killed_node_signs_twice() {
    let both = BTreeSet::from([None, Some(hash(&forger::block().header))]);
    eventually(async { while precommits_across_a_kill(true).await != both {} }).await;
}

#[test]
fn a_folder_that_is_in_use_gets_no_advice_to_delete_it() {
    let machine = Machine::new();
    let _in_use = Store::open(&machine.settings.data_folder.join("alice")).unwrap();

    let output = machine.fail("node alice");
    assert!(output.contains("another network") && !output.contains("delete"), "{output}");
}

#[tokio::test]
async fn late_nodes_catch_up_and_vote() {
    // Alice has more blocks than a node sends at once.
    let machine = Machine::new();
    let mut store = Store::open(&machine.settings.data_folder.join("alice")).unwrap();
    let mut ledger = forger::ledger();
    for height in 1..=40 {
        let built = ledger.build(Account::named("dave"), &[ledger.sign(&Key::named("student"), transfer(1))]);
        let precommit = |voter| {
            let vote = Vote { height, ..vote(voter, VoteKind::Precommit, built.ledger.head).vote };
            SignedVote::new(&Key::named(voter), ledger.genesis, vote)
        };
        store.commit(&built.block, &genesis::AUTHORITIES.map(precommit).to_vec()).unwrap();
        ledger = built.ledger;
    }
    drop(store);

    // A further block needs the votes of all three authorities. The student's node only follows.
    let _nodes = ["alice", "bob", "charlie", "student"].map(|name| machine.start(&format!("node {name}")));
    let ledger = machine.wait_for("student", |ledger| ledger.state.height > 40).await;

    assert_eq!(ledger.state.nonce(Account::named("student")), 40);
}

#[tokio::test]
async fn the_chain_and_the_roles_outlive_a_kill_of_all_nodes() {
    let machine = Machine::new();
    let start_nodes = || genesis::AUTHORITIES.map(|name| machine.start(&format!("node {name}")));
    let _roles = ["mine 1000 --as eve", "validate --as alice"].map(|words| machine.start(words));

    // Whether Alice has given Eve, who has UID 5, the highest weight in a block after `height`.
    let has_scored_after = |ledger: &Ledger, height| {
        let ballot = &neuron(ledger, "alice").unwrap().ballot;
        ballot.last_update > height && ballot.weights.contains(&(5, u16::MAX))
    };

    let nodes = start_nodes();
    let before = machine.wait_for("alice", |ledger| has_scored_after(ledger, 0)).await;
    drop(nodes);

    let _nodes = start_nodes();
    let resumed = machine.wait_for("alice", |_| true).await;
    assert!(resumed.state.height >= before.state.height);
    machine.wait_for("alice", |ledger| has_scored_after(ledger, resumed.state.height)).await;
}

#[tokio::test]
async fn the_api_refuses_a_bad_signature_and_an_oversized_request() {
    let machine = Machine::new();
    let _node = machine.start("node alice");
    machine.wait_for("alice", |_| true).await;
    let api = Connection::to(machine.settings.api_port(Account::named("alice"))).unwrap();

    let mut forged = transaction();
    forged.signature[0] ^= 1;
    let error = eventually(api.call::<u64>(SUBMIT, &forged)).await.unwrap_err();
    assert!(error.to_string().contains("the signature is wrong"), "{error}");

    let error = eventually(api.call::<u64>(SUBMIT, &vec![0_u8; 2_000])).await.unwrap_err();
    assert!(error.to_string().contains("too large"), "{error}");
}

#[tokio::test]
async fn gossip_refuses_an_oversized_message() {
    let machine = Machine::new();
    let _node = machine.start(&format!("node {}", authorities()[3]));
    let mut peer = machine.peer("student").await;
    peer.talk(&[], |heard| !heard.is_empty()).await;

    // The rules keep two proposals of a round, even invalid ones, and the node repeats what they keep.
    let proposal_with = |count| {
        let mut block = forger::block();
        block.transactions = vec![transaction(); count];
        block.header.transactions_root = hash(&block.transactions);
        proposal(&block)
    };
    let large = proposal_with(150);
    let oversized = proposal_with(250);
    assert!((encode(&large).len()..encode(&oversized).len()).contains(&MAX_MESSAGE_BYTES));

    // A refusal has no answer. The node goes on talking to this peer, but listens only to the next one.
    peer.0.send(&oversized).unwrap();
    peer.talk(&[], |heard| heard.iter().filter(|message| **message == Message::Want(1)).count() >= 3).await;

    let mut next = machine.peer("owner").await;
    let heard = next.talk(slice::from_ref(&large), |heard| heard.contains(&large)).await;
    assert!(!heard.contains(&oversized));
}

#[tokio::test]
async fn a_miner_that_is_gone_scores_nothing() {
    let machine = Machine::new();
    assert_eq!(validator::score(machine.settings.miner_port(Account::named("eve"))).await, 0);
}
