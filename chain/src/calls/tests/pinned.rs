//! For each release, a run that uses the extensions or the corrections that it added, with the state root and the
//! receipts that it computed. Nodes execute stored blocks again, so these results must never change.

use super::*;
use crate::{
    ProxyType, beacon,
    block::list_root,
    call::Field,
    calls::COMMIT_REVEAL_VERSION,
    contracts::{self, Address, Message},
    drand,
    ethereum::{DEV_CHAIN_ID, DEV_KEYS, keccak},
    event::ProposalStatus,
    extrinsic::header,
    genesis::{GenesisSubnet, ParamText},
    ledger::{
        channels::Channel, collateral, governance::HOLDERS, proposals, proxies::call_hash,
        swaps::coldkey_hash,
    },
    params::{revisions::Revision, runtimes::Runtime},
    roles::payments::ChannelView,
    testing::{extrinsic, genesis_of},
};
use CallError::*;
use parity_scale_codec::{Compact, Encode};
use taonet_subnets::{registration::work::Challenge, yuma::submission::WeightsPayload};

struct Run {
    chain: MemoryChain,
    /// The version of the release's metadata.
    spec_version: u32,
    /// The root of the receipts of each block.
    receipts: Vec<Hash>,
    /// The events of this part that [`Run::saw`] has not passed yet.
    events: Vec<Event>,
}

impl Run {
    fn through(genesis: &Genesis, spec_version: u32, parts: &[fn(&mut Run)]) -> Run {
        let chain = MemoryChain::new(genesis).expect("the genesis builds");
        let mut run = Run { chain, spec_version, receipts: Vec::new(), events: Vec::new() };
        for part in parts {
            run.events.clear();
            part(&mut run);
            assert_eq!(violations(&run.chain.state), []);
        }
        run
    }

    /// The state root, and the root of all receipts.
    fn roots(&self) -> [String; 2] {
        [self.chain.head.state_root, list_root(&self.receipts)].map(|hash| hex::encode(hash.0))
    }

    fn block(&mut self, transactions: Vec<Transaction>) -> Vec<Receipt> {
        let (block, _) = self.chain.build(self.chain.draft(transactions));
        self.receipts.push(block.header.receipts_root);
        let outcome = self.chain.apply(&block).expect("other nodes accept the block");
        self.events.extend(outcome.events);
        outcome.receipts
    }

    /// Checks that such an event has happened, after the one that was last looked for.
    #[track_caller]
    fn saw(&mut self, is_it: impl Fn(&Event) -> bool) {
        let Some(at) = self.events.iter().position(is_it) else { panic!("not in {:?}", self.events) };
        self.events.drain(..=at);
    }

    fn wait(&mut self, blocks: u64) {
        (0..blocks).for_each(|_| drop(self.block(Vec::new())));
    }

    #[track_caller]
    fn include(&mut self, transaction: Transaction) -> Result<(), CallError> {
        assert_eq!(admit(&self.chain.state, self.chain.head.height + 1, &transaction), Ok(()));
        self.block(vec![transaction]).first().expect("the block includes the transaction").result
    }

    #[track_caller]
    fn tipped(&mut self, signer: &str, tip: Tao, call: Call) -> Result<(), CallError> {
        self.include(Transaction::sign(&key(signer), Body { tip, ..body(&self.chain, signer, call) }))
    }

    #[track_caller]
    fn ok(&mut self, signer: &str, call: Call) {
        assert_eq!(self.tipped(signer, Tao::ZERO, call), Ok(()));
    }

    /// Neither the mempool nor a block takes the transaction.
    #[track_caller]
    fn refused(&mut self, signer: &str, tip: Tao, call: Call, error: CallError) {
        let transaction = Transaction::sign(&key(signer), Body { tip, ..body(&self.chain, signer, call) });
        let admitted = admit(&self.chain.state, self.chain.head.height + 1, &transaction);
        assert_eq!((admitted, self.block(vec![transaction])), (Err(InvalidTransaction::Call(error)), vec![]));
    }

    fn set(&mut self, param: ParamId, value: i128) {
        self.ok("//Alice", Call::DevSetParam { netuid: None, param, value });
    }

    #[track_caller]
    fn set_on(&mut self, netuid: u16, param: ParamId, value: i128) {
        self.ok("//Alice", Call::SetParam { netuid: Some(netuid), param, value });
    }

    #[track_caller]
    fn extrinsic(&mut self, signer: &str, call: &[u8]) -> Result<(), CallError> {
        self.include(extrinsic(&self.chain, signer, self.spec_version, call))
    }
}

fn send(to: AccountId, tao: u64) -> Call {
    Call::Transfer { to, amount: Tao::whole(tao) }
}

