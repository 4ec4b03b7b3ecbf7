//! The arguments that several transactions share: a subnet, a hotkey, a switch, stake and a fraction.

use crate::cli::input::names::Names;
use clap::{Args, ValueEnum};
use std::str::FromStr;
use taonet_api::ApiError;
use taonet_chain::{AccountId, params::ROOT};
use taonet_subnets::{
    Error,
    amount::{Alpha, RAO_PER_TAO, Tao},
    values,
};

/// A subnet, as a positional argument or as an option.
#[derive(Clone, Debug, Args)]
pub(super) struct Subnet {
    /// Short for --netuid
    #[arg(value_name = "NETUID", hide = true, conflicts_with = "named")]
    positional: Option<u16>,
    /// The subnet
    #[arg(long = "netuid", short = 'u', required = true)]
    named: Option<u16>,
}

impl Subnet {
    pub(super) fn netuid(&self) -> u16 {
        // Clap requires one of the two arguments.
        self.positional.or(self.named).unwrap_or_default()
    }
}

#[derive(Clone, Debug, Args)]
pub(super) struct Hotkey {
    /// The hotkey [default: the signer, or the neuron that -k names]
    #[arg(long, short = 'H', alias = "hotkey-ss58", value_name = "ACCOUNT")]
    hotkey: Option<String>,
}

impl Hotkey {
    /// The hotkey that the user named, or else the signer's.
    pub(super) fn or(&self, signer: AccountId, names: &Names) -> Result<AccountId, ApiError> {
        hotkey_or(self.hotkey.as_ref(), signer, names)
    }
}

#[derive(Args)]
pub(super) struct HotkeyOnSubnet {
    #[command(flatten)]
    pub(super) subnet: Subnet,
    #[command(flatten)]
    pub(super) hotkey: Hotkey,
}

/// Resolves `name` to a hotkey. Without a name, returns the signer, or the hotkey of the neuron that signs.
pub(super) fn hotkey_or(
    name: Option<&String>,
    signer: AccountId,
    names: &Names,
) -> Result<AccountId, ApiError> {
    let Some(name) = name else { return Ok(names.default_hotkey(signer)) };
    names.check_not_of_sdk(name)?;
    names.account(name)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Switch {
    #[value(aliases = ["true", "yes", "1"])]
    On,
    #[value(aliases = ["false", "no", "0"])]
    Off,
}

/// An amount of stake. Which unit is right depends on the subnet, which is another argument.
#[derive(Clone, Copy, Debug)]
pub(super) enum StakeAmount {
    /// Without a unit, or in alpha or RAO.
    OfSubnet(Alpha),
    /// In TAO.
    OfRoot(Tao),
}

impl StakeAmount {
    /// The amount as a call has it. Fails if it is in TAO, and the subnet is not root.
    pub(super) fn on(self, netuid: u16) -> Result<Alpha, ApiError> {
        match self {
            StakeAmount::OfSubnet(alpha) => Ok(alpha),
            StakeAmount::OfRoot(tao) if netuid == ROOT => Ok(Alpha::new(tao.units())),
            StakeAmount::OfRoot(_) => Err(ApiError::invalid(
                format!("stake on subnet {netuid} must be in alpha, not in TAO"),
                &format!("Write the amount of alpha. `taonet subnets price -u {netuid}` shows its price."),
            )),
        }
    }
}

impl FromStr for StakeAmount {
    type Err = Error;

    fn from_str(text: &str) -> Result<StakeAmount, Error> {
        // If the unit is TAO, then only the reader of TAO can say what else is wrong.
        let is_tao = text.to_lowercase().contains("tao") || text.contains('τ');
        if is_tao { text.parse().map(StakeAmount::OfRoot) } else { text.parse().map(StakeAmount::OfSubnet) }
    }
}

/// A fraction from 0 to 1, stored in billionths. It is written as `0.18` or `18%`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Fraction(pub(super) u64);

impl Fraction {
    /// Multiplies `whole` by this fraction, and rounds down.
    pub(super) fn of(self, whole: u64) -> u64 {
        // A fraction is at most 1, so the result is at most `whole`.
        (u128::from(whole) * u128::from(self.0) / u128::from(RAO_PER_TAO)) as u64
    }

    /// Converts the fraction to a `u16` in which 65,535 means 1. Rounds down.
    pub(super) fn of_u16(self) -> u16 {
        self.of(u16::MAX.into()) as u16
    }
}

impl FromStr for Fraction {
    type Err = Error;

    fn from_str(text: &str) -> Result<Fraction, Error> {
        values::ratio(text.trim_matches([' ', '[', ']']), RAO_PER_TAO).map(Fraction)
    }
}

/// Splits `whole` in the proportions of `parts`, so that the shares add up to exactly `whole`. Shares are rounded down,
/// and the leftover units go to the first non-zero parts, one unit each. Returns `None` if all parts are 0.
pub(super) fn divide(parts: &[Fraction], whole: u16) -> Option<Vec<u16>> {
    let sum = parts.iter().fold(0u64, |sum, part| sum.saturating_add(part.0));

    // Each share is at most `whole`, because no part is larger than the sum.
    let share =
        |part: &Fraction| Some((u128::from(whole) * u128::from(part.0)).checked_div(sum.into())? as u16);
    let mut shares: Vec<u16> = parts.iter().map(share).collect::<Option<_>>()?;

    // Hand out the units that rounding down has left over.
    let mut left = whole.saturating_sub(shares.iter().fold(0, |sum, share| sum.saturating_add(*share)));
    for (share, _) in shares.iter_mut().zip(parts).filter(|(_, part)| part.0 > 0) {
        let more = left.min(1);
        *share = share.saturating_add(more);
        left = left.saturating_sub(more);
    }

    Some(shares)
}
