//! Everything that is tested from outside: style, dependencies, whole processes.

mod dependencies;
mod duplicates;
mod explain;
mod faults;
mod fork;
mod home;
mod init;
mod limits;
mod load;
mod net;
mod ours;
mod printed;
mod roots;
mod scenarios;
mod soak;
mod tidy;
mod time;
mod user_story;
mod whole_network;
