//! Free balances and nonces (economics.md section 4).
//!
//! Rules:
//! 1. An account exists while it holds at least the existential deposit of 500 RAO.
//! 2. If a payment leaves an account with less than this deposit, the account is removed. The account's remaining
//!    balance is destroyed (`issuance.rs`).
//! 3. A payment that would leave its receiver below the deposit fails. A payment of 0 always succeeds and does nothing.
//! 4. All TAO is in accounts: each subnet, root included, has a keyless account that holds the TAO staked there.
//! 5. When an account is removed, its nonce is kept, so that its old transactions cannot be replayed.
//! 6. A deposit *reserves* TAO: it still belongs to the account, but is not part of its free balance. An account with
//!    reserved TAO cannot transfer its existential deposit.
//!
//! `transfer` conserves TAO. `deposit` and `withdraw` are only half of a movement: the caller must pair them with each
//! other, or with minting or destroying TAO in `issuance`, so that the balances and the burned TAO still add up to the
//! issuance.
//!
//! `state.record` lists each change of a balance for the events that subtensor's tools expect (`state/movements.rs`).
//! It never changes a result, and does nothing while a block is built or checked.

use super::{
    governance::{DEPOSITS, HOLDERS},
    issuance,
};
use crate::{
    crypto::AccountId,
    error::{CallError, ensure},
    params::NetworkParams,
    state::{Overlay, StateRead, movements::Movement, table::tables},
};
use taonet_subnets::amount::Tao;

tables! {
    BALANCES: Table<AccountId, Tao> = 11, "Free balances.";
    NONCES: Table<AccountId, u64> = 12, "The number of executed transactions of each account.";
    RESERVED: Table<AccountId, Tao> = 175, "Reserved balances.";
}

/// The minimum balance of an account.
pub const EXISTENTIAL_DEPOSIT: Tao = Tao::new(NetworkParams::DEFAULT.existential_deposit);

/// An account without a key: TAO sent there is burned, but still counts as issued.
pub const BURN_ACCOUNT: AccountId = AccountId([0; 32]);

/// The first bytes of a subnet's account. They are followed by the netuid in big-endian order, and then by zeros.
const SUBNET_ACCOUNT_PREFIX: &[u8; 14] = b"taonet/subnet/";

/// The first byte of every state key that holds a balance.
pub const BALANCES_PREFIX: u8 = BALANCES.prefix();

/// The keyless account of a subnet.
pub fn subnet_account(netuid: u16) -> AccountId {
    let mut bytes = [0; 32];
    let head = SUBNET_ACCOUNT_PREFIX.iter().copied().chain(netuid.to_be_bytes());
    for (byte, value) in bytes.iter_mut().zip(head) {
        *byte = value;
    }

    AccountId(bytes)
}

/// Whether an account belongs to a subnet. Nobody can sign for such an account.
pub fn is_subnet_account(account: &AccountId) -> bool {
    let netuid = account.0.get(14..16).and_then(|bytes| bytes.try_into().ok()).map(u16::from_be_bytes);
    netuid.is_some_and(|netuid| subnet_account(netuid) == *account)
}

/// Whether an account belongs to the network itself and has no key.
pub(crate) fn is_keyless(account: &AccountId) -> bool {
    [BURN_ACCOUNT, HOLDERS, DEPOSITS].contains(account) || is_subnet_account(account)
}

/// Whether an account is that of a subnet, or begins like those of subtensor's pallets.
pub(crate) fn is_system_account(account: &AccountId) -> bool {
    account.0.starts_with(b"modl") || is_subnet_account(account)
}

/// The free balance; zero if the account does not exist.
pub fn balance(state: &dyn StateRead, account: &AccountId) -> Tao {
    BALANCES.read(state, account)
}

/// The reserved balance (rule 6).
pub fn reserved(state: &dyn StateRead, account: &AccountId) -> Tao {
    RESERVED.read(state, account)
}

/// The reserved balances of all accounts together.
pub(crate) fn total_reserved(state: &dyn StateRead) -> Tao {
    RESERVED.iter(state).fold(Tao::ZERO, |sum, (_, held)| sum.saturating_add(held))
}

/// The nonce of an account's next transaction: the number of its executed transactions.
pub fn nonce(state: &dyn StateRead, account: &AccountId) -> u64 {
    NONCES.read(state, account)
}

/// The raw key of an account's balance, for state proofs.
pub fn balance_key(account: &AccountId) -> Vec<u8> {
    BALANCES.raw_key(account)
}

/// Decodes a balance from a raw state value. A missing value means a balance of zero. Returns `None` if the bytes are
/// invalid.
pub fn balance_of_value(value: Option<&[u8]>) -> Option<Tao> {
    value.map_or(Some(Tao::ZERO), |value| borsh::from_slice(value).ok())
}

/// All accounts with their balances, in ascending order.
pub fn balances(state: &dyn StateRead) -> Vec<(AccountId, Tao)> {
    BALANCES.iter(state).collect()
}

