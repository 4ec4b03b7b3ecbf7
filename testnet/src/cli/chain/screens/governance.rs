//! Formats governance, proposals, safe mode and guards.
//!
//! Governance belongs either to one account or to the *holders*, who vote with their *voice* (voting power, in TAO).
//! The *guardian* is a key that can veto proposals and enter safe mode. A *guard* is unrelated to it, and protects one
//! coldkey against theft. `Fields` builds lines of a label and a value, and its `.0` is the finished text.

use super::events::{event, events};
use crate::cli::{
    input::names::Names,
    output::{
        exact, grouped, rounded,
        table::{Fields, Table},
        wrap,
    },
};
use serde_json::Value;
use taonet_api::proto;

/// Formats a future block and its distance from the current `height`: `block 1,240 (in 6)`.
fn later(block: u64, height: u64) -> String {
    format!("block {} (in {})", grouped(block), grouped(block.saturating_sub(height)))
}

/// Formats who governs, to whom governance is offered, and the proposals. "Voice" is voting power.
pub(crate) fn governance(answer: &proto::Governance, names: &Names) -> String {
    let mut lines = with_governance(Fields::new(names), answer, names);
    if let Some(block) = answer.next_count {
        lines = lines.add(
            "offered to",
            format!("token holders; their voting power is counted in {}", later(block, answer.height)),
        );
    } else if let Some(successor) = &answer.successor {
        lines = lines.add("offered to", successor);
    }

    let mut voice = format!("{} τ", rounded(answer.voice));
    if !answer.holders_govern {
        voice += &format!("; holders need {} τ of voting power to govern", rounded(answer.needed_voice));
    }
    let lines =
        lines.add("voice", voice).add("safe mode", safe_mode_state(answer.safe_mode_until, answer.height));

    if answer.proposals.is_empty() {
        return lines.add("proposals", "none").0;
    }

    let table = Table::new(&answer.proposals)
        .number("#", |proposal| proposal.number)
        .text("STATUS", |proposal| &proposal.status)
        .number("BLOCK", |proposal| grouped(proposal.ends_at))
        .number("AYES(τ)", |proposal| rounded(proposal.ayes))
        .number("NAYS(τ)", |proposal| rounded(proposal.nays))
        .number("QUORUM(τ)", |proposal| rounded(proposal.quorum))
        .text("CALLS", |proposal| proposal.calls.join(", "));
    format!("{}\n{table}", lines.0)
}

/// Adds the lines that say who governs and who the guardian is.
fn with_governance(lines: Fields, answer: &proto::Governance, names: &Names) -> Fields {
    let guardian = answer.guardian.as_ref().zip(answer.guardian_until);
    let guardian =
        guardian.map(|(guardian, until)| format!("{} until block {}", names.of(guardian), grouped(until)));
    lines
        .add("governance", if answer.holders_govern { "the holders" } else { &answer.account })
        .add("guardian", guardian.as_deref().unwrap_or("none"))
}

pub(super) fn safe_mode_state(until: Option<u64>, height: u64) -> String {
    until.map_or_else(|| "off".into(), |until| format!("on: funds are frozen until {}", later(until, height)))
}

/// The line that `taonet status` and `taonet top` show during safe mode.
pub(crate) fn safe_mode_notice(until: u64) -> String {
    format!("safe mode: funds are frozen until block {}", grouped(until))
}

pub(crate) fn safe_mode(answer: &proto::Governance, names: &Names) -> String {
    let lines = Fields::new(names).add("safe mode", safe_mode_state(answer.safe_mode_until, answer.height));
    let lines = with_governance(lines, answer, names);

    if answer.guardian.is_some() && answer.next_safe_mode > answer.height + 1 {
        lines
            .add("", format!("can start safe mode again in {}", later(answer.next_safe_mode, answer.height)))
            .0
    } else {
        lines.0
    }
}

pub(crate) fn proposal(answer: &proto::Proposal, names: &Names) -> String {
    let summary = answer.summary.clone().unwrap_or_default();
    let count = later(summary.ends_at, answer.height);
    let now = if summary.passing { "passing" } else { "failing" };
    let status = match summary.status.as_str() {
        "voting" => format!("voting: currently {now}; the first vote count is in {count}"),
        "waiting" => format!("waiting: currently {now}; the final vote count is in {count}"),
        ended => format!("{ended} in block {}", grouped(summary.ends_at)),
    };

    let veto = if summary.vetoed { ", raised by a veto" } else { "" };
    let mut text = Fields::new(names)
        .add("proposal", format!("{}, opened in block {}", summary.number, grouped(summary.opened_at)))
        .add("proposer", &summary.proposer)
        .add("status", status)
        .add(
            "ayes",
            format!("{} τ; the quorum is {} τ{veto}", rounded(summary.ayes), rounded(summary.quorum)),
        )
        .add("nays", format!("{} τ", rounded(summary.nays)))
        .add("whole voice", format!("{} τ", rounded(summary.voice)))
        .0;

    text.push_str("\nCalls\n");
    for (index, proposed) in answer.calls.iter().enumerate() {
        text += &call(index, proposed, names);
    }
    if let Some(failed) = &summary.failure {
        text += &format!("\nNothing was changed.\n{}", failure(failed));
    }
    if let Some(changes) = &answer.preview {
        text += &preview(changes, names);
    }

    let delegates = Table::new(&answer.delegates)
        .address("DELEGATE", names, |delegate| &delegate.hotkey)
        .number("DELEGATED(τ)", |delegate| rounded(delegate.voice))
        .text("VOTE", |delegate| delegate.aye.map_or("-", |aye| if aye { "aye" } else { "nay" }));
    format!("{text}\n{delegates}")
}

