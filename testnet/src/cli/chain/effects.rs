//! Prints remarks about a successful transaction: side effects and leftovers that its signer may not expect.
//!
//! A remark is derived from the transaction's events, or from the states before and after its block. Remarks go to
//! stderr and never change the command's result: if a state cannot be read, its remarks are left out.
//!
//! The dry run of a hotkey swap also prints remarks. It derives them from a copy of the state, as
//! `idle_stake` does for the question before signing.
//!
//! `signing.rs` calls `print` after the receipt, and `foresee` after a dry run. `remark_finders` decides which finders
//! see which call. Some finders take their last match arm for the one remaining call, so a call that is added there
//! needs an arm in its finder too. The two states are those around the whole block, and so include the effects of its
//! other transactions.

pub(crate) mod coldkey_swap;
pub(crate) mod halving;
mod keys;
mod receivers;
mod stakes;

use super::{proxy_calls, session::Session};
use crate::cli::{
    input::names::Names,
    output::{counted, for_stderr, grouped},
};
use taonet_api::proto::ExecutedTransaction;
use taonet_chain::{
    AccountId, BlockContext, Call, ConsensusMode, Hash,
    call::stake_flow::Kind,
    dispatch,
    event::EventKind,
    ledger::{accounts, added_params, children, governance::governance, neurons, subnets},
    params::{ParamId, unused},
    query,
    state::{Overlay, StateRead},
};

/// A call that succeeded, and the account for which it was made.
struct ExecutedCall {
    names: Names,
    /// The signer, or the account that the signer acts for as a proxy or by impersonation.
    actor: AccountId,
    call: Call,
    executed: ExecutedTransaction,
}

/// Finds remarks in a state.
type RemarkFinder = fn(&dyn StateRead, &ExecutedCall) -> Vec<String>;

/// Selects the finders for a call: one for the state before its block, and one for the state after it.
fn remark_finders(call: &Call) -> [Option<RemarkFinder>; 2] {
    use Call::*;
    // `stake_flow` describes any call that buys, sells, moves or destroys stake. Its `amount` is the alpha that
    // leaves a stake, and is `None` if the call names no such amount.
    let flow = call.stake_flow();
    let (before, after): (Option<RemarkFinder>, Option<RemarkFinder>) = match call {
        _ if flow.is_some_and(|flow| flow.amount.is_some()) => (Some(stakes::before), Some(stakes::after)),
        _ if flow.is_some_and(|flow| flow.kind != Kind::BuyAndBurn) => (None, Some(stakes::after)),
        SwapHotkey { .. }
        | SwapHotkeyV2 { .. }
        | SwapColdkey { .. }
        | SwapColdkeyAnnounced { .. }
        | SwapColdkeyNow { .. } => (Some(keys::before), Some(keys::after)),
        AnnounceColdkeySwap { .. } | TryAssociateHotkey { .. } => (None, Some(keys::after)),
        Transfer { .. } | TransferKeepAlive { .. } | TransferAll { .. } => (None, Some(transfers)),
        SetChildren { .. } | RootRegister { .. } | JoinAuthorities { .. } => (None, Some(delegations)),
        SetWeights { .. } | SetMechanismWeights { .. } | ServeAxonTls { .. } => (None, Some(publications)),
        RegisterNetwork { .. } | RegisterNetworkWithIdentity { .. } => (None, Some(new_subnet)),
        SetParam { param: ParamId::tempo, .. } | DevSetParam { param: ParamId::tempo, .. } => {
            (None, Some(new_tempo))
        }
        SetParam { .. } | DevSetParam { .. } | SetAlphaValues { .. } => (None, Some(unused_parameter)),
        _ => (None, None),
    };
    [before, after]
}

/// Prints the remarks about a transaction.
pub(crate) async fn print(session: &Session, signer: AccountId, call: &Call, executed: &ExecutedTransaction) {
    if session.output.quiet {
        return;
    }

    let (actor, call) = acting(signer, call);
    let executed_call = || ExecutedCall {
        names: session.names.clone(),
        actor,
        call: call.clone(),
        executed: executed.clone(),
    };

    let mut remarks = stakes::of_trade(&executed_call()).unwrap_or_else(|error| vec![error.sentence]);
    remarks.extend(fixed_remark(call).map(str::to_owned));
    remarks.extend(receivers::note(session, call).await);
    if matches!(call, Call::DevFund { .. } | Call::ForceSetBalance { .. }) {
        remarks.extend(halving::note(&session.client, executed.height).await);
    }

    let heights = [executed.height.saturating_sub(1), executed.height];
    for (finder, height) in remark_finders(call).into_iter().zip(heights) {
        let Some(finder) = finder else { continue };
        let done = executed_call();
        let found = session.read_at(Some(height), move |state, _| finder(state, &done)).await;
        remarks.extend(found.unwrap_or_default());
    }

    print_remarks(session, &remarks);
}

