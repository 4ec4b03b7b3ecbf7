//! Tests that `taonet logs` shows all that programs wrote, or says what is missing.

use crate::support::home::{Home, TAONET, until};
use serde_json::Value;
use std::{
    fs::{self, File},
    process::Command,
};

/// Starts a node, and a miner with each name and command. The programs run in the home folder.
pub(crate) fn network_file(home: &Home, miners: &[(&str, &str)]) -> String {
    let miner = |(name, command): &(&str, &str)| {
        format!("[[subnet.miners]]\nname = '{name}'\nwait = false\ncommand = {}\n", Value::from(*command))
    };
    let (file, miners) = (home.0.path().join("network.toml"), String::from_iter(miners.iter().map(miner)));
    fs::write(&file, format!("share = ['.']\nnetwork.authorities = 1\n[[subnet]]\nname = 's'\n{miners}"))
        .expect("written");
    file.to_str().expect("a path").to_owned()
}

/// Runs a command that must succeed, and returns its stdout and its stderr.
pub(crate) fn printed(home: &Home, words: &[&str]) -> (String, String) {
    let output = home.taonet(words);
    assert!(output.status.success(), "{words:?}: {output:?}");
    [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).expect("text")).into()
}

#[test]
fn what_is_left_out_is_named() {
    let home = Home::new();
    let file = network_file(&home, &[("m1", r"seq 30; printf 'not UTF-8: \377'")]);
    home.up(&["--setup", &file, "--blocks", "manual"]);
    until("the program ends", || printed(&home, &["logs", "m1"]).0.contains("the program has ended"));
    let (last, note) = printed(&home, &["logs", "m1"]);
    assert!(last.starts_with("m1     13\n") && last.contains("\nm1     not UTF-8: \\xff\n"), "{last}");
    assert_eq!(note, "note: earlier lines omitted (12 of m1); see all with --lines 32\n");
    let (all, note) = printed(&home, &["--json", "logs", "m1", "--lines", "32"]);
    let line = |line| serde_json::from_str::<Value>(line).expect("JSON")["line"].clone();
    let all = Vec::from_iter(all.lines().map(line));
    assert_eq!((all.len(), &all[0], note.as_str()), (32, &"1".into(), ""));

    let refused = home.taonet(&["logs", "m1", "typo"]);
    assert!(!refused.status.success() && refused.stdout.is_empty(), "{refused:?}");
    assert!(String::from_utf8_lossy(&refused.stderr).contains(": typo"), "{refused:?}");
}

#[test]
fn a_follower_sees_every_member_from_its_first_line_to_its_last() {
    let home = Home::new();
    let halves = "printf 'one '; until [ -e go ]; do sleep 0.1; done; echo line; exec tail -f /dev/null";
    home.up(&["--setup", &network_file(&home, &[("m1", halves)]), "--blocks", "instant"]);
    let [out, notes] = ["out", "notes"].map(|name| home.0.path().join(name));
    let mut follower = Command::new(TAONET)
        .args(["logs", "--follow"])
        .env("TAONET_HOME", home.0.path())
        .stdout(File::create(&out).expect("a file"))
        .stderr(File::create(&notes).expect("a file"))
        .spawn()
        .expect("taonet runs");
    let comes = |file, text: &str, times| {
        until(text, || fs::read_to_string(file).expect("text").matches(text).count() == times);
    };
    comes(&notes, "m1: incomplete line (no newline yet): one", 1);
    fs::write(home.0.path().join("go"), "").expect("written");
    comes(&out, "m1     one line\n", 1);

    let late = "trap 'printf farewell; exit' TERM; echo hello; while sleep 0.1; do :; done";
    printed(&home, &["net", "add", "late", "--miner", "--no-wait", "--run", late]);
    comes(&out, "late   hello\n", 1);
    printed(&home, &["net", "remove", "late"]);
    comes(&out, "late   farewell\n", 1);

    printed(&home, &["restart", "n0"]);
    printed(&home, &["restart", "m1"]);
    comes(&out, "m1     one line\n", 2);
    printed(&home, &["down"]);
    until("the follower ends", || follower.try_wait().expect("a child").is_some());
    assert!(follower.wait().expect("it has ended").success());
    comes(&notes, "no more lines will appear", 1);
}
