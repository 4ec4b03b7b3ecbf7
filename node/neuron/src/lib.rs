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

// The node and the command line use these modules.
#[doc(hidden)]
pub mod btauth;
#[doc(hidden)]
pub mod roles;

pub use roles::{
    own::{
        AskError, Coldkey, Commitment, Hotkey, Miner, Neuron, Request, Result, Round, Subnet, Validator,
        Weights,
    },
    run_neuron,
};
