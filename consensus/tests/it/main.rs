//! The tests of this crate that need a whole network. They are compiled into one binary.

mod authorities;
mod backups;
mod collusion;
mod faults;
mod network;
mod oracle;
mod overload;
mod rejoin;
mod reverts;
mod sparse;

/// The in-memory network of `taonet-simulator`. As a dependency it would be unoptimized, which makes these tests a
/// third slower, and they could not reach its private parts.
#[path = "../../../testnet/simulator/src/sim/mod.rs"]
pub mod sim;

/// Authorities of equal power on a fast network, under the newest revision.
fn calm(authorities: u16) -> sim::Options {
    let options = sim::Options::calm(authorities);
    sim::Options { genesis: options.genesis.with_newest_revision(), ..options }
}
