//! Root dividends: the subnet alpha that stakers on root earn and can claim (emission.md section 9).
//!
//! Root dividends go into the validators' [`baskets`], and the functions here pass their work on to that module. An
//! epoch's payout calls `credit`. `stakes` knows nothing of root dividends, so code that changes a root stake must also
//! call `root_stake_added` or `root_stake_removed`. Otherwise the new stake could claim past dividends.
//!
//! Runtime 425 has no baskets, and uses the rates in this file instead. A hotkey can have thousands of stakers, so an
//! epoch does not pay them one by one. It raises a single number, the hotkey's rate, and each staker's share is
//! computed from that when it is claimed.
//!
//! Rules of runtime 425:
//! 1. Each (hotkey, subnet) pair has a *rate*: the total dividends so far per unit of root stake. The rate only grows.
//! 2. Each (subnet, hotkey, coldkey) triple has a *watermark*. A staker is owed `root_stake * rate - watermark`.
//!    Subtracting the watermark removes the dividends that were already claimed, and those from before the stake was
//!    added. When the stake changes, the watermark is adjusted so that the owed amount stays the same. Once a watermark
//!    has been written, it stays in the state even if it is 0.
//! 3. Each coldkey chooses whether its claimed alpha is sold for root stake or kept as alpha stake ([`RootClaimType`]).
//! 4. Coldkeys with root stake are in a numbered list of *claimants*. Each block selects a few claimants and claims
//!    their dividends automatically. A coldkey is added when it stakes to root, or calls `claim_root` or
//!    `set_root_claim_type`. A coldkey is removed when it unstakes all its root stake, and the last entry of the list
//!    then fills the gap. A coldkey that receives root stake from another coldkey is not always added. To find these
//!    missing coldkeys, each block scans a few stakes.
//! 5. Unclaimed dividends of a dissolved subnet are lost.
//! 6. By default, this module reproduces three flaws of subtensor. First, a coldkey that unstakes
//!    loses part of its unclaimed dividends. Second, one failing sale stops all claims of a coldkey. Third, accounts
//!    without stake can fill the list of claimants. Setting `payout_rule` to `fair` fixes all three.
//!
//! `pay.rs` pays these claims. In this file, `claims::` is the arithmetic in `taonet_subnets::claims`.

pub mod pay;

use super::{
    added_params::runtime,
    baskets, params, stakes,
    stakes::{ShareKey, SharePlace, root_stake, root_stake_of},
    subnets,
    subnets::ROOT,
};
use crate::{
    crypto::AccountId,
    state::{Overlay, StateRead, table::tables},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims,
    fixed::I96F32,
};

tables! {
    ROOT_RATES: Table<(AccountId, u16), I96F32> = 80, "Root dividends per unit of root stake; they only grow.";
    ROOT_CLAIMED: Table<ShareKey, i128> = 81, "The part of the root dividends that a staker cannot claim.", counted;
    ROOT_CLAIM_TYPES: Table<AccountId, RootClaimType> = 82, "What happens to claimed dividends.";
    CLAIMANTS: Table<u64, AccountId> = 83, "The coldkeys with automatic claims, numbered without gaps.";
    CLAIMANT_INDICES: Table<AccountId, u64> = 84, "The number of a coldkey in that list.";
    CLAIMANT_COUNT: Table<(), u64> = 85, "The length of that list.";
    CLAIMANT_SWEEP: Table<(), SharePlace> = 86, "The last stake that the scan for claimants has visited.";
}

pub use crate::call::RootClaimType;

/// The number of stakes that each block scans in search of claimants that are missing from the list.
const SWEPT_PER_BLOCK: usize = 30;

impl RootClaimType {
    /// Whether the claimed dividends of a subnet are kept as stake on that subnet, instead of being sold.
    pub fn keeps(&self, netuid: u16) -> bool {
        match self {
            RootClaimType::Swap => false,
            RootClaimType::Keep => true,
            RootClaimType::KeepSubnets { subnets } => subnets.contains(&netuid),
        }
    }
}

/// The rates of a hotkey by subnet, ascending.
pub fn rates(state: &dyn StateRead, hotkey: &AccountId) -> Vec<(u16, I96F32)> {
    ROOT_RATES.iter_from(state, hotkey).map(|((_, netuid), rate)| (netuid, rate)).collect()
}

/// All rates, sorted by hotkey and subnet.
pub fn all_rates(state: &dyn StateRead) -> Vec<((AccountId, u16), I96F32)> {
    ROOT_RATES.iter(state).collect()
}

