//! The key `env`: the variables that a network file sets for programs.
//!
//! A value is a [`Template`], which is stored as it is written. [`settings`] combines the tables that apply to one
//! program. Whoever starts that program then fills in what only a running network knows: its members' addresses, and
//! the variables that the program gets anyway.
//!
//! Rules:
//! 1. The nearest table wins: a program's own, then that of its subnet, then that of the file.
//! 2. `${NAME}` is the value that the program gets. Within `NAME`'s own value, it is the value that this one replaces.
//! 3. `${name.port}`, `.hotkey`, `.coldkey`, `.uid` and `.wallet_path` name a service or a neuron.
//! 4. If `NAME` is unset or empty, `${NAME:-default}` is the default, and `${NAME:?message}` an error, as in Compose.
//!    A default may name other things.
//! 5. `$${` is a literal `${`. Any other `$` is text, because no shell reads a value. [`Part::bare_names`] finds those
//!    that were probably meant as variables.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::{collections::BTreeMap, fmt, str::FromStr};

/// The maximum number of variables in one table.
const MAX_VARIABLES: usize = 256;

/// The maximum length of a value, with the values of the file that it names. Linux allows 128 KiB.
const MAX_VALUE_BYTES: usize = 64 << 10;

/// How deeply defaults may be nested, also through the variables that they name.
const MAX_NESTING: usize = 16;

/// Variables that only taonet itself reads, each with the key that has their effect.
const OF_TAONET: [(&str, &str); 2] =
    [("TAONET_MAX_SLEEP", "max_sleep"), ("TAONET_NEURON_TIMEOUT", "start_timeout")];

/// One table `env`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Env(BTreeMap<String, Template>);

/// The value of a variable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template {
    written: String,
    parts: Vec<Part>,
}

/// A piece of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// Plain text.
    Text(String),
    /// The variable with this name.
    Variable(String),
    /// A fact about a service or a neuron.
    Member(Reference),
    /// A variable that must not be unset or empty.
    Checked {
        /// The name of the variable.
        name: String,
        /// What it stands for: the variable itself, until [`settings`] puts in the file's value.
        value: Vec<Part>,
        /// What happens if that is unset or empty.
        otherwise: Otherwise,
    },
}

/// What happens if a variable is unset or empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Otherwise {
    /// `${NAME:-default}`.
    Default(Vec<Part>),
    /// `${NAME:?message}`. The message may be empty.
    Fail(String),
}

/// Such as `${api.port}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    /// The name of the service or the neuron.
    pub name: String,
    /// What is wanted of it.
    pub field: Field,
}

/// What a value can name of a service or a neuron.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Field {
    /// The `PORT` of a service, or the port of a miner's axon.
    Port,
    /// The address of a neuron's hotkey.
    Hotkey,
    /// The address of a neuron's coldkey.
    Coldkey,
    /// A neuron's UID.
    Uid,
    /// A neuron's `BT_WALLET_PATH`.
    WalletPath,
}

impl Field {
    pub(crate) const ALL: [Field; 5] =
        [Field::Port, Field::Hotkey, Field::Coldkey, Field::Uid, Field::WalletPath];

    fn name(self) -> &'static str {
        match self {
            Field::Port => "port",
            Field::Hotkey => "hotkey",
            Field::Coldkey => "coldkey",
            Field::Uid => "uid",
            Field::WalletPath => "wallet_path",
        }
    }
}

impl fmt::Display for Reference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "${{{}.{}}}", self.name, self.field.name())
    }
}

