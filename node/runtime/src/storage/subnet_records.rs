//! Reads the records of subnets and neurons that clients get in subtensor's own form since runtime 608.

use super::{
    readers::{self, is_exact, non_empty, positive, used_netuids},
    types::{Hyperparameter608, RateLimitKey608, UsageTracker},
};
use crate::BlockState;
use taonet_chain::{
    AccountId, Hash,
    extrinsic::{
        codec::{Decode, Encode},
        types::public::U96F32,
    },
    ledger::{commits, identities, params, subnets},
    params::ParamId,
};

/// `RootProp`, which outlives a subnet.
pub(super) fn root_proportion(at: &BlockState<'_>, netuid: u16) -> Option<U96F32> {
    let proportion = match subnets::state_of(at.state, netuid) {
        Some(subnet) => subnet.root_proportion,
        None => subnets::last_root_proportion(at.state, netuid).filter(|_| is_exact(at))?,
    };
    Some(U96F32 { bits: proportion.to_bits() })
}

/// `BurnRegistrationsThisInterval`, which does not count on root.
pub(super) fn burn_registrations(at: &BlockState<'_>, netuid: u16) -> Option<u16> {
    let counts = subnets::state_of(at.state, netuid)?.registrations;
    let is_counted = netuid != subnets::ROOT || !is_exact(at);
    is_counted.then(|| counts.this_interval.saturating_sub(counts.works))
}

/// `UsedSpaceOf`, which keeps the numbers of a past epoch until the next commitment.
pub(super) fn used_space(at: &BlockState<'_>, (netuid, hotkey): (u16, AccountId)) -> Option<UsageTracker> {
    let space = identities::space(at.state, netuid, &hotkey)?;
    let is_current = space.epoch == subnets::state_of(at.state, netuid)?.clock.epoch_index;
    let used_space = positive(space.used).filter(|_| is_current || is_exact(at))?;
    Some(UsageTracker { last_epoch: space.epoch, used_space })
}

/// `WeightCommits`. Older runtimes have the block before the epoch, as SDK 10 expects.
pub(super) fn hash_commits(
    at: &BlockState<'_>,
    (index, hotkey): (u16, AccountId),
) -> Option<Vec<(Hash, u64, u64, u64)>> {
    let is_exact = is_exact(at);
    let entries = commits::by_hash(at.state, index, &hotkey).into_iter().map(|commit| {
        if is_exact {
            (commit.hash, commit.epoch, commit.block, 0)
        } else {
            (commit.hash, commit.block, commit.epoch, 0)
        }
    });
    non_empty(entries.collect())
}

/// The keys of `LastRateLimitedBlock` that may have a value. Runtime 608 has more hyperparameters than the older ones,
/// and gives the number of their `EmissionWeights` to `BurnRegistrationAllowed`.
pub(super) fn rate_limit_keys(at: &BlockState<'_>, (): ()) -> Vec<RateLimitKey608> {
    use Hyperparameter608::{Difficulty, EmissionWeights, MinDifficulty};

    let mut all = Vec::from_iter(readers::rate_limit_keys(at, ()).iter().filter_map(with_same_bytes));
    for netuid in used_netuids(at, ()) {
        let names = [MinDifficulty, Difficulty, EmissionWeights];
        all.extend(names.map(|name| RateLimitKey608::OwnerHyperparamUpdate(netuid, name)));
    }
    all
}

/// The block of the last action that counts for a rate limit.
pub(super) fn last_rate_limited(at: &BlockState<'_>, key: RateLimitKey608) -> Option<u64> {
    let older = || readers::last_rate_limited(at, with_same_bytes(&key)?);
    let RateLimitKey608::OwnerHyperparamUpdate(netuid, name) = &key else { return older() };

    let clock = match name {
        Hyperparameter608::BurnRegistrationAllowed => ParamId::registration_allowed,
        Hyperparameter608::MinDifficulty => ParamId::min_difficulty,
        Hyperparameter608::Difficulty => ParamId::difficulty,
        Hyperparameter608::EmissionWeights => ParamId::split_owner,
        _ => return older(),
    };
    positive(params::owner_clock(at.state, *netuid, clock))
}

/// The key of the other runtimes that has the same encoding, if there is one.
fn with_same_bytes<Key: Encode, Other: Decode>(key: &Key) -> Option<Other> {
    Other::decode(&mut key.encode().as_slice()).ok()
}
