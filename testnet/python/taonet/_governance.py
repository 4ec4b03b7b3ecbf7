"""Who governs, proposals, safe mode and guards. Accounts are addresses, and amounts are in TAO."""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass, fields
from typing import Any

AMOUNTS = {"allowance", "ayes", "daily", "nays", "needed_voice", "quorum", "voice"}


@dataclass(frozen=True)
class Governance:
    """The state of governance. `proposals` maps each proposal's number to its status.

    `safe_mode_until` is the first block after safe mode, or `None` if safe mode is off.
    """

    account: str
    holders_govern: bool
    successor: str | None
    guardian: str | None
    voice: float
    needed_voice: float
    safe_mode_until: int | None
    proposals: dict[int, str]


@dataclass(frozen=True)
class Proposal:
    """A governance proposal. `calls` lists the name and the arguments of each call.

    `changes` shows each value before and after, as if the proposal were executed now. `error` names the error with
    which it failed, or would fail now.
    """

    proposer: str
    status: str
    ends_at: int
    ayes: float
    nays: float
    quorum: float
    passing: bool
    calls: list[tuple[str, dict[str, Any]]]
    changes: dict[str, tuple[str, str]]
    error: str | None


@dataclass(frozen=True)
class Guard:
    """A coldkey's spending limit. `allowance` is what remains of it. Looser terms apply from block `pending_from`."""

    daily: float | None = None
    allowance: float | None = None
    rescuer: str | None = None
    pending_from: int | None = None
    frozen: bool = False


def pick(kind: Any, answer: Any) -> dict[str, Any]:
    """The values of an answer for the fields of a dataclass."""
    values = {field.name: answer[field.name] for field in fields(kind) if field.name in answer}
    return {key: value / 10**9 if key in AMOUNTS and value is not None else value for key, value in values.items()}


class GovernanceQueries(ABC):
    """The queries that `Network` and `Chain` share."""

    @abstractmethod
    def _query(self, *words: object) -> Any: ...

    def governance(self) -> Governance:
        """Who governs, whether safe mode is on, and which proposals are open or have recently ended."""
        answer = self._query("governance", "list")
        proposals = {one["number"]: one["status"] for one in answer["proposals"]}
        return Governance(**pick(Governance, answer | {"proposals": proposals}))

    def proposal(self, number: int) -> Proposal:
        """One of the proposals that `governance` lists."""
        answer = self._query("governance", "show", number)
        summary, preview = answer["summary"], answer["preview"] or {}
        failure = summary["failure"] or preview.get("failure")
        details = {
            "calls": [(one["call"], one["arguments"]) for one in answer["calls"]],
            "changes": {one["what"]: (one["before"], one["after"]) for one in preview.get("changes", [])},
            "error": failure and failure["error"]["name"],
        }
        return Proposal(**pick(Proposal, summary | details))

    def guard(self, coldkey: str) -> Guard:
        """The guard of a coldkey, given by its name or address."""
        answer = self._query("guard", "show", coldkey)
        guard, swap = answer["guard"] or {"terms": {}}, answer["swap"]
        return Guard(frozen=bool(swap and swap["disputed"]), **pick(Guard, guard | guard["terms"]))
