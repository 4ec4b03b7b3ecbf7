//! On random networks, every reason that an explanation gives must hold in the chain's state, and every missing pay
//! and every change of a neuron's pay must have a cause.

mod facts;
mod shortfalls;

use super::{
    Epoch,
    change::{Change, Inputs, Kind, change},
    epoch,
};
use crate::{
    BlockTrace, Names, Record,
    emission::emission,
    price::{Order, price},
    removal::removal,
    screen, trace,
};
use facts::{Facts, RARE, REASONS};
use proptest::{
    strategy::{Strategy, ValueTree},
    test_runner::{Config, RngAlgorithm, TestRng, TestRunner},
};
use std::collections::BTreeSet;
use taonet_chain::{
    AccountId, AxonInfo, BlockContext, Call, CallError, DevOptions, Genesis, Hash, Keypair, dispatch,
    ledger::{emission as emitted, neurons, params, stakes, subnets},
    memory::MemoryChain,
    params::{Param, runtimes::Runtime},
    state::{MemoryState, Overlay, tree::Tree},
    step::{Payment, StepEvent},
};
use taonet_subnets::amount::{Alpha, Tao};

const NETUID: u16 = 1;

/// The changes of parameters that a random network can make.
const SETTINGS: [(&str, &[&str]); 14] = [
    ("kappa", &["30%", "50%", "80%"]),
    ("stake_threshold", &["0", "100 alpha", "10000 alpha"]),
    ("tao_weight", &["0", "18%"]),
    ("max_allowed_validators", &["2", "3", "64"]),
    ("tempo", &["4", "6", "10"]),
    ("activity_cutoff_factor", &["2.0", "50.0"]),
    ("bonds_moving_average", &["50%", "90%", "100%"]),
    ("yuma3_enabled", &["true", "false"]),
    ("liquid_alpha_enabled", &["true", "false"]),
    ("commit_reveal_enabled", &["true", "false", "false"]),
    ("epoch_consensus", &["null", "yuma", "yuma"]),
    ("mechanism_count", &["1", "1", "2"]),
    ("subnet_moving_alpha", &["0", "1.0"]),
    ("subnet_owner_cut", &["0", "18%", "100%"]),
];

fn account(uri: &str) -> AccountId {
    Keypair::from_uri(uri).expect("a URI").account()
}

fn set(name: &str, value: &str) -> Call {
    let param = Param::by_name(name).expect(name);
    let netuid = (param.scope != taonet_chain::params::Scope::Network).then_some(NETUID);
    Call::DevSetParam { netuid, param: param.id, value: param.read(value).expect(value) }
}

/// An epoch that has run.
struct Ran {
    facts: Facts,
    epoch: Epoch,
    trace: BlockTrace,
}

impl Ran {
    fn inputs(&self) -> Inputs<'_> {
        let inputs = Inputs::new(self.epoch.clone(), &self.trace, &self.facts.before);
        inputs.expect("an epoch").beginning_with(&self.facts.start)
    }

    /// What the chain has paid for a hotkey.
    fn pay(&self, of: AccountId) -> i64 {
        let amount = |event: &StepEvent| match event {
            StepEvent::Paid { payment: Payment::Withheld { .. }, .. } => 0,
            StepEvent::Paid { hotkey, amount, .. } if *hotkey == Some(of) => amount.units() as i64,
            _ => 0,
        };
        self.trace.step_events.iter().map(amount).sum()
    }
}

/// A development network whose calls are made between its blocks.
struct Net {
    chain: MemoryChain,
    names: Names,
    /// The state before the first block of the current epoch.
    start: MemoryState,
    /// The number of hotkeys that were made.
    made: u8,
}

