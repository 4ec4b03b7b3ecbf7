//! Explains the error of a call: what caused the error, and what to do about it.
//!
//! `explain` looks up errors without a state, and gives the general hint of [`CallError`]. `hint.rs` finds the hint for
//! one call that has failed.

mod failed_call;
pub mod fix;
mod fixes;
mod funds;
pub mod hint;
mod trials;

use fix::Attempt;
use serde::Serialize;
use taonet_chain::{AccountId, Call, CallError, state::StateRead};

/// The hint for weights on root, which many older guides still set.
pub const ROOT_WEIGHTS_RETIRED: &str = "Bittensor has retired weights on root: the price of a subnet's alpha now \
    decides its share of the new TAO. Stake on a subnet to raise its share; `taonet explain emission` shows how.";

/// An explained error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explained {
    /// The error's number, which never changes.
    pub number: u16,
    /// The error's name in subtensor.
    pub name: &'static str,
    /// The error's kind.
    pub code: String,
    /// The cause.
    pub sentence: &'static str,
    /// What to do about the error.
    pub remedy: &'static str,
}

/// Finds errors by number, by name (in upper or lower case), by kind, or by a part of the name.
pub fn explain(word: &str) -> Vec<Explained> {
    let number = word.parse::<u16>().ok();
    let plain = |text: &str| text.replace(['_', '-', ' '], "").to_lowercase();
    let wanted = plain(word);

    let exact = |error: &&CallError| Some(error.number()) == number || plain(error.name()) == wanted;
    let of_kind = |error: &&CallError| plain(error.code().text()) == wanted;
    let similar = |error: &&CallError| wanted.len() >= 3 && plain(error.name()).contains(&wanted);

    // Take the first kind of match that finds anything.
    let all = || CallError::ALL.iter();
    let found: Vec<&CallError> = all().filter(exact).collect();
    let found = if found.is_empty() { all().filter(of_kind).collect() } else { found };
    let found = if found.is_empty() { all().filter(similar).collect() } else { found };
    found.into_iter().map(|&error| explained(error)).collect()
}

fn explained(error: CallError) -> Explained {
    Explained {
        number: error.number(),
        name: error.name(),
        code: error.code().to_string(),
        sentence: error.sentence(),
        remedy: match error {
            CallError::CanNotSetRootNetworkWeights => ROOT_WEIGHTS_RETIRED,
            _ => error.remedy(),
        },
    }
}

/// Returns advice for a failed call that `origin` made: who may sign it, how long to wait, or which values are
/// allowed. `state` is the state after block `height`.
///
/// To find out how long to wait, this function tries the call at later block numbers. This avoids a second copy of the
/// chain's rate limit rules. In the returned text, each parameter name is followed by the parameter's current value.
pub fn advice(
    state: &dyn StateRead,
    height: u64,
    origin: &AccountId,
    call: &Call,
    error: CallError,
) -> String {
    if let Call::DevImpersonate { account, call } = call {
        return advice(state, height, account, call.call(), error);
    }

    let attempt = Attempt::new(*origin, call.clone(), Some(error));
    hint::find(state, height, &attempt, &AccountId::to_string).text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_found_by_number_by_name_and_by_kind() {
        let by_number = explain("200");
        let [error] = by_number.as_slice() else { panic!("{by_number:?}") };
        assert_eq!((error.name, error.code.as_str()), ("NotEnoughBalanceToStake", "insufficient_balance"));
        assert_eq!(explain("not_enough_balance_to_stake"), by_number);
        assert!(explain("rate_limited").len() > 1);
        assert!(explain("slippage").iter().any(|error| error.name == "SlippageTooHigh"));
        assert_eq!(explain("nonsense"), []);
        assert_eq!(explain(""), []);
    }
}
