//! Checks the functions for subnets and their owners, for the network's parameters, and for unused features.

use super::{ME, World, encoded, n};
use crate::{
    Call, CallError,
    call::SubnetIdentity,
    dispatch,
    ledger::{accounts, issuance::issuance, params, subnets},
    params::ParamId as Id,
    query,
    state::Overlay,
    testing::account,
};
use taonet_subnets::amount::Tao;

pub(super) const PARTS: [fn(&mut World); 6] = [creation, setters, settings, network, balances, unused];

const TEXTS: &str = "string,string,string,string,string,string,string";

/// Makes [`ME`] the owner of subnet 4, whose first neuron is `//mine`.
pub(super) fn own_a_subnet(world: &mut World) {
    world.native("//Bob", &Call::Transfer { to: ME.account(), amount: Tao::whole(50_000) });
    world.precompile = 0x803;
    let hotkey = account("//mine");
    world.makes(
        "registerNetwork(bytes32)",
        hotkey,
        &Call::RegisterNetworkWithIdentity { hotkey, identity: None },
    );
    world.precompile = 0x80a;
    world.makes("startCall(uint16)", 4u16, &Call::StartCall { netuid: 4 });
    world.precompile = 0x803;
}

fn creation(world: &mut World) {
    own_a_subnet(world);
    let [a, b, c, d, e, f, g, h] = ["a", "bb", "c", "d", "e", "f", "g", "h"].map(str::to_owned);
    let identity = SubnetIdentity {
        subnet_name: a.clone(),
        github_repo: b.clone(),
        subnet_contact: c.clone(),
        subnet_url: d.clone(),
        discord: e.clone(),
        description: f.clone(),
        logo_url: g.clone(),
        additional: h.clone(),
    };
    macro_rules! with_texts {
        ($first:expr; $($text:ident)*) => { ($first, $($text.clone()),*) };
    }
    let hotkey = account("//mine");
    let register =
        |identity| Call::RegisterNetworkWithIdentity { hotkey, identity: Some(Box::new(identity)) };
    let call = register(SubnetIdentity { logo_url: String::new(), ..identity.clone() });
    world.makes(&format!("registerNetwork(bytes32,{TEXTS})"), with_texts!(hotkey; a b c d e f h), &call);
    let call = register(identity.clone());
    world.makes(
        &format!("registerNetwork(bytes32,string,{TEXTS})"),
        with_texts!(hotkey; a b c d e f g h),
        &call,
    );
    let call = Call::SetSubnetIdentity { netuid: 4, identity: Box::new(identity) };
    world.makes(
        &format!("setSubnetIdentity(uint16,string,{TEXTS})"),
        with_texts!(4u16; a b c d e f g h),
        &call,
    );
    let symbol = "ω".to_owned();
    let call = Call::UpdateSymbol { netuid: 4, symbol: symbol.clone() };
    world.makes("updateSubnetSymbol(uint16,string)", (4u16, symbol.clone()), &call);
    world.gives("getSubnetMetadata(uint16)", 4u16, (symbol, ME.account(), hotkey, 20u16, 0u16));
    world.gives("getRegisteredSubnetCounter(uint16)", 4u16, 1u64);
    world.makes(
        "trimToMaxAllowedUids(uint16,uint16)",
        (4u16, 100u16),
        &Call::TrimSubnet { netuid: 4, max_n: 100 },
    );
    world.makes("setTempo(uint16,uint16)", (4u16, 400u16), &set(Id::tempo, 400));
    world.makes("triggerEpoch(uint16)", 4u16, &Call::TriggerEpoch { netuid: 4 });
    world.gives("isSubnetDissolving(uint16)", 2u16, false);
    world.native("//Alice", &Call::DissolveNetwork { netuid: 2 });
    world.gives("isSubnetDissolving(uint16)", 2u16, subnets::is_dissolving(&world.chain.state, 2));
    world.precompile = 0x804;
    world.gives("getSubnetIdentity(uint16)", 4u16, with_texts!(true; a b c d e f g h));
}

