//! Registration collateral: a part of the price of a slot that the miner gets back by earning (miners.md section 2).
//!
//! Rules:
//! 1. A subnet's *lock share* divides the price into a part that is burned and a part that is locked as stake.
//! 2. Alpha that is still locked from an earlier registration counts towards the locked part, at the moving price.
//! 3. Each alpha that the hotkey earns releases `drain_ratio` alpha, down to a floor that the miner chooses.
//! 4. Below the floor nothing is released. Instead, what the hotkey's owner earns is locked.

use crate::{
    amount::{Alpha, RAO_PER_TAO, Tao},
    fixed::U64F64,
};
use borsh::{BorshDeserialize, BorshSerialize};

/// The collateral of a coldkey's stake with one of its hotkeys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Collateral {
    /// The alpha that cannot leave the stake.
    pub locked: Alpha,
    /// The alpha that is released for each alpha earned: the subnet's ratio at the last registration.
    pub drain_ratio: U64F64,
    /// The floor.
    pub min_locked: Alpha,
    /// All that the hotkey has earned since this entry exists.
    pub earned: Alpha,
}

impl Collateral {
    /// An entry that locks nothing yet.
    pub const fn new(drain_ratio: U64F64) -> Collateral {
        Collateral { locked: Alpha::ZERO, drain_ratio, min_locked: Alpha::ZERO, earned: Alpha::ZERO }
    }

    /// Whether the entry locks nothing and never will.
    pub const fn is_empty(&self) -> bool {
        self.locked.is_zero() && self.min_locked.is_zero()
    }

    /// Counts a payment to the hotkey, which releases collateral or, below the floor, locks more. `own` is the part of
    /// the payment that goes to the hotkey's owner. Returns how much of that part is locked.
    pub fn settle(&mut self, payment: Alpha, own: Alpha) -> Alpha {
        self.earned = self.earned.saturating_add(payment);

        // Below the floor, the owner's part fills the gap. Above it, the payment releases alpha down to the floor.
        // So at most one of `held` and `released` is above zero.
        let held = own.min(self.min_locked.saturating_sub(self.locked));
        let drained = Alpha::new(U64F64::from_int(payment.units()).mul(self.drain_ratio).to_u64());
        let released = drained.min(self.locked.saturating_sub(self.min_locked));

        self.locked = self.locked.saturating_add(held).saturating_sub(released);
        held
    }

    /// Two entries as one, after a swap of keys. The slower drain applies.
    pub fn merged(self, other: Collateral) -> Collateral {
        Collateral {
            locked: self.locked.saturating_add(other.locked),
            drain_ratio: self.drain_ratio.min(other.drain_ratio),
            min_locked: self.min_locked.saturating_add(other.min_locked),
            earned: self.earned.saturating_add(other.earned),
        }
    }
}

/// What a registration costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Charge {
    /// The TAO that is lost.
    pub burned: Tao,
    /// The TAO that buys collateral.
    pub top_up: Tao,
}

impl Charge {
    /// Divides `price` into the part that is burned and the part that buys collateral. `lock_share` is in 65,535ths.
    /// `locked` is the collateral that remains from earlier, which lowers the second part.
    pub fn new(price: Tao, lock_share: u16, locked: Alpha, moving_price: U64F64) -> Charge {
        let share = U64F64::from_ratio(lock_share, u16::MAX);
        let needed = Tao::new(U64F64::from_int(price.units()).mul(share).to_u64());
        Charge {
            burned: price.saturating_sub(needed),
            top_up: needed.saturating_sub(worth(locked, moving_price)),
        }
    }

    /// Both parts. One trade buys alpha with them.
    pub const fn total(self) -> Tao {
        self.burned.saturating_add(self.top_up)
    }

    /// The part of the bought alpha that is locked.
    pub fn locked_part(self, bought: Alpha) -> Alpha {
        Alpha::new(self.top_up_share(bought.units()))
    }

    /// The part of the TAO that has entered the pool which bought the collateral.
    pub fn locked_payment(self, paid_in: Tao) -> Tao {
        Tao::new(self.top_up_share(paid_in.units()))
    }

    fn top_up_share(self, amount: u64) -> u64 {
        let product = u128::from(amount) * u128::from(self.top_up.units());
        // The cast is lossless, because the result is at most `amount`.
        product.checked_div(self.total().units().into()).unwrap_or(0) as u64
    }
}

