//! What `taonet up` tells a newcomer about a network that is up. The accounts and keys are left to `taonet accounts`.

use super::{Start, Up};
use crate::{
    cli::networks::status::substrate,
    network::record::Record,
    screen::{Screen, program},
};
use serde_json::{Value, json};
use taonet_chain::{
    ethereum::{DEV_CHAIN_ID, DEV_KEYS},
    genesis::{LOCALNET_CHAIN_ID, LOCALNET_KEYS},
};
use taonet_node::proto::Production;
use taonet_subnets::neurons::beliefs::subnets::BuiltIn;

impl Up {
    /// Prints the endpoints, some commands to try, and how to stop the network.
    pub(super) fn introduce(&self, record: &Record, start: &Start<'_>, detach: bool, screen: &mut Screen) {
        let Some(first) = record.nodes.first() else { return };
        let program = program();
        if let Some(url) = substrate(record) {
            screen.line(format!(" SDK      {url:<26}for bittensor and btcli"));
        }
        screen.line(format!(" RPC      {:<26}with metrics at /metrics", first.rpc));
        screen.line(match start.production {
            Some(Production::Instant) => " Blocks   with every transaction\n".to_owned(),
            Some(Production::Manual) => format!(" Blocks   manually: {program} dev mine 1\n"),
            _ => format!(" Blocks   every {} ms\n", record.slot_ms),
        });
        let subnet = match record.neurons.is_empty() && self.fork.is_none() {
            true => "subnets list".to_owned(),
            false => format!("subnets show -u {}", start.netuid),
        };
        let seller = start.subnets.iter().find(|name| BuiltIn::named(name).is_some() && !self.bare);
        let commands = [
            Some((subnet, "prices, neurons and their pay")),
            seller.map(|name| (format!("ask {name}"), "buy an answer from the miners")),
            Some(("accounts".to_owned(), "funded accounts, and keys for contracts")),
            Some(("status".to_owned(), "all nodes and neurons")),
        ];
        for (at, (words, effect)) in commands.into_iter().flatten().enumerate() {
            screen.line(format!(" {:<9}{program} {words:<18} {effect}", if at == 0 { "Try" } else { "" }));
        }
        let stop = match (self.name.is_some(), detach) {
            (true, true) => {
                format!("{program} down --keep {}\n          Without --keep, it is removed.", record.id)
            }
            (true, false) => "Ctrl-C, which keeps the network".to_owned(),
            (false, true) => format!("{program} down, which also removes the network"),
            (false, false) => "Ctrl-C, which also removes the network".to_owned(),
        };
        screen.line(format!(" Stop     {stop}\n"));
    }
}

/// The endpoint, chain id and funded keys for Ethereum tools. `None` if the genesis does not fund these keys.
pub(super) fn ethereum(record: &Record) -> Option<Value> {
    let first = record.nodes.first()?;
    let (url, chain_id, keys) = match record.preset.as_str() {
        "dev" => (first.rpc.clone(), DEV_CHAIN_ID, DEV_KEYS),
        "localnet" => (first.substrate.as_ref()?.replacen("ws", "http", 1), LOCALNET_CHAIN_ID, LOCALNET_KEYS),
        _ => return None,
    };
    let accounts = keys.map(|(address, key)| json!({ "address": address, "key": key }));
    Some(json!({ "url": url, "chain_id": chain_id, "accounts": accounts }))
}

/// [`ethereum`] as the last lines of `taonet accounts`.
pub(crate) fn ethereum_lines(record: &Record) -> String {
    let Some(evm) = ethereum(record) else { return String::new() };
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let [first, second] = [0, 1].map(|index| text(&evm["accounts"][index]["key"]));
    let (url, id) = (text(&evm["url"]), &evm["chain_id"]);
    format!("\n\nEVM {url}   chain id {id}, and two funded keys:\n  {first}\n  {second}")
}
