//! Copies the neurons of the forked subnet, with their stakes and child keys, and the state of its epochs.
//!
//! `conversion::genesis` calls `add` once in each attempt. Reading from the `Source` never waits: a value that is not
//! fetched yet is recorded as missing, `get` returns a default for it and `find` returns `None`, and the attempt is
//! repeated later. So the code must work with such defaults, and must not fail early because of them.
//!
//! `Source::refuse` makes the fork fail after the attempt, while the code here carries on. `Source::note_on` tells
//! the user what the fork has changed, with the `Effect` by which a check decides whether that explains a difference.

use super::{effect::Effect, params, source::Source, supply::Budget};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId,
    genesis::{GenesisNeuron, GenesisStake, GenesisSubnet, NeuronHistory, history::GenesisChild},
    ledger::{
        accounts::{BURN_ACCOUNT, is_subnet_account},
        stakes::DEFAULT_TAKE,
        subnets::{Clock, Pending},
    },
};
use taonet_subnets::{amount::Alpha, yuma::Row};

/// The maximum number of neurons of a forked subnet: as many as mainnet's first subnets could have.
const MAX_NEURONS: u16 = 4_096;

/// The maximum number of parents of a neuron. The time to link the parents to their child grows with the square of
/// their number.
const MAX_PARENTS: usize = 4_096;

/// The maximum number of children of a copied neuron: far more than a call can set.
const MAX_CHILDREN: usize = 64;

/// Adds the neurons and the parameters. Returns the hotkeys of the neurons and of their parents, each with its owner.
pub(super) fn add(source: &Source, subnet: &mut GenesisSubnet) -> Vec<(AccountId, AccountId)> {
    let netuid = subnet.netuid;
    let mut budget = Budget::of_alpha();
    let mut count: u16 = source.get("SubnetworkN", &netuid);
    if count > MAX_NEURONS {
        source.refuse(&format!("SubnetworkN ({count} neurons; the limit is {MAX_NEURONS})"));
        count = 0;
    }

    let hotkeys = hotkeys(source, netuid, count);
    let children = children(source, netuid, &hotkeys);

    // Stake matters for the neurons and for their parents. List the neurons first, and each hotkey only once.
    let mut known: BTreeSet<AccountId> = hotkeys.iter().copied().collect();
    let mut all = hotkeys.clone();
    for link in &children {
        if known.insert(link.parent) {
            all.push(link.parent);
        }
    }
    let owners: Vec<_> = all.into_iter().map(|hotkey| (hotkey, source.get("Owner", &hotkey))).collect();

    // All stakes on a hotkey are merged into one, which belongs to the hotkey's owner.
    let stake = |&(hotkey, coldkey): &(AccountId, AccountId)| {
        let units = source.get("TotalHotkeyAlpha", &(hotkey, netuid));
        let alpha = Alpha::new(budget.take(source, netuid, Effect::Epoch, "a stake", units));
        GenesisStake { hotkey, coldkey, alpha }
    };
    subnet.stakes = owners.iter().map(stake).filter(|stake| !stake.alpha.is_zero()).collect();
    subnet.neurons = neurons(source, netuid, owners.get(..hotkeys.len()).unwrap_or_default());

    subnet.params = params::of_forked(source, netuid, count);
    let history = subnet.history.get_or_insert_default();
    history.children = children;

    // The alpha that has accumulated for the next epoch.
    let mut alpha =
        |name| Alpha::new(budget.take(source, netuid, Effect::Rewards, name, source.get(name, &netuid)));
    history.pending = Pending {
        server: alpha("PendingServerEmission"),
        validator: alpha("PendingValidatorEmission"),
        root: alpha("PendingRootAlphaDivs"),
        owner: alpha("PendingOwnerCut"),
    };

    history.clock = Clock {
        last_epoch_block: source.get("LastEpochBlock", &netuid),
        pending_epoch_at: source.get("PendingEpochAt", &netuid),
        blocks_since_last_step: source.get("BlocksSinceLastStep", &netuid),
        epoch_index: source.get("SubnetEpochIndex", &netuid),
        last_step_block: source.get("LastMechansimStepBlock", &netuid),
    };

    owners
}

/// The hotkeys by UID. A UID gets a placeholder if it has no hotkey, or that of an earlier UID.
fn hotkeys(source: &Source, netuid: u16, count: u16) -> Vec<AccountId> {
    // The burn account and the accounts of subnets cannot be hotkeys either.
    let mut taken = BTreeSet::from([BURN_ACCOUNT]);
    let hotkey = |uid: u16| {
        // `None` means that the value is not fetched yet or cannot be read, so this attempt is repeated or fails. A
        // UID without a hotkey gets the item's default instead.
        let Some(hotkey) = source.find("Keys", &(netuid, uid)) else { return BURN_ACCOUNT };

        if taken.insert(hotkey) && !is_subnet_account(&hotkey) {
            return hotkey;
        }

        source.note_on(
            netuid,
            Effect::Epoch,
            format!("UID {uid} has no unique hotkey; using a placeholder hotkey with no stake"),
        );
        let mut bytes = *b"taonet/placeholder/of/the/uid/..";
        bytes[30..].copy_from_slice(&uid.to_be_bytes());
        AccountId(bytes)
    };
    (0..count).map(hotkey).collect()
}

