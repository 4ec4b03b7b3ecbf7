//! The registry of parameters (parameters.md). Each parameter is declared once. Its storage, its checks, the tools
//! and the docs all derive from that declaration.
//!
//! Rules:
//! 1. A parameter belongs to a subnet or to the whole network. The root network counts as a subnet, and has its own
//!    values.
//! 2. The number of a parameter never changes and is never reused, because transactions contain it.
//! 3. A value is an integer in the parameter's own unit. A fixed-point number is given as its raw integer.
//! 4. Setting a parameter emits one event, which shows the value as text. The event has the same name as in subtensor
//!    ([`Param::event_name`]).
//!
//! Deviation from subtensor: `alpha_low` and `alpha_high` are two separate parameters instead of one pair, so that
//! every parameter is one number.
//!
//! The declarations are the rows of `params/table.rs`, and this file has the types of their columns. A value has two
//! forms as text. `Param::show` and `Param::parse` are for programs and for the genesis. `Param::display` and
//! `Param::read` (`params/text.rs`) are for people. A network's actual values are in `ledger/params.rs` and
//! `ledger/added_params.rs`.

pub mod availability;
pub mod changes;
pub mod names;
pub mod ranges;
pub mod revisions;
pub mod rules;
pub mod runtimes;
mod table;
mod text;
pub mod unused;

use crate::error::CallError;
use borsh::{BorshDeserialize, BorshSerialize};
use serde::{Serialize, Serializer, ser::SerializeStruct};
use std::fmt;

pub use table::{AddedNetworkParams, AddedSubnetParams, NetworkParams, SubnetParams};

/// The netuid of the root network.
pub const ROOT: u16 = 0;

/// The stable number of a parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize, Serialize)]
pub struct ParamId(pub u16);

impl ParamId {
    /// The parameter's name in files, commands and the API. Each constant of this type has one.
    pub fn name(self) -> &'static str {
        Param::by_id(self).map_or("an unknown parameter", |param| param.name)
    }
}

/// The accounts that can set a parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhoMaySet {
    /// The subnet's owner can set values in the range `(min, max)`. Governance can set the parameter too.
    Owner(i128, i128),
    /// Only governance (the sudo account) can set the parameter.
    Root,
    /// Only the genesis can set the parameter.
    Fixed,
    /// The value is hard-coded. Not even the genesis can set it.
    Constant,
}

/// How often the owner can change a parameter. Governance has no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rate {
    /// No limit.
    Free,
    /// Once per `owner_hyperparam_rate_limit` tempos.
    Setting,
    /// Once per this many tempos.
    Tempos(u64),
    /// Once per this many blocks.
    Blocks(u64),
    /// Once per `mechanisms_rate_limit` blocks.
    Mechanisms,
}

/// Who is barred from changing a parameter in the last `admin_freeze_window` blocks before an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Window {
    /// Nobody.
    Open,
    /// Both governance and the subnet's owner.
    Frozen,
    /// The owner only.
    FrozenOwner,
}

/// What a parameter belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Each subnet, root included.
    Subnet,
    /// Each subnet except root.
    UserSubnet,
    /// The whole network.
    Network,
}

/// An entry of the registry.
#[derive(Clone, Copy, Debug)]
pub struct Param {
    /// Its number.
    pub id: ParamId,
    /// Its name: lower case with underscores.
    pub name: &'static str,
    /// The type it is stored as.
    pub kind: &'static str,
    /// The unit of its integer.
    pub unit: Unit,
    /// What it belongs to.
    pub scope: Scope,
    /// Its default value.
    pub default: i128,
    /// Its value in a subnet that a user creates.
    pub new: i128,
    /// The minimum value.
    pub min: i128,
    /// The maximum value.
    pub max: i128,
    /// The accounts that can set it.
    pub who: WhoMaySet,
    /// Whether it is frozen before an epoch.
    pub window: Window,
    /// How often the owner can change it.
    pub rate: Rate,
    /// The error for a value that is out of range.
    pub error: CallError,
    /// Its meaning, in a sentence.
    pub doc: &'static str,
}

