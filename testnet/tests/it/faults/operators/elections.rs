//! Other commands work while `net add` or `net remove` waits for an election.

use super::{network, says};
use crate::{
    faults::accidents::{ends, spawn},
    network::resume::{column, status},
    support::home::{Home, number, refused, run},
};
use serde_json::json;
use std::process::Child;

/// The first election is in block 2,000, which the clock would take longer to reach than a test waits.
fn network_with_long_eras(nodes: usize) -> Home {
    let home = network(&format!("--consensus stake --blocks instant --nodes {nodes}"));
    for line in ["dev set-param era_length 2000", "dev set-param min_authorities 1", "dev blocks interval"] {
        run(&home, line);
    }
    home
}

fn waiting(home: &Home, line: &str, block: u64) -> Child {
    let mut command = spawn(home, line);
    says(&mut command, &format!("waiting for the election in block {block}, in about"));
    command
}

fn warp_to(home: &Home, block: u64) {
    let height = number(&run(home, "query status"), "height");
    run(home, &format!("dev warp --blocks {}", block - height));
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_warp_ends_the_wait_of_a_late_candidate_and_a_revert_cancels_it() {
    let home = network_with_long_eras(1);
    run(&home, "dev checkpoint before");
    let undone = waiting(&home, "net add early --authority", 2_000);
    run(&home, "dev revert before");
    ends(undone, 1, &["undone before the election"]);
    run(&home, "net remove early");

    warp_to(&home, 1_001);
    let adding = waiting(&home, "net add late --authority", 4_000);
    run(&home, "net restart n0");

    // The waiting candidate counts against the limit.
    run(&home, "dev set-param max_authorities 2");
    refused(&home, "net add third --authority", "would have 3 authorities");
    run(&home, "net remove third");

    warp_to(&home, 4_000);
    ends(adding, 0, &["added: late, an authority"]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_waiting_removal_respects_what_other_commands_do() {
    let home = network_with_long_eras(3);
    let removing = waiting(&home, "net remove n1 n2", 2_000);
    run(&home, "net add extra");
    refused(&home, "net remove n0", "n0 is the last authority");

    // The election would never come now, so the waiting command mines it.
    run(&home, "dev blocks manual");
    ends(removing, 0, &["removed: n1 n2"]);

    let status = status(&home);
    assert_eq!(column(&status, "nodes", "name"), json!(["n0", "extra"]));
    assert_eq!(column(&status, "nodes", "height"), json!([2_000, 2_000]));
}
