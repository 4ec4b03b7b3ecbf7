//! Forks chains in memory. The tests with real nodes are in `testnet/tests/it/network/forks.rs` and
//! `testnet/tests/sdk/test_fork.py`.

use super::{convert, source::Source};
use crate::{
    ApiError, BlockState,
    metadata::{cached, metadata},
    storage,
};
use taonet_chain::{
    AccountId, Body, Call, DevOptions, Genesis, Keypair, Transaction,
    call::Field,
    extrinsic::{Edition, codec::Encode},
    ledger::{
        accounts, added_params, baskets, collateral, epochs, identities, liquid, neurons, params, stakes,
        subnets,
    },
    memory::MemoryChain,
    params::{Param, Scope, revisions::Revision, runtimes::Runtime},
    violations,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::split::part_of_whole,
};

const NETUID: u16 = 1;

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// Produces a block with a call, which must succeed.
fn call(chain: &mut MemoryChain, signer: &str, call: Call) {
    let key = Keypair::from_uri(signer).expect("a URI");
    let (signer, genesis) = (key.account(), chain.genesis());
    let nonce = accounts::nonce(&chain.state, &signer);
    let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip: Tao::ZERO, call };
    let name = body.call.name();
    let (_, outcome) = chain.produce(vec![Transaction::sign(&key, body)]);
    assert_eq!(outcome.receipts.first().map(|receipt| receipt.result), Some(Ok(())), "{name}");
}

/// A network with two subnets. Two epochs have run, and the third is due in five blocks.
fn original() -> MemoryChain {
    original_under(Runtime::LATEST)
}

fn original_under(runtime: &Runtime) -> MemoryChain {
    let mut genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime);
    genesis.params.insert("pending_childkey_cooldown".to_owned(), 0.into());
    let mut second = genesis.subnets[0].clone();
    (second.netuid, second.tao) = (2, Tao::whole(3_000));
    genesis.subnets.push(second);
    let mut chain = MemoryChain::new(&genesis).expect("a genesis");
    for (validator, values) in [("//val-a", [9, 5, 1]), ("//val-b", [8, 6, 0]), ("//val-c", [1, 1, 60])] {
        let (uids, values) = (vec![3, 4, 5], values.to_vec());
        call(&mut chain, validator, Call::SetWeights { netuid: NETUID, uids, values, version_key: 0 });
    }
    let children = vec![(1 << 62, account("//val-b")), (1 << 61, account("//nobody"))];
    call(&mut chain, "//Alice", Call::SetChildren { hotkey: account("//val-a"), netuid: NETUID, children });
    while chain.head.height < 55 {
        chain.produce(Vec::new());
    }
    chain
}

fn fork(chain: &MemoryChain) -> Genesis {
    read(chain, &mut source_of(Edition::of(&chain.state)), NETUID).expect("a genesis")
}

fn source_of(edition: Edition) -> Source {
    let metadata = cached(14, 250, edition).expect("metadata");
    Source::new(edition.spec_version(), &metadata).expect("the metadata can be read")
}

fn source() -> Source {
    source_of(Edition::Runtime608)
}

/// Forks as a client does. Values that `source` already has are not read again.
fn read(chain: &MemoryChain, source: &mut Source, netuid: u16) -> Result<Genesis, ApiError> {
    let (height, hash, state) = (chain.head.height, chain.head.id, &chain.state);
    let at = BlockState { state, height, hash, timestamp_ms: 0, slot_ms: 250, executed: &|| None };
    for _ in 0..12 {
        match convert(source, netuid)? {
            super::Attempt::Complete(genesis) => return Ok(*genesis),
            super::Attempt::Missing(keys) => {
                source.values.extend(keys.into_iter().map(|key| (key.clone(), storage::value(&at, &key))));
            }
        }
    }
    panic!("values are still missing after twelve rounds");
}

/// The inputs and results of the subnet's epochs and of its pool.
fn economy(chain: &MemoryChain) -> impl PartialEq + std::fmt::Debug {
    let state = &chain.state;
    let all = neurons::neurons(state, NETUID);
    let total = |hotkey: &AccountId| {
        [NETUID, subnets::ROOT].map(|netuid| stakes::hotkey_total(state, netuid, hotkey))
    };
    let totals: Vec<[Alpha; 2]> = all.iter().map(|neuron| total(&neuron.hotkey)).collect();
    let rows: Vec<_> =
        (0..8).map(|uid| (epochs::weights(state, NETUID, uid), epochs::bonds(state, NETUID, uid))).collect();
    let subnet = subnets::state_of(state, NETUID).expect("a subnet");
    let market =
        (subnet.pool, subnet.alpha_out, subnet.moving_price, subnet.burn, subnet.first_emission_block);
    (
        all,
        totals,
        rows,
        epochs::vectors(state, NETUID),
        market,
        (subnet.pending, subnet.clock, subnet.miner_burned),
    )
}

