//! Subnets and their owners: creation, start, early epochs, trims, and mechanisms.

use super::*;
use crate::{
    ledger::{params::TRIM, registration, subnets::Creation},
    query,
};

fn create(hotkey: &str) -> Call {
    Call::RegisterNetwork { hotkey: account(hotkey) }
}

#[test]
fn both_rates_of_liquid_alpha_are_set_together() {
    let set = |low, high| Call::SetAlphaValues { netuid: 1, low, high };
    let enabled: fn(&mut Overlay<'_>) =
        |state| with_params(state, |params| params.liquid_alpha_enabled = true);
    check_errors(
        50,
        vec![
            ("not the owner", |_| {}, "//Eve", set(2_000, 3_000), CallError::BadOrigin),
            ("liquid alpha is off", |_| {}, "//Alice", set(2_000, 3_000), CallError::LiquidAlphaDisabled),
            ("alpha_high is too small", enabled, "//Alice", set(0, 87), CallError::AlphaHighTooLow),
            ("alpha_low is too small", enabled, "//Alice", set(87, 3_000), CallError::AlphaLowOutOfRange),
            ("alpha_low > alpha_high", enabled, "//Alice", set(3_001, 3_000), CallError::AlphaLowOutOfRange),
        ],
    );
    let base = dev_state();
    let mut state = Overlay::new(&base);
    enabled(&mut state);
    call(&mut state, 50, "//Alice", &set(2_000, 3_000)).expect("works");
    let params = params::subnet(&state, 1);
    assert_eq!((params.alpha_low, params.alpha_high), (2_000, 3_000));
}

#[test]
fn errors_of_creating() {
    let system = Call::RegisterNetwork { hotkey: accounts::subnet_account(3) };
    check_errors(
        10,
        vec![
            ("somebody else's hotkey", |_| {}, "//nobody", create("//m1"), CallError::NonAssociatedColdKey),
            ("a subnet's account", |_| {}, "//nobody", system, CallError::CannotUseSystemAccount),
            (
                "too soon after the previous creation",
                |state| {
                    with_network(state, |network| network.network_rate_limit = 7);
                    subnets::set_creation(state, &Creation { last_block: 4, last_lock: Tao::whole(1) });
                },
                "//nobody",
                create("//new"),
                CallError::NetworkTxRateLimitExceeded,
            ),
            (
                "too many subnets",
                |state| with_network(state, |network| network.subnet_limit = 1),
                "//nobody",
                create("//new"),
                CallError::SubnetLimitReached,
            ),
            ("no money", |_| {}, "//nobody", create("//new"), CallError::CannotAffordLockCost),
        ],
    );
}

#[test]
fn errors_of_starting() {
    let start = |netuid| Call::StartCall { netuid };
    check_errors(
        10,
        vec![
            ("no such subnet", |_| {}, "//Alice", start(9), CallError::SubnetNotExists),
            ("not the owner", |_| {}, "//Bob", start(1), CallError::BadOrigin),
            ("already started", |_| {}, "//Alice", start(1), CallError::FirstEmissionBlockNumberAlreadySet),
            (
                "being dissolved",
                |state| {
                    subnets::update(state, 1, |subnet| subnet.first_emission_block = None);
                    subnets::put_dissolution(state, 1, &subnets::Dissolution::default());
                },
                "//Alice",
                start(1),
                CallError::SubnetNotExists,
            ),
            (
                "too young",
                |state| {
                    subnets::update(state, 1, |subnet| subnet.first_emission_block = None);
                    with_network(state, |network| network.start_call_delay = 11);
                },
                "//Alice",
                start(1),
                CallError::StartCallNotReady,
            ),
        ],
    );
}

#[test]
fn a_subnet_from_its_lock_to_its_first_stake() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let cost = query::network(&state, 9).lock_cost;
    assert_eq!(cost, Tao::whole(100));
    let before = accounts::balance(&state, &account("//Eve"));
    let events = call(&mut state, 10, "//Eve", &create("//new")).expect("works");
    assert_eq!(events, [price_paid("//Eve", "100"), Event::NetworkAdded { netuid: 2, mechanism: 1 }]);
    assert_eq!(accounts::balance(&state, &account("//Eve")), before.saturating_sub(cost));
    assert_eq!(neurons::uid(&state, 2, &account("//new")), Some(0));
    let info = query::subnet(&state, 2).expect("the new subnet");
    assert_eq!((info.owner, info.owner_hotkey), (Some(account("//Eve")), Some(account("//new"))));
    // The pool starts with the lock cost as its TAO. Its price is the median price of all subnets.
    assert_eq!((info.pool.tao, info.pool.price.rao), (cost, 1_250_000_000));
    assert_eq!((info.burn, info.started, info.symbol.as_str()), (Tao::whole(1), false, "β"));
    // The creation has doubled the lock cost, which then falls over time.
    assert_eq!(query::network(&state, 9).lock_cost, Tao::whole(200));
    assert_eq!(query::network(&state, 509).lock_cost, Tao::whole(150));

    let stake = Call::AddStake { hotkey: account("//new"), netuid: 2, amount: Tao::whole(1) };
    assert_eq!(call(&mut state, 10, "//Eve", &stake), Err(CallError::SubtokenDisabled));
    let events = call(&mut state, 11, "//Eve", &Call::StartCall { netuid: 2 }).expect("works");
    assert_eq!(events, [Event::FirstEmissionBlockNumberSet { netuid: 2, block: 12 }]);
    call(&mut state, 11, "//Eve", &stake).expect("works");
    assert!(stakes::hotkey_total(&state, 2, &account("//new")).units() > 0);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_new_subnet_starts_with_the_defaults_of_the_network() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 10, "//Eve", &create("//new")).expect("works");
    assert_eq!(params::subnet(&state, 2), params::new_subnet(&state));
    // A subnet's epochs are offset by its netuid, so that the epochs of different subnets fall in different blocks.
    assert_eq!(subnets::state_of(&state, 2).expect("subnet 2").clock.last_epoch_block, 8);
}

