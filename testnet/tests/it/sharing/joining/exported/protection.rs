//! What protects an exported network: `restrict_dev`, confirmations, the check for a key that runs twice, and the
//! reports of jail.

use super::{Export, own_hosts};
use crate::{
    sharing::joining::{Background, ip, status},
    support::home::{number, refused, run, said, until},
};
use std::{fs, path::Path, process::Command};
use taonet_chain::{Genesis, Keypair, ethereum::DEV_KEYS, params::runtimes::Runtime};

impl Export {
    /// Changes the genesis before the first start.
    fn edit_genesis(&self, edit: impl FnOnce(Genesis) -> Genesis) {
        fs::write(self.dir.join("genesis.toml"), edit(self.config(0).genesis).to_toml()).expect("written");
    }

    fn wait_for_more_blocks(&self, count: u64) {
        let height = || number(&status(self.node(0, "rpc")), "height");
        let goal = height() + count;
        until("more blocks", || height() >= goal);
    }

    fn account_of_node(&self, index: usize) -> String {
        self.config(index).key.account().to_string()
    }
}

#[test]
fn the_command_of_the_changelog_closes_a_network_of_revision_4() {
    let export = Export::new(None, &format!("--blocks 100ms {}", own_hosts(241, 1)));
    export.edit_genesis(|mut genesis| {
        genesis.params.remove("restrict_dev");
        genesis.with_runtime(Runtime::up_to(495)).with_revision("4".parse().expect("a revision"))
    });
    let node = export.start(0);
    let stranger = |line: &str| {
        let line = format!("--json --rpc {} {line} -k //Zed", export.node(0, "rpc"));
        said(&export.home.taonet(&Vec::from_iter(line.split(' '))))
    };
    let zed = Keypair::from_uri("//Zed").expect("a key").account();

    assert!(stranger("dev fund //Zed 5").contains("CannotPayFee"));
    export.run(0, &format!("dev fund {zed} 1 --key keys/sudo"));
    assert!(stranger("dev fund //Zed 5").contains("Funded"));

    let command = "dev set-param restrict_dev true --key keys/sudo";
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../CHANGELOG.md");
    assert!(fs::read_to_string(page).expect("the page").contains(command));
    export.run(0, command);

    drop(node);
    let _node = export.start(0);
    for line in ["dev fund //Zed 5", "dev set-param restrict_dev false", "dev set-param -u 1 tempo 30"] {
        let answer = stranger(line);
        assert!(answer.contains("DevelopmentRestricted"), "{line}: {answer}");
    }

    let answer = stranger("tx transfer --to //Bob --amount 900");
    assert!(answer.contains("InsufficientBalance") && !answer.contains("dev fund"), "{answer}");
    export.run(0, &format!("dev fund {zed} 1 --key keys/sudo"));
}

#[test]
fn a_risky_transaction_needs_confirmation() {
    let export = Export::new(None, &format!("--blocks 100ms {}", own_hosts(240, 1)));
    let _node = export.start(0);
    let home = &export.home;
    let rpc = export.node(0, "rpc");

    // The folder's name has a space, so the keys get names.
    run(home, "wallet create me");
    let keys = home.0.path().join("keys");
    fs::copy(export.dir.join("keys/sudo"), keys.join("owner")).expect("copied");
    fs::copy(export.dir.join("keys/judge.hot"), keys.join("hot")).expect("copied");
    let as_owner = |line: &str| format!("--rpc {rpc} {line} -k owner");

    let before = export.run(0, "wallet balance owner");
    let address = Keypair::from_uri("//Eve").expect("a key").account().to_string();
    for recipient in ["bob", "m1", "//judge", "//judge//cold", "sdk://Bob", &address, DEV_KEYS[1].0] {
        refused(home, &as_owner(&format!("wallet transfer --to {recipient} --amount 1")), "secret is public");
    }
    for (line, says) in [
        ("--quiet wallet transfer --to bob --amount 1", "Use --yes"),
        ("dev fund bob 1", "secret is public"),
        ("governance hand-over bob", "secret is public"),
        ("stake add -H hot -u 1 --amount 4000", "loses much of its value"),
        ("stake add -H hot -u tour --amount 1", "any owner can name a subnet"),
        ("authorities set --authority me", "can stop the chain"),
        ("wallet transfer --to bob --amount 9000000", "InsufficientBalance"),
    ] {
        refused(home, &as_owner(line), says);
    }

    let line = as_owner("wallet transfer --to bob --amount 1 --dry-run");
    let preview = home.taonet(&Vec::from_iter(line.split(' ')));
    assert!(preview.status.success() && said(&preview).contains("secret is public"), "{}", said(&preview));
    assert_eq!(export.run(0, "wallet balance owner")["balance"], before["balance"]);
    assert!(number(&before, "balance") > 0);

    for line in [
        "wallet transfer --to me --amount 1",
        "stake add -H hot -u 1 --amount 1",
        "subnets register -H me -u 0",
        "stake add -H me -u 0 --amount 12000",
        "--yes stake add -H hot -u 1 --amount 4000",
        "--yes wallet transfer --to bob --amount 5",
    ] {
        run(home, &as_owner(line));
    }

    // A development key has nothing to protect.
    run(home, &format!("--rpc {rpc} wallet transfer --to eve --amount 1 -k bob"));
}

