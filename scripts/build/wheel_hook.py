"""Puts the program and its licence notices into the wheel.

scripts/build/wheel.sh provides both, in `bin` and `licenses`. For `pip install git+URL`, this hook makes them.
"""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


def cargo_build(root: Path, *words: str) -> list[str]:
    """Builds a package, and returns the paths of its programs."""
    command = ["cargo", "build", "--release", "--locked", "--message-format=json-render-diagnostics", *words]
    built = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, text=True, check=False)
    if built.returncode != 0:
        raise SystemExit("taonet was not built: the lines above say why")
    messages = (json.loads(line) for line in built.stdout.splitlines() if line.startswith("{"))
    return [message["executable"] for message in messages if message.get("executable")]


def compiled(root: Path) -> str:
    """Compiles the program, and returns its path."""
    if shutil.which("cargo") is None:
        raise SystemExit("taonet needs Rust to be built: install it from https://rustup.rs, or install a wheel")
    # Cargo would come to this package late, so a missing RocksDB would show only after minutes.
    cargo_build(root, "--package", "librocksdb-sys")
    return cargo_build(root, "--package", "taonet-testnet", "--bin", "taonet")[0]


def write_notices(root: Path) -> list[str]:
    """Fills the folder `licenses`, and returns its files as paths from the root."""
    folder = root / "licenses"
    written = subprocess.run([sys.executable, root / "scripts/build/notices.py", folder], check=False)
    if written.returncode != 0:
        raise SystemExit("the licence notices were not written: the lines above say why")
    return [f"licenses/{file.name}" for file in folder.iterdir()]


class Hook(BuildHookInterface):  # type: ignore[misc]
    """Hatchling calls this before it packs the wheel."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        program = str(Path(self.root, "bin", "taonet"))
        if not Path(program).is_file():
            program = compiled(Path(self.root))
            build_data.update(infer_tag=True, pure_python=False)
            # Hatchling has already searched for the `license-files` of pyproject.toml.
            listed = self.metadata.core.license_files
            listed[:] = sorted({*listed, *write_notices(Path(self.root))})
        build_data["shared_scripts"][program] = "taonet"
