//! Remarks about trades, and about stake that was added, moved or removed.

use super::Done;
use crate::cli::{chain::screens, output::ui::amount};
use taonet_chain::{
    AccountId, Call,
    ledger::{added_params::runtime, neurons, stakes, subnets::ROOT},
    state::StateRead,
};

/// A difference of at most this many base units comes from rounding.
const ROUNDING: u64 = 1_000;

/// The hotkey and the subnet from which a call takes a given amount of alpha, and that amount.
pub(super) fn source(call: &Call) -> Option<(AccountId, u16, u64)> {
    use Call::*;
    match call {
        RemoveStake { hotkey, netuid, amount }
        | RemoveStakeLimit { hotkey, netuid, amount, .. }
        | RecycleAlpha { hotkey, netuid, amount }
        | BurnAlpha { hotkey, netuid, amount }
        | MoveStake { origin_hotkey: hotkey, origin_netuid: netuid, amount, .. }
        | MoveStakeLimit { origin_hotkey: hotkey, origin_netuid: netuid, amount, .. }
        | TransferStakeAndHotkey { origin_hotkey: hotkey, origin_netuid: netuid, amount, .. }
        | TransferStake { hotkey, origin_netuid: netuid, amount, .. }
        | SwapStake { hotkey, origin_netuid: netuid, amount, .. }
        | SwapStakeLimit { hotkey, origin_netuid: netuid, amount, .. } => {
            Some((*hotkey, *netuid, amount.units()))
        }
        _ => None,
    }
}

/// The hotkey and the subnet to which a call brings stake, and whether that subnet is another than the source's.
fn destination(call: &Call) -> Option<(AccountId, u16, bool)> {
    use Call::*;
    match call {
        AddStake { hotkey, netuid, .. } | AddStakeLimit { hotkey, netuid, .. } => {
            Some((*hotkey, *netuid, false))
        }
        MoveStake { destination_hotkey: hotkey, origin_netuid: from, destination_netuid: to, .. }
        | MoveStakeLimit {
            destination_hotkey: hotkey, origin_netuid: from, destination_netuid: to, ..
        }
        | TransferStakeAndHotkey {
            destination_hotkey: hotkey,
            origin_netuid: from,
            destination_netuid: to,
            ..
        }
        | TransferStake { hotkey, origin_netuid: from, destination_netuid: to, .. }
        | SwapStake { hotkey, origin_netuid: from, destination_netuid: to, .. }
        | SwapStakeLimit { hotkey, origin_netuid: from, destination_netuid: to, .. } => {
            Some((*hotkey, *to, from != to))
        }
        _ => None,
    }
}

/// The sum of a field over the transaction's events with this name.
fn sum(done: &Done, event: &str, field: &str) -> u64 {
    let own = done.executed.events.iter().filter(|one| one.name == event);
    own.filter_map(|one| screens::fields(one).get(field)?.as_u64()).fold(0, u64::saturating_add)
}

