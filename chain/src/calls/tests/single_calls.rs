//! Tests of weights for several subnets, and of setting a balance.

use super::{properties::Bare, *};
use CallError::*;

#[track_caller]
pub(crate) fn make(chain: &mut Bare, signer: &str, call: Call) -> Vec<Event> {
    let events = chain.call(signer, &call).expect("the call succeeds");
    assert_eq!(violations(&chain.state), []);
    events
}

/// A chain at block 1. Subnet 1 has open weights, and subnet 2 has commit-reveal.
pub(crate) fn started() -> Bare {
    let mut chain = Bare::new();
    chain.next_block();
    chain
}

#[test]
fn a_batch_of_weights_reports_each_subnet_and_needs_one_success() {
    let (mut chain, hotkey) = (started(), account("//val-a"));
    let weights = |netuids: &[u16]| Call::BatchSetWeights {
        netuids: netuids.to_vec(),
        weights: vec![vec![(3, 1), (4, 2)]; netuids.len()],
        version_keys: vec![0; netuids.len()],
    };
    let commits =
        |netuids: Vec<u16>| Call::BatchCommitWeights { netuids, commit_hashes: vec![Hash::ZERO; 2] };
    let failing = [
        (weights(&[]), InvalidBatchLength),
        (weights(&[2, 0]), CommitRevealEnabled),
        (commits(vec![2]), InputLengthsUnequal),
    ];
    for (call, error) in failing {
        assert_eq!(chain.call("//val-a", &call), Err(error));
    }
    let uid = neurons::uid(&chain.state, 1, &hotkey).expect("a validator");
    let completed = Event::BatchWeightsCompleted { netuids: vec![2, 1], hotkey };
    let failed = |netuid, error| Event::BatchWeightItemFailed { netuid, error };
    assert_eq!(
        make(&mut chain, "//val-a", weights(&[2, 1])),
        [
            Event::WeightsSet { netuid: 1, mechanism: 0, uid },
            failed(2, CommitRevealEnabled),
            completed.clone()
        ]
    );
    assert_eq!(epochs::weights(&chain.state, 1, uid), [(3, 32_768), (4, 65_535)]);
    let committed = Event::WeightsCommitted { hotkey, netuid: 2, mechanism: 0, hash: Hash::ZERO };
    assert_eq!(
        make(&mut chain, "//val-a", commits(vec![2, 1])),
        [committed, failed(1, CommitRevealDisabled), completed]
    );
}

#[test]
fn root_sets_a_balance_and_the_issuance_follows() {
    let (mut chain, who) = (started(), account("//new"));
    let force = |who, rao| Call::ForceSetBalance { who, amount: Tao::new(rao) };
    assert_eq!(chain.call("//Bob", &force(who, 900)), Err(BadOrigin));
    assert_eq!(chain.call("//Alice", &force(who, u64::MAX)), Err(SupplyExhausted));
    assert_eq!(chain.call("//Alice", &force(accounts::subnet_account(1), 0)), Err(CannotUseSystemAccount));
    let total = issuance::issuance(&chain.state).total;
    for (wanted, free) in [(900, 900), (2_000, 2_000), (500, 500), (499, 0), (0, 0)] {
        let free = Tao::new(free);
        assert_eq!(make(&mut chain, "//Alice", force(who, wanted)), [Event::BalanceSet { who, free }]);
        assert_eq!(accounts::balance(&chain.state, &who), free);
        assert_eq!(issuance::issuance(&chain.state).total, total.saturating_add(free));
    }
}
