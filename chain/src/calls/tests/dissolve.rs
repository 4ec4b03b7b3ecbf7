//! Tests of dissolving subnets, of fees for the state entries that a call moves, and of symbols and identities.

use super::*;
use crate::{
    calls::continue_dissolution,
    genesis::GenesisStake,
    ledger::{baskets, params::OWNER_HOTKEY, tables},
    testing::chain_of,
};
use taonet_subnets::fixed::{I96F32, U96F32};

const DISSOLVE: Call = Call::DissolveNetwork { netuid: 1 };

fn create(hotkey: &str) -> Call {
    Call::RegisterNetwork { hotkey: account(hotkey) }
}

#[test]
fn errors() {
    check_errors(
        5,
        vec![
            ("not governance", |_| {}, "//Eve", DISSOLVE, CallError::BadOrigin),
            ("root", |_| {}, "//Alice", Call::DissolveNetwork { netuid: ROOT }, CallError::SubnetNotExists),
            (
                "no such subnet",
                |_| {},
                "//Alice",
                Call::DissolveNetwork { netuid: 9 },
                CallError::SubnetNotExists,
            ),
        ],
    );
}

#[test]
fn holders_share_the_pot_by_their_alpha() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let before = |state: &dyn StateRead, uri: &str| accounts::balance(state, &account(uri));
    let holders = stakes::final_claims(&state, 1);
    let (total, pot) = (
        holders.iter().map(|(_, alpha)| alpha.units()).sum::<u64>(),
        subnets::state_of(&state, 1).expect("subnet 1").pool.tao,
    );
    let held: Vec<Tao> = holders.iter().map(|(coldkey, _)| accounts::balance(&state, coldkey)).collect();
    let staked = issuance::issuance(&state).staked;
    let events = call(&mut state, 5, "//Alice", &DISSOLVE).expect("works");
    assert_eq!(events, [Event::NetworkRemoved { netuid: 1 }]);
    // When a genesis subnet is dissolved, only staked alpha earns a payout. So all TAO of the pool goes to the stakers.
    let mut paid = Tao::ZERO;
    for ((coldkey, alpha), held) in holders.iter().zip(held) {
        let got = accounts::balance(&state, coldkey).saturating_sub(held);
        let fair = u128::from(pot.units()) * u128::from(alpha.units()) / u128::from(total);
        assert!((fair..=fair + 1).contains(&u128::from(got.units())), "{coldkey} got {got}");
        paid = paid.saturating_add(got);
    }
    assert_eq!(paid, pot);
    assert_eq!(before(&state, "//nobody"), Tao::ZERO);
    assert_eq!(issuance::issuance(&state).staked, staked.saturating_sub(pot));
    assert!(accounts::balance(&state, &accounts::subnet_account(1)) <= accounts::EXISTENTIAL_DEPOSIT);
    assert_eq!(violations(&state), []);
}

#[test]
fn the_protocol_keeps_its_part_of_a_younger_subnet_and_it_is_burned() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 10, "//Eve", &create("//new")).expect("works");
    call(&mut state, 11, "//Eve", &Call::StartCall { netuid: 2 }).expect("works");
    let stake = Call::AddStake { hotkey: account("//new"), netuid: 2, amount: Tao::whole(100) };
    call(&mut state, 11, "//Eve", &stake).expect("works");
    let subnet = subnets::state_of(&state, 2).expect("subnet 2");
    let held = stakes::stake(&state, 2, &account("//new"), &account("//Eve"));
    let (balance, issued) = (accounts::balance(&state, &account("//Eve")), issuance::issuance(&state).total);
    let account_of_2 = accounts::balance(&state, &accounts::subnet_account(2));

    call(&mut state, 12, "//Alice", &Call::DissolveNetwork { netuid: 2 }).expect("works");
    let claims = u128::from(held.units()) + u128::from(subnet.pool.alpha.units());
    let fair = u128::from(subnet.pool.tao.units()) * u128::from(held.units()) / claims;
    let got = accounts::balance(&state, &account("//Eve")).saturating_sub(balance);
    assert!((fair..=fair + 1).contains(&u128::from(got.units())));
    let burned = account_of_2.saturating_sub(got).saturating_sub(accounts::EXISTENTIAL_DEPOSIT);
    assert_eq!((issuance::issuance(&state).total, issuance::removed(&state).burned), (issued, burned));
    assert_eq!(violations(&state), []);
}

