//! Tests of calls: their effects, and their errors. The errors must occur in the same order as on the public network.
//!
//! This file tests the table of errors, and the calls that `dispatch.rs` executes itself: transfers, batches and
//! development calls. The submodules test the other calls of the base ledger, one family each.
//!
//! The rows passed to `check_errors` follow the order of the call's checks. So each row gets further through the checks
//! than the rows before it.

mod checks;
mod dissolve;
pub(crate) mod draw;
mod entries;
mod governance;
mod keys;
pub(crate) mod limits;
mod locking;
mod nesting;
pub(crate) mod neuron;
mod newer_than_425;
mod owner;
mod pinned;
pub(crate) mod properties;
mod restricted;
mod revised;
pub(crate) mod single_calls;
mod stake;
mod stake_moves;
mod subnets_608;
mod weights;

use crate::ledger::emission::SPLIT_PARAMS;
pub(crate) use crate::{
    AccountId, BatchMode, BlockContext, Body, Call, CallError, Code, DevOptions, Event, Genesis, Hash, Inner,
    InvalidTransaction, Receipt, Reveal, RootClaimType, Transaction,
    admit::admit,
    call::{Identity, SubnetIdentity},
    dispatch,
    ledger::{
        accounts, added_params, blocks, children, claims, commits, epochs, identities, issuance, locks,
        neurons, params, stakes,
        subnets::{self, ROOT},
    },
    memory::MemoryChain,
    params::{NetworkParams, Param, ParamId, Scope, Setting, SubnetParams, WhoMaySet},
    state::{MemoryState, Overlay, StateRead},
    step::step,
    testing::{
        Row, account, block, body, call, chain, check_errors, check_errors_under_all_revisions, dev_genesis,
        dev_state, key, prefix, signed,
    },
    violations,
};
pub(crate) use std::collections::{BTreeMap, BTreeSet};
pub(crate) use taonet_subnets::amount::{Alpha, MAX_SUPPLY, Tao};

/// Changes the parameters of subnet 1 directly.
pub(crate) fn with_params(state: &mut Overlay<'_>, change: impl FnOnce(&mut SubnetParams)) {
    let mut values = params::subnet(state, 1);
    change(&mut values);
    params::put_subnet(state, 1, &values);
}

/// Changes the parameters of the network directly.
pub(crate) fn with_network(state: &mut Overlay<'_>, change: impl FnOnce(&mut NetworkParams)) {
    let mut values = params::network(state);
    change(&mut values);
    params::put_network(state, &values);
}

/// The `PricePaid` event for an amount given in TAO.
pub(crate) fn price_paid(uri: &str, amount: &str) -> Event {
    Event::PricePaid { who: account(uri), amount: amount.parse().expect("an amount") }
}

#[test]
fn every_call_has_a_different_name() {
    let all = Vec::from_iter(Call::one_of_each());
    let names: BTreeSet<&str> = all.iter().map(Call::name).collect();
    assert!(names.len() == all.len() && names.contains("set_childkey_take"), "{names:?}");
}

pub(crate) fn pay(to: &str, amount: u64) -> Call {
    Call::Transfer { to: account(to), amount: Tao::new(amount) }
}

#[test]
fn errors() {
    check_errors(
        1,
        vec![
            ("above the balance", |_| {}, "//Bob", pay("//Eve", u64::MAX), CallError::InsufficientBalance),
            ("the sender has no TAO", |_| {}, "//nobody", pay("//Eve", 1), CallError::InsufficientBalance),
            ("too little to open an account", |_| {}, "//Bob", pay("//new", 499), CallError::BelowMinimum),
        ],
    );
}

#[test]
fn amounts_at_the_edge() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let all = accounts::balance(&state, &account("//Bob"));
    // A transfer of 0 succeeds even between accounts that do not exist. A transfer to oneself changes nothing.
    assert!(call(&mut state, 1, "//nobody", &pay("//new", 0)).is_ok());
    assert!(call(&mut state, 1, "//Bob", &pay("//Bob", 7)).is_ok());
    assert_eq!(accounts::balance(&state, &account("//Bob")), all);
    // Bob first sends the existential deposit, and then all but 499 RAO. That remainder is below the deposit, so it
    // is destroyed with the account.
    assert!(call(&mut state, 1, "//Bob", &pay("//new", 500)).is_ok());
    let issued = issuance::in_accounts(&state);
    assert!(call(&mut state, 1, "//Bob", &pay("//new", all.units() - 500 - 499)).is_ok());
    assert_eq!(accounts::balance(&state, &account("//Bob")), Tao::ZERO);
    assert_eq!(issued.saturating_sub(issuance::in_accounts(&state)), Tao::new(499));
}

