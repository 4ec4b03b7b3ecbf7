//! `taonet up --preset`, and the options that each preset allows.

use super::Up;
use crate::{
    cli::output::CliError,
    network::plan::{self, Variant},
};
use taonet_chain::params::runtimes::Runtime;

/// The demo keeps this runtime when a newer one is added, because the lessons print its numbers.
const DEMO_RUNTIME: u16 = 495;

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Preset {
    /// For learning: like dev, with runtime 495, and prices that steer emissions within seconds. With --setup, the
    /// file's network under that runtime
    Demo,
    /// A block every 250 ms and active subnets; weights and parameters can be set at any time
    Dev,
    /// Like the image subtensor-localnet: its ports, accounts, chain id and parameters; two nodes, no neurons
    Localnet,
    /// Blocks every 12 s and mainnet's defaults; no subnet yet
    Mainnet,
}

impl Preset {
    /// The preset that the genesis starts from.
    pub(super) fn base(self) -> plan::Preset {
        match self {
            Preset::Demo | Preset::Dev => plan::Preset::Dev,
            Preset::Localnet => plan::Preset::Localnet,
            Preset::Mainnet => plan::Preset::Mainnet,
        }
    }

    pub(super) fn name(self) -> &'static str {
        if self == Preset::Demo { plan::DEMO } else { self.base().name() }
    }

    /// The runtime that the preset selects, unless `--runtime` names another.
    pub(super) fn runtime(self) -> Option<&'static Runtime> {
        Runtime::ALL.iter().find(|runtime| self == Preset::Demo && runtime.number == DEMO_RUNTIME)
    }
}

impl Up {
    pub(super) fn variant(&self) -> Variant {
        match self.preset {
            Preset::Demo if self.setup.is_none() => Variant::Demo,
            _ if self.dtao => Variant::Dtao,
            _ => Variant::Plain,
        }
    }

    /// Refuses options that the preset would ignore.
    pub(super) fn check_preset(&self) -> Result<(), CliError> {
        if self.preset == Preset::Mainnet && self.blocks.is_some() {
            let message = "the mainnet preset always makes a block every 12 s";
            return Err(CliError::usage(message, "Leave out --blocks or --preset."));
        }

        let conflicts: &[&str] = match self.preset {
            Preset::Demo => &[],
            Preset::Dev => &["setup"],
            Preset::Localnet | Preset::Mainnet => &["setup", "subnets", "bare", "until_epoch"],
        };
        let Some(option) = conflicts.iter().find(|option| self.has("preset") && self.has(option)) else {
            return Ok(());
        };

        let message =
            format!("--preset {} cannot be used with --{}", self.preset.name(), option.replace('_', "-"));
        Err(CliError::usage(message, "Leave out one of them."))
    }
}
