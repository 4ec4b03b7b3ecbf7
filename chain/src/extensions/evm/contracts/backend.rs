//! Gives the engine (the crate `evm`) access to the ledger.
//!
//! `machine.rs` creates a `Backend` for each message, and calls `finish` at its end. In between, the engine calls the
//! four traits at the end of this file. It calls `push_substate` when a call frame begins, and `pop_substate` when the
//! frame returns or reverts. So anything that a revert must undo belongs in the state, in `temporary` or in `events`.
//!
//! A precompile's *number* is its address as an integer. The *first* precompiles are those of taonet 0.1.0. On a
//! network that has only these, the higher addresses are ordinary accounts.
//!
//! Rules:
//! 1. There is no copy of the state. Each call frame opens a nested storage transaction in the [`Overlay`]. So
//!    reverting a frame also reverts the changes and events of the precompiles that the frame called.
//! 2. The engine neither creates nor destroys TAO. Fees are charged outside the engine. If a contract self-destructs
//!    and names itself as the beneficiary, its TAO stays in its account.
//! 3. The *ledger precompiles* give contracts access to staking and other native calls. If a caller attaches TAO to
//!    such a call, the caller keeps that TAO unless the precompile itself transfers it.

use super::{Environment, precompiles::first, wei};
use crate::{
    Call, CallError, Event, Hash, dispatch,
    extensions::evm::ethereum::{Address, Message, WEI_PER_RAO, keccak},
    ledger::{
        accounts::{self, EXISTENTIAL_DEPOSIT},
        blocks, contracts, params,
    },
    state::{Overlay, StateRead},
};
use evm::{
    MergeStrategy,
    backend::TransactionalBackend,
    interpreter::{
        ExitError, ExitException, ExitFatal,
        runtime::{
            Log, RuntimeBackend, RuntimeBaseBackend, RuntimeEnvironment, SetCodeOrigin, TouchKind, Transfer,
        },
    },
    uint::{H160, H256, U256},
};
use std::{cell::OnceCell, collections::BTreeMap};
use taonet_subnets::amount::Tao;

/// Placeholder code for the ledger's precompiles. This code never runs. It exists because Solidity refuses to call an
/// address without code.
const PRECOMPILE_CODE: [u8; 1] = [0xfe];

/// The last of mainnet's precompiles. None of its functions is modelled.
const GAMMA: u16 = 0x814;

/// The number of the precompile at an address, on a network that has them all.
pub(super) fn precompile_number(address: H160) -> Option<u16> {
    let (high, low) = address.0.split_last_chunk()?;
    let number = u16::from_be_bytes(*low);
    // 1 to 10 are Ethereum's precompiles. The other two ranges are mainnet's.
    (high == [0; 18] && matches!(number, 1..=10 | 0x400..=0x403 | 0x800..=GAMMA)).then_some(number)
}

/// Like [`precompile_number`], on a network that may have only the [`first`] precompiles.
fn precompile(state: &dyn StateRead, address: H160, has_only_first: impl FnOnce() -> bool) -> Option<u16> {
    let number = precompile_number(address)?;
    if number == GAMMA && crate::old_rules::precompiles::hides_what_is_left_out(state) {
        return None;
    }
    (number <= first::LAST_ADDRESS || !has_only_first()).then_some(number)
}

/// Whether a number is that of a ledger precompile, as opposed to one of Ethereum's standard precompiles.
fn is_of_ledger(number: u16) -> bool {
    number >= 0x400
}

/// The code at an address.
pub fn code(state: &dyn StateRead, address: Address) -> Vec<u8> {
    if precompile(state, H160(address.0), || first::is_all(state)).is_some_and(is_of_ledger) {
        PRECOMPILE_CODE.to_vec()
    } else {
        contracts::code(state, address)
    }
}

/// Converts wei to RAO, rounding down. An amount that is too large becomes `Tao::MAX`, which no account can pay.
pub(super) fn rao(wei: U256) -> Tao {
    (wei / WEI_PER_RAO).try_into().map_or(Tao::MAX, Tao::new)
}

/// The values that a contract can read about its network. In a block, these values come from the state. Only the runner
/// of Ethereum's state tests sets them directly. Prices are in wei.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs)]
pub struct Rules {
    pub chain_id: u64,
    pub coinbase: Address,
    pub randomness: Hash,
    pub block_gas: u64,
    pub base_price: u128,
    pub gas_price: u128,
    /// Extra gas that can pay only for deployed code and new storage words. It is not included in the remaining gas
    /// that the running contract sees.
    pub reservoir: u64,
    /// Whether gas and amounts follow Ethereum's rules exactly, as Ethereum's state tests require. If true, there are
    /// no gas surcharges, one wei is one RAO, and the balances that contracts see exclude the existential deposit.
    pub is_ethereum: bool,
}

