//! Share pools. A pool stores the total stake of a hotkey, and each staker owns a share of that total.
//!
//! Rules (staking.md section 2):
//! 1. A pool has a total value `V` and a denominator `D`. A coldkey with share `s` owns `floor(V * s / D)`.
//! 2. A dividend raises only `V`, so that everyone gains in proportion and no staker's entry changes.
//! 3. A deposit adds `amount * D / V` to the share and to the denominator. The first deposit sets both to the amount.
//! 4. A withdrawal subtracts `amount * D / V` from both. It does nothing if the share is worth less than the amount.
//! 5. Shares and denominators are decimal numbers with 21 digits ([`SafeFloat`]). Every step rounds down.
//! 6. The denominator changes first, and the share follows what it has really gained or lost. So the shares never add
//!    up to more than `D`. A withdrawal leaves no share that is worth nothing, and the last one closes the pool.
//!
//! [`SharePool::credit`] and [`SharePool::debit`] follow these rules. If `D > 0` but `V = 0`, a deposit gets no share,
//! so callers check [`SharePool::accepts`] first.
//!
//! Two safeguards keep rounding errors from creating alpha in a pool that has not always followed rule 6 (see
//! [`SharePool::deposit`]). If the shares of a nearly empty pool are worth slightly more than `V`, each dividend
//! multiplies the excess. The first safeguard caps the value of a share at `V`. The second safeguard tracks the precise
//! sum of all shares. If the excess grows beyond [`EXCESS_TOLERANCE`], that sum replaces the denominator.
//!
//! The ledger (`chain/src/ledger/stakes.rs`) stores one `SharePool` for each subnet and hotkey, and each staker's share
//! in a table of its own. So methods take a staker's current share and return the new one, which the caller must store.
//! Every change of a share must go through `replace`, which keeps the precise sum up to date. The borsh layouts and all
//! rounding here are part of consensus.

use std::fmt;

use borsh::{BorshDeserialize, BorshSerialize};
use ruint::aliases::U256;

use crate::amount::Alpha;

/// The amount by which the total value of all shares may exceed the pool's value. It is a millionth of an alpha, far
/// less than a fee.
pub const EXCESS_TOLERANCE: Alpha = Alpha::new(1_000);

/// What the stakers of a hotkey on a subnet own together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SharePool {
    /// The total value, `V`.
    pub value: Alpha,
    /// The sum of all shares, `D`, up to rounding. Zero means that there are no stakers.
    pub denominator: SafeFloat,
    /// The precise sum of all shares, against which the denominator is checked.
    shares: ShareSum,
}

impl SharePool {
    /// An empty pool in which rounding has left former stakers with shares. The argument is the sum of these leftover
    /// shares. In the first deposit, each unit of alpha buys as many shares as are left over.
    pub fn inflated(shares: u64) -> SharePool {
        SharePool { shares: ShareSum::of(SafeFloat::from_u64(shares)), ..SharePool::default() }
    }

    /// The pool with this value and denominator whose stakers hold `shares`.
    pub fn with_shares(value: Alpha, denominator: SafeFloat, shares: &[SafeFloat]) -> SharePool {
        let mut pool = SharePool { value, denominator, shares: ShareSum::default() };
        for share in shares {
            pool.shares.add(*share);
        }
        pool
    }

    /// The value of `share`; zero in an empty pool.
    pub fn value_of(&self, share: SafeFloat) -> Alpha {
        self.uncapped_value_of(share).min(self.value)
    }

    fn uncapped_value_of(&self, share: SafeFloat) -> Alpha {
        let value = SafeFloat::from_u64(self.value.units());
        Alpha::new(value.scaled(share, self.denominator).map_or(0, SafeFloat::to_u64))
    }

    /// The rounding tolerance of a pool with this number of `stakers`. The values of all stakers together may differ
    /// from the pool's value by this amount. The ledger's invariant check uses this; no payment depends on it.
    ///
    /// The tolerance has two parts. First, each staker's value is rounded down, which loses up to one unit per staker.
    /// Second, deposits and withdrawals round the denominator `D`, so `D` drifts away from the sum of the shares. Even
    /// for the largest `D`, the error of one rounding is at most 10^-4. The total drift is therefore assumed to stay
    /// below 1, which corresponds to a value of `V / D`.
    pub fn rounding(&self, stakers: usize) -> Alpha {
        let stakers = Alpha::new(u64::try_from(stakers).unwrap_or(u64::MAX));
        let one_share = self.uncapped_value_of(SafeFloat::from_u64(1)).saturating_add(Alpha::new(1));
        stakers.saturating_add(one_share)
    }

    /// The part of the pool's value that no staker owns, such as the remainders that [`SharePool::leave`] discards.
    pub fn unowned(&self) -> Alpha {
        self.value_of(self.denominator.minus(self.shares.to_float()).unwrap_or_default())
    }

