//! Makes TOML of a dump that is pasted into a table of parameters, such as `[subnet.params]`.
//!
//! Rules:
//! 1. *Entries* are `kappa=32767` or `"kappa": 32767`, as Python and JSON print them. A line may have many, between
//!    commas and brackets. The JSON of `btcli` 9 has a parameter's name under `hyperparameter`, and then its `value`.
//! 2. A *row* of a printed table is `kappa  32767  ≈ 0.5`. Only its first two columns count.
//! 3. A value may be `True`, `False`, or an integer that is too large for TOML. In a dump, `None` sets nothing.
//! 4. A dump's printed table loses its headings, its footer, and the lines that only continue a later column.
//! 5. Every other line stays as it is, so that the TOML reader reports it. No line gets another number.

use super::is_only_in_dumps;
use crate::{
    params::{Param, names},
    text::places::SAME_LINE,
};

const QUOTES: [char; 2] = ['"', '\''];

/// The file with its dumps as TOML. A file that is TOML already stays as it is.
pub fn as_toml(text: &str) -> String {
    if text.parse::<toml::Table>().is_ok() {
        return text.to_owned();
    }
    let (mut toml, mut lines) = (String::new(), text.split_inclusive('\n').peekable());
    while let Some(line) = lines.next() {
        toml += line;
        if matches!(table_named_by(line), Some("params" | "new_subnet")) {
            let body = std::iter::from_fn(|| lines.next_if(|line| table_named_by(line).is_none()));
            toml += &parameters(&body.collect::<Vec<_>>());
        }
    }
    toml
}

/// The last key of the line, if it is a header such as `[subnet.params]`.
fn table_named_by(line: &str) -> Option<&str> {
    let (header, _) = line.trim().strip_prefix('[')?.split_once(']')?;
    header.rsplit('.').next().map(str::trim).filter(|_| !header.contains('{'))
}

/// The lines below the header of a table of parameters, as TOML.
fn parameters(lines: &[&str]) -> String {
    let is_dump = lines.iter().flat_map(|line| line.split(ends_a_name)).any(is_only_in_dumps);
    let is_list = is_dump && lines.iter().any(|line| line.contains("\"hyperparameter\""));
    let mut reader = Entries { is_dump, is_list, named: None };
    let mut toml = String::new();
    for (line, is_frame) in lines.iter().zip(frame(lines)) {
        let entries = match line.parse::<toml::Table>() {
            Ok(_) => None,
            Err(_) if is_frame => Some(Vec::new()),
            Err(_) => row(line).or_else(|| reader.read(line)),
        };
        toml += &entries.map_or_else(|| (*line).to_owned(), |entries| entries.join(SAME_LINE) + "\n");
    }
    toml
}

fn ends_a_name(letter: char) -> bool {
    !letter.is_ascii_alphanumeric() && letter != '_'
}

/// An entry as TOML; `None` if it has no name, or a value that no dump has (rule 3).
fn entry(name: &str, value: &str) -> Option<String> {
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_number = value.strip_prefix('-').unwrap_or(value).splitn(2, '.').all(is_digits);
    match value {
        _ if name.is_empty() || name.contains(ends_a_name) => None,
        "true" | "True" | "false" | "False" => Some(format!("{name} = {}", value.to_ascii_lowercase())),
        _ if is_digits(value) && value.parse::<i64>().is_err() => Some(format!("{name} = \"{value}\"")),
        _ => (is_number || value.starts_with(QUOTES)).then(|| format!("{name} = {value}")),
    }
}

/// Reads the lines of rule 1.
struct Entries<'a> {
    is_dump: bool,
    /// Whether the lines are the JSON of `btcli` 9.
    is_list: bool,
    /// Its last `hyperparameter`.
    named: Option<&'a str>,
}

impl<'a> Entries<'a> {
    /// The entries of a line as TOML; `None` if it has anything else.
    fn read(&mut self, line: &'a str) -> Option<Vec<String>> {
        let mut entries = Vec::new();
        for part in parts(line.trim().trim_start_matches("SubnetHyperparameters"))? {
            let (key, value) = part.split_once(['=', ':'])?;
            let (name, value) = (key.trim().trim_matches(QUOTES), value.trim());
            let is_listed = self.is_list && key.starts_with('"');
            match name {
                _ if self.is_dump && matches!(value, "None" | "null") => {}
                "hyperparameter" if is_listed => self.named = Some(value.trim_matches('"')),
                "value" if is_listed => entries.push(entry(self.named.take()?, value)?),
                _ if is_listed => {}
                _ => entries.push(entry(name, value)?),
            }
        }
        Some(entries)
    }
}

