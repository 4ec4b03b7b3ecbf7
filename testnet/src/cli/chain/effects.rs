//! What a successful transaction also did, or left behind, where its signer would not expect it.
//!
//! Rules:
//! 1. A remark comes from the transaction's events, or from the states before and after its block.
//! 2. Remarks go to stderr. They never change the result: if a state cannot be read, there is no remark.
//! 3. The dry run of a hotkey's swap has its remarks too, from a copy of the state.

mod keys;
mod stakes;
pub(crate) mod successor;

use super::{proxied, session::Session};
use crate::cli::{
    input::names::Names,
    output::{grouped, wrap},
};
use taonet_chain::{
    AccountId, BlockContext, Call, ConsensusMode, Hash,
    call::stake_flow::Kind,
    dispatch,
    ledger::{accounts, children, neurons, stakes as ledger_stakes, subnets},
    params::ParamId,
    query,
    state::{Overlay, StateRead},
};
use taonet_node::proto::ExecutedTransaction;

/// A call that succeeded, and the account for which it was made.
struct Done {
    names: Names,
    actor: AccountId,
    call: Call,
    executed: ExecutedTransaction,
}

/// Finds remarks in a state.
type Rule = fn(&dyn StateRead, &Done) -> Vec<String>;

/// The rules for a call: one for the state before its block, and one for the state after it.
fn rules(call: &Call) -> [Option<Rule>; 2] {
    use Call::*;
    let flow = call.stake_flow();
    let (before, after): (Option<Rule>, Option<Rule>) = match call {
        _ if flow.is_some_and(|flow| flow.amount.is_some()) => (Some(stakes::before), Some(stakes::after)),
        _ if flow.is_some_and(|flow| flow.kind != Kind::BuyAndBurn) => (None, Some(stakes::after)),
        SwapHotkey { .. } | SwapHotkeyV2 { .. } | SwapColdkey { .. } | SwapColdkeyAnnounced { .. } => {
            (Some(keys::before), Some(keys::after))
        }
        AnnounceColdkeySwap { .. } | TryAssociateHotkey { .. } => (None, Some(keys::after)),
        Transfer { .. } | TransferKeepAlive { .. } | TransferAll { .. } => (None, Some(transfers)),
        SetChildren { .. } | RootRegister { .. } | JoinAuthorities { .. } => (None, Some(delegations)),
        SetWeights { .. } | SetMechanismWeights { .. } | ServeAxonTls { .. } => (None, Some(publications)),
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
    let done =
        || Done { names: session.names.clone(), actor, call: call.clone(), executed: executed.clone() };
    let mut remarks = stakes::of_trade(&done());
    remarks.extend(always(call).map(str::to_owned));
    for (rule, height) in rules(call).into_iter().zip([executed.height.saturating_sub(1), executed.height]) {
        let (Some(rule), done) = (rule, done()) else { continue };
        remarks.extend(
            session.read_at(Some(height), move |state, _| rule(state, &done)).await.unwrap_or_default(),
        );
    }
    show(session, &remarks);
}

/// Prints the remarks about a dry run (rule 3).
pub(crate) async fn foresee(session: &Session, signer: AccountId, call: &Call) {
    let (actor, call) = acting(signer, call);
    if session.output.quiet || !matches!(call, Call::SwapHotkey { .. } | Call::SwapHotkeyV2 { .. }) {
        return;
    }
    let mut done =
        Done { names: session.names.clone(), actor, call: call.clone(), executed: Default::default() };
    let read = move |before: &dyn StateRead, height: u64| {
        done.executed.height = height + 1;
        let mut after = Overlay::new(before);
        let block = BlockContext { number: height + 1, author: None, parent_hash: Hash::ZERO };
        dispatch(&mut after, &block, &actor, &done.call).ok()?;
        Some([keys::before(before, &done), keys::after(&after, &done)].concat())
    };
    show(session, &session.read(read).await.ok().flatten().unwrap_or_default());
}

/// The call inside proxies and an impersonation, and the account for which it is made.
pub(super) fn acting(signer: AccountId, call: &Call) -> (AccountId, &Call) {
    match proxied::innermost(signer, call) {
        (_, Call::DevImpersonate { account, call }) => (*account, call.call()),
        innermost => innermost,
    }
}

fn show(session: &Session, remarks: &[String]) {
    for remark in remarks {
        session.output.warn(wrap("note: ", 6, remark).trim_end());
    }
}

/// What a call does every time.
fn always(call: &Call) -> Option<&'static str> {
    Some(match call {
        Call::LockStake { .. } => "no call ends a lock: the alpha becomes free only as the lock decays",
        Call::TrimSubnet { .. } => "the remaining neurons were numbered anew, so their UIDs may have changed",
        Call::TrimNullUids { .. } => {
            "the last neurons took the free UIDs, and all waiting commits were cancelled"
        }
        Call::RegisterNetwork { .. } | Call::RegisterNetworkWithIdentity { .. } => {
            "the subnet has no trades and no emission until its owner runs `taonet subnets start`"
        }
        Call::SetParam { param, .. } | Call::DevSetParam { param, .. } => match *param {
            ParamId::tempo => "the count of blocks to the next epoch has begun again",
            ParamId::mechanism_count => "if the number changed, all mechanisms now have equal shares",
            _ => return None,
        },
        _ => return None,
    })
}