/// Formats a proposed call. The proposer can put any text into the call, so control characters are escaped.
fn call(index: usize, call: &proto::ProposedCall, names: &Names) -> String {
    let arguments: Value = serde_json::from_str(&call.arguments_json).unwrap_or_default();
    // The argument `bytes` belongs to a remark, which is shown as quoted text.
    if let Some(bytes) = arguments["bytes"].as_str().and_then(|digits| hex::decode(digits).ok()) {
        return wrap(
            &format!("  {index}  remark (no effect) "),
            6,
            &format!("{:?}", String::from_utf8_lossy(&bytes)),
        );
    }

    // Any other call is formatted like an event, with its arguments as the fields.
    let fields =
        proto::Event { name: call.call.clone(), fields_json: call.arguments_json.clone(), netuid: None };
    event(&format!("  {index}"), &fields, names)
}

fn failure(failed: &proto::FailedCall) -> String {
    let error = failed.error.clone().unwrap_or_default();
    wrap(&format!("  call {} fails with {}: ", failed.index, error.name), 6, &error.sentence)
}

/// Formats what a proposal would change.
pub(super) fn preview(preview: &proto::Preview, names: &Names) -> String {
    if let Some(failed) = &preview.failure {
        return format!("\nIf it were executed now, nothing would change.\n{}", failure(failed));
    }

    let mut text = "\nIf it were executed now\n".to_owned();
    for proto::Change { what, before, after } in &preview.changes {
        // If a parameter changes, its name is the first word. Any word may be an address, which is replaced by its
        // name.
        let name = what.split(' ').next().unwrap_or_default();
        let [before, after] = [before, after].map(|value| super::parameter_value(name, value));
        let [what, before, after] = [what, &before, &after]
            .map(|text| Vec::from_iter(text.split(' ').map(|text| names.of(text))).join(" "));
        text += &wrap("  ", 6, &format!("{what}: {before} → {after}"));
    }

    text += &events(&preview.events, names);
    match (preview.omitted, preview.changes.len() + preview.events.len()) {
        (0, 0) => text + "  no events and no changes\n",
        (0, _) => text,
        (more, _) => format!("{text}  and {} more\n", grouped(more)),
    }
}

pub(crate) fn guard(coldkey: &proto::Coldkey, names: &Names) -> String {
    let lines = with_guard(Fields::new(names).add("coldkey", &coldkey.coldkey), coldkey);
    let lines = if coldkey.guard.is_none() { lines.add("guard", "none") } else { lines };

    match &coldkey.swap {
        Some(swap) if swap.disputed => lines.add("frozen", "until governance resets or swaps the coldkey").0,
        Some(swap) => {
            lines.add("swap", format!("announced for {}", later(swap.executable_at, coldkey.height))).0
        }
        None => lines.0,
    }
}

/// Adds lines for the coldkey's guard, if there is one. A guard is a daily spending limit, plus a rescuer key that can
/// freeze the coldkey.
pub(super) fn with_guard(lines: Fields, coldkey: &proto::Coldkey) -> Fields {
    let Some(guard) = &coldkey.guard else { return lines };

    let limit =
        |terms: &proto::GuardTerms| terms.daily.map_or("none".into(), |tao| format!("{} τ", exact(tao)));
    let terms = guard.terms.clone().unwrap_or_default();
    let left = guard.allowance.map(|left| format!("; {} τ can still be spent", exact(left)));
    let lines = lines
        .add("daily limit", limit(&terms) + &left.unwrap_or_default())
        .add("rescuer", terms.rescuer.as_deref().unwrap_or("none"));

    // A change that loosens the guard takes effect only after a delay, so that the owner can react.
    let Some((pending, from)) = guard.pending.as_ref().zip(guard.pending_from) else { return lines };
    lines
        .add(
            "loosened in",
            format!(
                "{}; if you did not request this change, freeze the coldkey",
                later(from, coldkey.height)
            ),
        )
        .add("  daily limit", limit(pending))
        .add("  rescuer", pending.rescuer.as_deref().unwrap_or("none"))
}
