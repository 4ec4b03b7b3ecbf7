//! The emission on a dev network: the gate, the split, the reservoir and the schedule.

use crate::{
    Call, CallError, Event, Genesis,
    genesis::{DEV_VALIDATORS, GenesisSubnet, Spelled},
    ledger::{
        accounts, added_params, emission, epochs, params,
        subnets::{self, Pending},
    },
    memory::MemoryChain,
    params::{ParamId, revisions::Revision, runtimes::Runtime},
    state::{MemoryState, Overlay, StateRead},
    step::{StepEvent, observer::Payment, payout, step},
    testing::{account, block, call, chain_of, dev_genesis, dev_state, genesis_of, under},
    violations,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::split::{Split, WHOLE, part_of_whole},
    fixed::{I96F32, U64F64},
};

const OWNER: &str = "//Alice";

fn with(genesis: &mut Genesis, values: &[(&str, &str)]) {
    genesis.params.extend(values.iter().map(|(name, value)| ((*name).to_owned(), value.into())));
}

fn with_reservoir(tao: u64, alpha: u64) -> Genesis {
    let mut genesis = of_subnet(&[]);
    genesis.subnets[0].emission.tao_reservoir = Spelled::new(tao);
    genesis.subnets[0].emission.alpha_reservoir = Spelled::new(alpha);
    genesis
}

fn of_subnet(values: &[(&str, &str)]) -> Genesis {
    let mut genesis = dev_genesis();
    genesis.subnets[0].params.extend(values.iter().map(|(name, value)| ((*name).to_owned(), value.into())));
    genesis
}

fn start(genesis: &Genesis) -> MemoryState {
    MemoryChain::new(genesis).expect("it builds").state
}

/// Burn, recycle, owner and validator in percent. Miners get the rest.
fn parts(percents: [u64; 4]) -> [u64; 5] {
    let [burn, recycle, owner, validator] = percents.map(|percent| part_of_whole(percent, 100));
    [burn, recycle, owner, validator, WHOLE - burn - recycle - owner - validator]
}

fn replace(netuid: u16, percents: [u64; 4]) -> Call {
    Call::SetEmissionSplit { netuid, slots: (0..).zip(parts(percents)).collect() }
}

fn set(netuid: Option<u16>, param: ParamId, value: u128) -> Call {
    Call::SetParam { netuid, param, value: value.try_into().expect("it fits") }
}

fn subnet(state: &dyn StateRead, netuid: u16) -> subnets::SubnetState {
    subnets::state_of(state, netuid).expect("the subnet")
}

fn set_weights(state: &mut Overlay<'_>) {
    let weights = Call::SetWeights { netuid: 1, uids: vec![3, 4, 5], values: vec![1, 2, 4], version_key: 0 };
    for (hotkey, ..) in DEV_VALIDATORS {
        call(state, 1, hotkey, &weights).expect("a validator");
    }
}

#[test]
fn a_genesis_without_a_runtime_keeps_its_hash() {
    let plain = genesis_of(425);
    assert_eq!(genesis_of(495).with_runtime(Runtime::FIRST).hash(), plain.hash());
    assert_ne!(genesis_of(495).hash(), plain.hash());
    let named = |line: &str| Genesis::from_toml(&format!("{line}\n{}", plain.to_toml()));
    assert_eq!(named("runtime = 495").expect("a genesis").hash(), genesis_of(495).hash());
    assert_eq!(Genesis::from_toml(&genesis_of(495).to_toml()).expect("a genesis").runtime().number, 495);
    let error = named("runtime = 430").and_then(|genesis| genesis.build().map(drop)).expect_err("unknown");
    assert!(error.to_string().contains("the runtimes are 425, 495"), "{error}");
}

#[test]
fn a_genesis_refuses_what_a_call_would_refuse() {
    let mut older = genesis_of(425);
    with(&mut older, &[("emission_bar_rank", "2")]);
    let table = [
        (older, "runtime 425 does not have this parameter"),
        (of_subnet(&[("split_burn", "30%")]).with_runtime(Runtime::up_to(495)), "miners less than 33 %"),
        (of_subnet(&[("mechanism_count", "3"), ("max_allowed_uids", "64")]), "above max_mechanism_count"),
    ];
    for (genesis, says) in table {
        let error = genesis.build().map(drop).expect_err(says).to_string();
        assert!(error.contains(says), "{error}");
    }
}

