//! Measures one epoch of a full subnet with random weights and bonds. Every validator sets a weight for every miner.
//! The baseline is the plain version of each epoch, in the modules `oracle`.

#![allow(clippy::disallowed_types, reason = "ratios of times are floats")]

/// Helpers that measure running time and count instructions.
pub mod measure;

use std::hint::black_box;

use taonet_subnets::{
    null::{self, Budgets, MAX_NULL_UIDS},
    yuma::{Ballot, Neuron, Output, Params, Row, Subnet, epoch, oracle},
};

/// The largest subnet under Yuma consensus, as `(neurons, validators)`.
const FULL: (u16, u16) = (256, 64);
const BLOCK: u64 = 5_000_000;
const EMISSION: u64 = 360_000_000_000;

/// A small deterministic pseudo-random generator (SplitMix64).
struct Numbers(u64);

impl Numbers {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A row of random weights or bonds for all miners.
    fn row(&mut self, (uids, validators): (u16, u16)) -> Row {
        (validators..uids).map(|uid| (uid, self.next() as u16)).collect()
    }
}

fn subnet((uids, validators): (u16, u16), params: Params) -> (Subnet, Vec<Ballot>) {
    let mut numbers = Numbers(1);
    let mut neurons = Vec::new();
    let mut ballots = Vec::new();
    for uid in 0..uids {
        let votes = uid < validators;
        let stake = if votes { numbers.next() >> 20 } else { numbers.next() >> 30 };
        neurons.push(Neuron {
            alpha_stake: stake,
            tao_stake: stake / 3,
            registered_at: 4_000_000,
            validator_permit: votes,
        });
        let row = |numbers: &mut Numbers| if votes { numbers.row((uids, validators)) } else { Row::new() };
        let (weights, bonds) = (row(&mut numbers), row(&mut numbers));
        ballots.push(Ballot { last_update: BLOCK - 100, oldest_commit: None, weights, bonds });
    }
    let params = Params { max_allowed_validators: validators, commit_reveal: false, ..params };
    (Subnet { params, owner_uid: None, last_step_block: BLOCK - 360, neurons }, ballots)
}

/// A function that runs the same epoch at every call. The epoch replaces the bonds, so each call first copies the
/// original bonds back. That copy is part of the measured time.
fn repeated(
    epoch: fn(&Subnet, &mut [Ballot], u64, u64) -> Output,
    (subnet, original): &(Subnet, Vec<Ballot>),
) -> impl FnMut() -> Output {
    let mut ballots = original.clone();
    move || {
        ballots
            .iter_mut()
            .zip(original)
            .for_each(|(ballot, original)| ballot.bonds.clone_from(&original.bonds));
        epoch(black_box(subnet), black_box(&mut ballots), BLOCK, EMISSION)
    }
}

/// A Null epoch of the largest subnet. Every neuron has stake, and the leader has a weight for every other neuron.
fn null_row() {
    let (mut subnet, ballots) = subnet((MAX_NULL_UIDS, 1), Params::default());
    subnet.neurons[0].alpha_stake = 1 << 54;
    let (mechanisms, budgets) = ([ballots], Budgets::halves(EMISSION));
    let fast = || null::epochs(black_box(&subnet), &mechanisms, None, BLOCK, budgets);
    let naive = || null::oracle::epoch(black_box(&subnet), &mechanisms[0], BLOCK, budgets);
    assert_eq!(fast().total.emission, naive().emission);
    let ratio = |ratio: f64| format!("{:.0} times as fast as the naive epoch", ratio.recip());
    measure::row("epoch of 2,500 neurons, Null consensus", fast, naive, ratio);
}

fn main() {
    let formulas = [
        ("relative bonds", Params::default()),
        ("absolute bonds", Params { yuma3: true, ..Params::default() }),
        // Without a bonds penalty, weights are not clipped to the consensus. So nearly every pair of validator and
        // miner has a different input to the sigmoid, and needs its own exponential.
        ("liquid alpha", Params { yuma3: true, liquid_alpha: true, bonds_penalty: 0, ..Params::default() }),
    ];
    for (formula, params) in &formulas {
        let full = subnet(FULL, params.clone());
        let (mut fast, mut naive) = (full.1.clone(), full.1.clone());
        let output = epoch(&full.0, &mut fast, BLOCK, EMISSION);
        assert_eq!((output, fast), (oracle::epoch(&full.0, &mut naive, BLOCK, EMISSION), naive));
        let (fast, naive) = (repeated(epoch, &full), repeated(oracle::epoch, &full));
        let ratio = |ratio: f64| format!("{:.0} times as fast as the naive epoch", ratio.recip());
        measure::row(&format!("epoch of 256 neurons, {formula}"), fast, naive, ratio);
    }
    null_row();
}
