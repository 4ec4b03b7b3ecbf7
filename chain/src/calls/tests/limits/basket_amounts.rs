//! The thresholds below which a basket does not settle, sell or pay.

use super::*;
use crate::ledger::baskets::{self, Basket, ESCROW};
use taonet_subnets::pool::Pool;

/// Subnet 1 has a fixed price of 1, so that a holding has an exact value.
fn with_fixed_price() -> Bare {
    let mut chain = network("");
    chain.with_subnet(|subnet| subnet.pool = Pool::stable(subnet.pool.tao, subnet.pool.alpha));
    chain
}

/// Gives `//val-b` a basket of 1,000 shares, with `cash` on root and `alpha` on subnet 1. `//Eve` has `shares` of them.
fn fill_basket(chain: &mut Bare, cash: u64, alpha: u64, shares: i128) -> baskets::Plan {
    let hotkey = account("//val-b");
    chain.change(|state| {
        baskets::put(state, &hotkey, &Basket { shares: 1_000, ..Basket::default() });
        baskets::raise_watermark(state, &hotkey, &account("//Eve"), -shares);
        stakes::increase(state, ROOT, &hotkey, &ESCROW, Alpha::new(cash));
        stakes::increase(state, 1, &hotkey, &ESCROW, Alpha::new(alpha));
    });
    baskets::preview(&chain.state, &hotkey, &account("//Eve")).expect("Eve has shares")
}

fn settle(chain: &mut Bare, hotkey: &str, alpha: u64) -> bool {
    chain.change(|state| {
        baskets::credit(state, 1, &account(hotkey), Alpha::new(alpha));
        baskets::settle(state, &account(hotkey)).is_some()
    })
}

#[test]
fn the_threshold_of_a_claim() {
    let chain = with_fixed_price();
    let around = [500_000, 499_999];
    assert_eq!(chain.each(around, |chain, alpha| settle(chain, "//val-b", alpha)), [true, false]);
    assert_eq!(chain.each(around, |chain, alpha| fill_basket(chain, 0, alpha, 1_000).cashed), [0, 1]);

    let hotkey = account("//val-b");
    let coldkey = account("//Eve");
    let claims = chain.each(around, |chain, cash| {
        fill_basket(chain, cash, 0, 1_000);
        chain.change(|state| baskets::claim(state, &hotkey, &coldkey)).map(|(_, events)| events)
    });
    assert_eq!(
        claims,
        [Ok(vec![Event::BasketClaimed { hotkey, coldkey, tao: Tao::new(500_000) }]), Ok(Vec::new())]
    );
}

#[test]
fn what_a_claim_leaves_as_dust() {
    let chain = with_fixed_price();
    let much = 5_000 * UNIT;

    for (name, sold, skipped) in [
        ("a small part", (0, 100_000_000, 1), (0, 99_999_999, 1)),
        ("a holding below 1 TAO", (much, UNIT, 1), (much, UNIT - 1, 1)),
        ("a holding below a thousandth", (999_000_000, 1_000_000, 500), (999_000_001, 999_999, 500)),
        ("a large part of a small holding", (much, 20_000_002, 500), (much, 20_000_000, 500)),
        ("the last holder", (much, 1_000_000, 1_000), (much, 1_000_000, 999)),
    ] {
        let dust = chain.each([sold, skipped], |chain, (cash, alpha, shares)| {
            fill_basket(chain, cash, alpha, shares).dust.len()
        });
        assert_eq!(dust, [0, 1], "{name}");
    }
}

#[test]
fn a_worthless_basket_starts_anew_with_100_rao_per_old_share() {
    let mut chain = network("min_stake=1");
    fill_basket(&mut chain, 0, 0, 1_000);
    chain.limit([100_000, 99_999], AmountTooLow, |chain, rao| {
        chain.call("//Bob", &Call::StakeIntoBasket { hotkey: account("//val-b"), amount: Tao::new(rao) })
    });
}

#[test]
fn a_basket_without_shares_sells_new_ones_but_earns_nothing_with_its_cash() {
    let hotkey = account("//m1");
    let mut chain = with_fixed_price();
    chain.change(|state| {
        registration::append(state, ROOT, &hotkey, 0);
        stakes::increase(state, ROOT, &hotkey, &ESCROW, Alpha::whole(1));
    });
    assert!(!settle(&mut chain, "//m1", UNIT));

    chain.ok("//Bob", Call::StakeIntoBasket { hotkey, amount: Tao::whole(1) });
    assert!(settle(&mut chain, "//m1", UNIT));
}

#[test]
fn only_a_basket_that_owes_a_share_counts_as_a_hotkey_of_the_holder() {
    let hotkey = account("//val-b");
    let coldkey = account("//Eve");
    let mut chain = network("");
    chain.change(|state| baskets::put(state, &hotkey, &Basket { shares: 1_000, ..Basket::default() }));
    chain.with_hotkeys("//Eve", 0..512);
    assert!(baskets::hotkeys_of(&chain.state, &coldkey).is_empty());

    chain.limit([0, 1], TooManyHotkeys, |chain, shares: i128| {
        chain.change(|state| baskets::raise_watermark(state, &hotkey, &coldkey, -shares));
        chain.call("//Eve", &Call::ClaimRootWithHotkey { hotkey })
    });
}
