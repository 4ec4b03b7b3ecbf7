//! The types of proxies, and the calls that each type may make (proxies.md section 2).
//!
//! Rules:
//! 1. The table at the end of this file has a row for every call, by its [name](Call::name). `Any` may make all calls.
//! 2. A filter judges only the call itself. The calls inside it are judged one by one when they are made.
//! 3. A proxy can add or remove only a proxy whose type its own type [covers](ProxyType::covers).
//! 4. These are the filters of the public network's newest runtime, whichever runtime the network has.

use super::{BatchMode, Call};
use crate::params::{Param, ParamId, WhoMaySet};
use ProxyType::*;
use borsh::{BorshDeserialize, BorshSerialize};
use parity_scale_codec::{Decode, Encode};
use serde::Serialize;

/// A `SmallTransfer` proxy moves less than this many base units of TAO or alpha in one call.
pub const SMALL_TRANSFER: u64 = 500_000_000;

macro_rules! proxy_types {
    ($($name:ident)*) => {
        /// What a proxy may do. The names and their numbers are the public network's.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[derive(BorshSerialize, BorshDeserialize, Encode, Decode, Serialize)]
        #[allow(missing_docs)]
        pub enum ProxyType {
            $($name),*
        }

        impl ProxyType {
            /// All types, by number.
            pub const ALL: &[ProxyType] = &[$($name),*];

            /// The name of the type, such as `NonTransfer`.
            pub const fn name(self) -> &'static str {
                match self { $($name => stringify!($name)),* }
            }
        }
    };
}

proxy_types! {
    Any Owner NonCritical NonTransfer Senate NonFungible Triumvirate Governance Staking Registration Transfer
    SmallTransfer RootWeights ChildKeys SudoUncheckedSetCode SwapHotkey SubnetLeaseBeneficiary RootClaim BasketTrading
    Validate Weights Lock GammaSpend
}

impl ProxyType {
    /// Whether the public network has retired this type. Such a proxy can be added, but can make no call.
    pub const fn is_deprecated(self) -> bool {
        matches!(self, Senate | Triumvirate | Governance | RootWeights)
    }

    /// Whether a proxy of this type may make `call`.
    pub fn allows(self, call: &Call) -> bool {
        match (self, call) {
            (Any, _) => true,
            (_, Call::Batch { mode: BatchMode::All, .. }) => !self.is_deprecated() && self != GammaSpend,
            (SmallTransfer, Call::Transfer { amount, .. } | Call::TransferKeepAlive { amount, .. }) => {
                amount.units() < SMALL_TRANSFER
            }
            (
                SmallTransfer,
                Call::TransferStake { amount, .. } | Call::TransferStakeAndHotkey { amount, .. },
            ) => amount.units() < SMALL_TRANSFER,
            (_, Call::AddProxy { proxy_type, .. } | Call::RemoveProxy { proxy_type, .. })
                if !self.covers(*proxy_type) =>
            {
                false
            }
            (Owner | SubnetLeaseBeneficiary, Call::SetParam { param, .. }) => is_for_owners(*param),
            _ => row(call.name()).is_some_and(|types| types.contains(&self)),
        }
    }

    /// Whether a proxy of this type may hand out the type `other`.
    pub fn covers(self, other: ProxyType) -> bool {
        let is_below_non_transfer = !matches!(
            other,
            Any | NonCritical
                | Transfer
                | SmallTransfer
                | SudoUncheckedSetCode
                | SubnetLeaseBeneficiary
                | BasketTrading
                | GammaSpend
        );
        self == other || self == Any || self == NonTransfer && is_below_non_transfer
    }
}

fn is_for_owners(param: ParamId) -> bool {
    matches!(param, ParamId::difficulty | ParamId::min_difficulty)
        || Param::by_id(param).is_some_and(|param| matches!(param.who, WhoMaySet::Owner(..)))
}

/// The types of all proxies through which a call has come. Each of them must allow it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Filter(u32);

impl Filter {
    /// Allows every call.
    pub(crate) const OPEN: Filter = Filter(1 << Any as u8);

    /// The filter behind one more proxy.
    pub(crate) const fn and(self, proxy_type: ProxyType) -> Filter {
        Filter(self.0 | 1 << proxy_type as u8)
    }

    pub(crate) fn allows(self, call: &Call) -> bool {
        let allows = |proxy_type: &ProxyType| self.and(*proxy_type) != self || proxy_type.allows(call);
        self == Filter::OPEN || ProxyType::ALL.iter().all(allows)
    }
}

macro_rules! rows {
    ($($types:tt => $($call:ident)*;)*) => {
        /// The types besides `Any` that may make the call with this name; `None` if the table lacks the name.
        pub(crate) fn row(name: &str) -> Option<&'static [ProxyType]> {
            match name {
                $($(stringify!($call))|* => Some(&$types),)*
                _ => None,
            }
        }
    };
}

