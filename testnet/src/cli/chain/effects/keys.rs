//! Remarks about swaps of keys: what a swap ends, and what stays with the old key.
//!
//! `remark_finders` in `effects.rs` routes the calls here. `before` gets only swaps of hotkeys and coldkeys. `after`
//! also gets `AnnounceColdkeySwap` and `TryAssociateHotkey`. Both also run for the dry run of a hotkey swap,
//! in which `executed` has only a height and no events.

use super::ExecutedCall;
use crate::cli::output::{amount, grouped};
use taonet_chain::{
    AccountId, Call,
    ledger::{
        accounts, authorities, children, claims, epochs::Mechanism, guards, locks, neurons, params, proxies,
        stakes, subnets, swaps,
    },
    query,
    state::StateRead,
};
use taonet_subnets::values::show_amount;

/// Joins the descriptions whose condition holds; `None` if there is none.
fn listed(parts: impl IntoIterator<Item = (bool, String)>) -> Option<String> {
    let parts: Vec<String> = parts.into_iter().filter_map(|(holds, text)| holds.then_some(text)).collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// Names subnets in order and without duplicates, such as `subnet 1` or `subnets 1, 3`. Empty if there are none.
fn subnet_list(netuids: impl IntoIterator<Item = u16>) -> String {
    let netuids: std::collections::BTreeSet<u16> = netuids.into_iter().collect();
    let numbers = netuids.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");

    match netuids.len() {
        0 => String::new(),
        1 => format!("subnet {numbers}"),
        _ => format!("subnets {numbers}"),
    }
}

/// What a coldkey has besides its free balance.
pub(super) fn holdings(state: &dyn StateRead, coldkey: &AccountId) -> Option<String> {
    let staked = subnet_list(query::account(state, coldkey).stakes.iter().map(|stake| stake.netuid));
    let reserved = accounts::reserved(state, coldkey);
    let grants = proxies::grants(state, coldkey).len();

    listed([
        (!staked.is_empty(), format!("stake on {staked}")),
        (!reserved.is_zero(), format!("{} τ in deposits", amount(reserved.units()))),
        (grants > 0, format!("proxies ({grants})")),
    ])
}

/// Remarks about what a swap of a hotkey or coldkey ends. `state` is the state before the swap.
pub(super) fn before(
    state: &dyn StateRead,
    ExecutedCall { actor, call, executed, names }: &ExecutedCall,
) -> Vec<String> {
    let mut remarks = Vec::new();

    if let Call::SwapHotkey { hotkey, netuid: only, .. } | Call::SwapHotkeyV2 { hotkey, netuid: only, .. } =
        call
    {
        // A hotkey swap applies to one subnet, or to all of them if it names none.
        let is_swapped = |netuid: u16| only.is_none_or(|only| only == netuid);

        let registered = neurons::registrations(state, hotkey).into_iter().map(|(netuid, _)| netuid);
        let lost = subnet_list(registered.filter(|&netuid| {
            is_swapped(netuid) && has_open_commits(state, netuid, hotkey, executed.height)
        }));
        if !lost.is_empty() {
            remarks.push(format!(
                "the committed weights on {lost} refer to the old hotkey and can never be revealed"
            ));
        }

        let leaves_root =
            is_swapped(subnets::ROOT) && !matches!(call, Call::SwapHotkeyV2 { keep_stake: true, .. });
        if leaves_root && authorities::candidates(state).iter().any(|(candidate, _)| candidate == hotkey) {
            remarks.push("the authority candidacy ends and does not carry over to the new hotkey".to_owned());
        }

        return remarks;
    }

    // Otherwise a coldkey is swapped: either the one that the call names, or the actor's own.
    let old = if let Call::SwapColdkey { old_coldkey, .. } = call { old_coldkey } else { actor };
    let terms = guards::guard(state, old, executed.height).terms;
    let daily = terms.daily.map(|daily| format!(" --daily {}", show_amount(daily.units())));
    let rescuer = terms.rescuer.map(|rescuer| format!(" --rescuer {}", names.coldkey_argument(&rescuer)));
    let options: String = daily.into_iter().chain(rescuer).collect();

    if let Call::SwapColdkey { new_coldkey, .. } | Call::SwapColdkeyAnnounced { new_coldkey } = call
        && !options.is_empty()
    {
        let command = names.signed_command(&format!("guard set{options}"), new_coldkey);
        remarks.push(format!("the guard did not carry over to the new coldkey. To set it again: {command}"));
    }

    remarks
}

/// Whether the hotkey has committed weights that are not revealed yet, in any mechanism of the subnet.
fn has_open_commits(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, height: u64) -> bool {
    (0..params::subnet(state, netuid).mechanism_count)
        .filter_map(|number| query::open_commits(state, Mechanism { netuid, number }, Some(hotkey), height))
        .any(|open| !open.by_hash.is_empty() || !open.timelocked.is_empty())
}

/// The subnets for which a condition holds, as text.
fn subnets_where(state: &dyn StateRead, holds: impl Fn(u16) -> bool) -> String {
    subnet_list(subnets::netuids(state).into_iter().filter(|netuid| holds(*netuid)))
}

/// Describes what a swapped hotkey still has, besides its links to parent and child hotkeys.
fn kept_by_hotkey(state: &dyn StateRead, hotkey: &AccountId) -> Option<String> {
    let uids = subnet_list(neurons::registrations(state, hotkey).into_iter().map(|(netuid, _)| netuid));
    let staked = subnets_where(state, |netuid| !stakes::hotkey_total(state, netuid, hotkey).is_zero());
    let locked = subnets_where(state, |netuid| {
        let sum = |perpetual| locks::lock_sum(state, netuid, Some(hotkey), perpetual);
        [false, true].into_iter().filter_map(sum).any(|lock| !lock.mass.is_zero())
    });
    let owned = subnets_where(state, |netuid| {
        subnets::subnet(state, netuid).is_some_and(|subnet| subnet.owner_hotkey == Some(*hotkey))
    });
    let dividends = subnet_list(claims::rates(state, hotkey).into_iter().map(|(netuid, _)| netuid));
    let balance = accounts::balance(state, hotkey);

    listed([
        (!uids.is_empty(), format!("its UIDs on {uids}")),
        (!staked.is_empty(), format!("the stake delegated to it on {staked}")),
        (!locked.is_empty(), format!("the stake locked to it on {locked}")),
        (!owned.is_empty(), format!("its role as owner hotkey on {owned}")),
        (!dividends.is_empty(), format!("any unclaimed root dividends from {dividends}")),
        (!balance.is_zero(), format!("its own balance of {} τ", amount(balance.units()))),
    ])
}

/// Describes the links to parent and child hotkeys that the old hotkey still has. Links belong to a subnet, so they
/// stay after a swap on root, although the stake that they lend has moved.
fn links_left(state: &dyn StateRead, hotkey: &AccountId) -> Option<String> {
    let lent = subnets_where(state, |netuid| !children::children(state, netuid, hotkey).is_empty());
    let borrowed = subnets_where(state, |netuid| !children::parents(state, netuid, hotkey).is_empty());
    let pending = subnets_where(state, |netuid| children::pending(state, netuid, hotkey).is_some());

    let links = listed([
        (!lent.is_empty(), format!("to its children on {lent}")),
        (!borrowed.is_empty(), format!("to its parents on {borrowed}")),
        (!pending.is_empty(), format!("to its pending children on {pending}")),
    ])?;

    Some(format!(
        "these childkey links stay with the old hotkey: {links}. The new hotkey does not lend or receive stake weight \
         through them. To move them, repeat the swap with --netuid for each of those subnets"
    ))
}

/// Remarks about what stays with the old key. `state` is the state after the call.
pub(super) fn after(
    state: &dyn StateRead,
    ExecutedCall { actor, call, names, .. }: &ExecutedCall,
) -> Vec<String> {
    let keeps = |old: &AccountId, what: String| format!("the old key {} keeps {what}", names.show(old));
    Vec::from_iter(match call {
        Call::SwapHotkey { hotkey, .. } | Call::SwapHotkeyV2 { hotkey, .. } => {
            let kept = kept_by_hotkey(state, hotkey).map(|what| keeps(hotkey, what));
            return kept.into_iter().chain(links_left(state, hotkey)).collect();
        }
        Call::SwapColdkey { old_coldkey, .. } => {
            holdings(state, old_coldkey).map(|what| keeps(old_coldkey, what))
        }
        Call::SwapColdkeyAnnounced { .. } | Call::SwapColdkeyNow { .. } => {
            holdings(state, actor).map(|what| keeps(actor, what))
        }
        Call::TryAssociateHotkey { hotkey } => {
            let other = stakes::owner(state, hotkey).filter(|owner| owner != actor);
            other.map(|owner| {
                format!("nothing changed: {} belongs to {}", names.show(hotkey), names.show(&owner))
            })
        }
        Call::AnnounceColdkeySwap { new_coldkey_hash } => {
            swaps::announcement(state, actor).map(|announced| {
                let new = names.account_where(|account| swaps::coldkey_hash(account) == *new_coldkey_hash);
                let new = new.map_or("NEW_COLDKEY".to_owned(), |account| names.coldkey_argument(&account));
                format!(
                    "{} is now blocked from making other calls. In block {} or later, finish the swap with: {}",
                    names.show(actor),
                    grouped(announced.executable_at),
                    names.signed_command(&format!("wallet swap-coldkey execute {new}"), actor)
                )
            })
        }
        _ => None,
    })
}
