//! The paths that the first release had, so that programs which use them still compile. Nothing here is new.

pub use crate::{
    Acceptance as Verdict, DoubleSignGuard as Guard,
    Error::{self as CannotMine, self as DecodeError, self as OpenError, self as Rejection},
    Misbehavior as Offence, ProposedBlock as Proposed, SnapshotManifest as Offer, WalEntry as Record,
};

pub mod guard {
    pub use super::Guard;
}
