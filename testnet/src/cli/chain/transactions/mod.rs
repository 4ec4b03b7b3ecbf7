//! Declares the transaction commands: their arguments, and the chain calls that they build.
//!
//! Every call of the chain has a command that is named after the call, such as `tx add-stake`. Calls that differ only
//! by an option, such as a price limit, share one command.

mod accounts;
mod arguments;
mod baskets;
mod contract_data;
mod governance;
mod miners;
mod proof_of_work;
mod proxies;
mod split;
mod stake;
mod subnets;
mod weights;

use super::commands::{ChainCommand, tx};
use clap::Args;
use taonet_chain::Call;
use taonet_subnets::amount::Tao;

/// Returns all transaction commands.
pub(crate) fn commands() -> Vec<ChainCommand> {
    let topics = [
        transfers(),
        stake::commands(),
        stake::moves(),
        stake::locks(),
        stake::delegation(),
        baskets::commands(),
        accounts::commands(),
        accounts::swaps(),
        accounts::channels(),
        subnets::commands(),
        subnets::administration(),
        miners::commands(),
        split::commands(),
        weights::commands(),
        contract_data::commands(),
        proxies::commands(),
        governance::commands(),
        governance::proposal_commands(),
        governance::protection(),
    ];
    topics.into_iter().flatten().collect()
}

fn transfers() -> Vec<ChainCommand> {
    vec![
        tx("transfer|transfer-keep-alive", |Transfer { to, amount, keep_alive }, signer, names| {
            let to = names.receiver(&to, signer)?;
            Ok(if keep_alive {
                Call::TransferKeepAlive { to, amount }
            } else {
                Call::Transfer { to, amount }
            })
        })
        .about("Transfer TAO to another account")
        .also("wallet transfer"),
        tx("transfer-all", |TransferAll { to, keep_alive }, signer, names| {
            Ok(Call::TransferAll { to: names.receiver(&to, signer)?, keep_alive })
        })
        .about("Transfer all TAO to another account")
        .also("wallet transfer-all"),
        tx("force-set-balance", |SetBalance { account, amount }, _, names| {
            Ok(Call::ForceSetBalance { who: names.coldkey(&account)?, amount })
        })
        .about("Set the free balance of an account, which mints or destroys TAO (signed by sudo)"),
    ]
}

#[derive(Args)]
struct Transfer {
    /// The receiver
    #[arg(long, alias = "dest", value_name = "ACCOUNT")]
    to: String,
    /// The amount, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
    /// Fail if the remaining balance would be too low to keep the signer's account alive
    #[arg(long)]
    keep_alive: bool,
}

#[derive(Args)]
struct TransferAll {
    /// The receiver
    #[arg(long, alias = "dest", value_name = "ACCOUNT")]
    to: String,
    /// Leave the minimum balance that keeps the signer's account alive
    #[arg(long)]
    keep_alive: bool,
}

#[derive(Args)]
struct SetBalance {
    /// The account
    account: String,
    /// The account's new free balance, in TAO
    #[arg(long, value_name = "TAO")]
    amount: Tao,
}

#[cfg(test)]
mod tests;
