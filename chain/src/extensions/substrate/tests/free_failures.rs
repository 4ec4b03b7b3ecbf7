//! Which free extrinsics the pool refuses, and which fail in a block. The results are read from subtensor's source
//! (compared.md).

use crate::{
    BlockError,
    call::ProxyType,
    calls::tests::*,
    extensions::substrate::free_failures::{MAX_PER_BLOCK, MAX_PER_SIGNER},
    extrinsic::SPEC_VERSION,
    genesis::GenesisNeuron,
    params::{
        revisions::{Revision, RuntimeName},
        runtimes::Runtime,
    },
    testing::{chain_of, change, extrinsic, genesis_of},
};
use parity_scale_codec::{Compact, Encode};
use std::assert_matches;

fn network(runtime: &Runtime, revision: Revision, settings: &str) -> MemoryChain {
    with_proxy(&dev_genesis().with_runtime(runtime).with_revision(revision), settings)
}

/// A network in which //Eve, who has no UID, is a proxy of //val-a.
fn with_proxy(genesis: &Genesis, settings: &str) -> MemoryChain {
    let mut chain = MemoryChain::new(genesis).expect("it builds");
    let grant = Call::AddProxy { delegate: account("//Eve"), proxy_type: ProxyType::Any, delay: 0 };
    change(&mut chain, |state| {
        call(state, 0, "//Alice", &pay("//val-a", 1_000_000_000)).expect("Alice is rich");
        call(state, 0, "//val-a", &grant).expect("the deposit is there");
        for (name, value) in settings.split_whitespace().filter_map(|setting| setting.split_once('=')) {
            let param = Param::by_name(name).expect(name);
            let netuid = (param.scope != Scope::Network).then_some(1);
            let set = Call::DevSetParam { netuid, param: param.id, value: value.parse().expect(value) };
            call(state, 0, "//Alice", &set).expect(name);
        }
    });
    chain
}

fn set_weights(netuid: u16, uid: u16) -> Vec<u8> {
    ([7u8, 0], netuid, vec![uid], vec![1u16], 0u64).encode()
}

/// The call with this name in [`CASES`].
fn encoded(name: &str) -> Vec<u8> {
    let axon = |port: u16| ([7u8, 4], 1u16, 0u32, 1u128, port, [4u8, 0, 0, 0]).encode();
    let proxied = |call: Vec<u8>| [([16u8, 0, 0], account("//val-a"), None::<u8>).encode(), call].concat();
    let row = vec![(Compact(3u16), Compact(1u16))];
    match name {
        "set" => set_weights(1, 3),
        "set elsewhere" => set_weights(9, 3),
        "set a bad UID" => set_weights(1, 200),
        "batch" => ([7u8, 80], vec![Compact(1u16)], vec![row], vec![Compact(0u64)]).encode(),
        "commit" => ([7u8, 96], 1u16, [7u8; 32]).encode(),
        "reveal" => ([7u8, 97], 1u16, vec![3u16], vec![1u16], vec![1u16], 0u64).encode(),
        "timelock" => ([7u8, 113], 1u16, vec![7u8; 99], 20u64, 4u16).encode(),
        "timelock v3" => ([7u8, 113], 1u16, vec![7u8; 99], 20u64, 3u16).encode(),
        "axon without a port" => axon(0),
        "evm key" => ([7u8, 93], 1u16, [7u8; 20], 0u64, [7u8; 65]).encode(),
        "commitment" => ([18u8, 0], 1u16, Compact(0u32)).encode(),
        "take" => ([7u8, 66], account("//val-a"), u16::MAX).encode(),
        "proxied set" => proxied(set_weights(1, 3)),
        "proxied axon" => proxied(axon(0)),
        _ => panic!("no call is named {name}"),
    }
}

/// What becomes of an extrinsic: `refused`, `failed` or `reported` in an event, with the error; or `ok`.
fn fate(chain: &mut MemoryChain, signer: &str, call: &[u8]) -> String {
    let transaction = extrinsic(chain, signer, SPEC_VERSION, call);
    let (nonce, is_free) = (transaction.body.nonce, transaction.body.call.is_free());
    if let Err(error) = admit(&chain.state, chain.head.height + 1, &transaction) {
        let (block, _) = chain.build(chain.draft(vec![transaction]));
        assert!(block.transactions.is_empty() || !is_free, "a block has what the pool refuses: {error}");
        return format!("refused {}", error.name());
    }
    let (_, outcome) = chain.produce(vec![transaction]);
    assert_eq!(accounts::nonce(&chain.state, &account(signer)), nonce + 1);
    let reported = outcome.events.iter().find_map(|event| match *event {
        Event::ProxyExecuted { error, .. } => error,
        Event::BatchWeightItemFailed { error, .. } => Some(error),
        _ => None,
    });
    match (outcome.receipts[0].result, reported) {
        (Err(error), _) => format!("failed {}", error.name()),
        (Ok(()), Some(error)) => format!("reported {}", error.name()),
        (Ok(()), None) => "ok".into(),
    }
}

