//! Tests of the Ethereum addresses of neurons, and of voting power.

use super::{evm_keys, voting_power};
use crate::{
    CallError::*,
    calls::tests::{
        properties::Bare,
        single_calls::{make, started},
        *,
    },
    ethereum::Address,
};

fn evm_association(netuid: u16, hotkey: &AccountId, secret: u8) -> Call {
    evm_keys::association(netuid, hotkey, [secret; 32]).expect("a valid key")
}

fn set(netuid: Option<u16>, param: ParamId, value: i128) -> Call {
    Call::DevSetParam { netuid, param, value }
}

#[test]
fn an_association_needs_a_neuron_and_the_signature_of_the_address() {
    let of = |uri| evm_association(1, &account(uri), 1);
    let changed = |change: fn(&mut u64, &mut Vec<u8>)| {
        let mut call = of("//m1");
        if let Call::AssociateEvmKey { block_number, signature, .. } = &mut call {
            change(block_number, signature);
        }
        call
    };
    let associated = |state: &mut Overlay<'_>| {
        call(state, 1, "//m1", &evm_association(1, &account("//m1"), 2)).expect("the first association");
    };
    let crowded = |state: &mut Overlay<'_>| {
        for byte in 1..=32 {
            let hotkey = AccountId([byte; 32]);
            stakes::own(state, &hotkey, &account("//Bob"));
            crate::ledger::registration::append(state, 1, &hotkey, 1);
            dispatch(state, &block(1), &hotkey, &evm_association(1, &hotkey, 1)).expect("there is room");
        }
    };
    let rows: Vec<Row> = vec![
        ("no owner", |_| {}, "//new", of("//new"), HotKeyNotRegisteredInSubNet),
        ("no UID", |_| {}, "//m1", evm_association(9, &account("//m1"), 1), HotKeyNotRegisteredInSubNet),
        ("too soon", associated, "//m1", of("//m1"), EvmKeyAssociateRateLimitExceeded),
        ("short", |_| {}, "//m1", changed(|_, signature| signature.truncate(64)), UnableToRecoverPublicKey),
        ("another block", |_| {}, "//m1", changed(|block, _| *block += 1), InvalidRecoveredPublicKey),
        ("another hotkey", |_| {}, "//m1", of("//m4"), InvalidRecoveredPublicKey),
        ("33 neurons", crowded, "//m1", of("//m1"), EvmKeyAssociationLimitExceeded),
    ];
    check_errors(7_200, rows);
}

fn address(call: &Call) -> Address {
    let Call::AssociateEvmKey { evm_key, .. } = call else { unreachable!() };
    *evm_key
}

#[test]
fn an_address_and_a_voting_power_follow_a_hotkey_swap_and_end_with_the_subnet() {
    let (mut chain, hotkey, new_hotkey) = (started(), account("//val-b"), account("//new"));
    let [first, second] = [1, 2].map(|secret| evm_association(1, &hotkey, secret));
    let uid = neurons::uid(&chain.state, 1, &hotkey).expect("a validator");
    make(&mut chain, "//val-b", first.clone());
    make(&mut chain, "//Alice", Call::EnableVotingPowerTracking { netuid: 1 });
    chain.block.number += 7_199;
    chain.next_block();
    make(&mut chain, "//val-b", second.clone());
    let power =
        |chain: &Bare, hotkey| voting_power::of_subnet(&chain.state, 1)?.of_hotkeys.get(&hotkey).copied();
    let before = power(&chain, hotkey).expect("an epoch has run");
    make(&mut chain, "//Ferdie", Call::SwapHotkey { hotkey, new_hotkey, netuid: None });
    assert_eq!([hotkey, new_hotkey].map(|one| power(&chain, one)), [None, Some(before)]);
    assert_eq!(evm_keys::of_uid(&chain.state, 1, uid), Some((address(&second), 7_201)));
    let uids = [&first, &second].map(|call| evm_keys::uids(&chain.state, 1, address(call)));
    assert_eq!(uids, [vec![], vec![(uid, 7_201)]]);
    // The invariants include that no table keeps an entry of a dissolved subnet.
    make(&mut chain, "//Alice", Call::DissolveNetwork { netuid: 1 });
    assert!(!subnets::exists(&chain.state, 1));
}

#[test]
fn voting_power_follows_the_stake_until_the_grace_period_ends() {
    let (mut chain, netuid, hotkey) = (started(), 1, account("//val-a"));
    let (enable, disable) =
        (Call::EnableVotingPowerTracking { netuid }, Call::DisableVotingPowerTracking { netuid });
    assert_eq!(chain.call("//Eve", &enable), Err(BadOrigin));
    assert_eq!(chain.call("//Alice", &disable), Err(VotingPowerTrackingNotEnabled));
    make(&mut chain, "//Alice", enable);
    make(&mut chain, "//Alice", set(Some(1), ParamId::voting_power_ema_alpha, 250_000_000_000_000_000));
    // Without weight for root stake, only the subnet's own payouts change a stake weight.
    let mut state = Overlay::new(&chain.state);
    with_network(&mut state, |network| network.tao_weight = 0);
    let changes = state.into_changes();
    chain.state.apply(&changes);
    let mut expected = 0;
    for _ in 0..3 {
        let stake = loop {
            let stake = children::stake_weight(&chain.state, netuid, &hotkey);
            if chain.next_block().iter().any(|event| matches!(event, Event::EpochRan { netuid: 1, .. })) {
                break stake;
            }
        };
        expected = (stake + 3 * expected) / 4;
        let power = voting_power::of_subnet(&chain.state, netuid).expect("it is tracked").of_hotkeys;
        assert!(
            expected > 0 && power[&hotkey] == expected && !power.contains_key(&account("//m1")),
            "{power:?}"
        );
    }
    make(&mut chain, "//Alice", disable);
    let end = Event::VotingPowerTrackingDisabled { netuid };
    chain.block.number += 100_798;
    assert!(!chain.next_block().contains(&end));
    assert!((0..7).any(|_| chain.next_block().contains(&end)));
    assert_eq!(voting_power::of_subnet(&chain.state, netuid), None);
}
