//! Copies what goes into the table `[fork]` of the genesis: the further mechanisms, the commitments, and root's
//! neurons.

use super::source::Source;
use taonet_chain::{
    AccountId, Genesis,
    extrinsic::codec::Decode,
    genesis::fork::{ForkBallot, ForkCommitment, ForkMechanism, ForkRecord, ForkRevealed, ForkRootMember},
    ledger::{epochs::Mechanism, subnets::ROOT},
};
use taonet_subnets::pool::QuoteWeight;

/// The fork reads at most this many neurons of root.
const MAX_ROOT_NEURONS: u16 = 256;

/// The table of a fork. `owners` are the hotkeys of the subnet's neurons and of their parents, each with its owner.
pub(super) fn record(
    chain: &Source,
    genesis: &Genesis,
    netuid: u16,
    owners: &[(AccountId, AccountId)],
) -> ForkRecord {
    let subnet = genesis.subnets.iter().find(|subnet| subnet.netuid == netuid);
    let hotkeys: Vec<AccountId> =
        subnet.iter().flat_map(|one| &one.neurons).map(|neuron| neuron.hotkey).collect();
    let count: u8 = chain.get("MechanismCountCurrent", &netuid);
    let indices = (1..count).filter_map(|number| Mechanism { netuid, number }.index());
    ForkRecord {
        netuid,
        source_runtime: chain.version().unwrap_or_default(),
        not_modelled: chain.unknown(),
        untraded_pools: genesis.subnets.iter().filter_map(|one| untraded_pool(chain, one.netuid)).collect(),
        mechanism_split: chain.get("MechanismEmissionSplit", &netuid),
        mechanisms: indices.map(|index| mechanism(chain, index, hotkeys.len())).collect(),
        commitments: commitments(chain, netuid, &hotkeys),
        revealed: (0..)
            .zip(&hotkeys)
            .flat_map(|(uid, hotkey)| revealed(chain, netuid, uid, hotkey))
            .collect(),
        root_members: root_members(chain, owners),
        ..ForkRecord::default()
    }
}

fn untraded_pool(chain: &Source, netuid: u16) -> Option<(u16, u64)> {
    let quote: u64 = chain.find("Swap.SwapBalancer", &netuid)?;
    let has_traded: bool = chain.get("Swap.PalSwapInitialized", &netuid);
    (!has_traded && quote != QuoteWeight::EQUAL.quote()).then_some((netuid, quote))
}

fn mechanism(chain: &Source, index: u16, neurons: usize) -> ForkMechanism {
    let ballot = |uid: u16| ForkBallot {
        uid,
        weights: chain.get("Weights", &(index, uid)),
        bonds: chain.get("Bonds", &(index, uid)),
    };
    let ballots = (0..).take(neurons).map(ballot);
    ForkMechanism {
        last_update: chain.get("LastUpdate", &index),
        incentive: chain.get("Incentive", &index),
        ballots: ballots.filter(|one| !one.weights.is_empty() || !one.bonds.is_empty()).collect(),
    }
}

fn commitments(chain: &Source, netuid: u16, hotkeys: &[AccountId]) -> Vec<ForkCommitment> {
    let (mut all, mut left_out) = (Vec::new(), 0);
    for (uid, hotkey) in (0..).zip(hotkeys) {
        let Some(mut bytes) = chain.bytes("Commitments.CommitmentOf", &(netuid, hotkey)) else { continue };
        // A deposit and a block come before the fields.
        let block = <(u64, u32)>::decode(&mut bytes).ok().map(|(_, block)| block);
        match block.and_then(|block| ForkCommitment::new(uid, block.into(), bytes)) {
            Some(commitment) => all.push(commitment),
            None => left_out += 1,
        }
    }
    if left_out > 0 {
        chain.note(format!("Commitments with an unknown or too long field are left out: {left_out}."));
    }
    all
}

fn revealed(chain: &Source, netuid: u16, uid: u16, hotkey: &AccountId) -> Vec<ForkRevealed> {
    const NAME: &str = "Commitments.RevealedCommitments";
    // Version 0.1.0 of taonet has no timelocked commitments.
    if chain.is_taonet() && !chain.has(NAME) {
        return Vec::new();
    }
    let all: Vec<(Vec<u8>, u64)> = chain.get(NAME, &(netuid, hotkey));
    all.iter().map(|(payload, block)| ForkRevealed::new(uid, *block, payload)).collect()
}

fn root_members(chain: &Source, owners: &[(AccountId, AccountId)]) -> Vec<ForkRootMember> {
    let count: u16 = chain.get("SubnetworkN", &ROOT);
    if count > MAX_ROOT_NEURONS {
        chain.refuse("SubnetworkN");
    }
    let member = |uid: u16| ForkRootMember {
        hotkey: chain.get("Keys", &(ROOT, uid)),
        registered_at: chain.get("BlockAtRegistration", &(ROOT, uid)),
    };
    let all = (0..count.min(MAX_ROOT_NEURONS)).map(member);
    all.filter(|member| owners.iter().any(|(hotkey, _)| *hotkey == member.hotkey)).collect()
}
