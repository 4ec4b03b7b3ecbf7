//! What runtime 608 has changed in weights, serving, registration and the calls of owners. Each test also has the
//! result under 495, which stored blocks must keep.

use crate::{
    AccountId, Call, CallError, Event, Genesis, admit,
    call::AxonInfo,
    extensions::hooks,
    extrinsic::SPEC_VERSION,
    ledger::{accounts, children, emission, epochs, identities::Field, params, subnets, voting_power},
    memory::MemoryChain,
    params::{Param, ParamId, Scope},
    state::Overlay,
    testing::{account, call, chain, chain_of, change, dev_genesis, extrinsic, genesis_of, signed},
    violations,
};
use parity_scale_codec::{Compact, Encode};
use std::assert_matches;
use taonet_subnets::{
    amount::Tao,
    emission::split::{Split, WHOLE, part_of_whole},
    registration::divide_part_of_pot,
};

/// The owner of subnet 1, who also governs.
const OWNER: &str = "//Alice";

const VALIDATOR: &str = "//val-a";

type Verdict = Result<(), CallError>;

/// The results of `test` on a dev network, under 495 and under 608.
fn under_both<T>(test: impl Fn(&mut Overlay<'_>) -> T) -> [T; 2] {
    [chain_of(495), chain()].map(|chain| test(&mut Overlay::new(&chain.state)))
}

#[test]
fn a_split_may_destroy_any_share_and_give_miners_nothing() {
    let set = |[burn, recycle, owner, validator]: [u64; 4]| -> [Verdict; 2] {
        let [recycle, owner, validator] = [recycle, owner, validator].map(|part| part_of_whole(part, 100));
        let burn = part_of_whole(burn, 100);
        let split =
            Split::from_parts([burn, recycle, owner, validator, WHOLE - burn - recycle - owner - validator]);
        let slots = Vec::from_iter((0..).zip(split.parts()));
        under_both(|state| {
            call(state, 1, OWNER, &Call::SetEmissionSplit { netuid: 1, slots: slots.clone() })?;
            assert_eq!(emission::split(state, 1), split);
            Ok(())
        })
    };

    let destroys_too_much = [Err(CallError::BurnRecycleEmissionAboveMaximum), Ok(())];
    assert_eq!(set([50, 0, 0, 50]), destroys_too_much);
    assert_eq!(set([0, 50, 0, 50]), destroys_too_much);
    assert_eq!(set([0, 0, 33, 50]), [Err(CallError::MinerEmissionBelowMinimum), Ok(())]);
    assert_eq!(set([0, 0, 34, 50]), [Err(CallError::OwnerEmissionAboveMaximum); 2]);
}

#[test]
fn a_genesis_has_the_limits_of_its_runtimes_splits() {
    let builds = |change: &dyn Fn(&mut Genesis)| {
        [genesis_of(495), dev_genesis()].map(|mut genesis| {
            change(&mut genesis);
            genesis.build().is_ok()
        })
    };

    for name in ["split_burn", "split_recycle"] {
        for (part, expected) in [("5%", [true, true]), ("41%", [false, true]), ("42%", [false, false])] {
            let entry = [(name.to_owned(), part.into())];
            assert_eq!(
                builds(&|genesis| genesis.subnets[0].params.extend(entry.clone())),
                expected,
                "{entry:?}"
            );
            assert_eq!(builds(&|genesis| genesis.new_subnet.extend(entry.clone())), expected, "{entry:?}");
        }
    }
}

#[test]
fn a_copied_split_may_always_burn_any_part() {
    let copied = |burn, recycle| {
        let [burn, recycle] = [burn, recycle].map(|part| part_of_whole(part, 100));
        let split = Split::from_parts([burn, recycle, 0, 1, WHOLE - burn - recycle - 1]);
        [genesis_of(495), dev_genesis()]
            .map(|genesis| emission::check_copied_split(genesis.runtime(), &split))
    };

    assert_eq!(copied(60, 0), [Ok(()); 2]);
    assert_eq!(copied(0, 34), [Err(CallError::BurnRecycleEmissionAboveMaximum), Ok(())]);
    assert_eq!(copied(90, 0), [Err(CallError::MinerEmissionBelowMinimum), Ok(())]);
}

/// Sets parameters of subnet 1 or of the network, given as `name=value`.
fn configure(state: &mut Overlay<'_>, settings: &str) {
    for (name, value) in settings.split_whitespace().filter_map(|setting| setting.split_once('=')) {
        let param = Param::by_name(name).expect(name);
        let netuid = (param.scope != Scope::Network).then_some(1);
        let set = Call::DevSetParam { netuid, param: param.id, value: value.parse().expect(value) };
        call(state, 0, OWNER, &set).expect(name);
    }
}

fn configured(settings: &str) -> [MemoryChain; 2] {
    [chain_of(495), chain()].map(|mut chain| {
        change(&mut chain, |state| configure(state, settings));
        chain
    })
}

fn set_weights(uids: &[u16], values: &[u16]) -> Vec<u8> {
    ([7u8, 0], 1u16, uids, values, 0u64).encode()
}

fn batch(netuids: &[u16]) -> Vec<u8> {
    let rows = vec![vec![(Compact(3u16), Compact(1u16))]; netuids.len()];
    let versions = vec![Compact(0u64); netuids.len()];
    ([7u8, 80], Vec::from_iter(netuids.iter().copied().map(Compact)), rows, versions).encode()
}

#[test]
fn the_mempool_refuses_what_used_to_fail_in_a_block() {
    let timelocked = |size, version: u16| ([7u8, 113], 1u16, vec![7u8; size], 20u64, version).encode();
    let certified = ([7u8, 40], 1u16, 0u32, 1u128, 80u16, [4u8, 0, 0, 0], vec![7u8; 66]).encode();
    let other_mechanism = ([7u8, 119], 1u16, 1u8, vec![3u16], vec![1u16], 0u64).encode();
    let hidden = "commit_reveal_enabled=1";
    let cases = [
        ("", VALIDATOR, set_weights(&[3], &[]), "WeightVecNotEqualSize"),
        ("", VALIDATOR, set_weights(&[3; 9], &[1; 9]), "UidsLengthExceedUidsInSubNet"),
        ("", VALIDATOR, other_mechanism, "MechanismDoesNotExist"),
        ("weights_version_key=1", VALIDATOR, set_weights(&[3], &[1]), "IncorrectWeightVersionKey"),
        ("", "//m1", set_weights(&[4], &[1]), "NeuronNoValidatorPermit"),
        ("", VALIDATOR, ([7u8, 96], 1u16, [7u8; 32]).encode(), "CommitRevealDisabled"),
        (hidden, VALIDATOR, timelocked(99, 3), "IncorrectCommitRevealVersion"),
        (hidden, VALIDATOR, timelocked(5_001, 4), "CommitPayloadTooLarge"),
        ("", VALIDATOR, batch(&[1, 1]), "InvalidValue"),
        ("", VALIDATOR, batch(&[1, 0]), "CanNotSetRootNetworkWeights"),
        ("commitment_space=99", VALIDATOR, ([18u8, 0], 1u16, Compact(0u32)).encode(), "SpaceLimitExceeded"),
        ("", VALIDATOR, certified, "InvalidValue"),
        ("", VALIDATOR, ([7u8, 93], 1u16, [7u8; 20], 0u64, [7u8; 65]).encode(), "UnableToRecoverPublicKey"),
    ];

    for (settings, signer, bytes, error) in cases {
        let refusals = configured(settings).map(|chain| {
            let transaction = extrinsic(&chain, signer, SPEC_VERSION, &bytes);
            admit(&chain.state, 1, &transaction).err().map(|error| error.name())
        });
        assert_eq!(refusals, [None, Some(error)]);
    }
}

#[test]
fn a_bad_list_of_uids_still_fails_only_in_its_block() {
    for chain in configured("") {
        let transaction = extrinsic(&chain, VALIDATOR, SPEC_VERSION, &set_weights(&[3, 3], &[1, 1]));
        assert_eq!(admit(&chain.state, 1, &transaction), Ok(()));
    }
}

#[test]
fn only_extrinsics_wait_one_at_a_time() {
    let [old, new] = configured("");
    let tags = |chain, bytes: &[u8]| {
        let transaction = extrinsic(chain, VALIDATOR, SPEC_VERSION, bytes);
        hooks::tags(&chain.state, &transaction)
    };

    let single = tags(&new, &set_weights(&[3], &[1]));
    assert_eq!(single.len(), 1);
    assert_eq!(tags(&new, &batch(&[1, 2]))[..1], single);
    assert_eq!(tags(&new, &batch(&[1, 2])).len(), 2);
    assert_eq!(tags(&old, &set_weights(&[3], &[1])), []);

    let axon = AxonInfo { version: 0, ip: 1, port: 80, ip_type: 4, protocol: 0 };
    assert_eq!(hooks::tags(&new.state, &signed(&new, VALIDATOR, Call::ServeAxon { netuid: 1, axon })), []);
}

#[test]
fn the_freeze_window_precedes_an_overdue_epoch() {
    let set = |since_epoch: u64, param, value| -> [Verdict; 2] {
        under_both(|state| {
            configure(state, "tempo=400 admin_freeze_window=10");
            let mut subnet = subnets::subnet(state, 1).expect("subnet 1");
            subnet.owner = Some(account("//Eve"));
            subnets::put_subnet(state, 1, &subnet);
            subnets::update(state, 1, |subnet| subnet.clock.blocks_since_last_step = since_epoch);
            call(state, 1, "//Eve", &Call::SetParam { netuid: Some(1), param, value }).map(drop)
        })
    };

    let frozen = [Ok(()), Err(CallError::AdminActionProhibitedDuringWeightsWindow)];
    assert_eq!(set(391, ParamId::rho, 5), [Ok(()); 2]);
    assert_eq!(set(392, ParamId::rho, 5), frozen);
    assert_eq!(set(351, ParamId::tempo, 360), [Ok(()); 2]);
    assert_eq!(set(352, ParamId::tempo, 360), frozen);
}

#[test]
fn roots_freeze_window_binds_only_extrinsics() {
    // The window is longer than root's tempo, so it has begun.
    let results = configured("admin_freeze_window=200").map(|mut chain| {
        let native = Call::SetParam { netuid: Some(0), param: ParamId::immunity_period, value: 5 };
        assert_matches!(call(&mut Overlay::new(&chain.state), 1, OWNER, &native), Ok(_));

        // `Sudo.sudo` with `AdminUtils.sudo_set_immunity_period`.
        let transaction = extrinsic(&chain, OWNER, SPEC_VERSION, &([12u8, 0, 19, 13], 0u16, 5u16).encode());
        let (_, outcome) = chain.produce(vec![transaction]);
        outcome.events.into_iter().find(|event| matches!(event, Event::Sudid { .. }))
    });

    let errors = [None, Some(CallError::AdminActionProhibitedDuringWeightsWindow)];
    assert_eq!(results, errors.map(|error| Some(Event::Sudid { error })));
}

#[test]
fn voting_power_counts_a_stake_once_for_each_mechanism() {
    let multiples = under_both(|state| {
        configure(state, "max_allowed_uids=64 mechanism_count=2 voting_power_ema_alpha=1000000000000000000");
        call(state, 1, OWNER, &Call::EnableVotingPowerTracking { netuid: 1 }).expect("the owner");
        voting_power::update(state, 1, 2);

        let hotkey = account(VALIDATOR);
        let power = voting_power::of_subnet(state, 1).expect("it is tracked").of_hotkeys[&hotkey];
        power / children::stake_weight(state, 1, &hotkey)
    });
    assert_eq!(multiples, [1, 2]);
}

#[test]
fn null_consensus_keeps_bonds_and_its_trim_drops_weights_without_a_permit() {
    let kept = under_both(|state| {
        configure(state, "bonds_reset_enabled=1 immunity_period=0 min_allowed_uids=2 epoch_consensus=1");
        epochs::set_bonds(state, 1, 0, &vec![(3, 9)]);
        call(state, 1, "//m1", &Call::SetCommitment { netuid: 1, fields: vec![Field::ResetBonds] })
            .expect("a miner");
        let has_bonds = !epochs::bonds(state, 1, 0).is_empty();

        for uid in [0, 1] {
            epochs::set_weights(state, 1, uid, &vec![(3, 9)]);
        }
        call(state, 1, OWNER, &Call::TrimSubnet { netuid: 1, max_n: 6 }).expect("a trim");
        (has_bonds, [0, 1].map(|uid| !epochs::weights(state, 1, uid).is_empty()))
    });
    assert_eq!(kept, [(false, [true, true]), (true, [true, false])]);
}

/// Creates a subnet in block `now`, and returns its netuid.
fn create(state: &mut Overlay<'_>, now: u64) -> u16 {
    let events =
        call(state, now, "//Eve", &Call::RegisterNetwork { hotkey: account("//new") }).expect("a creation");
    let Some(&Event::NetworkAdded { netuid, .. }) = events.last() else { panic!("{events:?}") };
    netuid
}

fn dissolve(state: &mut Overlay<'_>, now: u64, netuid: u16) {
    call(state, now, OWNER, &Call::DissolveNetwork { netuid }).expect("a dissolution");
    assert_eq!(violations(state), []);
}

#[test]
fn a_reused_netuid_inherits_rate_limits_instead_of_settings() {
    let inherited = under_both(|state| {
        configure(state, "recycle_withheld=1 min_childkey_take=7 min_non_immune_uids=3");
        for clock in [ParamId::rho, ParamId::tempo] {
            params::set_owner_clock(state, 1, clock, 4);
        }
        dissolve(state, 5, 1);
        assert_eq!(create(state, 6), 1);

        let values = params::subnet(state, 1);
        let clocks = [ParamId::rho, ParamId::tempo].map(|clock| params::owner_clock(state, 1, clock));
        (values.recycle_withheld, values.min_childkey_take, values.min_non_immune_uids, clocks)
    });
    assert_eq!(inherited, [(true, 7, 3, [0, 0]), (false, 0, 10, [4, 0])]);
}

#[test]
fn a_netuid_stays_taken_in_the_block_of_its_dissolution() {
    let netuids = under_both(|state| {
        dissolve(state, 5, 1);
        create(state, 5)
    });
    assert_eq!(netuids, [1, 2]);
}

#[test]
fn the_protocol_takes_no_part_in_the_rounding_of_a_dissolution() {
    // The exact parts are 1.6, 1.6 and 0.8, so the stakers' remainders make one unit.
    assert_eq!(divide_part_of_pot(Tao::new(4), &[2, 2], 1), [Tao::new(2), Tao::new(1)]);
    // 0.8 and 3.2: the staker has the largest remainder, but it is less than a unit.
    assert_eq!(divide_part_of_pot(Tao::new(4), &[1], 4), [Tao::ZERO]);
}

#[test]
fn an_early_owner_gets_what_the_stakers_leave() {
    let balance = |state: &Overlay<'_>, who: &AccountId| accounts::balance(state, who).units();
    let refunds = under_both(|state| {
        let netuid = create(state, 5);
        let locked = subnets::subnet(state, netuid).expect("the subnet").locked.units();
        configure(state, "network_registration_start_block=9");

        // The pool grows by 7 TAO, as it does through emission.
        let grown = Tao::whole(7);
        accounts::transfer(state, &account(OWNER), &accounts::subnet_account(netuid), grown)
            .expect("Alice is rich");
        subnets::update(state, netuid, |subnet| subnet.pool.tao = subnet.pool.tao.saturating_add(grown));
        crate::ledger::issuance::stake(state, grown);

        let before = balance(state, &account("//Eve"));
        dissolve(state, 6, netuid);
        balance(state, &account("//Eve")) - before - locked
    });
    assert_eq!(refunds, [0, Tao::whole(7).units() - accounts::EXISTENTIAL_DEPOSIT.units()]);
}
