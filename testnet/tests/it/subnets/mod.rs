//! The tools for a subnet's author: templates, programs, policies and scenarios.

mod authors;
mod existing;
mod neurons;
mod policies;
mod rust_subnets;
mod scenarios;
mod terminal;
