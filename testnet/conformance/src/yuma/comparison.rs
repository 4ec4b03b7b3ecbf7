//! Runs the vectors of Yuma consensus with both implementations, the fast one and the reference, and reports which of
//! them differs from a vector.

use super::{
    run_with,
    versions::{FAST, REFERENCE, Version},
};
use crate::{Failure, Report};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt, io, path::Path};

/// The results of both versions for the same vectors.
#[derive(Debug)]
pub struct Comparison {
    /// The results of the version that nodes run. It runs every case.
    pub fast: Report,
    /// The results of the reference. `skipped` has the cases that only the fast version ran.
    pub reference: Report,
}

/// Which version has computed the wrong value of a failure.
#[derive(Clone, Copy)]
enum Culprit {
    Fast,
    Reference,
    Both,
}

impl Culprit {
    /// Its name in JSON, and in text.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::Fast => ("fast", "fast version"),
            Self::Reference => ("reference", "reference version"),
            Self::Both => ("both", "both versions"),
        }
    }
}

impl Comparison {
    /// Runs a directory of Yuma vectors with each version. Over several epochs, each keeps its own bonds.
    ///
    /// # Errors
    /// If the directory cannot be read or has no JSON file. Errors inside a file are in the reports.
    pub fn run(dir: &Path) -> io::Result<Self> {
        Self::of(dir, &FAST, &REFERENCE)
    }

    fn of(dir: &Path, fast: &Version, reference: &Version) -> io::Result<Self> {
        Ok(Self { fast: run_with(fast, dir)?, reference: run_with(reference, dir)? })
    }

    /// The number of cases (or whole files) that fail in at least one version.
    pub fn failed(&self) -> u64 {
        self.fast.failed() + self.failed_only_in_reference()
    }

    /// The number of cases that pass in every version that ran them.
    fn passed(&self) -> u64 {
        self.fast.passed.saturating_sub(self.failed_only_in_reference())
    }

    fn failed_only_in_reference(&self) -> u64 {
        let [fast, reference] = [&self.fast, &self.reference].map(|report| {
            BTreeSet::from_iter(report.failures.iter().map(|failure| (&failure.file, &failure.case)))
        });
        reference.difference(&fast).count() as u64
    }

    /// The failures of the fast version, then those that only the reference has.
    fn failures(&self) -> Vec<(Culprit, &Failure)> {
        let [fast, reference] = [&self.fast, &self.reference]
            .map(|report| BTreeSet::from_iter(report.failures.iter().map(Failure::to_string)));

        let mut failures = Vec::new();
        for failure in &self.fast.failures {
            let is_shared = reference.contains(&failure.to_string());
            failures.push((if is_shared { Culprit::Both } else { Culprit::Fast }, failure));
        }

        let others = self.reference.failures.iter().filter(|failure| !fast.contains(&failure.to_string()));
        failures.extend(others.map(|failure| (Culprit::Reference, failure)));
        failures
    }

    /// The result as `taonet conformance yuma --json` prints it.
    pub fn json(&self) -> Value {
        let failures = self.failures().into_iter().map(|(culprit, failure)| {
            let mut failure = failure.json();
            failure["version"] = culprit.names().0.into();
            failure
        });

        let version = |report: &Report| {
            let failed = report.failed();
            json!({ "passed": report.passed, "failed": failed, "skipped": report.skipped })
        };

        json!({
            "passed": self.passed(),
            "failures": Vec::from_iter(failures),
            "skipped": self.fast.skipped,
            "versions": { "fast": version(&self.fast), "reference": version(&self.reference) },
        })
    }
}

