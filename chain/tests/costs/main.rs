//! The cost of each call covers its work, even in a worst-case state.
//!
//! One unit of cost pays for one read, or for four entries of a scan. A write costs four units, because it also changes
//! the store and the state tree. The test counts operations instead of measuring time, so its result is the same on any
//! computer. `cargo bench --bench calls` measures the time per unit.

mod world;

use std::{cell::Cell, collections::BTreeSet};
use taonet_chain::{
    Call,
    calls::count_entries,
    state::{MemoryState, StateRead},
};
use world::{NOW, block, execute, latest, miners, newest, prepared, rows, worlds};

/// What a write costs.
const WRITE: u64 = 4;

/// The calls that are expected to fail in this state, with their errors. They fail only after most of their checks.
const FAILING: [(&str, &str); 4] = [
    // Proof of work and commit-reveal are disabled in this state; separate tests cover both.
    ("register", "SubNetRegistrationDisabled"),
    ("reveal_weights", "NoWeightsCommitFound"),
    ("batch_reveal_weights", "NoWeightsCommitFound"),
    ("unjail_authority", "NotJailed"),
];

/// How many entries of a scan cost as much as one read.
const ENTRIES: u64 = 4;

/// A state that counts reads. A scanned entry counts as 1, and a single read as `ENTRIES`.
struct Counted<'a> {
    state: &'a MemoryState,
    read: Cell<u64>,
}

impl Counted<'_> {
    fn count(&self, entries: u64) {
        self.read.set(self.read.get() + entries);
    }
}

impl StateRead for Counted<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.count(ENTRIES);
        self.state.get(key)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
        self.count(ENTRIES);
        Box::new(self.state.scan_from(prefix, from).inspect(|_| self.count(1)))
    }
}

/// The names of the calls that `rows()` does not cover.
fn without_row() -> Vec<String> {
    let rows = [rows(), latest::rows(), miners::rows(), newest::rows()];
    let named: BTreeSet<&str> = rows.iter().flatten().map(|row| row.call.name()).collect();
    let all = (0..=u8::MAX).filter_map(|number| {
        // The call's number, followed by enough zero bytes to decode the fields of any call.
        let bytes = [&[number][..], &[0; 512]].concat();
        borsh::BorshDeserialize::deserialize(&mut bytes.as_slice()).ok()
    });
    // Contracts are measured in tests/fuzz/contracts.rs.
    let all = all.filter(|call| !matches!(call, Call::Ethereum { .. }));
    all.map(|call: Call| call.name().to_owned()).filter(|name| !named.contains(name.as_str())).collect()
}

#[test]
fn a_call_pays_for_its_reads_and_writes() {
    assert_eq!(without_row(), Vec::<String>::new(), "calls that are not measured");
    let worlds = worlds();
    let (mut too_cheap, mut failing) = (Vec::new(), Vec::new());
    for (state, row) in worlds.iter().flat_map(|(state, rows)| rows.iter().map(move |row| (state, row))) {
        let before = prepared(state, row);
        let counted = Counted { state: &before, read: Cell::new(0) };
        let (result, writes) = execute(&counted, &row.signer, &row.call);
        let entries =
            count_entries(&before, &block(NOW), &row.signer, &row.call, 250_000).expect("the call fits");
        let (name, cost) = (row.call.name(), row.call.cost() + entries);
        let reads = counted.read.get() / ENTRIES;
        let work = reads + WRITE * writes as u64;
        println!(
            "{name}: {reads} reads, {writes} writes, cost {cost}, {result:?}",
            result = result.as_ref().err()
        );
        if work > cost {
            too_cheap.push(format!("{name}: {reads} reads and {writes} writes exceed its cost of {cost}"));
        }
        if let Err(error) = result {
            failing.push((name, error));
        }
    }
    assert!(too_cheap.is_empty(), "these calls are too cheap:\n  {}", too_cheap.join("\n  "));
    let failing: Vec<(&str, &str)> = failing.iter().map(|(name, error)| (*name, error.as_str())).collect();
    assert_eq!(failing, FAILING);
}