pub(crate) fn pay_eve(amount: Tao) -> Call {
    Call::Transfer { to: account("//Eve"), amount }
}

#[test]
fn an_account_is_kept_alive_on_request() {
    let base = dev_state();
    let (alice, to) = (account("//Alice"), account("//Eve"));
    let all = accounts::balance(&base, &alice);
    let deposit = accounts::EXISTENTIAL_DEPOSIT;
    let keep = |amount| Call::TransferKeepAlive { to, amount };
    let table = [
        (pay_eve(all), Ok(()), Tao::ZERO),
        (keep(all.saturating_sub(deposit)), Ok(()), deposit),
        (keep(all.saturating_sub(Tao::new(499))), Err(CallError::InsufficientBalance), all),
        (Call::TransferAll { to, keep_alive: false }, Ok(()), Tao::ZERO),
        (Call::TransferAll { to, keep_alive: true }, Ok(()), deposit),
    ];
    for (transfer, expected, left) in table {
        let mut state = Overlay::new(&base);
        assert_eq!(call(&mut state, 1, "//Alice", &transfer).map(drop), expected, "{transfer:?}");
        assert_eq!(accounts::balance(&state, &alice), left, "{transfer:?}");
        assert_eq!(violations(&state), []);
    }
}

#[test]
fn a_failed_call_stops_a_batch_according_to_its_mode() {
    let base = dev_state();
    let inner = |amount| Inner::new(pay_eve(amount)).expect("an ordinary call");
    let calls = vec![inner(Tao::new(1_000)), inner(Tao::MAX), inner(Tao::new(30_000))];
    let before = accounts::balance(&base, &account("//Eve")).units();
    let error = CallError::InsufficientBalance;
    let table = [
        (BatchMode::Stop, Ok(Some(Event::BatchInterrupted { index: 1, error })), 1_000),
        (BatchMode::All, Err(error), 0),
        (BatchMode::Force, Ok(Some(Event::ItemFailed { index: 1, error })), 31_000),
    ];
    for (mode, expected, paid) in table {
        let mut state = Overlay::new(&base);
        let result = call(&mut state, 1, "//Alice", &Call::Batch { calls: calls.clone(), mode });
        assert_eq!(result.map(|events| events.get(1).cloned()), expected);
        assert_eq!(accounts::balance(&state, &account("//Eve")).units() - before, paid, "{mode:?}");
    }
}

#[test]
fn a_batch_is_no_ordinary_call() {
    let calls = vec![Inner::new(pay_eve(Tao::new(1))).expect("an ordinary call")];
    assert_eq!(Inner::new(Call::Batch { calls, mode: BatchMode::All }), None);
}

#[test]
fn development_calls_cannot_be_nested() {
    let account = account("//Alice");
    let transfer = Call::Transfer { to: account, amount: Tao::new(1) };
    let inner = Inner::new(transfer.clone()).expect("an ordinary call");
    assert_eq!(inner.call(), &transfer);
    let outer = Call::DevImpersonate { account, call: inner };
    assert_eq!(Inner::new(outer.clone()), None);
    assert_eq!(Inner::new(Call::DevFund { account, amount: Tao::new(1) }), None);
    // The first 33 bytes are the call's number and its account. Repeating them encodes 30,000 nested calls.
    let head = borsh::to_vec(&outer).expect("encoding succeeds")[..33].to_vec();
    let deep = head.repeat(30_000);
    assert!(borsh::from_slice::<Call>(&deep).is_err());
    let bytes = borsh::to_vec(&outer).expect("encoding succeeds");
    assert_eq!(borsh::from_slice::<Call>(&bytes).expect("decoding succeeds"), outer);
}

#[test]
fn development_calls_are_known_by_their_numbers() {
    for call in Call::one_of_each() {
        let number = borsh::to_vec(&call).expect("encoding succeeds")[0];
        assert_eq!(
            call.is_development(),
            crate::call::DEVELOPMENT_CALLS.contains(&number),
            "{}",
            call.name()
        );
    }
}

/// Somebody without money or rights.
const NOBODY: &str = "//nobody";

pub(crate) fn fund(uri: &str, amount: u64) -> Call {
    Call::DevFund { account: account(uri), amount: Tao::new(amount) }
}

fn dev_set(netuid: Option<u16>, name: &str, value: i128) -> Call {
    let param = Param::by_name(name).expect("a parameter");
    Call::DevSetParam { netuid, param: param.id, value }
}

