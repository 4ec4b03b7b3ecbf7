//! Compares the Null epoch with the literal implementation on random subnets, and with the numbers of the public
//! network's own tests.

use super::*;
use crate::yuma::{Neuron, Params, Row};
use proptest::{collection::vec, option, prelude::*, sample::subsequence};

const MILLION: Budgets = Budgets::halves(1_000_000);
const THREE_TO_ONE: [u64; 2] = [300_000_000, 100_000_000];

/// Four neurons, of which the first two have these stakes.
fn four(stakes: [u64; 2]) -> Subnet {
    let neurons = [stakes[0], stakes[1], 0, 0].map(|alpha_stake| Neuron { alpha_stake, ..Neuron::default() });
    Subnet { neurons: neurons.to_vec(), ..Subnet::default() }
}

/// Ballots with these rows, which were set in block 1.
fn rows(rows: &[&[(u16, u16)]]) -> Vec<Ballot> {
    rows.iter().map(|row| Ballot { last_update: 1, weights: row.to_vec(), ..Ballot::default() }).collect()
}

fn run(subnet: &Subnet, ballots: Vec<Ballot>, budgets: Budgets) -> Output {
    epochs(subnet, &[ballots], None, 10_000, budgets).total
}

fn sum(amounts: &[u64]) -> u128 {
    amounts.iter().map(|&amount| u128::from(amount)).sum()
}

#[test]
fn the_leader_decides_the_incentive_and_inactive_stake_earns() {
    let output = run(&four(THREE_TO_ONE), rows(&[&[(2, 3), (3, 1)], &[(3, 65_535)]]), MILLION);
    assert_eq!(output.active, [false; 4]);
    assert_eq!(output.validator_emission, [375_000, 125_000, 0, 0]);
    assert_eq!(output.server_emission, [0, 0, 375_000, 125_000]);
    assert_eq!(output.validator_permit, [true, false, false, false]);
}

#[test]
fn the_lowest_uid_wins_a_tie_and_one_rao_breaks_it() {
    let ballots = rows(&[&[(2, 65_535)], &[(3, 65_535)]]);
    let mined = |stakes| run(&four(stakes), ballots.clone(), MILLION).server_emission;
    assert_eq!(mined([100_000_000, 100_000_000]), [0, 0, 500_000, 0]);
    assert_eq!(mined([1_000_000_000, 1_000_000_001]), [0, 0, 0, 500_000]);
}

#[test]
fn without_weights_that_count_all_uids_get_equal_parts() {
    let mut subnet = four(THREE_TO_ONE);
    let empty = run(&subnet, rows(&[&[], &[(3, 65_535)]]), MILLION);
    assert_eq!(empty.server_emission, [125_000; 4]);
    assert_eq!(empty.validator_emission, [375_000, 125_000, 0, 0]);
    subnet.neurons[2].registered_at = 2;
    assert_eq!(run(&subnet, rows(&[&[(2, 65_535)], &[(3, 65_535)]]), MILLION), empty);
}

#[test]
fn without_stake_the_miners_get_all_but_the_budget_of_root() {
    let output = run(&four([0, 0]), Vec::new(), MILLION);
    assert_eq!((output.server_emission, output.validator_emission), (vec![250_000; 4], vec![0; 4]));
    let output = run(&four([0, 0]), Vec::new(), Budgets { miners: 500, validators: 200, root: 300 });
    assert_eq!(sum(&output.emission), 700);
}

#[test]
fn a_subnet_without_neurons_pays_nothing() {
    assert_eq!(run(&Subnet::default(), Vec::new(), MILLION), Output::default());
}

#[test]
fn small_and_huge_budgets_are_paid_exactly() {
    for budget in [0, 1, 3, 131_071, u64::MAX] {
        let output = run(&four(THREE_TO_ONE), rows(&[&[(2, 65_534), (3, 1)]]), Budgets::halves(budget));
        assert_eq!(sum(&output.server_emission), u128::from(budget - budget / 2));
        assert_eq!(sum(&output.validator_emission), u128::from(budget / 2));
    }
}

