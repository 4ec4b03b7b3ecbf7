//! How hotkey swaps differed under revision 1, and under runtimes 425 and 495. Under today's rules, each function here
//! returns `None` or `false`, and [`Swap`] is not used.

use super::{Correction, keys::has_first_hotkey_swaps, lacks};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    extensions::lifecycle::check_hotkey,
    ledger::{
        accounts, added_params, authorities, baskets, children, claims, collateral, commits, epochs,
        identities, locks, neurons, params, stakes,
        subnets::{self, ROOT, Subnet},
        swaps, voting_power,
    },
    state::{Overlay, StateRead},
};
use taonet_subnets::amount::Tao;

/// The maximum number of locks, over all subnets, that an old swap with `keep_stake` pays for.
const MAX_LOCKS_WITHOUT_STAKE: usize = 1_000;

/// The subnet of the first lock that is one too many for such a swap. From there on, locks stay and cost nothing.
pub(crate) fn netuid_of_first_excess_lock(
    state: &dyn StateRead,
    netuids: &[u16],
    old: &AccountId,
) -> Option<u16> {
    let mut netuid_of_each_lock =
        netuids.iter().flat_map(|netuid| locks::lockers(state, *netuid, old).map(|_| *netuid));
    netuid_of_each_lock.nth(MAX_LOCKS_WITHOUT_STAKE)
}

fn is_old(state: &dyn StateRead) -> bool {
    lacks(state, Correction::KeySwapChecks)
}

/// Whether the price of a swap, of a hotkey or of a coldkey, can be paid out of the existential deposit.
pub(crate) fn may_spend_deposit(state: &dyn StateRead) -> bool {
    is_old(state)
}

/// The old checks of a swap from `old` to `new`, on one subnet or on all. Both runtimes check in the same order, in
/// which the new hotkey's slots come before the rate limit.
pub(crate) fn check(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    old: &AccountId,
    new: &AccountId,
    netuid: Option<u16>,
    keep_stake: bool,
) -> Option<Result<(), CallError>> {
    is_old(state).then(|| check_as_before(state, now, origin, old, new, netuid, keep_stake))
}

fn check_as_before(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    old: &AccountId,
    new: &AccountId,
    netuid: Option<u16>,
    keep_stake: bool,
) -> Result<(), CallError> {
    let is_own = stakes::owner(state, old) == Some(*origin) && stakes::is_new_or_owned(state, new, origin);
    ensure(is_own, CallError::NonAssociatedColdKey)?;
    ensure(old != new, CallError::NewHotKeyIsSameWithOld)?;

    // Collateral must follow its UID, so the stake that contains it cannot stay with the old hotkey.
    if keep_stake && added_params::runtime(state).collateral {
        let netuids = netuid.map_or_else(|| subnets::netuids(state), |netuid| vec![netuid]);
        let has_collateral = |netuid| collateral::collateral(state, netuid, old, origin).is_some();
        ensure(!netuids.into_iter().any(has_collateral), CallError::KeepStakeBlockedByCollateral)?;
    }

    check_hotkey(state, origin, new)?;
    ensure(netuid.is_none_or(|netuid| subnets::exists(state, netuid)), CallError::SubnetNotExists)?;

    // The new hotkey must have no slot on the swapped subnets. A slot on root is ignored if the hotkey does not lend
    // to new subnets, as after a registration by a third party.
    let is_swapped_on = |subnet| netuid.is_none_or(|netuid| netuid == subnet);
    let counts = |subnet| subnet != ROOT || children::lends_to_new_subnets(state, new);
    let slots = neurons::registrations(state, new);
    let has_slot = slots.into_iter().any(|(subnet, _)| is_swapped_on(subnet) && counts(subnet));
    ensure(!has_slot, CallError::HotKeyAlreadyRegisteredInSubNet)?;

    let limit = params::network(state).tx_rate_limit;
    let has_waited = limit == 0 || has_waited(swaps::clock(state, origin), now, limit);
    ensure(has_waited, CallError::HotKeySetTxRateLimitExceeded)?;

    if !is_swapped_on(ROOT) {
        return Ok(());
    }

    // On root, the new hotkey must have no stake of the signer, no dividends and no basket to collide with.
    let is_clean = stakes::stake(state, ROOT, new, origin).is_zero() && claims::rates(state, new).is_empty();
    let has_room_for_basket = keep_stake || baskets::basket(state, new).is_none();
    ensure(is_clean && has_room_for_basket, CallError::NewHotKeyNotCleanForRootSwap)?;

    // Stake that can still be slashed must not move.
    let is_bound = !keep_stake && authorities::is_slashable(state, old, origin, now);
    ensure(!is_bound, CallError::StakeUnavailable)
}