impl Net {
    /// If `halves` is set, the subnet's alpha halves after about 20 blocks.
    fn new(runtime: &Runtime, halves: bool) -> Net {
        let mut genesis = Genesis::dev(DevOptions::default()).with_runtime(runtime);
        let waits = "pending_childkey_cooldown set_children_rate_limit tx_delegate_take_rate_limit tx_rate_limit \
                     hotkey_swap_interval";
        genesis.params.extend(waits.split(' ').map(|name| (name.to_owned(), 0.into())));
        if halves {
            let state = MemoryChain::new(&genesis).expect("a genesis").state;
            let issued = emitted::alpha_issuance(&state, NETUID);
            let more = Alpha::whole(10_499_970).saturating_sub(issued);
            genesis.subnets[0].alpha = genesis.subnets[0].alpha.saturating_add(more);
        }
        let chain = MemoryChain::new(&genesis).expect("a genesis");
        let mut net = Net { start: chain.state.clone(), chain, names: Names::dev(), made: 0 };
        net.chain.produce(Vec::new());
        for (name, value) in [("tempo", "6"), ("min_allowed_uids", "2"), ("max_allowed_uids", "10")] {
            assert!(net.call(account("//Alice"), &set(name, value)), "{name}");
        }
        net
    }

    /// Makes a call at the end of the last block, and says whether it succeeds.
    fn call(&mut self, signer: AccountId, call: &Call) -> bool {
        let block = BlockContext { number: self.chain.head.height, author: None, parent_hash: Hash::ZERO };
        let mut state = Overlay::new(&self.chain.state);
        let succeeds = dispatch(&mut state, &block, &signer, call).is_ok();
        let changes = state.into_changes();
        if succeeds {
            self.chain.state.apply(&changes);
        }
        succeeds
    }

    fn new_hotkey(&mut self) -> AccountId {
        self.made += 1;
        let hotkey = AccountId([self.made; 32]);
        self.names.add(Some(hotkey), &format!("key{}", self.made));
        hotkey
    }

    fn hotkeys(&self) -> Vec<AccountId> {
        neurons::neurons(&self.chain.state, NETUID).into_iter().map(|neuron| neuron.hotkey).collect()
    }

    /// Makes the call that five random numbers choose. Many such calls fail.
    fn act(&mut self, [kind, who, a, b, c]: [usize; 5]) {
        let (netuid, all) = (NETUID, self.hotkeys());
        // The first three neurons, the validators of the genesis, act most often.
        let hotkey = all[(who % (all.len() + 12)).checked_sub(12).unwrap_or(who % 3)];
        let (other, bob) = (all[a % all.len()], account("//Bob"));
        let owner = stakes::owner(&self.chain.state, &hotkey).unwrap_or_default();
        let (signer, call) = match kind % 24 {
            0..=10 => {
                let uids = BTreeSet::from([3 + a % 3, b % all.len(), c % all.len()].map(|uid| uid as u16));
                let value = |index: usize| [0, 1, 9_000, 65_535, 65_535][(a + b * (index + 1) + c) / 7 % 5];
                let (values, uids) = ((0..uids.len()).map(value).collect(), uids.into_iter().collect());
                let mechanism = u8::from(kind % 24 == 0);
                (hotkey, Call::SetMechanismWeights { netuid, mechanism, uids, values, version_key: 0 })
            }
            11 => (hotkey, Call::CommitWeights { netuid, mechanism: 0, hash: Hash([a as u8; 32]) }),
            12 | 13 => {
                let amount = Tao::whole([1, 200, 20_000][b % 3]);
                (bob, Call::AddStake { hotkey: other, netuid: (c % 2) as u16, amount })
            }
            14 => (owner, Call::UnstakeAll { hotkey, min_received: Tao::ZERO }),
            15 => (
                if b % 3 == 0 { account("//Alice") } else { bob },
                Call::BurnedRegister { netuid, hotkey: self.new_hotkey() },
            ),
            16 => {
                let (new_hotkey, netuid) = (self.new_hotkey(), (b % 2 == 0).then_some(netuid));
                (owner, Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid, keep_stake: c % 2 == 0 })
            }
            17 => {
                let children = Vec::from_iter((b % 3 > 0).then(|| (u64::MAX / (b % 3) as u64, other)));
                (owner, Call::SetChildren { hotkey, netuid, children })
            }
            18 => (owner, Call::DecreaseTake { hotkey, take: (b % 11_000) as u16 }),
            19 => {
                let axon = AxonInfo { version: 1, ip: 0x0102_0304, port: 9, ip_type: 4, protocol: 4 };
                (other, Call::ServeAxon { netuid, axon })
            }
            _ => {
                let (name, values) = SETTINGS[b % SETTINGS.len()];
                (account("//Alice"), set(name, values[c % values.len()]))
            }
        };
        self.call(signer, &call);
    }

    /// Makes a block, and explains its epoch if it has one.
    fn block(&mut self) -> Option<Ran> {
        let before = self.chain.state.clone();
        self.chain.tree = Tree::of(&before);
        let (block, outcome) = self.chain.produce(Vec::new());
        outcome.events.iter().find(|event| matches!(event, taonet_chain::Event::EpochRan { .. }))?;
        let record = Record { block, receipts: outcome.receipts, events: outcome.events };
        let trace =
            trace(&self.chain.network, &before, &self.chain.state, &record).expect("the replay agrees");
        let explained = epoch(&trace, &before, NETUID, 0, &self.names).expect("the epoch adds up");
        let start = std::mem::replace(&mut self.start, self.chain.state.clone());
        let facts = Facts::new([start, before, self.chain.state.clone()], trace.block, &self.names);
        Some(Ran { facts, epoch: explained, trace })
    }

    fn epoch(&mut self) -> Ran {
        (0..100).find_map(|_| self.block()).expect("the subnet has epochs")
    }

    fn all_vote(&mut self, values: [u16; 2]) {
        let call =
            Call::SetWeights { netuid: NETUID, uids: vec![3, 4], values: values.into(), version_key: 0 };
        assert!(self.hotkeys()[..3].iter().all(|validator| self.call(*validator, &call)));
    }
}

