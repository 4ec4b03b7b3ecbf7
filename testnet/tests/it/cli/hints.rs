//! Every hint works: its commands are pasted into a shell as they are printed, and the original task then succeeds.

mod intent;

use crate::support::home::{Home, TAONET, said, text, until};
use serde::Deserialize;
use serde_json::Value;
use std::{
    fs,
    path::Path,
    process::{Child, Command, Output, Stdio},
};
use taonet_chain::AccountId;
use taonet_node::config::create_never_signed;
use tempfile::NamedTempFile;

const RESTRICT: &str = "dev set-param restrict_dev true";

/// The contents of `hints.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    /// Commands that prepare the network for all cases.
    setup: Vec<String>,
    case: Vec<Case>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    #[serde(default)]
    setup: Vec<String>,
    /// The command that fails.
    task: String,
    /// Phrases of its error and its hint.
    says: Vec<String>,
    /// A phrase that the last command prints, and that shows that the task is done.
    result: String,
    /// Whether the hint's commands work only on an open network, as `dev mine` does. Elsewhere it has none.
    #[serde(default)]
    needs_open_network: bool,
}

/// A shell in which `taonet` is the program under test.
struct Shell {
    home: Home,
    record: Value,
    variables: Vec<(&'static str, &'static str)>,
}

