//! A fixed note or legend appears only where it is true.

use super::Net;

#[test]
fn a_price_above_1_is_said_to_count_as_1_only_where_it_does() {
    let note = "a price above 1 counts as 1";
    let subnet = |name, tao| format!("[[subnet]]\nname = '{name}'\ntao = {tao}\nalpha = 10000\n");
    let net = Net::of(&(subnet("small", 12_500) + &subnet("large", 37_500)), &[]);
    net.run("dev mine 1");
    assert!(!net.says("explain emission", &["25.00 %", "75.00 %"]).contains(note));
    net.run("dev set-param subnet_moving_alpha 1.0; dev set-param ema_price_halving 0 -u 2");
    net.set("ema_price_halving 0");
    net.run("dev mine 2");
    net.says("explain emission", &["50.00 %", note]);
}

#[test]
fn the_metagraph_says_what_its_columns_mean() {
    let net = Net::new();
    net.says("subnets metagraph 1", &["EMISSION is what the last epoch assigned"]);
    assert!(!net.says("subnets metagraph 0", &["STAKE(τ)"]).contains("last epoch"));
}

#[test]
fn stake_on_root_is_no_purchase() {
    let net = Net::new();
    for (verb, done) in [("add", "staked 5.0000 τ with val-a on root"), ("remove", "τ from val-a on root")]
    {
        let text = net.says(&format!("stake {verb} -u 0 -k //Dave -H val-a --amount 5 -y"), &[done]);
        assert!(!text.contains('α') && !text.contains("pool"), "{text}");
    }
}

#[test]
fn rules_that_are_switched_off_are_not_stated() {
    let net = Net::new();
    net.set("bonds_moving_average 100%");
    net.run("dev set-param injection_rule block_emission; dev set-param share_rule flow");
    net.all_vote("--uids m1 --weights 1");
    net.epoch();
    net.says("explain bond val-a m1", &["has no bond with m1: no bond can grow"]);
    net.says("explain emission", &["recycled by the chain"]);
    net.run("stake remove -u 1 -k //Alice -H val-a --amount 100 -y");
    assert!(!net.says("explain price", &[]).contains("a claim sells it"));
}

#[test]
fn an_immune_member_of_root_is_not_said_to_be_removed_next() {
    let net = Net::new();
    net.run("dev set-param immunity_period 100 -u 0; root register -k //Two -H m1");
    net.says("explain removal m1 -u 0", &["m1 is safe for now: immunity protects it"]);
}
