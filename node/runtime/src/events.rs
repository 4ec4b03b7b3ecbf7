//! Translates the events of a block into the form that subtensor's clients read from `System.Events`.
//!
//! Rules:
//! 1. Names and fields are subtensor's ([`table`]). Events that subtensor does not have are left out.
//! 2. Receipts show only some movements of TAO. The node executes the block again to find the others ([`balances`]).
//! 3. The last two events of every extrinsic are the fee that it paid and its outcome. From these events a client
//!    learns whether its call succeeded.
//! 4. `Sudo.sudo` succeeds even if its inner call fails, and so does an Ethereum transaction that reverts. The events
//!    `Sudid` and `Executed` have the outcome.
//! 5. An epoch has one `IncentiveAlphaEmittedToMiners` for each mechanism.
//! 6. Since runtime 495, a block that completes a dissolution ends with `NetworkDissolveCleanupCompleted`.
//!
//! Start at `of_block`, which runs when a client reads `System.Events`; the translated events are never stored. It
//! reports the block step (what the chain does before the transactions), then the extrinsic that sets the time, then
//! each transaction (`Executed::report`). `of_pallet` describes the events for the metadata.
//!
//! `convert.rs` translates single events. A *movement* is a change of a balance, recorded while the block is executed
//! again. `balances::report` turns movements into events, and `balances::merge` interleaves them with a call's own
//! events, which it passes to `EventCollector::convert`.

mod balances;
mod convert;
pub(crate) mod table;
pub(crate) mod types;

use crate::{constants::weight, errors, metadata::runtime_events, not_modelled};
use std::collections::BTreeMap;
use table::SubtensorEvent;
use taonet_chain::{
    CallError, Event, Extrinsic, Hash, Receipt, Transaction,
    extrinsic::{
        Edition, blake2_256,
        codec::{Encode, Output},
        scale_info::{Type, TypeInfo, TypeParameter, meta_type},
        types::{
            FieldInfo, add_not_modelled, enum_type,
            public::{H160, pallet_module},
            struct_type,
        },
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
    DispatchClass, DispatchEventInfo, ExitError, ExitReason, ExitRevert, ExitSucceed, Pays, Phase,
    SafeModeExit,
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

        // The topics of the event, which are always empty.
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
        runtime_events(Edition::Short)
    }
}

/// The type of a pallet's events in the metadata: those that taonet emits, and those that only subtensor has.
pub(crate) fn of_pallet(index: u8, edition: Edition) -> Type {
    let in_this_pallet = |(pallet, availability, event): table::Row| {
        (pallet == index && edition.has(availability)).then_some(event)
    };

    let of_parameters = table::OF_PARAMETERS.iter().map(table::OfParameter::row);
    let emitted: Vec<_> =
        table::EVENTS.iter().copied().chain(of_parameters).filter_map(in_this_pallet).collect();
    let never_emitted: Vec<_> =
        not_modelled::events::EVENTS.iter().copied().filter_map(in_this_pallet).collect();

    add_not_modelled(enum_type(pallet_module(index), "Event", &emitted), &never_emitted)
}

/// Collects the translated events of a block.
struct EventCollector {
    edition: Edition,
    /// The index of the extrinsic; `None` in the block step.
    extrinsic: Option<u32>,
    all: Vec<EventRecord>,
    /// The emissions of miners by netuid and mechanism index, for subnets with several mechanisms.
    mined: BTreeMap<(u16, u16), Vec<u64>>,
    /// Whether the last event was a `BatchWeightItemFailed`.
    is_in_failures: bool,
}

impl EventCollector {
    fn phase(&self) -> Phase {
        self.extrinsic.map_or(Phase::Initialization, Phase::ApplyExtrinsic)
    }

    fn add(&mut self, event: &SubtensorEvent) {
        self.add_in(&self.phase(), event);
    }

    /// Adds an event, unless the edition lacks it.
    fn add_in(&mut self, phase: &Phase, event: &SubtensorEvent) {
        self.all.extend(event.bytes(self.edition).map(|bytes| EventRecord::new(phase, &bytes)));
    }

    /// Translates a taonet event and adds the result, which may be none, one or several events.
    fn convert(&mut self, event: &Event) {
        // One extra event announces each run of failed items in a batch of weights.
        let is_failure = matches!(event, Event::BatchWeightItemFailed { .. });
        if is_failure && !self.is_in_failures {
            self.add(&SubtensorEvent::BatchWeightsFailed());
        }
        self.is_in_failures = is_failure;

        if let Event::ParamSet { netuid, setting } = *event {
            let phase = self.phase();
            self.all.extend(
                table::of_setting(netuid, setting, self.edition)
                    .map(|event| EventRecord::new(&phase, &event)),
            );
        } else if let Event::IncentiveAlphaEmittedToMiners { netuid, .. } = *event
            && self.mined.contains_key(&(netuid, netuid))
        {
            // taonet has one event for the whole subnet, and subtensor has one for each mechanism.
            for ((subnet, index), emissions) in self.mined.clone() {
                if subnet == netuid {
                    self.add(&SubtensorEvent::IncentiveAlphaEmittedToMiners { netuid: index, emissions });
                }
            }
        } else if let Some(converted) = convert::to_subtensor(event, self.edition) {
            self.add(&converted);
        }
    }
}

