//! The events of the pallet `Balances`, and those of new and removed accounts.
//!
//! Rules:
//! 1. As in subtensor, every [`Movement`] of TAO has an event.
//! 2. The movements of a call come before its other events. In a batch, this holds for each of its calls.
//! 3. A fee is withdrawn before the call. The block's author gets it after the call.

use super::{EventCollector, table::SubtensorEvent};
use taonet_chain::{Event, state::movements::Movement};

/// The movements of one transaction, in the order in which they are reported.
pub(super) struct Phases<'a> {
    /// The movements of the fee up to its withdrawal from the payer.
    pub(super) charge: &'a [Movement],
    /// The movements of the call.
    pub(super) call: &'a [Movement],
    /// The remaining movements of the fee.
    pub(super) payment: &'a [Movement],
}

/// Divides the movements of a transaction. taonet settles the whole fee before the call, but subtensor's events show
/// only the withdrawal before it.
pub(super) fn around_call(all: &[Movement]) -> Phases<'_> {
    let end = all.iter().position(|movement| *movement == Movement::EndOfFee);
    let (fee, call) = all.split_at(end.unwrap_or_default());

    let withdrawn = fee.iter().position(|movement| matches!(movement, Movement::Withdraw { .. }));
    let (charge, payment) = fee.split_at(withdrawn.map_or(0, |index| index + 1));

    Phases { charge, call, payment }
}

/// Adds the events of a call or of the block step, together with its movements if they are known.
pub(super) fn merge(collector: &mut EventCollector, events: &[Event], movements: Option<&[Movement]>) {
    let Some(movements) = movements else {
        for event in events {
            collector.convert(event);
        }
        return;
    };

    // A batch has one group of movements for each completed call. `pending` is the next group to report.
    let mut items = movements.split(|movement| *movement == Movement::EndOfItem);
    let mut pending = items.next().unwrap_or_default();

    for event in events {
        // A call that failed has moved nothing, so the pending movements are those of a later call.
        if !matches!(event, Event::ItemFailed { .. }) {
            report(collector, std::mem::take(&mut pending));
        }

        // A transfer that changed a balance is among the movements.
        if !matches!(event, Event::Transfer { from, to, amount } if from != to && !amount.is_zero()) {
            collector.convert(event);
        }

        if *event == Event::ItemCompleted {
            pending = items.next().unwrap_or_default();
        }
    }

    report(collector, pending);
    for rest in items {
        report(collector, rest);
    }
}

/// Adds the events that stand for these movements.
pub(super) fn report(collector: &mut EventCollector, movements: &[Movement]) {
    for movement in movements {
        match *movement {
            Movement::Minted(amount) => collector.add(&SubtensorEvent::Issued { amount: amount.units() }),
            Movement::Transfer { from, to, amount } => {
                collector.add(&SubtensorEvent::Transfer { from, to, amount: amount.units() });
            }
            Movement::Deposit { who, amount } => {
                collector.add(&SubtensorEvent::Deposit { who, amount: amount.units() });
            }
            Movement::Withdraw { who, amount } => {
                collector.add(&SubtensorEvent::Withdraw { who, amount: amount.units() });
            }
            Movement::Reserved { who, amount } => {
                collector.add(&SubtensorEvent::Reserved { who, amount: amount.units() });
            }
            Movement::Unreserved { who, amount } => {
                collector.add(&SubtensorEvent::Unreserved { who, amount: amount.units() });
            }
            Movement::Created { account, balance } => {
                collector.add(&SubtensorEvent::NewAccount { account });
                collector.add(&SubtensorEvent::Endowed { account, free_balance: balance.units() });
            }
            Movement::Removed { account, dust } => {
                collector.add(&SubtensorEvent::KilledAccount { account });
                if !dust.is_zero() {
                    collector.add(&SubtensorEvent::DustLost { account, amount: dust.units() });
                }
            }
            Movement::Mined { netuid, index, amount } => {
                // No event yet: these are collected for `IncentiveAlphaEmittedToMiners`.
                collector.mined.entry((netuid, index)).or_default().push(amount);
            }
            Movement::EndOfFee | Movement::EndOfItem | Movement::EndOfPart => {}
        }
    }
}
