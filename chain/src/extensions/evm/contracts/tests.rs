//! Calls every function of the ledger's precompiles through the EVM.
//!
//! A getter must return the same value as [`query`] or the native call. Any other function must change the ledger
//! exactly as its native call does. The test fails if any function is left unchecked.

mod corrections;
mod keys_and_locks;
mod limits;
mod miners;
mod owners;
mod proxies;

use super::{
    Address, Environment, Execution, Message,
    abi::{self, Arguments, Output},
    machine,
    precompiles::{Body, functions},
    wei,
};
use crate::{
    AccountId, AxonInfo, Call, CallError, Event, Genesis, Hash, PrometheusInfo, Reveal, dispatch,
    ethereum::keccak,
    genesis::GenesisSubnet,
    ledger::{accounts, baskets::ESCROW, params, subnets},
    memory::MemoryChain,
    params::ParamId,
    query,
    state::Overlay,
    testing::{account, block, change, dev_genesis, genesis_of, key},
};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::{Alpha, RAO_PER_TAO, Tao},
    fixed::U64F64,
    yuma::submission::Commitment,
};

const ME: Address = Address([7; 20]);
const AXON: AxonInfo = AxonInfo { version: 9, ip: 0x0808_0404, port: 8_091, ip_type: 4, protocol: 1 };

/// The TAO that is attached to every message. Only `transfer` and the older `addStake` may take it from the sender.
const VALUE: Tao = Tao::whole(3);

type Word = [u8; 32];

fn n(number: impl Into<i128>) -> Word {
    [[0; 16], number.into().to_be_bytes()].concat().try_into().expect("32 bytes")
}

fn words(digits: &str) -> Vec<Word> {
    hex::decode(digits).expect("hex digits").as_chunks().0.to_vec()
}

fn in_wei(rao: u64) -> Word {
    n(i128::from(rao) * 1_000_000_000)
}

fn encoded(values: impl Output) -> Vec<Word> {
    abi::encode(values).as_chunks().0.to_vec()
}

struct World {
    chain: MemoryChain,
    precompile: u16,
    checked: BTreeSet<(u16, String)>,
}

impl World {
    /// Creates three subnets, two of which have a price below 1. Subnet 1 has run an epoch in which its validators set
    /// different weights.
    fn new() -> World {
        World::of(dev_genesis())
    }

