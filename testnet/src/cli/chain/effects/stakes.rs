//! Remarks about trades, and about stake that was added, moved or removed.
//!
//! `effects::print` calls `of_trade` for every successful transaction, `before` for a call that takes a given amount
//! of alpha from a stake, and `after` for any call with a stake flow except a purchase that is burned.
//!
//! A `StakeFlow` is the chain's common description of such calls. `from` and `to` are the hotkey and the netuid of the
//! stake that shrinks and of the one that grows. `amount` is the alpha that leaves `from`, or `None` for all of it.

use super::ExecutedCall;
use crate::cli::{
    chain::money_events::{BasketClaimed, CollateralLocked, RootClaimed, StakeAdded, StakeRemoved, sum},
    output::{figures, rounded},
};
use taonet_api::ApiError;
use taonet_chain::{
    Call,
    call::stake_flow::{Kind, StakeFlow},
    calls::max_unstaked,
    ledger::{authorities, neurons, stakes, subnets::ROOT},
    state::StateRead,
};
use taonet_explain::{
    epoch::pay::{Pay, Role, of_stakers},
    roles::largest_validator,
};

/// A difference of at most this many base units comes from rounding.
const ROUNDING: u64 = 1_000;

/// The totals of a transaction's purchases and sales of alpha, in base units.
#[derive(Clone, Copy)]
struct Trade {
    tao_spent: u64,
    alpha_bought: u64,
    /// Includes the pool's fee.
    alpha_sold: u64,
    tao_received: u64,
}

/// The remarks that follow from the transaction's events alone.
pub(super) fn of_trade(done: &ExecutedCall) -> Result<Vec<String>, ApiError> {
    let events = &done.executed.events;
    let trade = Trade {
        tao_spent: sum(events, |purchase: StakeAdded| purchase.tao_in.units())?,
        alpha_bought: sum(events, |purchase: StakeAdded| purchase.alpha_out.units())?,
        alpha_sold: sum(events, |sale: StakeRemoved| sale.alpha_in.saturating_add(sale.fee).units())?,
        tao_received: sum(events, |sale: StakeRemoved| sale.tao_out.units())?,
    };

    let mut remarks = Vec::new();
    if let Some(price) = price_beyond_limit(&done.call, trade) {
        remarks.push(format!(
            "the limit applies to the pool's price. Including the pool fee, the price per alpha was {price:.6} τ"
        ));
    }
    remarks.extend(unexpected_amount(done, trade)?);

    let moves_within_subnet = done
        .call
        .stake_flow()
        .is_some_and(|flow| matches!(flow.kind, Kind::Move(_)) && !flow.changes_subnet());
    if moves_within_subnet && trade.alpha_sold > 0 {
        remarks
            .push("nothing was traded, although the chain reports this move as a sale and a purchase".into());
    }

    Ok(remarks)
}

/// The average price of the trade in TAO per alpha, if the pool's fee made it worse than the call's limit price.
fn price_beyond_limit(call: &Call, trade: Trade) -> Option<f64> {
    let flow = call.stake_flow()?;
    // A limit price is scaled by 10^9.
    let limit = flow.limit?.price as f64;
    let price = |tao: u64, alpha: u64| tao as f64 / alpha.max(1) as f64;

    match flow.kind {
        Kind::Buy | Kind::BuyAndBurn => {
            let paid = price(trade.tao_spent, trade.alpha_bought);
            (paid * 1e9 > limit).then_some(paid)
        }
        Kind::Sell if trade.alpha_sold > 0 => {
            let received = price(trade.tao_received, trade.alpha_sold);
            (received * 1e9 < limit).then_some(received)
        }
        _ => None,
    }
}

/// A remark if the call moved more or less than it asked for. Only the first case that applies is reported.
fn unexpected_amount(done: &ExecutedCall, trade: Trade) -> Result<Option<String>, ApiError> {
    use Call::*;

    let events = &done.executed.events;
    let Trade { tao_spent, alpha_bought, alpha_sold, tao_received } = trade;
    let flow = done.call.stake_flow();
    let asked = flow.and_then(|flow| flow.amount).unwrap_or_default().units();
    let token = flow.and_then(|flow| flow.from).map_or('α', |(_, netuid)| figures::token(netuid));
    let allows_partial = flow.and_then(|flow| flow.limit).is_some_and(|limit| limit.allow_partial);

    let is_less = |part: u64, whole: u64| part.saturating_add(ROUNDING) < whole;
    let partly = |part, whole, unit| {
        format!("only {} of {} {unit} could be traded within the limit", rounded(part), rounded(whole))
    };

    let remark = match &done.call {
        AddStakeLimit { amount, .. } if is_less(tao_spent, amount.units()) => {
            Some(partly(tao_spent, amount.units(), 'τ'))
        }
        _ if allows_partial && is_less(alpha_sold, asked) => Some(partly(alpha_sold, asked, token)),
        RemoveStake { .. } | RemoveStakeLimit { .. } if is_less(asked, alpha_sold) => Some(format!(
            "the remaining {} {token} were sold too: they were below the minimum stake for nominators",
            rounded(alpha_sold - asked)
        )),
        AddCollateral { alpha, .. }
            if is_less(
                sum(events, |collateral: CollateralLocked| collateral.locked.units())?,
                alpha.units(),
            ) =>
        {
            Some(
                "less alpha was locked than requested, because the pool's price is above the moving price"
                    .into(),
            )
        }
        ClaimRoot { .. } | ClaimRootWithHotkey { .. } => {
            let claimed = [
                sum(events, |claim: RootClaimed| claim.tao.units())?,
                sum(events, |claim: RootClaimed| claim.alpha.units())?,
                sum(events, |claim: BasketClaimed| claim.tao.units())?,
            ];
            (claimed == [0; 3])
                .then(|| "nothing was paid: there are no dividends, or they are too small to claim".into())
        }
        _ if flow.is_some_and(|flow| flow.changes_subnet()) && tao_received > 0 && alpha_bought == 0 => {
            Some("the sale yielded less than the minimum stake, so its TAO went to the free balance".into())
        }
        _ => None,
    };
    Ok(remark)
}

