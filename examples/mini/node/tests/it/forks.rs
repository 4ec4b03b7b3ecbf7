//! A *fork* is the worst thing that can happen to a chain: two nodes have different blocks at the same height, and each
//! takes its own for final. These tests try to cause one. The last of them is your third exercise.

use crate::forger::{authorities, block, proposal, transaction};
use crate::lab::Lab;
use std::time::Duration;
use taonet_mini::{message::Message, replica::Replica};
use taonet_mini_ledger::Key;
use tempfile::TempDir;

#[test]
fn two_halves_of_the_network_decide_nothing_until_they_meet_again() {
    let mut lab = Lab::new();
    lab.connect(&["alice", "bob"]);
    lab.connect(&["charlie", "dave"]);
    assert_eq!((lab.first_block("alice"), lab.first_block("dave")), (None, None));

    lab.connect(&["alice", "bob", "charlie", "dave"]);
    assert!(lab.first_block("alice").is_some());
    assert_eq!(lab.first_block("alice"), lab.first_block("dave"));
}

#[test]
fn a_node_that_was_cut_off_gets_the_same_block_even_if_all_others_have_crashed() {
    let mut lab = Lab::new();
    lab.connect(&["alice", "bob", "charlie"]);
    for name in ["alice", "bob", "charlie"] {
        lab.restart(name);
    }

    // Dave would like a block with this transaction, but it is too late.
    lab.submit_transaction(&["dave"]);
    lab.connect(&["bob", "dave"]);

    assert!(lab.first_block("dave").is_some());
    assert_eq!(lab.first_block("dave"), lab.first_block("charlie"));
}

#[test]
fn a_proposer_that_restarts_makes_no_second_proposal() {
    let disk = TempDir::new().unwrap();
    let start = || Replica::open(Key::named(authorities()[0]), disk.path(), Duration::from_secs(12)).unwrap();

    let mut replica = start();
    replica.receive(Message::Transaction(transaction())).unwrap();
    replica.time_out().unwrap();
    let signed = replica.outbox.clone();
    assert_eq!(signed[0], proposal(&block()));
    drop(replica);

    // The transaction was only in memory, so a new block would differ from the first.
    let mut replica = start();
    replica.time_out().unwrap();
    assert_eq!(replica.outbox, signed[1..], "it repeats its prevote, and signs nothing else");
}

/// Make Charlie and Dave decide different first blocks. All four nodes run the honest code, and you may not change it.
/// You control only the network and the disks, with the methods of [`Lab`].
///
/// When it works, try it with fewer lost disks, and with `restart` in their place. Why is neither enough?
#[test]
#[ignore = "exercise 3: fork the chain"]
fn exercise_3_lost_disks_fork_the_chain() {
    let mut lab = Lab::new();
    lab.connect(&["alice", "bob", "charlie"]);

    // Your faults go here.

    let charlie = lab.first_block("charlie").expect("Charlie must have a block");
    let dave = lab.first_block("dave").expect("Dave has no block yet; he needs a quorum to decide one");
    assert_ne!(charlie, dave, "they have the same block; does the proposer have anything else to propose?");
}
