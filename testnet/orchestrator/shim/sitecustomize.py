"""Python runs this file first. It loads the shim, and then the file that it hides.

Its folder is first on `PYTHONPATH`. In case a program replaces that, the wheel's `taonet.pth` puts it there too.
"""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from importlib.machinery import PathFinder
from importlib.util import module_from_spec

import taonet_durations
import taonet_settings
import taonet_shim


def run_hidden() -> None:
    """Runs the `sitecustomize` that Python would have run without the shim."""
    folders = [folder for folder in sys.path if not os.path.isfile(os.path.join(folder, "taonet_shim.py"))]
    spec = PathFinder.find_spec("sitecustomize", folders)
    if spec and spec.loader:
        sys.modules["sitecustomize"] = module = module_from_spec(spec)
        spec.loader.exec_module(module)


def leave_mark(folder: str) -> None:
    """Locks a file in the neuron's folder until this process ends or runs another program (`shim_problems.rs`)."""
    import fcntl

    # The neuron's folder may have been removed.
    with suppress(OSError):
        fcntl.flock(os.open(os.path.join(folder, "shim.lock"), os.O_RDONLY), fcntl.LOCK_SH)


# Only the program of a neuron has this variable.
if notes := os.environ.get("TAONET_FAILURE_FILE"):
    import taonet_failures
    import taonet_faults
    import taonet_pacing
    import taonet_sleeps
    import taonet_tasks

    folder = os.path.dirname(notes)
    leave_mark(folder)
    taonet_failures.install(notes)
    taonet_faults.install(folder)
    taonet_tasks.install(folder)
    taonet_pacing.MISSED_BLOCKS.install(folder)
    if limit := os.environ.get("TAONET_MAX_SLEEP_MS") or os.environ.get("TAONET_HIDDEN_MAX_SLEEP_MS"):
        taonet_sleeps.install(folder, limit, os.environ.get("TAONET_MAX_SLEEP_FILE"))

if copy := os.environ.get("TAONET_PROJECT_COPY"):
    import taonet_editable

    taonet_editable.install(copy)

# This is set for a neuron's program too, if the neuron has its own port at the node.
if ports := os.environ.get("TAONET_SDK_PORTS"):
    import taonet_address

    taonet_address.install(ports)

taonet_durations.install(os.environ.get("TAONET_SDK_URL"), os.environ.get("TAONET_TIMELOCK_SLOT_MS"))
taonet_shim.install(os.environ.get("TAONET_SDK_URL"))
taonet_settings.read()
run_hidden()
