//! How weights, serving, the calls of owners and dissolutions differ under runtimes 425 and 495. Each comment describes
//! the old behavior.

use super::predates;
use crate::{
    crypto::AccountId,
    params::{SubnetParams, changes::Change},
    state::StateRead,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    registration::divide_pot,
};

flags! {
    /// Fewer checks come before a call about weights (`weight_prechecks/older.rs`). The mempool checks only the signer
    /// of a commitment or of an Ethereum key, and only commits and proofs of work exclude each other there.
    has_fewer_prechecks before ThoroughPrechecks;
    /// A certificate that is too long is ignored.
    ignores_long_certificates before ThoroughPrechecks;
    /// A commitment counts for the next epoch as soon as that is due.
    commits_to_due_epoch before ThoroughPrechecks;
    /// Only the regular epoch has a freeze window, and root has none.
    has_narrow_freeze_window before WiderFreezeWindow;
    /// A commit counts for the present epoch even if a new tempo has just made the next one overdue.
    overlooks_overdue_epoch before WiderFreezeWindow;
    /// A commitment resets bonds under Null consensus too.
    resets_bonds_under_null before NullCleanup;
    /// A trim under Null consensus keeps the weights of neurons without a permit.
    keeps_weights_in_null_trims before NullCleanup;
    /// The owner's refund is never more than the lock, and may take the protocol's part.
    refunds_only_lock before ExactDissolution;
    /// A dissolution ends all rate limits of the owner, and its netuid is free at once. A creation that replaces a
    /// subnet takes its netuid, even if a lower one is free.
    frees_netuid_at_once before ExactDissolution;
    /// A creation and a change of the consensus do not report the parameters that they set. A registration reports its
    /// payment last, a trim keeps the records of dividends, and a deregistration that of a reset of bonds.
    has_fewer_records before SubnetRecords;
    /// Voting power counts a stake once, however many mechanisms the subnet has.
    counts_voting_stake_once before VotingPowerPerMechanism;
}

/// The protocol takes part in the rounding of a dissolution, and each stake is paid by itself.
pub(crate) fn dissolution_payments(
    state: &dyn StateRead,
    pot: Tao,
    holders: &[(AccountId, Alpha)],
    protocol: Alpha,
) -> Option<Vec<(AccountId, Tao)>> {
    if !predates(state, Change::ExactDissolution) {
        return None;
    }

    // The protocol's claim comes last, so the `zip` leaves its part unpaid.
    let claims = Vec::from_iter(holders.iter().map(|(_, claim)| claim.units()).chain([protocol.units()]));
    Some(holders.iter().map(|(coldkey, _)| *coldkey).zip(divide_pot(pot, &claims)).collect())
}

/// A new subnet inherits three more parameters from the `old` one with its netuid.
pub(crate) fn inherit_more(state: &dyn StateRead, fresh: &mut SubnetParams, old: &SubnetParams) {
    if predates(state, Change::ExactDissolution) {
        fresh.recycle_withheld = old.recycle_withheld;
        fresh.min_non_immune_uids = old.min_non_immune_uids;
        fresh.min_childkey_take = old.min_childkey_take;
    }
}
