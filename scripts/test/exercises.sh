#!/bin/sh
# Does the exercises of examples/mini/README.md in a copy of this tree, one after the other, as a student would.
# The test of each must fail at first, and pass with the solution in scripts/test/solutions.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

# In the usual target folder, Cargo would later take the solved crates for those of this tree.
mkdir -p "${CARGO_TARGET_DIR:-target}/exercises"
CARGO_TARGET_DIR=$(cd "${CARGO_TARGET_DIR:-target}/exercises" && pwd)
export CARGO_TARGET_DIR

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
git ls-files -z | tar -cf - --null -T - | tar -xmf - -C "$work"
cd "$work"

# Runs the test of the exercise $1 in the package $2, whose result must begin with $3. If the test does not compile, or
# does not exist, there is no such result.
expect() {
    cargo test --locked --package "$2" "exercise_$1" -- --ignored > log 2>&1 || true
    grep -q "^test result: $3" log || { cat log >&2; die "the result of exercise $1 is not \"$3\""; }
}

# Solves the exercise $1, whose test is in the package $2.
solve() {
    expect "$1" "$2" 'FAILED. 0 passed; 1 failed'
    git apply "scripts/test/solutions/$1.patch" || die "the solution of exercise $1 no longer fits" "update its patch"
    expect "$1" "$2" 'ok. 1 passed'
    say "exercise $1 fails at first, and passes with its solution"
}

solve 1 taonet-mini-ledger
solve 2 taonet-mini-ledger
# The solutions must break none of the tests that a student runs beside them.
cargo test --locked --quiet --package taonet-mini-ledger
solve 3 taonet-mini
