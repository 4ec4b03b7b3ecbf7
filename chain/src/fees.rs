//! Fees: what a transaction costs, and who pays it (peripherals.md section 5).
//!
//! Block execution takes a fee in four steps. `due` gives the base fee. `cost_of_entries` counts the state entries that
//! the call will go through, `with_entries` adds their price, and `pay` takes the sum. `admit.rs` predicts the result
//! with the same functions, and with `stake_that_can_pay` instead of `pay`.
//!
//! A *cost* is work, in units of about a microsecond, and `fee_per_cost` converts it to TAO. `Call::stake_taken` is
//! `Some` for the calls that remove alpha from a stake, which are those whose fee a stake may pay.
//!
//! Rules:
//! 1. A fee is paid in TAO to the author of the block, and is not refunded if the call fails.
//! 2. If the signer has too little TAO, a stake can pay the fee instead. The call must remove alpha from exactly one
//!    stake, as `remove_stake` does. The chain sells enough of that stake to cover the fee, and the author gets the
//!    TAO. The pool charges no trading fee for this sale. Locked or slashable stake cannot pay. A tip is always paid in
//!    TAO.
//! 3. The fee is converted to alpha at the current price. If the result rounds down to 0, the whole stake is sold. If
//!    the result is larger than the stake, the stake cannot pay.
//! 4. Some calls cost extra for the state entries that they touch. This cost is added to the fee. The call fails if
//!    neither the signer's balance nor a stake can pay the extra cost.
//! 5. Extensions can price their own calls, let another account pay, limit the fees of an account, and count what it
//!    has paid (`extensions/restrictions.rs`).

use crate::{
    block::BlockContext,
    calls,
    error::CallError,
    event::Event,
    extensions::{hooks, restrictions},
    ledger::{
        accounts, added_params, authorities, locks,
        params::{self, Limits, Settings},
        pools::{self, Position},
        stakes, subnets,
    },
    state::{Overlay, StateRead},
    transaction::Body,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    pool::DEFAULT_SELL_LIMIT,
};

/// The fee of a transaction, tip included.
pub fn fee(settings: &Settings, body: &Body) -> Tao {
    // Some extensions price their own calls.
    if let Some(fee) = restrictions::own_fee(&settings.limits, &body.call) {
        return fee;
    }

    let price = if body.call.is_free() { Tao::ZERO } else { settings.limits.fee_per_cost };
    price.saturating_mul(body.cost()).saturating_add(body.tip)
}

/// Like [`fee`], but with the free calls of the network's revision.
pub fn due(state: &dyn StateRead, settings: &Settings, body: &Body) -> Tao {
    if calls::is_free(state, &body.call) { body.tip } else { fee(settings, body) }
}

/// Takes a fee from its payer before a dry run, as a block would. Returns false if the payer's TAO does not cover it.
pub fn take_for_dry_run(state: &mut Overlay<'_>, body: &Body, fee: Tao) -> bool {
    let payer = *calls::payer(state, body);
    accounts::withdraw(state, &payer, fee).is_ok()
}

/// The part of [`fee`] that must be paid in TAO. If a stake may pay the fee, this is only the tip. Otherwise it is the
/// whole fee.
pub fn fee_in_tao(settings: &Settings, body: &Body) -> Tao {
    if body.call.stake_taken().is_some() { body.tip } else { fee(settings, body) }
}

/// Whether the fee is certain to be paid in TAO, even if the call has the highest possible cost for its entries. This
/// check is cheap: it reads only a few state entries.
pub(crate) fn surely_pays_in_tao(state: &dyn StateRead, settings: &Settings, body: &Body) -> bool {
    if body.call.stake_taken().is_none() {
        return true;
    }

    // No call can cost more than a whole block.
    let Limits { block_cost, fee_per_cost, .. } = settings.limits;
    let balance = accounts::balance(state, &body.signer);
    if balance >= fee_per_cost.saturating_mul(block_cost).saturating_add(body.tip) {
        return true;
    }

    // A signer with few hotkeys pays nothing extra for reading them.
    balance >= fee(settings, body)
        && !stakes::has_more_hotkeys(state, &body.signer, calls::prelude::FEW_HOTKEYS)
}

/// The additional cost of the entries that a call moves or reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EntryCost {
    /// The amount, in units of cost.
    pub units: u64,
    /// Why the call is not executed. If this is set, `units` is the cost of counting the entries.
    pub error: Option<CallError>,
}

