//! Runs a seeded sequence of operations on both backends, and compares all that a test can see after each.
//!
//! These differences stay, and the default seeds avoid them:
//! - Nodes have made a block or more when the test begins. With several nodes, a call may take several blocks.
//! - `Round::seed`, the ids of transactions, the ciphertext of a commit and the miners' ports differ.
//! - If a hotkey signs calls of both the test and its neuron for one block, only a `Sim` puts the test's first.
//! - If weights become invalid while they wait for a block, nodes may tell the validator later.
//! - Only nodes have faults and commands. Their blocks do not wait for commands or for the neurons of other subnets.

use super::nodes;
use std::{env, fmt::Debug, mem::discriminant};
use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator};
use taonet_simulator::{scenario::read::read, sim::Random};
use taonet_testkit::{Alpha, Backend, Builder, Call, HarnessError, Tao, Testnet, harness::Done};

const SUBNET: &str = "bids";

/// Both chains are brought to this height. The validators are offline until then.
const START: u64 = 4;

/// Most of these names also stand for a built-in neuron, a development account or a node.
const VALIDATORS: [&str; 2] = ["m1", "strict_2"];
const MINERS: [&str; 3] = ["val-a", "BOB", "late"];
const NEWCOMERS: [&str; 6] = ["m3", "n0", "owner", "alice", "elsewhere", "Zoe"];

const POLICIES: [&str; 4] = ["low", "high", "high+skips:3", "nothing"];

const PARAMS: [(&str, &str); 9] = [
    ("commit_reveal_enabled", "true"),
    ("commit_reveal_enabled", "false"),
    ("min_allowed_weights", "4"),
    ("weights_version", "1020"),
    ("mechanism_count", "2"),
    ("max_validators", "1"),
    ("registration_allowed", "false"),
    ("tempo", "9"),
    ("kappa", "much"),
];

/// A `Sim` refuses these methods.
const ONLY_ON_NODES: [&str; 2] = ["partition", "heal"];

/// Draws its arguments, calls a method, and describes the result.
type Operation = fn(&mut Testnet, &mut Random) -> String;

const OPERATIONS: [Operation; 13] = [
    |net, random| ended(net.run_blocks(random.between(1, 5))),
    |net, random| ended(net.run_epochs(random.between(1, 2))),
    |net, random| ended(net.add_miner(pick(random, &NEWCOMERS), pick(random, &POLICIES))),
    |net, random| ended(net.replace_miner(pick(random, &MINERS), pick(random, &NEWCOMERS), "high")),
    |net, random| ended(net.kill(described_neuron(random))),
    |net, random| ended(net.restart(described_neuron(random))),
    |net, random| ended(net.set_validator(described_neuron(random), pays_above(random.below(9)))),
    |net, random| outcome(net.set_network_param("stake_threshold", pick(random, &[0.5, 10.0]))),
    |net, random| {
        let (name, value) = pick(random, &PARAMS);
        outcome(net.set_param(SUBNET, name, value))
    },
    // The newcomer's address still waits for a block.
    |net, random| {
        let name = pick(random, &NEWCOMERS);
        ended(net.add_miner(name, "low")) + &outcome(set_weights(net, name))
    },
    |net, random| outcome(set_weights(net, pick(random, &MINERS))),
    |net, random| outcome(move_funds(net, random)),
    |net, random| outcome(move_funds(net, random)),
];

fn pick<T: Copy>(random: &mut Random, items: &[T]) -> T {
    *random.pick(items).expect("an item")
}

fn described_neuron(random: &mut Random) -> &'static str {
    pick(random, &[&VALIDATORS[..], &MINERS].concat())
}

fn set_weights(net: &mut Testnet, who: &str) -> Result<Done, HarnessError> {
    let netuid = net.view().netuid(SUBNET)?;
    net.submit(who, Call::SetWeights { netuid, uids: vec![0, 1], values: vec![1, 2], version_key: 0 })
}

fn move_funds(net: &mut Testnet, random: &mut Random) -> Result<Done, HarnessError> {
    let netuid = net.view().netuid(SUBNET)?;
    let validator = pick(random, &VALIDATORS);
    let hotkey = net.view().account(&format!("{validator}.hot"))?;
    let amount = pick(random, &[0, 3, 700, 90_000]);

    let call = match random.below(3) {
        0 => Call::AddStake { hotkey, netuid, amount: Tao::whole(amount) },
        1 => Call::RemoveStake { hotkey, netuid, amount: Alpha::whole(amount) },
        _ => Call::Transfer { to: net.view().account("whale")?, amount: Tao::whole(amount) },
    };
    net.submit(pick(random, &[validator, validator, "val-a", "broke", "no name"]), call)
}

fn shown(value: impl Debug) -> String {
    format!("{value:?}\n")
}

/// The result of a call, without the receipt, which has its id.
fn outcome(result: Result<Done, HarnessError>) -> String {
    ended(result.map(|done| (done.height, done.events)))
}

fn ended(result: Result<impl Debug, HarnessError>) -> String {
    shown(result.map_err(|error| (discriminant(&error), error.to_string())))
}

/// A validator that pays each miner what it bids above `floor`.
fn pays_above(floor: u64) -> Validator {
    Validator::new(async move |round: Round, rounds: &mut u64| {
        *rounds += 1;
        tracing::info!("bids of round {rounds}, block {}, stake {}", round.block(), round.validator().stake);

        let bids = round.ask_all::<_, u64>(|_| ()).await;
        let weights = bids
            .into_iter()
            .map(|(miner, bid)| (miner.hotkey, bid.unwrap_or(0).saturating_sub(floor) as f64));
        Ok(Some(weights.collect()))
    })
}

