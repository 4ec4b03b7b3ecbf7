//! Tests of the rules that hold only for extrinsics.

mod editions;
mod free_failures;
mod origins;
mod shown;
mod storage;
