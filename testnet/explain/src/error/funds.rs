//! The errors that mean a lack of TAO, and the amounts that hints propose.

use taonet_chain::CallError;
use taonet_subnets::amount::{MAX_SUPPLY, RAO_PER_TAO};

/// The last of the four decimals with which amounts are shown, in base units.
pub(super) const STEP: u64 = 100_000;

pub(super) const LACK_OF_TAO: [CallError; 6] = [
    CallError::InsufficientBalance,
    CallError::InsufficientTaoBalance,
    CallError::NotEnoughBalanceToStake,
    CallError::CannotAffordLockCost,
    CallError::NotEnoughBalanceToPaySwapHotKey,
    CallError::NotEnoughBalanceToPaySwapColdKey,
];

/// The numbers 1, 2, 5, 10, 20 and so on, times `unit`, up to the supply of a token.
pub(super) fn round_amounts(unit: u64) -> impl Iterator<Item = u64> {
    let powers = std::iter::successors(Some(unit), |power| power.checked_mul(10));
    powers.flat_map(|power| [power, 2 * power, 5 * power]).take_while(|amount| *amount <= MAX_SUPPLY)
}

/// Rounds an amount in RAO up to whole TAO with two significant digits.
pub(super) fn rounded_up(rao: u64) -> Option<u64> {
    let digits = rao.div_ceil(RAO_PER_TAO).checked_ilog10()? + 1;
    rao.checked_next_multiple_of(RAO_PER_TAO * 10_u64.pow(digits.saturating_sub(2)))
}
