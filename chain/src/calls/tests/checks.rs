//! The checks of setters, registrations and addresses, beside those of revision 1. The corrected results are read from
//! subtensor's source (compared.md).

use super::*;
use crate::{
    call::{AxonInfo, PrometheusInfo, ProxyType},
    ethereum::Address,
    extrinsic::SPEC_VERSION,
    params::{
        revisions::{Revision, RuntimeName},
        runtimes::Runtime,
    },
    query,
    testing::{change, extrinsic},
};
use CallError::*;
use parity_scale_codec::Encode;

const SUDO: &str = "//Alice";
const OWNER: &str = "//Charlie";

/// The owner has subnet 1, with 8 neurons and a tempo of 20, and root.
fn network(runtime: &Runtime, revision: Revision) -> MemoryChain {
    let genesis = dev_genesis().with_runtime(runtime).with_revision(revision);
    let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
    for netuid in [ROOT, 1] {
        prepare(&mut chain, SUDO, &Call::DevSetSubnetOwner { netuid, owner: account(OWNER) });
    }
    chain
}

#[track_caller]
fn prepare(chain: &mut MemoryChain, signer: &str, step: &Call) {
    change(chain, |state| assert_eq!(call(state, 1, signer, step).map(drop), Ok(()), "{step:?}"));
}

/// Reads `name=value`, or `name=value@netuid` for another subnet than 1.
pub(super) fn setting(text: &str) -> (Option<u16>, ParamId, i128) {
    let (text, netuid) = text.split_once('@').unwrap_or((text, "1"));
    let (name, value) = text.split_once('=').expect(text);
    let param = Param::by_name(name).expect(name);
    let netuid = (param.scope != Scope::Network).then(|| netuid.parse().expect(netuid));
    (netuid, param.id, value.parse().expect(value))
}

fn set(text: &str) -> Call {
    let (netuid, param, value) = setting(text);
    Call::SetParam { netuid, param, value }
}

fn given(chain: &mut MemoryChain, settings: &str) {
    for (netuid, param, value) in settings.split_whitespace().map(setting) {
        prepare(chain, SUDO, &Call::DevSetParam { netuid, param, value });
    }
}

fn result(chain: &MemoryChain, signer: &str, tried: &Call) -> &'static str {
    call(&mut Overlay::new(&chain.state), 2, signer, tried).map_or_else(CallError::name, |_| "ok")
}

