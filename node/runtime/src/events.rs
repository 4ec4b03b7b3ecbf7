//! The events of a block, as the tools of the public network read them.
//!
//! Rules:
//! 1. Names and fields are the public network's ([`table`]). Events that the public network does not have are left out.
//! 2. Receipts show only some movements of TAO. The node executes the block again for the others ([`balances`]).
//! 3. The last two events of every extrinsic are the fee that it paid and its outcome. From these events a client
//!    learns whether its call succeeded.
//! 4. `Sudo.sudo` succeeds even if its inner call fails, and so does an Ethereum transaction that reverts. The events
//!    `Sudid` and `Executed` have the outcome.
//! 5. An epoch has one `IncentiveAlphaEmittedToMiners` for each mechanism.
//! 6. Under runtime 495, a block that completes a dissolution ends with `NetworkDissolveCleanupCompleted`.

mod balances;
mod convert;
pub(crate) mod table;
pub(crate) mod types;

use crate::{constants::weight, metadata::pallet_enums, not_modelled};
use std::collections::BTreeMap;
use table::Public;
use taonet_chain::{
    CallError, Event, Extrinsic, Hash, Receipt, Transaction,
    extrinsic::{
        blake2_256,
        codec::{Encode, Output},
        scale_info::{Type, TypeInfo, TypeParameter, meta_type},
        types::{FieldInfo, add_not_modelled, enum_type, public::H160, struct_type},
    },
    field_infos,
    ledger::{
        added_params::runtime,
        governance::{governance, safe_mode},
    },
    state::{StateRead, movements::Movement},
};
use taonet_node::substrate::BlockState;
use types::{
    DispatchClass, DispatchError, DispatchEventInfo, ExitError, ExitReason, ExitRevert, ExitSucceed, Pays,
    Phase, SafeModeExit,
};

/// The number of the pallet for calls of governance.
const SUDO: u8 = 12;

/// An event with its place in the block.
pub(crate) struct EventRecord {
    /// The encoded phase and event.
    bytes: Vec<u8>,
}

impl EventRecord {
    fn new(phase: &Phase, event: &[u8]) -> EventRecord {
        EventRecord { bytes: [&phase.encode(), event].concat() }
    }
}

impl Encode for EventRecord {
    fn encode_to<O: Output + ?Sized>(&self, output: &mut O) {
        output.write(&self.bytes);
        Vec::<Hash>::new().encode_to(output);
    }
}

impl TypeInfo for EventRecord {
    type Identity = Self;

    fn type_info() -> Type {
        // polkadot.js takes the type of events from the first type parameter.
        let parameters = [("E", meta_type::<RuntimeEvent>()), ("T", meta_type::<Hash>())];
        let type_params = parameters.map(|(name, kind)| TypeParameter::new(name, Some(kind))).into();
        let fields: &[FieldInfo] = field_infos!({ phase: Phase, event: RuntimeEvent, topics: Vec<Hash> });
        Type { type_params, ..struct_type("frame_system", "EventRecord", fields) }
    }
}

/// Describes the events of all pallets.
pub(crate) struct RuntimeEvent;

impl TypeInfo for RuntimeEvent {
    type Identity = Self;

    fn type_info() -> Type {
        pallet_enums("RuntimeEvent", |pallet| pallet.events)
    }
}

/// The type of a pallet's events.
pub(crate) fn of_pallet(index: u8, module: &'static str) -> Type {
    let own = |(pallet, event): table::Row| (pallet == index).then_some(event);
    let emitted =
        table::EVENTS.iter().copied().chain(table::OF_PARAMETERS.iter().map(table::OfParameter::row));
    let emitted = enum_type(module, "Event", &emitted.filter_map(own).collect::<Vec<_>>());
    add_not_modelled(
        emitted,
        &not_modelled::events::EVENTS.iter().copied().filter_map(own).collect::<Vec<_>>(),
    )
}

