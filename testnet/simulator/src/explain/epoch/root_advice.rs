//! Tells a validator how to earn the dividends that are reserved for stake on root. On a young subnet, those are
//! nearly all of them.

use super::Epoch;
use crate::{explain::Names, figures::rounded};
use taonet_chain::{
    AccountId,
    ledger::{added_params::runtime, neurons, stakes, subnets::ROOT},
    state::StateRead,
    text::quoted,
};

/// The advice for a validator that has missed most of its dividends in `epoch`, because it earned none on root. It
/// names only the steps that are still missing in the state `now`.
pub(super) fn root_advice(epoch: &Epoch, uid: usize, now: &dyn StateRead, names: &Names) -> Option<String> {
    let neuron = &epoch.neurons[uid];
    let has_missed_most = epoch.dividends_paid(uid) < neuron.validated / 2;
    let is_mostly_for_root = epoch.pending.root > epoch.pending.validators;
    if !has_missed_most || !is_mostly_for_root || epoch.root_dividends_paid(uid) > 0 {
        return None;
    }

    let hotkey: AccountId = neuron.hotkey.parse().ok()?;
    let name_of = |account: AccountId| names.0.get(&account).map(|name| quoted(name));
    let signer = name_of(stakes::owner(now, &hotkey)?).unwrap_or_else(|| "COLDKEY".to_owned());
    let keys = format!("-H {} -k {signer}", name_of(hotkey).unwrap_or_else(|| hotkey.to_string()));

    let mut commands = Vec::new();
    if runtime(now).baskets && neurons::uid(now, ROOT, &hotkey).is_none() {
        commands.push(format!("`taonet root register {keys}`"));
    }
    if stakes::root_stake(now, &hotkey).is_zero() {
        commands.push(format!("`taonet stake add -u 0 {keys} --amount 1000`"));
    }
    if commands.is_empty() {
        return None;
    }

    let reserved = rounded(epoch.pending.root);
    let fate = if epoch.root_recycled() > 0 { ", which was recycled" } else { "" };
    Some(format!(
        "It got none of the {reserved} α reserved for validators with stake on root{fate}. To qualify, run {}.",
        commands.join(" and ")
    ))
}