    /// Raises the value of every share in proportion; saturates.
    pub fn distribute(&mut self, amount: Alpha) {
        self.value = self.value.saturating_add(amount);
        self.limit_excess();
    }

    /// Lowers the value of every share in proportion; saturates.
    pub fn slash(&mut self, amount: Alpha) {
        self.value = self.value.saturating_sub(amount);
    }

    /// Whether a deposit of `amount` would get a share above zero. Callers check this before they stake.
    pub fn accepts(&self, amount: Alpha) -> bool {
        self.denominator.is_zero() || !self.shares_for(amount).is_zero()
    }

    /// Whether no share in the pool is worth anything. The caller must then delete the shares, and
    /// [`close`](Self::close) it.
    pub const fn is_spent(&self) -> bool {
        self.value.is_zero() || self.denominator.is_zero()
    }

    /// Forgets all shares.
    pub fn close(&mut self) {
        *self = SharePool { value: self.value, ..SharePool::default() };
    }

    /// Adds `amount` to the pool and to one staker's share, and returns the new share.
    #[must_use = "the share must be stored"]
    pub fn credit(&mut self, share: SafeFloat, amount: Alpha) -> SafeFloat {
        let before = self.denominator;
        if before.is_zero() {
            return self.deposit(share, amount);
        }

        self.denominator = before.plus(self.shares_for(amount));
        self.value = self.value.saturating_add(amount);
        self.replace(share, share.plus(self.denominator.exactly_minus(before)))
    }

    /// Subtracts `amount` from the pool and from one staker's share, and returns the new share. Returns `None`, and
    /// changes nothing, if `amount` is zero or more than the share is worth.
    pub fn debit(&mut self, share: SafeFloat, amount: Alpha) -> Option<SafeFloat> {
        let worth = self.value_of(share);
        if amount.is_zero() || worth < amount {
            return None;
        }

        // The share loses what the denominator has lost, and the denominator no more than the share.
        let before = self.denominator;
        let after = before.minus(self.shares_for(amount)).unwrap_or(before);
        let lost = before.exactly_minus(after);
        let is_covered = lost.exactly_minus(share).is_zero();
        self.denominator = if is_covered { after } else { before.minus(share).unwrap_or_default() };
        self.value = self.value.saturating_sub(amount);
        let mut rest = share.minus(lost).filter(|_| is_covered).unwrap_or_default();

        // A remainder of less than a unit could grow with later dividends, so it goes to the other stakers.
        if amount == worth || self.value_of(rest).is_zero() {
            self.denominator = self.denominator.minus(rest).unwrap_or_default();
            rest = SafeFloat::ZERO;
        }
        Some(self.replace(share, rest))
    }

    /// Removes a whole share from the pool and from its denominator, and returns the value of that share. A swap of
    /// hotkeys does this, so that no remainder stays with the old hotkey.
    pub fn take_out(&mut self, share: SafeFloat) -> Alpha {
        let value = self.value_of(share);
        self.value = self.value.saturating_sub(value);
        self.denominator = self.denominator.minus(share).unwrap_or_default();
        self.replace(share, SafeFloat::ZERO);
        value
    }

    /// [`SharePool::credit`] under the runtimes 425 and 495, which lack rule 6. `credit` uses it for an empty pool.
    ///
    /// The denominator is larger than a single share but also has only 21 digits, so it is rounded more coarsely.
    /// Without rule 6, it can therefore drift away from the sum of the shares. After nearly all stake has left a large
    /// pool, the total value of the remaining shares can differ from `V` by a few units ([`SharePool::rounding`]).
    #[must_use = "the share must be stored"]
    pub fn deposit(&mut self, share: SafeFloat, amount: Alpha) -> SafeFloat {
        let is_empty = self.denominator.is_zero();
        let added = if is_empty { self.first_shares(amount) } else { self.shares_for(amount) };

        self.value = self.value.saturating_add(amount);
        self.denominator = self.denominator.plus(added);
        self.replace(share, if is_empty { added } else { share.plus(added) })
    }

    /// [`SharePool::debit`] under the runtimes 425 and 495, which also withdraw an amount of zero.
    pub fn withdraw(&mut self, share: SafeFloat, amount: Alpha) -> Option<SafeFloat> {
        if self.value_of(share) < amount {
            return None;
        }
        if self.denominator.is_zero() {
            return Some(self.replace(share, SafeFloat::ZERO));
        }

        let removed = self.shares_for(amount);
        self.value = self.value.saturating_sub(amount);
        // `minus` returns `None` when it subtracts from zero. In that case the denominator or the share stays zero.
        self.denominator = self.denominator.minus(removed).unwrap_or(self.denominator);
        Some(self.replace(share, share.minus(removed).unwrap_or(share)))
    }

