//! The calls of baskets, and what baskets demand of other calls (baskets.md sections 4 to 6).
//!
//! A basket is a fund that collects a root validator's dividends for its stakers. `tables.rs` explains how it works.
//!
//! `dispatch` runs `prepare` before every call, and `claim` and `stake_into` for their calls. Before that, the fee is
//! computed with `count` and `count_sales`, through `extensions/restrictions.rs`. In this file, `baskets::` means
//! `tables.rs`, which the ledger re-exports under that name.
//!
//! A basket's *holdings* are stakes of the keyless coldkey `ESCROW`. A dividend *waits* until it is *settled*: it then
//! becomes a holding, and the hotkey's root stakers get shares for it in proportion to their stake at that time.
//!
//! Rules:
//! 1. `claim_root` claims from all baskets in which the signer has shares, whatever subnets it names.
//!    `claim_root_with_hotkey` claims from one.
//! 2. Before a call changes a hotkey's root stake, the hotkey's waiting dividends are settled.
//! 3. No call can act for the coldkey that owns the holdings, or give it stake.
//! 4. There are no claim types, no automatic claims, and no thresholds for single subnets.
//! 5. A call pays extra for each holding and waiting dividend that its fixed cost does not cover (`entries.rs`).

pub mod tables;
#[cfg(test)]
pub(crate) mod tests;

use crate::{
    call::stake_flow::{Kind, StakeFlow},
    calls::{prelude::*, stake::min_stake},
    ledger::{
        added_params::runtime,
        baskets::{self, ESCROW},
    },
    params::ParamId,
};

/// The part of a call's fixed cost that pays for other work than holdings and waiting dividends.
const OTHER_WORK: u64 = 300;

/// The cost of valuing a holding, and trading a part of it.
const PER_TRADE: u64 = 150;

/// The cost of valuing a holding, or of adding a dividend to it.
const PER_VALUE: u64 = 50;

/// A dissolution pays for at most this many sales: twice the slots of root.
const PAID_SALES: usize = 128;

/// Claims the shares of `origin` in the basket of one hotkey, or in all baskets.
pub(crate) fn claim(state: &mut Overlay<'_>, origin: &AccountId, only: Option<&AccountId>) -> CallResult {
    ensure(runtime(state).baskets, CallError::NeedsNewerRuntime)?;

    let mut sum = Tao::ZERO;
    let mut events = Vec::new();
    let hotkeys = match only {
        Some(hotkey) => vec![*hotkey],
        None => baskets::hotkeys_of(state, origin),
    };
    for hotkey in hotkeys {
        let (tao, more) = baskets::claim(state, &hotkey, origin)?;
        sum = sum.saturating_add(tao);
        events.extend(more);
    }

    events.push(Event::RootClaimed { coldkey: *origin, tao: sum, alpha: Alpha::ZERO });
    Ok(events)
}

/// Buys shares of a root validator's basket.
pub(crate) fn stake_into(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    origin: &AccountId,
    hotkey: &AccountId,
    amount: Tao,
) -> CallResult {
    ensure(runtime(state).baskets, CallError::NeedsNewerRuntime)?;
    ensure(stakes::owner(state, hotkey).is_some(), CallError::HotKeyAccountNotExists)?;
    ensure(neurons::uid(state, ROOT, hotkey).is_some(), CallError::HotKeyNotRegisteredInSubNet)?;
    ensure(amount >= min_stake(state), CallError::AmountTooLow)?;
    ensure(accounts::spendable(state, origin) >= amount, CallError::NotEnoughBalanceToStake)?;

    // Waiting dividends belong to the present holders, so they enter the basket before the new shares are priced.
    let mut events = Vec::from_iter(baskets::settle(state, hotkey));
    events.push(baskets::buy_shares(state, block, hotkey, origin, amount)?);
    Ok(events)
}

/// The hotkeys whose root stake a call can change.
fn changed_on_root(call: &Call) -> impl Iterator<Item = &AccountId> {
    let loses = call.stake_taken().filter(|(_, netuids)| netuids.contains(&ROOT)).map(|(hotkey, _)| hotkey);
    let gains = match call {
        Call::SwapHotkey { hotkey, netuid: None | Some(ROOT), .. }
        | Call::SwapHotkeyV2 { hotkey, netuid: None | Some(ROOT), .. } => Some(hotkey),
        _ => match call.stake_flow() {
            Some(StakeFlow { to: Some((hotkey, ROOT)), kind, .. }) if kind != Kind::BuyAndBurn => {
                Some(hotkey)
            }
            _ => None,
        },
    };

    // A hotkey that both loses and gains stake is listed once.
    loses.into_iter().chain(gains.filter(|hotkey| loses != Some(*hotkey)))
}

