"""Finds and calls the program `taonet`."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import cache
from importlib import metadata
from typing import Any, NamedTuple

# How long a command may take to end after its timeout.
STOP_SECONDS = 20


class TaonetError(Exception):
    """A command has failed. `name` is stable, such as `Reverted` or `NotEnoughBalanceToStake`."""

    def __init__(self, name: str, sentence: str, remedy: str = "") -> None:
        super().__init__(name, sentence, remedy)
        #: The name of the error.
        self.name = name
        #: What has happened.
        self.sentence = sentence
        #: What to do about it.
        self.remedy = remedy

    def __str__(self) -> str:
        return f"{self.sentence}\ntry: {self.remedy}" if self.remedy else self.sentence


@cache
def program() -> str:
    """The program that was installed with this package, or else the one on the search path."""
    files = (file for package in metadata.distributions(name="taonet") for file in package.files or [])
    found = (os.path.abspath(file.locate()) for file in files if file.name == "taonet")
    return next(filter(os.path.isfile, found), "taonet")


class Finished(NamedTuple):
    """A command that has ended."""

    code: int
    stdout: str
    stderr: str

    def result(self, check: bool) -> str:
        __tracebackhide__ = True
        try:
            answer: Any = json.loads(self.stdout) if self.code else {}
            error = answer["error"] if check and self.code else answer.get("error")
        except (ValueError, LookupError, TypeError, AttributeError):
            sentence = (self.stdout + self.stderr).strip() or f"{program()} has ended with the code {self.code}"
            raise TaonetError("CommandFailed", sentence) from None
        print(self.stderr, end="", file=sys.stderr)
        if error:
            raise TaonetError(error["name"], error["sentence"], error["remedy"])
        return self.stdout


def timed_out(seconds: float, awaited: str) -> TaonetError:
    remedy = "Read the logs, or raise the timeout. With wait=False, blocks and epochs wait for no neuron."
    return TaonetError("Timeout", f"after {seconds:g} s, the network still waits for {awaited}", remedy)


def call(
    words: Iterable[object],
    env: Mapping[str, str] | None = None,
    *,
    check: bool = True,
    timeout: float | None = None,
    awaited: Callable[[], str] = lambda: "its command",
) -> str:
    """Returns what a command prints, and passes its notes on to stderr.

    Without `check`, a result in JSON counts whatever the exit code is. `awaited` explains a timeout.
    """
    __tracebackhide__ = True
    line = [program(), *map(str, words)]
    pipe = subprocess.PIPE
    with subprocess.Popen(line, env=env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, encoding="utf-8") as child:
        try:
            stdout, stderr = child.communicate(timeout=timeout)
        except subprocess.TimeoutExpired:
            error = timed_out(timeout or 0, awaited())
            # After this signal a command cleans up: `dev` restores the way in which blocks are made.
            child.send_signal(signal.SIGINT)
            with suppress(subprocess.TimeoutExpired):
                child.communicate(timeout=STOP_SECONDS)
            raise error from None
        finally:
            child.kill()
    return Finished(child.returncode, stdout, stderr).result(check)
