//! The tests of this crate that need a whole network. They are compiled into one binary.

mod authorities;
mod backups;
mod collusion;
mod faults;
mod modes;
mod network;
mod oracle;
mod overload;
mod rejoin;
mod reverts;
mod sparse;

use taonet_netsim::Options;

/// Authorities of equal power on a fast network, under the newest revision.
fn calm(authorities: u16) -> Options {
    let options = Options::calm(authorities);
    Options { genesis: options.genesis, ..options }
}
