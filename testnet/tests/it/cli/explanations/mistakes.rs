//! Common mistakes get an error that names the real cause, and a step that works.

use super::Net;
use crate::support::home::{Home, TAONET, on_one_line, refused, run};
use rustix::{
    process::{Pid, Signal, kill_process},
    pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt},
};
use std::{
    fs::{self, File},
    io::{BufRead, BufReader, Read, Write},
    net::TcpListener,
    process::{Child, Command, Stdio},
};

#[test]
fn a_sale_without_stake_says_so_and_costs_no_fee() {
    let net = Net::new();
    net.run("dev fund //Zed 100");
    let before = net.json("wallet balance //Zed");

    for line in [
        "stake remove -u 1 -H //val-a --amount 5",
        "stake remove -u 1 -H //val-a --all",
        "stake move -u 1 --origin-hotkey //val-a --dest-hotkey //val-b --amount 1",
    ] {
        net.refuses(&format!("{line} -k //Zed"), &["has no stake with", "val-a on subnet 1"]);
    }
    assert_eq!(net.json("wallet balance //Zed"), before);
}

#[test]
fn a_question_without_miners_does_not_blame_the_balance() {
    let error = Net::new().check("ask tour", false, &["no miner is running", "--bare"]);
    assert!(!error.contains("balance"), "{error}");
}

#[test]
fn an_unknown_checkpoint_is_not_blamed_on_the_nodes() {
    Net::new().refuses("dev revert nope", &["there is no checkpoint `nope`"]);
}

#[test]
fn start_without_arguments_suggests_up() {
    refused(&Home::new(), "start", "`taonet up`");
}

#[test]
fn a_top_level_key_below_a_table_is_told_where_to_go() {
    let home = Home::new();
    let file = home.0.path().join("subnet.toml");

    for table in ["[[subnet]]\nname = \"s\"", "[[account]]\nname = \"a\""] {
        for key in ["runtime = 495", "revision = 4", "seed = 1"] {
            fs::write(&file, format!("{table}\n{key}\n")).expect("written");
            refused(&home, &format!("up -d --setup {}", file.display()), "move it above the first table");
        }
    }
}

/// Runs a command in a terminal in which `answer` is typed, and returns whether the command has succeeded.
fn answering(net: &Net, line: &str, answer: &str) -> bool {
    in_terminal(net, line, answer).is_ok()
}

