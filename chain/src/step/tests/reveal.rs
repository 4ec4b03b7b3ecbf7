//! Timelocked weights, new owners, and dividends of parents and children.

use crate::{
    AccountId, BlockError, Call, Event, Hash, Transaction,
    beacon::{round_key, seal},
    calls::COMMIT_REVEAL_VERSION,
    genesis::{DEV_NETUID, DEV_VALIDATORS},
    ledger::{
        children, commits,
        epochs::{self, Earnings},
        locks, neurons, params, stakes, subnets,
    },
    memory::MemoryChain,
    old_rules,
    params::{Param, runtimes::Runtime},
    query,
    state::Overlay,
    step::{StepEvent, epochs::change_owner},
    testing::{account, body, chain, chain_of, change, dev_state, key, signed},
};
use taonet_subnets::{amount::Alpha, fixed::U64F64, yuma::submission::WeightsPayload};

fn set_param(netuid: Option<u16>, name: &str, value: i128) -> Call {
    Call::SetParam { netuid, param: Param::by_name(name).expect("a parameter").id, value }
}

/// A dev chain at block 1 whose subnet uses commit-reveal. The subnet's epochs run in blocks 20, 40, 60.
fn hidden() -> MemoryChain {
    let mut chain = chain();
    let call = set_param(Some(DEV_NETUID), "commit_reveal_enabled", 1);
    let (_, outcome) = chain.produce(vec![signed(&chain, "//Alice", call)]);
    assert_eq!(outcome.receipts[0].result, Ok(()));
    chain
}

/// Makes empty blocks up to a height and returns the events of the last block.
fn go_to(chain: &mut MemoryChain, height: u64) -> Vec<Event> {
    let mut events = Vec::new();
    while chain.head.height < height {
        events = chain.produce(Vec::new()).1.events;
    }
    events
}

fn commit_bytes(mechanism: u8, commit: Vec<u8>, round: u64) -> Call {
    let netuid = DEV_NETUID;
    Call::CommitTimelockedWeights { netuid, mechanism, commit, round, version: COMMIT_REVEAL_VERSION }
}

/// A timelocked commit of the weights `row` (UIDs and values), encrypted for `round`. The payload names `hotkey` as its
/// author.
fn commit(chain: &MemoryChain, hotkey: Option<AccountId>, row: (&[u16], &[u16]), round: u64) -> Call {
    let (uids, values) = (row.0.to_vec(), row.1.to_vec());
    let payload =
        WeightsPayload { hotkey: hotkey.map(|hotkey| hotkey.0), uids, values, version_key: 0 }.encode();
    let sealed = seal(&round_key(&chain.genesis(), round), &[1; 32], &payload);
    commit_bytes(0, sealed, round)
}

/// Produces a block in which `//val-b` makes this call. The call must succeed and be free.
fn send(chain: &mut MemoryChain, call: Call) {
    let transaction = signed(chain, "//val-b", call);
    let (_, outcome) = chain.produce(vec![transaction]);
    assert_eq!(outcome.receipts[0].result, Ok(()));
    assert!(outcome.receipts[0].fee.is_zero());
}

fn row(chain: &MemoryChain) -> Vec<(u16, u16)> {
    epochs::weights(&chain.state, DEV_NETUID, 1)
}

fn revealed(events: &[Event]) -> Vec<AccountId> {
    let of = |event: &Event| match event {
        Event::TimelockedWeightsRevealed { netuid: DEV_NETUID, mechanism: 0, hotkey } => Some(*hotkey),
        _ => None,
    };
    events.iter().filter_map(of).collect()
}

