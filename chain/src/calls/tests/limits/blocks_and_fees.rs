//! What the mempool admits, what a fee may be, and what fits a block.

use super::*;
use crate::{
    calls::{entries::count_dividends, prelude::CostMeter},
    extensions::{baskets::count_sales, root_seats, swaps::tests::announce},
    fees,
    ledger::{baskets::ESCROW, guards},
};

fn body_of(chain: &Bare, signer: &str, call: Call) -> Body {
    let genesis = params::settings(&chain.state).genesis;
    Body {
        signer: account(signer),
        nonce: 0,
        genesis,
        valid_from: 0,
        valid_until: 100_000,
        tip: Tao::ZERO,
        call,
    }
}

fn offer(chain: &Bare, signer: &str, call: Call, tip: u64) -> Result<(), &'static str> {
    let body = Body { tip: Tao::new(tip), ..body_of(chain, signer, call) };
    admit(&chain.state, chain.block.number, &Transaction::sign(&key(signer), body))
        .map_err(|error| error.name())
}

fn fee_of(chain: &Bare, call: Call) -> u64 {
    500 * body_of(chain, "//Bob", call).cost()
}

fn guard(rao: u64) -> Call {
    Call::SetGuard { daily: Some(Tao::new(rao)), rescuer: None }
}

#[test]
fn the_size_of_a_transaction() {
    let chain = chain();
    let remark = |bytes| signed(&chain, "//Bob", Call::Remark { bytes: vec![7; bytes] });

    let results = [32_768, 32_769].map(|size| {
        let transaction = remark(size - remark(0).size());
        let admitted = admit(&chain.state, 1, &transaction);
        (admitted, chain.build(chain.draft(vec![transaction])).0.transactions.len())
    });
    assert_eq!(results, [(Ok(()), 1), (Err(InvalidTransaction::TooLarge), 0)]);
}

#[test]
fn transactions_fill_a_block_exactly_and_free_ones_half_of_it() {
    let chain = chain();
    let paid = ["//Bob", "//Eve"].map(|signer| signed(&chain, signer, pay("//Two", 1)));
    let free = ["//m1", "//m2"].map(|signer| signed(&chain, signer, neuron::axon(4, 7, 80)));

    for (pair, factor) in [(paid, 2), (free, 4)] {
        let taken = [(0, 0), (1, 0), (0, 1)].map(|(missing_bytes, missing_cost)| {
            let mut settings = params::settings(&chain.state);
            settings.limits.block_bytes = factor * pair[0].size() as u64 - missing_bytes;
            settings.limits.block_cost = factor * pair[0].body.cost() - missing_cost;

            let mut chain = chain.clone();
            crate::testing::change(&mut chain, |state| params::init_settings(state, &settings));
            chain.produce(pair.to_vec()).0.transactions.len()
        });
        assert_eq!(taken, [2, 1, 1]);
    }
}

#[test]
fn the_cost_and_the_fee_of_a_transaction() {
    let chain = network("");
    let cost = body_of(&chain, "//Bob", pay("//Eve", 0)).cost();

    chain.limit([cost, cost - 1], "TooMuchForABlock", |chain, most| {
        offer(chain.with_limits(|limits| limits.block_cost = most), "//Bob", pay("//Eve", 0), 0)
    });
    chain.limit([500 * cost, 500 * cost - 1], "CannotPayFee", |chain, rao| {
        offer(chain.with_balance("//Bob", rao), "//Bob", pay("//Eve", 0), 0)
    });
}

