//! Runs the guide in a terminal, page by page. The guide is the part of the book before the reference, so a new page
//! is included automatically.

use super::terminal::{Terminal, assert_fits};
use crate::{
    docs::shell_examples::{Reader, commands, is_endless, root},
    support::home::{TAONET, require_python},
};
use std::{env, fs, process::Command};

/// These pages cannot run here as they are written: they need the SDK, fixed ports or other computers, or have
/// placeholders.
const NOT_RUN: [&str; 14] = [
    "drill.md",
    "install.md",
    "lesson-network.md",
    "localnet.md",
    "many-machines.md",
    "own-nodes.md",
    "public-network.md",
    "python-recipes.md",
    "real-model.md",
    "recovery.md",
    "speed.md",
    "troubleshooting.md",
    "tutorial-python.md",
    "upgrade.md",
];

/// A command with one of these prints data, which is never wrapped.
const SIGNS_OF_DATA: [&str; 3] = ["--json", "--csv", " | "];

/// The paths of the guide's pages, from the root of the repository.
fn pages() -> Vec<String> {
    let summary = fs::read_to_string(root().join("docs/book/SUMMARY.md")).expect("the contents");
    let (guide, _) = summary.split_once("# Reference").expect("a reference");

    let links = guide.lines().filter_map(|line| line.split_once("](")?.1.strip_suffix(')'));
    links.map(|link| format!("docs/book/{link}")).collect()
}

fn is_run(page: &str) -> bool {
    !NOT_RUN.iter().any(|name| page.ends_with(name))
}

/// For a command that runs until Ctrl-C, the words after which the page can go on.
fn last_words(line: &str) -> &'static str {
    match line.split(' ').nth(1) {
        Some("up") => "Ctrl-C",
        Some("playground") => "http://",
        Some("miner") => "% of the miners' emissions",
        _ => " ",
    }
}

fn command(reader: &Reader, line: &str) -> Command {
    if !line.starts_with("taonet playground") {
        return reader.shell(line);
    }

    // In a terminal, the playground opens the developer's browser, unless it finds no program to do so.
    let mut playground = Command::new(TAONET);
    playground.args(line.split_whitespace().skip(1).take_while(|word| *word != "#"));
    playground.env("PATH", "/nonexistent");
    playground
}

fn run_page(page: &str, width: usize) {
    let reader = Reader::new();
    let mut other_windows = Vec::new();

    for line in commands(&reader.open(page)) {
        println!("{page}: {line}");
        let mut terminal = Terminal::start(command(&reader, &line), width);

        if is_endless(&line) {
            terminal.wait_for(last_words(&line));
            if line.ends_with("# in a second window") {
                other_windows.push(terminal);
            } else {
                assert_fits(&terminal.interrupt().0, width);
            }
            continue;
        }

        let (screen, has_succeeded) = terminal.finish();
        assert_eq!(has_succeeded, !line.contains("# refused"), "{screen}");
        if line.contains("taonet ") && !SIGNS_OF_DATA.iter().any(|sign| line.contains(sign)) {
            assert_fits(&screen, width);
        }
    }

    for terminal in other_windows {
        assert_fits(&terminal.interrupt().0, width);
    }
}

/// This takes minutes, so the suite `exhaustive` tries one width, and the suite `widths` tries two more.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_the_guide_fits_the_terminal() {
    require_python();
    let width =
        env::var("TAONET_GUIDE_COLUMNS").map_or(80, |text| text.parse().expect("a number of columns"));

    for page in pages().iter().filter(|page| is_run(page)) {
        run_page(page, width);
    }
}

#[test]
fn each_command_of_the_other_pages_has_a_width_test() {
    let read = |page: &str| fs::read_to_string(root().join(page)).expect("a page");
    let tests = concat!(include_str!("../widths.rs"), include_str!("hosts.rs"));

    let mut run_commands = Vec::new();
    let mut other_pages = String::new();
    for page in pages() {
        if is_run(&page) {
            run_commands.extend(commands(&read(&page)));
        } else {
            other_pages += &read(&page);
        }
    }

    // The reference has a heading for each command, such as `#### taonet dev warp`.
    let reference = read("docs/book/commands.md");
    let names = reference.lines().filter_map(|line| Some(line.split_once("## taonet ")?.1));
    let mut untested = Vec::from_iter(names.filter(|name| other_pages.contains(&format!("taonet {name}"))));
    assert!(untested.contains(&"authorities set"), "the commands were not found: {untested:?}");

    untested.retain(|name| !run_commands.iter().any(|line| line.contains(&format!("taonet {name}"))));
    untested.retain(|name| !tests.contains(&format!("\"{name}")));
    assert!(untested.is_empty(), "add these commands to a test in widths.rs: {untested:?}");
}
