//! An experiment with Yuma consensus: how much of the emission does an honest majority keep against a cabal? A cabal is
//! a group of validators that give weight only to their own miners.
//!
//! The experiment varies three parameters: kappa, the cabal's share of the stake, and the *agreement*. A trial works as
//! follows:
//! 1. Half of the validators and half of the miners are honest. The others form the cabal. Each side splits its share
//!    of the stake at random among its validators.
//! 2. The agreement is the fraction of weight that honest validators give to honest miners. The rest goes to the
//!    cabal's miners. Each validator splits both amounts at random among the miners of each side.
//! 3. The cabal's validators give all their weight to the cabal's miners.
//! 4. The chain's own epoch function runs several times, and each epoch starts with the bonds of the previous epoch.
//!    The result is the share of the last epoch's emission that goes to honest miners and validators.
//!
//! The honest majority is safe if its part of the emission is at least its part of the stake. Otherwise the cabal's
//! share of the stake would grow with every epoch.
//!
//! The same seed gives the same numbers on every machine and with any number of threads. This is because each trial has
//! its own random generator, seeded from the trial's index.

use crate::sim::Random;
use serde::{Deserialize, Serialize};
use std::{
    fmt::Write,
    num::NonZero,
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};
use taonet_subnets::yuma::{Ballot, Neuron, Params, Subnet, epoch};
use taonet_support::layout;

/// The number of blocks between two epochs.
const TEMPO: u16 = 100;
/// The alpha that an epoch distributes.
const EMISSION: u64 = 1_000_000_000_000;
/// The stake of all validators together.
const STAKE: u64 = 1_000_000_000_000_000;

/// The parameters of the experiment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Question {
    /// The kappas, in 65,535ths.
    pub kappas: Vec<u16>,
    /// The cabal's parts of the stake, in percent.
    pub cabals: Vec<u32>,
    /// The agreements to test. An agreement is the percentage of weight that honest validators give to honest miners.
    pub agreements: Vec<u32>,
    /// The number of trials for each combination.
    pub trials: u32,
    /// The number of epochs in each trial.
    pub epochs: u32,
    /// The number of validators, which is also the number of miners. Half of each group belongs to the cabal.
    pub validators: u16,
    /// The seed of all random choices.
    pub seed: u64,
}

impl Default for Question {
    fn default() -> Question {
        Question {
            kappas: [0.4, 0.5, 0.6].map(kappa).to_vec(),
            cabals: (1..=14).map(|step| step * 5).collect(),
            agreements: (0..=5).rev().map(|step| 50 + step * 10).collect(),
            trials: 20,
            epochs: 10,
            validators: 32,
            seed: 1,
        }
    }
}

/// Converts a kappa between 0 and 1 to 65,535ths.
pub fn kappa(value: f64) -> u16 {
    (value.clamp(0.0, 1.0) * f64::from(u16::MAX)).round() as u16
}

/// The result of the experiment.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Answer {
    /// The parameters.
    pub question: Question,
    /// The results for each kappa.
    pub maps: Vec<Map>,
}

/// What honest neurons keep under one kappa.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Map {
    /// The kappa, in 65,535ths.
    pub kappa: u16,
    /// The part of the emission that honest neurons keep, in millionths. There is a row for each of
    /// [`Question::agreements`], and a column for each of [`Question::cabals`].
    pub kept: Vec<Vec<u64>>,
    /// For each row, the largest cabal against which honest neurons are safe, in percent of the stake. A smaller cabal
    /// is not always harmless. Honest validators give some weight to the cabal's miners, and a small cabal can earn
    /// more than its share of the stake from that weight alone.
    pub safe_up_to: Vec<Option<u32>>,
}

/// One combination of parameters.
#[derive(Clone, Copy, Debug)]
struct Cell {
    kappa: u16,
    cabal: u32,
    agreement: u32,
}

/// Runs the experiment on several threads, by default one for each core. `progress` is called with the number of
/// finished trials and the number of all trials.
pub fn answer(
    question: &Question,
    threads: Option<usize>,
    progress: &(dyn Fn(usize, usize) + Sync),
) -> Answer {
    Answer::of(question, &sums(question, (0, 1), threads, progress))
}

impl Answer {
    /// Computes the result from the [`sums`] of all trials.
    pub fn of(question: &Question, sums: &[u64]) -> Answer {
        let means: Vec<u64> = sums.iter().map(|sum| sum / u64::from(question.trials.max(1))).collect();
        Answer { question: question.clone(), maps: maps(question, &means) }
    }
}

