//! Sends questions to miners over HTTP, to all of them at once.
//!
//! In a paid round the validator asks as a customer. If it gets no answer, it asks again as in any other round,
//! because other customers can keep a miner busy.
//!
//! It pays no miner without incentive, which could otherwise live on these payments without answering.

use super::super::{
    chain::{Chain, Neuron},
    customer::Customer,
    now_ns,
    protocol::{FORWARD, Question, Reply, post},
};
use crate::{btauth::Request, roles::name};
use futures::{StreamExt, stream};
use serde_json::json;
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    time::Duration,
};
use taonet_chain::{Keypair, roles::payments::DEFAULT_MAX_PRICE};
use tokio::sync::Semaphore;

/// Questions in progress: one for each neuron of a subnet of the default size.
const MAX_IN_PROGRESS: usize = 256;
/// Questions in progress to one axon. Neurons can publish the address of a competitor, which accepts only 32
/// connections of one validator.
const MAX_PER_AXON: usize = 16;

/// The reply of one miner, or the reason why there is none.
pub(in crate::roles) struct Response {
    pub(super) uid: u16,
    pub(in crate::roles) result: Result<Reply, String>,
}

/// Sends questions, signed with the key of a validator.
#[derive(Clone)]
pub(crate) struct Query {
    pub(super) key: Keypair,
    pub(super) netuid: u16,
    pub(super) timeout: Duration,
    pub(in crate::roles) is_dev: bool,
}

impl Query {
    pub(crate) fn new(key: Keypair, netuid: u16, timeout: Duration) -> Query {
        Query { key, netuid, timeout, is_dev: false }
    }

    /// Sends one question to all miners, and returns one response for each of them, in the same order.
    pub(in crate::roles) async fn send_all<C: Chain>(
        self,
        question: Question,
        miners: Vec<Neuron>,
        customer: Option<Customer<'_, C>>,
    ) -> Vec<Response> {
        let body = json!(question).to_string();
        let axon = |miner: &Neuron| miner.axon.map(|axon| (axon.ip().to_canonical(), axon.port()));
        let permits: BTreeMap<_, _> =
            miners.iter().map(|one| (axon(one), Semaphore::new(MAX_PER_AXON))).collect();
        let ask = async |miner: &Neuron| {
            if !may_connect(miner, self.is_dev) {
                return Err("its address is not public".to_owned());
            }
            let _permit = permits[&axon(miner)].acquire().await;
            if let Some(customer) = &customer
                && miner.incentive > 0
            {
                let purchase = customer.buy_from(miner, &question, DEFAULT_MAX_PRICE).await;
                if let Some(answer) = purchase.answer {
                    return Ok(Reply { method: purchase.method, answer });
                }
                tracing::info!(
                    "cannot buy from {}: {}",
                    name(&miner.hotkey),
                    purchase.error.unwrap_or_default()
                );
            }
            let request = Request { method: "POST", target: FORWARD, body: body.as_bytes() };
            let headers = request.sign(&self.key, Some(miner.hotkey), now_ns());
            Reply::read(&post(miner, headers, &body, self.timeout).await?)
        };
        let respond = async |miner: Neuron| Response { uid: miner.uid, result: ask(&miner).await };
        stream::iter(miners).map(respond).buffered(MAX_IN_PROGRESS).collect().await
    }
}

/// On development networks miners may have any address, on others only a global one.
pub(crate) fn may_connect(miner: &Neuron, is_dev: bool) -> bool {
    miner.axon.is_some_and(|axon| is_dev || is_global(axon.ip()))
}

/// Whether an address is globally reachable, by the IANA registries of special addresses. Any neuron can publish any
/// address, also one that only the validator can reach: in its own network, or of the metadata service of its cloud.
fn is_global(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => is_global_v4(address),
        IpAddr::V6(address) => is_global_v6(address),
    }
}

fn is_global_v4(address: Ipv4Addr) -> bool {
    let special = address.is_private()
        || address.is_loopback()
        || address.is_link_local()
        || address.is_documentation()
        || address.is_multicast();
    !special
        && match address.octets() {
            // "This network", carrier-grade NAT, protocol assignments, and benchmarks.
            [0, ..] | [100, 64..=127, ..] | [192, 0, 0, _] | [198, 18..=19, ..] => false,
            [first, ..] => first < 240,
        }
}

fn is_global_v6(address: Ipv6Addr) -> bool {
    match address.segments() {
        // Protocol assignments, documentation, and IPv4 addresses (6to4).
        [0x2001, 0..=0x1ff, ..] | [0x2001, 0xdb8, ..] | [0x2002, ..] | [0x3fff, 0..=0xfff, ..] => false,
        [first, ..] => (0x2000..0x4000).contains(&first),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn special_addresses_are_not_global() {
        let is_global = |text: &str| is_global(text.parse().expect("an address"));
        for special in [
            "0.0.0.0",
            "10.1.2.3",
            "100.64.0.1",
            "127.0.0.2",
            "169.254.169.254",
            "172.16.0.1",
            "192.0.0.1",
            "192.0.2.1",
            "192.168.1.1",
            "198.18.0.1",
            "224.0.0.1",
            "240.0.0.1",
            "255.255.255.255",
            "::",
            "::1",
            "::ffff:10.0.0.1",
            "64:ff9b::a00:1",
            "fe80::1",
            "fd00::1",
            "ff02::1",
            "2001:db8::1",
            "2002:a00:1::",
        ] {
            assert!(!is_global(special), "{special}");
        }
        for world in
            ["1.1.1.1", "100.128.0.1", "172.32.0.1", "192.0.1.1", "2606:4700::1111", "::ffff:8.8.8.8"]
        {
            assert!(is_global(world), "{world}");
        }
    }
}