/// A process that ends with the test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Shell {
    fn on_network(options: &[&str]) -> Shell {
        let home = Home::new();
        let record = home.up(&[&["--bare"], options].concat());
        Shell { home, record, variables: Vec::new() }
    }

    fn command(&self, arguments: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("exec \"$0\" {arguments}"), TAONET]).stdin(Stdio::null());
        shell.env("TAONET_HOME", self.home.0.path()).envs(self.variables.iter().copied());
        shell
    }

    fn taonet(&self, arguments: &str) -> Output {
        self.command(arguments).output().expect("the shell runs")
    }

    #[track_caller]
    fn prepare(&self, commands: &[&str]) {
        for command in commands {
            self.succeed(command).unwrap();
        }
    }

    /// Checks that a command prints a phrase, whether or not it succeeds. Returns all that it prints.
    #[track_caller]
    fn says(&self, arguments: &str, phrase: &str) -> String {
        let message = said(&self.taonet(arguments));
        assert!(message.contains(phrase) && !message.contains("Even then"), "{arguments}: {message}");
        message
    }

    /// Starts a command, and returns the first line of its stderr that has this phrase.
    fn start(&self, arguments: &str, phrase: &str) -> (Running, String) {
        let log = NamedTempFile::new().expect("a file");
        let child =
            self.command(arguments).stdout(Stdio::null()).stderr(log.reopen().expect("the file")).spawn();
        let running = Running(child.expect("the shell runs"));

        let line = || {
            let printed = fs::read_to_string(log.path()).expect("the log");
            printed
                .split_inclusive('\n')
                .find(|line| line.contains(phrase) && line.ends_with('\n'))
                .map(str::to_owned)
        };
        until(&format!("`{arguments}` prints `{phrase}`"), || line().is_some());
        (running, line().expect("the line"))
    }

    /// Runs the first command of a text.
    #[track_caller]
    fn paste(&self, hint: &str) -> String {
        let command = hint.split('`').find_map(|part| part.strip_prefix("taonet "));
        self.succeed(command.expect("a command")).unwrap()
    }

    fn succeed(&self, arguments: &str) -> Result<String, String> {
        let output = self.taonet(arguments);
        if output.status.success() {
            Ok(said(&output))
        } else {
            Err(format!("{arguments}: {}", said(&output)))
        }
    }

    /// Provokes the error, and follows its hint.
    fn follow(&self, case: &Case, is_restricted: bool) -> Result<(), String> {
        if is_restricted && !case.setup.iter().any(|command| command == RESTRICT) {
            self.succeed(RESTRICT)?;
        }

        // There, a secret key needs confirmation to deal with a development key.
        let yes = if is_restricted { "--yes " } else { "" };
        for command in &case.setup {
            self.succeed(&format!("{yes}{command}"))?;
        }

        let failed = self.taonet(&case.task);
        let printed = String::from_utf8_lossy(&failed.stderr);
        let message = said(&failed);
        if is_restricted && case.needs_open_network {
            let is_right =
                message.contains("try:") && !message.contains("Run `") && !message.contains("would fail");
            return if is_right {
                Ok(())
            } else {
                Err(format!("expected a hint without commands: {message}"))
            };
        }
        if failed.status.success() || !case.says.iter().all(|phrase| message.contains(phrase)) {
            return Err(format!("expected an error with {:?}: {message}", case.says));
        }

        // Line breaks are kept, so a command that is split fails in the shell.
        let (_, hint) = printed.split_once("try:").ok_or("no hint")?;
        let mut commands = Vec::from_iter(hint.split('`').filter_map(|part| part.strip_prefix("taonet ")));
        if commands.is_empty()
            || commands.iter().any(|command| *command == case.task || command.contains('\n'))
        {
            return Err(format!("no new command that can be pasted: {hint}"));
        }
        if message.contains("then try again.") {
            commands.push(&case.task);
        }

        let mut last = String::new();
        for command in commands {
            last = self.succeed(&format!("{yes}{command}")).map_err(|error| format!("{hint}{error}"))?;
        }
        if last.contains(&case.result) { Ok(()) } else { Err(format!("expected `{}`: {last}", case.result)) }
    }
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_the_commands_of_each_hint_complete_the_task() {
    follow_the_table(false);
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_each_hint_is_right_on_a_restricted_network() {
    follow_the_table(true);
}

fn follow_the_table(is_restricted: bool) {
    let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/cli/hints.toml"));
    let table: Table = toml::from_str(&text.expect("the table")).expect("a valid table");

    let shell = Shell::on_network(&["--runtime", "latest"]);
    for command in &table.setup {
        shell.succeed(command).unwrap();
    }
    shell.succeed("dev checkpoint start").unwrap();

    let mut failures = Vec::new();
    for case in &table.case {
        if let Err(failure) = shell.follow(case, is_restricted) {
            failures.push(format!("taonet {}\n{failure}", case.task));
        }
        shell.succeed("dev revert start").unwrap();
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn a_hint_works_whatever_network_and_key_the_environment_chooses() {
    let mut shell = Shell::on_network(&["--name", "lab"]);
    shell.variables = vec![("TAONET_NETWORK", "other"), ("TAONET_KEY", "//poor")];

    let task = "-n lab stake add -u 1 -H //new --amount 3".to_owned();
    let says = vec!["dev fund".to_owned(), "associate-hotkey".to_owned()];
    let case = Case { setup: Vec::new(), task, says, result: "bought".to_owned(), needs_open_network: false };
    shell.follow(&case, false).unwrap();
}

#[test]
fn errors_notes_and_results_repeat_the_typed_network_once() {
    let shell = Shell::on_network(&["--name", "lab", "--blocks", "manual"]);
    let rpc = format!("--rpc {}", text(&shell.record["nodes"][0], "rpc"));
    shell.home.up(&["--bare"]);

    for choice in ["-n lab", &rpc] {
        let (mut transfer, note) =
            shell.start(&format!("wallet transfer --to //Zed --amount 1 {choice}"), "dev mine");
        assert!(note.contains(&format!("`taonet dev mine 1 {choice}`")), "{note}");
        shell.paste(&note);
        assert!(transfer.0.wait().expect("a status").success());

        shell.says(&format!("{choice} explain price -u 1"), &format!("-u 1 --buy 100 {choice}"));
        shell.says(&format!("{choice} --json subnets show -u 9"), &format!("`taonet subnets list {choice}`"));
        let repeated = shell.says(&format!("hparams get tempo {choice}"), "`taonet hparams get tempo");
        assert_eq!(repeated.matches(choice).count(), repeated.matches("`taonet").count(), "{repeated}");
    }

    shell.says("stake add -u txet --amount 1 -n lab", "`taonet subnets list -n lab`");
    shell.prepare(&[
        "dev blocks instant -n lab",
        "subnets set-identity -u 1 --subnet-name one --description 'Join us: taonet status; welcome' -n lab",
    ]);
    shell.says("subnets get-identity -u 1 -n lab", "Join us: taonet status; welcome");

    shell.says("dev revert nothing -n lab", " -n lab");
    shell.says("subnets show -u 9", "`taonet subnets list`");
    shell.says("-n gone query status", "See `taonet ls`, start a network with `taonet up -d`,");
}

#[test]
fn what_users_and_programs_have_written_gets_no_options() {
    let shell = Shell::on_network(&["--name", "lab"]);
    let own = "see `taonet down`";
    shell.prepare(&[
        &format!("subnets set-identity -u 1 --subnet-name '{own}' --description '{own}'"),
        "weights set -u 1 --uids m1 --weights 1 -k val-a",
        "dev warp --epochs 1",
    ]);

    for command in [
        "history -u 1",
        "explain epoch -u 1",
        "explain price -u 1",
        "subnets get-identity -u 1",
        "explain 'x: taonet down'",
        "subnets show -u 'see `taonet dawn`'",
        "net add x --miner --run 'taonet down --help | head -0; echo \"try: taonet down\"; exit 3'",
    ] {
        let printed = shell.says(&format!("-n lab {command}"), "taonet down");
        assert!(!printed.contains("taonet down -n"), "{command}: {printed}");
    }

    // A hint beside such a text is still completed.
    let printed = shell.says("-n lab subnets show -u 1", own);
    assert!(printed.contains("taonet explain neuron NAME -n lab"), "{printed}");
}

#[test]
fn hints_in_results_notes_and_errors_name_the_network() {
    let shell = Shell::on_network(&["--name", "lab", "--blocks", "manual"]);
    for (command, hint) in [
        ("status", "taonet dev blocks interval"),
        ("accounts", "taonet wallet balance ACCOUNT"),
        ("dev checkpoints", "taonet dev checkpoint NAME"),
        ("dev fund //Zed 1 --no-wait", "taonet query tx"),
        ("calls //Alice", "taonet dev mine 1"),
        ("explain bonds", "taonet explain bond VALIDATOR MINER"),
        ("explain stake //Zed", "taonet stake add"),
        ("weights show -u 1", "taonet weights commits"),
        ("history -u 1", "taonet dev warp --epochs 1 -u 1"),
    ] {
        let printed = shell.says(&format!("-n lab {command}"), hint);
        assert_eq!(printed.matches(" -n lab").count(), printed.matches("taonet ").count(), "{printed}");
    }
}

#[test]
fn an_empty_wallet_is_told_how_much_it_needs_on_each_kind_of_network() {
    let shell = Shell::on_network(&["--name", "lab"]);
    let transfer = "wallet transfer --to //Zed --amount 5 -k poor -y";
    let needs = "Fund poor: it has 0.0000 τ, and needs about 5.0001 τ with the fee.";

    shell.prepare(&["wallet create poor"]);
    shell.says(transfer, &format!("{needs} Run `taonet dev fund poor 6`"));
    shell.says(&format!("{transfer} --tip 7"), "about 12.0001 τ with the fee. Run `taonet dev fund poor 13`");
    shell.prepare(&[RESTRICT]);
    shell.says(transfer, &format!("{needs} Run `taonet dev fund poor 6 -k //Alice`"));

    // A later obstacle is not foretold, and a stake that is missing comes before its fee.
    shell.says("stake add -u 9 -H val-a --amount 1 -k poor", "Fund poor: it has 0.0000 τ");
    shell.says("stake remove -u 1 -H val-b --all -k val-b.hot", "error: val-b has no stake with val-b");

    shell.prepare(&["down --keep lab"]);
    let genesis = Path::new(text(&shell.record, "dir")).join("genesis.toml");
    let public = fs::read_to_string(&genesis).expect("the genesis").replace("dev = true", "dev = false");
    fs::write(genesis, public).expect("written");
    let node = Path::new(text(&shell.record["nodes"][0], "dir"));
    fs::remove_dir_all(node.join("db")).expect("removed");
    fs::remove_file(node.join("last-signed")).expect("removed");
    create_never_signed(node).expect("written");
    shell.prepare(&["up -d --name lab"]);

    let transfer = format!("wallet transfer --to {} --amount 5 -k poor -y", AccountId([7; 32]));
    assert!(!shell.says(&transfer, needs).contains("dev fund"));
}

#[test]
fn a_wait_comes_from_the_limit_that_has_caused_it() {
    let shell = Shell::on_network(&["--runtime", "latest"]);
    shell.prepare(&[
        "dev set-param commit_reveal_enabled true -u 1",
        "dev set-param weights_set_rate_limit 100 -u 1",
    ]);

    // The timelock of these weights expires long before the wait ends.
    let weights = "weights set -u 1 --uids m1 --weights 1 -k val-a";
    shell.prepare(&[weights]);
    let hint = shell.says(weights, &format!("retry from block {} on", shell.home.height() + 100));
    shell.paste(&hint);
    shell.prepare(&[weights]);

    // Several freeze windows begin and end during this wait.
    shell.prepare(&[
        "subnets create -H //v -k //Bob",
        "dev set-param admin_freeze_window 3",
        "dev set-param owner_hyperparam_rate_limit 5",
        "dev set-param tempo 20 -u 2",
        "hparams set immunity_period 7 -u 2 -k //Bob",
    ]);
    let until = format!("retry from block {} on", shell.home.height() + 100);
    let hint = shell.says("hparams set immunity_period 8 -u 2 -k //Bob", &until);
    assert!(!hint.contains("admin_freeze_window"), "{hint}");
}

#[test]
fn a_failed_swap_names_the_hotkey_that_is_at_fault() {
    let shell = Shell::on_network(&[]);
    shell.prepare(&["subnets register -u 1 -H //second -k //Ferdie"]);

    for (keys, hint) in [
        ("--new-hotkey val-a -k //Ferdie", "val-a belongs to //Alice. Choose another --new-hotkey."),
        ("--new-hotkey //second -k //Ferdie", "//second has a UID. Choose another --new-hotkey."),
        ("--new-hotkey val-a -k //Bob --keep-stake", "val-b belongs to //Ferdie."),
    ] {
        shell.says(&format!("wallet swap-hotkey -H val-b {keys}"), hint);
    }
}

#[test]
fn a_miner_is_not_sent_to_the_subnets_owner_and_says_if_it_belongs_to_it() {
    let shell = Shell::on_network(&["--name", "lab"]);
    shell.prepare(&["wallet create mm", "subnets register -u 1 -H //owned"]);

    let (_miner, hint) = shell.start("miner -k mm -u 1 -n lab", "has no UID");
    assert!(hint.contains("-H mm -k //Bob -n lab`"), "{hint}");
    assert!(!shell.paste(&hint).contains("withheld"));

    let rpc = text(&shell.record["nodes"][0], "rpc");
    let (_miner, hint) = shell.start(&format!("miner -k //other -u 1 --rpc {rpc}"), "has no UID");
    assert!(hint.contains(&format!("--rpc {rpc}`")), "{hint}");

    shell.start("miner -k //owned -u 1", "its rewards are withheld");
}

#[test]
fn a_hint_has_no_secret_and_no_command_that_would_fail() {
    let shell = Shell::on_network(&[]);
    let seed = "5e".repeat(32);

    let error = shell.succeed(&format!("stake add -u 1 -H //new --amount 0.0001 -k {seed}")).unwrap_err();
    let (_, printed) = error.split_once("error:").expect("an error");
    assert!(printed.contains("with `--amount 0.0021`") && !printed.contains(&seed), "{printed}");

    let error = shell
        .succeed("dev fund //poor 1")
        .and_then(|_| shell.succeed("subnets create -H //h -k //poor"))
        .unwrap_err();
    assert!(error.contains("The price is") && !error.contains("existential"), "{error}");

    for (task, cause) in [
        ("dev set-param max_weights_limit 10% -u 1", "is a constant"),
        ("hparams set tao_weight 10% --dry-run", "fixed at genesis"),
        ("hparams set kappa 60% -u 1 -yk //Bob", "Try again with `-k //Alice`"),
        ("stake add -H val-a --amount 1 000", "unexpected argument"),
        ("hparams set max_weight_limit 0.5 -u 1 -k //Bob", "try: `max_weight_limit` is a constant"),
        ("hparams set tempo 400 -k //Bob", "Choose the subnet with -u"),
        ("stake add -u 1 --amount 1 -k val-b.hot -H //Ferdie", "is a coldkey"),
        ("hparams set runtime 495", "runtime cannot be changed"),
        ("subnets start -u 1 -k //Bob", "already been started"),
    ] {
        let error = shell.succeed(task).unwrap_err();
        assert!(
            error.contains(cause) && !error.contains("`taonet") && !error.contains("dev = true"),
            "{error}"
        );
    }
}