    /// Withdraws the whole value of a share and returns that value. If rounding leaves a small remainder of the share,
    /// the remainder is discarded.
    pub fn leave(&mut self, share: SafeFloat) -> Alpha {
        let value = self.value_of(share);
        let rest = self.withdraw(share, value).unwrap_or(share);
        self.replace(rest, SafeFloat::ZERO);
        value
    }

    /// Replaces a staker's `old` share by the `new` share in the sum of all shares, and returns `new`.
    fn replace(&mut self, old: SafeFloat, new: SafeFloat) -> SafeFloat {
        self.shares.subtract(old);
        self.shares.add(new);
        self.limit_excess();
        new
    }

    /// Replaces the denominator by the sum of all shares, if those are worth too much more than the pool's value.
    fn limit_excess(&mut self) {
        let sum = self.shares.to_float();
        let excess = sum.minus(self.denominator).filter(|excess| !excess.is_zero());
        if excess.is_some_and(|excess| self.uncapped_value_of(excess) > EXCESS_TOLERANCE) {
            self.denominator = sum;
        }
    }

    /// The shares that the first deposit into an empty pool gets: normally one share per unit of alpha. If former
    /// stakers have left shares behind, the deposit gets more shares. The leftover shares are then diluted to a total
    /// value of one unit.
    fn first_shares(&self, amount: Alpha) -> SafeFloat {
        let amount = SafeFloat::from_u64(amount.units());
        let left = self.shares.to_float();
        if left.to_u64() == 0 {
            return amount;
        }
        amount.scaled(left, SafeFloat::from_u64(1)).unwrap_or(amount)
    }

    /// The shares that `amount` buys or redeems: `amount * D / V`, zero in a pool without value.
    fn shares_for(&self, amount: Alpha) -> SafeFloat {
        let value = SafeFloat::from_u64(self.value.units());
        SafeFloat::from_u64(amount.units()).scaled(self.denominator, value).unwrap_or(SafeFloat::ZERO)
    }
}

/// A sum of shares, `mantissa * 10^exponent`, with about 60 digits. A sum that needs more digits is rounded up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct ShareSum {
    mantissa: [u64; 4],
    exponent: i64,
}

impl ShareSum {
    /// How many more digits the sum keeps than a single share.
    const MORE_DIGITS: i64 = 40;

    fn of(share: SafeFloat) -> ShareSum {
        ShareSum::new(U256::from(share.mantissa), share.exponent)
    }

    fn new(mantissa: U256, exponent: i64) -> ShareSum {
        ShareSum { mantissa: mantissa.into_limbs(), exponent: if mantissa.is_zero() { 0 } else { exponent } }
    }

    /// The mantissa that the sum would have with this `exponent`. If digits are lost, `divide` decides the rounding.
    fn at(self, exponent: i64, divide: fn(U256, U256) -> U256) -> U256 {
        let mantissa = U256::from_limbs(self.mantissa);
        let factor = U256::from(10).saturating_pow(U256::from(exponent.abs_diff(self.exponent)));
        if exponent > self.exponent { divide(mantissa, factor) } else { mantissa.saturating_mul(factor) }
    }

    fn add(&mut self, share: SafeFloat) {
        if *self == ShareSum::default() {
            *self = ShareSum::of(share);
        } else if !share.is_zero() {
            // Use the finer of the two exponents, but keep at most `MORE_DIGITS` more digits than the larger number
            // has.
            let lowest = self.to_float().exponent.max(share.exponent).saturating_sub(Self::MORE_DIGITS);
            let exponent = self.exponent.min(share.exponent).max(lowest);
            let [sum, share] =
                [*self, ShareSum::of(share)].map(|summand| summand.at(exponent, U256::div_ceil));
            *self = ShareSum::new(sum.saturating_add(share), exponent);
        }
    }

    fn subtract(&mut self, share: SafeFloat) {
        let share = ShareSum::of(share).at(self.exponent, U256::wrapping_div);
        *self = ShareSum::new(U256::from_limbs(self.mantissa).saturating_sub(share), self.exponent);
    }

    /// The sum, cut to its first 21 digits.
    fn to_float(self) -> SafeFloat {
        // Each dropped decimal digit removes more than three bits, so the remaining mantissa fits into 128 bits.
        let dropped = U256::from_limbs(self.mantissa).bit_len().saturating_sub(128).div_ceil(3);
        let exponent = self.exponent.saturating_add(dropped as i64);
        SafeFloat::normalized(self.at(exponent, U256::wrapping_div).saturating_to(), exponent)
    }
}

/// The largest mantissa.
const MAX_MANTISSA: u128 = 1_000_000_000_000_000_000_000;

/// The number of zeros in [`MAX_MANTISSA`].
const DIGITS: i64 = 21;

