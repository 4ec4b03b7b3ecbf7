//! Null consensus: the switch, weights, payments, the schedule, and trims.

use crate::{
    CallError::*,
    beacon::{round_key, seal},
    calls::{
        COMMIT_REVEAL_VERSION,
        tests::{properties::Bare, *},
    },
    extensions::choices::tests::*,
    genesis::{GenesisSubnet, ParamText},
    ledger::{null, subnets::Pending},
    params::revisions::Revision,
    step::{StepEvent, step_observed},
    testing::under,
};
use taonet_subnets::yuma::submission::WeightsPayload;

const NULL: (&str, &str) = ("epoch_consensus", "null");
const HIDDEN: (&str, &str) = ("commit_reveal_enabled", "true");

/// The hotkey with the most stake weight. It has UID 0.
const LEADER: &str = "//val-a";

fn permits(chain: &Bare) -> Vec<usize> {
    let permits = epochs::vectors(&chain.state, 1).permits;
    (0..permits.len()).filter(|&uid| permits[uid]).collect()
}

fn timelocked(mechanism: u8, commit: Vec<u8>) -> Call {
    for_round(2, mechanism, commit)
}

fn for_round(round: u64, mechanism: u8, commit: Vec<u8>) -> Call {
    Call::CommitTimelockedWeights { netuid: 1, mechanism, commit, round, version: COMMIT_REVEAL_VERSION }
}

/// A Null subnet with `count` neurons that are not immune.
fn large(count: usize, values: &[(&str, &str)]) -> Bare {
    let values = [&[NULL, ("max_allowed_uids", "2500"), ("immunity_period", "0")], values].concat();
    start(&with_neurons(genesis(&values), count))
}

#[test]
fn the_switch_leaves_one_permit_and_the_way_back_restores_the_seats() {
    let mut chain = network(&[]);
    assert_eq!(permits(&chain), [0, 1, 2]);
    chain.refuses("//Eve", set("epoch_consensus", "null"), BadOrigin);
    let on_root = Call::SetParam { netuid: Some(ROOT), param: ParamId::epoch_consensus, value: 1 };
    chain.refuses("//Alice", on_root, InvalidValue);
    for _ in 0..2 {
        chain.succeeds(OWNER, set("epoch_consensus", "null"));
        assert_eq!((permits(&chain), params::subnet(&chain.state, 1).max_allowed_validators), (vec![0], 1));
    }
    chain.refuses(OWNER, set("max_allowed_uids", "2501"), MaxAllowedUidsGreaterThanDefaultMaxAllowedUids);
    chain.succeeds(OWNER, set("max_allowed_uids", "2500"));
    chain.succeeds(OWNER, set("mechanism_count", "2"));
    chain.succeeds(OWNER, set("epoch_consensus", "yuma"));
    let values = params::subnet(&chain.state, 1);
    assert_eq!((values.max_allowed_uids, values.max_allowed_validators), (128, 64));
    chain.refuses(OWNER, set("max_allowed_uids", "257"), MaxAllowedUidsGreaterThanDefaultMaxAllowedUids);
}

#[test]
fn only_the_leader_submits_weights_and_they_are_not_scaled() {
    let mut chain = network(&[NULL]);
    chain.refuses("//val-b", weights(&[(3, 1)]), NeuronNoValidatorPermit);
    chain.refuses("//m1", weights(&[(3, 1)]), NeuronNoValidatorPermit);
    chain.succeeds(LEADER, weights(&[(3, 65_534), (4, 1)]));
    assert_eq!(epochs::weights(&chain.state, 1, 0), [(3, 65_534), (4, 1)]);
    chain.succeeds(OWNER, set("commit_reveal_enabled", "true"));
    chain.refuses(
        "//val-b",
        Call::CommitWeights { netuid: 1, mechanism: 0, hash: Hash::ZERO },
        NeuronNoValidatorPermit,
    );
    chain.refuses("//val-b", timelocked(0, vec![1]), NeuronNoValidatorPermit);
}

