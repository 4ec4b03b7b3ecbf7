//! A name means the key that its place calls for.

use super::{balance, json, network, says};
use crate::support::home::{Home, said, text, until};
use std::fs;
use taonet_simulator::scenario::read_setup;
use taonet_subnets::amount::RAO_PER_TAO;

#[test]
fn a_neurons_name_means_the_key_that_its_place_calls_for() {
    let home = network(&["--preset", "demo", "--nodes", "1"]);
    let all = json(&home, "subnets metagraph -u text");

    for name in ["text-3", "val-a"] {
        let hotkey = json(&home, &format!("query hotkey {name}"));
        let (coldkey, hotkey) = (text(&hotkey, "owner"), text(&hotkey, "hotkey"));
        assert!(all["neurons"].as_array().expect("neurons").iter().any(|neuron| neuron["hotkey"] == hotkey));
        let balances = || [coldkey, hotkey].map(|account| balance(&home, account));

        let [cold, hot] = balances();
        says(&home, &format!("dev fund {name} 7 -k //Ferdie"), true, &[]);
        says(&home, &format!("dev fund {name}.cold 1 -k //Ferdie"), true, &[]);
        says(
            &home,
            &format!("wallet transfer -k //Ferdie --to {name}.hot --amount 2"),
            true,
            &[&format!("to {name}.hot")],
        );
        assert_eq!(balances(), [cold + 8 * RAO_PER_TAO, hot + 2 * RAO_PER_TAO]);
        assert_eq!([name.to_owned(), format!("{name}.hot")].map(|name| balance(&home, &name)), balances());

        // The coldkey pays, and the omitted hotkey is the neuron's.
        let staked = json(&home, &format!("stake add -k {name} -u text --amount 1"));
        assert_eq!(staked["signer"], coldkey);
        assert!(json(&home, &format!("stake list {name}")).to_string().contains(hotkey));
        says(&home, &format!("dev impersonate {name} -- remove-stake -u text --amount 0.5"), true, &[]);

        let committed = json(&home, &format!("axon commit -k {name} -u text --data x"));
        assert_eq!(committed["signer"], hotkey);
        says(
            &home,
            &format!("dev impersonate {name} -- serve-axon -u text --ip 10.0.0.1 --port 9"),
            true,
            &[],
        );

        let both = [format!("`{name}.hot`"), format!("`{name}.cold`")];
        says(
            &home,
            &format!("wallet transfer -k {name}.cold --to {name} --amount 1"),
            false,
            &[&both[0], &both[1]],
        );
        says(
            &home,
            &format!("wallet transfer -k {name}.hot --to {name} --amount 1"),
            true,
            &[&format!("by {name}.hot")],
        );
    }

    // Neither an account that says what it is, nor a key of the user, is taken for a neuron.
    says(&home, "wallet transfer -k bob --to bob --amount 1", true, &[]);
    let own = json(&home, "wallet create text-3");
    says(&home, "dev fund text-3 3", true, &[]);
    assert_eq!(balance(&home, text(&own, "account")), 3 * RAO_PER_TAO);
}

const ADDRESS: &str = "5CGV1J3EWSutove69MwQBJkBpRziZmRn1nQ9Rah621nLyVip";
const ETHEREUM: &str = "0x00000000000000000000000000000000000000aa";

#[test]
fn an_address_in_a_network_file_is_funded() {
    let folder = tempfile::tempdir().expect("a folder");
    let [file, export] = ["n.toml", "export"].map(|name| folder.path().join(name).display().to_string());
    let accounts =
        format!("[{{ name = '{ADDRESS}', balance = 777 }}, {{ address = '{ETHEREUM}', balance = 5 }}]");
    fs::write(&file, format!("network.authorities = 1\naccount = {accounts}\nsubnet = [{{ name = 's' }}]\n"))
        .expect("written");

    let home = network(&["--setup", &file]);
    assert_eq!([ADDRESS, ETHEREUM].map(|address| balance(&home, address) / RAO_PER_TAO), [777, 5]);
    assert_eq!(balance(&home, &format!("//{ADDRESS}")), 0);

    says(&home, &format!("export nodes {export} --setup {file}"), true, &[]);
    assert!(fs::read_to_string(format!("{export}/genesis.toml")).expect("a genesis").contains(ADDRESS));

    says(&home, &format!("wallet transfer -k {ADDRESS} --to bob --amount 1"), false, &["only an address"]);
    says(&home, &format!("net add m --miner --coldkey {ADDRESS}"), false, &["looks like an address"]);
    says(&home, &format!("wallet create {ADDRESS}"), false, &["looks like an address"]);
}

#[test]
fn an_address_is_refused_where_a_file_needs_a_name() {
    let mistyped = ADDRESS.replace("Vip", "Viq");
    for line in [
        format!("owner = '{ADDRESS}'"),
        format!("miners = [{{ name = '{ETHEREUM}' }}]"),
        format!("miners = [{{ name = 'm', coldkey = '{ADDRESS}' }}]"),
        format!("[[account]]\nname = '{mistyped}'"),
        format!(
            "[[account]]\ntrades = [{{ subnet = 's', policy = 'whale:2000@100..200' }}]\nname = '{ADDRESS}'"
        ),
    ] {
        let text = format!("[[subnet]]\nname = 's'\n{line}");
        let (line, _, sentence) = read_setup(&text).expect_err(&text).in_file();
        assert!(
            line == text.lines().count() && sentence.contains("looks like an address"),
            "{line}: {sentence}"
        );
    }

    let long_name = "a-very-long-name-for-the-owner-of-this-subnet-2";
    read_setup(&format!("[[subnet]]\nname = 's'\nowner = '{long_name}'\nminers = [{{ name = '0xdead' }}]"))
        .expect("valid");
}

#[test]
fn the_hints_release_a_jailed_node_by_its_name() {
    let home = Home::new();
    home.up_in_real_time(&["--bare", "--nodes", "5"]);
    says(&home, "dev set-param jail_blocks 1", true, &[]);
    says(&home, "dev set-param max_missed_slots 1", true, &[]);
    says(&home, "net kill n4", true, &[]);

    let unjail = "authorities unjail -k n4";
    until("n4 is jailed", || says(&home, "authorities list", true, &["n4"]).contains(unjail));
    says(&home, "dev set-param max_missed_slots 0", true, &[]);
    says(&home, "net restart n4", true, &[]);
    until("the status has the same hint", || said(&home.taonet(&["status"])).contains(unjail));
    says(&home, unjail, true, &["by n4"]);

    says(&home, "dev fund n4 5", true, &["n4 received"]);
    assert_eq!(
        json(&home, "wallet balance n4")["account"],
        json(&home, "wallet balance //authority//4")["account"]
    );
}
