//! A URI has an ed25519 account and an sr25519 account. A name means the one that is in use, or says which it means.

use super::{balance, json, says};
use crate::support::home::{Home, TAONET, number, text};
use std::{fs, process::Command};
use taonet_chain::Keypair;
use taonet_orchestrator::disk;

/// `//Bob` in Substrate's documentation.
const BOB: &str = "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty";

/// `command = false` gives a neuron the keys of the SDK.
const OWNERS: &str = "
network.authorities = 1
[[subnet]]
name = 's'
owner = 'olga'
validators = [
    { name = 'ann', stake = 100, command = false },
    { name = 'val', stake = 50, coldkey = 'mallory', command = false },
]
miners = [
    { name = 'own', coldkey = 'olga', command = false },
    { name = 'ben', coldkey = 'both', command = false },
    { name = 'cat', coldkey = 'both' },
]
[[subnet]]
name = 't'
validators = [{ name = 'ann', stake = 100, command = false }]";

fn start(description: &str) -> Home {
    let home = Home::new();
    let file = home.0.path().join("n.toml");
    fs::write(&file, description).expect("written");
    home.up(&["--setup", &file.display().to_string(), "--blocks", "instant"]);
    home
}

/// The address of the `hotkey` or the `coldkey` of a UID.
fn on_chain(home: &Home, uid: usize, key: &str) -> String {
    text(&json(home, "subnets metagraph -u 1")["neurons"][uid], key).to_owned()
}

/// Each of the names must mean this address, without a note.
#[track_caller]
fn mean(home: &Home, names: &[&str], address: &str) {
    for name in names {
        let said = says(home, &format!("wallet balance {name}"), true, &[]);
        let first = said.split(" balance ").next().expect("the line of the account");
        assert!(first.contains(address) && !said.contains("is read as"), "{name} is not {address}: {said}");
    }
}

#[test]
fn the_names_of_a_neuron_with_the_keys_of_the_sdk_mean_those_keys() {
    let subnet = "[[subnet]]\nname = 's'\nvalidators = [{ name = 'ann', stake = 100, command = false }]";
    let home = start(&format!("network.authorities = 1\n{subnet}"));
    let metagraph = json(&home, "subnets metagraph -u 1");
    let ann = &metagraph["neurons"][0];
    let before = balance(&home, text(ann, "coldkey"));
    says(&home, "wallet transfer --to ann.cold --amount 5", true, &["to ann.cold"]);
    says(&home, "wallet transfer --to ann.hot --amount 2", true, &[]);
    assert_eq!(balance(&home, text(ann, "coldkey")) - before, 5_000_000_000);
    assert_eq!(balance(&home, text(ann, "hotkey")), 2_000_000_000);
    says(&home, "stake remove -k ann.cold -H ann -u 1 --amount 1", true, &[]);
    says(&home, "weights set -k ann -u 1 --uids 0 --weights 1", true, &["by ann"]);
    says(&home, "weights set -k ann -u 1 --uids 0, --weights 1", false, &["an extra comma"]);
}

