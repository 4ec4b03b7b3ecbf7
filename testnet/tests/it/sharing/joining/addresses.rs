//! The addresses and ports of a shared network and of its guest nodes, when they collide or close.
//!
//! `scripts/test/hosts.sh` has the cases that need a second computer, or an address that disappears.

use super::{Background, free_address, ip, level, run, status};
use crate::support::home::{Home, said};
use std::{
    fs,
    net::{SocketAddr, TcpListener},
    path::Path,
};
use taonet_node::Settings;
use taonet_p2p::Address;

/// The address `offset` ports above `first`.
fn above(first: &str, offset: u16) -> SocketAddr {
    let first: SocketAddr = first.parse().expect("an address");
    SocketAddr::new(first.ip(), first.port() + offset)
}

#[test]
fn a_guest_resumes_on_free_ports_if_other_programs_have_taken_its_own() {
    const COMMENT: &str = "# my note\n";
    let owner = Home::new();
    let address = free_address(90);
    owner.up(&["--bare", "--listen", &address]);

    let home = Home::new();
    let guest = Background::start(&home, &["start", "--join", &address]);
    let file = Path::new(&guest.after("Folder")).join("node.toml");
    level(&owner, &guest.after("RPC"));
    drop(guest);

    let settings = Settings::load(&file).expect("settings");
    let for_peers = settings.p2p.listen[0].parse::<Address>().expect("an address").socket();
    let old = [settings.rpc.address, settings.rpc.substrate.expect("an endpoint"), for_peers];
    let _taken = old.map(|address| TcpListener::bind(address).expect("the guest has left its port"));
    fs::write(&file, COMMENT.to_owned() + &settings.to_toml().expect("UTF-8")).expect("written");

    let guest = Background::start(&home, &["start", "--join", &address]);
    let rpc = guest.after("RPC");
    assert_eq!(guest.said().matches("is in use, so this node is moving").count(), 3);
    run(&owner, "dev fund //Zed 1");
    level(&owner, &rpc);
    assert!(fs::read_to_string(&file).expect("settings").starts_with(COMMENT));
}

#[test]
fn an_added_node_avoids_the_port_of_the_sdk_and_those_of_other_programs() {
    let home = Home::new();
    let sdk = home.up(&["--bare", "--sdk-port", "0", "--name", "a"])["nodes"][0]["substrate"].take();
    let sdk_port: u16 = sdk.as_str().and_then(|url| url.rsplit(':').next()?.parse().ok()).expect("a port");

    // The ports of n1 include the SDK's, and one of n2 belongs to another program.
    let first = format!("{}:{}", ip(91), sdk_port - 2);
    run(&home, "down --keep a");
    run(&home, &format!("up -d --name a --no-sync --listen {first}"));
    let _taken = TcpListener::bind(above(&first, 5)).expect("a free port");

    assert_eq!(run(&home, "net add n1")["name"], "n1");
    assert_eq!(status(&above(&first, 6).to_string())["name"], "n1");
}

#[test]
fn removing_the_first_node_names_the_address_that_replaces_its_own() {
    let home = Home::new();
    let address = free_address(92);
    home.up(&["--bare", "--nodes", "3", "--listen", &address]);
    assert!(!said(&home.taonet(&["net", "remove", "n2"])).contains("closed"));

    let printed = said(&home.taonet(&["net", "remove", "n0"]));
    let new = above(&address, 2).to_string();
    assert!(printed.contains(&format!("{address} is now closed")), "{printed}");
    assert!(printed.contains(&format!("taonet start --join {new}")), "{printed}");
    assert_eq!(status(&new)["name"], "n1");
}
