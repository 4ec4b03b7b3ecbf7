//! What a newcomer meets first: the words of the glossary, the screen of `up`, and a network that was forgotten.

use crate::home::{Home, TAONET, interrupt, said, text};
use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Output, Stdio},
};

/// Each spelling of the glossary, with its meaning.
fn glossary() -> Vec<(&'static str, &'static str)> {
    let rows = include_str!("../../../docs/book/glossary.md").lines().filter(|line| line.starts_with("| "));
    let cells = rows.skip(1).map(|row| Vec::from_iter(row.split('|').map(str::trim)));
    cells.flat_map(|cells| Vec::from_iter(cells[1].split(", ").map(|word| (word, cells[2])))).collect()
}

fn explain(home: &Home, words: &str) -> Output {
    home.taonet(&Vec::from_iter(["explain"].into_iter().chain(words.split(' '))))
}

#[test]
fn every_word_of_the_glossary_is_explained_without_a_network_and_without_quotes() {
    let (home, words) = (Home::new(), glossary());
    assert!(words.len() > 100);
    for (word, meaning) in words {
        let output = explain(&home, word);
        assert!(output.status.success() && said(&output).contains(meaning), "{word}: {}", said(&output));
    }
    assert_eq!(home.json(&["x", "validator", "--json"])[0]["term"], "validator");
    assert_eq!(home.json(&["--json", "explain", "stake", "threshold"])[0]["kind"], "parameter");
    assert_eq!(home.json(&["--json", "explain", "--", "epoch"])[0]["term"], "epoch");
    // Whoever asks for the numbers of a network still learns that there is none.
    for words in ["epoch --json", "epoch -n gone", "epoch -u 1", "epoch --block 3", "miner s", "stake //Bob"]
    {
        let output = explain(&home, words);
        assert!(
            !output.status.success() && said(&output).contains("no network"),
            "{words}: {}",
            said(&output)
        );
    }
}

#[test]
fn on_a_running_network_words_and_topics_are_told_apart() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--bare", "--blocks", "manual"]);
    for (words, says) in [
        ("validator", "a neuron that judges miners"),
        ("validator trust", "left after clipping"),
        ("stake weight", "tao_weight"),
        ("emission gate", "runtime 495"),
        ("emission", "Emission of block"),
    ] {
        let output = explain(&home, words);
        assert!(output.status.success() && said(&output).contains(says), "{words}: {}", said(&output));
    }
}

#[test]
fn the_screen_of_up_fits_80_columns() {
    let home = Home::new();
    let folder = Path::new(TAONET).parent().expect("a folder");
    let path = format!("{}:{}", folder.display(), std::env::var("PATH").unwrap_or_default());
    // Each network but the first also tells of those before it.
    for (options, last) in [
        ("-d --preset localnet --nodes 1 --blocks manual --name lab", "See it live"),
        ("--subnets health,tour --nodes 1", "m1 sweep"),
    ] {
        let mut up = Command::new(TAONET);
        up.arg("up").args(options.split(' ')).env("TAONET_HOME", home.0.path()).env("PATH", &path);
        let mut up = up.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("taonet runs");
        let mut lines = Vec::new();
        for line in BufReader::new(up.stderr.as_mut().expect("piped")).lines() {
            lines.push(line.expect("text"));
            if lines.last().is_some_and(|line| line.contains(last) || line.starts_with(" epoch 3")) {
                break;
            }
        }
        if !options.starts_with("-d") {
            interrupt(&up);
        }
        let ended = up.wait().expect("it ends");
        assert!(ended.success() && lines.last().is_some_and(|line| line.contains(last)), "{lines:#?}");
        // The length of a folder's path is the user's choice.
        lines.retain(|line| line.chars().count() > 80 && !line.starts_with(" Folder "));
        assert_eq!(lines, [""; 0], "up {options}");
    }
}

#[test]
fn commands_use_the_last_network_of_their_folder_and_never_guess_another() {
    let (home, elsewhere) = (Home::new(), tempfile::tempdir().expect("a folder"));
    let small = ["--nodes", "1", "--bare", "--blocks", "manual"];
    let forgotten = [home.up(&small), home.up(&small)];
    let started = home.taonet(&[&["up", "-d"], &small[..]].concat());
    let last = String::from_utf8_lossy(&started.stdout).trim().to_owned();
    assert!(forgotten.iter().all(|one| said(&started).contains(text(one, "id"))), "{}", said(&started));
    assert!(said(&home.taonet(&["subnets", "show", "-u", "tour"])).contains(&format!("using {last}")));

    let is_refused = |output: Output| !output.status.success() && said(&output).contains("taonet down NAME");
    let mut down = Command::new(TAONET);
    down.arg("down").env("TAONET_HOME", home.0.path()).current_dir(elsewhere.path());
    assert!(is_refused(down.output().expect("taonet runs")), "no network was started in that folder");
    assert_eq!(home.json(&["down", "--json"])["id"], last);
    assert!(is_refused(home.taonet(&["down"])), "no older network takes the place of the last");

    home.up(&small);
    home.up(&[&small[..], &["--name", "lab"]].concat());
    assert!(is_refused(home.taonet(&["down"])), "neither a kept network nor the one before it is chosen");
}
