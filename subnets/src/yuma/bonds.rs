//! Bonds and dividends (yuma.md section 7).
//!
//! A validator's bond to a miner is a moving average of its weight for the miner. A validator that recognizes a good
//! miner early therefore earns more than one that copies the weight later.

use std::borrow::Cow;

use super::consensus::Registrations;
use super::liquid::{LiquidAlpha, LiquidAverage};
use super::matrix::{Divisor, SparseRow, normalize, plus, product, proportion_from_u16, proportion_to_u16};
use super::stake::Voters;
use super::{Ballot, Row, Rows, Step, Subnet, Trace};
use crate::fixed::{I32F32, I64F64};

/// The rows to store, and D, each validator's share of the dividends.
type Bonds = (Vec<Row>, Vec<I32F32>);

/// The input of both formulas, except for weights and old bonds.
pub(super) struct BondRule<'a> {
    pub(super) subnet: &'a Subnet,
    pub(super) voters: &'a Voters,
    /// C
    pub(super) consensus: &'a [I32F32],
    /// I
    pub(super) incentive: &'a [I32F32],
}

impl BondRule<'_> {
    /// Applies the subnet's formula to the weights V and the `old` bonds. The new bonds overwrite V.
    pub(super) fn apply(&self, weights: Rows, old: &OldBonds<'_>, trace: &mut impl Trace) -> Bonds {
        // 1 minus the part that is kept, in millionths (7.1).
        let keep = I64F64::from_ratio(self.subnet.params.bonds_moving_average, 1_000_000);
        let rate = I32F32::ONE.sub(keep.convert());
        trace.scalar(Step::BondsAlpha, rate);
        if self.subnet.params.yuma3 {
            self.absolute(weights, old, rate, trace)
        } else {
            self.relative(weights, old, rate, trace)
        }
    }

    /// The first formula (7.2): per miner, bonds are shares among validators, weighted by stake. The largest one is
    /// stored as 1.
    fn relative(&self, mut bonds: Rows, old: &OldBonds<'_>, rate: I32F32, trace: &mut impl Trace) -> Bonds {
        // With slices of the same length, the loops check each index only once.
        let n = bonds.len();
        let old_sums = &Divisor::all(old.column_sums())[..n];
        let previous = move |j: usize, bond: u16| old_sums[j].share(I32F32::from_bits(bond.into()));

        let mut sums = vec![I32F32::ZERO; n];
        for (row, &stake) in bonds.0.iter_mut().zip(&self.voters.active_stake) {
            row.update(|j, weight| {
                let delta = product(weight, stake);
                sums[j] = plus(sums[j], delta);
                delta
            });
        }
        let sums = &Divisor::all(sums)[..n];
        if trace.is_enabled() {
            trace.rows(Step::BondsPrevRaw, &old.matrix(|_, bond| I32F32::from_int(bond)));
            trace.rows(Step::BondsPrev, &old.matrix(previous));
            trace.rows(Step::BondsDelta, &bonds);
            trace.rows(Step::BondsDeltaNorm, &bonds.map(|j, delta| sums[j].share(delta)));
        }

        let columns = &mut vec![Column::default(); n][..];
        for (row, held) in bonds.0.iter_mut().zip(&old.0) {
            average((row, |j, delta| sums[j].share(delta)), (held, previous), rate, |j, bond| {
                columns[j].include(bond);
            });
        }
        let sums = &Divisor::all(columns.iter().map(|column| column.sum))[..n];
        // Division keeps the order, so the largest share is the share of the largest bond.
        let maxima = &Divisor::all(columns.iter().zip(sums).map(|(column, sum)| sum.divide(column.max)))[..n];
        let (rows, mut dividends) =
            self.store_and_value(bonds, sums, |j, _, share| maxima[j].share(share), trace);
        normalize(&mut dividends);
        (rows, dividends)
    }

    /// The second formula (7.3): bonds follow the weights, and only the dividends depend on the stake.
    fn absolute(&self, mut bonds: Rows, old: &OldBonds<'_>, rate: I32F32, trace: &mut impl Trace) -> Bonds {
        let params = &self.subnet.params;
        let previous = |_, bond| proportion_from_u16(bond);
        if trace.is_enabled() {
            trace.rows(Step::BondsPrev, &old.matrix(previous));
        }

        let is_liquid = params.liquid_alpha && self.consensus.iter().any(|&weight| weight != I32F32::ZERO);
        let mut liquid = is_liquid.then(|| LiquidAverage::new(LiquidAlpha::new(params), self.consensus));
        let (mut sums, mut rates) = (vec![I32F32::ZERO; bonds.len()], Rows::default());
        for (row, held) in bonds.0.iter_mut().zip(&old.0) {
            let mut count = |j: usize, bond| sums[j] = sums[j].add(bond);
            if let Some(liquid) = &mut liquid {
                let uids = trace.is_enabled().then(|| row.uids.clone());
                let values = liquid.average(row, held);
                rates.0.extend(uids.map(|uids| SparseRow { uids, values }));
                row.pairs().for_each(|(j, bond)| count(j, bond));
            } else {
                average((row, |_, weight| weight), (held, previous), rate, count);
            }
        }
        if is_liquid {
            trace.rows(Step::Alphas, &rates);
        }
        trace.rows(Step::BondsEma, &bonds);

        let (rows, mut dividends) =
            self.store_and_value(bonds, &Divisor::all(sums), |_, bond, _| bond, trace);
        trace.vector(Step::BondsTimesIncentive, &dividends);
        for (dividend, &stake) in dividends.iter_mut().zip(&self.voters.active_stake) {
            *dividend = dividend.mul(stake);
        }
        normalize(&mut dividends);
        (rows, dividends)
    }

    /// Returns the rows to store, and the value of each row: its shares of the columns times their incentives.
    ///
    /// `stored` gets a column, a bond and its share, and returns the proportion to store; a tiny one becomes 0. Only
    /// validators with a new permit keep their rows.
    fn store_and_value(
        &self,
        bonds: Rows,
        sums: &[Divisor],
        stored: impl Fn(usize, I32F32, I32F32) -> I32F32,
        trace: &mut impl Trace,
    ) -> Bonds {
        if trace.is_enabled() {
            trace.rows(Step::BondsEmaNorm, &bonds.map(|j, bond| sums[j].divide(bond)));
        }
        let incentive = &self.incentive[..sums.len()];
        let (mut rows, mut values) = (Vec::new(), Vec::new());
        for (row, &permit) in bonds.0.into_iter().zip(&self.voters.new_permit) {
            let (mut entries, mut value) = (vec![(0, 0); row.uids.len()], I32F32::ZERO);
            for (entry, (j, bond)) in entries.iter_mut().zip(row.pairs()) {
                let share = sums[j].divide(bond);
                value = plus(value, product(share, incentive[j]));
                *entry = (j as u16, proportion_to_u16(stored(j, bond, share)));
            }
            rows.push(if permit { entries } else { Row::new() });
            values.push(value);
        }
        (rows, values)
    }
}

