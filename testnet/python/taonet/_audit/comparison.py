"""What a change of the scoring has done to the findings of an audit."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

from .cards import is_finding
from .rows import AuditRow, tao
from .thresholds import MARGIN, SHRINKING


@dataclass(frozen=True, repr=False)
class Comparison:
    """What `before.compare(after)` gives. The lists have rows of `after`, and `str` puts them into words."""

    #: Findings that are now ruled out.
    removed: list[AuditRow]
    #: Findings whose gain has fallen by more than luck explains.
    shrank: list[AuditRow]
    #: The other findings of both audits.
    remain: list[AuditRow]
    #: Findings that only `after` has.
    added: list[AuditRow]
    #: Findings that are now `unclear`, or that `after` has not run; for those, the row of `before`.
    unknown: list[AuditRow]
    #: The gain of each attack in `before`, by name.
    gains_before: dict[str, float]

    def __repr__(self) -> str:
        groups = {"Removed": self.removed, "Shrank": self.shrank, "Remain": self.remain, "Added": self.added}
        lines = []
        for title, rows in (groups | {"Unclear now, or not run again": self.unknown}).items():
            lines += [f"{title}:", *(f"  {row.name}{self._gains(row)}" for row in rows)] if rows else []
        return "\n".join(lines) or "Neither audit has a finding."

    def _gains(self, row: AuditRow) -> str:
        if not row.earned_by_epoch or row in self.unknown:
            return ""
        before = f"from {tao(self.gains_before[row.name], '+')} to " if row.name in self.gains_before else ""
        return f": gain {before}{tao(row.gain, '+')}"


def compared(before: Sequence[AuditRow], after: Sequence[AuditRow]) -> Comparison:
    old, new = {row.name: row for row in before if is_finding(row)}, {row.name: row for row in after}
    added = [row for row in after if is_finding(row) and row.name not in old]
    result = Comparison([], [], [], added, [], {row.name: row.gain for row in before if row.earned_by_epoch})
    for name, was in old.items():
        now = new.get(name)
        if not now or now.verdict == "unclear":
            result.unknown.append(now or was)
        elif not is_finding(now):
            result.removed.append(now)
        elif was.gain - now.gain > max(MARGIN * abs(was.gain), SHRINKING * math.hypot(was.error, now.error)):
            result.shrank.append(now)
        else:
            result.remain.append(now)
    return result
