//! A command says what it is waiting for, and `status` names a suspended command that others wait for.

use super::{FUND, network, says};
use crate::{
    faults::accidents::{ends, kill, mining, spawn},
    network::resume::{column, status},
    support::home::{interrupt, ps, run, text, until},
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use std::process::Child;

const TRANSFER: &str = "--json wallet transfer --to //Zed --amount 1";

/// A command that ends with this value, even if a test fails while it is suspended.
struct Suspended(Child);

impl Suspended {
    fn new(command: Child) -> Suspended {
        kill_process(Pid::from_child(&command), Signal::STOP).expect("it runs");
        until("it is suspended", || ps("state", command.id()).starts_with('T'));
        Suspended(command)
    }
}

impl Drop for Suspended {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[test]
fn a_suspended_command_is_named_by_status_and_by_the_commands_that_wait_for_it() {
    let home = network("--blocks instant --nodes 1");
    let command = Suspended::new(mining(&home));
    let pid = command.0.id();

    let verdict = status(&home);
    assert_eq!(column(&verdict, "problems", "name"), json!(["StillHeld"]), "{verdict}");
    let problem = &verdict["problems"][0];
    assert!(
        text(problem, "sentence").contains(&format!("suspended while mining (process {pid})")),
        "{problem}"
    );
    assert!(text(problem, "remedy").contains(&format!("`kill -CONT {pid}`")), "{problem}");

    let mut next = spawn(&home, "dev checkpoint c");
    says(&mut next, "but is suspended");
    interrupt(&command.0);
    kill_process(Pid::from_child(&command.0), Signal::CONT).expect("it is there");
    ends(next, 0, &[]);
    run(&home, FUND);
    assert_eq!(status(&home)["well"], true);
}

#[test]
fn a_transaction_says_that_it_waits_for_its_block() {
    let home = network("--blocks manual --nodes 1");
    let mut transfer = spawn(&home, TRANSFER);
    says(&mut transfer, "waiting for a block with the transaction");
    kill(transfer);
}

#[test]
fn a_query_and_a_transaction_say_that_their_node_does_not_answer() {
    let home = network("--blocks instant --nodes 1");
    let rpc = text(&status(&home)["nodes"][0], "rpc").to_owned();
    run(&home, "net pause n0");

    let commands = ["query status", TRANSFER].map(|line| spawn(&home, &format!("{line} --rpc {rpc}")));
    for mut command in commands {
        says(&mut command, &format!("waiting for a response from the node at {rpc}"));
        kill(command);
    }
    run(&home, "net resume n0");
}

#[test]
fn commands_for_a_whole_network_name_the_node_that_does_not_answer() {
    let home = network("--blocks instant --nodes 1");
    let node = status(&home)["nodes"][0].clone();

    // The node's file now names a port that accepts connections, and never answers.
    let mute = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let file = home.0.path().join("a/n0/node.toml");
    let settings = std::fs::read_to_string(&file).expect("readable");
    let address = &text(&node, "rpc")["http://".len()..];
    std::fs::write(&file, settings.replace(address, &mute.local_addr().expect("bound").to_string()))
        .expect("written");

    for mut command in ["status", "net show", "dev blocks"].map(|line| spawn(&home, line)) {
        says(&mut command, "waiting for an answer from n0");
        kill(command);
    }
}
