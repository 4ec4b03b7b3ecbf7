//! What a node serves to tools that were not written for taonet: the official SDK and `btcli`, Ethereum's wallets, and
//! browsers. The chain runs without any of it.

pub(crate) mod ethereum;
pub(crate) mod json_rpc;
pub mod page;
pub mod substrate;
