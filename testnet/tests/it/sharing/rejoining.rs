//! A colleague's node that has to fetch the chain again, and one from which the owner's node fetches it.

mod old_chains;

use crate::{
    sharing::joining::{Background, free_address, level, run, status},
    support::home::{Home, nodes, text, until},
};
use std::{fs, path::Path};
use taonet_node::Settings;

const OPTIONS: &str = "--bare --nodes 1 --blocks instant --no-sync";

/// Sends a transfer, and waits for its block.
fn makes_a_block(home: &Home) {
    let height = || home.height();
    let before = height();
    run(home, "wallet transfer -k //Alice --to //Zed --amount 1 --no-wait");
    until("the transfer has a block", || height() > before);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_revert_stops_no_chain_that_needs_one_colleague_while_another_is_away() {
    let (home, theirs, address) = (Home::new(), Home::new(), free_address(81));
    run(&home, &format!("up -d {OPTIONS} --listen {address}"));
    let [ann, ben] =
        ["ann", "ben"].map(|name| Background::start(&theirs, &["start", name, "--join", &address]));
    let seats = format!("--authority {} --authority {}", ann.after("Account"), ben.after("Account"));
    let rpc = ann.after("RPC");
    until("ann has all peers", || status(&rpc)["peers"] == 2);
    run(&home, &format!("authorities set --authority //Bob=2 {seats}"));
    until("the seats are taken", || status(&rpc)["authorities"].as_array().is_some_and(|all| all.len() == 3));
    drop(ben);
    makes_a_block(&home);
    run(&home, "dev checkpoint c");
    run(&home, "dev revert c");
    makes_a_block(&home);
}

#[test]
fn the_owner_takes_a_lost_chain_from_a_colleague_whose_address_is_configured() {
    let (home, theirs, address) = (Home::new(), Home::new(), free_address(82));
    let network = run(&home, &format!("up -d {OPTIONS} --listen {address}"));
    let dir = Path::new(text(&nodes(&network["network"])[0], "dir")).to_owned();
    let colleague = Background::start(&theirs, &["start", "--join", &address]);
    let (rpc, folder) = (colleague.after("RPC"), colleague.after("Folder"));
    makes_a_block(&home);
    level(&home, &rpc);
    let hash = status(&rpc)["hash"].clone();

    run(&home, "kill n0");
    fs::remove_dir_all(dir.join("db")).expect("removed");
    let settings = |dir: &Path| Settings::load(&dir.join("node.toml")).expect("settings");
    let mut own = settings(&dir);
    own.p2p.peers.push(settings(Path::new(&folder)).p2p.listen[0].replace("0.0.0.0", "127.0.0.1"));
    fs::write(dir.join("node.toml"), own.to_toml().expect("UTF-8")).expect("written");
    run(&home, "restart n0");
    until("the owner has the chain", || home.node_status()["hash"] == hash);
    makes_a_block(&home);
    level(&home, &rpc);
}
