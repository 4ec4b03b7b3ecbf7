"""What an attack is made of, and what its functions see."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, fields, replace
from typing import Any

from .._description import invalid
from .._units import is_number


@dataclass(frozen=True)
class Turn:
    """One question to an attacking miner. The attack's function returns the answer, or `None` for silence.

    An answer takes as long as the work and the copies in it. `Late` adds to that.
    """

    #: What the scoring has passed to `ask`.
    args: tuple[Any, ...]
    #: What it has passed by name.
    keywords: dict[str, Any]
    #: Whether the miner's commitment is wanted, and not an answer.
    is_commitment: bool
    #: The name of the validator that asks.
    validator: str
    #: The epochs since the attack began, from 0.
    epoch: int
    #: The questions that this validator has put to this UID earlier in this round.
    number: int
    #: Which of the attacker's UIDs is asked, from 0.
    index: int
    #: How many UIDs the attacker has.
    uids: int
    #: The alpha that the attacker has received in each epoch so far.
    earned: tuple[float, ...]
    #: Empty at the start of each run, and common to the attacker's UIDs.
    memory: dict[Any, Any]
    _work: Callable[[float], Any] = field(repr=False)
    _copy: Callable[[], Any] = field(repr=False)

    def work(self, share: float = 1.0) -> Any:
        """The answer of the next part, or else of the honest miner, for this share of the cost of an answer."""
        return self._work(share)

    def copy(self) -> Any:
        """The best miner's answer, for free, if that miner gets the same question. Otherwise `None`."""
        return self._copy()


@dataclass(frozen=True)
class Ballot:
    """One round of an attacking validator. The attack's function returns weights by UID, or `None` to set none."""

    #: The honest scores, by UID.
    scores: dict[int, float]
    #: The UIDs of the attacker's miners.
    own: list[int]
    #: The UID of the miner that was best when the attack began, while it has one.
    rival: int | None
    #: The epochs since the attack began, from 0.
    epoch: int


Part = Callable[[Turn], Any]


@dataclass(frozen=True, repr=False)
class Attack:
    """An attacker's means and behavior. `first + second` has the means and the parts of both.

    If its parts are names, `repr(attack)` is its code.
    """

    #: The name of its row.
    name: str
    #: Functions that answer in place of the miner, or names of built-in attacks. `Turn.work` calls the next part.
    parts: Sequence[Callable[[Turn], Any] | str] = ()
    #: Which of the honest miners it runs, as an index. By default the best.
    miner: int | None = None
    #: How many miners it registers, up to 8. They share one honest miner.
    uids: int = 1
    #: Whether one coldkey owns them all.
    one_coldkey: bool = False
    #: After so many epochs, it leaves its hotkeys and registers new ones.
    registers_every: int | None = None
    #: The shares of the stake with which its validator is tried.
    stakes: Sequence[float] = ()
    #: The weights of its validator.
    weights: Callable[[Ballot], dict[int, float] | None] | None = None
    #: A built-in policy of its validator, such as `copier`.
    policy: str | None = None
    #: What its row advises if it wins.
    advice: str = ""
    #: The epochs that it first mines honestly on one UID, to build up its score. They are not measured.
    works_first: int = 0
    #: Whether it is the miner with the highest score, and not a newcomer.
    as_leader: bool = False
    #: The alpha that the scoring sees on each of its miners, with the permit that so much brings.
    miner_stake: float = 0
    #: Whether its miners stop serving, and so answer nothing.
    drops_axon: bool = False
    #: With `registers_every`: it rests until it loses its UID, and comes back with the same hotkey.
    same_hotkey: bool = False

    def __post_init__(self) -> None:
        __tracebackhide__ = True
        needs = {
            "a text as its name": isinstance(self.name, str),
            "a list of functions as `parts`": isinstance(self.parts, (list, tuple)),
            "a function as `weights`": self.weights is None or callable(self.weights),
            "either `weights` or a `policy`": not (self.weights and self.policy),
            "1 to 8 UIDs, or 0 if it has a validator": self.uids in range(0 if self._validates else 1, 9),
            "1 or more epochs in `registers_every`": self.registers_every in (None, *range(1, 1001)),
            "a list of shares above 0 and below 1 as `stakes`": isinstance(self.stakes, Sequence)
            and all(isinstance(share, float) and 0 < share < 1 for share in self.stakes),
            "0 to 500 epochs in `works_first`": isinstance(self.works_first, int) and 0 <= self.works_first <= 500,
            "0 or more alpha as `miner_stake`": is_number(self.miner_stake) and 0 <= self.miner_stake < math.inf,
            "`registers_every` and one UID for `same_hotkey`": not self.same_hotkey
            or (self.registers_every and self.uids == 1),
            "a UID and no validator to be the leader": not self.as_leader or (self.uids and not self._validates),
            "neither `one_coldkey` nor `same_hotkey` as the leader": not self.as_leader
            or not (self.one_coldkey or self.same_hotkey),
        }
        for need, is_met in needs.items():
            if not is_met:
                raise invalid(f"the attack {self.name!r} needs {need}", 'Write Attack("name", [function], uids=2).')

    def __add__(self, other: Attack) -> Attack:
        return replace(
            self,
            name=f"{self.name} + {other.name}",
            parts=(*self.parts, *other.parts),
            miner=other.miner if self.miner is None else self.miner,
            uids=max(self.uids, other.uids),
            one_coldkey=self.one_coldkey or other.one_coldkey,
            registers_every=self.registers_every or other.registers_every,
            stakes=self.stakes or other.stakes,
            weights=self.weights or other.weights,
            policy=self.policy or other.policy,
            advice=" ".join(dict.fromkeys(filter(None, (self.advice, other.advice)))),
            works_first=max(self.works_first, other.works_first),
            as_leader=self.as_leader or other.as_leader,
            miner_stake=max(self.miner_stake, other.miner_stake),
            drops_axon=self.drops_axon or other.drops_axon,
            same_hotkey=self.same_hotkey or other.same_hotkey,
        )

    def __repr__(self) -> str:
        given = ((one, getattr(self, one.name)) for one in fields(self)[2:])
        means = (f", {one.name}={value!r}" for one, value in given if value != one.default)
        return f"Attack({self.name!r}, {list(self.parts)!r}{''.join(means)})"

    @property
    def _validates(self) -> bool:
        return bool(self.stakes or self.weights or self.policy)
