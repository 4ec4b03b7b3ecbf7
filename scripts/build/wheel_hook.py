"""Puts the program into the wheel. It compiles the program, unless scripts/build/wheel.sh has put one into `bin`."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


def cargo_build(root: Path, *words: str) -> list[str]:
    """Builds a package, and returns the paths of its programs."""
    command = ["cargo", "build", "--profile=optimized", "--locked", "--message-format=json-render-diagnostics", *words]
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


class Hook(BuildHookInterface):  # type: ignore[misc]
    """Hatchling calls this before it packs the wheel."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        program = str(Path(self.root, "bin", "taonet"))
        if not Path(program).is_file():
            program = compiled(Path(self.root))
            build_data.update(infer_tag=True, pure_python=False)
        build_data["shared_scripts"][program] = "taonet"