#[test]
fn a_payment_too_small_for_a_new_account_stays_and_is_burned() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    stakes::increase(&mut state, 1, &account("//m1"), &account("//nobody"), Alpha::new(1));
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::new(1));
    });
    call(&mut state, 5, "//Alice", &DISSOLVE).expect("works");
    assert_eq!(accounts::balance(&state, &account("//nobody")), Tao::ZERO);
    assert_eq!(violations(&state), []);
}

#[test]
fn a_dissolved_subnet_leaves_only_the_inheritance() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    dissolve_in_use(&mut state, |state| !baskets::waiting(state, &account("//val-a")).is_empty());
    // The clocks are the owner's rate limit and the block of the dissolution.
    assert_eq!(entries_of_subnet_1(&state), [("CREATIONS", 1), ("OWNER_CLOCKS", 2), ("REMAINS", 1)].into());
}

#[test]
fn under_425_a_dissolved_subnet_leaves_no_rate_of_dividends_and_no_rate_limit() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    dissolve_in_use(&mut state, |state| !claims::rates(state, &account("//val-a")).is_empty());
    assert_eq!(entries_of_subnet_1(&state), [("CREATIONS", 1), ("REMAINS", 1)].into());
}

/// Gives subnet 1 weights, a root dividend of //val-a, a rate limit and an identity, and then dissolves it.
fn dissolve_in_use(state: &mut Overlay<'_>, has_dividend: fn(&dyn StateRead) -> bool) {
    epochs::set_weights(state, 1, 2, &vec![(1, 9)]);
    claims::credit(state, 1, &account("//val-a"), Alpha::new(1_000));
    params::set_owner_clock(state, 1, ParamId::rho, 3);
    let identity = Call::SetSubnetIdentity { netuid: 1, identity: Box::default() };
    call(state, 4, "//Alice", &identity).expect("works");
    assert!(has_dividend(state));

    let events = call(state, 5, "//Alice", &DISSOLVE).expect("works");
    assert_eq!(events, [Event::SubnetIdentityRemoved { netuid: 1 }, Event::NetworkRemoved { netuid: 1 }]);
    assert!(!has_dividend(state));
    assert_eq!(identities::subnet_identity(state, 1), None);
    assert!(neurons::registrations(state, &account("//m1")).is_empty());
}

/// The tables that have entries for subnet 1, and how many.
fn entries_of_subnet_1(state: &dyn StateRead) -> BTreeMap<&'static str, usize> {
    let counts = tables().map(|table| {
        (table.name, state.scan(&[table.prefix]).filter(|(key, _)| (table.subnet)(key) == Some(1)).count())
    });
    counts.filter(|(_, count)| *count > 0).collect()
}

#[test]
fn an_owner_from_before_open_registration_gets_its_lock_back() {
    let base = dev_state();
    for (opened, is_refunded) in [(0, false), (5, false), (6, true)] {
        let mut state = Overlay::new(&base);
        call(&mut state, 5, "//Eve", &create("//new-2")).expect("works");
        with_network(&mut state, |network| network.network_registration_start_block = opened);
        let locked = subnets::subnet(&state, 2).expect("the subnet exists").locked;
        let before = accounts::balance(&state, &account("//Eve"));
        call(&mut state, 6, "//Alice", &Call::DissolveNetwork { netuid: 2 }).expect("works");
        let got = accounts::balance(&state, &account("//Eve")).saturating_sub(before);
        // The subnet's account keeps the existential deposit.
        let expected =
            if is_refunded { locked.saturating_sub(accounts::EXISTENTIAL_DEPOSIT) } else { Tao::ZERO };
        assert_eq!(got, expected, "registration opened in block {opened}");
        assert_eq!(violations(&state), []);
    }
}

