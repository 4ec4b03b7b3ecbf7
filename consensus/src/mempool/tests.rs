//! Admission to the mempool, eviction, and the selection for a block.

mod failures;
mod limits;
mod priority;

use super::{
    queue::{MAX_PROTECTED_BYTES, MAX_PROTECTED_COST},
    *,
};
use proptest::prelude::*;
use std::assert_matches;
use taonet_chain::{
    BatchMode, Body, Call, Inner, Keypair, Proof,
    call::{AxonInfo, Field, Identity},
    contracts::{self, Message},
    genesis::{DevOptions, Genesis, GenesisAccount, GenesisStake},
    ledger::swaps,
    memory::MemoryChain,
    state::MemoryState,
};
use taonet_subnets::amount::{Alpha, Tao};

impl Mempool {
    /// Inserts a transaction whose signature nobody has checked yet.
    fn submit(
        &mut self,
        state: &dyn StateRead,
        height: u64,
        transaction: Transaction,
    ) -> Result<Hash, Error> {
        self.insert(state, height, transaction, &|_| false)
    }
}

fn ledger() -> (Genesis, MemoryState) {
    let genesis = Genesis::dev(DevOptions::default());
    let mut state = MemoryState::default();
    state.apply(&genesis.build().expect("a preset").1);
    (genesis, state)
}

fn bounded(max_count: usize, max_bytes: usize) -> Mempool {
    Mempool { max_count, max_bytes, ..Mempool::default() }
}

/// A transfer by the development account with this index, with a tip in RAO.
fn transfer(genesis: &Genesis, account: usize, nonce: u64, tip: u64) -> Transaction {
    let key = Keypair::from_uri(taonet_chain::keys::DEV_ACCOUNTS[account]).expect("a constant");
    let call = Call::Transfer { to: AccountId([7; 32]), amount: Tao::whole(1) };
    let genesis = genesis.hash();
    let signer = key.account();
    Transaction::sign(
        &key,
        Body { signer, nonce, genesis, valid_from: 0, valid_until: 50, tip: Tao::new(tip), call },
    )
}

/// Changes a bit of a signature.
fn forge(transaction: &mut Transaction) {
    if let Proof::Signature(signature) = &mut transaction.proof {
        signature.0[3] ^= 1;
    }
}

fn tips(transactions: &[Transaction]) -> Vec<(u64, u64)> {
    transactions.iter().map(|transaction| (transaction.body.tip.units(), transaction.body.nonce)).collect()
}

/// The transactions that an unlimited block would get.
fn offered(pool: &mut Mempool, state: &dyn StateRead, height: u64) -> Vec<Transaction> {
    let mut offer = pool.offer(state, height);
    let all = std::iter::from_fn(|| offer.next(true, &|_| true)).collect();
    let stale = offer.into_stale();
    pool.forget(stale);
    all
}

#[test]
fn a_block_is_offered_the_best_tips_in_the_order_of_nonces() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for (account, nonce, tip) in [(0, 0, 10), (0, 1, 900), (1, 0, 500), (2, 1, 10_000), (3, 0, 5)] {
        pool.submit(&state, 1, transfer(&genesis, account, nonce, tip)).expect("it is valid");
    }
    // Account 2 lacks nonce 0. Account 0's transaction with the small tip must precede the one with the large tip.
    assert_eq!(tips(&offered(&mut pool, &state, 1)), [(500, 0), (10, 0), (900, 1), (5, 0)]);
    assert_eq!(pool.len(), 5, "`offer` removes no transaction");
}

#[test]
fn waiting_transactions_of_a_thief_cannot_keep_out_a_freeze() {
    let (genesis, state) = ledger();
    let body = transfer(&genesis, 0, 0, 0).body;
    let call = Call::FreezeColdkey { coldkey: body.signer };
    let freeze = Transaction::sign(&Keypair::from_uri("//Alice").expect("a URI"), Body { call, ..body });
    let mut forged = freeze.clone();
    forge(&mut forged);
    for first in [0, 1] {
        let mut pool = bounded(MAX_QUEUE_LENGTH, MAX_BYTES);
        for nonce in (first..).take(MAX_QUEUE_LENGTH) {
            pool.submit(&state, 1, transfer(&genesis, 0, nonce, 9)).expect("it is valid");
        }
        assert!(pool.submit(&state, 1, forged.clone()).is_err() && pool.len() == MAX_QUEUE_LENGTH);
        assert_eq!(pool.submit(&state, 1, freeze.clone()), Ok(freeze.id()));
        assert_eq!(pool.submit(&state, 1, transfer(&genesis, 0, 0, 900)), Err(Error::AccountFull));
        assert_eq!(offered(&mut pool, &state, 1), std::slice::from_ref(&freeze));
    }
}