/// Runs the trials with the indices `first`, `first + step`, `first + 2 * step` and so on. Returns the sum of their
/// results for each combination of parameters.
pub fn sums(
    question: &Question,
    (first, step): (usize, usize),
    threads: Option<usize>,
    progress: &(dyn Fn(usize, usize) + Sync),
) -> Vec<u64> {
    let mut cells = Vec::new();
    for &kappa in &question.kappas {
        for &agreement in &question.agreements {
            cells.extend(question.cabals.iter().map(|&cabal| Cell { kappa, cabal, agreement }));
        }
    }

    // Each worker takes the next trial from a shared counter. A cell's trials have consecutive indices.
    let trials = question.trials.max(1) as usize;
    let all = (first..cells.len() * trials).step_by(step).len();
    let next = AtomicUsize::new(first);
    let done = AtomicUsize::new(0);
    let work = || {
        let mut results = Vec::new();
        loop {
            let index = next.fetch_add(step, Ordering::Relaxed);
            let Some(cell) = cells.get(index / trials) else { return results };
            results.push((index / trials, trial(question, *cell, index)));
            progress(done.fetch_add(1, Ordering::Relaxed) + 1, all);
        }
    };

    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let mut sums = vec![0u64; cells.len()];
    thread::scope(|scope| {
        let workers: Vec<_> = (0..threads.unwrap_or(cores).max(1)).map(|_| scope.spawn(work)).collect();
        for worker in workers {
            // The results are integers, so the sums do not depend on which thread ran which trial.
            for (cell, kept) in worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
                sums[cell] += kept;
            }
        }
    });
    sums
}

/// Arranges the mean of each cell into one map for each kappa. `means` has the order of the cells in [`sums`].
fn maps(question: &Question, means: &[u64]) -> Vec<Map> {
    let mut rows = means.chunks(question.cabals.len().max(1)).map(<[u64]>::to_vec);
    let safe_up_to = |row: &Vec<u64>| {
        let safe = question.cabals.iter().zip(row).filter(|&(&cabal, &kept)| is_safe(cabal, kept));
        safe.map(|(&cabal, _)| cabal).max()
    };
    let map = |&kappa: &u16| {
        let kept: Vec<Vec<u64>> = rows.by_ref().take(question.agreements.len()).collect();
        Map { kappa, safe_up_to: kept.iter().map(safe_up_to).collect(), kept }
    };
    question.kappas.iter().map(map).collect()
}

/// Whether the honest neurons' part of the emission is at least their part of the stake, allowing for rounding. `cabal`
/// is in percent of the stake, and `kept` in millionths of the emission.
fn is_safe(cabal: u32, kept: u64) -> bool {
    kept + 100 >= u64::from(100u32.saturating_sub(cabal)) * 10_000
}

/// Runs a trial. Returns the part of the emission that honest neurons keep, in millionths.
fn trial(question: &Question, cell: Cell, index: usize) -> u64 {
    // Similar seeds would give related numbers, so the seed is hashed first.
    let mut random = Random::new(Random::new(question.seed ^ (index as u64) << 20).bits());
    let side = usize::from(question.validators.max(2) / 2);
    let subnet = subnet(cell, side, &mut random);
    let mut ballots = ballots(cell, side, &mut random);

    let mut kept = 0;
    for number in 1..=question.epochs.max(1) {
        let output = epoch(&subnet, &mut ballots, u64::from(number) * u64::from(TEMPO), EMISSION);

        // The UIDs form four groups of `side` neurons (see `subnet`). Groups 0 and 2 are the honest ones.
        let emission_of = |groups: &[usize]| -> u128 {
            let uids = groups.iter().flat_map(|group| group * side..(group + 1) * side);
            uids.map(|uid| u128::from(output.emission[uid])).sum()
        };
        kept = (emission_of(&[0, 2]) * 1_000_000).checked_div(emission_of(&[0, 1, 2, 3])).unwrap_or(0) as u64;
    }
    kept
}

