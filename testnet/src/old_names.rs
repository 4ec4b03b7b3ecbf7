//! The paths that earlier releases had, so that programs which use them still compile. Nothing here is new.
//!
//! The crates that the first release's `taonet init` wrote depend on this crate without the feature `processes`.

pub use taonet_conformance as conformance;
#[cfg(feature = "processes")]
pub use taonet_orchestrator::{load, network, screen};

pub mod explain {
    pub use taonet_simulator::explain::{BlockTrace as Witness, trace::trace as witness, *};

    pub mod names {
        pub use taonet_simulator::explain::Names;
    }
    pub mod witness {
        pub use taonet_simulator::explain::trace::{
            BlockTrace as Witness, EpochRun as Ran, Record, trace as witness,
        };
    }
}

pub mod harness {
    pub use setup::{AccountSetup, MinerSetup, Setup, SubnetSetup, TradeSetup, ValidatorSetup};
    pub use taonet_simulator::harness::{
        AnyTask as Tools, HarnessError as SetupError, RemoteChain as Afar, TaskRegistry as Workshop, *,
    };

    pub mod keys {
        pub use taonet_simulator::harness::keys::{KeyName as Which, *};
    }
    pub mod setup {
        pub use taonet_simulator::harness::{
            AccountSpec as AccountSetup, MinerSpec as MinerSetup, NetworkSpec as Setup, Preset,
            SubnetSpec as SubnetSetup, TradeSpec as TradeSetup, ValidatorSpec as ValidatorSetup,
        };
    }
}

pub mod lab {
    pub use taonet_simulator::lab::{self as consensus_map, self as picture, *};
}

pub mod scenario {
    pub use taonet_simulator::{
        HarnessError::{self as Refusal, self as StageError},
        scenario::{
            Backend as Stage, BackendKind as Layer, SimBackend as OnSim,
            backend::ClusterBackend as OnCluster, *,
        },
    };

    pub mod change {
        pub use taonet_simulator::scenario::read::{broken, of_change};
    }
    pub mod library {
        pub use taonet_simulator::scenario::{LIBRARY, bundled};
    }
    pub mod stage {
        pub use super::{Stage, StageError};
    }
    pub mod stages {
        pub use taonet_simulator::scenario::start as on;
    }
}

pub mod sim {
    pub use taonet_simulator::sim::*;

    pub mod disk {
        pub use super::Disk;
    }
    pub mod liars {
        pub use super::byzantine::{Context as Mouth, MessageFilter as Liar, *};
    }
    pub mod link {
        pub use super::Link;
    }
    pub mod options {
        pub use super::Options;
    }
}
