//! Transactions that claim root dividends, or buy shares of a basket. A basket is the fund that holds the dividends of
//! one root validator's stakers (see `baskets.md`).

use super::arguments::Hotkey;
use crate::cli::chain::commands::{ChainCommand, tx};
use clap::Args;
use taonet_chain::Call;
use taonet_subnets::amount::Tao;

pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx("claim-root|claim-root-with-hotkey", |Claim { netuids, hotkey }, _, names| {
            Ok(match hotkey {
                Some(hotkey) => Call::ClaimRootWithHotkey { hotkey: names.account(&hotkey)? },
                None => Call::ClaimRoot { subnets: netuids.into_iter().collect() },
            })
        })
        .about("Claim root dividends")
        .also("root claim, stake process-claim"),
        tx("stake-into-basket", |Buy { hotkey, amount }, signer, names| {
            Ok(Call::StakeIntoBasket { hotkey: hotkey.or(signer, names)?, amount })
        })
        .about("Buy shares of a root validator's basket")
        .also("root buy-shares"),
    ]
}

#[derive(Args)]
struct Claim {
    /// Subnets to claim from (1 to 5, comma-separated). Required on runtime 425; ignored on runtimes that
    /// claim per validator
    #[arg(long, visible_alias = "netuid", short = 'u', value_delimiter = ',')]
    netuids: Vec<u16>,
    /// Claim only from the basket of this hotkey
    #[arg(long, short = 'H', alias = "hotkey-ss58", value_name = "ACCOUNT", conflicts_with = "netuids")]
    hotkey: Option<String>,
}

#[derive(Args)]
struct Buy {
    #[command(flatten)]
    hotkey: Hotkey,
    /// The amount, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
}
