//! Free extrinsics that fail in their block, and the causes for which transactions are dropped.

use super::*;
use taonet_chain::{
    CallError, Extrinsic,
    extrinsic::{
        Edition, TRANSACTION_VERSION,
        codec::{Compact, Encode},
    },
    params::{ParamId, runtimes::Runtime},
};

fn chain() -> MemoryChain {
    MemoryChain::new(&ledger().0).expect("a preset")
}

/// Runtime 608 refuses a stranger's weights, and a hotkey's second ones, before they can fail in a block.
fn genesis_of_425() -> Genesis {
    ledger().0.with_runtime(Runtime::FIRST)
}

fn chain_of_425() -> MemoryChain {
    MemoryChain::new(&genesis_of_425()).expect("a preset")
}

/// `set_weights` on subnet 1 for one UID, as the public network's tools sign it.
fn weights(chain: &MemoryChain, signer: &str, nonce: u64, uid: u16) -> Transaction {
    extrinsic(chain, signer, nonce, ([7u8, 0], 1u16, vec![uid], vec![1u16], 0u64))
}

fn extrinsic(chain: &MemoryChain, signer: &str, nonce: u64, call: impl Encode) -> Transaction {
    tipped_extrinsic(chain, signer, nonce, 0, call)
}

pub(super) fn tipped_extrinsic(
    chain: &MemoryChain,
    signer: &str,
    nonce: u64,
    tip: u64,
    call: impl Encode,
) -> Transaction {
    let (key, genesis) = (Keypair::from_uri(signer).expect("a URI"), chain.genesis());
    let spec_version = Edition::of(&chain.state).spec_version();
    // The last extension turns `CheckMetadataHash` off, and so no hash is signed.
    let extensions = (0u8, Compact(nonce), Compact(tip), 0u8);
    let signed =
        (&call, extensions, spec_version, TRANSACTION_VERSION, genesis, genesis, None::<()>).encode();
    let bytes =
        ([0x84u8, 0], key.account(), 0u8, key.sign_raw(&signed).0, extensions, &call).encode().encode();
    let extrinsic = Extrinsic { genesis, spec_version, birth: 0, birth_hash: genesis, bytes };
    Transaction::from_extrinsic(extrinsic).expect("a call")
}

/// Makes a block from the pool, and returns how many of its transactions succeed and how many fail.
fn mine(chain: &mut MemoryChain, pool: &mut Mempool) -> (usize, usize) {
    let mut offer = pool.offer(&chain.state, chain.head.height + 1);
    let (block, outcome) = chain.build_from(chain.draft(Vec::new()), &mut offer);
    pool.discard(offer.into_causes());
    chain.commit(&block, &outcome);
    pool.settle(&block.transactions, chain.head.height + 1);
    let failed = outcome.receipts.iter().filter(|receipt| receipt.result.is_err()).count();
    (outcome.receipts.len() - failed, failed)
}

fn causes(pool: &mut Mempool) -> Vec<Cause> {
    pool.take_dropped().into_iter().map(|(_, cause)| cause).collect()
}

#[test]
fn under_425_a_flood_of_free_failures_fills_neither_the_pool_nor_a_block() {
    let (mut chain, mut pool) = (chain_of_425(), Mempool::default());
    let mut insert =
        |signer: &str, nonce, uid| pool.submit(&chain.state, 1, weights(&chain, signer, nonce, uid));
    for stranger in 0..MAX_FAILING + 50 {
        let refusal = insert(&format!("//flood-{stranger}"), 0, 3).err();
        let cause = Error::Invalid(InvalidTransaction::Call(CallError::HotKeyNotRegisteredInSubNet));
        assert_eq!(refusal, (stranger >= MAX_FAILING).then_some(cause));
    }
    assert_eq!(insert("//flood-0", 1, 3), Err(Error::MempoolFull), "nothing waits behind a failure either");
    insert("//val-a", 0, 3).expect("a validator still sets weights");
    let blocks = [(); 5].map(|()| mine(&mut chain, &mut pool));
    assert_eq!(blocks, [(1, 64), (0, 64), (0, 64), (0, 64), (0, 0)]);
    assert!(pool.is_empty() && causes(&mut pool).is_empty());
    pool.submit(&chain.state, 6, weights(&chain, "//flood-0", 1, 3)).expect("there is room again");
}