/// Checks all sentences about an epoch, and returns the phrases of their reasons.
fn check_reasons(Ran { facts, epoch, .. }: &Ran) -> Vec<&'static str> {
    let text = screen::epoch(epoch, false);
    let summaries = epoch.neurons.iter().map(|neuron| facts.check_summary(neuron.uid, &neuron.summary));
    let checked: Result<Vec<_>, _> = summaries.chain([facts.check_screen(&text)]).collect();
    checked.unwrap_or_else(|fault| panic!("{fault}\n{text}")).concat()
}

/// Checks what is said about each weight and bond of the first validator, and returns the phrases of the reasons.
fn check_pairs(Ran { facts, epoch, .. }: &Ran) -> Vec<&'static str> {
    let (validator, all) = (&epoch.neurons[0], epoch.neurons.iter());
    let screens = |miner| {
        screen::weight(epoch, validator, miner, false) + &screen::bond(epoch, validator, miner, false)
    };
    all.flat_map(|miner| facts.check_pair(0, miner.uid, &screens(miner))).collect()
}

/// Checks why a purchase would be refused, by making it on a copy of the state.
fn check_price(net: &Net) {
    let (height, hotkey) = (net.chain.head.height, net.hotkeys()[0]);
    let block = BlockContext { number: height + 1, author: None, parent_hash: Hash::ZERO };
    for amount in [Tao::new(1), Tao::whole(1)] {
        let explained = price(&net.chain.state, height, NETUID, Order::Buy(amount.units()), None);
        let call = Call::AddStake { hotkey, netuid: NETUID, amount };
        let result = dispatch(&mut Overlay::new(&net.chain.state), &block, &account("//Charlie"), &call);
        let refusal = explained.expect("a subnet").refusal.map(|refusal| refusal.name);
        assert_eq!(refusal.as_deref(), result.err().map(CallError::name));
    }
}

