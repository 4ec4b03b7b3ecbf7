//! Collecting payments and closing payment channels.
//!
//! Rules:
//! 1. The payer (a customer) signs *vouchers*, which state the total amount owed so far. The payee (a miner's hotkey)
//!    collects the unpaid part of that total, up to the channel's balance.
//! 2. A hotkey usually has no TAO for fees, so the fee for collecting is taken from the collected amount.
//! 3. The remaining TAO buys alpha of the subnet. This alpha is staked to the payee, and belongs to the coldkey that
//!    owns the payee. If the purchase would exceed the limit price, the coldkey gets the TAO instead. This fallback
//!    ensures that a front-runner cannot make the call fail by moving the price.
//! 4. If the payee is no longer a neuron of the subnet, the payee itself gets the TAO. Its coldkey gets nothing,
//!    because a stranger can become the coldkey of an old hotkey after a hotkey swap.
//! 5. The payer closes a channel with two calls. The first starts a notice period of two tempos, in which the payee can
//!    still collect. The second call returns the remaining TAO to the payer. Nobody can collect during safe mode (the
//!    network's emergency pause), so the notice period restarts when safe mode ends.

pub mod tables;
#[cfg(test)]
mod tests;

use crate::calls::{prelude::*, stake::market};
use crate::{
    call::{COLLECT_COST, Voucher},
    ledger::channels::Channel,
};

/// The fee for collecting a payment.
pub(crate) fn collection_fee(state: &dyn StateRead) -> Tao {
    params::settings(state).limits.fee_per_cost.saturating_mul(COLLECT_COST)
}

/// Collects a voucher. `limit` is the highest price, in RAO per whole alpha.
pub(crate) fn collect(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    channel: Channel,
    voucher: &Voucher,
    limit: u64,
) -> CallResult {
    let Channel { payer, payee, netuid } = channel;

    // The payee gets what the voucher adds to the amount collected so far, as far as the channel can pay it.
    let (collected, closes_at) = channel.read(state);
    let fee = collection_fee(state);
    let amount = voucher.total.saturating_sub(collected).min(accounts::balance(state, &channel.account()));
    let proceeds = amount.saturating_sub(fee);
    ensure(proceeds >= accounts::EXISTENTIAL_DEPOSIT, CallError::NothingToCollect)?;
    ensure(channel.verifies(params::settings(state).genesis, voucher), CallError::InvalidVoucher)?;

    let is_neuron = netuid != ROOT && neurons::uid(state, netuid, &payee).is_some();
    let coldkey = stakes::owner(state, &payee).filter(|_| is_neuron).unwrap_or(payee);

    // Move the TAO out of the channel: the fee to the block's author, and the rest to the coldkey.
    channel.write(state, collected.saturating_add(amount), closes_at);
    accounts::withdraw(state, &channel.account(), amount)?;
    accounts::pay_fee(state, block.author, fee);
    accounts::deposit(state, &coldkey, proceeds)?;

    // Try to stake it. If that fails, the attempt is undone and the coldkey keeps the TAO.
    let position = Position { coldkey, hotkey: payee, netuid };
    let bought = if is_neuron && params::subnet(state, netuid).subtoken_enabled {
        state.attempt(|state| buy_alpha(state, block, position, proceeds, limit)).ok()
    } else {
        None
    };

    let (alpha, staked) = bought.unzip();
    let event =
        Event::PaymentCollected { netuid, payer, payee, amount, fee, alpha: alpha.unwrap_or_default() };
    Ok([event].into_iter().chain(staked).collect())
}

fn buy_alpha(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    amount: Tao,
    limit: u64,
) -> Result<(Alpha, Event), CallError> {
    let bought = pools::stake_into_subnet(state, block, position, amount, Terms::up_to(DEFAULT_BUY_LIMIT))?;

    // The limit applies to the price after the purchase.
    let price = market(state, position.netuid).0.worth(Alpha::whole(1)).units();
    ensure(price <= limit, CallError::SlippageTooHigh)?;
    Ok(bought)
}

/// Starts the notice period of a channel. If that period is already over, refunds the channel's TAO to the payer.
pub(crate) fn close(state: &mut Overlay<'_>, now: u64, channel: Channel) -> CallResult {
    let Channel { payer, payee, netuid } = channel;
    let (collected, closes_at) = channel.read(state);
    let refund = accounts::balance(state, &channel.account());

    // The first call only starts the notice period.
    let Some(closes_at) = closes_at else {
        ensure(!refund.is_zero(), CallError::ChannelEmpty)?;
        let closes_at = now.saturating_add(channel.notice(state));
        channel.write(state, collected, Some(closes_at));
        return Ok(vec![Event::ChannelClosing { netuid, payer, payee, closes_at }]);
    };

    ensure(now >= closes_at, CallError::NoticePeriodNotOver)?;
    channel.write(state, collected, None);
    accounts::transfer(state, &channel.account(), &payer, refund)?;
    Ok(vec![Event::ChannelClosed { netuid, payer, payee, refund }])
}
