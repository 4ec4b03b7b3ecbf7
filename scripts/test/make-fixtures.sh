#!/bin/sh
# Records what a released program stores, for the tests in testnet/tests/it/releases.rs.
#
#   sh scripts/test/make-fixtures.sh target/release/taonet 0.5.0
set -eu
[ $# = 2 ] || { echo "usage: sh scripts/test/make-fixtures.sh PROGRAM VERSION" >&2; exit 2; }
releases="$(dirname "$0")/../../testnet/tests/releases"

cache="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/fixtures"
packages="async-substrate-interface==2.2.1 bittensor-drand==2.0.0 bittensor-wallet==4.1.1 cyscale==0.5.0"
packages="$packages eth-account==0.13.7"
if [ "$(cat "$cache/packages" 2>/dev/null)" != "$packages" ]; then
    python3 -m venv "$cache"
    # shellcheck disable=SC2086 # a list of packages
    "$cache/bin/pip" install --quiet --disable-pip-version-check $packages
    printf '%s' "$packages" > "$cache/packages"
fi

mkdir -p "$releases/$2"
[ -f "$releases/$2/network.toml" ] || cp "$releases/0.4.0/network.toml" "$releases/$2"
"$cache/bin/python" "$releases/make.py" "$1" "$2"
echo "to record the stored types, run: TAONET_RECORD_LAYOUT=\$PWD cargo test --release --workspace --test it layout" >&2