/// Counts the extra cost of the state entries that a call touches ([`mod@calls`]). Counting stops with an error when
/// the cost exceeds one of three limits: the block's cost limit, the signer's balance after the base fee, or the
/// highest fee that the signer may pay.
pub fn cost_of_entries(state: &dyn StateRead, block: &BlockContext, body: &Body) -> EntryCost {
    if !calls::can_have_entries(&body.call) {
        return EntryCost { units: 0, error: None };
    }

    let settings = params::settings(state);
    let Limits { block_cost, fee_per_cost, .. } = settings.limits;
    let base_fee = fee(&settings, body);
    // The units of cost that an amount pays for. Without fees, there is no limit.
    let units_for = |amount: Tao| amount.units().checked_div(fee_per_cost.units()).unwrap_or(u64::MAX);

    // The three limits, in units of cost. The balance is no limit if a stake can pay, or if the call may pay less.
    let room = block_cost.saturating_sub(body.cost());
    let balance = accounts::balance(state, restrictions::payer(state, body));
    let payable = if body.call.stake_taken().is_none() && !restrictions::may_underpay(&body.call) {
        units_for(balance.saturating_sub(base_fee))
    } else {
        u64::MAX
    };
    let allowed = units_for(restrictions::max_fee(state, block.number, body).saturating_sub(base_fee));

    let limit = room.min(payable).min(allowed);
    match calls::count_entries(state, block, &body.signer, &body.call, limit) {
        Ok(units) => EntryCost { units, error: None },
        Err(counted) => {
            // The error names the lowest of the limits.
            let error = if allowed < room.min(payable) {
                restrictions::FEE_NOT_ALLOWED
            } else if payable < room {
                CallError::InsufficientBalance
            } else {
                CallError::TooMuchForABlock
            };
            EntryCost { units: counted.min(allowed), error: Some(error) }
        }
    }
}

/// Returns `fee` plus the extra fee for the state entries that the call touches. Unless a stake may pay, the result is
/// capped at the payer's balance.
pub(crate) fn with_entries(state: &dyn StateRead, body: &Body, fee: Tao, entries: EntryCost) -> Tao {
    if entries.units == 0 {
        return fee;
    }

    let total = params::settings(state).limits.fee_per_cost.saturating_mul(entries.units).saturating_add(fee);
    if body.call.stake_taken().is_some() {
        total
    } else {
        total.min(accounts::balance(state, restrictions::payer(state, body)))
    }
}

/// Takes the fee `needed` from the payer. Returns the TAO that the author got, and an event if a stake or another
/// account than the signer paid. If the payer cannot pay, the error holds its balance, and the caller must revert the
/// state.
pub(crate) fn pay(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    body: &Body,
    needed: Tao,
) -> Result<(Tao, Option<Event>), Tao> {
    let payer = restrictions::payer(state, body);
    let balance = accounts::balance(state, payer);

    // The usual case: the balance covers the fee.
    if accounts::withdraw(state, payer, needed).is_ok() {
        accounts::pay_fee(state, block.author, needed);
        restrictions::count_fee(state, block.number, body, needed);
        let event = if *payer == body.signer { None } else { Some(Event::FeePaidBy { who: *payer }) };
        return Ok((needed, event));
    }

    // Otherwise a stake pays the fee, and the balance pays only the tip.
    let fee_without_tip = needed.saturating_sub(body.tip);
    let (position, alpha) = stake_that_can_pay(state, block.number, body, fee_without_tip).ok_or(balance)?;
    let worth = restrictions::worth_of_fee(state, body, position.netuid, alpha);
    restrictions::count_fee(state, block.number, body, worth);

    accounts::withdraw(state, &body.signer, body.tip).map_err(|_| balance)?;
    accounts::pay_fee(state, block.author, body.tip);
    let tao = pay_with_stake(state, block, position, alpha).map_err(|_| balance)?;

    let Position { coldkey: who, netuid, .. } = position;
    let paid = tao.saturating_add(body.tip);
    Ok((paid, Some(Event::TransactionFeePaidWithAlpha { who, netuid, alpha, tao })))
}