    fn of(mut genesis: Genesis) -> World {
        for (netuid, tao) in [(2, Tao::whole(1_111)), (3, Tao::whole(2_777))] {
            let name = format!("copy{netuid}");
            genesis.subnets.push(GenesisSubnet { netuid, name, tao, ..genesis.subnets[0].clone() });
        }
        let chain = MemoryChain::new(&genesis).expect("it builds");
        let mut world = World { chain, precompile: 0, checked: BTreeSet::new() };
        for (validator, values) in [("//val-a", [9, 2]), ("//val-b", [3, 7]), ("//val-c", [5, 4])] {
            world.mine(1);
            world.native(
                validator,
                &Call::SetWeights { netuid: 1, uids: vec![3, 4], values: values.to_vec(), version_key: 0 },
            );
        }
        world.mine(22);
        world.native("//m1", &Call::ServeAxon { netuid: 1, axon: AXON });
        world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(1_000) });
        world
    }

    fn mine(&mut self, blocks: u64) {
        (0..blocks).for_each(|_| drop(self.chain.produce(Vec::new())));
    }

    fn now(&self) -> Environment {
        Environment { block: block(self.chain.head.height + 1), timestamp_ms: 1_234 }
    }

    fn native(&mut self, signer: &str, call: &Call) {
        let block = self.now().block;
        change(&mut self.chain, |state| {
            assert_eq!(dispatch(state, &block, &account(signer), call).map(drop), Ok(()), "{call:?}");
        });
    }

    /// Sets a parameter of subnet 1 or of the network.
    fn set(&mut self, param: ParamId, value: i128) {
        change(&mut self.chain, |state| {
            let (mut subnet, mut network) = (params::subnet(state, 1), params::network(state));
            assert!(subnet.set(param, value) || network.set(param, value));
            params::put_subnet(state, 1, &subnet);
            params::put_network(state, &network);
        });
    }

    fn send(&self, state: &mut Overlay<'_>, from: Address, signature: &str, arguments: &[Word]) -> Execution {
        let input = [&keccak(signature.as_bytes()).0[..4], &arguments.concat()].concat();
        let to = n(self.precompile).last_chunk().copied().map(Address);
        let value = if from == ME { wei(VALUE) } else { 0 };
        machine::run(state, self.now(), &Message { from, to, input, value, ..Message::default() }, 3_000_000)
    }

    fn run(&self, state: &mut Overlay<'_>, signature: &str, arguments: &[Word]) -> Execution {
        let execution = self.send(state, ME, signature, arguments);
        assert_eq!(execution.result, Ok(()), "{signature}: {}", execution.reason());
        execution
    }

    /// Calls a function in the name of `from`, and keeps its changes. Returns the reason if it reverts.
    fn acts(&mut self, from: Address, signature: &str, arguments: &[Word]) -> String {
        let mut state = Overlay::new(&self.chain.state);
        let execution = self.send(&mut state, from, signature, arguments);
        assert_eq!(execution.result.is_ok(), execution.reason().is_empty(), "{signature}: {execution:?}");
        let changes = state.into_changes();
        change(&mut self.chain, |state| state.apply(changes));
        self.checked.insert((self.precompile, signature.into()));
        execution.reason()
    }

    /// Checks that a function reverts with `error`.
    fn reverts(&mut self, signature: &str, arguments: impl Output, error: CallError) {
        assert_eq!(self.acts(ME, signature, &encoded(arguments)), error.to_string(), "{signature}");
    }

    /// Like [`World::reads`], for values that are not words yet.
    fn gives(&mut self, signature: &str, arguments: impl Output, expected: impl Output) {
        self.reads(signature, &encoded(arguments), &encoded(expected));
    }

    /// Like [`World::writes`], for arguments that are not words yet.
    fn makes(&mut self, signature: &str, arguments: impl Output, call: &Call) {
        self.writes(signature, &encoded(arguments), call);
    }

    fn reads(&mut self, signature: &str, arguments: &[Word], expected: &[Word]) {
        let output = self.run(&mut Overlay::new(&self.chain.state), signature, arguments).output;
        assert_eq!(hex::encode(output), hex::encode(expected.concat()), "{signature}");
        self.checked.insert((self.precompile, signature.into()));
    }

    /// Sets `param` to 0 and to 1, and checks that the getter returns each value.
    fn reads_param(&mut self, signature: &str, param: ParamId) {
        let before = self.chain.clone();
        for value in [0, 1] {
            self.set(param, value);
            self.reads(signature, &[n(1)], &[n(value)]);
        }
        self.chain = before;
    }

    /// Checks that a precompile function has the same effect as `call`. Then applies that effect to the chain.
    fn writes(&mut self, signature: &str, arguments: &[Word], call: &Call) {
        let function = functions().find(|one| (one.0, one.1) == (self.precompile, signature));
        let Some((.., Body::Write(build))) = function else { panic!("{signature} does not write") };
        assert_eq!(build(VALUE, &mut Arguments::new(&arguments.concat())).as_ref(), Ok(call));
        let [mut state, mut native] = [(); 2].map(|()| Overlay::new(&self.chain.state));
        let events = self.run(&mut state, signature, arguments).events;
        accounts::count_transaction(&mut native, &ME.account());
        assert_eq!(dispatch(&mut native, &self.now().block, &ME.account(), call), Ok(events), "{signature}");
        let changes = state.into_changes();
        assert!(changes.len() > 1 && changes == native.into_changes(), "{signature}");
        change(&mut self.chain, |state| state.apply(changes));
        self.mine(1);
        self.checked.insert((self.precompile, signature.into()));
    }

    /// The stake with a hotkey on all subnets, in RAO.
    fn worth(&self, hotkey: AccountId) -> Word {
        let worth = |stake: query::HotkeySubnetInfo| {
            let price = query::subnet(&self.chain.state, stake.netuid).expect("a subnet").pool.price;
            price.bits * u128::from(stake.stake.units())
        };
        n(
            (query::hotkey(&self.chain.state, &hotkey, None).subnets.into_iter().map(worth).sum::<u128>()
                >> 64) as u64,
        )
    }
}

