//! Bonds and dividends (yuma.md section 7).
//!
//! A validator's bond to a miner is a moving average of its weight for the miner. A validator that recognizes a good
//! miner early therefore earns more than one that copies the weight later.
//!
//! The epoch calls `Bonds::add` for each *part*, which is a range of columns, in ascending order, and then `finish`. A
//! matrix has a row for each validator and a column for each miner of the part, counted from 0. One matrix is changed
//! in place: it starts as the weights, becomes the new bonds, and is then normalized. `StoredBonds::replace` overwrites
//! the part's old bonds with whatever the matrix holds at that moment. So relative bonds are stored after `value`, and
//! absolute bonds before it.
//!
//! From `matrix.rs`: `scale_columns` divides each entry by its column's sum (with `plus`) or maximum (with `max`).
//! `raw` reads a stored u16 without scaling it, which is enough before a normalization. `product` is exact only for
//! values from 0 to 1. The results must equal those of the plain version in `oracle.rs` bit for bit.

use super::liquid::LiquidAlpha;
use super::masks::{Part, StoredBonds};
use super::matrix::{
    Divisor, Entries, SparseRow, map, normalize, plus, product, proportion_from_u16, raw, zip,
};
use super::{Params, Row, Rows, Step, Trace};
use crate::fixed::{I32F32, I64F64};

/// Computes the new bonds and the dividends, one range of columns at a time.
pub(super) struct Bonds<'a> {
    params: &'a Params,
    /// The active stake of each validator.
    stakes: &'a [I32F32],
    /// The consensus weight of each miner that liquid alpha uses.
    consensus: &'a [I32F32],
    /// The incentive of each miner.
    incentive: &'a [I32F32],
    /// The rate of the moving average: 1 minus the fraction of the old bond that is kept.
    rate: I32F32,
    /// The sigmoid that gives each bond its own rate, if liquid alpha applies.
    liquid: Option<LiquidAlpha>,
    /// The old and the new bonds. A bond that is too small for a u16 is stored as an explicit 0.
    stored: StoredBonds,
    /// By validator: the value of its bonds. This is the sum of `share * incentive` over all miners, where `share` is
    /// the validator's fraction of all bonds to that miner.
    values: Vec<I32F32>,
}

impl<'a> Bonds<'a> {
    pub(super) fn new(
        params: &'a Params,
        stored: StoredBonds,
        stakes: &'a [I32F32],
        consensus: &'a [I32F32],
        incentive: &'a [I32F32],
    ) -> Self {
        // The parameter is the kept fraction, in millionths.
        let rate = I32F32::ONE.sub(I64F64::from_ratio(params.bonds_moving_average, 1_000_000).convert());
        let is_liquid = params.liquid_alpha && consensus.iter().any(|&weight| weight != I32F32::ZERO);
        let liquid = is_liquid.then(|| LiquidAlpha::new(params));

        let values = vec![I32F32::ZERO; stakes.len()];
        Self { params, stakes, consensus, incentive, rate, liquid, stored, values }
    }

    /// Computes the new bonds in the columns of `part`, from the `weights` in these columns.
    pub(super) fn add(&mut self, weights: &mut Rows, part: &Part, trace: &mut dyn Trace) {
        trace.scalar(Step::BondsAlpha, self.rate);
        if self.params.yuma3 {
            self.absolute(weights, part, trace);
        } else {
            self.relative(weights, part, trace);
        }
    }

    /// Returns the bonds to store and each validator's share of the dividends.
    pub(super) fn finish(self, trace: &mut dyn Trace) -> (impl Iterator<Item = Row> + use<>, Vec<I32F32>) {
        let mut dividends = self.values;

        // Absolute bonds do not include the stake, so it is applied here.
        if self.params.yuma3 {
            trace.vector(Step::BondsTimesIncentive, &dividends);
            zip(&mut dividends, self.stakes, |value, &stake| *value = value.mul(stake));
        }

        normalize(&mut dividends);
        (self.stored.into_rows(), dividends)
    }

