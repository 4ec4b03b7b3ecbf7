//! Properties of random calls: no tokens appear or vanish, no amount is owed twice, and a failed call changes nothing.

use super::{
    draw::{CALLS, Rng, SIGNERS, draw_call, name},
    *,
};
use crate::{
    MAX_TRANSACTION_BYTES,
    beacon::{round_key, seal},
    calls::{self, COMMIT_REVEAL_VERSION},
    genesis::{GenesisSubnet, ParamText},
    ledger::{commits::MAX_OPEN_COMMITS, subnets::SubnetState},
    params::{revisions::Revision, runtimes::Runtime},
    state::tree::Tree,
    step,
    testing::{any_revision, under},
};
use proptest::prelude::*;
use taonet_subnets::yuma::submission::{Commitment, WeightsPayload};

/// Network parameters with short delays and low limits, so that a few blocks exercise many rules.
const NETWORK: [(&str, u64); 14] = [
    ("safe_mode_duration", 3),
    ("guard_period", 5),
    ("subnet_limit", 4),
    ("network_immunity_period", 5),
    ("network_min_lock", 1_000_000_000),
    ("tx_rate_limit", 1),
    ("tx_delegate_take_rate_limit", 1),
    ("tx_childkey_take_rate_limit", 1),
    ("pending_childkey_cooldown", 3),
    ("coldkey_swap_delay", 2),
    ("coldkey_swap_reannounce_delay", 2),
    ("hotkey_swap_interval", 1),
    ("set_children_rate_limit", 1),
    ("owner_hotkey_rate_limit", 1),
];

pub(crate) fn fast_chain() -> MemoryChain {
    fast_chain_under(Runtime::LATEST, Revision::LATEST)
}

fn fast_chain_under(runtime: &Runtime, revision: Revision) -> MemoryChain {
    let revision = if runtime.runs_under(revision) { revision } else { Revision::LATEST };
    let options = DevOptions { tempo: 5, ..DevOptions::default() };
    let mut genesis = Genesis::dev(options).with_runtime(runtime).with_revision(revision);
    let set = |(name, value): (&str, u64)| (name.to_owned(), ParamText::from(value));
    genesis.params.extend(NETWORK.map(set));
    genesis.root.params.extend([set(("max_allowed_uids", 4))]);
    let like_the_first = |netuid, owner: &str, owner_hotkey: &str| GenesisSubnet {
        netuid,
        owner: account(owner),
        owner_hotkey: account(owner_hotkey),
        ..genesis.subnets[0].clone()
    };
    let mut second = like_the_first(2, "//Ferdie", "//val-b");
    second.params.extend([set(("commit_reveal_enabled", 1))]);
    let mut full = GenesisSubnet { started: false, ..like_the_first(3, "//One", "//val-c") };
    full.params.extend([
        set(("max_allowed_uids", 8)),
        set(("min_allowed_uids", 1)),
        set(("immunity_period", 1)),
    ]);
    genesis.subnets.extend([second, full]);
    MemoryChain::new(&genesis).expect("the genesis builds")
}

/// A simplified chain without transactions. It runs the per-block logic and the calls directly on the state.
#[derive(Clone)]
pub(crate) struct Bare {
    pub(crate) state: MemoryState,
    pub(crate) block: BlockContext,
}

impl Bare {
    pub(crate) fn new() -> Bare {
        Bare::under(Runtime::LATEST, Revision::LATEST)
    }

    fn under(runtime: &Runtime, revision: Revision) -> Bare {
        let block = BlockContext { number: 0, author: Some(account("//Bob")), parent_hash: Hash::default() };
        Bare { state: fast_chain_under(runtime, revision).state, block }
    }

    pub(crate) fn next_block(&mut self) -> Vec<Event> {
        self.block.number += 1;
        self.block.parent_hash = Hash([self.block.number as u8; 32]);
        let mut overlay = Overlay::new(&self.state);
        let events = step::step(&mut overlay, &self.block);
        let changes = overlay.into_changes();
        self.state.apply(&changes);
        events
    }

