//! Checks the functions for neurons, weights, children, key swaps, locks and allowances.

use super::{AXON, ME, VALUE, World, encoded, in_wei, n, owners::own_a_subnet};
use crate::{
    AccountId, BatchMode, Call, CallError, Hash, Inner, PrometheusInfo, Reveal,
    call::Identity,
    ethereum::Address,
    ledger::{baskets, children, commits, contracts, epochs, locks, stakes, subnets, swaps},
    memory::MemoryChain,
    params::ParamId as Id,
    query,
    state::Overlay,
    testing::{account, change, dev_genesis},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    yuma::submission::Commitment,
};

pub(super) const PARTS: [fn(&mut World); 9] =
    [neurons, weights, delegation, trades, moves_and_baskets, older_staking, locking, allowances, key_swaps];

const NOBODY: AccountId = AccountId([0; 32]);

fn stake(world: &mut World, hotkey: AccountId, netuid: u16) {
    world.precompile = 0x805;
    let amount = Tao::whole(100);
    let call = Call::AddStake { hotkey, amount, netuid };
    world.makes("addStake(bytes32,uint256,uint256)", (hotkey, amount, netuid), &call);
}

/// Registers [`ME`] on subnet 1, with UID 8.
fn register(world: &mut World) {
    world.precompile = 0x804;
    let call = Call::BurnedRegister { netuid: 1, hotkey: ME.account() };
    let arguments = (1u16, 5u64, 6u64, vec![7u8; 32], ME.account(), NOBODY);
    world.makes("register(uint16,uint64,uint64,bytes,bytes32,bytes32)", arguments, &call);
}

fn neurons(world: &mut World) {
    let (me, now, other) = (ME.account(), world.now().block.number, account("//other"));
    register(world);
    for (hotkey, uid) in [(me, Some(8u16)), (other, None)] {
        world.gives("getUid(uint16,bytes32)", (1u16, hotkey), (uid.is_some(), uid.unwrap_or(0)));
        world.gives("isNetworkMember(bytes32,uint16)", (hotkey, 1u16), uid.is_some());
    }
    world.gives("getBlockAtRegistration(uint16,uint16)", [1u16, 8], now);
    world.makes("tryAssociateHotkey(bytes32)", other, &Call::TryAssociateHotkey { hotkey: other });
    world.makes("rootRegister(bytes32)", me, &Call::RootRegister { hotkey: me });
    let texts = || {
        let [a, b, c, d, e, f, g] = ["a", "b", "c", "d", "e", "f", "g"].map(str::to_owned);
        (a, b, c, d, e, f, g)
    };
    let (name, url, github_repo, image, discord, description, additional) = texts();
    let identity = Box::new(Identity { name, url, github_repo, image, discord, description, additional });
    let signature = "setIdentity(string,string,string,string,string,string,string)";
    world.makes(signature, texts(), &Call::SetIdentity { identity });
    let (a, b, c, d, e, f, g) = texts();
    world.gives("getChainIdentity(bytes32)", me, (true, a, b, c, d, e, f, g));

    let (miner, now) = (account("//m2"), world.now().block.number);
    world.gives("getNeuronCertificate(uint16,bytes32)", (1u16, miner), (false, 0u16, String::new()));
    world.gives("getPrometheus(uint16,bytes32)", (1u16, miner), [0u64; 6]);
    world.native("//m2", &Call::ServeAxonTls { netuid: 1, axon: AXON, certificate: vec![3, 4, 5] });
    let prometheus = PrometheusInfo { version: 9, ip: AXON.ip, port: 80, ip_type: 4 };
    world.native("//m2", &Call::ServePrometheus { netuid: 1, prometheus });
    world.gives("getNeuronCertificate(uint16,bytes32)", (1u16, miner), (true, 3u16, vec![4u8, 5]));
    world.gives("getPrometheus(uint16,bytes32)", (1u16, miner), (true, now, 9u16, AXON.ip, 80u16, 4u16));
    world.gives("getWeights(uint16,uint16)", [1u16, 2], vec![[3u16, 65_535], [4, 52_428]]);
    let bonds = epochs::bonds(&world.chain.state, 1, 2);
    assert_eq!(bonds.len(), 2);
    world.gives("getBonds(uint16,uint16)", [1u16, 2], bonds);
}

