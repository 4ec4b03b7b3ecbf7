//! `taonet explain price` and `taonet explain stakers`.

use super::Node;
use crate::cli::{
    chain::{market_note::MarketNote, screens},
    output::CliError,
};
use clap::Args;
use taonet_explain::{self as explain, drift::drift, epoch::pay, price::Order, screen, stakers::stakers};
use taonet_subnets::amount::Tao;

/// The numbers of blocks over which a change of price can be explained. The first one for which the node still has the
/// state is used.
const SPANS: [u64; 5] = [100, 50, 20, 5, 1];

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("order"))]
pub(super) struct TradeOptions {
    /// The subnet [default: the forked subnet, or the first one]
    #[arg(long, short = 'u')]
    netuid: Option<u16>,
    /// Explain a purchase of alpha with this amount of TAO
    #[arg(long, value_name = "TAO", group = "order")]
    buy: Option<Tao>,
    /// Explain a sale of this amount of alpha
    #[arg(long, value_name = "ALPHA", group = "order")]
    sell: Option<Tao>,
    /// The price limit for the trade, in TAO per alpha
    #[arg(long, value_name = "PRICE", requires = "order")]
    limit: Option<Tao>,
}

fn no_subnet(netuid: u16) -> CliError {
    CliError::new(format!("there is no subnet {netuid}"), "`taonet subnets list` shows all subnets.")
}

impl Node {
    /// Explains what a trade would do to the price. Without a trade, explains the recent change of the price.
    pub(super) fn price(&self, trade: &TradeOptions) -> Result<(), CliError> {
        let netuid = self.names.netuid(trade.netuid);
        let limit = trade.limit.map(Tao::units);
        let order = match (trade.buy, trade.sell) {
            (Some(tao), _) => Order::Buy(tao.units()),
            (None, Some(alpha)) => Order::Sell(alpha.units()),
            (None, None) => return self.drift(netuid),
        };

        let explained = self.read(|state| explain::price::price(state, self.height, netuid, order, limit))?;
        let explained = explained.ok_or_else(|| no_subnet(netuid))?;
        self.output.result(&explained, || screen::price(&explained));
        Ok(())
    }

    /// Explains why the price has moved over the last blocks.
    fn drift(&self, netuid: u16) -> Result<(), CliError> {
        let created =
            self.client.ask(async |client| client.at(self.height).subnet(netuid).await)?.registered_at;
        let starts = SPANS.map(|span| self.height.saturating_sub(span).max(created));

        // Try ever shorter spans, until the node has the state at the start of one.
        let explained = self.read(|after| {
            for from in starts.into_iter().chain([self.height]) {
                let before = self.client.state_after(from);
                if let Some(explained) = drift([&before, after], (from, self.height), netuid)
                    && before.finish().is_ok()
                {
                    return Some(explained);
                }
            }
            None
        })?;
        let explained = explained.ok_or_else(|| no_subnet(netuid))?;

        let note = self.client.ask(async |client| MarketNote::read(&client.at(self.height)).await)?;
        let note = note.about(netuid.into());
        let mut json = serde_json::json!(explained);
        json["note"] = note.into();

        self.output.result(&json, || screen::drift(&explained));
        Ok(())
    }

    /// Lists the coldkeys that stake with a hotkey, and any rewards that they are missing.
    pub(super) fn stakers(&self, hotkey: &str) -> Result<(), CliError> {
        let hotkey = self.names.account(hotkey)?;
        let names = self.names.all();
        let all = self.read(|state| stakers(state, &hotkey, &names))?;
        let missing = self.shortfalls(&self.read(|state| pay::of_stakers(state, hotkey))?);

        self.output.result(&all, || {
            if all.is_empty() {
                format!("nobody has staked with {}", names.of(&hotkey))
            } else {
                screens::stakers(&all, &self.names) + &screen::with_causes("", &missing.sentences)
            }
        });
        Ok(())
    }
}
