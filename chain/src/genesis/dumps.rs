//! Reads what the official SDK and `btcli` print of a subnet's hyperparameters.
//!
//! Rules:
//! 1. A row may have any form that these tools print: `kappa = 32767`, `"kappa": 32767,` or `kappa  32767  ≈ 0.5`. Its
//!    value may be `True`, `False`, or an integer that is too large for TOML.
//! 2. An entry that says what holds anyway is left out: a constant with its own value, `user_liquidity_enabled` with
//!    `false`, and a second name of a parameter with the same value.
//! 3. A table of parameters is a *dump* if it has `user_liquidity_enabled` or `max_weight_limit`, which nobody can set.
//!    A dump may list parameters of a newer runtime, if they have their defaults. Its `activity_cutoff` is the one
//!    that follows from `activity_cutoff_factor`, so it may be outside the range of that parameter.
//! 4. SDK 9 and 10 print the integer of `alpha_sigmoid_steepness` with a point. So in a table that has
//!    `user_liquidity_enabled`, `1000.0` is that integer.

use super::{ParamText, ParamTexts};
use crate::params::{Param, ParamId, SubnetParams, WhoMaySet, names, runtimes::Runtime};
use taonet_subnets::values;

/// The flag for liquidity of users, which the public network shows but has switched off.
const USER_LIQUIDITY: &str = "user_liquidity_enabled";

/// Whether these parameters are a dump (rule 3).
pub fn is_dump(params: &ParamTexts) -> bool {
    params.keys().any(|name| name == USER_LIQUIDITY || names::own(name) == "max_weight_limit")
}

/// Why an entry that [`settings`] has kept is no parameter, if a dump can have its name.
pub fn refusal(name: &str) -> Option<String> {
    (name == USER_LIQUIDITY).then(|| format!("`{name}` is always false, because users cannot add liquidity"))
}

/// The parameter and the value of an entry.
fn read(name: &str, text: &str) -> Option<(&'static Param, i128)> {
    let (own, text) = names::own_setting(name, text);
    let param = Param::by_name(own)?;
    Some((param, param.parse(text)?))
}

/// The entries that set something under `runtime` (rules 2 to 4).
pub fn settings(params: &ParamTexts, runtime: &Runtime) -> ParamTexts {
    let is_dump = is_dump(params);
    let is_idle = |name: &str, text: &str| {
        let Some((param, value)) = read(name, text) else {
            return name == USER_LIQUIDITY && values::boolean(text) == Ok(false);
        };
        let is_repeated = |own: &ParamText| name != param.name && param.parse(&own.0) == Some(value);
        let is_fixed = param.who == WhoMaySet::Constant || is_dump && !runtime.has(param.id);
        let is_derived = is_dump && param.id == ParamId::activity_cutoff && !param.allows(value);
        is_fixed && value == param.default || is_derived || params.get(param.name).is_some_and(is_repeated)
    };
    let mut kept = params.clone();
    kept.retain(|name, text| !is_idle(name, &text.0));
    if let Some(ParamText(text)) = kept.get_mut("alpha_sigmoid_steepness")
        && params.contains_key(USER_LIQUIDITY)
        && let Some(integer) = text.strip_suffix(".0")
    {
        *text = integer.to_owned();
    }
    kept
}