/// The amount that an account can spend without being removed.
pub fn spendable(state: &dyn StateRead, account: &AccountId) -> Tao {
    balance(state, account).saturating_sub(EXISTENTIAL_DEPOSIT)
}

/// Raises the nonce of `account`.
pub(crate) fn count_transaction(state: &mut Overlay<'_>, account: &AccountId) {
    let next = nonce(state, account).saturating_add(1);
    NONCES.put(state, account, &next);
}

/// Sets a balance and a nonce for a simulation. No block may call this, because it does not conserve TAO.
pub(crate) fn pretend(
    state: &mut Overlay<'_>,
    account: &AccountId,
    balance: Option<Tao>,
    nonce: Option<u64>,
) {
    if let Some(balance) = balance {
        BALANCES.put_or_remove(state, account, &balance);
    }
    if let Some(nonce) = nonce {
        NONCES.put_or_remove(state, account, &nonce);
    }
}

/// Removes the nonce of a destroyed contract. A contract has no key and never signed a transaction, so there is nothing
/// to replay.
pub(crate) fn forget_contract(state: &mut Overlay<'_>, account: &AccountId) {
    NONCES.remove(state, account);
}

/// Moves `amount`. Fails with `InsufficientBalance` if the payer has less, and with `BelowMinimum` if the receiver
/// would be left below the deposit.
pub(crate) fn transfer(
    state: &mut Overlay<'_>,
    from: &AccountId,
    to: &AccountId,
    amount: Tao,
) -> Result<(), CallError> {
    if amount.is_zero() {
        return Ok(());
    }

    // Check both sides before anything is written.
    let left = balance(state, from).checked_sub(amount).ok_or(CallError::InsufficientBalance)?;
    if from == to {
        return Ok(());
    }
    let credited = credited(state, to, amount)?;

    settle(state, from, left);
    credit(state, to, credited, amount);
    state.record([Movement::Transfer { from: *from, to: *to, amount }]);
    Ok(())
}

/// Credits an account with TAO that the caller has minted or withdrawn. Fails with `BelowMinimum` if the new balance
/// would still be below the existential deposit.
pub(crate) fn deposit(state: &mut Overlay<'_>, to: &AccountId, amount: Tao) -> Result<(), CallError> {
    if !amount.is_zero() {
        let credited = credited(state, to, amount)?;
        credit(state, to, credited, amount);
        state.record([Movement::Deposit { who: *to, amount }]);
    }
    Ok(())
}

/// Gives a fee to the author of a block. The fee is destroyed instead if the author's balance would still be below the
/// existential deposit.
pub(crate) fn pay_fee(state: &mut Overlay<'_>, author: Option<AccountId>, fee: Tao) {
    // Runtime 495 recycles all fees.
    if super::added_params::runtime(state).recycled_fees
        || deposit(state, &author.unwrap_or(BURN_ACCOUNT), fee).is_err()
    {
        issuance::destroy(state, fee);
    }
}

/// Takes `amount` from an account. The caller must deposit this TAO elsewhere or destroy it. Fails with
/// `InsufficientBalance` if the account has less.
pub(crate) fn withdraw(state: &mut Overlay<'_>, from: &AccountId, amount: Tao) -> Result<(), CallError> {
    let left = balance(state, from).checked_sub(amount).ok_or(CallError::InsufficientBalance)?;
    settle(state, from, left);
    state.record((!amount.is_zero()).then_some(Movement::Withdraw { who: *from, amount }));
    Ok(())
}

/// Reserves a part of the free balance. Fails with `InsufficientBalance` unless the existential deposit stays free.
pub(crate) fn reserve(state: &mut Overlay<'_>, who: &AccountId, amount: Tao) -> Result<(), CallError> {
    if !amount.is_zero() {
        let left = spendable(state, who).checked_sub(amount).ok_or(CallError::InsufficientBalance)?;
        BALANCES.put(state, who, &left.saturating_add(EXISTENTIAL_DEPOSIT));
        RESERVED.put(state, who, &reserved(state, who).saturating_add(amount));
        state.record([Movement::Reserved { who: *who, amount }]);
    }
    Ok(())
}

/// Frees up to `amount` of the reserved balance.
pub(crate) fn unreserve(state: &mut Overlay<'_>, who: &AccountId, amount: Tao) -> Result<(), CallError> {
    let held = reserved(state, who);
    let amount = amount.min(held);
    if !amount.is_zero() {
        let credited = credited(state, who, amount)?;
        credit(state, who, credited, amount);
        RESERVED.put_or_remove(state, who, &held.saturating_sub(amount));
        state.record([Movement::Unreserved { who: *who, amount }]);
    }
    Ok(())
}

