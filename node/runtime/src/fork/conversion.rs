//! Builds a genesis from the storage values of another chain.
//!
//! Rules:
//! 1. The forked subnet keeps its market, its parameters and its neurons. The neurons keep their weights, bonds,
//!    results and child keys. Block heights continue from the original, so that the subnet's next epoch runs at the
//!    same height.
//! 2. The other subnets are copied as markets without neurons and epochs. So their prices and their shares of the
//!    emission stay the same.
//! 3. For each neuron and each parent of a neuron, all stakes on its hotkey are merged and given to the hotkey's owner.
//!    The root stake of all other hotkeys goes to the burn account. That stake still counts on root, but nobody can use
//!    it.
//! 4. A parameter that is outside this chain's range gets the nearest value inside, and the fork notes that.
//!
//! [`record`], [`params`], [`emission`] and [`baskets`] copy the rest. The fork does not copy miners' addresses,
//! unrevealed commits, locks, or the unclaimed root dividends of runtime 425.

use super::{baskets, emission, params, record, source::Source};
use crate::ApiError;
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Genesis,
    call::SubnetIdentity,
    extrinsic::types::SubnetIdentityV3,
    genesis::{
        Continued, GenesisNeuron, GenesisRootStake, GenesisStake, GenesisSubnet, NeuronHistory,
        SubnetHistory, history::GenesisChild,
    },
    ledger::{
        accounts::{BURN_ACCOUNT, EXISTENTIAL_DEPOSIT},
        children::MAX_CHILDREN,
        stakes::DEFAULT_TAKE,
        subnets::{Clock, Pending, ROOT},
    },
    params::revisions::Revision,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::I96F32,
    pool::QuoteWeight,
};

/// The fork looks for netuids below this number: eight times as many as the public network allows.
const MAX_NETUID: u16 = 1_024;

/// The maximum number of neurons of a subnet: as many as Null consensus allows.
const MAX_NEURONS: u16 = 2_500;

/// The maximum number of parents of a neuron. The time to link the parents to their child grows with the square of
/// their number.
const MAX_PARENTS: usize = 512;

/// Builds the genesis. The result is valid only if `chain` has all values that this function reads.
pub(super) fn genesis(chain: &Source, netuid: u16) -> Result<Genesis, ApiError> {
    let netuids: Vec<u16> =
        (1..MAX_NETUID).filter(|netuid| chain.get::<bool>("NetworksAdded", netuid)).collect();
    let mut subnets: Vec<GenesisSubnet> = netuids.iter().map(|netuid| market(chain, *netuid)).collect();
    // A pool without reserves has no price.
    for empty in subnets.extract_if(.., |subnet| subnet.tao < EXISTENTIAL_DEPOSIT || subnet.alpha.is_zero()) {
        chain.note(format!("Subnet {} is left out, because its pool is empty.", empty.netuid));
    }
    let subnet = subnets.iter_mut().find(|subnet| subnet.netuid == netuid).ok_or_else(|| {
        let known = netuids.iter().map(u16::to_string).collect::<Vec<_>>().join(" ");
        let sentence = format!("that network has no subnet {netuid}; it has: {known}");
        ApiError::not_found(sentence, "Name another one with --netuid.")
    })?;
    let owners = add_neurons(chain, subnet)?;

    let root_stake = |&(hotkey, coldkey): &(AccountId, AccountId)| {
        let tao = Tao::new(chain.get("TotalHotkeyAlpha", &(hotkey, ROOT)));
        GenesisRootStake { hotkey, coldkey, tao }
    };
    let mut root_stakes: Vec<_> =
        owners.iter().map(root_stake).filter(|stake| stake.tao >= EXISTENTIAL_DEPOSIT).collect();
    let all = Tao::new(chain.get("SubnetTAO", &ROOT));
    let tao = root_stakes.iter().map(|stake| stake.tao).fold(all, Tao::saturating_sub);
    let (hotkey, coldkey) = (BURN_ACCOUNT, BURN_ACCOUNT);
    root_stakes.extend((tao >= EXISTENTIAL_DEPOSIT).then_some(GenesisRootStake { hotkey, coldkey, tao }));

    let height = chain.get::<u32>("System.Number", &()).into();
    // The genesis creates the TAO of the reservoirs on top of this issuance.
    let waiting = subnets.iter().map(|subnet| emission::tao_reservoir(chain, subnet.netuid));
    let issuance = waiting.fold(Tao::new(chain.get("TotalIssuance", &())), Tao::saturating_sub);
    let other = Continued { height, issuance, root_stakes, subnets, ..Continued::default() };
    let mut genesis = Genesis::continuing(format!("subnet-{netuid}"), other).with_runtime(chain.runtime());
    genesis.params.extend(params::of_network(chain));
    emission::add(chain, &mut genesis, netuid);
    let mut record = record::record(chain, &genesis, netuid, &owners);
    baskets::add(chain, &mut genesis, &mut record, &owners);
    record.notes = chain.notes.take().into_iter().collect();
    genesis.set_fork(&record);
    Ok(genesis.with_revision(Revision::LATEST))
}

