//! How much rounding the invariants forgive.

use super::*;
use crate::{
    Violation,
    ledger::{collateral, invariants},
};
use taonet_subnets::{
    fixed::U64F64,
    share_pool::{SafeFloat, SharePool},
};

/// A pool that has recorded `owned` of its `shares` as belonging to stakers.
fn pool(value: u64, shares: u64, owned: u64) -> SharePool {
    SharePool::with_shares(Alpha::new(value), SafeFloat::from_u64(shares), &[SafeFloat::from_u64(owned)])
}

/// What the invariants say about a pool whose two stakers really have these shares.
fn check(chain: &mut Bare, pool: &SharePool, [first, second]: [u64; 2]) -> Result<(), &'static str> {
    // In a new pool, each unit of alpha buys one share.
    chain.with_stake(1, "//new", "//Bob", first).with_stake(1, "//new", "//Eve", second);

    let key = [&[prefix("STAKE_POOLS"), 0, 1][..], &account("//new").0[..]].concat();
    chain.change(|state| state.put(key, borsh::to_vec(pool).expect("encoding succeeds")));
    chain.with_subnet(|subnet| subnet.alpha_out = subnet.alpha_out.saturating_add(pool.value));

    match &invariants::violations(&chain.state)[..] {
        [] => Ok(()),
        [Violation::Shares { .. }] => Err("too much"),
        [Violation::Short { .. }] => Err("too little"),
        others => panic!("{others:?}"),
    }
}

#[test]
fn stakes_differ_from_their_pool_only_by_rounding() {
    let chain = network("");

    // The tolerance is 4 units: one for each staker, the value of a share, and one more.
    for (owned, limit, error) in [
        (10_000, [5_004, 5_005], "too much"),
        (10_000, [4_996, 4_995], "too little"),
        (9_000, [3_996, 3_995], "too little"),
    ] {
        chain
            .limit(limit, error, |chain, shares| check(chain, &pool(10_000, 10_000, owned), [5_000, shares]));
    }

    // The stakers have one share too many, which may be worth at most 1,001 units.
    chain.limit([1_001, 1_002], "too much", |chain, worth| check(chain, &pool(2 * worth, 2, 2), [1, 2]));
}

#[test]
fn collateral_exceeds_its_stake_by_at_most_1_000_units() {
    let position = Position { coldkey: account("//Eve"), hotkey: account("//new"), netuid: 1 };
    let mut chain = network("");
    chain.with_stake(1, "//new", "//Eve", 70);

    let violations = chain.each([1_070, 1_071].map(Alpha::new), |chain, locked| {
        let entry = collateral::Collateral { locked, ..collateral::Collateral::new(U64F64::ONE) };
        chain.change(|state| collateral::put(state, position, &entry));
        collateral::violations(&chain.state).len()
    });
    assert_eq!(violations, [0, 1]);
}
