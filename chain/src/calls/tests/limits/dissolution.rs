//! The batches in which a slow dissolution clears the tables of its subnet.

use super::*;
use crate::{
    call::Field,
    ledger::{collateral, identities, locks, timelocks},
};
use taonet_subnets::fixed::U64F64;

/// Adds an entry for an account on subnet 1.
type AddEntry = fn(&mut Overlay<'_>, &AccountId);

/// Each case runs alone, so that no other module keeps the dissolution going.
const CASES: &[(&str, AddEntry)] = &[
    ("STAKE_POOLS", |state, hotkey| stakes::start_pool(state, 1, hotkey, 7)),
    ("PERPETUAL_LOCKS", |state, coldkey| locks::set_perpetual(state, 1, coldkey, true, 1)),
    ("CHILDKEY_TAKES", |state, hotkey| children::set_take(state, 1, hotkey, 7)),
    ("CHILDKEY_TAKE_SET_AT", |state, hotkey| children::set_take_set_at(state, 1, hotkey, 1)),
    ("COMMITMENTS", |state, hotkey| {
        let commitment = identities::Commitment { block: 1, fields: vec![Field::ResetBonds] };
        identities::replace_commitment(state, 1, hotkey, Some(&commitment));
    }),
    ("REVEALED", |state, hotkey| timelocks::push_revealed(state, (1, *hotkey), vec![7], 0, 1)),
    ("COLLATERAL", |state, &hotkey| {
        let entry = collateral::Collateral {
            min_locked: Alpha::whole(1),
            ..collateral::Collateral::new(U64F64::ONE)
        };
        collateral::put(state, Position { coldkey: hotkey, hotkey, netuid: 1 }, &entry);
    }),
];

/// Fills a table with 2,001 entries, and checks that a slow dissolution takes three blocks to remove them.
fn check_batches(mut chain: Bare, table: &str, add: AddEntry) {
    chain.with_limits(|limits| limits.block_cost = 100);
    chain.fill(0..2_001, add).ok("//Alice", Call::DissolveNetwork { netuid: 1 });

    // Nothing is removed until all pools are added up, which also happens in batches.
    if table == "STAKE_POOLS" {
        chain.next_block();
        chain.next_block();
    }

    for left in [1_001, 1, 0] {
        chain.next_block();
        assert_eq!(chain.state.scan(&[prefix(table), 0, 1]).count(), left, "{table}");
        assert_eq!(subnets::exists(&chain.state, 1), left > 0, "{table}");
    }
}

#[test]
fn a_slow_dissolution_removes_1_000_entries_of_a_table_in_each_block() {
    let chain = network("");
    for &(table, add) in CASES {
        check_batches(chain.clone(), table, add);
    }
}

#[test]
fn a_slow_dissolution_removes_1_000_watermarks_in_each_block_under_runtime_425() {
    // New root stake gets a watermark on each subnet that has paid dividends to its hotkey.
    let mut chain = network_of(425, "");
    chain.change(|state| claims::credit(state, 1, &account("//val-b"), Alpha::whole(7)));
    check_batches(chain, "ROOT_CLAIMED", |state, coldkey| {
        claims::root_stake_added(state, &account("//val-b"), coldkey, Tao::whole(1));
    });
}