fn contracts(run: &mut Run) {
    let from = Address::from_hex(DEV_KEYS[0].0).expect("an address");
    let secret = hex::decode(&DEV_KEYS[0].1[2..]).expect("hex digits").try_into().expect("32 bytes");
    run.ok("//Alice", send(from.account(), 100));
    let staking = Address::from_hex("0x0000000000000000000000000000000000000805");
    let word = |number: u128| [[0; 16], number.to_be_bytes()].concat();
    let selector = &keccak(b"addStake(bytes32,uint256,uint256)").0[..4];
    let stake = [selector, &account("//val-a").0, &word(5_000_000_000), &word(1)].concat();
    // A contract that stores a word and logs, a precompile that stakes, and a creation that reverts.
    let messages = [
        (None, hex::decode("60076001555f5fa060015ff3").expect("hex digits"), true),
        (staking, stake, true),
        (None, hex::decode("5f5ffd").expect("hex digits"), false),
    ];
    for (nonce, (to, input, succeeds)) in (0..).zip(messages) {
        let (chain_id, gas_limit, max_fee) = (DEV_CHAIN_ID, 500_000, 20_000_000_000);
        let message = Message { chain_id, from, to, input, gas_limit, max_fee, ..Message::default() };
        let raw = contracts::sign(secret, nonce, message).expect("a key");
        let transaction =
            contracts::decode(run.chain.genesis(), &Default::default(), &raw).expect("it decodes");
        assert_eq!(run.include(transaction).is_ok(), succeeds);
    }
}

/// In 0.1.0, `Sudo.sudo` had no effect, and the sudo key had its rights with and without it.
fn extrinsics(run: &mut Run) {
    let transfer = |rao: u64| ([5u8, 3, 0], account("//Eve"), Compact(rao)).encode();
    let sudo = |call: Vec<u8>| [vec![12, 0], call].concat();
    let tempo = ([19u8, 30], 1u16, 30u16).encode();
    assert_eq!(run.extrinsic("//Bob", &sudo(transfer(7))), Ok(()));
    assert_eq!(run.extrinsic("//Bob", &sudo(tempo.clone())), Err(BadOrigin));
    assert_eq!(run.extrinsic("//Alice", &tempo), Ok(()));
    for (mode, result) in [(0, Ok(())), (2, Err(InsufficientBalance)), (4, Ok(()))] {
        let batch = [vec![11, mode, 3 << 2], transfer(1), transfer(u64::MAX), sudo(tempo.clone())].concat();
        assert_eq!(run.extrinsic("//Alice", &sudo(batch)), result);
    }
}

fn channels(run: &mut Run) {
    let channel = Channel { payer: account("//Charlie"), payee: account("//m1"), netuid: 1 };
    run.ok("//Charlie", send(channel.account(), 3));
    let view = ChannelView::read(&run.chain.state, run.chain.head.height, 0, channel);
    let voucher = Box::new(view.pay(&key("//Charlie"), None, Tao::whole(1), b"question"));
    let collect = Call::CollectPayment { payer: channel.payer, netuid: 1, voucher, limit: u64::MAX };
    run.ok("//m1", collect.clone());
    run.refused("//m1", Tao::ZERO, collect, NothingToCollect);
    let close = Call::CloseChannel { payee: channel.payee, netuid: 1 };
    run.ok("//Charlie", close.clone());
    run.wait(60);
    run.ok("//Charlie", close);
}

fn guards(run: &mut Run) {
    let (coldkey, hotkey, eve) = (account("//Ferdie"), account("//val-b"), account("//Eve"));
    run.ok("//Ferdie", send(eve, 99_999));
    run.ok("//Ferdie", Call::SetGuard { daily: Some(Tao::whole(10)), rescuer: Some(eve) });
    run.ok("//Ferdie", Call::TransferAll { to: eve, keep_alive: true });
    // The stake pays this fee.
    run.ok("//Ferdie", Call::RemoveStake { hotkey, netuid: 1, amount: Alpha::whole(1) });
    run.ok("//Eve", send(coldkey, 50));
    run.ok("//Ferdie", send(eve, 4));
    assert_eq!(run.tipped("//Ferdie", Tao::whole(1), send(eve, 6)), Err(GuardLimitExceeded));
    let calls = [3, 3].map(|tao| Inner::new(send(eve, tao)).expect("an ordinary call")).to_vec();
    run.ok("//Ferdie", Call::Batch { calls, mode: BatchMode::Force });
    run.refused("//Ferdie", Tao::whole(5), send(eve, 0), GuardLimitExceeded);
    run.ok("//Eve", Call::FreezeColdkey { coldkey });
    run.refused("//Ferdie", Tao::ZERO, send(eve, 0), ColdkeySwapDisputed);
    run.ok("//Alice", Call::ResetColdkeySwap { coldkey });
}