#[test]
fn the_owners_cut_of_a_genesis_becomes_a_split() {
    assert_eq!(emission::split(&dev_state(), 1), Split::DEFAULT);
    assert_eq!(emission::split(&chain_of(425).state, 1), Split::DEFAULT);
    assert_eq!(
        emission::split(&start(&of_subnet(&[("owner_cut_enabled", "false")])), 1),
        Split::with_owner_cut(0)
    );
    let mut genesis = dev_genesis();
    with(&mut genesis, &[("subnet_owner_cut", "6553")]);
    assert_eq!(emission::split(&start(&genesis), 1), Split::with_owner_cut(6_553));
}

#[test]
fn errors_of_the_split() {
    use CallError::*;
    let change = |uids: &[u16], values: &[u64]| Call::SetEmissionWeights {
        netuid: 1,
        uids: uids.to_vec(),
        values: values.to_vec(),
    };
    let slots = |slots: &[(u16, u64)]| Call::SetEmissionSplit { netuid: 1, slots: slots.to_vec() };
    let table = [
        ("//Eve", replace(1, [0, 0, 10, 45]), BadOrigin),
        (OWNER, replace(0, [0, 0, 10, 45]), EmissionWeightsNotSettableOnRoot),
        (OWNER, change(&[0, 1], &[0]), EmissionWeightsLengthMismatch),
        (OWNER, change(&[5], &[0]), EmissionWeightIndexOutOfRange),
        (OWNER, change(&[1, 1], &[0, 0]), EmissionWeightIndexDuplicated),
        (OWNER, slots(&[(4, 1), (3, 1)]), EmissionSlotsNotAscending),
        (OWNER, slots(&[(3, 1), (3, 1)]), EmissionSlotsNotAscending),
        (OWNER, slots(&[(3, 1), (6, 1)]), GammaEmissionTargetNotWhitelisted),
        (OWNER, replace(1, [0, 0, 34, 30]), OwnerEmissionAboveMaximum),
        (OWNER, replace(1, [0, 0, 0, 51]), ValidatorEmissionAboveMaximum),
        (OWNER, change(&[0], &[1]), EmissionWeightsDoNotSumToOne),
        (OWNER, replace(1, [0, 0, 18, 0]), ValidatorEmissionTooLowToPreserveRoot),
        (OWNER, set(None, ParamId::subnet_owner_cut, 0), Deprecated),
        (OWNER, set(Some(1), ParamId::owner_cut_enabled, 0), Deprecated),
    ];
    let base = dev_state();
    for (signer, failing, error) in table {
        let mut state = Overlay::new(&base);
        assert_eq!(call(&mut state, 1, signer, &failing), Err(error), "{failing:?}");
        assert!(state.into_changes().is_empty(), "{failing:?}");
    }
    for alone in [set(Some(1), ParamId::split_owner, 0), set(None, ParamId::runtime, 425)] {
        assert!(call(&mut Overlay::new(&base), 1, OWNER, &alone).is_err(), "{alone:?}");
    }
    for newer in [replace(1, [0, 0, 10, 45]), change(&[], &[]), set(None, ParamId::emission_bar_rank, 1)] {
        assert_eq!(call(&mut Overlay::new(&chain_of(425).state), 1, OWNER, &newer), Err(NeedsNewerRuntime));
    }
}

#[test]
fn one_call_keeps_the_other_slots_and_one_clears_them() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    let [_, _, owner, validator, miner] = Split::DEFAULT.parts();
    let moved = Call::SetEmissionWeights { netuid: 1, uids: vec![2, 0], values: vec![owner - 7, 7] };
    let weights = vec![7, 0, owner - 7, validator, miner];
    assert_eq!(
        call(&mut state, 1, OWNER, &moved),
        Ok(vec![Event::SubnetEmissionWeightsSet { netuid: 1, weights }])
    );
    let halves = Call::SetEmissionSplit { netuid: 1, slots: vec![(3, WHOLE / 2), (4, WHOLE - WHOLE / 2)] };
    call(&mut state, 1_000, OWNER, &halves).expect("a split");
    assert_eq!(emission::split(&state, 1), Split::with_owner_cut(0));
}

#[test]
fn an_owner_waits_between_two_splits() {
    let mut genesis = dev_genesis();
    genesis.sudo = account("//Eve");
    let base = start(&genesis);
    let mut state = Overlay::new(&base);
    let mut at = |number, signer| call(&mut state, number, signer, &replace(1, [0, 0, 10, 45])).map(drop);
    assert_eq!(at(1, OWNER), Ok(()));
    assert_eq!(at(360, OWNER), Err(CallError::TxRateLimitExceeded));
    assert_eq!(at(360, "//Eve"), Ok(()), "governance does not wait");
    assert_eq!(at(361, OWNER), Ok(()));
}