#[test]
fn a_fee_that_stake_may_pay() {
    let mut chain = network("");
    let unstake = || unstake_from_val_b(ROOT, 1);
    let fee = fee_of(&chain, unstake());

    chain.limit([fee, fee - 1], "CannotPayFee", |chain, rao| {
        offer(chain.with_stake(ROOT, "//val-b", "//poor", rao), "//poor", unstake(), 0)
    });
    chain.limit([UNIT - fee, UNIT - fee + 1], "GuardLimitExceeded", |chain, spent| {
        chain.with_stake(ROOT, "//val-b", "//poor", UNIT).ok("//poor", guard(UNIT));
        chain.change(|state| guards::spend(state, &account("//poor"), Tao::new(spent), 1));
        offer(chain, "//poor", unstake(), 0)
    });

    // With more than 16 hotkeys, the fee can be that of a whole block.
    let body = body_of(&chain, "//poor", unstake());
    for (hotkeys, enough) in [(16, fee), (17, 500 * 250_000)] {
        let is_sure = chain.with_hotkeys("//poor", 0..hotkeys).each([enough, enough - 1], |chain, rao| {
            let state = &chain.with_balance("//poor", rao).state;
            fees::surely_pays_in_tao(state, &params::settings(state), &body)
        });
        assert_eq!(is_sure, [true, false], "{hotkeys} hotkeys");
    }
}

#[test]
fn too_many_entries_are_blamed_on_the_tightest_limit() {
    // This call costs one more unit for each of the three subnets.
    let associate = Call::TryAssociateHotkey { hotkey: account("//Bob") };
    let mut chain = network("");
    chain.ok("//Bob", guard(UNIT));
    let body = body_of(&chain, "//Bob", associate);
    let fee_with = |units: u64| 500 * (body.cost() + units);

    let errors = chain.each(
        [[3, 3, 3], [2, 2, 2], [3, 2, 2], [3, 3, 2]],
        |chain, [room, payable, allowed]: [u64; 3]| {
            chain.with_limits(|limits| limits.block_cost = body.cost() + room);
            chain.with_balance("//Bob", fee_with(payable));
            chain.change(|state| guards::spend(state, &body.signer, Tao::new(UNIT - fee_with(allowed)), 1));
            fees::cost_of_entries(&chain.state, &chain.block, &body).error
        },
    );
    assert_eq!(errors, [None, Some(TooMuchForABlock), Some(InsufficientBalance), Some(GuardLimitExceeded)]);
}

#[test]
fn tips_in_safe_mode() {
    network("").limit([UNIT, UNIT + 1], "TipTooHigh", |chain, tip| {
        chain.ok("//Alice", Call::EnterSafeMode);
        offer(chain, "//Bob", Call::RemoveProxies, tip)
    });
}

#[test]
fn tips_during_an_announced_coldkey_swap_under_runtime_495() {
    let mut chain = network_of(495, "coldkey_swap_delay=0 coldkey_swap_reannounce_delay=0");
    chain.ok("//Bob", announce("//new"));
    let fee = fee_of(&chain, Call::ClearColdkeySwapAnnouncement);
    chain.limit([fee, fee + 1], "TipTooHigh", |chain, tip| {
        offer(chain, "//Bob", Call::ClearColdkeySwapAnnouncement, tip)
    });
    chain.limit([UNIT, UNIT + 1], "TipTooHigh", |chain, tip| {
        offer(chain, "//Bob", Call::DisputeColdkeySwap, tip)
    });
}

#[test]
fn a_guard() {
    let mut chain = network("guard_period=24 coldkey_swap_delay=10");
    let send = |chain: &mut Bare, rao| chain.call("//Bob", &pay("//Eve", rao));
    chain.limit([UNIT, UNIT - 1], InvalidGuard, |chain, rao| chain.call("//Bob", &guard(rao)));

    chain.ok("//Bob", guard(UNIT));
    chain.limit([UNIT, UNIT + 1], GuardLimitExceeded, send);

    send(&mut chain, UNIT).expect("within the limit");
    chain.limit([25, 24], GuardLimitExceeded, |chain, now| send(chain.at(now), 1));

    chain.ok("//Bob", guard(2 * UNIT));
    chain.limit([11, 10], GuardLimitExceeded, |chain, now| send(chain.at(now), 1));
}

