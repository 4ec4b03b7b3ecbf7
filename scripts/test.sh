#!/bin/sh
# The whole test suite. Every step says what it is doing; the first failure ends it.
set -eu
cd "$(dirname "$0")/.."

step() { printf '\n== %s\n' "$*" >&2; }

# Tests of whole networks mostly wait for blocks, so two more of them run than there are cores.
export RUST_TEST_THREADS="${RUST_TEST_THREADS:-$(($(getconf _NPROCESSORS_ONLN) + 2))}"

step "1/4 compiling everything in release (some minutes the first time)"
cargo test --release --locked --workspace --no-run

step "2/4 tests: rules, properties, vectors, simulation, whole processes, dependency checks, doc tests"
cargo test --release --locked --workspace --no-fail-fast

step "3/4 a running network: four processes, two epochs, checked from outside"
"${CARGO_TARGET_DIR:-target}/release/taonet" up --until-epoch 2 --json

step "4/4 the live page and the reports in a browser"
sh scripts/test-page.sh

step "all of it passed"
