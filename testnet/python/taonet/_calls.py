"""What an account has sent, and what became of it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Literal

from ._faults import Traffic, traffic_of


@dataclass(frozen=True)
class Call:
    """A call on behalf of `account`. Each call inside a batch or a proxy has a row; `within` lists those wrappers.

    `block` is the block that contains the call, or the upcoming block if it was refused or dropped. Retries with the
    same error share a row, with a `count` and a `last_block`. `error` is the error's name, and `why` is its message.
    `counted_in` is the block in which the call's weights were set. A timelocked commit has a `reveal_block`, after
    which its weights appear in `arguments`.
    """

    block: int
    account: str
    call: str
    arguments: dict[str, Any]
    result: Literal[
        "executed",
        "failed",
        "skipped",
        "refused",
        "dropped",
        "waiting",
        "committed",
        "revealed",
        "failed_at_reveal",
        "unknown",
    ]
    error: str | None
    why: str | None
    counted_in: int | None
    reveal_block: int | None
    count: int
    last_block: int
    within: tuple[str, ...]
    signer: str
    transaction: str


class Calls(list[Call]):
    """A list of calls, oldest first, with attributes that say how complete it is."""

    def __init__(self, answer: Any) -> None:
        super().__init__(_row(one, answer["names"]) for one in answer["calls"])
        #: The first block that was searched.
        self.first_block: int = answer["first_block"]
        #: The block from which refused and dropped calls are known. A node forgets them at a restart or a revert.
        self.refusals_from: int = answer["refusals_from"]
        #: Whether older calls were left out because of `last`.
        self.is_cut: bool = answer["is_cut"]
        #: The nodes that did not answer. What they refused is missing.
        self.unreachable: list[str] = answer["unreachable"]
        #: The connections and requests of the account's program, if it has one.
        self.connection: Traffic | None = answer["connection"] and traffic_of(answer["connection"])


def _row(one: Any, names: dict[str, str]) -> Call:
    error = one["error"] or {}
    same = ("block", "call", "arguments", "result", "counted_in", "reveal_block", "count", "last_block", "transaction")
    return Call(
        account=names.get(one["account"], one["account"]),
        signer=names.get(one["signer"], one["signer"]),
        error=error.get("name"),
        why=error.get("sentence"),
        within=tuple(one["within"]),
        **{key: one[key] for key in same},
    )