#[test]
fn a_guard_stores_one_sum_per_hour_and_at_most_25() {
    let coldkey = account("//Bob");
    let mut chain = network("guard_period=24");
    chain.ok("//Bob", guard(UNIT));
    let size = |chain: &Bare| {
        borsh::to_vec(&guards::guard(&chain.state, &coldkey, 1)).expect("encoding succeeds").len()
    };
    let empty = size(&chain);

    let sums = chain.each([24, 25, 26], |chain, hours: u64| {
        // Only a growing period can overfill the list.
        for period in (1..=hours).flat_map(|period| [period; 2]) {
            chain
                .given(&format!("guard_period={period}"))
                .change(|state| guards::spend(state, &coldkey, Tao::new(1), 1));
        }
        (size(chain) - empty) / 16
    });
    assert_eq!(sums, [24, 25, 25]);
}

#[test]
fn the_entries_that_a_call_pays_for() {
    let mut chain = network("nominator_min_required_stake=7");
    let count = |chain: &Bare, origin: AccountId, call: Call| {
        crate::calls::count_entries(&chain.state, &chain.block, &origin, &call, u64::MAX).expect("no limit")
    };

    // Only a raised minimum visits the 11 stakes.
    let set_minimum =
        |value| Call::SetParam { netuid: None, param: ParamId::nominator_min_required_stake, value };
    assert_eq!(
        [7, 8].map(|value| count(&chain, crate::ledger::governance::HOLDERS, set_minimum(value))),
        [0, 11 * 60]
    );

    let body = body_of(&chain, "//Bob", unstake_from_val_b(1, 1));
    let costs = chain.each([16, 17], |chain, hotkeys| {
        chain.with_hotkeys("//Bob", 0..hotkeys);
        (count(chain, body.signer, body.call.clone()), crate::calls::cost_of_fee_check(&chain.state, &body))
    });
    assert_eq!(costs, [(0, 100 + 4 * 16), (4, 100 + 4 * (17 + 3))]);

    // A claim ignores its list of subnets, and reads the hotkeys.
    chain.with_hotkeys("//Bob", 0..17);
    assert_eq!(
        [5u16, 6].map(|end| count(&chain, body.signer, Call::ClaimRoot { subnets: (0..end).collect() })),
        [4, 4]
    );
}

#[test]
fn under_runtime_425_a_claim_of_too_many_subnets_fails_before_it_reads_anything() {
    let mut chain = network_of(425, "");
    chain.with_hotkeys("//Bob", 0..17);
    let costs = [5u16, 6].map(|end| {
        let claim = Call::ClaimRoot { subnets: (0..end).collect() };
        crate::calls::count_entries(&chain.state, &chain.block, &account("//Bob"), &claim, u64::MAX)
    });
    assert_eq!(costs, [Ok(2), Ok(0)]);
}

#[test]
fn a_meter_is_over_only_above_its_limit() {
    let results = [3, 4].map(|entries| {
        let mut meter = CostMeter::new(21);
        meter.add(0, 0..9);
        meter.add(7, 0..entries);
        (meter.total(), meter.is_over(), meter.entries)
    });
    assert_eq!(results, [(Some(21), false, 3), (None, true, 4)]);
}

#[test]
fn a_block_checks_fees_in_stake_for_at_most_its_own_cost() {
    /// Counts how often the builder is willing to look at a transaction.
    struct Probe(Transaction, usize);

    impl crate::execute::Waiting for Probe {
        fn next(&mut self, _: bool, may_fit: &dyn Fn(&Transaction) -> bool) -> Option<Transaction> {
            self.1 = (0..200).filter(|_| may_fit(&self.0)).count();
            None
        }
    }

    let checked = [10_000, 9_999].map(|block_cost| {
        let mut chain = chain();
        let mut settings = params::settings(&chain.state);
        settings.limits.block_cost = block_cost;
        crate::testing::change(&mut chain, |state| params::init_settings(state, &settings));

        let mut probe = Probe(signed(&chain, "//poor", unstake_from_val_b(1, 1)), 0);
        chain.build_from(chain.draft(Vec::new()), &mut probe);
        probe.1
    });
    assert_eq!(checked, [100, 99]);
}

