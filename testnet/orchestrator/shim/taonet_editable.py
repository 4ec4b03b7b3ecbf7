"""Makes a program that runs in a copy of its project import the project's modules from that copy.

An editable install (`pip install -e`, uv, Poetry) leads to the original. A module that saves files beside its source
would then change the user's project. A program may also install the copy itself, which `isolation/editable.rs` undoes.

`sitecustomize.py` calls `install`. The copy of `/a/b` is `ROOT/a/b` (see `programs/isolation/workdir.rs`).
"""

from __future__ import annotations

import os
import site
import sys
from contextlib import suppress
from functools import cache
from importlib.util import spec_from_file_location
from typing import TYPE_CHECKING

from taonet_patches import apply_patches

if TYPE_CHECKING:
    from collections.abc import Sequence
    from importlib.machinery import ModuleSpec
    from types import ModuleType


@cache
def copy_of(root: str, folder: str) -> str | None:
    """The copy of a folder. An environment or a shared folder has none, because the copy only links to it."""
    copy = root + os.path.realpath(folder)
    return copy if os.path.isdir(copy) and not os.path.samefile(copy, folder) else None


class Finder:
    """Asks the finders after it, and replaces a file that they find with its copy."""

    def __init__(self, root: str) -> None:
        self.root = root

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        later = (finder for finder in sys.meta_path[sys.meta_path.index(self) + 1 :] if hasattr(finder, "find_spec"))
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in later)), None)
        if not (spec and spec.has_location and spec.origin):
            return spec

        folder, file = os.path.split(spec.origin)
        copy = copy_of(self.root, folder)
        if not (copy and os.path.isfile(os.path.join(copy, file))):
            return spec

        copied = spec_from_file_location(name, os.path.join(copy, file))
        if copied and spec.submodule_search_locations:
            # A package may have further folders, as for its compiled parts.
            folders = spec.submodule_search_locations
            copied.submodule_search_locations = [copy_of(self.root, one) or one for one in folders]
        return copied or spec


def note_site_packages(notes: str) -> None:
    """Adds the folders into which this Python installs packages to a file."""
    folders = {os.path.realpath(folder) for folder in [*site.getsitepackages(), site.getusersitepackages()]}

    # The network's folder may have been removed.
    with suppress(OSError), open(notes, "a+", encoding="utf-8", errors="replace") as file:
        file.seek(0)
        file.write("".join(f"{folder}\n" for folder in folders.difference(file.read().splitlines())))


def install(root: str) -> None:
    note_site_packages(os.path.join(root, os.pardir, os.pardir, "site-packages"))

    # An editable install may have put its finder first, as scikit-build-core does. Only the finder that patches modules
    # comes before this one, because it asks all others.
    apply_patches({})
    sys.meta_path.insert(1, Finder(root))