    /// Executes a call. If the call fails, checks that it changed nothing.
    pub(crate) fn call(&mut self, signer: &str, call: &Call) -> Result<Vec<Event>, CallError> {
        let mut overlay = Overlay::new(&self.state);
        let result = dispatch(&mut overlay, &self.block, &account(signer), call);
        let changes = overlay.into_changes();
        if result.is_err() {
            assert!(changes.is_empty(), "{call:?} of {signer} failed and changed {changes:?}");
        }
        self.state.apply(&changes);
        result
    }
}

/// The logarithm of the weighted product of a pool's reserves. `spare` is added to each reserve first, to allow for
/// rounding.
#[allow(clippy::disallowed_types, reason = "floats are independent of the pool's own arithmetic")]
fn log_product(subnet: &SubnetState, spare: f64) -> f64 {
    let weight = subnet.pool.quote_weight.quote() as f64 / 1e18;
    let (tao, alpha) = (subnet.pool.tao.units() as f64, subnet.pool.alpha.units() as f64);
    weight * (tao + spare).ln() + (1.0 - weight) * (alpha + spare).ln()
}

/// The state of every subnet except root, keyed by netuid and creation block. The creation block distinguishes subnets
/// that reuse a netuid.
fn pools(state: &dyn StateRead) -> BTreeMap<(u16, u64), SubnetState> {
    let born = |netuid| subnets::subnet(state, netuid).map_or(0, |subnet| subnet.registered_at);
    let traded = subnets::states(state).into_iter().filter(|(netuid, _)| *netuid != ROOT);
    traded.map(|(netuid, subnet)| ((netuid, born(netuid)), subnet)).collect()
}

/// Checks that the call has not lowered the product of a pool's reserves, apart from rounding errors (economics.md
/// section 5, invariant 5).
fn check_products(call: &Call, before: &BTreeMap<(u16, u64), SubnetState>, state: &dyn StateRead) {
    for (key, now) in pools(state) {
        let Some(then) = before.get(&key).filter(|then| !then.pool.tao.is_zero()) else { continue };
        let lost = log_product(then, 0.0) - log_product(&now, 1.0);
        assert!(lost < 1e-9, "{call:?} lowers the product of subnet {} by {lost}", key.0);
    }
}

fn check_events(events: &[Event]) {
    for event in events {
        let bytes = borsh::to_vec(event).expect("encoding succeeds");
        assert_eq!(&borsh::from_slice::<Event>(&bytes).expect("decoding succeeds"), event);
        assert!(serde_json::to_value(event).is_ok_and(|shown| shown.is_object()), "{event:?}");
    }
}

/// Checks the state proof of each key, including keys that have no value. Also checks that the proof fails for a
/// wrong value and for a wrong root.
fn check_proofs(chain: &MemoryChain, keys: impl Iterator<Item = Vec<u8>>) {
    for raw in keys {
        let proof = chain.tree.prove(&raw);
        let value = chain.state.get(&raw);
        assert!(proof.verify(&chain.head.state_root, &raw, value.as_deref()));
        assert!(!proof.verify(&chain.head.state_root, &raw, Some(b"something else")));
        assert!(!proof.verify(&Hash::default(), &raw, value.as_deref()));
    }
}

