"""What an audit returns."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path

from .report import headline, page, sections
from .rows import AuditRow, tao


@dataclass(frozen=True, repr=False)
class Audit:
    """The rows of an audit. `str(audit)` lists what was found, which is a good message for an assertion."""

    #: Every check and attack that ran.
    rows: list[AuditRow]
    #: What this audit says nothing about.
    not_tried: list[str]
    #: How it ran, and how to read its amounts.
    notes: list[str]
    #: The TAO that each honest miner earns in an epoch.
    honest_pay: dict[str, float]

    @property
    def findings(self) -> list[AuditRow]:
        """The rows that have found a flaw of the scoring. None does not mean that the design is safe."""
        return [row for row in self.rows if row.found and row.cause == "scoring"]

    def __getitem__(self, name: str) -> AuditRow:
        """The row with this name."""
        for row in self.rows:
            if row.name == name:
                return row
        raise KeyError(f"no row {name!r}; there are: {'; '.join(row.name for row in self.rows)}")

    def __repr__(self) -> str:
        lines = [headline(self.rows)]
        for title, rows in sections(self.rows).items():
            lines += ["", f"{title}:"]
            for row in rows:
                gain = f" Gain: {tao(row.gain, '+')}." * bool(row.earned_by_epoch)
                lines += [f"  {row.name}: {row.detail}{gain}", *[f"    try: {row.advice}"] * bool(row.advice)]
        return "\n".join([*lines, "", "Not tried:", *(f"  {one}" for one in self.not_tried), "", *self.notes])

    def report(self, file: str | os.PathLike[str]) -> Path:
        """Writes one HTML page with all rows and their plots."""
        __tracebackhide__ = True
        Path(file).write_text(page(self.rows, self.not_tried, self.notes, self.honest_pay), encoding="utf-8")
        return Path(file)
