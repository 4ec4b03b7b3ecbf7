//! Tests of `Balances`, `SafeMode`, `Proxy`, the MEV shield, the pool's checks, and calls about a missing subnet.

use super::*;
use crate::{
    call::ProxyType,
    extensions::substrate::origins,
    extrinsic::{Edition, SPEC_VERSION, request::Request},
    ledger::subnets::Dissolution,
    testing::{change, extrinsic},
};
use parity_scale_codec::{Compact, Encode};

const SUDO: [u8; 2] = [12, 0];

/// The first error in the events of a call, or its own.
fn innermost(result: Result<Vec<Event>, CallError>) -> Result<(), CallError> {
    let failure = |event: Event| match event {
        Event::Sudid { error } | Event::ProxyExecuted { error, .. } => error,
        _ => None,
    };
    result?.into_iter().find_map(failure).map_or(OK, Err)
}

/// Executes a call of the public network, without its fee.
fn request(net: &mut Bare, signer: &str, call: impl Encode) -> Result<(), CallError> {
    let (request, block) =
        (Request::decode(&call.encode(), Edition::Short, None).expect("a call"), net.block);
    innermost(net.change(|state| origins::dispatch(state, &block, &account(signer), 1, &request)))
}

fn grant(delegate: &str, proxy_type: ProxyType) -> Call {
    Call::AddProxy { delegate: account(delegate), proxy_type, delay: 0 }
}

fn for_bob(call: impl Encode) -> impl Encode {
    ([16u8, 0, 0], account("//Bob"), None::<u8>, call)
}

fn remark() -> impl Encode {
    ([0u8, 0], vec![7u8])
}

/// What the mempool says to an extrinsic of `//poor`, after these calls of `//Bob`.
/// The order is that of [`four_results`].
fn admitted(before: &[Call], sent: impl Encode) -> [Result<(), &'static str>; 4] {
    let networks = [
        (Runtime::up_to(495), Revision::FIRST),
        (Runtime::FIRST, Revision::LATEST),
        (Runtime::up_to(495), Revision::LATEST),
        (Runtime::LATEST, Revision::LATEST),
    ];
    networks.map(|(runtime, revision)| {
        let genesis = two_subnets().with_runtime(runtime).with_revision(revision);
        let mut chain = MemoryChain::new(&genesis).expect("the genesis builds");
        change(&mut chain, |state| {
            for one in before {
                call(state, 0, "//Bob", one).expect("the preparation succeeds");
            }
        });
        let transaction = extrinsic(&chain, "//poor", SPEC_VERSION, &sent.encode());
        admit(&chain.state, 1, &transaction).map_err(|error| error.name())
    })
}

#[test]
fn an_account_with_a_deposit_stays_alive() {
    let leave = |rao: u64, to: &str| {
        results(|net| {
            net.must("//Bob", grant("//Eve", ProxyType::Any));
            let amount = accounts::balance(&net.state, &account("//Bob")).units() - rao;
            request(net, "//Bob", ([5u8, 0, 0], account(to), Compact(amount)))
        })
    };
    assert_eq!(leave(500, "//Eve"), [OK; 3]);
    assert_eq!(leave(499, "//Eve"), [Err(NotExpendable), Err(Frozen), Err(Frozen)]);
    assert_eq!(leave(0, "//Bob"), [OK, Err(Frozen), Err(Frozen)]);
    for (who, rao, expected) in
        [("//Bob", 499u64, Err(ConsumerRemaining)), ("//Bob", 500, OK), ("//Eve", 0, OK)]
    {
        let set = results(|net| {
            net.must("//Bob", grant("//Eve", ProxyType::Any));
            request(net, "//Alice", (SUDO, [5u8, 8, 0], account(who), Compact(rao)))
        });
        assert_eq!(set, [OK, expected, expected], "{who} {rao}");
    }
}

#[test]
fn root_enters_and_leaves_safe_mode_once() {
    let twice = results(|net| [1u8, 1, 4, 4].map(|number| request(net, "//Alice", (SUDO, [20, number]))));
    let right = [OK, Err(SafeModeIsOn), OK, Err(SafeModeIsOff)];
    assert_eq!(twice, [[OK, OK, OK, Err(NotInSafeMode)], right, right]);
}

#[test]
fn a_restricted_proxy_cannot_make_its_real_account_pay() {
    let rows = [
        (ProxyType::NonTransfer, true, Err(ProxyFiltered)),
        (ProxyType::NonTransfer, false, OK),
        (ProxyType::Any, true, OK),
    ];
    for (proxy_type, pays, expected) in rows {
        let agreed = results(|net| {
            net.must("//Bob", grant("//Eve", proxy_type));
            request(net, "//Eve", for_bob(([16u8, 11, 0], account("//Eve"), pays)))
        });
        assert_eq!(agreed, [OK, OK, expected], "{proxy_type:?} {pays}");
    }
}