/// A subnet with four groups of `side` neurons, in this order: honest validators, the cabal's validators, honest
/// miners, the cabal's miners.
fn subnet(cell: Cell, side: usize, random: &mut Random) -> Subnet {
    let cabal = STAKE / 100 * u64::from(cell.cabal.min(100));
    let mut stakes = split(STAKE - cabal, side, random);
    stakes.extend(split(cabal, side, random));

    let validator = |stake: u64| Neuron { alpha_stake: stake, validator_permit: true, ..Neuron::default() };
    let mut neurons: Vec<Neuron> = stakes.into_iter().map(validator).collect();
    neurons.resize(4 * side, Neuron::default());

    let params = Params {
        tempo: TEMPO,
        kappa: cell.kappa,
        max_allowed_validators: u16::try_from(2 * side).unwrap_or(u16::MAX),
        // Validators set their weights only once, and must not become inactive.
        activity_cutoff_factor: u32::MAX,
        commit_reveal: false,
        // The bonds of a new subnet, which the playground shows too.
        yuma3: true,
        ..Params::default()
    };
    Subnet { params, neurons, ..Subnet::default() }
}

/// The weights of all neurons, by UID. The cabal's validators have an agreement of 0, and miners set no weights.
fn ballots(cell: Cell, side: usize, random: &mut Random) -> Vec<Ballot> {
    let mut ballot = |agreement: u32| {
        let scale = 40_000 * side as u64;
        let to_honest = scale / 100 * u64::from(agreement.min(100));
        let mut weights = split(to_honest, side, random);
        weights.extend(split(scale - to_honest, side, random));

        // Scale the highest weight to 65,535, as validators do. The miners' UIDs begin after the validators'.
        let highest = weights.iter().copied().max().unwrap_or(0).max(1);
        let weights = weights.into_iter().map(|weight| (weight * u64::from(u16::MAX) / highest) as u16);
        let weights = (2 * side as u16..).zip(weights).filter(|(_, weight)| *weight > 0).collect();
        // Weights count only if they were set after the miners registered, which was in block 0.
        Ballot { last_update: 1, weights, ..Ballot::default() }
    };

    let mut ballots: Vec<Ballot> = (0..side).map(|_| ballot(cell.agreement)).collect();
    ballots.extend((0..side).map(|_| ballot(0)));
    ballots.resize(4 * side, Ballot::default());
    ballots
}

/// Splits an amount into random parts. No part is more than three times as large as another.
fn split(whole: u64, parts: usize, random: &mut Random) -> Vec<u64> {
    let draws: Vec<u64> = (0..parts).map(|_| random.between(1_000, 3_000)).collect();
    let all: u64 = draws.iter().sum();
    let part = |draw: u64| (u128::from(whole) * u128::from(draw) / u128::from(all.max(1))) as u64;
    draws.into_iter().map(part).collect()
}

/// The result as text: a table for each kappa, then the largest cabals against which honest neurons are safe.
pub fn text(answer: &Answer, color: bool) -> String {
    let Question { cabals, agreements, trials, epochs, validators, seed, .. } = &answer.question;
    let paragraph = |text: &str| layout::paragraph("", 0, text);

    let mut text = paragraph("How much emission an honest majority keeps when a cabal favors itself");
    text += &paragraph(&format!(
        "{trials} trials of {epochs} epochs, {validators} validators and {validators} miners (half of each in the \
         cabal), seed {seed}"
    ));
    text += &paragraph(
        "Rows: the weight that honest validators give to honest miners. Columns: the cabal's share of the stake. \
         Cells: the honest side's emission in percent; * means at least its share of the stake.",
    );

    let percent = |value: &u32| format!("{value:>5}%");
    for map in &answer.maps {
        let mut rows = vec![("  honest\\cabal".to_owned(), cabals.iter().map(percent).collect())];
        for (agreement, row) in agreements.iter().zip(&map.kept) {
            let cells = cabals.iter().zip(row).map(|(&cabal, &kept)| cell_text(cabal, kept, color));
            rows.push((format!("  {agreement:>10}%"), cells.collect()));
        }
        text += &format!("\nκ = {}\n{}", decimal(map.kappa), grid(&rows));
    }

    let mut rows = vec![("  honest give".to_owned(), agreements.iter().map(percent).collect())];
    for map in &answer.maps {
        let cells = map.safe_up_to.iter().map(|safe| safe.as_ref().map_or_else(|| "     –".into(), percent));
        rows.push((format!("  κ = {}", decimal(map.kappa)), cells.collect()));
    }

    text += "\nThe largest cabal against which the honest side earns at least its share of the stake\n";
    text += &grid(&rows);
    text + "\nκ is the share of the stake that must support a weight; subnets start with 0.50.\n\
            At 0.50, a cabal with most of the stake decides the consensus and takes most of the emissions.\n"
}