impl Env {
    /// Whether it sets nothing.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether it sets this variable.
    pub fn sets(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Sets a variable to plain text.
    pub fn set_text(&mut self, name: &str, text: &str) {
        let template = Template { written: text.replace("${", "$${"), parts: vec![Part::Text(text.into())] };
        self.0.insert(name.to_owned(), template);
    }

    /// Adds variables whose values are plain text, under the rules and limits of a file's table.
    ///
    /// # Errors
    /// A name is invalid, or the table would be too large.
    pub fn with_texts(mut self, variables: &[(String, String)]) -> Result<Env, String> {
        for (name, text) in variables {
            self.set_text(&Name::try_from(name.clone())?.0, text);
        }
        self.within_limit()
    }

    fn within_limit(self) -> Result<Env, String> {
        let count = self.0.len();
        if count > MAX_VARIABLES {
            return Err(format!("`env` has {count} variables, but the limit is {MAX_VARIABLES}"));
        }
        Ok(self)
    }

    /// Leaves a variable to the other tables.
    pub fn unset(&mut self, name: &str) {
        self.0.remove(name);
    }

    /// The pieces of all values and their defaults, each with the name of its variable.
    pub fn parts(&self) -> impl Iterator<Item = (&str, &Part)> {
        self.0
            .iter()
            .flat_map(|(name, value)| nested(&value.parts).into_iter().map(move |part| (name.as_str(), part)))
    }
}

/// These parts, and those of their defaults.
fn nested(parts: &[Part]) -> Vec<&Part> {
    let mut all = Vec::new();
    for part in parts {
        all.push(part);
        if let Part::Checked { otherwise: Otherwise::Default(default), .. } = part {
            all.extend(nested(default));
        }
    }
    all
}

/// Splits a text after the letters, digits and `_` with which it begins.
fn split_name(text: &str) -> (&str, &str) {
    text.split_at(text.find(|one: char| !one.is_ascii_alphanumeric() && one != '_').unwrap_or(text.len()))
}

/// Whether a shell passes a variable with this name on to its programs.
fn is_variable(name: &str) -> bool {
    split_name(name).1.is_empty() && name.bytes().next().is_some_and(|first| !first.is_ascii_digit())
}

impl FromStr for Template {
    type Err = String;

    fn from_str(written: &str) -> Result<Template, String> {
        if written.contains('\0') {
            return Err("a variable cannot contain the character U+0000".to_owned());
        }

        let mut rest = written;
        let parts = read_parts(&mut rest, 0)?;
        Ok(Template { written: written.to_owned(), parts })
    }
}

const UNCLOSED: &str = "`${` is not closed; add `}`, or write `$${` for the text `${`";

/// Reads a whole value. Within `depth` defaults, reads up to and including the `}` that ends the innermost.
fn read_parts(rest: &mut &str, depth: usize) -> Result<Vec<Part>, String> {
    if depth > MAX_NESTING {
        return Err(too_deep());
    }

    let mut parts = Vec::new();
    // The braces that the text of a default has opened, as in JSON.
    let mut open_braces = 0_usize;
    let mut text = String::new();
    loop {
        if let Some(after) = rest.strip_prefix("$${") {
            text += "${";
            open_braces += 1;
            *rest = after;
        } else if let Some(after) = rest.strip_prefix("${") {
            parts.push(Part::Text(std::mem::take(&mut text)));
            *rest = after;
            parts.push(Part::read(rest, depth)?);
        } else {
            let next = rest.chars().next();
            *rest = &rest[next.map_or(0, char::len_utf8)..];
            match next {
                None if depth > 0 => return Err(UNCLOSED.to_owned()),
                None => break,
                Some('}') if depth > 0 && open_braces == 0 => break,
                Some('}') => open_braces = open_braces.saturating_sub(1),
                Some('{') => open_braces += 1,
                Some(_) => {}
            }
            text.extend(next);
        }
    }

    parts.push(Part::Text(text));
    Ok(parts)
}

fn too_deep() -> String {
    format!("defaults can be nested at most {MAX_NESTING} deep")
}

impl Part {
    /// Reads what follows `${`, up to and including its `}`.
    fn read(rest: &mut &str, depth: usize) -> Result<Part, String> {
        let (name, after_name) = split_name(rest);
        let checked = |otherwise| Part::Checked {
            name: name.into(),
            value: vec![Part::Variable(name.into())],
            otherwise,
        };
        if let Some(default) = after_name.strip_prefix(":-").filter(|_| is_variable(name)) {
            *rest = default;
            return Ok(checked(Otherwise::Default(read_parts(rest, depth + 1)?)));
        }

        let (inside, after) = rest.split_once('}').ok_or(UNCLOSED)?;
        *rest = after;
        if is_variable(inside) {
            return Ok(Part::Variable(inside.to_owned()));
        }
        if let Some(message) = inside[name.len()..].strip_prefix(":?").filter(|_| is_variable(name)) {
            return Ok(checked(Otherwise::Fail(message.to_owned())));
        }

        let reference = inside.split_once('.').and_then(|(name, field)| {
            let field = Field::ALL.into_iter().find(|known| known.name() == field)?;
            Some(Reference { name: name.to_owned(), field })
        });
        reference.map(Part::Member).ok_or_else(|| {
            format!(
                "`${{{inside:.64}}}` is none of VARIABLE, VARIABLE:-default, VARIABLE:?, NAME.port, NAME.hotkey, \
                 NAME.coldkey, NAME.uid and NAME.wallet_path; no shell reads this value, and `$${{` is the text `${{`"
            )
        })
    }

