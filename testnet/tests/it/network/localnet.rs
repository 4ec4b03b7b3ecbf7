//! `taonet localnet` listens where it is told to, and says what it does differently.

use crate::{
    sharing::joining::{Background, free_address},
    support::home::{Home, TAONET, interrupt, refused, run, said, until},
};
use std::{
    fs::{self, File},
    io::{Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    process::{Command, Stdio},
};

fn answer(address: SocketAddr, headers: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("the node listens");
    let body = r#"{"jsonrpc": "2.0", "id": 1, "method": "system_name"}"#;
    let content = format!("Content-Type: application/json\r\nContent-Length: {}", body.len());
    let request = format!("POST / HTTP/1.1\r\n{headers}\r\n{content}\r\nConnection: close\r\n\r\n{body}");
    stream.write_all(request.as_bytes()).expect("sent");

    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("an answer");
    answer
}

/// Runs a localnet on 127.0.0.77 while the same port is taken on 127.0.0.1. So it cannot start if it listens there, or
/// on all addresses. `check` gets a function that waits for a phrase on the console.
fn with_localnet(options: &[&str], check: impl FnOnce(&Home, SocketAddr, &dyn Fn(&str))) {
    let home = Home::new();
    let taken = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = SocketAddr::from(([127, 0, 0, 77], taken.local_addr().expect("an address").port()));
    let console = tempfile::NamedTempFile::new().expect("a file");

    let mut command = Command::new(TAONET);
    command.args(["localnet", "--listen", "127.0.0.77", "--port", &address.port().to_string()]).args(options);
    command.env("TAONET_HOME", home.0.path()).stdout(Stdio::null());
    let mut localnet = command.stderr(File::create(&console).expect("a file")).spawn().expect("taonet runs");

    let wait_for = |phrase: &str| {
        until(phrase, || {
            let printed = fs::read_to_string(&console).expect("text");
            assert!(!printed.contains("error:"), "{printed}");
            printed.contains(phrase)
        });
    };
    wait_for("on ports");
    check(&home, address, &wait_for);

    interrupt(&localnet);
    localnet.wait().expect("it exits");
}

#[test]
fn a_client_in_a_container_learns_that_its_host_name_is_refused() {
    with_localnet(&[], |_, address, _| {
        let host = "Host: host.docker.internal:9944";
        for headers in [host, &format!("{host}\r\nOrigin: http://host.docker.internal:9944")] {
            let refusal = answer(address, headers);
            assert!(refusal.contains("403") && refusal.contains("`host.docker.internal:9944`"), "{refusal}");
        }

        assert!(answer(address, &format!("Host: {address}")).contains("200 OK"));
        assert!(answer(address, "Host: localhost\r\nOrigin: https://app.example").contains("another site"));
    });
}

#[test]
fn a_balance_that_causes_a_halving_gets_a_warning() {
    with_localnet(&["--insecure"], |home, _, wait_for| {
        refused(home, "tx force-set-balance sdk://whale --amount 9000000", "9000000 -k sdk://Alice`");
        run(home, "tx force-set-balance sdk://whale --amount 9000000 -k sdk://Alice");
        wait_for("0.5000 τ instead of 1.0000 τ. On subtensor");

        let funded = said(&home.taonet(&["dev", "fund", "sdk://whale", "5000000"]));
        assert!(funded.contains("0.2500 τ instead of 0.5000 τ"), "{funded}");
    });
}

#[test]
fn an_option_that_does_not_work_names_the_one_that_does() {
    let home = Home::new();
    for (option, instead) in [
        ("--nodes=4", "taonet up"),
        ("--host", "--listen"),
        ("--rpc-external", "--insecure"),
        ("--archive", "keeps all history"),
    ] {
        let output = home.taonet(&["localnet", "--build-only", option]);
        assert!(output.status.success() && said(&output).contains(instead), "{output:?}");
    }
}

/// Runs a localnet until it listens and `check` has returned. Returns what it has printed on stderr.
fn run_once(home: &Home, line: &str, check: impl FnOnce()) -> String {
    let mut localnet = Background::start(home, &Vec::from_iter(line.split(' ')));
    localnet.after("on ports");
    check();

    interrupt(&localnet.child);
    localnet.child.wait().expect("it exits");
    localnet.said()
}

#[test]
fn without_insecure_it_listens_on_loopback_and_warns() {
    let home = Home::new();
    // This listener keeps the localnet from starting on all addresses.
    let is_free = |port| TcpListener::bind(("127.0.0.1", port)).is_ok();
    let taken = (3_100..4_000).filter(|port| is_free(*port) && is_free(port + 1));
    let taken = taken.filter_map(|port| TcpListener::bind(("127.0.0.77", port)).ok()).next().expect("a port");
    let address = SocketAddr::from(([127, 0, 0, 1], taken.local_addr().expect("an address").port()));

    let said = run_once(&home, &format!("localnet --listen 0.0.0.0 --port {}", address.port()), || {
        assert!(answer(address, "Host: localhost").contains("200 OK"));
    });
    assert!(
        said.contains("warning: listening only on 127.0.0.1. To listen on 0.0.0.0, pass --insecure"),
        "{said}"
    );
}

#[test]
fn neither_a_taken_port_nor_a_misspelled_flag_replaces_the_chain() {
    let home = Home::new();
    let address: SocketAddr = free_address(170).parse().expect("an address");
    let line = format!("localnet --listen {address}");
    run_once(&home, &line, || drop(run(&home, "dev mine 50")));

    for port in [address.port(), address.port() + 1] {
        let _taken = TcpListener::bind((address.ip(), port)).expect("a port");
        let said = said(&home.taonet(&Vec::from_iter(line.split(' '))));
        assert!(said.contains(&format!("port {port} is taken")) && said.contains("--port"), "{said}");
    }

    let said = run_once(&home, &format!("{line} --nopurge"), || assert!(home.height() >= 50));
    assert!(!said.contains("Replacing"), "{said}");

    let is_read_as_no_purge = |word| {
        let output = home.taonet(&["localnet", "--build-only", word]);
        String::from_utf8_lossy(&output.stderr).contains("is read as --no-purge")
    };
    for word in ["--no_purge", "-no-purge", "no-purge", "--No-Purge", "--no-pruge", "--no-purge=true"] {
        assert!(is_read_as_no_purge(word), "{word}");
    }
    for word in ["--purge", "purge", "--no-purge=false", "--no-mdns", "--no-prometheus", "--pruning"] {
        assert!(!is_read_as_no_purge(word), "{word}");
    }
}

#[test]
fn up_says_that_local_reaches_the_program_on_the_default_port() {
    // Every `Home` holds that port.
    let home = Home::new();
    let up = |options: &str| {
        let line = format!("up -d --preset localnet --nodes 1 --blocks manual --no-sync {options}");
        let output = home.taonet(&Vec::from_iter(line.split(' ')));
        assert!(output.status.success(), "{output:?}");
        said(&output)
    };

    let said = up("--name a");
    assert!(said.contains("port 9944 is taken") && said.contains("`local` will reach the other"), "{said}");
    assert!(!up("--name a --sdk-port 0").contains("is taken"));
}
