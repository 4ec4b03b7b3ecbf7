//! Proves that the minimal network's ledger (`examples/mini/ledger`) is a reference for this chain.
//!
//! Both start alike and get the same seeded calls. After every block, the same calls must have succeeded, and every
//! amount must be equal to the last unit. Only the minimal ledger's flat fee is added back.
//!
//! The chain runs its newest rules. [`genesis_like`] lists the parameters that turn off what the minimal ledger lacks.
//! This test is here because the tests of `examples/mini` must not build this crate.

use fuzzing::Random;
use taonet_chain::{
    AccountId, Body, Call, DevOptions, Genesis, Keypair, Transaction,
    genesis::{
        GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisStake, GenesisSubnet, ParamText, ParamTexts,
    },
    ledger::{accounts, epochs, issuance::issuance, stakes, subnets},
    memory::MemoryChain,
};
use taonet_mini_ledger::{
    self as mini, Account, Key, Ledger, Role,
    calls::REGISTRATION_PRICE,
    emission::{AVERAGING, ROOT_STAKE},
    epoch::TEMPO,
    transaction::FEE,
};
use taonet_subnets::{
    amount::{Alpha, MAX_SUPPLY, Tao},
    emission::gate::BAR_INTERVAL,
    halving::halvings,
    pool::Pool,
};

/// Enough for the emission gate to choose its bar a second time.
const BLOCKS: u64 = BAR_INTERVAL + 4 * TEMPO;

/// A first state with these subnets, in which TAO halves after 200 blocks.
fn first_state(subnets: Vec<mini::Subnet>) -> mini::State {
    let issuance = Tao::new(MAX_SUPPLY / 2).saturating_sub(Tao::whole(200));
    let mut state = mini::State { issuance, subnets: (1..).zip(subnets).collect(), ..mini::genesis::state() };

    // One account that never sends a call holds the TAO that is nowhere else.
    let in_pools = state.subnets.values().map(|subnet| subnet.pool.tao);
    let placed = state.balances.values().copied().chain(in_pools).fold(ROOT_STAKE, Tao::saturating_add);
    state.balances.insert(Account::named("whale"), issuance.saturating_sub(placed));
    state
}

fn params(pairs: &[(&str, &dyn ToString)]) -> ParamTexts {
    pairs.iter().map(|(name, value)| (name.to_string(), ParamText(value.to_string()))).collect()
}

/// The chain's genesis for the minimal ledger's first state.
fn genesis_like(state: &mini::State) -> Genesis {
    let mut genesis = Genesis::dev(DevOptions::default());

    genesis.limits.fee_per_cost = Tao::ZERO;
    genesis.params =
        params(&[("subnet_moving_alpha", &AVERAGING.alpha.to_bits()), ("max_epochs_per_block", &255)]);
    genesis.new_subnet = params(&[
        ("tempo", &TEMPO),
        ("fee_rate", &0),
        ("ema_price_halving", &AVERAGING.halving_blocks),
        ("weights_set_rate_limit", &0),
        ("commit_reveal_enabled", &0),
        ("initial_burn", &REGISTRATION_PRICE.units()),
        ("min_burn", &REGISTRATION_PRICE.units()),
        ("max_burn", &REGISTRATION_PRICE.units()),
    ]);

    // This hotkey validates nowhere, so root's dividends are recycled.
    let root = AccountId(Account::named("root").0);
    genesis.root.stakes = vec![GenesisRootStake { hotkey: root, coldkey: root, tao: ROOT_STAKE }];

    genesis.accounts.clear();
    for (account, &balance) in &state.balances {
        genesis.accounts.push(GenesisAccount { account: AccountId(account.0), balance });
    }

    let template = genesis.subnets.remove(0);
    genesis.subnets =
        state.subnets.iter().map(|(&netuid, subnet)| subnet_like(netuid, subnet, &template)).collect();
    genesis
}

fn subnet_like(netuid: u16, subnet: &mini::Subnet, template: &GenesisSubnet) -> GenesisSubnet {
    let mut neurons = Vec::new();
    let mut stakes = Vec::new();
    for neuron in &subnet.neurons {
        let key = AccountId(neuron.account.0);
        neurons.push(GenesisNeuron { hotkey: key, coldkey: key, permit: neuron.has_permit, history: None });
        if !neuron.stake.is_zero() {
            stakes.push(GenesisStake { hotkey: key, coldkey: key, alpha: neuron.stake });
        }
    }

    let owner = neurons[usize::from(mini::state::OWNER_UID)].hotkey;
    let Pool { tao, alpha, .. } = subnet.pool;
    GenesisSubnet { netuid, owner, owner_hotkey: owner, tao, alpha, neurons, stakes, ..template.clone() }
}