#[test]
fn a_second_commit_within_the_rate_limit_is_refused_except_under_425() {
    for (runtime, limit, second) in [
        (Runtime::LATEST, 100u64, Some(Error::Conflict)),
        (Runtime::up_to(495), 100, Some(Error::Conflict)),
        (Runtime::up_to(495), 0, None),
        (Runtime::FIRST, 100, None),
    ] {
        let mut genesis = ledger().0.with_runtime(runtime);
        genesis.subnets[0].params.insert("commit_reveal_enabled".into(), true.into());
        genesis.subnets[0].params.insert("weights_set_rate_limit".into(), limit.into());
        let (mut chain, mut pool) = (MemoryChain::new(&genesis).expect("a genesis"), Mempool::default());
        let commit = |chain: &MemoryChain, pool: &mut Mempool, signer: &str, nonce| {
            let commit = extrinsic(chain, signer, nonce, ([7u8, 96], 1u16, [nonce as u8; 32]));
            pool.submit(&chain.state, chain.head.height + 1, commit).err()
        };
        assert_eq!(commit(&chain, &mut pool, "//val-a", 0), None);
        assert_eq!(commit(&chain, &mut pool, "//val-a", 1), second);
        assert_eq!(commit(&chain, &mut pool, "//val-b", 5), None, "another hotkey has its own turn");
        assert_eq!(commit(&chain, &mut pool, "//val-b", 0), None, "a commit behind a gap holds nobody up");
        for _ in 0..=limit {
            mine(&mut chain, &mut pool);
        }
        let next = pool.next_nonce(&chain.state, &Keypair::from_uri("//val-a").expect("a URI").account());
        assert_eq!(commit(&chain, &mut pool, "//val-a", next), None, "the tag has left with its transaction");
    }
}

#[test]
fn under_425_the_failures_of_one_signer_wait_for_later_blocks() {
    let (mut chain, mut pool) = (chain_of_425(), Mempool::default());
    for nonce in 0..10 {
        pool.submit(&chain.state, 1, weights(&chain, "//val-a", nonce, 200)).expect("the pool accepts it");
    }
    assert_eq!([(); 3].map(|()| mine(&mut chain, &mut pool)), [(0, 4), (0, 4), (0, 2)]);
}

#[test]
fn under_425_failures_that_the_pool_has_not_counted_cannot_wait() {
    let (mut chain, mut pool) = (chain_of_425(), Mempool::default());
    for (nonce, uid) in (0..).zip([3, 200, 200, 200, 200, 200]) {
        pool.submit(&chain.state, 1, weights(&chain, "//val-a", nonce, uid)).expect("the pool accepts it");
    }
    assert_eq!(mine(&mut chain, &mut pool), (1, 4));
    assert_eq!(causes(&mut pool), [Cause::LeftOut]);
}

#[test]
fn weights_for_a_missing_uid_fail_in_a_block_and_a_strangers_are_refused() {
    let (mut chain, mut pool) = (chain(), Mempool::default());
    let refusal = pool.submit(&chain.state, 1, weights(&chain, "//new", 0, 3)).err();
    assert_eq!(
        refusal,
        Some(Error::Invalid(InvalidTransaction::Call(CallError::HotKeyNotRegisteredInSubNet)))
    );

    let failing = weights(&chain, "//val-a", 0, 200);
    let signer = failing.body.signer;
    pool.submit(&chain.state, 1, failing).expect("the pool accepts it");
    assert!(pool.get(&signer, 0).is_some_and(|entry| !entry.is_protected));

    pool.submit(&chain.state, 1, weights(&chain, "//val-b", 0, 3)).expect("it is valid");
    assert_eq!(mine(&mut chain, &mut pool), (1, 1));
}

#[test]
fn every_dropped_transaction_has_its_cause() {
    let (genesis, state) = ledger();
    let mut pool = bounded(2, MAX_BYTES);
    for (account, tip) in [(0, 10), (0, 20), (1, 30), (2, 40)] {
        pool.submit(&state, 1, transfer(&genesis, account, 0, tip)).expect("it ranks higher");
    }
    assert_eq!(pool.submit(&state, 1, transfer(&genesis, 3, 0, 1)), Err(Error::MempoolFull));
    assert_eq!(causes(&mut pool), [Cause::Replaced, Cause::Evicted]);
    pool.settle(&[transfer(&genesis, 1, 0, 30), transfer(&genesis, 2, 0, 99)], 2);
    assert_eq!(causes(&mut pool), [Cause::Replaced], "an executed transaction is not dropped");
    pool.submit(&state, 2, transfer(&genesis, 3, 5, 1)).expect("there is room");
    pool.settle(&[], 51);
    assert_eq!(causes(&mut pool), [Cause::Invalid(InvalidTransaction::Expired(50))]);
}

