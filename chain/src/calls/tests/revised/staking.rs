//! Stake, takes and locks.

use super::*;
use crate::genesis::GenesisSubnet;

#[test]
fn unstaking_everything_tries_16_stakes() {
    let with_20_subnets = |mut genesis: Genesis| {
        let first = genesis.subnets[0].clone();
        genesis.subnets.extend((3..=20).map(|netuid| GenesisSubnet {
            netuid,
            started: netuid != 3,
            ..first.clone()
        }));
        genesis
    };
    let (hotkey, coldkey, min_received) = (account("//val-b"), account("//Two"), Tao::ZERO);
    for call in [Call::UnstakeAll { hotkey, min_received }, Call::UnstakeAllAlpha { hotkey, min_received }] {
        let left = results_of(with_20_subnets, |net| {
            // The locked stake counts. The empty one and the subnet that is not started do not.
            net.must("//Two", lock("//val-b", 1, 500));
            net.must("//Two", Call::RemoveStakeFullLimit { hotkey, netuid: 2, limit: None });
            net.must("//Two", call.clone());
            Vec::from_iter(
                (1..=20).filter(|netuid| !stakes::stake(&net.state, *netuid, &hotkey, &coldkey).is_zero()),
            )
        });
        assert_eq!(left, [vec![1, 3], vec![1, 3], vec![1, 3, 19, 20]]);
    }
}

#[test]
fn selling_a_whole_stake_first_checks_the_subnet() {
    let call = Call::RemoveStakeFullLimit { hotkey: account("//val-b"), netuid: 9, limit: None };
    assert_eq!(
        results(|net| net.verdict("//Two", &call)),
        [SubtokenDisabled, SubtokenDisabled, SubnetNotExists].map(Err)
    );
}

#[test]
fn a_transferred_lock_follows_the_stake() {
    // Ferdie owns `//val-b` and `//second`. The results are the hotkey of Eve's lock, and whether it has conviction.
    let table = [
        ("//val-c", false, Ok(("//val-c", false))),
        ("//second", false, Ok(("//second", true))),
        ("//val-c", true, Err(LockHotkeyMismatch)),
    ];
    for (to, has_lock, right) in table {
        let found = results(|net| -> Result<_, CallError> {
            net.must("//Ferdie", Call::TryAssociateHotkey { hotkey: account("//second") });
            net.must("//Eve", Call::SetRejectLockedAlpha { enabled: false });
            net.must("//Two", lock("//val-b", 1, 990));
            net.block.number = 1_000;
            if has_lock {
                net.must("//Two", give("//val-b", "//val-b", 100));
            }
            net.call("//Two", &give("//val-b", to, 400))?;
            let (hotkey, held) = locks::lock(&net.state, 1, &account("//Eve")).expect("a lock");
            Ok((hotkey, held.conviction.to_bits() > 0))
        });
        let old = Ok((account("//val-b"), true));
        assert_eq!(
            found,
            [old, old, right.map(|(hotkey, has_conviction)| (account(hotkey), has_conviction))]
        );
    }
}

#[test]
fn a_move_within_a_subnet_makes_a_delegate() {
    let found = results(|net| {
        net.must("//Two", give("//val-b", "//m2", 1));
        stakes::take(&net.state, &account("//m2")).is_some()
    });
    assert_eq!(found, [false, false, true]);
}

#[test]
fn a_first_take_must_be_in_the_range() {
    let hotkey = account("//m1");
    let table = [
        (Call::DecreaseTake { hotkey, take: u16::MAX }, Err(DelegateTakeTooHigh)),
        (Call::IncreaseTake { hotkey, take: 99 }, Err(DelegateTakeTooLow)),
        (Call::IncreaseTake { hotkey, take: 100 }, OK),
    ];
    for (call, right) in table {
        let found = results(|net| {
            net.change(|state| with_network(state, |network| network.min_delegate_take = 100));
            net.verdict("//Two", &call)
        });
        assert_eq!(found, [OK, right, right], "{call:?}");
    }
}

#[test]
fn a_take_first_has_its_range_checked_and_then_its_owner_and_direction() {
    let increase = |uri, take| Call::IncreaseTake { hotkey: account(uri), take };
    let decrease = |uri, take| Call::DecreaseTake { hotkey: account(uri), take };
    let table = [
        (increase("//nobody", u16::MAX), Err(HotKeyAccountNotExists), Err(DelegateTakeTooHigh)),
        (decrease("//m2", 99), Err(NonAssociatedColdKey), Err(DelegateTakeTooLow)),
        (increase("//m1", 500), Err(DelegateTakeTooLow), Err(DelegateTakeTooLow)),
        (decrease("//m1", u16::MAX), Err(DelegateTakeTooLow), Err(DelegateTakeTooHigh)),
        (increase("//m1", u16::MAX), Err(DelegateTakeTooHigh), Err(DelegateTakeTooHigh)),
        (decrease("//m1", 99), Err(DelegateTakeTooLow), Err(DelegateTakeTooLow)),
        (decrease("//m1", 100), OK, OK),
    ];
    for (call, old, right) in table {
        let found = results(|net| {
            net.change(|state| with_network(state, |network| network.min_delegate_take = 100));
            net.must("//Two", increase("//m1", 500));
            net.verdict("//Two", &call)
        });
        assert_eq!(found, [old, right, right], "{call:?}");
    }
}

#[test]
fn only_root_has_a_threshold_for_baskets() {
    let call = Call::SetParam { netuid: Some(1), param: ParamId::root_claim_threshold, value: 1 };
    assert_eq!(
        then_and_now(|net| net.verdict("//Alice", &call)),
        [ReplacedByBaskets, InvalidRootClaimThreshold].map(Err)
    );
}
