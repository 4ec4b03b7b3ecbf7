//! Common mistakes get an error that names the real cause, and a step that works.

use super::Net;
use crate::support::home::{Home, TAONET, refused};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use std::{
    fs::{self, File},
    io::Write,
    process::{Command, Stdio},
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
    let mut keyboard = File::from(openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal"));
    grantpt(&keyboard).and_then(|()| unlockpt(&keyboard)).expect("unlocked");
    let path = ptsname(&keyboard, Vec::new()).expect("a name").into_string().expect("text");
    let terminal = || File::options().read(true).write(true).open(&path).expect("opened");

    let mut command = Command::new(TAONET);
    command.args(line.split(' ')).env("TAONET_HOME", net.0.0.path());
    command.stdin(terminal()).stderr(terminal()).stdout(Stdio::null());
    writeln!(keyboard, "{answer}").expect("typed");
    command.status().expect("it runs").success()
}

#[test]
fn a_number_that_may_be_a_percentage_is_confirmed_first() {
    let net = Net::new();
    let kappa = || net.json("hparams get kappa -u 1")["parameters"][0]["value"].take();

    assert!(!answering(&net, "dev set-param kappa 60 -u 1", ""));
    assert_eq!(kappa(), "32767");

    assert!(answering(&net, "dev set-param kappa 60 -u 1", "y"));
    assert_eq!(kappa(), "60");

    for clear in ["60%", "32767", "60 --yes"] {
        assert!(answering(&net, &format!("dev set-param -u 1 kappa {clear}"), "n"), "{clear}");
    }

    // A script cannot be asked, and gets the chain's integer.
    net.says("dev set-param kappa 61 -u 1", &["is read as a raw on-chain value"]);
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
