//! Stake locks: the locked amount decays over time, and builds up conviction meanwhile (staking.md section 10).
//!
//! Rules:
//! 1. The *mass* of a lock is its locked alpha. It decays with the time constant `unlock`, unless the lock is
//!    perpetual.
//! 2. *Conviction* is a weight in favor of the lock's hotkey. It moves exponentially toward the current mass, with the
//!    time constant `maturity`. So it first rises, and later falls as the mass decays.
//! 3. If the lock's hotkey is the subnet owner's hotkey, the conviction equals the mass from the start.
//! 4. If both mass and conviction are below 100 base units, the lock is dust and is removed.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::amount::Alpha;
use crate::fixed::{I64F64, U64F64};

/// The default of both time constants, in blocks. It gives a half-life of about 90 days.
pub const DEFAULT_TIME_CONSTANT: u64 = 934_866;

/// A lock is removed if both its mass and its conviction are below this value.
pub const DUST: u64 = 100;

/// The number of terms in the Taylor series of `e^x`, not counting the leading 1.
const SERIES_TERMS: i128 = 63;

/// The cap on `elapsed / constant` in [`decay`]. At the cap, the decay factor is practically zero.
const MAX_TIME_CONSTANTS: i128 = 40;

/// The alpha that one coldkey has locked on one subnet, in favor of one hotkey.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Lock {
    /// Alpha that cannot be unstaked.
    pub mass: Alpha,
    /// The weight that the lock gives the hotkey, in alpha.
    pub conviction: U64F64,
    /// The block at which `mass` and `conviction` were last computed.
    pub last_update: u64,
}

/// How a lock changes with time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LockTerms {
    /// The time constant of the mass, in blocks.
    pub unlock: u64,
    /// The time constant of conviction, in blocks.
    pub maturity: u64,
    /// Whether the mass never decays.
    pub perpetual: bool,
    /// Whether the lock is for the subnet owner's hotkey.
    pub owner: bool,
}

impl Lock {
    /// Returns the state of the lock at block `now`. If its mass and conviction are then both 0, the caller should
    /// remove the lock.
    #[must_use]
    pub fn rolled(self, now: u64, terms: &LockTerms) -> Self {
        self.advanced(now, terms).settled(false)
    }

    /// Like [`Lock::rolled`], but keeps dust.
    #[must_use]
    pub fn advanced(self, now: u64, terms: &LockTerms) -> Self {
        let elapsed = now.saturating_sub(self.last_update);
        let mut lock = if elapsed == 0 { self } else { self.decayed(elapsed, terms) };
        if terms.owner {
            lock.conviction = U64F64::from_int(lock.mass.units());
        }
        Self { last_update: now, ..lock }
    }

    /// Gives an owner's lock its full conviction, and removes dust. Call this after every change.
    #[must_use]
    pub fn settled(mut self, owner: bool) -> Self {
        if owner {
            self.conviction = U64F64::from_int(self.mass.units());
        }

        if self.mass < Alpha::new(DUST) && self.conviction < U64F64::from_int(DUST) {
            self.mass = Alpha::ZERO;
            self.conviction = U64F64::ZERO;
        }
        self
    }

    /// The lock after `elapsed` blocks. `last_update` is left to the caller.
    fn decayed(self, elapsed: u64, terms: &LockTerms) -> Self {
        let mass = U64F64::from_int(self.mass.units());
        let unlock = decay(elapsed, terms.unlock);
        let maturity = decay(elapsed, terms.maturity);

        let left = if terms.perpetual { self.mass } else { Alpha::new(unlock.mul(mass).to_u64()) };
        // The old conviction fades, and the mass builds up new conviction.
        let gained = mass.mul(matured(elapsed, terms, unlock, maturity));
        Self { mass: left, conviction: maturity.mul(self.conviction).add(gained), ..self }
    }
}

/// The conviction that one unit of mass gains in `elapsed` blocks. `unlock` and `maturity` are the results of [`decay`]
/// for the two time constants.
fn matured(elapsed: u64, terms: &LockTerms, unlock: U64F64, maturity: U64F64) -> U64F64 {
    if terms.perpetual {
        return U64F64::ONE.sub(maturity);
    }
    if terms.unlock == 0 || terms.maturity == 0 {
        return U64F64::ZERO;
    }

    // For equal time constants, the general formula below would divide by zero. This is its limit.
    if terms.unlock == terms.maturity {
        return U64F64::from_ratio(elapsed, terms.maturity).mul(maturity);
    }

    // The general formula: `terms.unlock * (unlock - maturity) / (terms.unlock - terms.maturity)`.
    let difference = unlock.convert::<I64F64>().sub(maturity.convert());
    let constants = I64F64::from_int(terms.unlock).sub(I64F64::from_int(terms.maturity));
    I64F64::from_int(terms.unlock).mul(difference).div(constants).convert()
}

