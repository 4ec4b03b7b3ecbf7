#!/bin/sh
# Follows the tutorial with the wheel of `make wheel`, on the newest SDK and on the newest SDK 10. Each gets a new
# environment, in which pip chooses every package, and must have the names that the shim patches.
# The arguments name more test files of testnet/tests/sdk.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# Tests the newest release that fits the requirement $1.
test_newest() (
    requirement=$1
    shift
    home=$(mktemp -d "$work/home.XXXXXX")
    use_wheel "$home/env"

    # pip falls back to an older release if it cannot install the newest, so find that release first, and demand it.
    pip_install "$home/env" --no-deps --ignore-requires-python --target "$home/newest" "$requirement"
    pip_install "$home/env" "$(pip freeze --path "$home/newest")" pytest
    pip freeze | grep bittensor >&2

    cd testnet/tests/sdk
    # These files import the package from the sources, so the wheel's plugin stays out.
    HOME=$home pytest -q -p no:cacheprovider -p no:taonet -W ignore::DeprecationWarning --tb=short \
        test_tutorial.py test_patched_names.py "$@"
)

test_newest bittensor "$@"
test_newest 'bittensor==10.*' "$@"
