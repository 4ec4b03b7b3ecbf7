//! Proposes ways to get past the error of a call, best first. `hint.rs` tries them, so a proposal need not work.

mod accounts;
mod amounts;
mod steps;

use super::{
    failed_call::{FailedCall, error_of, execute},
    fix::{Attempt, Change, Fix, Step},
};
use taonet_chain::{
    AccountId, Call, CallError, Code, NetworkKind,
    calls::MAX_UIDS,
    ledger::{accounts::balance, params, subnets},
    params::ParamId,
    state::{Overlay, StateRead},
};
use taonet_subnets::amount::{MAX_SUPPLY, RAO_PER_TAO, Tao};

/// A balance that pays the fee of any call.
const ENOUGH_FOR_A_FEE: Tao = Tao::new(RAO_PER_TAO / 10);

const LACK_OF_TAO: [CallError; 6] = [
    CallError::InsufficientBalance,
    CallError::InsufficientTaoBalance,
    CallError::NotEnoughBalanceToStake,
    CallError::CannotAffordLockCost,
    CallError::NotEnoughBalanceToPaySwapHotKey,
    CallError::NotEnoughBalanceToPaySwapColdKey,
];

/// What the proposals are made from.
pub(super) struct Context<'c> {
    /// The call as it is after the earlier fixes.
    pub(super) failed: FailedCall<'c>,
    pub(super) attempt: &'c Attempt,
    pub(super) name: &'c dyn Fn(&AccountId) -> String,
}

impl Context<'_> {
    pub(super) fn fixes(&self) -> Vec<Fix> {
        use CallError::*;
        let fixes = match self.failed.error {
            HotKeyAccountNotExists | NonAssociatedColdKey | HotKeyNotRegisteredInSubNet | NotCandidate
                if self.omitted_hotkey().is_some() =>
            {
                self.other_hotkey()
            }
            AmountTooLow | NotEnoughStakeToWithdraw if self.failed.has_no_stake() => {
                // The typed hotkey says more about the user's intent than a key that they have not chosen.
                let has_typed_hotkey = self.omitted_hotkey().is_none();
                if has_typed_hotkey && self.attempt.has_default_key {
                    self.staking_owner()
                } else {
                    self.staked_hotkey().or_else(|| self.staking_owner())
                }
            }
            LockHotkeyMismatch => self.hotkey_of_lock(),
            BadOrigin | NotSubnetOwner | NotGuardian | GovernanceNotOffered => self.authorized_signer(),
            SafeMode => self.authorized_signer().or_else(|| self.end_safe_mode()),
            NonAssociatedColdKey => self.owner_of_hotkey(),
            HotKeyNotRegisteredInSubNet | HotKeyNotRegisteredInNetwork | AccountNotAllowedCommit => {
                self.registered_signer().or_else(|| self.register())
            }
            // The chain checks the stake first, even if the signer is no neuron at all.
            NotEnoughStakeToSetWeights => self.registered_signer().or_else(|| self.stake_more()),
            TempoOutOfBounds => self.governance_has_wider_range(),
            CallDisabled => self.development_call(),

            AmountTooLow | BelowMinimum => self.larger_amount(),
            NotEnoughStakeToWithdraw | StakeUnavailable => self.available_amount(),
            InsufficientStakeForLock => self.available_amount().or_else(|| self.stake_more()),
            PriceLimitExceeded | SlippageTooHigh | RegistrationPriceLimitExceeded => self.looser_limit(),
            DelegateTakeTooHigh | InvalidChildkeyTake => Some(self.highest_take()),
            IncorrectWeightVersionKey => self.required_version(),

            SubtokenDisabled => self.start_subnet(),
            HotKeyAccountNotExists => self.claim_hotkey(),
            NeuronNoValidatorPermit => self.earn_permit(),
            NotEnoughAuthorityStake | NotEnoughStakeToSetChildkeys => self.stake_more(),
            NotProxy => self.add_proxy(),
            AccountRejectsLockedAlpha => self.accept_locks(),
            error if LACK_OF_TAO.contains(&error) => Some(self.fund()),

            SubNetRegistrationDisabled => self.switch(ParamId::registration_allowed, true),
            TransferDisallowed => self.switch(ParamId::transfers_enabled, true),
            LiquidAlphaDisabled => self.switch(ParamId::liquid_alpha_enabled, true),
            CommitRevealDisabled => self.switch(ParamId::commit_reveal_enabled, true),
            DynamicTempoBlockedByCommitReveal => self.switch(ParamId::commit_reveal_enabled, false),
            TooManyUIDsPerMechanism => self.fewer_uids(),
            AdminActionProhibitedDuringWeightsWindow => Some(self.lift_limit(ParamId::admin_freeze_window)),
            error if matches!(error.code(), Code::RateLimited | Code::TooEarly) => self.skip_wait(),
            _ => None,
        };
        fixes.unwrap_or_default()
    }

    fn name(&self, account: &AccountId) -> String {
        (self.name)(account)
    }

    /// The subnets on which the call acts.
    fn netuids(&self) -> impl Iterator<Item = u16> {
        let ends = self.failed.call.stake_flow().into_iter().flat_map(|flow| [flow.from, flow.to]).flatten();
        self.failed.netuid.into_iter().chain(ends.map(|(_, netuid)| netuid))
    }

    fn owner_of_subnet(&self, netuid: u16) -> Option<AccountId> {
        subnets::subnet(self.failed.state, netuid)?.owner
    }

    fn development_call(&self) -> Option<Vec<Fix>> {
        let Call::SetParam { netuid, param, value } = *self.failed.call else { return None };
        let call = Call::DevSetParam { netuid, param, value };

        let is_development = NetworkKind::of(self.failed.state).is_development();
        is_development.then(|| Fix::any_of(&self.failed.describe(), [Change::Call(call.into())]))
    }

    fn required_version(&self) -> Option<Vec<Fix>> {
        let key = params::subnet(self.failed.state, self.failed.netuid?).weights_version_key;
        Some(Fix::any_of(&self.failed.describe(), [Change::VersionKey(key)]))
    }

    fn fewer_uids(&self) -> Option<Vec<Fix>> {
        let Call::SetParam { netuid, param: ParamId::mechanism_count, value } = *self.failed.call else {
            return None;
        };
        let uids = i128::from(MAX_UIDS).checked_div(value)?;
        Some(self.set_param(&self.failed.describe(), netuid?, ParamId::max_allowed_uids, uids))
    }
}

