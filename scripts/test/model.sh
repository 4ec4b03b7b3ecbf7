#!/bin/sh
# Follows docs/book/real-model.md with the wheel of `make wheel` and the real model, which comes from Hugging Face.
set -eu
cd "$(dirname "$0")/../.."

env="${XDG_CACHE_HOME:-$HOME/.cache}/taonet/model"
[ -x "$env/bin/pip" ] || python3 -m venv "$env"
export PATH="$env/bin:$PATH" PYTHONDONTWRITEBYTECODE=1 PIP_DISABLE_PIP_VERSION_CHECK=1
pip install --quiet --force-reinstall "${CARGO_TARGET_DIR:-target}"/dist/taonet-*.whl
pip install --quiet bittensor-core==0.1.5 pytest==8.3.5
pytest -q -p no:cacheprovider --tb=short testnet/tests/model
