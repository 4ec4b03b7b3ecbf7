//! Random faults from fixed seeds: no invariant breaks, the network recovers, and a seed always gives the same run. The
//! invariant checks themselves are tested as well.

use crate::sim::{
    Violation,
    checks::Conservation,
    storm::{Report, Storm},
};
use taonet_chain::{
    genesis::{DevOptions, Genesis},
    ledger::accounts,
    state::{MemoryState, Overlay, StateRead},
};

fn run(storm: &Storm) -> Report {
    storm.run().unwrap_or_else(|failed| panic!("{failed}"))
}

/// Hundreds of periods of faults, with four to ten nodes.
#[test]
fn storms_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..84 {
        all.add(&run(&Storm::short(seed, 4 + (seed % 7) as u16)));
    }
    println!("{all:#?}");
    let kinds = [all.crashes, all.crashes_at_calls, all.partitions, all.one_way, all.set_changes];
    assert!(kinds.iter().all(|count| *count > 200), "these were no storms: {all:#?}");
    assert!(all.twins > 15 && all.liars > 40 && all.wiped > 10 && all.punished > 30, "{all:#?}");
}

/// The same in stake mode, where eras of a few blocks elect whoever has the stake at the time.
#[test]
fn storms_of_elections_break_neither_agreement_nor_progress() {
    let mut all = Report::default();
    for seed in 0..42 {
        all.add(&run(&Storm::short(seed, 4 + (seed % 7) as u16).by_stake()));
    }
    println!("{all:#?}");
    assert!(all.eras > 150 && all.set_changes > 400 && all.punished > 20 && all.snapshots > 10, "{all:#?}");
}

/// The same constants in every build on every machine: a run depends on nothing but its seed.
#[test]
fn a_seed_has_one_digest() {
    let digests = [1, 2].map(|seed| {
        let storm = Storm { duration_ms: 4_000, ..Storm::short(seed, 4) };
        let (first, second) = (run(&storm), run(&storm));
        assert_eq!(first, second, "seed {seed}");
        first.digest
    });
    assert_eq!(digests, [0x6ab9_87de_8a83_54a8, 0x1330_b4a2_e5ca_6b30], "they are {digests:#x?} now");
}

/// The ledger of a genesis, and the same without an account that holds TAO.
fn ledgers() -> (MemoryState, MemoryState) {
    let genesis = Genesis::dev(DevOptions::default());
    let (_, changes) = genesis.build().expect("a preset");
    let mut sound = MemoryState::default();
    sound.apply(&changes);
    let (rich, _) = accounts::balances(&sound)[0];
    let mut overlay = Overlay::new(&sound);
    for (key, _) in sound.scan(&[]).filter(|(key, _)| key.ends_with(&rich.0)) {
        overlay.remove(key);
    }
    let changes = overlay.into_changes();
    let mut broken = sound.clone();
    broken.apply(&changes);
    (sound, broken)
}

#[test]
fn a_ledger_is_read_once_per_height_and_must_be_sound() {
    let (sound, broken) = ledgers();
    let mut checks = Conservation::default();
    assert_eq!(checks.check(0, &sound), Ok(()));
    assert_eq!(checks.check(0, &broken), Ok(()), "another node has shown height 0");
    let found = checks.check(1, &broken);
    let issuance = |broken| matches!(broken, taonet_chain::Violation::Issuance { .. });
    assert!(matches!(found, Err(Violation::Ledger { height: 1, broken }) if issuance(broken)), "{found:?}");
}
