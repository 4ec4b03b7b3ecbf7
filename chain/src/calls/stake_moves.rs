//! Moving stake to another hotkey, coldkey or subnet (staking.md section 5).
//!
//! `dispatch.rs` sends all six such calls to `move_stake`, and undoes its writes if it fails. So some checks can come
//! after the stake has moved. `Call::stake_flow` says which stakes a call names. `check` has the checks in subtensor's
//! order, and then `within_subnet` or `across_subnets` moves the stake.
//!
//! The trades of `ledger/pools.rs` keep the records of root dividends in step. `stakes::decrease` and
//! `stakes::increase` do not, so `within_subnet` updates these records itself.
//!
//! Rules:
//! 1. The amount `Alpha::MAX` means the whole stake. Any other amount above the stake is an error.
//! 2. Within a subnet nothing is traded: the alpha moves directly.
//! 3. Between subnets the alpha is sold at the origin, and the TAO buys alpha at the destination. The pool fee is paid
//!    once: at the origin, or at the destination if the origin is root. If the sale brings less than the minimum of
//!    rule 5, the TAO goes to the free balance instead of being staked again.
//! 4. A transfer to another coldkey needs `transfers_enabled` on both subnets. Locked stake cannot leave its subnet. If
//!    locked stake goes to another coldkey on the same subnet, the lock moves with it.
//! 5. A transfer, or a move within a subnet, must be worth [`LEAST_TRANSFER`]. Any other move must be worth the minimum
//!    stake.

use super::{
    prelude::*,
    stake::{become_delegate, check_not_bound, market, min_stake, settle_basket},
};
use crate::{
    call::stake_flow::{Kind, Limit, MoveKind, StakeFlow},
    ledger::{collateral, swaps},
};
use taonet_subnets::pool::{Mechanism, max_move};

/// The least that a transfer, or a move within a subnet, must be worth.
const LEAST_TRANSFER: Tao = Tao::new(100_000);

/// A request to move stake. All calls that move stake are converted to this form.
#[derive(Clone, Copy, Debug)]
struct Move {
    kind: MoveKind,
    from: Position,
    to: Position,
    /// The amount, in alpha of the origin subnet.
    amount: Alpha,
    limit: Option<Limit>,
    /// The minimum amount of alpha that must arrive at the destination.
    min_received: Alpha,
}

/// What a move has done.
struct Moved {
    /// The value of the stake that left the origin.
    tao: Tao,
    /// The alpha that arrived at the destination.
    received: Alpha,
    events: Vec<Event>,
}

impl Move {
    /// The move that a call of `origin` requests; `None` if the call is no move.
    fn of(origin: &AccountId, call: &Call) -> Option<Move> {
        let StakeFlow { kind, from, to, recipient, amount, limit, min_received } = call.stake_flow()?;
        let Kind::Move(kind) = kind else { return None };

        let position = |&coldkey, (&hotkey, netuid)| Position { coldkey, hotkey, netuid };
        let from = position(origin, from?);
        let to = position(recipient.unwrap_or(origin), to?);
        Some(Move { kind, from, to, amount: amount?, limit, min_received: Alpha::new(min_received) })
    }

    fn is_within_subnet(&self) -> bool {
        self.from.netuid == self.to.netuid
    }

    fn is_transfer(&self) -> bool {
        matches!(self.kind, MoveKind::Transfer | MoveKind::TransferAndMove)
    }

    /// The TAO that the moved stake must be worth.
    fn minimum(&self, state: &dyn StateRead) -> Tao {
        let is_lower =
            added_params::runtime(state).exact_moves && (self.is_transfer() || self.is_within_subnet());
        if is_lower { LEAST_TRANSFER } else { min_stake(state) }
    }

