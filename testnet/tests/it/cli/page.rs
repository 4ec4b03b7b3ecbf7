//! Runs `taonet top` and the server of the live web page as processes, and tests them. `tests/browser.js` tests the
//! page itself.

#[cfg(target_os = "linux")]
pub(crate) mod remote;

use crate::support::home::{Home, TAONET, number, text};
use rustix::{
    fs::{Mode, OFlags},
    pty::{OpenptFlags, openpt, ptsname, unlockpt},
};
use serde_json::Value;
use std::{
    fs::File,
    io::{BufReader, Read, Write},
    net::TcpStream,
    process::Command,
};

pub(crate) struct Server {
    address: String,
    token: String,
}

impl Server {
    pub(crate) fn of(home: &Home) -> Server {
        Server::at(text(&home.json(&["page", "--json"]), "url"))
    }

    fn at(url: &str) -> Server {
        let (address, token) = url["http://".len()..].split_once("/#").expect("a token");
        Server { address: address.to_owned(), token: token.to_owned() }
    }

    pub(crate) fn headers(&self) -> String {
        format!("Host: {}\r\nAuthorization: Bearer {}", self.address, self.token)
    }

    /// The status and the body of the answer.
    pub(crate) fn send(&self, line: &str, headers: &str, body: &str) -> (u16, String) {
        let (mut stream, mut answer) =
            (TcpStream::connect(&self.address).expect("it listens"), String::new());
        let request = format!("{line} HTTP/1.1\r\n{headers}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        stream.write_all(request.as_bytes()).expect("sent");
        stream.read_to_string(&mut answer).expect("an answer");
        (
            answer[9..12].parse().expect("a status"),
            answer.split_once("\r\n\r\n").expect("a body").1.to_owned(),
        )
    }

    pub(crate) fn json(&self, line: &str, body: &str) -> Value {
        let (status, answer) = self.send(line, &self.headers(), body);
        assert_eq!(status, 200, "{line}: {answer}");
        serde_json::from_str(&answer).expect("JSON")
    }
}

fn assert_documented(value: &Value) {
    value.as_array().into_iter().flatten().for_each(assert_documented);
    for (field, value) in value.as_object().into_iter().flatten() {
        assert!(include_str!("../../../../docs/spec/page-api.md").contains(&format!("`{field}`")), "{field}");
        assert_documented(value);
    }
}

#[test]
fn the_page_serves_nothing_of_a_reverted_chain() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    let server = Server::of(&home);
    let run = |command: &str| assert_eq!(server.json("POST /api/command", command)["ok"], true, "{command}");
    let next = number(&server.json("GET /api/network", ""), "height") + 1;
    let marks =
        || server.json(&format!("GET /api/blocks?netuid=1&from={next}&to={next}"), "")["marks"].clone();

    run("dev checkpoint before");
    run("dev impersonate //Alice -- add-stake -H val-a -u 1 --amount 5");
    assert_eq!(marks()[0]["kind"], "buy");

    run("dev revert before");
    assert_eq!(marks(), serde_json::json!([]));
    run("dev set-param 1 kappa 60%");
    assert_eq!(marks()[0]["kind"], "event");
}