fn safe_mode(run: &mut Run) {
    let (remark, tip) = (Call::Remark { bytes: vec![1] }, Tao::new(600_000_000));
    run.ok("//Alice", Call::EnterSafeMode);
    run.refused("//Bob", Tao::ZERO, send(account("//Eve"), 1), SafeMode);
    assert_eq!(run.tipped("//Bob", tip, remark.clone()), Ok(()));
    run.refused("//Bob", tip, remark, TipTooHigh);
    run.ok("//Alice", Call::LeaveSafeMode);
}

fn key_swaps(run: &mut Run) {
    let (new_coldkey, new_hotkey) = (account("//new-cold"), account("//new-hot"));
    run.set(ParamId::coldkey_swap_delay, 4);
    run.ok("//Two", Call::SwapHotkey { hotkey: account("//m1"), new_hotkey, netuid: None });
    run.ok("//Two", Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&new_coldkey) });
    run.refused("//Two", Tao::ZERO, send(new_coldkey, 1), ColdkeySwapAnnounced);
    run.refused("//Two", Tao::ZERO, Call::SwapColdkeyAnnounced { new_coldkey }, ColdkeySwapTooEarly);
    run.wait(2);
    run.ok("//Two", Call::SwapColdkeyAnnounced { new_coldkey });
}

fn governance(run: &mut Run) {
    for (param, value) in
        [(ParamId::maturity_rate, 2), (ParamId::voting_period, 3), (ParamId::enactment_period, 3)]
    {
        run.set(param, value);
    }
    let hotkey = account("//val-c");
    run.ok("//One", Call::LockStake { hotkey, netuid: ROOT, amount: Alpha::whole(30_000) });
    run.ok("//One", Call::SetPerpetualLock { netuid: ROOT, enabled: true });
    run.wait(10);
    run.ok("//Alice", Call::HandOver { to: HOLDERS });
    let kappa = Inner::new(Call::SetParam { netuid: Some(1), param: ParamId::kappa, value: 7 });
    run.ok("//One", Call::Propose { calls: Vec::from_iter(kappa) });
    run.ok("//One", Call::Vote { proposal: 1, aye: true });
    run.wait(6);
    assert_eq!(
        proposals::proposal(&run.chain.state, 1).map(|one| one.status),
        Some(ProposalStatus::Executed)
    );
}

#[test]
fn the_extensions_of_0_1_0_have_its_results() {
    let parts = [contracts, extrinsics, channels, guards, safe_mode, key_swaps, governance];
    let roots = [
        "6fc79aae39ba6e90d3ec3d40a8b8e51d2fb59bd364582635ee063ac61dcc40ce",
        "f1187d27e5b9837e7ac6e71b3b66c2b2e055d8a593fd62ad54cb9c51e316a5a9",
    ];
    assert_eq!(Run::through(&released_genesis(), 5, &parts).roots(), roots);
}

/// The development network as the first releases created it.
fn released_genesis() -> Genesis {
    dev_genesis().with_runtime(Runtime::FIRST).with_revision(Revision::FIRST)
}

fn weights(netuid: u16, uid: u16) -> Call {
    Call::SetWeights { netuid, uids: vec![3, uid], values: vec![1, 3], version_key: 0 }
}

fn collateral(run: &mut Run) {
    let (netuid, hotkey) = (1, account("//bonded"));
    let locked = |run: &Run| collateral::of_hotkey(&run.chain.state, netuid, &hotkey).map(|one| one.locked);
    run.set_on(netuid, ParamId::collateral_lock_share, 52_428);
    run.ok("//Eve", Call::BurnedRegister { netuid, hotkey });
    run.saw(|event| matches!(event, Event::CollateralLocked { .. }));
    run.ok("//Eve", Call::AddCollateral { netuid, hotkey, alpha: Alpha::whole(20), limit: u64::MAX });
    run.ok("//Eve", Call::SetMinCollateral { netuid, hotkey, min_locked: Alpha::whole(2) });
    let before = locked(run);
    for validator in ["//val-a", "//val-b", "//val-c"] {
        run.ok(validator, weights(netuid, 8));
    }
    run.wait(20);
    assert!(locked(run) < before, "mining releases collateral");
}

fn proof_of_work(run: &mut Run) {
    for (param, value) in
        [(ParamId::min_difficulty, 100), (ParamId::difficulty, 100), (ParamId::pow_registration_allowed, 1)]
    {
        run.set_on(1, param, value);
    }
    let (hotkey, work_block) = (account("//worker"), run.chain.head.height);
    let challenge = Challenge::new(1, &run.chain.head.id.0, &hotkey.0, &account(NOBODY).0);
    let (nonce, seal) = challenge.solve(200, 0..u64::MAX).expect("a solution");
    run.ok(NOBODY, Call::PowRegister { netuid: 1, work_block, nonce, work: Hash(seal), hotkey });
}

