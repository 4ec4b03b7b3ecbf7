//! Copies what goes into the table `[fork]` of the genesis: the further mechanisms, the last consensus, commitments,
//! collateral, suspended parents, and root's neurons.
//!
//! `conversion::genesis` calls `record` in each attempt, after the subnets and their neurons are copied. It adds the
//! baskets and the notes to the result afterwards. Until the `Source` has fetched a value, `get` returns a default
//! and `find_if` returns `None`, and the attempt is repeated.
//!
//! `find_if` reads an item only if the fork's runtime has the rule that its closure selects. Within `about`, an
//! unreadable value of root or of another subnet gets a note instead of failing the fork.

use super::{effect::Effect, market::quote_weight, neurons::row, source::Source};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Genesis,
    extrinsic::codec::Decode,
    genesis::{
        GenesisNeuron, GenesisSubnet,
        fork::{
            ForkBallot, ForkCollateral, ForkCommitment, ForkMechanism, ForkRecord, ForkRevealed,
            ForkRootMember,
        },
    },
    ledger::{epochs::Mechanism, subnets::ROOT, timelocks::MAX_TIMELOCKED_FIELD_BYTES},
};
use taonet_subnets::{amount::Alpha, pool::QuoteWeight, yuma::mechanisms::is_valid_split};

/// The fork reads at most this many neurons of root.
const MAX_ROOT_NEURONS: u16 = 256;

/// Builds the `[fork]` table. `owners` are the hotkeys of the subnet's neurons and of their parents, each with its
/// owner.
pub(super) fn record(
    source: &Source,
    genesis: &Genesis,
    netuid: u16,
    owners: &[(AccountId, AccountId)],
) -> ForkRecord {
    let subnet = genesis.subnets.iter().find(|subnet| subnet.netuid == netuid);
    let neurons = subnet.map_or(&[][..], |subnet| &subnet.neurons);
    let hotkeys = Vec::from_iter(neurons.iter().map(|neuron| neuron.hotkey));

    // The first mechanism was copied with the neurons. These are the storage indices of the others.
    let count: u8 = source.get("MechanismCountCurrent", &netuid);
    let indices = (1..count).filter_map(|number| Mechanism { netuid, number }.index());
    let consensus = |index| source.find_if(|rules| rules.liquid_alpha_modes, "ConsensusByMechanism", &index);
    let burned = source.find_if(|rules| rules.takeover_by_leader, "AlphaAssets.AlphaBurned", &netuid);

    // The parents whose child keys are suspended.
    let links = subnet.iter().flat_map(|subnet| &subnet.history).flat_map(|history| &history.children);
    let suspended = links.map(|link| link.parent).filter(|parent| {
        source.find_if::<()>(|rules| rules.suspended_parents, "ChildkeyThresholdSuspended", parent).is_some()
    });

    let untraded =
        |subnet: &GenesisSubnet| source.about(subnet.netuid, || untraded_pool(source, subnet.netuid));

    ForkRecord {
        netuid,
        consensus: [netuid].into_iter().chain(indices.clone()).filter_map(consensus).collect(),
        last_yuma_epoch: source.find_if(|rules| rules.null_consensus, "LastYumaStepBlock", &netuid),
        burned: burned.map(Alpha::new),
        suspended: Vec::from_iter(BTreeSet::from_iter(suspended)),
        collateral: (0..)
            .zip(neurons)
            .filter_map(|(uid, neuron)| collateral(source, netuid, uid, neuron))
            .collect(),
        source_runtime: source.version().unwrap_or_default(),
        not_modelled: source.unknown(),
        untraded_pools: genesis.subnets.iter().filter_map(untraded).collect(),
        mechanism_split: mechanism_split(source, netuid, indices.clone().count() as u8 + 1),
        mechanisms: indices.map(|index| mechanism(source, index, hotkeys.len())).collect(),
        commitments: commitments(source, netuid, &hotkeys),
        revealed: (0..)
            .zip(&hotkeys)
            .flat_map(|(uid, hotkey)| revealed(source, netuid, uid, hotkey))
            .collect(),
        root_members: source.about(ROOT, || root_members(source, owners)),
        ..ForkRecord::default()
    }
}

