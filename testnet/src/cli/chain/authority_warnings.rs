//! Warns, before a transaction is signed, of what it will do to the authorities (the accounts that make blocks). The
//! most important warning is that the chain will stop.
//!
//! `Session::send` in `signing.rs` calls `foresee` for every transaction, and on a development network asks "Sign
//! anyway?" if it returns `true`. A *seat* is a place in the authority set. A *guest* is a node that somebody else has
//! joined to a shared network. The comparison uses the set on which the elections will settle, not the next era's.

use super::{effects::acting, session::Session};
use crate::{
    cli::{
        input::{lookup, names::Names},
        output::for_stderr,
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

/// The authorities that the chain will have once all pending elections are over.
struct FutureAuthorities {
    set: AuthoritySet,
    /// Whether the set is newly chosen. If no set can be chosen, the current authorities keep their seats.
    is_chosen: bool,
}

fn future_authorities(state: &dyn StateRead) -> FutureAuthorities {
    match authorities::lasting_choice(state) {
        Some(set) => FutureAuthorities { set, is_chosen: true },
        None => FutureAuthorities { set: authorities::authorities(state), is_chosen: false },
    }
}

/// Whether a call concerns the authorities directly, whichever consensus mode the network has.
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

/// Whether a call may change the root stake of a hotkey. That stake matters if the authorities are elected by stake.
fn moves_root_stake(call: &Call) -> bool {
    let is_root = |end: Option<(&AccountId, u16)>| end.is_some_and(|(_, netuid)| netuid == ROOT);
    matches!(call, Call::SwapHotkey { .. } | Call::SwapHotkeyV2 { .. })
        || call.stake_flow().is_some_and(|flow| is_root(flow.from) || is_root(flow.to))
}

/// Prints what a call will do to the authorities. Returns whether it will stop the chain, or let guest nodes stop it.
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

    // Execute the call on an overlay, to compare the future authorities with and without it. Nothing is said about
    // a call that fails.
    let tried = call.clone();
    let read = move |before: &dyn StateRead, height: u64| {
        if !is_about_seats(&tried) && authorities::era(before).next_mode != ConsensusMode::Stake {
            return None;
        }

        let mut after = Overlay::new(before);
        let block = BlockContext { number: height + 1, author: None, parent_hash: Hash::ZERO };
        dispatch(&mut after, &block, &actor, &tried).ok()?;
        Some((future_authorities(before), future_authorities(&after)))
    };
    let Some((before, after)) = session.read(read).await? else { return Ok(false) };

    let names = &session.names;
    if let Some(note) = note(call, &before, &after, names) {
        session.output.warn(for_stderr("note: ", &note).trim_end());
    }

    // Blocks need a quorum of the voting power, and only authorities with a connected node can vote.
    let has_node =
        |id: &AccountId| status.connected.iter().chain([&status.node_id]).any(|node| *node == id.to_string());
    let quorum = |set: &AuthoritySet| {
        Quorum::count(set.iter().map(|authority| (authority.power, has_node(&authority.id))))
    };
    let stops_chain = quorum(&before.set).suffices() && !quorum(&after.set).suffices();
    if stops_chain {
        let missing = Vec::from_iter(
            after
                .set
                .iter()
                .filter(|authority| !has_node(&authority.id))
                .map(|authority| names.show(&authority.id)),
        );
        let text = format!(
            "this stops the chain when the new authorities take their seats: {}. No node is connected for {}. \
             Start their nodes first.",
            quorum(&after.set),
            missing.join(", ")
        );
        session.output.warn(for_stderr("warning: ", &text).trim_end());
    }

    let depends_on_guests = warn_of_guests(session, &before.set, &after.set, is_dry_run).await;
    Ok(depends_on_guests || stops_chain)
}

/// Warns if guest nodes gain the power to stop a shared network, and returns whether they do. Unless this is a dry run,
/// also makes a checkpoint, to which the network's owner can revert if the guests leave.
async fn warn_of_guests(
    session: &Session,
    before: &AuthoritySet,
    after: &AuthoritySet,
    is_dry_run: bool,
) -> bool {
    // A network that is not shared has no team.
    let Ok(team) = session.client.team(GetTeamRequest::default()).await else { return false };
    // The network's own nodes are the members that have an API port.
    let is_own =
        |account: &str| team.members.iter().any(|member| member.api_port != 0 && member.account == account);

    // Warn only if the dependence on guests is new.
    let Some(sentence) = dependence(after, is_own) else { return false };
    if dependence(before, is_own).is_some() {
        return false;
    }

    let remedy =
        "To avoid that, leave more than two thirds to the network's own nodes, as with --authority //Bob=10.";
    session.output.warn(for_stderr("warning: ", &format!("after this, {sentence}. {remedy}")).trim_end());

    if let Some(mut record) = lookup::record(session.names.global())
        && !is_dry_run
    {
        session.output.warn(record.checkpoint_for_guests().await);
    }
    true
}

/// A note that names the future authorities, if the call switches the consensus mode or leaves too few candidates.
fn note(call: &Call, before: &FutureAuthorities, after: &FutureAuthorities, names: &Names) -> Option<String> {
    let set = &after.set;
    let percent = |power: u64| power as f64 * 100.0 / set.total() as f64;
    let seats = set
        .iter()
        .map(|authority| format!("{} ({:.1} %)", names.show(&authority.id), percent(authority.power)));
    let seats = seats.collect::<Vec<_>>().join(", ");

    let sets_mode = matches!(call, Call::SetConsensusMode { .. });
    let leaves_but_keeps_seat = matches!(call, Call::LeaveAuthorities { hotkey } if set.power(hotkey) > 0);

    if after.is_chosen && sets_mode {
        Some(format!(
            "the authorities will be {seats}. Blocks need the nodes of more than two thirds of this power"
        ))
    } else if !after.is_chosen && (before.is_chosen || leaves_but_keeps_seat || sets_mode) {
        Some(format!(
            "too few candidates qualify for an election, so these seats stay, and their nodes must keep running: \
             {seats}. To give the seats to the appointed authorities: taonet authorities set-mode authority"
        ))
    } else {
        None
    }
}
