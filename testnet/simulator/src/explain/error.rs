//! Explains errors of calls: the cause, what to do about it, and the calls that raise it.
//!
//! Cause and remedy come from [`CallError`]. Which calls raise an error is read from the chain's source code when this
//! crate is built.

use serde::Serialize;
use taonet_chain::CallError;

/// The topic of each source file of the chain's calls and ledger, and the names of the errors in it.
const FAMILIES: &[(&str, &[&str])] = include!(concat!(env!("OUT_DIR"), "/families.rs"));

/// An explained error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explained {
    /// Its number, which never changes.
    pub number: u16,
    /// Its name on the public network.
    pub name: &'static str,
    /// Its kind.
    pub code: String,
    /// The cause.
    pub sentence: &'static str,
    /// What to do about it.
    pub remedy: &'static str,
    /// The calls that raise it.
    pub raised_by: Vec<&'static str>,
}

/// Finds errors by number, by name (in upper or lower case), by kind, or by a part of the name.
pub fn explain(word: &str) -> Vec<Explained> {
    let number = word.parse::<u16>().ok();
    let plain = |text: &str| text.replace(['_', '-', ' '], "").to_lowercase();
    let wanted = plain(word);
    let exact = |error: &&CallError| Some(error.number()) == number || plain(error.name()) == wanted;
    let of_kind = |error: &&CallError| plain(error.code().text()) == wanted;
    let similar = |error: &&CallError| wanted.len() >= 3 && plain(error.name()).contains(&wanted);
    let all = || CallError::ALL.iter();
    let found: Vec<&CallError> = all().filter(exact).collect();
    let found = if found.is_empty() { all().filter(of_kind).collect() } else { found };
    let found = if found.is_empty() { all().filter(similar).collect() } else { found };
    found.into_iter().map(|&error| explained(error)).collect()
}

fn explained(error: CallError) -> Explained {
    let raises = |(_, errors): &&(&str, &[&str])| errors.contains(&error.name());
    Explained {
        number: error.number(),
        name: error.name(),
        code: error.code().to_string(),
        sentence: error.sentence(),
        remedy: error.remedy(),
        raised_by: FAMILIES.iter().filter(raises).map(|(family, _)| *family).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_found_by_number_by_name_and_by_kind() {
        let by_number = explain("200");
        let [error] = by_number.as_slice() else { panic!("{by_number:?}") };
        assert_eq!((error.name, error.code.as_str()), ("NotEnoughBalanceToStake", "insufficient_balance"));
        assert!(
            error.raised_by.contains(&"Staking, unstaking, and burning and recycling stake"),
            "{:?}",
            error.raised_by
        );
        assert_eq!(explain("not_enough_balance_to_stake"), by_number);
        assert!(explain("rate_limited").len() > 1);
        assert!(explain("slippage").iter().any(|error| error.name == "SlippageTooHigh"));
        assert_eq!(explain("nonsense"), []);
        assert_eq!(explain(""), []);
    }

    #[test]
    fn most_errors_have_a_call_that_raises_them() {
        let orphans = CallError::ALL.iter().map(|&error| explained(error));
        let orphans: Vec<&str> = orphans.filter(|e| e.raised_by.is_empty()).map(|e| e.name).collect();
        assert!(orphans.len() * 4 < CallError::ALL.len(), "the sources are not read well: {orphans:?}");
    }
}
