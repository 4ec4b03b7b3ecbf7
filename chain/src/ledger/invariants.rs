//! The invariants of the state, which hold after every block (economics.md section 5).
//!
//! Rules:
//! 1. All TAO that has been issued is in accounts, free or reserved, or was burned. The total never exceeds the supply
//!    cap.
//! 2. Every subnet's account holds at least the TAO of its pool and its reservoir. On root, one alpha is one TAO.
//! 3. A subnet's `alpha_out` is the alpha outside its pool. It covers all alpha that the subnet owes:
//!    `alpha_out >= staked + pending + unclaimed + protocol_alpha + burned`. There is one exception. If `ck_burn` is
//!    above 0, some alpha is paid to stakers and is also subtracted from `alpha_out` (see `step/payout.rs`).
//! 4. Each hotkey has a *share pool*, in which its stakers hold shares. The sum of their stakes equals the value of
//!    this pool, except for rounding. The sum can be a few base units too high after nearly all stakers have left a
//!    large pool. The sum can also be lower, because stakers who leave may abandon a small part of their value in the
//!    pool (see `share_pool.rs`).
//! 5. The UIDs of a subnet have no gaps, and the index from hotkeys to UIDs matches them. Every result vector of an
//!    epoch has one entry per UID.
//! 6. An account holds at least the existential deposit.
//! 7. A coldkey's list of owned hotkeys matches the table of owners. The link between a parent hotkey and a child
//!    hotkey is stored at both ends, and the two copies agree. The index of locks matches the locks, and the index of
//!    root claimants matches the list of claimants. The holders of a basket are owed no more shares than it has.
//! 8. Every entry with a netuid in its key belongs to an existing subnet, except for some entries that are kept when a
//!    subnet is dissolved (registration.md section 9).
//! 9. An account is in the authority set if and only if its term of office is still open. No account in the set is
//!    jailed.
//! 10. The agenda (the list of proposals) names exactly the stored proposals. The vote totals of an open proposal match
//!     the votes of its voters. Governance is never offered to the account that already governs. While governance is
//!     offered to the token holders, a count of their voting power is scheduled. At all other times, no count is
//!     scheduled.
//! 11. Collateral is part of its owner's stake.
//!
//! The checks read every table completely. Tests run them after calls, and simulations run them after every block.

use super::{
    accounts::{self, EXISTENTIAL_DEPOSIT},
    authorities,
    children::{CHILDREN, Link, PARENTS},
    claims::{self, CLAIMANT_INDICES, CLAIMANTS},
    epochs, issuance, lifecycle,
    locks::{self, LOCKERS},
    neurons::{self, UIDS},
    params::OWNER_CLOCKS,
    stakes::{self, AUTO_STAKE, OWNED, OWNERS, SHARE_ORDER, STAKE_POOLS, STAKE_SHARES},
    subnets::{self, CREATIONS, REMAINS, ROOT, SubnetState},
    tables,
};
use crate::{Violation, crypto::AccountId, state::StateRead};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::{Alpha, MAX_SUPPLY},
    share_pool::{EXCESS_TOLERANCE, SharePool},
};

/// All violated invariants of `state`.
pub fn violations(state: &dyn StateRead) -> Vec<Violation> {
    let mut found = issuance_violations(state);
    for (netuid, subnet) in subnets::states(state) {
        found.extend(backing_violation(state, netuid, &subnet));
        found.extend(share_violations(state, netuid));
        found.extend(match netuid {
            ROOT => root_violation(state, &subnet),
            _ => alpha_violation(state, netuid, &subnet),
        });
    }

    found.extend(owner_violations(state));
    found.extend(dust(state));
    found.extend(slot_violations(state));
    found.extend(link_violations(state));
    found.extend(lock_violations(state));
    found.extend(claimant_violation(state));
    found.extend(authority_violations(state));
    // The extensions check their own tables: collateral, baskets and proposals.
    found.extend(lifecycle::violations(state));
    found.extend(leftovers(state));
    found
}

/// Checks that the issuance is within the cap, and equals the sum of all balances and the burned TAO.
fn issuance_violations(state: &dyn StateRead) -> Vec<Violation> {
    let issued = issuance::issuance(state).total;
    let reserved = accounts::total_reserved(state);
    let held = accounts::balances(state).iter().fold(reserved, |sum, (_, held)| sum.saturating_add(*held));

    let mut found = Vec::new();
    if issued.units() > MAX_SUPPLY {
        found.push(Violation::AboveCap { issued });
    }
    if issued != held.saturating_add(issuance::removed(state).burned) {
        found.push(Violation::Issuance { issued, held });
    }
    found
}

