#!/bin/sh
# Goes a subnet author's way with the wheel of `make wheel` and the official SDK: from `taonet init` to the launch.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

env="$caches/launch"
use_wheel "$env"
export MYPY_CACHE_DIR="$env/mypy"
pip_install "$env" -r testnet/templates/sdk/requirements.txt pytest==8.3.5 mypy==1.15.0
cd testnet/tests/launch
pytest -q -p no:cacheprovider --tb=short "$@"
