//! Genesis files: presets, invalid values, and their messages.

use super::{
    DevOptions, Genesis, GenesisAccount, GenesisAuthority, MainnetOptions, NeuronHistory, ParamText,
    SubnetHistory, Timing,
};
use crate::{
    AccountId, Call,
    call::SubnetIdentity,
    ledger::{accounts, issuance, params, stakes, subnets},
    memory::MemoryChain,
    query,
    testing::{account, chain, signed},
    violations,
};
use taonet_subnets::amount::{Alpha, Tao};

fn dev() -> Genesis {
    Genesis::dev(DevOptions::default())
}

fn mainnet() -> Genesis {
    Genesis::mainnet(MainnetOptions {
        id: "main".to_owned(),
        sudo: account("//Alice"),
        authorities: vec![account("//Bob")],
        accounts: vec![(account("//Alice"), Tao::whole(1))],
    })
}

fn localnet() -> Genesis {
    Genesis::localnet("local".to_owned(), 2)
}

/// The dev network with a history of one neuron.
fn with_history(uid: usize) -> Genesis {
    let mut genesis = dev();
    genesis.subnets[0].neurons[uid].history = Some(NeuronHistory::default());
    genesis
}

#[test]
fn presets_survive_their_file() {
    for genesis in [dev(), mainnet(), localnet()] {
        let text = genesis.to_toml();
        let read = Genesis::from_toml(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!(read, genesis);
        assert_eq!(read.hash(), genesis.hash());
        assert_eq!(read.build(), genesis.build());
    }
}

#[test]
fn every_option_changes_the_genesis_hash() {
    let hashes = [
        dev(),
        Genesis::dev(DevOptions { id: "other".to_owned(), ..DevOptions::default() }),
        Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() }),
        Genesis::dev(DevOptions { tempo: 21, ..DevOptions::default() }),
        Genesis::dev(DevOptions { timestamp_ms: 1, ..DevOptions::default() }),
        mainnet(),
        localnet(),
        Genesis { root_owner: None, ..localnet() },
        Genesis { height: 7, ..dev() },
        with_history(0),
        with_history(1),
    ]
    .map(|genesis| genesis.hash());
    for (index, hash) in hashes.iter().enumerate() {
        assert!(!hashes[..index].contains(hash), "{index}");
    }
    // A field that was added later does not change networks that omit it.
    let bytes = borsh::to_vec(&dev()).expect("memory does not fail");
    assert!(bytes.ends_with(&borsh::to_vec(&dev().subnets).expect("memory does not fail")));
}

#[test]
fn the_dev_network_at_block_0() {
    let chain = chain();
    assert_eq!(violations(&chain.state), []);
    assert_eq!((chain.head.height, chain.head.timestamp_ms, chain.head.authorities.len()), (0, 0, 4));
    assert_eq!(chain.head.state_root, chain.tree.root());
    assert_eq!(accounts::balance(&chain.state, &account("//Alice")), Tao::whole(1_000_000));
    assert_eq!(accounts::balance(&chain.state, &account("//Four")), Tao::whole(100_000));
    // The ten accounts, the pool and root's stake.
    assert_eq!(issuance::issuance(&chain.state).total, Tao::whole(1_900_000 + 5_000 + 100_000));
    let subnet = query::subnet(&chain.state, 1).expect("the dev subnet");
    assert_eq!((subnet.name.as_str(), subnet.neurons, subnet.epochs.next_block), ("tour", 8, Some(20)));
    assert_eq!(subnet.pool.price, subnet.pool.moving_price);
    assert!(subnet.started && subnet.emits && subnet.emission_enabled);
    assert!(!params::subnet(&chain.state, 1).commit_reveal_enabled);
    assert!(dev().is_dev() && dev().timing() == Timing::DEV);
}

#[test]
fn authorities_beyond_the_dev_accounts_have_keys_too() {
    let genesis = Genesis::dev(DevOptions { authorities: 6, ..DevOptions::default() });
    let accounts: Vec<_> = genesis.authorities.iter().map(|authority| authority.account).collect();
    let uris = ["//Bob", "//Charlie", "//Dave", "//Eve", "//authority//4", "//authority//5"];
    assert_eq!(accounts, uris.map(account));
    assert_eq!((0..6).map(DevOptions::authority_uri).collect::<Vec<_>>(), uris);
}

