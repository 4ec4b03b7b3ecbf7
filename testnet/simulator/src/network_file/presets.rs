//! The presets that a network file and `taonet up --preset` can name.

use serde::{Deserialize, Serialize};

/// The block time of [`Preset::Sdk`], in milliseconds. Programs that use the official Bittensor SDK poll for a new
/// block only every few seconds.
pub const SDK_SLOT_MS: u64 = 1_000;

/// The tempo of [`Preset::Sdk`]. Programs that use the official SDK set weights every hundred blocks.
pub const SDK_TEMPO: u16 = 100;

/// The parameters and the timing that a network starts from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Preset {
    /// The development network of the lessons.
    Demo,
    /// A development network: four blocks a second, short tempos, and weights without commit-reveal or rate limits.
    #[default]
    Dev,
    /// The accounts and parameters of [`taonet_chain::Genesis::localnet`]. Its subnet 1 stays unless the description
    /// has subnets.
    Localnet,
    /// Mainnet's settings: twelve seconds a block, rate limits, commit-reveal weights, tempo 360. A description also
    /// gets a market, and the owner at UID 0. Its genesis still has the `dev` flag, so that miners may publish loopback
    /// addresses.
    #[serde(alias = "realistic")]
    Mainnet,
    /// A development network that is slow enough for programs that use the official SDK ([`SDK_SLOT_MS`],
    /// [`SDK_TEMPO`]).
    Sdk,
}

impl Preset {
    /// All presets, in the order of their names.
    pub const ALL: [Preset; 5] = [Preset::Demo, Preset::Dev, Preset::Localnet, Preset::Mainnet, Preset::Sdk];

    /// The name in a file and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Preset::Demo => "demo",
            Preset::Dev => "dev",
            Preset::Localnet => "localnet",
            Preset::Mainnet => "mainnet",
            Preset::Sdk => "sdk",
        }
    }

    /// Whether this is `dev`, or a preset that is derived from it.
    pub fn is_development(self) -> bool {
        matches!(self, Preset::Demo | Preset::Dev | Preset::Sdk)
    }
}
