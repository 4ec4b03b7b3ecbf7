//! A staker learns what a deeper pool, a day and a claim are worth.

use super::Net;
use crate::support::home::number;
use serde_json::Value;

/// The parts of a stake's gain.
const PARTS: [&str; 6] =
    ["from_rewards", "from_price", "from_destroyed", "from_selling", "from_depth", "from_claim_fees"];

fn signed(value: &Value, key: &str) -> i64 {
    value[key].as_i64().unwrap_or_else(|| panic!("no `{key}` in {value}"))
}

#[test]
fn new_liquidity_has_its_own_line_even_after_the_state_of_the_purchase_is_pruned() {
    let net = Net::with(&["--preset", "demo"]);
    let position = || net.json("explain stake //Dave")["subnets"][0].clone();
    net.run("dev warp --epochs 1; dev mine 6; stake add -u text -k //Dave -H val-a --amount 1000 -y");
    let fresh = position();
    assert!(signed(&fresh, "from_depth").abs() < 1_000 && fresh["per_day"].is_null(), "{fresh}");

    for blocks in [300, 1_500] {
        net.run(&format!("dev warp --blocks {blocks}"));
        let held = position();
        assert_eq!(PARTS.iter().map(|part| signed(&held, part)).sum::<i64>(), signed(&held, "gain"));
        assert!(signed(&held, "from_depth") > 10_000_000_000, "{held}");

        // Nobody else has traded, so the sale undoes what the purchase did to the price. It also sells the rewards.
        let price = signed(&held, "from_price");
        let tolerance = signed(&held, "from_rewards") + price / 100;
        assert!((price + signed(&held, "from_selling")).abs() < tolerance, "{held}");
    }
    net.says("explain stake //Dave", &["deeper than in block", "of rewards in 7,200 blocks"]);
}

#[test]
fn the_rewards_per_day_do_not_depend_on_when_in_an_epoch_the_stake_came_or_is_explained() {
    let net = Net::new();
    net.all_vote("--uids m1 --weights 1");
    net.run("dev warp --epochs 2; dev mine 16");
    net.run("stake add -u 1 -k //Dave -H val-b --amount 10; stake add -u 0 -k //Eve -H val-b --amount 1000");
    let position = |account: &str| net.json(&format!("explain stake {account}"))["subnets"][0].clone();
    assert!(position("//Dave")["per_day"].is_null() && position("//Eve")["per_day"].is_null());

    // A day has 360 epochs of 20 blocks.
    net.run("dev warp --epochs 1; dev mine 9");
    let held = position("//Dave");
    assert_eq!(number(&held["per_day"], "tao"), number(&held, "from_rewards") * 360);

    let rates = || ["//Dave", "//Eve"].map(|account| number(&position(account)["per_day"], "tao"));
    let early = rates();
    net.run("dev warp --epochs 4");
    for (early, late) in early.into_iter().zip(rates()) {
        assert!(early.abs_diff(late) < late / 10, "{early}, and then {late}");
    }
}

#[test]
fn an_owner_sees_its_cut_and_the_tax() {
    let net = Net::new();
    net.run("subnets create -k //Dave -H //d; subnets start 2 -k //Dave; dev warp --epochs 2 -u 2");
    net.says("explain stake //Dave", &["rewards, including the owner's cut", "per day"]);

    net.set("emission_enabled false");
    net.run("dev set-param pool_liquidity_tax_bps 1800; stake add -u 1 -k //Eve -H val-b --amount 5000 -y");
    net.run("dev mine 100");
    net.says("explain stake //Eve", &["slightly shallower than in block", "after the tax"]);
}

#[test]
fn a_claim_is_suggested_only_if_it_pays_for_its_fee_and_then_counts_in_the_result() {
    let net = Net::new();
    let screens = ["explain stake //Dave", "root claims //Dave"];
    let command = "taonet root claim -k //Dave";

    net.run("dev set-param root_claim_threshold 0 -u 0; stake add -u 0 -k //Dave -H val-b --amount 10");
    net.run("dev warp --epochs 3");
    for screen in screens {
        assert!(!net.says(screen, &["is not worth its fee of 0.00075 τ"]).contains(command));
    }

    net.run("stake add -u 0 -k //Dave -H val-b --amount 1000; dev warp --epochs 3");
    for screen in screens {
        net.says(screen, &["costs a fee of", command]);
    }
    let before = net.json("explain stake //Dave");
    assert!(number(&before["subnets"][0]["per_day"], "tao") > 0, "unclaimed dividends count: {before}");

    let fee = number(&net.json("root claim -k //Dave"), "fee");
    assert!(fee > 0);
    assert_eq!(number(&before["claim"], "fee"), fee);

    let held = &net.json("explain stake //Dave")["subnets"][0];
    assert_eq!(number(held, "gain"), number(held, "sale") - number(held, "paid") - fee);
    net.says("explain stake //Dave", &["from the fees of the claims"]);
}

#[test]
fn leaving_root_suggests_only_a_claim_that_pays_for_its_fee_under_runtime_425() {
    let net = Net::with(&["--runtime", "425"]);
    net.run("dev set-param num_root_claims 0");
    for (stake, is_suggested) in [("0.1", false), ("1000", true)] {
        net.run(&format!("stake add -u 0 -k //Dave -H val-b --amount {stake}; dev warp --epochs 2"));
        net.says("root claims //Dave", &["TO CLAIM"]);
        let text = net.says("stake remove -u 0 -k //Dave -H val-b --all --dry-run", &[]);
        assert_eq!(text.contains("root claim -u 1"), is_suggested, "{text}");
    }
}
