//! Which epoch's consensus liquid alpha uses.

use crate::{
    calls::tests::{properties::Bare, *},
    extensions::choices::tests::*,
    ledger::liquid,
    params::runtimes::Runtime,
};

const LIQUID: (&str, &str) = ("liquid_alpha_enabled", "true");

fn all_weight(chain: &mut Bare, uid: u16) {
    for validator in ["//val-a", "//val-b", "//val-c"] {
        chain.succeeds(validator, weights(&[(uid, 1)]));
    }
    chain.next_epoch();
}

/// A bond to UID 3 after the first epoch, and one to UID 4 after all validators have changed to that neuron.
fn bonds(runtime: &Runtime, values: &[(&str, &str)]) -> [u16; 2] {
    let mut chain = start(&genesis_under(runtime, &[&[LIQUID], values].concat()));
    [3, 4].map(|uid| {
        all_weight(&mut chain, uid);
        epochs::bonds(&chain.state, 1, 0).into_iter().find(|(to, _)| *to == uid).expect("a bond").1
    })
}

#[test]
fn a_weight_above_the_previous_consensus_grows_its_bond_faster() {
    // The rate is 0.7 + 0.2 / (1 + e^5) at the consensus, and 0.7 + 0.2 / (1 + e^-5) far above it. The first epoch has
    // no previous consensus.
    let (slow, fast) = (45_962, 58_894);
    let mode = |mode| ("liquid_alpha_consensus_mode", mode);
    let half = ("bonds_penalty", "32767");
    assert_eq!(bonds(Runtime::FIRST, &[]), [slow, slow]);
    assert_eq!(bonds(Runtime::LATEST, &[mode("current")]), [slow, slow]);
    assert_eq!(bonds(Runtime::LATEST, &[mode("previous"), half]), [slow, fast]);
    assert_eq!(bonds(Runtime::LATEST, &[]), [slow, fast], "the default is auto, and the full penalty");
    assert_eq!(bonds(Runtime::LATEST, &[mode("auto"), half]), [slow, slow]);
}

#[test]
fn the_stored_consensus_follows_the_neurons() {
    let mut chain = network(&[("immunity_period", "0"), ("min_allowed_uids", "1")]);
    all_weight(&mut chain, 7);
    assert_eq!(liquid::stored(&chain.state, 1), [0, 0, 0, 0, 0, 0, 0, 65_535]);
    chain.succeeds(OWNER, Call::TrimSubnet { netuid: 1, max_n: 4 });
    assert_eq!(liquid::stored(&chain.state, 1), [0, 0, 0, 65_535]);
    chain.edit(|state| crate::ledger::registration::replace(state, 1, 3, &account("//new"), 20));
    assert_eq!(liquid::stored(&chain.state, 1), [0; 4]);
}
