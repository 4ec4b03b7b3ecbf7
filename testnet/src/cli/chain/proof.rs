//! `taonet query proof` verifies a value of the state against the signatures of the authorities.

use super::session::Session;
use crate::cli::output::exact;
use clap::Args;
use serde::Serialize;
use std::path::PathBuf;
use taonet_api::{ApiError, client::LightClient, trusted_block::TrustedBlock};
use taonet_chain::{Genesis, ledger::accounts};
use taonet_node::config::load_genesis;

/// The keyword in `query proof balance ACCOUNT`. It takes the place of a raw state key.
const BALANCE: &str = "balance";

#[derive(Args)]
pub(super) struct Proof {
    /// A raw state key in hexadecimal, or the word `balance`
    #[arg(value_name = "KEY|balance")]
    what: String,
    /// The account whose balance to verify: an address, or a key's name, URI or file
    #[arg(value_name = "ACCOUNT", required_if_eq("what", BALANCE))]
    account: Option<String>,
    /// Prove the value as of this block, which must be among the last 1,000 [default: the last block]
    #[arg(long = "block")]
    height: Option<u64>,
    /// The trusted genesis file [default: fetch the genesis from the node, and print its hash]
    #[arg(long, value_name = "FILE")]
    genesis: Option<PathBuf>,
    /// Trust this block, instead of verifying every change of authorities since the genesis
    #[arg(long, value_name = "HEIGHT:HASH")]
    trust: Option<TrustedBlock>,
}

#[derive(Serialize)]
struct Report {
    key: String,
    /// The value in hexadecimal, or `None` if the key has no value.
    value: Option<String>,
    /// The balance in RAO, if the user asked for a balance.
    #[serde(skip_serializing_if = "Option::is_none")]
    balance: Option<u64>,
    height: u64,
    hash: String,
    timestamp_ms: u64,
    state_root: String,
    genesis: String,
    /// The genesis or the block from which the verification started.
    trusted: String,
}

/// Fetches the value, verifies its proof and prints it.
pub(super) async fn prove(session: &Session, wanted: Proof) -> Result<(), ApiError> {
    let key = match (wanted.what.as_str(), &wanted.account) {
        (BALANCE, Some(account)) => accounts::balance_key(&session.names.coldkey(account)?),
        (text, _) => hex::decode(text.trim_start_matches("0x")).map_err(|error| {
            let hint = "Pass the key in hexadecimal, or use `balance ACCOUNT`.";
            ApiError::invalid(format!("invalid key `{text}`: {error}"), hint)
        })?,
    };

    // A genesis from the node is only as trustworthy as that node, so the report names the source and the hash.
    let client = session.client.clone();
    let (genesis, source) = match &wanted.genesis {
        Some(file) => (load_genesis(file)?, "file"),
        None => {
            let genesis = Genesis::from_toml(&client.genesis().await?.toml);
            (genesis.map_err(ApiError::invalid_genesis)?, "node")
        }
    };

    // The light client verifies every change of authorities, starting from the trusted block or from the genesis.
    let (mut light, trusted) = match wanted.trust {
        Some(block) => (LightClient::at_block(client, genesis.hash(), block), format!("block {block}")),
        None => {
            let trusted = format!("genesis {} (from the {source})", genesis.hash());
            (LightClient::at_genesis(client, &genesis)?, trusted)
        }
    };

    let proven = light.value(&key, wanted.height).await?;
    let value = proven.value.as_deref();
    let balance = if wanted.what == BALANCE { accounts::balance_of_value(value) } else { None };

    let report = Report {
        key: hex::encode(&key),
        value: value.map(hex::encode),
        balance: balance.map(taonet_subnets::amount::Tao::units),
        height: proven.header.height,
        hash: proven.header.id().to_string(),
        timestamp_ms: proven.header.timestamp_ms,
        state_root: proven.header.state_root.to_string(),
        genesis: genesis.hash().to_string(),
        trusted,
    };

    session.output.result(&report, || text(&report));
    Ok(())
}

fn text(report: &Report) -> String {
    let value = match (&report.balance, &report.value) {
        (Some(balance), _) => format!("balance     {} τ", exact(*balance)),
        (None, Some(value)) => format!("value       {value}"),
        (None, None) => "value       none: the proof shows that the key has no value".into(),
    };

    format!(
        "{value}\nkey         {}\nafter       block {} ({})\nstate root  {}\nproven from {}\n",
        report.key, report.height, report.hash, report.state_root, report.trusted
    )
}
