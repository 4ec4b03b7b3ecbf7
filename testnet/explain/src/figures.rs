//! The unit and the rounding of each kind of number on a screen. The simulator's `page/plots.js` has the same rules
//! for the browser.
//!
//! | kind | function | example |
//! |---|---|---|
//! | an amount of TAO or alpha | [`rounded`] | `1,234.5000` |
//! | a stake, which is TAO on root | [`stake`] | `5.0000 τ` |
//! | a fee, or an amount that the user must approve | [`exact`] | `0.00025` |
//! | the price of alpha | [`price`] | `0.3000`, `0.004217` |
//! | a value of Yuma consensus, such as a weight or an incentive | [`share`] | `0.7000` |
//! | any other part of a whole, such as a take | [`percent`] | `18.00 %` |
//!
//! Amounts and prices are passed in base units. Numbers are rounded to the nearest, and never truncated.

use taonet_chain::ledger::subnets::ROOT;
use taonet_subnets::amount::RAO_PER_TAO;

/// The decimals of a rounded amount.
pub(crate) const DECIMALS: u32 = 4;
/// The smallest amount that has a digit within those decimals.
const MIN_ROUNDED: u64 = RAO_PER_TAO / 10_u64.pow(DECIMALS);
/// A lower price gets two more decimals. It would otherwise have fewer than three significant digits.
const LOW_PRICE: u64 = RAO_PER_TAO / 100;

/// A number with commas between thousands.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let groups = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy);
    groups.collect::<Vec<_>>().join(",")
}

/// Rounds base units to at most nine decimals.
pub(crate) fn with_decimals(units: u64, decimals: u32) -> String {
    let scale = 10_u64.pow(decimals);
    let step = RAO_PER_TAO / scale;
    let steps = units / step + u64::from(units % step * 2 >= step);
    format!("{}.{:02$}", grouped(steps / scale), steps % scale, decimals as usize)
}

/// An amount rounded to four decimals: `1,234.5000`.
pub fn amount(units: u64) -> String {
    with_decimals(units, DECIMALS)
}

/// Like [`amount`], but an amount below 0.0001 is shown in full, so that it is not mistaken for 0.
pub fn rounded(units: u64) -> String {
    if units < MIN_ROUNDED { exact(units) } else { amount(units) }
}

/// An amount without rounding, and with at least four decimals.
pub fn exact(units: u64) -> String {
    let needed = format!("{:09}", units % RAO_PER_TAO).trim_end_matches('0').len();
    with_decimals(units, DECIMALS.max(needed as u32))
}

/// The symbol of the token that is staked on a subnet. The chain counts stake on root as alpha, but it is TAO.
pub fn token(netuid: impl Into<u64>) -> char {
    if netuid.into() == u64::from(ROOT) { 'τ' } else { 'α' }
}

/// A stake with its unit.
pub fn stake(netuid: impl Into<u64>, units: u64) -> String {
    format!("{} {}", rounded(units), token(netuid))
}

/// The price of one alpha in TAO.
pub fn price(rao: u64) -> String {
    if (1..LOW_PRICE).contains(&rao) { with_decimals(rao, DECIMALS + 2) } else { amount(rao) }
}

/// Like [`price`], for a price that is given in whole TAO.
pub fn price_of_whole(tao: f64) -> String {
    price(to_units(tao))
}

/// Like [`rounded`], for an amount that is given in whole TAO or alpha.
pub fn rounded_whole(tokens: f64) -> String {
    rounded(to_units(tokens))
}

fn to_units(tokens: f64) -> u64 {
    (tokens * RAO_PER_TAO as f64).round() as u64
}

/// `part / whole`, or 0 if `whole` is 0.
pub fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 / whole as f64 }
}

/// Converts 65,535ths to a number from 0 to 1.
pub fn of_u16(part: impl Into<u64>) -> f64 {
    ratio(part.into(), u16::MAX.into())
}

/// A number from 0 to 1 as a decimal.
pub fn share(value: f64) -> String {
    format!("{value:.4}")
}

/// A number from 0 to 1 as a percentage.
pub fn percent(value: f64) -> String {
    format!("{:.2} %", value * 100.0)
}

/// A percentage with up to nine decimals, for a factor by which the reader must multiply a large amount.
pub fn exact_percent(value: f64) -> String {
    format!("{} %", exact(to_units(value * 100.0)).trim_end_matches('0').trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_and_prices_are_rounded_to_the_nearest() {
        let table = [
            (0, ["0.0000", "0.0000", "0.0000"]),
            (99_999, ["0.000099999", "0.000099999", "0.000100"]),
            (149_999, ["0.0001", "0.000149999", "0.000150"]),
            (250_000, ["0.0003", "0.00025", "0.000250"]),
            (10_000_000, ["0.0100", "0.0100", "0.0100"]),
            (999_999_999_999, ["1,000.0000", "999.999999999", "1,000.0000"]),
            (u64::MAX, ["18,446,744,073.7096", "18,446,744,073.709551615", "18,446,744,073.7096"]),
        ];
        for (units, shown) in table {
            assert_eq!([rounded(units), exact(units), price(units)], shown);
        }
    }
}