/// A subnet without neurons and epochs.
fn market(chain: &Source, netuid: u16) -> GenesisSubnet {
    let first_emission_block = chain.find::<u64>("FirstEmissionBlockNumber", &netuid);
    let is_initialised: bool = chain.get("Swap.PalSwapInitialized", &netuid);
    let quote_weight = chain.find("Swap.SwapBalancer", &netuid).unwrap_or(QuoteWeight::EQUAL.quote());
    let history = SubnetHistory {
        registered_at: chain.get("NetworkRegisteredAt", &netuid),
        locked: Tao::new(chain.get("SubnetLocked", &netuid)),
        first_emission_block: first_emission_block.unwrap_or_default(),
        burn: Tao::new(chain.get("Burn", &netuid)),
        moving_price: I96F32::from_bits(chain.get::<i128>("SubnetMovingPrice", &netuid).max(0)),
        quote_weight: if is_initialised { quote_weight } else { 0 },
        shares_per_unit: 0,
        miner_burned: I96F32::from_bits(chain.get::<i128>("MinerBurned", &netuid).max(0)),
        other_alpha: Alpha::new(chain.get("SubnetAlphaOut", &netuid)),
        identity: identity(chain, netuid),
        ..SubnetHistory::default()
    };
    GenesisSubnet {
        netuid,
        name: format!("subnet {netuid}"),
        owner: chain.get("SubnetOwner", &netuid),
        owner_hotkey: chain.get("SubnetOwnerHotkey", &netuid),
        tao: Tao::new(chain.get("SubnetTAO", &netuid)),
        alpha: Alpha::new(chain.get("SubnetAlphaIn", &netuid)),
        started: first_emission_block.is_some(),
        params: params::of_market(chain, netuid),
        neurons: Vec::new(),
        stakes: Vec::new(),
        history: Some(history),
    }
}

fn identity(chain: &Source, netuid: u16) -> Option<SubnetIdentity> {
    let stored: SubnetIdentityV3 = chain.find("SubnetIdentitiesV3", &netuid)?;
    let identity = SubnetIdentity::try_from(stored).ok().filter(SubnetIdentity::is_valid);
    if identity.is_none() {
        chain.note(format!(
            "The identity of subnet {netuid} is left out, because it is too long or not UTF-8."
        ));
    }
    identity
}

/// Adds the neurons of a subnet with their stakes and child keys, and the state of its epochs. Returns the hotkeys of
/// the neurons and of their parents, each with its owner.
fn add_neurons(chain: &Source, subnet: &mut GenesisSubnet) -> Result<Vec<(AccountId, AccountId)>, ApiError> {
    let netuid = subnet.netuid;
    let count: u16 = chain.get("SubnetworkN", &netuid);
    if count > MAX_NEURONS {
        let sentence = format!("subnet {netuid} has {count} neurons, but taonet allows only {MAX_NEURONS}");
        return Err(ApiError::invalid(sentence, "Name another one with --netuid."));
    }
    let hotkeys: Vec<AccountId> = (0..count).map(|uid| chain.get("Keys", &(netuid, uid))).collect();
    let children = children(chain, netuid, &hotkeys);
    let mut known: BTreeSet<AccountId> = hotkeys.iter().copied().collect();
    let parents = children.iter().map(|child| child.parent).filter(|parent| known.insert(*parent));
    let all: Vec<AccountId> = hotkeys.iter().copied().chain(parents).collect();
    let owners: Vec<_> = all.into_iter().map(|hotkey| (hotkey, chain.get("Owner", &hotkey))).collect();
    let stake = |&(hotkey, coldkey): &(AccountId, AccountId)| {
        let alpha = Alpha::new(chain.get("TotalHotkeyAlpha", &(hotkey, netuid)));
        GenesisStake { hotkey, coldkey, alpha }
    };
    subnet.stakes = owners.iter().map(stake).filter(|stake| !stake.alpha.is_zero()).collect();
    subnet.neurons = neurons(chain, netuid, owners.get(..hotkeys.len()).unwrap_or_default());

    subnet.params = params::of_forked(chain, netuid, count);
    let history = subnet.history.get_or_insert_default();
    let staked = subnet.stakes.iter().map(|stake| stake.alpha);
    history.other_alpha = staked.fold(history.other_alpha, Alpha::saturating_sub);
    history.children = children;
    let alpha = |name| Alpha::new(chain.get(name, &netuid));
    history.pending = Pending {
        server: alpha("PendingServerEmission"),
        validator: alpha("PendingValidatorEmission"),
        root: alpha("PendingRootAlphaDivs"),
        owner: alpha("PendingOwnerCut"),
    };
    if history.pending.for_epoch().saturating_add(history.pending.owner) > alpha("SubnetAlphaOut") {
        let sentence = format!("the next epoch of subnet {netuid} would pay more alpha than the subnet has");
        return Err(ApiError::invalid(sentence, "Name another node."));
    }
    history.clock = Clock {
        last_epoch_block: chain.get("LastEpochBlock", &netuid),
        pending_epoch_at: chain.get("PendingEpochAt", &netuid),
        blocks_since_last_step: chain.get("BlocksSinceLastStep", &netuid),
        epoch_index: chain.get("SubnetEpochIndex", &netuid),
        last_step_block: chain.get("LastMechansimStepBlock", &netuid),
    };
    Ok(owners)
}

