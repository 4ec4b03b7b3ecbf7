//! Explains which neuron and which subnet will be deregistered next, and why earlier deregistrations happened
//! (registration.md sections 4, 6 and 9).
//!
//! The order is found by repeatedly calling the function with which the chain chooses what to remove. Each call leaves
//! out the candidates that were already chosen. New registrations and later epochs can change the order, so only the
//! first place is certain.

use super::Names;
use serde::Serialize;
use taonet_chain::{
    AccountId, Event,
    calls::subnet_slots,
    event::EventKind,
    ledger::{
        added_params, identities, neurons, params, registration, stakes,
        subnets::{self, ROOT},
    },
    query::Price,
    state::StateRead,
};
use taonet_subnets::{
    fixed::U64F64,
    registration::{NeuronSlot, PruneRule, SubnetSlot, neuron_to_prune, subnet_to_prune},
};

/// The variant indices of the events that [`removal`] reads.
pub const EVENTS: [u8; 3] = [
    EventKind::NetworkRemoved.number(),
    EventKind::NetworkPruned.number(),
    EventKind::NeuronRemoved.number(),
];

/// The upcoming and the past deregistrations.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Removal {
    /// The subnet whose neurons are ranked.
    pub netuid: u16,
    /// The subnet's parameter `min_non_immune_uids`.
    pub min_non_immune: u16,
    /// The subnet's neurons; `None` if it does not exist.
    pub neurons: Option<Ranking>,
    /// All subnets.
    pub subnets: Ranking,
    /// The removed neurons of the subnet and the removed subnets, oldest first.
    pub removed: Vec<Removed>,
}

/// Neurons or subnets in the order of their deregistration.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Ranking {
    /// The number of slots. Nobody is removed while a slot is free.
    pub slots: usize,
    /// The candidates that can be removed come first, in the order of their removal. The protected candidates follow,
    /// lowest score first.
    pub candidates: Vec<Candidate>,
}

/// A neuron or a subnet.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Candidate {
    /// The candidate's UID or netuid.
    pub number: u16,
    /// The candidate's name.
    pub name: String,
    /// The hotkey of a neuron.
    pub hotkey: Option<AccountId>,
    /// The value that decides the order. For a neuron this is its last emission (on root, its stake instead). For a
    /// subnet it is the moving price.
    pub score: u64,
    /// The block in which the candidate registered.
    pub registered_at: u64,
    /// The number of blocks for which the candidate is still immune.
    pub immunity_left: u64,
    /// Why the candidate cannot be removed now.
    pub protected_by: Option<&'static str>,
}

/// A neuron or a subnet that was removed.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Removed {
    /// The block of the removal.
    pub block: u64,
    /// The UID of a neuron, or the netuid of a subnet.
    pub number: u16,
    /// The name; empty for a subnet that governance dissolved.
    pub name: String,
    /// The hotkey of a neuron.
    pub hotkey: Option<AccountId>,
    /// The score at the time of the removal. See [`Candidate::score`].
    pub score: u64,
    /// Who took over the slot: the name of the new neuron, or the name of the new subnet's owner. `None` if the
    /// subnet's UIDs were trimmed, or if governance dissolved the subnet.
    pub replaced_by: Option<String>,
}

/// Ranks the neurons and subnets for removal in the block after `height`, and reads the past removals from `events`.
pub fn removal(
    state: &dyn StateRead,
    height: u64,
    netuid: u16,
    events: &[(u64, Event)],
    names: &Names,
) -> Removal {
    let now = height.saturating_add(1);
    Removal {
        netuid,
        min_non_immune: params::subnet(state, netuid).min_non_immune_uids,
        neurons: subnets::exists(state, netuid).then(|| order_of_neurons(state, now, netuid, names)),
        subnets: order_of_subnets(state, now),
        removed: removed(netuid, events, names),
    }
}

/// Calls `choose` repeatedly on the remaining slots. Yields the chosen slots in that order, paired with `true`, and
/// then the other slots, paired with `false`.
fn in_order<T>(mut rest: Vec<T>, choose: impl Fn(&[T]) -> Option<usize>) -> impl Iterator<Item = (T, bool)> {
    let mut chosen = Vec::new();
    while let Some(index) = choose(&rest) {
        chosen.push((rest.remove(index), true));
    }
    chosen.into_iter().chain(rest.into_iter().map(|slot| (slot, false)))
}