#[test]
fn a_freeze_is_replaced_only_by_one_that_lasts_as_long() {
    let ((genesis, state), key) = (ledger(), Keypair::from_uri("//Alice").expect("a URI"));
    let freeze = |(tip, valid_until)| {
        let call = Call::FreezeColdkey { coldkey: key.account() };
        Transaction::sign(&key, Body { call, valid_until, ..transfer(&genesis, 0, 0, tip).body })
    };
    let nearly_all = accounts::balance(&state, &key.account()).units() - 1_000_000;
    for (old, new, replaces) in [
        ((0, u64::MAX), (1, 1), false),
        ((5, 1), (5, 2), false),
        ((5, 1), (4, u64::MAX), false),
        ((5, 1), (5, u64::MAX), true),
        ((100, u64::MAX), (101, u64::MAX), false),
        ((0, u64::MAX), (1_000_000, u64::MAX), true),
    ] {
        let mut pool = Mempool::default();
        pool.submit(&state, 1, freeze(old)).expect("it is valid");
        // The thief tips nearly the whole balance. The owner must still be able to pay the tip of a new freeze.
        pool.submit(&state, 1, transfer(&genesis, 0, 1, nearly_all)).expect("it is valid");
        assert_eq!(pool.submit(&state, 1, freeze(new)).is_ok(), replaces, "old {old:?}, new {new:?}");
    }
}

#[test]
fn among_equal_tips_the_earlier_transaction_goes_first() {
    let (genesis, state) = ledger();
    for [early, late] in [[0, 1], [1, 0]] {
        let mut pool = Mempool::default();
        pool.submit(&state, 1, transfer(&genesis, early, 0, 0)).expect("it is valid");
        pool.submit(&state, 2, transfer(&genesis, late, 0, 0)).expect("it is valid");
        assert_eq!(places(&genesis, &offered(&mut pool, &state, 3)), [(early, 0), (late, 0)]);
    }
}

/// The transactions as `(account, nonce)`, where `account` is the index that [`transfer`] takes.
fn places(genesis: &Genesis, transactions: &[Transaction]) -> Vec<(usize, u64)> {
    let accounts: Vec<AccountId> = (0..3).map(|index| transfer(genesis, index, 0, 0).body.signer).collect();
    let place = |transaction: &Transaction| {
        let index = accounts.iter().position(|account| *account == transaction.body.signer);
        (index.expect("a known account"), transaction.body.nonce)
    };
    transactions.iter().map(place).collect()
}

/// A test case: its name, the waiting `(account, nonce, tip)`, and the expected order as `(account, nonce)`.
type Turns<'a> = (&'a str, &'a [(usize, u64, u64)], &'a [(usize, u64)]);

#[test]
fn among_equal_tips_accounts_take_turns() {
    let (genesis, state) = ledger();
    let mut order = [0, 1, 2];
    order.sort_by_key(|index| std::cmp::Reverse(transfer(&genesis, *index, 0, 0).body.signer));
    let [high, middle, low] = order;
    let table: [Turns<'_>; 4] = [
        (
            "a second transaction comes after the first transactions of other accounts",
            &[(high, 0, 0), (high, 1, 0), (low, 0, 0)],
            &[(high, 0), (low, 0), (high, 1)],
        ),
        (
            "two accounts alternate",
            &[(middle, 0, 7), (middle, 1, 7), (middle, 2, 7), (low, 0, 7), (low, 1, 7)],
            &[(middle, 0), (low, 0), (middle, 1), (low, 1), (middle, 2)],
        ),
        (
            "a higher tip overrides the turns",
            &[(high, 0, 0), (low, 0, 900), (low, 1, 900)],
            &[(low, 0), (low, 1), (high, 0)],
        ),
        (
            "the account id breaks a tie",
            &[(low, 0, 0), (high, 0, 0), (middle, 0, 0)],
            &[(high, 0), (middle, 0), (low, 0)],
        ),
    ];
    for (rule, waiting, expected) in table {
        let mut pool = Mempool::default();
        for &(account, nonce, tip) in waiting {
            pool.submit(&state, 1, transfer(&genesis, account, nonce, tip)).expect("it is valid");
        }
        assert_eq!(places(&genesis, &offered(&mut pool, &state, 1)), expected, "{rule}");
    }
}

#[test]
fn an_account_offers_no_more_after_a_transaction_that_was_not_taken() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for (account, nonce, tip) in [(0, 0, 900), (0, 1, 900), (0, 2, 900), (1, 0, 5), (1, 1, 5)] {
        pool.submit(&state, 1, transfer(&genesis, account, nonce, tip)).expect("it is valid");
    }
    let mut offer = pool.offer(&state, 1);
    let offered: Vec<_> = [true, false, true, true]
        .iter()
        .map(|was_taken| {
            offer.next(*was_taken, &|_| true).map(|next| (next.body.tip.units(), next.body.nonce))
        })
        .collect();
    assert_eq!(offered, [Some((900, 0)), Some((5, 0)), Some((5, 1)), None]);
}

#[test]
fn a_block_without_room_for_free_calls_is_offered_none() {
    let (genesis, state) = ledger();
    let mut free = transfer(&genesis, 0, 0, 0).body;
    let key = Keypair::from_uri("//val-a").expect("a constant");
    let axon = AxonInfo { version: 1, ip: 0x0808_0808, port: 80, ip_type: 4, protocol: 0 };
    (free.signer, free.call) = (key.account(), Call::ServeAxon { netuid: 1, axon });
    let free = Transaction::sign(&key, free);
    let mut pool = Mempool::default();
    for transaction in [free, transfer(&genesis, 0, 0, 0)] {
        pool.submit(&state, 1, transaction).expect("it is valid");
    }
    for (takes_free, expected) in [(true, 2), (false, 1)] {
        let mut offer = pool.offer(&state, 1);
        assert_eq!(
            std::iter::from_fn(|| offer.next(true, &|next| takes_free || !next.body.call.is_free())).count(),
            expected
        );
        assert_eq!(offer.into_stale(), []);
    }
}