impl Param {
    /// All parameters, sorted by number. Subnet parameters come first.
    pub fn all() -> impl Iterator<Item = &'static Param> {
        [table::SUBNET, table::ADDED_SUBNET, table::NETWORK, table::ADDED_NETWORK].into_iter().flatten()
    }

    /// The parameters that are stored one by one: those of [`AddedSubnetParams`] and of [`AddedNetworkParams`].
    pub(crate) fn added() -> impl Iterator<Item = &'static Param> {
        table::ADDED_SUBNET.iter().chain(table::ADDED_NETWORK)
    }

    /// Finds a parameter by its number.
    pub fn by_id(id: ParamId) -> Option<&'static Param> {
        Param::all().find(|param| param.id == id)
    }

    /// Finds a parameter by its name.
    pub fn by_name(name: &str) -> Option<&'static Param> {
        Param::all().find(|param| param.name == name)
    }

    /// The default that tools show. It differs from `default`, which a genesis of an earlier release gets, where every
    /// new genesis names another value.
    pub fn shown_default(&self) -> i128 {
        match self.id {
            ParamId::runtime => runtimes::Runtime::LATEST.number.into(),
            ParamId::sdk_reveal_timing => true.into(),
            _ => self.default,
        }
    }

    /// Whether `value` is in the range.
    pub const fn allows(&self, value: i128) -> bool {
        self.min <= value && value <= self.max
    }

    /// Whether `value` is in the owner's range; false if the owner cannot set the parameter.
    pub const fn allows_owner(&self, value: i128) -> bool {
        matches!(self.who, WhoMaySet::Owner(min, max) if min <= value && value <= max) && self.allows(value)
    }

    /// A value as text.
    pub fn show(&self, value: i128) -> String {
        self.unit.show(value)
    }

    /// Parses a value that [`Param::show`] has written, or one in a genesis. It accepts the same forms as
    /// [`Param::read`], but an integer within the parameter's range is always taken as the raw value. The result may be
    /// out of range, so callers check it with `allows`.
    pub fn parse(&self, text: &str) -> Option<i128> {
        let value = self.read_unit(text).ok()?;
        if self.allows(value) {
            return Some(value);
        }

        // The raw value is out of range, so the text may mean a whole number of a fixed-point parameter.
        Some(self.whole_number(text).unwrap_or(value))
    }
}

impl fmt::Display for Param {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name)
    }
}

impl Param {
    /// Subtensor's storage item that holds just this parameter's integer: `Pallet.Item`, or only `Item` in the pallet
    /// `SubtensorModule`. No two parameters have the same.
    pub fn storage_item(&self) -> Option<&'static str> {
        table::ITEMS.iter().find(|(id, _)| *id == self.id).map(|(_, item)| *item)
    }

    /// The name of the event that subtensor emits when this parameter is set.
    pub fn event_name(&self) -> String {
        // Most names follow a pattern. The table lists the exceptions.
        match table::EVENTS.iter().find(|(id, _)| *id == self.id) {
            Some((_, event)) => (*event).to_owned(),
            None => format!("{}Set", in_camel_case(self.name)),
        }
    }
}

fn in_camel_case(name: &str) -> String {
    let mut words = String::with_capacity(name.len());
    for word in name.split('_') {
        let mut letters = word.chars();
        words.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        words.push_str(letters.as_str());
    }
    words
}

/// A parameter and the value it was given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Setting {
    /// The parameter.
    pub param: ParamId,
    /// The value, in the parameter's own unit.
    pub value: i128,
}

impl Setting {
    /// Subtensor's name of the event; `None` if there is no such parameter.
    pub(crate) fn event_name(&self) -> Option<String> {
        Param::by_id(self.param).map(Param::event_name)
    }
}

impl Serialize for Setting {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (name, value) = match Param::by_id(self.param) {
            Some(param) => (param.name.to_owned(), param.show(self.value)),
            None => (self.param.0.to_string(), self.value.to_string()),
        };

        let mut fields = serializer.serialize_struct("Setting", 2)?;
        fields.serialize_field("param", &name)?;
        fields.serialize_field("value", &value)?;
        fields.end()
    }
}

