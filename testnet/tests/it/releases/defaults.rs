//! New networks have today's defaults, and a chain that was created with older ones is still found by its file.

use super::network_files::replace_key;
use crate::support::home::{Home, refused, run};
use std::fs;
use taonet_chain::{
    Genesis,
    params::{revisions::Revision, runtimes::Runtime},
};
use taonet_simulator::{
    network_file::Defaults,
    scenario::{self, Document, Report, read_setup},
};

const SUBNET: &str = r#"[[subnet]]
name = "mine"
validators = [{ name = "judge", stake = 5000 }]
miners = [{ name = "m" }]
"#;

const UP: &str = "up -d --bare --no-sync --sdk-port 0";

/// Writes a network file with one node, and returns its path.
fn write(home: &Home, network: &str) -> String {
    let file = home.0.path().join("subnet.toml");
    fs::write(&file, format!("[network]\nauthorities = 1\n{network}\n{SUBNET}")).expect("written");
    file.display().to_string()
}

/// The hash that 0.10.0 stored for a network file.
fn old_hash(file: &str) -> String {
    let mut setup =
        Document::new(&fs::read_to_string(file).expect("a file")).setup_of_any_age().expect("valid");
    setup.network.defaults = Defaults::Old;
    setup.network.params.insert("revision".into(), 4.into());
    setup.genesis().expect("valid").hash().to_string()
}

fn genesis_in(home: &Home, folder: &str) -> Genesis {
    let text = fs::read_to_string(home.0.path().join(folder).join("genesis.toml")).expect("a genesis");
    Genesis::from_toml(&text).expect("valid")
}

/// Runs a scenario on the chain that 0.10.0 and earlier made of it.
pub(crate) fn run_with_old_defaults(text: &str) -> Report {
    run_with(Defaults::Old, text)
}

pub(super) fn run_with(defaults: Defaults, text: &str) -> Report {
    let mut checked = scenario::read::read(text).expect("a scenario");
    checked.scenario.setup.network.defaults = defaults;
    let mut backend = scenario::start(&checked).expect("it starts");
    scenario::run(&checked, &mut *backend, &mut |_| {}).expect("it runs")
}

#[test]
fn the_shortest_file_has_the_genesis_that_0_10_0_gave_with_two_more_keys() {
    let genesis = read_setup(&format!("revision = 4\n{SUBNET}")).expect("valid").genesis().expect("valid");
    assert_eq!(
        genesis.hash().to_string(),
        "a7b43f34d397df46256b4e7a67aa6cfb3a51465955630ec942e5654a3d18bf54"
    );
}

#[test]
fn a_new_genesis_names_its_rules() {
    let home = Home::new();
    let file = write(&home, "runtime = 425\nrevision = 1");
    let latest = Runtime::LATEST.number.to_string();
    let revision = Revision::LATEST.to_string();
    let table = [
        ("dev", "--nodes 1".to_owned(), [&*latest, &*revision]),
        ("older", "--nodes 1 --runtime 425".to_owned(), ["425", &*revision]),
        ("oldest", format!("--setup {file}"), ["425", "1"]),
    ];

    for (name, options, expected) in table {
        run(&home, &format!("{UP} --name {name} {options}"));
        let Genesis { runtime, revision, params, .. } = genesis_in(&home, name);
        let named = [runtime.expect(name).number.to_string(), revision.expect(name).to_string()];
        assert_eq!(named, expected, "{name}");
        assert_eq!(params["sdk_reveal_timing"], true.into(), "{name}");
    }
}

#[test]
fn a_file_resumes_the_chain_that_0_10_0_made_of_it() {
    // The hashes are those that 0.10.0 stored. The newest runtime refuses the second file.
    let table = [
        ("preset = 'mainnet'", "8f89bdd13a4b2ad52de67bf60c71ed222725c399a77e6551dced0fd4f055b7b4"),
        (
            "params.subnet_owner_cut = '90%'",
            "d627bff6003efb16a4bb9ddae34351417510f0c06b62bb14f89406b26ac6b0b9",
        ),
    ];

    for (network, hash) in table {
        let home = Home::new();
        let file = write(&home, network);
        assert_eq!(old_hash(&file), hash);

        let up = format!("{UP} --name kept --blocks manual --setup {file}");
        run(&home, &format!("{up} --runtime 425"));
        replace_key(&home.0.path().join("kept/created.json"), "setup", hash);
        assert_eq!(run(&home, &up)["resumed"], true);

        write(&home, &format!("{network}\nparams.era_length = 7"));
        refused(&home, &up, "describes a different genesis");
    }
}

#[test]
fn a_scenario_need_be_valid_only_under_the_runtime_of_the_flag() {
    let home = Home::new();
    let file = write(&home, "params.subnet_owner_cut = '90%'");
    let network = fs::read_to_string(&file).expect("read");
    fs::write(&file, format!("schema = 1\nname = 'cut'\ntime.until.blocks = 2\n{network}")).expect("written");

    refused(&home, &format!("scenario run {file}"), "owner_cut");
    run(&home, &format!("scenario run {file} --runtime 425"));
    run(&home, &format!("compare {file} --runtime 425 --set tempo=20"));
}

