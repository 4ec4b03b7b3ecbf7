//! Tests of smaller rules that runtime 425 lacks. Where it helps, a test also shows what that runtime does.

use super::{properties::Bare, *};
use crate::{
    call::Field,
    extensions::baskets::tests::two_subnets,
    ledger::{baskets, burned, epochs::Earnings, subnets::Pending, suspension},
    params::runtimes::Runtime,
    step::step_observed,
    testing::extrinsic,
};
use parity_scale_codec::Encode;
use std::assert_matches;

const TAO: u64 = 1_000_000_000;

/// The same network under runtime 425 and under the newest one.
fn chains() -> [MemoryChain; 2] {
    [Runtime::FIRST, Runtime::LATEST].map(chain_with)
}

fn chain_with(runtime: &Runtime) -> MemoryChain {
    MemoryChain::new(&two_subnets().with_runtime(runtime)).expect("the genesis builds")
}

/// The same network under runtimes 425 and 495, and under the newest one.
fn three_chains() -> [MemoryChain; 3] {
    [Runtime::FIRST, Runtime::up_to(495), Runtime::LATEST].map(chain_with)
}

fn both() -> [Bare; 2] {
    chains().map(|chain| Bare { state: chain.state, block: block(1) })
}

fn stake_of(net: &Bare, netuid: u16, hotkey: &str, coldkey: &str) -> u64 {
    stakes::stake(&net.state, netuid, &account(hotkey), &account(coldkey)).units()
}

/// Moves stake of `//val-b` on subnet 1 to `//val-c`.
fn move_stake(destination_netuid: u16, amount: u64) -> Call {
    let (origin_hotkey, destination_hotkey) = (account("//val-b"), account("//val-c"));
    let (amount, min_received) = (Alpha::new(amount), Alpha::ZERO);
    Call::MoveStake {
        origin_hotkey,
        destination_hotkey,
        origin_netuid: 1,
        destination_netuid,
        amount,
        min_received,
    }
}

#[test]
fn a_move_with_a_limit_works_under_runtime_425_too() {
    let (origin_hotkey, destination_hotkey) = (account("//val-b"), account("//val-c"));
    let (origin_netuid, destination_netuid, amount) = (1, 2, Alpha::whole(1_000));
    let limited = |allow_partial| Call::MoveStakeLimit {
        origin_hotkey,
        destination_hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        limit: 800_000_000,
        allow_partial,
    };
    for mut net in both() {
        assert_eq!(net.call("//Two", &limited(false)), Err(CallError::SlippageTooHigh));
        assert_matches!(net.must("//Two", limited(true)).last(), Some(Event::StakeMoved { .. }));
        // With equal pools of 4,000 alpha, 4,000 / 2 / 0.8 - 4,000 / 2 = 500 alpha fit the limit.
        assert!(stake_of(&net, 1, "//val-b", "//Two").abs_diff(500 * TAO) < 10);
        assert!(stake_of(&net, 2, "//val-c", "//Two").abs_diff(400 * TAO) < TAO);
    }
}

#[test]
fn a_transfer_can_change_the_hotkey_under_runtime_425_too() {
    let (destination_coldkey, amount, min_received) = (account("//Eve"), Alpha::whole(8), Alpha::ZERO);
    let (origin_hotkey, destination_hotkey) = (account("//val-b"), account("//val-c"));
    let (origin_netuid, destination_netuid) = (1, 1);
    let give = Call::TransferStakeAndHotkey {
        destination_coldkey,
        origin_hotkey,
        destination_hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        min_received,
    };
    for mut net in both() {
        let (origin_coldkey, tao) = (account("//Two"), Tao::whole(10));
        let event = Event::StakeAndHotkeyTransferred {
            origin_coldkey,
            destination_coldkey,
            origin_hotkey,
            destination_hotkey,
            origin_netuid,
            destination_netuid,
            tao,
        };
        assert_eq!(net.must("//Two", give.clone()).last(), Some(&event));
        assert_eq!(stake_of(&net, 1, "//val-c", "//Eve"), 8 * TAO);
        net.change(|state| with_params(state, |subnet| subnet.transfers_enabled = false));
        assert_eq!(net.call("//Two", &give), Err(CallError::TransferDisallowed));
    }
}

