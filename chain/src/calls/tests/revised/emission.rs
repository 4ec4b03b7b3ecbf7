//! The emission of new subnets, and the preset `mainnet`.

use super::*;

fn create(net: &mut Bare) {
    net.must("//Eve", Call::RegisterNetwork { hotkey: account("//new") });
}

#[test]
fn a_new_subnet_gets_tao_unless_the_genesis_says_otherwise() {
    for (named, expected) in [(None, [false, false, true]), (Some(false), [false; 3])] {
        let change = |mut genesis: Genesis| {
            genesis.new_subnet.remove("emission_enabled");
            genesis.new_subnet.extend(named.map(|value| ("emission_enabled".to_owned(), value.into())));
            genesis
        };
        let found = results_of(change, |net| {
            create(net);
            [1, 3].map(|netuid| params::subnet(&net.state, netuid).emission_enabled)
        });
        assert_eq!(found, expected.map(|is_enabled| [is_enabled; 2]));
    }
}

#[test]
fn a_newborn_subnet_does_not_take_the_tao_of_a_small_network() {
    for exponent in [3, 8] {
        let [old, right] = then_and_now(|net| {
            let param = ParamId::emission_gate_exponent;
            net.must("//Alice", Call::SetParam { netuid: None, param, value: exponent << 64 });
            create(net);
            net.must("//Eve", Call::StartCall { netuid: 3 });
            // A moving price of a millionth, in the block that chooses the bar.
            net.must("//Alice", Call::DevSetMovingPrice { netuid: 3, price: 4_295 });
            net.block.number = 359;
            let held = |net: &Bare| accounts::balance(&net.state, &accounts::subnet_account(3)).units();
            let before = held(net);
            net.next_block();
            held(net) - before
        });
        assert!(old > 990_000_000 && right < 1_000, "{old} and {right} RAO of one TAO");
    }
}

#[test]
fn the_live_settings_have_the_maturity_rate_and_the_parameters_of_root() {
    let found = results_of(Genesis::with_live_settings, |net| {
        net.advance_to(3);
        assert_eq!(violations(&net.state), []);
        let root = params::subnet(&net.state, ROOT);
        let costs_a_tao = subnets::state_of(&net.state, ROOT).expect("root").burn == Tao::whole(1);
        (
            params::network(&net.state).maturity_rate,
            root.immunity_period,
            root.target_registrations,
            costs_a_tao,
        )
    });
    assert_eq!(found, [(934_866, 4_096, 1, false), (934_866, 4_096, 1, false), (311_622, 7_200, 2, true)]);
}
