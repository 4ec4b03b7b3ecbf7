//! A network keeps the block production mode that its user has chosen, whatever happens to a command that pauses it.

use super::accidents::{ends, kill, spawn};
use crate::support::home::{Home, TAONET, interrupt, refused, run, said, text, until};
use std::{fs, path::PathBuf, process::Child};
use taonet_orchestrator::{
    control::{block_driver::Follower, checkpoint_for_guests},
    disk::{self, NetworkRecord},
};

/// The modes of all nodes, without repetitions.
fn modes(home: &Home) -> Vec<String> {
    let nodes = run(home, "dev blocks");
    let nodes = nodes.as_array().expect("a list").iter();
    let mut modes = Vec::from_iter(nodes.map(|node| text(node, "blocks").to_owned()));
    modes.dedup();
    modes
}

/// Kills the only node of the network `a`, and damages its last writes as a power cut can.
fn cut_power(home: &Home) {
    run(home, "net kill n0");
    let files = fs::read_dir(home.0.path().join("a/n0/db")).expect("a folder").flatten();
    let logs =
        files.map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|end| end == "log"));
    let log = logs.max().expect("a log");

    let mut bytes = fs::read(&log).expect("readable");
    let tail = bytes.len() - 300;
    bytes[tail..].fill(0);
    fs::write(&log, bytes).expect("written");
}

#[test]
fn a_recovered_network_gets_the_mode_that_its_user_last_chose() {
    for (first, last, recover) in [
        ("instant", "instant", "up -d --name a"),
        ("manual", "instant", "net restart n0"),
        ("instant", "manual", "up -d --name a"),
    ] {
        let home = Home::new();
        home.up(&["--name", "a", "--bare", "--blocks", first]);
        if last != first {
            run(&home, &format!("dev blocks {last}"));
        }
        run(&home, "dev mine 10");

        cut_power(&home);
        run(&home, recover);
        assert_eq!(run(&home, "dev blocks")[0]["branch"], 1, "the chain was recovered");
        assert_eq!(modes(&home), [last], "{first}, then {last}");
        run(&home, "dev fund //Zed 1");
    }
}

#[test]
fn a_network_that_has_no_note_of_its_mode_is_recovered_with_that_of_its_database() {
    let home = Home::new();
    home.up(&["--name", "a", "--bare", "--blocks", "manual"]);
    run(&home, "dev mine 10");
    cut_power(&home);

    // Release 0.11.0 did not write this file.
    fs::remove_file(home.0.path().join("a/.block-mode")).expect("removed");
    run(&home, "up -d --name a");
    assert_eq!(run(&home, "dev blocks")[0]["branch"], 1, "the chain was recovered");
    assert_eq!(modes(&home), ["manual"]);
}

/// The file that says that a command has paused the network `a`.
fn pause_note(home: &Home) -> PathBuf {
    home.0.path().join("a/held.json")
}

#[track_caller]
fn assert_restored(home: &Home, mode: &str) {
    assert_eq!(modes(home), [mode]);
    assert!(!pause_note(home).exists());
}

/// Starts the network `a`, on which a new authority waits for an election that is very many blocks away.
fn up_with_long_eras(home: &Home) -> NetworkRecord {
    home.up(&["--name", "a", "--bare", "--nodes", "2", "--consensus", "stake"]);
    run(home, "dev set-param era_length 1000000");
    disk::Home::at(home.0.path()).records().remove(0)
}

/// Starts a command, and returns when it mines.
fn mining(home: &Home, line: &str) -> Child {
    let before = home.height();
    let command = spawn(home, line);
    until("it mines", || home.height() > before + 20);
    command
}

