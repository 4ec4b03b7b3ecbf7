//! `explain emission` shows the rules that are switched on, and says why a subnet's TAO has changed.

use super::Net;
use crate::support::home::number;
use serde_json::Value;
use std::collections::BTreeMap;

const MAINNETS_POOLS: &str = "dev set-param flow_price_liquidity_k 1000TAO; \
                              dev set-param flow_price_maturity_lambda 1.0; dev set-param pool_liquidity_tax_bps 1800";

impl Net {
    fn demo() -> Net {
        let net = Net::with(&["--preset", "demo"]);
        net.run("dev warp --epochs 1");
        net
    }

    fn height(&self) -> u64 {
        number(&self.json("query status"), "height")
    }

    /// The effect of each cause on the TAO of `text` while `lines` run. Checks that they add up to what the chain paid.
    #[track_caller]
    fn causes_during(&self, lines: &str) -> BTreeMap<String, i64> {
        let paid = || {
            let last = &self.json("subnets show -u text")["subnet"]["last_block"];
            (number(last, "tao_in") + number(last, "bought")).cast_signed()
        };
        let since = self.height();
        let before = paid();
        self.run(lines);

        let change = self.json(&format!("explain emission -u text --since {since}"));
        let cause = |cause: &Value| Some((cause["kind"].as_str()?.to_owned(), cause["effect"].as_i64()?));
        let causes = BTreeMap::from_iter(change["causes"].as_array().into_iter().flatten().filter_map(cause));
        assert!(causes.values().sum::<i64>().abs_diff(paid() - before) <= 2, "{change}");
        causes
    }
}

#[test]
fn a_change_of_a_subnets_tao_has_the_right_cause() {
    let net = Net::demo();
    let large = 1_000_000;

    let bought =
        net.causes_during("stake add -u text -k //Dave -H val-a --amount 300 -y; dev warp --epochs 9");
    assert!(bought["price"] > large && bought["gate"] > large && !bought.contains_key("pool"), "{bought:?}");
    net.says("explain emission -u text", &["in block 1, and", "from its moving price", "stakers bought"]);

    let rival =
        net.causes_during("stake add -u hear -k //Dave -H val-a --amount 300 -y; dev warp --epochs 9");
    assert!(rival["other_prices"] < -large, "{rival:?}");

    let pools = net.causes_during(&format!("{MAINNETS_POOLS}; dev mine 1"));
    assert!(pools["pool"] < -large && pools["other_pools"] > large, "{pools:?}");
    net.says("explain emission -u text", &["its pool, whose depth went from 100.00 %", "whose maturity"]);

    let halved = net.causes_during("dev warp --until-halving; dev mine 2");
    assert!(halved["halving"] < -large, "{halved:?}");

    let stopped = net.causes_during("dev set-param emission_enabled false -u text; dev mine 1");
    assert!(stopped["subnets"] < -large && stopped.len() == 1, "{stopped:?}");
}

#[test]
fn a_young_subnet_is_compared_with_its_start_and_learns_what_keeps_its_share_low() {
    let net = Net::demo();
    net.run(&format!(
        "{MAINNETS_POOLS}; subnets create -k //Dave -H //d; dev mine 5; subnets start 4 -k //Dave"
    ));
    let started = net.height();
    net.run("dev warp --epochs 1 -u 4; dev mine 3");

    assert!(number(&net.json("explain emission -u 4")["earlier"], "block") <= started + 1);
    net.says("explain emission -u 4", &["its moving price is", "depth of", "maturity of"]);
    net.says("explain emission", &["the smallest share that is not tiny"]);
}

#[test]
fn the_causes_of_a_small_subnets_change_add_up_on_the_screen() {
    let net = Net::demo();
    net.run("stake remove -u text -k //Alice -H val-a --all -y; dev warp --epochs 5");
    let since = net.height();
    net.run("stake add -u text -k //Dave -H val-a --amount 1; dev warp --epochs 5");

    let text = net.says(&format!("explain emission -u text --since {since}"), &["from the emission gate"]);
    let amount_before = |part: &str| part.rsplit(' ').next()?.parse::<f64>().ok();
    let sum: f64 = text.split(" τ from ").filter_map(amount_before).sum();
    let change = text.split(" τ (").next().and_then(amount_before).expect("a change");
    assert!((sum / change - 1.0).abs() < 0.05, "{text}");
}

