//! Remarks about swaps of keys: what stays with the old key, and a swap that could not be completed.

use super::Done;
use crate::cli::{
    chain::session::Session,
    output::{amount, grouped, wrap},
};
use taonet_chain::{
    AccountId, BlockContext, Call, CallError, Hash, dispatch,
    ledger::{accounts, epochs::Mechanism, guards, neurons, params, proxies, stakes, subnets, swaps},
    query,
    state::{Overlay, StateRead},
};

/// Joins the descriptions whose condition holds; `None` if there is none.
fn listed(parts: impl IntoIterator<Item = (bool, String)>) -> Option<String> {
    let parts: Vec<String> = parts.into_iter().filter_map(|(holds, text)| holds.then_some(text)).collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn numbers(netuids: impl IntoIterator<Item = u16>) -> String {
    let netuids: std::collections::BTreeSet<u16> = netuids.into_iter().collect();
    netuids.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")
}

/// What a coldkey has besides its free balance.
pub(super) fn holdings(state: &dyn StateRead, coldkey: &AccountId) -> Option<String> {
    let staked = numbers(query::account(state, coldkey).stakes.iter().map(|stake| stake.netuid));
    let (reserved, grants) = (accounts::reserved(state, coldkey), proxies::grants(state, coldkey).len());
    listed([
        (!staked.is_empty(), format!("stake on the subnets {staked}")),
        (!reserved.is_zero(), format!("{} τ in deposits", amount(reserved.units()))),
        (grants > 0, format!("proxies ({grants})")),
    ])
}

/// What a swap ends.
pub(super) fn before(state: &dyn StateRead, Done { actor, call, executed, .. }: &Done) -> Vec<String> {
    if let Call::SwapHotkey { hotkey, netuid: only, .. } | Call::SwapHotkeyV2 { hotkey, netuid: only, .. } =
        call
    {
        let has_commits = |netuid: &u16| {
            let open = |number| {
                query::open_commits(
                    state,
                    Mechanism { netuid: *netuid, number },
                    Some(hotkey),
                    executed.height,
                )
            };
            let mut all = (0..params::subnet(state, *netuid).mechanism_count).filter_map(open);
            all.any(|open| !open.by_hash.is_empty() || !open.timelocked.is_empty())
        };
        let swapped = neurons::registrations(state, hotkey).into_iter().map(|(netuid, _)| netuid);
        let lost =
            numbers(swapped.filter(|netuid| only.is_none_or(|only| only == *netuid)).filter(has_commits));
        let remark = format!(
            "the committed weights on the subnets {lost} name the old hotkey, and can never be revealed"
        );
        return Vec::from_iter((!lost.is_empty()).then_some(remark));
    }
    let old = if let Call::SwapColdkey { old_coldkey, .. } = call { old_coldkey } else { actor };
    let terms = guards::guard(state, old, executed.height).terms;
    let has_guard = terms.daily.is_some() || terms.rescuer.is_some();
    Vec::from_iter(
        has_guard.then(|| "the guard did not pass to the new coldkey. To set one: taonet guard set".into()),
    )
}

/// What stays with the old key.
pub(super) fn after(state: &dyn StateRead, Done { actor, call, names, .. }: &Done) -> Vec<String> {
    let keeps = |old: &AccountId, what: String| format!("the old key {} keeps {what}", names.show(old));
    Vec::from_iter(match call {
        Call::SwapHotkey { hotkey, .. } | Call::SwapHotkeyV2 { hotkey, .. } => {
            let has_stake = |netuid: &u16| !stakes::hotkey_total(state, *netuid, hotkey).is_zero();
            let staked = numbers(subnets::netuids(state).into_iter().filter(has_stake));
            let uids = numbers(neurons::registrations(state, hotkey).into_iter().map(|(netuid, _)| netuid));
            let balance = accounts::balance(state, hotkey);
            let parts = [
                (!uids.is_empty(), format!("its UIDs on the subnets {uids}")),
                (!staked.is_empty(), format!("the stake with it on the subnets {staked}")),
                (!balance.is_zero(), format!("its own balance of {} τ", amount(balance.units()))),
            ];
            listed(parts).map(|what| keeps(hotkey, what))
        }
        Call::SwapColdkey { old_coldkey, .. } => holdings(state, old_coldkey).map(|what| keeps(old_coldkey, what)),
        Call::SwapColdkeyAnnounced { .. } => holdings(state, actor).map(|what| keeps(actor, what)),
        Call::TryAssociateHotkey { hotkey } => {
            let other = stakes::owner(state, hotkey).filter(|owner| owner != actor);
            other.map(|owner| format!("nothing changed: {} belongs to {}", names.show(hotkey), names.show(&owner)))
        }
        _ => swaps::announcement(state, actor).map(|announced| {
            format!(
                "{} can now make no other calls. From block {} on, finish with: taonet wallet swap-coldkey execute",
                names.show(actor),
                grouped(announced.executable_at)
            )
        }),
    })
}

/// Warns if the swap that `old` is about to announce would fail. It tries both steps on a copy of the state.
pub(crate) async fn warn_of_hopeless_swap(session: &Session, old: AccountId, new: AccountId) {
    let failure = move |state: &dyn StateRead, height: u64| -> Option<CallError> {
        let mut state = Overlay::new(state);
        let block = |number| BlockContext { number, author: None, parent_hash: Hash::ZERO };
        let announce = Call::AnnounceColdkeySwap { new_coldkey_hash: swaps::coldkey_hash(&new) };
        dispatch(&mut state, &block(height + 1), &old, &announce).ok()?;
        let due = swaps::announcement(&state, &old)?.executable_at;
        dispatch(&mut state, &block(due), &old, &Call::SwapColdkeyAnnounced { new_coldkey: new }).err()
    };
    if let Ok(Some(error)) = session.read(failure).await {
        let text = format!(
            "as things are, the swap to {} will fail, while the announcement stops all other calls of {}. {} {}",
            session.names.show(&new),
            session.names.show(&old),
            error.sentence(),
            error.remedy()
        );
        session.output.warn(wrap("warning: ", 9, &text).trim_end());
    }
}
