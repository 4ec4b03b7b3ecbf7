//! Gives the fork what the commits of its source contribute to the epoch. A fork cannot decrypt them, but the source's
//! states before and after the block tell all that the epoch reads.
//!
//! Rules:
//! 1. A block opens the timelocked commits that are due before it runs its epochs. A commit that was due, and is gone
//!    after the block, gives its validator the weights that the source stores after the block.
//! 2. No other weights are taken from after the block. A transaction has set those, after the epoch.
//! 3. All other commits stay open, and hide the neurons that have registered after them.
//! 4. A registration in the block erases the weights of its UID, and those for it. The weights from before the block
//!    stand in for them.

use crate::fork::{neurons::row, source::Source};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Hash,
    conformance::Commits,
    ledger::{epochs, neurons, params, subnets},
    params::{Param, ParamId},
    state::MemoryState,
};
use taonet_subnets::yuma::submission::CommitTime;

const TIMELOCKED: &str = "TimelockedWeightCommits";
const HASHED: &str = "WeightCommits";

/// A hotkey, the block of its commit, the encrypted weights and the round that opens them.
type Timelocked = (AccountId, u64, Vec<u8>, u64);

/// What a neuron had committed in a mechanism before the block.
pub(super) struct Committed {
    index: u16,
    uid: u16,
    /// The commits that the block cannot open.
    open: Vec<CommitTime>,
    /// Those that it can open, each with its epoch.
    due: Vec<(u64, Timelocked)>,
}

/// Reads the commits of a subnet. `chain` and `state` are those before the block.
pub(super) fn before(chain: &Source, state: &MemoryState, netuid: u16) -> Vec<Committed> {
    let rules = params::subnet(state, netuid);
    // Timelocked commits are opened even if commit-reveal was turned off meanwhile.
    if !rules.commit_reveal_enabled && !chain.has_optional(TIMELOCKED) {
        return Vec::new();
    }
    let now = subnets::state_of(state, netuid).unwrap_or_default().clock.epoch_index.saturating_add(1);
    let longest = Param::by_id(ParamId::reveal_period).map_or(0, |param| param.max as u64);
    let first = now.saturating_sub(rules.reveal_period.min(longest));
    let mut all = Vec::new();
    for index in epochs::indices(state, netuid) {
        let of_epoch = |epoch| {
            chain.get::<Vec<Timelocked>>(TIMELOCKED, &(index, epoch)).into_iter().map(move |one| (epoch, one))
        };
        let timelocked = Vec::from_iter((first..=now).flat_map(of_epoch));
        for (uid, neuron) in (0..).zip(neurons::neurons(state, netuid)) {
            let own = timelocked.iter().filter(|(_, one)| one.0 == neuron.hotkey).cloned();
            let (due, later): (Vec<_>, Vec<_>) =
                own.partition(|(epoch, _)| epoch.saturating_add(rules.reveal_period) == now);
            let mut open = Vec::from_iter(later.iter().map(time));
            if rules.commit_reveal_enabled && epochs::has_permit(state, netuid, uid) {
                let hashed: Vec<(Hash, u64, u64, u64)> = chain.get(HASHED, &(index, neuron.hotkey));
                // The public network has the epoch first, and taonet the block. No chain has more epochs than blocks.
                open.extend(
                    hashed.iter().map(|&(_, a, b, _)| CommitTime { epoch: a.min(b), block: a.max(b) }),
                );
            }
            all.extend((!open.is_empty() || !due.is_empty()).then_some(Committed { index, uid, open, due }));
        }
    }
    all
}

const fn time((epoch, commit): &(u64, Timelocked)) -> CommitTime {
    CommitTime { epoch: *epoch, block: commit.1 }
}

/// What the epoch in `block` has read, and the UIDs for which rule 4 had to stand in. `chain` has the state after the
/// block, and `state` is the fork before it.
pub(super) fn at_epoch(
    chain: &Source,
    state: &MemoryState,
    (netuid, block): (u16, u64),
    committed: &[Committed],
) -> (Vec<Commits>, BTreeSet<u16>) {
    let mut all = Vec::new();
    let mut erased = BTreeSet::new();
    let count = neurons::count(state, netuid);
    let mut is_erased = |uid: u16| {
        let is_replaced =
            usize::from(uid) < count && chain.get::<u64>("BlockAtRegistration", &(netuid, uid)) == block;
        erased.extend(is_replaced.then_some(uid));
        is_replaced
    };
    for &Committed { index, uid, ref open, ref due } in committed {
        // A swap in the block may have given the commit another hotkey.
        let is_left = |(epoch, commit): &&(u64, Timelocked)| {
            let left: Vec<Timelocked> = chain.get(TIMELOCKED, &(index, epoch));
            left.iter().any(|one| (one.1, &one.2) == (commit.1, &commit.2))
        };
        let left = Vec::from_iter(due.iter().filter(is_left).map(time));
        let revealed = (left.len() < due.len() && !is_erased(uid)).then(|| {
            let old = epochs::weights(state, index, uid);
            let mut new = row(chain, "Weights", index, uid);
            for (target, weight) in new.iter_mut().filter(|(target, _)| is_erased(*target)) {
                *weight = old.iter().find(|one| one.0 == *target).map_or(0, |one| one.1);
            }
            new
        });
        all.push((index, uid, revealed, [&open[..], &left].concat()));
    }
    (all, erased)
}
