//! Runs commands in real pseudo-terminals of several widths, and checks that their screens fit.
//!
//! `printed.rs` passes every quick query of the guide to [`check_query`]. The tests here cover the other kinds of
//! screens, which are slow or cannot be repeated.

use crate::home::{Home, TAONET, interrupt, run, text};
use rustix::{
    fs::{Mode, OFlags},
    io::{Errno, FdFlags, fcntl_setfd},
    pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt},
};
use std::{
    env,
    fs::{self, File},
    io::Read,
    path::Path,
    process::{Child, Command, Stdio},
};

const WIDTHS: [usize; 3] = [60, 80, 120];

/// How the guide's commands begin if they are quick and change nothing.
const QUERIES: &str = "accounts,calls,explain,history,ls,net show,query block,query economy,scenario list,stake list,\
                       subnets burn-cost,subnets list,subnets metagraph,subnets show,wallet balance";

const CLEAR_LINE: &str = "\x1b[2K";
const CURSOR_UP: &str = "\x1b[A";

/// A command whose stdout and stderr are a terminal.
struct Terminal {
    child: Child,
    master: File,
    received: Vec<u8>,
}

impl Terminal {
    fn start(mut command: Command, width: usize) -> Terminal {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
        fcntl_setfd(&master, FdFlags::CLOEXEC).expect("no child inherits it");
        grantpt(&master).and_then(|()| unlockpt(&master)).expect("unlocked");

        let name = ptsname(&master, Vec::new()).expect("its name");
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
        let device = rustix::fs::open(&name, flags, Mode::empty()).expect("it opens");
        let stream = || device.try_clone().expect("a copy");

        let resized =
            Command::new("stty").args(["rows", "24", "cols", &width.to_string()]).stdin(stream()).status();
        assert!(resized.expect("stty runs").success());

        command.env("NO_COLOR", "1").stdin(Stdio::null()).stdout(stream()).stderr(stream());
        Terminal { child: command.spawn().expect("it starts"), master: master.into(), received: Vec::new() }
    }

    /// Waits for more output. Returns `false` at its end, which Linux reports as an error.
    fn read(&mut self) -> bool {
        let mut buffer = [0; 4096];
        let count = match self.master.read(&mut buffer) {
            Err(error) if Errno::from_io_error(&error) == Some(Errno::IO) => 0,
            result => result.expect("the terminal can be read"),
        };
        self.received.extend(&buffer[..count]);
        count > 0
    }

    /// The text that a user would see now, without the lines that were overwritten.
    fn screen(&self) -> String {
        let mut received = String::from_utf8_lossy(&self.received).into_owned();
        for ignored in ["\r", "\x1b[?7l", "\x1b[?7h"] {
            received = received.replace(ignored, "");
        }

        let mut lines = Vec::new();
        for line in received.split('\n') {
            lines.truncate(lines.len() - line.matches(CURSOR_UP).count());
            lines.extend(line.rsplit(CLEAR_LINE).next());
        }
        lines.join("\n")
    }

    /// Returns the last screen, and whether the command has succeeded.
    fn finish(mut self) -> (String, bool) {
        while self.read() {}
        (self.screen(), self.child.wait().expect("it ends").success())
    }
}

fn taonet(home: &Home, line: &str) -> Command {
    // With the program on the path, its hints say `taonet` instead of its whole path.
    let folder = Path::new(TAONET).parent().expect("a folder");
    let path = format!("{}:{}", folder.display(), env::var("PATH").unwrap_or_default());

    let mut command = Command::new(TAONET);
    command.args(line.split(' ')).current_dir(home.0.path());
    command.env("TAONET_HOME", home.0.path()).env("PATH", path);
    command
}

