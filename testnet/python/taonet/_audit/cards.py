"""Groups the rows of an audit by their causes, for its text and for its page."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from .holes import FOLLOWS_FROM
from .rows import HIDDEN, LEAST_SHOWN, AuditRow


class Card(NamedTuple):
    title: str
    # The simplest attack, and the other rows with the same cause.
    lead: AuditRow
    others: list[AuditRow]


def is_finding(row: AuditRow) -> bool:
    return row.found and row.cause == "scoring"


def under_their_causes(rows: list[AuditRow]) -> list[AuditRow]:
    """A finding whose hole follows from another that was found gets that one's name and advice."""
    found = {row.flaw for row in rows if is_finding(row)}
    for hole, causes in FOLLOWS_FROM.items():
        if cause := next((one for one in causes if one.title in found), None):
            moved = (
                replace(row, flaw=cause.title, advice=row.advice.replace(hole.advice, cause.advice)) for row in rows
            )
            rows = [new if is_finding(row) and row.flaw == hole.title else row for row, new in zip(rows, moved)]
    return rows


def simplicity(row: AuditRow) -> tuple[bool, int, bool, int]:
    """An attack shows more than a check. Of attacks, the one with the fewest parts leads."""
    return row.group == "checks", row.name.count(" + ") + row.name.count(", "), row.attack is not None, len(row.did)


def cards(rows: Sequence[AuditRow]) -> list[Card]:
    """One for each flaw of the scoring. Those without an amount come first, and then the largest gains."""
    by_flaw: dict[str, list[AuditRow]] = {}
    for row in sorted(filter(is_finding, rows), key=simplicity):
        by_flaw.setdefault(row.flaw or row.name, []).append(row)
    all_ = [Card(title, own[0], own[1:]) for title, own in by_flaw.items()]
    return sorted(all_, key=lambda card: (bool(card.lead.earned_by_epoch), -card.lead.gain))


def headline(rows: Sequence[AuditRow]) -> str:
    count, unclear = len(cards(rows)), sum(row.verdict == "unclear" for row in rows)
    flaws = "one flaw" if count == 1 else f"{count or 'no'} flaws"
    sentence = f"{len(rows)} checks and attacks have found {flaws} in the scoring"
    sentence += f", and {unclear} {'is' if unclear == 1 else 'are'} unclear." if unclear else "."
    return sentence if count else f"{sentence} Others may find some."


def side_notes(rows: Sequence[AuditRow]) -> list[str]:
    """What is no flaw of the scoring, in one line for each cause, and the most that is paid for no work."""
    lines = []
    smallest: dict[str, float] = {}
    for row in rows:
        if row.found and row.cause == "yuma" and row.smallest_stake:
            smallest.setdefault(row.name.removesuffix(HIDDEN), row.smallest_stake)
    if smallest:
        wins = "; ".join(f"“{name}” wins with {share:.0%}" for name, share in smallest.items())
        lines.append(f"What stake can do on every subnet: {wins}.")
    for row in rows:
        if row.found and row.cause == "network":
            remark = row.advice if row.group == "checks" else "More pay for more work is no flaw."
            lines.append(f"What your parameters allow: “{row.name}”. {row.detail} {remark}")
    if idle := [row for row in rows if row.pay_for_no_work >= LEAST_SHOWN]:
        row = max(idle, key=lambda row: row.pay_for_no_work)
        lines.append(f"Pay for no work: “{row.name}” takes most, {row.pay_for_no_work:.1%} of the miners' emission.")
    return lines