#[test]
fn the_page_is_served_to_its_owner_only_and_ends_with_its_network() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    let server = Server::of(&home);
    let own = server.headers();
    assert_eq!(Server::of(&home).headers(), own, "a second `taonet page` should reuse the server");
    let files =
        ["GET /", "GET /page.css", "GET /page.js"].map(|line| server.send(line, "Host: localhost", ""));
    assert!(files.iter().all(|(status, text)| *status == 200 && !text.contains(&server.token)));
    assert!(files.iter().map(|(_, text)| text.len()).sum::<usize>() < 300_000);

    let height = number(&server.json("GET /api/network", ""), "height");
    for (headers, status) in [
        ("Host: localhost".to_owned(), 401),
        (own.replace("Bearer ", "Bearer 0"), 401),
        (own.replace("127.0.0.1", "rebound.example"), 403),
        (format!("{own}\r\nOrigin: http://127.0.0.1:1"), 403),
        (format!("{own}\r\nOrigin: https://other.example"), 403),
        (format!("{own}\r\nOrigin: null"), 403),
    ] {
        assert_eq!(server.send("POST /api/command", &headers, "dev mine 1").0, status, "{headers}");
        assert_eq!(server.send("GET /api/network", &headers, "").0, status, "{headers}");
    }
    for (line, body, status) in [
        ("POST /api/command", "down", 403),
        ("GET /api/command", "dev mine 1", 404),
        ("GET /../network.json", "", 404),
        ("GET /api/blocks?netuid=1&from=0&to=18446744073709551615", "", 400),
        ("GET /api/blocks?netuid=1&from=2&to=1", "", 400),
        ("GET /api/epoch?netuid=65536&block=1", "", 400),
        ("GET /api/epoch?netuid=1&block=1", "", 404),
        ("POST /api/view", "", 404),
        ("POST /api/view", "block/0", 404),
        ("POST /api/view", "block/18446744073709551616", 400),
        ("POST /api/view", "blocks?blocks=-1", 400),
        ("POST /api/view", "blocks?blocks=18446744073709551615", 200),
        ("POST /api/view", "subnet/1?neurons=18446744073709551615", 200),
        ("POST /api/view", "subnet/0", 200),
        ("POST /api/view", "subnet/9", 404),
        ("POST /api/view", "neuron/1/65535", 404),
        ("POST /api/view", "transaction/12", 400),
        // In a command, this would name a key file. The server runs in the folder that has it.
        ("POST /api/view", "account/network.json", 404),
        ("POST /api/view", "search/", 404),
        ("POST /api/view", &format!("search/{}", "τ".repeat(256)), 400),
    ] {
        assert_eq!(server.send(line, &own, body).0, status, "{line}");
    }
    assert_eq!(server.json("GET /api/network", "")["height"], height);

    assert_eq!(server.json("POST /api/command", "dev warp --epochs 1 -u 1")["ok"], true);
    let (top, chain) = (home.json(&["top", "--json"]), home.json(&["query", "metagraph", "1", "--json"]));
    let block = number(&chain["subnet"], "last_epoch_block");
    let epoch = server.json(&format!("GET /api/epoch?netuid=1&block={block}"), "");
    let mut of_top = top["epochs"].as_array().and_then(|all| all.last()).expect("an epoch").clone();
    let mut hotkeys = [0, 1, 2].map(|uid| chain["neurons"][uid]["hotkey"].as_str());
    hotkeys.sort_unstable();
    of_top["validators"] = serde_json::json!(hotkeys);
    assert_eq!(of_top, epoch);
    // The page divides the validators' budget, which is rounded differently from the stored emission.
    let emission = epoch["neurons"][0]["emission"].as_f64().expect("an amount");
    assert!((emission * 1e9 - number(&chain["neurons"][0], "emission") as f64).abs() < 10.0, "{emission}");
    let blocks = server.json("GET /api/blocks?netuid=1&from=1&to=20", "");
    let (validators, view) =
        (server.json("GET /api/validators?netuid=1", ""), server.json("POST /api/view", "subnet/1"));
    [&top["network"], &epoch, &blocks, &validators, &view].into_iter().for_each(assert_documented);
    let screen = home.taonet(&["top"]);
    let screen = String::from_utf8_lossy(&screen.stdout);
    assert!(
        screen.find("VALIDATOR") < screen.find("val-a"),
        "a validator without weights is no miner: {screen}"
    );

    let safe_mode = home.json(&["safe-mode", "show", "--json"]);
    assert_eq!(server.json("POST /api/command", "--json safe-mode show")["json"], safe_mode);
    assert_eq!(server.json("POST /api/command", "net kill n0")["ok"], true);
    let down = server.json("GET /api/network", "");
    assert_eq!(down["problem"], "no node answers");
    assert_eq!(down["notice"]["title"], "The chain has stopped.");
    assert_eq!(down["notice"]["fixes"][0]["command"], "net restart n0");
    assert_documented(&down["notice"]);
    assert_eq!(server.json("POST /api/command", "net restart n0")["ok"], true);
    assert_eq!(server.json("GET /api/network", "")["nodes"][0]["state"], "running");
    let folder = home.0.path().canonicalize().expect("it exists");
    home.json(&["down", "--keep", "--json"]);
    assert_eq!(taonet_orchestrator::base::process::Writers::below(&folder).others(), []);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_beginning_of_a_hash_is_found_in_the_last_thousand_blocks() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    let (server, block) = (Server::of(&home), home.json(&["query", "block", "--json"]));
    let (hash, path) = (text(&block, "hash"), format!("block/{}", number(&block, "height")));
    let beginning = format!("search/{}", &hash[..12]);
    home.json(&["dev", "mine", "999", "--json"]);
    assert_eq!(server.json("POST /api/view", &beginning)["path"], path);
    home.json(&["dev", "mine", "1", "--json"]);
    let (_, answer) = server.send("POST /api/view", &server.headers(), &beginning);
    assert!(answer.contains("last 1,000 blocks") && answer.contains("full hash"), "{answer}");
    assert_eq!(server.json("POST /api/view", &format!("search/{hash}"))["path"], path);
}

