"""Finds and calls the program `taonet`."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterable, Mapping
from functools import cache
from importlib import metadata
from typing import Any


class TaonetError(Exception):
    """A command has failed. `name` is stable, such as `Reverted` or `NotEnoughBalanceToStake`."""

    def __init__(self, name: str, sentence: str, remedy: str = "") -> None:
        super().__init__(name, sentence, remedy)
        self.name, self.sentence, self.remedy = name, sentence, remedy

    def __str__(self) -> str:
        return f"{self.sentence}\ntry: {self.remedy}" if self.remedy else self.sentence


@cache
def program() -> str:
    """The program that was installed with this package, or else the one on the search path."""
    files = (file for package in metadata.distributions(name="taonet") for file in package.files or [])
    found = (os.path.abspath(file.locate()) for file in files if file.name == "taonet")
    return next(filter(os.path.isfile, found), "taonet")


def call(words: Iterable[object], env: Mapping[str, str] | None = None, *, check: bool = True) -> str:
    """Returns what a command prints. Without `check`, its exit code is ignored."""
    __tracebackhide__ = True
    line = [program(), *map(str, words)]
    done = subprocess.run(line, env=env, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8")
    if done.returncode == 0 or not check:
        return done.stdout
    try:
        error: Any = json.loads(done.stdout)["error"]
    except (ValueError, LookupError, TypeError):
        error = {"name": "CommandFailed", "sentence": (done.stdout + done.stderr).strip(), "remedy": ""}
    raise TaonetError(error["name"], error["sentence"], error["remedy"])