/// The old check of the wait between two swaps. Only a swap on one subnet has such a wait, and its price is checked
/// first. Returns the subnets to which the wait applies.
pub(crate) fn check_intervals(
    state: &dyn StateRead,
    now: u64,
    origin: &AccountId,
    netuid: Option<u16>,
) -> Option<Result<Vec<u16>, CallError>> {
    is_old(state).then(|| {
        let Some(netuid) = netuid else { return Ok(Vec::new()) };

        let network = params::network(state);
        let can_pay = accounts::balance(state, origin) >= Tao::new(network.key_swap_on_subnet_cost);
        ensure(can_pay, CallError::NotEnoughBalanceToPaySwapHotKey)?;

        let last = swaps::subnet_clock(state, netuid, origin);
        ensure(
            has_waited(last, now, network.hotkey_swap_interval),
            CallError::HotKeySwapOnSubnetIntervalNotPassed,
        )?;

        Ok(vec![netuid])
    })
}

/// Whether more than `interval` blocks have passed since the block `last`, if there was one.
fn has_waited(last: Option<u64>, now: u64, interval: u64) -> bool {
    last.is_none_or(|last| now.saturating_sub(last) > interval)
}

/// Whether the new hotkey's slot on root is no obstacle. A stranger may have registered it there, which shows in that
/// it does not lend to new subnets.
pub(crate) fn ignores_root_slot(state: &dyn StateRead, new: &AccountId) -> bool {
    has_first_hotkey_swaps(state) && !children::lends_to_new_subnets(state, new)
}

/// Whether the new hotkey can take over on root. Only the signer's own root stake with it is an obstacle.
pub(crate) fn is_clean_on_root(
    state: &dyn StateRead,
    origin: &AccountId,
    new: &AccountId,
    keep_stake: bool,
) -> Option<bool> {
    has_first_hotkey_swaps(state).then(|| {
        stakes::stake(state, ROOT, new, origin).is_zero()
            && claims::rates(state, new).is_empty()
            && (keep_stake || baskets::basket(state, new).is_none())
    })
}

/// A swap on one subnet under runtime 425 or 495.
pub(crate) struct Swap<'a> {
    pub(crate) old: &'a AccountId,
    pub(crate) new: &'a AccountId,
    pub(crate) keep_stake: bool,
    /// Whether the links to parents and children fit into the block.
    pub(crate) moves_links: bool,
    /// Whether the locks fit into the block.
    pub(crate) moves_locks: bool,
}

impl Swap<'_> {
    /// Moves everything but links and stake. Commits, the commitment and the locks follow, even if the stake stays.
    pub(crate) fn move_roles(&self, state: &mut Overlay<'_>, netuid: u16, now: u64) {
        let Swap { old, new, .. } = *self;

        // Only the owners of neurons get the new auto-stake hotkey.
        if neurons::uid(state, netuid, old).is_some() {
            for neuron in neurons::neurons(state, netuid) {
                if let Some(coldkey) = stakes::owner(state, &neuron.hotkey)
                    && stakes::auto_stake(state, &coldkey, netuid) == Some(*old)
                {
                    stakes::set_auto_stake(state, &coldkey, netuid, new);
                }
            }
        }

        if neurons::uid(state, netuid, new).is_none() {
            neurons::rename(state, netuid, old, new);
            voting_power::rename(state, netuid, old, new);
        } else {
            // Both hotkeys keep their slots on root (`ignores_root_slot`). The owner now uses the new one, so it lends.
            children::set_lends_to_new_subnets(state, new, true);
        }
        if netuid == ROOT && self.moves_links {
            children::move_opt_out(state, old, new);
        }

        identities::rename(state, netuid, old, new);
        for index in epochs::indices(state, netuid) {
            commits::rename(state, index, old, new);
        }

        let owned = subnets::subnet(state, netuid).filter(|subnet| subnet.owner_hotkey == Some(*old));
        if self.moves_locks {
            locks::swap_hotkey(state, netuid, old, new, now);
        } else if owned.is_some() {
            locks::swap_roles(state, netuid, old, new, now);
        }
        if let Some(subnet) = owned {
            subnets::put_subnet(state, netuid, &Subnet { owner_hotkey: Some(*new), ..subnet });
        }

        // A lower take passes with the stake, and the rate limit counts from the later change.
        let take = |hotkey| stakes::take(state, hotkey).unwrap_or(stakes::DEFAULT_TAKE);
        let moved = take(old);
        if !self.keep_stake && moved < take(new) {
            let clock = stakes::take_set_at(state, old).max(stakes::take_set_at(state, new));
            stakes::set_take(state, new, moved, clock);
        }
    }
}
