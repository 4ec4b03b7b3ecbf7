#!/bin/sh
# Goes a subnet author's way with the wheel of `make wheel` and the official SDK: from `taonet init` to the launch.
set -eu
cd "$(dirname "$0")/../.."

env="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/launch"
[ -x "$env/bin/pip" ] || python3 -m venv "$env"
export PATH="$env/bin:$PATH" PYTHONDONTWRITEBYTECODE=1 PIP_DISABLE_PIP_VERSION_CHECK=1 MYPY_CACHE_DIR="$env/mypy"
pip install --quiet --force-reinstall "${CARGO_TARGET_DIR:-target}"/dist/taonet-*.whl
pip install --quiet -r testnet/templates/sdk/requirements.txt bittensor-core==0.1.5 pytest==8.3.5 mypy==1.15.0
export NEWEST_SDK="$env/sdk-11.3.11"
[ -d "$NEWEST_SDK" ] || pip install --quiet --no-deps --no-compile --target "$NEWEST_SDK" bittensor==11.3.11
cd testnet/tests/launch
pytest -q -p no:cacheprovider --tb=short "$@"
