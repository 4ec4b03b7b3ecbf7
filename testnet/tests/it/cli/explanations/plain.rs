//! `explain` and `compare` use the field's words, give each neuron one role, and keep details for `--formulas`.

use super::Net;
use crate::support::home::Home;

#[test]
fn exact_amounts_and_checks_appear_only_with_formulas() {
    let net = Net::new();
    net.all_vote("--uids m1,m2,m3 --weights 2,1,0");
    net.epoch();

    let most_decimals = |text: &str| {
        let fractions = text.split('.').skip(1);
        fractions.map(|rest| rest.chars().take_while(char::is_ascii_digit).count()).max()
    };
    for topic in [
        "epoch",
        "neuron m1",
        "neuron val-a",
        "weight val-a m1",
        "bond val-a m1",
        "payment miners",
        "emission",
        "price",
        "price --buy 10",
        "stake //Alice",
        "deregistration m1",
        "halving",
    ] {
        let text = net.says(&format!("explain {topic}"), &[]);

        // With a rounded `tao_weight`, a reader could not check a large stake weight. Fees are always exact.
        let rounded = text.replace("5.267697439 %", "").replace("a fee of 0.00075 τ", "");
        assert_eq!(most_decimals(&rounded), Some(4), "{text}");
        assert!(["dust", "state entries", "131,070"].iter().all(|word| !text.contains(word)), "{text}");
    }

    for topic in ["epoch", "neuron m1", "emission"] {
        let text = net.says(&format!("explain {topic} --formulas"), &["dust", "state entries"]);
        assert_eq!(most_decimals(&text), Some(9), "{text}");
    }
}

#[test]
fn the_usual_word_and_the_old_one_have_the_same_definition() {
    let offline = Net(Home::new());
    for (usual, old) in [
        ("rewards", "pay"),
        ("emissions", "emission"),
        ("mainnet", "public network"),
        ("incentive mechanism", "scoring"),
        ("deregistration", "removal"),
        ("//Alice", "development account"),
        ("authorities", "authority"),
    ] {
        let definition = offline.0.taonet(&["explain", usual]);
        assert!(definition.status.success(), "{usual}");
        assert_eq!(definition.stdout, offline.0.taonet(&["explain", old]).stdout, "{usual} and {old}");
    }
    offline.run("explain reward; explain deregistration; explain testnet; explain Subtensor; explain scoring function");
}

#[test]
fn a_word_of_the_glossary_comes_before_a_name_but_not_before_a_uri() {
    let net = Net::of("[[subnet]]\nname = 'testnet'\nvalidators = [{ name = 'reward', stake = 10 }]", &[]);
    net.epoch();

    assert_eq!(net.json("explain deregistration reward"), net.json("explain removal reward"));
    assert_eq!(net.json("explain //Alice"), net.json("explain stake //Alice"));
    assert_eq!(net.json("explain reward")[0]["kind"], "word");
    assert_eq!(net.json("explain testnet")[0]["kind"], "word");
}

#[test]
fn a_neuron_has_one_role_in_all_tables_of_a_comparison() {
    let subnet = "[[subnet]]\nname = 'demo'\nminers = [{ name = 'mia' }, { name = 'bo' }]\n\
                  validators = [{ name = 'ann', stake = 5500 }, { name = 'silent', stake = 4500 }]";
    let net = Net::of(subnet, &[]);
    // The miners earn stake, and so get permits.
    net.run("weights set -u 1 -k ann --uids mia,bo --weights 1,1; dev warp --epochs 3");

    let status = net.json("status").to_string();
    let url = status.split('"').find(|text| text.starts_with("ws://")).expect("an address");
    let compared = net.json(&format!("compare {url} --netuid 1 --set kappa=60%"));
    let coldkeys = compared["coldkeys"].as_array().expect("coldkeys");
    let neurons = compared["subnets"][0]["neurons"].as_array().expect("neurons");

    for (uid, role) in ["validator", "validator", "miner", "miner"].into_iter().enumerate() {
        let coldkey = coldkeys.iter().find(|row| row["name"].to_string().contains(&format!("(UID {uid})")));
        let neuron = neurons.iter().find(|row| row["uid"] == uid);
        for row in [coldkey, neuron] {
            assert_eq!(row.expect("a row")["role"], role, "{row:?}");
        }
    }
}
