//! What all calls share: common imports, the [`Origin`] of a call with its rights, and the [`CostMeter`].

use crate::call::Filter;
pub(crate) use crate::{
    block::BlockContext,
    call::Call,
    crypto::{AccountId, Hash},
    error::{CallError, ensure},
    event::Event,
    extensions::lifecycle::check_hotkey,
    ledger::{
        accounts,
        added_params::{self, has_rule},
        authorities, children, claims, commits, epochs, identities, issuance, locks, maturity, neurons,
        params, pool_tax,
        pools::{self, Position, Terms},
        registration, stakes,
        subnets::{self, ROOT, Subnet, SubnetState},
        timelocks,
    },
    old_rules,
    params::runtimes::RuntimeRule,
    state::{Overlay, StateRead},
};
pub(crate) use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool, Pricing},
};

/// The upper limit on a subnet's `max_allowed_uids * mechanism_count` under Yuma. It bounds the work of an epoch.
pub const MAX_UIDS: u16 = 256;

/// The events of a call, or the error of the first check that fails.
pub(crate) type CallResult = Result<Vec<Event>, CallError>;

/// Who makes a call.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin<'a> {
    pub(crate) account: &'a AccountId,
    /// Whether the account uses the rights of governance, if it has them.
    pub(crate) may_govern: bool,
    /// The restrictions of the proxies through which the call has come.
    pub(crate) filter: Filter,
    /// The position of the transaction in its block, counted from 1; 0 if it is not known.
    pub(crate) position: u32,
    /// Whether the call has come in an *extrinsic* (a transaction in Substrate's format, as the SDK sends them).
    pub(crate) is_extrinsic: bool,
}

impl Origin<'_> {
    /// The origin of a native transaction: the account with all its rights.
    pub(crate) const fn key(account: &AccountId) -> Origin<'_> {
        Origin { account, may_govern: true, filter: Filter::OPEN, position: 0, is_extrinsic: false }
    }
}

/// The role in which an account makes a call about a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// The owner of the subnet. Rate limits apply to this role.
    Owner,
    /// Governance: the sudo account.
    Root,
}

/// The role that `origin` has on a subnet. An account that is both owner and governance acts as governance.
pub(crate) fn role_over(state: &dyn StateRead, origin: Origin<'_>, netuid: u16) -> Result<Role, CallError> {
    let subnet = subnets::subnet(state, netuid).ok_or(CallError::SubnetDoesNotExist)?;
    if ensure_sudo(state, origin).is_ok() {
        return Ok(Role::Root);
    }

    ensure(subnet.owner == Some(*origin.account), CallError::BadOrigin)?;
    Ok(Role::Owner)
}

/// Checks that `origin` is governance (the sudo account).
pub(crate) fn ensure_sudo(state: &dyn StateRead, origin: Origin<'_>) -> Result<(), CallError> {
    let governs = crate::ledger::governance::governance(state).account == *origin.account;
    ensure(origin.may_govern && governs, CallError::BadOrigin)
}

/// Whether registrations and the calls of a subnet's owner have today's checks. This is false only under runtime 425
/// and under revision 1.
pub(crate) fn has_revised_checks(state: &dyn StateRead) -> bool {
    has_rule(state, RuntimeRule::RevisedSubnetChecks)
}

/// How many of the signer's hotkeys a call can read at no extra cost (see `entries.rs`).
pub(crate) const FEW_HOTKEYS: usize = 16;

/// Adds up the extra cost of the state entries that a call touches (see `entries.rs`). The meter stops counting once
/// the sum exceeds its bound, `most`.
pub(crate) struct CostMeter {
    /// The cost so far.
    pub(crate) sum: u64,
    /// The bound on `sum`.
    pub(crate) most: u64,
    /// The number of entries that have been counted.
    pub(crate) entries: u64,
}

impl CostMeter {
    pub(crate) const fn new(most: u64) -> CostMeter {
        CostMeter { sum: 0, most, entries: 0 }
    }

    /// The sum; `None` if it is above the bound.
    pub(crate) fn total(&self) -> Option<u64> {
        (self.sum <= self.most).then_some(self.sum)
    }

    /// Adds `cost` for each entry, while the sum is within the bound.
    pub(crate) fn add<T>(&mut self, cost: u64, entries: impl IntoIterator<Item = T>) {
        let mut entries = entries.into_iter();
        while cost > 0 && self.sum <= self.most && entries.next().is_some() {
            self.sum = self.sum.saturating_add(cost);
            self.entries = self.entries.saturating_add(1);
        }
    }

    /// Adds the totals of `other` to this meter.
    pub(crate) const fn include(&mut self, other: &CostMeter) {
        self.sum = self.sum.saturating_add(other.sum);
        self.entries = self.entries.saturating_add(other.entries);
    }

    /// Whether the sum is above the bound, so that further entries need not be read.
    pub(crate) const fn is_over(&self) -> bool {
        self.sum > self.most
    }
}
