//! Tests of registering neurons (by burn, by proof of work, and on root), and of publishing addresses and commitments.

use super::*;
use crate::{
    AxonInfo, PrometheusInfo,
    call::{Field, MAX_CERTIFICATE_BYTES},
    ledger::{
        identities::Commitment,
        neurons::Certificate,
        registration::{self, WORK_WINDOW},
    },
    testing::chain_of,
};
use std::assert_matches;
use taonet_subnets::registration::historic::Work;

fn register(netuid: u16, hotkey: &str) -> Call {
    Call::BurnedRegister { netuid, hotkey: account(hotkey) }
}

#[test]
fn errors() {
    let system = Call::BurnedRegister { netuid: 1, hotkey: accounts::subnet_account(1) };
    check_errors(
        1,
        vec![
            (
                "root",
                |_| {},
                "//Eve",
                register(ROOT, "//new"),
                CallError::RegistrationNotPermittedOnRootSubnet,
            ),
            ("no such subnet", |_| {}, "//Eve", register(9, "//new"), CallError::SubnetNotExists),
            (
                "registration is disabled",
                |state| with_params(state, |params| params.registration_allowed = false),
                "//Eve",
                register(1, "//m1"),
                CallError::SubNetRegistrationDisabled,
            ),
            (
                "already registered",
                |_| {},
                "//nobody",
                register(1, "//m1"),
                CallError::HotKeyAlreadyRegisteredInSubNet,
            ),
            ("no money", |_| {}, "//nobody", register(1, "//new"), CallError::NotEnoughBalanceToStake),
            ("a subnet's account", |_| {}, "//Eve", system, CallError::CannotUseSystemAccount),
            (
                "somebody else's hotkey",
                |state| stakes::own(state, &account("//new"), &account("//Two")),
                "//Eve",
                register(1, "//new"),
                CallError::NonAssociatedColdKey,
            ),
            (
                "the subnet is full, and nobody can be replaced",
                |state| {
                    with_params(state, |params| params.max_allowed_uids = 8);
                    // No neuron can be replaced, because the subnet has fewer non-immune neurons than
                    // `min_non_immune_uids`.
                    with_params(state, |params| {
                        (params.immunity_period, params.min_non_immune_uids) = (0, 100);
                    });
                },
                "//Eve",
                register(1, "//new"),
                CallError::NoNeuronIdAvailable,
            ),
        ],
    );
}

#[test]
fn a_registration_costs_the_price_and_raises_it() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (before, balance) =
        (subnets::state_of(&state, 1).expect("subnet 1"), accounts::balance(&state, &account("//Eve")));
    let events = call(&mut state, 5, "//Eve", &register(1, "//new")).expect("works");
    assert_eq!(
        events,
        [price_paid("//Eve", "1"), Event::NeuronRegistered { netuid: 1, uid: 8, hotkey: account("//new") }]
    );
    let after = subnets::state_of(&state, 1).expect("subnet 1");
    assert_eq!(accounts::balance(&state, &account("//Eve")), balance.saturating_sub(before.burn));
    assert_eq!((before.burn, after.burn), (Tao::whole(1), Tao::new(1_260_000_000)));
    // The TAO paid for the slot bought alpha, which was destroyed. That alpha left the pool, but was not added to
    // `alpha_out`.
    assert_eq!(after.alpha_out, before.alpha_out);
    assert!(after.pool.alpha < before.pool.alpha);
    assert_eq!(after.totals.registrations_paid, before.burn);
    assert_eq!(epochs::last_update(&state, 1).last(), Some(&5));
    assert_eq!(stakes::owner(&state, &account("//new")), Some(account("//Eve")));
    assert_eq!(violations(&state), []);
}

#[test]
fn under_425_and_495_a_registration_reports_its_price_last() {
    let registered = Event::NeuronRegistered { netuid: 1, uid: 8, hotkey: account("//new") };
    for runtime in [425, 495] {
        let base = chain_of(runtime).state;
        let mut state = Overlay::new(&base);
        let events = call(&mut state, 5, "//Eve", &register(1, "//new"));
        assert_eq!(events, Ok(vec![registered.clone(), price_paid("//Eve", "1")]), "runtime {runtime}");
        assert_eq!(violations(&state), [], "runtime {runtime}");
    }
}