#[test]
fn a_tip_moves_no_free_call_ahead_of_others() {
    let (genesis, _) = ledger();
    let key = Keypair::from_uri("//m5").expect("a constant");
    let axon = AxonInfo { version: 1, ip: 0x0808_0808, port: 80, ip_type: 4, protocol: 0 };
    let free = |nonce, tip| {
        let call = Call::ServeAxon { netuid: 1, axon };
        Transaction::sign(
            &key,
            Body { signer: key.account(), nonce, call, ..transfer(&genesis, 0, 0, tip).body },
        )
    };
    let entries = [free(0, 0), free(0, 1_000), transfer(&genesis, 0, 0, 1_000)].map(Entry::new);
    assert_eq!(entries.map(|entry| entry.tip_per_kib > 0), [false, false, true]);
}

#[test]
fn the_next_nonce_follows_the_consecutive_ones() {
    let (genesis, state) = ledger();
    let signer = transfer(&genesis, 0, 0, 0).body.signer;
    let table: [(&[u64], u64); 4] = [(&[], 0), (&[0, 1], 2), (&[0, 1, 3], 2), (&[1, 2], 0)];
    for (waiting, expected) in table {
        let mut pool = Mempool::default();
        for &nonce in waiting {
            pool.submit(&state, 1, transfer(&genesis, 0, nonce, 0)).expect("it is valid");
        }
        assert_eq!(pool.next_nonce(&state, &signer), expected, "{waiting:?}");
    }
}

#[test]
fn invalid_transactions_are_refused() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    let good = transfer(&genesis, 0, 0, 100);
    let refused = Error::Invalid;
    let mut forged = good.clone();
    forge(&mut forged);
    assert_eq!(pool.submit(&state, 1, forged), Err(refused(InvalidTransaction::BadSignature)));
    // A failing free call is refused with the call's error. If its signature is forged, the call is not even executed.
    let mut free = good.body.clone();
    free.call = Call::SetWeights { netuid: 999, uids: vec![0], values: vec![1], version_key: 0 };
    let mut free = Transaction::sign(&Keypair::from_uri("//Alice").expect("a constant"), free);
    assert_matches!(pool.submit(&state, 1, free.clone()), Err(Error::Invalid(InvalidTransaction::Call(_))));
    forge(&mut free);
    assert_eq!(pool.submit(&state, 1, free), Err(refused(InvalidTransaction::BadSignature)));
    // The signature is also checked before the signer's stakes are searched.
    let body = Body { signer: AccountId([7; 32]), tip: Tao::ZERO, ..good.body.clone() };
    let call = Call::UnstakeAll { hotkey: AccountId([8; 32]), min_received: Tao::ZERO };
    let forged = Transaction { body: Body { call, ..body }, proof: good.proof.clone() };
    assert_eq!(pool.submit(&state, 1, forged), Err(refused(InvalidTransaction::BadSignature)));
    assert_eq!(pool.submit(&state, 51, good.clone()), Err(refused(InvalidTransaction::Expired(50))));
    assert_eq!(
        pool.submit(&state, 1, transfer(&genesis, 0, 1_025, 0)),
        Err(refused(InvalidTransaction::NonceAhead(0)))
    );
    assert_eq!(pool.submit(&state, 1, good.clone()), Ok(good.id()));
    assert_eq!(pool.submit(&state, 1, good), Err(Error::Known));
    assert_eq!((pool.len(), pool.bytes), (1, transfer(&genesis, 0, 0, 100).size()));
}

#[test]
fn a_tenth_more_replaces() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for (tip, expected) in [(100, true), (109, false), (110, true), (110, false), (50, false)] {
        let result = pool.submit(&state, 1, transfer(&genesis, 0, 0, tip));
        assert_eq!(result.is_ok(), expected, "{tip}: {result:?}");
    }
    assert_eq!(tips(&offered(&mut pool, &state, 1)), [(110, 0)]);
}

#[test]
fn transactions_per_account_are_limited() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for nonce in 0..MAX_QUEUE_LENGTH as u64 {
        pool.submit(&state, 1, transfer(&genesis, 0, nonce, 0)).expect("there is room");
    }
    let next = transfer(&genesis, 0, MAX_QUEUE_LENGTH as u64, 1_000_000);
    assert_eq!(pool.submit(&state, 1, next), Err(Error::AccountFull));
    let signer = Keypair::from_uri("//Alice").expect("a constant").account();
    assert_eq!(pool.next_nonce(&state, &signer), MAX_QUEUE_LENGTH as u64);
}

/// A test case: its name, four waiting `(account, nonce, tip)`, the new transaction, and the evicted transaction.
type Evicted<'a> = (&'a str, [(usize, u64, u64); 4], (usize, u64, u64), Option<(usize, u64)>);