fn weights(world: &mut World) {
    let (netuid, me, mechanism, version_key) = (1, ME.account(), 0, 8);
    register(world);
    world.native("//Bob", &Call::AddStake { hotkey: me, netuid, amount: Tao::whole(5_000) });
    world.mine(20);
    let uids = || vec![3u16, 4];
    for (name, values) in [("setMechanismWeights", vec![1u16, 2]), ("setMechanismWeightsV2", vec![2, 1])] {
        let call = Call::SetMechanismWeights {
            netuid,
            mechanism,
            uids: uids(),
            values: values.clone(),
            version_key,
        };
        let signature = format!("{name}(uint16,uint8,uint16[],uint16[],uint64)");
        world.makes(&signature, (netuid, 0u16, uids(), values, version_key), &call);
    }
    let batch = |calls: [Call; 2]| Call::Batch {
        calls: calls.map(Inner::new).into_iter().flatten().collect(),
        mode: BatchMode::Force,
    };
    let set = |netuid| Call::SetWeights { netuid, uids: uids(), values: vec![5, 5], version_key };
    let rows = |keys| (vec![9u16, 1], vec![uids(); 2], vec![vec![5u16, 5]; 2], vec![version_key; keys]);
    let signature = "batchSetWeights(uint16[],uint16[][],uint16[][],uint64[])";
    assert!(world.acts(ME, signature, &encoded(rows(1))).starts_with("InputLengthsUnequal"));
    world.makes(signature, rows(2), &batch([set(9), set(1)]));
    assert_eq!(epochs::weights(&world.chain.state, 1, 8), [(3, 65_535), (4, 65_535)]);

    world.set(Id::commit_reveal_enabled, 1);
    let reveal = |salt: u16| Reveal { uids: uids(), values: vec![salt, 9], salt: vec![salt], version_key };
    let hash = |salt| {
        let Reveal { uids, values, salt, .. } = &reveal(salt);
        Hash(Commitment { hotkey: &me.0, storage_index: 1, uids, values, salt, version_key }.hash())
    };
    let (commit, now) =
        (|salt| Call::CommitWeights { netuid, mechanism, hash: hash(salt) }, world.now().block.number);
    world.makes("commitMechanismWeights(uint16,uint8,bytes32)", (netuid, 0u16, hash(1)), &commit(1));
    let arguments = (vec![netuid; 2], vec![hash(2), hash(3)]);
    world.makes("batchCommitWeights(uint16[],bytes32[])", arguments, &batch([commit(2), commit(3)]));
    world.gives("getWeightCommitCount(uint16,bytes32)", (netuid, me), 3u16);
    let epoch = commits::now_epoch(&world.chain.state, 1, now);
    world.gives("getWeightCommit(uint16,bytes32,uint32)", (netuid, me, 0u16), (true, hash(1), epoch, now));
    world.gives("getWeightCommit(uint16,bytes32,uint32)", (netuid, me, 3u16), [0u64; 4]);
    let sealed =
        Call::CommitTimelockedWeights { netuid, mechanism, commit: vec![1], round: now + 99, version: 4 };
    world.native("//val-a", &sealed);
    world.gives("getTimelockedWeightCommitCount(uint16,uint64)", (netuid, epoch), 1u16);
    let (bytes, round) = (vec![1u8], now + 99);
    world.makes(
        "commitTimelockedWeights(uint16,bytes,uint64,uint16)",
        (netuid, bytes.clone(), round, 4u16),
        &sealed,
    );
    for name in ["commitTimelockedMechanismWeights", "commitTimelockedMechanismWeightsV2"] {
        let signature = format!("{name}(uint16,uint8,bytes,uint64,uint16)");
        world.makes(&signature, (netuid, 0u16, bytes.clone(), round, 4u16), &sealed);
    }
    world.mine(18);
    let arguments = (netuid, 0u16, uids(), vec![1u16, 9], vec![1u16], version_key);
    let call = Call::RevealWeights { netuid, mechanism, reveal: reveal(1) };
    world.makes("revealMechanismWeights(uint16,uint8,uint16[],uint16[],uint16[],uint64)", arguments, &call);
    let lists = (vec![vec![2u16, 9], vec![3, 9]], vec![vec![2u16], vec![3]]);
    let arguments = (netuid, vec![uids(); 2], lists.0, lists.1, vec![version_key; 2]);
    let call = Call::BatchRevealWeights { netuid, reveals: vec![reveal(2), reveal(3)] };
    world.makes("batchRevealWeights(uint16,uint16[][],uint16[][],uint16[][],uint64[])", arguments, &call);
}

