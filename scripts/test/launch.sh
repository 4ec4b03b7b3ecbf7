#!/bin/sh
# Goes a subnet author's way with the wheel of `make wheel` and the official SDK: from `taonet init` to the launch.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

env="$caches/launch"
use_wheel "$env"
export MYPY_CACHE_DIR="$env/mypy"
pip_install "$env" -r testnet/templates/sdk/requirements.txt bittensor-core==0.1.5 pytest==8.3.5 mypy==1.15.0
export NEWEST_SDK="$env/sdk-11.3.11"
[ -d "$NEWEST_SDK" ] || pip_install "$env" --no-deps --no-compile --target "$NEWEST_SDK" bittensor==11.3.11
cd testnet/tests/launch
pytest -q -p no:cacheprovider --tb=short "$@"
