//! The tests of the minimal node. They are one program, so that they are linked once.
//!
//! - `refusals`: what a replica does not accept.
//! - `forks`: four replicas in one process, and the third exercise.
//! - `processes`: real nodes, which are killed and started again.
//!
//! `forger`, `lab` and `machine` are their tools.

mod forger;
mod forks;
mod lab;
mod machine;
mod processes;
mod refusals;

use clap::{CommandFactory, Parser};
use std::process::{self, ExitCode};
use std::{env, io, thread};
use taonet_mini::cli::Cli;

/// The command that starts `mini`. Cargo does not always build examples for a test, so this runs the test [`program`]
/// in a new process. The test runner takes the further arguments for names of tests, and finds none.
fn mini() -> process::Command {
    let mut command = process::Command::new(env::current_exe().unwrap());
    command.args(["--exact", "program", "--nocapture", "--quiet", "--", "mini"]);
    command
}

/// Checks the definition of the command line. If [`mini`] has started it, it then is the program.
#[test]
fn program() -> ExitCode {
    Cli::command().debug_assert();

    let arguments: Vec<String> = env::args().skip_while(|argument| argument != "--").skip(1).collect();
    if arguments.first().is_none_or(|first| first != "mini") {
        return ExitCode::SUCCESS;
    }

    // The test holds the other end of stdin. So this process ends with it, even if the test is killed.
    thread::spawn(|| {
        io::copy(&mut io::stdin(), &mut io::sink()).unwrap();
        process::exit(1);
    });
    Cli::parse_from(arguments).run(mini)
}
