"""Runs `taonet drill`, and reads its verdicts."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, fields
from datetime import timedelta
from pathlib import Path

from ._description import locate
from ._home import inherited, temporary_home
from ._program import call
from ._program_files import Paths, share_options
from ._units import Duration, is_number

__tracebackhide__ = True


@dataclass(frozen=True)
class DrillRow:
    """One check of a drill. `result` is `passed`, `failed` or `not_tried`, and `sentence` says why.

    `blocks` is how long it took until the validator's weights counted again. The other fields are set only if the
    check did not pass; `logs` is a folder. A crash that the fault did not cause counts as `not_tried`.
    """

    name: str
    result: str
    sentence: str
    blocks: int | None
    refusal: str | None
    traceback: list[str]
    last_lines: list[str]
    remedy: str | None
    logs: str | None


@dataclass(frozen=True)
class Drill:
    """The result of a drill. `passed` is true if every check passed. `str` gives the table and the evidence."""

    passed: bool
    rows: list[DrillRow] = field(repr=False)
    _text: str = field(repr=False)

    def __getitem__(self, name: str) -> DrillRow:
        """The check with this name."""
        for row in self.rows:
            if row.name == name:
                return row
        raise KeyError(f"no check {name}; available checks: {', '.join(row.name for row in self.rows)}")

    def __bool__(self) -> bool:
        return self.passed

    def __str__(self) -> str:
        return self._text


class Driller:
    """The part of `Taonet` that drills."""

    folder: Path

    def drill(
        self,
        file: str | os.PathLike[str],
        validator: str | None = None,
        *,
        only: Iterable[str] = (),
        skip: Iterable[str] = (),
        jobs: int | None = None,
        timeout: Duration | None = None,
        env: Mapping[str, str] | None = None,
        share: Paths = (),
    ) -> Drill:
        """Tests a validator against faults. [Drill your validator](drill.md) explains the checks and the arguments.

        `timeout` also limits how long a program may take to start. `env` adds environment variables for the programs.
        `share` is as in `Taonet.up`. The logs of checks that did not pass are kept after the test.
        """
        words: list[object] = ["--json", "drill", "--setup", locate(self.folder, file)]
        for flag, rows in (("--only", only), ("--skip", skip)):
            words += [f"{flag}={row}" for row in ([rows] if isinstance(rows, str) else rows)]

        timeout = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
        words += [f"--{flag}={value}" for flag, value in (("jobs", jobs), ("timeout", timeout)) if value is not None]
        words += share_options(locate(self.folder, file).parent, share)
        words += [] if validator is None else ["--", validator]

        variables = inherited(env)
        if timeout is not None:
            variables.setdefault("TAONET_NEURON_TIMEOUT", f"{timeout}{'s' if is_number(timeout) else ''}")

        with temporary_home(variables) as own:
            # A drill that does not pass ends with an error code, but still prints its verdict.
            verdict = json.loads(call(words, own, check=False))

        found = [DrillRow(*(row[one.name] for one in fields(DrillRow))) for row in verdict["rows"]]
        return Drill(verdict["passed"], found, verdict["text"])