/// What stands between the commas and brackets of a line, before a comment. `None` if a quote is not closed.
fn parts(line: &str) -> Option<Vec<&str>> {
    let (mut parts, mut start, mut end, mut quote) = (Vec::new(), 0, line.len(), None);
    let mut letters = line.char_indices();
    while let Some((at, letter)) = letters.next() {
        match (quote, letter) {
            (Some(_), '\\') => _ = letters.next(),
            (Some(open), _) if open == letter => quote = None,
            (None, '"' | '\'') => quote = Some(letter),
            (None, '#') => {
                end = at;
                break;
            }
            (None, ',' | '{' | '}' | '[' | ']' | '(' | ')') => {
                parts.push(line[start..at].trim());
                start = at + 1;
            }
            _ => {}
        }
    }
    parts.push(line[start..end].trim());
    parts.retain(|part| !part.is_empty());
    quote.is_none().then_some(parts)
}

/// The first word of a line, and the rest without the spaces around it.
fn first_word(line: &str) -> (&str, &str) {
    let (word, rest) = line.trim().split_once([' ', '\t']).unwrap_or((line.trim(), ""));
    (word, rest.trim_start())
}

/// The entry of a row (rule 2). Two spaces or a tab end its value. After one space, a unit could follow.
fn row(line: &str) -> Option<Vec<String>> {
    let (name, rest) = first_word(line);
    let value = rest.split('\t').next()?.split("  ").next().filter(|value| !value.starts_with(QUOTES))?;
    Some(vec![entry(name.trim_end_matches(':'), value)?])
}

/// For each line, whether rule 4 drops it.
fn frame(lines: &[&str]) -> Vec<bool> {
    // A narrow terminal cuts names short. Such a row stays, and gets an error.
    let is_cut = |line: &str| first_word(line).0.ends_with('…');
    let shows_a_dump =
        |line: &str| is_cut(line) || row(line).is_some() && is_only_in_dumps(first_word(line).0);
    let second_column = |line: &&str| line.trim_end().len() - first_word(line).1.len();
    let Some(column) = lines.iter().filter(|line| shows_a_dump(line)).map(second_column).min() else {
        return vec![false; lines.len()];
    };
    let continues = |line: &str| line.len() - line.trim_start().len() >= column;
    let is_row = |line: &&str| !continues(line) && (is_cut(line) || row(line).is_some());
    let rows = lines.iter().position(is_row).unwrap_or(0)..=lines.iter().rposition(is_row).unwrap_or(0);
    let is_frame = |(at, line): (usize, &&str)| continues(line) || !rows.contains(&at) && !is_meant(line);
    lines.iter().enumerate().map(is_frame).collect()
}