/// A remark if the call asked for more stake than the actor had. `state` is the state before the block.
pub(super) fn before(state: &dyn StateRead, done: &ExecutedCall) -> Vec<String> {
    let Some(StakeFlow { from: Some((hotkey, netuid)), amount: Some(asked), .. }) = done.call.stake_flow()
    else {
        return Vec::new();
    };

    let stake = stakes::stake(state, netuid, hotkey, &done.actor).units();
    let asked = asked.units();

    // A stake of zero means that an earlier transaction of the same block added it. `u64::MAX` asks for everything.
    let is_short = stake > 0 && stake.saturating_add(ROUNDING) < asked && asked != u64::MAX;
    Vec::from_iter(is_short.then(|| {
        format!(
            "the stake was only {}, so the call was limited to that amount",
            figures::stake(netuid, stake)
        )
    }))
}

/// Explains why the stake that a call buys or moves earns nothing. Finding that out means simulating the next epoch,
/// which is slow on a large subnet, so only a hotkey that has no UID there is examined. `state` is the state after the
/// call.
pub(super) fn idle(state: &dyn StateRead, done: &ExecutedCall) -> Option<String> {
    let flow = done.call.stake_flow().filter(|flow| matches!(flow.kind, Kind::Buy | Kind::Move(_)))?;
    let (&hotkey, netuid) = flow.to?;
    if neurons::uid(state, netuid, &hotkey).is_some() {
        return None;
    }

    let role = if netuid == ROOT { Role::RootStaker } else { Role::Staker };
    let names = done.names.all();

    // Root stake can earn on every subnet, and other stake only on its own. `foreseen` returns `None` if the stake
    // would earn something or the epoch cannot be simulated, so there is a remark only if it earns nothing anywhere.
    let mut causes = Vec::new();
    for (subnet, earners) in of_stakers(state, hotkey) {
        if earners.iter().any(|earner| earner.role == role) && (netuid == ROOT || subnet == netuid) {
            let rewards = Pay::new(subnet, None, (state, done.executed.height), &names);
            causes.push(rewards.foreseen(role.with(hotkey))?);
        }
    }

    let mut remark = format!("as things stand, this stake earns nothing: {}", causes.first()?.join("; "));
    if let Some(validator) = largest_validator(state, netuid) {
        remark += &format!(". The largest validator with a UID there is {}", done.names.show(&validator));
    }
    Some(remark)
}

/// Like [`idle`], but leaves out stake on root that has another use: it adds to the hotkey's vote on a subnet, or it
/// elects authorities.
pub(super) fn useless(state: &dyn StateRead, done: &ExecutedCall) -> Option<String> {
    let (hotkey, netuid) = done.call.stake_flow()?.to?;
    let votes = || {
        !neurons::registrations(state, hotkey).is_empty()
            || authorities::candidates(state).iter().any(|(candidate, _)| candidate == hotkey)
    };
    if netuid == ROOT && votes() { None } else { idle(state, done) }
}

/// Remarks about new stake that earns nothing, and about stake that a call to remove everything left behind. `state` is
/// the state after the block.
pub(super) fn after(state: &dyn StateRead, done: &ExecutedCall) -> Vec<String> {
    let ExecutedCall { actor, call, .. } = done;
    let Some(flow) = call.stake_flow() else { return Vec::new() };

    if matches!(flow.kind, Kind::Buy | Kind::Move(_)) {
        return Vec::from_iter(idle(state, done));
    }

    // A call without an amount takes all the stake. `SellAll` does so on every subnet, starting at `from`.
    let (Some((hotkey, from)), None) = (flow.from, flow.amount) else { return Vec::new() };
    let is_meant = |netuid: &u16| *netuid == from || flow.kind == Kind::SellAll && *netuid > from;
    let left = stakes::netuids_of_stake(state, hotkey, actor).filter(is_meant);
    let left = left.map(|netuid| (netuid, stakes::stake(state, netuid, hotkey, actor).units()));

    let limit = match max_unstaked(state) {
        Some(most) if flow.kind == Kind::SellAll => format!(". Also, one call handles at most {most} stakes"),
        _ => String::new(),
    };
    let remark = |(netuid, stake): (u16, u64)| {
        format!(
            "{} remain on subnet {netuid}: this stake is locked, is too small to sell, or cannot be traded \
             right now{limit}",
            figures::stake(netuid, stake)
        )
    };

    left.filter(|(_, stake)| *stake > ROUNDING).map(remark).collect()
}