/// Prints the remarks for a dry run. Only hotkey swaps have any.
pub(crate) async fn foresee(session: &Session, signer: AccountId, call: &Call) {
    let (actor, call) = acting(signer, call);
    if session.output.quiet || !matches!(call, Call::SwapHotkey { .. } | Call::SwapHotkeyV2 { .. }) {
        return;
    }

    let find = |before: &dyn StateRead, after: &dyn StateRead, done: &ExecutedCall| {
        [keys::before(before, done), keys::after(after, done)].concat()
    };
    print_remarks(session, &try_call(session, actor, call, find).await.unwrap_or_default());
}

/// If a call would put stake where it earns nothing, returns the remark about that.
pub(crate) async fn idle_stake(session: &Session, signer: AccountId, call: &Call) -> Option<String> {
    let (actor, call) = acting(signer, call);
    // Stake that only changes its owner earns what it earned before.
    call.stake_flow().filter(|flow| flow.to.is_some() && flow.to != flow.from)?;

    try_call(session, actor, call, |_, after, done| stakes::useless(after, done)).await?
}

/// Executes a call on an overlay as if it were in the next block, and gives `examine` the states before and after it.
/// Returns `None` if the call fails, or if the state cannot be read.
async fn try_call<T: Send + 'static>(
    session: &Session,
    actor: AccountId,
    call: &Call,
    examine: fn(&dyn StateRead, &dyn StateRead, &ExecutedCall) -> T,
) -> Option<T> {
    let mut done = ExecutedCall {
        names: session.names.clone(),
        actor,
        call: call.clone(),
        executed: Default::default(),
    };

    let read = move |before: &dyn StateRead, height: u64| {
        done.executed.height = height + 1;
        let mut after = Overlay::new(before);
        let block = BlockContext { number: height + 1, author: None, parent_hash: Hash::ZERO };
        dispatch(&mut after, &block, &actor, &done.call).ok()?;
        Some(examine(before, &after, &done))
    };
    session.read(read).await.ok().flatten()
}

/// Unwraps proxy calls and an impersonation. Returns the account for which the inner call is made, and that call.
pub(super) fn acting(signer: AccountId, call: &Call) -> (AccountId, &Call) {
    match proxy_calls::innermost(signer, call) {
        (_, Call::DevImpersonate { account, call }) => (*account, call.call()),
        innermost => innermost,
    }
}

fn print_remarks(session: &Session, remarks: &[String]) {
    for remark in remarks {
        session.output.warn(for_stderr("note: ", remark).trim_end());
    }
}

/// The remark that applies to every call of this kind, whatever the state is.
fn fixed_remark(call: &Call) -> Option<&'static str> {
    Some(match call {
        Call::LockStake { .. } => "a lock cannot be cancelled: the stake is released only as the lock decays",
        Call::TrimSubnet { .. } => "the remaining neurons were renumbered, so their UIDs may have changed",
        Call::TrimNullUids { .. } => {
            "the neurons with the highest UIDs moved to the freed UIDs, and all pending commits were cancelled"
        }
        Call::SetParam { param: ParamId::mechanism_count, .. }
        | Call::DevSetParam { param: ParamId::mechanism_count, .. } => {
            "if the mechanism count changed, all mechanisms now have equal shares"
        }
        _ => return None,
    })
}

/// Says how to start a subnet that has just been created.
fn new_subnet(_: &dyn StateRead, ExecutedCall { actor, names, executed, .. }: &ExecutedCall) -> Vec<String> {
    let added = executed.events.iter().filter(|event| event.name == EventKind::NetworkAdded.name());
    let remark = |netuid| {
        let start = names.signed_command(&format!("subnets start -u {netuid}"), actor);
        format!("trading and emissions are disabled until the subnet's owner runs `{start}`")
    };
    added.filter_map(|event| event.netuid).map(remark).collect()
}

/// Says when the next epoch runs after a change of the tempo.
fn new_tempo(state: &dyn StateRead, ExecutedCall { call, executed, .. }: &ExecutedCall) -> Vec<String> {
    let (Call::SetParam { netuid, .. } | Call::DevSetParam { netuid, .. }) = *call else { return Vec::new() };
    let next = netuid.and_then(|netuid| query::epoch_info(state, netuid)?.next_epoch(state, executed.height));
    Vec::from_iter(next.map(|block| format!("the next epoch is now due in block {}", grouped(block))))
}