impl Rules {
    pub(super) fn of(
        state: &dyn StateRead,
        environment: &Environment,
        message: &Message,
        gas_limit: u64,
    ) -> Rules {
        let settings = params::settings(state);
        let limits = settings.limits;
        Rules {
            chain_id: contracts::chain_id(state).unwrap_or(0),
            coinbase: Address::default(),
            randomness: environment.block.parent_hash,
            block_gas: limits.block_gas(),
            base_price: wei(limits.gas_price()),
            gas_price: wei(message.gas_price(&limits)),
            reservoir: gas_limit.saturating_sub(settings.execution_gas()),
            is_ethereum: false,
        }
    }
}

/// A key for temporary data, which is discarded after the transaction. Reverting a frame undoes its changes to this
/// data.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Temporary {
    /// An address, or a storage word of it, has been accessed. Further accesses cost less gas (EIP-2929).
    Warm(H160, Option<H256>),
    /// A word of transient storage (EIP-1153).
    Transient(H160, H256),
    /// This transaction has created the contract.
    Created(H160),
    /// The contract has self-destructed.
    Destroyed(H160),
}

/// The lengths of three lists at the start of a call frame: the state's journal, the journal of temporary data, and the
/// events. A revert truncates the lists to these lengths.
struct Frame {
    state: usize,
    journal: usize,
    events: usize,
}

/// The ledger as the engine sees it during one transaction.
pub(super) struct Backend<'a, 'b> {
    pub(super) state: &'a mut Overlay<'b>,
    pub(super) environment: Environment,
    /// The ledger's error for the most recent failed transfer.
    pub(super) refusal: Option<CallError>,
    /// The sender of the message. This field is set only while the engine starts. The engine rejects a sender that has
    /// code, so `code_size` reports 0 for this address. This lets a simulation use a contract as the sender.
    pub(super) sender: Option<H160>,
    pub(super) rules: Rules,
    events: Vec<Event>,
    frames: Vec<Frame>,
    temporary: BTreeMap<Temporary, H256>,
    /// The changes to `temporary`, each with the value before it, so that a revert can undo them.
    journal: Vec<(Temporary, Option<H256>)>,
    /// For each storage word that the transaction has written, the word's value before the transaction.
    original: BTreeMap<(H160, H256), H256>,
    has_only_first: OnceCell<bool>,
}

impl<'a, 'b> Backend<'a, 'b> {
    pub(super) fn new(state: &'a mut Overlay<'b>, environment: Environment, rules: Rules) -> Self {
        Backend {
            state,
            environment,
            refusal: None,
            sender: None,
            rules,
            events: Vec::new(),
            frames: Vec::new(),
            temporary: BTreeMap::new(),
            journal: Vec::new(),
            original: BTreeMap::new(),
            has_only_first: OnceCell::new(),
        }
    }

    /// Whether the network has only the [`first`] precompiles.
    pub(super) fn has_only_first(&self) -> bool {
        *self.has_only_first.get_or_init(|| first::is_all(self.state))
    }

    /// The number of the precompile at an address.
    pub(super) fn precompile(&self, address: H160) -> Option<u16> {
        precompile(self.state, address, || self.has_only_first())
    }

    fn is_ledger_precompile(&self, address: H160) -> bool {
        self.precompile(address).is_some_and(is_of_ledger)
    }

    /// Makes a call in the name of an address.
    pub(super) fn dispatch(&mut self, origin: H160, call: &Call) -> Result<(), CallError> {
        let origin = Address(origin.0).account();
        self.events.extend(dispatch(self.state, &self.environment.block, &origin, call)?);
        Ok(())
    }

    /// Adds the events of a call that a precompile has made itself.
    pub(super) fn emit(&mut self, events: Vec<Event>) {
        self.events.extend(events);
    }

    /// Takes up to `gas` from the reservoir, and returns how much it took.
    pub(super) fn take_from_reservoir(&mut self, gas: u64) -> u64 {
        let taken = gas.min(self.rules.reservoir);
        self.rules.reservoir -= taken;
        taken
    }