#[test]
fn every_function_agrees_with_the_ledger() {
    let mut world = World::new();
    for part in [keys, metagraph, parameters, pools, stakes, staking, neurons] {
        part(&mut world);
    }
    let parts = owners::PARTS.into_iter().chain(keys_and_locks::PARTS).chain(proxies::PARTS);
    for part in parts.chain([miners::choices as fn(&mut World), corrections::records]) {
        let mut fresh = World { checked: world.checked, ..World::new() };
        part(&mut fresh);
        world = fresh;
    }
    for (precompile, signature, _) in functions() {
        assert!(world.checked.remove(&(*precompile, (*signature).into())), "{signature} has no check");
    }
}

#[test]
fn under_425_owners_have_other_setters_and_contracts_announce_their_swaps() {
    let mut genesis = genesis_of(425);
    genesis.params.insert("all_precompiles".to_owned(), true.into());
    for part in [owners::setters_of_425, keys_and_locks::announced_swaps] {
        part(&mut World::of(genesis.clone()));
    }
}

fn keys(world: &mut World) {
    let ed25519 = [&[account("//Bob").0], key("//Bob").sign_raw(&[7; 32]).0.as_chunks().0].concat();
    // Key and signature were made with the npm package @scure/sr25519.
    let sr25519 = words(
        "189dac29296d31814dc8c56cf3d36a0543372bba7538fa322a4aebfebc39e056\
         6e8e4d64a7bad7c210d285381a5ea2c43e2e83a0d363655cfbff6028dc801905\
         fb945fac5bee170fe811886a708b783246d4835137031dc92ec90fc7d5f32184",
    );
    for (precompile, signed) in [(0x402, ed25519), (0x403, sr25519)] {
        world.precompile = precompile;
        for byte in [7, 8] {
            let arguments = [&[[byte; 32]], &signed[..]].concat();
            world.reads("verify(bytes32,bytes32,bytes32,bytes32)", &arguments, &[n(byte == 7)]);
        }
    }
    world.precompile = 0x80c;
    let hash = words("ef3bcc8ee6aead4044ba748336c667123de0f97715f6c0e0b2e08d647e6a9ca1");
    world.reads("addressMapping(address)", &[n(7)], &hash);
}

fn metagraph(world: &mut World) {
    world.precompile = 0x802;
    let neurons = query::metagraph(&world.chain.state, 1).expect("a subnet");
    let column = |field: &dyn Fn(&query::NeuronInfo) -> Word| Vec::from_iter(neurons.iter().map(field));
    let columns = [
        ("Rank", column(&|_| n(0))),
        ("Stake", column(&|one| world.worth(one.hotkey))),
        ("Consensus", column(&|one| n(one.consensus))),
        ("Dividends", column(&|one| n(one.dividends))),
        ("Vtrust", column(&|one| n(one.validator_trust))),
        ("IsActive", column(&|one| n(one.active))),
        ("Incentive", column(&|one| n(one.incentive))),
        ("Emission", column(&|one| n(one.emission.units()))),
        ("LastUpdate", column(&|one| n(one.last_update))),
        ("ValidatorStatus", column(&|one| n(one.validator_permit))),
        ("Hotkey", column(&|one| one.hotkey.0)),
        ("Coldkey", column(&|one| one.coldkey.expect("an owner").0)),
    ];
    let mut seen = BTreeSet::new();
    for (name, column) in columns {
        for (uid, expected) in (0..).zip(&column) {
            world.reads(&format!("get{name}(uint16,uint16)"), &[n(1), n(uid)], &[*expected]);
        }
        assert!(seen.insert(column), "{name} equals another column, so the test would miss a mix-up");
    }
    world.reads("getTrust(uint16,uint16)", &[n(1), n(3)], &[n(0)]);
    world.reads("getUidCount(uint16)", &[n(1)], &[n(8)]);
    world.reads("getAxon(uint16,uint16)", &[n(1), n(3)], &[26, 9, 0x0808_0404, 8_091, 4, 1].map(n));
    world.reads("getAxon(uint16,uint16)", &[n(1), n(4)], &[n(0); 6]);
}