/// The sum and the largest of the bonds to one miner.
#[derive(Clone, Default)]
struct Column {
    sum: I32F32,
    max: I32F32,
}

impl Column {
    #[inline]
    fn include(&mut self, bond: I32F32) {
        (self.sum, self.max) = (self.sum.add(bond), self.max.max(bond));
    }
}

/// The stored bonds, except those to neurons that registered since the last epoch (7.1). The rows of all UIDs count,
/// also of those without a permit.
pub(super) struct OldBonds<'a>(Vec<Cow<'a, [(u16, u16)]>>);

impl<'a> OldBonds<'a> {
    pub(super) fn new(subnet: &Subnet, ballots: &'a [&'a Ballot], block: u64) -> Self {
        let since = match subnet.last_step_block {
            0 => block.saturating_sub(u64::from(subnet.params.tempo)),
            last => last.saturating_add(1),
        };
        let registrations = Registrations::new(subnet);
        Self(ballots.iter().map(|ballot| registrations.before(since, &ballot.bonds, None)).collect())
    }

    /// The raw sum of each column.
    fn column_sums(&self) -> Vec<I32F32> {
        let mut sums = vec![I32F32::ZERO; self.0.len()];
        self.0.iter().flat_map(|row| row.iter()).for_each(|&(uid, bond)| {
            let sum = &mut sums[usize::from(uid)];
            *sum = plus(*sum, I32F32::from_bits(bond.into()));
        });
        sums
    }

    /// The whole matrix, for a trace.
    fn matrix(&self, scale: impl Fn(usize, u16) -> I32F32) -> Rows {
        Rows(self.0.iter().map(|row| SparseRow::new(row, &scale)).collect())
    }
}

/// Turns `new` into `rate * new + (1 - rate) * old`, in ascending order and without zeros. Each row comes with a
/// function that turns its entries into proportions. `count` gets each result.
fn average(
    (new, scale_new): (&mut SparseRow, impl Fn(usize, I32F32) -> I32F32),
    (old, scale_old): (&[(u16, u16)], impl Fn(usize, u16) -> I32F32),
    rate: I32F32,
    mut count: impl FnMut(usize, I32F32),
) {
    let keep = I32F32::ONE.sub(rate);
    if rate >= I32F32::ZERO && new.has_uids_of(old) {
        // The usual case: weights for the same neurons as in the last epoch.
        for (new, &(uid, old)) in new.values.iter_mut().zip(old) {
            let j = usize::from(uid);
            *new = plus(product(rate, scale_new(j, *new)), product(keep, scale_old(j, old)));
            count(j, *new);
        }
        new.sort();
        new.drop_zeros();
    } else {
        new.update(|j, value| rate.mul(scale_new(j, value)));
        new.add(&mut SparseRow::new(old, |j, value| keep.mul(scale_old(j, value))));
        new.drop_zeros();
        new.pairs().for_each(|(j, bond)| count(j, bond));
    }
}
