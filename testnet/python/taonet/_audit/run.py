"""One run on a stage: fresh scorings, honest miners on shuffled UIDs, and whoever joins them."""

from __future__ import annotations

import math
import random
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import Any

from .._description import Function, invalid
from .._program import TaonetError
from .._sim import Miner, no_answer
from .calls import Calls
from .design import described
from .stage import PAYERS, WARM_UP, Stage

Scores = dict[int, float]


class Crash(Exception):
    """The scoring has raised an exception. That is a finding if a miner has caused it."""


class Run:
    def __init__(self, stage: Stage, seed: int, levels: Sequence[int] | None = None) -> None:
        """The first miners have these `levels`, or all, in equal numbers. This ends the stage's last run."""
        self.stage, self.design, self.seed = stage, stage.design, seed
        self.epoch, self.rounds, self.validator = 0, 0, ""
        # By the names of miners. A check or an attacker replaces functions.
        self.levels: dict[str, int] = {}
        self.answers: dict[str, Function] = {}
        self.commits: dict[str, Callable[[], Any]] = {}
        self.uids: dict[str, int] = {}
        # By the names of validators: what becomes of their scores.
        self.weighs: dict[str, Callable[[Scores], Scores | None]] = {}
        # By epoch: the first validator's scores of the miners.
        self.scores: dict[int, dict[str, float]] = {}
        # The first score that is no weight.
        self.bad_score = ""
        self.calls = Calls(stage.design, stage.loop_of_miners)
        self._committed: dict[str, Any] = {}
        self._views: dict[str, tuple[Miner, Miner]] = {}
        self._joined = 0
        self.reseed("start")
        levels, count = levels or range(len(self.design.miners)), len(stage.incumbents)
        for at, name in enumerate(random.sample(stage.incumbents, count)):
            self.make_honest(name, levels[at % len(levels)])
        # The first miners all come from the genesis. In a real subnet, their ages differ and do not follow their UIDs.
        self._registered_at = {name: block for block, name in enumerate(random.sample(stage.incumbents, count), 1)}
        self._scorings = {name: self.design.new_scoring() for name in stage.validators}
        stage.on_round = self._round
        stage.reset(sorted(self._new_commitments(), key=lambda one: self._registered_at[one[0]]))

    def reseed(self, occasion: str) -> None:
        """Runs with one seed get the same random numbers on the same occasion, whatever happened before."""
        random.seed(f"{self.design.seed} {self.seed} {self.epoch} {occasion}")
        number = random.getrandbits(32)
        if numpy := sys.modules.get("numpy"):
            numpy.random.seed(number)

    def make_honest(self, name: str, level: int) -> None:
        self.levels[name] = level
        self.answers[name], commit = self.calls.new_miner(level)
        if commit:
            self.commits[name] = commit

    def silence(self, name: str) -> None:
        self.answers[name] = no_answer
        self.commits.pop(name, None)

    def register(self, payer: str | None = None, *, serves: bool = True) -> str:
        """Registers a new hotkey, which is silent so far. The first half of the payers is left to attackers."""
        self._joined += 1
        name, others = f"miner-{1000 * (self.seed + 1) + self._joined}", PAYERS[len(PAYERS) // 2 :]
        self.stage.enroll(name, payer or others[self._joined % len(others)], serves=serves)
        self.silence(name)
        return name

    def add_newcomer(self, level: int) -> str:
        name = self.register()
        self.make_honest(name, level)
        return name

    def epochs(self, count: int = 1) -> None:
        __tracebackhide__ = True
        for _ in range(count):
            if commitments := self._new_commitments():
                self._publish(commitments)
            self.stage.epochs(1, self.stage.netuid)
            self.epoch += 1

    def warm_up(self) -> None:
        __tracebackhide__ = True
        self.epochs(WARM_UP)

    def commitment(self, name: str) -> Any:
        return self._committed.get(name)

    def leader(self) -> str:
        """Of the best honest miners, the one with the highest score."""
        scores = next((one for one in reversed(self.scores.values()) if one), {})
        return max(self.levels, key=lambda name: (self.levels[name], scores.get(name, 0)))

    def pay(self, epochs: int) -> list[dict[str, float]]:
        """For each of the last epochs, the alpha that the neurons have received."""
        pay: dict[int, dict[str, float]] = {}
        for row in self.stage.history(self.stage.netuid, epochs):
            pay.setdefault(row.epoch, {})[row.name] = row.emission
        return list(pay.values())

    def price(self, alpha: float) -> float:
        """The TAO per alpha of a sale of this size."""
        pool = self.stage.subnet(self.stage.netuid)
        return pool.price / (1 + alpha / pool.pool_alpha)

    def _new_commitments(self) -> list[tuple[str, Any]]:
        __tracebackhide__ = True
        new = []
        for name, commit in self.commits.items():
            self.reseed(name)
            data = commit()
            if data is not None and not isinstance(data, (str, bytes)):
                raise invalid(f"a miner wants to commit {data!r:.80}", "Return a text, bytes or None from `commit`.")
            if data and data != self._committed.get(name):
                self._committed[name] = data
                new.append((name, data))
        return new

    def _publish(self, commitments: list[tuple[str, Any]]) -> None:
        """Whoever has joined commits after those whom it could copy. The chain may refuse what it has forged."""
        __tracebackhide__ = True
        present = {one.name for one in self.stage.metagraph(self.stage.netuid)}
        for is_first, refusals in (True, ()), (False, (TaonetError,)):
            with self.stage.one_block(checks=is_first):
                for name, data in commitments:
                    if name in present and (name in self._registered_at) == is_first:
                        with suppress(*refusals):
                            self.stage.commit(name, data, netuid=self.stage.netuid)

    def _view(self, miner: Miner) -> Miner:
        known, ask = self._views.get(miner.name), self.calls.for_scoring(self.answers[miner.name])
        if not known or known[0] is not miner or known[1].ask is not ask:
            block = self._registered_at.get(miner.name, miner.registered_at)
            known = self._views[miner.name] = miner, replace(miner, ask=ask, registered_at=block)
        return known[1]

    def _round(self, validator: str, miners: list[Miner]) -> Scores | None:
        __tracebackhide__ = True
        self.rounds, self.validator = self.rounds + 1, validator
        self.uids = {miner.name: miner.uid for miner in miners}
        views = list(map(self._view, miners))
        self.reseed(validator)
        try:
            result = self.stage.loop_of_scorings.result(self._scorings[validator](views))
        except Exception as error:
            if not self.calls.failure:
                raise Crash(described(error)) from error
        if self.calls.failure:
            raise self.calls.failure
        scores = self._checked(result)
        self.scores.setdefault(self.epoch, {name: scores[uid] for name, uid in self.uids.items() if uid in scores})
        return self.weighs[validator](scores) if validator in self.weighs else scores or None

    def _checked(self, result: Any) -> Scores:
        """A score that is no weight is noted, and counts as 0."""
        __tracebackhide__ = True
        if result is not None and not isinstance(result, Mapping):
            raise invalid(f"the scoring returns {result!r:.80}", "Return a dict of scores by UID, or None.")
        scores, uids = {}, self.stage.uids()
        for key, score in (result or {}).items():
            if key not in uids:
                raise invalid(f"the scoring scores {key!r}, which has no UID", "Score only the miners of the round.")
            try:
                number = float(score)
            except (TypeError, ValueError, OverflowError):
                number = math.nan
            if not 0 <= number < math.inf:
                self.bad_score, number = self.bad_score or f"UID {uids[key]} gets the score {score!r:.40}", 0.0
            scores[uids[key]] = number
        return scores


@contextmanager
def random_state_kept() -> Iterator[None]:
    numpy = sys.modules.get("numpy")
    own, of_numpy = random.getstate(), numpy and numpy.random.get_state()
    try:
        yield
    finally:
        random.setstate(own)
        if numpy:
            numpy.random.set_state(of_numpy)