#[test]
fn a_block_is_divided_by_the_split() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    call(&mut state, 0, OWNER, &replace(1, [10, 5, 15, 30])).expect("a split");
    let before = subnet(&state, 1);
    step(&mut state, &block(1));
    let after = subnet(&state, 1);
    let percent = |alpha: u64| (alpha + 50) / 100 * 100;
    let Pending { owner, server, validator, root } = after.pending;
    let found = [owner.units(), server.units(), validator.units() + root.units()];
    assert_eq!(found.map(percent), [150_000_000, 400_000_000, 300_000_000]);
    let issued =
        after.alpha_issuance().units() - before.alpha_issuance().units() - after.last.alpha_in.units();
    assert_eq!(percent(issued), 950_000_000, "burned alpha is issued, and recycled alpha is not");
    assert_eq!(emission::owner_cut_accrued(&state, 1), Some(owner));
    set_weights(&mut state);
    for number in 2..=41 {
        step(&mut state, &block(number));
        assert_eq!(violations(&state), [], "after block {number}");
    }
    assert_eq!(emission::owner_cut_accrued(&state, 1), Some(Alpha::new(41 * owner.units())));
}

/// The budgets of miners and validators in subtensor's tests in `emission_weights.rs`, at commit 3106b7b5.
const BUDGETS: [(u64, u64); 9] = [
    (133_199_999_640, 108_000_000_000),
    (180_000_000_000, 144_000_000_000),
    (122_399_999_640, 118_800_000_000),
    (230_399_999_640, 64_800_000_000),
    (180_000_000_000, 180_000_000_000),
    (118_800_000_000, 180_000_000_000),
    (1, 1),
    (0, 1_000_000),
    (0, 0),
];

#[test]
fn miners_get_their_budget_and_validators_the_rest() {
    for (yuma3, has_weights) in [("false", false), ("false", true), ("true", false), ("true", true)] {
        let base = start(&of_subnet(&[("yuma3_enabled", yuma3), ("split_owner", "0")]));
        for (miners, validators) in BUDGETS {
            let mut state = Overlay::new(&base);
            if has_weights {
                set_weights(&mut state);
            }
            let pending = Pending {
                server: Alpha::new(miners),
                validator: Alpha::new(validators),
                ..Pending::default()
            };
            let mut notes = Vec::<StepEvent>::new();
            epochs::with_budgets(&mut state, 1, &pending, |state| {
                payout::run(state, 1, pending, 2, &epochs::run, &mut notes)
            });
            let (mut mined, mut validated) = (0, 0);
            for note in notes {
                match note {
                    StepEvent::Paid { payment: Payment::Incentive, amount, .. } => mined += amount.units(),
                    StepEvent::Earned { dividends, .. } => validated += dividends.alpha.to_u64(),
                    _ => {}
                }
            }
            let (budget, rest) = if has_weights { (miners, validators) } else { (0, miners + validators) };
            // Of an emission of two units, every dividend rounds down to 0, and so the rest is recycled.
            let rest = if miners + validators > 2 { rest } else { 0 };
            assert_eq!((mined, validated), (budget, rest), "yuma3: {yuma3}");
        }
    }
}

#[test]
fn under_495_the_dividends_of_an_epoch_add_up_to_their_budget_too() {
    for (yuma3, has_weights) in [("false", false), ("false", true), ("true", false), ("true", true)] {
        let base = start(
            &of_subnet(&[("yuma3_enabled", yuma3), ("split_owner", "0")]).with_runtime(Runtime::up_to(495)),
        );
        for (miners, validators) in BUDGETS {
            let mut state = Overlay::new(&base);
            if has_weights {
                set_weights(&mut state);
            }
            let pending = Pending {
                server: Alpha::new(miners),
                validator: Alpha::new(validators),
                ..Pending::default()
            };
            let all = Alpha::new(miners + validators);
            let paid = epochs::with_budgets(&mut state, 1, &pending, |state| epochs::run(state, 1, 2, all));
            let mined: u64 = paid.iter().map(|one| one.incentive.units()).sum();
            let validated: u64 = paid.iter().map(|one| one.dividend).sum();
            let expected = if has_weights { (miners, validators) } else { (0, miners + validators) };
            assert_eq!((mined, validated), expected, "yuma3: {yuma3}");
        }
    }
}

