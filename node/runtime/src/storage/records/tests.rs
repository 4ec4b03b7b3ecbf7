//! Compares what clients read with what the chain has done.

use crate::{BlockState, Subtensor, storage::raw_key};
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, BlockContext, Call, DevOptions, Genesis, Hash, Keypair,
    call::Field,
    dispatch,
    extrinsic::codec::{Compact, Decode, Encode},
    genesis::{DEV_MINERS, DEV_VALIDATORS},
    ledger::{epochs, neurons, stakes, swaps},
    memory::MemoryChain,
    params::{revisions::Revision, runtimes::Runtime},
    state::{MemoryState, Overlay},
    step::{Payment, StepEvent, step_observed},
};
use taonet_node::substrate::Runtime as _;
use taonet_subnets::amount::{Alpha, Tao};

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

/// The state of a development network without waiting times, which is changed without transactions.
struct Net {
    state: MemoryState,
    height: u64,
}

impl Net {
    fn new(runtime: &Runtime, revision: Revision, params: &[(&str, u64)]) -> Net {
        let mut genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime).with_revision(revision);
        let waits = "pending_childkey_cooldown set_children_rate_limit tx_delegate_take_rate_limit \
                     tx_childkey_take_rate_limit tx_rate_limit hotkey_swap_interval";
        for (name, value) in waits.split(' ').map(|name| (name, 0)).chain(params.iter().copied()) {
            genesis.params.insert(name.into(), value.into());
        }
        let mut net = Net { state: MemoryChain::new(&genesis).expect("a genesis").state, height: 0 };
        net.step();
        net
    }

    fn change<T>(&mut self, change: impl FnOnce(&mut Overlay<'_>, &BlockContext) -> T) -> T {
        let mut state = Overlay::new(&self.state);
        let result =
            change(&mut state, &BlockContext { number: self.height, author: None, parent_hash: Hash::ZERO });
        let changes = state.into_changes();
        self.state.apply(&changes);
        result
    }

    /// Begins the next block, and returns what its step has done.
    fn step(&mut self) -> Vec<StepEvent> {
        let mut events = Vec::new();
        self.height += 1;
        self.change(|state, block| step_observed(state, block, &epochs::run, &mut events));
        events
    }

    /// Makes a call, and says whether it succeeds.
    fn call(&mut self, signer: AccountId, call: &Call) -> bool {
        self.change(|state, block| dispatch(state, block, &signer, call).is_ok())
    }

    fn at<T>(&self, read: impl FnOnce(&BlockState<'_>) -> T) -> T {
        let (state, height) = (&self.state, self.height);
        read(&BlockState {
            state,
            height,
            hash: Hash::ZERO,
            timestamp_ms: 0,
            slot_ms: 250,
            executed: &|| None,
        })
    }

    fn read<T: Decode>(&self, item: &str, key: impl Encode) -> Option<T> {
        let (pallet, name) = item.split_once('.').unwrap_or(("SubtensorModule", item));
        let bytes = self.at(|at| Subtensor.value(at, &raw_key(pallet, name, &key.encode())))?;
        Some(T::decode(&mut &*bytes).expect(item))
    }

    fn amount(&self, item: &str, key: impl Encode) -> u64 {
        self.read(item, key).unwrap_or(0)
    }

    fn ask(&self, method: &str, arguments: impl Encode) -> Vec<u8> {
        self.at(|at| Subtensor.call(at, method, &arguments.encode())).expect(method)
    }

    fn hotkeys(&self) -> Vec<AccountId> {
        neurons::neurons(&self.state, 1).into_iter().map(|neuron| neuron.hotkey).collect()
    }
}

/// A linear congruential generator.
struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }
}

