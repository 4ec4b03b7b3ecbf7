//! What the drill and the waits tell the author of a validator. The suite `launch` tests the verdict of each check.

use crate::support::home::{Home, TAONET, interrupt, require_python, said, text, until};
use serde_json::Value;
use std::{
    fs::{self, File},
    process::{Child, Command, Output, Stdio},
};

/// The first lines of each validator.
const PRELUDE: &str = "
import itertools, json, os, subprocess, time
def taonet(line):
    return subprocess.run(['taonet', '--json', *line.split()], capture_output=True)
def weigh(uid=1):
    return taonet(f'weights set -u 1 --uids {uid} --weights 1').returncode == 0
";

const NETWORK: &str = "
[network]
authorities = 1
[[subnet]]
name = 's'
tempo = 10
max_sleep = '200ms'
validators = [{ name = 'judge', stake = 10000, sdk = false, command = 'python3 judge.py' }]
miners = [{ name = 'one', command = false }]
";

const REFUSED: &str = "the chain refused the weights of judge: UidVecContainInvalidOne";

/// A subnet whose validator runs some Python code.
struct Subnet(Home);

impl Subnet {
    fn new(code: &str) -> Subnet {
        require_python();
        let subnet = Subnet(Home::new());
        subnet.write("subnet.toml", NETWORK);
        subnet.write("judge.py", &format!("{PRELUDE}{code}"));
        subnet
    }

    fn write(&self, file: &str, text: &str) {
        let path = self.0.0.path().join("subnet").join(file);
        fs::create_dir_all(path.with_file_name("")).expect("a folder");
        fs::write(path, text).expect("written");
    }

    fn command(&self, line: &str) -> Command {
        let home = self.0.0.path();
        let mut command = Command::new(TAONET);
        command.args(line.split(' ')).args(["--setup", "subnet/subnet.toml"]);
        command.env("TAONET_HOME", home).current_dir(home).stdin(Stdio::null());
        command
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).output().expect("taonet runs")
    }

    /// Starts a command, and presses Ctrl-C once it has printed all of `words` on stderr.
    fn interrupt_after(&self, line: &str, words: &[&str]) -> Output {
        let log = self.0.0.path().join("stderr");
        let stderr = File::create(&log).expect("a file");
        let mut child: Child =
            self.command(line).stdout(Stdio::piped()).stderr(stderr).spawn().expect("taonet runs");

        until(&format!("`{line}` prints {words:?}"), || {
            let printed = fs::read_to_string(&log).expect("a file");
            assert!(child.try_wait().expect("a process").is_none(), "{printed}");
            words.iter().all(|words| printed.contains(words))
        });

        interrupt(&child);
        child.wait_with_output().expect("it ends")
    }

    /// Runs one check, and returns the report.
    fn drill(&self, check: &str) -> Value {
        serde_json::from_slice(&self.run(&format!("--json drill --only {check}")).stdout).expect("JSON")
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_start_reports_refused_weights_while_it_still_waits() {
    let subnet = Subnet::new("while True: weigh(7); time.sleep(1)");
    subnet.interrupt_after("up --no-sync --sdk-port 0", &[REFUSED]);
    subnet.interrupt_after("drill --only slow-rpc", &[REFUSED]);
}

#[test]
fn a_wait_for_an_epoch_reports_refused_weights() {
    let subnet = Subnet::new("weigh()\nwhile True: weigh(7); time.sleep(1)");
    subnet.interrupt_after("up --no-sync --sdk-port 0 --until-epoch 1000", &[REFUSED]);
}

#[test]
fn a_drill_shows_results_refusals_and_limits_at_once_and_its_table_after_ctrl_c() {
    let subnet = Subnet::new("weigh()\nwhile True: weigh(7); time.sleep(1)");
    let progress = ["this check needs two miners", "Add a miner", REFUSED, " s) is waiting for weights"];
    let output =
        subnet.interrupt_after("drill --jobs 1 --only silent-miner,rate-limit,pruned-state", &progress);

    let table = said(&output);
    assert_eq!(output.status.code(), Some(130), "{table}");
    assert!(table.contains("silent-miner not tried - this check needs two miners"), "{table}");
    assert!(table.contains("rate-limit not tried - the drill was interrupted"), "{table}");
    assert!(table.contains("pruned-state not tried - the drill was interrupted"), "{table}");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_miners_get_no_permit_and_the_report_names_the_longest_sleep() {
    let subnet = Subnet::new(
        "
for seconds in itertools.count(1000):
    assert not json.loads(taonet('query metagraph 1').stdout)['neurons'][1]['validator_permit']
    weigh()
    time.sleep(seconds)
",
    );

    let report = subnet.drill("refused-weights");
    assert_eq!(report["passed"], true, "{report:#}");
    assert!(
        text(&report, "text").contains("at judge.py:11. The sleep grew each time, from 1000 s"),
        "{report:#}"
    );
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_crash_after_the_recovery_gets_no_advice_about_the_fault() {
    let subnet = Subnet::new(
        "
while weigh(): time.sleep(1)
while not weigh(): time.sleep(1)
json.loads('a bug')
",
    );

    let report = subnet.drill("refused-weights");
    let check = &report["rows"][0];
    assert!(check["result"] == "not_tried" && check["crashed"] == true, "{report:#}");
    assert!(text(check, "remedy").starts_with("Fix the crash"), "{report:#}");

    let traceback = check["traceback"].to_string();
    assert!(traceback.contains("judge.py") && !traceback.contains("decoder.py"), "{traceback}");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_crash_during_the_fault_fails_no_check_if_it_also_happens_without_the_fault() {
    // The mark stands in for a timer, which would miss the fault on a busy computer.
    let subnet = Subnet::new(
        "
mark = os.environ['TAONET_HOME'] + '/has-crashed'
while weigh() and not os.path.exists(mark): time.sleep(1)
weigh(); weigh(); weigh()
open(mark, 'w')
raise TypeError('a bug')
",
    );

    let report = subnet.drill("dropped-rpc");
    assert!(text(&report["rows"][0], "sentence").contains("in the same way without the fault"), "{report:#}");
}