/// The note on an `activity_cutoff` that is not the cutoff which the subnet gets. `tempo` is the subnet's, if its
/// parameters do not decide it.
pub(super) fn remark_on_cutoff(params: &ParamTexts, tempo: Option<i128>) -> Option<String> {
    let value = |name: &str| Some(read(name, &params.get(name)?.0)?.1);
    let (cutoff, tempo) = (value("activity_cutoff")?, tempo.or(value("tempo")).filter(|tempo| *tempo > 0));
    let factor =
        value("activity_cutoff_factor").unwrap_or(SubnetParams::DEFAULT.activity_cutoff_factor.into());
    if tempo.is_some_and(|tempo| (factor.saturating_mul(tempo) / 1_000).max(1) == cutoff) {
        return None;
    }
    let needed = |tempo: i128| {
        let factor = cutoff.checked_mul(1_000)?.checked_add(tempo - 1)? / tempo;
        let is_allowed = is_dump(params) || Param::by_id(ParamId::activity_cutoff_factor)?.allows(factor);
        is_allowed.then(|| format!("; for this cutoff, write `activity_cutoff_factor = {factor}`"))
    };
    Some(format!(
        "activity_cutoff = {cutoff} has no effect. The SDK and btcli show the cutoff that activity_cutoff_factor \
         sets, in thousandths of a tempo{}",
        tempo.and_then(needed).unwrap_or_default()
    ))
}

/// Writes the rows of rule 1 as TOML, in the tables of parameters. Every line keeps its number. A file that is TOML
/// already stays as it is.
pub fn as_toml(text: &str) -> String {
    if text.parse::<toml::Table>().is_ok() {
        return text.to_owned();
    }
    let mut has_params = false;
    let line = |line: &str| {
        let content = line.trim();
        if let Some((header, _)) = content.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            has_params = matches!(header.rsplit('.').next().map(str::trim), Some("params" | "new_subnet"));
        }
        let row = if matches!(content, "{" | "}") { Some(String::new()) } else { row(content) };
        row.filter(|_| has_params).map_or_else(|| line.to_owned(), |row| row + "\n")
    };
    text.split_inclusive('\n').map(line).collect()
}

/// A row as TOML; `None` if the line is no row of a dump.
fn row(line: &str) -> Option<String> {
    const QUOTES: [char; 2] = ['"', '\''];
    let line = line.trim_start_matches(['{', '"', '\'']);
    let (name, rest) =
        line.split_at(line.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_')?);
    let rest = rest.trim_start_matches(QUOTES).trim_start();
    let value = match rest.strip_prefix(['=', ':']) {
        Some(assigned) => assigned.split('#').next()?.trim().trim_end_matches([',', '}']),
        // Two spaces begin the next column of a table. After one, a unit could follow.
        None => rest.split("  ").next()?,
    };
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_number = value.strip_prefix('-').unwrap_or(value).splitn(2, '.').all(is_digits);
    match value {
        _ if name.is_empty() => None,
        "true" | "True" | "false" | "False" => Some(format!("{name} = {}", value.to_ascii_lowercase())),
        _ if is_digits(value) && value.parse::<i64>().is_err() => Some(format!("{name} = \"{value}\"")),
        _ => is_number.then(|| format!("{name} = {value}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_rows_of_a_dump_change() {
        let table = [
            ("kappa = 32767", "kappa = 32767"),
            ("  \"kappa\": 32767,", "kappa = 32767"),
            ("{'transfers_enabled': False}", "transfers_enabled = false"),
            ("  min_burn   500000  = τ0.0005  the lowest price", "min_burn = 500000"),
            ("difficulty = 18446744073709551615 # all", "difficulty = \"18446744073709551615\""),
            ("alpha_sigmoid_steepness  -200.0", "alpha_sigmoid_steepness = -200.0"),
            ("}", ""),
            ("min_burn 1 TAO", "min_burn 1 TAO"),
            ("min_burn = \"1 TAO\"", "min_burn = \"1 TAO\""),
            ("# kappa 5", "# kappa 5"),
            ("HYPERPARAMETER  VALUE", "HYPERPARAMETER  VALUE"),
        ];
        for (line, expected) in table {
            let file = |line| format!("[[subnet]]\ntempo 5\n[subnet.params]\n{line}\n[[subnet]]\ntempo 5\n");
            assert_eq!(as_toml(&file(line)), file(expected));
        }
        let valid = "text = \"\"\"\n[subnet.params]\nkappa 5\n\"\"\"\n";
        assert_eq!(as_toml(valid), valid);
    }
}
