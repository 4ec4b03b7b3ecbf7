//! Mining, transactions and reads go on at the side of a partition that has the quorum.

use super::{FUND, is_one_chain, network, talk};
use crate::{
    faults::accidents::{ends, spawn},
    network::resume::{column, status},
    support::home::{Home, number, run, text, until, with_client},
};
use serde_json::json;
use taonet_api::proto::mine_request::Until;

fn rpc(home: &Home, node: usize) -> String {
    text(&status(home)["nodes"][node], "rpc").to_owned()
}

/// The height that a command reads if it names no node.
fn height(home: &Home) -> u64 {
    number(&run(home, "query status"), "height")
}

/// Cuts off one node after another, and heals the network only at the end.
fn goes_on_with_any_node_cut_off(blocks: &str, mode: &str) {
    let home = network(&format!("--nodes 4 --blocks {blocks}"));

    for (node, fault) in [(0, "net partition n0"), (3, "net partition n3"), (1, "net partition n1")] {
        let before = height(&home);
        run(&home, fault);
        assert!(height(&home) >= before, "{fault}: the node that was cut off has caught up");

        let mined = run(&home, "dev mine 20");
        assert_eq!(mined["nodes"], 3);
        assert!(height(&home) >= number(&mined, "height"), "{fault}");
        let left = run(&home, &format!("query status --rpc {}", rpc(&home, node)));
        assert!(number(&left, "height") < number(&mined, "height"), "{fault}");

        assert!(talk(&home, "dev warp --epochs 1").contains(&format!("n{node} is cut off")));
        run(&home, FUND);
    }
    assert_eq!(run(&home, "wallet balance //Zed")["balance"], 3_000_000_000_u64);

    run(&home, "net heal");
    is_one_chain(&home);
    assert_eq!(
        column(&json!({ "nodes": run(&home, "dev blocks") }), "nodes", "blocks"),
        json!(vec![mode; 4])
    );
}

#[test]
fn manual_blocks_go_on_with_any_node_cut_off() {
    goes_on_with_any_node_cut_off("manual", "manual");
}

#[test]
fn timed_blocks_go_on_with_any_node_cut_off() {
    goes_on_with_any_node_cut_off("250ms", "interval");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_instant_blocks_go_on_with_any_node_cut_off() {
    goes_on_with_any_node_cut_off("instant", "instant");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_muted_node_counts_as_cut_off() {
    let home = network("--nodes 4");
    for fault in ["net link n0 all --mute", "net link all n0 --mute"] {
        run(&home, fault);
        let mined = run(&home, "dev mine 20");
        assert_eq!(mined["nodes"], 3);
        assert!(height(&home) >= number(&mined, "height"), "{fault}");

        run(&home, "net heal");
        until("all nodes make timed blocks", || status(&home)["blocks"] == "interval");
        is_one_chain(&home);
    }
}

#[test]
fn a_kept_network_resumes_in_another_mode_with_a_node_cut_off() {
    let home = network("--nodes 4");
    run(&home, "net partition n0");
    let id = text(&status(&home), "id").to_owned();
    run(&home, "down --keep");

    run(&home, &format!("up -d --name {id} --blocks manual"));
    assert_eq!(run(&home, "dev mine 3")["nodes"], 3);
    run(&home, "net heal");
    until("all nodes make manual blocks", || status(&home)["blocks"] == "manual");
    is_one_chain(&home);
}

#[test]
fn what_a_cut_off_node_prevents_is_refused_with_the_true_reason() {
    let home = network("--nodes 4 --blocks manual");
    run(&home, "net partition n0");
    let mined = number(&run(&home, "dev mine 5"), "height");

    ends(spawn(&home, "dev checkpoint c"), 1, &["n0 cannot reach n1 n2 n3", "`taonet net heal`"]);
    let at_n0 = format!("{FUND} --rpc {}", rpc(&home, 0));
    ends(spawn(&home, &at_n0), 1, &["n0 is cut off", "is still pending", "`taonet net heal"]);

    // Without a quorum, reads still follow the highest block.
    run(&home, "kill n3");
    ends(spawn(&home, "dev mine 1"), 1, &["no quorum: 2 of 4", "`taonet net heal`", "net restart n3"]);
    assert_eq!(height(&home), mined);
    run(&home, "restart n3");

    // As after a command that was killed while n0 mined for it.
    with_client(&rpc(&home, 0), async |client| {
        let mut reports = client.mine(Until::Blocks(10), &[]).await.expect("it mines");
        while reports.message().await.expect("a report").is_some() {}
    });
    let ahead = format!("n0 is cut off, and is the only node with block {}", mined + 5);
    ends(spawn(&home, "dev mine 1"), 1, &["nothing was mined", &ahead]);
    ends(spawn(&home, "dev blocks interval"), 1, &["production stays manual", &ahead]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_timed_blocks_blame_the_quorum_only_if_no_side_has_one() {
    let home = network("--nodes 4");
    run(&home, "net partition n0");
    run(&home, &format!("wait block {}", height(&home) + 2));
    ends(spawn(&home, "dev checkpoint c"), 1, &["n0 cannot reach n1 n2 n3", "`taonet net heal`"]);

    run(&home, "net partition n0 / n1");
    ends(spawn(&home, "dev mine 1"), 1, &["no quorum: 2 of 4", "`taonet net heal`"]);
    run(&home, "net heal");
    assert_eq!(status(&home)["blocks"], "interval");
    is_one_chain(&home);
}
