//! The note that accompanies results in TAO when a single subnet receives all newly emitted TAO.
//!
//! In JSON it is the field `note`, or null. Among the queries, only `taonet explain stake` prints it as text.

use taonet_api::{ApiError, Client, proto};
use taonet_explain::worth::{TAKES_ALL, unrivalled};

/// The netuid of the subnet that receives all new TAO, if there is one.
#[derive(Clone, Copy)]
pub(crate) struct MarketNote(Option<u32>);

impl MarketNote {
    pub(crate) fn of(subnets: &[proto::Subnet]) -> MarketNote {
        let tao = |new: &proto::Emission| new.tao_in.saturating_add(new.bought) as f64;
        let taker =
            unrivalled(subnets.iter().map(|subnet| (subnet, subnet.last_block.as_ref().map_or(0.0, tao))));

        // A subnet without neurons is a placeholder for the rest of the market, so it needs no note.
        MarketNote(taker.filter(|subnet| subnet.neurons > 0).map(|subnet| subnet.netuid))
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