#[test]
fn a_full_pool_evicts_the_lowest_rank() {
    let (genesis, state) = ledger();
    let table: [Evicted<'_>; 11] = [
        ("the lowest tip is evicted", [(0, 0, 9), (1, 0, 5), (2, 0, 7), (3, 0, 8)], (4, 0, 6), Some((1, 0))),
        ("a lower tip is refused", [(0, 0, 9), (1, 0, 5), (2, 0, 7), (3, 0, 8)], (4, 0, 4), None),
        ("an equal tip is refused", [(0, 0, 5), (1, 0, 5), (2, 0, 5), (3, 0, 5)], (4, 0, 5), None),
        (
            "with equal tips, the longest queue is shortened",
            [(0, 0, 5), (0, 1, 5), (0, 2, 5), (1, 0, 5)],
            (4, 0, 5),
            Some((0, 2)),
        ),
        ("tips of 0 are equal too", [(0, 0, 0), (0, 1, 0), (0, 2, 0), (0, 3, 0)], (4, 0, 0), Some((0, 3))),
        ("equally long queues: no eviction", [(0, 0, 5), (0, 1, 5), (1, 0, 5), (2, 0, 5)], (1, 1, 5), None),
        ("an account cannot evict itself", [(0, 0, 5), (0, 1, 5), (1, 0, 9), (2, 0, 9)], (0, 2, 9), None),
        (
            "a high tip after a low tip does not prevent eviction",
            [(0, 0, 1), (0, 1, 99), (1, 0, 5), (2, 0, 5)],
            (3, 0, 2),
            Some((0, 1)),
        ),
        ("a later high tip evicts nothing", [(0, 0, 1), (1, 0, 5), (2, 0, 5), (3, 0, 5)], (0, 1, 99), None),
        (
            "a transaction after a nonce gap is evicted first",
            [(0, 1, 99), (1, 0, 0), (2, 0, 0), (3, 0, 0)],
            (4, 0, 0),
            Some((0, 1)),
        ),
        ("a nonce gap evicts nothing", [(0, 0, 0), (1, 0, 0), (2, 0, 0), (3, 0, 0)], (4, 1, 99), None),
    ];
    for (rule, waiting, (account, nonce, tip), leaves) in table {
        let mut pool = bounded(4, MAX_BYTES);
        for (account, nonce, tip) in waiting {
            pool.submit(&state, 1, transfer(&genesis, account, nonce, tip * 100)).expect("there is room");
        }
        let newcomer = transfer(&genesis, account, nonce, tip * 100);
        let expected = if leaves.is_some() { Ok(newcomer.id()) } else { Err(Error::MempoolFull) };
        assert_eq!(pool.submit(&state, 1, newcomer), expected, "{rule}");
        for (account, nonce, tip) in waiting {
            let stays = pool.contains(&transfer(&genesis, account, nonce, tip * 100).id());
            assert_eq!(stays, leaves != Some((account, nonce)), "{rule}: ({account}, {nonce})");
        }
    }
}

#[test]
fn nobody_leaves_for_nothing() {
    let (genesis, state) = ledger();
    let small = transfer(&genesis, 0, 0, 0).size();
    let mut pool = bounded(100, 4 * small);
    for (account, tip) in [(0, 100), (1, 900), (2, 900), (3, 900)] {
        pool.submit(&state, 1, transfer(&genesis, account, 0, tip)).expect("there is room");
    }
    // The long transaction outranks only the first transaction, and evicting that one frees too little room.
    let long = long(&genesis, 4, 600);
    assert!(long.size() > 2 * small);
    assert_eq!(pool.submit(&state, 1, long), Err(Error::MempoolFull));
    assert_eq!((pool.len(), pool.bytes), (4, 4 * small));
    assert!(pool.contains(&transfer(&genesis, 0, 0, 100).id()), "nothing was evicted");
}

/// A long transaction of a development account, with this tip per 1,024 bytes.
fn long(genesis: &Genesis, account: usize, tip_per_kib: u64) -> Transaction {
    let key = Keypair::from_uri(taonet_chain::keys::DEV_ACCOUNTS[account]).expect("a constant");
    let identity = Identity { description: "long".repeat(100), ..Identity::default() };
    let body = Body {
        signer: key.account(),
        nonce: 0,
        genesis: genesis.hash(),
        valid_from: 0,
        valid_until: 50,
        tip: Tao::new(tip_per_kib * 6 / 10),
        call: Call::SetIdentity { identity: Box::new(identity) },
    };
    Transaction::sign(&key, body)
}

#[test]
fn a_nonce_used_in_a_block_closes_a_gap() {
    let (genesis, state) = ledger();
    let mut pool = bounded(2, MAX_BYTES);
    for (account, nonce) in [(0, 1), (1, 0)] {
        pool.submit(&state, 1, transfer(&genesis, account, nonce, 500)).expect("there is room");
    }
    // The transaction with the missing nonce arrives in a block, without ever having been in this pool.
    pool.settle([&transfer(&genesis, 0, 0, 0)], 2);
    assert_eq!(pool.submit(&state, 2, transfer(&genesis, 2, 0, 500)), Err(Error::MempoolFull));
}

