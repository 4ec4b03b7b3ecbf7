//! The two readings of a description. `up` and `start` recognize an existing chain by the hash of its genesis, so they
//! also try the defaults with which 0.10.0 and earlier would have created it.

use super::NetworkSpec;
use taonet_chain::{
    genesis::{ParamText, extras::REVISION},
    params::{revisions::Revision, runtimes::Runtime},
};

/// What the keys mean that a description omits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Defaults {
    /// The defaults of a new network.
    #[default]
    Current,
    /// All defaults of 0.10.0: the first runtime, committed weights that count an epoch before the SDK's, and a preset
    /// `mainnet` that adds nothing to a subnet.
    Old,
}

impl Defaults {
    /// The runtime of a description that names none.
    pub(crate) fn runtime(self) -> &'static Runtime {
        match self {
            Defaults::Current => Runtime::LATEST,
            Defaults::Old => Runtime::FIRST,
        }
    }
}

impl NetworkSpec {
    /// Each reading of this description under which a chain of it can exist, newest first.
    pub fn readings(&self) -> Vec<NetworkSpec> {
        // A chain that was started under `latest` keeps the revision of that time.
        let is_number = |text: &ParamText| text.0.parse::<u16>().is_ok();
        let names_revision = self.network.params.get(REVISION.key).is_some_and(is_number);

        let mut readings = Vec::new();
        for defaults in [Defaults::Current, Defaults::Old] {
            let mut reading = self.clone();
            reading.network.defaults = defaults;
            if names_revision {
                readings.push(reading);
                continue;
            }

            for revision in Revision::all() {
                reading.network.params.insert(REVISION.key.to_owned(), revision.into());
                readings.push(reading.clone());
            }
        }
        readings
    }
}
