#!/bin/sh
# Builds the pure crates for Linux on Arm, and checks under qemu-user that the vectors and the pinned runs give the
# results that they give on x86-64. No node runs. The arguments go to cargo.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

target=aarch64-unknown-linux-gnu

for tool in aarch64-linux-gnu-gcc qemu-aarch64; do
    command -v $tool >/dev/null 2>&1 ||
        die "$tool is missing" "install it (Debian: apt-get install gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user)"
done
rust_for $target

export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-target}/arm" CC_aarch64_unknown_linux_gnu=aarch64-linux-gnu-gcc
export CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc
export CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_RUNNER="qemu-aarch64 -L /usr/aarch64-linux-gnu"

say "compiling for $target with $(rustc --version)"
cargo test --locked --target $target --lib -p taonet-conformance "$@"
cargo test --locked --target $target --lib -p taonet-chain "$@" calls::tests::pinned
say "the vectors and the pinned runs agree on $target"
