//! Advice to stake on root. On a young subnet, nearly all dividends are reserved for that stake. A validator without it
//! earns almost nothing, and is soon outvoted by the rewards of its own miners.

use super::{Epoch, Neuron};
use crate::{Names, figures::rounded, percent, whole};
use taonet_chain::{
    AccountId, BlockContext, Call, Hash, dispatch,
    ledger::{
        added_params::runtime,
        children, neurons, stakes,
        subnets::{self, ROOT},
    },
    state::{Overlay, StateRead},
};
use taonet_support::{layout::pastable, text::quoted};

/// The least TAO that a command proposes to stake on root.
const ROOT_STAKE: f64 = 1_000.0;

/// The advice for a validator that has missed most of its dividends in `epoch`, because it earned none on root. It
/// names only the steps that are still missing in the state `now`.
pub(super) fn root_advice(epoch: &Epoch, uid: usize, now: &dyn StateRead, names: &Names) -> Option<String> {
    let neuron = &epoch.neurons[uid];
    let has_missed_most = epoch.dividends_paid(uid) < neuron.validated / 2;
    let is_mostly_for_root = epoch.pending.root > epoch.pending.validators;
    if !has_missed_most || !is_mostly_for_root || epoch.root_dividends_paid(uid) > 0 {
        return None;
    }

    let steps = steps_on_root(epoch.netuid, neuron.hotkey.parse().ok()?, ROOT_STAKE, now, names)?;
    let reserved = rounded(epoch.pending.root);
    let fate = if epoch.root_recycled() > 0 { ", which was recycled" } else { "" };
    Some(format!(
        "It got none of the {reserved} α reserved for validators with stake on root{fate}. To qualify, {steps}"
    ))
}

/// The advice for a miner whose weights would have counted in `epoch` without the stake of miners, who set no weights.
/// `is_paid_next` says that the next epoch pays it as things stand.
pub(super) fn outvoted_advice(
    epoch: &Epoch,
    miner: &Neuron,
    is_paid_next: bool,
    now: &dyn StateRead,
    names: &Names,
) -> Option<String> {
    let only_mines = |other: &&Neuron| other.support > 0.0 && !other.role_facts().has_set_weights;
    let miners = || epoch.neurons.iter().filter(only_mines);
    let share: f64 = miners().map(|other| other.vote).sum();
    let is_outvoted = miner.consensus == 0.0 && miner.support > epoch.rules.kappa * (1.0 - share);
    if share == 0.0 || !is_outvoted {
        return None;
    }

    let voters = epoch.neurons.iter().filter(|voter| voter.counts_for(miner.uid));
    let validator = voters.max_by_key(|voter| voter.stake)?;
    let hotkey = validator.hotkey.parse().ok()?;

    // Propose enough to outweigh the miners twice, because their stake keeps growing.
    let to_outweigh = whole(miners().map(|other| other.stake).sum());
    let on_root = if epoch.rules.tao_weight > 0.0 {
        let tao = (2.0 * to_outweigh / epoch.rules.tao_weight).ceil().max(ROOT_STAKE);
        steps_on_root(epoch.netuid, hotkey, tao, now, names)
    } else {
        None
    };

    let steps = match on_root {
        Some(steps) => steps,
        None if is_paid_next => return None,
        None => pastable(format!(
            "run `taonet stake add -u {} {} --amount TAO`.",
            epoch.netuid,
            keys(hotkey, now, names)?
        )),
    };
    Some(format!(
        "Miners hold {} of the voting stake, because their rewards are staked to them. To give {} the \
         majority, {steps}",
        percent(share),
        validator.name
    ))
}

/// The flags that name a hotkey, and sign with its coldkey.
fn keys(hotkey: AccountId, now: &dyn StateRead, names: &Names) -> Option<String> {
    let name_of = |account: AccountId| names.0.get(&account).map(|name| quoted(name));
    let signer = name_of(stakes::owner(now, &hotkey)?).unwrap_or_else(|| "COLDKEY".to_owned());
    Some(format!("-H {} -k {signer}", name_of(hotkey).unwrap_or_else(|| hotkey.to_string())))
}

/// What a validator of `netuid` must still do to earn on root, as the end of a sentence that begins with "run". `None`
/// if nothing is missing.
fn steps_on_root(
    netuid: u16,
    hotkey: AccountId,
    tao: f64,
    now: &dyn StateRead,
    names: &Names,
) -> Option<String> {
    let keys = keys(hotkey, now, names)?;
    let mut commands = Vec::new();
    let mut lending = "";

    if runtime(now).baskets && neurons::uid(now, ROOT, &hotkey).is_none() {
        // A member of root lends its vote to each subnet's owner. Only the owner's own hotkey loses nothing here.
        let is_owner = subnets::subnet(now, netuid).is_some_and(|subnet| subnet.owner_hotkey == Some(hotkey));
        let would_lend = children::lends_to_new_subnets(now, &hotkey);
        if would_lend && !is_owner && may_opt_out(hotkey, now) {
            commands.push(format!("`taonet stake child auto-parent off {keys}`"));
            lending =
                " Without the first command, it would lend all its stake weight to each subnet's owner.";
        } else if would_lend {
            lending =
                " It will then lend all its stake weight to the owner of each subnet that is not its own.";
        }
        commands.push(format!("`taonet root register {keys}`"));
    }
    if stakes::root_stake(now, &hotkey).is_zero() {
        commands.push(format!("`taonet stake add -u 0 {keys} --amount {tao}`"));
    }

    (!commands.is_empty()).then(|| format!("run {}.{lending}", pastable(commands.join(" and "))))
}

/// Whether a hotkey can already opt out of lending. Under older rules, only a member of root can.
fn may_opt_out(hotkey: AccountId, now: &dyn StateRead) -> bool {
    let block = BlockContext { number: 0, author: None, parent_hash: Hash::ZERO };
    let call = Call::SetAutoParentDelegationEnabled { hotkey, enabled: false };
    stakes::owner(now, &hotkey)
        .is_some_and(|owner| dispatch(&mut Overlay::new(now), &block, &owner, &call).is_ok())
}
