#!/bin/sh
# Lets scripts find the program of `make up` as release/taonet in the target folder $1, where it was up to 0.9.0.
#
# A release build stays, unless it is of another version. A later `cargo build --release` replaces the link.
set -eu
cd "$1"
[ "$(release/taonet --version 2>/dev/null)" != "$(debug/taonet --version)" ] || exit 0
mkdir -p release
ln -sf ../debug/taonet release/taonet