fn parameters(world: &mut World) {
    world.precompile = 0x803;
    let before = world.chain.clone();
    world.set(ParamId::registration_rule, 1);
    for (name, param) in [
        ("ServingRateLimit", ParamId::serving_rate_limit),
        ("MinDifficulty", ParamId::min_difficulty),
        ("MaxDifficulty", ParamId::max_difficulty),
        ("WeightsVersionKey", ParamId::weights_version_key),
        ("WeightsSetRateLimit", ParamId::weights_set_rate_limit),
        ("AdjustmentAlpha", ParamId::adjustment_alpha),
        ("MaxWeightLimit", ParamId::max_weight_limit),
        ("ImmunityPeriod", ParamId::immunity_period),
        ("MinAllowedWeights", ParamId::min_allowed_weights),
        ("Kappa", ParamId::kappa),
        ("Rho", ParamId::rho),
        ("AlphaSigmoidSteepness", ParamId::alpha_sigmoid_steepness),
        ("ActivityCutoff", ParamId::activity_cutoff),
        ("ActivityCutoffFactor", ParamId::activity_cutoff_factor),
        ("NetworkRegistrationAllowed", ParamId::registration_allowed),
        ("NetworkPowRegistrationAllowed", ParamId::pow_registration),
        ("MinBurn", ParamId::min_burn),
        ("MaxBurn", ParamId::max_burn),
        ("Difficulty", ParamId::difficulty),
        ("BondsMovingAverage", ParamId::bonds_moving_average),
        ("CommitRevealWeightsEnabled", ParamId::commit_reveal_enabled),
        ("LiquidAlphaEnabled", ParamId::liquid_alpha_enabled),
        ("Yuma3Enabled", ParamId::yuma3_enabled),
        ("BondsResetEnabled", ParamId::bonds_reset_enabled),
        ("CommitRevealWeightsInterval", ParamId::reveal_period),
    ] {
        world.reads_param(&format!("get{name}(uint16)"), param);
    }
    world.reads("getAlphaValues(uint16)", &[n(1)], &[n(45_875), n(58_982)]);
    world.native("//Bob", &Call::RegisterNetwork { hotkey: account("//new") });
    world.reads("getNetworkRegistrationBlock(uint16)", &[n(4)], &[n(26)]);
    world.chain = before;
}

fn pools(world: &mut World) {
    world.precompile = 0x808;
    let (hotkey, netuid, amount) = (account("//val-a"), 2, Tao::whole(70));
    let buy = Call::AddStake { hotkey, netuid, amount };
    let events = dispatch(&mut Overlay::new(&world.chain.state), &world.now().block, &account("//Bob"), &buy);
    // The quote is compared with the event, not with the resulting stake. A stake is stored as shares of a pool, and
    // rounding can make it one unit smaller than the quote.
    let paid_out = events.into_iter().flatten().filter_map(|event| match event {
        Event::StakeAdded { alpha_out, .. } => Some(n(alpha_out.units())),
        _ => None,
    });
    world.reads("simSwapTaoForAlpha(uint16,uint64)", &[n(2), n(amount.units())], &Vec::from_iter(paid_out));
    world.native("//Bob", &buy);
    let bought = query::account(&world.chain.state, &account("//Bob")).stakes.remove(0);
    world.reads(
        "simSwapAlphaForTao(uint16,uint64)",
        &[n(2), n(bought.alpha.units())],
        &[n(bought.proceeds.units())],
    );
    let (all, mut seen) = (query::subnets(&world.chain.state), BTreeSet::from([n(0)]));
    let query::SubnetInfo { pool, last_block, .. } = all[2];
    for (name, expected) in [
        ("AlphaPrice", in_wei(pool.price.rao)),
        ("MovingAlphaPrice", in_wei(pool.moving_price.rao)),
        ("TaoInPool", n(pool.tao.units())),
        ("AlphaInPool", n(pool.alpha.units())),
        ("AlphaOutPool", n(pool.alpha_out.units())),
        ("AlphaIssuance", n(pool.alpha.units() + pool.alpha_out.units())),
        ("SubnetVolume", n(pool.volume as u64)),
        ("TaoInEmission", n(last_block.tao_in.units())),
        ("AlphaInEmission", n(last_block.alpha_in.units())),
        ("AlphaOutEmission", n(last_block.alpha_out.units())),
        ("SubnetMechanism", n(1)),
    ] {
        world.reads(&format!("get{name}(uint16)"), &[n(2)], &[expected]);
        assert!(seen.insert(expected), "{name} equals another value, so the test would miss a mix-up");
    }
    let sum = query::Price::from(U64F64::from_bits(pool.price.bits + all[3].pool.price.bits));
    world.reads("getSumAlphaPrice()", &[], &[in_wei(sum.rao)]);
    world.reads("getRootNetuid()", &[], &[n(subnets::ROOT)]);
    world.reads("getSubnetMechanism(uint16)", &[n(0)], &[n(0)]);
    world.reads("getAlphaPrice(uint16)", &[n(0)], &[in_wei(RAO_PER_TAO)]);
    world.reads("getMovingAlphaPrice(uint16)", &[n(0)], &[in_wei(RAO_PER_TAO)]);
    world.reads_param("getEMAPriceHalvingBlocks(uint16)", ParamId::ema_price_halving);
    world.reads_param("getTaoWeight()", ParamId::tao_weight);
    world.reads_param("getCKBurn()", ParamId::ck_burn);
}

