//! Compares the fork's values with those that the source has stored after the block of the epoch.
//!
//! There are two groups: the results of the epoch on the checked subnet, and the emission to the pools of all subnets.
//! The source's block also had transactions, which the fork does not run. A value that one of them may have overwritten
//! is not compared, and `Check::not_compared` says why.
//!
//! `check_block` calls `Earlier::read` while the source is at the block before the epoch, and `all` once it is at the
//! epoch's block and the fork has run that block (`Replay`). Both run repeatedly until the source has fetched every
//! value that they read. Until then `Source::get` returns defaults, and the result is thrown away.
//!
//! Each kind of value gets an `Effect`, by which `causes.rs` selects the notes that can explain a difference in it.

use super::{Check, Compared, Difference, Replay, UNREADABLE, listed, stakers};
use crate::fork::{effect::Effect, source::Source};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};
use taonet_chain::{
    extrinsic::codec::Decode,
    ledger::{
        epochs, neurons, params,
        subnets::{self, ROOT, SubnetState},
    },
    state::MemoryState,
};
use taonet_subnets::yuma::Row;

/// A value that every subnet has.
struct SubnetValue {
    /// Its name in the report.
    what: &'static str,
    /// The storage item in which the source has it.
    item: &'static str,
    /// Reads it from the fork.
    in_fork: fn(&SubnetState) -> u64,
}

/// What a block emits to a subnet.
const EMISSION: [SubnetValue; 4] = [
    SubnetValue {
        what: "TAO into pools",
        item: "SubnetTaoInEmission",
        in_fork: |subnet| subnet.last.tao_in.units(),
    },
    SubnetValue { what: "TAO for chain buys", item: EXCESS, in_fork: |subnet| subnet.last.excess.units() },
    SubnetValue {
        what: "alpha into pools",
        item: "SubnetAlphaInEmission",
        in_fork: |subnet| subnet.last.alpha_in.units(),
    },
    SubnetValue {
        what: "alpha for participants",
        item: "SubnetAlphaOutEmission",
        in_fork: |subnet| subnet.last.alpha_out.units(),
    },
];

/// The storage item for the emitted TAO with which the chain buys alpha.
const EXCESS: &str = "SubnetExcessTao";

/// The alpha in the pool. It shows how much alpha the chain has bought.
const RESERVE: SubnetValue = SubnetValue {
    what: "alpha reserves",
    item: "SubnetAlphaIn",
    in_fork: |subnet| subnet.pool.alpha.units(),
};

/// The results of an epoch, each with the smallest effect that can change it.
const OF_EPOCH: [(&str, Effect); 4] = [
    ("incentives", Effect::Epoch),
    ("dividends", Effect::Bonds),
    ("bonds", Effect::Bonds),
    ("emission of neurons", Effect::Rewards),
];

/// What the source had stored for each subnet before the block, and the fork does not copy.
pub(super) struct Earlier {
    emission: BTreeMap<u16, [Option<u64>; 4]>,
    volume: BTreeMap<u16, Option<u128>>,
    /// The subnets of the source that the fork lacks.
    left_out: Vec<u16>,
}

impl Earlier {
    pub(super) fn read(source: &Source, fork: &MemoryState) -> Earlier {
        let (copied, left_out): (Vec<u16>, _) = crate::fork::conversion::netuids(source)
            .into_iter()
            .partition(|netuid| subnets::exists(fork, *netuid));

        Earlier {
            emission: copied.iter().map(|netuid| (*netuid, emission(source, *netuid))).collect(),
            volume: copied
                .iter()
                .map(|netuid| (*netuid, optional(source, "SubnetVolume", *netuid)))
                .collect(),
            left_out,
        }
    }
}

/// A value of a subnet; `None` if the source lacks the item, or if the value cannot be read.
fn optional<V: Decode>(source: &Source, name: &str, netuid: u16) -> Option<V> {
    source.has_optional(name).then(|| source.about(netuid, || source.find(name, &netuid))).flatten()
}

fn emission(source: &Source, netuid: u16) -> [Option<u64>; 4] {
    EMISSION.map(|value| optional(source, value.item, netuid))
}

impl Compared {
    pub(super) const fn new(what: &'static str, changed_by: Effect) -> Compared {
        Compared { what, changed_by, count: 0, is_unknown: false, differences: Vec::new() }
    }

    /// Compares one value. `of` says whose value it is, and is called only if the two differ.
    pub(super) fn add(&mut self, netuid: u16, of: impl FnOnce() -> String, source: u64, fork: u64) {
        self.count += 1;
        if source != fork {
            self.differences.push(Difference { netuid, of: of(), source, fork });
        }
    }
}

