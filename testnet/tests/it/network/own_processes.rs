//! Commands look only at a network's own processes, and still find all of them.
//!
//! A library in each process notes every listing of `/proc`, and can hide the kernel's lists of children.

use crate::support::home::{Home, TAONET, nodes, run, runs, text, until};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};
use taonet_orchestrator::base::process::Writers;
use tempfile::TempDir;

const LIBRARY: &str = r#"
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

DIR *opendir(const char *path) {
    if (strcmp(path, "/proc") == 0) {
        FILE *notes = fopen(getenv("SEARCHES"), "a");
        if (!notes) abort();
        fprintf(notes, "%s\n", program_invocation_short_name);
        fclose(notes);
    }
    DIR *(*real)(const char *) = dlsym(RTLD_NEXT, "opendir");
    return real(path);
}

int open64(const char *path, int flags, ...) {
    if (getenv("HIDE_CHILDREN") && strncmp(path, "/proc/", 6) == 0 && strstr(path, "/children")) {
        errno = ENOENT;
        return -1;
    }
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
    va_end(rest);
    return openat(AT_FDCWD, path, flags, mode);
}
"#;

/// The miner `own` runs two processes that detach, and that keep the log as their output.
const NETWORK: &str = r#"
[network]
authorities = 1

[[subnet]]
name = "tour"
miners = [{ name = "own", sdk = false, command = "sh own.sh" }, { name = "built-in" }]
"#;

const PROGRAM: &str = "
setsid -f sleep 600
(setsid sleep 600 &)
env -u LD_PRELOAD taonet --quiet axon set 1 --ip 127.0.0.1 --port 9
";

const UP: &str = "up -d --name a --setup network.toml --blocks instant --no-sync --sdk-port 0";

struct Watched {
    home: Home,
    folder: TempDir,
    hides_children: bool,
}

impl Watched {
    fn new() -> Watched {
        let folder = TempDir::new().expect("a folder");
        let files = [("watch.c", LIBRARY), ("network.toml", NETWORK), ("own.sh", PROGRAM), ("searches", "")];
        for (name, contents) in files {
            fs::write(folder.path().join(name), contents).expect("written");
        }

        let words = ["-shared", "-fPIC", "-o", "watch.so", "watch.c", "-ldl"];
        assert!(Command::new("cc").args(words).current_dir(&folder).status().expect("cc runs").success());
        Watched { home: Home::new(), folder, hides_children: false }
    }

    /// Runs a command, and returns its result. `status` fails for an unhealthy network, but still has a result.
    fn run(&self, line: &str) -> Value {
        let mut command = Command::new(TAONET);
        command.arg("--json").args(line.split(' ')).current_dir(&self.folder).stdin(Stdio::null());
        command.env("TAONET_HOME", self.home.0.path());
        command.env("LD_PRELOAD", self.folder.path().join("watch.so"));
        command.env("SEARCHES", self.folder.path().join("searches"));
        if self.hides_children {
            command.env("HIDE_CHILDREN", "1");
        }

        let output = command.output().expect("taonet runs");
        assert!(output.status.success() || line == "status", "taonet {line}: {output:?}");
        serde_json::from_slice(&output.stdout).expect("JSON")
    }

    /// Whether any process has listed `/proc` since the last call.
    fn has_searched(&self) -> bool {
        let file = self.folder.path().join("searches");
        let searches = fs::read_to_string(&file).expect("notes");
        fs::write(file, "").expect("written");
        !searches.is_empty()
    }

    fn dir(&self) -> PathBuf {
        self.home.0.path().canonicalize().expect("a path").join("a")
    }

    /// Starts the network, and kills the wrapper of the miner `own`.
    fn up_with_orphans(&self) {
        let wrapper = pid_of(&self.run(UP)["network"], "own");
        let pid = Pid::from_raw(wrapper.cast_signed()).expect("a PID");
        kill_process(pid, Signal::KILL).expect("it runs");
        until("the wrapper has ended", || !runs(wrapper));
        assert!(writers(&self.dir().join("own")).len() >= 2);
    }