    /// Relative bonds, as in the original Yuma. The bonds to a miner sum to 1, and each bond follows the validator's
    /// `weight * stake`. For storage, the bonds to a miner are scaled so that the largest is 1. `bonds` has the weights
    /// at first, and is changed in place.
    fn relative(&mut self, bonds: &mut Rows, part: &Part, trace: &mut dyn Trace) {
        let old = &self.stored.old(part);
        let columns = part.columns.len();
        if trace.is_enabled() {
            trace.rows(Step::BondsPrevRaw, &matrix(old, I32F32::from_int));
            let mut previous = matrix(old, raw);
            previous.scale_columns(columns, plus);
            trace.rows(Step::BondsPrev, &previous);
        }

        // This epoch's bonds: `weight * stake`, scaled so that each miner's column sums to 1.
        for (row, &stake) in bonds.0.iter_mut().zip(self.stakes) {
            map(&mut row.values, move |weight| product(weight, stake));
        }
        trace.rows(Step::BondsDelta, bonds);
        bonds.scale_columns(columns, plus);
        trace.rows(Step::BondsDeltaNorm, bonds);

        // Average them with the old bonds, which are scaled in the same way.
        let old_sums = column_sums(old, columns);
        average(bonds, old, self.rate, |row, stored| {
            row.look_up(stored, raw);
            row.divide(&old_sums);
        });

        self.value(bonds, part, trace);
        bonds.scale_columns(columns, I32F32::max);
        self.stored.replace(part, bonds);
    }

    /// Absolute bonds, as in Yuma 3: bonds follow the weights, and only the dividends depend on the stake.
    fn absolute(&mut self, bonds: &mut Rows, part: &Part, trace: &mut dyn Trace) {
        let old = &self.stored.old(part);
        if trace.is_enabled() {
            trace.rows(Step::BondsPrev, &matrix(old, proportion_from_u16));
        }

        // With liquid alpha, each bond moves at its own rate.
        if let Some(liquid) = &self.liquid {
            let rates = liquid.average(bonds, old, &self.consensus[part.columns.clone()], trace.is_enabled());
            trace.rows(Step::Alphas, &rates);
        } else {
            average(bonds, old, self.rate, |row, stored| row.look_up(stored, proportion_from_u16));
        }

        trace.rows(Step::BondsEma, bonds);
        self.stored.replace(part, bonds);
        self.value(bonds, part, trace);
    }

    /// Divides each bond by the sum of its column. Then adds each bond, times its miner's incentive, to `self.values`.
    fn value(&mut self, bonds: &mut Rows, part: &Part, trace: &mut dyn Trace) {
        if self.rate >= I32F32::ZERO {
            bonds.scale_columns(part.columns.len(), plus);
        } else {
            // With a negative rate, a bond can exceed 1.
            let sums = bonds.fold_columns(part.columns.len(), I32F32::add);
            bonds.0.iter_mut().for_each(|row| row.update(&sums, |bond, &sum| bond.div(sum)));
        }
        trace.rows(Step::BondsEmaNorm, bonds);
        bonds.add_row_sums(&mut self.values, &self.incentive[part.columns.clone()], product);
    }
}

/// Turns `new` into `rate * new + (1 - rate) * old`. The resulting rows are sorted by UID and have no zeros. `load`
/// must overwrite the values of a row with the old bonds, converted to proportions.
fn average(new: &mut Rows, old: &[Entries<'_>], rate: I32F32, load: impl Fn(&mut SparseRow, Entries<'_>)) {
    let keep = I32F32::ONE.sub(rate);
    let mut values = Vec::new();
    for (row, &stored) in new.0.iter_mut().zip(old) {
        // Give the row a position for each old bond, move the new values aside, and load the old ones in their
        // place.
        row.include(stored);
        row.take_values(&mut values);
        load(row, stored);

        // `plus` and `product` are fast versions for proportions. A negative rate, which comes from a
        // `bonds_moving_average` above 1,000,000, needs the general arithmetic.
        if rate >= I32F32::ZERO {
            zip(&mut row.values, &values, move |old, &new| {
                *old = plus(product(rate, new), product(keep, *old));
            });
        } else {
            zip(&mut row.values, &values, move |old, &new| *old = rate.mul(new).add(keep.mul(*old)));
        }
        row.retain(|bond| bond > I32F32::ZERO);
    }
}

/// The raw sum of each column.
fn column_sums(old: &[Entries<'_>], columns: usize) -> Vec<Divisor> {
    let mut sums = vec![I32F32::ZERO; columns];
    for row in old {
        for (uid, bond) in row.iter() {
            let sum = &mut sums[usize::from(uid)];
            *sum = plus(*sum, raw(bond));
        }
    }
    sums.into_iter().map(Divisor::new).collect()
}

/// The old bonds as a matrix, for a trace.
fn matrix(old: &[Entries<'_>], scale: fn(u16) -> I32F32) -> Rows {
    Rows(old.iter().map(|&row| SparseRow::new(row, scale)).collect())
}
