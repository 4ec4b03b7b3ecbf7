//! The preset `localnet`: the genesis of the container image `subtensor-localnet`, against which the official SDK,
//! btcli and many subnets are tested. The book's page on that image lists what still differs.
//!
//! Rules:
//! 1. The image has two builds of its runtime, for fast and for slow blocks. They differ in their parameters.
//! 2. A parameter that is not named here has its default, which is the same as in the image.
//!
//! Each layer overrides the one before: `Genesis::dev`, the image with slow blocks, the build for fast blocks, and
//! `Genesis::localnet`. Parameters are raw integers, so amounts are in RAO. All values are part of the genesis hash.

use super::{
    CopiedEmission, Genesis, GenesisAccount, GenesisNeuron, GenesisOwner, GenesisRoot, GenesisStake,
    GenesisSubnet, ParamTexts, Timing,
    presets::{DevOptions, dev_account, sr25519_account, texts},
};
use crate::{
    extensions::evm::ethereum::{Address, GAS_PER_COST},
    ledger::{accounts::BURN_ACCOUNT, params::Limits},
};
use taonet_subnets::amount::{Alpha, Tao};

/// The chain id of Ethereum transactions on a localnet.
pub const LOCALNET_CHAIN_ID: u64 = 42;

/// Alith and Baltathar, the funded Ethereum accounts of a localnet: address and secret key. Everybody knows these keys.
pub const LOCALNET_KEYS: [(&str, &str); 2] = [
    (
        "0xf24FF3a9CF04c71Dbc94D0b566f7A27B94566cac",
        "0x5fb92d6e98884f76de468fa3f6278f8807c48bebc13595d45af5bdc4da702133",
    ),
    (
        "0x3Cd0A705a2DC65e5b1E1205896BaA2be8A07c6e0",
        "0x8075991ce870b93a8870eca0c0f91913d12f47948ca0fd25b49c6fa7cdbeee8b",
    ),
];

/// The gas limit of a block in the image.
const BLOCK_GAS: u64 = 75_000_000;

impl Genesis {
    /// Like [`Genesis::localnet_image`] with fast blocks, but the tests of version 10 of the official SDK pass on it.
    /// They were written for an older image, so five parameters differ:
    /// - A registration on a new subnet starts at 0.1 TAO, and its price falls more slowly.
    /// - The activity cutoff of root and of new subnets is as close to 5,000 blocks as it can be.
    /// - `pow_registration` is on, because the tests read it in the metagraph.
    /// - A new subnet cannot be started until four blocks after its creation. The tests create and start a subnet,
    ///   register a neuron, add stake, and then expect that the first epoch has run. On subtensor, finality is slower,
    ///   so these steps take enough blocks. Here the four blocks make up the difference.
    pub fn localnet(id: String, authorities: u16) -> Genesis {
        let mut genesis = Genesis::localnet_image(id, authorities, Timing::DEV.slot_ms);
        let cutoff = ("activity_cutoff_factor", 50_000);
        genesis.params.extend(texts([("pow_registration", 1), ("start_call_delay", 4)]));
        genesis.root.params.extend(texts([cutoff]));
        genesis.new_subnet.extend(texts([cutoff, ("burn_half_life", 1_000), ("initial_burn", 100_000_000)]));
        genesis
    }