/// The expected events when `new` replaces `old` at UID 1. The pruning score of `old` is 0.
fn replaced(netuid: u16, old: &str, new: &str) -> [Event; 2] {
    let (uid, score, hotkey) = (1, Alpha::ZERO, account(new));
    let removed =
        Event::NeuronRemoved { netuid, uid, hotkey: account(old), score, replaced_by: Some(hotkey) };
    [removed, Event::NeuronRegistered { netuid, uid, hotkey }]
}

#[test]
fn in_a_full_subnet_the_least_earning_neuron_makes_room() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_params(&mut state, |params| {
        params.max_allowed_uids = 8;
        (params.immunity_period, params.min_non_immune_uids) = (0, 0);
    });
    // All neurons have earned 0, but the owner's validator is never replaced. Among the others, the oldest neuron is
    // replaced first. If their ages are equal too, the lowest UID is replaced.
    epochs::set_weights(&mut state, 1, 2, &vec![(1, 9), (3, 7)]);
    let events = call(&mut state, 5, "//Eve", &register(1, "//new")).expect("works");
    assert_eq!(events[1..], replaced(1, "//val-b", "//new"));
    assert_eq!(neurons::uid(&state, 1, &account("//val-b")), None);
    assert_eq!(neurons::uid(&state, 1, &account("//new")), Some(1));
    assert_eq!(neurons::count(&state, 1), 8);
    assert!(!epochs::has_permit(&state, 1, 1));
    assert_eq!(epochs::weights(&state, 1, 2), [(1, 0), (3, 7)]);
    // The replaced hotkey keeps its stake.
    assert!(stakes::hotkey_total(&state, 1, &account("//val-b")) > Alpha::ZERO);
}

#[test]
fn errors_of_joining_root() {
    let join = |uri: &str| Call::RootRegister { hotkey: account(uri) };
    let system = Call::RootRegister { hotkey: accounts::subnet_account(ROOT) };
    // The three validators of the genesis are members, and still immune.
    let full = |state: &mut Overlay<'_>| {
        let values = SubnetParams { max_allowed_uids: 3, immunity_period: 2, ..params::subnet(state, ROOT) };
        params::put_subnet(state, ROOT, &values);
    };
    check_errors(
        1,
        vec![
            (
                "this block already has a registration",
                |state| {
                    subnets::update(state, ROOT, |root| {
                        (root.registrations.this_block, root.registrations.this_interval) = (1, 3);
                    });
                },
                "//nobody",
                join("//val-a"),
                CallError::TooManyRegistrationsThisBlock,
            ),
            (
                "this interval already has three registrations",
                |state| subnets::update(state, ROOT, |root| root.registrations.this_interval = 3),
                "//nobody",
                join("//val-a"),
                CallError::TooManyRegistrationsThisInterval,
            ),
            (
                "already a member",
                full,
                "//nobody",
                join("//val-a"),
                CallError::HotKeyAlreadyRegisteredInSubNet,
            ),
            ("a subnet's account", full, "//nobody", system, CallError::CannotUseSystemAccount),
            ("somebody else's hotkey", full, "//nobody", join("//m1"), CallError::NonAssociatedColdKey),
            ("nobody can be replaced", full, "//nobody", join("//new"), CallError::NoNeuronIdAvailable),
            ("no money", |_| {}, "//nobody", join("//new"), CallError::InsufficientTaoBalance),
        ],
    );
}