fn stakes(world: &mut World) {
    world.precompile = 0x805;
    let (hotkey, coldkey, mut sum) = (account("//val-b"), account("//Ferdie"), 0);
    for stake in query::account(&world.chain.state, &coldkey).stakes {
        let netuid = n(stake.netuid);
        world.reads(
            "getStake(bytes32,bytes32,uint256)",
            &[hotkey.0, coldkey.0, netuid],
            &[n(stake.alpha.units())],
        );
        let pool = subnets::state_of(&world.chain.state, stake.netuid).expect("a subnet").pool;
        let fee = if stake.netuid == 0 { 0 } else { stake.alpha.units() * 33 / 65_535 };
        let before_fee = stake.proceeds.units() + pool.worth(Alpha::new(fee)).units();
        world.reads("getTotalColdkeyStakeOnSubnet(bytes32,uint256)", &[coldkey.0, netuid], &[n(before_fee)]);
        sum += before_fee;
    }
    world.reads("getTotalColdkeyStake(bytes32)", &[coldkey.0], &[n(sum)]);
    world.reads("getTotalHotkeyStake(bytes32)", &[hotkey.0], &[world.worth(hotkey)]);
    let total = query::metagraph(&world.chain.state, 1).expect("a subnet")[1].alpha_stake;
    world.reads("getTotalAlphaStaked(bytes32,uint256)", &[hotkey.0, n(1)], &[n(total.units())]);
    // The holding of the hotkey's basket is a stake like any other.
    let mut coldkeys = [coldkey, account("//Two"), ESCROW].map(|coldkey| coldkey.0);
    coldkeys.sort_unstable();
    let stakers = [&[n(32), n(3)], &coldkeys[..]].concat();
    world.reads("getAlphaStakedValidators(bytes32,uint256)", &[hotkey.0, n(1)], &stakers);
    world.set(ParamId::nominator_min_required_stake, 3_000_000);
    world.reads(
        "getNominatorMinRequiredStake()",
        &[],
        &[n(3 * params::network(&world.chain.state).min_stake)],
    );
}

