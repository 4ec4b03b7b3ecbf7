//! Finds the place in a file to which an error belongs.

use super::{HarnessError, NetworkSpec, Table, lints::number, position};
use crate::harness::keys::cold;
use taonet_chain::{Error, ledger::accounts::EXISTENTIAL_DEPOSIT};
use taonet_subnets::amount::{MAX_SUPPLY, Tao};

/// An invalid part of a file, and what is wrong with it.
pub(super) struct Invalid(pub(super) At, pub(super) String);

/// A place in a file. A path joins keys and indices (from 0) with dots, such as `subnet.0.miners.1.policy`.
pub(super) enum At {
    Value(String),
    Key(String),
    /// A byte offset within the string that is the value at this path.
    Byte(String, usize),
    /// The last place at which this name occurs in quotes.
    Name(String),
}

pub(super) type Valid<T = ()> = Result<T, Invalid>;

pub(super) fn invalid<T>(path: impl Into<String>, sentence: impl Into<String>) -> Valid<T> {
    Err(Invalid(At::Value(path.into()), sentence.into()))
}

/// Converts the place of an error to a line and a column of `text`.
pub(super) fn located<T>(text: &str, result: Valid<T>) -> Result<T, HarnessError> {
    result.map_err(|Invalid(at, sentence)| {
        let byte = match at {
            At::Value(path) => position(text, &as_written(text, &path).unwrap_or(path)).1,
            At::Key(path) => position(text, &path).0,
            // If the string has an escape sequence before the error, the reported column is too small. This case is
            // rare, so it is not handled.
            At::Byte(path, byte) => position(text, &path).1 + 1 + byte,
            At::Name(name) => {
                let find = |name: &str| {
                    let places = |quote| Vec::from_iter(text.match_indices(&format!("{quote}{name}{quote}")));
                    // An assertion may quote the name too, so the value of a key comes first.
                    let all = ['"', '\''].into_iter().flat_map(places).map(|(byte, _)| byte);
                    all.max_by_key(|byte| (text[..*byte].trim_end().ends_with('='), *byte))
                };
                // An entry with a count adds a number to its name.
                find(&name).or_else(|| find(name.rsplit_once('-')?.0)).unwrap_or(0)
            }
        };
        HarnessError::at(text, byte, sentence)
    })
}

/// The path in the file for a path that has the index of a neuron. An entry with a `count` stands for several neurons.
fn as_written(text: &str, path: &str) -> Option<String> {
    let ["subnet", subnet, role, neuron, key] = path.split('.').collect::<Vec<_>>()[..] else { return None };
    let (file, neuron, mut end) = (text.parse::<Table>().ok()?, neuron.parse::<usize>().ok()?, 0);
    let entries = file.get("subnet")?.get(subnet.parse::<usize>().ok()?)?.get(role)?.as_array()?;
    let entry = entries.iter().position(|entry| {
        end += number(entry.get("count")).unwrap_or(1);
        neuron < end
    })?;
    Some(format!("subnet.{subnet}.{role}.{entry}.{key}"))
}

/// The place of an error of [`NetworkSpec::genesis`].
pub(super) fn of_genesis_error(setup: &NetworkSpec, error: &HarnessError) -> Invalid {
    let path = match error {
        HarnessError::Name(name) | HarnessError::Twice(name) => {
            return Invalid(At::Name(name.clone()), error.to_string());
        }
        HarnessError::Number { subnet, .. } => setup.subnet(subnet).map(|index| format!("subnet.{index}")),
        HarnessError::Genesis(Error::Genesis { field, sentence, remedy, .. }) => {
            if let Some(index) = invalid_balance(setup, field) {
                let sentence = format!("account `{}`: {sentence}. {remedy}", setup.accounts[index].name);
                return Invalid(At::Value(format!("account.{index}.balance")), sentence);
            }
            path_of_field(setup, field)
        }
        _ => None,
    };
    Invalid(At::Value(path.unwrap_or_else(|| "subnet".to_owned())), error.to_string())
}

