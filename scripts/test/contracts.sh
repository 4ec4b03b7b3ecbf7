#!/bin/sh
# Tests the example contracts and their tutorial with forge, cast, Hardhat, ethers, viem, web3.py and MetaMask.
#
# They are installed from npm and PyPI, once for this user. The program comes from `make build`.
set -eu
cd "$(dirname "$0")/../.."

say() { printf 'test-contracts: %s\n' "$*" >&2; }
die() { say "$1"; say "what to do: $2"; exit 1; }
install() (
    mkdir -p "$2" && cp "$1/package.json" "$1/package-lock.json" "$2" && cd "$2" && shift 2 &&
        npm ci --silent --ignore-scripts --no-audit --no-fund "$@"
)

cache="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/contracts"
web3="web3==8.0.0"
packages="$web3 $(cat examples/contracts/package-lock.json testnet/tests/contracts/metamask/package-lock.json | cksum)"
release=$(cd "${CARGO_TARGET_DIR:-target}/release" 2>/dev/null && pwd) && [ -x "$release/taonet" ] ||
    die "the program taonet is not built" "run make test SUITE=contracts, or make build first"

if [ "$(cat "$cache/packages" 2>/dev/null)" != "$packages" ]; then
    say "installing the tools into $cache, once"
    command -v npm >/dev/null && python3 -m venv --clear "$cache/python" >/dev/null 2>&1 ||
        die "Node.js or Python's venv is missing" "install them (Debian: apt-get install npm python3-venv)"
    # MetaMask's peer dependencies are the parts of the wallet that never talk to a node.
    install examples/contracts "$cache" && install testnet/tests/contracts/metamask "$cache/metamask" --legacy-peer-deps &&
        "$cache/python/bin/pip" install --quiet --disable-pip-version-check --retries 3 --timeout 60 "$web3" ||
        die "npm or PyPI did not deliver the packages" "check the network and run this again"
    printf '%s' "$packages" > "$cache/packages"
fi

NODE_PATH="$cache/node_modules" PATH="$release:$cache/python/bin:$PATH" \
    node --require ./scripts/test/current_test.js --test-reporter=spec "$@" testnet/tests/contracts/contracts.js