fn staking(world: &mut World) {
    let (hotkey, other, friend) = (account("//val-a"), account("//val-b"), account("//Eve"));
    world.precompile = 0x800;
    world.writes("transfer(bytes32)", &[friend.0], &Call::Transfer { to: friend, amount: VALUE });
    world.precompile = 0x805;
    let (amount, tao, highest) = (Tao::whole(20), n(20 * RAO_PER_TAO), [0xff; 32]);
    for netuid in 0..4 {
        let call = Call::AddStake { hotkey, amount, netuid };
        world.writes("addStake(bytes32,uint256,uint256)", &[hotkey.0, tao, n(netuid)], &call);
    }
    let netuid = 2;
    for (limit, word, allow_partial) in [(RAO_PER_TAO, n(RAO_PER_TAO), true), (u64::MAX, highest, false)] {
        let call = Call::AddStakeLimit { hotkey, amount, limit, allow_partial, netuid };
        world.writes(
            "addStakeLimit(bytes32,uint256,uint256,bool,uint256)",
            &[hotkey.0, tao, word, n(allow_partial), n(2)],
            &call,
        );
    }
    let (amount, alpha, limit) = (Alpha::whole(5), n(5 * RAO_PER_TAO), 1_000_000);
    let arguments = [hotkey.0, alpha, n(2)];
    world.writes(
        "removeStake(bytes32,uint256,uint256)",
        &arguments,
        &Call::RemoveStake { hotkey, amount, netuid },
    );
    world.writes(
        "burnAlpha(bytes32,uint256,uint256)",
        &arguments,
        &Call::BurnAlpha { hotkey, amount, netuid },
    );
    let call = Call::RemoveStakeLimit { hotkey, amount, limit, allow_partial: true, netuid };
    world.writes(
        "removeStakeLimit(bytes32,uint256,uint256,bool,uint256)",
        &[hotkey.0, alpha, n(limit), n(1), n(2)],
        &call,
    );
    let (origin_netuid, destination_netuid, min_received) = (2, 3, Alpha::ZERO);
    let call = Call::MoveStake {
        origin_hotkey: hotkey,
        destination_hotkey: other,
        origin_netuid,
        destination_netuid,
        amount,
        min_received,
    };
    world.writes(
        "moveStake(bytes32,bytes32,uint256,uint256,uint256)",
        &[hotkey.0, other.0, n(2), n(3), alpha],
        &call,
    );
    let call = Call::TransferStake {
        destination_coldkey: friend,
        hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        min_received,
    };
    world.writes(
        "transferStake(bytes32,bytes32,uint256,uint256,uint256)",
        &[friend.0, hotkey.0, n(2), n(3), alpha],
        &call,
    );
    let call = Call::RemoveStakeFullLimit { hotkey, netuid, limit: Some(limit) };
    world.writes("removeStakeFullLimit(bytes32,uint256,uint256)", &[hotkey.0, n(2), n(limit)], &call);
    let call = Call::RemoveStakeFullLimit { hotkey, netuid: 3, limit: None };
    world.writes("removeStakeFull(bytes32,uint256)", &[hotkey.0, n(3)], &call);
    let call = Call::RemoveStake { hotkey, amount: Alpha::MAX, netuid: 1 };
    world.writes("removeStake(bytes32,uint256,uint256)", &[hotkey.0, highest, n(1)], &call);
}

