//! Tests of the explanations, on the epochs of bundled scenarios.

use crate::scenario::{bundled, read, run, start};
use taonet_explain::screen::{self, PAYMENT_KINDS, new_bond};

#[test]
fn the_steps_lead_to_the_bonds_and_payments_of_the_chain_under_every_formula() {
    let mut formulas = std::collections::BTreeSet::new();
    for param in ["yuma3_enabled = false", "bonds_penalty = 30000", "liquid_alpha_enabled = true"] {
        let text = bundled("late-mover")
            .expect("the scenario is bundled")
            .replace("tempo = 20", &format!("tempo = 20\nparams.{param}"));
        let checked = read(&text).expect("it is valid");
        let mut backend = start(&checked).expect("it starts");
        let recording = run(&checked, &mut *backend, &mut |_| ()).expect("it runs").recording;
        for epoch in recording.subnets.values().flat_map(|subnet| &subnet.explanations) {
            formulas.insert((epoch.rules.bond_formula, epoch.rules.liquid));
            for cell in epoch.neurons.iter().flat_map(|validator| &validator.weights) {
                let all: f64 =
                    epoch.neurons.iter().map(|holder| new_bond(&holder.weight_for(cell.uid))).sum();
                assert!((new_bond(cell) - cell.bond * all).abs() < 1e-6, "{param}: {cell:?}, sum {all}");
            }
            let listed =
                PAYMENT_KINDS.map(|kind| kind.payments(epoch).iter().map(|paid| paid.amount).sum::<u64>());
            let sums = PAYMENT_KINDS.map(|kind| (kind.sum)(&epoch.sums));
            assert_eq!(listed[..6], sums[..6]);
            assert_eq!(sums.iter().sum::<u64>() + epoch.sums.dust, epoch.pending.total());
        }
    }
    assert_eq!(formulas.len(), 3, "{formulas:?}");
}

/// An explanation fails if its second run of the epoch pays other amounts than the chain did.
#[test]
fn epochs_with_null_consensus_or_the_previous_consensus_are_explained() {
    for (name, is_null) in [("null-leader", true), ("previous-consensus", false)] {
        let checked = read(bundled(name).expect("the scenario is bundled")).expect("it is valid");
        let mut backend = start(&checked).expect("it starts");
        let recording = run(&checked, &mut *backend, &mut |_| ()).expect("it runs").recording;
        let epochs = Vec::from_iter(recording.subnets.values().flat_map(|subnet| &subnet.explanations));
        assert!(epochs.len() >= 3 && epochs.iter().all(|epoch| epoch.is_null() == is_null), "{name}");
        assert_eq!(epochs[2].since, epochs[1].block + 1, "{name}");
        let text = screen::epoch(epochs[2], false);
        assert_eq!(text.contains("Null consensus: leader has the most stake"), is_null, "{text}");
    }
}