#[test]
fn under_425_a_refund_deducts_the_owners_cut_of_the_last_epoch() {
    let base = chain_of(425).state;
    let mut state = Overlay::new(&base);
    call(&mut state, 5, "//Eve", &create("//new-2")).expect("works");
    with_network(&mut state, |network| network.network_registration_start_block = 6);
    epochs::set_emission(&mut state, 2, &vec![65_535_000, 0]);
    let locked = subnets::subnet(&state, 2).expect("the subnet exists").locked;
    let before = accounts::balance(&state, &account("//Eve"));
    call(&mut state, 6, "//Alice", &Call::DissolveNetwork { netuid: 2 }).expect("works");
    let got = accounts::balance(&state, &account("//Eve")).saturating_sub(before);
    // The cut is 11,796,000 units of alpha, at a price of 1.25.
    assert_eq!(got, locked.saturating_sub(Tao::new(14_745_000)));
    assert_eq!(violations(&state), []);
}

#[test]
fn at_the_limit_the_cheapest_old_subnet_makes_room() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 10, "//Eve", &create("//new-2")).expect("works");
    with_network(&mut state, |network| {
        (network.subnet_limit, network.network_immunity_period) = (2, 50);
    });
    let young = call(&mut state, 49, "//Dave", &create("//new-3"));
    assert_eq!(young, Err(CallError::SubnetLimitReached));
    subnets::update(&mut state, 1, |subnet| subnet.moving_price = I96F32::from_bits(7));
    // Subnet 2 is cheaper, but too young.
    let (who, amount) = (account("//Dave"), crate::query::lock_cost(&state, 59));
    let events = call(&mut state, 59, "//Dave", &create("//new-3")).expect("works");
    let expected = [
        Event::NetworkPruned { netuid: 1, name: "tour".into(), moving_price: Tao::new(1), by: who },
        Event::NetworkRemoved { netuid: 1 },
        Event::PricePaid { who, amount },
        Event::NetworkAdded { netuid: 1, mechanism: 1 },
    ];
    assert_eq!(events, expected);
    assert_eq!((subnets::creations(&state, 1), subnets::creations(&state, 2)), (2, 1));
    assert_eq!(subnets::subnet(&state, 1).expect("the subnet exists").owner, Some(account("//Dave")));
    assert_eq!(subnets::subnet(&state, 1).expect("the subnet exists").symbol, "α");
    assert_eq!(violations(&state), []);
}

#[test]
fn a_subnet_inherits_from_the_previous_one_with_its_netuid() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_params(&mut state, |params| {
        (params.recycle_withheld, params.owner_cut_enabled) = (true, false);
        (params.min_non_immune_uids, params.kappa) = (3, 5);
        params.root_claim_threshold = 9;
    });
    subnets::update(&mut state, 1, |subnet| subnet.root_proportion = U96F32::from_bits(77));
    call(&mut state, 5, "//Alice", &DISSOLVE).expect("works");
    call(&mut state, 6, "//Eve", &create("//new")).expect("works");
    let mut expected = params::new_subnet(&state);
    (expected.owner_cut_enabled, expected.root_claim_threshold) = (false, 9);
    assert_eq!(params::subnet(&state, 1), expected);
    let next = subnets::state_of(&state, 1).expect("the subnet exists");
    assert_eq!(next.root_proportion, U96F32::from_bits(77));
    assert_eq!((next.alpha_out, next.volume, next.user_flow), (Alpha::ZERO, 0, 0));
    assert_eq!(subnets::remains(&state, 1), None);
}

pub(crate) fn stranger(number: usize) -> AccountId {
    let bytes = number.to_be_bytes();
    AccountId(std::array::from_fn(|at| bytes[at % 8] ^ 0x55))
}

/// A dev chain on which `count` accounts have staked to //val-b on subnet 1.
fn with_stakers(count: usize) -> MemoryChain {
    let mut genesis = dev_genesis();
    let stake = |number| GenesisStake {
        hotkey: account("//val-b"),
        coldkey: stranger(number),
        alpha: Alpha::new(1_000_000),
    };
    genesis.subnets[0].stakes.extend((0..count).map(stake));
    MemoryChain::new(&genesis).expect("it builds")
}

