//! The ways to write a value in a TOML file, beyond TOML's own types, and notes on values that are easy to misread.
//!
//! Rules:
//! 1. A number with a fraction, an exponent or more than 64 bits counts as the text of its digits: `0.5` is `"0.5"`.
//! 2. Where a key takes an integer or a boolean, any spelling of [`values`] will do: `"1,000"`, `1e3`, `"True"`. A key
//!    that ends in `_ms` takes a duration: `"1.5s"`.
//! 3. Where an integer means base units or the chain's own integer, [`remarks`] says how it is read.
//!
//! Only `reader.rs` decides how a file is read. `remarks` and `check_holdings` parse the text again, without types, and
//! recognize amounts by the names of their keys. A new amount in the file format gets a note only if its key is in one
//! of the lists below. Both ignore text that is not valid TOML, which the real parser reports.
//!
//! A genesis and a network file (`is_genesis` is false) read parameters differently. A genesis uses `Param::parse`,
//! which takes an integer within the parameter's range as the raw value. A network file uses `Param::read`, for which a
//! fixed-point parameter's `2` means 2.0. `as_typed` converts from the second form to the first. A *dump* is a table of
//! hyperparameters as the SDK or btcli prints it (`dumps`).

mod reader;

pub(crate) use reader::read;

use super::dumps;
use crate::{
    Genesis,
    genesis::{
        extras,
        param_text::{ParamText, ParamTexts},
    },
    params::{Param, Unit, names},
    text::places::line_at,
};
use std::{collections::BTreeSet, ops::Range};
use taonet_subnets::{
    amount::{MAX_SUPPLY, RAO_PER_TAO},
    values,
};
use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

/// The message of an error, and the bytes of the file that it is about.
pub(crate) type Located = (String, Option<Range<usize>>);

pub(crate) fn located(error: toml::de::Error) -> Located {
    (error.message().to_owned(), error.span())
}

/// The keys of a genesis for what accounts and pools hold. taonet writes them in quotes, as whole TAO or alpha.
const HOLDINGS: [&str; 5] = ["balance", "tao", "alpha", "locked", "other_alpha"];

/// The keys of a genesis for prices, which taonet writes in the same way. They are often a few RAO.
const PRICES: [&str; 3] = ["burn", "fee_per_cost", "jail_burn"];

/// The keys of the table `[fork]` whose amounts taonet writes in base units.
const BASE_UNITS: [&str; 5] = ["burned", "locked", "min_locked", "earned", "waiting"];

/// Among parameters, taonet writes amounts as base units in quotes. A smaller amount was probably typed by a person.
const SMALL_PARAMETER: u64 = 100_000;

/// How many remarks on one file are spelled out.
const REMARKS: usize = 5;

/// A visitor of values. It gets the keys that lead to the value, without the positions in arrays.
type Visit<'v, 't> = dyn FnMut(&[String], &mut Spanned<DeValue<'t>>) + 'v;

/// Visits every value of a table and of the tables and arrays in it. `keys` leads to the table.
fn each_value<'t>(table: &mut DeTable<'t>, keys: &mut Vec<String>, visit: &mut Visit<'_, 't>) {
    for (key, value) in table.iter_mut() {
        keys.push(key.get_ref().to_string());
        descend(value, keys, visit);
        keys.pop();
    }
}

fn descend<'t>(value: &mut Spanned<DeValue<'t>>, keys: &mut Vec<String>, visit: &mut Visit<'_, 't>) {
    match value.get_mut() {
        DeValue::Table(table) => each_value(table, keys, visit),
        DeValue::Array(items) => {
            for item in items.iter_mut() {
                descend(item, keys, visit);
            }
        }
        _ => visit(keys, value),
    }
}

/// The text of a string, a number or a boolean.
fn text_of(value: &DeValue<'_>) -> Option<String> {
    Some(match value {
        DeValue::String(text) => text.to_string(),
        DeValue::Float(number) => number.as_str().to_owned(),
        DeValue::Integer(number) => i128::from_str_radix(number.as_str(), number.radix())
            .map_or_else(|_| number.to_string(), |number| number.to_string()),
        DeValue::Boolean(flag) => flag.to_string(),
        _ => return None,
    })
}

/// A remark, with the offset of the value that it is about.
type Remark = (usize, String);

