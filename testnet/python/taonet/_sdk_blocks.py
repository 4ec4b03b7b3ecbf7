"""Makes the blocks that a test waits for with the official SDK.

Rules:
1. The shim writes a line to a named pipe whenever a client waits for the block of its extrinsic, or for the next
   block. Only the test and the programs that it starts with `Network.environment` know that pipe, so neurons make no
   blocks.
2. Such an extrinsic gets one block when it is in the mempool, if blocks are made on request. A refused one gets none.
3. The extrinsic of a program waits `PATIENCE` first, because the test may be about to make blocks for that program.
4. No such block is made during a command of the test, and a command waits until the block is finished.
5. A client that waits for the next block gets it only while the test waits too, so that a listener in the background
   sees only the blocks of the test. It comes at once if the shim says that the test is in a wait of the SDK. For any
   other call, the shim's `taonet_stacks` must have found the test waiting there for `PATIENCE`.
"""

from __future__ import annotations

import json
import os
import selectors
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from importlib import import_module
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from ._awaited import record
from ._program import TaonetError

# In seconds: rules 3 and 5, the longest pause between two looks, how long a node may take to answer, and after how long
# an extrinsic that is not in the mempool is forgotten.
PATIENCE, POLL_INTERVAL, ANSWER_TIME, MEMORY = 2, 0.05, 5, 30

# The variable in which the shim finds the pipes, one in each line. `Taonet.up` does not pass it to neurons.
PIPES = "TAONET_TEST_PIPES"


class Wish(NamedTuple):
    """A client waits for the block after `height`."""

    height: int
    #: Whether the test itself asks for the height again and again.
    is_polled: bool


class SdkBlocks:
    def __init__(self, env: Mapping[str, str], call: Callable[[Iterable[object]], str]) -> None:
        #: What the shim needs to find the pipe.
        self.variables: dict[str, str] = {}
        self._env, self._call = env, call
        self._lock = threading.Lock()
        self._commands = 0
        self._has_ended = False
        # Whether blocks were made on request at the last look. If not, no look hurries, so as not to slow the test.
        self._is_manual = True
        # When each extrinsic is due, by its first digits.
        self._due: dict[str, float] = {}
        self._wishes: dict[tuple[str, str], Wish] = {}
        # The thread of the test, and whether it is in a wait of the SDK.
        self._test = threading.get_ident()
        self._is_in_sdk_wait = False
        # The other call in which it was last seen waiting, and since when.
        self._waits_in: object = None
        self._since = 0.0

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
                self._waits_in = None

    def _follow(self, pipe: int) -> None:
        rest, pause = "", POLL_INTERVAL
        selector = selectors.PollSelector()
        selector.register(pipe, selectors.EVENT_READ)
        while not self._has_ended:
            if selector.select(pause if self._due or self._wishes else None):
                *lines, rest = (rest + os.read(pipe, 65_536).decode()).split("\n")
                for line in filter(None, lines):
                    self._note(*line.split())
                pause = 0.001 if self._is_manual or self._wishes else POLL_INTERVAL
                continue
            pause = min(2 * pause, POLL_INTERVAL)
            with self._lock:
                try:
                    if self._commands == 0 and self._due:
                        self._serve_extrinsics()
                    if self._commands == 0 and self._wishes:
                        self._serve_wishes()
                except TaonetError as error:
                    print(f"taonet cannot make the block that the SDK waits for: {error}", file=sys.stderr)

    def _note(self, process: str, kind: str, key: str, port: str = "", height: str = "") -> None:
        """Reads a line of the shim."""
        is_own = int(process) == os.getpid()
        if kind == "sends":
            self._due[key] = time.monotonic() + (0 if is_own else PATIENCE)
            self._waits_in = None
        elif kind in ("enters", "exits"):
            if is_own and int(key) == self._test:
                self._is_in_sdk_wait = kind == "enters"
        elif kind == "leaves":
            self._wishes.pop((process, key), None)
        elif any(address.endswith(f":{port}") for address in self._addresses()):
            self._wishes[process, key] = Wish(int(height), is_own and kind == "polls")

    def _serve_extrinsics(self) -> None:
        due, self._due = self._due, {}
        now, pending = time.monotonic(), self._pending()
        ready = {one for one, at in due.items() if at <= now and any(one in full for full in pending)}
        is_new = any(now - POLL_INTERVAL < at <= now for at in due.values())
        if ready or is_new or not self._is_manual:
            self._is_manual = self._height_if("manual") is not None
        if self._is_manual:
            self._due = {one: at for one, at in due.items() if one not in ready and now < at + MEMORY}
            if ready:
                self._call(["--json", "dev", "mine", 1])

    def _serve_wishes(self) -> None:
        if any(wish.is_polled for wish in self._wishes.values()) or self._test_waits():
            wishes, self._wishes = self._wishes.values(), {}
            # At another height, the client has a block to look at, and will ask again.
            if self._height_if("manual", "instant") in {wish.height for wish in wishes}:
                self._call(["--json", "dev", "mine", 1])

    def _test_waits(self) -> bool:
        """Rule 5."""
        if self._is_in_sdk_wait:
            return True
        call = import_module("taonet_stacks").waiting_call(self._test)
        if call and call is not self._waits_in:
            self._waits_in, self._since = call, time.monotonic()
        return bool(call) and time.monotonic() >= self._since + PATIENCE

    def _height_if(self, *modes: str) -> int | None:
        """The last block, if blocks are made in one of these ways."""
        nodes = json.loads(self._call(["--json", "dev", "blocks"]))
        return max((int(node["height"]) for node in nodes if node["blocks"] in modes), default=None)

    def _addresses(self) -> list[str]:
        nodes = (record(self._env) or {}).get("nodes", [])
        return [urlsplit(node["substrate"]).netloc for node in nodes if node.get("substrate")]

    def _pending(self) -> list[str]:
        """The mempool of the first node that answers, which is the one that mines."""
        request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "author_pendingExtrinsics", "params": []})
        for address in self._addresses():
            connection = HTTPConnection(address, timeout=ANSWER_TIME)
            with closing(connection), suppress(OSError, HTTPException, ValueError, KeyError):
                connection.request("POST", "/", request, {"Content-Type": "application/json"})
                return list(json.load(connection.getresponse())["result"])
        return []
