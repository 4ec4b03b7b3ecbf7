#!/bin/sh
# Runs testnet/benches/instant.py with the program $1. Its library for signing is installed once for this user.
set -eu

env="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/bench"
[ -x "$env/bin/pip" ] || python3 -m venv "$env"
"$env/bin/pip" install --quiet --disable-pip-version-check eth-account==0.14.0 >&2
exec "$env/bin/python" -B "$(dirname "$0")/../testnet/benches/instant.py" "$1"