#[test]
fn each_of_2_500_miners_gets_its_share_rounded_down_or_up() {
    let mut row: Row = (0..2_500).map(|uid| (uid, u16::MAX)).collect();
    (row[0].1, row[100].1) = (1, 0);
    let total: u128 = row.iter().map(|&(_, weight)| u128::from(weight)).sum();
    let subnet = Subnet { neurons: vec![Neuron::default(); 2_500], owner_uid: Some(0), ..Subnet::default() };
    for miners in [0, 1, 7, 4_097, 1_000_003, u64::MAX] {
        let mined = run(&subnet, rows(&[&row]), Budgets { miners, ..Budgets::default() }).server_emission;
        assert_eq!((sum(&mined), mined[100]), (u128::from(miners), 0));
        for (&(_, weight), paid) in row.iter().zip(mined) {
            let floor = u128::from(miners) * u128::from(weight) / total;
            assert!([floor, floor + 1].contains(&u128::from(paid)));
        }
    }
}

#[test]
fn four_mechanisms_pay_each_budget_once() {
    let four_mechanisms =
        |stakes, budgets| epochs(&four(stakes), &vec![Vec::new(); 4], None, 1, budgets).total;
    for miners in [0, 1, 2, 3, 5, 501, 1_000_001] {
        let output = four_mechanisms(THREE_TO_ONE, Budgets { miners, validators: 200, root: 300 });
        assert_eq!((sum(&output.server_emission), sum(&output.validator_emission)), (miners.into(), 500));
    }
    for miners in [0, 1, 2, 7, 700, u64::MAX - 300] {
        let output = four_mechanisms([0, 0], Budgets { miners, validators: 0, root: 300 });
        assert_eq!((sum(&output.emission), sum(&output.validator_emission)), (miners.into(), 0));
    }
}

#[test]
fn the_mechanisms_share_the_limit_of_a_row() {
    assert_eq!([1, 2, 16].map(max_weights), [2_500, 1_250, 156]);
}

#[test]
fn the_highest_uids_fill_the_gaps_of_a_trim() {
    assert_eq!(fill_gaps(&[0, 2, 4, 5, 7]), [0, 5, 2, 7, 4]);
    assert_eq!(fill_gaps(&[0, 1]), [0, 1]);
    assert!(fill_gaps(&[]).is_empty());
}

/// A subnet with its ballots. Stakes and blocks come from small ranges too, so that ties occur.
fn subnets() -> impl Strategy<Value = (Subnet, Vec<Ballot>)> {
    (0usize..12).prop_flat_map(|count| {
        let stake = || prop_oneof![Just(0), 0u64..3, 0u64..1 << 54];
        let neuron = (stake(), stake(), 0u64..6).prop_map(|(alpha_stake, tao_stake, registered_at)| Neuron {
            alpha_stake,
            tao_stake,
            registered_at,
            validator_permit: false,
        });
        let weight = prop_oneof![0u16..3, any::<u16>()];
        let uids = subsequence(Vec::from_iter(0u16..14), 0..=14).prop_shuffle();
        let ballot = (uids, vec(weight, 14), 0u64..8, option::of(0u64..8)).prop_map(
            |(uids, weights, last_update, oldest_commit)| {
                let weights = uids.into_iter().zip(weights).collect();
                Ballot { last_update, oldest_commit, weights, bonds: Row::new() }
            },
        );
        let params = (any::<bool>(), stake(), any::<u64>()).prop_map(|(commit_reveal, least, tao_weight)| {
            Params { commit_reveal, stake_threshold: least, tao_weight, ..Params::default() }
        });
        let subnet =
            (params, option::of(0u16..12), vec(neuron, count)).prop_map(|(params, owner_uid, neurons)| {
                Subnet { params, owner_uid, last_step_block: 0, neurons }
            });
        (subnet, vec(ballot, count))
    })
}

