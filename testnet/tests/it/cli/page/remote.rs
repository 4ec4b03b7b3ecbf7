//! A student watches a teacher's shared network, from a home folder that knows nothing about it.

use super::{Server, assert_documented};
use crate::{
    sharing::joining::{Background, free_address, level, run},
    support::home::{Home, TAONET, number, said, text, until},
};
use std::{
    fs,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
};

/// `m1` is also the name of a development key, which is another account.
const NETWORK: &str = r#"
network = { authorities = 2 }

[[subnet]]
name = "see"
netuid = 9
tempo = 10
timeout_ms = 30000
validators = [{ name = "teacher", stake = 5000 }]
miners = [{ name = "m1", policy = "nearest" }, { name = "plain", policy = "centroid" }]
"#;

/// `taonet page --rpc`, which runs until this value is dropped.
pub(crate) struct Watcher {
    child: Child,
    pub(crate) server: Server,
}

impl Watcher {
    pub(crate) fn start(home: &Home, rpc: &str) -> Watcher {
        let mut page = Command::new(TAONET);
        page.args(["page", "--rpc", rpc]).env("TAONET_HOME", home.0.path()).stdout(Stdio::piped());
        let mut child = page.spawn().expect("taonet runs");

        let mut url = String::new();
        BufReader::new(child.stdout.as_mut().expect("piped")).read_line(&mut url).expect("an address");
        Watcher { child, server: Server::at(url.trim()) }
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

#[test]
fn a_class_sees_the_names_and_scores_of_a_shared_network_and_has_no_controls() {
    let teacher = Home::new();
    let address = free_address(96);
    let file = teacher.0.path().join("class.toml");
    fs::write(&file, NETWORK).expect("written");
    run(&teacher, &format!("up -d --name class --no-sync --listen {address} --setup {}", file.display()));
    for line in ["wait weights teacher", "wait epoch", "dev blocks instant"] {
        run(&teacher, line);
    }

    let student = Home::new();
    let watcher = Watcher::start(&student, &address);
    let page = &watcher.server;
    let network = || page.json("GET /api/network", "");
    until("both nodes are shown", || network()["links"][0]["state"] == "open" && network()["id"] == "class");
    assert_eq!([&network()["remote"], &network()["dev"]], [true, false]);
    assert_eq!(network()["participants"]["m1"]["method"], "nearest");
    assert_eq!(page.json("POST /api/view", "search/m1")["path"], "neuron/9/1");
    assert!(page.json("POST /api/view", "calls/teacher").to_string().contains("weights"));

    let asked = page.json("GET /api/question?netuid=9", "");
    assert_documented(&asked);
    assert_eq!(asked["question"]["answers"][0]["name"], "m1");
    assert!(text(&asked["question"], "truth").parse::<u8>().is_ok());

    // This is the command behind a click on a miner.
    let why = format!("explain neuron plain --netuid 9 --block {}", number(&network(), "height"));
    let answer = page.json("POST /api/command", &why);
    assert!(text(&answer, "text").contains("simplest"), "{answer}");

    for line in ["net kill n1", "dev mine 1", "stake add -k //Alice -H teacher -u 9 --amount 1"] {
        assert_eq!(page.send("POST /api/command", &page.headers(), line).0, 403, "{line}");
    }

    let top = run(&student, &format!("top --rpc {address}"));
    assert_eq!(top["epochs"][0]["neurons"][1]["name"], "m1");

    run(&teacher, "wallet transfer --to //latecomer --amount 1");
    until("a new name arrives", || page.send("POST /api/view", &page.headers(), "search/latecomer").0 == 200);

    let guest = Background::start(&student, &["start", "--join", &address]);
    let rpc = guest.after("RPC");
    level(&teacher, &rpc);
    let scores = format!("explain scores -u 9 --rpc {rpc}");
    assert_eq!(run(&student, &scores)[0]["validator"], "teacher");
}

#[test]
fn a_command_says_so_when_the_names_of_a_shared_network_do_not_arrive() {
    let teacher = Home::new();
    let address = free_address(98);
    run(
        &teacher,
        &format!("up -d --name class --no-sync --bare --nodes 1 --blocks instant --listen {address}"),
    );

    let student = Home::new();
    let guest = Background::start(&student, &["start", "--join", &address]);
    let rpc = guest.after("RPC");
    level(&teacher, &rpc);

    let is_warned = || {
        let output = student.taonet(&["wallet", "balance", "m1", "--rpc", &rpc]);
        assert!(output.status.success(), "{output:?}");
        said(&output).contains("did not send its account names")
    };
    until("the names arrive", || !is_warned());

    // The guest asks the teacher's node, which is first silent and then gone.
    for line in ["net pause n0", "net kill n0"] {
        run(&teacher, line);
        assert!(is_warned(), "{line}");
    }
}