/// Starts a command in a terminal of its own, and returns the other end of that terminal.
fn start_in_terminal(net: &Net, line: &str) -> (Child, File) {
    let keyboard = File::from(openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal"));
    grantpt(&keyboard).and_then(|()| unlockpt(&keyboard)).expect("unlocked");
    let path = ptsname(&keyboard, Vec::new()).expect("a name").into_string().expect("text");
    let terminal = || File::options().read(true).write(true).open(&path).expect("opened");

    let mut command = Command::new(TAONET);
    command.args(line.split(' ')).env("TAONET_HOME", net.0.0.path());
    command.stdin(terminal()).stderr(terminal()).stdout(Stdio::null());
    (command.spawn().expect("it runs"), keyboard)
}

/// Like [`answering`]. Both results have what the command wrote to the terminal, on one line.
fn in_terminal(net: &Net, line: &str, answer: &str) -> Result<String, String> {
    let (mut child, mut keyboard) = start_in_terminal(net, line);
    // A command that asks nothing may have ended already.
    let _ = writeln!(keyboard, "{answer}");

    // Reading ends with an error once nobody has the terminal open.
    let mut shown = Vec::new();
    let _ = keyboard.read_to_end(&mut shown);
    let shown = on_one_line(&shown);
    if child.wait().expect("it ends").success() { Ok(shown) } else { Err(shown) }
}

#[test]
fn money_that_would_be_wasted_is_spent_only_after_a_question() {
    let net = Net::new();
    net.run("wallet associate-hotkey -H //idle -k //Bob; stake add -u 1 -k //Bob -H val-b --amount 5");
    let advice = "The largest validator with a UID there is val-a";

    for (line, reason) in [
        ("subnets register -u 1 -H //own", "is withheld"),
        ("stake add -u 1 -k //Bob -H //idle --amount 1", advice),
        ("stake move -u 1 -k //Bob --origin-hotkey val-b --dest-hotkey //idle --amount 1", advice),
    ] {
        let height = net.0.height();
        let shown = in_terminal(&net, line, "").expect_err(line);
        assert!(shown.contains(reason) && shown.contains("Sign anyway?"), "{line}: {shown}");
        assert_eq!(net.0.height(), height, "{line} was sent");
        assert!(answering(&net, line, "y"), "{line}");
    }

    for line in [
        "subnets register -u 1 -H //second --json",
        "stake add -u 1 -k //Bob -H //idle --amount 1 --yes",
        "stake add -u 1 -k //Bob -H //idle --amount 1 --dry-run",
        "stake add -u 1 -k //Bob -H val-a --amount 1",
        "subnets register -u 1 -k //Bob -H //miner",
        "stake add -u 0 -k //Bob -H //miner --amount 1",
        "stake remove -u 1 -k //Bob -H //idle --amount 1",
    ] {
        assert!(answering(&net, line, "n"), "{line}");
    }
    net.says("stake add -u 1 -k //Bob -H //idle --amount 1", &[advice]);
}

#[test]
fn ctrl_c_answers_a_question_with_no() {
    let net = Net::new();
    let height = net.0.height();
    let (mut child, keyboard) = start_in_terminal(&net, "subnets register -u 1 -H //own");

    let mut terminal = BufReader::new(keyboard);
    let mut shown = Vec::new();
    while !shown.ends_with(b"[y/N]") {
        assert_ne!(terminal.read_until(b']', &mut shown).expect("a question"), 0);
    }

    kill_process(Pid::from_child(&child), Signal::INT).expect("the signal is sent");
    assert!(!child.wait().expect("it ends").success());
    assert_eq!(net.0.height(), height);
}

#[test]
fn a_text_without_a_gap_is_paid_for_only_after_a_question() {
    let net = Net(Home::new());
    net.0.up(&["--subnets", "text"]);
    // The method of this miner is unknown, so the text is not refused outright. It is too new to be chosen.
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = silent.local_addr().expect("an address").port();
    net.run("dev warp --epochs 1; subnets register -u 1 -k //Bob -H //other");
    net.run(&format!("axon set -u 1 -k //other --ip 127.0.0.1 --port {port}"));

    let balance = || net.json("wallet balance //Two")["balance"].take();
    let before = balance();
    let shown = in_terminal(&net, "ask text Why? -k //Two --miners 1", "").expect_err("not confirmed");
    assert!(shown.contains("only fill in missing words") && shown.contains("Pay anyway?"), "{shown}");
    assert_eq!(balance(), before);

    for (rest, answer) in [("Why?", "y"), ("Why? --json", "n"), ("___", "n")] {
        assert!(answering(&net, &format!("ask text {rest} -k //Two --miners 1"), answer), "{rest}");
    }
}

#[test]
fn input_of_the_wrong_form_is_told_the_right_one() {
    let home = Home::new();
    refused(&home, "wallet transfer me bob 5", "wallet transfer -k <KEY> [OPTIONS] --to");

    let file = home.0.path().join("prices.csv");
    fs::write(&file, "day,price\n1,2\n").expect("written");
    refused(&home, &format!("up -d --setup {}", file.display()), "TOML network file");

    assert_eq!(run(&home, "explain lock cost")[0]["term"], "lock cost");
}

#[test]
fn the_list_of_calls_names_the_rate_limit_that_refused_each() {
    let net = Net::new();
    net.run("dev set-param owner_hotkey_rate_limit 500; tx set-owner-hotkey -u 1 -H //one");
    let error = net.check("tx set-owner-hotkey -u 1 -H //two", false, &["TxRateLimitExceeded"]);
    let block = error.split("retry from block ").nth(1).and_then(|rest| rest.split(' ').next());

    let allowed = format!("retry from block {} on", block.expect("a block"));
    net.says("calls //Alice", &[&allowed, "The limit is owner_hotkey_rate_limit (500"]);
}

#[test]
fn a_refusal_that_only_taonet_makes_says_so() {
    let net = Net::new();
    net.run("dev fund //Zed 100; wallet associate-hotkey -H //taken -k //Zed");

    net.refuses("tx set-owner-hotkey -u 1 -H //taken", &["subtensor would accept"]);
    net.says("calls //Alice", &["subtensor would accept"]);
    net.refuses("tx register-network -H //taken", &["subtensor would accept"]);

    let shared = net.check("stake child revoke -u 1 -H //taken", false, &["NonAssociatedColdKey"]);
    assert!(!shared.contains("subtensor"), "{shared}");
}

#[test]
fn a_dry_run_may_empty_the_signers_account() {
    let net = Net::of("runtime = 608\n[[account]]\nname = \"pat\"\nbalance = 10", &[]);
    for command in ["wallet transfer-all --to //Heir", "wallet swap-coldkey execute //Heir"] {
        net.says(&format!("{command} -k pat --dry-run"), &["//Heir"]);
    }
    net.refuses("wallet transfer --to //Heir --amount 10 -k pat --dry-run", &["InsufficientBalance"]);
}