fn null_consensus(run: &mut Run) {
    run.set_on(2, ParamId::epoch_consensus, 1);
    run.ok("//val-a", weights(2, 4));
    assert!(epochs::weights(&run.chain.state, 2, 0).contains(&(4, 3)), "the weights are not scaled");
    run.wait(20);
    run.saw(|event| {
        matches!(event, Event::IncentiveAlphaEmittedToMiners { netuid: 2, amounts } if amounts[4] > amounts[3])
    });
}

fn baskets(run: &mut Run) {
    let hotkey = account("//val-b");
    run.ok("//Alice", Call::DevSetMovingPrice { netuid: 1, price: 2 << 32 });
    run.ok("//Eve", Call::AddStake { hotkey, netuid: ROOT, amount: Tao::whole(10_000) });
    run.wait(25);
    run.saw(|event| matches!(event, Event::BasketDeposited { .. }));
    run.ok("//Dave", Call::StakeIntoBasket { hotkey, amount: Tao::whole(5) });
    run.ok("//Eve", Call::ClaimRootWithHotkey { hotkey });
    run.saw(|event| matches!(event, Event::BasketClaimed { .. }));
    run.ok("//Ferdie", Call::ClaimRoot { subnets: [].into() });
    run.saw(|event| matches!(event, Event::BasketClaimed { .. }));
}

fn stake_moves(run: &mut Run) {
    let (origin_hotkey, destination_hotkey) = (account("//val-b"), account("//val-c"));
    let (origin_netuid, destination_netuid, amount) = (1, 2, Alpha::whole(3));
    let limited = Call::MoveStakeLimit {
        origin_hotkey,
        destination_hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        limit: 500_000_000,
        allow_partial: true,
    };
    run.ok("//Ferdie", limited);
    let given = Call::TransferStakeAndHotkey {
        destination_coldkey: account("//Eve"),
        origin_hotkey,
        destination_hotkey,
        origin_netuid,
        destination_netuid,
        amount,
        min_received: Alpha::ZERO,
    };
    run.ok("//Ferdie", given);
}

fn proxies(run: &mut Run) {
    let (real, delegate, force_proxy_type) = (account("//Ferdie"), account("//Dave"), None);
    let nested = |call| Inner::nested(call).expect("an ordinary call");
    let stake = Call::AddStake { hotkey: account("//val-a"), netuid: 1, amount: Tao::whole(1) };
    run.ok("//Ferdie", Call::AddProxy { delegate, proxy_type: ProxyType::Staking, delay: 0 });
    run.ok("//Ferdie", Call::SetRealPaysFee { delegate, pays_fee: true });
    for (call, error) in [(stake, None), (send(delegate, 1), Some(ProxyFiltered))] {
        run.ok("//Dave", Call::Proxy { real, force_proxy_type, call: nested(call) });
        run.saw(|event| *event == Event::ProxyExecuted { real, error });
    }
    let (delegate, call) = (account("//Eve"), send(delegate, 2));
    run.ok("//Ferdie", Call::AddProxy { delegate, proxy_type: ProxyType::Transfer, delay: 1 });
    run.ok("//Eve", Call::Announce { real, call_hash: call_hash(&call) });
    run.ok("//Two", Call::ProxyAnnounced { delegate, real, force_proxy_type, call: nested(call) });
    run.saw(|event| *event == Event::ProxyExecuted { real, error: None });
    run.ok("//Two", Call::CreatePure { proxy_type: ProxyType::Any, delay: 0, index: 7 });
}

/// Weights in the chain's own format and in that of the SDK, and a commitment.
fn timelocks(run: &mut Run) {
    let (netuid, mechanism, version) = (1, 0, COMMIT_REVEAL_VERSION);
    run.set_on(netuid, ParamId::commit_reveal_enabled, 1);
    run.wait(21 - run.chain.head.height % 20);
    let round = run.chain.head.height + 22;
    let payload = |hotkey| {
        WeightsPayload { hotkey: Some(account(hotkey).0), uids: vec![5], values: vec![9], version_key: 0 }
            .encode()
    };
    let for_sdk = |payload: &[u8]| drand::seal(&[1; 32], payload).expect("a ciphertext");
    let commit = beacon::seal(&beacon::round_key(&run.chain.genesis(), round), &[1; 32], &payload("//val-a"));
    run.ok("//val-a", Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version });
    let commit = ([7u8, 118], netuid, mechanism, for_sdk(&payload("//val-b")), round, version).encode();
    assert_eq!(run.extrinsic("//val-b", &commit), Ok(()));
    let fields = vec![Field::Timelocked { encrypted: for_sdk(b"an answer"), round }];
    run.ok("//m1", Call::SetCommitment { netuid, fields });
    run.wait(40);
    run.saw(|event| matches!(event, Event::CommitmentRevealed { .. }));
    for uid in [0, 1] {
        assert_eq!(epochs::weights(&run.chain.state, netuid, uid), [(5, u16::MAX)]);
    }
}

