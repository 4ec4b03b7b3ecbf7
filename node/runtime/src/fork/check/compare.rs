//! Sets the fork's values beside those that the source has stored after the block of the epoch.

use super::{Check, Compared, Difference, Replay, listed};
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

/// The name of a value of each subnet, its storage item, and how the fork has it.
type OfSubnet = (&'static str, &'static str, fn(&SubnetState) -> u64);

/// What a block emits to a subnet.
const EMISSION: [OfSubnet; 4] = [
    ("TAO into pools", "SubnetTaoInEmission", |subnet| subnet.last.tao_in.units()),
    ("TAO for chain buys", EXCESS, |subnet| subnet.last.excess.units()),
    ("alpha into pools", "SubnetAlphaInEmission", |subnet| subnet.last.alpha_in.units()),
    ("alpha for participants", "SubnetAlphaOutEmission", |subnet| subnet.last.alpha_out.units()),
];

const EXCESS: &str = "SubnetExcessTao";

/// The reserve shows what the chain's buy has got.
const RESERVE: OfSubnet = ("alpha reserves", "SubnetAlphaIn", |subnet| subnet.pool.alpha.units());

/// The results of an epoch, each with the least effect that changes it.
const OF_EPOCH: [(&str, Effect); 4] = [
    ("incentives", Effect::Epoch),
    ("dividends", Effect::Bonds),
    ("bonds", Effect::Bonds),
    ("emission of neurons", Effect::Pay),
];

/// What the source had stored for each subnet before the block, and the fork does not copy.
pub(super) struct Earlier {
    emission: BTreeMap<u16, [Option<u64>; 4]>,
    volume: BTreeMap<u16, Option<u128>>,
    /// The subnets of the source that the fork lacks.
    left_out: Vec<u16>,
}

impl Earlier {
    pub(super) fn read(chain: &Source, fork: &MemoryState) -> Earlier {
        let (copied, left_out): (Vec<u16>, _) = crate::fork::conversion::netuids(chain)
            .into_iter()
            .partition(|netuid| subnets::exists(fork, *netuid));
        Earlier {
            emission: copied.iter().map(|netuid| (*netuid, emission(chain, *netuid))).collect(),
            volume: copied.iter().map(|netuid| (*netuid, optional(chain, "SubnetVolume", *netuid))).collect(),
            left_out,
        }
    }
}

/// A value of a subnet; `None` if the source lacks the item, or if the value cannot be read.
fn optional<V: Decode>(chain: &Source, name: &str, netuid: u16) -> Option<V> {
    chain.has_optional(name).then(|| chain.about(netuid, || chain.find(name, &netuid))).flatten()
}

fn emission(chain: &Source, netuid: u16) -> [Option<u64>; 4] {
    EMISSION.map(|(_, item, _)| optional(chain, item, netuid))
}

impl Compared {
    const fn new(what: &'static str, changed_by: Effect) -> Compared {
        Compared { what, changed_by, count: 0, is_unknown: false, differences: Vec::new() }
    }

    fn add(&mut self, netuid: u16, of: impl FnOnce() -> String, source: u64, fork: u64) {
        self.count += 1;
        if source != fork {
            self.differences.push(Difference { netuid, of: of(), source, fork });
        }
    }
}

/// Compares everything. `chain` has the state after the block.
pub(super) fn all(chain: &Source, replay: &Replay, earlier: &Earlier) -> Check {
    let mut check = Check::default();
    of_epoch(chain, replay, &mut check);
    of_subnets(chain, replay, earlier, &mut check);
    for kind in &mut check.compared {
        kind.differences.sort_by_key(|one| Reverse(one.source.abs_diff(one.fork)));
    }
    check
}