/// A random call that changes who is paid what, and its signer. `//Bob` stakes, but owns no hotkey.
fn draw(net: &Net, random: &mut Random) -> (AccountId, Call) {
    let (netuid, all) = (1, net.hotkeys());
    let mut staked = Vec::from_iter(all[..3].iter().copied());
    staked.push(account("//parent"));
    let hotkey = staked[random.below(4) as usize];
    let (owner, take) = (stakes::owner(&net.state, &hotkey).unwrap_or_default(), random.below(11_797) as u16);
    match random.below(8) {
        0 | 1 => {
            let values = Vec::from_iter((0..4).map(|_| 1 + random.below(65_535) as u16));
            (hotkey, Call::SetWeights { netuid, uids: vec![0, 3, 4, 5], values, version_key: 0 })
        }
        2 => (owner, Call::IncreaseTake { hotkey, take }),
        3 => (owner, Call::DecreaseTake { hotkey, take }),
        4 => (owner, Call::SetChildkeyTake { hotkey, netuid, take }),
        5 => {
            let children = vec![(u64::MAX / (1 + random.below(4)), all[random.below(3) as usize])];
            (owner, Call::SetChildren { hotkey, netuid, children })
        }
        _ => {
            let amount = Tao::whole(1 + random.below(500));
            (account("//Bob"), Call::AddStake { hotkey, netuid: random.below(2) as u16, amount })
        }
    }
}

/// Runs the next block. If it has an epoch, compares the reads with its payments, and returns the block's actions.
fn check_block(net: &mut Net) -> Vec<StepEvent> {
    let (before, bob) = (net.state.clone(), account("//Bob"));
    let burned = net.amount("AlphaAssets.AlphaBurned", 1u16);
    let events = net.step();
    if !events.iter().any(|event| matches!(event, StepEvent::Took { .. })) {
        return Vec::new();
    }
    let paid = |of: &AccountId, kind: Payment| -> u64 {
        let amount = |event: &StepEvent| match event {
            StepEvent::Paid { payment, hotkey, amount, .. } if (*payment, *hotkey) == (kind, Some(*of)) => {
                amount.units()
            }
            _ => 0,
        };
        events.iter().map(amount).sum()
    };
    for hotkey in net.hotkeys().into_iter().chain([account("//parent")]) {
        let read = net.amount("AlphaDividendsPerSubnet", (1u16, hotkey));
        assert_eq!(read, paid(&hotkey, Payment::Stakers));
        assert_eq!(
            net.amount("RootAlphaDividendsPerSubnet", (1u16, hotkey)),
            paid(&hotkey, Payment::RootStakers)
        );
        let info =
            net.ask("StakeInfoRuntimeApi_get_stake_info_for_hotkey_coldkey_netuid", (hotkey, bob, 1u16));
        let (_, _, [_, stake, _, emission]) =
            <(bool, [AccountId; 2], [Compact<u64>; 4])>::decode(&mut &*info).expect("a stake");
        assert_eq!(emission.0, read);
        // A nominator's gain follows from the read, without the chain's own report. The dividends are divided when the
        // hotkey's stake has grown by only some of the epoch's other payments.
        let (own, total) =
            (stakes::stake(&before, 1, &hotkey, &bob), stakes::hotkey_total(&before, 1, &hotkey));
        let part = |total: u64| u128::from(read) * u128::from(own.units()) / u128::from(total.max(1));
        let least = part(net.amount("TotalHotkeyAlpha", (hotkey, 1u16)).saturating_sub(read));
        let gain = (i128::from(stake.0) - i128::from(own.units())).unsigned_abs();
        assert!(least <= gain + 9 && gain <= part(total.units()) + 9, "a gain of {gain} from {read}");
    }
    let listed = net.hotkeys().into_iter().map(|hotkey| (hotkey, Compact(paid(&hotkey, Payment::Stakers))));
    let listed = Vec::from_iter(listed).encode();
    let metagraph = net.ask("SubnetInfoRuntimeApi_get_metagraph", 1u16);
    assert!(metagraph.windows(listed.len()).any(|bytes| bytes == listed), "alpha_dividends_per_hotkey");
    for miner in DEV_MINERS.map(|(uri, _)| account(uri)) {
        // The epoch and the payment round a miner's part of the alpha separately.
        let (read, paid) =
            (net.amount("LastHotkeyEmissionOnNetuid", (miner, 1u16)), paid(&miner, Payment::Incentive));
        assert!(read.abs_diff(paid) <= 100, "{read} is read, and {paid} was paid");
    }
    let withheld: u64 =
        net.hotkeys().iter().map(|hotkey| paid(hotkey, Payment::Withheld { recycled: false })).sum();
    assert_eq!(net.amount("AlphaAssets.AlphaBurned", 1u16) - burned, withheld);
    events
}

