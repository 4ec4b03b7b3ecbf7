#!/bin/sh
# Tests the live page, the reports and the playground in a headless Chromium; CHROMIUM may name its file.
#
# With `install`, it only installs what is missing: Chromium with apt-get, and some packages of npm once for this user.
# Otherwise it runs the tests. The program comes from `cargo build`.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

cache="$caches/page"
# They drive the browser, check accessibility, simulate colour blindness, and sign for a contract.
packages="playwright-core@1.66.1 axe-core@4.14.2 culori@4.0.2 ethers@6.18.0"

browser() { command -v "${CHROMIUM:-chromium}" || command -v chromium-browser || command -v google-chrome; }

if [ "${1:-}" = install ]; then
    browser >/dev/null || apt_install chromium fonts-dejavu-core
    # shellcheck disable=SC2086 # a list of packages
    once "$cache" "$packages" npm_in "$cache" install $packages
else
    CHROMIUM=$(browser)
    for script in ${PAGE_SCRIPT:-testnet/tests/page/*.js}; do
        CHROMIUM=$CHROMIUM NODE_PATH="$cache/node_modules" TAONET="${CARGO_TARGET_DIR:-target}/debug/taonet" \
            node --require ./scripts/test/current_test.js --test-reporter=spec "$@" "$script"
    done
fi
