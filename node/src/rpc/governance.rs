//! Answers about governance, proposals, safe mode and guards.

use super::{
    convert::{ToProto, arguments, message, to_proto},
    history::StateAt,
};
use crate::{api_error::ApiError, proto};
use std::cmp::Reverse;
use taonet_chain::{
    CallError, Inner,
    ledger::{
        governance::{self, HOLDERS},
        guards::{Guard, GuardTerms},
        proposals::{self, Delegate, Proposal},
    },
    query::{self, Change, Preview},
    state::StateRead,
};

to_proto! {
    GuardTerms => proto::GuardTerms: |info| message!(GuardTerms from info: daily, rescuer);
    Guard => proto::Guard: |guard| proto::Guard {
        terms: Some(guard.terms.to_proto()),
        allowance: guard.allowance().to_proto(),
        pending: guard.pending.map(|(terms, _)| terms.to_proto()),
        pending_from: guard.pending.map(|(_, block)| block),
    };
    Delegate => proto::Delegate: |info| message!(Delegate from info: hotkey, voice, aye);
    Change => proto::Change: |info| message!(Change from info: what, before, after);
    Preview => proto::Preview: |info| message!(Preview from info: failure, events, changes, omitted);
    (u32, CallError) => proto::FailedCall:
        |pair| proto::FailedCall { index: pair.0, error: Some(ApiError::from(pair.1).to_detail()) };
    Inner => proto::ProposedCall: |inner| proto::ProposedCall {
        call: inner.call().name().into(),
        arguments_json: arguments(inner.call()).to_string(),
    };
}

/// The first block after safe mode, if the block after `height` is in it.
pub(super) fn safe_mode_until(state: &dyn StateRead, height: u64) -> Option<u64> {
    let safe_mode = governance::safe_mode(state);
    safe_mode.is_on(height.saturating_add(1)).then_some(safe_mode.until)
}

pub(super) fn governance(
    view: &StateAt<'_>,
    _: &proto::GetGovernanceRequest,
) -> Result<proto::Governance, ApiError> {
    let height = view.height;
    let (now, info, agenda) =
        (height.saturating_add(1), governance::governance(view), proposals::agenda(view));
    let (guardian, guardian_until) = info.guardian.filter(|(_, until)| now < *until).unzip();
    let numbers = agenda.open.into_keys().chain(agenda.ended.into_iter().rev());
    let listed =
        numbers.filter_map(|number| Some(summary(view, number, &proposals::proposal(view, number)?)));
    Ok(message!(
        Governance from info: account, successor;
        height = height,
        holders_govern = info.account == HOLDERS,
        next_count = agenda.next_count,
        guardian = guardian.to_proto(),
        guardian_until = guardian_until,
        voice = proposals::total(&proposals::delegates(view, now)).units(),
        needed_voice = proposals::needed_voice(view).units(),
        safe_mode_until = safe_mode_until(view, height),
        next_safe_mode = governance::safe_mode(view).next_for_guardian(),
        proposals = listed.collect()
    ))
}

fn summary(state: &dyn StateRead, number: u32, info: &Proposal) -> proto::ProposalSummary {
    message!(
        ProposalSummary from info: proposer, deposit, opened_at, ends_at, vetoed, failure;
        number = number,
        status = info.status.name(),
        ayes = info.votes(true).units(),
        nays = info.votes(false).units(),
        voice = info.voice().units(),
        quorum = info.quorum().units(),
        passing = info.is_passing(),
        calls = proposals::calls(state, number).iter().map(|inner| inner.call().name().to_owned()).collect()
    )
}

pub(super) fn proposal(
    view: &StateAt<'_>,
    request: &proto::GetProposalRequest,
) -> Result<proto::Proposal, ApiError> {
    let (height, number) = (view.height, request.number);
    let mut info = proposals::proposal(view, number).ok_or_else(|| {
        let remedy = "The chain keeps the open proposals and the last ended ones: `taonet governance list`.";
        ApiError::not_found(format!("there is no proposal {number}"), remedy)
    })?;
    info.delegates.sort_by_key(|delegate| Reverse(delegate.voice));
    let calls = proposals::calls(view, number);
    Ok(proto::Proposal {
        height,
        summary: Some(summary(view, number, &info)),
        calls: calls.to_proto(),
        delegates: info.delegates.to_proto(),
        preview: info.status.is_open().then(|| query::preview(view, height, &calls).to_proto()),
    })
}