#[test]
fn the_next_epochs_of_a_fork_pay_the_same() {
    let mut original = original();
    let genesis = fork(&original);
    let mut fork = MemoryChain::new(&genesis).expect("a genesis");
    assert_eq!(violations(&fork.state), []);
    assert_eq!(fork.head.height, original.head.height);
    assert_eq!(economy(&fork), economy(&original));
    let earned = epochs::vectors(&original.state, NETUID).emission;
    assert!(earned.iter().filter(|alpha| **alpha > 0).count() >= 5, "{earned:?}");
    while original.head.height < 125 {
        original.produce(Vec::new());
        fork.produce(Vec::new());
        assert_eq!(economy(&fork), economy(&original), "block {}", original.head.height);
    }
    assert_ne!(epochs::vectors(&original.state, NETUID).emission, earned, "epochs have run");
    assert_eq!(violations(&fork.state), []);
}

/// A network with mainnet's settings, in which every rule since runtime 425 has left some state. Subnet 1 is below the
/// gate's bar, and has three mechanisms, a split, collateral and baskets.
fn newer(runtime: &Runtime, consensus: &str) -> MemoryChain {
    let mut genesis =
        Genesis::dev(DevOptions::default()).with_runtime(runtime).with_live_settings().for_new_network();
    genesis.params.insert("emission_bar_rank".to_owned(), 1.into());
    let mut second = genesis.subnets[0].clone();
    (second.netuid, second.tao) = (2, Tao::whole(9_000));
    let choices = [
        ("epoch_consensus", consensus),
        ("mechanism_count", "3"),
        ("max_allowed_uids", "64"),
        ("max_allowed_validators", "32"),
        ("liquid_alpha_enabled", "true"),
        ("yuma3_enabled", "true"),
        ("split_burn", "1000000000000000000"),
        ("split_owner", "2000000000000000000"),
        ("collateral_lock_share", "40000"),
        ("collateral_drain_ratio", "0.001"),
    ];
    genesis.subnets[0].params.extend(choices.map(|(name, value)| (name.to_owned(), value.into())));
    genesis.subnets.push(second);
    let mut chain = MemoryChain::new(&genesis).expect("a genesis");
    if neurons::uid(&chain.state, subnets::ROOT, &account("//val-a")).is_none() {
        call(&mut chain, "//Alice", Call::RootRegister { hotkey: account("//val-a") });
    }
    call(&mut chain, "//Eve", Call::BurnedRegister { netuid: NETUID, hotkey: account("//new") });
    call(
        &mut chain,
        "//Alice",
        Call::SetMechanismSplit { netuid: NETUID, split: Some(vec![40_000, 20_000, 5_535]) },
    );
    call(
        &mut chain,
        "//m1",
        Call::SetCommitment { netuid: NETUID, fields: vec![Field::Raw(b"model".to_vec())] },
    );
    for round in 0..3 {
        for (uid, validator) in (0..).zip(["//val-a", "//val-b", "//val-c"]) {
            let mechanisms = if epochs::has_permit(&chain.state, NETUID, uid) { 0..3 } else { 0..0 };
            for mechanism in mechanisms {
                let (uids, values) =
                    (vec![3, 4, 8], vec![9 + uid, 1 + 7 * round, 2 + 5 * u16::from(mechanism)]);
                let weights =
                    Call::SetMechanismWeights { netuid: NETUID, mechanism, uids, values, version_key: 0 };
                call(&mut chain, validator, weights);
            }
        }
        // The last round ends just after an epoch, while root's dividends still wait.
        while chain.head.height < 20 * (u64::from(round) + 1) {
            chain.produce(Vec::new());
        }
    }
    chain
}

/// What the rules of runtime 495 and the further mechanisms add to [`economy`].
fn newer_economy(chain: &MemoryChain) -> impl PartialEq + std::fmt::Debug {
    let state = &chain.state;
    let rows = |index| {
        Vec::from_iter(
            (0..9).map(|uid| (epochs::weights(state, index, uid), epochs::bonds(state, index, uid))),
        )
    };
    let mechanism = |index| (rows(index), epochs::incentive(state, index), liquid::stored(state, index));
    let mechanisms: Vec<_> = epochs::indices(state, NETUID).map(mechanism).collect();
    let pools = [NETUID, 2].map(|netuid| subnets::state_of(state, netuid).map(|subnet| subnet.pool));
    let settings =
        (added_params::network(state), added_params::subnet(state, NETUID), params::subnet(state, NETUID));
    (
        mechanisms,
        pools,
        settings,
        collateral::of_subnet(state, NETUID),
        identities::commitments(state, NETUID),
    )
}