/// Whether a line above or below a printed table may be meant to set something.
fn is_meant(line: &str) -> bool {
    let (word, rest) = first_word(line);
    let name = word.trim_end_matches(':').trim_matches(QUOTES).to_ascii_lowercase();
    let is_name =
        name.contains('_') && !name.contains(ends_a_name) || Param::by_name(names::own(&name)).is_some();
    is_name || word.contains('=') || rest.starts_with('=') || word.starts_with(['[', '{'])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::{
        pasted,
        places::{line_at, line_of},
    };

    fn file(parameters: &str) -> String {
        format!("[[subnet]]\n[subnet.params]\n{parameters}\n[[subnet]]\ntempo = 5\n")
    }

    /// The parameters that a file with these lines has. For a file that is no TOML, the line of its first error.
    fn read(parameters: &str) -> Result<String, String> {
        let (before, after) = (file(parameters), as_toml(&file(parameters)));
        assert_eq!(as_toml(&format!("{after}no TOML\n")), format!("{after}no TOML\n"), "a second pass");
        let table = after.parse::<toml::Table>().map_err(|error| {
            before.lines().nth(line_at(&after, error.span().unwrap().start) - 1).unwrap().trim().to_owned()
        })?;
        assert_eq!(line_of(&after, "subnet.1.tempo"), Some(before.lines().count()));
        let entries = table["subnet"][0]["params"].as_table().unwrap().iter();
        Ok(entries.map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn entries_and_rows_become_toml() {
        let table = [
            ("{\n  \"kappa\": 32767,\n  \"rho\": 10\n}", "kappa=32767 rho=10"),
            ("{'kappa': 5, 'transfers_enabled': False}", "kappa=5 transfers_enabled=false"),
            ("{\"recycle_or_burn\":\"Burn\",\"rho\":10}", "recycle_or_burn=\"Burn\" rho=10"),
            ("SubnetHyperparameters(rho=None, max_weight_limit=65535)", "max_weight_limit=65535"),
            ("  min_burn   500000  = τ0.0005  the lowest price", "min_burn=500000"),
            ("kappa\t5\tthe majority\r\nmin_burn = \"1 TAO\" # typed", "kappa=5 min_burn=\"1 TAO\""),
            ("difficulty = 18446744073709551615 # all", "difficulty=\"18446744073709551615\""),
            ("# kappa 5\nalpha_sigmoid_steepness  -200.0", "alpha_sigmoid_steepness=-200.0"),
        ];
        for (lines, expected) in table {
            assert_eq!(read(lines).as_deref(), Ok(expected), "{lines}");
        }
        let valid = "text = \"\"\"\n[subnet.params]\nkappa 5\n\"\"\"\n";
        assert_eq!(as_toml(valid), valid);
        assert_eq!(as_toml("[[subnet]]\ntempo 5\n"), "[[subnet]]\ntempo 5\n");
    }

    #[test]
    fn the_list_of_btcli_9_loads_from_one_line_or_from_many() {
        let list = r#"[{"hyperparameter": "kappa", "value": 5, "description": "A \"share\", [0, 1]; it's #1"},
            {"hyperparameter": "max_weights_limit", "value": 65535, "normalized_value": {"tao": 7e-09}}]"#;
        for lines in [list.to_owned(), list.replace('\n', ""), list.replace(", \"", ",\n\"")] {
            assert_eq!(read(&lines).as_deref(), Ok("kappa=5 max_weights_limit=65535"), "{lines}");
        }
    }

    const TABLE: &str = "
            Subnet Hyperparameters
        NETUID: 1 (tour) - Network: local
 HYPERPARAMETER      VALUE   DESCRIPTION
 ─────────────────────────────────────────────
   kappa             32767   The majority, by
                             tempo  1000
                             = factor × tempo
   max_weights_limit 65535   The cap on a
                             weight
 ─────────────────────────────────────────────

Tip: Use btcli sudo set --param <name>
  see: the manual";

    #[test]
    fn a_printed_table_loads_whole_and_beside_typed_lines() {
        assert_eq!(read(TABLE).as_deref(), Ok("kappa=32767 max_weights_limit=65535"));
        let beside = format!("rho = 5\n{TABLE}\ntempo=0x10");
        assert_eq!(read(&beside).as_deref(), Ok("kappa=32767 max_weights_limit=65535 rho=5 tempo=16"));
    }

    #[test]
    fn a_line_that_may_set_something_is_never_dropped() {
        for slip in
            ["min_burn 1 TAO", "Tempo: fast", "new_mode  Fast", "kapa = one", "[subnet", "tempo = 1,000"]
        {
            for lines in [slip.to_owned(), format!("{slip}\n{TABLE}"), format!("{TABLE}\n{slip}")] {
                assert_eq!(read(&lines), Err(slip.to_owned()), "{lines}");
            }
        }
        assert_eq!(read(&TABLE.replace("   max_", "   mode  fast\n   max_")), Err("mode  fast".to_owned()));
        assert_eq!(read("kappa  5\nsome words"), Err("some words".to_owned()));
        assert_eq!(read("{'kappa': 5, 'rho': 6}\nsome words"), Err("some words".to_owned()));
        assert_eq!(read("kappa = None"), Err("kappa = None".to_owned()));
    }

    #[test]
    fn a_row_that_is_cut_short_is_named_as_such() {
        for (whole, cut) in [("max_weights_limit", "max_weig…"), ("32767", "32…")] {
            let toml = as_toml(&file(&TABLE.replace(whole, cut)));
            let at = toml.parse::<toml::Table>().unwrap_err().span().unwrap().start;
            assert!(pasted(&toml, at).unwrap().contains("wider terminal"), "{toml}");
        }
    }
}
