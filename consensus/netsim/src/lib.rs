//! Internal: no stable API. Programs should use it as `taonet_simulator::sim`, whose paths are stable.
//!
//! Simulates a network in one process. Time is virtual and all randomness comes from one seed, but nodes really sign
//! messages and execute blocks.
//!
//! Rules:
//! 1. Each node is a [`taonet_consensus::Replica`] with an in-memory `Disk`. The actions of all nodes become events
//!    in one queue.
//! 2. Events with the same time happen in the order in which they were added, and every random choice comes from the
//!    seed. Two runs with the same seed therefore have the same `World::digest`, on every machine and in every build.
//! 3. The [`checks`] run after every step of a node. A run ends at the first [`Violation`].
//! 4. Links can be slow, lossy or cut ([`Link`]). Disks can fail at any write (`Disk`). Authorities can be Byzantine
//!    ([`byzantine`]), or run a second node with the same key ([`Options::twin`]).
//!
//! ```
//! use taonet_netsim::{Options, World};
//! let mut world = World::new(Options::calm(4).observers(1), 7)?;
//! world.cut(0, 4)?;              // messages from node 0 no longer reach the observer
//! world.crash_at_call(1, 3, 0);  // node 1 fails at its third store call, and loses what was not synced
//! let done = world.run_until(60_000, |world| world.highest() >= 5)?;
//! assert!(done && !world.is_up(1));
//! # Ok::<(), taonet_netsim::Violation>(())
//! ```

pub mod byzantine;
pub mod checks;
pub mod collusion;
pub mod node;
pub mod random;
pub mod scripted;
pub mod storm;
pub mod trace;
pub mod world;

pub use checks::Violation;
pub use node::Options;

pub use random::Random;
pub use taonet_consensus::Link;
pub use world::World;

/// The time at which every simulation begins, in milliseconds since the Unix epoch.
pub const START_MS: taonet_consensus::Time = 1_700_000_000_000;