/// Runtimes | settings before | signer | setting | result under revision 1, which lacks runtime 608 | result now.
const SETTERS: &str = "
    425 495 608 | | owner | max_allowed_uids=63 | InvalidValue | MaxAllowedUidsLessThanMinAllowedUids
    425 495 608 | | owner | max_allowed_uids=0 | ValueNotInBounds | MaxAllowedUidsLessThanMinAllowedUids
    425 495 608 | | owner | max_allowed_uids=64 | ok | ok
    425 495 608 | min_allowed_uids=2 | owner | max_allowed_uids=7 | InvalidValue | MaxAllowedUIdsLessThanCurrentUIds
    425 495 608 | min_allowed_uids=2 | owner | max_allowed_uids=8 | ok | ok
    425 495 608 | | sudo | max_allowed_uids=256 | ok | ok
    425 495 608 | | sudo | max_allowed_uids=257 | ValueNotInBounds | MaxAllowedUidsGreaterThanDefaultMaxAllowedUids
    495 608 | epoch_consensus=1 mechanism_count=2 | owner | max_allowed_uids=2500 | ok | ok
    425 | max_allowed_uids=128 mechanism_count=2 | owner | max_allowed_uids=129 | InvalidValue | TooManyUIDsPerMechanism
    425 495 608 | max_allowed_uids=128 | owner | mechanism_count=2 | ok | ok
    425 495 608 | | owner | mechanism_count=2 | InvalidValue | TooManyUIDsPerMechanism
    425 495 608 | | owner | mechanism_count=3 | InvalidValue | InvalidValue
    425 495 608 | | owner | mechanism_count=0 | InvalidValue | InvalidValue
    425 495 608 | | sudo | min_allowed_uids=256 | InvalidValue | MinAllowedUidsGreaterThanMaxAllowedUids
    425 495 608 | | sudo | min_allowed_uids=8 | InvalidValue | MinAllowedUidsGreaterThanCurrentUids
    425 495 608 | | sudo | min_allowed_uids=7 | ok | ok
    425 495 608 | | sudo | max_allowed_validators=257 | ValueNotInBounds | MaxValidatorsLargerThanMaxUIds
    425 495 608 | | sudo | max_allowed_validators=256 | ok | ok
    425 495 608 | max_allowed_uids=64 | sudo | max_allowed_validators=65 | InvalidValue | MaxValidatorsLargerThanMaxUIds
    495 608 | epoch_consensus=1 | sudo | max_allowed_validators=2 | ok | InvalidValue
    495 608 | epoch_consensus=1 | sudo | max_allowed_validators=1 | ok | ok
    425 495 608 | | owner | bonds_moving_average=975001 | ValueNotInBounds | BondsMovingAverageMaxReached
    425 495 608 | | owner | bonds_moving_average=975000 | ok | ok
    425 495 608 | | sudo | bonds_moving_average=975001 | ok | ok
    425 495 608 | | owner | alpha_sigmoid_steepness=-1 | ValueNotInBounds | NegativeSigmoidSteepness
    425 495 608 | | owner | alpha_sigmoid_steepness=0 | ok | ok
    425 495 608 | | sudo | alpha_sigmoid_steepness=-1 | ok | ok
    425 495 608 | | owner | alpha_low=2000 | InvalidValue | LiquidAlphaDisabled
    425 495 608 | | owner | alpha_high=60000 | InvalidValue | LiquidAlphaDisabled
    425 495 608 | liquid_alpha_enabled=1 | owner | alpha_high=2000 | InvalidValue | AlphaLowOutOfRange
    425 495 608 | liquid_alpha_enabled=1 | owner | alpha_low=60000 | InvalidValue | AlphaLowOutOfRange
    425 495 608 | liquid_alpha_enabled=1 | owner | alpha_high=1637 | ValueNotInBounds | AlphaHighTooLow
    425 | liquid_alpha_enabled=1 alpha_low=1638 | owner | alpha_high=1638 | ok | ok
    425 | liquid_alpha_enabled=1 | owner | alpha_high=45875 | ok | ok
    425 | liquid_alpha_enabled=1 | owner | alpha_high=45874 | InvalidValue | AlphaLowOutOfRange
    425 | liquid_alpha_enabled=1 | owner | alpha_low=58982 | ok | ok
    425 | liquid_alpha_enabled=1 | owner | alpha_low=58983 | InvalidValue | AlphaLowOutOfRange
    425 | liquid_alpha_enabled=1 | owner | alpha_low=1638 | ok | ok
    425 | liquid_alpha_enabled=1 | owner | alpha_low=1637 | ValueNotInBounds | AlphaLowOutOfRange
    425 495 608 | | sudo | activity_cutoff=359 | ValueNotInBounds | ActivityCutoffTooLow
    425 495 608 | | owner | activity_cutoff=360 | ok | ok
    425 495 608 | | owner | reveal_period=101 | ValueNotInBounds | RevealPeriodTooLarge
    425 495 608 | | owner | reveal_period=100 | ok | ok
    425 495 608 | | owner | reveal_period=1 | ok | ok
    425 495 608 | | owner | reveal_period=0 | ValueNotInBounds | RevealPeriodTooSmall
    425 495 608 | admin_freeze_window=20 | owner | reveal_period=0 | frozen | frozen
    425 495 608 | | owner | max_burn=18446744073709551615 | ValueNotInBounds | ok
    425 495 608 | | owner | max_burn=100000000 | ValueNotInBounds | ValueNotInBounds
    425 495 608 | | owner | max_burn=100000001 | ok | ok
    425 495 608 | max_burn=200000000 | owner | min_burn=199999999 | ok | ok
    425 495 608 | max_burn=200000000 | owner | min_burn=200000000 | ValueNotInBounds | ValueNotInBounds
    425 495 608 | childkey_take_min=5 | owner | min_childkey_take=4 | InvalidValue | InvalidValue
    425 495 608 | childkey_take_min=5 | owner | min_childkey_take=5 | ok | ok
    425 495 608 | childkey_take_min=5 | owner | min_childkey_take=11796 | ok | ok
    425 495 608 | childkey_take_min=5 | owner | min_childkey_take=11797 | InvalidValue | InvalidValue
    425 495 608 | admin_freeze_window=20 | sudo | adjustment_interval=5 | frozen | ok
    425 | | owner | min_difficulty=1000 | BadOrigin | BadOrigin
    495 608 | | owner | min_difficulty=1000 | BadOrigin | ok
    495 608 | | owner | difficulty=0 | BadOrigin | ok
    495 608 | admin_freeze_window=20 | owner | difficulty=5 | BadOrigin | frozen
    495 608 | | owner | difficulty=5@0 | BadOrigin | NotPermittedOnRootSubnet
    495 608 | | sudo | difficulty=5@0 | ok | ok
    425 | admin_freeze_window=20 | sudo | registration_allowed=0 | ok | ok
    495 608 | pow_registration_allowed=1 admin_freeze_window=20 | sudo | registration_allowed=0 | ok | frozen
    495 608 | pow_registration_allowed=1 admin_freeze_window=20 | owner | registration_allowed=0 | frozen | frozen
    425 | | owner | pow_registration_allowed=1 | NeedsNewerRuntime | POWRegistrationDisabled
    425 495 608 | | sudo | burn_half_life=0@0 | InvalidValue | NotPermittedOnRootSubnet
    425 495 608 | | owner | emission_enabled=1@0 | InvalidValue | BadOrigin
    495 608 | | sudo | epoch_consensus=1@0 | InvalidValue | InvalidValue
    425 495 608 | | owner | rho=1@9 | SubnetDoesNotExist | BadOrigin
    425 495 608 | | sudo | rho=1@9 | SubnetDoesNotExist | SubnetDoesNotExist
    425 495 608 | | sudo | mechanism_count=1@9 | SubnetDoesNotExist | MechanismDoesNotExist
    495 608 | | sudo | owner_cut_enabled=1@9 | Deprecated | Deprecated
    495 608 | | sudo | owner_cut_enabled=1 | Deprecated | Deprecated
    425 495 608 | | sudo | fee_rate=1@9 | SubnetDoesNotExist | MechanismDoesNotExist
    495 608 | | sudo | epoch_consensus=1@9 | SubnetDoesNotExist | SubnetNotExists
    425 | | sudo | tempo=1@9 | SubnetDoesNotExist | SubnetDoesNotExist
    495 608 | | sudo | tempo=1@9 | SubnetDoesNotExist | SubnetNotExists";