/// Since 0.2.0, the sudo key is root only inside `Sudo.sudo`, and a batch reports each call.
fn batches(run: &mut Run) {
    let transfer = |rao: u64| ([5u8, 3, 0], account("//Eve"), Compact(rao)).encode();
    let of_root = ([19u8, 7], 1u16, 5u64).encode();
    let sudo = [&[12, 0], &of_root[..]].concat();
    assert_eq!(run.extrinsic("//Alice", &of_root), Err(BadOrigin));
    for mode in [0, 2, 4] {
        let batch = |rao| [vec![11, mode, 3 << 2], transfer(1), transfer(rao), sudo.clone()].concat();
        assert_eq!(run.extrinsic("//Alice", &batch(2)), Ok(()));
        run.saw(|event| *event == Event::Sudid { error: None });
        run.saw(|event| *event == Event::BatchCompleted);
        assert_eq!(run.extrinsic("//Alice", &batch(u64::MAX)).is_ok(), mode != 2);
    }
}

#[test]
fn the_extensions_of_0_2_0_have_its_results() {
    let mut genesis = released_genesis();
    genesis.runtime = Some(Runtime::up_to(495));
    genesis.params.insert(header::SETTING.to_owned(), ParamText("true".to_owned()));
    genesis.subnets.push(GenesisSubnet { netuid: 2, ..genesis.subnets[0].clone() });
    let parts = [
        collateral,
        proof_of_work,
        null_consensus,
        baskets,
        stake_moves,
        proxies,
        timelocks,
        batches,
        contracts,
    ];
    let run = Run::through(&genesis, 6, &parts);
    let roots = [
        "a8d25c4d3d75bf744a124446638c79ad7ec35c0e5da099984d3c6b6dfa172b5b",
        "94f75986d33bcfcc0d335cde304589ef31a3a4554f7e4501be1b7dc52a0ac15c",
    ];
    assert_eq!(run.roots(), roots);
    let last_block = "064091d381a661f79a30840b705e0d56ee62298d04b62a6e335399c458120475";
    assert_eq!(hex::encode(run.chain.head.id.0), last_block);
}

/// Calls that revision 2 has corrected. Their results differ between the runtimes, and the receipts pin them.
fn corrected_calls(run: &mut Run) {
    let [alice, eve, ferdie, val_a, val_b, val_c, child] =
        ["//Alice", "//Eve", "//Ferdie", "//val-a", "//val-b", "//val-c", "//child"].map(account);
    let nested = |call| Inner::nested(call).expect("an ordinary call");
    let batch = Call::Batch { calls: vec![nested(weights(2, 4))], mode: BatchMode::All };
    let set = |netuid, param, value| Call::SetParam { netuid: Some(netuid), param, value };
    let given = Call::TransferStake {
        destination_coldkey: eve,
        hotkey: val_b,
        origin_netuid: 1,
        destination_netuid: 1,
        amount: Alpha::whole(2),
        min_received: Alpha::ZERO,
    };
    for param in [ParamId::tx_rate_limit, ParamId::coldkey_swap_delay, ParamId::pending_childkey_cooldown] {
        run.set(param, 1);
    }
    let calls = [
        ("//Alice", set(ROOT, ParamId::min_burn, 1_000_000)),
        ("//Alice", set(9, ParamId::tempo, 30)),
        ("//Alice", set(1, ParamId::root_claim_threshold, 5)),
        ("//Eve", Call::BurnedRegister { netuid: ROOT, hotkey: child }),
        ("//Eve", Call::BurnedRegister { netuid: 2, hotkey: child }),
        ("//Eve", Call::SetAutoParentDelegationEnabled { hotkey: child, enabled: false }),
        ("//Eve", Call::IncreaseTake { hotkey: val_a, take: u16::MAX }),
        ("//Eve", Call::RemoveStakeFullLimit { hotkey: val_a, netuid: 9, limit: None }),
        ("//Eve", Call::RegisterNetwork { hotkey: account("//third") }),
        ("//Ferdie", Call::SetChildren { hotkey: val_b, netuid: 2, children: vec![(u64::MAX / 2, child)] }),
        ("//Ferdie", Call::LockStake { hotkey: val_b, netuid: 1, amount: Alpha::whole(5) }),
        ("//Ferdie", given),
        ("//Ferdie", Call::AddProxy { delegate: alice, proxy_type: ProxyType::Weights, delay: 0 }),
        ("//Alice", Call::Proxy { real: ferdie, force_proxy_type: None, call: nested(batch) }),
        ("//Alice", Call::SetOwnerHotkey { netuid: 2, hotkey: val_c }),
        ("//Eve", Call::SwapHotkey { hotkey: child, new_hotkey: account("//child-2"), netuid: Some(2) }),
        (
            "//Eve",
            Call::SwapHotkey { hotkey: account("//child-2"), new_hotkey: account("//child-3"), netuid: None },
        ),
        ("//One", Call::UnstakeAll { hotkey: val_c, min_received: Tao::ZERO }),
        ("//Two", Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&eve) }),
        ("//Two", Call::ClearColdkeySwapAnnouncement),
        ("//Two", Call::SwapColdkeyAnnounced { new_coldkey: eve }),
        ("//Alice", Call::DissolveNetwork { netuid: 3 }),
    ];
    for (signer, call) in calls {
        run.block(vec![signed(&run.chain, signer, call)]);
    }
    run.wait(45);
    run.saw(|event| matches!(event, Event::HotkeySwappedOnSubnet { .. }));
}