#[test]
fn included_and_expired_transactions_are_removed() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    for (account, nonce) in [(0, 0), (0, 1), (0, 2), (1, 0)] {
        pool.submit(&state, 1, transfer(&genesis, account, nonce, 0)).expect("there is room");
    }
    pool.settle([&transfer(&genesis, 0, 1, 0)], 2);
    assert_eq!(pool.len(), 2, "nonces 0 and 1 of the first account are used");
    pool.settle([], 50);
    assert_eq!(pool.len(), 2);
    pool.settle([], 51);
    assert_eq!((pool.len(), pool.bytes, pool.ranks.len()), (0, 0, 0));
}

#[test]
fn transactions_that_became_invalid_are_dropped() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    pool.submit(&state, 1, transfer(&genesis, 0, 0, 0)).expect("there is room");
    let poor = MemoryState::default();
    assert!(offered(&mut pool, &poor, 1).is_empty());
    assert!(pool.is_empty());
}

#[test]
fn the_balance_must_cover_all_waiting_tips() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    let balance = accounts::balance(&state, &transfer(&genesis, 0, 0, 0).body.signer).units();
    let half = balance / 2;
    pool.submit(&state, 1, transfer(&genesis, 0, 0, half)).expect("it can be paid");
    for (nonce, tip, is_backed) in [(1, half, false), (1, half - 1_000_000, true), (2, 1_000_000, false)] {
        let result = pool.submit(&state, 1, transfer(&genesis, 0, nonce, tip));
        let refused = matches!(result, Err(Error::Invalid(InvalidTransaction::CannotPayFee { .. })));
        assert_eq!((result.is_ok(), refused), (is_backed, !is_backed), "{nonce}, {tip}: {result:?}");
    }
    // Once the first transaction has left the pool, its tip no longer counts against the balance.
    pool.settle([&transfer(&genesis, 0, 0, 0)], 2);
    pool.submit(&state, 2, transfer(&genesis, 0, 2, 1_000_000)).expect("it can be paid");
}

#[test]
fn transactions_that_cannot_be_paid_any_more_take_no_room_in_a_block() {
    let mut genesis = Genesis::dev(DevOptions::default());
    // Room for three transfers.
    genesis.limits.block_cost = 300;
    let chain = MemoryChain::new(&genesis).expect("a preset");
    let mut pool = Mempool::default();
    let mut gone = transfer(&genesis, 0, 0, 100).body;
    let amount = accounts::balance(&chain.state, &gone.signer).saturating_sub(Tao::new(1_000_000));
    gone.call = Call::Transfer { to: AccountId([7; 32]), amount };
    let key = Keypair::from_uri(taonet_chain::keys::DEV_ACCOUNTS[0]).expect("a constant");
    pool.submit(&chain.state, 1, Transaction::sign(&key, gone)).expect("it is valid");
    for nonce in 1..64 {
        pool.submit(&chain.state, 1, transfer(&genesis, 0, nonce, 2_000_000)).expect("it is valid so far");
    }
    for account in [1, 2] {
        pool.submit(&chain.state, 1, transfer(&genesis, account, 0, 0)).expect("it is valid");
    }
    let (block, _) = chain.build_from(chain.draft(Vec::new()), &mut pool.offer(&chain.state, 1));
    assert_eq!(block.transactions.len(), 3);
}

/// A call without a tip.
fn signed(genesis: &Genesis, uri: &str, nonce: u64, call: Call) -> Transaction {
    let key = Keypair::from_uri(uri).expect("a constant");
    Transaction::sign(&key, Body { signer: key.account(), call, ..transfer(genesis, 0, nonce, 0).body })
}

#[test]
fn only_free_calls_of_neurons_wait_for_a_missing_nonce() {
    let (genesis, state) = ledger();
    let mut pool = Mempool::default();
    let free = |uri| signed(&genesis, uri, 1, Call::SetCommitment { netuid: 1, fields: Vec::new() });
    let refusal = Error::Invalid(InvalidTransaction::NonceAhead(0));
    assert_eq!(pool.submit(&state, 1, free("//nobody")), Err(refusal));
    pool.submit(&state, 1, free("//m1")).expect("a neuron may submit after a nonce gap");
    pool.submit(&state, 1, transfer(&genesis, 0, 0, 0)).expect("it is valid");
    pool.submit(&state, 1, free("//Alice")).expect("no nonce is missing");
}

#[test]
fn a_transaction_takes_as_much_room_as_it_needs_memory() {
    let (genesis, state) = ledger();
    let calls = vec![Inner::new(Call::AcceptGovernance).expect("an ordinary call"); 2_000];
    let batch = signed(&genesis, "//Eve", 1, Call::Batch { calls, mode: BatchMode::All });
    let resets = signed(
        &genesis,
        "//m1",
        1,
        Call::SetCommitment { netuid: 1, fields: vec![Field::ResetBonds; 2_000] },
    );
    for transaction in [batch, resets] {
        assert!(transaction.size() < 3_000);
        assert!(crate::Message::Transaction(transaction.clone()).extra_memory() > 50_000);
        assert_eq!(bounded(100, 50_000).submit(&state, 1, transaction.clone()), Err(Error::MempoolFull));
        bounded(100, 500_000).submit(&state, 1, transaction).expect("there is room");
    }
}

