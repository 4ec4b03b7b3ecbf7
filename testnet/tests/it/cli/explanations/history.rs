//! `taonet history --all` shows all subnets side by side, and a history without rows says why.

use super::Net;
use crate::support::home::number;

#[test]
fn the_history_of_all_subnets_has_the_prices_and_the_tao_of_each_block() {
    let net = Net::with(&["--subnets", "tour,see"]);
    net.refuses("history --all", &["has not run an epoch yet"]);
    net.refuses("history m1 --all", &["--all"]);
    net.epoch();
    net.run("subnets create -k //Eve -H //e --name tour; stake add -u see -k //Bob -H val-a --amount 500");
    net.run("dev warp --epochs 1 -u 1");

    let epochs = &net.json("history --all")["epochs"];
    assert_eq!([0, 1].map(|row| epochs[row]["subnets"].as_array().map(Vec::len)), [Some(2), Some(3)]);
    for row in [&epochs[0], &epochs[1]] {
        let emission = net.json(&format!("explain emission --block {}", row["block"]));
        for index in 0..2 {
            let (shown, explained) = (&row["subnets"][index], &emission["subnets"][index]);
            assert_eq!(
                number(shown, "tao_per_block"),
                number(explained, "tao_in") + number(explained, "spent")
            );
        }
    }
    assert_eq!(epochs[1]["subnets"][0]["price"], net.json("history -u 1")["epochs"][1]["price"]);
    assert_eq!(net.json("history --all --block 39")["epochs"], serde_json::json!([epochs[0]]));

    // Two subnets have the same name, and the new one has no values in the first row.
    net.says("history --all", &["BLOCK 1:PRICE 1:TAO see:PRICE see:TAO 3:PRICE 3:TAO 20 1.2"]);
    let titles = "block,price_1,tao_per_block_1,price_2,tao_per_block_2,price_3,tao_per_block_3 20,1.2";
    let csv = net.says("history --all --csv", &[titles, ",, 40,"]);
    let last = Vec::from_iter(csv.rsplit(',').take(4).filter_map(|cell| cell.parse::<f64>().ok()));
    assert_eq!((last[3] * 1e9).round() as u64, number(&epochs[1]["subnets"][1], "price"));
}

#[test]
fn only_a_registered_neuron_is_told_to_wait_for_its_history() {
    let net = Net::new();
    net.refuses("history m1", &["has not run an epoch that includes m1 yet"]);
    net.epoch();
    net.refuses("history //Zed -u 1", &["has no UID on subnet 1", "subnets metagraph -u 1"]);
}

#[test]
fn csv_is_said_to_give_way_to_json() {
    let net = Net::new();
    net.epoch();
    for line in ["history --csv --json", "history --all --csv --json"] {
        net.says(line, &["--csv has no effect with --json"]);
    }
}