    /// Stops the network, and checks that all its processes have ended.
    #[track_caller]
    fn assert_down_ends_all(&self) {
        self.run("down --keep");
        assert_eq!(writers(&self.dir()), [0; 0]);
    }
}

/// The processes that write to the files in a folder, by a search of all processes.
fn writers(folder: &Path) -> Vec<u32> {
    Writers::below(folder).others().iter().map(|process| process.pid).collect()
}

fn pid_of(network: &Value, neuron: &str) -> u32 {
    let neurons = network["neurons"].as_array().expect("neurons");
    let neuron = neurons.iter().find(|one| one["name"] == neuron).expect("the neuron");
    serde_json::from_value(neuron["process"]["pid"].clone()).expect("a PID")
}

/// Leaves the folder of a process as a command would that was killed before it noted the process.
fn remove_notes(folder: &Path) {
    for note in ["log.pid", "log.orphans", "db.lock"].map(|name| folder.join(name)) {
        if note.ends_with("db.lock") && note.exists() {
            fs::write(note, "").expect("written");
        } else if note.exists() {
            fs::remove_file(note).expect("removed");
        }
    }
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_no_command_lists_the_processes_of_the_computer() {
    let net = Watched::new();
    let has_lists_of_children = Path::new("/proc/thread-self/children").exists();
    // Without these lists, only a network without neurons needs no search.
    let (up, of_neurons): (&str, &[&str]) = if has_lists_of_children {
        (UP, &["pause own", "resume own", "restart own", "kill own", "kill built-in", "status"])
    } else {
        ("up -d --name a --bare --nodes 1 --blocks instant --no-sync --sdk-port 0", &[])
    };
    let of_nodes = ["kill n0", "status", "restart n0", "down --keep", "ls", "up -d --name a", "down"];

    for line in [&[up, "status", "page", "dev mine 1"], of_neurons, &of_nodes].concat() {
        net.run(line);
        assert!(!net.has_searched(), "taonet {line}");
    }
    assert_eq!(writers(&net.dir()), [0; 0]);
}

#[test]
fn a_kernel_without_lists_of_children_still_shows_and_ends_a_program_that_detaches() {
    let net = Watched { hides_children: true, ..Watched::new() };
    net.run(UP);
    net.has_searched();

    net.run("status");
    assert!(net.has_searched());

    net.run("kill own");
    assert_eq!(writers(&net.dir().join("own")), [0; 0]);
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_down_ends_a_program_whose_wrapper_was_killed_and_later_commands_do_not_search() {
    for restarts in [false, true] {
        let net = Watched::new();
        net.up_with_orphans();
        if restarts {
            net.run("restart own");
        }
        net.assert_down_ends_all();

        assert!(net.has_searched());
        net.run("ls");
        assert!(!net.has_searched());
    }
}

#[test]
fn down_ends_a_network_without_notes() {
    let net = Watched::new();
    net.run(UP);
    for name in ["n0", "own", "built-in", ".page"] {
        remove_notes(&net.dir().join(name));
    }
    net.assert_down_ends_all();
}

#[test]
fn a_restart_does_not_hide_the_orphans_of_a_neuron_without_notes() {
    let net = Watched::new();
    net.up_with_orphans();
    remove_notes(&net.dir().join("own"));
    net.run("restart own");
    net.assert_down_ends_all();
}

#[test]
fn a_note_from_another_pid_namespace_is_not_believed() {
    let net = Watched::new();
    net.run(UP);
    fs::write(net.dir().join(".page/log.pid"), "1 pid:[1]\n").expect("written");
    net.assert_down_ends_all();
}

#[test]
fn down_ends_a_node_that_was_started_by_hand() {
    let home = Home::new();
    let node = nodes(&home.up(&["--bare"])).remove(0);
    run(&home, "kill n0");

    let mut command = Command::new(TAONET);
    command.args(["node", "--dir", text(&node, "dir")]).stdout(Stdio::null()).stderr(Stdio::null());
    let mut by_hand = command.spawn().expect("it starts");
    until("the node answers", || home.taonet(&["query", "status"]).status.success());

    assert_eq!(run(&home, "down")["stopped"], 1);
    assert!(by_hand.wait().expect("it ends").success());
}
