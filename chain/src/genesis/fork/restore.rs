//! Writes the table `[fork]` into the state of block 0.

use super::{
    ForkBallot, ForkBasket, ForkCollateral, ForkMechanism, ForkRecord, ForkRevealed, ForkRootMember, KEY,
};
use crate::{
    Error, Genesis,
    crypto::AccountId,
    ledger::{
        added_params::runtime,
        baskets::{self, Basket, ESCROW},
        burned,
        collateral::{self, Collateral},
        epochs::{self, Mechanism},
        identities::{self, Commitment, Space},
        liquid, neurons, null, params,
        pools::Position,
        registration, stakes,
        subnets::{self, ROOT},
        suspension,
        timelocks::{self, MAX_TIMELOCKED_FIELD_BYTES},
    },
    state::{Overlay, StateRead},
};
use std::collections::{BTreeMap, BTreeSet};
use taonet_subnets::{
    amount::Alpha,
    fixed::U64F64,
    pool::QuoteWeight,
    yuma::{Row, mechanisms::is_valid_split},
};

fn invalid(field: &str, sentence: impl Into<String>) -> Error {
    Error::genesis(format!("{KEY}.{field}"), sentence, "Correct the table [fork], or fork the subnet again.")
}

/// The owner of a hotkey that `field` names.
fn owner(state: &dyn StateRead, field: &str, hotkey: &AccountId) -> Result<AccountId, Error> {
    stakes::owner(state, hotkey).ok_or_else(|| invalid(field, format!("no coldkey owns the hotkey {hotkey}")))
}

/// A vector with one entry for each of `count` neurons. Neurons that were added to the file get 0.
fn resized<T: Copy + Default>(vector: &[T], count: usize) -> Vec<T> {
    (0..count).map(|uid| vector.get(uid).copied().unwrap_or_default()).collect()
}

impl Genesis {
    /// Restores the state of the table, if there is one. Call this after adding the subnets and the root stakes.
    pub(in crate::genesis) fn restore_fork(&self, state: &mut Overlay<'_>) -> Result<(), Error> {
        match self.fork() {
            Some(record) => record.restore(state),
            None if super::FORK.is_in(&self.params) => Err(invalid("netuid", "the table cannot be read")),
            None => Ok(()),
        }
    }
}

impl ForkRecord {
    fn restore(&self, state: &mut Overlay<'_>) -> Result<(), Error> {
        let netuid = self.netuid;
        let rules = runtime(state);
        if netuid == ROOT || !subnets::exists(state, netuid) {
            return Err(invalid("netuid", format!("the genesis has no subnet {netuid}")));
        }
        for &(other, quote) in &self.untraded_pools {
            let weight = QuoteWeight::new(quote).filter(|_| other != ROOT && subnets::exists(state, other));
            let weight =
                weight.ok_or_else(|| invalid("untraded_pools", "a netuid or a weight is invalid"))?;
            subnets::update(state, other, |subnet| subnet.pool.quote_weight = weight);
        }
        self.restore_mechanisms(state)?;
        let all = neurons::neurons(state, netuid);
        let hotkey = |field, uid: u16| {
            let neuron = all.get(usize::from(uid));
            neuron.map(|neuron| neuron.hotkey).ok_or_else(|| invalid(field, format!("there is no UID {uid}")))
        };
        for one in &self.commitments {
            let fields = one.fields().ok_or_else(|| invalid("commitments", "some fields cannot be read"))?;
            let commitment = Commitment { block: one.block, fields };
            identities::publish(
                state,
                netuid,
                &hotkey("commitments", one.uid)?,
                &commitment,
                Space::default(),
            );
        }
        for ForkRevealed { uid, block, payload } in &self.revealed {
            let payload = hex::decode(payload).ok().filter(|bytes| bytes.len() <= MAX_TIMELOCKED_FIELD_BYTES);
            let payload = payload.ok_or_else(|| invalid("revealed", "a payload is no hex, or too long"))?;
            timelocks::push_revealed(state, (netuid, hotkey("revealed", *uid)?), payload, (*block, *block));
        }
        for entry in self.collateral.iter().filter(|_| rules.collateral) {
            entry.restore(state, netuid, hotkey("collateral", entry.uid)?)?;
        }
        for hotkey in self.suspended.iter().filter(|_| rules.suspended_parents) {
            suspension::restore(state, hotkey);
        }
        self.restore_root(state)?;
        if null::is_null(state, netuid) {
            let mut values = params::subnet(state, netuid);
            null::enter(state, netuid, &mut values);
            params::put_subnet(state, netuid, &values);
            self.last_yuma_epoch.iter().for_each(|block| null::set_last_yuma_epoch(state, netuid, *block));
        }
        if let Some(amount) = self.burned.filter(|_| rules.takeover_by_leader) {
            burned::restore(state, netuid, amount);
        }
        Ok(())
    }

