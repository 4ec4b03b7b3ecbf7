//! The view `yuma`: three validators rate three miners. The last validator and the last miner are a cabal.
//!
//! The subnet has the bonds and the owner's cut of a new subnet, and no stake on root.
//! Dividends are not staked again, so the stakes stay as they were set.
//! The reference version of Yuma consensus computes the epochs.
//!
//! `playground.rs` calls `answer` for `GET /api/yuma`. Each `inputs.number(name, default, range)` reads a value from
//! the URL, and also gives the page the limits of that slider. `testnet/page/playground/views.js` reads the answer by
//! its keys. `Setup::epochs` is the simulation; everything else runs it with different stakes.

use super::inputs::Inputs;
use serde::Serialize;
use serde_json::{Value, json};
use std::array::from_fn;
use taonet_api::ApiError;
use taonet_chain::params::NetworkParams;
use taonet_explain::whole;
use taonet_subnets::{
    amount::Alpha,
    emission::{Accrual, accrue},
    fixed::{I32F32, U96F32},
    yuma::{Ballot, Neuron, Params, Rows, Step, Subnet, Trace, oracle, submission::max_upscale},
};

const VALIDATORS: [&str; 3] = ["ann", "ben", "eve"];
const MINERS: [&str; 3] = ["good", "fair", "pal"];

// Indexes into `VALIDATORS` and `MINERS`. Eve and her pal are the cabal.
const BEN: usize = 1;
const EVE: usize = 2;
const GOOD: usize = 0;
const PAL: usize = 2;

/// The UID of the first miner.
const FIRST_MINER: usize = VALIDATORS.len();

const EPOCHS: u64 = 30;
/// The emission of each epoch. With 100, every reward is also a percentage.
const EMISSION: Alpha = Alpha::whole(100);
/// The highest stake of a validator, in whole alpha.
const MAX_STAKE: u64 = 20_000;
/// The distance between two stakes that are tried for eve.
const SWEEP_STEP: u64 = 500;

/// What the sliders have set. `weights` has a row for each validator.
#[derive(Clone, Copy)]
struct Setup {
    stakes: [u64; 3],
    weights: [[u16; 3]; 3],
    kappa: u16,
    /// For this many epochs, ben gives the good miner no weight.
    late: u64,
}

/// The steps of one epoch, as the page draws them. Matrices have a row for each validator and a column for each miner.
#[derive(Default, Serialize)]
struct Epoch {
    stake: [f64; 3],
    weights: [[f64; 3]; 3],
    consensus: [f64; 3],
    clipped: [[f64; 3]; 3],
    bonds: [[f64; 3]; 3],
    vtrust: [f64; 3],
    dividends: [f64; 3],
    incentive: [f64; 3],
}

/// If eve has this stake: the cabal's share of all stake, and its share of the last epoch's rewards.
#[derive(Serialize)]
struct Cabal {
    eve: u64,
    stake: f64,
    pay: f64,
    /// Whether neither the cabal nor the honest validators have kappa of the stake.
    needs_both_sides: bool,
    /// Whether the cabal gets more than half of the rewards, and its miner is paid. If no miner is paid, the rewards
    /// merely follow the stake.
    wins: bool,
}

pub(super) fn answer(inputs: &mut Inputs<'_>) -> Result<Value, ApiError> {
    let mut setup = Setup {
        stakes: [5_000, 3_000, 2_000],
        weights: [[60, 40, 0], [70, 30, 0], [0, 0, 100]],
        kappa: (inputs.number::<u32>("kappa", 50, 0..=100)? * u32::from(u16::MAX) / 100) as u16,
        late: inputs.number("late", 0, 0..=EPOCHS - 1)?,
    };
    for ((validator, stake), weights) in VALIDATORS.iter().zip(&mut setup.stakes).zip(&mut setup.weights) {
        *stake = inputs.number(validator, *stake, 0..=MAX_STAKE)?;
        for (miner, weight) in MINERS.iter().zip(weights) {
            *weight = inputs.number(&format!("{validator}.{miner}"), *weight, 0..=100)?;
        }
    }

    // The sweep shows the cabal's rewards for a range of eve's stakes.
    let mut sweep = Vec::from_iter((0..=MAX_STAKE / SWEEP_STEP).map(|step| setup.cabal(step * SWEEP_STEP)));

    // The smallest stake that wins lies within one step below the first winning point. A binary search finds it.
    let wins_at = sweep.iter().find(|cabal| cabal.wins).map(|first| {
        let below = Vec::from_iter(first.eve.saturating_sub(SWEEP_STEP)..=first.eve);
        below[0] + below.partition_point(|eve| !setup.cabal(*eve).wins) as u64
    });

    // Points on both sides of that stake let the plot show the jump.
    if let Some(stake) = wins_at {
        for eve in stake.saturating_sub(1)..=MAX_STAKE.min(stake + 1) {
            sweep.push(setup.cabal(eve));
        }
    }
    sweep.sort_by_key(|cabal| cabal.eve);
    sweep.dedup_by_key(|cabal| cabal.eve);

    let cabal = setup.cabal(setup.stakes[EVE]);
    Ok(json!({
        "epochs": setup.epochs(), "owner": whole(split().0), "cabal": cabal, "sweep": sweep,
        "wins_at": wins_at,
    }))
}