/// All watermarks, sorted by subnet, hotkey and coldkey.
pub fn all_claimed(state: &dyn StateRead) -> Vec<(ShareKey, i128)> {
    ROOT_CLAIMED.iter(state).collect()
}

/// What happens to a coldkey's dividends.
pub fn claim_type(state: &dyn StateRead, coldkey: &AccountId) -> RootClaimType {
    ROOT_CLAIM_TYPES.read(state, coldkey)
}

/// The unclaimed dividends of one root stake, in the alpha of subnet `netuid`.
pub fn owed(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, coldkey: &AccountId) -> Alpha {
    let rate = ROOT_RATES.read(state, &(*hotkey, netuid));
    let stake = root_stake_of(state, hotkey, coldkey);
    Alpha::new(claims::owed(rate, stake, claimed(state, netuid, hotkey, coldkey)).to_u64())
}

/// The total unclaimed root dividends of a subnet. Each staker's amount is rounded down before it is added.
pub(crate) fn unclaimed(state: &dyn StateRead, netuid: u16) -> Alpha {
    let mut sum = baskets::waiting_on(state, netuid);
    for ((hotkey, subnet), _) in ROOT_RATES.iter(state) {
        if subnet != netuid {
            continue;
        }
        for coldkey in stakes::holders(state, ROOT, &hotkey) {
            sum = sum.saturating_add(owed(state, netuid, &hotkey, &coldkey));
        }
    }
    sum
}

/// The coldkeys that unstaked from a hotkey and are still owed dividends. Such coldkeys exist only with baskets, or if
/// `payout_rule` is `fair`. The iterator has one item for each watermark that it reads, so that callers can count the
/// work. The item is `None` if the watermark does not belong to such a coldkey.
pub(crate) fn former_stakers(
    state: &dyn StateRead,
    hotkey: &AccountId,
) -> impl Iterator<Item = Option<AccountId>> {
    let is_owed = params::network(state).payout().owes_former_stakers();
    let rates = if is_owed { rates(state, hotkey) } else { Vec::new() };
    let watermarks =
        rates.into_iter().flat_map(move |(netuid, _)| ROOT_CLAIMED.iter_from(state, &(netuid, *hotkey)));

    // Without stake, `root_stake * rate - watermark` is positive only if the watermark is negative.
    let former = watermarks.map(move |((.., coldkey), watermark)| {
        let is_former_staker = watermark < 0 && stakes::share(state, ROOT, hotkey, &coldkey).is_zero();
        is_former_staker.then_some(coldkey)
    });
    former.chain(baskets::holders_without_stake(state, hotkey))
}

/// Whether a stake has a watermark on a subnet.
pub(crate) fn has_watermark(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: &AccountId,
    coldkey: &AccountId,
) -> bool {
    ROOT_CLAIMED.contains(state, &(netuid, *hotkey, *coldkey))
}

/// The watermark of a stake: the part of a subnet's root dividends that the coldkey cannot claim.
pub fn claimed(state: &dyn StateRead, netuid: u16, hotkey: &AccountId, coldkey: &AccountId) -> i128 {
    ROOT_CLAIMED.read(state, &(netuid, *hotkey, *coldkey))
}

/// Credits alpha of a subnet to the root stakers of a hotkey, through its basket.
pub(crate) fn credit(state: &mut Overlay<'_>, netuid: u16, hotkey: &AccountId, amount: Alpha) {
    if runtime(state).baskets {
        return baskets::credit(state, netuid, hotkey, amount);
    }

    let rate = ROOT_RATES.read(state, &(*hotkey, netuid));
    // The rest is for runtime 425. One payment may raise the rate by at most 1, so `amount` may not exceed the hotkey's
    // root stake. If it is larger, the hotkey's owner gets all of it as stake instead. If `payout_rule` is `fair`, the
    // owner gets only the part that exceeds the root stake.
    //
    // For most neurons `amount` is 0. The root stake does not matter then, so it is not read.
    let root_stake = if amount.is_zero() { Tao::ZERO } else { root_stake(state, hotkey) };

    let most = Alpha::new(root_stake.units());
    let is_capped = amount > most && params::network(state).payout().credits_up_to_root_stake();
    let credited = if is_capped { most } else { amount };

    // Raise the rate. `credit` refuses an amount that would raise it by more than 1.
    let rest = match claims::credit(rate, credited, root_stake) {
        Some(rate) => {
            ROOT_RATES.put(state, &(*hotkey, netuid), &rate);
            amount.saturating_sub(credited)
        }
        None => amount,
    };

    // What could not be credited goes to the hotkey's owner, or is recycled if there is none.
    if rest.is_zero() {
        return;
    }
    if let Some(owner) = stakes::owner(state, hotkey) {
        stakes::increase(state, netuid, hotkey, &owner, rest);
    } else {
        subnets::update(state, netuid, |subnet| subnet.recycle(rest));
    }
}