/// The UIDs whose results the source still has; an error if it has none that belong to the fork's.
fn kept_uids(chain: &Source, replay: &Replay, check: &mut Check) -> Result<Vec<u16>, &'static str> {
    let Replay { netuid, block, after } = replay;
    let own = neurons::count(after, *netuid);
    let theirs = chain.get::<u16>("SubnetworkN", netuid);
    if epochs_ran(replay) != Some(*block) {
        return Err("the fork has run no epoch in that block, although the source has");
    }
    if usize::from(theirs) < own {
        return Err("a transaction in that block has removed neurons");
    }
    let is_new = |uid: &u16| {
        usize::from(*uid) >= own || chain.get::<u64>("BlockAtRegistration", &(netuid, uid)) == *block
    };
    let (new, kept): (Vec<u16>, Vec<u16>) = (0..theirs).partition(is_new);
    if !new.is_empty() {
        let new = listed("UID", &new);
        check
            .not_compared
            .push(format!("The results of {new}: a registration in that block has reset them."));
    }
    Ok(kept)
}

fn epochs_ran(replay: &Replay) -> Option<u64> {
    subnets::state_of(&replay.after, replay.netuid).map(|subnet| subnet.clock.last_step_block)
}

fn of_epoch(chain: &Source, replay: &Replay, check: &mut Check) {
    let Replay { netuid, after, .. } = replay;
    let mut kinds = OF_EPOCH.map(|(what, effect)| Compared::new(what, effect));
    let uids = match kept_uids(chain, replay, check) {
        Ok(uids) => uids,
        Err(why) => {
            check.not_compared.push(format!("The results of the epoch: {why}."));
            return check.compared.extend(kinds.map(|kind| Compared { is_unknown: true, ..kind }));
        }
    };
    let reset = reset_bonds(chain, replay);
    if !reset.is_empty() {
        let to = listed("UID", &reset);
        check.not_compared.push(format!("The bonds to {to}: a transaction in that block has reset them."));
    }
    let [incentives, dividends, bonds, pay] = &mut kinds;
    let mut by_uid = |kind: &mut Compared, place: &str, source: Vec<u64>, fork: Vec<u64>| {
        let (stored, lacking): (Vec<u16>, Vec<u16>) =
            uids.iter().partition(|uid| usize::from(**uid) < source.len());
        for (uid, at) in stored.into_iter().map(|uid| (uid, usize::from(uid))) {
            kind.add(*netuid, || format!("UID {uid}{place}"), source[at], fork.get(at).copied().unwrap_or(0));
        }
        if !lacking.is_empty() {
            let whose = listed("UID", &lacking);
            check.not_compared.push(format!("The {} of {whose}{place}: the source stores none.", kind.what));
        }
    };
    let wide = |shares: Vec<u16>| shares.into_iter().map(u64::from).collect();
    let vectors = epochs::vectors(after, *netuid);
    for (mechanism, index) in epochs::indices(after, *netuid).enumerate() {
        let place = if mechanism == 0 { String::new() } else { format!(" in mechanism {mechanism}") };
        by_uid(
            incentives,
            &place,
            wide(chain.get("Incentive", &index)),
            wide(epochs::incentive(after, index)),
        );
        add_bonds(chain, replay, (index, &place), (&uids, &reset), bonds);
    }
    by_uid(dividends, "", wide(chain.get("Dividends", netuid)), wide(vectors.dividends));
    by_uid(pay, "", chain.get("Emission", netuid), vectors.emission);
    for kind in [incentives, dividends, pay] {
        kind.is_unknown = kind.count == 0;
    }
    if uids.is_empty() {
        check.not_compared.push("The results of the epoch: the subnet had no neurons.".to_owned());
    }
    check.compared.extend(kinds);
}

/// The UIDs to which a transaction of the block has reset all bonds.
fn reset_bonds(chain: &Source, replay: &Replay) -> Vec<u16> {
    const NAME: &str = "Commitments.LastBondsReset";
    let Replay { netuid, block, after } = replay;
    if !params::subnet(after, *netuid).bonds_reset_enabled || !chain.has_optional(NAME) {
        return Vec::new();
    }
    let has_reset = |(_, neuron): &(u16, neurons::Neuron)| {
        chain.find::<u32>(NAME, &(netuid, neuron.hotkey)).map(u64::from) == Some(*block)
    };
    (0..).zip(neurons::neurons(after, *netuid)).filter(has_reset).map(|(uid, _)| uid).collect()
}