    /// Restores the mechanisms that the subnet's parameter `mechanism_count` leaves it.
    fn restore_mechanisms(&self, state: &mut Overlay<'_>) -> Result<(), Error> {
        let netuid = self.netuid;
        let count = params::subnet(state, self.netuid).mechanism_count;
        // A new number of mechanisms makes the shares equal, as on a running network.
        if !self.mechanism_split.is_empty() && self.mechanisms.len().saturating_add(1) == usize::from(count) {
            if !is_valid_split(&self.mechanism_split, count) {
                return Err(invalid(
                    "mechanism_split",
                    "it has too many parts, or they do not add up to 65535",
                ));
            }
            epochs::set_split(state, netuid, Some(&self.mechanism_split));
        }
        let neurons = neurons::count(state, netuid);
        for (index, consensus) in epochs::indices(state, netuid).zip(&self.consensus) {
            liquid::store(state, index, &resized(consensus, neurons.min(consensus.len())));
        }
        let indices = (1..count).filter_map(|number| Mechanism { netuid, number }.index());
        for (index, ForkMechanism { last_update, incentive, ballots }) in indices.zip(&self.mechanisms) {
            epochs::restore_mechanism(
                state,
                index,
                resized(last_update, neurons),
                resized(incentive, neurons),
            );
            for ForkBallot { uid, weights, bonds } in ballots {
                let is_unique =
                    |row: &Row| BTreeSet::from_iter(row.iter().map(|(uid, _)| uid)).len() == row.len();
                if usize::from(*uid) >= neurons || !is_unique(weights) || !is_unique(bonds) {
                    return Err(invalid(
                        "mechanisms",
                        format!("there is no UID {uid}, or it lists a UID twice"),
                    ));
                }
                epochs::set_weights(state, index, *uid, weights);
                epochs::set_bonds(state, index, *uid, bonds);
            }
        }
        Ok(())
    }

    /// Restores root's neurons and the baskets. Without baskets, their holdings become stakes of the hotkeys' owners.
    fn restore_root(&self, state: &mut Overlay<'_>) -> Result<(), Error> {
        for ForkRootMember { hotkey, registered_at } in &self.root_members {
            owner(state, "root_members", hotkey)?;
            if neurons::uid(state, ROOT, hotkey).is_none() {
                if neurons::count(state, ROOT) >= params::subnet(state, ROOT).max_allowed_uids.into() {
                    return Err(invalid("root_members", "root has too few slots"));
                }
                registration::append(state, ROOT, hotkey, *registered_at);
            }
        }
        let has_baskets = runtime(state).baskets;
        let mut unowned = BTreeMap::new();
        let mut take = |state: &Overlay<'_>, netuid: u16, alpha: Alpha| {
            let left: &mut Alpha = unowned.entry(netuid).or_insert_with(|| burned::unowned(state, netuid));
            if netuid == ROOT || !subnets::exists(state, netuid) || alpha > *left {
                return Err(invalid(
                    "baskets",
                    format!("they hold more than the other_alpha of subnet {netuid}"),
                ));
            }
            *left = left.saturating_sub(alpha);
            Ok(())
        };
        for ForkBasket { hotkey, shares, holdings, waiting } in &self.baskets {
            let coldkey = owner(state, "baskets", hotkey)?;
            for (netuid, alpha) in holdings {
                take(state, *netuid, *alpha)?;
                stakes::increase(
                    state,
                    *netuid,
                    hotkey,
                    if has_baskets { &ESCROW } else { &coldkey },
                    *alpha,
                );
            }
            if has_baskets {
                take(state, self.netuid, *waiting)?;
                baskets::credit(state, self.netuid, hotkey, *waiting);
                let all = baskets::basket(state, hotkey).unwrap_or_default().shares.saturating_add(*shares);
                baskets::put(state, hotkey, &Basket { shares: all, ..Basket::default() });
                baskets::raise_watermark(state, hotkey, &coldkey, i128::from(*shares).saturating_neg());
            }
        }
        // The holdings are not burned.
        burned::start(state);
        Ok(())
    }
}

impl ForkCollateral {
    fn restore(&self, state: &mut Overlay<'_>, netuid: u16, hotkey: AccountId) -> Result<(), Error> {
        let coldkey = owner(state, "collateral", &hotkey)?;
        let bits =
            self.drain_ratio.parse().map_err(|_| invalid("collateral", "a drain_ratio is no integer"))?;
        let entry = Collateral {
            // A stake is rounded down, so it can be a unit below what is locked.
            locked: self.locked.min(stakes::stake(state, netuid, &hotkey, &coldkey)),
            drain_ratio: U64F64::from_bits(bits),
            min_locked: Alpha::new(self.min_locked),
            earned: self.earned,
        };
        collateral::put(state, Position { coldkey, hotkey, netuid }, &entry);
        Ok(())
    }
}