/// The unit of a parameter's integer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Unit {
    /// 0 or 1: off or on.
    Flag,
    /// A plain number.
    Count,
    /// Blocks.
    Blocks,
    /// Epochs.
    Epochs,
    /// RAO.
    Rao,
    /// Base units of the subnet's alpha.
    Alpha,
    /// A fraction, where 65,535 means 1.
    Part16,
    /// A fraction, where 2^63 - 1 means 1.
    Part63,
    /// A fraction, where 2^64 - 1 means 1.
    Part64,
    /// Millionths.
    Millionths,
    /// Thousandths.
    Thousandths,
    /// Hundredths.
    Hundredths,
    /// A fixed-point number with 32 fraction bits, given as its raw integer.
    Fixed32,
    /// A fixed-point number with 64 fraction bits, given as its raw integer.
    Fixed64,
    /// A rule by which subnets share the TAO of a block.
    ShareRule,
    /// A rule by which a subnet's TAO emission becomes liquidity.
    InjectionRule,
    /// A rule by which the price of a registration moves.
    RegistrationRule,
    /// A rule by which dividends and the TAO of a dissolved subnet are paid.
    PayoutRule,
    /// A rule by which an epoch turns weights into payments.
    EpochConsensus,
    /// A rule that says which epoch's consensus liquid alpha uses.
    LiquidConsensus,
    /// A rule that says what becomes of destroyed TAO.
    RemovalRule,
}

impl Unit {
    /// The unit in words.
    pub const fn text(self) -> &'static str {
        match self {
            Unit::Flag => "on or off",
            Unit::Count => "number",
            Unit::Blocks => "blocks",
            Unit::Epochs => "epochs",
            Unit::Rao => "RAO",
            Unit::Alpha => "alpha base units",
            Unit::Part16 => "65,535ths",
            Unit::Part63 => "(2^63 - 1)ths",
            Unit::Part64 => "(2^64 - 1)ths",
            Unit::Millionths => "millionths",
            Unit::Thousandths => "thousandths",
            Unit::Hundredths => "hundredths",
            Unit::Fixed32 => "32 fraction bits",
            Unit::Fixed64 => "64 fraction bits",
            Unit::ShareRule
            | Unit::InjectionRule
            | Unit::RegistrationRule
            | Unit::PayoutRule
            | Unit::EpochConsensus
            | Unit::LiquidConsensus
            | Unit::RemovalRule => "name of a rule",
        }
    }

    /// The names of the values; empty if a value is a number.
    pub const fn choices(self) -> &'static [&'static str] {
        match self {
            Unit::ShareRule => rules::Share::NAMES,
            Unit::InjectionRule => rules::Injection::NAMES,
            Unit::RegistrationRule => rules::Registration::NAMES,
            Unit::PayoutRule => rules::Payout::NAMES,
            Unit::EpochConsensus => rules::EpochConsensus::NAMES,
            Unit::LiquidConsensus => rules::LiquidConsensus::NAMES,
            Unit::RemovalRule => rules::Removal::NAMES,
            _ => &[],
        }
    }

    const fn fraction_bits(self) -> Option<u32> {
        match self {
            Unit::Fixed32 => Some(32),
            Unit::Fixed64 => Some(64),
            _ => None,
        }
    }

    /// A value of this unit as text: `true` or `false`, a decimal number, the name of a choice, or the integer itself.
    pub(crate) fn show(self, value: i128) -> String {
        if self == Unit::Flag {
            return (value != 0).to_string();
        }
        if let Some(bits) = self.fraction_bits() {
            let shown = decimal(value.unsigned_abs(), bits);
            return if value < 0 && shown != "0.0" { format!("-{shown}") } else { shown };
        }

        let choice = usize::try_from(value).ok().and_then(|index| self.choices().get(index));
        choice.map_or_else(|| value.to_string(), |name| (*name).to_owned())
    }

    pub(crate) fn parse(self, text: &str) -> Option<i128> {
        self.read(text).ok()
    }
}

/// How many decimals of a fixed-point number are shown.
const DECIMALS: usize = 12;

/// Formats a fixed-point number as the nearest decimal, with ties rounded up. Parsing the text and formatting it again
/// gives the same text.
fn decimal(raw: u128, bits: u32) -> String {
    let one = 1u128 << bits;
    let scale = 10u128.pow(DECIMALS as u32);

    // Scale the fraction bits to decimals. No overflow: the product is below 2^64 * 10^12 < 2^104.
    let rounded = ((raw & (one - 1)) * scale + one / 2) / one;
    // Rounding up can carry into the whole part.
    let whole = (raw >> bits) + rounded / scale;
    let fraction = rounded % scale;

    // Trailing zeros are dropped, but one decimal always stays.
    let text = format!("{whole}.{fraction:0DECIMALS$}");
    let shown = text.trim_end_matches('0');
    shown.strip_suffix('.').map_or_else(|| shown.to_owned(), |whole| format!("{whole}.0"))
}

#[cfg(test)]
mod tests;