fn any_call() -> impl Strategy<Value = (&'static str, Call)> {
    let signer = prop::sample::select(&SIGNERS[..]);
    (signer, any::<u64>().no_shrink().prop_map(draw_call))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn everything_adds_up_after_every_block(
        calls in prop::collection::vec(any_call(), 1..60),
        per_block in 1usize..5,
        runtime in prop::sample::select(Runtime::ALL),
        revision in any_revision(),
    ) {
        let mut builder = fast_chain_under(&runtime, revision);
        let mut follower = builder.clone();
        for calls in calls.chunks(per_block) {
            let mut transactions = Vec::new();
            let mut ahead: BTreeMap<&str, u64> = BTreeMap::new();
            for (signer, call) in calls {
                let mut body = body(&builder, signer, call.clone());
                let ahead = ahead.entry(*signer).or_default();
                body.nonce += *ahead;
                *ahead += 1;
                transactions.push(Transaction::sign(&key(signer), body));
            }
            let (block, outcome) = builder.produce(transactions);
            prop_assert_eq!(violations(&builder.state), vec![]);
            prop_assert!(follower.apply(&block).is_ok());
            prop_assert_eq!(&follower.head, &builder.head);
            check_events(&outcome.events);
            check_proofs(&builder, outcome.changes.into_keys().step_by(7));
            for receipt in &outcome.receipts {
                let bytes = borsh::to_vec(receipt).expect("encoding succeeds");
                prop_assert_eq!(&borsh::from_slice::<Receipt>(&bytes).expect("decoding succeeds"), receipt);
            }
        }
        prop_assert_eq!(Tree::of(&builder.state).root(), builder.head.state_root);
    }

    #[test]
    fn a_failed_call_changes_nothing_and_no_trade_lowers_a_pool(
        calls in prop::collection::vec(any_call(), 1..120),
        runtime in prop::sample::select(Runtime::ALL),
        revision in any_revision(),
    ) {
        let mut chain = Bare::under(&runtime, revision);
        for (index, (signer, call)) in calls.iter().enumerate() {
            if index % 6 == 0 {
                check_events(&chain.next_block());
            }
            let before = pools(&chain.state);
            if let Ok(events) = chain.call(signer, call) {
                check_events(&events);
            }
            check_products(call, &before, &chain.state);
        }
        prop_assert_eq!(violations(&chain.state), vec![]);
    }

    #[test]
    fn every_call_survives_encoding((_, call) in any_call()) {
        let bytes = borsh::to_vec(&call).expect("encoding succeeds");
        prop_assert_eq!(borsh::from_slice::<Call>(&bytes).expect("decoding succeeds"), call);
    }

    #[test]
    fn untrusted_bytes_never_panic(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let _ = borsh::from_slice::<Transaction>(&bytes);
        let _ = borsh::from_slice::<crate::Block>(&bytes);
    }
}

/// Calls that rarely or never succeed with random arguments. For example, some need a jailed authority, and some need a
/// network that the token holders govern. Separate tests cover these calls.
const RARE: &[&str] = &[
    "SwapColdkeyNow",
    "DevRegisterAt",
    "DevSetStorage",
    "PowRegister",
    "TrimNullUids",
    "SetEmissionSplit",
    "SetEmissionWeights",
    "KillPure",
    "ProxyAnnounced",
    "AssociateEvmKey",
    "EvmWithdraw",
    "BatchSetWeights",
    "Propose",
    "Vote",
    "VoteAsHotkey",
    "WithdrawProposal",
    "VetoProposal",
    "Register",
    "RevealWeights",
    "BatchRevealWeights",
    "SetAlphaValues",
    "SetMechanismWeights",
    "CollectPayment",
    "CloseChannel",
    "UnjailAuthority",
];

/// Makes at least 24 runs of 120 blocks each. One long run would test less, because a random governance call can stop
/// the network permanently. The runtimes and the revisions take turns. More runs of the newest revision follow, until
/// every kind of call has succeeded once under it.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_random_histories_hold_every_invariant_and_use_every_call() {
    let mut missing: BTreeSet<&str> =
        CALLS.iter().map(|call| call.0).filter(|name| !RARE.contains(name) && *name != "Ethereum").collect();
    let in_turns =
        Vec::from_iter(Revision::all().flat_map(|revision| Runtime::ALL.iter().map(move |_| revision)));
    let revisions = in_turns.into_iter().cycle().take(24).chain(std::iter::repeat(Revision::LATEST));
    for (seed, (runtime, revision)) in (0..200).zip(Runtime::ALL.iter().cycle().zip(revisions)) {
        let mut rng = Rng::new(seed);
        let mut chain = Bare::under(runtime, revision);
        for block in 1..=120 {
            chain.next_block();
            for _ in 0..20 {
                let (signer, call) = (rng.pick(&SIGNERS), draw_call(rng.next()));
                let origin = account(signer);
                let hotkeys = |chain: &Bare| stakes::staking_hotkeys(&chain.state, &origin).len();
                let (before, added) =
                    (hotkeys(&chain), calls::keys::added_hotkey(&chain.state, &origin, &call));
                if chain.call(signer, &call).is_ok() && revision == Revision::LATEST {
                    missing.remove(name(&call));

                    // A random call hardly ever names an existing announcement, so the first one is taken back, and a
                    // later one is rejected.
                    if let Call::Announce { real, call_hash } = call {
                        if missing.remove("RemoveAnnouncement") {
                            chain
                                .call(signer, &Call::RemoveAnnouncement { real, call_hash })
                                .expect("it exists");
                        } else if missing.contains("RejectAnnouncement")
                            && let Some(real) = SIGNERS.iter().find(|uri| account(uri) == real)
                            && chain
                                .call(real, &Call::RejectAnnouncement { delegate: origin, call_hash })
                                .is_ok()
                        {
                            missing.remove("RejectAnnouncement");
                        }
                    }
                }
                // A coldkey swap moves a whole list.
                let is_limited =
                    added.is_some() || call.inner_calls().is_some() || name(&call) == "SwapColdkey";
                assert!(
                    is_limited || hotkeys(&chain) <= before,
                    "add {call:?} to `added_hotkey` in calls/keys.rs"
                );
            }
            assert_eq!(violations(&chain.state), [], "after block {block} of run {seed}");
        }
        if seed >= 23 && missing.is_empty() {
            return;
        }
    }
    panic!("these calls never succeeded: {missing:?}");
}

