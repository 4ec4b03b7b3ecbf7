//! A scenario is a file that describes a network, events, and expected results.
//!
//! Reading order: [`file`](mod@file) defines the format. A [`Document`] is a parsed file, which [`mod@read`] reads and
//! validates. [`expr`] and `facts` define the language of assertions. [`mod@run`] runs a scenario on a [`backend`].
//! [`record`] collects the numbers of a run, and [`report`] writes them as HTML, CSV and XML.

pub mod backend;
mod document;
pub mod expr;
mod facts;
pub mod file;
pub mod pasted;
pub mod read;
pub mod record;
pub mod report;
pub mod run;
mod runtime;

pub use backend::Backend;
pub(crate) use backend::SimBackend;
pub use document::{Document, NetworkTables};
pub use facts::facts;
pub use file::{BackendKind, Checked, Scenario};
pub use read::{broken, read, read_setup};
pub use run::{Report, run, start};
pub use runtime::name_runtime;

/// The names and files of the bundled scenarios, in reading order. Each scenario has a `fails_if` table, which
/// describes an edit that must make the scenario fail. The tests run each scenario with and without that edit.
pub fn library() -> impl Iterator<Item = &'static (&'static str, &'static str)> + Clone {
    LIBRARY.iter()
}

const LIBRARY: &[(&str, &str)] = &[
    ("first-epoch", include_str!("../../scenarios/first-epoch.toml")),
    ("clipping", include_str!("../../scenarios/clipping.toml")),
    ("late-mover", include_str!("../../scenarios/late-mover.toml")),
    ("copier-against-commit-reveal", include_str!("../../scenarios/copier-against-commit-reveal.toml")),
    ("cabal-below-kappa", include_str!("../../scenarios/cabal-below-kappa.toml")),
    ("cabal-above-kappa", include_str!("../../scenarios/cabal-above-kappa.toml")),
    ("dead-miner", include_str!("../../scenarios/dead-miner.toml")),
    ("immunity-and-pruning", include_str!("../../scenarios/immunity-and-pruning.toml")),
    ("owner-stake-clips-all", include_str!("../../scenarios/owner-stake-clips-all.toml")),
    ("whale-and-price-impact", include_str!("../../scenarios/whale-and-price-impact.toml")),
    ("halving", include_str!("../../scenarios/halving.toml")),
    ("minority-partition", include_str!("../../scenarios/minority-partition.toml")),
    ("authority-to-stake", include_str!("../../scenarios/authority-to-stake.toml")),
    ("subnet-deregistration", include_str!("../../scenarios/subnet-deregistration.toml")),
    ("last-buyer", include_str!("../../scenarios/last-buyer.toml")),
    ("stake-before-the-epoch", include_str!("../../scenarios/stake-before-the-epoch.toml")),
    ("worthless-shares", include_str!("../../scenarios/worthless-shares.toml")),
    ("erased-conviction", include_str!("../../scenarios/erased-conviction.toml")),
    ("repeated-conviction", include_str!("../../scenarios/repeated-conviction.toml")),
    ("dividends-without-stakers", include_str!("../../scenarios/dividends-without-stakers.toml")),
    ("unstake-before-claiming", include_str!("../../scenarios/unstake-before-claiming.toml")),
    ("blocked-claims", include_str!("../../scenarios/blocked-claims.toml")),
    ("crowded-claims", include_str!("../../scenarios/crowded-claims.toml")),
    ("leaked-answers", include_str!("../../scenarios/leaked-answers.toml")),
    ("copied-answers", include_str!("../../scenarios/copied-answers.toml")),
    ("two-faces", include_str!("../../scenarios/two-faces.toml")),
    ("bulk-answers", include_str!("../../scenarios/bulk-answers.toml")),
    ("student", include_str!("../../scenarios/student.toml")),
    ("mixture-of-experts", include_str!("../../scenarios/mixture-of-experts.toml")),
    ("theft-and-pause", include_str!("../../scenarios/theft-and-pause.toml")),
    ("theft-and-guard", include_str!("../../scenarios/theft-and-guard.toml")),
    ("key-to-holders", include_str!("../../scenarios/key-to-holders.toml")),
    ("borrowed-vote", include_str!("../../scenarios/borrowed-vote.toml")),
    ("sleepy-vote", include_str!("../../scenarios/sleepy-vote.toml")),
    ("quorum-games", include_str!("../../scenarios/quorum-games.toml")),
    ("moved-lock", include_str!("../../scenarios/moved-lock.toml")),
    ("proposal-flood", include_str!("../../scenarios/proposal-flood.toml")),
    ("harmful-payload", include_str!("../../scenarios/harmful-payload.toml")),
    ("second-call-fails", include_str!("../../scenarios/second-call-fails.toml")),
    ("emission-gate", include_str!("../../scenarios/emission-gate.toml")),
    ("owner-split", include_str!("../../scenarios/owner-split.toml")),
    ("basket-holds-alpha", include_str!("../../scenarios/basket-holds-alpha.toml")),
    ("basket-keeps-dividends", include_str!("../../scenarios/basket-keeps-dividends.toml")),
    ("root-slot-costs-tao", include_str!("../../scenarios/root-slot-costs-tao.toml")),
    ("suspended-parent", include_str!("../../scenarios/suspended-parent.toml")),
    ("owner-without-stakers", include_str!("../../scenarios/owner-without-stakers.toml")),
    ("exact-transfer", include_str!("../../scenarios/exact-transfer.toml")),
    ("null-leader", include_str!("../../scenarios/null-leader.toml")),
    ("collateral-stays", include_str!("../../scenarios/collateral-stays.toml")),
    ("work-only", include_str!("../../scenarios/work-only.toml")),
    ("previous-consensus", include_str!("../../scenarios/previous-consensus.toml")),
    ("overdue-epoch", include_str!("../../scenarios/overdue-epoch.toml")),
    ("buy-before-injection", include_str!("../../scenarios/buy-before-injection.toml")),
    ("hotkey-limit", include_str!("../../scenarios/hotkey-limit.toml")),
    ("commitment-ends", include_str!("../../scenarios/commitment-ends.toml")),
    ("takeover-by-leader", include_str!("../../scenarios/takeover-by-leader.toml")),
    ("reservoir", include_str!("../../scenarios/reservoir.toml")),
    ("recycled-fees", include_str!("../../scenarios/recycled-fees.toml")),
];

/// The file of a bundled scenario.
pub fn bundled(name: &str) -> Option<&'static str> {
    library().find(|(known, _)| *known == name).map(|(_, text)| *text)
}

#[cfg(test)]
mod tests;
