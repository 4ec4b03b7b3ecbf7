//! The miner and the validator of this subnet on real nodes. `subnet.toml` starts them.

fn main() -> std::process::ExitCode {
    taonet_node::roles::run_neuron(my_subnet::registry(), std::env::args())
}
