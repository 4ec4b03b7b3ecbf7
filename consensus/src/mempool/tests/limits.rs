//! The limits of the mempool, each from both sides: the last value that passes, and the first that fails.

use super::*;
use taonet_chain::ledger::params::settings;

/// The entry of a transaction that arrives at height 1.
fn classified(state: &dyn StateRead, transaction: Transaction) -> Entry {
    let mut entry = Entry::new(transaction);
    entry.classify(state, 1);
    entry
}

/// A free call that costs 200, and 1 for each UID.
fn weights(uids: usize) -> Call {
    Call::SetWeights { netuid: 1, uids: vec![3; uids], values: vec![1], version_key: 0 }
}

fn remark(length: usize) -> Call {
    Call::Remark { bytes: vec![0; length] }
}

/// The transaction with another last height.
fn until(valid_until: u64, transaction: Transaction) -> Transaction {
    Transaction { body: Body { valid_until, ..transaction.body }, ..transaction }
}

/// Inserts a transaction at height 1 without checking its signature.
fn insert(pool: &mut Mempool, state: &dyn StateRead, transaction: Transaction) -> Result<(), Error> {
    pool.insert(state, 1, transaction, &|_| true).map(drop)
}

#[test]
fn a_transaction_has_at_most_32_kib() {
    let (genesis, state) = ledger();
    let longest = 32 * 1024 - signed(&genesis, "//Alice", 0, remark(0)).size();

    for (length, is_too_large) in [(longest, false), (longest + 1, true)] {
        let result = Mempool::default().submit(&state, 1, signed(&genesis, "//Alice", 0, remark(length)));
        assert_eq!(result == Err(Error::Invalid(InvalidTransaction::TooLarge)), is_too_large, "{result:?}");
    }
}

#[test]
fn only_a_free_call_of_a_neuron_that_costs_at_most_1000_is_protected() {
    let (genesis, state) = ledger();
    let cases = [
        ("the highest cost", "//val-a", weights(800), true),
        ("too costly", "//val-a", weights(801), false),
        ("not free", "//val-a", remark(0), false),
        ("not of a neuron", "//nobody", weights(1), false),
    ];
    for (name, signer, call, expected) in cases {
        assert_eq!(classified(&state, signed(&genesis, signer, 0, call)).is_protected, expected, "{name}");
    }
}

#[test]
fn a_protected_call_takes_at_most_8_kib_of_memory() {
    let (genesis, state) = ledger();

    for (size, expected) in [(8 * 1024, true), (8 * 1024 + 1, false)] {
        let mut entry = Entry { size, ..Entry::new(signed(&genesis, "//val-a", 0, weights(1))) };
        entry.classify(&state, 1);
        assert_eq!(entry.is_protected, expected, "{size} bytes");
    }
}

#[test]
fn a_transaction_is_likely_to_pay_with_six_blocks_left_and_a_third_of_a_blocks_cost() {
    let mut genesis = ledger().0;
    genesis.limits.block_cost = 3_000;
    let state = MemoryChain::new(&genesis).expect("it builds").state;

    for (valid_until, uids, expected) in [(7, 800, true), (6, 800, false), (7, 801, false)] {
        let transaction = until(valid_until, signed(&genesis, "//val-a", 0, weights(uids)));
        assert_eq!(classified(&state, transaction).will_pay, expected, "until {valid_until}, {uids} UIDs");
    }
}

#[test]
fn an_account_is_protected_only_with_a_single_transaction() {
    let (genesis, state) = ledger();
    let mut pool = bounded(2, MAX_BYTES);
    for nonce in 0..2 {
        insert(&mut pool, &state, signed(&genesis, "//val-a", nonce, weights(1))).expect("there is room");
    }

    assert_eq!(insert(&mut pool, &state, transfer(&genesis, 0, 0, 900)), Ok(()));
}

#[test]
fn a_protected_call_goes_ahead_of_tips_after_two_blocks_but_the_next_one_does_not() {
    let (genesis, state) = ledger();
    let calls = [0, 1].map(|nonce| signed(&genesis, "//val-a", nonce, weights(1)));
    let mut pool = Mempool::default();
    for transaction in calls.into_iter().chain([transfer(&genesis, 0, 0, 900)]) {
        insert(&mut pool, &state, transaction).expect("there is room");
    }

    assert_eq!(tips(&offered(&mut pool, &state, 2)), [(900, 0), (0, 0), (0, 1)]);
    assert_eq!(tips(&offered(&mut pool, &state, 3)), [(0, 0), (900, 0), (0, 1)]);
}

#[test]
fn a_pool_takes_exactly_its_bytes_and_a_replacement_needs_no_room() {
    let (genesis, state) = ledger();
    let size = transfer(&genesis, 0, 0, 0).size();

    for (max_bytes, expected) in [(2 * size, Ok(())), (2 * size - 1, Err(Error::MempoolFull))] {
        let mut pool = bounded(2, max_bytes);
        insert(&mut pool, &state, transfer(&genesis, 0, 0, 0)).expect("there is room");
        assert_eq!(insert(&mut pool, &state, transfer(&genesis, 1, 0, 0)), expected);
        assert_eq!(insert(&mut pool, &state, transfer(&genesis, 0, 0, 1)), Ok(()));
    }
}

