//! The lengths of the lists and names that users see.

use super::*;
use crate::{
    GenesisError,
    ledger::{identities, locks},
    query,
};

/// Each of these strangers locks stake for itself. A higher number has a smaller lock.
fn add_locks(chain: &mut Bare, numbers: Range<usize>) {
    chain.change(|state| {
        for number in numbers {
            let staker = stranger(number);
            let amount = Alpha::whole(2_000 - number as u64);
            stakes::increase(state, 1, &staker, &staker, amount);
            locks::add(state, 1, &staker, &staker, amount, 1).expect("enough stake");
        }
    });
}

#[test]
fn a_subnet_lists_its_1_000_largest_locks_and_counts_its_1_024_largest_sums() {
    let mut chain = network("");
    add_locks(&mut chain, 0..1_025);

    let listed = query::subnet_locks(&chain.state, 1, 0).expect("the subnet exists").locks;
    assert_eq!(listed.len(), 1_000);
    assert_eq!(listed[999].mass, Alpha::whole(1_001));

    let counted = locks::convictions(&chain.state, 1, 1);
    assert_eq!([1_023, 1_024].map(|number| counted.contains_key(&stranger(number))), [true, false]);
}

#[test]
fn the_name_of_a_subnet_is_cut_to_32_characters() {
    let shown = network("").each([32, 33], |chain, length| {
        let identity = SubnetIdentity { subnet_name: "τ".repeat(length), ..SubnetIdentity::default() };
        chain.change(|state| identities::set_subnet_identity(state, 1, &identity));
        identities::subnet_name(&chain.state, 1)
    });
    assert_eq!(shown, ["τ".repeat(32), "τ".repeat(32)]);
}

#[test]
fn the_name_of_a_network_has_1_to_64_characters() {
    for (length, is_valid) in [(0, false), (1, true), (64, true), (65, false)] {
        let mut genesis = two_subnets();
        genesis.id = "x".repeat(length);

        let hint = "Use 1 to 64 letters, digits, dots, dashes or underscores.";
        let error = GenesisError::new("id", format!("invalid network name {:?}", genesis.id), hint);
        assert_eq!(genesis.build().err(), (!is_valid).then_some(error));
    }
}