/// Runs before every call. It refuses the calls that baskets rule out, and settles the waiting dividends of each hotkey
/// whose root stake the call can change.
pub(crate) fn prepare(state: &mut Overlay<'_>, origin: &AccountId, call: &Call) -> CallResult {
    if !runtime(state).baskets {
        return Ok(Vec::new());
    }

    // The escrow coldkey holds the assets of all baskets, so no call may act for it or give it stake.
    let names_escrow = match call {
        Call::SwapColdkeyAnnounced { new_coldkey: coldkey }
        | Call::Register { coldkey, .. }
        | Call::DevSetSubnetOwner { owner: coldkey, .. } => *coldkey == ESCROW,
        Call::SwapColdkey { old_coldkey, new_coldkey } => [old_coldkey, new_coldkey].contains(&&ESCROW),
        _ => call.stake_flow().is_some_and(|flow| flow.recipient == Some(&ESCROW)),
    };
    ensure(!names_escrow && *origin != ESCROW, CallError::CannotUseSystemAccount)?;

    // Baskets have one claim threshold, that of root, and neither claim types nor automatic claims.
    if let Call::SetParam { param: ParamId::root_claim_threshold, netuid: Some(1..), .. } = call {
        return Err(
            old_rules::staking::threshold_of_subnet(state).unwrap_or(CallError::InvalidRootClaimThreshold)
        );
    }
    let is_gone = matches!(
        call,
        Call::SetRootClaimType { .. } | Call::SetParam { param: ParamId::num_root_claims, .. }
    );
    ensure(!is_gone, CallError::ReplacedByBaskets)?;

    // A sale changes what the dividends are worth, so such a call settles them itself, when it comes to root.
    let sells_alpha = call.stake_flow().is_some_and(|flow| match flow {
        StakeFlow { kind: Kind::SellAll, .. } => true,
        StakeFlow { to: Some((_, ROOT)), .. } => flow.changes_subnet(),
        _ => false,
    });
    if sells_alpha && !old_rules::emission::settles_before_sales(state) {
        return Ok(Vec::new());
    }
    if matches!(call, Call::SwapHotkeyV2 { keep_stake: true, .. })
        && !old_rules::keys::has_first_hotkey_swaps(state)
    {
        return Ok(Vec::new());
    }

    Ok(changed_on_root(call).filter_map(|hotkey| baskets::settle(state, hotkey)).collect())
}

/// Charges `meter` for the holdings and waiting dividends that a call reads, beyond those that its fixed cost covers.
pub(crate) fn count(state: &dyn StateRead, origin: &AccountId, call: &Call, meter: &mut CostMeter) {
    if !runtime(state).baskets {
        return;
    }

    let (cost, hotkeys) = match call {
        Call::ClaimRoot { .. } => {
            meter.add(4, stakes::staking_hotkeys(state, origin).iter().skip(FEW_HOTKEYS));
            (PER_TRADE, baskets::hotkeys_of(state, origin))
        }
        Call::ClaimRootWithHotkey { hotkey } | Call::StakeIntoBasket { hotkey, .. } => {
            (PER_TRADE, vec![*hotkey])
        }
        _ => {
            let unsettled =
                changed_on_root(call).filter(|hotkey| !baskets::waiting(state, hotkey).is_empty());
            (PER_VALUE, unsettled.copied().collect())
        }
    };

    let rows = hotkeys.iter().flat_map(|hotkey| {
        let waiting = baskets::waiting(state, hotkey).into_iter().map(|(netuid, _)| netuid);
        stakes::netuids_of_stake(state, hotkey, &ESCROW).chain(waiting)
    });

    // The call's fixed cost has paid for the first rows.
    let covered = call.cost().saturating_sub(OTHER_WORK) / cost;
    meter.add(cost, rows.skip(usize::try_from(covered).unwrap_or(usize::MAX)));
}

/// Charges `meter` for the holdings that the dissolution of a subnet sells. They never keep it out of a block.
pub(crate) fn count_sales(state: &dyn StateRead, netuid: u16, meter: &mut CostMeter) {
    if runtime(state).baskets {
        let holds = |hotkey: &AccountId| !stakes::share(state, netuid, hotkey, &ESCROW).is_zero();
        meter.add(
            PER_TRADE,
            stakes::staking_hotkeys(state, &ESCROW).into_iter().filter(holds).take(PAID_SALES),
        );
    }
}
