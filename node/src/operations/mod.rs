//! What helps people to run a network and to develop on it. None of it is part of the chain's state.
//!
//! | subject | modules |
//! |---|---|
//! | whether a network is healthy, and its metrics | [`health`], [`telemetry`] |
//! | what an account has sent, and what was refused | [`calls`], [`refusals`] |
//! | simulated faults, between nodes and for single neurons | [`links`], [`neuron_links`] |
//! | which controls each kind of network allows | [`permissions`] |
//! | a network that other computers may join | [`team`], [`directory`], [`follower`] |

pub(crate) mod calls;
pub mod directory;
pub(crate) mod follower;
pub mod health;
pub mod links;
pub mod neuron_links;
pub(crate) mod permissions;
pub mod refusals;
pub mod team;
pub mod telemetry;
