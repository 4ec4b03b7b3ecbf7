//! Reads what the official SDK and `btcli` print of a subnet's hyperparameters.
//!
//! A pasted dump passes three stages. The simulator's `scenario/pasted.rs` makes TOML of it. `usable` cleans each table
//! of parameters of a network file while it is parsed, and so decides what the genesis contains. `settings` leaves out
//! the redundant entries when the state is built from a genesis (`build.rs`). Stored genesis files pass through
//! `settings` again, so it must keep its results for them. `remarks` only writes notes for the user.
//!
//! A table maps names to values as text. `names::own` turns the SDK's name of a parameter into taonet's.
//!
//! Rules:
//! 1. A file may have a dump as these tools print it.
//! 2. An entry that says what holds anyway is left out: a constant with its own value, `user_liquidity_enabled` with
//!    `false`, and a second name of a parameter with the same value.
//! 3. A table of parameters is a *dump* if it has `user_liquidity_enabled` or `max_weight_limit`, which nobody can set.
//!    A dump may list parameters of a newer runtime, if they have their defaults. Its `activity_cutoff` is the one
//!    that follows from `activity_cutoff_factor`, so it may be outside the range of that parameter.
//! 4. SDK 9 and 10 print the integer of `alpha_sigmoid_steepness` with a point. So in a table that has
//!    `user_liquidity_enabled`, `1000.0` is that integer. SDK 9 prints `0.0` for every value, so that gets a note.
//! 5. A dump may be older or newer than taonet. So a network file sets aside, with a note, the entries of a dump that
//!    this chain cannot follow (`usable`). They never reach a genesis, where a later release could give them a
//!    meaning.
//! 6. A dump keeps limits that are outside today's ranges (`ranges::UNBOUNDED`). A note lists them.
//! 7. A dump can have the parts of the owner, the validators and the miners. They become the subnet's split, unless the
//!    table sets one. The dump does not say what happens to the rest, so that is burned. Parts that are more than the
//!    whole are refused.

use crate::{
    genesis::{
        entries,
        param_text::{ParamText, ParamTexts},
    },
    params::{Param, ParamId, WhoMaySet, names, ranges, runtimes::Runtime, unused},
};
use taonet_subnets::{emission::split::WHOLE, values};

/// The flag for liquidity of users, which mainnet shows but has switched off.
const USER_LIQUIDITY: &str = "user_liquidity_enabled";

const STEEPNESS: &str = "alpha_sigmoid_steepness";

/// The entries with which a dump describes the split (rule 7).
const OF_SPLIT: [&str; 4] = ["owner_emission", "validator_emission", "miner_emission", "gamma_enabled"];

/// Whether these parameters are a dump (rule 3).
pub fn is_dump(params: &ParamTexts) -> bool {
    params.keys().any(|name| is_only_in_dumps(name))
}

/// Whether a name marks a dump.
pub fn is_only_in_dumps(name: &str) -> bool {
    name == USER_LIQUIDITY || names::own(name) == "max_weight_limit"
}

/// Whether a character cannot be a part of a name.
pub fn ends_a_name(letter: char) -> bool {
    !letter.is_ascii_alphanumeric() && letter != '_'
}

/// The error for an entry that [`settings`] has kept, if it has a name that dumps use but that is not a parameter.
pub fn refusal(name: &str) -> Option<String> {
    if name == OF_SPLIT[0] {
        return Some(format!(
            "`{name}` is read only from a pasted dump, where it, `validator_emission` and `miner_emission` must add \
             up to at most {WHOLE}"
        ));
    }
    (name == USER_LIQUIDITY).then(|| format!("`{name}` is always false, because users cannot add liquidity"))
}

/// The parameter and the value of an entry.
fn read(name: &str, text: &str) -> Option<(&'static Param, i128)> {
    let (own, text) = names::own_setting(name, text);
    let param = Param::by_name(own)?;
    Some((param, param.parse(text)?))
}