/// The roots of a run under each runtime, with all that 0.3.0 had and then `more`.
fn under_both_runtimes(revision: &str, spec_version: u32, more: &[fn(&mut Run)]) -> [[String; 2]; 2] {
    let of_425: &[fn(&mut Run)] = &[channels, safe_mode, timelocks, batches, contracts, corrected_calls];
    let of_495: &[fn(&mut Run)] = &[
        collateral,
        proof_of_work,
        null_consensus,
        baskets,
        stake_moves,
        proxies,
        timelocks,
        batches,
        contracts,
        corrected_calls,
    ];
    [(425, of_425), (495, of_495)].map(|(runtime, parts)| {
        let runtime = Runtime::by_number(runtime).expect("a runtime");
        let revision: Revision = revision.parse().expect("a revision");
        let mut genesis = released_genesis().with_runtime(runtime).with_revision(revision);
        genesis.params.insert(header::SETTING.to_owned(), ParamText("true".to_owned()));
        genesis.subnets.push(GenesisSubnet { netuid: 2, ..genesis.subnets[0].clone() });
        Run::through(&genesis, spec_version, &[parts, more].concat()).roots()
    })
}

#[test]
fn revision_2_has_the_results_of_0_3_0() {
    let of_425 = [
        "010106a4ac228b1c45bd21a46963bd27bc1b54a4f95eccb9c6bd7cebd9fd9637",
        "71593adee806b8e3d0d799b45c6055bf696fb33e16a4b63b3d67a2e11a066e03",
    ];
    let of_495 = [
        "dac039835d22d6d1d8f30656c9a357941a5f9ef9bca5da72ce02b206af553a67",
        "7f8e72dbc2819829bd9ad2356bf369fac9c60e927a4a2c095e7428954da91075",
    ];
    assert_eq!(under_both_runtimes("2", 107, &[]), [of_425, of_495]);
}

/// What revision 3 has corrected in calls. Its records and its roundings are in the state after any epoch.
fn corrections_of_revision_3(run: &mut Run) {
    let (netuid, mechanism, version) = (1, 0, COMMIT_REVEAL_VERSION);
    run.set(ParamId::wrapped_balances, 1);
    run.set_on(netuid, ParamId::liquid_alpha_enabled, 1);
    let lowest = Call::SetParam { netuid: Some(netuid), param: ParamId::alpha_low, value: 1_638 };
    run.block(vec![signed(&run.chain, "//Alice", lowest)]);
    let old_commit = ([7u8, 113], netuid, vec![7u8; 99], run.chain.head.height + 22, 3u16).encode();
    assert_eq!(run.extrinsic("//val-a", &old_commit), Err(IncorrectCommitRevealVersion));
    let (commit, round) = (vec![7; 99], run.chain.head.height + 22);
    run.ok("//val-b", Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version });
    run.wait(45);
    run.saw(|event| matches!(event, Event::TimelockedWeightsDropped { .. }));
}

#[test]
fn revision_3_has_the_results_of_0_4_0() {
    let of_425 = [
        "32ab387ce2a9e78c8138c28b346cb45006596f6e7d41f9fc4cf776bff8675844",
        "56006d8a3e0860abc25d714758eb1a52d5ca4ad7e6253764d92d1f060a2b5262",
    ];
    let of_495 = [
        "7a282a9f9d2d9702dbb754e387a4c9d07577baf79964e06511a0f3b76f08d2f9",
        "f7ce1116ef188e4ec948bef2d641b7f709ef32bbadc67d36eb90e69a1af0132a",
    ];
    assert_eq!(under_both_runtimes("3", 108, &[corrections_of_revision_3]), [of_425, of_495]);
}