#[test]
fn a_second_node_with_the_same_key_stops_without_voting() {
    let export = Export::new(None, &format!("--blocks 100ms --hosts {},{}", ip(242), ip(243)));
    let _nodes = [export.start(0), export.start(1)];
    export.wait_for_more_blocks(3);

    // Only the key and the settings are copied to another host.
    let spare = export.dir.join("spare");
    let settings = fs::read_to_string(export.dir.join("n1/node.toml")).expect("the settings");
    fs::create_dir(&spare).expect("a folder");
    fs::copy(export.dir.join("n1/key"), spare.join("key")).expect("copied");
    fs::write(spare.join("node.toml"), settings.replace(&ip(243), &ip(244))).expect("written");

    let mut second = Background::start(&export.home, &["node", "--dir", spare.to_str().expect("UTF-8")]);
    second.after("another node is running with this node's key");
    assert_eq!(second.child.wait().expect("it ends").code(), Some(78));
    assert!(!spare.join("last-signed").exists());

    export.wait_for_more_blocks(3);
}

#[test]
fn copied_folders_resume_the_chain_but_a_copy_stops_beside_its_original() {
    let export = Export::new(None, &format!("--blocks 100ms --hosts {},{}", ip(231), ip(232)));
    let nodes = [export.start(0), export.start(1)];
    export.wait_for_more_blocks(3);
    drop(nodes);

    for (from, to) in [("n0", "moved0"), ("n1", "moved1"), ("n1", "spare")] {
        let copied = Command::new("cp").args(["-Rp", from, to]).current_dir(&export.dir).status();
        assert!(copied.expect("cp runs").success());
    }
    let start = |name: &str| {
        let dir = export.dir.join(name);
        Background::start(&export.home, &["node", "--dir", dir.to_str().expect("UTF-8")])
    };

    // Version 0.8.0 noted here in which folder the node had run.
    fs::write(export.dir.join("moved0/has-blocks"), "This node has had blocks.\nfolder 12-34\n")
        .expect("written");

    let moved = [start("moved0"), start("moved1")];
    until("the node answers", || !status(export.node(0, "rpc")).is_null());
    export.wait_for_more_blocks(5);
    assert!(moved.iter().all(|node| !node.said().contains("is not voting")));

    let file = export.dir.join("spare/node.toml");
    let settings = fs::read_to_string(&file).expect("the settings");
    fs::write(file, settings.replace(&ip(232), &ip(233))).expect("written");

    let mut second = start("spare");
    second.after("another node is running with this node's key");
    assert_eq!(second.child.wait().expect("it ends").code(), Some(78));
    export.wait_for_more_blocks(3);
}

#[test]
fn a_jailed_node_says_why_and_the_fix_gives_it_its_seat_back() {
    let file =
        "network = { slot_ms = 100, params = { era_length = 10, max_missed_slots = 1, jail_blocks = 1 } }";
    let export = Export::new(Some(file), &own_hosts(245, 2));
    export.edit_genesis(|mut genesis| {
        genesis.authorities[0].power = 3;
        genesis
    });

    let _first = export.start(0);
    until("n1 is jailed", || export.run(0, "authorities list").to_string().contains("missed slots"));
    // On a busy computer, n1 could otherwise be jailed a second time.
    export.run(0, "dev set-param max_missed_slots 0 --key keys/sudo");
    export.run(0, &format!("dev fund {} 1 --key keys/sudo", export.account_of_node(1)));

    let late = export.start(1);
    late.after("this node has lost its seat");
    assert!(late.after("this node was jailed").contains("missed too many of its slots"));

    let fix = format!("authorities unjail -H {}", export.account_of_node(1));
    until("the status has the fix", || {
        said(&export.home.taonet(&["--json", "status", "--rpc", export.node(1, "rpc")])).contains(&fix)
    });

    export.run(0, &format!("{fix} --key n1/key"));
    late.after("this node is no longer jailed");
    late.after("this node has gained a seat");
    assert!(!export.health().contains("jailed"));
}