#[test]
fn a_mainnet_starts_empty_with_the_public_defaults() {
    let chain = MemoryChain::new(&mainnet()).expect("builds");
    assert_eq!(subnets::netuids(&chain.state), [0]);
    let new = params::new_subnet(&chain.state);
    assert_eq!((new.tempo, new.commit_reveal_enabled, new.emission_enabled), (360, true, false));
    assert_eq!(mainnet().timing().slot_ms, 12_000);
    assert_eq!(violations(&chain.state), []);
}

#[test]
fn a_localnet_has_what_the_tests_of_the_sdk_expect() {
    let mut chain = MemoryChain::new(&localnet()).expect("builds");
    chain.produce(Vec::new());
    assert_eq!(violations(&chain.state), []);
    assert_eq!(subnets::netuids(&chain.state), [0, 1]);
    let alice: AccountId = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY".parse().expect("an address");
    assert_eq!(crate::query::network(&chain.state, 0).sudo, alice);
    assert_eq!(accounts::balance(&chain.state, &alice), Tao::whole(1_000_000));
    let [root, apex] = &query::subnets(&chain.state)[..] else { panic!("two subnets") };
    assert_eq!((root.owner, root.neurons, root.max_neurons), (Some(alice), 0, 64));
    assert_eq!((apex.name.as_str(), apex.symbol.as_str(), apex.epochs.tempo), ("apex", "α", 100));
    assert_eq!((apex.neurons, apex.burn, apex.started), (1, Tao::new(100_000_000), false));
    assert_eq!((apex.pool.tao, apex.pool.alpha_out), (Tao::whole(10), Alpha::whole(1)));
    assert_eq!((apex.pool.moving_price.rao, apex.last_block.alpha_out), (0, Alpha::ZERO));
    let new = params::new_subnet(&chain.state);
    assert_eq!((new.tempo, new.immunity_period, new.weights_set_rate_limit), (10, 5_000, 100));
    assert!(new.commit_reveal_enabled && localnet().is_dev());
}

#[test]
fn on_a_localnet_a_new_owner_is_paid_while_a_tool_makes_its_first_transactions() {
    let owner = GenesisAccount { account: account("//Bob"), balance: Tao::whole(10_000) };
    let mut chain = MemoryChain::new(&Genesis { accounts: vec![owner], ..localnet() }).expect("builds");
    let hotkey = account("//hotkey");
    // A tool waits for one block more than the delay.
    let delay = params::network(&chain.state).start_call_delay + 1;
    let made = |chain: &mut MemoryChain, call| {
        let transaction = signed(chain, "//Bob", call);
        let (_, outcome) = chain.produce(vec![transaction]);
        assert_eq!(outcome.receipts[0].result, Ok(()));
    };
    (0..5).for_each(|_| drop(chain.produce(Vec::new())));
    made(&mut chain, Call::RegisterNetwork { hotkey });
    (0..delay).for_each(|_| drop(chain.produce(Vec::new())));
    made(&mut chain, Call::StartCall { netuid: 2 });
    made(&mut chain, Call::BurnedRegister { netuid: 2, hotkey: account("//other") });
    made(&mut chain, Call::AddStake { hotkey: account("//other"), netuid: 2, amount: Tao::whole(1) });
    assert!(stakes::stake(&chain.state, 2, &hotkey, &account("//Bob")) > Alpha::ZERO);
}

