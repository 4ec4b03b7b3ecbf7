"""Reports that the shim does not work with a release of a library. That is taonet's fault, and not the program's.

Programs and clients often swallow exceptions. So a fault is also printed, and noted where taonet looks for it.
"""

from __future__ import annotations

import os
from contextlib import suppress

from taonet_chains import ShimError, announced

REMEDY = "This is a fault of taonet, not of your program. Update taonet, or install an earlier release of {package}."

#: The faults in this process that no test has reported yet. The package `taonet` takes them from here.
UNREPORTED: list[dict[str, str]] = []

# The file for the fault of a neuron's program. The keys must match `ShimProblem` in `neurons/shim_problems.rs`.
_file: str | None = None


def install(folder: str) -> None:
    """`folder` is that of the neuron."""
    global _file
    _file = os.path.join(folder, "shim-problem.json")


def own_fault(module: str, cause: str, remedy: str = REMEDY) -> ShimError:
    """Reports a fault with the library that has this module, and returns the error to raise."""
    import json
    from importlib import metadata

    package = module.replace("_", "-")
    version = "of an unknown version"
    with suppress(metadata.PackageNotFoundError):
        version = metadata.version(package)

    sentence = f"taonet's shim does not work with {package} {version} ({cause:.500})"
    fault = {"sentence": sentence, "remedy": remedy.format(package=package)}
    UNREPORTED[:] = [fault]

    # The neuron's folder may have been removed.
    with suppress(OSError):
        if _file:
            with open(f"{_file}.{os.getpid()}", "w", encoding="utf-8") as file:
                json.dump(fault, file)
            os.replace(file.name, _file)
    return announced(f"{sentence}. {fault['remedy']}")
