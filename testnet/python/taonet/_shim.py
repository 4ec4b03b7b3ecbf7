"""Gives the process of a test, and its children, the shim. It guards the test, and makes the SDK's timelocks work.

Rules:
1. The guard is on while any `guarding` block is open. They may end in any order.
2. The shim learns everything from variables, which its `taonet_settings.py` explains. So a child needs only the test's
   environment, and knows the networks that ran when it started.
3. While the guard is on, the SDK's logging folder is a temporary one, because validators keep their state there.
"""

from __future__ import annotations

import json
import os
import sys
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from functools import cache
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from ._home import temporary_home
from ._program import TaonetError

SHIM, OWN_HOSTS, OWN_PORTS = "TAONET_SHIM", "TAONET_OWN_HOSTS", "TAONET_OWN_PORTS"
REAL_WALLETS, NETWORKS, LOGGING_FOLDER = "TAONET_REAL_WALLETS", "TAONET_TEST_NETWORKS", "BT_LOGGING_LOGGING_DIR"

# The variables that the guard sets, besides `PYTHONPATH`.
VARIABLES = SHIM, OWN_HOSTS, OWN_PORTS, REAL_WALLETS, NETWORKS, LOGGING_FOLDER

# The wheel has a copy of the shim. A clone has only the original.
_COPY = Path(__file__).with_name("shim")
FOLDER = str(_COPY if _COPY.is_dir() else _COPY.parents[2] / "orchestrator/shim")

# This is read before any test can give itself another home. Under `taonet run --neuron`, the home is not the user's.
USERS_WALLETS = os.environ.get(REAL_WALLETS) or "\n".join(
    os.path.abspath(os.path.expanduser(folder))
    for folder in ("~/.bittensor", os.environ.get("BT_WALLET_PATH"))
    if folder
)

# What a child of `multiprocessing` runs first. Its `sys.path` is replaced afterwards.
IN_CHILD = "import sys; sys.path.append(folder); import taonet_settings; taonet_settings.change(variables)"


class Running(NamedTuple):
    """A network of the test. `shim` is the folder of the shim that its programs have."""

    url: str
    hosts: str
    ports: str
    shim: str
    slot_ms: str | None


# One entry for each open `guarding` block, and the values that the variables had before the first.
_blocks: list[Running | None] = []
_original: dict[str, str | None] = {}
_lock = threading.RLock()

# Removes the logging folder.
_cleanup = ExitStack()


@contextmanager
def guarding(network: Running | None = None) -> Iterator[None]:
    """Keeps this process and its new children from other chains and real wallets."""
    with _lock:
        if not _blocks:
            _begin()
        _blocks.append(network)
        _publish()

    try:
        yield
    finally:
        with _lock:
            _blocks.remove(network)
            (_publish if _blocks else _end)()


def shim_for(environment: Mapping[str, str]) -> AbstractContextManager[None]:
    """Guards the test, and lets the SDK work with the network whose variables `taonet run` has printed."""
    url, hosts, ports, shim = (environment[name] for name in ("TAONET_SDK_URL", OWN_HOSTS, OWN_PORTS, SHIM))
    return guarding(Running(url, hosts, ports, shim, environment.get("TAONET_TIMELOCK_SLOT_MS")))


def check_shim() -> None:
    """Fails if the shim has not worked with a library in this process, even if its exception was swallowed."""
    __tracebackhide__ = True
    if faults := _faults():
        raise TaonetError("CommandFailed", **faults.pop())


def _faults() -> list[dict[str, str]]:
    return getattr(sys.modules.get("taonet_faults"), "UNREPORTED", [])


def _begin() -> None:
    # What lies beside a temporary home is removed however this process ends.
    logs = Path(_cleanup.enter_context(temporary_home({}))["TAONET_HOME"]).with_name("logs")
    logs.mkdir()

    sys.path.append(FOLDER)
    _original.update({name: os.environ.get(name) for name in VARIABLES})
    _settings().change({LOGGING_FOLDER: str(logs)})

    # An earlier test may have failed before it could report its fault.
    _faults().clear()


def _publish() -> None:
    networks = [network for network in _blocks if network]
    hosts = ["localhost", _original[OWN_HOSTS], *(network.hosts for network in networks)]
    ports = [_original[OWN_PORTS], *(network.ports for network in networks)]
    variables = {
        SHIM: FOLDER,
        OWN_HOSTS: ",".join(filter(None, hosts)),
        OWN_PORTS: ",".join(filter(None, ports)),
        REAL_WALLETS: USERS_WALLETS,
        NETWORKS: json.dumps([network._asdict() for network in networks]) if networks else _original[NETWORKS],
        "PYTHONPATH": os.pathsep.join([FOLDER, *_users_path()]),
    }
    _settings().change(variables)


def _end() -> None:
    # A test may have set `PYTHONPATH` itself, or replaced the search path.
    _settings().change({**_original, "PYTHONPATH": os.pathsep.join(_users_path()) or None})
    with suppress(ValueError):
        sys.path.remove(FOLDER)
    _cleanup.close()


def _users_path() -> list[str]:
    path = os.environ.get("PYTHONPATH")
    return [folder for folder in path.split(os.pathsep) if folder != FOLDER] if path else []


class _Settings:
    """Unpickling it gives a process the variables that this one has now."""

    def __reduce__(self) -> tuple[Any, ...]:
        names = *VARIABLES, "PYTHONPATH", "TAONET_OTHER_CHAINS", "TAONET_TEST_PIPES"
        return exec, (IN_CHILD, {"folder": FOLDER, "variables": {name: os.environ.get(name) for name in names}})


@cache
def _settings() -> ModuleType:
    """Loads the shim. That must happen only once, even if a test restores `sys.modules`."""

    # A child of the fork server has the environment in which that server began, perhaps in another test.
    def with_settings(real: Callable[[str], dict[str, object]]) -> Callable[[str], dict[str, object]]:
        return lambda name: {**real(name), "taonet": _Settings()}

    patches = import_module("taonet_patches")
    patches.apply_patches({"multiprocessing.spawn": [patches.imported("get_preparation_data", with_settings)]})
    return import_module("taonet_settings")
