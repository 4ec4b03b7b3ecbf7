//! Deposit addresses, through which an Ethereum wallet can pay an ordinary account (contracts.md section 1).
//!
//! Nobody has the Ethereum key of such an address. The account claims the TAO with `EvmWithdraw` instead.

use super::ethereum::Address;
use crate::calls::prelude::*;

/// Checks that `signer` can take `amount` from `address`.
pub(crate) fn check_withdrawal(
    state: &dyn StateRead,
    signer: &AccountId,
    address: Address,
    amount: Tao,
) -> Result<(), CallError> {
    ensure(address == Address::for_deposits(signer), CallError::BadOrigin)?;
    ensure(accounts::balance(state, &address.account()) >= amount, CallError::FundsUnavailable)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        ProxyType,
        calls::tests::fund,
        testing::{account, call, dev_state},
    };

    #[test]
    fn an_account_withdraws_only_what_its_own_address_has() {
        let base = dev_state();
        let mut state = Overlay::new(&base);
        let signer = account("//new");
        let address = Address(signer.0[..20].try_into().expect("20 bytes"));
        let withdraw = |rao| Call::EvmWithdraw { address, amount: Tao::new(rao) };

        let deposit = Call::Transfer { to: address.account(), amount: Tao::new(3_000) };
        call(&mut state, 1, "//payer", &fund("//payer", 3_000)).expect("minted");
        call(&mut state, 1, "//payer", &deposit).expect("deposited");

        assert_eq!(call(&mut state, 1, "//Alice", &withdraw(1_000)), Err(CallError::BadOrigin));
        assert_eq!(call(&mut state, 1, "//new", &withdraw(3_001)), Err(CallError::FundsUnavailable));
        assert_eq!(call(&mut state, 1, "//new", &withdraw(499)), Err(CallError::BelowMinimum));

        for rao in [1_000, 2_000] {
            let moved = Event::Transfer { from: address.account(), to: signer, amount: Tao::new(rao) };
            assert_eq!(call(&mut state, 1, "//new", &withdraw(rao)), Ok(vec![moved]));
        }
        assert_eq!(accounts::balance(&state, &signer), Tao::new(3_000));
        assert_eq!(accounts::balance(&state, &address.account()), Tao::ZERO);

        let proxies = ProxyType::ALL.iter().filter(|proxy_type| proxy_type.allows(&withdraw(1)));
        assert!(proxies.eq([&ProxyType::Any]));
    }
}