/// Settings | signer | call | error | its fate under 425 | under 495 | today. A stranger gets another error.
const CASES: &str = "
    | //val-a | set | | ok | ok | ok
    weights_version_key=7 | //val-a | set | IncorrectWeightVersionKey | failed | failed | refused
    | //val-a | set a bad UID | UidVecContainInvalidOne | failed | failed | failed
    min_allowed_weights=2 | //val-a | set | WeightVecLengthIsLow | failed | failed | failed
    | //m2 | set | NeuronNoValidatorPermit | failed | failed | refused
    | //new | set | HotKeyNotRegisteredInSubNet | failed | refused | refused
    stake_threshold=1 | //new | set | NotEnoughStakeToSetWeights | refused | refused | refused as stranger
    stake_threshold=1 | //new | set elsewhere | NotEnoughStakeToSetWeights | refused | refused | refused as stranger
    commit_reveal_enabled=1 | //val-a | set | CommitRevealEnabled | failed | refused | refused
    weights_version_key=7 | //val-a | batch | IncorrectWeightVersionKey | reported | reported | refused
    | //val-a | commit | CommitRevealDisabled | failed | failed | refused
    | //val-a | timelock | CommitRevealDisabled | failed | failed | refused
    commit_reveal_enabled=1 | //val-a | timelock v3 | IncorrectCommitRevealVersion | failed | failed | refused
    commit_reveal_enabled=1 | //val-a | reveal | NoWeightsCommitFound | refused | refused | refused
    | //val-a | axon without a port | InvalidPort | refused | refused | refused
    | //new | evm key | HotKeyNotRegisteredInSubNet | refused | refused | refused
    | //val-a | evm key | UnableToRecoverPublicKey | failed | failed | refused
    | //new | commitment | AccountNotAllowedCommit | failed | refused as stranger | refused as stranger
    commitment_space=1 | //val-a | commitment | SpaceLimitExceeded | failed | failed | refused
    | //Bob | take | DelegateTakeTooHigh | refused | refused | refused
    weights_version_key=7 | //Eve | proxied set | IncorrectWeightVersionKey | reported | reported | refused
    commit_reveal_enabled=1 | //Eve | proxied set | CommitRevealEnabled | reported | refused | refused
    | //Eve | proxied axon | InvalidPort | reported | refused | refused
    | //Bob | proxied set | NotProxy | failed | refused | refused";

#[test]
fn an_extrinsic_is_refused_or_fails_as_on_the_public_network() {
    for row in CASES.lines().skip(1) {
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        let [settings, signer, name, error, of_425, of_495, today] = cells[..] else { panic!("{row}") };
        for (runtime, expected) in Runtime::ALL.iter().zip([of_425, of_495, today]) {
            let expected = match expected {
                "refused as stranger" => "refused HotKeyNotRegisteredInSubNet".to_owned(),
                fate => format!("{fate} {error}"),
            };
            let under = |revision| fate(&mut network(runtime, revision, settings), signer, &encoded(name));
            assert_eq!(under(Revision::LATEST), expected.trim(), "{}: {row}", runtime.number);
            if runtime == Runtime::LATEST {
                continue;
            }

            let old = under("2".parse().expect("a revision"));
            assert!(
                old.starts_with("refused") || ["take", "set"].contains(&name),
                "revision 2: {old}: {row}"
            );
        }
    }
}

#[test]
fn only_runtime_425_lets_a_timelocked_commit_come_too_fast() {
    let twice = |runtime, settings: &str, name| {
        let mut chain = network(runtime, Revision::LATEST, settings);
        assert_eq!(fate(&mut chain, "//val-a", &encoded(name)), "ok");
        change(&mut chain, |state| with_params(state, |params| params.weights_set_rate_limit = 100));
        fate(&mut chain, "//val-a", &encoded(name))
    };
    let hidden = "commit_reveal_enabled=1";
    assert_eq!(twice(Runtime::FIRST, hidden, "timelock"), "failed CommittingWeightsTooFast");
    assert_eq!(twice(Runtime::LATEST, hidden, "timelock"), "refused CommittingWeightsTooFast");
    assert_eq!(twice(Runtime::LATEST, hidden, "commit"), "refused CommittingWeightsTooFast");
    assert_eq!(twice(Runtime::LATEST, "", "set"), "refused SettingWeightsTooFast");
}