#[test]
fn the_limits_of_a_move() {
    use CallError::{AmountTooLow, NotEnoughStakeToWithdraw};
    // `//Two` has 1,000 alpha, at a price of 1.25.
    let table = [
        (move_stake(1, u64::MAX), [Ok(0), Ok(0)]),
        (move_stake(1, 1_000 * TAO + 1), [Ok(0), Err(NotEnoughStakeToWithdraw)]),
        (move_stake(1, 80_000), [Err(AmountTooLow), Ok(1_000 * TAO - 80_000)]),
        (move_stake(1, 79_999), [Err(AmountTooLow), Err(AmountTooLow)]),
        (move_stake(2, 800_000), [Err(AmountTooLow), Err(AmountTooLow)]),
    ];
    for (call, expected) in table {
        let left =
            both().map(|mut net| net.call("//Two", &call).map(|_| stake_of(&net, 1, "//val-b", "//Two")));
        assert_eq!(left, expected, "{call:?}");
    }
}

#[test]
fn the_retired_calls_of_owners_do_nothing() {
    let calls = [
        (([7u8, 139], 1u16, 400u16).encode(), ParamId::tempo, 400, [true, false]),
        (([7u8, 140], 1u16, 20_000u32).encode(), ParamId::activity_cutoff_factor, 20_000, [true, false]),
        (([19u8, 30], 1u16, 400u16).encode(), ParamId::tempo, 400, [true, true]),
        (([19u8, 97], 1u16, 20_000u32).encode(), ParamId::activity_cutoff_factor, 20_000, [true, true]),
    ];
    for (bytes, param, value, expected) in calls {
        let is_set = chains().map(|mut chain| {
            let transaction = extrinsic(&chain, "//Alice", crate::extrinsic::SPEC_VERSION, &bytes);
            assert_eq!(chain.produce(vec![transaction]).1.receipts[0].result, Ok(()));
            added_params::value(&chain.state, Some(1), param) == Some(value)
        });
        assert_eq!(is_set, expected, "{bytes:?}");
    }
}

#[test]
fn only_runtime_495_recycles_fees() {
    let sale = Call::RemoveStake { hotkey: account("//val-b"), netuid: ROOT, amount: Alpha::whole(1) };
    // The second signer has no TAO, so its stake pays.
    for (signer, call) in [("//Two", Call::Remark { bytes: Vec::new() }), ("//Ferdie", sale)] {
        let destroyed = three_chains().map(|mut chain| {
            let all = Call::TransferAll { to: account("//One"), keep_alive: false };
            chain.produce(vec![signed(&chain, "//Ferdie", all)]);
            let mut idle = chain.clone();
            idle.produce(Vec::new());
            let (_, outcome) = chain.produce(vec![signed(&chain, signer, call.clone())]);
            assert_eq!((outcome.receipts[0].result, violations(&chain.state)), (Ok(()), vec![]));
            let total = |chain: &MemoryChain| issuance::in_accounts(&chain.state);
            assert!(!outcome.receipts[0].fee.is_zero());
            (total(&idle).saturating_sub(total(&chain)), outcome.receipts[0].fee)
        });
        assert_eq!(destroyed.map(|(tao, _)| tao), [Tao::ZERO, destroyed[1].1, Tao::ZERO], "{call:?}");
    }
}

fn join_root(hotkey: &str) -> Call {
    Call::RootRegister { hotkey: account(hotkey) }
}

fn with_root(net: &mut Bare, change: impl FnOnce(&mut SubnetParams)) {
    let mut values = params::subnet(&net.state, ROOT);
    change(&mut values);
    net.change(|state| params::put_subnet(state, ROOT, &values));
}

