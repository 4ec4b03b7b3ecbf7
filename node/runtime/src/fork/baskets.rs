//! Copies the baskets of the hotkeys that are involved in the forked subnet.
//!
//! Rules:
//! 1. A holding is a stake of the escrow's coldkey. In the forked subnet and on root, it is taken out of the stake that
//!    was merged for the hotkey's owner. So the hotkey's total stays the same.
//! 2. Only the dividends that wait in the forked subnet are copied, because no other subnet has neurons.
//! 3. A pool of shares gets a new epoch whenever it is closed. Shares from an earlier epoch are worth nothing.

use super::{params, source::Source};
use taonet_chain::{
    AccountId, Genesis,
    genesis::{
        GenesisRootStake,
        fork::{ForkBasket, ForkRecord},
    },
    ledger::{accounts::EXISTENTIAL_DEPOSIT, baskets::ESCROW, subnets::ROOT},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    share_pool::{SafeFloat, SharePool},
};

/// Adds the baskets of `owners`, which are pairs of hotkey and coldkey.
pub(super) fn add(
    source: &Source,
    genesis: &mut Genesis,
    record: &mut ForkRecord,
    owners: &[(AccountId, AccountId)],
) {
    if !source.has_newer(|runtime| runtime.baskets, "BasketShares") {
        return;
    }
    genesis.root.params.extend(params::of_root(source));

    for (hotkey, _) in owners {
        // A hotkey keeps its basket when it leaves root.
        let shares: u64 = source.get("BasketShares", hotkey);
        if shares == 0 && record.root_members.iter().all(|member| member.hotkey != *hotkey) {
            continue;
        }

        let waiting = Alpha::new(source.get("PendingBasketDeposits", &(hotkey, record.netuid)));
        let mut holdings = Vec::new();
        for subnet in &mut genesis.subnets {
            let alpha = source.about(subnet.netuid, || holding(source, hotkey, subnet.netuid));
            if !alpha.is_zero() {
                holdings.push((subnet.netuid, alpha));
            }

            // The basket's alpha is part of the hotkey's merged stake, so take it out of that.
            if let Some(merged) = subnet.stakes.iter_mut().find(|stake| stake.hotkey == *hotkey) {
                merged.alpha = merged.alpha.saturating_sub(alpha);
            }
            subnet.stakes.retain(|stake| !stake.alpha.is_zero());
        }

        // What a basket holds on root is plain TAO.
        let cash = source.about(ROOT, || holding(source, hotkey, ROOT));
        add_cash(&mut genesis.root.stakes, hotkey, Tao::new(cash.units()));

        if shares > 0 || !waiting.is_zero() || !holdings.is_empty() {
            record.baskets.push(ForkBasket { hotkey: *hotkey, shares, holdings, waiting });
        }
    }
}

/// The stake of a hotkey's basket on a subnet.
fn holding(source: &Source, hotkey: &AccountId, netuid: u16) -> Alpha {
    let float = |name, (mantissa, exponent): (u128, i64)| {
        SafeFloat::new(mantissa, exponent).unwrap_or_else(|| {
            source.refuse(name);
            SafeFloat::default()
        })
    };

    let share = float("AlphaV2", source.get("AlphaV2", &(hotkey, ESCROW, netuid)));
    if share.is_zero() {
        return Alpha::ZERO;
    }

    let total_shares = float("TotalHotkeySharesV2", source.get("TotalHotkeySharesV2", &(hotkey, netuid)));
    let total = Alpha::new(source.get("TotalHotkeyAlpha", &(hotkey, netuid)));

    // The share is worthless if the pool has been closed since the share was written.
    let share_epoch = source.counter("AlphaShareEpoch", "AlphaV2", &(hotkey, ESCROW, netuid));
    if share_epoch < source.counter("AlphaSharePoolEpoch", "TotalHotkeySharesV2", &(hotkey, netuid)) {
        return Alpha::ZERO;
    }

    SharePool::with_shares(total, total_shares, &[]).value_of(share)
}

/// Moves `cash` from a hotkey's merged root stake to its basket. Does nothing if either part would be smaller than the
/// minimum stake of a genesis.
fn add_cash(stakes: &mut Vec<GenesisRootStake>, hotkey: &AccountId, cash: Tao) {
    let Some(merged) = stakes.iter_mut().find(|stake| stake.hotkey == *hotkey) else { return };
    let rest = merged.tao.saturating_sub(cash);
    if cash.min(rest) >= EXISTENTIAL_DEPOSIT {
        merged.tao = rest;
        stakes.push(GenesisRootStake { hotkey: *hotkey, coldkey: ESCROW, tao: cash });
    }
}