#[test]
fn under_425_root_takes_members_by_stake_once_it_is_full() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    let join = |uri: &str| Call::RootRegister { hotkey: account(uri) };
    let mut values = params::subnet(&state, ROOT);
    (values.max_allowed_uids, values.max_registrations_per_block) = (2, 10);
    params::put_subnet(&mut state, ROOT, &values);

    // Anybody may register anybody's hotkey.
    let events = call(&mut state, 1, "//Eve", &join("//val-a")).expect("works");
    assert_eq!(events, [Event::NeuronRegistered { netuid: ROOT, uid: 0, hotkey: account("//val-a") }]);
    assert_eq!(stakes::take(&state, &account("//val-a")), Some(11_796));
    let again = call(&mut state, 1, "//Eve", &join("//val-a"));
    assert_eq!(again, Err(CallError::HotKeyAlreadyRegisteredInSubNet));
    call(&mut state, 1, "//Eve", &join("//m1")).expect("works");
    let system = Call::RootRegister { hotkey: accounts::subnet_account(0) };
    assert_eq!(call(&mut state, 1, "//Eve", &system), Err(CallError::CannotUseSystemAccount));
    assert_eq!(call(&mut state, 1, "//Eve", &join("//m2")), Err(CallError::StakeTooLowForRoot));
    let events = call(&mut state, 1, "//Eve", &join("//val-b")).expect("has stake");
    assert_eq!(events, replaced(ROOT, "//m1", "//val-b"));
    // Root allows three registrations per interval. This test has raised the limit per block to 10.
    let third = call(&mut state, 1, "//Eve", &join("//val-c"));
    assert_eq!(third, Err(CallError::TooManyRegistrationsThisInterval));
    subnets::update(&mut state, ROOT, |root| root.registrations.this_block = 10);
    assert_eq!(call(&mut state, 1, "//Eve", &join("//val-c")), Err(CallError::TooManyRegistrationsThisBlock));
}

#[test]
fn members_of_root_start_with_the_default_take() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_network(&mut state, |network| network.max_delegate_take = 1);
    let join = Call::RootRegister { hotkey: account("//new") };
    call(&mut state, 1, "//Eve", &join).expect("there is room");
    assert_eq!(stakes::take(&state, &account("//new")), Some(11_796));
}

#[test]
fn under_425_a_hotkey_registered_on_root_by_others_does_not_lend() {
    let base = chain_of(425).state;
    for (signer, lends) in [("//Eve", false), ("//Ferdie", true), ("//val-b", true)] {
        let mut state = Overlay::new(&base);
        let val = account("//val-b");
        call(&mut state, 101, signer, &Call::RootRegister { hotkey: val }).expect("anybody can sign");
        assert_eq!(children::lends_to_new_subnets(&state, &val), lends, "{signer}");
        call(&mut state, 102, "//Eve", &Call::RegisterNetwork { hotkey: account("//new") }).expect("works");
        assert_eq!(children::children(&state, 2, &val).len(), usize::from(lends), "{signer}");
        let choice = Call::SetAutoParentDelegationEnabled { hotkey: val, enabled: !lends };
        call(&mut state, 103, "//Ferdie", &choice).expect("//Ferdie owns the hotkey");
        assert_eq!(children::lends_to_new_subnets(&state, &val), !lends);
    }
}

const DIFFICULTY: u64 = 16;

fn burn(hotkey: &str) -> Call {
    Call::BurnedRegister { netuid: 1, hotkey: account(hotkey) }
}

fn limited(netuid: u16, limit: u64) -> Call {
    Call::RegisterLimit { netuid, hotkey: account("//new"), limit: Tao::new(limit) }
}

/// Enables proof of work and the older `interval` rule for registrations, with intervals of ten blocks.
fn historic(state: &mut Overlay<'_>) {
    with_network(state, |network| network.pow_registration = true);
    with_params(state, |params| {
        params.registration_rule = 1;
        params.adjustment_interval = 10;
        (params.difficulty, params.min_difficulty) = (DIFFICULTY, 2);
    });
}

/// The id of a block.
fn hash(number: u64) -> Hash {
    Hash([number as u8; 32])
}

/// Runs the step of block `number`.
fn enter(state: &mut Overlay<'_>, number: u64) {
    step(state, &BlockContext { parent_hash: hash(number - 1), ..block(number) });
}

/// Applies `historic`, and advances the state to block 5.
fn at_five(state: &mut Overlay<'_>) {
    historic(state);
    (1..=5).for_each(|number| enter(state, number));
}

/// A `Register` call with a valid proof of work for `hotkey` on block `number`. It names `//Eve` as the owner.
fn solved(hotkey: &str, number: u64) -> Call {
    let work = Work::new(&hash(number).0, &account(hotkey).0);
    let (nonce, seal) = work.solve(DIFFICULTY, 0..100_000).expect("one nonce in 16 is valid");
    Call::Register { netuid: 1, block_number: number, nonce, work: Hash(seal), coldkey: account("//Eve") }
}