/// The value of `alpha` at a price, rounded down.
pub fn worth(alpha: Alpha, price: U64F64) -> Tao {
    Tao::new(U64F64::from_int(alpha.units()).mul(price).to_u64())
}

/// The limit price of a registration that buys collateral, in RAO per whole alpha: 5 % above the pool's `price`.
pub fn limit_price(price: U64F64) -> u64 {
    price.mul(U64F64::from_int(105)).div(U64F64::from_int(100)).mul(U64F64::from_int(RAO_PER_TAO)).to_u64()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const HALF: U64F64 = U64F64::from_bits(1 << 63);

    fn entry(locked: u64, min_locked: u64) -> Collateral {
        Collateral { locked: Alpha::new(locked), min_locked: Alpha::new(min_locked), ..Collateral::new(HALF) }
    }

    #[test]
    fn remaining_collateral_lowers_only_the_locked_part_of_the_price() {
        // 13,107 is a fifth of 65,535. The fraction is rounded down, so a fifth of 1,000 is 199.
        let charge = |locked| Charge::new(Tao::new(1_000), 13_107, Alpha::new(locked), HALF);
        let parts =
            [0, 101, 398, 5_000].map(|locked| (charge(locked).burned.units(), charge(locked).top_up.units()));
        assert_eq!(parts, [(801, 199), (801, 149), (801, 0), (801, 0)]);
        assert_eq!(charge(0).locked_part(Alpha::new(2_001)), Alpha::new(398));
    }

    #[test]
    fn earnings_drain_the_lock_down_to_the_floor() {
        let mut one = entry(100, 30);
        assert_eq!(one.settle(Alpha::new(41), Alpha::new(41)), Alpha::ZERO);
        assert_eq!(one.locked, Alpha::new(80));
        one.settle(Alpha::new(1_000), Alpha::ZERO);
        assert_eq!((one.locked, one.earned), (Alpha::new(30), Alpha::new(1_041)));
    }

    #[test]
    fn only_the_owners_part_fills_the_floor() {
        let mut one = entry(10, 30);
        assert_eq!(one.settle(Alpha::new(100), Alpha::new(18)), Alpha::new(18));
        assert_eq!(one.settle(Alpha::new(100), Alpha::new(18)), Alpha::new(2));
        assert_eq!(one.locked, Alpha::new(30));
    }

    #[test]
    fn the_limit_price_is_five_percent_above_the_price() {
        assert_eq!(limit_price(U64F64::from_int(20)), 21 * RAO_PER_TAO);
    }

    proptest! {
        #[test]
        fn a_payment_moves_the_lock_towards_the_floor(locked: u64, floor: u64, payment: u64, own: u64) {
            let mut one = entry(locked, floor);
            let held = one.settle(Alpha::new(payment), Alpha::new(own)).units();
            prop_assert!((locked.min(floor)..=locked.max(floor)).contains(&one.locked.units()));
            prop_assert_eq!(held, one.locked.units().saturating_sub(locked));
            prop_assert!(held <= own);
        }
    }

    #[test]
    fn an_entry_is_empty_only_without_a_lock_and_without_a_floor() {
        assert!(entry(0, 0).is_empty());
        assert!(!entry(1, 0).is_empty());
        assert!(!entry(0, 1).is_empty());
    }

    #[test]
    fn merged_entries_add_their_amounts_and_drain_at_the_slower_ratio() {
        let slow = Collateral { earned: Alpha::new(3), ..entry(1, 2) };
        let fast = Collateral { earned: Alpha::new(30), drain_ratio: U64F64::ONE, ..entry(10, 20) };
        let both = Collateral { earned: Alpha::new(33), ..entry(11, 22) };
        assert_eq!(slow.merged(fast), both);
        assert_eq!(fast.merged(slow), both);
    }

    #[test]
    fn amounts_saturate() {
        let full = Collateral { earned: Alpha::MAX, ..entry(u64::MAX, u64::MAX) };
        assert_eq!(full.merged(full), full);

        let mut paid = full;
        paid.settle(Alpha::new(1), Alpha::new(1));
        assert_eq!(paid, full);

        assert_eq!(Charge { burned: Tao::MAX, top_up: Tao::new(1) }.total(), Tao::MAX);
    }

    #[test]
    fn a_free_registration_locks_nothing() {
        let free = Charge { burned: Tao::ZERO, top_up: Tao::ZERO };
        assert_eq!(free.locked_part(Alpha::new(5)), Alpha::ZERO);
    }
}
