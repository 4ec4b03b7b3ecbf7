//! Networks that several people use: who may do what, and how their nodes join.

#[cfg(target_os = "linux")]
mod access;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod guests;
#[cfg(target_os = "linux")]
pub(crate) mod joining;
#[cfg(target_os = "linux")]
mod rejoining;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod slow_dns;
