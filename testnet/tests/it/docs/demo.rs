//! `taonet up --preset demo`.

use crate::support::home::{Home, nodes, number, run, said, text};
use serde_json::Value;
use taonet_neuron::Result;
use taonet_testkit::{Sim, SubnetSpec};

#[test]
fn the_better_model_earns_more() -> Result<()> {
    let subnet = Sim::builder().subnet(SubnetSpec::named("text").tempo(10));
    let mut net =
        subnet.validator("judge", 5_000, "honest").miner("ann", "sides").miner("ben", "left").build()?;
    net.run_epochs(3)?;

    let neurons = net.metagraph("text")?;
    assert!(neurons["ann"].incentive > neurons["ben"].incentive);
    Ok(())
}

/// Without `--bare`, `up` would wait for a second block.
#[test]
fn the_readme_starts_a_network_with_slow_blocks_and_elected_authorities() {
    let readme = include_str!("../../../../README.md");
    let (_, rest) = readme.split_once("make up ARGS='").expect("a command");
    let (flags, _) = rest.split_once('\'').expect("a closing quote");

    let home = Home::new();
    let started = run(&home, &format!("up -d --bare {flags}")).to_string();
    assert!(started.contains("\"slot_ms\":12000"), "{started}");
    assert_eq!(run(&home, "authorities list")["mode"], "stake");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_purchase_moves_each_subnets_emission_after_eight_hours() {
    let home = Home::new();
    run(&home, "up -d --preset demo --nodes 1 --bare --no-sync --blocks instant");
    run(&home, &format!("dev mine {}", 8 * 3_600 * 4));

    for (index, (subnet, validator)) in
        [("text", "val-a"), ("hear", "val-c"), ("see", "val-e")].iter().enumerate()
    {
        let emission =
            || run(&home, "explain emission")["subnets"][index]["offered"].as_f64().expect("an amount");
        let before = emission();
        run(&home, &format!("stake add -u {subnet} -H {validator} --amount 5000 -y"));
        run(&home, "dev mine 40");
        assert!(emission() > before * 1.05, "{subnet}: from {before} to {}", emission());
    }
}

#[test]
fn the_demo_has_the_defaults_accounts_but_no_validator_that_pays() {
    let start = |flags: &str| {
        let home = Home::new();
        let line = format!("up -d --name class --nodes 1 --subnets see {flags}");
        let started = run(&home, &line);
        assert_eq!(run(&home, &line)["resumed"], true);
        started
    };
    let demo = start("--preset demo");
    let default = start("--no-sync");

    assert_eq!([&demo["runtime"], &default["runtime"]], [608, 608]);
    assert_eq!(demo["network"]["preset"], "demo");
    assert_eq!(demo["network"]["accounts"], default["network"]["accounts"]);
    assert_eq!(demo["ethereum"]["accounts"], default["ethereum"]["accounts"]);
    assert!(default.to_string().contains("pays:8") && !demo.to_string().contains("pays:"));
}

#[test]
fn under_runtime_608_the_demo_pays_miners_on_four_nodes() {
    let home = Home::new();
    let started = run(&home, "up -d --preset demo --runtime 608 --no-sync --blocks manual");
    assert_eq!(started["runtime"], 608);

    // Weights count from the epoch after them, and rewards become stake.
    let height = number(&run(&home, "dev warp --epochs 2 --with-neurons"), "height");
    for subnet in ["text", "hear", "see"] {
        let metagraph = run(&home, &format!("query metagraph {subnet}"));
        let neurons = metagraph["neurons"].as_array().expect("neurons");
        let best = neurons.iter().max_by_key(|neuron| number(neuron, "incentive")).expect("a neuron");

        assert!(text(best, "name").starts_with(subnet), "{best}");
        assert!(number(best, "emission") > 0 && number(best, "alpha_stake") > 0, "{best}");
    }

    let block_of =
        |node: &Value| run(&home, &format!("query block {height} --wait --rpc {}", text(node, "rpc")));
    let hashes = Vec::from_iter(nodes(&started["network"]).iter().map(|node| block_of(node)["hash"].take()));
    assert_eq!(hashes, vec![hashes[0].clone(); 4]);
}

#[test]
fn other_presets_still_refuse_the_options_that_they_would_ignore() {
    for option in ["--bare", "--subnets=see", "--until-epoch=1"] {
        let refused = Home::new().taonet(&["up", "--preset", "mainnet", option]);
        assert!(refused.status.code() == Some(2) && said(&refused).contains("cannot be used"), "{refused:?}");
    }
}

#[test]
fn a_proposal_that_comes_too_early_is_told_the_next_step() {
    let home = Home::new();
    run(&home, "up -d --preset demo --nodes 1 --bare --no-sync --blocks instant");
    let propose =
        || said(&home.taonet(&["governance", "propose", "-y", "--", "set-param", "subnet_limit", "64"]));

    let before = propose();
    assert!(before.contains("hand-over holders"), "{before}");

    run(&home, "governance hand-over holders -y");
    let after = propose();
    assert!(after.contains("set-param maturity_rate 10`") && !after.contains("hand-over"), "{after}");
}

#[test]
fn only_the_owner_is_warned_that_a_miner_would_earn_nothing() {
    let home = Home::new();
    run(&home, "up -d --preset demo --nodes 1 --bare --no-sync --blocks instant");

    for (key, hotkey, is_warned) in [("//Alice", "//mine", true), ("//Dave", "//his", false)] {
        let output = home.taonet(&["subnets", "register", "-u", "see", "-k", key, "-H", hotkey, "-y"]);
        assert!(output.status.success());
        assert_eq!(said(&output).contains("owns subnet 3"), is_warned, "{output:?}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn an_epoch_without_weights_says_so() {
    const NETWORK: &str = "
[network]
authorities = 1
[[subnet]]
name = 'routes'
tempo = 30
validators = [{ name = 'late', stake = 9000, command = false }, { name = 'early', stake = 2000, command = false }]
miners = [{ name = 'quick', policy = 'sweep' }]
";
    let home = Home::new();
    let file = home.0.path().join("network.toml");
    std::fs::write(&file, NETWORK).expect("written");
    let words = ["up", "--no-sync", "--blocks", "instant", "--setup", &file.to_string_lossy()];
    let up = crate::sharing::joining::Background::start(&home, &words);
    up.after("See it live");

    let mut epochs = 0;
    let mut next_rewards = || {
        run(&home, "dev warp --epochs 1");
        epochs += 1;
        let rewards = || {
            let printed = up.said();
            let (_, epoch) = printed.split_once(&format!("epoch {epochs} of routes"))?;
            Some(epoch.split_once("miner rewards")?.1.split_once('\n')?.0.trim().to_owned())
        };
        crate::support::home::until("the epoch is shown", || rewards().is_some());
        rewards().expect("a line")
    };
    assert_eq!(next_rewards(), "no weights yet from late, early");

    // Consensus clips the weights of a minority to zero.
    run(&home, "weights set 1 -k early --uids quick --weights 1 -y");
    assert_eq!(next_rewards(), "no weights yet from late");

    run(&home, "weights set 1 -k late --uids quick --weights 1 -y");
    assert_eq!(next_rewards(), "quick 100.00 %");
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_check_of_an_installation_waits_for_validators_that_miss_several_epochs() {
    let home = Home::new();
    let line = "up --preset demo --until-epoch 1 --nodes 1 --subnets text --no-sync --blocks 2s";
    let mut up = crate::sharing::joining::Background::start(&home, &Vec::from_iter(line.split(' ')));
    up.after("Which word is missing");

    // Any of these commands fails if the check has ended meanwhile. Its exit code then tells how.
    home.taonet(&["net", "pause", "val-a", "val-b"]);
    home.taonet(&["dev", "mine", "100"]);
    home.taonet(&["net", "resume", "val-a", "val-b"]);
    home.taonet(&["dev", "warp", "--epochs", "4", "--with-neurons"]);

    assert!(up.child.wait().expect("it ends").success());
}