fn as_account(uri: &str, call: Call) -> Call {
    Call::DevImpersonate { account: account(uri), call: Inner::new(call).expect("an ordinary call") }
}

#[test]
fn errors_of_development_calls() {
    let of_subnet = |call: Call| Call::DevImpersonate {
        account: accounts::subnet_account(1),
        call: Inner::new(call).expect("an ordinary call"),
    };
    let at = |uid| Call::DevRegisterAt { netuid: 1, uid, hotkey: account("//new") };
    let rows: Vec<Row> = vec![
        ("the UID of the owner's hotkey", |_| {}, "//Two", at(0), CallError::NoNeuronIdAvailable),
        ("a UID that nobody has", |_| {}, "//Two", at(200), CallError::NoNeuronIdAvailable),
        ("above the supply cap", |_| {}, NOBODY, fund(NOBODY, MAX_SUPPLY), CallError::SupplyExhausted),
        ("too little to open an account", |_| {}, NOBODY, fund(NOBODY, 499), CallError::BelowMinimum),
        (
            "funding a subnet's account",
            |_| {},
            NOBODY,
            Call::DevFund { account: accounts::subnet_account(1), amount: Tao::new(1_000) },
            CallError::CannotUseSystemAccount,
        ),
        (
            "impersonating a subnet's account",
            |_| {},
            NOBODY,
            of_subnet(pay(NOBODY, 1_000)),
            CallError::CannotUseSystemAccount,
        ),
        (
            "the inner call fails",
            |_| {},
            NOBODY,
            as_account("//Two", pay(NOBODY, u64::MAX)),
            CallError::InsufficientBalance,
        ),
        (
            "a network parameter with a netuid",
            |_| {},
            NOBODY,
            dev_set(Some(1), "tx_rate_limit", 1),
            CallError::InvalidValue,
        ),
        ("no such subnet", |_| {}, NOBODY, dev_set(Some(77), "tempo", 50), CallError::SubnetDoesNotExist),
        ("a constant", |_| {}, NOBODY, dev_set(None, "existential_deposit", 500), CallError::CallDisabled),
        (
            "out of range",
            |_| {},
            NOBODY,
            dev_set(Some(1), "tempo", -1),
            Param::by_name("tempo").expect("a parameter").error,
        ),
    ];
    check_errors(5, rows);
}

#[test]
fn funding_raises_the_issuance() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let before = issuance::issuance(&state).total;
    let events = call(&mut state, 1, NOBODY, &fund(NOBODY, 7_000)).expect("the call succeeds");
    assert_eq!(events, [Event::Funded { account: account(NOBODY), amount: Tao::new(7_000) }]);
    assert_eq!(accounts::balance(&state, &account(NOBODY)), Tao::new(7_000));
    assert_eq!(issuance::issuance(&state).total, before.saturating_add(Tao::new(7_000)));
    assert_eq!(violations(&state), []);
}

/// A state in which an ordinary parameter change would fail, because every block is in the freeze window.
fn reluctant() -> MemoryState {
    let mut base = dev_state();
    let mut state = Overlay::new(&base);
    with_network(&mut state, |network| network.admin_freeze_window = u16::MAX);
    let changes = state.into_changes();
    base.apply(&changes);
    base
}

/// The parameters that a newer rule has replaced, with the error for setting them today.
const REPLACED: [(ParamId, CallError); 4] = [
    (ParamId::subnet_owner_cut, CallError::Deprecated),
    (ParamId::owner_cut_enabled, CallError::Deprecated),
    (ParamId::num_root_claims, CallError::ReplacedByBaskets),
    (ParamId::root_claim_threshold, CallError::InvalidRootClaimThreshold),
];

/// All other parameters that `set_param` knows.
fn todays_params() -> impl Iterator<Item = &'static Param> {
    let is_replaced = |param: &Param| REPLACED.iter().any(|(id, _)| *id == param.id);
    Param::all().filter(move |param| param.id.is_known_to_set_param() && !is_replaced(param))
}