/// The events of a block so far.
#[derive(Default)]
struct Records {
    /// The index of the extrinsic; `None` in the block step.
    extrinsic: Option<u32>,
    all: Vec<EventRecord>,
    /// The pay of miners by netuid and index, for subnets with several mechanisms.
    mined: BTreeMap<(u16, u16), Vec<u64>>,
    /// Whether the last event was a `BatchWeightItemFailed`.
    is_in_failures: bool,
}

impl Records {
    fn phase(&self) -> Phase {
        self.extrinsic.map_or(Phase::Initialization, Phase::ApplyExtrinsic)
    }

    fn add(&mut self, event: &Public) {
        self.all.push(EventRecord::new(&self.phase(), &event.bytes()));
    }

    /// Adds the public network's form of an event of this network, if it has one.
    fn convert(&mut self, event: &Event) {
        let is_failure = matches!(event, Event::BatchWeightItemFailed { .. });
        if !std::mem::replace(&mut self.is_in_failures, is_failure) && is_failure {
            self.add(&Public::BatchWeightsFailed());
        }
        if let Event::ParamSet { netuid, setting } = *event {
            let phase = self.phase();
            self.all.extend(table::of_setting(netuid, setting).map(|event| EventRecord::new(&phase, &event)));
        } else if let Event::IncentiveAlphaEmittedToMiners { netuid, .. } = *event
            && self.mined.contains_key(&(netuid, netuid))
        {
            for ((_, index), emissions) in self.mined.clone().into_iter().filter(|((of, _), _)| *of == netuid)
            {
                self.add(&Public::IncentiveAlphaEmittedToMiners { netuid: index, emissions });
            }
        } else if let Some(public) = convert::public(event) {
            self.add(&public);
        }
    }
}

/// The events of a block. `parent` is the state before the block, and the block's movements. Without it,
/// `Balances` has only the transfers that the receipts show.
pub(crate) fn of_block(
    at: &BlockState<'_>,
    parent: Option<(&dyn StateRead, &[Movement])>,
) -> Vec<EventRecord> {
    let Some((transactions, results)) = (at.executed)() else { return Vec::new() };
    let mut records = Records::default();
    let mut parts = parent.iter().flat_map(|(_, all)| all.split(|movement| *movement == Movement::EndOfPart));
    let of_step =
        results.receipts.first().map_or(results.events.len(), |receipt| receipt.first_event as usize);
    balances::merge(&mut records, results.events.get(..of_step).unwrap_or_default(), parts.next());
    if parent.is_some_and(|(before, _)| safe_mode(before).until == at.height) {
        records.add(&Public::Exited { reason: SafeModeExit::Timeout });
    }
    // Extrinsic 0 sets the time, so the transactions are numbered from 1.
    records.extrinsic = Some(0);
    let dispatch_info =
        DispatchEventInfo { weight: weight(0, 0), class: DispatchClass::Mandatory, pays_fee: Pays::Yes };
    records.add(&Public::ExtrinsicSuccess { dispatch_info });
    for (index, (transaction, receipt)) in (1..).zip(transactions.iter().zip(&results.receipts)) {
        records.extrinsic = Some(index);
        let later = results.events.get(receipt.first_event as usize..).unwrap_or_default();
        let is_unreported_sudo = is_unreported_sudo(at, transaction, receipt.events(&results.events), later);
        let executed =
            Executed { transaction, receipt, events: receipt.events(&results.events), is_unreported_sudo };
        executed.report(&mut records, parts.next());
    }
    for event in &results.events {
        if let Event::NetworkRemoved { netuid } = *event
            && runtime(at.state).cleanup_event
        {
            let completed = Public::NetworkDissolveCleanupCompleted { netuid };
            records.all.push(EventRecord::new(&Phase::Finalization, &completed.bytes()));
        }
    }
    records.all
}

