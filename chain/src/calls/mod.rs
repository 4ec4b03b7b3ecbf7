//! The calls of accounts. Start reading at [`dispatch()`], which routes each call to the function that executes it.
//!
//! Rules:
//! 1. Calls enter through [`dispatch()`], after the checks of signature, nonce and fee. A failed call changes nothing.
//! 2. The checks of a call run in the same order as on the public network, so that a call fails with the same error.

mod bounds;
mod create;
mod dispatch;
mod dissolve;
mod entries;
mod extensions;
mod governance;
mod keys;
mod locking;
mod owner;
mod register;
mod serve;
mod split;
mod stake;
mod stake_moves;
mod weights;

#[doc(hidden)]
pub use bounds::errors_of_bounds;
pub use create::lock_cost;
pub(crate) use create::{check_creation_rate, check_price_signed, create_subnet, free_symbol};
pub use dispatch::dispatch;
pub(crate) use dispatch::{check_development, try_call};
pub(crate) use dissolve::continue_dissolution;
pub use dissolve::{is_dissolution_pending, subnet_slots};
pub(crate) use entries::cost_of_fee_check;
pub use entries::{can_have_entries, can_have_many_entries, count_entries};
pub use extensions::restrictions::{max_fee, payer};
pub(crate) use extensions::{
    channels::collection_fee,
    free_failures, origins,
    proposals::{enact, end_phases},
    restrictions, work,
};
#[doc(hidden)]
pub use extensions::{choices::terms, restrictions::is_free};
pub use governance::MAX_UIDS;
pub use stake::{least_stake, max_unstaked};
pub use weights::{COMMIT_REVEAL_VERSION, MAX_SEALED_BYTES, check_revealed};
pub(crate) use weights::{Submission, check_and_store_weights};

/// The imports that all files in this folder share.
mod prelude {
    pub(super) use super::{CallResult, Origin, Role, ensure_sudo, has_revised_checks, role_over};
    pub(super) use crate::{
        block::BlockContext,
        call::Call,
        crypto::{AccountId, Hash},
        error::{CallError, ensure},
        event::Event,
        ledger::{
            accounts,
            added_params::{self, has_rule},
            authorities, children, claims, commits, epochs, identities, issuance, locks, neurons, params,
            pools::{self, Position, Terms},
            registration::{self, check_hotkey},
            stakes,
            subnets::{self, ROOT, Subnet, SubnetState},
            swaps, timelocks,
        },
        old_rules,
        params::runtimes::RuntimeRule,
        state::{Overlay, StateRead},
    };
    pub(super) use taonet_subnets::{
        amount::{Alpha, Tao},
        fixed::U64F64,
        pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool},
    };
}
use crate::call::Filter;
use prelude::*;

/// The events of a call, or the error of the first check that fails.
type CallResult = Result<Vec<Event>, CallError>;

/// Who makes a call.
#[derive(Clone, Copy, Debug)]
struct Origin<'a> {
    account: &'a AccountId,
    /// Whether the account uses the rights of governance, if it has them.
    may_govern: bool,
    /// What the proxies allow through which the call has come.
    filter: Filter,
    /// The position of the transaction in its block, counted from 1; 0 if it is not known.
    position: u32,
    /// Whether the call has come in an extrinsic.
    is_extrinsic: bool,
}

impl Origin<'_> {
    /// The origin of a native transaction: the account with all its rights.
    const fn key(account: &AccountId) -> Origin<'_> {
        Origin { account, may_govern: true, filter: Filter::OPEN, position: 0, is_extrinsic: false }
    }
}

/// The role in which an account makes a call about a subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    /// The owner of the subnet. Rate limits apply to this role.
    Owner,
    /// Governance: the sudo account.
    Root,
}

/// The role that `origin` has on a subnet. An account that is both owner and governance acts as governance.
fn role_over(state: &dyn StateRead, origin: Origin<'_>, netuid: u16) -> Result<Role, CallError> {
    let subnet = subnets::subnet(state, netuid).ok_or(CallError::SubnetDoesNotExist)?;
    if ensure_sudo(state, origin).is_ok() {
        return Ok(Role::Root);
    }
    ensure(subnet.owner == Some(*origin.account), CallError::BadOrigin)?;
    Ok(Role::Owner)
}

/// Checks that `origin` is governance (the sudo account).
fn ensure_sudo(state: &dyn StateRead, origin: Origin<'_>) -> Result<(), CallError> {
    let governs = crate::ledger::governance::governance(state).account == *origin.account;
    ensure(origin.may_govern && governs, CallError::BadOrigin)
}

/// Whether registrations and the calls of a subnet's owner have the checks that runtime 495 has added.
fn has_revised_checks(state: &dyn StateRead) -> bool {
    has_rule(state, RuntimeRule::RevisedSubnetChecks)
}

/// How many of the signer's hotkeys a call can read at no extra cost (see `entries.rs`).
pub(crate) const FEW_HOTKEYS: usize = 16;

/// Adds up the extra cost of the state entries that a call touches (see `entries.rs`). The meter stops counting once
/// the sum exceeds its bound, `most`.
struct CostMeter {
    sum: u64,
    most: u64,
    entries: u64,
}

impl CostMeter {
    const fn new(most: u64) -> CostMeter {
        CostMeter { sum: 0, most, entries: 0 }
    }

    /// The sum; `None` if it is above the bound.
    fn total(&self) -> Option<u64> {
        (self.sum <= self.most).then_some(self.sum)
    }

    /// Adds `cost` for each entry, while the sum is within the bound.
    fn add<T>(&mut self, cost: u64, entries: impl IntoIterator<Item = T>) {
        let mut entries = entries.into_iter();
        while cost > 0 && self.sum <= self.most && entries.next().is_some() {
            self.sum = self.sum.saturating_add(cost);
            self.entries = self.entries.saturating_add(1);
        }
    }

    /// Adds the totals of `other` to this meter.
    const fn include(&mut self, other: &CostMeter) {
        self.sum = self.sum.saturating_add(other.sum);
        self.entries = self.entries.saturating_add(other.entries);
    }

    /// Whether the sum is above the bound, so that further entries need not be read.
    const fn is_over(&self) -> bool {
        self.sum > self.most
    }
}

#[cfg(test)]
mod tests;