#[test]
fn the_next_epochs_of_a_fork_pay_the_same_under_the_newer_runtimes() {
    for (runtime, consensus) in
        [(Runtime::up_to(495), "yuma"), (Runtime::LATEST, "yuma"), (Runtime::LATEST, "null")]
    {
        let mut original = newer(runtime, consensus);
        let genesis = fork(&original);
        let record = genesis.fork.clone().expect("the table");
        assert_eq!((record.source_runtime, genesis.runtime()), (runtime.number.into(), runtime));
        assert_eq!((record.mechanisms.len(), record.collateral.len(), record.commitments.len()), (2, 1, 1));
        assert!(
            record.baskets.iter().any(|basket| basket.shares > 0 && !basket.holdings.is_empty()),
            "{record:?}"
        );
        let mut fork = MemoryChain::new(&genesis).expect("a genesis");
        let hotkey = account("//val-a");
        let held =
            |chain: &MemoryChain| stakes::stake(&chain.state, NETUID, &hotkey, &baskets::ESCROW).units();
        assert!(held(&fork).abs_diff(held(&original)) <= 1);
        let before = epochs::vectors(&original.state, NETUID).emission;
        while original.head.height < 105 {
            original.produce(Vec::new());
            fork.produce(Vec::new());
            let place = format!("{}, {consensus}, block {}", runtime.number, original.head.height);
            assert_eq!(
                epochs::vectors(&fork.state, NETUID),
                epochs::vectors(&original.state, NETUID),
                "{place}"
            );
            assert_eq!(newer_economy(&fork), newer_economy(&original), "{place}");
        }
        assert_eq!(economy(&fork), economy(&original));
        assert_ne!(epochs::vectors(&original.state, NETUID).emission, before, "epochs have run");
        assert_eq!(violations(&fork.state), []);
        let older = MemoryChain::new(&genesis.with_runtime(Runtime::FIRST))
            .expect("it runs under the first runtime too");
        assert_eq!(violations(&older.state), []);
    }
}

#[test]
fn a_file_that_is_cut_anywhere_is_refused() {
    let text = fork(&newer(Runtime::LATEST, "yuma")).to_toml();
    let whole = text.trim_end().len();
    for end in (0..whole)
        .filter(|end| text.is_char_boundary(*end) && (end % 7 == 0 || text[*end..].starts_with('\n')))
    {
        assert!(Genesis::from_toml(&text[..end]).is_err(), "{}", &text[..end]);
    }
    let error = Genesis::from_toml(&text[..text.find("[fork]").expect("the table")]).expect_err("it is cut");
    assert!(error.to_string().contains("cut short"), "{error}");
}

#[test]
fn a_source_between_two_runtimes_gets_the_nearer_rules() {
    let metadata = metadata(14, 250).expect("metadata");
    for (version, rules) in
        [(425, 425), (439, 425), (440, 495), (495, 495), (607, 495), (608, 608), (9_999, 608)]
    {
        assert_eq!(Source::new(version, &metadata).expect("a source").runtime().number, rules, "{version}");
    }
    for end in [0, 4, 5, 1_000, metadata.len() / 2] {
        assert!(Source::new(495, &metadata[..end]).is_err(), "{end}");
    }
}