/// Shifting any mantissa right by this many decimal digits gives zero.
const SHIFT_LIMIT: u64 = 22;

/// A non-negative decimal number with 21 digits (staking.md section 2.1).
///
/// Rules, with `M = 10^21`:
/// 1. A value is `mantissa * 10^exponent`. Zero is `(0, 0)`; every other number has `M / 10 < mantissa <= M`.
/// 2. Digits that do not fit are dropped, never rounded up.
/// 3. There are no negative numbers: a difference is at least zero.
/// 4. Division by zero and `0 - y` are errors, returned as `None`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SafeFloat {
    mantissa: u128,
    exponent: i64,
}

impl SafeFloat {
    /// Zero.
    pub const ZERO: Self = Self { mantissa: 0, exponent: 0 };

    /// The number `mantissa * 10^exponent` in normal form; `None` if the mantissa exceeds 10^21.
    pub fn new(mantissa: u128, exponent: i64) -> Option<Self> {
        (mantissa <= MAX_MANTISSA).then(|| Self::normalized(mantissa, exponent))
    }

    /// The integer `value`.
    pub fn from_u64(value: u64) -> Self {
        Self::normalized(value.into(), 0)
    }

    /// The digits.
    pub const fn mantissa(self) -> u128 {
        self.mantissa
    }

    /// The power of ten by which the digits are multiplied.
    pub const fn exponent(self) -> i64 {
        self.exponent
    }

    /// Whether the number is zero.
    pub const fn is_zero(self) -> bool {
        self.mantissa == 0
    }

    /// The sum.
    pub fn plus(self, other: Self) -> Self {
        if self.is_zero() {
            return other;
        }
        if other.is_zero() {
            return self;
        }

        let Aligned { left, right, exponent } = self.aligned(other);
        Self::normalized(left.saturating_add(right), exponent)
    }

    /// The difference, at least zero; `None` if a number is subtracted from zero.
    pub fn minus(self, other: Self) -> Option<Self> {
        if other.is_zero() {
            return Some(self);
        }
        if self.is_zero() {
            return None;
        }

        let Aligned { left, right, exponent } = self.aligned(other);
        Some(Self::normalized(left.saturating_sub(right), exponent))
    }

    /// The difference, at least zero. Unlike [`SafeFloat::minus`], this drops no digit before it subtracts.
    fn exactly_minus(self, other: Self) -> Self {
        if self.is_zero() || other.is_zero() {
            return self;
        }

        let exponent = self.exponent.min(other.exponent);
        let [left, right] = [self, other].map(|number| ShareSum::of(number).at(exponent, U256::wrapping_div));
        ShareSum::new(left.saturating_sub(right), exponent).to_float()
    }

    /// The quotient; `None` if `divisor` is zero.
    pub fn divided_by(self, divisor: Self) -> Option<Self> {
        let mantissa = wide_quotient(self.mantissa, MAX_MANTISSA, divisor.mantissa)?;
        let exponent = self.exponent.saturating_sub(divisor.exponent).saturating_sub(DIGITS);
        Some(Self::normalized(mantissa, exponent))
    }

    /// `self * factor / divisor` with one rounding; `None` if `divisor` is zero.
    pub fn scaled(self, factor: Self, divisor: Self) -> Option<Self> {
        let mantissa = wide_quotient(self.mantissa, factor.mantissa, divisor.mantissa)?;
        let exponent = self.exponent.saturating_add(factor.exponent).saturating_sub(divisor.exponent);
        Some(Self::normalized(mantissa, exponent))
    }

    /// The whole part, at most 2^64 - 1.
    pub fn to_u64(self) -> u64 {
        let factor = power_of_ten(self.exponent.unsigned_abs());
        let is_scaled_up = self.exponent > 0;
        let whole = if is_scaled_up { self.mantissa.saturating_mul(factor) } else { self.mantissa / factor };
        u64::try_from(whole).unwrap_or(u64::MAX)
    }

    /// Rescales both numbers to the larger exponent. The number with the smaller exponent loses digits.
    fn aligned(self, other: Self) -> Aligned {
        let exponent = self.exponent.max(other.exponent);
        let shifted = |x: Self| x.mantissa / power_of_ten(exponent.abs_diff(x.exponent));
        Aligned { left: shifted(self), right: shifted(other), exponent }
    }

    /// Shifts the mantissa into the range `10^20 < mantissa <= 10^21`.
    fn normalized(mut mantissa: u128, mut exponent: i64) -> Self {
        if mantissa == 0 {
            return Self::ZERO;
        }

        while mantissa > MAX_MANTISSA {
            mantissa /= 10;
            exponent = exponent.saturating_add(1);
        }
        while mantissa <= MAX_MANTISSA / 10 {
            mantissa *= 10;
            exponent = exponent.saturating_sub(1);
        }
        Self { mantissa, exponent }
    }
}

