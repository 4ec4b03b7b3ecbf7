//! Internal: no stable API. Networks of real processes, which the command line `taonet` starts and controls.
//!
//! - [`network`] starts, changes and stops a network of processes.
//! - [`drill`] tries one fault after another on a validator's program.
//! - [`load`] sends transactions to real nodes and measures the results.
//! - [`screen`] shows their progress.
//!
//! The folder `shim` has the Python code that adapts the official SDK to a local network.
//!
//! | to find | read |
//! |---|---|
//! | where a network keeps each file | `network/stored/layout.rs` |
//! | which folders taonet may delete | `network/stored/ownership.rs` |
//! | which processes taonet may signal | `network/process/writers.rs` |
//! | the lock that keeps two commands from forking the chain | `network/stored/turn.rs` |
//! | which of the user's files a program can change | `network/programs/isolation/` |
//! | whether a program is starting, working or dead | `network/waits/state.rs` |
//! | how long a block waits for programs | `network/waits/block_barrier.rs`, `network/blocks/pace.rs` |

#![allow(missing_docs, reason = "most items are public only so that the command line can use them")]
#![allow(rustdoc::private_intra_doc_links, reason = "this crate is documented for those who work on it")]

pub mod drill;
pub mod load;
pub mod network;
pub mod screen;