#[test]
fn a_commit_is_revealed_and_counted_in_the_next_epoch() {
    let mut chain = hidden();
    go_to(&mut chain, 4);
    let votes: Vec<Transaction> = DEV_VALIDATORS
        .iter()
        .map(|(hotkey, ..)| {
            let call = commit(&chain, Some(account(hotkey)), (&[4, 3], &[10_000, 30_000]), 20);
            signed(&chain, hotkey, call)
        })
        .collect();
    let (_, outcome) = chain.produce(votes);
    assert!(outcome.receipts.iter().all(|receipt| receipt.result.is_ok()));
    assert_eq!(epochs::last_update(&chain.state, DEV_NETUID)[..3], [5, 5, 5]);
    go_to(&mut chain, 19);
    assert!(row(&chain).is_empty(), "the weights are still hidden");

    let events = go_to(&mut chain, 20);
    assert_eq!(revealed(&events), DEV_VALIDATORS.map(|(hotkey, ..)| account(hotkey)));
    assert!(events.iter().any(|event| matches!(event, Event::EpochRan { netuid: DEV_NETUID, index: 1, .. })));
    assert_eq!(row(&chain), [(4, 21_845), (3, 65_535)]);
    assert_eq!(epochs::last_update(&chain.state, DEV_NETUID)[1], 5, "the commit was made in block 5");
    let metagraph = query::metagraph(&chain.state, DEV_NETUID).expect("the dev subnet");
    let incentive: Vec<u16> = metagraph.iter().map(|neuron| neuron.incentive).collect();
    assert!(incentive[3] > 2 * incentive[4] && incentive[4] > 0, "{incentive:?}");
    assert!(metagraph[1].dividends > 0);
    assert!(commits::waiting(&chain.state).is_empty(), "no commit is still waiting");
}

#[test]
fn commits_that_open_between_epochs_are_spread_over_blocks() {
    let mut chain = hidden();
    change(&mut chain, |state| {
        for round in [20, 25].repeat(300) {
            commits::push_timelocked(state, DEV_NETUID, 0, &AccountId([7; 32]), 1, round, &[]);
        }
    });
    let waiting = [19, 20, 25, 26].map(|height| {
        go_to(&mut chain, height);
        commits::timelocked(&chain.state, DEV_NETUID, 0).len()
    });
    assert_eq!(waiting, [600, 300, 44, 0]);
}

#[test]
fn with_a_longer_period_it_takes_more_epochs() {
    let mut chain = hidden();
    let call = set_param(Some(DEV_NETUID), "reveal_period", 2);
    chain.produce(vec![signed(&chain, "//Alice", call)]);
    let call = commit(&chain, Some(account("//val-b")), (&[3], &[1]), 40);
    send(&mut chain, call);
    assert!(revealed(&go_to(&mut chain, 20)).is_empty() && row(&chain).is_empty());
    assert_eq!(revealed(&go_to(&mut chain, 40)), [account("//val-b")]);
}

#[test]
fn a_commit_waits_for_a_future_round_only_within_its_epoch() {
    for (round, opens) in [(30, true), (39, true), (40, false)] {
        let mut chain = hidden();
        let call = commit(&chain, Some(account("//val-b")), (&[3], &[1]), round);
        send(&mut chain, call);
        go_to(&mut chain, round - 1);
        assert!(row(&chain).is_empty(), "the beacon has not reached round {round} yet");
        let events = go_to(&mut chain, round);
        assert_eq!(!revealed(&events).is_empty(), opens, "round {round}");
        go_to(&mut chain, 60);
        assert_eq!(!row(&chain).is_empty(), opens, "round {round}");
        assert!(commits::waiting(&chain.state).is_empty(), "round {round}: the commit must be removed");
    }
}

#[test]
fn later_commits_win_and_invalid_ones_are_dropped() {
    let mut chain = hidden();
    let mine = Some(account("//val-b"));
    let calls = [
        commit(&chain, mine, (&[3], &[1]), 20),
        commit(&chain, None, (&[4], &[1]), 20),
        commit(&chain, Some(account("//val-c")), (&[5], &[1]), 20),
        commit(&chain, mine, (&[5, 5], &[1, 1]), 20),
        commit(&chain, mine, (&[5], &[1, 2]), 20),
        commit(&chain, mine, (&[99], &[1]), 20),
        commit_bytes(0, b"not sealed".to_vec(), 20),
        commit_bytes(0, seal(&round_key(&Hash::ZERO, 20), &[1; 32], b"elsewhere"), 20),
        commit_bytes(0, seal(&round_key(&chain.genesis(), 20), &[1; 32], b"nonsense"), 20),
    ];
    for call in calls {
        send(&mut chain, call);
    }
    let events = go_to(&mut chain, 20);
    let me = account("//val-b");
    assert_eq!(revealed(&events), [me, me], "only the first two commits are valid");
    assert_eq!(row(&chain), [(4, 65_535)]);
    assert!(commits::waiting(&chain.state).is_empty());
}

