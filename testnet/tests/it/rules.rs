//! Worked examples of the book's rules, with exact numbers and through the public Rust API. There is one module for
//! each group of pages.

mod chain;
mod epochs;
mod money;
mod subnets;