/// Formats rows of a label and cells. All columns matter equally, so those that do not fit the terminal continue below.
fn grid(rows: &[(String, Vec<String>)]) -> String {
    const LABEL_COLUMNS: usize = 14;
    const CELL_COLUMNS: usize = 6;

    let width = layout::terminal_width().unwrap_or(usize::MAX);
    let per_line = (width.saturating_sub(LABEL_COLUMNS) / CELL_COLUMNS).max(1);
    let count = rows.first().map_or(0, |(_, cells)| cells.len());

    let mut text = String::new();
    for first in (0..count).step_by(per_line) {
        for (label, cells) in rows {
            let cells: String = cells.iter().skip(first).take(per_line).map(String::as_str).collect();
            text += &format!("{label:<LABEL_COLUMNS$}{}\n", cells.trim_end());
        }
    }
    text
}

fn cell_text(cabal: u32, kept: u64, color: bool) -> String {
    let mark = if is_safe(cabal, kept) { '*' } else { ' ' };
    let cell = format!("{:>5}{mark}", (kept + 5_000) / 10_000);
    let (red, green) = shades(kept);
    if color { format!("\x1b[48;2;{red};{green};60m\x1b[38;2;255;255;255m{cell}\x1b[0m") } else { cell }
}

/// The red and green components of a cell's color. A cell is red if honest neurons keep nothing, and green if they keep
/// everything.
fn shades(kept: u64) -> (u64, u64) {
    let kept = kept.min(1_000_000);
    (40 + (1_000_000 - kept) * 150 / 1_000_000, 40 + kept * 90 / 1_000_000)
}

fn decimal(kappa: u16) -> String {
    format!("{:.2}", f64::from(kappa) / f64::from(u16::MAX))
}

// The sizes in the picture, in pixels. The margins are the space for labels.
const CELL_WIDTH: usize = 40;
const CELL_HEIGHT: usize = 26;
const LEFT_MARGIN: usize = 70;
const TOP_MARGIN: usize = 74;

/// Draws the results as an SVG document, with one heat map for each kappa.
pub fn svg(answer: &Answer) -> String {
    let Question { cabals, agreements, trials, epochs, seed, .. } = &answer.question;
    let width = LEFT_MARGIN + cabals.len() * CELL_WIDTH + 20;
    let height = TOP_MARGIN + agreements.len() * CELL_HEIGHT + 30;

    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{}\" \
         font-family=\"sans-serif\" font-size=\"12\">\n\
         <rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n\
         <text x=\"12\" y=\"24\" font-size=\"15\">How much emission an honest majority keeps, in percent \
         (seed {seed}, {trials} trials, {epochs} epochs)</text>\n",
        40 + height * answer.maps.len()
    );

    for (index, map) in answer.maps.iter().enumerate() {
        let _ = writeln!(svg, "<g transform=\"translate(0,{})\">", 40 + index * height);
        svg += &map_svg(&answer.question, map);
        svg += "</g>\n";
    }
    svg + "</svg>\n"
}

fn map_svg(question: &Question, map: &Map) -> String {
    let left = LEFT_MARGIN;
    let top = TOP_MARGIN;
    let above = top - 8;
    let mut svg = format!(
        "<text x=\"12\" y=\"22\" font-size=\"14\">κ = {}</text>\n\
         <text x=\"{left}\" y=\"42\">the cabal's share of the stake → (outlined: the honest side earns at \
         least its share of the stake)</text>\n\
         <text x=\"12\" y=\"{above}\">honest ↓</text>\n",
        decimal(map.kappa)
    );

    for (column, cabal) in question.cabals.iter().enumerate() {
        let x = left + column * CELL_WIDTH + CELL_WIDTH / 2;
        let _ = writeln!(svg, "<text x=\"{x}\" y=\"{above}\" text-anchor=\"middle\">{cabal}%</text>");
    }

    for (line, (agreement, row)) in question.agreements.iter().zip(&map.kept).enumerate() {
        let y = top + line * CELL_HEIGHT;
        let x = left - 8;
        let base = y + CELL_HEIGHT - 8;
        let _ = writeln!(svg, "<text x=\"{x}\" y=\"{base}\" text-anchor=\"end\">{agreement}%</text>");
        for (column, (&cabal, &kept)) in question.cabals.iter().zip(row).enumerate() {
            svg += &cell_svg(left + column * CELL_WIDTH, y, kept, is_safe(cabal, kept));
        }
    }
    svg
}