/// What an epoch pays to the subnet's owner, and what is left for miners and validators.
fn split() -> (u64, u64) {
    let cut = NetworkParams::default().subnet_owner_cut;
    let Accrual { owner, server, validator, .. } = accrue(EMISSION, Some(cut), U96F32::ZERO, false);
    (owner.units(), server.units() + validator.units())
}

impl Setup {
    /// Runs all epochs on a new subnet.
    fn epochs(&self) -> Vec<Epoch> {
        let neuron = |stake: u64| Neuron {
            alpha_stake: Alpha::whole(stake).units(),
            validator_permit: stake > 0,
            ..Neuron::default()
        };
        let mut subnet = Subnet {
            params: Params { kappa: self.kappa, yuma3: true, commit_reveal: false, ..Params::default() },
            neurons: self.stakes.into_iter().chain([0; MINERS.len()]).map(neuron).collect(),
            ..Subnet::default()
        };
        let mut ballots: [Ballot; 3] = Default::default();

        let mut epochs = Vec::new();
        for number in 1..=EPOCHS {
            let block = number * u64::from(subnet.params.tempo);
            let mut weights = self.weights;
            if number <= self.late {
                weights[BEN][GOOD] = 0;
            }

            // Each validator sets its weights in the block before the epoch.
            for (ballot, row) in ballots.iter_mut().zip(weights) {
                ballot.last_update = block - 1;
                ballot.weights = (FIRST_MINER as u16..).zip(max_upscale(&row)).collect();
            }

            let mut epoch = Epoch::default();
            // This call also fills in `epoch` through `Trace` (below). `ballots` carries the bonds on to the next
            // epoch.
            let output =
                oracle::epoch_in_steps(&[], &subnet, &mut ballots, block, split().1, None, &mut epoch);
            subnet.last_step_block = block;

            epoch.dividends = from_fn(|validator| whole(output.validator_emission[validator]));
            epoch.incentive = from_fn(|miner| whole(output.server_emission[FIRST_MINER + miner]));
            epochs.push(epoch);
        }
        epochs
    }

    /// How the cabal does if eve has this stake instead.
    fn cabal(mut self, eve: u64) -> Cabal {
        self.stakes[EVE] = eve;
        let last = self.epochs().pop().unwrap_or_default();
        let pay = (last.dividends[EVE] + last.incentive[PAL]) / whole(split().1);
        let stake = last.stake[EVE];
        let kappa = f64::from(self.kappa) / f64::from(u16::MAX);

        let needs_both_sides = stake.max(1.0 - stake) < kappa;
        let wins = pay > 0.5 && last.incentive[PAL] > 0.0;
        Cabal { eve, stake, pay, needs_both_sides, wins }
    }
}

// Yuma reports each of its steps here, and the epoch keeps those that the page draws.
impl Trace for Epoch {
    fn vector(&mut self, step: Step, values: &[I32F32]) {
        let (vector, first) = match step {
            Step::ActiveStake => (&mut self.stake, 0),
            Step::ValidatorTrust => (&mut self.vtrust, 0),
            Step::Consensus => (&mut self.consensus, FIRST_MINER),
            _ => return,
        };
        *vector = from_fn(|index| decimal(values[first + index]));
    }

    fn rows(&mut self, step: Step, rows: &Rows) {
        let matrix = match step {
            Step::WeightsNorm => &mut self.weights,
            Step::WeightsClipped => &mut self.clipped,
            Step::BondsEma => &mut self.bonds,
            _ => return,
        };
        for (validator, row) in matrix.iter_mut().enumerate() {
            for (uid, value) in rows.pairs(validator).filter(|(uid, _)| *uid >= FIRST_MINER) {
                row[uid - FIRST_MINER] = decimal(value);
            }
        }
    }
}

fn decimal(value: I32F32) -> f64 {
    value.to_bits() as f64 / I32F32::ONE.to_bits() as f64
}