#[test]
fn setters() {
    let mut networks = Vec::new();
    for runtime in Runtime::ALL {
        for revision in [Revision::FIRST, Revision::LATEST].into_iter().filter(|one| runtime.runs_under(*one))
        {
            networks.push((runtime.number.to_string(), revision, network(runtime, revision)));
        }
    }

    for row in SETTERS.lines().skip(1) {
        let row = row.replace("frozen", AdminActionProhibitedDuringWeightsWindow.name());
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        let [runtimes, before, signer, tried, old, new] = cells[..] else { panic!("{row}") };
        for (runtime, revision, chain) in networks.iter().filter(|(runtime, ..)| runtimes.contains(runtime)) {
            let mut chain = chain.clone();
            given(&mut chain, before);

            let found = result(&chain, if signer == "sudo" { SUDO } else { OWNER }, &set(tried));
            let expected = if *revision == Revision::FIRST { old } else { new };
            assert_eq!(found, expected, "runtime {runtime}, revision {revision}: {row}");
        }
    }
}

#[test]
fn each_difficulty_has_its_own_rate_limit_and_is_listed_as_the_owners() {
    let mut chain = network(Runtime::LATEST, Revision::LATEST);
    given(&mut chain, "owner_hyperparam_rate_limit=2");
    for name in ["difficulty", "min_difficulty"] {
        let lower = set(&format!("{name}=5"));
        prepare(&mut chain, OWNER, &lower);
        assert_eq!(result(&chain, OWNER, &lower), "TxRateLimitExceeded");
        let listed = query::parameters(&chain.state, Some(1)).expect("subnet 1");
        assert!(listed.iter().any(|one| one.name == name && one.who == "owner" && one.rate_limited));
    }
}