/// A random call of `signer`, in both forms. Many fail.
///
/// None is a call that only the chain refuses, such as a tiny stake, or that only the chain allows: staking without a
/// UID, or removing more stake than one has.
fn random_call(random: &mut Random, state: &mini::State, signer: Account) -> (mini::Call, Call) {
    let hotkey = AccountId(signer.0);
    let netuid = random.between(1, state.subnets.len() as u64) as u16;
    let subnet = &state.subnets[&netuid];
    let stake = subnet.uid(signer).map(|uid| subnet.neurons[uid].stake);
    let amount = Tao::new(random.between(10_000_000, Tao::whole(100).units()));

    match random.below(8) {
        0 => {
            let to = Account::named(random.pick(&mini::genesis::names()).expect("a name"));
            let amount = if random.chance(20) { Tao::whole(1_000_000) } else { amount };
            (mini::Call::Transfer { to, amount }, Call::Transfer { to: AccountId(to.0), amount })
        }
        1 => (mini::Call::Register { netuid, port: 0 }, Call::BurnedRegister { netuid, hotkey }),
        2 if stake.is_some() => {
            (mini::Call::AddStake { netuid, amount }, Call::AddStake { hotkey, netuid, amount })
        }
        3 if let Some(stake) = stake.filter(|stake| *stake > Alpha::whole(10)) => {
            let amount = Alpha::new(stake.units() / random.between(2, 20));
            (mini::Call::RemoveStake { netuid, amount }, Call::RemoveStake { hotkey, netuid, amount })
        }
        _ => {
            let values = Vec::from_iter(subnet.neurons.iter().map(|_| random.below(1_000) as u16));
            let uids = (0..values.len() as u16).collect();
            let small = mini::Call::SetWeights { netuid, weights: values.clone() };
            (small, Call::SetWeights { netuid, uids, values, version_key: 0 })
        }
    }
}

fn sign(chain: &MemoryChain, key: &Key, height: u64, call: Call) -> Transaction {
    let signer = AccountId(key.account().0);
    let body = Body {
        signer,
        nonce: accounts::nonce(&chain.state, &signer),
        genesis: chain.genesis(),
        valid_from: height - 1,
        valid_until: height + 1,
        tip: Tao::ZERO,
        call,
    };
    Transaction::sign(&Keypair::from_seed(key.0.to_bytes()), body)
}

fn assert_equal(small: &mini::State, chain: &MemoryChain, when: &str) {
    let full = &chain.state;
    assert_eq!(small.issuance, issuance(full).total, "issuance, {when}");

    for (&account, balance) in small.balances.iter().filter(|(account, _)| **account != AUTHOR) {
        let with_fees = balance.saturating_add(FEE.saturating_mul(small.nonce(account)));
        assert_eq!(with_fees, accounts::balance(full, &AccountId(account.0)), "{account}'s balance, {when}");
    }

    for (&netuid, ours) in &small.subnets {
        let theirs = subnets::state_of(full, netuid).expect("the subnet");
        assert_eq!(ours.pool, theirs.pool, "pool {netuid}, {when}");
        assert_eq!(ours.moving_price, theirs.moving_price, "moving price {netuid}, {when}");
        assert_eq!(ours.alpha_out, theirs.alpha_out, "alpha outside pool {netuid}, {when}");
        assert_eq!(ours.pending, theirs.pending, "pending alpha of subnet {netuid}, {when}");

        let vectors = epochs::vectors(full, netuid);
        assert_eq!(ours.neurons.len(), vectors.incentive.len(), "neurons of subnet {netuid}, {when}");

        for (uid, neuron) in ours.neurons.iter().enumerate() {
            let stake = stakes::hotkey_total(full, netuid, &AccountId(neuron.account.0));
            let bonds = epochs::bonds(full, netuid, uid as u16);
            assert_eq!(
                (neuron.stake, neuron.incentive, neuron.dividends, &neuron.ballot.bonds),
                (stake, vectors.incentive[uid], vectors.dividends[uid], &bonds),
                "stake, incentive, dividends and bonds of UID {uid} in subnet {netuid}, {when}"
            );
        }
    }
}

