//! Compares scenarios and a fork, and checks the numbers against the chain's own.

use super::{Comparison, Row, Setting, Variant, fork, html::html, scenario};
use crate::scenario::{read, run, start};
use taonet_chain::{DevOptions, Genesis, params::runtimes::Runtime};

const FILE: &str = r#"schema = 1
name = "two-subnets"
time.until.epochs = 3

[[subnet]]
name = "dear"
owner = "rich"
tempo = 10
validators = [{ name = "val", stake = 6000 }]
miners = [{ name = "good", policy = "two-opt" }, { name = "poor", policy = "sweep" }]

[[subnet]]
name = "cheap"
owner = "small"
tempo = 10
tao = 1000
validators = [{ name = "judge", stake = 6000 }]
miners = [{ name = "alone" }]

[[assert]]
when = "block 15"
expr = "wealth('rich') > 1000"
"#;

fn changing(settings: &[&str]) -> [Variant; 2] {
    changing_under(Runtime::LATEST, settings)
}

fn changing_under(runtime: &'static Runtime, settings: &[&str]) -> [Variant; 2] {
    let settings = settings.iter().map(|text| text.parse().expect(text)).collect();
    [Variant::new(runtime, Vec::new()), Variant::new(runtime, settings)]
}

fn compared(variants: &[Variant; 2]) -> Comparison {
    scenario(&read(FILE).expect("a valid scenario"), variants, &start, &mut |_, _| {}).expect("two runs").0
}

fn row<'a>(rows: &'a [Row], name: &str) -> &'a Row {
    rows.iter().find(|row| row.name == name).unwrap_or_else(|| panic!("no {name} in {rows:?}"))
}

#[test]
fn a_change_without_effect_changes_no_unit_and_the_first_run_is_the_scenario() {
    let checked = read(FILE).expect("a valid scenario");
    let (comparison, [(_, first), (_, second)]) =
        scenario(&checked, &changing(&["immunity_period=77"]), &start, &mut |_, _| {}).expect("two runs");
    let alone = run(&checked, &mut *start(&checked).expect("a network"), &mut |_| {}).expect("a run");
    assert_eq!(first.root, alone.root);
    assert_ne!(second.root, first.root);
    let neurons = &comparison.subnets[0].neurons;
    assert!(comparison.coldkeys.iter().chain(neurons).all(|row| row.change == 0), "{comparison:?}");
    assert!(row(neurons, "good").before > row(neurons, "poor").before && row(neurons, "poor").before > 0);
    assert_eq!(comparison.summary(), "Nobody gains or loses.");
    let recorded = alone.recording.subnets[&1].epochs.iter().flat_map(|epoch| &epoch.neurons);
    let recorded: f64 = recorded.filter(|one| one.name == "good").map(|one| one.emission).sum();
    assert!((row(neurons, "good").before as f64 - recorded * 1e9).abs() < 10.0);
}

#[test]
fn an_owner_without_a_cut_loses_what_the_neurons_gain_and_the_run_goes_on() {
    let comparison = compared(&changing_under(Runtime::FIRST, &["dear.owner_cut_enabled=false"]));
    let [dear, cheap] = &comparison.subnets[..] else { panic!("{comparison:?}") };
    let owner = row(&dear.payments, "Owner");
    assert!(owner.before > 0 && owner.after == 0, "{owner:?}");
    let gained: i64 = dear.neurons.iter().map(|row| row.change).sum();
    assert!(gained.abs_diff(owner.before) < 1_000, "{gained} {owner:?}");
    assert_eq!(row(&cheap.payments, "Owner").change, 0);
    assert_eq!(comparison.coldkeys.last().map(|row| (&*row.name, &*row.role)), Some(("rich", "owner")));
    assert!(comparison.summary().contains("Only rich loses"), "{}", comparison.summary());
    assert_eq!(Vec::from_iter(comparison.flipped()), [("no longer holds", "wealth('rich') > 1000")]);
}

