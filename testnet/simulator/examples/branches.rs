//! Measures how much of the miners' emissions a cabal takes, for several values of kappa. A cabal is a group of neurons
//! that favor each other.
//!
//! ```sh
//! cargo run --example branches
//! ```
//!
//! Three honest validators score miners on a travelling salesman task. The cabal consists of a fourth validator,
//! `boss`, and its miner, `crony`. `boss` gives weight to no other miner. The example takes a checkpoint after the
//! first epoch. It then restarts from that checkpoint for each combination of kappa and cabal stake.

use taonet_chain::Call;
use taonet_simulator::harness::{HarnessError, Sim, SubnetSpec};
use taonet_subnets::amount::Tao;

/// Kappa is the share of stake that must support a weight. Each value is given in 65,535ths and as a decimal.
const KAPPAS: [(u16, &str); 3] = [(26_214, "0.4"), (32_767, "0.5"), (39_321, "0.6")];

/// The TAO that the cabal's validator `boss` spends on alpha.
const BUYS: [u64; 4] = [0, 2_500, 5_000, 10_000];

fn main() -> Result<(), HarnessError> {
    let mut net = Sim::builder()
        .seed(7)
        .account("boss", 50_000)
        .subnet(SubnetSpec::named("tour").tempo(20).pool(20_000, 20_000))
        .validator("val-a", 3_000, "honest")
        .validator("val-b", 2_000, "honest")
        .validator("val-c", 1_000, "honest")
        .validator("boss", 2_000, "cabal:boss,crony")
        .miner("good", "or-opt")
        .miner("fair", "two-opt")
        .miner("crony", "sweep")
        .build()?;

    net.run_epochs(1)?;
    let base = net.checkpoint("after the first epoch");

    println!(
        "| the cabal spends | its share of all stake | {} |",
        KAPPAS.map(|(_, text)| format!("kappa {text}")).join(" | ")
    );
    println!("|---:|---:|{}", "---:|".repeat(KAPPAS.len()));

    for buys in BUYS {
        let mut row = String::new();
        let mut share = 0.0;
        for (kappa, _) in KAPPAS {
            net.revert(&base)?;
            net.set_param("tour", "kappa", kappa)?;
            if buys > 0 {
                let hotkey = net.account("boss.hot")?;
                let netuid = net.netuid("tour")?;
                net.submit("boss", Call::AddStake { hotkey, netuid, amount: Tao::whole(buys) })?;
            }

            net.run_epochs(4)?;
            net.check_invariants()?;

            let neurons = net.metagraph("tour")?;
            share = neurons["boss"].stake / neurons.iter().map(|neuron| neuron.stake).sum::<f64>();
            row += &format!(" {:.1} % |", neurons["crony"].incentive * 100.0);
        }
        println!("| {buys} TAO | {:.0} % |{row}", share * 100.0);
    }

    Ok(())
}