/// Checks a call's result under revision 1, and now under runtime 425 and under the newest one.
#[track_caller]
fn compare(setup: fn(&mut MemoryChain), signer: &str, tried: Call, expected: &str) {
    let rules = [
        (Runtime::up_to(495), Revision::FIRST),
        (Runtime::FIRST, Revision::LATEST),
        (Runtime::LATEST, Revision::LATEST),
    ];
    let results = rules.map(|(runtime, revision)| {
        let mut chain = network(runtime, revision);
        setup(&mut chain);
        result(&chain, signer, &tried)
    });
    assert_eq!(results.join(" "), expected);
}

#[test]
fn calls_of_owners() {
    let young = |chain: &mut MemoryChain| {
        given(chain, "start_call_delay=5");
        prepare(chain, OWNER, &Call::RegisterNetwork { hotkey: account("//new") });
    };
    let too_early = "NeedWaitingMoreBlocksToStarCall NeedWaitingMoreBlocksToStarCall StartCallNotReady";
    compare(young, OWNER, Call::StartCall { netuid: 2 }, too_early);
    let two = |chain: &mut MemoryChain| given(chain, "max_allowed_uids=128 mechanism_count=2");
    let split = |parts: &[u16]| Call::SetMechanismSplit { netuid: 1, split: Some(parts.to_vec()) };
    compare(two, OWNER, split(&[65_535]), "ok ok InvalidValue");
    compare(two, OWNER, split(&[65_535, 0]), "ok ok ok");
    let trim = Call::TrimSubnet { netuid: 9, max_n: 64 };
    compare(|_| {}, OWNER, trim.clone(), "SubnetDoesNotExist BadOrigin BadOrigin");
    compare(|_| {}, SUDO, trim, "SubnetDoesNotExist SubnetNotExists SubnetNotExists");
    let move_owner = Call::SetOwnerHotkey { netuid: 9, hotkey: account("//new") };
    compare(|_| {}, SUDO, move_owner, "SubnetDoesNotExist SubnetNotExists SubnetNotExists");
    let shares = Call::SetMechanismSplit { netuid: 9, split: None };
    compare(|_| {}, SUDO, shares, "SubnetDoesNotExist MechanismDoesNotExist MechanismDoesNotExist");
    let parts = Call::SetEmissionSplit { netuid: 9, slots: Vec::new() };
    compare(|_| {}, SUDO, parts, "SubnetDoesNotExist NeedsNewerRuntime SubnetNotExists");
    let identity = Box::new(SubnetIdentity { subnet_name: "x".repeat(257), ..SubnetIdentity::default() });
    let rename = Call::SetSubnetIdentity { netuid: 9, identity: identity.clone() };
    compare(|_| {}, OWNER, rename, "NotSubnetOwner NotSubnetOwner SubnetNotExists");
    let create = Call::RegisterNetworkWithIdentity { hotkey: account("//new"), identity: Some(identity) };
    compare(|_| {}, "//poor", create, "CannotAffordLockCost CannotAffordLockCost InvalidIdentity");
}