#[test]
fn a_slot_on_root_costs_tao_and_lends_to_every_owner() {
    let mut net = Bare::with_two_subnets();
    net.next_block();
    assert_eq!(net.call("//nobody", &join_root("//new")), Err(CallError::InsufficientTaoBalance));
    let (price, issued) = (net.subnet(ROOT).burn, issuance::issuance(&net.state).total);
    let burned = issuance::removed(&net.state).burned;
    assert!(
        net.must("//Eve", join_root("//new"))
            .contains(&Event::PricePaid { who: account("//Eve"), amount: price })
    );
    // Burned TAO still counts as issued.
    assert_eq!(issuance::removed(&net.state).burned, burned.saturating_add(price));
    assert_eq!(issuance::issuance(&net.state).total, issued);
    assert!(!price.is_zero() && net.subnet(ROOT).burn > price);
    net.must("//Eve", Call::RegisterNetwork { hotkey: account("//owner") });
    for (netuid, owner) in [(1, "//val-a"), (2, "//val-a"), (3, "//owner")] {
        assert_eq!(children::parents(&net.state, netuid, &account(owner)), [(u64::MAX, account("//new"))]);
    }
}

#[test]
fn a_full_root_replaces_the_poorest_member_that_is_not_immune() {
    let mut net = Bare::with_two_subnets();
    with_root(&mut net, |root| {
        (root.max_allowed_uids, root.immunity_period, root.target_registrations) = (4, 3, 9);
    });
    net.next_block();
    net.must("//Eve", join_root("//new"));
    net.next_block();
    assert_eq!(net.call("//Eve", &join_root("//newer")), Err(CallError::NoNeuronIdAvailable));
    // In block 3 only `//new` is immune. `//val-b` and `//val-c` have the least stake of the others.
    net.next_block();
    net.must(
        "//One",
        Call::RemoveStake { hotkey: account("//val-c"), netuid: ROOT, amount: Alpha::whole(1) },
    );
    net.must("//Eve", Call::TryAssociateHotkey { hotkey: account("//newer") });
    net.must(
        "//Eve",
        Call::AddStake { hotkey: account("//newer"), netuid: ROOT, amount: Tao::whole(30_000) },
    );
    net.must("//Eve", join_root("//newer"));
    assert_eq!(neurons::uid(&net.state, ROOT, &account("//val-c")), None);
    net.next_block();
    net.must("//Eve", join_root("//newest"));
    assert_eq!(neurons::uid(&net.state, ROOT, &account("//new")), None);
    assert_eq!(children::children(&net.state, 1, &account("//new")), []);
}

#[test]
fn the_registrations_of_root_are_limited_per_tempo() {
    let mut net = Bare::with_two_subnets();
    with_root(&mut net, |root| (root.tempo, root.target_registrations) = (5, 1));
    let results = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10].map(|number| {
        net.next_block();
        net.call("//Eve", &Call::RootRegister { hotkey: AccountId([number; 32]) }).is_ok()
    });
    assert_eq!(results, [true, true, true, false, true, true, true, false, false, true]);
}

/// Runs an epoch of subnet 1 in which only `hotkey` has a dividend. Validators get 1,000 alpha and root gets 100.
fn pay_dividend(net: &mut Bare, hotkey: &str) {
    let pending = Pending { validator: Alpha::whole(1_000), root: Alpha::whole(100), ..Pending::default() };
    let earned = Earnings { hotkey: account(hotkey), incentive: Alpha::ZERO, dividend: 1_000 * TAO };
    net.change(|state| {
        // Without registrations, the subnet has no emission of its own.
        with_params(state, |subnet| subnet.registration_allowed = false);
        with_network(state, |network| (network.num_root_claims, network.max_epochs_per_block) = (0, 1));
        subnets::update(state, 1, |subnet| {
            (subnet.pending, subnet.alpha_out) =
                (pending, subnet.alpha_out.saturating_add(pending.for_epoch()));
        });
        step_observed(state, &block(5), &|_, _, _, _| vec![earned], &mut ());
    });
    assert_eq!(violations(&net.state), []);
}

fn lend(net: &mut Bare, parent: &str, child: &str) {
    net.change(|state| children::link(state, 1, &account(parent), (u64::MAX, account(child))));
}

