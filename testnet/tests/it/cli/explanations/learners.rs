//! A learner who follows the hints gets a subnet that pays, and hears what has replaced the features of older guides.

use super::Net;
use crate::support::home::{Home, TAONET, said};
use std::{
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};

impl Net {
    /// The demo network, and a fourth subnet with the owner's hotkey `//v` and the miner `//m`.
    fn with_own_subnet() -> Net {
        let net = Net::with(&["--preset", "demo"]);
        net.run("subnets create -k //Dave -H //v -y; subnets start -u 4 -k //Dave");
        net.run("subnets register -u 4 -k //Eve -H //m -y");
        net
    }

    /// Starts a miner or a validator, and returns the line in which it names its task.
    fn task_of(&self, line: &str) -> String {
        let mut command = Command::new(TAONET);
        command.args(line.split(' ')).env("TAONET_HOME", self.0.0.path()).stderr(Stdio::piped());
        let mut neuron = command.spawn().expect("a process");

        let log = BufReader::new(neuron.stderr.take().expect("a pipe"));
        let found = log.lines().map_while(Result::ok).find(|line| line.contains("the task is"));
        neuron.kill().expect("a process");
        neuron.wait().expect("a process");
        found.expect("a line about the task")
    }

    fn summary_of(&self, neuron: &str) -> String {
        let explained = self.json(&format!("explain {neuron} -u 4"));
        explained["neuron"]["summary"].as_str().expect("a summary").to_owned()
    }
}

#[test]
fn the_steps_that_explain_names_pay_a_miner_that_has_outvoted_its_validator() {
    for validator in ["//v", "//other"] {
        let net = Net::with_own_subnet();
        if validator == "//other" {
            net.run("subnets register -u 4 -k //Dave -H //other -y");
        }
        net.run(&format!("stake add -u 4 -k //Dave -H {validator} --amount 10 -y; dev warp --epochs 1 -u 4"));
        let vote = format!("weights set -u 4 -k {validator} --uids //m --weights 1");
        net.run(&vote);

        let mut summaries = (0..12).map(|_| {
            net.run("dev warp --epochs 1 -u 4");
            net.summary_of("//m")
        });
        let summary = summaries.find(|summary| summary.contains("Miners hold")).expect("the cure");
        assert!(
            summary.starts_with("//m mined nothing") && summary.contains("lend all its stake"),
            "{summary}"
        );
        net.says("explain epoch -u 4", &[&format!("To give {validator} the majority")]);

        // Every second part is a command.
        for command in summary.split('`').skip(1).step_by(2) {
            net.run(command.strip_prefix("taonet ").expect("a command"));
        }
        assert!(!net.summary_of("//m").contains("Miners hold"));
        net.run(&vote);
        for _ in 0..6 {
            net.run("dev warp --epochs 2 -u 4");
            assert!(net.summary_of("//m").starts_with("//m mined 8.2"), "{}", net.summary_of("//m"));
        }
    }
}

#[test]
fn a_silent_validator_is_not_taken_for_a_miner_that_outvotes() {
    let net = Net::new();
    net.run("weights set -u 1 -k val-c --uids m1 --weights 1");
    net.epoch();
    assert!(!net.says("explain m1", &["it is rated by only"]).contains("Miners hold"));
}

#[test]
fn built_in_neurons_name_their_task_and_refuse_a_method_of_another() {
    let net = Net::with_own_subnet();
    net.run("subnets set-identity -u 4 -k //Dave --subnet-name digits");
    for line in ["miner -u 4 -k //m --method nearest", "validator -u 4 -k //v"] {
        let task = net.task_of(line);
        assert!(
            task.contains("the task is `tour`") && task.contains("one of these names: text, hear"),
            "{task}"
        );
    }

    let refusal =
        ["is a method for `hear`, `see`, `health`", "subnet 4 runs the task `tour`", "set-identity -u 4"];
    net.refuses("miner -u 4 -k //m --method perceptron", &refusal);
    net.refuses("miner -u 4 -k //m --policy two-opt+drift:100=perceptron", &refusal);

    net.run("subnets set-identity -u 4 -k //Dave --subnet-name see");
    assert!(net.task_of("miner -u 4 -k //m --method perceptron").contains("the task is `see`"));
    net.refuses("miner -u 4 -k //m --method two-opt", &["a method for `tour`", "runs the task `see`"]);
}