fn set(param: Id, value: i128) -> Call {
    Call::SetParam { netuid: Some(4), param, value }
}

fn setters(world: &mut World) {
    own_a_subnet(world);
    let for_owners = [
        (0x803, "setActivityCutoff(uint16,uint16)", Id::activity_cutoff, 777),
        (0x803, "setActivityCutoffFactor(uint16,uint32)", Id::activity_cutoff_factor, 2_000),
        (0x803, "setAdjustmentAlpha(uint16,uint64)", Id::adjustment_alpha, 7),
        (0x803, "setAlphaSigmoidSteepness(uint16,uint16)", Id::alpha_sigmoid_steepness, 7),
        (0x803, "setBondsMovingAverage(uint16,uint64)", Id::bonds_moving_average, 7),
        (0x803, "setBondsPenalty(uint16,uint16)", Id::bonds_penalty, 7),
        (0x803, "setBondsResetEnabled(uint16,bool)", Id::bonds_reset_enabled, 1),
        (0x803, "setCommitRevealWeightsEnabled(uint16,bool)", Id::commit_reveal_enabled, 1),
        (0x803, "setCommitRevealWeightsInterval(uint16,uint64)", Id::reveal_period, 7),
        (0x803, "setMinDifficulty(uint16,uint64)", Id::min_difficulty, 5),
        (0x803, "setDifficulty(uint16,uint64)", Id::difficulty, 6),
        (0x803, "setImmunityPeriod(uint16,uint16)", Id::immunity_period, 7),
        (0x803, "setLiquidAlphaEnabled(uint16,bool)", Id::liquid_alpha_enabled, 1),
        (0x803, "setMaxAllowedUids(uint16,uint16)", Id::max_allowed_uids, 100),
        (0x803, "setMaxBurnV2(uint16,uint64)", Id::max_burn, 7_000_000_000),
        (0x803, "setMaxDifficulty(uint16,uint64)", Id::max_difficulty, 7),
        (0x803, "setMechanismCount(uint16,uint8)", Id::mechanism_count, 2),
        (0x803, "setMinAllowedWeights(uint16,uint16)", Id::min_allowed_weights, 7),
        (0x803, "setMinBurnV2(uint16,uint64)", Id::min_burn, 7),
        (0x803, "setOwnerCutAutoLockEnabled(uint16,bool)", Id::owner_cut_auto_lock, 1),
        (0x803, "setOwnerImmuneNeuronLimit(uint16,uint16)", Id::immune_owner_uids_limit, 3),
        (0x803, "setRho(uint16,uint16)", Id::rho, 7),
        (0x803, "setServingRateLimit(uint16,uint64)", Id::serving_rate_limit, 7),
        (0x803, "setWeightsVersionKey(uint16,uint64)", Id::weights_version_key, 7),
        (0x803, "setYuma3Enabled(uint16,bool)", Id::yuma3_enabled, 0),
        (0x805, "setMinChildkeyTakePerSubnet(uint16,uint16)", Id::min_childkey_take, 7),
        (0x808, "setRecycleOrBurn(uint16,uint8)", Id::recycle_withheld, 1),
        (0x808, "setBurnHalfLife(uint16,uint16)", Id::burn_half_life, 7),
        (0x808, "setBurnIncreaseMultiplier(uint16,uint128)", Id::burn_increase_mult, 2 << 64),
        (0x803, "toggleTransfers(uint16,bool)", Id::transfers_enabled, 0),
    ];
    for (precompile, signature, param, value) in for_owners {
        world.precompile = precompile;
        world.writes(signature, &[n(4), n(value)], &set(param, value));
    }
    world.gives("getBurnConfig(uint16)", 4u16, (7u16, 2u128 << 64));
    let capacity = [64, 100, 64, 100, 2, 10, 3, 7, 1, 0, 1, 2].map(n);
    world.reads("getSubnetCapacityConfig(uint16)", &[n(4)], &capacity);
    let call = Call::SetAlphaValues { netuid: 4, low: 40_000, high: 50_000 };
    world.makes("setAlphaValues(uint16,uint16,uint16)", [4u16, 40_000, 50_000], &call);
    let split = vec![535u16, 65_000];
    world.gives("getMechanismEmissionSplit(uint16)", 4u16, (false, Vec::<u16>::new()));
    let call = Call::SetMechanismSplit { netuid: 4, split: Some(split.clone()) };
    world.makes("setMechanismEmissionSplit(uint16,bool,uint16[])", (4u16, true, split.clone()), &call);
    world.gives("getMechanismEmissionSplit(uint16)", 4u16, (true, split));
}

