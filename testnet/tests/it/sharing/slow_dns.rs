//! `taonet start --hosts` with a DNS server that is slow, or that does not answer.

use super::joining::{Background, ip};
use crate::support::home::{Home, interrupt, until};
use serde_json::Value;
use std::{fs, process::Command};

/// Replaces the system's lookup. `slow-IP` takes longer than a host may take to answer, `hung` takes for ever, and all
/// other names are unknown.
const LIBRARY: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints, struct addrinfo **found) {
    while (!strcmp(name, "hung")) pause();
    if (strncmp(name, "slow-", 5)) return EAI_NONAME;

    char address[16] = {0};
    for (int i = 0; i < 15 && name[5 + i]; i++) address[i] = name[5 + i] == '-' ? '.' : name[5 + i];
    usleep(1200000);
    typeof(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
    return real(address, port, hints, found);
}
"#;

const TOKEN: &str = "0123456789abcdef";

fn slow_name(ip: &str) -> String {
    format!("slow-{}", ip.replace('.', "-"))
}

/// A computer with that DNS server, and a network file for two hosts.
fn computer() -> Home {
    let home = Home::new();
    let setup = "network.authorities = 2\n[[subnet]]\nname = 's'\nminers = [{ name = 'm' }]";
    fs::write(home.0.path().join("lab.toml"), setup).expect("written");

    fs::write(home.0.path().join("dns.c"), LIBRARY).expect("written");
    let words = ["-shared", "-fPIC", "-o", "dns.so", "dns.c", "-ldl"];
    assert!(Command::new("cc").args(words).current_dir(&home.0).status().expect("cc runs").success());
    home
}

fn start(home: &Home, name: &str, hosts: [&str; 2]) -> Background {
    let file = home.0.path().join("lab.toml").display().to_string();
    let words = ["start", name, "--setup", &file, "--hosts", &hosts.join(","), "--insecure"];
    Background::start_with(home, &words, vec![("LD_PRELOAD", home.0.path().join("dns.so"))])
}

#[test]
fn a_chain_begins_and_a_miner_finds_it() {
    let home = computer();
    let ips = [ip(173), ip(174)];
    let names = ips.each_ref().map(|ip| slow_name(ip));

    // A node that is named by its IP address listens only there, so that both fit on this computer.
    let start_node = |index: usize| match index {
        0 => start(&home, "n0", [&ips[0], &names[1]]),
        _ => start(&home, "n1", [&names[0], &ips[1]]),
    };

    // On loopback, a node accepts a host name only if it has a token.
    for index in 0..2 {
        start_node(index).after("is waiting for the other nodes");
        let mut folders = fs::read_dir(&home.0).expect("a folder").flatten().map(|entry| entry.path());
        let dir = folders.find(|path| path.join("n0").exists()).expect("a chain").join(format!("n{index}"));

        let settings = fs::read_to_string(dir.join("node.toml")).expect("settings");
        fs::write(dir.join("node.toml"), settings.replace("[rpc]", "[rpc]\ntoken = \"token\""))
            .expect("written");
        taonet_support::files::create(&dir.join("token"), TOKEN.as_bytes(), 0o600).expect("written");
    }

    let miner = start(&home, "m", [&names[0], &names[1]]);
    let n0 = start_node(0);
    n0.after(&format!("no answer from {}:9850: nothing is listening", names[1]));

    let _n1 = start_node(1);
    let rpc = format!("{}:9850", ips[0]);
    until("the chain has blocks", || {
        let status = home.taonet(&["--json", "--rpc", &rpc, "--token", TOKEN, "query", "status"]).stdout;
        serde_json::from_slice::<Value>(&status).is_ok_and(|status| status["height"].as_u64() > Some(0))
    });
    miner.after("only validators on this computer can reach");
}

#[test]
fn a_host_that_does_not_answer_is_named_and_delays_no_signal() {
    let home = computer();
    let own = ip(175);

    let node = start(&home, "n0", [&own, "misspelled"]);
    assert_eq!(node.after("no answer from misspelled:9850:"), "its host name could not be resolved");
    drop(node);

    let mut miner = start(&home, "m", [&own, "hung"]);
    assert_eq!(miner.after("no answer from hung:9850:"), "its host name is still being resolved");
    interrupt(&miner.child);
    until("it ends", || miner.child.try_wait().expect("a child").is_some());
}
