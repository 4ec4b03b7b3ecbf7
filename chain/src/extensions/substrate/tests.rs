//! Tests of the rules that hold only for extrinsics.

mod free_failures;
mod origins;
mod shown;
mod storage;