fn transfers(state: &dyn StateRead, Done { actor, call, names, .. }: &Done) -> Vec<String> {
    let (Call::Transfer { to, .. } | Call::TransferKeepAlive { to, .. } | Call::TransferAll { to, .. }) =
        call
    else {
        return Vec::new();
    };
    let owner = ledger_stakes::owner(state, to).filter(|owner| owner != to);
    let mut remarks = Vec::from_iter(owner.map(|owner| {
        let to = names.show(to);
let owner = names.show(&owner);
        format!("{to} is a hotkey. The TAO is in its own balance: it is not staked, and not with its coldkey {owner}")
    }));
    if matches!(call, Call::TransferAll { .. }) {
        remarks.extend(
            keys::holdings(state, actor).map(|what| format!("{} still has {what}", names.show(actor))),
        );
    } else if accounts::balance(state, actor).is_zero() {
        remarks.push(format!(
            "{} is empty now; a rest below the existential deposit is destroyed",
            names.show(actor)
        ));
    }
    remarks
}

fn delegations(state: &dyn StateRead, Done { call, names, .. }: &Done) -> Vec<String> {
    Vec::from_iter(match call {
        Call::SetChildren { hotkey, netuid, .. } => children::pending(state, *netuid, hotkey).map(|pending| {
            format!("nothing changes until the first epoch after block {}", grouped(pending.cool_down))
        }),
        Call::RootRegister { hotkey } => {
            let lends = |netuid: &u16| {
                let owner = subnets::subnet(state, *netuid).and_then(|subnet| subnet.owner_hotkey);
                owner.is_some_and(|owner| children::children(state, *netuid, hotkey) == [(u64::MAX, owner)])
            };
            let count = subnets::netuids(state).into_iter().filter(lends).count();
            (count > 0).then(|| {
                format!(
                    "{} lends all its stake weight to the owners of subnets ({count} of them), and can lose its \
                     permits there. To take it back: taonet stake child revoke",
                    names.show(hotkey)
                )
            })
        }
        _ => (query::authorities(state).next_mode != ConsensusMode::Stake).then(|| {
            "governance appoints the authorities of this network, so a candidate is not elected. To change that: \
             taonet authorities set-mode stake"
                .to_owned()
        }),
    })
}

fn publications(state: &dyn StateRead, Done { actor, call, .. }: &Done) -> Vec<String> {
    Vec::from_iter(match call {
        Call::SetWeights { netuid, uids, .. } | Call::SetMechanismWeights { netuid, uids, .. } => {
            let is_owner =
                subnets::subnet(state, *netuid).is_some_and(|one| one.owner_hotkey == Some(*actor));
            let own = neurons::uid(state, *netuid, actor).filter(|uid| uids.contains(uid) && !is_owner);
            own.map(|uid| format!("UID {uid} is the signer's own, and Yuma consensus ignores such a weight"))
        }
        Call::ServeAxonTls { netuid, certificate, .. } => {
            let stored = neurons::certificate(state, *netuid, actor);
            let is_stored = stored.is_some_and(|one| certificate.get(1..) == Some(&one.public_key[..]));
            (!is_stored)
                .then(|| "the axon is published, but the chain ignored the invalid certificate".to_owned())
        }
        _ => None,
    })
}
