//! What the tip of an extrinsic buys under each runtime.

use super::{failures::tipped_extrinsic, *};
use taonet_chain::params::runtimes::Runtime;

const TIP: u64 = 1_000_000_000;

fn chain(runtime: &Runtime) -> MemoryChain {
    MemoryChain::new(&ledger().0.with_runtime(runtime)).expect("a genesis")
}

fn remark(chain: &MemoryChain, signer: &str, nonce: u64, tip: u64) -> Transaction {
    tipped_extrinsic(chain, signer, nonce, tip, [0u8; 3])
}

#[test]
fn a_tipped_extrinsic_replaces_another_only_under_425() {
    for (runtime, expected) in [(Runtime::FIRST, Ok(())), (Runtime::LATEST, Err(Error::AccountFull))] {
        let chain = chain(runtime);
        let mut pool = Mempool::default();
        pool.submit(&chain.state, 1, remark(&chain, "//Alice", 0, 0)).expect("it is valid");

        assert_eq!(pool.submit(&chain.state, 1, remark(&chain, "//Alice", 0, TIP)).map(drop), expected);
    }
}

#[test]
fn a_tipped_extrinsic_evicts_another_only_under_425() {
    for (runtime, expected) in [(Runtime::FIRST, Ok(())), (Runtime::LATEST, Err(Error::MempoolFull))] {
        let chain = chain(runtime);
        let mut pool = bounded(1, MAX_BYTES);
        pool.submit(&chain.state, 1, remark(&chain, "//Alice", 0, 0)).expect("it is valid");

        assert_eq!(pool.submit(&chain.state, 1, remark(&chain, "//Bob", 0, TIP)).map(drop), expected);
    }
}

#[test]
fn a_tipped_extrinsic_overtakes_another_only_under_425_and_always_pays() {
    for (runtime, order) in [(Runtime::FIRST, [TIP, 0]), (Runtime::LATEST, [0, TIP])] {
        let mut chain = chain(runtime);
        let mut pool = Mempool::default();
        pool.submit(&chain.state, 1, remark(&chain, "//Alice", 0, 0)).expect("it is valid");
        pool.submit(&chain.state, 2, remark(&chain, "//Bob", 0, TIP)).expect("it is valid");

        let transactions = offered(&mut pool, &chain.state, 3);
        assert_eq!(tips(&transactions), order.map(|tip| (tip, 0)));

        let (_, outcome) = chain.produce(transactions);
        let [first, second] = [0, 1].map(|index| outcome.receipts[index].fee.units());
        assert_eq!(first.abs_diff(second), TIP);
    }
}

#[test]
fn a_native_tip_counts() {
    let genesis = ledger().0;
    let chain = chain(Runtime::LATEST);
    let mut pool = Mempool::default();
    pool.submit(&chain.state, 1, remark(&chain, "//Eve", 0, TIP)).expect("it is valid");
    for tip in [0, 1_000] {
        pool.submit(&chain.state, 2, transfer(&genesis, 0, 0, tip)).expect("it takes the nonce");
    }

    assert_eq!(tips(&offered(&mut pool, &chain.state, 3)), [(1_000, 0), (TIP, 0)]);
}
