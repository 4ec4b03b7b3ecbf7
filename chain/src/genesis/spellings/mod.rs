//! The ways to write a value in a TOML file, beyond TOML's own types, and notes on values that are easy to misread.
//!
//! Rules:
//! 1. A number with a fraction, an exponent or more than 64 bits counts as the text of its digits: `0.5` is `"0.5"`.
//! 2. Where a key takes an integer or a boolean, any spelling of [`values`] will do: `"1,000"`, `1e3`, `"True"`. A key
//!    that ends in `_ms` takes a duration: `"1.5s"`.
//! 3. In a genesis, [`check_integers`] refuses an integer with two meanings, unless taonet itself writes it that way.
//!    Where another integer means base units or the chain's own integer, [`remarks`] says how it is read.
//!
//! Only `reader.rs` decides how a file is read. `remarks` and `check_integers` parse the text again, without types, and
//! recognize amounts by the names of their keys. A new amount in the file format is checked only if its key is in one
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
        entries,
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

/// taonet writes the reservoirs of a pool as base units in quotes. A smaller amount was probably typed by a person.
const SMALL_RESERVOIR: u64 = 100_000;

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

    let mut on_integers = remarks_on_holdings(file.get_ref()).unwrap_or_default();
    let mut dumped = Vec::new();
    each_value(file.get_mut(), &mut Vec::new(), &mut |keys, value| {
        let at = value.span().start;
        if in_dumps.contains(&at) {
            let is_ambiguous = |(param, text): (&Param, String)| param.is_ambiguous(&text);
            dumped.extend(
                parameter(keys).zip(text_of(value.get_ref())).is_some_and(is_ambiguous).then_some(at),
            );
        } else if is_genesis && let Some(remark) = remark(keys, value.get_ref()) {
            on_integers.push((at, remark));
        }
    });

    // The integers of dumps share one remark, at the first that would be refused elsewhere.
    if let Some(at) = dumped.into_iter().min() {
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

/// Refuses an integer without quotes in a genesis that could mean two things. taonet never writes such a value, so a
/// person has typed it.
///
/// # Errors
/// The first such line, with both spellings.
pub fn check_integers(text: &str) -> Result<(), String> {
    let Ok(mut file) = DeTable::parse(text) else { return Ok(()) };
    let (_, in_dumps) = remarks_on_subnets(file.get_ref(), true);

    let mut found = Vec::new();
    each_value(file.get_mut(), &mut Vec::new(), &mut |keys, value| {
        let at = value.span().start;
        if value.get_ref().is_integer() && !in_dumps.contains(&at) {
            found.extend(
                text_of(value.get_ref()).and_then(|written| refusal(keys, &written)).map(|why| (at, why)),
            );
        }
    });

    let Some((at, why)) = found.into_iter().min() else { return Ok(()) };
    Err(format!("line {}: {why}", line_at(text, at)))
}

/// Why an integer without quotes is refused in a genesis. `keys` leads to it.
fn refusal(keys: &[String], written: &str) -> Option<String> {
    let [first, .., key] = keys else { return None };
    if let Some(param) = parameter(keys) {
        // A genesis takes a fixed-point parameter's `1` for raw bits, and a network file for 1.0.
        let raw = param.parse(written)?;
        let is_ambiguous = param.is_ambiguous(written) || param.read_dumped(written) != Ok(raw);
        return is_ambiguous
            .then(|| format!("{key} = {written} is ambiguous; {}", param.both_spellings(written, raw)));
    }

    let units = written.parse().ok().filter(|units| could_be_whole_tokens(*units))?;
    let (as_tokens, as_units) = match key.as_str() {
        "locked" if first == entries::FORK => return None,
        key if HOLDINGS.contains(&key) || PRICES.contains(&key) => (units, values::show_amount(units)),
        // No overflow: these tokens are within the maximum supply.
        key if entries::OF_SUBNET.contains(&key) => (units * RAO_PER_TAO, units.to_string()),
        _ => return None,
    };
    Some(format!(
        "{key} = {units} could be whole tokens or base units; use \"{as_tokens}\" if you meant tokens, or \
         \"{as_units}\" if you meant RAO"
    ))
}

/// The parameter to which these keys lead, if any.
fn parameter(keys: &[String]) -> Option<&'static Param> {
    let [.., table, key] = keys else { return None };
    Param::by_name(names::own(key)).filter(|_| table == "params" || table == "new_subnet")
}

/// The remark on one value of a genesis, if it may not mean what its writer thinks. `keys` leads to the value.
fn remark(keys: &[String], value: &DeValue<'_>) -> Option<String> {
    let [.., table, key] = keys else { return None };
    let written = text_of(value)?;
    let is_bare = value.is_integer();

    // Earlier releases wrote parameters as integers in quotes, so these cannot be refused.
    if let Some(param) = parameter(keys) {
        let raw =
            param.parse(&written).filter(|raw| param.is_ambiguous(&written) && *raw != param.default)?;
        return Some(format!(
            "{key} = \"{written}\" is read as raw; {}",
            param.both_spellings(&written, raw)
        ));
    }

    let units = positive_integer(&written)?;
    if entries::OF_SUBNET.contains(&key.as_str()) {
        return (is_bare || units < SMALL_RESERVOIR).then(|| base_units_remark(key, units, false));
    }

    let is_of_fork = keys[0] == entries::FORK;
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
    let baskets = file.get(entries::FORK)?.get_ref().get("baskets")?.get_ref().as_array()?;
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
        if let Ok(value) = param.read_dumped(&text.0)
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

    /// Adds the unit to the parameters that are amounts or ambiguous, for a file that a person may edit. This changes
    /// the hash, but no value.
    pub fn with_units(mut self) -> Genesis {
        let of_subnets = self.subnets.iter_mut().map(|subnet| &mut subnet.params);
        let tables = of_subnets.chain([&mut self.params, &mut self.new_subnet, &mut self.root.params]);

        for (name, ParamText(text)) in tables.flatten() {
            match Param::by_name(name) {
                _ if text.parse::<i128>().is_err() => {}
                Some(Param { unit: Unit::Rao | Unit::Alpha, .. }) => text.push_str(" RAO"),
                Some(param) if param.is_ambiguous(text) => text.push_str(" raw"),
                _ => {}
            }
        }
        self
    }
}
