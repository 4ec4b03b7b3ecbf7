//! Runs commands in real pseudo-terminals of several widths, and checks that their screens fit.
//!
//! [`guide`] runs the pages of the guide as they are written. The tests here cover the other screens, including those
//! of pages that need the SDK or several computers.

mod guide;
#[cfg(target_os = "linux")]
mod hosts;
mod terminal;

use crate::support::home::{Home, TAONET, run, text};
use std::{env, fs, net::TcpListener, path::Path, process::Command};
use terminal::{Terminal, assert_fits};

const WIDTHS: [usize; 3] = [60, 80, 120];

/// A network whose validator needs no SDK.
const SUBNET: &str = "
[network]
authorities = 1
[[subnet]]
name = 's'
tempo = 10
miners = [{ name = 'one', command = false }]
validators = [{ name = 'judge', stake = 10000, sdk = false, command = 'sh judge.sh' }]
";

const WORKING_VALIDATOR: &str = "while true; do taonet weights set -u 1 --uids 1 --weights 1; sleep 1; done";

fn taonet(home: &Home, line: &str) -> Command {
    // With the program on the path, its hints say `taonet` instead of its whole path.
    let folder = Path::new(TAONET).parent().expect("a folder");
    let path = format!("{}:{}", folder.display(), env::var("PATH").unwrap_or_default());

    let mut command = Command::new(TAONET);
    command.args(line.split(' ')).current_dir(home.0.path());
    command.env("TAONET_HOME", home.0.path()).env("PATH", path);
    command
}

/// Runs a command that must succeed and fit, and returns its screen.
fn show(home: &Home, line: &str, width: usize) -> String {
    let (screen, has_succeeded) = Terminal::start(taonet(home, line), width).finish();
    assert!(has_succeeded, "taonet {line}:\n{screen}");
    assert_fits(&screen, width);
    screen
}

fn piped(home: &Home, line: &str) -> String {
    String::from_utf8(taonet(home, line).output().expect("taonet runs").stdout).expect("text")
}

fn words(text: &str) -> Vec<&str> {
    text.split_whitespace().collect()
}

/// Runs a command that must fail and fit, and returns its screen.
fn show_failure(home: &Home, line: &str, width: usize) -> String {
    let (screen, has_succeeded) = Terminal::start(taonet(home, line), width).finish();
    assert!(!has_succeeded, "taonet {line}:\n{screen}");
    assert_fits(&screen, width);
    screen
}

/// Starts a command that runs until Ctrl-C, and waits until it has printed these words.
fn start(home: &Home, line: &str, width: usize, words: &str) -> Terminal {
    let mut terminal = Terminal::start(taonet(home, line), width);
    terminal.wait_for(words);
    terminal
}