/// The decay factor after `elapsed` blocks: `e^-(elapsed / constant)`, computed with 64 terms of the Taylor series.
pub fn decay(elapsed: u64, constant: u64) -> U64F64 {
    if elapsed == 0 {
        return U64F64::ONE;
    }
    if constant == 0 {
        return U64F64::ZERO;
    }

    // Sum the series of `e^x`, whose terms are all positive, and take the reciprocal.
    let x = I64F64::from_ratio(elapsed, constant).min(I64F64::from_int(MAX_TIME_CONSTANTS));
    let mut term = I64F64::ONE;
    let mut sum = I64F64::ONE;
    for index in 1..=SERIES_TERMS {
        term = term.mul(x).div(I64F64::from_int(index));
        sum = sum.add(term);
    }

    I64F64::ONE.div(sum).convert()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const TERMS: LockTerms = LockTerms {
        unlock: DEFAULT_TIME_CONSTANT,
        maturity: DEFAULT_TIME_CONSTANT,
        perpetual: false,
        owner: false,
    };

    #[test]
    fn the_example_of_the_specification() {
        let lock = Lock { mass: Alpha::whole(1_000), ..Lock::default() }.rolled(648_000, &TERMS);
        assert_eq!(lock.mass, Alpha::new(499_999_856_718));
        assert_eq!(lock.conviction.to_u64(), 346_573_634_246);
    }

    #[test]
    fn dust_is_removed_and_the_owner_has_conviction_at_once() {
        let dust = Lock { mass: Alpha::new(99), ..Lock::default() };
        assert_eq!(dust.rolled(1, &TERMS), Lock { last_update: 1, ..Lock::default() });
        let owner = Lock { mass: Alpha::new(100), ..Lock::default() }.settled(true);
        assert_eq!(owner.conviction, U64F64::from_int(100));
    }

    #[test]
    fn a_perpetual_lock_keeps_its_mass() {
        let lock = Lock { mass: Alpha::new(1_000), ..Lock::default() };
        let lock = lock.rolled(u64::MAX, &LockTerms { perpetual: true, ..TERMS });
        assert_eq!((lock.mass, lock.conviction.to_u64()), (Alpha::new(1_000), 999));
    }

    proptest! {
        #[test]
        fn time_never_adds_mass(mass: u64, now: u64, unlock: u64, maturity: u64, perpetual: bool, owner: bool) {
            let lock = Lock { mass: Alpha::new(mass), ..Lock::default() };
            let rolled = lock.rolled(now, &LockTerms { unlock, maturity, perpetual, owner });
            prop_assert!(rolled.mass <= lock.mass);
        }
    }

    #[test]
    fn a_lock_is_dust_only_if_both_mass_and_conviction_are_below_100() {
        for (mass, conviction, is_dust) in [(99, 99, true), (100, 99, false), (99, 100, false)] {
            let lock =
                Lock { mass: Alpha::new(mass), conviction: U64F64::from_int(conviction), last_update: 0 };
            assert_eq!(lock.settled(false), if is_dust { Lock::default() } else { lock });
        }
    }

    #[test]
    fn a_lock_does_not_decay_before_its_last_update() {
        let lock = Lock { mass: Alpha::new(1_000), conviction: U64F64::from_int(500), last_update: 10 };
        for now in [9, 10] {
            assert_eq!(lock.rolled(now, &TERMS), Lock { last_update: now, ..lock });
        }
    }

    #[test]
    fn a_time_constant_of_zero_leaves_nothing_after_one_block() {
        assert_eq!(decay(0, 0), U64F64::ONE);
        assert_eq!(decay(1, 0), U64F64::ZERO);

        let lock = Lock { mass: Alpha::new(1_000), conviction: U64F64::from_int(500), last_update: 0 };
        assert_eq!(lock.rolled(1, &LockTerms { maturity: 0, ..TERMS }).conviction, U64F64::ZERO);
        assert_eq!(lock.rolled(1, &LockTerms { unlock: 0, ..TERMS }).mass, Alpha::ZERO);
    }

    #[test]
    fn the_decay_stops_after_40_time_constants() {
        assert!(decay(39, 1) > decay(40, 1));
        assert_eq!(decay(41, 1), decay(40, 1));
    }
}