/// A call from [`solved`] whose netuid, nonce or work is modified by `change`.
fn forged(change: impl FnOnce(&mut u16, &mut u64, &mut Hash)) -> Call {
    let mut call = solved("//new", 4);
    if let Call::Register { netuid, nonce, work, .. } = &mut call {
        change(netuid, nonce, work);
    }
    call
}

fn prices(state: &dyn StateRead) -> (u64, u64) {
    (subnets::state_of(state, 1).expect("it exists").burn.units(), params::subnet(state, 1).difficulty)
}

#[test]
fn errors_of_work() {
    let disabled = CallError::SubNetRegistrationDisabled;
    let rows: Vec<crate::testing::Row> = vec![
        ("root", |_| {}, "//new", forged(|n, _, _| *n = 0), CallError::RegistrationNotPermittedOnRootSubnet),
        ("no such subnet", |_| {}, "//new", forged(|n, _, _| *n = 9), CallError::SubnetNotExists),
        ("proof of work is off", |_| {}, "//new", solved("//new", 4), disabled),
        (
            "the subnet does not use the interval rule",
            |state| {
                at_five(state);
                with_params(state, |params| params.registration_rule = 0);
            },
            "//new",
            solved("//new", 4),
            disabled,
        ),
        (
            "this block already has a registration",
            |state| {
                at_five(state);
                call(state, 5, "//Dave", &burn("//other")).expect("a free slot");
            },
            "//m1",
            solved("//new", 4),
            CallError::TooManyRegistrationsThisBlock,
        ),
        (
            "this interval already has six registrations",
            |state| {
                at_five(state);
                subnets::update(state, 1, |subnet| subnet.registrations.this_interval = 6);
            },
            "//m1",
            solved("//new", 4),
            CallError::TooManyRegistrationsThisInterval,
        ),
        (
            "already registered",
            at_five,
            "//m1",
            solved("//new", 4),
            CallError::HotKeyAlreadyRegisteredInSubNet,
        ),
        ("too old", at_five, "//new", solved("//new", 5 - WORK_WINDOW - 1), CallError::InvalidWorkBlock),
        ("too new", at_five, "//new", solved("//new", 5), CallError::InvalidWorkBlock),
        ("too easy", at_five, "//new", forged(|_, _, work| work.0 = [255; 32]), CallError::InvalidDifficulty),
        ("another seal", at_five, "//new", forged(|_, _, work| work.0 = [0; 32]), CallError::InvalidSeal),
        ("another nonce", at_five, "//new", forged(|_, nonce, _| *nonce += 1), CallError::InvalidSeal),
        ("somebody else's work", at_five, "//other", solved("//new", 4), CallError::InvalidSeal),
        (
            "somebody else's hotkey",
            |state| {
                at_five(state);
                stakes::own(state, &account("//new"), &account("//Two"));
            },
            "//new",
            solved("//new", 4),
            CallError::NonAssociatedColdKey,
        ),
    ];
    check_errors(5, rows);
}

#[test]
fn work_on_each_of_the_last_three_blocks_pays_once() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    at_five(&mut state);
    with_params(&mut state, |params| params.max_registrations_per_block = 9);
    let count = neurons::count(&state, 1);
    for (index, number) in (5 - WORK_WINDOW..5).enumerate() {
        let hotkey = format!("//new{number}");
        let events = call(&mut state, 5, &hotkey, &solved(&hotkey, number));
        let uid = u16::try_from(count + index).expect("small");
        assert_eq!(events, Ok(vec![Event::NeuronRegistered { netuid: 1, uid, hotkey: account(&hotkey) }]));
        assert_eq!(stakes::owner(&state, &account(&hotkey)), Some(account("//Eve")));
    }
    // Even a hotkey that has lost its slot cannot reuse its proof of work.
    with_params(&mut state, |params| params.max_allowed_uids = 11);
    for number in 2..5 {
        registration::replace(&mut state, 1, 10, &account("//other"), 5);
        assert_eq!(
            call(&mut state, 5, "//new4", &solved("//new4", 4)),
            Err(CallError::InvalidSeal),
            "{number}"
        );
    }
    assert_eq!(violations(&state), []);
}