/// Compares the bonds of a mechanism that are above 0 on either side, except those to `reset`. `uids` ascend.
fn add_bonds(
    chain: &Source,
    replay: &Replay,
    (index, place): (u16, &str),
    (uids, reset): (&[u16], &[u16]),
    kind: &mut Compared,
) {
    for uid in uids {
        let rows: [Row; 2] = [chain.get("Bonds", &(index, uid)), epochs::bonds(&replay.after, index, *uid)];
        let miners: BTreeSet<u16> =
            rows.iter().flatten().filter(|bond| bond.1 > 0).map(|bond| bond.0).collect();
        let rows = rows.map(BTreeMap::from_iter);
        for miner in
            miners.into_iter().filter(|miner| uids.binary_search(miner).is_ok() && !reset.contains(miner))
        {
            let [source, fork] = rows.each_ref().map(|row| row.get(&miner).copied().unwrap_or(0).into());
            kind.add(replay.netuid, || format!("UID {uid} to UID {miner}{place}"), source, fork);
        }
    }
}

fn of_subnets(chain: &Source, replay: &Replay, earlier: &Earlier, check: &mut Check) {
    let kind = |(what, ..): OfSubnet| Compared::new(what, Effect::Pool);
    let mut kinds = EMISSION.map(kind);
    let mut reserves = kind(RESERVE);
    // By what was not compared, and why.
    let mut skipped: BTreeMap<(&str, &str), Vec<u16>> = BTreeMap::new();
    let mut skip = |what, why, netuid| skipped.entry((what, why)).or_default().push(netuid);
    earlier.left_out.iter().for_each(|netuid| skip("emission", "the fork has no such market", *netuid));
    for (netuid, own) in subnets::states(&replay.after).into_iter().filter(|(netuid, _)| *netuid != ROOT) {
        let stored = emission(chain, netuid);
        let of = || format!("subnet {netuid}");
        let volume = optional::<u128>(chain, "SubnetVolume", netuid);
        let reserve = optional(chain, RESERVE.1, netuid);
        if optional(chain, "NetworksAdded", netuid) == Some(false) {
            skip("emission", "a transaction in that block has dissolved it", netuid);
            continue;
        }
        // A subnet that stops emitting keeps the amounts of its last emission.
        let is_old = own.last.alpha_out.is_zero()
            && stored.iter().flatten().any(|amount| *amount > 0)
            && earlier.emission.get(&netuid) == Some(&stored);
        if is_old {
            skip(
                "emission",
                "the fork emits nothing there, and the source shows the amounts of the block before",
                netuid,
            );
        }
        for ((kind, (_, _, fork)), source) in kinds.iter_mut().zip(EMISSION).zip(stored).filter(|_| !is_old) {
            match source {
                Some(source) => kind.add(netuid, of, source, fork(&own)),
                None => skip(kind.what, UNREADABLE, netuid),
            }
        }
        // The volume counts the chain's buy and all trades.
        let bought = if is_old { 0 } else { optional::<u64>(chain, EXCESS, netuid).unwrap_or(0) };
        let before = earlier.volume.get(&netuid).copied().flatten();
        let has_trade =
            before.zip(volume).is_some_and(|(before, now)| now.saturating_sub(before) > bought.into());
        match reserve {
            Some(_) if has_trade => skip(RESERVE.0, "a trade in that block has moved the pool", netuid),
            Some(source) => reserves.add(netuid, of, source, RESERVE.2(&own)),
            None => skip(RESERVE.0, UNREADABLE, netuid),
        }
    }
    let sentence = |((what, why), netuids): (_, Vec<u16>)| {
        format!("The {what} of {}: {why}.", listed("subnet", &netuids))
    };
    check.not_compared.extend(skipped.into_iter().map(sentence));
    check.compared.extend(kinds.map(|kind| Compared { is_unknown: kind.count == 0, ..kind }));
    // A trade in each pool is nothing unusual, and the emission is compared without the reserves.
    check.compared.push(reserves);
}

const UNREADABLE: &str = "the source does not store this in a form that taonet knows";
