//! The programs' copy of the project and their empty home, under `taonet up`. The suite `python` tests them in pytest.

mod edits;
mod git;
mod home;
mod installs;
mod saved_work;
mod share;

use crate::support::home::{Home, TAONET, said};
use std::{
    env, fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Output},
};
use taonet_simulator::scenario::{Document, read_setup};

const NETWORK: &str = "
[network]
authorities = 1
[[subnet]]
name = 's'
params = { serving_rate_limit = 0 }
miners = [{ name = 'm', sdk = true, command = 'sh miner.sh' }]
";

const MINER: &str = "
cat version >> scores
cat version >> ~/scores
taonet axon set 1 --ip 127.0.0.1 --port 9 --no-wait && exec tail -f /dev/null
";

const UP: &str = "up -d --no-sync --blocks instant --setup subnet.toml --name";

const RESUME: &str = "up -d --no-sync --name lab";

fn read(file: impl AsRef<Path>) -> String {
    fs::read_to_string(&file).unwrap_or_else(|error| panic!("{}: {error}", file.as_ref().display()))
}

/// A user whose home has the folder `subnet`.
struct User {
    networks: Home,
    home: tempfile::TempDir,
}

impl User {
    fn new() -> User {
        let user = User { networks: Home::new(), home: tempfile::tempdir().expect("a folder") };
        fs::create_dir_all(user.original("data")).expect("a folder");
        user.write("subnet.toml", NETWORK);
        user.write("miner.sh", MINER);
        user.write("version", "1");
        user.write("data/old", "");
        user
    }

    /// Starts the isolated network `lab`.
    fn with_network() -> User {
        let user = User::new();
        user.run(&format!("{UP} lab"));
        user
    }

    fn original(&self, file: &str) -> PathBuf {
        self.home.path().join("subnet").join(file)
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.original(file), text).expect("written");
    }

    fn write_in_home(&self, file: &str, text: &str) {
        let file = self.home.path().join(file);
        fs::create_dir_all(file.with_file_name("")).and_then(|()| fs::write(file, text)).expect("written");
    }

    /// Creates a file of 2 GiB that takes no space.
    fn write_large(&self, file: &str) {
        let file = self.original(file);
        fs::create_dir_all(file.with_file_name("")).expect("a folder");
        fs::File::create(file).and_then(|file| file.set_len(2 << 30)).expect("a sparse file");
    }

    fn stored(&self, file: &str) -> PathBuf {
        self.networks.0.path().join(file)
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.stored(file)).expect(file)
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(TAONET);
        command.args(line.split(' ')).current_dir(self.original(""));
        command.env("HOME", self.home.path()).env("TAONET_HOME", self.networks.0.path());
        command.env_remove("XDG_CACHE_HOME").env_remove("HF_HOME").env_remove("CARGO_HOME");
        command
    }

    fn try_run(&self, line: &str) -> Output {
        self.command(line).output().expect("taonet runs")
    }

    fn run(&self, line: &str) -> String {
        succeed(&mut self.command(line))
    }

    /// Runs a script in a folder of the user's home, and returns what it has printed.
    fn shell(&self, folder: impl AsRef<Path>, script: &str) -> String {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(self.home.path().join(folder));
        succeed(
            shell
                .env_clear()
                .envs(env::var_os("PATH").map(|path| ("PATH", path)))
                .env("HOME", self.home.path()),
        )
    }
}

fn succeed(command: &mut Command) -> String {
    let output = command.output().expect("it runs");
    assert!(output.status.success(), "{command:?}: {}", said(&output));
    said(&output)
}

/// The files that a command has set aside, by its note.
fn set_aside(printed: &str) -> Vec<PathBuf> {
    let words = printed.split([' ', ',', '\n']);
    words.filter(|word| word.contains("/replaced/")).map(PathBuf::from).collect()
}

#[test]
fn a_restart_applies_the_users_edits_and_keeps_what_the_program_has_saved() {
    let user = User::with_network();
    user.write("version", "2");
    fs::remove_dir_all(user.original("data")).expect("removed");
    user.run("restart m");
    assert_eq!(user.read("lab/m/workdir/scores"), "12");
    assert!(!user.stored("lab/m/workdir/data").exists() && !user.original("scores").exists());

    user.run("down --keep lab");
    assert!(!user.run(RESUME).contains("your edits"));
    assert_eq!(user.read("lab/m/workdir/scores"), "122");
    assert_eq!(user.read("lab/m/home/scores"), "122");

    // The user's own command is no program of the network.
    assert_eq!(user.run("run -- printenv HOME"), user.home.path().to_string_lossy());
    user.run("down lab");
    assert!(!user.home.path().join("scores").exists());
}