fn delegation(world: &mut World) {
    own_a_subnet(world);
    let (hotkey, child, netuid, me) = (account("//mine"), account("//val-a"), 4, ME.account());
    for param in [Id::pending_childkey_cooldown, Id::tx_delegate_take_rate_limit] {
        world.set(param, 0);
    }
    world.precompile = 0x804;
    world.makes("rootRegister(bytes32)", hotkey, &Call::RootRegister { hotkey });
    let (call, now) =
        (Call::SetChildren { hotkey, netuid, children: vec![(77, child)] }, world.now().block.number);
    world.makes(
        "setChildren(bytes32,uint16,uint64[],bytes32[])",
        (hotkey, netuid, vec![77u64], vec![child]),
        &call,
    );
    world.precompile = 0x805;
    let pending = children::pending(&world.chain.state, netuid, &hotkey).expect("a request");
    world.gives(
        "getPendingChildKeys(bytes32,uint16)",
        (hotkey, netuid),
        (vec![(77u64, child)], pending.cool_down),
    );
    let call = Call::SetChildkeyTake { hotkey, netuid, take: 99 };
    world.makes("setChildkeyTake(bytes32,uint16,uint16)", (hotkey, netuid, 99u16), &call);
    world.gives("getChildkeyTake(bytes32,uint16)", (hotkey, netuid), 99u16);
    world.mine(22);
    world.gives("getChildKeys(bytes32,uint16)", (hotkey, netuid), vec![(77u64, child)]);
    world.gives("getParentKeys(bytes32,uint16)", (child, netuid), vec![(77u64, hotkey)]);
    world.makes("decreaseTake(bytes32,uint16)", (hotkey, 5u16), &Call::DecreaseTake { hotkey, take: 5 });
    world.makes("increaseTake(bytes32,uint16)", (hotkey, 6u16), &Call::IncreaseTake { hotkey, take: 6 });
    world.gives("getDelegate(bytes32)", hotkey, (true, 6u16));
    world.gives("getHotkeyOwner(bytes32)", hotkey, (true, me));
    world.gives("getHotkeyOwner(bytes32)", account("//other"), (false, NOBODY));
    world.gives("getOwnedHotkeys(bytes32)", me, vec![hotkey]);
    let call = Call::SetAutoParentDelegationEnabled { hotkey, enabled: false };
    world.makes("setAutoParentDelegationEnabled(bytes32,bool)", (hotkey, false), &call);
    let call = Call::SetColdkeyAutoStakeHotkey { netuid, hotkey };
    world.makes("setColdkeyAutoStakeHotkey(uint16,bytes32)", (netuid, hotkey), &call);
    world.gives("getAutoStakeDestination(bytes32,uint16)", (me, netuid), (true, hotkey));
    world.gives("getAutoStakeDestinationColdkeys(bytes32,uint16)", (hotkey, netuid), vec![me]);
    world.gives("getAutoStakeDestinationColdkeys(bytes32,uint16)", (child, netuid), Vec::<AccountId>::new());
    world.reads_param("getPendingChildKeyCooldown()", Id::pending_childkey_cooldown);
    world.reads_param("getMinChildkeyTakePerSubnet(uint16)", Id::min_childkey_take);
    world.reads_param("getDefaultMinStake()", Id::min_stake);
    for (param, value) in [(Id::min_delegate_take, 1), (Id::childkey_take_min, 2), (Id::childkey_take_max, 3)]
    {
        world.set(param, value);
    }
    world.gives_plainly("getTakeLimits()", &[1, 11_796, 2, 3]);
    world.precompile = 0x804;
    for kind in [0u16, 1] {
        let expected = now + u64::from(kind);
        world.gives("getTransactionKeyLastBlock(bytes32,uint16,uint16)", (hotkey, netuid, kind), expected);
    }
}

