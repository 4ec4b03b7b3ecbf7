//! Checks the vectors of two kinds of pools: swap pools, which trade TAO for alpha (pools.md), and share pools, which
//! divide a hotkey's stake among its stakers (staking.md).
//!
//! Each function reads the inputs of one case from its JSON object, and returns the results under the names of the
//! fields with which they must be compared.
//!
//! `LISTS` in `econ.rs` says which list of a file each function checks. `item.get` decodes a field as the type that the
//! code around it needs, and `results!` names the results (both are in `record.rs`). A case fails if one of its fields
//! is neither read nor named as a result, so a function must also read the inputs that it does not use. Errors are
//! compared by their `Debug` text, so the variants of `PoolError` must keep the names that the files have.

use crate::{
    Cases, Fallible,
    record::{Fields, Recorded, Results, results},
};
use std::collections::BTreeMap;
use taonet_subnets::{
    amount::{Alpha, Tao},
    pool::{self, DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool, PoolError, QuoteWeight, Side},
    share_pool::{SafeFloat, SharePool},
};

/// The fee rate with which the cases of the list `limits` were recorded.
const LIMITS_FEE_RATE: u16 = 33;

/// Checks each step of a sequence as a separate case.
fn steps(
    cases: &mut Cases<'_>,
    name: &str,
    sequence: &Fields<'_>,
    mut step: impl FnMut(&Fields<'_>) -> Fallible<Results>,
) -> Fallible {
    let steps = sequence.value("steps").as_array().ok_or("a sequence without steps")?;
    for (position, item) in steps.iter().enumerate() {
        cases.item(&format!("{name}.steps[{position}]"), item, &[], &mut step);
    }
    Ok(())
}

/// The initialized pool with the recorded reserves and weight.
pub(super) fn pool(item: &Fields<'_>) -> Fallible<Pool> {
    weighted(item, Pool::new(item.get("tao_reserve")?, item.get("alpha_reserve")?))
}

/// Gives `pool` the recorded weight, and marks it as initialized.
fn weighted(item: &Fields<'_>, pool: Pool) -> Fallible<Pool> {
    let weight = QuoteWeight::new(item.get("quote_weight")?);
    let quote_weight = weight.ok_or("a weight that is not between 0.01 and 0.99")?;
    Ok(Pool { quote_weight, initialised: true, ..pool })
}

fn side(name: &str) -> Fallible<Side> {
    match name {
        "buy" => Ok(Side::Buy),
        "sell" => Ok(Side::Sell),
        _ => Err(format!("{name:?} instead of buy or sell").into()),
    }
}

/// Returns a pool and the side of a trade. The test case contains only the reserve of the input token, so the other
/// reserve is set to zero.
fn half_pool(item: &Fields<'_>) -> Fallible<(Pool, Side)> {
    let side = side(&item.get::<String>("kind")?)?;
    let reserve = item.get("reserve_in")?;
    let pool = match side {
        Side::Buy => Pool::new(Tao::new(reserve), Alpha::ZERO),
        Side::Sell => Pool::new(Tao::ZERO, Alpha::new(reserve)),
    };
    Ok((weighted(item, pool)?, side))
}

pub(super) fn remaining_factor(item: &Fields<'_>) -> Fallible<Results> {
    let (pool, side) = half_pool(item)?;
    Ok(results! { e_bits: pool.remaining_factor(side, item.get("delta_in")?) })
}

pub(super) fn amount_to_reach(item: &Fields<'_>) -> Fallible<Results> {
    let (pool, side) = half_pool(item)?;
    let amount = pool.amount_to_reach(side, item.get("price_bits")?, item.get("limit_price_bits")?);
    Ok(results! { delta_in: amount })
}

pub(super) fn weight_update(item: &Fields<'_>) -> Fallible<Results> {
    let mut pool = pool(item)?;
    let accepted = pool.reweigh(item.get("tao_delta")?, item.get("alpha_delta")?);
    Ok(results! { accepted: accepted, new_quote_weight: pool.quote_weight.quote() })
}

pub(super) fn init_with_price(item: &Fields<'_>) -> Fallible<Results> {
    let mut pool = Pool::new(item.get("tao_reserve")?, item.get("alpha_reserve")?);
    let initialised = pool.init_with_price(item.get("price_bits")?);
    Ok(results! { initialized: initialised, quote_weight: pool.quote_weight.quote() })
}

/// The amounts of a trade, in base units of whichever token they are.
#[derive(Clone, Copy, Default)]
struct Amounts {
    paid_in: u64,
    paid_out: u64,
    fee: u64,
}

/// Makes a trade.
fn trade(pool: &mut Pool, side: Side, amount: u64, limit: u64, fee_rate: u16) -> Result<Amounts, PoolError> {
    Ok(match side {
        Side::Buy => {
            let trade = pool.buy(Tao::new(amount), limit, pool::Pricing::before_608(fee_rate))?;
            Amounts {
                paid_in: trade.paid_in.units(),
                paid_out: trade.paid_out.units(),
                fee: trade.fee.units(),
            }
        }
        Side::Sell => {
            let trade = pool.sell(Alpha::new(amount), limit, pool::Pricing::before_608(fee_rate))?;
            Amounts {
                paid_in: trade.paid_in.units(),
                paid_out: trade.paid_out.units(),
                fee: trade.fee.units(),
            }
        }
    })
}

pub(super) fn swap(item: &Fields<'_>) -> Fallible<Results> {
    let mut pool = pool(item)?;
    let side = side(&item.get::<String>("kind")?)?;
    let before = pool.price();
    let fee_rate: u16 = item.get("fee_rate")?;
    let drop_fees: bool = item.get("drop_fees")?;
    let fee_rate = if drop_fees { 0 } else { fee_rate };

    let result = trade(&mut pool, side, item.get("amount")?, item.get("price_limit_rao")?, fee_rate);
    // A trade that fails is recorded with amounts of 0.
    let Amounts { paid_in, paid_out, fee } = result.unwrap_or_default();

    Ok(results! {
        price_before_bits: before,
        result: result.map_or_else(|error| format!("{error:?}"), |_| "Ok".to_owned()),
        paid_in: paid_in,
        paid_out: paid_out,
        fee: fee,
        alpha_reserve_after: pool.alpha,
        tao_reserve_after: pool.tao,
        price_after_bits: pool.price(),
    })
}

/// The largest amounts that can be staked, unstaked and moved within a price limit.
pub(super) fn limits(item: &Fields<'_>) -> Fallible<Results> {
    let origin = item.object("origin", pool)?;
    let destination = item.object("destination", pool)?;

    let add = origin
        .max_buy(item.get("buy_limit_rao")?, pool::Pricing::before_608(LIMITS_FEE_RATE))
        .map(|amount| amount.write());
    let remove = origin
        .max_sell(item.get("sell_limit_rao")?, pool::Pricing::before_608(LIMITS_FEE_RATE))
        .map(|amount| amount.write());
    let transfer = pool::max_move(
        &origin,
        &destination,
        item.get("move_limit")?,
        pool::Pricing::before_608(LIMITS_FEE_RATE),
    );

    // Each result is written as an amount, or as the name of the error.
    let results =
        [("max_add", add), ("max_remove", remove), ("max_move", transfer.map(|amount| amount.write()))];
    let written =
        results.map(|(name, result)| (name, result.unwrap_or_else(|error| format!("{error:?}").into())));
    Ok(written.into())
}

/// Checks a sequence of buys, sales and liquidity injections on one swap pool.
pub(super) fn sequence(cases: &mut Cases<'_>, name: &str, sequence: &Fields<'_>) -> Fallible {
    let mut pool = pool(sequence)?;
    let fee_rate = sequence.get("fee_rate")?;

    steps(cases, name, sequence, |step| {
        let operation: String = step.get("op")?;
        let mut results = if operation == "inject" {
            let mut tao = step.get("tao")?;
            let mut alpha = step.get("alpha")?;
            // If the weights cannot be adjusted to keep the price, nothing is injected.
            if !pool.reweigh(tao, alpha) {
                tao = Tao::ZERO;
                alpha = Alpha::ZERO;
            }
            pool.deposit(tao, alpha);
            results! { injected_tao: tao, injected_alpha: alpha }
        } else {
            let side = side(&operation)?;
            let limit = if side == Side::Buy { DEFAULT_BUY_LIMIT } else { DEFAULT_SELL_LIMIT };
            let Amounts { paid_in, paid_out, fee } =
                trade(&mut pool, side, step.get("amount")?, limit, fee_rate)?;
            results! { paid_in: paid_in, paid_out: paid_out, fee: fee }
        };

        results.extend(results! {
            alpha_reserve: pool.alpha,
            tao_reserve: pool.tao,
            quote_weight: pool.quote_weight.quote(),
            price_bits: pool.price(),
        });
        Ok(results)
    })
}

pub(super) fn safe_float(item: &Fields<'_>) -> Fallible<Results> {
    let a: SafeFloat = item.get("a")?;
    let b: SafeFloat = item.get("b")?;
    let c: SafeFloat = item.get("c")?;

    Ok(results! {
        a_norm: a,
        b_norm: b,
        c_norm: c,
        a_to_u64: a.to_u64(),
        add: a.plus(b),
        sub: a.minus(b),
        div: a.divided_by(b),
        a_mul_b_div_c: a.scaled(b, c),
    })
}

/// Checks a sequence of deposits, withdrawals, dividends and slashes on one share pool.
pub(super) fn share_pool_sequence(cases: &mut Cases<'_>, name: &str, sequence: &Fields<'_>) -> Fallible {
    let mut pool = SharePool::default();
    let mut shares = BTreeMap::<u64, SafeFloat>::new();

    steps(cases, name, sequence, |step| {
        let amount = step.get("amount")?;
        let key = step.get::<Option<u64>>("key")?;
        let mut share = key.and_then(|key| shares.get(&key).copied()).unwrap_or_default();

        match (step.get::<String>("op")?.as_str(), key) {
            ("add", Some(_)) => share = pool.deposit(share, amount),
            ("remove", Some(_)) => share = pool.withdraw(share, amount).unwrap_or(share),
            ("distribute", _) => pool.distribute(amount),
            ("slash", _) => pool.slash(amount),
            (operation, _) => {
                return Err(format!("operation {operation:?}, which is unknown or needs a key").into());
            }
        }
        if let Some(key) = key {
            shares.insert(key, share);
        }

        // Report the same keys as the recording does.
        let keys = step.get::<Vec<(u64, SafeFloat, u64)>>("keys")?.into_iter().map(|(key, ..)| {
            let share = shares.get(&key).copied().unwrap_or_default();
            (key, share, pool.value_of(share))
        });

        Ok(results! {
            total_value: pool.value,
            denominator: pool.denominator,
            keys: keys.collect::<Vec<_>>(),
            next_1rao_add_ok: pool.accepts(Alpha::new(1)),
        })
    })
}