#[test]
fn a_node_that_never_proposes_drops_a_free_call_that_has_become_invalid() {
    let (genesis, mut state) = ledger();
    let key = Keypair::from_uri("//val-a").expect("a URI");
    let call = weights(&chain(), "//val-a", 0, 3).body.call;
    let body = Body { signer: key.account(), call, ..transfer(&genesis, 0, 0, 0).body };

    let mut pool = Mempool::default();
    pool.submit(&state, 1, Transaction::sign(&key, body)).expect("it is valid");
    assert!(pool.recheck(&state, 10).is_empty() && pool.len() == 1);

    // Another node's block raises the version that weights need.
    let mut elsewhere = chain();
    let mut other_pool = Mempool::default();
    let call = Call::DevSetParam { netuid: Some(1), param: ParamId::weights_version_key, value: 7 };
    let body = Body { call, ..transfer(&genesis, 0, 0, 0).body };
    let change = Transaction::sign(&Keypair::from_uri("//Alice").expect("a URI"), body);
    other_pool.submit(&state, 1, change).expect("it is valid");
    assert_eq!(mine(&mut elsewhere, &mut other_pool), (1, 0));
    state = elsewhere.state;

    pool.recheck(&state, 10);
    assert_eq!(
        causes(&mut pool),
        [Cause::Invalid(InvalidTransaction::Call(CallError::IncorrectWeightVersionKey))]
    );
}

#[test]
fn under_425_a_free_call_that_will_fail_is_not_protected_and_only_free_calls_count_behind_it() {
    let chain = chain_of_425();
    let mut pool = Mempool::default();
    let failing = weights(&chain, "//val-a", 0, 200);
    let signer = failing.body.signer;
    pool.submit(&chain.state, 1, failing).expect("the pool accepts it");
    assert!(pool.get(&signer, 0).is_some_and(|entry| !entry.is_protected));

    pool.submit(&chain.state, 1, weights(&chain, "//Alice", 0, 3)).expect("the pool accepts it");
    pool.submit(&chain.state, 1, transfer(&genesis_of_425(), 0, 1, 0)).expect("it is valid");
    assert_eq!(pool.failing.len(), 2);
}

#[test]
fn a_refused_transaction_is_dropped_only_if_it_is_both_free_and_an_extrinsic() {
    let chain = chain();
    let free = weights(&chain, "//val-a", 0, 3);
    let cases = [
        ("a free extrinsic", free.clone(), 1),
        ("a free call", signed(&ledger().0, "//val-a", 0, free.body.call), 0),
        ("a remark as an extrinsic", extrinsic(&chain, "//Alice", 0, [0u8; 3]), 0),
    ];
    for (name, transaction, dropped) in cases {
        let mut pool = Mempool::default();
        pool.submit(&chain.state, 1, transaction).expect("it is valid");

        let mut offer = pool.offer(&chain.state, 1);
        while offer.next(false, &|_| true).is_some() {}
        assert_eq!(offer.into_stale().len(), dropped, "{name}");
    }
}

#[test]
fn a_commit_conflicts_neither_from_behind_a_gap_nor_with_the_one_that_it_replaces() {
    let mut genesis = ledger().0;
    genesis.subnets[0].params.insert("commit_reveal_enabled".into(), true.into());
    genesis.subnets[0].params.insert("weights_set_rate_limit".into(), 100u64.into());
    let chain = MemoryChain::new(&genesis).expect("a genesis");
    let commit = |nonce| extrinsic(&chain, "//val-a", nonce, ([7u8, 96], 1u16, [1u8; 32]));

    let mut pool = Mempool::default();
    pool.submit(&chain.state, 1, commit(0)).expect("it is valid");
    for (nonce, expected) in [(0, Ok(())), (1, Err(Error::Conflict)), (2, Ok(()))] {
        let mut entry = Entry::new(commit(nonce));
        entry.classify(&chain.state, 1);
        assert_eq!(pool.check_tag(&chain.state, &entry), expected, "nonce {nonce}");
    }
}