#[test]
fn seals_are_forgotten() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    at_five(&mut state);
    call(&mut state, 5, "//new", &solved("//new", 4)).expect("it is valid");
    (6..=9).for_each(|number| enter(&mut state, number));
    assert_eq!(state.scan(&[prefix("USED_WORK")]).count(), 0);
}

#[test]
fn the_last_256_blocks_are_known_by_their_hash() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let hash = |number: u64| Hash([number as u8 / 2; 32]);
    (1..=300).for_each(|now| blocks::remember_parent(&mut state, now, &hash(now - 1)));
    let known = |number| blocks::recent(&state, number, 300);
    assert_eq!([43, 44, 299, 300].map(known), [None, Some(hash(44)), Some(hash(299)), None]);
}

#[test]
fn prices_are_adjusted_once_per_interval() {
    // Columns: the registrations in the first ten blocks, then the resulting price and difficulty. The target is 2
    // registrations.
    let table: [(&[&str], u64, u64); 5] = [
        (&[], 500_000_000, 8),
        (&["burn"], 1_000_000_000, 12),
        (&["burn", "burn", "burn"], 1_250_000_000, 16),
        (&["burn", "work", "work"], 1_000_000_000, 20),
        (&["burn", "work"], 1_000_000_000, 16),
    ];
    let base = dev_state();
    for (how, price, difficulty) in table {
        let mut state = Overlay::new(&base);
        historic(&mut state);
        assert_eq!(prices(&state), (1_000_000_000, DIFFICULTY));
        for number in 1..=10 {
            enter(&mut state, number);
            let hotkey = format!("//new{number}");
            let made = match how.get(number as usize - 1) {
                Some(&"work") => call(&mut state, number, &hotkey, &solved(&hotkey, number - 1)),
                Some(_) => call(&mut state, number, "//Eve", &burn(&hotkey)),
                None => continue,
            };
            made.expect("a free slot");
            assert_eq!(prices(&state), (1_000_000_000, DIFFICULTY), "prices must not change yet");
        }
        assert_eq!(prices(&state), (price, difficulty), "{how:?}");
        let counts = subnets::state_of(&state, 1).expect("it exists").registrations;
        assert_eq!(counts, Default::default(), "a new interval resets the counters");
    }
}

#[test]
fn the_earlier_rule_limits_registrations() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    historic(&mut state);
    for number in 1..=7 {
        enter(&mut state, number);
        let first = call(&mut state, number, "//Eve", &burn(&format!("//new{number}")));
        let second = call(&mut state, number, "//Eve", &burn(&format!("//other{number}")));
        let expected = if number < 7 { Ok(()) } else { Err(CallError::TooManyRegistrationsThisInterval) };
        assert_eq!(first.map(drop), expected);
        let none_more = if number < 7 {
            CallError::TooManyRegistrationsThisBlock
        } else {
            CallError::TooManyRegistrationsThisInterval
        };
        assert_eq!(second, Err(none_more));
    }
}

#[test]
fn a_limit_price_is_checked_first_except_on_root() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let price = prices(&state).0;
    let table = [
        (0, 0, CallError::RegistrationNotPermittedOnRootSubnet),
        (1, price - 1, CallError::RegistrationPriceLimitExceeded),
        (9, 0, CallError::SubnetNotExists),
    ];
    for (netuid, limit, error) in table {
        assert_eq!(call(&mut state, 1, "//Eve", &limited(netuid, limit)), Err(error), "{netuid} {limit}");
    }
    let before = accounts::balance(&state, &account("//Eve"));
    call(&mut state, 1, "//Eve", &limited(1, price)).expect("a free slot");
    assert_eq!(before.saturating_sub(accounts::balance(&state, &account("//Eve"))).units(), price);
}

const LOOPBACK: u128 = 0x7f00_0001;

fn info(ip_type: u8, ip: u128, port: u16) -> AxonInfo {
    AxonInfo { version: 1, ip, port, ip_type, protocol: 4 }
}