#[test]
fn a_transaction_is_valid_at_its_first_and_its_last_height() {
    let chain = network("");
    let body = Body { valid_from: 5, valid_until: 9, ..body_of(&chain, "//Bob", pay("//Eve", 1)) };
    let transaction = Transaction::sign(&key("//Bob"), body);

    let admit_at = |chain: &mut Bare, height: u64| admit(&chain.state, height, &transaction);
    chain.limit([5, 4], InvalidTransaction::NotYetValid(5), admit_at);
    chain.limit([9, 10], InvalidTransaction::Expired(9), admit_at);
}

#[test]
fn a_dissolution_pays_for_the_entries_of_its_subnet() {
    let chain = network("subnet_limit=2 network_immunity_period=0");
    for call in [Call::DissolveNetwork { netuid: 1 }, Call::RegisterNetwork { hotkey: account("//new") }] {
        let [before, after] = chain.each([0, UNIT], |chain, stake| {
            chain.with_stake(1, "//val-b", "//Bob", stake).with_stake(2, "//val-b", "//Bob", stake);
            fees::cost_of_entries(&chain.state, &chain.block, &body_of(chain, "//Alice", call.clone())).units
        });
        assert_eq!(after - before, 16, "{call:?}");
    }
}

fn cost_of(count: impl FnOnce(&mut CostMeter)) -> u64 {
    let mut meter = CostMeter::new(u64::MAX);
    count(&mut meter);
    meter.total().expect("no limit")
}

#[test]
fn a_dissolution_pays_for_the_sales_of_at_most_128_baskets() {
    let costs = network("").each([127, 128, 129], |chain, baskets| {
        chain.fill(0..baskets, |state, hotkey| stakes::increase(state, 1, hotkey, &ESCROW, Alpha::whole(1)));
        cost_of(|meter| count_sales(&chain.state, 1, meter))
    });
    assert_eq!(costs, [127 * 150, 128 * 150, 128 * 150]);
}

#[test]
fn the_fixed_cost_of_a_seat_on_root_covers_12_subnets() {
    let costs = network("").each([12, 13], |chain, count| {
        let subnet = subnets::subnet(&chain.state, 1).expect("the subnet exists");
        for netuid in 3..count {
            chain.change(|state| subnets::put_subnet(state, netuid, &subnet));
        }
        cost_of(|meter| root_seats::count(&chain.state, meter))
    });
    assert_eq!(costs, [0, 100]);
}

#[test]
fn the_fixed_cost_of_a_claim_covers_8_waiting_dividends() {
    // Of the call's 1,500 units, 1,200 are for trades, and a trade costs 150.
    let claim = Call::ClaimRoot { subnets: [1].into() };
    let costs = network("").each([8, 9], |chain, count| {
        for netuid in 1..=count {
            chain.change(|state| claims::credit(state, netuid, &account("//val-b"), Alpha::whole(7)));
        }
        crate::calls::count_entries(&chain.state, &chain.block, &account("//Ferdie"), &claim, u64::MAX)
    });
    assert_eq!(costs, [Ok(0), Ok(150)]);
}

#[test]
fn a_call_reads_256_dividends_of_all_its_hotkeys_at_no_extra_cost_under_runtime_425() {
    let hotkeys = ["//val-b", "//val-c"].map(account);
    let costs = network_of(425, "").each([256, 257], |chain, count| {
        for (netuid, hotkey) in (1..=count).zip(hotkeys.iter().cycle()) {
            chain.change(|state| claims::credit(state, netuid, hotkey, Alpha::whole(7)));
        }
        cost_of(|meter| count_dividends(&chain.state, hotkeys.to_vec(), meter))
    });
    assert_eq!(costs, [0, 2]);
}