/// Compares everything. `source` has the state after the block.
pub(super) fn all(source: &Source, replay: &Replay, earlier: &Earlier) -> Check {
    let mut check = Check::default();
    of_epoch(source, replay, &mut check);
    of_subnets(source, replay, earlier, &mut check);

    for kind in &mut check.compared {
        kind.differences.sort_by_key(|difference| Reverse(difference.source.abs_diff(difference.fork)));
    }
    check
}

/// The UIDs whose results can be compared: those that no registration in the block has reset. Fails with the reason if
/// the epoch cannot be compared at all.
fn kept_uids(source: &Source, replay: &Replay, check: &mut Check) -> Result<Vec<u16>, &'static str> {
    let Replay { netuid, block, after, .. } = replay;
    let own = neurons::count(after, *netuid);
    let theirs = source.get::<u16>("SubnetworkN", netuid);

    if last_epoch_block(replay) != Some(*block) {
        return Err("the source ran an epoch in that block, but the fork did not");
    }
    if usize::from(theirs) < own {
        return Err("a transaction in that block removed neurons");
    }

    let is_new = |uid: &u16| {
        usize::from(*uid) >= own || source.get::<u64>("BlockAtRegistration", &(netuid, uid)) == *block
    };
    let (new, kept): (Vec<u16>, Vec<u16>) = (0..theirs).partition(is_new);
    if !new.is_empty() {
        let new = listed("UID", &new);
        check.not_compared.push(format!("Results for {new}: a registration in that block reset them."));
    }

    Ok(kept)
}

fn last_epoch_block(replay: &Replay) -> Option<u64> {
    subnets::state_of(&replay.after, replay.netuid).map(|subnet| subnet.clock.last_step_block)
}

/// Compares the incentives, dividends, bonds and emissions of the epoch, and what it has paid to stakers.
fn of_epoch(source: &Source, replay: &Replay, check: &mut Check) {
    let Replay { netuid, after, .. } = replay;
    let mut kinds = OF_EPOCH.map(|(what, effect)| Compared::new(what, effect));
    let uids = match kept_uids(source, replay, check) {
        Ok(uids) => uids,
        Err(why) => {
            check.not_compared.push(format!("Epoch results: {why}."));
            check.compared.extend(kinds.map(|kind| Compared { is_unknown: true, ..kind }));
            return;
        }
    };

    let reset = reset_bonds(source, replay);
    if !reset.is_empty() {
        let to = listed("UID", &reset);
        check.not_compared.push(format!("The bonds to {to}: a transaction in that block reset them."));
    }

    // The names follow the order of `OF_EPOCH`.
    let [incentives, dividends, bonds, rewards] = &mut kinds;

    // Compares two vectors that are indexed by UID. `place` names the mechanism in the report.
    let mut compare_vectors = |kind: &mut Compared, place: &str, in_source: Vec<u64>, in_fork: Vec<u64>| {
        let (stored, lacking): (Vec<u16>, Vec<u16>) =
            uids.iter().partition(|uid| usize::from(**uid) < in_source.len());
        for (uid, at) in stored.into_iter().map(|uid| (uid, usize::from(uid))) {
            kind.add(
                *netuid,
                || format!("UID {uid}{place}"),
                in_source[at],
                in_fork.get(at).copied().unwrap_or(0),
            );
        }
        if !lacking.is_empty() {
            let whose = listed("UID", &lacking);
            check
                .not_compared
                .push(format!("The {} of {whose}{place}: not stored on the source network.", kind.what));
        }
    };

    let widen = |shares: Vec<u16>| shares.into_iter().map(u64::from).collect();
    let vectors = epochs::vectors(after, *netuid);

    // Incentives and bonds exist for each mechanism; dividends and emissions only for the whole subnet.
    for (mechanism, index) in epochs::indices(after, *netuid).enumerate() {
        let place = if mechanism == 0 { String::new() } else { format!(" in mechanism {mechanism}") };
        compare_vectors(
            incentives,
            &place,
            widen(source.get("Incentive", &index)),
            widen(epochs::incentive(after, index)),
        );
        add_bonds(source, replay, index, &place, &uids, &reset, bonds);
    }
    compare_vectors(dividends, "", widen(source.get("Dividends", netuid)), widen(vectors.dividends));
    compare_vectors(rewards, "", source.get("Emission", netuid), vectors.emission);

    for kind in [incentives, dividends, rewards] {
        kind.is_unknown = kind.count == 0;
    }
    if uids.is_empty() {
        check.not_compared.push("Epoch results: the subnet had no neurons.".to_owned());
    }
    check.compared.extend(kinds);
    stakers::compare(source, replay, check);
}

