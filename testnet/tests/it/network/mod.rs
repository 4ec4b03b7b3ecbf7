//! Networks of real processes on one computer, from their start to their end.

#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod disk_syncs;
mod forks;
mod instant_blocks;
pub(crate) mod lifecycle;
mod localhost;
#[cfg(target_os = "linux")]
mod localnet;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod own_processes;
pub(crate) mod platforms;
mod resources;
pub(crate) mod resume;
mod stored_genesis;
pub(crate) mod time;
mod topologies;
#[cfg(target_os = "linux")]
mod unread_output;