#[test]
fn registrations() {
    let hotkey = account("//new");
    let burned = || Call::BurnedRegister { netuid: 1, hotkey };
    let free = |chain: &mut MemoryChain| {
        change(chain, |state| subnets::update(state, 1, |one| one.burn = Tao::ZERO));
    };
    compare(free, "//Bob", burned(), "ok ok ok");
    let mut old = network(Runtime::FIRST, Revision::FIRST);
    free(&mut old);
    assert_eq!(result(&old, "//Bob", &burned()), "InsufficientBalance");
    let just_the_price = |chain: &mut MemoryChain| {
        let price = subnets::state_of(&chain.state, 1).expect("subnet 1").burn;
        prepare(chain, SUDO, &pay("//poor", price.units()));
        prepare(chain, SUDO, &Call::TryAssociateHotkey { hotkey: account("//taken") });
    };
    let taken = Call::BurnedRegister { netuid: 1, hotkey: account("//taken") };
    compare(
        just_the_price,
        "//poor",
        taken,
        "NonAssociatedColdKey NonAssociatedColdKey NotEnoughBalanceToStake",
    );
    compare(just_the_price, "//poor", burned(), "NotEnoughBalanceToStake ok NotEnoughBalanceToStake");
    let on_root = "RegistrationPriceLimitExceeded RegistrationNotPermittedOnRootSubnet \
                   RegistrationNotPermittedOnRootSubnet";
    compare(|_| {}, "//Bob", Call::RegisterLimit { netuid: ROOT, hotkey, limit: Tao::ZERO }, on_root);
    compare(|_| {}, "//Bob", Call::RootRegister { hotkey: account("//m1") }, "ok ok NonAssociatedColdKey");
    compare(
        |_| {},
        "//poor",
        Call::RootRegister { hotkey },
        "NotEnoughBalanceToStake ok InsufficientTaoBalance",
    );
}

const fn axon(ip: u128, ip_type: u8) -> AxonInfo {
    AxonInfo { version: 1, ip, port: 80, ip_type, protocol: 4 }
}

#[test]
fn addresses() {
    let prometheus = PrometheusInfo { version: 1, ip: 0, port: 80, ip_type: 4 };
    let serve = Call::ServePrometheus { netuid: 1, prometheus };
    compare(|_| {}, "//new", serve, "HotKeyNotRegisteredInNetwork InvalidIpAddress InvalidIpAddress");
    let key =
        Call::AssociateEvmKey { netuid: 1, evm_key: Address([1; 20]), block_number: 1, signature: vec![] };
    compare(
        |_| {},
        "//new",
        key,
        "NonAssociatedColdKey HotKeyNotRegisteredInSubNet HotKeyNotRegisteredInSubNet",
    );
    let mut chain = network(Runtime::LATEST, Revision::LATEST);
    let serves = [axon(0x7f00_0001, 4), axon(1, 6), axon(0x7f00_0002, 4)]
        .map(|axon| Call::ServeAxon { netuid: 1, axon });
    assert_eq!(serves.each_ref().map(|serve| result(&chain, "//m1", serve)), ["ok"; 3]);
    given(&mut chain, "loopback_axons=0");
    assert_eq!(
        serves.map(|serve| result(&chain, "//m1", &serve)),
        ["InvalidIpAddress", "InvalidIpAddress", "ok"]
    );
}

#[test]
fn only_a_corrected_network_has_the_newer_parameters() {
    for text in ["loopback_axons=0", "public_timelocks=1", "wrapped_balances=1"] {
        let (netuid, param, value) = setting(text);
        compare(|_| {}, SUDO, Call::DevSetParam { netuid, param, value }, "InvalidValue ok ok");
    }
}

fn serve_tls(ip: u128, bytes: usize) -> Call {
    Call::ServeAxonTls { netuid: 1, axon: axon(ip, 4), certificate: vec![7; bytes] }
}

/// Checks that a certificate of this length costs no fee, and that afterwards one of 65 bytes is stored.
fn check_is_free(chain: &mut MemoryChain, ip: u128, bytes: usize) {
    let hotkey = account("//m1");
    let (_, outcome) = chain.produce(vec![signed(chain, "//m1", serve_tls(ip, bytes))]);
    assert_eq!((outcome.receipts[0].result, outcome.receipts[0].fee), (Ok(()), Tao::ZERO));
    assert_eq!(neurons::axon(&chain.state, 1, &hotkey).map(|axon| axon.info.ip), Some(ip));
    assert_eq!(neurons::certificate(&chain.state, 1, &hotkey), neurons::Certificate::read(&[7; 65]));
}

