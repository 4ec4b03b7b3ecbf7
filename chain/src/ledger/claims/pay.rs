//! Claiming root dividends under runtime 425 (docs/old-releases.md). Other networks use `extensions/baskets` instead.
//!
//! Rules:
//! 1. A claim visits all hotkeys that a coldkey has staked to. For each hotkey, it visits the subnets in ascending
//!    order.
//! 2. An amount below the subnet's `root_claim_threshold`, or below one base unit, is left for a later claim.
//! 3. A staker is owed `root_stake * rate - watermark` on each subnet. The *rate* is the total dividends per unit of
//!    root stake, and the *watermark* is the part that this staker cannot claim. Selling dividends costs no fee, and
//!    the TAO is added to the root stake. The staker's watermarks on all subnets are then raised, so that the new stake
//!    gets no earlier dividends.
//! 4. If one sale or payment fails, the whole claim is reverted. A subnet's owner can abuse this to make a claim fail
//!    on all subnets. With a very low threshold, the claim tries to sell a tiny amount, and that sale fails. If
//!    `payout_rule` is `fair`, only the failing sale is postponed, and the rest of the claim succeeds.
//! 5. In each block, the chain automatically claims the dividends of a few coldkeys. An automatic claim can read only a
//!    limited number of state entries, and skips the remaining hotkeys when it reaches this limit. The coldkey can
//!    claim the rest with a call.
//!
//! One claim can contain a thousand sales, and each sale changes the staker's watermarks on all subnets. To save state
//! accesses, the watermarks are read once, updated in memory, and written once.
//!
//! `claim` serves both the call `claim_root` and the automatic claims of the block step. It runs one `Claim` for each
//! hotkey. `claims::` is the arithmetic in `taonet_subnets::claims`.

use super::{ROOT_CLAIMED, RootClaimType, claim_type, claimed, rates};
use crate::{
    crypto::AccountId,
    error::CallError,
    event::Event,
    ledger::{
        accounts::{self, subnet_account},
        params, pools,
        stakes::{self, root_stake_of},
        subnets::{self, ROOT},
    },
    params::rules::Payout,
    state::{Overlay, StateRead},
};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims,
    fixed::I96F32,
    pool::DEFAULT_SELL_LIMIT,
};

/// The payment of one subnet's dividends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claimed {
    /// The subnet.
    pub netuid: u16,
    /// The hotkey that earned the dividends.
    pub hotkey: AccountId,
    /// The dividends.
    pub amount: Alpha,
    /// The TAO for which the dividends were sold, which became root stake; `None` if they were kept as alpha.
    pub sold_for: Option<Tao>,
}

impl Claimed {
    /// Builds the `RootClaimed` event that sums up the payments in `paid`.
    pub(crate) fn event(coldkey: AccountId, paid: &[Claimed]) -> Event {
        let tao = paid.iter().filter_map(|payment| payment.sold_for).fold(Tao::ZERO, Tao::saturating_add);
        let kept = paid.iter().filter(|payment| payment.sold_for.is_none());
        let alpha = kept.map(|payment| payment.amount).fold(Alpha::ZERO, Alpha::saturating_add);
        Event::RootClaimed { coldkey, tao, alpha }
    }
}

/// Claims the dividends of a coldkey, from the subnets in `only`, or from all subnets if `only` is `None`.
///
/// `room` is the remaining budget of state reads, and this function decreases it. Each hotkey uses one read, plus one
/// read for each subnet on which the hotkey earns dividends.
pub(crate) fn claim(
    state: &mut Overlay<'_>,
    coldkey: &AccountId,
    only: Option<&BTreeSet<u16>>,
    room: &mut usize,
) -> Result<Vec<Claimed>, CallError> {
    state.attempt(|state| {
        let choice = claim_type(state, coldkey);
        let payout = params::network(state).payout();
        let mut paid = Vec::new();

        for hotkey in stakes::staking_hotkeys(state, coldkey) {
            if *room == 0 {
                break;
            }
            *room = room.saturating_sub(1);

            let root_stake = root_stake_of(state, &hotkey, coldkey);
            // Normally nothing is owed without root stake. But if `payout_rule` is `fair`, a coldkey can still claim
            // dividends after it has unstaked.
            if !root_stake.is_zero() || payout.owes_former_stakers() {
                let claim = Claim::open(state, hotkey, *coldkey, root_stake);
                *room = room.saturating_sub(claim.subnets.len());
                claim.run(state, &choice, payout, only, &mut paid)?;
            }
        }
        Ok(paid)
    })
}