impl fmt::Display for Comparison {
    /// One line per failure, per group of cases that the reference left out, and per version. The last line is
    /// `N passed, N failed`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (culprit, failure) in self.failures() {
            writeln!(f, "{failure} ({})", culprit.names().1)?;
        }

        for skipped in &self.reference.skipped {
            writeln!(f, "only the fast version ran {skipped}")?;
        }

        for (version, report) in [(Culprit::Fast, &self.fast), (Culprit::Reference, &self.reference)] {
            writeln!(f, "{}: {} right, {} wrong", version.names().1, report.passed, report.failed())?;
        }
        write!(f, "{} passed, {} failed", self.passed(), self.failed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{fs, path::PathBuf};
    use taonet_subnets::{
        fixed::I32F32,
        yuma::{Ballot, Output, Subnet, Trace, oracle},
    };

    fn vectors() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../vectors/yuma")
    }

    fn vector(name: &str) -> Value {
        let text = fs::read(vectors().join(name)).expect("the vectors are part of the project");
        serde_json::from_slice(&text).expect("a JSON file")
    }

    fn compare(vector: &Value, fast: &Version, reference: &Version) -> Comparison {
        let folder = tempfile::tempdir().expect("a temporary folder");
        fs::write(folder.path().join("a.json"), vector.to_string()).expect("a writable folder");
        Comparison::of(folder.path(), fast, reference).expect("the folder has a file")
    }

    #[test]
    fn both_versions_agree_with_all_vectors_of_their_rules() {
        let comparison = Comparison::run(&vectors()).expect("the vectors are part of the project");
        let once = [
            ("commit_hash", 8),
            ("inherited", 6),
            ("num_div_safe", 40),
            ("num_div_saturating", 38),
            ("num_mul", 40),
            ("schedule", 4),
            ("split", 14),
            ("upscale", 30),
        ];
        let once = once.map(|(kind, count)| {
            format!("aux_{kind}.json: {count} cases, because this rule has only one implementation")
        });
        let versions = json!({
            "fast": { "passed": 619, "failed": 0, "skipped": [] },
            "reference": { "passed": 439, "failed": 0, "skipped": once },
        });
        assert_eq!(
            comparison.json(),
            json!({ "passed": 619, "failures": [], "skipped": [], "versions": versions })
        );
        let end = format!(
            "only the fast version ran {}\nfast version: 619 right, 0 wrong\nreference version: 439 right, 0 wrong\n\
             619 passed, 0 failed",
            once[7]
        );
        assert!(comparison.to_string().ends_with(&end), "{comparison}");
    }

    fn generous(
        previous: &[u16],
        subnet: &Subnet,
        ballots: &mut [Ballot],
        block: u64,
        emission: u64,
        trace: &mut dyn Trace,
    ) -> Output {
        let mut output = oracle::epoch_in_steps(previous, subnet, ballots, block, emission, None, trace);
        output.dividends[0] += 1;
        output
    }

    #[test]
    fn a_failure_names_the_version_that_differs() {
        let mut example = vector("example_yuma3_liquid.json");
        example["epochs"][0]["expect"].as_object_mut().expect("an object").remove("trace");
        let fast = Version { epoch: generous, ..FAST };
        let reference = Version { epoch: generous, ..REFERENCE };
        for (fast, reference, name, words, wrong) in [
            (&fast, &REFERENCE, "fast", "fast version", [1, 0]),
            (&FAST, &reference, "reference", "reference version", [0, 1]),
            (&fast, &reference, "both", "both versions", [1, 1]),
        ] {
            let comparison = compare(&example, fast, reference);
            let failure = json!({
                "file": "a.json", "case": "epoch 0", "field": "dividends[0]", "expected": "45037", "got": "45038",
                "version": name,
            });
            let json = comparison.json();
            let text = comparison.to_string();
            assert_eq!((&json["failures"], &json["passed"]), (&json!([failure]), &json!(0)));
            assert_eq!(["fast", "reference"].map(|name| json["versions"][name]["failed"].clone()), wrong);
            let first = format!("a.json / epoch 0 / dividends[0]: expected 45037, got 45038 ({words})\n");
            assert!(text.starts_with(&first) && text.ends_with("\n0 passed, 1 failed"), "{text}");
        }
    }

    #[test]
    fn each_rule_of_the_reference_is_run() {
        for (file, planted) in [
            ("aux_mechanisms.json", Version { epoch: generous, ..REFERENCE }),
            ("aux_num_exp.json", Version { exp: |x| x, ..REFERENCE }),
            ("aux_num_proportion_to_u16.json", Version { to_u16: |_| 7, ..REFERENCE }),
            ("aux_num_normalize.json", Version { normalized: |values| values, ..REFERENCE }),
            ("aux_num_weighted_median.json", Version { median: |_, _, kappa| kappa, ..REFERENCE }),
            ("aux_num_liquid_alpha.json", Version { liquid_rate: |_, _, _, _| I32F32::ONE, ..REFERENCE }),
            ("aux_num_stake.json", Version { total_stake: |_, _, _| Default::default(), ..REFERENCE }),
            ("aux_num_stake.json", Version { stake_shares: |_| Vec::new(), ..REFERENCE }),
        ] {
            let comparison = compare(&vector(file), &FAST, &planted);
            assert!(comparison.fast.failed() == 0 && comparison.failed() > 0, "{file}: {comparison}");
        }
    }

    #[test]
    fn the_intermediate_results_of_both_versions_are_compared() {
        for file in ["example_yuma2.json", "example_yuma3_liquid.json"] {
            let example = vector(file);
            for name in example["epochs"][0]["expect"]["trace"].as_object().expect("a trace").keys() {
                let mut wrong = example.clone();
                let value = &mut wrong["epochs"][0]["expect"]["trace"][name];
                *value = if name == "alphas" { json!(vec![[7; 5]; 5]) } else { json!([[0, 7]]) };
                let comparison = compare(&wrong, &FAST, &REFERENCE);
                assert_eq!(
                    [comparison.fast.failed(), comparison.reference.failed()],
                    [1, 1],
                    "{file}: {name}"
                );
            }
        }
    }

    /// Two epochs of `n` neurons without stake. The first neuron has these `weights`.
    fn idle(n: usize, weights: &[u16]) -> Value {
        let mut file = vector("example_yuma2.json");
        let zeros = vec![0; n];
        let empty = vec![[0; 0]; n];
        file["state"] = json!({
            "owner_uid": 0, "last_step_block": 0, "alpha_stake": zeros, "tao_stake": zeros, "last_update": zeros,
            "block_at_registration": zeros, "validator_permit": zeros, "weights": empty, "bonds": empty,
        });
        file["state"]["weights"][0] = json!(weights);
        let expect = json!({ "bonds_digest": [0, 0, 0] });
        let step = |set: Value| json!({ "block": 9, "emission": 1, "set": set, "expect": expect });
        file["epochs"] = json!([step(json!({})), step(json!({ "weights": { "0": [] } }))]);
        file
    }

    #[test]
    fn the_reference_leaves_out_what_its_matrices_cannot_hold() {
        for (n, weights, reason) in [
            (1_025, &[][..], "it has more than 1024 neurons"),
            (3, &[1, 5, 1, 6], "a row has a duplicate UID, which a matrix cannot store"),
        ] {
            let comparison = compare(&idle(n, weights), &FAST, &REFERENCE);
            assert_eq!((comparison.passed(), comparison.failed(), comparison.reference.passed), (2, 0, 0));
            let second = "a.json: epoch 1, as it follows an epoch that was skipped".to_owned();
            assert_eq!(comparison.reference.skipped, [format!("a.json: epoch 0, as {reason}"), second]);
        }
        let mut file = vector("aux_mechanisms.json");
        file["items"][0]["mechanisms"][0]["bonds"][0] = json!([1, 5, 1, 6]);
        let Report { passed, skipped, .. } = compare(&file, &FAST, &REFERENCE).reference;
        assert_eq!((passed, skipped.len()), (4, 1));
    }

    #[test]
    fn the_reference_runs_the_largest_subnet_and_ignores_unknown_uids() {
        let comparison = compare(&idle(1_024, &[1_024, 5, u16::MAX, 6]), &FAST, &REFERENCE);
        assert_eq!((comparison.fast.passed, comparison.reference.passed), (2, 2), "{comparison}");
    }

    #[test]
    fn a_median_may_have_more_or_fewer_scores_than_stakes() {
        let item =
            |stake: &[i64], score: &[i64]| json!({ "stake": stake, "score": score, "kappa": 1, "median": 5 });
        let items = [item(&[9], &[5, 7]), item(&[9, 9], &[5]), item(&[9, -9], &[5, 7])];
        let file = json!({ "schema": 1, "kind": "num_weighted_median", "items": items });
        let comparison = compare(&file, &FAST, &REFERENCE);
        assert_eq!((comparison.fast.passed, comparison.reference.passed), (3, 3), "{comparison}");
    }
}
