//! Measures the built-in methods over many questions. Unlike unit tests, these use the optimized library.

#![allow(clippy::disallowed_types, reason = "the statistics are floats")]

mod beliefs;
mod tour;