#[test]
fn a_row_for_the_largest_subnet_fits_a_transaction() {
    let uids: Vec<u16> = (0..4_096).collect();
    let values = vec![u16::MAX; uids.len()];
    let call = Call::SetWeights { netuid: 1, uids, values, version_key: u64::MAX };
    assert!(signed(&chain(), "//val-a", call).size() <= MAX_TRANSACTION_BYTES);
}

const VALIDATORS: [&str; 4] = ["//Alice", "//val-a", "//val-b", "//m1"];

/// A network on which epochs pass quickly.
fn genesis() -> Genesis {
    Genesis::dev(DevOptions { tempo: 3, ..DevOptions::default() })
}

/// What a signer does. The actions use only a few different rows of weights, so that a random reveal often matches an
/// earlier commit.
#[derive(Clone, Debug)]
enum Action {
    Set,
    Commit,
    Reveal,
    BatchReveal,
    Seal { ahead: u64 },
    Split(Option<u16>),
    Trigger,
    Hide(bool),
    Period(u8),
    Count(u8),
}

fn action() -> impl Strategy<Value = Action> {
    prop_oneof![
        2 => Just(Action::Set),
        4 => Just(Action::Commit),
        4 => Just(Action::Reveal),
        2 => Just(Action::BatchReveal),
        6 => (0u64..8).prop_map(|ahead| Action::Seal { ahead }),
        1 => prop::option::of(any::<u16>()).prop_map(Action::Split),
        1 => Just(Action::Trigger),
        2 => prop::bool::weighted(0.8).prop_map(Action::Hide),
        1 => (1u8..4).prop_map(Action::Period),
        2 => (1u8..3).prop_map(Action::Count),
    ]
}

/// The row of weights with this number.
fn row(number: u8) -> Reveal {
    let uids: Vec<u16> = (3..4 + u16::from(number)).collect();
    Reveal { values: uids.clone(), uids, salt: vec![1], version_key: 0 }
}

fn hash(hotkey: &AccountId, mechanism: u8, row: &Reveal) -> Hash {
    let Reveal { uids, values, salt, version_key } = row;
    let storage_index = 1 + 4_096 * u16::from(mechanism);
    let commitment =
        Commitment { hotkey: &hotkey.0, storage_index, uids, values, salt, version_key: *version_key };
    Hash(commitment.hash())
}

fn set(name: &str, value: i128) -> Call {
    Call::SetParam { netuid: Some(1), param: Param::by_name(name).expect("a parameter").id, value }
}

fn call(chain: &MemoryChain, signer: &str, action: &Action, mechanism: u8, number: u8) -> Call {
    let (netuid, hotkey, row) = (1, account(signer), row(number));
    match *action {
        Action::Set => Call::SetMechanismWeights {
            netuid,
            mechanism,
            uids: row.uids,
            values: row.values,
            version_key: 0,
        },
        Action::Commit => Call::CommitWeights { netuid, mechanism, hash: hash(&hotkey, mechanism, &row) },
        Action::Reveal => Call::RevealWeights { netuid, mechanism, reveal: row },
        Action::BatchReveal => Call::BatchRevealWeights { netuid, reveals: vec![row] },
        Action::Seal { ahead } => {
            let round = chain.head.height + ahead;
            let payload =
                WeightsPayload { hotkey: Some(hotkey.0), uids: row.uids, values: row.values, version_key: 0 };
            let commit = match number % 2 {
                0 => seal(&round_key(&chain.genesis(), round), &[1; 32], &payload.encode()),
                _ => crate::drand::seal(&[1; 32], &payload.encode()).expect("a ciphertext"),
            };
            let version = COMMIT_REVEAL_VERSION;
            Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version }
        }
        Action::Split(part) => {
            Call::SetMechanismSplit { netuid, split: part.map(|part| vec![part, u16::MAX - part]) }
        }
        Action::Trigger => Call::TriggerEpoch { netuid },
        Action::Hide(hide) => set("commit_reveal_enabled", hide.into()),
        Action::Period(period) => set("reveal_period", period.into()),
        Action::Count(count) => set("mechanism_count", count.into()),
    }
}