#[test]
fn the_permit_counts_when_the_commit_opens() {
    let mut chain = hidden();
    let call = commit(&chain, Some(account("//m1")), (&[3], &[1]), 20);
    let transaction = signed(&chain, "//m1", call.clone());
    chain.produce(vec![transaction]);
    let vote = commit(&chain, Some(account("//m2")), (&[3], &[1]), 20);
    let transaction = signed(&chain, "//m2", vote);
    chain.produce(vec![transaction]);
    let events = go_to(&mut chain, 20);
    // UID 3 is `//m1`. A neuron needs no validator permit to weight only itself, but `//m2` needs one to weight `//m1`.
    assert_eq!(revealed(&events), [account("//m1")]);
}

#[test]
fn a_deferred_epoch_defers_its_reveals() {
    let mut chain = hidden();
    let create = Call::RegisterNetwork { hotkey: account("//new-2") };
    let limit = set_param(None, "max_epochs_per_block", 1);
    let transactions =
        [("//Alice", limit), ("//Eve", create)].map(|(signer, call)| signed(&chain, signer, call));
    chain.produce(transactions.to_vec());
    // Subnet 2 was created in block 2, but its epoch clock starts at block 0. Both epochs are due in block 20, and
    // subnet 1 goes first.
    for netuid in [1, 2] {
        let call = set_param(Some(netuid), "commit_reveal_enabled", 1);
        chain.produce(vec![signed(&chain, "//Alice", call)]);
    }
    let payload =
        WeightsPayload { hotkey: Some(account("//new-2").0), uids: vec![0], values: vec![1], version_key: 0 };
    let commit = seal(&round_key(&chain.genesis(), 20), &[1; 32], &payload.encode());
    let version = COMMIT_REVEAL_VERSION;
    let call = Call::CommitTimelockedWeights { netuid: 2, mechanism: 0, commit, round: 20, version };
    let (_, outcome) = chain.produce(vec![signed(&chain, "//new-2", call)]);
    assert_eq!(outcome.receipts[0].result, Ok(()));
    let events = go_to(&mut chain, 20);
    assert!(events.contains(&Event::EpochDeferred { netuid: 2, from: 20, to: 21 }), "{events:?}");
    assert!(epochs::weights(&chain.state, 2, 0).is_empty());
    go_to(&mut chain, 21);
    assert_eq!(epochs::weights(&chain.state, 2, 0), [(0, 65_535)]);
}

#[test]
fn each_mechanism_reveals_its_own_commits() {
    let mut chain = hidden();
    for (name, value) in [("max_allowed_uids", 128), ("mechanism_count", 2)] {
        let call = set_param(Some(DEV_NETUID), name, value);
        let (_, outcome) = chain.produce(vec![signed(&chain, "//Alice", call)]);
        assert_eq!(outcome.receipts[0].result, Ok(()), "{name}");
    }
    let Call::CommitTimelockedWeights { commit: sealed, .. } =
        commit(&chain, Some(account("//val-b")), (&[3], &[1]), 20)
    else {
        unreachable!("`commit` returns this variant")
    };
    send(&mut chain, commit_bytes(1, sealed, 20));
    go_to(&mut chain, 20);
    assert!(row(&chain).is_empty());
    assert_eq!(epochs::weights(&chain.state, 4_096 + DEV_NETUID, 1), [(3, 65_535)]);
}

#[test]
fn other_nodes_get_the_same_result_and_reject_a_false_secret() {
    let mut chain = hidden();
    let call = commit(&chain, Some(account("//val-b")), (&[3], &[1]), 20);
    send(&mut chain, call);
    go_to(&mut chain, 19);
    let (block, _) = chain.build(chain.draft(Vec::new()));
    let mut wrong = block.clone();
    wrong.header.beacon[0] ^= 1;
    assert_eq!(chain.apply(&wrong).err(), Some(BlockError::BlockBeacon));
    let outcome = chain.apply(&block).expect("the unchanged block is valid");
    assert_eq!(revealed(&outcome.events), [account("//val-b")]);
}

#[test]
fn a_free_commit_that_would_fail_does_not_enter() {
    let chain = hidden();
    let table = [
        (commit_bytes(0, vec![0; 5_001], 20), "CommitPayloadTooLarge"),
        (commit_bytes(1, vec![0; 100], 20), "MechanismDoesNotExist"),
        (
            Call::CommitTimelockedWeights { netuid: 1, mechanism: 0, commit: vec![], round: 20, version: 3 },
            "IncorrectCommitRevealVersion",
        ),
    ];
    for (call, name) in table {
        let transaction = Transaction::sign(&key("//val-b"), body(&chain, "//val-b", call));
        let refusal = crate::admit(&chain.state, chain.head.height + 1, &transaction);
        assert_eq!(refusal.map_err(|refusal| refusal.name()), Err(name));
    }
}

