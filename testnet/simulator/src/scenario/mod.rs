//! Scenarios: a network, events, and expected results, in one file.
//!
//! Reading order: [`file`](mod@file) is the format; [`mod@read`] and `validate` find errors in it; [`expr`] and `facts`
//! are the language of assertions; [`mod@run`] runs a scenario on a [`backend`]; [`record`] and [`report`] keep the
//! results.

pub mod backend;
pub mod expr;
mod facts;
pub mod file;
pub mod read;
pub mod record;
pub mod report;
pub mod run;
#[cfg(test)]
mod tests;
pub mod validate;

pub use backend::{Backend, BackendError, SimBackend};
pub use file::{BackendKind, Scenario};
pub use read::{Checked, ScenarioError, broken, read, read_setup};
pub use run::{Report, run};

/// The bundled scenarios, in reading order. Each names a change that must make it fail; the tests run it both ways.
pub const LIBRARY: [(&str, &str); 22] = [
    ("first-epoch", include_str!("../../../scenarios/first-epoch.toml")),
    ("clipping", include_str!("../../../scenarios/clipping.toml")),
    ("late-mover", include_str!("../../../scenarios/late-mover.toml")),
    ("copier-against-commit-reveal", include_str!("../../../scenarios/copier-against-commit-reveal.toml")),
    ("cabal-below-kappa", include_str!("../../../scenarios/cabal-below-kappa.toml")),
    ("cabal-above-kappa", include_str!("../../../scenarios/cabal-above-kappa.toml")),
    ("dead-miner", include_str!("../../../scenarios/dead-miner.toml")),
    ("immunity-and-pruning", include_str!("../../../scenarios/immunity-and-pruning.toml")),
    ("owner-stake-clips-all", include_str!("../../../scenarios/owner-stake-clips-all.toml")),
    ("whale-and-price-impact", include_str!("../../../scenarios/whale-and-price-impact.toml")),
    ("halving", include_str!("../../../scenarios/halving.toml")),
    ("minority-partition", include_str!("../../../scenarios/minority-partition.toml")),
    ("authority-to-stake", include_str!("../../../scenarios/authority-to-stake.toml")),
    ("subnet-deregistration", include_str!("../../../scenarios/subnet-deregistration.toml")),
    ("last-buyer", include_str!("../../../scenarios/last-buyer.toml")),
    ("stake-before-the-epoch", include_str!("../../../scenarios/stake-before-the-epoch.toml")),
    ("leaked-answers", include_str!("../../../scenarios/leaked-answers.toml")),
    ("copied-answers", include_str!("../../../scenarios/copied-answers.toml")),
    ("two-faces", include_str!("../../../scenarios/two-faces.toml")),
    ("bulk-answers", include_str!("../../../scenarios/bulk-answers.toml")),
    ("student", include_str!("../../../scenarios/student.toml")),
    ("mixture-of-experts", include_str!("../../../scenarios/mixture-of-experts.toml")),
];

/// The file of a bundled scenario.
pub fn bundled(name: &str) -> Option<&'static str> {
    LIBRARY.iter().find(|(known, _)| *known == name).map(|(_, text)| *text)
}
