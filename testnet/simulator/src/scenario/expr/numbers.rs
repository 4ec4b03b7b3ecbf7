//! The numbers in an assertion: `0.5`, `1_000`, `1e-3`, `50%`, `100 TAO` and `1,000.0000 τ`.

use taonet_subnets::values::{Number, is_one_of};

/// The names of each unit, and how many of it make 1. Facts are in whole TAO and alpha.
const UNITS: [(&str, f64); 3] = [("τ α tao alpha", 1.0), ("%", 100.0), ("rao", 1e9)];

/// How many of a unit make 1; `None` if the word is no unit.
fn parts_of(unit: &str) -> Option<f64> {
    UNITS.iter().find(|(names, _)| is_one_of(unit, names)).map(|(_, parts)| *parts)
}

/// The length of the number with which `text` begins, with its unit. Within parentheses, a comma separates arguments;
/// elsewhere it may separate thousands.
pub(super) fn number_length(text: &str, has_thousands: bool) -> usize {
    // Skip the number itself. A sign belongs to it only after the `e` of an exponent.
    let mut before = ' ';
    let rest = text.trim_start_matches(|letter: char| {
        let is_sign = "+-".contains(letter) && "eE".contains(before);
        before = letter;
        letter.is_ascii_alphanumeric() || "._".contains(letter) || is_sign || (letter == ',' && has_thousands)
    });

    // The next word belongs to it if it is a unit.
    let word = rest.trim_start();
    let after = word.trim_start_matches(|letter: char| letter.is_alphabetic() || letter == '%');
    let has_unit = parts_of(&word[..word.len() - after.len()]).is_some();
    text.len() - if has_unit { after.len() } else { rest.len() }
}

/// The value of such a number.
pub(super) fn number(token: &str) -> Result<f64, String> {
    let invalid = || format!("invalid number `{token}`");
    let (number, unit) = Number::split(token, "").map_err(|_| invalid())?;
    let parts = if unit.is_empty() { 1.0 } else { parts_of(unit).ok_or_else(invalid)? };
    number.check_comma().map_err(|error| error.to_string())?;

    let digits = token[..token.len() - unit.len()].replace(['_', ',', ' '], "");
    let value: f64 = digits.parse().map_err(|_| invalid())?;
    Ok(value / parts)
}
