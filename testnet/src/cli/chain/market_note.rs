//! The note beside results in TAO, if one subnet takes all new TAO.
//!
//! It goes to stderr, so that tables and CSV keep their form. JSON has it as `note`, which is otherwise null.

use crate::cli::output::{Output, wrap};
use taonet_node::{ApiError, Client, proto};
use taonet_simulator::explain::worth::{TAKES_ALL, unrivalled};

/// The subnet that takes all new TAO, if there is one.
#[derive(Clone, Copy)]
pub(crate) struct MarketNote(Option<u32>);

impl MarketNote {
    pub(crate) fn of(subnets: &[proto::Subnet]) -> MarketNote {
        let tao = |new: &proto::Emission| new.tao_in.saturating_add(new.bought) as f64;
        let taker = unrivalled(subnets.iter().map(|one| (one, one.last_block.as_ref().map_or(0.0, tao))));
        // In a market, a subnet without neurons stands for all others.
        MarketNote(taker.filter(|one| one.neurons > 0).map(|one| one.netuid))
    }

    pub(crate) async fn read(client: &Client) -> Result<MarketNote, ApiError> {
        Ok(MarketNote::of(&client.subnets().await?.subnets))
    }

    /// The note for the results of one subnet.
    pub(crate) fn about(self, netuid: u32) -> Option<&'static str> {
        (self.0 == Some(netuid)).then_some(TAKES_ALL)
    }

    /// The note for results that come from all subnets.
    pub(crate) fn about_all(self) -> Option<&'static str> {
        self.0.map(|_| TAKES_ALL)
    }
}

/// Prints a note, if there is one.
pub(crate) fn print(note: Option<&str>, output: Output) {
    if let Some(note) = note {
        output.note(wrap("", 0, note).trim_end());
    }
}