/// Checks that a setter refuses the owner's value 0 as its native call does.
fn refuses(world: &mut World, signature: &str, param: Id, error: CallError) {
    let native =
        dispatch(&mut Overlay::new(&world.chain.state), &world.now().block, &ME.account(), &set(param, 0));
    assert_eq!(native, Err(error), "{signature}");
    world.reverts(signature, [4u16, 0], error);
}

/// The setters in which an owner's rights under runtime 425 differ from today's.
pub(super) fn setters_of_425(world: &mut World) {
    own_a_subnet(world);
    for (signature, param) in [
        ("setDifficulty(uint16,uint64)", Id::difficulty),
        ("setMinDifficulty(uint16,uint64)", Id::min_difficulty),
        ("setNetworkRegistrationAllowed(uint16,bool)", Id::registration_allowed),
    ] {
        refuses(world, signature, param, CallError::BadOrigin);
    }
    world.makes("setOwnerCutEnabled(uint16,bool)", (4u16, false), &set(Id::owner_cut_enabled, 0));
    let capacity = [64, 256, 64, 100, 2, 10, 1, 65_535, 0, 1, 1, 1].map(n);
    world.reads("getSubnetCapacityConfig(uint16)", &[n(4)], &capacity);
    world.precompile = 0x805;
    world.makes("setRootClaimThreshold(uint16,uint64)", (4u16, 7u64), &set(Id::root_claim_threshold, 7));
}

/// The setters that an owner calls in vain.
fn settings(world: &mut World) {
    own_a_subnet(world);
    let before = params::subnet(&world.chain.state, 4);
    refuses(world, "setKappa(uint16,uint16)", Id::kappa, CallError::BadOrigin);
    refuses(world, "setOwnerCutEnabled(uint16,bool)", Id::owner_cut_enabled, CallError::Deprecated);
    world.precompile = 0x805;
    let error = CallError::InvalidRootClaimThreshold;
    refuses(world, "setRootClaimThreshold(uint16,uint64)", Id::root_claim_threshold, error);
    world.precompile = 0x803;
    for name in ["setMinBurn", "setMaxBurn", "setWeightsSetRateLimit"] {
        assert_eq!(world.acts(ME, &format!("{name}(uint16,uint64)"), &encoded([4u16, 7])), "");
    }
    assert_eq!(params::subnet(&world.chain.state, 4), before);
    world.reads_param("getOwnerCutAutoLockEnabled(uint16)", Id::owner_cut_auto_lock);

    world.precompile = 0x808;
    world.native("//Bob", &Call::AddStake { hotkey: account("//val-a"), netuid: 2, amount: Tao::whole(70) });
    let of = subnets::state_of(&world.chain.state, 2).expect("a subnet");
    let economy = (true, of.root_proportion.to_bits(), of.last.excess, of.last.root_sold, of.protocol_alpha);
    world.gives("getSubnetEconomicState(uint16)", 2u16, economy);
    world.gives("getSwapState(uint16)", 2u16, (33u16, true, of.pool.quote_weight.quote(), [0u64; 2]));
    assert!(of.user_flow > 69_000_000_000);
    // Only the share rule `flow` updates the averages.
    let user = (i128::from(of.user_flow), true, 0u64, of.flow_averages.user.to_bits());
    let protocol = (i128::from(of.protocol_flow), true, 0u64, of.flow_averages.protocol.to_bits());
    world.gives("getSubnetFlowState(uint16)", 2u16, (user, protocol));
}