#[test]
fn only_runtime_495_gives_the_childkey_take_to_the_owner_alone() {
    let gains = three_chains().map(|chain| {
        let mut net = Bare { state: chain.state, block: block(1) };
        net.change(|state| {
            with_network(state, |network| network.tao_weight = 0);
            stakes::set_take(state, &account("//val-b"), 0, 0);
            children::set_take(state, 1, &account("//val-b"), 13_107);
        });
        lend(&mut net, "//val-c", "//val-b");
        pay_dividend(&mut net, "//val-b");
        let gain = |coldkey, before: u64| (stake_of(&net, 1, "//val-b", coldkey) + TAO / 2) / TAO - before;
        (gain("//Ferdie", 5_000), gain("//Two", 1_000))
    });
    // The child's own 6,000 alpha earn 600. It takes a fifth of the parent's 400. The nominator has a sixth.
    assert_eq!(gains, [(567, 113), (580, 100), (567, 113)]);
}

#[test]
fn the_owner_of_a_hotkey_without_stakers_gets_its_dividends() {
    let stakes = both().map(|mut net| {
        net.change(|state| stakes::set_take(state, &account("//m5"), 0, 0));
        pay_dividend(&mut net, "//m5");
        stake_of(&net, 1, "//m5", "//Eve")
    });
    assert_eq!(stakes, [0, 1_000 * TAO]);
}

#[test]
fn only_members_of_root_get_root_dividends() {
    let mut net = Bare::with_two_subnets();
    net.must("//Eve", Call::AddStake { hotkey: account("//m5"), netuid: ROOT, amount: Tao::whole(1_000) });
    net.must("//Eve", Call::AddStake { hotkey: account("//m5"), netuid: 1, amount: Tao::whole(1) });
    let (before, mut member) = (net.subnet(1).alpha_out, net.clone());
    pay_dividend(&mut net, "//m5");
    assert_eq!(
        net.subnet(1).alpha_out,
        before.saturating_add(Alpha::whole(1_000)),
        "root's part is recycled"
    );
    assert_eq!(baskets::baskets(&net.state), []);
    pay_dividend(&mut member, "//val-b");
    // The validator takes 11,796 / 65,535 of root's 100 alpha.
    assert!(
        baskets::holding(&member.state, &account("//val-b"), 1).alpha.units().abs_diff(82_000_457_770) < 100
    );
}

#[test]
fn a_parent_below_the_threshold_lends_nothing() {
    let (parent, child) = (account("//m5"), account("//m4"));
    let stake = |tao| Call::AddStake { hotkey: parent, netuid: ROOT, amount: Tao::whole(tao) };
    let borrowed = both().map(|mut net| {
        net.change(|state| with_network(state, |network| network.stake_threshold = 100 * TAO));
        net.must("//Eve", stake(120));
        lend(&mut net, "//m5", "//m4");
        let sell = |tao| Call::RemoveStake { hotkey: parent, netuid: ROOT, amount: Alpha::whole(tao) };
        [sell(20), sell(1), stake(1)].map(|call| {
            net.must("//Eve", call);
            let borrowed = children::inherited(&net.state, 1, &child).1.units() / TAO;
            assert_eq!(suspension::is_suspended(&net.state, &parent), borrowed == 0);
            assert_eq!(children::inherited(&net.state, 1, &parent).1.is_zero(), borrowed > 0);
            borrowed
        })
    });
    assert_eq!(borrowed, [[100, 99, 100], [100, 0, 100]]);
}

#[test]
fn the_owner_hotkey_lends_on_its_subnet_whatever_its_stake() {
    let mut net = Bare::with_two_subnets();
    net.change(|state| with_network(state, |network| network.stake_threshold = u64::MAX));
    lend(&mut net, "//val-a", "//m4");
    net.must(
        "//Alice",
        Call::RemoveStake { hotkey: account("//val-a"), netuid: ROOT, amount: Alpha::whole(1) },
    );
    assert!(suspension::is_suspended(&net.state, &account("//val-a")));
    assert_eq!(children::inherited(&net.state, 1, &account("//m4")).0, Alpha::whole(6_000));
}

