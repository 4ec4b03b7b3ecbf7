//! Has no code. Its build script stops a build at the start if RocksDB is missing.
//!
//! Cargo begins with the packages for which most others wait, and comes to `librocksdb-sys` only after minutes. So this
//! package takes the name of an optional dependency of `libc`, which `libc` does not call. See
//! `docs/decisions/0026-libc-waits-for-rocksdb.md`.
#![no_std]