/// //Ferdie swaps its hotkey //val-b for //new.
fn swap(chain: &mut MemoryChain, keep_stake: bool) -> Receipt {
    let (hotkey, new_hotkey) = (account("//val-b"), account("//new"));
    let swap = Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid: None, keep_stake };
    let transaction = signed(chain, "//Ferdie", swap);
    chain.produce(vec![transaction]).1.receipts[0]
}

#[test]
fn a_swap_pays_for_each_stake_that_it_moves() {
    let price = params::settings(&with_stakers(0).state).limits.fee_per_cost;
    let [none, many] = [0, 500].map(|count| swap(&mut with_stakers(count), false));
    assert_eq!((none.result, many.result), (Ok(()), Ok(())));
    assert_eq!(many.fee.saturating_sub(none.fee), price.saturating_mul(500 * 30));
    let [none, many] = [0, 500].map(|count| swap(&mut with_stakers(count), true));
    assert_eq!(none.fee, many.fee, "stakes that do not move cost nothing");
}

#[test]
fn a_signer_that_cannot_pay_for_entries_pays_for_counting_them() {
    let mut chain = with_stakers(5_000);
    let price = params::settings(&chain.state).limits.fee_per_cost;
    // //Ferdie keeps only enough TAO for the fee and for 1,000 more units of cost.
    let transaction = signed(
        &chain,
        "//Ferdie",
        Call::SwapHotkey { hotkey: account("//val-b"), new_hotkey: account("//new"), netuid: None },
    );
    let fee = crate::fees::fee(&params::settings(&chain.state), &transaction.body);
    let most = fee.saturating_add(price.saturating_mul(1_000));
    let mut state = Overlay::new(&chain.state);
    let rest = accounts::balance(&state, &account("//Ferdie")).saturating_sub(most);
    accounts::transfer(&mut state, &account("//Ferdie"), &account("//Alice"), rest).expect("enough TAO");
    let changes = state.into_changes();
    chain.state.apply(&changes);
    chain.tree = crate::state::tree::Tree::of(&chain.state);
    let receipt = chain.produce(vec![transaction]).1.receipts[0];
    assert_eq!(receipt.result, Err(CallError::InsufficientBalance));
    let counted = receipt.fee.saturating_sub(fee).units() / price.units();
    assert!((30..=300).contains(&counted), "{counted}");
}

#[test]
fn a_swap_that_no_block_has_room_for_works_without_the_stake() {
    let crowded = with_stakers(8_000);
    assert_eq!(swap(&mut crowded.clone(), false).result, Err(CallError::TooMuchForABlock));
    let mut chain = crowded;
    assert_eq!(swap(&mut chain, true).result, Ok(()));
    assert!(neurons::uid(&chain.state, 1, &account("//new")).is_some());
}