rows! {
    [Transfer, NonCritical] => transfer transfer_keep_alive transfer_all transfer_stake transfer_stake_and_hotkey;
    [NonCritical] => force_set_balance;
    [Staking, NonCritical, NonTransfer] =>
        add_stake add_stake_limit remove_stake remove_stake_limit remove_stake_full_limit unstake_all unstake_all_alpha
        move_stake move_stake_limit swap_stake swap_stake_limit stake_into_basket add_collateral set_min_collateral;
    [Lock, NonCritical, NonTransfer] => lock_stake move_lock set_perpetual_lock;
    [SwapHotkey, NonCritical, NonTransfer] => swap_hotkey swap_hotkey_v2;
    [NonCritical, NonTransfer] =>
        add_stake_burn recycle_alpha burn_alpha register_network register_network_with_identity;
    [Registration, NonTransfer] => burned_register register_limit;
    [NonTransfer] => root_register;
    [NonTransfer, NonFungible] => root_dissolve_network;
    [BasketTrading] => swap_basket swap_basket_many;

    // The three broad types may make all calls of these rows.
    [Registration, NonCritical, NonTransfer, NonFungible] => register pow_register;
    [RootClaim, Staking, NonCritical, NonTransfer, NonFungible] => claim_root claim_root_with_hotkey;
    [Staking, NonCritical, NonTransfer, NonFungible] => set_root_claim_type;
    [ChildKeys, NonCritical, NonTransfer, NonFungible] => set_children set_childkey_take;
    [Weights, Validate, NonCritical, NonTransfer, NonFungible] =>
        set_weights set_mechanism_weights batch_set_weights commit_weights batch_commit_weights reveal_weights
        batch_reveal_weights commit_timelocked_weights;
    [Validate, NonCritical, NonTransfer, NonFungible] =>
        serve_axon serve_axon_tls serve_prometheus associate_evm_key set_commitment;
    [Owner, SubnetLeaseBeneficiary, NonCritical, NonTransfer, NonFungible] =>
        set_subnet_identity update_symbol sudo_set_alpha_values set_mechanism_split sudo_trim_to_max_allowed_uids
        sudo_trim_null_uids_batch set_subnet_emission_weights set_subnet_emission_weights_v2;
    [SubnetLeaseBeneficiary, NonCritical, NonTransfer, NonFungible] => start_call;
    [NonCritical, NonTransfer, NonFungible] =>
        batch remark set_param trigger_epoch try_associate_hotkey set_coldkey_auto_stake_hotkey increase_take
        decrease_take set_reject_locked_alpha set_auto_parent_delegation_enabled set_identity
        enable_voting_power_tracking disable_voting_power_tracking proxy proxy_announced add_proxy remove_proxy
        create_pure remove_announcement reject_announcement poke_deposit set_real_pays_fee;

    // Calls that could take over an account or a subnet.
    [] => announce remove_proxies kill_pure set_sn_owner_hotkey announce_coldkey_swap swap_coldkey_announced
        dispute_coldkey_swap clear_coldkey_swap_announcement reset_coldkey_swap accept_coldkey_swap swap_coldkey;
    // Contracts, and the features that only this network has.
    [] => ethereum_transact hand_over accept_governance set_guardian propose vote vote_as_hotkey withdraw_proposal
        veto_proposal set_authorities enter_safe_mode leave_safe_mode set_guard freeze_coldkey collect_payment
        close_channel join_authorities leave_authorities unjail_authority set_consensus_mode;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_call_has_a_row() {
        let calls = Call::one_of_each().filter(|call| !call.is_development());
        let missing: Vec<&str> = calls.map(|call| call.name()).filter(|name| row(name).is_none()).collect();
        assert!(missing.is_empty(), "say in call/filters.rs which proxies may make these calls: {missing:?}");
    }

    #[test]
    fn no_proxy_can_hand_out_more_than_it_has() {
        for (&outer, &inner) in
            ProxyType::ALL.iter().flat_map(|one| ProxyType::ALL.iter().map(move |two| (one, two)))
        {
            let mut beyond = Call::one_of_each().filter(|call| inner.allows(call) && !outer.allows(call));
            assert!(!outer.covers(inner) || beyond.next().is_none(), "{outer:?} covers {inner:?}");
        }
        let covered = ProxyType::ALL.iter().filter(|other| NonTransfer.covers(**other));
        assert!(covered.map(|other| *other as u8).eq([1, 3, 4, 5, 6, 7, 8, 9, 12, 13, 15, 17, 19, 20, 21]));
    }
}
