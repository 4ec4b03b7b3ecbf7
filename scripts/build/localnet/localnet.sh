#!/bin/sh
# The entry point, at the path of the original's.
exec /usr/local/bin/taonet localnet --insecure "$@"
