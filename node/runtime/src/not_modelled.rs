//! The features of subtensor that this network does not model, as tables.
//!
//! Rules:
//! 1. They look as on a chain on which nobody has used them: maps are empty, single values have their defaults, and no
//!    event is emitted. So a client that reads such a feature on its way to something else gets an answer.
//! 2. In the metadata, the documentation of each item is
//!    [`NOT_MODELLED`](taonet_chain::extrinsic::types::NOT_MODELLED). `testnet/tests/sdk/not-modelled.ini` says why.
//! 3. A value that this network would have, but does not record, is not declared at all: an error is better than a
//!    wrong zero.
//!
//! Their calls are in [`taonet_chain::extrinsic::calls`], and their methods are at the end of the table in `apis`.

pub(crate) mod events;
pub(crate) mod storage;
pub(crate) mod types;