/// The neurons with these hotkeys and coldkeys, by UID.
fn neurons(chain: &Source, netuid: u16, keys: &[(AccountId, AccountId)]) -> Vec<GenesisNeuron> {
    fn of<T: Copy + Default>(vector: &[T], uid: u16) -> T {
        vector.get(usize::from(uid)).copied().unwrap_or_default()
    }
    let shares = |name| chain.get::<Vec<u16>>(name, &netuid);
    let flags = |name| chain.get::<Vec<bool>>(name, &netuid);
    let numbers = |name| chain.get::<Vec<u64>>(name, &netuid);
    let (permits, active) = (flags("ValidatorPermit"), flags("Active"));
    let (last_update, emission) = (numbers("LastUpdate"), numbers("Emission"));
    let [stake_weight, consensus, incentive, dividends, validator_trust] =
        ["StakeWeight", "Consensus", "Incentive", "Dividends", "ValidatorTrust"].map(shares);
    let neuron = |(uid, &(hotkey, coldkey)): (u16, &(AccountId, AccountId))| GenesisNeuron {
        hotkey,
        coldkey,
        permit: of(&permits, uid),
        history: Some(NeuronHistory {
            registered_at: chain.get("BlockAtRegistration", &(netuid, uid)),
            last_update: of(&last_update, uid),
            active: of(&active, uid),
            stake_weight: of(&stake_weight, uid),
            consensus: of(&consensus, uid),
            incentive: of(&incentive, uid),
            dividends: of(&dividends, uid),
            validator_trust: of(&validator_trust, uid),
            emission: of(&emission, uid),
            take: take(chain, &hotkey),
            childkey_take: chain.get("ChildkeyTake", &(hotkey, netuid)),
            weights: chain.get("Weights", &(netuid, uid)),
            bonds: chain.get("Bonds", &(netuid, uid)),
        }),
    };
    (0..).zip(keys).map(neuron).collect()
}

/// The take of a hotkey; `None` if it has never set one, and the source's default is this chain's.
fn take(chain: &Source, hotkey: &AccountId) -> Option<u16> {
    let is_stored = chain.stored("Delegates", hotkey).flatten().is_some();
    chain.find("Delegates", hotkey).filter(|take| is_stored || *take != DEFAULT_TAKE)
}

/// All parent-child pairs in which the parent or the child is a neuron. The parents of a neuron keep their order.
fn children(chain: &Source, netuid: u16, hotkeys: &[AccountId]) -> Vec<GenesisChild> {
    let link = |parent: AccountId, child: AccountId, proportion| GenesisChild {
        parent,
        coldkey: chain.get("Owner", &parent),
        take: take(chain, &parent),
        child,
        proportion,
    };
    let links = |name, hotkey: &AccountId, max| {
        let links = chain.get::<Vec<(u64, AccountId)>>(name, &(*hotkey, netuid));
        if links.len() > max {
            chain.refuse(name);
            return Vec::new();
        }
        links
    };
    let mut all = Vec::new();
    for child in hotkeys {
        let parents = links("ParentKeys", child, MAX_PARENTS).into_iter();
        all.extend(parents.map(|(proportion, parent)| link(parent, *child, proportion)));
    }
    for parent in hotkeys {
        let others = links("ChildKeys", parent, MAX_CHILDREN)
            .into_iter()
            .filter(|(_, child)| !hotkeys.contains(child));
        all.extend(others.map(|(proportion, child)| link(*parent, child, proportion)));
    }
    all
}