/// The numbers 1, 2, 5, 10, 20 and so on, times `unit`, up to the supply of a token.
fn round_amounts(unit: u64) -> impl Iterator<Item = u64> {
    let powers = std::iter::successors(Some(unit), |power| power.checked_mul(10));
    powers.flat_map(|power| [power, 2 * power, 5 * power]).take_while(|amount| *amount <= MAX_SUPPLY)
}

/// The step that mints the TAO which `signer` lacks for a call and its fee. There is none if the signer has enough, or
/// if the network does not let everybody mint.
pub(super) fn funding(state: &dyn StateRead, next: u64, signer: AccountId, call: &Call) -> Vec<Step> {
    let lacks_tao = |state: &dyn StateRead| {
        error_of(state, next, &signer, call).is_some_and(|error| LACK_OF_TAO.contains(&error))
    };
    let lacks_fee = !call.is_free() && !call.is_development() && balance(state, &signer) < ENOUGH_FOR_A_FEE;
    if !NetworkKind::of(state).is_open() || !(lacks_fee || lacks_tao(state)) {
        return Vec::new();
    }

    let mint = |units| Call::DevFund { account: signer, amount: Tao::new(units) };
    let is_enough = |units: &u64| {
        let mut funded = Overlay::new(state);
        execute(&mut funded, next, &signer, &mint(units - ENOUGH_FOR_A_FEE.units())).is_ok()
            && !lacks_tao(&funded)
    };
    let enough = round_amounts(RAO_PER_TAO).find(is_enough);
    Vec::from_iter(enough.map(|units| Step::Send { signer, call: mint(units).into() }))
}
