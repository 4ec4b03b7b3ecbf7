//! Which runtimes have a call, an event, an error, a storage item or a method.
//!
//! The tables of what clients see hold the rows of all runtimes. A row that only some have begins with `#[Since(608)]`
//! or `#[Before(608)]`. What a released runtime has never changes, because clients keep its metadata, and because the
//! nodes of that release must be able to decode its blocks.

use crate::error::CallError;

/// The runtimes that have something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Availability {
    /// All.
    Always,
    /// The runtime with this number, and the later ones.
    Since(u16),
    /// Those before the runtime with this number.
    Before(u16),
}

impl Availability {
    /// Whether the runtime with this number is among them.
    pub const fn includes(self, runtime: u16) -> bool {
        match self {
            Availability::Always => true,
            Availability::Since(first) => first <= runtime,
            Availability::Before(end) => runtime < end,
        }
    }
}

/// The [`Availability`] of a table's row, from the parts of its mark, if it has one.
#[macro_export]
macro_rules! availability {
    () => {
        $crate::params::availability::Availability::Always
    };
    ($bound:ident $runtime:literal) => {
        $crate::params::availability::Availability::$bound($runtime)
    };
}

impl CallError {
    /// The runtimes that can return this error. Those that came with runtime 608 are numbered from 1,200.
    pub const fn availability(self) -> Availability {
        if self.number() < 1_200 { Availability::Always } else { Availability::Since(608) }
    }
}