/// Checks that the three tables of timelocked commits agree: the commit lists, the encrypted bytes, and the index of
/// pending lists. Also checks that no hotkey has too many commits, and that no commit belongs to a removed mechanism.
fn check_commits(state: &dyn StateRead) {
    let existing: BTreeSet<u16> = epochs::indices(state, 1).collect();
    let waiting = commits::waiting(state);
    let (mut listed, mut open) = (0, BTreeMap::<(u16, u64, AccountId), usize>::new());
    for &(index, epoch) in &waiting {
        assert!(existing.contains(&index), "a commit belongs to the removed mechanism {index}");
        let all = commits::timelocked(state, index, epoch);
        assert!(!all.is_empty(), "an empty list is recorded as pending");
        listed += all.len();
        for commit in &all {
            assert!(!commits::sealed(state, index, epoch, commit).is_empty());
            *open.entry((index, epoch, commit.hotkey)).or_default() += 1;
        }
    }
    assert!(open.values().all(|count| *count <= MAX_OPEN_COMMITS));
    assert_eq!(state.scan(&[prefix("TIMELOCKED")]).count(), waiting.len());
    assert_eq!(state.scan(&[prefix("SEALED")]).count(), listed);
    for signer in VALIDATORS {
        for index in [1, 4_097] {
            let hashed = commits::by_hash(state, index, &account(signer));
            assert!(hashed.len() <= MAX_OPEN_COMMITS && hashed.is_sorted_by_key(|commit| commit.block));
            assert!(hashed.is_empty() || existing.contains(&index));
        }
    }
}

/// Checks that each row of weights contains only existing UIDs, and no UID twice.
fn check_rows(state: &dyn StateRead) {
    let n = neurons::count(state, 1) as u16;
    for (index, uid) in epochs::indices(state, 1).flat_map(|index| (0..n).map(move |uid| (index, uid))) {
        let row = epochs::weights(state, index, uid);
        let uids: BTreeSet<u16> = row.iter().map(|(uid, _)| *uid).collect();
        assert!(uids.len() == row.len() && uids.iter().all(|uid| *uid < n), "{row:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn commits_never_linger(
        actions in prop::collection::vec((prop::sample::select(&VALIDATORS[..]), action(), (0u8..2, 0u8..3)), 1..80),
        revision in any_revision(),
    ) {
        let genesis = under(revision, genesis());
        let (mut builder, mut follower) =
            (MemoryChain::new(&genesis).expect("it builds"), MemoryChain::new(&genesis).expect("it builds"));
        let setup = [set("max_allowed_uids", 128), set("commit_reveal_enabled", 1)];
        for call in setup {
            let block = builder.produce(vec![signed(&builder, "//Alice", call)]).0;
            follower.apply(&block).expect("the block is valid");
        }
        for (signer, action, (mechanism, number)) in &actions {
            let call = call(&builder, signer, action, *mechanism, *number);
            let transaction: Transaction = signed(&builder, signer, call);
            let (block, _) = builder.produce(vec![transaction]);
            prop_assert!(follower.apply(&block).is_ok());
            prop_assert_eq!(&follower.head, &builder.head);
            prop_assert_eq!(violations(&builder.state), vec![]);
            check_commits(&builder.state);
            check_rows(&builder.state);
        }
        // Wait for more than the longest reveal period. By then every commit must have been revealed or dropped.
        (0..3 * 5).for_each(|_| drop(builder.produce(Vec::new())));
        prop_assert!(commits::waiting(&builder.state).is_empty());
    }
}