#[test]
fn a_pool_starts_with_no_more_than_its_creator_can_pay() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (poor, cost) = (account("//poor"), query::network(&state, 9).lock_cost);
    let deposit = accounts::EXISTENTIAL_DEPOSIT;
    let give = |amount| Call::Transfer { to: poor, amount };
    call(&mut state, 9, "//Eve", &give(cost.saturating_add(deposit).saturating_sub(Tao::new(1))))
        .expect("works");
    assert_eq!(call(&mut state, 10, "//poor", &create("//new")), Err(CallError::CannotAffordLockCost));
    accounts::deposit(&mut state, &poor, Tao::new(1)).expect("it exists");
    call(&mut state, 10, "//poor", &create("//new")).expect("works");
    assert_eq!(accounts::balance(&state, &poor), deposit);
    assert_eq!(accounts::balance(&state, &accounts::subnet_account(2)), cost);
}

#[test]
fn the_owner_hotkey_of_a_subnet_must_belong_to_the_owner() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let name = |hotkey| Call::SetOwnerHotkey { netuid: 1, hotkey: account(hotkey) };
    // An owner hotkey gets no incentive. If the owner could name any hotkey, it could take away the incentive of a
    // competitor's miner.
    let refused = call(&mut state, 60_000, "//Alice", &name("//m2"));
    assert_eq!(refused, Err(CallError::NonAssociatedColdKey));
    call(&mut state, 60_000, "//Alice", &name("//new")).expect("the hotkey is unowned");
    assert_eq!(stakes::owner(&state, &account("//new")), Some(account("//Alice")));
    assert_eq!(subnets::subnet(&state, 1).and_then(|subnet| subnet.owner_hotkey), Some(account("//new")));
}

#[test]
fn the_price_of_a_subnet_is_at_most_the_signed_one() {
    let mut chain = chain();
    chain.produce(Vec::new());
    let order = |chain: &MemoryChain, signer, hotkey| {
        let body = Body { valid_from: chain.head.height, ..body(chain, signer, create(hotkey)) };
        Transaction::sign(&key(signer), body)
    };
    let both = vec![order(&chain, "//Eve", "//a"), order(&chain, "//Ferdie", "//b")];
    let (_, outcome) = chain.produce(both);
    let mut results: Vec<_> = outcome.receipts.iter().map(|receipt| receipt.result).collect();
    results.sort_unstable();
    assert_eq!(results, [Ok(()), Err(CallError::LockCostHasRisen)]);
    let again = order(&chain, "//Ferdie", "//b");
    let (_, outcome) = chain.produce(vec![again]);
    assert_eq!(outcome.receipts[0].result, Ok(()), "this call was signed at the current price");
}

const TRIGGER: Call = Call::TriggerEpoch { netuid: 1 };