    /// The event that reports the move. `tao` is the value of the moved stake.
    fn event(&self, tao: Tao) -> Event {
        let Position { coldkey, hotkey, netuid: origin_netuid } = self.from;
        let destination_netuid = self.to.netuid;
        match self.kind {
            MoveKind::Move => Event::StakeMoved {
                coldkey,
                origin_hotkey: hotkey,
                origin_netuid,
                destination_hotkey: self.to.hotkey,
                destination_netuid,
                tao,
            },
            MoveKind::Transfer => Event::StakeTransferred {
                origin_coldkey: coldkey,
                destination_coldkey: self.to.coldkey,
                hotkey,
                origin_netuid,
                destination_netuid,
                tao,
            },
            MoveKind::TransferAndMove => Event::StakeAndHotkeyTransferred {
                origin_coldkey: coldkey,
                destination_coldkey: self.to.coldkey,
                origin_hotkey: hotkey,
                destination_hotkey: self.to.hotkey,
                origin_netuid,
                destination_netuid,
                tao,
            },
            MoveKind::Swap => Event::StakeSwapped { coldkey, hotkey, origin_netuid, destination_netuid, tao },
        }
    }
}

/// Executes any of the calls that move, swap or transfer stake.
pub(super) fn move_stake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    origin: &AccountId,
    call: &Call,
) -> CallResult {
    let request = &Move::of(origin, call).ok_or(CallError::InvalidValue)?;
    let amount = check(state, block.number, request)?;

    let Moved { tao, received, mut events } = if request.is_within_subnet() {
        within_subnet(state, block, request, amount)?
    } else {
        across_subnets(state, block, request, amount)?
    };
    ensure(received >= request.min_received, CallError::SlippageTooHigh)?;

    events.push(request.event(tao));
    Ok(events)
}

/// Checks that the move is allowed, and returns the amount that will move.
fn check(state: &dyn StateRead, now: u64, request: &Move) -> Result<Alpha, CallError> {
    let Move { from, to, .. } = request;
    let amount = request.amount.min(stakes::stake(state, from.netuid, &from.hotkey, &from.coldkey));
    let max = max_amount(state, request)?;
    ensure(from != to, CallError::SameNetuid)?;

    let ends = [from, to];
    let exist = ends.iter().all(|end| subnets::exists(state, end.netuid));
    ensure(exist, CallError::SubnetNotExists)?;
    let are_started = ends.iter().all(|end| params::subnet(state, end.netuid).subtoken_enabled);
    ensure(are_started, CallError::SubtokenDisabled)?;
    let are_owned = ends.iter().all(|end| stakes::owner(state, &end.hotkey).is_some());
    ensure(are_owned, CallError::HotKeyAccountNotExists)?;

    // An amount above the stake is an error. Only runtime 425 caps it instead.
    let is_covered = request.amount == amount || request.amount == Alpha::MAX;
    ensure(is_covered || !added_params::runtime(state).exact_moves, CallError::NotEnoughStakeToWithdraw)?;

    // A move to another subnet begins with a sale, which is simulated here.
    if !request.is_within_subnet() {
        let (pool, pricing) = market(state, from.netuid);
        let trade = pool.quote_sell(amount, DEFAULT_SELL_LIMIT, pricing);
        let trade = trade.map_err(|_| CallError::InsufficientLiquidity)?;
        ensure(trade.paid_out > request.minimum(state), CallError::AmountTooLow)?;
        let may_be_partial = request.limit.is_none_or(|limit| limit.allow_partial);
        ensure(may_be_partial || amount <= max, CallError::SlippageTooHigh)?;
    }

    let are_allowed = ends.iter().all(|end| params::subnet(state, end.netuid).transfers_enabled);
    ensure(!request.is_transfer() || are_allowed, CallError::TransferDisallowed)?;

    // Only older rules, such as those of runtime 425, refuse stake for a coldkey that has announced a swap.
    let changes_coldkey = from.coldkey != to.coldkey;
    let is_blocked_by_swap = changes_coldkey
        && !has_rule(state, RuntimeRule::MergingSwaps)
        && swaps::announcement(state, &to.coldkey).is_some();
    ensure(!is_blocked_by_swap, CallError::ColdkeySwapAnnounced)?;

    // Stake cannot leave while it can be slashed or serves as collateral. Locked stake must stay on its subnet.
    check_not_bound(state, now, from)?;
    collateral::check_free(state, from, amount)?;
    if !request.is_within_subnet() {
        locks::check_available(state, from.netuid, &from.coldkey, amount, now)?;
    }

    Ok(amount.min(max))
}

