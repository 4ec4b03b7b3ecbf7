//! How much TAO an account needs for a call.

use super::{
    failed_call::FailedCall,
    trials::{as_sudo, error_of, least},
};
use taonet_chain::{AccountId, Body, Call, CallError, Hash, fees, ledger::params, state::Overlay};
use taonet_subnets::amount::{MAX_SUPPLY, Tao};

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

impl FailedCall<'_> {
    /// The balance that pays for a call, its fee and the user's tip, in RAO.
    pub(super) fn needed(&self, signer: AccountId, call: &Call) -> Option<u64> {
        let FailedCall { state, next, .. } = *self;
        let is_enough = |units| {
            let mut funded = Overlay::new(state);
            as_sudo(&mut funded, next, &Call::ForceSetBalance { who: signer, amount: Tao::new(units) });
            error_of(&funded, next, &signer, call).is_none_or(|error| !LACK_OF_TAO.contains(&error))
        };
        let plenty = [0].into_iter().chain(round_amounts(STEP)).find(|units| is_enough(*units))?;
        let price = least(0, plenty / STEP, |steps| is_enough(steps * STEP)) * STEP;

        let call = call.clone();
        let body = Body {
            signer,
            nonce: 0,
            genesis: Hash::ZERO,
            valid_from: 0,
            valid_until: 0,
            tip: Tao::ZERO,
            call,
        };
        let fee = fees::due(state, &params::settings(state), &body).units();
        (price + fee).checked_add(self.attempt.tip.units())?.checked_next_multiple_of(STEP)
    }
}