const NETUID: u16 = 1;

/// In block 1, `//Eve` stakes a million units of alpha with `//val-b` and locks them perpetually. Within a year, the
/// conviction grows to almost that amount.
fn with_conviction(state: &mut Overlay<'_>) {
    let (eve, val) = (account("//Eve"), account("//val-b"));
    let million = Alpha::new(1_000_000);
    stakes::increase(state, NETUID, &val, &eve, million);
    locks::set_perpetual(state, NETUID, &eve, true, 1);
    locks::add(state, NETUID, &eve, &val, million, 1).expect("enough stake");
}

/// The first block in which the subnet can get a new owner.
fn year(state: &Overlay<'_>) -> u64 {
    subnets::subnet(state, NETUID).map_or(0, |subnet| subnet.registered_at) + 2_629_800
}

#[test]
fn an_owner_is_safe_for_a_year_and_while_conviction_is_low() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_conviction(&mut state);
    let year = year(&state);
    let before = state.into_changes();
    for (name, alpha_out, block) in
        [("too early", 5_000_000, year - 1), ("no alpha out", 0, year), ("below a tenth", 10_000_000, year)]
    {
        let mut state = Overlay::new(&base);
        with_conviction(&mut state);
        let events = change_owner(&mut state, NETUID, Alpha::new(alpha_out), block);
        assert_eq!((events, state.into_changes()), (None, before.clone()), "{name}");
    }
}

#[test]
fn the_coldkey_of_the_hotkey_with_most_conviction_becomes_the_owner() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_conviction(&mut state);
    let (year, val) = (year(&state), account("//val-b"));
    let old_coldkey = subnets::subnet(&state, NETUID).and_then(|subnet| subnet.owner).expect("an owner");
    let new_coldkey = stakes::owner(&state, &val).expect("an owner");
    assert_ne!(old_coldkey, new_coldkey, "the test needs two different coldkeys");
    let events = change_owner(&mut state, NETUID, Alpha::new(5_000_000), year).expect("a new owner");
    assert_eq!(events.last(), Some(&Event::SubnetOwnerChanged { netuid: NETUID, old_coldkey, new_coldkey }));
    let subnet = subnets::subnet(&state, NETUID).expect("a subnet");
    assert_eq!((subnet.owner, subnet.owner_hotkey), (Some(new_coldkey), Some(val)));
    assert!(neurons::uid(&state, NETUID, &val).is_some());
    // Locks for the owner's hotkey have their full conviction at once.
    assert_eq!(locks::convictions(&state, NETUID, year).get(&val), Some(&U64F64::from_int(1_000_000)));
    assert_eq!(change_owner(&mut state, NETUID, Alpha::new(5_000_000), year), None);
}

#[test]
fn a_winner_without_a_slot_gets_one() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    with_conviction(&mut state);
    let (year, hotkey) = (year(&state), account("//outsider"));
    stakes::own(&mut state, &hotkey, &account("//Ferdie"));
    locks::redirect(&mut state, NETUID, &account("//Eve"), &hotkey, 1);
    let events = change_owner(&mut state, NETUID, Alpha::new(5_000_000), year).expect("a new owner");
    let uid = neurons::uid(&state, NETUID, &hotkey).expect("a slot");
    assert_eq!(events.first(), Some(&Event::NeuronRegistered { netuid: NETUID, uid, hotkey }));
    assert!(matches!(events[1..], [Event::SubnetOwnerHotkeySet { .. }, Event::SubnetOwnerChanged { .. }]));
}

