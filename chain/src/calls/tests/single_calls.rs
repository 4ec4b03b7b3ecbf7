//! Tests of weights for several subnets, and of setting a balance.

use super::{
    limits::{network, network_of},
    properties::Bare,
    *,
};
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
    let (mut chain, hotkey) = (network(""), account("//val-a"));
    // The checks before the call do not look at the UIDs, so an unknown one fails only its own subnet.
    let weights = |rows: &[(u16, u16)]| Call::BatchSetWeights {
        netuids: rows.iter().map(|(netuid, _)| *netuid).collect(),
        weights: rows.iter().map(|(_, uid)| vec![(3, 1), (*uid, 2)]).collect(),
        version_keys: vec![0; rows.len()],
    };
    chain.fails("//val-a", weights(&[]), InvalidBatchLength);
    chain.fails("//val-a", weights(&[(1, 4), (ROOT, 4)]), CanNotSetRootNetworkWeights);
    chain.fails("//val-a", weights(&[(2, 200), (1, 3)]), UidVecContainInvalidOne);

    assert_eq!(
        make(&mut chain, "//val-a", weights(&[(2, 200), (1, 4)])),
        [
            Event::WeightsSet { netuid: 1, mechanism: 0, uid: 0 },
            Event::BatchWeightItemFailed { netuid: 2, error: UidVecContainInvalidOne },
            Event::BatchWeightsCompleted { netuids: vec![2, 1], hotkey },
        ]
    );
    assert_eq!(epochs::weights(&chain.state, 1, 0), [(3, 32_768), (4, 65_535)]);
}

#[test]
fn a_batch_of_commits_reports_each_subnet() {
    let (mut chain, hotkey) =
        (network("commit_reveal_enabled=1@2 weights_set_rate_limit=0@2"), account("//val-a"));
    let commits =
        |netuids: Vec<u16>| Call::BatchCommitWeights { netuids, commit_hashes: vec![Hash::ZERO; 2] };
    chain.fails("//val-a", commits(vec![2]), InputLengthsUnequal);
    chain.fails("//val-a", commits(vec![2, 1]), CommitRevealDisabled);

    // A full queue fails only its own subnet.
    for _ in 0..10 {
        chain.ok("//val-a", Call::CommitWeights { netuid: 2, mechanism: 0, hash: Hash::ZERO });
    }
    assert_eq!(
        make(chain.given("commit_reveal_enabled=1"), "//val-a", commits(vec![2, 1])),
        [
            Event::WeightsCommitted { hotkey, netuid: 1, mechanism: 0, hash: Hash::ZERO },
            Event::BatchWeightItemFailed { netuid: 2, error: TooManyUnrevealedCommits },
            Event::BatchWeightsCompleted { netuids: vec![2, 1], hotkey },
        ]
    );
}

#[test]
fn under_runtime_425_the_setting_of_commit_reveal_fails_only_its_own_subnet() {
    let (mut chain, hotkey) = (network_of(425, "commit_reveal_enabled=1@2"), account("//val-a"));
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
