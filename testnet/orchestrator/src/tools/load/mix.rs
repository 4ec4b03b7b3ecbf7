//! The kinds of transactions and their proportions: `transfer=80,stake=15,weights=5`.
//!
//! The accounts are divided among the kinds in these proportions. The shares of `stake` and `weights` are rounded up,
//! and the remaining accounts send transfers. A transfer moves a tiny amount to the next account. A stake transaction
//! stakes to a neuron of one subnet. An account that sets weights is registered there, and gives all its weight to
//! itself. The chain accepts such a self-weight even if the account has no validator permit.

use std::{fmt, str::FromStr};
use taonet_chain::{AccountId, Body, Call, Hash, Keypair, Transaction};
use taonet_subnets::amount::Tao;
use taonet_subnets::values;

/// The amount that one transaction stakes. It is a few times the minimum stake.
const STAKE: Tao = Tao::new(5_000_000);

/// The largest number of accounts that set weights. The limit is low because each such account takes one of the
/// subnet's UIDs.
const MAX_NEURONS: usize = 16;

/// Signs a transaction that has no tip and never expires.
pub(super) fn sign(key: &Keypair, genesis: Hash, nonce: u64, call: Call) -> Transaction {
    let signer = key.account();
    let body = Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip: Tao::ZERO, call };
    Transaction::sign(key, body)
}

/// A kind of transaction.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Transfer,
    Stake,
    Weights,
}

/// The proportions of all kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mix {
    transfer: u32,
    stake: u32,
    weights: u32,
}

impl Default for Mix {
    fn default() -> Mix {
        Mix { transfer: 1, stake: 0, weights: 0 }
    }
}

impl Mix {
    /// The kind of transaction that the account at `index` sends. `accounts` is the total number of accounts.
    pub(crate) fn kind(&self, index: usize, accounts: usize) -> Kind {
        let weights = self.share(self.weights, accounts).min(MAX_NEURONS);
        let stake = self.share(self.stake, accounts);

        if index < weights {
            Kind::Weights
        } else if index < weights + stake {
            Kind::Stake
        } else {
            Kind::Transfer
        }
    }

    /// How many of the accounts one part of the mix gets, rounded up.
    fn share(&self, part: u32, accounts: usize) -> usize {
        let all = u64::from(self.transfer) + u64::from(self.stake) + u64::from(self.weights);
        let share = (u64::from(part) * accounts as u64).div_ceil(all.max(1));
        usize::try_from(share).unwrap_or(accounts)
    }
}

impl fmt::Display for Mix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "transfer={},stake={},weights={}", self.transfer, self.stake, self.weights)
    }
}

impl FromStr for Mix {
    type Err = String;

    fn from_str(text: &str) -> Result<Mix, String> {
        let mut mix = Mix { transfer: 0, stake: 0, weights: 0 };

        for entry in values::list(text) {
            let (name, part) =
                entry.split_once('=').ok_or_else(|| format!("`{entry}` is not KIND=PART, e.g. stake=1"))?;
            let part = values::count(part.trim_end_matches('%'))
                .map_err(|error| format!("invalid number `{part}`: {error}"))?;

            match name.trim() {
                "transfer" => mix.transfer = part,
                "stake" => mix.stake = part,
                "weights" => mix.weights = part,
                other => return Err(format!("unknown kind `{other}`; use transfer, stake or weights")),
            }
        }

        let empty = mix.transfer == 0 && mix.stake == 0 && mix.weights == 0;
        if empty {
            Err("at least one transaction kind must have a share above 0".to_owned())
        } else {
            Ok(mix)
        }
    }
}

pub(super) fn transfer(to: AccountId) -> Call {
    Call::Transfer { to, amount: Tao::new(1_000) }
}

pub(super) fn stake(netuid: u16, hotkey: AccountId) -> Call {
    Call::AddStake { hotkey, netuid, amount: STAKE }
}

pub(super) fn weights(netuid: u16, uid: u16) -> Call {
    Call::SetWeights { netuid, uids: vec![uid], values: vec![u16::MAX], version_key: 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accounts_are_divided_by_the_parts() {
        let table = [
            ("transfer=1", 10, [10, 0, 0]),
            ("transfer=80,stake=15,weights=5", 100, [80, 15, 5]),
            ("transfer=98,stake=1,weights=1", 10, [8, 1, 1]),
            ("stake=1,transfer=1", 7, [3, 4, 0]),
            ("weights=1", 100, [100 - MAX_NEURONS, 0, MAX_NEURONS]),
        ];
        for (text, accounts, expected) in table {
            let mix: Mix = text.parse().expect("a mix");
            let count = |kind| (0..accounts).filter(|&index| mix.kind(index, accounts) == kind).count();
            assert_eq!([Kind::Transfer, Kind::Stake, Kind::Weights].map(count), expected, "{text}");
            assert_eq!(mix.to_string().parse(), Ok(mix));
        }
    }

    #[test]
    fn invalid_mixes_are_errors() {
        for text in ["", "transfer", "transfer=x", "swap=1", "transfer=0,stake=0", "transfer=-1", "stake=1,,"]
        {
            let error = text.parse::<Mix>().expect_err(text);
            assert!(!error.is_empty());
        }
    }
}