    /// The names that this text writes as `$NAME`. `$$NAME` and `$_` are not among them.
    pub fn bare_names(&self) -> Vec<&str> {
        let Part::Text(text) = self else { return Vec::new() };
        let single = text.match_indices('$').filter(|(at, _)| !text[..*at].ends_with('$'));
        let names = single.map(|(at, _)| split_name(&text[at + 1..]).0);
        names.filter(|name| is_variable(name) && *name != "_").collect()
    }

    /// What it adds to the length of a value. A name counts as its own length.
    fn bytes(&self) -> usize {
        match self {
            Part::Text(text) | Part::Variable(text) => text.len().max(1),
            Part::Member(reference) => reference.name.len().max(1),
            Part::Checked { name, otherwise, .. } => {
                let message = if let Otherwise::Fail(message) = otherwise { message.len() } else { 0 };
                name.len() + message + self.inner().map(Part::bytes).sum::<usize>()
            }
        }
    }

    fn nesting(&self) -> usize {
        self.inner().map(|part| part.nesting() + 1).max().unwrap_or(0)
    }

    /// The parts that lie directly within this one.
    fn inner(&self) -> impl Iterator<Item = &Part> {
        let (value, default): (&[Part], &[Part]) = match self {
            Part::Checked { value, otherwise: Otherwise::Default(default), .. } => (value, default),
            Part::Checked { value, .. } => (value, &[]),
            _ => (&[], &[]),
        };
        value.iter().chain(default)
    }
}

impl Serialize for Template {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.written.serialize(to)
    }
}

impl<'de> Deserialize<'de> for Template {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Template, D::Error> {
        let written = match toml::Value::deserialize(from)? {
            toml::Value::String(text) => text,
            toml::Value::Integer(number) => number.to_string(),
            toml::Value::Boolean(flag) => flag.to_string(),
            // A float would lose its spelling: the version 3.10 would become 3.1.
            _ => return Err(de::Error::custom("the value of a variable is text; put it in quotes")),
        };
        written.parse().map_err(de::Error::custom)
    }
}

/// The name of a variable that a table may set.
#[derive(PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
struct Name(String);

impl TryFrom<String> for Name {
    type Error = String;

    fn try_from(name: String) -> Result<Name, String> {
        if let Some((_, key)) = OF_TAONET.iter().find(|(own, _)| *own == name) {
            return Err(format!("programs do not read {name}; use the key `{key}`"));
        }
        if !is_variable(&name) {
            let rule = "use letters, digits and _, and do not begin with a digit";
            return Err(format!(
                "invalid name of a variable `{:.64}`; {rule}",
                name.escape_debug().to_string()
            ));
        }
        Ok(Name(name))
    }
}

