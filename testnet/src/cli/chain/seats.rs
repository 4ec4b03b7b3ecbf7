//! Says before a transaction is signed what it will do to the authorities, above all if the chain will stop.

use super::{effects::acting, session::Session};
use crate::{
    cli::{
        input::{lookup, names::Names},
        output::wrap,
    },
    network::{faults::links::Quorum, stored::seats::dependence},
};
use taonet_chain::{
    AccountId, AuthoritySet, BlockContext, Call, ConsensusMode, Hash, dispatch,
    ledger::{authorities, subnets::ROOT},
    params::ParamId,
    state::{Overlay, StateRead},
};
use taonet_node::{
    ApiError,
    proto::{GetTeamRequest, Status},
};

/// The authorities that the chain will have once all pending elections are over, and whether they are newly chosen. If
/// no set can be chosen, today's authorities keep their seats.
type Future = (AuthoritySet, bool);

fn future(state: &dyn StateRead) -> Future {
    authorities::lasting_choice(state)
        .map_or_else(|| (authorities::authorities(state), false), |set| (set, true))
}

/// Whether a call concerns the authorities in every mode.
fn is_about_seats(call: &Call) -> bool {
    use Call::*;
    match call {
        SetParam { param, .. } | DevSetParam { param, .. } => {
            [ParamId::min_authorities, ParamId::max_authorities, ParamId::authority_min_stake].contains(param)
        }
        _ => matches!(
            call,
            SetAuthorities { .. }
                | SetConsensusMode { .. }
                | JoinAuthorities { .. }
                | LeaveAuthorities { .. }
                | UnjailAuthority { .. }
        ),
    }
}

fn moves_root_stake(call: &Call) -> bool {
    let is_root = |end: Option<(&AccountId, u16)>| end.is_some_and(|(_, netuid)| netuid == ROOT);
    matches!(call, Call::SwapHotkey { .. } | Call::SwapHotkeyV2 { .. })
        || call.stake_flow().is_some_and(|flow| is_root(flow.from) || is_root(flow.to))
}

/// Prints what a call will do to the authorities. Returns whether it will stop the chain, or let colleagues stop it.
pub(super) async fn foresee(
    session: &Session,
    signer: AccountId,
    call: &Call,
    status: &Status,
    is_dry_run: bool,
) -> Result<bool, ApiError> {
    let (actor, call) = acting(signer, call);
    if !is_about_seats(call) && !moves_root_stake(call) {
        return Ok(false);
    }
    let tried = call.clone();
    let read = move |before: &dyn StateRead, height: u64| {
        if !is_about_seats(&tried) && authorities::era(before).next_mode != ConsensusMode::Stake {
            return None;
        }
        let mut after = Overlay::new(before);
        let block = BlockContext { number: height + 1, author: None, parent_hash: Hash::ZERO };
        dispatch(&mut after, &block, &actor, &tried).ok()?;
        Some((future(before), future(&after)))
    };
    let Some((before, after)) = session.read(read).await? else { return Ok(false) };
    let names = &session.names;
    if let Some(note) = note(call, &before, &after, names) {
        session.output.warn(wrap("note: ", 6, &note).trim_end());
    }
    let has_node =
        |id: &AccountId| status.connected.iter().chain([&status.node_id]).any(|one| *one == id.to_string());
    let quorum = |set: &AuthoritySet| Quorum::count(set.iter().map(|one| (one.power, has_node(&one.id))));
    let stops = quorum(&before.0).suffices() && !quorum(&after.0).suffices();
    if stops {
        let missing =
            Vec::from_iter(after.0.iter().filter(|one| !has_node(&one.id)).map(|one| names.show(&one.id)));
        let text = format!(
            "this stops the chain when the new authorities take their seats: {}. No node is connected for {}. \
             Start their nodes first.",
            quorum(&after.0),
            missing.join(", ")
        );
        session.output.warn(wrap("warning: ", 9, &text).trim_end());
    }
    Ok(warn_of_guests(session, &before.0, &after.0, is_dry_run).await || stops)
}

/// Warns if colleagues get the power to stop a shared network, and keeps its owner a way out. Returns whether they do.
async fn warn_of_guests(
    session: &Session,
    before: &AuthoritySet,
    after: &AuthoritySet,
    is_dry_run: bool,
) -> bool {
    // A network that is not shared has no team.
    let Ok(team) = session.client.team(GetTeamRequest::default()).await else { return false };
    let is_own = |account: &str| team.members.iter().any(|one| one.api_port != 0 && one.account == account);
    let Some(sentence) = dependence(after, is_own).filter(|_| dependence(before, is_own).is_none()) else {
        return false;
    };
    let remedy =
        "To avoid that, leave more than two thirds to the network's own nodes, as with --authority //Bob=10.";
    session.output.warn(wrap("warning: ", 9, &format!("after this, {sentence}. {remedy}")).trim_end());
    if let Some(mut record) = lookup::record(session.names.global()).filter(|_| !is_dry_run) {
        session.output.warn(record.keep_way_out().await);
    }
    true
}

fn note(call: &Call, (_, was_chosen): &Future, (set, is_chosen): &Future, names: &Names) -> Option<String> {
    let percent = |power: u64| power as f64 * 100.0 / set.total() as f64;
    let seats = set.iter().map(|one| format!("{} ({:.1} %)", names.show(&one.id), percent(one.power)));
    let seats = seats.collect::<Vec<_>>().join(", ");
    let is_leaving = matches!(call, Call::LeaveAuthorities { hotkey } if set.power(hotkey) > 0);
    match call {
        Call::SetConsensusMode { .. } if *is_chosen => Some(format!(
            "the authorities will be {seats}. Blocks need the nodes of more than two thirds of this power"
        )),
        _ if !is_chosen && (*was_chosen || is_leaving || matches!(call, Call::SetConsensusMode { .. })) => {
            Some(format!(
                "too few candidates qualify for an election, so these seats stay, and their nodes must keep running: \
                 {seats}. To give the seats to the appointed authorities: taonet authorities set-mode authority"
            ))
        }
        _ => None,
    }
}
