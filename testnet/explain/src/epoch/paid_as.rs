//! The values of [`Paid::reason`](super::Paid::reason). They appear in JSON, and payments are selected by them.

pub(crate) const OWNER_CUT: &str = "owner's cut";
pub(crate) const INCENTIVE: &str = "incentive";
pub(crate) const WITHHELD_RECYCLED: &str = "withheld and recycled";
pub(crate) const WITHHELD_BURNED: &str = "withheld and burned";
pub(crate) const TAKE: &str = "take";
pub(crate) const STAKERS: &str = "dividends to stakers";
pub(crate) const ROOT_TAKE: &str = "take of root dividends";
pub(crate) const ROOT_STAKERS: &str = "root dividends to claim";
/// Destroys root's part of an epoch. `Sums::withheld` includes it.
pub(crate) const ROOT_RECYCLED: &str = "root dividends recycled";
/// Destroys any other alpha that nobody has earned. `Sums::withheld` includes it.
pub(crate) const RECYCLED: &str = "unearned and recycled";

/// The payments into which a validator's dividends are divided.
pub(crate) const DIVIDENDS: [&str; 4] = [TAKE, STAKERS, ROOT_TAKE, ROOT_STAKERS];

/// The incentive of the owner's own miners, which nobody receives.
pub(crate) const WITHHELD: [&str; 2] = [WITHHELD_RECYCLED, WITHHELD_BURNED];
