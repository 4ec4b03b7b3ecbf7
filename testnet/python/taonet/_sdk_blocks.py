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

Each `Network` has one `SdkBlocks`, and `Taonet.up` keeps it `running`. Two kinds of threads use it:

- Its background thread runs `_follow`, which is the place to start reading. It passes each line of the pipe to `_note`,
  and makes blocks when the pipe is quiet. Only this thread touches `_due` and `_wishes`.
- The test's threads enter `paused` around the commands of the `Network` that may make blocks or wait for them.

`tell_tests` in `shim/taonet_pacing.py` writes the lines, and describes each kind. Nothing is sent back: a client just
sees its block arrive.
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
from ._stacks import reading_stacks

# How many seconds a program's extrinsic or an unannounced wait of the test lasts before it gets a block (rules 3, 5).
PATIENCE = 2

# The longest pause between two checks while a client waits, in seconds.
POLL_INTERVAL = 0.05

# How many seconds a node may take to answer.
ANSWER_TIME = 5

# After this many seconds, an extrinsic that has not appeared in the mempool is forgotten.
MEMORY = 30

# The variable in which the shim finds the pipes, one in each line. `Taonet.up` does not pass it to neurons.
PIPES = "TAONET_TEST_PIPES"


class Wish(NamedTuple):
    """A client waits for the block after `height`."""

    height: int
    #: Whether the test itself asks for the height again and again.
    is_polled: bool


