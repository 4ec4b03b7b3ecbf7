//! `explain stake` says what each dissolution paid.

use super::Net;
use crate::support::home::{number, text};

impl Net {
    fn free_balance(&self, account: &str) -> u64 {
        number(&self.json(&format!("wallet balance {account}")), "balance")
    }
}

#[test]
fn each_dissolution_has_its_payment_and_says_whether_the_pool_had_a_claim() {
    let net = Net::new();
    net.run("subnets create -k //Eve -H //own; subnets start -u 2 -k //Eve");
    net.run("stake add -u 2 -k //Dave -H //own --amount 50; stake add -u 1 -k //Dave -H val-a --amount 7");
    net.run("dev warp --epochs 2 -u 2");

    let start = [net.free_balance("//Dave"), net.free_balance("//Eve")];
    net.run("subnets dissolve -u 2");
    let [first, for_owner] = [net.free_balance("//Dave") - start[0], net.free_balance("//Eve") - start[1]];

    // A sale in the same block is paid from the same account, but not by the dissolution. Its tip puts it first.
    net.run("dev blocks manual");
    let sale = net.json("stake remove -u 1 -k //Dave -H val-a --amount 1 --tip 1 --no-wait");
    net.run("subnets dissolve -u 1 --no-wait; dev mine 1");
    let sale = net.json(&format!("query tx {}", text(&sale, "id")));
    let sold = sale["events"].as_array().into_iter().flatten().find(|event| event["name"] == "StakeRemoved");
    let sold = number(&sold.expect("a sale")["fields"], "tao_out");
    let second = net.free_balance("//Dave") + number(&sale, "fee") - sold - start[0] - first;

    let of_dave = net.json("explain stake //Dave")["dissolutions"].take();
    assert_eq!([0, 1].map(|index| number(&of_dave[index]["proceeds"], "received")), [first, second]);
    net.says(
        "explain stake //Dave",
        &[
            &format!("received {:.4} τ", first as f64 / 1e9),
            "The pool's own alpha claimed a share too",
            "from the genesis the pool's own alpha claims no share",
            "τ was burned",
        ],
    );

    // The owner has never traded, but its cut was stake too.
    let of_owner = net.json("explain stake //Eve")["dissolutions"].take();
    assert_eq!(number(&of_owner[0]["proceeds"], "received"), for_owner);
}