fn subnet() -> Subnet {
    Subnet::new(SUBNET, pays_above(0))
        .miner("low", Miner::new(async |_: Request<()>| Ok(2)))
        .miner("high", Miner::new(async |_: Request<()>| Ok(7)))
}

fn network(seed: u64) -> Result<Builder> {
    let random = &mut Random::new(seed);
    let runtime = pick(random, &[425, 495, 608]);
    let netuid = random.between(3, 90);
    let tempo = random.between(7, 13);
    let owner = pick(random, &["owner", "m1", "firm"]);
    let policy = pick(random, &["honest", "late:1", "copier"]);
    let commit_reveal = seed % 2 == 1;
    let market = seed % 3 == 1;

    let file = format!(
        "schema = 1
        name = 'differential'
        time.until.blocks = 100
        runtime = {runtime}
        network.authorities = 1
        account = [
            {{ name = 'whale', trades = [{{ subnet = 'bids', policy = 'whale:50@9..25' }}] }},
            {{ name = 'broke', balance = 0, trades = [{{ subnet = 'bids', policy = 'whale:1@12..20' }}] }},
        ]

        [[subnet]]
        name = 'other'
        miners = [{{ name = 'elsewhere', coldkey = 'broke', command = false }}]

        [[subnet]]
        name = 'bids'
        netuid = {netuid}
        tempo = {tempo}
        owner = '{owner}'
        market = {market}
        timeout_ms = 60000
        params = {{ commit_reveal_enabled = {commit_reveal}, max_allowed_uids = 64 }}
        validators = [
            {{ name = 'm1', stake = 7000, root = 100, policy = 'honest+offline:0..{START}' }},
            {{ name = 'strict_2', stake = 3000, coldkey = 'firm', policy = '{policy}+offline:0..{START}' }},
        ]
        miners = [{{ name = 'val-a', coldkey = 'farm' }}, {{ name = 'BOB' }}, {{ name = 'late', joins = 11 }}]"
    );

    let mut setup = read(&file)?.scenario.setup;
    for miner in &mut setup.subnets[1].miners {
        miner.policy = pick(random, &POLICIES[..3]).parse()?;
    }
    Ok(setup.into())
}

/// All that a test can read.
fn observe(net: &Testnet) -> Result<String> {
    let view = net.view();
    view.check_invariants()?;
    let mut seen = shown(view.height()) + &shown(view.pool(SUBNET)) + &shown(view.balances());

    for mut neuron in net.metagraph()?.neurons {
        let name = neuron.name.clone();
        assert!([&VALIDATORS[..], &MINERS, &NEWCOMERS].concat().contains(&name.as_str()), "{name}");
        assert_eq!(neuron.info.coldkey, Some(view.account(&name)?), "the owner of {name}");

        seen += &shown((&name, neuron.info.axon.take().is_some()));
        seen += &shown((view.balance(&name), view.stake(&name, SUBNET, &name), neuron));
    }

    for validator in VALIDATORS {
        seen += &shown(net.log(validator)?.lines().rfind(|line| line.contains("bids of round")));
    }
    Ok(seen + &shown(net.check_rounds()) + &net.explain_epoch().unwrap_or_else(shown))
}

fn compare(seed: u64) -> Result<()> {
    let mut sim = Testnet::start(Backend::Sim, subnet(), network(seed)?)?;
    let mut real = Testnet::start(nodes(), subnet(), network(seed)?)?;
    for net in [&mut sim, &mut real] {
        VALIDATORS.into_iter().try_for_each(|name| net.may_lose_weights(name))?;
        net.run_blocks(START - net.view().height())?;
    }

    // Each operation runs twice.
    let mut random = Random::new(seed);
    let mut order = Vec::from_iter(0..OPERATIONS.len()).repeat(2);
    order.sort_by_cached_key(|_| random.bits());

    for (step, operation) in order.into_iter().enumerate() {
        let arguments = random.bits();
        let run = |net: &mut Testnet| -> Result<String> {
            Ok(OPERATIONS[operation](net, &mut Random::new(arguments)) + &observe(net)? + "\nend")
        };

        for (on_sim, on_nodes) in run(&mut sim)?.lines().zip(run(&mut real)?.lines()) {
            assert_eq!(on_sim, on_nodes, "seed {seed}, step {step}, operation {operation}; the Sim is left");
        }
    }
    Ok(())
}

/// The variable `SEED` chooses another sequence.
#[test]
fn both_backends_give_the_same_answers() -> Result<()> {
    compare(env::var("SEED").map_or(Ok(1), |seed| seed.parse())?)
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_both_backends_give_the_same_answers() -> Result<()> {
    (2..7).try_for_each(compare)
}

#[test]
fn every_method_is_compared() {
    let this_file = include_str!("differential.rs");

    for declaration in include_str!("../../../../testkit/src/testnet.rs").split("pub fn ").skip(1) {
        let method = declaration.split(['(', '<']).next().expect("a name");
        let is_called = ["net.", "Testnet::"].iter().any(|on| this_file.contains(&format!("{on}{method}(")));
        assert!(is_called || ONLY_ON_NODES.contains(&method), "add `{method}` to OPERATIONS or to `observe`");
    }
}