    /// Ends the transaction, and returns its events.
    pub(super) fn finish(mut self) -> Vec<Event> {
        // The engine leaves its frame open if it fails before the first instruction.
        while self.pop_substate(MergeStrategy::Discard).is_ok() {}

        for key in self.temporary.keys() {
            let Temporary::Destroyed(address) = *key else { continue };
            // Only a contract that this transaction created can be destroyed (EIP-6780). So `original` lists all of the
            // contract's storage words.
            for ((_, index), _) in self.original.range((address, H256::zero())..=(address, H256([0xff; 32])))
            {
                contracts::put_storage(self.state, Address(address.0), Hash(index.0), Hash::ZERO);
            }

            contracts::remove_code(self.state, Address(address.0));
            accounts::forget_contract(self.state, &Address(address.0).account());
        }
        self.events
    }

    fn set_temporary(&mut self, key: Temporary, value: H256) {
        let before = self.temporary.insert(key, value);
        if before != Some(value) {
            self.journal.push((key, before));
        }
    }

    /// The size and the hash of the code at an address; `None` if it has no code.
    fn code_info(&self, address: H160) -> Option<(u64, Hash)> {
        if self.is_ledger_precompile(address) {
            Some((1, keccak(&PRECOMPILE_CODE)))
        } else {
            contracts::code_info(self.state, Address(address.0))
        }
    }
}

impl RuntimeEnvironment for Backend<'_, '_> {
    fn block_hash(&self, number: U256) -> H256 {
        let block = &self.environment.block;
        let number = number.try_into().unwrap_or(u64::MAX);
        // A real block stores its parent's hash before any transaction runs, but a simulation does not. So the parent's
        // hash is taken from the block context.
        let parent = (block.number.checked_sub(1) == Some(number)).then_some(block.parent_hash);
        H256(parent.or_else(|| blocks::recent(self.state, number, block.number)).unwrap_or_default().0)
    }

    fn block_number(&self) -> U256 {
        self.environment.block.number.into()
    }

    fn block_coinbase(&self) -> H160 {
        H160(self.rules.coinbase.0)
    }

    fn block_timestamp(&self) -> U256 {
        (self.environment.timestamp_ms / 1_000).into()
    }

    fn block_difficulty(&self) -> U256 {
        U256::zero()
    }

    fn block_randomness(&self) -> Option<H256> {
        Some(H256(self.rules.randomness.0))
    }

    fn block_gas_limit(&self) -> U256 {
        self.rules.block_gas.into()
    }

    fn block_base_fee_per_gas(&self) -> U256 {
        self.rules.base_price.into()
    }

    fn blob_versioned_hash(&self, _: U256) -> H256 {
        H256::zero()
    }

    fn blob_base_fee_per_gas(&self) -> U256 {
        U256::one()
    }

    fn chain_id(&self) -> U256 {
        self.rules.chain_id.into()
    }
}

impl RuntimeBaseBackend for Backend<'_, '_> {
    fn balance(&self, address: H160) -> U256 {
        let balance = accounts::balance(self.state, &Address(address.0).account());
        if self.rules.is_ethereum {
            balance.saturating_sub(EXISTENTIAL_DEPOSIT).units().into()
        } else {
            wei(balance).into()
        }
    }

    fn code_size(&self, address: H160) -> U256 {
        match self.code_info(address) {
            Some((size, _)) if self.sender != Some(address) => size.into(),
            _ => U256::zero(),
        }
    }

    fn code_hash(&self, address: H160) -> H256 {
        let hash = match self.code_info(address) {
            Some((_, hash)) => hash,
            None if self.exists(address) => keccak(&[]),
            None => Hash::ZERO,
        };
        H256(hash.0)
    }

    fn code(&self, address: H160) -> Vec<u8> {
        code(self.state, Address(address.0))
    }

    fn storage(&self, address: H160, index: H256) -> H256 {
        H256(contracts::storage(self.state, Address(address.0), Hash(index.0)).0)
    }

    fn transient_storage(&self, address: H160, index: H256) -> H256 {
        self.temporary.get(&Temporary::Transient(address, index)).copied().unwrap_or_default()
    }

    fn exists(&self, address: H160) -> bool {
        // Every contract has a non-zero nonce, so its code need not be read. Only Ethereum's tests contain contracts
        // with a zero nonce.
        self.is_ledger_precompile(address)
            || !self.nonce(address).is_zero()
            || !self.balance(address).is_zero()
            || self.rules.is_ethereum && self.code_info(address).is_some()
    }

    fn nonce(&self, address: H160) -> U256 {
        accounts::nonce(self.state, &Address(address.0).account()).into()
    }
}

impl RuntimeBackend for Backend<'_, '_> {
    fn original_storage(&self, address: H160, index: H256) -> H256 {
        self.original.get(&(address, index)).copied().unwrap_or_else(|| self.storage(address, index))
    }