    /// A development network like the image `subtensor-localnet`, with `slot_ms` between two blocks. From 12 s on, the
    /// parameters are those of the image with slow blocks.
    pub fn localnet_image(id: String, authorities: u16, slot_ms: u64) -> Genesis {
        let root = texts([("max_allowed_validators", 64), ("min_allowed_weights", 0)]);
        let mut genesis = Genesis {
            sudo: sr25519_account("//Alice"),
            timing: Timing { slot_ms, ..Timing::DEV },
            limits: Limits { block_cost: BLOCK_GAS / GAS_PER_COST, ..Limits::default() },
            params: texts([("network_rate_limit", 0), ("set_children_rate_limit", 15)]),
            new_subnet: ParamTexts::new(),
            root: GenesisRoot { params: root, stakes: Vec::new() },
            accounts: accounts(),
            subnets: vec![first_subnet()],
            chain_id: Some(LOCALNET_CHAIN_ID),
            ..Genesis::dev(DevOptions { id, authorities, ..DevOptions::default() })
        };

        // The build for fast blocks has shorter waits, and an owner of root.
        if slot_ms < Timing::MAINNET.slot_ms {
            genesis.params.extend(texts([
                ("coldkey_swap_delay", 50),
                ("coldkey_swap_reannounce_delay", 10),
                ("evm_key_rate_limit", 1),
                ("hotkey_swap_interval", 1),
                ("max_epochs_per_block", 32),
                ("mechanisms_rate_limit", 1),
                ("pending_childkey_cooldown", 15),
                ("trim_rate_limit", 1),
                ("tx_childkey_take_rate_limit", 5),
            ]));
            genesis.new_subnet.extend(texts([("tempo", 10)]));
            genesis.root_owner =
                Some(GenesisOwner { coldkey: genesis.sudo, hotkey: sr25519_account("//Alice_hk") });
        }
        genesis
    }
}

/// The funded accounts. The hash of the genesis depends on their order.
fn accounts() -> Vec<GenesisAccount> {
    let mut accounts = Vec::new();
    let mut fund = |account, tao| accounts.push(GenesisAccount { account, balance: Tao::whole(tao) });

    for uri in ["//Alice", "//Bob", "//Charlie"] {
        fund(sr25519_account(uri), 1_000_000);
    }
    for uri in ["//Dave", "//Eve", "//Ferdie", "//One", "//Two", "//Three"] {
        fund(sr25519_account(uri), 2_000);
    }
    for address in LOCALNET_KEYS.iter().filter_map(|(address, _)| Address::from_hex(address)) {
        fund(address.account(), 2_000);
    }

    // The image lacks this account. `taonet dev` signs with it, because `taonet` derives an ed25519 key from `//Alice`.
    fund(dev_account("//Alice"), 1_000);
    accounts
}

/// A subnet that was never started. Its owner and its only neuron are both the burn account, which has no key. It was
/// not created by a call, so it lacks the values that a new subnet gets.
fn first_subnet() -> GenesisSubnet {
    let hotkey = BURN_ACCOUNT;
    let coldkey = BURN_ACCOUNT;
    GenesisSubnet {
        netuid: 1,
        name: "apex".to_owned(),
        owner: coldkey,
        owner_hotkey: hotkey,
        tao: Tao::whole(10),
        alpha: Alpha::whole(10),
        started: false,
        params: texts([
            ("tempo", 100),
            ("emission_enabled", 1),
            ("immunity_period", 4_096),
            ("initial_burn", 100_000_000),
            ("min_allowed_weights", 0),
            ("yuma3_enabled", 0),
        ]),
        neurons: vec![GenesisNeuron { hotkey, coldkey, permit: false, history: None }],
        stakes: vec![GenesisStake { hotkey, coldkey, alpha: Alpha::whole(1) }],
        history: None,
        emission: CopiedEmission::default(),
    }
}