/// Sells stake for a fee, and returns the proceeds.
fn pay_with_stake(
    state: &mut Overlay<'_>,
    block: &BlockContext,
    position: Position,
    alpha: Alpha,
) -> Result<Tao, CallError> {
    if !added_params::runtime(state).recycled_fees {
        let receiver = block.author.unwrap_or(accounts::BURN_ACCOUNT);
        return pools::sell_stake_for(state, block, position, alpha, receiver);
    }

    // Runtime 495 recycles fees. The proceeds stay in the subnet's account at first, and are then paid like any other
    // fee.
    let account = accounts::subnet_account(position.netuid);
    let tao = pools::sell_stake_for(state, block, position, alpha, account)?;
    accounts::withdraw(state, &account, tao)?;
    accounts::pay_fee(state, block.author, tao);
    Ok(tao)
}

/// Finds the stake that can pay the fee `needed`. Returns that stake and the amount of alpha to sell, or `None` if no
/// stake can pay.
pub(crate) fn stake_that_can_pay(
    state: &dyn StateRead,
    now: u64,
    body: &Body,
    needed: Tao,
) -> Option<(Position, Alpha)> {
    let coldkey = body.signer;
    let (hotkey, netuids) = body.call.stake_taken()?;

    // The call must take from exactly one stake, or it would be unclear which one pays.
    let has_stake = |netuid: &u16| !stakes::stake(state, *netuid, hotkey, &coldkey).is_zero();
    let mut staked = stakes::netuids_of_stake(state, hotkey, &coldkey)
        .filter(|netuid| netuids.contains(netuid) && has_stake(netuid));
    let netuid = staked.next()?;
    if staked.next().is_some() {
        return None;
    }

    let is_slashable = netuid == subnets::ROOT && authorities::is_slashable(state, hotkey, &coldkey, now);
    if subnets::is_dissolving(state, netuid) || is_slashable {
        return None;
    }

    // Convert the fee to alpha at the current price. Only stake that is free and unlocked can be sold.
    let position = Position { coldkey, hotkey: *hotkey, netuid };
    let pool = subnets::state_of(state, netuid)?.pool;
    let stake = hooks::free_stake(state, &position);
    let available = locks::available_of(state, netuid, &coldkey, stake, now);
    let fee_in_alpha = Alpha::new(U64F64::from_int(needed.units()).div(pool.price()).to_u64());
    // If the fee rounds down to no alpha at all, everything is sold.
    let alpha = if fee_in_alpha.is_zero() { available } else { fee_in_alpha };
    if alpha > available {
        return None;
    }

    // The sale must bring some TAO, and must stay within the highest fee that the signer may pay.
    let sale = pool.quote_sell(alpha, DEFAULT_SELL_LIMIT, pools::pricing_with_fee(state, 0)).ok()?;
    let is_allowed =
        restrictions::worth_of_fee(state, body, netuid, alpha) <= restrictions::max_fee(state, now, body);
    if !is_allowed || sale.paid_out.is_zero() {
        return None;
    }
    Some((position, alpha))
}

#[cfg(test)]
mod tests {
    use crate::{
        AccountId, Body, Call, CallError, Event, InvalidTransaction, Receipt, Transaction, admit,
        genesis::{GenesisStake, ParamText},
        ledger::{
            accounts,
            params::settings,
            stakes,
            subnets::{self, Dissolution, ROOT},
        },
        memory::MemoryChain,
        state::Overlay,
        testing::{account, body, change, dev_genesis, key},
        violations,
    };
    use std::assert_matches;
    use taonet_subnets::amount::{Alpha, Tao};

    /// A signer without any TAO. `chain_with` gives this signer an alpha stake with `//val-b` on subnet 1.
    const POOR: &str = "//poor";

    fn chain_with(alpha: Alpha) -> MemoryChain {
        let mut genesis = dev_genesis();
        let stake = GenesisStake { hotkey: account("//val-b"), coldkey: account(POOR), alpha };
        genesis.subnets[0].stakes.push(stake);
        genesis.params.insert("num_root_claims".to_owned(), ParamText::from(0));
        MemoryChain::new(&genesis).expect("the genesis is valid")
    }

    fn stake_of(chain: &MemoryChain) -> Alpha {
        stakes::stake(&chain.state, 1, &account("//val-b"), &account(POOR))
    }

    /// The next transaction of the poor signer.
    fn poor(chain: &MemoryChain, call: Call, tip: Tao) -> Transaction {
        Transaction::sign(&key(POOR), Body { tip, ..body(chain, POOR, call) })
    }

    fn fee_of(chain: &MemoryChain, transaction: &Transaction) -> Tao {
        super::fee(&settings(&chain.state), &transaction.body)
    }