/// Sets the free balance, and returns it. The difference is minted or destroyed. A balance below the existential
/// deposit becomes 0. Fails with `SupplyExhausted` if too little TAO can be minted.
pub(crate) fn set_balance(state: &mut Overlay<'_>, who: &AccountId, wanted: Tao) -> Result<Tao, CallError> {
    let old = balance(state, who);
    let new = if wanted < EXISTENTIAL_DEPOSIT { Tao::ZERO } else { wanted };

    if new > old {
        let more = new.saturating_sub(old);
        ensure(issuance::mint(state, more) == more, CallError::SupplyExhausted)?;
        credit(state, who, new, more);
    } else {
        settle(state, who, new);
        issuance::unmint(state, old.saturating_sub(new));
    }
    Ok(new)
}

/// The balance that `to` would have after receiving `amount`. Fails if that is below the existential deposit.
fn credited(state: &dyn StateRead, to: &AccountId, amount: Tao) -> Result<Tao, CallError> {
    let credited = balance(state, to).saturating_add(amount);
    if credited < EXISTENTIAL_DEPOSIT { Err(CallError::BelowMinimum) } else { Ok(credited) }
}

/// Stores the balance of an account that has received `amount`.
fn credit(state: &mut Overlay<'_>, account: &AccountId, balance: Tao, amount: Tao) {
    BALANCES.put(state, account, &balance);
    state.record((balance == amount).then_some(Movement::Created { account: *account, balance }));
}

/// Stores the balance that is left after a payment. Removes the account if that balance is below the existential
/// deposit.
fn settle(state: &mut Overlay<'_>, account: &AccountId, left: Tao) {
    if left >= EXISTENTIAL_DEPOSIT {
        BALANCES.put(state, account, &left);
    } else {
        // A withdrawal of 0 can name an account that does not exist.
        if state.is_recording() && !balance(state, account).is_zero() {
            state.record([Movement::Removed { account: *account, dust: left }]);
        }
        BALANCES.remove(state, account);
        issuance::destroy(state, left);
    }
}

#[cfg(test)]
mod tests {
    use super::{
        BURN_ACCOUNT, EXISTENTIAL_DEPOSIT, balance, deposit, is_subnet_account, spendable, subnet_account,
        transfer, withdraw,
    };
    use crate::{AccountId, CallError, ledger::issuance, state::Overlay, testing::dev_state};
    use std::collections::BTreeSet;
    use taonet_subnets::amount::Tao;

    const A: AccountId = AccountId([1; 32]);
    const B: AccountId = AccountId([2; 32]);

    #[test]
    fn every_subnet_has_an_account_of_its_own() {
        let all: BTreeSet<AccountId> = (0..=u16::MAX).map(subnet_account).collect();
        assert_eq!(all.len(), 1 << 16);
        assert!(all.iter().all(is_subnet_account));
        assert!(!is_subnet_account(&BURN_ACCOUNT) && !is_subnet_account(&A));
        let mut close = subnet_account(1);
        close.0[31] = 1;
        assert!(!is_subnet_account(&close));
    }

    #[test]
    fn payments_near_the_existential_deposit() {
        let base = dev_state();
        let mut state = Overlay::new(&base);
        issuance::mint(&mut state, Tao::new(2_000));
        deposit(&mut state, &A, Tao::new(2_000)).expect("the amount is above the existential deposit");
        assert_eq!(spendable(&state, &A), Tao::new(1_500));
        assert_eq!(deposit(&mut state, &B, Tao::new(499)), Err(CallError::BelowMinimum));
        assert_eq!(transfer(&mut state, &A, &B, Tao::new(499)), Err(CallError::BelowMinimum));
        // The payer is checked first.
        assert_eq!(transfer(&mut state, &B, &BURN_ACCOUNT, Tao::new(1)), Err(CallError::InsufficientBalance));
        assert_eq!(withdraw(&mut state, &A, Tao::new(2_001)), Err(CallError::InsufficientBalance));
        transfer(&mut state, &A, &B, EXISTENTIAL_DEPOSIT).expect("the payment creates B");
        transfer(&mut state, &A, &B, Tao::new(1_001)).expect("A can pay, although it is then removed");
        assert_eq!((balance(&state, &A), balance(&state, &B)), (Tao::ZERO, Tao::new(1_501)));
        assert_eq!(
            issuance::in_accounts(&state),
            issuance::in_accounts(&base).saturating_add(Tao::new(1_501))
        );
    }

    #[test]
    fn minting_stops_at_the_cap() {
        let base = dev_state();
        let mut state = Overlay::new(&base);
        let left = Tao::whole(21_000_000).saturating_sub(issuance::issuance(&state).total);
        assert_eq!(issuance::mint(&mut state, Tao::MAX), left);
        assert_eq!(issuance::mint(&mut state, Tao::new(1)), Tao::ZERO);
        issuance::destroy(&mut state, Tao::new(5));
        assert_eq!(issuance::mint(&mut state, Tao::new(1)), Tao::ZERO, "burned TAO makes no room");
        issuance::unmint(&mut state, Tao::new(5));
        assert_eq!(issuance::mint(&mut state, Tao::new(7)), Tao::new(5));
    }
}