fn neurons(world: &mut World) {
    world.precompile = 0x804;
    let (netuid, hotkey, limit) = (1, ME.account(), 50 * RAO_PER_TAO);
    world.writes(
        "burnedRegister(uint16,bytes32)",
        &[n(1), hotkey.0],
        &Call::BurnedRegister { netuid, hotkey },
    );
    let call = Call::RegisterLimit { netuid: 2, hotkey, limit: Tao::new(limit) };
    world.writes("registerLimit(uint16,bytes32,uint64)", &[n(2), hotkey.0, n(limit)], &call);

    let axon = [1, 9, 0x0808_0404, 8_091, 4, 1, 5, 6].map(n);
    let types = "uint16,uint32,uint128,uint16,uint8";
    world.writes(
        &format!("serveAxon({types},uint8,uint8,uint8)"),
        &axon,
        &Call::ServeAxon { netuid, axon: AXON },
    );
    let arguments = [&axon[..], &[n(9 * 32), n(20), [3; 32]]].concat();
    let call = Call::ServeAxonTls { netuid, axon: AXON, certificate: vec![3; 20] };
    world.writes(&format!("serveAxonTls({types},uint8,uint8,uint8,bytes)"), &arguments, &call);
    let prometheus = PrometheusInfo { version: 9, ip: AXON.ip, port: AXON.port, ip_type: 4 };
    world.writes(
        &format!("servePrometheus({types})"),
        &axon[..5],
        &Call::ServePrometheus { netuid, prometheus },
    );

    world.native("//Bob", &Call::AddStake { hotkey, netuid, amount: Tao::whole(5_000) });
    world.mine(20);
    let (uids, values, salt, version_key) = (vec![3, 4], vec![50, 60], vec![77], 8);
    let call = Call::SetWeights { netuid, uids: uids.clone(), values: vec![10, 20], version_key };
    world.writes(
        "setWeights(uint16,uint16[],uint16[],uint64)",
        &[1, 128, 224, 8, 2, 3, 4, 2, 10, 20].map(n),
        &call,
    );
    world.set(ParamId::commit_reveal_enabled, 1);
    let commitment = Commitment {
        hotkey: &hotkey.0,
        storage_index: 1,
        uids: &uids,
        values: &values,
        salt: &salt,
        version_key,
    };
    let call = Call::CommitWeights { netuid, mechanism: 0, hash: Hash(commitment.hash()) };
    world.writes("commitWeights(uint16,bytes32)", &[n(1), commitment.hash()], &call);
    world.mine(19);
    let call =
        Call::RevealWeights { netuid, mechanism: 0, reveal: Reveal { uids, values, salt, version_key } };
    let arguments = [1, 160, 256, 352, 8, 2, 3, 4, 2, 50, 60, 1, 77].map(n);
    world.writes("revealWeights(uint16,uint16[],uint16[],uint16[],uint64)", &arguments, &call);
}

#[test]
fn results_are_encoded_as_solidity_encodes_them() {
    // The two examples with dynamic types in Solidity's specification, without their selectors.
    let text = |bytes: &str| words(&format!("{:0<64}", hex::encode(bytes)))[0];
    let sam = [n(96), n(1), n(160), n(4), text("dave"), n(3), n(1), n(2), n(3)];
    assert_eq!(encoded(("dave".to_owned(), true, vec![1u16, 2, 3])), sam);
    let lists = [64, 320, 2, 64, 160, 2, 1, 2, 1, 3, 3, 96, 160, 224].map(n);
    let texts = [n(3), text("one"), n(3), text("two"), n(5), text("three")];
    let strings = ["one", "two", "three"].map(str::to_owned).to_vec();
    assert_eq!(encoded((vec![vec![1u16, 2], vec![3]], strings)), [&lists[..], &texts].concat());
    assert_eq!(encoded(-1i128), [[0xff; 32]]);
}

#[test]
fn overlapping_lists_do_not_multiply_the_input() {
    let read = |rows: i128| {
        let input =
            [vec![n(32), n(rows)], vec![n(32 * rows); rows as usize], vec![n(9); 10]].concat().concat();
        Arguments::new(&input).read::<Vec<Vec<u16>>>().map(|rows| rows.concat().len()).ok()
    };
    assert_eq!([read(1), read(2)], [Some(9), None]);
}

#[test]
fn fuzz_no_arguments_make_a_function_panic_or_break_the_ledger() {
    let mut world = World::new();
    owners::own_a_subnet(&mut world);
    let all = Vec::from_iter(functions());
    let mut choices =
        [0, 0, 0, 1, 1, 1, 2, 4, 32, 64, 96, 128, 4_097, 65_535, RAO_PER_TAO, u64::MAX].map(n).to_vec();
    choices.extend([[0xff; 32], n(i128::MAX), account("//val-a").0, account("//mine").0, ME.account().0]);
    fuzzing::fuzz(4_000, |random| {
        let (precompile, signature, _) = random.pick(&all).expect("a function");
        let arguments = Vec::from_iter((0..random.below(14)).filter_map(|_| random.pick(&choices).copied()));
        world.precompile = *precompile;
        let mut state = Overlay::new(&world.chain.state);
        let execution = world.send(&mut state, ME, signature, &arguments);
        assert!(execution.output.len() < 10_000, "{signature}");
        if !execution.events.is_empty() {
            assert_eq!(crate::ledger::invariants::violations(&state), [], "{signature}");
        }
    });
}
