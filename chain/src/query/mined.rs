//! What miners earn in each mechanism of a subnet. An epoch's event has only the sums.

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
        for (index, amounts) in indices.iter().zip(mined(state, netuid, &indices, block, emission.units())) {
            state.record(amounts.into_iter().map(|amount| Movement::Mined { netuid, index: *index, amount }));
        }
    }
    epochs::run(state, netuid, block, emission)
}

/// Runs the epoch of each mechanism alone, with that mechanism's part of the budgets. Returns the pay of miners by UID.
fn mined(state: &dyn StateRead, netuid: u16, indices: &[u16], block: u64, emission: u64) -> Vec<Vec<u64>> {
    let (subnet, ballots) = epochs::epoch_input(state, netuid);
    let split = epochs::split(state, netuid);
    let count = u8::try_from(indices.len()).unwrap_or(u8::MAX);
    let pending = epochs::budgets(state, netuid);
    let budgets = pending.map_or(Budgets::halves(emission), |pending| Budgets {
        miners: pending.server.units(),
        validators: pending.validator.units(),
        root: pending.root.units(),
    });
    let rounding = emission::rounding(state, netuid, &pending.unwrap_or_default());
    let parts = mechanisms::split_emission(emission, count, split.as_deref());
    let each = parts.into_iter().zip(budgets.by_mechanism(count, split.as_deref()));
    let alone = |((mut ballots, index), (part, budgets)): ((Vec<_>, &u16), (u64, Budgets))| {
        if null::is_null(state, netuid) {
            return taonet_subnets::null::epochs(&subnet, &[ballots], None, block, budgets);
        }
        let previous = liquid::previous(state, *index);
        let run = |_, part| yuma::epoch_after(&previous, &subnet, &mut ballots, block, part, &mut ());
        mechanisms::rounded_epochs_with(1, None, part, (pending.map(|_| budgets.miners), rounding), run)
    };
    ballots.into_iter().zip(indices).zip(each).map(alone).map(|one| one.total.server_emission).collect()
}