/// Shares a dividend of 4,000 that `//child` earned. `//child` belongs to `owner` and has a stake of 1,000. `//parent`
/// belongs to `//Eve` and lends its whole stake of 3,000 to the child. Returns the parent's part, the child's part, and
/// the recycled part, on which all runtimes must agree.
fn shared(owner: &str, change: fn(&mut Overlay<'_>)) -> (u64, u64, u64) {
    fn epoch(_: &mut Overlay<'_>, _: u16, _: u64, _: Alpha) -> Vec<Earnings> {
        vec![Earnings { hotkey: account("//child"), incentive: Alpha::ZERO, dividend: 4_000 }]
    }

    let parts = Vec::from_iter(Runtime::ALL.iter().map(|runtime| {
        let base = chain_of(runtime.number.into()).state;
        let mut state = Overlay::new(&base);
        for (hotkey, coldkey, amount) in [("//parent", "//Eve", 3_000), ("//child", owner, 1_000)] {
            stakes::own(&mut state, &account(hotkey), &account(coldkey));
            stakes::increase(&mut state, NETUID, &account(hotkey), &account(coldkey), Alpha::new(amount));
        }
        children::set(&mut state, NETUID, &account("//parent"), vec![(u64::MAX, account("//child"))]);
        change(&mut state);

        let mut notes = Vec::<StepEvent>::new();
        crate::step::payout::run(&mut state, NETUID, subnets::Pending::default(), 20, &epoch, &mut notes);
        let parts = notes.into_iter().find_map(|note| match note {
            StepEvent::Shared { parents, kept, recycled, .. } => {
                Some((parents[0].1.units(), kept.units(), recycled.units()))
            }
            _ => None,
        });
        parts.expect("the child shares its dividend")
    }));
    assert!(parts.iter().all(|other| *other == parts[0]), "{parts:?}");
    parts[0]
}

/// Sets the child's take to 10 %.
fn with_take(state: &mut Overlay<'_>) {
    children::set_take(state, NETUID, &account("//child"), 6_554);
}

#[test]
fn a_parent_gets_the_part_of_its_stake() {
    assert_eq!(shared("//Ferdie", |_| {}), (3_000, 1_000, 0));
}

#[test]
fn a_child_keeps_its_take_of_the_stake_of_others_but_not_of_its_owners() {
    // Rounding down loses one unit.
    assert_eq!(shared("//Ferdie", with_take), (2_699, 1_300, 0));
    assert_eq!(shared("//Eve", with_take), (3_000, 1_000, 0));
}

#[test]
fn burned_dividends_are_recycled() {
    let (parent, child, recycled) = shared("//Ferdie", |state| {
        let mut network = params::network(state);
        network.ck_burn = u64::MAX / 2;
        params::put_network(state, &network);
    });
    assert_eq!((parent, child, recycled), (1_500, 1_000, 1_499));
}

#[test]
fn under_495_parents_of_a_child_without_dividends_are_listed_with_zero() {
    let base = chain_of(495).state;
    let mut state = Overlay::new(&base);
    children::set(&mut state, NETUID, &account("//parent"), vec![(u64::MAX, account("//child"))]);
    let earned = Earnings { hotkey: account("//child"), incentive: Alpha::ZERO, dividend: 0 };
    let mut notes = Vec::<StepEvent>::new();
    let shared = old_rules::dividends::share(&state, NETUID, &[earned], &mut notes);
    assert_eq!(shared.by_hotkey.into_values().collect::<Vec<_>>(), [0, 0]);
    assert!(notes.is_empty(), "the child has shared nothing");
}

#[test]
fn a_takeover_needs_more_than_18_percent_of_the_alpha_and_under_runtime_425_a_tenth() {
    for (runtime, most) in [(425, 18_000_000), (608, 9_999_999)] {
        // A lock for the owner's hotkey has its full conviction at once, so the amounts are exact.
        let mut chain = crate::calls::tests::limits::network_of(runtime, "takeover_age=0");
        chain.ok("//Alice", Call::DevSetSubnetOwner { netuid: NETUID, owner: account("//Eve") });
        chain.ok(
            "//Alice",
            Call::LockStake { hotkey: account("//val-a"), netuid: NETUID, amount: Alpha::new(1_800_000) },
        );

        let is_taken_over = chain.each([most, most + 1], |chain, lockable| {
            chain.change(|state| change_owner(state, NETUID, Alpha::new(lockable), 1)).is_some()
        });
        assert_eq!(is_taken_over, [true, false], "runtime {runtime}");
    }
}

#[test]
fn only_a_hotkey_with_a_dividend_is_noted_as_earning() {
    fn epoch(_: &mut Overlay<'_>, _: u16, _: u64, _: Alpha) -> Vec<Earnings> {
        let earned =
            |uri: &str, dividend: u64| Earnings { hotkey: account(uri), incentive: Alpha::ZERO, dividend };
        vec![earned("//val-b", 0), earned("//val-c", 1)]
    }

    let base = dev_state();
    let mut notes = Vec::<StepEvent>::new();
    crate::step::payout::run(
        &mut Overlay::new(&base),
        NETUID,
        subnets::Pending::default(),
        20,
        &epoch,
        &mut notes,
    );
    assert_eq!(notes.iter().filter(|note| matches!(note, StepEvent::Earned { .. })).count(), 1);
}