#[test]
fn explain_knows_the_words_that_taonet_prints() {
    let home = Home::new();
    for (word, entry) in [
        ("withheld", "withheld"),
        ("cut", "owner's cut"),
        ("voting stake", "voting stake"),
        ("jailed", "jail"),
        ("election", "election"),
        ("elected", "election"),
        ("MISSED", "missed slot"),
        ("recycled", "recycle"),
        ("staking", "stake"),
        ("inactive", "active"),
        ("owner", "subnet owner"),
        ("inherited", "inherited weight"),
        ("clipped", "clipping"),
        ("immune", "immunity"),
        ("registered", "registration"),
        ("deregistered", "deregistration"),
        ("root_weights", "retired"),
        ("senate", "retired"),
    ] {
        let output = home.taonet(&Vec::from_iter(["explain"].into_iter().chain(word.split(' '))));
        assert!(output.status.success() && said(&output).contains(entry), "{word}: {}", said(&output));
    }
}

#[test]
fn a_name_takes_the_options_of_its_topic() {
    let net = Net::new();
    net.epoch();
    for (short, long) in [
        ("val-a -u 1", "neuron val-a"),
        ("-u tour m1 --formulas", "neuron m1 --formulas"),
        ("-u 1", "epoch"),
        ("--block 20 epoch", "epoch"),
    ] {
        assert_eq!(net.says(&format!("explain {short}"), &[]), net.says(&format!("explain {long}"), &[]));
    }
    net.refuses("explain -u 2 epoch", &["after the topic"]);
}

#[test]
fn retired_features_point_to_their_successors() {
    let net = Net::with(&["--preset", "demo"]);
    let prices = ["retired", "the price of a subnet's alpha", "taonet explain emission"];
    net.refuses("weights set -u 0 -k val-a --uids 1,2 --weights 1,1", &prices);
    net.refuses("weights set -u 0 -k val-a --uids text,see --weights 1,1", &prices);
    for line in ["root weights --netuids 1,2", "root set_weights", "root boost"] {
        net.refuses(line, &prices);
    }
    net.refuses("root senate", &["retired", "taonet explain governance"]);
    net.refuses("root nominate", &["retired", "taonet stake add"]);
    net.refuses("wallet faucet", &["taonet dev fund"]);

    // Nothing is sent, so no fee is paid.
    net.says("hparams get owner_cut_enabled -u 1", &["set by fixed", "Retired"]);
    let height = net.0.height();
    let successor = ["Deprecated", "Nothing was sent", "subnets set-split -u 1 --owner"];
    net.refuses("hparams set owner_cut_enabled false -u 1", &successor);
    assert_eq!(net.0.height(), height);

    let old = Net::with(&["--runtime", "425"]);
    old.says("hparams get owner_cut_enabled -u 1", &["set by owner"]);
    old.run("hparams set owner_cut_enabled false -u 1");
}

#[test]
fn dev_blocks_takes_the_block_time_of_its_network() {
    let home = Home::new();
    home.up_in_real_time(&["--bare", "--nodes", "1", "--blocks", "250ms"]);
    let net = Net(home);
    net.says("dev blocks manual", &["manual"]);
    net.refuses("dev blocks 1s", &["block time is 250ms", "dev blocks interval"]);
    net.says("dev blocks 250ms", &["interval"]);

    net.says("authorities list", &["not counted, because max_missed_slots is 0"]);
    net.run("dev set-param max_missed_slots 2");
    net.says("authorities list", &["Nobody misses a slot in blocks from `dev mine`"]);
}
