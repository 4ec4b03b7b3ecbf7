//! Every hint works: its commands are pasted into a shell as they are printed, and the original task then succeeds.

use crate::support::home::{Home, TAONET, said};
use serde::Deserialize;
use std::{
    fs,
    path::Path,
    process::{Command, Output, Stdio},
};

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
}

/// A shell in which `taonet` is the program under test.
struct Shell {
    home: Home,
    variables: Vec<(&'static str, &'static str)>,
}

impl Shell {
    fn on_network(options: &[&str]) -> Shell {
        let home = Home::new();
        home.up(&[&["--bare"], options].concat());
        Shell { home, variables: Vec::new() }
    }

    fn taonet(&self, arguments: &str) -> Output {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("exec \"$0\" {arguments}"), TAONET]).stdin(Stdio::null());
        shell.env("TAONET_HOME", self.home.0.path()).envs(self.variables.iter().copied());
        shell.output().expect("the shell runs")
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
    fn follow(&self, case: &Case) -> Result<(), String> {
        for command in &case.setup {
            self.succeed(command)?;
        }

        let failed = self.taonet(&case.task);
        let printed = String::from_utf8_lossy(&failed.stderr);
        let message = said(&failed);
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
            last = self.succeed(command).map_err(|error| format!("{hint}{error}"))?;
        }
        if last.contains(&case.result) { Ok(()) } else { Err(format!("expected `{}`: {last}", case.result)) }
    }
}

#[test]
#[ignore = "exhaustive"]
fn exhaustive_the_commands_of_each_hint_complete_the_task() {
    let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/cli/hints.toml"));
    let table: Table = toml::from_str(&text.expect("the table")).expect("a valid table");

    let shell = Shell::on_network(&["--runtime", "latest"]);
    for command in &table.setup {
        shell.succeed(command).unwrap();
    }
    shell.succeed("dev checkpoint start").unwrap();

    let mut failures = Vec::new();
    for case in &table.case {
        if let Err(failure) = shell.follow(case) {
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
    shell.follow(&Case { setup: Vec::new(), task, says, result: "bought".to_owned() }).unwrap();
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
        ("stake add -u 1 --amount 1 -k val-b -H //Ferdie", "is a coldkey"),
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