/// The remarks that the events alone give.
pub(super) fn of_trade(done: &Done) -> Vec<String> {
    use Call::*;
    let (spent, bought) = (sum(done, "StakeAdded", "tao_in"), sum(done, "StakeAdded", "alpha_out"));
    let sold = sum(done, "StakeRemoved", "alpha_in").saturating_add(sum(done, "StakeRemoved", "fee"));
    let (got, mut remarks) = (sum(done, "StakeRemoved", "tao_out"), Vec::new());
    let price = |tao: u64, alpha: u64| tao as f64 / alpha.max(1) as f64;
    let beyond = match &done.call {
        AddStakeLimit { limit, .. } | AddStakeBurn { limit: Some(limit), .. } => {
            Some(price(spent, bought)).filter(|price| price * 1e9 > *limit as f64)
        }
        RemoveStakeLimit { limit, .. } | RemoveStakeFullLimit { limit: Some(limit), .. } if sold > 0 => {
            Some(price(got, sold)).filter(|price| price * 1e9 < *limit as f64)
        }
        _ => None,
    };
    remarks.extend(beyond.map(|price| {
        format!("the limit holds for the pool's price. With the pool's fee, one alpha went for {price:.6} τ")
    }));
    let is_less = |part: u64, whole: u64| part.saturating_add(ROUNDING) < whole;
    let partly =
        |part, whole, unit| format!("only {} of {} {unit} fitted the limit", amount(part), amount(whole));
    let asked = source(&done.call).map_or(0, |(.., asked)| asked);
    remarks.extend(match &done.call {
        AddStakeLimit { amount, .. } if is_less(spent, amount.units()) => {
            Some(partly(spent, amount.units(), 'τ'))
        }
        RemoveStakeLimit { allow_partial: true, .. }
        | SwapStakeLimit { allow_partial: true, .. }
        | MoveStakeLimit { allow_partial: true, .. }
            if is_less(sold, asked) =>
        {
            Some(partly(sold, asked, 'α'))
        }
        RemoveStake { .. } | RemoveStakeLimit { .. } if is_less(asked, sold) => Some(format!(
            "the other {} α were sold too: they were below the minimum nomination",
            amount(sold - asked)
        )),
        AddCollateral { alpha, .. } if is_less(sum(done, "CollateralLocked", "locked"), alpha.units()) => {
            Some(
                "less alpha was locked than asked for, because the pool's price is above the moving price"
                    .into(),
            )
        }
        ClaimRoot { .. } | ClaimRootWithHotkey { .. } => {
            let claimed = [("RootClaimed", "tao"), ("RootClaimed", "alpha"), ("BasketClaimed", "tao")];
            let is_empty = claimed.iter().all(|(event, field)| sum(done, event, field) == 0);
            is_empty.then(|| "nothing was paid: there are no dividends, or too few for a claim".into())
        }
        call if destination(call).is_some_and(|(.., is_other)| is_other) && got > 0 && bought == 0 => {
            Some("the sale brought less than the minimum stake, so its TAO went to the free balance".into())
        }
        _ => None,
    });
    remarks
}

pub(super) fn before(state: &dyn StateRead, done: &Done) -> Vec<String> {
    let Some((hotkey, netuid, asked)) = source(&done.call) else { return Vec::new() };
    let stake = stakes::stake(state, netuid, &hotkey, &done.actor).units();
    // Without any stake before the block, it came from an earlier transaction of the block.
    let is_short = stake > 0 && stake.saturating_add(ROUNDING) < asked && asked != u64::MAX;
    Vec::from_iter(
        is_short.then(|| format!("the stake was only {} α, so the call took no more", amount(stake))),
    )
}

pub(super) fn after(state: &dyn StateRead, Done { actor, call, names, .. }: &Done) -> Vec<String> {
    if let Some((hotkey, netuid, _)) = destination(call) {
        let uids = neurons::registrations(state, &hotkey);
        let (is_member, hotkey) = (uids.iter().any(|(on, _)| *on == netuid), names.show(&hotkey));
        let no_dividends =
            |place: &str| format!("{hotkey} has no UID on {place}, so it earns no dividends of its own");
        return Vec::from_iter(match netuid {
            ROOT if !is_member && runtime(state).baskets => {
                Some(format!("{hotkey} has no UID on root, so this stake gets no root dividends"))
            }
            ROOT => uids.is_empty().then(|| no_dividends("any subnet")),
            _ => (!is_member).then(|| no_dividends(&format!("subnet {netuid}"))),
        });
    }
    let (hotkey, only) = match call {
        Call::RemoveStakeFullLimit { hotkey, netuid, .. } => (hotkey, Some(*netuid)),
        Call::UnstakeAll { hotkey, .. } | Call::UnstakeAllAlpha { hotkey, .. } => (hotkey, None),
        _ => return Vec::new(),
    };
    let stays_on_root = matches!(call, Call::UnstakeAllAlpha { .. });
    let is_meant =
        |netuid: &u16| only.is_none_or(|only| only == *netuid) && !(stays_on_root && *netuid == ROOT);
    let left = stakes::netuids_of_stake(state, hotkey, actor).filter(is_meant);
    let left = left.map(|netuid| (netuid, stakes::stake(state, netuid, hotkey, actor).units()));
    let remark = |(netuid, stake)| {
        format!(
            "{} α stay on subnet {netuid}: they are locked, too few to sell, or cannot be traded now",
            amount(stake)
        )
    };
    left.filter(|(_, stake)| *stake > ROUNDING).map(remark).collect()
}