#[test]
fn an_owner_has_the_key_that_owns_its_neurons() {
    let home = start(OWNERS);
    mean(&home, &["ann.hot", "ann-2.hot"], &on_chain(&home, 0, "hotkey"));
    mean(&home, &["ann", "ann.cold", "ann-1.cold"], &on_chain(&home, 0, "coldkey"));
    let mallory = on_chain(&home, 1, "coldkey");
    says(&home, "wallet create copy --seed val.cold", true, &[]);
    mean(&home, &["mallory", "val.cold", "sdk://mallory", "copy"], &mallory);
    let before = balance(&home, &mallory);
    says(&home, "wallet transfer --to mallory --amount 5", true, &[]);
    assert_eq!(balance(&home, &mallory) - before, 5_000_000_000);
    says(&home, "stake remove -k mallory -H val -u 1 --amount 1", true, &[]);

    // Another computer has only the network file.
    let (other, status) = (Home::new(), json(&home, "status"));
    let mut remove = Command::new(TAONET);
    remove
        .args("stake remove -k mallory -H val -u 1 --amount 1 --rpc".split(' '))
        .arg(text(&status["nodes"][0], "rpc"));
    remove.env("TAONET_HOME", other.0.path()).env("TAONET_SETUP", home.0.path().join("n.toml"));
    let output = remove.output().expect("taonet runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn an_owner_with_both_keys_is_told_which_one_was_taken() {
    let home = start(OWNERS);
    mean(&home, &["ben.cold", "sdk://both"], &on_chain(&home, 3, "coldkey"));
    let of_cat = on_chain(&home, 4, "coldkey");
    mean(&home, &["cat.cold"], &of_cat);
    says(&home, "wallet balance both", true, &[&of_cat, "the ed25519 key //both", "uses sdk://both"]);
    says(&home, "wallet transfer -k olga --to bob --amount 1", true, &["key //olga", "uses sdk://olga"]);
    says(&home, "wallet transfer --to //both --amount 1", true, &["uses sdk://both"]);
    says(&home, "wallet transfer -k //mallory --to bob --amount 1", true, &["uses sdk://mallory"]);
    says(&home, "wallet balance mallory", true, &["the sr25519 key sdk://mallory", "uses //mallory"]);
    assert!(!says(&home, "wallet balance both --quiet", true, &[]).contains("is read as"));
}

#[test]
fn the_genesis_balance_of_an_unused_ed25519_account_does_not_let_it_be_paid() {
    let home = start(OWNERS);
    for (uri, meant) in [("//ann", "`sdk://ann`"), ("//mallory", "`sdk://mallory`"), ("//val", "`val.cold`")]
    {
        let before = balance(&home, uri);
        for line in [format!("wallet transfer --to {uri} --amount 1"), format!("dev fund {uri} 1")] {
            says(&home, &line, false, &["nothing was sent", meant]);
        }
        assert_eq!(balance(&home, uri), before);
    }

    // These are a built-in neuron, a subnet's owner, a stranger, and an account that is named by its address.
    let address = Keypair::from_uri("//ann").expect("a key").account().to_string();
    for account in ["//cat", "//olga", "//zoe", &address] {
        says(&home, &format!("wallet transfer --to {account} --amount 1"), true, &[]);
    }

    // An account that has signed is in use.
    says(&home, "wallet transfer -k //ann --to //zoe --amount 1", true, &[]);
    says(&home, "wallet transfer --to //ann --amount 1", true, &["uses sdk://ann"]);
}

#[test]
fn names_outlast_their_neuron_and_a_saved_network() {
    let home = start(OWNERS);
    says(&home, "wallet transfer --to //zoe --amount 1", true, &[]);
    let added = json(&home, "net add new --miner -u 1 --coldkey nora --run=");
    json(&home, "net add late --miner -u 1 --coldkey zoe --run=");
    says(&home, "wallet balance zoe", true, &["the ed25519 key //zoe", "uses sdk://zoe"]);
    says(&home, "net remove new val", true, &[]);
    let (file, copy) = (home.0.path().join("saved").display().to_string(), Home::new());
    says(&home, &format!("save {file}"), true, &[]);
    json(&copy, &format!("up --detach --state {file}"));
    for home in [&home, &copy] {
        mean(home, &["nora", "new", "new.cold"], text(&added, "coldkey"));
        mean(home, &["new.hot"], text(&added, "hotkey"));
        mean(home, &["val.hot"], &on_chain(home, 1, "hotkey"));
        says(home, "stake remove -k val.cold -H val -u 1 --amount 1", true, &[]);
    }
}

#[test]
fn the_accounts_that_a_localnet_prints_can_be_named() {
    let home = Home::new();
    home.up(&["--preset", "localnet", "--nodes", "1"]);
    mean(&home, &["sdk://Bob"], BOB);
    let [bob, zed] =
        ["//Bob", "//Zed"].map(|uri| Keypair::from_uri(uri).expect("a key").account().to_string());
    for (line, of_sdk, address) in [
        ("wallet transfer --to bob --amount 1", "sdk://Bob", &bob),
        ("wallet transfer --to //Bob --amount 1 --yes --quiet", "sdk://Bob", &bob),
        ("dev fund //Zed 10", "sdk://Zed", &zed),
        // The first attempt must not have made it known.
        ("dev fund //Zed 10", "sdk://Zed", &zed),
        ("subnets register -u 1 -H //Zed", "sdk://Zed", &zed),
    ] {
        says(&home, line, false, &[&format!("`{of_sdk}`"), address]);
    }
    assert_eq!(balance(&home, "//Zed"), 0);

    for account in ["sdk://Zed", &zed, "//Zed"] {
        says(&home, &format!("dev fund {account} 10"), true, &[]);
    }
    assert_eq!(["sdk://Zed", "//Zed"].map(|uri| balance(&home, uri)), [10_000_000_000, 20_000_000_000]);
    assert!(!says(&home, "wallet transfer --to //Zed --amount 1", true, &[]).contains("sdk://Alice"));

    assert_eq!(text(&json(&home, "wallet transfer -k sdk://Bob --to sdk://Eve --amount 1"), "signer"), BOB);
    says(&home, "wallet balance sdk://bob", true, &["//bob is not //Bob"]);
}

#[test]
fn where_only_ed25519_works_a_name_means_what_it_meant_in_0_1_0() {
    let home = start(&OWNERS.replace("name = 's'", "name = 'text'"));
    for (name, uri) in [("mallory", "//mallory"), ("ann.cold", "//ann")] {
        let (before, note) = (balance(&home, uri), format!("`{name}` is read as {uri}"));
        let said = says(&home, &format!("ask text a~___ -k {name}"), true, &[&note]);
        assert_eq!(said.matches("note: `").count(), 1, "{said}");
        assert!(balance(&home, uri) < before);
        says(&home, &format!("channel close -k {name} -H cat -u 1"), true, &[&note]);
        assert!(number(&json(&home, &format!("channel show {name} -H cat -u 1")), "closes_at") > 0);
        // A miner reads its key before its method.
        says(&home, &format!("miner -u 1 -k {name} --method none"), false, &[&note, "unknown method"]);
        let account = Keypair::from_uri(uri).expect("a key").account().to_string();
        says(&home, &format!("validator -u 1 -k {name} --questions none"), false, &[&note, &account]);
        let [hash, signature] = [32, 64].map(|bytes| "00".repeat(bytes));
        let unsigned = serde_json::json!({"branch": 0, "total": 1, "question": hash, "signature": signature});
        says(
            &home,
            &format!("channel collect -u 1 -k cat --limit-price 9 {name} {unsigned}"),
            false,
            &[&note],
        );
    }
    says(&home, "ask text a~___ -k sdk://mallory", false, &["sr25519"]);
    says(&home, "channel show val -H cat -u 1", true, &["`val.cold` is read as //mallory"]);
    for key in ["sdk://mallory", "val"] {
        says(&home, &format!("miner -u 1 -k {key} --method none"), false, &["sr25519"]);
    }
    let names = disk::Home::at(home.0.path()).records()[0].names();
    assert!(names.contains(&("mallory".into(), "//mallory".into())), "{names:?}");
    assert!(names.iter().all(|(_, uri)| Keypair::from_uri(uri).is_ok()), "{names:?}");
}