#[test]
fn the_permit_follows_the_stake_at_the_next_epoch() {
    let mut chain = network(&[NULL]);
    chain.succeeds(
        "//Alice",
        Call::AddStake { hotkey: account("//m1"), netuid: ROOT, amount: Tao::whole(900_000) },
    );
    chain.succeeds(LEADER, weights(&[(4, 1)]));
    // The new leader has no weights yet, and those of the former leader no longer count.
    let mined = chain.next_epoch();
    assert!(mined.iter().all(|one| *one > 0 && one.abs_diff(mined[0]) <= 1), "{mined:?}");
    assert_eq!(permits(&chain), [3]);
    chain.refuses(LEADER, weights(&[(4, 1)]), NeuronNoValidatorPermit);
}

#[test]
fn the_miners_get_exactly_their_budget_and_the_bonds_stay() {
    let mut chain = network(&[]);
    for validator in [LEADER, "//val-b", "//val-c"] {
        chain.succeeds(validator, weights(&[(5, 1)]));
    }
    chain.next_epoch();
    let bonds = epochs::bonds(&chain.state, 1, 0);
    assert!(!bonds.is_empty());
    chain.succeeds(OWNER, set("epoch_consensus", "null"));
    chain.succeeds(LEADER, weights(&[(3, 3), (4, 1)]));
    (0..19).for_each(|_| drop(chain.next_block()));
    let mut noted = Vec::new();
    step_observed(&mut Overlay::new(&chain.state), &block(40), &epochs::run, &mut noted);
    let took = |event| if let StepEvent::Took { pending, .. } = event { Some(pending) } else { None };
    let Pending { server, .. } = noted.into_iter().find_map(took).expect("an epoch");
    let three_quarters = server.units() * 3 / 4;
    assert_eq!(chain.next_epoch(), [0, 0, 0, three_quarters, server.units() - three_quarters, 0, 0, 0]);
    let vectors = epochs::vectors(&chain.state, 1);
    assert!(vectors.dividends[..3].iter().all(|share| *share > 0), "{vectors:?}");
    assert_eq!((vectors.consensus, vectors.validator_trust), (vec![0; 8], vec![0; 8]));
    assert_eq!(epochs::bonds(&chain.state, 1, 0), bonds);
}

/// The numbers are those of the public network's test.
#[test]
fn without_stake_miners_get_the_validators_alpha_and_roots_is_recycled() {
    let mut genesis = genesis(&[NULL, ("tempo", "1"), ("subtoken_enabled", "false")]);
    genesis.root.stakes.clear();
    (genesis.subnets[0].stakes, genesis.subnets[0].started) = (Vec::new(), false);
    let mut chain = start(&genesis);
    let [server, validator, root] = [500, 200, 300].map(Alpha::new);
    let fund = |subnet: &mut subnets::SubnetState| {
        (subnet.pending, subnet.alpha_out) =
            (Pending { server, validator, root, owner: Alpha::ZERO }, Alpha::new(1_000));
    };
    chain.edit(|state| subnets::update(state, 1, fund));
    assert_eq!(chain.next_epoch().iter().sum::<u64>(), 700);
    assert_eq!(epochs::emission(&chain.state, 1).iter().sum::<u64>(), 700);
    assert_eq!(subnets::state_of(&chain.state, 1).expect("subnet 1").alpha_out, Alpha::new(700));
}

