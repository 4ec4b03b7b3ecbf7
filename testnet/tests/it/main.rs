//! Everything that is tested from outside: style, dependencies, whole processes.

mod answers;
mod authors;
mod commands;
mod dependencies;
mod faults;
mod home;
mod init;
mod limits;
mod load;
mod market;
mod net;
mod page;
mod printed;
mod scenarios;
mod tidy;
mod time;
mod whole_network;