/// Says how the values of a genesis or of a network file are read, wherever a reader may expect something else.
pub fn remarks(text: &str, is_genesis: bool) -> Vec<String> {
    let Ok(mut file) = DeTable::parse(text) else { return Vec::new() };
    let (on_parameters, in_dumps) = remarks_on_subnets(file.get_ref(), is_genesis);

    let mut found = remarks_on_holdings(file.get_ref()).unwrap_or_default();
    each_value(file.get_mut(), &mut Vec::new(), &mut |keys, value| {
        if let Some(remark) = remark(keys, value.get_ref(), is_genesis) {
            found.push((value.span().start, remark));
        }
    });

    // A dump has many integers. They all share one remark, at the first of them.
    let (dumped, mut on_integers): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|(at, _)| in_dumps.contains(at));
    if let Some((at, _)) = dumped.into_iter().min() {
        let remark = "in a dump, integers are read as raw on-chain values, as the SDK and btcli print them";
        on_integers.push((at, remark.to_owned()));
    }

    let mut lines = with_line_numbers(text, on_parameters, "parameters have similar notes");
    lines.extend(with_line_numbers(text, on_integers, "integers are read the same way"));
    lines
}

/// The first few remarks, each with its line. One more remark counts the rest, and describes them as `others`.
fn with_line_numbers(text: &str, mut found: Vec<Remark>, others: &str) -> Vec<String> {
    found.sort();
    if let Some(&(at, _)) = found.get(REMARKS) {
        let more = found.split_off(REMARKS).len();
        found.push((at, format!("{more} more {others}, starting at this line")));
    }

    found.into_iter().map(|(at, remark)| format!("line {}: {remark}", line_at(text, at))).collect()
}

/// Remarks on the parameters of each subnet and of new subnets, and the places of all values that are in dumps.
fn remarks_on_subnets(file: &DeTable<'_>, is_genesis: bool) -> (Vec<Remark>, BTreeSet<usize>) {
    let subnets = file.get(if is_genesis { "subnets" } else { "subnet" });
    let subnets = subnets.and_then(|subnets| subnets.get_ref().as_array()).into_iter().flatten();
    let tables = subnets.map(|subnet| (subnet, "params"));

    let mut found = Vec::new();
    let mut in_dumps = BTreeSet::new();
    for (parent, key) in tables.chain(file.get("network").map(|network| (network, "new_subnet"))) {
        let Some(table) = parent.get_ref().get(key).and_then(|table| table.get_ref().as_table()) else {
            continue;
        };
        let params: ParamTexts = table
            .iter()
            .filter_map(|(name, value)| Some((name.get_ref().to_string(), text_of(value.get_ref())?.into())))
            .collect();
        let tempo =
            parent.get_ref().get("tempo").and_then(|tempo| values::count(&text_of(tempo.get_ref())?).ok());

        let remarks = dumps::remarks(&params, tempo, is_genesis).into_iter();
        found.extend(remarks.filter_map(|(name, remark)| Some((table.get(name)?.span().start, remark))));
        if dumps::is_dump(&params) {
            in_dumps.extend(table.values().map(|value| value.span().start));
        }
    }
    (found, in_dumps)
}

/// Refuses a holding without quotes that could be whole tokens as well as base units. taonet never writes such a value,
/// so a person has typed it.
///
/// # Errors
/// The first such line, with both spellings.
pub fn check_holdings(text: &str) -> Result<(), String> {
    let Ok(mut file) = DeTable::parse(text) else { return Ok(()) };

    let mut found = Vec::new();
    each_value(file.get_mut(), &mut Vec::new(), &mut |keys, value| {
        let [first, .., key] = keys else { return };
        let is_holding = HOLDINGS.contains(&key.as_str()) && !(first == extras::FORK.key && key == "locked");
        if is_holding
            && value.get_ref().is_integer()
            && let Some(units) = text_of(value.get_ref()).and_then(|written| written.parse().ok())
            && could_be_whole_tokens(units)
        {
            found.push((value.span().start, key.clone(), units));
        }
    });

    let Some((at, key, units)) = found.into_iter().min() else { return Ok(()) };
    Err(format!(
        "line {}: {key} = {units} could be whole tokens or base units; use \"{units}\" if you meant tokens, \
         or \"{}\" if you meant RAO",
        line_at(text, at),
        values::show_amount(units)
    ))
}

