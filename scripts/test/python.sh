#!/bin/sh
# Installs the wheel of `make wheel` into a Python environment, checks its types, and runs its tests.
# With the first argument `bench`, measures the package instead; more arguments go to testnet/benches/python.py.
# With `bench-audit`, measures the audit; more arguments go to testnet/benches/audit.py.
# With `lessons`, follows the book's lessons with the installed program, and checks their figures.
set -eu
cd "$(dirname "$0")/../.."
. scripts/common.sh

env="$caches/python"
# The benchmarks need the SDK, and the tests must pass without it.
[ "${1:-}" != bench ] || env="$env-bench"
use_wheel "$env"
if [ "${1:-}" = bench ]; then
    shift
    pip_install "$env" bittensor==11.3.0 bittensor-core==0.1.5 websockets==16.1.1
    exec python3 testnet/benches/python.py "$@"
fi
if [ "${1:-}" = bench-audit ]; then
    shift
    exec python3 testnet/benches/audit.py "$@"
fi
if [ "${1:-}" = lessons ]; then
    python3 scripts/docs/figures.py --check
    export TAONET_INSTALLED="$env/bin/taonet"
    exec cargo test --release --locked --workspace --test it printed::the_lesson
fi
pip_install "$env" pytest==8.3.5 mypy==1.15.0 base58==2.1.1 blake3==1.0.4 pynacl==1.5.0 grpcio-tools==1.71.0 \
    kubernetes-validate==1.37.0 pandas==2.2.3 matplotlib==3.9.4
mypy --strict --cache-dir "$env/mypy" testnet/python/taonet
cd testnet/tests/python
pytest -q -p no:cacheprovider --tb=short "$@"
