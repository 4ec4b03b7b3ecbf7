//! The two versions of Yuma consensus: the fast one that nodes run, and the reference.

use crate::{Fallible, Skipped};
use std::collections::BTreeSet;
use taonet_subnets::{
    fixed::{I32F32, I64F64},
    yuma::{
        Ballot, Output, Params, Row, Rows, Subnet, Trace, consensus::consensus, epoch_after, exp::exp,
        liquid::LiquidAlpha, matrix, oracle, stake,
    },
};

/// The most neurons for which the reference runs. Each of its matrices then takes 8 MiB. Under Yuma consensus, the
/// chain allows 256.
const MAX_REFERENCE_NEURONS: usize = 1_024;

/// The arguments are those of [`epoch_after`].
type Epoch = fn(&[u16], &Subnet, &mut [Ballot], u64, u64, &mut dyn Trace) -> Output;

/// The rules that exist in both versions.
pub(super) struct Version {
    pub(super) is_reference: bool,
    pub(super) epoch: Epoch,
    pub(super) exp: fn(I32F32) -> I32F32,
    pub(super) to_u16: fn(I32F32) -> u16,
    pub(super) normalized: fn(Vec<I32F32>) -> Vec<I32F32>,
    pub(super) median: fn(scores: &[I32F32], stakes: Vec<I32F32>, kappa: I32F32) -> I32F32,
    pub(super) liquid_rate: fn(&Params, consensus: I32F32, weight: I32F32, bond: I32F32) -> I32F32,
    pub(super) total_stake: fn(alpha: u64, tao: u64, tao_weight: u64) -> I64F64,
    pub(super) stake_shares: fn(&[I64F64]) -> Vec<I32F32>,
}

pub(super) const FAST: Version = Version {
    is_reference: false,
    epoch: epoch_after,
    exp,
    to_u16: matrix::proportion_to_u16,
    normalized: |mut values| {
        matrix::normalize(&mut values);
        values
    },
    median: |scores, stakes, kappa| {
        let mut column = Rows::default();
        // The fast version computes the medians of all columns of a matrix, so give it a matrix with one column.
        for &score in scores {
            column.push([(0, score)]);
        }
        consensus(&column, &stakes, 1, kappa)[0]
    },
    liquid_rate: |params, consensus, weight, bond| {
        LiquidAlpha::new(params).rate(LiquidAlpha::distance(consensus, weight, bond))
    },
    total_stake: stake::total,
    stake_shares: stake::shares,
};

pub(super) const REFERENCE: Version = Version {
    is_reference: true,
    epoch: |previous, subnet, ballots, block, emission, trace| {
        oracle::epoch_in_steps(previous, subnet, ballots, block, emission, None, trace)
    },
    exp: oracle::exp,
    to_u16: oracle::to_u16,
    normalized: |values| oracle::normalized(&values.into()).to_vec(),
    median: |scores, stakes, kappa| oracle::median(scores.into(), &stakes.into(), kappa),
    liquid_rate: oracle::liquid_rate,
    total_stake: oracle::total_stake,
    stake_shares: |totals| oracle::stake_shares(&totals.to_vec().into()).to_vec(),
};

impl Version {
    /// Fails with [`Skipped`] if this version cannot run an epoch with these ballots, one for each neuron.
    pub(super) fn accept(&self, ballots: &[Ballot]) -> Fallible {
        if !self.is_reference {
            return Ok(());
        }

        if ballots.len() > MAX_REFERENCE_NEURONS {
            return Err(Skipped(format!("it has more than {MAX_REFERENCE_NEURONS} neurons")).into());
        }

        let has_duplicate_uid =
            |row: &Row| BTreeSet::from_iter(row.iter().map(|&(uid, _)| uid)).len() < row.len();
        if ballots.iter().any(|ballot| has_duplicate_uid(&ballot.weights) || has_duplicate_uid(&ballot.bonds))
        {
            return Err(Skipped("a row has a duplicate UID, which a matrix cannot store".into()).into());
        }

        Ok(())
    }
}
