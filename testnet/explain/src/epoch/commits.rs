//! Says what became of a validator's committed weights, if they did not take effect in an epoch.

use crate::trace::BlockTrace;
use taonet_chain::{
    AccountId, CallError, Event,
    drand::Due,
    ledger::{
        commits,
        epochs::Mechanism,
        timelocks::{self, Dropped},
    },
    query::{CommitsInfo, TimelockedInfo, epoch_info},
    state::StateRead,
};

/// The words of a note about a commit that may still be revealed.
pub(super) const HIDDEN: &str = "is hidden";

/// Describes the hotkey's commits that are still hidden, have expired, or were dropped. `open` has the commits that
/// were open in `before`, the state before the epoch's block.
pub(super) fn notes(
    open: &CommitsInfo,
    hotkey: AccountId,
    mechanism: Mechanism,
    trace: &BlockTrace,
    before: &dyn StateRead,
) -> Vec<String> {
    // A commit must be revealed in one certain epoch: `reveal_period` epochs after its own.
    let due = |epoch: u64| epoch.saturating_add(open.reveal_period);

    // Commits by hash, which the validator has to reveal itself.
    let by_hash = open.by_hash.iter().filter(|commit| commit.hotkey == hotkey).map(|commit| {
        let state = match due(commit.epoch) {
            due if trace.is_forecast && due.saturating_add(1) == open.epoch => {
                format!("{HIDDEN}, and counts only if it is revealed before block {}", trace.block)
            }
            due if due < open.epoch => format!("was not revealed, and expired in epoch {}", due + 1),
            due => format!("{HIDDEN}; it can be revealed after epoch {due}"),
        };
        (commit.block, state)
    });

    // Timelocked commits, which the chain opens.
    let timelocked = open.timelocked.iter().filter(|commit| commit.hotkey == hotkey).filter_map(|commit| {
        let state = match due(commit.epoch) {
            _ if matches!(Due::of(commit.round, commit.block), Due::Time(_)) => {
                "targets the public drand beacon and will never be revealed: run the program with taonet's shim"
                    .to_owned()
            }
            due if due > open.epoch => format!("{HIDDEN} until epoch {due}"),
            due if due < open.epoch => {
                format!("expired before its time lock opened in block {}", commit.round)
            }
            _ if commit.round > trace.block => {
                format!("{HIDDEN} until block {}, which is too late for this epoch", commit.round)
            }
            _ => when_due(commit, mechanism, trace, before)?,
        };
        Some((commit.block, state))
    });

    let dropped = mechanism.index().and_then(|index| timelocks::dropped(before, index, &hotkey));
    let dropped = dropped_since_last_epoch(hotkey, mechanism, trace, before).or(dropped);
    let dropped = dropped.map(|commit| (commit.committed, was_dropped(commit.block, commit.error)));

    let all = dropped.into_iter().chain(by_hash).chain(timelocked);
    all.map(|(block, state)| format!("its commit from block {block} {state}")).collect()
}

/// The hotkey's last commit that was dropped between the previous epoch and this one.
fn dropped_since_last_epoch(
    voter: AccountId,
    Mechanism { netuid: subnet, number }: Mechanism,
    trace: &BlockTrace,
    before: &dyn StateRead,
) -> Option<Dropped> {
    let previous = epoch_info(before, subnet)?.last_block;
    let mut recent = trace.earlier_drops.iter().rev().take_while(|(block, _)| *block > previous);

    recent.find_map(|(block, event)| match *event {
        Event::TimelockedWeightsDropped { netuid, mechanism, hotkey, committed, error }
            if (netuid, mechanism, hotkey) == (subnet, number, voter) =>
        {
            Some(Dropped { committed, block: *block, error })
        }
        _ => None,
    })
}

/// What the epoch's block did with a commit whose round had come; `None` if it revealed the weights.
fn when_due(
    commit: &TimelockedInfo,
    Mechanism { netuid, number }: Mechanism,
    trace: &BlockTrace,
    before: &dyn StateRead,
) -> Option<String> {
    let error = trace.events.iter().find_map(|event| match *event {
        Event::TimelockedWeightsDropped { netuid: subnet, mechanism, hotkey, committed, error } => {
            let is_this_commit =
                (subnet, mechanism, hotkey, committed) == (netuid, number, commit.hotkey, commit.block);
            is_this_commit.then_some(error)
        }
        _ => None,
    });
    if let Some(error) = error {
        return Some(was_dropped(trace.block, error));
    }

    let revealed = Event::TimelockedWeightsRevealed { netuid, mechanism: number, hotkey: commit.hotkey };
    if trace.events.contains(&revealed) {
        return None;
    }

    // There is no event. The chain emits one for every commit in the SDK's format that it removes, so such a commit
    // is still waiting. A commit in another format was dropped.
    let index = Mechanism { netuid, number }.index()?;
    let stored = commits::timelocked(before, index, commit.epoch);
    let stored = stored.iter().find(|other| (other.hotkey, other.block) == (commit.hotkey, commit.block))?;
    Some(match timelocks::read_commit(before, &commits::sealed(before, index, commit.epoch, stored)) {
        Some(_) => "is postponed, because this block has reached its reveal limit".into(),
        None => "was dropped: it did not contain valid weights".into(),
    })
}

fn was_dropped(block: u64, error: CallError) -> String {
    format!("was dropped in block {block}: {} ({})", error.sentence().trim_end_matches('.'), error.name())
}
