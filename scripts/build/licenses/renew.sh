#!/bin/sh
# Generates rust-crates.txt from Cargo.lock, in about two minutes. Run it whenever a dependency changes.
#
# The result is committed, so that nobody needs cargo-about to build a wheel. notices.py refuses an outdated file.
set -eu
cd "$(dirname "$0")/../../.."
. scripts/common.sh

command -v cargo-about >/dev/null ||
    die "cargo-about is missing" "cargo install --locked --features cli cargo-about@0.9.3"

folder=scripts/build/licenses
cargo fetch --locked --quiet
cargo-about generate --frozen --fail --manifest-path testnet/Cargo.toml --config $folder/about.toml \
    --output-file $folder/rust-crates.txt $folder/about.hbs