#[test]
fn anybody_sets_every_parameter_that_is_not_built_in_at_any_time() {
    let base = reluctant();
    for param in todays_params() {
        let netuid = (param.scope != Scope::Network).then_some(1);
        let value = match param.name {
            "min_allowed_uids" => 1,
            _ => param.default.clamp(param.min, param.max),
        };
        let mut state = Overlay::new(&base);
        let liquid = call(&mut state, 19, NOBODY, &dev_set(Some(1), "liquid_alpha_enabled", 1));
        assert!(liquid.is_ok(), "{liquid:?}");
        for _ in 0..2 {
            let result = call(&mut state, 19, NOBODY, &dev_set(netuid, param.name, value));
            let expected = match param.who {
                WhoMaySet::Constant => Err(CallError::CallDisabled),
                _ if param.name == "runtime" || SPLIT_PARAMS.contains(&param.id) => {
                    Err(CallError::CallDisabled)
                }
                _ => Ok(Event::ParamSet { netuid, setting: Setting { param: param.id, value } }),
            };
            assert_eq!(result.map(|events| events[0].clone()), expected, "{param}");
        }
        assert_eq!(violations(&state), [], "{param}");
    }
}

#[test]
fn a_new_tempo_starts_a_new_cycle() {
    let base = reluctant();
    let mut state = Overlay::new(&base);
    call(&mut state, 19, NOBODY, &dev_set(Some(1), "tempo", 7)).expect("the call succeeds");
    assert_eq!(params::subnet(&state, 1).tempo, 7);
    assert_eq!(subnets::state_of(&state, 1).expect("subnet 1").clock.last_epoch_block, 19);
}

#[test]
fn events_name_the_impersonated_account() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let before = accounts::balance(&state, &account("//Bob"));
    let events = call(&mut state, 1, NOBODY, &as_account("//Bob", pay(NOBODY, 5_000))).expect("works");
    let paid = Event::Transfer { from: account("//Bob"), to: account(NOBODY), amount: Tao::new(5_000) };
    assert_eq!(events, [paid]);
    assert_eq!(accounts::balance(&state, &account("//Bob")), before.saturating_sub(Tao::new(5_000)));
    let take_over = Call::SetAuthorities { authorities: Vec::new() };
    let refused = call(&mut state, 1, NOBODY, &as_account("//Alice", take_over));
    assert_eq!(refused, Err(CallError::InvalidAuthorities), "only the empty list is wrong");
}

#[test]
fn the_receipt_has_the_inner_error_and_the_signer_pays() {
    let mut chain = chain();
    let signer = accounts::balance(&chain.state, &account("//Bob"));
    let failing = signed(&chain, "//Bob", as_account("//Two", pay(NOBODY, u64::MAX)));
    let (_, outcome) = chain.produce(vec![failing]);
    assert_eq!(outcome.receipts[0].result, Err(CallError::InsufficientBalance));
    assert!(!outcome.receipts[0].fee.is_zero());
    assert!(accounts::balance(&chain.state, &account("//Bob")) <= signer);
}

#[test]
fn other_networks_refuse_development_calls() {
    let mut genesis = dev_genesis();
    genesis.dev = false;
    let mut chain = MemoryChain::new(&genesis).expect("the genesis builds");
    let calls = [fund(NOBODY, 7_000), dev_set(Some(1), "tempo", 7), as_account("//Bob", pay(NOBODY, 5_000))];
    for development in calls {
        let transaction = signed(&chain, "//Alice", development.clone());
        let refusal = Err(InvalidTransaction::Call(CallError::NotADevelopmentNetwork));
        assert_eq!(admit(&chain.state, 1, &transaction), refusal);
        let (block, _) = chain.produce(vec![transaction]);
        assert_eq!(block.transactions, [], "the block must not include the transaction");
        let dispatched = call(&mut Overlay::new(&chain.state), 1, "//Alice", &development);
        assert_eq!(dispatched, Err(CallError::NotADevelopmentNetwork));
    }
}

#[test]
fn numbers_of_errors_ascend_so_none_is_used_twice() {
    assert!(CallError::ALL.is_sorted_by(|a, b| a.number() < b.number()));
}

#[test]
fn there_are_eighteen_codes() {
    assert_eq!(Code::ALL.len(), 18);
}

#[test]
fn every_error_has_a_unique_name_and_number_and_a_remedy() {
    for &error in CallError::ALL {
        assert_eq!(CallError::from_number(error.number()), Some(error));
        assert_eq!(CallError::ALL.iter().find(|other| other.name() == error.name()), Some(&error));
        assert!(error.sentence().ends_with('.') && error.remedy().ends_with('.'), "{error:?}");
        let bytes = borsh::to_vec(&error).expect("encoding succeeds");
        assert_eq!(borsh::from_slice::<CallError>(&bytes).expect("decoding succeeds"), error);
    }
    assert_eq!(CallError::from_number(0), None);
    assert!(borsh::from_slice::<CallError>(&[0, 0]).is_err());
}
