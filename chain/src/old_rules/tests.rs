//! Tests of the corrections that came after runtime 608. They have the old result, which stored blocks must keep, and
//! the corrected one, which is subtensor's.

use crate::{
    call::Field,
    calls::{
        COMMIT_REVEAL_VERSION,
        tests::{properties::Bare, *},
    },
    drand,
    genesis::GenesisSubnet,
    ledger::{baskets, timelocks},
    params::{revisions::Revision, runtimes::Runtime},
    step::open_commitments,
};
use CallError::*;
use std::fmt::Debug;
use taonet_subnets::yuma::submission::WeightsPayload;

const OK: Result<(), CallError> = Ok(());

/// Owns `//val-b`, and has stake with it on root and on subnet 1.
const OWNER: &str = "//Ferdie";

/// Has no hotkeys.
const STAKER: &str = "//Charlie";

/// The results of `story` before and after the corrections. It begins in block 1 of a network with two equal subnets.
/// Runtime 495 is frozen, so it must give the old result even under the newest revision.
#[track_caller]
fn old_and_new<T: Debug + PartialEq>(story: impl Fn(&mut Bare) -> T) -> [T; 2] {
    let revision_5 = "5".parse().expect("a revision");
    let versions = [(495, Revision::LATEST), (608, revision_5), (608, Revision::LATEST)];

    let [frozen, old, new] = versions.map(|(runtime, revision)| {
        let mut genesis = dev_genesis().with_runtime(Runtime::up_to(runtime)).with_revision(revision);
        genesis.subnets.push(GenesisSubnet { netuid: 2, ..genesis.subnets[0].clone() });
        let state = MemoryChain::new(&genesis).expect("the genesis builds").state;
        story(&mut Bare { state, block: block(1) })
    });

    assert_eq!(frozen, old, "runtime 495 has changed");
    [old, new]
}

fn verdict(chain: &mut Bare, signer: &str, call: Call) -> Result<(), CallError> {
    chain.call(signer, &call).map(drop)
}

fn buy(hotkey: &str, netuid: u16, amount: Tao) -> Call {
    Call::AddStake { hotkey: account(hotkey), netuid, amount }
}

/// The events of the empty blocks up to `height`.
fn run_until(chain: &mut Bare, height: u64) -> Vec<Event> {
    (chain.block.number..height).flat_map(|_| chain.next_block()).collect()
}

#[test]
fn a_null_epoch_that_only_becomes_overdue_in_a_block_defers_no_other() {
    let epochs = old_and_new(|chain| {
        chain.given("epoch_consensus=1@2");
        chain.at(0);
        run_until(chain, 1);

        // The new tempo moves the epoch of subnet 1 to block 21, and that of subnet 2 beyond it. But in that block,
        // subnet 2 has gone more than a tempo without one.
        chain.change(|state| subnets::update(state, 1, |subnet| subnet.clock.last_epoch_block = 1));
        chain.change(|state| subnets::update(state, 2, |subnet| subnet.clock.last_epoch_block = 5));

        let ran = |event| match event {
            Event::EpochRan { netuid, block, .. } => Some((block, netuid)),
            _ => None,
        };
        Vec::from_iter(run_until(chain, 23).into_iter().filter_map(ran))
    });

    assert_eq!(epochs, [[(21, 2), (22, 1)], [(21, 1), (21, 2)]]);
}

#[test]
fn a_full_root_admits_only_a_hotkey_with_the_stake_of_the_member_that_it_replaces() {
    let verdicts = old_and_new(|chain| {
        let newcomer = account("//new");
        let members = neurons::neurons(&chain.state, ROOT);
        let root_stakes = members.iter().map(|member| stakes::root_stake(&chain.state, &member.hotkey));
        let least = root_stakes.min().expect("root has a member");

        chain.given(&format!("max_allowed_uids={}@0 immunity_period=0@0", members.len()));
        chain.ok(STAKER, Call::TryAssociateHotkey { hotkey: newcomer });

        chain.each([least.saturating_sub(Tao::new(1)), least], |chain, stake| {
            chain.ok(STAKER, buy("//new", ROOT, stake));
            verdict(chain, STAKER, Call::RootRegister { hotkey: newcomer })
        })
    });

    assert_eq!(verdicts, [[OK, OK], [Err(StakeTooLowForRoot), OK]]);
}