/// The budgets are those of a tempo of 360 blocks.
#[test]
fn under_495_an_epoch_with_the_default_split_rounds_as_under_425() {
    let paid = |genesis: Genesis, validator: u64| {
        let base = start(&genesis);
        let mut state = Overlay::new(&base);
        set_weights(&mut state);
        let (server, validator) = (Alpha::new(147_600_823_680), Alpha::new(validator));
        let pending = Pending { server, validator, ..Pending::default() };
        let run = |state: &mut Overlay<'_>| epochs::run(state, 1, 2, pending.for_epoch());
        let earnings = epochs::with_budgets(&mut state, 1, &pending, run);
        (earnings.iter().map(|one| one.incentive.units()).sum::<u64>(), earnings, epochs::emission(&state, 1))
    };
    let rounded = paid(genesis_of(495), 147_600_823_503);
    assert_eq!(rounded, paid(genesis_of(425), 147_600_823_503));
    assert!(rounded.0 < 147_600_823_680, "{rounded:?}");
    let exact = [
        paid(genesis_of(495).with_revision("2".parse().expect("a revision")), 147_600_823_503),
        paid(of_subnet(&[("split_owner", "10%")]).with_runtime(Runtime::up_to(495)), 147_600_823_503),
        // Root's part was recycled, or the split was another during a part of the tempo.
        paid(genesis_of(495), 120_000_000_000),
        paid(genesis_of(495), 180_000_000_000),
    ];
    assert_eq!(exact.map(|(mined, ..)| mined), [147_600_823_680; 4]);
}

/// The pool is that of subnet 58 of the public network before block 9,240,382, as recorded in the repository
/// `NoBSRecruiter/tao-subnet-trader`.
#[test]
fn a_pool_without_an_injection_is_reweighed() {
    for (revision, after) in [("2", 499_999_992_362_835_860), ("latest", 499_999_992_362_835_859)] {
        let mut genesis = of_subnet(&[("emission_enabled", "false")]);
        let pool = &mut genesis.subnets[0];
        (pool.tao, pool.alpha) = (Tao::new(1_336_921_386_971), Alpha::new(118_082_284_240_489));
        pool.history.get_or_insert_default().quote_weight = 499_999_992_362_835_860;
        let base = start(&under(revision.parse().expect("a revision"), genesis));
        let mut state = Overlay::new(&base);
        step(&mut state, &block(1));
        assert_eq!(subnet(&state, 1).pool.quote_weight.quote(), after, "{revision}");
    }
}

#[test]
fn an_owner_whose_cuts_are_worth_its_lock_gets_no_refund() {
    let base = dev_state();
    // The lock is 100 TAO, or 80 alpha. While anything of it is left, the owner gets the whole pot, except for the
    // existential deposit (registration.md section 9).
    for (cuts, expected) in [([40, 39], Tao::new(99_999_999_500)), ([40, 40], Tao::ZERO)] {
        assert_eq!(refund(&base, &cuts.map(Alpha::whole)), expected, "{cuts:?}");
    }
}

#[test]
fn under_495_all_cuts_of_the_owner_are_deducted_from_the_refund() {
    let got = refund(&chain_of(495).state, &[Alpha::new(1_000_000), Alpha::new(2_000_000)]);
    assert_eq!(got, Tao::whole(100).saturating_sub(Tao::new(3_750_000)));
}

/// What an owner from before open registration gets back after these cuts. Its subnet has no stakers, and a price of
/// 1.25.
fn refund(base: &MemoryState, cuts: &[Alpha]) -> Tao {
    let mut state = Overlay::new(base);
    call(&mut state, 5, "//Eve", &Call::RegisterNetwork { hotkey: account("//new") }).expect("created");
    call(&mut state, 5, OWNER, &set(None, ParamId::network_registration_start_block, 6)).expect("set");
    for cut in cuts {
        emission::count_owner_cut(&mut state, 2, *cut);
    }
    let before = accounts::balance(&state, &account("//Eve"));
    call(&mut state, 6, OWNER, &Call::DissolveNetwork { netuid: 2 }).expect("dissolved");
    assert_eq!(violations(&state), []);
    accounts::balance(&state, &account("//Eve")).saturating_sub(before)
}

#[test]
fn the_gate_shares_the_tao_and_keeps_its_bar() {
    let mut genesis = dev_genesis();
    with(&mut genesis, &[("subnet_moving_alpha", "0")]);
    let second =
        GenesisSubnet { netuid: 2, neurons: Vec::new(), stakes: Vec::new(), ..genesis.subnets[0].clone() };
    genesis.subnets.push(second);
    let base = start(&genesis);
    let mut state = Overlay::new(&base);
    let run = |state: &mut Overlay<'_>, number, prices: [i64; 2]| {
        for (netuid, price) in (1..).zip(prices) {
            subnets::update(state, netuid, |subnet| subnet.moving_price = I96F32::from_ratio(price, 4));
        }
        step(state, &block(number));
        let percent = |fraction: U64F64| (fraction.mul(U64F64::from_int(1_000)).to_u64() + 5) / 10;
        let last = subnet(state, 1).last;
        let tao = last.tao_in.saturating_add(last.excess);
        (percent(emission::gate_bar(state)), percent(U64F64::from_ratio(tao.units(), Tao::whole(1).units())))
    };
    assert_eq!(run(&mut state, 1, [1, 3]), (25, 15), "14/95 of the TAO");
    assert_eq!(run(&mut state, 2, [2, 2]), (25, 50));
    assert_eq!(run(&mut state, 360, [2, 2]), (50, 50));
    call(&mut state, 360, OWNER, &set(None, ParamId::emission_bar_rank, 0)).expect("set");
    assert_eq!(run(&mut state, 361, [1, 2]), (67, 10));
}

