#!/bin/sh
# Tests the example contracts and their tutorial with forge, cast, Hardhat, ethers, viem, web3.py and MetaMask.
#
# They are installed from npm and PyPI, once for this user. The program comes from `cargo build`.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

cache="$caches/contracts"
web3="web3==8.0.0"
packages="$web3 $(cat examples/contracts/package-lock.json testnet/tests/contracts/metamask/package-lock.json | cksum)"
programs=$(program_folder)

install_tools() {
    npm_locked "$cache" examples/contracts
    # MetaMask's peer dependencies are the parts of the wallet that never talk to a node.
    npm_locked "$cache/metamask" testnet/tests/contracts/metamask --legacy-peer-deps
    pip_install "$cache/python" "$web3"
}
once "$cache" "$packages" install_tools

NODE_PATH="$cache/node_modules" PATH="$programs:$cache/python/bin:$PATH" \
    node --require ./scripts/test/current_test.js --test-reporter=spec "$@" testnet/tests/contracts/contracts.js
