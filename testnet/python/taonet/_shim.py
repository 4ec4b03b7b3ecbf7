"""Gives the process of a test the shim, with which the official SDK's timelocks work on a local network."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from importlib import import_module


@contextmanager
def shim_for(environment: Mapping[str, str]) -> Iterator[None]:
    """Loads the shim that `taonet run` names. It is active, and can be imported, only inside the `with` block."""
    # taonet writes the shim's files into the network's folder, and puts them first on the path of its programs.
    folder = environment["PYTHONPATH"].split(os.pathsep)[0]
    sys.path.append(folder)
    watched = import_module("taonet_reverts").SHIMS
    watched.append(folder)

    try:
        slot_ms = environment.get("TAONET_TIMELOCK_SLOT_MS")
        import_module("taonet_durations").install(environment["TAONET_SDK_URL"], slot_ms)
        with import_module("taonet_shim").installed(environment["TAONET_SDK_URL"]):
            yield
    finally:
        watched.remove(folder)
        # The test may have replaced the search path.
        with suppress(ValueError):
            sys.path.remove(folder)
