//! Amounts of stake, price limits, locks and claims. Root's price is exactly 1, so it shows the minimums to the RAO.

use super::*;
use crate::{calls::stake::market, ledger::baskets};
use taonet_subnets::pool::Pool;

pub(super) fn move_stake(
    origin_netuid: u16,
    destination_netuid: u16,
    amount: u64,
    min_received: u64,
) -> Call {
    Call::MoveStake {
        origin_hotkey: account("//val-b"),
        destination_hotkey: account("//val-c"),
        origin_netuid,
        destination_netuid,
        amount: Alpha::new(amount),
        min_received: Alpha::new(min_received),
    }
}

#[test]
fn the_smallest_amounts() {
    let chain = network("");
    let least = [2_000_000, 1_999_999];
    chain.limit(least, AmountTooLow, |chain, rao| chain.call("//Ferdie", &stake_to_val_b(ROOT, rao)));
    chain.limit(least, AmountTooLow, |chain, rao| chain.call("//Ferdie", &unstake_from_val_b(ROOT, rao)));

    // Between subnets, subtensor wants more than the minimum.
    chain.limit([2_000_001, 2_000_000], AmountTooLow, |chain, rao| {
        chain.call("//Ferdie", &move_stake(ROOT, 1, rao, 0))
    });

    // A move within a subnet has a lower minimum.
    chain.limit([100_000, 99_999], AmountTooLow, |chain, rao| {
        chain.call("//Ferdie", &move_stake(ROOT, ROOT, rao, 0))
    });
}

#[test]
fn the_smallest_move_within_a_subnet_under_runtime_425() {
    network_of(425, "").limit([2_000_000, 1_999_999], AmountTooLow, |chain, rao| {
        chain.call("//Ferdie", &move_stake(ROOT, ROOT, rao, 0))
    });
}

#[test]
fn the_largest_amounts() {
    let mut chain = network("");
    let hotkey = account("//val-b");
    chain.limit([UNIT, UNIT - 1], NotEnoughBalanceToStake, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &stake_to_val_b(1, UNIT))
    });
    chain.limit([UNIT, UNIT - 1], InsufficientLiquidity, |chain, alpha| {
        chain.with_subnet(|subnet| subnet.alpha_out = Alpha::new(alpha));
        chain.call("//Two", &Call::BurnAlpha { hotkey, amount: Alpha::whole(1), netuid: 1 })
    });
    chain.limit([1_000 * UNIT, 1_000 * UNIT + 1], InsufficientStakeForLock, |chain, alpha| {
        chain.call("//Two", &Call::LockStake { hotkey, netuid: 1, amount: Alpha::new(alpha) })
    });

    // A pool takes at most 1,000 times its reserve.
    chain.with_subnet(|subnet| subnet.pool = Pool::new(Tao::whole(1), Alpha::whole(1)));
    let most = [1_000 * UNIT, 1_000 * UNIT + 1];
    chain.limit(most, InsufficientLiquidity, |chain, rao| {
        let amount = Tao::new(rao);
        chain.call(
            "//Ferdie",
            &Call::AddStakeLimit { hotkey, netuid: 1, amount, limit: 2 * UNIT, allow_partial: true },
        )
    });
    chain.limit(most, InsufficientLiquidity, |chain, alpha| {
        let amount = Alpha::new(alpha);
        chain.call(
            "//Ferdie",
            &Call::RemoveStakeLimit { hotkey, netuid: 1, amount, limit: UNIT / 2, allow_partial: true },
        )
    });
}

#[test]
fn a_trade_may_reach_its_price_limit() {
    let chain = network("");
    let hotkey = account("//val-b");
    let (pool, pricing) = market(&chain.state, 1);

    let most = pool.max_buy(2 * UNIT, pricing).expect("above the price").units();
    chain.limit([most, most + 1], SlippageTooHigh, |chain, rao| {
        let amount = Tao::new(rao);
        chain.call(
            "//Ferdie",
            &Call::AddStakeLimit { hotkey, netuid: 1, amount, limit: 2 * UNIT, allow_partial: false },
        )
    });

    let most = pool.max_sell(UNIT, pricing).expect("below the price").units();
    chain.limit([most, most + 1], SlippageTooHigh, |chain, alpha| {
        let amount = Alpha::new(alpha);
        chain.call(
            "//Ferdie",
            &Call::RemoveStakeLimit { hotkey, netuid: 1, amount, limit: UNIT, allow_partial: false },
        )
    });
    chain.limit([most, most + 1], SlippageTooHigh, |chain, alpha| {
        let amount = Alpha::new(alpha);
        let swap = Call::SwapStakeLimit {
            hotkey,
            origin_netuid: 1,
            destination_netuid: ROOT,
            amount,
            limit: UNIT,
            allow_partial: false,
        };
        chain.call("//Ferdie", &swap)
    });
}