impl<'de> Deserialize<'de> for Env {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Env, D::Error> {
        let all = BTreeMap::<Name, Template>::deserialize(from)?;
        Env(all.into_iter().map(|(Name(name), value)| (name, value)).collect())
            .within_limit()
            .map_err(de::Error::custom)
    }
}

/// A variable that the file sets for one program. The variables among its parts are those that the file does not set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting<'e> {
    /// The name of the variable.
    pub name: &'e str,
    /// The index of the table that it comes from.
    pub table: usize,
    /// Its value.
    pub parts: Vec<Part>,
}

/// Why a variable has no value.
#[derive(Debug, PartialEq, Eq)]
pub struct Unresolved<'e> {
    /// The name of the variable.
    pub name: &'e str,
    /// The index of the table that has it.
    pub table: usize,
    /// What is wrong.
    pub sentence: String,
}

/// What these tables set for a program. The nearest table comes last.
///
/// # Errors
/// Values name each other in a circle, or one becomes too long.
pub fn settings<'e>(tables: &[&'e Env]) -> Result<Vec<Setting<'e>>, Unresolved<'e>> {
    let mut nearest = BTreeMap::new();
    for (index, table) in tables.iter().enumerate() {
        nearest.extend(table.0.keys().map(|name| (name.as_str(), index)));
    }

    let mut expansion = Expansion { tables, known: BTreeMap::new() };
    let setting = |(name, table)| Ok(Setting { name, table, parts: expansion.of(name, table)? });
    nearest.into_iter().map(setting).collect()
}

/// Replaces the names of the file's own variables by their values.
struct Expansion<'t, 'e> {
    tables: &'t [&'e Env],
    /// The values by name and table. One that is being expanded is `None`.
    known: BTreeMap<(&'e str, usize), Option<Vec<Part>>>,
}

