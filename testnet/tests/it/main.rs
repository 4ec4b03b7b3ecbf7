//! The tests that run the real program. They are one binary, because each binary has to be linked.

mod cli;
mod docs;
mod faults;
mod lockstep;
mod network;
mod releases;
mod sharing;
mod subnets;
mod support;

// Compile the template files of `taonet init`. They refer to `my_subnet::subnet` and `crate::task`, so this crate
// must provide these names.
extern crate self as my_subnet;
use skeleton::{subnet, task};
#[rustfmt::skip]
#[path = "../../templates/rust/src/lib.rs"]
pub mod skeleton;
#[expect(dead_code, reason = "the template's `main` is compiled but never called")]
#[path = "../../templates/rust/neuron/main.rs"]
mod neuron;
