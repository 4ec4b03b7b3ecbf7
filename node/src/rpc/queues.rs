//! Queues in which the addresses of clients take turns.
//!
//! Rules:
//! 1. A slow read runs a contract, tries a heavy call, previews a proposal or searches logs. Only one runs at a time,
//!    so that the API's other reader stays free.
//! 2. An address has one place in their queue. So a read waits for at most one read of each other address.
//! 3. After a long read its address waits as long again, so that whole batches of others pass meanwhile.
//! 4. Loopback addresses have no share, as in [`crate::connections`].

use crate::{api_error::ApiError, connections::locked};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Mutex},
    time::Duration,
};
use taonet_chain::{Call, calls::can_have_many_entries};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Slow reads that wait for the reader. That many full blocks of gas take less than the timeout of a request.
const MAX_SLOW: usize = 48;

/// The time from which a read is long. Calls of ordinary contracts take less.
const LONG_READ: Duration = Duration::from_millis(10);

/// Whether the dry run of a call can be a long read. A unit of cost is a microsecond.
pub(super) fn is_slow(call: &Call) -> bool {
    matches!(call, Call::Ethereum { .. })
        || can_have_many_entries(call)
        || Duration::from_micros(call.cost()) >= LONG_READ
}

tokio::task_local! {
    /// The address whose share the current request uses.
    pub(super) static CLIENT: Option<IpAddr>;
}

/// Lets each address do a few things at a time.
pub(crate) struct AddressQueues {
    places: usize,
    queues: Mutex<BTreeMap<IpAddr, Arc<Semaphore>>>,
}

impl AddressQueues {
    pub(crate) fn new(places: usize) -> AddressQueues {
        AddressQueues { places, queues: Mutex::default() }
    }

    /// Waits for a place of the current client; `None` if it needs none.
    pub(crate) async fn enter(&self) -> Option<OwnedSemaphorePermit> {
        let address = CLIENT.try_with(|address| *address).ok()??;
        let queue = {
            let mut queues = locked(&self.queues);
            queues.retain(|_, queue| Arc::strong_count(queue) > 1);
            Arc::clone(queues.entry(address).or_insert_with(|| Arc::new(Semaphore::new(self.places))))
        };
        queue.acquire_owned().await.ok()
    }
}

pub(super) struct SlowQueue {
    addresses: AddressQueues,
    waiting: Semaphore,
    running: Arc<Semaphore>,
}

pub(super) struct SlowPermit {
    place: Option<OwnedSemaphorePermit>,
    _running: OwnedSemaphorePermit,
}

impl SlowQueue {
    pub(super) fn new() -> SlowQueue {
        let (waiting, running) = (Semaphore::new(MAX_SLOW), Arc::new(Semaphore::new(1)));
        SlowQueue { addresses: AddressQueues::new(1), waiting, running }
    }

    /// Waits until a read of the current client may run.
    pub(super) async fn enter(&self) -> Result<SlowPermit, ApiError> {
        let place = self.addresses.enter().await;
        let _waiting = self.waiting.try_acquire().map_err(|_| ApiError::busy("slow requests"))?;
        let _running = Arc::clone(&self.running).acquire_owned().await.map_err(|_| ApiError::stopping())?;
        Ok(SlowPermit { place, _running })
    }
}

impl SlowPermit {
    /// Ends a read that took `time`.
    pub(super) fn release(self, time: Duration) {
        if let Some(place) = self.place.filter(|_| time >= LONG_READ) {
            tokio::spawn(async move {
                tokio::time::sleep(time).await;
                drop(place);
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ethereum::Endpoint;
    use futures::FutureExt;
    use tokio::task::unconstrained;

    #[test]
    fn dry_runs_of_proposals_and_heavy_calls_are_slow_reads() {
        let batch = |count| {
            let call = taonet_chain::Inner::new(Call::AcceptGovernance).expect("an ordinary call");
            Call::Batch { calls: vec![call; count], mode: taonet_chain::BatchMode::Force }
        };
        let heavy =
            [Call::Propose { calls: Vec::new() }, Call::ClaimRoot { subnets: [1].into() }, batch(100)];
        assert!(heavy.iter().all(is_slow) && !is_slow(&batch(2)));
    }

    #[tokio::test]
    async fn slow_reads_of_many_addresses_leave_room_for_transactions() {
        let (_folder, context, reader) = crate::rpc::without_driver();
        let _running = reader.slow.enter().await.expect("nothing else runs");
        let endpoint = Arc::new(Endpoint::new(context, reader, Arc::default()));
        let post = |host, method| {
            let answer = Arc::clone(&endpoint).serve(format!(r#"{{"id":1,"method":"{method}"}}"#).into());
            Box::pin(unconstrained(CLIENT.scope(Some([192, 0, 2, host].into()), answer)))
        };
        let mut flood = Vec::from_iter((0..100).map(|n| post(n / 4, "eth_call")));
        flood.retain_mut(|call| call.now_or_never().is_none());
        assert_eq!(flood.len(), MAX_SLOW, "the others are refused");
        assert!(post(200, "eth_sendRawTransaction").now_or_never().is_some());
    }

    #[tokio::test]
    async fn a_read_waits_for_one_read_of_an_address_that_sends_many() {
        let queue = SlowQueue::new();
        let read =
            |host| Box::pin(unconstrained(CLIENT.scope(Some([192, 0, 2, host].into()), queue.enter())));
        for (time, must_pause) in [(Duration::ZERO, false), (Duration::from_secs(3_600), true)] {
            let running = read(1).await.expect("nothing else runs");
            let (mut flood, mut other) = (Vec::from_iter((0..2 * MAX_SLOW).map(|_| read(1))), read(2));
            assert!(flood.iter_mut().chain([&mut other]).all(|read| read.now_or_never().is_none()));
            running.release(time);
            assert!(flood.iter_mut().all(|read| read.now_or_never().is_none()));
            assert!(other.now_or_never().is_some_and(|permit| permit.is_ok()));
            assert_eq!(flood.remove(0).now_or_never().is_none(), must_pause);
        }
        assert!(read(3).await.is_ok());
        assert_eq!(locked(&queue.addresses.queues).len(), 2, "the second address is forgotten");
    }
}