/// The remark on one value, if it may not mean what its writer thinks. `keys` leads to the value.
fn remark(keys: &[String], value: &DeValue<'_>, is_genesis: bool) -> Option<String> {
    let [.., table, key] = keys else { return None };
    let written = text_of(value)?;
    let is_bare = value.is_integer();

    if table == "params" || table == "new_subnet" {
        return remark_on_parameter(key, &written, is_bare, is_genesis);
    }
    if !is_genesis {
        return None;
    }

    // What remains are the amounts of a genesis.
    let units = positive_integer(&written)?;
    let is_of_fork = keys[0] == extras::FORK.key;
    let is_doubtful = if (is_of_fork && BASE_UNITS.contains(&key.as_str())) || table == "pending" {
        // Such an integer is usually taonet's own, unless it could be a number of whole tokens.
        could_be_whole_tokens(units)
    } else {
        HOLDINGS.contains(&key.as_str()) || PRICES.contains(&key.as_str())
    };

    // In quotes, an amount means whole tokens. Only `min_locked` means base units either way.
    let takes_whole = key != "min_locked";
    let is_base_units = is_bare || !takes_whole;
    (is_doubtful && is_base_units).then(|| base_units_remark(key, units, takes_whole))
}

/// The remark on an entry in a table of parameters. The value `is_bare` if it is an integer without quotes.
fn remark_on_parameter(key: &str, written: &str, is_bare: bool, is_genesis: bool) -> Option<String> {
    let units = positive_integer(written);
    let is_small = units.is_some_and(|units| units < SMALL_PARAMETER);

    if extras::OF_SUBNET.contains(&key) {
        let units = units?;
        return (is_genesis && (is_bare || is_small)).then(|| base_units_remark(key, units, false));
    }

    let param = Param::by_name(names::own(key))?;
    let value = if is_genesis { param.parse(written)? } else { param.read(written).ok()? };

    // Only a value that a person has probably typed gets a remark.
    let is_amount = matches!(param.unit, Unit::Rao | Unit::Alpha);
    let is_typed = is_bare || !is_genesis || (is_small && is_amount);
    if is_typed { param.remark(written, value) } else { None }
}

fn positive_integer(text: &str) -> Option<u64> {
    text.parse().ok().filter(|units| *units > 0)
}

/// The remark on an integer that is read as base units. If the key `takes_whole` tokens, it does so in quotes.
fn base_units_remark(key: &str, units: u64, takes_whole: bool) -> String {
    let whole = values::show_amount(units);
    let zeros = if takes_whole { "" } else { "000000000" };
    format!(
        "{key} = {units} is read as base units (RAO), so it equals \"{whole}\"; if you meant whole TAO or \
         alpha, use \"{units}{zeros}\""
    )
}

/// Remarks on the `holdings` of a fork's baskets, which are pairs of a netuid and an amount.
fn remarks_on_holdings(file: &DeTable<'_>) -> Option<Vec<Remark>> {
    let baskets = file.get(extras::FORK.key)?.get_ref().get("baskets")?.get_ref().as_array()?;
    let pairs = baskets.iter().filter_map(|basket| basket.get_ref().get("holdings")?.get_ref().as_array());

    let of_pair = |pair: &Spanned<DeValue<'_>>| {
        let amount = pair.get_ref().get(1).filter(|amount| amount.get_ref().is_integer())?;
        let units = text_of(amount.get_ref())?.parse().ok().filter(|units| could_be_whole_tokens(*units))?;
        Some((amount.span().start, base_units_remark("holdings", units, true)))
    };
    Some(pairs.flatten().filter_map(of_pair).collect())
}

/// Whether an integer could be an amount in whole TAO or alpha.
fn could_be_whole_tokens(units: u64) -> bool {
    (1..=MAX_SUPPLY / RAO_PER_TAO).contains(&units)
}

/// Writes whole numbers of fixed-point parameters with a point, so that a genesis means what [`Param::read`] reads.
pub fn as_typed(params: &mut ParamTexts) {
    for (name, text) in params {
        let Some(param) = Param::by_name(names::own(name)) else { continue };
        if let Ok(value) = param.read(&text.0)
            && param.parse(&text.0) != Some(value)
        {
            *text = ParamText(param.show(value));
        }
    }
}

impl Genesis {
    /// Applies [`as_typed`] to the parameters of the network, of new subnets and of all subnets.
    pub fn params_as_typed(&mut self) {
        for subnet in &mut self.subnets {
            as_typed(&mut subnet.params);
        }
        as_typed(&mut self.params);
        as_typed(&mut self.new_subnet);
    }
}
