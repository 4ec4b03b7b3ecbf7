//! Checks that fail only in an extreme state, such as an empty account or a drained pool.

use super::*;
use crate::{extensions::swaps::tests::announce, ledger::baskets};
use taonet_subnets::{
    fixed::I96F32,
    pool::{Pool, QuoteWeight},
    share_pool::{SafeFloat, SharePool},
};

fn with_pool(chain: &Bare, rao: u64, alpha: u64) -> Bare {
    chain.clone().with_subnet(|subnet| subnet.pool = Pool::new(Tao::new(rao), Alpha::new(alpha))).clone()
}

fn add_collateral(netuid: u16) -> Call {
    Call::AddCollateral { netuid, hotkey: account("//m5"), alpha: Alpha::whole(1), limit: u64::MAX }
}

#[test]
fn a_payment_of_nothing() {
    let mut chain = network("network_min_lock=0 min_stake=0");
    chain.change(|state| {
        subnets::set_creation(state, &subnets::Creation { last_block: 0, last_lock: Tao::ZERO });
    });
    chain.fails("//Eve", Call::RegisterNetwork { hotkey: account("//new") }, InsufficientBalance);

    // The balance covers this amount, but only what exceeds the existential deposit is paid.
    chain.limit([510, 500], InsufficientBalance, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &stake_to_val_b(ROOT, 500))
    });
}

#[test]
fn a_registration_that_pays_nothing_under_runtime_425() {
    let mut chain = network_of(425, "");
    chain.with_subnet(|subnet| subnet.burn = Tao::new(500));
    chain.limit([510, 500], InsufficientBalance, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &register_new())
    });
}

#[test]
fn a_purchase_that_is_too_small_for_the_pool() {
    let mut chain = network("");
    let hotkey = account("//val-b");
    let partial = Call::AddStakeLimit {
        hotkey,
        netuid: 1,
        amount: Tao::whole(1),
        limit: 1_250_000_100,
        allow_partial: true,
    };
    chain.fails("//Eve", partial, AmountTooLow);

    // The minimum comes before the balance.
    chain.fails("//poor", stake_to_val_b(1, 1), AmountTooLow);
    chain.given("min_stake=0").fails("//Eve", stake_to_val_b(1, 1), InsufficientLiquidity);
}

#[test]
fn collateral_that_cannot_be_bought() {
    let mut chain = network("collateral_lock_share=30000");
    with_pool(&chain, 1, 4_000 * UNIT).fails("//Eve", register_new(), InsufficientLiquidity);
    chain.clone().given("subtoken_enabled=0").fails("//Eve", add_collateral(1), SubtokenDisabled);
    chain.fails("//Eve", add_collateral(9), SubnetNotExists);

    chain.with_subnet(|subnet| subnet.moving_price = I96F32::ZERO).fails(
        "//Eve",
        add_collateral(1),
        InsufficientLiquidity,
    );
    chain.with_subnet(|subnet| subnet.moving_price = I96F32::from_bits(1 << 32));
    chain.limit([UNIT + 500, UNIT + 499], NotEnoughBalanceToStake, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &add_collateral(1))
    });
}

#[test]
fn an_announcement_of_too_large_a_swap_under_runtime_495() {
    let chain = network_of(495, "");
    // Ferdie has three stakes, which cost 20 each and must fit half a block.
    chain.limit([120, 119], TooMuchForABlock, |chain, cost| {
        chain.with_limits(|limits| limits.block_cost = cost).call("//Ferdie", &announce("//new"))
    });
}

#[test]
fn a_coldkey_swap_that_cannot_happen_under_any_runtime() {
    let mut chain = network("");
    // The new coldkey has a lock but no hotkeys, which an earlier check would refuse.
    let new_coldkey = account("//new");
    chain.with_stake(1, "//m1", "//new", UNIT).change(|state| {
        locks::add(state, 1, &new_coldkey, &account("//m1"), Alpha::whole(1), 1).expect("enough stake");
        stakes::replace_coldkey(state, &new_coldkey, &stranger(0), &[]);
    });
    for runtime in ["runtime=608", "runtime=495", "runtime=425"] {
        let swap = |new_coldkey| Call::SwapColdkey { old_coldkey: account("//Bob"), new_coldkey };
        chain.given(runtime).fails("//Alice", swap(new_coldkey), ActiveLockExists);
        chain.fails("//Alice", swap(account("//m1")), NewColdKeyIsHotkey);
    }
}