/// The account of the file that is to blame for an error in this field of the genesis, which sorts accounts by key.
fn invalid_balance(setup: &NetworkSpec, field: &str) -> Option<usize> {
    let genesis = setup.unchecked_genesis().ok()?;
    let units = |amount: Tao| u128::from(amount.units());
    let mut total: u128 = genesis.accounts.iter().map(|one| units(one.balance)).sum();
    if field.ends_with(".tao") && setup.subnets.is_empty() {
        // The pools are the preset's.
        total += genesis.subnets.iter().map(|one| units(one.tao)).sum::<u128>();
    } else {
        let (index, _) = field.strip_prefix("accounts[")?.split_once(']')?;
        let failed = genesis.accounts.get(index.parse::<usize>().ok()?)?;
        if failed.balance < EXISTENTIAL_DEPOSIT {
            return setup.accounts.iter().position(|one| cold(&one.name) == Ok(failed.account));
        }
    }
    // The first account with which the total exceeds the supply.
    setup.accounts.iter().rposition(|one| {
        total = total.saturating_sub(units(one.balance));
        total <= MAX_SUPPLY.into()
    })
}

/// The path in a file from which a field of the genesis comes.
fn path_of_field(setup: &NetworkSpec, field: &str) -> Option<String> {
    let steps: Vec<&str> = field.split(['.', '[', ']']).filter(|step| !step.is_empty()).collect();
    match steps[..] {
        ["subnets", index, ref rest @ ..] => {
            let lacks_alpha =
                rest == ["tao"] && setup.subnets.get(index.parse::<usize>().ok()?)?.alpha.is_zero();
            Some(format!("subnet.{index}.{}", if lacks_alpha { "alpha".to_owned() } else { rest.join(".") }))
        }
        ["root", "stakes", index, ..] => {
            let mut paths = setup.subnets.iter().enumerate().flat_map(|(subnet, one)| {
                let on_root = one.validators.iter().enumerate().filter(|(_, one)| !one.root.is_zero());
                on_root.map(move |(at, _)| format!("subnet.{subnet}.validators.{at}.root"))
            });
            paths.nth(index.parse().ok()?)
        }
        ["accounts", ..] => None,
        _ => Some(format!("network.{field}")),
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::read_setup;

    #[test]
    fn an_error_has_the_line_of_its_cause() {
        let accounts = |balances: [&str; 3]| {
            let [a, b, c] = balances.map(|balance| format!("balance = {balance}\n"));
            format!("[[account]]\nname = 'a'\n{a}[[account]]\nname = 'b'\n{b}[[account]]\nname = 'c'\n{c}")
        };
        let subnet = |rest: &str| format!("[[subnet]]\nname = 's'\n{rest}");
        let after_three = |role: &str, entry: &str| {
            subnet(&format!(
                "{role} = [\n{{ name = 'a', stake = 1, count = 3 }},\n{{ stake = 1, {entry} }}, # here\n]"
            ))
        };
        let table = [
            (accounts(["1", "21000000 # here", "1"]), "account `b`: the issuance would exceed"),
            (accounts(["9000000", "9000000", "9000000 # here"]), "account `c`: the issuance would exceed"),
            (accounts(["1", "'0.0000001' # here", "1"]), "below the existential deposit"),
            (subnet("tao = 21000000 # here"), "would exceed"),
            (subnet("tao = 5\nalpha = 0 # here"), "an empty pool"),
            (subnet("params.max_allowed_uids = 300 # here"), "Null consensus"),
            (after_three("validators", "name = 'b', root = 21000000"), "would exceed"),
            (after_three("miners", "name = 'b', policy = 'swep'"), "swep"),
            (after_three("miners", "name = 'a', count = 2"), "used twice"),
            (after_three("miners", "name = 'b c'"), "invalid name"),
            ("[network.new_subnet]\nmax_allowed_uids = 300 # here".to_owned(), "Null consensus"),
            ("[network.params]\nsubstrate_hashes = 7 # here".to_owned(), "substrate_hashes"),
        ];
        for (text, says) in table {
            let (line, _, sentence) = read_setup(&text).expect_err(&text).in_file();
            let is_there = text.lines().nth(line - 1).is_some_and(|line| line.ends_with("# here"));
            assert!(is_there && sentence.contains(says), "{text}\nline {line}: {sentence}");
        }
    }
}
