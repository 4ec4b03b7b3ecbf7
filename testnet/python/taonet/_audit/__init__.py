"""Looks for ways to game a subnet's scoring, and measures what they pay.

A `Stage` is the author's network on a `Sim`, and a `Run` is one history of it. Honest runs give the `Survey`, from
which the `catalog` builds attacks. The `Contest` plays each against its twin; the `Checks` need no attacker.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

from .._description import Function, Market, Source, describe, invalid
from .._pipe import Pipe
from .._units import Value
from .attack import Attack, Ballot, Turn
from .result import Audit
from .rows import AuditRow

__all__ = ["Attack", "Audit", "AuditRow", "Auditor", "Ballot", "Turn"]


class Auditor:
    """The part of `Taonet` that audits."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def audit(
        self,
        file: Source,
        *,
        scoring: Callable[[], Function],
        miners: Sequence[Any],
        cost: float | Sequence[float],
        attacks: Sequence[Attack | Callable[[Turn], Any] | str] = (),
        only: Sequence[str] | None = None,
        skip: Sequence[str] = (),
        neurons: int | None = None,
        epochs: int = 16,
        seed: int = 0,
        netuid: int | None = None,
        params: Mapping[str, Value] | None = None,
        overrides: Mapping[str, Any] | None = None,
        market: Market | None = None,
    ) -> Audit:
        """Tries to game a scoring on a full subnet. [Audit your scoring](audit.md) explains the arguments.

        `scoring()` gives a fresh validator's function. `miners` are honest, from worse to better. `cost` is the TAO
        that one answer costs.
        """
        __tracebackhide__ = True
        # At the top, these imports would slow down the start of every miner.
        from .design import Design
        from .stage import audited
        from .steps import audit

        if not isinstance(miners, (list, tuple)) or len(miners) < 2:
            raise invalid("the audit needs a list of two or more honest miners", "List them from worse to better.")
        with closing(Pipe()) as pipe:
            description, _ = describe(pipe, self.folder, file, params or {}, overrides or {})
        if market is not None:
            audited(description, netuid)["market"] = market
        costs = list(cost) if isinstance(cost, (list, tuple)) else listed(cost) * len(miners)
        design = Design(description, netuid, scoring, miners, costs, neurons, epochs, seed)
        return audit(design, listed(attacks), None if only is None else listed(only), listed(skip))


def listed(given: Any) -> list[Any]:
    return list(given) if isinstance(given, (list, tuple, set)) else [given]
