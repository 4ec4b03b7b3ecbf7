//! Formats the steps in which an epoch with Null consensus differs from one with Yuma consensus.

use super::{Page, VISIBLE, not_counted, percent, share};
use crate::epoch::{Epoch, Neuron};
use std::cmp::Reverse;

/// The neuron with the most stake. It has the only permit, and only its weights count.
fn leader(epoch: &Epoch) -> Option<&Neuron> {
    epoch.neurons.iter().find(|neuron| neuron.new_permit)
}

/// The steps from stake to dividends.
pub(super) fn steps(page: &mut Page, epoch: &Epoch) {
    let Some(leader) = leader(epoch) else { return page.step(" 1 stake", "the subnet has no neurons") };
    let entry = |neuron: &Neuron, value| format!("{} {}", neuron.name, share(value));

    let mut staked: Vec<&Neuron> =
        epoch.neurons.iter().filter(|neuron| neuron.stake_share >= VISIBLE).collect();
    staked.sort_by_key(|neuron| Reverse(neuron.stake));
    page.list_or(
        " 1 stake",
        staked.iter().map(|neuron| entry(neuron, neuron.stake_share)),
        "nobody has stake",
    );
    page.formula(&format!("stake = α + {:.4} × τ on root, as a share of the total", epoch.rules.tao_weight));

    let name = &leader.name;
    step!(page, " 2 leader", "Null consensus: {name} has the most stake, so only its weights count");
    if !leader.permit {
        step!(page, "", "← {name} gets the permit in this epoch, and can set weights from now on");
    }
    page.formula("in a tie, the lowest UID leads; there is no clipping, and there are no bonds");

    if leader.rates_anybody() {
        let mut rated: Vec<&Neuron> = epoch.neurons.iter().filter(|neuron| neuron.incentive > 0.0).collect();
        rated.sort_by(|a, b| b.incentive.total_cmp(&a.incentive));
        page.list(
            " 3 incentive",
            &Vec::from_iter(rated.iter().map(|neuron| entry(neuron, neuron.incentive))),
        );
    } else {
        let count = epoch.neurons.len();
        step!(page, " 3 incentive", "none of {name}'s weights count, so all {count} UIDs get equal shares");
    }
    not_counted(page, epoch, epoch.neurons.iter(), None);
    page.formula("incentive = the leader's weight / the sum of its weights that count");

    let dividends = staked.iter().map(|neuron| entry(neuron, neuron.dividends));
    page.list_or(
        " 4 dividends",
        dividends,
        "none: nothing is staked, so the validators' alpha goes to the miners",
    );
    page.formula("dividends = share of all stake; permits, activity and stake_threshold do not matter");
}

/// Shows how a miner's incentive follows from the leader's weight.
pub(super) fn as_miner(page: &mut Page, label: &str, epoch: &Epoch, neuron: &Neuron) {
    let Some(leader) = leader(epoch) else { return };
    let name = &leader.name;
    let incentive = share(neuron.incentive);
    if leader.rates_anybody() {
        step!(page, label, "incentive {incentive}: its share of the weights set by the leader, {name}");
    } else {
        step!(
            page,
            label,
            "incentive {incentive}: none of {name}'s weights count, so all UIDs get equal shares"
        );
    }
}

pub(super) fn as_validator(page: &mut Page, epoch: &Epoch, neuron: &Neuron) {
    let part = percent(neuron.dividends);
    step!(page, " 3 dividends", "it has {part} of all stake, and so gets {part} of the dividends");
    not_counted(page, epoch, [neuron].into_iter(), None);
}