pub(crate) fn set_claim_type(state: &mut Overlay<'_>, coldkey: &AccountId, choice: &RootClaimType) {
    ROOT_CLAIM_TYPES.put(state, coldkey, choice);
}

/// Adds the rates of the hotkey `from` to the rates of `to`, and removes the rates of `from`.
pub(crate) fn move_rates(state: &mut Overlay<'_>, from: &AccountId, to: &AccountId) {
    baskets::rename(state, from, to);
    for (netuid, rate) in rates(state, from) {
        ROOT_RATES.remove(state, &(*from, netuid));
        let sum = ROOT_RATES.read(state, &(*to, netuid)).add(rate);
        ROOT_RATES.put(state, &(*to, netuid), &sum);
    }
}

/// Adds the watermarks of the stake `from` to those of `to`, and removes the watermarks of `from`. Both arguments are
/// pairs of hotkey and coldkey.
pub(crate) fn move_watermarks(
    state: &mut Overlay<'_>,
    from_hotkey: &AccountId,
    from_coldkey: &AccountId,
    to_hotkey: &AccountId,
    to_coldkey: &AccountId,
) {
    baskets::move_watermark(state, from_hotkey, from_coldkey, to_hotkey, to_coldkey);

    // Only the subnets with a rate for this hotkey can have a watermark.
    for (netuid, _) in rates(state, from_hotkey) {
        let key = (netuid, *from_hotkey, *from_coldkey);
        if let Some(moved) = ROOT_CLAIMED.get(state, &key) {
            ROOT_CLAIMED.remove(state, &key);
            let sum = claimed(state, netuid, to_hotkey, to_coldkey).saturating_add(moved);
            ROOT_CLAIMED.put(state, &(netuid, *to_hotkey, *to_coldkey), &sum);
        }
    }
}

/// Raises the watermarks after root stake was added, so that the new stake gets no earlier dividends.
pub(crate) fn root_stake_added(state: &mut Overlay<'_>, hotkey: &AccountId, coldkey: &AccountId, added: Tao) {
    baskets::follow_stake(state, hotkey, coldkey, added.units().into());
    adjust_watermarks(state, hotkey, coldkey, |claimed, rate| {
        claims::watermark_after_stake(claimed, rate, added)
    });
}

/// Lowers the watermarks after root stake was removed.
pub(crate) fn root_stake_removed(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    coldkey: &AccountId,
    removed: Tao,
) {
    baskets::follow_stake(state, hotkey, coldkey, i128::from(removed.units()).saturating_neg());

    // A negative watermark keeps the unclaimed dividends of the removed stake. Only the fair payout rule allows
    // one.
    let may_be_negative = params::network(state).payout().owes_former_stakers();
    adjust_watermarks(state, hotkey, coldkey, |claimed, rate| {
        claims::watermark_after_unstake(claimed, rate, removed, may_be_negative)
    });
}

/// Replaces a stake's watermark on each subnet by `adjusted(watermark, rate)`.
fn adjust_watermarks(
    state: &mut Overlay<'_>,
    hotkey: &AccountId,
    coldkey: &AccountId,
    adjusted: impl Fn(i128, I96F32) -> i128,
) {
    for (netuid, rate) in rates(state, hotkey) {
        let watermark = adjusted(claimed(state, netuid, hotkey, coldkey), rate);
        ROOT_CLAIMED.put(state, &(netuid, *hotkey, *coldkey), &watermark);
    }
}

/// Removes the rates of a subnet, so that nobody is owed anything there.
pub(crate) fn forget_rates(state: &mut Overlay<'_>, netuid: u16) {
    let keys: Vec<(AccountId, u16)> =
        ROOT_RATES.iter(state).map(|(key, _)| key).filter(|(_, subnet)| *subnet == netuid).collect();
    for key in &keys {
        ROOT_RATES.remove(state, key);
    }
}

/// Removes the rates and watermarks of a dissolved subnet.
pub(crate) fn forget_subnet(state: &mut Overlay<'_>, netuid: u16) {
    forget_rates(state, netuid);
    ROOT_CLAIMED.clear(state, &netuid);
}

