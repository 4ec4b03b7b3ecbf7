//! The transactions: which arguments they take, and the calls that they become.
//!
//! Every call of the chain has a command with its public name (`tx add-stake`). Calls that differ only by an option,
//! such as a price limit, share one.

mod accounts;
mod delegation;
mod governance;
mod stake;
mod subnets;
mod weights;

pub(super) use stake::missing_limit;
pub(super) use weights::Secret;

use super::{
    commands::{ChainCommand, tx},
    keys,
};
use clap::{Args, ValueEnum};
use std::str::FromStr;
use taonet_chain::{AccountId, Call};
use taonet_node::ApiError;
use taonet_subnets::amount::{RAO_PER_TAO, Tao};

/// The commands of all transactions.
pub(super) fn commands() -> Vec<ChainCommand> {
    let topics = [
        transfers(),
        stake::commands(),
        stake::moves(),
        stake::locks(),
        delegation::commands(),
        accounts::commands(),
        accounts::swaps(),
        accounts::channels(),
        subnets::commands(),
        subnets::administration(),
        weights::commands(),
        governance::commands(),
        governance::proposal_commands(),
        governance::protection(),
    ];
    topics.into_iter().flatten().collect()
}

fn transfers() -> Vec<ChainCommand> {
    vec![
        tx("transfer|transfer-keep-alive", |to: Transfer, _| {
            let (amount, receiver) = (to.amount, keys::account(&to.to)?);
            Ok(match to.keep_alive {
                true => Call::TransferKeepAlive { to: receiver, amount },
                false => Call::Transfer { to: receiver, amount },
            })
        })
        .about("Transfer TAO to another account")
        .also("wallet transfer"),
        tx("transfer-all", |TransferAll { to, keep_alive }, _| {
            Ok(Call::TransferAll { to: keys::account(&to)?, keep_alive })
        })
        .about("Transfer all TAO to another account")
        .also("wallet transfer-all"),
    ]
}

#[derive(Args)]
struct Transfer {
    /// The receiver
    #[arg(long, alias = "dest", value_name = "ACCOUNT")]
    to: String,
    /// The amount, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
    /// Fail if too little would be left for the signer's account to exist
    #[arg(long)]
    keep_alive: bool,
}

#[derive(Args)]
struct TransferAll {
    /// The receiver
    #[arg(long, alias = "dest", value_name = "ACCOUNT")]
    to: String,
    /// Leave what the signer's account needs to exist
    #[arg(long)]
    keep_alive: bool,
}

/// A subnet, as a positional argument or as an option.
#[derive(Clone, Debug, Args)]
struct Subnet {
    /// Short for --netuid
    #[arg(value_name = "NETUID", hide = true, conflicts_with = "named")]
    positional: Option<u16>,
    /// The subnet
    #[arg(long = "netuid", short = 'u', required = true)]
    named: Option<u16>,
}

impl Subnet {
    fn netuid(&self) -> u16 {
        // One of the two is required.
        self.positional.or(self.named).unwrap_or_default()
    }
}

#[derive(Clone, Debug, Args)]
struct Hotkey {
    /// The hotkey [default: the signer]
    #[arg(long, short = 'H', alias = "hotkey-ss58", value_name = "ACCOUNT")]
    hotkey: Option<String>,
}

impl Hotkey {
    fn or(&self, signer: AccountId) -> Result<AccountId, ApiError> {
        account_or(self.hotkey.as_ref(), signer)
    }
}

#[derive(Args)]
struct HotkeyOnSubnet {
    #[command(flatten)]
    subnet: Subnet,
    #[command(flatten)]
    hotkey: Hotkey,
}

/// The account with a name; without one, the signer.
fn account_or(name: Option<&String>, signer: AccountId) -> Result<AccountId, ApiError> {
    name.map_or(Ok(signer), |name| keys::account(name))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

/// A part of a whole in billionths: `0.18` or `18%`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Fraction(u64);

impl Fraction {
    /// The part of `whole`, rounded down.
    fn of(self, whole: u64) -> u64 {
        // A part is at most one, so the result is at most `whole`.
        (u128::from(whole) * u128::from(self.0) / u128::from(RAO_PER_TAO)) as u64
    }

    /// The part in 65,535ths, rounded down.
    fn of_u16(self) -> u16 {
        self.of(u16::MAX.into()) as u16
    }
}

impl FromStr for Fraction {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Fraction, &'static str> {
        let (number, scale) = text.strip_suffix('%').map_or((text, 1), |percent| (percent, 100));
        let part = number.parse::<Tao>().ok().map(|number| number.units() / scale);
        let part = part.filter(|part| *part <= RAO_PER_TAO).map(Fraction);
        part.ok_or("expected a number from 0 to 1, such as 0.18, or from 0% to 100%")
    }
}

/// Whole numbers in the proportions of `parts` that sum to exactly `whole`: the remainder of the rounding goes to the
/// first parts above 0. `None` if all parts are 0.
fn divide(parts: &[Fraction], whole: u16) -> Option<Vec<u16>> {
    let sum = parts.iter().fold(0u64, |sum, part| sum.saturating_add(part.0));
    // Each is at most `whole`, as no part is more than the sum.
    let share =
        |part: &Fraction| Some((u128::from(whole) * u128::from(part.0)).checked_div(sum.into())? as u16);
    let mut shares: Vec<u16> = parts.iter().map(share).collect::<Option<_>>()?;
    let mut left = whole.saturating_sub(shares.iter().fold(0, |sum, share| sum.saturating_add(*share)));
    for (share, _) in shares.iter_mut().zip(parts).filter(|(_, part)| part.0 > 0) {
        let more = left.min(1);
        (*share, left) = (share.saturating_add(more), left.saturating_sub(more));
    }
    Some(shares)
}

#[cfg(test)]
mod tests;
