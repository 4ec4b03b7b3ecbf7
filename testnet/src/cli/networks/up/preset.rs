//! `taonet up --preset`, and the options that each preset allows.

use super::{Pace, Up};
use crate::cli::output::CliError;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use taonet_orchestrator::launch::plan::Variant;
use taonet_simulator::network_file::{NetworkSpec, Preset};

pub(super) fn parser() -> impl TypedValueParser<Value = Preset> {
    let values = Preset::ALL.map(|preset| PossibleValue::new(preset.name()).help(help(preset)));

    PossibleValuesParser::new(values).try_map(|text| {
        let named = Preset::ALL.into_iter().find(|preset| preset.name().eq_ignore_ascii_case(&text));
        named.ok_or("there is no such preset")
    })
}

fn help(preset: Preset) -> &'static str {
    match preset {
        Preset::Demo => "For learning: like dev, but prices affect emissions within seconds",
        Preset::Dev => {
            "A block every 250 ms and active subnets; weights and parameters can be set at any time"
        }
        Preset::Localnet => {
            "Like the subtensor-localnet image: same ports, accounts, chain id and parameters; two nodes, no neurons"
        }
        Preset::Mainnet => {
            "Blocks every 12 s and mainnet's parameters; no subnet yet. With --setup, the same as \
             the file's preset = \"mainnet\""
        }
        Preset::Sdk => "Like dev with --blocks sdk, for programs that use the official SDK",
    }
}

impl Up {
    /// Sets the options that the preset stands for.
    pub(super) fn apply_preset(&mut self) {
        if self.preset == Preset::Sdk {
            self.blocks = Some(Pace::Sdk);
        }
    }

    /// Applies `--preset mainnet` to the network of `--setup`.
    pub(super) fn with_preset(&self, mut setup: NetworkSpec) -> NetworkSpec {
        if self.preset == Preset::Mainnet {
            setup.network.preset = Preset::Mainnet;
        }
        setup
    }

    pub(super) fn variant(&self) -> Variant {
        match self.preset {
            Preset::Demo if self.setup.is_none() => Variant::Demo,
            Preset::Sdk => Variant::Sdk,
            _ if self.dtao => Variant::Dtao,
            _ => Variant::Plain,
        }
    }

    /// Refuses options that the preset would ignore.
    pub(super) fn check_preset(&self) -> Result<(), CliError> {
        if self.preset == Preset::Mainnet && self.setup.is_none() && self.blocks.is_some() {
            let message = "the mainnet preset always produces a block every 12 s";
            return Err(CliError::usage(message, "Omit --blocks or --preset."));
        }

        let conflicts: &[&str] = match self.preset {
            Preset::Demo => &[],
            Preset::Mainnet if self.setup.is_some() => &[],
            Preset::Dev => &["setup"],
            Preset::Sdk => &["setup", "blocks"],
            Preset::Localnet | Preset::Mainnet => &["setup", "subnets", "bare", "until_epoch"],
        };
        let Some(option) = conflicts.iter().find(|option| self.has("preset") && self.has(option)) else {
            return Ok(());
        };

        let message =
            format!("--preset {} cannot be used with --{}", self.preset.name(), option.replace('_', "-"));
        Err(CliError::usage(message, "Pass only one of them."))
    }
}