#[test]
fn a_node_that_never_proposes_drops_invalid_transactions_and_repeats_valid_ones() {
    let (genesis, _) = ledger();
    let mut chain = MemoryChain::new(&genesis).expect("a preset");
    let mut pool = bounded(4, MAX_BYTES);
    for (account, nonce) in [(0, 1), (0, 2), (0, 3), (1, 0)] {
        pool.submit(&chain.state, 1, transfer(&genesis, account, nonce, 9_000)).expect("there is room");
    }
    // The first account gives away all its TAO, so it can no longer pay the tips that it promised.
    let all = Call::TransferAll { to: AccountId([7; 32]), keep_alive: false };
    let (block, _) = chain.produce(vec![signed(&genesis, "//Alice", 0, all)]);
    pool.settle(&block.transactions, 2);
    assert_eq!(pool.recheck(&chain.state, 2), [transfer(&genesis, 1, 0, 9_000)]);
    assert_eq!(pool.recheck(&chain.state, 2), [], "the pool is no longer nearly full");
    for account in 2..5 {
        pool.submit(&chain.state, 2, transfer(&genesis, account, 0, 0)).expect("it fits, or evicts another");
    }
}

/// A simple model of the rank of an account's queue.
fn worth(pool: &Mempool, account: &AccountId, more: Option<&Entry>) -> (bool, u64, std::cmp::Reverse<usize>) {
    let mut row: BTreeMap<u64, u64> = BTreeMap::new();
    let waiting = pool.accounts.get(account).into_iter().flat_map(|queue| queue.entries.values());
    row.extend(waiting.chain(more).map(|entry| (entry.nonce(), entry.tip_per_kib)));
    let unbroken = row.keys().copied().eq(0..row.len() as u64);
    (unbroken, row.values().copied().min().unwrap_or(0), std::cmp::Reverse(row.len()))
}

fn replaces(pool: &Mempool, entry: &Entry) -> bool {
    pool.accounts.get(&entry.account()).is_some_and(|queue| queue.entries.contains_key(&entry.nonce()))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// A full pool refuses or evicts only transactions of the account that `worth` ranks lowest.
    #[test]
    fn eviction_is_fair(steps in prop::collection::vec((0usize..6, 0u64..5, 0u64..4), 1..60)) {
        let (genesis, state) = ledger();
        let mut pool = bounded(7, MAX_BYTES);
        for (account, nonce, tip) in steps {
            let before = pool.clone();
            let entry = Entry::new(transfer(&genesis, account, nonce, tip * 100));
            let newcomer = worth(&before, &entry.account(), Some(&entry));
            let least = before.accounts.keys().map(|account| (worth(&before, account, None), *account)).min();
            match pool.submit(&state, 1, entry.transaction.clone()) {
                Err(Error::MempoolFull) => {
                    let (least, of) = least.expect("it is full");
                    prop_assert!(newcomer <= least || of == entry.account(), "{newcomer:?} {least:?}");
                }
                Ok(_) if pool.len() == before.len() && !replaces(&before, &entry) => {
                    let (least, of) = least.expect("it is full");
                    prop_assert!(least < newcomer, "{least:?} {newcomer:?}");
                    let left = |pool: &Mempool| pool.accounts.get(&of).map_or(0, |queue| queue.entries.len());
                    prop_assert_eq!(left(&pool) + 1, left(&before), "the lowest rank lost a transaction");
                }
                _ => {}
            }
        }
    }

    /// An account's first transaction stays if its tip is at least as high as the tips of all other accounts.
    #[test]
    fn many_accounts_cannot_evict_a_first_transaction(
        crowd in prop::collection::vec((1usize..4, 0u64..6, 0u64..3), 1..60),
        from in 0usize..60,
    ) {
        let (genesis, state) = ledger();
        let mut pool = bounded(8, MAX_BYTES);
        let one = transfer(&genesis, 0, 0, 300);
        for (step, (account, nonce, tip)) in crowd.iter().enumerate() {
            if step == from.min(crowd.len() - 1) {
                prop_assert_eq!(pool.submit(&state, 1, one.clone()), Ok(one.id()));
            }
            let _ = pool.submit(&state, 1, transfer(&genesis, *account, *nonce, tip * 100));
        }
        prop_assert!(pool.contains(&one.id()));
    }

    /// The counters of the pool always match its contents, and the limits hold.
    #[test]
    fn the_books_balance(steps in prop::collection::vec((0usize..6, 0u64..8, 0u64..5, any::<bool>()), 1..80)) {
        let (genesis, state) = ledger();
        let mut pool = bounded(12, 2_000);
        for (account, nonce, tip, settle) in steps {
            let transaction = transfer(&genesis, account, nonce, tip * 100);
            if settle {
                pool.settle([&transaction], 1);
            } else {
                let _ = pool.submit(&state, 1, transaction);
            }
            let all: Vec<&Entry> = pool.accounts.values().flat_map(|queue| queue.entries.values()).collect();
            prop_assert_eq!(pool.known.len(), all.len());
            prop_assert_eq!(pool.bytes, all.iter().map(|entry| entry.size).sum::<usize>());
            prop_assert_eq!(pool.ranks.len(), pool.accounts.len());
            prop_assert!(pool.len() <= 12 && pool.bytes <= 2_000);
        }
    }
}