fn clock(state: &mut Overlay<'_>, last_epoch_block: u64, pending_epoch_at: u64) {
    subnets::update(state, 1, |subnet| {
        subnet.clock.last_epoch_block = last_epoch_block;
        subnet.clock.pending_epoch_at = pending_epoch_at;
    });
    with_network(state, |network| network.admin_freeze_window = 10);
}

#[test]
fn errors_of_triggering() {
    check_errors(
        50,
        vec![
            (
                "no such subnet",
                |_| {},
                "//Alice",
                Call::TriggerEpoch { netuid: 9 },
                CallError::SubnetDoesNotExist,
            ),
            ("not the owner", |_| {}, "//Bob", TRIGGER, CallError::BadOrigin),
            (
                "commit-reveal is enabled",
                |state| {
                    clock(state, 45, 51);
                    with_params(state, |params| params.commit_reveal_enabled = true);
                },
                "//Alice",
                TRIGGER,
                CallError::DynamicTempoBlockedByCommitReveal,
            ),
            (
                "an epoch is already pending",
                |state| clock(state, 31, 51),
                "//Alice",
                TRIGGER,
                CallError::EpochTriggerAlreadyPending,
            ),
            (
                "the regular epoch is too near",
                |state| clock(state, 39, 0),
                "//Alice",
                TRIGGER,
                CallError::AutoEpochAlreadyImminent,
            ),
            (
                "too often",
                |state| {
                    clock(state, 30, 0);
                    with_network(state, |network| network.owner_hyperparam_rate_limit = 2);
                    call(state, 40, "//Alice", &TRIGGER).expect("works");
                    clock(state, 45, 0);
                },
                "//Alice",
                TRIGGER,
                CallError::TxRateLimitExceeded,
            ),
        ],
    );
}

#[test]
fn a_triggered_epoch_runs_one_freeze_window_later() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    clock(&mut state, 40, 0);
    let expected = Event::EpochTriggered { netuid: 1, by: account("//Alice"), fires_at: 60 };
    assert_eq!(call(&mut state, 50, "//Alice", &TRIGGER), Ok(vec![expected]));
    assert_eq!(subnets::state_of(&state, 1).map(|subnet| subnet.clock.pending_epoch_at), Some(60));
}

#[test]
fn a_triggered_epoch_runs_and_restarts_the_cycle() {
    let mut chain = chain();
    let trigger = signed(&chain, "//Alice", TRIGGER);
    let mut runs = |height: u64| {
        let calls = if height == 3 { vec![trigger.clone()] } else { Vec::new() };
        let (_, outcome) = chain.produce(calls);
        outcome.events.iter().any(|event| matches!(event, Event::EpochRan { .. }))
    };
    let ran: Vec<u64> = (1..=25).filter(|&height| runs(height)).collect();
    // A dev network has no freeze window, so the epoch runs in the next block. The next regular epoch follows 20 blocks
    // later.
    assert_eq!(ran, [4, 24]);
}

fn trim(max_n: u16) -> Call {
    Call::TrimSubnet { netuid: 1, max_n }
}

/// Ends the immunity period of all neurons. Only the owner's hotkey stays protected from trimming.
fn exposed(state: &mut Overlay<'_>) {
    with_params(state, |params| (params.min_allowed_uids, params.immunity_period) = (2, 0));
}

#[test]
fn errors_of_trimming() {
    check_errors(
        50,
        vec![
            (
                "no such subnet",
                |_| {},
                "//Alice",
                Call::TrimSubnet { netuid: 9, max_n: 4 },
                CallError::SubnetNotExists,
            ),
            ("not the owner", |_| {}, "//Eve", trim(4), CallError::BadOrigin),
            (
                "too soon",
                |state| {
                    params::set_owner_clock(state, 1, TRIM, 4);
                    let mut subnet = subnets::subnet(state, 1).expect("subnet 1");
                    subnet.owner = Some(account("//Eve"));
                    subnets::put_subnet(state, 1, &subnet);
                },
                "//Eve",
                trim(4),
                CallError::TxRateLimitExceeded,
            ),
            (
                "before an epoch",
                |state| subnets::update(state, 1, |subnet| subnet.clock.pending_epoch_at = 51),
                "//Alice",
                trim(4),
                CallError::AdminActionProhibitedDuringWeightsWindow,
            ),
            ("below the minimum", exposed, "//Alice", trim(1), CallError::InvalidValue),
            ("above the maximum", exposed, "//Alice", trim(257), CallError::InvalidValue),
            (
                "too many immune neurons",
                |state| {
                    exposed(state);
                    with_params(state, |params| params.immunity_period = 100);
                },
                "//Alice",
                trim(7),
                CallError::TrimmingWouldExceedMaxImmunePercentage,
            ),
        ],
    );
}

