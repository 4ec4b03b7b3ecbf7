//! The two readings of a description. `up` and `start` recognize an existing chain by the hash of its genesis, so they
//! also try the defaults with which 0.10.0 and earlier would have created it.

use super::{HarnessError, NetworkSpec, Preset, keys::check_unambiguous};
use taonet_chain::{
    genesis::{ParamText, ParamTexts, REVISION, dumps},
    params::{
        Param, names,
        revisions::{Revision, RuntimeName},
        runtimes::Runtime,
    },
};

/// What the keys mean that a description omits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Defaults {
    /// The defaults of a new network.
    #[default]
    Current,
    /// All defaults of 0.10.0: the first runtime except for the demo, committed weights that count an epoch before the
    /// SDK's, a preset `mainnet` that adds nothing to a subnet, an ambiguous integer as a parameter's raw value, and an
    /// address as a name.
    Old,
}

impl Defaults {
    /// The runtime of a description that names none.
    pub(crate) fn runtime(self, preset: Preset, revision: Revision) -> &'static Runtime {
        match (self, preset) {
            (Defaults::Current, _) => RuntimeName::Latest.under(revision),
            (Defaults::Old, Preset::Demo) => Runtime::up_to(495),
            (Defaults::Old, _) => Runtime::FIRST,
        }
    }

    /// Whether an ambiguous integer in this table of parameters is the raw value.
    pub(crate) fn takes_raw(self, params: &ParamTexts) -> bool {
        self == Defaults::Old || dumps::is_dump(params)
    }
}

impl NetworkSpec {
    /// Each reading of this description under which a chain of it can exist, newest first.
    pub fn readings(&self) -> Vec<NetworkSpec> {
        // A chain that was started under `latest` keeps the revision of that time, and so its runtime.
        let is_number = |text: &ParamText| text.0.parse::<u16>().is_ok();
        let names_revision = self.network.params.get(REVISION).is_some_and(is_number);

        let with = |defaults| {
            let mut reading = self.clone();
            reading.network.defaults = defaults;
            reading
        };

        // The hash covers the spelling, and ` raw` may have been added to the file since its chain was created.
        let mut all = vec![with(Defaults::Current), with(Defaults::Old), with(Defaults::Old).without_raw()];
        all.dedup();

        let mut readings = Vec::new();
        for mut reading in all {
            if names_revision {
                readings.push(reading);
                continue;
            }

            for revision in Revision::all() {
                reading.network.params.insert(REVISION.to_owned(), revision.into());
                readings.push(reading.clone());
            }
        }
        readings
    }

    /// This description without the word `raw` after the integers that need it today.
    fn without_raw(mut self) -> NetworkSpec {
        let of_subnets = self.subnets.iter_mut().map(|subnet| &mut subnet.params);
        let tables = of_subnets.chain([&mut self.network.params, &mut self.network.new_subnet]);

        for (name, ParamText(text)) in tables.flatten() {
            if let Some(integer) = text.strip_suffix("raw").map(str::trim_end)
                && Param::by_name(names::own(name)).is_some_and(|param| param.is_ambiguous(integer))
            {
                *text = integer.to_owned();
            }
        }
        self
    }

    /// Refuses the ambiguous integers that only the old defaults and dumps have a meaning for.
    pub(super) fn check_integers(&self) -> Result<(), HarnessError> {
        let of_subnets = self.subnets.iter().map(|subnet| &subnet.params);
        let tables = of_subnets.chain([&self.network.params, &self.network.new_subnet]);

        let mut typed = tables.filter(|params| !self.network.defaults.takes_raw(params)).flatten();
        typed.try_for_each(|(name, text)| check_unambiguous(name, &text.0))
    }
}