pub(crate) fn axon(ip_type: u8, ip: u128, port: u16) -> Call {
    Call::ServeAxon { netuid: 1, axon: info(ip_type, ip, port) }
}

fn axon_tls(port: u16, certificate: &[u8]) -> Call {
    Call::ServeAxonTls { netuid: 1, axon: info(4, LOOPBACK, port), certificate: certificate.to_vec() }
}

fn prometheus(ip_type: u8, ip: u128, port: u16) -> Call {
    Call::ServePrometheus { netuid: 1, prometheus: PrometheusInfo { version: 1, ip, port, ip_type } }
}

/// Publishes the axon, the certificate and the metrics address of a hotkey.
fn publish(state: &mut Overlay<'_>, hotkey: &str) {
    call(state, 1, hotkey, &axon_tls(80, &[1, 2, 3])).expect("works");
    call(state, 1, hotkey, &prometheus(4, LOOPBACK, 80)).expect("works");
}

/// Counts what is stored for the hotkey, out of three things: its axon, its metrics address, and its certificate.
fn published(state: &dyn StateRead, hotkey: &str) -> usize {
    let hotkey = account(hotkey);
    usize::from(neurons::axon(state, 1, &hotkey).is_some())
        + usize::from(neurons::prometheus(state, 1, &hotkey).is_some())
        + usize::from(neurons::certificate(state, 1, &hotkey).is_some())
}

#[test]
fn errors_of_addresses() {
    let served: fn(&mut Overlay<'_>) = |state| {
        with_params(state, |params| params.serving_rate_limit = 50);
        call(state, 5, "//m1", &axon(4, LOOPBACK, 80)).expect("no rate limit applies yet");
        call(state, 5, "//m1", &prometheus(4, LOOPBACK, 80)).expect("no rate limit applies yet");
    };
    for serve in [axon, prometheus] {
        check_errors(
            54,
            vec![
                ("no UID", |_| {}, "//nobody", serve(4, 1, 0), CallError::HotKeyNotRegisteredInNetwork),
                ("unknown IP type", |_| {}, "//m1", serve(5, u128::MAX, 0), CallError::InvalidIpType),
                ("broadcast", served, "//m1", serve(4, u32::MAX.into(), 0), CallError::InvalidIpAddress),
                ("all bits set", |_| {}, "//m1", serve(6, u128::MAX, 0), CallError::InvalidIpAddress),
                ("too soon", served, "//m1", serve(4, 1, 0), CallError::ServingRateLimitExceeded),
                ("port 0", |_| {}, "//m1", serve(4, 1, 0), CallError::InvalidPort),
            ],
        );
    }
}

#[test]
fn zero_is_an_address_for_axons_only() {
    let base = dev_state();
    for ip_type in [4, 6] {
        let mut state = Overlay::new(&base);
        assert!(call(&mut state, 1, "//m1", &axon(ip_type, 0, 80)).is_ok());
        let refused = call(&mut state, 1, "//m1", &prometheus(ip_type, 0, 80));
        assert_eq!(refused, Err(CallError::InvalidIpAddress));
    }
}

#[test]
fn loopback_is_for_development_networks() {
    let base = dev_state();
    for (dev, ip_type, ip, works) in [
        (true, 4, LOOPBACK, true),
        (true, 6, 1, true),
        (false, 4, LOOPBACK, false),
        (false, 6, 1, false),
        (false, 4, 1, true),
    ] {
        let mut state = Overlay::new(&base);
        let settings = params::Settings { dev, ..params::settings(&state) };
        params::init_settings(&mut state, &settings);
        for serve in [axon, prometheus] {
            let result = call(&mut state, 1, "//m1", &serve(ip_type, ip, 80));
            assert_eq!(result.is_ok(), works, "dev {dev}, address {ip:#x}");
        }
    }
}