#[test]
fn a_trim_removes_the_lowest_earners_and_renumbers_the_others() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    exposed(&mut state);
    // UIDs 0 to 7 are //val-a, //val-b, //val-c, and //m1 to //m5. The owner hotkey, //val-a, is never removed, even
    // though it earns nothing.
    let emission = [0, 5, 0, 9, 0, 7, 0, 1];
    epochs::set_emission(&mut state, 1, &emission.to_vec());
    epochs::set_weights(&mut state, 1, 1, &vec![(3, 30), (4, 40), (5, 50)]);
    epochs::set_weights(&mut state, 1, 2, &vec![(3, 1)]);
    let before = neurons::neurons(&state, 1);
    call(&mut state, 50, "//Alice", &trim(4)).expect("works");
    let kept: Vec<neurons::Neuron> = [0, 1, 3, 5].map(|uid: usize| before[uid]).to_vec();
    assert_eq!(neurons::neurons(&state, 1), kept);
    assert_eq!(epochs::emission(&state, 1), [0, 5, 9, 7]);
    assert_eq!(epochs::weights(&state, 1, 1), [(2, 30), (3, 50)]);
    assert_eq!(epochs::weights(&state, 1, 2), []);
    assert_eq!(params::subnet(&state, 1).max_allowed_uids, 4);
    assert_eq!(violations(&state), []);
}

#[test]
fn among_equals_the_highest_uids_go_first() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    exposed(&mut state);
    call(&mut state, 50, "//Alice", &trim(6)).expect("works");
    let uris = ["//val-a", "//val-b", "//val-c", "//m1", "//m2", "//m3"];
    let hotkeys: Vec<_> = neurons::neurons(&state, 1).iter().map(|neuron| neuron.hotkey).collect();
    assert_eq!(hotkeys, uris.map(account));
}

#[test]
fn a_trim_above_the_neuron_count_changes_only_the_limit() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    exposed(&mut state);
    call(&mut state, 50, "//Alice", &trim(8)).expect("works");
    assert_eq!((neurons::count(&state, 1), params::subnet(&state, 1).max_allowed_uids), (8, 8));
}

fn split(netuid: u16, parts: &[u16]) -> Call {
    Call::SetMechanismSplit { netuid, split: Some(parts.to_vec()) }
}

fn count(value: i128) -> Call {
    set("mechanism_count", value)
}

fn set(name: &str, value: i128) -> Call {
    Call::SetParam { netuid: Some(1), param: Param::by_name(name).expect("a parameter").id, value }
}

/// A subnet with two mechanisms of 128 slots.
fn two(state: &mut Overlay<'_>) {
    call(state, 1, "//Alice", &set("max_allowed_uids", 128)).expect("works");
    call(state, 1, "//Alice", &count(2)).expect("works");
    assert_eq!(violations(state), []);
}

fn score(mechanism: u8, uids: &[u16], values: &[u16]) -> Call {
    Call::SetMechanismWeights {
        netuid: 1,
        mechanism,
        uids: uids.to_vec(),
        values: values.to_vec(),
        version_key: 0,
    }
}

#[test]
fn errors_of_mechanisms() {
    check_errors(
        50,
        vec![
            ("a split on root", |_| {}, "//Alice", split(ROOT, &[65_535]), CallError::MechanismDoesNotExist),
            ("no such subnet", |_| {}, "//Alice", split(9, &[65_535]), CallError::MechanismDoesNotExist),
            ("not the owner", |_| {}, "//Bob", split(1, &[65_535]), CallError::BadOrigin),
            (
                "frozen",
                |state| with_network(state, |network| network.admin_freeze_window = 1_000),
                "//Alice",
                split(1, &[65_535]),
                CallError::AdminActionProhibitedDuringWeightsWindow,
            ),
            ("no parts", two, "//Alice", split(1, &[]), CallError::InvalidValue),
            ("too many parts", two, "//Alice", split(1, &[65_535, 0, 0]), CallError::InvalidValue),
            ("a wrong sum", two, "//Alice", split(1, &[65_535, 1]), CallError::InvalidValue),
            ("zero mechanisms", |_| {}, "//Alice", count(0), CallError::InvalidValue),
            ("more than the network allows", two, "//Alice", count(3), CallError::InvalidValue),
            ("too many slots", |_| {}, "//Alice", count(2), CallError::TooManyUIDsPerMechanism),
            (
                "too many slots",
                two,
                "//Alice",
                set("max_allowed_uids", 129),
                CallError::TooManyUIDsPerMechanism,
            ),
            ("no such mechanism", two, "//val-b", score(2, &[3], &[1]), CallError::MechanismDoesNotExist),
        ],
    );
}

