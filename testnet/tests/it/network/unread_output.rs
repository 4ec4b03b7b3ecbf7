//! Commands stop on a signal although nobody reads their output, and lose nothing for a reader that is only late.

use crate::{
    sharing::joining::{free_address, ip},
    support::home::{Home, TAONET, nodes, run, runs, text, until},
};
use rustix::{
    fs::{OFlags, fcntl_setfl},
    process::{Pid, Signal, kill_process},
};
use std::{
    fs,
    io::{self, BufRead, BufReader, PipeReader, PipeWriter, Write},
    os::fd::AsRawFd,
    process::{Child, Command, ExitStatus, Stdio},
};

/// A command whose stdout and stderr are one pipe. It ends with this value.
struct Piped {
    child: Child,
    reader: BufReader<PipeReader>,
    writer: PipeWriter,
}

impl Piped {
    /// Starts a command on a pipe that is already full of empty lines.
    fn start(home: &Home, line: &str) -> Piped {
        Piped::with_flags(home, line, OFlags::empty())
    }

    fn with_flags(home: &Home, line: &str, flags: OFlags) -> Piped {
        let (reader, mut writer) = io::pipe().expect("a pipe");
        fcntl_setfl(&writer, OFlags::NONBLOCK).expect("set");
        while writer.write(&[b'\n'; 4_096]).is_ok() {}
        fcntl_setfl(&writer, flags).expect("set");

        let mut command = Command::new(TAONET);
        command.args(line.split(' ')).env("TAONET_HOME", home.0.path()).current_dir(&home.0);
        command.stdout(writer.try_clone().expect("a copy")).stderr(writer.try_clone().expect("a copy"));
        let child = command.stdin(Stdio::null()).spawn().expect("taonet runs");
        Piped { child, reader: BufReader::new(reader), writer }
    }

    /// Waits until a thread of the command sleeps in a write to the pipe.
    fn until_blocked(&mut self) {
        self.until_sleeping_in("pipe_w");
    }

    /// Waits until a thread of the command sleeps in a function of the kernel.
    fn until_sleeping_in(&mut self, function: &str) {
        let threads = format!("/proc/{}/task", self.child.id());
        let writes = |thread: fs::DirEntry| {
            fs::read_to_string(thread.path().join("wchan")).is_ok_and(|place| place.contains(function))
        };
        until("the command waits for its reader", || {
            assert!(self.child.try_wait().expect("a child").is_none(), "the command has ended");
            fs::read_dir(&threads).expect("threads").flatten().any(writes)
        });
    }

    fn stop(&mut self, signal: Signal) -> ExitStatus {
        self.until_blocked();
        kill_process(Pid::from_child(&self.child), signal).expect("it runs");
        until("the command ends", || self.child.try_wait().expect("a child").is_some());
        self.child.wait().expect("it has ended")
    }

    fn next_line(&mut self, beginning: &str) -> String {
        let mut lines = (&mut self.reader).lines().map(|line| line.expect("text"));
        lines.find(|line| line.starts_with(beginning)).expect("a line")
    }

    /// Fills the pipe again, so that the command's next write blocks.
    fn fill(&mut self) {
        // Opening the pipe anew gives it flags that the command does not share.
        let path = format!("/proc/self/fd/{}", self.writer.as_raw_fd());
        let mut writer = fs::File::options().write(true).open(path).expect("the pipe");
        fcntl_setfl(&writer, OFlags::NONBLOCK).expect("set");
        while writer.write(b"\n").is_ok() {}
    }
}

impl Drop for Piped {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

#[test]
fn a_localnet_keeps_every_line_for_a_late_reader_and_stops_without_one() {
    let home = Home::new();
    let mut localnet = Piped::start(&home, &format!("localnet --listen {}", free_address(171)));
    localnet.until_blocked();
    run(&home, "dev mine 20");
    for height in 1..=20 {
        assert!(localnet.next_line("Imported").starts_with(&format!("Imported #{height} ")));
    }

    let record = fs::read(home.0.path().join("localnet/network.json")).expect("a record");
    let node = nodes(&serde_json::from_slice(&record).expect("JSON"))[0]["process"]["pid"].clone();
    assert!(runs(&node));
    localnet.fill();
    assert!(localnet.stop(Signal::TERM).success());
    assert!(!runs(&node));
}

#[test]
fn a_full_pipe_that_does_not_block_is_waited_for() {
    let mut ls = Piped::with_flags(&Home::new(), "ls --json", OFlags::NONBLOCK);
    ls.until_sleeping_in("nanosleep");
    assert_eq!(ls.next_line("["), "[]");
    assert!(ls.child.wait().expect("it ends").success());
}

#[test]
fn an_interrupted_scenario_removes_its_network() {
    let home = Home::new();
    let scenario = "schema = 1\nname = 'long'\ntime.until.blocks = 500\nnetwork.authorities = 1\n";
    fs::write(home.0.path().join("long.toml"), scenario).expect("written");

    for signal in [Signal::INT, Signal::TERM] {
        let mut scenario = Piped::start(&home, "scenario run long.toml --on processes --json");
        until("it has a block", || {
            let status = home.taonet(&["query", "status", "--json"]).stdout;
            serde_json::from_slice(&status)
                .is_ok_and(|status: serde_json::Value| status["height"].as_u64() > Some(1))
        });

        kill_process(Pid::from_child(&scenario.child), signal).expect("it runs");
        assert_eq!(scenario.child.wait().expect("it ends").code(), Some(130));
        assert_eq!(run(&home, "ls"), serde_json::json!([]));
    }
}

#[test]
fn up_removes_its_network() {
    let home = Home::new();
    let mut up = Piped::start(&home, "up --json --bare --nodes 1 --blocks manual --sdk-port 0");
    assert!(up.stop(Signal::TERM).success());
    assert_eq!(run(&home, "ls"), serde_json::json!([]));

    // Without --json, the first write goes to stderr, before the network is up.
    let mut up = Piped::start(&home, "up --bare --nodes 1 --blocks manual --sdk-port 0");
    assert_eq!(up.stop(Signal::INT).code(), Some(130));
    assert_eq!(run(&home, "ls"), serde_json::json!([]));
}

#[test]
fn a_node_and_the_commands_beside_it_stop() {
    let home = Home::new();
    let rpc = text(&nodes(&home.up(&["--bare"]))[0], "rpc").to_owned();

    let mut logs = Piped::start(&home, "logs --follow --lines 1");
    logs.next_line("n0");
    logs.fill();
    run(&home, "net restart n0");
    logs.stop(Signal::INT);

    let mut miner = Piped::start(&home, &format!("miner --rpc {rpc} --netuid 1 --key //Bob"));
    miner.stop(Signal::TERM);

    fs::write(home.0.path().join("lab.toml"), "network.authorities = 1").expect("written");
    let line = format!("start n0 --setup lab.toml --hosts {} --insecure", ip(172));
    // The signal comes before `start` has replaced itself with the node, and then after that.
    for _ in ["start", "node"] {
        assert!(Piped::start(&home, &line).stop(Signal::TERM).success());
    }
}