/// A network under 495 and one under 608. In each, the owner hotkey has had a perpetual lock of 5 alpha for a block.
fn with_owners_lock() -> [Net; 2] {
    [Runtime::up_to(495), Runtime::up_to(608)].map(|runtime| {
        let mut net = Net::new(runtime, Revision::LATEST, &[]);
        let hotkey = net.read("SubnetOwnerHotkey", 1u16).expect("an owner hotkey");
        for call in [
            Call::AddStake { hotkey, netuid: 1, amount: Tao::whole(100) },
            Call::SetPerpetualLock { netuid: 1, enabled: true },
            Call::LockStake { hotkey, netuid: 1, amount: Alpha::whole(5) },
        ] {
            assert!(net.call(account("//Alice"), &call), "{call:?}");
        }
        net.step();
        net
    })
}

#[test]
fn since_608_the_owners_locks_are_those_of_its_hotkey() {
    let masses = with_owners_lock().map(|net| {
        let hotkey: AccountId = net.read("SubnetOwnerHotkey", 1u16).expect("an owner hotkey");
        [net.read::<u64>("OwnerLock", 1u16), net.read("HotkeyLock", (1u16, hotkey))]
    });
    assert_eq!(masses, [[Some(5_000_000_000), None], [None, Some(5_000_000_000)]]);
}

#[test]
fn since_608_a_lock_is_answered_for_the_queried_block() {
    let blocks_ahead = with_owners_lock().map(|net| {
        let arguments = (account("//Alice"), 1u16).encode();
        let answer = net.at(|at| Subtensor.call(at, "StakeInfoRuntimeApi_get_coldkey_lock", &arguments));
        let lock = Option::<(u64, u128, u64)>::decode(&mut &*answer.expect("an answer"));
        let (_, _, last_update) = lock.expect("its type").expect("a lock");
        last_update - net.height
    });
    assert_eq!(blocks_ahead, [1, 0]);
}

#[test]
fn clients_read_what_was_paid_on_random_networks() {
    let mut seen = BTreeMap::<_, usize>::new();
    for (seed, runtime) in (0..12).zip(Runtime::ALL.iter().cycle()) {
        let mut random = Random(seed);
        let mut net = Net::new(runtime, Revision::LATEST, &[("num_root_claims", 0)]);
        // This hotkey has no UID. It earns only through its children.
        assert!(net.call(account("//Dave"), &Call::TryAssociateHotkey { hotkey: account("//parent") }));
        while net.height < 160 {
            let (signer, call) = draw(&net, &mut random);
            *seen.entry(call.name()).or_default() += usize::from(net.call(signer, &call));
            for event in check_block(&mut net) {
                let name = match event {
                    StepEvent::Shared { .. } => "shared with parents",
                    StepEvent::Paid { payment: Payment::RootStakers, .. } => "root dividends",
                    StepEvent::Paid { hotkey, .. } if hotkey == Some(account("//parent")) => {
                        "paid without a UID"
                    }
                    _ => continue,
                };
                *seen.entry(name).or_default() += 1;
            }
        }
    }
    assert!(seen.len() == 9 && seen.values().all(|count| *count >= 10), "{seen:?}");
}

#[test]
fn equal_yields_read_as_equal_whoever_has_stake_on_root() {
    let mut net = Net::new(Runtime::FIRST, Revision::LATEST, &[]);
    let [a, b] = [0, 2].map(|index| account(DEV_VALIDATORS[index].0));
    assert!(
        net.call(account("//Alice"), &Call::AddStake { hotkey: a, netuid: 0, amount: Tao::whole(500_000) })
    );
    for (validator, ..) in DEV_VALIDATORS {
        assert!(net.call(
            account(validator),
            &Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 }
        ));
    }
    (0..60).for_each(|_| drop(net.step()));
    let [of_a, of_b] = [a, b].map(|hotkey| {
        let paid = net.amount("AlphaDividendsPerSubnet", (1u16, hotkey));
        u128::from(paid) * 1_000_000_000 / u128::from(net.amount("TotalHotkeyAlpha", (hotkey, 1u16)))
    });
    assert!(of_a > 0 && of_a.abs_diff(of_b) < of_a / 100, "the yields are {of_a} and {of_b}");
}

