//! The settings that all processes of one network share: its ports, its folder and its speed.

use std::{path::PathBuf, time::Duration};
use taonet_mini_ledger::{Account, genesis};

// A call's field must not have the name of one of these, or clap would take it for the option.
/// The options of every command.
#[derive(Clone, clap::Args)]
pub struct Settings {
    /// Make a block every half second, instead of every 12 seconds.
    #[arg(long, global = true)]
    pub fast: bool,
    /// The folder in which the nodes keep the chain.
    #[arg(long = "data", global = true, value_name = "FOLDER", default_value = "target/mini")]
    pub data_folder: PathBuf,
    /// The first of the network's 30 ports.
    #[arg(long, global = true, value_name = "PORT", default_value_t = 31_000)]
    #[arg(value_parser = clap::value_parser!(u16).range(1024..65_000))]
    pub first_port: u16,
}

impl Settings {
    /// The time from one block to the next.
    pub fn block_time(&self) -> Duration {
        if self.fast { Duration::from_millis(500) } else { Duration::from_secs(12) }
    }

    /// Where the node of `account` listens for clients. Each name of the genesis has three ports, in their order.
    pub fn api_port(&self, account: Account) -> u16 {
        let before = genesis::names().into_iter().take_while(|name| Account::named(name) != account);
        self.first_port + 3 * before.count() as u16
    }

    /// Where it listens for other nodes.
    pub fn gossip_port(&self, account: Account) -> u16 {
        self.api_port(account) + 1
    }

    /// Where the miner of `account` listens for validators.
    pub fn miner_port(&self, account: Account) -> u16 {
        self.api_port(account) + 2
    }
}
