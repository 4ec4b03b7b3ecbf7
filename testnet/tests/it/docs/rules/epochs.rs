//! Worked examples of the rules of epochs: weights, the schedule, consensus and pay.

use taonet_chain::params::NetworkParams;
use taonet_subnets::{
    amount::{Alpha, Tao},
    emission::{
        dividends::{Earned, HotkeyStake, old::split_by_stake},
        split::{Split, SplitError, WHOLE, part_of_whole, root_baseline},
        tao_weight,
    },
    fixed::U96F32,
    yuma::{
        Ballot, Neuron, Params, Row, Subnet, epoch,
        schedule::{Counters, EpochDecision},
    },
};

/// What the copier gets of all dividends, in thousandths, if its weights are so many epochs old.
fn copier_gets(age: usize, yuma3: bool) -> u64 {
    let validator =
        |alpha_stake| Neuron { alpha_stake, validator_permit: true, registered_at: 1, ..Neuron::default() };
    let miner = || Neuron { registered_at: 1, ..Neuron::default() };
    let neurons = vec![
        validator(400_000_000_000),
        validator(400_000_000_000),
        validator(200_000_000_000),
        miner(),
        miner(),
        miner(),
        miner(),
    ];
    let params = Params { commit_reveal: false, yuma3, ..Params::default() };
    let mut subnet = Subnet { params, neurons, ..Subnet::default() };
    let mut ballots = vec![Ballot::default(); 7];
    // Four times the weight for the miner that is best in this epoch.
    let truth = |epoch: usize| -> Row {
        (0..4)
            .map(|miner| (3 + miner as u16, if epoch / 10 % 4 == miner { 40_000 } else { 10_000 }))
            .collect()
    };
    let (mut copier, mut all) = (0, 0);
    for number in 4..104 {
        let block = 360 * (number as u64 + 1);
        for (uid, ballot) in ballots.iter_mut().take(3).enumerate() {
            ballot.last_update = block - 1;
            ballot.weights = truth(if uid < 2 { number } else { number - age });
        }
        let output = epoch(&subnet, &mut ballots, block, 1_000_000_000);
        subnet.last_step_block = block;
        copier += output.validator_emission[2];
        all += output.validator_emission.iter().sum::<u64>();
    }
    copier * 1_000 / all
}

#[test]
fn a_copier_earns_less_the_older_its_weights_are() {
    // Open weights can be copied in the block before the epoch. Copying then pays as well as working: a fifth, less
    // rounding, for a fifth of the stake.
    assert_eq!([false, true].map(|yuma3| copier_gets(0, yuma3)), [199, 199]);
    // Hidden ones are at least an epoch old. With each epoch of delay the copier earns less.
    assert_eq!([1, 2, 3].map(|age| copier_gets(age, false)), [194, 189, 184]);
    assert_eq!([1, 2, 3].map(|age| copier_gets(age, true)), [189, 180, 171]);
}

/// How often each of `n` subnets runs in ten tempos, once everything has settled.
fn runs(n: u16, tempo: u16, limit: u8) -> Vec<u64> {
    let mut clocks: Vec<Counters> = (1..=n).map(|netuid| Counters::new(netuid, tempo, 0)).collect();
    let mut runs = vec![0; clocks.len()];
    let settled = 20 * u64::from(tempo);
    for block in 1..=settled + 10 * u64::from(tempo) {
        let mut epochs_run = 0;
        for (clock, runs) in clocks.iter_mut().zip(&mut runs) {
            let turn = clock.enter_block(block, &mut epochs_run, limit, true);
            *runs += u64::from(block > settled && turn == EpochDecision::Run);
        }
    }
    runs
}

#[test]
fn too_few_epochs_per_block_starve_the_last_subnets() {
    // Eight subnets, a tempo of three: two epochs in a block serve six of them, three serve all.
    assert_eq!(runs(8, 3, 2), [10, 10, 10, 10, 10, 10, 0, 0]);
    assert_eq!(runs(8, 3, 3), [10; 8]);

    // The same at full size.
    let served = |limit| runs(1_028, 360, limit).iter().filter(|runs| **runs > 0).count();
    assert_eq!(served(2), 720);
    assert_eq!(served(3), 1_028);
}

/// What the cabal's validator and miner get of a million, if that validator has `cabal` thousandths of the stake.
fn cabal_gets(cabal: u64, kappa: u16) -> u64 {
    let validator =
        |alpha_stake| Neuron { alpha_stake, validator_permit: true, registered_at: 1, ..Neuron::default() };
    let miner = Neuron { registered_at: 1, ..Neuron::default() };
    let neurons = vec![validator(1_000 - cabal), validator(cabal), miner.clone(), miner];
    let params = Params { kappa, yuma3: true, commit_reveal: false, ..Params::default() };
    let subnet = Subnet { params, neurons, ..Subnet::default() };
    let vote = |miner| Ballot { last_update: 100, weights: vec![(miner, 1)], ..Ballot::default() };
    let output = epoch(&subnet, &mut [vote(2), vote(3)], 360, 1_000_000);
    output.validator_emission[1] + output.server_emission[3]
}

#[test]
fn a_cabal_gets_nothing_below_kappa_and_all_above_it() {
    assert_eq!([300, 400, 490].map(|cabal| cabal_gets(cabal, 0)), [227_585, 353_845, 485_002]);
    assert_eq!([300, 400, 490].map(|cabal| cabal_gets(cabal, 32_767)), [0, 0, 0]);
    // With more than half, the cabal is the consensus. No rule based on stake can prevent that.
    assert_eq!(cabal_gets(510, 32_767), 1_000_000);
}

#[test]
fn dividends_are_split_by_the_kind_of_stake() {
    let weight = tao_weight(NetworkParams::DEFAULT.tao_weight);
    let stake = |alpha, root| HotkeyStake { alpha: Alpha::whole(alpha), root: Tao::whole(root) };
    let local = Earned { dividend: 60, stake: stake(1_000, 0) };
    let mixed = Earned { dividend: 40, stake: stake(500, 10_000) };
    let paid = split_by_stake(Alpha::whole(120), Alpha::whole(25), weight, &[local, mixed]);
    let units: Vec<(u64, u64)> = paid.iter().map(|part| (part.alpha.to_u64(), part.root.to_u64())).collect();
    assert_eq!(units, [(90_590_464_258, 0), (29_409_535_713, 25_000_000_000)]);
}

#[test]
fn root_is_paid_from_the_validators_part_of_a_split() {
    let [burn, owner, validator] = [10, 30, 25].map(|percent| part_of_whole(percent, 100));
    let split = Split::from_parts([burn, 0, owner, validator, WHOLE - burn - owner - validator]);

    // With a root proportion of a half, root gets 20.5 % of all, and validators keep 4.5 %.
    let root = root_baseline(U96F32::from_ratio(1, 2));
    assert_eq!(split.check(root), Ok(()));
    let divided = split.divide(Alpha::whole(1), root, true);
    let parts = divided.accrual;
    let per_mille = [divided.burned, parts.owner, parts.server, parts.root, parts.validator]
        .map(|alpha| (alpha.units() + 500_000) / 1_000_000);
    assert_eq!(per_mille, [100, 300, 350, 205, 45]);

    // With a root proportion of two thirds, nothing would be left for validators.
    assert_eq!(split.check(root_baseline(U96F32::from_ratio(2, 3))), Err(SplitError::TooLittleForValidators));
}
