//! The issuance of TAO: the only place where TAO is created or destroyed (emission.md section 1).
//!
//! Rules:
//! 1. Minting never raises the issuance above [`MAX_SUPPLY`]. If too much is requested, only the remaining supply is
//!    minted.
//! 2. `tao_removal_mode` says what becomes of destroyed TAO. By default it is *burned*, and still counts as issued.
//!    *Recycled* TAO lowers the issuance, so the same amount can be emitted again.
//! 3. At all times the issuance is the sum of all balances and the burned TAO.

use super::added_params;
use crate::{
    old_rules,
    params::rules::Removal,
    state::{Overlay, StateRead, movements::Movement, table::tables},
};
use borsh::{BorshDeserialize, BorshSerialize};
use taonet_subnets::amount::{MAX_SUPPLY, Tao};

tables! {
    ISSUANCE: Table<(), Issuance> = 10, "How much TAO exists, and how much of it is staked.";
    REMOVED: Table<(), Removed> = 13, "How much TAO has been burned, and how much recycled.";
}

/// The totals of TAO.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Issuance {
    /// All TAO that has been issued, and not recycled. The halvings and the cap follow this amount.
    pub total: Tao,
    /// The TAO that counts as staked (pools.md section 8). It is counted separately, and can differ from the sum of the
    /// pools' TAO reserves.
    pub staked: Tao,
    /// The emission of the last block.
    pub block_emission: Tao,
}

/// The TAO that has been destroyed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Removed {
    /// The TAO that still counts as issued.
    pub burned: Tao,
    /// The TAO that can be emitted again.
    pub recycled: Tao,
}

/// The TAO that has been destroyed.
pub fn removed(state: &dyn StateRead) -> Removed {
    REMOVED.read(state, &())
}

/// What becomes of TAO that is destroyed now.
pub fn removal(state: &dyn StateRead) -> Removal {
    if old_rules::pools::recycles_all_tao(state) {
        return Removal::Recycle;
    }
    Removal::from_number(added_params::network(state).tao_removal_mode)
}

/// The TAO in all accounts.
pub fn in_accounts(state: &dyn StateRead) -> Tao {
    issuance(state).total.saturating_sub(removed(state).burned)
}

/// The totals.
pub fn issuance(state: &dyn StateRead) -> Issuance {
    ISSUANCE.read(state, &())
}

/// Changes the totals.
fn update(state: &mut Overlay<'_>, change: impl FnOnce(&mut Issuance)) {
    let mut totals = issuance(state);
    change(&mut totals);
    ISSUANCE.put(state, &(), &totals);
}

/// Creates up to `amount` TAO, and returns the amount created.
pub(crate) fn mint(state: &mut Overlay<'_>, amount: Tao) -> Tao {
    let total = issuance(state).total;
    let minted = amount.min(Tao::new(MAX_SUPPLY).saturating_sub(total));

    update(state, |totals| totals.total = total.saturating_add(minted));
    state.record((!minted.is_zero()).then_some(Movement::Minted(minted)));
    minted
}

/// Burns or recycles `amount`, which the caller has taken from an account.
pub(crate) fn destroy(state: &mut Overlay<'_>, amount: Tao) {
    if amount.is_zero() || old_rules::pools::recycles_all_tao(state) {
        return unmint(state, amount);
    }

    let mut removed = removed(state);
    match removal(state) {
        Removal::Burn => removed.burned = removed.burned.saturating_add(amount),
        Removal::Recycle => {
            removed.recycled = removed.recycled.saturating_add(amount);
            unmint(state, amount);
        }
    }
    REMOVED.put(state, &(), &removed);
}

/// Issues TAO that another network has burned, and burns it. Returns false if the cap does not allow that much.
#[must_use]
pub(crate) fn restore_burned(state: &mut Overlay<'_>, burned: Tao) -> bool {
    if burned.is_zero() {
        return true;
    }
    REMOVED.put(state, &(), &Removed { burned, ..Removed::default() });
    mint(state, burned) == burned
}

/// Lowers the issuance by `amount`, which the caller has taken from an account.
pub(crate) fn unmint(state: &mut Overlay<'_>, amount: Tao) {
    if !amount.is_zero() {
        update(state, |totals| totals.total = totals.total.saturating_sub(amount));
    }
}

/// Mints the emission of a block, and stores the amount as `block_emission`.
pub(crate) fn mint_block(state: &mut Overlay<'_>, emission: Tao) -> Tao {
    let minted = mint(state, emission);
    update(state, |totals| totals.block_emission = emission);
    minted
}

/// Counts TAO as staked.
pub(crate) fn stake(state: &mut Overlay<'_>, amount: Tao) {
    if !amount.is_zero() {
        update(state, |totals| totals.staked = totals.staked.saturating_add(amount));
    }
}

/// Counts TAO as no longer staked.
pub(crate) fn unstake(state: &mut Overlay<'_>, amount: Tao) {
    if !amount.is_zero() {
        update(state, |totals| totals.staked = totals.staked.saturating_sub(amount));
    }
}
