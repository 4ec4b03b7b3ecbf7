"""Spreads jobs over forked processes. A scoring may be a closure, which only a fork can hand over."""

from __future__ import annotations

import os
import signal
import sys
import threading
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from multiprocessing import Pipe
from multiprocessing.connection import Connection, wait
from typing import Any

# Each process repeats the runs that all attacks share, so more would gain little.
MOST_WORKERS = 8


def cores() -> int:
    """On other systems than Linux, nothing shows whether a fork is safe."""
    if sys.platform == "linux" and threading.active_count() == 1:
        return min(len(os.sched_getaffinity(0)), MOST_WORKERS)
    return 1


class Workers:
    """The result of a job must not depend on the jobs that its process has done before."""

    def __init__(self, do: Callable[[Any], Any]) -> None:
        self._do, self._processes = do, dict[Connection, int]()

    def __len__(self) -> int:
        return len(self._processes) or 1

    def start(self, count: int, prepare: Callable[[], None], *, despite_threads: bool) -> None:
        """A library whose threads go on through a fork, such as ONNX Runtime or PyTorch, may hang in the child."""
        sys.stdout.flush()
        sys.stderr.flush()
        for _ in range(count if count > 1 else 0):
            ours, theirs = Pipe()
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", DeprecationWarning)
                process = os.fork()
            if process == 0:
                self._serve(theirs, [ours, *self._processes], prepare)
            theirs.close()
            self._processes[ours] = process
        if self._processes and not despite_threads and len(os.listdir("/proc/self/task")) > 1:
            self.close()

    def _serve(self, connection: Connection, of_parent: list[Connection], prepare: Callable[[], None]) -> None:
        """Ends with the parent, and at the first error of any kind."""
        try:
            for one in of_parent:
                one.close()
            prepare()
            while True:
                result = self._do(connection.recv())
                sys.stdout.flush()
                connection.send(result)
        finally:
            os._exit(0)

    def map(self, jobs: Sequence[Any], on_start: Callable[[int], None]) -> list[Any]:
        """If a worker fails, this process does what is left. So an error arises here, with its own traceback."""
        __tracebackhide__ = True
        results: dict[int, Any] = {}
        try:
            results.update(self._spread(jobs, on_start))
        except (EOFError, OSError):
            self.close()
        for at, job in enumerate(jobs):
            if at not in results:
                on_start(at)
                results[at] = self._do(job)
        return [results[at] for at in range(len(jobs))]

    def _spread(self, jobs: Sequence[Any], on_start: Callable[[int], None]) -> Iterator[tuple[int, Any]]:
        waiting, idle, busy = list(reversed(range(len(jobs)))), list(self._processes), dict[Connection, int]()
        while busy or (idle and waiting):
            while idle and waiting:
                busy[connection := idle.pop()] = at = waiting.pop()
                on_start(at)
                connection.send(jobs[at])
            ready = wait(list(busy))
            for connection in [one for one in busy if one in ready]:
                yield busy.pop(connection), connection.recv()
                idle.append(connection)

    def close(self) -> None:
        """The `Sim`s of a worker end when their input closes."""
        for connection, process in self._processes.items():
            connection.close()
            with suppress(ProcessLookupError, ChildProcessError):
                os.kill(process, signal.SIGKILL)
                os.waitpid(process, 0)
        self._processes = {}