#[test]
fn a_subnet_with_too_many_holders_is_dissolved_over_many_blocks() {
    let base = with_stakers(8_000).state;
    let mut state = Overlay::new(&base);
    with_network(&mut state, |network| {
        (network.subnet_limit, network.network_immunity_period) = (1, 50);
    });
    let create = Call::RegisterNetwork { hotkey: account("//new") };
    let events = call(&mut state, 60, "//Eve", &create).expect("works");
    assert_eq!(events[2..], [Event::NetworkAdded { netuid: 2, mechanism: 1 }], "netuid 1 is still taken");
    let stake = Call::AddStake { hotkey: account("//val-b"), netuid: 1, amount: Tao::whole(1) };
    assert_eq!(call(&mut state, 60, "//Eve", &stake), Err(CallError::SubtokenDisabled));
    let (hotkey, amount) = (account("//val-b"), Alpha::new(1_000_000));
    let sell = Call::RemoveStakeLimit { hotkey, netuid: 1, amount, limit: 1, allow_partial: true };
    assert_eq!(call(&mut state, 60, "//Ferdie", &sell), Err(CallError::SubtokenDisabled));
    subnets::update(&mut state, 1, |subnet| subnet.first_emission_block = None);
    let owner = subnets::subnet(&state, 1).and_then(|subnet| subnet.owner).expect("an owner");
    let start = dispatch(&mut state, &block(60), &owner, &Call::StartCall { netuid: 1 });
    assert_eq!(start, Err(CallError::SubnetNotExists), "starting must not re-enable trading");
    let events: Vec<Vec<Event>> = (0..10)
        .map(|_| {
            let events = continue_dissolution(&mut state);
            assert_eq!(violations(&state), []);
            events
        })
        .collect();
    let removed: Vec<usize> = (0..10).filter(|at| !events[*at].is_empty()).collect();
    assert_eq!((removed, &events[8][..]), (vec![8], &[Event::NetworkRemoved { netuid: 1 }][..]));
    assert!(!subnets::exists(&state, 1));
    // The last holder is paid as much as the first.
    let mut paid: Vec<u64> =
        (0..8_000).map(|number| accounts::balance(&state, &stranger(number)).units()).collect();
    paid.sort_unstable();
    assert!(paid[0] > 500 && paid[7_999] - paid[0] <= 1, "{} to {}", paid[0], paid[7_999]);
}

#[test]
fn locks_of_others_cannot_prevent_a_swap() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let (old, new) = (account("//val-b"), account("//new"));
    for number in 0..1_001 {
        let coldkey = stranger(number);
        stakes::increase(&mut state, 1, &old, &coldkey, Alpha::new(1_000_000));
        let lock = Call::LockStake { hotkey: old, netuid: 1, amount: Alpha::new(1_000_000) };
        crate::dispatch(&mut state, &crate::testing::block(1), &coldkey, &lock).expect("works");
    }
    subnets::update(&mut state, 1, |subnet| {
        subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::new(1_001_000_000));
    });
    let swap = Call::SwapHotkeyV2 { hotkey: old, new_hotkey: new, netuid: None, keep_stake: true };
    call(&mut state, 50, "//Ferdie", &swap).expect("works");
    assert_eq!(crate::ledger::locks::lockers(&state, 1, &old).count(), 1_001);
    assert_eq!(neurons::uid(&state, ROOT, &old), None);
    assert_eq!(violations(&state), []);
}

fn symbol(netuid: u16, symbol: &str) -> Call {
    Call::UpdateSymbol { netuid, symbol: symbol.to_owned() }
}

fn owner_hotkey(hotkey: &str) -> Call {
    Call::SetOwnerHotkey { netuid: 1, hotkey: account(hotkey) }
}

fn long(bytes: usize) -> String {
    "x".repeat(bytes)
}

#[test]
fn errors_of_names() {
    let too_long = Identity { discord: long(257), ..Identity::default() };
    let subnet_too_long = SubnetIdentity { logo_url: long(1_025), ..SubnetIdentity::default() };
    let set = |identity: &Identity| Call::SetIdentity { identity: identity.clone().into() };
    let set_subnet =
        |identity: &SubnetIdentity| Call::SetSubnetIdentity { netuid: 1, identity: identity.clone().into() };
    let create = Call::RegisterNetworkWithIdentity {
        hotkey: account("//new"),
        identity: Some(subnet_too_long.clone().into()),
    };
    let system = Call::SetOwnerHotkey { netuid: 1, hotkey: accounts::subnet_account(1) };
    check_errors(
        5,
        vec![
            ("no such subnet", |_| {}, "//Alice", symbol(9, "β"), CallError::SubnetNotExists),
            ("not the owner", |_| {}, "//Eve", symbol(1, "§"), CallError::BadOrigin),
            ("an unknown symbol", |_| {}, "//Alice", symbol(1, "§"), CallError::SymbolDoesNotExist),
            ("the current symbol", |_| {}, "//Alice", symbol(1, "α"), CallError::SymbolAlreadyInUse),
            ("root's symbol", |_| {}, "//Alice", symbol(1, "Τ"), CallError::SymbolAlreadyInUse),
            ("without a UID", |_| {}, "//nobody", set(&too_long), CallError::HotKeyNotRegisteredInNetwork),
            ("a long field", |_| {}, "//Alice", set(&too_long), CallError::InvalidIdentity),
            ("not the owner", |_| {}, "//Eve", set_subnet(&subnet_too_long), CallError::NotSubnetOwner),
            ("a long field", |_| {}, "//Alice", set_subnet(&subnet_too_long), CallError::InvalidIdentity),
            ("a new subnet with a long field", |_| {}, "//Eve", create, CallError::InvalidIdentity),
            ("not the owner", |_| {}, "//Eve", owner_hotkey("//m1"), CallError::BadOrigin),
            (
                "too soon",
                |state| {
                    params::set_owner_clock(state, 1, OWNER_HOTKEY, 4);
                    let mut subnet = subnets::subnet(state, 1).expect("subnet 1");
                    subnet.owner = Some(account("//Eve"));
                    subnets::put_subnet(state, 1, &subnet);
                },
                "//Eve",
                owner_hotkey("//m1"),
                CallError::TxRateLimitExceeded,
            ),
            ("a subnet's account", |_| {}, "//Alice", system, CallError::CannotUseSystemAccount),
        ],
    );
}

