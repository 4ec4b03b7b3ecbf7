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
