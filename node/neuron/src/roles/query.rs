//! Sends a validator's questions to miners.

use super::{
    axons::{Axons, Direct},
    chain::{Chain, Neuron, name},
    customer::{Bought, Customer},
    protocol::{ENVELOPE_BYTES, FORWARD, MAX_BODY_BYTES, NoResponse, Question, Reply, may_connect, post},
};
use crate::btauth::{Request, now_ns};
use axum::{
    body::Bytes,
    http::{self, StatusCode},
};
use futures::future::{OptionFuture, join_all};
use std::{collections::BTreeMap, net::SocketAddr, sync::Arc, time::Duration};
use taonet_chain::{Keypair, roles::payments::DEFAULT_MAX_PRICE};
use tokio::sync::Semaphore;

/// The maximum number of questions in progress: one for each neuron of a subnet of the default size.
const MAX_IN_PROGRESS: usize = 256;
/// The maximum number of questions in progress to one axon. A miner accepts only 32 connections from one validator.
/// Many neurons could publish a competitor's address as their own. Without this limit, the questions for these neurons
/// would use up all 32 connections to the competitor.
const MAX_PER_AXON: usize = 16;

/// A miner's error is cut to this many characters.
pub(super) const MAX_ERROR: usize = 200;

/// Limits the questions of a round that are in progress.
pub(super) struct Permits {
    all: Semaphore,
    by_axon: BTreeMap<Option<SocketAddr>, Semaphore>,
}

impl Permits {
    pub(super) fn new(miners: &[Neuron]) -> Permits {
        let by_axon = miners.iter().map(|miner| (axon(miner), Semaphore::new(MAX_PER_AXON))).collect();
        Permits { all: Semaphore::new(MAX_IN_PROGRESS), by_axon }
    }

    /// Waits until one more question may go to this miner. Dropping the result makes room again.
    pub(super) async fn acquire(&self, miner: &Neuron) -> impl Sized {
        let of_axon = OptionFuture::from(self.by_axon.get(&axon(miner)).map(Semaphore::acquire)).await;
        (of_axon, self.all.acquire().await)
    }
}

fn axon(miner: &Neuron) -> Option<SocketAddr> {
    miner.axon.map(|axon| SocketAddr::new(axon.ip().to_canonical(), axon.port()))
}

/// The reply of one miner, or an error message.
pub(super) struct Response {
    pub(super) uid: u16,
    pub(super) result: Result<Reply, String>,
}

/// Sends questions, signed with the key of a validator.
#[derive(Clone)]
pub(crate) struct Query {
    pub(super) key: Keypair,
    pub(super) netuid: u16,
    pub(super) timeout: Duration,
    /// The longest challenge or answer.
    pub(super) max_bytes: usize,
    pub(super) is_dev: bool,
    /// The miners of the test in which this validator runs.
    pub(super) axons: Option<Arc<Axons>>,
}

impl Query {
    pub(crate) fn new(key: Keypair, netuid: u16, timeout: Duration) -> Query {
        Query { key, netuid, timeout, max_bytes: MAX_BODY_BYTES, is_dev: false, axons: None }
    }

    /// Sends one question to all miners, and returns one response for each of them, in the same order.
    pub(super) async fn send_all<C: Chain>(
        self,
        question: Question,
        miners: Vec<Neuron>,
        customer: Option<Customer<'_, C>>,
    ) -> Vec<Response> {
        let permits = Permits::new(&miners);

        let ask = async |miner: &Neuron| {
            let _permits = permits.acquire(miner).await;

            // In a paying round, try to buy the answer first.
            if let Some(customer) = &customer
                && miner.incentive > 0
                && may_connect(miner, self.is_dev)
            {
                let Bought { purchase, answer } =
                    customer.buy_from(miner, &question, DEFAULT_MAX_PRICE).await;
                if let Some(answer) = answer {
                    return Ok(Reply { method: purchase.method, answer });
                }
                tracing::info!(
                    "failed to buy from {}: {}",
                    name(&miner.hotkey),
                    purchase.error.unwrap_or_default()
                );
            }

            Ok(self.send(miner, &question).await?)
        };

        join_all(miners.iter().map(async |miner| Response { uid: miner.uid, result: ask(miner).await })).await
    }

    /// Sends a signed question to one miner.
    pub(super) async fn send(&self, miner: &Neuron, question: &Question) -> Result<Reply, NoResponse> {
        if miner.axon.is_some() && !may_connect(miner, self.is_dev) {
            let reason = if self.is_dev { "its address is link-local" } else { "its address is not public" };
            return Err(NoResponse::Other(reason.to_owned()));
        }
        let body = question.body();
        if question.challenge.as_str().len() > self.max_bytes {
            return Err(NoResponse::QuestionTooLarge(self.max_bytes));
        }

        let too_large = NoResponse::TooLarge(self.max_bytes);
        let response = match self.post(miner, body).await {
            Err(NoResponse::TooLarge(_)) => return Err(too_large),
            response => response?,
        };
        // A test's miner reports its own timeout.
        if self.axons.is_some() && response.status() == StatusCode::REQUEST_TIMEOUT {
            return Err(NoResponse::TooSlow);
        }

        let reply = Reply::read(&response).map_err(NoResponse::Other)?;
        if reply.answer.as_str().len() > self.max_bytes {
            return Err(too_large);
        }
        Ok(reply)
    }

    async fn post(&self, miner: &Neuron, body: String) -> Result<http::Response<Bytes>, NoResponse> {
        let longest = self.max_bytes.saturating_add(ENVELOPE_BYTES);
        if let Some(axons) = &self.axons
            && let Some(address) = miner.axon
            && axons.is_direct(address)
        {
            let direct = Direct { sender: self.key.account(), receiver: miner.hotkey };
            return axons.post(address, direct, body, longest).await;
        }

        let request = Request { method: "POST", target: FORWARD, body: body.as_bytes() };
        let headers = request.sign(&self.key, Some(miner.hotkey), now_ns());
        post(miner, headers, &body, self.timeout, longest).await
    }
}