#[test]
fn neither_tips_nor_other_free_calls_keep_out_the_weights_of_a_validator() {
    let (genesis, state) = ledger();
    let weights = |uri, nonce| {
        let key = Keypair::from_uri(uri).expect("a URI");
        let call = Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 };
        Transaction::sign(&key, Body { signer: key.account(), call, ..transfer(&genesis, 0, nonce, 0).body })
    };
    for (honest, rival) in [("//val-a", "//val-b"), ("//val-b", "//val-a")] {
        let (mut pool, mut chain) = (Mempool::default(), MemoryChain::new(&genesis).expect("a preset"));
        let flood = (0..8).flat_map(|nonce| [weights(rival, nonce), transfer(&genesis, 0, nonce, 900)]);
        for transaction in flood.chain([weights(honest, 0)]) {
            pool.submit(&state, 1, transaction).expect("it is valid");
        }
        // Each block has room for one transaction.
        for height in 1..=4 {
            let best = offered(&mut pool, &chain.state, height).remove(0);
            pool.settle([&best], height + 1);
            chain.produce(vec![best]);
        }
        assert_eq!(accounts::nonce(&chain.state, &weights(honest, 0).body.signer), 1);
    }
    let mut full = bounded(2, MAX_BYTES);
    for account in 0..2 {
        full.submit(&state, 1, transfer(&genesis, account, 0, 900)).expect("it is valid");
    }
    let first = full.submit(&state, 1, weights("//val-a", 0)).expect("the call is protected");
    assert_eq!(full.submit(&state, 1, weights("//val-a", 1)), Err(Error::MempoolFull));
    full.submit(&state, 1, transfer(&genesis, 2, 0, 9_000)).expect("a higher tip");
    assert!(full.contains(&first));
}

#[test]
fn a_free_call_that_needs_much_memory_is_not_protected() {
    let (genesis, state) = ledger();
    for (fields, is_protected) in [(1, true), (MAX_PROTECTED_BYTES / size_of::<Field>(), false)] {
        let call = Call::SetCommitment { netuid: 1, fields: vec![Field::Raw(Vec::new()); fields] };
        let (free, mut pool) = (signed(&genesis, "//m1", 1, call), bounded(1, MAX_BYTES));
        assert!(free.body.cost() <= MAX_PROTECTED_COST);
        let id = pool.submit(&state, 1, free).expect("a call after a nonce gap is not executed yet");
        pool.settle([&signed(&genesis, "//m1", 0, Call::AcceptGovernance)], 1);
        let _ = pool.submit(&state, 1, transfer(&genesis, 0, 0, 900));
        assert_eq!(pool.contains(&id), is_protected);
    }
}

fn tipped(genesis: &Genesis, uri: &str, call: Call, tip: u64, valid_until: u64) -> Transaction {
    let body = Body { tip: Tao::new(tip), valid_until, ..signed(genesis, uri, 0, call).body };
    Transaction::sign(&Keypair::from_uri(uri).expect("a constant"), body)
}

#[test]
fn tips_that_may_never_be_paid_hold_no_place_in_a_full_pool() {
    let (genesis, state) = ledger();
    let honest = transfer(&genesis, 1, 0, 0);
    let unstake = Call::UnstakeAll { hotkey: AccountId([7; 32]), min_received: Tao::ZERO };
    let large =
        Call::Batch { calls: vec![Inner::new(unstake).expect("an ordinary call"); 3], mode: BatchMode::All };
    for (call, valid_until) in [(large, u64::MAX), (honest.body.call.clone(), 1)] {
        let (mut pool, first) =
            (bounded(2, MAX_BYTES), tipped(&genesis, "//Alice", call, 9_000, valid_until));
        for transaction in
            [first.clone(), transfer(&genesis, 0, 1, 9_000), honest.clone(), transfer(&genesis, 2, 0, 0)]
        {
            pool.submit(&state, 1, transaction).expect("it fits, or evicts another");
        }
        assert_eq!(pool.submit(&state, 1, first), Err(Error::MempoolFull));
    }
}

#[test]
fn a_tip_holds_no_place_for_more_than_a_third_of_the_execution_gas() {
    for (gas_limit, stays) in [(1_000_000, true), (1_100_000, false)] {
        let message = Message { chain_id: 1337, gas_limit, max_fee: 20_000_000_000, ..Message::default() };
        let (mut genesis, raw) = (ledger().0, contracts::sign([1; 32], 0, message).expect("a key"));
        let sent =
            |genesis: &Genesis| contracts::decode(genesis.hash(), &genesis.limits, &raw).expect("it decodes");
        genesis.accounts.push(GenesisAccount { account: sent(&genesis).body.signer, balance: Tao::whole(1) });
        let (state, mut pool) = (MemoryChain::new(&genesis).expect("it builds").state, bounded(1, MAX_BYTES));
        pool.submit(&state, 1, sent(&genesis)).expect("it is valid");
        assert_eq!(
            pool.submit(&state, 1, transfer(&genesis, 0, 0, 0)).err(),
            stays.then_some(Error::MempoolFull)
        );
    }
}