#[test]
fn the_small_dividends_of_a_replaced_member_of_root_are_recycled_at_once() {
    let dust = Alpha::new(72_890);

    let waiting_and_recycled = old_and_new(|chain| {
        let [weakest, newcomer] = ["//val-c", "//new"].map(account);
        chain.given("max_allowed_uids=3@0 immunity_period=0@0");
        chain.ok(STAKER, buy("//val-b", ROOT, Tao::whole(1)));
        chain.ok(STAKER, Call::TryAssociateHotkey { hotkey: newcomer });
        chain.ok(STAKER, buy("//new", ROOT, Tao::whole(30_000)));
        chain.change(|state| baskets::credit(state, 1, &weakest, dust));
        let before = chain.subnet(1).alpha_out;

        chain.ok(STAKER, Call::RootRegister { hotkey: newcomer });
        (baskets::waiting(&chain.state, &weakest), before.saturating_sub(chain.subnet(1).alpha_out))
    });

    assert_eq!(waiting_and_recycled, [(vec![(1, dust)], Alpha::ZERO), (Vec::new(), dust)]);
}

fn commit(commit: Vec<u8>) -> Call {
    Call::CommitTimelockedWeights {
        netuid: 1,
        mechanism: 0,
        commit,
        round: 5,
        version: COMMIT_REVEAL_VERSION,
    }
}

/// The hashes are those of Python's `hashlib.blake2b(…, digest_size=32)`, for the bytes 12, 1, 2, 3 and for 1, 2, 3.
#[test]
fn a_timelocked_commit_is_announced_with_the_hash_of_its_bytes() {
    let hashes = old_and_new(|chain| {
        match chain.given("commit_reveal_enabled=1").ok("//val-b", commit(vec![1, 2, 3]))[..] {
            [Event::TimelockedWeightsCommitted { hash, .. }] => hex::encode(hash.0),
            ref other => panic!("{other:?}"),
        }
    });

    let with_length = "cafaf4adaf3920beca6db486d8ee24759066fcc25bd7953e2a4bd4f71c36f9cd";
    assert_eq!(hashes, [with_length, "11c0e79b71c3976ccd0c02d1310e2516c08edc9d8b6f57ccd680d63a4d8e72da"]);
}

/// A payload in the SDK's format: as it is, with a spare byte after the nonce, and with one at the end.
fn paddings(payload: &[u8]) -> [Vec<u8>; 3] {
    /// Where the length of the list with the nonce is: after `U`, `V` and `W`.
    const INNER_LENGTH: usize = 96 + 40 + 40;
    /// The cipher's name with its length.
    const NAME_BYTES: usize = 16;

    let exact = drand::seal(&[1; 32], payload).expect("a ciphertext");
    let mut inside = exact.clone();
    inside[INNER_LENGTH] += 1;
    inside.insert(exact.len() - NAME_BYTES, 0);
    let behind = [&exact[..], &[0]].concat();

    [exact, inside, behind]
}

#[test]
fn timelocked_weights_are_revealed_despite_spare_bytes() {
    let hotkey = account("//val-b");
    let payload = WeightsPayload { hotkey: Some(hotkey.0), uids: vec![3], values: vec![9], version_key: 0 };
    let revealed = Event::TimelockedWeightsRevealed { netuid: 1, mechanism: 0, hotkey };

    let is_revealed = old_and_new(|chain| {
        chain.given("commit_reveal_enabled=1").each(paddings(&payload.encode()), |chain, sealed| {
            chain.ok("//val-b", commit(sealed));
            run_until(chain, 21).contains(&revealed)
        })
    });

    assert_eq!(is_revealed, [[true, false, false], [true, true, true]]);
}

#[test]
fn a_timelocked_commitment_may_have_spare_bytes_only_inside() {
    let is_revealed = old_and_new(|chain| {
        chain.each(paddings(b"my model"), |chain, encrypted| {
            let fields = vec![Field::Timelocked { encrypted, round: 5 }];
            chain.ok("//val-b", Call::SetCommitment { netuid: 1, fields });
            chain.change(|state| open_commitments(state, 5, 0));
            timelocks::revealed(&chain.state, 1, &account("//val-b")).is_some()
        })
    });

    assert_eq!(is_revealed, [[true, false, false], [true, true, false]]);
}