class SdkBlocks:
    """`call` runs a command of `taonet`. It is called with `_lock` held, so it must not enter `paused`."""

    def __init__(self, env: Mapping[str, str], call: Callable[[Iterable[object]], str]) -> None:
        #: What the shim needs to find the pipe.
        self.variables: dict[str, str] = {}
        self._env, self._call = env, call

        # `_commands` counts the test's commands that are in progress, and the lock protects it. The background thread
        # holds the lock for as long as it makes a block, which is what makes a new command wait (rule 4).
        self._lock = threading.Lock()
        self._commands = 0

        self._has_ended = False

        # Whether blocks were made on request at the last check. If not, extrinsics need no help, and the thread
        # checks less often so as not to slow the test.
        self._is_manual = True

        # For each submitted extrinsic, by its first hex digits: the monotonic time from which it may get a block.
        self._due: dict[str, float] = {}

        # The clients that wait for the next block, by their process id and the shim's key for the subscription or loop.
        self._wishes: dict[tuple[str, str], Wish] = {}

        # The thread that has created the network, and whether it is in a wait of the SDK, such as `wait_for_block`.
        self._test = threading.get_ident()
        self._is_in_sdk_wait = False

        # The stack frame of any other call in which that thread was last seen waiting, and since when. Setting it to
        # `None` makes `PATIENCE` start again.
        self._waits_in: object = None
        self._since = 0.0

    @contextmanager
    def running(self) -> Iterator[None]:
        """Creates the pipe, and runs the background thread for the duration of the `with` block."""
        path, owner = Path(self._env["TAONET_HOME"]).with_name("extrinsics"), os.getpid()
        os.mkfifo(path, 0o600)

        # Programs get the pipe through `variables`. The shim in this process reads `os.environ`, which lists the pipes
        # of all networks that are running.
        self.variables[PIPES] = line = f"{path}\n"
        os.environ[PIPES] = os.environ.get(PIPES, "") + line

        # Opened for writing too, the pipe needs no other writer to open, and never reports the end of the file.
        with open(path, "r+b", buffering=0) as pipe:
            thread = threading.Thread(target=self._follow, args=[pipe.fileno()], daemon=True)
            thread.start()
            try:
                yield
            finally:
                if others := os.environ.pop(PIPES, "").replace(line, ""):
                    os.environ[PIPES] = others

                # A forked child has no such thread, and must not end its parent's. The empty line wakes the thread.
                if os.getpid() == owner:
                    self._has_ended = True
                    pipe.write(b"\n")
                    thread.join()

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Waits for a block that is being made, and keeps the background thread from making more (rule 4)."""
        with self._lock:
            self._commands += 1

        try:
            yield
        finally:
            with self._lock:
                self._commands -= 1
                self._waits_in = None

    def _follow(self, pipe: int) -> None:
        """The background thread."""
        rest, pause = "", POLL_INTERVAL
        selector = selectors.PollSelector()
        selector.register(pipe, selectors.EVENT_READ)

        while not self._has_ended:
            # Read every line before acting, because a later one may take back a wish. `rest` is an unfinished line.
            if selector.select(pause if self._due or self._wishes else None):
                *lines, rest = (rest + os.read(pipe, 65_536).decode()).split("\n")
                for line in filter(None, lines):
                    self._note(*line.split())
                pause = 0.001 if self._is_manual or self._wishes else POLL_INTERVAL
                continue

            # The pipe is quiet. The pause starts at a millisecond and doubles, because the shim announces an extrinsic
            # just before the client sends it.
            pause = min(2 * pause, POLL_INTERVAL)
            with self._lock:
                try:
                    if self._commands == 0 and self._due:
                        self._serve_extrinsics()
                    if self._commands == 0 and self._wishes:
                        self._serve_wishes()
                except TaonetError as error:
                    print(f"taonet failed to produce the block that the SDK is waiting for: {error}", file=sys.stderr)

    def _note(self, process: str, kind: str, key: str, port: str = "", height: str = "") -> None:
        """Records one line of the shim. The parameters are its words, in order."""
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
            # The kind is `waits` or `polls`. Every network's pipe gets the line, so the port says whose node is meant.
            self._wishes[process, key] = Wish(int(height), is_own and kind == "polls")

    def _serve_extrinsics(self) -> None:
        """Makes one block if an announced extrinsic is due and in the mempool."""
        due, self._due = self._due, {}
        now, pending = time.monotonic(), self._pending()
        ready = {one for one, at in due.items() if at <= now and any(one in full for full in pending)}

        # Asking how blocks are made takes a command. In manual mode, ask again only if an extrinsic is ready or has
        # just become due.
        is_new = any(now - POLL_INTERVAL < at <= now for at in due.values())
        if ready or is_new or not self._is_manual:
            self._is_manual = self._height_if("manual") is not None

        # In any other mode the node makes the blocks itself, and `_due` stays empty.
        if self._is_manual:
            self._due = {one: at for one, at in due.items() if one not in ready and now < at + MEMORY}
            if ready:
                self._call(["--json", "dev", "mine", 1])

    def _serve_wishes(self) -> None:
        """Makes one block if a client waits for the next one, and the test is waiting too."""
        if any(wish.is_polled for wish in self._wishes.values()) or self._test_waits():
            wishes, self._wishes = self._wishes.values(), {}
            # At another height, the client has a block to look at, and will ask again.
            if self._height_if("manual", "instant") in {wish.height for wish in wishes}:
                self._call(["--json", "dev", "mine", 1])

    def _test_waits(self) -> bool:
        """Whether the test's thread is in a wait of the SDK, or has been in one other waiting call for `PATIENCE`."""
        if self._is_in_sdk_wait:
            return True

        # This module is part of the shim, which `shim_for` has loaded. It returns the frame of the call, so another
        # frame means that the test has moved on.
        stacks = import_module("taonet_stacks")
        with reading_stacks():
            call = stacks.waiting_call(self._test)

        if call and call is not self._waits_in:
            self._waits_in, self._since = call, time.monotonic()
        return bool(call) and time.monotonic() >= self._since + PATIENCE

    def _height_if(self, *modes: str) -> int | None:
        """The highest block among the nodes that make blocks in one of these modes, or `None` if no node does."""
        nodes = json.loads(self._call(["--json", "dev", "blocks"]))
        return max((int(node["height"]) for node in nodes if node["blocks"] in modes), default=None)

    def _addresses(self) -> list[str]:
        """The `host:port` of each node's endpoint for the SDK. It is read anew, because a test may add nodes."""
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