/// Revision 4 has corrected only the simulator, so the run is that of revision 3, with the metadata of 0.5.0.
#[test]
fn revision_4_has_the_results_of_0_5_0() {
    let of_425 = [
        "953cd3db3f249634c93d19173356e0bc9496a192f830a3233cd7cef86bc218a5",
        "0e2c4ec569d341cf665e743d2a3cf1831af5eff36857bf79a84277682bb8e01a",
    ];
    let of_495 = [
        "7523378052300ac82be67243bbb150c439bf7097605cc4b3d0c6a08ffe27fffb",
        "4f4b2f4e4de258cfd48f15ba55b456c1c1e0702a06d843baa19fb63e01c93b48",
    ];
    assert_eq!(under_both_runtimes("4", 109, &[corrections_of_revision_3]), [of_425, of_495]);
}

/// Version 0.6.0 has the same revision, and only newer metadata.
#[test]
fn revision_4_has_the_results_of_0_6_0() {
    let of_425 = [
        "83f8d1d29818df5a47e8ae9ce7cf4ff0dc4ab233c7774f6574c8a53cdf69543f",
        "f1d735b2d48d6a617ae2412ef199ee78a0f7cdaa27337ef5a8d3bb97e5bb3a02",
    ];
    let of_495 = [
        "ee449bff8e35759458c253e24a99933d1305449d7ed33b4a3a768d4cb39746bb",
        "a2c6ec0a3c4ede8c4821bd69201e5a08975cc82e6b294737a42173ed467f387c",
    ];
    assert_eq!(under_both_runtimes("4", 110, &[corrections_of_revision_3]), [of_425, of_495]);
}

/// Version 0.7.0 too has only newer metadata.
#[test]
fn revision_4_has_the_results_of_0_7_0() {
    let of_425 = [
        "858689c72cc2366e301179d1da86735ee661d68c5d432097abffcba6914a158c",
        "9c24c826591b335ff5a63cf5256264b8b1f813e2bdd5a2aab3b098297802c0b4",
    ];
    let of_495 = [
        "4dbd118888feee95ec94eb397e449c386ef8942bc3f0fd6ed53e284a0dd1e1b0",
        "db32081d83960b33d0038fc0380f8fece07891cadb8c457997a86e03cf274229",
    ];
    assert_eq!(under_both_runtimes("4", 111, &[corrections_of_revision_3]), [of_425, of_495]);
}

fn restricted_development(run: &mut Run) {
    let set_price = Call::DevSetMovingPrice { netuid: 1, price: 3 << 30 };
    run.ok("//Alice", Call::DevRestrict { enabled: true });

    let of_guest = signed(&run.chain, "//Bob", set_price.clone());
    let admitted = admit(&run.chain.state, run.chain.head.height + 1, &of_guest);
    assert_eq!(admitted, Err(InvalidTransaction::DevelopmentRestricted));
    assert_eq!(run.block(vec![of_guest]), []);
    run.ok("//Alice", set_price.clone());

    run.ok("//Alice", Call::DevRestrict { enabled: false });
    run.ok("//Bob", set_price);
}

#[test]
fn revision_4_has_the_results_of_0_8_0() {
    let of_425 = [
        "76d33a896997d3eb4bb1f815895017d3e2c36bcbacb725b1bd4e9cc950e3fd22",
        "ef4b2535638e55361da1bee8c104da4068a1a4ea14d398328ea5526f95c171c8",
    ];
    let of_495 = [
        "de42fa0b82ec6a5cda629ad7d5ea0ff84e4e31dd0057cd1861146286a92a6908",
        "1abb33c228fa63c4fdbb21b04bf113081a64c0c42bfca4e0c9503b22b59cf4f8",
    ];
    let parts = [corrections_of_revision_3, restricted_development];
    assert_eq!(under_both_runtimes("4", 112, &parts), [of_425, of_495]);
}

/// Version 0.9.0 added only a parameter, which the genesis sets.
#[test]
fn revision_4_has_the_results_of_0_9_0() {
    let runtime = Runtime::by_number(495).expect("a runtime");
    let revision: Revision = "4".parse().expect("a revision");
    let mut genesis = released_genesis().with_runtime(runtime).with_revision(revision);
    genesis.params.insert("sdk_reveal_timing".to_owned(), ParamText("true".to_owned()));

    let roots = [
        "ee8590767583fbd0a6f137365df4a870899c8827843e586754b66765deeddcc8",
        "4ee2518ba6addd1f86016b5ebe0485d4d01047b4ee9529011cfcd39e2039c635",
    ];
    assert_eq!(Run::through(&genesis, 12, &[timelocks]).roots(), roots);
}

