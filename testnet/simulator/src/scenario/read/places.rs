//! Finds the place in a file to which an error belongs.
//!
//! The checks in `read.rs` return an `Invalid` with a path, and `located` turns that into a line and a column.
//! `places::of` from the chain crate finds a path in the text. If the file lacks the key, it gives the place of the
//! table that would hold it.
//!
//! Two kinds of errors have no path in the file, so it is worked out here. `of_action_error` searches an action for the
//! name or value that causes the error. `of_genesis_error` maps a field of the genesis, such as
//! `subnets[0].neurons[3]`, back to the file. That mapping mirrors how `NetworkSpec::unchecked_genesis` orders subnets,
//! root stakes and accounts, and must change with it.

use super::{Document, HarnessError, Names, NetworkSpec, Value, lints::number};
use crate::network_file::{Refusal, SubnetSpec, keys::set_param};
use taonet_chain::{GenesisError, ledger::accounts::EXISTENTIAL_DEPOSIT, text::places};
use taonet_subnets::amount::{MAX_SUPPLY, Tao};

/// An invalid part of a file, and what is wrong with it.
pub(super) struct Invalid(pub(super) At, pub(super) String);

/// A place in a file. A path joins keys and indices (from 0) with dots, such as `subnet.0.miners.1.policy`.
pub(super) enum At {
    Value(String),
    Key(String),
    /// A byte offset within the string that is the value at this path.
    Byte(String, usize),
}

pub(super) type Valid<T = ()> = Result<T, Invalid>;

pub(super) fn invalid<T>(path: impl Into<String>, sentence: impl Into<String>) -> Valid<T> {
    Err(Invalid(At::Value(path.into()), sentence.into()))
}

/// Converts the place of an error to a line and a column of `file`.
pub(super) fn located<T>(file: &Document, result: Valid<T>) -> Result<T, HarnessError> {
    result.map_err(|invalid| error(file, invalid))
}

/// Like [`located`], for one error.
pub(super) fn error(file: &Document, Invalid(at, sentence): Invalid) -> HarnessError {
    let text = file.text();
    let byte = match at {
        At::Value(path) => places::of(text, &as_written(file, &path).unwrap_or(path)).value,
        At::Key(path) => places::of(text, &path).key,
        // If the string has an escape sequence before the error, the reported column is too small. This case is
        // rare, so it is not handled.
        At::Byte(path, byte) => after_quotes(text, places::of(text, &path).value) + byte,
    };
    HarnessError::at(text, byte, sentence)
}

/// The offset of the first character of the string whose quotes begin at `start`.
fn after_quotes(text: &str, start: usize) -> usize {
    let string = text.get(start..).unwrap_or_default();
    let Some(rest) = string.strip_prefix("\"\"\"").or(string.strip_prefix("'''")) else { return start + 1 };
    // TOML skips a line end after three quotes.
    text.len() - rest.strip_prefix("\r\n").or(rest.strip_prefix('\n')).unwrap_or(rest).len()
}

/// The path in the file for a path that has the index of a neuron. An entry with a `count` stands for several neurons.
fn as_written(file: &Document, path: &str) -> Option<String> {
    let ["subnet", subnet, role, neuron, key] = path.splitn(5, '.').collect::<Vec<_>>()[..] else {
        return None;
    };
    let neuron = neuron.parse::<usize>().ok()?;
    let entries = file.values().get("subnet")?.get(subnet.parse::<usize>().ok()?)?.get(role)?.as_array()?;

    let mut end = 0;
    for (index, entry) in entries.iter().enumerate() {
        end += number(entry.get("count")).unwrap_or(1);
        if neuron < end {
            return Some(format!("subnet.{subnet}.{role}.{index}.{key}"));
        }
    }
    None
}

/// The place of an error in the action with this index: the key or the value that causes the same error by itself.
pub(super) fn of_action_error(file: &Document, index: usize, names: &Names<'_>, error: String) -> Invalid {
    // The error does not say where it comes from. So check each name and each parameter on its own.
    let is_cause = |value: &Value| {
        let errors = match (value, value.get("name").and_then(Value::as_str), value.get("value")) {
            (Value::String(name), ..) => vec![names.node(name), names.subnet(name), names.participant(name)],
            (_, Some(name), Some(value)) => {
                let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                vec![set_param(None, name, &value).map(drop).map_err(|error| error.to_string())]
            }
            _ => Vec::new(),
        };
        errors.iter().any(|result| result.as_ref().err() == Some(&error))
    };

    let path = format!("at.{index}.do");
    let action = file.values().get("at").and_then(|all| all.get(index)?.get("do"));
    Invalid(action.and_then(|action| find(action, &path, &is_cause)).unwrap_or(At::Value(path)), error)
}

/// The first wanted key or value within the value at `path`.
fn find(value: &Value, path: &str, is_wanted: &dyn Fn(&Value) -> bool) -> Option<At> {
    match value {
        _ if is_wanted(value) => Some(At::Value(path.to_owned())),
        Value::Array(items) => {
            items.iter().enumerate().find_map(|(at, item)| find(item, &format!("{path}.{at}"), is_wanted))
        }
        Value::Table(table) => table.iter().find_map(|(key, item)| {
            let path = format!("{path}.{key}");
            if is_wanted(&key.as_str().into()) { Some(At::Key(path)) } else { find(item, &path, is_wanted) }
        }),
        _ => None,
    }
}