/// Checks that a subnet's account holds the TAO of its pool and its reservoir.
fn backing_violation(state: &dyn StateRead, netuid: u16, subnet: &SubnetState) -> Option<Violation> {
    let held = accounts::balance(state, &accounts::subnet_account(netuid));
    let reserve = subnet.pool.tao.saturating_add(super::emission::reservoir(state, netuid).tao);
    (held < reserve).then_some(Violation::Backing { netuid, held, reserve })
}

/// Checks that the stakes with each hotkey add up to the value of its share pool, except for rounding.
fn share_violations(state: &dyn StateRead, netuid: u16) -> Vec<Violation> {
    let pools = stakes::share_pools(state, netuid);
    pools.into_iter().filter_map(|(hotkey, pool)| share_violation(state, netuid, hotkey, &pool)).collect()
}

fn share_violation(
    state: &dyn StateRead,
    netuid: u16,
    hotkey: AccountId,
    pool: &SharePool,
) -> Option<Violation> {
    let stakers = stakes::stakers(state, netuid, &hotkey);
    let owned = stakers.iter().fold(Alpha::ZERO, |sum, (_, stake)| sum.saturating_add(*stake));
    let total = pool.value;
    let rounding = pool.rounding(stakers.len());

    let allowed_excess = rounding.min(EXCESS_TOLERANCE.saturating_add(Alpha::new(1)));
    if owned > total.saturating_add(allowed_excess) {
        return Some(Violation::Shares { netuid, hotkey, owned, total });
    }

    // A hotkey without stakers can hold dividends, which its next staker gets.
    let is_short =
        !stakers.is_empty() && owned.saturating_add(rounding) < total.saturating_sub(pool.unowned());
    is_short.then_some(Violation::Short { netuid, hotkey, owned, total })
}

/// All stake on a subnet.
fn staked(state: &dyn StateRead, netuid: u16) -> Alpha {
    let pools = stakes::share_pools(state, netuid);
    pools.iter().fold(Alpha::ZERO, |sum, (_, pool)| sum.saturating_add(pool.value))
}

/// Checks that each alpha on root is backed by one TAO, and that no more than that is staked.
fn root_violation(state: &dyn StateRead, root: &SubnetState) -> Option<Violation> {
    let tao = root.pool.tao;
    let alpha_out = root.alpha_out;
    let staked = staked(state, ROOT);
    let holds = tao.units() == alpha_out.units() && staked <= alpha_out;
    (!holds).then_some(Violation::Root { tao, alpha_out, staked })
}

/// Checks that the alpha outside a subnet's pool covers all alpha that the subnet owes.
fn alpha_violation(state: &dyn StateRead, netuid: u16, subnet: &SubnetState) -> Option<Violation> {
    let parts = [
        staked(state, netuid),
        subnet.pending.for_epoch(),
        subnet.pending.owner,
        claims::unclaimed(state, netuid),
        subnet.protocol_alpha,
        // The burned alpha that the extensions rely on.
        lifecycle::owed_alpha(state, netuid),
    ];
    let owed = parts.into_iter().fold(Alpha::ZERO, Alpha::saturating_add);

    // With `ck_burn`, some alpha is subtracted from `alpha_out` although stakers get it. It is added back here.
    let alpha_out = subnet.alpha_out.saturating_add(subnet.totals.recycled_and_paid);
    (owed > alpha_out).then_some(Violation::AlphaOut { netuid, owed, alpha_out })
}

/// Checks that the authorities are exactly the accounts with an open term, and that none of them is jailed.
fn authority_violations(state: &dyn StateRead) -> Vec<Violation> {
    let set: BTreeSet<AccountId> =
        authorities::authorities(state).iter().map(|authority| authority.id).collect();
    let serving: BTreeSet<AccountId> = authorities::open_terms(state).into_iter().collect();
    let jailed = set.iter().filter(|id| authorities::jail_term(state, id).is_some());
    let wrong: BTreeSet<AccountId> = set.symmetric_difference(&serving).chain(jailed).copied().collect();
    wrong.into_iter().map(|authority| Violation::Authority { authority }).collect()
}