#[test]
fn back_in_yuma_no_bond_to_a_replaced_neuron_counts() {
    let mut chain =
        network(&[("max_allowed_uids", "8"), ("immunity_period", "0"), ("min_non_immune_uids", "0")]);
    let all = [(3, 9), (4, 9), (5, 9), (6, 9), (7, 1)];
    for validator in [LEADER, "//val-b"] {
        chain.succeeds(validator, weights(&all));
    }
    chain.next_epoch();
    chain.succeeds(OWNER, set("epoch_consensus", "null"));
    chain.succeeds(LEADER, weights(&all));
    chain.next_epoch();
    chain.succeeds("//Eve", Call::BurnedRegister { netuid: 1, hotkey: account("//new") });
    assert_eq!(neurons::uid(&chain.state, 1, &account("//new")), Some(7));
    chain.next_epoch();
    chain.succeeds(OWNER, set("epoch_consensus", "yuma"));
    assert_eq!(null::last_yuma_epoch(&chain.state, 1), 20);
    let has_bond =
        |chain: &Bare| epochs::bonds(&chain.state, 1, 0).iter().any(|&(uid, bond)| uid == 7 && bond > 0);
    assert!(has_bond(&chain));
    chain.next_epoch();
    assert!(!has_bond(&chain));
    assert_eq!(null::last_yuma_epoch(&chain.state, 1), 80);
}

#[test]
fn a_null_epoch_comes_first_and_alone() {
    let mut genesis = genesis(&[]);
    let mut second = GenesisSubnet { netuid: 2, ..genesis.subnets[0].clone() };
    second.params.insert(NULL.0.into(), ParamText(NULL.1.into()));
    genesis.subnets.extend([second, GenesisSubnet { netuid: 3, ..genesis.subnets[0].clone() }]);
    let mut chain = start(&genesis);
    let ran =
        |event| if let Event::EpochRan { netuid, block, .. } = event { Some((block, netuid)) } else { None };
    let epochs: Vec<_> = (0..25).flat_map(|_| chain.next_block()).filter_map(ran).collect();
    assert_eq!(epochs, [(20, 2), (21, 1), (21, 3)]);
}

#[test]
fn the_mechanisms_share_the_limits_of_rows_and_commits() {
    let mut chain = large(1_251, &[("mechanism_count", "2"), ("min_allowed_weights", "2000")]);
    let row = |count: u16| weights(&Vec::from_iter((0..count).map(|uid| (uid, 1))));
    chain.refuses(LEADER, row(1_251), TooManyWeightsForNullMechanism);
    chain.refuses(LEADER, row(1_249), WeightVecLengthIsLow);
    chain.succeeds(LEADER, row(1_250));
    chain.succeeds(OWNER, set("commit_reveal_enabled", "true"));
    chain.refuses(LEADER, timelocked(1, vec![0; 16_385]), CommitPayloadTooLarge);
    chain.succeeds(LEADER, timelocked(1, vec![0; 16_384]));
    chain.refuses(OWNER, set("mechanism_count", "1"), InvalidValue);
}

#[test]
fn a_timelocked_commit_replaces_the_earlier_one_and_bars_the_switch() {
    let mut chain = network(&[NULL, HIDDEN]);
    (1..=12).for_each(|byte| drop(chain.succeeds(LEADER, timelocked(0, vec![byte]))));
    let waiting = commits::timelocked(&chain.state, 1, 0);
    assert_eq!(Vec::from_iter(waiting.iter().map(|one| commits::sealed(&chain.state, 1, 0, one))), [[12]]);
    chain.refuses(OWNER, set("epoch_consensus", "yuma"), InvalidValue);
    chain.next_epoch();
    chain.succeeds(OWNER, set("epoch_consensus", "yuma"));
    chain.succeeds(LEADER, for_round(chain.block.number, 0, vec![1]));
    chain.refuses(OWNER, set("epoch_consensus", "null"), InvalidValue);
}

#[test]
fn a_sealed_row_for_2_500_neurons_is_revealed_and_paid() {
    let mut chain = large(2_500, &[HIDDEN, ("tempo", "3")]);
    let mut values = vec![1; 2_500];
    values[2] = 65_534;
    let payload = WeightsPayload { hotkey: None, uids: (0..2_500).collect(), values, version_key: 0 };
    let key = round_key(&params::settings(&chain.state).genesis, 2);
    chain.succeeds(LEADER, timelocked(0, seal(&key, &[7; 32], &payload.encode())));
    let mined = chain.next_epoch();
    // The leader's weight for itself does not count.
    let share = mined.iter().sum::<u64>() / (65_534 + 2_498);
    assert!(mined[0] == 0 && share > 0 && mined[3..].iter().all(|one| one.abs_diff(share) <= 1), "{mined:?}");
}