/// The events of a block. `parent` has the state before the block, and the block's movements of TAO. Without it,
/// `Balances` has only the transfers that the receipts show.
pub(crate) fn of_block(
    at: &BlockState<'_>,
    parent: Option<(&dyn StateRead, &[Movement])>,
) -> Vec<EventRecord> {
    let Some((transactions, results)) = (at.executed)() else { return Vec::new() };
    let mut collector = EventCollector {
        edition: Edition::of(at.state),
        extrinsic: None,
        all: Vec::new(),
        mined: BTreeMap::new(),
        is_in_failures: false,
    };

    // The movements come in parts: first that of the block step, then one for each transaction.
    let mut parts = parent.iter().flat_map(|(_, all)| all.split(|movement| *movement == Movement::EndOfPart));

    // The events before the first transaction are those of the block step.
    let step_event_count =
        results.receipts.first().map_or(results.events.len(), |receipt| receipt.first_event as usize);
    balances::merge(&mut collector, results.events.get(..step_event_count).unwrap_or_default(), parts.next());
    if parent.is_some_and(|(before, _)| safe_mode(before).until == at.height) {
        collector.add(&SubtensorEvent::Exited { reason: SafeModeExit::Timeout });
    }

    // Extrinsic 0 sets the time, so the transactions are numbered from 1.
    collector.extrinsic = Some(0);
    let dispatch_info =
        DispatchEventInfo { weight: weight(0, 0), class: DispatchClass::Mandatory, pays_fee: Pays::Yes };
    collector.add(&SubtensorEvent::ExtrinsicSuccess { dispatch_info });

    for (index, (transaction, receipt)) in (1..).zip(transactions.iter().zip(&results.receipts)) {
        collector.extrinsic = Some(index);
        let events = receipt.events(&results.events);
        let later = results.events.get(receipt.first_event as usize..).unwrap_or_default();
        let is_unreported_sudo = is_unreported_sudo(at, transaction, events, later);
        Executed { transaction, receipt, events, is_unreported_sudo }.report(&mut collector, parts.next());
    }

    // The end of the block.
    for event in &results.events {
        if let Event::NetworkRemoved { netuid } = *event
            && runtime(at.state).cleanup_event
        {
            let completed = SubtensorEvent::NetworkDissolveCleanupCompleted { netuid };
            collector.add_in(&Phase::Finalization, &completed);
        }
    }

    collector.all
}

/// Whether the governing account signed a `Sudo.sudo` whose receipt has no `Sudid`, as in blocks of taonet 0.1. `later`
/// are the events from this transaction to the end of the block.
fn is_unreported_sudo(
    at: &BlockState<'_>,
    transaction: &Transaction,
    own: &[Event],
    later: &[Event],
) -> bool {
    // `at` is the state after the block. If the governing account changed later in the block, use the former one.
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
    /// Adds the events of this transaction in subtensor's order: the withdrawal of the fee, the call, the payment of
    /// the fee, and the outcome.
    fn report(&self, collector: &mut EventCollector, movements: Option<&[Movement]>) {
        let Executed { transaction, receipt, .. } = *self;
        let who = match self.events {
            [Event::FeePaidBy { who }, ..] => *who,
            _ => transaction.body.signer,
        };
        let tip = transaction.body.tip.units();
        let fee = receipt.fee.units();

        // A fee in alpha is the first event here, but is reported after the call.
        let (fee_in_alpha, events) = match self.events {
            [first @ Event::TransactionFeePaidWithAlpha { .. }, rest @ ..] => (Some(first), rest),
            all => (None, all),
        };

        // The movements are split into the withdrawal of the fee, those of the call, and the rest of the fee's
        // settlement. All three are empty if the movements are not known.
        let balances::Phases { charge, call, payment } = balances::around_call(movements.unwrap_or_default());
        balances::report(collector, charge);
        balances::merge(collector, events, movements.map(|_| call));

        // An Ethereum transaction or a `Sudo.sudo` reports the inner result in an event, and itself succeeds.
        let mut outcome = receipt.result.map_err(|error| errors::to_subtensor(error, collector.edition));
        if let Some(executed) = events.iter().find_map(|event| ethereum(event, receipt.result)) {
            collector.add(&executed);
            outcome = Ok(());
        }
        if self.is_unreported_sudo {
            collector.add(&SubtensorEvent::Sudid { sudo_result: outcome });
            outcome = Ok(());
        }
        if let Some(ciphertext) = transaction.extrinsic().and_then(Extrinsic::encrypted) {
            collector.add(&SubtensorEvent::EncryptedSubmitted { id: blake2_256(&ciphertext), who });
        }

        if let Some(event) = fee_in_alpha {
            collector.convert(event);
        }
        if !charge.is_empty() {
            // As in subtensor, the payer's refund is reported even though it is 0.
            collector.add(&SubtensorEvent::Deposit { who, amount: 0 });
        }
        balances::report(collector, payment);
        collector.add(&SubtensorEvent::TransactionFeePaid { who, actual_fee: fee, tip });

        let dispatch_info = DispatchEventInfo {
            weight: weight(transaction.body.cost().saturating_mul(crate::apis::WEIGHT_PER_COST), 0),
            class: DispatchClass::Normal,
            pays_fee: if fee == tip { Pays::No } else { Pays::Yes },
        };
        collector.add(&match outcome {
            Ok(()) => SubtensorEvent::ExtrinsicSuccess { dispatch_info },
            Err(dispatch_error) => SubtensorEvent::ExtrinsicFailed { dispatch_error, dispatch_info },
        });
    }
}

/// The event that ends an Ethereum transaction; `None` for other events.
fn ethereum(event: &Event, result: Result<(), CallError>) -> Option<SubtensorEvent> {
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
    Some(SubtensorEvent::Executed { from, to, transaction_hash: *hash, exit_reason, extra_data })
}