/// Checks that a call with a certificate of this length, like every free call, enters a block only if it succeeds.
fn check_must_succeed(chain: &mut MemoryChain, bytes: usize) {
    prepare(chain, SUDO, &pay("//m1", 1_000_000_000));
    prepare(
        chain,
        "//m1",
        &Call::AddProxy { delegate: account("//poor"), proxy_type: ProxyType::Any, delay: 0 },
    );
    let proxied = |ip| Call::Proxy {
        real: account("//m1"),
        force_proxy_type: None,
        call: Inner::new(serve_tls(ip, bytes)).expect("a call"),
    };
    let admitted =
        |call| admit(&chain.state, 4, &signed(chain, "//poor", call)).map_err(|error| error.name());
    assert_eq!(admitted(serve_tls(4, bytes)), Err("HotKeyNotRegisteredInNetwork"));
    assert_eq!([4, u128::MAX].map(proxied).map(admitted), [Ok(()), Err("InvalidIpAddress")]);
}

#[test]
fn a_certificate_is_free_and_has_at_most_65_bytes() {
    let mut chain = network(Runtime::LATEST, Revision::LATEST);
    check_is_free(&mut chain, 1, 65);
    let refusal = admit(&chain.state, 2, &signed(&chain, "//m1", serve_tls(2, 66)));
    assert_eq!(refusal, Err(InvalidTransaction::Call(InvalidValue)));
    check_must_succeed(&mut chain, 65);
}

#[test]
fn runtime_495_ignores_a_certificate_that_is_too_long_for_free() {
    let old = network(Runtime::up_to(495), Revision::FIRST);
    let refusal = admit(&old.state, 1, &signed(&old, "//m1", serve_tls(1, 66)));
    assert_eq!(refusal.map_err(|error| error.name()), Err("CannotPayFee"));

    let mut chain = network(Runtime::up_to(495), Revision::LATEST);
    for (ip, bytes) in [(1, 65), (2, 66), (3, 30_000)] {
        check_is_free(&mut chain, ip, bytes);
    }
    check_must_succeed(&mut chain, 66);
}

#[test]
fn small_nominations_are_cleared_only_if_the_factor_exceeds_the_old_amount() {
    // The nominator's stake is worth 1,250 TAO. A factor stands for twice as many RAO.
    for (revision, factor, stays) in
        [(Revision::FIRST, 1_000, false), (Revision::LATEST, 1_000, true), (Revision::LATEST, 1_001, false)]
    {
        let mut chain = network(RuntimeName::Latest.under(revision), revision);
        given(
            &mut chain,
            &format!(
                "nominator_min_required_stake=500000000000 nominator_min_required_stake={factor}000000000"
            ),
        );
        assert_eq!(!stakes::stake(&chain.state, 1, &account("//val-b"), &account("//Two")).is_zero(), stays);
    }
}

#[test]
fn extrinsics() {
    let register = ([7u8, 6], 1u16, [0u64; 2], vec![0u8; 32], account("//new"), account("//Bob")).encode();
    let rows = [
        (([19u8, 30], 1u16, 20u16).encode(), Err(BadOrigin), Err(TempoOutOfBounds)),
        (([19u8, 89], 1u16, 0u16).encode(), Err(InvalidValue), Err(InvalidAdminValue)),
        (([19u8, 72], 1u16, 11u16).encode(), Err(InvalidValue), Err(InvalidValue)),
        (register, Ok(()), Ok(())),
    ];
    let mut chains = [Revision::FIRST, Revision::LATEST]
        .map(|revision| network(RuntimeName::Latest.under(revision), revision));
    for (bytes, old, new) in rows {
        let send = |chain: &mut MemoryChain| {
            let transaction = extrinsic(chain, OWNER, SPEC_VERSION, &bytes);
            chain.produce(vec![transaction]).1.receipts[0].result
        };
        assert_eq!(chains.each_mut().map(send), [old, new], "{bytes:?}");
    }
    let [_, mut chain] = chains;
    assert_eq!(stakes::owner(&chain.state, &account("//new")), Some(account(OWNER)));
    given(&mut chain, "network_rate_limit=100");
    prepare(&mut chain, OWNER, &Call::RegisterNetwork { hotkey: account("//new") });
    let create = extrinsic(&chain, OWNER, SPEC_VERSION, &([7u8, 59], account("//new")).encode());
    assert_eq!(admit(&chain.state, 100, &create), Err(InvalidTransaction::Call(NetworkTxRateLimitExceeded)));
    assert_eq!(admit(&chain.state, 101, &create), Ok(()));
}