fn write(home: &Home, file: &str, text: &str) {
    let path = home.0.path().join(file);
    fs::create_dir_all(path.with_file_name("")).expect("a folder");
    fs::write(path, text).expect("written");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_commands_that_change_a_network_fit() {
    for width in WIDTHS {
        let home = Home::new();
        for line in [
            "up -d --name lab --preset demo --nodes 1 --bare --blocks instant --no-sync",
            "wallet create me",
            "dev fund me 100",
            "dev checkpoint ready",
            "stake add -k me -u text -H val-a --amount 50 -y",
            "subnets register -k me -u text -H //new -y",
            "weights set -u text -k val-a --uids text-2,text-3 --weights 1,3",
            "dev warp --epochs 1",
            "shim",
            "dev set-param kappa 60% -u text",
            "stake move -k me -u text --origin-hotkey val-a --dest-hotkey val-b --amount 1 -y",
            "stake remove -k me -u text -H val-a --all -y",
            "authorities join -H val-a -y",
            "dev revert ready",
            "dev impersonate //Bob -- transfer --to me --amount 1",
            "subnets create -H //eve-hotkey -k //Eve",
            "subnets start -u 4 -k //Eve",
            "wallet associate-hotkey -k me -H //spare -y",
            "dev fund me 1000",
            "stake add -k me -u 0 -H //spare --amount 1000 -y",
            "authorities join -k me -H //spare -y",
            "authorities leave -k me -H //spare -y",
            "dev mine 1",
            "query status",
            "page",
            "net add",
            "net link all --latency 1ms",
            "net partition n0 / n1",
            "net heal",
            "net recover",
            "net kill n1",
            "net restart n1",
            "net remove n1",
            "load --seconds 1 --tps 10 --accounts 2",
            "logs n0",
            "status",
            "save lab.taonet",
            "export nodes net",
            "export nodes my-node --genesis net/genesis.toml --bootnode 127.0.0.1:30333",
        ] {
            show(&home, line, width);
        }

        assert!(show_failure(&home, "authorities unjail -H val-a -y", width).contains("NotJailed"));
        show(&home, "down lab", width);
    }
}

#[test]
fn a_localnet_prints_one_line_for_each_block() {
    // Neither the kernel nor other networks choose ports in this range, so they stay free until the node starts.
    let are_free =
        |first: &u16| (*first..first + 3).all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok());

    for width in WIDTHS {
        let home = Home::new();
        let port = (7_000..8_000).step_by(3).find(are_free).expect("three free ports");
        let localnet = start(&home, &format!("localnet --port {port}"), width, "Imported #2");

        let (screen, _) = localnet.interrupt();
        assert_fits(&screen, width);
        let mut blocks = screen.lines().skip_while(|line| !line.starts_with("Imported"));
        assert!(blocks.all(|line| line.starts_with("Imported #")), "{screen}");
    }
}

#[test]
fn a_wait_for_weights_fits() {
    let home = Home::new();
    home.up_in_real_time(&["--subnets", "text"]);

    for width in WIDTHS {
        show(&home, "wait weights val-a", width);
    }
}