/// The `Weights` or the `Bonds` of a neuron in the mechanism with this index.
pub(super) fn row(source: &Source, name: &str, index: u16, uid: u16) -> Row {
    let mut row = source.get::<Row>(name, &(index, uid));

    let mut seen = BTreeSet::new();
    let length_before = row.len();
    row.retain(|(target, _)| seen.insert(*target));
    if row.len() < length_before {
        source.note_on(
            source.forked.get(),
            if name == "Bonds" { Effect::Bonds } else { Effect::Epoch },
            format!("the {name} of UID {uid} list a UID twice; using the first entry"),
        );
    }

    row
}

/// The neurons with these hotkeys and coldkeys, by UID.
fn neurons(source: &Source, netuid: u16, keys: &[(AccountId, AccountId)]) -> Vec<GenesisNeuron> {
    fn at_uid<T: Copy + Default>(vector: &[T], uid: u16) -> T {
        vector.get(usize::from(uid)).copied().unwrap_or_default()
    }

    let shares = |name| source.get::<Vec<u16>>(name, &netuid);
    let flags = |name| source.get::<Vec<bool>>(name, &netuid);
    let numbers = |name| source.get::<Vec<u64>>(name, &netuid);
    let permits = flags("ValidatorPermit");
    let active = flags("Active");
    let last_update = numbers("LastUpdate");
    let emission = numbers("Emission");
    let [stake_weight, consensus, incentive, dividends, validator_trust] =
        ["StakeWeight", "Consensus", "Incentive", "Dividends", "ValidatorTrust"].map(shares);

    let neuron = |(uid, &(hotkey, coldkey)): (u16, &(AccountId, AccountId))| GenesisNeuron {
        hotkey,
        coldkey,
        permit: at_uid(&permits, uid),
        history: Some(NeuronHistory {
            registered_at: source.get("BlockAtRegistration", &(netuid, uid)),
            last_update: at_uid(&last_update, uid),
            active: at_uid(&active, uid),
            stake_weight: at_uid(&stake_weight, uid),
            consensus: at_uid(&consensus, uid),
            incentive: at_uid(&incentive, uid),
            dividends: at_uid(&dividends, uid),
            validator_trust: at_uid(&validator_trust, uid),
            emission: at_uid(&emission, uid),
            take: take(source, &hotkey),
            childkey_take: source.get("ChildkeyTake", &(hotkey, netuid)),
            weights: row(source, "Weights", netuid, uid),
            bonds: row(source, "Bonds", netuid, uid),
        }),
    };

    (0..).zip(keys).map(neuron).collect()
}

/// The take of a hotkey; `None` if it has never set one, and the source's default is this chain's.
fn take(source: &Source, hotkey: &AccountId) -> Option<u16> {
    // `find` gives the item's default for an absent value, and `stored` tells the two apart.
    let is_stored = source.stored("Delegates", hotkey).flatten().is_some();
    source.find("Delegates", hotkey).filter(|take| is_stored || *take != DEFAULT_TAKE)
}

/// All parent-child pairs in which the parent or the child is a neuron. The parents of a neuron keep their order.
fn children(source: &Source, netuid: u16, hotkeys: &[AccountId]) -> Vec<GenesisChild> {
    let link = |parent: AccountId, child: AccountId, proportion| GenesisChild {
        parent,
        coldkey: source.get("Owner", &parent),
        take: take(source, &parent),
        child,
        proportion,
    };

    let links = |name, hotkey: &AccountId, max| {
        let links = source.get::<Vec<(u64, AccountId)>>(name, &(*hotkey, netuid));
        if links.len() > max {
            source.refuse(name);
            return Vec::new();
        }
        links
    };

    let mut all = Vec::new();
    for child in hotkeys {
        let parents = links("ParentKeys", child, MAX_PARENTS).into_iter();
        all.extend(parents.map(|(proportion, parent)| link(parent, *child, proportion)));
    }

    // The links to children that are neurons are already there.
    for parent in hotkeys {
        let others = links("ChildKeys", parent, MAX_CHILDREN)
            .into_iter()
            .filter(|(_, child)| !hotkeys.contains(child));
        all.extend(others.map(|(proportion, child)| link(*parent, child, proportion)));
    }

    for link in all.extract_if(.., |link| link.parent == link.child) {
        source.note_on(
            netuid,
            Effect::Epoch,
            format!("hotkey {} is listed as its own child; skipping that entry", link.child),
        );
    }
    all
}
