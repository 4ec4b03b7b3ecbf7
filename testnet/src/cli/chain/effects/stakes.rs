//! Remarks about trades, and about stake that was added, moved or removed.

use super::Done;
use crate::cli::{chain::screens, output::amount};
use taonet_chain::{
    AccountId, Call,
    call::stake_flow::{Kind, StakeFlow},
    calls::max_unstaked,
    ledger::{neurons, stakes, subnets::ROOT},
    state::StateRead,
};
use taonet_simulator::explain::epoch::pay::{Pay, Role, of_stakers};

/// A difference of at most this many base units comes from rounding.
const ROUNDING: u64 = 1_000;

/// The sum of a field over the transaction's events with this name.
fn sum(done: &Done, event: &str, field: &str) -> u64 {
    let own = done.executed.events.iter().filter(|one| one.name == event);
    own.filter_map(|one| screens::fields(one).get(field)?.as_u64()).fold(0, u64::saturating_add)
}

/// The remarks that the events alone give.
pub(super) fn of_trade(done: &Done) -> Vec<String> {
    use Call::*;
    let spent = sum(done, "StakeAdded", "tao_in");
    let bought = sum(done, "StakeAdded", "alpha_out");
    let sold = sum(done, "StakeRemoved", "alpha_in").saturating_add(sum(done, "StakeRemoved", "fee"));
    let got = sum(done, "StakeRemoved", "tao_out");
    let mut remarks = Vec::new();
    let price = |tao: u64, alpha: u64| tao as f64 / alpha.max(1) as f64;
    let flow = done.call.stake_flow();
    let kind = flow.map(|flow| flow.kind);
    let limit = flow.and_then(|flow| flow.limit);
    let beyond = match kind.zip(limit.map(|limit| limit.price as f64)) {
        Some((Kind::Buy | Kind::BuyAndBurn, limit)) => {
            Some(price(spent, bought)).filter(|price| price * 1e9 > limit)
        }
        Some((Kind::Sell, limit)) if sold > 0 => Some(price(got, sold)).filter(|price| price * 1e9 < limit),
        _ => None,
    };
    remarks.extend(beyond.map(|price| {
        format!("the limit holds for the pool's price. With the pool's fee, one alpha went for {price:.6} τ")
    }));
    let is_less = |part: u64, whole: u64| part.saturating_add(ROUNDING) < whole;
    let partly =
        |part, whole, unit| format!("only {} of {} {unit} fitted the limit", amount(part), amount(whole));
    let asked = flow.and_then(|flow| flow.amount).unwrap_or_default().units();
    remarks.extend(match &done.call {
        AddStakeLimit { amount, .. } if is_less(spent, amount.units()) => {
            Some(partly(spent, amount.units(), 'τ'))
        }
        _ if limit.is_some_and(|limit| limit.allow_partial) && is_less(sold, asked) => {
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
        _ if flow.is_some_and(|flow| flow.changes_subnet()) && got > 0 && bought == 0 => {
            Some("the sale brought less than the minimum stake, so its TAO went to the free balance".into())
        }
        _ => None,
    });
    if flow.is_some_and(|flow| matches!(flow.kind, Kind::Move(_)) && !flow.changes_subnet()) && sold > 0 {
        remarks.push("nothing was traded: the chain only reports this move as a sale and a purchase".into());
    }
    remarks
}

pub(super) fn before(state: &dyn StateRead, done: &Done) -> Vec<String> {
    let Some(StakeFlow { from: Some((hotkey, netuid)), amount: Some(asked), .. }) = done.call.stake_flow()
    else {
        return Vec::new();
    };
    let stake = stakes::stake(state, netuid, hotkey, &done.actor).units();
    let asked = asked.units();
    // Without any stake before the block, it came from an earlier transaction of the block.
    let is_short = stake > 0 && stake.saturating_add(ROUNDING) < asked && asked != u64::MAX;
    Vec::from_iter(
        is_short.then(|| format!("the stake was only {} α, so the call took no more", amount(stake))),
    )
}

/// Why stake with a hotkey earns nothing. The next epoch runs in advance to tell that, which takes time on a large
/// subnet, so only a hotkey without a UID at the place of the stake is examined.
fn idle(state: &dyn StateRead, done: &Done, hotkey: AccountId, netuid: u16) -> Option<String> {
    if neurons::uid(state, netuid, &hotkey).is_some() {
        return None;
    }
    let role = if netuid == ROOT { Role::RootStaker } else { Role::Staker };
    let names = done.names.all();
    let places = of_stakers(state, hotkey).into_iter();
    let places = places.filter(|(_, all)| all.iter().any(|who| who.role == role)).map(|(on, _)| on);
    let pay = |on| Pay::new(on, None, (state, done.executed.height), &names).foreseen(role.with(hotkey));
    let causes: Option<Vec<_>> = places.filter(|on| netuid == ROOT || *on == netuid).map(pay).collect();
    Some(format!("as things stand, this stake earns nothing: {}", causes?.first()?.join("; ")))
}

pub(super) fn after(state: &dyn StateRead, done: &Done) -> Vec<String> {
    let Done { actor, call, .. } = done;
    let Some(flow) = call.stake_flow() else { return Vec::new() };
    if let (Kind::Buy | Kind::Move(_), Some((&hotkey, netuid))) = (flow.kind, flow.to) {
        return Vec::from_iter(idle(state, done, hotkey, netuid));
    }
    let (Some((hotkey, from)), None) = (flow.from, flow.amount) else { return Vec::new() };
    let is_meant = |netuid: &u16| *netuid == from || flow.kind == Kind::SellAll && *netuid > from;
    let left = stakes::netuids_of_stake(state, hotkey, actor).filter(is_meant);
    let left = left.map(|netuid| (netuid, stakes::stake(state, netuid, hotkey, actor).units()));
    let limit = match max_unstaked(state) {
        Some(most) if flow.kind == Kind::SellAll => format!(". Also, one call tries only {most} stakes"),
        _ => String::new(),
    };
    let remark = |(netuid, stake)| {
        format!(
            "{} α stay on subnet {netuid}: they are locked, too few to sell, or cannot be traded now{limit}",
            amount(stake)
        )
    };
    left.filter(|(_, stake)| *stake > ROUNDING).map(remark).collect()
}
