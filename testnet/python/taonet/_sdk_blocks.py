"""Makes the block that a test waits for, when it has sent a transaction with the official SDK.

Rules:
1. The shim writes a line to a named pipe whenever a client sends an extrinsic and waits for its block. Only the test
   and the programs that it starts with `Network.environment` know that pipe, so neurons make no blocks.
2. Such an extrinsic gets one block when it is in the mempool, if blocks are made on request. A refused one gets none.
3. The extrinsic of a program waits `PATIENCE` first, because the test may be about to make blocks for that program.
4. No such block is made during a command of the test, and a command waits until the block is finished.
"""

from __future__ import annotations

import json
import os
import selectors
import sys
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from urllib.parse import urlsplit

from ._awaited import record
from ._program import TaonetError, call

# In seconds: rule 3, how often the mempool is read, how long a node may take to answer, and after how long an
# extrinsic that is not in the mempool is forgotten.
PATIENCE, POLL_INTERVAL, ANSWER_TIME, MEMORY = 2, 0.05, 5, 30

# The variable in which the shim finds the pipes, one in each line. `Taonet.up` does not pass it to neurons.
PIPES = "TAONET_TEST_PIPES"


class SdkBlocks:
    def __init__(self, env: Mapping[str, str]) -> None:
        #: What the shim needs to find the pipe.
        self.variables: dict[str, str] = {}
        self._env = env
        self._lock = threading.Lock()
        self._commands = 0
        self._has_ended = False

    @contextmanager
    def running(self) -> Iterator[None]:
        path, owner = Path(self._env["TAONET_HOME"]).with_name("extrinsics"), os.getpid()
        os.mkfifo(path, 0o600)
        self.variables[PIPES] = line = f"{path}\n"
        os.environ[PIPES] = os.environ.get(PIPES, "") + line
        with open(path, "r+b", buffering=0) as pipe:
            thread = threading.Thread(target=self._follow, args=[pipe.fileno()], daemon=True)
            thread.start()
            try:
                yield
            finally:
                if others := os.environ.pop(PIPES, "").replace(line, ""):
                    os.environ[PIPES] = others
                if os.getpid() == owner:
                    self._has_ended = True
                    pipe.write(b"\n")
                    thread.join()

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Rule 4."""
        with self._lock:
            self._commands += 1
        try:
            yield
        finally:
            with self._lock:
                self._commands -= 1

    def _follow(self, pipe: int) -> None:
        # When each extrinsic is due, by its first digits.
        due: dict[str, float] = {}
        rest = ""
        selector = selectors.PollSelector()
        selector.register(pipe, selectors.EVENT_READ)
        while not self._has_ended:
            if selector.select(POLL_INTERVAL if due else None):
                *lines, rest = (rest + os.read(pipe, 65_536).decode()).split("\n")
                for process, digits in map(str.split, filter(None, lines)):
                    due[digits] = time.monotonic() + (0 if int(process) == os.getpid() else PATIENCE)
                continue
            with self._lock:
                if self._commands == 0:
                    now, pending = time.monotonic(), self._pending()
                    ready = {one for one, at in due.items() if at <= now and any(one in full for full in pending)}
                    due = {one: at for one, at in due.items() if one not in ready and now < at + MEMORY}
                    if ready:
                        self._mine()

    def _pending(self) -> list[str]:
        """The mempool of the first node that answers, which is the one that mines."""
        request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "author_pendingExtrinsics", "params": []})
        nodes = (record(self._env) or {}).get("nodes", [])
        for url in [node["substrate"] for node in nodes if node.get("substrate")]:
            connection = HTTPConnection(urlsplit(url).netloc, timeout=ANSWER_TIME)
            with closing(connection), suppress(OSError, HTTPException, ValueError, KeyError):
                connection.request("POST", "/", request, {"Content-Type": "application/json"})
                return list(json.load(connection.getresponse())["result"])
        return []

    def _mine(self) -> None:
        try:
            modes = json.loads(call(["--json", "dev", "blocks"], self._env))
            if any(node["blocks"] == "manual" for node in modes):
                call(["--json", "dev", "mine", 1], self._env)
        except TaonetError as error:
            print(f"taonet cannot make the block that the SDK waits for: {error}", file=sys.stderr)