/// Checks that the table of owners and the coldkeys' lists of owned hotkeys agree, in both directions.
fn owner_violations(state: &dyn StateRead) -> Vec<Violation> {
    let unlisted = OWNERS.iter(state).filter(|(hotkey, owner)| !OWNED.contains(state, &(*owner, *hotkey)));
    let unowned = OWNED.iter(state).filter(|((owner, hotkey), ())| OWNERS.get(state, hotkey) != Some(*owner));
    let hotkeys = unlisted.map(|(hotkey, _)| hotkey).chain(unowned.map(|((_, hotkey), ())| hotkey));
    hotkeys.map(|hotkey| Violation::Owner { hotkey }).collect()
}

/// Finds the accounts with less than the existential deposit.
fn dust(state: &dyn StateRead) -> Vec<Violation> {
    let balances = accounts::balances(state).into_iter();
    let below = balances.filter(|(_, held)| *held < EXISTENTIAL_DEPOSIT);
    below.map(|(account, held)| Violation::Dust { account, held }).collect()
}

/// Checks that each subnet's list of neurons agrees with the index of UIDs, and with the results of its epochs.
fn slot_violations(state: &dyn StateRead) -> Vec<Violation> {
    let mut found = Vec::new();
    let mut slots = 0;
    for netuid in subnets::netuids(state) {
        let members = neurons::neurons(state, netuid);
        slots += members.len();

        for (uid, neuron) in (0..).zip(&members) {
            if neurons::uid(state, netuid, &neuron.hotkey) != Some(uid) {
                found.push(Violation::Slot { netuid, hotkey: neuron.hotkey });
            }
        }
        if !vectors_fit(state, netuid, members.len()) {
            found.push(Violation::Vectors { netuid, slots: members.len() });
        }
    }

    // The loop has checked that each neuron is in the index. The index must have no further entries.
    let indexed = UIDS.iter(state).count();
    if indexed != slots {
        found.push(Violation::Index { indexed, slots });
    }
    found
}

/// Whether each result vector of a subnet has one entry per slot.
fn vectors_fit(state: &dyn StateRead, netuid: u16, slots: usize) -> bool {
    let vectors = epochs::vectors(state, netuid);
    let lengths = [
        vectors.active.len(),
        vectors.permits.len(),
        vectors.stake_weight.len(),
        vectors.consensus.len(),
        vectors.dividends.len(),
        vectors.validator_trust.len(),
        vectors.emission.len(),
    ];
    let by_mechanism = epochs::indices(state, netuid)
        .flat_map(|index| [epochs::last_update(state, index).len(), epochs::incentive(state, index).len()]);
    lengths.into_iter().chain(by_mechanism).all(|length| length == slots)
}

/// Finds the links whose two copies, under the parent and under the child, do not match.
fn link_violations(state: &dyn StateRead) -> Vec<Violation> {
    let mut found = Vec::new();
    for (near, far) in [(&CHILDREN, &PARENTS), (&PARENTS, &CHILDREN)] {
        for ((netuid, hotkey), links) in near.iter(state) {
            // The other hotkey must have exactly one link back, with the same proportion.
            let is_mirrored = |(part, other): &Link| {
                let back = far.read(state, &(netuid, *other));
                back.iter().filter(|(_, end)| *end == hotkey).eq([&(*part, hotkey)])
            };
            if !links.iter().all(is_mirrored) {
                found.push(Violation::Link { netuid, hotkey });
            }
        }
    }
    found
}

/// Checks that the index of locks lists exactly the locks that exist.
fn lock_violations(state: &dyn StateRead) -> Vec<Violation> {
    let mut held = BTreeSet::new();
    for netuid in subnets::netuids(state) {
        for (coldkey, hotkey, _) in locks::locks(state, netuid) {
            held.insert((netuid, hotkey, coldkey));
        }
    }

    let indexed: BTreeSet<_> = LOCKERS.iter(state).map(|(key, ())| key).collect();
    let differing = held.symmetric_difference(&indexed);
    differing.map(|(netuid, _, coldkey)| Violation::Lock { netuid: *netuid, coldkey: *coldkey }).collect()
}

