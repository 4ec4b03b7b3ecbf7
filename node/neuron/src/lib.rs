//! Miners and validators in Rust. You write each as an async function. This crate adds the keys, the signed requests
//! and the connection to the chain, and needs neither RocksDB nor libp2p.
//!
//! **These neurons run only on taonet.** They use its gRPC API, which mainnet does not have. For mainnet, use the
//! official Python SDK or subxt, and test against `taonet localnet`.
//!
//! ```no_run
//! use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator, Weights};
//!
//! async fn mine(request: Request<u64>) -> Result<u64> {
//!     Ok(request.question.isqrt())
//! }
//!
//! async fn validate(round: Round, _: &mut ()) -> Result<Option<Weights>> {
//!     let number = round.seed();
//!     let mut weights = Weights::new();
//!     for (miner, answer) in round.ask_all(|_| number).await {
//!         weights.insert(miner.hotkey, f64::from(answer == Ok(number.isqrt())));
//!     }
//!     Ok(Some(weights))
//! }
//!
//! fn main() -> std::process::ExitCode {
//!     Subnet::new("roots", Validator::new(validate)).miner("exact", Miner::new(mine)).run(std::env::args())
//! }
//! ```
//!
//! [`Miner::with_state`] gives each miner a state of its own. The crate `taonet-testkit` tests a [`Subnet`]
//! on a simulated chain and on real nodes.

// `taonet-node` exports these modules, or shares their code.
#[doc(hidden)]
pub mod api_error;
#[doc(hidden)]
pub mod btauth;
#[doc(hidden)]
pub mod client;
#[doc(hidden)]
pub mod error;
#[doc(hidden)]
pub mod guard;
#[doc(hidden)]
pub mod links;
#[doc(hidden)]
pub mod logging;
#[doc(hidden)]
pub mod roles;
#[doc(hidden)]
pub mod secrets;
#[doc(hidden)]
pub mod system;
#[doc(hidden)]
pub mod trusted_block;

mod old_names;

/// The messages of the API. `node/proto/generate` generates them.
#[doc(hidden)]
pub mod proto {
    #![allow(missing_docs, unreachable_pub, clippy::all, clippy::too_many_lines)]
    include!("../proto/taonet.v1.rs");

    #[doc(hidden)]
    pub use {AuthoritySetChanges as Turns, ListAuthoritySetChangesRequest as ListTurnsRequest};
}

pub use roles::{
    own::{
        AskError, Coldkey, Commitment, Hotkey, Miner, Neuron, Request, Result, Round, Subnet, Validator,
        Weights,
    },
    run_neuron,
};

pub(crate) use {
    api_error::{ApiError, ErrorName},
    client::{Client, Signer},
    error::Error,
};