/// Checks the reasons in the explanation of the emission of an epoch's block.
fn check_emission(Ran { facts, trace, .. }: &Ran) {
    let text = screen::emission(
        &emission(trace, &facts.before).expect("the parts add up"),
        &Default::default(),
        false,
    );
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    let [old, new] =
        [&facts.before, &facts.after].map(|state| subnets::state_of(state, NETUID).expect("a subnet"));
    let is_root_paid = trace.step_events.iter().any(|event| match event {
        StepEvent::Took { pending, .. } => pending.root > old.pending.root,
        _ => false,
    });
    let is_weightless = params::network(&facts.before).tao_weight == 0
        || subnets::state_of(&facts.before, 0).is_some_and(|root| root.pool.tao.is_zero());
    let has_no_part = emitted::split(&facts.before, NETUID).validator == 0;
    for (phrase, holds) in [
        ("so stakers on root get dividends", is_root_paid),
        (
            "so stakers on root get no dividends",
            !is_root_paid && (old.moving_price.to_bits() <= 1 << 32 || facts.is_closed()),
        ),
        ("but root gets nothing", !is_root_paid && (is_weightless || has_no_part)),
        ("buys alpha with the remaining TAO", !new.last.excess.is_zero()),
        ("so all the TAO becomes liquidity", new.last.excess.units() < 100),
        (
            "a price above 1 counts as 1",
            old.pool.price().to_bits() > 1 << 64 && old.moving_price.to_bits() < 1_001 * (1 << 32) / 1_000,
        ),
    ] {
        assert!(holds || !text.contains(phrase), "`{phrase}` is false in: {text}");
    }
}

/// Checks what is said about the removal of each neuron, by registering another one on a copy of the state.
fn check_removal(net: &Net) {
    let (height, mut state) = (net.chain.head.height, Overlay::new(&net.chain.state));
    let explained = removal(&net.chain.state, height, NETUID, &[], &net.names);
    let block = BlockContext { number: height + 1, author: None, parent_hash: Hash::ZERO };
    let call = Call::BurnedRegister { netuid: NETUID, hotkey: AccountId([u8::MAX; 32]) };
    if dispatch(&mut state, &block, &account("//Bob"), &call).is_ok() {
        for hotkey in net.hotkeys() {
            let text = screen::removal(&explained, (1, height), Some((hotkey, "it")));
            assert_eq!(
                text.starts_with("it will be deregistered next"),
                neurons::uid(&state, NETUID, &hotkey).is_none(),
                "{text}"
            );
        }
    }
}

