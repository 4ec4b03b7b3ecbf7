//! Precompiles for proxies. A proxy lets a *delegate* make some types of calls in the name of a *real* account.
//!
//! Deviation: a contract does not know its transaction's position in the block. The `ext_index` of a pure account that
//! it creates is 0.

use super::Caller;
use crate::{
    Call, CallError, ProxyType,
    extensions::{
        evm::contracts::abi::{self, Argument, Arguments},
        substrate::{
            extrinsic::{Edition, request::Request},
            origins,
        },
    },
    ledger::proxies::{self, Deposit, MAX_PENDING, MAX_PROXIES, Pure},
    old_rules,
};

functions! { state, value, caller;
    // The staking precompiles have a short form for the type `Staking`.
    0x801 {
        write "addProxy(bytes32)" (delegate) => Call::AddProxy { delegate, proxy_type: ProxyType::Staking, delay: 0 };
        write "removeProxy(bytes32)" (delegate)
            => Call::RemoveProxy { delegate, proxy_type: ProxyType::Staking, delay: 0 };
    }
    0x805 {
        write "addProxy(bytes32)" (delegate) => Call::AddProxy { delegate, proxy_type: ProxyType::Staking, delay: 0 };
        write "removeProxy(bytes32)" (delegate)
            => Call::RemoveProxy { delegate, proxy_type: ProxyType::Staking, delay: 0 };
    }
    0x80b {
        write "addProxy(bytes32,uint8,uint32)" (delegate, proxy_type, delay)
            => Call::AddProxy { delegate, proxy_type, delay };
        write "removeProxy(bytes32,uint8,uint32)" (delegate, proxy_type, delay)
            => Call::RemoveProxy { delegate, proxy_type, delay };
        write "removeProxies()" () => Call::RemoveProxies;
        write "pokeDeposit()" () => Call::PokeDeposit;
        write "announce(bytes32,bytes32)" (real, call_hash) => Call::Announce { real, call_hash };
        write "removeAnnouncement(bytes32,bytes32)" (real, call_hash) => Call::RemoveAnnouncement { real, call_hash };
        write "rejectAnnouncement(bytes32,bytes32)" (delegate, call_hash)
            => Call::RejectAnnouncement { delegate, call_hash };
        write "setRealPaysFee(bytes32,bool)" (delegate, pays_fee) => Call::SetRealPaysFee { delegate, pays_fee };
        write "killPureProxy(bytes32,uint8,uint16,uint32,uint32)" (spawner, proxy_type, index, height, ext_index)
            => Call::KillPure { spawner, proxy_type, index, height, ext_index };
        answer "createPureProxy(uint8,uint32,uint16)" (proxy_type, delay, index) => {
            caller.dispatch(caller.address, &Call::CreatePure { proxy_type, delay, index })?;
            let height = u32::try_from(caller.backend.environment.block.number).unwrap_or(u32::MAX);
            abi::encode(Pure { spawner: caller.address.account(), height, ext_index: 0, proxy_type, index }.account())
        };
        act "proxyCall(bytes32,uint8[],uint8[])" (real: crate::AccountId, forced: Vec<u16>, call: Vec<u16>) => {
            // Build the SCALE encoding of `Proxy.proxy`: pallet 16, call 0, an address of the form `Id` (variant 0),
            // an optional proxy type, and the inner call.
            let forced = bytes(&forced)?.first().map_or(vec![0], |number| vec![1, *number]);
            proxy_call(caller, &[&[16, 0, 0][..], &real.0, &forced, &bytes(&call)?].concat())
        };

        read "getProxies(bytes32)" (real) => Vec::from_iter(
            proxies::grants(state, &real).iter().map(|grant| (grant.delegate, grant.proxy_type as u16, grant.delay))
        );
        read "getProxyDeposit(bytes32)" (real) => Deposit::GRANTS.of(proxies::grants(state, &real).len());
        read "getAnnouncements(bytes32)" (delegate) => {
            let all = proxies::announcements(state, &delegate);
            let rows = Vec::from_iter(all.iter().map(|item| (item.real, item.call_hash, item.height)));
            (rows, Deposit::ANNOUNCEMENTS.of(all.len()))
        };
        read "isRealPaysFee(bytes32,bytes32)" (real, delegate) => proxies::real_pays_fee(state, &real, &delegate);
    }
    0x812 {
        read "getProxyConstants()" () => [
            Deposit::GRANTS.base, Deposit::GRANTS.factor, MAX_PROXIES as u64, MAX_PENDING as u64,
            Deposit::ANNOUNCEMENTS.base, Deposit::ANNOUNCEMENTS.factor,
        ];
    }
}

impl Argument for ProxyType {
    fn read(from: &mut Arguments<'_>) -> Option<ProxyType> {
        // Older runtimes lack `Lending`, and a contract has no use for a type that allows nothing.
        ProxyType::ALL.get(usize::from(u8::read(from)?)).copied().filter(|kind| *kind != ProxyType::Lending)
    }
}

/// The bytes of a `uint8[]`, which has a word for each byte.
fn bytes(items: &[u16]) -> Result<Vec<u8>, CallError> {
    items.iter().map(|item| u8::try_from(*item).map_err(|_| CallError::InvalidPrecompileCall)).collect()
}

/// Makes an encoded `Proxy.proxy`, with the rights that it would have in an extrinsic. Fails if the inner call fails.
fn proxy_call(caller: &mut Caller<'_, '_, '_>, encoded: &[u8]) -> Result<(), CallError> {
    let unknown = old_rules::precompiles::unknown_call(caller.backend.state);
    let edition = Edition::of_calls(caller.backend.state);
    let request = Request::decode(encoded, edition, unknown).ok_or(CallError::UndecodableCall)?;
    let Request::Proxy(call, ..) = &request else { return Err(CallError::UndecodableCall) };
    caller.pay_for(caller.address, call)?;

    let backend = &mut *caller.backend;
    let signer = caller.address.account();
    let events = origins::dispatch(backend.state, &backend.environment.block, &signer, 0, &request)?;

    // A proxy call succeeds even if its inner call fails, and reports the error in its last event.
    if let Some(crate::Event::ProxyExecuted { error: Some(error), .. }) = events.last() {
        return Err(*error);
    }
    backend.emit(events);
    Ok(())
}