#[test]
fn an_invalid_genesis_names_the_field() {
    type Change = fn(&mut Genesis);
    let table: Vec<(&str, Change)> = vec![
        ("id", |genesis| genesis.id = "a b".to_owned()),
        ("id", |genesis| genesis.id = String::new()),
        ("timing", |genesis| genesis.timing.propose_ms = 0),
        ("authorities", |genesis| genesis.authorities.clear()),
        ("authorities", |genesis| genesis.authorities[1] = genesis.authorities[0]),
        ("authorities", |genesis| {
            genesis.authorities[0] = GenesisAuthority { power: 0, ..genesis.authorities[0] };
        }),
        ("accounts[1]", |genesis| genesis.accounts[1] = genesis.accounts[0]),
        ("accounts[2].balance", |genesis| genesis.accounts[2].balance = Tao::new(499)),
        ("accounts[2].balance", |genesis| genesis.accounts[2].balance = Tao::whole(21_000_000)),
        ("params.tempo", |genesis| drop(genesis.params.insert("tempo".to_owned(), ParamText::from(3)))),
        ("new_subnet.kappa", |genesis| {
            drop(genesis.new_subnet.insert("kappa".to_owned(), ParamText::from(-1)));
        }),
        ("new_subnet.x", |genesis| drop(genesis.new_subnet.insert("x".to_owned(), ParamText::from(1)))),
        ("root.stakes[0]", |genesis| genesis.root.stakes[0].hotkey = account("//nobody")),
        ("root.stakes[0].tao", |genesis| genesis.root.stakes[0].tao = Tao::new(1)),
        ("subnets[0].netuid", |genesis| genesis.subnets[0].netuid = 0),
        ("subnets[0].tao", |genesis| genesis.subnets[0].tao = Tao::ZERO),
        ("subnets[0].params.x", |genesis| {
            genesis.subnets[0].params.insert("x".to_owned(), ParamText::from(true));
        }),
        ("subnets[0].neurons[1]", |genesis| {
            genesis.subnets[0].neurons[1] = genesis.subnets[0].neurons[0].clone();
        }),
        ("subnets[0].neurons[1]", |genesis| {
            genesis.subnets[0].neurons[1].hotkey = genesis.subnets[0].neurons[0].hotkey;
        }),
        ("subnets[0].neurons[3]", |genesis| {
            genesis.subnets[0].params.insert("max_allowed_uids".to_owned(), ParamText::from(3));
        }),
        ("subnets[0].stakes[0]", |genesis| genesis.subnets[0].stakes[0].hotkey = account("//nobody")),
        ("subnets[0].neurons[0].history.weights", |genesis| {
            genesis.subnets[0].neurons[0].history.get_or_insert_default().weights =
                vec![(3, 1), (4, 1), (3, 2)];
        }),
        ("subnets[0].neurons[0].history.bonds", |genesis| {
            genesis.subnets[0].neurons[0].history.get_or_insert_default().bonds =
                vec![(3, 1), (4, 1), (3, 2)];
        }),
        ("subnets[0].history.identity", |genesis| {
            let identity = SubnetIdentity { subnet_name: "x".repeat(257), ..SubnetIdentity::default() };
            let history = SubnetHistory { identity: Some(identity), ..SubnetHistory::default() };
            genesis.subnets[0].history = Some(history);
        }),
    ];
    for (field, change) in table {
        let mut genesis = dev();
        change(&mut genesis);
        let error = genesis.build().expect_err(field);
        assert_eq!(error.field, field, "{error}");
        assert!(error.remedy.ends_with('.') && !error.sentence.ends_with('.'), "{error}");
    }
}

#[test]
fn a_broken_file_names_the_line() {
    let text = dev().to_toml();
    let table = [
        (text.replacen("id = ", "id == ", 1), Some(1)),
        (text.replacen("dev = true", "dev = maybe", 1), Some(2)),
        (text.replacen("dev = true", "devil = true", 1), Some(2)),
        (text.replacen("slot_ms = 250", "slot_ms = -250", 1), None),
        (String::new(), None),
    ];
    for (text, line) in table {
        let error = Genesis::from_toml(&text).expect_err("broken");
        assert!(line.is_none() || error.line == line, "{error}");
        assert!(error.to_string().starts_with("genesis"), "{error}");
    }
}

#[test]
fn amounts_may_be_whole_tao_as_text_or_rao() {
    let text = dev().to_toml();
    assert!(text.contains("balance = \"1000000\""), "{text}");
    let in_rao = text.replacen("balance = \"1000000\"", "balance = 1000000000000000", 1);
    assert_eq!(Genesis::from_toml(&in_rao), Ok(dev()));
}
