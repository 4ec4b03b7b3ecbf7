//! Formats why a neuron's rewards differ from those of the epoch before.

use super::{Page, amount, grouped, percent};
use crate::epoch::change::Change;

/// An effect below this number of base units would be shown as 0.
const VISIBLE: u64 = 50_000;

/// The text about a change of rewards.
pub fn change(change: &Change) -> String {
    let mut page = Page::new(false);
    let block = grouped(change.earlier_block);
    let pay = amount(change.pay);
    let earlier = amount(change.earlier_pay);
    page.line(&if pay == earlier {
        format!("Its reward of {pay} α is the same as in the previous epoch, in block {block}")
    } else {
        format!("Its reward went from {earlier} α in the epoch at block {block} to {pay} α")
    });

    for cause in change.causes.iter().filter(|cause| cause.effect.unsigned_abs() >= VISIBLE) {
        let sign = if cause.effect < 0 { '−' } else { '+' };
        step!(page, "", "{sign}{} α because {}", amount(cause.effect.unsigned_abs()), cause.because);
    }

    if let Some([old, new]) = change.take.map(|takes| takes.map(percent)) {
        step!(
            page,
            "",
            "its take is {new} instead of {old}, which changes the split between its owner and its stakers"
        );
    }

    page.finish()
}
