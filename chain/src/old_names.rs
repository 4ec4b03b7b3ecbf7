//! The paths that the first release had, so that programs which use them still compile. Nothing here is new.

pub use crate::{
    AuthoritySetChange as Turn,
    Error::{self as BlockError, self as GenesisError, self as LightError, self as Violation},
    Head as Tip, InvalidTransaction as Refusal, next_head as next_tip,
};

pub mod replay {
    pub use crate::conformance::{Write, record_epoch, write};
}

pub mod invariants {
    pub use crate::{Error as Violation, violations};
}

pub mod receipt {
    pub use crate::Receipt;
}

pub mod ss58 {
    pub use crate::{Error as AddressError, crypto::MAX_ADDRESS_CHARS};
}

pub(crate) mod ledger {
    pub use crate::ledger::{identities as commitments, params as settings};
}

pub(crate) mod step {
    pub use crate::step::{StepEvent as Note, StepObserver as Watch, step_observed as step_watched};
}
