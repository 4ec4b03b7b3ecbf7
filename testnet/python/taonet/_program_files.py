"""The files that programs have saved, so that each test of a module finds them as the first one did."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

# The network's copy of the user's home, which all its programs share.
COMMON_HOME = ".home"

# These keep their contents: downloads, and the keys that taonet has written.
UNTOUCHED = (".cache", "hotkeys")


class ProgramFiles:
    """A snapshot of the common home, and of the folders in each neuron's folder: its `HOME` and the SDK's state."""

    def __init__(self, network: Path, neurons: Iterable[str]) -> None:
        self._network = network
        # No node or neuron can have this name.
        self._snapshot = network / ".program-files"

        for name in (COMMON_HOME, *neurons):
            (self._snapshot / name).mkdir(parents=True)
            for entry in self._entries(network, name):
                copy(entry, self._snapshot / name / entry.name)

    def restore(self, neurons: Iterable[str], with_common_home: bool) -> None:
        """Puts back the files of neurons whose programs do not run."""
        for name in (COMMON_HOME, *neurons) if with_common_home else neurons:
            for entry in self._entries(self._network, name):
                if is_folder(entry):
                    shutil.rmtree(entry)
                else:
                    entry.unlink()
            for entry in self._entries(self._snapshot, name):
                copy(entry, self._network / name / entry.name)

    @staticmethod
    def _entries(root: Path, name: str) -> list[Path]:
        """What programs can have saved in `root/name`. The files directly in a neuron's folder are taonet's own."""
        folder = root / name
        entries = [entry for entry in folder.iterdir() if entry.name not in UNTOUCHED] if folder.is_dir() else []
        return entries if name == COMMON_HOME else [entry for entry in entries if is_folder(entry)]


def is_folder(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def copy(source: Path, target: Path) -> None:
    """Copies a file, a link or a folder. Leaves out sockets and pipes, and what a running program deletes meanwhile."""
    with suppress(FileNotFoundError):
        if source.is_symlink():
            target.symlink_to(os.readlink(source))
        elif source.is_file():
            shutil.copy2(source, target)
        elif source.is_dir():
            target.mkdir()
            for entry in source.iterdir():
                copy(entry, target / entry.name)