#[test]
fn each_mechanism_has_its_own_weights_and_last_update() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    two(&mut state);
    with_params(&mut state, |params| params.weights_set_rate_limit = 10);
    let events = call(&mut state, 50, "//val-b", &score(1, &[3, 4], &[1, 3])).expect("works");
    assert_eq!(events, [Event::WeightsSet { netuid: 1, mechanism: 1, uid: 1 }]);
    call(&mut state, 51, "//val-b", &score(0, &[5], &[1])).expect("rate limits are per mechanism");
    assert_eq!(epochs::weights(&state, 4_097, 1), [(3, 21_845), (4, 65_535)]);
    assert_eq!(epochs::weights(&state, 1, 1), [(5, 65_535)]);
    assert_eq!((epochs::last_update(&state, 1)[1], epochs::last_update(&state, 4_097)[1]), (51, 50));
    assert_eq!(call(&mut state, 59, "//val-b", &score(1, &[3], &[1])), Err(CallError::SettingWeightsTooFast));
}

#[test]
fn the_epoch_pays_the_mechanisms_by_their_parts() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    two(&mut state);
    for validator in ["//val-a", "//val-b", "//val-c"] {
        call(&mut state, 5, validator, &score(0, &[3], &[1])).expect("works");
        call(&mut state, 5, validator, &score(1, &[4], &[1])).expect("works");
    }
    call(&mut state, 5, "//Alice", &split(1, &[16_384, 49_151])).expect("works");
    let earned = epochs::run(&mut state, 1, 20, Alpha::new(65_535_000));
    let incentive: Vec<u64> = earned.iter().map(|earned| earned.incentive.units()).collect();
    // Miners get half of each mechanism's emission, rounded down.
    assert!((8_191_990..=8_192_000).contains(&incentive[3]), "{incentive:?}");
    assert!((24_575_490..=24_575_500).contains(&incentive[4]), "{incentive:?}");
    assert_eq!(epochs::incentive(&state, 1)[3..5], [65_535, 0]);
    assert_eq!(epochs::incentive(&state, 4_097)[3..5], [0, 65_535]);
    assert!(!epochs::bonds(&state, 1, 1).is_empty() && !epochs::bonds(&state, 4_097, 1).is_empty());
}

#[test]
fn a_dropped_mechanism_leaves_nothing_behind() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let before = {
        let mut state = Overlay::new(&base);
        with_params(&mut state, |params| params.max_allowed_uids = 128);
        state.into_changes()
    };
    two(&mut state);
    call(&mut state, 5, "//Alice", &split(1, &[0, 65_535])).expect("works");
    call(&mut state, 5, "//val-b", &score(1, &[3], &[1])).expect("works");
    with_params(&mut state, |params| params.commit_reveal_enabled = true);
    let commit = Call::CommitWeights { netuid: 1, mechanism: 1, hash: crate::Hash::ZERO };
    call(&mut state, 5, "//val-b", &commit).expect("works");
    assert_eq!(commits::by_hash(&state, 4_097, &account("//val-b")).len(), 1);
    with_params(&mut state, |params| params.commit_reveal_enabled = false);
    call(&mut state, 6, "//Alice", &count(1)).expect("works");
    assert_eq!(violations(&state), []);
    assert_eq!(state.into_changes(), before);
}

#[test]
fn a_new_neuron_starts_without_weights_in_every_mechanism() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    two(&mut state);
    call(&mut state, 5, "//val-b", &score(1, &[3, 4], &[1, 1])).expect("works");
    call(&mut state, 5, "//m1", &score(1, &[3], &[1])).expect("works");
    registration::replace(&mut state, 1, 3, &account("//new"), 9);
    assert_eq!(epochs::weights(&state, 4_097, 1), [(3, 0), (4, 65_535)]);
    assert!(epochs::weights(&state, 4_097, 3).is_empty());
    assert_eq!(epochs::last_update(&state, 4_097)[3], 9);
    registration::append(&mut state, 1, &account("//newer"), 10);
    assert_eq!(epochs::last_update(&state, 4_097)[8], 10);
}