#[test]
fn the_gate_moves_tao_from_the_cheap_subnet_to_the_dear_one() {
    let comparison = compared(&[Runtime::FIRST, Runtime::LATEST].map(|one| Variant::new(one, Vec::new())));
    let [dear, cheap] = [0, 1].map(|index| &comparison.subnets[index].emission);
    assert!(cheap.after < cheap.before * 6 / 10, "{cheap:?}");
    assert!((dear.change + cheap.change).abs() < 1_000, "{dear:?} {cheap:?}");
    assert_eq!((&*comparison.before, &*comparison.after), ("runtime 425", "runtime 608"));
}

#[test]
fn both_runs_are_equally_long_whatever_the_tempo() {
    let checked = read(FILE).expect("a valid scenario");
    let (_, [(_, first), (_, second)]) =
        scenario(&checked, &changing(&["tempo=5"]), &start, &mut |_, _| {}).expect("two runs");
    assert_eq!(first.height, second.height);
    assert_eq!([first, second].map(|report| report.recording.subnets[&1].epochs.len()), [3, 6]);
}

#[test]
fn a_fork_runs_its_epochs_in_both_variants() {
    let genesis = Genesis::dev(DevOptions::default());
    let variants = changing_under(Runtime::FIRST, &["subnet_owner_cut=0"]);
    let comparison = fork(&genesis, 1, 2, &variants, &mut |_, _| {}).expect("two runs");
    assert_eq!(comparison.blocks, 40);
    assert_eq!(comparison.before, "runtime 425, subnet_owner_cut = 18 %");
    // The owner gets 18 % of one alpha a block.
    let owner = row(&comparison.subnets[0].payments, "Owner");
    assert!(owner.before.abs_diff(40 * 180_000_000) < 1_000_000 && owner.after == 0, "{owner:?}");
    let error = fork(&genesis, 1, u64::MAX, &variants, &mut |_, _| {}).expect_err("too long").to_string();
    assert!(error.contains("at most 100000"), "{error}");
}

#[test]
fn a_fork_of_an_earlier_release_is_compared_under_the_newest_runtime() {
    let older = Runtime::up_to(495);
    let genesis =
        Genesis::dev(DevOptions::default()).with_runtime(older).with_revision("4".parse().expect("known"));
    let variants = [older, Runtime::LATEST].map(|runtime| Variant::new(runtime, Vec::new()));
    assert_eq!(fork(&genesis, 1, 1, &variants, &mut |_, _| {}).expect("two runs").after, "runtime 608");
}

#[test]
fn a_wrong_setting_is_refused_with_its_reason() {
    let table = [
        ("kappa", "a parameter and its value"),
        ("kapa=1", "did you mean `kappa`?"),
        ("kappa=70000", "0 to 65535"),
        ("dear.tao_weight=1", "a network parameter"),
        ("runtime=495", "--runtime"),
    ];
    for (text, says) in table {
        let error = text.parse::<Setting>().expect_err(text);
        assert!(error.contains(says), "{text}: {error}");
    }
    let checked = read(FILE).expect("a valid scenario");
    for (text, says) in
        [("other.kappa=1.0", "unknown name `other`"), ("emission_bar_rank=1", "425 does not have")]
    {
        let error = scenario(&checked, &changing_under(Runtime::FIRST, &[text]), &start, &mut |_, _| {})
            .expect_err(text)
            .to_string();
        assert!(error.contains(says), "{text}: {error}");
    }
}

#[test]
fn the_page_has_every_row_and_no_name_becomes_markup() {
    let mut comparison = compared(&changing_under(Runtime::FIRST, &["owner_cut_enabled=false"]));
    (comparison.name, comparison.subnets[0].name) = ("<img>".to_owned(), "<img>".to_owned());
    comparison.coldkeys[0].name = "\"><img>".to_owned();
    comparison.about = "<img>`<img>`<img>`<img>".to_owned();
    let page = html(&comparison, true);
    assert!(!page.contains("<img") && !page.contains("<script") && page.contains("./after/report.html"));
    let neurons = comparison.subnets.iter().flat_map(|subnet| &subnet.neurons);
    assert!(comparison.coldkeys.iter().chain(neurons).all(|row| page.contains(&row.cells()[2])));
}