#[test]
fn a_full_pool_refuses_before_it_checks_the_signature() {
    let (genesis, state) = ledger();
    let size = transfer(&genesis, 0, 0, 0).size();

    for mut pool in [bounded(1, MAX_BYTES), bounded(9, size)] {
        insert(&mut pool, &state, transfer(&genesis, 0, 0, 0)).expect("there is room");
        let mut forged = transfer(&genesis, 1, 0, 0);
        forge(&mut forged);
        assert_eq!(pool.submit(&state, 1, forged), Err(Error::MempoolFull));
    }
}

#[test]
fn a_signature_that_was_checked_before_is_not_checked_again() {
    let (genesis, state) = ledger();
    let mut forged = transfer(&genesis, 0, 0, 0);
    forge(&mut forged);

    assert_eq!(insert(&mut Mempool::default(), &state, forged), Ok(()));
}

#[test]
fn a_replacement_needs_a_higher_tip_even_if_a_tenth_is_nothing() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    insert(&mut pool, &state, transfer(&genesis, 0, 0, 5)).expect("there is room");

    assert_eq!(insert(&mut pool, &state, until(49, transfer(&genesis, 0, 0, 5))), Err(Error::AccountFull));
    assert_eq!(insert(&mut pool, &state, transfer(&genesis, 0, 0, 6)), Ok(()));
}

#[test]
fn a_freeze_needs_a_higher_tip_and_as_long_a_life_unless_it_is_the_first_that_never_expires() {
    const NEVER: u64 = u64::MAX;
    let (genesis, state) = ledger();
    let call = Call::FreezeColdkey { coldkey: transfer(&genesis, 0, 0, 0).body.signer };
    let freeze = |(tip, valid_until)| Entry::new(tipped(&genesis, "//Alice", call.clone(), tip, valid_until));

    for (old, new, replaces) in [
        ((5, 50), (6, 50), true),
        ((5, 50), (6, 49), false),
        ((5, 50), (5, 51), false),
        ((5, 50), (5, NEVER), true),
        ((5, NEVER), (5, NEVER), false),
    ] {
        assert_eq!(freeze(new).outranks(&freeze(old)), replaces, "old {old:?}, new {new:?}");
    }

    let mut pool = Mempool::default();
    insert(&mut pool, &state, freeze((5, 50)).transaction).expect("there is room");
    assert_eq!(insert(&mut pool, &state, transfer(&genesis, 0, 0, 900)), Err(Error::AccountFull));
}

#[test]
fn a_freeze_preempts_only_with_the_next_nonce_and_then_needs_no_room() {
    let (genesis, state) = ledger();
    let waiting = transfer(&genesis, 0, 1, 900);
    let call = Call::FreezeColdkey { coldkey: waiting.body.signer };

    for (nonce, expected) in [(0, Ok(())), (2, Err(Error::MempoolFull))] {
        let mut pool = bounded(1, MAX_BYTES);
        insert(&mut pool, &state, waiting.clone()).expect("there is room");
        assert_eq!(insert(&mut pool, &state, signed(&genesis, "//Alice", nonce, call.clone())), expected);
    }
}

#[test]
fn the_waiting_fees_may_take_the_whole_balance_and_a_replaced_one_does_not_count() {
    let (genesis, state) = ledger();
    let first = transfer(&genesis, 0, 0, 0);
    let fee = taonet_chain::fees::fee_in_tao(&settings(&state), &first.body).units();
    let half = accounts::balance(&state, &first.body.signer).units() / 2 - fee;

    let mut pool = Mempool::default();
    for (nonce, tip, is_covered) in
        [(0, half, true), (1, half + 1, false), (1, half / 2, true), (1, half, true)]
    {
        let result = insert(&mut pool, &state, transfer(&genesis, 0, nonce, tip));
        assert_eq!(result.is_ok(), is_covered, "nonce {nonce}, tip {tip}: {result:?}");
    }
}

#[test]
fn a_transaction_stays_through_its_last_height_when_an_earlier_one_expires() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for (account, valid_until) in [(0, 9), (1, 10)] {
        insert(&mut pool, &state, until(valid_until, transfer(&genesis, account, 0, 0)))
            .expect("there is room");
    }

    for (height, left) in [(10, 1), (11, 0)] {
        pool.settle([], height);
        assert_eq!(pool.len(), left, "at height {height}");
    }
}

#[test]
fn a_pool_is_nearly_full_at_seven_eighths_of_either_limit() {
    let (genesis, state) = ledger();
    let size = transfer(&genesis, 0, 0, 0).size();

    for mut pool in [bounded(8, MAX_BYTES), bounded(100, 8 * size)] {
        for nonce in 0..7 {
            assert_eq!(pool.recheck(&state, 9), [], "with {nonce} transactions");
            insert(&mut pool, &state, transfer(&genesis, 0, nonce, 0)).expect("there is room");
        }
        assert_eq!(pool.recheck(&state, 9), [transfer(&genesis, 0, 0, 0)]);
    }
}

