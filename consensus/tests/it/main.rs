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

/// The in-memory network; the crate `taonet-simulator` compiles the same files.
#[path = "../../../testnet/simulator/src/sim/mod.rs"]
pub mod sim;

/// Authorities of equal power on a fast network, under the newest revision.
fn calm(authorities: u16) -> sim::Options {
    let options = sim::Options::calm(authorities);
    sim::Options { genesis: options.genesis.with_newest_revision(), ..options }
}
