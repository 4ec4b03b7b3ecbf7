//! The events of the pallet `Balances`, and those of new and removed accounts.
//!
//! Rules:
//! 1. As on the public network, every [`Movement`] of TAO has an event.
//! 2. The movements of a call come before its other events. In a batch, this holds for each of its calls.
//! 3. A fee is withdrawn before the call. The block's author gets it after the call.

use super::{Records, table::Public};
use taonet_chain::{Event, state::movements::Movement};

/// Divides the movements of a transaction: the withdrawal of its fee, those of its call, and the rest of its fee.
pub(super) fn around_call(all: &[Movement]) -> (&[Movement], &[Movement], &[Movement]) {
    let end = all.iter().position(|movement| *movement == Movement::EndOfFee);
    let (fee, call) = all.split_at(end.unwrap_or_default());
    let withdrawn = fee.iter().position(|movement| matches!(movement, Movement::Withdraw { .. }));
    let (charge, payment) = fee.split_at(withdrawn.map_or(0, |index| index + 1));
    (charge, call, payment)
}

/// Adds the events of a call or of the block step, together with its movements if they are known.
pub(super) fn merge(records: &mut Records, events: &[Event], movements: Option<&[Movement]>) {
    let Some(movements) = movements else { return events.iter().for_each(|event| records.convert(event)) };
    let mut items = movements.split(|movement| *movement == Movement::EndOfItem);
    let mut pending = items.next().unwrap_or_default();
    for event in events {
        // A call that failed has moved nothing, so the pending movements are those of a later call.
        if !matches!(event, Event::ItemFailed { .. }) {
            report(records, std::mem::take(&mut pending));
        }
        // A transfer that changed a balance is among the movements.
        if !matches!(event, Event::Transfer { from, to, amount } if from != to && !amount.is_zero()) {
            records.convert(event);
        }
        if *event == Event::ItemCompleted {
            pending = items.next().unwrap_or_default();
        }
    }
    [pending].into_iter().chain(items).for_each(|rest| report(records, rest));
}

pub(super) fn report(records: &mut Records, movements: &[Movement]) {
    for movement in movements {
        match *movement {
            Movement::Minted(amount) => records.add(&Public::Issued { amount: amount.units() }),
            Movement::Transfer { from, to, amount } => {
                records.add(&Public::Transfer { from, to, amount: amount.units() });
            }
            Movement::Deposit { who, amount } => {
                records.add(&Public::Deposit { who, amount: amount.units() });
            }
            Movement::Withdraw { who, amount } => {
                records.add(&Public::Withdraw { who, amount: amount.units() });
            }
            Movement::Reserved { who, amount } => {
                records.add(&Public::Reserved { who, amount: amount.units() });
            }
            Movement::Unreserved { who, amount } => {
                records.add(&Public::Unreserved { who, amount: amount.units() });
            }
            Movement::Created { account, balance } => {
                records.add(&Public::NewAccount { account });
                records.add(&Public::Endowed { account, free_balance: balance.units() });
            }
            Movement::Removed { account, dust } => {
                records.add(&Public::KilledAccount { account });
                if !dust.is_zero() {
                    records.add(&Public::DustLost { account, amount: dust.units() });
                }
            }
            Movement::Mined { netuid, index, amount } => {
                records.mined.entry((netuid, index)).or_default().push(amount);
            }
            Movement::EndOfFee | Movement::EndOfItem | Movement::EndOfPart => {}
        }
    }
}
