"""One child process, `taonet pipe`, that answers many requests.

A request is one line of JSON, and so is its answer, which has either `result` or `error`. The child's side, with the
list of requests, is `testnet/src/pipe/mod.rs`.
"""

from __future__ import annotations

import json
import os
import subprocess
import threading
import weakref
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from ._program import TaonetError, program
from ._warnings import pass_on

__tracebackhide__ = True


def end(child: subprocess.Popen[bytes], owner: int) -> None:
    # A forked process must not end the child of its parent.
    if os.getpid() != owner:
        return

    child.kill()
    for stream in filter(None, (child.stdin, child.stdout)):
        with suppress(OSError):
            stream.close()
    child.wait()


def number(value: Any) -> Any:
    """The Python number in a scalar of numpy or torch."""
    if not hasattr(value, "item"):
        raise TypeError(f"taonet cannot use {value!r:.80}, which is a {type(value).__name__}")
    return value.item()


# `json.dumps` would build an encoder for each request.
ENCODER = json.JSONEncoder(allow_nan=False, check_circular=False, separators=(",", ":"), default=number)


class Participant(NamedTuple):
    """What a name stands for. `coldkey` is its URI. Any other form of an account stays, for the program to read."""

    coldkey: str
    is_development: bool
    is_node: bool


class Pipe:
    """The child starts with the first request, and ends with `close` or with this process.

    If a request is interrupted, the child ends, because its answer would be taken for that of the next request. A
    new child takes its place, unless the old one held a `Sim`. Likewise, a forked process starts a child of its own,
    and cannot use its parent's `Sim`.
    """

    def __init__(self, env: Mapping[str, str] | None = None, *, is_sim: bool = False) -> None:
        self._env, self._is_sim, self._has_ended = env, is_sim, False
        self._child: subprocess.Popen[bytes] | None = None
        self._owner = os.getpid()

        # The lock keeps a request and its answer together if several threads ask. It is reentrant because `_start` asks
        # too, from inside `ask`.
        self._lock = threading.RLock()

        # The address of each name and URI that the child was told. `_start` tells them to a new child again.
        self._names: dict[tuple[str, str], str] = {}
        self._participants: dict[str, Participant] = {}

    def ask(self, request: str, /, **arguments: object) -> Any:
        """Sends a request such as `get.state.weights`, and returns its result."""
        # `get.state.weights` becomes `{"get": {"state": {"weights": arguments}}}`.
        message: object = arguments
        for word in reversed(request.split(".")):
            message = {word: message}
        line = ENCODER.encode(message).encode() + b"\n"

        if os.getpid() != self._owner:
            self._leave_child_to_parent()

        with self._lock:
            child, reply = self._child or self._start(), b""
            assert child.stdin and child.stdout
            try:
                with suppress(BrokenPipeError):
                    child.stdin.write(line)
                    child.stdin.flush()
                    reply = child.stdout.readline()
            finally:
                if not reply.endswith(b"\n"):
                    self.close()

        if not reply.endswith(b"\n"):
            remedy = "See the error above. The Python package and the `taonet` binary must be the same version."
            raise TaonetError("CommandFailed", f"`{program()} pipe` exited", remedy)

        answer = json.loads(reply.decode())
        if error := answer.get("error"):
            raise TaonetError(error["name"], error["sentence"], error["remedy"])
        pass_on(answer["notes"])
        return answer["result"]

    def name(self, name: str, uri: str) -> str:
        """Gives a key a name in all later answers. Returns its address."""
        if (name, uri) not in self._names:
            self._names[name, uri] = self.ask("name", name=name, uri=uri)
        return self._names[name, uri]

    def names_changed(self) -> None:
        """Tells a running child that a command may have stored new names."""
        if self._child:
            self.ask("names_changed")

    def participant(self, name: str) -> Participant:
        if name not in self._participants:
            self._participants[name] = Participant(**self.ask("participant", name=name))
        return self._participants[name]

    def close(self) -> None:
        if self._child:
            self._child, self._has_ended = None, True
            self._end()

    def _leave_child_to_parent(self) -> None:
        if self._is_sim:
            remedy = "Start a Sim in the forked process, or pass it the values that it needs."
            raise TaonetError("InvalidArgument", "a Sim belongs to the process that started it", remedy)

        # A thread of the parent may have held the lock during the fork.
        self._child, self._lock, self._owner = None, threading.RLock(), os.getpid()

    def _start(self) -> subprocess.Popen[bytes]:
        if self._is_sim and self._has_ended:
            raise TaonetError("NetworkDown", "this Sim is closed, or a call to it was interrupted", "Start a new one.")

        line = [program(), "--json", "--quiet", "pipe"]
        self._child = child = subprocess.Popen(line, env=self._env, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._end = weakref.finalize(self, end, child, self._owner)
        # The child ends when its input closes.
        self._end.atexit = False

        # A new child knows none of the names that the last one was told.
        for name, uri in self._names:
            self.ask("name", name=name, uri=uri)
        return child