#[test]
fn revision_2_and_native_transactions_are_refused_with_the_cause() {
    let outdated = |revision| network(RuntimeName::Latest.under(revision), revision, "weights_version_key=7");
    let mut old = outdated("2".parse().expect("a revision"));
    assert_eq!(fate(&mut old, "//val-a", &encoded("set")), "refused IncorrectWeightVersionKey");
    let chain = outdated(Revision::LATEST);
    let set = Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 };
    let native = signed(&chain, "//val-a", set);
    let refusal = InvalidTransaction::Call(CallError::IncorrectWeightVersionKey);
    assert_eq!(admit(&chain.state, 1, &native), Err(refusal));
    assert!(chain.build(chain.draft(vec![native])).0.transactions.is_empty());
}

#[test]
fn under_425_a_stranger_fails_for_free_only_on_a_development_network() {
    let mut restricted = genesis_of(425);
    restricted.params.insert("restrict_dev".to_owned(), true.into());

    for genesis in [Genesis { dev: false, ..genesis_of(425) }, restricted] {
        let mut chain = MemoryChain::new(&genesis).expect("it builds");
        assert_eq!(fate(&mut chain, "//new", &encoded("set")), "refused HotKeyNotRegisteredInSubNet");
        assert_eq!(fate(&mut chain, "//val-a", &encoded("set a bad UID")), "failed UidVecContainInvalidOne");
    }
}

#[test]
fn outside_development_networks_only_a_registered_hotkey_fails_for_free() {
    let mut restricted = dev_genesis();
    restricted.params.insert("restrict_dev".to_owned(), true.into());
    let proxied =
        [([16u8, 0, 0], account("//val-a"), None::<u8>).encode(), encoded("set a bad UID")].concat();

    for (genesis, of_delegate) in [
        (dev_genesis(), "reported"),
        (Genesis { dev: false, ..dev_genesis() }, "refused"),
        (restricted, "refused"),
    ] {
        let mut chain = with_proxy(&genesis, "");
        assert_eq!(fate(&mut chain, "//Eve", &proxied), format!("{of_delegate} UidVecContainInvalidOne"));
        assert_eq!(fate(&mut chain, "//val-a", &encoded("set a bad UID")), "failed UidVecContainInvalidOne");
    }
}

/// The same call of `count` signers.
fn flood(chain: &MemoryChain, count: usize, call: &[u8]) -> Vec<Transaction> {
    Vec::from_iter((0..count).map(|n| extrinsic(chain, &format!("//flood-{n}"), SPEC_VERSION, call)))
}

/// Checks that the next block takes `most` of these transactions, and that a block with all of them is invalid.
#[track_caller]
fn check_room(start: &MemoryChain, flood: Vec<Transaction>, most: usize) {
    let (mut block, _) = start.build(start.draft(flood.clone()));
    assert_eq!(block.transactions.len(), most);
    assert!(start.clone().apply(&block).is_ok());
    block.header.transactions_root = crate::block::transactions_root(&flood);
    block.transactions = flood;
    assert_matches!(start.clone().apply(&block), Err(BlockError::Transaction(index, _)) if index == most);
}

#[test]
fn a_block_has_few_free_failures_and_voters_refuse_more() {
    // The mempool refuses the weights of anybody without a permit.
    let mut genesis = dev_genesis();
    let validator = |n| {
        let hotkey = account(&format!("//flood-{n}"));
        GenesisNeuron { hotkey, coldkey: account("//Eve"), permit: true, history: None }
    };
    genesis.subnets[0].neurons.extend((0..=MAX_PER_BLOCK).map(validator));
    let start = MemoryChain::new(&genesis).expect("it builds");
    let failing = encoded("set a bad UID");

    let mut later = start.clone();
    let of_one = Vec::from_iter((0..=MAX_PER_SIGNER).map(|_| {
        let next = extrinsic(&later, "//val-a", SPEC_VERSION, &failing);
        later.produce(vec![next.clone()]);
        next
    }));
    check_room(&start, of_one, MAX_PER_SIGNER);
    check_room(&start, flood(&start, MAX_PER_BLOCK + 1, &failing), MAX_PER_BLOCK);

    // In a small block, the limit is an eighth of its cost.
    genesis.limits.block_cost = 44_000;
    let small = MemoryChain::new(&genesis).expect("it builds");
    let longer = ([7u8, 0], 1u16, Vec::from_iter(100..170u16), vec![1u16; 70], 0u64).encode();
    let all = flood(&small, MAX_PER_BLOCK, &longer);
    let most = (5_500 / all[0].body.cost()) as usize;
    check_room(&small, all, most);
}

#[test]
fn under_425_few_long_rows_of_strangers_fail_for_free() {
    let start = chain_of(425);
    let long = ([7u8, 0], 1u16, vec![3u16; 7_000], vec![1u16; 7_000], 0u64).encode();
    check_room(&start, flood(&start, 5, &long), 4);
}
