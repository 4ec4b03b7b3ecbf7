//! Registering, serving, commitments and weights.

use super::*;
use crate::{
    call::Field,
    ledger::{collateral, evm_keys, voting_power},
};
use taonet_subnets::fixed::U64F64;

fn set_weights(uids: Range<u16>, version_key: u64) -> Call {
    Call::SetWeights { netuid: 1, values: vec![1; uids.len()], uids: uids.collect(), version_key }
}

fn publish(chain: &mut Bare, fields: Vec<Field>) -> CallResult {
    chain.call("//m1", &Call::SetCommitment { netuid: 1, fields })
}

#[test]
fn the_price_of_a_slot() {
    // The account must keep the existential deposit, except under runtime 425.
    for (mut chain, kept) in
        [(network(""), 500), (network_under(Revision::FIRST, ""), 500), (network_of(425, ""), 0)]
    {
        chain.with_subnet(|subnet| subnet.burn = Tao::whole(1));

        chain.limit([UNIT + kept, UNIT + kept - 1], NotEnoughBalanceToStake, |chain, rao| {
            chain.with_balance("//Eve", rao).call("//Eve", &register_new())
        });
        chain.limit([UNIT, UNIT - 1], RegistrationPriceLimitExceeded, |chain, rao| {
            chain.call(
                "//Eve",
                &Call::RegisterLimit { netuid: 1, hotkey: account("//new"), limit: Tao::new(rao) },
            )
        });
    }
}

#[test]
fn a_seat_on_a_full_root() {
    let register = Call::RootRegister { hotkey: account("//new") };

    let mut chain = network_of(425, "max_allowed_uids=1@0");
    chain.change(|state| registration::append(state, ROOT, &account("//val-b"), 0));
    chain.limit([30_000 * UNIT + 1, 30_000 * UNIT], StakeTooLowForRoot, |chain, rao| {
        chain.with_stake(ROOT, "//new", "//Eve", rao).call("//Eve", &register)
    });

    let mut chain = network("max_allowed_uids=3@0 immunity_period=70@0");
    chain.with_stake(ROOT, "//new", "//Eve", 30_000 * UNIT);
    let price = chain.subnet(ROOT).burn.units();
    chain.limit([70, 69], NoNeuronIdAvailable, |chain, now| chain.at(now).call("//Eve", &register));
    chain.at(70).limit([price + 500, price + 499], InsufficientTaoBalance, |chain, rao| {
        chain.with_balance("//Eve", rao).call("//Eve", &register)
    });
}

#[test]
fn serving() {
    let mut chain = network("serving_rate_limit=50");
    chain.limit([0xffff_fffe, 0xffff_ffff], InvalidIpAddress, |chain, ip| {
        chain.call("//m1", &neuron::axon(4, ip, 80))
    });

    chain.ok("//m1", neuron::axon(4, 7, 80));
    chain.limit([51, 50], ServingRateLimitExceeded, |chain, now| {
        chain.at(now).call("//m1", &neuron::axon(4, 7, 81))
    });
}

#[test]
fn commitments() {
    let mut chain = network("");
    let raw = |chain: &mut Bare, bytes| publish(chain, vec![Field::BigRaw(vec![7; bytes])]);
    chain.limit([3, 4], TooManyFieldsInCommitmentInfo, |chain, count| {
        publish(chain, vec![Field::Empty; count])
    });
    chain.limit([512, 513], SpaceLimitExceeded, raw);
    chain.limit([1_024, 1_025], TimelockedFieldTooLong, |chain, bytes| {
        publish(chain, vec![Field::Timelocked { encrypted: vec![7; bytes], round: 9 }])
    });

    // A short commitment counts as 100 bytes.
    raw(chain.given("commitment_space=400"), 1).expect("there is space");
    chain.limit([300, 301], SpaceLimitExceeded, raw);
}

#[test]
fn weights() {
    // The first revision has its own copy of these checks.
    for revision in [Revision::FIRST, Revision::LATEST] {
        let chain = network_under(revision, "min_allowed_weights=3 weights_version_key=7 tao_weight=0");
        let set = |chain: &mut Bare, uids| chain.call("//val-c", &set_weights(uids, 7));

        chain.limit([8, 9], UidsLengthExceedUidsInSubNet, |chain, end| set(chain, 0..end));
        chain.limit([8, 9], UidVecContainInvalidOne, |chain, end| set(chain, 3..end));
        chain.limit([3, 2], WeightVecLengthIsLow, |chain, end| set(chain, 0..end));
        chain.limit([7, 6], IncorrectWeightVersionKey, |chain, key| {
            chain.call("//val-c", &set_weights(0..3, key))
        });
        chain.limit([4_000 * UNIT, 4_000 * UNIT + 1], NotEnoughStakeToSetWeights, |chain, least| {
            set(chain.given(&format!("stake_threshold={least}")), 0..3)
        });
    }
}

#[test]
fn timelocked_commits() {
    let commit = |chain: &mut Bare, bytes| chain.call("//val-a", &commit_timelocked(vec![7; bytes], 9));
    let null = network("commit_reveal_enabled=1 epoch_consensus=1");
    null.limit([32_768, 32_769], CommitPayloadTooLarge, commit);

    let chain = network("commit_reveal_enabled=1");
    chain.limit([5_000, 5_001], CommitPayloadTooLarge, commit);
    chain.limit([2_559, 2_560], TooManyUnrevealedCommits, |chain, waiting| {
        chain.change(|state| {
            let epoch = commits::now_epoch(state, 1, 1);
            commits::push_timelocked(state, 1, epoch, &stranger(0), 1, 9, &[7]);
            let all = vec![commits::timelocked(state, 1, epoch).remove(0); waiting];
            commits::keep_timelocked(state, 1, epoch, &all);
        });
        commit(chain, 40)
    });
}

