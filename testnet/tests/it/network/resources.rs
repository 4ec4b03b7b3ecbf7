//! Tests what a small computer needs: true figures of memory, enough open files, and ports that stay with their owners.

use crate::{
    cli::logs::{network_file, printed},
    support::home::{Home, TAONET, nodes, text, until},
};
use serde_json::Value;
use std::{
    fs,
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    process::Command,
    time::Duration,
};

/// Runs `taonet` after `ulimit` with this option, and returns what it prints.
fn limited(home: &Home, option: &str, words: &[&str]) -> String {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit {option} 256 && exec \"$0\" \"$@\""), TAONET]).args(words);
    let output = command.env("TAONET_HOME", home.0.path()).output().expect("sh runs");
    assert!(output.status.success(), "{words:?}: {output:?}");
    String::from_utf8(output.stdout).expect("text")
}

/// Starts a network under a limit of open files, and returns its node.
fn up_limited(home: &Home, option: &str, words: &[&str]) -> Value {
    let up = limited(home, option, &[&["--json", "up", "--detach", "--blocks", "manual"], words].concat());
    nodes(&serde_json::from_str::<Value>(&up).expect("JSON")["network"]).remove(0)
}

fn connect(node: &Value) -> TcpStream {
    TcpStream::connect(text(node, "rpc").trim_start_matches("http://")).expect("a connection")
}

/// More clients than 256 open files allow.
fn crowd(node: &Value) -> Vec<TcpStream> {
    (0..300).map(|_| connect(node)).collect()
}

/// Whether a node answers a new client.
fn serves(node: &Value) -> bool {
    let mut stream = connect(node);
    stream.set_read_timeout(Some(Duration::from_secs(60))).expect("a socket");
    let asked = stream.write_all(b"GET /metrics HTTP/1.1\r\nhost: localhost\r\n\r\n");
    asked.and_then(|()| stream.read_exact(&mut [0])).is_ok()
}

fn has_logged(node: &Value, words: &str) -> bool {
    fs::read_to_string(text(node, "log")).expect("a log").contains(words)
}

#[test]
fn a_node_raises_its_limit_of_open_files_and_programs_keep_theirs() {
    let home = Home::new();
    let file = network_file(&home, &[("m1", "echo limit $(ulimit -Sn)$TAONET_USER_OPEN_FILES")]);
    let node = up_limited(&home, "-Sn", &["--setup", &file]);
    let _clients = crowd(&node);
    assert!(serves(&node) && !has_logged(&node, "open files"));
    printed(&home, &["dev", "mine", "3"]);
    until("the program ends", || printed(&home, &["logs", "m1"]).0.contains("the program has ended"));
    assert!(printed(&home, &["logs", "m1"]).0.contains("limit 256\n"));
    assert_eq!(limited(&home, "-Sn", &["run", "--", "sh", "-c", "ulimit -Sn"]), "256\n");
}

#[test]
fn a_node_that_cannot_raise_its_limit_refuses_clients_and_says_why() {
    let home = Home::new();
    let node = up_limited(&home, "-n", &["--nodes", "1", "--bare"]);
    // The node closes idle connections, so a slow computer may need several attempts.
    until("the log has a remedy", || {
        let _clients = crowd(&node);
        serves(&node);
        has_logged(&node, "ulimit -Hn")
    });
    until("the node serves again", || serves(&node));
}

#[test]
#[cfg(target_os = "linux")]
fn status_shows_the_memory_of_a_program_with_its_children() {
    crate::support::home::require_python();
    let home = Home::new();
    // 60 MB that three processes share, and 60 MB in a child with a session of its own.
    let program = "import os, signal
shared = b'x' * 60_000_000
for child in range(2):
    if os.fork() == 0:
        if child:
            os.setsid()
            own = b'y' * 60_000_000
            print('ready')
        signal.pause()
signal.pause()";
    fs::write(home.0.path().join("big.py"), program).expect("written");
    let file = network_file(&home, &[("big", "python3 big.py; true"), ("small", "tail -f /dev/null")]);
    home.up(&["--setup", &file, "--blocks", "manual"]);
    until("the program has its memory", || printed(&home, &["logs", "big"]).0.contains("ready"));
    let status: Value = serde_json::from_slice(&home.taonet(&["--json", "status"]).stdout).expect("JSON");
    let [big, small] =
        [0, 1].map(|at| crate::support::home::number(&status["neurons"][at], "rss_bytes") / 1_000_000);
    assert!((120..170).contains(&big) && small < 30, "{big} MB and {small} MB");
}

/// Linux refuses to bind such a port too, but macOS does not. So the test checks that taonet has knocked.
#[test]
fn a_port_at_which_a_program_answers_stays_with_that_program() {
    let (home, other) = (Home::new(), TcpListener::bind("127.0.0.1:0").expect("a port"));
    let port = other.local_addr().expect("an address").port().to_string();
    let network = home.up(&["--nodes", "1", "--bare", "--blocks", "manual", "--sdk-port", &port]);
    assert!(!text(&nodes(&network)[0], "substrate").ends_with(&format!(":{port}")));
    other.set_nonblocking(true).and_then(|()| other.accept()).expect("a connection");
}

#[test]
fn an_error_in_the_files_of_a_node_names_its_line() {
    let home = Home::new();
    let node = nodes(&home.up(&["--nodes", "1", "--bare", "--blocks", "manual"])).remove(0);
    printed(&home, &["down", "--keep"]);
    let long = "x".repeat(20_000);
    let table = [
        ("[p2p]\nlisten = []\npeers = [\n'wrong',\n]".to_owned(), 5),
        ("[rpc]\n\naddress = '0.0.0.0:0'".to_owned(), 4),
        (format!("\ntrust = '{long}'"), 3),
    ];
    for (settings, line) in table {
        let file = format!("{}/node.toml", text(&node, "dir"));
        fs::write(file, format!("genesis = '../genesis.toml'\n{settings}")).expect("written");
        let error =
            String::from_utf8(home.taonet(&["node", "--dir", text(&node, "dir")]).stderr).expect("text");
        let error =
            error[error.find("error: ").expect(&error)..].split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(error.contains(&format!("node.toml, line {line}: ")) && error.len() < 900, "{error}");
    }
}