/// The mantissas of two numbers, rescaled to a common exponent.
struct Aligned {
    left: u128,
    right: u128,
    exponent: i64,
}

impl fmt::Display for SafeFloat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}e{}", self.mantissa, self.exponent)
    }
}

/// `10^digits`, with `digits` capped at [`SHIFT_LIMIT`].
fn power_of_ten(digits: u64) -> u128 {
    // At most 10^22.
    10u128.pow(digits.min(SHIFT_LIMIT) as u32)
}

/// `floor(x * y / divisor)` of three mantissas; `None` for a divisor of 0. The result is below 10^22, because a
/// non-zero mantissa is above 10^20.
fn wide_quotient(x: u128, y: u128, divisor: u128) -> Option<u128> {
    let quotient = (U256::from(x) * U256::from(y)).checked_div(U256::from(divisor))?;
    Some(quotient.saturating_to())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_shares_never_exceed_the_denominator_and_whoever_takes_all_keeps_nothing() {
        let mut pool = SharePool::default();
        let large = pool.credit(SafeFloat::ZERO, Alpha::new(9_000_000_000_000_007));
        pool.distribute(Alpha::new(1_234_567_891_234_567));

        for amount in [3, 1_000_003, 777_777_777_777] {
            let small = pool.credit(SafeFloat::ZERO, Alpha::new(amount));
            assert_eq!(pool.denominator.exactly_minus(large), small);

            pool.distribute(Alpha::new(amount));
            assert_eq!(pool.debit(small, pool.value_of(small)), Some(SafeFloat::ZERO));
            assert_eq!(pool.denominator, large);
        }

        assert_eq!(pool.debit(large, pool.value.saturating_add(Alpha::new(1))), None);
        assert_eq!(pool.debit(large, pool.value), Some(SafeFloat::ZERO));
        assert!(pool.is_spent());
    }

    #[test]
    fn a_share_that_is_taken_out_leaves_the_denominator_in_one_step() {
        let mut pool = SharePool::default();
        let [.., share] = [18_000_000_014, 386_469_670, 90_000_000_001].map(|amount| {
            let share = pool.credit(SafeFloat::ZERO, Alpha::new(amount));
            pool.distribute(Alpha::new(1_234_567));
            share
        });

        let (before, mut debited) = (pool, pool);
        assert_eq!(pool.take_out(share), before.value_of(share));
        assert_eq!(pool.denominator.mantissa(), 183_864_431_790_011_936_140);

        // A debit of the whole value takes two steps, and rounds differently.
        assert_eq!(debited.debit(share, before.value_of(share)), Some(SafeFloat::ZERO));
        assert_eq!(
            (debited.value, debited.denominator.mantissa()),
            (pool.value, 183_864_431_790_011_936_134)
        );
    }

    #[test]
    fn the_example_of_the_specification() {
        let mut pool = SharePool::default();
        let a = pool.deposit(SafeFloat::ZERO, Alpha::new(1_000_000_000));
        assert_eq!((a.mantissa(), a.exponent()), (1_000_000_000_000_000_000_000, -12));
        let b = pool.deposit(SafeFloat::ZERO, Alpha::new(3_000_000_000));
        assert_eq!(
            (pool.denominator.mantissa(), pool.denominator.exponent()),
            (400_000_000_000_000_000_000, -11)
        );
        pool.distribute(Alpha::new(1_000_000_000));
        assert_eq!(pool.value_of(a), Alpha::new(1_250_000_000));
        assert_eq!(pool.value_of(b), Alpha::new(3_750_000_000));
        let c = pool.deposit(SafeFloat::ZERO, Alpha::new(7));
        assert_eq!((c.mantissa(), c.exponent()), (560_000_000_000_000_000_000, -20));
        let b = pool.withdraw(b, Alpha::new(1_000_000_001)).expect("b's share covers the amount");
        assert_eq!(pool.value, Alpha::new(4_000_000_006));
        assert_eq!((b.mantissa(), b.exponent()), (219_999_999_920_000_000_000, -11));
        assert_eq!(pool.value_of(b), Alpha::new(2_749_999_999));
    }

    #[test]
    fn a_withdrawal_of_more_than_the_share_is_worth_changes_nothing() {
        let mut pool = SharePool::default();
        let share = pool.deposit(SafeFloat::ZERO, Alpha::new(100));
        let before = pool;
        assert_eq!(pool.withdraw(share, Alpha::new(101)), None);
        assert_eq!(pool.withdraw(SafeFloat::ZERO, Alpha::new(1)), None);
        assert_eq!(pool, before);
    }

    #[test]
    fn a_pool_with_shares_but_without_value_accepts_nothing() {
        let mut pool = SharePool::default();
        let share = pool.deposit(SafeFloat::ZERO, Alpha::new(100));
        pool.slash(Alpha::MAX);
        assert!(!pool.accepts(Alpha::new(1)));
        assert_eq!(pool.deposit(share, Alpha::new(50)), share, "a deposit gets no share");
        assert!(SharePool::default().accepts(Alpha::new(1)));
    }

    fn any_float() -> impl Strategy<Value = SafeFloat> {
        (0..=MAX_MANTISSA, -40i64..40)
            .prop_map(|(m, e)| SafeFloat::new(m, e).expect("mantissa within bounds"))
    }

    fn is_normal(x: SafeFloat) -> bool {
        x == SafeFloat::ZERO || (x.mantissa > MAX_MANTISSA / 10 && x.mantissa <= MAX_MANTISSA)
    }

    #[test]
    fn integers_too_large_for_the_mantissa_are_rejected() {
        assert_eq!(SafeFloat::new(MAX_MANTISSA + 1, 0), None);
        assert_eq!(SafeFloat::new(MAX_MANTISSA, 0).map(SafeFloat::mantissa), Some(MAX_MANTISSA));
    }

    #[test]
    fn zero_has_one_form_and_its_own_rules() {
        let summand = SafeFloat::from_u64(1);
        assert_eq!(SafeFloat::new(0, 17), Some(SafeFloat::ZERO));
        assert_eq!(SafeFloat::ZERO.minus(SafeFloat::ZERO), Some(SafeFloat::ZERO));
        assert_eq!(SafeFloat::ZERO.minus(summand), None);
        assert_eq!(summand.divided_by(SafeFloat::ZERO), None);
        assert_eq!(summand.scaled(summand, SafeFloat::ZERO), None);
        assert_eq!(summand.minus(SafeFloat::from_u64(2)), Some(SafeFloat::ZERO));
    }

    /// One operation on a pool: the staker, the action and the amount.
    type Step = (usize, u8, u64);

    fn apply(pool: &mut SharePool, shares: &mut [SafeFloat], (staker, action, amount): Step) {
        let amount = Alpha::new(amount);
        match action {
            0 | 1 if pool.accepts(amount) => shares[staker] = pool.deposit(shares[staker], amount),
            2 => {
                let amount = amount.min(pool.value_of(shares[staker]));
                shares[staker] = pool.withdraw(shares[staker], amount).expect("the share covers the amount");
            }
            3 if !pool.denominator.is_zero() => pool.distribute(amount),
            _ => {}
        }
    }

    /// What all stakers own together, in alpha units.
    fn sum(pool: &SharePool, shares: &[SafeFloat]) -> u64 {
        shares.iter().map(|&share| pool.value_of(share).units()).sum()
    }

    #[test]
    fn an_almost_empty_pool_can_owe_one_unit_more_than_it_has() {
        let mut pool = SharePool::default();
        let mut shares = [SafeFloat::ZERO; 2];
        for step in [
            (1, 0, 30_423_608_756),
            (0, 3, 121_288_858_497),
            (0, 0, 356_721_040_934),
            (0, 3, 1),
            (0, 2, 356_721_040_414),
            (1, 2, 151_712_467_235),
        ] {
            apply(&mut pool, &mut shares, step);
        }
        assert_eq!((sum(&pool, &shares), pool.value.units()), (538, 539));
        pool.distribute(Alpha::new(191_688_230_464));
        assert_eq!((sum(&pool, &shares), pool.value.units()), (191_688_231_004, 191_688_231_003));
    }

    #[test]
    fn shares_that_are_left_in_an_empty_pool_get_one_unit_of_the_next_deposit() {
        let left = SafeFloat::from_u64(1 << 50);
        let mut pool = SharePool::inflated(1 << 50);
        let share = pool.deposit(SafeFloat::ZERO, Alpha::whole(1));
        assert_eq!([share, left].map(|share| pool.value_of(share)), [Alpha::whole(1), Alpha::new(1)]);
    }

    proptest! {
        #[test]
        fn the_sum_of_shares_is_exact_or_too_high(kept in any_float(), other in any_float()) {
            let mut sum = ShareSum::of(kept);
            sum.add(other);
            sum.subtract(other);
            prop_assert_eq!(kept.minus(sum.to_float()), Some(SafeFloat::ZERO));
            prop_assert!(sum.to_float() == kept || other.exponent - kept.exponent > ShareSum::MORE_DIGITS);
        }

        /// An attacker with two keys withdraws all but one unit from the pool before each dividend. Then a third staker
        /// deposits, and must lose almost nothing.
        #[test]
        fn rounding_errors_cannot_be_multiplied(
            deposit in 1u64 << 30..1 << 50,
            dividends in prop::collection::vec(1u64 << 20..1 << 30, 2..16),
        ) {
            let (mut pool, mut shares) = (SharePool::default(), [SafeFloat::ZERO; 3]);
            for step in [(0, 0, 1_000_000_000), (0, 3, dividends[0]), (0, 2, 700_000_000), (1, 0, deposit)] {
                apply(&mut pool, &mut shares, step);
            }
            for dividend in dividends {
                for staker in [1, 0] {
                    let all_but_one = pool.value.units() - 1;
                    apply(&mut pool, &mut shares, (staker, 2, all_but_one));
                }
                pool.distribute(Alpha::new(dividend));
                prop_assert!(shares.iter().all(|share| pool.value_of(*share) <= pool.value));
            }
            for step in [(2, 0, 1 << 40), (0, 2, u64::MAX), (1, 2, u64::MAX)] {
                apply(&mut pool, &mut shares, step);
            }
            prop_assert!(pool.value_of(shares[2]).min(pool.value).units() >= (1 << 40) - EXCESS_TOLERANCE.units() - 2);
        }

        /// Checks invariant 4 of economics.md section 5, with the tolerance of [`SharePool::rounding`].
        #[test]
        fn values_sum_to_the_total_up_to_rounding(
            steps in prop::collection::vec((0usize..5, 0u8..4, 1u64..1_000_000_000_000), 1..60),
        ) {
            let (mut pool, mut shares) = (SharePool::default(), [SafeFloat::ZERO; 5]);
            for step in steps {
                apply(&mut pool, &mut shares, step);
                let (owned, rounding) = (sum(&pool, &shares), pool.rounding(shares.len()).units());
                let is_close = pool.denominator.is_zero() || owned.abs_diff(pool.value.units()) <= rounding;
                prop_assert!(is_close, "the stakers own {owned} of {} units after {step:?}", pool.value.units());
            }
        }

        #[test]
        fn a_deposit_is_worth_what_was_paid_up_to_one_unit(
            first in 1u64..1 << 50, dividend in 0u64..1 << 40, second in 1u64..1 << 50,
        ) {
            let mut pool = SharePool::default();
            let _ = pool.deposit(SafeFloat::ZERO, Alpha::new(first));
            pool.distribute(Alpha::new(dividend));
            let share = pool.deposit(SafeFloat::ZERO, Alpha::new(second));
            let value = pool.value_of(share).units();
            prop_assert!(value <= second && second - value <= 1, "a deposit of {second} is worth {value}");
        }

        #[test]
        fn encoding_round_trips(value: u64, deposit: u64) {
            let mut pool = SharePool::default();
            let _ = pool.deposit(SafeFloat::ZERO, Alpha::new(deposit));
            pool.value = Alpha::new(value);
            let bytes = borsh::to_vec(&pool).expect("writing to a Vec cannot fail");
            prop_assert_eq!(borsh::from_slice::<SharePool>(&bytes).expect("the encoding is valid"), pool);
        }

        #[test]
        fn every_result_is_normal(a in any_float(), b in any_float(), c in any_float()) {
            prop_assert!(is_normal(a) && is_normal(a.plus(b)));
            for result in [a.minus(b), a.divided_by(b), a.scaled(b, c)].into_iter().flatten() {
                prop_assert!(is_normal(result), "{result}");
            }
        }

        #[test]
        fn integers_survive(value: u64) {
            prop_assert_eq!(SafeFloat::from_u64(value).to_u64(), value);
        }

        #[test]
        fn a_sum_commutes_and_never_exceeds_the_parts(a: u64, b: u64) {
            let (x, y) = (SafeFloat::from_u64(a), SafeFloat::from_u64(b));
            prop_assert_eq!(x.plus(y), y.plus(x));
            prop_assert!(x.plus(y).to_u64() <= a.saturating_add(b));
        }

        #[test]
        fn the_encoding_of_numbers_round_trips(a in any_float()) {
            let bytes = borsh::to_vec(&a).expect("writing to a Vec cannot fail");
            prop_assert_eq!(borsh::from_slice::<SafeFloat>(&bytes).expect("the encoding is valid"), a);
        }
    }

    /// A pool with this value and denominator, whose only staker holds `share`.
    fn pool_of(value: u64, denominator: u64, share: u64) -> SharePool {
        SharePool::with_shares(
            Alpha::new(value),
            SafeFloat::from_u64(denominator),
            &[SafeFloat::from_u64(share)],
        )
    }

    fn float(mantissa: u128, exponent: i64) -> SafeFloat {
        SafeFloat::new(mantissa, exponent).expect("mantissa within bounds")
    }

    #[test]
    fn a_share_is_worth_at_most_the_whole_pool() {
        for (share, value) in [(99, 99), (100, 100), (101, 100)] {
            assert_eq!(pool_of(100, 100, share).value_of(SafeFloat::from_u64(share)), Alpha::new(value));
        }
    }

    #[test]
    fn an_excess_of_more_than_1_000_units_replaces_the_denominator() {
        for (share, denominator) in [(1_001_000, 1_000_000), (1_001_001, 1_001_001)] {
            let mut paid = pool_of(1_000_000, 1_000_000, share);
            paid.distribute(Alpha::ZERO);
            assert_eq!(paid.denominator, SafeFloat::from_u64(denominator), "after a dividend");

            let mut staked = pool_of(1_000_000, 1_000_000, share);
            let _ = staked.deposit(SafeFloat::ZERO, Alpha::ZERO);
            assert_eq!(staked.denominator, SafeFloat::from_u64(denominator), "after a deposit");
        }
    }

    #[test]
    fn only_the_value_beyond_all_shares_is_unowned() {
        for (share, unowned) in [(99, 1), (100, 0), (101, 0)] {
            assert_eq!(pool_of(100, 100, share).unowned(), Alpha::new(unowned), "share {share}");
        }
    }

    #[test]
    fn the_rounding_tolerance_is_a_unit_for_each_staker_and_the_value_of_one_share_plus_1() {
        assert_eq!(pool_of(100, 10, 10).rounding(3), Alpha::new(3 + 10 + 1));
        assert_eq!(pool_of(u64::MAX, 1, 1).rounding(3), Alpha::MAX);
    }

    #[test]
    fn the_value_of_a_pool_saturates() {
        let mut pool = pool_of(u64::MAX, 100, 100);
        pool.distribute(Alpha::new(1));
        assert_eq!(pool.value, Alpha::MAX);

        let _ = pool.deposit(SafeFloat::ZERO, Alpha::new(1));
        assert_eq!(pool.value, Alpha::MAX);
    }

    #[test]
    fn a_staker_loses_a_share_that_is_left_in_an_empty_pool() {
        let left = SafeFloat::from_u64(5);
        assert_eq!(SharePool::inflated(5).withdraw(left, Alpha::ZERO), Some(SafeFloat::ZERO));

        let mut pool = SharePool::inflated(5);
        let share = pool.deposit(left, Alpha::new(10));
        assert_eq!(share, SafeFloat::from_u64(5 * 10), "the new share does not include the old one");
    }

    #[test]
    fn zero_changes_no_digit_of_a_sum() {
        let tiny = float(123, -100);
        assert_eq!(tiny.plus(SafeFloat::ZERO), tiny);
        assert_eq!(SafeFloat::ZERO.plus(tiny), tiny);

        let mut sum = ShareSum::default();
        sum.add(tiny);
        sum.add(SafeFloat::ZERO);
        assert_eq!(sum.to_float(), tiny);
    }

    #[test]
    fn the_sum_of_shares_stops_at_zero() {
        for subtracted in [float(5, 0), float(6, 0), float(5, 100)] {
            let mut sum = ShareSum::of(float(5, 0));
            sum.subtract(subtracted);
            assert_eq!(sum, ShareSum::default(), "5 - {subtracted}");
        }
    }

    #[test]
    fn the_sum_of_shares_keeps_40_more_digits_than_a_share_and_then_rounds_up() {
        let digits = 200_000_000_000_000_000_001;
        for (exponent, kept) in [(40, digits), (41, digits + 9)] {
            let mut sum = ShareSum::of(float(digits, 0));
            sum.add(float(digits, exponent));
            sum.subtract(float(digits, exponent));
            assert_eq!(sum.to_float(), float(kept, 0), "exponent {exponent}");
        }
    }

    #[test]
    fn the_whole_part_is_from_0_to_the_largest_u64() {
        let table = [
            (float(1, -100), 0),
            (float(1, -1), 0),
            (float(1, 0), 1),
            (float((1 << 64) - 2, 0), u64::MAX - 1),
            (float(1 << 64, 0), u64::MAX),
            (float(1, 100), u64::MAX),
        ];
        for (number, whole) in table {
            assert_eq!(number.to_u64(), whole, "{number}");
        }
    }

    #[test]
    fn exponents_saturate() {
        let huge = float(MAX_MANTISSA, i64::MAX);
        let tiny = float(2, i64::MIN);
        let one = float(1, 0);
        assert_eq!(tiny.exponent(), i64::MIN);
        assert_eq!(huge.plus(huge).exponent(), i64::MAX);

        assert_eq!(huge.divided_by(tiny).map(SafeFloat::to_u64), Some(u64::MAX));
        assert_eq!(tiny.divided_by(huge).map(SafeFloat::exponent), Some(i64::MIN));
        assert_eq!(huge.scaled(huge, one).map(SafeFloat::exponent), Some(i64::MAX));

        for share in [huge, tiny] {
            let mut sum = ShareSum::of(share);
            sum.add(share);
            assert_eq!(sum.to_float().exponent(), share.exponent());
        }
    }
}
