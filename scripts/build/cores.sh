#!/bin/sh
# Prints how many cores setup and the tests use: CARGO_BUILD_JOBS, or else those that this process may use, up to eight.
set -eu

if [ "${CARGO_BUILD_JOBS:-0}" -gt 0 ] 2>/dev/null; then
    echo "$CARGO_BUILD_JOBS"
    exit
fi

# Rust counts as Cargo does. Unlike getconf and Python, it respects both `taskset` and a container's quota.
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
rustc - -o "$scratch/cores" <<'RUST'
fn main() {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    println!("{}", cores.min(8));
}
RUST
"$scratch/cores"
