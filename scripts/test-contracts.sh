#!/bin/sh
# Tests the example contracts and their tutorial with Ethereum's tools: forge, cast, Hardhat, ethers, viem and web3.py.
#
# They are installed from npm and PyPI, once for this user. The program comes from `make build`.
set -eu
cd "$(dirname "$0")/.."

say() { printf 'test-contracts: %s\n' "$*" >&2; }
die() { say "$1"; say "what to do: $2"; exit 1; }

cache="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/contracts"
web3="web3==8.0.0"
packages="$web3 $(cksum < examples/contracts/package-lock.json)"
release=$(cd "${CARGO_TARGET_DIR:-target}/release" 2>/dev/null && pwd) && [ -x "$release/taonet" ] ||
    die "the program taonet is not built" "run make test-contracts, or make build first"

if [ "$(cat "$cache/packages" 2>/dev/null)" != "$packages" ]; then
    say "installing the tools into $cache, once"
    command -v npm >/dev/null && python3 -m venv --clear "$cache/python" >/dev/null 2>&1 ||
        die "Node.js or Python's venv is missing" "install them (Debian: apt-get install npm python3-venv)"
    cp examples/contracts/package.json examples/contracts/package-lock.json "$cache"
    (cd "$cache" && npm ci --silent --ignore-scripts --no-audit --no-fund) &&
        "$cache/python/bin/pip" install --quiet --disable-pip-version-check --retries 3 --timeout 60 "$web3" ||
        die "npm or PyPI did not deliver the packages" "check the network and run this again"
    printf '%s' "$packages" > "$cache/packages"
fi

NODE_PATH="$cache/node_modules" PATH="$release:$cache/python/bin:$PATH" \
    node --test-reporter=spec "$@" testnet/tests/contracts.js
