"""An interface as a set of facts, and the files that record them.

A fact is a pair: a subject, such as a command or a Rust path, and something that users can rely on about it. In a
file, each subject has a line of its own, and its facts follow on indented lines, separated by semicolons.
"""

import re
from collections.abc import Iterable
from itertools import groupby
from pathlib import Path

Fact = tuple[str, str]
COLUMNS = 120


def read(path: Path) -> set[Fact]:
    """The facts of a file. A missing file has none."""
    facts: set[Fact] = set()
    subject = ""
    for line in path.read_text(encoding="utf-8").splitlines() if path.exists() else []:
        if line.startswith("  "):
            facts.update((subject, fact) for fact in line[2:].split("; "))
        elif not line.startswith("#"):
            subject = line
    return facts


def text(facts: Iterable[Fact]) -> str:
    """The facts in the form that `read` reads."""
    lines = []
    for subject, group in groupby(sorted(facts), key=lambda fact: fact[0]):
        lines.append(subject)
        for number, (_, fact) in enumerate(group):
            assert "; " not in fact and "\n" not in fact, fact
            if number > 0 and len(lines[-1]) + 2 + len(fact) <= COLUMNS:
                lines[-1] += f"; {fact}"
            else:
                lines.append(f"  {fact}")
    return "".join(f"{line}\n" for line in lines)


def differ_only_by_any(first: str, second: str) -> bool:
    """Whether two facts name the same Python type, if `Any` may stand for any part of it."""
    pairs = (first, second), (second, first)
    return any(re.fullmatch(re.sub(r"\bAny\b", ".+", re.escape(loose)), exact) for loose, exact in pairs)


def lost(recorded: set[Fact], today: set[Fact]) -> set[Fact]:
    """The recorded facts that are not among today's.

    A fact `requires a b` also holds if less is required today, and `returns T` if the type differs only by `Any`.
    """
    returned = {subject: fact for subject, fact in today if fact.split()[0] == "returns"}
    required = {subject: set(fact.split()) for subject, fact in today if fact.split()[0] == "requires"}
    return {
        (subject, fact)
        for subject, fact in recorded - today
        if not (subject in required and required[subject] <= set(fact.split()))
        and not (subject in returned and differ_only_by_any(fact, returned[subject]))
    }