#[test]
fn the_log_of_a_node_fits() {
    let home = Home::new();
    home.up(&["--bare", "--name", "lab", "--blocks", "250ms"]);
    run(&home, "down --keep lab");

    for width in WIDTHS {
        let node = start(&home, "node --dir lab/n0", width, "INFO");
        assert_fits(&node.interrupt().0, width);
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_drill_fits_whether_it_passes_or_not() {
    let home = Home::new();
    let drill = "drill --setup subnet/subnet.toml --only refused-weights";
    write(&home, "subnet/subnet.toml", SUBNET);

    for width in WIDTHS {
        write(&home, "subnet/judge.sh", WORKING_VALIDATOR);
        let screen = show(&home, drill, width);
        assert!(screen.contains("it recovered after the node refused"), "{screen}");

        write(&home, "subnet/judge.sh", "exit 1");
        assert!(show_failure(&home, drill, width).contains("0 passed"));
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_log_and_the_reasons_below_an_error_fit() {
    let home = Home::new();
    let up = "up --setup subnet/subnet.toml --no-sync --until-epoch 1";
    write(&home, "subnet/subnet.toml", SUBNET);

    for width in WIDTHS {
        write(&home, "subnet/judge.sh", &format!("echo {}; exit 1", "a long log line ".repeat(10)));
        assert!(show_failure(&home, up, width).contains("a long log line"));

        // The validator gives all its weight to itself, so no miner is paid.
        write(&home, "subnet/judge.sh", &WORKING_VALIDATOR.replace("--uids 1", "--uids 0"));
        assert!(show_failure(&home, up, width).contains("why:"));
    }
}

#[test]
fn the_joined_result_of_shards_fits() {
    let home = Home::new();
    write(&home, "shard", &piped(&home, "sim storm --seeds 0..1 --nodes 4 --short --shard 0/1"));

    for width in WIDTHS {
        show(&home, "join shard", width);
    }
}

#[test]
fn help_and_errors_fit() {
    let home = Home::new();
    for width in WIDTHS {
        for line in ["--help", "help", "up --help", "stake add --help"] {
            assert_eq!(words(&show(&home, line, width)), words(&piped(&home, line)), "{line}");
        }

        for line in ["status", "faucet", "up --blocks sometimes", "stake add"] {
            assert!(show_failure(&home, line, width).starts_with("error: "));
        }

        show(&home, &format!("init --python --sdk subnet-{width}"), width);
    }
}

#[test]
fn a_table_names_its_hidden_columns_and_data_is_never_wrapped() {
    let home = Home::new();
    home.up(&["--bare"]);
    run(&home, "dev warp --epochs 1");

    let whole = piped(&home, "subnets metagraph");
    let titles = words(whole.lines().next().expect("the titles"));
    assert_eq!(titles.len(), 13);

    for width in WIDTHS {
        let screen = show(&home, "subnets metagraph", width);
        let shown = words(screen.lines().next().expect("the titles"));
        let note =
            screen.split_once("(Widen").and_then(|(_, rest)| rest.split(".)").next()).unwrap_or_default();

        assert!(shown.contains(&"INCENTIVE") && shown.contains(&"EMISSION(α)"), "{screen}");
        assert_eq!(note.is_empty(), width == 120, "{screen}");
        for title in &titles {
            assert_ne!(shown.contains(title), note.contains(title), "{title}:\n{screen}");
        }
    }

    write(&home, "lab.toml", "[network]\nauthorities = 4\n");
    let export = "export kubernetes --setup lab.toml";
    for line in ["completions fish", "query genesis", export, "run", "explain epoch --json"] {
        let (screen, _) = Terminal::start(taonet(&home, line), 40).finish();
        let data = piped(&home, line);
        assert!(!data.is_empty() && screen.contains(&data), "{line}:\n{screen}");
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_address_of_the_page_stays_below_the_feed_of_up() {
    WIDTHS.into_iter().for_each(check_feed);
}

fn check_feed(width: usize) {
    let home = Home::new();
    let mut up = start(&home, "up --nodes 1 --subnets text --blocks instant", width, "Ctrl-C");

    let page = run(&home, "page");
    let url = text(&page, "url");
    run(&home, "dev warp --epochs 1");

    // The feed may have begun after the last block, so make blocks until it has reported an epoch.
    let has_status_after_epoch =
        |screen: &str| screen.split_once("\n epoch ").is_some_and(|(_, rest)| rest.contains("block "));
    while !has_status_after_epoch(&up.screen()) {
        run(&home, "dev mine 1");
        assert!(up.read(), "{}", up.screen());
    }
    let screen = up.screen();

    show(&home, "explain scores", width);

    let (last_screen, has_succeeded) = up.interrupt();
    assert_fits(&screen, width);
    assert!(screen.lines().nth_back(1).is_some_and(|line| line.ends_with(url)), "{screen}");
    assert!(has_succeeded && last_screen.matches(url).count() == 1, "{last_screen}");
}

#[test]
fn the_countdown_of_up_stays_within_an_epoch_during_a_warp() {
    let home = Home::new();
    let line = "up --nodes 1 --bare --blocks instant --no-sync --sdk-port 0";
    let mut up = start(&home, line, 80, "no block since");
    assert!(up.screen().contains("taonet up --preset demo"), "{}", up.screen());

    let last = format!("block {}", home.height() + 400);
    let mut warp = taonet(&home, "dev warp --blocks 400 -q").spawn().expect("taonet runs");
    while !up.screen().contains(&last) {
        assert!(up.read(), "{}", up.screen());
        if let Some((_, rest)) = up.screen().rsplit_once("next epoch in ")
            && let Some((seconds, _)) = rest.split_once('s')
        {
            // An epoch has 20 blocks of 250 ms.
            assert!(seconds.parse::<f64>().expect("a number") <= 5.0, "{rest}");
        }
    }

    assert!(warp.wait().expect("it exits").success() && up.interrupt().1);
}
