"""Runs a program with the `http_auth.py` of SDK 11.3.11, whose other files need a library that pip could not install.

`scripts/test/launch.sh` downloads that release into the folder that `NEWEST_SDK` names.
"""

import os
import runpy
import sys
from pathlib import Path

import bittensor as bt

# The pinned release has none of these types of keys.
vars(bt.sp_core).update(CLASSICAL_HASHED_CRYPTO_TYPES=(), PQ_CRYPTO_TYPES=())
exec(Path(os.environ["NEWEST_SDK"], "bittensor/http_auth.py").read_text(encoding="utf-8"), vars(bt.http_auth))
sys.argv.pop(0)
sys.path.insert(0, ".")
runpy.run_path(sys.argv[0], run_name="__main__")
