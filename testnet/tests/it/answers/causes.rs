//! `explain neuron` names the first cause for which a neuron earned nothing, and not one of its consequences.

use super::Net;

impl Net {
    /// Checks the first sentences about a neuron.
    #[track_caller]
    fn explains(&self, neuron: &str, phrase: &str) {
        let explained = self.json(&format!("explain neuron {neuron} -u 1"));
        let summary = explained["neuron"]["summary"].as_str().expect("a summary");
        assert!(summary.contains(phrase), "`{phrase}` is missing in: {summary}");
    }
}

#[test]
fn a_validator_needs_stake_then_a_permit_then_weights_then_bonds() {
    let net = Net::new();
    net.run("subnets register -u 1 -k //Bob -H //new");
    net.epoch();
    net.explains("val-a", "so validators are paid by stake");
    net.explains("new", "earned no dividends: it has no stake weight");

    net.run("stake add -u 1 -k //Bob -H //new --amount 10; dev set-param stake_threshold 100000000000");
    net.all_vote("--uids m1 --weights 1");
    net.epoch();
    net.explains("new", "is below the stake_threshold of 100.0000 α");
    net.run("dev set-param stake_threshold 0");
    net.epoch();
    net.explains("new", "only epochs give permits, and it gets one now");
    net.epoch();
    net.explains("new", "earned no dividends: it never set weights");
    net.run("weights set -u 1 -k //new --uids m2 --weights 1");
    net.epoch();
    net.explains("new", "none of the miners that it rates has κ = 50.00 %");

    net.set("bonds_moving_average 100%");
    net.run("weights set -u 1 -k //new --uids m1 --weights 1");
    net.epoch();
    net.explains("new", "no bond can grow");
    net.set("max_allowed_validators 2");
    net.run("dev warp --epochs 2");
    net.explains("val-c", "only the 2 largest stakes get one (max_allowed_validators), and it is in place 3");
}

#[test]
fn a_parent_earns_through_its_child() {
    let net = Net::with(&["--runtime", "495"]);
    net.run("subnets register -u 1 -k //Bob -H //new; stake add -u 1 -k //Bob -H //new --amount 500");
    net.run("root register -k //Bob -H //new");
    net.all_vote("--uids m1 --weights 1");
    net.run("dev warp --epochs 3");
    net.explains("new", "it lends 100.00 % of its stake weight to val-a, and earns through that");
    net.says("explain neuron new -u 1", &["without the stake that it lends"]);
}

#[test]
fn a_miner_hears_why_the_weights_are_missing() {
    let net = Net::new();
    net.epoch();
    net.explains(
        "m1",
        "no validator had weights that count. The vote of val-a is missing: it never set weights",
    );
    net.run("axon set 1 -k m3 --ip 192.0.2.1 --port 9");
    net.all_vote("--uids m1 --weights 1");
    net.run("axon set 1 -k m2 --ip 192.0.2.1 --port 9");
    net.epoch();
    net.explains("m2", "mined nothing: it published its axon in block");
    net.explains("m3", "mined nothing: the validators gave it no weight.");
    net.explains("m4", "mined nothing: it has published no axon and no commitment");

    net.set("commit_reveal_enabled true; reveal_period 3");
    net.all_vote("--uids m3 --weights 1");
    net.epoch();
    net.explains("m3", "newer commits are still hidden");
}

#[test]
fn a_subnet_without_emission_is_the_first_cause() {
    let net = Net::new();
    net.set("registration_allowed false");
    net.refuses("explain neuron m1", &["no epochs", "registration is off"]);
    net.set("registration_allowed true");
    net.epoch();
    net.set("registration_allowed false");
    net.says("explain neuron m1", &["no epochs", "registration is off"]);
}

#[test]
fn a_moving_price_that_cannot_follow_the_price_has_a_remark() {
    Net::new().says("explain emission", &["a price above 1 counts as 1"]);
}