/// Whether the governing account signed a `Sudo.sudo` whose receipt has no `Sudid`, as in blocks of taonet 0.1. `later`
/// are the events from this transaction to the end of the block.
fn is_unreported_sudo(
    at: &BlockState<'_>,
    transaction: &Transaction,
    own: &[Event],
    later: &[Event],
) -> bool {
    let former = later.iter().find_map(|event| match event {
        Event::GovernanceChanged { from, .. } => Some(*from),
        _ => None,
    });
    transaction.extrinsic().and_then(Extrinsic::pallet) == Some(SUDO)
        && !own.iter().any(|event| matches!(event, Event::Sudid { .. }))
        && transaction.body.signer == former.unwrap_or_else(|| governance(at.state).account)
}

/// A transaction of a block, with its results.
struct Executed<'a> {
    transaction: &'a Transaction,
    receipt: &'a Receipt,
    events: &'a [Event],
    is_unreported_sudo: bool,
}

impl Executed<'_> {
    fn report(&self, records: &mut Records, movements: Option<&[Movement]>) {
        let Executed { transaction, receipt, .. } = *self;
        let who =
            if let [Event::FeePaidBy { who }, ..] = self.events { *who } else { transaction.body.signer };
        let tip = transaction.body.tip.units();
        let fee = receipt.fee.units();
        let (in_alpha, events) = match self.events {
            [first @ Event::TransactionFeePaidWithAlpha { .. }, rest @ ..] => (Some(first), rest),
            all => (None, all),
        };
        let (charge, of_call, payment) = balances::around_call(movements.unwrap_or_default());
        balances::report(records, charge);
        balances::merge(records, events, movements.map(|_| of_call));
        let mut outcome = receipt.result.map_err(DispatchError::from);
        if let Some(executed) = events.iter().find_map(|event| ethereum(event, receipt.result)) {
            records.add(&executed);
            outcome = Ok(());
        }
        if self.is_unreported_sudo {
            records.add(&Public::Sudid { sudo_result: std::mem::replace(&mut outcome, Ok(())) });
        }
        if let Some(ciphertext) = transaction.extrinsic().and_then(Extrinsic::encrypted) {
            records.add(&Public::EncryptedSubmitted { id: blake2_256(&ciphertext), who });
        }
        in_alpha.inspect(|event| records.convert(event));
        if !charge.is_empty() {
            // As on the public network, the payer's refund is reported even though it is 0.
            records.add(&Public::Deposit { who, amount: 0 });
        }
        balances::report(records, payment);
        records.add(&Public::TransactionFeePaid { who, actual_fee: fee, tip });
        let dispatch_info = DispatchEventInfo {
            weight: weight(transaction.body.cost().saturating_mul(crate::apis::WEIGHT_PER_COST), 0),
            class: DispatchClass::Normal,
            pays_fee: if fee == tip { Pays::No } else { Pays::Yes },
        };
        records.add(&match outcome {
            Ok(()) => Public::ExtrinsicSuccess { dispatch_info },
            Err(dispatch_error) => Public::ExtrinsicFailed { dispatch_error, dispatch_info },
        });
    }
}

/// The event that ends an Ethereum transaction; `None` for other events.
fn ethereum(event: &Event, result: Result<(), CallError>) -> Option<Public> {
    let Event::EthereumExecuted { hash, from, to, reason, .. } = event else { return None };
    let exit_reason = match result {
        Ok(()) => ExitReason::Succeed(ExitSucceed::Returned),
        Err(CallError::ContractReverted) => ExitReason::Revert(ExitRevert::Reverted),
        Err(CallError::OutOfGas) => ExitReason::Error(ExitError::OutOfGas),
        Err(error) => ExitReason::Error(ExitError::Other(error.name().to_owned())),
    };
    let from = H160(from.0);
    let to = H160(to.0);
    let extra_data = reason.clone().into_bytes();
    Some(Public::Executed { from, to, transaction_hash: *hash, exit_reason, extra_data })
}
