//! The count of burned alpha (staking.md section 10.4).
//!
//! Rules:
//! 1. Burned alpha stays in `alpha_out`, but belongs to nobody. At the genesis, all of `alpha_out` that nobody owns
//!    counts as burned.
//! 2. The takeover of a subnet needs the count, because burned alpha cannot be locked.

use crate::{
    extensions::records,
    ledger::{
        added_params::runtime,
        claims, stakes,
        subnets::{self, ROOT, SubnetState},
    },
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::amount::Alpha;

tables! {
    ALPHA_BURNED: Table<u16, Alpha> = 214, "The burned alpha of each subnet.";
}

/// Whether the network counts burned alpha, for the takeover of subnets or as a record for clients.
pub fn is_counted(state: &dyn StateRead) -> bool {
    runtime(state).takeover_by_leader || records::are_kept(state)
}

/// The counted alpha of a subnet.
pub fn counted(state: &dyn StateRead, netuid: u16) -> Alpha {
    ALPHA_BURNED.read(state, &netuid)
}

/// The counted alpha of a subnet, or zero under runtime 425, which keeps the count only as a record for clients.
pub(crate) fn relied_on(state: &dyn StateRead, netuid: u16) -> Alpha {
    if runtime(state).takeover_by_leader { counted(state, netuid) } else { Alpha::ZERO }
}

/// The alpha outside a subnet's pool that is neither staked nor owed to anybody, rounding included. This reads the
/// stakes of all hotkeys.
pub fn unowned(state: &dyn StateRead, netuid: u16) -> Alpha {
    let subnet = subnets::state_of(state, netuid).unwrap_or_default();
    let staked = stakes::share_pools(state, netuid).into_iter().map(|(_, pool)| pool.value);
    let pending = [subnet.pending.for_epoch(), subnet.pending.owner, claims::unclaimed(state, netuid)];

    // Start from all alpha outside the pool, and subtract everything that has an owner.
    let out = subnet.alpha_out.saturating_add(subnet.totals.recycled_and_paid);
    staked.chain(pending).chain([subnet.protocol_alpha]).fold(out, Alpha::saturating_sub)
}

/// Counts alpha that was burned.
pub(crate) fn count(state: &mut Overlay<'_>, netuid: u16, amount: Alpha) {
    if !amount.is_zero() && is_counted(state) {
        let sum = counted(state, netuid).saturating_add(amount);
        ALPHA_BURNED.put(state, &netuid, &sum);
    }
}

/// Starts the count, once the genesis is complete (rule 1).
pub(crate) fn start(state: &mut Overlay<'_>) {
    if is_counted(state) {
        for netuid in subnets::netuids(state).into_iter().filter(|netuid| *netuid != ROOT) {
            let amount = unowned(state, netuid);
            ALPHA_BURNED.put_or_remove(state, &netuid, &amount);
        }
    }
}

/// Sets the count to that of the network from which the subnet was copied.
pub(crate) fn restore(state: &mut Overlay<'_>, netuid: u16, amount: Alpha) {
    ALPHA_BURNED.put_or_remove(state, &netuid, &amount);
}

/// Removes the count of a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    ALPHA_BURNED.remove(state, &netuid);
}

/// The alpha that is neither burned nor the protocol's. Under runtime 425, it is all of `alpha_out`.
pub(crate) fn lockable(state: &dyn StateRead, netuid: u16, subnet: &SubnetState) -> Alpha {
    if runtime(state).takeover_by_leader {
        subnet.alpha_out.saturating_sub(subnet.protocol_alpha).saturating_sub(counted(state, netuid))
    } else {
        subnet.alpha_out
    }
}