#[test]
fn a_reservoir_enters_the_pool_or_is_paid_out() {
    let base = start(&with_reservoir(5_000_000_000, 7_000_000_000));
    assert_eq!(violations(&base), []);
    let waiting = emission::reservoir(&base, 1);
    assert_eq!((waiting.tao, waiting.alpha), (Tao::whole(5), Alpha::whole(7)));

    let mut state = Overlay::new(&base);
    step(&mut state, &block(1));
    assert_eq!(emission::reservoir(&state, 1), Default::default());
    assert!(subnet(&state, 1).pool.tao > subnet(&base, 1).pool.tao.saturating_add(waiting.tao));
    assert_eq!(violations(&state), []);

    let mut state = Overlay::new(&base);
    call(&mut state, 1, OWNER, &Call::DissolveNetwork { netuid: 1 }).expect("dissolved");
    assert_eq!(emission::reservoir(&state, 1), Default::default());
    assert_eq!(violations(&state), []);
}

#[test]
fn the_stored_root_proportion_counts_a_reservoir_once_that_is_corrected() {
    // Root weighs 5,268 alpha. The subnet has 20,000, and a million that do not fit its pool.
    for (revision, thousandths) in [(Revision::FIRST, 208), (Revision::LATEST, 5)] {
        let base = start(&under(revision, with_reservoir(0, 1_000_000_000_000_000)));
        let mut state = Overlay::new(&base);
        step(&mut state, &block(1));
        assert_eq!((subnet(&state, 1).root_proportion.to_bits() * 1_000) >> 32, thousandths);
    }
}

#[test]
fn setting_the_same_tempo_again_does_not_put_an_epoch_off() {
    let epochs = |base: MemoryState| {
        let mut state = Overlay::new(&base);
        let tempo = params::subnet(&state, 1).tempo;
        let mut ran = Vec::new();
        for number in 1..=45 {
            let events = step(&mut state, &block(number));
            ran.extend(events.iter().any(|event| matches!(event, Event::EpochRan { .. })).then_some(number));
            if number % 10 == 5 {
                call(&mut state, number, OWNER, &set(Some(1), ParamId::tempo, tempo.into())).expect("set");
            }
        }
        ran
    };
    assert_eq!(epochs(chain_of(425).state), [0u64; 0]);
    assert_eq!(epochs(dev_state()), [21, 42]);
}

#[test]
fn governance_sets_how_many_mechanisms_there_can_be() {
    let base = start(&of_subnet(&[("max_allowed_uids", "64")]));
    let mut state = Overlay::new(&base);
    let three = set(Some(1), ParamId::mechanism_count, 3);
    assert_eq!(call(&mut state, 1, OWNER, &three), Err(CallError::InvalidValue));
    call(&mut state, 1, OWNER, &set(None, ParamId::max_mechanism_count, 8)).expect("set");
    call(&mut state, 1, OWNER, &three).expect("set");
    assert_eq!(
        (added_params::network(&state).max_mechanism_count, params::subnet(&state, 1).mechanism_count),
        (8, 3)
    );
    set_weights(&mut state);
    for number in 2..=21 {
        step(&mut state, &block(number));
    }
    assert_eq!((subnet(&state, 1).clock.epoch_index, violations(&state)), (1, Vec::new()));
}

#[test]
fn the_bar_avoids_an_overflow_only_with_fewer_than_100_subnets() {
    let base = dev_state();
    let tiny = U64F64::from_ratio(1u64, 1_000_000_000u64);

    let bars = [99, 100].map(|count| {
        let mut state = Overlay::new(&base);
        let mut shares = vec![tiny; count];
        shares[0] = U64F64::ONE;
        super::pass_gate(&mut state, 1, shares, &mut ());
        emission::gate_bar(&state)
    });
    assert_eq!(bars, [U64F64::ONE, tiny]);
}