/// The entries that set something under `runtime`. Those that only state what is true anyway are left out.
pub fn settings(params: &ParamTexts, runtime: &Runtime) -> ParamTexts {
    let is_dump = is_dump(params);
    let is_redundant = |name: &str, text: &str| {
        let Some((param, value)) = read(name, text) else {
            return name == USER_LIQUIDITY && values::boolean(text) == Ok(false);
        };

        // The entry has a second name of a parameter, and repeats the value that its own name has.
        let is_repeated = |own: &ParamText| name != param.name && param.parse(&own.0) == Some(value);
        // The parameter cannot be set: it is a constant, or belongs to a newer runtime.
        let is_fixed = param.who == WhoMaySet::Constant || (is_dump && !runtime.has(param.id));
        // A dump shows the cutoff that follows from `activity_cutoff_factor`, which may be out of range.
        let is_derived = is_dump && param.id == ParamId::activity_cutoff && !param.allows(value);

        (is_fixed && value == param.default) || is_derived || params.get(param.name).is_some_and(is_repeated)
    };

    let mut kept = params.clone();
    kept.retain(|name, text| !is_redundant(name, &text.0));

    // SDK 9 and 10 print the integer 1000 as `1000.0`.
    if let Some(ParamText(text)) = kept.get_mut(STEEPNESS)
        && params.contains_key(USER_LIQUIDITY)
        && let Some(integer) = text.strip_suffix(".0")
    {
        *text = integer.to_owned();
    }
    kept
}

/// The parameters of a network file, as its genesis gets them. In a dump, unknown entries are dropped, and entries that
/// nobody can set get their fixed values.
pub fn usable(mut params: ParamTexts) -> ParamTexts {
    if is_dump(&params) {
        let split = split(&params).into_iter().flatten();
        params.extend(split.map(|(param, part)| (param.name().to_owned(), part.into())));

        // The owner's part stays if the parts are too large, so that it gets its `refusal`.
        let is_refused = exceeds_the_whole(&params);
        params.retain(|name, _| !is_unknown(name) || (is_refused && name == OF_SPLIT[0]));
        for (name, text) in &mut params {
            if let Some(value) = fixed_value(name, &text.0) {
                text.0 = value;
            }
        }
    }
    params
}

/// The parameters of the split that a dump describes, with the burned part first (rule 7).
fn split(params: &ParamTexts) -> Option<[(ParamId, u64); 3]> {
    if params.keys().any(|name| name.starts_with("split_")) {
        return None;
    }

    let [owner, validator, miner, gamma] = OF_SPLIT.map(|name| params.get(name));
    let part = |text: Option<&ParamText>| text?.0.parse::<u64>().ok();
    let (owner, validator) = (part(owner)?, part(validator)?);
    let burn = WHOLE.checked_sub(owner)?.checked_sub(validator)?.checked_sub(part(miner)?)?;
    gamma.map(|_| {
        [(ParamId::split_burn, burn), (ParamId::split_owner, owner), (ParamId::split_validator, validator)]
    })
}

/// Whether the parts of the split in a dump add up to more than the whole (rule 7).
fn exceeds_the_whole(params: &ParamTexts) -> bool {
    let parts = OF_SPLIT.iter().filter_map(|name| params.get(*name)?.0.parse::<u64>().ok());
    parts.map(u128::from).sum::<u128>() > u128::from(WHOLE)
}

/// Whether a name may be a parameter of another release. One that is nearly a known name is misspelled instead.
fn is_unknown(name: &str) -> bool {
    let is_snake_case = name.contains('_') && !name.contains(ends_a_name);
    let is_near = |known: &str| known.len().abs_diff(name.len()) <= 1;
    let is_known = name == USER_LIQUIDITY || entries::OF_SUBNET.contains(&name) || name == "yuma_version";
    OF_SPLIT.contains(&name) || (is_snake_case && !is_known && !names::similar(name).is_some_and(is_near))
}

/// The value of something that nobody can set any more, if the entry has another one.
fn fixed_value(name: &str, text: &str) -> Option<String> {
    if name == USER_LIQUIDITY {
        return (values::boolean(text) == Ok(true)).then(|| false.to_string());
    }

    let (param, value) = read(name, text)?;
    (param.who == WhoMaySet::Constant && value != param.default).then(|| param.show(param.default))
}