/// Only a single word or a command may be too wide, because these must stay whole for copying.
fn assert_fits(screen: &str, width: usize) {
    for line in screen.lines() {
        let is_command =
            ["taonet ", "cd "].iter().any(|start| line.trim_start_matches(['`', '(']).starts_with(start));
        let must_stay_whole = is_command || !line.contains(' ');
        assert!(line.chars().count() <= width || must_stay_whole, "wider than {width}: {line}\n\n{screen}");
    }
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

/// If a line of the guide is a quick query, runs it again at every width.
pub(crate) fn check_query(line: &str, command: impl Fn() -> Command) {
    let is_query = QUERIES.split(',').any(|query| line.starts_with(&format!("taonet {query}")));
    let prints_data = ["--json", "--csv", "|", ">", "&&", ";"].iter().any(|sign| line.contains(sign));

    if is_query && !prints_data {
        for width in WIDTHS {
            let (screen, _) = Terminal::start(command(), width).finish();
            assert_fits(&screen, width);
        }
    }
}

#[test]
fn the_commands_that_change_a_network_fit() {
    for width in WIDTHS {
        let home = Home::new();
        for line in [
            "up -d --name lab --dtao --runtime latest --nodes 1 --bare --blocks instant --no-sync",
            "wallet create me",
            "dev fund me 100",
            "dev checkpoint ready",
            "stake add -k me -u text -H val-a --amount 50 -y",
            "subnets register -k me -u text -H //new -y",
            "weights set -u text -k val-a --uids text-2,text-3 --weights 1,3",
            "dev warp --epochs 1",
            "dev set-param kappa 60% -u text",
            "stake move -k me -u text --origin-hotkey val-a --dest-hotkey val-b --amount 1 -y",
            "stake remove -k me -u text -H val-a --all -y",
            "dev revert ready",
            "dev impersonate //Bob -- transfer --to me --amount 1",
            "subnets create -H //eve-hotkey -k //Eve",
            "dev mine 1",
            "query status",
            "page",
            "net add",
            "net link all --latency 1ms",
            "net partition n0 / n1",
            "net heal",
            "net kill n1",
            "net restart n1",
            "net remove n1",
            "logs n0",
            "status",
            "save lab.taonet",
            "down lab",
        ] {
            show(&home, line, width);
        }
    }
}

#[test]
fn commands_that_run_until_ctrl_c_fit() {
    for width in WIDTHS {
        let home = Home::new();
        home.up(&["--bare"]);

        for (line, last_words) in [("miner -k m1 -u 1", "published"), ("playground", "http://")] {
            let mut terminal = Terminal::start(taonet(&home, line), width);
            while !terminal.screen().contains(last_words) {
                assert!(terminal.read(), "{}", terminal.screen());
            }

            interrupt(&terminal.child);
            assert_fits(&terminal.finish().0, width);
        }
    }
}

#[test]
fn a_fork_and_a_drill_fit() {
    let home = Home::new();
    home.up(&["--bare"]);
    run(&home, "dev warp --epochs 1");
    let status = piped(&home, "status");
    let url = words(&status).into_iter().find(|word| word.starts_with("ws://")).expect("an endpoint");

    let subnet = "[[subnet]]\nname = 's'\nminers = [{ name = 'one', command = false }]\n\
                  validators = [{ name = 'judge', stake = 10000, sdk = false, command = 'exit 1' }]";
    fs::write(home.0.path().join("subnet.toml"), subnet).expect("written");

    for width in WIDTHS {
        let mut fork = Command::new("sh");
        fork.args(["-c", "\"$0\" fork \"$1\" --netuid 1 > /dev/null", TAONET, url]);
        fork.env("TAONET_HOME", home.0.path());
        let (screen, has_succeeded) = Terminal::start(fork, width).finish();
        assert!(has_succeeded, "{screen}");
        assert_fits(&screen, width);

        let drill = taonet(&home, "drill --setup subnet.toml --only slow-rpc");
        let (screen, _) = Terminal::start(drill, width).finish();
        assert!(screen.contains("0 passed"), "{screen}");
        assert_fits(&screen, width);
    }
}

#[test]
fn help_errors_and_experiments_fit() {
    let home = Home::new();
    for width in WIDTHS {
        for line in ["--help", "help", "up --help", "stake add --help"] {
            assert_eq!(words(&show(&home, line, width)), words(&piped(&home, line)), "{line}");
        }

        for line in ["status", "faucet", "up --blocks sometimes", "stake add"] {
            let (screen, has_succeeded) = Terminal::start(taonet(&home, line), width).finish();
            assert!(!has_succeeded && screen.starts_with("error: "), "{screen}");
            assert_fits(&screen, width);
        }

        show(&home, "scenario run clipping --broken", width);
        show(&home, "compare clipping --set kappa=30%", width);
        show(&home, "lab consensus-map --kappa 0.5 --trials 1 --epochs 1", width);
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
    assert_eq!(titles.len(), 12);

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

    fs::write(home.0.path().join("lab.toml"), "[network]\nauthorities = 4\n").expect("written");
    let export = "export kubernetes --setup lab.toml";
    for line in ["completions fish", "query genesis", export, "run", "explain epoch --json"] {
        let (screen, _) = Terminal::start(taonet(&home, line), 40).finish();
        let data = piped(&home, line);
        assert!(!data.is_empty() && screen.contains(&data), "{line}:\n{screen}");
    }
}

#[test]
fn the_address_of_the_page_stays_below_the_feed_of_up() {
    let home = Home::new();
    let mut up = Terminal::start(taonet(&home, "up --nodes 1 --subnets text --blocks instant"), 60);
    while !up.screen().contains("Ctrl-C") {
        assert!(up.read(), "{}", up.screen());
    }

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

    // These screens need running miners, which only this test has.
    for width in WIDTHS {
        show(&home, "ask text", width);
        show(&home, "status", width);
    }

    interrupt(&up.child);
    let (last_screen, has_succeeded) = up.finish();
    assert_fits(&screen, 60);
    assert!(screen.lines().nth_back(1).is_some_and(|line| line.ends_with(url)), "{screen}");
    assert!(has_succeeded && last_screen.matches(url).count() == 1, "{last_screen}");
}