/// The constants are those of subtensor's runtime.
fn network(world: &mut World) {
    own_a_subnet(world);
    let (lock, min_lock) = (subnets::creation(&world.chain.state).last_lock.units(), 100_000_000_000);
    for (param, value) in
        [(Id::admin_freeze_window, 1), (Id::owner_hyperparam_rate_limit, 2), (Id::start_call_delay, 3)]
    {
        world.set(param, value);
    }
    let limits = [360, 1, 2, 36_000, 128, 5, 1_296_000, 3, min_lock, lock, 1_000, 11_796];
    world.gives_plainly("getGlobalNetworkLimits()", &limits);
    world.set(Id::tx_childkey_take_rate_limit, 9);
    world.gives_plainly("getGlobalRateLimits()", &[0, 5, 1_000, 216_000, 9, 2]);
    world.set(Id::network_registration_start_block, 8);
    world.gives_plainly("getGlobalProtocolConfig()", &[2, 4, 8, 0]);
    world.precompile = 0x812;
    world.gives_plainly("getEvmChainId()", &[1_337]);
    world.gives_plainly("getTimestampConstants()", &[125]);
    world.reads_param("getTransactionRateLimit()", Id::tx_rate_limit);
    let subnet = [360, 360, 50_400, 64, 256, 128, 4_096, 5_000, 1_000, 50_000, 80, 11_796, 2];
    world.gives_plainly("getSubtensorSubnetConstants()", &subnet);
    let consensus =
        [1_024, 0, 10, 1_000, 32_767, 900_000, 65_535, 0, 1, 50, 65_535, 0, 971_718_665_099_567_868];
    world.gives_plainly("getSubtensorConsensusConstants()", &consensus);
    let registration = [10_000_000, 10_000_000, 1 << 62, 100, 0, 1, 2, 7_200, 1_296_000, 100_800, 201_600];
    world.gives_plainly("getSubtensorRegistrationConstants()", &registration);
    world
        .gives_plainly("getSubtensorDelegationConstants()", &[11_796, 0, 0, 0, 11_796, 58_982, 45_875, 0, 0]);
}

impl World {
    /// Checks a function whose arguments do not matter, and whose results are numbers.
    pub(super) fn gives_plainly(&mut self, signature: &str, expected: &[u64]) {
        self.reads(signature, &[], &Vec::from_iter(expected.iter().map(|number| n(*number))));
    }
}

fn balances(world: &mut World) {
    world.precompile = 0x811;
    world.gives_plainly("getTimestamp()", &[1_234]);
    world.gives_plainly("wasUpdatedThisBlock()", &[1]);
    world.precompile = 0x80e;
    world.gives("getFreeBalance(bytes32)", ME.account(), Tao::whole(1_000));
    let (total, staked) = (issuance(&world.chain.state).total, issuance(&world.chain.state).staked);
    world.gives_plainly("getTotalIssuance()", &[total.units()]);
    world.precompile = 0x805;
    world.gives_plainly("getStakeAccounting()", &[total.units(), staked.units()]);
    world.precompile = 0x800;
    let (to, amount) = (account("//new"), Tao::whole(5));
    let too_much = world.acts(ME, "transferKeepAlive(bytes32,uint256)", &[to.0, [0xff; 32]]);
    assert!(too_much.starts_with("InvalidPrecompileCall"), "{too_much}");
    world.makes("transferKeepAlive(bytes32,uint256)", (to, amount), &Call::TransferKeepAlive { to, amount });
    world.makes("transferAll(bytes32,bool)", (to, true), &Call::TransferAll { to, keep_alive: true });
    let left = query::account(&world.chain.state, &ME.account()).balance;
    assert_eq!(left, accounts::EXISTENTIAL_DEPOSIT);
}

fn unused(world: &mut World) {
    world.precompile = 0x804;
    world.gives_plainly("getLoadedEmission(uint16)", &[0, 64, 0]);
}
