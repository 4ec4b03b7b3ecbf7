"""Loads SDK 11.3.11, which `scripts/test/sdk.sh` downloads into the folder that `NEWEST_SDK` names.

That release needs a `bittensor-core` that could not be installed. So its Python code runs on the pinned one, with
placeholders for the types of keys that the pinned one lacks. This is a plugin for pytest. As a script, it runs btcli.
"""

import os
import sys
from importlib import import_module

import bittensor_core as core

KEY_TYPES = "ECDSA HASHED HASHED_ED25519 MLDSA65 MLDSA65_FIXED FALCON512 FALCON512_HASHED FALCON1024 FALCON1024_HASHED"
FUNCTIONS = """ecdsa_account_id ecdsa_ss58_encode decode_hashed_receiving_address decode_mldsa_receiving_address
    encode_mldsa_receiving_address"""

vars(core).update({f"CRYPTO_{name}": number for number, name in enumerate(KEY_TYPES.split(), start=2)})
vars(core).update(dict.fromkeys(FUNCTIONS.split()), verify_strict=core.verify)
vars(core).update(ECDSA_PUBLIC_KEY_LEN=33, ECDSA_SIGNATURE_LEN=65, ED25519_SIGNATURE_LEN=64, SR25519_SIGNATURE_LEN=64)

sys.path.insert(0, os.environ["NEWEST_SDK"])
assert str(import_module("bittensor").__file__).startswith(sys.path[0])

if __name__ == "__main__":
    sys.exit(import_module("bittensor.cli.main").main())