/// The notes on a table of parameters, each with the name that it is about. `tempo` is the subnet's, if its parameters
/// do not decide it. `is_genesis` says that the table is in a genesis file, which gets only the note on the steepness.
pub(crate) fn remarks(params: &ParamTexts, tempo: Option<i128>, is_genesis: bool) -> Vec<(&str, String)> {
    let is_dump = is_dump(params);
    let remark = |name: &str, text: &str| match name {
        STEEPNESS if is_dump && text == "0.0" => Some(format!(
            "{name} = 0.0 is read as 0, but the tool has probably misreported it: SDK 9 and btcli 9 can print 0.0 for \
             any steepness. Set the subnet's real value, or remove the entry to use the default of 1000"
        )),
        _ if is_genesis => None,
        "activity_cutoff" => remark_on_cutoff(params, tempo),
        _ if !is_dump => None,
        _ if let Some([(_, burn), ..]) = split(params).filter(|_| OF_SPLIT.contains(&name)) => {
            let note = "the parts of the owner, the validators and the miners in this dump leave a rest, which is \
                        burned. If the subnet recycles it, set `split_recycle` and the other parts yourself";
            (burn > 0 && name == OF_SPLIT[0]).then(|| note.to_owned())
        }
        _ if is_unknown(name) => {
            Some(format!("`{name}` of this dump is ignored: taonet has no such parameter"))
        }
        _ => fixed_value(name, text)
            .map(|value| format!("{name} = {text} of this dump is ignored: it is now always {value}")),
    };

    let mut found = Vec::from_iter(
        params.iter().filter_map(|(name, text)| Some((name.as_str(), remark(name, &text.0)?))),
    );
    if is_dump && !is_genesis {
        found.extend(remarks_on_ranges(params));
    }
    found
}

/// The notes on the values of a dump that would be refused elsewhere (rule 6).
fn remarks_on_ranges(params: &ParamTexts) -> Vec<(&str, String)> {
    let reveals_at_once = params
        .iter()
        .filter_map(|(name, text)| read(name, &text.0))
        .any(|(param, value)| param.id == ParamId::commit_reveal_enabled && value == 0);

    let mut found = Vec::new();
    let mut kept = Vec::new();
    for (name, ParamText(text)) in params {
        let Some((param, value)) = ranges::unbounded(name, text) else { continue };
        let range = format!("{} to {}", param.min, param.max);

        if param.id == ParamId::reveal_period && value > param.max && !reveals_at_once {
            let note = format!(
                "{name} = {text} hides committed weights for {text} epochs, so no miner earns until then. This value \
                 once counted blocks; use {range}"
            );
            found.push((name.as_str(), note));
        } else if param.id != ParamId::activity_cutoff {
            // The cutoff has no effect, and gets a note of its own.
            kept.push((name.as_str(), format!("{name} = {text} (not {range})")));
        }
    }

    if let Some(&(first, _)) = kept.first() {
        let list = Vec::from_iter(kept.into_iter().map(|(_, entry)| entry)).join(", ");
        found.push((first, format!("this dump keeps values that are out of range: {list}")));
    }
    found
}

/// The note on an `activity_cutoff` that is not the cutoff which the subnet gets.
fn remark_on_cutoff(params: &ParamTexts, tempo: Option<i128>) -> Option<String> {
    let value_of = |id: ParamId| match tempo {
        Some(tempo) if id == ParamId::tempo => Some(tempo),
        _ => Some(read(id.name(), &params.get(id.name())?.0)?.1),
    };
    unused::note_on_cutoff(&value_of, is_dump(params))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The refusals for a dump that gives the owner this part, and a quarter each to validators and miners.
    fn refusals(owner: u64) -> Vec<String> {
        let dump = ParamTexts::from([
            (USER_LIQUIDITY.to_owned(), "false".into()),
            ("gamma_enabled".to_owned(), "false".into()),
            ("owner_emission".to_owned(), owner.into()),
            ("validator_emission".to_owned(), (WHOLE / 4).into()),
            ("miner_emission".to_owned(), (WHOLE / 4).into()),
        ]);
        settings(&usable(dump), Runtime::LATEST).keys().filter_map(|name| refusal(name)).collect()
    }

    #[test]
    fn a_dump_is_refused_only_if_its_parts_are_more_than_the_whole() {
        let rest = WHOLE - WHOLE / 4 * 2;
        assert_eq!(refusals(rest).len(), 0);
        assert!(refusals(rest + 1).concat().contains("must add up to at most"));
    }
}