#[tokio::test]
async fn the_mode_comes_back_after_failed_work() {
    let home = Home::new();
    let mut record = up_with_long_eras(&home);
    run(&home, "dev checkpoint c");

    // Nothing is mined unless a file with this name can be written.
    fs::create_dir(record.dir.join(".mined")).expect("created");
    let unwritable = "failed to write to the network's folder";
    for (line, says) in [
        ("dev checkpoint c", "already"),
        ("dev revert nowhere", "there is no checkpoint"),
        ("dev mine 2", unwritable),
        ("dev mine 2 --with-neurons", unwritable),
        ("net add x --authority", unwritable),
    ] {
        refused(&home, line, says);
        assert_restored(&home, "instant");
    }

    let error = Follower::default().next_block(&record).await.expect_err("nothing is mined");
    assert!(error.sentence.contains(unwritable), "{error}");
    assert_restored(&home, "instant");

    run(&home, "net kill x");
    let line = checkpoint_for_guests(&mut record).await;
    assert!(line.contains("this command needs all nodes"), "{line}");
    assert_restored(&home, "instant");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_mode_comes_back_after_ctrl_c_and_after_a_kill() {
    let home = Home::new();
    up_with_long_eras(&home);

    for line in ["dev warp --blocks 1000000", "dev mine 1000000 --with-neurons", "net add x --authority"] {
        let command = mining(&home, line);
        interrupt(&command);
        ends(command, 130, &["Ctrl-C: stopped early"]);
        assert_restored(&home, "instant");
    }

    run(&home, "dev checkpoint c");
    for (line, next) in [("net add y --authority", "dev revert c"), ("dev mine 1000000", "up -d --name a")] {
        kill(mining(&home, line));
        assert_eq!(modes(&home), ["manual"]);
        if next.contains("revert") {
            run(&home, "net remove y");
        }
        run(&home, next);
        assert_restored(&home, "instant");
    }
}

#[tokio::test]
async fn the_mode_comes_back_after_a_follower_was_cut_short() {
    let home = Home::new();
    home.up(&["--name", "a", "--bare"]);
    let record = disk::Home::at(home.0.path()).records().remove(0);
    let mut follower = Follower::default();

    // The follower waits for the network's lock once it has paused the nodes.
    let turn = record.clone().take_turn("testing").await.expect("the lock");
    let paused = async {
        while modes(&home) != ["manual"] {
            tokio::task::yield_now().await;
        }
    };
    tokio::select! {
        made = follower.next_block(&record) => panic!("it did not wait for the lock: {made:?}"),
        () = paused => drop(turn),
    }

    follower.next_block(&record).await.expect("a block");
    assert_restored(&home, "instant");
}

#[test]
fn a_start_that_was_killed_while_it_made_early_blocks_resumes_with_blocks_at_intervals() {
    let home = Home::new();
    let describe = |command: &str| {
        let file = format!(
            "network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{{ name = 'one' }}]\n\
             validators = [{{ name = 'judge', stake = 10000, command = {command:?}, sdk = true }}]"
        );
        fs::write(home.0.path().join("net.toml"), file).expect("written");
    };
    let up = "up -d --name a --no-sync --setup net.toml";

    describe("sleep 1000");
    let start = spawn(&home, up);
    until("the program has started", || home.0.path().join("a/judge/log").exists());
    until("the start has paused the network", || pause_note(&home).exists() && modes(&home) == ["manual"]);
    kill(start);
    run(&home, "down --keep a");

    describe(&format!("while true; do '{TAONET}' weights set -u 1 --uids 1 --weights 1; sleep 0.3; done"));
    ends(spawn(&home, up), 0, &[]);
    assert_restored(&home, "interval");
}

#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_a_command_reports_both_that_its_work_failed_and_that_the_mode_did_not_come_back() {
    for line in ["--json dev mine 1000000", "--json net add x --authority"] {
        let home = Home::new();
        up_with_long_eras(&home);
        let command = mining(&home, line);
        run(&home, "net kill n0");

        // The second failure depends on whether the other nodes have all the blocks of n0.
        let talk = said(&command.wait_with_output().expect("it ends"));
        let second = ["; block production stays manual", "; failed to restore the block production mode"];
        assert!(second.iter().any(|failure| talk.contains(failure)), "{line}: {talk}");
        assert!(talk.contains("taonet dev blocks instant"), "{line}: {talk}");
    }
}

#[test]
fn a_mode_that_is_chosen_while_another_command_mines_stays() {
    let home = Home::new();
    home.up(&["--name", "a", "--bare", "--blocks", "instant"]);
    let first = home.height();

    let mut mining = spawn(&home, "dev mine 1000000 --with-neurons");
    until("it mines", || home.height() > first);
    run(&home, "dev blocks manual");
    interrupt(&mining);
    mining.wait().expect("it ends");

    assert_eq!(modes(&home), ["manual"]);
}