fn budgets() -> impl Strategy<Value = Budgets> {
    let budget = || prop_oneof![0u64..20, 0u64..1 << 62];
    (budget(), budget(), budget()).prop_map(|(miners, validators, root)| Budgets { miners, validators, root })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn the_epoch_equals_its_definition(
        (subnet, ballots) in subnets(), block in 4_998u64..5_010, budgets in budgets(),
    ) {
        let expected = oracle::epoch(&subnet, &ballots, block, budgets);
        let Combined { mut incentive, total, .. } = epochs(&subnet, &[ballots], None, block, budgets);
        prop_assert_eq!(Output { incentive: incentive.remove(0), ..total }, expected);
    }

    #[test]
    fn two_mechanisms_pay_what_two_epochs_pay(
        (subnet, first) in subnets(), cut: u16, budgets in budgets(),
    ) {
        let (second, split) = (Vec::from_iter(first.iter().rev().cloned()), [cut, u16::MAX - cut]);
        let parts = budgets.by_mechanism(2, Some(&split));
        let a = oracle::epoch(&subnet, &first, 9, parts[0]).emission;
        let b = oracle::epoch(&subnet, &second, 9, parts[1]).emission;
        let both = epochs(&subnet, &[first, second], Some(&split), 9, budgets).total.emission;
        prop_assert_eq!(both, Vec::from_iter(a.iter().zip(b).map(|(a, b)| a + b)));
    }
}

#[test]
fn a_subnet_without_mechanisms_has_the_limit_of_one() {
    assert_eq!(max_weights(0), 2_500);
}

/// The results of the epoch in block 10,000, after a check that the literal implementation agrees.
#[track_caller]
fn run_both(subnet: &Subnet, ballots: &[Ballot]) -> Output {
    let output = run(subnet, ballots.to_vec(), MILLION);
    assert_eq!(output, Output { incentive: Vec::new(), ..oracle::epoch(subnet, ballots, 10_000, MILLION) });
    output
}

#[test]
fn a_weight_must_be_newer_than_the_registration_and_an_open_commit_not_older() {
    // The target has registered in block 5.
    let table = [
        (6, None, true, true),
        (5, None, true, false),
        (6, Some(5), true, true),
        (6, Some(4), true, false),
        (6, Some(4), false, true),
    ];
    for (last_update, oldest_commit, commit_reveal, counts) in table {
        let mut subnet = four(THREE_TO_ONE);
        subnet.params.commit_reveal = commit_reveal;
        subnet.neurons[2].registered_at = 5;
        let mut ballots = vec![Ballot::default(); 4];
        ballots[0] = Ballot { last_update, oldest_commit, weights: vec![(2, 1), (3, 1)], bonds: Row::new() };

        let mined = run_both(&subnet, &ballots).server_emission[2];
        assert_eq!(mined > 0, counts, "{:?}, commit-reveal: {commit_reveal}", ballots[0]);
    }
}

#[test]
fn a_neuron_is_active_for_the_cutoff_and_at_least_one_block() {
    for (tempo, cutoff) in [(360, 5_000), (0, 1)] {
        let mut subnet = four(THREE_TO_ONE);
        subnet.params.tempo = tempo;
        let updates = [10_000, 10_000 - cutoff, 9_999 - cutoff, 0];
        let ballots = updates.map(|last_update| Ballot { last_update, ..Ballot::default() });
        assert_eq!(run_both(&subnet, &ballots).active, [true, true, false, false], "tempo {tempo}");
    }
}

#[test]
fn stake_below_the_threshold_is_shown_only_for_the_owner() {
    for (stake, owner_uid, is_shown) in [(100, None, true), (99, None, false), (99, Some(1), true)] {
        let mut subnet = Subnet { owner_uid, ..four([300, stake]) };
        subnet.params.stake_threshold = 100;
        let output = run_both(&subnet, &vec![Ballot::default(); 4]);
        assert_eq!(output.stake_weight[1] > 0, is_shown, "stake {stake}, owner {owner_uid:?}");
    }
}

#[test]
fn without_a_budget_only_the_first_mechanism_counts() {
    let total = epochs(&four([1, 1]), &[Vec::new(), Vec::new()], None, 1, Budgets::default()).total;
    assert_eq!(total.dividends, [32_767, 32_767, 0, 0]);
}

#[test]
fn budgets_and_blocks_saturate() {
    let alone = |alpha_stake| {
        let subnet =
            Subnet { neurons: vec![Neuron { alpha_stake, ..Neuron::default() }], ..Subnet::default() };
        let ballot = Ballot { last_update: u64::MAX, ..Ballot::default() };
        run(&subnet, vec![ballot], Budgets { miners: u64::MAX, validators: u64::MAX, root: u64::MAX })
    };
    assert_eq!(alone(0).server_emission, [u64::MAX]);
    assert_eq!(alone(1).validator_emission, [u64::MAX]);
    assert_eq!(alone(1).emission, [u64::MAX]);
    assert_eq!(alone(1).active, [true]);
}
