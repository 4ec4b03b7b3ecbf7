//! A program gets what a terminal or a service would give it, and the drill leaves the user's files alone.

use crate::support::home::{Home, TAONET, require_python, runs, text, until};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::{
    fs::{self, File},
    io::Read,
    os::unix::fs::symlink,
    process::{Command, Stdio},
};

const SERVES: &str = "taonet --quiet axon set 1 --ip 127.0.0.1 --port 9";

/// A command that runs in the home folder.
fn taonet(home: &Home, line: &str) -> Command {
    let mut command = Command::new(TAONET);
    command.args(line.split(' '));
    command.env("TAONET_HOME", home.0.path()).current_dir(home.0.path()).stdin(Stdio::null());
    command
}

fn succeed(command: &mut Command) -> String {
    let output = command.output().expect("taonet runs");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

/// The command that starts a network whose only neuron is the miner `one`, with this script.
fn up(home: &Home, script: &str) -> Command {
    let miners = "miners = [{ name = \"one\", sdk = false, command = \"sh one.sh\" }]";
    write(
        home,
        "subnet.toml",
        &format!("share = ['.']\n[network]\nauthorities = 1\n[[subnet]]\nname = \"s\"\n{miners}"),
    );
    write(home, "one.sh", script);
    taonet(home, "up -d --setup subnet.toml --blocks instant --no-sync --sdk-port 0")
}

fn write(home: &Home, file: &str, text: &str) {
    fs::write(home.0.path().join(file), text).expect("written");
}

/// The text of a file, once a program has ended its line.
fn written(home: &Home, file: &str) -> String {
    let read = || fs::read_to_string(home.0.path().join(file)).unwrap_or_default();
    until(&format!("{file} is written"), || read().ends_with('\n'));
    read().trim().to_owned()
}

#[test]
fn a_program_may_save_after_its_shell_has_ended() {
    let home = Home::new();
    // It saves only once the shell above it is gone.
    let saves = "while kill -0 $PPID; do :; done; sleep 0.1; echo scores > saved; exit";
    write(&home, "saver.sh", &format!("trap '{saves}' TERM; {SERVES}; echo > ready; sleep 600 & wait"));
    succeed(&mut up(&home, "sh saver.sh; true"));
    written(&home, "ready");
    succeed(&mut taonet(&home, "down"));
    assert_eq!(fs::read_to_string(home.0.path().join("saved")).ok().as_deref(), Some("scores\n"));
}

#[test]
fn a_program_that_ignores_sigterm_is_killed() {
    let home = Home::new();
    write(&home, "deaf.sh", &format!("trap '' TERM; echo $$ > pid; {SERVES}; exec sleep 600 > out 2>&1"));
    succeed(&mut up(&home, "sh deaf.sh; true"));
    succeed(&mut taonet(&home, "down"));
    until("it ends", || !runs(written(&home, "pid")));
}

#[cfg(target_os = "linux")]
#[test]
fn a_program_that_detaches_is_paused_restarted_and_ended_with_its_neuron() {
    let state = |pid: &str| crate::support::home::ps("state", pid);
    for detach in ["setsid -f sh miner.sh > out 2>&1", "nohup sh miner.sh > out 2>&1 &"] {
        let home = Home::new();
        write(&home, "miner.sh", &format!("echo $$ > pid; {SERVES}; exec sleep 600"));
        succeed(up(&home, detach).env("TAONET_NEURON_TIMEOUT", "60s"));
        let first = written(&home, "pid");
        succeed(&mut taonet(&home, "pause one"));
        until("it is paused", || state(&first).starts_with('T'));
        succeed(&mut taonet(&home, "restart one"));
        assert!(!runs(&first), "{detach}");
        until("it runs again", || written(&home, "pid") != first);
        succeed(&mut taonet(&home, "down"));
        assert!(!runs(written(&home, "pid")), "{detach}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_program_ends_when_its_shell_fails_or_its_last_process_ends() {
    let home = Home::new();
    for (script, code) in [
        ("setsid sh -c 'echo $$ > pid; exec sleep 600' & until [ -s pid ]; do :; done; exit 3", 3),
        ("(while kill -0 $$; do :; done; exit 4) &", 4),
        ("(while kill -0 $$; do :; done; exec sh -c 'kill $$') &", 0),
    ] {
        let mut wrapper = taonet(&home, "wrap .");
        let status = wrapper.arg(script).stdout(Stdio::null()).stderr(Stdio::null()).status();
        assert_eq!(status.expect("it runs").code(), Some(code), "{script}");
        assert!(!runs(written(&home, "pid")));
    }
}

#[test]
fn a_hangup_ends_a_network_unless_it_is_ignored() {
    for (ignore, cause) in [("trap '' HUP", "terminated"), (":", "the terminal was closed")] {
        let home = Home::new();
        let script =
            format!("{ignore}; exec \"$0\" up --bare --nodes 1 --blocks manual --no-sync --sdk-port 0 2>&1");
        let mut up = Command::new("python3");
        // The tests themselves may run under `nohup`, and a shell cannot undo that.
        let reset = "import os, signal, sys; signal.signal(signal.SIGHUP, signal.SIG_DFL); \
                     os.execv('/bin/sh', ['sh', '-c', *sys.argv[1:]])";
        require_python();
        up.args(["-c", reset, &script, TAONET]).env("TAONET_HOME", home.0.path());
        let mut up = up.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("it starts");
        until("the node answers", || home.taonet(&["query", "status"]).status.success());
        kill_process(Pid::from_child(&up), Signal::HUP).expect("it runs");
        if cause == "terminated" {
            home.json(&["query", "status", "--json"]);
            kill_process(Pid::from_child(&up), Signal::TERM).expect("it runs");
        }
        let mut printed = String::new();
        up.stdout.take().expect("piped").read_to_string(&mut printed).expect("text");
        up.wait().expect("it ends");
        assert!(printed.contains(&format!("{cause}: ")), "{printed}");
    }
}

#[test]
fn a_proxy_is_used_for_other_hosts_only() {
    require_python();
    let home = Home::new();
    let hosts = "'127.0.0.1:1', 'localhost:1', 'inner.example', 'outer.example'";
    write(
        &home,
        "ask.py",
        &format!(
            "from urllib.request import proxy_bypass\nprint(*(+proxy_bypass(one) for one in [{hosts}]))"
        ),
    );
    let with_proxy = |command: &mut Command, (name, exceptions): (&str, &str)| {
        command.env_remove("no_proxy").env_remove("NO_PROXY").env(name, exceptions);
        succeed(command.env("http_proxy", "http://127.0.0.1:1"))
    };
    with_proxy(&mut up(&home, &format!("python3 ask.py > direct; {SERVES}")), ("NO_PROXY", "inner.example"));
    assert_eq!(written(&home, "direct"), "1 1 1 0");
    for (exceptions, direct) in [("", "1 1 0 0"), ("inner.example", "1 1 1 0"), ("*", "1 1 1 1")] {
        let printed = with_proxy(&mut taonet(&home, "run -- python3 ask.py"), ("no_proxy", exceptions));
        assert_eq!(printed.trim(), direct, "{exceptions}");
    }
}

#[test]
fn a_fork_that_cannot_connect_says_that_it_ignores_the_proxy() {
    let home = Home::new();
    let network = home.up(&["--bare"]);
    // The gRPC port accepts no WebSocket.
    let address = text(&network["nodes"][0], "rpc").trim_start_matches("http://");

    let mut fork = taonet(&home, &format!("fork ws://{address} --netuid 1"));
    fork.env("HTTPS_PROXY", format!("http://me:secret@{address}"));
    let error = crate::support::home::said(&fork.output().expect("taonet runs"));
    assert!(error.contains("does not use the proxy in HTTPS_PROXY") && !error.contains("secret"), "{error}");
}

#[test]
fn a_password_prompt_fails_instead_of_stopping_the_program() {
    require_python();
    let home = Home::new();
    let start = up(&home, "python3 -c 'import getpass; getpass.getpass()'");

    let in_terminal = "import os, pty, sys
child, terminal = pty.fork()
if child == 0:
    os.execv(sys.argv[1], sys.argv[1:])
try:
    while printed := os.read(terminal, 4096):
        sys.stdout.buffer.write(printed)
except OSError:
    pass  # Linux reports a closed terminal as an error.
os.waitpid(child, 0)";
    let mut python = Command::new("python3");
    python.args(["-c", in_terminal, TAONET]).args(start.get_args());
    let printed = succeed(python.env("TAONET_HOME", home.0.path()).current_dir(home.0.path()));
    assert!(printed.contains("EOFError"), "{printed}");
}

#[test]
fn a_miner_keeps_its_port_under_the_public_serving_limit() {
    let home = Home::new();
    let subnet = "[[subnet]]\nname = \"tour\"\nminers = [{ name = \"one\", policy = \"two-opt\" }]";
    write(&home, "subnet.toml", &format!("[network]\nauthorities = 1\n{subnet}"));
    let run = |line: &str| succeed(&mut taonet(&home, line));
    let start = run("up -d --json --name lab --setup subnet.toml --blocks instant --no-sync --sdk-port 0");
    run("dev set-param serving_rate_limit 50 -u 1");
    let axon = run("wait axon one");
    run("save lab.taonet");
    let serves_after = |line: &str| {
        run(line);
        assert_eq!(run("wait axon one --timeout 60"), axon, "{line}");
    };
    serves_after("restart one");
    run("down --keep");
    serves_after("up -d --name lab --no-sync");
    run("down --keep");
    // The records of version 0.4.0 have no port.
    let start: Value = serde_json::from_str(&start).expect("JSON");
    let file = format!("{}/network.json", text(&start["network"], "dir"));
    let mut record: Value = serde_json::from_slice(&fs::read(&file).expect("a record")).expect("JSON");
    record["neurons"][0]["axon_port"] = Value::Null;
    fs::write(file, record.to_string()).expect("written");
    serves_after("up -d --name lab --no-sync");
    run("down lab");
    serves_after("up -d --state lab.taonet --no-sync --sdk-port 0");
}

#[test]
fn max_sleep_shortens_sleeps_and_not_the_wait_for_an_answer() {
    require_python();
    let home = Home::new();
    let program = "
import asyncio, select, threading, time
threading.Event().wait(1200)
answer, stop = threading.Event(), threading.Event()
def serve():
    # This pause is not shortened.
    select.select([], [], [], 0.3)
    answer.set()
threading.Thread(target=threading.Event().wait, daemon=True).start()
for silent_before in (False, True):
    if silent_before:
        answer.clear()
        answer.wait(0.001)
    threading.Thread(target=serve).start()
    print(answer.wait(120))
print(stop.wait(0.02), stop.wait(1200))
async def main():
    answer = asyncio.Event()
    asyncio.get_running_loop().call_later(0.3, answer.set)
    print(await asyncio.wait_for(answer.wait(), 120))
    try:
        await asyncio.wait_for(asyncio.Event().wait(), 1200)
    except asyncio.TimeoutError:
        print('awake')
asyncio.run(main())
";
    write(&home, "sleeps.py", program);
    let shim = succeed(&mut taonet(&home, "shim"));
    let mut python = Command::new("python3");
    python.args(["-u", "sleeps.py"]).current_dir(home.0.path()).env("PYTHONPATH", shim.trim());
    python.env("TAONET_FAILURE_FILE", home.0.path().join("notes")).env("TAONET_MAX_SLEEP_MS", "10");
    assert_eq!(succeed(&mut python), "True\nTrue\nFalse False\nTrue\nawake\n");
}

/// Drills a validator whose program fails. Returns the report.
fn drill(home: &Home, folder: &str, command: &str) -> String {
    let validators =
        format!("validators = [{{ name = \"judge\", stake = 10000, sdk = false, command = \"{command}\" }}]");
    let miners = "miners = [{ name = \"one\", command = false }]";
    write(
        home,
        &format!("{folder}/subnet.toml"),
        &format!("[[subnet]]\nname = \"s\"\n{validators}\n{miners}"),
    );
    let output = taonet(home, &format!("drill --only slow-rpc --setup {folder}/subnet.toml")).output();
    let output = output.expect("taonet runs");
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    Vec::from_iter(String::from_utf8_lossy(&output.stdout).split_whitespace()).join(" ")
}

#[test]
fn a_drill_changes_no_file_of_the_user() {
    let home = Home::new();
    let at = |path: &str| home.0.path().join("work").join(path);
    for folder in ["repo/.git", "repo/subnet/model", "repo/subnet/env", "outside", "beside"] {
        fs::create_dir_all(at(folder)).expect("a folder");
    }
    File::create(at("repo/subnet/model/large")).and_then(|file| file.set_len(33 << 20)).expect("a file");
    symlink(at("outside"), at("repo/subnet/link")).expect("a link");
    symlink(".", at("outside/ring")).expect("a link");
    // An environment is not copied, so it may exceed every limit.
    File::create(at("repo/subnet/env/pyvenv.cfg")).and_then(|file| file.set_len(1 << 31)).expect("a file");
    let files = ["model/scores", "link/scores", "../scores", "../../beside/scores"];
    for file in &files {
        fs::write(at("repo/subnet").join(file), "mine\n").expect("written");
    }
    let script =
        format!("for one in {} model/large; do head -c 4 $one; echo row > $one; done", files.join(" "));
    fs::write(at("beside/save.sh"), script + "; echo; ls env; exit 1").expect("written");

    let report = drill(&home, "work/repo/subnet", "sh ../../beside/save.sh");
    for file in files {
        assert_eq!(fs::read_to_string(at("repo/subnet").join(file)).expect("a file"), "mine\n", "{file}");
    }
    assert_eq!(fs::metadata(at("repo/subnet/model/large")).expect("a file").len(), 33 << 20);
    assert!(report.contains("minemineminemine") && report.contains("pyvenv.cfg"), "{report}");

    File::create(at("repo/subnet/model/huge")).and_then(|file| file.set_len(1 << 31)).expect("a file");
    let report = drill(&home, "work/repo/subnet", "true");
    assert!(
        report.contains("would exceed the limit of 1 GiB") && report.contains(r#"share = ["model"]"#),
        "{report}"
    );
    let mut left = fs::read_dir(home.0.path()).expect("a folder").flatten();
    assert!(left.all(|entry| !entry.path().join(".isolation").exists()));
}

#[test]
fn a_drill_changes_no_file_in_the_users_home() {
    let (home, user) = (Home::new(), tempfile::tempdir().expect("a folder"));
    let state = user.path().join(".config/state");
    fs::create_dir(user.path().join(".config")).and_then(|()| fs::write(&state, "mine")).expect("written");

    let command =
        "mkdir ~/.config; echo row >> ~/.config/state; echo kept $(cat ~/.config/state); touch ~/new; exit 1";
    let validators =
        format!("validators = [{{ name = 'judge', stake = 10000, sdk = true, command = '{command}' }}]");
    let miners = "miners = [{ name = 'one', command = false }]";
    fs::create_dir(home.0.path().join("subnet")).expect("a folder");
    write(&home, "subnet/subnet.toml", &format!("[[subnet]]\nname = 's'\n{validators}\n{miners}"));

    let mut drill = taonet(&home, "drill --only slow-rpc --setup subnet/subnet.toml");
    let output = drill.env("HOME", user.path()).output().expect("taonet runs");
    assert!(String::from_utf8_lossy(&output.stdout).contains("kept row"), "{output:?}");
    assert_eq!(fs::read_to_string(state).expect("a file"), "mine");

    // taonet creates the missing folders for downloads, which stay empty here.
    let files = Command::new("find").args([".", "!", "-type", "d"]).current_dir(user.path()).output();
    assert_eq!(files.expect("find runs").stdout, b"./.config/state\n");
}
