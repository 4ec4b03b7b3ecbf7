//! Internal: no stable API. Networks of real processes, which the command line `taonet` starts and controls.
//!
//! The crate is a stack of layers, and each uses only those below it. A layer's `mod.rs` says what it may do, and lists
//! what it exports. The test `tidy` (`layers.rs`) enforces the order.
//!
//! | layer | what it does |
//! |---|---|
//! | [`tools`] | tries faults, load and scenarios on a network |
//! | [`lifecycle`] | creates, resumes, saves, grows and ends a network |
//! | [`control`] | changes a running network: blocks, faults, and waits for neurons |
//! | [`launch`] | plans a network's folder, and starts and ends its processes |
//! | [`observe`] | asks its nodes, and reads its logs |
//! | [`disk`] | reads and writes its folder |
//! | [`base`] | processes, ports, connections, file names, errors and the terminal |
//!
//! The folder `shim` has the Python code that adapts the official SDK to a local network.
//!
//! | to find | read |
//! |---|---|
//! | where a network keeps each file | `base/layout.rs` |
//! | which folders taonet may delete | `disk/storage/ownership.rs` |
//! | which processes taonet may signal | `base/process/writers.rs` |
//! | the lock that keeps two commands from forking the chain | `disk/records/turn.rs` |
//! | which of the user's files a program can change | `disk/programs/isolation/` |
//! | whether a program is starting, working or dead | `observe/neurons/state.rs` |
//! | how long a block waits for programs | `control/waits/block_barrier.rs`, `control/blocks/pace.rs` |

#![allow(missing_docs, reason = "most items are public only so that the command line can use them")]
#![allow(rustdoc::private_intra_doc_links, reason = "this crate is documented for those who work on it")]

pub mod base;
pub mod control;
pub mod disk;
pub mod launch;
pub mod lifecycle;
pub mod observe;
pub mod tools;
