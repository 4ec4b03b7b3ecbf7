//! Times a function (the *work*) and a reference function (the *yardstick*) in the same run. Prints each comparison as
//! a row of a Markdown table.
//!
//! Rules:
//! 1. The two functions run alternately, so that background load affects both equally. Each printed number is the
//!    median of several rounds.
//! 2. Under callgrind (`make bench WHAT=instructions`) the work runs once, and its instructions are counted instead
//!    of its time.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a bench reads the clock")]

use std::{
    env, fs,
    hint::black_box,
    os::unix::process::parent_id,
    sync::atomic::{AtomicU32, Ordering},
    time::Instant,
};

const ROUNDS: usize = 9;

/// In each round, a function is called repeatedly until this many seconds have passed.
const ROUND_SECONDS: f64 = 0.03;

/// The name of callgrind's output files, if instructions are counted.
pub fn callgrind() -> Option<String> {
    env::var("TAONET_CALLGRIND").ok()
}

/// Prints a row. The closure `ratio` receives `work time / yardstick time` and formats it as text.
pub fn row<A, B>(
    name: &str,
    mut work: impl FnMut() -> A,
    mut yardstick: impl FnMut() -> B,
    ratio: impl Fn(f64) -> String,
) {
    if let Some(file) = callgrind() {
        return println!("| {name} | {} instructions |", instructions(&file, work));
    }
    let rounds = [(); ROUNDS].map(|()| (seconds(&mut work), seconds(&mut yardstick)));
    let ratio = ratio(median(rounds.map(|(work, yardstick)| work / yardstick)));
    show(name, &ratio, rounds.map(|(work, _)| work));
}

/// Prints a row without a yardstick.
pub fn time<A>(name: &str, mut work: impl FnMut() -> A) {
    match callgrind() {
        Some(file) => println!("| {name} | {} instructions |", instructions(&file, work)),
        None => show(name, "", [(); ROUNDS].map(|()| seconds(&mut work))),
    }
}

fn show(name: &str, ratio: &str, seconds: [f64; ROUNDS]) {
    let milliseconds = median(seconds) * 1e3;
    println!("| {name} | {ratio} | {milliseconds:.*} ms |", if milliseconds < 10.0 { 2 } else { 0 });
}

fn seconds<T>(mut work: impl FnMut() -> T) -> f64 {
    let (start, mut runs) = (Instant::now(), 0.0);
    while runs == 0.0 || start.elapsed().as_secs_f64() < ROUND_SECONDS {
        black_box(work());
        runs += 1.0;
    }
    start.elapsed().as_secs_f64() / runs
}

fn median(mut values: [f64; ROUNDS]) -> f64 {
    values.sort_by(f64::total_cmp);
    values[ROUNDS / 2]
}

/// Counts the instructions of `work`. Callgrind is configured to write its counts to a numbered file at each call of
/// `getppid`. `parent_id` calls `getppid`, so its two calls mark the start and the end of the measurement. A libc
/// function is used as the marker, because callgrind can find it even in a binary without symbols.
fn instructions<T>(file: &str, work: impl FnOnce() -> T) -> String {
    static FILES: AtomicU32 = AtomicU32::new(2);
    black_box(parent_id());
    black_box(work());
    black_box(parent_id());
    let counts = fs::read_to_string(format!("{file}.{}", FILES.fetch_add(2, Ordering::Relaxed)));
    let counts = counts.expect("callgrind runs with --dump-before=getppid");
    counts.lines().find_map(|line| line.strip_prefix("totals: ")).expect("a total").to_owned()
}
