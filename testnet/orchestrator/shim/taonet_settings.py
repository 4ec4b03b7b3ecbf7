"""Reads the variables that say what code under test may reach. A test changes them as its networks come and go.

- `TAONET_OWN_HOSTS`: the hosts of the networks, with commas. Without it, every chain is allowed.
- `TAONET_OWN_PORTS`: their ports, with commas.
- `TAONET_REAL_WALLETS`: the folders of the user's real wallets, one on each line.
- `TAONET_TEST_NETWORKS`: a test's running networks, as a JSON list of `Running` in `taonet/_shim.py`.

They are read once, so that a program which clears `os.environ` stays guarded.
"""

from __future__ import annotations

import os
import sys
from contextlib import ExitStack, suppress

import taonet_durations
import taonet_local
import taonet_other_chains
import taonet_real_wallets
import taonet_reverts
import taonet_shim

# Ends the shim's work for the test's networks that were read last.
_networks = ExitStack()


def read() -> None:
    taonet_shim.patch_clients()
    taonet_other_chains.install(os.environ.get("TAONET_OWN_HOSTS", ""), os.environ.get("TAONET_OWN_PORTS", ""))
    taonet_real_wallets.install(os.environ.get("TAONET_REAL_WALLETS", ""))

    networks = []
    if listed := os.environ.get("TAONET_TEST_NETWORKS"):
        import json

        networks = json.loads(listed)
    taonet_local.install([network["url"] for network in networks])

    # The old list ends only after the new one has begun, because another thread may encrypt in between.
    with _networks.pop_all():
        for network in networks:
            taonet_durations.install(network["url"], network["slot_ms"])
            _networks.enter_context(taonet_shim.installed(network["url"]))
            taonet_reverts.SHIMS.append(network["shim"])
            _networks.callback(taonet_reverts.SHIMS.remove, network["shim"])


def change(variables: dict[str, str | None]) -> None:
    """Sets variables for this process and its children, and reads them. `None` removes one."""
    for name, value in variables.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    read()

    if "BT_LOGGING_LOGGING_DIR" in variables:
        # SDK 9 and 10 read this variable only when they are imported. Their default is `None` if they are read-only.
        with suppress(KeyError, AttributeError):
            sdk = sys.modules["bittensor.core.settings"]
            if sdk.DEFAULTS.logging.logging_dir:
                sdk.DEFAULTS.logging.logging_dir = variables["BT_LOGGING_LOGGING_DIR"] or str(sdk.MINERS_DIR)
