//! A command reaches only the network that it names, whoever has that network's ports now.

use super::{deleting::UP, words};
use crate::support::home::{Home, refused, run, said};

const SEVEN: u64 = 7_000_000_000;

/// Runs commands for the stopped network `monday`, and checks that `running` notices none of them.
fn assert_monday_reaches_nothing(home: &Home, running: &str) {
    let height = || run(home, &format!("-n {running} query status"))["height"].clone();
    let before = height();

    for line in
        ["wallet balance //Zed", "wallet transfer --to //Zed --amount 1 -y", "explain emission", "load"]
    {
        refused(home, &format!("-n monday {line}"), "monday is not running");
    }
    for line in ["dev revert ready", "dev mine 3", "dev blocks manual", "dev checkpoint other", "net add"] {
        refused(home, &format!("-n monday {line}"), "up -d --name monday");
    }

    let status = home.taonet(&words("-n monday status"));
    assert!(!status.status.success() && said(&status).contains("up -d --name monday"), "{}", said(&status));

    assert_eq!(height(), before);
    assert_eq!(run(home, &format!("-n {running} wallet balance //Zed"))["balance"], SEVEN);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_stopped_network_does_not_reach_the_one_that_has_its_ports_after_a_reboot() {
    let home = Home::new();
    for name in ["monday", "tuesday"] {
        run(&home, &format!("{UP} --name {name}"));
        run(&home, "dev checkpoint ready");
        run(&home, &format!("down --keep {name}"));
    }
    home.repeat_ports("monday", "tuesday");
    run(&home, "up -d --name tuesday --no-sync");
    run(&home, "dev fund //Zed 7");

    assert_monday_reaches_nothing(&home, "tuesday");

    run(&home, "up -d --name monday --no-sync");
    assert_eq!(run(&home, "-n monday wallet balance //Zed")["balance"], 0);
}

#[test]
fn a_stopped_network_does_not_reach_its_copy() {
    let home = Home::new();
    run(&home, "up -d --name monday --nodes 2 --bare --blocks manual --no-sync --sdk-port 0");
    run(&home, "dev checkpoint ready");
    run(&home, "down --keep");
    home.copy("monday", "trial");
    run(&home, "up -d --name trial --no-sync");

    // This command finds the network on which to mine by the node's address.
    run(&home, "dev fund //Zed 7");
    assert_monday_reaches_nothing(&home, "trial");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_network_and_its_copy_stay_apart_although_the_copy_takes_the_ports_of_a_killed_node() {
    let home = Home::new();
    run(&home, "up -d --name team --nodes 4 --bare --blocks instant --no-sync --sdk-port 0");
    run(&home, "down --keep");
    home.copy("team", "trial");
    run(&home, "up -d --name team --no-sync");
    run(&home, "-n team net kill n0");
    run(&home, "up -d --name trial --no-sync");

    crate::support::home::until("the original has dialed the copy", || {
        said(&home.taonet(&words("-n team logs n1 --lines 100"))).contains("another copy of this network")
    });
    run(&home, "-n trial dev fund //Zed 7");
    run(&home, "-n team dev fund //Zed 1");

    assert_eq!(run(&home, "-n team wallet balance //Zed")["balance"], SEVEN / 7);
    assert_eq!(run(&home, "-n trial wallet balance //Zed")["balance"], SEVEN);
    assert_eq!(run(&home, "-n trial status")["well"], true);
}
