//! Integration tests: the style of the sources, the dependencies, and whole processes.

#[cfg(target_os = "linux")]
mod access;
mod accidents;
mod answers;
mod authors;
mod calls;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod clock;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod colleagues;
mod commands;
mod demo;
mod dependencies;
mod extremes;
mod faults;
mod file_keys;
mod files;
mod forks;
mod healing;
mod hints;
mod home;
mod instant;
mod kept;
mod laptops;
mod layout;
mod limits;
mod localhost;
#[cfg(target_os = "linux")]
mod localnet;
mod logs;
mod minimal_chain;
mod neurons;
mod newcomers;
mod old_forms;
mod operators;
mod ordinary_input;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod own_processes;
mod page;
mod pasted;
mod platforms;
mod policies;
mod printed;
#[cfg(target_os = "linux")]
mod rejoining;
mod releases;
mod rings;
mod rules;
mod runtimes;
mod rust_subnets;
mod scenarios;
mod settings;
#[cfg(target_os = "linux")]
mod shared;
mod small_node;
#[cfg(all(target_os = "linux", not(target_feature = "crt-static")))]
mod syncs;
mod tables;
mod terminal;
mod tidy;
mod time;
mod topologies;
mod values;
mod verdicts;
mod whole_network;
mod widths;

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
