//! Reconstructs how the source's weight commits affected the epoch, so that the fork can run it on the same inputs.
//!
//! The fork cannot decrypt timelocked commits. But the source's states before and after the block show all that the
//! epoch has read:
//!
//! - A block reveals the timelocked commits that are due before it runs its epochs. If a commit was due and is gone
//!   after the block, the epoch has used the weights that the source stores for that validator after the block.
//! - No other weights are taken from after the block, because a transaction has set those, after the epoch.
//! - All other commits stay open. They mask the neurons that have registered after them.
//! - A registration in the block erases the weights of its UID, and the weights for it. In that case the weights from
//!   before the block are the best available substitute.
//!
//! `check_block` calls `before` on the source's state before the block, and passes its result to `at_epoch` on the
//! state after it. `conformance::record_commits` then writes the result into the fork. Both functions run repeatedly
//! until the source has fetched every value that they read; until then `Source::get` returns defaults.

use crate::fork::{neurons::row, source::Source};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, Hash,
    conformance::Commits,
    extrinsic::codec::{self, Decode},
    ledger::{epochs, neurons, params, subnets},
    params::{Param, ParamId},
    state::MemoryState,
};
use taonet_subnets::yuma::submission::CommitTime;

const TIMELOCKED: &str = "TimelockedWeightCommits";
const HASHED: &str = "WeightCommits";

/// A timelocked commit, as subtensor stores it.
#[derive(Clone, Decode)]
#[codec(crate = codec)]
struct Timelocked {
    hotkey: AccountId,
    /// The block in which it was committed.
    block: u64,
    ciphertext: Vec<u8>,
    /// The drand round that reveals it.
    _round: u64,
}

/// What a neuron had committed in a mechanism before the block.
pub(super) struct Committed {
    /// The index of the mechanism.
    index: u16,
    uid: u16,
    /// The commits that the block cannot reveal.
    open: Vec<CommitTime>,
    /// The commits that it can reveal, each with the epoch in which it was made.
    due: Vec<(u64, Timelocked)>,
}

/// Reads the commits of a subnet. `source` and `state` are those before the block.
pub(super) fn before(source: &Source, state: &MemoryState, netuid: u16) -> Vec<Committed> {
    let rules = params::subnet(state, netuid);
    // Timelocked commits are opened even if commit-reveal was turned off meanwhile.
    if !rules.commit_reveal_enabled && !source.has_optional(TIMELOCKED) {
        return Vec::new();
    }

    // Timelocked commits are stored by epoch. Only those of the last reveal period can still matter.
    let this_epoch = subnets::state_of(state, netuid).unwrap_or_default().clock.epoch_index.saturating_add(1);
    let longest_period = Param::by_id(ParamId::reveal_period).map_or(0, |param| param.max as u64);
    let first_epoch = this_epoch.saturating_sub(rules.reveal_period.min(longest_period));

    let mut all = Vec::new();
    for index in epochs::indices(state, netuid) {
        let mut timelocked = Vec::new();
        for epoch in first_epoch..=this_epoch {
            let commits: Vec<Timelocked> = source.get(TIMELOCKED, &(index, epoch));
            timelocked.extend(commits.into_iter().map(|commit| (epoch, commit)));
        }

        for (uid, neuron) in (0..).zip(neurons::neurons(state, netuid)) {
            let own = timelocked.iter().filter(|(_, commit)| commit.hotkey == neuron.hotkey).cloned();
            let (due, later): (Vec<_>, Vec<_>) =
                own.partition(|(epoch, _)| epoch.saturating_add(rules.reveal_period) == this_epoch);
            let mut open = Vec::from_iter(later.iter().map(time));

            // A hashed commit is revealed by a transaction, so it is still open when the epoch runs.
            if rules.commit_reveal_enabled && epochs::has_permit(state, netuid, uid) {
                let hashed: Vec<(Hash, u64, u64, u64)> = source.get(HASHED, &(index, neuron.hotkey));
                // Subtensor stores the epoch first, and taonet the block. The smaller number is the epoch, because no
                // chain has more epochs than blocks.
                open.extend(
                    hashed.iter().map(|&(_, a, b, _)| CommitTime { epoch: a.min(b), block: a.max(b) }),
                );
            }

            if !open.is_empty() || !due.is_empty() {
                all.push(Committed { index, uid, open, due });
            }
        }
    }

    all
}

const fn time((epoch, commit): &(u64, Timelocked)) -> CommitTime {
    CommitTime { epoch: *epoch, block: commit.block }
}

/// The commits as the epoch in `block` saw them, and the UIDs whose weights a registration in that block has erased.
/// `source` has the state after the block, and `state` is the fork before it.
pub(super) fn at_epoch(
    source: &Source,
    state: &MemoryState,
    netuid: u16,
    block: u64,
    committed: &[Committed],
) -> (Vec<Commits>, BTreeSet<u16>) {
    let mut all = Vec::new();
    let mut erased = BTreeSet::new();

    // Whether a new neuron has taken over `uid` in this block. Also records such UIDs in `erased`.
    let count = neurons::count(state, netuid);
    let mut is_erased = |uid: u16| {
        let is_replaced =
            usize::from(uid) < count && source.get::<u64>("BlockAtRegistration", &(netuid, uid)) == block;
        if is_replaced {
            erased.insert(uid);
        }
        is_replaced
    };

    for &Committed { index, uid, ref open, ref due } in committed {
        // The hotkey is not compared, because a swap in the block may have changed it.
        let is_still_stored = |(epoch, commit): &&(u64, Timelocked)| {
            let stored: Vec<Timelocked> = source.get(TIMELOCKED, &(index, epoch));
            stored.iter().any(|other| other.block == commit.block && other.ciphertext == commit.ciphertext)
        };
        let unrevealed = Vec::from_iter(due.iter().filter(is_still_stored).map(time));

        let mut revealed = None;
        if unrevealed.len() < due.len() && !is_erased(uid) {
            let old = epochs::weights(state, index, uid);
            let mut new = row(source, "Weights", index, uid);
            for (target, weight) in &mut new {
                if is_erased(*target) {
                    *weight = old.iter().find(|(other, _)| *other == *target).map_or(0, |(_, old)| *old);
                }
            }
            revealed = Some(new);
        }

        // The mechanism's index, the UID, the weights that the block has revealed (`None` keeps those that the fork
        // has), and the commits that were still open at the epoch.
        all.push((index, uid, revealed, [&open[..], &unrevealed].concat()));
    }

    (all, erased)
}