/// Remarks on a parameter whose new value has no effect.
fn unused_parameter(state: &dyn StateRead, ExecutedCall { call, .. }: &ExecutedCall) -> Vec<String> {
    let (netuid, param) = match *call {
        Call::SetParam { netuid, param, .. } | Call::DevSetParam { netuid, param, .. } => (netuid, param),
        Call::SetAlphaValues { netuid, .. } => (Some(netuid), ParamId::alpha_low),
        _ => return Vec::new(),
    };

    // Turning Yuma 3 off leaves liquid alpha enabled, but unused.
    let param = if param == ParamId::yuma3_enabled { ParamId::liquid_alpha_enabled } else { param };
    Vec::from_iter(unused::note(param, &|id| added_params::value(state, netuid, id)))
}

/// Remarks about a transfer: the sender has something left or nothing left.
fn transfers(state: &dyn StateRead, ExecutedCall { actor, call, names, .. }: &ExecutedCall) -> Vec<String> {
    let mut remarks = Vec::new();
    if matches!(call, Call::TransferAll { .. }) {
        if let Some(holdings) = keys::holdings(state, actor) {
            remarks.push(format!("{} still has {holdings}", names.show(actor)));
        }
    } else if accounts::balance(state, actor).is_zero() {
        remarks.push(format!(
            "{} is empty now; any remainder below the existential deposit is destroyed",
            names.show(actor)
        ));
    }

    remarks
}

/// Remarks about setting child hotkeys, registering on root, and applying to become an authority.
fn delegations(state: &dyn StateRead, ExecutedCall { actor, call, names, .. }: &ExecutedCall) -> Vec<String> {
    match call {
        Call::SetChildren { hotkey, netuid, .. } => {
            let Some(pending) = children::pending(state, *netuid, hotkey) else { return Vec::new() };
            vec![format!("nothing changes until the first epoch after block {}", grouped(pending.cool_down))]
        }
        Call::RootRegister { hotkey } => {
            // Whether the hotkey's only child is the subnet's owner, with the full proportion (`u64::MAX`).
            let lends = |netuid: &u16| {
                let owner = subnets::subnet(state, *netuid).and_then(|subnet| subnet.owner_hotkey);
                owner.is_some_and(|owner| children::children(state, *netuid, hotkey) == [(u64::MAX, owner)])
            };
            let netuids = Vec::from_iter(subnets::netuids(state).into_iter().filter(lends));
            let Some(first) = netuids.first() else { return Vec::new() };

            let count = counted(netuids.len() as u64, "subnet");
            let revoke = format!("stake child revoke -u {first} -H {}", names.argument(hotkey));
            vec![format!(
                "{} lends all its stake weight to the subnet owner on {count}, and could lose its \
                 permit there. To revoke this on subnet {first}: {}",
                names.show(hotkey),
                names.signed_command(&revoke, actor)
            )]
        }
        // The remaining call is `JoinAuthorities`, which matters only if authorities are elected by stake.
        _ if query::authorities(state).next_mode == ConsensusMode::Stake => Vec::new(),
        _ => vec![format!(
            "governance appoints the authorities of this network, so candidates are not elected. To change that: {}",
            names.signed_command("authorities set-mode stake", &governance(state).account)
        )],
    }
}

/// Remarks about parts of the published weights or axon that the chain ignores.
fn publications(state: &dyn StateRead, ExecutedCall { actor, call, .. }: &ExecutedCall) -> Vec<String> {
    let mut remarks = Vec::new();

    match call {
        Call::SetWeights { netuid, uids, .. } | Call::SetMechanismWeights { netuid, uids, .. } => {
            // Only the subnet's owner may give weight to itself.
            let is_owner =
                subnets::subnet(state, *netuid).is_some_and(|subnet| subnet.owner_hotkey == Some(*actor));
            if let Some(uid) = neurons::uid(state, *netuid, actor)
                && uids.contains(&uid)
                && !is_owner
            {
                remarks.push(format!(
                    "UID {uid} belongs to the signer, and Yuma consensus ignores self-weights"
                ));
            }
        }
        Call::ServeAxonTls { netuid, certificate, .. } => {
            // A certificate is one byte for the algorithm, followed by the public key.
            let stored = neurons::certificate(state, *netuid, actor);
            let is_stored = stored.is_some_and(|stored| certificate.get(1..) == Some(&stored.public_key[..]));
            if !is_stored {
                remarks
                    .push("the axon is published, but the chain ignored the invalid certificate".to_owned());
            }
        }
        _ => {}
    }

    remarks
}