#[test]
fn a_new_publication_replaces_the_old_one() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let hotkey = account("//m1");
    for (number, port) in [(1, 80), (1, 81)] {
        let events = call(&mut state, number, "//m1", &axon(4, LOOPBACK, port)).expect("works");
        assert_eq!(events, [Event::AxonServed { netuid: 1, hotkey }]);
        let events = call(&mut state, number, "//m1", &prometheus(4, LOOPBACK, port + 10)).expect("works");
        assert_eq!(events, [Event::PrometheusServed { netuid: 1, hotkey }]);
    }
    let served = neurons::axon(&state, 1, &hotkey).expect("served");
    assert_eq!((served.info.port, served.block), (81, 1));
    let served = neurons::prometheus(&state, 1, &hotkey).expect("served");
    assert_eq!((served.info.port, served.block), (91, 1));
}

#[test]
fn axon_and_prometheus_have_separate_rate_limits() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_params(&mut state, |params| params.serving_rate_limit = 50);
    call(&mut state, 5, "//m1", &axon(4, 1, 80)).expect("no rate limit applies yet");
    call(&mut state, 6, "//m1", &prometheus(4, 1, 80)).expect("no rate limit applies yet");
    let early = call(&mut state, 54, "//m1", &axon_tls(80, &[1]));
    assert_eq!(early, Err(CallError::ServingRateLimitExceeded), "both axon calls share one rate limit");
    call(&mut state, 55, "//m1", &axon_tls(80, &[1])).expect("50 blocks later");
    let early = call(&mut state, 55, "//m1", &prometheus(4, 1, 80));
    assert_eq!(early, Err(CallError::ServingRateLimitExceeded));
    call(&mut state, 56, "//m1", &prometheus(4, 1, 80)).expect("50 blocks later");
}

#[test]
fn an_empty_certificate_is_ignored_and_a_long_one_refused() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let hotkey = account("//m1");
    let longest = [7; MAX_CERTIFICATE_BYTES];
    let known = Some(Certificate { algorithm: 7, public_key: vec![7; 64] });
    for (port, bytes, expected) in [
        (80, &[][..], None),
        (81, &longest[..], known.clone()),
        (83, &[][..], known),
        (84, &[9][..], Some(Certificate { algorithm: 9, public_key: Vec::new() })),
    ] {
        let events = call(&mut state, 1, "//m1", &axon_tls(port, bytes));
        assert_eq!(events, Ok(vec![Event::AxonServed { netuid: 1, hotkey }]));
        assert_eq!(neurons::axon(&state, 1, &hotkey).map(|axon| axon.info.port), Some(port));
        assert_eq!(neurons::certificate(&state, 1, &hotkey), expected, "port {port}");
    }
    let too_long = axon_tls(85, &[1; MAX_CERTIFICATE_BYTES + 1]);
    assert_eq!(call(&mut state, 1, "//m1", &too_long), Err(CallError::InvalidValue));
}

#[test]
fn under_495_a_long_certificate_is_ignored() {
    let base = chain_of(495).state;
    let mut state = Overlay::new(&base);
    let hotkey = account("//m1");
    call(&mut state, 1, "//m1", &axon_tls(80, &[9])).expect("works");
    let events = call(&mut state, 1, "//m1", &axon_tls(81, &[1; MAX_CERTIFICATE_BYTES + 1]));
    assert_eq!(events, Ok(vec![Event::AxonServed { netuid: 1, hotkey }]));
    assert_eq!(neurons::axon(&state, 1, &hotkey).map(|axon| axon.info.port), Some(81));
    assert_eq!(
        neurons::certificate(&state, 1, &hotkey),
        Some(Certificate { algorithm: 9, public_key: Vec::new() })
    );
}

#[test]
fn publications_end_with_the_slot() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    publish(&mut state, "//m1");
    publish(&mut state, "//m2");
    assert_eq!((published(&state, "//m1"), published(&state, "//m2")), (3, 3));
    let uid = neurons::uid(&state, 1, &account("//m1")).expect("a slot");
    registration::replace(&mut state, 1, uid, &account("//fresh"), 2);
    assert_eq!((published(&state, "//m1"), published(&state, "//fresh")), (0, 0));
    neurons::rename(&mut state, 1, &account("//m2"), &account("//newer"));
    assert_eq!((published(&state, "//m2"), published(&state, "//newer")), (0, 3));
    neurons::forget_subnet(&mut state, 1);
    assert_eq!(published(&state, "//newer"), 0);
}