/// Makes a coldkey the owner of further hotkeys, until its list has `count`.
fn fill_list(chain: &mut Bare, coldkey: &str, count: usize) {
    let coldkey = account(coldkey);
    chain.change(|state| {
        for number in stakes::staking_hotkeys(state, &coldkey).len()..count {
            stakes::own(state, &account(&format!("//spare-{number}")), &coldkey);
        }
    });
}

fn swap(netuid: Option<u16>, keep_stake: bool) -> Call {
    Call::SwapHotkeyV2 { hotkey: account("//val-b"), new_hotkey: account("//new"), netuid, keep_stake }
}

#[test]
fn a_coldkey_with_256_hotkeys_can_swap_one_unless_that_splits_its_stake() {
    let everywhere =
        Call::SwapHotkey { hotkey: account("//val-b"), new_hotkey: account("//new"), netuid: None };
    let swaps = [everywhere, swap(None, true), swap(Some(1), true), swap(Some(1), false)];

    let verdicts = old_and_new(|chain| {
        fill_list(chain, OWNER, 256);
        chain.each(swaps.clone(), |chain, swap| verdict(chain, OWNER, swap))
    });

    let full = Err(TooManyStakingHotkeys);
    assert_eq!(verdicts, [[full; 4], [OK, OK, OK, full]]);
}

#[test]
fn a_swap_on_one_subnet_needs_no_room_if_the_signer_has_no_other_stake_with_the_hotkey() {
    let has_moved = old_and_new(|chain| {
        chain.ok(STAKER, Call::TryAssociateHotkey { hotkey: account("//old") });
        chain.ok(STAKER, buy("//old", 1, Tao::whole(5)));
        fill_list(chain, STAKER, 256);

        let new_hotkey = account("//new");
        verdict(chain, STAKER, Call::SwapHotkey { hotkey: account("//old"), new_hotkey, netuid: Some(1) })?;
        Ok(!stakes::stake(&chain.state, 1, &new_hotkey, &account(STAKER)).is_zero())
    });

    assert_eq!(has_moved, [Err(TooManyStakingHotkeys), Ok(true)]);
}

#[test]
fn a_staker_with_128_hotkeys_follows_a_swap_on_one_subnet_unless_that_splits_its_stake() {
    let cases: [(usize, &[u16]); 4] = [(127, &[1, 2]), (128, &[1, 2]), (128, &[1]), (256, &[1])];

    let has_moved = old_and_new(|chain| {
        chain.each(cases, |chain, (hotkeys, netuids)| {
            for &netuid in netuids {
                chain.ok(STAKER, buy("//val-b", netuid, Tao::whole(5)));
            }
            fill_list(chain, STAKER, hotkeys);

            chain.ok(OWNER, swap(Some(1), false));
            assert_eq!(violations(&chain.state), []);
            !stakes::stake(&chain.state, 1, &account("//new"), &account(STAKER)).is_zero()
        })
    });

    assert_eq!(has_moved, [[true, true, true, false], [true, false, true, true]]);
}

#[test]
fn a_choice_for_auto_stake_stays_with_the_stake_that_cannot_follow_a_swap() {
    let mut chain = Bare { state: dev_state(), block: block(1) };
    let hotkey = account("//val-b");
    chain.ok(STAKER, buy("//val-b", ROOT, Tao::whole(5)));
    chain.ok(STAKER, Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey });

    let choices = chain.each([127, 128], |chain, hotkeys| {
        fill_list(chain, STAKER, hotkeys);
        chain.ok(OWNER, swap(Some(1), false));
        stakes::auto_stake(&chain.state, &account(STAKER), 1)
    });

    assert_eq!(choices, [Some(account("//new")), Some(hotkey)]);
}

#[test]
fn root_stake_that_cannot_follow_a_swap_stays_although_its_shares_move() {
    let mut chain = Bare { state: dev_state(), block: block(1) };
    let [old, new, staker] = ["//val-b", "//new", STAKER].map(account);
    chain.ok(STAKER, buy("//val-b", ROOT, Tao::whole(5_000)));
    chain.ok(STAKER, buy("//val-b", 1, Tao::whole(5)));
    chain.ok(STAKER, Call::StakeIntoBasket { hotkey: old, amount: Tao::whole(5) });
    fill_list(&mut chain, STAKER, 128);
    let owed = baskets::owed(&chain.state, &old, &staker);
    assert!(owed > 0);

    chain.must(OWNER, swap(Some(ROOT), false));

    assert_eq!(stakes::root_stake_of(&chain.state, &old, &staker), Tao::whole(5_000));
    assert_eq!(baskets::owed(&chain.state, &new, &staker), owed);
}