#[test]
fn a_trade_may_pay_exactly_what_was_asked() {
    let mut chain = network("");
    chain.ok("//Eve", stake_to_val_b(ROOT, UNIT));

    chain.limit([UNIT, UNIT + 1], SlippageTooHigh, |chain, least| {
        chain.call("//Eve", &move_stake(ROOT, ROOT, UNIT, least))
    });
    chain.limit([UNIT, UNIT + 1], SlippageTooHigh, |chain, least| {
        chain.call("//Eve", &Call::UnstakeAll { hotkey: account("//val-b"), min_received: Tao::new(least) })
    });
}

#[test]
fn a_nomination_of_exactly_the_minimum_stays() {
    let mut chain = network("nominator_min_required_stake=10000000");
    chain.ok("//Eve", stake_to_val_b(ROOT, UNIT));

    let left = chain.each([20_000_000, 19_999_999], |chain, rest| {
        chain.ok("//Eve", unstake_from_val_b(ROOT, UNIT - rest));
        stakes::root_stake_of(&chain.state, &account("//val-b"), &account("//Eve")).units()
    });
    assert_eq!(left, [20_000_000, 0]);
}

#[test]
fn the_subnets_of_a_claim_under_runtime_425() {
    let chain = network_of(425, "");
    for counts in [[1, 0], [5, 6]] {
        chain.limit(counts, InvalidSubnetNumber, |chain, count| {
            chain.call("//Ferdie", &Call::ClaimRoot { subnets: (0..count).collect() })
        });
    }
    for counts in [[1, 0], [4_096, 4_097]] {
        chain.limit(counts, InvalidSubnetNumber, |chain, count| {
            let claim_type = RootClaimType::KeepSubnets { subnets: (0..count).collect() };
            chain.call("//Ferdie", &Call::SetRootClaimType { claim_type })
        });
    }
}

#[test]
fn a_forced_balance() {
    let chain = network("");
    let who = account("//new");
    let force = |chain: &mut Bare, rao| {
        chain.call("//Alice", &Call::ForceSetBalance { who, amount: Tao::new(rao) })?;
        Ok::<_, CallError>(accounts::balance(&chain.state, &who).units())
    };

    let room = MAX_SUPPLY - issuance::issuance(&chain.state).total.units();
    assert_eq!(
        chain.each([499, 500, room, room + 1], force),
        [Ok(0), Ok(500), Ok(room), Err(SupplyExhausted)]
    );
}

#[test]
fn a_purchase_of_basket_shares() {
    let chain = network("");
    let buy = |rao| Call::StakeIntoBasket { hotkey: account("//val-b"), amount: Tao::new(rao) };

    chain.limit([2_000_000, 1_999_999], AmountTooLow, |chain, rao| chain.call("//Eve", &buy(rao)));
    chain.limit([UNIT + 500, UNIT + 499], NotEnoughBalanceToStake, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &buy(UNIT))
    });
}

#[test]
fn budgets_count_as_halves_if_they_differ_by_at_most_65535_under_runtime_495() {
    use taonet_subnets::yuma::mechanisms::Rounding;

    let chain = network_of(495, "");
    let roundings = [65_535, 65_536].map(|more| {
        let pending = subnets::Pending {
            server: Alpha::new(UNIT + more),
            validator: Alpha::new(UNIT),
            ..Default::default()
        };
        crate::ledger::emission::rounding(&chain.state, 1, &pending)
    });
    assert_eq!(roundings, [Rounding::Down, Rounding::Exact]);
}

#[test]
fn the_root_dividend_of_a_member_without_stakers_is_recycled() {
    let mut chain = network("");
    let before = chain.subnet(1).alpha_out.units();
    chain.change(|state| {
        registration::append(state, ROOT, &stranger(0), 0);
        baskets::credit(state, 1, &stranger(0), Alpha::whole(7));
        baskets::settle(state, &stranger(0))
    });
    assert_eq!(chain.subnet(1).alpha_out.units(), before - 7 * UNIT);
}

#[test]
fn the_root_dividend_of_a_hotkey_without_stakers_or_an_owner_is_recycled_under_runtime_425() {
    let mut chain = network_of(425, "");
    let before = chain.subnet(1).alpha_out.units();
    chain.change(|state| claims::credit(state, 1, &stranger(0), Alpha::new(7)));
    assert_eq!(chain.subnet(1).alpha_out.units(), before - 7);
}
