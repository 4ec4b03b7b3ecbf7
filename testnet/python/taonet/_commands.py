"""Runs commands in child processes that stay: `taonet pipe --commands`.

Rules:
1. A command behaves as in a process of its own. So a child serves only while the variables and the current folder are
   those of its start, and threads that call at the same time get a child each.
2. A command that a child refuses gets its own process.
3. An interrupted command ends its child. An idle child has its own session, so that Ctrl-C misses it.

`Commands.call` is the entry point. A request is one line with the command's words as a JSON list. The child answers
with the command's usual output, a zero byte, and a line with `true` (success), `false` (failure) or `null` (refused).
Its side is `pipe/command_lines.rs`.
"""

from __future__ import annotations

import json
import os
import selectors
import signal
import subprocess
import time
import weakref
from collections.abc import Iterable, Mapping
from contextlib import suppress

from ._home import HELD, release
from ._program import STOP_SECONDS, Finished, TaonetError, Wait, call, program

__tracebackhide__ = True


def end(process: subprocess.Popen[bytes], requests: int, owner: int) -> None:
    """Ends a child, unless this process is only a fork of the one that has started it."""
    if os.getpid() == owner:
        release(requests)
        process.kill()
        process.communicate()


def setting(env: Mapping[str, str]) -> object:
    """What a child inherits (rule 1)."""
    folder = os.stat(".")
    return dict(env), folder.st_dev, folder.st_ino, os.getpid()


class Child:
    def __init__(self, env: Mapping[str, str]) -> None:
        self.setting = setting(env)

        far_end, self._requests = os.pipe()
        # The child ends when its input closes, so no forked process may keep that open.
        HELD.add(self._requests)

        line, pipe = [program(), "pipe", "--commands"], subprocess.PIPE
        with open(far_end, "rb") as far:
            self.process = subprocess.Popen(line, env=env, stdin=far, stdout=pipe, stderr=pipe, start_new_session=True)

        # `close` runs at most once: when it is called, when this object is freed, or when Python exits.
        self.close = weakref.finalize(self, end, self.process, self._requests, os.getpid())

    def run(self, words: list[str], wait: Wait) -> Finished | None:
        """`None` if the command is refused."""
        with suppress(BrokenPipeError), open(self._requests, "wb", closefd=False) as requests:
            requests.write(json.dumps(words).encode() + b"\n")

        stdout, stderr = self._read(wait)
        stdout, _, ending = stdout.partition("\0")
        # Without the last line, the child has died during the command.
        if not ending:
            return Finished(self.process.wait() or 1, stdout, stderr)

        if (has_succeeded := json.loads(ending)) is None:
            return None
        return Finished(0 if has_succeeded else 1, stdout, stderr)

    def interrupt(self) -> None:
        """Lets the command clean up. The signal is repeated, because it is lost until the command listens."""
        deadline = time.monotonic() + STOP_SECONDS
        while time.monotonic() < deadline:
            self.process.send_signal(signal.SIGINT)
            with suppress(TaonetError):
                self._read(Wait(0.1))
                return

    def _read(self, wait: Wait) -> tuple[str, str]:
        """The output and the notes, up to the end of the command or of the child."""
        assert self.process.stdout and self.process.stderr
        stdout, stderr = bytearray(), bytearray()
        selector = selectors.PollSelector()
        selector.register(self.process.stdout, selectors.EVENT_READ, stdout)
        selector.register(self.process.stderr, selectors.EVENT_READ, stderr)

        while selector.get_map():
            # The zero byte and the short line after it end the answer. Then only drain what is left in stderr.
            has_ended = stdout.endswith(b"\n") and b"\0" in stdout[-20:]
            ready = selector.select(0 if has_ended else wait.left())
            if has_ended and not ready:
                break

            for key, _ in ready:
                key.data.extend(part := os.read(key.fd, 65_536))
                if not part:
                    selector.unregister(key.fd)
        return stdout.decode(errors="replace"), stderr.decode(errors="replace")


class Commands:
    def __init__(self) -> None:
        # The test and the thread of `SdkBlocks` share this list without a lock. A caller takes a child with one atomic
        # `pop`, and has it to itself until it puts it back.
        self._idle: list[Child] = []

    def prepare(self, env: Mapping[str, str]) -> None:
        """Starts a child, so that the first command need not wait for one."""
        self._idle.append(Child(env))

    def call(
        self,
        words: Iterable[object],
        env: Mapping[str, str],
        *,
        check: bool = True,
        wait: Wait | None = None,
    ) -> str:
        """Like the function `call`."""
        line, child, wait = list(map(str, words)), self._take(env), wait or Wait()
        try:
            finished = child.run(line, wait)
        except BaseException:
            # `dev` restores the way in which blocks are made, and `save` removes its temporary files.
            if child.close.alive and {"dev", "save"} & set(line):
                child.interrupt()
            child.close()
            raise

        self._idle.append(child)
        return finished.result(check) if finished else call(line, env, check=check, wait=wait)

    def close(self) -> None:
        while self._idle:
            self._idle.pop().close()

    def _take(self, env: Mapping[str, str]) -> Child:
        """An idle child that fits `env`, or else a new one. Idle children that do not fit are closed on the way."""
        while True:
            try:
                child = self._idle.pop()
            except IndexError:
                return Child(env)

            if child.setting == setting(env) and child.process.poll() is None:
                return child
            child.close()
