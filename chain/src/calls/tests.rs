//! The errors of each call in the public network's order, and the effects of a successful call.
//!
//! The rows of a table build on each other: each one passes the checks of the rows before it.

mod development;
mod dissolve;
mod draw;
mod entries;
mod governance;
mod keys;
mod locking;
mod owner;
mod properties;
mod register;
mod serve;
mod stake;
mod stake_moves;
mod swap;
mod transfer;
mod weights;

use crate::{
    AccountId, BlockContext, Body, Call, CallError, DevOptions, Event, Genesis, Hash, InvalidTransaction,
    Receipt, Reveal, RootClaimType, Transaction,
    admit::admit,
    call::{Identity, SubnetIdentity},
    dispatch,
    ledger::{
        accounts, blocks, children, claims, commits, epochs, identities, issuance, locks, neurons, params,
        stakes,
        subnets::{self, ROOT},
    },
    memory::MemoryChain,
    params::{NetworkParams, Param, ParamId, Scope, Setting, SubnetParams, Who},
    state::{MemoryState, Overlay, StateRead},
    step::step,
    testing::{account, block, body, call, chain, check_errors, dev_state, key, prefix, signed},
    violations,
};
use borsh::BorshDeserialize;
use std::collections::{BTreeMap, BTreeSet};
use taonet_subnets::amount::{Alpha, Tao};

/// Changes the parameters of subnet 1 directly.
fn with_params(state: &mut Overlay<'_>, change: impl FnOnce(&mut SubnetParams)) {
    let mut values = params::subnet(state, 1);
    change(&mut values);
    params::put_subnet(state, 1, &values);
}

/// Changes the parameters of the network directly.
fn with_network(state: &mut Overlay<'_>, change: impl FnOnce(&mut NetworkParams)) {
    let mut values = params::network(state);
    change(&mut values);
    params::put_network(state, &values);
}

/// One call of each kind. Zeros after its number are empty lists and texts, and accounts without a key.
fn one_of_each() -> Vec<Call> {
    let sample = |number: u8| {
        let mut bytes = vec![0; 4_096];
        *bytes.first_mut()? = number;
        Call::deserialize(&mut bytes.as_slice()).ok()
    };
    (0..=u8::MAX).filter_map(sample).collect()
}

#[test]
fn every_call_is_executed() {
    let base = dev_state();
    for sample in one_of_each() {
        let mut state = Overlay::new(&base);
        let result = call(&mut state, 1, "//Eve", &sample);
        assert_ne!(result, Err(CallError::CallDisabled), "{}", sample.name());
    }
}

#[test]
fn every_call_has_a_different_name() {
    let all = one_of_each();
    let names: BTreeSet<&str> = all.iter().map(Call::name).collect();
    assert!(names.len() == all.len() && names.contains("set_childkey_take"), "{names:?}");
}

fn pay(to: &str, amount: u64) -> Call {
    Call::Transfer { to: account(to), amount: Tao::new(amount) }
}

#[test]
fn errors() {
    check_errors(
        1,
        vec![
            ("more than there is", |_| {}, "//Bob", pay("//Eve", u64::MAX), CallError::InsufficientBalance),
            ("nothing to pay with", |_| {}, "//nobody", pay("//Eve", 1), CallError::InsufficientBalance),
            ("too little to open an account", |_| {}, "//Bob", pay("//new", 499), CallError::BelowMinimum),
        ],
    );
}

#[test]
fn amounts_at_the_edge() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let all = accounts::balance(&state, &account("//Bob"));
    // Nothing moves, also between accounts that do not exist.
    assert!(call(&mut state, 1, "//nobody", &pay("//new", 0)).is_ok());
    assert!(call(&mut state, 1, "//Bob", &pay("//Bob", 7)).is_ok());
    assert_eq!(accounts::balance(&state, &account("//Bob")), all);
    // Just enough to exist; then all but dust, which is destroyed with the account.
    assert!(call(&mut state, 1, "//Bob", &pay("//new", 500)).is_ok());
    let issued = issuance::issuance(&state).total;
    assert!(call(&mut state, 1, "//Bob", &pay("//new", all.units() - 500 - 499)).is_ok());
    assert_eq!(accounts::balance(&state, &account("//Bob")), Tao::ZERO);
    assert_eq!(issued.saturating_sub(issuance::issuance(&state).total), Tao::new(499));
}