#[test]
fn the_limit_of_256_hotkeys_stops_a_lock_from_moving_but_no_call_that_stakes_nothing() {
    let other = account("//val-c");
    let calls = [
        Call::TryAssociateHotkey { hotkey: other },
        Call::SetOwnerHotkey { netuid: 1, hotkey: account("//new") },
        Call::MoveLock { destination_hotkey: other, netuid: 1 },
    ];

    let verdicts = old_and_new(|chain| {
        let lock = Call::LockStake { hotkey: account("//val-a"), netuid: 1, amount: Alpha::whole(1) };
        chain.ok("//Alice", buy("//val-a", 1, Tao::whole(50)));
        chain.ok("//Alice", lock);
        fill_list(chain, "//Alice", 256);
        chain.each(calls.clone(), |chain, call| verdict(chain, "//Alice", call))
    });

    let full = Err(TooManyStakingHotkeys);
    assert_eq!(verdicts, [[full, full, OK], [OK, OK, full]]);
}

#[test]
fn an_auto_stake_hotkey_is_one_of_the_256() {
    let verdicts = old_and_new(|chain| {
        chain.ok(STAKER, Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey: account("//val-b") });
        chain.change(|state| stakes::note_staking(state, &account(STAKER), &account("//val-b")));
        fill_list(chain, STAKER, 256);
        chain.each(["//val-b", "//val-c"], |chain, hotkey| {
            verdict(chain, STAKER, buy(hotkey, 1, Tao::whole(5)))
        })
    });

    assert_eq!(verdicts, [[OK, OK], [OK, Err(TooManyStakingHotkeys)]]);
}

#[test]
fn a_takeover_reports_the_new_owner_hotkey_before_the_new_owner() {
    let hotkey = account("//val-b");

    let events = old_and_new(|chain| {
        chain.given("takeover_age=0 maturity_rate=1");
        chain.ok(OWNER, buy("//val-b", 1, Tao::whole(5_000)));
        let amount = stakes::stake(&chain.state, 1, &hotkey, &account(OWNER));
        chain.ok(OWNER, Call::LockStake { hotkey, netuid: 1, amount });

        let mut events = run_until(chain, 20);
        events.retain(|event| {
            matches!(event, Event::SubnetOwnerHotkeySet { .. } | Event::SubnetOwnerChanged { .. })
        });
        events
    });

    let changed =
        Event::SubnetOwnerChanged { netuid: 1, old_coldkey: account("//Alice"), new_coldkey: account(OWNER) };
    assert_eq!(
        events,
        [vec![changed.clone()], vec![Event::SubnetOwnerHotkeySet { netuid: 1, hotkey }, changed]]
    );
}

#[test]
fn a_stolen_hotkey_cannot_take_the_slot_on_root_that_its_owner_has_bought() {
    let hotkey = account("//stolen");
    let owners = old_and_new(|chain| {
        chain.must(STAKER, Call::RootRegister { hotkey });
        chain.must("//stolen", Call::TryAssociateHotkey { hotkey });
        stakes::owner(&chain.state, &hotkey)
    });
    assert_eq!(owners, [Some(hotkey), Some(account(STAKER))]);
}

#[test]
fn a_swap_on_one_subnet_pays_for_searching_the_long_list_of_an_auto_staker() {
    let (hotkey, new_hotkey, staker) = (account("//val-b"), account("//new"), account(STAKER));
    let swap = Call::SwapHotkey { hotkey, new_hotkey, netuid: Some(1) };

    // What the staker's list adds to the cost of the swap, if it has 127 and 128 hotkeys.
    let added = old_and_new(|chain| {
        chain.at(10_000).must(STAKER, Call::SetColdkeyAutoStakeHotkey { netuid: 1, hotkey });
        let cost = |chain: &Bare| {
            crate::calls::count_entries(&chain.state, &chain.block, &account(OWNER), &swap, u64::MAX)
        };
        let before = cost(chain).expect("a cost");

        [127, 128].map(|length| {
            for index in stakes::staking_hotkeys(&chain.state, &staker).len()..length {
                chain.change(|state| stakes::own(state, &AccountId([index as u8; 32]), &staker));
            }
            cost(chain).expect("a cost") - before
        })
    });
    assert_eq!(added, [[0, 0], [127 - 16, 128 - 16 + 4 * 128]]);
}