fn deposits(run: &mut Run) {
    let [native, of_sdk] = ["//Eve", "//Bob"].map(|name| Address::for_deposits(&account(name)));
    run.ok("//Alice", send(native.account(), 3));
    run.ok("//Alice", send(of_sdk.account(), 3));

    run.ok("//Eve", Call::EvmWithdraw { address: native, amount: Tao::whole(1) });
    let withdraw = |address: Address, tao: u64| ([22u8, 0], address.0, tao * 1_000_000_000).encode();
    assert_eq!(run.extrinsic("//Bob", &withdraw(native, 1)), Err(BadOrigin));
    assert_eq!(run.extrinsic("//Bob", &withdraw(of_sdk, 4)), Err(FundsUnavailable));
    assert_eq!(run.extrinsic("//Bob", &withdraw(of_sdk, 3)), Ok(()));
}

#[test]
fn revision_4_has_the_results_of_0_10_0() {
    let of_425 = [
        "e827249dfef9e29d8d9f5c75ecb0b2a0ab0707007aa529ed8b4f1eaf3466313e",
        "cd8f836257fd2f68bab02057db384ae066944a457821a78e0886eb8197643033",
    ];
    let of_495 = [
        "1cca6bac412c1242829130205575af5092d0e6ca5c2ccbd5b33fcd5c47516834",
        "a2c43006e8921faf0e6f38fbbb097c0da2d2d38fa31460d41584dfd307135515",
    ];
    assert_eq!(under_both_runtimes("4", 113, &[deposits]), [of_425, of_495]);
}

fn dissolution(run: &mut Run) {
    let hotkey = account("//second");
    run.ok("//Eve", Call::RegisterNetwork { hotkey });
    run.ok("//Eve", Call::StartCall { netuid: 2 });
    run.ok("//Bob", Call::AddStake { hotkey, netuid: 2, amount: Tao::whole(5) });
    run.ok("//Alice", Call::DissolveNetwork { netuid: 2 });
}

/// Version 0.12.0 added only a parameter, which the genesis sets.
#[test]
fn revision_4_has_the_results_of_0_12_0() {
    let runtime = Runtime::by_number(495).expect("a runtime");
    let revision: Revision = "4".parse().expect("a revision");
    let mut genesis = released_genesis().with_runtime(runtime).with_revision(revision);
    genesis.params.insert("pool_claim_block".to_owned(), ParamText("50".to_owned()));

    let roots = [
        "f52009ba5372e797cc93f804b38fdba54654c170c72e532a1bb066aaa8f56ebc",
        "07da45f6281e49f311c81dd8ab254662c8ba5dbe6a8697eb810937e4586898ab",
    ];
    assert_eq!(Run::through(&genesis, 113, &[dissolution]).roots(), roots);
}

/// What runtime 608 has added: pools that mature and pay a tax, a split that burns, and coldkey swaps at once.
fn rules_of_608(run: &mut Run) {
    run.set(ParamId::pool_liquidity_tax_bps, 1_800);
    run.set(ParamId::flow_price_maturity_lambda, 1 << 64);
    run.set(ParamId::flow_price_liquidity_k, 1_000_000_000_000);
    run.ok("//Eve", Call::AddStake { hotkey: account("//val-a"), netuid: 1, amount: Tao::whole(500) });
    run.ok("//Eve", Call::RemarkWithEvent { bytes: vec![7] });

    let half = taonet_subnets::emission::split::WHOLE / 2;
    let rest = taonet_subnets::emission::split::WHOLE - half;
    run.ok("//Alice", Call::SetEmissionSplit { netuid: 2, slots: vec![(0, rest), (3, half)] });
    run.wait(25);
    run.saw(|event| matches!(event, Event::PoolLiquidityTaxed { .. }));

    run.ok("//Three", Call::AllowColdkeySwapFrom { source_coldkey: Some(account("//Four")) });
    run.ok("//Four", Call::SwapColdkeyNow { new_coldkey: account("//Three") });
    run.saw(|event| matches!(event, Event::ColdkeySwapped { .. }));
}

#[test]
fn revision_5_has_the_results_of_0_13_0() {
    let revision: Revision = "5".parse().expect("a revision");
    let mut genesis = genesis_of(608).with_revision(revision).for_new_network();
    genesis.params.insert(header::SETTING.to_owned(), ParamText("true".to_owned()));
    genesis.subnets.push(GenesisSubnet { netuid: 2, ..genesis.subnets[0].clone() });
    let parts = [
        collateral,
        proof_of_work,
        null_consensus,
        baskets,
        stake_moves,
        proxies,
        timelocks,
        batches,
        contracts,
        deposits,
        rules_of_608,
        corrected_calls,
    ];

    let roots = [
        "94715a4beffe23aa1190dd53a29a7ed43a2279236f1020462b2adbdcff8ab797",
        "6923fae329a8930772508c4e695d67ec1dcdb7aae29382dfbbde5b5a8af0041d",
    ];
    assert_eq!(Run::through(&genesis, 608_001, &parts).roots(), roots);
}