fn moves_and_baskets(world: &mut World) {
    world.chain = MemoryChain::new(&dev_genesis()).expect("it builds");
    let (hotkey, other, me, bob) = (account("//val-b"), account("//val-a"), ME.account(), account("//Bob"));
    world.native("//Bob", &Call::Transfer { to: me, amount: Tao::whole(1_000) });
    stake(world, hotkey, 0);
    let (amount, dividend) = (Alpha::whole(10), Alpha::whole(50));
    let call = Call::MoveStakeLimit {
        origin_hotkey: hotkey,
        destination_hotkey: other,
        origin_netuid: 0,
        destination_netuid: 1,
        amount,
        limit: 7,
        allow_partial: true,
    };
    let signature = "moveStakeLimit(bytes32,bytes32,uint16,uint16,uint64,uint64,bool)";
    world.makes(signature, (hotkey, other, 0u16, 1u16, amount, 7u64, true), &call);
    let call = Call::TransferStakeAndHotkey {
        destination_coldkey: bob,
        origin_hotkey: hotkey,
        destination_hotkey: other,
        origin_netuid: 0,
        destination_netuid: 1,
        amount,
        min_received: Alpha::ZERO,
    };
    let signature = "transferStakeAndHotkey(bytes32,bytes32,bytes32,uint16,uint16,uint64)";
    world.makes(signature, (bob, hotkey, other, 0u16, 1u16, amount), &call);

    change(&mut world.chain, |state| {
        subnets::update(state, 1, |subnet| subnet.alpha_out = subnet.alpha_out.saturating_add(dividend));
        baskets::credit(state, 1, &hotkey, dividend);
        baskets::settle(state, &hotkey);
    });
    let worth = baskets::worth(&world.chain.state, &hotkey, &me).units();
    assert!(worth > 0);
    world.reads("getUnclaimedRootTaoByHotkey(bytes32,bytes32)", &[me.0, hotkey.0], &[in_wei(worth)]);
    for (netuid, expected) in [(1u16, worth), (0, 0)] {
        let arguments = encoded((me, netuid, vec![hotkey, other]));
        world.reads("getUnclaimedRootTaoBySubnet(bytes32,uint16,bytes32[])", &arguments, &[in_wei(expected)]);
    }
    world.makes("claimRootWithHotkey(bytes32)", hotkey, &Call::ClaimRootWithHotkey { hotkey });
}

fn trades(world: &mut World) {
    let (hotkey, other, me) = (account("//val-a"), account("//val-b"), ME.account());
    for (hotkey, netuid) in [(hotkey, 0), (hotkey, 1), (other, 2)] {
        stake(world, hotkey, netuid);
    }
    let (amount, origin_netuid, destination_netuid) = (Alpha::whole(5), 1, 2);
    let held = stakes::stake(&world.chain.state, 2, &other, &me);
    let signature = "getStakeInfoForColdkeyAndNetuid(bytes32,uint256,bytes32[])";
    world.gives(signature, (me, 2u16, vec![hotkey, other]), vec![(other, held)]);
    assert_ne!(world.acts(ME, signature, &encoded((me, 2u16, vec![other, other]))), "");
    world.gives("getStakingHotkeys(bytes32,uint64,uint16)", (me, 1u16, 64u16), (vec![other], 2u16));
    world.gives("getStakingHotkeys(bytes32,uint64,uint16)", (me, 0u16, 1u16), (vec![hotkey], 2u16));
    let call = Call::SwapStake { hotkey, origin_netuid, destination_netuid, amount };
    world.makes("swapStake(bytes32,uint16,uint16,uint64)", (hotkey, 1u16, 2u16, amount), &call);
    let call = Call::SwapStakeLimit {
        hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        limit: 7,
        allow_partial: true,
    };
    let arguments = (hotkey, 1u16, 2u16, amount, 7u64, true);
    world.makes("swapStakeLimit(bytes32,uint16,uint16,uint64,uint64,bool)", arguments, &call);
    let call = Call::RecycleAlpha { hotkey, amount, netuid: 1 };
    world.makes("recycleAlpha(bytes32,uint64,uint16)", (hotkey, amount, 1u16), &call);
    for limit in [None, Some(9_000_000_000u64)] {
        let call = Call::AddStakeBurn { hotkey, netuid: 1, amount: VALUE, limit };
        world.makes("addStakeBurn(bytes32,uint16,uint64,bool,uint64)", (hotkey, 1u16, VALUE, limit), &call);
    }
    world.mine(20);
    world.makes("claimRoot(uint16[])", vec![1u16], &Call::ClaimRoot { subnets: [1].into() });
    let min_received = Tao::ZERO;
    world.makes("unstakeAllAlpha(bytes32)", hotkey, &Call::UnstakeAllAlpha { hotkey, min_received });
    world.makes("unstakeAll(bytes32)", hotkey, &Call::UnstakeAll { hotkey, min_received });
}

