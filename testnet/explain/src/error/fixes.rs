//! Proposes ways to get past the error of a call, best first. `hint.rs` tries them, so a proposal need not work.

mod accounts;
mod amounts;
mod stake;
mod steps;

use super::{
    failed_call::FailedCall,
    fix::{Change, Fix},
    funds::LACK_OF_TAO,
};
use taonet_chain::{
    AccountId, Call, CallError, Code, NetworkKind,
    calls::MAX_UIDS,
    ledger::{params, subnets},
    params::ParamId,
};

impl FailedCall<'_> {
    pub(super) fn fixes(&self) -> Vec<Fix> {
        use CallError::*;
        let fixes = match self.error {
            HotKeyAccountNotExists if matches!(self.call, Call::JoinAuthorities { .. }) => {
                self.node_as_candidate()
            }
            HotKeyAccountNotExists | NonAssociatedColdKey | HotKeyNotRegisteredInSubNet | NotCandidate
                if self.omitted_hotkey().is_some() =>
            {
                self.other_hotkey()
            }
            AmountTooLow | NotEnoughStakeToWithdraw if self.has_no_stake() => {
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
            SlippageTooHigh => Some(self.partial_fill_or_looser_limit()),
            PriceLimitExceeded | RegistrationPriceLimitExceeded => self.looser_limit(),
            DelegateTakeTooHigh | InvalidChildkeyTake => Some(self.highest_take()),
            IncorrectWeightVersionKey => self.required_version(),

            SubtokenDisabled => self.start_subnet(),
            HotKeyAccountNotExists => self.claim_hotkey(),
            NeuronNoValidatorPermit => self.earn_permit(),
            NotEnoughAuthorityStake | NotEnoughStakeToSetChildkeys | StakeTooLowForRoot => self.stake_more(),
            NotProxy => self.add_proxy(),
            AccountRejectsLockedAlpha => self.accept_locks(),
            error if LACK_OF_TAO.contains(&error) => Some(vec![self.fund()]),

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

    /// The subnets on which the call acts.
    fn netuids(&self) -> impl Iterator<Item = u16> {
        let ends = self.call.stake_flow().into_iter().flat_map(|flow| [flow.from, flow.to]).flatten();
        self.netuid.into_iter().chain(ends.map(|(_, netuid)| netuid))
    }

    fn owner_of_subnet(&self, netuid: u16) -> Option<AccountId> {
        subnets::subnet(self.state, netuid)?.owner
    }

    fn development_call(&self) -> Option<Vec<Fix>> {
        let Call::SetParam { netuid, param, value } = *self.call else { return None };
        let call = Call::DevSetParam { netuid, param, value };

        let is_development = NetworkKind::of(self.state).is_development();
        is_development.then(|| Fix::any_of(&self.describe(), [Change::Call(call.into())]))
    }

    fn required_version(&self) -> Option<Vec<Fix>> {
        let key = params::subnet(self.state, self.netuid?).weights_version_key;
        Some(Fix::any_of(&self.describe(), [Change::VersionKey(key)]))
    }

    fn fewer_uids(&self) -> Option<Vec<Fix>> {
        let Call::SetParam { netuid, param: ParamId::mechanism_count, value } = *self.call else {
            return None;
        };
        let uids = i128::from(MAX_UIDS).checked_div(value)?;
        Some(self.set_param(&self.describe(), netuid?, ParamId::max_allowed_uids, uids))
    }
}
