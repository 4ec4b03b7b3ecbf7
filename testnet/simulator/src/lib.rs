//! Networks that are simulated in one process. Subnet authors use this crate to test their subnets.
//!
//! - [`harness`] tests subnet logic: the same network description runs as a single chain, a simulated cluster, or real
//!   nodes.
//! - [`scenario`] runs scenarios from files: a network, events, and expected results.
//! - [`sim`] is a network in memory: many replicas, virtual time, faults from a seed.
//! - [`explain`] explains results of the chain, such as emissions, by running the chain's code again.
//! - [`lab`] runs experiments with Yuma consensus.
//!
//! This crate uses only the crates without I/O (`subnets`, `chain` and `consensus`), so a subnet's tests compile
//! neither RocksDB nor libp2p.

pub mod explain;
pub mod harness;
pub mod lab;
pub mod scenario;
pub mod sim;

/// The chapters of the book whose examples are doc tests of this crate.
#[cfg(doctest)]
mod book {
    #[doc = include_str!("../../../docs/book/agreement.md")]
    struct Agreement;
    #[doc = include_str!("../../../docs/book/tutorial-test-your-subnet.md")]
    struct TestYourSubnet;
}