/// The expected values are those of subtensor's `chain_spec/localnet.rs`, its `genesis.rs`, the constants of its
/// runtime, and `scripts/localnet_patch.sh`.
#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        AccountId, Hash,
        contracts::{self, Message},
        ledger::{accounts, contracts::chain_id, invariants::violations, params},
        memory::MemoryChain,
        params::{NetworkParams, SubnetParams, rules::Share},
        query,
    };

    fn started(slot_ms: u64) -> MemoryChain {
        let genesis = Genesis::localnet_image("local".into(), 1, slot_ms);
        let mut chain = MemoryChain::new(&genesis).expect("valid");
        chain.produce(Vec::new());
        assert_eq!(violations(&chain.state), []);
        chain
    }

    fn address(text: &str) -> AccountId {
        text.parse().expect("an address")
    }

    #[test]
    fn the_accounts_are_those_of_the_image() {
        let genesis = Genesis::localnet("local".into(), 1);
        let balances = Vec::from_iter(genesis.accounts.iter().map(|one| one.balance.units() / 1_000_000_000));
        assert_eq!(balances, [&[1_000_000; 3][..], &[2_000; 8], &[1_000]].concat());
        assert_eq!(genesis.sudo, address("5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"));
        let state = started(250).state;
        assert_eq!((chain_id(&state), genesis.limits.block_gas()), (Some(42), 75_000_000));
        let mirrors = [
            "5Fghzk1AJt88PeFEzuRfXzbPchiBbsVGTTXcdx599VdZzkTA",
            "5GeqNhKWj1KG78VHzbmo3ZjZgUTrCuWeamdgiA114XHGdaEr",
        ];
        for ((_, key), mirror) in LOCALNET_KEYS.into_iter().zip(mirrors.map(address)) {
            let bytes =
                contracts::sign(Hash::from_hex(key).expect("hex").0, 0, Message::default()).expect("a key");
            let signed = contracts::decode(Hash::ZERO, &genesis.limits, &bytes).expect("a transaction");
            assert_eq!((signed.body.signer, accounts::balance(&state, &mirror)), (mirror, Tao::whole(2_000)));
        }
    }

    #[test]
    fn the_parameters_are_those_of_the_two_builds() {
        let slow = NetworkParams {
            network_rate_limit: 0,
            set_children_rate_limit: 15,
            share_rule: Share::Price as u8,
            ..NetworkParams::DEFAULT
        };
        let fast = NetworkParams {
            coldkey_swap_delay: 50,
            coldkey_swap_reannounce_delay: 10,
            hotkey_swap_interval: 1,
            max_epochs_per_block: 32,
            pending_childkey_cooldown: 15,
            trim_rate_limit: 1,
            tx_childkey_take_rate_limit: 5,
            ..slow.clone()
        };
        let root = SubnetParams { max_allowed_validators: 64, min_allowed_weights: 0, ..SubnetParams::ROOT };
        let first = SubnetParams {
            tempo: 100,
            max_allowed_validators: 64,
            min_allowed_weights: 0,
            ..SubnetParams::DEFAULT
        };
        for (slot_ms, network, tempo) in [(250, fast, 10), (12_000, slow, 360)] {
            let state = started(slot_ms).state;
            assert_eq!(params::network(&state), network);
            let between_changes = crate::ledger::added_params::network(&state).mechanisms_rate_limit;
            assert_eq!(between_changes, if slot_ms == 250 { 1 } else { 7_200 });
            let new = SubnetParams { tempo, emission_enabled: true, ..SubnetParams::fresh() };
            assert_eq!(params::new_subnet(&state), new);
            assert_eq!([params::subnet(&state, 0), params::subnet(&state, 1)], [root.clone(), first.clone()]);
        }
    }

    #[test]
    fn root_and_one_subnet_exist() {
        let [root, apex] = &query::subnets(&started(250).state)[..] else { panic!("expected two subnets") };
        assert_eq!((root.owner, root.neurons, root.max_neurons), (Some(sr25519_account("//Alice")), 0, 64));
        assert_eq!((apex.name.as_str(), apex.symbol.as_str(), apex.epochs.tempo), ("apex", "α", 100));
        assert_eq!((apex.neurons, apex.burn, apex.started), (1, Tao::new(100_000_000), false));
        assert_eq!((apex.pool.tao, apex.pool.alpha_out), (Tao::whole(10), Alpha::whole(1)));
        assert_eq!((apex.pool.moving_price.rao, apex.last_block.alpha_out), (0, Alpha::ZERO));
        assert_eq!(query::subnets(&started(12_000).state)[0].owner, None);
    }
}