    fn deleted(&self, address: H160) -> bool {
        self.temporary.contains_key(&Temporary::Destroyed(address))
    }

    fn created(&self, address: H160) -> bool {
        self.temporary.contains_key(&Temporary::Created(address))
    }

    fn is_cold(&self, address: H160, index: Option<H256>) -> bool {
        self.precompile(address).is_none() && !self.temporary.contains_key(&Temporary::Warm(address, index))
    }

    fn mark_hot(&mut self, address: H160, _: TouchKind) {
        self.set_temporary(Temporary::Warm(address, None), H256::zero());
    }

    fn mark_storage_hot(&mut self, address: H160, index: H256) {
        self.set_temporary(Temporary::Warm(address, Some(index)), H256::zero());
    }

    fn set_storage(&mut self, address: H160, index: H256, value: H256) -> Result<(), ExitError> {
        self.original.insert((address, index), self.original_storage(address, index));
        contracts::put_storage(self.state, Address(address.0), Hash(index.0), Hash(value.0));
        Ok(())
    }

    fn set_transient_storage(&mut self, address: H160, index: H256, value: H256) -> Result<(), ExitError> {
        self.set_temporary(Temporary::Transient(address, index), value);
        Ok(())
    }

    fn log(&mut self, Log { address, topics, data }: Log) -> Result<(), ExitError> {
        let topics = topics.into_iter().map(|topic| Hash(topic.0)).collect();
        self.events.push(Event::ContractLog { address: Address(address.0), topics, data });
        Ok(())
    }

    fn mark_delete_reset(&mut self, address: H160) {
        // Only a contract that this transaction has created can be destroyed (EIP-6780).
        if self.created(address) {
            self.set_temporary(Temporary::Destroyed(address), H256::zero());
        }
    }

    fn mark_create(&mut self, address: H160) {
        self.set_temporary(Temporary::Created(address), H256::zero());
    }

    /// Does nothing: a contract is created only at an address without a nonce, and such an address has no storage.
    fn reset_storage(&mut self, _: H160) {}

    fn set_code(&mut self, address: H160, code: Vec<u8>, _: SetCodeOrigin) -> Result<(), ExitError> {
        let address = Address(address.0);
        contracts::put_code(self.state, address, code);
        self.events.push(Event::ContractCreated { address, account: address.account() });
        Ok(())
    }

    /// Does nothing, like `withdrawal`. The engine calls both methods only for fees, which are charged elsewhere.
    fn deposit(&mut self, _: H160, _: U256) {}

    fn withdrawal(&mut self, _: H160, _: U256) -> Result<(), ExitError> {
        Ok(())
    }

    fn transfer(&mut self, Transfer { source, target, value }: Transfer) -> Result<(), ExitError> {
        let amount = if !self.rules.is_ethereum {
            rao(value)
        } else if value > self.balance(source) {
            // No account can pay this, so the transfer fails below.
            Tao::MAX
        } else {
            Tao::new(value.low_u64())
        };

        // TAO that is attached to the call of a ledger precompile stays with the caller.
        if amount.is_zero() || self.is_ledger_precompile(target) {
            return Ok(());
        }

        self.dispatch(source, &Call::Transfer { to: Address(target.0).account(), amount }).map_err(|error| {
            self.refusal = Some(error);
            ExitException::OutOfFund.into()
        })
    }

    fn inc_nonce(&mut self, address: H160) -> Result<(), ExitError> {
        // A nonce must not overflow (EIP-2681).
        if self.nonce(address) == u64::MAX.into() {
            return Err(ExitException::MaxNonce.into());
        }
        accounts::count_transaction(self.state, &Address(address.0).account());
        Ok(())
    }
}

impl TransactionalBackend for Backend<'_, '_> {
    fn push_substate(&mut self) {
        self.frames.push(Frame {
            state: self.state.begin(),
            journal: self.journal.len(),
            events: self.events.len(),
        });
    }

    fn pop_substate(&mut self, strategy: MergeStrategy) -> Result<(), ExitError> {
        let frame = self.frames.pop().ok_or(ExitFatal::UnevenSubstate)?;
        let keeps = matches!(strategy, MergeStrategy::Commit);
        self.state.end(frame.state, keeps);

        if !keeps {
            self.events.truncate(frame.events);
            for (key, before) in self.journal.drain(frame.journal..).rev() {
                match before {
                    Some(value) => self.temporary.insert(key, value),
                    None => self.temporary.remove(&key),
                };
            }
        }
        Ok(())
    }
}