#[test]
fn a_pool_with_room_rechecks_only_free_calls_that_have_waited_three_blocks() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for transaction in [signed(&genesis, "//val-a", 0, weights(1)), transfer(&genesis, 0, 0, 0)] {
        insert(&mut pool, &state, until(2, transaction)).expect("there is room");
    }

    for (height, left) in [(3, 2), (4, 1)] {
        pool.recheck(&state, height);
        assert_eq!(pool.len(), left, "at height {height}");
    }
}

#[test]
fn at_most_320_accounts_are_rechecked_after_a_block() {
    let (genesis, state) = ledger();
    let template = transfer(&genesis, 0, 0, 0);
    let mut pool = bounded(321, MAX_BYTES);
    for index in 0..321u16 {
        // None of these accounts can pay.
        let mut transaction = template.clone();
        transaction.body.signer.0[..2].copy_from_slice(&index.to_le_bytes());
        transaction.body.signer.0[2] ^= 1;
        pool.put(&state, Entry::new(transaction));
    }

    pool.recheck(&state, 2);
    assert_eq!(pool.len(), 1);
}

#[test]
fn only_a_valid_transaction_with_the_next_nonce_is_ready() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    insert(&mut pool, &state, transfer(&genesis, 0, 0, 0)).expect("there is room");

    assert_eq!([50, 51].map(|height| pool.has_ready(&state, height)), [true, false]);
}

#[test]
fn the_last_4096_dropped_transactions_are_remembered() {
    let transaction = transfer(&ledger().0, 0, 0, 0);
    let mut dropped = Dropped::default();
    dropped.add(transaction.clone(), Cause::Evicted);

    for (count, oldest) in [(4_095, Cause::Evicted), (1, Cause::Replaced)] {
        for _ in 0..count {
            dropped.add(transaction.clone(), Cause::Replaced);
        }
        assert_eq!((dropped.0.len(), dropped.0[0].1), (4_096, oldest));
    }
}

#[test]
fn a_fee_that_another_account_pays_does_not_count_against_the_balance() {
    let (genesis, state) = ledger();
    let payer = AccountId([7; 32]);
    let mut pool = Mempool::default();
    pool.put(&state, Entry { payer, fee: Tao::new(u64::MAX), ..Entry::new(transfer(&genesis, 0, 0, 0)) });

    assert!(!pool.is_empty());
    assert_eq!(insert(&mut pool, &state, transfer(&genesis, 0, 1, 0)), Ok(()));
}

#[test]
fn in_a_full_pool_a_transaction_ranks_with_the_others_of_its_account_except_the_one_that_it_replaces() {
    let (genesis, state) = ledger();
    let size = transfer(&genesis, 0, 0, 0).size();
    let longer = tipped(&genesis, "//Alice", remark(100), 9_000, 50);

    for newcomer in [transfer(&genesis, 0, 1, 900), longer] {
        let mut pool = bounded(9, 2 * size);
        for (account, tip) in [(0, 900), (1, 0)] {
            insert(&mut pool, &state, transfer(&genesis, account, 0, tip)).expect("there is room");
        }
        assert_eq!(insert(&mut pool, &state, newcomer), Ok(()));
    }
}

#[test]
fn an_account_does_not_evict_its_own_transaction_to_close_a_gap() {
    let (genesis, state) = ledger();
    let mut pool = bounded(1, MAX_BYTES);
    insert(&mut pool, &state, transfer(&genesis, 0, 1, 0)).expect("there is room");

    assert_eq!(insert(&mut pool, &state, transfer(&genesis, 0, 0, 0)), Err(Error::MempoolFull));
}

#[test]
fn a_rank_does_not_depend_on_the_order_of_the_transactions() {
    let genesis = ledger().0;
    let entries = [0, 1].map(|nonce| Entry::new(transfer(&genesis, 0, nonce, 0)));

    assert_eq!(Rank::of(0, entries.iter().rev()), Rank::of(0, entries.iter()));
}

#[test]
fn an_arrival_at_the_height_of_the_block_counts_like_one_a_height_earlier() {
    let (genesis, state) = ledger();

    let orders = [[1, 2], [2, 1]].map(|arrivals| {
        let mut pool = Mempool::default();
        for (account, height) in arrivals.into_iter().enumerate() {
            pool.submit(&state, height, transfer(&genesis, account, 0, 0)).expect("it is valid");
        }
        offered(&mut pool, &state, 2)
    });
    assert_eq!(orders[0], orders[1]);
}

#[test]
fn a_call_that_only_a_later_revision_has_made_free_needs_no_balance() {
    let (genesis, state) = ledger();
    let axon = AxonInfo { version: 1, ip: 0x0808_0808, port: 80, ip_type: 4, protocol: 0 };
    let call = Call::ServeAxonTls { netuid: 1, axon, certificate: vec![0; 1_000] };
    let mut entry = Entry::new(signed(&genesis, "//m1", 0, call));
    entry.price(&state);

    assert_eq!(entry.fee, Tao::ZERO);
}
