//! Builds a genesis from the storage values of another chain.
//!
//! Rules:
//! 1. The forked subnet keeps its market, its parameters and its neurons. The neurons keep their weights, bonds,
//!    results and child keys. Block heights continue from the original, so that the subnet's next epoch runs at the
//!    same height.
//! 2. The other subnets are copied as markets without neurons and epochs. So their prices and their shares of the
//!    emission stay the same.
//! 3. For each neuron and each parent of a neuron, all stakes on its hotkey are merged and given to the hotkey's owner.
//!    The stake of all other hotkeys, on root and on the forked subnet, goes to the burn account. That stake still
//!    counts, but nobody can use it.
//! 4. Whatever a genesis would refuse is clamped or left out, with a note that names the subnet.
//!
//! The fork does not copy miners' addresses, unrevealed commits, locks, or the unclaimed root dividends of runtime 425.

use super::{
    baskets, dissolution, effect::Effect, emission, flow, market::market, neurons, params, record,
    source::Source, supply,
};
use crate::ApiError;
use taonet_chain::{
    AccountId, Genesis,
    genesis::{Continued, GenesisRootStake, GenesisSubnet, Spelled},
    ledger::{accounts::EXISTENTIAL_DEPOSIT, subnets::ROOT},
    params::{ParamId, SubnetParams, revisions::Revision},
};
use taonet_subnets::amount::Tao;

/// The largest netuid. Larger numbers name the further mechanisms of a subnet.
const MAX_NETUID: u16 = 4_095;

/// The fork looks for netuids from this number on only if the source counts more subnets than are below it.
const USUAL_NETUIDS: u16 = 1_024;

/// Builds the genesis. The result is valid only if `source` has all values that this function reads.
pub(super) fn genesis(source: &Source, netuid: u16) -> Result<Genesis, ApiError> {
    // This comes first, so that a source with an older kind of pool fails before any value is read.
    let mut forked = market(source, netuid);
    let netuids = netuids(source);
    if !netuids.contains(&netuid) {
        let known = netuids.iter().map(u16::to_string).collect::<Vec<_>>().join(" ");
        let sentence = format!("the source network has no subnet {netuid}; available subnets: {known}");
        return Err(ApiError::not_found(sentence, "Choose another subnet with --netuid."));
    }

    let owners = neurons::add(source, &mut forked);
    emission::add(source, &mut forked);

    // The other subnets are copied only as markets.
    let others = netuids.into_iter().filter(|other| *other != netuid);
    let others = others.filter_map(|other| source.about(other, || other_subnet(source, other)));
    let mut subnets: Vec<GenesisSubnet> = others.chain([forked]).collect();
    subnets.sort_by_key(|subnet| subnet.netuid);

    let root_stake = |&(hotkey, coldkey): &(AccountId, AccountId)| {
        let tao = Tao::new(source.get("TotalHotkeyAlpha", &(hotkey, ROOT)));
        GenesisRootStake { hotkey, coldkey, tao }
    };
    let root_stakes =
        owners.iter().map(root_stake).filter(|stake| stake.tao >= EXISTENTIAL_DEPOSIT).collect();
    let height = source.get::<u32>("System.Number", &()).into();
    let mut copy = Continued { height, root_stakes, subnets, ..Continued::default() };
    let burned = supply::fit_tao(source, &mut copy);

    let mut genesis = Genesis::continuing(format!("subnet-{netuid}"), copy).with_runtime(source.runtime());
    let mut record = record::record(source, &genesis, netuid, &owners);

    // The parameters of the network and of root must leave room for what was copied.
    genesis.params.extend(params::of_network(source, record.mechanisms.len() + 1));
    let gate_bar = source.find_if(|rules| rules.emission_gate, "EmissionGateBar", &());
    genesis.source.gate_bar = Spelled::new(gate_bar.unwrap_or(0));
    genesis.source.burned_tao = Spelled::new(burned.units());
    flow::note_settings(source);
    if record.root_members.len() > SubnetParams::ROOT.max_allowed_uids.into() {
        genesis
            .root
            .params
            .insert(ParamId::max_allowed_uids.name().to_owned(), record.root_members.len().into());
    }

    baskets::add(source, &mut genesis, &mut record, &owners);
    supply::fit_alpha(source, &mut genesis, &mut record);
    dissolution::add(source, &mut genesis, &record);

    record.notes = source.notes.borrow().iter().map(|note| note.sentence.clone()).collect();
    genesis.fork = Some(record);
    Ok(genesis.with_revision(Revision::LATEST).for_new_network())
}

/// The subnets of the source, without root.
pub(super) fn netuids(source: &Source) -> Vec<u16> {
    let exists = |netuid: &u16| source.about(*netuid, || source.get::<bool>("NetworksAdded", netuid));
    let mut all: Vec<u16> = (1..USUAL_NETUIDS).filter(exists).collect();

    // Most networks use only low netuids. Ask for the higher ones only if some subnets are still unaccounted for.
    let with_root: u16 =
        if source.has_optional("TotalNetworks") { source.get("TotalNetworks", &()) } else { 0 };
    if all.len() + 1 < with_root.into() || source.forked.get() >= USUAL_NETUIDS {
        all.extend((USUAL_NETUIDS..=MAX_NETUID).filter(exists));
    }
    all
}

/// Copies a subnet other than the forked one; `None` if its pool is empty, because such a pool has no price.
fn other_subnet(source: &Source, netuid: u16) -> Option<GenesisSubnet> {
    let mut subnet = GenesisSubnet { params: params::of_market(source, netuid), ..market(source, netuid) };
    emission::add(source, &mut subnet);

    if subnet.tao.is_zero() || subnet.alpha.is_zero() {
        // The earlier notes about this subnet no longer matter.
        source.notes.borrow_mut().retain(|note| note.netuid != netuid);
        let effect = if subnet.started { Effect::Markets } else { Effect::Nothing };
        source.note(netuid, effect, format!("Subnet {netuid} was skipped because its pool is empty."));
        return None;
    }
    Some(subnet)
}
