//! Precompiles: Ethereum's first four, and the ledger's, whose [`functions`](super::functions) are a table.
//!
//! Rules:
//! 1. A function that changes the ledger makes a call in the name of its direct caller. So it refuses a delegated call,
//!    with which a contract would act for whoever called it, and a static call.
//! 2. It pays the cost of that call and of its entries first. A function that reads pays for each read, and reads
//!    nothing more when its gas is used.
//! 3. An error of the ledger is a revert with its name, sentence and remedy.
//! 4. A precompile that Ethereum or the public network has, and this one lacks, reverts. An empty success could be
//!    taken for a valid proof.

use super::{
    abi::{self, Arguments},
    backend::{Backend, rao},
    functions::{Body, FUNCTIONS},
};
use crate::{
    CallError, Hash, MAX_TRANSACTION_BYTES,
    calls::count_entries,
    error::ensure,
    ethereum::{Address, GAS_PER_COST, envelope::recover, keccak},
    state::StateRead,
};
use evm::{
    interpreter::{ExitError, ExitException, ExitResult, ExitSucceed},
    standard::{PrecompileSet, State},
    uint::H160,
};
use ripemd::Ripemd160;
use sha2::{Digest, Sha256};
use std::{cell::Cell, collections::BTreeMap, sync::LazyLock};

/// The gas of every call of the ledger's precompiles. It covers the read during which the gas ends.
const BASE_GAS: u64 = 1_000;

/// The gas of a read, without its bytes.
const READ_GAS: u64 = 100;

/// The gas of starting a list, in which a database also passes removed entries.
const SCAN_GAS: u64 = 5_000;

/// The functions by address and selector.
static SELECTORS: LazyLock<BTreeMap<(u16, [u8; 4]), Body>> = LazyLock::new(|| {
    let entry = |&(address, signature, body): &(u16, &str, Body)| {
        let [a, b, c, d, ..] = keccak(signature.as_bytes()).0;
        ((address, [a, b, c, d]), body)
    };
    FUNCTIONS.iter().map(entry).collect()
});

/// The number of the precompile at an address.
pub(super) fn number(address: H160) -> Option<u16> {
    let (high, low) = address.0.split_last_chunk()?;
    let number = u16::from_be_bytes(*low);
    (high == [0; 18] && matches!(number, 1..=10 | 0x400..=0x403 | 0x800..=0x80d)).then_some(number)
}

/// Whether an address is that of a precompile of the public network.
pub(super) fn is_of_ledger(address: H160) -> bool {
    number(address).is_some_and(|number| number >= 0x400)
}

pub(super) struct Precompiles;

impl PrecompileSet<State<'_>, Backend<'_, '_>> for Precompiles {
    fn execute(
        &self,
        address: H160,
        input: &[u8],
        frame: &mut State<'_>,
        backend: &mut Backend<'_, '_>,
    ) -> Option<(ExitResult, Vec<u8>)> {
        let words = input.len().div_ceil(32) as u64;
        let output = match number(address)? {
            1 => pay(frame, if backend.rules.is_ethereum { 3_000 } else { 5_000 })
                .map(|()| ecrecover(input).map(|address| word(&address.0)).unwrap_or_default()),
            2 => pay(frame, 60 + 12 * words).map(|()| Sha256::digest(input).to_vec()),
            3 => pay(frame, 600 + 120 * words).map(|()| word(&Ripemd160::digest(input))),
            4 => pay(frame, 15 + 3 * words).map(|()| input.to_vec()),
            number => pay(frame, BASE_GAS + 12 * words).and_then(|()| call(number, input, frame, backend)),
        };
        Some(match output {
            Ok(output) => (Ok(ExitSucceed::Returned), output),
            Err(CallError::OutOfGas) => (Err(ExitException::OutOfGas.into()), Vec::new()),
            Err(error) => (Err(ExitError::Reverted), abi::error(&error.to_string())),
        })
    }
}

fn pay(frame: &mut State<'_>, gas: u64) -> Result<(), CallError> {
    frame.gasometer.record_gas64(gas).map_err(|_| CallError::OutOfGas)
}

/// Twenty bytes as a word.
fn word(bytes: &[u8]) -> Vec<u8> {
    [&[0; 12], bytes].concat()
}

fn ecrecover(input: &[u8]) -> Option<Address> {
    let padded: Vec<u8> = input.iter().copied().chain([0; 128]).take(128).collect();
    let mut arguments = Arguments::new(&padded);
    let (hash, v): (Hash, u8) = (arguments.read().ok()?, arguments.read().ok()?);
    if matches!(v, 27 | 28) { recover(hash, padded.get(64..)?, v == 28) } else { None }
}

fn call(
    precompile: u16,
    input: &[u8],
    frame: &mut State<'_>,
    backend: &mut Backend<'_, '_>,
) -> Result<Vec<u8>, CallError> {
    let (selector, arguments) = input.split_first_chunk().ok_or(CallError::InvalidPrecompileCall)?;
    let body = SELECTORS.get(&(precompile, *selector)).ok_or(CallError::InvalidPrecompileCall)?;
    // The costs of calls assume that they fit into a transaction, where a number of a list has 2 bytes and not 32.
    ensure(input.len() <= 16 * MAX_TRANSACTION_BYTES, CallError::InvalidPrecompileCall)?;
    let (arguments, context) = (&mut Arguments::new(arguments), frame.runtime.context.clone());
    match body {
        Body::Read(read) => {
            let state = Metered { state: backend.state, used: Cell::new(0), limit: frame.gasometer.gas64() };
            let output = read(&state, arguments);
            pay(frame, state.used.get()).and(output)
        }
        Body::Write(build) => {
            let is_direct = number(context.address) == Some(precompile) && !frame.gasometer.is_static;
            ensure(is_direct, CallError::IndirectPrecompileCall)?;
            let call = build(rao(context.apparent_value), arguments)?;
            pay(frame, call.cost().saturating_mul(GAS_PER_COST))?;
            let (origin, left) =
                (Address(context.caller.0).account(), frame.gasometer.gas64() / GAS_PER_COST);
            let entries = count_entries(backend.state, &backend.environment.block, &origin, &call, left);
            pay(frame, entries.unwrap_or(u64::MAX).saturating_mul(GAS_PER_COST))?;
            backend.dispatch(context.caller, &call).map(|()| Vec::new())
        }
    }
}

/// A state whose reads cost gas. It seems empty once the gas is used; then the result is dropped.
pub(super) struct Metered<'a> {
    state: &'a dyn StateRead,
    used: Cell<u64>,
    limit: u64,
}

impl Metered<'_> {
    pub(super) fn pay(&self, gas: u64) -> Result<(), CallError> {
        self.used.set(self.used.get().saturating_add(gas));
        ensure(self.used.get() <= self.limit, CallError::OutOfGas)
    }
}

impl StateRead for Metered<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.pay(READ_GAS).ok()?;
        self.state.get(key).filter(|value| self.pay(value.len() as u64 / 4).is_ok())
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        let entries = self.pay(SCAN_GAS).map(|()| self.state.scan_from(prefix, from)).into_iter().flatten();
        Box::new(entries.take_while(|(_, value)| self.pay(READ_GAS + value.len() as u64 / 4).is_ok()))
    }
}
