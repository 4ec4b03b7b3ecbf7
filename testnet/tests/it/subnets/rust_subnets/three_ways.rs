//! A subnet with stateful miners, float answers and commit-reveal pays the same on a `Sim`, on real nodes, and as
//! separate programs.

use super::{network, nodes};
use crate::support::home::{Home, number, run, until};
use std::{env, fs, path::Path, process::ExitCode, sync::Mutex};
use taonet_neuron::{Hotkey, Miner, Neuron, Request, Result, Round, Subnet, Validator, Weights};
use taonet_testkit::{Backend, Testnet};

/// The names and methods of the miners, by UID.
const MINERS: [(&str, &str); 4] = [("ann", "whole"), ("ben", "whole"), ("cleo", "whole"), ("dan", "half")];
/// How many numbers a miner must store.
const PIECE_LENGTH: usize = 64;
const TEMPO: u64 = 10;
/// The file that tells the validator's program from which block on it is strict.
const STRICT_FILE: &str = "strict-from";

/// The incentive of each miner in the two epochs after the validator has become strict.
type Incentives = Vec<Vec<u64>>;

struct Store {
    hotkey: Hotkey,
    piece: Mutex<Vec<f64>>,
}

/// Stores as much of a piece as fits, and answers with its hotkey and the piece before.
fn miner(capacity: usize) -> Miner {
    Miner::with_state(
        async |hotkey| Ok(Store { hotkey, piece: Mutex::default() }),
        async move |mut request: Request<Vec<f64>>, store: &Store| {
            request.question.truncate(capacity);
            let mut piece = store.piece.lock().expect("no panic");
            Ok((store.hotkey, std::mem::replace(&mut *piece, request.question)))
        },
    )
}

/// Gives each miner its own piece, and counts the numbers that come back unchanged. From the block `strict_from`
/// on, an incomplete piece earns nothing.
async fn validate(round: Round, last_round: &mut u64, strict_from: u64) -> Result<Option<Weights>> {
    let piece = |miner: &Neuron| {
        let first = (round.seed() >> 40) + 1_000 * u64::from(miner.uid);
        Vec::from_iter((first..).take(PIECE_LENGTH).map(|number| (number as f64).sqrt()))
    };
    round.ask_all::<_, (Hotkey, Vec<f64>)>(piece).await;

    let mut weights = Weights::new();
    for (miner, answer) in round.ask_all(|_| Vec::<f64>::new()).await {
        let (hotkey, stored): (Hotkey, Vec<f64>) = answer?;
        let is_enough = round.block() < strict_from || stored.len() == PIECE_LENGTH;
        if is_enough && hotkey == miner.hotkey && piece(miner).starts_with(&stored) {
            weights.insert(hotkey, stored.len() as f64);
        }
    }

    *last_round = round.block();
    Ok(Some(weights))
}

fn subnet(strict_from: fn() -> u64) -> Subnet {
    let validator = Validator::new(async move |round: Round, last_round: &mut u64| {
        validate(round, last_round, strict_from()).await
    });

    Subnet::new("storage", validator)
        .miner("whole", miner(PIECE_LENGTH))
        .miner("half", miner(PIECE_LENGTH / 2))
}

fn in_a_test(backend: Backend) -> Result<Incentives> {
    let mut network = network("storage").authorities(1).param("commit_reveal_enabled", true);
    for (name, method) in MINERS {
        network = network.miner(name, method);
    }
    let mut net = Testnet::start(backend, subnet(|| 2 * TEMPO), network)?;

    let mut incentives = Incentives::new();
    for epoch in [3 * TEMPO, 4 * TEMPO] {
        net.run_blocks(epoch - net.view().height())?;
        let neurons = net.metagraph()?;
        incentives.push(MINERS.map(|(name, _)| u64::from(neurons[name].info.incentive)).to_vec());
    }
    Ok(incentives)
}

fn as_programs() -> Result<Incentives> {
    let home = Home::new();
    let file = home.0.path().join("storage.toml");
    fs::write(&file, network_file(&env::current_exe()?))?;
    home.up(&["--blocks", "manual", "--setup", &file.display().to_string()]);

    // The programs take a varying number of blocks to start.
    let last_block = || home.height();
    let strict_from = last_block().next_multiple_of(TEMPO) + TEMPO;
    fs::write(home.0.path().join(STRICT_FILE), strict_from.to_string())?;

    let mine_to = |height: u64| {
        let blocks = height - last_block();
        run(&home, &format!("dev mine {blocks} --with-neurons"));
    };

    // Blocks wait for a program's weights, but not for its rounds, which come every other block. So wait for two
    // rounds on each side of the change: when the second has ended, the validator has the weights of the first.
    for height in [strict_from - 8, strict_from - 6, strict_from + 2, strict_from + 4] {
        mine_to(height);
        until("a round has ended", || last_round(&home.0.path().join("state")) >= Some(height - 1));
    }

    let mut incentives = Incentives::new();
    for epoch in [strict_from + TEMPO, strict_from + 2 * TEMPO] {
        mine_to(epoch);
        let metagraph = run(&home, "query metagraph 1");
        incentives
            .push((1..=MINERS.len()).map(|uid| number(&metagraph["neurons"][uid], "incentive")).collect());
    }
    Ok(incentives)
}

/// Each neuron runs this test again, and the variable makes it act as the neuron.
fn network_file(program: &Path) -> String {
    let command = |words: &str| {
        format!("command = \"NEURON_WORDS='neuron {words}' '{}' three_ways::\"", program.display())
    };
    let miners = MINERS.map(|(name, method)| {
        format!("{{ name = '{name}', {} }}", command(&format!("miner --method {method}")))
    });

    format!(
        "share = ['.']\nnetwork.authorities = 1\n\
         [[subnet]]\nname = 'storage'\ntempo = {TEMPO}\ntimeout_ms = 60000\nparams.commit_reveal_enabled = true\n\
         validators = [{{ name = 'judge', stake = 5000, {} }}]\nminers = [{}]",
        command("validator"),
        miners.join(", ")
    )
}

/// The validator's saved state, which is the only file in this folder that holds a number.
fn last_round(folder: &Path) -> Option<u64> {
    fs::read_dir(folder).ok()?.find_map(|entry| fs::read_to_string(entry.ok()?.path()).ok()?.parse().ok())
}

#[test]
fn a_sim_real_nodes_and_programs_pay_the_same() -> Result<()> {
    if let Ok(words) = env::var("NEURON_WORDS") {
        let subnet =
            subnet(|| fs::read_to_string(STRICT_FILE).unwrap_or_default().parse().unwrap_or(u64::MAX));
        assert_eq!(subnet.run(words.split(' ').map(str::to_owned)), ExitCode::SUCCESS);
        return Ok(());
    }

    // Commit-reveal keeps the lenient weights for one more epoch: sevenths of 65,535, and only then thirds.
    let expected = [[18_724, 18_724, 18_724, 9_362], [21_844, 21_844, 21_844, 0]];
    assert_eq!(in_a_test(Backend::Sim)?, expected, "on a Sim");
    assert_eq!(in_a_test(nodes())?, expected, "on real nodes");
    assert_eq!(as_programs()?, expected, "as programs");
    Ok(())
}
