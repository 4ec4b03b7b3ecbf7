"""Gives the process of a test the shim, with which the official SDK's timelocks work on a local network."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from contextlib import AbstractContextManager
from importlib.util import module_from_spec, spec_from_file_location

from ._program import TaonetError

NAME = "taonet_shim"


def shim_for(environment: Mapping[str, str]) -> AbstractContextManager[None]:
    """Loads the shim that `taonet run` names. It is active only inside the `with` block."""
    if NAME not in sys.modules:
        path = os.path.join(environment["PYTHONPATH"].split(os.pathsep)[0], NAME + ".py")
        spec = spec_from_file_location(NAME, path)
        if not spec or not spec.loader:
            raise TaonetError("CommandFailed", f"{path} cannot be loaded")
        module = module_from_spec(spec)
        spec.loader.exec_module(module)
        sys.modules[NAME] = module
    installed: AbstractContextManager[None] = sys.modules[NAME].installed(environment["TAONET_SDK_URL"])
    return installed