fn cell_svg(x: usize, y: usize, kept: u64, is_safe: bool) -> String {
    let (red, green) = shades(kept);
    let frame = if is_safe { " stroke=\"#000\" stroke-width=\"2\"" } else { "" };
    let left = x + 1;
    let top = y + 1;
    let width = CELL_WIDTH - 3;
    let height = CELL_HEIGHT - 3;
    let middle = x + CELL_WIDTH / 2;
    let base = y + CELL_HEIGHT - 8;
    let percent = (kept + 5_000) / 10_000;
    format!(
        "<rect x=\"{left}\" y=\"{top}\" width=\"{width}\" height=\"{height}\" fill=\"rgb({red},{green},60)\"{frame}/>\n\
         <text x=\"{middle}\" y=\"{base}\" fill=\"#fff\" text-anchor=\"middle\">{percent}</text>\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn small() -> Question {
        Question {
            kappas: vec![kappa(0.5)],
            cabals: vec![10, 30, 45, 60, 80],
            agreements: vec![100, 60],
            trials: 4,
            epochs: 3,
            validators: 12,
            seed: 7,
        }
    }

    fn silent(question: &Question, threads: usize) -> Answer {
        answer(question, Some(threads), &|_, _| {})
    }

    #[test]
    fn the_number_of_threads_changes_nothing_and_the_seed_does() {
        let question = small();
        let one = silent(&question, 1);
        assert_eq!(one, silent(&question, 5));
        assert_ne!(one.maps, silent(&Question { seed: 8, ..question }, 5).maps);
    }

    #[test]
    fn a_majority_that_agrees_keeps_more_than_its_stake_and_a_minority_less() {
        let maps = silent(&small(), 2).maps;
        let kept = &maps[0].kept[0];
        assert!(kept[0] > 900_000 && kept[2] > 550_000, "{kept:?}");
        assert!(kept[3] < 400_000 && kept[4] < 200_000, "{kept:?}");
        assert_eq!(maps[0].safe_up_to[0], Some(45));
        assert!(kept.is_sorted_by(|a, b| a >= b), "honest neurons keep less as the cabal grows: {kept:?}");
    }

    #[test]
    fn a_higher_kappa_needs_a_larger_honest_majority() {
        let question = Question { kappas: vec![kappa(0.4), kappa(0.7)], cabals: vec![35], ..small() };
        let maps = silent(&question, 2).maps;
        assert_eq!(
            maps[0].kept[0],
            [1_000_000],
            "65 % of the stake exceeds kappa, so the cabal's weights are clipped to 0"
        );
        assert!(maps[1].kept[0][0] <= 650_000, "65 % of the stake is below kappa: {:?}", maps[1].kept);
    }

    #[test]
    fn progress_ends_with_everything_done() {
        let seen = std::sync::Mutex::new(Vec::new());
        answer(&small(), Some(3), &|done, all| seen.lock().expect("no panic").push((done, all)));
        let mut seen = seen.into_inner().expect("no panic");
        seen.sort_unstable();
        assert_eq!((seen.len(), seen.last()), (40, Some(&(40, 40))));
    }

    #[test]
    #[should_panic(expected = "the last trial")]
    fn a_thread_that_panics_gives_no_answer() {
        answer(&small(), Some(2), &|done, all| assert!(done < all, "the last trial"));
    }

    #[test]
    fn pictures_show_every_cell_and_fit_the_screen() {
        let answer = silent(&small(), 2);
        let plain = text(&answer, false);
        assert!(plain.lines().all(|line| line.chars().count() <= 100), "{plain}");
        assert!(plain.contains("κ = 0.50") && plain.contains("seed 7"), "{plain}");
        assert!(!plain.contains('\x1b') && text(&answer, true).contains('\x1b'));
        let picture = svg(&answer);
        assert_eq!(picture.matches("<rect").count(), 1 + 10);
        assert!(picture.starts_with("<svg") && picture.trim_end().ends_with("</svg>"));
        let default = Question { trials: 1, epochs: 1, validators: 4, ..Question::default() };
        let whole = text(&silent(&default, 2), false);
        assert!(whole.lines().all(|line| line.chars().count() <= 100), "{whole}");
    }
}