/// Checks that the list of root claimants, its stored length and its index agree.
fn claimant_violation(state: &dyn StateRead) -> Option<Violation> {
    let listed = claims::claimants(state);
    let indexed = CLAIMANT_INDICES
        .iter(state)
        .filter(|(coldkey, index)| *index < listed && claims::claimant(state, *index) == Some(*coldkey));
    let indexed = indexed.count();
    let entries = CLAIMANTS.iter(state).count();
    let index_entries = CLAIMANT_INDICES.iter(state).count();

    let holds = [indexed, entries, index_entries].into_iter().all(|count| count as u64 == listed);
    (!holds).then_some(Violation::Claimants { listed, indexed, entries })
}

/// Finds entries of subnets that do not exist, and reports one violation for each table and subnet.
fn leftovers(state: &dyn StateRead) -> Vec<Violation> {
    let existing: BTreeSet<u16> = subnets::netuids(state).into_iter().collect();
    let mut found = Vec::new();
    for table in tables() {
        // `table.subnet` reads the first `u16` of a key as a netuid or a mechanism's index. Other keys give `None`.
        let netuids_in_table: BTreeSet<u16> =
            state.scan(&[table.prefix]).filter_map(|(key, _)| (table.subnet)(&key)).collect();
        let gone =
            netuids_in_table.difference(&existing).filter(|netuid| !outlives(state, table.prefix, **netuid));
        found.extend(gone.map(|&netuid| Violation::Leftover { table: table.name, netuid }));
    }
    found
}

/// Whether the table with this prefix may keep entries of a dissolved subnet. Two kinds of entries may stay: entries
/// that the next subnet with this netuid inherits, and shares in empty pools.
fn outlives(state: &dyn StateRead, prefix: u8, netuid: u16) -> bool {
    let inherited = [
        CREATIONS.prefix(),
        REMAINS.prefix(),
        AUTO_STAKE.prefix(),
        stakes::AUTO_STAKERS.prefix(),
        OWNER_CLOCKS.prefix(),
    ];
    let shares = [STAKE_POOLS.prefix(), STAKE_SHARES.prefix(), SHARE_ORDER.prefix()];
    let is_empty = || stakes::share_pools(state, netuid).iter().all(|(_, pool)| pool.value.is_zero());

    inherited.contains(&prefix)
        || lifecycle::INHERITED_TABLES.contains(&prefix)
        || (shares.contains(&prefix) && is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        state::Overlay,
        testing::{account, dev_state},
    };
    use taonet_subnets::amount::Alpha;

    const NETUID: u16 = 1;

    fn check(name: &str, break_it: impl FnOnce(&mut Overlay<'_>), expected: &[Violation]) {
        let base = dev_state();
        let mut state = Overlay::new(&base);
        assert_eq!(violations(&state), [], "{name}: the initial state must be valid");
        break_it(&mut state);
        assert_eq!(violations(&state), expected, "{name}");
    }

    #[test]
    fn links_that_differ_at_their_ends() {
        let parent = account("//parent");
        let child = account("//child");
        let lent = vec![(1, child)];
        let borrowed = vec![(2, parent)];
        let at = |hotkey| Violation::Link { netuid: NETUID, hotkey };
        check("parent only", |state| CHILDREN.put(state, &(NETUID, parent), &lent), &[at(parent)]);
        check("child only", |state| PARENTS.put(state, &(NETUID, child), &borrowed), &[at(child)]);
        let differ = |state: &mut Overlay<'_>| {
            CHILDREN.put(state, &(NETUID, parent), &lent);
            PARENTS.put(state, &(NETUID, child), &borrowed);
        };
        check("different proportions", differ, &[at(parent), at(child)]);
    }

    #[test]
    fn locks_that_are_not_where_the_index_says() {
        let hotkey = account("//val-b");
        let coldkey = account("//Eve");
        let lock = |state: &mut Overlay<'_>| {
            stakes::increase(state, NETUID, &hotkey, &coldkey, Alpha::new(1_000));
            subnets::update(state, NETUID, |subnet| {
                subnet.alpha_out = subnet.alpha_out.saturating_add(Alpha::new(1_000));
            });
            locks::add(state, NETUID, &coldkey, &hotkey, Alpha::new(1_000), 1).expect("enough stake");
        };
        let wrong = [Violation::Lock { netuid: NETUID, coldkey }];
        check("index entry only", |state| LOCKERS.put(state, &(NETUID, hotkey, coldkey), &()), &wrong);
        let unlisted = |state: &mut Overlay<'_>| {
            lock(state);
            LOCKERS.remove(state, &(NETUID, hotkey, coldkey));
        };
        check("lock only", unlisted, &wrong);
        check("lock and index entry", lock, &[]);
    }
}