#[test]
fn a_hotkey_whose_shares_are_worthless_takes_no_stake() {
    let mut chain = network("collateral_lock_share=30000");
    let share = SafeFloat::from_u64(7);
    let worthless =
        borsh::to_vec(&SharePool::with_shares(Alpha::ZERO, share, &[share])).expect("encoding succeeds");
    for hotkey in ["//val-c", "//new"] {
        let key = [&[prefix("STAKE_POOLS"), 0, 1][..], &account(hotkey).0[..]].concat();
        chain.change(|state| state.put(key, worthless.clone()));
    }

    // This check comes before the payment, which would fail here too.
    let stake = Call::AddStake { hotkey: account("//val-c"), netuid: 1, amount: Tao::new(500) };
    chain.given("min_stake=0").with_balance("//Bob", 500).fails("//Bob", stake, InsufficientLiquidity);
    chain.fails("//Ferdie", staking::move_stake(ROOT, 1, UNIT, 0), InsufficientLiquidity);
    chain.fails("//Eve", register_new(), InsufficientLiquidity);
}

#[test]
fn a_pool_at_its_highest_price_takes_only_a_part_of_a_payment() {
    let hotkey = account("//val-b");
    let buy_shares = |tao| Call::StakeIntoBasket { hotkey, amount: Tao::whole(tao) };
    let mut chain = network("");
    chain.change(|state| stakes::increase(state, 1, &hotkey, &baskets::ESCROW, Alpha::whole(1)));

    let mut expensive = with_pool(&chain, 1_999 * UNIT, 2_000_000);
    expensive.fails("//Eve", buy_shares(100), InsufficientLiquidity);
    expensive.with_subnet(|subnet| subnet.burn = Tao::whole(100)).fails(
        "//Eve",
        register_new(),
        SlippageTooHigh,
    );

    // The basket's cash is so little that its part of a purchase rounds to nothing.
    chain.change(|state| stakes::increase(state, ROOT, &hotkey, &baskets::ESCROW, Alpha::new(1)));
    chain.fails("//Eve", buy_shares(1), AmountTooLow);
}

#[test]
fn stake_of_nothing_or_with_a_hotkey_that_has_no_owner() {
    let mut chain = network("min_stake=0");
    chain.fails("//Eve", stake_to_val_b(ROOT, 0), InsufficientLiquidity);

    chain.change(|state| stakes::disown(state, &account("//val-b")));
    chain.fails("//Two", unstake_from_val_b(1, UNIT), HotKeyAccountNotExists);
}

#[test]
fn the_first_revision_compares_the_lists_of_a_batch_without_prechecks() {
    let batch =
        Call::BatchSetWeights { netuids: vec![1], weights: vec![vec![(3, 1)]], version_keys: vec![0, 0] };
    network_under(Revision::FIRST, "").fails("//val-a", batch, InputLengthsUnequal);
}

#[test]
fn calls_that_the_subnet_has_turned_off() {
    let mut chain = network_under(Revision::FIRST, "subtoken_enabled=0");
    chain.with_stake(1, "//m5", "//Eve", UNIT).fails("//Eve", add_collateral(1), SubtokenDisabled);
    chain.fails("//val-a", Call::BatchRevealWeights { netuid: 1, reveals: Vec::new() }, CommitRevealDisabled);
}

/// Gives subnet 1 a pool that keeps only (100 / (100 + tao))^99 of its alpha after a purchase.
fn with_steep_pool(mut chain: Bare) -> Bare {
    let pool = Pool {
        quote_weight: QuoteWeight::MAX,
        initialised: true,
        ..Pool::new(Tao::whole(100), Alpha::whole(4_000))
    };
    chain.with_subnet(|subnet| subnet.pool = pool);
    chain
}

#[test]
fn staking_cannot_take_all_alpha_out_of_a_pool() {
    // A purchase stops at a price of 10^6, which is 3.96 * 10^9 times the first one. The TAO has then grown by the
    // 100th root of that factor, to 124.7, and 124.7 / 99 / 10^6 alpha are left (pools.md sections 2 and 6).
    with_steep_pool(network("")).each([52, 53, 1_000], |chain, tao| {
        chain.ok("//Bob", stake_to_val_b(1, tao * UNIT));
        let pool = chain.subnet(1).pool;
        assert_eq!(pool.tao.units() / (UNIT / 10), 1_247, "{tao}");
        assert!(pool.alpha.units().abs_diff(1_260) <= 1, "{tao}: {pool:?}");
    });
}

#[test]
fn staking_cannot_take_all_alpha_out_of_a_pool_under_runtime_495() {
    // Below 10^-18, the part that the pool keeps is rounded to zero.
    with_steep_pool(network_of(495, "")).limit([52, 53], InsufficientLiquidity, |chain, tao| {
        chain.call("//Bob", &stake_to_val_b(1, tao * UNIT))
    });
}
