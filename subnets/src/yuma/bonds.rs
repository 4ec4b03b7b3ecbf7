//! Bonds and dividends (yuma.md section 7).
//!
//! A validator's bond to a miner is a moving average of its weight for the miner. A validator that recognizes a good
//! miner early therefore earns more than one that copies the weight later.

use super::liquid::{LiquidAlpha, LiquidAverage};
use super::matrix::{Divisor, SparseRow, normalize, product, proportion_from_u16, proportion_to_u16};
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
        let old_sums = Divisor::all(&old.column_sums());
        if trace.is_enabled() {
            trace.rows(Step::BondsPrevRaw, &old.rows(|_| ()).to_integers());
            trace.rows(Step::BondsPrev, &old.rows(|row| row.divide(&old_sums)));
        }

        let stake = &self.voters.active_stake;
        let sums = update_rows(&mut bonds, |i, row| row.update(|_, weight| product(weight, stake[i])));
        trace.rows(Step::BondsDelta, &bonds);
        bonds.0.iter_mut().for_each(|row| row.divide(&sums));
        trace.rows(Step::BondsDeltaNorm, &bonds);

        let mut held = SparseRow::default();
        let sums = update_rows(&mut bonds, |i, row| {
            old.load(i, &mut held);
            held.divide(&old_sums);
            average(row, &mut held, rate);
        });
        let mut maxima = vec![I32F32::ZERO; sums.len()];
        let mut dividends =
            self.normalize_and_value(&mut bonds, &sums, |j, bond| maxima[j] = maxima[j].max(bond));
        trace.rows(Step::BondsEmaNorm, &bonds);
        normalize(&mut dividends);
        let maxima = Divisor::all(&maxima);
        (self.to_store(&bonds, |j, bond| maxima[j].divide(bond)), dividends)
    }

    /// The second formula (7.3): bonds follow the weights, and only the dividends depend on the stake.
    fn absolute(&self, mut bonds: Rows, old: &OldBonds<'_>, rate: I32F32, trace: &mut impl Trace) -> Bonds {
        let params = &self.subnet.params;
        let to_proportions =
            |row: &mut SparseRow| row.update(|_, bond| proportion_from_u16(bond.to_bits() as u16));
        if trace.is_enabled() {
            trace.rows(Step::BondsPrev, &old.rows(to_proportions));
        }

        let is_liquid = params.liquid_alpha && self.consensus.iter().any(|&weight| weight != I32F32::ZERO);
        let mut liquid = is_liquid.then(|| LiquidAverage::new(LiquidAlpha::new(params), self.consensus));
        let (mut held, mut rates) = (SparseRow::default(), Rows::default());
        let sums = update_rows(&mut bonds, |i, row| {
            old.load(i, &mut held);
            to_proportions(&mut held);
            let Some(liquid) = &mut liquid else { return average(row, &mut held, rate) };
            let used = liquid.average(row, &held);
            rates.0.extend(trace.is_enabled().then(|| used.clone()));
        });
        if is_liquid {
            trace.rows(Step::Alphas, &rates);
        }
        trace.rows(Step::BondsEma, &bonds);
        let rows = self.to_store(&bonds, |_, bond| bond);

        let mut dividends = self.normalize_and_value(&mut bonds, &sums, |_, _| ());
        trace.rows(Step::BondsEmaNorm, &bonds);
        trace.vector(Step::BondsTimesIncentive, &dividends);
        for (dividend, &stake) in dividends.iter_mut().zip(&self.voters.active_stake) {
            *dividend = dividend.mul(stake);
        }
        normalize(&mut dividends);
        (rows, dividends)
    }

    /// Divides every bond by the sum of its column, and passes it to `visit`. Returns the value of each row: its bonds
    /// times the incentives of their miners.
    fn normalize_and_value(
        &self,
        bonds: &mut Rows,
        sums: &[Divisor],
        mut visit: impl FnMut(usize, I32F32),
    ) -> Vec<I32F32> {
        let value_of = |row: &mut SparseRow| {
            let mut value = I32F32::ZERO;
            row.update(|j, bond| {
                let share = sums[j].divide(bond);
                visit(j, share);
                value = value.add(product(share, self.incentive[j]));
                share
            });
            value
        };
        bonds.0.iter_mut().map(value_of).collect()
    }

    /// The scaled rows of validators with a new permit; all others are empty. A tiny bond may be stored as 0.
    fn to_store(&self, bonds: &Rows, scale: impl Fn(usize, I32F32) -> I32F32) -> Vec<Row> {
        let entry = |(j, bond)| (j as u16, proportion_to_u16(scale(j, bond)));
        let rows = bonds.0.iter().zip(&self.voters.new_permit);
        rows.map(|(row, &permit)| if permit { row.pairs().map(entry).collect() } else { Row::new() })
            .collect()
    }
}

/// The stored bonds, except those to neurons that registered since the last epoch (7.1). The rows of all UIDs count,
/// also of those without a permit. They are read one at a time, so that they need no second matrix.
pub(super) struct OldBonds<'a> {
    ballots: &'a [&'a Ballot],
    /// By UID: whether bonds to it count.
    counts: Vec<bool>,
}

impl<'a> OldBonds<'a> {
    pub(super) fn new(subnet: &Subnet, ballots: &'a [&'a Ballot], block: u64) -> Self {
        let since = match subnet.last_step_block {
            0 => block.saturating_sub(u64::from(subnet.params.tempo)),
            last => last.saturating_add(1),
        };
        Self { ballots, counts: subnet.neurons.iter().map(|neuron| neuron.registered_at < since).collect() }
    }

    fn load(&self, i: usize, row: &mut SparseRow) {
        row.load(&self.ballots[i].bonds, |j| self.counts.get(j) == Some(&true));
    }

    /// The raw sum of each column.
    fn column_sums(&self) -> Vec<I32F32> {
        let mut sums = vec![0; self.counts.len()];
        self.ballots.iter().flat_map(|ballot| &ballot.bonds).for_each(|&(uid, bond)| {
            if let Some(sum) = sums.get_mut(usize::from(uid)) {
                *sum += i64::from(bond);
            }
        });
        sums.into_iter().map(I32F32::from_bits).collect()
    }

    /// The whole matrix, for a trace.
    fn rows(&self, scale: impl Fn(&mut SparseRow)) -> Rows {
        let mut rows = vec![SparseRow::default(); self.ballots.len()];
        for (i, row) in rows.iter_mut().enumerate() {
            self.load(i, row);
            scale(row);
        }
        Rows(rows)
    }
}

/// Changes every row of a square matrix, and returns the new sum of each column.
fn update_rows(rows: &mut Rows, mut change: impl FnMut(usize, &mut SparseRow)) -> Vec<Divisor> {
    let mut sums = vec![I32F32::ZERO; rows.len()];
    for (i, row) in rows.0.iter_mut().enumerate() {
        change(i, row);
        row.add_to(&mut sums);
    }
    Divisor::all(&sums)
}

/// Turns `new` into `rate * new + (1 - rate) * old`, in ascending order and without zeros.
fn average(new: &mut SparseRow, old: &mut SparseRow, rate: I32F32) {
    let keep = I32F32::ONE.sub(rate);
    if rate >= I32F32::ZERO && new.uids == old.uids {
        // The usual case: weights for the same neurons as in the last epoch.
        for (new, &old) in new.values.iter_mut().zip(&old.values) {
            *new = product(rate, *new).add(product(keep, old));
        }
        new.sort();
    } else {
        new.update(|_, value| rate.mul(value));
        old.update(|_, value| keep.mul(value));
        new.add(old);
    }
    new.drop_zeros();
}