fn older_staking(world: &mut World) {
    let (hotkey, me) = (account("//val-a"), ME.account());
    world.precompile = 0x801;
    world.makes(
        "addStake(bytes32,uint256)",
        (hotkey, 0u16),
        &Call::AddStake { hotkey, amount: VALUE, netuid: 0 },
    );
    let call = Call::RemoveStake { hotkey, amount: Alpha::whole(1), netuid: 0 };
    world.writes("removeStake(bytes32,uint256,uint256)", &[hotkey.0, in_wei(1_000_000_000), n(0)], &call);
    let left = query::account(&world.chain.state, &me).stakes[0].alpha.units();
    world.reads("getStake(bytes32,bytes32,uint256)", &[hotkey.0, me.0, n(0)], &[in_wei(left)]);
    world.reads("getTotalColdkeyStake(bytes32)", &[me.0], &[in_wei(left)]);
    let worth = u64::from_be_bytes(*world.worth(hotkey).last_chunk().expect("a number"));
    world.reads("getTotalHotkeyStake(bytes32)", &[hotkey.0], &[in_wei(worth)]);
}

fn locking(world: &mut World) {
    let (owner, hotkey, me, netuid) = (account("//val-a"), account("//val-b"), ME.account(), 1);
    world.set(Id::unlock_rate, 100);
    world.set(Id::maturity_rate, 50);
    stake(world, hotkey, netuid);
    world.gives_plainly("getLockRates()", &[100, 50]);
    world.gives("getColdkeyLock(bytes32,uint256)", (me, netuid), [0u64; 5]);
    let amount = Alpha::whole(10);
    let call = Call::LockStake { hotkey, netuid, amount };
    world.makes("lockStake(bytes32,uint256,uint256)", (hotkey, amount, netuid), &call);
    world.mine(99);
    // After one time constant, 1/e of the mass is left.
    let arguments = encoded((me, netuid));
    let lock = world
        .run(&mut Overlay::new(&world.chain.state), "getColdkeyLock(bytes32,uint256)", &arguments)
        .output;
    let mass = Alpha::new(u64::from_be_bytes(lock[88..96].try_into().expect("a number")));
    assert_eq!(mass.units() / 100_000, 36_787);
    let conviction =
        locks::convictions(&world.chain.state, netuid, world.now().block.number)[&hotkey].to_bits();
    world.gives("getColdkeyLock(bytes32,uint256)", (me, netuid), (true, hotkey, mass, conviction, false));
    world.gives("getHotkeyLock(bytes32,uint256)", (hotkey, netuid), (true, mass, conviction));
    world.gives(
        "getHotkeyConvictions(uint256,bytes32[])",
        (netuid, vec![owner, hotkey]),
        vec![0, conviction],
    );
    world.makes(
        "setPerpetualLock(uint256,bool)",
        (netuid, true),
        &Call::SetPerpetualLock { netuid, enabled: true },
    );
    world.makes(
        "moveLock(bytes32,uint256)",
        (owner, netuid),
        &Call::MoveLock { destination_hotkey: owner, netuid },
    );
    let full = u128::from(mass.units()) << 64;
    world.gives("getColdkeyLock(bytes32,uint256)", (me, netuid), (true, owner, mass, full, true));
    world.gives("getHotkeyLock(bytes32,uint256)", (owner, netuid), (true, mass, full));
    world.gives("getRejectLockedAlpha(bytes32)", me, true);
    world.makes("setRejectLockedAlpha(bool)", false, &Call::SetRejectLockedAlpha { enabled: false });
    world.gives("getRejectLockedAlpha(bytes32)", me, false);
}

fn allowances(world: &mut World) {
    let (hotkey, spender) = (account("//val-a"), Address([8; 20]));
    let word = |address: Address| [&[0; 12][..], &address.0].concat().try_into().expect("a word");
    let (mine, theirs, alpha) = (word(ME), word(spender), |whole: i128| n(whole * 1_000_000_000));
    stake(world, hotkey, 1);
    let allowed = |world: &mut World, whole| {
        world.reads("allowance(address,address,uint256)", &[mine, theirs, n(1)], &[alpha(whole)]);
    };
    for (name, amount, left) in [("approve", 5, 5), ("increaseAllowance", 4, 9), ("decreaseAllowance", 2, 7)]
    {
        assert_eq!(
            world.acts(ME, &format!("{name}(address,uint256,uint256)"), &[theirs, n(1), alpha(amount)]),
            ""
        );
        allowed(world, left);
    }
    let take = |world: &mut World, from, hotkey: AccountId, whole| {
        let signature = "transferStakeFrom(address,address,bytes32,uint256,uint256,uint256)";
        world.acts(from, signature, &[mine, theirs, hotkey.0, n(1), n(1), alpha(whole)])
    };
    assert!(take(world, spender, hotkey, 8).contains("trying to spend more than allowed"));
    assert!(take(world, Address([9; 20]), hotkey, 1).starts_with("AllowanceTooLow"));
    assert_ne!(take(world, spender, account("//val-b"), 1), "", "a failed transfer uses no allowance");
    assert_eq!(take(world, spender, hotkey, 3), "");
    allowed(world, 4);
    let received = stakes::stake(&world.chain.state, 1, &hotkey, &spender.account());
    assert!(received.units().abs_diff(3_000_000_000) <= 1, "{received}");
    world.native("//Alice", &Call::DissolveNetwork { netuid: 1 });
    world.mine(5);
    world.native("//Bob", &Call::RegisterNetwork { hotkey: account("//new") });
    allowed(world, 0);
}