#[test]
fn a_large_subnet_returns_to_yuma_in_batches() {
    let mut chain = large(400, &[]);
    let batch = |target| Call::TrimNullUids { netuid: 1, target };
    // UIDs 10 to 73 earn nothing, so they go first.
    let row: Vec<_> = (3..400).filter(|uid| !(10..74).contains(uid)).map(|uid| (uid, uid)).collect();
    chain.succeeds(LEADER, weights(&row));
    chain.next_epoch();
    chain.succeeds(OWNER, set("commit_reveal_enabled", "true"));
    chain.succeeds(LEADER, for_round(chain.block.number, 0, vec![1]));
    let before = neurons::neurons(&chain.state, 1);
    chain.refuses(OWNER, Call::TrimSubnet { netuid: 1, max_n: 335 }, InvalidValue);
    chain.refuses("//Eve", batch(256), BadOrigin);
    chain.refuses(OWNER, batch(63), InvalidValue);

    let progress = |remaining, removed, cleared_commits| {
        Some(Event::NullUidsPruningProgress { netuid: 1, target: 256, remaining, removed, cleared_commits })
    };
    assert_eq!(chain.succeeds(OWNER, batch(256)).pop(), progress(336, 64, 1));
    let after = neurons::neurons(&chain.state, 1);
    assert!(after[..10] == before[..10] && after[10..74] == before[336..] && after[74..] == before[74..336]);
    assert!(epochs::weights(&chain.state, 1, 0).contains(&(10, 336)), "a weight follows its neuron");
    chain.refuses(OWNER, set("epoch_consensus", "yuma"), TooManyUIDsPerMechanism);
    chain.refuses(OWNER, batch(255), TxRateLimitExceeded);
    chain.refuses("//Eve", batch(256), BadOrigin);
    assert_eq!(chain.succeeds(OWNER, batch(256)).pop(), progress(272, 64, 0));
    assert_eq!(chain.succeeds(OWNER, batch(256)).pop(), progress(256, 16, 0));
    assert_eq!(null::trim_target(&chain.state, 1), None);
    chain.succeeds("//Alice", Call::TrimSubnet { netuid: 1, max_n: 200 });
    chain.succeeds(OWNER, set("epoch_consensus", "yuma"));
    chain.refuses("//Alice", batch(100), InvalidValue);
}

#[test]
fn a_dissolved_subnet_leaves_nothing_behind() {
    let mut chain = large(200, &[]);
    chain.succeeds(OWNER, Call::TrimNullUids { netuid: 1, target: 64 });
    chain.next_epoch();
    chain.succeeds("//Alice", Call::DissolveNetwork { netuid: 1 });
    assert!(!subnets::exists(&chain.state, 1));
}

#[test]
fn only_a_corrected_network_keeps_more_than_256_slots_at_least() {
    let crowded = with_neurons(genesis(&[NULL, ("max_allowed_uids", "400")]), 300);
    let found = [Revision::FIRST, Revision::LATEST].map(|revision| {
        start(&under(revision, crowded.clone())).call("//Alice", &set("min_allowed_uids", "257")).err()
    });
    assert_eq!(found, [Some(CallError::ValueNotInBounds), None]);
}

#[test]
fn the_first_revision_limits_a_row_too_and_exempts_nobody_from_the_permit() {
    let values = [NULL, ("max_allowed_uids", "2500"), ("mechanism_count", "2")];
    let mut chain = start(&under(Revision::FIRST, with_neurons(genesis(&values), 1_251)));
    let row = |count: u16| weights(&Vec::from_iter((0..count).map(|uid| (uid, 1))));
    chain.refuses(LEADER, row(1_251), TooManyWeightsForNullMechanism);
    chain.succeeds(LEADER, row(1_250));
    chain.refuses("//m1", weights(&[(3, 1)]), NeuronNoValidatorPermit);
}