#[test]
fn a_comparison_needs_an_earlier_block_of_a_subnet() {
    let net = Net::new();
    net.run("dev mine 5");
    net.refuses("explain emission -u 1 --block 1", &["no earlier block"]);
    net.says("explain emission -u 1", &["in block 1, and", "no other subnet competes"]);

    net.refuses("explain emission -u 0", &["root gets no new TAO"]);
    net.refuses("explain emission -u 9", &["no such subnet"]);
    for since in [0, 5, 6] {
        net.refuses(&format!("explain emission -u 1 --block 5 --since {since}"), &["after 0 and before 5"]);
    }
}

#[test]
fn depth_maturity_and_the_tax_are_shown_only_where_they_are_on() {
    let net = Net::demo();
    let text = net.says("explain emission", &["OF ALL SHARE"]);
    assert!(!text.contains("tax") && !net.says("explain halving", &[]).contains("burned TAO"), "{text}");

    net.run("dev set-param flow_price_liquidity_k 1000TAO; dev mine 1");
    net.says("explain emission", &["OF ALL DEPTH SHARE"]);

    net.run(&format!("{MAINNETS_POOLS}; stake add -u text -k //Dave -H val-a --amount 300 -y; dev mine 2"));
    net.says("explain emission", &["OF ALL DEPTH MATURE SHARE", "from all pools, and burned", "5 tax"]);
    net.says("explain halving", &["of burned TAO"]);

    // The factors on the screen give the shares before the gate.
    let emission = net.json("explain emission");
    let subnets = emission["subnets"].as_array().expect("subnets");
    let weight = |subnet: &Value| {
        ["moving_price", "depth", "mature"].iter().filter_map(|key| subnet[key].as_f64()).product::<f64>()
    };
    let share = weight(&subnets[0]) / subnets.iter().map(weight).sum::<f64>();
    assert!(
        emission["gate"]["subnets"][0]["before"].as_f64().is_some_and(|real| (real - share).abs() < 1e-9)
    );

    // The tax on the screen is all that the block has burned.
    let burned = |line: &str| number(&net.json(line), "burned");
    let growth = burned("explain halving") - burned(&format!("explain halving --block {}", net.height() - 1));
    let taxes = emission["taxes"].as_array().into_iter().flatten().map(|tax| number(tax, "tao"));
    assert_eq!(taxes.sum::<u64>() + number(&emission, "destroyed"), growth);
}

#[test]
fn dividends_follow_the_owners_split_and_unearned_alpha_is_not_called_withheld() {
    let net = Net::new();
    net.run("subnets set-split -u 1 --owner 10% --validators 30% -k //Alice; dev warp --epochs 1");
    net.all_vote("--uids m1 --weights 1");
    net.epoch();

    let epoch = net.json("explain epoch");
    let validated: u64 =
        epoch["neurons"].as_array().into_iter().flatten().map(|one| number(one, "validated")).sum();
    let paid: u64 = ["takes", "stakers", "root"].iter().map(|key| number(&epoch["sums"], key)).sum();
    assert!(validated.abs_diff(paid) < 100, "{validated} and {paid}");

    net.run("dev set-param ck_burn 50%; subnets register -u 1 -k //Bob -H //new");
    net.run(
        "stake add -u 1 -k //Bob -H //new --amount 500; root register -k //Bob -H //new; dev warp --epochs 3",
    );
    let recycled = number(&net.json("explain epoch")["sums"], "withheld") as f64 / 1e9;
    let sum = format!("{recycled:.4} α was recycled");
    assert!(
        !net.says("explain epoch", &[&sum, "ck_burn recycles a part"]).contains("withheld from the owner")
    );
}
