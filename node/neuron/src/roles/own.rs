//! An author's own neurons, as async functions. They run in the same loops, and behind the same server, as the built-in
//! ones.

mod miner;
mod round;
mod thread;
mod validator;

pub(crate) use miner::{Failure, StartedMiner};
pub use miner::{Miner, Request};
pub use round::{AskError, Commitment, Neuron, Round};
#[doc(hidden)]
pub use validator::RoundReport;
pub use validator::Validator;
pub(crate) use validator::{Rounds, scaled};

use std::{collections::BTreeMap, error::Error, time::Duration};
use taonet_subnets::neurons::registry::DEFAULT_MAX_BYTES;

/// The result of a miner or a validator. The `?` operator converts any error into it.
pub type Result<T, E = Box<dyn Error + Send + Sync>> = std::result::Result<T, E>;

/// The public key of a neuron. Unlike a UID, it never passes to another neuron.
pub type Hotkey = taonet_chain::AccountId;

/// The public key that owns a neuron. One coldkey can own many.
pub type Coldkey = taonet_chain::AccountId;

/// What each neuron deserves. Only the ratios matter, and a missing neuron gets nothing.
pub type Weights = BTreeMap<Hotkey, f64>;

/// The code of a subnet: its validator, its miners and their limits. Tests and the subnet's program use the same value.
/// It runs only on taonet, not on mainnet.
///
/// ```
/// use std::time::Duration;
/// use taonet_neuron::{Miner, Request, Subnet, Validator};
///
/// # let validator = Validator::new(async |_, _: &mut ()| Ok(None));
/// let subnet = Subnet::new("roots", validator)
///     .miner("exact", Miner::new(async |request: Request<u64>| Ok(request.question.isqrt())))
///     .miner("lazy", Miner::new(async |_: Request<u64>| Ok(0)))
///     .timeout(Duration::from_secs(30))
///     .max_bytes(4 << 20);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Subnet {
    pub(super) name: &'static str,
    pub(super) validator: Validator,
    pub(super) miners: Vec<(String, Miner)>,
    pub(super) timeout: Option<Duration>,
    pub(super) max_bytes: usize,
}

impl Subnet {
    /// A subnet without miners. Each question carries the `name`, and a test's network needs a subnet of that name.
    pub fn new(name: &'static str, validator: Validator) -> Subnet {
        Subnet { name, validator, miners: Vec::new(), timeout: None, max_bytes: DEFAULT_MAX_BYTES }
    }

    /// Adds a way to mine, which tests and `--method` select by its name. The first one is the default, and a later one
    /// with the same name replaces the earlier.
    pub fn miner(mut self, method: impl Into<String>, miner: Miner) -> Subnet {
        self.miners.push((method.into(), miner));
        self
    }

    /// Sets how long the validator waits for an answer. A miner works on one for at most ten minutes. The default is
    /// `timeout_ms` of the network, which is 750 unless you change it.
    pub fn timeout(mut self, timeout: Duration) -> Subnet {
        self.timeout = Some(timeout);
        self
    }

    /// Limits the JSON of each question and each answer. The default is 1 MiB.
    pub fn max_bytes(mut self, bytes: usize) -> Subnet {
        self.max_bytes = bytes;
        self
    }

    #[doc(hidden)]
    pub fn name(&self) -> &'static str {
        self.name
    }
}