/// The collateral of a neuron; `None` if it has none.
fn collateral(source: &Source, netuid: u16, uid: u16, neuron: &GenesisNeuron) -> Option<ForkCollateral> {
    let (locked, drain_ratio, min_locked, earned): (u64, u128, u64, u64) = source.find_if(
        |rules| rules.collateral,
        "MinerCollateral",
        &(netuid, neuron.hotkey, neuron.coldkey),
    )?;

    let locked = Alpha::new(locked);
    let earned = Alpha::new(earned);
    Some(ForkCollateral { uid, locked, drain_ratio: drain_ratio.to_string(), min_locked, earned })
}

/// The netuid and the quote weight of a pool that has never traded, unless that weight is the default.
fn untraded_pool(source: &Source, netuid: u16) -> Option<(u16, u64)> {
    let quote = quote_weight(source, netuid);
    let has_traded: bool = source.get("Swap.PalSwapInitialized", &netuid);
    (!has_traded && quote != QuoteWeight::EQUAL.quote()).then_some((netuid, quote))
}

/// How the emission is split among the `count` mechanisms. An empty list means equal shares.
fn mechanism_split(source: &Source, netuid: u16, count: u8) -> Vec<u16> {
    let split: Vec<u16> = source.get("MechanismEmissionSplit", &netuid);
    if split.is_empty() || is_valid_split(&split, count) {
        return split;
    }

    source.note_on(
        netuid,
        Effect::Epoch,
        "its mechanisms' emission shares do not add up; the fork uses equal shares",
    );
    Vec::new()
}

/// The weights, bonds and results of the mechanism with this storage index.
fn mechanism(source: &Source, index: u16, neurons: usize) -> ForkMechanism {
    let ballot = |uid: u16| ForkBallot {
        uid,
        weights: row(source, "Weights", index, uid),
        bonds: row(source, "Bonds", index, uid),
    };
    let ballots = (0..).take(neurons).map(ballot);

    ForkMechanism {
        last_update: source.get("LastUpdate", &index),
        incentive: source.get("Incentive", &index),
        ballots: ballots.filter(|ballot| !ballot.weights.is_empty() || !ballot.bonds.is_empty()).collect(),
    }
}

/// The commitments of the neurons. Those that taonet cannot represent are left out, with a note.
fn commitments(source: &Source, netuid: u16, hotkeys: &[AccountId]) -> Vec<ForkCommitment> {
    let mut all = Vec::new();
    let mut left_out = 0;

    for (uid, hotkey) in (0..).zip(hotkeys) {
        let Some(mut bytes) = source.bytes("Commitments.CommitmentOf", &(netuid, hotkey)) else { continue };
        // A deposit and a block come before the fields.
        let block = <(u64, u32)>::decode(&mut bytes).ok().map(|(_, block)| block);
        match block.and_then(|block| ForkCommitment::new(uid, block.into(), bytes)) {
            Some(commitment) => all.push(commitment),
            None => left_out += 1,
        }
    }

    if left_out > 0 {
        source.note_on(
            netuid,
            Effect::Nothing,
            format!("commitments with an unknown or oversized field were skipped ({left_out} in total)"),
        );
    }
    all
}

/// The timelocked commitments of a neuron that have been revealed.
fn revealed(source: &Source, netuid: u16, uid: u16, hotkey: &AccountId) -> Vec<ForkRevealed> {
    const NAME: &str = "Commitments.RevealedCommitments";
    let mut all: Vec<(Vec<u8>, u64)> = source.get(NAME, &(netuid, hotkey));
    if all.extract_if(.., |(payload, _)| payload.len() > MAX_TIMELOCKED_FIELD_BYTES).count() > 0 {
        source.note_on(
            netuid,
            Effect::Nothing,
            format!("a revealed commitment from UID {uid} is too long and was skipped"),
        );
    }

    all.iter().map(|(payload, block)| ForkRevealed::new(uid, *block, payload)).collect()
}

/// The neurons of root whose hotkeys are among `owners`.
fn root_members(source: &Source, owners: &[(AccountId, AccountId)]) -> Vec<ForkRootMember> {
    let count: u16 = source.get("SubnetworkN", &ROOT);
    let count = source.clamp(ROOT, Effect::Rewards, "the number of neurons", count, 0..=MAX_ROOT_NEURONS);

    let member = |uid: u16| ForkRootMember {
        hotkey: source.get("Keys", &(ROOT, uid)),
        registered_at: source.get("BlockAtRegistration", &(ROOT, uid)),
    };
    let all = (0..count).map(member);
    all.filter(|member| owners.iter().any(|(hotkey, _)| *hotkey == member.hotkey)).collect()
}
