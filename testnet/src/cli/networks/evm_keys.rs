//! What Ethereum tools need to use a network, for `taonet up --json` and `taonet accounts`.

use serde_json::{Value, json};
use taonet_chain::{
    ethereum::{DEV_CHAIN_ID, DEV_KEYS},
    genesis::{LOCALNET_CHAIN_ID, LOCALNET_KEYS},
};
use taonet_orchestrator::{disk::NetworkRecord, launch::plan};

/// The endpoint, chain id and funded keys for Ethereum tools. `None` if the genesis does not fund these keys.
pub(super) fn access(record: &NetworkRecord) -> Option<Value> {
    let first = record.nodes.first()?;
    let (url, chain_id, keys) = match record.preset.as_str() {
        "dev" | plan::DEMO | plan::SDK => (first.rpc.clone(), DEV_CHAIN_ID, DEV_KEYS),
        "localnet" => (first.substrate.as_ref()?.replacen("ws", "http", 1), LOCALNET_CHAIN_ID, LOCALNET_KEYS),
        _ => return None,
    };

    let accounts = keys.map(|(address, key)| json!({ "address": address, "key": key }));
    Some(json!({ "url": url, "chain_id": chain_id, "accounts": accounts }))
}

/// The result of [`access`] as text, for the last lines of `taonet accounts`.
pub(super) fn lines(record: &NetworkRecord) -> String {
    let Some(evm) = access(record) else { return String::new() };

    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let [first, second] = [0, 1].map(|index| text(&evm["accounts"][index]["key"]));
    let url = text(&evm["url"]);
    let id = &evm["chain_id"];
    format!("\n\nEVM {url}   chain id {id}   two funded keys:\n  {first}\n  {second}")
}
