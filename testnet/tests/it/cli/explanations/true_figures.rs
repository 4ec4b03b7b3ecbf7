//! No screen shows a refused quote or a capped amount as a result, and every breakdown adds up.

use super::Net;
use crate::support::home::number;
use serde_json::Value;

impl Net {
    /// The explained stake of an account on subnet 1.
    fn position(&self, account: &str) -> Value {
        let explained = self.json(&format!("explain stake {account}"));
        let mut subnets = explained["subnets"].as_array().into_iter().flatten();
        subnets.find(|position| position["netuid"] == 1).expect("stake on subnet 1").clone()
    }
}

#[test]
fn a_stake_that_is_too_large_for_one_order_is_not_worth_zero() {
    let net = Net::new();
    net.set("emission_enabled false");
    net.run("dev fund //pat 5000000; stake transfer -u 1 -k //Alice -H val-a --dest //pat --amount 6000");
    net.run("stake add -u 1 -k pat -H val-a --amount 3000000");

    net.says("stake list pat", &["α no quote", "in one order", "taonet explain stake //pat"]);
    assert_eq!(net.json("stake list pat")[0]["proceeds"], Value::Null);
    net.says("explain stake pat", &["in 2 orders"]);
    let quoted = number(&net.position("pat"), "sale");

    net.run("dev checkpoint bought");
    let sold = ["--amount 5000", "--all"].map(|amount| {
        number(
            &net.json(&format!("stake remove -u 1 -k pat -H val-a {amount}"))["events"][0]["fields"],
            "tao_out",
        )
    });
    assert!(quoted.abs_diff(sold[0] + sold[1]) < quoted / 1_000, "{quoted} and {sold:?}");

    // At this price, the stake's value does not fit into the parts of the result.
    net.run("dev revert bought; stake add -u 1 -k pat -H val-a --amount 1400000");
    assert_eq!(net.position("pat")["from_selling"], Value::Null);
    assert!(!net.says("explain stake pat", &["in 2 orders", "result"]).contains("the sum of"));
}

#[test]
fn a_hotkeys_stake_without_a_quote_leads_to_the_hotkey_and_not_to_its_owner() {
    let net = Net::new();
    net.run("dev fund //pat 5000000; stake transfer -u 1 -k //Alice -H val-a --dest //pat --amount 6000");
    net.run("stake add -u 1 -k pat -H val-a --amount 3000000");
    net.run("stake transfer -u 1 -k pat -H val-a --dest val-b.hot --amount 9000");

    net.says("stake list val-b.hot", &["α no quote", "taonet explain stake val-b.hot"]);
}

#[test]
fn an_amount_is_said_to_reach_a_limit_only_if_it_does() {
    let net = Net::new();
    let reaches = "can be traded before the price reaches";
    assert!(!net.says("explain price --sell 10", &["maximum trade size"]).contains(reaches));
    net.says("explain price --sell 10 --limit 1", &[reaches]);

    // The pool stops this order at a price of about 0.004.
    let distant = "explain price --sell 3000000 --limit 0.0001";
    let text = net.says(distant, &["ends short of 0.0001 τ", "are not traded"]);
    assert!(!text.contains("price reaches"), "{text}");
    assert!(net.json(distant)["trade"]["price_after"].as_f64().is_some_and(|price| price > 0.003));
}

#[test]
fn the_alpha_of_a_halving_adds_up_when_roots_part_is_recycled() {
    let net = Net::new();
    net.run("dev set-param subnet_moving_alpha 1.0; dev set-param ema_price_halving 0 -u 1");
    net.run("stake remove -u 1 -k //Alice -H val-a --amount 5000; dev mine 2");

    let screen = net.0.taonet(&["explain", "halving"]).stdout;
    let screen = String::from_utf8_lossy(&screen);
    let rows = screen.lines().filter(|line| line.trim_start().starts_with("α "));
    let after = rows.filter_map(|row| row.split(' ').next_back()?.parse::<f64>().ok());
    assert!((after.sum::<f64>() - 1.0).abs() < 0.0003, "{screen}");
    net.says("explain halving", &["α for root, but recycled", "not above 1"]);
}

#[test]
fn a_gift_is_neither_a_sale_nor_a_purchase() {
    let net = Net::new();
    net.run("dev fund //pat 200; stake add -u 1 -k pat -H val-a --amount 100");
    net.run("stake transfer -u 1 -k pat -H val-a --dest //kim --amount 30");
    net.run("stake transfer -u 1 --dest-netuid 0 -k pat -H val-a --dest //lee --amount 10");

    let giver =
        net.says("explain stake pat", &["paid 100.0000 τ, and gave away alpha worth", "gave away 10.0000 α"]);
    assert!(!giver.contains("τ back") && !giver.contains("//pat sold"), "{giver}");
    // The second gift went through the pool, so it has moved the price for others.
    net.says("explain stake //kim", &["paid 0.0000 τ, and received alpha worth", "//pat sold 10.0000 α"]);
    net.says("explain stake //lee", &["paid 0.0000 τ, and received stake worth"]);
}