/// Checks the change of each neuron's pay, and returns the kinds of its causes.
fn check_changes(earlier: &Ran, later: &Ran, names: &Names) -> Vec<Kind> {
    let mut kinds = Vec::new();
    for uid in 0..later.facts.hotkeys.len() {
        let found = change(&earlier.inputs(), &later.inputs(), uid, names);
        let (hotkey, was) = (later.facts.hotkeys[uid], later.facts.earlier_hotkey(uid, &earlier.facts));
        let difference = later.pay(hotkey) - earlier.pay(was.unwrap_or(hotkey));
        assert_eq!(found.causes.iter().map(|cause| cause.effect).sum::<i64>(), difference, "{found:?}");
        for cause in &found.causes {
            assert!(
                later.facts.has_changed(&earlier.facts, uid, cause),
                "UID {uid} in block {}: {cause:?}",
                later.facts.block
            );
        }
        assert!(
            screen::change(&found).lines().all(|line| line.chars().count() <= taonet_support::layout::WIDTH)
        );
        kinds.extend(found.causes.iter().map(|cause| cause.kind));
    }
    kinds
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_on_random_networks_every_reason_holds_and_every_change_of_pay_has_a_cause() {
    let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
    let (mut runner, (mut phrases, mut kinds)) =
        (TestRunner::new_with_rng(Config::default(), rng), (BTreeSet::new(), BTreeSet::new()));
    let (mut of_pairs, mut met) = (BTreeSet::new(), BTreeSet::new());
    let actions = proptest::collection::vec(proptest::array::uniform5(0..1_000_000usize), 120);
    for (network, runtime) in (0..60).zip(Runtime::ALL.iter().cycle()) {
        let (mut net, mut earlier) = (Net::new(runtime, network % 5 == 0), None);
        for (turn, pair) in actions.new_tree(&mut runner).expect("numbers").current().chunks(2).enumerate() {
            let setting = match (network % 7, turn) {
                (3, 15 | 35) => Some(set("registration_allowed", if turn == 15 { "false" } else { "true" })),
                (5, 15) => Some(set("subnet_owner_cut", if network % 4 < 2 { "5%" } else { "60%" })),
                _ => None,
            };
            if let Some(call) = setting {
                net.call(account("//Alice"), &call);
            }
            for action in pair {
                net.act(*action);
            }
            let Some(ran) = net.block() else { continue };
            phrases.extend(check_reasons(&ran));
            check_emission(&ran);
            check_removal(&net);
            check_price(&net);
            of_pairs.extend(check_pairs(&ran));
            kinds.extend(earlier.iter().flat_map(|earlier| check_changes(earlier, &ran, &net.names)));
            if let Some((roles, causes)) =
                earlier.map(|earlier| shortfalls::check(&earlier, &ran, &net.names))
            {
                met.extend(roles);
                phrases.extend(causes);
            }
            earlier = Some(ran);
        }
    }
    assert_eq!(met.len(), 15, "each role must get nothing, little, and pay again: {met:?}");
    assert_eq!(of_pairs.len(), 6, "the networks must show every reason for a weight or a bond: {of_pairs:?}");
    // The owner never changes here. `a_single_change_is_the_largest_cause` has that cause.
    kinds.insert(Kind::Owner);
    let missing = Vec::from_iter(
        REASONS
            .iter()
            .map(|(phrase, _)| *phrase)
            .filter(|phrase| !phrases.contains(phrase) && !RARE.contains(phrase)),
    );
    assert_eq!(
        (missing, kinds.len()),
        (Vec::new(), 10),
        "the networks must show every reason and cause: {kinds:?}"
    );
}

#[test]
fn the_check_finds_a_reason_that_is_false_or_unknown() {
    let mut net = Net::new(Runtime::FIRST, false);
    net.all_vote([65_535, 0]);
    let Ran { facts, epoch, .. } = net.epoch();
    assert!(facts.check_summary(4, &epoch.neurons[4].summary).is_ok());
    for (uid, summary) in [
        (
            4,
            "m2 mined nothing: it has not published an axon or a commitment, and the validators gave it no weight.",
        ),
        (5, "m3 mined nothing: val-a gave it weight 0, and no validator gave it more."),
        (5, "m3 mined nothing: the moon is full."),
        (0, "val-a earned no dividends: it is inactive: no weights since block 0."),
        (5, "m3 mined nothing: it is rated by only 100.00 % of the voting stake."),
    ] {
        assert!(facts.check_summary(uid, summary).is_err(), "{summary}");
    }
    assert!(facts.check_screen("      ← m1 has only 100.00 % of the stake behind it; κ = 50.00 %").is_err());
}

/// The change of a neuron's pay after something has happened to a network that was at rest.
fn change_after(halves: bool, uid: usize, happen: impl FnOnce(&mut Net)) -> Change {
    let mut net = Net::new(Runtime::LATEST, halves);
    net.all_vote([9, 9]);
    let [_, earlier] = [(); 2].map(|()| net.epoch());
    happen(&mut net);
    let later = net.epoch();
    change(&earlier.inputs(), &later.inputs(), uid, &net.names)
}

#[test]
fn a_lower_reward_is_not_blamed_on_a_higher_weight() {
    // The largest change is val-c's higher weight, but consensus clips it.
    let change = change_after(false, 3, |net| {
        net.all_vote([2, 3]);
        let call = Call::SetWeights { netuid: NETUID, uids: vec![3, 4], values: vec![4, 1], version_key: 0 };
        assert!(net.call(account("//val-c"), &call));
    });

    let cause = &change.causes[0];
    assert!(cause.effect < 0 && cause.because.contains("gives m1 0.4000 instead of 0.5000"), "{cause:?}");
}

#[test]
fn a_higher_reward_is_not_credited_to_stake_that_rates_nobody() {
    // The largest change is the new stake of m3, but m3 sets no weights.
    let change = change_after(false, 1, |net| {
        for (uri, tao) in [("//val-b", 200), ("//m3", 20_000)] {
            let call = Call::AddStake { hotkey: account(uri), netuid: NETUID, amount: Tao::whole(tao) };
            assert!(net.call(account("//Bob"), &call));
        }
    });

    let cause = change.causes.iter().find(|cause| cause.kind == Kind::Stakes).expect("stakes have an effect");
    assert!(cause.effect > 0 && cause.because.contains("val-b has"), "{change:?}");
}

#[test]
fn a_lower_reward_is_not_blamed_on_a_miner_with_a_permit() {
    let change = change_after(false, 1, |net| {
        // Its rewards have given m1 a permit, but it sets no weights.
        for (uri, tao) in [("//val-a", 200), ("//m1", 2_000)] {
            let call = Call::AddStake { hotkey: account(uri), netuid: NETUID, amount: Tao::whole(tao) };
            assert!(net.call(account("//Bob"), &call));
        }
    });

    let cause = change.causes.iter().find(|cause| cause.kind == Kind::Stakes).expect("stakes have an effect");
    assert!(cause.effect < 0 && cause.because.contains("val-a has"), "{change:?}");
}

#[test]
fn a_miner_loses_when_the_validator_that_rates_it_lower_gains_stake() {
    let mut net = Net::new(Runtime::LATEST, false);
    let hotkey = account("//val-c");
    net.all_vote([9, 9]);
    assert!(net.call(
        hotkey,
        &Call::SetWeights { netuid: NETUID, uids: vec![3, 4], values: vec![1, 4], version_key: 0 }
    ));
    let [_, earlier] = [(); 2].map(|()| net.epoch());

    assert!(
        net.call(account("//Bob"), &Call::AddStake { hotkey, netuid: NETUID, amount: Tao::whole(20_000) })
    );
    let later = net.epoch();

    for (uid, is_gain) in [(3, false), (4, true)] {
        let cause = &change(&earlier.inputs(), &later.inputs(), uid, &net.names).causes[0];
        assert!((cause.effect > 0) == is_gain && cause.because.contains("val-c has"), "{cause:?}");
    }
}

#[test]
fn a_single_change_is_the_largest_cause() {
    let first = |change: Change| change.causes.first().map_or_default(|cause| cause.because.clone());
    let by_alice = |call: Call| move |net: &mut Net| assert!(net.call(account("//Alice"), &call));
    let (hotkey, new_hotkey) = (account("//val-a"), account("//next"));
    let swap = Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid: None, keep_stake: true };
    for (change, phrase) in [
        (change_after(false, 3, |net| net.all_vote([1, 3])), "val-a gives m1 0.2500 instead of 0.5000"),
        (
            change_after(false, 3, by_alice(set("tempo", "12"))),
            "covers 12 blocks, while the previous one covered 6",
        ),
        (change_after(false, 0, by_alice(set("tao_weight", "100%"))), "tao_weight is 100 % instead of"),
        (
            change_after(false, 0, by_alice(Call::SetOwnerHotkey { netuid: NETUID, hotkey: new_hotkey })),
            "gets a cut",
        ),
        (change_after(false, 0, by_alice(swap)), "it has replaced val-a in a swap"),
        (
            change_after(true, 3, |net| drop([(); 3].map(|()| net.epoch()))),
            "has halved: a block emits 0.5000 α",
        ),
    ] {
        assert!(first(change.clone()).contains(phrase), "{phrase}: {change:?}");
    }
    let calm = change_after(false, 3, |_| ());
    assert!(calm.causes.iter().all(|cause| cause.kind == Kind::Rounding), "{calm:?}");
    let take = change_after(false, 0, by_alice(Call::DecreaseTake { hotkey, take: 0 })).take;
    assert!(take.is_some_and(|[old, new]| old > 0.17 && new == 0.0), "{take:?}");
}