fn key_swaps(world: &mut World) {
    own_a_subnet(world);
    let ([hotkey, second, third, heir], me) =
        (["//mine", "//second", "//third", "//heir"].map(account), ME.account());
    for (param, value) in
        [(Id::hotkey_swap_interval, 0), (Id::coldkey_swap_delay, 3), (Id::coldkey_swap_reannounce_delay, 2)]
    {
        world.set(param, value);
    }
    world.precompile = 0x804;
    let call = Call::SwapHotkey { hotkey, new_hotkey: second, netuid: None };
    world.makes("swapHotkey(bytes32,bytes32,bool,uint16)", (hotkey, second, false, 9u16), &call);
    let call = Call::SwapHotkeyV2 { hotkey: second, new_hotkey: third, netuid: Some(4), keep_stake: true };
    let swapped_at = world.now().block.number;
    world.makes("swapHotkeyV2(bytes32,bytes32,bool,uint16,bool)", (second, third, true, 4u16, true), &call);

    change(&mut world.chain, |state| contracts::put_code(state, ME, vec![0]));
    let not_found = CallError::ColdkeySwapAnnouncementNotFound;
    world.reverts("announceColdkeySwap(bytes32)", swaps::coldkey_hash(&heir), CallError::Deprecated);
    for signature in
        ["executeAnnouncedColdkeySwap(bytes32)", "clearColdkeySwapAnnouncement()", "disputeColdkeySwap()"]
    {
        world.reverts(signature, heir, not_found);
    }

    world.precompile = 0x805;
    world.gives("getColdkeySwapStatus(bytes32)", me, [0u64; 5]);
    world.gives("getLastHotkeySwapOnSubnet(bytes32,uint16)", (me, 4u16), swapped_at);
    world.gives_plainly("getColdkeySwapDelays()", &[3, 2]);
}

/// Only for runtimes 425 and 495.
pub(super) fn announced_swaps(world: &mut World) {
    let (new_coldkey, me) = (account("//heir"), ME.account());
    world.set(Id::coldkey_swap_delay, 3);
    world.set(Id::coldkey_swap_reannounce_delay, 0);
    world.precompile = 0x804;
    let new_coldkey_hash = swaps::coldkey_hash(&new_coldkey);
    let (announce, due) = (Call::AnnounceColdkeySwap { new_coldkey_hash }, world.now().block.number + 3);
    let of_a_key = world.acts(ME, "announceColdkeySwap(bytes32)", &[new_coldkey_hash.0]);
    assert!(of_a_key.starts_with("OnlyForContracts"), "{of_a_key}");
    change(&mut world.chain, |state| contracts::put_code(state, ME, vec![0]));
    world.makes("announceColdkeySwap(bytes32)", new_coldkey_hash, &announce);
    world.mine(3);
    let announced = world.chain.clone();
    world.writes("clearColdkeySwapAnnouncement()", &[], &Call::ClearColdkeySwapAnnouncement);
    world.chain = announced.clone();
    let consent = Call::AcceptColdkeySwap { old_coldkey: me };
    world.native("//heir", &consent);
    world.makes(
        "executeAnnouncedColdkeySwap(bytes32)",
        new_coldkey,
        &Call::SwapColdkeyAnnounced { new_coldkey },
    );
    world.chain = announced;
    world.precompile = 0x805;
    world.gives("getColdkeySwapStatus(bytes32)", me, (true, due, new_coldkey_hash, false, 0u64));
    world.precompile = 0x804;
    world.mine(2);
    let disputed_at = world.now().block.number;
    world.writes("disputeColdkeySwap()", &[], &Call::DisputeColdkeySwap);
    world.precompile = 0x805;
    world.gives("getColdkeySwapStatus(bytes32)", me, (true, due, new_coldkey_hash, true, disputed_at));
}