#[test]
fn a_proxy_does_not_hide_a_nested_batch_all() {
    for (outer, inner, expected) in [(2u8, 2u8, Err(CallFiltered)), (0, 2, OK), (2, 0, OK)] {
        let nested = results(|net| {
            net.must("//Bob", grant("//Eve", ProxyType::Any));
            request(net, "//Eve", ([11, outer], vec![for_bob(([11, inner], vec![remark()]))]))
        });
        assert_eq!(nested, [OK, OK, expected], "{outer} {inner}");
    }
}

#[test]
fn up_to_runtime_495_an_announced_swap_that_is_due_can_be_shielded() {
    let ciphertext = ([0u8; 16], 1_088u16, [0u8; 1_200]).encode();
    let shield = |net: &mut Bare| request(net, "//Eve", ([30u8, 1], &ciphertext));
    let shielded = results_up_to_495(|net| {
        net.must("//Eve", Call::AnnounceColdkeySwap { new_coldkey_hash: Hash([1; 32]) });
        assert_eq!(shield(net), Err(ColdkeySwapAnnounced));
        let swap =
            crate::ledger::swaps::announcement(&net.state, &account("//Eve")).expect("it is announced");
        net.block.number = swap.executable_at;
        let when_due = shield(net);
        assert_eq!(request(net, "//Eve", remark()), Err(ColdkeySwapAnnounced));
        net.must("//Eve", Call::DisputeColdkeySwap);
        assert_eq!(shield(net), Err(ColdkeySwapDisputed));
        when_due
    });
    assert_eq!(shielded, [Err(ColdkeySwapAnnounced), OK, OK]);
}

#[test]
fn the_signer_of_an_extrinsic_needs_an_account() {
    let (poor, hotkey, refused) = (account("//poor"), account("//val-a"), Err("CannotPayFee"));
    let sponsor = [grant("//poor", ProxyType::Any), Call::SetRealPaysFee { delegate: poor, pays_fee: true }];
    // Today, a delegate whose fee the real account pays needs none.
    assert_eq!(admitted(&sponsor, for_bob(remark())), [Ok(()), refused, refused, Ok(())]);
    let gift = Call::TransferStake {
        destination_coldkey: poor,
        hotkey,
        origin_netuid: 1,
        destination_netuid: 1,
        amount: Alpha::whole(5),
        min_received: Alpha::ZERO,
    };
    let sell = ([7u8, 3], hotkey, 1u16, Alpha::whole(1).units());
    assert_eq!(admitted(&[buy("//val-a", 1, 100), gift], sell), [Ok(()), refused, Ok(()), Ok(())]);
}

#[test]
fn a_fee_leaves_the_existential_deposit() {
    let chain = chain();
    let body = extrinsic(&chain, "//poor", SPEC_VERSION, &remark().encode()).body;
    let fee = crate::fees::fee(&params::settings(&chain.state), &body);
    for (left, expected) in [(499, Err("CannotPayFee")), (500, Ok(()))] {
        let fund = Call::Transfer { to: body.signer, amount: fee.saturating_add(Tao::new(left)) };
        assert_eq!(admitted(&[fund], remark()), [Ok(()), expected, expected, expected], "{left}");
    }
}

#[test]
fn the_mempool_says_why_a_hotkey_cannot_commit() {
    let old = Err("AccountNotAllowedCommit");
    for (netuid, name) in [(1u16, "HotKeyNotRegisteredInSubNet"), (77, "SubnetNotExists")] {
        assert_eq!(admitted(&[], ([18u8, 0], netuid, Compact(0u32))), [old, Ok(()), Err(name), Err(name)]);
    }
}

#[test]
fn root_hears_that_a_subnet_is_missing() {
    let netuid = 77;
    for call in [
        Call::UpdateSymbol { netuid, symbol: "x".to_owned() },
        Call::EnableVotingPowerTracking { netuid },
        Call::DisableVotingPowerTracking { netuid },
        Call::SetParam { netuid: Some(netuid), param: ParamId::voting_power_ema_alpha, value: 1 },
    ] {
        let expected = [SubnetDoesNotExist, SubnetDoesNotExist, SubnetNotExists].map(Err);
        assert_eq!(results(|net| net.verdict("//Alice", &call)), expected, "{call:?}");
    }
    let again = results(|net| {
        let begun = Dissolution { pot: Tao::ZERO, claims: 0, summed_to: None };
        net.change(|state| subnets::put_dissolution(state, 2, &begun));
        net.verdict("//Alice", &Call::DissolveNetwork { netuid: 2 })
    });
    assert_eq!(again, [OK, Err(SubnetNotExists), Err(SubnetNotExists)]);
}