#[test]
fn a_batch_has_at_most_one_item_per_subnet() {
    let chain = network("commit_reveal_enabled=1 commit_reveal_enabled=1@2");
    let errors = chain.each([0, 1, 2, 3, 4], |chain, count| {
        let netuids = [1, 2, 1, 2][..count].to_vec();
        chain
            .call("//val-a", &Call::BatchCommitWeights { netuids, commit_hashes: vec![Hash::ZERO; count] })
            .err()
    });
    // Root counts as a subnet, so three items fail only the next check, that no subnet is named twice.
    assert_eq!(errors, [Some(InvalidBatchLength), None, None, Some(InvalidValue), Some(InvalidBatchLength)]);
}

#[test]
fn evm_keys() {
    let mut chain = network("");
    let associate = evm_keys::association(1, &account("//m1"), [7; 32]).expect("a secret key");
    let Call::AssociateEvmKey { evm_key, .. } = associate else { panic!("{associate:?}") };

    chain.limit([31, 32], EvmKeyAssociationLimitExceeded, |chain, others| {
        chain.fill(0..others, |state, hotkey| {
            registration::append(state, 1, hotkey, 0);
            evm_keys::put(state, 1, hotkey, evm_key, 0);
        });
        chain.call("//m1", &associate)
    });

    chain.ok("//m1", associate.clone());
    chain.limit([7_201, 7_200], EvmKeyAssociateRateLimitExceeded, |chain, now| {
        chain.at(now).call("//m1", &associate)
    });
}

#[test]
fn a_coldkey_has_collateral_for_at_most_32_hotkeys() {
    let coldkey = account("//Two");
    let min_locked = Alpha::whole(1);
    let entry = collateral::Collateral { min_locked, ..collateral::Collateral::new(U64F64::ONE) };

    network("").limit([31, 32], ColdkeyCollateralPositionsFull, |chain, others| {
        chain.fill(0..others, |state, &hotkey| {
            collateral::put(state, Position { coldkey, hotkey, netuid: 1 }, &entry);
        });
        chain.call("//Two", &Call::SetMinCollateral { netuid: 1, hotkey: account("//m1"), min_locked })
    });
}

#[test]
fn voting_power_ends_below_the_threshold_and_with_the_grace_period() {
    let hotkey = account("//val-c");
    let stake = 4_000 * UNIT;
    let mut chain = network("tao_weight=0 voting_power_ema_alpha=1000000000000000000");
    let update = |chain: &mut Bare, (old, threshold): (u64, u64)| {
        chain.given(&format!("stake_threshold={threshold}")).change(|state| {
            voting_power::put(
                state,
                1,
                &voting_power::VotingPower { disable_at: None, of_hotkeys: [(hotkey, old)].into() },
            );
            voting_power::update(state, 1, 1);
            voting_power::of_subnet(state, 1)?.of_hotkeys.get(&hotkey).copied()
        })
    };

    let cases = [(stake + 1, stake), (stake + 1, stake + 1), (stake, stake + 1)];
    assert_eq!(chain.each(cases, update), [Some(stake), None, Some(stake)]);
    assert_eq!(chain.given("voting_power_ema_alpha=0").each([(1, 0), (0, 0)], update), [Some(1), None]);

    chain.ok("//Alice", Call::EnableVotingPowerTracking { netuid: 1 });
    chain.ok("//Alice", Call::DisableVotingPowerTracking { netuid: 1 });
    let events = chain
        .each([100_800, 100_801], |chain, now| chain.change(|state| voting_power::update(state, 1, now)));
    assert_eq!(events, [None, Some(Event::VotingPowerTrackingDisabled { netuid: 1 })]);
}

#[test]
fn collateral_raises_the_price_of_alpha_by_at_most_5_percent() {
    let chain = network("collateral_lock_share=30000");
    let (pool, pricing) = crate::calls::stake::market(&chain.state, 1);
    let most = pool.max_buy(1_312_500_000, pricing).expect("above the price").units();

    chain.limit([most, most + 1], SlippageTooHigh, |chain, rao| {
        chain.with_subnet(|subnet| subnet.burn = Tao::new(rao)).call("//Eve", &register_new())
    });
}

#[test]
fn the_weights_of_a_null_mechanism() {
    for revision in [Revision::FIRST, Revision::LATEST] {
        // Sixteen mechanisms share 2,500 weights.
        let mut chain = network_under(revision, "");
        owners::add_miners(&mut chain, 150);
        chain.given("epoch_consensus=1 mechanism_count=16");
        chain.limit([156, 157], TooManyWeightsForNullMechanism, |chain, end| {
            chain.call("//val-a", &set_weights(0..end, 0))
        });
    }
}

#[test]
fn the_price_of_a_slot_decays_from_block_2() {
    let has_decayed = network("").each([1, 2], |chain, now: u64| {
        chain.with_subnet(|subnet| subnet.burn = Tao::whole(1)).at(now - 1).next_block();
        chain.subnet(1).burn < Tao::whole(1)
    });
    assert_eq!(has_decayed, [false, true]);
}