/// The place of an error of [`NetworkSpec::genesis`].
pub(super) fn of_genesis_error(setup: &NetworkSpec, Refusal { error, key }: &Refusal) -> Invalid {
    let path = match &**error {
        HarnessError::Name(name) | HarnessError::Address(name) => first_use(setup, name),
        HarnessError::Twice(name) => second_definition(setup, name),
        HarnessError::Number { subnet, .. } => {
            setup.subnet(subnet).map(|index| format!("subnet.{index}.{key}"))
        }
        HarnessError::Genesis(GenesisError { field, sentence, remedy, .. }) => {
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

/// The path of the first key that has this participant as its value.
fn first_use(setup: &NetworkSpec, wanted: &str) -> Option<String> {
    let is_named = setup.named_accounts().any(|account| account.name == wanted);
    if is_named && let Some(at) = setup.accounts.iter().position(|account| account.name == wanted) {
        return Some(format!("account.{at}.name"));
    }

    for (index, subnet) in setup.subnets.iter().enumerate() {
        for (name, coldkey, path) in subnet.entries() {
            if name == wanted {
                return Some(format!("subnet.{index}.{path}.name"));
            }
            if coldkey == Some(wanted) {
                return Some(format!("subnet.{index}.{path}.coldkey"));
            }
        }
        if subnet.owner == wanted {
            return Some(format!("subnet.{index}.owner"));
        }
    }
    None
}

/// The path of the second subnet, neuron of one subnet, or account that has this name.
fn second_definition(setup: &NetworkSpec, wanted: &str) -> Option<String> {
    let subnets = || setup.subnets.iter().enumerate();
    let of_subnet =
        subnets().filter(|(_, subnet)| subnet.name == wanted).nth(1).map(|(at, _)| format!("subnet.{at}"));
    let of_neuron = subnets().find_map(|(at, subnet)| {
        let (.., path) = subnet.entries().filter(|(name, ..)| *name == wanted).nth(1)?;
        Some(format!("subnet.{at}.{path}"))
    });
    let account = setup.accounts.iter().enumerate().filter(|(_, account)| account.name == wanted).nth(1);

    Some(of_subnet.or(of_neuron).or(account.map(|(at, _)| format!("account.{at}")))? + ".name")
}

/// The path of the key that is to blame if the genesis refuses the neuron with this UID.
fn path_of_neuron(setup: &NetworkSpec, index: usize, uid: usize) -> Option<String> {
    let subnet = setup.subnets.get(index)?;
    let name = subnet.neuron_from(uid)?;

    // Either an earlier subnet gives the neuron another owner, or its UID is too high: because it has chosen that
    // UID, or because there are too many neurons.
    let owner = |subnet: &SubnetSpec| {
        subnet
            .entries()
            .find(|(other, ..)| *other == name)
            .map(|(_, owner, _)| owner.unwrap_or(name).to_owned())
    };
    let first_owner = setup.subnets.iter().find_map(owner);
    let key = match subnet.chosen_uid(name) {
        _ if first_owner != owner(subnet) => "coldkey",
        Some(_) => "uid",
        None => "count",
    };
    Some(format!("subnet.{index}.{}", subnet.key_of(name, key)))
}

/// The account of the file that is to blame for an error in this field of the genesis, which sorts accounts by key.
fn invalid_balance(setup: &NetworkSpec, field: &str) -> Option<usize> {
    let genesis = setup.unchecked_genesis().ok()?;

    let units = |amount: Tao| u128::from(amount.units());
    let mut total: u128 = genesis.accounts.iter().map(|account| units(account.balance)).sum();
    if field.ends_with(".tao") && setup.subnets.is_empty() {
        // The pools are the preset's.
        total += genesis.subnets.iter().map(|subnet| units(subnet.tao)).sum::<u128>();
    } else {
        let (index, _) = field.strip_prefix("accounts[")?.split_once(']')?;
        let failed = genesis.accounts.get(index.parse::<usize>().ok()?)?;
        if failed.balance < EXISTENTIAL_DEPOSIT {
            return setup.accounts.iter().position(|account| setup.account_of(account) == Ok(failed.account));
        }
    }

    // The total is too large. Take accounts away from the end until it fits: the last one taken is to blame.
    for (index, account) in setup.accounts.iter().enumerate().rev() {
        total = total.saturating_sub(units(account.balance));
        if total <= MAX_SUPPLY.into() {
            return Some(index);
        }
    }
    None
}

/// The path in a file from which a field of the genesis comes.
fn path_of_field(setup: &NetworkSpec, field: &str) -> Option<String> {
    let steps: Vec<&str> = field.split(['.', '[', ']']).filter(|step| !step.is_empty()).collect();
    match steps[..] {
        ["subnets", index, "neurons", uid] => path_of_neuron(setup, index.parse().ok()?, uid.parse().ok()?),
        ["subnets", index, ref rest @ ..] => {
            let lacks_alpha =
                rest == ["tao"] && setup.subnets.get(index.parse::<usize>().ok()?)?.reserves().1.is_zero();
            Some(format!("subnet.{index}.{}", if lacks_alpha { "alpha".to_owned() } else { rest.join(".") }))
        }
        ["root", "stakes", index, ..] => {
            // The genesis has one root stake for each validator that has any, in the order of the file.
            let mut paths = setup.subnets.iter().enumerate().flat_map(|(subnet_index, subnet)| {
                let on_root =
                    subnet.validators.iter().enumerate().filter(|(_, validator)| !validator.root.is_zero());
                on_root.map(move |(at, _)| format!("subnet.{subnet_index}.validators.{at}.root"))
            });
            paths.nth(index.parse().ok()?)
        }
        ["accounts", ..] => None,
        _ => Some(format!("network.{field}")),
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::{read, read_setup};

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

    /// Asserts that the error of a scenario is short, and in the line that ends with `# here`.
    fn assert_is_here(rest: &str) {
        let text = format!("schema = 1\nname = 'a'\ntime.until.blocks = 5\n[[subnet]]\nname = 's'\n{rest}");
        let (line, _, sentence) = read(&text).expect_err(rest).in_file();
        let is_there = text.lines().nth(line - 1).is_some_and(|line| line.ends_with("# here"));
        assert!(is_there && sentence.len() < 600, "{rest}\nline {line}: {sentence}");
    }

    #[test]
    fn an_error_of_a_subnet_has_the_line_of_its_key() {
        let table = [
            "market = { share = '80%' } # here",
            "[subnet.market]\nshare = '1%'\nprice = 7 # here",
            "[subnet.market]\nshare = '1%'\nminers_sell = 'x' # here",
            "tao = 5 # here\nmarket.tao = 5",
            "market.share = '1%'\nmarket.tao = 9000000 # here",
            "market.share = '1%'\nmarket.tao = 0 # here",
            "market = true\nparams.market = 1 # here",
            "market = true\nstarted = false # here",
            "market = true\n[[subnet]]\nname = 't'\nmarket = true # here",
            "netuid = 0 # here",
            "netuid = 2\n[[subnet]]\nname = 't'\nnetuid = 2 # here",
            "owner = 'a b' # here",
            "[[subnet]]\nname = 's' # here\n[[subnet]]\nname = 't'\nowner = 's'",
            "miners = [\n{ name = 'a' },\n{ name = 'a' }, # here\n]\n[[account]]\nname = 'a'",
        ];
        table.into_iter().for_each(assert_is_here);
        let of_second_miner = [
            "uid = 5000 # here",
            "uid = 300 # here",
            "uid = 1 # here",
            "joins = 3\nuid = 9 # here",
            "count = 300 # here",
            "count = 5000 # here",
            "coldkey = 'x y' # here",
            "[[subnet]]\nname = 't'\n[[subnet.miners]]\nname = 'b'\ncoldkey = 'other' # here",
        ];
        for key in of_second_miner {
            let first = "[[subnet.miners]]\nname = 'a'\ncount = 2\nuid = 0";
            assert_is_here(&format!("{first}\n[[subnet.miners]]\nname = 'b'\n{key}"));
        }
    }

    #[test]
    fn an_error_of_an_action_or_an_assertion_has_the_line_of_its_name() {
        let table = [
            "[at.do.set-param]\nname = 'kappa'\nvalue = '1'\nsubnet = 'zz' # here",
            "[at.do.lock]\nfrom = 'owner'\nalpha = 1\nto = 'zz' # here",
            "[at.do.send]\nowner = [\n{ remark = 'a' },\n{ transfer = { to = 'zz', tao = 1 } }, # here\n]",
            "[at.do.send]\nowner = [\n{ remark = 'a' },\n{ set-param = { name = 'zz', value = '1' } }, # here\n]",
            "[at.do.send]\nowner = []\nzz = [] # here",
            "do.partition = [\n['n0'],\n['n9'], # here\n]",
            "do = 'heal'\n[[assert]]\nexpr = '''\n1 > 0 &&\nzz(1)''' # here",
        ];
        for action in table {
            assert_is_here(&format!("[[at]]\nblock = 1\n{action}"));
        }
    }

    #[test]
    fn an_error_stays_short_whatever_the_file_has() {
        let word = "ü".repeat(20_000);
        let words = "x y ".repeat(5_000);
        let accounts: String = (0..300).map(|at| format!("[[account]]\nname = 'a{at}'\n")).collect();
        let table = [
            format!("owner = '{word}' # here"),
            format!("'{word}' = 1 # here"),
            format!("params.kappa = '{word}' # here"),
            format!("miners = '{words}' # here"),
            format!("{accounts}[[at]]\nblock = 1\ndo.waive-take = 'ZZ' # here"),
        ];
        for rest in &table {
            assert_is_here(rest);
        }
    }
}
