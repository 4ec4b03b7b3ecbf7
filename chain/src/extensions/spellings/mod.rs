//! The spellings of values in TOML files, beyond TOML's own types.
//!
//! Rules:
//! 1. A number with a fraction, an exponent or more than 64 bits counts as the text of its digits: `0.5` is `"0.5"`.
//! 2. Where a key takes an integer or a boolean, any spelling of [`values`] will do: `"1,000"`, `1e3`, `"True"`. A key
//!    that ends in `_ms` takes a duration: `"1.5s"`.
//! 3. Where an integer means base units or the chain's own integer, [`remarks`] says how it is read.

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

/// It writes these prices in the same way. They are often a few RAO.
const PRICES: [&str; 3] = ["burn", "fee_per_cost", "jail_burn"];

/// The keys of the table `[fork]` whose amounts taonet writes in base units.
const BASE_UNITS: [&str; 5] = ["burned", "locked", "min_locked", "earned", "waiting"];

/// Among parameters, taonet writes amounts as base units in quotes. Below this size, one is likelier a person's.
const SMALL_PARAMETER: u64 = 100_000;

/// How many remarks on one file are spelled out.
const REMARKS: usize = 5;

/// A visitor of values. It gets the keys that lead to the value, without the positions in arrays.
type Visit<'v, 't> = dyn FnMut(&[String], &mut Spanned<DeValue<'t>>) + 'v;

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
        DeValue::Array(items) => items.iter_mut().for_each(|item| descend(item, keys, visit)),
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

/// Says how the values of a genesis or of a network file are read, wherever a reader may expect something else.
pub fn remarks(text: &str, is_genesis: bool) -> Vec<String> {
    let Ok(mut file) = DeTable::parse(text) else { return Vec::new() };
    let (of_tables, in_dumps) = of_subnets(file.get_ref(), is_genesis);
    let mut found = of_holdings(file.get_ref()).unwrap_or_default();
    each_value(file.get_mut(), &mut Vec::new(), &mut |keys, value| {
        found.extend(remark(keys, value.get_ref(), is_genesis).map(|remark| (value.span().start, remark)));
    });
    let (dumped, mut found): (Vec<_>, Vec<_>) = found.into_iter().partition(|(at, _)| in_dumps.contains(at));
    let of_dumps = "in a dump, integers are read as the chain's own, as the SDK and btcli print them";
    found.extend(dumped.into_iter().min().map(|(at, _)| (at, of_dumps.to_owned())));
    let listed = |mut found: Vec<(usize, String)>, others: &str| {
        found.sort();
        if let Some(&(at, _)) = found.get(REMARKS) {
            let more = found.split_off(REMARKS).len();
            found.push((at, format!("from here on, {more} more {others}")));
        }
        found.into_iter().map(|(at, remark)| format!("line {}: {remark}", line_at(text, at)))
    };
    listed(of_tables, "parameters get such a note")
        .chain(listed(found, "integers are read likewise"))
        .collect()
}

/// Remarks on the parameters of each subnet and of new subnets, and the places of all values that are in dumps.
fn of_subnets(file: &DeTable<'_>, is_genesis: bool) -> (Vec<(usize, String)>, BTreeSet<usize>) {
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

/// Refuses a holding without quotes that could be whole tokens as well as base units. taonet writes none, so it is a
/// person's.
///
/// # Errors
/// The first such line, with both spellings.
#[doc(hidden)]
pub fn check_holdings(text: &str) -> Result<(), String> {
    let Ok(mut file) = DeTable::parse(text) else { return Ok(()) };
    let mut found = Vec::new();
    each_value(file.get_mut(), &mut Vec::new(), &mut |keys, value| {
        let [first, .., key] = keys else { return };
        let is_holding = HOLDINGS.contains(&key.as_str()) && !(first == extras::FORK.key && key == "locked");
        let units = text_of(value.get_ref()).and_then(|written| written.parse().ok());
        let units = units.filter(|units| is_holding && value.get_ref().is_integer() && is_like_whole(*units));
        found.extend(units.map(|units| (value.span().start, key.clone(), units)));
    });
    let Some((at, key, units)) = found.into_iter().min() else { return Ok(()) };
    Err(format!(
        "line {}: {key} = {units} could be whole tokens, written \"{units}\", or base units (RAO), written \"{}\"",
        line_at(text, at),
        values::show_amount(units)
    ))
}

fn remark(keys: &[String], value: &DeValue<'_>, is_genesis: bool) -> Option<String> {
    let [.., table, key] = keys else { return None };
    let written = text_of(value)?;
    let is_bare = value.is_integer();
    let units = written.parse::<u64>().ok().filter(|units| *units > 0);
    if table == "params" || table == "new_subnet" {
        let is_small = units.is_some_and(|units| units < SMALL_PARAMETER);
        if extras::OF_SUBNET.contains(&key.as_str()) {
            return Some(of_base_units(key, units?, false)).filter(|_| is_genesis && (is_bare || is_small));
        }
        let param = Param::by_name(names::own(key))?;
        let value = if is_genesis { param.parse(&written) } else { param.read(&written).ok() };
        let is_typed = is_bare || !is_genesis || is_small && matches!(param.unit, Unit::Rao | Unit::Alpha);
        return param.remark(&written, value?).filter(|_| is_typed);
    }
    let units = units.filter(|_| is_genesis)?;
    let is_of_fork = keys[0] == extras::FORK.key;
    let takes_whole = key != "min_locked";
    let is_doubtful = match is_of_fork && BASE_UNITS.contains(&key.as_str()) || table == "pending" {
        // Such an integer is usually taonet's own, unless it could be a number of whole tokens.
        true => is_like_whole(units),
        false => HOLDINGS.contains(&key.as_str()) || PRICES.contains(&key.as_str()),
    };
    (is_doubtful && (is_bare || !takes_whole)).then(|| of_base_units(key, units, takes_whole))
}

/// The remark on an integer that is read as base units. If the key `takes_whole` tokens, it does so in quotes.
fn of_base_units(key: &str, units: u64, takes_whole: bool) -> String {
    let whole = values::show_amount(units);
    let zeros = if takes_whole { "" } else { "000000000" };
    format!(
        "{key} = {units} is read as base units (RAO), which is \"{whole}\"; for whole TAO or alpha, write \
         \"{units}{zeros}\""
    )
}

/// Remarks on the `holdings` of a fork's baskets, which are pairs of a netuid and an amount.
fn of_holdings(file: &DeTable<'_>) -> Option<Vec<(usize, String)>> {
    let baskets = file.get(extras::FORK.key)?.get_ref().get("baskets")?.get_ref().as_array()?;
    let pairs = baskets.iter().filter_map(|basket| basket.get_ref().get("holdings")?.get_ref().as_array());
    let of_pair = |pair: &Spanned<DeValue<'_>>| {
        let amount = pair.get_ref().get(1).filter(|amount| amount.get_ref().is_integer())?;
        let units = text_of(amount.get_ref())?.parse().ok().filter(|units| is_like_whole(*units))?;
        Some((amount.span().start, of_base_units("holdings", units, true)))
    };
    Some(pairs.flatten().filter_map(of_pair).collect())
}

/// Whether an integer could be an amount in whole TAO or alpha.
fn is_like_whole(units: u64) -> bool {
    (1..=MAX_SUPPLY / RAO_PER_TAO).contains(&units)
}

/// Writes whole numbers of fixed-point parameters with a point, so that a genesis means what [`Param::read`] reads.
pub fn as_typed(params: &mut ParamTexts) {
    for (name, text) in params {
        let Some(param) = Param::by_name(names::own(name)) else { continue };
        if let Some(value) = param.read(&text.0).ok().filter(|value| param.parse(&text.0) != Some(*value)) {
            *text = ParamText(param.show(value));
        }
    }
}

impl Genesis {
    /// Applies [`as_typed`] to the parameters of the network, of new subnets and of all subnets.
    pub fn params_as_typed(&mut self) {
        let of_subnets = self.subnets.iter_mut().map(|subnet| &mut subnet.params);
        of_subnets.chain([&mut self.params, &mut self.new_subnet]).for_each(as_typed);
    }
}
