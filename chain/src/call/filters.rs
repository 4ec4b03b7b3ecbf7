//! The types of proxies, and the calls that each type may make (proxies.md section 2).
//!
//! A *proxy* is a key that an account allows to make calls in its name. The proxy's type limits which calls.
//!
//! Rules:
//! 1. Each row of `calls!` names one of the groups of types at the end of this file. `Any` may make all calls.
//! 2. A filter checks only the call itself. The calls inside it are checked one by one when they are made.
//! 3. A proxy can add or remove only a proxy whose type its own type [covers](ProxyType::covers).
//! 4. These are the filters of subtensor's newest runtime, whichever runtime the network has. The chain asks
//!    `ledger::proxies::allows`, which knows where runtimes differ.

use super::{BatchMode, Call};
use crate::params::{Param, ParamId, WhoMaySet, availability::Availability};
use ProxyType::*;
use borsh::{BorshDeserialize, BorshSerialize};
use parity_scale_codec::{Decode, Encode};
use serde::Serialize;

/// A `SmallTransfer` proxy moves less than this many base units of TAO or alpha in one call.
pub const SMALL_TRANSFER: u64 = 500_000_000;

macro_rules! proxy_types {
    ($($name:ident)*) => {
        /// What a proxy may do. The names and their numbers are subtensor's.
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

// A type's number is its position in this list. Calls and stored grants contain that number, so a new type goes at
// the end. `Filter` has one bit for each type, so there can be at most 32.
proxy_types! {
    Any Owner NonCritical NonTransfer Senate NonFungible Triumvirate Governance Staking Registration Transfer
    SmallTransfer RootWeights ChildKeys SudoUncheckedSetCode SwapHotkey SubnetLeaseBeneficiary RootClaim BasketTrading
    Validate Weights Lock GammaSpend Lending
}

impl ProxyType {
    /// The runtimes that have this type.
    pub const fn availability(self) -> Availability {
        if matches!(self, Lending) { Availability::Since(608) } else { Availability::Always }
    }

    /// Whether subtensor has retired this type. Such a proxy can be added, but can make no call.
    pub const fn is_deprecated(self) -> bool {
        matches!(self, Senate | Triumvirate | Governance | RootWeights | GammaSpend)
    }

    /// Whether a proxy of this type may make `call`.
    pub fn allows(self, call: &Call) -> bool {
        match (self, call) {
            (Any, _) => true,
            // Nearly every type may make an atomic batch, because the calls inside it are checked again.
            (_, Call::Batch { mode: BatchMode::All, .. }) => !self.is_deprecated(),
            // The transaction inside the shield has its own signature.
            _ if call.is_shield() => !self.is_deprecated() && !matches!(self, Validate | Weights),
            (SmallTransfer, Call::Transfer { amount, .. } | Call::TransferKeepAlive { amount, .. }) => {
                amount.units() < SMALL_TRANSFER
            }
            // Besides TAO, this type may give a small amount of stake to another coldkey.
            (SmallTransfer, _) => call.stake_flow().is_some_and(|flow| {
                flow.recipient.is_some() && flow.amount.is_some_and(|amount| amount.units() < SMALL_TRANSFER)
            }),
            // A proxy must not grant or revoke more rights than it has itself.
            (_, Call::AddProxy { proxy_type, .. } | Call::RemoveProxy { proxy_type, .. })
                if !self.covers(*proxy_type) =>
            {
                false
            }
            (Owner | SubnetLeaseBeneficiary, Call::SetParam { param, .. }) => is_for_owners(*param),
            // All other cases follow the call's row in `calls!`.
            _ => call.proxy_types().contains(&self),
        }
    }

    /// Whether a proxy of this type may add or remove a proxy of the type `other`.
    pub(crate) fn covers(self, other: ProxyType) -> bool {
        let is_below_non_transfer = !matches!(
            other,
            Any | NonCritical
                | Transfer
                | SmallTransfer
                | SudoUncheckedSetCode
                | SubnetLeaseBeneficiary
                | BasketTrading
                | GammaSpend
                | Lending
        );

        self == other || self == Any || (self == NonTransfer && is_below_non_transfer)
    }
}

/// Whether the proxy of a subnet owner may ask to set this parameter.
fn is_for_owners(param: ParamId) -> bool {
    matches!(param, ParamId::difficulty | ParamId::min_difficulty)
        || Param::by_id(param).is_some_and(|param| matches!(param.who, WhoMaySet::Owner(..)))
}

/// The types of all proxies through which a call has come, as one bit per type. Each of them must allow the call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Filter(u32);

impl Filter {
    /// Allows every call.
    pub(crate) const OPEN: Filter = Filter(1 << Any as u8);

    /// The filter after the call has passed through one more proxy.
    pub(crate) const fn and(self, proxy_type: ProxyType) -> Filter {
        Filter(self.0 | 1 << proxy_type as u8)
    }

    /// Whether `allows` holds for each of the types.
    pub(crate) fn all(self, allows: impl Fn(ProxyType) -> bool) -> bool {
        let contains = |proxy_type: ProxyType| self.and(proxy_type) == self;
        self == Filter::OPEN
            || ProxyType::ALL.iter().all(|&proxy_type| !contains(proxy_type) || allows(proxy_type))
    }
}

// The groups: the types besides `Any` that may make a call.
pub(super) const TRANSFER: &[ProxyType] = &[Transfer, NonCritical];
pub(super) const NON_CRITICAL: &[ProxyType] = &[NonCritical];
pub(super) const STAKING: &[ProxyType] = &[Staking, NonCritical, NonTransfer];
pub(super) const LOCK: &[ProxyType] = &[Lock, NonCritical, NonTransfer];
pub(super) const SWAP_HOTKEY: &[ProxyType] = &[SwapHotkey, NonCritical, NonTransfer];
pub(super) const SPENDING: &[ProxyType] = &[NonCritical, NonTransfer];
pub(super) const REGISTRATION: &[ProxyType] = &[Registration, NonTransfer];
pub(super) const NON_TRANSFER: &[ProxyType] = &[NonTransfer];
pub(super) const CRITICAL: &[ProxyType] = &[NonTransfer, NonFungible];

// These groups include the three broad types: `NonCritical`, `NonTransfer` and `NonFungible`.
pub(super) const WORK: &[ProxyType] = &[Registration, NonCritical, NonTransfer, NonFungible];
pub(super) const ROOT_CLAIM: &[ProxyType] = &[RootClaim, Staking, NonCritical, NonTransfer, NonFungible];
pub(super) const CLAIM_TYPE: &[ProxyType] = &[Staking, NonCritical, NonTransfer, NonFungible];
pub(super) const CHILD_KEYS: &[ProxyType] = &[ChildKeys, NonCritical, NonTransfer, NonFungible];
pub(super) const WEIGHTS: &[ProxyType] = &[Weights, Validate, NonCritical, NonTransfer, NonFungible];
pub(super) const VALIDATE: &[ProxyType] = &[Validate, NonCritical, NonTransfer, NonFungible];
pub(super) const OWNER: &[ProxyType] =
    &[Owner, SubnetLeaseBeneficiary, NonCritical, NonTransfer, NonFungible];
pub(super) const LEASE: &[ProxyType] = &[SubnetLeaseBeneficiary, NonCritical, NonTransfer, NonFungible];
pub(super) const BROAD: &[ProxyType] = &[NonCritical, NonTransfer, NonFungible];

/// For calls that could take over an account or a subnet, contracts, and the features that only this network has.
pub(super) const ONLY_ANY: &[ProxyType] = &[];

#[cfg(test)]
mod tests {
    use super::*;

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