#[test]
fn a_transaction_that_expires_at_once_cancels_no_other() {
    let (genesis, state) = ledger();
    let body = transfer(&genesis, 0, 0, 0).body;
    for call in [body.call, Call::FreezeColdkey { coldkey: body.signer }] {
        for nonce in [0, 1] {
            let mut pool = Mempool::default();
            let waiting = pool.submit(&state, 1, transfer(&genesis, 0, nonce, 100)).expect("it is valid");
            let _ = pool.submit(&state, 1, tipped(&genesis, "//Alice", call.clone(), 900, 1));
            assert!(pool.contains(&waiting));
        }
    }
}

/// A genesis, and a hotkey swap by `//Ferdie` that moves so many stakes that it fills a whole block.
fn with_large_swap() -> (Genesis, Call) {
    let (mut genesis, hotkey) = (ledger().0, Keypair::from_uri("//val-b").expect("a URI").account());
    let stake = |byte| GenesisStake { hotkey, coldkey: AccountId([byte; 32]), alpha: Alpha::whole(1) };
    genesis.subnets[0].stakes.extend((1..100).map(stake));
    let swap = Call::SwapHotkey { hotkey, new_hotkey: AccountId([200; 32]), netuid: None };
    let mut trial = MemoryChain::new(&genesis).expect("it builds");
    let fee = trial.produce(vec![signed(&genesis, "//Ferdie", 0, swap.clone())]).1.receipts[0].fee;
    genesis.limits.block_cost = fee.units() / genesis.limits.fee_per_cost.units() + 50;
    (genesis, swap)
}

/// Builds the next block out of the pool, lets the chain check it, and returns its transactions.
fn next_block(chain: &mut MemoryChain, pool: &mut Mempool) -> Vec<Transaction> {
    let mut offer = pool.offer(&chain.state, chain.head.height + 1);
    let (block, _) = chain.build_from(chain.draft(Vec::new()), &mut offer);
    let stale = offer.into_stale();
    pool.forget(stale);
    chain.apply(&block).expect("an honest block");
    pool.settle(&block.transactions, chain.head.height + 1);
    block.transactions
}

#[test]
fn a_call_whose_entries_delay_a_swap_pays_in_that_block() {
    let (genesis, swap) = with_large_swap();
    let (mut chain, mut pool) = (MemoryChain::new(&genesis).expect("it builds"), Mempool::default());
    let honest = signed(&genesis, "//Eve", 0, Call::AnnounceColdkeySwap { new_coldkey_hash: Hash::ZERO });
    let attack = [transfer(&genesis, 0, 0, 1_000_000), tipped(&genesis, "//Ferdie", swap, 1_000, 50)];
    for transaction in attack.iter().chain([&honest]) {
        pool.submit(&chain.state, 1, transaction.clone()).expect("it is valid");
    }
    assert_eq!(next_block(&mut chain, &mut pool), attack);
    assert_eq!(next_block(&mut chain, &mut pool), [honest]);
}

#[test]
fn a_call_with_entries_that_a_block_refuses_is_dropped() {
    let (genesis, _) = ledger();
    let (mut chain, mut pool) = (MemoryChain::new(&genesis).expect("a preset"), Mempool::default());
    let claim = signed(&genesis, "//Eve", 0, Call::ClaimRoot { subnets: [1].into() });
    let burn = Call::BurnAlpha { hotkey: AccountId([1; 32]), netuid: 1, amount: Alpha::whole(1) };
    let pause = tipped(&genesis, "//Alice", Call::EnterSafeMode, 900, 50);
    for transaction in [pause.clone(), claim, signed(&genesis, "//Dave", 0, burn)] {
        pool.submit(&chain.state, 1, transaction).expect("it is valid");
    }
    assert_eq!((next_block(&mut chain, &mut pool), pool.len()), (vec![pause], 0));
}

#[test]
fn in_safe_mode_a_tip_gets_a_rescuer_through_a_full_pool() {
    let (genesis, account) = (ledger().0, |uri| Keypair::from_uri(uri).expect("a URI").account());
    let freeze = Call::FreezeColdkey { coldkey: account("//Eve") };
    let (mut chain, mut pool) = (MemoryChain::new(&genesis).expect("it builds"), bounded(2, MAX_BYTES));
    let guard = Call::SetGuard { daily: None, rescuer: Some(account("//Dave")) };
    chain.produce(vec![
        signed(&genesis, "//Eve", 0, guard),
        signed(&genesis, "//Alice", 0, Call::EnterSafeMode),
    ]);
    for uri in ["//Bob", "//Charlie"] {
        pool.submit(&chain.state, 2, signed(&genesis, uri, 0, freeze.clone())).expect("there is room");
    }
    let rescue = |tip| tipped(&genesis, "//Dave", freeze.clone(), tip, 50);
    assert_eq!(pool.submit(&chain.state, 2, rescue(0)), Err(Error::MempoolFull));
    pool.submit(&chain.state, 2, rescue(1_000)).expect("it has the highest tip");
    assert_eq!(next_block(&mut chain, &mut pool)[0], rescue(1_000));
    assert!(swaps::announcement(&chain.state, &account("//Eve")).is_some_and(|frozen| frozen.disputed));
}