#[test]
fn a_swapped_key_has_its_lineage() {
    let mut net = Net::new(Runtime::LATEST, Revision::LATEST, &[]);
    (0..20).for_each(|_| drop(net.step()));
    let [owner, first, second, third] = ["//One", "//val-c", "//second", "//third"].map(account);
    let paid = net.amount("AlphaDividendsPerSubnet", (1u16, first));
    let swap = |net: &mut Net, hotkey, new_hotkey, netuid| {
        net.step();
        assert!(net.call(owner, &Call::SwapHotkey { hotkey, new_hotkey, netuid }));
    };
    let lineage =
        |net: &Net, hotkey| ["HotkeySuccessor", "HotkeyRoot"].map(|item| net.read(item, (1u16, hotkey)));
    swap(&mut net, first, second, Some(1));
    swap(&mut net, second, third, None);
    let expected = [[Some(second), None], [Some(third), Some(first)], [None, Some(first)]];
    assert_eq!([first, second, third].map(|hotkey| lineage(&net, hotkey)), expected);
    assert_eq!(net.read::<AccountId>("HotkeySuccessor", (0u16, second)), None, "it had no UID on root");
    assert!(paid > 0);
    assert_eq!([first, third].map(|hotkey| net.amount("AlphaDividendsPerSubnet", (1u16, hotkey))), [0, paid]);
    swap(&mut net, third, first, Some(1));
    assert_eq!(lineage(&net, first), [None, Some(first)], "a key that is in use again has no successor");

    let (sudo, heir) = (account("//Alice"), account("//heir"));
    assert!(net.call(sudo, &Call::SwapColdkey { old_coldkey: owner, new_coldkey: heir }));
    assert_eq!(
        (net.read("ColdkeySuccessor", owner), net.read("ColdkeyRoot", heir)),
        (Some(heir), Some(owner))
    );
    assert!(net.call(sudo, &Call::DissolveNetwork { netuid: 1 }));
    assert_eq!(lineage(&net, second), [None, None]);
}

#[test]
fn the_blocks_of_a_dispute_a_reset_and_an_average_are_those_in_which_they_happened() {
    let mut net = Net::new(Runtime::FIRST, Revision::LATEST, &[]);
    let [eve, miner] = ["//Eve", "//m1"].map(account);
    assert!(net.call(eve, &Call::AnnounceColdkeySwap { new_coldkey_hash: swaps::coldkey_hash(&miner) }));
    assert!(net.call(miner, &Call::SetCommitment { netuid: 1, fields: vec![Field::ResetBonds] }));
    net.step();
    assert!(net.call(eve, &Call::DisputeColdkeySwap));
    assert!(net.call(miner, &Call::SetCommitment { netuid: 1, fields: vec![Field::Empty] }));
    let burn = Call::BurnAlpha { hotkey: account("//val-a"), amount: Alpha::whole(2), netuid: 1 };
    assert!(net.call(account("//Alice"), &burn));
    let burned = net.amount("AlphaAssets.AlphaBurned", 1u16);
    (0..40).for_each(|_| drop(net.step()));
    assert_eq!(net.read("ColdkeySwapDisputes", eve), Some(2u32));
    assert_eq!(net.read("Commitments.LastBondsReset", (1u16, miner)), Some(1u32));
    assert_eq!(
        net.amount("AlphaAssets.AlphaBurned", 1u16),
        burned,
        "what rounding leaves over is not burned"
    );
    assert_eq!(net.read("SubnetEmaTaoFlow", 1u16), Some((0u64, 0i128)), "only the rule `flow` updates it");

    let flow = taonet_chain::params::Param::by_name("share_rule").and_then(|rule| rule.parse("flow"));
    let flow = flow.and_then(|number| number.try_into().ok()).expect("a rule");
    let mut net = Net::new(Runtime::FIRST, Revision::LATEST, &[("share_rule", flow)]);
    net.step();
    assert_eq!(net.amount("SubnetEmaTaoFlow", 1u16), 2);
}

#[test]
fn a_network_without_records_refuses_to_show_them() {
    for (revision, is_refused) in [(Revision::FIRST, true), (Revision::LATEST, false)] {
        let net = Net::new(Runtime::FIRST, revision, &[]);
        let check = |name| net.at(|at| Subtensor.check_key(at, &raw_key("SubtensorModule", name, &[])));
        assert!(super::ONLY_RECORDED.iter().all(|name| check(name).is_err() == is_refused));
        assert!(check("Tempo").is_ok());
    }
}
