"""Looks for ways to game a subnet's incentive mechanism, and measures what they earn.

Each attack runs twice with the same seed: once as it is, and once with an honest *control* in the attacker's place.
Public names call the control the attack's "twin".

Read the modules in this order. Each imports only earlier ones, and `thresholds`, which has every number of a verdict.

| module | subject |
|---|---|
| `design` | what the author hands in: attacks, a scoring function and miners |
| `terminal` | text that fits the window |
| `result` | what the author gets back: rows, cards and a page |
| `batching` | a `Sim` that puts many transactions into one block |
| `world` | the subnet, on a `Sim` or approximated off-chain |
| `commitments` | how a commitment follows from the file that a miner serves |
| `shapes` | answers of any shape, and the `Survey` of honest ones |
| `run` | one run in a world, with an attacker or its control |
| `tricks` | the parts of attacks |
| `catalog` | the attacks that have a row in every audit |
| `contest` | the statistical test, and the ways in which an attack wins |
| `referee` | the row of an attack: its amounts, its flaw and its text |
| `honest` | runs in which everybody is honest |
| `nonsense`, `repeats`, `checks` | the rows that are checks and not attacks |
| `search` | attacks that the catalog lacks |
| `steps` | the whole audit in its order, on several processes |
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

from .._description import Function, Market, Source, describe, invalid
from .._pipe import Pipe
from .._shim import guarding
from .._units import Value
from .design import Attack, Ballot, Design, Turn
from .result import Audit, AuditRow, Comparison

__tracebackhide__ = True

__all__ = ["Attack", "Audit", "AuditRow", "Auditor", "Ballot", "Comparison", "Turn"]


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
        budget: int = 800,
        workers: int | None = None,
    ) -> Audit:
        """Attacks a scoring function on a full subnet. [The guide](audit.md) explains the main arguments.

        It audits the subnet `netuid`, or the first one, and replaces its miners, except the owner's and those with
        `command = false`. `neurons` defaults to the file's `max_allowed_uids`, or to 64. `scoring()` must return a
        fresh scoring function. A miner with state is a class or an object, and each UID gets its own copy; UIDs share
        anything that cannot be copied or exceeds 1 MiB. If a miner has a method `commit()` or `commit(me)`, it is
        called in each epoch for the miner's commitment, as on a `Sim`. Scoring functions and miners may be `async`. If
        `cost` is a list with one cost for each miner, the audit also tries running a cheap miner on many UIDs.

        `only` and `skip` take the names of checks and attacks, or the groups `"checks"`, `"miners"`, `"validators"` and
        `"search"`. With `only`, the search runs only if it is named. The same `seed` and `budget` give the same results
        on every computer. `workers` is the number of processes. The default is one per core, up to 8, but just one
        outside Linux or if your program has threads. Pass 1 to use a debugger or to see logs.
        """
        # At the top, these imports would slow down the start of every miner.
        from .steps import Request, audit
        from .world import audited, fits_market

        if not isinstance(miners, (list, tuple)) or len(miners) < 2:
            raise invalid("the audit needs a list of two or more honest miners", "List them from worst to best.")
        if type(budget) is not int or not 0 <= budget <= 1_000_000:
            raise invalid(f"invalid search budget: {budget!r:.80}", "Use an integer from 0 to 1000000.")
        if workers is not None and (type(workers) is not int or not 1 <= workers <= 64):
            raise invalid(f"invalid number of workers: {workers!r:.80}", "Use 1 to 64 workers, or None.")

        with closing(Pipe()) as pipe:
            description, _ = describe(pipe, self.folder, file, params or {}, overrides or {})
        subnet = audited(description, netuid)
        if market is not None:
            subnet["market"] = market
        elif len(description["subnet"]) == 1 and fits_market(subnet):
            subnet.setdefault("market", True)

        costs = list(cost) if isinstance(cost, (list, tuple)) else listed(cost) * len(miners)
        design = Design(description, netuid, scoring, miners, costs, neurons, epochs, seed)
        named = None if only is None else listed(only)
        with guarding():
            return audit(design, Request(listed(attacks), named, listed(skip), budget, workers))


def listed(given: Any) -> list[Any]:
    return list(given) if isinstance(given, (list, tuple, set)) else [given]