impl<'e> Expansion<'_, 'e> {
    /// The value that a table gives to a variable.
    fn of(&mut self, name: &'e str, table: usize) -> Result<Vec<Part>, Unresolved<'e>> {
        if let Some(known) = self.known.get(&(name, table)) {
            let circle = || Unresolved { name, table, sentence: format!("{name} is defined through itself") };
            return known.clone().ok_or_else(circle);
        }
        self.known.insert((name, table), None);

        let env: &'e Env = self.tables[table];
        let parts = self.expanded(&env.0[name].parts, name, table)?;
        self.known.insert((name, table), Some(parts.clone()));
        Ok(parts)
    }

    /// Expands some parts of the value that `table` gives to `name`.
    fn expanded(
        &mut self,
        written: &'e [Part],
        name: &'e str,
        table: usize,
    ) -> Result<Vec<Part>, Unresolved<'e>> {
        let unresolved = |sentence| Unresolved { name, table, sentence };
        let mut parts = Vec::new();
        let mut bytes = 0;
        for part in written {
            let more = match part {
                Part::Variable(other) => {
                    let searched = if other == name { &self.tables[..table] } else { self.tables };
                    match searched.iter().rposition(|env| env.sets(other)) {
                        Some(found) => self.of(other, found)?,
                        None => vec![part.clone()],
                    }
                }
                Part::Checked { name: other, value, otherwise } => {
                    let otherwise = match otherwise {
                        Otherwise::Default(default) => {
                            Otherwise::Default(self.expanded(default, name, table)?)
                        }
                        Otherwise::Fail(_) => otherwise.clone(),
                    };
                    vec![Part::Checked {
                        name: other.clone(),
                        value: self.expanded(value, name, table)?,
                        otherwise,
                    }]
                }
                Part::Text(_) | Part::Member(_) => vec![part.clone()],
            };

            bytes += more.iter().map(Part::bytes).sum::<usize>();
            if bytes > MAX_VALUE_BYTES {
                return Err(unresolved(format!(
                    "{name} is longer than the limit of {MAX_VALUE_BYTES} bytes"
                )));
            }
            if more.iter().any(|part| part.nesting() > MAX_NESTING) {
                return Err(unresolved(too_deep()));
            }
            parts.extend(more);
        }
        Ok(parts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn show(parts: &[Part]) -> String {
        let one = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            Part::Variable(name) => format!("<{name}>"),
            Part::Member(reference) => format!("<{reference}>"),
            Part::Checked { value, otherwise: Otherwise::Default(default), .. } => {
                format!("({}|{})", show(value), show(default))
            }
            Part::Checked { value, otherwise: Otherwise::Fail(message), .. } => {
                format!("({}!{message})", show(value))
            }
        };
        parts.iter().map(one).collect()
    }

    /// The settings of these tables. What is left to fill in stands in angle brackets.
    fn shown(tables: &[&str]) -> Result<String, String> {
        let read = |text: &&str| toml::from_str::<Env>(text).map_err(|error| error.message().to_owned());
        let tables = tables.iter().map(read).collect::<Result<Vec<_>, _>>()?;
        let all = settings(&Vec::from_iter(&tables)).map_err(|unresolved| unresolved.sentence)?;
        let lines = all.iter().map(|one| format!("{}={}", one.name, show(&one.parts)));
        Ok(Vec::from_iter(lines).join(" "))
    }

    #[test]
    fn a_name_means_what_the_program_gets() {
        for (tables, expected) in [
            (&["A = 1\nB = true", "A = 'x'"][..], "A=x B=true"),
            (&["A = '$x $$ $${y} $$${z} }'"], "A=$x $$ ${y} $${z} }"),
            (&["P = 'a:${P}'", "", "P = 'b:${P}'"], "P=b:a:<P>"),
            (
                &["A = '${A:-x:${B:-${api.port}}}/${C:?say why}'"],
                "A=(<A>|x:(<B>|<${api.port}>))/(<C>!say why)",
            ),
            (&["A = '${B:-{é} $${y}}}'", "B = 'b'"], "A=(b|{é} ${y})} B=b"),
            (&["HOST = 'a'\nURL = '${HOST}:${api.port}'", "HOST = 'b'"], "HOST=b URL=b:<${api.port}>"),
        ] {
            assert_eq!(shown(tables).as_deref(), Ok(expected));
        }
    }

    #[test]
    fn only_a_single_dollar_begins_a_bare_name() {
        let text = Part::Text("$A/$B_2$C pa$$WORD $_ $1 $ $é $".into());
        assert_eq!(text.bare_names(), ["A", "B_2", "C"]);
    }

    #[test]
    fn a_wrong_value_says_what_is_wrong() {
        let doubling = String::from_iter((0..60).map(|at| format!("A{at} = '${{A{0}}}${{A{0}}}'\n", at + 1)));
        for (table, says) in [
            ("A = '${B'", "is not closed"),
            ("A = '${B:-${C}'", "is not closed"),
            ("A = '${B:+x}'", "no shell reads"),
            (&format!("A = '{}'", "${B:-".repeat(10_000)), "nested at most"),
            (
                &String::from_iter((0..20).map(|at| format!("A{at} = '${{A{}:-}}'\n", at + 1))),
                "nested at most",
            ),
            ("A = '${api.url}'", "NAME.port"),
            ("A = 3.10", "in quotes"),
            ("a-b = 'x'", "invalid name"),
            ("TAONET_MAX_SLEEP = '1s'", "`max_sleep`"),
            ("A = '${B}'\nB = '${A}'", "A is defined through itself"),
            (&doubling, "longer than the limit"),
        ] {
            let error = shown(&[table]).expect_err(table);
            assert!(error.contains(says), "{error}");
        }
    }
}