/// Removes up to `most` watermarks of a subnet, and returns whether more may remain. Call [`forget_rates`] first.
pub(crate) fn forget_some(state: &mut Overlay<'_>, netuid: u16, most: usize) -> bool {
    ROOT_CLAIMED.clear_some(state, &netuid, most)
}

/// The number of claimants.
pub fn claimants(state: &dyn StateRead) -> u64 {
    CLAIMANT_COUNT.read(state, &())
}

/// The claimant with this index.
pub fn claimant(state: &dyn StateRead, index: u64) -> Option<AccountId> {
    CLAIMANTS.get(state, &index)
}

/// Adds a coldkey to the claimants, unless it is one already.
pub(crate) fn enter(state: &mut Overlay<'_>, coldkey: &AccountId) {
    if !CLAIMANT_INDICES.contains(state, coldkey) {
        let count = claimants(state);
        put_claimant(state, count, coldkey);
        CLAIMANT_COUNT.put(state, &(), &count.saturating_add(1));
    }
}

/// Adds a coldkey to the claimants after it has called `claim_root` or `set_root_claim_type`. If `payout_rule` is
/// `fair`, the coldkey is added only if it has root stake.
pub(crate) fn enter_by_call(state: &mut Overlay<'_>, coldkey: &AccountId) {
    if !params::network(state).payout().claimants_need_stake() || has_root_stake(state, coldkey) {
        enter(state, coldkey);
    }
}

/// Removes a coldkey from the claimants if it has no root stake.
pub(crate) fn leave_without_stake(state: &mut Overlay<'_>, coldkey: &AccountId) {
    if has_root_stake(state, coldkey) {
        return;
    }
    let Some(gap) = CLAIMANT_INDICES.get(state, coldkey) else { return };

    // The list must have no gaps, so its last entry takes the free index.
    let last = claimants(state).saturating_sub(1);
    if let Some(last_claimant) = claimant(state, last) {
        put_claimant(state, gap, &last_claimant);
    }
    CLAIMANTS.remove(state, &last);
    CLAIMANT_INDICES.remove(state, coldkey);
    CLAIMANT_COUNT.put(state, &(), &last);
}

/// Whether a coldkey has root stake with any hotkey.
pub(crate) fn has_root_stake(state: &dyn StateRead, coldkey: &AccountId) -> bool {
    let hotkeys = stakes::staking_hotkeys(state, coldkey);
    hotkeys.iter().any(|hotkey| !root_stake_of(state, hotkey, coldkey).is_zero())
}

/// Stores a claimant at `index`, in both directions.
fn put_claimant(state: &mut Overlay<'_>, index: u64, coldkey: &AccountId) {
    CLAIMANTS.put(state, &index, coldkey);
    CLAIMANT_INDICES.put(state, coldkey, &index);
}

/// Scans the next few stakes. If a stake is on root, its coldkey is added to the claimants. After the last stake, the
/// scan starts again.
pub(crate) fn sweep(state: &mut Overlay<'_>) {
    let shares = stakes::shares_after(state, CLAIMANT_SWEEP.get(state, &()).as_ref(), SWEPT_PER_BLOCK);
    for (_, coldkey, netuid) in &shares {
        if *netuid == ROOT {
            enter(state, coldkey);
        }
    }

    // A short batch means that the scan has reached the end.
    match shares.last() {
        Some(last) if shares.len() == SWEPT_PER_BLOCK => CLAIMANT_SWEEP.put(state, &(), last),
        _ => CLAIMANT_SWEEP.remove(state, &()),
    }
}

/// The key prefix of the table `ROOT_RATES`.
pub(crate) const ROOT_RATES_PREFIX: u8 = ROOT_RATES.prefix();