    fn remove(amount: u64) -> Call {
        Call::RemoveStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::new(amount) }
    }

    /// Produces a block that contains only `transaction`. Returns the transaction's receipt and events.
    fn execute(chain: &mut MemoryChain, transaction: Transaction) -> (Receipt, Vec<Event>) {
        let (_, outcome) = chain.produce(vec![transaction]);
        let [receipt] = outcome.receipts[..] else { panic!("expected exactly one receipt") };
        (receipt, receipt.events(&outcome.events).to_vec())
    }

    #[test]
    fn stake_that_is_sold_moved_or_destroyed_can_pay_the_fee() {
        let hotkey = account("//val-b");
        let amount = Alpha::whole(1);
        let calls = [
            remove(1_000_000_000),
            Call::RemoveStakeLimit { hotkey, netuid: 1, amount, limit: 1, allow_partial: true },
            Call::RemoveStakeFullLimit { hotkey, netuid: 1, limit: None },
            Call::UnstakeAll { hotkey, min_received: Tao::ZERO },
            Call::UnstakeAllAlpha { hotkey, min_received: Tao::ZERO },
            Call::MoveStake {
                origin_hotkey: hotkey,
                destination_hotkey: account("//val-c"),
                origin_netuid: 1,
                destination_netuid: 1,
                amount,
                min_received: Alpha::ZERO,
            },
            Call::SwapStake { hotkey, origin_netuid: 1, destination_netuid: ROOT, amount },
            Call::TransferStake {
                destination_coldkey: account("//Eve"),
                hotkey,
                origin_netuid: 1,
                destination_netuid: 1,
                amount,
                min_received: Alpha::ZERO,
            },
            Call::RecycleAlpha { hotkey, amount, netuid: 1 },
            Call::BurnAlpha { hotkey, amount, netuid: 1 },
        ];
        for call in calls {
            let mut chain = chain_with(Alpha::whole(10));
            let transaction = poor(&chain, call.clone(), Tao::ZERO);
            let needed = fee_of(&chain, &transaction);
            assert_eq!(admit::admit(&chain.state, 1, &transaction), Ok(()), "{call:?}");
            let (receipt, events) = execute(&mut chain, transaction);
            assert_eq!(receipt.result, Ok(()), "{call:?}");
            let Some(Event::TransactionFeePaidWithAlpha { who, netuid: 1, alpha, tao }) = events.first()
            else {
                panic!("{call:?}: {events:?}");
            };
            // The price starts at 1.25, and the block's emission raises it a little. Both conversions round down, so
            // the checks allow an error of 0.1%.
            let expected = needed.units() * 4 / 5;
            assert!(
                *who == account(POOR) && expected - alpha.units() < expected / 1_000,
                "{call:?}: {alpha}"
            );
            assert!(
                *tao == receipt.fee && needed.units() - tao.units() < needed.units() / 1_000,
                "{call:?}: paid {tao} TAO, expected {needed} TAO"
            );
            assert_eq!(violations(&chain.state), []);
        }
    }

    #[test]
    fn the_author_keeps_an_alpha_fee_when_the_call_fails() {
        let mut chain = chain_with(Alpha::whole(10));
        let before = subnets::state_of(&chain.state, 1).expect("the subnet exists");
        let author: AccountId = chain.draft(Vec::new()).proposer;
        let held = accounts::balance(&chain.state, &author);
        // One unit is too little to unstake.
        let transaction = poor(&chain, remove(1), Tao::ZERO);
        let (receipt, events) = execute(&mut chain, transaction);
        assert_eq!(receipt.result, Err(CallError::AmountTooLow));
        let [Event::TransactionFeePaidWithAlpha { alpha, tao, .. }] = events[..] else {
            panic!("{events:?}")
        };
        assert_eq!(accounts::balance(&chain.state, &author), held.saturating_add(tao));
        assert_eq!(stake_of(&chain), Alpha::whole(10).saturating_sub(alpha));
        let after = subnets::state_of(&chain.state, 1).expect("the subnet exists");
        assert_eq!(after.user_flow, before.user_flow - tao.units() as i64);
        assert_eq!(accounts::nonce(&chain.state, &account(POOR)), 1);
        assert_eq!(violations(&chain.state), []);
    }

    #[test]
    fn a_fee_above_the_stake_takes_nothing() {
        let chain = chain_with(Alpha::whole(1));
        let everything = Call::UnstakeAll { hotkey: account("//val-b"), min_received: Tao::ZERO };
        assert_eq!(admit::admit(&chain.state, 1, &poor(&chain, everything.clone(), Tao::ZERO)), Ok(()));
        let chain = chain_with(Alpha::new(10_000_000));
        let transaction = poor(&chain, everything, Tao::ZERO);
        let refusal =
            InvalidTransaction::CannotPayFee { needed: fee_of(&chain, &transaction), balance: Tao::ZERO };
        assert_eq!(admit::admit(&chain.state, 1, &transaction), Err(refusal));
        let (block, _) = chain.build(chain.draft(vec![transaction]));
        assert!(block.transactions.is_empty());
        assert_eq!(stake_of(&chain), Alpha::new(10_000_000));
    }

    #[test]
    fn a_subnet_in_dissolution_buys_no_alpha_for_fees() {
        let mut chain = chain_with(Alpha::whole(10));
        let transaction = poor(&chain, remove(1_000_000_000), Tao::ZERO);
        assert_eq!(admit::admit(&chain.state, 1, &transaction), Ok(()));
        let mut state = Overlay::new(&chain.state);
        subnets::put_dissolution(&mut state, 1, &Dissolution::default());
        let changes = state.into_changes();
        chain.state.apply(&changes);
        let needed = fee_of(&chain, &transaction);
        let refusal = InvalidTransaction::CannotPayFee { needed, balance: Tao::ZERO };
        assert_eq!(admit::admit(&chain.state, 1, &transaction), Err(refusal));
    }

    #[test]
    fn a_tip_is_paid_in_tao() {
        let chain = chain_with(Alpha::whole(10));
        let transaction = poor(&chain, remove(1_000_000_000), Tao::new(1));
        let refusal =
            InvalidTransaction::CannotPayFee { needed: fee_of(&chain, &transaction), balance: Tao::ZERO };
        assert_eq!(admit::admit(&chain.state, 1, &transaction), Err(refusal));
    }

    #[test]
    fn tao_pays_before_alpha() {
        let mut chain = chain_with(Alpha::whole(10));
        let transaction = Transaction::sign(&key("//Two"), body(&chain, "//Two", remove(1_000_000_000)));
        let needed = fee_of(&chain, &transaction);
        let (receipt, events) = execute(&mut chain, transaction);
        assert_eq!(receipt.fee, needed);
        assert_matches!(events[..], [Event::StakeRemoved { .. }], "{events:?}");
    }

    #[test]
    fn an_alpha_fee_needs_exactly_one_stake() {
        let hotkey = account("//val-b");
        let chain = chain_with(Alpha::whole(10));
        let other = Call::RemoveStake { hotkey: account("//val-c"), netuid: 1, amount: Alpha::whole(1) };
        let nowhere = Call::RemoveStake { hotkey, netuid: 9, amount: Alpha::whole(1) };
        let calls =
            [other, nowhere, Call::Transfer { to: hotkey, amount: Tao::ZERO }, Call::StartCall { netuid: 1 }];
        for call in calls {
            let transaction = poor(&chain, call.clone(), Tao::ZERO);
            let needed = fee_of(&chain, &transaction);
            let refusal = InvalidTransaction::CannotPayFee { needed, balance: Tao::ZERO };
            assert_eq!(admit::admit(&chain.state, 1, &transaction), Err(refusal), "{call:?}");
            let (block, _) = chain.build(chain.draft(vec![transaction]));
            assert!(block.transactions.is_empty(), "{call:?}");
        }
    }

    #[test]
    fn stake_pays_for_entries_as_well() {
        let burn = Call::BurnAlpha { hotkey: account("//val-b"), amount: Alpha::new(1), netuid: 1 };
        let [mut chain, short] = [Alpha::whole(10), Alpha::new(200_000)].map(|alpha| {
            let mut chain = chain_with(alpha);
            let coldkey = account(POOR);
            change(&mut chain, |state| {
                (1..=215).for_each(|byte| stakes::own(state, &AccountId([byte; 32]), &coldkey));
            });
            chain
        });
        // The call costs 200 units. The signer has 216 hotkeys: the first 16 are free, and the others cost 4 units
        // each.
        let needed = Tao::new(500_000);
        let transaction = poor(&chain, burn.clone(), Tao::ZERO);
        let (receipt, _) = execute(&mut chain, transaction);
        assert!(receipt.result.is_ok() && needed.units() - receipt.fee.units() < 10, "{receipt:?}");
        let refusal = InvalidTransaction::CannotPayFee { needed, balance: Tao::ZERO };
        assert_eq!(admit::admit(&short.state, 1, &poor(&short, burn, Tao::ZERO)), Err(refusal));
    }
}
