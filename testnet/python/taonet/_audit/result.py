"""What an audit returns."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from .._description import invalid
from .._program import TaonetError
from .attack import Attack
from .cards import cards, headline, is_finding, side_notes
from .comparison import Comparison, compared
from .report import page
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
        return list(filter(is_finding, self.rows))

    def __getitem__(self, name: str) -> AuditRow:
        """The row with this name."""
        for row in self.rows:
            if row.name == name:
                return row
        raise KeyError(f"no row {name!r}; there are: {'; '.join(row.name for row in self.rows)}")

    def compare(self, after: Audit) -> Comparison:
        """Which findings a change has removed, shrunk or added. Winners of this search are played on `after` too."""
        __tracebackhide__ = True
        if not isinstance(after, Audit):
            raise invalid(f"cannot compare an audit with {after!r:.80}", "Pass the audit of the changed scoring.")
        rows, replay = {row.name: row for row in after.rows}, vars(after).get("_replay")
        for row in self.findings:
            if replay and row.attack and row.name not in rows:
                try:
                    rows[row.name] = replace(replay([row.attack])[0], attack=row.attack)
                except TaonetError as error:
                    # The changed answers lack a field that the attack names. It then counts as not run again.
                    if error.name != "InvalidArgument":
                        raise
        return compared(self.rows, list(rows.values()))

    def _with_replay(self, replay: Callable[[Sequence[Attack]], list[AuditRow]]) -> Audit:
        vars(self)["_replay"] = replay
        return self

    def __getstate__(self) -> dict[str, Any]:
        """A stored audit has no scoring, so it cannot play attacks."""
        return {name: value for name, value in vars(self).items() if name != "_replay"}

    def __repr__(self) -> str:
        lines = [headline(self.rows)]
        for title, row, others in cards(self.rows):
            attack = next((one.attack for one in (row, *others) if one.attack), None)
            facts = {
                row.name: f"{row.did} {row.detail}".strip(),
                "gain": f"{tao(row.gain, '+')} over {row.twin}" if row.earned_by_epoch else "",
                **{name.lower(): value for name, value in row.example.items()},
                "try": row.advice,
                "for a test": repr(attack) if attack else "",
                "same cause": "; ".join(one.name for one in others),
            }
            lines += ["", f"{title}:", *(f"  {name}: {text}" for name, text in facts.items() if text)]
        unclear = [f"{row.name}: {row.detail}" for row in self.rows if row.verdict == "unclear"]
        for title, own in {"Unclear": unclear, "Also": side_notes(self.rows), "Not tried": self.not_tried}.items():
            lines += ["", f"{title}:", *(f"  {one}" for one in own)] if own else []
        return "\n".join([*lines, "", *self.notes])

    def report(self, file: str | os.PathLike[str]) -> Path:
        """Writes one HTML page with all rows and their plots."""
        __tracebackhide__ = True
        Path(file).write_text(page(self.rows, self.not_tried, self.notes, self.honest_pay), encoding="utf-8")
        return Path(file)