#[test]
fn a_hotkey_swap_moves_all_publications() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    publish(&mut state, "//m1");
    let owner = stakes::owner(&state, &account("//m1")).expect("an owner");
    let uri = ["//Alice", "//Bob", "//Charlie", "//Dave", "//Eve", "//Ferdie", "//One", "//Two"]
        .into_iter()
        .find(|uri| account(uri) == owner)
        .expect("a well-known coldkey");
    let swap = Call::SwapHotkey { hotkey: account("//m1"), new_hotkey: account("//fresh"), netuid: Some(1) };
    call(&mut state, 10_000, uri, &swap).expect("works");
    assert_eq!((published(&state, "//m1"), published(&state, "//fresh")), (0, 3));
    assert_eq!(violations(&state), []);
}

#[test]
fn serving_is_free_and_checked_before_it_enters_a_block() {
    let chain = chain();
    for (right, wrong) in
        [(prometheus(4, LOOPBACK, 80), prometheus(4, LOOPBACK, 0)), (axon_tls(80, &[1]), axon_tls(0, &[1]))]
    {
        assert!(right.is_free() && wrong.is_free());
        let admitted = |call: Call| admit(&chain.state, 1, &signed(&chain, "//m1", call));
        assert!(admitted(right).is_ok());
        assert_matches!(admitted(wrong), Err(InvalidTransaction::Call(CallError::InvalidPort)));
    }
}

fn commit(fields: Vec<Field>) -> Call {
    Call::SetCommitment { netuid: 1, fields }
}

fn raw(bytes: usize) -> Field {
    Field::Raw(vec![7; bytes])
}

#[test]
fn errors_of_commitments() {
    check_errors(
        5,
        vec![
            ("no UID", |_| {}, "//nobody", commit(vec![raw(1); 4]), CallError::AccountNotAllowedCommit),
            (
                "four fields",
                |_| {},
                "//m1",
                commit(vec![raw(513); 4]),
                CallError::TooManyFieldsInCommitmentInfo,
            ),
            ("a long field", |_| {}, "//m1", commit(vec![raw(513)]), CallError::SpaceLimitExceeded),
            (
                "little space",
                |state| with_network(state, |params| params.commitment_space = 200),
                "//m1",
                commit(vec![raw(201)]),
                CallError::SpaceLimitExceeded,
            ),
            (
                "too many bytes in one epoch",
                |state| {
                    for _ in 0..2 {
                        call(state, 5, "//m1", &commit(vec![raw(512); 3])).expect("3,072 bytes fit");
                    }
                },
                "//m1",
                commit(Vec::new()),
                CallError::SpaceLimitExceeded,
            ),
        ],
    );
}

#[test]
fn the_last_commitment_counts_and_the_next_epoch_has_room_again() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let hotkey = account("//m1");
    for _ in 0..31 {
        let events = call(&mut state, 5, "//m1", &commit(Vec::new())).expect("each counts as 100 bytes");
        assert_eq!(events, [Event::Commitment { netuid: 1, who: hotkey }]);
    }
    assert_eq!(call(&mut state, 5, "//m1", &commit(Vec::new())), Err(CallError::SpaceLimitExceeded));
    subnets::update(&mut state, 1, |subnet| subnet.clock.epoch_index += 1);
    let fields = vec![raw(3), Field::Hash(Hash([9; 32]))];
    call(&mut state, 6, "//m1", &commit(fields.clone())).expect("a new epoch");
    assert_eq!(identities::commitment(&state, 1, &hotkey), Some(Commitment { block: 6, fields }));
}

#[test]
fn a_miner_may_ask_to_lose_its_bonds_where_the_subnet_allows_it() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    // //m1 has UID 3.
    epochs::set_bonds(&mut state, 1, 0, &vec![(3, 10), (4, 20)]);
    call(&mut state, 5, "//m1", &commit(vec![Field::ResetBonds])).expect("works");
    assert_eq!(epochs::bonds(&state, 1, 0), [(3, 10), (4, 20)]);
    with_params(&mut state, |params| params.bonds_reset_enabled = true);
    call(&mut state, 5, "//m1", &commit(vec![Field::ResetBonds])).expect("works");
    assert_eq!(epochs::bonds(&state, 1, 0), [(4, 20)]);
}