/// Ranks the neurons of a subnet for deregistration in block `now`.
fn order_of_neurons(state: &dyn StateRead, now: u64, netuid: u16, names: &Names) -> Ranking {
    let rules = params::subnet(state, netuid);
    let all = neurons::neurons(state, netuid);
    // There is one slot for each neuron, with its last emission. `immortal` lists the owner's UIDs that are never
    // deregistered.
    let (mut slots, immortal) = registration::pruning_scores(state, netuid);

    let mut rule = PruneRule {
        immunity_period: rules.immunity_period.into(),
        min_non_immune: rules.min_non_immune_uids.into(),
    };
    if all.len() < rules.max_allowed_uids.into() {
        // Pruning starts only when the subnet is full. The number of immune neurons at that time is unknown, so
        // `min_non_immune_uids` is ignored.
        rule.min_non_immune = 0;
    }

    if netuid == ROOT {
        // Root ranks its members by stake. Their age counts only where slots are paid for.
        let is_priced = added_params::runtime(state).priced_root_slots;
        rule = PruneRule {
            immunity_period: if is_priced { rule.immunity_period } else { 0 },
            min_non_immune: 0,
        };
        for (slot, neuron) in slots.iter_mut().zip(&all) {
            slot.emission = stakes::root_stake(state, &neuron.hotkey).units();
            slot.registered = if is_priced { neuron.registered_at } else { 0 };
        }
    }

    // The neurons that are never chosen stay in this order.
    slots.sort_by_key(|slot| (slot.emission, slot.registered));
    let choose = |rest: &[NeuronSlot]| {
        // `neuron_to_prune` can fall back to an immune neuron. Root never replaces an immune member, so its order
        // ends there.
        let uid = neuron_to_prune(rest, &immortal, now, rule)?;
        let is_immune = |slot: &NeuronSlot| now.saturating_sub(slot.registered) < rule.immunity_period;
        rest.iter().position(|slot| slot.uid == uid && !(netuid == ROOT && is_immune(slot)))
    };

    let candidate = |(slot, is_chosen): (NeuronSlot, bool)| {
        let neurons::Neuron { hotkey, registered_at } = all[usize::from(slot.uid)];
        let protection = match netuid {
            ROOT => "immunity",
            _ if immortal.contains(&slot.uid) => "the subnet's owner",
            _ => "min_non_immune_uids",
        };
        Candidate {
            number: slot.uid,
            name: names.of(&hotkey),
            hotkey: Some(hotkey),
            score: slot.emission,
            registered_at,
            immunity_left: registered_at.saturating_add(rule.immunity_period).saturating_sub(now),
            protected_by: (!is_chosen).then_some(protection),
        }
    };

    Ranking {
        slots: rules.max_allowed_uids.into(),
        candidates: in_order(slots, choose).map(candidate).collect(),
    }
}

/// Ranks the subnets for deregistration in block `now`.
fn order_of_subnets(state: &dyn StateRead, now: u64) -> Ranking {
    let network = params::network(state);
    let mut slots = subnet_slots(state);
    slots.sort_by_key(|slot| (slot.moving_price, slot.registered));

    let choose = |rest: &[SubnetSlot]| {
        let netuid = subnet_to_prune(rest, now, network.network_immunity_period)?;
        rest.iter().position(|slot| slot.netuid == netuid)
    };
    let candidate = |(slot, is_chosen): (SubnetSlot, bool)| Candidate {
        number: slot.netuid,
        name: identities::subnet_name(state, slot.netuid),
        hotkey: None,
        score: Price::from(slot.moving_price.convert::<U64F64>()).rao,
        registered_at: slot.registered,
        immunity_left: slot.registered.saturating_add(network.network_immunity_period).saturating_sub(now),
        protected_by: (!is_chosen).then_some("immunity"),
    };

    Ranking {
        slots: network.subnet_limit.into(),
        candidates: in_order(slots, choose).map(candidate).collect(),
    }
}

/// Reads from `events` which neurons of the subnet `of`, and which subnets, have been deregistered.
fn removed(of: u16, events: &[(u64, Event)], names: &Names) -> Vec<Removed> {
    // A pruned subnet emits `NetworkPruned` and later `NetworkRemoved`. This set remembers the pruned subnets, so that
    // they are not listed twice.
    let mut pruned = std::collections::BTreeSet::new();
    let mut removed = Vec::new();

    for (block, event) in events {
        let block = *block;
        match event.clone() {
            Event::NeuronRemoved { netuid, uid, hotkey, score, replaced_by } if netuid == of => {
                removed.push(Removed {
                    block,
                    number: uid,
                    name: names.of(&hotkey),
                    hotkey: Some(hotkey),
                    score: score.units(),
                    replaced_by: replaced_by.map(|by| names.of(&by)),
                });
            }
            Event::NetworkPruned { netuid, name, moving_price, by } => {
                pruned.insert(netuid);
                removed.push(Removed {
                    block,
                    number: netuid,
                    name,
                    hotkey: None,
                    score: moving_price.units(),
                    replaced_by: Some(names.of(&by)),
                });
            }
            Event::NetworkRemoved { netuid } if !pruned.remove(&netuid) => {
                removed.push(Removed {
                    block,
                    number: netuid,
                    name: String::new(),
                    hotkey: None,
                    score: 0,
                    replaced_by: None,
                });
            }
            _ => {}
        }
    }
    removed
}