/// A staker's dividends from one subnet, as held in memory during a claim.
struct SubnetDividends {
    netuid: u16,
    rate: I96F32,
    /// The watermark.
    claimed: i128,
    /// Whether the watermark must be written back.
    is_changed: bool,
}

/// A claim on the dividends of one hotkey.
struct Claim {
    hotkey: AccountId,
    coldkey: AccountId,
    root_stake: Tao,
    /// The subnets on which the hotkey has a rate, sorted by netuid.
    subnets: Vec<SubnetDividends>,
}

impl Claim {
    /// Reads the rates of `hotkey` and the watermarks of `coldkey`.
    fn open(state: &dyn StateRead, hotkey: AccountId, coldkey: AccountId, root_stake: Tao) -> Claim {
        let read = |(netuid, rate)| {
            let claimed = claimed(state, netuid, &hotkey, &coldkey);
            SubnetDividends { netuid, rate, claimed, is_changed: false }
        };
        Claim { hotkey, coldkey, root_stake, subnets: rates(state, &hotkey).into_iter().map(read).collect() }
    }

    /// Pays what is due on each subnet, and appends the payments to `paid`.
    fn run(
        mut self,
        state: &mut Overlay<'_>,
        choice: &RootClaimType,
        payout: Payout,
        only: Option<&BTreeSet<u16>>,
        paid: &mut Vec<Claimed>,
    ) -> Result<(), CallError> {
        // A sale changes the watermarks of all subnets, so the loop uses indices instead of borrowing the entries.
        for index in 0..self.subnets.len() {
            let Some((netuid, amount)) = self.due(state, index, only) else { continue };

            // Keep the dividends as alpha, or sell them for root stake.
            let sold_for = if choice.keeps(netuid) {
                stakes::increase(state, netuid, &self.hotkey, &self.coldkey, amount);
                None
            } else {
                match state.attempt(|state| self.sell(state, netuid, amount)) {
                    Ok(tao) => Some(tao),
                    Err(_) if payout.skips_failed_sales() => continue,
                    Err(error) => return Err(error),
                }
            };

            // Raise the watermark, so that this amount cannot be claimed again.
            paid.push(Claimed { netuid, hotkey: self.hotkey, amount, sold_for });
            if let Some(entry) = self.subnets.get_mut(index) {
                entry.claimed = entry.claimed.saturating_add(amount.units().into());
                entry.is_changed = true;
            }
        }

        for entry in self.subnets.iter().filter(|entry| entry.is_changed) {
            ROOT_CLAIMED.put(state, &(entry.netuid, self.hotkey, self.coldkey), &entry.claimed);
        }
        Ok(())
    }

    /// Returns the netuid and the claimable alpha of `self.subnets[index]`, or `None` if there is nothing to claim.
    fn due(&self, state: &dyn StateRead, index: usize, only: Option<&BTreeSet<u16>>) -> Option<(u16, Alpha)> {
        let entry = self.subnets.get(index)?;
        let owed = claims::owed(entry.rate, self.root_stake, entry.claimed);
        let is_wanted = only.is_none_or(|only| only.contains(&entry.netuid));

        // The threshold is read only if there is something to claim.
        if !is_wanted || owed.to_u64() == 0 {
            return None;
        }

        let threshold = I96F32::from_int(params::subnet(state, entry.netuid).root_claim_threshold);
        claims::claimable(owed, threshold).map(|amount| (entry.netuid, amount))
    }

    /// Sells `amount` alpha and stakes the TAO on root. Returns the staked TAO.
    fn sell(&mut self, state: &mut Overlay<'_>, netuid: u16, amount: Alpha) -> Result<Tao, CallError> {
        // The fee rate is 0. The sale leaves the TAO in the subnet's account.
        let tao = pools::sell(state, netuid, amount, DEFAULT_SELL_LIMIT, 0)?.paid_out;
        accounts::transfer(state, &subnet_account(netuid), &subnet_account(ROOT), tao)?;
        subnets::update(state, netuid, |subnet| {
            subnet.protocol_flow = subnet.protocol_flow.saturating_sub(subnets::signed(tao));
            subnet.last.root_sold = subnet.last.root_sold.saturating_add(tao);
        });

        // The new root stake must not earn the dividends of the past, so all watermarks rise. `add_root_stake` leaves
        // them alone. They change only in memory here, so nothing that can fail may follow: `attempt` would not undo
        // it.
        pools::add_root_stake(state, &self.hotkey, &self.coldkey, tao);
        self.root_stake = root_stake_of(state, &self.hotkey, &self.coldkey);
        for entry in &mut self.subnets {
            entry.claimed = claims::watermark_after_stake(entry.claimed, entry.rate, tao);
            entry.is_changed = true;
        }
        Ok(tao)
    }
}
