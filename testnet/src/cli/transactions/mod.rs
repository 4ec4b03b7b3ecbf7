//! The transactions: which arguments they take, and the calls that they become.
//!
//! Every call of the chain has a command with its public name (`tx add-stake`). Calls that differ only by an option,
//! such as a price limit, share one.

mod accounts;
mod arguments;
mod governance;
mod stake;
mod subnets;
mod weights;

use super::{
    commands::{ChainCommand, tx},
    names,
};
use clap::Args;
use taonet_chain::Call;
use taonet_subnets::amount::Tao;

/// The commands of all transactions.
pub(super) fn commands() -> Vec<ChainCommand> {
    let topics = [
        transfers(),
        stake::commands(),
        stake::moves(),
        stake::locks(),
        stake::delegation(),
        accounts::commands(),
        accounts::swaps(),
        accounts::channels(),
        subnets::commands(),
        subnets::administration(),
        weights::commands(),
        governance::commands(),
        governance::proposal_commands(),
        governance::protection(),
    ];
    topics.into_iter().flatten().collect()
}

fn transfers() -> Vec<ChainCommand> {
    vec![
        tx("transfer|transfer-keep-alive", |to: Transfer, _| {
            let (amount, receiver) = (to.amount, names::account(&to.to)?);
            Ok(match to.keep_alive {
                true => Call::TransferKeepAlive { to: receiver, amount },
                false => Call::Transfer { to: receiver, amount },
            })
        })
        .about("Transfer TAO to another account")
        .also("wallet transfer"),
        tx("transfer-all", |TransferAll { to, keep_alive }, _| {
            Ok(Call::TransferAll { to: names::account(&to)?, keep_alive })
        })
        .about("Transfer all TAO to another account")
        .also("wallet transfer-all"),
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
    /// Fail if too little would be left for the signer's account to exist
    #[arg(long)]
    keep_alive: bool,
}

#[derive(Args)]
struct TransferAll {
    /// The receiver
    #[arg(long, alias = "dest", value_name = "ACCOUNT")]
    to: String,
    /// Leave what the signer's account needs to exist
    #[arg(long)]
    keep_alive: bool,
}

#[cfg(test)]
mod tests;