/// The UIDs to which a transaction of the block has reset all bonds.
fn reset_bonds(source: &Source, replay: &Replay) -> Vec<u16> {
    const NAME: &str = "Commitments.LastBondsReset";
    let Replay { netuid, block, after, .. } = replay;
    if !params::subnet(after, *netuid).bonds_reset_enabled || !source.has_optional(NAME) {
        return Vec::new();
    }

    let has_reset = |(_, neuron): &(u16, neurons::Neuron)| {
        source.find::<u32>(NAME, &(netuid, neuron.hotkey)).map(u64::from) == Some(*block)
    };
    (0..).zip(neurons::neurons(after, *netuid)).filter(has_reset).map(|(uid, _)| uid).collect()
}

/// Compares the bonds of the mechanism `index` that are above 0 on either side. Bonds to the miners in `reset` are
/// skipped. `uids` must be sorted.
fn add_bonds(
    source: &Source,
    replay: &Replay,
    index: u16,
    place: &str,
    uids: &[u16],
    reset: &[u16],
    kind: &mut Compared,
) {
    for uid in uids {
        let rows: [Row; 2] = [source.get("Bonds", &(index, uid)), epochs::bonds(&replay.after, index, *uid)];
        let miners: BTreeSet<u16> =
            rows.iter().flatten().filter(|(_, bond)| *bond > 0).map(|(miner, _)| *miner).collect();
        let rows = rows.map(BTreeMap::from_iter);

        for miner in
            miners.into_iter().filter(|miner| uids.binary_search(miner).is_ok() && !reset.contains(miner))
        {
            let [in_source, in_fork] =
                rows.each_ref().map(|row| row.get(&miner).copied().unwrap_or(0).into());
            kind.add(replay.netuid, || format!("UID {uid} to UID {miner}{place}"), in_source, in_fork);
        }
    }
}

/// Compares the emission and the alpha reserve of every subnet.
fn of_subnets(source: &Source, replay: &Replay, earlier: &Earlier, check: &mut Check) {
    let kind = |value: SubnetValue| Compared::new(value.what, Effect::Pool);
    let mut kinds = EMISSION.map(kind);
    let mut reserves = kind(RESERVE);

    // The netuids that were skipped, grouped by what was not compared and why.
    let mut skipped: BTreeMap<(&str, &str), Vec<u16>> = BTreeMap::new();
    let mut skip = |what, why, netuid| skipped.entry((what, why)).or_default().push(netuid);
    for netuid in &earlier.left_out {
        skip("emission", "not included in the fork", *netuid);
    }

    for (netuid, own) in subnets::states(&replay.after).into_iter().filter(|(netuid, _)| *netuid != ROOT) {
        let stored = emission(source, netuid);
        let of = || format!("subnet {netuid}");
        let volume = optional::<u128>(source, "SubnetVolume", netuid);
        let reserve = optional(source, RESERVE.item, netuid);
        if optional(source, "NetworksAdded", netuid) == Some(false) {
            skip("emission", "dissolved by a transaction in that block", netuid);
            continue;
        }

        // A subnet that stops emitting keeps the amounts of its last emission.
        let is_stale = own.last.alpha_out.is_zero()
            && stored.iter().flatten().any(|amount| *amount > 0)
            && earlier.emission.get(&netuid) == Some(&stored);
        if is_stale {
            skip(
                "emission",
                "the fork emitted nothing, and the source network still reports the previous block's amounts",
                netuid,
            );
        } else {
            for ((kind, value), in_source) in kinds.iter_mut().zip(EMISSION).zip(stored) {
                match in_source {
                    Some(amount) => kind.add(netuid, of, amount, (value.in_fork)(&own)),
                    None => skip(kind.what, UNREADABLE, netuid),
                }
            }
        }

        // The volume counts the chain's buy and all trades. If it grew by more than the buy, somebody has traded.
        let bought = if is_stale { 0 } else { optional::<u64>(source, EXCESS, netuid).unwrap_or(0) };
        let before = earlier.volume.get(&netuid).copied().flatten();
        let has_trade =
            before.zip(volume).is_some_and(|(before, now)| now.saturating_sub(before) > bought.into());

        match reserve {
            Some(_) if has_trade => skip(RESERVE.what, "a trade in that block changed the pool", netuid),
            Some(amount) => reserves.add(netuid, of, amount, (RESERVE.in_fork)(&own)),
            None => skip(RESERVE.what, UNREADABLE, netuid),
        }
    }

    let sentence = |((what, why), netuids): (_, Vec<u16>)| {
        format!("The {what} of {}: {why}.", listed("subnet", &netuids))
    };
    check.not_compared.extend(skipped.into_iter().map(sentence));
    check.compared.extend(kinds.map(|kind| Compared { is_unknown: kind.count == 0, ..kind }));
    // The reserves never count as unknown: it is normal for every pool to have had a trade.
    check.compared.push(reserves);
}