#[test]
fn a_fork_survives_its_file() {
    let genesis = fork(&newer(Runtime::LATEST, "yuma"));
    let text = genesis.to_toml();
    let read = Genesis::from_toml(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert_eq!(read, genesis.clone().with_revision(Revision::LATEST));
    assert_eq!(read.hash(), genesis.hash());
}

#[test]
fn a_file_without_a_runtime_has_the_first() {
    let text = fork(&original_under(Runtime::FIRST)).to_toml();
    let older = text.replace("\nruntime = \"425\"", "");
    assert_ne!(older, text);
    assert_eq!(Genesis::from_toml(&older).expect("a genesis").runtime(), Runtime::FIRST);
}

#[test]
fn a_fork_rounds_the_part_of_gamma_on_its_own() {
    // Of one alpha, the burn and Gamma each leave 0.4 units over, and the miners 0.5.
    let parts = [300_000_004, 0, 1_200_000_000, 4_400_000_007, 3_599_999_985];
    let parts = Vec::from(parts.map(|part| part_of_whole(part, 10_000_000_000)));
    let mut known = source_of(Edition::Runtime608);
    let key = storage::raw_key("SubtensorModule", "SubnetEmissionWeights", &NETUID.encode());
    known.values.insert(key, Some(parts.encode()));
    let text = read(&newer(Runtime::LATEST, "yuma"), &mut known, NETUID).expect("a genesis").to_toml();

    let mut fork = MemoryChain::new(&Genesis::from_toml(&text).expect("a file")).expect("a genesis");
    let for_miners = |chain: &MemoryChain| {
        subnets::state_of(&chain.state, NETUID).expect("a subnet").pending.server.units()
    };
    let before = for_miners(&fork);
    fork.produce(Vec::new());
    assert_eq!(for_miners(&fork) - before, 359_999_999);
    assert_eq!(violations(&fork.state), []);
}

#[test]
fn a_missing_subnet_is_an_error_with_the_others() {
    let error = read(&original(), &mut source(), 7).expect_err("no subnet");
    assert!(error.sentence.contains("no subnet 7; available subnets: 1 2"), "{error}");
}

#[test]
fn a_node_cannot_name_parents_without_end() {
    let mut known = source();
    let key = storage::raw_key("SubtensorModule", "ParentKeys", &(account("//val-b"), NETUID).encode());
    known.values.insert(key, Some(vec![(1u64, account("//val-a")); 10_000].encode()));
    let error = read(&original(), &mut known, NETUID).expect_err("too many");
    assert!(error.sentence.contains("ParentKeys"), "{error}");
}

#[test]
fn a_false_value_is_refused_or_the_fork_runs_an_epoch() {
    let (original, mut known) = (original(), source());
    read(&original, &mut known, NETUID).expect("a genesis");
    let (mut refused, mut ran) = (0, 0);
    for (key, value) in known.values.clone() {
        let Some(value) = value else { continue };
        for byte in [0, 0xff] {
            // The first byte of a list is its length.
            let mut lie = value.clone();
            lie[usize::from(value.len() % 2 == 1)..].fill(byte);
            if lie == value {
                continue;
            }
            known.values.insert(key.clone(), Some(lie));
            let Ok(genesis) = read(&original, &mut known, NETUID) else {
                refused += 1;
                continue;
            };
            let mut fork = MemoryChain::new(&genesis).expect("it was checked");
            for _ in 0..6 {
                fork.produce(Vec::new());
            }
            assert_eq!(violations(&fork.state), [], "{} filled with {byte}", hex::encode(&key));
            ran += 1;
        }
        known.values.insert(key, Some(value));
    }
    assert!(refused > 0 && ran > 100, "{refused} {ran}");
}

#[test]
fn a_fork_copies_every_parameter_that_has_a_storage_item() {
    let mut older = source_of(Edition::Short);
    let mut newest = source();

    for param in Param::all().filter(|param| param.storage_item().is_some() && param.min < param.max) {
        let runtime = Runtime::ALL.iter().find(|runtime| runtime.has(param.id)).expect("a runtime has it");
        let mut genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime);
        let value = if param.new > param.min { param.new - 1 } else { param.new + 1 };
        let netuid = (param.scope != Scope::Network).then_some(NETUID);
        let params = if netuid.is_some() { &mut genesis.subnets[0].params } else { &mut genesis.params };
        params.insert(param.name.to_owned(), value.into());
        let source = if runtime.number < 608 { &mut older } else { &mut newest };
        source.values.clear();
        let fork = read(&MemoryChain::new(&genesis).expect(param.name), source, NETUID).expect(param.name);
        let state = MemoryChain::new(&fork).expect(param.name).state;
        assert_eq!(added_params::value(&state, netuid, param.id), Some(value), "{param}");
    }
}

#[test]
fn a_fork_notes_what_it_cannot_copy() {
    let mut known = source();
    for (item, key, value) in [
        ("SubnetMovingAlpha", Vec::new(), (-1i128 << 32).encode()),
        ("RootClaimableThreshold", subnets::ROOT.encode(), (-1i128 << 32).encode()),
        ("SubnetAlphaIn", 2u16.encode(), 0u64.encode()),
        ("SubnetIdentitiesV3", NETUID.encode(), vec![0xffu8].encode().repeat(8)),
    ] {
        known.values.insert(storage::raw_key("SubtensorModule", item, &key), Some(value));
    }
    let notes =
        read(&original(), &mut known, NETUID).expect("a genesis").fork.clone().expect("the table").notes;
    for part in [
        "subnet_moving_alpha is -1.0",
        "root_claim_threshold is -1",
        "Subnet 2 was skipped",
        "identity of subnet 1",
    ] {
        assert!(notes.iter().any(|note| note.contains(part)), "{part}: {notes:?}");
    }
}
