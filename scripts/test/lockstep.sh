#!/bin/sh
# Compares the program of `cargo build` with subtensor's compiled runtime, which is the file $RUNTIME, for $SEEDS.
#
# With `record`, it records the vectors instead. Other arguments go to each run; see testnet/tests/lockstep/README.md.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

programs=$(program_folder)
lockstep_packages
if [ "${1:-}" = record ]; then set -- --record; else set -- -- "$@"; fi
exec node testnet/tests/lockstep/suite.js --runtime="$RUNTIME" --taonet="$programs/taonet" --seeds="${SEEDS:-0..20}" "$@"