/// The maximum alpha that can move within the limit.
fn max_amount(state: &dyn StateRead, request: &Move) -> Result<Alpha, CallError> {
    let Some(limit) = request.limit else { return Ok(Alpha::MAX) };
    if request.is_within_subnet() {
        return Ok(Alpha::MAX);
    }

    let (origin, at_origin) = market(state, request.from.netuid);
    let (destination, at_destination) = market(state, request.to.netuid);
    // The fee rate matters only if one end is root. Then the rate of the other subnet applies.
    let pricing = if destination.mechanism == Mechanism::Stable { at_origin } else { at_destination };
    Ok(max_move(&origin, &destination, limit.price, pricing)?)
}

/// Moves alpha without a trade. The events are `StakeRemoved` and `StakeAdded`, with a fee of 0.
fn within_subnet(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    request: &Move,
    amount: Alpha,
) -> Result<Moved, CallError> {
    let Position { coldkey, hotkey, netuid } = request.from;
    let to = request.to;

    // A lock moves to the new coldkey with its stake, and is then for the new hotkey.
    let locks_follow_stake = has_rule(state, RuntimeRule::LocksFollowStake);
    let lock_hotkey = if locks_follow_stake { Some(to.hotkey) } else { None };
    locks::transfer(state, netuid, &coldkey, &to.coldkey, lock_hotkey, amount, block.number)?;
    if locks_follow_stake {
        become_delegate(state, &to);
    }

    stakes::decrease(state, netuid, &hotkey, &coldkey, amount);
    stakes::increase(state, netuid, &to.hotkey, &to.coldkey, amount);
    if netuid == ROOT {
        // Root stake is TAO at a price of 1, and the records of root dividends depend on it.
        let tao = Tao::new(amount.units());
        claims::root_stake_removed(state, &hotkey, &coldkey, tao);
        claims::root_stake_added(state, &to.hotkey, &to.coldkey, tao);
    }

    let tao = market(state, netuid).0.worth(amount);
    ensure(tao >= request.minimum(state), CallError::AmountTooLow)?;

    let removed =
        Event::StakeRemoved { coldkey, hotkey, tao_out: tao, alpha_in: amount, netuid, fee: Alpha::ZERO };
    let Position { coldkey, hotkey, .. } = to;
    let added = Event::StakeAdded { coldkey, hotkey, tao_in: tao, alpha_out: amount, netuid, fee: Tao::ZERO };
    Ok(Moved { tao, received: amount, events: vec![removed, added] })
}

/// Sells at the origin and buys at the destination.
fn across_subnets(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    request: &Move,
    amount: Alpha,
) -> Result<Moved, CallError> {
    let Move { from, to, .. } = *request;

    // The pool fee is paid once: on the sale, or on the purchase if the origin is root.
    let is_from_root = from.netuid == ROOT;
    let sale = Terms { limit: DEFAULT_SELL_LIMIT, with_fee: !is_from_root };
    let (tao, removed) = pools::unstake_from_subnet(state, block, from, amount, sale)?;
    // The sale has paid the origin's coldkey, and the purchase is paid by the destination's.
    accounts::transfer(state, &from.coldkey, &to.coldkey, tao)?;

    // If the proceeds are too small to stake, they stay in the free balance.
    let mut bought = Alpha::ZERO;
    let mut events = vec![removed];
    if tao >= request.minimum(state) {
        become_delegate(state, &to);
        events.extend(settle_basket(state, &to));
        let purchase = Terms { limit: DEFAULT_BUY_LIMIT, with_fee: is_from_root };
        let (alpha, added) = pools::stake_into_subnet(state, block, to, tao, purchase)?;
        bought = alpha;
        events.push(added);
    }

    Ok(Moved { tao, received: bought, events })
}