#[test]
fn with_dtao_a_purchase_moves_the_emission_under_every_runtime() {
    for runtime in ["425", "latest"] {
        let home = Home::new();
        home.json(&[
            "up",
            "-d",
            "--json",
            "--dtao",
            "--runtime",
            runtime,
            "--name",
            "market",
            "--nodes",
            "1",
            "--bare",
            "--blocks",
            "instant",
        ]);
        let server = Server::of(&home);
        let emission =
            || server.json("GET /api/network", "")["subnets"][0]["emission"].as_f64().expect("a number");
        let before = emission();
        home.json(&["stake", "add", "-H", "val-a", "-u", "1", "--amount", "100", "--json"]);
        // On the default schedule, these blocks take five seconds.
        home.json(&["dev", "mine", "20", "--json"]);
        assert!(emission() > before * 1.1, "runtime {runtime}: from {before} to {}", emission());
        assert_eq!(home.json(&["up", "-d", "--dtao", "--name", "market", "--json"])["resumed"], true);
    }
    let alone = Home::new().taonet(&["up", "-d", "--dtao", "--subnets", "see"]);
    assert!(String::from_utf8_lossy(&alone.stderr).contains("two or more subnets"), "{alone:?}");
}

/// A node keeps no other old states, so an old part of the price plot has only these points.
#[test]
fn the_page_gets_the_price_at_every_epoch() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    home.json(&["dev", "set-param", "1", "tempo", "7", "--json"]);
    home.json(&["dev", "warp", "--epochs", "1", "--json"]);
    let epoch = number(&home.json(&["query", "metagraph", "1", "--json"])["subnet"], "last_epoch_block");
    home.json(&["dev", "mine", "20", "--json"]);

    let answer = Server::of(&home).json("GET /api/blocks?netuid=1&from=1&to=20", "");
    let prices = answer["prices"].as_array().expect("a list");
    assert!(epoch < 20 && prices.iter().any(|point| point[0] == epoch), "block {epoch}: {prices:?}");
}

#[test]
fn the_page_of_a_public_network_only_reads() {
    let home = Home::new();
    home.up_in_real_time(&["--preset", "mainnet"]);
    let server = Server::of(&home);
    assert_eq!(server.json("GET /api/network", "")["dev"], false);
    for command in ["net kill n0", "dev mine 1"] {
        assert_eq!(server.send("POST /api/command", &server.headers(), command).0, 403, "{command}");
    }
    assert_eq!(server.json("POST /api/command", "safe-mode show")["ok"], true);
}

#[test]
fn top_takes_keys_from_a_terminal_and_restores_it() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    let keyboard = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
    rustix::io::fcntl_setfd(&keyboard, rustix::io::FdFlags::CLOEXEC).expect("no child inherits it");
    unlockpt(&keyboard).expect("unlocked");
    let name = ptsname(&keyboard, Vec::new()).expect("its name");
    let terminal = || {
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
        rustix::fs::open(&name, flags, Mode::empty()).expect("it opens")
    };
    let mut command = Command::new(TAONET);
    command.arg("top").env("TAONET_HOME", home.0.path()).stdin(terminal()).stdout(terminal());
    let mut top = command.spawn().expect("it starts");
    let mut keyboard = File::from(keyboard);
    let mut press_and_see = |key: &str, expected: &str| {
        keyboard.write_all(key.as_bytes()).expect("typed");
        let mut screen = BufReader::new(&keyboard).bytes().map(|byte| byte.expect("top runs"));
        let (mut seen, started) = (Vec::new(), std::time::Instant::now());
        while !seen.ends_with(expected.as_bytes()) {
            assert!(started.elapsed().as_secs() < 180, "top does not show {expected}");
            seen.push(screen.next().expect("more output"));
        }
    };
    press_and_see("", "Neurons");
    press_and_see("n", "dev mine 1");
    home.json(&["query", "block", "1", "--wait", "--json"]);
    press_and_see("\x03", &termion::screen::ToMainScreen.to_string());
    assert!(top.wait().expect("it ends").success());
}
