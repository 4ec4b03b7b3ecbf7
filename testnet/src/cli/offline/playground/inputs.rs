//! The inputs of a view, from the query of a URL. The answer repeats them with their limits, for the page's sliders.
//!
//! The page sends a number as it was typed, and the readers of the command line decide what it means.

use serde_json::{Map, Value, json};
use std::{borrow::Cow, collections::BTreeMap, fmt::Display, ops::RangeInclusive};
use taonet_api::ApiError;
use taonet_explain::whole;
use taonet_subnets::values::{self, Currency};

/// An error repeats at most this many characters of the URL.
const MAX_QUOTED: usize = 40;

/// The query of a request. A view reads each input from it once, with a default and a range.
pub(super) struct Inputs<'a> {
    /// The text of each input in the URL that the view has not asked for yet.
    unread: BTreeMap<Cow<'a, str>, Cow<'a, str>>,
    /// The value and the limits of each input that it has asked for.
    read: Map<String, Value>,
}

impl<'a> Inputs<'a> {
    pub(super) fn new(query: &'a str) -> Result<Inputs<'a>, ApiError> {
        let mut unread = BTreeMap::new();
        for (name, text) in form_urlencoded::parse(query.as_bytes()) {
            if unread.insert(name.clone(), text).is_some() {
                return Err(ApiError::invalid(
                    format!("the URL contains {} twice", quoted(&name)),
                    "Remove one.",
                ));
            }
        }
        Ok(Inputs { unread, read: Map::new() })
    }

    /// The whole number of an input, or `default` if the URL has none.
    pub(super) fn number<T>(
        &mut self,
        name: &str,
        default: T,
        range: RangeInclusive<T>,
    ) -> Result<T, ApiError>
    where
        T: Copy + Display + Into<Value> + PartialOrd + TryFrom<i128>,
    {
        self.parsed(name, default, range, "whole number", |text| values::count(text).ok())
    }

    /// The price of an input in TAO, or `default` if the URL has none.
    pub(super) fn price(
        &mut self,
        name: &str,
        default: f64,
        range: RangeInclusive<f64>,
    ) -> Result<f64, ApiError> {
        let parse = |text: &str| values::amount(text, Currency::Tao).ok().map(whole);
        self.parsed(name, default, range, "number with a decimal point", parse)
    }

    /// Reads an input with `parse`, and checks its range. `kind` tells the user what `parse` accepts.
    fn parsed<T>(
        &mut self,
        name: &str,
        default: T,
        range: RangeInclusive<T>,
        kind: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<T, ApiError>
    where
        T: Copy + Display + Into<Value> + PartialOrd,
    {
        let min = *range.start();
        let max = *range.end();

        let value = match self.unread.remove(name) {
            None => default,
            Some(text) => match parse(&text) {
                Some(value) if range.contains(&value) => value,
                _ => {
                    let message = format!("invalid value for `{name}`: {}", quoted(&text));
                    return Err(ApiError::invalid(message, &format!("Use a {kind} from {min} to {max}.")));
                }
            },
        };

        let [shown, min, max]: [Value; 3] = [value, min, max].map(Into::into);
        self.read.insert(name.to_owned(), json!({ "value": shown, "min": min, "max": max }));
        Ok(value)
    }

    /// The text of an input, or `default` if the URL has none. The view must check it.
    pub(super) fn text(&mut self, name: &str, default: &'a str) -> Cow<'a, str> {
        let text = self.unread.remove(name).filter(|text| !text.is_empty()).unwrap_or(default.into());
        self.read.insert(name.to_owned(), json!({ "value": text }));
        text
    }

    /// All inputs with their limits, or an error if the URL has one that the view did not read.
    pub(super) fn finish(self) -> Result<Value, ApiError> {
        let Some(name) = self.unread.keys().next() else { return Ok(Value::Object(self.read)) };

        let known = Vec::from_iter(self.read.keys().map(String::as_str)).join(", ");
        Err(ApiError::invalid(
            format!("unknown URL parameter {}", quoted(name)),
            &format!("Use one of: {known}."),
        ))
    }
}

fn quoted(text: &str) -> String {
    match text.char_indices().nth(MAX_QUOTED) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None => format!("`{text}`"),
    }
}