#[test]
fn under_425_the_symbol_of_a_missing_subnet_has_another_error() {
    let refused = call(&mut Overlay::new(&chain_of(425).state), 5, "//Alice", &symbol(9, "β"));
    assert_eq!(refused, Err(CallError::SubnetDoesNotExist));
}

#[test]
fn a_new_subnet_takes_the_first_free_symbol_when_its_own_is_taken() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let events = call(&mut state, 5, "//Alice", &symbol(1, "β")).expect("works");
    assert_eq!(events, [Event::SymbolUpdated { netuid: 1, symbol: "β".to_owned() }]);
    call(&mut state, 6, "//Eve", &Call::RegisterNetwork { hotkey: account("//new") }).expect("works");
    assert_eq!(subnets::subnet(&state, 2).expect("subnet 2").symbol, "α");
}

#[test]
fn identities_are_stored_unchanged() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let identity = Identity { name: long(256), description: long(1_024), ..Identity::default() };
    let call_of = Call::SetIdentity { identity: identity.clone().into() };
    let events = call(&mut state, 5, "//Alice", &call_of).expect("works");
    assert_eq!(events, [Event::ChainIdentitySet { coldkey: account("//Alice") }]);
    assert_eq!(identities::identity(&state, &account("//Alice")), Some(identity));

    let identity = SubnetIdentity { subnet_name: "tour".to_owned(), ..SubnetIdentity::default() };
    let hotkey = account("//new");
    let call_of = Call::RegisterNetworkWithIdentity { hotkey, identity: Some(identity.clone().into()) };
    let events = call(&mut state, 5, "//Eve", &call_of).expect("works");
    let expected = [
        price_paid("//Eve", "100"),
        Event::SubnetIdentitySet { netuid: 2 },
        Event::NetworkAdded { netuid: 2, mechanism: 1 },
    ];
    assert_eq!(events, expected);
    assert_eq!(identities::subnet_identity(&state, 2), Some(identity));
}

#[test]
fn the_owner_hotkey_changes_once_a_week() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 5, "//Eve", &Call::RegisterNetwork { hotkey: account("//new") }).expect("works");
    let set = |hotkey: &str| Call::SetOwnerHotkey { netuid: 2, hotkey: account(hotkey) };
    let events = call(&mut state, 6, "//Alice", &set("//a")).expect("governance is allowed");
    assert_eq!(events, [Event::SubnetOwnerHotkeySet { netuid: 2, hotkey: account("//a") }]);
    for either in ["//Eve", "//Alice"] {
        assert_eq!(call(&mut state, 50_405, either, &set("//b")), Err(CallError::TxRateLimitExceeded));
    }
    call(&mut state, 50_406, "//Eve", &set("//c")).expect("a week has passed");
    assert_eq!(subnets::subnet(&state, 2).expect("subnet 2").owner_hotkey, Some(account("//c")));
}