#[test]
fn a_chain_with_an_ambiguous_integer_resumes_with_its_old_file_and_with_the_corrected_one() {
    for original in ["600000", "'600000 raw'"] {
        let home = Home::new();
        let up = |value: &str| {
            let file = write(&home, &format!("params.stake_threshold = {value}"));
            format!("{UP} --name kept --blocks manual --setup {file}")
        };
        refused(&home, &up("600000"), "600000 raw");
        refused(&home, &format!("{} --runtime 425", up("600000")), "600000 raw");

        run(&home, &format!("{} --runtime 425", up("'600000 raw'")));
        let hash = old_hash(&write(&home, &format!("params.stake_threshold = {original}")));
        replace_key(&home.0.path().join("kept/created.json"), "setup", &hash);
        for value in [original, "'600000 raw'"] {
            assert_eq!(run(&home, &up(value))["resumed"], true, "{value}");
        }
        refused(&home, &up("'600000 alpha'"), "describes a different genesis");
    }
}

#[test]
fn a_scenario_resumes_a_chain_whose_network_file_has_an_ambiguous_integer() {
    let home = Home::new();
    let scenario = home.0.path().join("scenario.toml");
    fs::write(&scenario, "schema = 1\nname = 's'\nsetup = 'subnet.toml'\ntime.until.blocks = 2\n")
        .expect("written");
    let up = format!("{UP} --name kept --blocks manual --setup {}", scenario.display());

    write(&home, "params.stake_threshold = 5000");
    refused(&home, &up, "subnet.toml: line 3");
    refused(&home, &format!("scenario run {}", scenario.display()), "subnet.toml: line 3");

    write(&home, "params.stake_threshold = '5000 raw'");
    run(&home, &format!("{up} --runtime 425"));
    let file = write(&home, "params.stake_threshold = 5000");
    replace_key(&home.0.path().join("kept/created.json"), "setup", &old_hash(&file));
    assert_eq!(run(&home, &up)["resumed"], true);
}

#[test]
fn a_chain_that_took_an_address_for_a_name_resumes() {
    let home = Home::new();
    let up = format!("{UP} --name kept --blocks manual --setup {}", write(&home, ""));
    run(&home, &format!("{up} --runtime 425"));

    // Today the first table funds the address, and the second is refused.
    let address = "5CGV1J3EWSutove69MwQBJkBpRziZmRn1nQ9Rah621nLyVip";
    let file = write(
        &home,
        &format!("[[account]]\nname = '{address}'\n[[subnet]]\nname = 's'\nowner = '{address}'"),
    );
    replace_key(&home.0.path().join("kept/created.json"), "setup", &old_hash(&file));
    assert_eq!(run(&home, &up)["resumed"], true);
}

#[test]
fn the_flag_mainnet_means_the_same_as_the_key_and_an_export_gets_no_additions() {
    let home = Home::new();
    let up = format!("{UP} --blocks manual --setup {}", write(&home, ""));
    run(&home, &format!("{up} --name flag --preset mainnet"));
    assert_eq!(run(&home, &format!("{up} --name flag --preset mainnet"))["resumed"], true);
    assert_eq!(run(&home, &format!("{up} --name flag"))["resumed"], true);

    let file = write(&home, "preset = 'mainnet'");
    run(&home, &format!("{up} --name key"));
    assert_eq!(run(&home, &format!("{up} --name key --preset mainnet"))["resumed"], true);
    let of_key = genesis_in(&home, "key");
    assert_eq!(Genesis { id: of_key.id.clone(), ..genesis_in(&home, "flag") }, of_key);
    assert_eq!(of_key.subnets.len(), 3);
    assert_eq!(of_key.subnets[0].neurons[0].hotkey, of_key.subnets[0].owner_hotkey);

    run(&home, &format!("export nodes {} --setup {file}", home.0.path().join("exported").display()));
    let exported = genesis_in(&home, "exported");
    assert_eq!((exported.subnets.len(), exported.subnets[0].neurons.len()), (1, 2));
}

#[cfg(target_os = "linux")]
#[test]
fn a_new_host_joins_an_old_chain_even_if_it_starts_first() {
    use crate::{
        sharing::joining::{Background, ip, status},
        support::home::until,
    };

    // The folder that version 0.2.0 writes for this file.
    const STORED: &str = "lab-27a19adc";
    let [old, new] = [Home::new(), Home::new()];
    let file = old.0.path().join("lab.toml").display().to_string();
    fs::write(&file, "[network]\nauthorities = 2\n").expect("written");
    fs::create_dir(old.0.path().join(STORED)).expect("a folder");

    let hosts = [ip(181), ip(182)];
    let list = hosts.join(",");
    let start = |home, name| {
        Background::start(home, &["start", name, "--setup", &file, "--hosts", &list, "--insecure"])
    };
    let has_blocks = |index: usize| {
        let rpc = format!("http://{}:{}", hosts[index], taonet_orchestrator::lifecycle::RPC_PORT);
        status(&rpc)["height"].as_u64().is_some_and(|height| height > 1)
    };

    let first_nodes = [start(&old, "n0"), start(&old, "n1")];
    until("the old chain has blocks", || has_blocks(0) && has_blocks(1));
    drop(first_nodes);

    let newcomer = start(&new, "n1");
    newcomer.after("has no data yet");
    let _old_host = start(&old, "n0");
    until("the new host has the old blocks", || has_blocks(1));
    assert!(new.0.path().join(STORED).join("n1/key").exists());
}