/// Gets the minimal ledger's fees.
const AUTHOR: Account = Account([0; 32]);

/// What a run has seen, to show that the equal amounts were not all zero.
#[derive(Debug, Default)]
struct Coverage {
    succeeded_calls: usize,
    failed_calls: usize,
    epochs_that_paid_miners: u64,
    blocks_in_which_root_earned: u64,
}

/// Runs both ledgers from `first`. Returns the last state, and what happened on the way.
fn compare(seed: u64, first: mini::State) -> (mini::State, Coverage) {
    let mut random = Random::new(seed);
    let keys = Vec::from_iter(mini::genesis::names().into_iter().map(Key::named));
    let mut chain = MemoryChain::new(&genesis_like(&first)).expect("a valid genesis");
    let mut ledger = Ledger::new(first);
    let mut seen = Coverage::default();
    assert_eq!(halvings(ledger.state.issuance.units()), 0);

    for height in 1..=BLOCKS {
        let when = format!("after block {height} of seed {seed}");

        let mut small = Vec::new();
        let mut full = Vec::new();
        for key in &keys {
            if random.chance(12) {
                let (small_call, full_call) = random_call(&mut random, &ledger.state, key.account());
                small.push(ledger.sign(key, small_call));
                full.push(sign(&chain, key, height, full_call));
            }
        }

        let executed = ledger.build(AUTHOR, &small);
        let (_, outcome) = chain.produce(full.clone());
        assert_eq!(executed.block.transactions, small, "{when}");

        // The chain leaves a free call out of the block if it fails, so that call has no receipt.
        for ((transaction, result), counterpart) in small.iter().zip(&executed.results).zip(&full) {
            let receipt = outcome.receipts.iter().find(|receipt| receipt.transaction == counterpart.id());
            let has_succeeded = receipt.is_some_and(|receipt| receipt.result.is_ok());
            assert_eq!(
                result.is_ok(),
                has_succeeded,
                "{:?}: {result:?}, {receipt:?}, {when}",
                transaction.call
            );

            seen.succeeded_calls += usize::from(has_succeeded);
            seen.failed_calls += usize::from(!has_succeeded);
        }

        ledger = executed.ledger;
        assert_equal(&ledger.state, &chain, &when);

        let has_paid_miners = executed.payouts.iter().any(|payout| payout.role == Role::Miner);
        seen.epochs_that_paid_miners += u64::from(has_paid_miners);
        seen.blocks_in_which_root_earned += u64::from(!ledger.state.subnets[&1].pending.root.is_zero());
    }

    assert!(seen.succeeded_calls > 200 && seen.failed_calls > 40, "{seen:?}");
    assert!(seen.epochs_that_paid_miners > 30, "{seen:?}");
    assert_eq!(issuance(&chain.state).block_emission, Tao::new(500_000_000), "TAO has not halved");
    (ledger.state, seen)
}

#[test]
fn the_minimal_ledger_equals_the_chain_with_its_own_subnets() {
    for seed in 0..2 {
        let subnets = mini::genesis::state().subnets.into_values().collect();
        let (_, seen) = compare(seed, first_state(subnets));
        assert!(seen.blocks_in_which_root_earned < BLOCKS / 2, "{seen:?}");
    }
}

#[test]
fn the_minimal_ledger_equals_the_chain_while_root_earns() {
    for seed in 2..4 {
        let mut subnets = [1_000, 2_500, 9_000].map(|tao| mini::genesis::subnet(Tao::whole(tao)));

        // With equal stakes, validators tie for the last units of the first dividends.
        for validator in subnets.iter_mut().flat_map(|subnet| &mut subnet.neurons[1..]) {
            validator.stake = Alpha::whole(1_000);
        }

        let (_, seen) = compare(seed, first_state(subnets.into()));
        assert!(seen.blocks_in_which_root_earned > BLOCKS / 2, "{seen:?}");
    }
}

#[test]
fn the_minimal_ledger_equals_the_chain_when_alpha_halves() {
    let mut old = mini::genesis::subnet(Tao::whole(2_000_000));
    old.pool.alpha =
        Alpha::new(MAX_SUPPLY / 2).saturating_sub(old.alpha_out).saturating_sub(Alpha::whole(100));
    old.moving_price = old.pool.price().convert();

    let (last, _) = compare(4, first_state(vec![old]));
    assert_eq!(halvings(last.subnets[&1].alpha_issuance().units()), 1);
}
