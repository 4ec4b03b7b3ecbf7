//! The program that runs this subnet's miner or validator against real nodes. `subnet.toml` has the
//! commands that start this program.

fn main() -> std::process::ExitCode {
    my_subnet::subnet().run(std::env::args())
}