#[test]
fn a_commitment_ends_with_its_uid() {
    let kept = both().map(|mut net| {
        net.must("//m5", Call::SetCommitment { netuid: 1, fields: vec![Field::Raw(vec![1])] });
        net.change(|state| crate::ledger::registration::replace(state, 1, 7, &account("//new"), 1));
        identities::commitment(&net.state, 1, &account("//m5")).is_some()
    });
    assert_eq!(kept, [true, false]);
}

#[test]
fn a_coldkey_uses_at_most_256_hotkeys() {
    let (hotkey, amount) = (account("//val-b"), Alpha::whole(1));
    let own = |number: u16| Call::TryAssociateHotkey {
        hotkey: AccountId(crate::extrinsic::blake2_256(&number.encode()).0),
    };
    let stake = Call::AddStake { hotkey, netuid: 1, amount: Tao::whole(1) };
    let (destination_coldkey, min_received) = (account("//Charlie"), Alpha::ZERO);
    let give = Call::TransferStake {
        destination_coldkey,
        hotkey,
        origin_netuid: 1,
        destination_netuid: 1,
        amount,
        min_received,
    };
    let [mut old, mut net] = both();
    for number in 0..255 {
        if number == 128 {
            assert_eq!(net.call("//Two", &give), Err(CallError::TooManyStakingHotkeys));
            old.must("//Two", give.clone());
        }
        for net in [&mut old, &mut net] {
            drop(net.call("//Charlie", &own(number)));
        }
    }
    net.must("//Charlie", stake.clone());
    assert_eq!(net.call("//Charlie", &own(255)), Err(CallError::TooManyStakingHotkeys));
    old.must("//Charlie", own(255));
    // More stake with a known hotkey needs no room, and unstaking everything makes room.
    net.must("//Charlie", stake);
    net.must("//Charlie", Call::RemoveStakeFullLimit { hotkey, netuid: 1, limit: None });
    net.must("//Charlie", own(255));
}

#[test]
fn burned_alpha_is_counted() {
    let burn = Call::BurnAlpha { hotkey: account("//val-b"), amount: Alpha::whole(3), netuid: 1 };
    let recycle = Call::RecycleAlpha { hotkey: account("//val-b"), amount: Alpha::whole(5), netuid: 1 };
    let mut net = Bare::with_two_subnets();
    for call in [burn, recycle] {
        net.must("//Two", call);
    }
    assert_eq!(burned::counted(&net.state, 1), Alpha::whole(3));
    // The incentive of the owner's hotkey is burned too.
    net.next_block();
    for validator in ["//val-b", "//val-c"] {
        net.must(validator, Call::SetWeights { netuid: 1, uids: vec![0], values: vec![1], version_key: 0 });
    }
    (0..10).for_each(|_| drop(net.next_block()));
    assert!(burned::counted(&net.state, 1) > Alpha::whole(4));
    assert!(burned::unowned(&net.state, 1).units() - burned::counted(&net.state, 1).units() < 1_000);
}

#[test]
fn a_takeover_needs_18_percent_of_the_alpha_that_is_not_burned() {
    // The subnet has 16,000 alpha outside its pool. Ferdie locks for `//val-b`, and Alice may burn some.
    let table = [
        (1_500, 0, [false, false]),
        (2_800, 0, [true, false]),
        (2_900, 0, [true, true]),
        (2_800, 1_000, [true, true]),
    ];
    for (locked, burnt, expected) in table {
        let is_taken = both().map(|mut net| {
            net.change(|state| with_params(state, |subnet| subnet.registration_allowed = false));
            net.must("//Ferdie", Call::SetPerpetualLock { netuid: 1, enabled: true });
            net.must(
                "//Ferdie",
                Call::LockStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::whole(locked) },
            );
            net.must(
                "//Alice",
                Call::BurnAlpha { hotkey: account("//val-a"), netuid: 1, amount: Alpha::whole(burnt) },
            );
            net.block.number = 50_000_000;
            net.next_block().iter().any(|event| matches!(event, Event::SubnetOwnerChanged { netuid: 1, .. }))
        });
        assert_eq!(is_taken, expected, "{locked} locked, {burnt} burned");
    }
}
