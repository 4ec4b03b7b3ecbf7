//! Who may do what. Tries each row of `access/table.txt` on the three kinds of network, as the owner and as a guest.

mod grpc;
mod json_rpc;
mod page;
mod restricted;

use crate::{
    sharing::joining::{free_address, ip, run},
    support::home::{Home, nodes, text},
};
use serde_json::Value;
use std::{collections::BTreeSet, fs, path::Path};
use taonet_chain::NetworkKind;
use taonet_node::config::create_never_signed;

/// The kinds, in the order of the table's columns.
const KINDS: [NetworkKind; 3] = [NetworkKind::Open, NetworkKind::Restricted, NetworkKind::Public];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Role {
    Owner,
    Guest,
}

/// A section of the table.
struct Interface {
    heading: &'static str,
    nodes: &'static str,
    /// The methods that need a row, according to the product itself.
    methods: fn(&Network) -> BTreeSet<String>,
    /// Sends a request. Returns the name of the error if it is refused.
    attempt: fn(&Network, Role, &Row) -> Result<(), String>,
}

const INTERFACES: [Interface; 3] = [
    Interface { heading: "[gRPC]", nodes: "1", methods: grpc::methods, attempt: grpc::attempt },
    Interface { heading: "[JSON-RPC]", nodes: "1", methods: json_rpc::methods, attempt: json_rpc::attempt },
    Interface { heading: "[page]", nodes: "2", methods: page::methods, attempt: page::attempt },
];

struct Row {
    owner: Vec<&'static str>,
    guest: Vec<&'static str>,
    request: String,
}

impl Interface {
    fn rows(&self) -> impl Iterator<Item = Row> {
        let lines = include_str!("access/table.txt").lines().skip_while(|line| *line != self.heading);

        lines.skip(1).take_while(|line| !line.is_empty()).map(|line| {
            let words = Vec::from_iter(line.split_whitespace());
            Row { owner: words[..3].to_vec(), guest: words[3..6].to_vec(), request: words[6..].join(" ") }
        })
    }
}

impl Row {
    /// The request without its case, and with `_` for each example value.
    fn method(&self) -> String {
        let request = self.request.split(':').next().expect("a first part");
        Vec::from_iter(request.split(['{', '}']).step_by(2)).join("_")
    }

    fn case(&self) -> &str {
        self.request.split_once(": ").unwrap_or_default().1
    }
}

/// A shared network that //Alice governs. Unless it is public, it has the checkpoint `start`.
struct Network {
    home: Home,
    kind: NetworkKind,
    first_node: Value,
    guest_ip: String,
    guest_api: String,
}

impl Network {
    /// `host` chooses the guests' loopback address, and must differ between tests.
    fn start(kind: NetworkKind, node_count: &str, host: u8) -> Network {
        let home = Home::new();
        let guest_api = free_address(host);
        let options = format!("--name team --bare --blocks 100ms --nodes {node_count} --listen {guest_api}");
        let mut record = home.up(&Vec::from_iter(options.split(' ')));

        if kind == NetworkKind::Public {
            record = restart_as_public(&home, &record);
        } else {
            run(&home, "dev checkpoint start");
        }
        if kind == NetworkKind::Restricted {
            run(&home, "dev set-param restrict_dev true");
        }

        Network { home, kind, first_node: nodes(&record).remove(0), guest_ip: ip(host), guest_api }
    }

    fn api(&self, role: Role) -> &str {
        match role {
            Role::Owner => text(&self.first_node, "rpc").trim_start_matches("http://"),
            Role::Guest => &self.guest_api,
        }
    }

    fn sdk(&self, role: Role) -> String {
        let own = text(&self.first_node, "substrate").trim_start_matches("ws://");
        match role {
            Role::Owner => own.to_owned(),
            Role::Guest => own.replace("127.0.0.1", &self.guest_ip),
        }
    }
}

/// Begins the chain again with `dev = false`. The preset `mainnet` is public too, but takes 12 s for each block.
fn restart_as_public(home: &Home, record: &Value) -> Value {
    run(home, "down --keep team");

    let file = Path::new(text(record, "dir")).join("genesis.toml");
    let genesis = fs::read_to_string(&file).expect("the genesis");
    fs::write(file, genesis.replace("dev = true", "dev = false")).expect("written");

    for node in nodes(record) {
        let dir = Path::new(text(&node, "dir"));
        fs::remove_dir_all(dir.join("db")).expect("removed");
        fs::remove_file(dir.join("last-signed")).expect("removed");
        create_never_signed(dir).expect("written");
    }
    run(home, "up -d --name team")["network"].take()
}

/// The table's word for an answer.
fn word_for(answer: &Result<(), String>) -> &str {
    let Err(error) = answer else { return "yes" };

    match error.as_str() {
        "DevelopmentRestricted" => "closed",
        "NotADevelopmentNetwork" | "NotDev" => "public",
        "OwnerOnly" => "owner",
        "NotAllowed" => "no",
        "QuorumVotes" => "healthy",
        other if other.contains("the node has no keys") => "no-key",
        other => other,
    }
}

#[test]
fn every_method_has_a_row() {
    let network = Network::start(NetworkKind::Open, "1", 171);

    for interface in INTERFACES {
        let rows = BTreeSet::from_iter(interface.rows().map(|row| row.method()));
        let methods = (interface.methods)(&network);

        let unmatched = Vec::from_iter(methods.symmetric_difference(&rows));
        assert!(unmatched.is_empty(), "update {} in access/table.txt: {unmatched:?}", interface.heading);
    }
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_each_kind_of_network_answers_its_owner_and_a_guest_as_the_table_says() {
    let mut wrong = Vec::new();

    for interface in INTERFACES {
        for (column, kind) in KINDS.into_iter().enumerate() {
            let network = Network::start(kind, interface.nodes, 172);

            for row in interface.rows() {
                // The guest goes first, because the owner's request may change the network.
                for (role, expected) in [(Role::Guest, row.guest[column]), (Role::Owner, row.owner[column])] {
                    let answer = (interface.attempt)(&network, role, &row);
                    if word_for(&answer) != expected {
                        wrong.push(format!(
                            "{}, {kind:?}, {role:?}: {answer:?}, not `{expected}`",
                            row.request
                        ));
                    }
                }
            }
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