/// Tests of the claims of runtime 425, which an empty state has.
#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::MemoryState;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    const HOT: AccountId = AccountId([1; 32]);

    fn cold(number: u8) -> AccountId {
        AccountId([number; 32])
    }

    /// Returns the claimants in order, and checks that the list has no gaps or duplicates.
    fn listed(state: &dyn StateRead) -> Vec<AccountId> {
        let list: Vec<_> =
            (0..claimants(state)).map(|index| claimant(state, index).expect("the list has no gap")).collect();
        assert_eq!(list.iter().collect::<BTreeSet<_>>().len(), list.len());
        assert_eq!(claimant(state, claimants(state)), None);
        list
    }

    #[test]
    fn the_last_claimant_takes_a_free_place() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        for number in [2, 3, 4, 5, 3] {
            enter(&mut state, &cold(number));
        }
        assert_eq!(listed(&state), [2, 3, 4, 5].map(cold));
        leave_without_stake(&mut state, &cold(3));
        assert_eq!(listed(&state), [2, 5, 4].map(cold));
        for number in [4, 9, 2, 5] {
            leave_without_stake(&mut state, &cold(number));
        }
        assert_eq!(listed(&state), []);
        assert!(
            state.into_changes().values().all(|value| value.as_deref().is_none_or(|bytes| bytes == [0; 8]))
        );
    }

    #[test]
    fn claimants_with_root_stake_stay() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        for (netuid, number) in [(ROOT, 2), (1, 3)] {
            stakes::increase(&mut state, netuid, &HOT, &cold(number), Alpha::new(1));
            enter(&mut state, &cold(number));
            leave_without_stake(&mut state, &cold(number));
        }
        assert_eq!(listed(&state), [cold(2)]);
    }

    #[test]
    fn the_sweep_goes_round_thirty_shares_at_a_time() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        // There are 40 stakes on root and 30 on a subnet. A sweep visits 30 stakes, so a full pass takes three sweeps.
        (0..40).for_each(|number| stakes::increase(&mut state, ROOT, &HOT, &cold(number), Alpha::new(1)));
        (100..130).for_each(|number| stakes::increase(&mut state, 1, &HOT, &cold(number), Alpha::new(1)));
        let seen = [30, 40, 40, 41].map(|count| {
            sweep(&mut state);
            if claimants(&state) == 40 {
                // This new stake sorts before the cursor, so only the next pass finds it.
                stakes::increase(&mut state, ROOT, &AccountId([0; 32]), &cold(200), Alpha::new(1));
            }
            (claimants(&state), count)
        });
        assert!(seen.iter().all(|(found, expected)| found == expected), "{seen:?}");
        assert_eq!(listed(&state).last(), Some(&cold(200)));
    }

    #[test]
    fn a_round_that_ends_on_a_full_batch_takes_one_more_block() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        (0..30).for_each(|number| stakes::increase(&mut state, ROOT, &HOT, &cold(number), Alpha::new(1)));
        sweep(&mut state);
        stakes::increase(&mut state, ROOT, &AccountId([0; 32]), &cold(200), Alpha::new(1));
        sweep(&mut state);
        assert_eq!(claimants(&state), 30, "the scan has reached the end, and has not restarted yet");
        sweep(&mut state);
        assert_eq!(claimants(&state), 31);
    }

    #[test]
    fn a_watermark_is_kept_from_its_first_touch() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        stakes::increase(&mut state, ROOT, &HOT, &cold(2), Alpha::new(1_000));
        credit(&mut state, 1, &HOT, Alpha::new(1));
        root_stake_added(&mut state, &HOT, &cold(3), Tao::new(999));
        assert_eq!(all_claimed(&state), [((1, HOT, cold(3)), 0)], "0.999 units round down to 0");
        root_stake_added(&mut state, &HOT, &cold(3), Tao::new(3_000));
        root_stake_removed(&mut state, &HOT, &cold(2), Tao::new(1_000));
        assert_eq!(all_claimed(&state), [((1, HOT, cold(2)), 0), ((1, HOT, cold(3)), 2)]);
    }

    #[test]
    fn rates_that_move_add_up() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        let new = AccountId([7; 32]);
        stakes::increase(&mut state, ROOT, &HOT, &cold(2), Alpha::new(1_000));
        stakes::increase(&mut state, ROOT, &new, &cold(2), Alpha::new(1_000));
        credit(&mut state, 1, &HOT, Alpha::new(500));
        credit(&mut state, 1, &new, Alpha::new(250));
        move_rates(&mut state, &HOT, &new);
        let three_quarters = I96F32::from_bits(3 << 30);
        assert_eq!((rates(&state, &HOT), rates(&state, &new)), (vec![], vec![(1, three_quarters)]));
        assert_eq!(owed(&state, 1, &new, &cold(2)), Alpha::new(750));
    }

    proptest! {
        #[test]
        fn the_list_never_has_a_gap(moves in prop::collection::vec((any::<bool>(), 0u8..8), 0..40)) {
            let base = MemoryState::default();
            let mut state = Overlay::new(&base);
            let mut members = BTreeSet::new();
            for (enters, number) in moves {
                if enters {
                    enter(&mut state, &cold(number));
                    members.insert(cold(number));
                } else {
                    leave_without_stake(&mut state, &cold(number));
                    members.remove(&cold(number));
                }
                prop_assert_eq!(listed(&state).into_iter().collect::<BTreeSet<_>>(), members.clone());
            }
        }
    }
}
