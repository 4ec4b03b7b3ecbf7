//! What miners earn in each mechanism of a subnet.
//!
//! A subnet can have several incentive mechanisms, but its epoch reports only each miner's total. When a block is
//! replayed for its movements, this module computes each mechanism's epoch separately, to record the parts.

use crate::{
    ledger::{
        emission,
        epochs::{self, Earnings},
        liquid, null,
    },
    state::{Overlay, StateRead, movements::Movement},
};
use taonet_subnets::{
    amount::Alpha,
    null::Budgets,
    yuma::{self, mechanisms},
};

/// Like [`epochs::run`]. If the subnet has several mechanisms, also records what is mined in each.
pub(crate) fn run_recorded(
    state: &mut Overlay<'_>,
    netuid: u16,
    block: u64,
    emission: Alpha,
) -> Vec<Earnings> {
    let indices = Vec::from_iter(epochs::indices(state, netuid));
    if indices.len() > 1 {
        let rewards = mined(state, netuid, &indices, block, emission.units());
        for (&index, amounts) in indices.iter().zip(rewards) {
            state.record(amounts.into_iter().map(|amount| Movement::Mined { netuid, index, amount }));
        }
    }

    epochs::run(state, netuid, block, emission)
}

/// Computes the epoch of each mechanism alone, without changing the state. Returns the miners' rewards, by mechanism
/// and then by UID.
fn mined(state: &dyn StateRead, netuid: u16, indices: &[u16], block: u64, emission: u64) -> Vec<Vec<u64>> {
    let (subnet, ballots) = epochs::epoch_input(state, netuid);
    let split = epochs::split(state, netuid);
    let count = u8::try_from(indices.len()).unwrap_or(u8::MAX);

    // What miners, validators and root get in total. Without a split by the owner, miners get half.
    let pending = epochs::budgets(state, netuid);
    let budgets = pending.map_or(Budgets::halves(emission), |pending| Budgets {
        miners: pending.server.units(),
        validators: pending.validator.units(),
        root: pending.root.units(),
    });
    let rounding = emission::rounding(state, netuid, &pending.unwrap_or_default());

    // Each mechanism gets its share of the emission and of the budgets.
    let parts = mechanisms::split_emission(emission, count, split.as_deref());
    let shares = parts.into_iter().zip(budgets.by_mechanism(count, split.as_deref()));

    let mut rewards = Vec::new();
    for ((mut ballots, &index), (part, budgets)) in ballots.into_iter().zip(indices).zip(shares) {
        let result = if null::is_null(state, netuid) {
            taonet_subnets::null::epochs(&subnet, &[ballots], None, block, budgets)
        } else {
            let previous = liquid::previous(state, index);
            let run = |_, part| yuma::epoch_after(&previous, &subnet, &mut ballots, block, part, &mut ());
            let miners_budget = pending.is_some().then_some(budgets.miners);
            mechanisms::funded_epochs(1, None, part, (miners_budget, rounding), run)
        };
        // Subtensor calls a miner a server.
        rewards.push(result.total.server_emission);
    }
    rewards
}
