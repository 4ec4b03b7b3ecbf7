//! The paths that the first release had, so that programs which use them still compile. Nothing here is new.

pub mod task {
    pub use crate::neurons::task::{Miner, Score, Task, Validator, Verdict};

    pub type Malformed = crate::Error;

    /// `Malformed` was a tuple struct, so its name also builds one.
    #[allow(non_snake_case)]
    pub fn Malformed(expected: &'static str) -> Malformed {
        crate::Error::expected(expected)
    }
}

pub mod tour {
    pub use crate::neurons::tour::{self as methods, self as points, *};
}

pub mod roles {
    pub use crate::{
        Error::{self as PolicyError, self as Refusal},
        neurons::{
            Caller as Asker, MAX_REQUESTS_PER_BLOCK as ASKS_PER_BLOCK, WeightSource as Report,
            policy::MethodChange as Phase, validator::PublishedWeights as Row, *,
        },
    };

    pub mod policy {
        pub use super::{Hotkey, Phase, PolicyError, Report};
        pub use crate::neurons::policy::*;
    }
}

pub(crate) mod emission {
    pub mod accrual {
        pub use crate::emission::{Accrual, accrue};
    }
    pub mod flow {
        pub use crate::emission::{FLOW_SMOOTHING, FlowAverages, FlowRule, flow_shares};
    }
    pub mod parents {
        pub use crate::emission::dividends::{SharedDividend as FamilyPayout, *};
    }
    pub mod shares {
        pub use crate::emission::{Candidate, ShareRule, emissions, price_shares, root_sells, shares};
    }
    pub mod terms {
        pub use crate::emission::{InjectionRule, Terms, TermsInput, terms};
    }
}

pub(crate) mod registration {
    pub use crate::registration::historic::{self as interval, self as seal};

    pub mod burn {
        pub use crate::registration::{BurnRule, decay_factor};
    }
    pub mod dissolution {
        pub use crate::registration::divide_pot;
    }
    pub mod network {
        pub use crate::registration::{
            LOCK_REDUCTION_INTERVAL, LockPrice, MIN_LOCK, median_price, reduction_interval, subnet_to_prune,
        };
    }
    pub mod prune {
        pub use crate::registration::{NeuronSlot as Slot, PruneRule, immortal_uids, neuron_to_prune};
    }
}

pub(crate) mod yuma {
    pub use crate::yuma::{exp as exponential, matrix as numbers, submission as payload};
}

pub(crate) mod schedule {
    pub use crate::yuma::schedule::EpochDecision as Turn;
}