#[test]
fn the_networks_of_another_taonet_home_in_the_project_are_not_copied() {
    let user = User::new();
    for line in [&format!("{UP} other"), "down --keep other"] {
        let done = user.command(line).env("TAONET_HOME", user.original(".taonet")).output();
        assert!(done.expect("taonet runs").status.success(), "{line}");
    }

    fs::remove_file(user.original(".taonet/other/.created-by-taonet")).expect("removed");
    user.write("data/network.json", "the user's");

    user.run(&format!("{UP} lab"));
    assert!(user.original(".taonet/other/genesis.toml").exists());
    assert!(!user.stored("lab/m/workdir/.taonet/other").exists());
    assert_eq!(user.read("lab/m/workdir/data/network.json"), "the user's");
}

#[test]
fn an_update_does_not_follow_a_link_that_a_program_has_made() {
    let user = User::with_network();
    let elsewhere = user.home.path().join("elsewhere");
    fs::rename(user.stored("lab/m/workdir/data"), &elsewhere).expect("moved");
    symlink(&elsewhere, user.stored("lab/m/workdir/data")).expect("a link");

    fs::rename(user.original("data/old"), user.original("data/new")).expect("renamed");
    user.run("restart m");
    assert!(elsewhere.join("old").exists() && !elsewhere.join("new").exists());
    assert!(user.stored("lab/m/workdir/data/new").exists());
}

#[test]
fn a_kept_network_stays_isolated_and_its_copy_starts_with_the_users_files() {
    let user = User::with_network();
    user.run("down --keep lab");
    fs::write(user.stored("lab/m/workdir/version"), "foreign").expect("written");
    let copied = Command::new("cp").arg("-RP").args([user.stored("lab"), user.stored("copy")]).status();
    assert!(copied.expect("cp runs").success());

    user.run(&format!("{UP} copy"));
    assert_eq!(user.read("copy/m/workdir/scores"), "1");

    user.write("subnet.toml", &format!("isolate = false{NETWORK}"));
    let refused = said(&user.try_run(&format!("{UP} lab")));
    assert!(refused.contains("lab was created with `isolate = true`"), "{refused}");
}

#[test]
fn the_key_reaches_a_scenario_and_leaves_the_genesis_alone() {
    let file = format!("isolate = false # a comment\nshare = ['data']{NETWORK}");
    let head = "schema = 1\nname = 's'\ntime.until.epochs = 1\n";
    let tables = Document::new(&file).network_tables().expect("valid");
    let scenario = Document::new(&format!("{head}setup = 'file'\n")).with_network(tables).expect("valid");

    let plain = read_setup(NETWORK).expect("valid");
    assert!(plain.is_isolated());
    for text in [format!("{head}{file}"), scenario.text().to_owned(), file] {
        let setup = read_setup(&text).expect(&text);
        assert!(!setup.is_isolated() && setup.share == ["data"], "{text}");
        assert_eq!(setup.genesis().expect("valid").hash(), plain.genesis().expect("valid").hash());
    }
}

#[test]
fn a_wrong_key_gets_a_hint() {
    for (text, hint) in [
        (format!("isolate = 'maybe'{NETWORK}"), "true or false"),
        (format!("isolated = true{NETWORK}"), "did you mean `isolate`?"),
        (format!("{NETWORK}isolate = true"), "move it above the first table"),
        (format!("{NETWORK}share = ['data']"), "move it above the first table"),
    ] {
        let error = read_setup(&text).expect_err(&text).to_string();
        assert!(error.contains(hint), "{error}");
    }
}

#[test]
fn a_program_that_misses_a_file_is_told_that_it_ran_in_a_copy() {
    let user = User::new();

    for (program, isolate, is_told) in
        [("cat ~/key", true, true), ("cat ~/key", false, false), ("echo TypeError: bad operand", true, false)]
    {
        user.write("miner.sh", &format!("{program}; exit 3"));
        user.write("subnet.toml", &format!("isolate = {isolate}{NETWORK}"));
        let error = said(&user.try_run(&format!("{UP} lab")));
        assert!(error.contains("exit status: 3"), "{error}");
        assert_eq!(error.contains("programs run in a copy of your project"), is_told, "{error}");
    }
}
