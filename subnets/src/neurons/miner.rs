//! A miner: when it publishes its address, and whose requests it answers.
//!
//! Rules:
//! 1. A miner publishes its address if its entry on the chain is missing or shows a different address. The miner waits
//!    at least `SERVE_INTERVAL` blocks before it tries again, because the chain limits how often a neuron may publish
//!    its address.
//! 2. A miner answers only hotkeys with a validator permit on the subnet (keys-and-axons.md section 2).
//! 3. A miner answers at most [`MAX_REQUESTS_PER_BLOCK`] requests per caller and block.
//! 4. A development chain can be reverted to an earlier height. A miner treats a revert like a new block. If its
//!    address is now missing, the miner publishes it again without waiting.

use super::Uid;
use crate::Error;
use std::{collections::BTreeMap, net::SocketAddr};

/// The minimum number of blocks between two attempts to publish an address.
const SERVE_INTERVAL: u64 = 10;

/// The maximum number of requests per block that a miner answers for one caller. A validator needs only one request;
/// the limit is higher to allow retries.
pub const MAX_REQUESTS_PER_BLOCK: u32 = 4;

/// A miner's view of its subnet after a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MinerView {
    /// The height of the block.
    pub height: u64,
    /// Whether the miner has a UID on the subnet.
    pub registered: bool,
    /// The miner's address on the chain.
    pub published: Option<SocketAddr>,
}

/// The neuron that sends a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The caller's UID.
    pub uid: Uid,
    /// Whether the caller holds a validator permit.
    pub permit: bool,
}

/// Decides when a miner publishes its address and which requests it accepts. The answers come from its
/// [`task::Miner`](super::task::Miner).
#[derive(Clone, Debug)]
pub struct MinerRole {
    address: SocketAddr,
    /// The height of the last committed block.
    height: u64,
    /// The first height at which the miner may try to publish its address again.
    serve_from: u64,
    /// How many requests each caller has made since that block.
    requests: BTreeMap<Uid, u32>,
}

impl MinerRole {
    /// A miner that is reachable at `address`.
    pub fn new(address: SocketAddr) -> MinerRole {
        MinerRole { address, height: 0, serve_from: 0, requests: BTreeMap::new() }
    }

    /// Handles a committed block. Returns the address if it has to be published now.
    pub fn committed(&mut self, view: &MinerView) -> Option<SocketAddr> {
        // A lower height means that a development chain was reverted. The miner then need not wait.
        if view.height < self.height {
            self.serve_from = 0;
        }
        if view.height != self.height {
            self.height = view.height;
            self.requests.clear();
        }

        let is_published = view.published == Some(self.address);
        if is_published || !view.registered || view.height < self.serve_from {
            return None;
        }

        self.serve_from = view.height.saturating_add(SERVE_INTERVAL);
        Some(self.address)
    }

    /// Decides whether to answer a request, and counts it. `caller` is `None` if the caller has no UID.
    pub fn admit(&mut self, caller: Option<Caller>) -> Result<(), Error> {
        let caller = caller.ok_or(Error::NotRegistered)?;
        if !caller.permit {
            return Err(Error::NoPermit);
        }

        let requests = self.requests.entry(caller.uid).or_default();
        if *requests == MAX_REQUESTS_PER_BLOCK {
            return Err(Error::TooManyRequests);
        }
        *requests += 1;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn here() -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], 9_000))
    }

    #[test]
    fn the_address_is_published_when_it_is_missing_or_wrong() {
        let elsewhere = SocketAddr::from(([127, 0, 0, 1], 9_001));
        // Columns: description, height, is registered, address on the chain, expects to publish.
        let table = [
            ("the miner is not registered yet", 1, false, None, false),
            ("the miner publishes once it is registered", 2, true, None, true),
            ("the same block again is not a revert", 2, true, None, false),
            ("the miner waits for its pending address", 3, true, None, false),
            ("the address is on the chain", 4, true, Some(here()), false),
            ("the address is still on the chain", 30, true, Some(here()), false),
            ("the miner replaces an outdated address", 31, true, Some(elsewhere), true),
            ("the miner does not retry after nine blocks", 40, true, Some(elsewhere), false),
            ("the miner retries after ten blocks", 41, true, Some(elsewhere), true),
            ("the miner publishes at once after a revert", 7, true, None, true),
            ("the miner waits again after the revert", 16, true, None, false),
            ("the miner retries ten blocks after the revert", 17, true, None, true),
            ("the miner publishes near the last possible block", u64::MAX - 2, true, None, true),
            ("the end of its wait saturates", u64::MAX - 1, true, None, false),
        ];
        let mut role = MinerRole::new(here());
        for (what, height, registered, published, publish) in table {
            let action = role.committed(&MinerView { height, registered, published });
            assert_eq!(action, publish.then(here), "{what}");
        }
    }

    #[test]
    fn only_neurons_with_a_permit_are_answered() {
        let mut role = MinerRole::new(here());
        let caller = |permit| Some(Caller { uid: 1, permit });
        assert_eq!(role.admit(None), Err(Error::NotRegistered));
        assert_eq!(role.admit(caller(false)), Err(Error::NoPermit));
        assert_eq!(role.admit(caller(true)), Ok(()));
    }

    #[test]
    fn the_requests_of_each_caller_are_limited_per_block() {
        let mut role = MinerRole::new(here());
        let block = |height| MinerView { height, registered: true, published: Some(here()) };
        role.committed(&block(5));
        let caller = |uid| Some(Caller { uid, permit: true });
        for _ in 0..4 {
            assert_eq!(role.admit(caller(1)), Ok(()));
        }
        assert_eq!(role.admit(caller(1)), Err(Error::TooManyRequests));
        assert_eq!(role.admit(caller(2)), Ok(()), "each caller has its own limit");
        role.committed(&block(5));
        assert_eq!(
            role.admit(caller(1)),
            Err(Error::TooManyRequests),
            "the same block does not reset the limit"
        );
        role.committed(&block(6));
        assert_eq!(role.admit(caller(1)), Ok(()), "a new block resets the limit");
        for height in [3, 4] {
            role.committed(&block(height));
            for _ in 0..MAX_REQUESTS_PER_BLOCK {
                assert_eq!(role.admit(caller(1)), Ok(()), "a revert also resets the limit");
            }
        }
    }
}
